//! `epoll` and `eventfd`, on which tokio waits.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll, Wake, Waker};

use synod_libc::Error::Errno;
use synod_libc::libc::{
    ENOENT, EPOLLERR, EPOLLET, EPOLLHUP, EPOLLIN, EPOLLONESHOT, EPOLLOUT, epoll_event,
};
use synod_libc::{Fd, Result};

use super::descriptors::Description;
use crate::host::lock;
use crate::host::machine::{wait, wake};

#[derive(Default)]
pub(super) struct Epoll {
    interests: Mutex<BTreeMap<Fd, Interest>>,
    changes: Arc<Mutex<Changes>>,
}

struct Interest {
    /// Closing a descriptor ends the interest in it.
    description: Weak<Description>,
    wanted: epoll_event,
    edge: Waker,
}

/// The descriptors that may have events, and the threads that wait for some.
#[derive(Default)]
struct Changes {
    fds: BTreeSet<Fd>,
    waiting: Vec<Waker>,
}

/// The waker that a descriptor calls when it changes.
struct Edge(Fd, Arc<Mutex<Changes>>);

impl Wake for Edge {
    fn wake(self: Arc<Self>) {
        let mut changes = lock(&self.1);
        changes.fds.insert(self.0);
        wake(&mut changes.waiting);
    }
}

impl Epoll {
    pub(super) fn set(&self, fd: Fd, description: &Arc<Description>, wanted: epoll_event) {
        let edge = Waker::from(Arc::new(Edge(fd, Arc::clone(&self.changes))));
        edge.wake_by_ref();
        lock(&self.interests)
            .insert(fd, Interest { description: Arc::downgrade(description), wanted, edge });
    }

    pub(super) fn remove(&self, fd: Fd) -> Result {
        lock(&self.interests).remove(&fd).map(drop).ok_or(Errno(ENOENT))
    }

    pub(super) fn poll(&self, most: usize, cx: &Context<'_>) -> Poll<Vec<epoll_event>> {
        let mut interests = lock(&self.interests);
        let (mut events, mut level_triggered) = (Vec::new(), Vec::new());
        while events.len() < most {
            let Some(fd) = lock(&self.changes).fds.pop_first() else { break };
            let Some(interest) = interests.get_mut(&fd) else { continue };
            let Some(description) = interest.description.upgrade() else { continue };

            let wanted = interest.wanted.events as i32;
            let ready = description.watch(&Context::from_waker(&interest.edge))
                & (wanted | EPOLLERR | EPOLLHUP);
            if ready == 0 {
                continue;
            }

            events.push(epoll_event { events: ready as u32, ..interest.wanted });
            if wanted & EPOLLONESHOT != 0 {
                interest.description = Weak::new();
            } else if wanted & EPOLLET == 0 {
                level_triggered.push(fd);
            }
        }

        let mut changes = lock(&self.changes);
        changes.fds.extend(level_triggered);
        if events.is_empty() { wait(&mut changes.waiting, cx) } else { Poll::Ready(events) }
    }
}

/// An `eventfd`.
#[derive(Default)]
pub(super) struct Counter {
    count: u64,
    waiting: Vec<Waker>,
}

impl Counter {
    pub(super) fn add(&mut self, count: u64) {
        self.count = self.count.saturating_add(count);
        wake(&mut self.waiting);
    }

    pub(super) fn poll_take(&mut self, cx: &Context<'_>) -> Poll<u64> {
        if self.count == 0 {
            wait(&mut self.waiting, cx)
        } else {
            Poll::Ready(std::mem::take(&mut self.count))
        }
    }

    pub(super) fn watch(&mut self, cx: &Context<'_>) -> i32 {
        let _ = wait::<()>(&mut self.waiting, cx);
        if self.count == 0 { EPOLLOUT } else { EPOLLIN | EPOLLOUT }
    }
}
