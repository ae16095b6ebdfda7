//! The Unix sockets of a program that are made without a peer. Servers listen on one for their tools, or for themselves.
//!
//! Each is made as a pair. `connect` hands the other end to a listener, which only the same node can have.

use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;
use std::path::Path;
use std::sync::{Arc, Mutex, Weak};
use std::task::{Context, Poll, Waker};

use synod_tracer::Error::{Errno, Refused};
use synod_tracer::libc::*;
use synod_tracer::{At, Fd, Result};

use super::descriptors::{COMMON_FLAGS, Description, Kind};
use super::pipes::End;
use super::threads::Thread;
use crate::disk::{Inode, shown};
use crate::lock;
use crate::logs::tell;
use crate::machine::{wait, wake};
use sim_core::machine::{Act, FileCall};

/// What a socket is bound to.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place {
    File(Inode),
    /// A name that begins with a zero is on no disk.
    Abstract(Vec<u8>),
}

/// The sockets of a node that have a name.
pub(super) type Bound = BTreeMap<Place, Weak<Mutex<Naming>>>;

/// What an end of a pair has beyond its buffers.
#[derive(Default)]
pub(super) struct Naming {
    /// Its own name and that of its peer, as their bytes of `sun_path`.
    pub(super) names: [Vec<u8>; 2],
    /// The process, the user and the group that have bound or connected each of the two.
    pub(super) credentials: [Option<[u32; 3]>; 2],
    /// The other end, until it connects.
    peer: Option<Box<End>>,
    /// The connections that wait, if it listens.
    backlog: Option<VecDeque<End>>,
    /// As in Linux, one connection more than this may wait.
    limit: usize,
    is_of_datagrams: bool,
    /// Whether it has shut down its reading, and its writing.
    pub(super) is_shut: [bool; 2],
    /// Whether a write has found that its peer is closed. Only a socket of datagrams then forgets that.
    pub(super) has_lost_peer: bool,
    waiting: Vec<Waker>,
    /// Those who would connect to it, while its backlog is full.
    waiting_for_room: Vec<Waker>,
}

impl Drop for Naming {
    fn drop(&mut self) {
        wake(&mut self.waiting_for_room);
        self.backlog.iter().flatten().for_each(End::reset);
    }
}

impl Naming {
    pub(super) const fn is_unconnected(&self) -> bool {
        self.peer.is_some()
    }

    pub(super) const fn listens(&self) -> bool {
        self.backlog.is_some()
    }

    /// The events of a listener.
    pub(super) fn watch(&mut self, cx: &Context<'_>) -> Option<i32> {
        if self.is_unconnected() {
            let _ = wait::<()>(&mut self.waiting, cx);
        }
        Some(if self.backlog.as_ref()?.is_empty() { 0 } else { EPOLLIN })
    }

    pub(super) fn listen(&mut self, limit: usize) -> Result {
        if self.names[0].is_empty() || !self.is_unconnected() {
            return Err(Errno(EINVAL));
        }
        self.backlog.get_or_insert_default();
        self.limit = limit;
        wake(&mut self.waiting_for_room);
        Ok(())
    }

    pub(super) fn poll_accept(&mut self, cx: &Context<'_>) -> Poll<Result<End>> {
        match self.backlog.as_mut().ok_or(Errno(EINVAL))?.pop_front() {
            Some(end) => {
                wake(&mut self.waiting_for_room);
                Poll::Ready(Ok(end))
            }
            None => wait(&mut self.waiting, cx),
        }
    }
}

fn naming_of(description: &Description) -> Result<&Arc<Mutex<Naming>>> {
    match &description.kind {
        Kind::Pipe(end) if end.socket_type.is_some() => Ok(&end.naming),
        Kind::Socket(_) => Err(Errno(EAFNOSUPPORT)),
        _ => Err(Errno(ENOTSOCK)),
    }
}

/// `None` for an abstract name.
fn path_in(name: &[u8]) -> Option<At<'_>> {
    let bytes = name.split(|byte| *byte == 0).next().filter(|bytes| !bytes.is_empty())?;
    Some(At(AT_FDCWD, Path::new(OsStr::from_bytes(bytes))))
}

impl Thread {
    pub(super) fn credentials(&self) -> [u32; 3] {
        let [user, group] = self.process.owner();
        [self.process.id, user, group]
    }

    pub(super) fn unix_socket(&self, socket_type: i32, flags: i32) -> Result<Fd> {
        let [own, peer] = End::pair(Some(socket_type));
        lock(&own.naming).peer = Some(Box::new(peer));
        lock(&own.naming).is_of_datagrams = socket_type == SOCK_DGRAM;
        self.add(Kind::Pipe(own), O_RDWR | flags & COMMON_FLAGS)
    }

    pub(super) fn bind_to_name(&self, fd: Fd, name: &[u8]) -> Result {
        let description = self.description(fd)?;
        let naming = naming_of(&description)?;
        if !lock(naming).names[0].is_empty() {
            return Err(Errno(EINVAL));
        }

        let (place, own_name) = match path_in(name) {
            Some(at) => {
                let made = self.create_special(at, S_IFSOCK | 0o777);
                let (path, inode) =
                    if made == Err(Errno(EEXIST)) { Err(Errno(EADDRINUSE)) } else { made }?;
                tell(|| Act::File(shown(&path), FileCall::Create(Some("socket"))));
                (Place::File(inode), [at.1.as_os_str().as_bytes(), &[0]].concat())
            }
            None => (Place::Abstract(name.to_vec()), name.to_vec()),
        };

        let mut bound = lock(&self.program().bound);
        if bound.get(&place).is_some_and(|other| other.strong_count() > 0) {
            return Err(Errno(EADDRINUSE));
        }
        bound.insert(place, Arc::downgrade(naming));
        lock(naming).names[0] = own_name;
        lock(naming).credentials[0] = Some(self.credentials());
        Ok(())
    }

    pub(super) fn connect_to_name(&self, fd: Fd, name: &[u8]) -> Result {
        let description = self.description(fd)?;
        let naming = naming_of(&description)?;
        let place = match path_in(name) {
            // A real socket at that path has no inode on the node's disk, so it is never reached.
            Some(at) => Place::File(self.entry(&self.key(at)?)?.inode()),
            None => Place::Abstract(name.to_vec()),
        };

        self.transfer(description.is_blocking(), None, |cx| self.poll_connect(naming, &place, cx))
    }

    fn poll_connect(
        &self,
        naming: &Arc<Mutex<Naming>>,
        place: &Place,
        cx: &Context<'_>,
    ) -> Poll<Result> {
        let listener = lock(&self.program().bound).get(place).and_then(Weak::upgrade);
        let listener = listener.ok_or(Errno(ECONNREFUSED))?;
        if Arc::ptr_eq(&listener, naming) {
            return Poll::Ready(Err(Errno(if lock(naming).listens() {
                EINVAL
            } else {
                ECONNREFUSED
            })));
        }
        let (mut own, mut listener) = (lock(naming), lock(&listener));
        if listener.is_of_datagrams {
            let reason = "but datagrams to a named Unix socket are not simulated";
            return Poll::Ready(Err(Refused(reason.to_owned())));
        }
        if listener.backlog.as_ref().ok_or(Errno(ECONNREFUSED))?.len() > listener.limit {
            return wait(&mut listener.waiting_for_room, cx);
        }

        if own.listens() {
            return Poll::Ready(Err(Errno(EINVAL)));
        }
        let peer = own.peer.take().ok_or(Errno(EISCONN))?;
        own.names[1].clone_from(&listener.names[0]);
        lock(&peer.naming).names = [own.names[1].clone(), own.names[0].clone()];
        own.credentials[1] = listener.credentials[0];
        lock(&peer.naming).credentials[1] = Some(self.credentials());
        listener.backlog.get_or_insert_default().push_back(*peer);
        wake(&mut listener.waiting);
        Poll::Ready(Ok(()))
    }
}
