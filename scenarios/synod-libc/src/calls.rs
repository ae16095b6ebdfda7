//! System calls by their numbers. The wrappers of libc, `syscall` and inline instructions all arrive here.
//!
//! Each family decodes its own numbers, and hands the others to the next.
//!
//! # Safety
//! All unsafe functions here have one contract: the arguments are valid for the real system call.

#![expect(non_upper_case_globals, reason = "libc's names of the numbers")]

mod paths;
mod status;
mod files;
mod sockets;
mod descriptors;
mod process;
#[cfg(target_arch = "x86_64")]
mod older;

use std::ffi::c_long;

#[cfg(target_arch = "x86_64")]
pub(crate) use self::process::{call as decode, futex_timeout};
use crate::argument::Argument;
use crate::current::simulate;
use crate::os::{FIRST_FD, Os, Result};

/// The result of a call as libc returns it, with `errno` set. `None` leaves the call to glibc.
pub(crate) unsafe fn intercept(
    function: &str,
    number: c_long,
    registers: [usize; 6],
) -> Option<c_long> {
    let arguments = registers.map(Argument::own);
    // SAFETY: it has the same contract.
    if let Some(result) = simulate(function, |os| unsafe { process::call(os, number, arguments) }) {
        return Some(result.map_or(-1, |value| value as c_long));
    }

    // A waker can outlive its node, and keeps the descriptors of its runtime. std aborts if it cannot close one, and
    // tokio panics if it cannot add to its `eventfd`.
    match (number, arguments) {
        (_, [fd, ..]) if fd.int() < FIRST_FD => None,
        (libc::SYS_close, _) => Some(0),
        (libc::SYS_fcntl, [_, command, ..]) if command.int() == libc::F_GETFD => Some(0),
        (libc::SYS_write, [_, _, Argument(8, _), ..]) => Some(8),
        _ => None,
    }
}

/// Makes a call on behalf of a function of the library.
pub(crate) unsafe fn call(os: &dyn Os, number: c_long, registers: [usize; 6]) -> Result<usize> {
    // SAFETY: it has the same contract.
    unsafe { process::call(os, number, registers.map(Argument::own)) }
}

/// How a message names a call that has passed no wrapper. These are the usual ones that can be refused.
pub(crate) const fn name(number: c_long) -> &'static str {
    macro_rules! names {
        ($($number:ident)*; $($older:ident)*) => {
            match number {
                $(libc::$number => stringify!($number).split_at("SYS_".len()).1,)*
                $(#[cfg(target_arch = "x86_64")] libc::$older => stringify!($older).split_at("SYS_".len()).1,)*
                _ => "syscall",
            }
        };
    }
    names!(
        SYS_futex SYS_clone SYS_clone3 SYS_execve SYS_kill SYS_tgkill SYS_pselect6 SYS_inotify_init1 SYS_signalfd4
        SYS_dup3 SYS_io_uring_setup SYS_memfd_create SYS_mmap SYS_chdir SYS_fchdir SYS_chroot SYS_symlinkat SYS_mknodat
        SYS_setxattr SYS_fsetxattr SYS_setitimer SYS_timer_create SYS_socket SYS_connect SYS_setsockopt SYS_getsockopt
        SYS_openat SYS_read SYS_write SYS_fcntl SYS_ioctl SYS_epoll_ctl SYS_timerfd_settime SYS_renameat2
        SYS_execveat SYS_tkill SYS_rt_sigsuspend SYS_rt_sigqueueinfo SYS_rt_tgsigqueueinfo SYS_io_setup SYS_bind SYS_listen
        SYS_sendto SYS_recvfrom SYS_sendmsg SYS_recvmsg SYS_getsockname SYS_getpeername SYS_socketpair SYS_shmget SYS_semget
        SYS_msgget SYS_mq_open SYS_unshare SYS_setns SYS_mount SYS_ptrace SYS_seccomp SYS_bpf SYS_perf_event_open SYS_capset
        SYS_clock_settime SYS_settimeofday SYS_adjtimex SYS_clock_adjtime SYS_userfaultfd SYS_personality SYS_lsetxattr;
        SYS_fork SYS_vfork SYS_alarm SYS_open SYS_symlink SYS_mknod SYS_select SYS_dup2 SYS_sendfile SYS_inotify_init
        SYS_signalfd SYS_utime SYS_utimes SYS_getdents
    )
}
