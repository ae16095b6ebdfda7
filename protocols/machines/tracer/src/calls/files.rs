//! The handlers of open files and directories.

use std::io::{self, SeekFrom};
use std::os::unix::ffi::OsStrExt as _;

use libc::*;

use crate::argument::{Argument, Buffers};
use crate::os::{Error, Fd, Os, RangeLock, Result};
use crate::real;

const PAGE_BYTES: usize = 4096;

/// `sendfile` copies in parts of this size, as std does without it.
const PART_BYTES: usize = 8192;

/// Reads at an offset, or at the position (readv(2)).
pub(super) unsafe fn read(
    os: &dyn Os,
    fd: Fd,
    buffers: &Buffers<'_>,
    offset: Option<u64>,
) -> Result<usize> {
    let bytes = match offset {
        Some(offset) => os.read_at(fd, buffers.room(), offset)?,
        None => os.read(fd, buffers.room())?,
    };
    // SAFETY: the buffers can be written.
    unsafe { buffers.scatter(&bytes) }
}

/// pwritev2(2).
pub(super) unsafe fn write(
    os: &dyn Os,
    fd: Fd,
    buffers: &Buffers<'_>,
    offset: Option<u64>,
    flags: c_int,
) -> Result<usize> {
    // SAFETY: the buffers can be read.
    write_bytes(os, fd, &unsafe { buffers.gather() }?, offset, flags)
}

pub(crate) fn write_bytes(
    os: &dyn Os,
    fd: Fd,
    bytes: &[u8],
    offset: Option<u64>,
    flags: c_int,
) -> Result<usize> {
    let count = match offset {
        Some(offset) => os.write_at(fd, bytes, offset)?,
        None => os.write(fd, bytes)?,
    };
    assert!(count <= bytes.len(), "a write takes no more than it is given");

    // As with `O_DSYNC`, this covers the write alone.
    if flags & (RWF_DSYNC | RWF_SYNC) != 0 && count > 0 && os.status(fd)?.kind == S_IFREG {
        let end = match offset {
            _ if os.flags(fd)? & O_APPEND != 0 => os.status(fd)?.length,
            Some(offset) => offset + count as u64,
            None => os.seek(fd, SeekFrom::Current(0))?,
        };
        os.sync_range(fd, end.saturating_sub(count as u64)..end)?;
    }
    Ok(count)
}

/// The offset of `preadv2` or `pwritev2`, for which −1 stands for the position.
pub(super) fn place(offset: Argument, flags: c_int) -> Result<Option<u64>> {
    if flags & !(RWF_DSYNC | RWF_SYNC | RWF_HIPRI) != 0 {
        // Linux answers so on a file system that lacks a flag, and callers then do without.
        return Err(Error::Errno(EOPNOTSUPP));
    }
    if offset.0 == usize::MAX { Ok(None) } else { offset.offset().map(Some) }
}

/// lseek(2). As on a file system that does not tell its holes, a file has only the one at its end.
pub(super) fn seek(os: &dyn Os, fd: Fd, offset: Argument, whence: c_int) -> Result<u64> {
    let invalid = || os.seek(fd, SeekFrom::Current(0)).and(Err(Error::Errno(EINVAL)));
    let to = match (whence, offset.0 as i64) {
        (SEEK_SET, offset) => SeekFrom::Start(offset as u64),
        (SEEK_CUR, offset) => SeekFrom::Current(offset),
        (SEEK_END, offset) => SeekFrom::End(offset),
        (SEEK_DATA | SEEK_HOLE, offset) => match os.status(fd)?.length {
            length if offset as u64 >= length => return Err(Error::Errno(ENXIO)),
            length => SeekFrom::Start(if whence == SEEK_DATA { offset as u64 } else { length }),
        },
        _ => return invalid(),
    };
    os.seek(fd, to)
}

/// flock(2).
pub(super) fn lock(os: &dyn Os, fd: Fd, operation: c_int) -> Result {
    match operation & !LOCK_NB {
        LOCK_SH | LOCK_EX | LOCK_UN => os.lock(fd, operation),
        _ => Err(Error::Errno(EINVAL)),
    }
}

/// mmap(2) for a closure, which maps a real file in place of the simulated one.
pub(super) unsafe fn map(os: &dyn Os, arguments: [Argument; 6]) -> Result<usize> {
    let [_, _, access, flags, fd, _] = arguments.map(Argument::int);
    if flags & MAP_ANONYMOUS != 0 {
        return Err(Error::Real);
    }
    let mut registers = arguments.map(|it| it.0);
    registers[4] = os.mappable(fd, access, flags)? as usize;
    // SAFETY: the caller was about to make this call, with another descriptor.
    let address = unsafe { real::syscall(SYS_mmap, registers) };
    usize::try_from(address).map_err(|_| io::Error::last_os_error().into())
}

/// msync(2). Linux then checks the arguments, and has nothing to write.
pub(super) fn sync_mapped(os: &dyn Os, start: usize, length: usize, flags: c_int) -> Result {
    if flags & (MS_SYNC | MS_ASYNC) != MS_SYNC || !start.is_multiple_of(PAGE_BYTES) {
        return Ok(());
    }
    let length = length.checked_next_multiple_of(PAGE_BYTES).unwrap_or(0);
    os.sync_mapped(start..start.saturating_add(length))
}

/// `offset` points to the place in the file, or is null for its position (sendfile(2)).
pub(super) unsafe fn send_file(
    os: &dyn Os,
    from: Fd,
    to: Fd,
    offset: Argument,
    count: usize,
) -> Result<usize> {
    if os.status(from)?.kind != S_IFREG || os.flags(to)? & O_APPEND != 0 {
        return Err(Error::Errno(EINVAL));
    }
    let start = if offset.is_null() {
        os.seek(from, SeekFrom::Current(0))?
    } else {
        // SAFETY: it points to an offset.
        unsafe { offset.get() }?
    };

    let mut sent = 0;
    while sent < count {
        let part = os.read_at(from, PART_BYTES.min(count - sent), start + sent as u64)?;
        let written = match if part.is_empty() { Ok(0) } else { os.write(to, &part) } {
            // The error is left for the next call.
            Err(Error::Errno(_)) if sent > 0 => 0,
            result => result?,
        };
        sent += written;
        if written < PART_BYTES {
            break;
        }
    }
    assert!(sent <= count, "no more is sent than was asked for");

    if offset.is_null() {
        os.seek(from, SeekFrom::Start(start + sent as u64))?;
    } else {
        // SAFETY: as above.
        unsafe { offset.put(start + sent as u64) }?;
    }
    Ok(sent)
}

/// As many of the next names of a directory as fit, each as a `linux_dirent64` (getdents64(2)).
pub(super) fn entries(os: &dyn Os, fd: Fd, room: usize) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    while let Some((name, status)) = os.next_entry(fd)? {
        let length = (std::mem::offset_of!(dirent64, d_name) + name.len() + 1).next_multiple_of(8);
        let end = bytes.len() + length;
        if end > room {
            os.seek(fd, SeekFrom::Current(-1))?;
            return if bytes.is_empty() { Err(Error::Errno(EINVAL)) } else { Ok(bytes) };
        }

        bytes.extend(status.inode.to_ne_bytes());
        bytes.extend(os.seek(fd, SeekFrom::Current(0))?.to_ne_bytes());
        bytes.extend((length as u16).to_ne_bytes());
        // Each `DT_…` is the upper part of its `S_IF…`.
        bytes.push((status.kind >> 12) as u8);
        bytes.extend(name.as_bytes());
        bytes.resize(end, 0);
    }
    Ok(bytes)
}

/// fallocate(2).
pub(super) fn allocate(os: &dyn Os, fd: Fd, mode: c_int, start: u64, count: u64) -> Result {
    if count == 0 {
        return os.flags(fd).and(Err(Error::Errno(EINVAL)));
    }
    let (end, length) = (start + count, os.status(fd)?.length);
    match mode & !FALLOC_FL_KEEP_SIZE {
        0 => os.allocate(fd, start..end)?,
        FALLOC_FL_PUNCH_HOLE if mode & FALLOC_FL_KEEP_SIZE != 0 => {
            return os.punch_hole(fd, start..end.min(length));
        }
        _ => return Err(Error::Errno(EOPNOTSUPP)),
    }
    if mode == 0 && end > length { os.resize(fd, end) } else { Ok(()) }
}

/// fcntl_locking(2).
pub(super) unsafe fn lock_range(os: &dyn Os, fd: Fd, command: c_int, value: Argument) -> Result {
    // SAFETY: the command takes a `flock`.
    let mut given: flock = unsafe { value.get() }?;
    let origin = match given.l_whence.into() {
        SEEK_CUR => os.seek(fd, SeekFrom::Current(0))?,
        SEEK_END => os.status(fd)?.length,
        _ => 0,
    };
    let invalid = || match os.flags(fd) {
        Ok(flags) => Error::Errno(if flags & O_PATH == 0 { EINVAL } else { EBADF }),
        Err(error) => error,
    };
    let one = origin.checked_add_signed(given.l_start).ok_or_else(invalid)?;
    let other = if given.l_len == 0 {
        u64::MAX
    } else {
        one.checked_add_signed(given.l_len).ok_or_else(invalid)?
    };
    if !matches!(given.l_type.into(), F_RDLCK | F_WRLCK | F_UNLCK) {
        return Err(invalid());
    }
    let wanted = RangeLock {
        kind: given.l_type.into(),
        start: one.min(other),
        end: one.max(other),
        process: matches!(command, F_SETLK | F_SETLKW | F_GETLK).then(|| os.process_id()),
    };
    if !matches!(command, F_GETLK | F_OFD_GETLK) {
        return os.lock_range(fd, wanted, matches!(command, F_SETLKW | F_OFD_SETLKW));
    }

    given.l_type = F_UNLCK as c_short;
    if let Some(held) = os.conflicting_lock(fd, wanted)? {
        given = flock {
            l_type: held.kind as c_short,
            l_whence: SEEK_SET as c_short,
            l_start: held.start as i64,
            l_len: if held.end == u64::MAX { 0 } else { (held.end - held.start) as i64 },
            l_pid: held.process.map_or(-1, |id| id as pid_t),
        };
    }
    // SAFETY: these two commands write their answer there.
    unsafe { value.put(given) }
}
