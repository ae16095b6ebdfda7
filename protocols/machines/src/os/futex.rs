//! Futexes, of which the locks, channels and condition variables of Rust are made (futex(2)).
//!
//! All closures have one address space, so they have one table. They also share statics with threads outside the
//! simulation. Each process of a program has its own.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};
use std::task::{Poll, Waker};
use std::time::Duration;

use synod_tracer::Error::Errno;
use synod_tracer::libc::EAGAIN;
use synod_tracer::{Futex, Result};

use super::threads::Thread;
use super::tree::OUTSIDE_LOCK_TIME;
use crate::lock;
use crate::machine::wake;

static FUTEXES: Mutex<Futexes> = Mutex::new(Futexes {
    waiting: BTreeMap::new(),
    abandoned: BTreeSet::new(),
    of_nodes: BTreeSet::new(),
});

#[derive(Default)]
pub(super) struct Futexes {
    /// The threads at each address, in the order of their arrival. No list is empty.
    waiting: BTreeMap<usize, Vec<Waker>>,
    /// Where a thread was abandoned. Its memory is never freed, so such an address gets no other meaning.
    abandoned: BTreeSet<usize>,
    /// The statics for which a wait in real time was in vain.
    of_nodes: BTreeSet<usize>,
}

impl Futexes {
    fn has(&self, address: usize, thread: &Waker) -> bool {
        self.waiting.get(&address).is_some_and(|all| all.iter().any(|it| it.will_wake(thread)))
    }

    fn remove(&mut self, address: usize, thread: &Waker) {
        let mut others = self.waiting.remove(&address).unwrap_or_default();
        others.retain(|it| !it.will_wake(thread));
        if !others.is_empty() {
            self.waiting.insert(address, others);
        }
    }
}

impl Thread {
    fn futexes(&self) -> MutexGuard<'_, Futexes> {
        lock(if self.is_of_program() { &self.process.futexes } else { &FUTEXES })
    }

    pub(super) fn wait_at(&self, futex: &Futex<'_>, timeout: Option<Duration>) -> Result {
        let address = futex.address();
        if futex.has_changed() {
            return Err(Errno(EAGAIN));
        }

        // A static lock, such as that of stdout, is most likely held by another test. Waiting for it in real time leaves no
        // mark on the run.
        if timeout.is_none() && futex.is_static() && !self.futexes().of_nodes.contains(&address) {
            if futex.wait_really(Some(OUTSIDE_LOCK_TIME)) {
                return Ok(());
            }
            self.futexes().of_nodes.insert(address);
        }

        self.queue_at(address, timeout, || futex.has_changed())
    }

    pub(super) fn queue_at(
        &self,
        address: usize,
        timeout: Option<Duration>,
        has_changed: impl Fn() -> bool,
    ) -> Result {
        assert!(!self.futexes().has(address, &self.waker), "a thread has left its last wait");
        self.futexes().waiting.entry(address).or_default().push(self.waker.clone());
        let result = self.block_on_thread(timeout, |_| {
            let is_woken = !self.futexes().has(address, &self.waker) || has_changed();
            if is_woken { Poll::Ready(Ok(())) } else { Poll::Pending }
        });
        self.futexes().remove(address, &self.waker);
        result.inspect(|()| self.delay())
    }

    pub(super) fn wake_at(&self, address: usize, most: usize) -> usize {
        let mut futexes = self.futexes();
        let woken =
            Vec::from_iter(futexes.waiting.get(&address).into_iter().flatten().take(most).cloned());
        for thread in &woken {
            futexes.remove(address, thread);
            thread.wake_by_ref();
        }
        let is_abandoned = futexes.abandoned.contains(&address);
        drop(futexes);

        if !woken.is_empty() {
            self.pass_turn();
        } else if is_abandoned && !self.has_crashed() {
            self.machine().system().seen().has_global_thread = true;
            self.fail_with_caller("wakes a thread that ended with an earlier boot or run");
        }
        woken.len()
    }

    /// A shared word may have another address in each process, but has the same place in its page. A waiter must expect to
    /// be woken for nothing, so that place is enough to tell.
    pub(super) fn wake_other_processes(&self, address: usize) -> usize {
        const PAGE_BYTES: usize = 4096;
        let mut count = 0;
        for process in self.tree.running().iter().filter(|it| it.id != self.process.id) {
            lock(&process.futexes).waiting.retain(|other, threads| {
                let is_meant = other % PAGE_BYTES == address % PAGE_BYTES;
                if is_meant {
                    count += threads.len();
                    wake(threads);
                }
                !is_meant
            });
        }
        count
    }

    pub(super) fn abandon_futex(&self) {
        let mut futexes = self.futexes();
        if let Some(address) =
            futexes.waiting.keys().copied().find(|address| futexes.has(*address, &self.waker))
        {
            futexes.remove(address, &self.waker);
            futexes.abandoned.insert(address);
        }
    }
}
