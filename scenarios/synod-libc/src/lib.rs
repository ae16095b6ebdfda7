//! The libc boundary of `synod-test`, and the only unsafe code of Synod. It has no stable API of its own.
//!
//! A program that links this crate defines functions such as `read` and `clock_gettime` itself, so the linker binds the
//! standard library and all other crates to them. On an ordinary thread they call glibc. On a thread that has
//! [entered](enter) an [`Os`], they turn their pointers into Rust values and call that. All other system calls of
//! such a thread are trapped, and go the same way. So do those of another program, which is run under ptrace.
//! Nothing is simulated here.
//!
//! On other platforms than 64-bit Linux with glibc, the crate is empty.

#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static")
))]

mod os;
mod current;
mod real;
#[cfg(target_arch = "x86_64")]
mod context;
mod turns;
mod memory;
mod maps;
mod argument;
mod calls;
mod wrappers;
mod library;
mod trap;
mod locks;
mod signals;
mod exit;
mod threads;
#[cfg(target_arch = "x86_64")]
mod tracer;

pub use libc;

pub use self::current::enter;
pub use self::maps::Mapping;
pub use self::os::{
    At, Clock, Descriptors, Ending, Error, FIRST_FD, Fd, Files, MOST_DESCRIPTORS, Os, Programs,
    RangeLock, Result, Schedule, Sockets, Status, Threads,
};
pub use self::real::{Futex, data_from, memory_file};
#[cfg(target_arch = "x86_64")]
pub use self::tracer::Traced;
pub use self::trap::can_trap;
pub use self::turns::{Turn, abandon_thread};
