//! Charts show what happened, fit their place, and add up in a folder.

use std::collections::BTreeMap;
use std::process::Command;

use sampling::{is_whole_range, sample, size};

use crate::driver::Desk;

type Row = BTreeMap<String, String>;

fn rows(desk: &Desk, file: &str) -> Vec<Row> {
    let mut reader =
        csv::Reader::from_path(desk.path(&format!("results/latest/{file}"))).expect("a table");
    reader.deserialize().collect::<Result<_, _>>().expect("rows")
}

fn number(row: &Row, column: &str) -> f64 {
    row[column].parse().expect("a number")
}

/// A sweep of two rates of loss.
fn swept(test: &str) -> Desk {
    swept_with(test, "")
}

fn swept_with(test: &str, more: &str) -> Desk {
    let desk = Desk::new(test).verbatim();
    desk.says(&format!("sweep raft loss=0%,2% --seeds 0..6 --no-fail{more}"), 0, "");
    desk
}

fn chart(desk: &Desk, keys: &str) -> crate::driver::Said {
    desk.synod(&["report", "results/latest", "--chart", keys])
}

#[test]
fn nobody_leads_and_nothing_is_answered_without_a_majority() {
    let desk = Desk::new("charts_leader");
    for protocol in sample(1, ["raft", "multi-paxos", "viewstamped-replication"]) {
        for fault in sample(
            2,
            [
                "'partition', groups = [['n0'], ['n1'], ['n2']]",
                "'crash', target = ['n1', 'n2']",
                "'pause', target = ['n1', 'n2']",
            ],
        ) {
            let rest = "defaults = 7\nhorizon = '12s'\nworkload = { rate = '50/s', until = '9s' }";
            let fault = format!("fault = [{{ at = '3s', permanent = true, kind = {fault} }}]");
            desk.put(
                "a.toml",
                format!("{rest}\nprotocol = {{ kind = '{protocol}', nodes = 3 }}\n{fault}"),
            );
            desk.says("sweep a.toml --seeds 0..4 --no-fail --no-figures", 0, "");
            let led = rows(&desk, "timeline.csv");
            assert_eq!(
                [70, 76].map(|at| number(&led[at], "leader_share")),
                [1.0, 0.0],
                "{protocol} {fault}"
            );
            let buckets = rows(&desk, "service.csv");
            assert!(buckets.iter().all(|row| number(row, "due_count") >= 10.0));
            let last = buckets.last().expect("a bucket");
            assert_eq!(
                [&last["ok_count"], &last["censored_from_pct"]],
                ["0", "10"],
                "{protocol} {fault}"
            );
        }
    }
}

#[test]
fn each_region_has_one_curve_and_buckets_that_agree_with_its_metric() {
    let desk = Desk::new("charts_regions").verbatim();
    desk.says("sweep questions/dark-region-quorum --seeds 0..2 --no-fail", 0, "");
    let (marks, buckets, runs) = (
        rows(&desk, "figures/fig-regions.csv"),
        rows(&desk, "service.csv"),
        rows(&desk, "runs.csv"),
    );
    assert_eq!(marks.len(), 9);
    for mark in &marks {
        let region = &mark["series"];
        let of_point = |row: &&Row| row["point_id"] == mark["point_id"];
        let own = || {
            buckets.iter().filter(of_point).filter(|row| row["region"].replace('-', "_") == *region)
        };
        let [ok, due] = ["ok_count", "due_count"]
            .map(|column| own().map(|row| number(row, column)).sum::<f64>());
        let measured: f64 = runs
            .iter()
            .filter(of_point)
            .map(|run| number(run, &format!("in_time_{region}_ratio")))
            .sum();
        assert!((ok / due - measured / 2.0).abs() < 0.02, "{region}: {ok} of {due}, {measured}");
    }
}

#[test]
#[ignore = "long: seven reports that build on each other"]
fn a_report_adds_charts_and_replaces_only_those_of_the_same_name() {
    let desk = swept("charts_added");
    let svg = |name: &str| desk.text(&format!("results/latest/figures/fig-{name}.svg"));
    let wide = svg("latency-cdf");
    for keys in [
        "latency",
        "ops_ok_count",
        "latency",
        "kind = 'latency-cdf', width = '85mm'",
        "y = 'latency', name = 'mine'",
        "y = 'msgs_count', name = 'mine'",
    ] {
        chart(&desk, keys).exits(0);
    }
    desk.says("report results/latest", 0, "fig-chart-2.svg Answered requests by loss");
    assert!(svg("chart").contains("Median latency (ms)") && svg("mine").contains("Messages by"));
    assert_eq!(svg("latency-cdf-screen"), wide);
    let page = desk.text("results/latest/report.html");
    let times = ["chart", "chart-2", "chart-3", "mine", "answer"]
        .map(|it| page.matches(&format!("id=\"fig-{it}\"")).count());
    assert_eq!(times, [1, 1, 0, 1, 1]);
}

const SLIDE: &str = "preset = 'slide', title = false, reference = { name = 'our target', y = 50 }";

#[test]
#[ignore = "needs pdftotext"]
fn pdf_has_the_text_of_its_chart() {
    let desk = swept("charts_pdf_text");
    let text = |keys: &str| {
        chart(&desk, &format!("y = 'latency', name = 'a', {keys}")).exits(0);
        let pdf = desk.path("results/latest/figures/fig-a.pdf");
        let output = Command::new("pdftotext").arg(pdf).arg("-").output();
        let output = output.expect("this test needs pdftotext");
        assert!(output.status.success());
        String::from_utf8_lossy(&output.stdout).into_owned()
    };
    let slide = text(SLIDE);
    assert!(slide.contains("Loss (%)") && slide.contains("our target"), "{slide}");
    assert!(!slide.contains(" by "), "{slide}");
    assert_eq!(text("outlines = true").trim(), "");
}

#[test]
fn a_chart_has_the_size_and_the_parts_that_are_asked_for() {
    let desk = swept_with("charts_fitted", size(" --no-figures --no-extra-runs", ""));
    let drawn = |keys: &str| {
        chart(&desk, &format!("y = 'latency', name = 'a', {keys}")).exits(0);
        desk.text("results/latest/figures/fig-a.svg")
    };
    let svg = drawn(SLIDE);
    assert!(svg.contains("width=\"1280\" height=\"720\"") && !svg.contains("N = "));

    if !is_whole_range() {
        return;
    }
    assert!(svg.contains("our target") && !drawn("outlines = true").contains("<text"));
    assert!(
        chart(&desk, "y = 'latency', height = '20mm'")
            .exits(0)
            .out
            .contains("does not fit into 76px (20mm)")
    );
    for wrong in [
        "preset = 'slides'",
        "name = '../a'",
        "height = '5'",
        "title = 3",
        "reference = { name = 'a' }",
    ] {
        chart(&desk, &format!("y = 'latency', {wrong}")).exits(3);
    }
    desk.says("report results/latest --contact-sheet", 0, "contact-column-dark.png");
}

fn title(svg: &str) -> &str {
    let (_, rest) = svg.split_once("<title>").expect("a title");
    rest.split_once("</title>").expect("its end").0
}

#[test]
fn title_states_the_finding() {
    let desk = Desk::new("charts_titles");
    for (line, start) in sample(
        1,
        [
            ("voting seeds=0..4", "Runs that decide yes: 100 %"),
            ("security-manager seeds=0..2", "Successful attacks: 0 % with defences=all, "),
            ("quorum-manager seeds=0..4", "Stale reads: 0 % with "),
            (
                "byzantine-coordinator seeds=0..4",
                "Safety is violated only with lie=f+1: 4 of 4 runs",
            ),
            ("gossip nodes=10,30,100 seeds=0..8", "Time to reach 99 %: "),
            ("raft pbft nodes=4,7 seeds=0..6", "Latency p"),
            ("compare raft pbft seeds=0..8", "Latency p50: 14.1 ms with raft, "),
            ("raft pre_vote=true,false seeds=0..6", "Latency p50: 14.1 ms in every configuration"),
        ],
    ) {
        desk.says(&format!("{line} --chart c.svg"), 0, "c.svg");
        let svg = desk.text("c.svg");
        assert!(title(&svg).starts_with(start), "{line}: {}", title(&svg));
    }
}

#[test]
fn seed_noise_is_no_histogram() {
    let desk = Desk::new("charts_noise").verbatim();
    let raft = size("raft rate=20/s", "raft");
    desk.says(&format!("{raft} seeds=0..20 --no-figures --chart c.svg"), 0, "c.svg");
    let svg = desk.text("c.svg");
    assert!(svg.contains("runs: ") && !svg.contains("Each bar counts"), "{svg}");
}

#[test]
fn chart_is_chosen_by_its_name() {
    let desk = Desk::new("charts_by_name").verbatim();
    desk.says("raft partition=leader for=2s seeds=0..3 --chart availability.svg", 0, "");
    let usual = desk.text("results/latest/figures/fig-availability-p0.svg");
    assert!(desk.text("availability.svg").starts_with(&usual));

    if !is_whole_range() {
        return;
    }
    desk.says("report results/latest --chart latency-cdf.svg", 0, "latency-cdf.svg");
    assert!(
        desk.text("latency-cdf.svg")
            .starts_with(&desk.text("results/latest/figures/fig-latency-cdf.svg"))
    );
    desk.says("report results/latest --chart election-downtime", 0, "fig-election-downtime.svg");

    let sides = "compare raft pbft crash=leader seeds=0..3";
    desk.says(&format!("{sides} --chart latency-cdf.svg"), 0, "latency-cdf.svg");
    assert!(desk.text("latency-cdf.svg").contains("pbft"));
    desk.says(&format!("{sides} --chart availability.svg"), 0, "is the first of 2 pictures");

    for command in ["raft seeds=0..2", "compare raft pbft seeds=0..2", "report results/latest"] {
        let line = format!("{command} --chart infection.png");
        desk.says(&line, 4, "no data for the chart `infection`");
        assert!(!desk.path("infection.png").exists());
    }
}
