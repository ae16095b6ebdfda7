//! `series.csv`: points of the curves of each run.

use super::cells::Table;
use crate::error::Error;
use std::path::Path;

/// One point of a curve of one run.
#[derive(Clone, Debug, PartialEq)]
pub struct SeriesRow {
    /// The run.
    pub run_id: u64,
    /// The run's point.
    pub point_id: String,
    /// The name of the curve.
    pub curve: String,
    /// The node that it is about; empty for none.
    pub node: String,
    /// Where it lies.
    pub x: f64,
    /// What was measured there.
    pub y: f64,
    /// How many measurements it stands for.
    pub weight: u64,
    /// The name of what lies at `x`, such as an option; empty where it has none.
    pub x_name: String,
}

impl SeriesRow {
    /// The columns, in the order in which they are written.
    pub const HEADER: [&str; 8] =
        ["run_id", "point_id", "curve", "node", "x", "y", "weight", "x_name"];

    /// Reads `series.csv`; no rows when there is no such file. Tables without names are read too.
    ///
    /// # Errors
    ///
    /// See [`super::Tables::read`].
    pub fn read(path: &Path) -> Result<Vec<Self>, Error> {
        let [required @ .., x_name] = Self::HEADER;
        Table::rows(path, required, |row, [run_id, point_id, curve, node, x, y, weight]| {
            Ok(Self {
                run_id: row.count(run_id)?,
                point_id: row.text(point_id).to_owned(),
                curve: row.text(curve).to_owned(),
                node: row.text(node).to_owned(),
                x: row.required(x)?,
                y: row.required(y)?,
                weight: row.count(weight)?,
                x_name: row.optional(x_name).unwrap_or_default().to_owned(),
            })
        })
    }
}
