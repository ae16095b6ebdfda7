//! Decides whether a sweep may take over the folder of an earlier one, and removes what would then be outdated.
//!
//! A sweep with more seeds or other limits continues in the same folder, if it makes again all that it removes there.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use crate::base::error::Error;
use crate::base::seeds::Seeds;
use crate::runs::plan_file::{self, PlanFile};
use crate::runs::results::{self, Folder};

/// The tables of a sweep, whose rows depend on the seeds.
const TABLES: [&str; 11] = [
    "decisions.csv",
    "failures.csv",
    "faults.csv",
    "hist.csv",
    "latency-over-time.csv",
    "plan.csv",
    "runs.csv",
    "series.csv",
    "service.csv",
    "throughput.csv",
    "timeline.csv",
];

/// What is made from the tables, and only by some commands.
const REPORTS: [&str; 3] = ["brief.json", "points.csv", "report.html"];

/// The folders of figures. They may also hold files of the user's, and the list of the charts that were added.
const FIGURES: [&str; 2] = ["figures", "figures/narrow"];
const OF_FIGURES: [&str; 2] = ["fig-", "contact-"];

/// The folder of the traces that `failures.csv` lists, and the times of the runs. `test` writes neither.
const FAILURES: &str = "failures";
const TIMING: &str = "timing.csv";

/// How much a sweep writes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Writes {
    /// Only its runs, as a shard does.
    Parts,
    Tables,
    Figures,
}

/// The id of the folder in which this sweep loses nothing, and the first id without a folder.
pub(crate) fn folder_for(out: &Path, name: &str, recipe: &PlanFile, writes: Writes) -> [String; 2] {
    let mut ids = results::ids(out, name, &recipe.id);
    let free = ids.pop().expect("the last has no folder");
    let dir = |id: &String| out.join(name).join(id);
    ids.retain(|id| loses_nothing(&dir(id), recipe, writes));

    // Of those with most seeds, the newest. One without a manifest is being begun by another shard.
    let stored = |id: &String| stored_seeds(&dir(id)).map_or(u64::MAX, |seeds| seeds.len());
    [ids.into_iter().max_by_key(stored).unwrap_or_else(|| free.clone()), free]
}

fn stored_seeds(dir: &Path) -> Option<Seeds> {
    plan_file::manifest(dir).ok()??["recipe"]["seeds"].as_str()?.parse().ok()
}

fn loses_nothing(dir: &Path, recipe: &PlanFile, writes: Writes) -> bool {
    let Some(stored) = stored_seeds(dir).filter(|_| dir.join("runs.csv").exists()) else {
        return true;
    };
    let is_continued =
        stored.series() == recipe.seeds.series() && stored.len() <= recipe.seeds.len();

    // A sweep draws no PDF: somebody has asked for that.
    let is_lost = |path: &PathBuf| match path.extension().unwrap_or_default().to_str() {
        Some("pdf") => true,
        Some("html" | "svg" | "png") => writes != Writes::Figures && path.exists(),
        _ => false,
    };
    is_continued && !find(dir, recipe, writes == Writes::Parts).iter().any(is_lost)
}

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
