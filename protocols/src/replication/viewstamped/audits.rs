//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::protocol_event::ProtocolEvent;

use super::message::Message;
use super::{Status, Viewstamped};
use crate::replication::machine::Machine;

impl<M: Machine> Viewstamped<M> {
    pub(super) fn compare_restart(&self, after: &Self, check: &mut RestartCheck<'_, Self>) {
        if matches!(self.status, Status::Recovering(_)) {
            return;
        }
        check.at_least("view", &self.view, &after.view);
        check.same("last normal view", &self.normal, &after.normal);
        check.same("length of the log", &self.log.len(), &after.log.len());
        check.keeps("log", self.log == after.log);
        check.keeps(
            "count of lost disks",
            self.lives.iter().zip(0..).all(|(life, at)| after.lives.get(at).unwrap_or(&0) >= life),
        );
    }

    pub(super) fn justify(&self, step: &mut StepCheck<'_, Self>) {
        let majority = step.cluster().majority();
        for (to, sent) in step.sent() {
            let sent = if let Message::Counted { message, .. } = sent { &**message } else { *sent };
            if let Message::PrepareOk { view, slot } = *sent {
                let has_it = matches!(self.status, Status::Normal)
                    && self.normal == view
                    && slot as usize <= self.log.len();
                step.require(has_it, || {
                    format!("acknowledged slot {slot} of view {view} to {to}, but does not have it")
                });
            }
        }
        for event in step.announced() {
            if let ProtocolEvent::Leader { term } = *event {
                step.require_quorum(
                    majority,
                    format_args!("leads view {term}"),
                    "have moved to it",
                    |it| it.view >= term,
                );
                let is_included = |it: &Self| {
                    it.view > term
                        || self.log.starts_with(&it.log[..(it.commit as usize).min(it.log.len())])
                };
                let has_all = step.nodes_where(is_included).len() == step.cluster().n;
                step.require(has_all, || {
                    format!("leads view {term} with a log that lacks a committed entry")
                });
            }
        }
        let last = |it: &Self| it.log.get(self.commit.checked_sub(1)? as usize).copied();
        if let Some(entry) = last(self) {
            let did = format_args!("takes slot {} for committed", self.commit);
            step.require_quorum(majority, did, "have its entry", |it| last(it) == Some(entry));
        }
        step.require_heard(|_| majority);
    }
}
