//! Nodes that execute real binaries.

#![cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]

mod client;
mod etcd;
mod isolation;
mod languages;
mod packaged;
mod processes;
mod rust;

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use synod_test::{Line, Program, Test};

/// A folder of this test alone.
fn folder() -> PathBuf {
    let name = std::thread::current().name().unwrap().replace("::", ".");
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("servers").join(name);
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

/// A test without kept cases.
fn fresh(test: Test) -> Test {
    _ = std::fs::remove_dir_all(folder().join("kept"));
    test.keep_in(folder().join("kept"))
}

fn case(name: &str) -> Program {
    Program::new(env!("CARGO_BIN_EXE_cases")).arg(name)
}

fn store() -> Program {
    Program::new(env!("CARGO_BIN_EXE_store"))
}

/// Two runs of one program without faults.
fn alone(program: Program) -> Test {
    Test::new().program("only", program).faults("none").runs(2).shrink_for(Duration::ZERO)
}

#[track_caller]
fn fails(test: Test, words: &[&str]) -> String {
    let text = fresh(test).try_run().expect_err("a failure").to_string();
    println!("{text}");
    for word in words {
        assert!(text.contains(word), "no `{word}` in the message");
    }
    text
}

/// All that the programs print in a search that passes.
#[track_caller]
fn output(test: Test) -> Vec<String> {
    let all = Arc::new(Mutex::new(Vec::new()));
    let shared = Arc::clone(&all);
    let collect = move |lines: &[Line]| {
        shared.lock().unwrap().push(lines.last().unwrap().text.clone());
        true
    };
    fresh(test).always("output", collect).run();
    std::mem::take(&mut all.lock().unwrap())
}

/// A search repeats only some of its runs. This repeats them all.
#[track_caller]
fn repeats(test: impl Fn() -> Test) -> Vec<String> {
    let [first, second] = [output(test()), output(test())];
    assert_eq!(first.iter().zip(&second).find(|(one, other)| one != other), None);
    assert_eq!(first.len(), second.len());
    first
}
