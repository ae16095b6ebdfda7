//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::id::NodeSet;

use super::super::Mysticeti;
use super::super::message::{Record, Reference};
use super::Replica;
use crate::replication::intersecting_quorum;

impl Replica {
    pub(crate) fn compare_restart(&self, after: &Self, check: &mut RestartCheck<'_, Mysticeti>) {
        // A second block for a round would be equivocation.
        check.at_least("round", &self.round(), &after.round());
        if let Some(last) = &self.last {
            check.keeps(
                format_args!("block of round {}", self.round()),
                after.dag.knows(last.reference),
            );
        }
    }

    pub(crate) fn justify(&self, step: &mut StepCheck<'_, Mysticeti>) {
        let quorum = intersecting_quorum(self.cluster);
        for Record::Block(block) in step.persisted() {
            let Reference { round, author, .. } = block.reference;
            let previous = block.parents.iter().filter(|parent| parent.round + 1 == round);
            let authors: NodeSet = previous.map(|parent| parent.author).collect();
            step.require(round <= 1 || authors.len() >= quorum, || {
        format!("accepted a block of {author} for round {round} that refers only to {authors:?}; a quorum is {quorum}")
    });
            step.require(
                block.parents.iter().all(|parent| parent.round == 0 || self.dag.knows(*parent)),
                || {
                    format!(
                        "accepted a block of {author} for round {round} without all its parents"
                    )
                },
            );
        }
    }
}
