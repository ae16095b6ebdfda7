//! One socket, on the TCP and UDP of a machine.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};

use sim_core::id::NodeId;
use sim_core::machine::Act;
use synod_tracer::Error::{Errno, Refused};
use synod_tracer::Result;
use synod_tracer::libc::*;

use super::options::Options;
use crate::Uncompared;
use crate::machine::{Machine, Output, Packet, wait, wake};
use crate::stream::Stream;
use crate::supervisor::Injected;
use crate::tcp::{Address, Binding, Endpoint, Link, SEGMENT_BYTES, Scope};
use crate::udp::{Datagram, Peer, Port};

/// The most bytes of a datagram over IPv4.
const LONGEST_DATAGRAM: usize = 65_507;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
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
    pub(super) local: SocketAddr,
    pub(super) peer: Option<SocketAddr>,
    /// What it is bound to, which `connect` does not change.
    endpoint: Endpoint,
    binding: Option<Arc<Binding>>,
    /// What `local` was before `connect`, until a call of that has returned its result.
    before_connect: Option<SocketAddr>,
    pub(super) options: Options,
    /// The state of one of UDP, until it has a port.
    unbound: Port,
    /// Those who have watched it before it had a role.
    waiting: Vec<Waker>,
}

impl Socket {
    pub(super) fn new(machine: &Machine, role: Role, local: SocketAddr) -> Self {
        Self {
            machine: machine.clone(),
            role,
            local,
            peer: None,
            endpoint: Endpoint::of(local),
            binding: None,
            before_connect: None,
            options: Options::default(),
            unbound: Port::default(),
            waiting: Vec::new(),
        }
    }

    fn me(&self) -> NodeId {
        self.machine.lock().id
    }

    pub(super) const fn role(&self) -> Role {
        self.role
    }

    /// The address of its family that stands for all.
    pub(super) fn unspecified(&self) -> IpAddr {
        if self.local.is_ipv4() {
            Ipv4Addr::UNSPECIFIED.into()
        } else {
            Ipv6Addr::UNSPECIFIED.into()
        }
    }

    fn is_for_ipv6_alone(&self) -> bool {
        self.options.number([SOL_IPV6, IPV6_V6ONLY]).is_some()
    }

    fn endpoint_at(&self, address: SocketAddr) -> Endpoint {
        match Endpoint::of(address) {
            all @ Endpoint { scope: Scope::All, .. } if self.is_for_ipv6_alone() => {
                Endpoint { scope: Scope::Ipv6, ..all }
            }
            endpoint => endpoint,
        }
    }

    /// Whether other machines cannot reach it.
    const fn is_on_loopback(&self) -> bool {
        matches!(self.endpoint.scope, Scope::One(Address::Loopback(_) | Address::LoopbackOfIpv6))
    }

    /// The address of a socket as this one shows it.
    fn shown(&self, Peer { node, address, port }: Peer) -> SocketAddr {
        match address.at(node) {
            IpAddr::V4(ip) if self.local.is_ipv6() => (ip.to_ipv6_mapped(), port).into(),
            ip => (ip, port).into(),
        }
    }

    /// The errors are those of connect(2) and send(2) for an address to which no route leads.
    fn destination(&self, to: SocketAddr) -> Result<Peer> {
        let outside = || {
            Refused(format!(
                "but {to} is outside the simulation, whose hosts have addresses from 10.0.0.1"
            ))
        };
        let node = self.machine.system().node_at(to.ip(), self.me()).ok_or_else(outside)?;
        let address = Address::of(to.ip());
        if self.is_for_ipv6_alone() && address != Address::LoopbackOfIpv6 {
            return Err(Errno(ENETUNREACH));
        }
        if self.is_on_loopback() && node != self.me() {
            return Err(Errno(EINVAL));
        }
        Ok(Peer { node, address, port: to.port() })
    }

    /// Takes a port, unless it has one. 0 stands for any.
    fn take_port(&mut self, port: u16) -> Result {
        if self.endpoint.port != 0 {
            return Ok(());
        }

        let mut state = self.machine.lock();
        let mut endpoint = Endpoint { port, ..self.endpoint_at((self.local.ip(), 0).into()) };
        if self.role == Role::Datagrams {
            while endpoint.port == 0 || port == 0 && state.udp.is_bound(endpoint) {
                endpoint.port = state.tcp.ephemeral_port();
            }
            self.unbound.is_shared = self.options.of_tcp().shares_port;
            let shares = self.unbound.is_shared && state.udp.can_share(endpoint);
            if state.udp.is_bound(endpoint) && !shares {
                return Err(Errno(EADDRINUSE));
            }
            endpoint = state.udp.bind(endpoint, std::mem::take(&mut self.unbound));
        } else {
            if port == 0 {
                endpoint.port = state.tcp.ephemeral_port();
            }
            self.binding = Some(state.tcp.bind(endpoint, self.options.of_tcp().reuses_address));
        }
        drop(state);
        assert_ne!(endpoint.port, 0, "the port 0 marks a socket that is not bound");
        self.endpoint = endpoint;
        self.local.set_port(endpoint.port);
        self.apply_options();
        Ok(())
    }

    fn with_port<T>(&mut self, action: impl FnOnce(&mut Port) -> T) -> T {
        match self.endpoint.port {
            0 => action(&mut self.unbound),
            _ => action(self.machine.lock().udp.port(self.endpoint)),
        }
    }

    /// bind(2) and ip(7).
    pub(super) fn bind(&mut self, address: SocketAddr) -> Result {
        if self.local.port() != 0 {
            return Err(Errno(EINVAL));
        }
        if self.machine.system().node_at(address.ip(), self.me()) != Some(self.me()) {
            return Err(Errno(EADDRNOTAVAIL));
        }
        if self.is_for_ipv6_alone() && address.ip().to_canonical().is_ipv4() {
            return Err(Errno(EINVAL));
        }

        let shares_port = self.options.of_tcp().shares_port
            && self.machine.lock().tcp.can_share(self.endpoint_at(address));
        if self.role == Role::Undecided && !shares_port {
            self.check_free(self.endpoint_at(address))?;
        }
        self.local.set_ip(address.ip());
        let result = self.take_port(address.port());
        if result.is_err() {
            self.local.set_ip(self.unspecified());
        }
        result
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

    /// listen(2).
    pub(super) fn listen(&mut self, backlog: usize) -> Result {
        match self.role {
            Role::Undecided => {
                let reuses = self.options.of_tcp().reuses_address;
                if self.machine.lock().tcp.is_held(self.endpoint, reuses) {
                    return Err(Errno(EADDRINUSE));
                }
                self.take_port(0)?;
                if self.options.of_tcp().shares_port {
                    self.endpoint = self.machine.lock().tcp.share(self.endpoint)?;
                } else {
                    self.machine.lock().tcp.listen(self.endpoint)?;
                }
                self.role = Role::Listener;
                wake(&mut self.waiting);
                if self.is_on_loopback() {
                    let key = (self.me(), self.local.port());
                    self.machine.system().seen().loopback_listeners.insert(key, self.local);
                }
            }
            Role::Listener => {}
            Role::Datagrams => return Err(Errno(EOPNOTSUPP)),
            Role::Stream(_) => return Err(Errno(EINVAL)),
        }
        self.machine.lock().tcp.listeners.entry(self.endpoint).or_default().limit = backlog;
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

    /// connect(2).
    pub(super) fn connect(&mut self, address: SocketAddr) -> Result {
        if !matches!(self.role, Role::Undecided | Role::Datagrams) {
            return Err(Errno(EISCONN));
        }
        let (me, before) = (self.me(), self.local);
        let peer = if self.role == Role::Undecided {
            let peer = self.destination(address)?;
            let link = self.machine.lock().tcp.connect(self.endpoint, peer.node, address);
            (self.role, self.before_connect) = (Role::Stream(link), Some(before));
            self.local.set_port(link.port);
            wake(&mut self.waiting);
            Some(peer)
        } else {
            // This sends nothing, and is a common way to learn one's own address.
            self.take_port(0)?;
            let (peer, nobody) =
                (self.destination(address).ok(), Peer { node: me, address: Address::Own, port: 0 });
            self.machine.lock().udp.port(self.endpoint).peer = peer.or(Some(nobody));
            peer
        };

        let source = self.endpoint.scope.source(Address::of(address.ip()));
        self.local = self.shown(Peer { node: me, address: source, port: self.local.port() });
        self.peer = Some(peer.map_or(address, |peer| self.shown(peer)));
        self.apply_options();
        Ok(())
    }

    /// accept(2).
    pub(super) fn poll_accept(&self, cx: &Context<'_>) -> Poll<Result<Self>> {
        match self.role {
            Role::Listener => {}
            Role::Datagrams => return Poll::Ready(Err(Errno(EOPNOTSUPP))),
            Role::Undecided | Role::Stream(_) => return Poll::Ready(Err(Errno(EINVAL))),
        }
        let link = ready!(self.machine.lock().tcp.poll_accept(self.endpoint, cx));
        assert_eq!(link.port, self.endpoint.port, "a listener gets only what was sent to its port");
        let own = Peer { node: self.me(), address: link.address, port: link.port };
        let peer = Peer { node: link.peer, address: link.peer_address, port: link.peer_port };

        let mut accepted = Self::new(&self.machine, Role::Stream(link), self.shown(own));
        (accepted.peer, accepted.options) = (Some(self.shown(peer)), self.options.clone());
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
            Role::Datagrams => self.send_datagram(bytes, to).map(|()| bytes.len()),
            // Linux says so in place of `ENOTCONN` (send(2), under BUGS).
            Role::Undecided | Role::Listener => Err(Errno(EPIPE)),
        })
    }

    fn send_datagram(&mut self, bytes: &[u8], to: Option<SocketAddr>) -> Result {
        let peer = self.destination(to.or(self.peer).ok_or(Errno(EDESTADDRREQ))?)?;
        self.take_port(0)?;
        self.take_error()?;
        if self.with_port(|port| port.is_shut[1]) {
            return Err(Errno(EPIPE));
        }
        let (me, source) = (self.me(), self.endpoint.scope.source(peer.address));
        let datagram = Datagram {
            from: (me, self.local.port()),
            port: peer.port,
            bytes: bytes.into(),
            is_connected: self.peer.is_some(),
            addresses: Uncompared([source, peer.address]),
        };

        // The buffer has room again once the datagram has left.
        self.with_port(|port| wake(&mut port.writers));
        let mut state = self.machine.lock();
        if peer.node != me {
            state.outputs.push(Output::Send(peer.node, Packet::Datagram(datagram)));
        } else if !state.udp.receive(datagram.clone()) {
            state.udp.refuse(self.endpoint, peer);
            state.outputs.push(Output::Stray(datagram));
        }
        Ok(())
    }

    /// recv(2).
    pub(super) fn poll_receive(
        &mut self,
        most: usize,
        peeks: bool,
        may_wait: bool,
        cx: &Context<'_>,
    ) -> Poll<Result<(Vec<u8>, Option<SocketAddr>)>> {
        Poll::Ready(match (self.role, self.peer) {
            (Role::Stream(link), Some(peer)) => {
                Ok((ready!(Stream(&self.machine, link).poll_read(most, peeks, cx))?, Some(peer)))
            }
            (Role::Datagrams, _) => {
                self.take_error()?;
                let (next, is_shut) =
                    self.with_port(|port| (port.poll_receive(peeks, cx), port.is_shut[0]));
                match next {
                    Poll::Ready(datagram) => {
                        Ok((datagram.bytes.to_vec(), Some(self.shown(datagram.sender()))))
                    }
                    // Programs end a thread that waits here in this way.
                    Poll::Pending if is_shut && may_wait => Ok((Vec::new(), None)),
                    Poll::Pending => return Poll::Pending,
                }
            }
            _ => Err(Errno(ENOTCONN)),
        })
    }

    pub(super) fn watch(&mut self, wanted: i32, cx: &Context<'_>) -> i32 {
        let when = |holds: bool, events: i32| if holds { events } else { 0 };
        match self.role {
            Role::Listener => {
                when(self.machine.lock().tcp.watch_listener(self.endpoint, cx), EPOLLIN)
            }
            Role::Stream(link) => {
                let ready =
                    self.machine.lock().tcp.connection(link).watch(wanted & EPOLLIN != 0, cx);
                when(ready.has_bytes, EPOLLIN)
                    | when(ready.has_room, EPOLLOUT)
                    | when(ready.has_ended, EPOLLIN | EPOLLRDHUP)
                    | when(ready.is_shut_down, EPOLLOUT)
                    | when(ready.has_ended && ready.is_shut_down, EPOLLHUP)
                    | when(ready.is_dead, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLHUP)
                    | when(ready.has_error, EPOLLERR)
            }
            Role::Datagrams => self.with_port(|port| {
                when(port.watch(wanted & EPOLLIN != 0, wanted & EPOLLOUT != 0, cx), EPOLLIN)
                    | EPOLLOUT
                    | when(port.is_refused, EPOLLERR)
                    | when(port.is_shut[0], EPOLLIN | EPOLLRDHUP)
                    | when(port.is_shut == [true; 2], EPOLLHUP)
            }),
            Role::Undecided => {
                let _ = wait::<()>(&mut self.waiting, cx);
                EPOLLOUT | EPOLLHUP
            }
        }
    }

    pub(super) const fn link(&self) -> Option<Link> {
        if let Role::Stream(link) = self.role { Some(link) } else { None }
    }

    pub(super) fn peer_address(&self) -> Result<SocketAddr> {
        let is_connected =
            self.link().is_none_or(|link| self.machine.lock().tcp.connection(link).has_peer());
        self.peer.filter(|_| is_connected).ok_or(Errno(ENOTCONN))
    }

    /// shutdown(2).
    pub(super) fn shut_down(&mut self, how: i32) -> Result {
        match self.role {
            Role::Stream(link) => {
                self.peer_address()?;
                self.end_connect(true);
                self.machine.lock().tcp.connection(link).shut_down(how != SHUT_WR, how != SHUT_RD);
            }
            Role::Listener if how == SHUT_WR => {}
            Role::Listener => {
                self.role = Role::Undecided;
                wake(&mut self.machine.lock().tcp.stop_listening(self.endpoint));
            }
            Role::Undecided => return Err(Errno(ENOTCONN)),
            // Linux does it even where it reports that there is no peer.
            Role::Datagrams => {
                self.with_port(|port| {
                    port.is_shut =
                        [port.is_shut[0] || how != SHUT_WR, port.is_shut[1] || how != SHUT_RD];
                    port.wake_all();
                });
                self.peer_address()?;
            }
        }
        Ok(())
    }

    pub(super) fn readable(&self) -> usize {
        match (self.role, self.local.port()) {
            (Role::Stream(link), _) => self.machine.lock().tcp.connection(link).readable(),
            (Role::Datagrams, 1..) => self.machine.lock().udp.port(self.endpoint).readable(),
            _ => 0,
        }
    }

    fn take_error(&self) -> Result {
        match (self.role, self.local.port()) {
            (Role::Stream(link), _) => {
                let stream = Stream(&self.machine, link);
                Ok(stream.noted("connect to", stream.with(|connection| connection.take_error()))?)
            }
            (Role::Datagrams, 1..)
                if std::mem::take(&mut self.machine.lock().udp.port(self.endpoint).is_refused) =>
            {
                self.machine.inject(Injected::LostPeer);
                Err(Errno(ECONNREFUSED))
            }
            _ => Ok(()),
        }
    }

    /// socket(7) and tcp(7).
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

    pub(super) fn is_over(&self) -> bool {
        self.link().is_some_and(|link| self.machine.lock().tcp.connection(link).is_over())
    }

    /// Its state, by the numbers of Linux's `tcp_states.h`.
    pub(super) fn state(&self) -> u8 {
        let [established, syn_sent, closed, close_wait, listening] = [1, 2, 7, 8, 10];
        match self.role {
            Role::Listener => listening,
            Role::Datagrams if self.peer.is_some() => established,
            Role::Undecided | Role::Datagrams => closed,
            Role::Stream(link) => match self.machine.lock().tcp.connection(link) {
                connection if connection.is_over() => closed,
                connection if !connection.is_connected() => syn_sent,
                connection if connection.has_got_end => close_wait,
                _ => established,
            },
        }
    }

    /// A `tcp_info` with its state and the size of its segments. The simulated TCP keeps no statistics.
    fn information(&self) -> Vec<u8> {
        const BYTES: usize = 232;
        const SEGMENT_SIZES: [usize; 2] = [16, 20];

        let mut bytes = vec![0; BYTES];
        bytes[0] = self.state();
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
                state.tcp.listeners.entry(self.endpoint).or_default().options = options;
            }
            (Role::Datagrams, 1..) => state.udp.port(self.endpoint).buffer = options.receive_buffer,
            _ => {}
        }
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        match self.role {
            Role::Undecided => {}
            Role::Listener => _ = self.machine.lock().tcp.stop_listening(self.endpoint),
            Role::Stream(link) => Stream(&self.machine, link).close(),
            Role::Datagrams => self.machine.lock().udp.close(self.endpoint),
        }
        self.machine.lock().tcp.exchange();
    }
}
