//! The handlers of calls that take a path.

use std::os::unix::ffi::OsStrExt as _;

use libc::*;

use crate::argument::Argument;
use crate::os::{At, Clock, Error, Fd, Os, Result, Status};

/// `malloc` reads these while it holds its locks, and can do without them.
const HIDDEN: [&str; 2] = ["/proc/sys/vm/overcommit_memory", "/sys/kernel/mm/transparent_hugepage"];

/// openat(2).
pub(super) fn open_for_closure(os: &dyn Os, at: At<'_>, flags: c_int, mode: u32) -> Result<Fd> {
    if at.1.has_root() && HIDDEN.iter().any(|hidden| at.1.starts_with(hidden)) {
        return Err(Error::Errno(ENOENT));
    }
    os.open(at, flags, mode)
}

pub(super) fn opened(
    os: &dyn Os,
    at: At<'_>,
    flags: c_int,
    action: impl FnOnce(Fd) -> Result,
) -> Result {
    let fd = os.open(at, flags, 0)?;
    action(fd).and(os.close(fd))
}

/// fstatat(2).
pub(super) fn status(os: &dyn Os, at: At<'_>, flags: c_int) -> Result<Status> {
    let is_of_descriptor = flags & AT_EMPTY_PATH != 0 && at.1.as_os_str().is_empty();
    if is_of_descriptor && at.0 == AT_FDCWD {
        os.status_at(At(AT_FDCWD, ".".as_ref()))
    } else if is_of_descriptor {
        os.status(at.0)
    } else if flags & AT_SYMLINK_NOFOLLOW != 0 {
        os.status_of_name(at)
    } else {
        os.status_at(at)
    }
}

/// readlinkat(2).
pub(super) unsafe fn read_link(
    os: &dyn Os,
    at: At<'_>,
    out: Argument,
    room: usize,
) -> Result<usize> {
    // SAFETY: it has that room.
    unsafe { out.fill(room, os.read_link(at)?.as_os_str().as_bytes()) }
}

/// linkat(2), which follows a symbolic link only on request.
pub(super) fn link(os: &dyn Os, from: At<'_>, to: At<'_>, flags: c_int) -> Result {
    if flags & AT_SYMLINK_FOLLOW == 0 {
        return os.link(from, to);
    }
    os.link(At(AT_FDCWD, &os.canonical(from)?), to)
}

/// mknod(2).
#[cfg(target_arch = "x86_64")]
pub(super) fn make_node(os: &dyn Os, at: At<'_>, mode: u32) -> Result {
    match mode & S_IFMT {
        S_IFIFO => os.make_fifo(at, mode),
        _ => Err(Error::Refused("which is simulated only for a named pipe".to_owned())),
    }
}

/// getcwd(2).
#[cfg(target_arch = "x86_64")]
pub(super) unsafe fn working_directory(os: &dyn Os, out: Argument, room: usize) -> Result<usize> {
    let path = [os.canonical(At(AT_FDCWD, ".".as_ref()))?.as_os_str().as_bytes(), &[0]].concat();
    // SAFETY: it has that room.
    if path.len() > room { Err(Error::Errno(ERANGE)) } else { unsafe { out.fill(room, &path) } }
}

/// utimensat(2). Without a path, it means the descriptor.
pub(super) unsafe fn set_times(
    os: &dyn Os,
    fd: Fd,
    path: Argument,
    times: Argument,
    flags: c_int,
) -> Result {
    // SAFETY: it is null, or the times of the last access and of the last write.
    let modified = unsafe {
        match times.get::<[timespec; 2]>().map_or(UTIME_NOW, |[_, modified]| modified.tv_nsec) {
            UTIME_OMIT => None,
            UTIME_NOW => Some(os.now(Clock::Wall)),
            _ => times.plus(size_of::<timespec>()).time()?,
        }
    };
    let set = |fd| modified.map_or(Ok(()), |time| os.set_modified(fd, time));
    if path.is_null() {
        return set(fd);
    }
    let how = if flags & AT_SYMLINK_NOFOLLOW == 0 { O_PATH } else { O_PATH | O_NOFOLLOW };
    // SAFETY: it is a string.
    opened(os, unsafe { path.path_in(fd) }?.at(), how, set)
}
