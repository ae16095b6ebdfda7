//! The search through the cases: its budget, and what it has seen.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use rayon::prelude::*;
use records::guard::counted;
use sim_core::outcome::{Outcome, Verdict};

use super::cases::{Case, Swarm};
use crate::debug::shrink::{Failure, cost};

/// Runs that are made before any is looked at, so that the result does not depend on the threads.
const AT_ONCE: u64 = 32;
/// The most events of one run, at a cost of one each. Short runs that need more have run away.
const LONGEST: u64 = 400_000;

/// A budget below so many events is spread over at least 50 runs. It would otherwise go to the idle ends of a few.
const SMALL: u64 = 20_000;

/// When a search ends.
#[derive(Clone, Copy)]
pub(crate) enum Budget {
    /// After at most so many simulated events.
    Events(u64),
    /// After so much work, in events of Raft; see [`cost`].
    Work(u64),
}

/// A search under way.
pub(crate) struct Search<'a> {
    swarm: &'a Swarm<'a>,
    budget: Budget,
    event_cost: u64,
    /// The number of the next case.
    pub(crate) next: u64,
    pub(crate) runs: u64,
    pub(crate) events: u64,
    work: u64,
    /// Runs whose faults stayed within the fault model.
    pub(crate) within_model: u64,
    /// Whether some run reached each coverage mark.
    pub(crate) marks: BTreeMap<&'static str, bool>,
    /// In how many runs each property was put to the test.
    pub(crate) checked: BTreeMap<&'static str, u64>,
    /// The failures that are not reported, by their reason, with how often they occurred.
    pub(crate) skipped: BTreeMap<String, u64>,
    /// The first failure of the scenario as it is written that lies outside the fault model.
    pub(crate) outside: Option<String>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(swarm: &'a Swarm<'a>, first: u64, budget: Budget, event_cost: u64) -> Self {
        let (marks, checked, skipped) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        Self {
            swarm,
            budget,
            event_cost,
            next: first,
            runs: 0,
            events: 0,
            work: 0,
            within_model: 0,
            marks,
            checked,
            skipped,
            outside: None,
        }
    }

    /// The share of the budget that is used, in per cent.
    pub(crate) fn progress(&self) -> u64 {
        let (used, all) = match self.budget {
            Budget::Events(all) => (self.events.max(self.runs), all),
            Budget::Work(all) => (self.work, all),
        };
        (u128::from(used) * 100).checked_div(all.into()).map_or(100, |share| share.min(100) as u64)
    }

    /// Makes some more runs. Returns the first that fails within the fault model, unless that failure is skipped.
    pub(crate) fn step(&mut self) -> Option<(Case, Outcome)> {
        let longest = (LONGEST / self.event_cost).max(LONGEST / 20);
        let at_once = (AT_ONCE / self.event_cost).max(4);
        let (count, limit) = match self.budget {
            Budget::Events(all) => {
                let left = all.saturating_sub(self.events).max(1);
                let most = if all < SMALL { all.div_ceil(50) } else { longest };
                ((left / longest).clamp(1, at_once), left.min(most))
            }
            Budget::Work(_) => (at_once, longest),
        };
        let (swarm, first) = (self.swarm, self.next);
        // A bug can make runs very slow, so none begins after one that is certain to be returned.
        let first_unsafe = AtomicU64::new(u64::MAX);
        let run = |at: u64| {
            if at > first_unsafe.load(Ordering::Relaxed) {
                return None;
            }
            let case = swarm.case(first.wrapping_add(at), limit)?;
            let (outcome, events) = counted(case.point.simulation.as_ref(), case.seed);
            let is_new =
                |it: Failure| it.assumptions_held && !self.skipped.contains_key(&it.reason);
            if outcome.verdict == Verdict::Unsafe && Failure::of(&outcome).is_some_and(is_new) {
                first_unsafe.fetch_min(at, Ordering::Relaxed);
            }
            Some((case, outcome, events))
        };
        let runs: Vec<_> =
            (0..count as usize).into_par_iter().with_max_len(1).map(|at| run(at as u64)).collect();
        let mut found = None;
        // Which of the later runs were made depends on the threads, so they do not count.
        for (_, run) in (0..=first_unsafe.into_inner()).zip(runs) {
            let events = run.as_ref().map_or(0, |(.., events)| *events);
            // A case that its protocol refuses takes a step towards either limit.
            self.events += events.max(1);
            self.work += cost(events, self.event_cost);
            if found.is_some() {
                continue;
            }
            self.next = self.next.wrapping_add(1);
            let Some((case, outcome, _)) = run else { continue };
            self.add(&outcome);
            if case.is_as_written() && !outcome.assumptions_held && self.outside.is_none() {
                self.outside = Failure::of(&outcome).map(|failure| failure.reason);
            }
            let failure = Failure::of(&outcome).filter(|failure| failure.assumptions_held);
            match failure.map(|failure| self.skipped.get_mut(&failure.reason)) {
                Some(Some(count)) => *count += 1,
                Some(None) => {
                    let case = swarm.unlimited(case);
                    let is_slow = outcome.verdict == Verdict::Stalled && swarm.is_slow(&case);
                    found = (!is_slow).then_some((case, outcome));
                }
                None => {}
            }
        }
        found
    }

    fn add(&mut self, outcome: &Outcome) {
        self.runs += 1;
        self.within_model += u64::from(outcome.assumptions_held);
        for (mark, count) in &outcome.marks {
            *self.marks.entry(mark).or_default() |= *count > 0;
        }
        for property in outcome.properties.iter().filter(|it| it.promised) {
            let is_checked = property.judgement != sim_core::outcome::Judgement::NotJudged;
            *self.checked.entry(property.property).or_default() += u64::from(is_checked);
        }
    }
}
