//! CSV reader with file, line and column in its errors.
//!
//! Typed deserialisation would be shorter, but its errors name neither the column's position nor
//! what was expected, and the metric columns are not known before the header is read.

use crate::error::Error;
use csv::{Reader, StringRecord};
use rayon::prelude::*;
use records::cells::{read_number, read_numbers};
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Opens a table, also one that a spreadsheet saved with semicolons or tabs between the cells.
///
/// # Errors
/// When the file cannot be read.
pub fn open_table(path: &Path) -> io::Result<Reader<File>> {
    let mut file = File::open(path)?;
    let separator = separator(&mut file)?;
    Ok(csv::ReaderBuilder::new().delimiter(separator).from_reader(file))
}

/// What stands most often in the first line. The names of columns have none of these in them.
fn separator(file: &mut File) -> io::Result<u8> {
    let mut start = Vec::new();
    file.take(1 << 16).read_to_end(&mut start)?;
    file.rewind()?;
    let first = start.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let count = |separator: &u8| first.iter().filter(|byte| *byte == separator).count();
    Ok((*b"\t;,").into_iter().max_by_key(count).unwrap_or(b','))
}

/// So many rows are read at a time, so that a long table takes little more memory than what is made of it.
const AT_A_TIME: usize = 1024;

/// A table that is being read.
pub(super) struct Table {
    pub(super) header: Header,
    reader: Reader<File>,
}

/// The file of a table, and the names of its columns.
pub(super) struct Header {
    path: PathBuf,
    pub(super) names: Vec<String>,
}

/// One row.
#[derive(Clone, Copy)]
pub(super) struct Cells<'a> {
    header: &'a Header,
    record: &'a StringRecord,
}

impl Table {
    /// Opens a table before its first row; `Ok(None)` when there is no such file.
    pub(super) fn open(path: &Path) -> Result<Option<Self>, Error> {
        let mut reader = match open_table(path) {
            Ok(reader) => reader,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(Error::Read { path: path.to_owned(), source }),
        };
        let header = reader.headers().map_err(|error| Error::of_csv(path, error))?;
        let header: Vec<String> = header.iter().map(str::to_owned).collect();
        let mut seen = BTreeSet::new();
        if let Some(twice) = header.iter().find(|name| !seen.insert(*name)) {
            return Err(Error::Header {
                path: path.to_owned(),
                column: twice.clone(),
                problem: "appears twice",
            });
        }
        Ok(Some(Self { header: Header { path: path.to_owned(), names: header }, reader }))
    }

    /// Has the threads of the caller's pool `read` the rows, and hands the results to `take` in order.
    pub(super) fn each<T: Send>(
        self,
        read: impl Fn(Cells<'_>) -> T + Sync,
        mut take: impl FnMut(Cells<'_>, T) -> Result<(), Error> + Send,
    ) -> Result<(), Error> {
        let Self { header, mut reader } = self;
        let mut take_all = |records: &[StringRecord], made: Vec<T>| {
            let mut all = records.iter().zip(made);
            all.try_for_each(|(record, it)| take(Cells { header: &header, record }, it))
        };
        // While the threads read `records`, one of them takes the `other` ones and replaces them by the next.
        let (mut records, mut other, mut of_other) = (Vec::new(), Vec::new(), Vec::new());
        let mut goes_on = fill(&mut reader, &mut records);
        loop {
            let has_more = matches!(goes_on, Ok(true));
            let replace = || {
                take_all(&other, of_other)?;
                Ok::<_, Error>(has_more.then(|| fill(&mut reader, &mut other)))
            };
            // A longer piece would leave the other threads idle at the end.
            let each = records.par_iter().with_max_len(32);
            let each = each.map(|record| read(Cells { header: &header, record }));
            let (after, made) = rayon::join(replace, || each.collect());
            let Some(after) = after? else {
                take_all(&records, made)?;
                return goes_on.map(drop).map_err(|error| Error::of_csv(&header.path, error));
            };
            (goes_on, of_other) = (after, made);
            std::mem::swap(&mut records, &mut other);
        }
    }

    /// The same for a table that must have these columns; nothing is taken when there is no such file.
    pub(super) fn each_of<T: Send, const N: usize>(
        path: &Path,
        header: [&str; N],
        read: impl Fn(Cells<'_>, [usize; N]) -> Result<T, Error> + Sync,
        mut take: impl FnMut(Cells<'_>, [usize; N], T) -> Result<(), Error> + Send,
    ) -> Result<(), Error> {
        let Some(table) = Self::open(path)? else { return Ok(()) };
        let columns = table.header.columns(header)?;
        table.each(|row| read(row, columns), |row, it| take(row, columns, it?))
    }

    /// What `read` makes of each row of a table, given where these columns are.
    pub(super) fn rows<T: Send, const N: usize>(
        path: &Path,
        header: [&str; N],
        read: impl Fn(Cells<'_>, [usize; N]) -> Result<T, Error> + Sync,
    ) -> Result<Vec<T>, Error> {
        let mut rows = Vec::new();
        Self::each_of(path, header, read, |_, _, row| {
            rows.push(row);
            Ok(())
        })?;
        Ok(rows)
    }
}

/// Replaces these records with the next ones, up to the end or to an error; `true` if more may follow.
fn fill(reader: &mut Reader<File>, records: &mut Vec<StringRecord>) -> csv::Result<bool> {
    for place in 0..AT_A_TIME {
        if place == records.len() {
            records.push(StringRecord::new());
        }
        let read = reader.read_record(&mut records[place]);
        if !matches!(read, Ok(true)) {
            records.truncate(place);
            return read;
        }
    }
    Ok(true)
}

impl Header {
    /// The indices of columns that must be there.
    pub(super) fn columns<const N: usize>(&self, names: [&str; N]) -> Result<[usize; N], Error> {
        let mut columns = [0; N];
        for (column, name) in columns.iter_mut().zip(names) {
            let found = self.column(name);
            *column = found.ok_or_else(|| self.error(name, "is missing"))?;
        }
        Ok(columns)
    }

    /// The index of a column that may be missing.
    pub(super) fn column(&self, name: &str) -> Option<usize> {
        self.names.iter().position(|column| column == name)
    }

    pub(super) fn error(&self, column: &str, problem: &'static str) -> Error {
        Error::Header { path: self.path.clone(), column: column.to_owned(), problem }
    }
}

impl<'a> Cells<'a> {
    /// The text under a column that may be missing.
    pub(super) fn optional(&self, name: &str) -> Option<&'a str> {
        self.header.column(name).map(|column| self.text(column))
    }

    /// The text of a cell, without the apostrophe that keeps spreadsheets from running it.
    pub(super) fn text(&self, column: usize) -> &'a str {
        crate::cell::plain_text(&self.record[column])
    }

    /// A number, or `None` for an empty cell.
    pub(super) fn number(&self, column: usize) -> Result<Option<f64>, Error> {
        read_number(self.record, column).map_err(|column| self.no_number(column))
    }

    /// The same for several columns.
    pub(super) fn numbers(&self, columns: Range<usize>) -> Result<Vec<Option<f64>>, Error> {
        read_numbers(self.record, columns).map_err(|column| self.no_number(column))
    }

    fn no_number(&self, column: usize) -> Error {
        self.cell_error(column, "a finite number or an empty cell")
    }

    /// A number that must be there.
    pub(super) fn required(&self, column: usize) -> Result<f64, Error> {
        self.number(column)?.ok_or_else(|| self.cell_error(column, "a finite number"))
    }

    /// A whole number of at least 0 that must be there.
    pub(super) fn count(&self, column: usize) -> Result<u64, Error> {
        let parsed = self.record[column].parse();
        parsed.map_err(|_| self.cell_error(column, "a whole number of at least 0"))
    }

    pub(super) fn cell_error(&self, column: usize, expected: impl Into<String>) -> Error {
        Error::Cell {
            path: self.header.path.clone(),
            line: self.line(),
            column: self.header.names[column].clone(),
            position: column + 1,
            found: self.record[column].to_owned(),
            expected: expected.into(),
        }
    }

    /// The line on which the row starts, the header being line 1.
    pub(super) fn line(&self) -> u64 {
        self.record.position().map_or(0, csv::Position::line)
    }

    /// Which row it is, the one after the header being 1.
    pub(super) fn place(&self) -> u64 {
        self.record.position().map_or(0, csv::Position::record)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Random as _, Stream, Streams};

    use super::*;

    #[test]
    fn rows_come_in_order_and_the_first_mistake_is_told_on_any_number_of_threads() {
        let path = std::env::temp_dir().join(format!("synod-cells-{}.csv", std::process::id()));
        let mut rng = Streams::new(1).chacha(Stream::Application, 0);
        // Mistakes and ends lie at the borders of what is read at a time, or next to them.
        let mut near =
            || (rng.below(4) as usize * AT_A_TIME + rng.below(3) as usize).saturating_sub(1);
        for round in 0..120 {
            let [rows, no_number, too_short, refused] =
                [0, 1, 1, 1].map(|more| near() + more * near());
            let line = |row: usize| match row {
                _ if row == too_short => "0\n".to_owned(),
                _ if row == no_number => "x,\n".to_owned(),
                _ => format!("{row},\n"),
            };
            let text: String = (0..rows).map(line).collect();
            std::fs::write(&path, format!("a,b\n{text}")).expect("a file");
            let mut taken = Vec::new();
            let take = |row: Cells<'_>, [a]: [usize; 1], number| {
                if number == refused as u64 {
                    return Err(row.cell_error(a, "another"));
                }
                taken.push(number);
                Ok(())
            };
            let pool = rayon::ThreadPoolBuilder::new()
                .num_threads(1 + round % 3)
                .build()
                .expect("threads");
            let read = pool.install(|| Table::each_of(&path, ["a"], |row, [a]| row.count(a), take));
            let good = rows.min(no_number).min(too_short).min(refused);
            assert!(taken.into_iter().eq(0..good as u64), "round {round}");
            match read {
                Ok(()) => assert_eq!(good, rows),
                Err(Error::Cell { line, .. } | Error::Syntax { line, .. }) => {
                    assert_eq!(line, good as u64 + 2);
                }
                Err(other) => panic!("{other}"),
            }
        }
        std::fs::remove_file(&path).expect("the file goes");
    }
}
