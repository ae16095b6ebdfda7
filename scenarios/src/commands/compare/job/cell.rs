//! One coordinator under one condition: the worst of its cases.

use sim_core::checker::Class;

use super::TeamJob;
use super::cases::{Condition, ConditionCase};
use super::lineup::Lineup;
use super::measures::{self, CORRECT, OUTCOMES, SPLIT, UNDECIDED, WRONG};
use crate::base::status::Status;
use crate::findings::liars::Damage;
use crate::load::expect::Stat;
use crate::load::tolerance::Tolerance;
use crate::study::figure::Figure;
use crate::study::result::{GroupResult, PointResult};

const NONE: Figure = Figure::Missing("–");

pub(super) struct Cell<'a> {
    /// The worst case, and its result.
    pub(super) case: &'a ConditionCase,
    pub(super) result: &'a PointResult<'a>,
    /// Its shares of the four outcomes of a decision, or that of the updates that were kept.
    pub(super) shares: Vec<Figure>,
    /// The highest of all cases.
    pub(super) time: Figure,
    pub(super) cost: Figure,
    /// All cases whose fault had an effect.
    tried: Vec<(&'a PointResult<'a>, &'a ConditionCase)>,
    /// The runs in which honest agents decided differently, or state was corrupted.
    pub(super) unsafe_runs: u64,
    /// The fewest agents that got no update through in a run. In a single run, that may be chance.
    pub(super) starved: f64,
    /// Whether it has a liar that its protocol has no defence against.
    pub(super) is_undefended: bool,
}

fn mean(result: &PointResult<'_>, measure: &str) -> Option<f64> {
    result.figure(measure, Stat::Mean).value()
}

fn unsafe_runs(result: &PointResult<'_>, job: TeamJob) -> u64 {
    match job {
        TeamJob::Decision => result.hits(SPLIT),
        TeamJob::SharedState => result.violations(Class::Safety).0.hits,
    }
}

/// Orders the cases of a condition. A liar is judged by the damage that it does, and any other fault by the correct
/// results that it costs: a crash that blocks every decision causes no wrong one.
fn badness(result: &PointResult<'_>, condition: Condition, job: TeamJob) -> impl Ord + use<> {
    let failure = Some(result.status).filter(|status| !status.passes());
    let is_corrupted = job == TeamJob::SharedState && unsafe_runs(result, job) > 0;
    let missed =
        if condition == Condition::Liar { 0.0 } else { 1.0 - mean(result, CORRECT).unwrap_or(0.0) };
    let damage = Damage::new([WRONG, UNDECIDED, SPLIT].map(|outcome| result.hits(outcome)));
    // The bits of numbers that are not negative have their order.
    (failure, is_corrupted, missed.max(0.0).to_bits(), damage)
}

/// The time and the cost of a decision, or of an update that was kept.
fn effort(result: &PointResult<'_>, lineup: &Lineup) -> [Figure; 2] {
    if lineup.job == TeamJob::Decision {
        return [
            result.figure(measures::TIME, Stat::P50),
            result.figure(measures::COST, Stat::Mean),
        ];
    }
    let totals = [Some(lineup.work_time().as_millis_f64()), mean(result, measures::COST)];
    totals.map(|total| match total.zip(mean(result, measures::KEPT)) {
        Some((total, kept)) if kept > 0.0 => Figure::Value { value: total / kept, interval: None },
        _ => NONE,
    })
}

fn higher(one: Figure, other: Figure) -> Figure {
    if other.value() > one.value() { other } else { one }
}

impl<'a> Cell<'a> {
    pub(super) fn of(
        group: &'a GroupResult<'a>,
        cases: &'a [ConditionCase],
        condition: Condition,
        lineup: &Lineup,
    ) -> Self {
        let job = lineup.job;
        // A case whose fault had no effect is no evidence, and matters only if there is no other.
        let mut tried = Vec::from_iter(group.points.iter().zip(cases));
        if tried.iter().any(|(result, _)| !result.is_idle()) {
            tried.retain(|(result, _)| !result.is_idle());
        }
        let worst = tried.iter().rev().max_by_key(|(result, _)| badness(result, condition, job));
        let &(result, case) = worst.expect("a condition has a case");

        let tolerates_liars = Tolerance::of(&result.point.simulation.contract()).byzantine > 0;
        let outcomes = if job == TeamJob::Decision { &OUTCOMES[..] } else { &[CORRECT] };
        let mut cell = Self {
            case,
            result,
            shares: outcomes.iter().map(|outcome| result.figure(outcome, Stat::Mean)).collect(),
            time: NONE,
            cost: NONE,
            tried: tried.clone(),
            unsafe_runs: unsafe_runs(result, job),
            starved: result.figure(measures::STARVED, Stat::Min).value().unwrap_or(0.0),
            is_undefended: condition == Condition::Liar && !tolerates_liars,
        };
        if let Some(reason) = cell.lack_of_figures(job) {
            cell.shares.fill(NONE);
            cell.shares[0] = Figure::Missing(reason);
            return cell;
        }

        for (result, _) in tried {
            let [time, cost] = effort(result, lineup);
            (cell.time, cell.cost) = (higher(cell.time, time), higher(cell.cost, cost));
        }
        // The time of another case would suggest that this one ends.
        if effort(result, lineup)[0].value().is_none() {
            cell.time = NONE;
        }
        cell
    }

    fn lack_of_figures(&self, job: TeamJob) -> Option<&'static str> {
        match job {
            _ if self.result.is_idle() => Some("no effect"),
            _ if !self.result.status.passes() => Some(self.result.status.word()),
            TeamJob::Decision => None,
            // What was counted before a violation, or among forged values, says nothing of the state.
            TeamJob::SharedState if self.unsafe_runs > 0 => Some("corrupted"),
            TeamJob::SharedState => self.is_undefended.then_some("no defence"),
        }
    }

    /// The share of one of the `OUTCOMES`.
    pub(super) fn share(&self, outcome: &str) -> Figure {
        let own = OUTCOMES.iter().zip(&self.shares).find(|(name, _)| **name == outcome);
        own.map_or(NONE, |(_, share)| *share)
    }

    /// The bad changes that pass, and the good ones that are refused.
    pub(super) fn errors(&self) -> [Figure; 2] {
        let has_figures = self.shares[0].value().is_some();
        measures::ERRORS
            .map(|it| if has_figures { self.result.figure(it, Stat::Mean) } else { NONE })
    }

    /// The case in which an outcome is most frequent, and its share there.
    pub(super) fn peak(&self, outcome: &str) -> (&'a PointResult<'a>, &'a ConditionCase, Figure) {
        let peak = self.tried.iter().rev().max_by_key(|(result, _)| result.hits(outcome));
        let &(result, case) = peak.expect("a condition has a case");
        (result, case, result.figure(outcome, Stat::Mean))
    }

    /// Whether an outcome is clearly more frequent than in another cell.
    pub(super) fn exceeds(&self, other: &Self, outcome: &str) -> bool {
        let are_measured = [self, other].iter().all(|cell| cell.share(outcome).value().is_some());
        are_measured && self.result.exceeds(other.result, outcome)
    }

    /// Its status, as far as the advice depends on it. A coordinator without a defence against liars is not recommended
    /// against them, whether or not this liar got a chance to lie.
    pub(super) fn status(&self) -> Status {
        if self.is_undefended && self.result.is_idle() { Status::Pass } else { self.result.status }
    }
}
