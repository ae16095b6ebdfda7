//! Files that are mapped into memory. Linux maps a real copy of each, and knows which addresses belong to which.

use std::fs::File;
use std::ops::Range;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::MetadataExt as _;

use synod_tracer::{Fd, Mapping, Result, ask, data_from, shared_file};

use super::threads::Thread;
use crate::disk::Inode;
use crate::file::OpenFile;

impl Thread {
    /// The real descriptor of the copy of a file.
    pub(super) fn mirror_of(&self, inode: Inode, gets_stores: bool) -> Result<Fd> {
        let disk = &mut self.machine().lock().disk;
        let mirror = disk.mirror(inode, shared_file)?;
        if gets_stores {
            mirror.compare = Some(|compare| ask("stores", Vec::new(), || compare(data_from)));
        }
        Ok(mirror.file.as_raw_fd())
    }

    pub(super) fn real_mappings(&self) -> Result<Vec<Mapping>> {
        match self.process.real() {
            Some(real) => Ok(Mapping::all(real.id())?),
            None if self.is_of_program() => Ok(Vec::new()),
            None => Ok(Mapping::all(std::process::id())?),
        }
    }

    /// The simulated file of a shared mapping.
    pub(super) fn mapped_inode(&self, mapping: &Mapping) -> Option<Inode> {
        if !mapping.access.ends_with('s') {
            return None;
        }
        let is_copy = |copy: &File| copy.metadata().is_ok_and(|it| it.ino() == mapping.inode);
        self.machine().lock().disk.mirrored(is_copy)
    }

    fn mapped_file(&self, mapping: &Mapping) -> Option<OpenFile> {
        let inode = self.mapped_inode(mapping)?;
        let path = self.machine().lock().disk.image.path_of(inode)?.clone();
        Some(OpenFile::new(self.machine(), path, inode))
    }

    /// The call `msync`.
    pub(super) fn sync_mappings(&self, addresses: Range<usize>) -> Result {
        self.preempt()?;
        for mapping in self.real_mappings()? {
            let Range { start, end } = mapping.addresses;
            let common = start.max(addresses.start)..end.min(addresses.end);
            if !common.is_empty()
                && let Some(file) = self.mapped_file(&mapping)
            {
                let offset_of = |address: usize| mapping.offset + (address - start) as u64;
                file.announce_sync();
                self.pay_for_change();
                let mark = file.begin_sync_of(offset_of(common.start)..offset_of(common.end))?;
                self.wait_until_durable(mark)?;
                file.end_sync();
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use synod_tracer::Mapping;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_mapping_is_read_as_it_was_written(start: usize, end: usize, offset: u64, inode: u64, name in "(/[ -~]{0,20})?", noise in "\\PC{0,40}") {
            let mapping = Mapping { addresses: start..end, access: "rw-s".to_owned(), offset, inode, name };
            prop_assert_eq!(Mapping::parse(&mapping.to_string()), Some(mapping));
            prop_assert_eq!(Mapping::parse(&format!("x{noise}")), None);
        }
    }
}
