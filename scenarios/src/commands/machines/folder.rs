//! The folder with the evidence of a failed test: its story, its history, and the log and the disk of each machine.
//!
//! It names its scenario and its own files. So no two scenarios share one, and nothing of a user's is removed with it.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::base::error::Error;
use crate::base::text_file::{self, FORMAT};
use crate::load::point::Point;
use crate::load::program::seen_from;
use crate::load::scenario::Scenario;
use crate::runs::results::slug;

/// The names of the folder of a failure, and of that of a run which was interrupted.
pub(super) const FAILURE: &str = "failure";
const INTERRUPTED: &str = "interrupted";

const MANIFEST: &str = "failure.json";

/// Its paths are seen from the folder.
#[derive(Serialize, Deserialize)]
struct Manifest {
    format: u32,
    scenario: String,
    /// The file of the run, if it was kept.
    case: Option<String>,
    seed: u64,
    /// The names of what Synod has written.
    entries: Vec<String>,
}

impl Manifest {
    fn read(dir: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(dir.join(MANIFEST)).ok()?).ok()
    }

    fn write(&self, dir: &Path) -> Result<(), Error> {
        text_file::store(&dir.join(MANIFEST), format!("{:#}\n", json!(self)))
    }

    /// Removes what Synod has written.
    fn clear(&self, dir: &Path) -> io::Result<()> {
        // No name leads out of the folder.
        for name in
            self.entries.iter().filter(|it| Path::new(it).file_name() == Some(OsStr::new(it)))
        {
            let path = dir.join(name);
            match path.symlink_metadata() {
                Ok(found) if found.is_dir() => fs::remove_dir_all(path)?,
                Ok(_) => fs::remove_file(path)?,
                Err(_) => {}
            }
        }
        Ok(())
    }
}

fn names_in(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.map(|it| it.file_name().to_string_lossy().into_owned()));
    names.sort();
    names
}

/// The folder that a scenario has below `out`, if any.
fn existing(out: &Path, scenario: &Scenario, stem: &str) -> Option<(PathBuf, Manifest)> {
    let parent = out.join(slug(&scenario.name));
    for name in names_in(&parent).into_iter().filter(|name| name.starts_with(stem)) {
        let dir = parent.join(name);
        if let Some(manifest) = Manifest::read(&dir)
            && manifest.scenario == seen_from(&dir.join(MANIFEST), &scenario.shown)
        {
            return Some((dir, manifest));
        }
    }
    None
}

/// The folder of a failure that is about to be written.
pub(crate) struct FailureFolder {
    pub(crate) dir: PathBuf,
    manifest: Manifest,
}

impl FailureFolder {
    /// The folder of this scenario without its earlier failure, or a new one: `failure`, `failure-2` and so on.
    pub(super) fn claim(
        out: &Path,
        scenario: &Scenario,
        stem: &str,
        case: Option<&Path>,
        seed: u64,
    ) -> Result<Self, Error> {
        let dir = match existing(out, scenario, stem) {
            Some((dir, earlier)) => {
                earlier.clear(&dir).map_err(Error::io("replace", &dir)).map(|()| dir)?
            }
            None => create(&out.join(slug(&scenario.name)), stem)?,
        };
        let seen = |path: &str| seen_from(&dir.join(MANIFEST), path);
        let (scenario, case) = (seen(&scenario.shown), case.map(|it| seen(&it.to_string_lossy())));
        let manifest = Manifest { format: FORMAT, scenario, case, seed, entries: Vec::new() };
        manifest.write(&dir).inspect_err(|_| _ = fs::remove_dir(&dir))?;
        Ok(Self { dir, manifest })
    }

    /// Lets `write` fill it, and notes what that has added.
    pub(super) fn fill(
        mut self,
        write: impl FnOnce(&Path) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let before = names_in(&self.dir);
        let written = write(&self.dir);
        self.manifest.entries = names_in(&self.dir);
        self.manifest.entries.retain(|name| !before.contains(name));
        written.and(self.manifest.write(&self.dir))
    }
}

fn create(parent: &Path, stem: &str) -> Result<PathBuf, Error> {
    fs::create_dir_all(parent).map_err(Error::io("create", parent))?;
    let (mut dir, mut number) = (parent.join(stem), 1);
    while let Err(error) = fs::create_dir(&dir) {
        if error.kind() != io::ErrorKind::AlreadyExists {
            return Err(Error::io("create", dir)(error));
        }
        number += 1;
        dir = parent.join(format!("{stem}-{number}"));
    }
    Ok(dir)
}

/// Removes the failure of a scenario that passes now. Its kept case can show it again.
pub(super) fn remove(out: &Path, scenario: &Scenario) -> Result<(), Error> {
    remove_one(out, scenario, FAILURE)?;
    remove_one(out, scenario, INTERRUPTED)
}

/// Writes what the first of these points has left of a run that was cancelled. Returns a line that says so.
pub(crate) fn keep_cancelled<'a>(
    out: &Path,
    scenario: &Scenario,
    points: impl IntoIterator<Item = &'a Point>,
) -> Option<String> {
    let mut all = points.into_iter().filter_map(|point| point.simulation.programs());
    let (programs, (seed, time)) = all.find_map(|it| Some((it, it.cancelled()?)))?;
    let written = FailureFolder::claim(out, scenario, INTERRUPTED, None, seed).and_then(|folder| {
        let dir = folder.dir.clone();
        let export =
            |dir: &Path| programs.export(seed, dir).map(drop).map_err(Error::io("write", dir));
        folder.fill(export).map(|()| dir)
    });
    let run = format!("the run with seed {seed} was ended at {:.3} s", time.as_millis_f64() / 1e3);
    Some(match written {
        Ok(dir) => format!("{run}; its logs are in {}", dir.display()),
        Err(error) => format!("{run}, and its logs are lost: {error}"),
    })
}

fn remove_one(out: &Path, scenario: &Scenario, stem: &str) -> Result<(), Error> {
    let Some((dir, manifest)) = existing(out, scenario, stem) else { return Ok(()) };
    manifest.clear(&dir).map_err(Error::io("remove", &dir))?;
    // With a file of the user's, it stays the folder of this scenario.
    if names_in(&dir) == [MANIFEST] {
        return fs::remove_dir_all(&dir).map_err(Error::io("remove", &dir));
    }
    Manifest { case: None, entries: Vec::new(), ..manifest }.write(&dir)
}

/// The case and the seed of the last failed test in `out`, unless the file `other` is newer.
pub(crate) fn last(out: &Path, other: &Path) -> Option<(PathBuf, u64)> {
    let written = |file: &Path| fs::metadata(file).and_then(|it| it.modified()).ok();
    let mut failures = Vec::new();
    for parent in names_in(out).into_iter().map(|name| out.join(name)) {
        for dir in names_in(&parent).into_iter().map(|name| parent.join(name)) {
            if let Some(Manifest { case: Some(case), seed, .. }) = Manifest::read(&dir) {
                failures.push((written(&dir.join(MANIFEST)), dir.join(case), seed));
            }
        }
    }
    let (time, case, seed) = failures.into_iter().filter(|it| it.1.is_file()).max()?;
    let from_here = seen_from(Path::new(MANIFEST), &case.to_string_lossy());
    (time >= written(other)).then(|| (from_here.into(), seed))
}
