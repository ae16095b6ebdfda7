//! Runs each probe on the real Linux, in a closure and in a traced program, and compares the `Debug` text of the answers.
//!
//! A probe gets an empty directory. Its answer must not depend on the user, the load, the sysctls
//! or the tests in other threads. So it waits for an event and not for a time, and it reports a
//! count only if Linux fixes that count. It runs several times in a process, so it has no statics.
//!
//! The ignored probes need IPv6 on loopback, or a file system such as ext4. With `ALL_PROBES` set, `.ci/run` runs them.

#![cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "these are what is simulated"
)]

/// Makes a test of each probe. The compiler reports a probe that is left out as dead code.
macro_rules! probes {
    ($($(#[$ignored:meta])* $probe:ident),* $(,)?) => {
        pub(crate) const PROBES: &[(&str, crate::Probe)] =
            &[$((stringify!($probe), |dir| $probe(dir).map(|answer| format!("{answer:?}")))),*];

        mod conforms {
            $(#[test]
            $(#[$ignored])*
            fn $probe() {
                crate::compare(stringify!($probe));
            })*
        }
    };
}

mod child;
mod drawn;
mod files;
mod glibc;
mod machine;
mod manual;
mod mappings;
mod own_traps;
mod sockets;
mod threads;
mod waiting;

use std::ffi::{CString, c_int};
use std::os::fd::{FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io, process};

use synod_test::{Test, record};

use self::child::Task;

struct Difference {
    probe: &'static str,
    /// A part of the node's answer, or of the message with which its test fails.
    node_says: &'static str,
    reason: &'static str,
}

/// These probes must differ from Linux, and no others may.
const DIFFERENCES: &[Difference] = &[Difference {
    probe: "plain_caught_panic",
    node_says: "panicked at",
    reason: "any panic fails a test, because tokio would swallow those of tasks",
}];

fn probes() -> impl Iterator<Item = (&'static str, Probe)> {
    [
        files::PROBES,
        glibc::PROBES,
        machine::PROBES,
        mappings::PROBES,
        sockets::PROBES,
        threads::PROBES,
        waiting::PROBES,
    ]
    .concat()
    .into_iter()
}

#[test]
fn each_difference_names_a_probe() {
    for Difference { probe, .. } in DIFFERENCES {
        assert!(probes().any(|(name, _)| name == *probe), "no probe is called `{probe}`");
    }
}

type Probe = fn(&Path) -> io::Result<String>;

fn answer_of(probe: Probe, dir: &Path) -> String {
    probe(dir).unwrap_or_else(|error| format!("error: {error}"))
}

/// The process ID separates two runs of this binary. A failed test leaves its files to look at.
fn scratch(name: &str) -> PathBuf {
    let root = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join(format!("conformance/{name}.{}", process::id()));
    let _ = fs::remove_dir_all(&root);
    root
}

fn compare(name: &str) {
    let (_, probe) = probes().find(|(own, _)| *own == name).unwrap();
    let root = scratch(name);
    let [linux_dir, node_dir, kept] = ["linux", "node", "kept"].map(|place| root.join(place));
    fs::create_dir_all(&linux_dir).unwrap();
    fs::create_dir_all(&node_dir).unwrap();
    let linux =
        probe(&linux_dir).unwrap_or_else(|error| panic!("the probe fails on Linux: {error}"));

    let dir = node_dir.clone();
    let answers =
        in_closure(move || answer_of(probe, &dir), &kept).unwrap_or_else(|failure| vec![failure]);
    assert!(!answers.is_empty(), "the probe did not run in a node");
    for node in answers {
        judge(name, &linux, &node);
    }

    let printed =
        Task::Probe(name).traced(&node_dir, &kept).unwrap_or_else(|failure| vec![failure]);
    judge(name, &linux, printed.last().expect("it prints its answer"));

    let escaped = files::names_in(&node_dir).unwrap();
    assert!(escaped.is_empty(), "the node made real files: {escaped:?}");
    fs::remove_dir_all(root).unwrap();
}

fn judge(name: &str, linux: &str, node: &str) {
    let both = format!("Linux: {linux}\nnode:  {node}");
    match DIFFERENCES.iter().find(|it| it.probe == name) {
        None => assert!(node == linux, "the answers differ\n{both}"),
        Some(Difference { node_says, reason, .. }) => {
            assert!(node != linux, "DIFFERENCES says that {reason}, but both answer {linux}");
            assert!(node.contains(node_says), "expected {node_says:?}, since {reason}\n{both}");
        }
    }
}

/// The answer of each run, since Synod repeats runs, or else the message of the failure.
fn in_closure<T: Send + 'static>(
    code: impl Fn() -> T + Send + Sync + 'static,
    kept: &Path,
) -> Result<Vec<T>, String> {
    let answers = Arc::new(Mutex::new(Vec::new()));
    let collected = Arc::clone(&answers);
    let test = Test::new()
        .nodes(1, async move |_| {
            let answer = code();
            collected.lock().unwrap().push(answer);
            record(());
            Ok(())
        })
        .eventually("the probe ends", |seen: &[()]| !seen.is_empty());
    run_once(test, kept)?;
    Ok(std::mem::take(&mut answers.lock().unwrap()))
}

fn run_once(test: Test, kept: &Path) -> Result<(), String> {
    let test = test.faults("none").runs(1).shrink_for(Duration::ZERO).keep_in(kept);
    test.try_run().map(drop).map_err(|failure| failure.to_string())
}

/// For sleeps and for timeouts that are meant to expire. Nothing has to happen within it.
const MOMENT: Duration = Duration::from_millis(20);

/// Turns the negative result of a libc function into its `errno`.
fn check<T: Default + PartialOrd>(result: T) -> io::Result<T> {
    if result < T::default() { Err(io::Error::last_os_error()) } else { Ok(result) }
}

/// Takes the descriptor that a libc function has returned.
///
/// # Safety
/// `result` is negative, or an open descriptor without an owner.
unsafe fn adopt(result: c_int) -> io::Result<OwnedFd> {
    let descriptor = check(result)?;
    // SAFETY: the caller guarantees it.
    Ok(unsafe { OwnedFd::from_raw_fd(descriptor) })
}

fn c_path(path: &Path) -> CString {
    CString::new(path.as_os_str().as_bytes()).expect("a path has no NUL")
}
