//! What a sweep showed. It is computed once, and every output only formats it.

use records::aggregate::{Aggregate, Requests};
use reports::stats::Proportion;
use sim_core::outcome::Verdict;

use super::caveat::{self, Caveat};
use super::classes::Classes;
use super::columns::has_truth;
use super::estimate::{self, Estimate, is_cut_off};
use super::failure::Failure;
use super::harm::has_default;
use super::overload::{is_overloaded, keeps_up};
use super::untested::{self, Untested};
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::lists::push_new;
use crate::base::status::Status;
use crate::findings::evaluate::open_cases::{self, Tried};
use crate::findings::evaluate::watch::Watched;
use crate::findings::evaluate::{
    self, Answer, ClaimResult, Debt, Evaluation, evaluate_in_detail, excess,
};
use crate::load::expect::{Claim, Expectation, RPO, Stat};
use crate::load::label::Labels;
use crate::load::point::Point;
use crate::runs::backlog::are_many;
use crate::runs::plan::Section;

/// The findings of a sweep.
pub(crate) struct Findings<'a> {
    pub(crate) plan: Section<'a>,
    pub(crate) aggregates: &'a [Aggregate],
    pub(crate) labels: Labels<'a>,
    /// The expectations of each scenario, evaluated.
    pub(crate) evaluations: Vec<Vec<Evaluation>>,
    /// The data behind each cell of `evaluations`.
    pub(crate) details: Vec<Vec<Vec<ClaimResult>>>,
    /// Each written expectation at the point that decides it: broken ones first, then open ones.
    pub(crate) checks: Vec<Check<'a>>,
    /// What the expectations say of each point. It is `Pass` wherever they all hold.
    pub(crate) statuses: Vec<Status>,
    /// The same of all points together.
    pub(crate) status: Status,
    pub(crate) conclusion: Conclusion,
    pub(crate) classes: Classes,
    /// The runs that failed, worst verdict first.
    pub(crate) failed: Vec<Failed>,
    /// The metrics of the table, most important first.
    pub(crate) metrics: Vec<&'static str>,
    /// The first metric where it is worst; `None` where a failure says all.
    pub(crate) headline: Option<Estimate>,
    pub(crate) caveats: Vec<Caveat>,
}

/// The answer to the question of a sweep.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Conclusion {
    Pass,
    /// All expectations hold, but some clients were not served.
    Partial(Unserved),
    /// Runs failed or could not be checked, and the scenario expects that.
    ExpectedFailure,
    /// The failure that the scenario calls `known` is still there.
    KnownFailure(String),
    KnownFailureGone(String),
    /// Runs failed.
    Fail,
    /// The first check is broken.
    Unmet,
    /// The first check is open.
    Undecided,
    /// Not all runs were made.
    Interrupted,
    /// Nothing failed, but an event that the use case requires did not occur at this point.
    NotTested(usize, Untested),
}

/// Who was not served although every run passed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Unserved {
    CutOff { point: usize },
    NoDecision { runs: u64 },
    Refused { point: usize, refused: u64, answered: u64 },
    Overloaded { point: usize },
}

/// How many runs ended in a verdict.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Failed {
    pub(crate) verdict: Verdict,
    pub(crate) count: u64,
    /// The runs of `point`, or of all points.
    pub(crate) runs: u64,
    /// The point, if it is the only one with this verdict.
    pub(crate) point: Option<usize>,
}

/// An expectation at the point that decides its answer.
#[derive(Clone, Debug)]
pub(crate) struct Check<'a> {
    pub(crate) claim: &'a Claim,
    /// The answer for the scenario.
    pub(crate) answer: Answer,
    pub(crate) point: usize,
    /// How many points the expectation is about.
    pub(crate) points: usize,
    pub(crate) found: ClaimResult,
}

impl Check<'_> {
    /// Whether it says no more than that no guarantee is violated.
    pub(crate) fn is_usual(&self) -> bool {
        self.claim.is_of_pass() || matches!(self.claim, Claim::Property { holds: true, .. })
    }

    pub(crate) const fn is_broken(&self) -> bool {
        matches!(self.answer, Answer::Broken(_))
    }
}

/// The lower end of the 95 % confidence interval of the pass rate, if `runs` of `runs` pass.
pub(crate) fn least_pass_rate(runs: u64) -> f64 {
    Proportion { hits: runs, total: runs }.ends().0
}

/// Evaluates an expectation on a single run. That it violates nothing says little if some run is to.
pub(crate) fn evaluate_run(
    expectation: &Expectation,
    points: &[Point],
    aggregates: &[&Aggregate],
    cases: &[Tried],
) -> (Evaluation, Vec<ClaimResult>) {
    let claim = &expectation.claim;
    let (mut evaluation, found) = evaluate_in_detail(expectation, aggregates, |at| {
        let mut found = evaluate::of_point(claim, at, points, aggregates, &[]);
        // What other runs could lose is no fact about this one.
        if found.debt == Some(Debt::Durability) {
            found = evaluate::of_point(claim, at, &[], aggregates, &[]);
        }
        let is_limit = matches!(claim, Claim::Metric { .. });
        if is_limit { open_cases::corrected(found, claim, cases) } else { found }
    });
    if claim.is_control() && evaluation.answer != Answer::Holds {
        evaluation.answer = Answer::Open;
    }
    (evaluation, found)
}

impl<'a> Findings<'a> {
    /// Evaluates the runs of a plan, given one aggregate for each point.
    pub(crate) fn of(plan: Section<'a>, aggregates: &'a [Aggregate]) -> Self {
        Self::seeking(plan, aggregates, &[], &[])
    }

    /// The same with the open `cases` of each point, for a command that may look for some verdicts at each.
    pub(crate) fn seeking(
        plan: Section<'a>,
        aggregates: &'a [Aggregate],
        cases: &[Vec<Tried>],
        sought: &[Vec<Verdict>],
    ) -> Self {
        let mut findings =
            Self::with(plan, aggregates, |expectation, first, points, aggregates| {
                evaluate_in_detail(expectation, aggregates, |at| {
                    let sought = sought.get(first + at).map_or(&[][..], Vec::as_slice);
                    let cases = cases.get(first + at).map_or(&[][..], Vec::as_slice);
                    let found =
                        evaluate::of_point(&expectation.claim, at, points, aggregates, sought);
                    open_cases::corrected(found, &expectation.claim, cases)
                })
            });
        findings.require_events();
        findings
    }

    /// A pass says nothing of a question whose event never occurred.
    fn require_events(&mut self) {
        for (at, (point, aggregate)) in self.plan.points.iter().zip(self.aggregates).enumerate() {
            let Some(untested) = untested::of(point, aggregate) else { continue };
            self.statuses[at] = self.statuses[at].max(Status::Undecided);
            if matches!(self.conclusion, Conclusion::Pass | Conclusion::Partial(_))
                || self.conclusion == Conclusion::Undecided && self.debt().is_some()
            {
                self.conclusion = Conclusion::NotTested(at, untested);
                self.status = self.status.max(Status::Undecided);
            }
        }
    }

    /// The same for a single run.
    pub(crate) fn of_run(plan: Section<'a>, aggregates: &'a [Aggregate], cases: &[Tried]) -> Self {
        Self::with(plan, aggregates, |expectation, _, points, aggregates| {
            evaluate_run(expectation, points, aggregates, cases)
        })
    }

    /// `evaluate` gets the number of the first point of the scenario, and its points with their runs.
    fn with(
        plan: Section<'a>,
        aggregates: &'a [Aggregate],
        evaluate: impl Fn(
            &Expectation,
            usize,
            &[Point],
            &[&Aggregate],
        ) -> (Evaluation, Vec<ClaimResult>),
    ) -> Self {
        let (mut evaluations, mut details) = (Vec::new(), Vec::new());
        for (index, scenario) in plan.scenarios.iter().enumerate() {
            let range = plan.range(index);
            let own: Vec<&Aggregate> = aggregates[range.clone()].iter().collect();
            let (evaluated, found): (Vec<_>, Vec<_>) = scenario
                .expectations
                .iter()
                .map(|it| evaluate(it, range.start, &plan.points[range.clone()], &own))
                .unzip();
            evaluations.push(evaluated);
            details.push(found);
        }
        let statuses = statuses(plan, &evaluations, aggregates);
        let mut findings = Self {
            plan,
            aggregates,
            labels: Labels::of(plan.points),
            checks: checks(plan, &evaluations, &details),
            status: Status::of_all(statuses.iter().copied()),
            statuses,
            evaluations,
            details,
            conclusion: Conclusion::Pass,
            classes: Classes::of(aggregates),
            failed: failed(aggregates),
            metrics: estimate::metrics(plan, aggregates),
            headline: None,
            caveats: Vec::new(),
        };
        // What an interrupted sweep leaves open is open because it was interrupted.
        if findings.runs() < plan.runs() && findings.status <= Status::Undecided {
            findings.status = Status::Interrupted;
        }
        findings.conclusion = findings.conclude();
        let leading = estimate::leading(
            plan,
            aggregates,
            &estimate::occurring(plan, aggregates, &findings.metrics),
        );
        let has_limit = |check: &Check<'_>| matches!(check.claim, Claim::Metric { .. });
        if findings.failed.is_empty() || findings.checks.iter().any(has_limit) {
            let worse = |worst: Estimate, next: Estimate| {
                if next.rank() > worst.rank() { next } else { worst }
            };
            findings.headline = leading.iter().copied().reduce(worse);
        }
        findings.caveats = findings.find_caveats(&leading);
        findings
    }

    /// The number of runs that were made.
    pub(crate) fn runs(&self) -> u64 {
        self.aggregates.iter().map(|aggregate| aggregate.runs).sum()
    }

    /// The number of runs with this verdict.
    pub(crate) fn count(&self, verdict: Verdict) -> u64 {
        self.aggregates.iter().map(|aggregate| aggregate.count(verdict)).sum()
    }

    /// The number of passed runs at the point that has the fewest.
    pub(crate) fn least_passed(&self) -> u64 {
        self.aggregates.iter().map(|aggregate| aggregate.count(Verdict::Pass)).min().unwrap_or(0)
    }

    pub(crate) fn estimate(&self, point: usize, metric: &'static str) -> Option<Estimate> {
        Estimate::of(self.plan, self.aggregates, point, metric)
    }

    pub(crate) fn is_overloaded(&self, point: usize) -> bool {
        is_overloaded(&self.plan.points[point], &self.aggregates[point])
    }

    /// The first point at which runs stalled, if overload explains all failures.
    pub(crate) fn stalled_by_overload(&self) -> Option<usize> {
        if self.failed.iter().any(|failed| failed.verdict != Verdict::Stalled) {
            return None;
        }
        let mut stalled: Vec<usize> = (0..self.aggregates.len()).collect();
        stalled.retain(|at| self.aggregates[*at].count(Verdict::Stalled) > 0);
        let first = *stalled.first()?;
        stalled.iter().all(|at| self.is_overloaded(*at)).then_some(first)
    }

    pub(crate) fn is_cut_off(&self, point: usize) -> bool {
        is_cut_off(&self.plan.points[point], &self.aggregates[point])
    }

    /// The attack that a point is about, if nobody made it.
    pub(crate) fn untried_attack(&self, point: usize) -> Option<String> {
        let attack = self.plan.points[point].param(key::ATTACK.path)?;
        let successes = self.aggregates[point].samples.get("attack_success_ratio")?;
        successes.is_empty().then(|| crate::base::values::text(&attack))
    }

    /// Whether no point has a fault.
    pub(crate) fn is_fault_free(&self) -> bool {
        self.plan.points.iter().all(|point| point.simulation.setup().faults.is_empty())
    }

    /// The first check, unless it holds.
    pub(crate) fn unmet(&self) -> Option<&Check<'a>> {
        self.checks.first().filter(|check| check.answer != Answer::Holds)
    }

    /// What that check lacks, if the runs kept their guarantees.
    pub(crate) fn debt(&self) -> Option<Debt> {
        self.unmet()?.found.debt
    }

    /// The independent trials behind a limit on every run that is met. Points share their seeds, so their runs do not add
    /// up, and a run without a value is no trial.
    pub(crate) fn trials(&self, check: &Check<'_>) -> Option<u64> {
        let (Answer::Holds, &Claim::Metric { metric, stat, min, max }) =
            (check.answer, check.claim)
        else {
            return None;
        };
        if !matches!((stat, min, max), (Stat::Max, None, Some(_)) | (Stat::Min, Some(_), None)) {
            return None;
        }

        let mut fewest = u64::MAX;
        for (index, scenario) in self.plan.scenarios.iter().enumerate() {
            let own = scenario.expectations.iter().filter(|it| it.claim == *check.claim);
            for point in own.flat_map(|expectation| &expectation.points) {
                let aggregate = &self.aggregates[self.plan.range(index).start + point];
                let values = aggregate.samples.get(metric.name).map_or(0, Vec::len) as u64;
                fewest = fewest.min(if *metric == RPO { aggregate.runs } else { values });
            }
        }
        Some(fewest)
    }

    /// The expectation that gives a point its status, with what was found there.
    pub(crate) fn unmet_at(&self, point: usize) -> Option<(&Claim, &ClaimResult)> {
        let scenario =
            (0..self.evaluations.len()).find(|at| self.plan.range(*at).contains(&point))?;
        let own = point - self.plan.range(scenario).start;
        let mut all = self.evaluations[scenario].iter().zip(&self.details[scenario]);
        all.find_map(|(Evaluation { expectation, .. }, details)| {
            let found = &details[expectation.points.binary_search(&own).ok()?];
            let is_it =
                found.answer != Answer::Holds && found.answer.status() == self.statuses[point];
            is_it.then_some((&expectation.claim, found))
        })
    }

    /// The number of the run with the worst value of the limit that is not met, if that is what the sweep lacks.
    pub(crate) fn worst_run(&self) -> Option<u64> {
        let check = self.unmet().filter(|check| check.found.case.is_none())?;
        let Claim::Metric { metric, .. } = check.claim else { return None };
        self.estimate(check.point, metric.name)?.run
    }

    /// The failure to explain: an unexpected one before an expected one, a bug before a fault outside the model.
    pub(crate) fn cause<'f>(&self, failures: &'f [Failure]) -> Option<&'f Failure> {
        failures.iter().rev().max_by_key(|failure| {
            let is_bug = failure.shown.as_ref().is_some_and(|shown| shown.assumptions_held);
            (self.statuses[failure.point] != Status::Pass, is_bug, failure.verdict)
        })
    }

    fn conclude(&self) -> Conclusion {
        let known = self.plan.scenarios.iter().zip(&self.evaluations);
        let known = known
            .filter_map(|(scenario, all)| Some((scenario.known.as_ref()?, all.first()?.answer)))
            .min_by_key(|(_, answer)| *answer == Answer::Holds);
        match (known, self.unmet()) {
            (Some((text, Answer::Broken(_))), _) => {
                return Conclusion::KnownFailureGone(clean(text));
            }
            (Some((text, _)), None) => return Conclusion::KnownFailure(clean(text)),
            _ => {}
        }
        let is_violated = self.debt().is_none()
            && self
                .unmet()
                .is_some_and(|it| it.is_broken() && it.is_usual() && it.found.case.is_none());
        if is_violated && !self.failed.is_empty()
            || self.status >= Status::Panicked && !self.failed.is_empty()
        {
            return Conclusion::Fail;
        }
        if let Some(check) = self.unmet() {
            return if check.is_broken() { Conclusion::Unmet } else { Conclusion::Undecided };
        }
        if self.runs() < self.plan.runs() {
            return Conclusion::Interrupted;
        }
        if !self.failed.is_empty() || self.count(Verdict::Pass) == 0 {
            return Conclusion::ExpectedFailure;
        }
        self.unserved().map_or(Conclusion::Pass, Conclusion::Partial)
    }

    fn unserved(&self) -> Option<Unserved> {
        let points = || 0..self.aggregates.len();
        if let Some(point) = points().find(|point| self.is_cut_off(*point)) {
            return Some(Unserved::CutOff { point });
        }
        // An open vote is a result like any other where the table sets it beside right and wrong ones.
        let owes_decision = |at: &usize| {
            let point = &self.plan.points[*at];
            self.aggregates[*at].requests.undecided_runs > 0
                && !(has_truth(point)
                    || has_default(point)
                    || !point.sentences.is_empty()
                    || point.answers.is_some())
        };
        let runs: u64 = points()
            .filter(owes_decision)
            .map(|at| self.aggregates[at].requests.undecided_runs)
            .sum();
        if runs > 0 {
            return Some(Unserved::NoDecision { runs });
        }
        let point = points().find(|point| self.is_overloaded(*point))?;
        let Requests { refused, answered, .. } = self.aggregates[point].requests;
        if are_many(refused, answered) {
            return Some(Unserved::Refused { point, refused, answered });
        }
        Some(Unserved::Overloaded { point })
    }

    /// What the user's limits on a service do not cover, although they are met.
    fn caveats_of_limits(&self) -> Vec<Caveat> {
        let mut all = Vec::new();
        for check in self.checks.iter().filter(|check| check.answer == Answer::Holds) {
            let point = &self.plan.points[check.point];
            let Claim::Metric { metric, min, max, .. } = *check.claim else { continue };
            let watched = Watched::of(metric.name);
            let is_users = point.derived.written.iter().any(|key| key == "expect");
            if !is_users || watched == Watched::Other {
                continue;
            }

            let limits_harm = |claim: &Claim| {
                matches!(*claim, Claim::Metric { metric: own, min, max, .. }
                    if own.name == metric.name && if watched == Watched::Availability { min } else { max }.is_some())
            };
            if min.or(max).is_some() && !self.checks.iter().any(|it| limits_harm(it.claim)) {
                push_new(&mut all, Caveat::HarmlessBound { figure: metric.name });
            }
        }
        all
    }

    fn find_caveats(&self, leading: &[Estimate]) -> Vec<Caveat> {
        let Self { plan, aggregates, .. } = *self;
        let mut all = Vec::new();
        all.extend(self.caveats_of_limits());
        all.extend(caveat::not_guaranteed(aggregates));
        all.extend(caveat::of_settings(plan.points));
        let mut points = plan.points.iter().zip(aggregates);
        all.extend(points.find_map(|(point, it)| caveat::unsynced_writes(point, it)));
        all.extend(caveat::of_presets(plan.points, aggregates));
        if plan.points.iter().zip(aggregates).any(|(point, it)| keeps_up(point, it) == Some(None)) {
            all.push(Caveat::LoadTooShort);
        }
        if let Some(point) = self.stalled_by_overload() {
            let rate = plan.points[point].simulation.workload().rate.map(|rate| rate.to_string());
            all.push(Caveat::StalledByOverload { rate });
        }
        // These only qualify a pass.
        if self.failed.is_empty() {
            all.extend(caveat::unanswered(aggregates, &self.labels));
            all.extend(caveat::long_waits(plan, aggregates, &self.labels));
            let mut points = plan.points.iter().zip(aggregates);
            all.extend(points.find_map(|(point, it)| super::tail::caveat(point, it)));
            all.extend(caveat::instant_disks(plan.points));
            all.extend(caveat::outside_assumptions(aggregates));
            if plan.points.iter().all(|point| point.answers.is_none()) {
                all.extend(caveat::of_differences(leading, aggregates));
                all.extend(caveat::of_samples(plan.points, aggregates, &self.labels));
            }
        }
        all
    }
}

fn checks<'a>(
    plan: Section<'a>,
    evaluations: &[Vec<Evaluation>],
    details: &[Vec<Vec<ClaimResult>>],
) -> Vec<Check<'a>> {
    let severity = |check: &Check<'_>| {
        (check.is_broken(), check.answer == Answer::Open, excess(check.claim, &check.found))
    };
    let mut all: Vec<Check<'a>> = Vec::new();
    for (index, scenario) in plan.scenarios.iter().enumerate() {
        for (at, expectation) in scenario.expectations.iter().enumerate() {
            let (claim, answer) = (&expectation.claim, evaluations[index][at].answer);
            let cells = expectation.points.iter().zip(&details[index][at]).rev();
            let deciding =
                cells.max_by_key(|(_, found)| (found.answer == answer, excess(claim, found)));
            let Some((point, found)) = deciding else { continue };
            let (point, points) = (plan.range(index).start + point, expectation.points.len());
            let check = Check { claim, answer, point, points, found: found.clone() };
            // The one line `outage` stands for several expectations, of which the worst is kept.
            let is_part = at > 0 && scenario.expectations[at - 1].is_part_with(expectation);
            match all.last_mut() {
                Some(last) if is_part && severity(&check) >= severity(last) => *last = check,
                Some(_) if is_part => {}
                _ => all.push(check),
            }
        }
    }
    // Among equal answers, a limit that the user wrote says more than what every configuration owes.
    all.sort_by_key(|check| {
        (std::cmp::Reverse(check.answer.status()), check.found.debt.is_some(), !check.is_usual())
    });
    all
}

fn statuses(
    plan: Section<'_>,
    evaluations: &[Vec<Evaluation>],
    aggregates: &[Aggregate],
) -> Vec<Status> {
    let breakdown = |aggregate| evaluate::breakdown(evaluations.iter().flatten(), aggregate);
    let mut statuses: Vec<Status> = aggregates.iter().map(breakdown).collect();

    for (index, all) in evaluations.iter().enumerate() {
        for Evaluation { expectation, cells, answer } in all {
            // Some expectations are about all their points together, such as a negative control.
            let is_joint = expectation.claim.is_control()
                || cells.iter().all(|cell| cell.answer.status() < answer.status());
            for cell in cells {
                // One that holds may have left a few unchecked points to the others.
                let own =
                    if is_joint { *answer } else { cell.answer }.status().min(answer.status());
                let status = &mut statuses[plan.range(index).start + cell.point];
                *status = own.max(*status);
            }
        }
    }
    statuses
}

fn failed(aggregates: &[Aggregate]) -> Vec<Failed> {
    let mut all = Vec::new();
    for verdict in [Verdict::Nondeterministic, Verdict::Panicked, Verdict::Unsafe, Verdict::Stalled]
    {
        let mut points = (0..aggregates.len()).filter(|at| aggregates[*at].count(verdict) > 0);
        let Some(first) = points.next() else { continue };
        let point = points.next().is_none().then_some(first);
        let counted = if point.is_some() { &aggregates[first..=first] } else { aggregates };
        let count = counted.iter().map(|aggregate| aggregate.count(verdict)).sum();
        let runs = counted.iter().map(|aggregate| aggregate.runs).sum();
        all.push(Failed { verdict, count, runs, point });
    }
    all
}
