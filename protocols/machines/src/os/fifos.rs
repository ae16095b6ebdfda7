//! Named pipes, as fifo(7) describes them. Only the name is on the disk, and the bytes last while some process has it open.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::task::Poll;

use synod_tracer::Error::Errno;
use synod_tracer::libc::*;
use synod_tracer::{Fd, Result};

use super::descriptors::Kind;
use super::pipes::{Buffer, End};
use super::threads::Thread;
use crate::disk::Inode;
use crate::lock;
use crate::machine::wait;

/// Those that are open on a node.
pub(super) type Fifos = BTreeMap<Inode, Weak<Mutex<Buffer>>>;

/// The ends that read from a named pipe, or those that write to it.
#[derive(Clone, Copy, Default)]
pub(super) struct Side {
    pub(super) open: usize,
    /// An `open` that waits for this side returns even if the other has already closed again.
    pub(super) ever_opened: usize,
}

impl Thread {
    pub(super) fn is_fifo(&self, inode: Inode) -> bool {
        let machine = self.machine().lock();
        machine.disk.attributes.get(&inode).is_some_and(|own| own.kind == Some(S_IFIFO))
    }

    pub(super) fn open_fifo(&self, inode: Inode, flags: i32) -> Result<Fd> {
        let mut all = lock(&self.program().fifos);
        let buffer = all.get(&inode).and_then(Weak::upgrade).unwrap_or_default();
        all.insert(inode, Arc::downgrade(&buffer));
        drop(all);

        let (reads, writes) = (flags & O_ACCMODE != O_WRONLY, flags & O_ACCMODE != O_RDONLY);
        let other_side = |buffer: &Buffer| if reads { buffer.writers } else { buffer.readers };
        let before = other_side(&lock(&buffer));
        let (is_alone, may_wait) = (before.open == 0 && reads != writes, flags & O_NONBLOCK == 0);
        if is_alone && writes && !may_wait {
            return Err(Errno(ENXIO));
        }

        let end = End::of_fifo(&buffer, reads, writes);
        if is_alone && may_wait {
            self.block_until_signal(None, |cx| {
                let mut buffer = lock(&buffer);
                if other_side(&buffer).ever_opened > before.ever_opened {
                    return Poll::Ready(Ok(()));
                }
                wait(&mut buffer.waiting_for_ends, cx)
            })?;
        }
        self.add(Kind::Pipe(end), flags)
    }
}
