//! Finds failures by the manifests of stored sweeps, for `synod trace` without the number of a run.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use sim_core::outcome::Verdict;

use crate::runs::results::{self, MANIFEST};

/// The part of a manifest that shows a failure.
#[derive(Deserialize)]
struct Manifest {
    /// Only a sweep that missed a limit has it.
    worst_run: Option<u64>,
    points: Vec<PointVerdicts>,
}

#[derive(Deserialize)]
struct PointVerdicts {
    verdicts: BTreeMap<String, u64>,
}

/// The newest sweep in `out` with a failure. `None` if there is none, or if it is the one that `latest` names.
pub(crate) fn before_latest(out: &Path) -> Option<PathBuf> {
    if has_failure(&out.join("latest")) {
        return None;
    }
    newest(out)
}

/// The same, even if it is that one.
pub(crate) fn newest(out: &Path) -> Option<PathBuf> {
    let mut sweeps = Vec::new();
    for entry in fs::read_dir(out).ok()?.flatten() {
        // `latest` is a link, and the folder behind it is listed anyway.
        if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            continue;
        }
        for folder in results::folders(out, &entry.file_name().to_string_lossy()) {
            if let Ok(written) = fs::metadata(folder.join(MANIFEST)).and_then(|it| it.modified()) {
                sweeps.push((written, folder));
            }
        }
    }

    sweeps.sort();
    sweeps.into_iter().rev().map(|(_, folder)| folder).find(|folder| has_failure(folder))
}

/// The run that is furthest from a limit, if this sweep missed one. Its verdict does not show that.
pub(super) fn worst_run(folder: &Path) -> Option<u64> {
    manifest(folder)?.worst_run
}

fn manifest(folder: &Path) -> Option<Manifest> {
    serde_json::from_slice(&fs::read(folder.join(MANIFEST)).ok()?).ok()
}

fn has_failure(folder: &Path) -> bool {
    let Some(manifest) = manifest(folder) else { return false };
    // A shard has no table in which to look up a run.
    if !folder.join("runs.csv").is_file() {
        return false;
    }

    let harmless = [Verdict::Pass.word(), Verdict::Inconclusive.word()];
    let mut counts = manifest.points.iter().flat_map(|point| &point.verdicts);
    manifest.worst_run.is_some()
        || counts.any(|(verdict, runs)| *runs > 0 && !harmless.contains(&verdict.as_str()))
}
