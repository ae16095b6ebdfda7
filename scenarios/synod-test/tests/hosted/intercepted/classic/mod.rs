//! Well-known bugs, each beside its fix. A simulation that is too kind misses the bug, and one that is harsher than
//! Linux rejects the fix.

mod disk;
mod network;
mod races;

use std::time::Duration;

use synod_test::Test;

use Version::{Buggy, Fixed};

#[derive(Clone, Copy, PartialEq)]
enum Version {
    Buggy,
    Fixed,
}

/// Requires that the buggy version of a program violates `invariant`, and that the fixed one passes.
#[track_caller]
fn pair(invariant: &str, program: impl Fn(Test, Version) -> Test) {
    violates(invariant, program(crate::unshrunk(), Buggy));
    crate::passes(program(crate::passing(), Fixed));
}

#[track_caller]
fn violates(invariant: &str, test: Test) {
    crate::fails(test.runs(256), &[&format!("`{invariant}` is violated")]);
}

fn all_true(seen: &[bool]) -> bool {
    !seen.contains(&false)
}

async fn sleep_ms(count: u64) {
    tokio::time::sleep(Duration::from_millis(count)).await;
}
