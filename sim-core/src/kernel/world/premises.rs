//! What the guarantees of a protocol assume of clocks and requests.

use super::World;
use crate::interface::protocol::Premises;
use crate::values::id::{NodeId, NodeSet};
use crate::values::time::{Duration, Time};

impl World<'_> {
    /// Whether links may reorder or a node has restarted, where the protocol assumes otherwise.
    pub(super) fn is_beyond_premises(&self) -> bool {
        let Premises { in_order, no_restarts, .. } = self.facts.premises;
        self.has_undetected_loss
            || in_order && !self.network.fifo
            || no_restarts && self.nodes.iter().any(|node| node.incarnation > 0)
    }

    /// Whether it matters that a node is asked now.
    pub(super) fn notes_requests(&self) -> bool {
        let Premises { asked_within, all_asked, .. } = self.facts.premises;
        asked_within.map_or(all_asked, |most| self.now <= Time::ZERO + most)
    }

    /// Keeps account of both assumptions. Between two changes, clocks are furthest apart at either end.
    pub(super) fn watch_premises(&mut self) {
        let Premises { clock_offset, asked_within, .. } = self.facts.premises;
        if (clock_offset.is_none() && asked_within.is_none()) || self.safety_exceeded {
            return;
        }
        let apart = || clock_offset.is_some_and(|most| self.clocks_apart() > most);
        let unasked =
            || asked_within.is_some_and(|most| self.now > Time::ZERO + most && self.are_unasked());
        self.safety_exceeded = apart() || unasked();
    }

    /// How many correct nodes have no request, though liveness assumes that each has one.
    pub(super) fn without_request(&self, correct: &NodeSet) -> u32 {
        match self.facts.premises.all_asked {
            true => correct.iter().filter(|node| !self.asked.contains(*node)).count() as u32,
            false => 0,
        }
    }

    /// Whether something was lost that liveness assumes to arrive.
    pub(super) fn has_lost(&self) -> bool {
        let counts = &self.ledger.counts;
        let lost = counts.lost + counts.cut + counts.overflowed + counts.rejected + counts.crashes;
        self.facts.premises.reliable && lost > 0
    }

    /// Whether the wall clocks are now further apart than liveness assumes.
    pub(super) fn do_messages_expire(&self) -> bool {
        self.facts.clock_offset_for_liveness.is_some_and(|most| self.clocks_apart() > most)
    }

    /// How far the wall clocks of the cluster are apart; a clock that sways counts with its furthest reading.
    fn clocks_apart(&self) -> Duration {
        let readings = self.nodes[..self.setup.nodes as usize].iter().map(|node| {
            let shown = node.clock.wall(self.now).as_nanos();
            let by = node.sway.as_ref().map_or(0, |sway| sway.by.as_nanos());
            [shown.saturating_sub(by), shown.saturating_add(by)]
        });
        let truth = (self.now + Time::WALL_CLOCK_AT_START).as_nanos();
        let readings = readings.chain(self.facts.needs_true_time.then_some([truth; 2]));
        let ends = readings.reduce(|one, other| [one[0].min(other[0]), one[1].max(other[1])]);
        ends.map_or(Duration::ZERO, |[least, most]| Duration::from_nanos(most - least))
    }

    /// Whether more nodes than may lie have no request, or lie.
    fn are_unasked(&self) -> bool {
        let is_mute = |node: &NodeId| self.corrupt.contains(*node) || !self.asked.contains(*node);
        let mute = self.setup.cluster().nodes().filter(is_mute).count();
        mute > self.contract.safety.byzantine as usize
    }
}
