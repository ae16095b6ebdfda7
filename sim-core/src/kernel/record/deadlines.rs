//! The share of the requests that met their deadline, and the longest period in which none did.

use super::share;
use crate::checking::gauge::Measure;
use crate::checking::service::outages::{Fate, Wait};
use crate::kernel::clients::{Clients, Recorded};
use crate::values::time::{Duration, Time};

/// Reads requests in the order of their starts.
pub(super) struct Deadlines {
    /// The time before this is start-up.
    first: Time,
    /// Whether refusals end a period, as late answers to the last requests do.
    ends_with_refusals: bool,
    served: u128,
    due: u128,
    longest: Duration,
    /// The requests that were not served since the last that was.
    missed: Option<Missed>,
    last_served: Option<Time>,
}

#[derive(Clone, Copy)]
struct Missed {
    /// When the first of them was made.
    since: Time,
    /// When all of them had a late answer.
    answered: Option<Time>,
}

impl Deadlines {
    pub(super) const fn new(first: Time, clients: &Clients) -> Self {
        Self {
            first,
            ends_with_refusals: clients.are_agents,
            served: 0,
            due: 0,
            longest: Duration::ZERO,
            missed: None,
            last_served: None,
        }
    }

    pub(super) fn add(&mut self, request: &Recorded) {
        let Some(is_served) = request.is_done_in_time() else { return };
        let Wait { asked, over, fate, .. } = request.wait;
        self.due += 1;
        self.served += u128::from(is_served);

        // Of requests that are made at one instant, one that is served counts as the last.
        if !is_served && self.last_served != Some(asked) {
            let is_answer =
                if request.is_refused { self.ends_with_refusals } else { fate != Fate::Failed };
            let answered = over.filter(|_| is_answer);
            let missed =
                self.missed.get_or_insert(Missed { since: asked.max(self.first), answered });
            missed.answered = missed.answered.zip(answered).map(|(one, other)| one.max(other));
        } else if is_served && fate != Fate::ReadLocally {
            self.last_served = Some(asked);
            if let Some(missed) = self.missed.take() {
                self.longest = self.longest.max(asked.since(missed.since));
            }
        }
    }

    /// The share and the longest period.
    pub(super) fn measures(&self, end: Time) -> [Measure; 2] {
        let longest = match self.missed {
            _ if self.due == 0 => Measure::None,
            Some(Missed { since, answered: None, .. }) if end.since(since) >= self.longest => {
                Measure::Censored(end.since(since).as_millis_f64())
            }
            Some(Missed { since, answered: Some(at), .. }) => {
                Measure::Value(self.longest.max(at.since(since)).as_millis_f64())
            }
            _ => Measure::Value(self.longest.as_millis_f64()),
        };
        [share(self.served, self.due), longest]
    }
}
