//! The operating system that a node's code meets when it calls libc.
//!
//! Each start of a node is a `Tree` of real threads, of which the first runs an ordinary tokio runtime. Only one thread runs at a
//! time, and only during a step of the kernel. A call that would block hands the turn on, and once all threads wait,
//! the kernel learns their next deadline. Sockets and files are those of the `Machine`. If the node executes a program, each
//! thread stands for one of a real process instead, and the tree can have further processes.

mod scheduler;
mod process;
mod tree;
mod threads;
mod call_time;
mod code;
mod stalls;
mod futex;
mod descriptors;
mod epoll;
mod counter;
mod options;
mod pipes;
mod fifos;
mod named;
mod interfaces;
mod socket;
mod sockets;
mod users;
mod socket_lists;
mod system_files;
mod walk;
mod real_names;
mod paths;
mod files;
mod mappings;
mod locks;
mod refusal;
mod panic_lines;
mod console;
mod moment;
mod program;
mod children;
mod operator;
mod executables;
mod alarms;
mod signal_files;
mod segments;
#[cfg(target_arch = "x86_64")]
pub(super) mod traced;
#[cfg(target_arch = "x86_64")]
mod warm;
#[cfg(target_arch = "x86_64")]
mod boots;
#[cfg(feature = "closures")]
pub(super) mod threaded;
