//! The cells of tables, written and read. These loops are here because this crate is optimised in every build.

use std::ops::Range;

use csv::{StringRecord, Writer};
use sim_core::gauge::{Measure, Metric};
use sim_core::outcome::{Metrics, Outcome};

/// Returns the shortest text of a number that reads back to the same value; empty for `None`.
pub fn number(value: Option<f64>) -> String {
    let Some(value) = value else { return String::new() };
    // Most are counts, which need no search for their shortest digits.
    let count = value as u32;
    if f64::from(count).to_bits() == value.to_bits() {
        count.to_string()
    } else {
        value.to_string()
    }
}

/// Appends the metrics of every run and then the `gauges`, each with its flag if it may be censored.
pub fn push_metrics(row: &mut Vec<String>, outcome: &Outcome, gauges: &[&'static Metric]) {
    let of_every_run = Metrics::COLUMNS.iter().zip(outcome.metrics.values());
    row.reserve(2 * (Metrics::COLUMNS.len() + gauges.len()));
    for (metric, measure) in
        of_every_run.chain(gauges.iter().map(|metric| (*metric, outcome.gauge(metric))))
    {
        let (value, censored) = match measure {
            Measure::Value(value) if value.is_finite() => (number(Some(value)), "0"),
            Measure::Censored(value) if value.is_finite() => (number(Some(value)), "1"),
            _ => (String::new(), ""),
        };
        row.push(value);
        if metric.may_be_censored {
            row.push(censored.to_owned());
        }
    }
}

/// Appends a row to a table in memory.
///
/// # Errors
/// When the table wants rows of equal length, and this one has another.
pub fn write_row(table: &mut Writer<Vec<u8>>, row: Vec<String>) -> csv::Result<()> {
    table.write_record(row)
}

/// Reads a finite number, or `None` from an empty cell.
///
/// # Errors
/// The column, if it has anything else.
pub fn read_number(row: &StringRecord, column: usize) -> Result<Option<f64>, usize> {
    let cell = &row[column];
    if cell.is_empty() {
        return Ok(None);
    }
    // A spreadsheet that saved semicolons wrote decimal commas, too.
    match cell.parse::<f64>().or_else(|_| cell.replacen(',', ".", 1).parse()) {
        Ok(number) if number.is_finite() => Ok(Some(number)),
        _ => Err(column),
    }
}

/// Reads several columns as [`read_number`] does.
///
/// # Errors
/// The first column that has neither a number nor an empty cell.
pub fn read_numbers(row: &StringRecord, columns: Range<usize>) -> Result<Vec<Option<f64>>, usize> {
    let mut numbers = Vec::with_capacity(columns.len());
    for column in columns {
        numbers.push(read_number(row, column)?);
    }
    Ok(numbers)
}
