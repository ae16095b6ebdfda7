//! The durability of acknowledged writes across changes of the leader.
//!
//! Linearizability shows that something was lost, but not how much, and a later write of the same key hides the loss.

use crate::checking::checker::Violation;
use crate::checking::gauge::{Measure, Metric};
use crate::checking::meaning::Described;
use crate::values::id::{NodeId, OpId};
use crate::values::time::{Duration, Time};

/// Every write that a client saw acknowledged is in the log of each later leader.
pub const NO_LOST_WRITE: &str = "no_lost_write";

/// The writes of one leader that the last leader lacks.
pub(crate) struct Loss {
    pub(crate) node: NodeId,
    term: u64,
    pub(crate) count: u64,
    /// When the first and the last of them were acknowledged.
    pub(crate) times: [Time; 2],
}

struct Write {
    op: OpId,
    at: Time,
    /// The term and the leader that acknowledged it.
    by: (u64, NodeId),
    is_lost: bool,
}

/// The acknowledged writes of a run.
pub(crate) struct Durability {
    /// The protocol's word for a term.
    word: &'static str,
    writes: Vec<Write>,
    /// The terms that had a leader, in ascending order.
    leaders: Vec<(u64, NodeId)>,
}

impl Durability {
    pub(crate) const fn new(word: &'static str) -> Self {
        Self { word, writes: Vec::new(), leaders: Vec::new() }
    }

    /// A client got an acknowledgement. `has` says whether a node has that write, or is `None` if it does not lead.
    pub(crate) fn acknowledge(
        &mut self,
        op: OpId,
        at: Time,
        has: impl Fn(NodeId) -> Option<bool>,
    ) -> Option<Violation> {
        let latest = *self.leaders.last()?;
        let by = self.leaders.iter().rfind(|(_, node)| has(*node) == Some(true));
        let is_lost = has(latest.1) == Some(false);
        // A leader may have stepped down while its answer was on the way.
        let by = by.or(self.leaders.iter().rev().nth(is_lost.into())).copied().unwrap_or(latest);
        self.writes.push(Write { op, at, by, is_lost });
        self.writes
            .last()
            .filter(|write| write.is_lost)
            .map(|write| violation(write, latest, self.word))
    }

    /// A node begins to lead, with the writes that it `has`. After a restart it may do so in the same term.
    pub(crate) fn promote(
        &mut self,
        leader: (u64, NodeId),
        has: impl Fn(OpId) -> bool,
    ) -> Option<Violation> {
        if self.leaders.last().is_some_and(|(term, _)| *term > leader.0) {
            return None;
        }
        self.leaders.push(leader);
        for write in &mut self.writes {
            write.is_lost = !has(write.op);
        }
        self.writes
            .iter()
            .find(|write| write.is_lost)
            .map(|write| violation(write, leader, self.word))
    }

    /// The acknowledged writes that the last leader lacks.
    pub(crate) fn lost(&self) -> impl Iterator<Item = OpId> {
        self.writes.iter().filter(|write| write.is_lost).map(|write| write.op)
    }

    pub(crate) const fn is_exercised(&self) -> bool {
        !self.writes.is_empty()
    }

    /// In the order of their first writes.
    pub(crate) fn losses(&self) -> Vec<Loss> {
        let mut losses: Vec<Loss> = Vec::new();
        for &Write { at, by: (term, node), .. } in self.writes.iter().filter(|write| write.is_lost)
        {
            match losses.iter_mut().rfind(|loss| loss.term == term) {
                Some(loss) => (loss.count, loss.times[1]) = (loss.count + 1, at),
                None => losses.push(Loss { node, term, count: 1, times: [at; 2] }),
            }
        }
        losses
    }

    pub(crate) fn measures(&self) -> [(Metric, Measure); 2] {
        let (mut count, mut span, mut counted) = (0, Duration::ZERO, Time::ZERO);
        for Loss { count: more, times: [first, last], .. } in self.losses() {
            count += more;
            span = span + last.since(first.max(counted));
            counted = counted.max(last);
        }
        [
            (Described::LOST_WRITES.metric, Measure::Value(count as f64)),
            (Described::LOST_SPAN.metric, Measure::Value(span.as_millis_f64())),
        ]
    }
}

fn violation(write: &Write, (term, leader): (u64, NodeId), word: &str) -> Violation {
    let Write { op, at, by: (_, node), .. } = write;
    let witness =
        format!("{leader} leads {word} {term} without {op}, which {node} acknowledged at {at} s");
    Violation { property: NO_LOST_WRITE, witness }
}
