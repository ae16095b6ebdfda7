//! The invariant of the logs, which holds under all settings.

use std::collections::BTreeMap;

use sim_core::checker::{Monitor, Violation};
use sim_core::id::{Incarnation, NodeId};

use super::PrimaryBackup;

/// Two logs that have an entry of the same epoch at a position are equal up to there.
pub(crate) const LOG_MATCHING: &str = "log_matching";

/// Checks [`LOG_MATCHING`].
#[derive(Debug, Default)]
pub(crate) struct Logs {
    /// By epoch and position: the digest of the first log that had such an entry, and its node.
    known: BTreeMap<(u64, usize), (Option<u64>, NodeId)>,
}

impl Monitor<PrimaryBackup> for Logs {
    const INVARIANTS: &'static [&'static str] = &[LOG_MATCHING];

    fn observe(
        &mut self,
        node: NodeId,
        _: Incarnation,
        state: &PrimaryBackup,
    ) -> Option<Violation> {
        let log = &state.replica()?.log;
        // A digest covers all before it, so the walk ends at the last entry that is known.
        for (index, entry) in log.entries().iter().enumerate().rev() {
            let (epoch, position, digest) = (entry.epoch, index + 1, log.digest(index + 1));
            if let Some((first, other)) = self.known.get(&(epoch, position)) {
                return (*first != digest).then(|| Violation {
                    property: LOG_MATCHING,
                    witness: format!("{other} and {node} have an entry of epoch {epoch} at {position}, but their logs differ up to there"),
                });
            }
            self.known.insert((epoch, position), (digest, node));
        }
        None
    }
}
