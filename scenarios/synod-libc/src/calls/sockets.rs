//! The system calls of sockets.

use libc::*;

use crate::argument::{Argument, Buffers};
use crate::os::{Error, Fd, Os, Result};

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    let fd = arguments[0].int();
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_socket, [family, kind, ..]) => {
                return Ok(os.socket(family.int(), kind.int())? as usize);
            }
            (SYS_socketpair, [family, kind, _, ends, ..]) if family.int() == AF_UNIX => {
                let flags = kind.int() & (SOCK_NONBLOCK | SOCK_CLOEXEC);
                ends.put(os.pair(Some(kind.int() & !flags), flags)?)?;
            }
            (SYS_bind, [_, address, ..]) => os.bind(fd, address.address()?)?,
            (SYS_listen, [_, backlog, ..]) => os.listen(fd, backlog.0 as u32 as usize)?,
            (SYS_accept4, [_, address, length, flags, ..]) => {
                let (accepted, peer) = os.accept(fd, flags.int())?;
                address.put_address(length, peer)?;
                return Ok(accepted as usize);
            }
            (SYS_connect, [_, address, ..]) => os.connect(fd, address.address()?)?,
            (SYS_shutdown, [_, how, ..]) => os.shut_down(fd, how.int())?,
            (SYS_getsockname | SYS_getpeername, [_, address, length, ..]) => {
                let name = if number == SYS_getsockname {
                    os.local_address(fd)?
                } else {
                    os.peer_address(fd)?
                };
                if name.is_some() {
                    address.put_address(length, name)?;
                } else {
                    let family = (AF_UNIX as sa_family_t).to_ne_bytes();
                    address.fill(length.get::<socklen_t>()? as usize, &family)?;
                    length.put(family.len() as socklen_t)?;
                }
            }
            (SYS_setsockopt, [_, level, name, value, length, _]) => {
                os.set_option(fd, [level.int(), name.int()], &value.slice(length.int() as usize)?)?;
            }
            (SYS_getsockopt, [_, level, name, value, length, _]) => {
                let mut bytes = os.option(fd, [level.int(), name.int()])?;
                bytes.resize(length.get::<socklen_t>()? as usize, 0);
                value.fill(bytes.len(), &bytes)?;
            }

            (SYS_sendto, [_, buffer, count, flags, to, _]) => {
                return os.send(fd, &buffer.slice(count.0)?, flags.int(), to.address().ok());
            }
            (SYS_recvfrom, [_, buffer, count, flags, from, length]) => {
                let (bytes, sender) = os.receive(fd, count.0, flags.int())?;
                from.put_address(length, sender)?;
                let taken = buffer.fill(count.0, &bytes)?;
                return Ok(if flags.int() & MSG_TRUNC == 0 { taken } else { bytes.len() });
            }
            (SYS_sendmsg, [_, message, flags, ..]) => {
                return send(os, fd, message, flags.int());
            }
            (SYS_recvmsg, [_, message, flags, ..]) => {
                return receive(os, fd, message, flags.int());
            }
            // These may handle fewer messages than they are given.
            (SYS_sendmmsg | SYS_recvmmsg, [_, first, count, flags, ..]) if count.int() > 0 => {
                let length = match number {
                    SYS_sendmmsg => send(os, fd, first, flags.int())?,
                    _ => receive(os, fd, first, flags.int())?,
                };
                first.plus(std::mem::offset_of!(mmsghdr, msg_len)).put(length as c_uint)?;
                return Ok(1);
            }
            _ => return super::files::call(os, number, arguments),
        }
    }
    Ok(0)
}

unsafe fn send(os: &dyn Os, fd: Fd, header: Argument, flags: c_int) -> Result<usize> {
    // SAFETY: a message has so many readable buffers, and an address or null.
    unsafe {
        let message: msghdr = header.get()?;
        if message.msg_controllen >= size_of::<cmsghdr>()
            && header.with(message.msg_control as usize).get::<cmsghdr>()?.cmsg_level == SOL_SOCKET
        {
            return Err(Error::Refused(
                "but descriptors and credentials cannot be sent".to_owned(),
            ));
        }
        let bytes =
            Buffers::new(header.with(message.msg_iov as usize), message.msg_iovlen)?.gather()?;
        os.send(fd, &bytes, flags, header.with(message.msg_name as usize).address().ok())
    }
}

unsafe fn receive(os: &dyn Os, fd: Fd, header: Argument, flags: c_int) -> Result<usize> {
    // SAFETY: a message has so many writable buffers, and room for an address or null.
    unsafe {
        let mut message: msghdr = header.get()?;
        let buffers = Buffers::new(header.with(message.msg_iov as usize), message.msg_iovlen)?;
        let (bytes, sender) = os.receive(fd, buffers.room(), flags)?;
        header
            .with(message.msg_name as usize)
            .put_address(Argument::own(&raw mut message.msg_namelen as usize), sender)?;
        message.msg_controllen = 0;
        message.msg_flags = if bytes.len() > buffers.room() { MSG_TRUNC } else { 0 };
        header.put(message)?;
        buffers.scatter(&bytes)
    }
}
