//! The files of a machine: what its page cache shows, and the log of changes from which a power failure draws.
//!
//! Each sync is a record on the kernel's disk. So the kernel decides how long it takes, and whether it has counted when
//! the power fails.

mod contents;
mod image;
mod rules;
mod syncs;
mod sectors;
mod power;
mod errors;
mod mirrors;
mod write_back;
mod settling;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};

use sim_core::digest::Digest;
use sim_core::machine::DiskLoss;
use sim_core::message::{DiskMark, Record, Stored};
use sim_core::rng::Draw;
use sim_core::time::Time;

pub(crate) use self::contents::pages_around;
use self::errors::Errors;
use self::image::Image;
pub(crate) use self::image::{Change, DIRECTORY, Inode, is_within};
pub(crate) use self::rules::{Guarantee, Rules};
use self::settling::Growth;
pub(crate) use self::settling::MOST_KEPT;
pub(crate) use self::write_back::WRITE_BACK_INTERVAL;
use crate::config::Config;
use crate::logs::MOST_QUOTED_BYTES;
use crate::machine::{draw, wait};
use crate::moments::FileSteps;

/// The length of a file, with its holes.
pub(crate) const CAPACITY: u64 = 1 << 40;

pub(crate) const ALL_BYTES: Range<u64> = 0..u64::MAX;

/// Of a series of writes to one file, so many are disk events, and then ever fewer.
const FIRST_WRITES: u64 = 4;

pub(crate) fn size(bytes: u64) -> io::Result<u64> {
    if bytes > CAPACITY {
        let reason = "a simulated file has a length of at most 1 TiB";
        return Err(io::Error::new(ErrorKind::FileTooLarge, reason));
    }
    Ok(bytes)
}

/// The files below this are in memory. They need no room on the disk, and a power failure takes them all.
pub(crate) const IN_MEMORY: &str = "/dev/shm";

pub(crate) fn is_in_memory(path: &Path) -> bool {
    is_within(path, Path::new(IN_MEMORY))
}

/// A path in a story, where the working directory is `/`.
pub(crate) fn shown(path: &Path) -> String {
    Path::new("/").join(path).display().to_string()
}

/// What the kernel stores.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Receipt {
    /// The number of a boot, and a place in its log.
    Change(u64, usize),
}

impl Record for Receipt {
    sim_core::kinds! { _ => "write" }
}

/// Metadata, which no crash loses. `None` stands for the default.
#[derive(Clone, Copy, Default)]
pub(crate) struct Attributes {
    /// One of the constants `S_IF…`, for a name that is neither a file nor a directory.
    pub(crate) kind: Option<u32>,
    pub(crate) mode: Option<u32>,
    pub(crate) owner: Option<[u32; 2]>,
    pub(crate) created: Option<Time>,
    pub(crate) modified: Option<Time>,
    /// The bytes up to here have room on the disk.
    pub(crate) reserved: u64,
}

/// The number that `stat` shows. Directories and real files have no inode of their own.
pub(crate) fn identity(path: &Path, inode: Inode) -> u64 {
    if inode == DIRECTORY { Digest::of(&path) } else { inode }
}

/// The files of a disk on which all is durable.
#[derive(Clone, Default)]
pub(crate) struct Snapshot {
    image: Image,
    attributes: BTreeMap<u64, Attributes>,
    link_targets: BTreeMap<Inode, PathBuf>,
}

impl Snapshot {
    /// A copy of another disk, or an empty one, with some files of this one and their folders.
    pub(crate) fn add_files_to(&self, other: Option<&Self>, is_wanted: fn(&Path) -> bool) -> Self {
        let mut sum = other.cloned().unwrap_or_default();
        for (name, inode) in
            self.image.all_names().filter(|(name, inode)| *inode != DIRECTORY && is_wanted(name))
        {
            // A real folder stays, so that its other files can be seen.
            let folder = name
                .parent()
                .filter(|it| self.image.get(it).is_some() && sum.image.get(it).is_none());
            if let Some(folder) = folder {
                sum.image.apply(&Change::Adopt(folder.to_owned(), DIRECTORY, Arc::default()));
            }

            let contents = self.image.contents(inode);
            sum.image.last_inode += 1;
            let bytes = contents.read(0, contents.length() as usize).into();
            sum.image.apply(&Change::Adopt(name.to_owned(), sum.image.last_inode, bytes));
        }
        sum
    }
}

/// The changes of a file since it was last clean.
struct Dirty {
    /// The place of the first in the log.
    since: usize,
    /// From the first byte that was written to the last.
    written: Option<Range<u64>>,
}

impl Dirty {
    fn add(&mut self, change: &Change) {
        let Change::Write(_, start, bytes) = change else { return };
        let end = start + bytes.len() as u64;
        let earlier = self.written.take().unwrap_or(*start..end);
        self.written = Some(earlier.start.min(*start)..earlier.end.max(end));
    }

    /// Whether a sync of these bytes leaves the file clean. Its length becomes durable with any of its bytes.
    fn is_within(&self, synced: &Range<u64>) -> bool {
        self.written.as_ref().is_none_or(|it| synced.start <= it.start && it.end <= synced.end)
    }
}

pub(crate) struct Disk {
    config: Config,
    pub(crate) rules: Rules,
    random: Draw,
    pub(crate) wall_clock: Time,
    pub(crate) errors: Errors,

    /// What processes see.
    pub(crate) image: Image,
    pub(crate) attributes: BTreeMap<u64, Attributes>,
    /// Where each symbolic link leads. That is as durable as its name.
    pub(crate) link_targets: BTreeMap<Inode, PathBuf>,
    mirrors: BTreeMap<Inode, mirrors::Mirror>,
    pub(crate) boots: u64,
    /// Whether it is a copy that still lacks the files of its own host, such as `/etc/hostname`.
    pub(crate) is_of_other_host: bool,
    /// What is durable before the changes of the log.
    settled: Image,
    /// The changes since the boot that have not settled, each with its place among all.
    log: Vec<(usize, Change)>,
    next_place: usize,
    growth: Growth,
    /// Whether a process has changed it since its boot. To adopt a file changes nothing that a process could see.
    is_changed: bool,
    /// The files that have been open. Each descriptor has a share of the token.
    open: BTreeMap<Inode, Weak<()>>,
    dirty: BTreeMap<Inode, Dirty>,
    dirty_directories: BTreeSet<PathBuf>,
    /// The next place in the log at each of the last rounds of write-back.
    ages: VecDeque<usize>,

    /// What the kernel has not got yet.
    pub(crate) receipts: Vec<Receipt>,
    /// The mark and the place of each change whose receipt is not durable yet.
    unconfirmed: VecDeque<(u64, usize)>,
    written: u64,
    durable: u64,
    waiting: Vec<Waker>,

    /// Whether something has happened in this step at which the search can aim a fault.
    pub(crate) has_event: bool,
    pub(crate) is_before_sync: bool,
    pub(crate) steps: FileSteps,
    writes_in_series: u64,
    /// The mark of the last sync that had something to write.
    last_useful_sync: u64,
}

impl Disk {
    pub(crate) fn new(config: Config, seed: u64) -> Self {
        Self {
            rules: Rules::of(&config),
            config,
            random: draw(Digest::of(&(seed, "disk"))),
            wall_clock: Time::ZERO,
            errors: Errors::default(),
            image: Image::default(),
            attributes: BTreeMap::new(),
            link_targets: BTreeMap::new(),
            mirrors: BTreeMap::new(),
            boots: 0,
            is_of_other_host: false,
            settled: Image::default(),
            log: Vec::new(),
            next_place: 0,
            growth: Growth::default(),
            is_changed: false,
            open: BTreeMap::new(),
            dirty: BTreeMap::new(),
            dirty_directories: BTreeSet::new(),
            ages: VecDeque::new(),
            receipts: Vec::new(),
            unconfirmed: VecDeque::new(),
            written: 0,
            durable: 0,
            waiting: Vec::new(),
            has_event: false,
            is_before_sync: false,
            steps: FileSteps::default(),
            writes_in_series: 0,
            last_useful_sync: 0,
        }
    }

    /// Takes over what a power failure has left of an earlier disk, and returns the losses.
    pub(crate) fn recover(
        &mut self,
        earlier: Self,
        stored: &[Stored<Receipt>],
        written: DiskMark,
        seed: u64,
    ) -> Vec<DiskLoss> {
        let mut confirmed = BTreeSet::new();
        for receipt in stored {
            if let Stored::Intact(Receipt::Change(boot, place)) = *receipt
                && boot == earlier.boots
            {
                confirmed.insert(place);
            }
        }

        let (mut changes, mut losses) = (Vec::new(), Vec::new());
        let mut in_memory = BTreeSet::new();
        for &(place, ref change) in &earlier.log {
            if change.paths().iter().any(|path| is_in_memory(path)) {
                in_memory.extend(if let Change::Create(_, inode) = change {
                    Some(*inode)
                } else {
                    None
                });
                continue;
            }
            if change.file().is_some_and(|inode| in_memory.contains(&inode)) {
                continue;
            }

            if !change.is_sync() || confirmed.contains(&place) {
                changes.push((place, change));
            }
        }

        self.settled = earlier.settled;
        let changes = syncs::resolve(&changes, &self.rules);
        losses.extend(self.settled.survive(&changes, &self.rules, [seed, earlier.boots]));

        let linked = BTreeSet::from_iter(self.settled.names.values().copied());
        self.settled.files.retain(|inode, _| linked.contains(inode));
        self.image = self.settled.clone();
        (self.attributes, self.boots) = (earlier.attributes, earlier.boots + 1);
        self.link_targets = earlier.link_targets;
        (self.written, self.durable) = (written.0, written.0);
        losses
    }

    /// What it would have after a clean shutdown.
    pub(crate) fn snapshot(&mut self) -> Snapshot {
        let Self { mut image, attributes, link_targets, .. } = self.detach();
        image.apply(&Change::Rename(IN_MEMORY.into(), None));
        Snapshot { image, attributes, link_targets }
    }

    /// Whether no process has started on it in this run.
    pub(crate) const fn is_new(&self) -> bool {
        self.boots == 0 && self.next_place == 0
    }

    pub(crate) const fn is_unchanged(&self) -> bool {
        !self.is_changed
    }

    /// Keeps the bytes of a file for as long as the token lives, also without a name.
    pub(crate) fn hold(&mut self, inode: Inode) -> Arc<()> {
        let token = self.open.get(&inode).and_then(Weak::upgrade).unwrap_or_default();
        self.open.insert(inode, Arc::downgrade(&token));
        token
    }

    /// Fills a new disk. The pages stay shared until they are written.
    pub(crate) fn restore(&mut self, snapshot: &Snapshot) {
        assert_eq!(self.next_place, 0, "only a new disk is restored");
        Snapshot {
            image: self.image,
            attributes: self.attributes,
            link_targets: self.link_targets,
        } = snapshot.clone();
        self.settled = self.image.clone();
    }

    /// Ends all syncs at once, without a kernel. Returns the threads that wait for them.
    pub(crate) fn finish_syncs(&mut self) -> Vec<Waker> {
        self.receipts.clear();
        self.set_durable(DiskMark(self.written))
    }

    /// Takes the disk from a process that has ended. Its threads are left with a copy, which nobody else sees.
    pub(crate) fn detach(&mut self) -> Self {
        self.collect_all_stores();
        let copy = Self { image: self.image.clone(), ..Self::new(self.config.clone(), 0) };
        self.waiting.clear();
        self.mirrors.clear();
        if !self.config.stale_pages {
            self.evict_all();
        }
        std::mem::replace(self, copy)
    }

    fn append(&mut self, change: Change) {
        if change.is_sync() {
            self.receipts.push(Receipt::Change(self.boots, self.next_place));
            self.written += 1;
            self.unconfirmed.push_back((self.written, self.next_place));
        }
        self.is_changed |= !matches!(change, Change::Adopt(..));
        self.growth.add(&change);
        self.log.push((self.next_place, change));
        self.next_place += 1;
    }

    pub(crate) fn change(&mut self, change: Change) {
        self.settle_if_due();
        if let Change::Rename(from, Some(to)) = &change
            && let (Ok(moved), Ok(_)) = (self.image.find(from), self.image.find(to))
            && moved != DIRECTORY
        {
            self.collect_stores(moved, ALL_BYTES);
            self.append(Change::Replace(moved));
        }

        match &change {
            Change::Write(inode, start, bytes) => {
                self.collect_stores(*inode, *start..start + bytes.len() as u64);
            }
            Change::Resize(inode, _) => {
                self.steps.add("resize", Path::new(""));
                self.collect_stores(*inode, ALL_BYTES);
            }
            Change::Create(path, _) => {
                self.steps.add("create", path);
                self.steps.fresh_names.push(format!("creates {}", path.display()));
            }
            Change::Rename(path, new) => {
                self.steps.add("rename", path);
                let verb = if new.is_some() { "renames" } else { "removes" };
                self.steps.fresh_names.push(format!("{verb} {}", path.display()));
            }
            _ => {}
        }

        let goes_on = matches!((self.log.last(), &change), (Some((_, Change::Write(one, ..))), Change::Write(other, ..)) if one == other);
        self.writes_in_series = if goes_on { self.writes_in_series + 1 } else { 1 };
        self.has_event |=
            self.writes_in_series <= FIRST_WRITES || self.writes_in_series.is_power_of_two();

        self.update_mirror(&change);
        self.cache(change);
    }

    fn cache(&mut self, change: Change) {
        self.stamp(&change);
        if let Change::Write(inode, start, bytes) = &change {
            self.revive_pages(*inode, *start..start + bytes.len() as u64);
        }
        self.image.apply(&change);
        self.append(change);
    }

    /// Sets the times of what a change touches, and marks that as dirty.
    fn stamp(&mut self, change: &Change) {
        let now = Some(self.wall_clock);
        for directory in change.paths().iter().filter_map(|path| path.parent()) {
            self.dirty_directories.insert(directory.to_owned());
            self.attributes.entry(identity(directory, DIRECTORY)).or_default().modified = now;
        }

        match change {
            Change::Create(path, inode) if *inode == DIRECTORY || self.image.links(*inode) == 0 => {
                self.attributes.insert(
                    identity(path, *inode),
                    Attributes { created: now, modified: now, ..Attributes::default() },
                );
            }
            Change::Rename(from, Some(to)) => {
                let moved = self.attributes.get(&identity(from, DIRECTORY)).copied();
                self.attributes.extend(moved.map(|moved| (identity(to, DIRECTORY), moved)));
            }
            Change::Write(inode, ..) | Change::Resize(inode, _) => {
                let clean = Dirty { since: self.next_place, written: None };
                self.dirty.entry(*inode).or_insert(clean).add(change);
                let attributes = self.attributes.entry(*inode).or_default();
                attributes.modified = now;
                if let Change::Resize(_, length) = change
                    && *length < self.image.contents(*inode).length()
                {
                    attributes.reserved = attributes.reserved.min(*length);
                }
            }
            _ => {}
        }
    }

    fn reserved(&self, inode: Inode) -> u64 {
        self.attributes.get(&inode).map_or(0, |attributes| attributes.reserved)
    }

    /// The moment before a sync is a disk event, since the code may have answered after its last write.
    pub(crate) fn announce_sync(&mut self, inode: Inode, path: &Path) {
        self.collect_stores(inode, ALL_BYTES);
        if self.is_dirty(inode, path) {
            self.is_before_sync = true;
            self.steps.add("sync", path);
        }
        self.has_event |= self.is_before_sync;
    }

    fn is_dirty(&self, inode: Inode, path: &Path) -> bool {
        self.dirty.contains_key(&inode) || self.dirty_directories.contains(path)
    }

    /// Begins to sync the file or the directory that was opened at this path. `None` if that fails.
    pub(crate) fn sync(
        &mut self,
        inode: Inode,
        path: &Path,
        bytes: Range<u64>,
    ) -> Option<DiskMark> {
        self.collect_stores(inode, bytes.clone());
        let is_useful = self.is_dirty(inode, path);
        self.dirty_directories.remove(path);
        if is_useful && self.draws_failure() {
            if let Some(dirty) = self.dirty.remove(&inode) {
                self.drop_pages(inode, dirty.since);
            }
            return None;
        }
        if self.dirty.get(&inode).is_some_and(|dirty| dirty.is_within(&bytes)) {
            self.dirty.remove(&inode);
        }

        self.append(match inode {
            DIRECTORY => Change::SyncDirectory(path.to_owned()),
            _ => Change::SyncBytes(inode, path.to_owned(), bytes),
        });
        if is_useful {
            self.last_useful_sync = self.written;
        }
        Some(DiskMark(self.written))
    }

    /// The same for everything.
    pub(crate) fn sync_all(&mut self) -> Option<DiskMark> {
        self.collect_all_stores();
        for inode in Vec::from_iter(self.dirty.keys().copied()) {
            self.sync(inode, Path::new(""), ALL_BYTES)?;
        }
        self.append(Change::Sync(DIRECTORY));
        Some(DiskMark(self.written))
    }

    /// Takes the place of a real file with these bytes, or of a real directory.
    pub(crate) fn adopt(&mut self, path: &Path, bytes: Option<Vec<u8>>) -> Inode {
        self.image.last_inode += 1;
        let inode = if bytes.is_some() { self.image.last_inode } else { DIRECTORY };
        self.change(Change::Adopt(path.to_owned(), inode, bytes.unwrap_or_default().into()));
        inode
    }

    /// Returns the tasks that wait for a sync.
    pub(crate) fn set_durable(&mut self, mark: DiskMark) -> Vec<Waker> {
        self.has_event |= self.durable < self.last_useful_sync && !self.waiting.is_empty();
        self.durable = mark.0;
        while self.unconfirmed.pop_front_if(|(written, _)| *written <= mark.0).is_some() {}
        std::mem::take(&mut self.waiting)
    }

    pub(crate) fn poll_durable(&mut self, mark: DiskMark, cx: &Context<'_>) -> Poll<()> {
        if mark.0 <= self.durable { Poll::Ready(()) } else { wait(&mut self.waiting, cx) }
    }

    pub(crate) fn create(&mut self, path: &Path) -> Inode {
        self.image.last_inode += 1;
        self.change(Change::Create(path.to_owned(), self.image.last_inode));
        self.image.last_inode
    }

    pub(crate) fn rename(&mut self, from: &Path, to: Option<&Path>) -> io::Result<()> {
        if self.image.find(from)? == DIRECTORY
            || to.is_some_and(|to| matches!(self.image.find(to), Ok(DIRECTORY)))
        {
            return Err(ErrorKind::IsADirectory.into());
        }
        self.change(Change::Rename(from.to_owned(), to.map(Path::to_owned)));
        Ok(())
    }
}
