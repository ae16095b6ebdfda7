//! The simulated machine: a disk, TCP and UDP, and as much of Linux as real code needs.
//!
//! To the kernel of the simulation it is one protocol, [`Hosted`]. A node runs a real program under ptrace, or async closures
//! with a tokio runtime of their own. `synod-test` and the program `synod` share this crate. It has no stable API, except for
//! what `synod-test` exports.

#![cfg_attr(
    not(all(
        feature = "closures",
        target_os = "linux",
        target_env = "gnu",
        target_arch = "x86_64"
    )),
    expect(dead_code, reason = "parts serve only closures, only libc, or only programs")
)]

mod program;
mod watchdog;
mod disk;
mod config;
mod file;
mod stream;
mod supervisor;
mod duties;
mod members;
mod moments;
mod operations;
pub mod read_back;
mod evidence;
pub mod strictness;
pub mod work;
pub mod real_files;
pub mod invariant;
pub mod linearizable;
pub mod logs;
mod machine;
mod problem;
mod hosts;
#[cfg(feature = "closures")]
mod paused;
mod protocol;
pub mod runtime;
mod system;
mod tcp;
mod udp;
mod node;
mod job;
mod cluster;
#[cfg(feature = "closures")]
pub mod fs;
#[cfg(feature = "closures")]
pub mod net;
#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static")
))]
mod os;

use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::time::Duration;

pub use self::cluster::entry;
pub use self::node::{call, call_with, me, random, record, recv, send, wall_clock};
pub use self::problem::Op;
pub use self::program::{Line, Program};
pub use self::protocol::Hosted;
pub use self::system::{Node, Roles, Seen, System, TaskResult};
pub use self::watchdog::Watchdog;

/// Ends the process of the node whose thread has panicked. Returns the text if this thread belongs to no node.
pub fn end_by_panic(text: String) -> Option<String> {
    let Some(machine) = machine::Machine::try_current() else { return Some(text) };
    machine.end(supervisor::Cause::Panic, text);
    None
}

/// The same span in the kernel's time.
pub fn span(real: std::time::Duration) -> Duration {
    Duration::from_nanos(real.as_nanos().min(Duration::LONGEST.as_nanos().into()) as u64)
}

/// A value that does not count when runs are compared.
#[derive(Clone, Copy, Debug)]
pub struct Uncompared<T>(T);

impl<T> std::hash::Hash for Uncompared<T> {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

impl<T> PartialEq for Uncompared<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T> Eq for Uncompared<T> {}

type Boot = fn(&machine::Machine, u64) -> Box<dyn runtime::Runtime>;

/// The runtime that intercepts libc, on the platforms of `synod-libc`.
const THREADED: Option<Boot> = cfg_select! {
    all(
        feature = "closures",
        target_os = "linux",
        target_env = "gnu",
        any(target_arch = "x86_64", target_arch = "aarch64"),
        not(target_feature = "crt-static")
    ) => Some(os::threaded::boot),
    _ => None,
};

/// Takes a lock. The panics of nodes are results of a test, and poison nothing.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
