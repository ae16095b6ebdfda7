//! The boundary between real code and a simulated operating system. It has no stable API of its own.
//!
//! A system call arrives here from a program that is run under ptrace, or from a thread that has [entered](enter) an
//! [`Os`]. Its pointers become Rust values, and that `Os` answers it. Nothing is simulated here, and no function of libc is
//! replaced: that is left to `synod-libc`, so that `synod` can link this crate alone.
//!
//! On other platforms than 64-bit Linux with glibc, the crate is empty.

#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static")
))]

mod os;
mod processes;
mod current;
mod real;
#[cfg(target_arch = "x86_64")]
mod context;
mod turns;
#[cfg_attr(not(target_arch = "x86_64"), expect(dead_code, reason = "only the tracer records"))]
mod tape;
mod memory;
mod maps;
mod argument;
mod calls;
mod trap;
mod locks;
mod signals;
mod threads;
#[cfg(target_arch = "x86_64")]
mod tracer;

pub use libc;

pub use self::calls::{Row, Section, Support, TABLE};
pub use self::current::enter;
pub use self::maps::Mapping;
pub use self::os::{
    At, Clock, Descriptors, Ending, Error, FIRST_FD, Fd, Files, MOST_DESCRIPTORS, Os, Programs,
    RangeLock, Result, Schedule, Sockets, Status, Threads,
};
pub use self::processes::{Executable, Processes, RealProcess, Relatives, Segment, Signal};
pub use self::real::{Futex, data_from, memory_file};
pub use self::tape::{ask, off_tape, read_proc, shared_file};
#[cfg(target_arch = "x86_64")]
pub use self::tracer::{Boot, Booted, Booting, Frozen, Traced, own_traps::OwnTraps};
pub use self::trap::can_trap;
pub use self::turns::{Turn, abandon_thread};

/// What the functions of `synod-libc` are made of.
pub mod for_overrides {
    pub use crate::argument::{Argument, registers, timespec};
    pub use crate::calls::{SYS_sendfile, call, intercept, name};
    pub use crate::current::{errno, outside, simulate};
    pub use crate::real::{Pointer, find, syscall, zeroed_statics};
    pub use crate::signals::report_pending;
    pub use crate::threads::{Routine, create_real, create_simulated};
}
