//! One socket, on the TCP and UDP of a machine.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};

use sim_core::id::NodeId;
use sim_core::machine::Act;
use synod_tracer::Error::{Errno, Refused};
use synod_tracer::Result;
use synod_tracer::libc::*;

use super::options::Options;
use crate::hosts;
use crate::machine::{Machine, Output, Packet, wait, wake};
use crate::stream::Stream;
use crate::supervisor::Injected;
use crate::tcp::{Binding, Endpoint, Link, SEGMENT_BYTES};
use crate::udp::Datagram;

/// The most bytes of a datagram over IPv4.
const LONGEST_DATAGRAM: usize = 65_507;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// TCP, before `listen` or `connect`.
    Undecided,
    Listener,
    /// A listener for IPv6 alone. Hosts have no such address, so nothing connects to it.
    Unreachable,
    Stream(Link),
    Datagrams,
}

pub(super) struct Socket {
    machine: Machine,
    role: Role,
    /// Its port is 0 until it is bound.
    pub(super) local: SocketAddr,
    pub(super) peer: Option<SocketAddr>,
    binding: Option<Arc<Binding>>,
    /// What `local` was before `connect`, until a call of that has returned its result.
    before_connect: Option<SocketAddr>,
    pub(super) options: Options,
    /// Those who have watched it before it had a port or a role.
    waiting: Vec<Waker>,
}

impl Socket {
    pub(super) fn new(machine: &Machine, role: Role, local: SocketAddr) -> Self {
        Self {
            machine: machine.clone(),
            role,
            local,
            peer: None,
            binding: None,
            before_connect: None,
            options: Options::default(),
            waiting: Vec::new(),
        }
    }

    fn me(&self) -> NodeId {
        self.machine.lock().id
    }

    const fn endpoint(&self) -> Endpoint {
        Endpoint::of(self.local)
    }

    fn is_for_ipv6_alone(&self) -> bool {
        self.options.number([SOL_IPV6, IPV6_V6ONLY]).is_some()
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
            state.udp.bind(port, only).map_err(|_| self.in_use())?;
        } else if !self.is_for_ipv6_alone() {
            let endpoint = Endpoint { port, ..self.endpoint() };
            self.binding = Some(state.tcp.bind(endpoint, self.options.of_tcp().reuses_address));
        }
        drop(state);
        self.local.set_port(port);
        self.apply_options();
        Ok(())
    }

    fn in_use(&self) -> synod_tracer::Error {
        match self.options.number([SOL_SOCKET, SO_REUSEPORT]) {
            Some(_) => Refused(
                "but sockets that share a port through SO_REUSEPORT are not simulated".to_owned(),
            ),
            None => Errno(EADDRINUSE),
        }
    }

    pub(super) fn bind(&mut self, address: SocketAddr) -> Result {
        if self.local.port() != 0 {
            return Err(Errno(EINVAL));
        }
        if !self.destination(address).is_ok_and(|(node, _)| node == self.me()) {
            return Err(Errno(EADDRNOTAVAIL));
        }

        // So it is in a container without IPv6, for which servers are prepared.
        let may_listen = self.role == Role::Undecided && address.ip().is_unspecified();
        if self.is_for_ipv6_alone() && !may_listen {
            return Err(Errno(EADDRNOTAVAIL));
        }

        // A port that is shared through `SO_REUSEPORT` is refused only once both sockets listen.
        let shares_port = self.options.number([SOL_SOCKET, SO_REUSEPORT]).is_some();
        if self.role == Role::Undecided && !shares_port && !self.is_for_ipv6_alone() {
            self.check_free(Endpoint::of(address))?;
        }
        self.local.set_ip(address.ip());
        self.take_port(address.port())
    }

    fn check_free(&self, endpoint: Endpoint) -> Result {
        let (state, reuses) = (self.machine.lock(), self.options.of_tcp().reuses_address);
        let reason = if state.tcp.is_bound(endpoint, reuses) {
            ": another socket has it"
        } else if !state.tcp.is_held(endpoint, reuses) {
            return Ok(());
        } else if reuses {
            ": a connection without SO_REUSEADDR has it, or is in TIME_WAIT"
        } else {
            " without SO_REUSEADDR: a connection has it, or is in TIME_WAIT"
        };
        drop(state);
        crate::logs::tell(|| Act::Other(format!("cannot bind port {}{reason}", endpoint.port)));
        Err(Errno(EADDRINUSE))
    }

    pub(super) fn listen(&mut self, backlog: usize) -> Result {
        match self.role {
            Role::Undecided | Role::Unreachable if self.is_for_ipv6_alone() => {
                self.role = Role::Unreachable;
                return self.take_port(0);
            }
            Role::Undecided => {
                self.take_port(0)?;
                self.machine.lock().tcp.listen(self.endpoint()).map_err(|_| self.in_use())?;
                self.role = Role::Listener;
                if let Some(me) = self.only() {
                    self.machine
                        .system()
                        .seen()
                        .loopback_listeners
                        .insert((me, self.local.port()), self.local);
                }
            }
            Role::Listener => {}
            Role::Datagrams => return Err(Errno(EOPNOTSUPP)),
            Role::Stream(_) | Role::Unreachable => return Err(Errno(EINVAL)),
        }
        self.machine.lock().tcp.listeners.entry(self.endpoint()).or_default().limit = backlog;
        self.apply_options();
        Ok(())
    }

    /// Whether no call of `connect` has returned the result of the last one yet.
    pub(super) const fn is_connecting(&self) -> bool {
        self.before_connect.is_some()
    }

    /// A call of `connect` returns its result. After a failure the socket can dial again (`__inet_stream_connect` of Linux).
    pub(super) fn end_connect(&mut self, has_succeeded: bool) {
        if let Some((local, link)) = self.before_connect.take().zip(self.link())
            && !has_succeeded
        {
            Stream(&self.machine, link).close();
            (self.role, self.local, self.peer) = (Role::Undecided, local, None);
        }
    }

    pub(super) fn connect(&mut self, address: SocketAddr) -> Result {
        if !matches!(self.role, Role::Undecided | Role::Datagrams) {
            return Err(Errno(EISCONN));
        }
        let before = self.local;
        if self.local.ip().is_unspecified() {
            let own = if address.ip().is_loopback() { address } else { self.shown((self.me(), 0)) };
            self.local.set_ip(own.ip());
        }
        match self.role {
            Role::Undecided => {
                let (peer, _) = self.destination(address).inspect_err(|_| self.local = before)?;
                let link = self.machine.lock().tcp.connect(self.local.port(), peer, address);
                (self.role, self.before_connect) = (Role::Stream(link), Some(before));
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
            Role::Listener | Role::Unreachable | Role::Stream(_) => {
                unreachable!("it has returned for these")
            }
        }
        self.peer = Some(address);
        self.apply_options();
        Ok(())
    }

    pub(super) fn poll_accept(&self, cx: &Context<'_>) -> Poll<Result<Self>> {
        match self.role {
            Role::Listener => {}
            Role::Unreachable => return Poll::Pending,
            Role::Datagrams => return Poll::Ready(Err(Errno(EOPNOTSUPP))),
            Role::Undecided | Role::Stream(_) => return Poll::Ready(Err(Errno(EINVAL))),
        }
        let link = ready!(self.machine.lock().tcp.poll_accept(self.endpoint(), cx));
        let mut ends =
            [(self.me(), link.port), (link.peer, link.peer_port)].map(|end| self.shown(end));
        if link.is_loopback && self.local.ip().is_unspecified() {
            let ip = if self.local.is_ipv4() {
                Ipv4Addr::LOCALHOST.into()
            } else {
                Ipv4Addr::LOCALHOST.to_ipv6_mapped().into()
            };
            ends = ends.map(|end| SocketAddr::new(ip, end.port()));
        }

        let mut accepted = Self::new(&self.machine, Role::Stream(link), ends[0]);
        (accepted.peer, accepted.options) = (Some(ends[1]), self.options.clone());
        Poll::Ready(Ok(accepted))
    }

    pub(super) fn poll_send(
        &mut self,
        bytes: &[u8],
        to: Option<SocketAddr>,
        cx: &Context<'_>,
    ) -> Poll<Result<usize>> {
        Poll::Ready(match self.role {
            Role::Stream(link) => Ok(ready!(Stream(&self.machine, link).poll_write(bytes, cx))?),
            Role::Datagrams if bytes.len() > LONGEST_DATAGRAM => Err(Errno(EMSGSIZE)),
            Role::Datagrams => {
                let (node, port) =
                    self.destination(to.or(self.peer).ok_or(Errno(EDESTADDRREQ))?)?;
                if self.only().is_some_and(|only| only != node) {
                    return Poll::Ready(Err(Errno(EINVAL)));
                }
                self.take_port(0)?;
                self.take_error()?;
                let datagram = Datagram {
                    from: (self.me(), self.local.port()),
                    port,
                    bytes: bytes.into(),
                    is_connected: self.peer.is_some(),
                };
                self.machine.lock().outputs.push(Output::Send(node, Packet::Datagram(datagram)));
                Ok(bytes.len())
            }
            // Linux says so in place of `ENOTCONN` (send(2), under BUGS).
            Role::Undecided | Role::Listener | Role::Unreachable => Err(Errno(EPIPE)),
        })
    }

    pub(super) fn poll_receive(
        &mut self,
        most: usize,
        peeks: bool,
        cx: &Context<'_>,
    ) -> Poll<Result<(Vec<u8>, SocketAddr)>> {
        Poll::Ready(match (self.role, self.peer) {
            (Role::Stream(link), Some(peer)) => {
                Ok((ready!(Stream(&self.machine, link).poll_read(most, peeks, cx))?, peer))
            }
            (Role::Datagrams, _) => {
                self.take_port(0)?;
                self.take_error()?;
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
            Role::Listener => when(state.tcp.watch_listener(self.endpoint(), cx), EPOLLIN),
            Role::Stream(link) => {
                let ready = state.tcp.connection(link).watch(cx);
                when(ready.has_bytes, EPOLLIN)
                    | when(ready.has_room, EPOLLOUT)
                    | when(ready.has_ended, EPOLLIN | EPOLLRDHUP)
                    | when(ready.is_shut_down, EPOLLOUT)
                    | when(ready.has_ended && ready.is_shut_down, EPOLLHUP)
                    | when(ready.is_dead, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLHUP)
                    | when(ready.has_error, EPOLLERR)
            }
            Role::Datagrams if port != 0 => {
                EPOLLOUT
                    | when(state.udp.port(port).watch(cx), EPOLLIN)
                    | when(state.udp.port(port).is_refused, EPOLLERR)
            }
            Role::Datagrams | Role::Undecided | Role::Unreachable => {
                let _ = wait::<()>(&mut self.waiting, cx);
                when(self.role != Role::Unreachable, EPOLLOUT)
                    | when(self.role == Role::Undecided, EPOLLHUP)
            }
        }
    }

    pub(super) const fn link(&self) -> Option<Link> {
        if let Role::Stream(link) = self.role { Some(link) } else { None }
    }

    pub(super) fn peer_address(&self) -> Result<SocketAddr> {
        let is_connected =
            self.link().is_none_or(|link| self.machine.lock().tcp.connection(link).is_connected());
        self.peer.filter(|_| is_connected).ok_or(Errno(ENOTCONN))
    }

    pub(super) fn shut_down(&mut self, how: i32) -> Result {
        match self.role {
            Role::Stream(link) => {
                self.peer_address()?;
                self.machine.lock().tcp.connection(link).shut_down(how != SHUT_WR, how != SHUT_RD);
            }
            Role::Listener if how == SHUT_WR => {}
            Role::Listener => {
                self.role = Role::Undecided;
                wake(&mut self.machine.lock().tcp.stop_listening(self.endpoint()));
            }
            Role::Undecided | Role::Unreachable | Role::Datagrams => return Err(Errno(ENOTCONN)),
        }
        Ok(())
    }

    pub(super) fn readable(&self) -> usize {
        match (self.role, self.local.port()) {
            (Role::Stream(link), _) => self.machine.lock().tcp.connection(link).readable(),
            (Role::Datagrams, port @ 1..) => self.machine.lock().udp.port(port).readable(),
            _ => 0,
        }
    }

    fn take_error(&self) -> Result {
        match (self.role, self.local.port()) {
            (Role::Stream(link), _) => {
                let stream = Stream(&self.machine, link);
                Ok(stream.noted("connect to", stream.with(|connection| connection.take_error()))?)
            }
            (Role::Datagrams, port @ 1..)
                if std::mem::take(&mut self.machine.lock().udp.port(port).is_refused) =>
            {
                self.machine.inject(Injected::LostPeer);
                Err(Errno(ECONNREFUSED))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn option(&self, key: [i32; 2]) -> Result<Vec<u8>> {
        let number = match key {
            [SOL_SOCKET, SO_ERROR] => {
                if let Err(Errno(number)) = self.take_error() {
                    number
                } else {
                    0
                }
            }
            [SOL_SOCKET, SO_TYPE] if self.role == Role::Datagrams => SOCK_DGRAM,
            [SOL_SOCKET, SO_TYPE] => SOCK_STREAM,
            [SOL_SOCKET, SO_DOMAIN] if self.local.is_ipv4() => AF_INET,
            [SOL_SOCKET, SO_DOMAIN] => AF_INET6,
            [SOL_SOCKET, SO_ACCEPTCONN] => (self.role == Role::Listener).into(),
            [SOL_SOCKET, SO_PROTOCOL] if self.role == Role::Datagrams => IPPROTO_UDP,
            [SOL_SOCKET, SO_PROTOCOL] => IPPROTO_TCP,
            [SOL_TCP, _] if self.role == Role::Datagrams => return Err(Errno(EOPNOTSUPP)),
            [SOL_TCP, TCP_MAXSEG] if self.link().is_some() => SEGMENT_BYTES as i32,
            [SOL_TCP, TCP_INFO] => return Ok(self.information()),
            _ => return self.options.get(key),
        };
        Ok(number.to_ne_bytes().to_vec())
    }

    /// A `tcp_info` with its state and the size of its segments. The simulated TCP keeps no statistics.
    fn information(&self) -> Vec<u8> {
        const BYTES: usize = 232;
        const SEGMENT_SIZES: [usize; 2] = [16, 20];
        let [established, syn_sent, closed, close_wait, listening] = [1, 2, 7, 8, 10];

        let mut bytes = vec![0; BYTES];
        bytes[0] = match self.role {
            Role::Listener | Role::Unreachable => listening,
            Role::Undecided | Role::Datagrams => closed,
            Role::Stream(link) => match self.machine.lock().tcp.connection(link) {
                connection if connection.is_dead => closed,
                connection if !connection.is_connected() => syn_sent,
                connection if connection.has_peer_ended => close_wait,
                _ => established,
            },
        };
        for place in SEGMENT_SIZES {
            bytes[place..place + 4].copy_from_slice(&(SEGMENT_BYTES as u32).to_ne_bytes());
        }
        bytes
    }

    /// Hands its options to the machine, after they or its role have changed.
    pub(super) fn apply_options(&self) {
        let (mut state, options) = (self.machine.lock(), self.options.of_tcp());
        match (self.role, self.local.port()) {
            (Role::Stream(link), _) => state.tcp.connection(link).options = options,
            (Role::Listener, _) => {
                state.tcp.listeners.entry(self.endpoint()).or_default().options = options;
            }
            (Role::Datagrams, port @ 1..) => state.udp.port(port).buffer = options.receive_buffer,
            _ => {}
        }
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        match self.role {
            Role::Undecided | Role::Unreachable => {}
            Role::Listener => _ = self.machine.lock().tcp.stop_listening(self.endpoint()),
            Role::Stream(link) => Stream(&self.machine, link).close(),
            Role::Datagrams => self.machine.lock().udp.close(self.local.port()),
        }
    }
}
