//! The details of a sweep that `-v` adds.

use std::ops::Range;

use records::aggregate::{Aggregate, headlines};
use reports::stats::is_share;
use sim_core::outcome::{Metrics, Verdict};
use sim_core::places::{Place, of_place};

use super::check;
use super::screen::table::shown;
use crate::base::diagnostic::{clean, clipped};
use crate::base::lists::distinct;
use crate::base::numbers::{amount, observed};
use crate::base::terminal::{SHOWN, fitted, painted, plural, wrapped};
use crate::findings::estimate::approximate;
use crate::findings::evaluate::{Answer, Evaluation};
use crate::findings::sweep::Findings;
use crate::load::expect::Expectation;
use crate::load::identity::identity;
use crate::load::label::label;
use crate::load::question::{asked, is_latency};
use crate::load::scenario::Scenario;
use crate::runs::plan::Section;

/// How the runs went that were made twice.
pub(crate) fn verified(verified: u64, made: u64, aggregates: &[Aggregate]) -> String {
    let unstable =
        aggregates.iter().map(|aggregate| aggregate.count(Verdict::Nondeterministic)).sum();
    let alike = match unstable {
        0 => "identical".to_owned(),
        count => format!("{count} differ"),
    };
    format!("verified {verified} of {made} runs: {alike}")
}

pub(crate) fn tables(findings: &Findings<'_>, width: usize) -> Vec<String> {
    let Findings { plan, aggregates, .. } = *findings;
    let owner = |point: &usize| (&plan.points[*point].scenario, identity(&plan.points[*point]));
    let mut lines = Vec::new();
    for block in shown(findings, SHOWN).chunk_by(|one, next| owner(one) == owner(next)) {
        if !lines.is_empty() {
            lines.push(String::new());
        }
        let all = (0..aggregates.len()).filter(|point| owner(point) == owner(&block[0])).count();
        lines.extend(table(findings, block, all, width));
    }
    let legend =
        "  Metrics are medians over runs, or means where marked; the first has its 95 % interval.";
    lines.extend(wrapped(legend, "  ", width));
    lines.extend(about_clients(plan).iter().flat_map(|line| wrapped(line, "  ", width)));
    if aggregates.len() > SHOWN {
        let failed = aggregates.iter().filter(|it| it.count(Verdict::Pass) < it.runs).count();
        let which = match failed.saturating_sub(SHOWN) {
            0 => "in which all runs passed".to_owned(),
            more => format!("of which {more} have runs that did not pass"),
        };
        lines.push(format!(
            "  … and {} more points in points.csv, {which}",
            aggregates.len() - SHOWN
        ));
    }
    lines
}

/// What figures about clients rest on: the deadline, and how often they ask.
fn about_clients(plan: Section<'_>) -> Option<String> {
    let is_about_them = |(index, scenario): (usize, &Scenario)| {
        let asked = asked(&scenario.expectations, &plan.points[plan.range(index)]);
        asked.iter().any(|it| {
            let is_of_place = of_place(it.metric.name).is_some_and(|it| it.what != Place::Latency);
            is_of_place || [Metrics::IN_TIME, Metrics::OUTAGE].contains(&it.metric.name)
        })
    };
    if !plan.scenarios.iter().enumerate().any(is_about_them) {
        return None;
    }
    // Points whose clients differ have it in their settings.
    let point = plan.points.first()?;
    let workload = point.simulation.workload();
    let deadline = workload.deadline.unwrap_or(workload.timeout);
    let seen = workload.rate.map_or_else(String::new, |rate| {
        format!(
            "; requests come every {} on average, and nothing shorter is seen",
            rate.interval(point.client_batch())
        )
    });
    Some(format!("  The deadline is {deadline} after the request{seen}."))
}

/// The metrics that some point of a block has, those of the first screen first.
fn columns(findings: &Findings<'_>, block: &[usize]) -> Vec<&'static str> {
    let own = findings.plan.points[block[0]].entry.metrics;
    let mut names = distinct(findings.metrics.iter().copied().chain(headlines(own)));
    names.retain(|&name| {
        let is_measured = |point: &usize| {
            let aggregate = &findings.aggregates[*point];
            aggregate.samples.get(name).is_some_and(|sample| !sample.is_empty())
                || approximate(aggregate, name).is_some()
        };
        block.iter().any(is_measured)
    });
    names
}

fn cell(findings: &Findings<'_>, point: usize, metric: &'static str, has_interval: bool) -> String {
    let Some(estimate) = findings.estimate(point, metric) else {
        if is_latency(metric) && findings.is_overloaded(point) {
            return "overloaded".to_owned();
        }
        let middle = approximate(&findings.aggregates[point], metric);
        return middle.map_or_else(|| "·".to_owned(), |middle| observed(metric, middle));
    };
    let middle = observed(metric, estimate.middle);
    match estimate.interval(findings.aggregates) {
        Some([lo, hi]) if has_interval && lo < hi => {
            format!("{middle} ({} to {})", amount(metric, lo), amount(metric, hi))
        }
        _ => middle,
    }
}

/// The table of one protocol, which has `all` points.
fn table(findings: &Findings<'_>, block: &[usize], all: usize, width: usize) -> Vec<String> {
    let Findings { plan, aggregates, .. } = *findings;
    let (first, metrics) = (&plan.points[block[0]], columns(findings, block));
    let has = |verdict| block.iter().any(|point| aggregates[*point].count(verdict) > 0);
    let runs = aggregates[block[0]].runs;
    let is_even = block.iter().all(|point| aggregates[*point].runs == runs);

    let mut header = vec!["  point".to_owned()];
    header.extend((!is_even).then(|| "runs".to_owned()));
    header.extend(["unsafe", "stalled"].map(str::to_owned));
    let kept = header.len();
    header.extend(has(Verdict::Inconclusive).then(|| "inconclusive".to_owned()));
    header.extend(has(Verdict::Panicked).then(|| "panicked".to_owned()));
    header.extend(
        metrics.iter().map(|it| format!("{it}{}", if is_share(it) { " (mean)" } else { "" })),
    );
    let mut rows = vec![header];
    for &point in block {
        let aggregate = &aggregates[point];
        let rate = |verdict| {
            let rate = aggregate.rate(verdict);
            match rate.total {
                0 => "?".to_owned(),
                total if total == aggregate.runs => format!("{} ({})", rate.hits, rate.bound()),
                _ => rate.text(),
            }
        };
        let name = format!("  p{point} {}", clipped(&label(&plan.points[point]), 40));
        let mut row = vec![name.trim_end().to_owned()];
        row.extend((!is_even).then(|| aggregate.runs.to_string()));
        row.extend([rate(Verdict::Unsafe), rate(Verdict::Stalled)]);
        row.extend(has(Verdict::Inconclusive).then(|| reasons(aggregate)));
        row.extend(has(Verdict::Panicked).then(|| aggregate.count(Verdict::Panicked).to_string()));
        row.extend(metrics.iter().map(|it| cell(findings, point, it, *it == metrics[0])));
        rows.push(row);
    }
    let mut title = identity(first);
    if plan.scenarios.len() > 1 {
        title = format!("{} {title}", clean(&first.scenario));
    }
    let count = match all {
        _ if !is_even => format!("{all} points"),
        1 => format!("{runs} run{}", plural(runs)),
        _ => format!("{all} points of {runs} run{}", plural(runs)),
    };
    let (mut lines, left_out) = fitted(&rows, kept, width);
    lines.insert(0, format!("{title}  {count}"));
    if !left_out.is_empty() {
        lines.extend(wrapped(
            &format!("    in points.csv: {}", left_out.join(", ")),
            "      ",
            width,
        ));
    }
    lines
}

/// The runs of which nothing can be said, by reason.
fn reasons(aggregate: &Aggregate) -> String {
    if aggregate.reasons.is_empty() {
        return "0".to_owned();
    }
    let words = aggregate.reasons.iter().map(|(reason, count)| format!("{count} {reason}"));
    crate::base::diagnostic::clean(&words.collect::<Vec<_>>().join(", "))
}

/// The same with values in their units.
pub(crate) fn checks(findings: &Findings<'_>) -> Vec<String> {
    listing(findings.plan, &findings.evaluations, &|[scenario, index, cell]| {
        let claim = &findings.evaluations[scenario][index].expectation.claim;
        check::found(claim, &findings.details[scenario][index][cell])
    })
}

/// `found` gives the text of a cell, from its place in `evaluations`.
fn listing(
    plan: Section<'_>,
    evaluations: &[Vec<Evaluation>],
    found: &dyn Fn([usize; 3]) -> String,
) -> Vec<String> {
    let mut lines = Vec::new();
    for (scenario, all) in evaluations.iter().enumerate().take(plan.scenarios.len()) {
        let range = &plan.range(scenario);
        let name = clean(&plan.scenarios[scenario].name);
        let owner = if plan.scenarios.len() > 1 { format!("{name}: ") } else { String::new() };
        for (index, Evaluation { expectation, cells, answer }) in all.iter().enumerate() {
            let claim = check::expectation(expectation, &plan.points[range.clone()]);
            let (mark, of) = (painted(answer.mark()), some_points(expectation, range));
            if cells.len() == 1 {
                lines.push(format!("  {mark} {owner}{claim}{of}  {}", found([scenario, index, 0])));
                continue;
            }
            lines.push(format!("  {mark} {owner}{claim}{of}"));
            if *answer == Answer::Holds {
                continue;
            }
            let unmet = cells.iter().enumerate().filter(|(_, cell)| cell.answer != Answer::Holds);
            for (at, cell) in unmet.take(SHOWN) {
                let point = range.start + cell.point;
                let label = crate::load::label::with_protocol(&plan.points[point], None);
                let (mark, found) = (painted(cell.answer.mark()), found([scenario, index, at]));
                lines.push(format!("      {mark} p{point} {label}  {found}"));
            }
        }
    }
    lines
}

/// Of which points an expectation is that nobody wrote, if it is not of all.
fn some_points(expectation: &Expectation, range: &Range<usize>) -> String {
    let points = &expectation.points;
    if points.len() == range.len() || !expectation.condition.is_empty() {
        return String::new();
    }
    let named = points.iter().take(SHOWN).map(|point| format!("p{}", range.start + point));
    let more = if points.len() > SHOWN { ", …" } else { "" };
    format!(" at {}{more}", named.collect::<Vec<_>>().join(", "))
}
