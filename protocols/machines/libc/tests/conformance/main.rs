//! Runs each probe on the real Linux and in a node, and compares the `Debug` text of the answers.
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
        pub(crate) const PROBES: &[&str] = &[$(stringify!($probe)),*];

        mod conforms {
            $(#[test]
            $(#[$ignored])*
            fn $probe() {
                crate::compare(stringify!($probe), |dir| {
                    super::$probe(dir).map(|answer| format!("{answer:?}"))
                });
            })*
        }
    };
}

mod files;
mod glibc;
mod machine;
mod mappings;
mod own_traps;
mod sockets;
mod threads;
mod waiting;

use std::ffi::{CString, c_int};
use std::os::fd::{FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fs, io, process};

use synod_test::{Test, record};

struct Difference {
    probe: &'static str,
    /// A part of the node's answer, or of the message with which its test fails.
    node_says: &'static str,
    reason: &'static str,
}

/// These probes must differ from Linux, and no others may.
const DIFFERENCES: &[Difference] = &[
    Difference {
        probe: "plain_caught_panic",
        node_says: "panicked at",
        reason: "any panic fails a test, because tokio would swallow those of tasks",
    },
    Difference {
        probe: "tcp_two_addresses",
        node_says: "AddrInUse",
        reason: "a node has one loopback address for both families",
    },
    Difference {
        probe: "tcp_wrong_family",
        node_says: "the families share the port",
        reason: "a node has one loopback address for both families",
    },
];

#[test]
fn each_difference_names_a_probe() {
    let probes = [
        files::PROBES,
        glibc::PROBES,
        machine::PROBES,
        mappings::PROBES,
        sockets::PROBES,
        threads::PROBES,
        waiting::PROBES,
    ]
    .concat();
    for Difference { probe, .. } in DIFFERENCES {
        assert!(probes.contains(probe), "no probe is called `{probe}`");
    }
}

type Probe = fn(&Path) -> io::Result<String>;

fn compare(name: &str, probe: Probe) {
    // The process ID separates two runs of this binary. A failed test leaves its files to look at.
    let root = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join(format!("conformance/{name}.{}", process::id()));
    let _ = fs::remove_dir_all(&root);
    let [linux_dir, node_dir] = ["linux", "node"].map(|place| root.join(place));
    fs::create_dir_all(&linux_dir).unwrap();
    fs::create_dir_all(&node_dir).unwrap();

    match probe(&linux_dir) {
        Ok(linux) => {
            let answers = answers_of_node(probe, &node_dir, &root.join("kept"));
            let escaped = files::names_in(&node_dir).unwrap();
            assert!(escaped.is_empty(), "the node made real files: {escaped:?}");
            assert!(!answers.is_empty(), "the probe did not run in a node");
            for node in answers {
                judge(name, &linux, &node);
            }
        }
        Err(error) => panic!("the probe fails on Linux: {error}"),
    }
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
fn answers_of_node(probe: Probe, dir: &Path, kept: &Path) -> Vec<String> {
    let answers = Arc::new(Mutex::new(Vec::<String>::new()));
    let (collected, dir) = (Arc::clone(&answers), dir.to_owned());
    let result = Test::new()
        .nodes(1, async move |_| {
            let answer = probe(&dir).unwrap_or_else(|error| format!("error: {error}"));
            collected.lock().unwrap().push(answer);
            record(());
            Ok(())
        })
        .eventually("the probe ends", |seen: &[()]| !seen.is_empty())
        .faults("none")
        .runs(1)
        .shrink_for(Duration::ZERO)
        .keep_in(kept)
        .try_run();
    match result {
        Ok(_) => answers.lock().unwrap().clone(),
        Err(failure) => vec![failure.to_string()],
    }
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
