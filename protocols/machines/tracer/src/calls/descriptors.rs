//! The handlers of calls that apply to descriptors of several kinds.

use std::time::Duration;

use libc::*;

use super::types::{Decode as _, Span};
use crate::argument::{self, Argument, Buffers};
use crate::memory::Memory;
use crate::os::{Clock, Error, Fd, MOST_DESCRIPTORS, Os, Result, Schedule};

/// writev(2).
pub(super) unsafe fn write_all(
    os: &dyn Os,
    fd: Fd,
    first: Argument,
    count: c_int,
) -> Result<usize> {
    // `malloc` reports a damaged heap in this way, so it must not allocate.
    if first.1 == Memory::OWN && fd <= STDERR_FILENO {
        return Err(Error::Real);
    }
    // SAFETY: there are so many buffers.
    unsafe { super::files::write(os, fd, &Buffers::new(first, count as usize)?, None, 0) }
}

/// dup3(2).
#[cfg(target_arch = "x86_64")]
pub(super) fn duplicate_as(os: &dyn Os, fd: Fd, new: Fd, flags: c_int) -> Result<Fd> {
    if fd == new {
        return Err(Error::Errno(EINVAL));
    }
    os.duplicate_as(fd, new)?;
    os.closes_on_exec(new, Some(flags & O_CLOEXEC != 0))?;
    Ok(new)
}

/// ioctl(2).
pub(crate) unsafe fn control_device(
    os: &dyn Os,
    fd: Fd,
    request: Ioctl,
    value: Argument,
) -> Result {
    let flags = os.flags(fd)?;
    // SAFETY: each request takes what is read or written here.
    unsafe {
        match request {
            _ if flags & O_PATH != 0 => Err(Error::Errno(EBADF)),
            FIONBIO => {
                let wanted = if value.get::<c_int>()? == 0 { 0 } else { O_NONBLOCK };
                os.set_flags(fd, flags & !O_NONBLOCK | wanted)
            }
            FIONREAD => value.put(os.readable(fd)? as c_int),
            FIOCLEX | FIONCLEX => os.closes_on_exec(fd, Some(request == FIOCLEX)).map(drop),
            SIOCGIFNAME..=SIOCETHTOOL => super::sockets::ask_interfaces(os, fd, request, value),
            _ => Err(Error::Errno(ENOTTY)),
        }
    }
}

/// pipe2(2).
pub(super) unsafe fn pipe(os: &dyn Os, ends: Argument, flags: c_int) -> Result {
    if flags & O_DIRECT != 0 {
        return Err(Error::Refused("whose flag O_DIRECT is not simulated".to_owned()));
    }
    // SAFETY: it has room for two descriptors.
    unsafe { ends.put(os.pair(None, flags)?) }
}

/// timerfd_create(2).
pub(super) fn timer(os: &dyn Os, clock: Clock, flags: c_int) -> Result<Fd> {
    if matches!(clock, Clock::Processor) {
        Err(Error::Errno(EINVAL))
    } else {
        os.timer(clock, flags)
    }
}

/// timerfd_settime(2).
pub(super) unsafe fn schedule(
    os: &dyn Os,
    fd: Fd,
    flags: c_int,
    new: Option<Argument>,
    old: Argument,
) -> Result {
    if flags & TFD_TIMER_CANCEL_ON_SET != 0 {
        return Err(Error::Refused(
            "whose flag TFD_TIMER_CANCEL_ON_SET is not simulated".to_owned(),
        ));
    }
    // SAFETY: each is null, or an interval and a first expiry.
    unsafe {
        let mut wanted = None;
        if let Some(new) = new {
            let interval = Span::decode(new)?;
            wanted =
                Some(Schedule { first: Span::decode(new.plus(size_of::<timespec>()))?, interval });
        }
        let before = os.schedule(fd, wanted, flags != 0)?;
        if !old.is_null() {
            old.put([before.interval, before.first].map(argument::timespec))?;
        }
    }
    Ok(())
}

/// epoll_ctl(2).
pub(super) unsafe fn watch(
    os: &dyn Os,
    epoll: Fd,
    operation: c_int,
    fd: Fd,
    event: Argument,
) -> Result {
    // SAFETY: the other operations take an event.
    let interest = if operation == EPOLL_CTL_DEL { None } else { Some(unsafe { event.get() }?) };
    os.watch(epoll, operation, fd, interest)
}

/// poll(2).
pub(super) unsafe fn poll(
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
        assert!(ready <= count, "each entry counts once, however many events it has");
        first.fill(count, &all)?;
        Ok(ready)
    }
}

/// fcntl(2).
pub(super) unsafe fn control(
    os: &dyn Os,
    fd: Fd,
    command: c_int,
    value: Argument,
) -> Result<usize> {
    const F_SETSIG: c_int = 10;
    const F_GETSIG: c_int = 11;
    const F_SETOWN_EX: c_int = 15;
    const F_GETOWN_EX: c_int = 16;
    const F_SET_RW_HINT: c_int = 1036;
    let refused =
        |name: &str| Err(Error::Refused(format!("whose command {name} is not simulated")));
    match command {
        F_GETFD if value.1 == Memory::OWN => return Err(Error::Real),
        F_GETFD => return os.closes_on_exec(fd, None).map(usize::from),
        F_SETFD => _ = os.closes_on_exec(fd, Some(value.int() & FD_CLOEXEC != 0))?,
        F_DUPFD | F_DUPFD_CLOEXEC
            if value.0 as u32 as usize >= MOST_DESCRIPTORS && value.1 != Memory::OWN =>
        {
            return os.flags(fd).and(Err(Error::Errno(EINVAL)));
        }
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
        F_GETOWN | F_GETSIG | F_SET_RW_HINT => _ = os.flags(fd)?,
        // SAFETY: it has room for the kind of the owner, and its number.
        F_GETOWN_EX => os.flags(fd).and_then(|_| unsafe { value.put([0 as c_int; 2]) })?,
        F_GETLEASE => return os.flags(fd).map(|_| F_UNLCK as usize),
        F_GET_SEALS | F_ADD_SEALS | F_SETLEASE => {
            return os.flags(fd).and(Err(Error::Errno(EINVAL)));
        }
        F_SETOWN => return refused("F_SETOWN, for signals on input,"),
        F_NOTIFY => return refused("F_NOTIFY"),
        F_SETSIG | F_SETOWN_EX => return refused("for signals on input"),
        _ => return os.flags(fd).and(Err(Error::Errno(EINVAL))),
    }
    Ok(0)
}
