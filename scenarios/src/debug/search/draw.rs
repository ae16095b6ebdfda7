//! Runs drawn cases in batches, and decides which of them is a counterexample.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};

use rayon::prelude::*;
use records::guard::{counted, guarded};
use sim_core::outcome::{Outcome, Verdict};

use super::cases::Case;
use super::{Budget, Observer, Search, Tally, determinism};
use crate::debug::shrink::{Failure, judged};

/// The runs of a batch, at a cost of one for each event. This must not depend on the number of threads.
const BATCH: u64 = 32;
const FIRST_BATCH: u64 = 6;

/// The most events of one run, at a cost of one each. Short runs that need more have run away.
const LONGEST_RUN: u64 = 400_000;

/// A budget below so many events is spread over at least so many runs. It would otherwise go to the idle ends of a few.
const SMALL_BUDGET: u64 = 20_000;
const FEWEST_RUNS: u64 = 50;

/// A test repeats its first runs to check determinism, and then one in so many. A long search needs a smaller share.
const ALWAYS_REPEATED_RUNS: u64 = 4;
const REPEAT_INTERVAL: u64 = 16;
const LONG_REPEAT_INTERVAL: u64 = 64;

/// A case that was run.
pub(crate) struct Run {
    pub(crate) case: Case,
    pub(crate) outcome: Outcome,
    pub(super) events: u64,
    /// The text by which its failure is known.
    known: Option<String>,
}

/// The reasons to end a search that one batch has given.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) counterexample: Option<Run>,
    pub(super) difference: Option<String>,
}

impl Search<'_> {
    pub(super) fn event_cost(&self) -> u64 {
        self.request.scenario.points[0].simulation.event_cost()
    }

    /// Whether the runs of a test share nothing, so that they can be made side by side.
    fn has_own_processes(&self) -> bool {
        self.request.scenario.points[0].simulation.programs().is_some()
    }

    /// The number of cases in the next batch, and the most events of each.
    pub(super) fn batch_size(&self, tally: &Tally) -> (usize, u64) {
        let longest = (LONGEST_RUN / self.event_cost()).max(LONGEST_RUN / 20);
        let count = (BATCH / self.event_cost()).max(4);

        match tally.budget {
            // Even if every run of the batch reaches its limit, the budget holds.
            Budget::Events(all) => {
                let left = all.saturating_sub(tally.events).max(1);
                let most = if all < SMALL_BUDGET { all.div_ceil(FEWEST_RUNS) } else { longest };
                ((left / longest).clamp(1, count) as usize, left.min(most))
            }
            Budget::Work(_) => (count as usize, longest),
            // Cases are drawn by what earlier batches have shown, so the first is small.
            Budget::Cases(all) if self.has_own_processes() => {
                let count = if tally.cases == 0 { FIRST_BATCH } else { BATCH };
                (count.min(all.saturating_sub(tally.cases)) as usize, LONGEST_RUN)
            }
            Budget::Cases(_) => (1, LONGEST_RUN),
        }
    }

    pub(super) fn draw_batch(&self, tally: &mut Tally, observer: &mut dyn Observer) -> Batch {
        let (count, most_events) = self.batch_size(tally);

        // A bug can make runs very slow, so none begins after one that is certain to end the search. Which of the later
        // runs were made anyway depends on the threads. The loop below returns before it reaches them.
        let first_unsafe = AtomicUsize::new(usize::MAX);
        let watcher: &dyn Observer = observer;
        let run_at = |place: usize| {
            if place > first_unsafe.load(Ordering::Relaxed) || watcher.is_interrupted() {
                return None;
            }
            let number = tally.next.wrapping_add(place as u64);
            let mut case = self.swarm.case(number, most_events)?;
            // The first case of each point runs to its end, as under `test`, unless the user has limited the events.
            if number == case.base as u64
                && self.swarm.is_scripted(&case)
                && matches!(tally.budget, Budget::Work(_))
            {
                self.swarm.lift_limit(&mut case);
            }
            let run = self.run_case(case);

            if let Some(failure) = self.failure_of(&run)
                && (failure.verdict == Verdict::Unsafe || self.has_own_processes())
                && !tally.skipped.contains_key(&failure.reason)
            {
                first_unsafe.fetch_min(place, Ordering::Relaxed);
            }
            let is_repeated = self.is_repeated(tally.cases + place as u64);
            let difference = if is_repeated { self.difference(&run) } else { None };
            Some((run, difference))
        };
        // The threads take the places in their order, so that the first failure ends the batch soon.
        let places = (0..count).par_bridge().map(|place| (place, run_at(place)));
        let runs: BTreeMap<_, _> = places.collect();

        for made in runs.into_values() {
            tally.spend(made.as_ref().map_or(0, |(run, _)| run.events), self.event_cost());
            let Some((run, difference)) = made else { continue };
            tally.add(&run.case, &run.outcome, &self.swarm);
            self.swarm.learn(&run.case, &run.outcome);
            observer.ran(&run.case.point, &run.outcome);
            if let Some(text) = &run.known {
                *tally.known.entry(text.clone()).or_default() += 1;
            }

            if let Some(failure) = self.failure_of(&run) {
                if let Some(count) = tally.skipped.get_mut(&failure.reason) {
                    *count += 1;
                } else if let Some(run) = self.confirmed(run) {
                    return Batch {
                        difference: difference.or_else(|| self.difference(&run)),
                        counterexample: Some(run),
                    };
                }
            }
            if difference.is_some() {
                return Batch { counterexample: None, difference };
            }
        }

        assert_eq!(first_unsafe.into_inner(), usize::MAX, "a safety violation ends its batch");
        Batch::default()
    }

    pub(super) fn run_case(&self, case: Case) -> Run {
        let (outcome, events) = counted(case.point.simulation.as_ref(), case.seed);
        let outcome = judged(outcome, self.swarm.unguaranteed(&case));
        let known = self.known(&case.point, &outcome).map(str::to_owned);
        Run { case, outcome, events, known }
    }

    /// The failure of a run, if it is within the fault model and not known.
    pub(super) fn failure_of(&self, run: &Run) -> Option<Failure> {
        let failure = Failure::of(&run.outcome).filter(|_| run.known.is_none())?;

        // Drawn faults may exceed the contract. Written ones count as they do under `test`: whoever wrote them beside a
        // property has said that it holds under them.
        let is_stated =
            self.request.test.is_some() || self.swarm.expects(&run.case, &failure.reason);
        (failure.assumptions_held || run.case.is_as_written() && is_stated).then_some(failure)
    }

    /// A failing run, unless it is only slow. A stall that ends under a longer timeout is no liveness violation.
    pub(super) fn confirmed(&self, run: Run) -> Option<Run> {
        let is_slow = run.outcome.verdict == Verdict::Stalled
            && self.swarm.recovers_with_longer_timeout(&run.case);
        (!is_slow).then_some(run)
    }

    const fn is_repeated(&self, earlier_cases: u64) -> bool {
        match self.request.test {
            Some(_) => {
                earlier_cases < ALWAYS_REPEATED_RUNS
                    || earlier_cases.is_multiple_of(REPEAT_INTERVAL)
            }
            None => earlier_cases % LONG_REPEAT_INTERVAL == 1,
        }
    }

    fn difference(&self, run: &Run) -> Option<String> {
        // A trace takes ten times as long as its run. A long search compares only fingerprints, which omit the contents
        // of messages, and makes traces once those differ.
        let Case { point, seed, .. } = &run.case;
        if self.request.test.is_none()
            && guarded(point.simulation.as_ref(), *seed).fingerprint == run.outcome.fingerprint
        {
            return None;
        }
        determinism::difference(point, &run.outcome)
    }
}
