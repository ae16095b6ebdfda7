//! The table of a sweep on its first screen: the median run beside the worst one.

use reports::stats::is_share;
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::of_place;

use super::WIDTH;
use crate::diagnostic::clipped;
use crate::evaluate::Answer;
use crate::findings::sweep::Findings;
use crate::numbers::observed;
use crate::output::check::name;
use crate::terminal::{SHOWN, aligned, fitted, painted};

/// The most rows of the table.
const ROWS: usize = 24;

const CORNER: &str = "median (worst)";

fn cell(findings: &Findings<'_>, point: usize, metric: &'static str) -> String {
    match findings.estimate(point, metric) {
        Some(it) if it.count > 1 => {
            format!("{} ({})", observed(metric, it.middle), observed(metric, it.worst))
        }
        Some(it) => observed(metric, it.worst),
        None => "·".to_owned(),
    }
}

/// How the runs of a point ended.
fn result(findings: &Findings<'_>, point: usize) -> String {
    let (aggregate, answer) = (&findings.aggregates[point], findings.answers[point]);
    let worst = Verdict::ALL.into_iter().rev().find(|verdict| aggregate.count(*verdict) > 0);
    let (mark, words) = match worst.unwrap_or(Verdict::Inconclusive) {
        Verdict::Pass if answer != Answer::Holds => (answer.mark(), String::new()),
        Verdict::Pass if findings.is_overloaded(point) => ("!", " overloaded".to_owned()),
        Verdict::Pass if findings.is_cut_off(point) => ("!", " in part".to_owned()),
        Verdict::Pass => ("✓", String::new()),
        Verdict::Inconclusive => {
            ("?", format!(" {} unjudged", aggregate.count(Verdict::Inconclusive)))
        }
        verdict => ("✗", format!(" {} {verdict}", aggregate.count(verdict))),
    };
    painted(mark) + &words
}

/// The first `most` points in their order, of which those that failed are never left out for one that passed.
pub(crate) fn shown(findings: &Findings<'_>, most: usize) -> Vec<usize> {
    let mut points: Vec<usize> = (0..findings.aggregates.len()).collect();
    points.sort_by_key(|&point| {
        let aggregate = &findings.aggregates[point];
        (findings.answers[point] == Answer::Holds, aggregate.count(Verdict::Pass) == aggregate.runs)
    });
    points.truncate(most);
    points.sort_unstable();
    points
}

fn rows(findings: &Findings<'_>, metrics: &[&'static str], most: usize) -> Vec<Vec<String>> {
    let corner = if metrics.is_empty() { String::new() } else { format!("  {CORNER}") };
    let mut header = vec![corner, String::new()];
    header.extend(metrics.iter().map(|it| name(it) + if is_share(it) { ", mean" } else { "" }));
    let mut rows = vec![header];
    for point in shown(findings, most) {
        let label = clipped(&findings.labels.get(point), 48);
        let mut row = vec![format!("  {label}"), result(findings, point)];
        row.extend(metrics.iter().map(|metric| cell(findings, point, metric)));
        rows.push(row);
    }
    rows
}

/// The metrics of single regions, and the others.
fn by_region(findings: &Findings<'_>) -> (Vec<&'static str>, Vec<&'static str>) {
    findings.metrics.iter().partition(|metric| of_place(metric).is_some())
}

/// A row for each point; of a single point, a row for each region.
pub(super) fn lines(findings: &Findings<'_>) -> Vec<String> {
    let ((regional, mut general), count) = (by_region(findings), findings.aggregates.len());
    if count == 1 {
        if regional.is_empty() {
            return Vec::new();
        }
        let mut rows = vec![vec![String::new(), CORNER.to_owned()]];
        rows.extend(
            regional.iter().map(|it| vec![format!("  {}", name(it)), cell(findings, 0, it)]),
        );
        return fitted(&rows, 2, WIDTH).0;
    }
    let (mut lines, mut left_out) = fitted(&rows(findings, &findings.metrics, ROWS), 2, WIDTH);
    // Some regions without the others would mislead.
    if !left_out.is_empty() && !regional.is_empty() {
        if general.is_empty() {
            general.push(Metrics::LATENCY);
        }
        lines = fitted(&rows(findings, &general, ROWS), 2, WIDTH).0;
        left_out = vec!["each region".to_owned()];
    }
    if count > ROWS {
        left_out.push(format!("{} more rows", count - ROWS));
    }
    if !left_out.is_empty() {
        let place = if count > ROWS { "points.csv" } else { "the report" };
        lines.push(clipped(
            &format!("  with -v and in {place}: {}", left_out.join("; ")),
            WIDTH - 1,
        ));
    }
    lines
}

/// The table with a column for each region, however wide; empty where there are none.
pub(crate) fn regions(findings: &Findings<'_>) -> Vec<String> {
    let (regional, _) = by_region(findings);
    if regional.is_empty() { Vec::new() } else { aligned(&rows(findings, &regional, SHOWN)) }
}
