//! The files of a node, as a log of changes on the kernel's disk.
//!
//! The kernel syncs every record by itself. So being in the log only lets a change survive; a later `Sync` makes it sure.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use sim_core::digest::Digest;
use sim_core::message::{DiskMark, Record, Stored};
use sim_core::rng::Random as _;

use super::machine::{draw, wait};

pub(crate) type Inode = u64;

/// All directories share one inode, as they share the journal of a file system.
pub(crate) const DIRECTORY: Inode = 0;

/// Files are kept in memory.
pub(crate) const LARGEST: u64 = 1 << 28;

pub(crate) fn size(bytes: u64) -> io::Result<usize> {
    if bytes > LARGEST {
        return Err(io::Error::new(
            ErrorKind::FileTooLarge,
            "a simulated file has at most 256 MiB",
        ));
    }
    Ok(bytes as usize)
}

/// A path in a story, where the working directory is `/`.
pub(super) fn shown(path: &Path) -> String {
    Path::new("/").join(path).display().to_string()
}

/// The pages of a database would fill a story.
const MOST_QUOTED_BYTES: usize = 200;

pub(crate) fn describe_write(path: &Path, start: usize, bytes: &[u8]) -> String {
    if bytes.len() > MOST_QUOTED_BYTES {
        return format!("writes to {} {} bytes at {start}", shown(path), bytes.len());
    }
    format!("writes to {} \"{}\"", shown(path), bytes.escape_ascii())
}

#[derive(Clone, Debug, Hash)]
pub(crate) enum Change {
    /// The changes before it are of an earlier life.
    Boot,
    Create(PathBuf, Inode),
    /// Without a new name it is a removal.
    Rename(PathBuf, Option<PathBuf>),
    Write(Inode, usize, Arc<[u8]>),
    Resize(Inode, usize),
    /// Of a file and of all names.
    Sync(Inode),
    SyncFile(Inode),
    SyncDirectory(PathBuf),
    /// A real file or directory is replaced by a copy, which is as durable as it was.
    Adopt(PathBuf, Inode, Arc<[u8]>),
}

impl Change {
    fn paths(&self) -> Vec<&PathBuf> {
        match self {
            Self::Create(path, _) | Self::Rename(path, None) => vec![path],
            Self::Rename(from, Some(to)) => vec![from, to],
            _ => Vec::new(),
        }
    }
}

/// Takes the changes of names that the sync of a directory makes durable: those within it, and the earlier ones that
/// they build on, such as the creation of that directory.
fn take_synced<'a>(unsynced: &mut Vec<&'a Change>, directory: &Path) -> Vec<&'a Change> {
    let (mut synced, mut needed) = (Vec::new(), BTreeSet::<&PathBuf>::new());
    for place in (0..unsynced.len()).rev() {
        let paths = unsynced[place].paths();
        let is_needed = |path: &&PathBuf| {
            path.parent() == Some(directory)
                || directory.starts_with(path) && matches!(unsynced[place], Change::Create(..))
                || needed.iter().any(|later| later.starts_with(path) || path.starts_with(later))
        };
        if paths.iter().any(is_needed) {
            needed.extend(paths);
            synced.push(unsynced.remove(place));
        }
    }
    synced.reverse();
    synced
}

impl Record for Change {
    sim_core::kinds! { _ => "write" }
}

#[derive(Default)]
pub(crate) struct Disk {
    names: BTreeMap<PathBuf, Inode>,
    files: BTreeMap<Inode, Vec<u8>>,
    last_inode: Inode,
    /// The real paths that it has adopted.
    hidden: BTreeSet<PathBuf>,
    /// Whether any sync makes all names durable, as `synod_test::fs` promises.
    pub(crate) syncs_all_names: bool,
    /// What the kernel has not got yet.
    changes: Vec<Change>,
    written: u64,
    durable: u64,
    waiting: Vec<Waker>,
}

impl Disk {
    /// The files after a crash, and what that crash has lost. Each later boot finds the same losses in the same log.
    pub(super) fn recover(
        log: &[Stored<Change>],
        written: DiskMark,
        seed: u64,
    ) -> (Self, Vec<String>) {
        let mut disk = Self { written: written.0, durable: written.0, ..Self::default() };
        let log: Vec<&Change> = log
            .iter()
            .filter_map(|it| if let Stored::Intact(change) = it { Some(change) } else { None })
            .collect();
        let mut losses = Vec::new();
        for (life, changes) in log.split(|it| matches!(it, Change::Boot)).enumerate() {
            losses.clear();
            let is_strict = changes
                .iter()
                .any(|it| matches!(it, Change::SyncFile(_) | Change::SyncDirectory(_)));
            for (inode, mut unsynced) in disk.apply_synced(changes) {
                let seed = Digest::of(&(seed, life as u64, inode));
                if inode == DIRECTORY && is_strict {
                    disk.apply_one_directory(&mut unsynced, !seed);
                }
                losses.extend(disk.apply_some(inode, &unsynced, seed));
            }
        }
        if !log.is_empty() {
            disk.change(Change::Boot);
        }
        (disk, losses)
    }

    /// Returns the other changes, by inode.
    fn apply_synced<'a>(&mut self, changes: &[&'a Change]) -> BTreeMap<Inode, Vec<&'a Change>> {
        let mut unsynced: BTreeMap<Inode, Vec<&Change>> = BTreeMap::new();
        for change in changes {
            // The inode of a lost file is not used again, since its writes may have survived.
            if let Change::Create(_, inode) | Change::Adopt(_, inode, _) = change {
                self.last_inode = self.last_inode.max(*inode);
            }
            let mut take = |inode: Inode| unsynced.remove(&inode).unwrap_or_default();
            let synced = match change {
                Change::Sync(inode) => [take(DIRECTORY), take(*inode)].concat(),
                Change::SyncFile(inode) => take(*inode),
                Change::SyncDirectory(path) => {
                    take_synced(unsynced.entry(DIRECTORY).or_default(), path)
                }
                Change::Adopt(..) => vec![*change],
                Change::Write(inode, ..) | Change::Resize(inode, _) => {
                    unsynced.entry(*inode).or_default().push(change);
                    continue;
                }
                Change::Boot | Change::Create(..) | Change::Rename(..) => {
                    unsynced.entry(DIRECTORY).or_default().push(change);
                    continue;
                }
            };
            synced.into_iter().for_each(|change| self.apply(change));
        }
        unsynced.retain(|_, changes| !changes.is_empty());
        unsynced
    }

    /// May let one directory reach the disk ahead of the others.
    fn apply_one_directory(&mut self, unsynced: &mut Vec<&Change>, seed: u64) {
        let paths = unsynced.iter().flat_map(|change| change.paths());
        let directories = BTreeSet::from_iter(paths.filter_map(|path| path.parent()));
        let place = draw(seed).below(directories.len() as u64 + 1) as usize;
        if let Some(directory) = directories.iter().nth(place).filter(|_| directories.len() > 1) {
            take_synced(unsynced, directory).into_iter().for_each(|change| self.apply(change));
        }
    }

    /// Applies none, all, or the first few with the next one torn. Returns the loss in words.
    fn apply_some(&mut self, inode: Inode, unsynced: &[&Change], seed: u64) -> Option<String> {
        if unsynced.is_empty() {
            return None;
        }
        let mut random = draw(seed);
        let (kept, is_torn) = match random.below(3) {
            0 => (0, false),
            1 => (unsynced.len(), false),
            _ => (random.below(unsynced.len() as u64) as usize, true),
        };
        unsynced[..kept].iter().for_each(|change| self.apply(change));
        let mut torn = String::new();
        if let Change::Write(_, start, bytes) = unsynced.get(kept)?
            && is_torn
            && bytes.len() > 1
        {
            let part = &bytes[..1 + random.below(bytes.len() as u64 - 1) as usize];
            self.apply(&Change::Write(inode, *start, part.into()));
            torn = match part.len() {
                ..=MOST_QUOTED_BYTES => format!(", but for the torn \"{}\"", part.escape_ascii()),
                length => format!(", but for {length} torn bytes at {start}"),
            };
        }
        let what = match inode {
            DIRECTORY => {
                let paths = BTreeSet::from_iter(
                    unsynced[kept..].iter().flat_map(|it| it.paths()).map(|it| shown(it)),
                );
                format!(
                    "creations, renames or removals of {}: they need a sync of the directory",
                    Vec::from_iter(paths).join(", ")
                )
            }
            _ => format!("writes to {}", shown(self.names.iter().find(|it| *it.1 == inode)?.0)),
        };
        Some(format!("has lost unsynced {what}{torn}"))
    }

    fn apply(&mut self, change: &Change) {
        match change {
            Change::Boot | Change::Sync(_) | Change::SyncFile(_) | Change::SyncDirectory(_) => {}
            Change::Adopt(path, inode, bytes) => {
                self.hidden.insert(path.clone());
                self.names.insert(path.clone(), *inode);
                self.files.insert(*inode, bytes.to_vec());
            }
            Change::Create(path, inode) => _ = self.names.insert(path.clone(), *inode),
            Change::Rename(from, to) => {
                let within = self
                    .names
                    .range(from.clone()..)
                    .map_while(|(name, _)| name.strip_prefix(from).ok());
                for rest in Vec::from_iter(within.map(Path::to_owned)) {
                    let inode = self.names.remove(&from.join(&rest));
                    self.names
                        .extend(to.as_ref().map(|to| to.iter().chain(&rest).collect()).zip(inode));
                }
            }
            Change::Resize(inode, length) => {
                resize(self.files.entry(*inode).or_default(), *length);
            }
            Change::Write(inode, start, bytes) => {
                let (file, end) = (self.files.entry(*inode).or_default(), start + bytes.len());
                resize(file, file.len().max(end));
                file[*start..end].copy_from_slice(bytes);
            }
        }
    }

    /// Returns the mark that the kernel will give it.
    pub(crate) fn change(&mut self, change: Change) -> DiskMark {
        self.apply(&change);
        self.changes.push(change);
        self.written += 1;
        DiskMark(self.written)
    }

    /// Syncs the file or the directory that was opened at this path.
    pub(crate) fn sync(&mut self, inode: Inode, path: &Path) -> DiskMark {
        self.change(match inode {
            _ if self.syncs_all_names => Change::Sync(inode),
            DIRECTORY => Change::SyncDirectory(path.to_owned()),
            _ => Change::SyncFile(inode),
        })
    }

    /// Takes the place of a real file with these bytes, or of a real directory.
    pub(super) fn adopt(&mut self, path: &Path, bytes: Option<Vec<u8>>) -> Inode {
        self.last_inode += 1;
        let inode = if bytes.is_some() { self.last_inode } else { DIRECTORY };
        self.change(Change::Adopt(path.to_owned(), inode, bytes.unwrap_or_default().into()));
        inode
    }

    pub(super) fn hides(&self, path: &Path) -> bool {
        path.ancestors().any(|path| self.hidden.contains(path))
    }

    pub(super) fn take_changes(&mut self) -> Vec<Change> {
        std::mem::take(&mut self.changes)
    }

    /// Returns the tasks that wait for a sync.
    pub(super) fn set_durable(&mut self, mark: DiskMark) -> Vec<Waker> {
        self.durable = mark.0;
        std::mem::take(&mut self.waiting)
    }

    pub(crate) fn poll_durable(&mut self, mark: DiskMark, cx: &Context<'_>) -> Poll<()> {
        if mark.0 <= self.durable { Poll::Ready(()) } else { wait(&mut self.waiting, cx) }
    }

    pub(crate) fn find(&self, path: &Path) -> io::Result<Inode> {
        match self.names.range(path.to_owned()..).next() {
            _ if path.as_os_str().is_empty() => Ok(DIRECTORY),
            Some((name, inode)) if name == path => Ok(*inode),
            Some((name, _)) if name.starts_with(path) => Ok(DIRECTORY),
            _ => Err(io::Error::new(
                ErrorKind::NotFound,
                format!("/{} does not exist", path.display()),
            )),
        }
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

    pub(crate) fn create(&mut self, path: &Path) -> Inode {
        self.last_inode += 1;
        self.change(Change::Create(path.to_owned(), self.last_inode));
        self.last_inode
    }

    pub(crate) fn rename(&mut self, from: &Path, to: Option<&Path>) -> io::Result<()> {
        if self.find(from)? == DIRECTORY
            || to.is_some_and(|to| matches!(self.find(to), Ok(DIRECTORY)))
        {
            return Err(ErrorKind::IsADirectory.into());
        }
        self.change(Change::Rename(from.to_owned(), to.map(Path::to_owned)));
        Ok(())
    }

    pub(crate) fn contents(&self, inode: Inode) -> &[u8] {
        self.files.get(&inode).map_or(&[], Vec::as_slice)
    }
}

/// Tests are mostly built without optimisation, where `Vec::resize` takes a call for each byte of a preallocated file.
fn resize(file: &mut Vec<u8>, length: usize) {
    let mut zeros = vec![0; length.saturating_sub(file.len())];
    if file.is_empty() {
        *file = zeros;
    } else {
        file.append(&mut zeros);
        file.truncate(length);
    }
}
