//! Client requests in a run: delivery, retries and answers.

use super::{Attempt, Occurrence, World, instance_of};
use crate::checking::service::outages::Fate;
use crate::interface::erased::{Input, Seen, Subject};
use crate::interface::problem::Span;
use crate::kernel::clients::Overdue;
use crate::kernel::nemesis::DrawId;
use crate::results::detail::{Detail, Lost};
use crate::results::trace::StepKind;
use crate::values::id::{ClientId, InstanceId, NodeId, OpId};
use crate::values::rng::Random as _;
use crate::values::time::{Duration, Time};

/// How long a client takes to turn to the node that it was pointed to. Above zero, so that two
/// nodes that point at each other cost time and not for ever.
const REDIRECT: Duration = Duration::from_millis(1);

impl World<'_> {
    #[inline(never)]
    pub(super) fn due(&mut self, client: ClientId) {
        self.note(InstanceId(client.0), 5, 0);
        if self.clients.is_down(client) {
            if let Some(next) = self.clients.skip_request(client, self.now) {
                self.later(next, Occurrence::Due { client });
            }
            return;
        }
        let is_absent = self.clients.is_absent(client, &self.up);
        if let Some(calls) = &mut self.clients.calls
            && let Some(next) = calls.attempt(client, self.now, is_absent)
        {
            if !self.clients.is_exhausted(next) {
                self.later(next, Occurrence::Due { client });
            }
            return;
        }
        if is_absent {
            let without_call = self.pause_without_call(client, None);
            if let Some(next) = self.clients.skip_turn(client, self.now, without_call) {
                self.later(next, Occurrence::Due { client });
            }
            return;
        }
        if self.clients.calls.is_some() && self.clients.drops_request(client) {
            let without_call = self.pause_without_call(client, None);
            if let Some(next) = self.clients.due_after_drop(client, self.now, without_call) {
                self.later(next, Occurrence::Due { client });
            }
            return;
        }
        let agent = self.clients.calls.as_ref().map(|calls| calls.agent(client));
        let Some((op, next)) = self.clients.ask(client, self.now) else { return };
        if let Some(agent) = agent {
            self.network.clients.hand_to(client, agent);
        }
        self.protocol.application().ask(client);
        if let Some(next) = next {
            self.later(next, Occurrence::Due { client });
        }
        self.note_request(op);
        if self.facts.span == Span::Requests {
            let ends = self.clients.load_ends_with(self.now).unwrap_or(Time::NEVER);
            self.measured_until = self.measured_until.min(ends);
        }
        self.request(op);
        // An open loop asks more in a surge; a closed one waits for its answers.
        if next.is_some() && !self.surges.is_empty() {
            self.surge(client);
        }
    }

    /// The pause of a client of a closed loop, if its next request needs no model call. `answer` is what its last
    /// request has just got.
    pub(super) fn pause_without_call(
        &mut self,
        client: ClientId,
        answer: Option<Fate>,
    ) -> Option<Duration> {
        if !self.clients.is_closed_loop() {
            return None;
        }
        let pause =
            self.protocol.application().pause_without_call(client, self.now, answer.is_some())?;
        // A request can fail in no time. Without a backoff, the client would repeat it forever at one instant.
        Some(if answer == Some(Fate::Failed) { pause.max(self.clients.backoff()) } else { pause })
    }

    /// Plans the next request of a client that has stopped waiting, if its loop is closed.
    #[inline]
    pub(super) fn continue_loop(&mut self, client: ClientId, answer: Option<Fate>) {
        if !self.clients.is_closed_loop() {
            return;
        }
        let without_call = self.pause_without_call(client, answer);
        if let Some(next) = self.clients.next_closed(client, self.now, without_call) {
            self.later(next, Occurrence::Due { client });
        }
    }

    /// Enters a new request into the books, and plans when its client gives up.
    fn note_request(&mut self, op: OpId) {
        self.ledger.asked();
        if self.clients.has_groups {
            let replicas = self.protocol.replica_group(op, self.common.cluster);
            // Only a write carries a value to its node.
            let is_write = self.protocol.application().request_payloads(op) > 0;
            self.clients.classify(op, replicas, is_write, self.network.clients.place(op.client));
        }
        // In an exploration any request may wait for any time.
        if let Some(patience) = self.clients.fail_after.filter(|_| self.exploration.is_none()) {
            self.after(patience, Occurrence::GiveUp { op });
        }
    }

    /// A client library reports an error. That takes a moment, so that a closed loop of errors lets time pass.
    pub(super) fn fail(&mut self, op: OpId) {
        if self.clients.fail_after.is_some() && self.exploration.is_none() {
            self.after(REDIRECT, Occurrence::GiveUp { op });
        }
    }

    #[inline(never)]
    pub(super) fn give_up(&mut self, op: OpId) {
        if !self.clients.give_up(op, self.now) {
            return;
        }
        self.note(InstanceId(op.client.0), 6, 1);
        self.step(StepKind::Lose, None, || Detail::Lost(Lost::GivenUp(op)));
        self.enter(instance_of(self.clients.node(op)), Seen::Abandoned { op });
        self.continue_loop(op.client, None);
    }

    /// Asks what a surge adds to one request.
    fn surge(&mut self, client: ClientId) {
        for at in 0..self.surges.len() {
            let (active, factor) = self.surges[at];
            for _ in 1..factor {
                let Some(op) = self.clients.ask_more(client, self.now) else { return };
                self.protocol.application().ask(client);
                self.nemesis.active_faults[active].record.changed += 1;
                self.note_request(op);
                self.request(op);
            }
        }
    }

    /// Brings an operation to the node where it stands.
    #[inline(never)]
    pub(super) fn request(&mut self, op: OpId) {
        if let Some(timeout) = self.clients.timeout()
            && let Some(attempt) = self.clients.attempts(op)
            && let Some(at) = self.now.checked_add(timeout)
        {
            self.queue.set_deadline(at, Attempt { op, attempt, timeouts: 1, cause: self.event });
        }
        let node = self.clients.node(op);
        if !self.repeats.is_empty() {
            self.repeat_request(node, op);
        }
        self.submit_request(node, op);
    }

    /// Sends a request to a node, or brings it there if its client is at the node.
    fn submit_request(&mut self, node: NodeId, op: OpId) {
        if !self.clients.are_remote() {
            if !self.nodes[node.index()].is_up() {
                self.refuse_request(node, op);
            }
            return self.bring(instance_of(node), op);
        }
        let client = self.common.cluster.node_of(op.client);
        // Checkers learn when it was sent: an answer is due even if the network loses the request,
        // but not from a node that a partition hides from the client.
        if self.network.stopped_by(client, node).is_none() {
            self.enter(instance_of(node), Seen::Requested { op, reached: false });
        }
        self.send_request(client, node, op);
    }

    /// Brings a request to a node.
    pub(super) fn bring(&mut self, instance: InstanceId, op: OpId) {
        let reached = self.nodes[instance.index()].is_up();
        if reached && self.notes_requests() {
            self.asked.insert(self.nodes[instance.index()].identity);
        }
        self.enter(instance, Seen::Requested { op, reached });
        self.show(StepKind::Request, instance, Subject::Request(op));
        self.submit(instance, Input::Request(op));
    }

    /// Brings a request once more, if a strike wants it twice.
    fn repeat_request(&mut self, node: NodeId, op: OpId) {
        let attempt = self.clients.attempts(op).unwrap_or(0);
        for at in 0..self.repeats.len() {
            let (active, probability) = self.repeats[at];
            let strike = self.nemesis.active_faults[active].strike;
            if self.nemesis.draw(strike, DrawId::Request(op, attempt)).chance(probability) {
                self.nemesis.active_faults[active].record.changed += 1;
                self.submit_request(node, op);
            }
        }
    }

    #[inline(never)]
    pub(super) fn lose_patience(&mut self, attempt: Attempt) {
        self.note(InstanceId(attempt.op.client.0), 6, 0);
        if self.backs_off(attempt) {
            let next = Attempt { timeouts: attempt.timeouts + 1, ..attempt };
            return self.queue.set_deadline(self.now + self.clients.patience(), next);
        }
        self.ledger.counts.retries += 1;
        self.clients.forget_refusals(attempt.op);
        self.clients.turn(attempt.op, None);
        self.request(attempt.op);
    }

    fn backs_off(&mut self, Attempt { op, attempt, timeouts, .. }: Attempt) -> bool {
        let Some(backoff) = self.backoffs.get_mut(op.client.0 as usize) else { return false };
        let request = Overdue { sequence: op.sequence, attempts: attempt, timeouts };
        let has_ended = self.clients.is_exhausted(self.now);
        self.exploration.is_none()
            && !backoff.repeats(request, self.clients.patience(), has_ended, self.now)
    }

    pub(super) fn redirect(&mut self, op: OpId, hint: NodeId) {
        self.turn(op, Some(hint));
    }

    /// A client asks the node that it was pointed to, or else the next, without waiting for its timeout.
    pub(super) fn turn(&mut self, op: OpId, hint: Option<NodeId>) {
        if self.clients.attempts(op).is_none() {
            return;
        }
        self.ledger.counts.retries += 1;
        self.clients.turn(op, hint);
        if let Some(attempt) = self.clients.attempts(op) {
            // On the network the way there takes time; nodes that point at each other cost some too
            // where it does not.
            let is_lost = attempt > self.setup.nodes;
            let at_once = self.clients.are_remote() && !is_lost;
            let pause = if at_once { Duration::ZERO } else { REDIRECT };
            self.after(pause, Occurrence::Redirected { op, attempt });
        }
    }

    pub(super) fn settle(&mut self, op: OpId, done: bool) {
        let answer = if !done {
            Fate::Failed
        } else if self.ledger.repeats.local_read == Some(self.event) {
            Fate::ReadLocally
        } else if self.ledger.repeats.includes(self.common.cluster.node_of(op.client), self.event) {
            Fate::Repeated
        } else {
            Fate::Answered
        };
        let Some(asked) = self.clients.settle(op, answer, self.now) else { return };
        self.service.answered(asked, self.now);
        if let Some(backoff) = self.backoffs.get_mut(op.client.0 as usize) {
            backoff.answered(op.sequence, asked, self.now);
        }
        if done {
            self.note_acknowledgement(op);
            self.complete_shape(op, asked);
        }
        let start = self.clients.measured_start(op.sequence as usize, asked);
        self.ledger.settled(self.now, op.client, start, answer);
        self.continue_loop(op.client, Some(answer));
    }

    /// Clients go away for good: they ask nothing more, and nobody takes their answers.
    pub(super) fn send_away(&mut self, active: usize, count: u32) {
        let mut draw =
            self.nemesis.draw(self.nemesis.active_faults[active].strike, DrawId::Targets);
        let mut clients: Vec<_> =
            self.clients.ids().filter(|id| !self.clients.is_gone(*id)).collect();
        draw.shuffle(&mut clients);
        clients.truncate(count as usize);
        self.nemesis.active_faults[active].record.changed = clients.len() as u64;
        for client in clients {
            for op in self.clients.send_away(client, self.now) {
                let node = self.clients.node(op);
                self.enter(instance_of(node), Seen::Abandoned { op });
            }
        }
    }

    /// Clients that asked more, or twice, do so no longer; says whether there were any.
    pub(super) fn end_surges(&mut self, active: usize) -> bool {
        let before = self.surges.len() + self.repeats.len();
        self.surges.retain(|(strike, _)| *strike != active);
        self.repeats.retain(|(strike, _)| *strike != active);
        before != self.surges.len() + self.repeats.len()
    }
}
