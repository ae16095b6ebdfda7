//! `synod explore`: what it finds, what it calls complete, and the scenario that it writes.

use sampling::{is_whole_range, sample, size};

use crate::driver::{Desk, Said};

/// Three servers, and one client that finds the leader.
const RAFT: [&str; 6] =
    ["explore", "raft", "--set", "protocol.nodes=3", "--set", "workload.clients=1"];

/// What it said, without the breaks of lines.
fn words(said: &Said) -> String {
    said.out.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
#[cfg_attr(not(feature = "mutants"), ignore = "needs --features mutants")]
fn a_planted_bug_gives_an_order_that_other_commands_take() {
    let desk = Desk::new("explore");
    for (mutant, property) in sample(
        1,
        [("R03", "term_monotonicity"), ("R02", "election_safety"), ("R13", "leader_completeness")],
    ) {
        let plant = format!("protocol.mutant={mutant}");
        let said =
            desk.synod(&[&RAFT[..], &["--set", &plant, "-o", "found.toml"]].concat()).exits(10);
        assert!(
            said.out.starts_with(&format!("raft+{mutant} breaks {property} after ")),
            "{}",
            said.out
        );
        // The scenario expects what it shows.
        desk.synod(&["test", "found.toml"]).exits(0);
        let traced = desk.synod(&["trace", "found.toml"]).exits(0).out;
        assert!(traced.contains(&format!("✗ FAIL: {property}")), "{traced}");
        let saved = format!("{mutant}.trace");
        desk.synod(&["trace", "found.toml", "--save", &saved]).exits(0);
        desk.synod(&["replay", &saved]).exits(0);
    }

    if !is_whole_range() {
        return;
    }
    let before = desk.text("found.toml");
    desk.synod(&["shrink", "found.toml", "-o", "small.toml"]).exits(0);
    let events = |text: &str| text.lines().filter(|line| line.starts_with("    \"")).count();
    assert!(events(&desk.text("small.toml")) <= events(&before));
}

#[test]
fn the_space_of_a_correct_protocol_is_finished_within_its_bounds() {
    let desk = Desk::new("explored");
    let bounds =
        ["--timeouts", "1", "--crashes", "0", "--reorders", "0", "--delays", size("1", "2")];
    let voting = ["explore", "voting", "--set", "protocol.nodes=3", "--requests", "3"];
    let said = desk.synod(&[&voting[..], &bounds].concat()).exits(0);
    assert!(words(&said).contains("The search is complete: "), "{}", said.out);
    // What is not finished is not called so.
    let said = desk.synod(&[&RAFT[..], &["--states", size("100", "1000")]].concat()).exits(20);
    assert!(words(&said).contains("the search stopped after "), "{}", said.out);
    assert!(!words(&said).contains("The search is complete"), "{}", said.out);
}
