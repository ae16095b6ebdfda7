//! Advisory locks on files. Those of `flock` and those of `fcntl` do not see each other (flock(2)).

use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use synod_tracer::Error::Errno;
use synod_tracer::libc::{EINVAL, F_UNLCK, F_WRLCK};
use synod_tracer::{Fd, RangeLock, Result};

use super::descriptors::Kind;
use super::threads::Thread;
use crate::lock;
use crate::machine::{wait, wake};

/// Linux follows a chain of waiting processes no further (`MAX_DEADLK_ITERATIONS`).
const LONGEST_CYCLE: usize = 10;

fn excludes(held: RangeLock, wanted: RangeLock) -> bool {
    held.start < wanted.end
        && wanted.start < held.end
        && [held.kind, wanted.kind].contains(&F_WRLCK)
}

#[derive(Clone, Copy)]
pub(super) enum Family {
    Flock,
    Fcntl,
}

/// The locks of one family that were taken through one open file, and the threads that wait for their end.
#[derive(Default)]
pub(super) struct Held {
    ranges: Vec<RangeLock>,
    waiting: Vec<Waker>,
}

impl Held {
    fn release(&mut self, freed: RangeLock) {
        for held in std::mem::take(&mut self.ranges) {
            if held.process != freed.process {
                self.ranges.push(held);
                continue;
            }
            let before = RangeLock { end: held.end.min(freed.start), ..held };
            let after = RangeLock { start: held.start.max(freed.end), ..held };
            self.ranges.extend([before, after].into_iter().filter(|rest| rest.start < rest.end));
        }
        wake(&mut self.waiting);
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        wake(&mut self.waiting);
    }
}

impl Thread {
    /// Visits the locks of each opening of a file, and says whether that is the one of this descriptor.
    fn for_each_held(
        &self,
        fd: Fd,
        family: Family,
        mut visit: impl FnMut(&mut Held, bool),
    ) -> Result {
        let own = self.description(fd)?;
        let Kind::File(file) = &own.kind else { return Err(Errno(EINVAL)) };
        let identity = lock(file).identity();

        for other in &self.tree.descriptions() {
            if let Kind::File(file) = &other.kind
                && lock(file).identity() == identity
            {
                visit(&mut lock(file).locks[family as usize], Arc::ptr_eq(other, &own));
            }
        }
        Ok(())
    }

    /// Closing any descriptor of a file ends all locks that the process has on it.
    pub(super) fn release_locks_at(&self, fd: Fd) {
        if self.is_of_program() && self.process.life().has_locks {
            let process = Some(self.process.id);
            let all = RangeLock { kind: F_UNLCK, start: 0, end: u64::MAX, process };
            _ = self.for_each_held(fd, Family::Fcntl, |held, _| held.release(all));
        }
    }

    /// A lock that is in the way. Its end wakes the caller.
    pub(super) fn conflict(
        &self,
        fd: Fd,
        family: Family,
        wanted: RangeLock,
        cx: &Context<'_>,
    ) -> Result<Option<RangeLock>> {
        let mut found = None;
        self.for_each_held(fd, family, |held, is_own| {
            for other in &held.ranges {
                let has_same_owner =
                    other.process == wanted.process && (is_own || other.process.is_some());
                if excludes(*other, wanted) && !has_same_owner {
                    found = found.or(Some(*other));
                    let _ = wait::<()>(&mut held.waiting, cx);
                }
            }
        })?;
        Ok(found)
    }

    /// Another process whose lock of `fcntl` on this file is in the way.
    fn holder(&self, identity: u64, wanted: RangeLock) -> Option<u32> {
        for description in &self.tree.descriptions() {
            let Kind::File(file) = &description.kind else { continue };
            let file = lock(file);
            for held in &file.locks[Family::Fcntl as usize].ranges {
                let is_of_other = held.process.is_some() && held.process != wanted.process;
                if file.identity() == identity && is_of_other && excludes(*held, wanted) {
                    return held.process;
                }
            }
        }
        None
    }

    /// Whether this process would wait, through others, for a lock of its own (fcntl_locking(2)).
    pub(super) fn would_deadlock(&self, mut identity: u64, mut wanted: RangeLock) -> bool {
        for _ in 0..=LONGEST_CYCLE {
            let Some(holder) = self.holder(identity, wanted) else { return false };
            if holder == self.process.id {
                return true;
            }
            let Some(next) = self.tree.find(holder).and_then(|it| it.life().awaited_lock) else {
                return false;
            };
            (identity, wanted) = next;
        }
        false
    }

    pub(super) fn poll_lock(
        &self,
        fd: Fd,
        family: Family,
        wanted: RangeLock,
        cx: &Context<'_>,
    ) -> Poll<Result> {
        assert!(wanted.start < wanted.end, "a lock has at least one byte");
        if wanted.kind != F_UNLCK && self.conflict(fd, family, wanted, cx)?.is_some() {
            return Poll::Pending;
        }
        self.process.life().has_locks |= wanted.process.is_some();
        Poll::Ready(self.for_each_held(fd, family, |held, is_own| {
            if is_own || wanted.process.is_some() {
                held.release(wanted);
            }
            if is_own && wanted.kind != F_UNLCK {
                assert!(
                    !held.ranges.iter().any(|other| excludes(*other, wanted)),
                    "a new lock has replaced those of its owner, and waited for all others"
                );
                held.ranges.push(wanted);
            }
        }))
    }
}
