//! Obligations: what a run owes at some moment, who owes it, and since when.
//!
//! A checker of a liveness property reports what is open and what was fulfilled, and nothing else. The
//! kernel asks it at the moments at which something falls due, and alone decides what excuses: a checker
//! cannot excuse too much. So a run that lasts longer never takes back what was found in it.

use crate::values::id::{Cluster, NodeId, NodeSet};
use crate::values::time::{Duration, Time};

/// Evidence of a violation: a sentence that names the contradicting events.
pub type Witness = String;

/// State at the end of a run, for liveness checkers.
#[derive(Clone, Debug)]
pub struct End {
    /// End time of the run.
    pub at: Time,
    /// Global stabilisation time (GST); `None` if the faults did not end before the run.
    pub gst: Option<Time>,
    /// Liveness timeout after GST, or after the request if that is later.
    pub patience: Duration,
    /// The cluster.
    pub cluster: Cluster,
    /// The nodes that must make progress: correct, up, and connected to enough others.
    pub core: NodeSet,
}

impl End {
    /// Whether a node must answer: it is in the core, or is a client on the network.
    pub fn must_answer(&self, node: NodeId) -> bool {
        self.core.contains(node) || !self.cluster.contains(node)
    }

    /// Whether the liveness timeout has expired for something due since `since`.
    pub fn is_overdue(&self, since: Time) -> bool {
        self.gst.is_some_and(|gst| self.at.since(gst.max(since)) >= self.patience)
    }
}

/// What the kernel knows of the requests of clients.
#[derive(Clone, Debug, Default)]
pub(crate) struct Answers {
    /// Requests that were answered.
    pub fulfilled: u64,
    /// Requests that wait and are not due yet.
    pub open: u64,
    /// Requests that are overdue at a service that answers older ones.
    pub late: u64,
    /// When the next of them falls due.
    pub next: Option<Time>,
    /// Why the service does not answer as it should.
    pub broken: Option<Witness>,
    /// Whether messages are lost at random until the end of the run.
    pub has_lasting_loss: bool,
}

/// What a checker reports at a moment of a run, and what follows from it.
#[derive(Debug)]
pub struct Obligations<'a> {
    end: &'a End,
    are_disks_intact: bool,
    answers: Option<&'a Answers>,
    fulfilled: u64,
    open: u64,
    late: u64,
    missing: u64,
    of_requests: bool,
    next: Option<Time>,
    broken: Option<Witness>,
}

impl<'a> Obligations<'a> {
    /// Returns a report at the moment `end`, at which the nodes in `end.core` owe what is theirs.
    pub const fn at(end: &'a End) -> Self {
        let (fulfilled, open, late) = (0, 0, 0);
        let (answers, of_requests, next, broken) = (None, false, None, None);
        Self {
            end,
            are_disks_intact: true,
            answers,
            fulfilled,
            open,
            late,
            missing: 0,
            of_requests,
            next,
            broken,
        }
    }

    /// The same, with what is known of the requests.
    pub(crate) const fn with_answers(
        end: &'a End,
        answers: &'a Answers,
        are_disks_intact: bool,
    ) -> Self {
        let mut all = Self::at(end);
        all.answers = Some(answers);
        all.are_disks_intact = are_disks_intact;
        all
    }

    /// Whether nodes that are down still have all that they made durable.
    pub const fn are_disks_intact(&self) -> bool {
        self.are_disks_intact
    }

    /// The time of the report.
    pub const fn now(&self) -> Time {
        self.end.at
    }

    /// Whether messages are lost at random until the end of the run. How often a detector then errs is
    /// measured, and not judged.
    pub const fn has_lasting_loss(&self) -> bool {
        match self.answers {
            Some(answers) => answers.has_lasting_loss,
            None => false,
        }
    }

    /// The nodes that owe what is theirs: honest, in working order, and connected with each other.
    pub const fn owing(&self) -> &'a NodeSet {
        &self.end.core
    }

    /// Reports that so many obligations were fulfilled.
    pub const fn fulfilled(&mut self, count: u64) {
        self.fulfilled += count;
    }

    /// Reports that every request is to be answered, which the kernel itself judges.
    pub fn answers(&mut self) {
        let Some(answers) = self.answers else { return };
        self.of_requests = true;
        self.fulfilled += answers.fulfilled;
        self.open += answers.open;
        self.late += answers.late;
        self.wait_until(answers.next);
        if self.broken.is_none() {
            self.broken.clone_from(&answers.broken);
        }
    }

    /// Reports what a node owes since a time; it is due the liveness timeout after that, or after GST if
    /// that is later.
    pub fn owed(&mut self, node: NodeId, since: Time, witness: impl FnOnce() -> Witness) {
        if !self.end.core.contains(node) {
            return;
        }
        let due = self.end.gst.and_then(|gst| gst.max(since).checked_add(self.end.patience));
        self.open_until(due, witness);
    }

    /// Reports something that must not be missing, whoever has it, and is since this time.
    pub fn missing(&mut self, since: Time, witness: impl FnOnce() -> Witness) {
        self.missing += 1;
        let due = self.end.gst.and_then(|gst| gst.max(since).checked_add(self.end.patience));
        self.open_until(due, witness);
    }

    fn open_until(&mut self, due: Option<Time>, witness: impl FnOnce() -> Witness) {
        match due {
            Some(due) if due <= self.end.at => {
                self.broken.get_or_insert_with(witness);
            }
            due => {
                self.open += 1;
                self.wait_until(due);
            }
        }
    }

    fn wait_until(&mut self, due: Option<Time>) {
        self.next = match (self.next, due) {
            (Some(next), Some(due)) => Some(next.min(due)),
            (next, due) => next.or(due),
        };
    }

    /// The evidence that something is overdue.
    pub fn broken(self) -> Option<Witness> {
        self.broken
    }

    /// What was reported, in numbers.
    pub(crate) const fn counts(&self) -> Counts {
        let Self { fulfilled, open, late, missing, of_requests, .. } = *self;
        Counts { fulfilled, open, late, missing, of_requests }
    }

    /// When the next obligation falls due that is open now.
    pub(crate) const fn next(&self) -> Option<Time> {
        self.next
    }
}

/// How many obligations were fulfilled, are open and not due, and are of an overloaded service.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) fulfilled: u64,
    pub(crate) open: u64,
    pub(crate) late: u64,
    /// How many things were reported as missing, due or not.
    pub(crate) missing: u64,
    /// Whether they are answers to requests.
    pub(crate) of_requests: bool,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::id::Cluster;
    use crate::values::time::Duration;

    fn end(at: u64, gst: Option<u64>) -> End {
        let time = |seconds| Time::ZERO + Duration::from_secs(seconds);
        let core = [NodeId(0)].into_iter().collect();
        let (cluster, patience) = (Cluster { n: 2 }, Duration::from_secs(10));
        End { at: time(at), gst: gst.map(time), patience, cluster, core }
    }

    /// Whether a node's obligation since 5 s is broken, and when the next falls due.
    fn owed(end: &End, node: u32) -> (bool, Option<u64>) {
        let since = Time::ZERO + Duration::from_secs(5);
        let mut all = Obligations::at(end);
        all.owed(NodeId(node), since, || "late".to_owned());
        let next = all.next().map(|at| at.as_nanos() / 1_000_000_000);
        (all.broken().is_some(), next)
    }

    #[test]
    fn what_is_owed_is_due_the_timeout_after_it_began_or_after_gst() {
        assert_eq!(owed(&end(14, Some(0)), 0), (false, Some(15)));
        assert_eq!(owed(&end(15, Some(0)), 0), (true, None));
        assert_eq!(owed(&end(15, Some(8)), 0), (false, Some(18)));
        assert_eq!(owed(&end(99, None), 0), (false, None), "liveness is not judged without GST");
        assert_eq!(owed(&end(99, Some(0)), 1), (false, None), "n1 is out of use for good");
    }

    #[test]
    fn what_must_not_be_missing_needs_no_debtor() {
        let missing = |at| {
            let end = end(at, Some(0));
            let mut all = Obligations::at(&end);
            all.missing(Time::ZERO, || "gone".to_owned());
            all.broken().is_some()
        };
        assert_eq!([9, 10].map(missing), [false, true]);
    }
}
