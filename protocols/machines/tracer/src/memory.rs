//! The memory into which the arguments of a call point: that of this process, or of a traced one.

use std::ptr;

use libc::{EFAULT, iovec, pid_t};

use crate::os::Error::Errno;
use crate::os::Result;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Memory {
    pub(crate) traced: Option<pid_t>,
}

impl Memory {
    pub(crate) const OWN: Self = Self { traced: None };

    /// # Safety
    /// `to` has room for so many bytes. In this process, `address` is null, or has as many that do not overlap them.
    pub(crate) unsafe fn read(self, address: usize, to: *mut u8, count: usize) -> Result {
        let [own, other] = ranges(to, address, count)?;
        // SAFETY: the caller answers for this process, and Linux checks the addresses of another.
        unsafe {
            let Some(process) = self.traced else {
                ptr::copy_nonoverlapping(address as *const u8, to, count);
                return Ok(());
            };
            whole(libc::process_vm_readv(process, &own, 1, &other, 1, 0), count)
        }
    }

    /// # Safety
    /// As for [`read`](Self::read), in the other direction.
    pub(crate) unsafe fn write(self, address: usize, from: *const u8, count: usize) -> Result {
        let [own, other] = ranges(from, address, count)?;
        // SAFETY: the caller answers for this process, and Linux checks the addresses of another.
        unsafe {
            let Some(process) = self.traced else {
                ptr::copy_nonoverlapping(from, address as *mut u8, count);
                return Ok(());
            };
            whole(libc::process_vm_writev(process, &own, 1, &other, 1, 0), count)
        }
    }
}

const fn ranges(own: *const u8, address: usize, iov_len: usize) -> Result<[iovec; 2]> {
    if address == 0 {
        return Err(Errno(EFAULT));
    }
    Ok([iovec { iov_base: own as *mut _, iov_len }, iovec { iov_base: address as *mut _, iov_len }])
}

const fn whole(copied: isize, count: usize) -> Result {
    if copied as usize == count { Ok(()) } else { Err(Errno(EFAULT)) }
}
