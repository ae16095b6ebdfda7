//! What a power failure leaves of the changes since the boot.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use sim_core::digest::Digest;
use sim_core::machine::DiskLoss;
use sim_core::rng::Random as _;

use super::image::{Change, DIRECTORY, Image, Inode};
use super::rules::{Guarantee, Rules};
use super::{MOST_QUOTED_BYTES, sectors, shown};
use crate::config::Tearing;
use crate::machine::draw;

/// Takes the changes of names that the sync of a directory makes durable: those within it, and the earlier ones that
/// they build on, such as the creation of that directory.
fn take_synced<'a>(unsynced: &mut Vec<&'a Change>, directory: &Path) -> Vec<&'a Change> {
    take_with_earlier(unsynced, |change, path| {
        path.parent() == Some(directory)
            || directory.starts_with(path) && matches!(change, Change::Create(..))
    })
}

/// Takes the changes of which a path is wanted, and the earlier ones that concern the same names.
fn take_with_earlier<'a>(
    unsynced: &mut Vec<&'a Change>,
    is_wanted: impl Fn(&Change, &Path) -> bool,
) -> Vec<&'a Change> {
    let (mut synced, mut needed) = (Vec::new(), BTreeSet::<&PathBuf>::new());
    for place in (0..unsynced.len()).rev() {
        let paths = unsynced[place].paths();
        let is_needed = |path: &&PathBuf| {
            is_wanted(unsynced[place], path)
                || needed.iter().any(|later| later.starts_with(path) || path.starts_with(later))
        };
        if paths.iter().any(is_needed) {
            needed.extend(paths);
            synced.push(unsynced.remove(place));
        }
    }
    synced.reverse();
    synced
}

/// Takes the changes of names that `choose` takes. If they reach the disk in their order, all before those come too.
fn take_names<'a>(
    unsynced: &mut BTreeMap<Inode, Vec<&'a Change>>,
    has_order: bool,
    choose: impl FnOnce(&mut Vec<&'a Change>) -> Vec<&'a Change>,
) -> Vec<&'a Change> {
    let names = unsynced.entry(DIRECTORY).or_default();
    if !has_order {
        return choose(names);
    }

    let last = choose(&mut names.clone()).pop();
    let place = last.and_then(|last| names.iter().position(|it| std::ptr::eq(*it, last)));
    names.drain(..place.map_or(0, |place| place + 1)).collect()
}

impl Image {
    /// Applies what was synced, and some of the rest. Returns the losses.
    pub(super) fn survive(
        &mut self,
        changes: &[Change],
        rules: &Rules,
        [seed, boot]: [u64; 2],
    ) -> Vec<DiskLoss> {
        let (tearing, has_order) = (rules.tearing, rules.has(Guarantee::OrderedNames));
        let is_strict =
            changes.iter().any(|it| matches!(it, Change::SyncFile(_) | Change::SyncDirectory(_)));
        let mut losses = Vec::new();
        for (inode, mut unsynced) in self.apply_synced(changes, has_order) {
            let seed = Digest::of(&(seed.wrapping_add(rules.draw), boot, inode));
            if inode == DIRECTORY && is_strict && !has_order && !rules.loses_all {
                self.apply_one_directory(&mut unsynced, !seed);
                if tearing != Tearing::Prefix {
                    self.apply_one_name(&mut unsynced, Digest::of(&seed));
                }
            }

            if inode == DIRECTORY || tearing == Tearing::Prefix {
                losses.extend(self.apply_some(inode, &unsynced, rules, seed));
            } else if let Some(loss) =
                sectors::survive(self.files.entry(inode).or_default(), &unsynced, rules, draw(seed))
                && let Some(name) = self.name_of(inode)
            {
                losses.push(DiskLoss::Sectors(name, loss));
            }
        }
        losses
    }

    fn name_of(&self, inode: Inode) -> Option<String> {
        self.path_of(inode).map(|path| shown(path))
    }

    /// Returns the other changes, by inode.
    pub(super) fn apply_synced<'a>(
        &mut self,
        changes: &'a [Change],
        has_order: bool,
    ) -> BTreeMap<Inode, Vec<&'a Change>> {
        let mut unsynced: BTreeMap<Inode, Vec<&Change>> = BTreeMap::new();
        for change in changes {
            // The inode of a lost file is not used again, since its writes may have survived.
            if let Change::Create(_, inode) | Change::Adopt(_, inode, _) = change {
                self.last_inode = self.last_inode.max(*inode);
            }
            let mut take = |inode: Inode| unsynced.remove(&inode).unwrap_or_default();
            let synced = match change {
                Change::Sync(inode) => [take(DIRECTORY), take(*inode)].concat(),
                Change::SyncFile(inode) => take(*inode),
                Change::SyncDirectory(path) => {
                    take_names(&mut unsynced, has_order, |names| take_synced(names, path))
                }
                Change::SyncName(name) => take_names(&mut unsynced, has_order, |names| {
                    take_with_earlier(names, |_, path| name.starts_with(path))
                }),
                Change::SyncBytes(..) | Change::Replace(_) | Change::WriteBack(_) => {
                    unreachable!("these have become plain syncs")
                }
                Change::Adopt(..) => vec![change],
                Change::Write(inode, ..) | Change::Resize(inode, _) => {
                    unsynced.entry(*inode).or_default().push(change);
                    continue;
                }
                Change::Create(..) | Change::Rename(..) => {
                    unsynced.entry(DIRECTORY).or_default().push(change);
                    continue;
                }
            };
            synced.into_iter().for_each(|change| self.apply(change));
        }
        unsynced.retain(|_, changes| !changes.is_empty());
        unsynced
    }

    /// May let one directory reach the disk ahead of the others.
    fn apply_one_directory(&mut self, unsynced: &mut Vec<&Change>, seed: u64) {
        let paths = unsynced.iter().flat_map(|change| change.paths());
        let directories = BTreeSet::from_iter(paths.filter_map(|path| path.parent()));
        let place = draw(seed).below(directories.len() as u64 + 1) as usize;
        if let Some(directory) = directories.iter().nth(place).filter(|_| directories.len() > 1) {
            take_synced(unsynced, directory).into_iter().for_each(|change| self.apply(change));
        }
    }

    /// May let one change overtake those of other names, as a removal can overtake a rename on Btrfs (Pillai and others).
    fn apply_one_name(&mut self, unsynced: &mut Vec<&Change>, seed: u64) {
        let mut random = draw(seed);
        if unsynced.len() < 2 || random.below(2) == 0 {
            return;
        }
        let chosen = unsynced[1 + random.below(unsynced.len() as u64 - 1) as usize];
        for change in take_with_earlier(unsynced, |change, _| std::ptr::eq(change, chosen)) {
            self.apply(change);
        }
    }

    /// Applies none, all, or the first few with the next one torn. Returns the loss.
    fn apply_some(
        &mut self,
        inode: Inode,
        unsynced: &[&Change],
        rules: &Rules,
        seed: u64,
    ) -> Option<DiskLoss> {
        if unsynced.is_empty() {
            return None;
        }
        let mut random = draw(seed);
        let (kept, is_torn) = match random.below(3) {
            _ if rules.loses_all => (0, false),
            0 => (0, false),
            1 => (unsynced.len(), false),
            _ => (random.below(unsynced.len() as u64) as usize, true),
        };
        unsynced[..kept].iter().for_each(|change| self.apply(change));
        let mut torn = None;
        if let Change::Write(_, start, bytes) = unsynced.get(kept)?
            && is_torn
            && bytes.len() > 1
        {
            let part = &bytes[..1 + random.below(bytes.len() as u64 - 1) as usize];
            self.apply(&Change::Write(inode, *start, part.into()));
            torn = Some(match part.len() {
                ..=MOST_QUOTED_BYTES => format!("the torn \"{}\"", part.escape_ascii()),
                length => format!("{length} torn bytes at {start}"),
            });
        }

        if inode == DIRECTORY {
            let paths = unsynced[kept..].iter().flat_map(|it| it.paths()).map(|it| shown(it));
            return Some(DiskLoss::Names(Vec::from_iter(BTreeSet::from_iter(paths))));
        }
        Some(DiskLoss::Writes(self.name_of(inode)?, torn))
    }
}
