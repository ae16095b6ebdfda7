//! How a message gets to a peer in CometBFT: consensus/reactor.go and p2p/conn/connection.go.
//!
//! No event wakes the routine that sends proposals and votes: it looks for them after each sleep. What it finds waits in
//! the connection, whose first message starts the timer of the next flush. A replica also announces each step and each
//! vote that it gets. Those notes are not simulated, but they start that timer, so the two delays mostly overlap.

use sim_core::id::{NodeId, NodeSet};
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::config::MoreConfig;
use super::message::{Height, Message};
use super::{Context, Timer};
use crate::support::agenda::Agenda;

/// What the replica does at a later time.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) enum Due {
    /// The pause before this height is over.
    Start(Height),
    Dial(NodeId),
    /// It looks whether it can leave block sync.
    Switch,
}

#[derive(Clone, Debug, Hash)]
enum Task {
    Write(NodeId, Message),
    Flush(NodeId, Message),
    Replica(Due),
}

#[derive(Clone, Copy, Debug, Hash)]
struct Peer {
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
    agenda: Agenda<Timer, Task>,
}

impl Gossip {
    pub(super) fn next_task(&self) -> Option<String> {
        Some(match self.agenda.first()? {
            Task::Write(peer, _) => format!("Write({peer})"),
            Task::Flush(peer, _) => format!("Flush({peer})"),
            Task::Replica(due) => format!("{due:?}"),
        })
    }

    pub(super) fn new(settings: &MoreConfig, ctx: &Context<'_>) -> Option<Self> {
        settings.gossips().then(|| Self {
            throttle: settings.flush_throttle.unwrap_or_default(),
            sleep: settings.gossip_sleep.unwrap_or_default(),
            peers: vec![
                Peer { flush: Time::ZERO, look: Time::ZERO, in_round: Time::ZERO };
                ctx.cluster().n as usize
            ],
            strangers: NodeSet::EMPTY,
            agenda: Agenda::new(Timer::Pause),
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
        self.agenda.add(peer.look.since(now), Task::Write(to, message), ctx);
    }

    fn write(&mut self, to: NodeId, message: Message, ctx: &mut Context<'_>) {
        let wait = self.next_flush(to, ctx.elapsed()).since(ctx.elapsed());
        self.agenda.add(wait, Task::Flush(to, message), ctx);
    }

    pub(super) fn plan(&mut self, after: Duration, due: Due, ctx: &mut Context<'_>) {
        self.agenda.add(after, Task::Replica(due), ctx);
    }

    /// Moves the messages on that are due, up to the next task of the replica.
    pub(super) fn next_due(&mut self, ctx: &mut Context<'_>) -> Option<Due> {
        loop {
            match self.agenda.pop(ctx)? {
                Task::Write(to, message) => self.write(to, message, ctx),
                Task::Flush(to, message) => ctx.send(to, message),
                Task::Replica(due) => return Some(due),
            }
        }
    }
}
