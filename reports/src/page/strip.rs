//! All runs of a sweep in a strip for each point, so that none is lost in a mean.

use super::escaped;
use crate::plot::series::labels;
use crate::row::{Point, Run, Runs, Verdict};
use std::fmt::Write as _;

/// Points that have a strip; those with failures come first.
const MOST_POINTS: usize = 40;

/// Stretches that a strip is divided into at most: more cannot be told apart.
const MOST_PIECES: usize = 400;

/// Seeds that are named.
const MOST_SEEDS: usize = 8;

/// The strips.
pub(super) fn html(runs: &Runs) -> String {
    let mut points: Vec<&Point> = runs.points.iter().collect();
    // The sort is stable: points that are alike stay in their order.
    points.sort_by_key(|point| std::cmp::Reverse(count(point, |run| rank(run.verdict) > 1)));
    let others = points.split_off(points.len().min(MOST_POINTS));
    let labels = labels(runs, &points, &[]);
    let mut text = "<table class=\"strips\">\n<thead><tr><th scope=\"col\">configuration</th>\
        <th scope=\"col\">runs in the order of their seeds</th><th scope=\"col\">result</th></tr></thead>\n\
        <tbody>\n"
        .to_owned();
    for (point, label) in points.iter().zip(labels) {
        _ = writeln!(
            text,
            "<tr><th scope=\"row\">{}</th><td>{}</td><td>{}</td></tr>",
            escaped(&label),
            strip(point),
            escaped(&told(point))
        );
    }
    text.push_str("</tbody></table>\n");
    if !others.is_empty() {
        let failing = others.iter().filter(|point| count(point, |run| rank(run.verdict) > 1) > 0);
        _ = writeln!(
            text,
            "<p>{} more points, {} of them with failing runs, are in runs.csv.</p>",
            others.len(),
            failing.count()
        );
    }
    text
}

fn count(point: &Point, is_one: impl Fn(&Run) -> bool) -> usize {
    point.runs.iter().filter(|run| is_one(run)).count()
}

/// How bad a verdict is: the height of its bar, beside its colour.
const fn rank(verdict: Verdict) -> usize {
    match verdict {
        Verdict::Pass => 0,
        Verdict::Inconclusive => 1,
        Verdict::Stalled => 2,
        _ => 3,
    }
}

/// The runs of a point from left to right; a stretch of many is as bad as its worst run.
fn strip(point: &Point) -> String {
    let pieces = point.runs.len().div_ceil(MOST_PIECES).max(1);
    let worst: Vec<usize> = point
        .runs
        .chunks(pieces)
        .map(|piece| piece.iter().map(|run| rank(run.verdict)).max().unwrap_or(0))
        .collect();
    let mut text = format!(
        "<svg class=\"strip\" viewBox=\"0 0 {} 4\" preserveAspectRatio=\"none\" aria-hidden=\"true\">",
        worst.len().max(1)
    );
    let mut from = 0;
    for alike in worst.chunk_by(|one, next| one == next) {
        let (rank, width) = (alike[0], alike.len());
        let height = rank + 1;
        _ = write!(
            text,
            "<rect class=\"rank-{rank}\" x=\"{from}\" y=\"{}\" width=\"{width}\" height=\"{height}\"/>",
            4 - height
        );
        from += width;
    }
    text + "</svg>"
}

/// How the runs ended, with the seeds of those that failed.
fn told(point: &Point) -> String {
    let mut parts = Vec::new();
    for verdict in crate::row::VERDICTS {
        let seeds: Vec<u64> =
            point.runs.iter().filter(|run| run.verdict == verdict).map(|run| run.seed).collect();
        if seeds.is_empty() {
            continue;
        }
        // Such a run may still miss a limit, so it is not said to pass.
        if verdict == Verdict::Pass {
            parts.push(format!("{} kept the guarantees", seeds.len()));
            continue;
        }
        let named: Vec<String> = seeds.iter().take(MOST_SEEDS).map(u64::to_string).collect();
        let more = if seeds.len() > MOST_SEEDS { ", …" } else { "" };
        let word = if seeds.len() == 1 { "seed" } else { "seeds" };
        parts.push(format!("{} {verdict} ({word} {}{more})", seeds.len(), named.join(", ")));
    }
    parts.join(", ")
}
