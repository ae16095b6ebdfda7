//! A built-in example gives way to its mechanism, or to `adapt` and `example`; the result names what was dropped.

use sampling::sample;
use serde_json::Value as Json;

use crate::driver::Desk;

fn json(desk: &Desk, line: &str) -> Json {
    let said = desk.synod(&Vec::from_iter(line.split(' ').chain(["--format", "json"])));
    serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{line}\n{said:?}"))
}

/// The settings that a document calls dropped, each once.
fn dropped(document: &Json) -> String {
    let all = document["dropped"].as_array().expect("a list").iter();
    let mut names = Vec::from_iter(all.map(|it| it["setting"].as_str().expect("a name")));
    names.dedup();
    names.join(" ")
}

#[test]
fn limits_of_an_example_fail_on_a_worse_network() {
    let desk = Desk::new("example-limits");
    for line in sample(
        2,
        [
            "test spreading-updates --set network.loss=80%",
            "test spreading-updates loss=80%",
            "test spreading-updates agents=30 loss=80%",
            "sweep spreading-updates --over network.loss=80% --no-figures",
            "spreading-updates loss=80% --no-figures",
        ],
    ) {
        desk.says(&format!("{line} --seeds 0..40"), 12, "600 ms");
    }
    desk.says("test spreading-updates loss=80% example=false --seeds 0..10", 0, "dropped");
}

#[test]
fn only_what_is_asked_for_is_dropped() {
    let desk = Desk::new("example-words");
    // The example allows the failures of a row that this file does not have.
    let rows = "[matrix]\n'protocol.write_quorum' = [3, 4]\n";
    desk.put("rows.toml", format!("extends = 'roles/quorum-manager'\nexample = false\n{rows}"));
    for (line, points, names) in sample(
        4,
        [
            ("rows.toml", 4, "title liveness_timeout workload.writers"),
            ("approval-with-veto loss=1%", 2, ""),
            ("approval-with-veto agents=ann,bob,cy adapt=[agents,expectations]", 2, "title expect"),
            ("approval-with-veto thinking=2s adapt=[times,expectations]", 2, "title expect"),
            (
                "approval-with-veto options=merge,block adapt=[agents,expectations]",
                2,
                "title expect workload.default",
            ),
            (
                "approval-with-veto agents=5 example=false",
                1,
                "title matrix.workload.opinions expect",
            ),
            ("approval-with-veto agents=5 example=true", 2, ""),
            (
                "feature-flag crash=n0 adapt=[faults,expectations]",
                2,
                "title duration fault loss expect",
            ),
            // The mechanism has nothing to drop.
            ("approval-with-veto agents=3 tokens=500", 1, ""),
            ("feature-flag crash=n0", 1, ""),
            ("code-review rule=copeland,borda", 4, "expect"),
            ("sweep code-review --over protocol.rule=borda,score", 4, "expect"),
            ("raft-manager nodes=3", 1, ""),
            ("spreading-updates latency=5ms", 1, ""),
            ("spreading-updates latency=5ms adapt=[times]", 1, "title duration"),
            ("spreading-updates agents=10 example=false", 1, "title duration fault expect"),
            ("spreading-updates --set protocol.nodes=10", 1, ""),
            ("long-tool-call lease=15m", 1, ""),
        ],
    ) {
        let manifest = json(&desk, &format!("{line} --seeds 0..1 --no-figures --no-extra-runs"));
        assert_eq!(dropped(&manifest), names, "{line}");
        assert_eq!(manifest["scenarios"][0]["points"], points, "{line}");
    }
}

#[test]
fn a_test_keeps_rows_and_faults_and_reports_the_rest() {
    let desk = Desk::new("example-tests");
    let test = |words: &str| {
        json(&desk, &format!("test {words} --seeds 0..1 --junit out.xml"))["scenarios"][0].take()
    };
    let kept = test("feature-flag agents=7 thinking=1s");
    assert_eq!((dropped(&kept).as_str(), &kept["points"]), ("title duration", &2.into()));
    assert!(kept["cases"].to_string().contains("quorum_of_electorate holds"), "{kept}");

    assert_eq!(dropped(&test("spreading-updates example=false")), "title duration fault expect");
    let junit = desk.text("out.xml");
    let is_named = |it: &str| it.contains("name=\"dropped\"") && it.contains("p90 &lt;= 600ms");
    assert!(junit.lines().any(is_named), "{junit}");

    desk.says("test code-review --set protocol.nodes=3", 3, "example=false fits the example");
}

#[test]
fn timeout_of_heartbeat_is_the_detectors_and_its_path_the_clients() {
    let desk = Desk::new("example-heartbeat");
    let said = desk.says("heartbeat timeout=500ms", 3, "`period`");
    assert!(said.err.contains("`workload.timeout`"), "{}", said.err);
    for (word, timeouts) in [("timeout=7s", [true, false]), ("workload.timeout=7s", [false, true])]
    {
        let out = desk.says(&format!("explain heartbeat {word}"), 0, "").out;
        let is_set = |section| out.contains(&format!("{section}.timeout = \"7s\""));
        assert_eq!(["protocol", "workload"].map(is_set), timeouts, "{word}");
    }
}

#[test]
fn only_plain_words_outside_a_test_drop_an_expected_failure() {
    let desk = Desk::new("example-failure");
    for (line, is_kept) in [
        ("test paused-worker --set fault=[]", true),
        ("test paused-worker faults=none", true),
        ("sweep paused-worker --set fault=[] --no-figures", true),
        ("test paused-worker faults=none expect_failure=false", false),
        ("paused-worker faults=none --no-figures", false),
    ] {
        let said = desk.synod(&Vec::from_iter(line.split(' ').chain(["--seeds", "0..4"])));
        assert_eq!(said.code, if is_kept { 10 } else { 0 }, "{line}: {said:?}");
    }
}
