//! Synod reads all that it writes: resolved scenarios, what `--save` writes, and what `fuzz` and `shrink` keep.

use std::fs;

use rayon::prelude::*;
use sampling::{is_whole_range, sample};
use scenarios::plan::Plan;
use scenarios::point::{inline, plain};
use scenarios::scenario::{self, Overrides, Scenario};
use scenarios::{catalog, results, shrink};
use serde_json::Value as Json;

use crate::driver::{Desk, input};

#[track_caller]
fn load(reference: &str, overrides: &Overrides) -> Scenario {
    let loaded = scenario::load(&[reference.to_owned()], overrides, false);
    loaded.unwrap_or_else(|error| panic!("{reference}: {error}")).0.remove(0)
}

#[track_caller]
fn read(name: &str, text: &str) -> Scenario {
    scenario::of_text(name, text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

fn plan(scenario: Scenario) -> Plan {
    Plan::new(vec![scenario], None).expect("a plan")
}

/// The settings of each point of a file.
#[track_caller]
fn settings(desk: &Desk, file: &str) -> Vec<Json> {
    let scenario = load(&desk.path(file).to_string_lossy(), &Overrides::default());
    scenario.points.iter().map(|point| point.resolved()).collect()
}

/// Each expectation with its points.
fn expectations(plan: &Plan) -> Vec<(String, Vec<usize>)> {
    let all = plan.scenarios[0].expectations.iter();
    all.map(|it| (it.to_string(), it.points.clone())).collect()
}

fn is_drawn(text: &str) -> bool {
    text.contains("\ndraw = ")
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn files_of_the_catalogue_load() {
    catalog::built_in().into_par_iter().enumerate().for_each(|(place, (name, text))| {
        let set = Vec::from_iter(is_drawn(text).then(|| "sweep.draw=1".to_owned()));
        let few = Overrides { set, over: Vec::new(), profile: Some("ci".to_owned()) };
        let original = plan(load(&format!("catalog:{name}"), &few));
        let again = plan(read(&name, &scenarios::resolved(&original, 0)));
        assert_eq!(results::id(&again), results::id(&original), "{name}");
        assert_eq!(again.cells, original.cells, "{name}");
        assert_eq!(again.seeds, original.seeds, "{name}");
        assert_eq!(expectations(&again), expectations(&original), "{name}");

        let last = original.points.last().expect("a point").resolved();
        let kept = read(&name, &shrink::file_of(&[], last.clone()));
        assert_eq!(kept.points[0].resolved(), last, "{name}");

        // One row is enough to save, and much cheaper.
        let mut flags = vec![format!("catalog:{name}"), "--set=sweep.draw=0".to_owned()];
        for (path, value) in &original.points[0].params {
            let flag = if path == "tolerates" { "--over" } else { "--set" };
            if original.scenarios[0].axes.iter().any(|axis| axis.path == *path) {
                flags.push(format!("{flag}={path}={}", inline(&plain(value))));
            }
        }
        if !text.contains("[per_year]") {
            assert_saved(&Desk::new(&format!("saved-{place}")), &flags, &[]);
        }
    });
}

/// Saves a command line as `saved.toml`, and compares that and other files with the points that it plans.
fn assert_saved(desk: &Desk, words: &[String], others: &[&str]) {
    let _ = fs::remove_file(desk.path("saved.toml"));
    // The last of so many shards has a run or none.
    let flags =
        "sweep --set name=saved --save saved.toml --shard 9999/10000 -j 1 -o out".split(' ');
    let (line, words) = (words.join(" "), words.iter().map(String::as_str));
    desk.synod(&Vec::from_iter(flags.chain(words))).exits(0);
    let manifest: Json =
        serde_json::from_str(&desk.text("out/latest/manifest.json")).expect("JSON");
    for file in ["saved.toml"].iter().chain(others) {
        let again = plan(load(&desk.path(file).to_string_lossy(), &Overrides::default()));
        assert_eq!(results::id(&again), manifest["id"], "{line}: {file}");
    }
}

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(str::to_owned).collect()
}

const RESOLVED: &str = "out/latest/scenario.resolved.toml";

#[test]
fn saved_teams_load() {
    let desk = Desk::new("saved-teams");
    let teams = catalog::built_in().into_iter().filter(|(_, text)| text.contains("[template]"));
    for (name, _) in sample(2, teams) {
        let team = if name.ends_with("negotiation") { "ann,bob" } else { "ann,bob,cy,dee" };
        assert_saved(
            &desk,
            &words(&format!("catalog:{name} agents={team} thinking=2s")),
            &[RESOLVED],
        );
    }
}

#[test]
fn saved_command_lines_load() {
    let desk = Desk::new("saved-lines");
    desk.put("answers.csv", "question,truth,a,b,c\nq1,1,1,1,2\nq2,2,1,2,2\nq3,3,3,2,3\n");
    for line in sample(
        3,
        [
            "code-review agents=3",
            "approval-with-veto options=merge,block",
            "raft-manager thinking=20s fault[0].at=50s",
            "raft crash=0,1 partition=leader at=2s,4s",
            "raft protocol=raft,pbft tolerates=1,2 rate=10/s",
            "answers.csv rule=median,plurality cascade=a,b,c",
        ],
    ) {
        assert_saved(&desk, &words(line), &[RESOLVED]);
    }
}

#[test]
fn written_files_give_the_same_runs() {
    sample(2, protocols::REGISTRY).into_par_iter().for_each(|entry| {
        let desk = Desk::new(&format!("same-runs-{}", entry.name));
        let runs = |words: &str, out: &str| {
            let flags = "--seeds 1..2 --no-figures --no-extra-runs --no-fail -j 1";
            desk.says(&format!("sweep {words} {flags} -o {out}"), 0, "");
            desk.text(&format!("{out}/latest/runs.csv"))
        };
        let name = entry.name;
        let original = runs(&format!("protocol:{name} latency=1ms,3ms --save {name}.toml"), "a");
        assert_eq!(runs(&format!("{name}.toml"), "b"), original, "{name}");
        assert_eq!(runs("a/latest/scenario.resolved.toml", "c"), original, "{name}");
    });
}

#[test]
fn command_line_chooses_among_listed_points() {
    let desk = Desk::new("listed-points");
    desk.says("raft nodes=3,5 crash=0,1 rate=5/s --seeds 0..1 --no-figures -o out", 0, "");
    let file = desk.path("out/latest/scenario.resolved.toml").to_string_lossy().into_owned();
    let all = settings(&desk, &file);
    let with = |set: &[&str], over: &[&str]| {
        let [set, over] = [set, over].map(|all| all.iter().map(|it| it.to_string()).collect());
        let overrides = Overrides { set, over, profile: None };
        let loaded = scenario::load(std::slice::from_ref(&file), &overrides, false);
        let points = loaded.map_err(|error| error.to_string())?.0.remove(0).points;
        Ok::<Vec<Json>, String>(points.iter().map(|point| point.resolved()).collect())
    };
    assert_eq!(with(&["protocol.nodes=5"], &[]).unwrap(), all[2..]);
    assert_eq!(with(&[], &["protocol.nodes=3"]).unwrap(), all[..2]);
    assert!(with(&["horizon=99s"], &[]).unwrap().iter().all(|it| it["horizon"] == "99s"));
    let lossy = with(&[], &["network.loss=1%,2%"]).unwrap();
    assert_eq!((lossy.len(), &lossy[7]["network"]["loss"]), (8, &"2%".into()));
    assert_eq!(lossy[7]["fault"], all[3]["fault"]);
    for (set, over, part) in [
        (&["protocol.nodes=7"][..], &[][..], "0 points have the given settings"),
        (&[], &["protocol.nodes=3,7"], "no listed point has protocol.nodes = 7"),
        (&["append.fault=[{ kind = 'pause', target = 'n0' }]"], &[], "its own `fault`"),
        (&["sweep.draw=2"], &[], "cannot be drawn around"),
    ] {
        let error = with(set, over).unwrap_err();
        assert!(error.contains(part), "{error}");
    }
}

const STORE: &str = "allow_unsafe = true\n\
                     protocol = { kind = 'quorum-store', read_quorum = 1, write_quorum = 1, claim = 'regularity' }\n";

#[test]
fn kept_cases_fail_as_they_did() {
    let desk = Desk::new("kept-cases");
    if is_whole_range() {
        desk.put("team.toml", format!("team = ['planner', 'coder', 'tester']\n{STORE}"));
        desk.put("plain.toml", format!("nodes = 3\n{STORE}"));
        for name in ["team", "plain"] {
            desk.says(&format!("fuzz {name}.toml"), 10, &format!("{name}-regularity.toml"));
            desk.says(&format!("test {name}-regularity.toml"), 10, "regularity");
        }
        desk.says("trace team-regularity.toml", 0, "planner");
    }
    let cases = [
        ("byzantine-coordinator agents=ann,bob,cy,dee byzantine=2", 10),
        ("lease agents=ann,bob,cy lease=5s takes=8s renew=never", 11),
        ("raft agents=a,b,c,d,e rate=5/s outage<100ms crash=leader", 12),
    ];
    for (place, (words, code)) in sample(1, cases).into_iter().enumerate() {
        desk.says(&format!("shrink {words} --tries 60 -o small-{place}.toml"), 0, "");
        assert!(desk.text(&format!("small-{place}.toml")).contains("team = "), "{words}");
        desk.says(&format!("test small-{place}.toml"), code, "");
    }
}

#[test]
fn unreadable_files_of_the_fifth_release_open() {
    let desk = Desk::new("unreadable");
    let stored = |name: &str| fs::read_to_string(input("unreadable").join(name)).expect(name);
    let kept = stored("store-regularity.toml");
    desk.put("kept.toml", &kept);
    desk.says("test kept.toml", 10, "regularity");

    for (name, line) in [
        ("code-review", "code-review agents=3"),
        ("byzantine-coordinator", "byzantine-coordinator agents=ann,bob,cy options=tea,coffee"),
    ] {
        let resolved = stored(&format!("{name}.resolved.toml"));
        desk.put("old.toml", &resolved);
        assert_saved(&desk, &words(&format!("{line} example=false")), &[]);
        let [mut old, mut today] = ["old.toml", "saved.toml"].map(|it| settings(&desk, it));
        // That release wrote the axes in alphabetical order.
        for points in [&mut old, &mut today] {
            points.sort_by_key(Json::to_string);
        }
        assert_eq!(old, today, "{name}");
        desk.put("old.toml", resolved.replacen(&format!("name = \"{name}\""), "name = 'mine'", 1));
        desk.says("old.toml", 3, "write a line such as name = ");
    }
}
