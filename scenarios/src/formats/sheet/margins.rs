//! Rows of a table that are no data: comments, totals, and the names of the columns once more.

use std::collections::BTreeSet;

use csv::StringRecord;

use super::words;
use super::{Sheet, width};

/// Words with which the label of a totals row begins or ends.
const TOTALS: [&str; 12] = [
    "average",
    "avg",
    "gesamt",
    "gesamtergebnis",
    "mean",
    "median",
    "mittelwert",
    "subtotal",
    "sum",
    "summe",
    "total",
    "totals",
];

/// Whether a row is a comment; `#`, `#12` and `# of votes` beside other cells are data.
pub(super) fn is_comment(row: &StringRecord) -> bool {
    let first = row.get(0).unwrap_or_default();
    let is_error_of_a_formula =
        first == "#N/A" || first.ends_with(['!', '?']) && !first.contains(' ');
    first.starts_with("# ") && !first.to_lowercase().starts_with("# of ")
        || first.starts_with(['#', '`']) && width(row) == 1 && !is_error_of_a_formula
}

/// Whether a label or a heading names a total.
pub(crate) fn is_total(label: &str) -> bool {
    let words = words(label);
    [words.first(), words.last()].into_iter().flatten().any(|word| TOTALS.contains(&word.as_str()))
}

impl Sheet {
    /// The label of a row that looks like totals: one that names them, and numbers.
    fn label<'a>(&self, row: &'a StringRecord) -> Option<&'a str> {
        let mut texts = row.iter().filter(|it| it.starts_with(char::is_alphabetic));
        texts.next().filter(|label| texts.next().is_none() && is_total(label))
    }

    /// Whether the last row has nothing but the sums of the columns above it.
    fn ends_in_sums(&self) -> bool {
        let Some(((_, last), above)) = self.rows.split_last() else { return false };
        let is_sum = |(at, cell): (usize, &str)| {
            let sum: f64 = above.iter().filter_map(|(_, row)| self.number(row.get(at)?)).sum();
            self.number(cell).is_some_and(|it| (it - sum).abs() <= sum.abs() * 1e-6)
        };
        above.len() > 1
            && last[0].is_empty()
            && above.iter().all(|(_, row)| !row[0].is_empty())
            && last.iter().enumerate().filter(|(_, cell)| !cell.is_empty()).all(is_sum)
    }

    pub(super) fn leave_out_margins(&mut self) {
        let sums = self.rows.last().filter(|_| self.ends_in_sums()).map(|(line, _)| *line);
        let rows = std::mem::take(&mut self.rows);
        // A label that also stands among the data is a name, such as that of a candidate.
        let mut labels: BTreeSet<String> =
            rows.iter().filter_map(|(_, row)| Some(self.label(row)?.to_owned())).collect();
        if !labels.is_empty() {
            let data = rows.iter().filter(|(_, row)| self.label(row).is_none());
            data.flat_map(|(_, row)| row).for_each(|cell| _ = labels.remove(cell));
        }
        let has_words = self.names.iter().any(|name| name.contains(char::is_alphabetic));
        for (line, row) in rows {
            if sums == Some(line)
                || !labels.is_empty() && self.label(&row).is_some_and(|it| labels.contains(it))
            {
                self.left_out.push((line, "a row of totals is left out"));
            } else if has_words && row == self.names {
                self.left_out.push((line, "a row that repeats the headings is left out"));
            } else {
                self.rows.push((line, row));
            }
        }
    }
}
