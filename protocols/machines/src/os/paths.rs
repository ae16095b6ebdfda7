//! What a path means to a node. Its own disk lies over the real one, of which it only ever reads.
//!
//! Before a node changes or removes a real file, it gets a durable copy. From then on it sees only its own disk there.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use sim_core::machine::{Act, FileCall};
use sim_core::time::Time;
use synod_tracer::Error::{Errno, Refused};
use synod_tracer::libc::*;
use synod_tracer::{Result, Status, memory_file};

use super::real_names::RealName;
use super::system_files::is_described;
use super::threads::Thread;
use super::walk::Last;
use crate::disk::{Change, DIRECTORY, IN_MEMORY, Inode, identity, is_in_memory, is_within, shown};
use crate::lock;
use crate::logs::tell;

/// std reads the processors of a container from this, which would differ between machines.
const CGROUPS: &str = "/proc/self/cgroup";

/// Where libraries look for their configuration, mostly once in a program.
pub(super) fn is_of_system(path: &Path) -> bool {
    ["/proc", "/sys", "/etc", "/usr", "/lib"].iter().any(|root| is_within(path, Path::new(root)))
}

/// Checks that a name stays within its file system.
pub(super) fn check_device(from: &Path, to: &Path) -> Result {
    if is_in_memory(from) == is_in_memory(to) { Ok(()) } else { Err(Errno(EXDEV)) }
}

/// What is at a path.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Entry {
    Directory,
    File(Inode),
    RealFile { length: u64, mode: u32, modified: Option<Time> },
    RealLink { length: u64 },
}

impl Entry {
    pub(super) const fn inode(self) -> Inode {
        if let Self::File(inode) = self { inode } else { DIRECTORY }
    }
}

impl Thread {
    pub(super) fn absolute(&self, key: &Path) -> PathBuf {
        self.machine().system().directory.join(key).components().collect()
    }

    /// The real path, unless the node has replaced it.
    pub(super) fn real(&self, key: &Path) -> Option<PathBuf> {
        let is_hidden = self.machine().lock().disk.image.hides(key);
        match &self.tree.program {
            _ if key == CGROUPS || is_hidden => None,
            // The real files there tell of the test's process and of the real machine, and change all the time.
            Some(_) if is_described(key) => self.system_link(key).filter(|_| key.ends_with("exe")),
            Some(_) if is_in_memory(key) => None,
            _ => Some(self.absolute(key)),
        }
    }

    /// Whether a path belongs to the system, or to the runtime or the libraries of a program. Stories and notes leave those out.
    pub(super) fn is_installed(&self, key: &Path) -> bool {
        if !self.is_of_program() {
            return false;
        }
        let executable = self.process.inherited().executable.clone();
        let bin = executable.parent().filter(|folder| folder.ends_with("bin"));
        let prefix = bin.and_then(Path::parent).filter(|prefix| prefix.parent().is_some());
        let is_of_library = |text: &str| {
            ["site-packages/", "node_modules/", ".so."].iter().any(|it| text.contains(it))
        };
        is_of_system(key)
            || prefix.is_some_and(|prefix| is_within(key, prefix))
            || key.to_str().is_some_and(is_of_library)
    }

    /// Whether a missing file is one of the many for which a runtime looks, in its own folders or above the project.
    pub(super) fn is_lookup(&self, key: &Path) -> bool {
        let is_above = key.has_root()
            && key
                .parent()
                .is_some_and(|folder| self.machine().system().directory.starts_with(folder));
        self.is_installed(key) || self.is_of_program() && is_above
    }

    /// Whether a path is one of `/proc` or `/sys` that the machine of a program makes up.
    fn is_made_up(&self, key: &Path) -> bool {
        self.is_of_program() && is_described(key) && !self.machine().lock().disk.image.hides(key)
    }

    fn made_up_entry(&self, key: &Path) -> Result<Entry> {
        if !self.system_names(key).is_empty() {
            Ok(Entry::Directory)
        } else if self.is_system_file(key) || self.system_link(key).is_some() {
            Ok(Entry::RealFile { length: 0, mode: 0o444, modified: None })
        } else {
            Err(Errno(ENOENT))
        }
    }

    /// The target of a symbolic link of the node's `/proc`. No path is followed through one.
    pub(super) fn made_up_link(&self, key: &Path) -> Option<PathBuf> {
        if self.is_made_up(key) { self.system_link(key) } else { None }
    }

    /// The target of a symbolic link on the node's disk, or on the real one below that.
    pub(super) fn link_at(&self, key: &Path) -> Option<PathBuf> {
        let state = self.machine().lock();
        if !state.disk.link_targets.is_empty()
            && let Some(inode) = state.disk.image.get(key)
        {
            return state.disk.link_targets.get(&inode).cloned();
        }
        drop(state);
        // Nearly all parts of a path end here.
        let is_other = |name: &Result<RealName>| !matches!(name, Ok(RealName::Link(_)));
        if is_described(key)
            || lock(&self.tree.real_names).get(key.as_os_str()).is_some_and(is_other)
        {
            return None;
        }
        if let Ok(RealName::Link(target)) = self.real_name(key)? { Some(target) } else { None }
    }

    /// Where a symbolic link leads.
    pub(super) fn target_of(&self, key: &Path) -> Result<PathBuf> {
        self.entry(key)?;
        if let Some(target) = self.link_at(key).or_else(|| self.made_up_link(key)) {
            return Ok(target);
        }
        let real = self.real(key).filter(|_| !self.is_made_up(key)).ok_or(Errno(EINVAL))?;
        fs::read_link(real).map_err(|_| Errno(EINVAL))
    }

    /// `None` if the node does not see the real disk there.
    fn real_name(&self, key: &Path) -> Option<Result<RealName>> {
        let (path, system) = (self.real(key)?, self.machine().system());
        if is_described(key) {
            return Some(RealName::at(&path, true));
        }
        let mut known = lock(&self.tree.real_names);
        if let Some(name) = known.get(key.as_os_str()) {
            return Some(name.clone());
        }

        if system.cluster.is_some() {
            system.seen().real_files.note_look(key);
        }
        // The links of `/dev` lead to the descriptors of the test. One above the working directory would give its files a second name.
        let follows = is_within(&path, Path::new("/dev")) || is_within(&system.directory, &path);
        let name = RealName::at(&path, follows);
        known.insert(key.into(), name.clone());
        Some(name)
    }

    pub(super) fn entry(&self, key: &Path) -> Result<Entry> {
        let state = self.machine().lock();
        match state.disk.image.get(key) {
            Some(DIRECTORY) => return Ok(Entry::Directory),
            Some(inode) => return Ok(Entry::File(inode)),
            None if state.disk.image.is_below_file(key) => return Err(Errno(ENOTDIR)),
            None => drop(state),
        }

        let real = match self.real_name(key) {
            Some(name) => name?,
            None if self.is_made_up(key) => return self.made_up_entry(key),
            None if key == IN_MEMORY => return Ok(Entry::Directory),
            None => return Err(Errno(ENOENT)),
        };
        let (length, is_executable, seconds) = match real {
            RealName::Directory => return Ok(Entry::Directory),
            RealName::Link(target) => {
                return Ok(Entry::RealLink { length: target.as_os_str().len() as u64 });
            }
            RealName::File { length, is_executable, modified } => (length, is_executable, modified),
        };

        // True times differ between checkouts. But without those of its sources, Python would compile them at each boot.
        let is_compiled = || {
            key.extension().is_some_and(|it| it == "py")
                && matches!(
                    self.real_name(&key.with_file_name("__pycache__")),
                    Some(Ok(RealName::Directory))
                )
        };
        let has_time = self.is_of_program() && (key.has_root() || is_compiled());
        let modified = has_time.then(|| Time::from_nanos(u64::from(seconds) * 1_000_000_000));
        let mode = if self.is_of_program() && is_executable { 0o755 } else { 0o644 };
        Ok(Entry::RealFile { length, mode, modified })
    }

    pub(super) fn status_of(&self, key: &Path, entry: Entry) -> Status {
        let disk = &self.machine().lock().disk;
        let (kind, mode, links, length) = match entry {
            Entry::Directory => (S_IFDIR, 0o755, 1, 0),
            Entry::RealFile { length, mode, .. } => (S_IFREG, mode, 1, length),
            Entry::RealLink { length } => (S_IFLNK, 0o777, 1, length),
            Entry::File(inode) if let Some(target) = disk.link_targets.get(&inode) => {
                (S_IFLNK, 0o777, disk.image.links(inode), target.as_os_str().len() as u64)
            }
            Entry::File(inode) => {
                (S_IFREG, 0o644, disk.image.links(inode), disk.image.contents(inode).length())
            }
        };

        let inode = identity(key, entry.inode());
        let mut own = disk.attributes.get(&inode).copied().unwrap_or_default();
        if let Entry::RealFile { modified, .. } = entry {
            own.modified = own.modified.or(modified);
        }
        let start = self.machine().system().dated(crate::system::START);
        let [created, modified] = [own.created, own.modified]
            .map(|time| Duration::from_nanos(time.unwrap_or(start).as_nanos()));
        let is_of_user = !key.has_root() || !is_of_system(key) && disk.image.hides(key);
        let user = self.tree.program.as_ref().filter(|_| is_of_user).map(|it| it.user);
        let (mode, owner) = (own.mode.unwrap_or(mode), own.owner.or(user).unwrap_or_default());
        Status {
            kind: own.kind.unwrap_or(kind),
            inode,
            length,
            mode,
            owner,
            links,
            created,
            modified,
        }
    }

    pub(super) fn open_real(&self, key: &Path) -> Result<fs::File> {
        if self.is_made_up(key)
            && let Some(text) = self.system_file(key)
        {
            let file = memory_file()?;
            file.write_all_at(text.as_bytes(), 0)?;
            return Ok(file);
        }

        let path = self.real(key).ok_or(Errno(ENOENT))?;
        let metadata = path.metadata()?;
        if !metadata.is_file() {
            return Err(Refused(format!(
                "but {} is a real device, pipe or socket",
                path.display()
            )));
        }
        if !is_described(key) {
            let is_installed = self.is_installed(key);
            self.machine().system().work.count_file();
            self.machine().system().seen().real_files.note_file(key, &metadata, is_installed);
        }
        Ok(fs::File::open(path)?)
    }

    /// Makes what is at a path the node's own.
    pub(super) fn own(&self, key: &Path) -> Result<Inode> {
        match self.entry(key)? {
            Entry::File(inode) => Ok(inode),
            Entry::RealFile { length, .. } => {
                self.machine().check_size(key, length)?;
                let mut bytes = Vec::new();
                std::io::Read::read_to_end(&mut self.open_real(key)?, &mut bytes)?;
                let inode = self.machine().lock().disk.adopt(key, Some(bytes));
                self.follow_copy(key, inode);
                Ok(inode)
            }
            Entry::RealLink { .. } => {
                let target = self.link_at(key).expect("it is a link");
                let disk = &mut self.machine().lock().disk;
                let inode = disk.adopt(key, Some(Vec::new()));
                disk.link_targets.insert(inode, target);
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
        let mut names = self.possible_names_in(directory);
        names.retain(|name| self.entry(&directory.join(name)).is_ok());
        names
    }

    /// The same with those of the real names that the node has removed.
    pub(super) fn possible_names_in(&self, directory: &Path) -> BTreeSet<OsString> {
        let mut names = self.machine().lock().disk.image.list(directory).unwrap_or_default();
        if self.is_made_up(directory) {
            names.extend(self.system_names(directory));
        }
        if let Some(Ok(entries)) = self.real(directory).map(fs::read_dir) {
            let real = BTreeSet::from_iter(entries.flatten().map(|entry| entry.file_name()));
            self.machine().system().seen().real_files.note_folder(directory, &real);
            names.extend(real);
        }
        names
    }

    /// Checks that something new can be put at a path.
    pub(super) fn check_free(&self, key: &Path) -> Result {
        if self.entry(key).is_ok() { Err(Errno(EEXIST)) } else { self.check_parent(key) }
    }

    pub(super) fn check_parent(&self, key: &Path) -> Result {
        self.check_directory(key.parent().unwrap_or(key))
    }

    /// The same as [`check_free`](Self::check_free) for what is no directory.
    pub(super) fn check_free_for_file(&self, key: &Path, last: Last) -> Result {
        self.check_free(key)?;
        if last == Last::Slash { Err(Errno(ENOENT)) } else { Ok(()) }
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

    /// The errors come in the order of Linux's `do_renameat2`.
    pub(super) fn move_entry(
        &self,
        from: &Path,
        to: &Path,
        lasts: [Last; 2],
        may_replace: bool,
    ) -> Result {
        for (key, _) in [from, to].into_iter().zip(lasts).filter(|(_, last)| last.is_name()) {
            self.check_parent(key)?;
        }
        check_device(from, to)?;
        match lasts.map(Last::is_name) {
            [true, true] => {}
            [true, false] if !may_replace => return Err(Errno(EEXIST)),
            _ => return Err(Errno(EBUSY)),
        }

        let (own, other) = (self.entry(from)?, self.entry(to).ok());
        let is_directory = own == Entry::Directory;
        if other.is_some() && !may_replace {
            return Err(Errno(EEXIST));
        }
        if !is_directory && lasts.contains(&Last::Slash) {
            return Err(Errno(ENOTDIR));
        }
        // Between two links to one file, nothing happens and both stay (rename(2)).
        if from == to || matches!(own, Entry::File(_)) && other == Some(own) {
            return Ok(());
        }
        if self.absolute(to).starts_with(self.absolute(from)) {
            return Err(Errno(EINVAL));
        }
        if self.absolute(from).starts_with(self.absolute(to)) {
            return Err(Errno(ENOTEMPTY));
        }
        if other.is_some() {
            self.release(to, is_directory)?;
        }

        self.own(from)?;
        self.machine().lock().disk.change(Change::Rename(from.to_owned(), Some(to.to_owned())));
        self.follow_rename(from, to);
        tell(|| Act::File(shown(from), FileCall::Rename(shown(to))));
        self.pay_for_change();
        Ok(())
    }
}
