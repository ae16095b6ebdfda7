//! What must survive a restart of a replica, and what must justify its steps.

use sim_core::audit::{RestartCheck, StepCheck};

use super::super::message::{Message, Record};
use super::super::version::Siblings;
use super::super::{Part, QuorumStore};
use super::Replica;

/// Whether `all` has each version of `some`, or one that replaces it.
fn covers(all: &Siblings, some: &Siblings) -> bool {
    !all.clone().merge(some)
}

const fn replica(node: &QuorumStore) -> Option<&Replica> {
    if let Part::Replica(replica, ..) = &node.0 { Some(replica) } else { None }
}

impl Replica {
    pub(crate) fn has_hints(&self) -> bool {
        !self.hints.is_empty()
    }

    pub(crate) fn compare_restart(&self, check: &mut RestartCheck<'_, QuorumStore>) {
        let restarted = check.restarted();
        let Some(after) = replica(&restarted) else { return };
        let nothing = Siblings::default();
        for (key, held) in &self.held {
            check.keeps(
                format_args!("versions of key {key}"),
                covers(after.held.get(key).unwrap_or(&nothing), held),
            );
        }
        for (name @ (home, key), hint) in &self.hints {
            let kept = after.hints.get(name).map_or(&nothing, |it| &it.siblings);
            check.keeps(format_args!("hint of key {key} for {home}"), covers(kept, &hint.siblings));
        }
    }

    pub(crate) fn justify(&self, step: &mut StepCheck<'_, QuorumStore>) {
        for (to, sent) in step.sent() {
            match (step.received(), sent) {
                (Some((_, Message::Store { key, siblings, .. })), Message::Stored { .. }) => {
                    step.require(covers(&self.has(*key), siblings), || {
                        format!("acknowledged a write of key {key} to {to}, but does not have it")
                    });
                }
                (Some((_, Message::Read { key, .. })), Message::Found { siblings, .. }) => {
                    step.require(
                        self.held.get(key).is_none_or(|held| covers(siblings, held)),
                        || {
                            format!(
                                "answered a read of key {key} by {to} without a version that it has"
                            )
                        },
                    );
                }
                _ => {}
            }
        }
        let Some(before) = step.before().and_then(replica) else { return };
        for record in step.persisted() {
            let Record::Dropped(home, key) = **record else { continue };
            let Some(hint) = before.hints.get(&(home, key)) else { continue };
            let has_it = |it: &QuorumStore| {
                replica(it).is_some_and(|it| covers(&it.has(key), &hint.siblings))
            };
            // Only the timer lets a hint expire.
            let may_expire = step.config().hint_ttl.is_some() && step.received().is_none();
            let is_delivered = step.nodes_where(has_it).contains(home);
            step.require(may_expire || is_delivered, || {
                format!("deleted its hint of key {key}, which {home} does not have")
            });
        }
    }
}
