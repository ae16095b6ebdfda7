//! What a name and a file mean, and what is added without a change to released types.

use sampling::{is_whole_range, sample};
use serde_json::Value as Json;

use crate::driver::Desk;

fn json(desk: &Desk, line: &str) -> Json {
    let words: Vec<&str> = line.split(' ').chain(["--format", "json"]).collect();
    let said = desk.synod(&words);
    serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{line}: {}", said.err))
}

#[test]
fn ambiguous_names_follow_one_rule() {
    let desk = Desk::new("ambiguous_names");
    for name in sample(1, ["pbft", "abd", "alternating-offers", "consensus-builder"]) {
        for (line, is_protocol) in sample(
            3,
            [
                ("sweep NAME --seeds 0..1 --dry-run", false),
                ("run NAME", false),
                ("trace NAME", false),
                ("test NAME --seeds 0..1", false),
                ("sweep NAME seeds=0..1 --dry-run -v", true),
                ("run NAME loss=0% -v", true),
                ("NAME --seeds 0..1 --dry-run -v", true),
                ("fuzz NAME --events 0", true),
                ("compare NAME raft --seeds 0..1 -v", true),
            ],
        ) {
            let line = line.replace("NAME", name);
            let said = desk.synod(&line.split(' ').collect::<Vec<_>>());
            // A long note goes on in an indented line.
            let unwrapped = said.err.replace("\n  ", " ");
            let first = unwrapped.lines().next().unwrap_or_default();
            if name == "consensus-builder" && !line.starts_with("compare") {
                // The role runs the protocol of its name, so there is nothing to tell apart.
                assert!(!first.contains(" is the "), "{line}: {first}");
            } else if is_protocol {
                assert!(
                    first.starts_with(&format!(
                        "{name} is the protocol; for the built-in scenario, write catalog:"
                    )),
                    "{line}: {first}"
                );
            } else {
                assert!(
                    first.starts_with(&format!("{name} is the scenario catalog:")),
                    "{line}: {first}"
                );
                assert!(
                    first.contains(&format!("; the protocol is protocol:{name}")),
                    "{line}: {first}"
                );
            }
        }
    }
    if !is_whole_range() {
        return;
    }

    let source =
        |line: &str| json(&desk, &format!("{line} --no-figures"))["scenarios"][0]["from"].clone();
    assert_eq!(source("sweep pbft --seeds 0..1"), "catalog:kv/pbft");
    assert_eq!(source("sweep pbft seeds=0..1"), "protocol:pbft");
    assert_eq!(
        source("consensus-builder seeds=0..1"),
        source("sweep consensus-builder --seeds 0..1")
    );
}

#[test]
fn both_forms_have_the_same_defaults() {
    let desk = Desk::new("which_defaults");
    let long = "duration = \"10s\"\n[protocol]\nkind = \"raft\"\nnodes = 5\n";
    desk.put("long.toml", long);
    desk.put("pinned.toml", format!("defaults = 8\n{long}"));
    desk.put("short.toml", "protocol = \"raft\"\nnodes = 5\nduration = \"10s\"\n");
    let fingerprint = |file| json(&desk, &format!("run {file}"))["trace_hash"].clone();
    assert!(fingerprint("short.toml").is_string());
    assert_eq!(fingerprint("long.toml"), fingerprint("short.toml"));
    assert_eq!(fingerprint("pinned.toml"), fingerprint("short.toml"));
}

#[test]
fn only_the_protocol_is_required_in_either_form() {
    let desk = Desk::new("only_protocol");
    desk.put("long.toml", "[protocol]\nkind = \"raft\"\nheartbeat = \"40ms\"\n");
    let [file, words] = ["run long.toml", "run raft heartbeat=40ms"].map(|line| json(&desk, line));
    assert_eq!((&file["verdict"], &file["trace_hash"]), (&"pass".into(), &words["trace_hash"]));
}

#[test]
fn one_long_value_does_not_widen_explain() {
    let out = Desk::new("explain_width").synod(&["explain", "protocol:raft"]).exits(0).out;
    let wide = out.lines().filter(|line| line.contains(" = ") && line.chars().count() > 80);
    assert!(wide.count() <= 3, "{out}");
}

#[test]
fn every_label_can_be_typed() {
    let desk = Desk::new("typed_labels");
    for sweep in sample(
        1,
        [
            "raft regions=eu,us crash=eu,us",
            "raft --over protocol.heartbeat=20ms,40ms --over workload.timeout=1s,2s",
            "raft crash=n0 --over fault[0].target=[\"n0\"],[\"n1\",\"n2\"]",
            "heartbeat --over protocol.timeout=4s,8s",
            "quorum-store --over protocol.read_quorum=2,3 --over workload.start=1s,2s",
            "raft --over network.regions=[\"eu\",\"us\"],[\"eu\",\"asia\"]",
        ],
    ) {
        let swept = json(&desk, &format!("{sweep} --seeds 0..1 --no-figures"));
        let last = swept["points"].as_array().and_then(|points| points.last()).expect("a point");
        let table = desk.text("results/latest/runs.csv");
        let fixed =
            sweep.split(" --over").next().and_then(|it| it.split(" crash").next()).expect("words");
        let run = json(&desk, &format!("run {fixed} {}", last["label"].as_str().expect("a label")));
        let fingerprint = run["trace_hash"].as_str().expect("a fingerprint");
        // Alone, a point of several regions has timeouts of its own.
        let is_alike = table.lines().last().is_some_and(|row| row.contains(fingerprint));
        assert!(is_alike || sweep.contains("network.regions"), "{sweep}: {}", last["label"]);
    }
}

const OPEN_VOTE: &str = r#"
protocol = "voting"
nodes = 4
workload = { options = ["approve", "reject"], truth = { option = "reject", competence = ["100%", "0%"] } }
"#;

#[test]
fn added_setting_is_like_any_other() {
    let desk = Desk::new("added_setting");
    desk.put("vote.toml", OPEN_VOTE);
    let right = |more: &str| {
        json(&desk, &format!("run vote.toml{more}"))["metrics"]["right_ratio"]["value"].clone()
    };
    assert_eq!([right(""), right(" default=approve"), right(" default=reject")], [0.0, 0.0, 1.0]);
    desk.says("explain vote.toml default=reject", 0, "workload.default = \"reject\"");
    desk.says("run vote.toml workload.defualt=reject", 3, "`default`");
    desk.says("run vote.toml default=later", 3, "`later` is none of the options: approve, reject");
    desk.says("schema", 0, "The option that holds if no agent decides");
    desk.synod(&["trace", "vote.toml", "default=reject", "--save", "run.trace"]).exits(0);
    desk.synod(&["replay", "run.trace"]).exits(0);
}

#[test]
fn copeland_always_elects_a_condorcet_winner() {
    let desk = Desk::new("added_metric");
    let mean = |more: &str| {
        let words =
            "voting nodes=9 impartial=true workload.options=a,b,c,d condorcet=mean>0 --no-figures";
        json(&desk, &format!("{words} {more}"))["conclusion"]["headline"].clone()
    };
    let copeland = mean("rule=copeland");
    assert_eq!((&copeland["metric"], &copeland["value"]), (&"condorcet_ratio".into(), &1.0.into()));
    assert!(mean("rule=plurality")["value"].as_f64() < Some(0.9));
}

#[test]
fn added_flag_is_like_any_other() {
    let desk = Desk::new("added_flag");
    desk.says("fuzz --help", 0, "--seed <SEED>");
    let events = |seed: &str| {
        json(&desk, &format!("fuzz gossip --events 6 --seed {seed}"))["next_seed"].clone()
    };
    assert_ne!(events("0"), events("1000"));
}
