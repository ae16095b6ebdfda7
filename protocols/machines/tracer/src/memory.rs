//! The memory into which the arguments of a call point: that of this process, or of a traced one.

use std::ptr;

use libc::{EFAULT, ESRCH, iovec, pid_t};

use crate::os::Error::Errno;
use crate::os::Result;
use crate::tape;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Memory {
    pub(crate) traced: Option<pid_t>,
}

impl Memory {
    pub(crate) const OWN: Self = Self { traced: None };

    /// # Safety
    /// `to` has room for so many bytes. In this process, `address` is null, or has as many that do not overlap them.
    pub(crate) unsafe fn read(self, address: usize, to: *mut u8, count: usize) -> Result {
        if address == 0 {
            return Err(Errno(EFAULT));
        }
        let Some(process) = self.traced else {
            // SAFETY: the caller says so.
            unsafe { ptr::copy_nonoverlapping(address as *const u8, to, count) };
            return Ok(());
        };

        let read = || {
            let mut bytes = vec![0; count];
            let [own, other] = ranges(bytes.as_mut_ptr(), address, count);
            // SAFETY: there is room for so many, and Linux checks the addresses of another process.
            let copied =
                unsafe { libc::process_vm_readv(tape::real_id(process), &own, 1, &other, 1, 0) };
            if copied as usize == count { Ok(bytes) } else { Err(EFAULT) }
        };
        let bytes = tape::ask_for_bytes((process, address, count), read).map_err(Errno)?;
        assert_eq!(bytes.len(), count, "a tape answers the same question");
        // SAFETY: the caller says so.
        unsafe { ptr::copy_nonoverlapping(bytes.as_ptr(), to, count) };
        Ok(())
    }

    /// # Safety
    /// As for [`read`](Self::read), in the other direction.
    pub(crate) unsafe fn write(self, address: usize, from: *const u8, count: usize) -> Result {
        if address == 0 {
            return Err(Errno(EFAULT));
        }
        let Some(process) = self.traced else {
            // SAFETY: the caller says so.
            unsafe { ptr::copy_nonoverlapping(from, address as *mut u8, count) };
            return Ok(());
        };

        let write = || {
            let [own, other] = ranges(from, address, count);
            // SAFETY: the caller answers for this process, and Linux checks the addresses of another.
            let copied =
                unsafe { libc::process_vm_writev(tape::real_id(process), &own, 1, &other, 1, 0) };
            if copied as usize == count { Ok(()) } else { Err(EFAULT) }
        };
        // SAFETY: the caller says that there are so many.
        let bytes = unsafe { std::slice::from_raw_parts(from, count) };
        tape::ask((process, address, bytes), Err(ESRCH), write).map_err(Errno)
    }
}

const fn ranges(own: *const u8, address: usize, iov_len: usize) -> [iovec; 2] {
    [iovec { iov_base: own as *mut _, iov_len }, iovec { iov_base: address as *mut _, iov_len }]
}
