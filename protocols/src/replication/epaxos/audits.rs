//! What must survive a restart, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::id::NodeId;

use super::Epaxos;
use super::instances::{Entry, Phase};
use super::message::{Evidence, Instance, Message, Record};

impl Epaxos {
    pub(super) fn compare_restart(&self, after: &Self, check: &mut RestartCheck<'_, Self>) {
        for replica in (0..).map(NodeId).take(self.instances.replicas()) {
            for instance in
                (1..=self.instances.last(replica)).map(|number| Instance { replica, number })
            {
                let Some(entry) = self.instances.get(instance) else { continue };
                let unknown = Entry::default();
                let kept = after.instances.get(instance).unwrap_or(&unknown);
                if entry.phase < Phase::Decided {
                    check.at_least(
                        format_args!("ballot in {instance:?}"),
                        &entry.ballot,
                        &kept.ballot,
                    );
                    check.same(
                        format_args!("accepted ballot in {instance:?}"),
                        &entry.accepted,
                        &kept.accepted,
                    );
                }
                let is_same = entry.phase.min(Phase::Decided) == kept.phase.min(Phase::Decided)
                    && entry.proposal == kept.proposal;
                check.keeps(format_args!("proposal in {instance:?}"), is_same);
            }
        }
    }

    pub(super) fn justify(&self, step: &mut StepCheck<'_, Self>) {
        let majority = step.cluster().majority();
        for (to, sent) in step.sent() {
            let (instance, ballot) = match **sent {
                Message::Accepted { instance, ballot }
                | Message::Promise { instance, ballot, .. } => (instance, ballot),
                Message::PreAccepted { instance, .. } => (instance, 0),
                _ => continue,
            };
            // Sutra (2020): recovery picks by the ballot of the vote, which a promise must not raise.
            if let Message::Promise { evidence: Evidence::Accepted { ballot: told, .. }, .. } = sent
            {
                let accepted = self.instances.get(instance).map_or(0, |entry| entry.accepted);
                step.require(*told == accepted, || {
                    format!("told {to} that it accepted {instance:?} in ballot {told}, but did so in ballot {accepted}")
                });
            }
            let promised = self.instances.get(instance).map(|entry| entry.ballot);
            step.require(promised == Some(ballot), || {
                format!(
                    "voted in ballot {ballot} of {to} for {instance:?}, but has promised another"
                )
            });
        }
        for record in step.persisted() {
            if let Record::Committed { instance, .. } = record {
                let knows = |it: &Self| {
                    it.instances.get(*instance).is_some_and(|entry| entry.phase != Phase::Unknown)
                };
                step.require_quorum(
                    majority,
                    format_args!("committed {instance:?}"),
                    "have a proposal for it",
                    knows,
                );
            }
        }
        step.require_heard(|_| majority);
    }
}
