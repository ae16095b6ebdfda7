//! Bugs in published crates. Each test finds one with Synod, and then shows it without a simulation.
//! Run them with `cargo test --features known-bugs --test known_bugs`.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod redis;
mod stores;

use std::path::{Path, PathBuf};

use synod_test::prelude::*;

/// An empty folder of this test, on the real disk.
fn folder(purpose: &str) -> PathBuf {
    let name = std::thread::current().name().unwrap().replace("::", ".");
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name).join(purpose);
    _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

/// Does not shrink, since these tests look only at the symptom.
fn fresh() -> Test {
    Test::new().keep_in(folder("cases")).shrink_for(Duration::ZERO)
}

fn failure(test: Test) -> String {
    let failure = test.try_run().unwrap_err().to_string();
    println!("{failure}");
    failure
}
