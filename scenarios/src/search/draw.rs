//! Runs drawn cases in batches, and decides which of them is a counterexample.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicUsize, Ordering};

use rayon::prelude::*;
use records::guard::{counted, shielded};
use sim_core::milestone::Milestones;
use sim_core::outcome::{FaultEvent, Outcome, Verdict};

use super::base::Style;
use super::cases::DrawnCase;
use super::machines::{BLACKOUTS, OPENING};
use super::tally::CASES_OF_A_TEST;
use super::{Observer, Search, Tally};
use crate::base::key;
use crate::search::policy::Policy;
use crate::search::shrink::{Failure, judged};

/// The runs of a batch, at a cost of one for each event. This must not depend on the number of threads.
const BATCH: u64 = 32;

/// The most events of one run, at a cost of one each. Short runs that need more have run away.
const LONGEST_RUN: u64 = 400_000;

/// One boot of a real program can take a quarter of that, as RabbitMQ's does, and a storm has many.
const LONGEST_RUN_OF_PROGRAMS: u64 = 10 * LONGEST_RUN;

/// A budget below so many events is spread over at least so many runs. It would otherwise go to the idle ends of a few.
const SMALL_BUDGET: u64 = 20_000;
const FEWEST_RUNS: u64 = 50;

/// A test repeats its first runs to check determinism, and then one in so many. A long search needs a smaller share.
const ALWAYS_REPEATED_RUNS: u64 = 4;
const REPEAT_INTERVAL: u64 = 16;
const LONG_REPEAT_INTERVAL: u64 = 64;

/// Programs are slow, and one run with their boots and recoveries shows nearly all that can differ.
const REPEAT_INTERVAL_OF_PROGRAMS: u64 = 32;

/// A test that has used up its work makes at most so many cases for each point, in order to cover the main kinds of fault.
const MOST_TO_COVER: u64 = 12;

/// It also makes so many with faults in the first boot.
const FEWEST_FIRST_BOOTS: u64 = 2;

/// So many cases come before the first storm or series. A bug that they find has a simpler schedule.
const FIRST_CASES: u64 = 256;
const FIRST_CASES_OF_A_TEST: u64 = 64;

/// A case that was run.
pub(crate) struct Run {
    pub(crate) case: DrawnCase,
    pub(crate) outcome: Outcome,
    pub(super) events: u64,
    /// The text by which its failure is known.
    known: Option<String>,
    /// Empty unless it belongs to a series.
    milestones: Milestones,
}

impl Run {
    /// The run from which its series goes on, if it does: this one, or the one before.
    fn or_predecessor(self, predecessor: Option<Self>) -> Option<Self> {
        let series = self.case.series.as_ref().filter(|series| series.left > 0)?;

        // Beyond the fault model, more faults could show nothing.
        let is_useful = self.outcome.assumptions_held && !self.outcome.is_cut;
        let Some(mut earlier) = predecessor.filter(|_| self.case.is_aimed()) else {
            return is_useful.then_some(self);
        };
        let newest = series.schedule.faults.len().checked_sub(1);
        let is_idle = |it: &FaultEvent| Some(it.fault) == newest && it.changed == 0;
        // Held messages can arrive at one step only, so the series keeps them for the next ones.
        if is_useful && !self.outcome.strikes.iter().any(is_idle) && !series.schedule.has_released {
            return Some(self);
        }
        earlier.case.series.as_mut()?.left = series.left;
        Some(earlier)
    }
}

/// What became of one case of a batch.
enum Made {
    /// With the result of its repetition, if it had one.
    Run(Box<Run>, Option<Option<String>>),
    /// The protocol does not take its settings.
    Refused,
    Cancelled(Box<DrawnCase>),
    Skipped,
}

/// The reasons to end a search that one batch has given.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) counterexample: Option<Run>,
    pub(super) difference: Option<String>,
    pub(super) cancelled: Option<DrawnCase>,
}

impl Search<'_> {
    pub(super) fn event_cost(&self) -> u64 {
        self.request.scenario.points[0].simulation.facts().event_cost
    }

    /// Whether the runs of a test share nothing, so that they can be made side by side.
    pub(super) fn has_own_processes(&self) -> bool {
        self.request.scenario.points[0].simulation.programs().is_some()
    }

    /// The number of cases in the next batch, and the most events of each.
    pub(super) fn batch_size(&self, tally: &Tally) -> (usize, u64) {
        let longest = (LONGEST_RUN / self.event_cost()).max(LONGEST_RUN / 20);
        let count = (BATCH / self.event_cost()).max(4);

        let (budget, points) = (tally.budget, self.swarm.base_count());
        if self.request.test.is_some() {
            // Cases are drawn by what earlier batches have shown, so the first ones are small. A later one ends about
            // where the work does.
            let count = match tally.cases {
                _ if !self.has_own_processes() => 1,
                0 => (BLACKOUTS[0] + 1) * points,
                made if made < OPENING * points => OPENING * points - made,
                _ => (budget.work.saturating_sub(tally.work) / tally.work_of(2).max(1))
                    .clamp(2, BATCH),
            };
            let most = if self.has_own_processes() { LONGEST_RUN_OF_PROGRAMS } else { LONGEST_RUN };
            return (count.min(budget.cases - tally.cases) as usize, most);
        }

        // Even if every run of the batch reaches its limit, the budget of events holds.
        let left = budget.events.saturating_sub(tally.events).max(1);
        let most = if budget.events < SMALL_BUDGET {
            budget.events.div_ceil(FEWEST_RUNS)
        } else {
            longest
        };
        ((left / longest).clamp(1, count) as usize, left.min(most))
    }

    /// Whether it makes another batch.
    pub(super) fn goes_on(&self, tally: &Tally) -> bool {
        if !tally.is_spent() {
            return true;
        }
        let has_cases = tally.cases < tally.budget.cases.min(CASES_OF_A_TEST)
            && tally.events < tally.budget.events;
        let points = self.swarm.base_count();
        let lacks_faults = tally.cases < OPENING * points
            || !self.missing_kinds(tally).is_empty() && tally.cases < MOST_TO_COVER * points
            || self.swarm.has_first_boot() && tally.first_boots < FEWEST_FIRST_BOOTS;
        self.request.test.is_some() && has_cases && lacks_faults
    }

    /// Runs the next cases. `open_series` has the last run of each series that goes on, the oldest first.
    pub(super) fn draw_batch(
        &self,
        tally: &mut Tally,
        open_series: &mut VecDeque<Run>,
        observer: &mut dyn Observer,
    ) -> Batch {
        let (count, most_events) = self.batch_size(tally);
        let number_at = |place: usize| tally.next.wrapping_add(place as u64);
        let first_cases =
            if self.request.test.is_some() { FIRST_CASES_OF_A_TEST } else { FIRST_CASES };
        let style_at = |place: usize| {
            self.swarm.style(
                number_at(place),
                tally.cases < first_cases,
                tally.is_late(place as u64),
            )
        };
        let mut predecessors = Vec::new();
        for place in 0..count {
            let is_of_series = style_at(place) == Style::Series;
            predecessors.push(if is_of_series { open_series.pop_front() } else { None });
        }

        // A bug can make runs very slow, so none begins after one that is certain to end the search. Which of the later
        // runs were made anyway depends on the threads. The loop below returns before it reaches them.
        let first_unsafe = AtomicUsize::new(usize::MAX);
        let run_at = |place: usize| {
            if place > first_unsafe.load(Ordering::Relaxed) || self.watch.is_stopped() {
                return Made::Skipped;
            }
            let number = number_at(place);
            let next = predecessors[place].as_ref().and_then(|last| {
                self.swarm.next_of_series(
                    number,
                    most_events,
                    &last.case,
                    &last.outcome,
                    &last.milestones,
                )
            });
            let Some(mut case) =
                next.or_else(|| self.swarm.case(number, most_events, style_at(place)))
            else {
                return Made::Refused;
            };
            // The first case of each point runs to its end, as under `test`, unless the user has limited the events.
            if number == case.base as u64
                && self.swarm.is_scripted(&case)
                && self.request.test.is_none()
                && tally.budget.events == u64::MAX
            {
                case = self.swarm.without_limit(&case);
            }
            let run = match self.run_case(case) {
                Ok(run) => run,
                Err(case) => return Made::Cancelled(case),
            };

            if let Some(failure) = self.failure_of(&run)
                && (failure.verdict == Verdict::Unsafe || self.has_own_processes())
                && !tally.skipped.contains_key(&failure.reason)
            {
                first_unsafe.fetch_min(place, Ordering::Relaxed);
            }
            let is_repeated = self.is_repeated(tally.cases + place as u64);
            let difference = is_repeated.then(|| self.difference(&run.case.point, &run.outcome));
            self.watch.count_run();
            Made::Run(Box::new(run), difference)
        };
        // The threads take the places in their order, so that the first failure ends the batch soon.
        let places = (0..count).par_bridge().map(|place| (place, run_at(place)));
        let runs: BTreeMap<_, _> = places.collect();

        let mut cancelled = None;
        for (made, predecessor) in runs.into_values().zip(predecessors) {
            let (run, repetition) = match made {
                Made::Run(run, repetition) => (*run, repetition),
                Made::Refused => {
                    tally.spend(0, self.event_cost(), 0);
                    continue;
                }
                // After an interruption, a later run of the batch may still have a failure to report.
                Made::Cancelled(case) => {
                    cancelled.get_or_insert(*case);
                    continue;
                }
                Made::Skipped => continue,
            };
            let programs = run.case.point.simulation.programs();
            let evidence = programs.map_or_else(|| observer.ran(), |it| it.last_evidence());
            let number = tally.next;
            tally.spend(run.events, self.event_cost(), evidence.calls);
            self.swarm.learn(number, &run.outcome, &evidence);
            tally.add(&run.case, &run.outcome, &self.swarm);
            tally.add_faults(&run.case, &run.outcome, evidence);
            if let Some(text) = &run.known {
                *tally.known.entry(text.clone()).or_default() += 1;
            }

            if let Some(failure) = self.failure_of(&run) {
                if let Some(count) = tally.skipped.get_mut(&failure.reason) {
                    *count += 1;
                } else if let Some(run) = self.confirmed(run) {
                    let difference = repetition
                        .unwrap_or_else(|| self.difference(&run.case.point, &run.outcome));
                    return Batch { difference, counterexample: Some(run), cancelled };
                }
            } else {
                open_series.extend(run.or_predecessor(predecessor));
            }
            if let Some(difference @ Some(_)) = repetition {
                return Batch { counterexample: None, difference, cancelled };
            }
        }

        Batch { cancelled, ..Batch::default() }
    }

    /// The error is a case whose run was cancelled.
    pub(super) fn run_case(&self, case: DrawnCase) -> Result<Run, Box<DrawnCase>> {
        let simulation = case.point.simulation.as_ref();
        let has_failed = Cell::new(false);
        let run = || {
            let (outcome, events, milestones) = if case.series.is_some() {
                shielded(|| simulation.observe(case.seed, sim_core::simulation::Watch::Milestones))
                    .map(|it| (it.outcome, it.events, it.milestones))
                    .unwrap_or_else(|it| {
                        (Outcome::panicked(case.seed, it), 0, Milestones::default())
                    })
            } else {
                let (outcome, events) = counted(simulation, case.seed);
                (outcome, events, Milestones::default())
            };
            has_failed.set(outcome.first_violation().is_some());
            let outcome = judged(outcome, self.swarm.unguaranteed(&case));
            (self.known(&case.point, &outcome).map(str::to_owned), outcome, events, milestones)
        };
        // A violation is worth more than the limit on the time, so a run that had one is made again, to its end.
        let again = || {
            (has_failed.get() && !self.watch.is_interrupted()).then(|| {
                self.watch.set_state("the time is up, but a run fails and is finished".to_owned());
                run()
            })
        };
        match self.watched(run).or_else(again) {
            Some((known, outcome, events, milestones)) => {
                Ok(Run { case, outcome, events, known, milestones })
            }
            None => Err(Box::new(case)),
        }
    }

    /// The failure of a run, if it is within the fault model and not known.
    pub(super) fn failure_of(&self, run: &Run) -> Option<Failure> {
        let failure = Failure::of(&run.outcome).filter(|_| run.known.is_none())?;

        // A node whose messages were altered is a liar to the others, so they owe it no progress.
        let has_garbled = run.case.drawn.iter().any(|path| path == key::CHECKSUMS.path);
        if has_garbled && failure.verdict == Verdict::Stalled {
            return None;
        }

        // Drawn faults may exceed the contract. Written ones count as they do under `test`: whoever wrote them beside a
        // property has said that it holds under them.
        let is_stated =
            self.request.test.is_some() || self.swarm.expects(&run.case, &failure.reason);
        (failure.assumptions_held || run.case.is_as_written() && is_stated).then_some(failure)
    }

    /// A failing run, unless it is only slow. A stall that ends under a longer timeout is no liveness violation.
    pub(super) fn confirmed(&self, run: Run) -> Option<Run> {
        let is_slow = run.outcome.verdict == Verdict::Stalled
            && self.watched(|| self.swarm.recovers_with_longer_timeout(&run.case)).unwrap_or(false);
        (!is_slow).then_some(run)
    }

    fn is_repeated(&self, earlier_cases: u64) -> bool {
        let point = &self.request.scenario.points[0];
        match self.request.test {
            None => earlier_cases % LONG_REPEAT_INTERVAL == 1,
            // Only the first run of closures sets their statics.
            Some(_) if Policy::of(point.entry).is_slow(point) => {
                earlier_cases % REPEAT_INTERVAL_OF_PROGRAMS == BLACKOUTS[0]
                    || earlier_cases == 0
                        && (!self.has_own_processes() || self.request.budget.cases == 1)
            }
            Some(_) => {
                earlier_cases < ALWAYS_REPEATED_RUNS
                    || earlier_cases.is_multiple_of(REPEAT_INTERVAL)
            }
        }
    }
}
