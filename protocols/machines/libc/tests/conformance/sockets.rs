//! TCP and UDP on loopback, and pairs of Unix sockets.
//!
//! A probe holds each port to which it sends, since any process could take a port that is closed.

use std::ffi::c_int;
use std::fmt::Debug;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{
    IpAddr, Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpListener, TcpStream, UdpSocket,
};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::{UnixDatagram, UnixStream};
use std::path::Path;
use std::{iter, thread};

use crate::waiting::{PATIENCE, fill, wait_for};
use crate::{MOMENT, adopt, check};

probes![
    plain_tcp_half_close,
    plain_tcp_refused,
    plain_tcp_in_use,
    plain_tcp_timeout,
    plain_tcp_peek,
    plain_tcp_broken_pipe,
    plain_tcp_megabyte,
    tcp_unread_fills_up,
    tcp_blocking_write,
    tcp_short_write,
    tcp_close_unread,
    tcp_linger_zero,
    tcp_never_accepted,
    tcp_shutdown_after_reset,
    tcp_reads_after_reset,
    tcp_writes_after_reset,
    tcp_take_error_after_reset,
    tcp_data_before_reset,
    tcp_backlog,
    tcp_bind_in_time_wait,
    #[ignore = "needs $ALL_PROBES"]
    tcp_two_addresses,
    #[ignore = "needs $ALL_PROBES"]
    tcp_wrong_family,
    tcp_loopback_peer,
    tcp_stop_listener,
    tcp_bytes_waiting,
    tcp_options_read_back,
    tcp_options_inherited,
    plain_udp,
    udp_refused,
    udp_shared_port,
    udp_overflow,
    unix_pair,
    unix_stream_shutdown,
    unix_stream_timeout,
    unix_datagram_boundaries,
    unix_datagram_shutdown,
];

const LOOPBACK: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);
const LOOPBACK_V6: SocketAddr = SocketAddr::new(IpAddr::V6(Ipv6Addr::LOCALHOST), 0);

/// A level and a name.
type SocketOption = (c_int, c_int);

const SEND_BUFFER: SocketOption = (libc::SOL_SOCKET, libc::SO_SNDBUF);
const RECEIVE_BUFFER: SocketOption = (libc::SOL_SOCKET, libc::SO_RCVBUF);

/// Values that are neither defaults nor near a limit.
const TUNING: [(SocketOption, c_int); 6] = [
    ((libc::SOL_SOCKET, libc::SO_KEEPALIVE), 1),
    ((libc::IPPROTO_TCP, libc::TCP_KEEPIDLE), 70),
    ((libc::IPPROTO_TCP, libc::TCP_KEEPINTVL), 11),
    ((libc::IPPROTO_TCP, libc::TCP_KEEPCNT), 4),
    ((libc::IPPROTO_TCP, libc::TCP_USER_TIMEOUT), 90_000),
    (SEND_BUFFER, 10_000),
];

fn set_option<T>(socket: &impl AsRawFd, (level, name): SocketOption, value: T) -> io::Result<()> {
    let (value, size) = ((&raw const value).cast(), size_of::<T>() as u32);
    // SAFETY: `value` points to `size` bytes.
    check(unsafe { libc::setsockopt(socket.as_raw_fd(), level, name, value, size) }).map(drop)
}

fn get_option(socket: &impl AsRawFd, (level, name): SocketOption) -> io::Result<c_int> {
    let mut value: c_int = 0;
    let mut size = size_of::<c_int>() as u32;
    // SAFETY: `value` has room for `size` bytes.
    check(unsafe {
        libc::getsockopt(socket.as_raw_fd(), level, name, (&raw mut value).cast(), &mut size)
    })?;
    Ok(value)
}

/// A socket that is bound but does not listen, which std cannot make.
fn reserve(port: u16, reuses_address: bool) -> io::Result<TcpListener> {
    bind_with(libc::SOCK_STREAM, libc::SO_REUSEADDR, reuses_address, port).map(TcpListener::from)
}

/// A socket of some kind that has an option or not before it is bound.
fn bind_with(kind: c_int, option: c_int, is_set: bool, port: u16) -> io::Result<OwnedFd> {
    // SAFETY: the call takes no pointer, and its descriptor is new.
    let socket = unsafe { adopt(libc::socket(libc::AF_INET, kind, 0)) }?;
    set_option(&socket, (libc::SOL_SOCKET, option), c_int::from(is_set))?;
    let address = libc::sockaddr_in {
        sin_family: libc::AF_INET as libc::sa_family_t,
        sin_port: port.to_be(),
        sin_addr: libc::in_addr { s_addr: libc::INADDR_LOOPBACK.to_be() },
        sin_zero: [0; 8],
    };
    let size = size_of_val(&address) as u32;
    // SAFETY: `address` has `size` bytes.
    check(unsafe { libc::bind(socket.as_raw_fd(), (&raw const address).cast(), size) })?;
    Ok(socket)
}

/// Makes an IPv4 socket, and an IPv6 listener with the same port.
fn in_both_families(bind_v4: fn() -> io::Result<TcpListener>) -> io::Result<[TcpListener; 2]> {
    // Another process may have the IPv6 port by chance, but not every time.
    for _ in 0..20 {
        let v4 = bind_v4()?;
        match TcpListener::bind((Ipv6Addr::LOCALHOST, v4.local_addr()?.port())) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            v6 => return Ok([v4, v6?]),
        }
    }
    Err(ErrorKind::AddrInUse.into())
}

fn require_ipv6() -> io::Result<()> {
    TcpListener::bind(LOOPBACK_V6)
        .map(drop)
        .map_err(|_| io::Error::other("loopback has no IPv6 address"))
}

/// The client's end of a new connection, and the server's.
pub(crate) fn connection() -> io::Result<(TcpStream, TcpStream)> {
    connection_to(&TcpListener::bind(LOOPBACK)?)
}

fn connection_to(listener: &TcpListener) -> io::Result<(TcpStream, TcpStream)> {
    Ok((TcpStream::connect(listener.local_addr()?)?, listener.accept()?.0))
}

fn close_with_reset(stream: TcpStream) -> io::Result<()> {
    let at_once = libc::linger { l_onoff: 1, l_linger: 0 };
    set_option(&stream, (libc::SOL_SOCKET, libc::SO_LINGER), at_once)
}

/// A stream that has received a reset, and has not yet reported it.
fn reset_stream() -> io::Result<TcpStream> {
    let (client, server) = connection()?;
    close_with_reset(server)?;
    wait_for(&client, libc::POLLHUP)?;
    Ok(client)
}

fn udp_socket() -> io::Result<UdpSocket> {
    let socket = UdpSocket::bind(LOOPBACK)?;
    socket.set_read_timeout(Some(PATIENCE))?;
    Ok(socket)
}

fn plain_tcp_half_close(_: &Path) -> io::Result<impl Debug> {
    let (mut client, mut server) = connection()?;
    client.write_all(b"request")?;
    client.shutdown(Shutdown::Write)?;
    let request = io::read_to_string(&server)?;
    server.write_all(b"reply")?;
    drop(server);
    Ok((request, io::read_to_string(&client)?, client.write(b"x")))
}

fn plain_tcp_refused(_: &Path) -> io::Result<impl Debug> {
    let reserved = reserve(0, false)?;
    let address = reserved.local_addr()?;
    Ok((
        TcpStream::connect(address).map(drop),
        TcpStream::connect_timeout(&address, PATIENCE).map(drop),
    ))
}

fn plain_tcp_in_use(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind(LOOPBACK)?;
    Ok(TcpListener::bind(listener.local_addr()?).map(drop))
}

fn plain_tcp_timeout(_: &Path) -> io::Result<impl Debug> {
    let (mut client, _server) = connection()?;
    client.set_read_timeout(Some(MOMENT))?;
    let timed_out = client.read(&mut [0]);
    client.set_nonblocking(true)?;
    Ok((timed_out, client.read(&mut [0])))
}

fn plain_tcp_peek(_: &Path) -> io::Result<impl Debug> {
    let (mut client, mut server) = connection()?;
    // One byte, since a stream may deliver more in parts.
    client.write_all(b"x")?;
    let (mut peeked, mut read) = ([0; 2], [0; 2]);
    let counts = (server.peek(&mut peeked)?, server.read(&mut read)?);
    Ok((counts, peeked, read, client.local_addr()? == server.peer_addr()?))
}

fn plain_tcp_broken_pipe(_: &Path) -> io::Result<impl Debug> {
    let (mut client, server) = connection()?;
    drop(server);
    wait_for(&client, libc::POLLIN)?;
    let before_reset = client.write(b"x");
    wait_for(&client, libc::POLLHUP)?;
    Ok((before_reset, client.write(b"x")))
}

fn plain_tcp_megabyte(_: &Path) -> io::Result<impl Debug> {
    let (mut client, mut server) = connection()?;
    let writer = thread::spawn(move || client.write_all(&vec![1; 1 << 20]));
    Ok((server.read_to_end(&mut Vec::new())?, writer.join().unwrap()))
}

fn tcp_unread_fills_up(_: &Path) -> io::Result<impl Debug> {
    let (client, _server) = connection()?;
    client.set_write_timeout(Some(MOMENT))?;
    Ok(fill(&client))
}

fn tcp_blocking_write(_: &Path) -> io::Result<impl Debug> {
    let (mut client, mut server) = connection()?;
    let reader = thread::spawn(move || server.read_to_end(&mut Vec::new()));
    let written = client.write(&vec![0; 200_000])?;
    drop(client);
    Ok((written, reader.join().unwrap()))
}

fn tcp_short_write(_: &Path) -> io::Result<impl Debug> {
    let (mut client, server) = connection()?;
    set_option(&client, SEND_BUFFER, 4096)?;
    set_option(&server, RECEIVE_BUFFER, 4096)?;
    client.set_nonblocking(true)?;
    let data = vec![0; 1 << 20];
    let written = client.write(&data)?;
    Ok((written > 0, written < data.len(), fill(&client)))
}

fn tcp_close_unread(_: &Path) -> io::Result<impl Debug> {
    let (mut client, server) = connection()?;
    client.write_all(b"x")?;
    wait_for(&server, libc::POLLIN)?;
    drop(server);
    Ok(client.read(&mut [0]))
}

fn tcp_linger_zero(_: &Path) -> io::Result<impl Debug> {
    let (mut client, server) = connection()?;
    close_with_reset(server)?;
    Ok(client.read(&mut [0]))
}

fn tcp_never_accepted(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind(LOOPBACK)?;
    let mut client = TcpStream::connect(listener.local_addr()?)?;
    wait_for(&listener, libc::POLLIN)?;
    drop(listener);
    Ok(client.read(&mut [0]))
}

fn tcp_shutdown_after_reset(_: &Path) -> io::Result<impl Debug> {
    let (mut client, server) = connection()?;
    drop(server);
    client.write_all(b"x")?;
    wait_for(&client, libc::POLLHUP)?;
    // `poll` can return while Linux is still handling the reset. A read waits for that to end.
    let end = client.read(&mut [0]);
    Ok((end, client.peer_addr().map(drop), client.shutdown(Shutdown::Both)))
}

fn tcp_reads_after_reset(_: &Path) -> io::Result<impl Debug> {
    let mut stream = reset_stream()?;
    Ok((stream.read(&mut [0]), stream.read(&mut [0]), stream.write(b"x")))
}

fn tcp_writes_after_reset(_: &Path) -> io::Result<impl Debug> {
    let mut stream = reset_stream()?;
    Ok((stream.write(b"x"), stream.write(b"x"), stream.read(&mut [0])))
}

fn tcp_take_error_after_reset(_: &Path) -> io::Result<impl Debug> {
    let mut stream = reset_stream()?;
    Ok((stream.take_error()?, stream.take_error()?, stream.read(&mut [0]), stream.write(b"x")))
}

fn tcp_data_before_reset(_: &Path) -> io::Result<impl Debug> {
    let (mut client, mut server) = connection()?;
    server.write_all(b"x")?;
    wait_for(&client, libc::POLLIN)?;
    close_with_reset(server)?;
    wait_for(&client, libc::POLLHUP)?;
    let mut data = Vec::new();
    Ok((client.read_to_end(&mut data), data))
}

fn tcp_backlog(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind(LOOPBACK)?;
    // SAFETY: the call takes no pointer.
    check(unsafe { libc::listen(listener.as_raw_fd(), 1) })?;
    let address = listener.local_addr()?;
    let _first = TcpStream::connect(address)?;
    // How many more fit depends on timing and on SYN cookies.
    let others: io::Result<Vec<_>> =
        (0..16).map(|_| TcpStream::connect_timeout(&address, 4 * MOMENT)).collect();
    Ok(others.map(drop))
}

fn tcp_bind_in_time_wait(_: &Path) -> io::Result<impl Debug> {
    let (mut client, server) = connection()?;
    let port = server.local_addr()?.port();
    // The end that closes first is the one that waits.
    drop(server);
    client.read_to_end(&mut Vec::new())?;
    drop(client);
    // The port is taken before the last FIN arrives too, so no answer depends on this sleep.
    thread::sleep(MOMENT);
    let without_reuse = reserve(port, false).map(drop);
    Ok((without_reuse, reserve(port, true).map(drop)))
}

fn tcp_two_addresses(_: &Path) -> io::Result<impl Debug> {
    require_ipv6()?;
    Ok(in_both_families(|| TcpListener::bind(LOOPBACK)).map(drop))
}

fn tcp_wrong_family(_: &Path) -> io::Result<impl Debug> {
    require_ipv6()?;
    let connected = in_both_families(|| reserve(0, true))
        .and_then(|[reserved, _listener]| TcpStream::connect(reserved.local_addr()?));
    match connected.map_err(|error| error.kind()) {
        Err(ErrorKind::ConnectionRefused) => Ok("each family has its own port"),
        Ok(_) | Err(ErrorKind::AddrInUse) => Ok("the families share the port"),
        Err(other) => Err(other.into()),
    }
}

fn tcp_loopback_peer(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind(LOOPBACK)?;
    let client = TcpStream::connect(listener.local_addr()?)?;
    let (server, peer) = listener.accept()?;
    Ok([peer, server.local_addr()?, client.local_addr()?].map(|address| address.ip()))
}

fn tcp_stop_listener(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind(LOOPBACK)?;
    // SAFETY: the call takes no pointer.
    check(unsafe { libc::shutdown(listener.as_raw_fd(), libc::SHUT_RDWR) })?;
    Ok(listener.accept().map(drop))
}

fn tcp_bytes_waiting(_: &Path) -> io::Result<impl Debug> {
    let (mut client, server) = connection()?;
    client.write_all(b"abc")?;
    // The end of the stream shows that all bytes have arrived.
    client.shutdown(Shutdown::Write)?;
    wait_for(&server, libc::POLLRDHUP)?;
    let mut waiting: c_int = 0;
    // SAFETY: the request takes a pointer to an `int`.
    check(unsafe { libc::ioctl(server.as_raw_fd(), libc::FIONREAD, &raw mut waiting) })?;
    Ok(waiting)
}

fn tcp_options_read_back(_: &Path) -> io::Result<impl Debug> {
    let (client, _server) = connection()?;
    for (option, value) in TUNING {
        set_option(&client, option, value)?;
    }
    Ok(TUNING.map(|(option, _)| get_option(&client, option)))
}

fn tcp_options_inherited(_: &Path) -> io::Result<impl Debug> {
    let listener = TcpListener::bind(LOOPBACK)?;
    for (option, value) in TUNING {
        set_option(&listener, option, value)?;
    }
    let (_client, server) = connection_to(&listener)?;
    Ok(TUNING.map(|(option, _)| get_option(&server, option)))
}

fn plain_udp(_: &Path) -> io::Result<impl Debug> {
    let (sender, receiver) = (udp_socket()?, udp_socket()?);
    let address = receiver.local_addr()?;
    sender.send_to(b"abc", address)?;
    let truncated = receiver.recv(&mut [0; 2])?;
    receiver.set_read_timeout(Some(MOMENT))?;
    let rest = receiver.recv(&mut [0]);
    Ok((truncated, rest, sender.send_to(&vec![0; 66_000], address)))
}

fn udp_refused(_: &Path) -> io::Result<impl Debug> {
    let (sender, holder) = (udp_socket()?, udp_socket()?);
    let address = holder.local_addr()?;
    // A connected socket holds its port, which is closed to all but its peer.
    holder.connect(address)?;
    sender.connect(address)?;
    sender.send(b"x")?;
    Ok(sender.recv(&mut [0]))
}

fn udp_shared_port(_: &Path) -> io::Result<impl Debug> {
    const SENDERS: usize = 40;
    let bind = |shares, port| {
        bind_with(libc::SOCK_DGRAM, libc::SO_REUSEPORT, shares, port).map(UdpSocket::from)
    };
    let (first, plain) = (bind(true, 0)?, udp_socket()?);
    let address = first.local_addr()?;
    let refused = [bind(false, address.port()), bind(true, plain.local_addr()?.port())];
    let both = [bind(true, address.port())?, first];

    for _ in 0..SENDERS {
        udp_socket()?.send_to(b"x", address)?;
    }
    thread::sleep(MOMENT);
    let mut counts = Vec::new();
    for socket in both {
        socket.set_nonblocking(true)?;
        counts.push(iter::from_fn(|| socket.recv(&mut [0]).ok()).count());
    }
    Ok((refused.map(|it| it.map(drop)), counts.contains(&0), counts.iter().sum::<usize>()))
}

fn udp_overflow(_: &Path) -> io::Result<impl Debug> {
    const SENT: usize = 500;
    let (sender, receiver) = (udp_socket()?, udp_socket()?);
    set_option(&receiver, RECEIVE_BUFFER, 4096)?;
    let address = receiver.local_addr()?;
    for _ in 0..SENT {
        sender.send_to(&[0; 1000], address)?;
    }
    wait_for(&receiver, libc::POLLIN)?;
    // Reading would make room for any datagrams that are still on their way.
    thread::sleep(MOMENT);
    receiver.set_read_timeout(Some(MOMENT))?;
    let received = iter::from_fn(|| receiver.recv(&mut [0]).ok()).count();
    Ok((received > 0, received < SENT))
}

fn unix_pair(_: &Path) -> io::Result<impl Debug> {
    let (mut near, mut far) = UnixStream::pair()?;
    near.write_all(b"ab")?;
    near.write_all(b"c")?;
    drop(near);
    Ok((io::read_to_string(&far)?, far.write(b"x")))
}

fn unix_stream_shutdown(_: &Path) -> io::Result<impl Debug> {
    let (mut near, mut far) = UnixStream::pair()?;
    near.write_all(b"request")?;
    near.shutdown(Shutdown::Write)?;
    let request = io::read_to_string(&far)?;
    far.write_all(b"reply")?;
    near.shutdown(Shutdown::Read)?;
    Ok((request, io::read_to_string(&near)?, near.write(b"x"), far.write(b"x")))
}

fn unix_stream_timeout(_: &Path) -> io::Result<impl Debug> {
    let (mut near, _far) = UnixStream::pair()?;
    near.set_read_timeout(Some(MOMENT))?;
    near.set_write_timeout(Some(MOMENT))?;
    Ok((near.read(&mut [0]), fill(&near)))
}

fn unix_datagram_boundaries(_: &Path) -> io::Result<impl Debug> {
    let (near, far) = UnixDatagram::pair()?;
    for datagram in ["a", "", "too long"] {
        near.send(datagram.as_bytes())?;
    }
    far.set_read_timeout(Some(MOMENT))?;
    let receive = || far.recv(&mut [0; 4]);
    Ok([receive(), receive(), receive(), receive()])
}

fn unix_datagram_shutdown(_: &Path) -> io::Result<impl Debug> {
    let (near, far) = UnixDatagram::pair()?;
    near.shutdown(Shutdown::Write)?;
    let after_shutdown = (near.send(b"x"), far.send(b"x")?, near.recv(&mut [0]));
    drop(near);
    Ok((after_shutdown, far.send(b"x")))
}
