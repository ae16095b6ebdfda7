//! `latency-over-time.csv`: the latency of all regions together, by the time of the request.

use super::cells::{Cells, Table};
use super::pooled::HistRow;
use crate::error::Error;
use std::path::Path;

/// The metrics under which the columns are kept in memory; see [`LatencyRow::append_to`].
const DUE: &str = "slice_due_count";
const UNSERVED: &str = "slice_unserved_count";
const MEDIAN: &str = "slice_p50_ns";

/// The requests that were meant to start in one slice of time, over all runs and regions of a point.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct LatencyRow {
    /// The point.
    pub point_id: String,
    /// The slice's start in milliseconds of simulated time.
    pub from_ms: f64,
    /// Its end, exclusive.
    pub to_ms: f64,
    /// Requests whose deadline lies within the run.
    pub due_count: u64,
    /// How many of them stayed open, were refused or lost, or could not be sent.
    pub unserved_count: u64,
    /// The median latency in milliseconds, with unserved requests as the slowest; empty if most are unserved.
    pub p50_ms: Option<f64>,
}

impl LatencyRow {
    /// The name of the table.
    pub const FILE: &str = "latency-over-time.csv";

    /// The columns, in the order in which they are written.
    pub const HEADER: [&str; 6] =
        ["point_id", "from_ms", "to_ms", "due_count", "unserved_count", "p50_ms"];

    /// Reads the table; no rows when there is no such file.
    ///
    /// # Errors
    ///
    /// See [`super::Tables::read`].
    pub fn read(path: &Path) -> Result<Vec<Self>, Error> {
        Table::rows(path, Self::HEADER, Self::of)
    }

    fn of(cells: Cells<'_>, columns: [usize; 6]) -> Result<Self, Error> {
        let [point_id, from_ms, to_ms, due_count, unserved_count, p50_ms] = columns;
        let row = Self {
            point_id: cells.text(point_id).to_owned(),
            from_ms: cells.required(from_ms)?,
            to_ms: cells.required(to_ms)?,
            due_count: cells.count(due_count)?,
            unserved_count: cells.count(unserved_count)?,
            p50_ms: cells.number(p50_ms)?,
        };

        if row.to_ms <= row.from_ms {
            return Err(cells.cell_error(to_ms, "more than `from_ms`"));
        }
        if row.unserved_count > row.due_count {
            return Err(cells.cell_error(unserved_count, "at most `due_count`"));
        }
        if row.p50_ms.is_some_and(|median| median < 0.0) {
            return Err(cells.cell_error(p50_ms, "at least 0 or an empty cell"));
        }
        Ok(row)
    }

    /// Stores the row among the histograms, where those of `throughput.csv` are too. A field of its own in `Tables`
    /// would break programs that construct that struct.
    pub(crate) fn append_to(&self, hist: &mut Vec<HistRow>) {
        let entry = |metric: &str, count: u64| HistRow {
            point_id: self.point_id.clone(),
            metric: metric.to_owned(),
            ge_ms: self.from_ms,
            lt_ms: self.to_ms,
            count,
        };
        hist.push(entry(DUE, self.due_count));
        hist.push(entry(UNSERVED, self.unserved_count));
        if let Some(median) = self.p50_ms {
            hist.push(entry(MEDIAN, (median * 1e6).round() as u64));
        }
    }

    /// The rows that [`Self::append_to`] has stored.
    pub(crate) fn stored_in(hist: &[HistRow]) -> Vec<Self> {
        let mut rows: Vec<Self> = Vec::new();
        for entry in hist {
            if entry.metric == DUE {
                rows.push(Self {
                    point_id: entry.point_id.clone(),
                    from_ms: entry.ge_ms,
                    to_ms: entry.lt_ms,
                    due_count: entry.count,
                    unserved_count: 0,
                    p50_ms: None,
                });
            }
            match (entry.metric.as_str(), rows.last_mut()) {
                (UNSERVED, Some(row)) => row.unserved_count = entry.count,
                (MEDIAN, Some(row)) => row.p50_ms = Some(entry.count as f64 / 1e6),
                _ => {}
            }
        }
        rows
    }
}
