//! How a message gets to a peer in CometBFT: consensus/reactor.go and p2p/conn/connection.go.
//!
//! No event wakes the routine that sends proposals and votes: it looks for them after each sleep. What it finds waits in
//! the connection, whose first message starts the timer of the next flush. A replica also announces each step and each
//! vote that it gets. Those notes are not simulated, but they start that timer, so the two delays mostly overlap.

use std::collections::VecDeque;

use sim_core::id::{NodeId, NodeSet};
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::Config;
use super::message::{Height, Message};
use super::{Context, Timer};

/// Messages that wait for one timer, each with its time, the earliest first.
#[derive(Clone, Debug, Hash, Default)]
struct Waiting(VecDeque<(Time, Message)>);

impl Waiting {
    fn push(&mut self, due: Time, message: Message, timer: Timer, ctx: &mut Context<'_>) {
        if self.0.is_empty() {
            ctx.set_timer(timer, due.since(ctx.elapsed()));
        }
        self.0.push_back((due, message));
    }

    /// Takes the messages for which the timer has fired, and sets it for the others.
    fn take_due(&mut self, timer: Timer, ctx: &mut Context<'_>) -> Vec<Message> {
        // A clock that drifts can show a little less than the time of its timer.
        let now = self.0.front().map_or(ctx.elapsed(), |(due, _)| ctx.elapsed().max(*due));
        let count = self.0.partition_point(|(due, _)| *due <= now);
        let messages = self.0.drain(..count).map(|(_, message)| message).collect();

        if let Some((due, _)) = self.0.front() {
            ctx.set_timer(timer, due.since(ctx.elapsed()));
        }
        messages
    }
}

#[derive(Clone, Debug, Hash, Default)]
struct Peer {
    /// What its routine has not seen yet, and what waits in its connection.
    unwritten: Waiting,
    unflushed: Waiting,
    flush: Time,
    /// When its routine wakes.
    look: Time,
    /// When it is known to be in the same round, if it entered that together with this replica.
    in_round: Time,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Gossip {
    throttle: Duration,
    sleep: Duration,
    peers: Vec<Peer>,
    /// The peers to which it has had no connection since its restart.
    pub(super) strangers: NodeSet,
    /// The height before which the replica last began a pause.
    pub(super) paused_before: Height,
}

impl Gossip {
    pub(super) fn new(settings: &Config, ctx: &Context<'_>) -> Option<Self> {
        settings.gossips().then(|| Self {
            throttle: settings.flush_throttle.unwrap_or_default(),
            sleep: settings.gossip_sleep.unwrap_or_default(),
            peers: vec![Peer::default(); ctx.cluster().n as usize],
            strangers: NodeSet::EMPTY,
            paused_before: 0,
        })
    }

    fn next_flush(&mut self, peer: NodeId, now: Time) -> Time {
        let flush = &mut self.peers[peer.index()].flush;
        if *flush <= now {
            *flush = now + self.throttle;
        }
        *flush
    }

    /// Announces a step or a vote. A peer gets nothing of a new round before its own note of that round has arrived.
    pub(super) fn note(&mut self, is_new_round: bool, ctx: &Context<'_>) {
        for peer in ctx.cluster().others(ctx.me()) {
            let flush = self.next_flush(peer, ctx.elapsed());
            if is_new_round {
                self.peers[peer.index()].in_round = flush;
            }
        }
    }

    pub(super) fn send(&mut self, to: NodeId, message: Message, ctx: &mut Context<'_>) {
        if self.strangers.contains(to) {
            return;
        }
        if matches!(message, Message::Request(_) | Message::Status { .. }) {
            return self.write(to, message, ctx);
        }

        let (now, peer) = (ctx.elapsed(), &mut self.peers[to.index()]);
        let earliest = now.max(peer.in_round);
        if peer.look <= earliest {
            peer.look =
                earliest + Duration::from_nanos(ctx.random().below(self.sleep.as_nanos().max(1)));
        }
        peer.unwritten.push(peer.look, message, Timer::Write(to), ctx);
    }

    fn write(&mut self, to: NodeId, message: Message, ctx: &mut Context<'_>) {
        let due = self.next_flush(to, ctx.elapsed());
        self.peers[to.index()].unflushed.push(due, message, Timer::Flush(to), ctx);
    }

    pub(super) fn on_write(&mut self, to: NodeId, ctx: &mut Context<'_>) {
        for message in self.peers[to.index()].unwritten.take_due(Timer::Write(to), ctx) {
            self.write(to, message, ctx);
        }
    }

    pub(super) fn on_flush(&mut self, to: NodeId, ctx: &mut Context<'_>) {
        for message in self.peers[to.index()].unflushed.take_due(Timer::Flush(to), ctx) {
            ctx.send(to, message);
        }
    }
}
