//! A fix applies to every run, and what an earlier version stored still opens.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use sampling::sample;
use scenarios::results::ENGINE;
use scenarios::scenario::of_text;
use serde_json::Value as Json;
use sim_core::outcome::Verdict;
use sim_core::protocol_event::ProtocolEvent;

use crate::driver::{Desk, input};

const OLD_RULES: &str = "written for the rules of an earlier release";

/// The words and the folder of the sweep in [`stored`].
const SWEEP: &str = "hotstuff nodes=4 rate=20/s --seeds 0..4 --no-figures";
const WHOLE: &str = "whole/hotstuff/7c3e2567";

/// What the fourth release stored of HotStuff, which then changed its view without a fault.
fn stored(test: &str) -> Desk {
    Desk::unpacked(test, "released/6405aac1-hotstuff.tar.gz")
}

fn json(desk: &Desk, line: &str) -> Json {
    let said = desk.synod(&Vec::from_iter(line.split(' ').chain(["--format", "json"])));
    serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"))
}

fn column(desk: &Desk, folder: &str, name: &str) -> Vec<String> {
    let table = desk.text(&format!("{folder}/runs.csv"));
    let rows =
        csv::Reader::from_reader(table.as_bytes()).into_deserialize::<BTreeMap<String, String>>();
    rows.map(|row| row.expect("a row")[name].clone()).collect()
}

/// All files below a folder but its locks, which name their last holder.
fn contents(folder: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut all = BTreeMap::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        if path.is_dir() {
            all.extend(
                contents(&path).into_iter().map(|(it, bytes)| (format!("{name}/{it}"), bytes)),
            );
        } else if !name.contains("lock") {
            all.insert(name, fs::read(&path).expect("a file"));
        }
    }
    all
}

#[test]
fn kept_test_of_a_fixed_bug_passes() {
    let desk = Desk::new("kept-fixed");
    let kept = fs::read_to_string(input("kept-stale-read.toml")).expect("the case");
    let without = |starts: &[&str]| -> String {
        let lines = kept.lines().filter(|line| !starts.iter().any(|it| line.starts_with(it)));
        lines.map(|line| format!("{line}\n")).collect()
    };
    for text in [kept.clone(), without(&["corrections"]), without(&["corrections", "#"])] {
        desk.put("kept.toml", format!("{text}\n"));
        desk.says("test kept.toml", 0, "");
        desk.says("test kept.toml bug=R25", 10, "FAIL: safety violated");
    }
}

#[test]
fn comment_does_not_change_a_run() {
    let text = fs::read_to_string(input("comment.toml")).expect("the case");
    let (own, bare) = text.split_once('\n').expect("a comment");
    let run = |top: &str| {
        let scenario =
            of_text("a file", &format!("{top}\n{bare}")).unwrap_or_else(|_| panic!("{top}"));
        let outcome = scenario.points[0].simulation.run(0);
        (outcome.fingerprint, outcome.metrics.failover_ms)
    };
    let header = "# Shrunk from consul, seed 0 (synod 0.1.0).\n# Smallest case: 3 nodes.\n\
                  # unsafe: agreement at 1 s, assumptions held.\n# events 286→94   214 tries.";
    let (plain, pinned) = (run(""), run(header));
    assert_ne!(pinned, plain);
    assert_eq!(run(&header.replace('\n', "\r\n")), pinned);
    assert_eq!(run(own), plain);
    assert_eq!(run(&format!("{own}\n# What is left: three servers.")), plain);
    // Only the first line, with its seed and its release, tells a case from a file that somebody has written.
    let (first, others) = header.split_once('\n').expect("several lines");
    assert_eq!(run(others), plain);
    assert_ne!(run(first), plain);
}

#[test]
fn the_keys_of_old_rules_change_no_run_and_get_a_note() {
    let desk = Desk::new("old-rules");
    desk.put("s.toml", "protocol = 'raft'\nnodes = 3\nrate = '5/s'\n");
    let plain = json(&desk, "run s.toml");
    for rules in ["edition=3", "corrections=[]"] {
        desk.says(&format!("run s.toml --set {rules}"), 0, OLD_RULES);
        assert_eq!(
            json(&desk, &format!("run s.toml --set {rules}"))["trace_hash"],
            plain["trace_hash"]
        );
    }
    assert!(plain["trace_hash"].is_string(), "{plain}");
}

#[test]
fn idle_hotstuff_keeps_its_view() {
    for nodes in [4, 7] {
        let text = format!("protocol = 'hotstuff'\nnodes = {nodes}\nrate = '20/s'\n");
        let scenario = of_text("idle", &text).unwrap_or_else(|_| panic!("{text}"));
        for seed in 0..10 {
            let (outcome, trace) = scenario.points[0].simulation.trace(seed);
            let changed = format!("{:?}", ProtocolEvent::ViewChanged { term: 0 });
            let changed = changed.split(' ').next().expect("a name");
            assert_eq!(outcome.verdict, Verdict::Pass);
            assert!(
                !trace.steps.iter().any(|step| step.text().starts_with(changed)),
                "seed {seed}"
            );
        }
    }
}

#[test]
fn resume_of_changed_runs_keeps_the_old_folder() {
    let desk = stored("resume-changed");
    let (before, aside) = (contents(&desk.path(WHOLE)), format!("{WHOLE}.before-{ENGINE}"));
    desk.says("sweep --resume whole/latest --no-figures -q", 0, &aside);
    assert!(contents(&desk.path(&aside)) == before);
    desk.says(&format!("sweep {SWEEP} -o fresh"), 0, "");
    assert_eq!(desk.text(&format!("{WHOLE}/runs.csv")), desk.text("fresh/latest/runs.csv"));
    assert_ne!(column(&desk, WHOLE, "trace_hash"), column(&desk, &aside, "trace_hash"));
    let again = json(&desk, "sweep --resume whole/latest --no-figures");
    assert_eq!(again["engines"], serde_json::json!([ENGINE]));
    assert_eq!(fs::read_dir(desk.path("whole/hotstuff")).expect("results").count(), 2);
    desk.says(&format!("report {aside}"), 0, "made by Synod 0.1.0");
    desk.says(&format!("sweep --resume {aside}"), 2, "cannot be resumed");
}

#[test]
fn resume_keeps_a_table_without_parts() {
    let desk = stored("resume-no-parts");
    let table = desk.text(&format!("{WHOLE}/runs.csv"));
    fs::remove_dir_all(desk.path(WHOLE).join("parts")).expect("parts");
    desk.says(&format!("sweep --resume {WHOLE} --no-figures"), 0, "makes all runs anew");
    assert_eq!(desk.text(&format!("{WHOLE}.before-{ENGINE}/runs.csv")), table);
}

#[test]
fn resume_of_unchanged_runs_stays_in_place() {
    let desk = Desk::with_vote("resume-unchanged");
    desk.says("sweep vote.toml --seeds 0..3 --no-figures", 0, "");
    let manifest = "results/latest/manifest.json";
    desk.put(manifest, desk.text(manifest).replace(&format!("\"{ENGINE}\""), "\"0.1.0\""));
    let engines = |more: &str| {
        json(&desk, &format!("sweep --resume results --no-figures{more}"))["engines"].clone()
    };
    assert_eq!(engines(""), serde_json::json!(["0.1.0"]));
    assert_eq!(engines(" --seeds 0..5"), serde_json::json!(["0.1.0", ENGINE]));
    assert_eq!(fs::read_dir(desk.path("results/vote")).expect("results").count(), 1);
    desk.says("report results", 0, &format!("different versions of Synod: 0.1.0, {ENGINE}"));
}

#[test]
fn resumed_shards_merge_into_new_results() {
    let desk = stored("resume-shards");
    for shard in 0..2 {
        desk.says(
            &format!("sweep --resume part-{shard} --shard {shard}/2"),
            0,
            "makes all runs anew",
        );
    }
    let said = desk.says("merge part-0 part-1 -o merged --no-figures", 0, "");
    assert!(!said.out.contains("0.1.0"), "{}", said.out);
    desk.says(&format!("sweep {SWEEP} -o fresh"), 0, "");
    assert_eq!(desk.text("merged/latest/runs.csv"), desk.text("fresh/latest/runs.csv"));
}

#[test]
fn merge_uses_the_stored_rows() {
    let desk = stored("merge-changed");
    // Results of this version are where the merged ones would go.
    desk.says(&format!("sweep {SWEEP} -o out"), 0, "");
    let today = fs::canonicalize(desk.path("out/latest")).expect("results");
    let before = contents(&today);
    let said = desk.says("merge part-0 part-1 -o out --no-figures", 0, "made by Synod 0.1.0");
    assert!(said.err.contains("the result has the stored runs"), "{}", said.err);
    assert_eq!(column(&desk, "out/latest", "trace_hash"), column(&desk, WHOLE, "trace_hash"));
    assert!(contents(&today) == before);

    desk.says(&format!("sweep {SWEEP} --shard 1/2 -o new-1"), 0, "");
    desk.says("merge part-0 new-1 -o mixed --no-figures", 2, "are not shards of one sweep");
}

#[test]
fn report_and_compare_name_the_versions() {
    let desk = stored("report-changed");
    let table = desk.text(&format!("{WHOLE}/runs.csv"));
    desk.says("report whole", 0, &format!("made by Synod 0.1.0; this is {ENGINE}"));
    assert_eq!(desk.text(&format!("{WHOLE}/runs.csv")), table);
    let page = desk.text(&format!("{WHOLE}/report.html"));
    assert!(
        page.contains("made by Synod 0.1.0")
            && page.contains(&format!("as Synod {ENGINE} runs it"))
    );
    desk.says(&format!("sweep {SWEEP} -o fresh"), 0, "");
    desk.says("compare whole fresh", 0, &format!("whole by 0.1.0; fresh by {ENGINE}"));
    assert!(!desk.says("compare fresh fresh", 0, "").out.contains("made by"));
}

#[test]
fn replay_and_trace_show_both_runs() {
    let desk = stored("replay-changed");
    let today = format!("events, in Synod {ENGINE}");
    for (line, code, stored, parting) in [
        ("replay hotstuff.trace", 0, "pass after 6456 events", "they part at event"),
        ("replay whole --run 0", 0, "pass after 6456 events", "kept no trace"),
        ("trace whole --run 0", 0, "pass after 6456 events", "kept no trace"),
        ("replay failing --run 0", 10, "unsafe (", "they part at event"),
        ("trace failing", 0, "unsafe (", "they part at event"),
    ] {
        let said = desk.says(line, code, "in Synod 0.1.0");
        let all = said.err + &said.out;
        let places = [stored, &today, parting]
            .map(|part| all.find(part).unwrap_or_else(|| panic!("no `{part}` in {all}")));
        assert!(places.is_sorted(), "{all}");
    }
    let replayed = json(&desk, "replay hotstuff.trace");
    assert!(
        replayed["replay"] == "diverged" && replayed["difference"]["event"].is_u64(),
        "{replayed}"
    );
}

#[test]
#[ignore = "long: runs 2,500 nodes"]
fn a_cheap_cluster_may_be_larger_than_usual() {
    let said =
        Desk::new("cheap-cluster").says("quorum-store nodes=2500 clients=5 --seed 1", 0, "PASS");
    assert!(!cfg!(target_os = "linux") || !said.err.contains("may need"), "{}", said.err);
}

#[test]
#[ignore = "long: estimates the memory of 2,000 nodes"]
fn large_cluster_is_announced_before_it_runs() {
    use std::io::BufRead as _;
    let desk = Desk::new("large-cluster");
    let mut command = desk.command(&["mysticeti", "nodes=2000", "--seed", "1"]);
    let mut child = command.stderr(std::process::Stdio::piped()).spawn().expect("the program");
    let lines = std::io::BufReader::new(child.stderr.take().expect("its errors")).lines();
    let first = lines.map_while(Result::ok).find(|line| !line.starts_with("asked"));
    child.kill().and_then(|()| child.wait()).expect("the program ends");
    let first = first.expect("a warning");
    assert!(first.contains("2000 nodes of mysticeti may need") && first.contains(" GB"), "{first}");
}

/// The fourth release ignored `think` beside the default rate, and measured neither the worst failover nor the usual
/// latency.
#[test]
fn stored_rows_keep_their_defaults_and_figures() {
    let desk = Desk::unpacked("stored-think", "released/6405aac1-think.tar.gz");
    desk.says("merge part-0 part-1 -o merged --no-figures", 0, "rate=100/s (today none)");
    let stored = column(&desk, "merged/latest", "trace_hash");
    desk.says("replay merged/latest --run 0", 0, "identical");
    assert!(!desk.says("trace merged/latest --run 1", 0, "").err.contains("trace_hash"));

    // Today's defaults make another experiment of the same file.
    desk.says("sweep think.toml --shard 1/2 -o new-1", 0, "");
    desk.says("merge part-0 new-1 -o refused --no-figures", 2, "not shards of one sweep");

    // This version makes the second shard again, with the stored settings.
    let again = "sweep --resume part-0 --shard 1/2";
    assert!(!desk.says(again, 0, "").err.contains("anew"));
    let mixed = desk.says("merge part-0 -o mixed --no-figures", 0, "first failover");
    assert!(!mixed.out.contains("the others have none"), "{}", mixed.out);
    assert_eq!(column(&desk, "mixed/latest", "trace_hash"), stored);
    desk.says("sweep --resume mixed --no-figures", 0, "rate=100/s (today none)");
    assert_eq!(column(&desk, "mixed/latest", "trace_hash"), stored);
}

/// A later default is imitated by a folder whose recipe lacks a setting that its runs had.
#[test]
fn every_point_keeps_its_stored_settings() {
    let desk = Desk::new("stored-points");
    let sweep = "raft nodes=3,5 rate=5/s crash=leader loss=0%,2% --seeds 0..2 --no-figures";
    desk.says(&format!("{sweep} --set workload.timeout=2s -o old"), 0, "");
    desk.says(&format!("{sweep} -o new"), 0, "");
    let [mut old, new] = ["old", "new"].map(|it| -> Json {
        serde_json::from_str(&desk.text(&format!("{it}/latest/manifest.json"))).expect("JSON")
    });
    old["recipe"] = new["recipe"].clone();
    desk.put("old/latest/manifest.json", old.to_string());
    let stored = desk.text("old/latest/runs.csv");
    assert_ne!(stored, desk.text("new/latest/runs.csv"));
    for run in sample(2, 0..4) {
        desk.says(&format!("replay old --run {run}"), 0, "identical");
    }
    desk.says("sweep --resume old --seeds 0..3 --no-figures", 0, "timeout=2s (today 500ms)");
    assert!(desk.text("old/latest/runs.csv").starts_with(&stored));
    desk.says(
        &format!("{} --set workload.timeout=2s -o more", sweep.replace("0..2", "0..3")),
        0,
        "",
    );
    assert_eq!(desk.text("old/latest/runs.csv"), desk.text("more/latest/runs.csv"));
}
