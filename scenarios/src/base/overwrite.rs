//! The one rule for a file that a user names: Synod replaces only its own output of the same kind, or an empty file.
//!
//! Each kind has a mark in its content, so the rule holds for any name, and after a file was copied or committed. Not even
//! such a file is replaced by a command that has read it. Readers therefore [note](note_input) their files.

use std::collections::BTreeSet;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::digest::Digest;

use crate::base::diagnostic::quoted;
use crate::base::error::Error;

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

/// What a command writes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Output {
    /// What `--save` and `init` write, for people to keep and to edit. It is never replaced.
    Saved,
    /// The scenario of a failure.
    Case,
    Junit,
    Page,
    Picture,
    /// The steps of a run, in any format.
    Export,
    /// The record of a decision.
    Record,
    /// The table of a comparison.
    Comparison,
    ManualPage,
}

/// A mark is within so many bytes from the start.
const HEAD: u64 = 4096;

/// A larger file is no case, record or picture.
const LARGEST_WHOLE: u64 = 64 << 20;

/// How the last line of a [`sealed`] text begins.
const SEAL: &str = "<!-- Made with Synod ";

/// A text of a kind that people also edit, with a last line by which an edit shows.
pub(crate) fn sealed(text: &str) -> String {
    let text = format!("{}\n", text.trim_end());
    format!("{text}{SEAL}{:016x} -->\n", Digest::of(&text))
}

impl Output {
    /// Texts of which such a file has one near its start.
    const fn marks(self) -> &'static [&'static str] {
        match self {
            Self::Saved | Self::Case | Self::Record => &[],
            Self::Junit => &["<testsuites name=\"synod\""],
            Self::Page => &["--synod-ink:"],
            Self::Picture => &["tEXtSoftware\0Synod", "%Made with Synod\n"],
            Self::Export => &[
                "\"seed_text\":\"",
                "\"generator\":\"synod\"",
                ":generator \"synod\"",
                r"(?<host>\S+) (?<clock>\{[^}]*\}) (?<event>.*)",
            ],
            Self::Comparison => &["point,base,other,metric,stat,pairs,censored_base,"],
            Self::ManualPage => &["\n.TH "],
        }
    }

    /// Whether Synod has written this file, as an output of this kind.
    fn is_in(self, file: &Path) -> bool {
        let start = |bytes: u64| {
            let mut start = Vec::new();
            _ = fs::File::open(file).and_then(|file| file.take(bytes).read_to_end(&mut start));
            String::from_utf8_lossy(&start).into_owned()
        };
        let head = start(HEAD);
        let has_mark = self.marks().iter().any(|mark| head.contains(mark));
        match self {
            Self::Case => start(LARGEST_WHOLE).parse().is_ok_and(|root| is_case(&root)),
            Self::Picture | Self::Record if !has_mark => {
                let whole = start(LARGEST_WHOLE);
                whole.rsplit_once(SEAL).is_some_and(|(text, _)| sealed(text) == whole)
            }
            Self::ManualPage => has_mark && head.contains(crate::base::registry::program()),
            _ => has_mark,
        }
    }
}

fn is_case(root: &toml::Table) -> bool {
    let name = root.get("name").and_then(toml::Value::as_str).unwrap_or_default();
    let has = |key: &str| root.contains_key(key);
    has("format") && (name.ends_with("-shrunk") || has("order") || has("scenario"))
}

/// Whether a path leads to a device, or to a file that the shell has opened.
pub(super) fn is_stream(path: &Path) -> bool {
    ["/dev/stdout", "/dev/stderr", "/dev/fd", "/proc"].iter().any(|it| path.starts_with(it))
        || fs::metadata(path).is_ok_and(|it| !it.is_file())
}

/// Refuses a path that this output may not replace. A command that works for long calls this before it begins.
pub(crate) fn check(path: &Path, output: Output) -> Result<(), Error> {
    let is_empty = fs::metadata(path).is_ok_and(|it| it.len() == 0);
    if path.symlink_metadata().is_err() || is_empty || is_stream(path) {
        return Ok(());
    }
    let target = fs::canonicalize(path).unwrap_or_default();
    let is_input = inputs().as_ref().is_some_and(|inputs| inputs.contains(&target));

    let shown = quoted(&path.to_string_lossy());
    let reason = match output {
        _ if is_input => "is an input of this command",
        Output::Saved => "exists",
        _ if output.is_in(path) => return Ok(()),
        _ => "is no earlier output of this kind",
    };
    let mut next = "the same command with another name for its output".to_owned();
    if !is_input {
        next += &format!(", or move {shown} away");
    }
    Err(Error::usage(format!("{shown} {reason}, and is not overwritten"), next))
}
