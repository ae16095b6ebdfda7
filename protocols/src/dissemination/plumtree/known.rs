//! The rumours that a node knows, in the order in which it learned them.

use sim_core::id::{NodeId, OpId};
use sim_core::map::SortedMap;

use super::message::Name;

/// Where a rumour came from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(super) struct Source {
    /// The node that sent it first; the node itself if a client told it.
    pub(super) from: NodeId,
    /// The hops of that copy.
    pub(super) hops: u32,
}

/// What a node knows.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct Known {
    sources: SortedMap<OpId, Source>,
    order: Vec<OpId>,
}

impl Known {
    /// The rumours that came from this node first.
    pub(super) fn told_by(&self, node: NodeId) -> impl Iterator<Item = OpId> + '_ {
        self.sources
            .iter()
            .filter(move |(_, source)| source.from == node)
            .map(|(rumour, _)| *rumour)
    }

    pub(super) fn len(&self) -> u32 {
        self.order.len() as u32
    }

    pub(super) fn source(&self, rumour: OpId) -> Option<Source> {
        self.sources.get(&rumour).copied()
    }

    /// Adds a rumour that was not known.
    pub(super) fn add(&mut self, rumour: OpId, source: Source) {
        self.sources.insert(rumour, source);
        self.order.push(rumour);
    }

    /// The name of a rumour, as it is sent to others.
    pub(super) fn name(&self, rumour: OpId) -> Option<Name> {
        let source = self.source(rumour)?;
        Some(Name { rumour, hops: source.hops.saturating_add(1) })
    }

    /// The names of all rumours but the first so many.
    pub(super) fn names_after(&self, count: u32) -> Vec<Name> {
        let later = self.order.get(count as usize..).unwrap_or_default();
        later.iter().filter_map(|rumour| self.name(*rumour)).collect()
    }

    /// The name of the rumour at this place.
    pub(super) fn name_at(&self, place: u64) -> Option<Name> {
        self.name(*self.order.get(place as usize)?)
    }
}
