//! The cases that a search keeps in a folder.

use std::fs;
use std::path::{Path, PathBuf};

use records::guard::guarded;
use sim_core::outcome::Verdict;

use super::changes;
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::debug::shrink::Failure;
use crate::load::identity::identity;
use crate::load::label::protocol_name;
use crate::load::point::{self, Edit, Point};
use crate::load::scenario::{self, Overrides, Scenario};

/// A kept case that still fails.
pub(crate) struct Kept {
    pub(crate) file: PathBuf,
    pub(crate) reason: String,
    pub(crate) verdict: Verdict,
    /// Whether its file says `known`.
    pub(crate) is_known: bool,
}

/// A kept case with the current settings of its scenario.
pub(crate) struct Opened {
    pub(crate) text: String,
    /// As its file has it.
    pub(crate) scenario: Scenario,
    pub(crate) point: Point,
    /// The settings that have changed since, as words.
    changed: String,
}

/// The kept cases of one scenario.
pub(crate) struct Shelf<'a> {
    folder: PathBuf,
    /// How their names begin.
    stem: String,
    points: &'a [Point],
}

/// A text as a part of the name of a file.
fn plain(text: &str) -> String {
    clean(text)
        .chars()
        .take(60)
        .map(|it| if it.is_ascii_alphanumeric() || it == '_' { it } else { '-' })
        .collect()
}

impl<'a> Shelf<'a> {
    /// In the folder `out`, or else beside the scenario.
    pub(crate) fn new(scenario: &'a Scenario, out: Option<&Path>) -> Self {
        let file = Path::new(&scenario.shown);
        let folder =
            out.or_else(|| file.parent().filter(|_| file.is_file())).unwrap_or(Path::new(""));

        Self {
            folder: folder.to_owned(),
            stem: plain(&scenario.name) + "-",
            points: &scenario.points,
        }
    }

    /// In a folder that has no other cases.
    pub(crate) fn own(scenario: &'a Scenario, folder: &Path) -> Self {
        Self { stem: String::new(), ..Self::new(scenario, Some(folder)) }
    }

    pub(crate) fn files(&self) -> Vec<PathBuf> {
        let entries =
            fs::read_dir(Path::new(".").join(&self.folder)).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.retain(|name| {
            name.starts_with(&self.stem)
                && Path::new(name).extension().is_some_and(|it| it == "toml")
        });
        names.sort_by_key(|name| (name.len(), name.clone()));
        names.iter().map(|name| self.folder.join(name)).collect()
    }

    /// Whether a file was kept for this failure.
    pub(crate) fn is_named(&self, file: &Path, reason: &str) -> bool {
        file.file_name().is_some_and(|name| {
            name.to_string_lossy().starts_with(&format!("{}{}", self.stem, plain(reason)))
        })
    }

    /// The first case of each failure, among those that fail in this build and with the current settings; and notes on
    /// the others.
    pub(crate) fn replay(&self) -> (Vec<Kept>, Vec<String>) {
        let (mut all, mut notes) = (Vec::<Kept>::new(), Vec::new());
        for kept in self.files().into_iter().filter_map(|file| self.read(file, &mut notes)) {
            match all.iter_mut().find(|known| known.reason == kept.reason) {
                Some(known) if known.is_known && !kept.is_known => *known = kept,
                Some(_) => {}
                None => all.push(kept),
            }
        }
        (all, notes)
    }

    /// The error says why it cannot be run.
    pub(crate) fn open(&self, file: &Path) -> Result<Opened, String> {
        let text = crate::base::text_file::read(file).map_err(|error| error.to_string())?;
        let loaded =
            scenario::load(&[file.to_string_lossy().into_owned()], &Overrides::default(), false);
        let mut scenario = loaded.map_err(|error| error.to_string())?.0.remove(0);
        let kept = scenario.points.drain(..).next().ok_or("it has no point")?;
        // Of several configurations, it stands for the nearest.
        // A case that 0.1.6 kept does not name its preset.
        let is_own = |point: &&Point| {
            protocol_name(point) == protocol_name(&kept)
                && (kept.derived.system.is_none() || identity(point) == identity(&kept))
        };
        let own = self.points.iter().filter(is_own);
        let edits = own.map(|current| changes::since(&text, &kept, current)).min_by_key(Vec::len);
        let edits = edits.ok_or_else(|| format!("it is a case of {}", identity(&kept)))?;
        let word = |(path, value): &Edit| {
            format!(
                "{path}={}",
                value.as_ref().map_or("none".to_owned(), |it| point::text(&point::plain(it)))
            )
        };
        let changed = clean(&Vec::from_iter(edits.iter().map(word)).join(" "));
        let mut document = point::settings(&kept.resolved());
        let point = point::apply(&edits, &mut document)
            .ok()
            .and_then(|()| point::build("", document, Vec::new()).ok());
        let point = point
            .or(edits.is_empty().then_some(kept))
            .ok_or_else(|| format!("it is invalid with {changed}"))?;
        Ok(Opened { text, scenario, point, changed })
    }

    fn read(&self, file: PathBuf, notes: &mut Vec<String>) -> Option<Kept> {
        // Another scenario may begin with the same word, and is not run.
        crate::base::text_file::read(&file).ok().filter(|text| text.contains("# Shrunk from "))?;
        let shown = file.display();
        let note = |reason: String| {
            notes.push(format!(
                "{shown} was not run: {}.",
                reason.lines().next().unwrap_or_default()
            ));
        };
        let Opened { scenario, point, changed: words, .. } = self.open(&file).map_err(note).ok()?;
        let mut idle = 0;
        for place in 0..scenario.seeds.len() {
            let outcome = guarded(point.simulation.as_ref(), scenario.seeds.get(place));
            if let Some(Failure { verdict, reason, .. }) = Failure::of(&outcome)
                && self.is_named(&file, &reason)
            {
                return Some(Kept { file, reason, verdict, is_known: scenario.known.is_some() });
            }
            if place == 0 {
                idle = outcome.strikes.iter().filter(|it| it.changed == 0).count();
            }
        }
        if !words.is_empty() {
            notes.push(format!("{shown} no longer fails with {words}. Write that into the file, which runs its own settings under `test`."));
        }
        if idle > 0 {
            notes.push(format!("In {shown}, {idle} of the faults had no effect."));
        }
        None
    }

    /// Writes a case under a name that is free.
    pub(crate) fn add(&self, reason: &str, text: &str) -> Result<PathBuf, Error> {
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
                    let written = fs::write(&name, crate::load::program::kept_in(&name, text));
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
