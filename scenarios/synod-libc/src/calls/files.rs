//! The system calls of files and directories.

use std::io::{self, SeekFrom};
use std::mem;

use libc::*;

use crate::argument::{Argument, Buffers};
use crate::os::{At, Error, Os, Result, Status};
use crate::real;

const BLOCK_BYTES: u32 = 4096;

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    let fd = arguments[0].int();
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_pread64, [_, buffer, count, offset, ..]) => {
                return buffer.fill(count.0, &os.read_at(fd, count.0, offset.offset()?)?);
            }
            (SYS_pwrite64, [_, buffer, count, offset, ..]) => {
                return os.write_at(fd, buffer.slice(count.0)?, offset.offset()?);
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
            (SYS_lseek, [_, offset, whence, ..]) => {
                return Ok(os.seek(fd, position(offset, whence)?)? as usize);
            }
            (SYS_ftruncate, [_, length, ..]) => os.resize(fd, length.offset()?)?,
            (SYS_fallocate, [_, mode, offset, length, ..]) => match mode.int() {
                0 => {
                    os.resize(fd, os.status(fd)?.length.max(offset.offset()? + length.offset()?))?;
                }
                FALLOC_FL_KEEP_SIZE => {}
                _ => return Err(Error::Errno(EOPNOTSUPP)),
            },
            (SYS_fsync | SYS_fdatasync, _) => os.sync(fd)?,
            (SYS_flock, [_, operation, ..]) => os.lock(fd, operation.int())?,
            (SYS_fstat, [_, status, ..]) => status.put(as_stat(os.status(fd)?))?,
            // Files have no owners or permissions.
            (SYS_fchmod | SYS_fchown, _) => _ = os.flags(fd)?,
            // Callers then copy by reading and writing.
            (SYS_copy_file_range | SYS_splice, _) => {
                return Err(Error::Errno(if fd < 0 { EBADF } else { EINVAL }));
            }
            (SYS_mmap, [_, _, _, flags, ..]) if flags.int() & MAP_ANONYMOUS != 0 => {
                return Err(Error::Real);
            }
            (SYS_mmap, [.., mapped, _]) => {
                let mut registers = arguments.map(|it| it.0);
                registers[4] = os.mappable(mapped.int())? as usize;
                let address = real::syscall(number, registers);
                return usize::try_from(address).map_err(|_| io::Error::last_os_error().into());
            }
            _ => return with_path(os, number, arguments),
        }
    }
    Ok(0)
}

unsafe fn with_path(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        let at = || arguments[1].path_in(arguments[0]);
        match (number, arguments) {
            (SYS_openat, [_, _, flags, ..]) => return Ok(os.open(at()?, flags.int())? as usize),
            (SYS_newfstatat, [_, _, out, flags, ..]) => {
                out.put(as_stat(status(os, at()?, flags)?))?;
            }
            (SYS_statx, [_, _, flags, _, out, _]) => {
                out.put(as_statx(status(os, at()?, flags)?))?;
            }
            // Files have no times either.
            (SYS_utimensat, [fd, path, ..]) if path.is_null() => _ = os.flags(fd.int())?,
            (SYS_faccessat | SYS_faccessat2 | SYS_fchmodat | SYS_fchownat | SYS_utimensat, _) => {
                _ = os.status_at(at()?)?;
            }
            (SYS_readlinkat, _) => {
                let is_link = os.canonical(at()?)?.is_symlink();
                return Err(if is_link { Error::Real } else { Error::Errno(EINVAL) });
            }
            (SYS_mkdirat, _) => os.create_directory(at()?)?,
            (SYS_unlinkat, [_, _, flags, ..]) => {
                os.remove(at()?, flags.int() & AT_REMOVEDIR != 0)?;
            }
            (SYS_linkat, [_, _, directory, to, ..]) => os.link(at()?, to.path_in(directory)?)?,
            (SYS_renameat2, [_, _, directory, to, flags, _])
                if flags.0 as u32 & !RENAME_NOREPLACE == 0 =>
            {
                os.rename(at()?, to.path_in(directory)?, flags.int() == 0)?;
            }
            #[cfg(target_arch = "x86_64")]
            (SYS_renameat, [_, _, directory, to, ..]) => {
                os.rename(at()?, to.path_in(directory)?, true)?;
            }
            #[cfg(target_arch = "x86_64")]
            (SYS_open, [path, flags, ..]) => {
                return Ok(
                    os.open(path.path_in(Argument(AT_FDCWD as usize))?, flags.int())? as usize
                );
            }
            _ => {
                return Err(Error::Refused(format!("whose system call {number} is not simulated")));
            }
        }
    }
    Ok(0)
}

fn position(offset: Argument, whence: Argument) -> Result<SeekFrom> {
    match whence.int() {
        SEEK_SET => Ok(SeekFrom::Start(offset.offset()?)),
        SEEK_CUR => Ok(SeekFrom::Current(offset.0 as i64)),
        SEEK_END => Ok(SeekFrom::End(offset.0 as i64)),
        _ => Err(Error::Errno(EINVAL)),
    }
}

fn status(os: &dyn Os, at: At<'_>, flags: Argument) -> Result<Status> {
    let is_of_descriptor = flags.int() & AT_EMPTY_PATH != 0 && at.1.as_os_str().is_empty();
    if is_of_descriptor { os.status(at.0) } else { os.status_at(at) }
}

const fn mode(status: Status) -> u32 {
    status.kind | if status.kind == S_IFDIR { 0o700 } else { 0o600 }
}

fn as_stat(status: Status) -> stat {
    // SAFETY: it has only integers.
    let mut out: stat = unsafe { mem::zeroed() };
    (out.st_mode, out.st_ino, out.st_nlink) = (mode(status), status.inode, 1);
    (out.st_size, out.st_blocks) = (status.length as i64, status.length.div_ceil(512) as i64);
    out.st_blksize = BLOCK_BYTES as blksize_t;
    out
}

fn as_statx(status: Status) -> statx {
    // SAFETY: it has only integers.
    let mut out: statx = unsafe { mem::zeroed() };
    (out.stx_mode, out.stx_ino, out.stx_nlink) = (mode(status) as u16, status.inode, 1);
    (out.stx_size, out.stx_blocks) = (status.length, status.length.div_ceil(512));
    (out.stx_mask, out.stx_blksize) = (STATX_BASIC_STATS, BLOCK_BYTES);
    out
}
