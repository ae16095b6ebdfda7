//! What a recovery does with an instance whose coordinator is silent.
//!
//! A majority promises a higher ballot and tells what it knows. If a proposal was accepted, that of the
//! highest ballot is proposed again, as in Paxos. Otherwise the coordinator may have committed its proposal
//! on the fast path, with replicas that are silent too. Enough others would have agreed to it then, and
//! none of them would know an interfering command that it does not depend on. So these are looked for
//! before the proposal is accepted ("validation"), and what rules out the fast path voids the instance.

use sim_core::id::{NodeId, NodeSet};
use sim_core::map::{SortedMap, SortedSet};

use super::message::{Conflict, Evidence, Instance, Proposal};
use super::quorums::Quorums;

/// How far a recovery is.
#[derive(Clone, Debug, Hash)]
pub struct Recovery {
    pub(super) promises: SortedMap<NodeId, Evidence>,
    pub(super) validation: Option<Box<Validation>>,
}

/// The validation of a proposal that may have been committed on the fast path.
#[derive(Clone, Debug, Hash)]
pub(super) struct Validation {
    pub(super) proposal: Proposal,
    /// How many of the quorum agreed to it.
    pub(super) support: u32,
    /// Who is asked.
    pub(super) quorum: NodeSet,
    /// Who answered.
    pub(super) answers: NodeSet,
    /// Commands of which only one outcome allows the fast path of this one.
    pub(super) conflicts: SortedSet<Instance>,
    /// Whether one of them is committed, and rules it out.
    pub(super) is_refuted: bool,
    /// Whether the recovery waits for the others.
    pub(super) waits: bool,
}

/// What the outcome of a conflicting command means for the fast path of the one that is recovered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Fate {
    /// It is not known yet.
    Open,
    /// It allows it.
    Allows,
    /// It rules it out.
    Refutes,
}

/// The next step of a recovery.
#[derive(PartialEq, Eq, Debug)]
pub(super) enum Step {
    /// Wait for messages.
    Listen,
    /// Have a proposal accepted.
    Propose(Proposal),
    /// Have nothing accepted.
    Void,
    /// Look for commands that rule out the fast path of this proposal, which so many agreed to.
    Validate(Proposal, u32),
    /// Wait for conflicting commands, and tell the other recoveries.
    Hold,
}

impl Recovery {
    /// A recovery that begins with the promise of its own replica.
    pub(super) fn new(me: NodeId, evidence: Evidence) -> Self {
        Self { promises: SortedMap::from([(me, evidence)]), validation: None }
    }

    /// The next step. `fate` tells what the outcome of a conflicting command means.
    pub(super) fn next(
        &self,
        instance: Instance,
        quorums: Quorums,
        fate: impl Fn(Instance) -> Fate,
    ) -> Step {
        let Quorums { majority, absent, .. } = quorums;
        if (self.promises.len() as u32) < majority {
            return Step::Listen;
        }
        let accepted = self.promises.values().filter_map(|evidence| match evidence {
            Evidence::Accepted { ballot, proposal } => Some((*ballot, proposal)),
            _ => None,
        });
        if let Some((_, proposal)) = accepted.max_by_key(|(ballot, _)| *ballot) {
            return Step::Propose(proposal.clone());
        }
        // The coordinator itself has committed nothing, and cannot any more in its own ballot.
        if self.promises.contains_key(&instance.replica) {
            return Step::Void;
        }
        let Some(validation) = &self.validation else {
            let agreed = self.promises.values().filter_map(|evidence| match evidence {
                Evidence::Unchanged(proposal) => Some(proposal),
                _ => None,
            });
            let support = agreed.clone().count() as u32;
            // Of a fast quorum, at most `absent` replicas are missing here.
            let is_possible = support + absent >= self.promises.len() as u32;
            let proposal = agreed.into_iter().next().filter(|_| is_possible);
            return proposal.map_or(Step::Void, |it| Step::Validate(it.clone(), support));
        };
        validation.next(absent, fate)
    }
}

impl Validation {
    /// Asks these replicas, of which so many agreed to the proposal.
    pub(super) const fn new(proposal: Proposal, support: u32, quorum: NodeSet) -> Self {
        Self {
            proposal,
            support,
            quorum,
            answers: NodeSet::EMPTY,
            conflicts: SortedSet::new(),
            is_refuted: false,
            waits: false,
        }
    }

    /// A replica tells the conflicting commands that it knows.
    pub(super) fn hear(&mut self, from: NodeId, conflicts: &[Conflict]) {
        self.answers.insert(from);
        self.is_refuted |= conflicts.iter().any(|conflict| conflict.is_committed);
        self.conflicts.extend(conflicts.iter().map(|conflict| conflict.instance));
    }

    fn next(&self, absent: u32, fate: impl Fn(Instance) -> Fate) -> Step {
        if self.answers != self.quorum {
            return Step::Listen;
        }
        // With so little support, all replicas that are not in this quorum would be in the fast one. But
        // the coordinator of a conflicting command did not agree to the proposal.
        let is_tight = self.support + absent == self.quorum.len();
        let is_outside = |conflict: &Instance| !self.quorum.contains(conflict.replica);
        if self.is_refuted || is_tight && self.conflicts.iter().any(is_outside) {
            return Step::Void;
        }
        let fates: Vec<Fate> = self.conflicts.iter().map(|conflict| fate(*conflict)).collect();
        if fates.contains(&Fate::Refutes) {
            Step::Void
        } else if !fates.contains(&Fate::Open) {
            Step::Propose(self.proposal.clone())
        } else if self.waits {
            Step::Listen
        } else {
            Step::Hold
        }
    }
}
