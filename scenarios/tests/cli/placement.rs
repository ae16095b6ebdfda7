//! A partition treats a client as it treats the place where that client stands.

use sampling::{is_whole_range, size};

use crate::clusters::sample;
use crate::driver::Desk;

const QUICK: &str = "seeds=0..3 --no-figures --no-extra-runs";
const CLIENT_OUTAGE: &str = "client_outage_ms";

/// The screen of a command, in one line, and its `runs.csv`.
struct Ran {
    screen: String,
    table: String,
}

impl Ran {
    #[track_caller]
    fn of(line: &str, code: i32) -> Self {
        let desk = Desk::new(&format!("placement-{:x}", sim_core::digest::Digest::of(&line)));
        let said = desk.says(&format!("{line} -o out {QUICK}"), code, "");
        let screen = said.out.split_whitespace().collect::<Vec<_>>().join(" ");
        Self { screen, table: desk.text("out/latest/runs.csv") }
    }

    #[track_caller]
    fn says(&self, words: &str) -> &Self {
        assert!(self.screen.contains(words), "no `{words}` in: {}", self.screen);
        self
    }

    #[track_caller]
    fn has(&self, metric: &str, least: f64, most: f64) -> &Self {
        let values = sample(&self.table, metric);
        let are_within = values.iter().all(|value| (least..=most).contains(value));
        assert!(values.len() == 3 && are_within, "{metric}: {values:?}");
        self
    }

    #[track_caller]
    fn lacks(&self, metric: &str) -> &Self {
        assert!(sample(&self.table, metric).is_empty(), "{metric} was measured");
        self
    }
}

#[test]
fn both_sides_of_a_quorum_store_have_clients() {
    let line = "cassandra nodes=3 partition=n0 for=20s rate=60/s stale_reads_ratio<5%";
    Ran::of(line, 12).says("clients beside the nodes").has("stale_reads_ratio", 0.1, 0.5);
    Ran::of(&format!("{line} client_placement=larger-side"), 0).lacks(CLIENT_OUTAGE);
}

#[test]
fn a_client_without_a_quorum_misses_a_limit_on_the_outage() {
    Ran::of("cassandra driver=plain peer_timeout=0s nodes=3 consistency=quorum partition=n0 for=20s outage<2s", 12)
        .says("that were cut off were not served for")
        .has("unavailable_ms", 0.0, 600.0)
        .has(CLIENT_OUTAGE, 19_900.0, 21_500.0);
}

#[test]
fn neither_patience_nor_reads_hide_the_outage_of_a_client() {
    for line in sampling::sample(
        1,
        [
            "cassandra nodes=3 R=1 W=2 rate=60/s",
            "etcd nodes=3 client_placement=beside-nodes timeout=20s",
            "cassandra nodes=3 R=2 W=2 timeout=20s",
        ],
    ) {
        Ran::of(&format!("{line} partition=n2 for=14s outage<2s"), 12).has(
            CLIENT_OUTAGE,
            13_000.0,
            // TCP retransmits after 26 s.
            27_500.0,
        );
    }
}

#[test]
fn the_last_reads_are_made_after_a_lasting_partition() {
    let desk = Desk::new("placement-lasting");
    let line = "cassandra nodes=3 consistency=quorum partition=n0 seeds=0..8 --no-figures";
    desk.says(line, 0, "held in all 8 runs");
}

#[test]
fn the_key_places_the_clients_of_every_kind_of_service() {
    for protocol in
        sampling::sample(1, ["raft", "raft-kv", "multi-paxos", "abd", "pbft nodes=4", "epaxos"])
    {
        let line = format!("{protocol} rate=20/s partition=n1 for=10s client_placement");
        Ran::of(&format!("{line}=n1"), 0).has("unavailable_ms", 9_500.0, 13_000.0);
        Ran::of(&format!("{line}=beside-nodes"), 0).has(CLIENT_OUTAGE, 9_000.0, 13_000.0);
        Ran::of(&format!("{line}=[n0,n2]"), 0).has(CLIENT_OUTAGE, 0.0, 4_000.0);
    }
}

#[test]
fn clients_outside_the_cluster_reach_the_smaller_side() {
    // A read of all copies needs n0, which only such clients reach.
    let line = "quorum-store nodes=3 R=3 W=3 partition=n0 for=10s client_placement";
    Ran::of(&format!("{line}=both-sides"), 0).has("unavailable_ms", 0.0, 100.0);
    Ran::of(&format!("{line}=larger-side"), 0).has("unavailable_ms", 9_900.0, 11_000.0);
}

#[test]
fn a_link_that_is_cut_for_a_node_is_cut_for_its_client() {
    let line = "quorum-store nodes=3 R=3 W=3 cut=n0:n1 for=10s client_placement";
    Ran::of(&format!("{line}=n0"), 0).has(CLIENT_OUTAGE, 9_900.0, 11_000.0);
    Ran::of(&format!("{line}=n2"), 0).has(CLIENT_OUTAGE, 0.0, 100.0);
}

#[test]
fn clients_in_one_region_have_its_latency_and_its_fate() {
    let line = "raft regions=a,b,c round_trip=100ms first_leader=n0 rate=20/s client_placement";
    Ran::of(&format!("{line}=a"), 0).has("decide_p50_ms", 100.0, 130.0).lacks("decide_p50_b_ms");
    Ran::of(&format!("{line}=b"), 0).has("decide_p50_b_ms", 200.0, 230.0);

    let cut = "partition=c for=10s outage<5s";
    Ran::of(&format!("{line}=[a,b] {cut}"), 0).says("Limit met");
    Ran::of(&format!("{line}=[a,c] {cut}"), 12).says("lients in c were not served for").has(
        "outage_c_ms",
        9_500.0,
        13_000.0,
    );
}

#[test]
fn an_agent_that_is_cut_off_stops_working() {
    let team = "agents=lead,coder,tester thinking=10s partition=tester at=30s for=5m crash=none";
    Ran::of(&format!("raft-manager {team}"), 0)
        .says("each agent sends from its own node")
        .says("at some agents")
        .has(CLIENT_OUTAGE, 289_000.0, 302_000.0);
    // Where the agents take turns, all wait for the one that is cut off.
    Ran::of(&format!("raft-manager {team} clients=1"), 0).has(
        "unavailable_ms",
        269_000.0,
        302_000.0,
    );

    let split =
        "agents=ann,bob,cat,dan,eve thinking=10s W=2 R=2 partition=[dan,eve] for=2m crash=none";
    Ran::of(&format!("quorum-manager {split}"), 0).has("stale_reads_ratio", 0.05, 0.5);
}

#[test]
fn every_partition_says_where_the_clients_are() {
    for (line, words) in sampling::sample(
        2,
        [
            ("raft partition=n0", "clients on the larger side"),
            ("raft cut=n0:n1", "clients reach all nodes"),
            (
                "raft regions=a,b,c round_trip=2ms partition=a",
                "larger side unless their region is cut off",
            ),
            ("kafka partition=n0", "clients reach both sides"),
            ("riak partition=n4 clients=3", "no client beside 2 of 5 nodes"),
            ("crdt partition=n0", "clients stay at their nodes"),
        ],
    ) {
        Ran::of(&format!("{line} for=1s"), 0).says(words);
    }
}

#[test]
fn compared_sides_have_their_clients_in_the_same_places() {
    let desk = Desk::new("placement-compared");
    let line = "compare cassandra raft-kv nodes=3 partition=n0 for=10s";
    let quick = size("seeds=0..1", QUICK);
    desk.says(&format!("{line} {quick}"), 0, "clients beside the nodes");
    if !is_whole_range() {
        return;
    }

    // Only Raft needs a majority, so only its client beside n0 waits for the end of the partition.
    let said = desk.says(&format!("{line} {QUICK}"), 0, "Outage of any client: none");
    let (_, of_raft) = said.out.split_once("with cassandra, ").expect("the answer");
    let seconds: f64 = of_raft.split(" s ").next().and_then(|it| it.parse().ok()).expect("seconds");
    assert!((9.5..11.0).contains(&seconds), "{}", said.out);
}

#[test]
fn a_stored_run_keeps_its_clients() {
    let desk = Desk::new("placement-stored");
    let line = "quorum-store nodes=3 R=1 W=1 partition=n0 for=2s";
    desk.says(&format!("{line} client_placement=larger-side -o old {QUICK}"), 0, "");
    let resolved = desk.text("old/latest/scenario.resolved.toml");
    let without_key = resolved.replace("client_placement = \"larger-side\"\n", "");
    assert_ne!(resolved, without_key);

    desk.put("stored.toml", &without_key);
    desk.says("sweep stored.toml -o new --no-figures --no-extra-runs", 0, "");
    let [old, new] = ["old", "new"].map(|it| desk.text(&format!("{it}/latest/runs.csv")));
    assert_eq!(sample(&old, "msgs_count"), sample(&new, "msgs_count"));
}

#[test]
fn a_case_that_an_earlier_release_kept_keeps_its_clients() {
    let desk = Desk::new("placement-kept");
    let case = "protocol = 'quorum-store'\nnodes = 3\nduration = '9s'\n[[fault]]\nkind = 'partition'\ntarget = 'n0'\nfor = '1s'\n";
    for (version, rule) in [("0.1.6", "larger-side"), ("0.1.7", "beside-nodes")] {
        desk.put("kept.toml", format!("# Shrunk from store, seed 1 (synod {version}).\n{case}"));
        desk.says("explain kept.toml", 0, &format!("workload.client_placement = \"{rule}\""));
    }
}

#[test]
fn a_place_that_does_not_exist_is_refused() {
    let desk = Desk::new("placement-refused");
    for (value, words) in [
        ("paris", "`paris` is no place"),
        ("n7", "`n7` is no place"),
        ("[n0,n1] clients=1", "2 places need at least clients = 2"),
    ] {
        desk.says(&format!("raft nodes=3 client_placement={value}"), 3, words);
    }
}
