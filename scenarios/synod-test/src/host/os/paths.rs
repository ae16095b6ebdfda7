//! What a path means to a node. Its own disk lies over the real one, of which it only ever reads.
//!
//! Before a node changes or removes a real file, it gets a durable copy. From then on it sees only its own disk there.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use sim_core::time::Time;
use synod_libc::Error::{Errno, Refused};
use synod_libc::libc::*;
use synod_libc::{At, Result, Status};

use super::threads::Thread;
use crate::host::disk::{Change, DIRECTORY, Inode, identity, shown};
use crate::host::lock;
use crate::host::logs::tell;

/// The most bytes of one name (`NAME_MAX`).
const LONGEST_NAME: usize = 255;

/// std reads the processors of a container from this, which would differ between machines.
const CGROUPS: &str = "/proc/self/cgroup";

const EXECUTABLE: &str = "/proc/self/exe";

/// Where libraries look for their configuration, mostly once in a program.
pub(super) fn is_of_system(path: &Path) -> bool {
    ["/proc", "/sys", "/etc", "/usr", "/lib"].iter().any(|root| path.starts_with(root))
}

/// What is at a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Entry {
    Directory,
    File(Inode),
    RealFile { length: u64, mode: u32, modified: Option<Time> },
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
        } else if let Some(program) = &self.process.program {
            whole.push(&*lock(&program.directory));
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
        match &self.process.program {
            _ if key == CGROUPS || self.machine().lock().disk.image.hides(key) => None,
            Some(program) if key == EXECUTABLE => Some(program.executable.clone()),
            // These tell of the test's process and of the real machine, and change all the time.
            Some(_) if key.starts_with("/proc") || key.starts_with("/sys") => None,
            _ => Some(self.absolute(key)),
        }
    }

    /// Whether a path belongs to the system or to the runtime of a program. Stories and notes leave those out.
    fn is_installed(&self, key: &Path) -> bool {
        let Some(program) = &self.process.program else { return false };
        let bin = program.executable.parent().filter(|folder| folder.ends_with("bin"));
        let prefix = bin.and_then(Path::parent).filter(|prefix| prefix.parent().is_some());
        is_of_system(key) || prefix.is_some_and(|prefix| key.starts_with(prefix))
    }

    /// Whether a missing file is one of the many for which a runtime looks, in its own folders or above the project.
    pub(super) fn is_lookup(&self, key: &Path) -> bool {
        let is_above = key.has_root()
            && key
                .parent()
                .is_some_and(|folder| self.machine().system().directory.starts_with(folder));
        self.is_installed(key) || self.is_of_program() && is_above
    }

    /// Where a symbolic link leads. Only the real disk has any.
    pub(super) fn target_of(&self, key: &Path) -> Result<PathBuf> {
        self.entry(key)?;
        let real = self.real(key).ok_or(Errno(EINVAL))?;
        if key == EXECUTABLE && self.is_of_program() {
            return Ok(real);
        }
        fs::read_link(real).map_err(|_| Errno(EINVAL))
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
        if real.is_dir() {
            return Ok(Entry::Directory);
        }

        // True times differ between checkouts. But without those of its library, Python would compile that at each boot.
        let has_time = self.is_of_program() && key.has_root();
        let modified =
            has_time.then(|| Time::from_nanos(u64::from(real.mtime() as u32) * 1_000_000_000));
        let mode = if self.is_of_program() && real.mode() & S_IXUSR != 0 { 0o755 } else { 0o644 };
        Ok(Entry::RealFile { length: real.len(), mode, modified })
    }

    pub(super) fn status_of(&self, key: &Path, entry: Entry) -> Status {
        let disk = &self.machine().lock().disk;
        let (kind, mode, links, length) = match entry {
            Entry::Directory => (S_IFDIR, 0o755, 1, 0),
            Entry::RealFile { length, mode, .. } => (S_IFREG, mode, 1, length),
            Entry::File(inode) => {
                (S_IFREG, 0o644, disk.image.links(inode), disk.image.contents(inode).length())
            }
        };

        let inode = identity(key, entry.inode());
        let mut own = disk.attributes.get(&inode).copied().unwrap_or_default();
        if let Entry::RealFile { modified, .. } = entry {
            own.modified = own.modified.or(modified);
        }
        let start = self.machine().system().dated(crate::host::system::START);
        let [created, modified] = [own.created, own.modified]
            .map(|time| Duration::from_nanos(time.unwrap_or(start).as_nanos()));
        Status { kind, inode, length, mode: own.mode.unwrap_or(mode), links, created, modified }
    }

    pub(super) fn open_real(&self, key: &Path) -> Result<fs::File> {
        let path = self.real(key).ok_or(Errno(ENOENT))?;
        let metadata = path.metadata()?;
        if !metadata.is_file() {
            return Err(Refused(format!(
                "but {} is a real device, pipe or socket",
                path.display()
            )));
        }
        if !key.starts_with("/proc") && !key.starts_with("/sys") {
            let is_installed = self.is_installed(key);
            self.machine().system().seen().real_files.note_file(key, &metadata, is_installed);
        }
        Ok(fs::File::open(path)?)
    }

    /// Makes what is at a path the node's own.
    pub(super) fn own(&self, key: &Path) -> Result<Inode> {
        match self.entry(key)? {
            Entry::File(inode) => Ok(inode),
            Entry::RealFile { length, .. } => {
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
            let real = BTreeSet::from_iter(entries.flatten().map(|entry| entry.file_name()));
            self.machine().system().seen().real_files.note_folder(directory, &real);
            names.extend(real);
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
