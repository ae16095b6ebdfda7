//! What protocols report of their proposals and blocks, for the metrics of a benchmark.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::values::id::{Cluster, NodeId, NodeSet};
use crate::values::time::Time;

/// The proposals of the steady state.
#[derive(Clone, Debug)]
pub(crate) struct Batches {
    pub(crate) window: Range<Time>,
    pub(crate) all: u64,
    pub(crate) full: u64,
    /// The first and the highest block, each with its height and the time of its first commit.
    blocks: Option<[(u64, Time); 2]>,
    /// By the digest of their content: the time of their first proposal, and who has committed them.
    proposed: BTreeMap<u64, (Time, NodeSet)>,
    /// How many blocks most replicas have committed, and the sum of the milliseconds that this took.
    finalized: (u64, f64),
}

impl Batches {
    pub(crate) const NONE: Self = Self {
        window: Time::ZERO..Time::ZERO,
        all: 0,
        full: 0,
        blocks: None,
        proposed: BTreeMap::new(),
        finalized: (0, 0.0),
    };

    pub(crate) fn count_block(&mut self, height: u64, now: Time) {
        let [first, last] = self.blocks.get_or_insert([(height, now); 2]);
        if height > last.0 {
            *last = (height, now);
            if now < self.window.start {
                *first = *last;
            }
        }
    }

    /// Whether a block has been counted since the load has ended.
    pub(crate) fn is_idle(&self) -> bool {
        self.blocks.is_some_and(|[_, (_, at)]| at >= self.window.end)
    }

    pub(crate) fn count_proposal(&mut self, content: u64, now: Time) {
        if self.window.contains(&now) {
            self.proposed.entry(content).or_insert((now, NodeSet::EMPTY));
        }
    }

    /// The first commit would flatter a protocol whose leader learns it early, and the last would measure a straggler.
    pub(crate) fn count_commit(&mut self, content: u64, node: NodeId, cluster: Cluster, now: Time) {
        let Some((since, committers)) = self.proposed.get_mut(&content) else { return };
        committers.insert(node);
        if committers.len() > cluster.n / 2 {
            self.finalized.0 += 1;
            self.finalized.1 += now.since(*since).as_millis_f64();
            self.proposed.remove(&content);
        }
    }

    /// The mean time from a proposal to its commit, in milliseconds.
    pub(crate) fn finality(&self) -> Option<f64> {
        let (count, millis) = self.finalized;
        (count > 0).then(|| millis / count as f64)
    }

    /// The mean time from one block to the next, in milliseconds.
    pub(crate) fn block_interval(&self) -> Option<f64> {
        let [(first, from), (last, to)] = self.blocks?;
        (last > first).then(|| to.since(from).as_millis_f64() / (last - first) as f64)
    }
}
