//! The system calls that apply to descriptors of several kinds.

use std::time::Duration;

use libc::*;

use crate::argument::{self, Argument, Buffers};
use crate::memory::Memory;
use crate::os::{Error, Fd, MOST_DESCRIPTORS, Os, Result, Schedule};

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    let fd = arguments[0].int();
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_read, [_, buffer, count, ..]) => buffer.fill(count.0, &os.read(fd, count.0)?),
            (SYS_write, [_, buffer, count, ..]) => os.write(fd, &buffer.slice(count.0)?),
            (SYS_readv, [_, first, count, ..]) => {
                let buffers = Buffers::new(first, count.int() as usize)?;
                buffers.scatter(&os.read(fd, buffers.room())?)
            }
            // `malloc` reports a damaged heap in this way, so it must not allocate.
            (SYS_writev, [Argument(_, Memory::OWN), ..]) if fd <= STDERR_FILENO => Err(Error::Real),
            (SYS_writev, [_, first, count, ..]) => {
                os.write(fd, &Buffers::new(first, count.int() as usize)?.gather()?)
            }
            (SYS_close, _) => os.close(fd).map(|()| 0),
            (SYS_dup, _) => Ok(os.duplicate(fd, 0)? as usize),
            (SYS_fcntl, [_, command, value, ..]) => control(os, fd, command.int(), value),
            (SYS_ioctl, [_, request, value, ..]) => {
                match (Ioctl::from(request.0 as u32), os.flags(fd)?) {
                    (FIONBIO, flags) => {
                        let wanted = if value.get::<c_int>()? == 0 { 0 } else { O_NONBLOCK };
                        os.set_flags(fd, flags & !O_NONBLOCK | wanted).map(|()| 0)
                    }
                    (FIONREAD, _) => value.put(os.readable(fd)? as c_int).map(|()| 0),
                    (request @ (FIOCLEX | FIONCLEX), _) => {
                        os.closes_on_exec(fd, Some(request == FIOCLEX)).map(|_| 0)
                    }
                    (request @ SIOCGIFNAME..=SIOCETHTOOL, _) => {
                        super::sockets::ask_interfaces(os, fd, request, value).map(|()| 0)
                    }
                    _ => Err(Error::Errno(ENOTTY)),
                }
            }

            (SYS_eventfd2, [count, flags, ..]) => {
                Ok(os.event((count.0 as u32).into(), flags.int())? as usize)
            }
            (SYS_pipe2, [_, flags, ..]) if flags.int() & O_DIRECT != 0 => Err(Error::unsupported()),
            (SYS_pipe2, [ends, flags, ..]) => ends.put(os.pair(None, flags.int())?).map(|()| 0),
            (SYS_timerfd_create, [clock, flags, ..]) => {
                Ok(os.timer(super::process::clock(clock), flags.int())? as usize)
            }
            (SYS_timerfd_gettime, [_, old, ..]) => schedule(os, fd, 0, Argument::own(0), old),
            (SYS_timerfd_settime, [_, flags, new, old, ..]) => {
                schedule(os, fd, flags.int(), new, old)
            }

            (SYS_epoll_create1, [flags, ..]) => Ok(os.epoll(flags.int())? as usize),
            (SYS_epoll_ctl, [_, operation, watched, event, ..]) => {
                let interest =
                    if operation.int() == EPOLL_CTL_DEL { None } else { Some(event.get()?) };
                os.watch(fd, operation.int(), watched.int(), interest).map(|()| 0)
            }
            (SYS_epoll_pwait, [_, events, most, timeout, ..]) => {
                let most = most.int().max(0) as usize;
                events.fill(most, &os.events(fd, most, timeout.millis())?)
            }
            (SYS_epoll_pwait2, [_, events, most, timeout, ..]) => {
                let most = most.int().max(0) as usize;
                events.fill(most, &os.events(fd, most, timeout.time()?)?)
            }
            (SYS_ppoll, [first, count, timeout, ..]) => poll(os, first, count.0, timeout.time()?),
            _ => super::sockets::call(os, number, arguments),
        }
    }
}

unsafe fn schedule(
    os: &dyn Os,
    fd: Fd,
    flags: c_int,
    new: Argument,
    old: Argument,
) -> Result<usize> {
    if flags & !TFD_TIMER_ABSTIME != 0 {
        return Err(Error::Refused(format!("whose flags {flags:#x} are not simulated")));
    }
    // SAFETY: each is null, or an interval and a first expiry.
    unsafe {
        let mut wanted = None;
        if let Some(interval) = new.time()? {
            let first = new.plus(size_of::<timespec>()).time()?;
            wanted = first.map(|first| Schedule { first, interval });
        }
        let before = os.schedule(fd, wanted, flags != 0)?;
        if !old.is_null() {
            old.put([before.interval, before.first].map(argument::timespec))?;
        }
    }
    Ok(0)
}

unsafe fn poll(
    os: &dyn Os,
    first: Argument,
    count: usize,
    timeout: Option<Duration>,
) -> Result<usize> {
    if count > MOST_DESCRIPTORS {
        return Err(Error::Errno(EINVAL));
    }
    // SAFETY: the call reads and writes so many entries.
    unsafe {
        let mut all = first.slice::<pollfd>(count)?.to_vec();
        let ready = os.poll(&mut all, timeout)?;
        first.fill(count, &all)?;
        Ok(ready)
    }
}

unsafe fn control(os: &dyn Os, fd: Fd, command: c_int, value: Argument) -> Result<usize> {
    const F_SET_RW_HINT: c_int = 1036;
    let refused =
        |name: &str| Err(Error::Refused(format!("whose command {name} is not simulated")));
    match command {
        F_GETFD if value.1 == Memory::OWN => return Err(Error::Real),
        F_GETFD => return os.closes_on_exec(fd, None).map(usize::from),
        F_SETFD => _ = os.closes_on_exec(fd, Some(value.int() & FD_CLOEXEC != 0))?,
        F_DUPFD | F_DUPFD_CLOEXEC => {
            let new = os.duplicate(fd, value.int())?;
            _ = os.closes_on_exec(new, Some(command == F_DUPFD_CLOEXEC));
            return Ok(new as usize);
        }
        F_GETFL => return Ok(os.flags(fd)? as usize),
        F_SETFL => os.set_flags(fd, value.int())?,
        F_SETLK | F_SETLKW | F_GETLK | F_OFD_SETLK | F_OFD_SETLKW | F_OFD_GETLK => {
            // SAFETY: these commands take a `flock`.
            unsafe { super::files::lock_range(os, fd, command, value) }?;
        }
        F_GETPIPE_SZ => return os.pipe_size(fd, None),
        F_SETPIPE_SZ => return os.pipe_size(fd, Some(value.0 as u32 as usize)),

        // Nothing has an owner for signals, a lease or seals. A hint on the lifetime of data is accepted.
        F_GETOWN | F_SET_RW_HINT => _ = os.flags(fd)?,
        F_GETLEASE => return os.flags(fd).map(|_| F_UNLCK as usize),
        F_GET_SEALS | F_ADD_SEALS | F_SETLEASE => {
            return os.flags(fd).and(Err(Error::Errno(EINVAL)));
        }
        F_SETOWN => return refused("F_SETOWN, for signals on input,"),
        F_NOTIFY => return refused("F_NOTIFY"),
        _ => return refused(&command.to_string()),
    }
    Ok(0)
}
