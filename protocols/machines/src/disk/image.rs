//! Names and files at one moment, and the changes that lead from one moment to the next.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::contents::Contents;

pub(crate) type Inode = u64;

/// All directories share one inode, as they share the journal of a file system.
pub(crate) const DIRECTORY: Inode = 0;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Change {
    Create(PathBuf, Inode),
    /// Without a new name it is a removal.
    Rename(PathBuf, Option<PathBuf>),
    Write(Inode, u64, Arc<[u8]>),
    Resize(Inode, u64),
    /// Of a file and of all names.
    Sync(Inode),
    SyncFile(Inode),
    /// Of some bytes of the file that was opened at this path.
    SyncBytes(Inode, PathBuf, Range<u64>),
    /// Of one name, and of those above it.
    SyncName(PathBuf),
    SyncDirectory(PathBuf),
    /// The next rename lets this file replace another.
    Replace(Inode),
    /// Linux syncs all changes before this place in the log, because of their age.
    WriteBack(usize),
    /// A real file or directory is replaced by a copy, which is as durable as it was.
    Adopt(PathBuf, Inode, Arc<[u8]>),
}

impl Change {
    /// The file whose bytes it changes.
    pub(super) const fn file(&self) -> Option<Inode> {
        match self {
            Self::Write(inode, ..) | Self::Resize(inode, _) | Self::Adopt(_, inode, _) => {
                Some(*inode)
            }
            _ => None,
        }
    }

    /// Whether it is one of the syncs that a log can have.
    pub(super) const fn is_sync(&self) -> bool {
        matches!(
            self,
            Self::Sync(_) | Self::SyncBytes(..) | Self::SyncDirectory(_) | Self::WriteBack(_)
        )
    }

    pub(super) fn apply_to(&self, file: &mut Contents) {
        match self {
            Self::Write(_, start, bytes) => file.write(*start, bytes),
            Self::Resize(_, length) => file.resize(*length),
            Self::Adopt(_, _, bytes) => file.write(0, bytes),
            _ => unreachable!("only these have a file"),
        }
    }

    pub(super) fn paths(&self) -> Vec<&PathBuf> {
        match self {
            Self::Create(path, _) | Self::Rename(path, None) => vec![path],
            Self::Rename(from, Some(to)) => vec![from, to],
            _ => Vec::new(),
        }
    }
}

/// The same as `Path::starts_with` for the normalised names of a disk, whose bytes can be compared without parsing them.
pub(crate) fn is_within(path: &Path, above: &Path) -> bool {
    let [path, above] = [path, above].map(|it| it.as_os_str().as_encoded_bytes());
    match (path.strip_prefix(above), above) {
        (None, _) => false,
        (Some(rest), b"") => !rest.starts_with(b"/"),
        (Some(rest), _) => {
            above == b"/" || rest.first().is_none_or(|byte| std::path::is_separator((*byte).into()))
        }
    }
}

#[derive(Clone, Default)]
pub(crate) struct Image {
    pub(super) names: BTreeMap<PathBuf, Inode>,
    pub(super) files: BTreeMap<Inode, Contents>,
    links: BTreeMap<Inode, u32>,
    pub(super) last_inode: Inode,
    /// The real paths that it has adopted. None is below another, so the one above a path sorts right before that.
    hidden: BTreeSet<PathBuf>,
}

impl Image {
    pub(super) fn apply(&mut self, change: &Change) {
        if let Some(inode) = change.file() {
            change.apply_to(self.files.entry(inode).or_default());
        }
        match change {
            Change::Adopt(path, inode, _) => {
                if !self.hides(path) {
                    let later = self.hidden.range::<Path, _>((Included(&**path), Unbounded));
                    for below in Vec::from_iter(later.take_while(|it| is_within(it, path)).cloned())
                    {
                        self.hidden.remove(&below);
                    }
                    self.hidden.insert(path.clone());
                }
                self.link(path.clone(), *inode);
            }
            Change::Create(path, inode) => self.link(path.clone(), *inode),
            Change::Rename(from, to) => {
                let within = self
                    .names
                    .range(from.clone()..)
                    .map_while(|(name, _)| name.strip_prefix(from).ok());
                for rest in Vec::from_iter(within.map(Path::to_owned)) {
                    if let (Some(inode), Some(to)) = (self.unlink(&from.join(&rest)), to) {
                        self.link(to.iter().chain(&rest).collect(), inode);
                    }
                }
            }
            _ => {}
        }
    }

    fn link(&mut self, path: PathBuf, inode: Inode) {
        self.unlink(&path);
        self.names.insert(path, inode);
        *self.links.entry(inode).or_default() += 1;
    }

    fn unlink(&mut self, path: &Path) -> Option<Inode> {
        let inode = self.names.remove(path)?;
        let links = self.links.get_mut(&inode)?;
        *links -= 1;
        if *links == 0 {
            self.links.remove(&inode);
        }
        Some(inode)
    }

    pub(crate) fn links(&self, inode: Inode) -> u32 {
        self.links.get(&inode).copied().unwrap_or(0)
    }

    pub(crate) fn all_names(&self) -> impl Iterator<Item = (&Path, Inode)> {
        self.names.iter().map(|(name, inode)| (name.as_path(), *inode))
    }

    /// The first of the names of a file.
    pub(crate) fn path_of(&self, inode: Inode) -> Option<&PathBuf> {
        self.names.iter().find(|it| *it.1 == inode).map(|(path, _)| path)
    }

    pub(crate) fn hides(&self, path: &Path) -> bool {
        let before = self.hidden.range::<Path, _>((Unbounded, Included(path))).next_back();
        before.is_some_and(|above| is_within(path, above))
    }

    /// Whether a file stands where the path needs a directory. No name is below a file, so that one sorts right before it.
    pub(crate) fn is_below_file(&self, path: &Path) -> bool {
        let before = self.names.range::<Path, _>((Unbounded, Excluded(path))).next_back();
        before.is_some_and(|(above, inode)| *inode != DIRECTORY && is_within(path, above))
    }

    /// The same as [`find`](Self::find), without the cost of a message.
    pub(crate) fn get(&self, path: &Path) -> Option<Inode> {
        match self.names.range::<Path, _>((Included(path), Unbounded)).next() {
            _ if path.as_os_str().is_empty() => Some(DIRECTORY),
            Some((name, inode)) if name.as_os_str() == path.as_os_str() => Some(*inode),
            Some((name, _)) if is_within(name, path) => Some(DIRECTORY),
            _ => None,
        }
    }

    pub(crate) fn find(&self, path: &Path) -> io::Result<Inode> {
        self.get(path).ok_or_else(|| {
            io::Error::new(ErrorKind::NotFound, format!("/{} does not exist", path.display()))
        })
    }

    pub(crate) fn list(&self, path: &Path) -> io::Result<BTreeSet<OsString>> {
        if self.find(path)? != DIRECTORY {
            return Err(ErrorKind::NotADirectory.into());
        }
        Ok(self
            .names
            .keys()
            .filter(|name| name.has_root() == path.has_root())
            .filter_map(|name| Some(name.strip_prefix(path).ok()?.iter().next()?.to_owned()))
            .collect())
    }

    pub(crate) fn contents(&self, inode: Inode) -> &Contents {
        self.files.get(&inode).unwrap_or(const { &Contents::EMPTY })
    }
}
