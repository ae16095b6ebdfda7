//! The presets of Patroni and Sentinel against the trials in `benches/clusters/failover`.

use std::collections::BTreeMap;
use std::fs;

use rayon::prelude::*;

use crate::clusters::{pin_table, repository};
use crate::driver::Desk;

/// The set-ups whose mechanism is not modelled, each with what the screen must say of that.
const DECLARED: [(&str, &str); 2] = [
    ("p-kill-postgres", "restarts PostgreSQL"),
    ("s-partition-polling", "may ask the Sentinel that is cut off"),
];

pub(crate) type Row = BTreeMap<String, String>;

fn file(name: &str) -> String {
    fs::read_to_string(repository(&format!("benches/clusters/failover/{name}"))).unwrap()
}

pub(crate) fn rows(table: &str) -> Vec<Row> {
    csv::Reader::from_reader(table.as_bytes()).deserialize().map(Result::unwrap).collect()
}

pub(crate) fn number(row: &Row, column: &str) -> f64 {
    row[column].parse().unwrap_or(0.0)
}

/// The least, the median and the most.
pub(crate) fn spread(values: impl Iterator<Item = f64>) -> [f64; 3] {
    let mut values = Vec::from_iter(values);
    values.sort_by(f64::total_cmp);
    [values[0], values[values.len() / 2], values[values.len() - 1]]
}

/// The longest gap between acknowledged writes in seconds, and the lost writes, of each run.
fn simulate(name: &str, setup: &toml::Value, rate: &str) -> Vec<[f64; 2]> {
    let text = |key: &str| setup[key].as_str().unwrap();
    let integer = |key: &str| setup.get(key).and_then(toml::Value::as_integer);
    let mut line = format!(
        "{} nodes={} {} at=11s",
        text("system"),
        integer("nodes").unwrap_or(3),
        text("synod")
    );
    line.extend(integer("lasts").map(|seconds| format!(" for={seconds}s")));
    for (key, value) in setup.get("settings").and_then(toml::Value::as_table).into_iter().flatten()
    {
        line += &format!(" {key}={value}");
    }
    line += &format!(" workload.until={}s", 11 + integer("watch").unwrap());
    line +=
        &format!(" clients=1 rate={rate} arrivals=even reads=0% timeout=1s latency=100us sync=0ms");

    let desk = Desk::new(&format!("trial-{name}"));
    let declared = DECLARED.iter().find(|it| it.0 == name).map_or("", |it| it.1);
    desk.says(
        &format!("{line} seeds=0..21 --no-figures --no-extra-runs --no-fail -j1"),
        0,
        declared,
    );
    let of_run = |run: &Row| {
        // Synod counts the writes of a cut-off primary as an outage, and the trials do not.
        let lost = if text("fault") == "partition" { number(run, "lost_span_ms") } else { 0.0 };
        let gap = (number(run, "unavailable_ms") - lost) / 1e3;
        [
            if run["voters_count"].is_empty() { gap } else { f64::INFINITY },
            number(run, "lost_writes_count"),
        ]
    };
    rows(&desk.text("results/latest/runs.csv")).iter().map(of_run).collect()
}

/// The row of the table, and whether the set-up agrees.
fn compare(name: &str, setup: &toml::Value) -> (String, bool) {
    let [trials, predictions] = ["trials.csv", "predictions.csv"].map(|table| {
        Vec::from_iter(rows(&file(table)).into_iter().filter(|row| row["setup"] == name))
    });
    if trials.iter().all(|trial| trial["recovered"] == "0") {
        // There is no gap to resolve, and each request would be retried until the end of the run.
        let runs = simulate(name, setup, "1/s");
        assert!(runs.iter().all(|run| run[0].is_infinite()), "{name} recovers: {runs:?}");
        let predicted = number(&predictions[0], "outage_s");
        return (format!("| {name} | never | {predicted:.1} | never | – | – | – | yes |\n"), true);
    }

    let runs = simulate(name, setup, "20/s");
    let (mut row, mut agrees) = (format!("| {name} |"), true);
    // The client of the trials resolves 0.15 s, and one write.
    for (place, (column, digits, resolution)) in
        [("outage_s", 1, 0.15), ("lost", 0, 1.0)].into_iter().enumerate()
    {
        let [least, real, most] = spread(trials.iter().map(|trial| number(trial, column)));
        let [_, own, _] = spread(runs.iter().map(|run| run[place]));
        agrees &=
            (own - real).abs() <= (0.15 * real).max(resolution) || (least..=most).contains(&own);
        let predicted = number(&predictions[0], column);
        row += &format!(
            " {real:.digits$} ({least:.digits$}–{most:.digits$}) | {predicted:.digits$} | {own:.digits$} |"
        );
    }
    (format!("{row} {} |\n", if agrees { "yes" } else { "**no**" }), agrees)
}

#[test]
#[ignore = "long: statistics over many runs"]
fn presets_agree_with_the_failover_trials() {
    let setups = Vec::from_iter(file("setups.toml").parse::<toml::Table>().unwrap());
    let compared: Vec<_> = setups.par_iter().map(|(name, setup)| compare(name, setup)).collect();
    let mut table = "| set-up | outage | predicted | today | lost writes | predicted | today | agrees today |\n\
                     |---|--:|--:|--:|--:|--:|--:|---|\n".to_owned();
    table.extend(compared.iter().map(|(row, _)| row.as_str()));

    let missed = setups.iter().zip(&compared).filter(|(_, (_, agrees))| !agrees);
    assert_eq!(
        Vec::from_iter(missed.map(|((name, _), _)| name)),
        DECLARED.map(|it| it.0),
        "\n{table}"
    );
    pin_table(["<!-- failover trials -->\n", "<!-- end of failover trials -->"], &table);
}
