//! The system calls that take a path.

use libc::*;

use super::status::{as_stat, as_statfs, as_statx};
use crate::argument::Argument;
use crate::memory::Memory;
use crate::os::{At, Clock, Error, Fd, Os, Result, Status};

/// `malloc` reads these while it holds its locks, and can do without them.
const HIDDEN: [&str; 2] = ["/proc/sys/vm/overcommit_memory", "/sys/kernel/mm/transparent_hugepage"];

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        let path = || arguments[1].path_in(arguments[0].int());
        let first = || arguments[0].path_in(AT_FDCWD);
        match (number, arguments) {
            (SYS_openat, [_, _, flags, mode, ..]) => {
                let path = path()?;
                let at = path.at();
                if arguments[1].1 == Memory::OWN
                    && at.1.has_root()
                    && HIDDEN.iter().any(|hidden| at.1.starts_with(hidden))
                {
                    return Err(Error::Errno(ENOENT));
                }
                return Ok(os.open(at, flags.int(), mode.0 as u32)? as usize);
            }
            (SYS_newfstatat, [_, _, out, flags, ..]) => {
                out.put(as_stat(status(os, path()?.at(), flags)?))?;
            }
            (SYS_statx, [_, _, flags, _, out, _]) => {
                out.put(as_statx(status(os, path()?.at(), flags)?))?;
            }
            (SYS_statfs, [_, out, ..]) => {
                os.status_at(first()?.at())?;
                out.put(as_statfs(os.space()))?;
            }
            // Permissions are stored, but not enforced.
            (SYS_faccessat | SYS_faccessat2, _) => _ = os.status_at(path()?.at())?,
            (SYS_fchownat, [_, _, user, group, flags, _]) => {
                os.set_owner(status(os, path()?.at(), flags)?, [user.0 as u32, group.0 as u32]);
            }
            (SYS_readlinkat, [_, _, out, room, ..]) => {
                return out
                    .fill(room.0, os.read_link(path()?.at())?.as_os_str().as_encoded_bytes());
            }

            (SYS_utimensat, [fd, path, times, ..]) if path.is_null() => {
                set_times(os, fd.int(), times)?;
            }
            (SYS_utimensat, [_, _, times, ..]) => {
                opened(os, path()?.at(), O_RDONLY, |fd| set_times(os, fd, times))?;
            }
            (SYS_fchmodat, [_, _, mode, ..]) => {
                opened(os, path()?.at(), O_RDONLY, |fd| os.set_mode(fd, mode.0 as u32))?;
            }
            (SYS_truncate, [_, length, ..]) => {
                opened(os, first()?.at(), O_WRONLY, |fd| os.resize(fd, length.offset()?))?;
            }

            (SYS_mkdirat, [_, _, mode, ..]) => os.create_directory(path()?.at(), mode.0 as u32)?,
            (SYS_unlinkat, [_, _, flags, ..]) => {
                os.remove(path()?.at(), flags.int() & AT_REMOVEDIR != 0)?;
            }
            (SYS_symlinkat, [target, directory, name, ..]) => {
                os.symbolic_link(
                    std::path::Path::new(&target.text()?),
                    name.path_in(directory.int())?.at(),
                )?;
            }
            (SYS_linkat, [_, _, directory, to, ..]) => {
                os.link(path()?.at(), to.path_in(directory.int())?.at())?;
            }
            (SYS_renameat2, [_, _, directory, to, flags, _])
                if flags.0 as u32 & !RENAME_NOREPLACE == 0 =>
            {
                os.rename(path()?.at(), to.path_in(directory.int())?.at(), flags.int() == 0)?;
            }
            // So answers a file system that cannot exchange names, or has no extended attributes.
            (SYS_renameat2, _) => return Err(Error::Errno(EINVAL)),
            (
                SYS_getxattr
                | SYS_lgetxattr
                | SYS_fgetxattr
                | SYS_listxattr
                | SYS_llistxattr
                | SYS_flistxattr
                | SYS_setxattr
                | SYS_lsetxattr
                | SYS_fsetxattr
                | SYS_removexattr
                | SYS_lremovexattr
                | SYS_fremovexattr
                | SYS_name_to_handle_at,
                _,
            ) => return Err(Error::Errno(EOPNOTSUPP)),
            _ => {
                #[cfg(target_arch = "x86_64")]
                if let Some(result) = super::older::call(os, number, arguments) {
                    return result;
                }
                return Err(Error::Refused(format!(
                    "the system call {number}, which is not simulated"
                )));
            }
        }
    }
    Ok(0)
}

fn opened(os: &dyn Os, at: At<'_>, flags: c_int, action: impl FnOnce(Fd) -> Result) -> Result {
    let fd = os.open(at, flags, 0)?;
    action(fd).and(os.close(fd))
}

fn status(os: &dyn Os, at: At<'_>, flags: Argument) -> Result<Status> {
    let is_of_descriptor = flags.int() & AT_EMPTY_PATH != 0 && at.1.as_os_str().is_empty();
    if is_of_descriptor {
        os.status(at.0)
    } else if flags.int() & AT_SYMLINK_NOFOLLOW != 0 {
        os.status_of_name(at)
    } else {
        os.status_at(at)
    }
}

unsafe fn set_times(os: &dyn Os, fd: Fd, times: Argument) -> Result {
    // SAFETY: it is null, or the times of the last access and of the last write.
    let modified = unsafe {
        match times.get::<[timespec; 2]>().map_or(UTIME_NOW, |[_, modified]| modified.tv_nsec) {
            UTIME_OMIT => None,
            UTIME_NOW => Some(os.now(Clock::Wall)),
            _ => times.plus(size_of::<timespec>()).time()?,
        }
    };
    modified.map_or(Ok(()), |time| os.set_modified(fd, time))
}
