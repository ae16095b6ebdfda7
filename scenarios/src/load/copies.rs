//! Which nodes have a write when it is acknowledged.
//!
//! Runs cannot answer this. A lag of a millisecond loses a write in few of them, and a cluster that never recovers has
//! no new leader that could lack one.

use std::collections::BTreeMap;

use serde_json::Value as Json;
use sim_core::id::NodeId;
use sim_core::setup::region_of;
use sim_core::target::Target;
use sim_core::time::Duration;

use crate::load::draft::sites::least_lag;
use crate::load::point::Point;

#[derive(Default)]
pub(crate) struct Copies {
    /// The nodes that keep the data.
    all: Vec<NodeId>,
    /// How many of them have one key. With virtual nodes, any such number of them share some key.
    per_key: usize,
    /// A write is acknowledged once it is on these nodes, and on so many others of any one group.
    certain: Vec<NodeId>,
    groups: Vec<(Vec<NodeId>, usize)>,
    /// The voting power of each node, if it is set. A write is then on nodes with more than two thirds of it.
    power: Vec<u64>,
    /// A majority of each of these has it too.
    regions: Vec<Vec<NodeId>>,
    /// The copies with which a primary still acknowledges writes once it has dropped the absent ones.
    fewest: usize,
    /// Whether these others are standbys that stay the same, and that no setting chooses.
    has_choice: bool,
    /// How far the remaining copies may be behind.
    pub(crate) lag: Duration,
}

fn number(value: &Json) -> Option<usize> {
    value.as_u64().map(|number| number as usize)
}

fn nodes(value: &Json) -> Vec<NodeId> {
    serde_json::from_value(value.clone()).unwrap_or_default()
}

pub(crate) fn leader(point: &Point) -> NodeId {
    NodeId(number(&point.resolved()["protocol"]["first_leader"]).unwrap_or(0) as u32)
}

impl Copies {
    pub(crate) fn of(point: &Point) -> Self {
        Self::with(point, &point.resolved()["protocol"])
    }

    /// The same under other settings of its protocol.
    pub(crate) fn with(point: &Point, protocol: &Json) -> Self {
        let (load, setup) = (serde_json::json!(point.simulation.load()), point.simulation.setup());
        let all = Vec::from_iter(
            setup.cluster().nodes().filter(|node| !nodes(&protocol["without_data"]).contains(node)),
        );
        let lag = serde_json::from_value(protocol["lag"].clone())
            .unwrap_or_else(|_| least_lag(&setup.network));
        let per_key = number(&protocol["copies"]).unwrap_or(usize::MAX).min(all.len());
        let mut copies = Self { all: all.clone(), per_key, lag, ..Self::default() };

        let levels = load["write_levels"].as_object().filter(|levels| !levels.is_empty());
        if point.simulation.facts().controller.is_some() {
            let primary = NodeId(number(&protocol["first_leader"]).unwrap_or(0) as u32);
            copies.wait_for_backups(primary, protocol);
        } else if let Some(levels) = levels {
            // On a ring of tokens, the zones of a region are one data centre.
            let mut regions: BTreeMap<&str, Vec<NodeId>> = BTreeMap::new();
            for (name, nodes) in &setup.network.regions {
                let name = if protocol["num_tokens"].is_null() { name } else { region_of(name) };
                regions.entry(name).or_default().extend(nodes);
            }
            let regions = Vec::from_iter(regions.into_values());
            for level in levels.keys() {
                copies.wait_for_level(level, &regions, protocol["each_region"] == true);
            }
        } else {
            let quorum =
                all.len().saturating_sub(point.simulation.contract().liveness.faulty as usize);
            let written = ["write_quorum", "accept_quorum"]
                .into_iter()
                .find_map(|key| number(&protocol[key]));
            copies.groups.push((all, written.unwrap_or(quorum)));
            copies.power =
                serde_json::from_value(protocol["voting_power"].clone()).unwrap_or_default();
        }
        copies
    }

    fn wait_for_level(&mut self, level: &str, regions: &[Vec<NodeId>], in_each_region: bool) {
        let everywhere = [self.all.clone()];
        let (among, level) = match level.strip_prefix("local-") {
            // No other group has to confirm it.
            Some(_) if in_each_region && regions.len() > 1 => {
                self.regions = regions.to_vec();
                return self.groups.push((self.all.clone(), 0));
            }
            Some(level) => (regions, level),
            None => (&everywhere[..], level),
        };
        for nodes in among {
            let replicas = self.replicas_among(nodes);
            let needed = match level {
                "all" => replicas,
                "quorum" => replicas / 2 + 1,
                _ => 1,
            };
            self.groups.push((nodes.clone(), needed));
        }
    }

    fn wait_for_backups(&mut self, primary: NodeId, protocol: &Json) {
        self.certain.push(primary);
        let least = number(&protocol["min_in_sync"]).unwrap_or(1);
        self.fewest = number(&protocol["acks"]).unwrap_or(0).max(least);
        let tag = |key: &str, node: &NodeId| number(&protocol[key][node.index()]).unwrap_or(1);
        let mut backups = Vec::from_iter(self.all.iter().copied().filter(|node| *node != primary));
        if protocol["acks"] == "in-sync" || protocol["promote"] == "quorum" {
            backups.retain(|node| {
                tag("sync_priority", node) > 0 && !nodes(&protocol["nosync"]).contains(node)
            });
        }
        let wanted =
            number(&protocol["acks"]).or(number(&protocol["max_in_sync"])).unwrap_or(usize::MAX);
        let mut needed = wanted.saturating_sub(1).min(backups.len());

        // The best-ranked backups are standbys for certain, and those that tie for the last place may be.
        if protocol["acks"] == "in-sync" && needed > 0 {
            let rank = |node: &NodeId| {
                std::cmp::Reverse((tag("priority", node) > 0, tag("sync_priority", node)))
            };
            backups.sort_by_key(rank);
            let last = rank(&backups[needed - 1]);
            self.certain.extend(backups.iter().filter(|node| rank(node) < last));
            backups.retain(|node| rank(node) == last);
            needed -= self.certain.len() - 1;
            self.has_choice = needed < backups.len();
        }
        self.groups.push((backups, needed));
    }

    /// The standbys with as many of these nodes as possible, and with as few; none if the system has no choice.
    pub(crate) fn extreme_standbys(&self, hit: &[NodeId]) -> Vec<Vec<NodeId>> {
        let (true, [(tied, needed)]) = (self.has_choice, &self.groups[..]) else {
            return Vec::new();
        };
        let mut choices = Vec::new();
        for is_hit in [true, false] {
            let mut standbys = tied.clone();
            standbys.sort_by_key(|node| hit.contains(node) != is_hit);
            standbys.truncate(*needed);
            standbys.extend(&self.certain[1..]);
            choices.push(standbys);
        }
        choices.dedup();
        choices
    }

    /// The replicas of one key are spread evenly.
    fn replicas_among(&self, nodes: &[NodeId]) -> usize {
        (nodes.len() * self.per_key / self.all.len()).max(1)
    }

    /// Whether these nodes can have all copies of some key.
    pub(crate) fn are_all_among(&self, lost: &Nodes) -> bool {
        lost.missing(&self.all, self.per_key) <= lost.drawn
    }

    /// Whether some key of a ring with several ranges can lack a quorum without these nodes.
    pub(crate) fn can_lack_quorum(&self, lost: &Nodes, read_quorum: usize) -> bool {
        let lacks = |nodes: &[NodeId], needed: usize| {
            let spare = self.replicas_among(nodes).saturating_sub(needed);
            lost.missing(nodes, spare + 1) <= lost.drawn
        };
        self.per_key < self.all.len()
            && (lacks(&self.all, read_quorum)
                || self.groups.iter().any(|(nodes, needed)| lacks(nodes, *needed)))
    }

    /// Whether a primary among these nodes goes on acknowledging writes while all other copies are `away`.
    pub(crate) fn goes_on_alone(&self, lost: &Nodes, away: &Nodes) -> bool {
        let others = Vec::from_iter(self.all.iter().copied().filter(|it| !lost.named.contains(it)));
        let alone = self.all.len() - others.len();
        self.certain.first().is_some_and(|primary| lost.may_include(*primary))
            && self.fewest <= alone
            && away.missing(&others, others.len()) <= away.drawn
    }

    /// Whether some write can be acknowledged while only these nodes have it.
    pub(crate) fn can_be_only_on(&self, lost: &Nodes) -> bool {
        if !self.power.is_empty() {
            return 3 * lost.most_of(&self.power) > 2 * self.power.iter().sum::<u64>();
        }
        let mut missing = lost.missing(&self.certain, self.certain.len());
        for region in &self.regions {
            missing += lost.missing(region, self.replicas_among(region) / 2 + 1);
        }
        self.groups
            .iter()
            .any(|(nodes, needed)| missing + lost.missing(nodes, *needed) <= lost.drawn)
    }
}

/// The nodes that some faults may take.
#[derive(Default)]
pub(crate) struct Nodes {
    named: Vec<NodeId>,
    /// So many more are drawn, and may be any.
    drawn: usize,
}

impl Nodes {
    pub(crate) fn of<'a>(point: &Point, targets: impl IntoIterator<Item = &'a Target>) -> Self {
        let regions = &point.simulation.setup().network.regions;
        let (named, drawn) = crate::systems::runs::resolve(point.simulation.as_ref(), targets);
        let mut lost = Self { named, drawn };

        // A ring spreads the copies of each key over the regions, so further nodes of one region have none of them.
        let copies = Copies::of(point);
        lost.named.sort();
        lost.named.dedup();
        for region in regions.values() {
            let mut shares = 0..(region.len() * copies.per_key).div_ceil(copies.all.len());
            lost.named.retain(|node| !region.contains(node) || shares.next().is_some());
        }
        lost
    }

    pub(crate) fn may_include(&self, node: NodeId) -> bool {
        self.missing(&[node], 1) <= self.drawn
    }

    /// The most that they can have of an amount that is given for each node.
    fn most_of(&self, amounts: &[u64]) -> u64 {
        let (mut sum, mut others) = (0, Vec::new());
        for (node, amount) in (0..).map(NodeId).zip(amounts) {
            if self.named.contains(&node) { sum += amount } else { others.push(*amount) }
        }
        others.sort_unstable();
        sum + others.iter().rev().take(self.drawn).sum::<u64>()
    }

    /// How many nodes must be drawn so that `needed` nodes of a group are lost.
    fn missing(&self, group: &[NodeId], needed: usize) -> usize {
        needed.saturating_sub(group.iter().filter(|node| self.named.contains(node)).count())
    }
}
