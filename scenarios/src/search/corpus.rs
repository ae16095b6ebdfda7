//! The folder in which a search saves its cases.

use std::path::{Path, PathBuf};
use std::{fs, io};

use super::origin::Origin;
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::text_file;
use crate::load::program::kept_in;
use crate::load::scenario::Scenario;

pub(crate) struct Corpus {
    folder: PathBuf,
    /// The name of the scenario, if the folder may have other files too.
    scenario: Option<String>,
    /// The scenario's own file, which may be a saved case itself.
    source: Option<PathBuf>,
}

/// A text as a part of the name of a file.
fn file_word(text: &str) -> String {
    let safe =
        |letter: char| if letter.is_ascii_alphanumeric() || letter == '_' { letter } else { '-' };
    clean(text).chars().take(60).map(safe).collect()
}

impl Corpus {
    /// In the folder `out`, or else beside the scenario.
    pub(crate) fn shared(scenario: &Scenario, out: Option<&Path>) -> Self {
        let file = Path::new(&scenario.shown);
        let beside = file.parent().filter(|_| file.is_file());
        Self {
            folder: out.or(beside).unwrap_or(Path::new("")).to_owned(),
            scenario: Some(clean(&scenario.name)),
            source: file.canonicalize().ok(),
        }
    }

    /// In a folder that has nothing else.
    pub(crate) fn exclusive(folder: &Path) -> Self {
        Self { folder: folder.to_owned(), scenario: None, source: None }
    }

    fn prefix(&self) -> String {
        self.scenario.as_ref().map(|name| file_word(name) + "-").unwrap_or_default()
    }

    /// The saved cases, with `a.toml` before `a-2.toml`.
    pub(super) fn cases(&self) -> Vec<(PathBuf, Origin)> {
        let entries =
            fs::read_dir(Path::new(".").join(&self.folder)).into_iter().flatten().flatten();
        let mut names = Vec::from_iter(entries.map(|entry| entry.file_name()));
        names.sort_by_key(|name| (name.len(), name.clone()));

        let mut cases = Vec::new();
        for name in names {
            let file = self.folder.join(&name);
            let is_scenario =
                file.extension().is_some_and(|ending| ending == "toml") && file.is_file();
            if !is_scenario || file.canonicalize().ok() == self.source {
                continue;
            }

            let origin = text_file::read(&file).ok().and_then(|text| Origin::read(&text));
            let is_own = match &origin {
                _ if self.scenario.is_none() => true,
                // The user may have renamed the scenario together with its cases.
                Some(origin) => {
                    origin.scenario == self.scenario
                        || name.to_string_lossy().starts_with(&self.prefix())
                            && !is_named_after(&name.to_string_lossy(), origin)
                }
                None => false,
            };
            if is_own {
                cases.push((file, origin.unwrap_or_default()));
            }
        }
        cases
    }

    /// Writes a case under a name that is free, also while other searches do the same.
    pub(super) fn add(&self, failure: &str, text: &str) -> Result<PathBuf, Error> {
        fs::create_dir_all(&self.folder).map_err(Error::io("write", &self.folder))?;

        let stem = self.prefix() + &file_word(failure);
        let mut file = self.folder.join(format!("{stem}.toml"));
        let mut copies = 1;
        while let Err(error) = fs::File::create_new(&file) {
            if error.kind() != io::ErrorKind::AlreadyExists {
                return Err(Error::io("write", &file)(error));
            }
            copies += 1;
            file = self.folder.join(format!("{stem}-{copies}.toml"));
        }

        if let Err(error) = Self::replace(&file, text) {
            // An empty file would be an invalid case of the next search.
            let _ = fs::remove_file(&file);
            return Err(error);
        }
        Ok(file)
    }

    pub(super) fn replace(file: &Path, text: &str) -> Result<(), Error> {
        text_file::store(file, kept_in(file, text))
    }
}

/// Whether a file still has the name of its scenario. Then `raft-kv-…` is no case of `raft`.
fn is_named_after(file: &str, origin: &Origin) -> bool {
    origin.scenario.as_ref().is_some_and(|scenario| file.starts_with(&(file_word(scenario) + "-")))
}
