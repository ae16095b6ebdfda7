//! Checkers of the service that clients get: progress, and availability.

use std::marker::PhantomData;

use sim_core::checker::{Checker, End, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::obligations::Obligations;
use sim_core::time::{Duration, Time};

use crate::run::RUN;
use crate::told::{Told, ToldOf};
use crate::workload::{Workload, counts_twice};

/// Writes do not fail for ever.
pub(crate) const PROGRESS: &str = "progress";

/// Enough requests succeed.
pub(crate) const AVAILABILITY: &str = "availability";

/// So many writes in a row are not lost by chance.
const IN_A_ROW: usize = 10;

/// So many requests of one type do not all fail by chance.
const OF_A_TYPE: u64 = 3;

/// Checks [`PROGRESS`], without which a program that ignores all writes would pass.
pub(crate) struct Writes<W> {
    /// Requests without an outcome: their type, and whether they write.
    open: SortedMap<OpId, (String, bool)>,
    done: u64,
    /// When writes were given up, since the last one succeeded.
    given_up: Vec<Time>,
    /// On Maelstrom's wire, for each type: how many have failed since when; `None` once one has succeeded.
    failures: SortedMap<String, Option<(u64, Time)>>,
    of: PhantomData<fn() -> W>,
}

impl<W> Writes<W> {
    pub(crate) fn new() -> Self {
        let (open, failures) = (SortedMap::new(), SortedMap::new());
        Self { open, done: 0, given_up: Vec::new(), failures, of: PhantomData }
    }

    /// The last writes that fail are given up after all others have succeeded, and are few beside them.
    fn are_failing(&self) -> bool {
        self.given_up.len() >= IN_A_ROW.max(self.done as usize / 4)
    }

    fn failing_type(&self) -> Option<(&String, (u64, Time))> {
        let mut failed = self.failures.iter().filter_map(|(kind, it)| Some((kind, (*it)?)));
        failed.find(|(_, (count, _))| *count >= OF_A_TYPE)
    }
}

impl<W: Workload> Checker<W::Request, ToldOf<W>> for Writes<W> {
    fn observe(&mut self, entry: &Entry<W::Request, ToldOf<W>>) -> Option<Witness> {
        let (kind, is_maelstrom) = RUN.with_borrow(|run| (run.kind, run.is_maelstrom));
        match &entry.event {
            Event::Requested { op, request, .. } => {
                let body = W::ask(kind?, *op, request);
                let kind = body["type"].as_str()?;
                let changes = ["broadcast", "add", "echo", "generate"].contains(&kind);
                self.open
                    .insert(*op, (kind.to_owned(), counts_twice(&body) || is_maelstrom && changes));
            }
            Event::Indicated { answers: Some(op), indication } => {
                let (kind, writes) = self.open.remove(op)?;
                let is_done = matches!(indication, Told::It(it) if !W::is_failure(it));
                if writes && is_done {
                    (self.done, self.given_up) = (self.done + 1, Vec::new());
                } else if writes {
                    self.given_up.push(entry.at);
                }
                if is_maelstrom {
                    let failures = self.failures.entry(kind).or_insert(Some((0, entry.at)));
                    *failures =
                        failures.filter(|_| !is_done).map(|(count, since)| (count + 1, since));
                }
            }
            _ => {}
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        obligations.fulfilled(self.done);
        if self.are_failing() {
            let (count, since) = (self.given_up.len(), self.given_up[0]);
            obligations
                .missing(since, || format!("clients gave up all {count} writes since {since} s"));
        }
        if let Some((kind, (count, since))) = self.failing_type() {
            obligations.missing(since, || format!("all {count} requests of type `{kind}` failed"));
        }
        true
    }

    fn is_settled(&self, _: &NodeSet) -> bool {
        !self.are_failing() && self.failing_type().is_none()
    }
}

/// A request that is open for so long at the end of a run has failed.
const OPEN_FOR: Duration = Duration::from_secs(5);

/// Checks [`AVAILABILITY`]: the share of the requests that get neither an error nor a timeout.
pub(crate) struct Successes<W> {
    /// When each request was made, and whether its first answer was a success.
    requests: SortedMap<OpId, (Time, Option<bool>)>,
    of: PhantomData<fn() -> W>,
}

impl<W> Successes<W> {
    pub(crate) fn new() -> Self {
        Self { requests: SortedMap::new(), of: PhantomData }
    }
}

impl<W: Workload> Checker<W::Request, ToldOf<W>> for Successes<W> {
    fn observe(&mut self, entry: &Entry<W::Request, ToldOf<W>>) -> Option<Witness> {
        let (op, is_success) = match &entry.event {
            Event::Requested { op, .. } => {
                self.requests.entry(*op).or_insert((entry.at, None));
                return None;
            }
            Event::Abandoned { op }
            | Event::Indicated { answers: Some(op), indication: Told::Unsent } => {
                self.requests.remove(op);
                return None;
            }
            Event::Indicated { indication: Told::Error(op), .. } => (op, false),
            Event::Indicated { answers: Some(op), indication } => {
                (op, matches!(indication, Told::It(it) if !W::is_failure(it)))
            }
            _ => return None,
        };
        self.requests.get_mut(op)?.1.get_or_insert(is_success);
        None
    }

    fn conclude(&mut self, end: &End) -> Option<Witness> {
        let share = RUN.with_borrow(|run| run.availability)?;
        let ended = || {
            self.requests
                .iter()
                .filter(|(_, (at, it))| it.is_some() || end.at.since(*at) >= OPEN_FOR)
        };
        let failed = || ended().filter(|(_, (_, it))| *it != Some(true));
        let (op, (at, _)) = failed().min_by_key(|(_, (at, _))| *at)?;
        let (count, all) = (failed().count(), ended().count());
        (((all - count) as f64) < share * all as f64)
            .then(|| format!("{count} of {all} requests failed, the first {op} at {at} s"))
    }
}
