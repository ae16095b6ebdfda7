//! `service.csv`: what the clients of each region got over time.

use super::cells::Table;
use crate::error::Error;
use std::path::Path;

/// The requests of one region that were meant to start in one bucket of time, over all runs of a point.
#[derive(Clone, Debug, PartialEq)]
pub struct ServiceRow {
    /// The point.
    pub point_id: String,
    /// The region; empty for clients that are in none.
    pub region: String,
    /// The bucket's start in milliseconds of simulated time.
    pub t_ms: f64,
    /// Its width in milliseconds.
    pub bucket_ms: f64,
    /// Requests whose deadline lies within the run.
    pub due_count: u64,
    /// How many of them were answered before it.
    pub ok_count: u64,
    /// The lowest percentile that is only a lower bound, since requests stayed open.
    pub censored_from_pct: Option<f64>,
    /// The latency in milliseconds at each of [`Self::PERCENTILES`]; empty for too few requests.
    pub latency_ms: [Option<f64>; 6],
}

impl ServiceRow {
    /// The percentiles of a bucket.
    pub const PERCENTILES: [u64; 6] = [10, 40, 50, 60, 90, 99];
    /// The columns, in the order in which they are written.
    pub const HEADER: [&str; 13] = [
        "point_id",
        "region",
        "t_ms",
        "bucket_ms",
        "due_count",
        "ok_count",
        "censored_from_pct",
        "p10_ms",
        "p40_ms",
        "p50_ms",
        "p60_ms",
        "p90_ms",
        "p99_ms",
    ];

    /// Reads `service.csv`; no rows when there is no such file.
    ///
    /// # Errors
    ///
    /// See [`super::Tables::read`].
    pub fn read(path: &Path) -> Result<Vec<Self>, Error> {
        Table::rows(
            path,
            Self::HEADER,
            |row, [point, region, t, width, due, ok, censored, rest @ ..]| {
                let mut latency_ms = [None; 6];
                for (value, column) in latency_ms.iter_mut().zip(rest) {
                    *value = row.number(column)?;
                }
                if row.count(ok)? > row.count(due)? {
                    return Err(row.cell_error(ok, "at most `due_count`"));
                }
                Ok(Self {
                    point_id: row.text(point).to_owned(),
                    region: row.text(region).to_owned(),
                    t_ms: row.required(t)?,
                    bucket_ms: row.required(width)?,
                    due_count: row.count(due)?,
                    ok_count: row.count(ok)?,
                    censored_from_pct: row.number(censored)?,
                    latency_ms,
                })
            },
        )
    }
}
