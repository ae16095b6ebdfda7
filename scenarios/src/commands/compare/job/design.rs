//! A way for the user's code to ask agents: groups in turn, until one answer leads.
//!
//! One group is a single agent or a panel. Groups of one are a fallback, and the others a cascade.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;

use super::lineup::Lineup;
use crate::base::numbers::and;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Design {
    /// Each lists its agents in ascending order.
    pub(super) groups: Vec<Vec<usize>>,
    /// Whether the answers of better agents count for more.
    pub(super) is_weighted: bool,
}

impl Design {
    pub(super) fn new(mut groups: Vec<Vec<usize>>, is_weighted: bool) -> Self {
        groups.retain(|group| !group.is_empty());
        groups.iter_mut().for_each(|group| group.sort_unstable());
        Self { groups, is_weighted }
    }

    pub(super) fn agents(&self) -> impl Iterator<Item = usize> + Clone {
        self.groups.iter().flatten().copied()
    }

    /// Orders designs from the simplest.
    pub(super) fn complexity(&self) -> impl Ord + use<> {
        (self.agents().count(), self.is_weighted, self.groups.len())
    }

    pub(super) fn kind(&self) -> &'static str {
        match (self.groups.len(), self.groups[0].len()) {
            (1, 1) => "one agent",
            (1, _) => "panel",
            (_, 1) => "fallback",
            _ => "cascade",
        }
    }

    /// The value of `ask`.
    pub(super) fn ask(&self) -> Json {
        let nodes = |group: &Vec<usize>| Vec::from_iter(group.iter().map(|it| NodeId(*it as u32)));
        json!(Vec::from_iter(self.groups.iter().map(nodes)))
    }

    pub(super) fn names(&self, lineup: &Lineup) -> Vec<Vec<String>> {
        let names =
            |group: &Vec<usize>| group.iter().map(|it| lineup.name(NodeId(*it as u32))).collect();
        self.groups.iter().map(names).collect()
    }

    /// What a chart calls it: "mid + small → big".
    pub(super) fn label(&self, lineup: &Lineup) -> String {
        let groups = Vec::from_iter(self.names(lineup).iter().map(|names| names.join(" + ")));
        groups.join(" → ") + if self.is_weighted { ", weighted" } else { "" }
    }

    /// What the user's code does: "ask mid and small, and big only if they disagree".
    pub(super) fn in_words(&self, lineup: &Lineup) -> String {
        let groups = Vec::from_iter(self.names(lineup).iter().map(|names| and(names)));
        let (lead, mut words) = (self.groups[0].len(), format!("ask {}", groups[0]));
        for (place, group) in groups.iter().enumerate().skip(1) {
            words += &match (lead, place) {
                (1, _) => format!(", else {group}"),
                (_, 1) => format!("; unless they agree, also {group}"),
                _ => format!("; unless one answer then leads by {lead}, also {group}"),
            };
        }
        words + if self.is_weighted { "; weigh the answers" } else { "" }
    }
}
