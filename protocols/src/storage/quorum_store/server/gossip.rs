//! Which nodes a server takes to be up: `Gossiper` and `FailureDetector` of Cassandra.
//!
//! Only heartbeats count, from whomever they come. So a killed node stays up for as long as a silent one, and one cut link
//! convicts nobody.

use sim_core::id::{NodeId, NodeSet};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::super::Context;
use super::super::signal::Signal;

pub(super) const INTERVAL: Duration = Duration::from_secs(1);

/// A node that was paused for longer convicts nobody for as long again: `MAX_LOCAL_PAUSE_IN_NANOS`.
const LOCAL_PAUSE: Duration = Duration::from_secs(5);

/// A node that has joined waits so long before it accepts clients: `waitToSettle`.
const SETTLING: Duration = Duration::from_secs(8);

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(super) struct Gossip {
    /// Each node's latest heartbeat: twice its clock in milliseconds, and one more if it accepts clients.
    beats: Vec<u64>,
    /// When each of them arrived.
    heard: Vec<Time>,
    pub(super) up: NodeSet,
    /// The clients that it tells when a node is up again.
    pub(super) clients: NodeSet,
    ready_at: Time,
    last_round: Time,
    lenient_until: Time,
}

impl Gossip {
    /// A run stands for a cluster that has long been running. After a restart, each peer has to answer first.
    pub(super) fn new(ctx: &Context<'_>) -> Self {
        let (now, cluster) = (ctx.elapsed(), ctx.cluster());
        let is_first_boot = now == Time::ZERO;
        Self {
            beats: vec![1; cluster.n as usize],
            heard: vec![now; cluster.n as usize],
            up: cluster.nodes().filter(|node| is_first_boot || *node == ctx.me()).collect(),
            clients: NodeSet::EMPTY,
            ready_at: if is_first_boot { now } else { now + SETTLING },
            last_round: now,
            lenient_until: now,
        }
    }

    pub(super) fn is_ready(&self, ctx: &Context<'_>) -> bool {
        ctx.elapsed() >= self.ready_at
    }

    pub(super) fn round(&mut self, ctx: &mut Context<'_>) {
        let (now, me) = (ctx.elapsed(), ctx.me());
        self.beats[me.index()] = now.as_nanos() / 1_000_000 * 2 + u64::from(self.is_ready(ctx));
        if now.since(std::mem::replace(&mut self.last_round, now)) > LOCAL_PAUSE {
            self.lenient_until = now + LOCAL_PAUSE;
        }

        let (conviction, mut live) = (ctx.config().conviction(), Vec::new());
        for node in ctx.cluster().others(me) {
            let is_silent =
                now >= self.lenient_until && now.since(self.heard[node.index()]) > conviction;
            if is_silent && self.up.remove(node) {
                ctx.announce(ProtocolEvent::Suspected { node });
            }

            if self.up.contains(node) {
                live.push(node);
            } else {
                // Its connection is closed, and the gossip that waits for it has it dialled every second.
                ctx.hang_up(node);
                Signal::Gossip(self.beats.clone()).send(node, ctx);
            }
        }

        if !live.is_empty() {
            let peer = live[ctx.random().below(live.len() as u64) as usize];
            Signal::Gossip(self.beats.clone()).send(peer, ctx);
        }
    }

    pub(super) fn on_gossip(&mut self, from: NodeId, beats: &[u64], ctx: &mut Context<'_>) {
        // The answer must not wait behind the last attempt to dial.
        if !self.up.contains(from) {
            ctx.hang_up(from);
        }
        self.merge(beats, None, ctx);
        Signal::GossipAnswer(self.beats.clone()).send(from, ctx);
    }

    /// A node that is down is up again only once it has `answered` itself.
    pub(super) fn merge(&mut self, beats: &[u64], answered: Option<NodeId>, ctx: &mut Context<'_>) {
        for (node, &beat) in ctx.cluster().nodes().zip(beats) {
            let was_serving = self.is_serving(node);
            if beat > self.beats[node.index()] {
                (self.beats[node.index()], self.heard[node.index()]) = (beat, ctx.elapsed());
            }
            if answered == Some(node) {
                self.up.insert(node);
            }

            if self.is_serving(node) && !was_serving {
                for client in self.clients.iter() {
                    Signal::Up(node).send(client, ctx);
                }
            }
        }
    }

    fn is_serving(&self, node: NodeId) -> bool {
        self.up.contains(node) && self.beats[node.index()] % 2 == 1
    }
}
