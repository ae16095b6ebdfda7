//! One column of a comparison as a sentence, for the screen and for the title of its chart.

use records::outage;
use sim_core::meaning::{Better, Column};
use sim_core::places::of_place;

use super::screen::table;
use crate::base::numbers::{amount, and, capitalised, observed};
use crate::base::registry::meaning;
use crate::findings::columns::{Cell, NO_OUTAGE, RIGHT, UNDECIDED};
use crate::findings::compared::Compared;
use crate::findings::ranking::{Measured, unequal_length};
use crate::load::expect::Stat;
use crate::load::phrase::RTO;

/// The name of a column in a sentence, where no neighbouring heading explains it.
pub(crate) fn noun(column: &Column) -> String {
    match (column.metric, column.label) {
        (RIGHT, _) => "right decisions".to_owned(),
        ("wrong_ratio", _) => "wrong decisions".to_owned(),
        (UNDECIDED, _) => "runs with no decision".to_owned(),
        (metric, _) if of_place(metric).is_some() => super::check::name(metric),
        (_, RTO) => "outage of connected clients".to_owned(),
        (_, label) => label.to_owned(),
    }
}

/// A cell without its worst run.
pub(crate) fn value(column: &Column, cell: &Cell) -> String {
    match cell {
        Cell::Value { middle, .. } if middle.value == 0.0 && outage::is_part(column.metric) => {
            "none".to_owned()
        }
        Cell::Value { middle, .. } => observed(column.metric, *middle),
        Cell::Questions { hits, of } => amount(column.metric, *hits as f64 / *of as f64),
        cell => table::text(column, cell),
    }
}

/// Which totals are not ranked and why, without a full stop.
pub(crate) fn unequal_totals(compared: &Compared<'_>) -> Option<String> {
    let (key, ranking) = (unequal_length(compared.sides)?, &compared.ranking);
    let names: Vec<String> =
        ranking.unequal_totals.iter().map(|at| noun(&ranking.columns[*at].column)).collect();
    (!names.is_empty())
        .then(|| format!("{} not ranked: the runs differ in length (workload.{key})", and(&names)))
}

/// The value of a side in a column, or its range over the points.
fn range(measured: &Measured, side: usize) -> String {
    let mut cells: Vec<&Cell> = measured.cells.iter().map(|cells| &cells[side]).collect();
    let key = |cell: &Cell| match cell {
        _ if *cell == NO_OUTAGE => 0.0,
        _ => cell.value().unwrap_or(f64::INFINITY),
    };
    cells.sort_by(|one, other| key(one).total_cmp(&key(other)));
    let [least, most] = [cells[0], cells[cells.len() - 1]].map(|it| value(&measured.column, it));
    if least == most { least } else { format!("{least} to {most}") }
}

/// The worst run of a side in parentheses, if the sentence has one value for the side and that differs.
fn worst(measured: &Measured, side: usize) -> String {
    let [cells] = &measured.cells[..] else { return String::new() };
    let Cell::Value { worst: Some(worst), .. } = cells[side] else { return String::new() };
    let worst = observed(measured.column.metric, worst);
    if worst == range(measured, side) { String::new() } else { format!(" (worst {worst})") }
}

/// Whether all safe sides have times within 5 % of each other in a column.
pub(crate) fn is_tie(compared: &Compared<'_>, column: usize) -> bool {
    let safe: Vec<usize> =
        (0..compared.sides.len()).filter(|side| !compared.standings[*side].is_unsafe).collect();
    safe.iter().all(|one| safe.iter().all(|other| compared.ranking.is_tie(column, [*one, *other])))
}

/// The safe sides from the best to the worst, if they are too many to be told pair by pair, and have one value each.
fn best_first(compared: &Compared<'_>, column: usize) -> Option<Vec<usize>> {
    const MOST_IN_PAIRS: usize = 3;
    let Measured { column, cells, .. } = &compared.ranking.columns[column];
    let [cells] = &cells[..] else { return None };
    let sign = if meaning(column.metric).better == Better::More { -1.0 } else { 1.0 };
    let badness = |side: &usize| match &cells[*side] {
        cell if *cell == NO_OUTAGE => 0.0,
        cell => cell.value().map_or(f64::INFINITY, |value| sign * value),
    };

    let mut sides =
        Vec::from_iter((0..cells.len()).filter(|it| !compared.standings[*it].is_unsafe));
    sides.sort_by(|one, other| badness(one).total_cmp(&badness(other)));
    (sides.len() > MOST_IN_PAIRS).then_some(sides)
}

/// How far the `order` of the sides is significant; `None` if no two of them differ.
fn of_order(compared: &Compared<'_>, column: usize, order: &[usize]) -> Option<String> {
    let pairs = compared.wins_in(column).map(|win| [win.better, win.worse]);
    let wins = Vec::from_iter(pairs.filter(|pair| !compared.ranking.is_tie(column, *pair)));
    wins.first()?;

    let mut close = Vec::new();
    for alike in
        order.chunk_by(|one, next| !wins.contains(&[*one, *next])).filter(|it| it.len() > 1)
    {
        close.push(and(&Vec::from_iter(alike.iter().map(|side| &compared.names[*side]))));
    }
    Some(match close.is_empty() {
        true => "each is significantly better than the next".to_owned(),
        false => format!("that order is significant, except among {}", close.join(", and among ")),
    })
}

/// The value of each safe side in a column, without a full stop: `Outage: 519 ms with raft, 1.2 s with pbft`.
pub(crate) fn values(compared: &Compared<'_>, column: usize) -> String {
    let measured = &compared.ranking.columns[column];
    let mut values = Vec::new();
    let safe = (0..compared.sides.len()).filter(|side| !compared.standings[*side].is_unsafe);
    for side in best_first(compared, column).unwrap_or_else(|| safe.collect()) {
        let name = &compared.names[side];
        values.push(format!("{}{} with {name}", range(measured, side), worst(measured, side)));
    }
    let mut name = capitalised(&noun(&measured.column));
    if matches!(measured.stat, Stat::P90 | Stat::P99) {
        name += &format!(", {} of runs", measured.stat.word());
    }
    format!("{name}: {}", values.join(", "))
}

/// Which differences in a column are significant, if any is.
pub(crate) fn significant(compared: &Compared<'_>, column: usize) -> Option<String> {
    if let Some(order) = best_first(compared, column) {
        return of_order(compared, column, &order);
    }
    let all = compared.labels.len();
    let mut clauses = Vec::new();
    for (side, name) in compared.names.iter().enumerate() {
        let mut beaten = Vec::new();
        for win in compared.wins_in(column).filter(|win| win.better == side) {
            if compared.ranking.is_tie(column, [win.better, win.worse]) {
                continue;
            }
            let worse = &compared.names[win.worse];
            beaten.push(match win.points {
                points if points == all => worse.clone(),
                1 => format!("{worse} at {}", compared.labels[win.at]),
                points => format!("{worse} in {points} of {all} configurations"),
            });
        }
        if !beaten.is_empty() {
            let verb = if clauses.is_empty() { "is significantly better than" } else { "than" };
            clauses.push(format!("{name} {verb} {}", and(&beaten)));
        }
    }
    (!clauses.is_empty()).then(|| clauses.join(", and "))
}
