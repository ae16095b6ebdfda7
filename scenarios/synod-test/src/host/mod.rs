//! Hosts async code as a protocol of the kernel. Each process of a node has a tokio runtime of its own.

pub(crate) mod disk;
mod config;
pub(crate) mod file;
pub(crate) mod stream;
pub(crate) mod supervisor;
mod duties;
mod members;
pub(crate) mod roles;
mod operations;
pub(crate) mod read_back;
pub(crate) mod evidence;
pub(crate) mod strictness;
pub(crate) mod work;
pub(crate) mod real_files;
pub(crate) mod invariant;
pub(crate) mod linearizable;
pub(crate) mod logs;
pub(crate) mod machine;
pub(crate) mod problem;
pub(crate) mod hosts;
mod paused;
mod protocol;
pub(crate) mod runtime;
mod system;
pub(crate) mod tcp;
mod udp;
#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64"),
    not(target_feature = "crt-static")
))]
mod os;

use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::time::Duration;

pub use self::problem::Op;
pub(crate) use self::protocol::Hosted;
pub use self::system::TaskResult;
pub(crate) use self::system::{Node, System};

pub(crate) fn span(real: std::time::Duration) -> Duration {
    Duration::from_nanos(real.as_nanos().min(Duration::LONGEST.as_nanos().into()) as u64)
}

/// A value that does not count when runs are compared.
#[derive(Clone, Debug)]
pub(crate) struct Uncompared<T>(T);

impl<T> std::hash::Hash for Uncompared<T> {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

type Boot = fn(&machine::Machine, u64) -> Box<dyn runtime::Runtime>;

/// The runtime that intercepts libc, on the platforms of `synod-libc`.
const THREADED: Option<Boot> = cfg_select! {
    all(
        target_os = "linux",
        target_env = "gnu",
        any(target_arch = "x86_64", target_arch = "aarch64"),
        not(target_feature = "crt-static")
    ) => Some(os::boot),
    _ => None,
};

/// Takes a lock. The panics of nodes are results of a test, and poison nothing.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
