//! Ordered, reliable byte streams over the kernel's messages, which may be lost, duplicated or reordered.
//!
//! A listener keeps no state until the third segment of the handshake. It answers with a cookie that names its life, so
//! that no segment of an old connection opens one after a restart.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

use super::machine::{wait, wake};

/// How a segment that no task notices begins in a trace.
pub(super) const CONTROL: &str = "TCP control";
/// The payload of a segment on Ethernet.
const SEGMENT_BYTES: usize = 1460;
/// The unacknowledged segments at which a writer waits.
const WINDOW: usize = 64;
/// Linux's least retransmission timeout. It doubles only twice, so that a partition has no long aftermath.
const RESEND_AFTER: Duration = Duration::from_millis(200);
const FIRST_EPHEMERAL: u16 = 49_152;

/// A connection, as one of its ends names it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Link {
    pub(crate) peer: NodeId,
    pub(crate) peer_port: u16,
    pub(crate) port: u16,
    /// Tells connections between the same ports apart.
    number: u64,
}

/// What arrives once and in order.
#[derive(Clone, Hash, Debug)]
enum Part {
    Open,
    Data(Arc<[u8]>),
    End,
    Encrypted(Ciphertext),
}

/// How a stream of TLS begins: a handshake record, of major version 3 (RFC 8446, 5.1).
const TLS_START: [u8; 2] = [22, 3];

/// Bytes of TLS. They tell a reader nothing, and some libraries mix the processor's own entropy into them. So neither they
/// nor their number count when runs are compared.
#[derive(Clone, Debug)]
struct Ciphertext(Arc<[u8]>);

impl std::hash::Hash for Ciphertext {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

/// What a connection can do without waiting.
pub(super) struct Readiness {
    pub(super) has_bytes: bool,
    pub(super) has_room: bool,
    pub(super) has_ended: bool,
    pub(super) is_reset: bool,
}

#[derive(Clone, Hash, Debug)]
enum Body {
    Syn,
    Cookie,
    Part(u64, Part),
    /// All parts before this one have arrived.
    Ack(u64),
    Reset,
}

#[derive(Clone, Hash)]
pub(crate) struct Segment {
    /// As the sender names it.
    link: Link,
    cookie: Option<u64>,
    body: Body,
}

impl Segment {
    pub(super) fn payload(&self) -> u32 {
        match &self.body {
            Body::Part(_, Part::Data(bytes)) => bytes.len() as u32,
            Body::Part(_, Part::Encrypted(_)) => SEGMENT_BYTES as u32,
            _ => 0,
        }
    }
}

impl fmt::Debug for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.body {
            Body::Part(_, Part::Data(bytes)) => write!(f, "\"{}\"", bytes.escape_ascii()),
            Body::Part(_, Part::Encrypted(_)) => f.write_str("TLS data"),
            Body::Reset => f.write_str("a TCP reset"),
            body => write!(f, "{CONTROL} {body:?}"),
        }
    }
}

#[derive(Default)]
pub(crate) struct Connection {
    /// `None` during the handshake.
    cookie: Option<u64>,
    /// What tasks have written in this step.
    written: Vec<u8>,
    /// `None` before the first bytes.
    is_tls: Option<bool>,
    /// The parts from the number `acknowledged` on, of which the first `sent` are on their way.
    outgoing: VecDeque<Part>,
    acknowledged: u64,
    sent: usize,
    resend_at: Option<Time>,
    resends: u32,
    /// The number of the next part, and those that have overtaken it.
    expected: u64,
    early: BTreeMap<u64, Part>,
    readable: VecDeque<u8>,
    has_peer_ended: bool,
    is_shut_down: bool,
    /// Whether no task has it any more.
    is_closed: bool,
    is_reset: bool,
    waiting: Vec<Waker>,
}

impl Connection {
    pub(crate) fn poll_connected(&mut self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        match self.cookie {
            Some(_) => Poll::Ready(Ok(())),
            None if self.is_reset => Poll::Ready(Err(ErrorKind::ConnectionRefused.into())),
            None => wait(&mut self.waiting, cx),
        }
    }

    /// Its next change wakes the caller.
    pub(super) fn watch(&mut self, cx: &Context<'_>) -> Readiness {
        let _ = wait::<()>(&mut self.waiting, cx);
        Readiness {
            has_bytes: !self.readable.is_empty(),
            has_room: self.cookie.is_some() && self.room() > 0,
            has_ended: self.has_peer_ended,
            is_reset: self.is_reset,
        }
    }

    fn room(&self) -> usize {
        (WINDOW.saturating_sub(self.outgoing.len()) * SEGMENT_BYTES)
            .saturating_sub(self.written.len())
    }

    pub(super) fn stop_reading(&mut self) {
        self.has_peer_ended = true;
        wake(&mut self.waiting);
    }

    /// Reads at most so many bytes. If it `peeks`, they stay for the next call.
    pub(crate) fn poll_take(
        &mut self,
        most: usize,
        peeks: bool,
        cx: &Context<'_>,
    ) -> Poll<io::Result<Vec<u8>>> {
        if self.readable.is_empty() && !self.has_peer_ended && most > 0 {
            return if self.is_reset {
                Poll::Ready(Err(ErrorKind::ConnectionReset.into()))
            } else {
                wait(&mut self.waiting, cx)
            };
        }
        let count = self.readable.len().min(most);
        let bytes = self.readable.make_contiguous()[..count].to_vec();
        if !peeks {
            self.readable.drain(..count);
        }
        Poll::Ready(Ok(bytes))
    }

    pub(crate) fn poll_write(&mut self, bytes: &[u8], cx: &Context<'_>) -> Poll<io::Result<usize>> {
        if self.is_reset || self.is_shut_down {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        let room = self.room();
        if room == 0 {
            return wait(&mut self.waiting, cx);
        }
        let count = bytes.len().min(room);
        self.written.extend(&bytes[..count]);
        Poll::Ready(Ok(count))
    }

    pub(crate) fn shut_down(&mut self) {
        if !std::mem::replace(&mut self.is_shut_down, true) {
            self.cut_segments();
            self.outgoing.push_back(Part::End);
        }
    }

    pub(crate) fn close(&mut self) {
        self.shut_down();
        self.is_closed = true;
        self.is_reset |= self.cookie.is_none();
    }

    fn cut_segments(&mut self) {
        for bytes in self.written.chunks(SEGMENT_BYTES) {
            let is_tls = *self.is_tls.get_or_insert(bytes.starts_with(&TLS_START));
            self.outgoing.push_back(if is_tls {
                Part::Encrypted(Ciphertext(bytes.into()))
            } else {
                Part::Data(bytes.into())
            });
        }
        self.written.clear();
    }

    /// Returns the answer.
    fn receive(&mut self, cookie: Option<u64>, body: Body) -> Option<Body> {
        let is_current = cookie == self.cookie && !self.is_reset;
        match body {
            Body::Cookie if self.cookie.is_none() && !self.is_reset => {
                (self.cookie, self.resend_at, self.resends) = (cookie, None, 0);
                self.outgoing.push_back(Part::Open);
            }
            Body::Part(..) if !is_current => return Some(Body::Reset),
            Body::Part(number, part) => return Some(self.receive_part(number, part)),
            Body::Ack(next) if is_current && next > self.acknowledged => {
                let count = (next - self.acknowledged) as usize;
                self.outgoing.drain(..count);
                (self.acknowledged, self.sent) = (next, self.sent - count);
                (self.resend_at, self.resends) = (None, 0);
            }
            Body::Reset if is_current => self.is_reset = true,
            _ => {}
        }
        None
    }

    fn receive_part(&mut self, number: u64, part: Part) -> Body {
        if number >= self.expected {
            self.early.insert(number, part);
        }
        while let Some(part) = self.early.remove(&self.expected) {
            self.expected += 1;
            match part {
                Part::Open => {}
                Part::Data(_) | Part::Encrypted(_) if self.is_closed => self.is_reset = true,
                Part::Data(bytes) | Part::Encrypted(Ciphertext(bytes)) => {
                    self.readable.extend(bytes.iter());
                }
                Part::End => self.has_peer_ended = true,
            }
        }
        if self.is_reset { Body::Reset } else { Body::Ack(self.expected) }
    }

    /// Sends what is new or overdue. Returns when it has to send again.
    fn flush(&mut self, now: Time, mut send: impl FnMut(Option<u64>, Body)) -> Option<Time> {
        self.cut_segments();
        if self.is_reset || self.cookie.is_some() && self.outgoing.is_empty() {
            return None;
        }
        if self.resend_at.take_if(|at| *at <= now).is_some() {
            (self.sent, self.resends) = (0, self.resends + 1);
        }
        if self.cookie.is_none() && self.resend_at.is_none() {
            send(None, Body::Syn);
        }
        for (number, part) in (self.acknowledged..).zip(&self.outgoing).skip(self.sent) {
            send(self.cookie, Body::Part(number, part.clone()));
        }
        self.sent = self.outgoing.len();
        Some(*self.resend_at.get_or_insert(now + RESEND_AFTER * (1 << self.resends.min(2))))
    }
}

#[derive(Default)]
struct Listener {
    /// The only node that reaches it, if it has a loopback address.
    only: Option<NodeId>,
    backlog: VecDeque<Link>,
    waiting: Vec<Waker>,
}

/// The sockets of one life of a node.
#[derive(Default)]
pub(crate) struct Tcp {
    life: u64,
    opened: u64,
    listeners: BTreeMap<u16, Listener>,
    /// Closed ones stay, to recognise late duplicates.
    connections: BTreeMap<Link, Connection>,
    /// Those that may have something to send.
    active: BTreeSet<Link>,
    answers: Vec<Segment>,
}

impl Tcp {
    pub(super) fn new(life: u64) -> Self {
        Self { life, ..Self::default() }
    }

    pub(super) fn ephemeral_port(&mut self) -> u16 {
        self.opened += 1;
        FIRST_EPHEMERAL + (self.opened % u64::from(u16::MAX - FIRST_EPHEMERAL)) as u16
    }

    pub(crate) fn listen(&mut self, port: u16, only: Option<NodeId>) -> io::Result<u16> {
        let port = if port == 0 { self.ephemeral_port() } else { port };
        if self.listeners.contains_key(&port) {
            return Err(ErrorKind::AddrInUse.into());
        }
        self.listeners.insert(port, Listener { only, ..Listener::default() });
        Ok(port)
    }

    pub(crate) fn stop_listening(&mut self, port: u16) {
        for link in self.listeners.remove(&port).unwrap_or_default().backlog {
            self.connection(link).close();
        }
    }

    pub(crate) fn poll_accept(&mut self, port: u16, cx: &Context<'_>) -> Poll<Link> {
        let listener = self.listeners.entry(port).or_default();
        listener.backlog.pop_front().map_or_else(|| wait(&mut listener.waiting, cx), Poll::Ready)
    }

    /// Whether a connection waits to be accepted. The next one wakes the caller either way.
    pub(super) fn watch_listener(&mut self, port: u16, cx: &Context<'_>) -> bool {
        let listener = self.listeners.entry(port).or_default();
        let _ = wait::<()>(&mut listener.waiting, cx);
        !listener.backlog.is_empty()
    }

    pub(crate) fn connect(&mut self, peer: NodeId, peer_port: u16) -> Link {
        Link {
            peer,
            peer_port,
            port: self.ephemeral_port(),
            number: self.life.wrapping_add(self.opened),
        }
    }

    pub(crate) fn connection(&mut self, link: Link) -> &mut Connection {
        self.active.insert(link);
        self.connections.entry(link).or_default()
    }

    pub(super) fn receive(&mut self, from: NodeId, segment: Segment) {
        let Segment { link: theirs, mut cookie, body } = segment;
        let link = Link {
            peer: from,
            peer_port: theirs.port,
            port: theirs.peer_port,
            number: theirs.number,
        };
        let listener =
            self.listeners.get_mut(&link.port).filter(|it| it.only.is_none_or(|only| only == from));
        let answer = match (&body, listener) {
            _ if self.connections.contains_key(&link) => {
                let connection = self.connection(link);
                // Half of all segments are acknowledgements, which matter only to a writer without room.
                if !matches!(body, Body::Ack(_)) || connection.room() == 0 {
                    wake(&mut connection.waiting);
                }
                connection.receive(cookie, body)
            }
            (Body::Syn, Some(_)) => {
                cookie = Some(self.life);
                Some(Body::Cookie)
            }
            (Body::Part(..), Some(listener)) if cookie == Some(self.life) => {
                listener.backlog.push_back(link);
                wake(&mut listener.waiting);
                let connection = self.connection(link);
                connection.cookie = cookie;
                connection.receive(cookie, body)
            }
            (Body::Syn | Body::Part(..), _) => Some(Body::Reset),
            _ => None,
        };
        self.answers.extend(answer.map(|body| Segment { link, cookie, body }));
    }

    /// Sends what is due. Returns when it has to send again.
    pub(super) fn flush(
        &mut self,
        now: Time,
        mut send: impl FnMut(NodeId, Segment),
    ) -> Option<Time> {
        self.answers.drain(..).for_each(|segment| send(segment.link.peer, segment));
        let mut soonest: Option<Time> = None;
        self.active.retain(|&link| {
            let connection = self.connections.entry(link).or_default();
            let next = connection
                .flush(now, |cookie, body| send(link.peer, Segment { link, cookie, body }));
            soonest = soonest.into_iter().chain(next).min();
            next.is_some()
        });
        soonest
    }
}
