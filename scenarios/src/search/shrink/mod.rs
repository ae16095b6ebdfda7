//! Shrinking: finds the smallest scenario that reproduces a failure.
//!
//! The run's own schedule is written down strike by strike, and strikes are left out by delta
//! debugging; then nodes, requests, time and settings are made fewer, until nothing can be made
//! smaller or the tries are used up. A candidate counts only if it breaks the same property, with
//! the protocol's assumptions held, or exceeded, as they were. Where no property is broken, a metric
//! beyond an expected limit is what counts.
//!
//! Candidates are made in order of preference, tried in parallel, and the first in order that works
//! is taken: the result does not depend on the number of threads.

mod ddmin;
mod document;
mod failure;
mod limit;
mod cluster;
mod schedule;
mod simpler;
mod settings;
mod single;
mod storm;
mod stalls;
mod written;
mod trial;
mod passes;

use records::guard::guarded;
use serde_json::Value as Json;
use sim_core::outcome::{Measure, Outcome};
use sim_core::progress::Probe;
use sim_core::time::{Duration, Time};

use self::trial::Allow;
use super::policy::Policy;
use crate::base::error::Error;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::load::point::{self, Point};

pub use failure::Failure;
pub(crate) use failure::{expected_at, judged};
pub use limit::Limit;
pub(crate) use schedule::aimed;
pub(crate) use trial::SEEDS_OF_A_TRY;
pub(crate) use written::{Source, Unwritten, draft, in_words, kept_point, regression};
pub use written::{file_of, headline, sentence, written};
pub(crate) use written::{in_toml, regression_test};

/// A scenario, and the run of it that fails.
#[derive(Clone, Debug)]
pub struct FailingCase {
    /// The scenario without its name: what is run.
    pub document: Json,
    /// The seed.
    pub seed: u64,
    /// How often something struck.
    pub strikes: usize,
    /// The number of nodes.
    pub nodes: u32,
    /// The horizon.
    pub horizon: Duration,
    /// The events until the failure.
    pub events: u64,
    /// When it failed.
    pub(crate) failed_at: Time,
    /// The operations that clients asked for.
    pub operations: u64,
    /// The value of the metric whose limit was missed.
    pub value: Option<Measure>,
}

impl FailingCase {
    fn new(document: Json, point: &Point, outcome: &Outcome, limit: Option<&Limit>) -> Self {
        let setup = point.simulation.setup();
        let operations = match outcome.metrics.ops_count {
            Measure::Value(count) | Measure::Censored(count) => count as u64,
            Measure::None => 0,
        };
        Self {
            document,
            seed: outcome.seed,
            strikes: outcome.strikes.len(),
            nodes: setup.nodes,
            horizon: setup.horizon,
            events: outcome.events,
            failed_at: outcome.first_violation().map_or(outcome.ended, |breach| breach.at),
            operations,
            value: limit.map(|limit| limit.value(outcome)),
        }
    }
}

/// The seeds that smaller scenarios are tried on unless others are named.
pub(crate) const OTHERS: Seeds = Seeds::Range(0, 50);

/// How many smaller scenarios are tried unless another number is given.
pub(crate) const MOST_TRIES: u64 = 5_000;

/// What is to be shrunk, and how far one may go.
pub struct Task<'a> {
    /// The point whose run fails.
    pub point: &'a Point,
    /// The seed of that run.
    pub seed: u64,
    /// Seeds that each candidate is tried on when its own does not fail.
    pub others: Seeds,
    /// How many candidates are tried at most.
    pub most_tries: u64,
    /// The limits on metrics that are expected at the point.
    pub limits: Vec<Limit>,
}

/// What came of it.
pub struct Shrunk {
    /// What fails.
    pub failure: Failure,
    /// The limit that is missed, if no property is broken.
    pub limit: Option<Limit>,
    /// The run as it was.
    pub before: FailingCase,
    /// The smallest that was found.
    pub after: FailingCase,
    /// How many candidates were tried.
    pub tries: u64,
    /// Whether there were tries left when nothing could be made smaller.
    pub is_finished: bool,
}

/// Shrinks the run of a task, telling `progress` after each pass that got somewhere; `Err` is the
/// outcome of a run that does not fail.
///
/// # Errors
/// The outcome of the run, if there is nothing in it to shrink.
pub fn shrink(
    task: &Task<'_>,
    progress: &(dyn Fn(&FailingCase, u64) + Sync),
) -> Result<Shrunk, Box<Outcome>> {
    let rules = Rules {
        work: None,
        fixed: &of_system(task.point, false),
        expected: &[],
        is_known: &|_, _| false,
        progress: &|shrunk| progress(&shrunk.after, shrunk.tries),
        is_stopped: &|| false,
    };
    under(task, rules, guarded(task.point.simulation.as_ref(), task.seed))
}

/// The work of a run, in events of Raft: to set it up takes about as long as so many of them.
pub(crate) const fn cost(events: u64, event_cost: u64) -> u64 {
    events.saturating_mul(event_cost).saturating_add(SET_UP)
}

/// The work of a system call of a program.
pub(crate) const CALL: u64 = 30;

/// The work of building a scenario and beginning its run.
const SET_UP: u64 = 2_000;

/// What shrinking must keep, and when it ends.
#[derive(Clone, Copy)]
pub(crate) struct Rules<'a> {
    /// The budget of a case that is to become a regression test; see [`cost`].
    ///
    /// Such a case must not fail for a reason of its own, or it would go on failing once the bug is fixed. So no fault
    /// of links becomes endless, a stall keeps the timeouts that it has or their defaults, and a request is left.
    pub(crate) work: Option<u64>,
    /// The paths of the settings that stay.
    pub(crate) fixed: &'a [String],
    /// The properties that count beside the guarantees.
    pub(crate) expected: &'a [String],
    /// Whether a run shows a failure that is known, to which shrinking must not drift.
    pub(crate) is_known: &'a (dyn Fn(&Point, &Outcome) -> bool + Sync),
    /// Hears of each smaller case.
    pub(crate) progress: &'a (dyn Fn(&Shrunk) + Sync),
    /// Ends it with the smallest case so far.
    pub(crate) is_stopped: &'a (dyn Fn() -> bool + Sync),
}

/// The paths of the settings by which a scenario describes its system. A failure without them may have another cause.
pub(crate) fn of_system(point: &Point, with_nodes: bool) -> Vec<String> {
    let mut paths = point.paths_in(key::PROTOCOL);
    paths.retain(|path| path != key::RESOLVED_FROM.path);
    // Some protocols are safe only with one writer.
    paths.push(key::WRITERS.path.to_owned());
    paths.retain(|path| {
        let is_written = point.is_given(path);
        if path == key::NODES.path {
            with_nodes && is_written
        } else {
            is_written || point.derived.system.is_some()
        }
    });
    paths
}

/// Shrinks the run with this outcome under some rules. The error is that outcome, if it is no failure.
pub(crate) fn under(
    task: &Task<'_>,
    rules: Rules<'_>,
    outcome: Outcome,
) -> Result<Shrunk, Box<Outcome>> {
    // The violation of a guarantee must stay one, and not shrink to settings that permit it.
    let mut expected = rules.expected.to_vec();
    expected.retain(|property| !outcome.is_promised(property));
    let outcome = judged(outcome, &expected);

    let missed = || {
        let mut limits = task.limits.iter();
        limits.find_map(|limit| Some((limit.missed(&outcome)?, Some(limit.missed_bound(&outcome)))))
    };
    let found = Failure::of(&outcome).map(|failure| (failure, None)).or_else(missed);
    let Some((failure, limit)) = found else {
        return Err(Box::new(outcome));
    };

    let scenario = &task.point.scenario;
    let build = |document: &Json| point::build(scenario, point::settings(document), Vec::new());
    let resolved = task.point.resolved();
    let document = document::terse(&resolved, rules.fixed, |less| {
        build(less).is_ok_and(|point| point.resolved() == resolved)
    });
    let before = FailingCase::new(document, task.point, &outcome, limit.as_ref());

    let best = before.clone();
    let mut shrinker = Shrinker {
        task,
        failure,
        limit,
        is_planted: true,
        keeps_quorum: rules.work.is_some() && !trial::ends_without_quorum(task.point, &outcome),
        best,
        before,
        expected,
        tries: 0,
        work: rules.work,
        rules,
        policy: Policy::of(task.point.entry),
        probe: Probe::attached().unwrap_or_default(),
    };
    shrinker.is_planted =
        task.point.simulation.setup().mutant.is_some() && shrinker.is_its_doing(&shrinker.before);
    shrinker.all();
    Ok(shrinker.result(!shrinker.is_spent()))
}

/// Shrinks on so many threads; the inner error is the outcome of a run that does not fail.
///
/// # Errors
/// When the system gives no threads.
pub(crate) fn on_threads(
    task: &Task<'_>,
    jobs: usize,
    progress: &(dyn Fn(&FailingCase, u64) + Sync),
) -> Result<Result<Shrunk, Box<Outcome>>, Error> {
    Ok(crate::base::pool::pool(jobs)?.install(|| shrink(task, progress)))
}

/// Shrinking under way.
struct Shrinker<'a> {
    task: &'a Task<'a>,
    failure: Failure,
    limit: Option<Limit>,
    /// Whether the failure is the doing of a bug that is planted.
    is_planted: bool,
    /// Whether enough nodes must stay in use. A test with fewer is undecided once its bug is fixed.
    keeps_quorum: bool,
    best: FailingCase,
    tries: u64,
    /// The work that is left, if a regression test is made.
    work: Option<u64>,
    before: FailingCase,
    /// The expected properties that the protocol does not guarantee.
    expected: Vec<String>,
    rules: Rules<'a>,
    policy: &'static Policy,
    /// That of its caller, for the runs on other threads.
    probe: Probe,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::scenario::of_text;

    #[test]
    fn of_a_run_that_fails_before_its_first_event_there_is_none_with_fewer_events() {
        let text = "horizon = \"1s\"\n[protocol]\nkind = \"voting\"\nnodes = 3\n";
        let scenario = of_text("vote.toml", text).unwrap_or_else(|error| panic!("{error}"));
        let point = &scenario.points[0];
        // As of a protocol that panics when it boots.
        let outcome = Outcome::panicked(0, "no disk".to_owned());
        let failure = Failure::of(&outcome).expect("a panic is one");
        let best = FailingCase::new(point.resolved(), point, &outcome, None);
        let limits = Vec::new();
        let task = Task { point, seed: 0, others: OTHERS, most_tries: 9, limits };
        let progress = &|_: &Shrunk| {};
        let (task, limit) = (&task, None);
        let rules = Rules {
            work: None,
            fixed: &[],
            expected: &[],
            is_known: &|_, _| false,
            progress,
            is_stopped: &|| false,
        };
        let mut shrinker = Shrinker {
            rules,
            policy: Policy::of(point.entry),
            probe: Probe::default(),
            task,
            failure,
            limit,
            is_planted: false,
            keeps_quorum: false,
            before: best.clone(),
            expected: Vec::new(),
            best,
            tries: 0,
            work: None,
        };
        shrinker.take_another_seed();
        assert_eq!((shrinker.tries, shrinker.best.events), (1, 0));
    }
}
