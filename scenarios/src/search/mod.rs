//! The search for a failing run, which `synod fuzz` and `synod-test` share. It prints nothing.
//!
//! A search takes these steps:
//!
//! 1. It replays the cases that earlier searches have saved in its [`Corpus`].
//! 2. It draws cases by swarm testing (Groce and others, ISSTA 2012): each has its own settings and its own few kinds of
//!    fault. After a while, one case in four is a [`storm`], and another has a fault that is [aimed](aim) at a step of
//!    an earlier run. [Machines](machines) have styles of their own. Some runs are repeated, to check that they are deterministic.
//! 3. It saves the first counterexample and announces it. Shrinking can take long, and must not put a finding at risk.
//! 4. It shrinks that case, and improves the file as it goes.
//!
//! Budgets count work and runs, so the result depends neither on the machine's speed nor on the number of threads.

pub(crate) mod policy;
pub mod shrink;
pub(crate) mod explore;
mod dice;
mod faults;
mod recovery;
mod storm;
mod episodes;
mod stretches;
mod aim;
mod base;
mod settings;
mod load;
mod machines;
mod cases;
mod origin;
mod corpus;
mod determinism;
mod known;
mod replay;
mod tally;
mod watch;
mod draw;
mod report;
mod finding;
#[cfg(feature = "command-line")]
pub(crate) mod necessity;
pub mod task;

use std::collections::{BTreeMap, VecDeque};
use std::sync::OnceLock;

use sim_core::machine::Evidence;
use sim_core::progress::Probe;

use self::cases::Swarm;
pub(crate) use self::corpus::Corpus;
pub(crate) use self::determinism::FIRST_RUN;
pub(crate) use self::episodes::MAIN_KINDS;
pub(crate) use self::finding::Finding;
pub(crate) use self::report::Report;
pub use self::report::undecided;
pub(crate) use self::tally::{Budget, Tally};
pub(crate) use self::watch::{Display, Watch};
use crate::base::edit::Edits;
use crate::load::point::Point;
use crate::load::scenario::Scenario;

/// What is searched, and for how long.
pub(crate) struct Request<'a> {
    pub(crate) scenario: &'a Scenario,
    /// What the command has laid over it.
    pub(crate) edits: &'a Edits,
    pub(crate) corpus: Corpus,
    /// The number of the first case.
    pub(crate) first: u64,
    pub(crate) budget: Budget,
    /// `None` leaves the fault model to the protocol's contract.
    pub(crate) test: Option<TestModel<'a>>,
}

/// The fault model of a test in Rust. The faults and settings that it has written are part of every case, because its
/// invariants may count on them.
pub(crate) struct TestModel<'a> {
    /// The only kinds of fault that are drawn.
    pub(crate) kinds: Option<&'a [&'a str]>,
    /// A failure with one of these texts in its message or its story does not end the search.
    pub(crate) known: &'a [String],
}

/// The client of a search.
pub(crate) trait Observer: Sync {
    /// Returns what the drawn case has shown that has just been run, unless its simulation knows that.
    fn ran(&mut self) -> Evidence {
        Evidence::default()
    }

    /// The digests of the real files that the runs have read so far, by their paths.
    fn files(&self, _point: &Point, _evidence: &Evidence) -> BTreeMap<String, String> {
        BTreeMap::new()
    }

    /// Hears of a counterexample that has been saved, before it is shrunk.
    fn found(&mut self, finding: &Finding);

    /// Whether shrinking is to end before its budget does.
    fn is_stopped(&self) -> bool {
        false
    }
}

pub(crate) struct Search<'a> {
    request: &'a Request<'a>,
    watch: &'a Watch<'a>,
    swarm: Swarm<'a>,
    /// One for each thread, while it runs.
    probes: OnceLock<Vec<Probe>>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(request: &'a Request<'a>, watch: &'a Watch<'a>) -> Self {
        assert!(!request.scenario.points.is_empty(), "cases are drawn around a point");
        let swarm = match &request.test {
            Some(test) => Swarm::of_test(request.scenario, test.kinds, request.first),
            None => Swarm::new(request.scenario),
        };
        Self { request, watch, swarm, probes: OnceLock::new() }
    }

    /// Whether cases have faults of this kind.
    pub(crate) fn draws(&self, kind: &str) -> bool {
        self.swarm.draws(kind)
    }

    /// Makes runs that end with the search. `None` if it has ended.
    fn watched<T>(&self, runs: impl FnOnce() -> T) -> Option<T> {
        let probes = self.probes.get().expect("the search has begun");
        let probe = &probes[rayon::current_thread_index().unwrap_or(0) % probes.len()];
        if self.watch.is_stopped() { None } else { probe.watch(runs) }
    }

    /// Runs on the threads of the caller's pool.
    pub(crate) fn run(&self, observer: &mut dyn Observer) -> Report {
        let mut report = self.watch.around(Watch::is_stopped, |probes| {
            self.probes.set(probes.to_vec()).expect("a search runs once");
            self.until_failure(observer)
        });
        report.is_interrupted = self.watch.is_interrupted();
        report.gaps = self.gaps(&report);
        let note = self.note_of_time(&report);
        report.replayed.notes.extend(note);
        report
    }

    fn until_failure(&self, observer: &mut dyn Observer) -> Report {
        let mut report = Report {
            replayed: self.replay(),
            tally: Tally::new(self.request.first, self.request.budget),
            finding: None,
            difference: None,
            cancelled: None,
            is_interrupted: false,
            gaps: Vec::new(),
        };

        // A test has failed with its first failure. Other searches go on, and look for a different one.
        let failing = report.replayed.failing.iter().find(|saved| !saved.is_known);
        if self.request.test.is_some() && (failing.is_some() || !report.replayed.invalid.is_empty())
        {
            report.difference =
                failing.and_then(|saved| self.difference(&saved.point, &saved.outcome));
            return report;
        }
        for saved in &report.replayed.failing {
            report.tally.skipped.insert(saved.reason.clone(), 0);
        }

        let mut open_series = VecDeque::new();
        while self.goes_on(&report.tally) && !self.watch.is_stopped() {
            self.watch.set_progress(report.tally.progress(), report.tally.runs);
            let batch = self.draw_batch(&mut report.tally, &mut open_series, observer);
            (report.difference, report.cancelled) = (batch.difference, batch.cancelled);

            if let Some(run) = batch.counterexample {
                let mut finding = Finding::new(run, report.tally.runs);
                // A case that does not repeat can be neither shrunk nor replayed.
                if report.difference.is_none() {
                    self.keep(&mut finding, &report.tally, observer);
                }
                report.finding = Some(finding);
            }
            if report.finding.is_some() || report.difference.is_some() {
                break;
            }
        }
        report
    }
}

/// The point without one entry of its schedule of faults.
pub(crate) fn without_fault(point: &Point, place: usize) -> Option<Point> {
    point.vary().without_fault(place).build()
}
