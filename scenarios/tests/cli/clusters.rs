//! Presets against the trials of real clusters in `benches/clusters`.

use std::fs;
use std::path::{Path, PathBuf};

use rayon::prelude::*;
use serde::Deserialize;

use crate::driver::Desk;

/// Trials with a longer scheduling delay are left out.
const LONGEST_STALL: f64 = 250.0;

/// The lines of `docs/validation.md` between which the table stands.
const MARKS: [&str; 2] = ["<!-- real clusters -->\n", "<!-- end of real clusters -->"];

#[derive(Deserialize)]
struct Plan {
    network: String,
    clients: String,
    series: Vec<Series>,
}

#[derive(Deserialize)]
struct Series {
    name: String,
    label: String,
    command: String,
    clients: Option<String>,
    switch: Option<Known>,
    lost: Option<Known>,
    failover: Option<Known>,
    outage: Option<Known>,
    detection: Option<Known>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Known {
    before: Option<[f64; 3]>,
    gap: Option<f64>,
    #[serde(default)]
    worse: Vec<String>,
}

pub(crate) fn repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

/// The sorted values of a column.
pub(crate) fn sample(table: &str, column: &str) -> Vec<f64> {
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    let names = reader.headers().unwrap().clone();
    let number = |row: &csv::StringRecord, name: &str| {
        row[names.iter().position(|it| it == name)?].parse().ok()
    };
    let rows = reader.records().map(Result::unwrap);
    let quiet =
        rows.filter(|row| number(row, "stall_ms").is_none_or(|stall: f64| stall <= LONGEST_STALL));
    let mut values: Vec<f64> = quiet.filter_map(|row| number(&row, column)).collect();
    values.sort_by(f64::total_cmp);
    values
}

fn quantiles(values: &[f64]) -> [f64; 3] {
    [0.1, 0.5, 0.9].map(|share| {
        let place = share * (values.len() - 1) as f64;
        let (below, above) = (values[place.floor() as usize], values[place.ceil() as usize]);
        below + (above - below) * place.fract()
    })
}

/// Whether a value lies in the 95 % interval of the median, from the order statistics.
fn is_in_interval(values: &[f64], value: f64) -> bool {
    let count = values.len() as f64;
    let outer = (count / 2.0 - 0.98 * count.sqrt()).round() as usize;
    (values[outer]..=values[values.len() - 1 - outer]).contains(&value)
}

fn seconds(quantiles: [f64; 3]) -> String {
    let digits = |ms: f64| {
        if ms < 200.0 {
            3
        } else if ms < 9_995.0 {
            2
        } else {
            1
        }
    };
    quantiles.map(|ms| format!("{:.*}", digits(ms), ms / 1e3)).join(" / ")
}

/// The rows of the table for one series, and what is wrong.
fn compare(plan: &Plan, series: &Series) -> (String, Vec<String>) {
    let desk = Desk::new(&format!("cluster_{}", series.name));
    let clients = if series.detection.is_some() {
        ""
    } else {
        series.clients.as_ref().unwrap_or(&plan.clients)
    };
    let line = format!(
        "{} {} {clients} --seeds 0..200 --no-figures --no-extra-runs --no-fail -j1",
        series.command, plan.network
    );
    desk.synod(&line.split_whitespace().collect::<Vec<_>>()).exits(0);
    let runs = desk.text("results/latest/runs.csv");
    let trials =
        fs::read_to_string(repository(&format!("benches/clusters/trials/{}.csv", series.name)))
            .unwrap();
    let (mut rows, mut errors) = (String::new(), Vec::new());
    for (what, known, column, metric) in [
        ("failover", &series.failover, "failover_ms", "failover_ms"),
        ("outage", &series.outage, "probe_gap_ms", "unavailable_ms"),
        ("detection", &series.detection, "detect_all_ms", "detect_all_ms"),
        ("span of the loss", &series.switch, "new_primary_write_ms", "lost_span_ms"),
        ("lost writes", &series.lost, "lost", "lost_writes_count"),
    ] {
        let Some(known) = known else { continue };
        let (measured, simulated) = (sample(&trials, column), sample(&runs, metric));
        assert_eq!(simulated.len(), 200, "{} {what}", series.name);
        let (real, own) = (quantiles(&measured), quantiles(&simulated));
        // The probe resolves 0.15 s.
        let tolerance = |at: usize| {
            if what == "outage" { (0.15 * real[at]).max(150.0) } else { 0.1 * real[at] }
        };
        let miss = |at: usize| (own[at] - real[at]).abs();
        let is_met =
            miss(1) <= tolerance(1) || what != "outage" && is_in_interval(&measured, own[1]);
        let gap = 100.0 * (own[1] / real[1] - 1.0);
        if known.gap.map_or(!is_met, |most| is_met || gap.abs() > most) {
            errors.push(format!(
                "{} {what}: the median is off by {gap:.1} %, listed: {:?}",
                series.name, known.gap
            ));
        }
        for (at, name) in [(0, "p10"), (2, "p90")] {
            let allowed = |before: [f64; 3]| tolerance(at).max((before[at] - real[at]).abs());
            let is_worse = known.before.is_some_and(|before| miss(at) > allowed(before));
            if is_worse != known.worse.iter().any(|it| it == name) {
                errors.push(format!(
                    "{} {what}: {name} of {own:?} for {real:?}; listed as worse: {}",
                    series.name, !is_worse
                ));
            }
        }
        let label = if rows.is_empty() { &series.label } else { "" };
        let bold = if is_met { "" } else { "**" };
        let shown = |values: [f64; 3]| {
            if metric.ends_with("_ms") {
                seconds(values)
            } else {
                values.map(|it| format!("{it:.0}")).join(" / ")
            }
        };
        let (count, real, own) = (measured.len(), shown(real), shown(own));
        rows +=
            &format!("| {label} | {what} | {count} | {real} | {own} | {bold}{gap:+.0} %{bold} |\n");
    }
    (rows, errors)
}

#[test]
#[ignore = "long: statistics over many runs"]
fn presets_agree_with_the_trials() {
    let plan: Plan =
        toml::from_str(&fs::read_to_string(repository("benches/clusters/series.toml")).unwrap())
            .unwrap();
    let (rows, errors): (Vec<String>, Vec<Vec<String>>) =
        plan.series.par_iter().map(|it| compare(&plan, it)).unzip();
    let table = format!(
        "| case | figure | trials | measured | Synod | gap |\n|---|---|--:|---|---|--:|\n{}",
        rows.concat()
    );
    assert!(errors.concat().is_empty(), "{}\n{table}", errors.concat().join("\n"));
    pin_table(MARKS, &table);
}

/// Compares the table between two lines of `docs/validation.md`, or rewrites it.
pub(crate) fn pin_table(marks: [&str; 2], table: &str) {
    static PAGE: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _alone = PAGE.lock();
    let path = repository("docs/validation.md");
    let page = fs::read_to_string(&path).unwrap();
    let (above, rest) = page.split_once(marks[0]).unwrap();
    let (shown, below) = rest.split_once(marks[1]).unwrap();
    if crate::page::is_updating() {
        return fs::write(path, [above, marks[0], table, marks[1], below].concat()).unwrap();
    }
    assert_eq!(shown, table, "docs/validation.md is out of date; .ci/update rewrites it");
}
