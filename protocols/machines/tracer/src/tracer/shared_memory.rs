//! The memory that the copies of a process share with it. Each run changes that, so it is restored for the next.

use std::collections::BTreeSet;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;

use libc::MADV_REMOVE;

use super::original::{Original, advise};
use super::tracee::Tracee;
use super::vdso::PAGE;
use crate::os::Result;
use crate::real::data_from;

/// How Linux names shared memory without a file.
const ANONYMOUS: &str = "/dev/zero (deleted)";

/// With more, restoring it would take longer than most boots.
const MOST_BYTES: usize = 1 << 30;

/// Memory is read in parts of this size.
const PART: usize = 16 * PAGE;

/// Bytes with their places. All others are zero.
type Parts = Vec<(usize, Vec<u8>)>;

#[derive(Default)]
pub(super) struct SharedMemory {
    /// The length and the contents of each file of the tape.
    files: Vec<(u64, Parts)>,
    /// Each with one of the processes that have it.
    anonymous: Vec<(Tracee, Range<usize>, Parts)>,
}

impl SharedMemory {
    /// `None` if some of it could not be restored.
    pub(super) fn save(originals: &[Original], files: &[File]) -> Option<Self> {
        let (mut memory, mut seen, mut bytes) = (Self::default(), BTreeSet::new(), 0);
        let mut has_room_for = |more: usize| {
            bytes += more;
            (bytes <= MOST_BYTES).then_some(())
        };

        for file in files {
            let (mut parts, mut next) = (Parts::new(), 0);
            while let Some(data) = data_from(file, next) {
                let length = (data.end - data.start) as usize;
                has_room_for(length)?;
                let mut part = vec![0; length];
                file.read_exact_at(&mut part, data.start).ok()?;
                parts.push((data.start as usize, part));
                next = data.end;
            }
            memory.files.push((file.metadata().ok()?.len(), parts));
        }

        for original in originals {
            for mapping in original.mappings.iter().filter(|it| it.name == ANONYMOUS) {
                if !mapping.access.starts_with("rw") {
                    return None;
                }
                let addresses = mapping.addresses.clone();
                if seen.insert((mapping.inode, mapping.offset, addresses.len())) {
                    has_room_for(addresses.len())?;
                    let parts = parts_of(original.leader(), &addresses).ok()?;
                    memory.anonymous.push((*original.leader(), addresses, parts));
                }
            }
        }
        Some(memory)
    }

    pub(super) fn restore(&self, files: &[File]) -> Result {
        assert_eq!(files.len(), self.files.len(), "they are the files that were saved");
        for (file, (length, parts)) in files.iter().zip(&self.files) {
            file.set_len(0)?;
            file.set_len(*length)?;
            for (start, bytes) in parts {
                file.write_all_at(bytes, *start as u64)?;
            }
        }

        for (tracee, addresses, parts) in &self.anonymous {
            advise(tracee, addresses, MADV_REMOVE)?;
            for (start, bytes) in parts {
                tracee.write(*start, bytes)?;
            }
        }
        Ok(())
    }

    pub(super) fn bytes(&self) -> usize {
        let of_files = self.files.iter().flat_map(|(_, parts)| parts);
        let all = of_files.chain(self.anonymous.iter().flat_map(|(_, _, parts)| parts));
        // The real memory keeps as much again.
        all.map(|(_, bytes)| 2 * bytes.len()).sum()
    }
}

fn parts_of(tracee: &Tracee, addresses: &Range<usize>) -> Result<Parts> {
    static ZEROS: [u8; PART] = [0; PART];
    let mut parts = Parts::new();
    for start in addresses.clone().step_by(PART) {
        let bytes = tracee.read(start, PART.min(addresses.end - start))?;
        if bytes != ZEROS[..bytes.len()] {
            parts.push((start, bytes));
        }
    }
    Ok(parts)
}
