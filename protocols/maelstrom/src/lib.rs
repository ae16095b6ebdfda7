//! Programs in any language as the nodes of a simulation.
//!
//! A program reads and writes lines of JSON, as for Maelstrom; `docs/your-own-program.md` has the protocol. This
//! is the only protocol that does I/O, and it needs a Unix system.
#![cfg(unix)]

mod exact;
mod topology;
mod config;
mod line;
mod home;
pub mod permit;
mod process;
mod disk;
mod store;
mod replicas;
mod services;
mod numbers;
mod run;
mod replies;
mod counter;
mod workload;
mod finals;
mod sets;
mod tally;
mod kafka;
mod transactions;
mod told;
mod service;
mod hosted;
mod node;
mod logs;
mod entry;

pub use config::{digest, digests};
pub use entry::entry;
pub use home::go_builder;
pub use logs::logs;
pub use process::keeps_virtual_time;
