//! Answers that repeat a stored result. A node gives them without a quorum, so they end no outage.

use std::collections::BTreeSet;

use crate::values::id::NodeId;

/// Traces such answers from the node that gives them to their clients.
#[derive(Clone, Default)]
pub(crate) struct Repeats {
    /// The events in which a node answered a retry without executing it again, in ascending order.
    events: Vec<u64>,
    /// The clients whose latest message was sent in such an event.
    clients: BTreeSet<NodeId>,
    /// The last event in which a client accepted a read from the state of one node.
    pub(crate) local_read: Option<u64>,
}

impl Repeats {
    pub(crate) fn sent(&mut self, event: u64) {
        self.events.push(event);
    }

    /// A message that was sent in the event `cause` reaches a client.
    #[inline(never)]
    pub(crate) fn arrived(&mut self, client: NodeId, cause: u64) {
        if self.events.binary_search(&cause).is_ok() {
            self.clients.insert(client);
        } else {
            self.clients.remove(&client);
        }
    }

    /// Whether the answer that a client accepts in this event is a repeat.
    pub(crate) fn includes(&self, client: NodeId, event: u64) -> bool {
        self.events.last() == Some(&event) || self.clients.contains(&client)
    }
}
