//! Requests and answers between clients on the network and nodes.
//!
//! Where clients are no nodes of the protocol, the kernel carries what they say and hear, over the
//! links of their region: it takes a link's latency, and is lost, delayed and cut off like any other
//! message.

use super::flows::Written;
use super::link_faults::{self, Parcel};
use super::{World, instance_of};
use crate::interface::problem::Answer;
use crate::kernel::network::{Dropped, PacketInfo};
use crate::results::detail::{Cause, ClientMessageKind, Detail, Lost};
use crate::results::trace::StepKind;
use crate::values::id::{InstanceId, NodeId, OpId};
use crate::values::time::Duration;

/// The size of a request and of an answer on the wire, in bytes, without their payloads.
pub(super) const BYTES: u32 = 64;

/// The kind that link faults see: no kind of the protocol's, so that only a fault of all kinds applies.
pub(super) const KIND: usize = 64;

/// A request or an answer on the network.
#[derive(Clone, Copy)]
pub(super) struct ClientMessage {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    content: Content,
}

#[derive(Clone, Copy)]
enum Content {
    Request(OpId),
    /// The connection was refused or reset.
    Refusal(OpId),
    Answer {
        op: OpId,
        answer: Answer,
        /// The indication, as the application stores it.
        slot: u32,
        corrupt: bool,
    },
}

impl Content {
    const fn op(self) -> OpId {
        match self {
            Self::Request(op) | Self::Refusal(op) | Self::Answer { op, .. } => op,
        }
    }
}

impl ClientMessage {
    /// The receiver, the operation, and whether it is a request.
    pub(super) const fn summary(&self) -> (NodeId, OpId, bool) {
        (self.to, self.content.op(), matches!(self.content, Content::Request(_)))
    }
}

impl World<'_> {
    /// Sends a request from a client or a node to a node.
    pub(super) fn send_request(&mut self, from: NodeId, to: NodeId, op: OpId) {
        self.send_client_message(ClientMessage { from, to, content: Content::Request(op) });
    }

    /// Tells the client of an operation that a node refuses its connection.
    pub(super) fn send_refusal(&mut self, from: NodeId, op: OpId) {
        let to = self.common.cluster.node_of(op.client);
        self.send_client_message(ClientMessage { from, to, content: Content::Refusal(op) });
    }

    /// Sends an answer to the client that waits for it, or forwards the request to the leader that it
    /// names.
    pub(super) fn send_answer(
        &mut self,
        from: NodeId,
        op: OpId,
        answer: Answer,
        slot: u32,
        corrupt: bool,
    ) {
        match answer {
            // A node that knows no leader is silent: the client waits until its timeout.
            Answer::Elsewhere(None) => self.protocol.application().discard(slot),
            Answer::Elsewhere(Some(leader))
                if leader != from
                    && self.common.cluster.contains(leader)
                    && self.clients.forwards(op) =>
            {
                self.protocol.application().discard(slot);
                self.send_request(from, leader, op);
            }
            _ => {
                let to = self.common.cluster.node_of(op.client);
                let content = Content::Answer { op, answer, slot, corrupt };
                self.send_client_message(ClientMessage { from, to, content });
            }
        }
    }

    /// The size of a message, and how long it waits at its sender. Outside of benchmarks it costs nothing to send.
    fn size_and_wait(&mut self, message: ClientMessage) -> (u32, Duration) {
        let payloads = match message.content {
            _ if !self.is_benchmark => return (BYTES, Duration::ZERO),
            Content::Refusal(_) => return (BYTES, Duration::ZERO),
            Content::Request(op) => self.protocol.application().request_payloads(op),
            Content::Answer { slot, .. } => self.protocol.application().answer_payloads(slot),
        };
        let bytes = self.benchmark.size(BYTES, payloads);
        let wait = self.wait_for_interfaces(message.from, message.to, bytes);
        if !self.common.cluster.contains(message.from) {
            return (bytes, wait);
        }
        (bytes, self.emit(instance_of(message.from), bytes, Duration::ZERO).max(wait))
    }

    #[inline(never)]
    fn send_client_message(&mut self, message: ClientMessage) {
        let ClientMessage { from, to, .. } = message;
        self.ledger.counts.messages += 1;
        let (bytes, wait) = self.size_and_wait(message);
        self.ledger.counts.bytes += u64::from(bytes);
        if self.has_flows() {
            let (parcel, ready) = (self.parcel_of(message, self.event), self.now + wait);
            return self.write_to_flow(Written {
                parcel,
                bytes,
                ready,
                held: Duration::ZERO,
                rushed: None,
            });
        }
        if let Some(strike) = self.network.stopped_by(from, to) {
            return self.cut_off_client(strike, message);
        }
        if self.network.is_plain() {
            let fate = self.network.fate(from, to, self.now);
            let Some(delay) = fate.delay else {
                self.ledger.counts.lost += 1;
                return self.drop_client_message(message, Cause::Loss);
            };
            if let Some(copy) = fate.copy {
                let letter = self.copy_client_message(message);
                let letter = self.letters.put(letter);
                self.dispatch_letter(
                    self.now.checked_add(wait.saturating_add(copy)),
                    self.event,
                    letter,
                );
            }
            let (letter, delay) = (self.letters.put(message), wait.saturating_add(delay));
            return self.dispatch_letter(self.now.checked_add(delay), self.event, letter);
        }
        self.pass_client_message(message, self.event, bytes, wait);
    }

    /// Sends a message of the event `sent` out into link faults.
    #[inline]
    pub(super) fn pass_client_message(
        &mut self,
        message: ClientMessage,
        sent: u64,
        bytes: u32,
        wait: Duration,
    ) {
        let ClientMessage { from, to, .. } = message;
        let packet = PacketInfo { from, to, kind: KIND, bytes, now: self.now };
        let delivery = self.network.pass_after(&packet, wait);
        for strike in &delivery.strikes {
            self.nemesis.active_faults[*strike].record.changed += 1;
        }
        let counts = &mut self.ledger.counts;
        if let Some(why) = delivery.dropped {
            let (count, why) = match why {
                Dropped::Lost => (&mut counts.lost, Cause::Loss),
                Dropped::Overflowed => (&mut counts.overflowed, Cause::Overflow),
                Dropped::Damaged => {
                    counts.corrupted += 1;
                    (&mut counts.rejected, Cause::Checksum)
                }
            };
            *count += 1;
            return self.drop_client_message(message, why);
        }
        if delivery.damage.is_some() {
            // Nobody knows what a damaged request would ask for.
            counts.corrupted += 1;
            counts.rejected += 1;
            return self.drop_client_message(message, Cause::Unreadable);
        }
        counts.delayed += u64::from(delivery.delayed);
        counts.reordered += u64::from(delivery.reordered);
        counts.clogged += u64::from(delivery.clog.is_some());
        for &delay in &delivery.copies {
            let copy = self.copy_client_message(message);
            let parcel = self.parcel_of(copy, sent);
            self.carry(parcel, wait.saturating_add(delay), &delivery);
        }
        let parcel = self.parcel_of(message, sent);
        self.carry(parcel, wait.saturating_add(delivery.delay), &delivery);
    }

    fn copy_client_message(&mut self, message: ClientMessage) -> ClientMessage {
        self.ledger.counts.duplicated += 1;
        let content = match message.content {
            Content::Answer { op, answer, slot, corrupt } => {
                let slot = self.protocol.application().copy(slot);
                Content::Answer { op, answer, slot, corrupt }
            }
            other @ (Content::Request(_) | Content::Refusal(_)) => other,
        };
        ClientMessage { content, ..message }
    }

    fn parcel_of(&mut self, message: ClientMessage, sent: u64) -> Parcel {
        let content = link_faults::Content::Letter(self.letters.put(message));
        Parcel { from: message.from, to: message.to, content, sent }
    }

    /// Drops what would arrive past the horizon.
    pub(super) fn forget_letter(&mut self, letter: u32) {
        if let Content::Answer { slot, .. } = self.letters.take(letter).content {
            self.protocol.application().discard(slot);
        }
    }

    /// Drops a request or an answer.
    pub(super) fn drop_client_message(&mut self, message: ClientMessage, why: Cause) {
        let (kind, op) = match message.content {
            Content::Request(op) => (ClientMessageKind::Request, op),
            Content::Refusal(op) => (ClientMessageKind::Refusal, op),
            Content::Answer { op, slot, .. } => {
                self.protocol.application().discard(slot);
                (ClientMessageKind::Answer, op)
            }
        };
        let ClientMessage { from, to, .. } = message;
        self.step(StepKind::Lose, None, || Detail::Lost(Lost::OfClient(kind, op, [from, to], why)));
    }

    fn cut_off_client(&mut self, strike: usize, message: ClientMessage) {
        self.ledger.counts.cut += 1;
        self.nemesis.active_faults[strike].record.changed += 1;
        self.drop_client_message(message, Cause::Cut);
    }

    /// A request reaches its node, or an answer its client.
    #[inline(never)]
    pub(super) fn carried(&mut self, letter: u32) {
        let message = self.letters.take(letter);
        let ClientMessage { from, to, content } = message;
        self.note(InstanceId(to.0), 10, u64::from(content.op().sequence & 0xffff));
        if let Some(strike) = self.network.stopped_on_arrival(from, to) {
            return self.cut_off_client(strike, message);
        }
        match content {
            Content::Request(op) => {
                let instance = instance_of(to);
                if self.nodes[instance.index()].is_up() {
                    self.ledger.counts.delivered += 1;
                } else {
                    self.ledger.counts.down += 1;
                    // A node that has forwarded a request does not pass the refusal on.
                    if !self.common.cluster.contains(from) {
                        self.refuse_request(to, op);
                    }
                }
                // What a client that went away had asked for, nobody waits for.
                if !self.clients.is_gone(op.client) {
                    self.bring(instance, op);
                }
            }
            Content::Refusal(op) => {
                self.ledger.counts.delivered += 1;
                self.hear_refusal(from, op);
            }
            Content::Answer { op, answer, slot, corrupt } => {
                self.ledger.counts.delivered += 1;
                if self.clients.attempts(op).is_none() {
                    return self.protocol.application().discard(slot);
                }
                self.protocol.application().hear(op, slot, corrupt);
                match answer {
                    Answer::Done | Answer::Refused => {
                        self.clients.remember(op.client, from);
                        self.ledger.repeats.arrived(to, self.cause);
                        self.settle(op, answer == Answer::Done && !corrupt);
                    }
                    Answer::Elsewhere(Some(leader)) if self.clients.wanders() => {
                        self.redirect(op, leader);
                    }
                    Answer::Elsewhere(_) => {}
                }
            }
        }
    }
}
