//! Removes what an earlier sweep has left in a folder, so that the folder describes one sweep.
//!
//! Sweeps that differ only in their seeds or limits share a folder. Their runs stay in its parts, from which every
//! file that is removed here can be made again.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use crate::base::error::Error;
use crate::base::overwrite::TABLES;
use crate::runs::plan_file::{self, PlanFile};
use crate::runs::results::Folder;

/// What is made from the tables, and only by some commands.
const REPORTS: [&str; 3] = ["brief.json", "points.csv", "report.html"];

/// The folders of figures. They may also hold files of the user's, and the list of the charts that were added.
const FIGURES: [&str; 2] = ["figures", "figures/narrow"];
const OF_FIGURES: [&str; 2] = ["fig-", "contact-"];

/// The folder of the traces that `failures.csv` lists, and the times of the runs. `test` writes neither.
const FAILURES: &str = "failures";
const TIMING: &str = "timing.csv";

/// Call it before the manifest of `recipe` replaces the earlier one. Returns the errors of what could not be removed,
/// which are no reason to make no runs.
pub(crate) fn remove(folder: &Folder, recipe: &PlanFile, is_shard: bool) -> Vec<Error> {
    let mut errors = Vec::new();
    for path in find(folder.dir(), recipe, is_shard) {
        let is_folder = path.ends_with(FAILURES);
        let removed = if is_folder { fs::remove_dir_all(&path) } else { fs::remove_file(&path) };

        // A file may never have been written, or another shard may have removed it a moment ago.
        if let Err(error) = removed
            && error.kind() != ErrorKind::NotFound
        {
            errors.push(Error::io("remove", &path)(error));
        }
    }
    errors
}

/// The files that would not describe the sweep of this recipe.
fn find(dir: &Path, recipe: &PlanFile, is_shard: bool) -> Vec<PathBuf> {
    // A folder whose manifest cannot be read has been refused before.
    let Ok(Some(earlier)) = plan_file::manifest(dir) else { return Vec::new() };
    let planned = recipe.json();
    let is_same = |key: &str| earlier["recipe"][key] == planned[key];

    // A shard writes no tables, so it cannot outdate a report of the same seeds.
    let was_complete = earlier["runs"]["made"] == earlier["runs"]["planned"];
    let is_repeated = was_complete && is_same("digest") && is_same("until_ci");
    if is_same("seeds") && (is_shard || is_repeated) {
        return Vec::new();
    }

    let mut outdated = Vec::from(REPORTS.map(|name| dir.join(name)));
    for figures in FIGURES {
        for entry in fs::read_dir(dir.join(figures)).into_iter().flatten().flatten() {
            let name = entry.file_name();
            if OF_FIGURES.iter().any(|start| name.to_string_lossy().starts_with(start)) {
                outdated.push(entry.path());
            }
        }
    }
    if !is_same("seeds") {
        outdated.extend([FAILURES, TIMING].map(|name| dir.join(name)));
        // A whole sweep replaces each table once its own is complete, so that a full disk leaves the earlier one.
        if is_shard {
            outdated.extend(TABLES.map(|name| dir.join(name)));
        }
    }
    outdated
}
