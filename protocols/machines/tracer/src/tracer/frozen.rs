//! A stopped copy of a process, from which later runs go on in place of starting the program again.
//!
//! Nobody knows beforehand where a start ends. So a copy is made before each call that may begin the program's real work,
//! for as long as the system says that nothing outside the process has changed. The last copy counts.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use libc::*;

use super::affinity::Pinned;
use super::child::Child;
use super::process::{Process, Tree};
use super::signals::Signals;
use super::thread::Thread;
use super::tracee::{SYSCALL, Tracee};
use super::vdso::VARIABLES;
use super::{Traced, fork, lock};
use crate::maps::Mapping;
use crate::os::{Os, Result};

/// The calls that may begin that work. An import makes few of them, and each copy costs milliseconds.
const BEGINNINGS: [c_long; 24] = [
    SYS_socket,
    SYS_socketpair,
    SYS_epoll_create,
    SYS_epoll_create1,
    SYS_eventfd2,
    SYS_pipe,
    SYS_pipe2,
    SYS_clone,
    SYS_clone3,
    SYS_fork,
    SYS_vfork,
    SYS_write,
    SYS_writev,
    SYS_mkdir,
    SYS_mkdirat,
    SYS_unlink,
    SYS_unlinkat,
    SYS_nanosleep,
    SYS_clock_nanosleep,
    SYS_select,
    SYS_pselect6,
    SYS_poll,
    SYS_ppoll,
    SYS_exit_group,
];

/// The process, stopped just before a call, and what the tracer knew of it.
pub(super) struct Copied {
    _child: Child,
    tracee: Tracee,
    signals: Signals,
    /// The word that its thread clears at its end, and the head of its robust mutexes.
    words: [usize; 2],
    cycles: u64,
}

/// Only the real thread that has made it can use it, since that one traces it.
pub struct Frozen {
    /// Its copies share the page of the clocks with it.
    tree: Arc<Tree>,
    copied: Copied,
}

impl Thread {
    /// Copies the process if it is time for that, and returns whether it has. The thread then makes its call again.
    pub(super) fn freeze(&mut self) -> bool {
        let number = self.tracee.registers.orig_rax as c_long;
        let writes = O_WRONLY | O_RDWR | O_CREAT;
        let opens_to_write = number == SYS_openat && self.tracee.arguments()[2].int() & writes != 0;
        let reads_input = number == SYS_read && self.tracee.arguments()[0].int() == STDIN_FILENO;
        if std::mem::take(&mut self.is_frozen)
            || !(BEGINNINGS.contains(&number) || opens_to_write || reads_input)
            || !self.os.wants_copy()
            || !self.is_alone()
            || self.shares_memory()
            || !lock(&self.process.contexts).is_empty()
        {
            return false;
        }

        self.tracee.registers.rip -= SYSCALL.len() as u64;
        self.tracee.registers.rax = number as u64;
        if let Ok((child, tracee)) = copy(&self.tracee) {
            let tree = &self.process.tree;
            *lock(&tree.copied) = Some(Copied {
                _child: child,
                tracee,
                signals: lock(&self.process.signals).of_child(),
                words: [self.join_word, self.robust_list],
                cycles: tree.cycles.load(Relaxed),
            });
            self.os.note_copy();
        }
        self.tracee.store();
        self.is_frozen = true;
        true
    }

    /// Through such memory, one run could reach the next.
    fn shares_memory(&self) -> bool {
        let is_shared = |it: &Mapping| it.access.contains('s') && it.access.contains('w');
        let mappings = Mapping::all(self.tracee.process as u32).unwrap_or_default();
        mappings.iter().any(|it| is_shared(it) && it.addresses.start != VARIABLES)
    }
}

/// A new process with the same registers.
fn copy(original: &Tracee) -> Result<(Child, Tracee)> {
    let (child, mut tracee) = fork::copy_process(original, [0; 3])?;
    tracee.registers = original.registers;
    tracee.store();
    Ok((child, tracee))
}

impl Traced {
    /// Takes the last copy that its system has wanted.
    pub fn take_frozen(&self) -> Option<Frozen> {
        let copied = lock(&self.tree.copied).take()?;
        Some(Frozen { tree: Arc::clone(&self.tree), copied })
    }
}

impl Frozen {
    /// Lets a new copy go on as the process of `os`. No earlier one may still run.
    ///
    /// # Errors
    /// If the real machine has no room for another process.
    pub fn thaw(&self, os: &dyn Os) -> Result<Traced> {
        let (pinned, Copied { tracee, signals, words, cycles, .. }) = (Pinned::new(), &self.copied);
        pinned.attract(tracee.thread);
        let (child, tracee) = copy(tracee)?;
        self.tree.cycles.store(*cycles, Relaxed);
        let process = Process::new(&self.tree, child, signals.of_child(), Default::default(), os);
        let traced = Traced { tree: Arc::clone(&self.tree), first: None, _pinned: pinned };
        Thread::spawn(os, &process, tracee, &[], *words)?;
        Ok(traced)
    }
}
