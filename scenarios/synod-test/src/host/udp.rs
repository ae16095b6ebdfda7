//! Datagrams. Each is one message of the kernel, and may be lost, duplicated or reordered like any.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use sim_core::id::NodeId;

use super::machine::{wait, wake};

/// Linux's default size of a socket's buffer (`net.core.rmem_default`).
pub(super) const BUFFER_BYTES: usize = 212_992;

#[derive(Clone, Hash)]
pub(crate) struct Datagram {
    pub(super) from: (NodeId, u16),
    pub(super) port: u16,
    pub(super) bytes: Arc<[u8]>,
}

impl fmt::Debug for Datagram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UDP {} \"{}\"", self.port, self.bytes.escape_ascii())
    }
}

#[derive(Default)]
pub(super) struct Port {
    /// The only node that reaches it, if it has a loopback address.
    only: Option<NodeId>,
    /// The only sender that it takes, if it is connected.
    pub(super) peer: Option<(NodeId, u16)>,
    queue: VecDeque<Datagram>,
    bytes: usize,
    waiting: Vec<Waker>,
}

impl Port {
    /// Whether a datagram waits. The next one wakes the caller either way.
    pub(super) fn watch(&mut self, cx: &Context<'_>) -> bool {
        let _ = wait::<()>(&mut self.waiting, cx);
        !self.queue.is_empty()
    }

    pub(super) fn poll_receive(&mut self, peeks: bool, cx: &Context<'_>) -> Poll<Datagram> {
        let Some(first) = self.queue.front().cloned() else { return wait(&mut self.waiting, cx) };
        if !peeks {
            self.queue.pop_front();
            self.bytes -= first.bytes.len();
        }
        Poll::Ready(first)
    }
}

/// The ports of one boot of a node.
#[derive(Default)]
pub(crate) struct Udp(BTreeMap<u16, Port>);

impl Udp {
    pub(super) fn bind(&mut self, port: u16, only: Option<NodeId>) -> io::Result<()> {
        if self.0.contains_key(&port) {
            return Err(ErrorKind::AddrInUse.into());
        }
        self.0.insert(port, Port { only, ..Port::default() });
        Ok(())
    }

    pub(super) fn close(&mut self, port: u16) {
        self.0.remove(&port);
    }

    pub(super) fn port(&mut self, port: u16) -> &mut Port {
        self.0.entry(port).or_default()
    }

    pub(super) fn receive(&mut self, datagram: Datagram) {
        if let Some(port) = self.0.get_mut(&datagram.port)
            && port.only.is_none_or(|only| only == datagram.from.0)
            && port.peer.is_none_or(|peer| peer == datagram.from)
            && port.bytes < BUFFER_BYTES
        {
            port.bytes += datagram.bytes.len();
            port.queue.push_back(datagram);
            wake(&mut port.waiting);
        }
    }
}
