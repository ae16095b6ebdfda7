//! The table of a comparison. It has the columns in which the sides differ, and a note has the others.

use sim_core::meaning::Column;

use crate::diagnostic::clipped;
use crate::expect::Stat;
use crate::findings::columns::{Cell, NO_OUTAGE};
use crate::findings::compared::Compared;
use crate::findings::effect::NEGLIGIBLE;
use crate::findings::ranking::Measured;
use crate::output::effect::{noun, value};
use crate::output::screen::{Block, Screen, table};

/// The longest name of a row.
const NAME: usize = 44;

fn heading(measured: &Measured) -> String {
    match measured.stat {
        Stat::P90 | Stat::P99 => {
            format!("{}, {} of runs", measured.column.label, measured.stat.word())
        }
        _ => table::heading(&measured.column),
    }
}

/// A row for each side at each point, with these columns.
fn by_side(compared: &Compared<'_>, shown: &[usize]) -> Vec<Vec<String>> {
    let shown = || shown.iter().map(|at| &compared.ranking.columns[*at]);
    let subject = compared.subject();
    let mut rows = vec![[subject.to_owned()].into_iter().chain(shown().map(heading)).collect()];
    let points = (table::ROWS / compared.sides.len()).max(1);
    for (point, label) in compared.labels.iter().enumerate().take(points) {
        for (side, name) in compared.names.iter().enumerate() {
            let name = if compared.labels.len() > 1 {
                format!("{label} {name}")
            } else {
                name.strip_prefix(&format!("{subject}=")).unwrap_or(name).to_owned()
            };
            let cells = shown().map(|it| table::text(&it.column, &it.cells[point][side]));
            rows.push([clipped(&name, NAME)].into_iter().chain(cells).collect());
        }
    }
    rows
}

/// One column as a grid: a row for each point, and a cell for each side.
fn by_point(compared: &Compared<'_>, measured: &Measured) -> Vec<Vec<String>> {
    let names = compared.names.iter().map(|name| clipped(name, NAME));
    let mut rows = vec![[heading(measured)].into_iter().chain(names).collect()];
    for (label, cells) in compared.labels.iter().zip(&measured.cells).take(table::ROWS) {
        let cells = cells.iter().map(|cell| table::text(&measured.column, cell));
        rows.push([clipped(label, NAME)].into_iter().chain(cells).collect());
    }
    rows
}

/// The value that all sides have in a column, or its range over the points.
fn common(column: &Column, cells: &[Vec<Cell>]) -> String {
    let mut firsts: Vec<&Cell> = cells.iter().map(|cells| &cells[0]).collect();
    firsts
        .sort_by(|one, other| one.value().unwrap_or(0.0).total_cmp(&other.value().unwrap_or(0.0)));
    let [least, most] = [firsts[0], firsts[firsts.len() - 1]].map(|cell| value(column, cell));
    if least == most { least } else { format!("{least} to {most}") }
}

/// `Within 1 %: latency p50 14.3 ms.` The values are there because equal sides may be equally bad.
fn alike(folded: &[&Measured]) -> Option<String> {
    let spread = folded.iter().filter_map(|it| it.spread()).reduce(f64::max)?;
    let item = |it: &&Measured| format!("{} ({})", noun(&it.column), common(&it.column, &it.cells));
    let items = folded.iter().map(item).collect::<Vec<_>>().join(", ");
    Some(if spread == 1.0 {
        format!("Equal: {items}.")
    } else {
        format!("Within {} %: {items}.", ((spread - 1.0) * 100.0).ceil())
    })
}

/// Adds the table and its note. Unless it `is_whole`, it has only what fits the terminal and tells the sides apart.
pub(super) fn add(compared: &Compared<'_>, is_whole: bool, screen: &mut Screen) {
    let (all, effects) = (&compared.ranking.columns, compared.effects());
    if all.is_empty() {
        return;
    }
    let is_folded = |at: &usize| {
        let is_close = all[*at].spread().is_some_and(|spread| spread <= NEGLIGIBLE);
        is_close && !is_whole && !compared.is_named(*at)
    };
    let (mut folded, mut shown): (Vec<usize>, Vec<usize>) = (0..all.len()).partition(is_folded);
    if shown.is_empty() {
        std::mem::swap(&mut folded, &mut shown);
    }
    let rank = |at: usize| effects.iter().position(|win| win.column == at).unwrap_or(usize::MAX);
    shown.sort_by_key(|at| (!compared.is_named(*at), rank(*at) > 0));
    let mut omitted = Vec::new();
    let rows = if compared.labels.len() > 1 && !is_whole {
        omitted = shown.split_off(1);
        by_point(compared, &all[shown[0]])
    } else {
        while !is_whole && shown.len() > 2 && !table::fits(&by_side(compared, &shown)) {
            let least = (1..shown.len()).max_by_key(|place| rank(shown[*place])).unwrap_or(1);
            omitted.insert(0, shown.remove(least));
        }
        by_side(compared, &shown)
    };
    let per_point = if is_whole { compared.sides.len() } else { 1 };
    let more = compared.labels.len().saturating_sub((rows.len() - 1) / per_point);
    screen.gap();
    screen.add(Block::Table { rows, kept: 1 });

    let names = |columns: &[usize]| {
        columns.iter().map(|at| noun(&all[*at].column)).collect::<Vec<_>>().join(", ")
    };
    let has_value = |cell: &Cell| cell.value().is_some() || *cell == NO_OUTAGE;
    // Values that look different must not be taken for an effect. Without any effect, the answer says so.
    shown.retain(|at| {
        compared.ranking.is_tested(*at)
            && compared.ranking.unproven(compared.sides, *at).is_none()
            && compared.wins.iter().all(|win| win.column != *at)
            && all[*at].cells.iter().flatten().all(has_value)
            && all[*at].spread().is_none_or(|spread| spread > NEGLIGIBLE)
    });
    let mut notes = Vec::new();
    if !shown.is_empty() && !effects.is_empty() {
        let is_unchecked = compared.standings.iter().any(|it| !it.can_win && !it.is_unsafe);
        let reason =
            if is_unchecked { "Not ranked, as a side was not checked" } else { "Not significant" };
        notes.push(format!("{reason}: {}.", names(&shown)));
    }
    notes.extend(alike(&folded.iter().map(|at| &all[*at]).collect::<Vec<_>>()));
    if !omitted.is_empty() {
        notes.push(format!("With -v: {}.", names(&omitted)));
    }
    if more > 0 {
        notes.push(format!("Not shown: {more} of {} configurations.", compared.labels.len()));
    }
    if !notes.is_empty() {
        screen.add(Block::Note(notes.join(" ")));
    }
}
