//! Open files and directories, on the disk of a machine.

use std::ffi::OsString;
use std::fs;
use std::io::SeekFrom;
use std::ops::Range;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use sim_core::digest::Digest;
use sim_core::machine::{Act, FileCall};
use sim_core::message::DiskMark;
use sim_core::time::Time;
use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{At, Descriptors as _, Fd, Files, RangeLock, Result, Status};

use super::console::REPORTS;
use super::descriptors::Kind;
use super::locks::{Family, Held};
use super::paths::{Entry, check_device, is_of_system};
use super::threads::Thread;
use super::tree::Phase;
use super::walk::Last;
use crate::cluster::assertions;
use crate::disk::{
    ALL_BYTES, Attributes, CAPACITY, Change, DIRECTORY, Inode, identity, pages_around, shown,
};
use crate::file::OpenFile;
use crate::lock;
use crate::logs::tell;

/// The flags that count beside `O_PATH` (open(2)).
const OF_PATH: i32 = O_PATH | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW;

/// `O_DIRECT` transfers only whole sectors.
const DIRECT_ALIGNMENT: u64 = 512;

/// Linux returns no more from one read (`MAX_RW_COUNT`).
const MOST_READ_BYTES: usize = 0x7fff_f000;

/// So much is read beyond the length of a real file, which may have grown. Those of `/proc` have the length 0.
const SPARE_BYTES: u64 = 4096;

pub(super) struct File {
    open: OpenFile,
    entry: Entry,
    real: Option<fs::File>,
    /// In bytes, or in the names of a directory.
    position: u64,
    /// The names that a directory had when its listing began.
    names: Vec<OsString>,
    pub(super) locks: [Held; 2],
}

impl File {
    const fn writable(&self, flags: i32) -> Result<&OpenFile> {
        match self.entry {
            Entry::File(_) if flags & O_ACCMODE != O_RDONLY => Ok(&self.open),
            _ => Err(Errno(EBADF)),
        }
    }

    pub(super) fn path(&self) -> &Path {
        &self.open.path
    }

    pub(super) fn identity(&self) -> u64 {
        identity(&self.open.path, self.open.inode)
    }
}

const fn check_alignment(flags: i32, start: u64, count: usize) -> Result {
    let is_aligned = (start | count as u64).is_multiple_of(DIRECT_ALIGNMENT);
    if flags & O_DIRECT == 0 || is_aligned { Ok(()) } else { Err(Errno(EINVAL)) }
}

/// The descriptor that a path stands for.
fn descriptor_at(path: &str) -> Option<Fd> {
    let standard = ["/dev/stdin", "/dev/stdout", "/dev/stderr"].iter().position(|it| *it == path);
    let number = || path.strip_prefix("/dev/fd/").or(path.strip_prefix("/proc/self/fd/"));
    standard.map(|fd| fd as Fd).or_else(|| number()?.parse().ok())
}

/// The caller chooses `most`, so that must not decide the size of the buffer.
fn read_real(file: &fs::File, entry: Entry, start: u64, most: usize) -> Result<Vec<u8>> {
    let Entry::RealFile { length, .. } = entry else { unreachable!("no other is real") };
    let mut bytes = vec![0; most.min((length.saturating_sub(start) + SPARE_BYTES) as usize)];
    let count = file.read_at(&mut bytes, start)?;
    bytes.truncate(count);
    Ok(bytes)
}

impl Thread {
    /// `action` also gets the flags of the file. It must not pass the turn on, since the file is locked meanwhile.
    fn with_file<T>(&self, fd: Fd, action: impl FnOnce(&mut File, i32) -> Result<T>) -> Result<T> {
        let description = self.description(fd)?;
        let Kind::File(file) = &description.kind else { return Err(Errno(EINVAL)) };
        action(&mut lock(file), description.flags())
    }

    pub(super) fn path_of(&self, fd: Fd) -> Result<PathBuf> {
        self.with_file(fd, |file, _| Ok(file.open.path.clone()))
    }

    fn for_each_file(&self, action: impl Fn(&mut File)) {
        for description in self.tree.descriptions() {
            if let Kind::File(file) = &description.kind {
                action(&mut lock(file));
            }
        }
    }

    /// Lets open files and directories follow a rename.
    pub(super) fn follow_rename(&self, from: &Path, to: &Path) {
        self.for_each_file(|file| {
            if let Ok(rest) = file.open.path.strip_prefix(from) {
                file.open.path = to.iter().chain(rest).collect();
            }
        });
    }

    /// Lets the readers of a real file see the node's copy.
    pub(super) fn follow_copy(&self, path: &Path, inode: Inode) {
        self.for_each_file(|file| {
            if file.open.path == path && file.real.take().is_some() {
                file.entry = Entry::File(inode);
                file.open = OpenFile::new(self.machine(), path.to_owned(), inode);
            }
        });
    }

    /// Lets other threads run before a call that involves the node's disk. Reading a real file does not, because a static
    /// may keep what it has read, and the first run must schedule like the others.
    fn in_turn(&self, key: PathBuf) -> Result<PathBuf> {
        if !is_of_system(&key)
            && !matches!(self.entry(&key), Ok(Entry::RealFile { .. } | Entry::RealLink { .. }))
        {
            self.preempt()?;
        }
        Ok(key)
    }

    /// Makes a name that has no contents: a symbolic link, or a socket.
    pub(super) fn create_special(&self, at: At<'_>, mode: u32) -> Result<(PathBuf, Inode)> {
        let path = self.in_turn(self.key_of_name(at)?)?;
        self.check_free_for_file(&path, Last::of(at.1))?;
        self.machine().check_room(&path)?;

        let inode = self.machine().lock().disk.create(&path);
        self.set_attributes_of_new(inode, mode);
        self.set_attribute(inode, |own| own.kind = Some(mode & S_IFMT));
        Ok((path, inode))
    }

    /// Reads at an offset, or at the position.
    pub(super) fn read_file(&self, fd: Fd, most: usize, offset: Option<u64>) -> Result<Vec<u8>> {
        if self.with_file(fd, |file, _| Ok(file.real.is_none()))? {
            self.delay_at_file();
            self.preempt()?;
        }
        self.with_file(fd, |file, flags| {
            let start = offset.unwrap_or(file.position);
            check_alignment(flags, start, most)?;
            let most = most.min(MOST_READ_BYTES);
            let bytes = match (file.entry, &file.real) {
                _ if flags & O_ACCMODE == O_WRONLY || flags & O_PATH != 0 => {
                    return Err(Errno(EBADF));
                }
                (Entry::File(_), _) => file.open.read(start, most),
                (entry, Some(real)) => read_real(real, entry, start, most)?,
                (_, None) => return Err(Errno(EISDIR)),
            };
            assert!(bytes.len() <= most, "a read fits its buffer");
            if offset.is_none() {
                file.position += bytes.len() as u64;
            }
            Ok(bytes)
        })
    }

    pub(super) fn write_file(&self, fd: Fd, bytes: &[u8], offset: Option<u64>) -> Result<usize> {
        self.delay_at_file();
        self.preempt()?;
        let written = self.with_file(fd, |file, flags| {
            let open = file.writable(flags)?;
            if bytes.is_empty() {
                return Ok(0..0);
            }
            let start =
                if flags & O_APPEND == 0 { offset.unwrap_or(file.position) } else { open.length() };
            check_alignment(flags, start, bytes.len())?;

            let end = start + open.write(start, bytes)? as u64;
            if offset.is_none() {
                file.position = end;
            }
            Ok(start..end)
        })?;

        self.pay_for_change();
        self.may_stall();
        // This covers the write alone, and no earlier one to other pages (open(2)).
        if self.flags(fd)? & O_DSYNC != 0 && !written.is_empty() {
            self.sync_range(fd, written.clone())?;
        }
        Ok((written.end - written.start) as usize)
    }

    fn sync_bytes(&self, fd: Fd, bytes: Range<u64>) -> Result {
        self.preempt()?;
        let description = self.usable(fd)?;
        let file = match &description.kind {
            Kind::File(file) => file,
            Kind::Output(REPORTS) => return Ok(()),
            _ => return Err(Errno(EINVAL)),
        };
        if lock(file).real.is_none() {
            lock(file).open.announce_sync();
            self.pay_for_change();
            let mark = lock(file).open.begin_sync_of(bytes)?;
            self.wait_until_durable(mark)?;
            lock(file).open.end_sync();
        }
        Ok(())
    }

    /// The open descriptor of this process that a path stands for.
    fn descriptor_named(&self, key: &Path) -> Option<Fd> {
        let path = key.to_str().filter(|_| self.is_of_program())?;
        descriptor_at(path).filter(|fd| self.description(*fd).is_ok())
    }

    /// Opens `/proc/self/fd/N`. A file that still has its name gets a position and flags of its own (proc_pid_fd(5)).
    fn open_again(&self, fd: Fd, flags: i32, mode: u32) -> Result<Fd> {
        let description = self.description(fd).map_err(|_| Errno(ENOENT))?;
        if let Ok((path, entry)) =
            self.with_file(fd, |file, _| Ok((file.open.path.clone(), file.entry)))
            && self.entry(&path) == Ok(entry)
        {
            return self.open(At(AT_FDCWD, &self.absolute(&path)), flags, mode);
        }
        self.add_description(description, flags)
    }

    /// What `open` finds or creates.
    fn entry_to_open(&self, path: &Path, flags: i32, mode: u32) -> Result<Entry> {
        let has = |bits: i32| flags & bits == bits;
        let writes = flags & O_ACCMODE != O_RDONLY;
        match self.entry(path) {
            // Callers then create a file, and remove its name.
            _ if has(O_TMPFILE) => Err(Errno(EOPNOTSUPP)),
            Ok(_) if has(O_CREAT | O_EXCL) => Err(Errno(EEXIST)),
            Ok(Entry::Directory) if writes || has(O_CREAT) => Err(Errno(EISDIR)),
            Ok(Entry::Directory) => Ok(Entry::Directory),
            Ok(_) if has(O_DIRECTORY) => Err(Errno(ENOTDIR)),
            Ok(_) if writes => self.own(path).map(Entry::File),
            Err(_) if has(O_CREAT) => {
                self.check_free(path)?;
                self.machine().check_room(path)?;
                tell(|| Act::File(shown(path), FileCall::Create(None)));
                let inode = self.machine().lock().disk.create(path);
                self.set_attributes_of_new(inode, mode);
                Ok(Entry::File(inode))
            }
            found => found,
        }
    }

    fn set_attribute(&self, identity: u64, set: impl FnOnce(&mut Attributes)) {
        set(self.machine().lock().disk.attributes.entry(identity).or_default());
    }

    fn set_attributes_of_new(&self, identity: u64, mode: u32) {
        let owner = self.is_of_program().then(|| self.process.owner());
        let umask = self.process.inherited().umask;
        let umask = if mode & S_IFMT == S_IFLNK { 0 } else { umask };
        self.set_attribute(identity, |own| {
            (own.mode, own.owner) = (Some(mode & !S_IFMT & !umask), owner);
        });
    }

    /// After a crash this succeeds at once. Careful code exits when a sync fails, and that would leak its thread.
    pub(super) fn wait_until_durable(&self, mark: DiskMark) -> Result {
        self.block(None, |cx| {
            if self.tree.phase() > Phase::Running {
                Poll::Ready(Ok(()))
            } else {
                self.machine().lock().disk.poll_durable(mark, cx).map(Ok)
            }
        })
    }
}

impl Files for Thread {
    /// open(2).
    fn open(&self, at: At<'_>, flags: i32, mode: u32) -> Result<Fd> {
        let flags = if flags & O_PATH == 0 { flags } else { flags & OF_PATH };
        if flags & O_CREAT != 0 && Last::of(at.1) == Last::Slash {
            return self.check_parent(&self.key_of_name(at)?).and(Err(Errno(EISDIR)));
        }
        let follows = flags & O_NOFOLLOW == 0 && flags & (O_CREAT | O_EXCL) != O_CREAT | O_EXCL;
        let path = self.in_turn(if follows { self.key(at) } else { self.key_of_link(at) }?)?;
        let is_link = !follows && self.link_at(&path).is_some();
        if is_link && flags & O_PATH == 0 && flags & (O_CREAT | O_EXCL) != O_CREAT | O_EXCL {
            return Err(Errno(if flags & O_DIRECTORY == 0 { ELOOP } else { ENOTDIR }));
        }

        match self.machine().system().directory.join(&path).to_str() {
            Some("/dev/urandom" | "/dev/random") => return self.add(Kind::Random, flags),
            Some("/dev/null") => return self.add(Kind::Null, flags),
            Some("/dev/zero") => return self.add(Kind::Zero, flags),
            Some(path) if let Some(fd) = descriptor_at(path).filter(|_| self.is_of_program()) => {
                return self.open_again(fd, flags, mode);
            }
            Some(assertions::FILE) if self.machine().system().cluster.is_some() => {
                return self.add(Kind::Output(REPORTS), flags);
            }
            Some("/dev/tty") if self.is_of_program() => return Err(Errno(ENXIO)),
            _ => {}
        }

        let entry = self.entry_to_open(&path, flags, mode);
        if let Err(Errno(number @ (ENOENT | EEXIST))) = entry
            && !is_of_system(&path)
            && !self.is_lookup(&path)
        {
            tell(|| Act::File(shown(&path), FileCall::CannotOpen { exists: number == EEXIST }));
        }
        let entry = entry?;
        if self.is_of_program() && flags & O_PATH == 0 && self.is_fifo(entry.inode()) {
            return self.open_fifo(entry.inode(), flags);
        }

        let has_real = matches!(entry, Entry::RealFile { .. });
        let real = has_real.then(|| self.open_real(&path)).transpose()?;
        let file = File {
            open: OpenFile::new(self.machine(), path, entry.inode()),
            entry,
            real,
            position: 0,
            names: Vec::new(),
            locks: Default::default(),
        };
        let truncates = flags & O_TRUNC != 0 && file.writable(flags).is_ok();
        let fd = self.add(Kind::File(Mutex::new(file)), flags)?;
        if truncates {
            self.resize(fd, 0)?;
        } else if flags & O_CREAT != 0 {
            self.pay_for_change();
        }
        Ok(fd)
    }

    fn status_at(&self, at: At<'_>) -> Result<Status> {
        self.count_call();
        let key = self.key(at)?;
        if let Some(fd) = self.descriptor_named(&key) {
            return self.status(fd);
        }
        Ok(self.status_of(&key, self.entry(&key)?))
    }

    fn status_of_name(&self, at: At<'_>) -> Result<Status> {
        self.count_call();
        let key = self.key_of_link(at)?;
        let status = self.status_of(&key, self.entry(&key)?);
        Ok(match self.made_up_link(&key) {
            Some(target) => Status {
                kind: S_IFLNK,
                mode: 0o777,
                length: target.as_os_str().len() as u64,
                ..status
            },
            None => status,
        })
    }

    fn status(&self, fd: Fd) -> Result<Status> {
        self.pass_real(fd)?;
        self.count_call();
        let description = self.description(fd)?;
        let kind = match &description.kind {
            Kind::File(_) => {
                return self
                    .with_file(fd, |file, _| Ok(self.status_of(&file.open.path, file.entry)));
            }
            Kind::Pipe(end) if end.socket_type.is_none() => S_IFIFO,
            Kind::Socket(_) | Kind::Pipe(_) | Kind::Netlink(_) => S_IFSOCK,
            // Their inode has no kind.
            Kind::Epoll(_) | Kind::Counter(_) | Kind::Signals(_) => 0,
            _ => S_IFCHR,
        };
        Ok(Status { kind, mode: 0o600, links: 1, inode: description.inode, ..Status::default() })
    }

    fn canonical(&self, at: At<'_>) -> Result<PathBuf> {
        let key = self.key(at)?;
        self.entry(&key).map(|_| self.absolute(&key))
    }

    fn read_link(&self, at: At<'_>) -> Result<PathBuf> {
        self.target_of(&self.key_of_link(at)?)
    }

    fn read_at(&self, fd: Fd, most: usize, offset: u64) -> Result<Vec<u8>> {
        match self.usable(fd)?.kind {
            Kind::File(_) => self.read_file(fd, most, Some(offset)),
            Kind::Random | Kind::Null | Kind::Zero => self.read(fd, most),
            _ => Err(Errno(ESPIPE)),
        }
    }

    fn write_at(&self, fd: Fd, bytes: &[u8], offset: u64) -> Result<usize> {
        match self.usable(fd)?.kind {
            Kind::File(_) => self.write_file(fd, bytes, Some(offset)),
            Kind::Random | Kind::Null | Kind::Zero => self.write(fd, bytes),
            _ => Err(Errno(ESPIPE)),
        }
    }

    /// lseek(2).
    fn seek(&self, fd: Fd, to: SeekFrom) -> Result<u64> {
        match self.usable(fd)?.kind {
            Kind::File(_) => {}
            Kind::Socket(_)
            | Kind::Pipe(_)
            | Kind::Netlink(_)
            | Kind::Output(_)
            | Kind::Real(_) => return Err(Errno(ESPIPE)),
            _ => return Ok(0),
        }
        if matches!(to, SeekFrom::End(_)) {
            self.count_call();
        }
        self.with_file(fd, |file, _| {
            let position = match to {
                SeekFrom::Start(at) => Some(at).filter(|at| i64::try_from(*at).is_ok()),
                SeekFrom::Current(by) => file.position.checked_add_signed(by),
                SeekFrom::End(by) => {
                    self.status_of(&file.open.path, file.entry).length.checked_add_signed(by)
                }
            };
            file.position = position.ok_or(Errno(EINVAL))?;
            Ok(file.position)
        })
    }

    fn resize(&self, fd: Fd, length: u64) -> Result {
        if matches!(self.usable(fd)?.kind, Kind::Output(REPORTS)) {
            return Ok(());
        }
        self.with_file(fd, |file, flags| {
            let open = file.writable(flags).map_err(|_| Errno(EINVAL))?;
            if open.length() != length {
                open.resize(length)?;
            }
            // This holds also where the length stays (ftruncate(2)).
            let now = self.machine().lock().wall_clock;
            self.set_attribute(open.inode, |own| own.modified = Some(now));
            Ok(())
        })?;
        self.pay_for_change();
        Ok(())
    }

    fn allocate(&self, fd: Fd, bytes: Range<u64>) -> Result {
        self.preempt()?;
        self.with_file(fd, |file, flags| Ok(file.writable(flags)?.allocate(bytes)?))
    }

    fn punch_hole(&self, fd: Fd, bytes: Range<u64>) -> Result {
        self.with_file(fd, |file, flags| {
            let open = file.writable(flags)?;
            let stored =
                Vec::from_iter(self.machine().lock().disk.image.contents(open.inode).stored(bytes));
            for part in stored {
                open.write(part.start, &vec![0; (part.end - part.start) as usize])?;
            }
            Ok(())
        })?;
        self.pay_for_change();
        Ok(())
    }

    /// fsync(2).
    fn sync(&self, fd: Fd) -> Result {
        self.sync_bytes(fd, ALL_BYTES)
    }

    fn sync_range(&self, fd: Fd, bytes: Range<u64>) -> Result {
        self.sync_bytes(fd, pages_around(bytes))
    }

    /// syncfs(2).
    fn sync_disk(&self) -> Result {
        let mark = self.machine().lock().disk.sync_all();
        self.wait_until_durable(
            mark.ok_or_else(|| self.machine().failed_sync(Path::new(""), true))?,
        )?;
        tell(|| Act::SyncsDisk);
        Ok(())
    }

    /// posix_fadvise(2).
    fn evict(&self, fd: Fd) -> Result {
        let inode = self.with_file(fd, |file, _| Ok(file.open.inode))?;
        self.machine().lock().disk.evict(inode);
        Ok(())
    }

    fn space(&self) -> [u64; 2] {
        self.count_call();
        [CAPACITY, if self.machine().lock().disk.errors.full.lasts() { 0 } else { CAPACITY }]
    }

    fn set_mode(&self, fd: Fd, mode: u32) -> Result {
        let identity = self.with_file(fd, |file, _| Ok(file.identity()))?;
        self.set_attribute(identity, |own| own.mode = Some(mode & !S_IFMT));
        Ok(())
    }

    /// chown(2).
    fn set_owner(&self, status: Status, owner: [u32; 2]) {
        let new = [0, 1].map(|at| if owner[at] == u32::MAX { status.owner[at] } else { owner[at] });
        self.set_attribute(status.inode, |own| own.owner = Some(new));
    }

    fn set_modified(&self, fd: Fd, time: Duration) -> Result {
        let identity = self.with_file(fd, |file, _| Ok(file.identity()))?;
        let nanos = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        self.set_attribute(identity, |own| own.modified = Some(Time::from_nanos(nanos)));
        Ok(())
    }

    /// flock(2).
    fn lock(&self, fd: Fd, operation: i32) -> Result {
        self.usable(fd)?;
        let whole = |kind| RangeLock { kind, start: 0, end: u64::MAX, process: None };
        let kind = match operation & !LOCK_NB {
            LOCK_SH => F_RDLCK,
            LOCK_EX => F_WRLCK,
            _ => F_UNLCK,
        };
        self.transfer(operation & (LOCK_NB | LOCK_UN) == 0, None, |cx| {
            // As in Linux, a lock that changes its kind is released first.
            _ = self.poll_lock(fd, Family::Flock, whole(F_UNLCK), cx)?;
            self.poll_lock(fd, Family::Flock, whole(kind), cx)
        })
    }

    /// fcntl_locking(2).
    fn lock_range(&self, fd: Fd, wanted: RangeLock, waits: bool) -> Result {
        self.usable(fd)?;
        let (identity, mode) =
            self.with_file(fd, |file, flags| Ok((file.identity(), flags & O_ACCMODE)))?;
        if matches!((wanted.kind, mode), (F_WRLCK, O_RDONLY) | (F_RDLCK, O_WRONLY)) {
            return Err(Errno(EBADF));
        }
        // A free lock passes no turn on. Its caller may hold a mutex that all nodes share.
        if let Poll::Ready(result) =
            self.poll_lock(fd, Family::Fcntl, wanted, &Context::from_waker(Waker::noop()))
        {
            return result;
        }

        // Linux looks for no deadlock among the locks of open files.
        let can_deadlock = waits && wanted.process.is_some();
        let result = self.transfer(waits, None, |cx| {
            let result = self.poll_lock(fd, Family::Fcntl, wanted, cx);
            if result.is_pending() && can_deadlock {
                if self.would_deadlock(identity, wanted) {
                    return Poll::Ready(Err(Errno(EDEADLK)));
                }
                self.process.life().awaited_lock = Some((identity, wanted));
            }
            result
        });
        if can_deadlock {
            self.process.life().awaited_lock = None;
        }
        result
    }

    fn conflicting_lock(&self, fd: Fd, wanted: RangeLock) -> Result<Option<RangeLock>> {
        self.usable(fd)?;
        self.conflict(fd, Family::Fcntl, wanted, &Context::from_waker(Waker::noop()))
    }

    /// mmap(2).
    fn mappable(&self, fd: Fd, protection: i32, flags: i32) -> Result<Fd> {
        if !matches!(self.description(fd)?.kind, Kind::File(_)) {
            return Err(Errno(ENODEV));
        }
        self.with_file(fd, |file, open_flags| {
            let (is_shared, mode) = (flags & MAP_SHARED != 0, open_flags & O_ACCMODE);
            if mode == O_WRONLY || mode == O_RDONLY && is_shared && protection & PROT_WRITE != 0 {
                return Err(Errno(EACCES));
            }
            match (file.entry, &file.real) {
                // `mprotect` can allow stores later, and is not seen.
                (Entry::File(inode), _) => self.mirror_of(inode, is_shared && mode == O_RDWR),
                (_, Some(real)) => Ok(real.as_raw_fd()),
                (_, None) => Err(Errno(ENODEV)),
            }
        })
    }

    fn sync_mapped(&self, addresses: Range<usize>) -> Result {
        self.sync_mappings(addresses)
    }

    fn next_entry(&self, fd: Fd) -> Result<Option<(OsString, Status)>> {
        self.with_file(fd, |file, _| {
            if file.entry != Entry::Directory {
                return Err(Errno(ENOTDIR));
            }
            if file.position == 0 {
                // A real listing has no order either.
                file.names = Vec::from_iter(self.possible_names_in(&file.open.path));
                file.names.sort_by_cached_key(|name| Digest::of(&(self.tree.seed, name)));
                file.names.splice(0..0, [".".into(), "..".into()]);
            }
            while let Some(name) = file.names.get(file.position as usize) {
                file.position += 1;
                let path = match name.to_str() {
                    Some(".") => file.open.path.clone(),
                    Some("..") => file.open.path.parent().unwrap_or(&file.open.path).to_owned(),
                    _ => file.open.path.join(name),
                };
                if let Ok(entry) = self.entry(&path) {
                    return Ok(Some((name.clone(), self.status_of(&path, entry))));
                }
            }
            Ok(None)
        })
    }

    /// mkdir(2).
    fn create_directory(&self, at: At<'_>, mode: u32) -> Result {
        let path = self.in_turn(self.key_of_name(at)?)?;
        self.check_free(&path)?;
        self.machine().check_room(&path)?;
        tell(|| Act::File(shown(&path), FileCall::Create(Some("directory"))));
        self.machine().lock().disk.change(Change::Create(path.clone(), DIRECTORY));
        self.set_attributes_of_new(identity(&path, DIRECTORY), mode);
        self.pay_for_change();
        Ok(())
    }

    /// unlink(2) and rmdir(2).
    fn remove(&self, at: At<'_>, is_directory: bool) -> Result {
        let path = self.in_turn(self.key_of_name(at)?)?;
        match (Last::of(at.1), is_directory) {
            (Last::Dot, true) => return Err(Errno(EINVAL)),
            (Last::Dots, true) => return Err(Errno(ENOTEMPTY)),
            (Last::Root, true) => return Err(Errno(EBUSY)),
            (Last::Slash, false) => self.check_directory(&path)?,
            _ => {}
        }
        self.release(&path, is_directory)?;
        tell(|| Act::File(shown(&path), FileCall::Remove));
        self.machine().lock().disk.change(Change::Rename(path, None));
        self.pay_for_change();
        Ok(())
    }

    /// rename(2).
    fn rename(&self, from: At<'_>, to: At<'_>, may_replace: bool) -> Result {
        self.move_entry(
            &self.in_turn(self.key_of_name(from)?)?,
            &self.key_of_name(to)?,
            [from.1, to.1].map(Last::of),
            may_replace,
        )
    }

    /// symlink(2).
    fn symbolic_link(&self, target: &Path, at: At<'_>) -> Result {
        if target.as_os_str().is_empty() {
            return Err(Errno(ENOENT));
        }
        let (path, inode) = self.create_special(at, S_IFLNK | 0o777)?;
        self.machine().lock().disk.link_targets.insert(inode, target.to_owned());
        tell(|| Act::File(shown(&path), FileCall::Symlink(target.display().to_string())));
        self.pay_for_change();
        Ok(())
    }

    /// link(2).
    fn link(&self, from: At<'_>, to: At<'_>) -> Result {
        let from = self.in_turn(self.key_of_link(from)?)?;
        let (entry, last, to) = (self.entry(&from)?, Last::of(to.1), self.key_of_name(to)?);
        self.check_free_for_file(&to, last)?;
        check_device(&from, &to)?;
        if entry == Entry::Directory {
            return Err(Errno(EPERM));
        }
        let inode = self.own(&from)?;
        tell(|| Act::File(shown(&to), FileCall::Link(shown(&from))));
        self.machine().lock().disk.change(Change::Create(to, inode));
        self.pay_for_change();
        Ok(())
    }
}
