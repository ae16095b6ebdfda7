//! Tables as people save them: with commas, semicolons or tabs between the cells, with a title above the
//! names of the columns, with empty rows, comments and totals, and with decimal commas.

mod margins;

use csv::StringRecord;

pub(crate) use margins::is_total;

/// What is wrong, with its line.
pub(crate) type Wrong = (usize, String);

/// How many rows may stand above the names of the columns.
const MOST_TITLES: usize = 50;

/// The spaces that part thousands.
const GROUPING: [char; 2] = ['\u{a0}', '\u{202f}'];

/// How many rows tell the separator.
const SAMPLE: usize = 1_000;

/// Whether a row has the names of the columns, given the row after it.
type IsHead<'a> = &'a dyn Fn(&StringRecord, Option<&StringRecord>) -> bool;

/// A table, from the names of its columns on.
#[derive(Debug)]
pub(crate) struct Sheet {
    /// The names of the columns.
    pub names: StringRecord,
    /// The rows that are not empty, each with its line.
    pub rows: Vec<(usize, StringRecord)>,
    /// Whether numbers have a decimal comma; `None` if they have no comma.
    decimal_comma: Option<bool>,
    /// The lines of the rows that are no data, with what to say of each.
    pub(crate) left_out: Vec<(usize, &'static str)>,
}

/// The line of a row.
fn line(row: &StringRecord) -> usize {
    row.position().map_or(1, csv::Position::line) as usize
}

fn is_empty(row: &StringRecord) -> bool {
    row.iter().all(str::is_empty)
}

/// How many cells a row has, without the empty ones at its end.
fn width(row: &StringRecord) -> usize {
    (0..row.len()).rfind(|at| !row[*at].is_empty()).map_or(0, |last| last + 1)
}

impl Sheet {
    /// The table whose names of columns are the first row of which this is true, given the row after it
    /// too. `None` if there is none.
    ///
    /// # Errors
    /// The first row that has cells beyond the columns.
    #[cfg(test)]
    pub(crate) fn find(
        text: &str,
        is_head: impl Fn(&StringRecord, Option<&StringRecord>) -> bool,
    ) -> Result<Option<Self>, Wrong> {
        Self::read(text, &is_head)
    }

    /// The same for a test of the head that is borrowed.
    pub(crate) fn read(text: &str, is_head: IsHead<'_>) -> Result<Option<Self>, Wrong> {
        let read = |separator, rows| Self::with(text, separator, is_head, rows);
        // A separator that is none leaves fewer cells, or rows that do not fit to the names.
        let fits = |separator| {
            let sheet = read(separator, SAMPLE)?;
            let cells: usize = sheet.rows.iter().take(MOST_TITLES).map(|row| width(&row.1)).sum();
            Some(((sheet.overlong().is_none(), cells), separator))
        };
        let best = b"|\t;,".iter().copied().filter_map(fits).max_by_key(|(fit, _)| *fit);
        let Some(mut sheet) = best.and_then(|(_, separator)| read(separator, usize::MAX)) else {
            return Ok(None);
        };
        sheet.leave_out_margins();
        sheet.overlong().map_or(Ok(Some(sheet)), Err)
    }

    fn with(text: &str, separator: u8, is_head: IsHead<'_>, most: usize) -> Option<Self> {
        let mut reader = csv::ReaderBuilder::new();
        let reader = reader.has_headers(false).flexible(true).trim(csv::Trim::All);
        let records = reader.delimiter(separator).from_reader(text.as_bytes()).into_records();
        // The text is in memory and valid, and rows may have any length: nothing is left to go wrong.
        let mut records = records.map_while(Result::ok).filter(|row| !is_empty(row)).peekable();
        let mut titles = 0;
        while titles < MOST_TITLES {
            let names = records.next()?;
            // NumPy writes the names as the last comment, just above the numbers.
            let has_numbers = |row: &StringRecord| {
                !margins::is_comment(row)
                    && row.iter().any(|it| it.parse::<f64>().is_ok())
                    && !is_head(row, None)
            };
            if (!margins::is_comment(&names) || records.peek().is_some_and(has_numbers))
                && is_head(&names, records.peek())
            {
                let rows = records.take(most).map(|row| (line(&row), row));
                let (comments, rows): (Vec<_>, Vec<_>) =
                    rows.partition(|(_, row)| margins::is_comment(row));
                let left_out =
                    comments.iter().map(|(line, _)| (*line, "a comment is left out")).collect();
                return Some(Self {
                    decimal_comma: decimal_comma(&rows, separator),
                    names,
                    rows,
                    left_out,
                });
            }
            titles += usize::from(!margins::is_comment(&names));
        }
        None
    }

    /// That a row has cells beyond the columns: they would be lost.
    fn overlong(&self) -> Option<Wrong> {
        let columns = width(&self.names);
        let (line, row) = self.rows.iter().find(|(_, row)| width(row) > columns)?;
        let cells = width(row);
        Some((
            *line,
            format!(
                "this row has {cells} cells, but only {columns} columns have a name: put cells with a comma \
                 in quotes"
            ),
        ))
    }

    /// The line of the names.
    pub(crate) fn line(&self) -> usize {
        line(&self.names)
    }

    /// The number in a cell, as programs write it; `None` if it is none, or could be two.
    pub(crate) fn plain(&self, cell: &str) -> Option<String> {
        let cell = &if cell.is_ascii() { cell.to_owned() } else { cell.replace(GROUPING, "") };
        let plain = match self.decimal_comma {
            Some(true) => ungrouped(cell, '.')?.replace(',', "."),
            Some(false) => ungrouped(cell, ',')?,
            None => cell.to_owned(),
        };
        plain.parse::<f64>().is_ok_and(f64::is_finite).then_some(plain)
    }

    /// The value of [`Sheet::plain`].
    pub(crate) fn number(&self, cell: &str) -> Option<f64> {
        self.plain(cell)?.parse().ok()
    }
}

/// Whether numbers have a decimal comma, as far as the cells tell. After a comma that parts thousands stand
/// three digits.
fn decimal_comma(rows: &[(usize, StringRecord)], separator: u8) -> Option<bool> {
    let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|c| c.is_ascii_digit());
    let mut could_be = None;
    for cell in rows.iter().flat_map(|(_, row)| row).filter(|cell| cell.contains(',')) {
        let (whole, rest) = cell.rsplit_once(',').unwrap_or_default();
        let whole = whole.trim_start_matches('-').replace(['.', ','], "").replace(GROUPING, "");
        match rest.split_once('.') {
            Some((group, rest)) if is_digits(group) && is_digits(rest) => return Some(false),
            None if is_digits(&whole) && is_digits(rest) => {
                if rest.len() != 3 {
                    return Some(true);
                }
                could_be = Some(separator != b',');
            }
            _ => {}
        }
    }
    could_be
}

/// A number without the marks that part its thousands; `None` if one stands elsewhere.
fn ungrouped(cell: &str, mark: char) -> Option<String> {
    let end = cell.find(if mark == '.' { ',' } else { '.' }).unwrap_or(cell.len());
    let (whole, rest) = cell.split_at(end);
    let mut groups = whole.trim_start_matches('-').split(mark);
    let first = groups.next()?;
    let is_grouped = |group: &str| group.len() == 3;
    let is_whole =
        !whole.contains(mark) || ((1..=3).contains(&first.len()) && groups.all(is_grouped));
    (is_whole && !rest.contains(mark)).then(|| whole.replace(mark, "") + rest)
}

/// The words of a heading in lower case: `Delay (ms)` has those of `delay_ms`.
pub(crate) fn words(name: &str) -> Vec<String> {
    let words = name.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn numbers(text: &str) -> Result<Vec<Option<f64>>, Wrong> {
        let sheet = Sheet::find(text, |names, _| names.iter().any(|name| name == "ms"))?;
        let sheet = sheet.expect("a table");
        let at = sheet.names.iter().position(|name| name == "ms").expect("the column");
        Ok(sheet.rows.iter().map(|(_, row)| sheet.number(&row[at])).collect())
    }

    #[test]
    fn thousands_and_decimals_are_told_apart_by_all_cells() {
        for (text, expected) in [
            ("ms\n4.5\n1000\n", [Some(4.5), Some(1000.0)]),
            ("ms\n4,5\n1.000\n", [Some(4.5), Some(1000.0)]),
            ("a;ms\n;4,5\n;1.234,25\n", [Some(4.5), Some(1234.25)]),
            ("a,ms\n,\"1,234.5\"\n,\"1,000\"\n", [Some(1234.5), Some(1000.0)]),
            ("Title;\n\nms;a\n4,5;x\n4.5;x\n", [Some(4.5), None]),
        ] {
            assert_eq!(numbers(text), Ok(expected.to_vec()), "{text}");
        }
        let (line, error) = numbers("a,ms\n1,2\n1,4,5\n").expect_err("a cell too many");
        assert!(line == 3 && error.contains("3 cells"), "{error}");
        assert!(
            Sheet::find("a,b\n1,2\n", |names, _| names.len() == 3).expect("no error").is_none()
        );
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn a_number_is_the_same_however_it_is_written(
            numbers_in in prop::collection::vec(0_u32..100_000_000, 1..9), german in any::<bool>(),
        ) {
            let written = |number: &u32| {
                let (whole, cents) = (number / 100, number % 100);
                let digits = whole.to_string();
                let marks = if german { ['.', ','] } else { [',', '.'] };
                let place = |(at, digit): (usize, char)| {
                    let is_group = at > 0 && (digits.len() - at) % 3 == 0;
                    is_group.then_some(marks[0]).into_iter().chain([digit])
                };
                let whole: String = digits.chars().enumerate().flat_map(place).collect();
                format!("{whole}{}{cents:02}", marks[1])
            };
            let rows: String = numbers_in.iter().map(|number| format!("{}\n", written(number))).collect();
            let expected: Vec<_> = numbers_in.iter().map(|number| Some(f64::from(*number) / 100.0)).collect();
            prop_assert_eq!(numbers(&format!("ms\tx\n{rows}")), Ok(expected));
        }

        #[test]
        fn titles_comments_and_totals_change_no_number(
            values in prop::collection::vec(1_u32..999, 2..9), cell in "[,;\t|]", label in "Total|Grand total|SUMME:|",
        ) {
            let rows: String = values.iter().map(|it| format!("#{it}{cell}{it}\n\n# one, two; three\n")).collect();
            let text = format!("Title\n# made{cell}ms\nid{cell}ms\n{rows}{label}{cell}{}\n", values.iter().sum::<u32>());
            prop_assert_eq!(numbers(&text), Ok(values.iter().map(|it| Some(f64::from(*it))).collect()));
        }

        #[test]
        fn any_text_is_read_or_refused(text in "[a-c,;\t\"\n0-9.é]{0,60}") {
            if let Ok(Some(sheet)) = Sheet::find(&text, |names, _| names.len() > 1) {
                sheet.rows.iter().flat_map(|(_, row)| row).for_each(|cell| _ = sheet.number(cell));
            }
        }
    }
}
