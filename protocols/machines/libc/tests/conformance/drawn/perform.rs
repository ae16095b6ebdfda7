//! Makes the calls of a sequence. An answer has nothing that depends on the file system, the user or the ports.

use std::ffi::CString;
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::{fs, io, mem, ptr};

use libc::*;

use super::call::{Call, OF_FILE, SIGNALS, SLOTS, Slot};
use crate::{c_path, check};

const NONE: c_int = -1;

/// The answer to a call that is left out.
const SKIPPED: &str = "skipped";

static HANDLED: [AtomicU32; 2] = [const { AtomicU32::new(0) }; 2];

extern "C" fn handle(signal: c_int) {
    HANDLED[usize::from(signal == SIGNALS[1])].fetch_add(1, Relaxed);
}

struct World {
    folder: PathBuf,
    directory: c_int,
    slots: [c_int; SLOTS],
    /// It tells the bytes of one write from those of another.
    turn: u8,
}

pub(super) fn all(calls: &[Call], folder: &Path) -> Vec<String> {
    let folder = folder.join("own");
    fs::create_dir_all(&folder).unwrap();
    // SAFETY: the path is a string.
    let directory = check(unsafe { open(c_path(&folder).as_ptr(), O_DIRECTORY) }).unwrap();
    let mut world = World { folder, directory, slots: [NONE; _], turn: 0 };

    if calls.iter().any(|call| !call.suits_closures()) {
        reset_signals();
    }
    let mut answers = Vec::new();
    for call in calls {
        world.turn += 1;
        // SAFETY: each descriptor is one of the sequence, and each pointer is to a value of the type that its call takes.
        answers.push(unsafe { world.perform(*call) }.unwrap_or_else(|error| error.to_string()));
    }
    for fd in world.slots.into_iter().chain([directory]) {
        // SAFETY: nothing else owns it.
        unsafe { close(fd) };
    }
    answers
}

fn reset_signals() {
    // SAFETY: to ignore a signal discards it.
    unsafe {
        sigprocmask(SIG_BLOCK, &set_of(OF_FILE), ptr::null_mut());
        signal(OF_FILE, SIG_IGN);
        signal(OF_FILE, SIG_DFL);
    }
    for (number, count) in SIGNALS.into_iter().zip(&HANDLED) {
        // SAFETY: the handler only counts. To ignore a signal discards it.
        unsafe {
            signal(number, SIG_IGN);
            sigprocmask(SIG_UNBLOCK, &set_of(number), ptr::null_mut());
            signal(number, handle as *const () as usize);
        }
        count.store(0, Relaxed);
    }
}

fn set_of(signal: c_int) -> sigset_t {
    // SAFETY: a set has only integers.
    unsafe {
        let mut set = mem::zeroed();
        sigaddset(&raw mut set, signal);
        set
    }
}

fn name(path: &str) -> CString {
    CString::new(path).unwrap()
}

fn number<T: Default + PartialOrd + ToString>(result: T) -> io::Result<String> {
    Ok(check(result)?.to_string())
}

/// File systems differ in the length and the links of a directory.
fn described(status: &stat) -> String {
    match status.st_mode & S_IFMT {
        kind @ (S_IFREG | S_IFLNK) => {
            format!("{kind:o}, {} bytes, {} links", status.st_size, status.st_nlink)
        }
        kind => format!("{kind:o}"),
    }
}

/// Two addresses of loopback that no other process uses.
fn own_address(which: u8) -> u32 {
    (Ipv4Addr::new(127, 128, 0, 0).to_bits()
        | (std::process::id() % 0x3f_fffe + 1) << 1
        | u32::from(which))
    .to_be()
}

/// Linux takes a port back that it has chosen itself, once the socket no longer needs it. The manual states that a node does not.
fn free_port(kind: c_int) -> io::Result<u16> {
    let address = (Ipv4Addr::from_bits(u32::from_be(own_address(0))), 0);
    let own = if kind == SOCK_DGRAM {
        UdpSocket::bind(address)?.local_addr()
    } else {
        TcpListener::bind(address)?.local_addr()
    };
    Ok(own?.port().to_be())
}

/// A socket's address of any family, and its length.
struct Name(sockaddr_storage, socklen_t);

impl Name {
    unsafe fn of(
        fd: c_int,
        get: unsafe extern "C" fn(c_int, *mut sockaddr, *mut socklen_t) -> c_int,
    ) -> io::Result<Self> {
        // SAFETY: it has only integers, and room for any address.
        unsafe {
            let mut name = Self(mem::zeroed(), size_of::<sockaddr_storage>() as socklen_t);
            check(get(fd, (&raw mut name.0).cast(), &raw mut name.1))?;
            Ok(name)
        }
    }

    const fn internet(&mut self) -> Option<&mut sockaddr_in> {
        if self.0.ss_family == AF_INET as u16 {
            // SAFETY: the family tells the type.
            Some(unsafe { &mut *(&raw mut self.0).cast() })
        } else {
            None
        }
    }

    /// Whether another socket can reach it there, and only through loopback.
    fn is_bound(&mut self) -> bool {
        let has_path = self.1 as usize > size_of::<sa_family_t>();
        self.internet().map_or(has_path, |it| it.sin_port != 0 && it.sin_addr.s_addr != 0)
    }

    const fn pointer(&self) -> *const sockaddr {
        (&raw const self.0).cast()
    }
}

#[expect(
    unsafe_op_in_unsafe_fn,
    reason = "each line is a call of libc, and `all` says why they are safe"
)]
impl World {
    unsafe fn put(&mut self, slot: Slot, fd: c_int) -> io::Result<String> {
        let before = mem::replace(&mut self.slots[slot], check(fd)?);
        close(before);
        Ok("opened".to_owned())
    }

    unsafe fn kind(&self, slot: Slot) -> mode_t {
        let mut status: stat = mem::zeroed();
        fstat(self.slots[slot], &raw mut status);
        status.st_mode & S_IFMT
    }

    unsafe fn option(&self, slot: Slot, name: c_int) -> io::Result<c_int> {
        let (mut value, mut size) = (0, size_of::<c_int>() as socklen_t);
        check(getsockopt(
            self.slots[slot],
            SOL_SOCKET,
            name,
            (&raw mut value).cast(),
            &raw mut size,
        ))?;
        Ok(value)
    }

    unsafe fn turn_on(&self, slot: Slot, level: c_int, name: c_int) -> io::Result<String> {
        let on: c_int = 1;
        number(setsockopt(
            self.slots[slot],
            level,
            name,
            (&raw const on).cast(),
            size_of_val(&on) as socklen_t,
        ))
    }

    /// The address of a socket that has one, if it is of the same family as another.
    unsafe fn address_for(&self, slot: Slot, of: Slot) -> Option<Name> {
        let mut name = Name::of(self.slots[of], getsockname).ok()?;
        let is_alike =
            [SO_DOMAIN, SO_TYPE].map(|it| self.option(slot, it).ok() == self.option(of, it).ok());
        (name.is_bound() && is_alike == [true; 2]).then_some(name)
    }

    unsafe fn have_one_address(&self, one: Slot, other: Slot) -> bool {
        let [one, other] = [one, other].map(|slot| {
            Name::of(self.slots[slot], getsockname)
                .ok()?
                .internet()
                .map(|it| (it.sin_addr.s_addr, it.sin_port))
        });
        one.is_some() && one == other
    }

    /// The manual states that `shutdown` leaves no mark on such a socket. A listener of TCP stops listening.
    unsafe fn lacks_peer(&self, slot: Slot) -> bool {
        let is_listener = self.option(slot, SO_ACCEPTCONN).ok() == Some(1)
            && self.option(slot, SO_DOMAIN).ok() == Some(AF_INET);
        self.option(slot, SO_TYPE).ok() == Some(SOCK_STREAM)
            && !is_listener
            && Name::of(self.slots[slot], getpeername).is_err()
    }

    /// Linux would bind such a socket to all interfaces.
    unsafe fn lacks_address(&self, slot: Slot) -> bool {
        Name::of(self.slots[slot], getsockname)
            .is_ok_and(|mut name| name.internet().is_some() && !name.is_bound())
    }

    unsafe fn bind(&self, slot: Slot, address: u8, port_of: Option<Slot>) -> io::Result<String> {
        let mut name = Name::of(self.slots[slot], getsockname)?;
        match name.internet() {
            Some(own) => {
                let other = port_of.and_then(|of| self.address_for(slot, of)?.internet().copied());
                (own.sin_addr.s_addr, own.sin_port) =
                    (own_address(address), other.map_or(0, |it| it.sin_port));
                if own.sin_port == 0 {
                    own.sin_port = free_port(self.option(slot, SO_TYPE)?)?;
                }
            }
            None => {
                // The path of the folder may be too long, so it is a name on no disk.
                let text = format!("\0drawn {} {address}", std::process::id());
                let path = (&raw mut name.0).cast::<u8>().add(size_of::<sa_family_t>());
                path.copy_from(text.as_ptr(), text.len());
                name.1 = (size_of::<sa_family_t>() + text.len()) as socklen_t;
            }
        }
        number(bind(self.slots[slot], name.pointer(), name.1))
    }

    unsafe fn perform(&mut self, call: Call) -> io::Result<String> {
        let (fds, here, data) = (self.slots, self.directory, [self.turn; 128]);
        let mut buffer = [0_u8; 128];
        let (from, to) = (data.as_ptr().cast(), buffer.as_mut_ptr().cast());
        let bytes = |count: isize| {
            let read = std::slice::from_raw_parts(to as *const u8, check(count)? as usize);
            Ok(format!(
                "{:?}",
                Vec::from_iter(read.chunk_by(u8::eq).map(|run| (run[0], run.len())))
            ))
        };
        let mut status: stat = mem::zeroed();
        let mut ends = [NONE; 2];

        match call {
            // What these do with a directory depends on the file system.
            Call::Seek { slot, .. } | Call::Readable(slot) if self.kind(slot) == S_IFDIR => {
                Ok(SKIPPED.to_owned())
            }
            // Linux has changed its error.
            Call::Readable(slot) if self.kind(slot) == 0 => Ok(SKIPPED.to_owned()),
            Call::ShutDown(slot, _) if self.lacks_peer(slot) => Ok(SKIPPED.to_owned()),
            Call::Listen(slot, _) | Call::SendTo { slot, .. } if self.lacks_address(slot) => {
                Ok(SKIPPED.to_owned())
            }
            Call::Write(slot, _) | Call::Connect { slot, .. }
                if self.lacks_address(slot) && self.option(slot, SO_TYPE)? == SOCK_DGRAM =>
            {
                Ok(SKIPPED.to_owned())
            }

            Call::Close(slot) => number(close(mem::replace(&mut self.slots[slot], NONE))),
            Call::Duplicate { from, slot } if fds[from] != NONE => self.put(slot, dup(fds[from])),
            Call::Duplicate { .. } => Ok(SKIPPED.to_owned()),
            // The details of a signal have the numbers of the process and the user.
            Call::Read(slot, count @ 128) if self.kind(slot) == 0 => {
                bytes(check(read(fds[slot], to, count))?.min(8))
            }
            Call::Read(slot, count) => bytes(read(fds[slot], to, count)),
            Call::Write(slot, count) if self.kind(slot) == 0 => {
                let mut small = [0_u8; 128];
                small[0] = self.turn % 3;
                number(write(fds[slot], small.as_ptr().cast(), count.min(8)))
            }
            Call::Write(slot, count) => number(write(fds[slot], from, count)),
            Call::Readable(slot) => {
                let mut count: c_int = 0;
                check(ioctl(fds[slot], FIONREAD, &raw mut count)).map(|_| count.to_string())
            }
            Call::Status(slot) => {
                check(fstat(fds[slot], &raw mut status)).map(|_| described(&status))
            }
            Call::Flags(slot) => number(
                check(fcntl(fds[slot], F_GETFL))?
                    & (O_ACCMODE | O_APPEND | O_NONBLOCK | O_PATH | O_CREAT | O_TRUNC),
            ),
            Call::Poll(slot) => {
                let mut entry =
                    pollfd { fd: fds[slot], events: POLLIN | POLLOUT | POLLRDHUP, revents: 0 };
                check(poll(&raw mut entry, 1, 0)).map(|_| format!("{:#x}", entry.revents))
            }

            Call::Open { slot, path, flags } => {
                self.put(slot, openat(here, name(path).as_ptr(), flags.0 | O_NONBLOCK, 0o700))
            }
            Call::ReadAt { slot, count, offset } => bytes(pread(fds[slot], to, count, offset)),
            Call::WriteAt { slot, count, offset } => number(pwrite(fds[slot], from, count, offset)),
            Call::Seek { slot, offset, whence } => number(lseek(fds[slot], offset, whence)),
            Call::Resize(slot, length) => number(ftruncate(fds[slot], length)),
            Call::Sync(slot) => number(fsync(fds[slot])),
            Call::Flock(slot, _) | Call::Lock { slot, .. }
                if !matches!(self.kind(slot), S_IFREG | S_IFDIR) =>
            {
                Ok(SKIPPED.to_owned())
            }
            Call::Flock(slot, operation) => number(flock(fds[slot], operation | LOCK_NB)),
            Call::Lock { slot, kind, start, length, asks } => {
                let mut lock = flock {
                    l_type: kind as i16,
                    l_whence: 0,
                    l_start: start,
                    l_len: length,
                    l_pid: 0,
                };
                check(fcntl(
                    fds[slot],
                    if asks { F_OFD_GETLK } else { F_OFD_SETLK },
                    &raw mut lock,
                ))?;
                // Linux names any of the locks that are in the way.
                Ok((lock.l_type == F_UNLCK as i16).to_string())
            }
            Call::StatusAt { path, follows } => {
                let flags = if follows { 0 } else { AT_SYMLINK_NOFOLLOW };
                check(fstatat(here, name(path).as_ptr(), &raw mut status, flags))
                    .map(|_| described(&status))
            }
            Call::MakeDirectory(path) => number(mkdirat(here, name(path).as_ptr(), 0o700)),
            Call::MakeFifo(path) => number(mkfifoat(here, name(path).as_ptr(), 0o700)),
            Call::Remove { path, is_directory } => number(unlinkat(
                here,
                name(path).as_ptr(),
                if is_directory { AT_REMOVEDIR } else { 0 },
            )),
            Call::Rename { from, to, replaces } => number(renameat2(
                here,
                name(from).as_ptr(),
                here,
                name(to).as_ptr(),
                if replaces { 0 } else { RENAME_NOREPLACE },
            )),
            Call::Link { from, to, follows } => number(linkat(
                here,
                name(from).as_ptr(),
                here,
                name(to).as_ptr(),
                if follows { AT_SYMLINK_FOLLOW } else { 0 },
            )),
            Call::Symlink { target, path } => {
                number(symlinkat(name(target).as_ptr(), here, name(path).as_ptr()))
            }
            Call::ReadLink(path) => bytes(readlinkat(here, name(path).as_ptr(), to.cast(), 100)),
            Call::List(path) => {
                Ok(format!("{:?}", crate::files::names_in(&self.folder.join(path))?))
            }

            Call::Pipe(reader, writer) => {
                check(pipe2(ends.as_mut_ptr(), O_NONBLOCK))?;
                self.put(reader, ends[0]).and(self.put(writer, ends[1]))
            }
            Call::Pair(one, other, kind) => {
                check(socketpair(AF_UNIX, kind | SOCK_NONBLOCK, 0, ends.as_mut_ptr()))?;
                self.put(one, ends[0]).and(self.put(other, ends[1]))
            }
            Call::Event { slot, is_semaphore } => self
                .put(slot, eventfd(0, EFD_NONBLOCK | if is_semaphore { EFD_SEMAPHORE } else { 0 })),
            Call::Epoll(slot) => self.put(slot, epoll_create1(0)),
            Call::Watch { epoll, operation, slot, events } => {
                let mut event = epoll_event { events: events as u32, u64: self.turn.into() };
                number(epoll_ctl(fds[epoll], operation, fds[slot], &raw mut event))
            }
            Call::Wait(slot) => {
                let mut events = [epoll_event { events: 0, u64: 0 }; 32];
                let count = check(epoll_wait(fds[slot], events.as_mut_ptr(), 32, 0))? as usize;
                let mut all = Vec::from_iter(events[..count].iter().map(|it| (it.u64, it.events)));
                all.sort_unstable();
                Ok(format!("{all:x?}"))
            }

            Call::Socket(slot, kind) => {
                let answer = self.put(slot, socket(AF_INET, kind | SOCK_NONBLOCK, 0));
                // Otherwise Linux holds a small write back for a time.
                if kind == SOCK_STREAM { self.turn_on(slot, SOL_TCP, TCP_NODELAY) } else { answer }
            }
            Call::UnixSocket(slot) => {
                self.put(slot, socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0))
            }
            Call::ReuseAddress(slot) => self.turn_on(slot, SOL_SOCKET, SO_REUSEADDR),
            Call::Bind { slot, address, port_of } => self.bind(slot, address, port_of),
            Call::Listen(slot, backlog) => number(listen(fds[slot], backlog)),
            // On Linux, a socket of TCP that dials itself is connected without a listener.
            Call::Connect { slot, to } if self.have_one_address(slot, to) => Ok(SKIPPED.to_owned()),
            Call::Connect { slot, to } => match self.address_for(slot, to) {
                Some(name) => number(connect(fds[slot], name.pointer(), name.1)),
                None => Ok(SKIPPED.to_owned()),
            },
            Call::Accept { from, slot } => {
                self.put(slot, accept4(fds[from], ptr::null_mut(), ptr::null_mut(), SOCK_NONBLOCK))
            }
            Call::SendTo { slot, to, count } => match self.address_for(slot, to) {
                Some(name) => number(sendto(fds[slot], from, count, 0, name.pointer(), name.1)),
                None => Ok(SKIPPED.to_owned()),
            },
            Call::Receive { slot, count, flags } => bytes(recv(fds[slot], to, count, flags)),
            Call::ShutDown(slot, how) => number(shutdown(fds[slot], how)),
            Call::Error(slot) => number(self.option(slot, SO_ERROR)?),
            Call::Peer(slot) => {
                let address =
                    Name::of(fds[slot], getpeername)?.internet().map(|it| it.sin_addr.s_addr);
                Ok(format!(
                    "{:?}",
                    address.map(|own| [0, 1].map(|which| own == own_address(which)))
                ))
            }

            Call::Handle { signal: which, is_ignored } => {
                signal(which, if is_ignored { SIG_IGN } else { handle as *const () as usize });
                Ok(String::new())
            }
            Call::Block { signal, blocks } => number(sigprocmask(
                if blocks { SIG_BLOCK } else { SIG_UNBLOCK },
                &set_of(signal),
                ptr::null_mut(),
            )),
            Call::Raise { signal, in_thread } => {
                number(if in_thread { raise(signal) } else { kill(getpid(), signal) })
            }
            Call::Signals => {
                let mut set = mem::zeroed();
                sigpending(&raw mut set);
                Ok(format!(
                    "{:?} {HANDLED:?}",
                    SIGNALS.map(|signal| sigismember(&raw const set, signal))
                ))
            }
            Call::TakeSignal(signal) => number(sigtimedwait(
                &set_of(signal),
                ptr::null_mut(),
                &timespec { tv_sec: 0, tv_nsec: 0 },
            )),
            Call::SignalFile(slot) => {
                self.put(slot, signalfd(NONE, &set_of(OF_FILE), SFD_NONBLOCK))
            }
        }
    }
}
