//! The peaks that a search has found, so that the same command does not search again.
//!
//! The folder of a sweep is named after its loads, which are known only after the search. So the peaks stand apart, under a
//! digest of all that they depend on. The file can be deleted at any time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs};

use serde_json::json;
use sim_core::digest::Digest;

use super::plan::Plan;
use super::results;
use crate::base::error::Error;
use crate::base::text_file;
use crate::load::curve::Search;

/// The folder below that of all results.
const FOLDER: &str = ".peaks";

pub(crate) struct StoredPeaks(PathBuf);

impl StoredPeaks {
    /// `None` if this program cannot be told from another build, in which a protocol may have changed.
    pub(crate) fn of(results: &Path, plan: &Plan) -> Option<Self> {
        let program = fs::metadata(env::current_exe().ok()?).ok()?;
        let build = (program.len(), program.modified().ok()?);

        // A length that the scenario gives bounds the trials, and an equal one that was derived does not.
        let are_fixed = Vec::from_iter(plan.points.iter().map(super::peak::has_fixed_length));
        let digest = Digest::of(&(results::id(plan), plan.seeds.to_string(), are_fixed, build));
        Some(Self(results.join(FOLDER).join(format!("{digest:016x}.json"))))
    }

    /// By the name of each curve; none if the file is missing or damaged.
    pub(crate) fn read(&self) -> BTreeMap<String, Search> {
        let text = fs::read_to_string(&self.0).unwrap_or_default();
        let mut peaks: BTreeMap<String, Search> = serde_json::from_str(&text).unwrap_or_default();
        peaks.retain(|_, search| !search.rates().is_empty());
        peaks
    }

    pub(crate) fn write(&self, peaks: &BTreeMap<String, Search>) -> Result<(), Error> {
        let folder = self.0.parent().expect("the file is in a folder");
        fs::create_dir_all(folder).map_err(Error::io("create", folder))?;
        text_file::store(&self.0, json!(peaks).to_string())
    }
}
