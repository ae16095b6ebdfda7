//! Rewrites the log of a boot so that each sync covers whole files, which is all that a power failure has to know.
//!
//! A sync of some bytes becomes one that comes before the writes to all other bytes. The guarantees of the file system
//! become further syncs.

use std::collections::BTreeMap;
use std::ops::Range;

use super::image::{Change, DIRECTORY, Inode};
use super::rules::{Guarantee, Rules};

#[derive(Default)]
struct Rewriter {
    done: Vec<Change>,
    /// The unsynced changes of each file, which have no order among files.
    held: BTreeMap<Inode, Vec<Change>>,
}

/// `log` has the changes that count, each with its place in the whole log.
pub(super) fn resolve(log: &[(usize, &Change)], rules: &Rules) -> Vec<Change> {
    let mut written_back = log.iter().rev().find_map(|(_, change)| match change {
        Change::WriteBack(place) => Some(*place),
        _ => None,
    });

    let mut rewriter = Rewriter::default();
    for &(place, change) in log {
        if written_back.take_if(|end| place >= *end).is_some() {
            rewriter.sync_all();
        }
        rewriter.add(change, rules);
    }
    rewriter.done.extend(rewriter.held.into_values().flatten());
    rewriter.done
}

impl Rewriter {
    fn add(&mut self, change: &Change, rules: &Rules) {
        match change {
            Change::Write(inode, ..) | Change::Resize(inode, _) => {
                self.held.entry(*inode).or_default().push(change.clone());
            }
            Change::SyncBytes(inode, path, bytes) => {
                self.sync_bytes(*inode, bytes);
                if rules.has(Guarantee::SafeFileFlush) {
                    self.done.push(Change::SyncName(path.clone()));
                }
            }
            Change::Replace(inode) if rules.has(Guarantee::SafeRename) => {
                self.sync_bytes(*inode, &(0..u64::MAX));
            }
            Change::Replace(_) | Change::WriteBack(_) => {}
            Change::Sync(inode) => self.sync_with_names(*inode),
            _ => self.done.push(change.clone()),
        }
    }

    fn sync_with_names(&mut self, inode: Inode) {
        self.done.extend(self.held.remove(&inode).unwrap_or_default());
        self.done.push(Change::Sync(inode));
    }

    fn sync_all(&mut self) {
        for inode in Vec::from_iter(self.held.keys().copied().chain([DIRECTORY])) {
            self.sync_with_names(inode);
        }
    }

    /// The length of a file becomes durable with any of its bytes.
    fn sync_bytes(&mut self, inode: Inode, synced: &Range<u64>) {
        let mut others: Vec<Change> = Vec::new();
        for change in self.held.remove(&inode).unwrap_or_default() {
            if let Change::Resize(_, length) = change {
                others = others.iter().filter_map(|write| part(write, 0..length)).collect();
                self.done.push(change);
                continue;
            }
            self.done.extend(part(&change, synced.clone()));
            others.extend(part(&change, 0..synced.start));
            others.extend(part(&change, synced.end..u64::MAX));
        }

        self.done.push(Change::SyncFile(inode));
        if !others.is_empty() {
            self.held.insert(inode, others);
        }
    }
}

/// What a write has within some bytes of its file.
fn part(write: &Change, within: Range<u64>) -> Option<Change> {
    let Change::Write(inode, start, bytes) = write else { unreachable!("only a write has parts") };
    let whole = *start..start + bytes.len() as u64;
    let common = whole.start.max(within.start)..whole.end.min(within.end);
    if common == whole {
        return Some(write.clone());
    }
    (!common.is_empty()).then(|| {
        Change::Write(*inode, common.start, bytes[super::contents::from(*start, &common)].into())
    })
}
