//! Tries candidates within the budget, and decides whether one still shows the failure.

use std::sync::atomic::{AtomicU64, Ordering};

use rayon::prelude::*;
use records::guard::{counted, guarded, shielded};
use serde_json::Value as Json;
use sim_core::fault::{Fault, FaultKind};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::target::Target;
use sim_core::trace::StepKind;
use sim_core::workload::ClientsAt;

use super::document::{below, without};
use super::{CALL, FailingCase, Failure, SET_UP, Shrinker, cost, judged, schedule, written};
use crate::load::point::{self, Point};

/// The other seeds that most candidates are tried on; all of them only where one strike or one node
/// less is at stake.
pub(super) const FEW_SEEDS: u64 = 12;

/// Other seeds of a program, whose runs take long.
const SEEDS_OF_A_PROGRAM: u64 = 3;

/// The runs that a candidate takes at most: those of the other seeds, of the task and of the best case.
pub(crate) const SEEDS_OF_A_TRY: u64 = FEW_SEEDS + 2;

/// How many events a smaller case may have.
#[derive(Clone, Copy)]
pub(super) enum Allow {
    /// Any number.
    Any,
    /// No more than before, and a few for being rounder.
    About,
    /// Less than before.
    Fewer,
}

impl Shrinker<'_> {
    pub(super) fn is_spent(&self) -> bool {
        self.tries_left() == 0
    }

    pub(super) fn tries_left(&self) -> usize {
        if (self.rules.is_stopped)() || self.work == Some(0) {
            return 0;
        }
        let left = self.task.most_tries.saturating_sub(self.tries);
        usize::try_from(left).unwrap_or(usize::MAX)
    }

    /// Tries candidates on a few seeds and takes the first that fails alike, if one does; says
    /// which.
    pub(super) fn try_all(&mut self, candidates: &[Json], allow: Allow) -> Option<usize> {
        self.try_on(candidates, allow, FEW_SEEDS)
    }

    /// The same on so many seeds, beside those of the run and of the best case.
    pub(super) fn try_on(
        &mut self,
        candidates: &[Json],
        allow: Allow,
        seeds: u64,
    ) -> Option<usize> {
        // A budget is looked at between fixed numbers of candidates, and not when a thread happens to end.
        let at_once = if self.work.is_some() { 4 } else { usize::MAX };
        let mut first = 0;
        while first < candidates.len() && !self.is_spent() {
            let some = &candidates[first..];
            let some = &some[..some.len().min(self.tries_left()).min(at_once)];
            let work: Vec<AtomicU64> = some.iter().map(|_| AtomicU64::new(SET_UP)).collect();
            let tried = |(at, candidate): (usize, &Json)| {
                Some((at, self.fails(candidate, allow, seeds, &work[at])?))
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

    pub(super) fn spend(&mut self, work: u64) {
        self.work = self.work.map(|left| left.saturating_sub(work));
    }

    pub(super) fn build(&self, document: &Json) -> Option<Point> {
        point::build(&self.task.point.scenario, point::settings(document), Vec::new()).ok()
    }

    /// The case that this candidate makes, if some seed of it fails alike.
    fn fails(
        &self,
        candidate: &Json,
        allow: Allow,
        seeds: u64,
        work: &AtomicU64,
    ) -> Option<FailingCase> {
        if self
            .rules
            .fixed
            .iter()
            .any(|path| point::at(candidate, path) != point::at(&self.before.document, path))
        {
            return None;
        }

        // Whoever allowed one thing that is unsafe did not allow another.
        let allowed = self.task.point.allowed.len();
        let point = self.build(candidate).filter(|point| point.allowed.len() <= allowed)?;
        if self.work.is_some()
            && self.policy.endless_faults(&point) > self.policy.endless_faults(self.task.point)
        {
            return None;
        }

        if self.policy.early_faults(&point) > self.policy.early_faults(self.task.point) {
            return None;
        }

        let most = match allow {
            Allow::Any => u64::MAX,
            Allow::About => self.best.events + self.best.events / 16,
            // Who fails in the beginning fails after no event.
            Allow::Fewer => self.best.events.checked_sub(1)?,
        };
        let case = |seed| self.case(candidate, &point, seed, work);
        let is_small = |case: &FailingCase| {
            case.events <= most
                && (!self.policy.shrinks_requests_first || case.operations <= self.best.operations)
        };
        let mut small = self.seeds(seeds).filter_map(case).filter(is_small);
        small.find(|case| self.is_its_doing(case) && self.can_be_judged(case, work))
    }

    /// Whether a case that is to become a test leaves something to check once its bug is fixed: a request, and time.
    pub(super) fn can_be_judged(&self, case: &FailingCase, work: &AtomicU64) -> bool {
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
    fn asks_a_correct_node(&self, case: &FailingCase) -> bool {
        let is_attack = |fault: &Json| fault["kind"] == FaultKind::Corrupt.name();
        if !schedule::entries(&case.document).iter().any(is_attack) {
            return true;
        }
        let Some(point) = self.build(&case.document) else { return true };
        if point.entry.traits.clients_on_network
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
    pub(super) fn case(
        &self,
        document: &Json,
        point: &Point,
        seed: u64,
        work: &AtomicU64,
    ) -> Option<FailingCase> {
        let (outcome, events) = self.probe.watch(|| counted(point.simulation.as_ref(), seed))?;
        let outcome = judged(outcome, &self.expected);
        let calls = point.simulation.programs().map_or(0, |it| it.last_evidence().calls);
        let start = SET_UP / 8 + calls * CALL;
        work.fetch_add(
            events.saturating_mul(point.simulation.facts().event_cost) + start,
            Ordering::Relaxed,
        );

        let limit = self.limit.as_ref();
        if !self.fails_alike(&outcome) || (self.rules.is_known)(point, &outcome) {
            return None;
        }
        if self.keeps_quorum && ends_without_quorum(point, &outcome) {
            return None;
        }
        let mut case = FailingCase::new(document.clone(), point, &outcome, limit);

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
    pub(super) fn is_its_doing(&self, case: &FailingCase) -> bool {
        let sound = || without(&case.document, [&below("protocol", "mutant")]);
        !self.is_planted
            || self.build(&sound()).is_none_or(|point| {
                !self.fails_alike(&judged(
                    guarded(point.simulation.as_ref(), case.seed),
                    &self.expected,
                ))
            })
    }

    /// The seed that fails, that of the task, and so many of those that might fail too.
    pub(super) fn seeds(&self, count: u64) -> impl Iterator<Item = u64> + '_ {
        let is_slow = self.policy.is_slow(self.task.point);
        let count = if is_slow { count.min(SEEDS_OF_A_PROGRAM) } else { count };
        let others = (0..self.task.others.len().min(count)).map(|at| self.task.others.get(at));
        let own = [self.best.seed, self.task.seed];
        let fresh = move |seed: &u64| !own.contains(seed);
        let original = own.into_iter().skip(usize::from(own[0] == own[1]));
        original.chain(others.filter(fresh)).take_while(|_| !(self.rules.is_stopped)())
    }
}

/// Whether nodes that never restart leave fewer in use than the protocol needs in order to answer.
pub(super) fn ends_without_quorum(point: &Point, outcome: &Outcome) -> bool {
    let out = outcome.out_of_use;
    outcome.verdict == Verdict::Unsafe
        && out.down > 0
        && out.nodes > point.simulation.contract().liveness.faulty
}
