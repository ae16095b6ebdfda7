//! Frees what no power failure can bring back, so that memory follows the size of a disk and not all that was written.
//!
//! A change has *settled* once every power failure would keep it. It then moves from the log into the image on which
//! the log builds. A file is forgotten once it is closed and no name of it can come back.

use std::collections::{BTreeMap, BTreeSet};

use super::image::{Change, DIRECTORY, Inode};
use super::rules::Guarantee;
use super::{Disk, is_in_memory, syncs};

/// The most bytes in the files of one disk, and the most in its unsynced writes.
pub(crate) const MOST_KEPT: u64 = 1 << 30;

/// The log grows by at least so many bytes between two rounds.
const LEAST_GROWTH: u64 = 4 << 20;

/// What an entry of the log weighs beside its bytes.
const ENTRY_BYTES: u64 = 128;

/// Decides when the next round is due.
#[derive(Default)]
pub(super) struct Growth {
    /// The weight of the entries since the last round.
    added: u64,
    /// That of the entries and files which the last round has left. The next looks at them again, so it waits for as much.
    left: u64,
    is_overfull: bool,
}

impl Growth {
    pub(super) fn add(&mut self, change: &Change) {
        self.added += ENTRY_BYTES + bytes_of(change);
    }
}

fn bytes_of(change: &Change) -> u64 {
    match change {
        Change::Write(_, _, bytes) | Change::Adopt(_, _, bytes) => bytes.len() as u64,
        _ => 0,
    }
}

fn is_of_memory(change: &Change) -> bool {
    change.paths().iter().any(|path| is_in_memory(path))
}

impl Disk {
    /// Whether it can take so many more bytes within [`MOST_KEPT`]. That is exact up to the growth between two rounds.
    pub(crate) const fn can_keep(&self, more: u64) -> bool {
        !self.growth.is_overfull && more <= MOST_KEPT
    }

    pub(super) fn settle_if_due(&mut self) {
        if self.growth.added >= LEAST_GROWTH.max(self.growth.left) {
            self.settle();
        }
    }

    fn settle(&mut self) {
        // A sync whose receipt is not durable may not count.
        let end = self.unconfirmed.front().map_or(self.next_place, |(_, place)| *place);
        let later = self.log.split_off(self.log.partition_point(|(place, _)| *place < end));

        let mut stays = vec![false; self.log.len()];
        self.settle_names(&mut stays);
        let changed = self.settle_bytes(&mut stays);
        // A power failure asks whether the program has ever synced a single file or directory.
        let is_strict =
            |it: &Change| matches!(it, Change::SyncBytes(..) | Change::SyncDirectory(_));
        if let Some(last) = self.log.iter().rposition(|(_, change)| is_strict(change)) {
            stays[last] = true;
        }

        let mut stays = stays.into_iter();
        self.log.retain(|_| stays.next() == Some(true));
        self.log.extend(later);
        self.share_pages(changed);
        self.forget_files();

        let in_files: u64 = self.image.files.values().map(|file| file.stored_bytes()).sum();
        let in_log: u64 = self.log.iter().map(|(_, change)| bytes_of(change)).sum();
        self.growth = Growth {
            added: 0,
            left: (self.log.len() + self.image.files.len()) as u64 * ENTRY_BYTES,
            is_overfull: in_files.max(in_log) > MOST_KEPT,
        };
    }

    /// Applies the durable changes of names, by the code of a power failure, and marks the others.
    fn settle_names(&mut self, stays: &mut [bool]) {
        let mut of_names = Vec::new();
        for (at, (place, change)) in self.log.iter().enumerate() {
            if is_of_memory(change) {
                stays[at] = true;
            } else if !matches!(change, Change::Write(..) | Change::Resize(..)) {
                of_names.push((*place, change));
            }
        }
        let resolved = syncs::resolve(&of_names, &self.rules);
        let has_order = self.rules.has(Guarantee::OrderedNames);
        let mut unsynced =
            self.settled.apply_synced(&resolved, has_order).remove(&DIRECTORY).unwrap_or_default();

        // Of equal changes the earlier ones become durable first, so the unsynced ones are found from the end.
        for (at, (_, change)) in self.log.iter().enumerate().rev() {
            stays[at] |= unsynced.pop_if(|last| *last == change).is_some();
        }
        assert!(unsynced.is_empty(), "each unsynced change of a name is in the log");
    }

    /// Applies the changes of each file up to its first that is not durable, and marks the rest with their syncs.
    /// Returns the files that have changed.
    fn settle_bytes(&mut self, stays: &mut [bool]) -> BTreeSet<Inode> {
        let first_unsynced = self.first_unsynced();
        let mut changed = BTreeSet::new();
        for (at, (_, change)) in self.log.iter().enumerate() {
            let (Change::Write(inode, ..)
            | Change::Resize(inode, _)
            | Change::SyncBytes(inode, ..)
            | Change::Adopt(_, inode, _)) = change
            else {
                continue;
            };
            if first_unsynced.get(inode).is_some_and(|first| at >= *first) {
                stays[at] = true;
                continue;
            }
            // An adopted file has come with its name.
            if matches!(change, Change::Write(..) | Change::Resize(..)) {
                self.settled.apply(change);
            }
            changed.insert(*inode);
        }
        changed
    }

    /// For each file, the position in the log of its first change that a power failure could lose in part.
    fn first_unsynced(&self) -> BTreeMap<Inode, usize> {
        let mut unsynced: BTreeMap<Inode, Vec<usize>> = BTreeMap::new();
        for (at, (_, change)) in self.log.iter().enumerate() {
            match change {
                Change::Write(inode, ..) | Change::Resize(inode, _) => {
                    unsynced.entry(*inode).or_default().push(at);
                }
                Change::Sync(inode) => _ = unsynced.remove(inode),
                Change::Replace(inode) if self.rules.has(Guarantee::SafeRename) => {
                    unsynced.remove(inode);
                }
                Change::SyncBytes(inode, _, synced) => {
                    unsynced.entry(*inode).or_default().retain(|at| match &self.log[*at].1 {
                        Change::Write(_, start, bytes) => {
                            *start < synced.start || start + bytes.len() as u64 > synced.end
                        }
                        _ => false,
                    });
                }
                Change::WriteBack(end) => {
                    for positions in unsynced.values_mut() {
                        positions.retain(|at| self.log[*at].0 >= *end);
                    }
                }
                _ => {}
            }
        }
        unsynced.into_iter().filter_map(|(inode, all)| Some((inode, *all.first()?))).collect()
    }

    /// A file of which all has settled is the same in both images, so they need its pages only once.
    fn share_pages(&mut self, mut files: BTreeSet<Inode>) {
        for inode in self.log.iter().filter_map(|(_, change)| change.file()) {
            files.remove(&inode);
        }
        for inode in files.into_iter().filter(|inode| !self.errors.stale.contains_key(inode)) {
            self.settled.files.insert(inode, self.image.contents(inode).clone());
        }
    }

    fn forget_files(&mut self) {
        self.open.retain(|_, token| token.strong_count() > 0);
        let mut gone = BTreeSet::from_iter(self.image.files.keys().copied());
        gone.retain(|inode| {
            let is_used = self.open.contains_key(inode) || self.mirrors.contains_key(inode);
            !is_used && self.image.links(*inode) == 0 && self.settled.links(*inode) == 0
        });
        for (_, change) in &self.log {
            if let Change::Create(_, inode) | Change::Adopt(_, inode, _) = change
                && !is_of_memory(change)
            {
                gone.remove(inode);
            }
        }

        self.log.retain(|(_, change)| change.file().is_none_or(|inode| !gone.contains(&inode)));
        for inode in &gone {
            self.image.files.remove(inode);
            self.settled.files.remove(inode);
            self.attributes.remove(inode);
            self.dirty.remove(inode);
            self.errors.stale.remove(inode);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use sim_core::message::{DiskMark, Stored};

    use super::{Change, DIRECTORY, Disk, bytes_of};
    use crate::config::{Config, FileSystem};
    use crate::disk::ALL_BYTES;

    const NAMES: [&str; 4] = ["a", "b", "d/a", "d/b"];

    fn config(is_common: bool) -> Config {
        let mut config = Config::of_programs();
        config.file_system = Some(if is_common { FileSystem::Common } else { FileSystem::Posix });
        config
    }

    fn perform(disk: &mut Disk, (action, name, other, byte): (u8, usize, usize, u8)) {
        let (path, start) = (Path::new(NAMES[name]), other as u64 * 700);
        let Some(inode) = disk.image.get(path) else {
            disk.create(path);
            return;
        };
        match action {
            0..3 => disk.change(Change::Write(inode, start, vec![byte; 900].into())),
            3 => disk.change(Change::Resize(inode, start)),
            4 => _ = disk.sync(inode, path, ALL_BYTES),
            5 => _ = disk.sync(inode, path, start..start + 1000),
            6 => _ = disk.sync(DIRECTORY, path.parent().unwrap(), ALL_BYTES),
            7 => disk.rename(path, None).unwrap(),
            8 if name != other => disk.rename(path, Some(Path::new(NAMES[other]))).unwrap(),
            9 => (0..3).for_each(|_| disk.write_back()),
            _ => _ = disk.set_durable(DiskMark(disk.written)),
        }
    }

    /// The files and the losses after a power failure.
    fn survivors(
        earlier: Disk,
        seed: u64,
    ) -> (Vec<(PathBuf, Vec<u8>)>, Vec<sim_core::machine::DiskLoss>) {
        let durable = &earlier.receipts[..earlier.durable as usize];
        let stored = Vec::from_iter(durable.iter().map(|receipt| Stored::Intact(*receipt)));
        let mut disk = Disk::new(earlier.config.clone(), 0);
        let losses = disk.recover(earlier, &stored, DiskMark(0), seed);
        let file = |(name, inode): (&Path, u64)| {
            (name.to_owned(), disk.image.contents(inode).read(0, usize::MAX))
        };
        (disk.image.all_names().map(file).collect(), losses)
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn settling_changes_no_power_failure(
            steps in prop::collection::vec(((0..12_u8, 0..4_usize, 0..4_usize, 1..255_u8), any::<bool>()), 0..60),
            is_common: bool,
            seed: u64,
        ) {
            let [mut whole, mut settled] = [(); 2].map(|()| Disk::new(config(is_common), 0));
            for (step, settles) in steps {
                perform(&mut whole, step);
                perform(&mut settled, step);
                if settles {
                    settled.settle();
                }
            }
            prop_assert!(survivors(whole, seed) == survivors(settled, seed));
        }
    }

    /// The most bytes that a disk holds while it writes, syncs and removes so many files of 1 MiB.
    fn peak_of_rotation(rounds: usize) -> u64 {
        let (mut disk, path, mut peak) = (Disk::new(config(false), 0), Path::new("segment"), 0);
        for _ in 0..rounds {
            let inode = disk.create(path);
            disk.change(Change::Write(inode, 0, vec![1; 1 << 20].into()));
            disk.sync(inode, path, ALL_BYTES);
            disk.rename(path, None).unwrap();
            disk.sync(DIRECTORY, Path::new(""), ALL_BYTES);
            disk.finish_syncs();

            let files = disk.image.files.values().chain(disk.settled.files.values());
            let in_log: u64 = disk.log.iter().map(|(_, change)| bytes_of(change)).sum();
            peak = peak.max(in_log + files.map(|file| file.stored_bytes()).sum::<u64>());
        }
        peak
    }

    #[test]
    fn ten_times_the_rotated_bytes_need_no_more_memory() {
        assert_eq!(peak_of_rotation(200), peak_of_rotation(20));
    }

    #[test]
    fn an_open_file_keeps_its_bytes_without_a_name() {
        let (mut disk, path) = (Disk::new(config(false), 0), Path::new("temporary"));
        let inode = disk.create(path);
        let token = disk.hold(inode);
        disk.change(Change::Write(inode, 0, vec![1; 9].into()));
        disk.rename(path, None).unwrap();
        disk.sync(DIRECTORY, Path::new(""), ALL_BYTES);
        disk.finish_syncs();

        disk.settle();
        assert_eq!(disk.image.contents(inode).length(), 9);
        drop(token);
        disk.settle();
        assert_eq!(disk.image.contents(inode).length(), 0);
    }
}
