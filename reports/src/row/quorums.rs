//! `quorums.csv`: exact probability that no quorum is available.

use super::cells::{Cells, Table};
use crate::error::Error;
use std::path::Path;

/// One place of the exact curve of a quorum system.
#[derive(Clone, Debug, PartialEq)]
pub struct QuorumRow {
    /// The point whose system it is.
    pub point_id: String,
    /// What the system is for, such as `write`.
    pub role: String,
    /// The system as it was written, such as `grid(3, 3)`.
    pub system: String,
    /// How often each node is down, 0 to 1.
    pub down_ratio: f64,
    /// How often no quorum is alive then, 0 to 1.
    pub no_quorum_ratio: f64,
}

impl QuorumRow {
    /// The columns, in the order in which they are written.
    pub const HEADER: [&str; 5] = ["point_id", "role", "system", "down_ratio", "no_quorum_ratio"];

    /// Reads `quorums.csv`; no rows when there is no such file.
    ///
    /// # Errors
    ///
    /// See [`super::Tables::read`].
    pub fn read(path: &Path) -> Result<Vec<Self>, Error> {
        let ratio = |row: Cells<'_>, column: usize| {
            let ratio = row.required(column)?;
            // A sum of many terms may miss 1 by its last bit.
            if (0.0..=1.0 + 1e-9).contains(&ratio) {
                Ok(ratio)
            } else {
                Err(row.cell_error(column, "0 to 1"))
            }
        };
        Table::rows(path, Self::HEADER, |row, [point_id, role, system, down, no_quorum]| {
            Ok(Self {
                point_id: row.text(point_id).to_owned(),
                role: row.text(role).to_owned(),
                system: row.text(system).to_owned(),
                down_ratio: ratio(row, down)?,
                no_quorum_ratio: ratio(row, no_quorum)?,
            })
        })
    }
}
