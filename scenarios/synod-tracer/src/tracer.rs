//! Runs a real program under ptrace, and hands its system calls to an [`Os`].
//!
//! Each thread of the program has a simulated thread, which resumes it, waits for its next call, and makes that call in
//! its place. So only one of them runs at a time, and they change at points that repeat. A call reaches Linux only if
//! `filter` or `calls` lists it.

#![expect(non_upper_case_globals, reason = "libc's names of the numbers")]

mod affinity;
mod child;
mod vdso;
mod tracee;
mod filter;
mod launch;
mod thread;
mod instructions;
mod pages;
mod spinning;
mod signals;
mod masks;
mod identity;
mod facts;
mod select;
mod calls;

use std::io;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use self::affinity::Pinned;
use self::child::Child;
use self::thread::{Process, Thread};
use self::tracee::Tracee;
use crate::os::{Os, Result};

/// A process. Dropping it kills that, so its simulated threads must have returned before.
pub struct Traced {
    process: Arc<Process>,
    first: Tracee,
    /// Where Linux has put the auxiliary vector.
    auxiliary: usize,
    child: Child,
    _pinned: Pinned,
}

impl Traced {
    /// Executes a command, and stops it before its first instruction.
    ///
    /// # Errors
    /// If the file cannot be executed, or this machine does not let it be traced.
    pub fn launch(command: Command) -> io::Result<Self> {
        launch::launch(command)
    }

    /// The file that it runs. For a script, that is the interpreter.
    ///
    /// # Errors
    /// If `/proc` is not mounted.
    pub fn executable(&self) -> io::Result<PathBuf> {
        std::fs::read_link(format!("/proc/{}/exe", self.child.id()))
    }

    /// The number of the real process.
    pub const fn id(&self) -> u32 {
        self.child.id() as u32
    }

    /// Adds its first thread to the process of `os`.
    ///
    /// # Errors
    /// If the real machine has no thread left.
    pub fn start(&self, os: &dyn Os) -> Result {
        launch::fill_auxiliary_vector(&self.first, self.auxiliary, os)?;
        Thread::spawn(os, &self.process, self.first, &[], 0).map(drop)
    }

    /// Ends all traced processes, for a test that has given up on the thread which owns them.
    pub fn kill_all() {
        child::kill_all();
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
