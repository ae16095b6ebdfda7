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

pub use self::files::SYS_sendfile;
#[cfg(target_arch = "x86_64")]
pub(crate) use self::process::{call as decode, clock, futex_timeout};
use crate::argument::Argument;
use crate::current::simulate;
use crate::os::{FIRST_FD, Os, Result};

/// The result of a call as libc returns it, with `errno` set. `None` leaves the call to glibc.
///
/// # Safety
/// The arguments must be valid for the real system call.
pub unsafe fn intercept(function: &str, number: c_long, registers: [usize; 6]) -> Option<c_long> {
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
///
/// # Safety
/// The arguments must be valid for the real system call.
pub unsafe fn call(os: &dyn Os, number: c_long, registers: [usize; 6]) -> Result<usize> {
    // SAFETY: it has the same contract.
    unsafe { process::call(os, number, registers.map(Argument::own)) }
}

/// How a message names a call that has passed no wrapper.
pub fn name(number: c_long) -> &'static str {
    syscalls::Sysno::new(number as usize).map_or("syscall", |call| call.name())
}
