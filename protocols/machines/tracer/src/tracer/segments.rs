//! The calls of System V's shared memory. To the simulation, a segment is a file that is mapped.

use libc::*;

use super::thread::Thread;
use crate::argument::{Argument, registers};
use crate::maps::Mapping;
use crate::os::Error::{Errno, Refused};
use crate::os::Result;

impl Thread {
    /// The call `shmget`. A node has no huge pages.
    pub(crate) fn find_segment(&self, key: c_int, size: usize, flags: c_int) -> Result<u32> {
        if flags & SHM_HUGETLB != 0 {
            Err(Errno(ENOMEM))
        } else {
            self.os.find_segment(key, size as u64, flags)
        }
    }

    /// The call `shmctl`.
    pub(crate) fn control_segment(&self, id: u32, command: c_int, out: Argument) -> Result<usize> {
        match command {
            IPC_STAT => self.describe(id, out),
            IPC_RMID => self.os.remove_segment(id).map(|()| 0),
            // Permissions are not enforced, and nothing is swapped.
            IPC_SET | SHM_LOCK | SHM_UNLOCK => self.os.segment(id).map(|_| 0),
            other => Err(Refused(format!("whose command {other} is not simulated"))),
        }
    }

    pub(crate) fn attach(&self, id: u32, address: Argument, flags: c_int) -> Result<usize> {
        let (mode, access) = match flags & SHM_RDONLY {
            0 => (O_RDWR, PROT_READ | PROT_WRITE),
            _ => (O_RDONLY, PROT_READ),
        };
        let kind = MAP_SHARED | if address.is_null() { 0 } else { MAP_FIXED_NOREPLACE };

        let (size, fd) = (self.os.segment(id)?.size, self.os.open_segment(id, mode | O_CLOEXEC)?);
        let values = [address.0, size as usize, access as usize, kind as usize, fd as usize];
        let result = self.map(registers(&values).map(|value| address.with(value)));
        self.os.close(fd)?;
        if result == Err(Errno(EEXIST)) { Err(Errno(EINVAL)) } else { result }
    }

    pub(crate) fn detach(&self, address: usize) -> Result<usize> {
        let mut mappings = Mapping::all(self.tracee.process as u32)?.into_iter();
        let mapping = mappings.find(|it| it.addresses.start == address && it.access.ends_with('s'));
        self.tracee.call(SYS_munmap, &[address, mapping.ok_or(Errno(EINVAL))?.addresses.len()])
    }

    fn describe(&self, id: u32, out: Argument) -> Result<usize> {
        let segment = self.os.segment(id)?;
        // SAFETY: it has only integers.
        let mut status: shmid_ds = unsafe { std::mem::zeroed() };
        (status.shm_segsz, status.shm_nattch) = (segment.size as usize, segment.attachments);

        let rights = &mut status.shm_perm;
        [rights.uid, rights.gid] = segment.owner;
        [rights.cuid, rights.cgid] = segment.owner;
        rights.mode = segment.mode as c_ushort;
        self.put(out, status)
    }
}
