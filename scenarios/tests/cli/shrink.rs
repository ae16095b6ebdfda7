//! Shrinking: what is left is small, breaks the same, and does not depend on the machine.

use sampling::is_whole_range;

use crate::driver::Desk;

const LIARS: &str = "voting/two-liars-split";

#[test]
fn what_is_left_breaks_the_same_property_and_a_sweep_of_it_fails() {
    let desk = Desk::new("shrink");
    let said = desk.synod(&["shrink", LIARS, "--seed", "0", "-o", "small.toml"]).exits(0);
    assert!(said.out.contains("corrupt") && said.out.contains("horizon 20s→"), "{}", said.out);
    let text = desk.text("small.toml");
    for part in [
        "# Shrunk from two-liars-split, seed 0",
        "assumptions exceeded",
        "agreement = \"holds\"",
        "kind = \"corrupt\"",
    ] {
        assert!(text.contains(part), "no `{part}` in\n{text}");
    }
    // What has its default value is not written down.
    assert!(!text.contains("delta") && !text.contains("[limits]"), "{text}");
    let sweep = desk.synod(&["sweep", "small.toml", "--no-figures"]).exits(10);
    assert!(sweep.out.contains("agreement: n"), "{}", sweep.out);
    assert!(sweep.out.contains("voting tolerates 1"), "{}", sweep.out);
}

#[test]
fn the_result_is_the_same_bytes_on_one_thread_and_on_four() {
    let desk = Desk::new("shrink-threads");
    let left = |jobs: &str| {
        desk.synod(&["shrink", LIARS, "--seed", "3", "--seeds", "0..5", "-j", jobs]).exits(0).out
    };
    let one = left("1");
    assert!(one.contains("[expect]"), "{one}");
    assert_eq!(one, left("4"));
}

#[test]
fn a_run_that_stalls_is_shrunk_to_one_that_stalls() {
    let desk = Desk::new("shrink-stalled");
    let words = ["shrink", "raft/lost-majority", "--seed", "1", "--seeds", "0..0", "-o", "s.toml"];
    desk.synod(&words).exits(0);
    let text = desk.text("s.toml");
    assert!(text.contains("# stalled: ") && text.contains("seeds = \"1..2\""), "{text}");
    let sweep = desk.synod(&["sweep", "s.toml", "--no-figures"]).exits(11);
    assert!(sweep.out.contains("1 of 1"), "{}", sweep.out);
}

#[test]
fn tries_are_bounded_and_what_was_found_by_then_is_kept() {
    let desk = Desk::new("shrink-bounded");
    let words = ["shrink", LIARS, "--seed", "0", "--tries", "3", "-o", "small.toml"];
    let said = desk.synod(&words).exits(0);
    assert!(said.err.contains("stopped after 3 tries; --tries 12"), "{}", said.err);
    desk.synod(&["sweep", "small.toml", "--no-figures"]).exits(10);
}

#[test]
fn where_there_is_nothing_to_shrink_the_next_command_is_named() {
    let desk = Desk::with_vote("shrink-sound");
    let said = desk.synod(&["shrink", "vote.toml", "--seed", "7"]).exits(2);
    assert!(said.err.contains("seed 7 has no failure to shrink"), "{}", said.err);
    assert!(said.err.contains("next: synod sweep vote.toml"), "{}", said.err);
    let said = desk.synod(&["shrink", "vote.toml", "-o", "vote.toml"]).exits(2);
    assert!(said.err.contains("is an input of this command"), "{}", said.err);
    assert_eq!(desk.text("vote.toml"), crate::driver::VOTE);
}

#[test]
fn programs_are_told_what_people_are() {
    let desk = Desk::new("shrink-json");
    let said = desk.synod(&["shrink", LIARS, "--seeds", "0..3", "--format", "json"]).exits(0);
    let document: serde_json::Value = serde_json::from_str(&said.out).expect("JSON");
    assert_eq!(document["schema"], "synod.shrink/1");
    assert_eq!(
        (&document["verdict"], &document["reason"]),
        (&"unsafe".into(), &"agreement".into())
    );
    let events = |case: &str| document[case]["events"].as_u64().expect("a count");
    assert!(events("after") <= events("before"), "{document}");
    assert!(document["document"].as_str().is_some_and(|text| text.contains("protocol = ")));
}

#[test]
fn a_run_beyond_an_expected_limit_is_shrunk_to_one_that_is_beyond_it_too() {
    let desk = Desk::new("shrink-limit");
    let crashes = "[[fault]]\nkind = \"crash\"\ntarget = \"leader\"\nat = \"1s\"\n\
                   restart_after = \"1s\"\n\
                   [[fault]]\nkind = \"pause\"\ntarget = \"n0\"\nat = \"3s\"\nfor = \"10ms\"\n";
    let limit = |max: &str| {
        let expect = "[[expect]]\nmetric = \"failover_ms\"\nstat = \"p99\"";
        format!("{}\n{crashes}{expect}\nmax = \"{max}\"\n", crate::driver::LOG)
    };
    desk.put("log.toml", limit("20ms"));
    let words = ["shrink", "log.toml", "--seed", "2", "--seeds", "0..5", "-o", "small.toml"];
    let said = desk.synod(&words).exits(0);
    assert!(said.out.contains("faults 2→1"), "{}", said.out);
    let text = desk.text("small.toml");
    let found = text.lines().find(|line| line.starts_with("# failover_ms is "));
    assert!(
        found.is_some_and(|line| line.ends_with("expected was failover_ms p99 ≤ 20.")),
        "{text}"
    );
    assert!(text.contains("failover = \"max <= 20ms\""), "{text}");
    desk.synod(&["sweep", "small.toml", "--no-figures"]).exits(12);

    if !is_whole_range() {
        return;
    }
    desk.synod(&["sweep", "small.toml", "known=slow", "--no-figures"]).exits(0);
    // A run of a stored sweep has the limits of its point.
    let sweep = ["sweep", "log.toml", "--seeds", "0..2", "--no-figures", "--no-fail"];
    desk.synod(&sweep).exits(0);
    let stored = desk.synod(&["shrink", "latest", "--run", "1", "--tries", "20"]).exits(0);
    assert!(stored.out.contains("# failover_ms is "), "{}", stored.out);
    desk.put("log.toml", limit("11s"));
    let said = desk.synod(&["shrink", "log.toml", "--seed", "2"]).exits(2);
    assert!(said.err.contains("every metric is within its limits"), "{}", said.err);
}

/// That somebody is answered is owed by every service, and is no property of its protocol.
#[test]
fn a_run_in_which_nobody_is_answered_is_shrunk_to_one_that_stalls() {
    let desk = Desk::new("shrink-silent");
    let silent = "horizon = \"60s\"\nliveness_timeout = \"10s\"\nbudget = 3\n\
                  protocol = { kind = \"plumtree\", nodes = 3 }\n\
                  [[fault]]\nkind = \"pause\"\nat = \"0s\"\ntarget = \"all\"\npermanent = true\n";
    desk.put("silent.toml", silent);
    desk.synod(&["shrink", "silent.toml", "--seed", "0", "-o", "s.toml"]).exits(0);
    assert!(desk.text("s.toml").contains("stalled = \"never\""), "{}", desk.text("s.toml"));
    desk.synod(&["test", "s.toml"]).exits(11);
    desk.synod(&["test", "s.toml", "known=silent"]).exits(0);
}
