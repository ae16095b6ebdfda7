//! Tests of async code, as a user would write them.

mod commit;
mod files;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod intercepted;
mod search;
mod sockets;

use std::path::{Path, PathBuf};

use sampling::{is_whole_range, size};
use synod_test::Test;

/// Where this test keeps its cases.
fn folder() -> PathBuf {
    let name = std::thread::current().name().unwrap().replace("::", ".");
    Path::new(env!("CARGO_TARGET_TMPDIR")).join("synod-test").join(name)
}

/// A short test without kept cases. No clock ends its shrinking, so that a busy machine gets the same story.
fn fresh() -> Test {
    let _ = std::fs::remove_dir_all(folder());
    Test::new().keep_in(folder()).runs(40).shrink_for(std::time::Duration::MAX)
}

/// The same without shrinking, which takes most of the time of a test that only looks for the cause of its failure.
fn unshrunk() -> Test {
    fresh().shrink_for(std::time::Duration::ZERO)
}

/// A search that is to fail. It has all its runs, but is shrunk only in the whole range.
fn failing() -> Test {
    size(unshrunk(), fresh())
}

/// A search that is to pass. It has all its runs only in the whole range.
fn passing() -> Test {
    fresh().runs(size(3, 40))
}

/// Runs such a search. Its few runs outside the whole range may miss a kind of fault.
#[track_caller]
fn passes(test: Test) {
    if let Err(text) = test.try_run().map_err(|it| it.to_string()) {
        assert!(!is_whole_range() && text.contains("never reached the code in"), "{text}");
    }
}

#[track_caller]
fn fails(test: Test, words: &[&str]) -> String {
    let text = test.try_run().expect_err("a failure").to_string();
    println!("{text}");
    for word in words {
        assert!(text.contains(word), "no `{word}` in the message");
    }
    text
}
