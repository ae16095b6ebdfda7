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
mod limit;
mod cluster;
mod schedule;
mod simpler;
mod settings;
mod single;
mod written;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use rayon::iter::{
    IndexedParallelIterator as _, IntoParallelRefIterator as _, ParallelIterator as _,
};
use records::guard::{counted, guarded, shielded};
use serde_json::{Value as Json, json};
use sim_core::fault::{Fault, FaultKind};
use sim_core::outcome::{Measure, Outcome, Verdict};
use sim_core::settings::Origin;
use sim_core::target::Target;
use sim_core::time::{Duration, Time};
use sim_core::trace::StepKind;
use sim_core::workload::ClientsAt;

use self::document::{Step, below, without};
use crate::base::error::Error;
use crate::base::seeds::Seeds;
use crate::load::point::{self, Point};

pub use limit::Limit;
pub(crate) use schedule::aimed;
pub use written::{file_of, headline, in_toml, regression_test, sentence, written};
pub(crate) use written::{in_words, kept_point};

/// What a run showed, and what a smaller one has to show too.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The verdict.
    pub verdict: Verdict,
    /// The property that broke first, the message of a panic, or the limit that was missed.
    pub reason: String,
    /// Whether what had struck until then was within the protocol's assumptions.
    pub assumptions_held: bool,
}

impl Failure {
    /// What failed in a run; `None` if nothing did that could be told again.
    pub fn of(outcome: &Outcome) -> Option<Self> {
        let reason = match (outcome.verdict, outcome.first_violation()) {
            (Verdict::Unsafe | Verdict::Stalled, Some(breach)) => breach.property.to_owned(),
            // Numbers in a message are of one run.
            (Verdict::Panicked, _) => outcome.reason.replace(|c: char| c.is_ascii_digit(), ""),
            _ => return None,
        };
        let held = outcome.assumptions_held;
        Some(Self { verdict: outcome.verdict, reason, assumptions_held: held })
    }
}

/// A scenario, and the run of it that fails.
#[derive(Clone, Debug)]
pub struct Case {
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
    pub failed_at: Time,
    /// The operations that clients asked for.
    pub operations: u64,
    /// The value of the metric whose limit was missed.
    pub value: Option<Measure>,
}

impl Case {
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
pub const OTHERS: Seeds = Seeds::Range(0, 50);

/// How many smaller scenarios are tried unless another number is given.
pub const MOST_TRIES: u64 = 5_000;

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
    pub before: Case,
    /// The smallest that was found.
    pub after: Case,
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
    progress: &(dyn Fn(&Case, u64) + Sync),
) -> Result<Shrunk, Box<Outcome>> {
    shrink_until(
        task,
        None,
        &of_system(task.point, false),
        &|it| progress(&it.after, it.tries),
        &AtomicBool::new(false),
    )
}

/// The work of a run, in events of Raft: to set it up takes about as long as so many of them.
pub(crate) const fn cost(events: u64, event_cost: u64) -> u64 {
    events.saturating_mul(event_cost).saturating_add(SET_UP)
}

/// The work of building a scenario and beginning its run.
const SET_UP: u64 = 2_000;

/// Shrinks a case that is to become a regression test, with at most so much work; see [`cost`].
///
/// A smaller case must not fail for a reason of its own, or it would go on failing once the bug is fixed. So no fault
/// of links becomes endless, a stall keeps the timeouts that it has or their defaults, and a request is left.
pub(crate) fn for_a_test(
    task: &Task<'_>,
    work: u64,
    fixed: &[String],
    progress: &(dyn Fn(&Shrunk) + Sync),
    stopped: &AtomicBool,
) -> Result<Shrunk, Box<Outcome>> {
    shrink_until(task, Some(work), fixed, progress, stopped)
}

/// The paths of the settings by which a scenario describes its system. A failure without them may have another cause.
pub(crate) fn of_system(point: &Point, with_nodes: bool) -> Vec<String> {
    let (written, resolved) = (point.document(), point.resolved());
    let keys = resolved["protocol"].as_object().into_iter().flat_map(|it| it.keys());
    let keys = keys.filter(|key| *key != crate::load::identity::RESOLVED_FROM);
    let mut paths: Vec<String> = keys.map(|key| format!("protocol.{key}")).collect();
    // Some protocols are safe only with one writer.
    paths.push("workload.writers".to_owned());
    paths.retain(|path| {
        let is_written = written.at(path).is_some_and(|it| it.origin != Origin(0));
        if path == "protocol.nodes" {
            with_nodes && is_written
        } else {
            is_written || point.derived.system.is_some()
        }
    });
    paths
}

/// The faults of a point that never end, but for crashes that a contract would count.
pub(crate) fn endless(point: &Point) -> usize {
    let is_hosted = crate::base::registry::is_hosted(point.entry);
    let faults = point.simulation.setup().faults.iter();
    faults
        .filter(|spec| {
            let is_crash = spec.fault.kind().info().knobs.contains(&"restart_after");
            spec.lasts.is_none() && if is_crash { is_hosted } else { spec.fault.kind().lasts() }
        })
        .count()
}

fn shrink_until(
    task: &Task<'_>,
    work: Option<u64>,
    fixed: &[String],
    progress: &(dyn Fn(&Shrunk) + Sync),
    stopped: &AtomicBool,
) -> Result<Shrunk, Box<Outcome>> {
    let outcome = guarded(task.point.simulation.as_ref(), task.seed);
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
    let document = document::terse(&resolved, fixed, |less| {
        build(less).is_ok_and(|point| point.resolved() == resolved)
    });
    let before = Case::new(document, task.point, &outcome, limit.as_ref());
    let best = before.clone();
    let mut shrinker = Shrinker {
        task,
        failure,
        limit,
        is_planted: true,
        best,
        before,
        fixed,
        tries: 0,
        work,
        progress,
        stopped,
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
pub fn on_threads(
    task: &Task<'_>,
    jobs: usize,
    progress: &(dyn Fn(&Case, u64) + Sync),
) -> Result<Result<Shrunk, Box<Outcome>>, Error> {
    on_threads_until(task, jobs, progress, &AtomicBool::new(false))
}

/// The same; once it is `stopped`, it ends with the smallest case so far.
pub(crate) fn on_threads_until(
    task: &Task<'_>,
    jobs: usize,
    progress: &(dyn Fn(&Case, u64) + Sync),
    stopped: &AtomicBool,
) -> Result<Result<Shrunk, Box<Outcome>>, Error> {
    let pool = crate::base::pool::pool(jobs)?;
    let fixed = of_system(task.point, false);
    Ok(pool
        .install(|| shrink_until(task, None, &fixed, &|it| progress(&it.after, it.tries), stopped)))
}

/// The other seeds that most candidates are tried on; all of them only where one strike or one node
/// less is at stake.
const FEW_SEEDS: u64 = 12;

/// Other seeds of a program, whose runs take long.
const SEEDS_OF_A_PROGRAM: u64 = 3;

/// The runs that a candidate takes at most: those of the other seeds, of the task and of the best case.
pub const SEEDS_OF_A_TRY: u64 = FEW_SEEDS + 2;

/// How many events a smaller case may have.
#[derive(Clone, Copy)]
enum Allow {
    /// Any number.
    Any,
    /// No more than before, and a few for being rounder.
    About,
    /// Less than before.
    Fewer,
}

/// Shrinking under way.
struct Shrinker<'a> {
    task: &'a Task<'a>,
    failure: Failure,
    limit: Option<Limit>,
    /// Whether the failure is the doing of a bug that is planted.
    is_planted: bool,
    best: Case,
    tries: u64,
    /// The work that is left, if a regression test is made.
    work: Option<u64>,
    progress: &'a (dyn Fn(&Shrunk) + Sync),
    before: Case,
    /// The paths of the settings that stay.
    fixed: &'a [String],
    stopped: &'a AtomicBool,
}

impl Shrinker<'_> {
    /// All passes, from the coarse to the fine.
    ///
    /// While targets are still roles and draws, one seed fails as well as another and a smaller
    /// cluster as a large one; so strikes are thinned out first, and get their names in the end.
    fn all(&mut self) {
        // Shorter runs make each later try of a program cheaper.
        while self.task.point.simulation.slowness() > 1 {
            let before = self.best.horizon;
            self.pass(Self::end_early);
            if self.best.horizon == before {
                break;
            }
        }
        // A test has a small budget, which goes first to what its reader gains most from.
        if crate::base::registry::is_hosted(self.task.point.entry) {
            for pass in [
                Self::cut_short,
                Self::leave_out_strikes,
                Self::name_targets,
                Self::ask_little,
                Self::list_requests,
            ] {
                self.pass(pass);
            }
        }
        for pass in [
            Self::watch_no_longer,
            Self::cut_short,
            Self::leave_out_strikes,
            Self::leave_out_nodes,
            Self::insist,
            Self::take_the_shortest_run,
            Self::cut_short,
            Self::fix_times,
        ] {
            self.pass(pass);
        }
        self.settle(Self::insist);
        self.pass(Self::list_requests);
        self.settle(Self::name_targets);
        // A drop is bound to the time of its message, which any other pass would move.
        self.pass(Self::list_drops);
    }

    /// All passes that make anything smaller, until none gets anywhere, nor `last` after them.
    fn settle(&mut self, last: fn(&mut Self)) {
        loop {
            let before = (self.best.document.clone(), self.best.seed);
            for pass in [
                Self::leave_out_strikes,
                Self::leave_out_nodes,
                Self::ask_less,
                Self::leave_out_settings,
                Self::end_early,
                Self::strike_early,
                Self::take_simpler_values,
                Self::take_another_seed,
            ] {
                self.pass(pass);
            }
            if before == (self.best.document.clone(), self.best.seed) {
                self.pass(last);
            }
            if self.is_spent() || before == (self.best.document.clone(), self.best.seed) {
                return;
            }
        }
    }

    fn result(&self, is_finished: bool) -> Shrunk {
        Shrunk {
            failure: self.failure.clone(),
            limit: self.limit.clone(),
            before: self.before.clone(),
            after: self.best.clone(),
            tries: self.tries,
            is_finished,
        }
    }

    /// One pass, and word of it if it got somewhere.
    fn pass(&mut self, pass: fn(&mut Self)) {
        let before = self.best.document.clone();
        if !self.is_spent() {
            pass(self);
        }
        if before != self.best.document {
            (self.progress)(&self.result(false));
        }
    }

    /// A failure that comes before the end of the measurements shall not move behind it.
    fn watch_no_longer(&mut self) {
        let path = [Step::Key("linger".to_owned())];
        let without = document::with(&self.best.document, &path, json!("0s"));
        self.try_all(&[without], Allow::Any);
    }

    fn is_spent(&self) -> bool {
        self.tries_left() == 0
    }

    fn tries_left(&self) -> usize {
        if self.stopped.load(Ordering::Relaxed) || self.work == Some(0) {
            return 0;
        }
        let left = self.task.most_tries.saturating_sub(self.tries);
        usize::try_from(left).unwrap_or(usize::MAX)
    }

    /// Tries candidates on a few seeds and takes the first that fails alike, if one does; says
    /// which.
    fn try_all(&mut self, candidates: &[Json], allow: Allow) -> Option<usize> {
        self.try_on(candidates, allow, FEW_SEEDS)
    }

    /// The same on so many seeds, beside those of the run and of the best case.
    fn try_on(&mut self, candidates: &[Json], allow: Allow, seeds: u64) -> Option<usize> {
        // A budget is looked at between fixed numbers of candidates, and not when a thread happens to end.
        let at_once = if self.work.is_some() { 4 } else { usize::MAX };
        let mut first = 0;
        while first < candidates.len() && !self.is_spent() {
            let some = &candidates[first..];
            let some = &some[..some.len().min(self.tries_left()).min(at_once)];
            let work: Vec<AtomicU64> = some.iter().map(|_| AtomicU64::new(SET_UP)).collect();
            let tried = |(at, candidate): (usize, &Json)| {
                Some((at, self.fails(candidate, allow, (seeds, &work[at]))?))
            };
            let found = some.par_iter().enumerate().with_max_len(1).find_map_first(tried);
            let count = found.as_ref().map_or(some.len(), |(at, _)| at + 1);
            self.tries += count as u64;
            self.spend(work[..count].iter().map(|it| it.load(Ordering::Relaxed)).sum());
            if let Some((at, case)) = found {
                self.best = case;
                return Some(first + at);
            }
            first += some.len();
        }
        None
    }

    fn spend(&mut self, work: u64) {
        self.work = self.work.map(|left| left.saturating_sub(work));
    }

    fn build(&self, document: &Json) -> Option<Point> {
        point::build(&self.task.point.scenario, point::settings(document), Vec::new()).ok()
    }

    /// The case that this candidate makes, if some seed of it fails alike.
    fn fails(
        &self,
        candidate: &Json,
        allow: Allow,
        (seeds, work): (u64, &AtomicU64),
    ) -> Option<Case> {
        if self
            .fixed
            .iter()
            .any(|path| point::at(candidate, path) != point::at(&self.before.document, path))
        {
            return None;
        }
        // Whoever allowed one thing that is unsafe did not allow another.
        let allowed = self.task.point.allowed.len();
        let point = self.build(candidate).filter(|point| point.allowed.len() <= allowed)?;
        if self.work.is_some() && endless(&point) > endless(self.task.point) {
            return None;
        }
        let most = match allow {
            Allow::Any => u64::MAX,
            Allow::About => self.best.events + self.best.events / 16,
            // Who fails in the beginning fails after no event.
            Allow::Fewer => self.best.events.checked_sub(1)?,
        };
        let case = |seed| self.case(candidate, &point, (seed, work));
        // The ticks of hosted code can outnumber the events of its requests by far.
        let is_hosted = crate::base::registry::is_hosted(point.entry);
        let is_small = |case: &Case| {
            case.events <= most && (!is_hosted || case.operations <= self.best.operations)
        };
        let mut small = self.seeds(seeds).filter_map(case).filter(is_small);
        small.find(|case| self.is_its_doing(case) && self.can_be_judged(case, work))
    }

    /// Whether a case that is to become a test leaves something to check once its bug is fixed: a request, and time.
    fn can_be_judged(&self, case: &Case, work: &AtomicU64) -> bool {
        if self.work.is_none() {
            return true;
        }
        let needs_time = self.failure.verdict == Verdict::Unsafe
            && case.horizon < self.task.point.simulation.setup().horizon;
        let has_time = || {
            let longer = written::lengthened(case, &self.failure);
            work.fetch_add(cost(longer.as_ref().map_or(0, |it| it.events), 1), Ordering::Relaxed);
            longer.is_some()
        };
        (case.operations > 0 || self.best.operations == 0)
            && (!needs_time || has_time())
            && (self.asks_a_correct_node(case) || !self.asks_a_correct_node(&self.best))
    }

    /// Nothing is owed to a client that sits at a Byzantine node.
    fn asks_a_correct_node(&self, case: &Case) -> bool {
        let is_attack = |fault: &Json| fault["kind"] == FaultKind::Corrupt.name();
        if !schedule::entries(&case.document).iter().any(is_attack) {
            return true;
        }
        let Some(point) = self.build(&case.document) else { return true };
        if point.entry.clients_on_network
            || point.simulation.workload().clients_at != ClientsAt::Node
        {
            return true;
        }
        let Ok((_, trace)) = shielded(|| point.simulation.trace(case.seed)) else { return true };
        let is_corrupt = |node| {
            trace.schedule.iter().any(|it| matches!(&it.spec.fault, Fault::Corrupt { target, .. } if target.0.contains(&Target::Node(node))))
        };
        let requests = trace.steps.iter().filter(|step| step.kind == StepKind::Request);
        !requests.filter_map(|step| step.node).all(is_corrupt)
    }

    /// The case of this seed, if it fails alike.
    fn case(
        &self,
        document: &Json,
        point: &Point,
        (seed, work): (u64, &AtomicU64),
    ) -> Option<Case> {
        let (outcome, events) = counted(point.simulation.as_ref(), seed);
        work.fetch_add(
            events.saturating_mul(point.simulation.event_cost()) + SET_UP / 8,
            Ordering::Relaxed,
        );
        let limit = self.limit.as_ref();
        let mut case = self
            .fails_alike(&outcome)
            .then(|| Case::new(document.clone(), point, &outcome, limit))?;
        // Otherwise an earlier horizon would look like a smaller run.
        if case.failed_at > outcome.ended {
            // Once its bug is fixed, a test whose faults act only on the last requests would be undecided.
            let is_idle = case.strikes > 0 && outcome.strikes.iter().all(|it| it.changed == 0);
            if is_idle && self.work.is_some() {
                return None;
            }
            case.events = events;
        }
        Some(case)
    }

    /// Whether a run shows the failure that is shrunk.
    fn fails_alike(&self, outcome: &Outcome) -> bool {
        let failure = match &self.limit {
            None => Failure::of(outcome),
            Some(limit) => limit.missed(outcome),
        };
        failure.as_ref() == Some(&self.failure)
    }

    /// Whether a failure is the doing of the planted bug, if it was: the same run without the bug
    /// does not fail alike.
    fn is_its_doing(&self, case: &Case) -> bool {
        let sound = || without(&case.document, [&below("protocol", "mutant")]);
        !self.is_planted
            || self.build(&sound()).is_none_or(|point| {
                !self.fails_alike(&guarded(point.simulation.as_ref(), case.seed))
            })
    }

    /// The seed that fails, that of the task, and so many of those that might fail too.
    fn seeds(&self, count: u64) -> impl Iterator<Item = u64> + '_ {
        let is_slow = self.task.point.simulation.slowness() > 1;
        let count = if is_slow { count.min(SEEDS_OF_A_PROGRAM) } else { count };
        let others = (0..self.task.others.len().min(count)).map(|at| self.task.others.get(at));
        let own = [self.best.seed, self.task.seed];
        let fresh = move |seed: &u64| !own.contains(seed);
        let original = own.into_iter().skip(usize::from(own[0] == own[1]));
        original.chain(others.filter(fresh)).take_while(|_| !self.stopped.load(Ordering::Relaxed))
    }

    /// The same scenario under another seed that fails after fewer events.
    fn take_another_seed(&mut self) {
        let same = |best: &Case| [best.document.clone()];
        while !self.is_spent() && self.try_all(&same(&self.best), Allow::Fewer).is_some() {}
    }

    /// The same scenario under the seed that fails after the fewest events, of all.
    fn take_the_shortest_run(&mut self) {
        if self.is_spent() {
            return;
        }
        let Some(point) = self.build(&self.best.document) else { return };
        let (seeds, work) = (Vec::from_iter(self.seeds(u64::MAX)), AtomicU64::new(0));
        let case = |seed: &u64| {
            // The seeds can be millions, and an interruption must not wait for them.
            let seed = Some(*seed).filter(|_| !self.stopped.load(Ordering::Relaxed))?;
            self.case(&self.best.document, &point, (seed, &work))
        };
        let mut cases: Vec<Case> = seeds.par_iter().with_max_len(1).filter_map(case).collect();
        self.tries += 1;
        self.spend(work.into_inner());
        cases.sort_by_key(|case| case.events);
        if let Some(shortest) = cases.into_iter().find(|case| self.is_its_doing(case)) {
            self.best = shortest;
        }
    }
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
        let best = Case::new(point.resolved(), point, &outcome, None);
        let limits = Vec::new();
        let task = Task { point, seed: 0, others: OTHERS, most_tries: 9, limits };
        let progress = &|_: &Shrunk| {};
        let (task, limit) = (&task, None);
        let stopped = AtomicBool::new(false);
        let mut shrinker = Shrinker {
            stopped: &stopped,
            task,
            failure,
            limit,
            is_planted: false,
            before: best.clone(),
            fixed: &[],
            best,
            tries: 0,
            work: None,
            progress,
        };
        shrinker.take_another_seed();
        assert_eq!((shrinker.tries, shrinker.best.events), (1, 0));
    }
}
