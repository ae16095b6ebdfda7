//! Sockets, on the TCP and UDP of a machine.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Mutex;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use sim_core::id::NodeId;
use synod_libc::Error::{Errno, Refused};
use synod_libc::libc::*;
use synod_libc::{Fd, Result, Sockets};

use super::descriptors::Kind;
use super::threads::Thread;
use crate::host::machine::{Machine, Output, Packet, wait, wake};
use crate::host::tcp::Link;
use crate::host::udp::{BUFFER_BYTES, Datagram};
use crate::host::{hosts, lock};

/// The most bytes of a datagram over IPv4.
const LONGEST_DATAGRAM: usize = 65_507;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// TCP, before `listen` or `connect`.
    Undecided,
    Listener,
    Stream(Link),
    Datagrams,
}

pub(super) struct Socket {
    machine: Machine,
    role: Role,
    /// Its port is 0 until it is bound.
    local: SocketAddr,
    peer: Option<SocketAddr>,
    /// They are kept for `getsockopt`. Only the timeouts have an effect.
    options: BTreeMap<[i32; 2], Vec<u8>>,
    /// Those who have watched it before it had a port or a role.
    waiting: Vec<Waker>,
}

impl Socket {
    fn new(machine: &Machine, role: Role, local: SocketAddr) -> Self {
        Self {
            machine: machine.clone(),
            role,
            local,
            peer: None,
            options: BTreeMap::new(),
            waiting: Vec::new(),
        }
    }

    fn me(&self) -> NodeId {
        self.machine.lock().id
    }

    /// The only node that can reach it.
    fn only(&self) -> Option<NodeId> {
        self.local.ip().to_canonical().is_loopback().then(|| self.me())
    }

    /// The address of a host as this socket shows it.
    fn shown(&self, (node, port): (NodeId, u16)) -> SocketAddr {
        match hosts::address(node, port) {
            _ if self.only() == Some(node) => (self.local.ip(), port).into(),
            SocketAddr::V4(address) if self.local.is_ipv6() => {
                (address.ip().to_ipv6_mapped(), port).into()
            }
            address => address,
        }
    }

    fn destination(&self, address: SocketAddr) -> Result<(NodeId, u16)> {
        let outside = || {
            Refused(format!(
                "but {address} is outside the simulation, whose hosts have addresses from 10.0.0.1"
            ))
        };
        Ok((
            self.machine.system().node_at(address.ip(), self.me()).ok_or_else(outside)?,
            address.port(),
        ))
    }

    /// Takes a port, unless it has one. 0 stands for any.
    fn take_port(&mut self, port: u16) -> Result {
        wake(&mut self.waiting);
        if self.local.port() != 0 {
            return Ok(());
        }

        let (only, mut state) = (self.only(), self.machine.lock());
        let port = if port == 0 { state.tcp.ephemeral_port() } else { port };
        if self.role == Role::Datagrams {
            state.udp.bind(port, only)?;
        }
        self.local.set_port(port);
        Ok(())
    }

    fn connect(&mut self, address: SocketAddr) -> Result<Role> {
        if self.local.ip().is_unspecified() {
            let own = if address.ip().is_loopback() { address } else { self.shown((self.me(), 0)) };
            self.local.set_ip(own.ip());
        }
        match self.role {
            Role::Undecided => {
                let (peer, port) = self.destination(address)?;
                let tcp = &mut self.machine.lock().tcp;
                let mut link = tcp.connect(peer, port);
                if self.local.port() != 0 {
                    link.port = self.local.port();
                }
                tcp.connection(link);
                self.role = Role::Stream(link);
                self.local.set_port(link.port);
                wake(&mut self.waiting);
            }
            // This sends nothing, and is a common way to learn one's own address.
            Role::Datagrams => {
                self.take_port(0)?;
                let nobody = (self.me(), 0);
                let peer = Some(self.destination(address).unwrap_or(nobody));
                self.machine.lock().udp.port(self.local.port()).peer = peer;
            }
            Role::Listener | Role::Stream(_) => return Err(Errno(EISCONN)),
        }
        self.peer = Some(address);
        Ok(self.role)
    }

    fn poll_accept(&self, cx: &Context<'_>) -> Poll<Result<Self>> {
        if self.role != Role::Listener {
            return Poll::Ready(Err(Errno(EINVAL)));
        }
        let link = ready!(self.machine.lock().tcp.poll_accept(self.local.port(), cx));
        let mut accepted =
            Self::new(&self.machine, Role::Stream(link), self.shown((self.me(), link.port)));
        accepted.peer = Some(self.shown((link.peer, link.peer_port)));
        Poll::Ready(Ok(accepted))
    }

    fn poll_send(
        &mut self,
        bytes: &[u8],
        to: Option<SocketAddr>,
        cx: &Context<'_>,
    ) -> Poll<Result<usize>> {
        Poll::Ready(match self.role {
            Role::Stream(link) => {
                let tcp = &mut self.machine.lock().tcp;
                ready!(tcp.connection(link).poll_connected(cx))?;
                Ok(ready!(tcp.connection(link).poll_write(bytes, cx))?)
            }
            Role::Datagrams if bytes.len() > LONGEST_DATAGRAM => Err(Errno(EMSGSIZE)),
            Role::Datagrams => {
                let (node, port) =
                    self.destination(to.or(self.peer).ok_or(Errno(EDESTADDRREQ))?)?;
                if self.only().is_some_and(|only| only != node) {
                    return Poll::Ready(Err(Errno(EINVAL)));
                }
                self.take_port(0)?;
                let datagram =
                    Datagram { from: (self.me(), self.local.port()), port, bytes: bytes.into() };
                self.machine.lock().outputs.push(Output::Send(node, Packet::Datagram(datagram)));
                Ok(bytes.len())
            }
            Role::Undecided | Role::Listener => Err(Errno(ENOTCONN)),
        })
    }

    fn poll_receive(
        &mut self,
        most: usize,
        peeks: bool,
        cx: &Context<'_>,
    ) -> Poll<Result<(Vec<u8>, SocketAddr)>> {
        Poll::Ready(match (self.role, self.peer) {
            (Role::Stream(link), Some(peer)) => Ok((
                ready!(self.machine.lock().tcp.connection(link).poll_take(most, peeks, cx))?,
                peer,
            )),
            (Role::Datagrams, _) => {
                self.take_port(0)?;
                let datagram =
                    ready!(self.machine.lock().udp.port(self.local.port()).poll_receive(peeks, cx));
                Ok((datagram.bytes.to_vec(), self.shown(datagram.from)))
            }
            _ => Err(Errno(ENOTCONN)),
        })
    }

    pub(super) fn watch(&mut self, cx: &Context<'_>) -> i32 {
        let (mut state, port) = (self.machine.lock(), self.local.port());
        let when = |holds: bool, events: i32| if holds { events } else { 0 };
        match self.role {
            Role::Listener => when(state.tcp.watch_listener(port, cx), EPOLLIN),
            Role::Stream(link) => {
                let ready = state.tcp.connection(link).watch(cx);
                when(ready.has_bytes, EPOLLIN)
                    | when(ready.has_room, EPOLLOUT)
                    | when(ready.has_ended, EPOLLIN | EPOLLRDHUP)
                    | when(ready.is_reset, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLHUP | EPOLLERR)
            }
            Role::Datagrams if port != 0 => {
                EPOLLOUT | when(state.udp.port(port).watch(cx), EPOLLIN)
            }
            Role::Datagrams | Role::Undecided => {
                let _ = wait::<()>(&mut self.waiting, cx);
                when(self.role == Role::Datagrams, EPOLLOUT)
            }
        }
    }

    fn option(&self, key: [i32; 2]) -> Vec<u8> {
        let default = match (key, self.role) {
            ([SOL_SOCKET, SO_ERROR], Role::Stream(link)) => {
                let connected = self
                    .machine
                    .lock()
                    .tcp
                    .connection(link)
                    .poll_connected(&Context::from_waker(Waker::noop()));
                if matches!(connected, Poll::Ready(Err(_))) { ECONNREFUSED } else { 0 }
            }
            ([SOL_SOCKET, SO_TYPE], Role::Datagrams) => SOCK_DGRAM,
            ([SOL_SOCKET, SO_TYPE], _) => SOCK_STREAM,
            ([SOL_SOCKET, SO_RCVBUF | SO_SNDBUF], _) => BUFFER_BYTES as i32,
            _ => 0,
        };
        self.options.get(&key).cloned().unwrap_or_else(|| default.to_ne_bytes().to_vec())
    }

    /// The value of an option that is a `timeval`.
    fn timeout(&self, name: i32) -> Option<Duration> {
        let ([seconds, micros], []) = self.options.get(&[SOL_SOCKET, name])?.as_chunks() else {
            return None;
        };
        let [seconds, micros] = [*seconds, *micros].map(u64::from_ne_bytes);
        Some(Duration::from_secs(seconds).saturating_add(Duration::from_micros(micros)))
            .filter(|time| !time.is_zero())
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        let mut state = self.machine.lock();
        match self.role {
            Role::Undecided => {}
            Role::Listener => state.tcp.stop_listening(self.local.port()),
            Role::Stream(link) => state.tcp.connection(link).close(),
            Role::Datagrams => state.udp.close(self.local.port()),
        }
    }
}

impl Thread {
    fn with_socket<T>(&self, fd: Fd, action: impl FnOnce(&mut Socket) -> Result<T>) -> Result<T> {
        let Kind::Socket(socket) = &self.description(fd)?.kind else { return Err(Errno(ENOTSOCK)) };
        action(&mut lock(socket))
    }

    /// Polls a socket as its flags, those of the call, and the option with its timeout say.
    fn poll_socket<T>(
        &self,
        fd: Fd,
        flags: i32,
        timeout: i32,
        mut poll: impl FnMut(&mut Socket, &Context<'_>) -> Poll<Result<T>>,
    ) -> Result<T> {
        if flags & (MSG_OOB | MSG_WAITALL | MSG_ERRQUEUE) != 0 {
            return Err(Refused(format!("whose flags {flags:#x} are not simulated")));
        }
        let description = self.description(fd)?;
        let Kind::Socket(socket) = &description.kind else { return Err(Errno(ENOTSOCK)) };
        let timeout = lock(socket).timeout(timeout);
        self.transfer(description.is_blocking() && flags & MSG_DONTWAIT == 0, timeout, |cx| {
            poll(&mut lock(socket), cx)
        })
    }
}

impl Sockets for Thread {
    fn socket(&self, family: i32, kind: i32) -> Result<Fd> {
        let role = match (family, kind & !(SOCK_NONBLOCK | SOCK_CLOEXEC)) {
            (AF_INET | AF_INET6, SOCK_STREAM) => Role::Undecided,
            (AF_INET | AF_INET6, SOCK_DGRAM) => Role::Datagrams,
            _ => {
                return Err(Refused(
                    "but only TCP and UDP are simulated, and no Unix or raw sockets".to_owned(),
                ));
            }
        };
        let any: IpAddr = if family == AF_INET {
            Ipv4Addr::UNSPECIFIED.into()
        } else {
            Ipv6Addr::UNSPECIFIED.into()
        };
        let socket = Socket::new(self.machine(), role, (any, 0).into());
        self.add(Kind::Socket(Mutex::new(socket)), O_RDWR | kind & SOCK_NONBLOCK)
    }

    fn bind(&self, fd: Fd, address: SocketAddr) -> Result {
        self.with_socket(fd, |socket| {
            if socket.local.port() != 0 {
                return Err(Errno(EINVAL));
            }
            if !socket.destination(address).is_ok_and(|(node, _)| node == socket.me()) {
                return Err(Errno(EADDRNOTAVAIL));
            }
            socket.local.set_ip(address.ip());
            socket.take_port(address.port())
        })
    }

    fn listen(&self, fd: Fd) -> Result {
        self.with_socket(fd, |socket| match socket.role {
            Role::Undecided => {
                socket.take_port(0)?;
                let only = socket.only();
                socket.machine.lock().tcp.listen(socket.local.port(), only)?;
                socket.role = Role::Listener;
                if only.is_some() {
                    self.machine()
                        .system()
                        .seen()
                        .on_loopback
                        .get_or_insert((socket.me(), socket.local));
                }
                Ok(())
            }
            Role::Listener => Ok(()),
            Role::Stream(_) | Role::Datagrams => Err(Errno(EINVAL)),
        })
    }

    fn accept(&self, fd: Fd, flags: i32) -> Result<Fd> {
        let accepted = self.poll_socket(fd, 0, SO_RCVTIMEO, |socket, cx| socket.poll_accept(cx))?;
        self.add(Kind::Socket(Mutex::new(accepted)), O_RDWR | flags & SOCK_NONBLOCK)
    }

    fn connect(&self, fd: Fd, address: SocketAddr) -> Result {
        let Role::Stream(link) = self.with_socket(fd, |socket| socket.connect(address))? else {
            return Ok(());
        };
        let result = self.poll_socket(fd, 0, SO_SNDTIMEO, |socket, cx| {
            socket.machine.lock().tcp.connection(link).poll_connected(cx).map_err(Into::into)
        });
        if result == Err(Errno(EAGAIN)) { Err(Errno(EINPROGRESS)) } else { result }
    }

    fn send(&self, fd: Fd, bytes: &[u8], flags: i32, to: Option<SocketAddr>) -> Result<usize> {
        self.poll_socket(fd, flags, SO_SNDTIMEO, |socket, cx| socket.poll_send(bytes, to, cx))
    }

    fn receive(&self, fd: Fd, most: usize, flags: i32) -> Result<(Vec<u8>, SocketAddr)> {
        self.poll_socket(fd, flags, SO_RCVTIMEO, |socket, cx| {
            socket.poll_receive(most, flags & MSG_PEEK != 0, cx)
        })
    }

    fn shut_down(&self, fd: Fd, how: i32) -> Result {
        self.with_socket(fd, |socket| {
            let Role::Stream(link) = socket.role else { return Err(Errno(ENOTCONN)) };
            let tcp = &mut socket.machine.lock().tcp;
            if how != SHUT_RD {
                tcp.connection(link).shut_down();
            }
            if how != SHUT_WR {
                tcp.connection(link).stop_reading();
            }
            Ok(())
        })
    }

    fn local_address(&self, fd: Fd) -> Result<SocketAddr> {
        self.with_socket(fd, |socket| Ok(socket.local))
    }

    fn peer_address(&self, fd: Fd) -> Result<SocketAddr> {
        self.with_socket(fd, |socket| socket.peer.ok_or(Errno(ENOTCONN)))
    }

    fn option(&self, fd: Fd, key: [i32; 2]) -> Result<Vec<u8>> {
        self.with_socket(fd, |socket| Ok(socket.option(key)))
    }

    fn set_option(&self, fd: Fd, key: [i32; 2], value: &[u8]) -> Result {
        self.with_socket(fd, |socket| match key {
            // Callers probe for the offloading of segmentation, and do without.
            [SOL_UDP, _] => Err(Errno(ENOPROTOOPT)),
            [IPPROTO_IP, IP_ADD_MEMBERSHIP] | [IPPROTO_IPV6, IPV6_ADD_MEMBERSHIP] => {
                Err(Refused("but multicast is not simulated".to_owned()))
            }
            _ => {
                socket.options.insert(key, value.to_vec());
                Ok(())
            }
        })
    }

    fn resolve(&self, host: &str) -> Result<IpAddr> {
        let unknown = || {
            Refused(format!(
                "but {host:?} is no host of this test. Add one with .node({host:?}, …)"
            ))
        };
        hosts::literal(host).or_else(|| self.machine().system().resolve(host)).ok_or_else(unknown)
    }

    fn host_name(&self) -> String {
        self.machine().label().to_owned()
    }
}
