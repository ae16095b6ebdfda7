//! Synod can run whatever it saves or suggests: a saved file gives the verdict of its command line, each printed command
//! loads, and one that repeats a failure reaches it.

use std::any::Any;
use std::fs;
use std::panic::catch_unwind;

use rayon::prelude::*;
use sampling::{sample, size};
use serde_json::{Value as Json, json};

use crate::driver::{Desk, Said};
use crate::page::Page;
use crate::pages::{guides, root};

/// The exit codes of a command that has loaded its scenarios.
const VERDICTS: [i32; 5] = [0, 10, 11, 12, 20];

/// Two variants of one protocol, of which the second violates regularity.
pub(crate) const TWO: &str = r#"
nodes = 3
seeds = "0..3"
allow_unsafe = true
loss = "10%"
protocol = [
  { kind = "quorum-store", label = "strict", claim = "regularity", read_quorum = 2, write_quorum = 2 },
  { kind = "quorum-store", label = "loose", claim = "regularity", read_quorum = 1, write_quorum = 1 },
]
"#;

/// Variants, presets, teams and curves; many of them fail, so that they print a repeat command.
const LINES: [&str; 22] = [
    "sweep two.toml",
    "sweep two.toml --only loose sync=1ms,2ms",
    "compare two.toml",
    "compare raft raft:pre_vote=true nodes=3 rate=5/s crash=leader",
    "sweep raft raft:sync=40ms:label='slow disk' nodes=3 rate=5/s 'decide_max<60ms'",
    "sweep raft raft:sync=40ms nodes=3 rate=5/s sync=1ms,2ms",
    "compare raft raft:sync=40ms nodes=3 rate=5/s loss=0%,5%",
    "compare raft nodes=3 rate=5/s loss=0%,5% sync=1ms,2ms",
    "compare swim:sync=5s swim:sync=60s crash=1",
    "compare etcd consul nodes=3 rate=2/s kill=leader",
    "sweep etcd consul nodes=3 rate=2/s kill=leader 'outage<4s'",
    "sweep raft like=etcd,consul nodes=3 rate=2/s kill=leader 'outage<4s'",
    "sweep raft raft-kv like=etcd nodes=3 rate=2/s crash=leader 'outage<500ms'",
    "compare etcd etcd:election-timeout=3000 nodes=3 rate=2/s crash=leader",
    "compare sentinel kafka raft-kv:like=etcd down-after-milliseconds=3000 nodes=3 rate=1/s crash=leader",
    "sweep sentinel kafka reads=0% rate=1/s partition=leader for=43s 'lost_writes<1'",
    "sweep raft pbft tolerates=1,2 rate=5/s crash=leader 'outage<100ms'",
    "sweep byzantine-coordinator agents=ann,bob,cy,dee byzantine=2",
    "sweep lease 'agents=code reviewer,bob,cy' lease=5s takes=8s renew=never",
    "curve raft raft:batch=1 nodes=3 payload=16kB uplink=10Mbit warm_up=1s until=5s 'decide_max<100ms'",
    "curve raft raft:uplink=5Mbit nodes=3 payload=16kB uplink=10Mbit warm_up=1s until=5s",
    "compare raft multi-paxos curve=true nodes=3 payload=16kB uplink=10Mbit warm_up=1s until=5s",
];

/// The words of a command, as a shell splits them.
fn words(line: &str) -> Vec<String> {
    shlex::Shlex::new(line).collect()
}

fn run(desk: &Desk, words: &[String], flags: &str) -> Said {
    let flags = flags.split_whitespace();
    desk.synod(&Vec::from_iter(words.iter().map(String::as_str).chain(flags)))
}

/// The same for a command that must load.
#[track_caller]
fn loads(desk: &Desk, words: &[String], flags: &str) -> Said {
    let said = run(desk, words, flags);
    assert!(VERDICTS.contains(&said.code), "{words:?} {flags}: {said:?}");
    said
}

/// What a result says of its configurations, without the names of scenarios and files.
fn verdict(said: &Said) -> Json {
    let document: Json = serde_json::from_str(&said.out).expect("JSON");
    let each = |list: &str, keys: &[&str]| -> Json {
        let items = document[list].as_array().into_iter().flatten();
        items.map(|item| keys.iter().map(|key| item[key].clone()).collect::<Json>()).collect()
    };
    json!({
        "code": said.code,
        "kind": document["conclusion"]["kind"],
        "points": each("points", &["identity", "verdicts"]),
        "sides": document["sides"],
        "rows": each("rows", &["metric", "base_value", "other_value", "meaning"]),
        "curves": each("curves", &["peak_per_s"]),
    })
}

/// Runs the commands that a screen suggests. After a violation or a stall, a trace must show it.
fn follow_suggestions(desk: &Desk, said: &Said) {
    for line in said.out.lines().chain(said.err.lines()) {
        let Some((label, command)) = line.split_once(" synod ") else { continue };
        if !["next", "next:", "trace", "repro", "compare"].contains(&label.trim()) {
            continue;
        }
        let mut command = words(command);
        let flags = match command[0].as_str() {
            "trace" | "replay" => "",
            "fuzz" => "--events 100 -o kept",
            "test" => {
                // It asks for as many seeds as would decide a limit.
                command
                    .iter_mut()
                    .filter(|word| word.starts_with("0.."))
                    .for_each(|it| "0..1".clone_into(it));
                ""
            }
            _ => "--dry-run",
        };
        let next = run(desk, &command, flags);
        // That refusal comes after the scenarios have loaded.
        let has_loaded =
            VERDICTS.contains(&next.code) || next.err.contains("a curve has no estimate");
        assert!(has_loaded, "{line}\n{next:?}");
        if command[0] == "trace" && [10, 11].contains(&said.code) {
            assert!(next.out.starts_with("✗ FAIL"), "{line}\n{next:?}");
        }
    }
}

/// Checks that each repeat command of a test makes the very run that failed, and says that it fails. Returns their number.
pub(crate) fn follow_repeats(desk: &Desk, test: &[String]) -> usize {
    let said = loads(desk, test, "--format json -o tested");
    let document: Json = serde_json::from_str(&said.out).expect("JSON");
    let mut count = 0;
    for scenario in document["scenarios"].as_array().expect("scenarios") {
        let cases = scenario["cases"].as_array().expect("cases").iter();
        for case in
            cases.filter(|case| case["repro"].is_string() && case["answer"] != "inconclusive")
        {
            let mut command = words(case["repro"].as_str().unwrap()).split_off(1);
            let story = loads(desk, &command, "");
            // One run cannot contradict a limit on a percentile of the runs.
            let claim = case["expected"].as_str().unwrap().split(" where ").next().unwrap();
            let is_of_one_run =
                [" max ", " min ", "all runs", "holds"].iter().any(|word| claim.contains(word));
            assert!(story.out.starts_with("✗ FAIL") || !is_of_one_run, "{case}\n{story:?}");

            "run".clone_into(&mut command[0]);
            let again: Json =
                serde_json::from_str(&loads(desk, &command, "--format json").out).unwrap();
            let [hash, point] =
                [&again["trace_hash"], &case["point_id"]].map(|it| it.as_str().unwrap());
            let is_row = |row: &str| row.contains(hash) && row.split(',').nth(1) == Some(point);
            assert!(tables(desk).iter().any(|table| table.lines().any(is_row)), "{case}");
            assert_eq!(again["identity"], case["identity"]);
            count += 1;
        }
    }
    count
}

/// The runs of all scenarios that `test` has stored.
fn tables(desk: &Desk) -> Vec<String> {
    let folders = |path| fs::read_dir(path).into_iter().flatten().map(|it| it.unwrap().path());
    let sweeps = folders(desk.path("tested")).flat_map(folders);
    sweeps.filter_map(|sweep| fs::read_to_string(sweep.join("runs.csv")).ok()).collect()
}

const FEW: &str = "--seeds 0..2 --no-figures --no-extra-runs -j 1";

/// Saves a line of `sweep`, `curve` or `compare`, and checks that the file gives its verdict with two seeds. Returns the
/// exit code, unless no file can hold the line.
fn check_saved(desk: &Desk, line: &[String]) -> Option<i32> {
    let _ = fs::remove_file(desk.path("saved.toml"));
    let typed = run(desk, line, &format!("{FEW} --format json --save saved.toml"));
    if typed.err.contains("--save writes one scenario, and these are several") {
        return None;
    }
    assert!(VERDICTS.contains(&typed.code), "{typed:?}");
    let saved = [line[0].clone(), "saved.toml".to_owned()];
    let again = loads(desk, &saved, &format!("{FEW} --format json"));
    assert_eq!(verdict(&again), verdict(&typed), "{line:?}\n{}", desk.text("saved.toml"));
    Some(typed.code)
}

/// Checks a line of the manual. Only a sweep is repeated for its suggestions, since it finds its runs stored.
fn check_of_manual(desk: &Desk, line: &[String]) -> usize {
    if check_saved(desk, line).is_none() || line[0] == "sweep" {
        follow_suggestions(desk, &loads(desk, line, &format!("{FEW} -v")));
    }
    0
}

/// Checks a line, its suggestions, and the test that it saves. Returns the number of repeated failures.
fn check(desk: &Desk, line: &[String]) -> usize {
    let code = check_saved(desk, line);
    follow_suggestions(desk, &loads(desk, line, &format!("{FEW} -v")));
    let Some(code) = code else { return 0 };

    if line[0] == "compare" {
        return 0;
    }
    let test = words("test saved.toml --seeds 0..2 -j 1");
    let tested = run(desk, &test, "").exits(code);
    follow_suggestions(desk, &tested);
    follow_repeats(desk, &test)
}

/// The same with the message of a failure, which another thread would not show.
fn try_check(
    desk: &Desk,
    line: &[String],
    check: fn(&Desk, &[String]) -> usize,
) -> Result<usize, String> {
    let message =
        |panic: Box<dyn Any + Send>| panic.downcast::<String>().map(|it| *it).unwrap_or_default();
    catch_unwind(|| check(desk, line))
        .map_err(|panic| format!("{}\n{}", line.join(" "), message(panic)))
}

/// The number of repeated failures, if all lines have passed.
#[track_caller]
fn total(results: Vec<Result<usize, String>>) -> usize {
    let errors: Vec<String> = results.iter().filter_map(|result| result.clone().err()).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n\n"));
    results.into_iter().flatten().sum()
}

#[test]
fn variants_presets_and_teams() {
    let check_line = |(place, line): (usize, &&str)| {
        let desk = Desk::new(&format!("closure-{place}"));
        desk.put("two.toml", TWO);
        try_check(&desk, &words(line), check)
    };
    let repeated = total(sample(1, LINES).par_iter().enumerate().map(check_line).collect());
    assert!(repeated >= size(1, 15), "only {repeated} failures were repeated");
}

/// A command of the manual as a line for [`check_of_manual`]; `None` if it is another command, or has flags that `--save` refuses.
fn line_of_manual(typed: &str) -> Option<Vec<String>> {
    const OWN_FLAGS: [&str; 10] = [
        "--seeds",
        "--save",
        "--chart",
        "--format",
        "-o",
        "--out",
        "-j",
        "--metric",
        "--fail-on",
        "--until-ci",
    ];
    const OTHER_MODES: [&str; 8] =
        ["--resume", "--shard", "--runs", "--faults", "--profile", "--seed", "--dry-run", "--help"];
    let mut all = words(typed.strip_prefix("synod ")?).into_iter();
    let mut line = Vec::new();
    while let Some(word) = all.next().filter(|word| !["|", ">", "&&"].contains(&word.as_str())) {
        if OTHER_MODES.contains(&word.as_str()) || word.contains("latest") || word.contains('$') {
            return None;
        } else if OWN_FLAGS.contains(&word.as_str()) {
            all.next();
        } else if !["--quick", "-v", "-q", "--no-figures", "--no-extra-runs", "--no-fail"]
            .contains(&word.as_str())
        {
            line.push(word);
        }
    }
    match scenarios::definition().find_subcommand(&line[0]) {
        None if line[0] != "help" => line.insert(0, "sweep".to_owned()),
        // The coordinators of a job are several scenarios, which no file holds.
        _ if line[0] == "compare" && ["decision", "shared-state"].contains(&line[1].as_str()) => {
            return None;
        }
        _ if ["sweep", "curve", "compare"].contains(&line[0].as_str()) => {}
        _ => return None,
    }
    Some(line)
}

#[test]
#[ignore = "long: the commands of the manual"]
fn command_lines_of_the_manual() {
    let check_page = |name: String| {
        let (page, desk) =
            (Page::read(&root(), &name), Desk::new(&format!("closure-{}", name.replace('/', "-"))));
        let (mut checked, mut left_out) = (Vec::new(), Vec::new());
        for block in page.blocks() {
            if let Some(title) = &block.title {
                fs::create_dir_all(desk.path(title).parent().unwrap()).unwrap();
                desk.put(title, &block.text);
            }
            for command in page.commands(&block) {
                let Some(line) = line_of_manual(&command.typed) else { continue };
                // Earlier commands make some files, and others need a program.
                let is_absent = |word: &String| {
                    word.contains('.') && !word.contains('=') && !desk.path(word).is_file()
                };
                if line.iter().any(is_absent)
                    || block.text.contains("program")
                    || name.contains("program")
                {
                    left_out.push(command.typed);
                } else {
                    checked.push(try_check(&desk, &line, check_of_manual));
                }
            }
        }
        (checked, left_out)
    };
    let (checked, left_out): (Vec<Vec<_>>, Vec<Vec<String>>) =
        guides().into_par_iter().map(check_page).unzip();
    let (results, left_out) = (checked.concat(), left_out.concat());
    let checked = results.len();
    total(results);
    assert!(
        checked >= 4 * left_out.len() && checked >= 40,
        "{checked} were checked, but not {left_out:#?}"
    );
}
