//! CSV reader with file, line and column in its errors.
//!
//! Typed deserialisation would be shorter, but its errors name neither the column's position nor
//! what was expected, and the metric columns are not known before the header is read.

use crate::error::Error;
use csv::{Reader, StringRecord};
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _, Seek as _};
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
    Ok([b'\t', b';', b','].into_iter().max_by_key(count).unwrap_or(b','))
}

/// A table that is read row by row, so that a long one takes no more memory than what is made of it.
pub(super) struct Cells {
    path: PathBuf,
    header: Vec<String>,
    reader: Reader<File>,
    /// The row at hand.
    record: StringRecord,
}

impl Cells {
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
        Ok(Some(Self { path: path.to_owned(), header, reader, record: StringRecord::new() }))
    }

    /// Goes on to the next row; `false` if there is none.
    pub(super) fn advance(&mut self) -> Result<bool, Error> {
        let read = self.reader.read_record(&mut self.record);
        read.map_err(|error| Error::of_csv(&self.path, error))
    }

    /// What `read` makes of each row of a table, given where these columns are; nothing when there
    /// is no such file.
    pub(super) fn rows<T, const N: usize>(
        path: &Path,
        header: [&str; N],
        mut read: impl FnMut(&Self, [usize; N]) -> Result<T, Error>,
    ) -> Result<Vec<T>, Error> {
        let Some(mut cells) = Self::open(path)? else { return Ok(Vec::new()) };
        let columns = cells.columns(header)?;
        let mut rows = Vec::new();
        while cells.advance()? {
            rows.push(read(&cells, columns)?);
        }
        Ok(rows)
    }

    pub(super) fn header(&self) -> &[String] {
        &self.header
    }

    /// The indices of columns that must be there.
    pub(super) fn columns<const N: usize>(&self, names: [&str; N]) -> Result<[usize; N], Error> {
        let mut columns = [0; N];
        for (column, name) in columns.iter_mut().zip(names) {
            let found = self.column(name);
            *column = found.ok_or_else(|| self.header_error(name, "is missing"))?;
        }
        Ok(columns)
    }

    /// The index of a column that may be missing.
    pub(super) fn column(&self, name: &str) -> Option<usize> {
        self.header.iter().position(|column| column == name)
    }

    pub(super) fn header_error(&self, column: &str, problem: &'static str) -> Error {
        Error::Header { path: self.path.clone(), column: column.to_owned(), problem }
    }

    /// The text of a cell, without the apostrophe that keeps spreadsheets from running it.
    pub(super) fn text(&self, column: usize) -> &str {
        crate::cell::plain_text(&self.record[column])
    }

    /// A number, or `None` for an empty cell.
    pub(super) fn number(&self, column: usize) -> Result<Option<f64>, Error> {
        let cell = &self.record[column];
        if cell.is_empty() {
            return Ok(None);
        }
        // A spreadsheet that saved semicolons wrote decimal commas, too.
        match cell.parse::<f64>().or_else(|_| cell.replacen(',', ".", 1).parse()) {
            Ok(number) if number.is_finite() => Ok(Some(number)),
            _ => Err(self.cell_error(column, "a finite number or an empty cell")),
        }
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
            path: self.path.clone(),
            line: self.line(),
            column: self.header[column].clone(),
            position: column + 1,
            found: self.record[column].to_owned(),
            expected: expected.into(),
        }
    }

    /// The line on which the row at hand starts, the header being line 1.
    pub(super) fn line(&self) -> u64 {
        self.record.position().map_or(0, csv::Position::line)
    }
}
