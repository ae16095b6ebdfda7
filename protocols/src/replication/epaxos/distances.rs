//! Round trips to the other replicas, by which a thrifty coordinator chooses whom it asks.
//!
//! The authors' implementation orders its peers by measured latency too. Here a sample is the time from a `PreAccept`
//! to its answer, and the least sample counts, since queues and syncs only add to it.

use sim_core::id::{Cluster, NodeId};
use sim_core::map::SortedMap;
use sim_core::order::Order as _;
use sim_core::time::{Duration, Time};

use super::message::Instance;

/// What a coordinator has measured since its boot.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Distances {
    least: SortedMap<NodeId, Duration>,
    /// For each replica, the one question that is being timed.
    timed: SortedMap<NodeId, (Instance, Time)>,
}

impl Distances {
    /// The `count` nearest replicas, and all that are not measured yet: any of these may be nearer.
    pub(super) fn nearest(&self, count: usize, me: NodeId, cluster: Cluster) -> Vec<NodeId> {
        let (mut measured, unknown): (Vec<_>, Vec<_>) =
            cluster.others(me).partition(|peer| self.least.contains_key(peer));
        // Ties go to the next numbers, so that replicas at equal distances share the load.
        let turn = |peer: &NodeId| (peer.0 + cluster.n - me.0) % cluster.n;
        measured.order_by_key(|peer| (self.least.get(peer).copied(), turn(peer)));
        measured.truncate(count);
        measured.extend(unknown);
        measured
    }

    pub(super) fn asked(&mut self, peer: NodeId, instance: Instance, now: Time) {
        self.timed.entry(peer).or_insert((instance, now));
    }

    /// The answer to a repeated question is no sample (Karn's rule).
    pub(super) fn repeated(&mut self, instance: Instance) {
        self.timed.retain(|_, (timed, _)| *timed != instance);
    }

    pub(super) fn answered(&mut self, peer: NodeId, instance: Instance, now: Time) {
        let Some(&(timed, sent)) = self.timed.get(&peer) else { return };
        if instance == timed {
            let least = self.least.entry(peer).or_insert(Duration::LONGEST);
            *least = now.since(sent).min(*least);
        }
        // After an answer to a later question, the timed one was probably lost.
        if instance.number >= timed.number {
            self.timed.remove(&peer);
        }
    }
}
