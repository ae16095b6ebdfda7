//! Datagrams. Each is one message of the kernel, and may be lost, duplicated or reordered like any.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use sim_core::id::NodeId;

use crate::machine::{wait, wake};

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
}

impl fmt::Debug for Datagram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UDP {} \"{}\"", self.port, self.bytes.escape_ascii())
    }
}

#[derive(Default)]
pub(crate) struct Port {
    /// The only node that reaches it, if it has a loopback address.
    only: Option<NodeId>,
    /// The only sender that it takes, if it is connected.
    pub(crate) peer: Option<(NodeId, u16)>,
    pub(crate) buffer: Option<usize>,
    /// Whether the next call reports that the peer has refused a datagram.
    pub(crate) is_refused: bool,
    queue: VecDeque<Datagram>,
    bytes: usize,
    waiting: Vec<Waker>,
}

impl Port {
    /// Whether a datagram waits. The next one wakes the caller either way.
    pub(crate) fn watch(&mut self, cx: &Context<'_>) -> bool {
        let _ = wait::<()>(&mut self.waiting, cx);
        !self.queue.is_empty()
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
pub(crate) struct Udp(BTreeMap<u16, Port>);

impl Udp {
    pub(crate) fn bind(&mut self, port: u16, only: Option<NodeId>) -> io::Result<()> {
        if self.0.contains_key(&port) {
            return Err(ErrorKind::AddrInUse.into());
        }
        self.0.insert(port, Port { only, ..Port::default() });
        Ok(())
    }

    pub(crate) fn close(&mut self, port: u16) {
        self.0.remove(&port);
    }

    pub(crate) fn port(&mut self, port: u16) -> &mut Port {
        self.0.entry(port).or_default()
    }

    /// Returns whether a socket is there to take it.
    pub(crate) fn receive(&mut self, datagram: Datagram) -> bool {
        let takes = |port: &&mut Port| {
            port.only.is_none_or(|only| only == datagram.from.0)
                && port.peer.is_none_or(|peer| peer == datagram.from)
        };
        let Some(port) = self.0.get_mut(&datagram.port).filter(takes) else { return false };
        if port.bytes < port.buffer.unwrap_or(BUFFER_BYTES) {
            port.bytes += datagram.bytes.len() + OVERHEAD_BYTES;
            port.queue.push_back(datagram);
            wake(&mut port.waiting);
        }
        true
    }

    pub(crate) fn refuse(&mut self, port: u16, peer: (NodeId, u16)) {
        if let Some(port) = self.0.get_mut(&port).filter(|port| port.peer == Some(peer)) {
            port.is_refused = true;
            wake(&mut port.waiting);
        }
    }
}
