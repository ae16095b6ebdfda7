//! No default decides a comparison.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use sampling::size;

use crate::driver::Desk;
use crate::trials::rows;

/// The screen of a command that passes, in one line.
fn screen(line: &str, code: i32) -> String {
    let desk = Desk::new(&format!("fair-{:x}", sim_core::digest::Digest::of(&line)));
    let said = desk.says(&format!("{line} --no-figures --no-extra-runs"), code, "");
    Vec::from_iter(said.out.split_whitespace()).join(" ")
}

#[test]
fn timeouts_allow_for_the_time_to_send() {
    let load = "nodes=4 payload=100kB uplink=10Mbit rate=2/s seeds=0..3";
    let text = screen(&format!("viewstamped-replication multi-paxos raft tendermint {load}"), 0);
    assert!(text.contains("liveness held in all 12 runs"), "{text}");
}

#[test]
fn the_tail_of_the_latency_leaves_out_each_first_request() {
    let desk = Desk::new("fair-tail");
    desk.says("raft nodes=3,5 latency=20ms seeds=3 --no-figures", 0, "PASS");
    for run in rows(&desk.text("results/latest/runs.csv")) {
        let millis = crate::trials::number(&run, "decide_p99_ms");
        assert!((80.0..90.0).contains(&millis), "{millis}");
    }
}

#[test]
fn a_side_that_can_lose_writes_is_no_tie() {
    for sides in ["kafka acks=1,all", "patroni synchronous_mode=off,on"] {
        let text = screen(&format!("compare {sides} crash=leader rpo<1h seeds=6"), 0);
        assert!(text.contains("last writes lost") && text.contains("no loss"), "{text}");
        assert!(text.contains("can lose writes") && !text.contains("a tie"), "{text}");
    }
}

#[test]
fn many_sides_get_one_order() {
    let sides = "hotstuff pbft minimmit jolteon nodes=6 latency=50ms rate=20/s";
    let text = screen(&format!("compare {sides} seeds=6"), 0);
    let order = ["minimmit", "pbft", "jolteon", "hotstuff"];
    let places = order.map(|side| text.find(&format!(" ms with {side}")).expect(side));
    assert!(places.is_sorted() && !text.contains("no significant difference"), "{text}");
}

#[test]
fn a_named_metric_has_figures_even_with_few_seeds() {
    let text = screen("compare raft pbft seeds=4 --metric latency_p99", 0);
    assert!(text.contains(" ms with raft") && text.contains("Too few runs"), "{text}");
}

/// Ng, Haridi and Carbone, "Omni-Paxos" (EuroSys 2023), section 7.2.
#[test]
fn a_constrained_election_stalls_raft_and_not_multi_paxos() {
    let desk = Desk::new("fair-constrained");
    let fault = "partition shape=constrained-election at=3s for=10s nodes=5 rate=20/s seeds=3";
    for (side, recovers) in [("raft pre_vote=true check_quorum=true", false), ("multi-paxos", true)]
    {
        desk.says(&format!("{side} {fault} --no-figures"), 0, "PASS");
        for run in rows(&desk.text("results/latest/runs.csv")) {
            let outage = crate::trials::number(&run, "unavailable_ms");
            assert_eq!(outage < 9_000.0, recovers, "{side}: {outage}");
        }
    }
}

const SIDES: [&str; 10] = [
    "raft",
    "pbft",
    "hotstuff",
    "jolteon",
    "simplex",
    "tendermint",
    "mysticeti",
    "raft-kv",
    "quorum-store",
    "etcd",
];

const WORDS: [&str; 4] = ["crash=n1", "partition=n0 for=2s", "payload=1kB", "loss=2%"];

/// The hashes of the runs of the first two sides of a comparison.
fn hashes(sides: &[&str], words: &str) -> Vec<String> {
    let line = format!("{} nodes=4 {words} seeds=1", sides.join(" "));
    let desk = Desk::new(&format!("fair-{:x}", sim_core::digest::Digest::of(&line)));
    desk.says(&format!("{line} --no-fail --no-extra-runs --no-figures"), 0, "");
    let runs = rows(&desk.text("results/latest/runs.csv"));
    let of = |side: &&str| runs.iter().find(|run| run["identity"] == **side).expect("a run");
    Vec::from_iter(sides[..2].iter().map(|side| of(side)["trace_hash"].clone()))
}

proptest! {
    #![proptest_config(Config {
        cases: size(6, 60),
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..Config::default()
    })]

    #[test]
    fn a_further_side_changes_no_run_of_the_others(
        sides in prop::sample::subsequence(&SIDES[..], 3).prop_shuffle(),
        words in prop::sample::select(&WORDS[..]),
    ) {
        prop_assert_eq!(hashes(&sides[..2], words), hashes(&sides, words), "{:?} {}", sides, words);
    }
}
