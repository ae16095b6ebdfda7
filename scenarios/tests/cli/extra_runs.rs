//! Extra runs: settings that made no difference, and the defaults that decide an answer.

use sampling::{is_whole_range, sample};
use serde_json::Value as Json;

use crate::driver::{Desk, Said};

/// A short outage, whose runs are cheap.
const CRASH: &str = "raft nodes=3 crash=leader at=1500ms workload.until=2500ms seeds=0..10";

fn ask(desk: &Desk, line: &str) -> Said {
    desk.synod(&line.split(' ').collect::<Vec<_>>()).exits(0)
}

fn json(desk: &Desk, line: &str) -> Json {
    serde_json::from_str(&ask(desk, &format!("{line} --format json")).out).expect("JSON")
}

#[test]
fn setting_without_effect_is_reported() {
    let desk = Desk::new("no-difference").verbatim();
    // No batch of this light load has 50 requests.
    let words = "nodes=3 rate=10/s workload.until=2s";
    for (line, part) in sample(
        1,
        [
            (format!("raft {words} batch=50 seeds=0..3"), "batch=50 made no difference in 3 runs"),
            (
                format!("raft {words} batch=50,70 seeds=0..3"),
                "batch=50,70 made no difference in 6 runs",
            ),
            (format!("run raft {words} batch=50"), "batch=50 made no difference in 1 run."),
            (format!("compare raft multi-paxos {words} batch=50 seeds=0..2"), "batch=50 made no"),
        ],
    ) {
        let said = desk.says(&line, 0, part);
        assert_eq!(said.out.matches("no difference").count(), 1, "{}", said.out);
    }
    for line in sample(
        2,
        [
            format!("raft {words} batch=100 seeds=0..3 --no-figures"),
            format!("raft {words} heartbeat=50ms,20ms seeds=0..3 --no-figures"),
            format!("raft {words} batch=50 seeds=0..3 --no-figures --no-extra-runs"),
            format!("raft {words} batch=50 seeds=0..3 --shard 1/2"),
            format!("test raft {words} batch=50 seeds=0..3"),
            // Only the contents of its messages and the decision differ.
            "voting opinions=no,no,no,no,no seeds=0..3 --no-figures".to_owned(),
        ],
    ) {
        assert!(!ask(&desk, &line).out.contains("no difference"), "{line}");
    }
}

#[test]
fn deciding_default_is_named_and_drawn() {
    let desk = Desk::new("deciding-default").verbatim();
    let said = desk.says(&format!("{CRASH} -j1"), 0, "Outage follows the client timeout (500 ms):");
    assert!(said.out.contains("load 100/s"), "{}", said.out);
    let page = desk.text("results/latest/report.html");
    assert!(page.contains("Which defaults decide the answer?") && page.contains("at 250 ms"));

    if !is_whole_range() {
        return;
    }
    let tables = || ["runs.csv", "points.csv"].map(|it| desk.text(&format!("results/latest/{it}")));
    let with_extra_runs = tables();
    assert_eq!(ask(&desk, &format!("{CRASH} -j3")).out, said.out);
    std::fs::remove_dir_all(desk.path("results")).expect("the results");
    let without = ask(&desk, &format!("{CRASH} --no-extra-runs")).out;
    assert!(!without.contains("follows") && !without.contains("no fault"), "{without}");
    assert_eq!(tables(), with_extra_runs);
}

#[test]
fn reported_figure_is_that_of_a_sweep() {
    let desk = Desk::new("deciding-figure").verbatim();
    let line = "gossip nodes=10 seeds=0..11 --no-figures";
    assert!(json(&desk, line).get("extra_runs").is_none());
    let found = json(&desk, &format!("{line} --all-extra-runs"));
    let deciding = &found["extra_runs"]["defaults"]["deciding"][0];
    assert_eq!(deciding["setting"], "protocol.period", "{}", found["extra_runs"]);
    let change = &deciding["changes"][0];
    let period = change["value"].as_str().expect("a time").replace(' ', "");
    let typed = json(&desk, &format!("{line} period={period} --all-extra-runs"));
    assert_eq!(change["figures"][0], typed["conclusion"]["headline"]["value"]);
    // What the user has set is not varied.
    assert!(!typed["extra_runs"]["defaults"].to_string().contains("protocol.period"));
}

#[test]
fn reversal_of_a_ranking_is_reported() {
    let desk = Desk::new("reversal").verbatim();
    desk.put("fixed.toml", "protocol = { kind = \"gossip\", period = \"150ms\" }\nnodes = 20\n");
    desk.put("open.toml", "protocol = \"gossip\"\nnodes = 20\n");
    let line = "compare open.toml fixed.toml seeds=0..30";
    desk.says(line, 0, "The ranking in time to reach 99 % reverses with period (100 ms): fixed");
    desk.put("fixed.toml", "protocol = { kind = \"gossip\", period = \"1s\" }\nnodes = 20\n");
    assert!(!desk.says(line, 0, "open").out.contains("reverses"));
}
