//! What a command line removed from a scenario, so that no result hides it.

use serde::Serialize;
use sim_core::settings::Settings;

use crate::base::lists::distinct;
use crate::base::setting_names::short_setting;
use crate::base::values::{inline, plain};
use crate::load::point::Point;

/// A setting, an axis or an expectation that does not apply.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub(crate) struct Dropped {
    /// Its path, `matrix.PATH` for an axis, or `expect`.
    pub(crate) setting: String,
    /// What the scenario has there, as TOML.
    pub(crate) value: String,
}

impl Dropped {
    pub(crate) fn new(path: &str, value: &Settings) -> Self {
        Self { setting: short_setting(path).to_owned(), value: inline(&plain(value)) }
    }
}

/// All that was dropped at these points, each once.
pub(crate) fn of_points(points: &[Point]) -> Vec<Dropped> {
    distinct(points.iter().flat_map(|point| &point.derived.dropped).cloned())
}

/// The line that names it for people.
pub(crate) fn note(points: &[Point]) -> Option<String> {
    let names = distinct(of_points(points).into_iter().map(|dropped| dropped.setting));
    (!names.is_empty()).then(|| format!("dropped from the scenario: {}", names.join(", ")))
}
