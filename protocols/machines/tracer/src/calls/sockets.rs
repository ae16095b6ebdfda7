//! The system calls of sockets.

use std::net::SocketAddr;

use libc::*;

use crate::argument::{Argument, Buffers};
use crate::os::{Error, Fd, Os, Result};

pub(super) unsafe fn call(os: &dyn Os, number: c_long, arguments: [Argument; 6]) -> Result<usize> {
    let fd = arguments[0].int();
    // SAFETY: each arm uses a pointer as the manual page of its call says that the kernel does.
    unsafe {
        match (number, arguments) {
            (SYS_socket, [family, _, protocol, ..])
                if family.int() == AF_NETLINK && protocol.int() != NETLINK_ROUTE =>
            {
                return Err(Error::Errno(EPROTONOSUPPORT));
            }
            (SYS_bind | SYS_connect, _) if os.is_netlink(fd) => {}
            (SYS_getsockname, [_, address, length, ..]) if os.is_netlink(fd) => {
                put_netlink_address(address, length, os.process_id())?;
            }

            (SYS_socket, [family, kind, protocol, ..]) => {
                check_protocol(family.int(), kind.int(), protocol.int())?;
                return Ok(os.socket(family.int(), kind.int())? as usize);
            }
            (SYS_socketpair, [family, kind, _, ends, ..]) if family.int() == AF_UNIX => {
                let flags = kind.int() & (SOCK_NONBLOCK | SOCK_CLOEXEC);
                ends.put(os.pair(Some(kind.int() & !flags), flags)?)?;
            }
            (SYS_bind | SYS_connect, [_, address, length, ..])
                if address.get::<sa_family_t>() == Ok(AF_UNIX as sa_family_t) =>
            {
                let bytes = address
                    .slice::<u8>((length.0 as u32 as usize).min(size_of::<sockaddr_un>()))?;
                let name = bytes.get(size_of::<sa_family_t>()..).ok_or(Error::Errno(EINVAL))?;
                if number == SYS_bind {
                    os.bind_name(fd, name)
                } else {
                    os.connect_name(fd, name)
                }?;
            }
            (SYS_bind, [_, address, length, ..]) => {
                os.bind(fd, whole(address.address()?, length)?)?;
            }
            (SYS_listen, [_, backlog, ..]) => os.listen(fd, backlog.0 as u32 as usize)?,
            (SYS_accept4, [_, address, length, flags, ..]) => {
                let (accepted, peer) = os.accept(fd, flags.int())?;
                put_end(os, accepted, [address, length], peer, true)?;
                return Ok(accepted as usize);
            }
            (SYS_connect, [_, address, length, ..]) => {
                os.connect(fd, whole(address.address()?, length)?)?;
            }
            (SYS_shutdown, [_, how, ..]) => os.shut_down(fd, how.int())?,
            (SYS_getsockname | SYS_getpeername, [_, address, length, ..]) => {
                let name = if number == SYS_getsockname {
                    os.local_address(fd)?
                } else {
                    os.peer_address(fd)?
                };
                put_end(os, fd, [address, length], name, number == SYS_getpeername)?;
            }
            (SYS_setsockopt, [_, level, name, value, length, _]) => {
                os.set_option(fd, [level.int(), name.int()], &value.slice(length.int() as usize)?)?;
            }
            (SYS_getsockopt, [_, level, name, value, length, _]) => {
                let bytes = os.option(fd, [level.int(), name.int()])?;
                let count = value.fill(length.get::<socklen_t>()? as usize, &bytes)?;
                length.put(count as socklen_t)?;
            }

            (SYS_sendto, [_, buffer, count, flags, to, _]) => {
                return os.send(fd, &buffer.slice(count.0)?, flags.int(), to.address().ok());
            }
            (SYS_recvfrom, [_, buffer, count, flags, from, length]) => {
                let (bytes, sender) = os.receive(fd, count.0, flags.int())?;
                os.take_enclosed(0, 0)?;
                put_sender(os, fd, [from, length], sender)?;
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

/// The streams of IP are TCP, and its datagrams UDP. A machine has no other protocol for them, such as MPTCP (socket(2)).
const fn check_protocol(family: c_int, kind: c_int, protocol: c_int) -> Result {
    match (family, kind & !(SOCK_NONBLOCK | SOCK_CLOEXEC), protocol) {
        (_, _, 0) | (_, SOCK_STREAM, IPPROTO_TCP) | (_, SOCK_DGRAM, IPPROTO_UDP) => Ok(()),
        (AF_INET | AF_INET6, SOCK_STREAM | SOCK_DGRAM, _) => Err(Error::Errno(EPROTONOSUPPORT)),
        _ => Ok(()),
    }
}

/// An address, unless the caller has given it too small a length (bind(2)). That of IPv6 may lack its scope.
const fn whole(address: SocketAddr, length: Argument) -> Result<SocketAddr> {
    let least = match address {
        SocketAddr::V4(_) => size_of::<sockaddr_in>(),
        SocketAddr::V6(_) => std::mem::offset_of!(sockaddr_in6, sin6_scope_id),
    };
    if length.int() < least as c_int { Err(Error::Errno(EINVAL)) } else { Ok(address) }
}

unsafe fn send(os: &dyn Os, fd: Fd, header: Argument, flags: c_int) -> Result<usize> {
    // SAFETY: a message has so many readable buffers, and an address or null.
    unsafe {
        let message: msghdr = header.get()?;
        let bytes =
            Buffers::new(header.with(message.msg_iov as usize), message.msg_iovlen)?.gather()?;
        if message.msg_controllen >= size_of::<cmsghdr>() {
            enclose(os, header.with(message.msg_control as usize))?;
        }
        os.send(fd, &bytes, flags, header.with(message.msg_name as usize).address().ok())
    }
}

/// Takes the descriptors of the first control message.
unsafe fn enclose(os: &dyn Os, control: Argument) -> Result {
    /// `SCM_MAX_FD`.
    const MOST: usize = 253;
    // SAFETY: a header is followed by as many bytes as it says.
    unsafe {
        let header: cmsghdr = control.get()?;
        let count = header.cmsg_len.saturating_sub(size_of::<cmsghdr>()) / size_of::<Fd>();
        match (header.cmsg_level, header.cmsg_type) {
            (SOL_SOCKET, SCM_RIGHTS) if count > MOST => Err(Error::Errno(EINVAL)),
            (SOL_SOCKET, SCM_RIGHTS) => {
                os.enclose(&control.plus(size_of::<cmsghdr>()).slice(count)?)
            }
            (SOL_SOCKET, _) => Err(Error::Refused("but credentials cannot be sent".to_owned())),
            _ => Ok(()),
        }
    }
}

/// Writes the control message for the descriptors that have arrived.
unsafe fn put_enclosed(
    os: &dyn Os,
    header: Argument,
    message: &mut msghdr,
    flags: c_int,
) -> Result {
    let room = std::mem::take(&mut message.msg_controllen);
    let most = room.saturating_sub(size_of::<cmsghdr>()) / size_of::<Fd>();
    let flags = if flags & MSG_CMSG_CLOEXEC == 0 { 0 } else { O_CLOEXEC };
    let (enclosed, is_cut) = os.take_enclosed(most, flags)?;
    message.msg_flags |= if is_cut { MSG_CTRUNC } else { 0 };
    if enclosed.is_empty() {
        return Ok(());
    }

    let cmsg_len = size_of::<cmsghdr>() + size_of_val(&enclosed[..]);
    message.msg_controllen = cmsg_len.next_multiple_of(size_of::<usize>()).min(room);
    let control = header.with(message.msg_control as usize);
    // SAFETY: the message has that room.
    unsafe {
        control.put(cmsghdr { cmsg_len, cmsg_level: SOL_SOCKET, cmsg_type: SCM_RIGHTS })?;
        control.plus(size_of::<cmsghdr>()).fill(most, &enclosed).map(drop)
    }
}

unsafe fn receive(os: &dyn Os, fd: Fd, header: Argument, flags: c_int) -> Result<usize> {
    // SAFETY: a message has so many writable buffers, and room for an address or null.
    unsafe {
        let mut message: msghdr = header.get()?;
        let buffers = Buffers::new(header.with(message.msg_iov as usize), message.msg_iovlen)?;
        let (bytes, sender) = os.receive(fd, buffers.room(), flags)?;
        let length = Argument::own(&raw mut message.msg_namelen as usize);
        put_sender(os, fd, [header.with(message.msg_name as usize), length], sender)?;
        message.msg_flags = if bytes.len() > buffers.room() { MSG_TRUNC } else { 0 };
        put_enclosed(os, header, &mut message, flags)?;
        header.put(message)?;
        let taken = buffers.scatter(&bytes)?;
        Ok(if flags & MSG_TRUNC == 0 { taken } else { bytes.len() })
    }
}

/// Writes the address of one end of a connection. Without one, it is a Unix socket.
unsafe fn put_end(
    os: &dyn Os,
    fd: Fd,
    [address, length]: [Argument; 2],
    end: Option<SocketAddr>,
    is_peer: bool,
) -> Result {
    // SAFETY: the address is null, or has the room that `length` tells.
    unsafe {
        if end.is_some() || address.is_null() {
            return address.put_address(length, end);
        }
        let bytes =
            [&(AF_UNIX as sa_family_t).to_ne_bytes()[..], &os.names(fd)?[usize::from(is_peer)]]
                .concat();
        address.fill(length.get::<socklen_t>()? as usize, &bytes)?;
        length.put(bytes.len() as socklen_t)
    }
}

unsafe fn put_sender(
    os: &dyn Os,
    fd: Fd,
    [address, length]: [Argument; 2],
    sender: Option<SocketAddr>,
) -> Result {
    // SAFETY: the address is null, or has the room that `length` tells.
    unsafe {
        if sender.is_none() && !address.is_null() && os.is_netlink(fd) {
            put_netlink_address(address, length, 0)
        } else {
            address.put_address(length, sender)
        }
    }
}

unsafe fn put_netlink_address(address: Argument, length: Argument, port: u32) -> Result {
    let bytes = [AF_NETLINK as u32, port, 0].map(u32::to_ne_bytes).concat();
    // SAFETY: the address has the room that `length` tells.
    unsafe {
        address.fill(length.get::<socklen_t>()? as usize, &bytes)?;
        length.put(bytes.len() as socklen_t)
    }
}

/// The requests of `ioctl` that netdevice(7) lists.
pub(super) unsafe fn ask_interfaces(
    os: &dyn Os,
    fd: Fd,
    request: Ioctl,
    value: Argument,
) -> Result {
    // SAFETY: the value is an `ifconf`, whose buffer is null or has the room that it tells, or else an `ifreq`.
    unsafe {
        if request != SIOCGIFCONF {
            let answer = os.ask_interfaces(fd, request, &value.slice(size_of::<ifreq>())?)?;
            return value.fill(answer.len(), &answer).map(drop);
        }

        let all = os.ask_interfaces(fd, request, &[])?;
        let room = value.get::<c_int>()?.max(0) as usize / size_of::<ifreq>() * size_of::<ifreq>();
        let buffer = value.with(value.plus(std::mem::offset_of!(ifconf, ifc_ifcu)).get()?);
        let count = if buffer.is_null() { all.len() } else { buffer.fill(room, &all)? };
        value.put(count as c_int)
    }
}
