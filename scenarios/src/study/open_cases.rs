//! Makes the runs of the [open cases](crate::load::open::cases) of each point. They are judged, and not stored.

use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;
use records::aggregate::Aggregate;
use sim_core::outcome::{Outcome, Verdict};

use super::aggregates;
use crate::base::key;
use crate::findings::evaluate::open_cases::{Tried, corrected};
use crate::findings::evaluate::{Answer, of_point};
use crate::load::expect::Claim;
use crate::load::open::cases;
use crate::load::permit::is_withheld;
use crate::load::point::Point;
use crate::runs::plan::Plan;

/// The most runs of all cases of one point. Each case gets the seeds of the point, as far as this allows.
const MOST_RUNS: u64 = 2_000;

/// The seeds of a case where there is no limit. A lost quorum or an exposed write follows from the roles, and not from chance.
const SEEDS_WITHOUT_LIMIT: u64 = 3;

/// A case ends if all of so many first runs stall.
const FIRST_SEEDS: usize = 2;

/// The cases of each point, on the threads of the current pool. None are run once `stopped` is set.
pub(crate) fn run(plan: &Plan, runs: &[Aggregate], stopped: &AtomicBool) -> Vec<Vec<Tried>> {
    let is_complete = |at: usize| runs[at].runs >= plan.seeds.len();
    let of_point =
        |at| if is_complete(at) { try_cases(plan, at, &runs[at], stopped) } else { Vec::new() };
    (0..plan.points.len()).map(of_point).collect()
}

/// What the user has asked of a point: the limits, or else that a real system passes the faults that were named.
fn claims(plan: &Plan, at: usize) -> Vec<&Claim> {
    let (point, scenario) = (&plan.points[at], plan.ranges.partition_point(|it| it.end <= at));
    let is_written = |key: &str| point.derived.written.iter().any(|it| it.starts_with(key));
    let place = at - plan.ranges[scenario].start;
    let expectations = plan.scenarios[scenario].expectations.iter();
    let own = expectations.filter(|it| it.points.binary_search(&place).is_ok());

    let (limits, others): (Vec<&Claim>, Vec<&Claim>) =
        own.map(|it| &it.claim).partition(|claim| matches!(claim, Claim::Metric { .. }));
    if is_written(key::EXPECT.path) && !limits.is_empty() {
        limits
    } else if is_written(key::FAULT.path) && point.derived.system.is_some() {
        others.into_iter().filter(|claim| claim.is_of_pass()).collect()
    } else {
        Vec::new()
    }
}

fn try_cases(plan: &Plan, at: usize, runs: &Aggregate, stopped: &AtomicBool) -> Vec<Tried> {
    let (point, claims) = (&plan.points[at], claims(plan, at));
    let Some(first) = claims.first() else { return Vec::new() };
    let all = cases::of(point);
    let seeds = match first {
        Claim::Metric { .. } => (MOST_RUNS / all.len().max(1) as u64).max(SEEDS_WITHOUT_LIMIT),
        _ => SEEDS_WITHOUT_LIMIT,
    };
    let seeds = plan.seeds.len().min(seeds);

    let mut tried = Vec::new();
    for case in all {
        let is_broken = |claim: &&Claim| {
            let found = of_point(claim, 0, std::slice::from_ref(point), &[runs], &[]);
            matches!(corrected(found, claim, &tried).answer, Answer::Broken(_))
        };
        if claims.iter().all(is_broken) {
            break;
        }
        let Some(other) = case.of(point) else { continue };
        let mut aggregate = aggregates::of_point(plan, at, &other, &[]);
        if !is_withheld(point) {
            add_runs(&mut aggregate, plan, seeds, &other, stopped);
        }
        tried.push(Tried { case, point: other, aggregate });
    }
    tried
}

fn add_runs(
    aggregate: &mut Aggregate,
    plan: &Plan,
    seeds: u64,
    point: &Point,
    stopped: &AtomicBool,
) {
    let (empty, seeds) =
        (aggregate.clone(), Vec::from_iter((0..seeds).map(|at| plan.seeds.get(at))));
    let run = |seed: &u64| plan.verify.guarded(point.simulation.as_ref(), *seed);
    // An outcome has the requests of its run, so only a few are kept at once.
    let (first, others) = seeds.split_at(seeds.len().min(FIRST_SEEDS));
    for part in [first].into_iter().chain(others.chunks(64)) {
        if stopped.load(Ordering::Relaxed) {
            *aggregate = empty;
            return;
        }
        let outcomes: Vec<Outcome> = part.par_iter().with_max_len(1).map(run).collect();
        outcomes.iter().for_each(|outcome| aggregate.add(outcome, point.simulation.setup()));
        // Runs that stall are the slowest, and more of them would say the same.
        if aggregate.count(Verdict::Stalled) == aggregate.runs {
            return;
        }
    }
}
