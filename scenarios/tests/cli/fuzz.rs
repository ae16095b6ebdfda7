//! `synod fuzz`: its limits, its kept cases, its audits, and what it prints of a cause.

use rayon::prelude::*;
use sampling::{is_whole_range, sample};
use serde_json::Value as Json;

use crate::driver::Desk;

/// A store whose quorums do not meet.
const STORE: &str = "horizon = \"10s\"\nallow_unsafe = true\n[protocol]\nkind = \"quorum-store\"\nnodes = 3\n\
    read_quorum = 1\nwrite_quorum = 1\nclaim = \"regularity\"\n[workload]\nrate = \"50/s\"\nkeys = 2\n";

/// The protocols that write nothing.
const WITHOUT_DISK: [&str; 5] =
    ["alternating-offers", "concession", "oral_messages", "server", "signed_messages"];

fn fuzz(desk: &Desk, line: &str, code: i32) -> Json {
    let words: Vec<&str> =
        ["fuzz"].into_iter().chain(line.split(' ')).chain(["--format", "json"]).collect();
    serde_json::from_str(&desk.synod(&words).exits(code).out).expect("JSON")
}

#[test]
fn a_kept_case_fails_until_the_bug_is_fixed_and_is_skipped_by_later_searches() {
    let desk = Desk::new("fuzz");
    desk.put("store.toml", STORE);
    let line = "fuzz store.toml --events 300000";
    let said = desk.says(line, 10, "kept store-regularity.toml");
    assert!(said.out.starts_with("✗ Found: regularity is violated"), "{}", said.out);
    let kept = desk.text("store-regularity.toml");
    desk.says("test store-regularity.toml", 10, "regularity");
    desk.says(
        "test store-regularity.toml protocol.read_quorum=2 protocol.write_quorum=2",
        0,
        "PASS",
    );

    if !is_whole_range() {
        return;
    }

    let again = fuzz(&desk, "store.toml --events 30000", 10);
    assert!(
        again["failure"].is_null() && again["skipped"][0]["runs"].as_u64() > Some(0),
        "{again}"
    );
    assert!(!desk.path("store-regularity-2.toml").exists());
    desk.put(
        "store-regularity.toml",
        kept.replacen("name = ", "known = \"weak quorums\"\nname = ", 1),
    );
    desk.says("fuzz store.toml --events 30000", 0, "FAIL (known)");

    // Another folder has no kept case, and gets the same one from any number of threads.
    desk.says(&format!("{line} -o cases -j1"), 10, "cases/store-regularity.toml");
    assert_eq!(desk.text("cases/store-regularity.toml"), kept);
}

#[test]
fn a_search_keeps_to_its_limits_and_says_how_to_go_on() {
    let desk = Desk::new("fuzz_limits");
    for protocol in sample(1, ["tendermint", "alternating-offers"]) {
        let first = fuzz(&desk, &format!("{protocol} --events 20000"), 0);
        assert!((1..=20_000).contains(&first["events"].as_u64().unwrap()), "{first}");
        let next =
            format!("next     synod fuzz {protocol} --seed {} --events 20000", first["next_seed"]);
        let said = desk.says(&format!("fuzz {protocol} --events 20000"), 0, "That proves nothing");
        assert_eq!(said.out.lines().last(), Some(next.as_str()));
    }
    if !is_whole_range() {
        return;
    }

    assert_eq!(
        fuzz(&desk, "raft --max-time 1ns --seed 7", 20)["next_seed"].as_u64().map(|it| it >= 7),
        Some(true)
    );
}

#[test]
#[ignore = "long: a search"]
fn every_protocol_passes_a_small_search_that_checks_its_audits() {
    let desk = Desk::new("fuzz_all");
    protocols::REGISTRY.par_iter().for_each(|entry| {
        let is_brief = ["bargain", "decision", "estimate"].contains(&entry.problem);
        let events = if is_brief { 30_000 } else { 400_000 };
        let found = fuzz(&desk, &format!("protocol:{} --events {events} -j1", entry.name), 0);
        assert!(found["within_fault_model"].as_u64() >= Some(3), "{}: {found}", entry.name);
        let is_checked = |audit: &str| found["checked"][audit].as_u64() > Some(0);
        let has_disk = !WITHOUT_DISK.contains(&entry.name);
        assert_eq!(is_checked("survives_restart"), has_disk, "{}", entry.name);
        let has_steps =
            ["log", "kv", "register"].contains(&entry.problem) && entry.name != "server";
        assert!(is_checked("justified_steps") || !has_steps, "{}", entry.name);
    });
}

#[test]
#[cfg(feature = "mutants")]
#[ignore = "long: a search"]
fn audits_find_a_mistake_before_it_does_harm_and_only_where_they_are_named() {
    let desk = Desk::new("fuzz_audits");
    for (line, code) in [("", 0), (" check=[survives_restart]", 10)] {
        for bug in ["raft mutant=R02", "multi-paxos mutant=P02", "gossip mutant=GO2"] {
            let part = if code == 0 { "PASS: safety" } else { "survives_restart" };
            desk.says(&format!("{bug} --seeds 0..8 --no-figures{line}"), code, part);
        }
    }
    for (bug, audit) in [
        ("epaxos mutant=EP5", "survives_restart"),
        ("raft mutant=R13", "justified_steps"),
        ("raft mutant=R21", "justified_steps"),
        ("raft mutant=R30", "justified_steps"),
        ("epaxos mutant=EP1", "justified_steps"),
        ("pbft mutant=B03", "justified_steps"),
        ("hotstuff mutant=H01", "justified_steps"),
        ("protocol:consensus-builder mutant=CB1", "justified_steps"),
    ] {
        let found = fuzz(&desk, &format!("{bug} --events 3000000"), 10);
        assert_eq!(found["failure"], audit, "{bug}");
        let fixed: Vec<&str> = found["document"]
            .as_str()
            .unwrap()
            .lines()
            .filter(|it| !it.starts_with("mutant"))
            .collect();
        desk.put("fixed.toml", fixed.join("\n"));
        // EP5 also shows in two nodes of which one stays down. Shrinking must not go that far.
        desk.says("test fixed.toml", 0, "and liveness held");
    }
}

#[test]
fn a_stall_shows_last_states_and_repeated_messages_and_a_crash_its_torn_record() {
    let desk = Desk::new("fuzz_cause");
    let faults =
        "[[fault]]\nkind = \"crash\"\nat = \"1ms\"\ntarget = [\"n0\", \"n1\"]\nkeeps = \"torn\"\n";
    desk.put("s.toml", format!("protocol = \"raft\"\nnodes = 3\ndisk.sync = \"5ms\"\n{faults}"));
    let said = desk.synod(&["trace", "s.toml", "--seed", "0"]);
    for part in [
        "n0 loses unsynced writes",
        "torn",
        "Last states:",
        "n0  is down",
        "waits on timer",
        "RequestVote",
    ] {
        assert!(said.out.contains(part), "{part}: {}", said.out);
    }
}

#[test]
fn a_stall_shows_the_fields_of_a_state_that_is_wrapped_in_another() {
    let line = "trace protocol:quorum-store crash=majority at=1s duration=6s liveness_timeout=2s";
    let said = Desk::new("stall_wrapped").synod(&Vec::from_iter(line.split(' ')));
    assert!(said.out.contains("n0  held: ") && !said.out.contains("Replica {"), "{}", said.out);
}

/// Cases that a search of the built-in protocols has found. None is a violation within the fault model now.
#[test]
fn former_findings_pass() {
    let desk = Desk::new("fuzz_former");
    let cases = include_str!("fuzz-findings.txt");
    for case in cases.split("---\n") {
        desk.put("case.toml", case);
        let said = desk.synod(&["test", "case.toml"]);
        // Without an update there is nothing to check.
        let code = if case.contains("crdt") { 20 } else { 0 };
        assert_eq!(said.code, code, "{case}\n{}{}", said.out, said.err);
    }
}

/// An accrual detector with an exponential model needs 18 periods, more than the liveness timeout of the drawn case.
#[test]
fn a_slow_detector_is_no_stall() {
    let found = fuzz(&Desk::new("fuzz_slow"), "heartbeat --seed 6875 --events 20000", 0);
    assert!(found["failure"].is_null() && found["runs"].as_u64() > Some(0), "{found}");
}

#[test]
fn a_removed_leader_blocks_no_election() {
    let line = "raft nodes=2 member_changes_at=apply pre_vote=false,true rate=500/s workload.start=900ms workload.until=1100ms \
                remove=n0 at=1s crash=n1 at=1008ms for=500ms seeds=0..30 --no-figures";
    Desk::new("fuzz_removed").says(line, 0, "PASS: safety and liveness held");
}

#[test]
fn a_kept_case_does_not_fail_for_a_loss_that_its_drawn_settings_permit() {
    const CASE: &str = r#"stored = true
nodes = 2
duration = "38s"
liveness_timeout = "19s"
check = ["linearizability", "no_lost_write"]
seeds = "7..9"
protocol = { kind = "primary-backup", flush = "background" }
fault = [{ kind = "disk-full", target = ["n0"], on = "committed", for = "1ms" }]
workload.operations = [{ at = "4ms", do = "put", key = 1 }, { at = "7ms", do = "put", key = 1 }]
"#;
    let desk = Desk::new("fixed-case");
    desk.put("plain.toml", CASE);
    desk.says("test plain.toml", 10, "acknowledged writes are lost");
    desk.put("kept.toml", format!("{CASE}found.failure = \"log_matching\"\n"));
    desk.says("test kept.toml", 0, "PASS");
}

#[test]
#[ignore = "long: a search"]
fn the_setting_that_fixes_a_scenario_fixes_its_kept_case() {
    let cases = [
        ("store.toml", "read_quorum=3"),
        ("register/no-write-back", "read_repair=sync"),
        ("quorum/majority-of-the-reachable", "electorate=all"),
        ("work/long-tool-call", "lease=900s"),
        ("kv/revoked-by-a-former-leader", "expiry=leader"),
        ("coordinators/quorum-manager", "write_quorum=5"),
        ("voting nodes=5 quorum=2 allow_unsafe=true", "quorum=3"),
    ];
    cases.par_iter().enumerate().for_each(|(place, (scenario, fix))| {
        let desk = Desk::new(&format!("fuzz_fix_{place}"));
        desk.put("store.toml", STORE);
        // A job that outlasts its lease stalls; the others violate safety.
        let code = if scenario.starts_with("work/") { 11 } else { 10 };
        let found = fuzz(&desk, &format!("{scenario} --events 3000000 -j1"), code);
        desk.says(
            &format!("test {} {fix}", found["file"].as_str().unwrap()),
            0,
            // The voters are split evenly, so the fixed rule decides nothing, as in the scenario itself.
            if scenario.starts_with("quorum/") { "and liveness held" } else { "PASS" },
        );
        desk.says(
            &format!("fuzz {scenario} {fix} --events 20000"),
            0,
            &format!("no longer fails with protocol.{fix}"),
        );
    });
}

#[test]
fn a_search_names_what_it_leaves_out() {
    let desk = Desk::new("fuzz_left_out");
    desk.says("fuzz raft crash=leader outage<100ms --events 20000", 12, "max outage < 100 ms");
    desk.says("fuzz bracha/three-nodes --events 20000", 0, "within the fault model");
    desk.says("explore raft nodes=3 --events 2", 0, "1146 states");
    desk.says("explore raft nodes=3 sync=0ms --events 2", 0, "a crash before a sync");
}

#[test]
#[ignore = "long: its case comes from a search and its shrinking"]
fn a_saved_case_needs_neither_its_name_nor_its_comments() {
    let desk = Desk::new("fuzz_renamed");
    desk.put("store.toml", STORE);
    let found = fuzz(&desk, "store.toml --events 300000 -o elsewhere", 10);
    let lines = found["document"].as_str().unwrap().lines().filter(|line| !line.starts_with('#'));
    let text = Vec::from_iter(lines).join("\n");

    let older = text.split("[found]").next().unwrap();
    for text in [&text.replace("store-shrunk", "mine"), older] {
        desk.put("stale-read.toml", text);
        desk.says("fuzz store.toml --events 1", 10, "stale-read.toml shows that regularity");
    }
    // It is no case of another scenario in that folder.
    desk.put("other.toml", STORE);
    desk.says("fuzz other.toml --events 1", 0, "No violation");
}

#[test]
#[ignore = "long: a search and its shrinking"]
fn an_expected_property_is_searched_and_shrunk() {
    let desk = Desk::new("fuzz_expected");
    let system = "seeds = '0..3'\nprotocol = { kind = 'primary-backup', acks = 1 }\n\
        fault = [{ kind = 'partition', target = 'leader', at = '2s', for = '1s' }]\n";
    desk.put("split.toml", format!("{system}expect.promises = 'kept'"));
    let said = desk.says("fuzz split.toml --events 100000", 0, "no_lost_write (seen)");
    assert!(
        said.out.starts_with('○')
            && said.out.contains("synod fuzz split.toml no_lost_write=holds\n"),
        "{said:?}"
    );

    let found = fuzz(&desk, "split.toml no_lost_write=holds --events 100000", 10);
    assert_eq!(found["failure"], "no_lost_write");
    assert_eq!(found["needed_faults"].as_array().map(Vec::len), Some(1), "{found}");
    desk.says("test split-no_lost_write.toml", 10, "no_lost_write");
    desk.says("trace split-no_lost_write.toml", 0, "FAIL: no_lost_write is violated");
    desk.says("fuzz split.toml --events 1", 0, "neither guarantees nor expects");

    desk.put("split.toml", format!("{system}expect.no_lost_write = 'holds'"));
    desk.says("fuzz split.toml --events 1", 10, "shows that no_lost_write");
    desk.says("shrink split.toml --seed 0 --tries 30", 0, "no_lost_write = \"holds\"");
    // Drawn settings that give up a guarantee say nothing of the scenario.
    desk.says("fuzz primary-backup no_lost_write=holds --events 600000", 0, "No violation");
}

#[test]
fn the_story_of_a_lost_write_ends_with_its_loss() {
    let desk = Desk::new("fuzz_story");
    desk.put(
        "lost.toml",
        "protocol = 'primary-backup'\nnodes = 2\nduration = '3s'\nexpect.no_lost_write = 'holds'\n\
         workload.operations = [{ at = '100ms', do = 'put', key = 1 }]\n\
         fault = [{ kind = 'wipe', target = 'n1', at = '200ms', for = '10ms' }, { kind = 'crash', target = 'n0', at = '205ms' }]",
    );
    let said = desk.says("trace lost.toml --seed 0 -v", 0, "--from 405ms --to 456ms");
    let story = Vec::from_iter(said.out.split_whitespace()).join(" ");
    let mut rest = story.as_str();
    for part in [
        // The node is busy when this arrives, and handles it in a later event.
        "n0 gets from client 0 Request(c0.0, put k1, 1) Δ log.length 0 → 1",
        "reports c0.0 Answered(written)",
        "wipe {n1}",
        "crash {n0}",
        "log.length 1 → 0",
        "✗ 0.4550 n1 gets from controller",
        "leads (epoch 3)",
        "Folded as periodic",
    ] {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part}: {}", said.out)).1;
    }

    if !is_whole_range() {
        return;
    }

    // The wipe is outside the fault model, but the scenario says that the property holds under it.
    assert_eq!(fuzz(&desk, "lost.toml --events 100000", 10)["way"], "as the scenario is");
}

#[test]
#[cfg(feature = "mutants")]
#[ignore = "long: a search"]
fn a_setting_is_needed_only_if_the_case_passes_without_it() {
    let desk = Desk::new("fuzz_needed");
    let found = fuzz(&desk, "raft-kv mutant=R23", 10);
    // The case also has a bound on clock drift, which the bug does not depend on.
    assert!(found["document"].as_str().unwrap().contains("clock_drift_bound"), "{found}");
    let needed = found["settings"].to_string();
    assert!(needed.contains("max_staleness") && !needed.contains("clock_drift_bound"), "{found}");
}

#[test]
#[cfg(feature = "mutants")]
fn false_proofs_convince_only_a_faulty_verifier() {
    let desk = Desk::new("fuzz_proofs");
    for (system, bug) in [
        ("signed_messages nodes=3 byzantine=n0", "SM3"),
        ("oral_messages nodes=4 byzantine=n2", "O03"),
    ] {
        let attack =
            format!("{system} strategy=equivocate messages=[proofs] seeds=40 --no-figures");
        desk.says(&attack, 0, "PASS");
        desk.says(&format!("{attack} mutant={bug}"), 10, "FAIL");
    }
}

#[test]
fn coverage_has_only_the_marks_that_can_be_reached() {
    let desk = Desk::new("fuzz_marks");
    for (line, is_listed) in
        [("raft", false), ("raft-kv max_staleness=200ms clock_drift_bound=10%", true)]
    {
        let found = fuzz(&desk, &format!("{line} --events 5000"), 0);
        assert_eq!(found["marks"].get("state_too_old").is_some(), is_listed, "{line}");
    }
}

#[test]
fn a_long_scenario_is_run_to_its_end() {
    let desk = Desk::new("fuzz_long");
    let line = "fuzz raft rate=200/s seeds=1 --events 1000";
    desk.says(&format!("{line} crash=n0 at=10s"), 0, "✓ No violation");
    desk.says(&format!("{line} crash=3 at=10s"), 11, "never recovers");
}

#[test]
fn a_key_that_expires_during_a_sync_is_refused() {
    let stall = "secure-messaging disk-stall=[n1,n2] at=0s for=15s workload.start=100ms requests=6 duration=60s";
    Desk::new("fuzz_stale_key").says(
        &format!("{stall} seeds=0..6 unsafe=never --no-figures"),
        0,
        "afety held in all 6 runs",
    );
}

#[test]
fn coverage_leaves_out_the_marks_of_other_values_of_a_setting() {
    let desk = Desk::new("fuzz_marks_of_values");
    for (line, mark, is_listed) in [
        ("secure-messaging attack=impersonation", "other_policy_refused", false),
        ("secure-messaging attack=policy-edit", "other_policy_refused", true),
        ("jolteon mempool=local", "batch_fetched", false),
        ("jolteon mempool=shared", "batch_fetched", true),
    ] {
        let found = fuzz(&desk, &format!("{line} --events 50000"), 0);
        assert_eq!(found["marks"].to_string().contains(mark), is_listed, "{line}: {found}");
    }
}

#[test]
#[cfg(feature = "mutants")]
#[ignore = "long: a search"]
fn the_planted_bugs_of_jolteon_and_simplex_are_found() {
    for bug in ["J01", "J02", "J03", "X01", "X02", "X03"] {
        let protocol = if bug.starts_with('J') { "jolteon" } else { "simplex" };
        let desk = Desk::new(&format!("fuzz_{bug}"));
        desk.says(&format!("fuzz {protocol} mutant={bug} --events 2000000"), 10, "Found: c");
    }
}

#[test]
#[cfg(feature = "mutants")]
#[ignore = "long: a search"]
fn the_planted_bugs_of_minimmit_are_found() {
    for bug in ["MM1", "MM2", "MM3"] {
        let desk = Desk::new(&format!("fuzz_{bug}"));
        // An audit sees the small quorum of MM3 before it does harm.
        let found = if bug == "MM3" { "Found: justified_steps" } else { "Found: c" };
        desk.says(&format!("fuzz minimmit mutant={bug} --events 12000000"), 10, found);
    }
}

#[test]
#[ignore = "long: the search shrinks what it finds"]
fn the_seeds_of_a_scenario_with_an_expected_property_are_tried_first() {
    let desk = Desk::new("fuzz_own_seeds");
    desk.says("quorum-store nodes=3 read_quorum=1 write_quorum=1 keys=1 loss=30% regularity=holds duration=3s seeds=777..778 --save k.toml --no-fail --no-figures", 0, "stale");
    let said = desk.says("fuzz k.toml --events 200000", 10, "(seed 777,");
    assert!(!said.err.contains("ignores"), "{said:?}");
}

#[test]
fn a_pipeline_ignores_a_timer_that_fired_in_a_pause_after_its_stage_ended() {
    let desk = Desk::new("fuzz_stale_timer");
    let pause = "[[fault]]\nkind = \"pause\"\ntarget = \"all\"\nat = \"1ms\"\nfor = \"5m\"";
    desk.put(
        "paused.toml",
        format!("[protocol]\nkind = \"pipeline\"\ndeadline = \"2ms\"\n{pause}"),
    );

    desk.says("run paused.toml --seed 0", 0, "");
}
