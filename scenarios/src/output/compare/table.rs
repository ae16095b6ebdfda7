//! The table of a comparison: the metric of its answer, then the other columns of the problem in their order.

use crate::base::diagnostic::clipped;
use crate::findings::compared::{Compared, FIXED};
use crate::findings::ranking::Measured;
use crate::load::expect::Stat;
use crate::output::effect::noun;
use crate::output::outcome;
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
fn by_side(compared: &Compared<'_>, columns: &[Measured]) -> Vec<Vec<String>> {
    let subject = compared.subject();
    let mut rows: Vec<Vec<String>> =
        vec![[subject.to_owned()].into_iter().chain(columns.iter().map(heading)).collect()];
    // Right after the metric of the answer, since a side that loses writes may only look faster.
    let (has_losses, place) = (!compared.lossy_sides().is_empty(), 1 + FIXED + 1);
    if has_losses {
        rows[0].insert(place, "data".to_owned());
    }
    let points = (table::ROWS / compared.sides.len()).max(1);
    for (point, label) in compared.labels.iter().enumerate().take(points) {
        for (side, name) in compared.names.iter().enumerate() {
            let name = if compared.labels.len() > 1 {
                format!("{label} {name}")
            } else {
                name.strip_prefix(&format!("{subject}=")).unwrap_or(name).to_owned()
            };
            let cells = columns.iter().map(|it| table::text(&it.column, &it.cells[point][side]));
            let mut row = Vec::from_iter([clipped(&name, NAME)].into_iter().chain(cells));
            if has_losses {
                let loss = compared.standings[side].observed.losses.get(point);
                row.insert(place, loss.map_or("not known".to_owned(), |it| outcome::loss(*it)));
            }
            rows.push(row);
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

/// The metric of the answer by region: a row for each region at each point, and a cell for each side.
fn by_region(compared: &Compared<'_>) -> Option<Vec<Vec<String>>> {
    let regions = compared.further_columns(&[]);
    let names = compared.names.iter().map(|name| clipped(name, NAME));
    let mut rows = vec![["by region".to_owned()].into_iter().chain(names).collect()];
    let points = (table::ROWS / regions.len().max(1)).max(1);
    for (point, label) in compared.labels.iter().enumerate().take(points) {
        for Measured { column, cells, .. } in &regions {
            let label = if compared.labels.len() > 1 { label } else { "" };
            let name = clipped(format!("{label} {}", noun(column)).trim_start(), NAME);
            let cells = cells[point].iter().map(|cell| table::text(column, cell));
            rows.push([name].into_iter().chain(cells).collect());
        }
    }
    (!regions.is_empty()).then_some(rows)
}

/// Adds the table and its note. Unless it `is_whole`, it has only the columns that fit the terminal.
pub(super) fn add(compared: &Compared<'_>, is_whole: bool, screen: &mut Screen) {
    let all = &compared.ranking.columns;
    if all.is_empty() {
        return;
    }
    let mut shown = all.len();
    let rows = if compared.labels.len() > 1 && !is_whole {
        shown = 1;
        by_point(compared, &all[FIXED])
    } else {
        while !is_whole && shown > 2 && !table::fits_terminal(&by_side(compared, &all[..shown])) {
            shown -= 1;
        }
        by_side(compared, &all[..shown])
    };
    let per_point = if is_whole { compared.sides.len() } else { 1 };
    let more = compared.labels.len().saturating_sub((rows.len() - 1) / per_point);
    for rows in [rows].into_iter().chain(by_region(compared)) {
        screen.gap();
        screen.add(Block::Table { rows, kept: 1 });
    }
    let mut notes = Vec::from_iter(compared.reach(shown).map(table::uncertainty));
    if shown < all.len() {
        let omitted: Vec<String> = all[shown..].iter().map(|it| noun(&it.column)).collect();
        notes.push(format!("With -v: {}.", omitted.join(", ")));
    }
    if more > 0 {
        notes.push(format!("Not shown: {more} of {} configurations.", compared.labels.len()));
    }
    if !notes.is_empty() {
        screen.add(Block::Note(notes.join(" ")));
    }
}
