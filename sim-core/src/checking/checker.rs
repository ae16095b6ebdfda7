//! Checkers of properties, which read the history, and monitors of invariants, which read protocol
//! states.
//!
//! A checker is shown one entry at a time and never receives the world, so it cannot touch what it
//! checkers. A monitor is shown the state of the node that was just touched, and has a memory of its
//! own, because many invariants speak of the past.

use crate::checking::history::{Entry, Event};
use crate::checking::obligations::Obligations;
pub use crate::checking::obligations::{End, Witness};
use crate::values::id::{Incarnation, NodeId, NodeSet};
use crate::values::time::Time;

/// A violated property or invariant, with evidence.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Violation {
    /// The name of the property or invariant.
    pub property: &'static str,
    /// The events that contradict each other.
    pub witness: Witness,
}

/// Class of a property: safety or liveness.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Class {
    /// Safety: nothing bad happens; checked at every entry.
    Safety,
    /// Liveness: something good eventually happens; checked at the end, if there was enough time
    /// after GST.
    Liveness,
}

/// One property of a problem, with its checker for one run.
pub struct Property<Q, I> {
    /// The name in scenarios, tables and mutants.
    pub name: &'static str,
    /// Safety or liveness.
    pub class: Class,
    /// The checker.
    pub checker: Box<dyn Checker<Q, I>>,
}

/// Progress of a service: time of the last answer, and request time of the most recent answered
/// operation.
///
/// A service that is overloaded and goes on is late, not stuck: so what is due is owed only if
/// nothing was answered for as long as patience lasts, or if what was asked for that much later
/// was (it was passed over: starvation).
#[derive(Clone, Copy, Debug, Default)]
pub struct Progress {
    /// Time of the last answer.
    last: Time,
    /// Request time of the most recent answered operation.
    newest: Time,
}

impl Progress {
    /// Records the answer at `at` of an operation first requested at `asked`.
    pub fn answered(&mut self, asked: Time, at: Time) {
        self.last = self.last.max(at);
        self.newest = self.newest.max(asked);
    }

    /// Whether an operation first requested at `asked` should have been answered by the end.
    pub fn owes(&self, asked: Time, end: &End) -> bool {
        let passed_over = self.newest >= asked && self.newest.since(asked) >= end.patience;
        end.is_overdue(asked) && (end.is_overdue(self.last) || passed_over)
    }

    /// Whether the run ended too early to tell if an operation first requested at `asked` is owed: it is
    /// overdue, and nothing was answered for a tenth of the time after which that counts.
    pub fn is_cut_short(&self, asked: Time, end: &End) -> bool {
        let is_silent = end.at.since(self.last) * 10 >= end.patience;
        end.is_overdue(asked) && is_silent && !self.owes(asked, end)
    }
}

/// What a run must have shown at its end before a property counts as kept.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Proof {
    /// Nothing beyond what was seen in its course.
    #[default]
    Course,
    /// An answer to a request that was made when no fault struck any more.
    LastAnswer,
    /// What is left when clients have asked nothing for the liveness timeout.
    Rest,
}

/// A checker of one property, which reads the history.
pub trait Checker<Q, I>: Send {
    /// Reads the next entry. Returns the evidence if it violates the property.
    fn observe(&mut self, entry: &Entry<Q, I>) -> Option<Witness>;

    /// Whether this entry could have violated the property. A property of safety that no entry put to
    /// the test is not judged.
    fn is_tested_by(&self, entry: &Entry<Q, I>) -> bool {
        matches!(entry.event, Event::Indicated { .. })
    }

    /// What the end of a run must show before the property counts as kept.
    fn proof(&self) -> Proof {
        Proof::Course
    }

    /// Reports what is owed and was fulfilled so far. Returns whether the checker does so; one that does
    /// not is asked by [`conclude`](Self::conclude) alone, and decides itself what excuses.
    fn report(&self, _obligations: &mut Obligations<'_>) -> bool {
        false
    }

    /// Returns the evidence of a violation at the end of the run. In a run, a checker that reports
    /// obligations is not asked; by itself it tells those that are overdue.
    fn conclude(&mut self, end: &End) -> Option<Witness> {
        let mut obligations = Obligations::at(end);
        if self.report(&mut obligations) { obligations.broken() } else { None }
    }

    /// Whether the checker could not decide if the property holds.
    fn is_undecided(&self) -> bool {
        false
    }

    /// Whether the run ended too early to tell if something due was only late.
    fn is_cut_short(&self) -> bool {
        false
    }

    /// Whether the checker waits for nothing more; a run may end early once this is so for all
    /// checkers.
    fn is_settled(&self, _core: &NodeSet) -> bool {
        true
    }

    /// Whether it certainly waits for more, whoever the core is. It is asked first, because to find
    /// the core of a large cluster takes long; to say no too often costs only time.
    fn must_wait(&self) -> bool {
        false
    }
}

/// A monitor of invariants on protocol states of type `S`.
///
/// It sees memory, with what is not durable yet and what a crash may rightly undo. For an invariant across
/// restarts, set a field in `on_durable` and read that, or check indications, which wait for the disk.
pub trait Monitor<S>: Send {
    /// Names of the invariants.
    const INVARIANTS: &'static [&'static str];
    /// Whether the monitor reads any state at all.
    const WATCHES: bool = true;

    /// Checks the state of the node that has just handled an event.
    fn observe(&mut self, node: NodeId, incarnation: Incarnation, state: &S) -> Option<Violation>;

    /// Whether [`observe`](Self::observe) would neither find nor learn anything, so that it need not be called.
    /// It is worth writing where few events change what the invariants speak of.
    fn has_seen(&self, _node: NodeId, _incarnation: Incarnation, _state: &S) -> bool {
        false
    }

    /// Returns a digest of what it remembers. An exploration takes two states for one if their digests
    /// are equal, so a monitor without one may miss what only its memory tells apart.
    fn digest(&self) -> u64 {
        0
    }
}

/// A monitor without invariants.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoInvariants;

impl<S> Monitor<S> for NoInvariants {
    const INVARIANTS: &'static [&'static str] = &[];
    const WATCHES: bool = false;

    fn observe(&mut self, _: NodeId, _: Incarnation, _: &S) -> Option<Violation> {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::id::Cluster;
    use crate::values::time::Duration;

    #[test]
    fn the_core_owes_answers_and_so_do_clients_that_are_nodes() {
        let core = [NodeId(0), NodeId(1)].into_iter().collect();
        let patience = Duration::from_secs(1);
        let end = End { at: Time::ZERO, gst: None, patience, cluster: Cluster { n: 3 }, core };
        let owes = [0, 1, 2, 3].map(|node| end.must_answer(NodeId(node)));
        assert_eq!(owes, [true, true, false, true]);
    }
}
