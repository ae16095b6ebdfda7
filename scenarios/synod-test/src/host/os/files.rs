//! Open files and directories, on the disk of a machine.

use std::ffi::OsString;
use std::fs;
use std::io::SeekFrom;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use sim_core::digest::Digest;
use synod_libc::Error::{Errno, Refused};
use synod_libc::libc::*;
use synod_libc::{At, Descriptors as _, Fd, Files, Result, Status};

use super::descriptors::{Kind, pass_real};
use super::paths::Entry;
use super::threads::Thread;
use crate::host::disk::{Change, DIRECTORY, Inode, describe_write, shown, size};
use crate::host::lock;
use crate::host::logs::tell;
use crate::host::machine::{wait, wake};

pub(super) struct File {
    path: PathBuf,
    entry: Entry,
    real: Option<fs::File>,
    /// In bytes, or in the names of a directory.
    position: u64,
    /// The names that a directory had when its listing began.
    names: Vec<OsString>,
    /// The kind of its `flock`, and the threads that wait for the end of that.
    lock: i32,
    waiting: Vec<Waker>,
}

impl Drop for File {
    fn drop(&mut self) {
        wake(&mut self.waiting);
    }
}

impl File {
    const fn writable(&self, flags: i32) -> Result<Inode> {
        match self.entry {
            Entry::File(inode) if flags & O_ACCMODE != O_RDONLY => Ok(inode),
            _ => Err(Errno(EBADF)),
        }
    }

    fn is_same(&self, other: &Self) -> bool {
        self.entry == other.entry
            && (matches!(self.entry, Entry::File(_)) || self.path == other.path)
    }
}

impl Thread {
    /// `action` also gets the flags of the file. It must not pass the turn on, since the file is locked meanwhile.
    fn with_file<T>(&self, fd: Fd, action: impl FnOnce(&mut File, i32) -> Result<T>) -> Result<T> {
        let description = self.description(fd)?;
        let Kind::File(file) = &description.kind else { return Err(Errno(EINVAL)) };
        action(&mut lock(file), description.flags())
    }

    pub(super) fn path_of(&self, fd: Fd) -> Result<PathBuf> {
        self.with_file(fd, |file, _| Ok(file.path.clone()))
    }

    fn for_each_file(&self, action: impl Fn(&mut File)) {
        for description in lock(&self.process.descriptors).descriptions() {
            if let Kind::File(file) = &description.kind {
                action(&mut lock(file));
            }
        }
    }

    /// Lets open files and directories follow a rename.
    pub(super) fn follow_rename(&self, from: &Path, to: &Path) {
        self.for_each_file(|file| {
            if let Ok(rest) = file.path.strip_prefix(from) {
                file.path = to.iter().chain(rest).collect();
            }
        });
    }

    /// Lets the readers of a real file see the node's copy.
    pub(super) fn follow_copy(&self, path: &Path, inode: Inode) {
        self.for_each_file(|file| {
            if file.path == path && file.real.take().is_some() {
                file.entry = Entry::File(inode);
            }
        });
    }

    /// Lets other threads run before a call that involves the node's disk. Reading a real file does not, because a static
    /// may keep what it has read, and the first run must schedule like the others.
    fn key_in_turn(&self, at: At<'_>) -> Result<PathBuf> {
        let key = self.key(at)?;
        if !matches!(self.entry(&key), Ok(Entry::RealFile { .. })) && !key.starts_with("/proc") {
            self.preempt()?;
        }
        Ok(key)
    }

    /// Reads at an offset, or at the position.
    pub(super) fn read_file(&self, fd: Fd, most: usize, offset: Option<u64>) -> Result<Vec<u8>> {
        if self.with_file(fd, |file, _| Ok(file.real.is_none()))? {
            self.delay();
            self.preempt()?;
        }
        self.with_file(fd, |file, flags| {
            let start = offset.unwrap_or(file.position);
            let bytes = match (file.entry, &file.real) {
                _ if flags & O_ACCMODE == O_WRONLY => return Err(Errno(EBADF)),
                (Entry::File(inode), _) => {
                    let state = self.machine().lock();
                    let rest = state.disk.contents(inode).get(start as usize..).unwrap_or_default();
                    rest[..most.min(rest.len())].to_vec()
                }
                (_, Some(real)) => {
                    let mut bytes = vec![0; most];
                    let count = real.read_at(&mut bytes, start)?;
                    bytes.truncate(count);
                    bytes
                }
                (_, None) => return Err(Errno(EISDIR)),
            };
            if offset.is_none() {
                file.position += bytes.len() as u64;
            }
            Ok(bytes)
        })
    }

    pub(super) fn write_file(&self, fd: Fd, bytes: &[u8], offset: Option<u64>) -> Result<usize> {
        self.delay();
        self.preempt()?;
        self.with_file(fd, |file, flags| {
            let inode = file.writable(flags)?;
            if bytes.is_empty() {
                return Ok(());
            }
            let length = self.status_of(&file.path, file.entry).length;
            let start =
                size(if flags & O_APPEND == 0 { offset.unwrap_or(file.position) } else { length })?;
            let end = size((start + bytes.len()) as u64)?;

            self.machine().lock().disk.change(Change::Write(inode, start, bytes.into()));
            tell(|| describe_write(&file.path, start, bytes));
            if offset.is_none() {
                file.position = end as u64;
            }
            Ok(())
        })?;

        if self.flags(fd)? & O_DSYNC != 0 {
            self.sync(fd)?;
        }
        Ok(bytes.len())
    }

    /// What `open` finds or creates.
    fn entry_to_open(&self, path: &Path, flags: i32) -> Result<Entry> {
        let has = |bits: i32| flags & bits == bits;
        let writes = flags & O_ACCMODE != O_RDONLY;
        match self.entry(path) {
            // Callers then create a file, and remove its name.
            _ if has(O_TMPFILE) => Err(Errno(EOPNOTSUPP)),
            Ok(_) if has(O_CREAT | O_EXCL) => Err(Errno(EEXIST)),
            Ok(Entry::Directory) if writes => Err(Errno(EISDIR)),
            Ok(Entry::Directory) => Ok(Entry::Directory),
            Ok(_) if has(O_DIRECTORY) => Err(Errno(ENOTDIR)),
            Ok(_) if writes => self.own(path).map(Entry::File),
            Err(_) if has(O_CREAT) => {
                self.check_free(path)?;
                tell(|| format!("creates {}", shown(path)));
                Ok(Entry::File(self.machine().lock().disk.create(path)))
            }
            found => found,
        }
    }

    fn poll_lock(&self, fd: Fd, kind: i32, cx: &Context<'_>) -> Poll<Result> {
        let own = self.description(fd)?;
        let Kind::File(file) = &own.kind else { return Poll::Ready(Err(Errno(EINVAL))) };
        let mut file = lock(file);
        // As in Linux, a lock that changes its kind is released first.
        file.lock = LOCK_UN;
        wake(&mut file.waiting);

        for other in
            lock(&self.process.descriptors).descriptions().filter(|other| !Arc::ptr_eq(other, &own))
        {
            let Kind::File(other) = &other.kind else { continue };
            let mut other = lock(other);
            let kinds = [kind, other.lock];
            if other.is_same(&file) && kinds.contains(&LOCK_EX) && !kinds.contains(&LOCK_UN) {
                return wait(&mut other.waiting, cx);
            }
        }
        file.lock = kind;
        Poll::Ready(Ok(()))
    }
}

impl Files for Thread {
    fn open(&self, at: At<'_>, flags: i32) -> Result<Fd> {
        let path = self.key_in_turn(at)?;
        match self.absolute(&path).to_str() {
            Some("/dev/urandom" | "/dev/random") => return self.add(Kind::Random, flags),
            Some("/dev/null") => return self.add(Kind::Null, flags),
            _ => {}
        }

        let entry = self.entry_to_open(&path, flags)?;
        let real =
            matches!(entry, Entry::RealFile { .. }).then(|| self.open_real(&path)).transpose()?;
        let file = File {
            path,
            entry,
            real,
            position: 0,
            names: Vec::new(),
            lock: LOCK_UN,
            waiting: Vec::new(),
        };
        let truncates = flags & O_TRUNC != 0 && file.writable(flags).is_ok();
        let fd = self.add(Kind::File(Mutex::new(file)), flags)?;
        if truncates {
            self.resize(fd, 0)?;
        }
        Ok(fd)
    }

    fn status_at(&self, at: At<'_>) -> Result<Status> {
        let key = self.key(at)?;
        Ok(self.status_of(&key, self.entry(&key)?))
    }

    fn status(&self, fd: Fd) -> Result<Status> {
        pass_real(fd)?;
        let kind = match &self.description(fd)?.kind {
            Kind::File(_) => {
                return self.with_file(fd, |file, _| Ok(self.status_of(&file.path, file.entry)));
            }
            Kind::Socket(_) => S_IFSOCK,
            _ => S_IFCHR,
        };
        Ok(Status { kind, inode: 0, length: 0 })
    }

    fn canonical(&self, at: At<'_>) -> Result<PathBuf> {
        let key = self.key(at)?;
        self.entry(&key).map(|_| self.absolute(&key))
    }

    fn read_at(&self, fd: Fd, most: usize, offset: u64) -> Result<Vec<u8>> {
        self.read_file(fd, most, Some(offset))
    }

    fn write_at(&self, fd: Fd, bytes: &[u8], offset: u64) -> Result<usize> {
        self.write_file(fd, bytes, Some(offset))
    }

    fn seek(&self, fd: Fd, to: SeekFrom) -> Result<u64> {
        self.with_file(fd, |file, _| {
            let position = match to {
                SeekFrom::Start(at) => Some(at),
                SeekFrom::Current(by) => file.position.checked_add_signed(by),
                SeekFrom::End(by) => {
                    self.status_of(&file.path, file.entry).length.checked_add_signed(by)
                }
            };
            file.position = position.ok_or(Errno(EINVAL))?;
            Ok(file.position)
        })
    }

    fn resize(&self, fd: Fd, length: u64) -> Result {
        self.with_file(fd, |file, flags| {
            let change =
                Change::Resize(file.writable(flags).map_err(|_| Errno(EINVAL))?, size(length)?);
            if self.status_of(&file.path, file.entry).length != length {
                self.machine().lock().disk.change(change);
                tell(|| format!("sets the length of {} to {length}", shown(&file.path)));
            }
            Ok(())
        })
    }

    fn sync(&self, fd: Fd) -> Result {
        self.preempt()?;
        let (path, entry) = self.with_file(fd, |file, _| Ok((file.path.clone(), file.entry)))?;
        let inode = match entry {
            Entry::File(inode) => inode,
            Entry::Directory => DIRECTORY,
            Entry::RealFile { .. } => return Ok(()),
        };

        let mark = self.machine().lock().disk.sync(inode, &path);
        // Careful code exits when a sync fails, and that would end all tests.
        self.block(None, |cx| {
            if self.has_crashed() {
                Poll::Ready(Ok(()))
            } else {
                self.machine().lock().disk.poll_durable(mark, cx).map(Ok)
            }
        })?;
        tell(|| format!("has synced {}", shown(&path)));
        Ok(())
    }

    fn lock(&self, fd: Fd, operation: i32) -> Result {
        let blocks = operation & (LOCK_NB | LOCK_UN) == 0;
        self.transfer(blocks, None, |cx| self.poll_lock(fd, operation & !LOCK_NB, cx))
    }

    fn mappable(&self, fd: Fd) -> Result<Fd> {
        self.with_file(fd, |file, _| match &file.real {
            Some(real) => Ok(real.as_raw_fd()),
            None => Err(Refused(format!(
                "but the simulated file {} cannot be mapped into memory",
                shown(&file.path)
            ))),
        })
    }

    fn next_entry(&self, fd: Fd) -> Result<Option<(OsString, Status)>> {
        self.with_file(fd, |file, _| {
            if file.position == 0 {
                // A real listing has no order either.
                file.names = Vec::from_iter(self.names_in(&file.path));
                file.names.sort_by_cached_key(|name| Digest::of(&(self.process.seed, name)));
            }
            while let Some(name) = file.names.get(file.position as usize) {
                file.position += 1;
                let path = file.path.join(name);
                if let Ok(entry) = self.entry(&path) {
                    return Ok(Some((name.clone(), self.status_of(&path, entry))));
                }
            }
            Ok(None)
        })
    }

    fn create_directory(&self, at: At<'_>) -> Result {
        let path = self.key_in_turn(at)?;
        self.check_free(&path)?;
        tell(|| format!("creates the directory {}", shown(&path)));
        self.machine().lock().disk.change(Change::Create(path, DIRECTORY));
        Ok(())
    }

    fn remove(&self, at: At<'_>, is_directory: bool) -> Result {
        let path = self.key_in_turn(at)?;
        self.release(&path, is_directory)?;
        tell(|| format!("removes {}", shown(&path)));
        self.machine().lock().disk.change(Change::Rename(path, None));
        Ok(())
    }

    fn rename(&self, from: At<'_>, to: At<'_>, may_replace: bool) -> Result {
        self.move_entry(&self.key_in_turn(from)?, &self.key(to)?, may_replace)
    }

    fn link(&self, from: At<'_>, to: At<'_>) -> Result {
        let (from, to) = (self.key_in_turn(from)?, self.key(to)?);
        if self.entry(&from)? == Entry::Directory {
            return Err(Errno(EPERM));
        }
        self.check_free(&to)?;
        let inode = self.own(&from)?;
        tell(|| format!("links {} to {}", shown(&to), shown(&from)));
        self.machine().lock().disk.change(Change::Create(to, inode));
        Ok(())
    }
}
