//! Mechanisms that users mean by a name: contacts of gossip, timestamps, timeouts of steps and thrifty quorums.

use scenarios::scenario::of_text;
use sim_core::outcome::{Measure, Outcome, Verdict};

use crate::driver::Desk;

fn run(text: &str, seed: u64) -> Outcome {
    let scenario = of_text("mechanism.toml", text).unwrap_or_else(|error| panic!("{error}"));
    let outcome = scenario.points[0].simulation.run(seed);
    assert_eq!(outcome.verdict, Verdict::Pass, "{}\n{text}", outcome.reason);
    outcome
}

fn gauge(outcome: &Outcome, name: &str) -> f64 {
    match outcome.gauges.iter().find(|it| it.metric.name == name).map(|it| it.measure) {
        Some(Measure::Value(value)) => value,
        other => panic!("{name} is {other:?}"),
    }
}

/// The latency at this share of the sorted latencies, in milliseconds.
fn latency(outcome: &Outcome, percent: usize) -> f64 {
    let mut all: Vec<_> = outcome.latencies.iter().map(|it| it.lasted).collect();
    all.sort();
    all[(all.len() - 1) * percent / 100].as_millis_f64()
}

fn gossip(keys: &str) -> String {
    format!(
        "latency = \"10ms\"\nprotocol = {{ kind = \"gossip\", contact = \"push\", interest = \"once\", {keys} }}"
    )
}

#[test]
fn gossip_to_all_peers_misses_nobody() {
    let graphs = [
        "nodes = 3, fanout = 2",
        "nodes = 6, fanout = 64",
        "nodes = 12, fanout = 2, topology = \"ring\", degree = 2, period = \"10ms\"",
        "nodes = 30, fanout = 9, topology = \"small-world\", rewired = \"50%\"",
    ];
    for keys in graphs {
        for seed in 0..8 {
            let outcome = run(&format!("defaults = 8\n{}", gossip(keys)), seed);
            assert!(gauge(&outcome, "residue_ratio") <= 0.0, "{keys}, seed {seed}");
        }
    }
}

#[test]
fn forwarding_on_receipt_takes_a_delay_a_hop() {
    let desk = Desk::new("on_receipt");
    // Both halves of the ring are reached with one copy a hop only if none goes back to its sender.
    let ring =
        gossip("nodes = 21, fanout = 2, topology = \"ring\", degree = 2, forward = \"on-receipt\"");
    let expect = "\nexpect = { informed_99_ms = \"max < 101ms\", residue_ratio = \"max <= 0\" }";
    desk.put("ring.toml", format!("sync = \"0ms\"\nseeds = \"0..3\"\n{ring}{expect}"));
    desk.synod(&["test", "ring.toml"]).exits(0);
    desk.synod(&["test", "ring.toml", "--set", "protocol.forward=next-round"]).exits(12);
    desk.says("gossip forward=on-receipt contact=pull", 3, "needs contact = \"push\"");
    desk.says("gossip seeds=0..1", 0, "a round every 100 ms");
}

#[test]
fn slow_wall_clock_loses_a_later_write() {
    let desk = Desk::new("timestamps");
    let phone = r#"
        protocol = { kind = "crdt", type = "lww-register" }
        nodes = 2
        fault = [{ kind = "clock-step", target = "n1", by = "-1h", at = "0s" }]
        workload.operations = [
          { at = "1s", node = "n0", do = "write", value = 111 },
          { at = "3s", node = "n1", do = "write", value = 222 },
        ]
    "#;
    desk.put("phone.toml", phone);
    desk.says("run phone.toml", 0, "hybrid timestamps");
    for (timestamps, value) in [("hybrid", 222), ("wall-clock", 111)] {
        let text = phone.replace(
            "\" }\n        nodes",
            &format!("\", timestamps = \"{timestamps}\" }}\nnodes"),
        );
        let scenario = of_text("phone.toml", &text).expect("a scenario");
        let (outcome, trace) = scenario.points[0].simulation.trace(0);
        assert_eq!(outcome.verdict, Verdict::Pass);
        let last = trace.steps.iter().rev().find(|step| step.text().contains("Latest("));
        let shown = &last.expect("a value is shown").text();
        assert!(shown.contains(&format!("Some({value})")), "{timestamps}: {shown}");
    }
}

#[test]
fn wall_clock_registers_converge_when_clocks_step_back() {
    for sync in ["state", "delta", "operation"] {
        let text = format!(
            "protocol = {{ kind = \"crdt\", type = \"lww-register\", timestamps = \"wall-clock\", sync = \"{sync}\" }}\n\
             fault = [{{ kind = \"clock-step\", target = \"all\", by = \"-1s\", at = \"2s\" }}]"
        );
        run(&text, 0);
    }
}

/// With CometBFT's defaults, a dead proposer costs `timeout_propose` and `timeout_precommit`.
#[test]
fn dead_proposer_costs_two_timeouts() {
    for (keys, millis) in [("", 4_000.0), (", timeout_propose = \"500ms\"", 1_500.0)] {
        let text = format!(
            "protocol = {{ kind = \"tendermint\", like = \"cometbft\", flush_throttle = \"0s\", gossip_sleep = \"0s\"{keys} }}\nnodes = 4\nduration = \"60s\"\n\
             fault = [{{ kind = \"crash\", target = \"n1\", at = \"0s\", permanent = true }}]\n\
             workload = {{ requests = 1, clients = 1, think = \"0s\", start = \"0s\", timeout = \"20s\" }}"
        );
        let found = latency(&run(&text, 0), 100);
        assert!((millis..millis + 100.0).contains(&found), "{keys}: {found}");
    }
}

#[test]
fn thrifty_epaxos_asks_the_nearest() {
    let [all, thrifty] = [false, true].map(|thrifty| {
        let text = format!(
            "protocol = {{ kind = \"epaxos\", thrifty = {thrifty} }}\nkeys = 16384\nrate = \"20/s\"\n\
             regions = [\"washington\", \"tokyo\", \"toronto\", \"sydney\", \"dallas\"]\nworkload.until = \"10s\""
        );
        run(&text, 1)
    });
    let medians = [latency(&all, 50), latency(&thrifty, 50)];
    assert!(medians[1] < 1.1 * medians[0], "{medians:?}");
    assert!(thrifty.events < all.events);
}
