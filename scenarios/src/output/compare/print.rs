//! Output of a comparison: text, CSV and JSON.

use reports::cell::{number_cell, text_cell};
use reports::stats::{Interval, LEVEL};
use serde_json::{Value as Json, json};

use crate::base::terminal::{fitted, painted, wrapped};
use crate::findings::compared::{Compared, rate};
use crate::findings::comparison::{Meaning, Row, Side};
use crate::findings::evaluate::number;
use crate::findings::gate::Gate;
use crate::runs::results::bytes;
use sim_core::outcome::Verdict;

use super::difference::largest;
use super::unequal::details;

/// The details that `-v` adds, in lines of at most `width` columns.
pub(crate) fn human(compared: &Compared<'_>, width: usize) -> Vec<String> {
    let Compared { sides, rows, .. } = *compared;
    let base = &sides[0];
    let wrap = |text: &str, indent: &str| wrapped(text, indent, width);
    let mut lines = Vec::new();
    let count = |asked: bool| {
        rows.iter().filter(|row| row.is_asked == asked && row.corrected.is_some()).count()
    };
    lines.extend(wrap(
        &format!(
            "paired by seed against {}; {} % intervals; marks after Holm's correction \
             (answer: {}, others: {})",
            base.label,
            LEVEL * 100.0,
            count(true),
            count(false)
        ),
        "  ",
    ));
    lines.extend(details(sides).iter().flat_map(|line| wrap(line, "      ")));
    lines.push(String::new());
    lines.extend(fitted(&verdicts(sides), 2, width).0);
    for (at, (point, _)) in base.points.iter().enumerate() {
        lines.push(String::new());
        if base.points.len() > 1 {
            lines.push(format!("p{at} {}", compared.labels[at]));
        }
        let of_point: Vec<&Row> =
            rows.iter().filter(|row| row.point == *point && row.is_comparable).collect();
        let header = ["  metric", "", "side", &base.label, "value", "", "Δ", "pairs", "%Δ"];
        let mut cells = vec![header.map(str::to_owned).to_vec()];
        cells.extend(of_point.iter().map(|row| cells_of(row)));
        lines.extend(fitted(&cells, 6, width).0);
        lines.extend(
            of_point.iter().filter_map(|row| left_out(row)).flat_map(|it| wrap(&it, "      ")),
        );
    }

    lines.push(String::new());
    lines.extend(hidden(rows).iter().flat_map(|line| wrap(line, "      ")));
    lines.extend(wrap(
        "  ✓ better  ✗ worse  ≠ different  = not distinguishable  ? too few pairs, or unfinished runs",
        "  ",
    ));
    lines
}

/// How large a difference may be that the runs did not show, by metric: the far end of the widest interval.
fn hidden(rows: &[Row]) -> Option<String> {
    let mut widest: Vec<(String, f64, &Row)> = Vec::new();
    for row in rows.iter().filter(|row| row.meaning == Meaning::Same && row.is_comparable) {
        let Some(Interval { lo: Some(lo), hi: Some(hi) }) =
            row.found.as_ref().ok().map(|found| found.absolute.1)
        else {
            continue;
        };
        let name = format!("{} {}", row.metric, row.stat.word());
        let reach = lo.abs().max(hi.abs());
        match widest.iter_mut().find(|(known, ..)| *known == name) {
            Some(known) if known.1 >= reach => {}
            Some(known) => *known = (name, reach, row),
            None => widest.push((name, reach, row)),
        }
    }
    let each = widest.iter().filter(|(_, reach, _)| *reach > 0.0);
    let each: Vec<String> = each.map(|(name, _, row)| format!("{name} {}", largest(row))).collect();
    (!each.is_empty()).then(|| {
        format!("  too small to be seen in these runs: differences up to {}", each.join(", "))
    })
}

/// The pairs that are left out of a row, if there are any.
fn left_out(row: &Row) -> Option<String> {
    let (pairs, base, other) = (&row.pairs, &row.base, &row.other);
    (pairs.censored() > 0).then(|| {
        format!(
            "    {} {} {other}: left out as unfinished: {} in {base}, {} in {other}, {} in both",
            row.metric,
            row.stat.word(),
            pairs.censored_base,
            pairs.censored_other,
            pairs.censored_both
        )
    })
}

/// How the runs of each side ended.
fn verdicts(sides: &[Side]) -> Vec<Vec<String>> {
    let mut table =
        vec![["  side", "runs", "unsafe", "stalled", "other"].map(str::to_owned).to_vec()];
    for side in sides {
        let [passed, violated, stalled] =
            [Verdict::Pass, Verdict::Unsafe, Verdict::Stalled].map(|verdict| rate(side, verdict));
        let (total, other) =
            (passed.total, passed.total - passed.hits - violated.hits - stalled.hits);
        table.push(vec![
            format!("  {}", side.label),
            total.to_string(),
            violated.text(),
            stalled.text(),
            other.to_string(),
        ]);
    }
    table
}

fn cells_of(row: &Row) -> Vec<String> {
    let mut cells =
        vec![format!("  {}", row.metric), row.stat.word().to_owned(), row.other.clone()];
    let (mark, pairs) = (painted(row.meaning.mark()), row.pairs.values.len().to_string());
    match &row.found {
        Ok(found) => {
            let plain = |value: f64| signed(value, 3);
            let percent = |value: f64| signed(value * 100.0, 1);
            cells.extend([
                number(Some(found.base)),
                number(Some(found.other)),
                mark,
                format!("{} {}", plain(found.absolute.0), interval(found.absolute.1, plain)),
                pairs,
                found.relative.map_or_else(
                    || "·".to_owned(),
                    |(value, within)| format!("{} % {}", percent(value), interval(within, percent)),
                ),
            ]);
        }
        Err(too_few) => {
            cells.extend(["·".to_owned(), "·".to_owned(), mark, too_few.to_string(), pairs]);
        }
    }
    cells
}

fn signed(value: f64, digits: usize) -> String {
    let text = format!("{value:+.digits$}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn interval(interval: Interval, shown: impl Fn(f64) -> String) -> String {
    let end = |end: Option<f64>| end.map_or_else(|| "·".to_owned(), &shown);
    format!("[{}, {}]", end(interval.lo), end(interval.hi))
}

/// The columns of `compare.csv`, in order; times are in the unit of the metric's name.
const HEADER: [&str; 21] = [
    "point",
    "base",
    "other",
    "metric",
    "stat",
    "pairs",
    "censored_base",
    "censored_other",
    "censored_both",
    "base_value",
    "other_value",
    "delta",
    "delta_lo",
    "delta_hi",
    "delta_pct",
    "delta_pct_lo",
    "delta_pct_hi",
    "ci_level",
    "p_value",
    "p_holm",
    "meaning",
];

/// `compare.csv`.
pub(crate) fn table(rows: &[Row]) -> Vec<u8> {
    let row = |row: &Row| {
        let found = row.found.as_ref().ok();
        let relative = found.and_then(|found| found.relative);
        let percent = |share: Option<f64>| number_cell(share.map(|share| share * 100.0));
        let within = found.map(|found| found.absolute.1);
        let mut cells: Vec<String> = [&row.point, &row.base, &row.other, &row.metric]
            .map(|text| text_cell(text).into_owned())
            .into();
        cells.extend([
            row.stat.word().to_owned(),
            row.pairs.values.len().to_string(),
            row.pairs.censored_base.to_string(),
            row.pairs.censored_other.to_string(),
            row.pairs.censored_both.to_string(),
            number_cell(found.map(|found| found.base)),
            number_cell(found.map(|found| found.other)),
            number_cell(found.map(|found| found.absolute.0)),
            number_cell(within.and_then(|within| within.lo)),
            number_cell(within.and_then(|within| within.hi)),
            percent(relative.map(|relative| relative.0)),
            percent(relative.and_then(|relative| relative.1.lo)),
            percent(relative.and_then(|relative| relative.1.hi)),
            number_cell(found.map(|_| LEVEL)),
            number_cell(found.map(|found| found.p)),
            number_cell(row.corrected),
            row.meaning.word().to_owned(),
        ]);
        cells
    };
    bytes(&HEADER, rows.iter().map(row))
}

/// A row for programs.
pub(crate) fn object(row: &Row, gate: &Gate<'_>) -> Json {
    let found = row.found.as_ref().ok();
    let limits = gate.limits.iter().filter(|it| it.row.is_some_and(|own| std::ptr::eq(own, row)));
    let within = |(value, within): (f64, Interval)| json!({ "value": value, "lo": within.lo, "hi": within.hi });
    json!({
        "point": row.point,
        "base": row.base,
        "other": row.other,
        "metric": row.metric,
        "stat": row.stat.word(),
        "pairs": row.pairs.values.len(),
        "censored": {
            "base": row.pairs.censored_base,
            "other": row.pairs.censored_other,
            "both": row.pairs.censored_both,
        },
        "base_value": found.map(|found| found.base),
        "other_value": found.map(|found| found.other),
        "delta": found.map(|found| within(found.absolute)),
        "relative": found.and_then(|found| found.relative).map(within),
        "p_value": found.map(|found| found.p),
        "p_holm": row.corrected,
        "meaning": row.meaning.word(),
        "asked": row.is_asked,
        "comparable": row.is_comparable,
        "refused": row.found.as_ref().err().map(ToString::to_string),
        "thresholds": limits
            .map(|held| json!({ "limit": held.threshold.written, "exit_code": held.status.code() }))
            .collect::<Vec<_>>(),
    })
}
