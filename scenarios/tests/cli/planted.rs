//! The written scenarios of planted bugs show real violations, and the search finds bugs that need its later styles.

use std::fs;

use serde_json::Value as Json;

use crate::clusters::repository;
use crate::driver::{Desk, input};

#[test]
fn each_written_scenario_fails_with_its_bug_and_passes_without() {
    let desk = Desk::new("planted-scenarios");
    let mut count = 0;
    for entry in fs::read_dir(repository("scenarios/tests/planted")).unwrap() {
        let path = entry.unwrap().path();
        let (bug, text) =
            (path.file_stem().unwrap().to_str().unwrap(), fs::read_to_string(&path).unwrap());
        let (scenario, expected) = text.split_once("[expect]\n").unwrap();
        let property = expected.strip_suffix(" = \"breaks\"\n").unwrap();
        let mutants = protocols::REGISTRY.iter().flat_map(|entry| entry.mutants);
        assert!(mutants.filter(|it| it.id == bug).any(|it| it.breaks.contains(&property)), "{bug}");

        desk.put("planted.toml", &text);
        desk.synod(&["test", "planted.toml"]).exits(0);
        let told = desk.synod(&["run", "planted.toml"]).out;
        assert!(told.contains("within the fault model") && !told.contains("outside"), "{told}");

        let line = format!("mutant = \"{bug}\"\n");
        assert!(scenario.contains(&line), "{bug}");
        // Without the bug, a fault may find no message to lose.
        desk.put("fixed.toml", scenario.replace(&line, "") + "[expect]\npromises = \"kept\"\n");
        desk.says("sweep fixed.toml", 0, "PASS");
        count += 1;
    }
    assert_eq!(count, 14);
}

fn search(desk: &Desk, words: &str) -> Json {
    let words = format!("fuzz {words} --format json");
    serde_json::from_str(&desk.synod(&Vec::from_iter(words.split(' '))).out).unwrap()
}

#[test]
fn settings_that_promise_more_are_held_to_that_promise() {
    let desk = Desk::new("planted-promises");
    let checked = |words| search(&desk, words)["checked"]["linearizability"].as_u64();
    assert!(checked("quorum-store --events 1500000") >= Some(5));
    // Without a blocking repair, no setting gives that promise.
    assert_eq!(checked("quorum-store read_repair=async --events 700000"), None);
}

#[test]
fn what_searches_have_found_in_the_protocols_stays_fixed() {
    let desk = Desk::new("planted-real");
    for name in [
        "late-repair.toml",
        "vote-at-boot.toml",
        "full-memory.toml",
        "silent-source.toml",
        "late-reply-after-refusal.toml",
        "corrupt-agent-and-keeper.toml",
    ] {
        desk.synod(&["test", input(name).to_str().unwrap()]).exits(0);
    }
    let tied =
        "run voting nodes=1 rule=schulze tie=first unranked=absent impartial=true --seed 11166";
    desk.says(tied, 0, "PASS");

    let told = desk.synod(&["run", input("unheard-removal.toml").to_str().unwrap()]).out;
    assert!(told.contains("Outside the fault model"), "{told}");

    let told = desk.synod(&["run", input("no-replay-window.toml").to_str().unwrap()]).out;
    assert!(told.contains("PASS"), "{told}");
}

#[test]
fn an_excuse_for_a_failure_reaches_no_further_than_its_reason() {
    let desk = Desk::new("planted-excuses");
    let told = desk.synod(&["run", input("restarted-spare.toml").to_str().unwrap()]).out;
    assert!(told.contains("FAIL") && !told.contains("Outside the fault model"), "{told}");

    let edited = input("edited-before-corruption.toml");
    let told = desk.synod(&["run", edited.to_str().unwrap(), "--seed", "1"]).out;
    assert!(told.contains("40 % of the attacks succeeded"), "{told}");
}

#[test]
#[ignore = "long: a search"]
fn storms_and_aimed_faults_do_not_depend_on_the_threads() {
    let desk = Desk::new("planted-threads");
    let [one, three] =
        [1, 3].map(|jobs| search(&desk, &format!("multi-paxos --events 14000000 -j{jobs}")));
    assert!(one["runs"].as_u64() > Some(1_000), "{one}");
    assert_eq!(one, three);
}
