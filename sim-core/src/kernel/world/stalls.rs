//! TCP connections that a fault has stalled.
//!
//! A sender that gets no acknowledgement retransmits at growing intervals. When the fault ends, its connection therefore
//! stays silent until the next retransmission, and then delivers all that has waited. The retransmissions in between
//! change nothing, so they are no events.

use super::{Occurrence, World, instance_of};
use crate::interface::erased::{Input, MessageId};
use crate::interface::process::Tcp;
use crate::results::trace::StepKind;
use crate::values::id::{Incarnation, InstanceId, NodeId, NodeSet};
use crate::values::time::{Duration, Time};

/// A sender and its receiver. Each direction has its own retransmissions.
type Link = (NodeId, NodeId);

pub(super) struct Stall {
    tcp: Tcp,
    round_trip: Duration,
    /// When the first message got no acknowledgement.
    since: Time,
    /// The process of the receiver to which the connection leads.
    receiver: Incarnation,
    /// Each message with its sender and its size, in order.
    waiting: Vec<(InstanceId, u32, MessageId)>,
    /// The next attempt, once nothing is in its way.
    resumes: Option<Time>,
}

impl Stall {
    fn is_closed(&self, now: Time) -> bool {
        now.since(self.since) >= self.tcp.timeout
    }

    /// Whether the sender has not yet missed an acknowledgement, and so still sends new segments.
    fn is_unnoticed(&self, now: Time) -> bool {
        self.waiting.is_empty()
            && now.since(self.since) < self.tcp.next_attempt(self.round_trip, Duration::ZERO)
    }
}

impl World<'_> {
    /// The connection that a link has, if any. A controller stands for a service whose clients have short timeouts.
    fn connection(&self, (from, to): Link) -> Option<Tcp> {
        let is_node = |node| self.common.cluster.contains(node) && Some(node) != self.controller();
        if !is_node(to) || self.exploration.is_some() {
            None
        } else if self.common.cluster.contains(from) {
            self.process.peers().filter(|_| is_node(from))
        } else {
            self.facts.clients_keep_connections.then_some(Tcp::LINUX)
        }
    }

    /// The cut that stops the segments of a connection, or their acknowledgements.
    fn cut_of(&self, (from, to): Link) -> Option<usize> {
        self.network.stopped_by(from, to).or(self.network.stopped_by(to, from))
    }

    /// A node that returns from a crash dials its peers itself, but no client.
    fn is_blocked(&self, link @ (from, to): Link) -> bool {
        let is_silent = !self.nodes[to.index()].is_up() && !self.is_refusing(to);
        self.cut_of(link).is_some() || is_silent && !self.common.cluster.contains(from)
    }

    /// Keeps a message if its connection is stalled, and returns whether it is. The message counts as sent when it leaves.
    #[inline(never)]
    pub(super) fn is_held_by_stall(
        &mut self,
        link: Link,
        sent @ (_, _, message): (InstanceId, u32, MessageId),
    ) -> bool {
        let (from, to) = link;
        if !self.stalls.contains_key(&link) {
            let Some(tcp) = self.connection(link).filter(|_| self.is_blocked(link)) else {
                return false;
            };
            let receiver = self.nodes[to.index()].incarnation;
            let round_trip = self.network.usual_round_trip(from, to);
            let stall = Stall {
                tcp,
                round_trip,
                since: self.now,
                receiver,
                waiting: Vec::new(),
                resumes: None,
            };
            self.stalls.insert(link, stall);
            self.step(StepKind::Lose, None, || format!("connection {from} → {to}: stalls"));
        }

        // If only the acknowledgements are cut, the first segments arrive.
        let is_open = self.network.stopped_by(from, to).is_none() && self.nodes[to.index()].is_up();
        if is_open && self.stalls[&link].is_unnoticed(self.now) {
            return false;
        }

        self.count_late(from, to);
        if let Some(strike) = self.cut_of(link) {
            self.nemesis.active_faults[strike].record.changed += 1;
        }

        let stall = self.stalls.get_mut(&link).expect("it is stalled");
        if stall.is_closed(self.now) {
            self.protocol.messages().discard(message);
        } else {
            stall.waiting.push(sent);
        }
        true
    }

    /// Plans the next attempt of each connection that a fault no longer blocks.
    pub(super) fn review_stalls(&mut self) {
        for link @ (from, to) in Vec::from_iter(self.stalls.keys().copied()) {
            let stall = &self.stalls[&link];
            if stall.resumes.is_some() || self.is_blocked(link) {
                continue;
            }

            let attempt = stall.tcp.next_attempt(stall.round_trip, self.now.since(stall.since));
            let Some(at) = stall.since.checked_add(attempt) else { continue };
            self.stalls.get_mut(&link).expect("it is stalled").resumes = Some(at);
            self.later(at, Occurrence::Resumed { from, to });
        }
    }

    /// A connection makes the attempt that was planned, unless it was closed since.
    #[inline(never)]
    pub(super) fn resumed(&mut self, link: Link) {
        if self.stalls.get(&link).is_some_and(|stall| stall.resumes == Some(self.now)) {
            self.resume(link);
        }
        self.look_for_gst();
    }

    fn resume(&mut self, link @ (from, to): Link) {
        if self.is_blocked(link) {
            if let Some(stall) = self.stalls.get_mut(&link) {
                stall.resumes = None;
            }
            return;
        }
        let Some(stall) = self.stalls.remove(&link) else { return };

        // Another process knows nothing of the connection, so its machine resets it.
        let is_reset = self.is_refusing(to) || self.nodes[to.index()].incarnation != stall.receiver;
        if is_reset || stall.is_closed(self.now) {
            self.drop_waiting(stall);
            if !self.common.cluster.contains(from) {
                self.submit(instance_of(from), Input::Refused(to));
            }
            return;
        }
        for (instance, bytes, message) in stall.waiting {
            self.transmit(instance, from, to, bytes, message, Duration::ZERO);
        }
    }

    /// The connections that only wait for their next attempt.
    pub(super) fn resuming(&self) -> impl Iterator<Item = Link> + '_ {
        self.stalls.iter().filter(|(_, stall)| stall.resumes.is_some()).map(|(link, _)| *link)
    }

    /// Lets those go on at once.
    pub(super) fn resume_all(&mut self) {
        for link in Vec::from_iter(self.resuming()) {
            self.resume(link);
        }
    }

    pub(super) fn hang_up(&mut self, link: Link) {
        if let Some(stall) = self.stalls.remove(&link) {
            self.drop_waiting(stall);
        }
    }

    pub(super) fn close_connections_of(&mut self, senders: &NodeSet) {
        for link @ (from, _) in Vec::from_iter(self.stalls.keys().copied()) {
            if senders.contains(from) {
                self.hang_up(link);
            }
        }
    }

    fn drop_waiting(&mut self, stall: Stall) {
        for (_, _, message) in stall.waiting {
            self.protocol.messages().discard(message);
        }
    }
}
