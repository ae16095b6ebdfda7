//! A failure explains itself, and every word can be looked up.

use serde_json::Value as Json;

use crate::driver::{Desk, require};

/// A text with each run of white space as one blank.
fn flat(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// The sentences with which a trace opens, without the stamps that begin with `!`.
fn opening(trace: &str) -> String {
    let lines = trace.lines().take_while(|line| !line.is_empty());
    flat(&Vec::from_iter(lines.filter(|line| !line.starts_with("  !"))).join(" "))
}

fn assert_is_prose(opening: &str) {
    let sentences = Vec::from_iter(opening.split(". "));
    assert!((3..=20).contains(&sentences.len()), "{} sentences: {opening}", sentences.len());
    // The first has the witness, which a checker writes.
    for sentence in &sentences[1..] {
        assert!(sentence.chars().count() <= 160, "more than two lines: {sentence}");
    }
    for debug in ["{", "}", "Some(", "None", "Δ", "::", "  "] {
        assert!(!opening.contains(debug), "`{debug}` in: {opening}");
    }
}

#[test]
fn two_liars_are_told_in_sentences_and_the_fields_wait_for_verbose() {
    let desk = Desk::new("account-liars");
    assert!(
        include_str!("../../../README.md")
            .contains("`synod trace pbft nodes=4 byzantine=2 --open`")
    );
    let words = "trace pbft nodes=4 byzantine=2 --seed 0";
    let story = desk.says(words, 0, "FAIL").out;
    let told = opening(&story);
    assert_is_prose(&told);
    for part in [
        "pbft must keep durability within the fault model: an acknowledged operation stays",
        "n1 and n3 turning Byzantine (equivocate)",
        "n0 led view 0",
        "n1 and n3 sent a false Reply (view 0, op c3.0, position 2, response written) to client 3",
    ] {
        assert!(told.contains(part), "{part}: {told}");
    }
    assert!(!story.contains(['Δ', '{']) && story.lines().count() < 70, "{story}");
    assert!(story.contains("synod trace pbft nodes=4 byzantine=2 --seed 0 --open"), "{story}");
    desk.says(&format!("{words} -v"), 0, "Δ log.slots");

    // The client has one name, by which it can also be chosen.
    let steps =
        desk.says(&format!("{words} --node c3 --to 1.1s"), 0, "client 3 < from n1 Reply").out;
    assert!(!steps.contains("n7") && !story.contains("n7"), "{steps}");
    desk.says(&format!("{words} --node c3 --to 1.1s --export text"), 0, "n7 < from n1 Reply");
}

#[test]
fn a_fault_that_the_violation_does_not_need_is_not_blamed() {
    let desk = Desk::new("account-idle");
    let idle = "pause=n2 at=100ms for=10ms";
    let told =
        opening(&desk.says(&format!("trace pbft nodes=4 byzantine=2 {idle}"), 0, "FAIL").out);
    assert!(told.contains("It took one fault") && !told.contains("pause"), "{told}");
}

#[test]
fn a_stall_names_its_property_and_its_node() {
    let desk = Desk::new("account-stall");
    let cut = "raft nodes=3 cut=n0:n2";
    let told = opening(&desk.says(&format!("trace {cut} pre_vote=true"), 0, "FAIL").out);
    assert_is_prose(&told);
    assert!(
        told.contains("must keep totality") && told.contains("a one-way cut from n0 to n2"),
        "{told}"
    );

    let compared =
        desk.says(&format!("compare {cut} pre_vote=false,true seeds=2 --no-figures"), 11, "stalls");
    let compared = flat(&compared.out);
    assert!(compared.contains("pre_vote=true, seed 0, violates totality: "), "{compared}");
    assert!(compared.split_once("totality: ").is_some_and(|(_, rest)| rest[..120].contains("n2")));
}

#[test]
#[ignore = "long: minutes of Kafka"]
fn a_side_that_loses_no_write_is_not_said_to() {
    let desk = Desk::new("account-acks");
    let words = "compare kafka acks=1,all partition=leader for=40s seeds=5 --no-figures";
    let answer = flat(&desk.says(words, 10, "acks=1: FAIL: acknowledged writes are lost").out);
    assert!(answer.contains("no loss") && !answer.contains("all: FAIL"), "{answer}");
}

/// Finds and shrinks the first planted bug of a protocol, and checks the opening of its story.
#[cfg(feature = "mutants")]
fn tell_planted(desk: &Desk, protocol: &str, bug: &str) {
    let (name, planted) = (format!("protocol:{protocol}"), format!("mutant={bug}"));
    let found = desk.synod(&["fuzz", &name, &planted, "--events", "6000000", "-o", protocol]).out;
    let file = found.lines().find_map(|line| line.strip_prefix("trace    synod trace "));
    let told = opening(&desk.synod(&["trace", file.expect(&found)]).exits(0).out);
    assert_is_prose(&told);
    assert!(told.contains(" must keep "), "{told}");

    let needed = flat(&found);
    let Some((_, needed)) = needed.split_once("as this run passes without each: ") else { return };
    let needed = needed.split(". ").next().expect("a sentence");
    // Settings have a `=`, and a fault begins with its kind.
    for fault in needed.split("; ").filter(|it| !it.contains('=')) {
        let mut words = fault.split(' ');
        let kind = words.next().expect("a kind").replace("corrupt", "Byzantine");
        let (_, faults) = told.split_once("It took ").unwrap_or_else(|| panic!("{fault}: {told}"));
        // Each of several faults has a sentence of its own.
        let faults = faults
            .replace(". It was ", " ")
            .replace(". First came ", " ")
            .replace(". Then came ", " ");
        let faults = faults.split(". ").next().expect("a sentence");
        let nodes = words
            .filter(|word| word.parse::<sim_core::id::NodeId>().is_ok() && word.starts_with('n'));
        for word in nodes.chain([kind.as_str()]) {
            assert!(faults.contains(word), "{protocol} needs {fault}: {told}");
        }
    }
}

#[cfg(feature = "mutants")]
#[test]
fn planted_bugs_of_three_families_are_told() {
    let desk = Desk::new("account-planted");
    for (protocol, bug) in [("lease", "LS1"), ("oral_messages", "O01"), ("multi-paxos-kv", "P01")] {
        tell_planted(&desk, protocol, bug);
    }
}

#[cfg(feature = "mutants")]
#[test]
#[ignore = "long: a search in each protocol"]
fn a_planted_bug_of_every_protocol_is_told() {
    let desk = Desk::new("account-all-planted");
    let mut count = 0;
    for protocol in listed(&desk, "protocols") {
        if let Some(bug) = protocol["mutants"][0]["id"].as_str() {
            tell_planted(&desk, protocol["name"].as_str().expect("a name"), bug);
            count += 1;
        }
    }
    assert!(count >= 35, "{count}");
}

fn listed(desk: &Desk, topic: &str) -> Vec<Json> {
    let list = desk.synod(&["list", topic, "--format", "json"]).exits(0).out;
    let mut list: Json = serde_json::from_str(&list).expect("JSON");
    serde_json::from_value(list[topic].take()).expect("a list")
}

#[test]
fn the_page_of_a_run_has_its_sentences_and_a_point_for_each_request() {
    let desk = Desk::new("account-page");
    desk.says("trace raft crash=leader --seed 0 --open", 0, "results/raft-seed-0.html");
    let page = std::fs::read_to_string(desk.path("results/raft-seed-0.html")).expect("the page");
    let answered = page.split_once(" requests were answered").expect("a sentence").0;
    let answered =
        answered.rsplit('>').next().and_then(|it| it.split(' ').next()).expect("a count");
    assert!(page.contains(&format!("{answered} answered")), "the picture has {answered} points");
    assert!(page.contains("n1 became leader of term 2"));

    // Writes that a leader acknowledges while it is cut off are lost, and the others time out.
    let words = "trace kafka acks=1 partition=leader for=40s --seed 0";
    desk.says(&format!("{words} --chart requests.svg --requests"), 0, "requests.svg");
    let picture = std::fs::read_to_string(desk.path("requests.svg")).expect("the picture");
    assert!(picture.contains("acknowledged, then lost") && picture.contains("partition"));

    let late = "trace kafka crash=followers at=10s for=60s --seed 0";
    let told = flat(&desk.says(late, 0, "requests were answered").out);
    assert!(told.contains("within the deadline"), "{told}");

    desk.put("mine.toml", "protocol = \"raft\"");
    desk.synod(&["trace", "mine.toml", "--page", "mine.toml"]).exits(2);
    assert_eq!(std::fs::read_to_string(desk.path("mine.toml")).expect("it"), "protocol = \"raft\"");
}

#[test]
fn a_comparison_draws_a_dot_for_each_run() {
    let desk = Desk::new("account-spread");
    let draw = |seeds: u32| {
        desk.says(
            &format!("compare raft pbft workload.until=3s seeds={seeds} --chart bars.svg"),
            0,
            "bars.svg",
        );
        std::fs::read_to_string(desk.path("bars.svg"))
            .expect("the chart")
            .matches("opacity=\"0.9\"")
            .count()
    };
    let (few, more) = (draw(3), draw(6));
    assert!(few >= 6 && more == 2 * few, "{few} and {more} dots");
}

#[test]
fn every_heading_of_a_table_is_explained() {
    let desk = Desk::new("glossary-headings");
    let mut lines = Vec::new();
    for protocol in listed(&desk, "protocols") {
        let name = protocol["name"].as_str().expect("a name");
        if !["program", "machines", "job"].contains(&name) {
            lines.push(format!("protocol:{name} crash=n1 seeds=1 --no-extra-runs"));
        }
    }
    lines.push("compare raft pbft crash=leader seeds=2 --no-extra-runs".to_owned());
    lines.push("raft regions=frankfurt,london,paris nodes=3 seeds=1".to_owned());
    lines.push("review etcd layouts=east:3 failures=node seeds=1".to_owned());

    let mut headings = std::collections::BTreeSet::new();
    for line in &lines {
        let words = Vec::from_iter(line.split(' ').chain(["--no-figures", "--format", "markdown"]));
        let answer = desk.synod(&words).out;
        let rows = Vec::from_iter(answer.lines());
        // The first table is the result. Its corner and a review's columns are named by the user.
        let Some(rule) =
            rows.iter().position(|row| row.starts_with("|-") || row.starts_with("| -"))
        else {
            continue;
        };
        let cells = rows[rule - 1].split('|').map(str::trim).filter(|cell| !cell.is_empty());
        headings.extend(
            cells.take(if line.starts_with("review") { 1 } else { usize::MAX }).map(str::to_owned),
        );
    }
    assert!(headings.len() > 30, "{headings:?}");
    headings.retain(|heading| !desk.synod(&["explain", heading]).out.contains(": "));
    assert!(headings.is_empty(), "{headings:?}");
}

#[test]
fn explain_knows_the_words_of_a_newcomer_and_a_protocol_fits_on_a_screen() {
    let desk = Desk::new("glossary-words");
    for (word, meaning) in [
        ("rpo", "recovery point objective"),
        ("cut", "cuts the link between two nodes"),
        ("preset", "not that system's code"),
        ("agents", "members of a team"),
        ("totality", "every correct node"),
        ("client_placement", "both-sides"),
    ] {
        let answer = flat(&desk.synod(&["explain", word]).exits(0).out);
        assert!(answer.contains(meaning), "{answer}");
    }
    for protocol in listed(&desk, "protocols") {
        let answer =
            desk.synod(&["explain", protocol["name"].as_str().expect("a name")]).exits(0).out;
        assert!(answer.lines().count() <= 24, "{answer}");
    }
    desk.says("explain raft -v", 0, "max_staleness");
}

#[test]
fn the_short_help_is_short_and_wraps_and_the_long_one_has_the_rest() {
    let desk = Desk::new("short-help");
    let options = |help: &str| {
        help.lines().filter(|it| it.trim_start().starts_with('-') && it.contains("--")).count()
    };
    for command in ["sweep", "compare", "curve", "review", "fuzz", "trace", "test"] {
        let mut narrow = desk.command(&[command, "-h"]);
        let short = narrow.env("COLUMNS", "80").output().expect("the help").stdout;
        let short = String::from_utf8(short).expect("text");
        assert!(options(&short) <= 12, "{short}");
        assert!(short.lines().all(|line| line.chars().count() <= 80), "{short}");
    }
    assert!(options(&desk.says("sweep --help", 0, "--until-ci").out) >= 27);
}

#[test]
fn a_first_screen_has_the_size_of_a_fault_and_no_span_of_a_single_write() {
    let desk = Desk::new("first-screen-sizes");
    desk.says(
        "etcd nodes=3 slow_disk=leader factor=100 seeds=1",
        0,
        "disk-slow leader ×100 for 5 s",
    );
    desk.says("patroni lag=200ms crash=primary seeds=5", 10, "1 acknowledged write was lost");
}

#[test]
fn a_setting_beside_a_fault_of_the_same_thing_is_not_taken_for_its_size() {
    let desk = Desk::new("setting-or-size");
    for (line, note) in [
        ("etcd slow_disk=leader fsync=300ms", "slow_disk=leader factor=100"),
        ("raft cpu=1ms slow=n1", "slow=n1 work=50ms"),
        ("raft delay latency=20ms", "delay add=200ms"),
        ("raft slow-link latency=20ms", "slow-link factor=100"),
    ] {
        let said = desk.says(&format!("explain {line}"), 0, "");
        let all = flat(&format!("{}{}", said.out, said.err));
        assert!(all.contains("for the whole run") && all.contains(note), "{line}: {all}");
    }

    let said = desk.says("explain etcd slow_disk=leader factor=10 fsync=3ms", 0, "");
    assert!(!flat(&format!("{}{}", said.out, said.err)).contains("for the whole run"));
}

#[test]
fn only_a_node_that_lies_is_called_byzantine() {
    let desk = Desk::new("corrupt-or-byzantine");
    for (fault, named) in [
        ("corrupt=n1", " · Byzantine n1"),
        ("garble=20%", " · corrupt 20%"),
        ("disk-corrupt=n1", " · disk-corrupt n1"),
    ] {
        let said = desk.says(&format!("run pbft {fault}"), 0, "");
        assert!(flat(&said.out).contains(named), "{fault}: {}", said.out);
    }
}

#[test]
fn writes_that_a_crash_loses_are_explained_by_the_missing_sync() {
    let desk = Desk::new("unsynced-writes");
    let cause = "before they are synced to disk";
    for (line, is_told) in [
        ("kafka crash=all for=5s seeds=2 --no-figures", true),
        ("run kafka crash=all for=5s", true),
        ("trace kafka crash=all for=5s --seed 0", true),
        // The page cache outlives the process, so nothing is lost.
        ("run kafka kill=all for=5s", false),
    ] {
        assert_eq!(
            flat(&desk.says(&format!("{line} --no-fail"), 0, "").out).contains(cause),
            is_told,
            "{line}"
        );
    }
}

#[test]
fn a_refused_attempt_leads_to_the_right_command() {
    let desk = Desk::new("refused-attempts");
    for (attempt, lead) in [
        ("raft nodes=3 partition=n0-n2", "synod raft nodes=3 cut=n0:n2"),
        ("raft partition=bridge", "synod raft partition shape=bridge"),
        ("raft shape=bridge", "synod raft partition shape=bridge"),
        ("raft fsync=off crash=all", "synod raft disk-lie=all crash=all"),
        ("raft crash=leader+n4", "synod raft 'crash=[leader,n4]'"),
        ("raft crash=leader+2", r#"synod raft 'crash=["leader","2 random"]'"#),
        ("raft mtbf=30d", "churn=all up="),
        ("raft leader-crash", "such as crash=leader"),
        ("raft crash=leader --metric failover", "an option of `synod compare`"),
        ("cassandra n=3 r=2 w=2 claim=linearizability", "`synod fuzz` then searches"),
    ] {
        let refusal = flat(&desk.synod(&Vec::from_iter(attempt.split(' '))).err);
        assert!(refusal.contains(lead) && !refusal.contains("CoordinatorClock"), "{refusal}");
    }
    for (words, fault) in [
        ("rolling-restart", "deploy"),
        ("rolling-restart=all", "deploy"),
        ("profile=chaos", " faults ·"),
    ] {
        let answer =
            desk.says(&format!("raft {words} seeds=1 --no-figures --no-extra-runs"), 0, "PASS").out;
        let setup = answer.lines().next().expect("a line");
        assert!(setup.contains(fault) && !setup.contains("no faults"), "{answer}");
    }
}

#[test]
fn a_tie_of_medians_does_not_hide_the_tail() {
    let desk = Desk::new("hidden-tail");
    let answer = |words: &str| {
        let command = format!("compare raft {words} latency=20ms seeds=12 --no-figures");
        flat(&desk.says(&command, 0, "a tie").out)
    };
    // More clients make more first requests, which are left out.
    assert!(!answer("nodes=3,5").contains("Latency p99: "));

    let lossy = answer("loss=0%,1%");
    assert!(lossy.contains("Latency p99: ") && lossy.contains("significantly better"), "{lossy}");
}

/// Runs a command of the shell in a terminal of this width, with `bin` of the desk first in its path.
fn in_terminal(desk: &Desk, columns: usize, words: &str) -> String {
    require("script");
    let program = env!("CARGO_BIN_EXE_synod");
    let line = format!(
        "stty cols {columns} rows 50; PATH=\"$PWD/bin:$PATH\" '{program}' --color never -q {words}"
    );
    let mut script = std::process::Command::new("script");
    let output = script.args(["-qec", &line, "/dev/null"]).current_dir(desk.path("")).output();
    let output = output.expect("script runs");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).replace('\r', "")
}

#[test]
#[ignore = "needs script"]
fn a_table_takes_the_width_of_its_terminal() {
    let desk = Desk::new("terminal-width");
    let heading = |columns| {
        let words = "raft crash=leader seeds=2 --no-figures --no-extra-runs";
        let screen = in_terminal(&desk, columns, words);
        let heading = screen.lines().find(|line| line.trim_start().starts_with("median"));
        heading.expect(&screen).chars().count()
    };
    let (narrow, wide) = (heading(80), heading(160));
    assert!(narrow <= 80 && (81..=160).contains(&wide), "{narrow} and {wide} columns");
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs script"]
fn the_page_of_a_run_is_handed_to_the_browser_in_a_terminal() {
    use std::os::unix::fs::PermissionsExt as _;

    let desk = Desk::new("terminal-browser");
    std::fs::create_dir(desk.path("bin")).expect("a folder");
    desk.put("bin/xdg-open", "#!/bin/sh\necho \"$1\" > opened\n");
    let executable = std::fs::Permissions::from_mode(0o755);
    std::fs::set_permissions(desk.path("bin/xdg-open"), executable).expect("a program");

    // The browser is not waited for, so the shell reads from a pipe that it writes to.
    let words = "trace raft --seed 0 --open; timeout 60 cat opened";
    assert!(
        std::process::Command::new("mkfifo").arg(desk.path("opened")).status().unwrap().success()
    );
    let screen = in_terminal(&desk, 80, words);
    assert_eq!(screen.lines().last(), Some("results/raft-seed-0.html"), "{screen}");
}
