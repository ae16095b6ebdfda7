//! The descriptors of a process, and the calls that apply to several kinds of them.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicI32;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use synod_tracer::Error::{Errno, Real, Refused};
use synod_tracer::libc::*;
use synod_tracer::{
    Clock, Descriptors, Error, FIRST_FD, Fd, Files as _, MOST_DESCRIPTORS, Result, Schedule,
    Sockets as _, Threads as _,
};

use super::counter::Counter;
use super::epoll::Epoll;
use super::files::File;
use super::interfaces::Netlink;
use super::pipes::End;
use super::signal_files::SignalFile;
use super::socket::{Role, Socket};
use super::threads::{MOST_GENERATED_BYTES, Thread};
use super::tree::Tree;
use crate::lock;

/// The flags that every call takes which makes a descriptor. Those of sockets, timers and others have the same values.
pub(super) const COMMON_FLAGS: i32 = O_NONBLOCK | O_CLOEXEC;

/// The flags that only tell how a file is opened. It does not keep them.
const OF_OPENING: i32 = O_CLOEXEC | O_CREAT | O_EXCL | O_NOCTTY | O_TRUNC;

/// Tools take the inode 0 for that of a socket without an owner.
const FIRST_INODE: u64 = 1000;

/// What one or more descriptors stand for.
pub(super) struct Description {
    pub(super) kind: Kind,
    flags: AtomicI32,
    /// What `/proc` shows of one that is on no disk.
    pub(super) inode: u64,
}

pub(super) enum Kind {
    Socket(Mutex<Socket>),
    File(Mutex<File>),
    Epoll(Epoll),
    Counter(Arc<Mutex<Counter>>),
    Pipe(End),
    Netlink(Mutex<Netlink>),
    Signals(Mutex<SignalFile>),
    /// `/dev/urandom`.
    Random,
    /// `/dev/null`.
    Null,
    /// `/dev/zero`.
    Zero,
    /// The standard output of a program, or with 1 its standard error, or with 2 the file of its assertions.
    Output(usize),
    /// A duplicate of a real descriptor, such as tokio's pipe for signals. It is never ready.
    Real(Fd),
}

impl Description {
    fn new(kind: Kind, flags: i32, inode: u64) -> Arc<Self> {
        Arc::new(Self { kind, inode, flags: AtomicI32::new(flags & !OF_OPENING) })
    }

    pub(super) fn flags(&self) -> i32 {
        self.flags.load(Relaxed)
    }

    /// Whether it is the standard stream with which a program has begun, and still has its flags.
    pub(super) fn is_as_opened(&self, fd: Fd) -> bool {
        self.inode == FIRST_INODE + fd as u64 && self.flags() & !O_ACCMODE == 0
    }

    pub(super) fn is_blocking(&self) -> bool {
        self.flags() & O_NONBLOCK == 0
    }

    /// Its events, in the bits that `poll` and `epoll` share. The next change of the `wanted` ones wakes the caller.
    pub(super) fn watch(&self, wanted: i32, cx: &Context<'_>) -> i32 {
        match &self.kind {
            Kind::Socket(socket) => lock(socket).watch(wanted, cx),
            Kind::Counter(counter) => lock(counter).watch(wanted, cx),
            Kind::Pipe(end) => end.watch(wanted, cx),
            Kind::Netlink(socket) => lock(socket).watch(cx),
            Kind::Signals(file) => lock(file).watch(cx),
            Kind::File(_) | Kind::Random | Kind::Null | Kind::Zero => EPOLLIN | EPOLLOUT,
            Kind::Output(_) => EPOLLOUT,
            Kind::Epoll(epoll) => epoll.watch(cx),
            Kind::Real(_) => 0,
        }
    }
}

/// The ranges of descriptors that running processes have, or in which an ended one has left some open.
static TAKEN: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());

/// That of a program begins at 0.
#[derive(Default)]
pub(super) struct Table {
    range: Option<u16>,
    first: Fd,
    open: Vec<Option<Arc<Description>>>,
    /// The open ones that `execve` closes.
    pub(super) transient: BTreeSet<Fd>,
}

impl Table {
    /// Each node and boot has its own range, so that a descriptor which a static has kept is recognised as foreign.
    pub(super) fn new(seed: u64) -> Self {
        let mut taken = lock(&TAKEN);
        let free = (0..=u16::MAX)
            .map(|step| step.wrapping_add(seed as u16))
            .find(|range| taken.insert(*range));
        let range = free.unwrap_or(seed as u16);
        Self {
            range: Some(range),
            first: FIRST_FD + Fd::from(range) * MOST_DESCRIPTORS as Fd,
            ..Self::default()
        }
    }

    /// That of a child. It shares all but a `signalfd`, which has the signals of the process that reads it.
    pub(super) fn copy(&self) -> Self {
        let mut open = self.open.clone();
        for description in open.iter_mut().flatten() {
            if let Kind::Signals(file) = &description.kind {
                let own = Kind::Signals(Mutex::new(SignalFile::new(lock(file).set)));
                *description = Description::new(own, description.flags(), description.inode);
            }
        }
        Self { open, transient: self.transient.clone(), ..*self }
    }

    fn place(&mut self, fd: Fd) -> Option<&mut Option<Arc<Description>>> {
        self.open.get_mut(usize::try_from(fd.checked_sub(self.first)?).ok()?)
    }

    fn get(&mut self, fd: Fd) -> Option<Arc<Description>> {
        self.place(fd)?.clone()
    }

    pub(super) fn remove(&mut self, fd: Fd) -> Option<Arc<Description>> {
        self.transient.remove(&fd);
        self.place(fd)?.take()
    }

    fn insert(&mut self, description: Arc<Description>, lowest: Fd) -> Result<Fd> {
        let mut place = (lowest.max(self.first) - self.first) as usize;
        while self.open.get(place).is_some_and(Option::is_some) {
            place += 1;
        }
        if place >= MOST_DESCRIPTORS || lowest < 0 {
            return Err(Errno(EMFILE));
        }
        self.open.resize(self.open.len().max(place + 1), None);
        self.open[place] = Some(description);
        let fd = self.first + place as Fd;
        assert!(!self.transient.contains(&fd), "a number loses FD_CLOEXEC when it is closed");
        Ok(fd)
    }

    pub(super) fn descriptions(&self) -> impl Iterator<Item = &Arc<Description>> {
        self.open.iter().flatten()
    }

    pub(super) fn numbers(&self) -> impl Iterator<Item = usize> {
        (0..self.open.len()).filter(|place| self.open[*place].is_some())
    }

    /// After an exit, what is open belongs to a thread that never runs again, and a repetition needs the same numbers.
    pub(super) fn close_all(&mut self, has_exited: bool) {
        if let Some(range) = self.range
            && (has_exited || self.descriptions().next().is_none())
        {
            lock(&TAKEN).remove(&range);
        }
        self.open = Vec::new();
        self.transient.clear();
    }
}

fn opened_outside() -> Error {
    Refused(
        "with a real file or socket that was opened outside the node. Open it within the node"
            .to_owned(),
    )
}

impl Thread {
    /// Leaves a call that changes nothing to glibc, if its descriptor is real.
    pub(super) fn pass_real(&self, fd: Fd) -> Result {
        if fd < FIRST_FD && !self.is_of_program() { Err(Real) } else { Ok(()) }
    }

    pub(super) fn add(&self, kind: Kind, flags: i32) -> Result<Fd> {
        let inode = FIRST_INODE + self.tree.opened.fetch_add(1, Relaxed);
        self.add_description(Description::new(kind, flags, inode), flags)
    }

    /// Of the flags, only `O_CLOEXEC` counts.
    pub(super) fn add_description(&self, description: Arc<Description>, flags: i32) -> Result<Fd> {
        let mut table = lock(&self.process.descriptors);
        let fd = table.insert(description, 0)?;
        table.transient.extend((flags & O_CLOEXEC != 0).then_some(fd));
        Ok(fd)
    }

    /// Closes a descriptor if it is open, without waiting for anything.
    pub(super) fn discard(&self, fd: Fd) {
        self.release_locks_at(fd);
        let closed = lock(&self.process.descriptors).remove(fd);
        drop(closed);
    }

    pub(super) fn description(&self, fd: Fd) -> Result<Arc<Description>> {
        let mut table = lock(&self.process.descriptors);
        match table.get(fd) {
            Some(description) if matches!(description.kind, Kind::Real(3..)) => Err(opened_outside()),
            Some(description) => Ok(description),
            None if self.is_of_program() => Err(Errno(EBADF)),
            None if fd <= STDERR_FILENO => Err(Real),
            None if fd < FIRST_FD => Err(opened_outside()),
            None if table.place(fd).is_some() => Err(Errno(EBADF)),
            None => Err(Refused(
                "with a file or socket of another node, boot or run. A static or a captured variable has kept it".to_owned(),
            )),
        }
    }

    /// The same for a call that needs more than a descriptor of `O_PATH` gives.
    pub(super) fn usable(&self, fd: Fd) -> Result<Arc<Description>> {
        Some(self.description(fd)?).filter(|it| it.flags() & O_PATH == 0).ok_or(Errno(EBADF))
    }

    /// Polls once, or until there is a result if the descriptor blocks.
    pub(super) fn transfer<T>(
        &self,
        blocks: bool,
        timeout: Option<Duration>,
        mut poll: impl FnMut(&Context<'_>) -> Poll<Result<T>>,
    ) -> Result<T> {
        self.delay();
        self.preempt()?;
        if !blocks {
            let Poll::Ready(result) = poll(&Context::from_waker(std::task::Waker::noop())) else {
                return Err(Errno(EAGAIN));
            };
            return result;
        }

        let mut poll = |cx: &Context<'_>| {
            if self.has_crashed() { Poll::Ready(self.fail_after_crash(EIO)) } else { poll(cx) }
        };
        // A connection has an `ETIMEDOUT` of its own, which must reach the caller.
        match self.block_until_signal(timeout, |cx| poll(cx).map(Ok)) {
            Err(Errno(ETIMEDOUT)) => Err(Errno(EAGAIN)),
            result => result?,
        }
    }
}

/// Wakes the runtime of another node, if that still runs. Nodes that share a channel of tokio call each other's wakers.
fn wake_foreign(fd: Fd) {
    for tree in Tree::all() {
        if let Some(description) = lock(&tree.first.descriptors).get(fd)
            && let Kind::Counter(counter) = &description.kind
        {
            lock(counter).add(1);
        }
    }
}

impl Descriptors for Thread {
    /// read(2).
    fn read(&self, fd: Fd, most: usize) -> Result<Vec<u8>> {
        let description = self.description(fd)?;
        match &description.kind {
            Kind::Pipe(_) if description.flags() & O_ACCMODE == O_WRONLY => Err(Errno(EBADF)),
            Kind::Socket(_) | Kind::Pipe(_) | Kind::Netlink(_) if most == 0 => Ok(Vec::new()),
            Kind::Socket(_) | Kind::Pipe(_) | Kind::Netlink(_) => {
                let (bytes, _) = self.take_bytes(&description, most, 0)?;
                self.take_enclosed(0, 0).map(|_| bytes)
            }
            Kind::File(_) => self.read_file(fd, most, None),
            // Its count is read whole or not at all (eventfd(2), timerfd_create(2)).
            Kind::Counter(_) if most < size_of::<u64>() => Err(Errno(EINVAL)),
            Kind::Counter(counter) => self.transfer(description.is_blocking(), None, |cx| {
                lock(counter).poll_take(cx).map(|count| Ok(count.to_ne_bytes().to_vec()))
            }),
            Kind::Signals(file) => {
                self.transfer(description.is_blocking(), None, |cx| lock(file).poll_read(most, cx))
            }
            Kind::Random => Ok(self.random(most)),
            Kind::Zero => Ok(vec![0; most.min(MOST_GENERATED_BYTES)]),
            Kind::Null | Kind::Real(_) => Ok(Vec::new()),
            Kind::Output(_) => Err(Errno(EBADF)),
            Kind::Epoll(_) => Err(Errno(EINVAL)),
        }
    }

    /// write(2).
    fn write(&self, fd: Fd, bytes: &[u8]) -> Result<usize> {
        let description = match self.description(fd) {
            Err(_) if fd >= FIRST_FD && bytes == 1_u64.to_ne_bytes() => {
                wake_foreign(fd);
                return Ok(bytes.len());
            }
            found => found?,
        };
        match &description.kind {
            Kind::Socket(_) | Kind::Pipe(_) | Kind::Netlink(_) => {
                return self.put_bytes(&description, bytes, 0, None);
            }
            Kind::File(_) => return self.write_file(fd, bytes, None),
            Kind::Counter(counter) => {
                let count = bytes.first_chunk().copied().map(u64::from_ne_bytes);
                let mut counter = lock(counter);
                let is_valid = |count: &u64| *count != u64::MAX && counter.clock.is_none();
                let count = count.filter(is_valid).ok_or(Errno(EINVAL))?;
                counter.add(count);
                return Ok(size_of::<u64>());
            }
            Kind::Real(_) => std::io::Write::write_all(&mut std::io::stderr(), bytes)?,
            Kind::Output(stream) => {
                if self.print(*stream, bytes) {
                    self.pay_for_event();
                }
                self.may_stall();
            }
            Kind::Random | Kind::Null | Kind::Zero => {}
            Kind::Epoll(_) | Kind::Signals(_) => return Err(Errno(EINVAL)),
        }
        Ok(bytes.len())
    }

    /// close(2).
    fn close(&self, fd: Fd) -> Result {
        self.pass_real(fd)?;
        self.release_locks_at(fd);
        let mut table = lock(&self.process.descriptors);
        // A waker of another node or run may close what that had.
        if table.place(fd).is_none() && !self.is_of_program() {
            return Ok(());
        }
        let closed = table.remove(fd);
        drop(table);

        match Arc::into_inner(closed.ok_or(Errno(EBADF))?).map(|last| last.kind) {
            Some(Kind::Socket(socket)) => self.close_socket(socket),
            other => drop(other),
        }
        Ok(())
    }

    /// dup(2).
    fn duplicate(&self, fd: Fd, lowest: Fd) -> Result<Fd> {
        if self.pass_real(fd).is_err() {
            return self.add(Kind::Real(fd), O_RDWR);
        }
        let description = self.description(fd)?;
        lock(&self.process.descriptors).insert(description, lowest)
    }

    fn closes_on_exec(&self, fd: Fd, new: Option<bool>) -> Result<bool> {
        self.description(fd)?;
        let transient = &mut lock(&self.process.descriptors).transient;
        match new {
            Some(true) => _ = transient.insert(fd),
            Some(false) => _ = transient.remove(&fd),
            None => {}
        }
        Ok(transient.contains(&fd))
    }

    fn flags(&self, fd: Fd) -> Result<i32> {
        Ok(self.description(fd)?.flags())
    }

    fn set_flags(&self, fd: Fd, flags: i32) -> Result {
        const CHANGEABLE: i32 = O_NONBLOCK | O_APPEND | O_DIRECT;
        let description = self.description(fd)?;
        match &description.kind {
            _ if flags & O_DIRECT == 0 => {}
            Kind::File(_) => {}
            Kind::Pipe(end) if end.socket_type.is_none() => {
                return Err(Refused("but O_DIRECT is not simulated for a pipe".to_owned()));
            }
            _ => return Err(Errno(EINVAL)),
        }
        description.flags.store(description.flags() & !CHANGEABLE | flags & CHANGEABLE, Relaxed);
        Ok(())
    }

    fn event(&self, count: u64, flags: i32) -> Result<Fd> {
        self.add(
            Kind::Counter(Counter::event(count, flags & EFD_SEMAPHORE != 0)),
            O_RDWR | flags & COMMON_FLAGS,
        )
    }

    fn timer(&self, clock: Clock, flags: i32) -> Result<Fd> {
        self.add(Kind::Counter(lock(&self.tree.timers).add(clock)), O_RDWR | flags)
    }

    fn schedule(&self, fd: Fd, new: Option<Schedule>, is_absolute: bool) -> Result<Schedule> {
        let Kind::Counter(timer) = &self.description(fd)?.kind else { return Err(Errno(EINVAL)) };
        let clock = lock(timer).clock.ok_or(Errno(EINVAL))?;
        let (reading, now) = (self.now(clock), self.tree.scheduler.now());

        let before = lock(timer).schedule(now);
        if let Some(new) = new {
            lock(timer).arm(new, if is_absolute { reading } else { Duration::ZERO }, now);
        }
        Ok(before)
    }

    fn pair(&self, socket_type: Option<i32>, flags: i32) -> Result<[Fd; 2]> {
        let [first, second] = End::pair(socket_type).map(Kind::Pipe);
        let modes = if socket_type.is_some() { [O_RDWR; 2] } else { [O_RDONLY, O_WRONLY] };
        Ok([self.add(first, modes[0] | flags)?, self.add(second, modes[1] | flags)?])
    }

    fn readable(&self, fd: Fd) -> Result<usize> {
        self.preempt()?;
        match &self.description(fd)?.kind {
            Kind::Socket(socket) if lock(socket).role() == Role::Listener => Err(Errno(EINVAL)),
            Kind::Socket(socket) => Ok(lock(socket).readable()),
            Kind::Pipe(end) if lock(&end.naming).listens() => Err(Errno(EINVAL)),
            Kind::Pipe(end) => Ok(end.readable()),
            // Beyond its end, that is a negative number.
            Kind::File(_) => Ok(self
                .status(fd)?
                .length
                .wrapping_sub(self.seek(fd, std::io::SeekFrom::Current(0))?)
                as usize),
            _ => Err(Errno(ENOTTY)),
        }
    }

    fn pipe_size(&self, fd: Fd, new: Option<usize>) -> Result<usize> {
        match &self.description(fd)?.kind {
            Kind::Pipe(end) if end.socket_type.is_none() => end.pipe_size(new),
            _ => Err(Errno(EBADF)),
        }
    }

    fn epoll(&self, flags: i32) -> Result<Fd> {
        self.add(Kind::Epoll(Epoll::default()), O_RDWR | flags & O_CLOEXEC)
    }

    fn watch(&self, epoll: Fd, operation: i32, fd: Fd, interest: Option<epoll_event>) -> Result {
        let instance = self.usable(epoll)?;
        let own = lock(&self.process.descriptors).get(fd);
        let watched = match own {
            Some(own) if own.flags() & O_PATH == 0 => own,
            // A waker of another node or run may remove what that had.
            _ if interest.is_none() => return Err(Errno(EBADF)),
            _ => self.usable(fd)?,
        };
        // The errors are those of epoll_ctl(2), in the order of Linux.
        if matches!(watched.kind, Kind::File(_) | Kind::Null | Kind::Zero) {
            return Err(Errno(EPERM));
        }
        let Kind::Epoll(epoll) = &instance.kind else { return Err(Errno(EINVAL)) };
        match (&watched.kind, operation, interest) {
            (Kind::Epoll(inner), ..) if std::ptr::eq(inner, epoll) => Err(Errno(EINVAL)),
            (Kind::Epoll(inner), EPOLL_CTL_ADD, _) if inner.reaches(epoll) => Err(Errno(ELOOP)),
            (_, EPOLL_CTL_ADD | EPOLL_CTL_MOD, Some(interest)) => {
                epoll.set(fd, &watched, interest, operation == EPOLL_CTL_ADD)
            }
            (_, EPOLL_CTL_DEL, _) => epoll.remove(fd, &watched),
            _ => Err(Errno(EINVAL)),
        }
    }

    /// epoll_wait(2).
    fn events(
        &self,
        epoll: Fd,
        most: usize,
        timeout: Option<Duration>,
    ) -> Result<Vec<epoll_event>> {
        let Kind::Epoll(epoll) = &self.usable(epoll)?.kind else { return Err(Errno(EINVAL)) };
        assert!(most > 0, "the table of calls checks that");
        self.count_call();
        let result = self.block_until_signal(timeout, |cx| {
            // A worker of tokio answers a panic with an abort.
            let is_worker =
                || std::thread::current().name().is_some_and(|name| name.starts_with("tokio-"));
            if self.must_unwind() && !is_worker() {
                Poll::Ready(self.fail_after_crash(EINVAL))
            } else {
                epoll.poll(most, cx).map(Ok)
            }
        });
        if matches!(result, Err(Errno(ETIMEDOUT))) { Ok(Vec::new()) } else { result }
    }

    fn poll(&self, all: &mut [pollfd], timeout: Option<Duration>) -> Result<usize> {
        let result = self.transfer(true, timeout, |cx| {
            for entry in all.iter_mut() {
                entry.revents = match self.usable(entry.fd) {
                    _ if entry.fd < 0 => 0,
                    Err(Errno(EBADF)) => POLLNVAL,
                    found => {
                        found?.watch(entry.events.into(), cx) as i16
                            & (entry.events | POLLERR | POLLHUP)
                    }
                };
            }
            match all.iter().filter(|entry| entry.revents != 0).count() {
                0 => Poll::Pending,
                ready => Poll::Ready(Ok(ready)),
            }
        });
        if result == Err(Errno(EAGAIN)) { Ok(0) } else { result }
    }
}
