//! The files that no output may replace: a server's configuration, the data of a stored sweep, and whatever the running
//! command has read.
//!
//! Readers [note](note_input) each file of the user, and `text_file::write` asks [`check`] before it replaces anything.
//! A new option that writes a file is therefore covered without code of its own.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::base::diagnostic::quoted;
use crate::base::error::Error;

/// The largest scenario file that is read, in bytes.
pub(crate) const LARGEST_SCENARIO: u64 = 8 << 20;

/// The canonical paths that the running command has read. It is `None` outside a command, because a program that uses
/// the library may well read a file and then save it again.
static INPUTS: Mutex<Option<BTreeSet<PathBuf>>> = Mutex::new(None);

fn inputs() -> MutexGuard<'static, Option<BTreeSet<PathBuf>>> {
    INPUTS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Records the inputs of one command, until it is dropped.
#[cfg(feature = "command-line")]
#[must_use]
pub(crate) struct CommandScope {
    is_outermost: bool,
}

#[cfg(feature = "command-line")]
impl CommandScope {
    pub(crate) fn begin() -> Self {
        let mut inputs = inputs();
        let is_outermost = inputs.is_none();
        inputs.get_or_insert_default();
        Self { is_outermost }
    }
}

#[cfg(feature = "command-line")]
impl Drop for CommandScope {
    fn drop(&mut self) {
        if self.is_outermost {
            *inputs() = None;
        }
    }
}

/// Notes that the running command reads this file.
pub(crate) fn note_input(path: &Path) {
    // The canonical path also covers `./a.csv` and links to the file.
    if let Some(inputs) = inputs().as_mut()
        && let Ok(path) = fs::canonicalize(path)
    {
        inputs.insert(path);
    }
}

/// Whether a file has the ending of a server's configuration, or of a template of one.
pub(crate) fn has_server_ending(path: &Path) -> bool {
    const ENDINGS: [&str; 10] =
        ["yml", "yaml", "properties", "conf", "env", "j2", "tpl", "tmpl", "template", "erb"];
    ENDINGS.iter().any(|known| path.extension().is_some_and(|it| it.eq_ignore_ascii_case(known)))
}

/// Whether a text is a scenario, which may have any ending.
pub(crate) fn is_scenario(text: &str) -> bool {
    text.parse::<toml::Table>()
        .is_ok_and(|root| root.contains_key("protocol") || root.contains_key("extends"))
}

/// Whether this file has the ending of a server's configuration, and is neither empty nor a scenario.
pub(crate) fn is_server_file(path: &Path) -> bool {
    if !has_server_ending(path) || !path.is_file() {
        return false;
    }

    let mut bytes = Vec::new();
    match fs::File::open(path).and_then(|file| file.take(LARGEST_SCENARIO).read_to_end(&mut bytes))
    {
        Ok(0) => false,
        Ok(_) => !is_scenario(&super::text_file::text(&bytes)),
        // A file that only its server may read can still be replaced through its folder.
        Err(_) => true,
    }
}

/// The tables of a sweep, whose rows depend on the seeds.
pub(crate) const TABLES: [&str; 11] = [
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

/// The other files in which a sweep keeps its runs, beside its scenarios and the folder of its parts.
const SWEEP_DATA: [&str; 5] =
    ["manifest.json", "capacity.csv", "points.csv", "quorums.csv", "timing.csv"];

/// Whether this file holds data of a stored sweep. Many commands read these, each in its own way, so they are known by
/// their place. The sweep itself writes them through `runs::results`, which does not ask here.
fn is_sweep_data(file: &Path) -> bool {
    let is_sweep = |folder: &Path| ["runs.csv", "parts"].iter().any(|it| folder.join(it).exists());
    let (Some(folder), Some(name)) = (file.parent(), file.file_name()) else { return false };

    if folder.ends_with("parts") {
        return folder.with_file_name("manifest.json").is_file();
    }
    let name = name.to_string_lossy();
    let is_scenario = name.starts_with("scenario") && name.ends_with(".toml");
    (is_scenario || TABLES.contains(&&*name) || SWEEP_DATA.contains(&&*name))
        && folder.join("manifest.json").is_file()
        && is_sweep(folder)
}

/// Refuses a path that no output may replace. A command that works for long calls this once its scenarios are loaded,
/// so that the refusal does not come after the work.
pub(crate) fn check(path: &Path) -> Result<(), Error> {
    let Ok(target) = fs::canonicalize(path) else { return Ok(()) };
    let is_input = inputs().as_ref().is_some_and(|inputs| inputs.contains(&target));

    let reason = if is_server_file(path) || is_server_file(&target) {
        "is a server's configuration"
    } else if is_input && target.is_file() {
        "is an input of this command"
    } else if is_sweep_data(&target) {
        "is part of a stored sweep"
    } else {
        return Ok(());
    };
    let message = format!("{} {reason}, and is not overwritten", quoted(&path.to_string_lossy()));
    Err(Error::usage(message, "the same command with another name for its output"))
}
