//! How soon the usual bugs are found, what their stories say, and how a search goes on past one.

use std::fs::{self, File};

use sampling::size;
use synod_test::prelude::*;
use tokio::time::timeout;

use crate::{fails, fresh, unshrunk};

/// Three copies of a counter, none of which is ever synced. A single one that survives is enough.
fn replicated() -> Test {
    let node = async |_| loop {
        let (client, adds): (usize, bool) = recv().await;
        let count = fs::read("count").unwrap_or_default().len() + usize::from(adds);
        fs::write("count", vec![1; count])?;
        send(client, count);
    };
    let mut known = 0;
    let client = async move |op: Op| {
        let mut most = 0;
        for node in 0..3 {
            send(node, op.id() % 2 == 1);
            most = most.max(timeout(Duration::from_millis(50), recv::<usize>()).await?.1);
        }
        record(most >= std::mem::replace(&mut known, most));
        Ok(())
    };
    let test = unshrunk().nodes(3, node).clients(1, client);
    test.always("nothing is lost", |seen: &[bool]| !seen.contains(&false))
}

#[test]
fn all_nodes_lose_their_power_in_one_of_the_first_runs() {
    fails(
        replicated().runs(5),
        &["Found in run 2", "at acknowledgement 1", "n2  has lost unsynced"],
    );
    replicated().faults("kill").runs(5).run();
}

#[test]
fn a_long_story_has_the_losses_of_each_crash() {
    let node = async |id| {
        let is_later = fs::exists("booted")?;
        fs::write("booted", "")?;
        for file in 0..20 {
            File::create(format!("file{file}"))?;
        }
        File::open(".")?.sync_all()?;
        for file in (0..20).filter(|_| id == 0) {
            fs::write(format!("file{file}"), "text")?;
        }
        (0..50).for_each(record::<u8>);
        tokio::time::sleep(Duration::from_secs(2)).await;
        record(is_later);
        Ok(())
    };
    let test = unshrunk().nodes(2, node).always("one boot", |seen: &[bool]| !seen.contains(&true));
    fails(
        test.faults("crash=all at=1s for=100ms").set("loses_all=true workload.until=4s"),
        &[
            "n0  has lost unsynced writes to /file0",
            "n0  has lost unsynced writes to 17 more files: /file3, /file4",
            "n1  has lost nothing",
        ],
    );
}

/// Both of its bugs violate one invariant. The first needs a power failure, and the second a kill.
fn with_two_bugs() -> Test {
    let node = async |_| {
        if fs::exists("booted")? {
            record(if fs::read("cache")? != b"text" {
                "the cache is damaged"
            } else {
                "stale lock"
            });
        }
        fs::write("cache", "")?;
        fs::write("booted", "")?;
        File::open(".")?.sync_all()?;
        Ok(fs::write("cache", "text")?)
    };
    fresh().nodes(1, node).always("it boots", |errors: &[&str]| errors.is_empty())
}

#[test]
fn a_search_goes_on_past_a_known_failure() {
    let test =
        || with_two_bugs().faults("crash kill").shrink_for(size(Duration::ZERO, Duration::MAX));
    fails(
        test().shrink_for(Duration::ZERO),
        &["Found in run 2", "the cache is damaged", ".known("],
    );
    // The first text is in the message, and the second only in the story.
    for text in ["the cache is damaged", "has lost unsynced writes to /cache"] {
        fails(test().known(text), &["stale lock"]);
    }
}

#[test]
fn known_failures_are_counted_in_a_warning() {
    let test = || with_two_bugs().shrink_for(Duration::ZERO).faults("crash").runs(3);
    let [first, second] = [test(), test().known("`it boots`")];
    fails(first, &["kept"]);
    let warnings = second.try_run().unwrap().warnings;
    assert!(warnings[0].ends_with("it-boots.toml still fails with \"`it boots`\", which is known"));
    assert!(warnings[1].ends_with("of 3 runs failed with \"`it boots`\", which is known"));

    let always = with_two_bugs().faults("kill=n0 at=1s for=1s").known("stale lock").runs(2);
    fails(always, &["no run was without a known failure"]);
}
