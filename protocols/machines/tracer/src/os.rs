//! What a simulated operating system provides. Flags and error numbers are those of Linux.

use std::ffi::OsString;
use std::io::{self, SeekFrom};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use libc::{epoll_event, pollfd, pthread_t};

use crate::processes::Processes;
use crate::real::Futex;
use crate::turns::Turn;

/// A file descriptor.
pub type Fd = i32;

/// The most descriptors of a process.
pub const MOST_DESCRIPTORS: usize = 1 << 14;

/// The lowest descriptor of a closure. No real one is so high, so a call that escapes with one fails with `EBADF`.
pub const FIRST_FD: Fd = 1 << 30;

/// Why a call has no simulated result.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Error {
    /// It fails with this number.
    Errno(i32),
    /// It cannot be simulated, and fails the test. The text follows the name of the function.
    Refused(String),
    /// It is harmless, and goes to glibc.
    Real,
}

/// The result of a call.
pub type Result<T = ()> = std::result::Result<T, Error>;

impl Error {
    /// The refusal of a call that is not simulated at all.
    pub fn unsupported() -> Self {
        Self::Refused("which is not simulated".to_owned())
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        let has_its_kind =
            |number: &i32| io::Error::from_raw_os_error(*number).kind() == error.kind();
        Self::Errno(
            error
                .raw_os_error()
                .or_else(|| (1..libc::EHWPOISON).find(has_its_kind))
                .unwrap_or(libc::EIO),
        )
    }
}

/// A clock of a machine.
#[derive(Clone, Copy)]
pub enum Clock {
    /// The time since 1970.
    Wall,
    /// The time since some moment before the boot.
    Monotonic,
    /// The time that the calls of the process have taken.
    Processor,
}

/// How a process ends itself.
#[derive(Clone, Copy)]
pub enum Ending {
    /// With this status.
    Exit(u8),

    /// By this signal.
    Signal(i32),
}

/// When a `timerfd` expires.
#[derive(Clone, Copy, Default)]
pub struct Schedule {
    /// The time of the next expiry, or until it. Zero stands for never.
    pub first: Duration,
    /// The time between later ones, or zero.
    pub interval: Duration,
}

/// A lock of `fcntl` on some bytes of a file.
#[derive(Clone, Copy)]
pub struct RangeLock {
    /// `F_RDLCK`, `F_WRLCK` or `F_UNLCK`.
    pub kind: i32,
    /// Its first byte.
    pub start: u64,
    /// The first byte after it.
    pub end: u64,
    /// The process that owns it; `None` if the open file does.
    pub process: Option<u32>,
}

/// A path, with the directory in which a relative one begins.
#[derive(Clone, Copy)]
pub struct At<'a>(pub Fd, pub &'a Path);

/// The metadata of a file.
#[derive(Clone, Copy, Default)]
pub struct Status {
    /// One of the constants `S_IF…`.
    pub kind: u32,
    /// Its identity.
    pub inode: u64,
    /// Its length in bytes.
    pub length: u64,
    /// Its permissions.
    pub mode: u32,
    /// Its user and its group.
    pub owner: [u32; 2],
    /// The number of its names.
    pub links: u32,
    /// When it was created, since 1970.
    pub created: Duration,
    /// When it was last written.
    pub modified: Duration,
}

/// The operating system, as one thread sees it. Its methods get the real functions of libc.
pub trait Os: Threads + Descriptors + Sockets + Files + Programs + Processes + Send + Sync {
    /// Hears of a call that was refused. Returns the error number for its caller, which may ignore that.
    fn refuse(&self, function: &str, reason: &str) -> i32;
}

/// Time, entropy and threads.
pub trait Threads {
    /// Reads a clock.
    fn now(&self, clock: Clock) -> Duration;
    /// Draws so many bytes.
    fn random(&self, count: usize) -> Vec<u8>;
    /// The number of the process.
    fn process_id(&self) -> u32;
    /// The number of this thread.
    fn thread_id(&self) -> u32;
    /// Its node and its run, for the message of a fatal signal.
    fn whereabouts(&self) -> String;
    /// The number of processors.
    fn processors(&self) -> usize;
    /// Waits for so long.
    fn sleep(&self, time: Duration) -> Result;
    /// Lets other threads run.
    fn yield_now(&self);
    /// Waits until the futex is woken.
    fn wait(&self, futex: &Futex<'_>, timeout: Option<Duration>) -> Result;
    /// Wakes at most so many threads that wait at an address, and returns their number.
    fn wake(&self, address: usize, most: usize) -> Result<usize>;
    /// Adds a thread. `create` starts the real one, with its view of the system.
    fn spawn(
        &self,
        create: &mut dyn FnMut(Arc<dyn Os>) -> Result<(pthread_t, Arc<Turn>)>,
    ) -> Result;
    /// Called by a new thread in its first turn, with its code.
    fn run(&self, code: &mut dyn FnMut());
    /// Called last by a thread, after the destructors of its thread-locals. Returns who runs next.
    fn end(&self) -> Arc<Turn>;
    /// Waits until a thread has called [`end`](Self::end).
    fn join(&self, thread: pthread_t) -> Result;
    /// Ends the process, in place of the whole program. It returns only on a thread that belongs to none.
    fn exit(&self, ending: Ending) -> Result;
}

/// What applies to descriptors of several kinds.
pub trait Descriptors {
    /// Reads at most so many bytes.
    fn read(&self, fd: Fd, most: usize) -> Result<Vec<u8>>;
    /// Writes some of the bytes, and returns their number.
    fn write(&self, fd: Fd, bytes: &[u8]) -> Result<usize>;
    /// Closes a descriptor.
    fn close(&self, fd: Fd) -> Result;
    /// Makes another descriptor of the same thing, which is at least `lowest`.
    fn duplicate(&self, fd: Fd, lowest: Fd) -> Result<Fd>;
    /// Whether `execve` closes it, after that has been set to `new`.
    fn closes_on_exec(&self, fd: Fd, new: Option<bool>) -> Result<bool>;
    /// Its flags, such as `O_NONBLOCK`.
    fn flags(&self, fd: Fd) -> Result<i32>;
    /// Replaces those of its flags that can change.
    fn set_flags(&self, fd: Fd, flags: i32) -> Result;
    /// Makes an `eventfd`.
    fn event(&self, count: u64, flags: i32) -> Result<Fd>;
    /// Makes a `timerfd`.
    fn timer(&self, clock: Clock, flags: i32) -> Result<Fd>;
    /// Returns its schedule, and replaces that if there is a new one.
    fn schedule(&self, fd: Fd, new: Option<Schedule>, is_absolute: bool) -> Result<Schedule>;
    /// Makes a pipe, or two Unix sockets of this type that are connected.
    fn pair(&self, socket_type: Option<i32>, flags: i32) -> Result<[Fd; 2]>;
    /// The number of bytes that a read would find.
    fn readable(&self, fd: Fd) -> Result<usize>;
    /// The capacity of a pipe, after it has been set to at least `new`.
    fn pipe_size(&self, fd: Fd, new: Option<usize>) -> Result<usize>;
    /// Makes an `epoll` instance.
    fn epoll(&self, flags: i32) -> Result<Fd>;
    /// Adds, changes or removes its interest in a descriptor.
    fn watch(&self, epoll: Fd, operation: i32, fd: Fd, interest: Option<epoll_event>) -> Result;
    /// Waits for at most so many of its events.
    fn events(&self, epoll: Fd, most: usize, timeout: Option<Duration>)
    -> Result<Vec<epoll_event>>;
    /// Waits until one of these is ready, and returns how many are.
    fn poll(&self, all: &mut [pollfd], timeout: Option<Duration>) -> Result<usize>;
}

/// Sockets and host names.
pub trait Sockets {
    /// Makes a socket.
    fn socket(&self, family: i32, kind: i32) -> Result<Fd>;
    /// Gives it an address.
    fn bind(&self, fd: Fd, address: SocketAddr) -> Result;
    /// Lets it accept connections.
    fn listen(&self, fd: Fd, backlog: usize) -> Result;
    /// Takes its next connection, with the address of the other end unless that is a Unix socket.
    fn accept(&self, fd: Fd, flags: i32) -> Result<(Fd, Option<SocketAddr>)>;
    /// Gives it a peer.
    fn connect(&self, fd: Fd, address: SocketAddr) -> Result;
    /// Sends some of the bytes, and returns their number.
    fn send(&self, fd: Fd, bytes: &[u8], flags: i32, to: Option<SocketAddr>) -> Result<usize>;
    /// Receives at most so many bytes of a stream, or one whole datagram. Within a pair, the sender has no address.
    fn receive(&self, fd: Fd, most: usize, flags: i32) -> Result<(Vec<u8>, Option<SocketAddr>)>;
    /// Chooses the descriptors that go with the next [`send`](Self::send) of this thread.
    fn enclose(&self, enclosed: &[Fd]) -> Result;
    /// Opens at most so many of the descriptors that came with its last [`receive`](Self::receive), and closes the others.
    /// Also returns whether there were others.
    fn take_enclosed(&self, most: usize, flags: i32) -> Result<(Vec<Fd>, bool)>;
    /// Ends one direction, or both.
    fn shut_down(&self, fd: Fd, how: i32) -> Result;
    /// The address of this end. The ends of a pair have none.
    fn local_address(&self, fd: Fd) -> Result<Option<SocketAddr>>;
    /// The address of the other end.
    fn peer_address(&self, fd: Fd) -> Result<Option<SocketAddr>>;
    /// The value of an option, by its level and its name.
    fn option(&self, fd: Fd, key: [i32; 2]) -> Result<Vec<u8>>;
    /// Sets an option.
    fn set_option(&self, fd: Fd, key: [i32; 2], value: &[u8]) -> Result;
    /// Gives a Unix socket a name, which is the bytes of a `sun_path`.
    fn bind_name(&self, fd: Fd, name: &[u8]) -> Result;
    /// Connects it to the listener with that name.
    fn connect_name(&self, fd: Fd, name: &[u8]) -> Result;
    /// Its own name and that of its peer, either of which may be empty.
    fn names(&self, fd: Fd) -> Result<[Vec<u8>; 2]>;
    /// Whether it is a socket of netlink, whose addresses are the number of the process and 0.
    fn is_netlink(&self, fd: Fd) -> bool;
    /// Answers a request of netdevice(7) with an `ifreq`. `SIOCGIFCONF` is given nothing, and gets one for each interface.
    fn ask_interfaces(&self, fd: Fd, request: libc::Ioctl, given: &[u8]) -> Result<Vec<u8>>;
    /// The address of a host.
    fn resolve(&self, host: &str) -> Result<IpAddr>;
    /// The name of this host.
    fn host_name(&self) -> String;
}

/// Files and directories.
pub trait Files {
    /// Opens one. `mode` has the permissions of a new file.
    fn open(&self, at: At<'_>, flags: i32, mode: u32) -> Result<Fd>;
    /// The metadata at a path.
    fn status_at(&self, at: At<'_>) -> Result<Status>;
    /// The same without following a symbolic link at its end.
    fn status_of_name(&self, at: At<'_>) -> Result<Status>;
    /// The metadata of a descriptor.
    fn status(&self, fd: Fd) -> Result<Status>;
    /// The absolute form of a path that exists.
    fn canonical(&self, at: At<'_>) -> Result<PathBuf>;
    /// Where a symbolic link leads.
    fn read_link(&self, at: At<'_>) -> Result<PathBuf>;
    /// Reads without moving the position.
    fn read_at(&self, fd: Fd, most: usize, offset: u64) -> Result<Vec<u8>>;
    /// Writes without moving the position.
    fn write_at(&self, fd: Fd, bytes: &[u8], offset: u64) -> Result<usize>;
    /// Moves the position.
    fn seek(&self, fd: Fd, to: SeekFrom) -> Result<u64>;
    /// Sets the length.
    fn resize(&self, fd: Fd, length: u64) -> Result;
    /// Waits until earlier changes are durable.
    fn sync(&self, fd: Fd) -> Result;
    /// The same for the pages that have some of its bytes, and for its length.
    fn sync_range(&self, fd: Fd, bytes: std::ops::Range<u64>) -> Result;
    /// The same for all files and directories.
    fn sync_disk(&self) -> Result;
    /// Reserves room for some of its bytes.
    fn allocate(&self, fd: Fd, bytes: std::ops::Range<u64>) -> Result;
    /// Turns some of its bytes into zeros.
    fn punch_hole(&self, fd: Fd, bytes: std::ops::Range<u64>) -> Result;
    /// Drops the clean pages of a file from the cache.
    fn evict(&self, fd: Fd) -> Result;
    /// The size of the disk, and the room on it.
    fn space(&self) -> [u64; 2];
    /// Sets the permissions.
    fn set_mode(&self, fd: Fd, mode: u32) -> Result;
    /// Gives the file with this metadata another user and group. `u32::MAX` keeps one as it is.
    fn set_owner(&self, status: Status, owner: [u32; 2]);
    /// Sets the time of the last write.
    fn set_modified(&self, fd: Fd, time: Duration) -> Result;
    /// Takes or releases a lock on some bytes.
    fn lock_range(&self, fd: Fd, wanted: RangeLock, waits: bool) -> Result;
    /// A lock that is in the way of this one.
    fn conflicting_lock(&self, fd: Fd, wanted: RangeLock) -> Result<Option<RangeLock>>;
    /// Takes or releases a lock, as `flock` does.
    fn lock(&self, fd: Fd, operation: i32) -> Result;
    /// The real descriptor that can be mapped into memory in place of this one, with this protection and these flags.
    fn mappable(&self, fd: Fd, protection: i32, flags: i32) -> Result<Fd>;
    /// Waits until the stores to the files that are mapped at these addresses are durable.
    fn sync_mapped(&self, addresses: std::ops::Range<usize>) -> Result;
    /// The next name in a directory.
    fn next_entry(&self, fd: Fd) -> Result<Option<(OsString, Status)>>;
    /// Makes a directory.
    fn create_directory(&self, at: At<'_>, mode: u32) -> Result;
    /// Removes a file, or an empty directory.
    fn remove(&self, at: At<'_>, is_directory: bool) -> Result;
    /// Moves a file or a directory.
    fn rename(&self, from: At<'_>, to: At<'_>, may_replace: bool) -> Result;
    /// Makes a symbolic link.
    fn symbolic_link(&self, target: &Path, at: At<'_>) -> Result;
    /// Gives a file another name.
    fn link(&self, from: At<'_>, to: At<'_>) -> Result;
}

/// What only the threads of a traced program ask for.
pub trait Programs {
    /// Called before the real thread runs. Returns the wall clock and the monotonic one, unless the process has ended.
    fn resume(&self) -> Option<[Duration; 2]>;
    /// Called after that. Returns the instructions at which any thread of the process is to stop once.
    fn new_breakpoints(&self) -> Vec<usize>;
    /// Hears that this thread has stopped at one of those. It may wait here.
    fn reach(&self, address: usize);
    /// Called by any thread. Until this one resumes, its waits fail with `EINTR`.
    fn interrupt(&self);
    /// Waits until the futex at an address is woken.
    fn wait_for_wake(&self, address: usize, timeout: Option<Duration>) -> Result;
    /// Ends the process. Unless it is the first of its node, all its other threads must have returned.
    fn terminate(&self, ending: Ending);
    /// Makes `new` another descriptor of the same thing, and closes what it was before.
    fn duplicate_as(&self, fd: Fd, new: Fd) -> Result;
    /// Sets the working directory.
    fn change_directory(&self, at: At<'_>) -> Result;
    /// Creates a named pipe. The mode has `S_IFIFO`.
    fn make_fifo(&self, at: At<'_>, mode: u32) -> Result;
    /// The real, the effective and the saved number of its user, and those of its group.
    fn identity(&self) -> [[u32; 3]; 2];
    /// Replaces them.
    fn set_identity(&self, identity: [[u32; 3]; 2]);
    /// The bytes of memory that its machine has.
    fn memory(&self) -> u64;
    /// Ends the process and the test, because it has used more.
    fn exhaust_memory(&self);
    /// Whether [`ends_after`](Self::ends_after) ends a thread that never makes a call.
    fn limits_work(&self) -> bool;
    /// Hears for how long a thread has run without a call. Returns whether it has ended the process for that.
    fn ends_after(&self, computed: Duration) -> bool;
    /// Hears that the program was told that its kernel lacks a feature.
    fn note_missing(&self, feature: &'static str);
}
