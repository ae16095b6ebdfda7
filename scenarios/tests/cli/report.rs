//! Charts that are asked for, the page of a sweep, and the frontier.

use std::collections::BTreeSet;

use sampling::is_whole_range;

use crate::driver::Desk;

/// Three servers under loss, with a chart of one's own.
const LOSS: &str = r#"
title = "How slow does it get?"
horizon = "6s"
protocol = { kind = "raft", nodes = 3 }
workload = { rate = "20/s", until = "2s" }
sweep = { seeds = "0..6", over = { "network.loss" = ["0%", "5%"], "protocol.heartbeat" = ["30ms", "50ms"] } }
"#;

fn rows(desk: &Desk, figure: &str) -> Vec<Vec<String>> {
    let text = desk.text(&format!("out/latest/figures/fig-{figure}.csv"));
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let rows = reader.records().map(|row| row.expect("a row"));
    rows.map(|row| row.iter().map(str::to_owned).collect()).collect()
}

#[test]
fn a_chart_is_drawn_as_the_scenario_asks_and_as_a_command_does() {
    let desk = Desk::new("asked_charts").verbatim();
    let chart = "[[chart]]\ny = \"msgs_count\"\nx = \"loss\"\nwidth = \"85mm\"\n";
    desk.put("loss.toml", format!("{LOSS}\n{chart}"));
    let said = desk.verbose(&["sweep", "loss.toml", "-o", "out"]).exits(0);
    assert!(said.out.contains("charts   3 drawn, 0 without data"), "{}", said.out);
    let series: BTreeSet<String> =
        rows(&desk, "chart").into_iter().map(|row| row[2].clone()).collect();
    assert_eq!(series.len(), 2, "a curve for each heartbeat: {series:?}");
    assert!(desk.text("out/latest/figures/fig-chart.svg").contains("width=\"321"));
    if is_whole_range() {
        // With one loss rate there is nothing to draw over it, and the sweep runs all the same.
        desk.verbose(&["sweep", "loss.toml", "--set", "network.loss=5%", "-o", "one"]).exits(0);
    }
    let keys = "y = \"msgs_count\", x = \"heartbeat\", panels = \"network.loss\"";
    desk.verbose(&["report", "out/latest", "--chart", keys]).exits(0);
    let panels: BTreeSet<String> =
        rows(&desk, "chart-2").into_iter().map(|row| row[1].clone()).collect();
    assert_eq!(panels.len(), 2, "a panel for each loss rate: {panels:?}");
    if !is_whole_range() {
        return;
    }

    let keys = "kind = \"latency-cdf\", width = \"85mm\", where = { \"network.loss\" = \"5%\" }";
    desk.verbose(&["report", "out/latest", "--chart", keys]).exits(0);
    assert!(desk.text("out/latest/figures/fig-latency-cdf.svg").contains("width=\"321"));
    let series: BTreeSet<String> =
        rows(&desk, "latency-cdf").into_iter().map(|row| row[1].clone()).collect();
    assert_eq!(series.len(), 2, "of two of the four points: {series:?}");
    for (keys, error) in [
        ("y = \"msg\"", "unknown metric `msg`"),
        ("y = \"msgs_count\", x = \"nodes\"", "`nodes` is not varied"),
        ("y = \"msgs_count\", width = \"85\"", "give a length with its unit"),
        ("width = \"85mm\"", "a chart needs `y` or `kind`"),
        ("kind = \"latency-cfd\"", "did you mean `latency-cdf`?"),
        ("kind = \"verdicts\", y = \"unsafe\"", "the chart verdicts has its own `y`"),
    ] {
        let said = desk.verbose(&["report", "out/latest", "--chart", keys]).exits(3);
        assert!(said.err.contains(error), "{keys}: {}", said.err);
    }
}

#[test]
fn a_sweep_without_charts_of_its_own_gets_its_answer_over_what_was_varied() {
    let desk = Desk::new("usual_charts").verbatim();
    desk.put("loss.toml", LOSS);
    let said = desk.synod(&["sweep", "loss.toml", "-o", "out"]).exits(0);
    assert_eq!(rows(&desk, "answer").len(), 4, "all points are in it");
    assert_eq!(rows(&desk, "in-time").len(), 4);
    let page = said.out.lines().find_map(|line| line.trim().strip_prefix("report "));
    let page = desk.text(page.expect("the page is named").trim());
    for told in [
        "How slow does it get?",
        "0 of 6 failed for each configuration",
        "synod loss.toml --seeds 0..6",
        "median",
    ] {
        assert!(page.contains(told), "{told}");
    }
    // It loads nothing.
    assert!(!page.contains("src=") && !page.contains("<link"));
}

#[test]
fn a_frontier_shows_where_a_cluster_stops_and_beyond_what_it_tolerates() {
    let desk = Desk::with_log("frontier");
    let axes = ["--over", "protocol.nodes=3,5", "--over", "crashes=1,2"];
    let words = [&["frontier", "log.toml", "--seeds", "0..3", "-o", "out"][..], &axes].concat();
    let said = desk.synod(&words).exits(0);
    let (safety, liveness) = said.out.split_once("liveness: broken in").expect("two tables");
    assert!(safety.contains("it was not seen to break in any"), "{safety}");
    let row = |crashes: &str| -> Vec<&str> {
        let line = liveness.lines().find(|line| line.trim().starts_with(crashes)).expect("a row");
        line.split_whitespace().collect()
    };
    assert_eq!((row("1"), row("2")), (vec!["1", "0/3", "0/3"], vec!["2", "3/3*", "0/3"]));
    let data = desk.text("out/frontier-raft-in-log/figures/fig-frontier.csv");
    assert!(
        data.lines().any(|line| line.contains("3,2,liveness,no,3,3,") && line.contains(" trace ")),
        "{data}"
    );
    let said = desk.synod(&[
        "frontier",
        "log.toml",
        "--over",
        "crashes=1",
        "--over",
        "a=1",
        "--over",
        "b=2",
    ]);
    assert!(said.exits(2).err.contains("a frontier has two"));
}
