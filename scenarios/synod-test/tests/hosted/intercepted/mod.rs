//! Code that imports nothing of Synod's, and reaches it through libc.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "these are what is simulated"
)]

mod classic;
mod files;
mod file_systems;
mod findings;
mod histories;
mod isolation;
mod members;
mod disk_faults;
mod processes;
mod summary;
mod sockets;
mod threads;

use synod_test::prelude::*;

/// Runs the assertions of one node to their end, without faults.
#[track_caller]
fn completes(test: Test, node: impl AsyncFn() -> TaskResult + Send + Sync + 'static) {
    let node = async move |_| node().await.map(record);
    test.nodes(1, node)
        .faults("none")
        .eventually("it ends", |seen: &[()]| seen.len() == 1)
        .runs(2)
        .run();
}
