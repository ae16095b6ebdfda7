//! The handlers of sockets.

use std::net::SocketAddr;

use libc::*;

use crate::argument::{Argument, Buffers};
use crate::os::{Error, Fd, Os, Result};

/// The flags that go with the type of a new socket.
const NEW: c_int = SOCK_NONBLOCK | SOCK_CLOEXEC;

/// The highest type of a socket, which is `SOCK_PACKET`.
const LAST_TYPE: c_int = 10;

/// socket(2). The streams of IP are TCP, and its datagrams UDP. A machine has no other protocol for them, such as MPTCP.
pub(super) fn create(os: &dyn Os, family: c_int, kind: c_int, protocol: c_int) -> Result<Fd> {
    let error = match (family, kind & !NEW, protocol) {
        (_, kind, _) if !(0..=LAST_TYPE).contains(&kind) => EINVAL,
        (_, _, 0)
        | (AF_INET | AF_INET6, SOCK_STREAM, IPPROTO_TCP)
        | (AF_INET | AF_INET6, SOCK_DGRAM, IPPROTO_UDP) => return os.socket(family, kind),
        (AF_NETLINK, ..) | (AF_INET | AF_INET6, SOCK_STREAM | SOCK_DGRAM, _) => EPROTONOSUPPORT,
        _ => return os.socket(family, kind),
    };
    Err(Error::Errno(error))
}

/// socketpair(2).
pub(super) unsafe fn pair(os: &dyn Os, family: c_int, kind: c_int, ends: Argument) -> Result {
    match (family, kind & !NEW) {
        // SAFETY: it has room for two descriptors.
        (AF_UNIX, socket_type @ (SOCK_STREAM | SOCK_DGRAM | SOCK_SEQPACKET)) => unsafe {
            ends.put(os.pair(Some(socket_type), kind & NEW)?)
        },
        (AF_UNIX, 0..=LAST_TYPE) => Err(Error::Errno(ESOCKTNOSUPPORT)),
        (_, 0..=LAST_TYPE) => Err(Error::Errno(EOPNOTSUPP)),
        _ => Err(Error::Errno(EINVAL)),
    }
}

/// What `bind` and `connect` are given.
enum Address {
    /// The bytes of a `sun_path`.
    Unix(Vec<u8>),
    Internet(SocketAddr),
}

impl Address {
    /// It fails if the length is too small (bind(2)). An address of IPv6 may lack its scope.
    unsafe fn read(address: Argument, length: c_int) -> Result<Self> {
        const FAMILY_BYTES: usize = size_of::<sa_family_t>();
        let length = usize::try_from(length).unwrap_or(0);
        if length < FAMILY_BYTES {
            return Err(Error::Errno(EINVAL));
        }
        // SAFETY: it has that length, and begins with its family.
        unsafe {
            let least = match address.get::<sa_family_t>()?.into() {
                AF_UNIX => {
                    let bytes = address.slice::<u8>(length.min(size_of::<sockaddr_un>()))?;
                    return Ok(Self::Unix(bytes[FAMILY_BYTES..].to_vec()));
                }
                AF_INET6 => std::mem::offset_of!(sockaddr_in6, sin6_scope_id),
                _ => size_of::<sockaddr_in>(),
            };
            if length < least {
                Err(Error::Errno(EINVAL))
            } else {
                address.address().map(Self::Internet)
            }
        }
    }
}

/// bind(2).
pub(super) unsafe fn bind(os: &dyn Os, fd: Fd, address: Argument, length: c_int) -> Result {
    if os.is_netlink(fd) {
        return Ok(());
    }
    // SAFETY: it has that length.
    match unsafe { Address::read(address, length) }? {
        Address::Unix(name) => os.bind_name(fd, &name),
        Address::Internet(address) => os.bind(fd, address),
    }
}

/// connect(2).
pub(super) unsafe fn connect(os: &dyn Os, fd: Fd, address: Argument, length: c_int) -> Result {
    if os.is_netlink(fd) {
        return Ok(());
    }
    // SAFETY: it has that length.
    match unsafe { Address::read(address, length) }? {
        Address::Unix(name) => os.connect_name(fd, &name),
        Address::Internet(address) => os.connect(fd, address),
    }
}

/// accept4(2).
pub(super) unsafe fn accept(
    os: &dyn Os,
    fd: Fd,
    address: Argument,
    length: Argument,
    flags: c_int,
) -> Result<Fd> {
    let (accepted, peer) = os.accept(fd, flags)?;
    // SAFETY: the address is null, or has the room that `length` tells.
    unsafe { put_end(os, accepted, [address, length], peer, true) }?;
    Ok(accepted)
}

/// getsockname(2).
pub(super) unsafe fn put_own_name(
    os: &dyn Os,
    fd: Fd,
    address: Argument,
    length: Argument,
) -> Result {
    // SAFETY: the address has the room that `length` tells.
    unsafe {
        if os.is_netlink(fd) {
            return put_netlink_address(address, length, os.process_id());
        }
        put_end(os, fd, [address, length], os.local_address(fd)?, false)
    }
}

/// getpeername(2).
pub(super) unsafe fn put_name_of_peer(
    os: &dyn Os,
    fd: Fd,
    address: Argument,
    length: Argument,
) -> Result {
    // SAFETY: the address has the room that `length` tells.
    unsafe { put_end(os, fd, [address, length], os.peer_address(fd)?, true) }
}

/// getsockopt(2).
pub(super) unsafe fn put_option(
    os: &dyn Os,
    fd: Fd,
    key: [c_int; 2],
    value: Argument,
    length: Argument,
) -> Result {
    // SAFETY: the value has the room that `length` tells.
    unsafe {
        let room = usize::try_from(length.get::<c_int>()?).map_err(|_| Error::Errno(EINVAL))?;
        length.put(value.fill(room, &os.option(fd, key)?)? as socklen_t)
    }
}

/// The address to which a message goes, if it has one of the internet.
pub(super) unsafe fn destination(
    os: &dyn Os,
    fd: Fd,
    address: Argument,
    length: c_int,
) -> Result<Option<SocketAddr>> {
    if address.is_null() || length == 0 || os.is_netlink(fd) {
        return Ok(None);
    }
    // SAFETY: it has that length.
    match unsafe { Address::read(address, length) }? {
        Address::Internet(address) => Ok(Some(address)),
        // This finds nobody, or is refused.
        Address::Unix(name)
            if os.option(fd, [SOL_SOCKET, SO_TYPE])? == SOCK_DGRAM.to_ne_bytes() =>
        {
            os.connect_name(fd, &name).and(Ok(None))
        }
        Address::Unix(_) => Ok(None),
    }
}

/// recvfrom(2).
pub(super) unsafe fn receive_from(
    os: &dyn Os,
    fd: Fd,
    buffer: Argument,
    room: usize,
    flags: c_int,
    from: Argument,
    length: Argument,
) -> Result<usize> {
    let (bytes, sender) = os.receive(fd, room, flags)?;
    os.take_enclosed(0, 0)?;
    // SAFETY: the buffer has that room, and the address is null or has the room that `length` tells.
    let taken = unsafe {
        put_sender(os, fd, [from, length], sender)?;
        buffer.fill(room, &bytes)?
    };
    Ok(if flags & MSG_TRUNC == 0 { taken } else { bytes.len() })
}

/// Handles the first of some messages, and returns how many it has handled (sendmmsg(2)).
pub(super) unsafe fn first_of(
    first: Argument,
    count: u32,
    transfer: impl FnOnce() -> Result<usize>,
) -> Result<usize> {
    if count == 0 {
        return Ok(0);
    }
    let length = transfer()? as c_uint;
    // SAFETY: there is at least one message.
    unsafe { first.plus(std::mem::offset_of!(mmsghdr, msg_len)).put(length) }?;
    Ok(1)
}

/// sendmsg(2).
pub(super) unsafe fn send(os: &dyn Os, fd: Fd, header: Argument, flags: c_int) -> Result<usize> {
    // SAFETY: a message has so many readable buffers, and an address or null.
    unsafe {
        let message: msghdr = header.get()?;
        let bytes =
            Buffers::new(header.with(message.msg_iov as usize), message.msg_iovlen)?.gather()?;
        if message.msg_controllen >= size_of::<cmsghdr>() {
            enclose(os, header.with(message.msg_control as usize))?;
        }
        os.send(
            fd,
            &bytes,
            flags,
            destination(
                os,
                fd,
                header.with(message.msg_name as usize),
                message.msg_namelen as c_int,
            )?,
        )
    }
}

/// Takes the descriptors of the first control message (unix(7)).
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

/// Writes the control message for the descriptors that have arrived (cmsg(3)).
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

/// recvmsg(2).
pub(super) unsafe fn receive(os: &dyn Os, fd: Fd, header: Argument, flags: c_int) -> Result<usize> {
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
