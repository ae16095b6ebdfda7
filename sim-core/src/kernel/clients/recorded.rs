//! The operations of all clients as the record of service reads them: in the order of their starts, with their fates.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;

use super::{Clients, Operation, Stage};
use crate::checking::service::RequestOutcome;
use crate::checking::service::outages::{Fate, Wait};
use crate::kernel::client_places::Place;
use crate::values::id::{ClientId, OpId};
use crate::values::time::{Duration, Time};

/// Under a fault, each such time that a request waits counts as an attempt without an answer. Otherwise a generous
/// timeout would hide that some clients or keys are out.
pub(crate) const LONGEST_ATTEMPT: Duration = Duration::from_secs(1);

/// What a request has in common with the others that a fault affects alike.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Kind {
    /// Requests with the same number need the same nodes.
    pub(crate) replicas: u32,
    pub(crate) is_write: bool,
}

/// A request at the end of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recorded {
    pub(crate) client: ClientId,
    pub(crate) wait: Wait,
    /// When its client stopped waiting, even if it would still take an answer.
    pub(crate) left: Option<Time>,
    /// Whether it was served; `None` if its deadline had not passed when the run ended or its client went away.
    pub(crate) is_served: Option<bool>,
    pub(crate) is_refused: bool,
    pub(crate) outcome: RequestOutcome,
    /// The time until its client's next request. In a closed loop, the request stands for all of it.
    pub(crate) turn: Duration,
    pub(crate) kind: Kind,
    pub(crate) place: Place,
    pub(crate) region: Option<usize>,
}

impl Recorded {
    /// Whether it was served, and not by a refusal.
    pub(crate) fn is_done_in_time(&self) -> Option<bool> {
        self.is_served.map(|is_served| is_served && !self.is_refused)
    }
}

impl Clients {
    /// The requests that metrics count until `end`: of all clients, or of those in one region.
    pub(crate) fn recorded(
        &self,
        end: Time,
        region: Option<usize>,
    ) -> impl Iterator<Item = Recorded> + '_ {
        let clients =
            self.ids().filter(|client| region.is_none() || self.region_of(*client) == region);
        let mut each: Vec<_> =
            clients.map(|client| self.recorded_of(client, end).peekable()).collect();

        // The clients by the start of their next requests.
        let mut next = BinaryHeap::new();
        for (client, own) in each.iter_mut().enumerate() {
            next.extend(own.peek().map(|request| Reverse((request.wait.asked, client))));
        }
        std::iter::from_fn(move || {
            let mut first = next.peek_mut()?;
            let Reverse((_, client)) = *first;
            let request = each[client].next();
            match each[client].peek() {
                Some(later) => *first = Reverse((later.wait.asked, client)),
                None => _ = PeekMut::pop(first),
            }
            request
        })
    }

    fn recorded_of(&self, client: ClientId, end: Time) -> impl Iterator<Item = Recorded> + '_ {
        let region = self.region_of(client);
        let mut operations = self.counted(&self.callers[client.0 as usize]).peekable();
        std::iter::from_fn(move || {
            let (sequence, operation) = operations.next()?;
            let Operation { started, ended, kind, place, .. } = operation;
            let op = OpId { client, sequence: sequence as u32 };
            let is_lost = self.is_lost(op);
            // A fault can take writes that are long past. That is a loss of data, and the outage begins with the fault.
            let is_answer =
                operation.stage == Stage::Done && (!is_lost || ended < Some(self.first_fault));
            let is_refused = operation.stage == Stage::Refused;
            let fate = match is_answer {
                true => operation.answer,
                // It changes nothing, and so shows no progress.
                false if is_refused && self.refusal_is_result => Fate::Repeated,
                false => Fate::Failed,
            };

            let outcome = match operation.stage {
                Stage::Done if is_lost => RequestOutcome::Lost,
                Stage::Done => RequestOutcome::Answered,
                Stage::Refused => RequestOutcome::Refused,
                _ => RequestOutcome::Unknown,
            };
            let is_served =
                self.is_in_time(&operation, end).map(|is_in_time| is_in_time && !is_lost);
            let left = self.left(&operation).filter(|at| *at <= end);
            let has_missed = is_served == Some(false) && !(is_lost && is_answer);
            let unanswered_attempts =
                self.unanswered_attempts(left.unwrap_or(end).since(started), has_missed);

            let measured = self.measured_start(sequence, started);
            let wait = Wait { over: ended, asked: started, measured, fate, unanswered_attempts };
            let next = operations.peek().map_or(ended.unwrap_or(end), |(_, next)| next.started);
            Some(Recorded {
                client,
                wait,
                left,
                is_served,
                is_refused,
                outcome,
                turn: next.since(started),
                kind,
                place,
                region,
            })
        })
    }

    fn unanswered_attempts(&self, waited: Duration, has_missed: bool) -> u32 {
        let timeout = self.workload.timeout;
        let attempt = match (has_missed, self.has_groups) {
            (false, false) => return 0,
            (false, true) => LONGEST_ATTEMPT,
            (true, false) => timeout,
            (true, true) => timeout.min(LONGEST_ATTEMPT),
        };
        let attempts = waited.as_nanos() / attempt.as_nanos().max(1);
        u32::try_from(attempts).unwrap_or(u32::MAX).max(u32::from(has_missed))
    }

    /// Whether an operation had its result by its deadline; `None` if it did not fall due.
    fn is_in_time(&self, operation: &Operation, end: Time) -> Option<bool> {
        let deadline = self.deadline();
        let is_due = operation.started.checked_add(deadline).is_some_and(|due| due <= end);
        if !is_due || operation.stage == Stage::Abandoned && !self.has_waited(operation, deadline) {
            return None;
        }
        let is_result = operation.stage == Stage::Done
            || operation.stage == Stage::Refused && self.refusal_is_result;
        Some(is_result && operation.ended.is_some_and(|at| at.since(operation.started) <= deadline))
    }

    /// Whether the write of an operation was acknowledged, and is lost.
    pub(super) fn is_lost(&self, op: OpId) -> bool {
        !self.lost.is_empty() && self.lost.binary_search(&op).is_ok()
    }

    /// Notes the acknowledged writes that the last leader lacks.
    pub(crate) fn lose(&mut self, mut lost: Vec<OpId>, first_fault: Time) {
        lost.sort_unstable();
        (self.lost, self.first_fault) = (lost, first_fault);
    }

    /// Whether each client asks again only when it has stopped waiting.
    pub(crate) const fn is_closed_loop(&self) -> bool {
        self.workload.rate.is_none() && !self.are_given
    }
}
