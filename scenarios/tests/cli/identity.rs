//! A configuration has one name in all outputs, and `--only` selects it in all commands.

use sampling::{is_whole_range, sample};
use serde_json::{Value as Json, json};

use crate::closure::TWO;
use crate::driver::Desk;

fn document(desk: &Desk, line: &str, code: i32) -> Json {
    serde_json::from_str(&desk.says(&format!("{line} --format json"), code, "").out).expect("JSON")
}

/// The cells of a column of a table without quotes.
fn column(table: &str, name: &str) -> Vec<String> {
    let at = table.lines().next().unwrap().split(',').position(|it| it == name).expect(name);
    table.lines().skip(1).map(|row| row.split(',').nth(at).unwrap().to_owned()).collect()
}

#[test]
fn every_command_takes_the_selector() {
    let desk = Desk::new("only");
    desk.put("two.toml", TWO);
    for (command, code, part) in sample(
        2,
        [
            ("two.toml --no-figures", 10, "loose · 3 nodes"),
            ("test two.toml", 10, "trace two.toml --seed 0 --only loose"),
            ("run two.toml", 10, "loose · 3 nodes"),
            ("trace two.toml", 0, "regularity is violated"),
            ("shrink two.toml --tries 20", 0, "label = \"loose\""),
            ("fuzz two.toml", 10, "regularity is violated"),
            ("explain two.toml", 0, "loose"),
            ("explore two.toml --events 0", 0, "of loose"),
            (
                "frontier two.toml --over protocol.copies=3 --over crashes=0 --seeds 0..1",
                10,
                "loose",
            ),
        ],
    ) {
        desk.says(&format!("{command} --only loose"), code, part);
        desk.says(
            &format!("{command} --only losse"),
            2,
            "there are strict, loose; did you mean `loose`?",
        );
    }
    desk.says("test two.toml --only strict", 0, "strict · 3 nodes");
    if !is_whole_range() {
        return;
    }

    desk.says("two.toml --no-figures", 10, "FAIL for loose");
    desk.says("trace results/latest --only strict", 0, "strict kept its guarantees");
    desk.says(
        "compare two.toml raft --seeds 0..2 --no-figures --only strict --only raft",
        0,
        "strict vs raft",
    );
    desk.says("compare results/latest --only strict", 2, "strict is the only one");
    desk.says("replay results/latest --only strict", 0, "two strict seed 0");
    desk.says("replay results/latest --only loose", 10, "two loose seed 0");
    desk.says("shrink results/latest --only loose --tries 20", 0, "label = \"loose\"");
    desk.says("merge results --only loose", 2, "synod report results/latest --only loose");
    desk.says("trace two.toml --only loose --save loose.trace", 0, "");
    desk.says("replay loose.trace --only strict", 2, "there are loose");
    for command in ["replay", "shrink", "report"] {
        desk.says(&format!("{command} results/latest --only losse"), 2, "did you mean `loose`?");
    }
}

#[test]
fn a_report_on_one_configuration_has_its_stored_runs() {
    // Beside Kafka, etcd gets a longer load than it has alone.
    let desk = Desk::new("only-report").verbatim();
    desk.says("etcd kafka crash=leader rate=1/s seeds=0..1 --no-figures", 0, "");
    let stored = column(&desk.text("results/latest/runs.csv"), "trace_hash");
    let report = document(&desk, "report results/latest --only etcd", 0);
    let page = desk.text(report["page"].as_str().unwrap());
    assert!(page.contains("--only etcd") && !page.contains("Real Kafka"));
    let selected = "results/latest/only/latest";
    assert_eq!(column(&desk.text(&format!("{selected}/runs.csv")), "trace_hash"), stored[..1]);
    desk.says(&format!("replay {selected} --run 0"), 0, "identical");
    desk.says("etcd kafka crash=leader rate=1/s seeds=0..1 --no-figures --only etcd", 0, "");
    assert_eq!(column(&desk.text("results/latest/runs.csv"), "trace_hash"), stored[..1]);
}

#[test]
fn a_selected_configuration_keeps_its_runs_and_limits() {
    let desk = Desk::new("only-runs");
    let limit = "[[expect]]\noutage = 'max < 100ms'\nwhere = { 'protocol.like' = 'consul' }";
    desk.put("both.toml", format!("protocol = ['etcd', 'consul']\nnodes = 3\nrate = '2/s'\nseeds = '0..1'\nfault = [{{ kind = 'kill', target = 'leader' }}]\n{limit}"));
    let hashes = |words: &str, code| {
        desk.says(&format!("both.toml --no-figures{words}"), code, "");
        column(&desk.text("results/latest/runs.csv"), "trace_hash")
    };
    assert_eq!([hashes(" --only etcd", 0), hashes(" --only consul", 12)].concat(), hashes("", 12));
}

#[test]
fn a_preset_has_its_name_and_released_keys_keep_the_protocol() {
    let desk = Desk::new("identity-of-presets").verbatim();
    desk.put("mine.toml", "protocol = ['etcd', 'pbft']\nnodes = 4\nrate = '2/s'\nseeds = '0..1'\n");
    let said = desk.says("mine.toml --chart latency.svg", 0, "etcd, pbft · 4 nodes");
    assert!(!said.out.contains("raft") && !desk.text("latency.svg").contains("raft"), "{said:?}");
    assert!(desk.text("results/latest/report.html").contains("How do etcd and pbft behave"));
    for table in ["runs.csv", "points.csv"].map(|it| desk.text(&format!("results/latest/{it}"))) {
        assert_eq!(
            [&column(&table, "protocol")[0], &column(&table, "identity")[0]],
            ["raft", "etcd"]
        );
    }
    if !is_whole_range() {
        return;
    }

    desk.says("compare results/latest --no-figures", 0, "etcd vs pbft");
    desk.says("results/latest/scenario.resolved.toml --no-figures", 0, "etcd, pbft · 4 nodes");

    let case = &document(&desk, "test mine.toml --junit j.xml", 0)["scenarios"][0]["cases"][0];
    assert_eq!([&case["point"], &case["identity"]], ["p0 raft", "etcd"]);
    assert!(desk.text("j.xml").contains("· p0 etcd\""));
    let run = document(&desk, "run mine.toml", 0);
    assert_eq!([&run["protocol"], &run["identity"]], ["raft", "etcd"]);
    let compared = document(&desk, "compare mine.toml --no-figures -o out", 0);
    assert_eq!(compared["sides"], json!(["etcd", "pbft"]));
    assert_eq!(column(&desk.text("out/compare.csv"), "base")[0], "etcd");
}

#[test]
fn a_kept_case_names_its_preset() {
    let desk = Desk::new("identity-of-kept");
    desk.says(
        "shrink etcd nodes=3 rate=2/s crash=leader outage<500ms --tries 30 -o small.toml",
        0,
        "",
    );
    desk.says("trace small.toml", 0, "etcd kept its guarantees");
    desk.put("wrong.toml", desk.text("small.toml").replace("\"etcd\"", "\"kafka\""));
    desk.says("wrong.toml", 3, "names no preset of raft");
}

#[test]
fn the_key_of_a_variant_is_its_protocols_own_first() {
    let desk = Desk::new("variant-keys").verbatim();
    for (variant, path, value) in [
        ("swim:sync=5s", "protocol.sync", "5s"),
        ("crdt:sync=delta", "protocol.sync", "delta"),
        ("crdt:sync=7ms", "disk.sync", "7ms"),
        ("raft:fsync=7ms", "disk.sync", "7ms"),
        ("raft-kv:reads=7%", "workload.reads", "7%"),
        ("raft-kv:skew=7ms", "clock.offset", "7ms"),
        ("kafka:acks=-1", "protocol.acks", "in-sync"),
    ] {
        desk.says(&format!("{variant} --shard 999/1000 -o out"), 0, "");
        let resolved: Json =
            toml::from_str(&desk.text("out/latest/scenario.resolved.toml")).unwrap();
        assert_eq!(scenarios::point::at(&resolved, path), Some(&json!(value)), "{variant}");
    }
    let said = desk.says(
        "compare swim:sync=5s swim:sync=60s crash=1 seeds=2 --no-figures",
        0,
        "with swim sync=5s",
    );
    assert!(!said.out.contains("label="), "{said:?}");
}

#[test]
fn a_flag_applies_to_the_sides_that_have_it() {
    let desk = Desk::new("flags-of-sides");
    let rest = "rate=1/s seeds=1 --no-figures --no-extra-runs";
    desk.says(
        &format!("compare kafka sentinel down-after-milliseconds=3000 {rest}"),
        0,
        "session 9s 3s",
    );
    desk.says(&format!("memberlist serf ProbeInterval=2s {rest}"), 0, "");
    for name in ["memberlist", "serf"] {
        assert!(
            desk.text(&format!("results/latest/scenario-{name}.resolved.toml"))
                .contains("period = \"2s\"")
        );
    }
    desk.says(
        &format!("compare kafka patroni sentinel.down-after-milliseconds=3000 {rest}"),
        3,
        "apply only to",
    );
}
