//! What a path means to a node. Its own disk lies over the real one, of which it only ever reads.
//!
//! Before a node changes or removes a real file, it gets a durable copy. From then on it sees only its own disk there.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use synod_libc::Error::{Errno, Refused};
use synod_libc::libc::*;
use synod_libc::{At, Result, Status};

use super::threads::Thread;
use crate::host::disk::{Change, DIRECTORY, Inode, identity, shown};
use crate::host::logs::tell;

/// The most bytes of one name (`NAME_MAX`).
const LONGEST_NAME: usize = 255;

/// std reads the processors of a container from this, which would differ between machines.
const CGROUPS: &str = "/proc/self/cgroup";

/// What is at a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Entry {
    Directory,
    File(Inode),
    RealFile { length: u64 },
}

impl Entry {
    pub(super) const fn inode(self) -> Inode {
        if let Self::File(inode) = self { inode } else { DIRECTORY }
    }
}

impl Thread {
    /// The one name of a path on the disk. Within the working directory it is relative, so that stories are the same in
    /// every checkout, and `synod_test::fs` means the same file.
    pub(super) fn key(&self, At(directory, path): At<'_>) -> Result<PathBuf> {
        if path.as_os_str().is_empty() {
            return Err(Errno(ENOENT));
        }
        let working = &self.machine().system().directory;
        let mut whole = working.clone();
        if directory != AT_FDCWD && path.is_relative() {
            whole.push(self.path_of(directory)?);
        }

        let key_of = |whole: &Path| whole.strip_prefix(working).unwrap_or(whole).to_owned();
        for part in path.components() {
            match part {
                Component::ParentDir if self.entry(&key_of(&whole))? != Entry::Directory => {
                    return Err(Errno(ENOTDIR));
                }
                Component::ParentDir => _ = whole.pop(),
                Component::CurDir => {}
                Component::Normal(name) if name.len() > LONGEST_NAME => {
                    return Err(Errno(ENAMETOOLONG));
                }
                part => whole.push(part),
            }
        }

        let key = key_of(&whole);
        let must_be_directory = path.as_os_str().as_encoded_bytes().ends_with(b"/");
        if must_be_directory && self.entry(&key).is_ok_and(|entry| entry != Entry::Directory) {
            return Err(Errno(ENOTDIR));
        }
        Ok(key)
    }

    pub(super) fn absolute(&self, key: &Path) -> PathBuf {
        self.machine().system().directory.join(key).components().collect()
    }

    /// The real path, unless the node has replaced it.
    fn real(&self, key: &Path) -> Option<PathBuf> {
        (key != CGROUPS && !self.machine().lock().disk.image.hides(key)).then(|| self.absolute(key))
    }

    pub(super) fn entry(&self, key: &Path) -> Result<Entry> {
        match self.machine().lock().disk.image.find(key) {
            Ok(DIRECTORY) => return Ok(Entry::Directory),
            Ok(inode) => return Ok(Entry::File(inode)),
            Err(_) => {}
        }
        let is_own_file = |path: &Path| {
            self.machine().lock().disk.image.find(path).is_ok_and(|inode| inode != DIRECTORY)
        };
        if key.ancestors().skip(1).any(is_own_file) {
            return Err(Errno(ENOTDIR));
        }

        let real = fs::metadata(self.real(key).ok_or(Errno(ENOENT))?)?;
        Ok(if real.is_dir() { Entry::Directory } else { Entry::RealFile { length: real.len() } })
    }

    pub(super) fn status_of(&self, key: &Path, entry: Entry) -> Status {
        let disk = &self.machine().lock().disk;
        let (kind, mode, links, length) = match entry {
            Entry::Directory => (S_IFDIR, 0o755, 1, 0),
            Entry::RealFile { length } => (S_IFREG, 0o644, 1, length),
            Entry::File(inode) => {
                (S_IFREG, 0o644, disk.image.links(inode), disk.image.contents(inode).length())
            }
        };

        // The true times of a real file differ between checkouts.
        let inode = identity(key, entry.inode());
        let own = disk.attributes.get(&inode).copied().unwrap_or_default();
        let start = self.machine().system().dated(crate::host::system::START);
        let [created, modified] = [own.created, own.modified]
            .map(|time| Duration::from_nanos(time.unwrap_or(start).as_nanos()));
        Status { kind, inode, length, mode: own.mode.unwrap_or(mode), links, created, modified }
    }

    pub(super) fn open_real(&self, key: &Path) -> Result<fs::File> {
        let path = self.absolute(key);
        if !path.is_file() {
            return Err(Refused(format!(
                "but {} is a real device, pipe or socket",
                path.display()
            )));
        }
        self.machine().system().seen().real_files.insert(key.to_owned());
        Ok(fs::File::open(path)?)
    }

    /// Makes what is at a path the node's own.
    pub(super) fn own(&self, key: &Path) -> Result<Inode> {
        match self.entry(key)? {
            Entry::File(inode) => Ok(inode),
            Entry::RealFile { length } => {
                self.machine().lock().disk.check_size(DIRECTORY, length)?;
                let mut bytes = Vec::new();
                std::io::Read::read_to_end(&mut self.open_real(key)?, &mut bytes)?;
                let inode = self.machine().lock().disk.adopt(key, Some(bytes));
                self.follow_copy(key, inode);
                Ok(inode)
            }
            Entry::Directory => {
                if self.real(key).is_some_and(|path| path.exists()) {
                    for name in self.names_in(key) {
                        self.own(&key.join(name))?;
                    }
                    self.machine().lock().disk.adopt(key, None);
                }
                Ok(DIRECTORY)
            }
        }
    }

    pub(super) fn names_in(&self, directory: &Path) -> BTreeSet<OsString> {
        let mut names = self.machine().lock().disk.image.list(directory).unwrap_or_default();
        if let Some(Ok(entries)) = self.real(directory).map(fs::read_dir) {
            names.extend(entries.flatten().map(|entry| entry.file_name()));
            names.retain(|name| self.entry(&directory.join(name)).is_ok());
        }
        names
    }

    /// Checks that something new can be put at a path.
    pub(super) fn check_free(&self, key: &Path) -> Result {
        if self.entry(key).is_ok() {
            return Err(Errno(EEXIST));
        }
        if self.entry(key.parent().unwrap_or(key))? == Entry::Directory {
            Ok(())
        } else {
            Err(Errno(ENOTDIR))
        }
    }

    /// Checks that what is at a path can be removed or replaced, and prepares that.
    pub(super) fn release(&self, key: &Path, is_directory: bool) -> Result {
        match (self.entry(key)? == Entry::Directory, is_directory) {
            (true, false) => Err(Errno(EISDIR)),
            (false, true) => Err(Errno(ENOTDIR)),
            (true, true) if !self.names_in(key).is_empty() => Err(Errno(ENOTEMPTY)),
            _ => self.own(key).map(drop),
        }
    }

    pub(super) fn move_entry(&self, from: &Path, to: &Path, may_replace: bool) -> Result {
        let is_directory = self.entry(from)? == Entry::Directory;
        if self.absolute(to).starts_with(self.absolute(from)) {
            return if from == to { Ok(()) } else { Err(Errno(EINVAL)) };
        }
        match self.check_free(to) {
            Err(Errno(EEXIST)) if may_replace => self.release(to, is_directory)?,
            result => result?,
        }

        self.own(from)?;
        self.machine().lock().disk.change(Change::Rename(from.to_owned(), Some(to.to_owned())));
        self.follow_rename(from, to);
        tell(|| format!("renames {} to {}", shown(from), shown(to)));
        self.pay_for_change();
        Ok(())
    }
}
