//! First screens: one layout for every protocol, and the words that people type.

use rayon::prelude::*;
use sampling::{is_whole_range, sample};
use scenarios::registry;
use scenarios::scenario::of_text;
use sim_core::outcome::Measure;

use crate::driver::{Desk, Said};

const FAULTS: [&str; 5] = ["", "crash=1", "partition=minority for=2s", "loss=10%", "lie=1"];

/// Two protocols of each family that has two, or else two settings.
const COMPARISONS: [(&str, &str); 12] = [
    ("raft", "raft pbft"),
    ("raft-kv", "raft-kv epaxos"),
    ("abd", "abd quorum-store"),
    ("swim", "swim heartbeat"),
    ("gossip", "gossip plumtree"),
    ("bracha", "bracha nodes=4,7"),
    ("crdt", "crdt protocol.sync=state,delta"),
    ("anti-entropy", "anti-entropy period=50ms,200ms"),
    ("voting", "voting ben-or"),
    ("concession", "concession alternating-offers"),
    ("delphi", "delphi degroot"),
    ("secure-messaging", "secure-messaging nodes=6,7"),
];

fn run(desk: &Desk, line: &str) -> Said {
    desk.synod(&line.split_whitespace().collect::<Vec<_>>())
}

/// What is wrong with a screen of a protocol's family.
fn flaws(protocol: &str, said: &Said) -> Vec<String> {
    let scenario = of_text("columns", &format!("protocol = \"{protocol}\""))
        .unwrap_or_else(|_| panic!("{protocol}"));
    let fixed = scenario.points[0]
        .simulation
        .facts()
        .columns
        .iter()
        .filter(|column| column.absent.is_some());
    let mut flaws: Vec<String> = Vec::new();
    if !(2..=4).contains(&fixed.clone().count()) {
        flaws.push("not two to four fixed columns".to_owned());
    }
    // The terminal leaves out the last columns that do not fit, and says so.
    let missing = fixed.filter(|column| !said.out.contains(column.label));
    let is_cut = said.out.lines().any(|line| line.ends_with(" …"));
    flaws.extend(
        missing.skip(if is_cut { 2 } else { 0 }).map(|it| format!("no column {}", it.label)),
    );
    let is_command = |line: &str| {
        ["next ", "results ", "report ", "minimal "].iter().any(|head| line.starts_with(head))
    };
    let lines = said.out.lines().chain(said.err.lines());
    flaws.extend(
        lines
            .filter(|line| line.chars().count() > 80 && !is_command(line))
            .map(|it| format!("too wide: {it}")),
    );
    let words = ["PASS", "FAIL", "UNDECIDED", "held", "Too few"];
    if !said.out.lines().take(6).any(|line| words.iter().any(|word| line.contains(word))) {
        flaws.push("no verdict follows the outcome".to_owned());
    }
    for part in [
        "  ·  ",
        "not measured",
        "in points.csv",
        "Decisive",
        "promise",
        "for good",
        "42949",
        " { ",
        "Some(",
    ] {
        flaws.extend(said.out.contains(part).then(|| format!("it says `{part}`")));
    }
    flaws
}

/// The words of the next command, as a shell would split them.
fn next(said: &Said) -> Vec<String> {
    let line =
        said.out.lines().find_map(|line| line.strip_prefix("next     synod ")).unwrap_or_default();
    shlex::split(line).expect(line)
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn every_protocol_has_the_screen_of_its_family() {
    let names: Vec<&str> = registry::entries().iter().map(|entry| entry.name).collect();
    let of_protocol = |name: &&str| {
        let (desk, mut wrong) = (Desk::new(&format!("screen-{name}")).verbatim(), Vec::new());
        let mut lengths = Vec::new();
        for fault in FAULTS {
            let line = format!("protocol:{name} {fault} seeds=0..2 --no-figures");
            let said = run(&desk, &line);
            let mut flaws = flaws(name, &said);
            let outcome = said.out.split("\n\n").next().unwrap_or_default();
            let is_harmful = [
                "were lost",
                "were stale",
                "got no answer",
                "succeeded in",
                "did not",
                "without a decision",
            ]
            .iter()
            .any(|harm| outcome.contains(harm));
            flaws.extend((is_harmful && outcome.contains('✓')).then(|| "✓ beside harm".to_owned()));
            lengths.push(said.out.lines().count());
            // A pass leaves nothing to do, so only `-v` suggests a command.
            let verbose = || run(&desk, &format!("{line} --no-extra-runs -v"));
            let mut words = if said.code == 0 { next(&verbose()) } else { next(&said) };
            // Without a seed, a sweep loads its scenario and has nothing to run.
            let is_run = words.first().is_some_and(|it| it == "trace")
                || fault.is_empty() && COMPARISONS.iter().any(|(first, _)| first == name);
            words.extend((!is_run).then(|| "--seeds=0..0".to_owned()));
            let followed = desk.synod(&words.iter().map(String::as_str).collect::<Vec<_>>());
            let is_understood = if is_run {
                !(2..=4).contains(&followed.code)
            } else {
                followed.err.contains("is empty")
            };
            flaws.extend(
                (words.len() < 2 || !is_understood).then(|| format!("next: {}", followed.err)),
            );
            wrong.extend(
                (!flaws.is_empty()).then(|| format!("{name} {fault}: {flaws:?}\n{}", said.out)),
            );
        }
        (wrong, lengths)
    };
    let (wrong, lengths): (Vec<_>, Vec<_>) = names.par_iter().map(of_protocol).unzip();
    assert!(wrong.iter().all(Vec::is_empty), "{}", wrong.concat().join("\n"));
    let mut lengths = lengths.concat();
    lengths.sort_unstable();
    assert!(lengths[lengths.len() / 2] <= 16, "{lengths:?}");
}

#[test]
fn every_family_is_compared_in_its_columns() {
    sample(3, COMPARISONS).par_iter().for_each(|(protocol, sides)| {
        let said = run(
            &Desk::new(&format!("compared-{protocol}")),
            &format!("compare {sides} seeds=0..2"),
        )
        .exits(0);
        // A comparison leads with its ranking, and has the verdict below it.
        let mut flaws = flaws(protocol, &said);
        flaws.retain(|flaw| flaw != "the second line is no verdict");
        assert_eq!(flaws, [""; 0], "{}", said.out);
        assert!(said.out.contains("PASS on every side"), "{}", said.out);
        assert!(
            !said.out.contains("better") && !said.out.contains("beats"),
            "two runs rank nothing: {}",
            said.out
        );
    });
}

#[test]
fn mixed_results_lead_with_their_boundary() {
    let desk = Desk::new("boundary");
    desk.says(
        "raft nodes=2,3,4,5 crash=2 rate=10/s seeds=0..2 --no-figures",
        11,
        "FAIL at 2 to 4 nodes, not at 5",
    );
    desk.says(
        "generals/oral-three-generals seeds=0..2 --no-figures",
        0,
        "Expected: safety violated",
    );
    desk.says(
        "voting seeds=0..100 --no-figures -v",
        0,
        "0 of 100 failed; below 3.7 % with 95 % confidence",
    );
}

#[test]
fn a_fault_is_shown_beside_no_fault_and_with_its_cause() {
    let desk = Desk::new("baseline").verbatim();
    let said = desk.says(
        "pbft partition=minority for=2s seeds=0..5 --no-figures",
        0,
        "3 of 5 nodes are no quorum of 4",
    );
    assert!(
        said.out.contains("no fault") && said.out.contains("held in all 5 runs"),
        "{}",
        said.out
    );
    assert_eq!(
        desk.text("results/latest/runs.csv").lines().count(),
        6,
        "the row without a fault is not stored"
    );
    desk.says("oral_messages loss=30% seeds=0..10 --no-figures", 10, "it needs synchrony");
}

#[test]
fn other_spellings_ask_the_same() {
    let desk = Desk::new("spellings");
    let answer = |line: &str| run(&desk, &format!("{line} rate=5/s --seed 1")).exits(0).out;
    let plain = answer("multi-paxos nodes=3 loss=5%");
    for line in [
        "Paxos nodes = 3 loss=5 %",
        "MULTI-PAXOS --nodes 3 --loss=5%",
        "paxos agents=3 Loss=5%",
        "paxos nodes 3 loss:5%",
    ] {
        assert_eq!(answer(line), plain, "{line}");
    }
    desk.says("2pc", 2, "no two-phase commit");
    desk.says(
        "raft regions=us-east-1,europe-west3,japaneast --seed 1",
        0,
        "us-east-1 as washington",
    );
    desk.says("raft regions=us-east-1,atlantis", 3, "round_trip");
    desk.says(
        "voting timeout=4s --seed 1",
        0,
        "timeout sets workload.timeout; for that of voting, write protocol.timeout=4s",
    );
    desk.says(
        "compare raft like=paper,etcd --by like rate=5/s seeds=0..2",
        0,
        "settings that differ",
    );
    desk.synod(&["voting", "rule=quorum(1/2, plurality)", "--seed", "1"]).exits(0);
}

#[test]
fn a_word_is_explained_once() {
    let desk = Desk::new("explained");
    assert!(run(&desk, "explain heartbeat").out.starts_with("heartbeat  membership"));
    for (word, part) in
        [("read_index", "protocol.reads"), ("sync", "1ms..5ms"), ("veto", "ranks it last")]
    {
        let said = desk.says(&format!("explain {word}"), 0, part);
        assert!(
            said.out.lines().count() < 12
                && said.out.lines().all(|line| line.chars().count() <= 80),
            "{}",
            said.out
        );
    }
}

#[test]
fn what_is_lost_has_a_column_where_it_occurs() {
    let desk = Desk::new("losses");
    for (line, label, is_shown) in sample(
        2,
        [
            ("raft nodes=3 disk-lie=all at=0s crash=all for=1s", "lost writes", true),
            ("register/last-write-wins-skew", "overwritten writes", true),
            ("crdt type=lww-register partition=minority for=2s", "updates discarded", true),
            ("crdt type=mv-register partition=minority for=2s", "updates discarded", false),
            ("tendermint crash=1", "failover", false),
            ("raft nodes=3 crash=all for=1s", "lost writes", false),
        ],
    ) {
        let said = run(&desk, &format!("{line} seeds=0..3 --no-figures"));
        assert!(
            said.out.contains("median") && said.out.contains(label) == is_shown,
            "{line}: {said:?}"
        );
    }
    let missed = |fault: &str| {
        let scenario =
            of_text("a broadcast", &format!("protocol = \"bracha\"\nnodes = 4\n{fault}"));
        let run = scenario.unwrap_or_else(|_| panic!("{fault}")).points[0].simulation.run(0);
        ["missed_ratio", "msgs_per_node_ratio"]
            .map(|name| run.measures().find(|it| it.0.name == name).expect(name).1)
    };
    // Each node broadcasts once: 3 first messages, then 12 echoes and 12 readies.
    assert_eq!(missed(""), [0.0, 27.0].map(Measure::Value));
    assert_eq!(
        missed("fault = [{ kind = \"partition\", target = \"n3\", at = \"0s\" }]")[0],
        // Nobody gets the broadcast of n3, and n3 misses the other three.
        Measure::Value(7.0 / 16.0)
    );
}

#[test]
fn harm_comes_first_and_never_beside_a_check_mark() {
    let desk = Desk::new("harm-first");
    for (line, code, start) in sample(
        2,
        [
            ("raft crash=leader", 0, "✓ No acknowledged write was lost. No answers for 5"),
            ("raft wipe=n4", 10, "✗ FAIL: safety violated"),
            ("raft crash=3", 11, "✗ The service never recovers: 2 of 5 voters remain"),
            ("server rate=2000/s", 20, "? UNDECIDED: overloaded at 2000/s"),
            ("server rate=10/s requests=50 crash=n0", 0, "○ "),
            ("voting crash=3 at=0s", 0, "○ The agents ended without a decision in all 3 runs."),
            (
                "crdt nodes=3 partition",
                0,
                "○ The replicas ended in different states in all 3 runs.",
            ),
            ("secure-messaging clock-step=all by=1h", 0, "○ "),
            ("gossip-coordinator agents=20 partition at=0s", 0, "○ "),
        ],
    ) {
        let said = desk.says(&format!("{line} seeds=0..3 --no-figures --no-extra-runs"), code, "");
        let mut lines = said.out.lines().skip_while(|it| !it.ends_with("seeds"));
        assert!(lines.nth(1).is_some_and(|it| it.starts_with(start)), "{line}\n{}", said.out);
        assert!(!said.out.contains("All 20 agents know"), "{}", said.out);
    }
}

#[test]
fn repeated_outages_are_not_told_as_one() {
    let desk = Desk::new("recur").verbatim();
    desk.says("hotstuff crash=1 seeds=0..2 --no-figures", 0, "Outages recur: ");
    let once = desk.says("raft crash=leader seeds=0..2 --no-figures", 0, "No answers for");
    assert!(!once.out.contains("recur"), "{}", once.out);
}

#[test]
fn a_run_that_is_cut_short_gets_no_other_cause() {
    let desk = Desk::new("outcome-cut-short").verbatim();
    for (protocol, cause) in [("gossip", "rumour was lost"), ("bracha", "No broadcast")] {
        let said = run(&desk, &format!("{protocol} limits.queue=2 seeds=0..2 --no-figures"));
        assert!(said.out.contains("run cut short") && !said.out.contains(cause), "{said:?}");
    }
}

#[test]
fn the_outcome_names_what_a_reader_would_miss() {
    let desk = Desk::new("outcome-kinds").verbatim();
    let flags = sampling::size("--no-figures --no-extra-runs", "--no-figures");
    for (line, part) in sample(
        2,
        [
            (
                "quorum-store read_quorum=1 write_quorum=2",
                "No read was stale, though that is not guaranteed",
            ),
            ("lease lock=true pause=leader for=6s fencing=none", "a write of a stale holder"),
            ("degroot nodes=16 topology=ring", "further apart than epsilon"),
            ("cassandra crash=1 for=2s", "overwritten writes without the fault too"),
            (
                "raft nodes=7 crash=3 at=2s for=1s rate=20/s",
                "of 10 runs (the others had no outage)",
            ),
            ("abd write_back=true,false", "linearizability is not guaranteed (write_back=false)"),
            ("raft nodes=7 crash=3 at=2s duration=6s", "try a longer duration"),
            ("compare abd raft-kv crash=leader rate=20/s", "? abd: UNDECIDED"),
            (
                "secure-messaging attack=tampering byzantine=1 defences=none",
                "of the attacks succeeded",
            ),
            ("gossip nodes=24 topology=ring", "degree 4"),
            ("heartbeat timeout=1500ms loss=20% crash=1", "protocol.timeout=1500ms"),
            ("alternating-offers patience=[95%,60%]", "The parties agreed"),
            ("compare epaxos raft-kv crash=n0 rate=20/s", "n0 is the leader of raft-kv"),
            ("compare gossip plumtree nodes=30", "depends on period"),
            ("voting loss=40%", "Some agents ended without the decision"),
        ],
    ) {
        desk.says(&format!("{line} seeds=0..10 {flags} --no-fail"), 0, part);
    }
    if !is_whole_range() {
        return;
    }

    let untested = "compare approximate-agreement delphi lie=n1 nodes=7 seeds=0..10 --no-figures";
    assert!(!desk.says(untested, 20, "delphi: UNDECIDED").out.contains("beats"));
    let own = desk.says("degroot nodes=3 values=[1,2,9] seeds=0..2 --no-figures", 0, "0 apart");
    assert!(!own.out.contains("truth"), "{}", own.out);
    desk.says("trace lease lock=true pause=leader for=6s --seed 0", 0, "one_holder is violated");
}

#[test]
fn two_axes_make_a_grid_and_given_settings_appear_once() {
    let desk = Desk::new("grid");
    let line = "raft nodes=3,5 crash=0,2 latency=7ms rate=10/s seeds=0..2 --chart c.svg";
    let said = desk.says(line, 11, "outage (worst) crash=0 crash=2 nodes=3 ✓ none ✗ 2 stalled");
    assert_eq!(format!("{}{}", said.out, said.err).matches("latency=7ms").count(), 1, "{said:?}");
    for file in ["c.svg", "results/latest/report.html"] {
        assert!(desk.text(file).contains("latency=7ms"), "{file}");
    }
}

#[test]
fn a_mean_among_medians_says_so() {
    let desk = Desk::new("mean-heading");
    let line = "cassandra nodes=3 rate=10/s partition=n0 for=1s..5s seeds=0..2 --no-figures --no-extra-runs";
    let said = desk.says(line, 0, "mean stale reads");
    assert!(said.out.contains("\n  median "), "{}", said.out);
}
