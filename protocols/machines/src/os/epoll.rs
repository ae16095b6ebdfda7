//! `epoll`, on which tokio waits.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll, Wake, Waker};

use synod_tracer::Error::Errno;
use synod_tracer::libc::{
    EEXIST, ENOENT, EPOLLERR, EPOLLET, EPOLLHUP, EPOLLIN, EPOLLONESHOT, epoll_event,
};
use synod_tracer::{Fd, Result};

use super::descriptors::{Description, Kind};
use crate::lock;
use crate::machine::{wait, wake};

/// An interest is in a descriptor and in what that stood for, by its inode. It lasts while a duplicate is open (epoll(7)).
type Key = (Fd, u64);

#[derive(Default)]
pub(super) struct Epoll {
    interests: Mutex<BTreeMap<Key, Interest>>,
    changes: Arc<Mutex<Changes>>,
}

struct Interest {
    /// Closing its last descriptor ends the interest in it.
    description: Weak<Description>,
    wanted: epoll_event,
    edge: Waker,
    /// False after the one event of `EPOLLONESHOT`.
    is_armed: bool,
}

impl Interest {
    /// The events that are to be reported now.
    fn events(&self) -> i32 {
        let Some(description) = self.description.upgrade().filter(|_| self.is_armed) else {
            return 0;
        };
        let wanted = self.wanted.events as i32 | EPOLLERR | EPOLLHUP;
        description.watch(wanted, &Context::from_waker(&self.edge)) & wanted
    }
}

/// The descriptors that may have events, and the threads that wait for some.
#[derive(Default)]
struct Changes {
    fds: BTreeSet<Key>,
    /// Where the next call goes on if the last had no room for all events, so that none starves.
    resume_at: Fd,
    waiting: Vec<Waker>,
}

impl Changes {
    fn take_next(&mut self) -> Option<Key> {
        let next = self.fds.range((self.resume_at, 0)..).next().or(self.fds.first()).copied();
        self.resume_at = next.map_or(0, |(fd, _)| fd.saturating_add(1));
        self.fds.take(&next?)
    }
}

/// The waker that a descriptor calls when it changes.
struct Edge(Key, Arc<Mutex<Changes>>);

impl Wake for Edge {
    fn wake(self: Arc<Self>) {
        let mut changes = lock(&self.1);
        changes.fds.insert(self.0);
        wake(&mut changes.waiting);
    }
}

impl Epoll {
    pub(super) fn set(
        &self,
        fd: Fd,
        description: &Arc<Description>,
        wanted: epoll_event,
        is_new: bool,
    ) -> Result {
        let (key, mut interests) = ((fd, description.inode), lock(&self.interests));
        interests
            .extract_if((fd, 0)..=(fd, u64::MAX), |_, it| it.description.strong_count() == 0)
            .for_each(drop);
        if interests.contains_key(&key) == is_new {
            return Err(Errno(if is_new { EEXIST } else { ENOENT }));
        }

        let edge = Waker::from(Arc::new(Edge(key, Arc::clone(&self.changes))));
        edge.wake_by_ref();
        interests.insert(
            key,
            Interest { description: Arc::downgrade(description), wanted, edge, is_armed: true },
        );
        Ok(())
    }

    pub(super) fn remove(&self, fd: Fd, description: &Description) -> Result {
        lock(&self.interests).remove(&(fd, description.inode)).map(drop).ok_or(Errno(ENOENT))
    }

    /// Whether it watches another, also through further ones.
    pub(super) fn reaches(&self, other: &Self) -> bool {
        let interests = lock(&self.interests);
        interests.values().filter_map(|interest| interest.description.upgrade()).any(|watched| {
            matches!(&watched.kind, Kind::Epoll(inner) if std::ptr::eq(inner, other) || inner.reaches(other))
        })
    }

    /// It is readable while it has events (epoll(7)). Looking takes none of them.
    pub(super) fn watch(&self, cx: &Context<'_>) -> i32 {
        let _ = wait::<()>(&mut lock(&self.changes).waiting, cx);
        let (changed, interests) = (lock(&self.changes).fds.clone(), lock(&self.interests));
        let has_events =
            changed.iter().filter_map(|fd| interests.get(fd)).any(|it| it.events() != 0);
        if has_events { EPOLLIN } else { 0 }
    }

    pub(super) fn poll(&self, most: usize, cx: &Context<'_>) -> Poll<Vec<epoll_event>> {
        let mut interests = lock(&self.interests);
        let (mut events, mut level_triggered) = (Vec::new(), Vec::new());
        while events.len() < most {
            let Some(fd) = lock(&self.changes).take_next() else { break };
            let Some(interest) = interests.get_mut(&fd) else { continue };
            let (wanted, ready) = (interest.wanted.events as i32, interest.events());
            if ready == 0 {
                continue;
            }

            events.push(epoll_event { events: ready as u32, ..interest.wanted });
            if wanted & EPOLLONESHOT != 0 {
                interest.is_armed = false;
            } else if wanted & EPOLLET == 0 {
                level_triggered.push(fd);
            }
        }

        let mut changes = lock(&self.changes);
        changes.fds.extend(level_triggered);
        if events.is_empty() { wait(&mut changes.waiting, cx) } else { Poll::Ready(events) }
    }
}
