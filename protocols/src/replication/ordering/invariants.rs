//! The invariants of every protocol that orders blocks.

use sim_core::checker::Violation;
use sim_core::id::NodeId;
use sim_core::map::SortedMap;

use crate::replication::pbft::message::Fingerprint;

/// A certificate that a quorum makes: there is one block of it in a view and at a height.
pub const CERTIFICATE_UNIQUENESS: &str = "certificate_uniqueness";
/// Honest replicas commit one block only at a height.
pub(crate) const COMMITTED_AGREEMENT: &str = "committed_agreement";

/// What a replica reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Milestone {
    /// It knows that a quorum voted for a block.
    Certified {
        /// The view or round of the votes.
        view: u64,
        /// What tells apart several blocks of one view that need votes: the height, or the leader;
        /// else 0.
        height: u64,
        /// The block.
        block: Fingerprint,
    },
    /// It committed a block.
    Committed {
        /// The number of blocks up to this one.
        height: u64,
        /// The block.
        block: Fingerprint,
    },
}

/// The monitor of both invariants.
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    certified: SortedMap<(u64, u64), (Fingerprint, NodeId)>,
    committed: SortedMap<u64, (Fingerprint, NodeId)>,
}

impl Invariants {
    /// The names of the invariants.
    pub const NAMES: &'static [&'static str] = &[CERTIFICATE_UNIQUENESS, COMMITTED_AGREEMENT];

    /// Checks what a node reached since it was last seen.
    pub fn check(&mut self, node: NodeId, milestones: &[Milestone]) -> Option<Violation> {
        milestones.iter().find_map(|milestone| {
            let (property, first, block, (place, number)) = match *milestone {
                Milestone::Certified { view, height, block } => {
                    let first = self.certified.entry((view, height)).or_insert((block, node));
                    (CERTIFICATE_UNIQUENESS, *first, block, ("in view", view))
                }
                Milestone::Committed { height, block } => {
                    let first = self.committed.entry(height).or_insert((block, node));
                    (COMMITTED_AGREEMENT, *first, block, ("at height", height))
                }
            };
            let (known, other) = first;
            let verb =
                if property == COMMITTED_AGREEMENT { "committed" } else { "has a quorum for" };
            let witness =
                || format!("{node} {verb} one block {place} {number}, but {other} {verb} another");
            (known != block).then(|| Violation { property, witness: witness() })
        })
    }
}
