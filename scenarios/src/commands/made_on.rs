//! What the runs of real programs depend on beside their scenario and seed, and whether that has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use records::secrets::{self};
use serde::{Deserialize, Serialize};
use serde_json::json;
use sim_core::digest::Digest;
use sim_core::machine::Programs;

use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::load::point::Point;
use crate::load::program::PROGRAM;
use crate::runs::results::Folder;
use crate::runs::shard::Shard;

/// How the files begin that say on what the runs of a shard were made.
const PREFIX: &str = "made-on-";

/// In place of the digest of a file that a program has looked for in vain.
const ABSENT: &str = "absent";

/// A message names so many files.
const MOST_NAMED: usize = 10;

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct MadeOn {
    kernel: String,
    processor: String,
    /// The digests of the real files and folders that the runs have read or looked for.
    files: BTreeMap<String, String>,
}

fn name_of(shard: Shard) -> String {
    format!("{PREFIX}{}.json", shard.stem())
}

fn read(file: &Path) -> Option<MadeOn> {
    serde_json::from_str(&fs::read_to_string(file).ok()?).ok()
}

/// The files of all shards in these folders.
fn files_in(folders: &[PathBuf]) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    for entry in folders.iter().filter_map(|folder| fs::read_dir(folder).ok()).flatten().flatten() {
        files.extend(entry.file_name().to_string_lossy().starts_with(PREFIX).then(|| entry.path()));
    }
    files
}

fn programs_of(points: &[Point]) -> Vec<&dyn Programs> {
    points.iter().filter_map(|point| point.simulation.programs()).collect()
}

/// The digest of a real file. Scenarios in several folders each have their own under a relative name, and all count.
fn digest(all: &[&dyn Programs], name: &str) -> String {
    let places = if Path::new(name).is_absolute() { &all[..1] } else { all };
    let digests =
        BTreeSet::from_iter(places.iter().map(|it| it.digest(name).unwrap_or(ABSENT.to_owned())));
    Vec::from_iter(digests).join(" ")
}

/// The record of a shard that is making runs.
pub(super) struct Record<'a> {
    programs: Vec<&'a dyn Programs>,
    folder: &'a Folder,
    name: String,
    made_on: MadeOn,
}

impl<'a> Record<'a> {
    pub(super) fn open(points: &'a [Point], folder: &'a Folder, shard: Shard) -> Self {
        let name = name_of(shard);
        let made_on = read(&folder.dir().join(&name)).unwrap_or_default();
        Self { programs: programs_of(points), folder, name, made_on }
    }

    /// Adds the files that the runs have read since. A file keeps its first digest, so a change during a sweep shows too.
    pub(super) fn update(&mut self) -> Result<(), Error> {
        let MadeOn { kernel, processor, files } = &mut self.made_on;
        let known = files.len();
        for name in self.programs.iter().flat_map(|programs| programs.files_read()) {
            // A name with a secret in it cannot be found again, and so counts as changed.
            files.entry(secrets::masked(&name)).or_insert_with(|| digest(&self.programs, &name));
        }
        if files.len() == known {
            return Ok(());
        }

        let processors = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
        let model = processors
            .lines()
            .find_map(|line| Some(line.strip_prefix("model name")?.split_once(':')?.1));
        model.unwrap_or_default().trim().clone_into(processor);
        fs::read_to_string("/proc/sys/kernel/osrelease")
            .unwrap_or_default()
            .trim()
            .clone_into(kernel);
        self.folder.write(&self.name, format!("{:#}\n", json!(self.made_on)).as_bytes())
    }
}

/// Gives a merged folder the records of its shards.
pub(super) fn copy(shards: &[PathBuf], to: &Folder) -> Result<(), Error> {
    for file in files_in(shards) {
        let bytes = fs::read(&file).map_err(Error::io("read", &file))?;
        let is_there = |own: &PathBuf| fs::read(own).is_ok_and(|own| own == bytes);
        if !files_in(&[to.dir().to_owned()]).iter().any(is_there) {
            to.write(&format!("{PREFIX}merged-{:016x}.json", Digest::of(&bytes)), &bytes)?;
        }
    }
    Ok(())
}

/// Why the stored runs of these points, or of a shard of them, were made from other files than they would read today.
pub(super) fn changed(points: &[Point], dir: &Path, shard: Option<Shard>) -> Option<String> {
    let all = Some(programs_of(points)).filter(|all| !all.is_empty())?;
    let files = match shard.map(|shard| dir.join(name_of(shard))).filter(|own| own.exists()) {
        Some(own) => [own].into(),
        None => files_in(&[dir.to_owned()]),
    };
    let records = Vec::from_iter(files.iter().filter_map(|file| read(file)));
    if records.is_empty() {
        return Some("the stored runs do not say which files they read".to_owned());
    }

    let mut today = BTreeMap::new();
    for name in records.iter().flat_map(|record| record.files.keys()) {
        today.entry(name.clone()).or_insert_with(|| digest(&all, name));
    }
    let names = records.iter().find_map(|record| changed_files(&record.files, &today))?;
    Some(format!("these real files have changed since the stored runs read them: {names}"))
}

/// The same as a line about one run.
pub(super) fn changed_for(point: &Point, dir: &Path) -> Option<String> {
    changed(std::slice::from_ref(point), dir, None).map(|reason| format!("note: {reason}"))
}

/// Why nobody can know whether stored runs of these points had today's inputs.
pub(super) fn unknown(points: &[Point]) -> Option<String> {
    let reason = if points.iter().any(|point| point.entry.name == PROGRAM) {
        "Synod does not see which files this program reads"
    } else if points.iter().any(crate::load::permit::has_secret) {
        "the secrets of the stored runs were not stored"
    } else {
        return None;
    };
    Some(format!("{reason}, so only --resume reuses runs"))
}

/// The names that two sets of digests both have, with different digests.
pub(super) fn changed_files(
    one: &BTreeMap<String, String>,
    other: &BTreeMap<String, String>,
) -> Option<String> {
    let differs =
        |(name, digest): &(&String, &String)| other.get(*name).is_some_and(|it| it != *digest);
    let mut names = Vec::from_iter(one.iter().filter(differs).map(|(name, _)| clean(name)));
    if names.len() > MOST_NAMED {
        let more = names.split_off(MOST_NAMED).len();
        names.push(format!("and {more} more"));
    }
    (!names.is_empty()).then(|| names.join(", "))
}

/// Returns a line for each shard that was made on another kind of machine than an earlier one.
///
/// # Errors
/// When two shards have read different files under one name. Their runs are then those of two systems.
pub(super) fn differences(folders: &[PathBuf]) -> Result<Vec<String>, Error> {
    let files = files_in(folders);
    let mut shards = Vec::from_iter(files.iter().filter_map(|file| Some((file, read(file)?))));
    // The listing of a working directory differs by the folders of the shards themselves, and the loader's cache by
    // whatever else is installed. The libraries that it leads to are compared.
    let counts = |name: &String| !name.ends_with("/.") && !name.ends_with("/ld.so.cache");
    shards.iter_mut().for_each(|(_, shard)| shard.files.retain(|name, _| counts(name)));

    let mut lines = Vec::new();
    for (place, (file, own)) in shards.iter().enumerate() {
        let mut line = None;
        for (earlier_file, earlier) in &shards[..place] {
            let both = format!("the shards of {} and {}", earlier_file.display(), file.display());
            if let Some(names) = changed_files(&own.files, &earlier.files) {
                return Err(Error::usage(
                    format!(
                        "{both} have not tested the same system, since these real files differ: {names}"
                    ),
                    "the command of one of these shards again, with the files of the other; then merge",
                ));
            }

            let unlike = |what: &str, own: &String, other: &String| {
                (own != other).then(|| format!("the {what} ({} and {})", clean(other), clean(own)))
            };
            let parts = [
                unlike("kernel", &own.kernel, &earlier.kernel),
                unlike("processor", &own.processor, &earlier.processor),
            ];
            let parts = Vec::from_iter(parts.into_iter().flatten()).join("; ");
            if line.is_none() && !parts.is_empty() {
                line = Some(format!(
                    "{both} differ in {parts}. A run of one may not repeat on the other"
                ));
            }
        }
        lines.extend(line);
    }
    Ok(lines)
}
