//! The picture of a run, in the terminal and as a chart, and the outcome in the story of a trace.

use sampling::{is_whole_range, sample};
use serde_json::Value as Json;

use crate::driver::Desk;

fn out(desk: &Desk, line: &str) -> String {
    desk.synod(&line.split(' ').collect::<Vec<_>>()).out
}

/// The lines of the strip on a screen: from the one that names the seed to the next empty one.
fn strip(screen: &str) -> Vec<&str> {
    let is_axis = |line: &str| {
        ["  typical seed ", "  failing seed ", "  seed "].iter().any(|it| line.starts_with(it))
            && line.contains('|')
    };
    screen.lines().skip_while(|line| !is_axis(line)).take_while(|line| !line.is_empty()).collect()
}

fn metric(desk: &Desk, words: &str, name: &str) -> f64 {
    let run: Json =
        serde_json::from_str(&out(desk, &format!("run {words} --format json"))).expect("JSON");
    run["metrics"][name]["value"].as_f64().unwrap_or_else(|| panic!("no {name} in {run}"))
}

#[test]
fn every_protocol_has_a_strip_with_its_fault() {
    let desk = Desk::new("picture-protocols").verbatim();
    // A pipeline has no second node.
    let entries = scenarios::registry::entries().iter();
    for entry in sample(3, entries.filter(|it| !["program", "pipeline"].contains(&it.name))) {
        let load = if entry.about.is_service { " rate=5/s" } else { "" };
        let line = format!("protocol:{} crash=n1 at=0s{load} seeds=0..1 --no-figures", entry.name);
        let screen = out(&desk, &line);
        let lines = strip(&screen);
        assert!((3..=5).contains(&lines.len()), "{line}\n{screen}");
        assert!(lines.iter().all(|it| it.chars().count() <= 80), "{line}\n{screen}");
        let is_down =
            |it: &&str| it.starts_with("  n1 ") && it.contains("· down ·") && it.ends_with('·');
        assert!(lines.iter().any(is_down), "{line}\n{screen}");
    }
}

#[test]
fn each_family_has_its_lane_of_progress() {
    let desk = Desk::new("picture-families").verbatim();
    for (words, parts) in sample(
        3,
        [
            (
                "raft pause=leader for=2s",
                &["typical seed", "━ leads ━", "░ paused ░", "answers", " none "][..],
            ),
            ("raft nodes=50 crash=leader rate=10/s", &["· down ·", "n40"]),
            ("raft churn=all rate=5/s", &["down"]),
            ("raft crash=3", &["failing seed", "✗", "3 nodes"]),
            (
                "gossip nodes=50 partition=half for=1s",
                &["/ cut off, side A /", "side B", "informed", "50 of 50"],
            ),
            ("heartbeat pause=1 for=5s", &["evicted", " by 4 of 4"]),
            ("crdt partition=1 for=2s", &["replicated", " none "]),
            ("voting crash=1 at=0s", &["decided", "4 of 5"]),
            ("bracha lie=1", &["! Byzantine !", "deliveries"]),
            ("protocol:lease pause=leader for=5s", &["holds", "jobs done"]),
            ("secure-messaging lie=1", &["attacks", "none succeeded"]),
        ],
    ) {
        let screen = out(&desk, &format!("{words} seeds=0..3 --no-figures"));
        let lines = strip(&screen).join("\n");
        assert!(parts.iter().all(|part| lines.contains(part)), "{words}\n{screen}");
    }
}

#[test]
fn plain_strip_is_ascii_and_keeps_its_columns() {
    let desk = Desk::new("picture-plain").verbatim();
    for words in sample(1, ["raft pause=leader", "raft crash=3", "gossip nodes=50 crash=10"]) {
        let line = format!("{words} seeds=0..2 --no-figures");
        let mut command = desk.command(&line.split(' ').collect::<Vec<_>>());
        let plain = command.env("LC_ALL", "C").output().expect("it runs").stdout;
        let (plain, usual) = (String::from_utf8(plain).expect("text"), out(&desk, &line));
        let widths = |screen| strip(screen).iter().map(|it| it.chars().count()).collect::<Vec<_>>();
        assert!(!strip(&plain).is_empty() && strip(&plain).concat().is_ascii(), "{plain}");
        assert_eq!(widths(&plain), widths(&usual));
    }
}

#[test]
fn strip_needs_one_configuration_a_fault_and_a_short_run() {
    let desk = Desk::new("picture-none").verbatim();
    for words in sample(
        3,
        [
            "raft",
            "raft nodes=3,5 crash=leader",
            "raft crash=leader duration=10m",
            "raft crash=leader --no-extra-runs",
        ],
    ) {
        let screen = out(&desk, &format!("{words} seeds=0..1 --no-figures"));
        assert!(!screen.is_empty() && strip(&screen).is_empty(), "{words}\n{screen}");
    }
}

#[test]
fn screen_chart_and_page_show_the_same_run() {
    let desk = Desk::new("picture-chart");
    let screen = out(&desk, "raft crash=leader seeds=0..5 --chart review.svg");
    let run = strip(&screen)[0].trim_start().split("  ").next().expect("a name");
    let seed = run.strip_prefix("typical seed ").expect("a typical run");
    let outage =
        |seed: &str| metric(&desk, &format!("raft crash=leader --seed {seed}"), "unavailable_ms");
    if is_whole_range() {
        let shorter = ["0", "1", "2", "3", "4"].into_iter().filter(|it| outage(it) < outage(seed));
        assert_eq!(shorter.count(), 2, "the typical run is the median one");
    }
    let title = format!("No answers for {:.0} ms", outage(seed));
    let chart = desk.text("review.svg");
    assert!(
        chart.contains(&format!(">\n{title}\n<"))
            && chart.contains(run)
            && chart.contains("All seeds: latency"),
        "{title}"
    );
    desk.says("report results/latest", 0, "report.html");
    let page = desk.text("results/latest/report.html");
    let first = page.split_once("role=\"img\" aria-label=\"").expect("a figure").1;
    assert!(first.starts_with(&title));
    assert!(desk.path("results/latest/figures/fig-summary.svg").is_file());
}

#[test]
fn trace_draws_any_run() {
    let desk = Desk::new("picture-trace").verbatim();
    desk.says("trace gossip nodes=50 --chart run.svg", 0, "run.svg");
    assert!(desk.text("run.svg").contains("Every correct node learned the rumour"));
    for (words, part) in [
        ("hotstuff nodes=4 crash=n1", "Outages recur"),
        ("swim crash=1", "Detecting the crash everywhere took "),
        ("bracha nodes=4 crash=n1 --seed 1", "No correct node missed a broadcast"),
        ("consensus-builder", "5 of 5: rework"),
    ] {
        desk.says(&format!("trace {words} --chart run.svg"), 0, "run.svg");
        assert!(desk.text("run.svg").contains(part), "{words}");
    }
    desk.says("trace raft crash=leader --to 2s --chart early.svg", 0, "early.svg");
    assert!(!desk.text("early.svg").contains("n0: down"));
    desk.says("trace raft --from 100s --chart late.svg", 2, "nothing to draw");
    desk.says("trace raft --chart run.txt", 2, ".png");
}

#[test]
fn story_contains_the_outcome() {
    let desk = Desk::new("picture-story");
    for (words, part) in [
        ("raft crash=leader", "answers resume after"),
        ("heartbeat pause=1 for=5s", "which has not crashed"),
        ("swim crash=n3", "evicts n3 Only the"),
        ("gossip nodes=50", "is the last of 50 nodes to learn c0.0"),
        ("protocol:lease pause=leader for=5s", "the lease for job c0.0 expires"),
        (
            "quorum-store nodes=3 read_quorum=1 write_quorum=1 loss=20% --seed 1",
            "regularity, not guaranteed",
        ),
    ] {
        desk.says(&format!("trace {words}"), 0, part);
    }
}

#[test]
fn incidents_agree_with_the_metrics() {
    let desk = Desk::new("picture-incidents");
    for (words, name, [one, more]) in [
        (
            "crdt-synchronizer --set protocol.type=lww-register",
            "updates_discarded_count",
            ["is overwritten", "more overwritten writes"],
        ),
        (
            "security-manager --set protocol.defences=none --set protocol.attack=impersonation",
            "successes_count",
            ["attack succeeds", "more successful attacks"],
        ),
    ] {
        for seed in sample(2, 0..4) {
            let words = format!("{words} --seed {seed}");
            let story = out(&desk, &format!("trace {words}"));
            let rest = story.split_once(more).map_or(0, |(before, _)| {
                before
                    .split_whitespace()
                    .next_back()
                    .and_then(|it| it.parse().ok())
                    .expect("a count")
            });
            let count = story.matches(one).count() + rest;
            assert_eq!(count as f64, metric(&desk, &words, name), "{story}");
        }
    }
}

#[test]
fn short_run_is_shown_whole() {
    let desk = Desk::new("picture-whole").verbatim();
    let (story, all) =
        (out(&desk, "trace gossip nodes=3"), out(&desk, "trace gossip nodes=3 --all"));
    assert_eq!(story.matches(" gets from ").count(), all.matches(" < from ").count());
    assert!(story.contains("timer Round") && !story.contains("Only the"), "{story}");
}
