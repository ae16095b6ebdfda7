//! Which rows of a long story are shown.
//!
//! The moment at which a check notices a failure says little about its cause. So a story follows the operations that
//! show the violation, and the faults before them. Only where no operation is cited does it lead up to the end.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::machine::{Act, Stage};
use sim_core::trace::StepKind;

use super::{Cited, Row};

/// A story of up to so many rows is shown whole.
pub(super) const MOST_ROWS: usize = 70;

/// So many rows of each sort lead up to a fault, or to the end.
const LAST_MESSAGES: usize = 12;
pub(super) const LAST_FILE_CALLS: usize = 12;
const LAST_PRINTED_LINES: usize = 6;

/// So many calls on files and printed lines follow what a fault has done, since they are the recovery.
const FIRST_AFTER_EFFECT: usize = 6;

/// The rows of all cited operations together, and the least for each.
const ROWS_OF_OPERATIONS: usize = 60;
const LEAST_OF_AN_OPERATION: usize = 8;

/// What becomes of a row.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    Shown,
    /// It is a detail, and leaves no mark.
    Dropped,
    Gap,
}
pub(super) fn places(rows: &[Row<'_>], cited: &Cited) -> Vec<Place> {
    if rows.len() <= MOST_ROWS {
        vec![Place::Shown; rows.len()]
    } else if cited.numbers.is_empty() {
        up_to_the_end(rows)
    } else {
        around_operations(rows, cited)
    }
}

/// Whether no story leaves the row out.
fn is_essential(row: &Row<'_>) -> bool {
    row.step.kind == StepKind::Fault || row.is_effect()
}

fn up_to_the_end(rows: &[Row<'_>]) -> Vec<Place> {
    let mut places = vec![Place::Shown; rows.len()];
    let shown = |places: &[Place]| {
        Vec::from_iter((0..places.len()).filter(|at| places[*at] == Place::Shown))
    };
    for at in (0..rows.len()).rev().filter(|at| rows[*at].is_message()).skip(LAST_MESSAGES) {
        places[at] = Place::Dropped;
    }
    if shown(&places).len() <= MOST_ROWS {
        return places;
    }

    let mut near = after_effects(rows);
    near.extend(before_faults(rows, |_| true));
    near.extend(last_of_each_sort(rows, 0..rows.len(), true));
    for (at, row) in rows.iter().enumerate() {
        if (row.is_file_call() || row.is_printed()) && !near.contains(&at) {
            places[at] = Place::Dropped;
        }
    }

    // What comes before the first fault is the usual course of things, so the story begins shortly before that.
    let all = shown(&places);
    let first_fault = all.iter().position(|at| rows[*at].step.kind == StepKind::Fault).unwrap_or(0);
    let start =
        first_fault.saturating_sub(LAST_FILE_CALLS).min(all.len().saturating_sub(MOST_ROWS));
    for (turn, at) in all.iter().enumerate() {
        let is_kept =
            (start..start + MOST_ROWS / 2).contains(&turn) || turn + MOST_ROWS / 2 >= all.len();
        if !is_kept && !is_essential(&rows[*at]) {
            places[*at] = Place::Gap;
        }
    }
    places
}

fn around_operations(rows: &[Row<'_>], cited: &Cited) -> Vec<Place> {
    let mut spans = Vec::new();
    for number in &cited.numbers {
        let mut own =
            (0..rows.len()).filter(|at| rows[*at].operation().is_some_and(|it| it.0 == *number));
        let Some(first) = own.next() else { continue };
        spans.push(first..own.next_back().map_or(rows.len(), |last| last + 1));
    }
    let end = spans.iter().map(|span| span.end).max().unwrap_or(rows.len());
    let rows_so_far = &rows[..end];

    let mut shown = after_effects(rows_so_far);
    shown.extend(before_faults(rows_so_far, Row::takes_down));
    let each = (ROWS_OF_OPERATIONS / spans.len().max(1)).max(LEAST_OF_AN_OPERATION);
    for span in spans {
        shown.extend(last_of_each_sort(rows, 0..span.start, false));
        shown.extend(within(rows, span, each));
    }

    let mut places = vec![Place::Gap; rows.len()];
    for (at, row) in rows_so_far.iter().enumerate() {
        if shown.contains(&at)
            || is_essential(row)
            || row.step.kind == StepKind::Boot
            || cited.has(row.step)
        {
            places[at] = Place::Shown;
        }
    }
    places
}

/// The last printed lines in a span since its last fault, and perhaps its last calls on files.
fn last_of_each_sort(rows: &[Row<'_>], span: Range<usize>, with_calls: bool) -> Vec<usize> {
    let latest = || span.clone().rev().take_while(|at| rows[*at].step.kind != StepKind::Fault);
    let calls = latest().filter(|at| with_calls && rows[*at].is_file_call()).take(LAST_FILE_CALLS);
    calls.chain(latest().filter(|at| rows[*at].is_printed()).take(LAST_PRINTED_LINES)).collect()
}

/// What leads up to each fault. `has_calls` says for which faults that includes the calls on files.
fn before_faults<'a>(rows: &[Row<'a>], has_calls: fn(&Row<'a>) -> bool) -> Vec<usize> {
    let faults = (0..rows.len()).filter(|at| rows[*at].step.kind == StepKind::Fault);
    faults.flat_map(|at| last_of_each_sort(rows, 0..at, has_calls(&rows[at]))).collect()
}

/// The next calls on files and printed lines of each node that a fault has harmed.
fn after_effects(rows: &[Row<'_>]) -> BTreeSet<usize> {
    let (mut places, mut left) = (BTreeSet::new(), std::collections::BTreeMap::new());
    for (at, row) in rows.iter().enumerate() {
        if row.is_effect() {
            left.insert(row.step.node, FIRST_AFTER_EFFECT);
        } else if let Some(count @ 1..) = left.get_mut(&row.step.node)
            && (row.is_file_call() || row.is_printed())
        {
            *count -= 1;
            places.insert(at);
        }
    }
    places
}

/// The most telling of the rows while an operation is open: printed lines, then what its host does, then the rest.
fn within(rows: &[Row<'_>], span: Range<usize>, most: usize) -> Vec<usize> {
    let client = rows[span.start].step.node;
    let host = match rows[span.start].operation() {
        Some((_, Stage::Asked(host))) => Some(host),
        _ => None,
    };

    let (mut ranked, mut seen) = (Vec::new(), BTreeSet::new());
    for at in span {
        let row = &rows[at];
        // Heartbeats repeat, and say nothing new.
        let is_repeated = matches!(row.act(), Some(Act::Receives(..)))
            && !seen.insert((row.step.node, row.text()));
        let rank = match row.step.node {
            _ if row.operation().is_some() || is_repeated => continue,
            _ if row.is_printed() || matches!(row.act(), Some(Act::Other(_) | Act::Resets(..))) => {
                0
            }
            node if node == host || node == client => 1,
            _ if row.is_file_call() => 1,
            _ => 2,
        };
        ranked.push((rank, at));
    }
    ranked.sort_unstable();
    ranked.into_iter().take(most).map(|(_, at)| at).collect()
}
