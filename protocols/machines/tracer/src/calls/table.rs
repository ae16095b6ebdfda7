//! The table of system calls. A call that has no row is refused. `docs/reference/system-calls.md` is made from it.
//!
//! A row has the typed arguments, how far the call is simulated, and its handlers: one for `any` caller, or one for a
//! `closure` and one for a `program`. Each follows the manual page of its call in section 2.

#![expect(
    unused_variables,
    unused_unsafe,
    reason = "a row names its arguments for all of its handlers"
)]

use std::path::Path;
#[cfg(target_arch = "x86_64")]
use std::time::Duration;

use libc::*;

use super::row::Support::{Absent, Full, Ignored, Native, Partly};
use super::row::{Returned, Row, Section, handler, table};
use super::types::{Choice, Decode, Flags, Millis, Name, Offset, Pointer, Positive, Span, Timeout};
use super::{descriptors, files, paths, process, sockets, status};
use crate::argument::{self, Buffers};
use crate::os::{At, Clock, Ending, Error, Fd, Result};
#[cfg(target_arch = "x86_64")]
use crate::tracer::{Id, Unit};

/// The crate `libc` lacks these on AArch64.
const SYS_fadvise64: c_long = if cfg!(target_arch = "x86_64") { 221 } else { 223 };
const SYS_sync_file_range: c_long = if cfg!(target_arch = "x86_64") { 277 } else { 84 };
/// The number of `sendfile`.
pub const SYS_sendfile: c_long = if cfg!(target_arch = "x86_64") { 40 } else { 71 };

const OK: Result = Ok(());

/// Linux makes the call.
const REAL: Result = Err(Error::Real);

const fn fails(number: c_int) -> Result {
    Err(Error::Errno(number))
}

fn at(folder: Fd, path: &std::ffi::OsStr) -> At<'_> {
    At(folder, Path::new(path))
}

fn here(path: &std::ffi::OsStr) -> At<'_> {
    at(AT_FDCWD, path)
}

/// The flags of a new descriptor. Those of sockets, timers and others have the same values.
const NEW: c_int = O_NONBLOCK | O_CLOEXEC;

/// The flags that say which file a path means.
const WHICH: c_int = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH;
const OF_STATUS: c_int = WHICH | AT_NO_AUTOMOUNT | AT_STATX_FORCE_SYNC | AT_STATX_DONT_SYNC;

const RIGHTS: c_int = R_OK | W_OK | X_OK;

/// All system calls that a node knows.
#[rustfmt::skip]
pub const TABLE: &[Section] = table! { (os, thread, all)
    #[cfg(true)] "Descriptors" {
        SYS_read: (fd: Fd, buffer: Pointer, count: usize), Full, any => buffer.fill(count, &os.read(fd, count)?);
        SYS_write: (fd: Fd, buffer: Pointer, count: usize), Full, any => os.write(fd, &buffer.slice(count)?);
        SYS_readv: (fd: Fd, first: Pointer, count: c_int), Full, any => files::read(os, fd, &Buffers::new(first, count as usize)?, None);
        SYS_writev: (fd: Fd, first: Pointer, count: c_int), Full, any => descriptors::write_all(os, fd, first, count);
        SYS_close: (fd: Fd), Full, any => os.close(fd);
        SYS_dup: (fd: Fd), Full, any => os.duplicate(fd, 0);
        SYS_dup3: (fd: Fd, new: Fd, flags: Flags<O_CLOEXEC>), Full, program => descriptors::duplicate_as(os, fd, new, flags);
        SYS_fcntl: (fd: Fd, command: c_int, value: Pointer), Partly("No lease or seal can be set, and `F_NOTIFY` is refused. `F_SETOWN` has no effect, and is refused for a closure."),
            closure => descriptors::control(os, fd, command, value),
            program => if command == F_SETOWN { os.flags(fd).map(|_| 0) } else { descriptors::control(os, fd, command, value) };
        SYS_ioctl: (fd: Fd, request: u32, value: Pointer), Partly("It has `FIONBIO`, `FIONREAD`, `FIOCLEX` and the requests that read an interface. `FIOASYNC` sends no signal. Others fail with `ENOTTY`."),
            closure => descriptors::control_device(os, fd, request.into(), value),
            program => thread.control_device(fd, request.into(), value);
        SYS_pipe2: (ends: Pointer, flags: Flags<{ NEW | O_DIRECT }>), Partly("`O_DIRECT` is refused."), any => descriptors::pipe(os, ends, flags);
        SYS_eventfd2: (count: u32, flags: Flags<{ NEW | EFD_SEMAPHORE }>), Full, any => os.event(count.into(), flags);
        SYS_timerfd_create: (clock: Clock, flags: Flags<NEW>), Full, any => descriptors::timer(os, clock, flags);
        SYS_timerfd_gettime: (fd: Fd, old: Pointer), Full, any => descriptors::schedule(os, fd, 0, None, old);
        SYS_timerfd_settime: (fd: Fd, flags: Flags<{ TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET }>, new: Pointer, old: Pointer), Partly("`TFD_TIMER_CANCEL_ON_SET` is refused."),
            any => descriptors::schedule(os, fd, flags, Some(new), old);
        SYS_sendfile: (to: Fd, from: Fd, offset: Pointer, count: usize), Full, any => files::send_file(os, from, to, offset, count);
        SYS_copy_file_range | SYS_splice: (fd: Fd), Absent("`EINVAL`, so that callers read and write."), any => fails(if fd < 0 { EBADF } else { EINVAL });
        SYS_close_range: (), Absent("`ENOSYS`."), program => fails(ENOSYS);
    }

    #[cfg(true)] "Waiting for descriptors" {
        SYS_epoll_create1: (flags: Flags<EPOLL_CLOEXEC>), Full, any => os.epoll(flags);
        SYS_epoll_ctl: (epoll: Fd, operation: c_int, fd: Fd, event: Pointer), Full, any => descriptors::watch(os, epoll, operation, fd, event);
        SYS_epoll_pwait: (epoll: Fd, events: Pointer, most: Positive, timeout: Millis), Full, any => events.fill(most, &os.events(epoll, most, timeout)?);
        SYS_epoll_pwait2: (epoll: Fd, events: Pointer, most: Positive, timeout: Timeout), Full, any => events.fill(most, &os.events(epoll, most, timeout)?);
        SYS_ppoll: (first: Pointer, count: usize, timeout: Timeout), Full, any => descriptors::poll(os, first, count, timeout);
        SYS_pselect6: (), Full, program => thread.select(all, Unit::Nanos);
        SYS_io_uring_setup: (), Absent("`ENOSYS`, with a note."), program => thread.lacks("io_uring_setup");
        SYS_inotify_init1: (), Absent("`ENOSYS`, with a note."), program => thread.lacks("inotify_init1");
    }

    #[cfg(true)] "Open files" {
        SYS_pread64: (fd: Fd, buffer: Pointer, count: usize, offset: Offset), Full, any => buffer.fill(count, &os.read_at(fd, count, offset)?);
        SYS_pwrite64: (fd: Fd, buffer: Pointer, count: usize, offset: Offset), Full, any => os.write_at(fd, &buffer.slice(count)?, offset);
        SYS_preadv: (fd: Fd, first: Pointer, count: c_int, offset: Offset), Full, any => files::read(os, fd, &Buffers::new(first, count as usize)?, Some(offset));
        SYS_pwritev: (fd: Fd, first: Pointer, count: c_int, offset: Offset), Full, any => files::write(os, fd, &Buffers::new(first, count as usize)?, Some(offset), 0);
        SYS_preadv2: (fd: Fd, first: Pointer, count: c_int, offset: Pointer, high: usize, flags: c_int), Partly("Flags other than `RWF_DSYNC`, `RWF_SYNC` and `RWF_HIPRI` fail with `EOPNOTSUPP`."),
            any => files::read(os, fd, &Buffers::new(first, count as usize)?, files::place(offset, flags)?);
        SYS_pwritev2: (fd: Fd, first: Pointer, count: c_int, offset: Pointer, high: usize, flags: c_int), Partly("As for `preadv2`."),
            any => files::write(os, fd, &Buffers::new(first, count as usize)?, files::place(offset, flags)?, flags);
        SYS_io_setup: (capacity: u32, out: Pointer), Partly("A context takes any number of requests."), program => thread.create_context(capacity, out);
        SYS_io_submit: (context: usize, count: usize, first: usize), Partly("A sync, or a request under `O_DIRECT`, is made when its result is taken, and its file must be open until then. Its `eventfd` is signalled at once. `IOCB_CMD_POLL` is refused."),
            program => thread.submit(context, count, first);
        SYS_io_getevents: (context: usize, fewest: usize, most: usize, out: Pointer, timeout: Timeout), Full, program => thread.take_results(context, [fewest, most], out, timeout);
        SYS_io_destroy: (context: usize), Full, program => thread.destroy_context(context);
        SYS_io_cancel: (), Absent("`EINVAL`, as for any request on a file."), program => fails(EINVAL);
        SYS_lseek: (fd: Fd, offset: Pointer, whence: c_int), Partly("A file shows no hole but the one at its end."), any => files::seek(os, fd, offset, whence);
        SYS_ftruncate: (fd: Fd, length: Offset), Full, any => os.resize(fd, length);
        SYS_fallocate: (fd: Fd, mode: c_int, start: Offset, count: Offset), Partly("It reserves room and punches holes. Other modes fail with `EOPNOTSUPP`."), any => files::allocate(os, fd, mode, start, count);
        SYS_fsync | SYS_fdatasync: (fd: Fd), Full, any => os.sync(fd);
        SYS_sync: (), Full, any => os.sync_disk();
        SYS_syncfs: (fd: Fd), Full, any => os.flags(fd).and_then(|_| os.sync_disk());
        SYS_sync_file_range | SYS_readahead: (fd: Fd), Ignored("They make nothing durable on Linux either."), any => os.flags(fd).map(drop);
        SYS_fadvise64: (fd: Fd, start: usize, count: Offset, advice: Choice<POSIX_FADV_NOREUSE>), Partly("Only `POSIX_FADV_DONTNEED` has an effect, on the whole file."),
            any => if advice == POSIX_FADV_DONTNEED { os.evict(fd) } else { os.flags(fd).map(drop) };
        SYS_flock: (fd: Fd, operation: c_int), Full, any => files::lock(os, fd, operation);
        SYS_fstat: (fd: Fd, out: Pointer), Full, any => out.put(status::as_stat(os.status(fd)?));
        SYS_fstatfs: (fd: Fd, out: Pointer), Full, any => os.flags(fd).and_then(|_| out.put(status::as_statfs(os.space())));
        SYS_fchmod: (fd: Fd, mode: u32), Full, any => os.set_mode(fd, mode);
        SYS_fchown: (fd: Fd, user: u32, group: u32), Full, any => os.status(fd).map(|file| os.set_owner(file, [user, group]));
        SYS_getdents64: (fd: Fd, buffer: Pointer, room: u32), Full, any => buffer.fill(room as usize, &files::entries(os, fd, room as usize)?);
    }

    #[cfg(true)] "Paths" {
        SYS_openat: (folder: Fd, path: Name, flags: c_int, mode: u32), Partly("`O_TMPFILE` fails with `EOPNOTSUPP`. A real device, pipe or socket is refused."),
            closure => paths::open_for_closure(os, at(folder, &path), flags, mode),
            program => os.open(at(folder, &path), flags, mode);
        SYS_newfstatat: (folder: Fd, path: Name, out: Pointer, flags: Flags<OF_STATUS>), Full, any => out.put(status::as_stat(paths::status(os, at(folder, &path), flags)?));
        SYS_statx: (folder: Fd, path: Name, flags: Flags<OF_STATUS>, mask: u32, out: Pointer), Full, any => out.put(status::as_statx(paths::status(os, at(folder, &path), flags)?));
        SYS_statfs: (path: Name, out: Pointer), Full, any => os.status_at(here(&path)).and_then(|_| out.put(status::as_statfs(os.space())));
        SYS_faccessat: (folder: Fd, path: Name, rights: Flags<RIGHTS>), Partly("Whatever exists may be read, written and executed."), any => os.status_at(at(folder, &path)).map(drop);
        SYS_faccessat2: (folder: Fd, path: Name, rights: Flags<RIGHTS>, flags: Flags<{ WHICH | AT_EACCESS }>), Partly("As for `faccessat`."), any => paths::status(os, at(folder, &path), flags).map(drop);
        SYS_readlinkat: (folder: Fd, path: Name, out: Pointer, room: Positive), Full, any => paths::read_link(os, at(folder, &path), out, room);
        SYS_mkdirat: (folder: Fd, path: Name, mode: u32), Full, any => os.create_directory(at(folder, &path), mode);
        SYS_mknodat: (folder: Fd, path: Name, mode: u32), Partly("All but a named pipe is refused."), program => paths::make_node(os, at(folder, &path), mode);
        SYS_unlinkat: (folder: Fd, path: Name, flags: Flags<AT_REMOVEDIR>), Full, any => os.remove(at(folder, &path), flags != 0);
        SYS_symlinkat: (target: Name, folder: Fd, path: Name), Full, any => os.symbolic_link(Path::new(&target), at(folder, &path));
        SYS_linkat: (folder: Fd, path: Name, new_folder: Fd, new: Name, flags: Flags<{ AT_SYMLINK_FOLLOW | AT_EMPTY_PATH }>), Full,
            any => paths::link(os, at(folder, &path), at(new_folder, &new), flags);
        SYS_renameat2: (folder: Fd, path: Name, new_folder: Fd, new: Name, flags: Flags<{ RENAME_NOREPLACE as c_int }>), Partly("It exchanges no names, and fails with `EINVAL` as on such a file system."),
            any => os.rename(at(folder, &path), at(new_folder, &new), flags == 0);
        SYS_truncate: (path: Name, length: Offset), Full, any => paths::opened(os, here(&path), O_WRONLY, |fd| os.resize(fd, length));
        SYS_fchmodat: (folder: Fd, path: Name, mode: u32), Full, any => paths::opened(os, at(folder, &path), O_PATH, |fd| os.set_mode(fd, mode));
        SYS_fchownat: (folder: Fd, path: Name, user: u32, group: u32, flags: Flags<WHICH>), Full, any => paths::status(os, at(folder, &path), flags).map(|file| os.set_owner(file, [user, group]));
        SYS_utimensat: (folder: Fd, path: Pointer, times: Pointer, flags: Flags<WHICH>), Partly("A file has only the time of its last write."), any => paths::set_times(os, folder, path, times, flags);
        SYS_chdir: (path: Name), Full, program => os.change_directory(here(&path));
        SYS_fchdir: (fd: Fd), Full, program => os.change_directory(At(fd, Path::new(".")));
        SYS_getcwd: (out: Pointer, room: usize), Full, closure => REAL, program => paths::working_directory(os, out, room);
        SYS_umask: (mask: u32), Full, program => Ok(os.set_umask(mask & 0o777));
        SYS_getxattr | SYS_lgetxattr | SYS_fgetxattr | SYS_listxattr | SYS_llistxattr | SYS_flistxattr | SYS_setxattr | SYS_lsetxattr | SYS_fsetxattr
            | SYS_removexattr | SYS_lremovexattr | SYS_fremovexattr | SYS_name_to_handle_at: (), Absent("`EOPNOTSUPP`."), any => fails(EOPNOTSUPP);
        SYS_openat2: (), Absent("`ENOSYS`."), program => fails(ENOSYS);
    }

    #[cfg(true)] "Sockets" {
        SYS_socket: (family: c_int, kind: c_int, protocol: c_int), Partly("There are TCP, UDP and `NETLINK_ROUTE`, and for a program Unix sockets. Other families and raw sockets are refused."),
            any => sockets::create(os, family, kind, protocol);
        SYS_socketpair: (family: c_int, kind: c_int, protocol: c_int, ends: Pointer), Full, any => sockets::pair(os, family, kind, ends);
        SYS_bind: (fd: Fd, address: Pointer, length: c_int), Full, any => sockets::bind(os, fd, address, length);
        SYS_listen: (fd: Fd, backlog: u32), Full, any => os.listen(fd, backlog as usize);
        SYS_accept4: (fd: Fd, address: Pointer, length: Pointer, flags: Flags<NEW>), Full, any => sockets::accept(os, fd, address, length, flags);
        SYS_connect: (fd: Fd, address: Pointer, length: c_int), Partly("An address outside the simulation is refused, and so is a named Unix socket of datagrams."), any => sockets::connect(os, fd, address, length);
        SYS_shutdown: (fd: Fd, how: Choice<SHUT_RDWR>), Full, any => os.shut_down(fd, how);
        SYS_getsockname: (fd: Fd, address: Pointer, length: Pointer), Full, any => sockets::put_own_name(os, fd, address, length);
        SYS_getpeername: (fd: Fd, address: Pointer, length: Pointer), Full, any => sockets::put_name_of_peer(os, fd, address, length);
        SYS_setsockopt: (fd: Fd, level: c_int, name: c_int, value: Pointer, length: Choice<{ c_int::MAX }>), Partly("See [the options](simulated-linux.md#connections)."),
            any => os.set_option(fd, [level, name], &value.slice(length as usize)?);
        SYS_getsockopt: (fd: Fd, level: c_int, name: c_int, value: Pointer, length: Pointer), Partly("As for `setsockopt`."), any => sockets::put_option(os, fd, [level, name], value, length);
        SYS_sendto: (fd: Fd, buffer: Pointer, count: usize, flags: c_int, to: Pointer, length: c_int), Partly("`MSG_OOB` is refused, and so is a datagram to a named Unix socket."), any => os.send(fd, &buffer.slice(count)?, flags, sockets::destination(os, fd, to, length)?);
        SYS_recvfrom: (fd: Fd, buffer: Pointer, count: usize, flags: c_int, from: Pointer, length: Pointer), Partly("`MSG_OOB` is refused."),
            any => sockets::receive_from(os, fd, buffer, count, flags, from, length);
        SYS_sendmsg: (fd: Fd, message: Pointer, flags: c_int), Partly("`MSG_OOB` and `SCM_CREDENTIALS` are refused."), any => sockets::send(os, fd, message, flags);
        SYS_recvmsg: (fd: Fd, message: Pointer, flags: c_int), Partly("`MSG_OOB` is refused."), any => sockets::receive(os, fd, message, flags);
        SYS_sendmmsg: (fd: Fd, first: Pointer, count: u32, flags: c_int), Partly("It sends one message a call, as Linux may."), any => sockets::first_of(first, count, || sockets::send(os, fd, first, flags));
        SYS_recvmmsg: (fd: Fd, first: Pointer, count: u32, flags: c_int), Partly("It receives one message a call."), any => sockets::first_of(first, count, || sockets::receive(os, fd, first, flags));
    }

    #[cfg(true)] "Memory" {
        SYS_mmap: (), Partly("There are no huge pages."), closure => files::map(os, all), program => thread.map(all);
        SYS_msync: (start: usize, length: usize, flags: c_int), Full,
            closure => files::sync_mapped(os, start, length, flags).and(REAL),
            program => files::sync_mapped(os, start, length, flags).and(REAL);
        SYS_munmap | SYS_mprotect | SYS_madvise | SYS_mremap | SYS_brk | SYS_membarrier: (), Native, closure => REAL;
        SYS_mincore: (start: usize, length: usize, pages: usize), Partly("For a program, each page is resident."), closure => REAL, program => thread.tell_resident(start, length, pages);
        SYS_mlock | SYS_munlock: (), Ignored("Nothing is swapped."), closure => REAL, program => OK;
        SYS_mlock2 | SYS_mlockall | SYS_munlockall: (), Ignored("Nothing is swapped."), program => OK;
        SYS_shmget: (key: c_int, size: usize, flags: c_int), Partly("There are no huge pages."), program => thread.find_segment(key, size, flags);
        SYS_shmat: (id: u32, address: Pointer, flags: c_int), Full, program => thread.attach(id, address, flags);
        SYS_shmdt: (address: usize), Full, program => thread.detach(address);
        SYS_shmctl: (id: u32, command: c_int, out: Pointer), Partly("The commands that list all segments are refused."), program => thread.control_segment(id, command, out);
        SYS_memfd_create: (), Absent("`ENOSYS`, with a note."), program => thread.lacks("memfd_create");
        SYS_pkey_alloc | SYS_get_mempolicy | SYS_set_mempolicy | SYS_mbind | SYS_move_pages | SYS_userfaultfd: (), Absent("`ENOSYS`."), program => fails(ENOSYS);
    }

    #[cfg(true)] "Time" {
        SYS_clock_gettime: (clock: Clock, out: Pointer), Full, any => out.put(argument::timespec(os.now(clock)));
        SYS_gettimeofday: (time: Pointer, zone: Pointer), Full, any => process::time_of_day(os, time, zone);
        SYS_clock_getres: (clock: Clock, out: Pointer), Full, closure => REAL, program => thread.put(out, argument::timespec(Duration::from_nanos(1)));
        SYS_nanosleep: (time: Span, left: Pointer), Full, any => process::sleep(os, time, left);
        SYS_clock_nanosleep: (clock: Clock, flags: c_int, time: Span, left: Pointer), Full,
            any => if flags & TIMER_ABSTIME == 0 { process::sleep(os, time, left) } else { os.sleep(time.saturating_sub(os.now(clock))) };
        SYS_times: (out: Pointer), Partly("No processor time has been used."), program => thread.times(out);
        SYS_getrusage: (who: c_int, out: Pointer), Partly("A program has used nothing."), closure => REAL, program => thread.put(out, [0_u8; size_of::<rusage>()]);
        SYS_setitimer: (which: Choice<ITIMER_PROF>, new: Pointer, old: Pointer), Partly("A timer of processor time never expires."), program => thread.interval_timer(which, Some(new), old);
        SYS_getitimer: (which: Choice<ITIMER_PROF>, old: Pointer), Full, program => thread.interval_timer(which, None, old);
        SYS_timer_create: (clock: Clock, event: Pointer, out: Pointer), Partly("As for `setitimer`."), program => thread.create_timer(clock, event, out);
        SYS_timer_settime: (id: u32, flags: c_int, new: Pointer, old: Pointer), Full, program => thread.schedule(Some(id), Some(new), old, Unit::Nanos, flags & TIMER_ABSTIME != 0);
        SYS_timer_gettime: (id: u32, old: Pointer), Full, program => thread.schedule(Some(id), None, old, Unit::Nanos, false);
        SYS_timer_getoverrun: (id: u32), Partly("It is always 0."), program => os.set_alarm(Some(id), None, false).map(drop);
        SYS_timer_delete: (id: u32), Full, program => os.remove_alarm(id);
        SYS_adjtimex: (state: Pointer), Partly("The clock is not synchronised, and cannot be changed."), program => thread.adjust_clock(state);
        SYS_clock_adjtime: (clock: Clock, state: Pointer), Partly("As for `adjtimex`."), program => thread.adjust_clock(state);
        SYS_settimeofday | SYS_clock_settime: (), Absent("`EPERM`, as in a container."), program => fails(EPERM);
    }

    #[cfg(true)] "Threads" {
        SYS_futex: (), Partly("`FUTEX_WAKE_OP` and the requeueing of locks with inheritance are refused. A closure can only wait and wake."), closure => process::futex(os, all), program => thread.futex(all);
        SYS_sched_yield: (), Full, any => { os.yield_now(); OK };
        SYS_gettid: (), Full, any => Ok(os.thread_id());
        SYS_set_tid_address: (word: usize), Full, program => Ok(thread.set_join_word(word));
        SYS_set_robust_list: (head: usize), Full, program => { thread.robust_list = head; OK };
        SYS_exit: (status: u32), Full, program => { thread.exit(status as u8); REAL };
        SYS_sched_getaffinity: (id: c_int, size: u32, set: Pointer), Full, any => process::affinity(os, size as usize, set);
        SYS_sched_setaffinity | SYS_sched_setscheduler | SYS_sched_setparam | SYS_setpriority | SYS_ioprio_set: (), Ignored("The seed decides which thread runs."), any => OK;
        SYS_sched_setattr: (), Ignored("The seed decides which thread runs."), program => OK;
        SYS_sched_getparam: (id: c_int, out: Pointer), Full, closure => REAL, program => thread.put(out, 0_u32);
        SYS_sched_getscheduler: (), Full, closure => REAL, program => Ok(SCHED_OTHER);
        SYS_sched_get_priority_min | SYS_sched_get_priority_max: (), Full, closure => REAL, program => REAL;
        SYS_sched_rr_get_interval: (id: c_int, out: Pointer), Full, program => thread.put(out, argument::timespec(Duration::ZERO));
        // Linux returns 20 minus the niceness.
        SYS_getpriority: (), Full, closure => REAL, program => Ok(20);
        SYS_ioprio_get: (), Full, program => OK;
        SYS_getcpu: (core: Pointer, node: Pointer), Full, closure => REAL, program => thread.put(core, 0_u32).and(thread.put(node, 0_u32));
        SYS_clone3 | SYS_rseq | SYS_sched_getattr | SYS_get_robust_list | SYS_futex_waitv: (), Absent("`ENOSYS`."), program => fails(ENOSYS);
    }

    #[cfg(true)] "Processes" {
        SYS_clone: (), Partly("A namespace fails with `EPERM`. Processes that share descriptors or a working directory are refused."), program => thread.start(all);
        SYS_execve: (path: Name, words: Pointer, variables: Pointer), Full, program => thread.execute(here(&path), words, variables);
        SYS_execveat: (folder: Fd, path: Name, words: Pointer, variables: Pointer), Full, program => thread.execute(at(folder, &path), words, variables);
        SYS_exit_group: (status: u32), Full, closure => os.exit(Ending::Exit(status as u8)), program => { thread.end_process(Ending::Exit(status as u8)); OK };
        SYS_wait4: (which: c_int, status: Pointer, options: c_int, usage: Pointer), Full, program => thread.wait_for_status(which, status, options, usage);
        SYS_waitid: (kind: u32, id: c_int, info: Pointer, options: c_int, usage: Pointer), Full, program => thread.wait_for_info(kind, id, info, options, usage);
        SYS_getpid: (), Full, any => Ok(os.process_id());
        SYS_getppid: (), Full, closure => REAL, program => os.relatives(0).map(|it| it.parent);
        SYS_getpgid: (id: u32), Full, program => os.relatives(id).map(|it| it.group);
        SYS_getsid: (id: u32), Full, program => os.relatives(id).map(|it| it.session);
        SYS_setpgid: (id: u32, group: u32), Full, program => os.set_group(id, group);
        SYS_setsid: (), Full, program => os.start_session().map(|()| os.process_id());
        SYS_prctl: (option: c_int, value: Pointer), Partly("It has the name, the signal at the death of the parent, and the adoption of orphans. Some options are ignored, and the others fail with `EINVAL`."),
            closure => REAL, program => thread.control_process(option, value);
        SYS_prlimit64: (id: c_int, resource: u32, new: Pointer, old: Pointer), Partly("A new limit of a program has no effect."), closure => REAL, program => thread.put_limit(resource, old);
        SYS_personality: (wanted: c_int), Partly("A change is refused."), program => thread.personality(wanted);
        SYS_seccomp: (), Absent("`ENOSYS`, with a note."), program => thread.lacks("seccomp");
        SYS_pidfd_open | SYS_keyctl | SYS_landlock_create_ruleset: (), Absent("`ENOSYS`."), program => fails(ENOSYS);
        SYS_perf_event_open | SYS_bpf | SYS_syslog: (), Absent("`EPERM`, as in a container."), program => fails(EPERM);
    }

    #[cfg(true)] "Signals" {
        SYS_kill: (which: c_int, signal: c_int), Partly("A signal that stops a process is refused. A closure can send only the signal 0."),
            closure => process::probe(os, which, signal), program => thread.send(which, None, signal);
        SYS_tgkill: (process: Positive, id: Positive, signal: c_int), Partly("As for `kill`."),
            closure => process::abort(signal), program => thread.send(process as c_int, Some(id as u32), signal);
        SYS_tkill: (id: Positive, signal: c_int), Partly("As for `kill`."), program => thread.send(os.process_id() as c_int, Some(id as u32), signal);
        SYS_rt_sigaction: (signal: c_int, new: Pointer, old: Pointer), Full, closure => process::keep_action(signal, old), program => thread.set_action(signal, new);
        SYS_rt_sigprocmask: (how: c_int, new: Pointer, old: Pointer), Native, closure => process::change_mask(how, new, old);
        // A new stack would be that of the real thread, on which all others run too.
        SYS_sigaltstack: (new: Pointer), Native, closure => if new.is_null() { REAL } else { OK };
        SYS_rt_sigreturn: (), Native, program => REAL;
        SYS_rt_sigpending: (), Full, program => REAL;
        SYS_rt_sigsuspend: (), Full, program => os.sleep(Duration::MAX);
        SYS_rt_sigtimedwait: (set: Pointer, info: Pointer, timeout: Timeout), Full, program => thread.wait_for_signal(set, info, timeout);
        SYS_signalfd4: (fd: Fd, set: Pointer, size: usize, flags: Flags<NEW>), Full, program => thread.open_signal_file(fd, set, flags);
    }

    #[cfg(true)] "The user and the machine" {
        SYS_getuid: (), Full, closure => REAL, program => Ok(thread.ids(Id::User)[0]);
        SYS_getgid: (), Full, closure => REAL, program => Ok(thread.ids(Id::Group)[0]);
        SYS_geteuid: (), Full, closure => REAL, program => Ok(thread.ids(Id::User)[1]);
        SYS_getegid: (), Full, closure => REAL, program => Ok(thread.ids(Id::Group)[1]);
        SYS_getresuid: (real: Pointer, effective: Pointer, saved: Pointer), Full, program => thread.put_ids(Id::User, [real, effective, saved]);
        SYS_getresgid: (real: Pointer, effective: Pointer, saved: Pointer), Full, program => thread.put_ids(Id::Group, [real, effective, saved]);
        SYS_setuid: (id: u32), Full, program => thread.set_id(Id::User, id);
        SYS_setgid: (id: u32), Full, program => thread.set_id(Id::Group, id);
        SYS_setreuid: (real: u32, effective: u32), Full, program => thread.set_two_ids(Id::User, real, effective);
        SYS_setregid: (real: u32, effective: u32), Full, program => thread.set_two_ids(Id::Group, real, effective);
        SYS_setresuid: (real: u32, effective: u32, saved: u32), Full, program => thread.set_ids(Id::User, [real, effective, saved]);
        SYS_setresgid: (real: u32, effective: u32, saved: u32), Full, program => thread.set_ids(Id::Group, [real, effective, saved]);
        SYS_setfsuid: (), Ignored("No permission is checked."), program => Ok(thread.ids(Id::User)[1]);
        SYS_setfsgid: (), Ignored("No permission is checked."), program => Ok(thread.ids(Id::Group)[1]);
        SYS_setgroups | SYS_capset: (), Ignored("No permission is checked."), program => OK;
        SYS_getgroups: (), Partly("A program has no further groups."), closure => REAL, program => OK;
        SYS_capget: (header: Pointer, sets: Pointer), Partly("A program has no capabilities."), program => thread.put(sets, [0_u32; 6]);
        SYS_uname: (out: Pointer), Partly("The release is that of the real kernel."), any => process::names(os, out);
        SYS_sysinfo: (out: Pointer), Partly("Half of a program's memory is always free."), closure => REAL, program => thread.describe_machine(out);
        SYS_getrandom: (buffer: Pointer, count: usize, flags: Flags<{ (GRND_NONBLOCK | GRND_RANDOM | GRND_INSECURE) as c_int }>), Full, any => buffer.fill(count, &os.random(count));
    }

    #[cfg(target_arch = "x86_64")] "Calls that only x86-64 has" {
        SYS_open: (path: Name, flags: c_int, mode: u32), Partly("As for `openat`."),
            closure => paths::open_for_closure(os, here(&path), flags, mode), program => os.open(here(&path), flags, mode);
        SYS_creat: (path: Name, mode: u32), Full, any => os.open(here(&path), O_CREAT | O_WRONLY | O_TRUNC, mode);
        SYS_stat: (path: Name, out: Pointer), Full, any => out.put(status::as_stat(os.status_at(here(&path))?));
        SYS_lstat: (path: Name, out: Pointer), Full, any => out.put(status::as_stat(os.status_of_name(here(&path))?));
        SYS_access: (path: Name, rights: Flags<RIGHTS>), Partly("As for `faccessat`."), any => os.status_at(here(&path)).map(drop);
        SYS_readlink: (path: Name, out: Pointer, room: Positive), Full, any => paths::read_link(os, here(&path), out, room);
        SYS_symlink: (target: Name, path: Name), Full, any => os.symbolic_link(Path::new(&target), here(&path));
        SYS_link: (path: Name, new: Name), Full, any => os.link(here(&path), here(&new));
        SYS_rename: (path: Name, new: Name), Full, any => os.rename(here(&path), here(&new), true);
        SYS_renameat: (folder: Fd, path: Name, new_folder: Fd, new: Name), Full, any => os.rename(at(folder, &path), at(new_folder, &new), true);
        SYS_mkdir: (path: Name, mode: u32), Full, any => os.create_directory(here(&path), mode);
        SYS_mknod: (path: Name, mode: u32), Partly("As for `mknodat`."), program => paths::make_node(os, here(&path), mode);
        SYS_unlink: (path: Name), Full, any => os.remove(here(&path), false);
        SYS_rmdir: (path: Name), Full, any => os.remove(here(&path), true);
        SYS_chmod: (path: Name, mode: u32), Full, any => paths::opened(os, here(&path), O_PATH, |fd| os.set_mode(fd, mode));
        SYS_chown: (path: Name, user: u32, group: u32), Full, any => os.status_at(here(&path)).map(|file| os.set_owner(file, [user, group]));
        SYS_lchown: (path: Name, user: u32, group: u32), Full, any => os.status_of_name(here(&path)).map(|file| os.set_owner(file, [user, group]));
        SYS_dup2: (fd: Fd, new: Fd), Full, program => if fd == new { os.flags(fd).and(Ok(new)) } else { descriptors::duplicate_as(os, fd, new, 0) };
        SYS_pipe: (ends: Pointer), Full, any => descriptors::pipe(os, ends, 0);
        SYS_eventfd: (count: u32), Full, any => os.event(count.into(), 0);
        SYS_signalfd: (fd: Fd, set: Pointer), Full, program => thread.open_signal_file(fd, set, 0);
        SYS_accept: (fd: Fd, address: Pointer, length: Pointer), Full, any => sockets::accept(os, fd, address, length, 0);
        SYS_epoll_create: (size: Positive), Full, any => os.epoll(0);
        SYS_epoll_wait: (epoll: Fd, events: Pointer, most: Positive, timeout: Millis), Full, any => events.fill(most, &os.events(epoll, most, timeout)?);
        SYS_poll: (first: Pointer, count: usize, timeout: Millis), Full, any => descriptors::poll(os, first, count, timeout);
        SYS_select: (), Full, program => thread.select(all, Unit::Micros);
        SYS_fork: (), Full, program => thread.fork(0);
        SYS_vfork: (), Full, program => thread.fork(CLONE_VM | CLONE_VFORK);
        SYS_getpgrp: (), Full, program => os.relatives(0).map(|it| it.group);
        SYS_getrlimit: (resource: u32, out: Pointer), Full, program => thread.put_limit(resource, out);
        SYS_setrlimit: (), Ignored("No limit is enforced."), program => OK;
        SYS_time: (out: Pointer), Full, program => thread.seconds(out);
        SYS_alarm: (seconds: u32), Full, program => thread.alarm(seconds);
        SYS_pause: (), Full, program => os.sleep(Duration::MAX);
        SYS_arch_prctl: (), Native, program => REAL;
        SYS_inotify_init: (), Absent("`ENOSYS`, with a note."), program => thread.lacks("inotify_init");
        SYS_fchmodat2: (), Absent("`ENOSYS`."), program => fails(ENOSYS);
    }
};
