//! Whether a verdict is what a reader would conclude: cases in which an excuse once passed for a promise kept.

use crate::driver::Desk;

/// What happens, the exit code of ten runs, and the scenario.
const CASES: &[(&str, i32, &str)] = &[
    (
        "nobody is left",
        11,
        r##"horizon = "14s"
liveness_timeout = "4s"
budget = 5
protocol = { kind = "raft", nodes = 5 }
workload.rate = "5/s"
[[fault]]
kind = "crash"
target = "all"
at = "500ms"
permanent = true
"##,
    ),
    (
        "all disks are replaced after the last answer",
        10,
        r##"horizon = "30s"
budget = 3
protocol = { kind = "multi-paxos", nodes = 3 }
[[fault]]
kind = "wipe"
at = "10s"
target = "all"
restart_after = "1s"
[workload]
operations = [
  { at = "2s", do = "request" },
  # { at = "20s", do = "request" },
]
[[expect]]
property = "durability"
"##,
    ),
    (
        "a replica comes back empty and hears nothing",
        11,
        r##"horizon = "30s"
budget = 3
protocol = { kind = "crdt", type = "or-map", nodes = 3 }
[[fault]]
kind = "wipe"
at = "10s"
target = "all"
restart_after = "1s"
[workload]
operations = [{ at = "1s", node = "n0", do = "put", key = "a", value = 1 }]
"##,
    ),
    (
        "clients leave after they waited in vain",
        11,
        r##"horizon = "60s"
budget = 5
protocol = { kind = "raft", nodes = 5 }
[[fault]]
kind = "partition"
at = "1s"
groups = [["n0", "n1"], ["n2", "n3"]]
[[fault]]
kind = "client-crash"
at = "40s"
clients = 5
[workload]
clients = 5
rate = "10/s"
"##,
    ),
    (
        "replicas never talk",
        11,
        r##"horizon = "60s"
liveness_timeout = "10s"
protocol = { kind = "anti-entropy", nodes = 3, period = "1h" }
[workload]
rate = "20/s"
until = "60s"                # with "20s": ✗ convergence, in all runs
[[expect]]
property = "convergence"
"##,
    ),
    (
        "writers go on until the end",
        10,
        r##"horizon = "60s"
allow_unsafe = true
protocol = { kind = "quorum-store", nodes = 3, versions = "counter", claim = "no-lost-update" }
[workload]
keys = 1
until = "60s"                # with "10s": ✗ no_lost_update, in 9 of 10 runs
[[expect]]
property = "no_lost_update"
"##,
    ),
    (
        "the only copy is destroyed",
        10,
        r##"horizon = "60s"
liveness_timeout = "10s"
budget = 1
protocol = { kind = "quorum-store", nodes = 3, read_quorum = 3, write_quorum = 1 }
[[fault]]
kind = "loss"
at = "500ms"
for = "2s"
probability = "100%"
to = ["n1", "n2"]
[[fault]]
kind = "wipe"
at = "2s"
target = "n0"                # with restart_after = "1s": ✗ no_lost_update, in all runs
[workload]
operations = [{ at = "1s", do = "put", key = 0 }]
[[expect]]
property = "no_lost_update"
"##,
    ),
    (
        "copies differ, and updates are lost",
        10,
        r##"horizon = "60s"
allow_unsafe = true
protocol = { kind = "quorum-store", nodes = 3, versions = "counter", claim = "no-lost-update", anti_entropy = "0s", read_repair = "never" }
[[fault]]
kind = "loss"
at = "9s"
for = "3s"
probability = "100%"
to = "n2"
[workload]
keys = 1
until = "10s"
reads = "50%"
[[expect]]
property = "no_lost_update"
"##,
    ),
    (
        "an expectation waives only what it names",
        11,
        r##"horizon = "60s"
budget = 3
protocol = { kind = "raft", nodes = 5 }
[[fault]]
kind = "partition"
at = "2s"
groups = [["n0", "n1"], ["n2", "n3"]]
[workload]
rate = "10/s"
[[expect]]
verdict = "unsafe"
max = "0%"
"##,
    ),
    (
        "most runs end before anybody could tell",
        20,
        r##"horizon = "20s"
liveness_timeout = "10s"
protocol = { kind = "raft", nodes = 5 }
[[fault]]
kind = "crash"
at = "2s"
target = "n4"
restart_after = "1s"
[[fault]]
kind = "partition"
at = "15s"
chance = "90%"
groups = [["n0", "n1"], ["n2", "n3"]]
[workload]
rate = "10/s"
[[expect]]
metric = "unavailable_ms"
stat = "min"
min = "0s"
[[expect]]
verdict = "stalled"
max = "0%"
"##,
    ),
    (
        "liveness is not checked",
        20,
        r##"horizon = "60s"
gst = "never"
budget = 5
protocol = { kind = "raft", nodes = 5 }
[[fault]]
kind = "partition"
at = "2s"
groups = [["n0", "n1"], ["n2", "n3"]]
[workload]
rate = "10/s"
[[expect]]
property = "termination"
"##,
    ),
    (
        "a new disk excuses no later stall",
        11,
        r##"horizon = "60s"
liveness_timeout = "10s"
budget = 5
protocol = { kind = "abd", nodes = 5 }
[[fault]]
kind = "wipe"
at = "5s"
target = "n4"
restart_after = "100ms"
[[fault]]
kind = "partition"
at = "10s"
groups = [["n0", "n1"], ["n2", "n3"]]
[workload]
rate = "10/s"
"##,
    ),
    (
        "a fault that was not drawn says nothing of a run",
        0,
        r##"horizon = "20s"
protocol = { kind = "raft", nodes = 5 }
[[fault]]
kind = "crash"
at = "5s"
chance = "50%"
target = "leader"
restart_after = "2s"
[workload]
rate = "10/s"
"##,
    ),
    (
        "what came after the first violation is not known",
        10,
        r##"horizon = "40s"
budget = 3
[protocol]
kind = "raft"
nodes = 3
[[fault]]
at = "5s"
kind = "wipe"
target = "n1"
restart_after = "100ms"
[[fault]]
at = "12s"
for = "5s"
kind = "partition"
groups = [["n2"]]
[[fault]]
at = "16900ms"
kind = "wipe"
target = "n1"
restart_after = "100ms"
[[fault]]
at = "16900ms"
kind = "crash"
target = "n0"
restart_after = "5s"
[workload]
rate = "20/s"
[[expect]]
property = "durability"
[[expect]]
property = "agreement"
"##,
    ),
    (
        "an entry that is gone everywhere has converged",
        0,
        r##"horizon = "60s"
liveness_timeout = "30s"
[protocol]
kind = "anti-entropy"
nodes = 3
period = "500ms"
collect = "age"
collect_after = "5s"
[[fault]]
at = "500ms"
for = "20s"
kind = "partition"
groups = [["n0"]]
[workload]
operations = [
  { at = "1s", node = "n1", do = "put", key = "a" },
  { at = "3s", node = "n1", do = "remove", key = "a" },
]
[[expect]]
property = "convergence"
[[expect]]
property = "no_resurrection"
"##,
    ),
    (
        "a property that is not promised is checked when asked for",
        10,
        r##"horizon = "20s"
protocol = { kind = "quorum-store", nodes = 3, versions = "counter" }
[workload]
operations = [
  { at = "1s", client = 0, do = "put", key = "MEMORY.md" },
  { at = "1s", client = 1, do = "put", key = "MEMORY.md" },
  { at = "5s", client = 0, do = "get", key = "MEMORY.md" },
  { at = "5s", client = 1, do = "get", key = "MEMORY.md" },
]
[[expect]]
property = "no_lost_update"
"##,
    ),
    (
        "a rumour that stops halfway covers nobody else",
        11,
        r##"horizon = "60s"
protocol = { kind = "gossip", nodes = 40, topology = "ring", degree = 2, hops = 3 }
sweep.seeds = "0..20"
[[expect]]
property = "coverage"
"##,
    ),
    (
        "old answers are answers",
        10,
        r##"horizon = "60s"
[protocol]
kind = "raft-kv"
nodes = 3
max_staleness = "30s"
clock_drift_bound = "1%"
heartbeat = "500ms"
election_timeout = "1500ms..3s"
[network]
latency = "300us..500us"
regions = ["east", "west"]
round_trip = [["east", "west", "65ms"]]
[workload]
rate = "20/s"
keys = 1
reads = "80%"
asks = "nearest"
[[expect]]
property = "linearizability"
"##,
    ),
    (
        "whoever reaches no server is owed nothing",
        0,
        r##"horizon = "60s"
liveness_timeout = "10s"
[protocol]
kind = "abd"
nodes = 3
[network]
latency = "1ms"
regions = ["eu", "us", "asia"]
round_trip = [["eu", "us", "20ms"], ["eu", "asia", "20ms"], ["us", "asia", "20ms"]]
[[fault]]
at = "10s"
kind = "partition"
groups = [["n2"]]
[workload]
rate = "10/s"
"##,
    ),
    (
        "a majority stands still",
        11,
        r##"horizon = "16s"
liveness_timeout = "4s"
budget = 5
protocol = { kind = "raft", nodes = 5 }
workload.rate = "10/s"
[[fault]]
kind = "pause"
target = ["n2", "n3", "n4"]
at = "4s"
permanent = true
"##,
    ),
    (
        "detectors err while messages are lost",
        20,
        r##"horizon = "300s"
protocol = { kind = "heartbeat", nodes = 4, period = "1s", timeout = "1200ms" }
[[fault]]
kind = "loss"
at = "1s"
probability = "50%"
[[expect]]
property = "accuracy"
[[expect]]
property = "views_agree"
"##,
    ),
    (
        "a breakdown is worth what the parties have without a bargain",
        12,
        r##"horizon = "60s"
protocol = { kind = "alternating-offers", nodes = 2 }
[[fault]]
kind = "loss"
at = "0s"
probability = "97%"
[workload]
pie = 100
[[expect]]
metric = "welfare_min_ratio"
stat = "p50"
min = 0.3
"##,
    ),
    (
        "a service never recovers from a pause",
        11,
        r##"horizon = "120s"
protocol = { kind = "server", nodes = 1, service = { dist = "exponential", mean = "3333us" } }
workload = { rate = "100/s", clients = 1, clients_at = "network", timeout = "1s", retry = "same" }
[[fault]]
at = "30s"
for = "10s"
kind = "pause"
target = "n0"
"##,
    ),
];

#[test]
#[ignore = "long: statistics over many runs"]
fn a_promise_is_kept_only_if_it_was_seen_to_be_kept() {
    let desk = Desk::new("judged");
    for (number, (what, code, text)) in CASES.iter().enumerate() {
        let name = format!("case-{number}.toml");
        desk.put(&name, text);
        // A run with thousands of open requests takes seconds.
        let seeds = if what.contains("never recovers") { "0..1" } else { "0..10" };
        let said =
            desk.synod(&["sweep", &name, "--seeds", seeds, "--no-figures", "--verify", "0%", "-q"]);
        assert_eq!(said.code, *code, "{what}:\n{text}\n{}{}", said.out, said.err);
    }
}

#[test]
fn evidence_names_the_options_of_the_scenario() {
    let said = Desk::new("judged-options").synod(&["run", "quorum/majority-of-the-reachable"]);
    assert!(said.out.contains("decided B (Vue)"), "{}", said.out);
}

const RAFT: &str = "protocol = { kind = \"raft\", nodes = 5 }";

#[test]
fn every_node_that_a_file_names_is_struck() {
    let desk = Desk::new("judged-targets");
    let crash = "[[fault]]\nkind = \"crash\"\ntarget = [\"n0\", \"n1\"]\nat = \"5s\"\n";
    desk.put("two.toml", format!("horizon = \"20s\"\n{RAFT}\n{crash}"));
    let said = desk.verbose(&["run", "two.toml"]);
    assert!(said.out.contains("crash {n0, n1}  2 nodes crashed"), "{}", said.out);
}

#[test]
fn a_value_in_a_file_ends_the_axis_that_it_inherits() {
    let desk = Desk::new("judged-axes");
    let axis = "[sweep]\nover.\"protocol.nodes\" = [3, 7]\n";
    desk.put("parent.toml", format!("horizon = \"5s\"\n{RAFT}\n{axis}"));
    desk.put("child.toml", "extends = \"parent.toml\"\n[protocol]\nnodes = 5\n");
    let said = desk.verbose(&["sweep", "child.toml", "--seeds", "0..2", "--no-figures"]);
    assert!(said.out.contains("1 point"), "{}", said.out);
    assert!(said.err.contains("ends the axis over `protocol.nodes`"), "{}", said.err);
}

/// Readers that do not write back show an old value after a new one.
#[test]
#[ignore = "long: the violation lies deep in the exploration"]
fn exploration_judges_a_property_that_is_expected_and_not_promised() {
    let desk = Desk::new("judged-explored");
    let text = r##"horizon = "10s"
allow_unsafe = true
protocol = { kind = "abd", nodes = 3, write_back = false, writers = "one" }
workload = { clients = 3, writers = 1, keys = 1 }
[[expect]]
property = "linearizability"
holds = false
"##;
    desk.put("abd.toml", text);
    let few = ["--requests", "3", "--timeouts", "0", "--crashes", "0", "--reorders", "0"];
    let said = desk.synod(&[&["explore", "abd.toml"], &few[..]].concat()).exits(10);
    assert!(said.out.contains("linearizability"), "{}", said.out);
}
