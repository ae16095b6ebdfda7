//! PBFT's invariants, checked on the states of honest replicas, and the planted bugs.
//!
//! A replica shows what it reached since its last input, its milestones. The checker looks at these
//! and at two numbers, never at the log.

use sim_core::checker::{Monitor, Violation};
use sim_core::id::{Incarnation, NodeId};
use sim_core::protocol::Mutant;
use sim_core::rising::{RisingNumber, Scope};

use super::Pbft;
use super::message::{Fingerprint, Proposal, Sequence, View};
use super::replica::{Milestone, Replica};
use crate::problem::kv::LINEARIZABILITY;
use crate::problem::log::{AGREEMENT, DURABILITY};
use crate::problem::{place, rarely};
use crate::replication::machine::Machine;

/// Honest replicas hold prepared certificates for one digest only in a view and at a sequence
/// number (section 4.2).
pub(crate) const PREPARED_UNIQUENESS: &str = "prepared_uniqueness";
/// What was committed in a view is all that is prepared there in later views (section 4.4).
pub(crate) const COMMITTED_STAYS: &str = "committed_stays";
/// Honest replicas commit one digest only at a sequence number (section 4.5.1).
pub(crate) const COMMITTED_AGREEMENT: &str = "committed_agreement";
/// In one life, stable checkpoints only move up; and at a sequence number there is one stable
/// state (section 4.3).
pub(crate) const CHECKPOINT_STABILITY: &str = "checkpoint_stability";
/// What was executed is never below the stable checkpoint nor above the high watermark.
pub(crate) const WATERMARKS: &str = "watermarks";

/// The view that a replica is in or moves to.
pub(super) const VIEW: RisingNumber =
    RisingNumber { name: "view_rises", summary: "the view", scope: Scope::Life };
/// The last sequence number that a replica executed.
pub(super) const EXECUTED: RisingNumber = RisingNumber {
    name: "executed_rises",
    summary: "the last executed sequence number",
    scope: Scope::Life,
};

/// What an unsafe quorum breaks, depending on who sees it first.
const SPLIT: &[&str] = &[
    PREPARED_UNIQUENESS,
    COMMITTED_STAYS,
    COMMITTED_AGREEMENT,
    AGREEMENT,
    DURABILITY,
    LINEARIZABILITY,
];

/// What a certificate breaks that a new view does not honour.
const FORGOTTEN: &[&str] =
    &[COMMITTED_STAYS, COMMITTED_AGREEMENT, AGREEMENT, DURABILITY, LINEARIZABILITY];

/// The bugs that can be planted in PBFT.
pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant { id: "B01", summary: "2f votes make a quorum", breaks: SPLIT },
    Mutant {
        id: "B02",
        summary: "2f+1 votes make a quorum, even if n is more than 3f+1",
        breaks: SPLIT,
    },
    Mutant {
        id: "B03",
        summary: "a replica executes a prepared request without waiting for commits",
        breaks: FORGOTTEN,
    },
    Mutant {
        id: "B06",
        summary: "repeated votes of one replica are counted each time",
        breaks: SPLIT,
    },
    Mutant { id: "B07", summary: "a view change omits the prepared requests", breaks: FORGOTTEN },
    Mutant {
        id: "B08",
        summary: "backups accept a new view without verifying its proposals",
        breaks: FORGOTTEN,
    },
    Mutant {
        id: "B10",
        summary: "signatures of votes cover the digest, but not phase, view and sequence",
        breaks: SPLIT,
    },
    Mutant {
        id: "B11",
        summary: "a view change that a new view repeats counts each time",
        breaks: FORGOTTEN,
    },
];

/// Something that an honest replica first showed.
#[derive(Clone, Copy, Debug)]
struct Shown {
    view: View,
    digest: Fingerprint,
    node: NodeId,
}

/// What honest replicas showed at one sequence number.
#[derive(Clone, Debug, Default)]
struct Place {
    /// One for each view and digest; usually one in all.
    prepared: Vec<Shown>,
    /// The first commitment, and the one of the lowest view.
    committed: Option<Shown>,
    stable: Option<(Fingerprint, NodeId)>,
}

/// What a replica looked like when it was last seen.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
struct Seen {
    incarnation: Incarnation,
    low: Sequence,
}

/// The checker of [`Pbft`].
#[derive(Clone, Debug, Default)]
pub struct Invariants {
    places: Vec<Place>,
    seen: Vec<Seen>,
}

impl<M: Machine> Monitor<Pbft<M>> for Invariants {
    const INVARIANTS: &'static [&'static str] = &[
        PREPARED_UNIQUENESS,
        COMMITTED_STAYS,
        COMMITTED_AGREEMENT,
        CHECKPOINT_STABILITY,
        WATERMARKS,
    ];

    #[inline]
    fn has_seen(&self, node: NodeId, incarnation: Incarnation, state: &Pbft<M>) -> bool {
        let Pbft::Replica(replica) = state else { return true };
        let log = replica.log();
        replica.milestones().is_empty()
            && self.seen.get(node.index()) == Some(&Seen { incarnation, low: log.low() })
            && (log.low()..=log.high()).contains(&replica.executed())
    }

    fn observe(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        state: &Pbft<M>,
    ) -> Option<Violation> {
        let Pbft::Replica(replica) = state else { return None };
        let found = self.watermarks(node, incarnation, replica);
        self.pass(node, replica.milestones(), found)
    }
}

fn violation(property: &'static str, witness: String) -> Option<Violation> {
    Some(Violation { property, witness })
}

impl Invariants {
    fn place(&mut self, sequence: Sequence) -> &mut Place {
        place(&mut self.places, sequence as usize)
    }

    /// Keeps all milestones. Returns the first violation, which may have been found before.
    fn pass(
        &mut self,
        node: NodeId,
        milestones: &[Milestone],
        found: Option<Violation>,
    ) -> Option<Violation> {
        milestones.iter().fold(found, |found, milestone| {
            found.or(match *milestone {
                Milestone::Prepared(proposal) => self.prepared(node, proposal),
                Milestone::Committed(proposal) => self.committed(node, proposal),
                Milestone::Stable { sequence, digest } => self.stable(node, sequence, digest),
            })
        })
    }

    fn watermarks<M: Machine>(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        replica: &Replica<M>,
    ) -> Option<Violation> {
        let log = replica.log();
        let now = Seen { incarnation, low: log.low() };
        let before = std::mem::replace(place(&mut self.seen, node.index()), now);
        if before.incarnation == incarnation && log.low() < before.low {
            let witness = rarely(move || {
                format!(
                    "the stable checkpoint of {node} went back from {} to {}",
                    before.low, now.low
                )
            });
            return violation(CHECKPOINT_STABILITY, witness);
        }
        let executed = replica.executed();
        if executed < log.low() || executed > log.high() {
            let witness = rarely(move || {
                format!(
                    "{node} has executed {executed}, outside its watermarks {} to {}",
                    log.low(),
                    log.high()
                )
            });
            return violation(WATERMARKS, witness);
        }
        None
    }

    fn prepared(&mut self, node: NodeId, proposal: Proposal) -> Option<Violation> {
        let Proposal { view, sequence, digest } = proposal;
        let place = self.place(sequence);
        if place.prepared.iter().any(|shown| (shown.view, shown.digest) == (view, digest)) {
            return None;
        }
        let rival = place.prepared.iter().find(|shown| shown.view == view).copied();
        place.prepared.push(Shown { view, digest, node });
        if let Some(rival) = rival {
            let witness = format!(
                "{node} prepared {proposal}, but {} prepared digest {:04x} in that view",
                rival.node,
                rival.digest & 0xffff
            );
            return violation(PREPARED_UNIQUENESS, witness);
        }
        let committed = place.committed?;
        if committed.view < view && committed.digest != digest {
            let witness = format!(
                "{node} prepared {proposal}, but {} committed digest {:04x} in view {}",
                committed.node,
                committed.digest & 0xffff,
                committed.view
            );
            return violation(COMMITTED_STAYS, witness);
        }
        None
    }

    fn committed(&mut self, node: NodeId, proposal: Proposal) -> Option<Violation> {
        let Proposal { view, sequence, digest } = proposal;
        let place = self.place(sequence);
        let first = place.committed.get_or_insert(Shown { view, digest, node });
        if first.digest != digest {
            let witness = format!(
                "{node} committed {proposal}, but {} committed digest {:04x} in view {}",
                first.node,
                first.digest & 0xffff,
                first.view
            );
            return violation(COMMITTED_AGREEMENT, witness);
        }
        first.view = first.view.min(view);
        let rival =
            place.prepared.iter().find(|shown| shown.view > view && shown.digest != digest)?;
        let witness = format!(
            "{node} committed {proposal}, but {} had prepared digest {:04x} in view {}",
            rival.node,
            rival.digest & 0xffff,
            rival.view
        );
        violation(COMMITTED_STAYS, witness)
    }

    fn stable(
        &mut self,
        node: NodeId,
        sequence: Sequence,
        digest: Fingerprint,
    ) -> Option<Violation> {
        let (first, earlier) = *self.place(sequence).stable.get_or_insert((digest, node));
        let witness = || {
            format!(
                "the stable states of {node} and {earlier} after {sequence} differ: {digest:x} \
                 and {first:x}"
            )
        };
        if first == digest { None } else { violation(CHECKPOINT_STABILITY, witness()) }
    }
}
