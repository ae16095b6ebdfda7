//! What a restart must keep, and what must justify a step.

use sim_core::audit::{RestartCheck, StepCheck};

use super::PrimaryBackup;
use super::config::Flush;
use super::message::Message;

pub(super) fn restart(node: &PrimaryBackup, check: &mut RestartCheck<'_, PrimaryBackup>) {
    let restarted = check.restarted();
    if let Some((now, then)) = node.view().zip(restarted.view()) {
        check.keeps("view", now == then);
    }
    if let Some((now, then)) = node.replica().zip(restarted.replica())
        && check.config().flush == Flush::BeforeAck
    {
        let stored = now.log.stored;
        check.keeps(
            format_args!("entry {stored}"),
            now.log.digest(stored) == then.log.digest(stored),
        );
    }
}

pub(super) fn step(node: &PrimaryBackup, step: &mut StepCheck<'_, PrimaryBackup>) {
    let Some(own) = node.replica().filter(|_| step.config().flush == Flush::BeforeAck) else {
        return;
    };
    for (to, message) in step.sent() {
        let (nodes, length, did) = match (message, &own.primary) {
            (Message::Progress(progress), _) => (vec![*to], progress.stored, "reported its log to"),
            (Message::Change(_, in_sync), Some(primary)) => {
                let added = in_sync.iter().filter(|node| !own.view.in_sync.contains(*node));
                (added.collect(), own.log.watermark.max(primary.inherited), "proposed as in sync")
            }
            _ => continue,
        };
        // In another epoch a log may have been truncated.
        let holders = step.nodes_where(|other| {
            other.replica().is_some_and(|it| {
                it.view.epoch != own.view.epoch || it.log.digest(length) == own.log.digest(length)
            })
        });
        for other in nodes {
            step.require(holders.contains(other), || {
                format!("{did} {other}, which lacks its entry {length}")
            });
        }
    }
}
