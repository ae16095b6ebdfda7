//! The one way in for data files. It finds the format of a text, hands out its lines or its table, and keeps
//! account of what was not used. [`text_file`](crate::base::text_file) has decoded the bytes before.

use std::cell::RefCell;

use csv::StringRecord;

use super::markdown;
use crate::base::diagnostic::clean;
pub(crate) use crate::formats::sheet::words;
use crate::formats::sheet::{Sheet, Wrong};

/// The most lines of a table or a history.
pub(crate) const MOST_LINES: usize = 2_000_000;

/// The most lists or elements within each other.
pub(crate) const DEEPEST: usize = 64;

/// The lines by which a format is recognised.
const OPENING: usize = 1_000;

/// The most names that a sentence lists.
const MOST_NAMES: usize = 8;

/// A format of files that give a `T`, with the options `O` of the scenario.
pub(crate) struct Format<T, O> {
    pub(crate) name: &'static str,
    pub(crate) recognises: fn(&Input<'_>) -> bool,
    pub(crate) read: fn(&Input<'_>, &O) -> Result<T, Wrong>,
}

/// A file that is being read.
pub(crate) struct Input<'a> {
    pub(crate) text: &'a str,
    /// Each note with its first line, and how often it came.
    notes: RefCell<Vec<(String, usize, usize)>>,
}

impl<'a> Input<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        Self { text, notes: RefCell::default() }
    }

    /// Reads it in the first of these formats that it has; `what` is what they hold.
    pub(crate) fn read<T, O>(
        &self,
        what: &str,
        formats: &[Format<T, O>],
        options: &O,
    ) -> Result<T, Wrong> {
        self.must_be_text()?;
        let Some(format) = formats.iter().find(|it| (it.recognises)(self)) else {
            let known: Vec<&str> = formats.iter().map(|it| it.name).collect();
            return Err((1, format!("this is no {what}: known are {}", known.join(", "))));
        };
        (format.read)(self, options)
    }

    fn must_be_text(&self) -> Result<(), Wrong> {
        if self.text.starts_with("PK\u{3}\u{4}") || self.text.contains('\0') {
            return Err((
                1,
                "this is no text: save a workbook as CSV in UTF-8, and unpack an archive".into(),
            ));
        }
        Ok(())
    }

    /// Refuses more lines than these, before any work is done on them.
    pub(crate) fn at_most(&self, lines: usize) -> Result<(), Wrong> {
        match memchr::memchr_iter(b'\n', self.text.as_bytes()).count() > lines {
            true => Err((
                lines + 1,
                format!("there are more than {lines} lines; use a part of the file"),
            )),
            false => Ok(()),
        }
    }

    /// The lines that are not empty, trimmed, with their numbers.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (usize, &'a str)> + use<'a> {
        (1..).zip(self.text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty())
    }

    /// The first of these lines.
    pub(crate) fn opening(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.lines().map(|(_, line)| line).take(OPENING)
    }

    /// The first line that is no comment.
    pub(crate) fn first(&self) -> &'a str {
        self.lines().map(|(_, line)| line).find(|line| !is_comment(line)).unwrap_or_default()
    }

    /// The line of each byte.
    pub(crate) fn line_finder(&self) -> impl Fn(usize) -> usize + use<> {
        let ends: Vec<usize> = memchr::memchr_iter(b'\n', self.text.as_bytes()).collect();
        move |place| ends.partition_point(|end| *end < place) + 1
    }

    /// Its table, as [`Sheet::find`] finds it.
    pub(crate) fn sheet(
        &self,
        is_head: impl Fn(&StringRecord, Option<&StringRecord>) -> bool,
    ) -> Result<Option<Sheet>, Wrong> {
        let mut sheets = self.sheets(is_head)?.into_iter();
        let first = sheets.next();
        sheets.for_each(|sheet| self.note(sheet.line(), "a further table is left out"));
        Ok(first)
    }

    /// The same, or all such tables of a page in Markdown.
    pub(crate) fn sheets(
        &self,
        is_head: impl Fn(&StringRecord, Option<&StringRecord>) -> bool,
    ) -> Result<Vec<Sheet>, Wrong> {
        self.must_be_text()?;
        self.at_most(MOST_LINES)?;
        let plain = || Sheet::read(self.text, &is_head);
        // A table within a quoted cell is a text of that cell.
        let has_table = |text: &str| !markdown::tables(text).is_empty();
        let is_outer = |sheet: &Sheet| sheet.rows.iter().any(|(_, row)| row.iter().any(has_table));
        let outer =
            has_table(self.text).then(plain).and_then(|it| it.ok().flatten()).filter(is_outer);

        let mut sheets = Vec::from_iter(outer);
        if sheets.is_empty() {
            for table in markdown::tables(self.text) {
                sheets.extend(Sheet::read(&table, &is_head)?);
            }
        }
        if sheets.is_empty() {
            sheets.extend(plain()?);
        }
        sheets.iter().flat_map(|it| &it.left_out).for_each(|(line, what)| self.note(*line, what));
        Ok(sheets)
    }

    /// Notes that something on this line was not used, or was read by a convention. Line 0 is the whole file.
    pub(crate) fn note(&self, line: usize, what: &str) {
        let mut notes = self.notes.borrow_mut();
        match notes.iter_mut().find(|note| note.0 == what) {
            Some(note) => note.2 += 1,
            None => notes.push((what.to_owned(), line, 1)),
        }
    }

    /// Notes columns or fields that were not used, if there are any.
    pub(crate) fn unused(&self, what: &str, names: impl IntoIterator<Item = impl AsRef<str>>) {
        let names = listed(names);
        if !names.is_empty() {
            self.note(0, &format!("{what} not used: {names}"));
        }
    }

    /// The notes, for a file that is shown so.
    pub(crate) fn notes(&self, shown: &str) -> Vec<String> {
        let told = |(what, line, count): &(String, usize, usize)| {
            let more = if *count > 1 { format!(" ({count} times)") } else { String::new() };
            at(shown, (*line, format!("{what}{more}")))
        };
        self.notes.borrow().iter().map(told).collect()
    }
}

/// What is said of a line of a file.
pub(crate) fn at(shown: &str, (line, what): Wrong) -> String {
    clean(&if line == 0 { format!("{shown}: {what}") } else { format!("{shown}:{line}: {what}") })
}

/// Whether a line is a comment in any format.
pub(crate) fn is_comment(line: &str) -> bool {
    line == "#" || ["# ", ";", "//"].iter().any(|mark| line.starts_with(mark))
}

/// Names as a sentence lists them.
pub(crate) fn listed(names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let mut names = names.into_iter().filter(|name| !name.as_ref().is_empty());
    let first: Vec<String> =
        names.by_ref().take(MOST_NAMES).map(|it| format!("`{}`", it.as_ref())).collect();
    match names.count() {
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}

/// The nanoseconds of a unit of time.
pub(crate) fn nanos_of(unit: &str) -> Option<f64> {
    let units = [("ns", 1.0), ("us", 1e3), ("µs", 1e3), ("μs", 1e3), ("ms", 1e6), ("s", 1e9)];
    units.iter().find(|(name, _)| *name == unit.to_lowercase()).map(|(_, nanos)| *nanos)
}

/// A seeded and quick run of a property.
#[cfg(test)]
pub(crate) fn seeded() -> proptest::test_runner::Config {
    let rng_seed = proptest::test_runner::RngSeed::Fixed(1);
    proptest::test_runner::Config {
        cases: 128,
        rng_seed,
        failure_persistence: None,
        ..Default::default()
    }
}
