//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::protocol_event::ProtocolEvent;

use super::Paxos;
use super::message::Message;
use crate::replication::machine::Machine;

impl<M: Machine> Paxos<M> {
    pub(super) fn compare_restart(&self, after: &Self, check: &mut RestartCheck<'_, Self>) {
        check.at_least("promise", &self.promised, &after.promised);
        for (slot, entry) in (1_u64..).zip(&self.log) {
            let kept = after.log.get(slot as usize - 1).copied().flatten();
            // A leader knows a chosen value before it has accepted it itself.
            if let Some(entry) = entry.filter(|_| slot > self.commit) {
                check.same(format_args!("accepted value in slot {slot}"), &Some(entry), &kept);
            } else if let (Some((_, chosen)), true) = (entry, slot <= after.commit) {
                check.same(
                    format_args!("chosen value in slot {slot}"),
                    &Some(*chosen),
                    &kept.map(|it| it.1),
                );
            }
        }
    }

    pub(super) fn justify(&self, step: &mut StepCheck<'_, Self>) {
        let [promises, accepts] = step.config().quorums(step.cluster());
        for (to, sent) in step.sent() {
            if let Message::Promise { ballot, .. }
            | Message::Accepted { ballot, .. }
            | Message::AcceptedBatch { ballot, .. } = sent
            {
                step.require(*ballot == self.promised, || {
                    format!(
                        "voted in ballot {ballot} of {to}, but its promise is {}",
                        self.promised
                    )
                });
            }
            if let (Message::Promise { accepted, .. }, Some((_, Message::Prepare { first, .. }))) =
                (sent, step.received())
            {
                let held = self.log.iter().skip(*first as usize - 1).flatten().count();
                step.require(accepted.len() == held, || {
            format!("promised {to} with {} of the {held} values that it has accepted from slot {first} on", accepted.len())
        });
            }
        }
        for event in step.announced() {
            if let ProtocolEvent::Leader { term } = *event {
                step.require_quorum(
                    promises,
                    format_args!("leads ballot {term}"),
                    "have promised it",
                    |it| it.promised >= term,
                );
            }
        }
        let value =
            |it: &Self| it.log.get(self.commit.checked_sub(1)? as usize)?.map(|(_, value)| value);
        if let Some(chosen) = value(self) {
            let did = format_args!("takes slot {} for chosen", self.commit);
            step.require_quorum(accepts, did, "have accepted its value", |it| {
                value(it) == Some(chosen)
            });
        }
        step.require_heard(|_| accepts);
    }
}
