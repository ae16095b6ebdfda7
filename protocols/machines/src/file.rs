//! An open file, as both libc and `synod_test::fs` use it: its errors, and its lines in a story.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use sim_core::machine::{Act, FileCall};
use sim_core::message::DiskMark;

use crate::disk::{ALL_BYTES, Change, DIRECTORY, Inode, MOST_KEPT, is_in_memory, shown, size};
use crate::logs::{quoted, tell};
use crate::machine::Machine;
use crate::supervisor::Injected;

#[derive(Debug)]
pub(crate) struct OpenFile {
    pub(crate) machine: Machine,
    pub(crate) path: PathBuf,
    pub(crate) inode: Inode,
    /// The failed syncs of the file that it has reported, or that came before it was opened.
    known_failures: AtomicU64,
    /// Tells the disk that the file is in use.
    _token: Arc<()>,
}

impl Machine {
    /// Checks that there is room for a new file or directory.
    pub(crate) fn check_room(&self, path: &Path) -> io::Result<()> {
        let has_room = is_in_memory(path) || self.lock().disk.has_room_for_name();
        if has_room { Ok(()) } else { Err(self.no_room("create", path)) }
    }

    /// Checks that the simulation can keep so many more bytes. Beyond that, it gives up: an error of the disk would be
    /// blamed on the program.
    pub(crate) fn check_size(&self, path: &Path, more: u64) -> io::Result<()> {
        if self.lock().disk.can_keep(more) {
            return Ok(());
        }
        let (path, most) = (shown(path), MOST_KEPT >> 30);
        let sentence = format!(
            "fills its disk with {path}: a simulated disk holds {most} GiB of files, and as much of unsynced writes. \
             A removed file counts until its directory is synced. Let it write less, or use smaller segments"
        );
        let seed = self.system().run().seed;
        let reason = format!("in the run with seed {seed}, {} {sentence}", self.label());
        self.system().seen().fatal.get_or_insert(reason);
        self.fail(sentence);
        Err(ErrorKind::StorageFull.into())
    }

    fn no_room(&self, verb: &'static str, path: &Path) -> io::Error {
        self.inject(Injected::DiskFull);
        tell(|| Act::File(shown(path), FileCall::DiskFull(verb)));
        ErrorKind::StorageFull.into()
    }

    pub(crate) fn failed_sync(&self, path: &Path, is_file: bool) -> io::Error {
        self.inject(Injected::DiskFail);
        tell(|| Act::File(shown(path), FileCall::CannotSync { drops_pages: is_file }));
        io::Error::other("Input/output error")
    }
}

impl OpenFile {
    pub(crate) fn new(machine: &Machine, path: PathBuf, inode: Inode) -> Self {
        let known_failures = AtomicU64::new(machine.lock().disk.failures(inode));
        let _token = machine.lock().disk.hold(inode);
        Self { machine: machine.clone(), path, inode, known_failures, _token }
    }

    pub(crate) fn length(&self) -> u64 {
        self.machine.lock().disk.image.contents(self.inode).length()
    }

    pub(crate) fn read(&self, start: u64, most: usize) -> Vec<u8> {
        let end = start.saturating_add(most as u64);
        self.machine.lock().disk.collect_stores(self.inode, start..end);
        let bytes = self.machine.lock().disk.image.contents(self.inode).read(start, most);
        // Each read of a whole file ends with an empty one, which says nothing. Nor do the files of the system.
        if (!bytes.is_empty() || start == 0)
            && !["/etc", "/proc"].iter().any(|it| self.path.starts_with(it))
        {
            tell(|| Act::File(shown(&self.path), FileCall::Read(quoted(&bytes), start)));
        }
        bytes
    }

    /// For how many of these bytes there is room.
    fn room(&self, bytes: Range<u64>) -> u64 {
        if is_in_memory(&self.path) {
            return bytes.end - bytes.start;
        }
        self.machine.lock().disk.room(self.inode, bytes)
    }

    pub(crate) fn write(&self, start: u64, bytes: &[u8]) -> io::Result<usize> {
        let end = size(start.saturating_add(bytes.len() as u64))?;
        self.machine.check_size(&self.path, bytes.len() as u64)?;
        let count = self.room(start..end) as usize;
        if count == 0 {
            return Err(self.machine.no_room("write to", &self.path));
        }

        self.machine.lock().disk.change(Change::Write(self.inode, start, bytes[..count].into()));
        tell(|| Act::File(shown(&self.path), FileCall::Write(quoted(&bytes[..count]), start)));
        if count < bytes.len() {
            self.machine.inject(Injected::DiskFull);
            tell(|| {
                Act::Other(format!(
                    "has written only {count} of {} bytes: the disk is full",
                    bytes.len()
                ))
            });
        }
        Ok(count)
    }

    pub(crate) fn resize(&self, length: u64) -> io::Result<()> {
        self.machine.lock().disk.change(Change::Resize(self.inode, size(length)?));
        tell(|| Act::File(shown(&self.path), FileCall::SetLength(length)));
        Ok(())
    }

    pub(crate) fn allocate(&self, Range { start, end }: Range<u64>) -> io::Result<()> {
        let room = self.room(start..size(end)?);
        if room < end - start {
            return Err(self.machine.no_room("allocate", &self.path));
        }

        let disk = &mut self.machine.lock().disk;
        let attributes = disk.attributes.entry(self.inode).or_default();
        attributes.reserved = attributes.reserved.max(end);
        Ok(())
    }

    pub(crate) fn announce_sync(&self) {
        self.machine.lock().disk.announce_sync(self.inode, &self.path);
    }

    /// Returns the mark to wait for. As since Linux 4.13, it also fails for pages that another descriptor's sync has dropped.
    pub(crate) fn begin_sync(&self) -> io::Result<DiskMark> {
        self.begin_sync_of(ALL_BYTES)
    }

    pub(crate) fn begin_sync_of(&self, bytes: Range<u64>) -> io::Result<DiskMark> {
        let mark = self.machine.lock().disk.sync(self.inode, &self.path, bytes);
        let failures = self.machine.lock().disk.failures(self.inode);
        let has_news = self.known_failures.swap(failures, Relaxed) < failures;
        mark.filter(|_| !has_news)
            .ok_or_else(|| self.machine.failed_sync(&self.path, self.inode != DIRECTORY))
    }

    pub(crate) fn end_sync(&self) {
        tell(|| Act::File(shown(&self.path), FileCall::Sync));
    }
}
