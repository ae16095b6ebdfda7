//! Ordered, reliable byte streams over the kernel's messages, which may be lost, duplicated or reordered.
//!
//! A listener keeps no state until the third segment of the handshake. It answers with a cookie that names its boot, so
//! that no segment of an old connection opens one after a restart.
//!
//! The aim is that a program sees what it could see of Linux: short reads and writes, full buffers, resets, half-closed
//! connections, and timeouts. The stream is a sequence of numbered parts. A `Sender` cuts the bytes of a step into parts and
//! keeps each until it is acknowledged. The other end puts them in order, and announces how much room it has. After a
//! timeout, all unacknowledged parts are sent again.
//!
//! Each byte is thus read once and in order, or the reader gets an error. No part is acknowledged before it was sent.
//!
//! The speed of a transfer is not the aim, so the following are left out:
//!
//! - There is no congestion control. A fixed number of segments may be on their way.
//! - There are no selective acknowledgements, so one loss repeats all that follows it.
//! - Parts have numbers that never wrap, in place of sequence numbers of bytes, and no checksums.

mod segment;
mod timers;
mod sender;
mod connection;
mod endpoint;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};

use sim_core::digest::Digest;
use sim_core::id::NodeId;
use sim_core::rng::{Draw, Random as _};
use sim_core::time::{Duration, Time};

pub(crate) use self::connection::Connection;
use self::connection::RECEIVE_BUFFER;
pub(crate) use self::endpoint::{Address, Binding, Endpoint, Scope};
use self::segment::{Body, Uncompared};
pub(crate) use self::segment::{Link, SEGMENT_BYTES, Segment};
use self::sender::Sender;
#[cfg_attr(
    not(all(target_os = "linux", target_env = "gnu")),
    expect(unused_imports, reason = "only libc sets options")
)]
pub(crate) use self::timers::{Keepalive, Options};
use crate::config::Config;
use crate::machine::{draw, wait, wake};

const FIRST_EPHEMERAL: u16 = 49_152;

/// `net.core.somaxconn`.
const LONGEST_BACKLOG: usize = 4096;

/// While the fault `reset` lasts, one in so many transfers of data ends its connection.
const RESET_ODDS: u64 = 4;

#[derive(Default)]
pub(crate) struct Listener {
    /// Those that its connections begin with.
    pub(crate) options: Options,
    pub(crate) limit: usize,
    backlog: VecDeque<Link>,
    waiting: Vec<Waker>,
}

/// The sockets of one boot of a machine.
pub(crate) struct Tcp {
    config: Config,
    me: NodeId,
    life: u64,
    random: Draw,
    pub(crate) now: Time,
    /// How many faults of the kind `reset` last.
    resets: u32,
    opened: u64,
    bindings: Vec<Weak<Binding>>,
    pub(crate) listeners: BTreeMap<Endpoint, Listener>,
    /// Closed ones stay, to recognise late duplicates.
    connections: BTreeMap<Link, Connection>,
    /// Those that may have something to send.
    active: BTreeSet<Link>,
    /// The others that have a timer. A server has many, and most steps concern none of them.
    timers: BTreeSet<(Time, Link)>,
    /// Those within this machine that may have something to send.
    active_within: BTreeSet<Link>,
    segments_within: VecDeque<Segment>,
    answers: Vec<Segment>,
    /// The peers that it has reset in this step, and why.
    pub(crate) reset_peers: Vec<(NodeId, &'static str)>,
}

impl Tcp {
    pub(crate) fn new(config: Config, me: NodeId, life: u64) -> Self {
        Self {
            config,
            me,
            life,
            random: draw(Digest::of(&(life, "tcp"))),
            now: Time::ZERO,
            resets: 0,
            opened: 0,
            bindings: Vec::new(),
            listeners: BTreeMap::new(),
            connections: BTreeMap::new(),
            active: BTreeSet::new(),
            timers: BTreeSet::new(),
            active_within: BTreeSet::new(),
            segments_within: VecDeque::new(),
            answers: Vec::new(),
            reset_peers: Vec::new(),
        }
    }

    /// Closes the sockets of a process that has ended, and takes them from it.
    pub(crate) fn detach(&mut self) -> Self {
        while let Some(mut first) = self.listeners.first_entry() {
            first.get_mut().waiting.clear();
            let endpoint = *first.key();
            self.stop_listening(endpoint);
        }
        for (link, connection) in self.connections.iter_mut().filter(|(_, it)| !it.is_closed) {
            connection.close(true);
            self.active.insert(*link);
            self.active_within.extend((link.peer == self.me).then_some(*link));
        }
        std::mem::replace(self, Self::new(self.config.clone(), self.me, 0))
    }

    pub(crate) fn ephemeral_port(&mut self) -> u16 {
        const COUNT: u16 = u16::MAX - FIRST_EPHEMERAL;
        let mut port = 0;
        for _ in 0..COUNT {
            self.opened += 1;
            port = FIRST_EPHEMERAL + (self.opened % u64::from(COUNT)) as u16;
            if !self.is_bound(Endpoint::any(port), false) {
                break;
            }
        }
        port
    }

    /// Whether another socket is in the way. Under `SO_REUSEADDR` on both, only a listener is (socket(7)).
    pub(crate) fn is_bound(&self, endpoint: Endpoint, reuses_address: bool) -> bool {
        let mut bindings = self.bindings.iter().filter_map(Weak::upgrade);
        self.has_listener(endpoint)
            || bindings
                .any(|it| it.endpoint.overlaps(endpoint) && !(reuses_address && it.reuses_address))
    }

    /// The same for a connection, also for one that has ended a short while ago.
    pub(crate) fn is_held(&self, endpoint: Endpoint, reuses_address: bool) -> bool {
        self.connections.iter().any(|(link, it)| {
            link.endpoint().overlaps(endpoint)
                && it.holds_port(self.now)
                && !(reuses_address && it.options.reuses_address)
        })
    }

    pub(crate) fn bind(&mut self, endpoint: Endpoint, reuses_address: bool) -> Arc<Binding> {
        assert_ne!(endpoint.port, 0, "a bound socket has a port");
        let binding = Arc::new(Binding { endpoint, reuses_address });
        self.bindings.retain(|other| other.strong_count() > 0);
        self.bindings.push(Arc::downgrade(&binding));
        binding
    }

    fn has_listener(&self, endpoint: Endpoint) -> bool {
        self.listeners.keys().any(|other| other.overlaps(endpoint))
    }

    /// Whether all listeners in the way of an endpoint have `SO_REUSEPORT` (socket(7)).
    pub(crate) fn can_share(&self, endpoint: Endpoint) -> bool {
        self.listeners.iter().all(|(other, it)| it.options.shares_port || !other.overlaps(endpoint))
    }

    /// Adds a listener with `SO_REUSEPORT`, and returns its endpoint.
    pub(crate) fn share(&mut self, mut endpoint: Endpoint) -> io::Result<Endpoint> {
        if !self.can_share(endpoint) {
            return Err(ErrorKind::AddrInUse.into());
        }
        while self.listeners.contains_key(&endpoint) {
            endpoint.share += 1;
        }
        self.listeners.insert(endpoint, Listener::default());
        Ok(endpoint)
    }

    /// Returns its port, which is a free one if the endpoint has 0.
    pub(crate) fn listen(&mut self, mut endpoint: Endpoint) -> io::Result<u16> {
        if endpoint.port == 0 {
            endpoint.port = self.ephemeral_port();
        }
        if self.has_listener(endpoint) {
            return Err(ErrorKind::AddrInUse.into());
        }
        // As tokio does for its listeners. A socket of libc replaces these with its own.
        let options = Options { reuses_address: true, ..Options::default() };
        self.listeners
            .insert(endpoint, Listener { options, limit: LONGEST_BACKLOG, ..Listener::default() });
        Ok(endpoint.port)
    }

    /// That of the listener which takes a connection.
    fn endpoint_for(&self, link: Link) -> Option<Endpoint> {
        let of_port = self.listeners.range(Endpoint::with_port(link.port)).map(|(it, _)| *it);
        let best = of_port.clone().find(|it| it.overlaps(link.endpoint()))?;
        // As in Linux, a hash of the connection chooses among those that share an endpoint.
        of_port.filter(|it| it.scope == best.scope).min_by_key(|it| Digest::of(&(link, it.share)))
    }

    /// The port that another host dials with a segment, if it has a listener only on loopback.
    pub(crate) fn closed_to(&self, from: NodeId, segment: &Segment) -> Option<u16> {
        let link = segment.link.reversed(from);
        let is_closed = segment.is_syn() && from != self.me && self.endpoint_for(link).is_none();
        (is_closed && self.has_listener(Endpoint::any(link.port))).then_some(link.port)
    }

    /// Returns those who wait for it.
    pub(crate) fn stop_listening(&mut self, endpoint: Endpoint) -> Vec<Waker> {
        let listener = self.listeners.remove(&endpoint).unwrap_or_default();
        for link in listener.backlog {
            self.connection(link).abort(ErrorKind::ConnectionReset);
        }
        listener.waiting
    }

    pub(crate) fn poll_accept(&mut self, endpoint: Endpoint, cx: &Context<'_>) -> Poll<Link> {
        let listener = self.listeners.entry(endpoint).or_default();
        listener.backlog.pop_front().map_or_else(|| wait(&mut listener.waiting, cx), Poll::Ready)
    }

    /// Whether a connection waits to be accepted. The next one wakes the caller either way.
    pub(crate) fn watch_listener(&mut self, endpoint: Endpoint, cx: &Context<'_>) -> bool {
        let listener = self.listeners.entry(endpoint).or_default();
        let _ = wait::<()>(&mut listener.waiting, cx);
        !listener.backlog.is_empty()
    }

    /// `from` has the port 0 for any.
    pub(crate) fn connect(
        &mut self,
        from: Endpoint,
        peer: NodeId,
        to: std::net::SocketAddr,
    ) -> Link {
        let (free, peer_address) = (self.ephemeral_port(), Address::of(to.ip()));
        let link = Link {
            peer,
            peer_port: to.port(),
            port: if from.port == 0 { free } else { from.port },
            address: from.scope.source(peer_address),
            peer_address,
            number: self.life.wrapping_add(self.opened),
        };
        self.open(link).has_dialled = true;
        link
    }

    /// Within one machine, Linux has large buffers and splits no write.
    fn open(&mut self, link: Link) -> &mut Connection {
        if link.peer != self.me {
            let random = draw(Digest::of(&(self.life, link)));
            self.connection(link).sender = Sender::drawn(random, self.config.split_writes);
        }
        self.connection(link)
    }

    pub(crate) fn connection(&mut self, link: Link) -> &mut Connection {
        self.activate(link);
        self.connections.entry(link).or_default()
    }

    fn activate(&mut self, link: Link) {
        self.active.insert(link);
        if link.peer == self.me {
            self.active_within.insert(link);
        }
    }

    /// Carries the segments of the connections within this machine. On Linux they arrive before the call returns that sends them.
    /// That wakes tasks, so it belongs within a step.
    pub(crate) fn exchange(&mut self) {
        self.send_within();
        while let Some(segment) = self.segments_within.pop_front() {
            let answer = self.answer(self.me, segment);
            self.segments_within.extend(answer);
            if self.segments_within.is_empty() {
                self.send_within();
            }
        }
    }

    fn send_within(&mut self) {
        while let Some(link) = self.active_within.pop_first() {
            let connection = self.connections.entry(link).or_default();
            let (cookie, window) = (connection.cookie, Uncompared(connection.window()));
            connection.flush(self.now, |body| {
                self.segments_within.push_back(Segment { link, cookie, window, body });
            });
        }
    }

    pub(crate) fn time_without_answer(&self) -> Duration {
        self.connections
            .values()
            .map(|it| it.time_without_answer(self.now))
            .max()
            .unwrap_or_default()
    }

    /// The connections that a process still has, each with the time of its last transfer and its state in words.
    pub(crate) fn open_ends(&self) -> Vec<(Time, Link, String)> {
        let open = self.connections.iter().filter(|(_, it)| it.is_connected() && !it.is_closed);
        open.map(|(link, it)| (it.last_transfer, *link, it.describe())).collect()
    }

    /// Begins or ends the fault `reset`, which first takes all connections to other machines.
    pub(crate) fn set_resetting(&mut self, begins: bool) {
        if !begins {
            self.resets -= 1;
            return;
        }

        self.resets += 1;
        for (link, connection) in &mut self.connections {
            if link.peer != self.me
                && connection.is_connected()
                && !(connection.is_closed && connection.sender.is_empty())
            {
                connection.is_injected = true;
                self.active.insert(*link);
            }
        }
        self.expire();
    }

    pub(crate) fn receive(&mut self, from: NodeId, segment: Segment) {
        let answer = self.answer(from, segment);
        self.answers.extend(answer);
    }

    fn answer(&mut self, from: NodeId, segment: Segment) -> Option<Segment> {
        let is_hit = self.resets > 0
            && from != self.me
            && segment.payload() > 0
            && self.random.below(RESET_ODDS) == 0;
        let Segment { link: theirs, mut cookie, window, body } = segment;
        let link = theirs.reversed(from);

        let listener = self.endpoint_for(link).and_then(|it| self.listeners.get_mut(&it));
        let mut answer = None;
        match (&body, listener) {
            _ if self.connections.contains_key(&link) => {}
            // The peer will try again.
            (Body::Syn | Body::Part(..), Some(listener))
                if listener.backlog.len() > listener.limit.min(LONGEST_BACKLOG) => {}
            (Body::Syn, Some(listener)) => {
                cookie = Some(self.life);
                answer =
                    Some((Body::Cookie, listener.options.receive_buffer.unwrap_or(RECEIVE_BUFFER)));
            }
            (Body::Part(..), Some(listener)) if cookie == Some(self.life) => {
                listener.backlog.push_back(link);
                wake(&mut listener.waiting);
                let options = listener.options;
                let connection = self.open(link);
                (connection.cookie, connection.options) = (cookie, options);
            }
            (Body::Syn | Body::Part(..) | Body::Probe, _) => {
                answer = Some((Body::Reset { after: 0, is_injected: false }, 0));
            }
            _ => {}
        }

        if let Some(connection) = self.connections.get_mut(&link) {
            if is_hit && connection.is_connected() {
                connection.is_injected = true;
                connection.expire(self.now);
            }
            answer = connection
                .receive(self.now, cookie, window.0, body)
                .map(|body| (body, connection.window()));
            self.activate(link);
        }
        answer.map(|(body, window)| Segment { link, cookie, window: Uncompared(window), body })
    }

    fn activate_due(&mut self) {
        while let Some(&(due, link)) = self.timers.first().filter(|(due, _)| *due <= self.now) {
            self.timers.remove(&(due, link));
            self.activate(link);
        }
    }

    /// Ends the connections whose time is up. That wakes tasks, so it belongs to the beginning of a step.
    pub(crate) fn expire(&mut self) {
        self.activate_due();
        for link in &self.active {
            self.connections.get_mut(link).expect("none is ever removed").expire(self.now);
        }
        self.exchange();
    }

    /// Sends what is due. Returns when it next has something to do.
    pub(crate) fn flush(&mut self, mut send: impl FnMut(NodeId, Segment)) -> Option<Time> {
        self.answers.drain(..).for_each(|segment| send(segment.link.peer, segment));

        self.activate_due();
        self.send_within();
        let at_once = (!self.segments_within.is_empty()).then_some(self.now);

        while let Some(link) = self.active.pop_first() {
            let connection = self.connections.entry(link).or_default();
            self.reset_peers
                .extend(connection.reset_reason.take().map(|reason| (link.peer, reason)));
            let can_be_hit =
                self.resets > 0 && link.peer != self.me && connection.sender.has_news();
            if can_be_hit && self.random.below(RESET_ODDS) == 0 {
                connection.is_injected = true;
                connection.sender.lose_news();
            }

            // Its tasks can learn of that only in the next step, and until then it sends nothing.
            let (cookie, window) = (connection.cookie, connection.window());
            let next = if connection.is_injected && !connection.is_dead {
                Some(self.now)
            } else {
                connection.flush(self.now, |body| {
                    send(link.peer, Segment { link, cookie, window: Uncompared(window), body });
                })
            };
            if let Some(before) = std::mem::replace(&mut connection.due, next) {
                self.timers.remove(&(before, link));
            }
            self.timers.extend(next.map(|due| (due, link)));
        }
        at_once.or(self.timers.first().map(|(due, _)| *due))
    }
}
