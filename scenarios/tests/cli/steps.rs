//! Agents that read, think and write, and model calls that fail.

use sampling::{is_whole_range, sample};
use sim_core::rng::{Random as _, Stream, Streams};

use crate::driver::Desk;
use crate::teams::{Run, sweep};

const TEAM: &str = "agents=4 thinking=20s..40s workload.until=1000s faults=none";

fn mean(runs: &[Run], column: &str) -> f64 {
    runs.iter().map(|run| run.get(column)).sum::<f64>() / runs.len() as f64
}

/// The shares of updates that are lost and that are overwritten unread, if four agents increment a counter for 1,000 s.
fn counter_model() -> [f64; 2] {
    let mut random = Streams::new(7).chacha(Stream::Load, 0);
    let mut think = || 20_000 + random.below(20_001);
    let (mut writes, mut lost, mut overwritten) = (0, 0, 0);
    for _ in 0..2_000 {
        // For each agent: when it writes, the value that it read, and the number of writes before its read.
        let mut agents = [(); 4].map(|()| (think(), 0, 0));
        let (mut counter, mut written) = (0, 0);
        loop {
            let agent = agents.iter_mut().min().expect("four agents");
            let (now, read, known) = *agent;
            if now >= 1_000_000 {
                break;
            }
            overwritten += u32::from(known < written);
            (counter, written) = (read + 1, written + 1);
            *agent = (now + think(), counter, written);
        }
        writes += written;
        lost += written - counter;
    }
    [lost, overwritten].map(|count| f64::from(count) / f64::from(writes))
}

#[test]
fn lost_updates_agree_with_a_model_of_a_counter() {
    let desk = Desk::new("steps-lost");
    let [lost, overwritten] = counter_model();
    for store in sample(
        1,
        [
            "abd",
            "configuration-management",
            "quorum-manager versions=wall-clock",
            "crdt-synchronizer type=lww-register",
        ],
    ) {
        let (_, runs) = sweep(&desk, &format!("{store} {TEAM} seeds=12"));
        for (column, expected) in
            [("lost_updates_ratio", lost), ("overwritten_updates_ratio", overwritten)]
        {
            let found = mean(&runs, column);
            assert!(
                (found - expected).abs() < 0.01,
                "{store}: {column} is {found}, and not {expected}"
            );
        }
    }
}

#[test]
fn each_cure_loses_nothing_and_has_its_cost() {
    let desk = Desk::new("steps-cures");
    // One agent alone makes an update each 30 s, so 33 in all.
    for (cure, updates, calls) in sample(
        1,
        [
            ("configuration-management step=compare-and-set", 32.0..37.0, 3.5..4.0),
            ("configuration-management step=lock", 29.0..33.4, 1.0..1.01),
            ("crdt-synchronizer type=or-map", 128.0..134.0, 1.0..1.01),
        ],
    ) {
        let (_, runs) = sweep(&desk, &format!("{cure} {TEAM} tokens=10 seeds=4"));
        assert_eq!(mean(&runs, "lost_updates_ratio"), 0.0, "{cure}");
        let found =
            ["agent_updates_count", "attempts_per_update_ratio"].map(|column| mean(&runs, column));
        assert!(updates.contains(&found[0]) && calls.contains(&found[1]), "{cure}: {found:?}");
        for run in runs {
            let calls = run.get("agent_updates_count") * run.get("attempts_per_update_ratio");
            assert_eq!(run.get("tokens_count"), 10.0 * calls.round(), "{cure}");
        }
    }
}

#[test]
fn compare_and_set_starves_slow_agents() {
    let desk = Desk::new("steps-starved");
    let team = "agents=3 thinking=2s,10s,20s";
    let line = format!(
        "configuration-management {team} step=compare-and-set faults=none seeds=2 --no-figures"
    );
    desk.says(&line, 0, "Some agents got no update through");

    if !is_whole_range() {
        return;
    }
    let said = desk.says(
        &format!("compare shared-state {team} seeds=1"),
        20,
        "2 of 3 agents get no update",
    );
    assert!(said.out.contains("Too few runs to rank"), "{said:?}");
}

#[test]
#[ignore = "long: a ranking needs twenty runs of each cell"]
fn a_coordinator_that_starves_agents_is_not_the_best() {
    let line = "compare shared-state agents=3 thinking=2s,10s,20s seeds=20";
    Desk::new("steps-starved-ranking").says(line, 0, "rewrite the whole value: Raft + lock");
}

#[test]
fn a_lock_that_expires_during_a_call_loses_updates() {
    let desk = Desk::new("steps-expiry");
    let (_, runs) = sweep(
        &desk,
        &format!("configuration-management step=lock lock_timeout=10s {TEAM} seeds=2"),
    );
    assert!(mean(&runs, "lost_updates_ratio") > 0.3);
}

#[test]
fn a_step_that_cannot_run_is_refused() {
    let desk = Desk::new("steps-refused");
    desk.says("abd thinking=1s step=lock", 3, "needs a compare-and-set");
    desk.says("raft-kv step=read-write", 3, "a step needs a model call");
    desk.says("raft-kv thinking=1s step=lock rate=5/s", 3, "describes single requests");
}

/// The replica of a liar answers at once, and no answer of it counts.
#[test]
fn a_failed_read_is_not_repeated_at_the_same_instant() {
    let desk = Desk::new("steps-backoff");
    desk.says(
        "crdt-synchronizer agents=4 thinking=20s type=or-map lie=n0 seeds=1 --no-figures",
        10,
        "FAIL",
    );
}

#[test]
fn failed_calls_cost_time_and_tokens() {
    let desk = Desk::new("steps-failures");
    let team = "consensus-raft agents=3 thinking=10s tokens=100 workload.until=3000s seeds=3";
    // With a failure in one call of four, a step takes 4/3 calls; one that hangs takes 30 s.
    for (failures, seconds) in
        sample(1, [("call_errors=25%", 40.0 / 3.0), ("call_hangs=25%", 20.0)])
    {
        let (_, runs) = sweep(&desk, &format!("{team} {failures}"));
        let (steps, failed) = (mean(&runs, "ops_count"), mean(&runs, "failed_calls_count"));
        assert!((failed / (steps + failed) - 0.25).abs() < 0.03, "{failures}: {failed} of {steps}");
        assert!((3.0 * 3000.0 / steps / seconds - 1.0).abs() < 0.08, "{failures}: {steps}");
        assert!(
            (mean(&runs, "tokens_count") - 100.0 * (steps + failed)).abs() < 1e-6,
            "{failures}"
        );
    }
}

#[test]
fn a_voter_whose_calls_all_fail_abstains() {
    let desk = Desk::new("steps-abstains");
    // The second agent fails twice in a quarter of the runs, and then nobody has a majority.
    let team = "agents=3 opinions=yes,yes,no thinking=1s call_errors=0%,50%,0% call_retries=1";
    let (_, runs) = sweep(&desk, &format!("consensus-voting {team} seeds=1000"));
    assert!((mean(&runs, "undecided_ratio") - 0.25).abs() < 0.04);
    assert!((mean(&runs, "failed_calls_count") - 0.75).abs() < 0.08);
    desk.says("consensus-voting call_errors=10%", 3, "thinking=10s");
}
