//! The checkers of the work problem.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use sim_core::checker::{Checker, Witness};
use sim_core::history::{self, Event};
use sim_core::id::NodeId;
use sim_core::obligations::Obligations;
use sim_core::time::{Duration, Time};

use super::{Job, Notice, Status, Submit, Token};

pub(super) type Entry = history::Entry<Submit, Notice>;

const fn notice(entry: &Entry) -> Option<&Notice> {
    match &entry.event {
        Event::Indicated { indication, .. } => Some(indication),
        _ => None,
    }
}

/// A time to the millisecond, in seconds.
fn seconds(span: Duration) -> Time {
    Time::ZERO + Duration::from_millis(span.as_nanos() / 1_000_000)
}

/// Checks that the keeper retains its jobs, and that each removed one gets a result.
#[derive(Default)]
pub(super) struct NoJobLost {
    /// The stored jobs, each with the duration of its work.
    stored: BTreeMap<Job, Duration>,
    /// The jobs without a result that are not handed out again, and when their work should be complete.
    removed: BTreeMap<Job, Time>,
}

impl NoJobLost {
    fn update(&mut self, job: Job, status: Status, at: Time) {
        let takes = *self.stored.entry(job).or_default();
        if status == Status::Removed {
            self.removed.entry(job).or_insert(at + takes);
        } else {
            self.removed.remove(&job);
        }
    }
}

impl Checker<Submit, Notice> for NoJobLost {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        match *notice(entry)? {
            Notice::Accepted(job) => _ = self.stored.entry(job).or_default(),
            Notice::Queued { job, takes } => _ = self.stored.insert(job, takes),
            Notice::Closed(job, status) => self.update(job, status, entry.at),
            Notice::Wrote(job, _) => _ = self.removed.remove(&job),
            Notice::Restored(ref jobs) => {
                jobs.iter().for_each(|(job, status)| self.update(*job, *status, entry.at));
                let kept: BTreeSet<Job> = jobs.iter().map(|(job, _)| *job).collect();
                let lost = self.stored.keys().find(|job| !kept.contains(job))?;
                let (node, at) = (entry.node, entry.at);
                return Some(format!(
                    "{node} had accepted {lost}, and restarts without it at {at} s"
                ));
            }
            _ => {}
        }
        None
    }

    fn is_tested_by(&self, entry: &Entry) -> bool {
        matches!(notice(entry), Some(Notice::Accepted(_)))
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        for (job, due) in &self.removed {
            obligations.missing(*due, || {
                format!("{job} was acknowledged before its work, and never got a result")
            });
        }
        true
    }
}

/// Checks the executions of each job for overlaps.
#[derive(Default)]
pub(super) struct OneHolder {
    holders: BTreeMap<Job, (NodeId, Time)>,
}

impl Checker<Submit, Notice> for OneHolder {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        let (node, at) = (entry.node, entry.at);
        match entry.event {
            Event::Indicated { indication: Notice::Began(job, _), .. } => {
                let (other, since) = self.holders.insert(job, (node, at))?;
                Some(format!("{other} holds {job} since {since} s when {node} takes it at {at} s"))
            }
            Event::Indicated { indication: Notice::Ended(..), .. }
            | Event::Crashed
            | Event::Corrupted => {
                self.holders.retain(|_, (holder, _)| *holder != node);
                None
            }
            _ => None,
        }
    }

    fn is_tested_by(&self, entry: &Entry) -> bool {
        matches!(notice(entry), Some(Notice::Began(..)))
    }
}

/// Checks that no task gets a second result.
#[derive(Default)]
pub(super) struct OneResult {
    results: BTreeMap<Job, (Token, Time)>,
}

impl Checker<Submit, Notice> for OneResult {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        let Notice::Wrote(job @ Job::Task(_), token) = *notice(entry)? else { return None };
        let at = entry.at;
        let (first, then) = self.results.insert(job, (token, at))?;
        Some(format!(
            "{job} gets a result with token {first} at {then} s, and another with token {token} at {at} s"
        ))
    }

    fn is_tested_by(&self, entry: &Entry) -> bool {
        matches!(notice(entry), Some(Notice::Wrote(Job::Task(_), _)))
    }
}

/// Checks that no write overtakes that of a later holder.
#[derive(Default)]
pub(super) struct TokenOrder {
    latest: BTreeMap<Job, Token>,
}

impl Checker<Submit, Notice> for TokenOrder {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        let Notice::Wrote(job, token) = *notice(entry)? else { return None };
        let higher = self.latest.insert(job, token).filter(|before| *before > token)?;
        Some(format!(
            "a write for {job} with token {token} is accepted at {} s, after one with token {higher}",
            entry.at
        ))
    }

    fn is_tested_by(&self, entry: &Entry) -> bool {
        matches!(notice(entry), Some(Notice::Wrote(..)))
    }
}

/// What is known of a task.
#[derive(Default)]
struct Task {
    takes: Duration,
    is_closed: bool,
    expiries: u32,
    /// The lease that expired last, if it was not renewed.
    unrenewed: Option<Duration>,
}

/// Checks that tasks end. Only the oldest open one is due, so a queue that is overloaded and moves is not stalled.
#[derive(Default)]
pub(super) struct Termination {
    tasks: BTreeMap<Job, Task>,
    /// The tasks from the oldest open one on.
    order: VecDeque<Job>,
    /// When the first of them became the oldest.
    since: Time,
}

impl Termination {
    fn update(&mut self, job: Job, at: Time, change: impl FnOnce(&mut Task)) {
        if job == Job::Lock {
            return;
        }
        if self.order.is_empty() {
            self.since = at;
        }
        change(self.tasks.entry(job).or_insert_with(|| {
            self.order.push_back(job);
            Task::default()
        }));
        while self.order.front().is_some_and(|oldest| self.tasks[oldest].is_closed) {
            self.order.pop_front();
            self.since = at;
        }
    }
}

impl Checker<Submit, Notice> for Termination {
    fn observe(&mut self, entry: &Entry) -> Option<Witness> {
        let at = entry.at;
        match *notice(entry)? {
            Notice::Accepted(job) => self.update(job, at, |_| {}),
            Notice::Queued { job, takes } => self.update(job, at, |task| task.takes = takes),
            Notice::Wrote(job, _) | Notice::Closed(job, _) => {
                self.update(job, at, |task| task.is_closed = true);
            }
            Notice::Expired { job, unrenewed } => self.update(job, at, |task| {
                task.expiries += 1;
                task.unrenewed = unrenewed;
            }),
            Notice::Restored(ref jobs) => {
                for (job, status) in jobs {
                    self.update(*job, at, |task| task.is_closed |= *status != Status::Open);
                }
            }
            _ => {}
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        if let Some(job) = self.order.front() {
            let Task { takes, expiries, unrenewed, .. } = self.tasks[job];
            let complete = self.since + takes;
            obligations.missing(complete, || match unrenewed {
                Some(lease) if lease <= takes && expiries > 1 => format!(
                    "{job} never ends: its {} s of work outlast a lease of {} s that is not renewed, in each of \
                     {expiries} attempts",
                    seconds(takes),
                    seconds(lease)
                ),
                _ if expiries > 1 => format!("{job} does not end: {expiries} leases on it expired"),
                _ => format!("{job} does not end, and is the oldest since {} s", self.since),
            });
        }
        obligations.answers();
        true
    }
}
