//! One effect of a comparison as a sentence, for the screen and for the title of its chart.

use records::outage::UNAVAILABLE;
use reports::stats::is_share;
use sim_core::meaning::Column;
use sim_core::places::of_place;

use super::screen::table;
use crate::findings::columns::{Cell, NO_OUTAGE, RIGHT, UNDECIDED};
use crate::findings::compared::Compared;
use crate::findings::ranking::{Measured, OVERLOADED, Win, unequal_length};
use crate::numbers::{amount, observed};

/// The smallest factor that a sentence states beside the values.
const STATED: f64 = 1.5;

/// `a`, `a and b`, `a, b and c`.
pub(crate) fn and(items: &[impl AsRef<str>]) -> String {
    let items: Vec<&str> = items.iter().map(AsRef::as_ref).collect();
    match items.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("{} and {last}", rest.join(", ")),
        _ => items.concat(),
    }
}

/// The name of a column in a sentence, where no neighbouring heading explains it.
pub(crate) fn noun(column: &Column) -> String {
    match (column.metric, column.label) {
        (RIGHT, _) => "right decisions".to_owned(),
        ("wrong_ratio", _) => "wrong decisions".to_owned(),
        (UNDECIDED, "open" | "no decision") => "runs with no decision".to_owned(),
        (metric, _) if of_place(metric).is_some() => super::check::name(metric),
        (_, label) => label.to_owned(),
    }
}

/// A cell without its worst run.
pub(crate) fn value(column: &Column, cell: &Cell) -> String {
    match cell {
        Cell::Value { middle, .. } => observed(column.metric, *middle),
        Cell::Questions { hits, of } => amount(column.metric, *hits as f64 / *of as f64),
        cell => table::text(column, cell),
    }
}

/// ` (2.3×)`, where a ratio says more than the values do.
fn factor(metric: &str, own: &Cell, others: &[&Cell]) -> String {
    let ratio = |other: &&Cell| {
        let (own, other) = (own.value()?, other.value()?);
        (own.min(other) > 0.0).then(|| own.max(other) / own.min(other))
    };
    let ratios: Vec<f64> = others.iter().map(ratio).collect::<Option<_>>().unwrap_or_default();
    let largest = ratios.into_iter().fold(0.0, f64::max);
    if largest < STATED || is_share(metric) {
        return String::new();
    }
    let (bound, decimals) =
        (if others.len() > 1 { "up to " } else { "" }, usize::from(largest < 9.95));
    format!(" ({bound}{largest:.decimals$}×)")
}

/// Which totals are not ranked and why, without a full stop.
pub(crate) fn unequal_totals(compared: &Compared<'_>) -> Option<String> {
    let (key, ranking) = (unequal_length(compared.sides)?, &compared.ranking);
    let names: Vec<String> =
        ranking.unequal_totals.iter().map(|at| noun(&ranking.columns[*at].column)).collect();
    (!names.is_empty())
        .then(|| format!("{} not ranked: the runs differ in length (workload.{key})", and(&names)))
}

/// A win without a full stop. If the sentence before was about the side `known`, the win is one over that side.
pub(crate) fn sentence(compared: &Compared<'_>, win: &Win, known: Option<usize>) -> String {
    let Measured { column, cells, .. } = &compared.ranking.columns[win.column];
    let beaten = known.map_or_else(|| compared.beaten(win), |side| vec![side]);
    let (name, own) = (&compared.names[win.better], &cells[win.at][win.better]);
    let names: Vec<&String> = beaten.iter().map(|side| &compared.names[*side]).collect();
    let others: Vec<&Cell> = beaten.iter().map(|side| &cells[win.at][*side]).collect();
    let values = and(&others.iter().map(|cell| value(column, cell)).collect::<Vec<_>>());
    let place = if compared.labels.len() > 1 {
        format!(" at {}", compared.labels[win.at])
    } else {
        String::new()
    };
    if others.iter().all(|cell| **cell == OVERLOADED) {
        return format!("{name} sustains its load{place}, and {} cannot", and(&names));
    }
    let is_outage = column.metric == UNAVAILABLE;
    if is_outage && *own == NO_OUTAGE && compared.sides.len() == 2 && others[0].value().is_some() {
        return format!("{name} avoids an outage of {values}{place}");
    }
    let rivals = if known.is_some() { "it".to_owned() } else { and(&names) };
    let (own, factor) = (value(column, own), factor(column.metric, own, &others));
    format!("{name} beats {rivals} in {}{place}: {own} against {values}{factor}", noun(column))
}
