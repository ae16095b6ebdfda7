//! Real copies of the files that a program has mapped into memory. They follow the page cache, and end with the process.

use std::fs::File;
use std::io::{self, Seek as _, SeekFrom, Write as _};

use super::Disk;
use super::image::{Change, Inode};

const HAS_ROOM: &str = "the real machine has memory for a mapped file";

impl Disk {
    /// The copy of a file. `create` makes an empty one.
    pub(crate) fn mirror(
        &mut self,
        inode: Inode,
        create: fn() -> io::Result<File>,
    ) -> io::Result<&File> {
        if let std::collections::btree_map::Entry::Vacant(place) = self.mirrors.entry(inode) {
            place.insert(create()?);
            self.refill_mirror(inode);
        }
        Ok(&self.mirrors[&inode])
    }

    pub(super) fn refill_mirror(&self, inode: Inode) {
        let Some(mirror) = self.mirrors.get(&inode) else { return };
        let contents = self.image.contents(inode);
        mirror.set_len(0).and_then(|()| mirror.set_len(contents.length())).expect(HAS_ROOM);
        for part in contents.stored(0..contents.length()) {
            write(mirror, part.start, &contents.read(part.start, (part.end - part.start) as usize));
        }
    }

    pub(super) fn update_mirror(&self, change: &Change) {
        let Some(mirror) = change.file().and_then(|inode| self.mirrors.get(&inode)) else { return };
        match change {
            Change::Write(_, start, bytes) => write(mirror, *start, bytes),
            Change::Resize(_, length) => mirror.set_len(*length).expect(HAS_ROOM),
            _ => unreachable!("nothing else changes a file that exists"),
        }
    }
}

fn write(mut mirror: &File, start: u64, bytes: &[u8]) {
    mirror.seek(SeekFrom::Start(start)).and_then(|_| mirror.write_all(bytes)).expect(HAS_ROOM);
}
