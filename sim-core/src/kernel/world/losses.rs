//! Shows acknowledgements and new leaders to the check of durability.

use super::{World, instance_of};
use crate::checking::checker::Class;
use crate::checking::durability::{Durability, Loss, NO_LOST_WRITE};
use crate::environment::setup::Checkers;
use crate::interface::erased::Shown;
use crate::results::detail::{Detail, Lost};
use crate::results::trace::StepKind;
use crate::values::id::{NodeId, OpId};

impl World<'_> {
    pub(super) fn plan_durability(&mut self) {
        let is_asked = self.contract.promise.includes(NO_LOST_WRITE)
            || self.setup.check.iter().any(|it| it == NO_LOST_WRITE);
        let is_checked = is_asked && self.facts.knows_writes && self.setup.judges == Checkers::All;
        self.durability = is_checked.then(|| Box::new(Durability::new(self.facts.term)));
    }

    pub(super) fn note_acknowledgement(&mut self, op: OpId) {
        let Some(durability) = &mut self.durability else { return };
        // Only a write carries a value to its node.
        if self.protocol.application().request_payloads(op) == 0 {
            return;
        }
        let has =
            |node| self.ledger.leads(node).then(|| self.protocol.has_write(instance_of(node), op));
        if let Some(violation) = durability.acknowledge(op, self.now, has) {
            self.find(violation);
        }
    }

    pub(super) fn note_promotion(&mut self, term: u64, node: NodeId) {
        let Some(durability) = &mut self.durability else { return };
        if let Some(violation) =
            durability.promote((term, node), |op| self.protocol.has_write(instance_of(node), op))
        {
            self.find(violation);
        }
    }

    /// Adds the losses to the trace, and returns what the run showed of the property.
    pub(super) fn conclude_durability(&mut self, is_cut: bool) -> Option<Shown> {
        let durability: &Durability = self.durability.as_ref()?;
        let is_checked = durability.is_exercised() && !is_cut;
        for Loss { node, count, times, .. } in durability.losses() {
            self.step(StepKind::Lose, Some(instance_of(node)), || {
                Detail::Lost(Lost::Acknowledged { count, times })
            });
        }
        let is_violated = self.breaches.iter().any(|breach| breach.property == NO_LOST_WRITE);
        Some(Shown {
            property: NO_LOST_WRITE,
            class: Class::Safety,
            kept: (is_checked || is_violated).then_some(!is_violated),
            promised: self.contract.promise.includes(NO_LOST_WRITE),
            counts: <_>::default(),
        })
    }
}
