//! What the threads of one real process share, and what all processes of a node share.
//!
//! A real process lives for as long as one of its simulated threads does. So its number is never that of another when one
//! of them uses it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, Mutex, Weak};

use libc::{AT_ENTRY, c_int};

use super::aio::Contexts;
use super::breakpoints::Replaced;
use super::child::Child;
use super::frozen::Copied;
use super::lock;
use super::signals::Signals;
use super::tracee::Tracee;
use super::vdso::Vdso;
use crate::os::{Ending, Os};
use crate::processes::{RealProcess, Signal};
use crate::tape;

pub(super) struct Tree {
    pub(super) vdso: Vdso,
    /// The file that each program maps for that.
    pub(super) pages: File,
    /// The last reading of the processor's counter.
    pub(super) cycles: AtomicU64,
    /// The most instructions of a loop in which one of its threads has waited.
    pub(super) longest_cycle: AtomicUsize,
    /// The latest copy of its only process.
    pub(super) copied: Mutex<Option<Copied>>,
    processes: Mutex<Vec<Weak<Process>>>,
}

impl Tree {
    pub(super) fn new() -> io::Result<Self> {
        let (vdso, pages) = Vdso::new()?;
        Ok(Self {
            vdso,
            pages,
            cycles: AtomicU64::new(0),
            longest_cycle: AtomicUsize::new(0),
            copied: Mutex::default(),
            processes: Mutex::default(),
        })
    }

    /// Kills the processes that an abandoned thread has kept.
    pub(super) fn kill(&self) {
        for process in lock(&self.processes).iter().filter_map(Weak::upgrade) {
            process.child.kill();
        }
    }
}

#[derive(Clone, Copy)]
pub(super) enum State {
    Running,
    /// Its threads return, and the last one reports this.
    Ends(Ending),
    /// That has been reported, or another real process has taken its place.
    Gone,
}

pub(super) struct Process {
    pub(super) tree: Arc<Tree>,
    child: Child,
    /// By their simulated numbers.
    pub(super) threads: Mutex<BTreeMap<u32, Member>>,
    pub(super) signals: Mutex<Signals>,
    pub(super) state: Mutex<State>,
    pub(super) contexts: Mutex<Contexts>,
    /// The calls of its threads that have woken nobody.
    pub(super) idle_wakes: AtomicU64,
    pub(super) replaced: Replaced,
}

/// A thread, as the others see it.
pub(super) struct Member {
    pub(super) os: Arc<dyn Os>,
    pub(super) tracee: Tracee,
    /// The signals that it gets when it resumes.
    pub(super) pending: Vec<c_int>,
    /// The set for which it waits in `sigwait`.
    pub(super) awaited: u64,
    /// The mask that replaces its own while it waits.
    pub(super) mask_of_wait: Option<u64>,
}

impl Process {
    /// It becomes the real one of the process of `os`.
    pub(super) fn new(
        tree: &Arc<Tree>,
        child: Child,
        signals: Signals,
        replaced: Replaced,
        os: &dyn Os,
    ) -> Arc<Self> {
        let process = Arc::new(Self {
            tree: Arc::clone(tree),
            child,
            threads: Mutex::default(),
            signals: Mutex::new(signals),
            state: Mutex::new(State::Running),
            contexts: Mutex::default(),
            idle_wakes: AtomicU64::new(0),
            replaced,
        });
        os.set_real(Arc::<Self>::downgrade(&process));

        let mut all = lock(&tree.processes);
        all.retain(|other| other.strong_count() > 0);
        all.push(Arc::downgrade(&process));
        process
    }

    pub(super) fn add(&self, os: &Arc<dyn Os>, tracee: Tracee, pending: Vec<c_int>) {
        let member = Member { os: Arc::clone(os), tracee, pending, awaited: 0, mask_of_wait: None };
        lock(&self.threads).insert(os.thread_id(), member);
    }

    pub(super) fn is_running(&self) -> bool {
        matches!(*lock(&self.state), State::Running)
    }

    /// Makes all its threads return. As in Linux, one that waits for the disk first ends that wait.
    pub(super) fn end(&self, state: State) {
        if self.is_running() {
            *lock(&self.state) = state;
            for member in lock(&self.threads).values() {
                member.os.retire();
            }
        }
    }
}

impl RealProcess for Process {
    fn id(&self) -> u32 {
        self.child.id() as u32
    }

    fn threads(&self) -> usize {
        lock(&self.threads).len()
    }

    fn executable(&self) -> Option<(File, usize)> {
        let file = File::open(format!("/proc/{}/exe", tape::real_id(self.child.id()))).ok()?;
        let vector = tape::read_proc(self.id(), "auxv").ok()?;
        let words = Vec::from_iter(vector.as_chunks().0.iter().copied().map(usize::from_ne_bytes));
        let [_, entry] = words.as_chunks().0.iter().find(|[key, _]| *key == AT_ENTRY as usize)?;
        Some((file, *entry))
    }

    fn send(&self, signal: Signal) {
        self.take_signal(signal);
    }

    fn disowns_children(&self) -> bool {
        lock(&self.signals).disowns_children()
    }
}
