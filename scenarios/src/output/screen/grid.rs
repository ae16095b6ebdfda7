//! The table of a sweep over two settings: one metric, with a row for each value of one and a column for each of the other.

use super::table::{self, fits};
use crate::base::diagnostic::clipped;
use crate::findings::sweep::Findings;
use crate::findings::table::Table;

/// The longest label of a row or a column.
const LABEL: usize = 32;

/// The rows of the grid; `None` unless the points are all pairs of values of two settings, and it fits.
pub(super) fn rows(findings: &Findings<'_>, table: &Table) -> Option<Vec<Vec<String>>> {
    let (column, count) = (table.columns.first()?, findings.aggregates.len());
    let mut axes: [Vec<String>; 2] = Default::default();
    let mut places = Vec::new();
    for (point, _) in &table.rows {
        let words: [String; 2] = findings.labels.words(*point).try_into().ok()?;
        let mut place = [0; 2];
        for (axis, word) in words.into_iter().enumerate() {
            let known = axes[axis].iter().position(|known| *known == word);
            place[axis] = known.unwrap_or(axes[axis].len());
            axes[axis].extend(known.is_none().then_some(word));
        }
        places.push(place);
    }
    if table.rows.len() != count || axes.iter().any(|axis| axis.len() < 2) {
        return None;
    }
    // The setting with fewer values goes across.
    let (down, across) = if axes[1].len() <= axes[0].len() { (0, 1) } else { (1, 0) };
    let label = |word: &String| clipped(word, LABEL);
    let head = [table::heading(column)].into_iter().chain(axes[across].iter().map(label));
    let mut rows: Vec<Vec<String>> = vec![head.collect()];
    for word in &axes[down] {
        rows.push([vec![label(word)], vec![String::new(); axes[across].len()]].concat());
    }
    for ((point, cells), place) in table.rows.iter().zip(places) {
        let cell = &mut rows[place[down] + 1][place[across] + 1];
        if !cell.is_empty() {
            return None;
        }
        let (mark, words) = table::result(findings, *point);
        // The figure of a configuration that failed would hide the failure.
        let text = if words.is_empty() { table::text(column, &cells[0]) } else { words };
        *cell = format!("{} {text}", mark.symbol());
    }
    // A sparse grid is harder to read than a list.
    let is_dense = 4 * count >= 3 * axes[0].len() * axes[1].len();
    (is_dense && fits(&rows)).then_some(rows)
}
