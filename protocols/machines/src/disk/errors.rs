//! A disk that is full, and one whose syncs fail.
//!
//! After a failed sync, Linux marks the pages clean, so the next sync succeeds without them. ext4 and XFS go on showing
//! the new data until it leaves the cache, and Btrfs shows the old at once (Rebello and others, "Can Applications Recover
//! from fsync Failures?", USENIX ATC 2020).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use sim_core::rng::Random as _;

use super::Disk;
use super::contents::{Contents, PAGE};
use super::image::{Change, Inode};

/// The faults of one kind that last now.
#[derive(Default)]
pub(crate) struct Trouble {
    count: u32,
    has_struck: bool,
}

impl Trouble {
    pub(crate) const fn set(&mut self, begins: bool) {
        self.count = if begins { self.count + 1 } else { self.count - 1 };
        self.has_struck &= !begins;
    }

    pub(crate) const fn lasts(&self) -> bool {
        self.count > 0
    }
}

#[derive(Default)]
pub(crate) struct Errors {
    pub(crate) full: Trouble,
    pub(crate) failing: Trouble,
    /// How many syncs of each file have failed. Each open file reports a rise once.
    failures: BTreeMap<Inode, u64>,
    /// The pages that are clean, but differ from the disk.
    pub(super) stale: BTreeMap<Inode, BTreeSet<u64>>,
}

impl Disk {
    /// How many of these bytes can be written. Those that replace others, or whose room was reserved, always can.
    pub(crate) fn room(&mut self, inode: Inode, bytes: Range<u64>) -> u64 {
        if !self.errors.full.lasts() {
            return bytes.end - bytes.start;
        }

        let mut end = self.reserved(inode).clamp(bytes.start, bytes.end);
        for part in self.image.contents(inode).stored(end..bytes.end) {
            if part.start == end {
                end = part.end;
            }
        }

        // The disk may become full within this write. Linux then ends it with a page, but a short record could lie
        // across the end of one at any of its bytes. That does not hold for the first record of a file.
        if end < bytes.end
            && !std::mem::replace(&mut self.errors.full.has_struck, true)
            && self.random.below(4) > 0
        {
            let first = end / PAGE;
            end = match bytes.end.div_ceil(PAGE) - first {
                1 if bytes.start == 0 => end,
                1 => end + self.random.below(bytes.end - end),
                pages => (first + 1 + self.random.below(pages - 1)) * PAGE,
            };
        }
        end - bytes.start
    }

    /// A directory often has room left in its last block.
    pub(crate) fn has_room_for_name(&mut self) -> bool {
        !self.errors.full.lasts() || self.random.below(4) > 0
    }

    pub(crate) fn failures(&self, inode: Inode) -> u64 {
        self.errors.failures.get(&inode).copied().unwrap_or(0)
    }

    /// Whether a sync that has something to write fails. The first of each fault does.
    pub(super) fn draws_failure(&mut self) -> bool {
        let failing = &mut self.errors.failing;
        failing.lasts()
            && (!std::mem::replace(&mut failing.has_struck, true) || self.random.below(2) == 0)
    }

    /// Lets the pages that have become dirty since this place in the log keep their old contents on the disk.
    pub(super) fn drop_pages(&mut self, inode: Inode, since: usize) {
        *self.errors.failures.entry(inode).or_default() += 1;

        let (mut old, mut pages) = (self.logged(inode, since), BTreeSet::new());
        let mut cached = old.clone();
        for (_, change) in self.log.iter().filter(|(place, _)| *place >= since) {
            match change {
                // What a sync of some bytes has written stays written.
                Change::SyncBytes(file, _, bytes) if *file == inode => {
                    let synced = bytes.start / PAGE..bytes.end.div_ceil(PAGE);
                    for page in pages.extract_if(synced, |_| true) {
                        old.write(page * PAGE, &cached.read(page * PAGE, PAGE as usize));
                    }
                }
                _ if change.file() != Some(inode) => {}
                Change::Write(_, start, bytes) => {
                    pages.extend(start / PAGE..(start + bytes.len() as u64).div_ceil(PAGE));
                    change.apply_to(&mut cached);
                }
                _ => {
                    change.apply_to(&mut cached);
                    change.apply_to(&mut old);
                }
            }
        }
        old.resize(self.image.contents(inode).length());
        for page in &pages {
            self.append(Change::Write(
                inode,
                page * PAGE,
                old.read(page * PAGE, PAGE as usize).into(),
            ));
        }

        self.errors.stale.entry(inode).or_default().extend(pages);
        if self.random.below(2) == 0 {
            self.evict(inode);
        }
    }

    /// A write makes its whole page dirty again, with whatever that has in the cache.
    pub(super) fn revive_pages(&mut self, inode: Inode, bytes: Range<u64>) {
        let Some(stale) = self.errors.stale.get_mut(&inode) else { return };
        let pages = bytes.start / PAGE..bytes.end.div_ceil(PAGE);
        for page in Vec::from_iter(pages.filter(|page| stale.remove(page))) {
            let cached = self.image.contents(inode).read(page * PAGE, PAGE as usize);
            self.append(Change::Write(inode, page * PAGE, cached.into()));
        }
    }

    pub(crate) fn evict(&mut self, inode: Inode) {
        if self.errors.stale.contains_key(&inode) {
            self.collect_stores(inode, super::ALL_BYTES);
            self.errors.stale.remove(&inode);
            self.image.files.insert(inode, self.logged(inode, self.next_place));
            self.refill_mirror(inode);
        }
    }

    pub(super) fn evict_all(&mut self) {
        for inode in Vec::from_iter(self.errors.stale.keys().copied()) {
            self.evict(inode);
        }
    }

    fn changes_of(&self, inode: Inode, places: Range<usize>) -> impl Iterator<Item = &Change> {
        let is_meant = move |(place, change): &&(usize, Change)| {
            places.contains(place) && change.file() == Some(inode)
        };
        self.log.iter().filter(is_meant).map(|(_, change)| change)
    }

    /// A file as it would be on the disk after so many changes and a sync.
    fn logged(&self, inode: Inode, count: usize) -> Contents {
        let mut file = self.settled.contents(inode).clone();
        for change in self.changes_of(inode, 0..count) {
            change.apply_to(&mut file);
        }
        file
    }
}
