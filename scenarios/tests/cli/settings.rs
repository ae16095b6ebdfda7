//! Short ways to say what is to be run: protocols by name, the scenario's own seeds, combinations that
//! are left out, lists that are added to, and settings with two names.

use sampling::sample;

use crate::driver::{Desk, LOG, VOTE};

#[test]
fn the_name_of_a_protocol_stands_for_a_scenario_of_it() {
    let desk = Desk::new("protocol_names");
    for entry in sample(3, protocols::REGISTRY) {
        let said = desk.verbose(&["run", &format!("protocol:{}", entry.name)]).exits(0);
        assert!(said.out.contains("✓ pass"), "{}: {}", entry.name, said.out);
    }
    assert!(desk.synod(&["run", "raft"]).exits(0).out.contains("raft · 5 nodes"));
    let sweep = ["sweep", "raft", "--seeds", "0..3", "--no-figures", "--set", "protocol.nodes=3"];
    let said = desk.verbose(&sweep).exits(0);
    assert!(said.out.contains("0 of 3 failed") && !said.out.contains("5 nodes"), "{}", said.out);
    // Its folder needs no other file.
    let resume = ["sweep", "--resume", "latest", "--seeds", "0..4", "--no-figures"];
    desk.verbose(&resume).exits(0);
}

#[test]
fn a_scenario_and_a_file_come_before_a_protocol_of_the_same_name() {
    let desk = Desk::new("protocol_name_taken");
    let said = desk.verbose(&["run", "abd"]).exits(0);
    assert!(said.err.contains("abd is the scenario catalog:register/abd"), "{}", said.err);
    desk.put("raft", VOTE);
    assert!(desk.verbose(&["run", "raft"]).exits(0).out.contains("vote  voting"));
}

#[test]
fn a_single_run_takes_the_first_seed_of_its_scenario() {
    let desk = Desk::new("own_seeds");
    desk.put("vote.toml", format!("{VOTE}\n[sweep]\nseeds = \"7..9\"\n"));
    for verb in ["run", "trace"] {
        let said = desk.verbose(&[verb, "vote.toml"]).exits(0);
        assert!(said.out.contains("vote  voting  seed 7"), "{}", said.out);
        assert!(said.err.contains("seed 7, the first of 7..9"), "{}", said.err);
        let said = desk.verbose(&[verb, "vote.toml", "--seed", "0"]).exits(0);
        assert!(said.out.contains("vote  voting  seed 0"), "{}", said.out);
        assert!(!said.err.contains("the first of"), "{}", said.err);
    }
}

/// Raft and PBFT with three and with four nodes, of which PBFT with three cannot be.
fn sizes(exclude: &str) -> String {
    let protocols = "[[protocol]]\nkind = \"raft\"\nnodes = 3\n\
                     [[protocol]]\nkind = \"pbft\"\nnodes = 4\n";
    let sweep = "[sweep]\nseeds = \"0..2\"\nover.\"protocol.nodes\" = [3, 4]\n";
    format!("horizon = \"20s\"\n{protocols}{sweep}{exclude}\n")
}

#[test]
fn a_sweep_leaves_out_combinations_and_says_which_and_why() {
    let desk = Desk::new("exclude");
    desk.put("sizes.toml", sizes(""));
    desk.synod(&["sweep", "sizes.toml"]).exits(3);
    let condition = "\"protocol.kind\" = \"pbft\", \"protocol.nodes\" = [2, 3]";
    desk.put("sizes.toml", sizes(&format!("exclude = [{{ {condition}, reason = \"too few\" }}]")));
    let said = desk.synod(&["sweep", "sizes.toml"]).exits(0);
    let line = "left out 1 of 4 points: protocol.kind=pbft protocol.nodes=[2, 3] (too few)\n";
    assert!(said.err.contains(line), "{}", said.err);
    assert_eq!(desk.text("results/latest/runs.csv").lines().count(), 1 + 3 * 2);
    // The scenario with all defaults has the same points.
    let id = |file: &str| {
        let said = desk.synod(&["explain", file]).exits(0).out;
        assert!(said.contains("3 points × 2 seeds"), "{said}");
        said.lines().next().and_then(|line| line.rsplit(' ').next()).expect("an id").to_owned()
    };
    assert_eq!(id("sizes.toml"), id("results/latest/scenario.resolved.toml"));
    desk.put("sizes.toml", sizes(&format!("exclude = [{{ {condition} }}]")));
    let said = desk.synod(&["explain", "sizes.toml"]).exits(0);
    assert!(said.err.contains("(sizes.toml:11)"), "{}", said.err);
    // Who chooses one protocol has nothing to leave out.
    desk.synod(&["run", "sizes.toml", "--set", "protocol.kind=raft"]).exits(0);
}

#[test]
fn a_number_of_faults_that_a_protocol_tolerates_can_be_left_out() {
    let desk = Desk::new("exclude_tolerates");
    let exclude = "exclude = [{ \"protocol.kind\" = \"pbft\", tolerates = 2 }]";
    let sweep =
        sizes(exclude).replace("over.\"protocol.nodes\" = [3, 4]", "over.tolerates = [1, 2]");
    desk.put("sizes.toml", sweep.replace("nodes = 3\n", "").replace("nodes = 4\n", ""));
    let said = desk.synod(&["sweep", "sizes.toml"]).exits(0);
    assert!(
        said.err.contains("left out 1 of 4 points: protocol.kind=pbft tolerates=2"),
        "{}",
        said.err
    );
    desk.synod(&["explain", "results/latest/scenario.resolved.toml"]).exits(0);
}

#[test]
fn what_the_first_release_shrank_keeps_its_defaults() {
    let desk = Desk::new("first_shrunk");
    let comments = "# Shrunk from vote, seed 0 (synod 0.1.0).\n# What is left: 3 nodes.\n\
                    # unsafe: agreement at 1 s, assumptions held.\n# events 286→94   214 tries.\n";
    for (top, linger) in [(comments, "linger = \"0ms\""), ("", "linger = \"1s\"")] {
        desk.put(
            "small.toml",
            format!("{top}horizon = \"5s\"\n[protocol]\nkind = \"raft\"\nnodes = 3\n"),
        );
        let said = desk.synod(&["explain", "small.toml"]).exits(0);
        assert!(said.out.contains(linger), "{}", said.out);
    }
}

#[test]
fn defaults_of_a_later_release_are_refused() {
    let desk = Desk::new("later_defaults");
    desk.put("late.toml", "defaults = 99\nhorizon = \"5s\"\n[protocol]\nkind = \"raft\"\n");
    let said = desk.synod(&["run", "late.toml"]).exits(3);
    assert!(said.err.contains("a version of the defaults, from 1 to"), "{}", said.err);
}

#[test]
fn what_leaves_out_nothing_or_everything_is_an_error() {
    let desk = Desk::new("exclude_wrong");
    for (exclude, says) in [
        ("exclude = [{ \"protocol.nodes\" = 9 }]", "no combination of the axes has these settings"),
        ("exclude = [{ \"protocol.nodes\" = [3, 4] }]", "leaves out every point"),
        ("exclude = [{ reason = \"none\" }]", "name at least one setting"),
        ("exclude = { \"protocol.nodes\" = 3 }", "write exclude = [{"),
        ("exclude = [{ \"protocol.nodes\" = 3, reason = 3 }]", "a text, in quotes"),
    ] {
        desk.put("sizes.toml", sizes(exclude).replace("pbft", "abd"));
        let said = desk.synod(&["sweep", "sizes.toml"]).exits(3);
        assert!(said.err.contains(says) && said.err.contains("sizes.toml:11:"), "{}", said.err);
    }
}

#[test]
fn faults_replace_the_inherited_ones_with_a_note_or_are_added_to_them() {
    let desk = Desk::new("append");
    let pause =
        |at: &str| format!("kind = \"pause\"\ntarget = \"n0\"\nat = \"{at}\"\nfor = \"900ms\"\n");
    let base = format!("{LOG}\n[[fault]]\n{}[[fault]]\n{}", pause("1s"), pause("2s"));
    desk.put("base.toml", base);
    let head = "extends = \"base.toml\"\n";
    let faults = |more: &[&str]| {
        let said = desk.synod(&[&["explain", "log.toml", "--section", "fault"], more].concat());
        let said = said.exits(0);
        (said.out.matches("].at = ").count(), said.err)
    };
    desk.put("log.toml", format!("{head}[[fault]]\n{}", pause("3s")));
    let note = "log.toml:2: replaces the 2 faults inherited from base.toml:13; to add to them, write [[append.fault]]\n";
    assert_eq!(faults(&[]), (1, note.to_owned()));
    assert!(desk.synod(&["run", "log.toml"]).exits(0).err.starts_with(note));
    desk.put("log.toml", format!("{head}[[append.fault]]\n{}", pause("3s")));
    assert_eq!(faults(&[]), (3, String::new()));
    let profile = format!("{head}[[profile.more.append.fault]]\n{}", pause("3s"));
    desk.put("log.toml", profile);
    assert_eq!(faults(&["--profile", "more"]).0, 3);
    assert_eq!(faults(&[]).0, 2);
    let set = "append.fault=[{ kind = \"pause\", target = \"n0\", at = \"3s\", for = \"1ms\" }]";
    assert_eq!(faults(&["--set", set]).0, 3);
    for (append, says) in [
        ("append.network.loss = [\"1%\"]\nnetwork.loss = \"1%\"", "is not a list"),
        ("append.fault = 3", "a list is needed here"),
        ("append = 3", "write [[append.fault]]"),
        ("append.falt = []", "did you mean `fault`?"),
    ] {
        desk.put("log.toml", format!("{head}{append}\n"));
        let said = desk.synod(&["run", "log.toml"]).exits(3);
        assert!(
            said.err.contains(says) && said.err.contains("log.toml:2:"),
            "{append}: {}",
            said.err
        );
    }
}

#[test]
fn both_names_of_a_setting_are_one_setting_everywhere() {
    let desk = Desk::new("two_names");
    let explained = |text: &str, more: &[&str]| {
        desk.put("vote.toml", text);
        let said = desk.synod(&[&["explain", "vote.toml"], more].concat()).exits(0).out;
        said.replace("patience=", "liveness_timeout=").replace("strikes=", "fault_events=")
    };
    let with = |[timeout, events]: [&str; 2]| {
        let profile = format!("[profile.ci]\n{timeout} = \"4s\"\nlimits.{events} = 8\n");
        let sweep = format!("[sweep]\nover.\"limits.{events}\" = [5, 6]\n");
        let text = format!("{timeout} = \"3s\"\n{VOTE}\n[limits]\n{events} = 9\n{profile}{sweep}");
        let set = format!("{timeout}=2s");
        let over = format!("limits.{events}=3,4");
        [
            explained(&text, &[]),
            explained(&text, &["--profile", "ci"]),
            explained(&text, &["--set", &set, "--over", &over]),
        ]
    };
    let old = with(["patience", "strikes"]);
    assert_eq!(with(["liveness_timeout", "fault_events"]), old);
    assert!(old[0].contains("liveness_timeout = \"3s\"") && old[0].contains("fault_events: 5, 6"));
    assert!(old[1].contains("liveness_timeout = \"4s\"") && old[2].contains("fault_events: 3, 4"));

    // What is stored has today's names.
    desk.put("vote.toml", format!("patience = \"3s\"\n{VOTE}"));
    desk.says("sweep vote.toml --seeds 0..2 --no-figures", 0, "PASS");
    let stored = desk.text("results/latest/scenario.resolved.toml");
    assert!(
        stored.contains("liveness_timeout = \"3s\"") && !stored.contains("patience"),
        "{stored}"
    );
}

#[test]
fn both_names_in_one_file_are_an_error_at_both_places() {
    let desk = Desk::new("both_names");
    desk.put("vote.toml", format!("patience = \"3s\"\nliveness_timeout = \"3s\"\n{VOTE}"));
    let said = desk.synod(&["run", "vote.toml"]).exits(3);
    assert!(said.err.contains("`liveness_timeout` is written twice"), "{}", said.err);
    assert!(
        said.err.contains("vote.toml:2:1") && said.err.contains("vote.toml:1)"),
        "{}",
        said.err
    );
    desk.put("vote.toml", format!("{VOTE}\n[limits]\nfault_events = 1\nstrikes = 1\n"));
    let said = desk.synod(&["run", "vote.toml"]).exits(3);
    assert!(said.err.contains("`limits.strikes` (vote.toml:"), "{}", said.err);
    desk.put("vote.toml", format!("liveness_timeout = 3\n{VOTE}"));
    let said = desk.synod(&["run", "vote.toml"]).exits(3);
    assert!(said.err.contains("wrong value for `liveness_timeout`"), "{}", said.err);
}
