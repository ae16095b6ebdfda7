//! The system calls of open files and directories.

use std::io::{self, SeekFrom};
use std::os::unix::ffi::OsStrExt as _;

use libc::*;

use super::status;
use crate::argument::{Argument, Buffers};
use crate::os::{Error, Fd, Os, RangeLock, Result};
use crate::real;

const PAGE_BYTES: usize = 4096;

/// The crate `libc` lacks these on AArch64.
const SYS_fadvise: c_long = if cfg!(target_arch = "x86_64") { 221 } else { 223 };
const SYS_sync_range: c_long = if cfg!(target_arch = "x86_64") { 277 } else { 84 };
/// The number of `sendfile`.
pub const SYS_sendfile: c_long = if cfg!(target_arch = "x86_64") { 40 } else { 71 };

/// `sendfile` copies in parts of this size, as std does without it.
const PART_BYTES: usize = 8192;

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    let fd = arguments[0].int();
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_pread64, [_, buffer, count, offset, ..]) => {
                return buffer.fill(count.0, &os.read_at(fd, count.0, offset.offset()?)?);
            }
            (SYS_pwrite64, [_, buffer, count, offset, ..]) => {
                return os.write_at(fd, &buffer.slice(count.0)?, offset.offset()?);
            }
            (SYS_preadv, [_, first, count, offset, ..]) => {
                let buffers = Buffers::new(first, count.int() as usize)?;
                return buffers.scatter(&os.read_at(fd, buffers.room(), offset.offset()?)?);
            }
            (SYS_pwritev, [_, first, count, offset, ..]) => {
                return os.write_at(
                    fd,
                    &Buffers::new(first, count.int() as usize)?.gather()?,
                    offset.offset()?,
                );
            }
            (SYS_preadv2 | SYS_pwritev2, _) => return with_flags(os, number, arguments),
            (SYS_getdents64, [_, buffer, room, ..]) => {
                return buffer.fill(room.0, &entries(os, fd, room.0 as u32 as usize)?);
            }
            // As on a file system that does not tell its holes, a file has only the one at its end.
            (SYS_lseek, [_, offset, whence, ..])
                if matches!(whence.int(), SEEK_DATA | SEEK_HOLE) =>
            {
                let (offset, length) = (offset.0 as u64, os.status(fd)?.length);
                if offset >= length {
                    return Err(Error::Errno(ENXIO));
                }
                let to = if whence.int() == SEEK_DATA { offset } else { length };
                return Ok(os.seek(fd, SeekFrom::Start(to))? as usize);
            }
            (SYS_lseek, [_, offset, whence, ..]) => {
                return Ok(os.seek(fd, position(offset, whence)?)? as usize);
            }
            (SYS_ftruncate, [_, length, ..]) => os.resize(fd, length.offset()?)?,
            (SYS_fallocate, [_, mode, offset, length, ..]) => {
                allocate(os, fd, mode.int(), offset.offset()?, length.offset()?)?;
            }
            (SYS_fadvise, [_, _, _, advice, ..]) if advice.int() == POSIX_FADV_DONTNEED => {
                os.evict(fd)?;
            }
            // These are hints. The last makes nothing durable, as its manual page warns.
            (SYS_fadvise | SYS_readahead | SYS_sync_range, _) => _ = os.flags(fd)?,
            (SYS_sync | SYS_syncfs, _) => os.sync_disk()?,
            (SYS_fsync | SYS_fdatasync, _) => os.sync(fd)?,
            (SYS_flock, [_, operation, ..]) => os.lock(fd, operation.int())?,
            (SYS_fstat, [_, out, ..]) => out.put(status::as_stat(os.status(fd)?))?,
            (SYS_fstatfs, [_, out, ..]) => out.put(status::as_statfs(os.space()))?,
            (SYS_fchmod, [_, mode, ..]) => os.set_mode(fd, mode.0 as u32)?,
            (SYS_fchown, [_, user, group, ..]) => {
                os.set_owner(os.status(fd)?, [user.0 as u32, group.0 as u32]);
            }
            (SYS_sendfile, [_, from, offset, count, ..]) => {
                return send_file(os, [from.int(), fd], offset, count.0);
            }
            // Callers then copy by reading and writing.
            (SYS_copy_file_range | SYS_splice, _) => {
                return Err(Error::Errno(if fd < 0 { EBADF } else { EINVAL }));
            }
            (SYS_mmap, [_, _, _, flags, ..]) if flags.int() & MAP_ANONYMOUS != 0 => {
                return Err(Error::Real);
            }
            (SYS_mmap, [_, _, access, flags, mapped, _]) => {
                let mut registers = arguments.map(|it| it.0);
                registers[4] = os.mappable(mapped.int(), access.int(), flags.int())? as usize;
                let address = real::syscall(number, registers);
                return usize::try_from(address).map_err(|_| io::Error::last_os_error().into());
            }
            // Linux checks the arguments, and has nothing to write.
            (SYS_msync, [start, length, flags, ..]) => {
                if flags.int() & (MS_SYNC | MS_ASYNC) == MS_SYNC && start.0 % PAGE_BYTES == 0 {
                    let length = length.0.checked_next_multiple_of(PAGE_BYTES).unwrap_or(0);
                    os.sync_mapped(start.0..start.0.saturating_add(length))?;
                }
                return Err(Error::Real);
            }
            _ => return super::paths::call(os, number, arguments),
        }
    }
    Ok(0)
}

/// `preadv2` and `pwritev2`, for which the offset −1 stands for the position.
unsafe fn with_flags(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    let [fd, _, _, offset, _, flags] = arguments;
    if flags.int() & !(RWF_DSYNC | RWF_SYNC | RWF_HIPRI) != 0 {
        // Linux answers so on a file system that lacks a flag, and callers then do without.
        return Err(Error::Errno(EOPNOTSUPP));
    }

    let plain = match (number, offset.0 == usize::MAX) {
        (SYS_preadv2, true) => SYS_readv,
        (SYS_preadv2, false) => SYS_preadv,
        (_, true) => SYS_writev,
        (_, false) => SYS_pwritev,
    };
    // SAFETY: the plain call has the same first arguments.
    let count = unsafe { super::descriptors::call(os, plain, arguments) }?;
    if number == SYS_pwritev2 && flags.int() & (RWF_DSYNC | RWF_SYNC) != 0 {
        os.sync(fd.int())?;
    }
    Ok(count)
}

/// `offset` points to the place in the file, or is null for its position.
unsafe fn send_file(
    os: &dyn Os,
    [from, to]: [Fd; 2],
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

    if offset.is_null() {
        os.seek(from, SeekFrom::Start(start + sent as u64))?;
    } else {
        // SAFETY: as above.
        unsafe { offset.put(start + sent as u64) }?;
    }
    Ok(sent)
}

/// As many of the next names of a directory as fit, each as a `linux_dirent64`.
fn entries(os: &dyn Os, fd: Fd, room: usize) -> Result<Vec<u8>> {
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

fn allocate(os: &dyn Os, fd: Fd, mode: c_int, start: u64, count: u64) -> Result {
    let (end, length) = (start + count, os.status(fd)?.length);
    match mode & !FALLOC_FL_KEEP_SIZE {
        0 => os.allocate(fd, start..end)?,
        FALLOC_FL_PUNCH_HOLE => return os.punch_hole(fd, start..end.min(length)),
        _ => return Err(Error::Errno(EOPNOTSUPP)),
    }
    if mode == 0 && end > length { os.resize(fd, end) } else { Ok(()) }
}

pub(super) unsafe fn lock_range(os: &dyn Os, fd: Fd, command: c_int, value: Argument) -> Result {
    // SAFETY: the command takes a `flock`.
    let mut given: flock = unsafe { value.get() }?;
    let origin = match given.l_whence.into() {
        SEEK_CUR => os.seek(fd, SeekFrom::Current(0))?,
        SEEK_END => os.status(fd)?.length,
        _ => 0,
    };
    let one = origin.checked_add_signed(given.l_start).ok_or(Error::Errno(EINVAL))?;
    let other = if given.l_len == 0 { u64::MAX } else { one.saturating_add_signed(given.l_len) };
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

fn position(offset: Argument, whence: Argument) -> Result<SeekFrom> {
    match whence.int() {
        SEEK_SET => Ok(SeekFrom::Start(offset.offset()?)),
        SEEK_CUR => Ok(SeekFrom::Current(offset.0 as i64)),
        SEEK_END => Ok(SeekFrom::End(offset.0 as i64)),
        _ => Err(Error::Errno(EINVAL)),
    }
}
