//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::id::{Cluster, NodeSet};

use super::super::Tendermint;
use super::super::message::{Certificate, Message, Phase, Record, Vote};
use super::Replica;
use crate::replication::intersecting_quorum;

impl Replica {
    pub(crate) const fn has_equal_votes(&self) -> bool {
        self.validators.powers.is_empty()
    }

    pub(crate) fn compare_restart(&self, after: &Self, check: &mut RestartCheck<'_, Tendermint>) {
        check.same("height", &self.height, &after.height);
        check.same("lock", &self.locked, &after.locked);
        for message in &self.said {
            if let Message::Vote { vote: Vote { phase, round, .. }, .. } = message {
                check.keeps(
                    format_args!("{phase:?} in round {round}"),
                    after.said.contains(message),
                );
                check.at_least("round", round, &after.round);
            }
        }
    }

    pub(crate) fn justify(&self, step: &mut StepCheck<'_, Tendermint>) {
        // Each vote counts like a replica.
        let quorum = u64::from(intersecting_quorum(Cluster { n: self.validators.total as u32 }));
        for record in step.persisted() {
            match record {
                Record::Voted {
                    vote: Vote { phase, height, round, block: Some(block) }, ..
                } if *height == self.height => {
                    let Some(state) = self.rounds.get(round) else { continue };
                    let valid =
                        state.proposal.as_ref().and_then(|it| Some(it.valid.as_ref()?.vote.round));
                    let voters =
                        state.prevotes.iter().filter(|(_, (voted, _))| *voted == Some(*block));
                    let prevotes = self.validators.votes(voters.map(|(node, _)| *node));
                    // Lines 22 to 43 of Algorithm 1 of Buchman, Kwon and Milosevic (2018).
                    let is_free = |(locked, since): (_, _)| {
                        locked == *block || since > *round || valid >= Some(since)
                    };
                    match phase {
                        Phase::Prevote => step.require(self.locked.is_none_or(is_free), || {
                            format!("prevoted in round {round} of height {height} against its lock")
                        }),
                        Phase::Precommit => {
                            step.require(prevotes >= quorum, || {
                        format!("precommitted in round {round} of height {height} with {prevotes} prevotes; a quorum is {quorum}")
                    });
                            step.require(self.locked.is_some_and(|(_, since)| since >= *round), || {
                        format!("precommitted in round {round} of height {height} without a lock")
                    });
                        }
                    }
                }
                Record::Decided(decision) => {
                    let Certificate { vote, signatures } = &decision.commit;
                    let signers: NodeSet = signatures
                        .iter()
                        .filter(|it| it.covers("vote", vote))
                        .map(|it| it.signer())
                        .collect();
                    let is_for_it = vote.phase == Phase::Precommit
                        && vote.block == Some(decision.batch.digest());
                    step.require(is_for_it && self.validators.votes(signers.iter()) >= quorum, || {
                        format!(
                            "decided height {} without the precommits of a quorum for that block",
                            vote.height
                        )
                    });
                }
                _ => {}
            }
        }
    }
}
