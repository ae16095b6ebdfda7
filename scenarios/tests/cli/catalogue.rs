//! Every built-in scenario is a test: it says what it expects, and that is what happens.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use rayon::prelude::*;
use scenarios::catalog;
use scenarios::draw::words;
use scenarios::scenario::{self, Overrides};
use scenarios::schema::own_keys;
use serde_json::Value as Json;

use crate::driver::Desk;
use crate::outputs;

/// Two things take longer than the runs, so some scenarios stand for the others. The first with a protocol in each
/// folder is checked for determinism. The first of a folder, the first of a protocol and those with charts of their own
/// are drawn. Where the seeds of the profile `ci` decide nothing, all seeds do.
#[test]
#[ignore = "long: a sweep of many scenarios"]
fn every_built_in_scenario_comes_out_as_it_expects() {
    let desk = Desk::new("catalogue").verbatim();
    let list = desk.synod(&["list", "scenarios", "--format", "json"]).exits(0).out;
    let list: serde_json::Value = serde_json::from_str(&list).expect("JSON");
    let scenarios = list["scenarios"].as_array().expect("a list");
    let texts: BTreeMap<String, &str> = catalog::built_in().into_iter().collect();
    let (mut folders, mut kinds, mut pairs) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    let bare = ["--no-figures", "--verify=0%"];
    let sweeps = Vec::from_iter(scenarios.iter().map(|scenario| {
        let name = scenario["name"].as_str().expect("a name");
        assert_ne!(scenario["title"], "", "{name} has a title");
        let (folder, text) = (name.split('/').next(), texts[name]);
        let kind =
            protocols::REGISTRY.iter().position(|it| text.contains(&format!("= \"{}\"", it.name)));
        let is_pictured = folders.insert(folder) | kinds.insert(kind) | text.contains("[[chart]]");
        let left_out = bare.into_iter().zip([is_pictured, pairs.insert((folder, kind))]);
        (name, Vec::from_iter(left_out.filter_map(|(flag, is_done)| (!is_done).then_some(flag))))
    }));
    // A sweep of so few seeds has too little to do for two threads, so two sweeps share them.
    let failures = sweeps.into_par_iter().with_max_len(1).map(|(name, flags)| {
        let out = format!("out/{name}");
        let words = ["sweep", name, "-q", "-j", "1", "-o", &out];
        // Extra runs change no result, and are tried with the scenarios that are drawn.
        let is_bare = flags.contains(&"--no-figures");
        let words = [&words[..], if is_bare { &["--no-extra-runs"] } else { &[] }].concat();
        let few = desk.synod(&[&words[..], &["--profile", "ci"], &flags].concat());
        // Some drawn settings are beyond what a checker decides; what is unsafe still fails.
        let is_drawn = texts[name].contains("\ndraw = ");
        let is_final = few.code != 20 || is_drawn;
        let said = if is_final { few } else { desk.synod(&[&words[..], &bare].concat()) };
        let manifest = outputs::agree(&desk, &out, &said.out);
        if is_final && !flags.contains(&"--no-figures") {
            outputs::agree_with_junit(&desk, &manifest, &[name, "--profile", "ci", "-j", "1"]);
        }
        let mut failure = String::new();
        if is_final && !flags.contains(&"--no-figures") {
            let raw = crate::story::raw_text(&desk.text(&format!("{out}/latest/report.html")));
            failure.extend(raw.iter().map(|text| format!("the page of {name} shows: {text}\n")));
        }
        if said.code != 0 && !(said.code == 20 && is_drawn) {
            let _ = writeln!(failure, "{name} exits with {}\n{}{}", said.code, said.out, said.err);
        }
        failure
    });
    // In the common pool they would hold up the other tests, which fill the time that sweeps wait for the disk.
    let pool = rayon::ThreadPoolBuilder::new().build().expect("threads");
    let failures: String = pool.install(|| failures.collect());
    assert!(failures.is_empty(), "{failures}");
}

/// A bug lives on in a setting that no scenario has.
#[test]
#[ignore = "long: loads the whole catalogue"]
fn the_catalogue_has_the_values_of_enumerated_settings_but_for_these() {
    let mut seen: BTreeMap<(&str, String), BTreeSet<String>> = BTreeMap::new();
    for (name, text) in catalog::built_in() {
        // Of drawn settings, only those count that the tests run.
        let profile = text.contains("\ndraw = ").then(|| "ci".to_owned());
        let (scenarios, _) =
            scenario::load(&[name], &Overrides { profile, ..Overrides::default() }, false)
                .unwrap_or_else(|error| panic!("{error}"));
        for point in scenarios.iter().flat_map(|scenario| &scenario.points) {
            let protocol = serde_json::to_value(point.simulation.config()).expect("plain data");
            for (key, value) in protocol.as_object().into_iter().flatten() {
                seen.entry((point.entry.name, key.clone())).or_default().insert(value.to_string());
            }
        }
    }
    let mut missing = String::new();
    for entry in protocols::REGISTRY {
        let ([own, _], definitions) = own_keys(entry);
        for (key, schema) in &own {
            let known = seen.get(&(entry.name, key.clone()));
            let lacks =
                |value: &Json| known.is_none_or(|known| !known.contains(&value.to_string()));
            let lacking: Vec<String> = words(schema, &definitions)
                .iter()
                .filter(|value| lacks(value))
                .map(ToString::to_string)
                .collect();
            if !lacking.is_empty() {
                let _ = writeln!(missing, "{} {key}: {}", entry.name, lacking.join(", "));
            }
        }
    }
    expect_test::expect![[r#"
        consensus-builder method: "ahp"
        crdt timestamps: "hybrid", "wall-clock"
        gossip forward: "next-round", "on-receipt"
        hotstuff mempool: "shared", "digests"
        hotstuff submit: "all", "one"
        hotstuff timeout_factor: "none"
        jolteon mempool: "digests"
        jolteon submit: "all", "one"
        jolteon timeout_factor: "none"
        minimmit mempool: "shared", "digests"
        minimmit submit: "all", "one"
        minimmit timeout_factor: "none"
        multi-paxos first_leader: "elected"
        multi-paxos-kv first_leader: "elected"
        mysticeti submit: "all"
        mysticeti timeout_factor: "none"
        pipeline checkpoint: "none", "call"
        primary-backup acks: "all"
        primary-backup client: "polling"
        primary-backup clients_reach: "larger-side"
        primary-backup combined_voters: false
        primary-backup eligible_leaders: false
        primary-backup failsafe: false, true
        primary-backup fetch: false
        primary-backup flush: "primary-first"
        primary-backup heartbeat_past_disk: false
        primary-backup managed_by: "controller", "replicas"
        primary-backup promote: "any", "never", "quorum"
        primary-backup read_from: "any"
        primary-backup voters: "apart"
        quorum-store claim: "no-lost-update"
        quorum-store driver: "java", "python", "plain"
        quorum-store each_region: false, true
        raft expiry: "forwarded"
        raft leader_writes: "parallel"
        raft reads: "read_index", "lease"
        raft timers: "reset"
        raft-kv first_leader: "elected"
        raft-kv leader_writes: "parallel", "first"
        raft-kv timers: "reset", "free-running"
        simplex mempool: "shared", "digests"
        simplex submit: "all", "one"
        simplex timeout_factor: "none"
        swim retransmit_scale: "ln", "log10"
        tendermint empty_blocks: "always", "after-change"
        tendermint submit: "all", "one"
        tendermint timeout_factor: "none"
    "#]]
    .assert_eq(&missing);
}
