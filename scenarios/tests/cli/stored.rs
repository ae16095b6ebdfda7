//! What another build stored: it opens, goes on where this build makes the same runs, and is left alone
//! where it does not.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use scenarios::codec;
use scenarios::plan_file::PlanFile;
use scenarios::results::{ENGINE, parts_of};
use scenarios::run_file::RunFile;
use scenarios::run_log::{Appender, Kept, Series};
use sim_core::outcome::Outcome;

use crate::driver::{Desk, Said};

/// A build that never was.
const OTHER: &str = "0.0.9+0ddba11";

/// A scenario of which every run breaks agreement.
const BROKEN: &str = "voting/two-liars-split";

/// Sweeps the vote at two points, on one thread and without charts.
fn sweep(desk: &Desk, seeds: &str, out: &str, more: &[&str]) -> Said {
    let sweep = ["sweep", "vote.toml", "--over", "network.loss=0%,30%", "--no-figures"];
    desk.synod(&[&sweep[..], &["--no-fail", "--seeds", seeds, "-o", out], more].concat())
}

/// The folder that `out/latest` leads to.
fn latest(desk: &Desk, out: &str) -> PathBuf {
    fs::canonicalize(desk.path(out).join("latest")).expect("a sweep")
}

/// Makes a folder one of another build: with its name, and under the id that it gave.
fn age(dir: &Path, id: &str, change: impl Fn(u64, &mut Outcome)) -> PathBuf {
    let recipe = PlanFile::read(dir).expect("a recipe");
    let plan = recipe.plan(None).expect("a plan");
    let series = |id: &str| Series::new(id, plan.seeds.series());
    let parts = parts_of(dir);
    for path in series(&recipe.id).parts(&parts, None).expect("parts") {
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        let mut kept =
            Kept::open(&series(&recipe.id), vec![path.clone()], Vec::new()).expect("a part");
        fs::remove_file(&path).expect("a part");
        let stem = name.split('.').nth(1).expect("a stem");
        let mut appender = Appender::new(&series(id), &parts, stem);
        while let Some(line) = kept.next_before(u64::MAX).expect("a part") {
            let point = &plan.points[plan.locate(line.run).0];
            let setup = point.simulation.setup();
            let outcome = codec::decode(&line.outcome, setup, point.entry.metrics);
            let mut outcome = outcome.expect("an outcome");
            change(line.run, &mut outcome);
            let word = codec::encode(&outcome, setup);
            appender.append(line.run, &word, &Kept::default()).expect("room");
        }
        appender.finish().expect("room");
    }
    let manifest = fs::read_to_string(dir.join("manifest.json")).expect("a manifest");
    let manifest = manifest.replace(&format!("\"{ENGINE}\""), &format!("\"{OTHER}\""));
    let manifest = manifest.replace(&format!("\"{}\"", recipe.id), &format!("\"{id}\""));
    fs::write(dir.join("manifest.json"), manifest).expect("a manifest");
    let aged = dir.with_file_name(id);
    fs::rename(dir, &aged).expect("a folder");
    aged
}

/// Every file below a folder, with its bytes.
fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(dir).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            files.extend(self::files(&path));
        } else if !path.to_string_lossy().ends_with("lock") {
            files.insert(path.clone(), fs::read(&path).expect("a file"));
        }
    }
    files
}

/// The cells of a column of `runs.csv`.
fn column(dir: &Path, name: &str) -> Vec<String> {
    let mut reader = csv::Reader::from_path(dir.join("runs.csv")).expect("a table");
    let header = reader.headers().expect("a header").clone();
    let place = header.iter().position(|column| column == name).expect("the column");
    reader.records().map(|row| row.expect("a row")[place].to_owned()).collect()
}

fn shown(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

/// Keeps a changed copy of a trace, with a checksum that fits.
fn change(desk: &Desk, from: &str, to: &str, change: impl FnOnce(&mut RunFile)) {
    let mut capsule = RunFile::load(&desk.path(from)).expect("a trace");
    capsule.head.engine = OTHER.into();
    change(&mut capsule);
    _ = fs::remove_file(desk.path(to));
    capsule.save(&desk.path(to)).expect("a file");
}

#[test]
fn a_trace_of_another_build_is_run_and_the_first_event_that_differs_is_named() {
    let desk = Desk::with_vote("stored_trace");
    desk.synod(&["trace", "vote.toml", "--seed", "7", "--save", "it.trace"]).exits(0);
    change(&desk, "it.trace", "same.trace", |_| {});
    assert!(desk.synod(&["replay", "same.trace"]).exits(0).out.contains("✓ identical: "));
    change(&desk, "it.trace", "other.trace", |capsule| capsule.chain[9].stub ^= 1);
    let said = desk.synod(&["replay", "other.trace"]).exits(0);
    assert!(said.out.contains("they part at event 9:\n"), "{}", said.out);
}

#[test]
fn a_bisection_has_a_verdict_of_every_commit() {
    let desk = Desk::with_vote("stored_bisect");
    desk.synod(&["trace", "vote.toml", "--seed", "7", "--save", "it.trace"]).exits(0);
    desk.synod(&["trace", BROKEN, "--seed", "0", "--save", "bad.trace"]).exits(0);
    for (from, code) in [("it.trace", 0), ("bad.trace", 10)] {
        // Events that go another way are no fault of a commit, and neither are keys that came later.
        change(&desk, from, "changed.trace", |capsule| {
            capsule.chain[3].stub ^= 1;
            capsule.head.text = capsule.head.text.replace("[network]", "[network]\nhue = 7");
            capsule.head.text.insert_str(0, "mood = \"blue\"\n");
            assert!(capsule.head.text.contains("hue"), "{}", capsule.head.text);
        });
        let said = desk.synod(&["replay", "changed.trace", "--bisect"]).exits(code);
        for key in ["`mood`", "`network.hue`"] {
            assert!(said.err.contains(key) && said.err.contains(OTHER), "{key}: {}", said.err);
        }
    }
    // Of a run of a sweep, too, whatever became of the others.
    desk.synod(&["sweep", BROKEN, "--seeds", "0..3", "--no-figures", "-o", "bad"]).exits(0);
    let table = latest(&desk, "bad").join("runs.csv");
    let text = fs::read_to_string(&table).expect("a table");
    fs::write(&table, text.replace(&column(&latest(&desk, "bad"), "trace_hash")[1], "0"))
        .expect("a table");
    desk.synod(&["replay", "bad", "--run", "0", "--bisect"]).exits(10);
    desk.says("replay bad --run 0", 0, "identical");
}

#[test]
fn a_half_finished_sweep_of_another_build_goes_on_under_its_own_id() {
    let desk = Desk::with_vote("stored_resume");
    sweep(&desk, "0..40", "whole", &[]).exits(0);
    sweep(&desk, "0..15", "old", &[]).exits(0);
    let old = age(&latest(&desk, "old"), "0ld1d", |_, _| {});
    let resume = ["sweep", "--resume", &shown(&old), "--seeds", "0..40", "--no-figures"];
    let said = desk.synod(&[&resume[..], &["--no-fail"]].concat()).exits(0);
    assert!(said.err.contains("30 of 80 runs were already stored"), "{}", said.err);
    assert!(said.err.contains("repeated: identical"), "{}", said.err);
    assert_eq!(latest(&desk, "old"), old);
    let whole = latest(&desk, "whole");
    let table = |dir: &Path| fs::read(dir.join("runs.csv")).expect("a table");
    assert!(table(&old) == table(&whole));
    let manifest = fs::read_to_string(old.join("manifest.json")).expect("a manifest");
    let manifest: serde_json::Value = serde_json::from_str(&manifest).expect("JSON");
    assert_eq!(manifest["id"], "0ld1d");
    assert_eq!(manifest["engines"], serde_json::json!([OTHER, ENGINE]));
}

#[test]
fn a_shard_of_another_build_merges_with_one_of_this() {
    let desk = Desk::with_vote("stored_merge");
    sweep(&desk, "0..20", "whole", &[]).exits(0);
    sweep(&desk, "0..20", "old", &["--shard", "0/2"]).exits(0);
    sweep(&desk, "0..20", "new", &["--shard", "1/2"]).exits(0);
    age(&latest(&desk, "old"), "0ld1d", |_, _| {});
    desk.synod(&["merge", "new", "old", "-o", "both", "--no-figures", "--no-fail"]).exits(0);
    for table in ["runs.csv", "hist.csv", "timeline.csv", "service.csv"] {
        let [both, whole] =
            ["both", "whole"].map(|out| fs::read(latest(&desk, out).join(table)).expect("a table"));
        assert!(both == whole, "{table} differs");
    }
}

#[test]
fn runs_that_go_another_way_are_named_and_what_was_stored_stays() {
    let desk = Desk::with_vote("stored_differs");
    sweep(&desk, "0..10", "old", &[]).exits(0);
    // Only runs at the second point go another way.
    let changed = |run: u64, outcome: &mut Outcome| outcome.events += run % 2;
    let old = age(&latest(&desk, "old"), "0ld1d", changed);
    let table = fs::read_to_string(old.join("runs.csv")).expect("a table");
    let hash = &column(&old, "trace_hash")[3];
    fs::write(old.join("runs.csv"), table.replace(hash, "00000000deadbeef")).expect("a table");
    sweep(&desk, "0..2", "other", &[]).exits(0);
    let (before, dir) = (files(&old), shown(&old));
    let events = "differs in this build: events_count was ";
    for (command, says) in [
        (&["merge", &dir, "-o", "other", "--no-figures"][..], events),
        (&["replay", &dir, "--run", "3"], "this version runs the seed differently"),
        (&["trace", &dir, "--run", "3"], "differs from the stored one"),
    ] {
        let said = desk.synod(command).exits(0);
        assert!(said.err.contains(says) || said.out.contains(says), "{said:?}");
        assert!(files(&old) == before, "{command:?} changed what was stored");
    }
    assert_eq!(latest(&desk, "other").parent(), Some(&*desk.path("other/vote")));
    let said = desk.synod(&["sweep", "--resume", &dir, "--no-figures"]).exits(0);
    assert!(said.err.contains(events) && said.err.contains(&dir), "{said:?}");
    let aside = old.with_file_name(format!("0ld1d.before-{ENGINE}"));
    assert!(fs::read_to_string(aside.join("runs.csv")).expect("a table").contains("deadbeef"));
}

#[test]
fn a_sweep_that_is_begun_anew_leaves_other_runs_alone() {
    let desk = Desk::with_vote("stored_beside");
    sweep(&desk, "0..20", "out", &[]).exits(0);
    let dir = latest(&desk, "out");
    let id = dir.file_name().expect("an id").to_string_lossy().into_owned();
    let old = age(&dir, &id, |_, outcome| outcome.fingerprint ^= 1);
    let before = files(&old);
    let said = sweep(&desk, "0..20", "out", &[]).exits(0);
    assert!(said.err.contains("this sweep gets a new folder"), "{}", said.err);
    assert_eq!(latest(&desk, "out"), old.with_file_name(format!("{id}-2")));
    assert!(files(&old) == before);
    let said = sweep(&desk, "0..20", "out", &[]).exits(0);
    assert!(said.err.contains("40 of 40 runs were already stored"), "{}", said.err);
}

#[test]
fn the_latest_sweep_is_the_one_that_was_begun_last() {
    let desk = Desk::with_vote("stored_latest");
    sweep(&desk, "0..2", "out", &[]).exits(0);
    let first = latest(&desk, "out");
    let long = ["sweep", "vote.toml", "--set", "horizon=6s", "--seeds", "0..1000000", "-o", "out"];
    let mut child = desk.command(&long).stderr(Stdio::null()).spawn().expect("the program");
    let moved = (0..600).any(|_| {
        std::thread::sleep(Duration::from_millis(50));
        latest(&desk, "out") != first
    });
    child.kill().expect("a kill");
    child.wait().expect("the program");
    assert!(moved, "it was never the latest");
    let resume = ["sweep", "--resume", "out/latest", "--seeds", "0..3", "--no-figures"];
    desk.synod(&resume).exits(0);
    let said = desk.text("out/latest/scenario.resolved.toml");
    assert!(said.contains("horizon = \"6s\""), "{said}");
    // One that is refused before it begins is none.
    let second = latest(&desk, "out");
    fs::write(first.join("scenario.toml"), "changed").expect("a file");
    desk.synod(&["sweep", "--resume", &shown(&first)]).exits(125);
    assert_eq!(latest(&desk, "out"), second);
}

#[test]
fn a_sweep_that_was_killed_before_its_first_run_is_gone_on_with() {
    let desk = Desk::with_vote("stored_nothing");
    sweep(&desk, "0..5", "out", &[]).exits(0);
    let dir = age(&latest(&desk, "out"), "0ld1d", |_, _| {});
    fs::remove_dir_all(dir.join("parts")).expect("parts");
    fs::remove_file(dir.join("runs.csv")).expect("a table");
    desk.synod(&["sweep", "--resume", &shown(&dir), "--no-figures", "--no-fail"]).exits(0);
    assert_eq!(column(&dir, "verdict").len(), 10);
}

#[test]
fn what_an_old_row_lacks_is_empty_in_the_new_table() {
    let desk = Desk::new("stored_columns");
    let members = "horizon = \"8s\"\nprotocol = { kind = \"swim\", nodes = 4 }\n";
    desk.put("swim.toml", members);
    let sweep = ["sweep", "swim.toml", "--seeds", "0..10", "--no-figures", "--no-fail"];
    desk.synod(&[&sweep[..], &["-o", "out"]].concat()).exits(0);
    // An older build took one measurement less.
    let name = std::cell::Cell::new("");
    let dir = age(&latest(&desk, "out"), "0ld1d", |_, outcome| {
        name.set(outcome.gauges.pop().expect("a measurement").metric.name);
    });
    let resume = ["sweep", "--resume", &shown(&dir), "--seeds", "0..20", "--no-figures"];
    desk.synod(&[&resume[..], &["--no-fail"]].concat()).exits(0);
    let cells = column(&dir, name.get());
    assert_eq!(cells.len(), 20);
    assert!(cells[..10].iter().all(String::is_empty), "{}: {cells:?}", name.get());
    assert!(cells[10..].iter().all(|cell| !cell.is_empty()), "{}: {cells:?}", name.get());
    desk.synod(&["report", &shown(&dir)]).exits(0);
}

/// `.ci/released` tries all other samples.
#[test]
fn the_traces_of_a_release_replay() {
    let desk = Desk::unpacked("stored_released", "released/aa4e9e1.tar.gz");
    let traces: Vec<_> = fs::read_dir(desk.path("traces")).expect("traces").collect();
    assert!(traces.len() > 1);
    for trace in traces {
        let path = trace.expect("a trace").path();
        let is_unsafe = path.ends_with("unsafe.trace");
        let said = desk.synod(&["replay", &shown(&path)]).exits(if is_unsafe { 10 } else { 0 });
        let told = if is_unsafe { "✗ unsafe: log_matching" } else { "✓ pass" };
        assert!(said.out.contains(told), "{}: {}", path.display(), said.out);
    }
}
