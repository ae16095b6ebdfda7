//! Metrics of a reliable broadcast: who missed it, and what it cost.

use sim_core::checker::End;
use sim_core::gauge::{Gauge, Metric, Reading, Totals};
use sim_core::history::{Entry, Event};
use sim_core::id::{Cluster, NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::meaning::Better::Less;
use sim_core::meaning::{Described, Meaning, meanings, metrics};

use super::super::measures::{MESSAGES_PER_NODE, amount, measure};
use super::{Broadcast, Delivered};

const ALL: &[Described] = &[
    amount(
        "missed_ratio",
        Less,
        "nodes that missed a broadcast",
        "share of the correct nodes that are up at the end and did not deliver a broadcast, mean over the \
         broadcasts that one of them sent or delivered",
    ),
    MESSAGES_PER_NODE,
];

pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);
pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// Follows the deliveries of each broadcast.
pub(super) struct Reach {
    cluster: Cluster,
    /// By sender and operation: the nodes that delivered it.
    delivered: SortedMap<(NodeId, OpId), NodeSet>,
    down: NodeSet,
    corrupt: NodeSet,
    totals: Option<Totals>,
}

impl Reach {
    pub(super) fn new(cluster: Cluster) -> Self {
        let (down, corrupt) = (NodeSet::EMPTY, NodeSet::EMPTY);
        Self { cluster, delivered: SortedMap::new(), down, corrupt, totals: None }
    }

    fn missed(&self) -> Option<f64> {
        let is_counted =
            |node: &NodeId| !self.down.contains(*node) && !self.corrupt.contains(*node);
        let counted: NodeSet = self.cluster.nodes().filter(is_counted).collect();
        let (mut missed, mut due) = (0_u64, 0_u64);
        for ((sender, _), delivered) in self.delivered.iter() {
            let reached = delivered.iter().filter(|node| counted.contains(*node)).count() as u64;
            if reached > 0 || counted.contains(*sender) {
                due += u64::from(counted.len());
                missed += u64::from(counted.len()) - reached;
            }
        }
        (due > 0).then(|| missed as f64 / due as f64)
    }
}

impl Gauge<Broadcast, Delivered> for Reach {
    fn observe(&mut self, entry: &Entry<Broadcast, Delivered>) {
        match entry.event {
            Event::Requested { op, reached: true, .. } => {
                self.delivered.entry((entry.node, op)).or_default();
            }
            Event::Indicated { indication: Delivered { sender, instance, .. }, .. } => {
                self.delivered.entry((sender, instance)).or_default().insert(entry.node);
            }
            Event::Booted => _ = self.down.remove(entry.node),
            Event::Crashed => _ = self.down.insert(entry.node),
            Event::Corrupted => _ = self.corrupt.insert(entry.node),
            _ => {}
        }
    }

    fn record_totals(&mut self, totals: &Totals) {
        self.totals = Some(*totals);
    }

    fn conclude(&mut self, _end: &End) -> Reading {
        let measures = self.totals.map(|totals| [self.missed(), Some(totals.messages_per_node)]);
        Reading { measures: measures.unwrap_or_default().map(measure).into(), points: Vec::new() }
    }
}
