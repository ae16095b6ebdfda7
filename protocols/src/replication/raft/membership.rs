//! Members of the cluster, and what a majority of them is (dissertation, chapter 4).

use std::fmt;

use sim_core::id::{Cluster, NodeId, NodeSet};

/// The most nodes among which members can change.
pub(crate) const MOST_NODES: u32 = 64;

/// The members as an entry of the log names them.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Members {
    /// Those who vote, a bit for each node.
    pub(super) voters: u64,
    /// During joint consensus, those who voted before; else nobody.
    pub(super) old: u64,
}

const fn bit(node: NodeId) -> u64 {
    if node.0 < MOST_NODES { 1 << node.0 } else { 0 }
}

impl Members {
    /// The first nodes, so many.
    pub const fn first(count: u32) -> Self {
        let voters = if count >= MOST_NODES { u64::MAX } else { (1 << count) - 1 };
        Self { voters, old: 0 }
    }

    /// Whether a node is a member, or will be one.
    pub const fn contains(self, node: NodeId) -> bool {
        self.voters & bit(node) != 0
    }

    /// Whether the old members still have their say.
    pub const fn is_joint(self) -> bool {
        self.old != 0
    }

    /// The same members with one more or one less.
    #[must_use]
    pub const fn with(self, node: NodeId, joins: bool) -> Self {
        let voters = if joins { self.voters | bit(node) } else { self.voters & !bit(node) };
        Self { voters, ..self }
    }

    /// These members, while those of `before` have their say too.
    #[must_use]
    pub(crate) const fn jointly_with(self, before: Self) -> Self {
        Self { voters: self.voters, old: before.voters }
    }

    /// These members alone.
    #[must_use]
    pub const fn alone(self) -> Self {
        Self { voters: self.voters, old: 0 }
    }

    /// Those who vote, and those who still have their say.
    pub(super) fn groups(self) -> [NodeSet; 2] {
        [self.voters, self.old]
            .map(|bits| (0..MOST_NODES).map(NodeId).filter(|node| bits & bit(*node) != 0).collect())
    }

    /// Whether anybody is left.
    pub const fn is_empty(self) -> bool {
        self.voters == 0
    }
}

impl fmt::Debug for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nodes =
            |bits: u64| (0..MOST_NODES).map(NodeId).filter(move |node| bits & bit(*node) != 0);
        f.debug_set().entries(nodes(self.voters)).finish()?;
        if self.is_joint() {
            f.write_str(" and ")?;
            f.debug_set().entries(nodes(self.old)).finish()?;
        }
        Ok(())
    }
}

/// Who votes and counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Voters {
    /// All nodes: nobody joined or left.
    All(Cluster),
    /// These.
    Some(Members),
}

impl Voters {
    /// Whether a node has a vote.
    pub(crate) const fn includes(self, node: NodeId) -> bool {
        match self {
            Self::All(cluster) => cluster.contains(node),
            Self::Some(members) => (members.voters | members.old) & bit(node) != 0,
        }
    }

    /// Whether the nodes for which this is so are a majority; during joint consensus, of both groups.
    pub(crate) fn agree(self, has: impl Fn(NodeId) -> bool) -> bool {
        match self {
            Self::All(cluster) => {
                cluster.nodes().filter(|node| has(*node)).count() >= cluster.majority() as usize
            }
            Self::Some(Members { voters, old }) => [voters, old].into_iter().all(|group| {
                let nodes = (0..MOST_NODES).map(NodeId).filter(|node| group & bit(*node) != 0);
                let agreeing = nodes.filter(|node| has(*node)).count() as u32;
                group == 0 || agreeing > group.count_ones() / 2
            }),
        }
    }
}

/// The members that a log names, and where.
#[derive(Clone, Debug, Hash, Default)]
pub(crate) struct History(Vec<(u64, Members)>);

impl History {
    /// The members from an index on; index 0 is before the first entry.
    pub(crate) fn enter(&mut self, index: u64, members: Members) {
        self.0.push((index, members));
    }

    /// The entries from `first` on are given up.
    pub(crate) fn cut(&mut self, first: u64) {
        while self.0.pop_if(|(index, _)| *index >= first.max(1)).is_some() {}
    }

    /// The latest members in the log, and where their entry is.
    pub(crate) fn latest(&self) -> Option<(u64, Members)> {
        self.0.last().copied()
    }

    /// The latest members whose entry is known to be committed, where everything up to `commit` is. A change
    /// is appended only after the one before it is committed, so all but the last one are, although a server
    /// that has restarted may not have heard so. Without `looks_ahead` that is left out.
    pub(crate) fn committed(&self, commit: u64, looks_ahead: bool) -> Option<(u64, Members)> {
        let heard = self.0.partition_point(|(index, _)| *index <= commit);
        let followed = if looks_ahead { self.0.len().saturating_sub(1) } else { 0 };
        self.0[..heard.max(followed)].last().copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn during_joint_consensus_both_groups_must_agree() {
        let four = Members::first(4);
        let joint = four.with(NodeId(4), true).with(NodeId(0), false).jointly_with(four);
        let agree =
            |members, nodes: &[u32]| Voters::Some(members).agree(|it| nodes.contains(&it.0));
        assert!(agree(four, &[0, 1, 2]) && !agree(four, &[2, 3, 4]));
        assert!(agree(joint, &[1, 2, 3]));
        assert!(!agree(joint, &[2, 3, 4]), "a majority of the new ones alone");
        assert!(!agree(joint, &[0, 1, 2]), "a majority of the old ones alone");
        assert!(agree(joint.alone(), &[2, 3, 4]));
        assert_eq!(format!("{joint:?}"), "{n1, n2, n3, n4} and {n0, n1, n2, n3}");
    }

    #[test]
    fn a_change_is_known_to_be_committed_once_another_one_follows_it() {
        let mut history = History::default();
        assert_eq!(history.committed(9, true), None);
        history.enter(0, Members::first(3));
        history.enter(5, Members::first(4));
        let committed = |history: &History, commit, looks_ahead| {
            history.committed(commit, looks_ahead).map(|(index, _)| index)
        };
        assert_eq!([4, 5].map(|commit| committed(&history, commit, true)), [Some(0), Some(5)]);
        history.enter(7, Members::first(5));
        assert_eq!([0, 7].map(|commit| committed(&history, commit, true)), [Some(5), Some(7)]);
        assert_eq!(committed(&history, 0, false), Some(0));
    }

    #[test]
    fn members_leave_with_their_entry() {
        let mut history = History::default();
        history.enter(0, Members::first(3));
        history.enter(5, Members::first(4));
        history.cut(5);
        assert_eq!(history.latest(), Some((0, Members::first(3))));
        history.cut(1);
        assert_eq!(history.latest(), Some((0, Members::first(3))), "they were there at the start");
    }
}
