//! System V's shared memory. Each segment is a file in `/dev/shm`, so it outlasts a kill, but no power failure.

use std::path::PathBuf;

use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{At, Descriptors as _, Files as _, Result, Segment, Threads as _};

use super::threads::Thread;
use crate::disk::Inode;

const PREFIX: &str = "/dev/shm/.sysv-";

impl Thread {
    /// The call `shmget`. The number of a segment is its inode.
    pub(super) fn segment_with_key(&self, key: i32, size: u64, flags: i32) -> Result<u32> {
        let (name, flags) = match key {
            IPC_PRIVATE => {
                let name = String::from_iter(self.random(8).iter().map(|it| format!("{it:02x}")));
                (name, flags | IPC_CREAT)
            }
            _ => (format!("{key:08x}"), flags),
        };
        let path = PathBuf::from(format!("{PREFIX}{name}"));
        let at = At(AT_FDCWD, &path);

        match self.status_at(at) {
            Ok(_) if flags & (IPC_CREAT | IPC_EXCL) == IPC_CREAT | IPC_EXCL => Err(Errno(EEXIST)),
            Ok(status) if size > status.length => Err(Errno(EINVAL)),
            Ok(status) => Ok(status.inode as u32),
            Err(_) if flags & IPC_CREAT == 0 => Err(Errno(ENOENT)),
            Err(_) if size == 0 => Err(Errno(EINVAL)),
            Err(_) => {
                let fd = self.open(at, O_RDWR | O_CREAT | O_CLOEXEC, 0)?;
                let made = self.set_mode(fd, flags as u32 & 0o777).and(self.resize(fd, size));
                let status = made.and(self.status(fd));
                self.close(fd)?;
                Ok(status?.inode as u32)
            }
        }
    }

    pub(super) fn path_of_segment(&self, id: u32) -> Result<PathBuf> {
        let path = self.machine().lock().disk.image.path_of(id.into()).cloned();
        path.filter(|path| path.to_str().is_some_and(|it| it.starts_with(PREFIX)))
            .ok_or(Errno(EINVAL))
    }

    /// By the attachments, PostgreSQL tells whether a process of its last start is still at work.
    pub(super) fn describe_segment(&self, id: u32) -> Result<Segment> {
        let status = self.status_at(At(AT_FDCWD, &self.path_of_segment(id)?))?;
        let mut attachments = 0;
        for process in self.tree.running() {
            for mapping in Self::within(&self.tree, &process).real_mappings()? {
                attachments += u64::from(self.mapped_inode(&mapping) == Some(Inode::from(id)));
            }
        }
        Ok(Segment { size: status.length, mode: status.mode, owner: status.owner, attachments })
    }
}
