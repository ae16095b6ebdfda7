//! The messages that wait at their senders, as a program sees from the buffers of its sockets.

use std::collections::VecDeque;

use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::values::id::NodeId;
use crate::values::time::{Duration, Time};

/// The kernel writes it, and handlers read it.
pub(crate) struct Unsent {
    /// Without connections, by sender: when each message in its uplink was sent, and when it has left.
    uplinks: FxHashMap<NodeId, VecDeque<(Time, Time)>>,
    /// By connection: when its first message was sent.
    connections: FxHashMap<(NodeId, NodeId), Option<Time>>,
}

impl Unsent {
    pub(crate) const NONE: Self = Self {
        uplinks: FxHashMap::with_hasher(FxBuildHasher),
        connections: FxHashMap::with_hasher(FxBuildHasher),
    };

    pub(crate) fn enter_uplink(&mut self, from: NodeId, now: Time, leaves: Time) {
        let waiting = self.uplinks.entry(from).or_default();
        while waiting.pop_front_if(|(_, left)| *left <= now).is_some() {}
        waiting.pop_back_if(|(sent, _)| *sent == now);
        waiting.push_back((now, leaves));
    }

    pub(crate) fn set_first(&mut self, from: NodeId, to: NodeId, sent: Option<Time>) {
        self.connections.insert((from, to), sent);
    }

    /// How long the oldest message has waited that is ahead of a new one.
    pub(crate) fn delay(&self, from: NodeId, to: NodeId, now: Time) -> Duration {
        let mut in_uplink = self.uplinks.get(&from).into_iter().flatten();
        let oldest = match self.connections.get(&(from, to)) {
            Some(first) => *first,
            None => in_uplink.find(|(_, leaves)| *leaves > now).map(|(sent, _)| *sent),
        };
        oldest.map_or(Duration::ZERO, |sent| now.since(sent))
    }
}
