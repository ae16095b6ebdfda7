//! Which rows of a long story are shown.
//!
//! The moment at which a check notices a failure says little about its cause. So a story follows the operations that
//! show the violation, and the faults before them. Only where no operation is cited does it lead up to the end.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::injected::Effect;
use sim_core::machine::{Act, Stage};
use sim_core::trace::StepKind;

use super::{Cited, Row};

/// A story of up to so many rows is shown whole.
pub(super) const MOST_ROWS: usize = 70;

/// So many rows of each sort lead up to a fault, or to the end.
const LAST_MESSAGES: usize = 12;
pub(super) const LAST_FILE_CALLS: usize = 12;
const LAST_PRINTED_LINES: usize = 6;

/// So many calls on files of each node that a fault takes down are shown in any case.
const LAST_OF_VICTIM: usize = 3;

/// So many calls on files and printed lines of a node follow what a fault has done to it, and a call that has failed.
const FIRST_AFTER_EFFECT: usize = 6;
const FIRST_AFTER_FAILURE: usize = 2;

/// The last cited operation mostly finds what the others have caused. So it gets few rows, and they share many.
const ROWS_OF_LAST_OPERATION: usize = 12;
const ROWS_OF_OTHERS: usize = 48;

/// Only so many rows after a request are considered for its operation.
const NEAR: usize = 200;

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

/// The rows that no story leaves out: the faults, what they have done, and how a node goes on after a call has failed.
fn essential(rows: &[Row<'_>]) -> BTreeSet<usize> {
    let (mut places, mut failed) = (BTreeSet::new(), BTreeSet::new());
    for (at, row) in rows.iter().enumerate() {
        if row.step.kind == StepKind::Fault {
            failed.clear();
        }
        if row.step.kind == StepKind::Fault || row.is_effect() {
            places.insert(at);
        }

        // A full disk can fail thousands of calls on one file.
        if row.failed_file().is_some_and(|file| failed.insert((row.step.node, file))) {
            places.insert(at);
            places.extend(next_of_node(rows, at).take(FIRST_AFTER_FAILURE));
        }
    }
    places
}

/// The later calls on files and printed lines of the node of a row.
fn next_of_node(rows: &[Row<'_>], place: usize) -> impl Iterator<Item = usize> {
    (place + 1..rows.len()).filter(move |at| {
        let row = &rows[*at];
        row.step.node == rows[place].step.node && (row.is_file_call() || row.is_printed())
    })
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

    let essential = essential(rows);
    let mut near = &essential | &after_effects(rows);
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
        if !is_kept && !essential.contains(at) {
            places[*at] = Place::Gap;
        }
    }
    places
}

fn around_operations(rows: &[Row<'_>], cited: &Cited) -> Vec<Place> {
    let end = rows.iter().rposition(|row| cited.has(row.step)).map_or(rows.len(), |last| last + 1);
    let told = &rows[..end];
    let mut shown = &essential(told) | &after_effects(told);
    shown.extend(before_faults(told, Row::takes_down));

    let spans = spans(told, cited);
    for (turn, span) in spans.iter().enumerate() {
        let others = spans.len() - 1;
        let most = if turn == others { ROWS_OF_LAST_OPERATION } else { ROWS_OF_OTHERS / others };
        shown.extend(last_of_each_sort(told, 0..span.start, false));
        shown.extend(within(told, span.clone(), most));
    }
    shown.extend(
        (0..end).filter(|at| told[*at].step.kind == StepKind::Boot || cited.has(told[*at].step)),
    );

    let mut places = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        // Printed lines read as a log, which a mark between each two would tear apart.
        let neighbours = [shown.range(..at).next_back(), shown.range(at..).next()];
        let is_within_log = neighbours.iter().all(|it| it.is_some_and(|at| rows[*at].is_printed()));
        places.push(match shown.contains(&at) {
            true => Place::Shown,
            false if row.is_message() || is_within_log => Place::Dropped,
            false => Place::Gap,
        });
    }
    places
}

/// The rows during which each cited operation may act, in the order of their beginnings.
fn spans(rows: &[Row<'_>], cited: &Cited) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    for (first, row) in rows.iter().enumerate().filter(|(_, row)| cited.has(row.step)) {
        let Some((number, Stage::Asked(_))) = row.operation() else { continue };
        // One that has not succeeded may still take effect after its client has given up.
        let success = rows.iter().position(|it| it.operation() == Some((number, Stage::Succeeded)));
        spans.push(first..success.map_or(rows.len(), |last| last + 1));
    }
    spans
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
    let mut places = Vec::new();
    for fault in faults {
        places.extend(last_of_each_sort(rows, 0..fault, has_calls(&rows[fault])));
        // The calls of busier nodes, or an earlier fault, must not hide what a node was writing when it went down.
        for node in rows[fault].step.hits(Effect::Down).into_iter().flat_map(|nodes| nodes.iter()) {
            let is_own = |at: &usize| rows[*at].step.node == Some(node) && rows[*at].is_file_call();
            places.extend((0..fault).rev().filter(is_own).take(LAST_OF_VICTIM));
        }
    }
    places
}

/// How each node that a fault has harmed begins to recover.
fn after_effects(rows: &[Row<'_>]) -> BTreeSet<usize> {
    let effects = (0..rows.len()).filter(|at| rows[*at].is_effect());
    effects.flat_map(|at| next_of_node(rows, at).take(FIRST_AFTER_EFFECT)).collect()
}

/// The most telling of the rows while an operation is open: printed lines, then what its host does, then the rest.
fn within(rows: &[Row<'_>], span: Range<usize>, most: usize) -> Vec<usize> {
    let client = rows[span.start].step.node;
    let host = match rows[span.start].operation() {
        Some((_, Stage::Asked(host))) => Some(host),
        _ => None,
    };

    let (mut ranked, mut seen) = (Vec::new(), BTreeSet::new());
    for at in span.take(NEAR) {
        let row = &rows[at];
        // Heartbeats and errors repeat, and say nothing new.
        let is_repeated = !row.is_file_call() && !seen.insert((row.step.node, row.text()));
        let rank = match row.step.node {
            _ if row.operation().is_some() || is_repeated => continue,
            _ if row.is_printed()
                || matches!(row.act(), Some(Act::Other(_) | Act::Fails(_) | Act::Resets(..))) =>
            {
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
