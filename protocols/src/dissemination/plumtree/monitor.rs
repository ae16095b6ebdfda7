//! Invariants of HyParView: bounded views, links that both ends know, and no silent neighbour.

use sim_core::checker::{Monitor, Violation};
use sim_core::id::{Incarnation, NodeId};
use sim_core::map::SortedMap;

use super::message::LinkNumber;
use super::{Config, Plumtree};
use crate::problem::place;

/// No view is larger than configured, and no node is in its own views or in both.
pub(crate) const VIEWS_BOUNDED: &str = "views_bounded";
/// Both ends of a link asked for it or accepted it: active views are symmetric.
pub(crate) const LINKS_MUTUAL: &str = "links_mutual";
/// A neighbour that misses more heartbeats than allowed is dropped.
pub(crate) const SILENT_DROPPED: &str = "silent_dropped";

/// The white-box checker of HyParView.
#[derive(Clone, Debug)]
pub struct Invariants {
    active: usize,
    passive: usize,
    missed: u32,
    /// The nodes that asked for or accepted each link.
    ends: SortedMap<LinkNumber, Vec<NodeId>>,
    /// By node: its active links when they were last found to be mutual.
    mutual: Vec<Vec<(LinkNumber, NodeId)>>,
    /// By node: its passive view at that time, or later. Most events change neither view.
    bounded: Vec<Vec<NodeId>>,
}

impl Invariants {
    pub(super) const fn new(config: &Config) -> Self {
        Self {
            active: config.active_view as usize,
            passive: config.passive_view as usize,
            missed: config.missed_heartbeats,
            ends: SortedMap::new(),
            mutual: Vec::new(),
            bounded: Vec::new(),
        }
    }

    fn unbounded(&self, node: NodeId, state: &Plumtree) -> Option<String> {
        let views = &state.views;
        let (active, passive) = (views.active.len(), views.passive.len());
        if active > self.active || passive > self.passive {
            return Some(format!(
                "{node} has {active} neighbours and {passive} other nodes in its views, but at most \
                 {} and {} are allowed",
                self.active, self.passive
            ));
        }
        let misplaced = views.passive.iter().find(|it| **it == node || views.is_neighbour(**it));
        let misplaced = misplaced.or(views.link(node).map(|link| &link.node))?;
        Some(format!("{node} has {misplaced} in a view in which it must not be"))
    }
}

impl Monitor<Plumtree> for Invariants {
    const INVARIANTS: &'static [&'static str] = &[VIEWS_BOUNDED, LINKS_MUTUAL, SILENT_DROPPED];

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &Plumtree) -> Option<Violation> {
        let violation = |property, witness| Some(Violation { property, witness });
        let links = state.views.active.iter().map(|link| (link.number, link.node));
        let is_known = links.clone().eq(place(&mut self.mutual, node.index()).iter().copied());
        if !is_known || *place(&mut self.bounded, node.index()) != state.views.passive {
            if let Some(witness) = self.unbounded(node, state) {
                return violation(VIEWS_BOUNDED, witness);
            }
            place(&mut self.bounded, node.index()).clone_from(&state.views.passive);
        }
        let asked = state.views.requests.iter().map(|request| request.number);
        let new = if is_known { &[] } else { &state.views.active[..] };
        for number in new.iter().map(|link| link.number).chain(asked) {
            let ends = self.ends.entry(number).or_default();
            if !ends.contains(&node) {
                ends.push(node);
            }
        }
        for link in &state.views.active {
            let other = link.node;
            if !is_known && !self.ends[&link.number].contains(&other) {
                let witness =
                    format!("{node} has {other} in its active view, but {other} never agreed");
                return violation(LINKS_MUTUAL, witness);
            }
            if link.missed > self.missed {
                let witness = format!(
                    "{node} has {other} in its active view after {} missed heartbeats; {} are allowed",
                    link.missed, self.missed
                );
                return violation(SILENT_DROPPED, witness);
            }
        }
        if !is_known {
            self.mutual[node.index()] = links.collect();
        }
        None
    }
}
