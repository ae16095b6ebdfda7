//! Ordinary Rust programs, which do not fit into a closure.

use std::collections::BTreeSet;
use std::time::Duration;

use sampling::{is_whole_range, size};
use synod_test::{Line, Program, Test};

use crate::client::test_of;
use crate::{alone, case, fails, folder, fresh, output, repeats, store};

#[test]
fn a_tokio_binary_passes_and_repeats() {
    let lines = repeats(|| test_of(store()).runs(size(1, 10)));
    for side in ["heads", "tails"] {
        assert!(lines.iter().any(|line| line.ends_with(side)));
    }
}

#[test]
#[ignore = "long: 2,000 runs of a process"]
fn a_tokio_binary_repeats_a_thousand_seeds() {
    assert!(repeats(|| test_of(store()).runs(1_000)).len() > 10_000);
}

#[test]
#[ignore = "long: shrinking starts a process for each try"]
fn a_missing_sync_is_found_shrunk_and_replayed() {
    let test = || test_of(store().env("BUG", "no-sync")).shrink_for(Duration::MAX);
    fails(
        test(),
        &[
            "`linearizability` is violated",
            "and shrunk to: 1 node; crash n0",
            "has lost unsynced",
            "n0  prints: starts with",
        ],
    );

    let replay = |test: Test| test.keep_in(folder().join("kept")).runs(0).try_run();
    assert!(replay(test()).unwrap_err().to_string().contains("A kept case"));
    assert_eq!(replay(test_of(store())).unwrap().replayed, 1);
}

/// Release 0.1.8 saved the file for this server.
#[test]
fn a_case_of_an_earlier_release_still_fails() {
    let kept = folder().join("kept");
    std::fs::create_dir_all(&kept).unwrap();
    std::fs::write(kept.join("linearizability.toml"), include_str!("no-sync-0.1.8.toml")).unwrap();

    let test = test_of(store().env("BUG", "no-sync")).keep_in(kept).runs(0);
    let text = test.try_run().unwrap_err().to_string();
    assert!(text.contains("A kept case") && text.contains("has lost unsynced"), "{text}");
}

#[test]
fn a_kill_loses_statics_but_not_unsynced_files() {
    let test = |bug| test_of(store().env("BUG", bug)).faults("kill").runs(20);
    fails(
        test("static").runs(5).shrink_for(Duration::ZERO),
        &["`linearizability` is violated", "kill {n0}"],
    );
    fresh(test("no-sync")).set(size("requests=10", "")).runs(size(3, 20)).run();
}

#[test]
fn each_boot_has_its_own_statics_and_environment() {
    let is_own = |line: &Line| line.text == format!("id {}, request 0, sum 4950", line.node);
    fresh(Test::new())
        .programs(3, |id| case("globals").env("NODE_ID", id.to_string()))
        .always("own state", move |lines: &[Line]| lines.iter().all(is_own))
        .sometimes("a second boot", |lines: &[Line]| lines.len() > 3)
        .runs(size(3, 10))
        .run();
}

#[test]
fn a_program_that_loses_a_closure_is_restarted() {
    let database = async |_| {
        let listener = tokio::net::TcpListener::bind("0.0.0.0:7000").await?;
        loop {
            listener.accept().await?;
        }
    };
    let test =
        fresh(Test::new()).node("db", database).program("worker", case("worker")).runs(size(4, 20));
    let test = test.sometimes("it works", |lines: &[Line]| lines[0].text == "works");
    assert!(test.try_run().unwrap().restarts > 0);
}

#[test]
fn files_are_installed_once() {
    let test = alone(case("files").file("conf/boots", "first").directory("src"))
        .faults("crash=n0 at=1s for=1s");
    assert_eq!(output(test)[..2], ["first", "first+"]);
}

#[test]
fn entropy_follows_the_seed() {
    let runs = size(2, 5);
    let lines = repeats(|| alone(case("entropy")).runs(runs));
    assert_eq!(BTreeSet::from_iter(lines).len() as u64, runs);
}

#[test]
fn a_spinning_thread_lets_time_pass_but_a_computation_does_not() {
    assert!(repeats(|| alone(case("spin")).runs(size(1, 2)))[1].starts_with("done after"));
    if is_whole_range() {
        assert_eq!(output(alone(case("compute")).runs(1))[0], "took 0ns");
    }
}

#[test]
fn an_end_without_a_fault_fails_with_the_output() {
    fails(alone(case("unknown")), &["n0 exited with status 1", "no such case"]);
    fails(alone(case("panic")), &["n0 panicked and exited with status 101", "    out of luck"]);
    if !is_whole_range() {
        return;
    }
    fails(alone(case("abort")), &["n0 died of SIGABRT"]);
    fails(alone(case("overflow")), &["n0 died of SIGABRT", "has overflowed its stack"]);
    fails(alone(case("deadlock")), &["n0 is deadlocked"]);
}

#[test]
fn what_cannot_run_fails_by_name() {
    let device = Program::new("mknod").args(["device", "c", "1", "3"]);
    fails(alone(device), &["n0 called `mknodat`", "only for a named pipe"]);
    fails(alone(Program::new("no-such-server")), &["n0 cannot run `no-such-server`", "PATH"]);
    fails(alone(Program::new("./server")), &["server does not exist"]);
    fails(alone(store()).without_interception(), &["remove `without_interception`"]);
}

#[test]
fn output_that_differs_between_runs_fails() {
    let path = folder().join("changing");
    std::fs::write(&path, "+").unwrap();
    let test = alone(case("cat").arg(&path));
    let change = move |lines: &[Line]| std::fs::write(&path, format!("{}+", lines[0].text)).is_ok();
    fails(
        test.always("it changes", change),
        &["nondeterminism", "changed during the test: ", "changing"],
    );
}

#[test]
fn a_failure_after_the_first_run_points_to_the_real_files() {
    let path = folder().join("vanishing");
    std::fs::write(&path, "text").unwrap();
    let test = alone(case("cat").arg(&path));
    let remove = move |_: &[Line]| {
        _ = std::fs::remove_file(&path);
        true
    };
    fails(
        test.always("it vanishes", remove),
        &["n0 exited with status 1", "same seed. A program differs between runs if a real file"],
    );
}

#[test]
fn a_saved_case_names_the_files_that_have_changed() {
    let path = folder().join("input");
    let test = || {
        let is_good = |lines: &[Line]| !lines[0].text.starts_with("bad");
        alone(Program::new("/bin/cat").arg(&path))
            .always("good", is_good)
            .keep_in(folder().join("kept"))
    };
    let echo = |text: &str| std::fs::write(&path, format!("{text}\n")).unwrap();

    echo("bad");
    fails(test(), &["`good` is violated"]);
    let replay = || test().try_run().unwrap_err().to_string();
    assert!(!replay().contains("have changed"));

    echo("bad too");
    let text = replay();
    assert!(text.ends_with(&format!("good.toml was saved: {}", path.display())), "{text}");
}

#[test]
fn a_program_runs_as_the_user_that_the_test_names() {
    let as_user = |name| output(alone(case("user").user(name).directory("/data")).runs(1));
    assert_eq!(
        as_user("some-store")[0],
        "some-store root false, listed true, owns [true, true, false]"
    );
    assert_eq!(as_user("root")[0], "root root true, listed true, owns [true, true, true]");
}

#[test]
fn a_program_that_outgrows_its_memory_fails() {
    fails(
        alone(case("grow").memory(32 << 20)),
        &["n0 has used more than the 32 MiB", "`Program::memory`"],
    );
}

#[test]
fn a_declined_child_is_an_error_of_the_program() {
    let warnings = fresh(alone(case("child"))).decline("clone").runs(1).try_run().unwrap().warnings;
    assert!(warnings.iter().any(|it| it.contains("n0 called `clone`")), "{warnings:?}");
}
