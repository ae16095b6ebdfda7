//! Real copies of the files that a process has mapped into memory. They follow the page cache, and end with the process.
//!
//! A store to such memory makes no call. So whenever its order matters, the copy is compared with the page cache, and each
//! difference becomes a write. Of the versions that a page had in between, only the last is seen.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;

use super::contents::{PAGE, cut, from};
use super::image::{Change, Inode};
use super::{ALL_BYTES, Disk};

const HAS_ROOM: &str = "the real machine has memory for a mapped file";

/// A copy is read in parts of this size.
const PART: u64 = 16 * PAGE;

/// Finds the next bytes of a real file that are no hole.
type DataFrom = fn(&File, u64) -> Option<Range<u64>>;

/// Makes a comparison of a copy with its file, unless a recorded boot has the result.
type Compare = fn(&dyn Fn(DataFrom) -> Vec<Change>) -> Vec<Change>;

pub(crate) struct Mirror {
    pub(crate) file: File,
    /// `None` while no mapping can change it.
    pub(crate) compare: Option<Compare>,
}

impl Disk {
    /// The copy of a file. `create` makes an empty one.
    pub(crate) fn mirror(
        &mut self,
        inode: Inode,
        create: fn() -> io::Result<File>,
    ) -> io::Result<&mut Mirror> {
        if let std::collections::btree_map::Entry::Vacant(place) = self.mirrors.entry(inode) {
            place.insert(Mirror { file: create()?, compare: None });
            self.refill_mirror(inode);
        }
        Ok(self.mirrors.get_mut(&inode).expect("it was just made"))
    }

    /// The file that has this copy.
    pub(crate) fn mirrored(&self, is_copy: impl Fn(&File) -> bool) -> Option<Inode> {
        self.mirrors.iter().find(|(_, mirror)| is_copy(&mirror.file)).map(|(inode, _)| *inode)
    }

    pub(super) fn refill_mirror(&self, inode: Inode) {
        let Some(Mirror { file, .. }) = self.mirrors.get(&inode) else { return };
        let contents = self.image.contents(inode);
        file.set_len(0).and_then(|()| file.set_len(contents.length())).expect(HAS_ROOM);
        for part in contents.stored(0..contents.length()) {
            write(file, part.start, &contents.read(part.start, (part.end - part.start) as usize));
        }
    }

    pub(super) fn update_mirror(&self, change: &Change) {
        let Some(mirror) = change.file().and_then(|inode| self.mirrors.get(&inode)) else { return };
        match change {
            Change::Write(_, start, bytes) => write(&mirror.file, *start, bytes),
            Change::Resize(_, length) => mirror.file.set_len(*length).expect(HAS_ROOM),
            _ => unreachable!("nothing else changes a file that exists"),
        }
    }

    /// Takes the stores to the pages with these bytes into the page cache.
    pub(crate) fn collect_stores(&mut self, inode: Inode, bytes: Range<u64>) {
        for change in self.stores(inode, bytes) {
            self.cache(change);
        }
    }

    pub(super) fn collect_all_stores(&mut self) {
        for inode in Vec::from_iter(self.mirrors.keys().copied()) {
            self.collect_stores(inode, ALL_BYTES);
        }
    }

    fn stores(&self, inode: Inode, bytes: Range<u64>) -> Vec<Change> {
        match self.mirrors.get(&inode) {
            Some(Mirror { file, compare: Some(compare) }) => {
                compare(&|data_from| self.differences(inode, file, bytes.clone(), data_from))
            }
            _ => Vec::new(),
        }
    }

    fn differences(
        &self,
        inode: Inode,
        file: &File,
        bytes: Range<u64>,
        data_from: DataFrom,
    ) -> Vec<Change> {
        let contents = self.image.contents(inode);
        let end =
            bytes.end.checked_next_multiple_of(PAGE).unwrap_or(u64::MAX).min(contents.length());

        let (mut stores, mut next) = (Vec::new(), bytes.start / PAGE * PAGE);
        while next < end
            && let Some(data) = data_from(file, next)
        {
            for part in cut(data.start..data.end.min(end), PART) {
                let count = (part.end - part.start) as usize;
                let (old, new) = (contents.read(part.start, count), read(file, part.start, count));
                for page in cut(part.clone(), PAGE) {
                    let place = from(part.start, &page);
                    stores.extend(difference(inode, page.start, &old[place.clone()], &new[place]));
                }
            }
            next = data.end;
        }
        stores
    }
}

/// A write from the first byte that differs to the last.
fn difference(inode: Inode, start: u64, old: &[u8], new: &[u8]) -> Option<Change> {
    if old == new {
        return None;
    }
    let differs = |(one, other): (&u8, &u8)| one != other;
    let (first, last) =
        (old.iter().zip(new).position(differs)?, old.iter().zip(new).rposition(differs)?);
    Some(Change::Write(inode, start + first as u64, new[first..=last].into()))
}

fn read(mut mirror: &File, start: u64, count: usize) -> Vec<u8> {
    let mut bytes = vec![0; count];
    mirror
        .seek(SeekFrom::Start(start))
        .and_then(|_| mirror.read_exact(&mut bytes))
        .expect(HAS_ROOM);
    bytes
}

fn write(mut mirror: &File, start: u64, bytes: &[u8]) {
    mirror.seek(SeekFrom::Start(start)).and_then(|_| mirror.write_all(bytes)).expect(HAS_ROOM);
}
