//! The two-phase commit.

use std::collections::{BTreeMap, BTreeSet};

use sampling::{is_whole_range, size};
use synod_test::prelude::*;
use tokio::io::AsyncWriteExt;
use tokio::time::{sleep, timeout};

use self::Step::{Abort, Begin, Commit, Prepare, Vote};
use crate::{failing, fails, folder, passing, unshrunk};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Begin,
    Prepare,
    Vote,
    Commit,
    Abort,
}

#[derive(Clone, Copy, PartialEq)]
enum Version {
    Faulty,
    /// With the bug, an unrelated message and a sleep.
    Edited,
    Fixed,
}

async fn coordinator(version: Version) -> TaskResult {
    let mut log = fs::File::options().create(true).append(true).open("log").await?;
    fs::File::open(".").await?.sync_all().await?;
    let mut votes = BTreeMap::new();
    loop {
        let (from, (tx, step)) = recv::<(u64, Step)>().await;
        if step == Begin {
            if version == Version::Edited {
                send(1, "hello");
                sleep(Duration::from_millis(37)).await;
            }
            votes.insert(tx, None);
            (1..=2).for_each(|peer| send(peer, (tx, Prepare)));
        } else if votes.get(&tx) == Some(&None) {
            votes.insert(tx, Some(from));
        } else {
            let entry = format!("<{tx}>");
            if votes.remove(&tx).is_some_and(|first| first != Some(from)) {
                log.write_all(entry.as_bytes()).await?;
            }
            let is_logged = fs::read_to_string("log").await?.contains(&entry);
            if version == Version::Fixed {
                log.sync_all().await?;
            }
            send(from, (tx, if is_logged { Commit } else { Abort }));
            log.sync_all().await?;
        }
    }
}

async fn participant(_: usize) -> TaskResult {
    let mut in_doubt = BTreeSet::new();
    loop {
        let Ok((_, (tx, step))) = timeout(Duration::from_millis(100), recv::<(u64, Step)>()).await
        else {
            in_doubt.iter().for_each(|tx| send(0, (*tx, Vote)));
            continue;
        };
        if step == Prepare {
            in_doubt.insert(tx);
            send(0, (tx, Vote));
        } else if !in_doubt.remove(&tx) {
            continue;
        }
        record((tx, step));
    }
}

fn cluster(test: Test, version: Version) -> Test {
    test.nodes(1, async move |_| coordinator(version).await)
        .nodes(2, participant)
        .clients(1, async |op| {
            send(0, (op.id(), Begin));
            Ok(())
        })
        .always("atomicity", |seen: &[(u64, Step)]| {
            seen.iter().all(|&(tx, step)| step != Abort || !seen.contains(&(tx, Commit)))
        })
        .sometimes("a commit", |seen: &[(u64, Step)]| seen.iter().any(|it| it.1 == Commit))
}

#[test]
fn an_answer_before_the_sync_is_found_kept_and_fixed() {
    let test = |test: Test, version| {
        cluster(test.keep_in(folder()), version).faults("crash partition loss")
    };
    let found = fails(test(failing().runs(256), Version::Faulty), &["`atomicity` is violated"]);
    // A case that was not shrunk need not outlast an edit, and is slow to replay once it passes.
    if !is_whole_range() {
        fails(
            test(Test::new().runs(0), Version::Faulty),
            &["`atomicity` is violated", "A kept case"],
        );
        crate::passes(test(passing(), Version::Fixed));
        return;
    }

    assert!(found.contains("; 1 operation.") && found.contains("unsynced"), "{found}");
    fails(
        test(Test::new().runs(0), Version::Edited),
        &["`atomicity` is violated", "A kept case", "`&str` was sent"],
    );
    assert_eq!(test(Test::new().runs(40), Version::Fixed).try_run().unwrap().replayed, 1);
}

#[test]
fn participants_block_while_the_coordinator_is_down() {
    let test = |faults| {
        cluster(unshrunk(), Version::Fixed).faults(faults).runs(10).eventually(
            "all decide",
            |seen: &[(u64, Step)]| {
                seen.iter().filter(|it| it.1 == Prepare).count() * 2 == seen.len()
            },
        )
    };
    fails(test("crash=n0"), &["`all decide` is violated", "crash n0"]);
    test("crash=n0 for=3s").runs(size(2, 10)).run();
}
