//! The budget of a search, and what its runs have covered.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::coverage::MarkCount;
use sim_core::machine::Evidence;
use sim_core::outcome::{Judgement, Measure, Outcome, ViolationEvent};
use sim_core::time::{Duration, Time};

use super::base::guarantees;
use super::cases::{DrawnCase, Swarm};
use super::machines::FIRST_BOOT;
use crate::base::key;
use crate::base::registry;
use crate::load::owed::Tolerated;
use crate::load::point::Point;
use crate::search::policy::Policy;
use crate::search::shrink::{CALL, cost};

/// The work of a test, which is about 45 processor seconds, and its most cases.
const WORK_OF_A_TEST: u64 = 180_000_000;
pub(super) const CASES_OF_A_TEST: u64 = 256;

/// What real programs compute between their calls counts as no work, so a file of machines has fewer cases.
const CASES_OF_A_FILE: u64 = 128;

/// A kind of fault that has not reached the code in so many runs counts as covered.
const TRIES_OF_A_KIND: u64 = 3;

/// The last part of a search of machines is for their first boot.
const LATE_DIVISOR: u64 = 10;

/// A search ends when one of these is used up.
#[derive(Clone, Copy)]
pub(crate) struct Budget {
    /// Simulated events. No run goes beyond them.
    pub(crate) events: u64,
    /// In events of Raft; see [`cost`]. A test goes on beyond it until it has covered each main kind of fault.
    pub(crate) work: u64,
    pub(crate) cases: u64,
}

impl Budget {
    pub(crate) const ENDLESS: Self = Self { events: u64::MAX, work: u64::MAX, cases: u64::MAX };

    /// That of a test, unless its user has set the number of its runs.
    pub(crate) const fn of_test(runs: Option<u64>) -> Self {
        match runs {
            Some(cases) => Self { cases, ..Self::ENDLESS },
            None => Self { work: WORK_OF_A_TEST, cases: CASES_OF_A_TEST, ..Self::ENDLESS },
        }
    }

    /// The same for a file of machines.
    pub(crate) fn of_file(runs: Option<u64>) -> Self {
        Self { cases: runs.unwrap_or(CASES_OF_A_FILE), ..Self::of_test(runs) }
    }
}

impl Default for Budget {
    fn default() -> Self {
        Self::ENDLESS
    }
}

#[derive(Default)]
pub(crate) struct Tally {
    pub(super) budget: Budget,
    /// The number of the next case.
    pub(crate) next: u64,
    /// The cases so far, including those that the protocol refused to run.
    pub(super) cases: u64,
    pub(crate) runs: u64,
    pub(crate) events: u64,
    pub(super) work: u64,
    pub(crate) simulated: Duration,
    /// Runs whose faults stayed within the fault model.
    pub(crate) within_model: u64,
    /// Runs that reached a limit.
    pub(crate) undecided: u64,
    /// Whether some run reached each coverage mark that some case could reach.
    pub(crate) marks: BTreeMap<&'static str, bool>,
    /// In how many runs each guaranteed or expected property was put to the test.
    pub(crate) checked: BTreeMap<&'static str, u64>,
    /// In how many runs each other property was violated within the fault model.
    pub(crate) permitted: BTreeMap<&'static str, u64>,
    /// The failures that saved cases show already, with how often they occurred again.
    pub(crate) skipped: BTreeMap<String, u64>,
    /// In how many runs each text of a known failure was found.
    pub(crate) known: BTreeMap<String, u64>,
    /// For each kind of fault the runs that have had it, and those in which the kernel saw it take effect.
    tried: BTreeMap<&'static str, u64>,
    struck: BTreeMap<&'static str, u64>,
    /// The runs with faults in the first boot.
    pub(crate) first_boots: u64,
    /// The sum over all runs of machines.
    pub(crate) evidence: Evidence,
    /// The operations that have succeeded where the scenario ran as it is and without a fault, and all of those.
    pub(crate) calm_operations: [u64; 2],
    /// A property that some run has violated by more than a limit accepts, or by an amount that is not known.
    pub(super) beyond_limit: Option<&'static str>,
}

impl Tally {
    pub(super) fn new(first: u64, budget: Budget) -> Self {
        Self { budget, next: first, ..Self::default() }
    }

    /// The share of the budget that is used, in per cent.
    pub(crate) fn progress(&self) -> u64 {
        let Budget { events, work, cases } = self.budget;
        let share = |(used, all): (u64, u64)| match used >= all {
            true => 100,
            false => (u128::from(used) * 100 / u128::from(all)) as u64,
        };
        [(self.events, events), (self.work, work), (self.cases, cases)]
            .map(share)
            .into_iter()
            .fold(0, u64::max)
    }

    pub(super) fn is_spent(&self) -> bool {
        self.progress() >= 100
    }

    /// The work that so many further cases are likely to take.
    pub(super) fn work_of(&self, cases: u64) -> u64 {
        self.work.checked_div(self.cases).unwrap_or(0) * cases
    }

    /// Whether the case at this place of the next batch is in the last part of the search. An endless search has such a
    /// part after each budget of a test.
    pub(super) fn is_late(&self, place: u64) -> bool {
        let (work, cases) = (self.work + self.work_of(place), self.cases + place);
        let is_last_part = |used: u64, all: u64| used >= all - all / LATE_DIVISOR;
        match self.budget {
            Budget { work: u64::MAX, cases: u64::MAX, .. } => {
                is_last_part(work % WORK_OF_A_TEST, WORK_OF_A_TEST)
            }
            budget => is_last_part(work, budget.work) || is_last_part(cases, budget.cases),
        }
    }

    /// For each kind of fault, the runs in which it reached the code.
    pub(crate) fn reached(&self) -> BTreeMap<&'static str, u64> {
        let mut runs = self.struck.clone();
        runs.extend(&self.evidence.injected);
        runs
    }

    /// Whether a kind of fault has reached the code, or has failed to do so often enough. A file that has its room fills no disk.
    pub(super) fn has_covered(&self, kind: &str) -> bool {
        self.reached().get(kind).is_some_and(|runs| *runs > 0)
            || self.tried.get(kind).is_some_and(|runs| *runs >= TRIES_OF_A_KIND)
    }

    /// Charges a case. One without events costs something too, or a protocol that refuses all would be searched for ever.
    pub(super) fn spend(&mut self, events: u64, event_cost: u64, calls: u64) {
        self.next = self.next.wrapping_add(1);
        self.cases += 1;
        self.events += events.max(1);
        self.work += cost(events, event_cost) + calls * CALL;
    }

    pub(super) fn add_faults(&mut self, case: &DrawnCase, outcome: &Outcome, evidence: Evidence) {
        let (policy, specs) = (Policy::of(case.point.entry), &case.point.simulation.setup().faults);
        let (mut tried, mut effective) = (BTreeSet::new(), BTreeSet::new());
        for strike in &outcome.strikes {
            let name = policy.name(&specs[strike.fault].fault);
            tried.insert(name);
            effective.extend((strike.changed > 0).then_some(name));
        }
        for name in tried {
            *self.tried.entry(name).or_default() += 1;
        }
        for name in effective {
            *self.struck.entry(name).or_default() += 1;
        }

        self.first_boots += u64::from(case.way == FIRST_BOOT);
        if case.is_as_written() && specs.is_empty() {
            self.calm_operations[0] += evidence.succeeded;
            self.calm_operations[1] += evidence.succeeded + evidence.failed + evidence.hung;
        }
        self.evidence.add(evidence);
    }

    pub(super) fn add(&mut self, case: &DrawnCase, outcome: &Outcome, swarm: &Swarm<'_>) {
        self.runs += 1;
        self.within_model += u64::from(outcome.assumptions_held);
        self.undecided += u64::from(outcome.is_cut || outcome.reason == "checker");
        self.simulated = self.simulated.saturating_add(outcome.ended.since(Time::ZERO));

        for MarkCount { name: mark, count } in &outcome.marks {
            if *count > 0 || !self.marks.contains_key(mark) && can_reach(&case.point, mark) {
                self.marks.insert(mark, *count > 0);
            }
        }
        for known in &outcome.properties {
            if known.promised || swarm.unguaranteed(case).iter().any(|name| name == known.property)
            {
                *self.checked.entry(known.property).or_default() +=
                    u64::from(known.judgement != Judgement::NotJudged);
            }
        }

        // Harm under drawn settings of the protocol would say nothing of the scenario.
        let has_own_settings = !case.drawn.iter().any(|path| path.starts_with("protocol."));
        for known in outcome.properties.iter().filter(|known| has_own_settings && !known.promised) {
            if !guarantees(swarm.origin(case), known.property)
                && !swarm.expects(case, known.property)
            {
                let is_violated = outcome
                    .breaches
                    .iter()
                    .any(|breach| breach.property == known.property && breach.assumptions_held);
                *self.permitted.entry(known.property).or_default() += u64::from(is_violated);
            }
        }

        for Tolerated { property, metric, most } in &swarm.origin(case).derived.owed.tolerated {
            let is_it =
                |breach: &ViolationEvent| breach.property == *property && breach.assumptions_held;
            if has_own_settings && outcome.breaches.iter().any(is_it) {
                let is_within = outcome.measures().any(|(own, measure)| {
                    own.name == *metric
                        && matches!(measure, Measure::Value(value) if value <= *most)
                });
                self.beyond_limit = self.beyond_limit.or((!is_within).then_some(*property));
            }
        }
    }
}

/// Whether a case has the problem, the kind of fault and the setting that its protocol declares for a mark.
fn can_reach(point: &Point, mark: &str) -> bool {
    let needs = &registry::declared(point.entry, "x-marks-need")[mark];
    let has_fault =
        |kind| point.simulation.setup().faults.iter().any(|spec| spec.fault.kind().name() == kind);
    let has_setting = |key| point.has_at(&format!("protocol.{key}"));
    let has_value = |(key, values): (&String, &serde_json::Value)| {
        let own = point.at(&format!("protocol.{key}")).unwrap_or_default();
        values.as_array().is_some_and(|values| values.contains(&own))
    };

    needs["problem"].as_str().is_none_or(|problem| problem == point.entry.problem)
        && needs[key::FAULT.path].as_str().is_none_or(has_fault)
        && needs["setting"].as_str().is_none_or(has_setting)
        && needs["values"].as_object().into_iter().flatten().all(has_value)
}
