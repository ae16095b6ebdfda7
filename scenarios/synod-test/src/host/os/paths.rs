//! What a path means to a node. Its own disk lies over the real one, of which it only ever reads.
//!
//! Before a node changes or removes a real file, it gets a durable copy. From then on it sees only its own disk there.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::path::{Component, Path, PathBuf};

use sim_core::digest::Digest;
use synod_libc::Error::{Errno, Refused};
use synod_libc::libc::*;
use synod_libc::{At, Result, Status};

use super::threads::Thread;
use crate::host::disk::{Change, DIRECTORY, Inode, shown, size};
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

        for part in path.components() {
            match part {
                Component::ParentDir => _ = whole.pop(),
                Component::CurDir => {}
                Component::Normal(name) if name.len() > LONGEST_NAME => {
                    return Err(Errno(ENAMETOOLONG));
                }
                part => whole.push(part),
            }
        }
        Ok(whole.strip_prefix(working).unwrap_or(&whole).to_owned())
    }

    pub(super) fn absolute(&self, key: &Path) -> PathBuf {
        self.machine().system().directory.join(key).components().collect()
    }

    /// The real path, unless the node has replaced it.
    fn real(&self, key: &Path) -> Option<PathBuf> {
        (key != CGROUPS && !self.machine().lock().disk.hides(key)).then(|| self.absolute(key))
    }

    pub(super) fn entry(&self, key: &Path) -> Result<Entry> {
        match self.machine().lock().disk.find(key) {
            Ok(DIRECTORY) => return Ok(Entry::Directory),
            Ok(inode) => return Ok(Entry::File(inode)),
            Err(_) => {}
        }
        let real = fs::metadata(self.real(key).ok_or(Errno(ENOENT))?)?;
        Ok(if real.is_dir() { Entry::Directory } else { Entry::RealFile { length: real.len() } })
    }

    pub(super) fn status_of(&self, key: &Path, entry: Entry) -> Status {
        match entry {
            Entry::Directory => Status { kind: S_IFDIR, inode: Digest::of(&key), length: 0 },
            Entry::RealFile { length } => Status { kind: S_IFREG, inode: Digest::of(&key), length },
            Entry::File(inode) => Status {
                kind: S_IFREG,
                inode,
                length: self.machine().lock().disk.contents(inode).len() as u64,
            },
        }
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
                let mut bytes = Vec::with_capacity(size(length)?);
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
        let mut names = self.machine().lock().disk.list(directory).unwrap_or_default();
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
        Ok(())
    }
}
