//! The real files and folders that nodes have read. A run repeats only as long as these stay the same.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, Metadata};
use std::hash::Hasher as _;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use sim_core::digest::Digest;

use crate::System;

/// A message names so many files.
const MOST_NAMED: usize = 20;

/// Follows the name of a folder, for the names in it.
const LISTING: &str = "/.";

const CHUNK_BYTES: u64 = 1 << 20;

#[derive(Clone)]
struct Read {
    /// Differs once it has changed, and is cheap to get.
    stamp: u64,
    /// Whether it belongs to the system or to the runtime of a program.
    is_installed: bool,
    is_folder: bool,
}

/// By their names on the disk of a node. A map of paths would compare their components, which takes much longer.
#[derive(Default)]
pub(crate) struct RealFiles {
    read: BTreeMap<std::ffi::OsString, Read>,
    /// The paths of which a program has asked whether they exist, or how large they are.
    looked_up: BTreeSet<std::ffi::OsString>,
    changed: BTreeSet<PathBuf>,
}

impl RealFiles {
    pub(crate) fn note_file(&mut self, key: &Path, metadata: &Metadata, is_installed: bool) {
        let stamp = Digest::of(&(metadata.len(), metadata.modified().ok()));
        self.note(key, Read { stamp, is_installed, is_folder: false });
    }

    pub(crate) fn note_folder(&mut self, key: &Path, names: &impl std::hash::Hash) {
        self.note(key, Read { stamp: Digest::of(names), is_installed: true, is_folder: true });
    }

    pub(crate) fn note_look(&mut self, key: &Path) {
        if !self.looked_up.contains(key.as_os_str()) {
            self.looked_up.insert(key.into());
        }
    }

    /// Adds what was read before a run began.
    pub(crate) fn extend(&mut self, earlier: &Self) {
        self.read.extend(earlier.read.clone());
        self.looked_up.extend(earlier.looked_up.iter().cloned());
    }

    fn note(&mut self, key: &Path, read: Read) {
        let stamp = read.stamp;
        if self.read.entry(key.into()).or_insert(read).stamp != stamp {
            self.changed.insert(Path::new(".").join(key));
        }
    }

    fn files(&self) -> impl Iterator<Item = (&Path, &Read)> {
        let files = self.read.iter().filter(|(_, read)| !read.is_folder);
        files.map(|(key, read)| (Path::new(key), read))
    }

    pub(crate) fn names(&self) -> BTreeSet<String> {
        self.files().filter_map(|(key, _)| Some(key.to_str()?.to_owned())).collect()
    }

    /// All on which a run depends: the files, the paths that were looked up, and with [`LISTING`] each listed folder.
    pub(crate) fn inputs(&self) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        for (key, read) in &self.read {
            let name = key.to_string_lossy();
            names.insert(match (read.is_folder, key.is_empty()) {
                (true, true) => format!(".{LISTING}"),
                (true, false) => format!("{name}{LISTING}"),
                (false, _) => name.into_owned(),
            });
        }
        names.extend(self.looked_up.iter().map(|key| key.to_string_lossy().into_owned()));
        names
    }

    /// What may explain a result.
    pub(crate) fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if let Some(list) = list(self.files().filter(|it| !it.1.is_installed).map(|it| it.0)) {
            notes.push(format!("the nodes read these real files: {list}"));
        }
        if let Some(list) = list(self.changed.iter().map(PathBuf::as_path)) {
            notes.push(format!("these real files or folders changed during the test: {list}"));
        }
        notes
    }
}

fn list<'a>(paths: impl Iterator<Item = &'a Path>) -> Option<String> {
    let mut names = Vec::from_iter(paths.map(|path| path.display().to_string()));
    if names.len() > MOST_NAMED {
        let more = names.split_off(MOST_NAMED).len();
        names.push(format!("and {more} more"));
    }
    (!names.is_empty()).then(|| names.join(", "))
}

/// It only has to tell versions apart, and no attacker chooses them.
pub(crate) fn digest(path: &Path) -> io::Result<String> {
    let (mut file, mut digest, mut chunk) = (File::open(path)?, Digest::default(), Vec::new());
    while file.by_ref().take(CHUNK_BYTES).read_to_end(&mut chunk)? > 0 {
        digest.write(&chunk);
        chunk.clear();
    }
    Ok(format!("{:016x}", digest.finish()))
}

/// That of one of the [inputs](RealFiles::inputs) of programs that run in this folder. `None` if it is not there.
pub(crate) fn digest_of_input(folder: &Path, name: &str) -> Option<String> {
    let path = folder.join(name);
    if name.ends_with(LISTING) {
        let names = BTreeSet::from_iter(path.read_dir().ok()?.flatten().map(|it| it.file_name()));
        return Some(format!("{:016x}", Digest::of(&names)));
    }
    // To read a device or a pipe could take for ever.
    if path.metadata().ok()?.is_file() { digest(&path).ok() } else { Some("exists".to_owned()) }
}

/// Those of all files that the current search has read.
pub fn digests() -> BTreeMap<String, String> {
    let mut digests = BTreeMap::new();
    for (key, _) in System::current().seen().real_files.files() {
        if let (Some(name), Ok(digest)) = (key.to_str(), digest(key)) {
            digests.insert(name.to_owned(), digest);
        }
    }
    digests
}

/// A note on the files that differ from what a saved case has recorded.
pub fn changes_since(case: &Path, digests: &BTreeMap<String, String>) -> Option<String> {
    let has_changed = |path: &Path, then: &String| digest(path).ok().as_ref() != Some(then);
    let paths = digests.iter().map(|(name, then)| (Path::new(name), then));
    let list = list(paths.filter(|(path, then)| has_changed(path, then)).map(|it| it.0))?;
    Some(format!("these real files have changed since {} was saved: {list}", case.display()))
}
