//! What the commands do for a file of machines: check that its programs can run, and record on what they ran.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::base::diagnostic::{clean, quoted};
use crate::base::error::Error;
use crate::debug::policy::Policy;
use crate::load::point::Point;
use crate::runs::results::Folder;
use crate::runs::shard::Shard;

/// How the files begin that say on what the runs of a shard were made.
const PREFIX: &str = "made-on-";

/// A message names so many files.
const MOST_NAMED: usize = 10;

/// Lets this command execute the programs of these points. No other does.
pub(super) fn admit<'a>(points: impl IntoIterator<Item = &'a Point>) -> Result<(), Error> {
    for point in points {
        let Some(programs) = point.simulation.programs() else { continue };
        let faults = &point.simulation.setup().faults;
        let checked =
            faults.iter().try_for_each(|spec| Policy::of(point.entry).check(&spec.fault, point));
        checked
            .map_err(|reason| point.names().shown(&reason))
            .and_then(|()| programs.admit())
            .map_err(|reason| {
                Error::Invalid(format!("error: {}: {reason}", clean(&point.scenario)))
            })?;
    }
    Ok(())
}

/// For the commands that need to see inside the nodes, or need many thousands of runs.
pub(super) fn refuse(command: &str, points: &[Point], file: &str) -> Result<(), Error> {
    if points.iter().all(|point| point.simulation.programs().is_none()) {
        return Ok(());
    }
    let message =
        format!("`{command}` does not take real programs; `test` searches them for violations");
    Err(Error::usage(message, format!("synod test {} --seeds 0..1000", quoted(file))))
}

/// What a run of real programs depends on, beside its scenario and its seed.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct MadeOn {
    kernel: String,
    processor: String,
    /// The digests of the real files that the runs have read.
    files: BTreeMap<String, String>,
}

/// Records that for the runs which this process has added to a folder.
pub(super) fn record(points: &[Point], folder: &Folder, shard: Shard) -> Result<(), Error> {
    let name = format!("{PREFIX}{}.json", shard.stem());
    let mut made_on = read(&folder.dir().join(&name)).unwrap_or_default();
    let mut has_run = false;
    for programs in points.iter().filter_map(|point| point.simulation.programs()) {
        for file in programs.files_read() {
            has_run = true;
            made_on.files.extend(programs.digest(&file).map(|digest| (file, digest)));
        }
    }
    if !has_run {
        return Ok(());
    }

    let processors = fs::read_to_string("/proc/cpuinfo").unwrap_or_default();
    let model = processors
        .lines()
        .find_map(|line| Some(line.strip_prefix("model name")?.split_once(':')?.1));
    model.unwrap_or_default().trim().clone_into(&mut made_on.processor);
    fs::read_to_string("/proc/sys/kernel/osrelease")
        .unwrap_or_default()
        .trim()
        .clone_into(&mut made_on.kernel);
    folder.write(&name, format!("{:#}\n", json!(made_on)).as_bytes())
}

fn read(file: &Path) -> Option<MadeOn> {
    serde_json::from_str(&fs::read_to_string(file).ok()?).ok()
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

/// A line for each shard that was made on something else than an earlier one.
pub(super) fn differences(folders: &[PathBuf]) -> Vec<String> {
    let mut files = BTreeSet::new();
    for entry in folders.iter().filter_map(|folder| fs::read_dir(folder).ok()).flatten().flatten() {
        files.extend(entry.file_name().to_string_lossy().starts_with(PREFIX).then(|| entry.path()));
    }
    let shards = Vec::from_iter(files.iter().filter_map(|file| Some((file, read(file)?))));

    let mut lines = Vec::new();
    for (place, (file, own)) in shards.iter().enumerate() {
        lines.extend(shards[..place].iter().find_map(|(earlier_file, earlier)| {
            let unlike = |what: &str, own: &String, other: &String| {
                (own != other).then(|| format!("the {what} ({} and {})", clean(other), clean(own)))
            };
            let parts = [
                unlike("kernel", &own.kernel, &earlier.kernel),
                unlike("processor", &own.processor, &earlier.processor),
                changed_files(&own.files, &earlier.files).map(|names| format!("the files {names}")),
            ];
            let parts = Vec::from_iter(parts.into_iter().flatten()).join("; ");
            let [one, other] = [earlier_file, file].map(|it| it.display());
            (!parts.is_empty()).then(|| format!("the shards of {one} and {other} differ in {parts}. Their runs may not be comparable"))
        }));
    }
    lines
}
