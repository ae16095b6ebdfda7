//! Membership as the history shows it: which nodes are members, and what each believes of the
//! others; shared by checkers and metrics.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sim_core::history::{Entry, Event};
use sim_core::id::NodeId;
use sim_core::map::NodeMap;
use sim_core::time::Time;

use super::{Belief, Indication, Request, Status};

/// What is believed, and since when.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct HeldBelief {
    pub(super) belief: Belief,
    /// When the belief last turned from present to gone or back.
    pub(super) since: Time,
}

/// One node, as far as the history tells.
#[derive(Clone, Debug, Default)]
pub(super) struct NodeRecord {
    pub(super) is_up: bool,
    pub(super) is_corrupt: bool,
    /// Whether it is up and has joined, and the first incarnation of this membership.
    pub(super) joined: Option<u64>,
    /// When it last joined, left or went down.
    pub(super) since: Time,
    /// What it believes of the others.
    pub(super) beliefs: NodeMap<HeldBelief>,
    /// How many of them it sees as present.
    present: u32,
}

impl NodeRecord {
    pub(super) const fn is_member(&self) -> bool {
        self.joined.is_some() && !self.is_corrupt
    }

    /// How many members there are in its eyes: none, if it is no member itself.
    pub(super) fn count(&self) -> u32 {
        self.joined.map_or(0, |_| self.present + 1)
    }

    /// What it believes of a node is that this is present; and since when it does, or does not.
    pub(super) fn sees(&self, node: NodeId) -> (bool, Time) {
        self.understood(self.beliefs.get(&node))
    }

    /// What it believes of each of these nodes.
    pub(super) fn sees_each(
        &self,
        nodes: impl Iterator<Item = NodeId>,
    ) -> impl Iterator<Item = (NodeId, (bool, Time))> {
        nodes.map(|node| (node, self.sees(node)))
    }

    fn understood(&self, held: Option<&HeldBelief>) -> (bool, Time) {
        match held {
            Some(held) => (held.belief.is_present(), held.since.max(self.since)),
            None => (false, self.since),
        }
    }

    fn ends(&mut self, at: Time) {
        self.joined = None;
        self.since = at;
        self.beliefs.clear();
        self.present = 0;
    }

    /// Returns whether the member counts as present now and did not before, or the other way round.
    fn believes(&mut self, at: Time, member: NodeId, belief: Belief) -> bool {
        let is_present = belief.is_present();
        // Who was not known was not present.
        let unknown = HeldBelief { belief: belief.turned(Status::Left), since: at };
        let held = self.beliefs.get_or_insert_with(member, || unknown);
        let has_turned = held.belief.is_present() != is_present;
        match (has_turned, is_present) {
            (true, true) => self.present += 1,
            (true, false) => self.present -= 1,
            _ => {}
        }
        *held = HeldBelief { belief, since: if has_turned { at } else { held.since } };
        has_turned
    }
}

/// All nodes that were heard of.
#[derive(Clone, Debug, Default)]
pub(super) struct Standings {
    nodes: NodeMap<NodeRecord>,
    /// How many of them are correct members.
    members: usize,
}

impl Standings {
    /// Takes in an entry. Returns whether its node came to see another as present, or as gone.
    pub(super) fn observe(&mut self, entry: &Entry<Request, Indication>) -> bool {
        let (at, node) = (entry.at, self.nodes.get_or_insert_with(entry.node, Default::default));
        let was_member = node.is_member();
        let mut has_turned = false;
        match entry.event {
            Event::Booted => {
                node.ends(at);
                node.is_up = true;
            }
            Event::Crashed => {
                node.ends(at);
                node.is_up = false;
            }
            Event::Corrupted => node.is_corrupt = true,
            Event::Indicated { indication, .. } => match indication {
                Indication::Joined { incarnation, .. } => {
                    node.joined = Some(incarnation);
                    node.since = at;
                }
                Indication::Left => node.ends(at),
                Indication::Changed { member, belief } => {
                    has_turned = node.believes(at, member, belief);
                }
                Indication::Refuted { .. }
                | Indication::Unanswered { .. }
                | Indication::Counted(_) => {}
            },
            Event::Requested { .. } | Event::Abandoned { .. } => {}
        }
        match (was_member, node.is_member()) {
            (false, true) => self.members += 1,
            (true, false) => self.members -= 1,
            _ => {}
        }
        has_turned
    }

    pub(super) fn of(&self, node: NodeId) -> Option<&NodeRecord> {
        self.nodes.get(&node)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (NodeId, &NodeRecord)> + Clone {
        self.nodes.iter().map(|(node, standing)| (*node, standing))
    }

    /// How many nodes were heard of, up to the last.
    pub(super) fn count(&self) -> usize {
        self.nodes.last_key_value().map_or(0, |(node, _)| node.index() + 1)
    }

    /// How many correct members there are.
    pub(super) const fn members_count(&self) -> usize {
        self.members
    }

    /// The correct members, and how they stand.
    pub(super) fn members(&self) -> impl Iterator<Item = (NodeId, &NodeRecord)> + Clone {
        self.iter().filter(|(_, standing)| standing.is_member())
    }

    /// Whether it is wrong to call `node` dead under this incarnation: it is a member since one
    /// that is no later.
    pub(super) fn slanders(&self, node: NodeId, incarnation: u64) -> bool {
        let standing = self.of(node).filter(|standing| standing.is_member());
        standing.and_then(|standing| standing.joined).is_some_and(|first| first <= incarnation)
    }
}

/// The standings that several checkers look at. All are shown the same history, and the first that
/// sees an entry takes it in for all: among a thousand members there are a million beliefs.
#[derive(Clone, Debug, Default)]
pub(super) struct SharedStandings {
    /// With the number of entries that they have seen.
    standings: Arc<(Mutex<Standings>, AtomicU64)>,
    /// How many entries this checker has seen.
    seen: u64,
}

impl SharedStandings {
    #[inline]
    pub(super) fn observe(&mut self, entry: &Entry<Request, Indication>) {
        self.seen += 1;
        if self.standings.1.load(Relaxed) < self.seen {
            self.take_in(entry);
        }
    }

    #[inline(never)]
    fn take_in(&self, entry: &Entry<Request, Indication>) {
        self.open().observe(entry);
        self.standings.1.store(self.seen, Relaxed);
    }

    /// What `of` makes of the standings after all entries that this checker has seen.
    pub(super) fn with<T>(&self, of: impl FnOnce(&Standings) -> T) -> T {
        of(&self.open())
    }

    fn open(&self) -> MutexGuard<'_, Standings> {
        // A run that panicked has no use for them.
        self.standings.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
