//! A stored file keeps its meaning, and a default that a person writes out changes nothing.

use std::collections::BTreeSet;

use sampling::{sample, size};
use scenarios::point::Point;
use scenarios::scenario::{of_text, written};
use serde_json::{Value as Json, json};

use crate::driver::{Desk, input};
use crate::trials::{number, rows, spread};

/// Each brings out assumptions: about the keys, the clients' place and patience, the voters and the lag.
const CASES: [&str; 3] = [
    "fault = [{ kind = 'crash', target = ['n0', 'n1'], at = '5s', for = '10s' }]",
    "fault = [{ kind = 'partition', groups = [['n0', 'n1']], at = '5s', for = '10s' }]",
    "regions = ['us', 'eu']\nfault = [{ kind = 'crash', target = 'zone us', at = '5s' }]",
];

fn point(text: &str) -> Point {
    let scenario = of_text("s.toml", text).unwrap_or_else(|error| panic!("{text}\n{error:?}"));
    scenario.points.into_iter().next().unwrap()
}

/// The documented defaults of the keys that every stored run has at its top.
const DEFAULTS: &str = "allow_unsafe = false\ngst = 'auto'\nlinger = '1s'\nrecovery = 'all'\n\
                        adversary.rushing = false\nclock.drift_ppm = 0\nlimits.strikes = 10000\n";

/// What the manual of 0.1.9 gave as the defaults of two keys that no longer exist.
const RULES: &str = "edition = 4\ncorrections = ['named-targets', 'even-clients', 'measured-span', 'own-values', \
                     'lasting-records', 'elected-leaders', 'costs-once', 'measured-repeats', 'counted-lives', \
                     'as-published', 'whole-files']\n";

/// The flags of a system with the defaults that `synod list keys` states for them.
fn default_flags(keys: &Json, system: &str) -> String {
    let mut lines = String::new();
    for key in keys["keys"].as_array().unwrap() {
        let summary = key["summary"].as_str().unwrap_or_default();
        if key["section"] == format!("[{system}]")
            && let Some((_, default)) = summary.rsplit_once("; default: ")
        {
            lines += &format!("{system}.{} = '{}'\n", key["name"], default.trim_end_matches('.'));
        }
    }
    lines
}

#[test]
fn the_defaults_of_each_preset_can_be_written_out() {
    let listed = Desk::new("default-flags").says("list keys --format json", 0, "").out;
    let keys: Json = serde_json::from_str(&listed).unwrap();

    let (mut flags, mut differences) = (0, Vec::new());
    for entry in protocols::REGISTRY {
        for preset in entry.presets {
            let protocol =
                format!("[protocol]\nkind = '{}'\nlike = '{}'\n", entry.name, preset.name);
            let own = default_flags(&keys, preset.name);
            flags += own.lines().count();

            for case in sample(1, CASES) {
                let top = format!("nodes = 6\nduration = '60s'\n{case}\n");
                let plain = point(&format!("{top}{protocol}"));
                let explicit = point(&format!("{top}{DEFAULTS}{own}{protocol}"));

                // A resolved scenario leaves out some keys that have their default, so only a run can tell.
                let (one, other) = (plain.resolved(), explicit.resolved());
                let run = |point: &Point| point.simulation.run(0).fingerprint;
                if one != other && run(&plain) != run(&explicit) {
                    differences.push(format!("{}, resolved:\n{one}\n{other}", preset.name));
                }
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert!(flags > 60, "only {flags} flags state a default");
}

#[test]
fn the_default_rules_can_be_written_out_in_either_form() {
    for protocol in ["kind = 'quorum-store'\ncopies = 3", "kind = 'primary-backup'\nacks = 1"] {
        for (top, nodes) in [("nodes = 6", ""), ("horizon = '60s'", "nodes = 6")] {
            for case in CASES {
                let text =
                    format!("{top}\nround_trip = '80ms'\n{case}\n[protocol]\n{protocol}\n{nodes}");
                let text =
                    if case.contains("regions") { text } else { text.replace("round_trip", "#") };
                assert_eq!(
                    point(&format!("{RULES}{text}")).resolved(),
                    point(&text).resolved(),
                    "{text}"
                );
            }
        }
    }
}

#[test]
fn both_forms_have_the_same_defaults() {
    let short = point("protocol = 'raft'\nnodes = 5\nduration = '5s'");
    let long = point("horizon = '5s'\nprotocol = { kind = 'raft', nodes = 5 }");
    assert_eq!(long.resolved(), short.resolved());
}

#[test]
fn the_earlier_defaults_are_written_out() {
    let old = point("defaults = 7\nhorizon = '5s'\nprotocol = { kind = 'raft', nodes = 5 }");
    let explicit = point(
        "protocol = { kind = 'raft', first_leader = 'elected' }\nnodes = 5\nduration = '5s'\nlatency = '1ms'\nsync = '0s'\nmessage_cost = '0s'\n\
         batch = 1\nnetwork.fifo = false",
    );
    assert_eq!(old.resolved(), explicit.resolved());
    assert_eq!(old.resolved()["protocol"]["first_leader"], json!("elected"));
}

#[test]
fn a_written_default_keeps_the_outage() {
    let text = "protocol = 'cassandra'\nnodes = 6\nrate = '20/s'\n\
                fault = [{ kind = 'crash', target = ['n0', 'n1'], at = '5s', for = '30s' }]";
    let [plain, explicit] =
        [text, &format!("{RULES}{DEFAULTS}{text}")].map(|it| point(it).simulation.run(0));
    assert_eq!(explicit.fingerprint, plain.fingerprint);
}

/// A stored run lacks the keys that had no effect on it. Here these are taken out of a run of today.
#[test]
fn a_stored_run_gets_no_assumption() {
    for (protocol, case, section, key) in [
        ("quorum-store", CASES[1], "workload", "client_placement"),
        ("cassandra", CASES[0], "workload", "fail_after"),
        ("cassandra", CASES[0], "workload", "keys"),
        ("patroni", CASES[2], "protocol", "voters"),
        ("patroni", CASES[0], "protocol", "lag"),
    ] {
        let mut stored = point(&format!("protocol = '{protocol}'\nnodes = 6\n{case}")).resolved();
        let assumed = stored[section].as_object_mut().unwrap().remove(key).expect(key);

        assert_ne!(point(&written(&stored)).resolved()[section][key], assumed, "{protocol}: {key}");
    }
}

#[test]
fn a_stored_run_of_sentinel_pays_once_for_its_election() {
    /// The median of these seeds under 0.1.7.
    const STORED_OUTAGE_MS: f64 = 6_576.0;
    const NOTE: &str = "it stood for the election of the Sentinels";

    let desk = Desk::new("stored-sentinel");
    let stored = std::fs::read_to_string(input("0.1.7/sentinel.resolved.toml")).unwrap();
    let outage = |text: &str| {
        desk.put("stored.toml", text);
        let said = desk.says("stored.toml", 0, "PASS");
        let runs = rows(&desk.text("results/latest/runs.csv"));
        let median = spread(runs.iter().map(|run| number(run, "unavailable_ms")))[1];
        (median / STORED_OUTAGE_MS, Vec::from_iter(said.err.split_whitespace()).join(" "))
    };

    let (ratio, notes) = outage(&stored);
    assert!((0.9..1.1).contains(&ratio) && notes.contains(NOTE), "{ratio}: {notes}");

    // Beside a key of the later preset, the same time is the user's own.
    let (ratio, notes) =
        outage(&stored.replace("\npromotion = ", "\nfull_copy_delay = '5s'\npromotion = "));
    assert!(ratio > 1.1 && !notes.contains(NOTE), "{ratio}: {notes}");
}

#[test]
fn a_trace_of_sentinel_says_what_is_left_out() {
    let desk = Desk::unpacked("traced-sentinel", "released/c92268e7.tar.gz");
    desk.says("replay traces/preset-file.trace", 0, "`promotion = \"1230ms\"` is left out");
}

/// The labels of the cases of the last sweep.
fn targets(desk: &Desk) -> BTreeSet<String> {
    rows(&desk.text("results/latest/plan.csv")).iter().map(|row| row["target"].clone()).collect()
}

#[test]
fn a_saved_review_follows_the_voters_of_its_file() {
    let desk = Desk::unpacked("saved-voters", "released/c92268e7.tar.gz");
    let properties = desk.text("reviews/server.properties");
    let with_voters = |voters: &str| {
        let text = format!(
            "{properties}process.roles=broker,controller\ncontroller.quorum.voters={voters}\n"
        );
        desk.put("reviews/server.properties", text);
    };

    // 0.1.7 did not read this key, and gave each node a vote.
    with_voters("1@a:9093");
    let said = desk.says("reviews/kafka.toml seeds=1", 11, "now give a vote to n0,");
    assert!(said.out.contains("never recovers"), "{}", said.out);
    let spared = ["n1", "n1, leading voter n0", "n2", "n2, leading voter n0"];
    let all = [&["clients in east", "n0", "n0, leading voter n0"][..], &spared].concat();
    assert_eq!(targets(&desk), all.into_iter().map(str::to_owned).collect());

    // A printed command chooses a case by its new label.
    desk.says("reviews/kafka.toml seeds=1 --set target=n1", 0, "PASS");
    assert_eq!(targets(&desk), ["n1".to_owned()].into());

    // A review that is saved today has no list of cases, and so gets those of its voters.
    let review = "review reviews/server.properties layouts=east:3 failures=node seeds=1";
    with_voters("1@a:9093,2@b:9093,3@c:9093");
    desk.says(&format!("{review} --save it.toml"), 0, "saved");
    desk.says("sweep it.toml", 0, "PASS");
    assert!(targets(&desk).iter().any(|it| it.contains("leading voter n1")));
    with_voters("1@a:9093");
    desk.says("sweep it.toml", 11, "never recovers");
    assert!(targets(&desk).iter().all(|it| !it.contains("leading voter n1")));
}

#[test]
fn a_saved_review_of_patroni_follows_its_hosts_of_etcd() {
    let desk = Desk::new("saved-hosts");
    for name in ["patroni-review.toml", "patroni.yml"] {
        desk.put(name, std::fs::read(input("0.1.7").join(name)).unwrap());
    }
    let line = size("patroni-review.toml --dry-run", "patroni-review.toml");
    desk.says(line, 0, "now give a vote to n0, n2 and n4,");
}
