//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::id::NodeId;

use super::Pbft;
use super::log::Slot;
use super::message::{Message, Prepared, Proposal};
use super::record::Record;
use super::replica::{Milestone, Replica};
use crate::replication::intersecting_quorum;
use crate::replication::machine::Machine;

impl<M: Machine> Replica<M> {
    pub(super) fn compare_restart(&self, after: &Self, check: &mut RestartCheck<'_, Pbft<M>>) {
        check.at_least("view", &(self.view, self.active), &(after.view, after.active));
        check.at_least("stable checkpoint", &self.log.low(), &after.log.low());
        for (sequence, slot) in self.log.slots().filter(|(sequence, _)| *sequence > after.log.low())
        {
            let kept = after.log.get(sequence);
            if slot.proposal().is_some() && after.view == self.view {
                check.same(
                    format_args!("pre-prepare for {sequence}"),
                    &slot.proposal(),
                    &kept.and_then(Slot::proposal),
                );
            }
            let prepared = |slot: &Slot| slot.prepared.as_ref().map(Prepared::proposal);
            if prepared(slot).is_some() {
                check.same(
                    format_args!("prepared proposal for {sequence}"),
                    &prepared(slot),
                    &kept.and_then(prepared),
                );
            }
        }
    }

    pub(super) fn justify(&self, step: &mut StepCheck<'_, Pbft<M>>) {
        let quorum = intersecting_quorum(step.cluster());
        let of_replica = |holds: &dyn Fn(&Self) -> bool, it: &Pbft<M>| matches!(it, Pbft::Replica(it) if holds(it));
        for (_, sent) in step.sent() {
            let (Message::Prepare { proposal, .. } | Message::Commit { proposal, .. }) = sent
            else {
                continue;
            };
            let Proposal { view, sequence, .. } = *proposal;
            let Some(slot) = self.log.get(sequence).filter(|_| view == self.view) else { continue };
            step.require(slot.proposal() == Some(*proposal), || {
                format!(
                    "voted for a proposal for {sequence} in view {view} that it has not accepted"
                )
            });
            step.require(
                matches!(sent, Message::Prepare { .. }) || slot.is_prepared_in(view),
                || format!("sent a commit for {sequence} in view {view} without being prepared"),
            );
        }
        for milestone in &self.milestones {
            match *milestone {
                Milestone::Prepared(proposal @ Proposal { view, sequence, .. }) => {
                    let accepts = |it: &Self| {
                        it.view > view
                            || it.log.low() >= sequence
                            || it.log.get(sequence).and_then(Slot::proposal) == Some(proposal)
                    };
                    let mut nodes = step.nodes_where(|it| of_replica(&accepts, it));
                    // A new view may propose more than the window of its primary holds.
                    nodes.insert(NodeId((view % u64::from(step.cluster().n)) as u32));
                    step.require(nodes.len() >= quorum, || {
                        format!("is prepared for {sequence} in view {view}, but too few nodes have accepted that proposal: {nodes:?}")
                    });
                }
                Milestone::Committed(Proposal { view, sequence, .. }) => {
                    let is_prepared = |it: &Self| {
                        let prepared = it.log.get(sequence).and_then(|slot| slot.prepared.as_ref());
                        it.log.low() >= sequence
                            || prepared.is_some_and(|it| it.proposal().view >= view)
                    };
                    let did = format_args!("committed {sequence} in view {view}");
                    step.require_quorum(quorum, did, "are prepared", |it| {
                        of_replica(&is_prepared, it)
                    });
                }
                Milestone::Stable { sequence, .. } => {
                    let did = format_args!("deleted its log up to {sequence}");
                    step.require_quorum(quorum, did, "have executed so far", |it| {
                        of_replica(&|it| it.executed >= sequence, it)
                    });
                }
            }
        }
        for record in step.persisted() {
            if let Record::NewView(_) = record {
                let did = format_args!("entered view {}", self.view);
                step.require_quorum(quorum, did, "have left the views before it", |it| {
                    of_replica(&|it| it.view >= self.view, it)
                });
            }
        }
    }
}
