//! Laws of answers, over all protocols: one conclusion for every command, and a baseline on the same seeds.

use std::collections::BTreeMap;

use rayon::prelude::*;
use sampling::sample;
use scenarios::registry;
use serde_json::Value as Json;
use sim_core::digest::Digest;

use crate::driver::{Desk, Said};

fn ask(desk: &Desk, line: &str) -> Said {
    desk.synod(&line.split_whitespace().collect::<Vec<_>>())
}

fn json(desk: &Desk, line: &str) -> Json {
    let said = ask(desk, &format!("{line} --format json"));
    serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{line}: {said:?}"))
}

fn protocols() -> Vec<&'static str> {
    let mut names: Vec<&str> = registry::entries().iter().map(|entry| entry.name).collect();
    names.retain(|name| *name != "program");
    assert!(names.len() >= 34, "{names:?}");
    names
}

/// The conclusion of a document, and the kinds of its caveats.
fn conclusion(document: &Json) -> (Json, Json, Vec<Json>) {
    let caveats = document["caveats"].as_array().into_iter().flatten();
    let kinds = caveats.map(|caveat| caveat["kind"].clone()).collect();
    (document["conclusion"]["kind"].clone(), document["conclusion"]["text"].clone(), kinds)
}

/// The mark of the first sentence that has one. With one seed, a comparison begins by saying that it cannot rank.
fn mark(desk: &Desk, line: &str) -> Option<char> {
    let text = ask(desk, line).out.replace("\n  ", " ");
    let lines = text.lines().filter(|line| !line.contains("Too few runs to rank"));
    lines.filter_map(|line| line.chars().next()).find(|mark| "✓○✗?".contains(*mark))
}

/// The commands that print another mark than the sweep of one seed.
fn other_marks(desk: &Desk, name: &str, words: &str, seed: u64) -> Vec<String> {
    let seeds = format!("--seeds {seed}..{} --no-figures --no-extra-runs", seed + 1);
    let expected = mark(desk, &format!("{name} {words} {seeds}"));
    assert!(expected.is_some(), "{name} {words}");
    let mut errors = Vec::new();
    for line in [
        format!("run {name} {words} --seed {seed} --no-extra-runs"),
        format!("trace {name} {words} --seed {seed}"),
        format!("compare {name} {name} {words} {seeds}"),
    ] {
        let found = mark(desk, &line);
        // A trace tells only what its run shows, and that may end before a lost quorum is a stall.
        let is_cut_short =
            line.starts_with("trace") && words.contains("majority") && found == Some('?');
        if found != expected && !is_cut_short {
            errors.push(format!("{line}: {found:?}, not {expected:?}"));
        }
    }
    errors
}

/// The commands whose conclusion from one seed differs from that of the sweep.
fn dissenters(desk: &Desk, names: &[String], words: &str, seed: u64) -> Vec<String> {
    let seeds = format!("--seeds {seed}..{}", seed + 1);
    let compare = json(desk, &format!("compare {} {words} {seeds}", names.join(" ")));
    let mut errors = Vec::new();
    for (side, name) in names.iter().enumerate() {
        errors.extend(other_marks(desk, name, &format!("{words} compared=[]"), seed));
        // A side of a comparison has the load of one.
        let words = &format!("{words} compared=[{}]", name.trim_start_matches("protocol:"));
        let expected = conclusion(&json(desk, &format!("{name} {words} {seeds} --no-figures")));
        assert!(expected.0.is_string(), "{name} {words}");
        let run = json(desk, &format!("run {name} {words} --seed {seed}"));
        let test = json(desk, &format!("test {name} {words} {seeds}"));
        for (command, document) in [
            ("run", &run),
            ("test", &test["scenarios"][0]),
            ("compare", &compare["conclusions"][side]),
        ] {
            let found = conclusion(document);
            if found != expected {
                errors
                    .push(format!("{command} {name} {words} {seeds}: {found:?}, not {expected:?}"));
            }
        }
    }
    errors
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn commands_reach_one_conclusion() {
    const WORDS: [&str; 5] = [
        "duration=2s",
        "crash=1 at=1s workload.until=2s duration=14s",
        "crash=majority at=0s workload.until=2s duration=14s",
        "partition=minority at=1s workload.until=2s duration=14s",
        "loss=20% workload.until=2s duration=6s",
    ];
    let of_words = |(place, words): (usize, &&str)| {
        let drawn = protocols().into_iter().skip(place).step_by(WORDS.len());
        let names: Vec<String> = drawn.map(|name| format!("protocol:{name}")).collect();
        dissenters(
            &Desk::new(&format!("conclusion-{place}")).verbatim(),
            &names,
            words,
            Digest::of(words) >> 56,
        )
    };
    let mut errors: Vec<String> = WORDS.par_iter().enumerate().flat_map(of_words).collect();
    errors.extend(other_marks(
        &Desk::new("conclusion-harm").verbatim(),
        "protocol:crdt",
        "partition=n0",
        0,
    ));
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn stored_sides_keep_their_conclusion() {
    let desk = Desk::new("conclusion-stored").verbatim();
    for name in ["raft", "pbft"] {
        ask(&desk, &format!("{name} duration=2s seeds=0..2 --no-figures -o {name}")).exits(20);
    }
    let said = desk.says("compare raft/latest pbft/latest", 20, "UNDECIDED: termination");
    assert!(!said.out.contains("PASS on every side"), "{}", said.out);
}

#[test]
fn screens_show_the_conclusion_of_the_sweep() {
    let desk = Desk::new("conclusion-screens");
    let stale = "quorum-store nodes=3 read_quorum=1 write_quorum=1 loss=20%";
    let mut errors = Vec::new();
    for (line, part) in [
        ("compare raft multi-paxos duration=2s seeds=0..6", "UNDECIDED: termination"),
        ("compare raft multi-paxos regions=eu,us,asia partition=eu seeds=0..2", "cut off get no"),
        (&format!("run {stale} --seed 1"), "of the reads were stale"),
        ("run raft duration=2s --seed 1", "UNDECIDED: termination"),
        ("run raft regions=eu,us,asia partition=eu", "cut off got no"),
        ("run server rate=2000/s", "Overloaded"),
    ] {
        let is_open = part.starts_with("UNDECIDED") || part == "Overloaded";
        let said = ask(&desk, line).exits(if is_open { 20 } else { 0 });
        let text = said.out.split_whitespace().collect::<Vec<_>>().join(" ");
        let is_false = ["PASS on every side", "No fault was injected in this run, so it says"]
            .map(|claim| text.contains(claim));
        if !text.contains(part) || is_false[0] || is_false[1] && line.contains("loss") {
            errors.push(format!("{line}:\n{}", said.out));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

/// The label of the first row of a Markdown table, and its cells by their headings.
fn first_row(markdown: &str) -> (String, BTreeMap<String, String>) {
    let cells = |line: &str| -> Vec<String> {
        line.trim_matches('|').split('|').map(|cell| cell.trim().to_owned()).collect()
    };
    let rows: Vec<Vec<String>> =
        markdown.lines().filter(|line| line.starts_with('|')).map(cells).collect();
    let [headings, _, row, ..] = &rows[..] else { panic!("no table in {markdown}") };
    (row[0].clone(), headings.iter().cloned().zip(row.iter().cloned()).skip(1).collect())
}

#[test]
fn baseline_has_the_same_seeds() {
    let of_protocol = |protocol: &&str| {
        let (desk, first) =
            (Desk::new(&format!("baseline-{protocol}")).verbatim(), Digest::of(protocol) >> 56);
        let is_service = scenarios::point::entry(protocol).is_some_and(|it| it.about.is_service);
        let load = if is_service { "--set workload.until=1500ms" } else { "" };
        let ask = |words: &str| {
            let flags = format!("--seeds {first}..{} --no-figures --format markdown", first + 5);
            ask(&desk, &format!("protocol:{protocol} {words} {load} {flags}"))
        };
        // Both have the same duration, which follows from the time of the fault.
        let (faulty, none) = (ask("crash=1"), ask("crash=0 --no-extra-runs"));
        let ((label, shown), (_, expected)) = (first_row(&faulty.out), first_row(&none.out));
        let common: Vec<&String> = shown.keys().filter(|key| expected.contains_key(*key)).collect();
        let mut errors = Vec::new();
        if none.code != 0 || none.out.contains("no effect") {
            errors.push(format!("{protocol}: crash=0 is no baseline"));
        }
        let differs = common.iter().any(|key| shown[*key] != expected[*key]);
        if label != "no fault" || common.len() < 2 || differs {
            errors.push(format!("{protocol}, {label}: {shown:?}, not {expected:?}"));
        }
        errors
    };
    let errors: Vec<String> = sample(2, protocols()).par_iter().flat_map(of_protocol).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn no_nodes_are_no_fault() {
    let desk = Desk::new("zero-targets").verbatim();
    for words in sample(
        2,
        ["crash=0,1", "pause=0,1 for=1s", "partition=0,1 for=1s", "crash=0,1 pause=1 for=1s"],
    ) {
        let kind = words.split('=').next().unwrap_or_default();
        let line = format!("raft {words} seeds=0..1 --no-figures");
        let said = desk.says(&line, 0, &format!("{kind}=0 "));
        assert!(!said.out.contains(['✗', '?']), "{}", said.out);
        assert!(!said.out.contains("no effect"), "{}", said.out);
    }
}

#[test]
fn small_samples_are_marked() {
    let desk = Desk::new("small-samples");
    let flags = "--no-figures --no-extra-runs";
    desk.says(&format!("raft crash=1 seeds=0..10 {flags}"), 0, "failover is that of only");
    let votes = "voting agents=1,3,5,7 truth.competence=[70%]";
    desk.says(&format!("{votes} seeds=0..100 {flags}"), 0, "points with 95 % confidence");
}

/// The binomial values are 70, 78.4, 83.7 and 87.4 %.
#[test]
fn cheap_shares_get_more_seeds() {
    let desk = Desk::new("more-seeds");
    let votes = "voting agents=1,3,5,7 truth.competence=[70%] --no-figures --save v.toml";
    let said = desk.says(votes, 0, "2000 seeds");
    for (nodes, exact) in [(1, 70.0), (3, 78.4), (5, 83.7), (7, 87.4)] {
        let row =
            said.out.lines().find(|it| it.trim_start().starts_with(&format!("nodes={nodes}")));
        let right =
            row.and_then(|row| row.split_whitespace().find_map(|it| it.parse::<f64>().ok()));
        assert!((right.expect("a share") - exact).abs() < 2.5, "{}", said.out);
    }
    assert!(desk.text("v.toml").contains("0..2000"));
    desk.says("voting agents=31 truth.competence=[70%] --dry-run", 0, "100 seeds");
}

#[test]
fn growing_backlog_is_overload() {
    let desk = Desk::new("backlog");
    for (line, code, is_overloaded) in sample(
        2,
        [
            ("server rate=2000/s", 20, true),
            ("server rate=800/s", 0, false),
            ("tendermint like=cometbft nodes=4 crash=n1 batch=100", 20, true),
            ("tendermint like=cometbft nodes=4 crash=n1 batch=100 rate=5/s", 0, false),
            ("raft message_cost=2ms rate=2000/s", 11, true),
            ("server rate=2000/s pause=all for=100ms", 20, true),
            // Outages and clients that are cut off also leave requests open.
            ("raft pause=all at=7s for=3s workload.until=9s", 0, false),
            ("raft pause=all at=6s for=2s workload.until=9s", 0, false),
            ("raft pause=all at=5s for=9s workload.until=9s", 0, false),
            ("server pause=all at=5500ms for=9s workload.until=9s", 0, false),
            ("raft regions=eu,us,asia partition=eu", 0, false),
            ("raft crash=3", 11, false),
        ],
    ) {
        let said =
            ask(&desk, &format!("{line} seeds=1..2 --no-figures --no-extra-runs")).exits(code);
        let verdict = said.out.split("\n\n").next().unwrap_or_default();
        assert_eq!(verdict.contains("Overloaded"), is_overloaded, "{line}:\n{}", said.out);
        assert!(!(is_overloaded && verdict.contains("within the fault model")), "{}", said.out);
    }
}

#[test]
fn comparison_shows_a_longer_regional_outage() {
    let line =
        "compare raft multi-paxos regions=eu,us,asia partition=asia for=8s rate=20/s seeds=0..3";
    Desk::new("regional-outage").says(line, 0, "outage in asia");
}
