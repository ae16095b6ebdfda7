//! Convergence metrics: whether all nodes reflect the same updates.

use std::collections::BTreeMap;

use crate::results::outcome::Measure;
use crate::values::id::{Cluster, NodeId, NodeSet};
use crate::values::time::{Duration, Time};

/// Which updates the nodes' states reflected. Only the end of a run tells which nodes count.
#[derive(Clone)]
pub(super) struct Agreement {
    cluster: Cluster,
    /// Each change of the digest of a node's state, which is 0 at first.
    changes: Vec<(Time, NodeId, u64)>,
    /// When a client's update last changed a state, and where.
    pub(super) last_update: Option<(Time, NodeId)>,
    /// Bytes that told their receiver nothing new.
    pub(super) redundant: u64,
}

impl Agreement {
    pub(super) const fn new(cluster: Cluster) -> Self {
        Self { cluster, changes: Vec::new(), last_update: None, redundant: 0 }
    }

    pub(super) fn changed(&mut self, now: Time, node: NodeId, state: u64) {
        self.changes.push((now, node, state));
    }

    /// The time from the last update until the states were equal, and the whole time in which they were not,
    /// without the nodes that are `gone`.
    pub(super) fn times(&self, end: Time, gone: &NodeSet) -> [Measure; 2] {
        let Some((update, origin)) = self.last_update else { return [Measure::None; 2] };
        let mut states = vec![0; self.cluster.n as usize];
        let mut sharers = BTreeMap::from([(0, self.cluster.n - gone.len())]);
        let (mut apart, mut apart_since, mut together_since) = (Duration::ZERO, None, Time::ZERO);
        let mut last_change = None;
        for (at, node, state) in self.changes.iter().filter(|(_, node, _)| !gone.contains(*node)) {
            let before = std::mem::replace(&mut states[node.index()], *state);
            *sharers.entry(*state).or_default() += 1;
            if let Some(others @ 2..) = sharers.remove(&before) {
                sharers.insert(before, others - 1);
            }
            if sharers.len() > 1 {
                apart_since.get_or_insert(*at);
            } else if let Some(since) = apart_since.take() {
                (apart, together_since) = (apart + at.since(since), *at);
            }
            last_change = Some(*at);
        }
        if let Some(since) = apart_since {
            let open = [end.since(update), apart + end.since(since)];
            return open.map(|time| Measure::Censored(time.as_millis_f64()));
        }
        // An update that reached none of those who are left is lost, not converged.
        let is_lost = gone.contains(origin) && last_change < Some(update);
        let converged = together_since.max(update).since(update).as_millis_f64();
        [
            if is_lost { Measure::None } else { Measure::Value(converged) },
            Measure::Value(apart.as_millis_f64()),
        ]
    }
}
