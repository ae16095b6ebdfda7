//! What makes a test fail, and what it then says.

use std::sync::atomic::{AtomicU64, Ordering};

use sampling::{is_whole_range, sample};
use synod_test::prelude::*;
use tokio::time::{Instant, sleep};

use crate::{failing, fails, folder, fresh};

fn records_one() -> Test {
    fresh().runs(4).nodes(1, async |_| {
        record(1_u8);
        Ok(())
    })
}

#[test]
fn unchecked_is_not_passed() {
    fails(
        records_one().sometimes("two", |seen: &[u8]| seen.contains(&2)),
        &["`two` never happened"],
    );
    fails(records_one().always("any", |_: &[u64]| true), &["no `u64` was recorded", "\"u8\""]);
    fails(records_one().linearizable((), |(), (): &()| ()), &["no `call`"]);
    fails(records_one().clients(1, async |_| Err("no way".into())), &["no operation", "no way"]);
    fails(fresh(), &["no node"]);
}

#[test]
fn wrong_words_are_refused() {
    for (words, error) in sample(
        3,
        [
            ("crahs", "did you mean `crash`"),
            ("crash=n7", "n7"),
            ("crash=leader", "does not know their leader"),
            ("stop=n0", "only programs get signals"),
            ("surge", "cannot draw `surge`"),
            ("loss=1%,2%", "several values"),
            ("outage<1s", "invariants only"),
            ("nodes=3", "`Test::nodes`"),
            ("latncy=1ms", "latncy"),
        ],
    ) {
        fails(records_one().faults(words), &[error]);
    }
}

#[test]
fn a_panic_in_a_task_has_its_location_and_its_log() {
    let line = line!() + 5;
    let node = async |_| {
        tokio::spawn(async {
            sleep(Duration::from_millis(250)).await;
            tracing::debug!(term = 3, "steps down");
            panic!("oops");
        });
        Ok(())
    };
    let text = fails(
        fresh().nodes(1, node),
        &[&format!("search.rs:{line}:"), "oops", "0.2500  n0  DEBUG steps down term=3"],
    );
    assert!(!text.contains("Wake"));
    fails(
        failing().nodes(1, async |_| Ok(fs::remove_file("none").await?)),
        &["n0 returned an error: /none does not exist"],
    );
}

#[test]
fn nondeterminism_fails_with_the_first_difference() {
    let test = || {
        let runs = AtomicU64::new(0);
        fresh().nodes(1, async move |_| {
            record(runs.fetch_add(1, Ordering::Relaxed));
            Ok(())
        })
    };
    let cause = if cfg!(tokio_unstable) {
        "HashMap"
    } else {
        "rustflags = [\"--cfg\", \"tokio_unstable\"]"
    };
    fails(test(), &["nondeterminism", "records 1", "records 2", "a static", cause]);
    fails(
        test().always("positive", |seen: &[u64]| seen[0] > 0),
        &["`positive` is violated", "did not repeat"],
    );
}

#[test]
fn select_repeats_or_names_the_flag() {
    let test = fresh().runs(4).nodes(1, async |_| {
        for _ in 0..64 {
            record(tokio::select! { () = async {} => 1, () = async {} => 2 });
        }
        Ok(())
    });
    if cfg!(tokio_unstable) {
        test.run();
    } else {
        fails(test, &["`select!`", ".cargo/config.toml"]);
    }
}

#[test]
fn a_blocked_run_names_spawn_blocking() {
    fails(
        fresh()
            .without_interception()
            .nodes(1, async |_| Ok(tokio::task::spawn_blocking(|| ()).await?)),
        &["called spawn_blocking"],
    );
    let parks = async |_| loop {
        std::thread::park();
    };
    fails(
        fresh().without_interception().nodes(1, parks).blocked_after(Duration::from_millis(50)),
        &["n0 is blocked", "spawn_blocking"],
    );
}

#[test]
fn pauses_and_clock_faults_apply() {
    for (faults, expected) in [
        ("none", (2, 2)),
        ("pause=n0 at=1s for=4s", (5, 5)),
        ("clock-step=n0 at=1s by=+7s", (2, 9)),
    ] {
        let node = async |_| {
            let (start, wall) = (Instant::now(), wall_clock());
            sleep(Duration::from_secs(2)).await;
            record((start.elapsed().as_secs(), wall_clock().duration_since(wall)?.as_secs()));
            Ok(())
        };
        fresh()
            .nodes(1, node)
            .faults(faults)
            .always("times", move |seen: &[(u64, u64)]| seen == [expected])
            .runs(1)
            .run();
    }
}

#[test]
fn a_kept_case_is_replayed_under_any_faults_and_must_be_readable() {
    let once = |test: Test| test.always("one boot", |seen: &[u8]| seen.len() == 1);
    let tests =
        ["crash", "crash pause", "pause", "crash"].map(|faults| once(records_one()).faults(faults));
    let [first, wider, other, damaged] = tests;
    fails(first.runs(40), &["shrunk to: 1 node; crash n0"]);
    fails(wider.runs(0), &["A kept case"]);
    fails(other, &["A kept case"]);
    std::fs::write(folder().join("one-boot.toml"), "<<<<<<< HEAD").unwrap();
    fails(damaged, &["one-boot.toml cannot be replayed"]);
}

#[test]
fn a_failure_is_saved_before_it_is_shrunk() {
    let tests = [(); 2]
        .map(|()| records_one().always("one boot", |seen: &[u8]| seen.len() == 1).faults("crash"));
    let [hasty, again] = tests;
    fails(
        hasty.runs(40).shrink_for(Duration::ZERO),
        &["the clock stopped shrinking", "one-boot.toml"],
    );

    std::fs::rename(folder().join("one-boot.toml"), folder().join("renamed.toml")).unwrap();
    fails(again.runs(0), &["A kept case", "renamed.toml"]);
}

#[test]
fn only_the_last_runs_have_faults_during_the_start_up() {
    // Its first boot must not be interrupted, and a later one sees how far that has come.
    let node = async |_| {
        let is_first = !fs::try_exists("begun").await?;
        if is_first {
            fs::File::create("begun").await?.sync_all().await?;
            tokio::time::sleep(Duration::from_secs(19)).await;
            fs::File::create("done").await?.sync_all().await?;
        }
        record((is_first, fs::try_exists("done").await?));
        Ok(())
    };
    let test = |faults| {
        let test = failing().nodes(1, node).faults(faults).set("file_system=common");
        test.always("whole", |seen: &[(bool, bool)]| seen.iter().all(|it| it.1))
    };
    fails(test("crash kill"), &["`whole` is violated"]);

    let late = |faults| test(faults).start_up(Duration::from_secs(20));
    late("crash kill")
        .clients(1, async |_| {
            assert!(wall_clock() >= std::time::UNIX_EPOCH + Duration::from_secs(1_000_000_020));
            Ok(())
        })
        .sometimes("a restart", |seen: &[(bool, bool)]| seen.len() > 1)
        .runs(9)
        .run();
    let text =
        fails(late("crash kill").runs(60).shrink_for(Duration::ZERO), &["`whole` is violated"]);
    assert!((55..=60).any(|run| text.contains(&format!("Found in run {run},"))), "{text}");
    if !is_whole_range() {
        return;
    }

    // Shrinking keeps a fault out of that time too, and keeps its kind.
    fails(
        late("kill").always("one boot", |seen: &[(bool, bool)]| seen.iter().all(|it| it.0)),
        &["[(true, true), (false, true)]", "kill n0 at 24s"],
    );
}
