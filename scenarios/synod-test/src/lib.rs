//! Fault-tolerance tests in `cargo test`. One call replays the kept cases, searches under faults, shrinks what fails
//! and keeps it beside the test. `docs/rust-tests.md` is the guide.
//!
//! ```
//! # #[cfg(feature = "tokio")] {
//! use synod_test::prelude::*;
//!
//! Test::new()
//!     .nodes(1, async |_| {
//!         let file = fs::OpenOptions::new().create(true).write(true).open("epoch").await?;
//!         let epoch = file.metadata().await?.len() + 1;
//!         file.set_len(epoch).await?;
//!         file.sync_all().await?;
//!         record(epoch);
//!         Ok(())
//!     })
//!     .always("epochs rise", |seen: &[u64]| seen.is_sorted_by(|a, b| a < b))
//!     .run();
//! # }
//! ```

mod panics;
mod watchdog;
#[cfg(feature = "tokio")]
#[cfg_attr(
    not(all(target_os = "linux", target_env = "gnu")),
    expect(dead_code, reason = "parts serve only libc")
)]
mod host;
#[cfg(feature = "tokio")]
pub mod fs;
#[cfg(feature = "tokio")]
pub mod net;
#[cfg(feature = "tokio")]
mod node;
mod story;
mod test;
#[cfg(feature = "tokio")]
mod closures;

#[cfg(feature = "tokio")]
pub use host::{Op, TaskResult};
#[cfg(feature = "tokio")]
pub use node::{call, me, random, record, recv, send, wall_clock};
/// The problems that a [`Protocol`](sim_core::protocol::Protocol) can solve.
pub use problems::problem;
pub use sim_core;
pub use test::{Failure, Passed, Test};

/// What a test needs. It replaces no name of the standard prelude.
pub mod prelude {
    pub use std::time::Duration;

    pub use crate::Test;
    #[cfg(feature = "tokio")]
    pub use crate::{Op, TaskResult, call, fs, me, net, random, record, recv, send, wall_clock};
}
