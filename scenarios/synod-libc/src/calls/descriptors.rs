//! The system calls that apply to descriptors of several kinds.

use std::time::Duration;

use libc::*;

use crate::argument::{Argument, Buffers};
use crate::os::{Error, Fd, Os, Result};

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    let fd = arguments[0].int();
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_read, [_, buffer, count, ..]) => buffer.fill(count.0, &os.read(fd, count.0)?),
            (SYS_write, [_, buffer, count, ..]) => os.write(fd, buffer.slice(count.0)?),
            (SYS_readv, [_, first, count, ..]) => {
                let buffers = Buffers::new(first, count.int() as usize)?;
                buffers.scatter(&os.read(fd, buffers.room())?)
            }
            (SYS_writev, [_, first, count, ..]) => {
                os.write(fd, &Buffers::new(first, count.int() as usize)?.gather()?)
            }
            (SYS_close, _) => os.close(fd).map(|()| 0),
            (SYS_dup, _) => Ok(os.duplicate(fd)? as usize),
            (SYS_fcntl, [_, command, value, ..]) => control(os, fd, command.int(), value),
            (SYS_ioctl, [_, request, value, ..]) => match (request.0 as Ioctl, os.flags(fd)?) {
                (FIONBIO, flags) => {
                    let wanted = if value.get::<c_int>()? == 0 { 0 } else { O_NONBLOCK };
                    os.set_flags(fd, flags & !O_NONBLOCK | wanted).map(|()| 0)
                }
                (FIOCLEX, _) => Ok(0),
                _ => Err(Error::Errno(ENOTTY)),
            },

            (SYS_eventfd2, [count, flags, ..]) => {
                Ok(os.event((count.0 as u32).into(), flags.int())? as usize)
            }
            (SYS_epoll_create1, _) => Ok(os.epoll()? as usize),
            (SYS_epoll_ctl, [_, operation, watched, event, ..]) => {
                let interest =
                    if operation.int() == EPOLL_CTL_DEL { None } else { Some(event.get()?) };
                os.watch(fd, watched.int(), interest).map(|()| 0)
            }
            (SYS_epoll_pwait, [_, events, most, timeout, ..]) => {
                let most = most.int().max(0) as usize;
                events.fill(most, &os.events(fd, most, timeout.millis())?)
            }
            (SYS_ppoll, [first, count, timeout, ..]) => poll(os, first, count.0, timeout.time()?),
            _ => super::sockets::call(os, number, arguments),
        }
    }
}

unsafe fn poll(
    os: &dyn Os,
    first: Argument,
    count: usize,
    timeout: Option<Duration>,
) -> Result<usize> {
    // SAFETY: the call reads and writes so many entries.
    unsafe {
        let mut all = first.slice::<pollfd>(count)?.to_vec();
        let ready = os.poll(&mut all, timeout)?;
        first.fill(count, &all)?;
        Ok(ready)
    }
}

unsafe fn control(os: &dyn Os, fd: Fd, command: c_int, value: Argument) -> Result<usize> {
    match command {
        F_GETFD => return Err(Error::Real),
        F_DUPFD | F_DUPFD_CLOEXEC => return Ok(os.duplicate(fd)? as usize),
        F_GETFL => return Ok(os.flags(fd)? as usize),
        F_SETFL => os.set_flags(fd, value.int())?,
        // A node is one process, so nobody inherits a descriptor, and no record lock is in its way.
        F_SETFD | F_SETLK | F_SETLKW | F_OFD_SETLK | F_OFD_SETLKW => _ = os.flags(fd)?,
        // SAFETY: these commands take a `flock`, which begins with its type.
        F_GETLK | F_OFD_GETLK => unsafe { value.put(F_UNLCK as c_short) }?,
        _ => return Err(Error::Refused(format!("whose command {command} is not simulated"))),
    }
    Ok(0)
}
