//! The cases that `synod fuzz` keeps in a folder.

use std::fs;
use std::path::{Path, PathBuf};

use sim_core::outcome::Verdict;

use crate::diagnostic::clean;
use crate::error::Error;
use crate::guard::guarded;
use crate::scenario::{self, Overrides, Scenario};
use crate::shrink::Failure;

/// A kept case that still fails.
pub(super) struct Kept {
    pub(super) file: PathBuf,
    pub(super) reason: String,
    pub(super) verdict: Verdict,
    /// Whether its file says `known`.
    pub(super) is_known: bool,
}

/// The kept cases of one scenario.
pub(super) struct Shelf {
    folder: PathBuf,
    /// How their names begin.
    stem: String,
    /// The protocols and planted bugs that the scenario runs.
    protocols: Vec<String>,
}

/// A text as a part of the name of a file.
fn plain(text: &str) -> String {
    clean(text)
        .chars()
        .take(60)
        .map(|it| if it.is_ascii_alphanumeric() || it == '_' { it } else { '-' })
        .collect()
}

impl Shelf {
    /// In the folder `out`, or else beside the scenario.
    pub(super) fn new(scenario: &Scenario, out: Option<&Path>) -> Self {
        let file = Path::new(&scenario.shown);
        let folder =
            out.or_else(|| file.parent().filter(|_| file.is_file())).unwrap_or(Path::new(""));
        let protocols = scenario.points.iter().map(crate::label::protocol_name).collect();
        Self { folder: folder.to_owned(), stem: plain(&scenario.name) + "-", protocols }
    }

    /// The first case of each failure, among those that fail in this build.
    pub(super) fn failing(&self) -> Vec<Kept> {
        let entries =
            fs::read_dir(Path::new(".").join(&self.folder)).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.retain(|name| {
            name.starts_with(&self.stem)
                && Path::new(name).extension().is_some_and(|it| it == "toml")
        });
        names.sort_by_key(|name| (name.len(), name.clone()));
        let mut all: Vec<Kept> = Vec::new();
        for kept in names.iter().filter_map(|name| self.read(name)) {
            match all.iter_mut().find(|known| known.reason == kept.reason) {
                Some(known) if known.is_known && !kept.is_known => *known = kept,
                Some(_) => {}
                None => all.push(kept),
            }
        }
        all
    }

    fn read(&self, name: &str) -> Option<Kept> {
        let file = self.folder.join(name);
        // Another scenario may begin with the same word, and is not run.
        crate::text_file::read(&file).ok().filter(|text| text.contains("# Shrunk from "))?;
        let scenario =
            scenario::load(&[file.to_string_lossy().into_owned()], &Overrides::default(), false)
                .ok()?
                .0
                .pop()?;
        let point = scenario
            .points
            .first()
            .filter(|it| self.protocols.contains(&crate::label::protocol_name(it)))?;
        let Failure { verdict, reason, .. } =
            Failure::of(&guarded(point.simulation.as_ref(), scenario.seeds.get(0)))?;
        let is_named_so = name[self.stem.len()..].starts_with(&plain(&reason));
        is_named_so.then_some(Kept { file, reason, verdict, is_known: scenario.known.is_some() })
    }

    /// Writes a case under a name that is free.
    pub(super) fn add(&self, reason: &str, text: &str) -> Result<PathBuf, Error> {
        let refused = |path: &Path, error: std::io::Error| Error::io("write", path)(error);
        fs::create_dir_all(&self.folder).map_err(|error| refused(&self.folder, error))?;
        let stem = format!("{}{}", self.stem, plain(reason));
        for copy in 1.. {
            let name = self.folder.join(if copy == 1 {
                format!("{stem}.toml")
            } else {
                format!("{stem}-{copy}.toml")
            });
            match fs::File::create_new(&name) {
                Ok(_) => {
                    let written = fs::write(&name, crate::program::kept_in(&name, text));
                    written
                        .inspect_err(|_| _ = fs::remove_file(&name))
                        .map_err(|error| refused(&name, error))?;
                    return Ok(name);
                }
                Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(refused(&name, error)),
            }
        }
        Err(Error::Internal("no name is free".into()))
    }
}
