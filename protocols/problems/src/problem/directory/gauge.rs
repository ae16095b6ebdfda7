//! The convergence time of a directory.

use sim_core::checker::End;
use sim_core::gauge::{Gauge, Measure, Metric, Reading};
use sim_core::history::{Entry, Event};
use sim_core::id::{NodeId, NodeSet};
use sim_core::map::SortedMap;
use sim_core::meaning::Better::Less;
use sim_core::meaning::{Described, Meaning, meanings, metrics};
use sim_core::time::Time;

use super::super::measures::{Crashes, time};
use super::{EntryState, Key, Write};

const ALL: &[Described] = &[time(
    "directory_convergence_ms",
    Less,
    "convergence time",
    "time from the last write, or the end of the faults if later, until all nodes that are up at the end had \
     shown the newest version of each key",
)];

pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);

pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// The newest version of a key that a node has shown.
#[derive(Clone, Copy)]
struct Shown {
    version: u32,
    is_deleted: bool,
    since: Time,
}

/// Watches which versions the nodes show.
pub(super) struct Versions {
    shown: SortedMap<Key, SortedMap<NodeId, Shown>>,
    last_write: Option<Time>,
    crashes: Crashes,
}

impl Versions {
    pub(super) fn new() -> Self {
        Self { shown: SortedMap::new(), last_write: None, crashes: Crashes::default() }
    }

    /// When the last of these nodes caught up; `None` if one has not.
    fn caught_up(&self, nodes: &[NodeId]) -> Option<Time> {
        let mut last = Time::ZERO;
        for of_key in self.shown.values() {
            let shown = || nodes.iter().map(|node| of_key.get(node));
            let Some(newest) = shown().flatten().max_by_key(|shown| shown.version) else {
                continue;
            };
            for own in shown() {
                match own {
                    Some(own) if own.version == newest.version => last = last.max(own.since),
                    // To lack a key is as good as to know of its deletion.
                    _ if newest.is_deleted && own.is_none_or(|own| own.is_deleted) => {}
                    _ => return None,
                }
            }
        }
        Some(last)
    }
}

impl Gauge<Write, EntryState> for Versions {
    fn observe(&mut self, entry: &Entry<Write, EntryState>) {
        self.crashes.observe(entry);
        let Event::Indicated { answers, indication: EntryState::Shows { key, version, deleted } } =
            entry.event
        else {
            return;
        };
        let of_key = self.shown.entry(key).or_default();
        if of_key.get(&entry.node).is_none_or(|before| before.version < version) {
            of_key.insert(entry.node, Shown { version, is_deleted: deleted, since: entry.at });
        }
        if answers.is_some() {
            self.last_write = Some(entry.at);
        }
    }

    fn is_complete(&self, core: &NodeSet) -> bool {
        self.caught_up(&Vec::from_iter(core.iter())).is_some()
    }

    fn conclude(&mut self, end: &End) -> Reading {
        let gone = self.crashes.permanent(end);
        let nodes: Vec<NodeId> = end.cluster.nodes().filter(|node| !gone.contains(*node)).collect();
        let from = self.last_write.map(|last| end.gst.map_or(last, |gst| gst.max(last)));
        let convergence = match (from, self.caught_up(&nodes)) {
            (None, _) => Measure::None,
            (Some(from), Some(at)) => Measure::Value(at.since(from).as_millis_f64()),
            (Some(from), None) => Measure::Censored(end.at.since(from).as_millis_f64()),
        };
        Reading { measures: vec![convergence], points: Vec::new() }
    }
}
