//! Which replicas a coordinator asks: `ReplicaPlans`, the dynamic snitch and speculative retries of Cassandra.

use std::collections::{BTreeMap, VecDeque};

use sim_core::id::{NodeId, NodeSet};
use sim_core::order::Order as _;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use super::super::coordinator::Route;
use super::super::{Context, data_centre};
use crate::problem::register::Quorum;

/// The latest reads that stand for Cassandra's decaying histogram.
const SAMPLES: usize = 1_000;

#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct Routing {
    /// Since when each replica owes the answer to a read.
    awaited: BTreeMap<NodeId, Time>,
    latencies: VecDeque<Duration>,
    /// Their 99th percentile, after which a read asks one more replica.
    pub(super) speculation: Option<Duration>,
}

/// A write goes to all live replicas. One in each other data centre passes it on, so all there miss it if that is dead.
pub(super) fn of_write(mut live: Vec<NodeId>, ctx: &mut Context<'_>) -> Route {
    let (mut route, local) = (Route::default(), data_centre(ctx.me(), ctx));
    let mut reached = NodeSet::EMPTY;
    ctx.random().shuffle(&mut live);
    for node in live {
        if local.contains(node) {
            route.asked.insert(node);
        } else if !reached.contains(node) {
            route.forwarders.insert(node);
            reached.extend(data_centre(node, ctx).iter());
        }
    }
    route
}

impl Routing {
    /// A read asks only as many replicas as it needs, the nearest first. Returns them, and the one for a speculative retry.
    pub(super) fn of_read(
        &mut self,
        mut live: Vec<NodeId>,
        quorums: &[Quorum],
        ctx: &Context<'_>,
    ) -> (Route, Option<NodeId>) {
        let (me, settings) = (ctx.me(), ctx.config());
        let (rack, local) = (ctx.region(me), data_centre(me, ctx));
        live.sort_by_key(|node| {
            let has_timed_out = self
                .awaited
                .get(node)
                .is_some_and(|it| ctx.elapsed().since(*it) > settings.read_timeout());
            (has_timed_out, *node != me, !rack.contains(*node), !local.contains(*node))
        });

        let (mut route, mut spare) = (Route::default(), None);
        for quorum in quorums {
            let mut candidates = live.iter().copied().filter(|node| quorum.among.contains(*node));
            route.asked.extend(candidates.by_ref().take(quorum.size as usize));
            spare = candidates.next();
        }
        for node in route.asked.iter() {
            self.awaited.entry(node).or_insert(ctx.elapsed());
        }
        (route, spare.filter(|_| !settings.each_region))
    }

    pub(super) fn hear(&mut self, from: NodeId) {
        self.awaited.remove(&from);
    }

    /// A read that timed out counts too, so that many of them turn speculation off.
    pub(super) fn count_read(&mut self, latency: Duration) {
        if self.latencies.len() == SAMPLES {
            self.latencies.pop_front();
        }
        self.latencies.push_back(latency);
    }

    pub(super) fn revise(&mut self) {
        let mut sorted = Vec::from_iter(self.latencies.iter().copied());
        sorted.order();
        self.speculation = sorted.get(sorted.len() * 99 / 100).copied();
    }
}
