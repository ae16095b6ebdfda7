//! No request is ignored without a word, and no search runs without a bound.

use sampling::{is_whole_range, sample};
use serde_json::Value as Json;

use crate::driver::Desk;

const CURVE: &str = "protocol = 'raft'\nnodes = 3\ncurve = true\nuplink = '10Mbit'\npayload = '16kB'\nworkload.arrivals = 'even'\n";

fn peaks(curves: &Json) -> Vec<f64> {
    curves.as_array().expect("curves").iter().map(|it| it["peak_per_s"].as_f64().unwrap()).collect()
}

fn document(desk: &Desk, line: &str) -> Json {
    serde_json::from_str(&desk.says(&format!("{line} --format json"), 0, "").out).expect("JSON")
}

#[track_caller]
fn assert_near(found: &[f64], exact: &[f64]) {
    let is_near = |(found, exact): (&f64, &f64)| (found / exact - 1.0).abs() < 0.06;
    assert!(
        found.len() == exact.len() && found.iter().zip(exact).all(is_near),
        "{found:?} is not {exact:?}"
    );
}

#[test]
fn an_ignored_key_gets_a_note() {
    let desk = Desk::new("ignored-keys").verbatim();
    let text = "protocol = 'raft'\nnodes = 3\nrate = '5/s'\nseeds = '0..2'\nloss = '1%'\nanswer = 'It takes {latency}.'\n\
                expect.outage = 'max < 9s'\nchart = [{ y = 'latency' }]\n";
    desk.put("a.toml", text);
    for (line, note) in sample(
        3,
        [
            ("test a.toml", "test ignores `chart`;"),
            ("run a.toml", "run ignores `chart`;"),
            ("trace a.toml", "trace ignores `answer` and `chart`;"),
            ("compare a.toml sync=1ms,2ms --no-figures", "compare ignores `answer` and `chart`;"),
            ("fuzz a.toml --events 100", "fuzz ignores `answer` and `chart`;"),
            (
                "explore a.toml --events 0",
                "explore ignores `answer`, `chart`, `expect` and `network`;",
            ),
            (
                "frontier a.toml --over nodes=3 --over crashes=0 --seeds 0..1",
                "frontier ignores `answer`, `chart`, `expect` and `seeds`;",
            ),
            (
                "a.toml sweep.sides=loss --no-figures",
                "sweep ignores `sweep.sides`; `synod compare` uses it",
            ),
            ("run raft nodes=3 curve=true", "run ignores `curve`"),
            ("test gossip curve=true seeds=1", "`curve` is ignored: gossip has no curve"),
        ],
    ) {
        desk.says(line, 0, note);
    }
    // A built-in scenario is not the user's request.
    for line in ["a.toml --no-figures", "trace raft/leader-crash"] {
        assert!(!desk.says(line, 0, "").err.contains("ignores"), "{line}");
    }
}

#[test]
fn every_command_runs_a_curve_as_a_curve() {
    let desk = Desk::new("curve-everywhere");
    desk.put("curve.toml", format!("{CURVE}expect.latency = 'p50 < 20s'\n"));
    // The leader sends each request to two followers.
    let bound = 1.25e6 / 2.0 / 16e3;
    let swept = peaks(&document(&desk, "curve.toml --no-figures")["curves"]);
    assert_near(&swept, &[bound]);
    if !is_whole_range() {
        return;
    }

    assert_eq!(
        peaks(&document(&desk, "results/latest/scenario.resolved.toml --no-figures")["curves"]),
        swept
    );
    assert_eq!(peaks(&document(&desk, "test curve.toml")["scenarios"][0]["curves"]), swept);
    assert_near(
        &peaks(&document(&desk, "compare curve.toml uplink=10Mbit,20Mbit --no-figures")["curves"]),
        &[bound, 2.0 * bound],
    );
    desk.says(
        "curve.toml rate=7/s think=0ms --no-figures",
        0,
        "a curve ignores `rate` and `workload.think`",
    );
    // One follower is left.
    assert_near(
        &peaks(&document(&desk, "curve.toml crash=leader --no-figures")["curves"]),
        &[2.0 * bound],
    );
}

#[test]
fn the_search_of_a_curve_ends() {
    let desk = Desk::new("curve-bounds");
    desk.put("curve.toml", CURVE);
    desk.says("curve.toml loss=100%", 2, "it answers nothing");
    desk.says("curve.toml limits.events=1000", 2, "more than 1000 events");
    if !is_whole_range() {
        return;
    }

    desk.says("curve.toml crash=all", 2, "it answers nothing");
    desk.says("curve.toml uplink=1", 2, "does not sustain 0.001/s");
    let slow = document(&desk, "curve.toml payload=1MiB uplink=1Mbit --no-figures");
    assert_near(&peaks(&slow["curves"]), &[125e3 / 2.0 / 1_048_576.0]);
    desk.says("curve.toml -v --no-figures", 0, "raft: trying 49/s");

    desk.says("test curve.toml limits.events=1000 --junit j.xml", 20, "UNDECIDED");
    assert!(desk.text("j.xml").contains("the curve has a peak"));
}

#[test]
fn a_test_that_does_not_load_replaces_its_report() {
    let desk = Desk::new("junit-of-errors");
    desk.put("good.toml", "protocol = 'voting'\nseeds = '0..1'\n");
    desk.put("bad.toml", "protocol = 'voting'\nlos = '1%'\n");
    for (words, code, name, error) in [
        ("test .", 3, "bad.toml", "unknown key `los`"),
        ("test missing.toml", 2, "missing.toml", "neither a file"),
        ("good.toml los=1%", 2, "command line", "`los` is neither"),
    ] {
        desk.says("test good.toml --junit j.xml", 0, "");
        desk.says(&format!("{words} --junit j.xml"), code, error);
        let xml = desk.text("j.xml");
        let report = roxmltree::Document::parse(&xml).expect("XML");
        assert_eq!(report.root_element().attribute("errors"), Some("1"), "{xml}");
        let found = report.descendants().find(|node| node.has_tag_name("error")).expect("an error");
        assert_eq!(found.parent().unwrap().attribute("classname"), Some(name));
        assert!(found.text().unwrap().contains(error), "{xml}");
    }
}

#[test]
fn a_dry_run_has_json() {
    let desk = Desk::new("dry-run-json");
    assert_eq!(document(&desk, "voting seeds=7 --dry-run")["runs"], 7);
    assert_eq!(document(&desk, "compare voting ben-or seeds=7 --dry-run")["runs"], 14);
}

/// The first key has many concurrent appends, whose orders take more states than the limit.
#[test]
fn a_hard_key_hides_no_easy_violation() {
    let event = |process: u32, kind: &str, call: &str, key: &str, value: &str| {
        format!(
            "{{:process {process}, :type :{kind}, :f :{call}, :key \"{key}\", :value \"{value}\"}}\n"
        )
    };
    let mut hard = String::new();
    for kind in ["invoke", "ok"] {
        hard.extend(
            (0..14).map(|process| event(process, kind, "append", "a", &format!("x{process};"))),
        );
    }
    let backwards: String = (0..14).rev().map(|process| format!("x{process};")).collect();
    hard += &(event(0, "invoke", "get", "a", "") + &event(0, "ok", "get", "a", &backwards));
    let mut easy = String::new();
    for (call, value) in [("put", "1"), ("put", "2"), ("get", "1")] {
        easy += &(event(0, "invoke", call, "b", value) + &event(0, "ok", call, "b", value));
    }

    let desk = Desk::new("hard-key");
    desk.put("hard.edn", &hard);
    desk.says("check hard.edn --states 50000", 20, "ended after 50000 states");
    // With this limit, a search of the first key to its end would never return.
    desk.put("both.edn", hard + &easy);
    desk.says("check both.edn --states 1000000000000", 10, "Not linearizable");
}
