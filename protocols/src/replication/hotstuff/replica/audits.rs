//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::protocol_event::ProtocolEvent;

use super::super::message::{Message, Record};
use super::HotStuff;
use crate::replication::intersecting_quorum;
use crate::replication::ordering::Ordered;

impl HotStuff {
    pub(crate) fn compare_restart(
        &self,
        after: &Self,
        check: &mut RestartCheck<'_, Ordered<Self>>,
    ) {
        check.at_least("last vote", &self.voted, &after.voted);
        check.at_least("last proposal", &self.proposed, &after.proposed);
        // Only a vote promises a lock: that on the grandparent of its block.
        let voted = self.blocks.values().filter(|block| block.header.view == self.voted);
        let parents = voted.filter_map(|block| self.blocks.get(&block.justify.block.id()));
        let promised = parents.map(|parent| parent.justify.block.view).min().unwrap_or(0);
        check.at_least("lock", &promised, &after.locked);
    }

    pub(crate) fn justify(&self, step: &mut StepCheck<'_, Ordered<Self>>) {
        for (_, sent) in step.sent() {
            let Some(Message::Vote { block: header, .. }) = sent.message() else { continue };
            let view = header.view;
            let is_first = step.persisted().iter().any(
                |it| matches!(it.record(), Some(Record::Vote { voted, .. }) if *voted == view),
            );
            step.require(view <= self.voted, || {
                format!("voted in view {view}, but does not hold that vote")
            });
            // The record of the vote has the lock of that moment.
            for record in step.persisted().iter().filter(|_| is_first) {
                if let (Some(Record::Vote { voted, locked }), Some(block)) =
                    (record.record(), self.blocks.get(&header.id()))
                {
                    let justify = block.justify.block.view;
                    step.require(*voted != view || justify >= *locked, || {
                format!("voted in view {view} for a block that extends view {justify}, but is locked on view {locked}")
            });
                }
            }
        }
        if step.announced().iter().any(|it| matches!(it, ProtocolEvent::Committed { .. })) {
            // Section 5 of Yin et al. (PODC 2019): a three-chain with direct parents.
            let view = self.committed.view;
            // Mostly the highest certificate ends the chain, which spares a search of all blocks.
            let highest = self.blocks.get(&self.high.block.id());
            let mut grandchildren = highest
                .into_iter()
                .chain(self.blocks.values())
                .filter(|it| it.header.view == view + 2);
            let has_chain = grandchildren.any(|it| it.justify.block.parent == self.committed.id());
            step.require(has_chain, || {
                format!(
                    "committed the block of view {view}, which the next two views did not extend"
                )
            });
        }
        let view = self.high.block.view;
        let did = format_args!("holds a certificate of view {view}");
        step.require_quorum(
            intersecting_quorum(self.cluster),
            did,
            "have voted in it or later",
            |it| it.consensus().is_some_and(|it| it.voted >= view),
        );
    }
}
