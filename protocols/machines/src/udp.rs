//! Datagrams. Each is one message of the kernel, and may be lost, duplicated or reordered like any.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use sim_core::digest::Digest;
use sim_core::id::NodeId;

use crate::Uncompared;
use crate::machine::{wait, wake};
use crate::tcp::{Address, Endpoint};

/// Linux's default size of a socket's buffer (`net.core.rmem_default`).
pub(crate) const BUFFER_BYTES: usize = 212_992;

/// Linux also charges a buffer for the bookkeeping of each datagram, so that the default one holds about 256 small ones.
const OVERHEAD_BYTES: usize = 768;

#[derive(Clone, Hash)]
pub struct Datagram {
    pub(crate) from: (NodeId, u16),
    pub(crate) port: u16,
    pub(crate) bytes: Arc<[u8]>,
    /// Only a connected socket hears that nothing has its port.
    pub(crate) is_connected: bool,
    /// The addresses of its sender and of its receiver.
    pub(crate) addresses: Uncompared<[Address; 2]>,
}

impl Datagram {
    pub(crate) const fn sender(&self) -> Peer {
        Peer { node: self.from.0, address: self.addresses.0[0], port: self.from.1 }
    }
}

/// A socket of any machine.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Peer {
    pub(crate) node: NodeId,
    pub(crate) address: Address,
    pub(crate) port: u16,
}

impl fmt::Debug for Datagram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UDP {} \"{}\"", self.port, self.bytes.escape_ascii())
    }
}

#[derive(Default)]
pub(crate) struct Port {
    /// Whether it has shut down its reading, and its writing.
    pub(crate) is_shut: [bool; 2],
    /// The only sender that it takes, if it is connected.
    pub(crate) peer: Option<Peer>,
    pub(crate) buffer: Option<usize>,
    /// Whether it was bound with `SO_REUSEPORT`.
    pub(crate) is_shared: bool,
    /// Whether the next call reports that the peer has refused a datagram.
    pub(crate) is_refused: bool,
    queue: VecDeque<Datagram>,
    bytes: usize,
    waiting: Vec<Waker>,
    pub(crate) writers: Vec<Waker>,
    waiting_for_errors: Vec<Waker>,
}

impl Port {
    /// Whether a datagram waits. The next one wakes a caller that `reads`, the next send one that `writes`, and an error any.
    pub(crate) fn watch(&mut self, reads: bool, writes: bool, cx: &Context<'_>) -> bool {
        for (waits, waiting) in [
            (reads, &mut self.waiting),
            (writes, &mut self.writers),
            (true, &mut self.waiting_for_errors),
        ] {
            if waits {
                let _ = wait::<()>(waiting, cx);
            }
        }
        !self.queue.is_empty()
    }

    pub(crate) fn wake_all(&mut self) {
        wake(&mut self.waiting);
        wake(&mut self.waiting_for_errors);
    }

    pub(crate) fn readable(&self) -> usize {
        self.queue.front().map_or(0, |first| first.bytes.len())
    }

    pub(crate) fn poll_receive(&mut self, peeks: bool, cx: &Context<'_>) -> Poll<Datagram> {
        let Some(first) = self.queue.front().cloned() else { return wait(&mut self.waiting, cx) };
        if !peeks {
            self.queue.pop_front();
            self.bytes -= first.bytes.len() + OVERHEAD_BYTES;
        }
        Poll::Ready(first)
    }
}

/// The ports of one process.
#[derive(Default)]
pub(crate) struct Udp(BTreeMap<Endpoint, Port>);

impl Udp {
    pub(crate) fn is_bound(&self, endpoint: Endpoint) -> bool {
        self.0.range(Endpoint::with_port(endpoint.port)).any(|(other, _)| other.overlaps(endpoint))
    }

    /// Whether all sockets in the way of an endpoint have `SO_REUSEPORT` (socket(7)).
    pub(crate) fn can_share(&self, endpoint: Endpoint) -> bool {
        let mut all = self.0.range(Endpoint::with_port(endpoint.port));
        all.all(|(other, port)| port.is_shared || !other.overlaps(endpoint))
    }

    /// Returns the endpoint that tells it from those with which it shares its port.
    pub(crate) fn bind(&mut self, mut endpoint: Endpoint, port: Port) -> Endpoint {
        assert!(endpoint.port != 0 && self.can_share(endpoint), "a free port was chosen");
        while self.0.contains_key(&endpoint) {
            endpoint.share += 1;
        }
        self.0.insert(endpoint, port);
        endpoint
    }

    pub(crate) fn close(&mut self, endpoint: Endpoint) {
        self.0.remove(&endpoint);
    }

    pub(crate) fn port(&mut self, endpoint: Endpoint) -> &mut Port {
        self.0.entry(endpoint).or_default()
    }

    /// The socket that gets what a peer sends. As in Linux, a connected one comes first, and then one with that very address.
    /// The peer decides among equals.
    fn port_at(&mut self, at: Endpoint, peer: Peer) -> Option<&mut Port> {
        let mut takers = Vec::new();
        for (endpoint, port) in self.0.range_mut(Endpoint::with_port(at.port)) {
            if endpoint.overlaps(at) && port.peer.is_none_or(|own| own == peer) {
                takers.push(((port.peer.is_some(), endpoint.scope == at.scope), port));
            }
        }
        let best = takers.iter().map(|(rank, _)| *rank).max()?;
        takers.retain(|(rank, _)| *rank == best);
        let choice = Digest::of(&(peer.node, peer.port)) as usize % takers.len();
        Some(takers.swap_remove(choice).1)
    }

    /// Returns whether a socket is there to take it.
    pub(crate) fn receive(&mut self, datagram: Datagram) -> bool {
        let at = Endpoint::one(datagram.addresses.0[1], datagram.port);
        let Some(port) = self.port_at(at, datagram.sender()) else { return false };
        if port.bytes < port.buffer.unwrap_or(BUFFER_BYTES) {
            port.bytes += datagram.bytes.len() + OVERHEAD_BYTES;
            port.queue.push_back(datagram);
            wake(&mut port.waiting);
        }
        true
    }

    /// Tells a connected socket that nothing has the port of its peer.
    pub(crate) fn refuse(&mut self, own: Endpoint, peer: Peer) {
        if let Some(port) = self.port_at(own, peer).filter(|port| port.peer == Some(peer)) {
            port.is_refused = true;
            port.wake_all();
        }
    }
}
