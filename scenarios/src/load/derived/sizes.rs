//! Words for numbers that follow from the number of nodes, so that one scenario fits clusters of any size.

use records::guard::shielded;
use serde_json::json;
use sim_core::fault::FaultKind;
use sim_core::id::NodeId;
use sim_core::settings::Value;

use super::Derivation;
use crate::base::document::{entry_mut, items_mut, text_of};
use crate::base::values::settings_at;
use crate::load::tolerance::Tolerance;

/// The keys of a protocol that take "majority" and "all" for a number.
pub(crate) const COUNTS: [&str; 3] = ["copies", "read_quorum", "write_quorum"];

impl Derivation<'_> {
    pub(super) fn sizes(&mut self) {
        let Some(n) = self.valid_nodes() else { return };
        #[cfg(feature = "built-in")]
        self.counts(n);
        self.targets(n);
    }

    /// Copies are of the nodes, and quorums of the copies.
    #[cfg(feature = "built-in")]
    fn counts(&mut self, nodes: u32) {
        if self.entry.name != "quorum-store" {
            return;
        }
        // Each client that writes a key at the same time adds a sibling, and an entry to every version.
        const MOST_CLIENTS: u32 = 50;
        if nodes > MOST_CLIENTS && !self.has("workload.operations") {
            let words = format!("{MOST_CLIENTS} clients");
            self.assume("workload.clients", json!(MOST_CLIENTS), &words, "from the number of keys");
        }
        for key in COUNTS {
            let usual = protocols::storage::quorum_store::Config::default().copies;
            let n =
                if key == "copies" { nodes } else { self.read("protocol.copies").unwrap_or(usual) };
            let Some(count) = entry_mut(self.root, "protocol").and_then(|it| entry_mut(it, key))
            else {
                continue;
            };
            let majority = sim_core::id::Cluster { n }.majority();
            match text_of(count) {
                Some("all") => count.value = Value::Integer(n.into()),
                Some("majority") => count.value = Value::Integer(majority.into()),
                _ => {}
            }
        }
    }

    /// `last` is the last node, `f` the last so many as the protocol tolerates, `f+1` one more; the groups `each`
    /// separate all nodes. A fault of no node is left out.
    fn targets(&mut self, n: u32) {
        let names =
            |first: u32| (first..n).map(|node| NodeId(node).to_string()).collect::<Vec<_>>();
        let needs_bound = self
            .faults()
            .iter()
            .any(|it| matches!(it.get("target").and_then(text_of), Some("f" | "f+1")));
        let trial = needs_bound.then(|| self.trial(n)).flatten();
        let tolerance = trial.and_then(|it| shielded(|| Tolerance::of(&it.contract())).ok());
        let Some(Value::List(faults)) = entry_mut(self.root, "fault").map(|it| &mut it.value)
        else {
            return;
        };
        faults.retain_mut(|fault| {
            if let Some(groups) =
                entry_mut(fault, "groups").filter(|it| text_of(it) == Some("each"))
            {
                *groups = settings_at(&json!(names(1)), groups.origin);
            }
            let lies = fault.get("kind").and_then(text_of) == Some(FaultKind::Corrupt.name());
            let tolerated = tolerance.map_or(0, |it| if lies { it.byzantine } else { it.crashed });
            let last = || Value::Text(NodeId(n - 1).to_string());
            for key in ["from", "to"] {
                if let Some(end) = entry_mut(fault, key).filter(|it| text_of(it) == Some("last")) {
                    end.value = last();
                }
            }
            let Some(target) = entry_mut(fault, "target") else { return true };
            for node in items_mut(target).iter_mut().filter(|it| text_of(it) == Some("last")) {
                node.value = last();
            }
            let count = match text_of(target) {
                Some("last") => 1,
                Some("f") => tolerated,
                Some("f+1") => tolerated.saturating_add(1),
                _ => return true,
            };
            *target = settings_at(&json!(names(n.saturating_sub(count))), target.origin);
            count > 0
        });
    }
}
