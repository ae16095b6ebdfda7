//! The downlinks of nodes, and both directions of the links of clients.
//!
//! Each takes its bytes in the order in which they were sent, while they also pass the uplink of their sender. So the
//! slower of the two decides when the last byte is through, as in a network that forwards packets and not whole messages.

use super::World;
use crate::kernel::usage::Resource;
use crate::values::id::NodeId;
use crate::values::time::{Duration, Time};

impl World<'_> {
    /// Passes bytes through these interfaces, as far as they are limited. Returns when the last is through.
    pub(super) fn pass_interfaces(&mut self, from: NodeId, to: NodeId, bytes: u64) -> Time {
        let Some(interfaces) = self.cost.as_mut().and_then(|cost| cost.interfaces.as_mut()) else {
            return self.now;
        };
        let (cluster, limits) = (self.common.cluster, self.benchmark);
        let outgoing = limits.client_uplink.filter(|_| !cluster.contains(from));
        let incoming = if cluster.contains(to) { limits.downlink } else { limits.client_downlink };

        let mut through = self.now;
        for (rate, node, resource) in
            [(outgoing, from, Resource::Network), (incoming, to, Resource::Downlink)]
        {
            let Some(rate) = rate else { continue };
            let free = interfaces.entry((node, resource)).or_insert(Time::ZERO);
            let start = self.now.max(*free);
            let time = Duration::from_nanos((bytes * 1_000_000_000).div_ceil(rate));
            *free = start.checked_add(time).unwrap_or(Time::NEVER);
            self.usage.add(resource, node, start..*free);
            through = through.max(*free);
        }
        through
    }

    /// How long a message waits for these interfaces, where links are no connections.
    pub(super) fn wait_for_interfaces(&mut self, from: NodeId, to: NodeId, bytes: u32) -> Duration {
        if self.has_flows() {
            return Duration::ZERO;
        }
        let through = self.pass_interfaces(from, to, bytes.into());

        // A node whose peer takes its messages slowly sees that in its sockets.
        if through > self.now && [from, to].iter().all(|it| self.common.cluster.contains(*it)) {
            self.protocol.messages().unsent().queue(from, None).departs(self.now, through);
        }
        through.since(self.now).min(Duration::LONGEST)
    }
}
