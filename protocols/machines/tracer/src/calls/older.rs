//! The calls that only x86-64 still has, as their newer forms.

use std::ptr;

use libc::*;

use crate::argument::registers;
use crate::argument::{self, Argument};
use crate::os::{Error, Os, Result};

/// `None` if it is none of them.
pub(super) unsafe fn call(
    os: &dyn Os,
    number: c_long,
    arguments: [Argument; 6],
) -> Option<Result<usize>> {
    const HERE: usize = AT_FDCWD as usize;
    let [a, b, c, d, ..] = arguments.map(|it| it.0);
    let timeout = arguments[2].millis().map(argument::timespec);

    let (newer, values): (c_long, &[usize]) = match number {
        SYS_open => (SYS_openat, &[HERE, a, b, c]),
        SYS_creat => (SYS_openat, &[HERE, a, (O_CREAT | O_WRONLY | O_TRUNC) as usize, b]),
        SYS_stat => (SYS_newfstatat, &[HERE, a, b]),
        SYS_lstat => (SYS_newfstatat, &[HERE, a, b, AT_SYMLINK_NOFOLLOW as usize]),
        SYS_symlink => (SYS_symlinkat, &[a, HERE, b]),
        SYS_access => (SYS_faccessat, &[HERE, a, b]),
        SYS_readlink => (SYS_readlinkat, &[HERE, a, b, c]),
        SYS_chmod => (SYS_fchmodat, &[HERE, a, b]),
        SYS_chown => (SYS_fchownat, &[HERE, a, b, c]),
        SYS_lchown => (SYS_fchownat, &[HERE, a, b, c, AT_SYMLINK_NOFOLLOW as usize]),
        SYS_mkdir => (SYS_mkdirat, &[HERE, a, b]),
        SYS_unlink => (SYS_unlinkat, &[HERE, a]),
        SYS_rmdir => (SYS_unlinkat, &[HERE, a, AT_REMOVEDIR as usize]),
        SYS_link => (SYS_linkat, &[HERE, a, HERE, b]),
        SYS_rename => (SYS_renameat2, &[HERE, a, HERE, b]),
        SYS_renameat => (SYS_renameat2, &[a, b, c, d]),
        SYS_pipe => (SYS_pipe2, &[a]),
        SYS_eventfd => (SYS_eventfd2, &[a]),
        SYS_accept => (SYS_accept4, &[a, b, c]),
        SYS_epoll_create if arguments[0].int() <= 0 => return Some(Err(Error::Errno(EINVAL))),
        SYS_epoll_create => (SYS_epoll_create1, &[]),
        SYS_epoll_wait => (SYS_epoll_pwait, &[a, b, c, d]),
        SYS_poll => (SYS_ppoll, &[a, b]),
        _ => return None,
    };

    let mut arguments = registers(values).map(|value| arguments[0].with(value));
    if number == SYS_poll {
        arguments[2] = Argument::own(timeout.as_ref().map_or(ptr::null(), ptr::from_ref) as usize);
    }
    // SAFETY: the newer call uses each pointer as the older one does.
    Some(unsafe { super::process::call(os, newer, arguments) })
}
