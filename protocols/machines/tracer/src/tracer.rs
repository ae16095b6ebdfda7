//! Runs a real program under ptrace, and hands its system calls to an [`Os`].
//!
//! Each thread of the program has a simulated thread, which resumes it, waits for its next call, and makes that call in
//! its place. So only one of them runs at a time, and they change at points that repeat. A call reaches Linux only if
//! its row in the table of calls says so.
//!
//! A program is unchanged, so each way in which it could learn of the real machine needs its own treatment:
//!
//! | source | treatment | module |
//! |---|---|---|
//! | system calls | seccomp stops the thread, and the tracer answers | `filter`, `calls` |
//! | the clock, which needs no call | a replacement of the vDSO reads a page that the tracer writes | `vdso` |
//! | instructions that read the processor | they trap, and get fixed or simulated values | `instructions` |
//! | further processes | each is a real child of the tracer; parents and groups exist only in the simulation | `fork`, `exec` |
//! | signals | the simulation decides when one is delivered | `signals`, `masks` |
//! | a loop that waits without a call | it is put to sleep once a round changes nothing | `spinning` |
//!
//! A wake of a futex without a waiter needs no simulation, so `wakes` spares it the stop.
//!
//! A cluster boots once for several runs: `boot` keeps its processes, and [`tape`] what they have answered.
//!
//! It leaves out the following:
//!
//! - Between two calls, a thread is preempted only at the `breakpoints` that the system asks for.
//! - Computing takes no simulated time, and a timer of processor time never expires.
//! - A process cannot be stopped by a signal, and has no namespaces or mounts. Such a call is refused by its name.

#![expect(non_upper_case_globals, reason = "libc's names of the numbers")]

mod affinity;
mod child;
mod vdso;
mod tracee;
mod filter;
mod spawn;
mod launch;
mod process;
mod thread;
mod fork;
mod exec;
mod children;
mod alarms;
mod segments;
mod aio;
mod robust;
mod inheritance;
mod instructions;
pub(crate) mod own_traps;
mod pages;
mod spinning;
mod wakes;
mod breakpoints;
mod signals;
mod masks;
mod identity;
mod facts;
mod select;
mod calls;
mod frozen;
mod original;
mod shared_memory;
mod boot;

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use self::affinity::Pinned;
pub(crate) use self::alarms::Unit;
pub use self::boot::{Boot, Booted, Booting};
pub use self::frozen::Frozen;
pub(crate) use self::identity::Id;
use self::launch::Launched;
use self::process::{Process, Tree};
use self::spawn::Invocation;
pub(crate) use self::thread::Thread;
use crate::os::{Os, Result};
use crate::tape;

/// A process and all that descend from it. Dropping it kills those, so their simulated threads must have returned before.
pub struct Traced {
    tree: Arc<Tree>,
    /// `None` once it has started.
    first: Option<Launched>,
    _pinned: Pinned,
}

impl Traced {
    /// Executes a file with variables of the form `NAME=value`, and stops it before its first instruction. Also returns the file that it runs, which for a script
    /// is the interpreter.
    ///
    /// # Errors
    /// If the file cannot be executed, or this machine does not let it be traced.
    pub fn launch(
        path: &Path,
        arguments: &[OsString],
        environment: &[OsString],
    ) -> io::Result<(Self, PathBuf)> {
        // Each process inherits the core.
        let (pinned, tree) = (Pinned::new(), Arc::new(Tree::new()?));
        let start = |words: &[OsString]| {
            let arguments = &[words, arguments].concat();
            launch::launch(
                &Invocation { path: words[0].as_ref(), arguments, environment },
                None,
                &tree,
            )
        };
        let first = match start(&[path.into()]) {
            // As a shell does for a script without `#!`.
            Err(error) if error.raw_os_error() == Some(libc::ENOEXEC) => {
                start(&["/bin/sh".into(), path.into()])
            }
            result => result,
        }?;
        let id = first.child.id();
        let read = || std::fs::read_link(format!("/proc/{}/exe", tape::real_id(id))).ok();
        let executable = tape::ask((id, "exe"), None, read);
        let executable = executable.ok_or_else(|| io::Error::other("/proc does not show it"))?;
        Ok((Self { tree, first: Some(first), _pinned: pinned }, executable))
    }

    /// Adds its first thread to the process of `os`.
    ///
    /// # Errors
    /// If the real machine has no thread left.
    pub fn start(&mut self, os: &dyn Os) -> Result {
        let Launched { child, tracee, auxiliary } = self.first.take().expect("it starts once");
        launch::fill_auxiliary_vector(&tracee, auxiliary, os)?;
        let process = Process::new(&self.tree, child, Default::default(), Default::default(), os);
        Thread::spawn(os, &process, tracee, &[], [0; 2]).map(drop)
    }

    /// Ends all traced processes, for a test that has given up on the thread which owns them.
    pub fn kill_all() {
        child::kill_all();
    }
}

impl Drop for Traced {
    fn drop(&mut self) {
        self.tree.kill();
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
