//! What the gauges of all problems write alike: metrics, measurements and points of curves.

use sim_core::checker::End;
use sim_core::gauge::{Curve, CurvePoint, Measure, Metric};
use sim_core::history::{Entry, Event};
use sim_core::id::NodeSet;
use sim_core::meaning::{Better, Described};

/// A metric that is known at the end of every run.
pub(super) const fn amount(
    name: &'static str,
    better: Better,
    words: &'static str,
    summary: &'static str,
) -> Described {
    Described::new(Metric { name, summary, may_be_censored: false }, better, words)
}

/// A metric that may be watched in vain until the end of a run.
pub(super) const fn time(
    name: &'static str,
    better: Better,
    words: &'static str,
    summary: &'static str,
) -> Described {
    Described::new(Metric { name, summary, may_be_censored: true }, better, words)
}

/// Why neither way of a metric is better.
pub(super) const LOAD: Better = Better::Neither("the load sets it");

/// The value, if there is one.
pub(super) fn measure(value: Option<f64>) -> Measure {
    value.map_or(Measure::None, Measure::Value)
}

/// The median, the upper one of an even number of values; `None` if there is no value.
pub(super) fn median(mut values: Vec<f64>) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied()
}

/// A point that belongs to no node, from one measurement.
pub(super) const fn point(curve: &Curve, x: f64, y: f64) -> CurvePoint {
    CurvePoint { curve: curve.name, node: None, x, y, weight: 1 }
}

/// The nodes that have crashed. Metrics of what all nodes should come to know leave out those that stay down.
#[derive(Clone, Default)]
pub(super) struct Crashes {
    down: NodeSet,
}

impl Crashes {
    pub(super) fn observe<Q, I>(&mut self, entry: &Entry<Q, I>) {
        match entry.event {
            Event::Crashed => _ = self.down.insert(entry.node),
            Event::Booted => _ = self.down.remove(entry.node),
            _ => {}
        }
    }

    /// The nodes that are down at the end, and will not be back.
    pub(super) fn permanent(&self, end: &End) -> NodeSet {
        self.down.iter().filter(|node| !end.core.contains(*node)).collect()
    }
}

/// The traffic of problems whose cost grows with the cluster.
pub(super) const MESSAGES_PER_NODE: Described = amount(
    "msgs_per_node_ratio",
    Better::Less,
    "messages per node",
    "messages sent over the network, divided by the number of nodes",
);

/// The staleness of stores.
pub(super) const STALE_READS: Described = amount(
    "stale_reads_ratio",
    Better::Less,
    "stale reads",
    "share of the answered reads that were stale",
);
