//! TCP connections that a fault has stalled.
//!
//! A sender that gets no acknowledgement retransmits at growing intervals. When the fault ends, its connection therefore
//! stays silent until the next retransmission, and then delivers all that has waited. The retransmissions in between
//! change nothing, so they are no events.

use super::{Occurrence, World, instance_of};
use crate::interface::erased::{Input, MessageId};
use crate::interface::process::Tcp;
use crate::results::detail::{Detail, Lost};
use crate::results::trace::StepKind;
use crate::values::id::{Incarnation, InstanceId, NodeId};
use crate::values::time::{Duration, Time};

/// A sending process and its receiver. Each direction has its own retransmissions.
pub(super) type Link = (InstanceId, InstanceId);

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
    fn machines(&self, (from, to): Link) -> (NodeId, NodeId) {
        (self.nodes[from.index()].identity, self.nodes[to.index()].identity)
    }

    /// The two instances of a twin share their connections.
    fn end_of(&self, instance: InstanceId) -> InstanceId {
        let node = self.nodes[instance.index()].identity;
        if self.common.is_voter(instance) { instance } else { instance_of(node) }
    }

    /// The connection that a link has, if any. A controller stands for a service whose clients have short timeouts.
    fn connection(&self, link: Link) -> Option<Tcp> {
        let (from, to) = self.machines(link);
        let is_node = |node| self.common.cluster.contains(node) && Some(node) != self.controller();
        if !is_node(to) || self.exploration.is_some() {
            None
        } else if self.common.is_voter(link.0) || self.common.is_voter(link.1) {
            self.connection_of_voters()
        } else if self.common.cluster.contains(from) {
            self.process.peers().filter(|_| is_node(from))
        } else {
            self.facts.clients_keep_connections.then_some(Tcp::LINUX)
        }
    }

    /// The cut that stops the segments of a connection.
    fn cut_on_way(&self, link: Link) -> Option<usize> {
        let (from, to) = self.machines(link);
        let of_machines = self.network.stopped_by(from, to).filter(|_| from != to);
        of_machines.or_else(|| match [link.0, link.1].map(|it| self.common.is_voter(it)) {
            [true, false] => self.network.cut_of_controller(self.controller()?, to),
            [false, true] => self.network.cut_of_controller(from, self.controller()?),
            _ => None,
        })
    }

    /// The cut that stops them, or their acknowledgements.
    fn cut_of(&self, (from, to): Link) -> Option<usize> {
        self.cut_on_way((from, to)).or(self.cut_on_way((to, from)))
    }

    /// A node that returns from a crash dials its peers itself, but no client and no voter.
    fn is_blocked(&self, link: Link) -> bool {
        let (from, to) = self.machines(link);
        let is_silent = !self.nodes[to.index()].is_up() && !self.is_refusing(to);
        let is_peer = self.common.cluster.contains(from) && !self.common.is_voter(link.0);
        self.cut_of(link).is_some() || is_silent && !is_peer
    }

    /// Keeps a message if its connection is stalled, and returns whether it is. The message counts as sent when it leaves.
    #[inline(never)]
    pub(super) fn is_held_by_stall(
        &mut self,
        to: NodeId,
        sent @ (instance, _, message): (InstanceId, u32, MessageId),
    ) -> bool {
        let from = self.nodes[instance.index()].identity;
        let link =
            (self.end_of(instance), self.receiving_voter(to, message).unwrap_or(instance_of(to)));
        if !self.stalls.contains_key(&link) {
            let Some(tcp) = self.connection(link).filter(|_| self.is_blocked(link)) else {
                return false;
            };
            let receiver = self.nodes[link.1.index()].incarnation;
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
            self.step(StepKind::Lose, None, || Detail::Lost(Lost::Stall([from, to])));
        }

        // If only the acknowledgements are cut, the first segments arrive.
        let is_open = self.cut_on_way(link).is_none() && self.nodes[link.1.index()].is_up();
        if is_open && self.stalls[&link].is_unnoticed(self.now) {
            return false;
        }

        self.count_late(from, to);
        let (ahead, back) = (self.cut_on_way(link), self.cut_on_way((link.1, link.0)));
        for strike in ahead.into_iter().chain(back.filter(|_| back != ahead)) {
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

    fn resume(&mut self, link: Link) {
        if self.is_blocked(link) {
            if let Some(stall) = self.stalls.get_mut(&link) {
                stall.resumes = None;
            }
            return;
        }
        let Some(stall) = self.stalls.remove(&link) else { return };

        // Another process knows nothing of the connection, so its machine resets it.
        let ((from, to), is_to_node) = (self.machines(link), !self.common.is_voter(link.1));
        let is_reset = is_to_node && self.is_refusing(to)
            || self.nodes[link.1.index()].incarnation != stall.receiver;
        if is_reset || stall.is_closed(self.now) {
            self.drop_waiting(stall);
            if is_to_node && !self.common.cluster.contains(from) {
                self.submit(instance_of(from), Input::Refused(to));
            }
            return;
        }
        for (instance, bytes, message) in stall.waiting {
            if from == to {
                self.send_to_itself(instance, bytes, message);
            } else {
                self.transmit(instance, from, to, bytes, message, Duration::ZERO);
            }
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

    pub(super) fn hang_up(&mut self, instance: InstanceId, peer: NodeId) {
        for receiver in self.processes_on(peer) {
            self.close((self.end_of(instance), receiver));
        }
    }

    fn close(&mut self, link: Link) {
        if let Some(stall) = self.stalls.remove(&link) {
            self.drop_waiting(stall);
        }
    }

    pub(super) fn close_connections_of(&mut self, has_ended: impl Fn(InstanceId) -> bool) {
        for link @ (from, _) in Vec::from_iter(self.stalls.keys().copied()) {
            if has_ended(from) {
                self.close(link);
            }
        }
    }

    fn drop_waiting(&mut self, stall: Stall) {
        for (_, _, message) in stall.waiting {
            self.protocol.messages().discard(message);
        }
    }
}
