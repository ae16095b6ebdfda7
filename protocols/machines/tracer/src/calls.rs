//! System calls by their numbers. The wrappers of libc, `syscall` and inline instructions all arrive here.
//!
//! `table` has a row for each, and the other modules have the handlers that take more than a line.
//!
//! # Safety
//! All unsafe functions here have one contract: the arguments are valid for the real system call.

#![expect(non_upper_case_globals, reason = "libc's names of the numbers")]

mod types;
mod row;
mod status;
mod paths;
pub(crate) mod files;
mod sockets;
pub(crate) mod descriptors;
pub(crate) mod process;
mod table;

use std::ffi::c_long;

pub use self::row::{Row, Section, Support};
pub use self::table::{SYS_sendfile, TABLE};
#[cfg(target_arch = "x86_64")]
pub(crate) use self::types::clock;
use crate::argument::Argument;
use crate::current::simulate;
use crate::os::{Error, FIRST_FD, Os, Result};

/// The rows by their numbers. `malloc` makes calls, so this is not built at run time.
static ROWS: [Option<&Row>; 512] = {
    let (mut rows, mut section) = ([None; _], 0);
    while section < TABLE.len() {
        let mut rest = TABLE[section].rows;
        while let [row, later @ ..] = rest {
            let mut numbers = row.numbers;
            while let [number, others @ ..] = numbers {
                assert!(rows[*number as usize].replace(row).is_none(), "a call has one row");
                numbers = others;
            }
            rest = later;
        }
        section += 1;
    }
    rows
};

pub(crate) fn row(number: c_long) -> Option<&'static Row> {
    *ROWS.get(number as usize)?
}

pub(crate) fn unknown(number: c_long) -> Error {
    Error::Refused(format!("the system call {number}, which is not simulated"))
}

/// The result of a call as libc returns it, with `errno` set. `None` leaves the call to glibc.
///
/// # Safety
/// The arguments must be valid for the real system call.
pub unsafe fn intercept(function: &str, number: c_long, registers: [usize; 6]) -> Option<c_long> {
    // SAFETY: it has the same contract.
    if let Some(result) = simulate(function, |os| unsafe { call(os, number, registers) }) {
        return Some(result.map_or(-1, |value| value as c_long));
    }

    // A waker can outlive its node, and keeps the descriptors of its runtime. std aborts if it cannot close one, and
    // tokio panics if it cannot add to its `eventfd`.
    match (number, registers.map(Argument::own)) {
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
    let handler = row(number).and_then(|row| row.of_closure.or(row.of_any));
    // SAFETY: it has the same contract.
    unsafe { handler.ok_or_else(|| unknown(number))?(os, registers.map(Argument::own)) }
}

/// How a message names a call that has passed no wrapper.
pub fn name(number: c_long) -> &'static str {
    syscalls::Sysno::new(number as usize).map_or("syscall", |call| call.name())
}
