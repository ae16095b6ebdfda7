//! The labels to the left of bars. Where rows differ in several settings, each setting has a column.

use super::Row;
use crate::plot::label;
use crate::plot::palette::{INK, MUTED};
use crate::plot::sheet::{Anchor, Drawn, LINE, MARGIN, NARROW, SMALL, Sheet};

/// The size of labels and headings.
pub(super) const TEXT: f64 = 13.0;
/// The room behind a column.
const GAP: f64 = 12.0;

#[derive(Clone)]
struct Column {
    /// The key of its setting; empty if the cells are whole labels.
    heading: String,
    width: f64,
    /// The lines of each row.
    cells: Vec<Vec<String>>,
}

/// The labels of all rows.
#[derive(Clone)]
pub(super) struct Labels(Vec<Column>);

/// A column for each word, if all labels have the same keys.
fn by_setting(names: &[String]) -> Option<Vec<Column>> {
    let mut rows: Vec<Vec<(&str, &str)>> = Vec::new();
    for name in names {
        rows.push(name.split(' ').map(|word| word.split_once('=').unwrap_or(("", word))).collect());
    }
    let keys: Vec<&str> = rows.first()?.iter().map(|(key, _)| *key).collect();
    let are_alike = rows.iter().all(|row| row.iter().map(|(key, _)| key).eq(&keys));
    if !are_alike || keys.len() < 2 || keys[1..].contains(&"") {
        return None;
    }
    let mut columns = Vec::new();
    for (at, key) in keys.iter().enumerate() {
        let widths = rows.iter().map(|row| label::width(row[at].1, TEXT));
        columns.push(Column {
            heading: (*key).to_owned(),
            width: widths.fold(label::width(key, SMALL), f64::max),
            cells: rows.iter().map(|row| vec![row[at].1.to_owned()]).collect(),
        });
    }
    Some(columns)
}

impl Labels {
    pub(super) fn of(names: &[&str], canvas: f64) -> Self {
        let names: Vec<String> = names.iter().map(|name| label::clean(name)).collect();
        let room = (canvas - 2.0 * MARGIN) * if canvas < NARROW { 0.45 } else { 0.34 };
        let fits = |columns: &Vec<Column>| {
            columns.iter().map(|it| it.width + GAP).sum::<f64>() <= room + GAP
        };
        if let Some(columns) = by_setting(&names).filter(fits) {
            return Self(columns);
        }
        let longest = names.iter().map(|name| label::width(name, TEXT)).fold(0.0, f64::max);
        let width = (longest + 1.0).min(room);
        let cells = names.iter().map(|name| label::wrap(name, TEXT, width, 3)).collect();
        Self(vec![Column { heading: String::new(), width, cells }])
    }

    /// A column that names each tick once, and one for the series; `None` if they do not fit.
    pub(super) fn by_tick(rows: &[Row], canvas: f64) -> Option<Self> {
        if rows.iter().any(|row| row.tick.is_empty() || row.series.is_empty()) {
            return None;
        }
        let (mut ticks, mut series) = (Vec::new(), Vec::new());
        for (at, row) in rows.iter().enumerate() {
            let is_repeated = at > 0 && rows[at - 1].tick == row.tick;
            ticks.push(if is_repeated { Vec::new() } else { vec![label::clean(&row.tick)] });
            series.push(vec![label::clean(&row.series)]);
        }
        let column = |cells: Vec<Vec<String>>| {
            let widths = cells.iter().flatten().map(|line| label::width(line, TEXT));
            let width = widths.fold(0.0, f64::max);
            Column { heading: String::new(), width, cells }
        };
        let labels = Self(vec![column(ticks), column(series)]);
        (labels.right() <= 0.45 * canvas).then_some(labels)
    }

    /// Where the bars can begin.
    pub(super) fn right(&self) -> f64 {
        MARGIN + self.0.iter().map(|column| column.width + GAP).sum::<f64>()
    }

    /// The lines of the highest label.
    pub(super) fn lines(&self) -> usize {
        self.0.iter().flat_map(|column| &column.cells).map(Vec::len).max().unwrap_or(1)
    }

    /// Draws the headings above `top`, and a row in each `pitch` below it.
    pub(super) fn paint(&self, sheet: &Sheet<'_>, top: f64, pitch: f64) -> Drawn {
        let mut right = MARGIN;
        for Column { heading, width, cells } in &self.0 {
            right += width;
            if !heading.is_empty() {
                sheet.text((right, top - 4.0 - LINE / 2.0), heading, SMALL, MUTED, Anchor::End)?;
            }
            for (at, lines) in cells.iter().enumerate() {
                let first =
                    top + (at as f64 + 0.5) * pitch - (lines.len() as f64 - 1.0) * LINE / 2.0;
                sheet.lines((right, first), lines, TEXT, INK, Anchor::End)?;
            }
            right += GAP;
        }
        Ok(())
    }
}
