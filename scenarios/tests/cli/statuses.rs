//! Every command that judges runs gives the same status to the same runs, in each of its outputs.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use sampling::{is_whole_range, sample};
use serde_json::Value as Json;

use crate::driver::{Desk, Said, require};

/// What all outputs must say of some runs.
#[derive(Clone, Copy, Debug)]
struct Expected {
    status: &'static str,
    code: i32,
    mark: char,
}

const fn failure(status: &'static str, code: i32) -> Expected {
    Expected { status, code, mark: '✗' }
}

const PASS: Expected = Expected { status: "pass", code: 0, mark: '✓' };
const UNDECIDED: Expected = Expected { status: "undecided", code: 20, mark: '?' };

const SWEEP: &str = "sweep it.toml nodes=3 seeds=2";
const TEST: &str = "test it.toml nodes=3 --seeds 0..2";
const REVIEW: &str = "review it.toml layouts=east:3 failures=node seeds=1";
const FRONTIER: &str = "frontier it.toml --over nodes=3 --over crashes=0 --seeds 0..2";

/// Its limit is so lax that only the runs themselves can fail this gate.
const GATE: &str = "compare good.toml it.toml nodes=3 seeds=20 --fail-on latency=p50~+100000%";

/// Runs a line of words, in which `~` stands for a space within a word.
fn run(desk: &Desk, line: &str) -> Said {
    let words = Vec::from_iter(line.split(' ').map(|word| word.replace('~', " ")));
    desk.synod(&Vec::from_iter(words.iter().map(String::as_str)))
}

fn json(desk: &Desk, line: &str) -> (i32, Json) {
    let said = run(desk, &format!("{line} --format json"));
    let document = serde_json::from_str(&said.out);
    (said.code, document.unwrap_or_else(|_| panic!("{line}:\n{}{}", said.out, said.err)))
}

/// The text of a page's answer, with its mark.
fn answer_of(page: &str) -> String {
    let (_, rest) = page.split_once("<p class=\"answer").expect("an answer");
    rest.split_once("</p>").expect("its end").0.to_owned()
}

/// Checks the exit code, the mark, JSON, JUnit and the page of a command, as far as it has them.
#[track_caller]
fn check(desk: &Desk, line: &str, expected: Expected) {
    let (command, _) = line.split_once(' ').expect("a command");
    let (code, document) = json(desk, line);
    assert_eq!((code, &document["status"]), (expected.code, &expected.status.into()), "{line}");

    let junit = if command == "test" { " --junit junit.xml" } else { "" };
    let said = run(desk, &format!("{line}{junit}")).exits(expected.code);
    let mark = expected.mark;
    assert!(said.out.lines().any(|it| it.starts_with(mark)), "{line}:\n{}", said.out);
    let shows_pass = said.out.lines().any(|it| it.starts_with('✓'));
    assert!(expected.mark == '✓' || !shows_pass, "{line}:\n{}", said.out);

    if command == "test" {
        let report = desk.text("junit.xml");
        let fails = report.contains("<failure") || report.contains("<error");
        assert_eq!(fails, expected.code != 0, "{line}:\n{report}");
        return;
    }

    let page = document["page"].as_str().unwrap_or("results/review/report.html");
    let answer = answer_of(&desk.text(page));
    let word = match expected.mark {
        '✗' => "FAIL",
        '?' => "UNDECIDED",
        _ => "PASS",
    };
    assert!(answer.contains(mark) || answer.contains(word), "{line}: {answer}");
}

fn desk(test: &str, scenario: &str) -> Desk {
    let desk = Desk::new(test).verbatim();
    desk.put("good.toml", "protocol = \"raft\"\nworkload = { rate = \"10/s\", until = \"3s\" }\n");
    desk.put("it.toml", scenario);
    desk
}

#[track_caller]
fn check_all(desk: &Desk, expected: Expected) {
    for line in sample(2, [TEST, SWEEP, REVIEW, GATE, FRONTIER]) {
        check(desk, line, expected);
    }
}

#[test]
fn sound_runs_pass_everywhere() {
    check_all(&desk("status-pass", "protocol = \"multi-paxos\"\n"), PASS);
}

#[test]
fn stalled_runs_fail_everywhere() {
    let desk = desk("status-stalled", "protocol = \"raft\"\nnetwork.loss = \"100%\"\n");
    check_all(&desk, failure("stalled", 11));
}

#[test]
fn runs_that_were_cut_short_decide_nothing_anywhere() {
    let desk = desk("status-cut-short", "protocol = \"raft\"\nlimits.events = 30\n");
    check_all(&desk, UNDECIDED);

    if !is_whole_range() {
        return;
    }
    let line = "compare decision agents=5 competence=80% limits.events=30 seeds=20";
    check(&desk, line, UNDECIDED);
    assert!(!run(&desk, line).out.contains("Best"));
}

#[test]
fn an_overload_is_no_clean_pass_anywhere() {
    let scenario = "protocol = \"raft\"\nrate = \"100/s\"\nuplink = \"1Mbit\"\npayload = \"1kB\"\n";
    let desk = desk("status-overloaded", scenario);
    for line in sample(2, [TEST, SWEEP, REVIEW, FRONTIER]) {
        check(&desk, line, UNDECIDED);
    }

    // Its latency only measures the length of the run, and so meets no limit.
    check(&desk, &format!("{TEST} latency<1h"), UNDECIDED);

    if !is_whole_range() {
        return;
    }
    check(&desk, &format!("{SWEEP} latency<1h"), UNDECIDED);
    check(&desk, &format!("{REVIEW} write<1h"), UNDECIDED);
    check(&desk, GATE, UNDECIDED);
}

#[test]
fn a_fault_without_effect_decides_nothing_anywhere() {
    let fault = "[[fault]]\nkind = \"partition\"\ntarget = \"n1\"\nat = \"3s\"\nfor = \"0s\"\n";
    let desk = desk("status-idle", &format!("protocol = \"raft\"\n{fault}"));
    for line in
        sample(2, [TEST, SWEEP, GATE, &format!("{SWEEP} rto<1h"), &format!("{TEST} rto<1h")])
    {
        check(&desk, line, UNDECIDED);
    }
}

#[test]
fn a_limit_on_a_figure_that_was_not_measured_is_undecided_everywhere() {
    let desk = desk("status-unmeasured", "protocol = \"raft\"\n");

    // Nothing fails, so there is no failover.
    check(&desk, &format!("{TEST} failover<1s"), UNDECIDED);
    if is_whole_range() {
        check(&desk, &format!("{SWEEP} failover<1s"), UNDECIDED);
        check(&desk, "compare good.toml it.toml seeds=20 --fail-on failover=p50~+5%", UNDECIDED);
    }

    // No client asks while the node is away.
    check(&desk, &format!("{REVIEW} think=60s rto<5s"), UNDECIDED);
}

/// A store on n0. Its argument says what is wrong with it.
const STORE: &str = r#"
import sys
from synod_node import Node
node, store, does = Node(), {}, sys.argv[1]

@node.on("read")
@node.on("write")
@node.on("cas")
def serve(request):
    if does == "panic": sys.exit(3)
    if does == "vary": node.send("n1", in_reply_to=0, noise=open("/dev/urandom", "rb").read(8).hex())
    if node.id != "n0":
        return node.ask("n0", lambda answer: node.reply(request, **answer), **request)
    kind, key = request["type"], request["key"]
    if kind == "read" and does == "lie":
        node.reply(request, value=-1)
    elif kind != "write" and key not in store:
        node.reply(request, type="error", code=20)
    elif kind == "read":
        node.reply(request, value=store[key])
    elif kind == "cas" and store[key] != request["from"]:
        node.reply(request, type="error", code=22)
    else:
        store[key] = request["value" if kind == "write" else "to"]
        node.reply(request)

node.run()
"#;

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs python3"]
fn unsafe_panicked_and_nondeterministic_runs_fail_everywhere() {
    require("python3");
    let kinds = [
        ("lie", failure("unsafe", 10)),
        ("panic", failure("panicked", 70)),
        ("vary", failure("nondeterministic", 30)),
    ];
    for (does, expected) in kinds {
        let command = format!("[\"python3\", \"store.py\", \"{does}\"]");
        let scenario = format!(
            "protocol = {{ kind = \"program\", problem = \"kv\", command = {command} }}\n\
             workload = {{ think = \"300ms\", until = \"4s\", reads = \"50%\" }}\n"
        );
        let desk = desk(&format!("status-{does}"), &scenario);
        desk.put("store.py", STORE);
        for line in [SWEEP, TEST, REVIEW, FRONTIER] {
            check(&desk, line, expected);
        }

        // The gate between two stored sweeps, with the failure on either side.
        run(&desk, "good.toml nodes=3 seeds=2 -o good --no-figures").exits(0);
        run(&desk, &format!("{SWEEP} -o bad --no-figures")).exits(expected.code);
        for sides in ["good/latest bad/latest", "bad/latest good/latest"] {
            check(&desk, &format!("compare {sides} --fail-on latency=p50~+5%"), expected);
        }
    }
}

const SYSTEMS: [&str; 6] = ["raft", "etcd", "multi-paxos", "cockroachdb", "consul", "kafka"];

/// The last one leaves no quorum.
const FAULTS: [&str; 6] = [
    "crash=leader",
    "crash=leader for=2s",
    "kill=leader",
    "partition=leader for=3s",
    "pause=leader for=4s",
    "crash=[n0,n1] at=3s",
];

/// Each with its unit, its column of `runs.csv`, and the factor from that column to the unit.
const FIGURES: [(&str, &str, &str, f64); 4] = [
    ("rto<", "ms", "unavailable_ms", 1.0),
    ("failover<", "ms", "failover_max_ms", 1.0),
    ("latency_p99<", "ms", "decide_p99_ms", 1.0),
    ("availability>", "%", "availability_ratio", 100.0),
];

/// The values of a column of the latest sweep.
fn measured(desk: &Desk, column: &str) -> Vec<f64> {
    let table = desk.text("results/latest/runs.csv");
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    let place = reader.headers().expect("a header").iter().position(|it| it == column);
    let rows = reader.records().map(|row| row.expect("a row"));
    rows.filter_map(|row| row[place.expect(column)].parse().ok()).collect()
}

/// The status of each command that can ask the question in `asked.toml`.
fn statuses_of_file(desk: &Desk) -> Vec<Json> {
    let lines =
        ["sweep asked.toml -o asked", "test asked.toml", "compare asked/latest asked/latest"];
    lines.into_iter().map(|line| json(desk, line).1["status"].take()).collect()
}

/// The question about one fault. `factor` places the limit in relation to the measured figure.
fn ask_of_a_fault(desk: &Desk, (system, fault, figure): (usize, usize, usize), factor: f64) {
    let base = format!("{} nodes=3 {} seeds=3", SYSTEMS[system], FAULTS[fault]);
    let (relation, unit, column, scale) = FIGURES[figure];
    run(desk, &base);
    let values = measured(desk, column);
    let is_upper = relation.ends_with('<');
    let worst = values.into_iter().reduce(if is_upper { f64::max } else { f64::min });
    let limit = |factor: f64| {
        let worst = worst.map_or(1.0, |worst| worst * scale);
        let value = if is_upper { worst * factor } else { (worst / factor).min(100.0) };
        format!("{relation}{value:.3}{unit}")
    };

    let _ = std::fs::remove_file(desk.path("asked.toml"));
    let line = format!("{base} {} --save asked.toml", limit(factor));
    let status = json(desk, &line).1["status"].take();
    let others = statuses_of_file(desk);
    assert!(others.iter().all(|other| *other == status), "{line}: {status}, but {others:?}");

    let stricter = format!("{base} {}", limit(0.999));
    assert_ne!(json(desk, &stricter).0, 0, "{stricter}");
}

/// The same for a review, and the file that it saves.
fn ask_of_a_layout(desk: &Desk, (system, layout): (usize, usize), factor: f64) {
    let grids = ["east:3 failures=node", "a:1,b:1,c:1 failures=region", "a:2,b:1 failures=region"];
    let base = format!("review {} layouts={} seeds=2", SYSTEMS[system], grids[layout]);
    let cells = json(desk, &base).1["layouts"][0]["failures"].take();
    let cell = cells.as_object().and_then(|it| it.values().next()).expect("a cell");
    let outage = cell["rto_ms"].as_f64().unwrap_or(60_000.0);

    // A review saves only a layout that passes, so the file gets a lax limit, which the command line replaces.
    let _ = std::fs::remove_file(desk.path("asked.toml"));
    let recovers = json(desk, &format!("{base} rto<5m --save asked.toml")).0 == 0;
    let limit = format!("rto<{:.3}ms", outage * factor);
    let code = json(desk, &format!("{base} {limit}")).0;
    for command in ["sweep", "test"].into_iter().filter(|_| recovers) {
        assert_eq!(json(desk, &format!("{command} asked.toml {limit}")).0, code, "{base} {limit}");
    }

    let stricter = format!("{base} rto<{:.3}ms", outage * 0.999);
    assert_ne!(json(desk, &stricter).0, 0, "{stricter}");
}

fn commands_agree(test: &str, cases: u32, seed: u64) {
    let config = Config {
        cases,
        rng_seed: RngSeed::Fixed(seed),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..Config::default()
    };
    let question = (0..SYSTEMS.len(), 0..FAULTS.len(), 0..FIGURES.len(), 0..3_usize, 0.5..3.0);
    let outcome =
        TestRunner::new(config).run(&question, |(system, fault, figure, layout, factor)| {
            let desk = Desk::new(test);
            ask_of_a_fault(&desk, (system, fault, figure), factor);
            ask_of_a_layout(&desk, (system, layout), factor);
            Ok::<(), TestCaseError>(())
        });
    outcome.expect("all commands agree");
}

#[test]
fn commands_agree_on_drawn_questions() {
    if is_whole_range() {
        commands_agree("status-drawn", 3, 1);
    } else {
        // A drawn question may take seconds, so the sample is a cheap one of those that can be drawn.
        ask_of_a_fault(&Desk::new("status-drawn"), (0, 1, 0), 2.0);
    }
}

#[test]
#[ignore = "long: many systems, faults and limits"]
fn commands_agree_on_many_drawn_questions() {
    commands_agree("status-drawn-many", 60, 2);
}
