//! Runs the sides of a comparison that were not read, as one sweep.

use std::sync::atomic::AtomicBool;

use records::aggregate::Aggregate;
use reports::stats::Observation;
use sim_core::outcome::Measure;

use super::sides::{EXAMPLE, Prepared, folder, keys, meant, metrics};
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::cli::{CompareArgs, Format};
use crate::findings::compared::Observed;
use crate::findings::comparison::{About, Run, Runs, Side};
use crate::findings::saturation::{self, Curve};
use crate::findings::sweep::Findings;
use crate::load::scenario::Scenario;
use crate::output::answer::Summary;
use crate::output::compare::sides::Concluded;
use crate::output::dry_run::Estimate;
use crate::output::progress;
use crate::runs::plan::Plan;
use crate::runs::shard::Shard;
use crate::runs::sweep::RunResult;

/// The sides of a comparison with their runs.
pub(super) struct Ran {
    pub(super) sides: Vec<Side>,
    /// The plan of the sides that were run, and the events of their runs.
    pub(super) plan: Option<Plan>,
    pub(super) events: u64,
    /// The conclusion of each side, as a sweep of it would have it, then those of the folders that were read.
    pub(super) conclusions: Vec<Concluded>,
    /// What the findings of each side add, if it was run.
    pub(super) observed: Vec<Option<Observed>>,
    /// The curves of the sides, if they are curves.
    pub(super) curves: Vec<Curve>,
}

/// Makes the runs of the sides that were not read.
///
/// # Errors
/// When the system gives no threads, or sides have no seed in common.
pub(super) fn run(
    prepared: Vec<Prepared>,
    args: &CompareArgs,
    terminal: &Terminal,
) -> Result<Ran, Error> {
    let (mut sides, mut scenarios, mut places, mut seeds) =
        (Vec::new(), Vec::new(), Vec::new(), None);
    let (mut aggregates, mut events) = (Vec::new(), 0);
    for (place, side) in prepared.into_iter().enumerate() {
        sides.push(match side {
            Prepared::Read(side, ..) => side,
            Prepared::Planned(label, mut plan) => {
                let points = keys(&plan).into_iter().map(|key| (key, Runs::new())).collect();
                let about = About::of(&plan);
                places.extend((0..plan.points.len()).map(|point| (place, point)));
                aggregates.extend(crate::study::aggregates::empty(&plan, &[]));
                // A chart names a side once.
                for point in &mut plan.points {
                    point.scenario =
                        if label == point.entry.name { String::new() } else { label.clone() };
                    point.derived.curve.iter_mut().for_each(|name| name.insert_str(0, &label));
                }
                let mut scenario = plan.scenarios.remove(0);
                (scenario.name, scenario.points, seeds) =
                    (label.clone(), plan.points, Some(plan.seeds));
                scenarios.push(scenario);
                Side { label, metrics: Vec::new(), points, about }
            }
        });
    }
    let (mut conclusions, mut observed) = (Vec::new(), vec![None; sides.len()]);
    let (mut plan, mut curves) = (None, Vec::new());
    if seeds.is_some() {
        let all = Plan::new(scenarios, seeds.clone())?;
        for (side, _) in places.iter().filter(|(_, point)| *point == 0) {
            sides[*side].metrics = metrics(&all).map(str::to_owned).collect();
        }
        make((&all, &mut aggregates), args, terminal, &mut |made| {
            let (side, point) = places[made.point];
            sides[side].points[point].1.insert(made.outcome.seed, run_of(&all, made));
            events += made.outcome.events;
        })?;
        curves = saturation::curves(all.whole(), &aggregates);
        // Findings are those of a plan, so each side has its own for a moment.
        let (mut points, mut scenarios) = (all.points.into_iter(), Vec::new());
        for (mut scenario, range) in all.scenarios.into_iter().zip(all.ranges) {
            scenario.points = points.by_ref().take(range.len()).collect();
            let mut own = Plan::new(vec![scenario], seeds.clone())?;
            let side = places[range.start].0;
            crate::study::aggregates::learn_horizons(&own, &mut aggregates[range.clone()]);
            let findings = Findings::of(own.whole(), &aggregates[range]);
            conclusions.push(Concluded::of(&sides[side].label, &Summary::of(&findings)));
            observed[side] = Some(Observed::of(&findings));
            scenarios.push(Scenario { points: own.points, ..own.scenarios.remove(0) });
        }
        plan = Some(Plan::new(scenarios, seeds)?);
    }
    for reference in meant(args) {
        conclusions.extend(folder(args, &reference).as_deref().map(Concluded::read));
    }
    let base = &sides[0];
    for other in &sides {
        for ((_, ours), (_, theirs)) in base.points.iter().zip(&other.points) {
            if !ours.keys().any(|seed| theirs.contains_key(seed)) {
                let message = format!("{} and {} have no seed in common", base.label, other.label);
                return Err(Error::Nothing { message, next: EXAMPLE.into() });
            }
        }
    }
    Ok(Ran { sides, plan, events, conclusions, observed, curves })
}

/// Says what the runs of the sides that were not read would cost.
pub(super) fn estimate(
    prepared: Vec<Prepared>,
    args: &CompareArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let (mut scenarios, mut seeds) = (Vec::new(), None);
    for side in prepared {
        let Prepared::Planned(name, mut plan) = side else { continue };
        scenarios.push(Scenario { name, points: plan.points, ..plan.scenarios.remove(0) });
        seeds = Some(plan.seeds);
    }
    if scenarios.is_empty() {
        return Estimate::nothing("0 runs: all sides are stored")
            .print(format == Format::Json, terminal);
    }
    let jobs = crate::command::threads::jobs(args.threads.jobs, terminal);
    Estimate::of(&Plan::new(scenarios, seeds)?, Shard::WHOLE, jobs)?
        .print(format == Format::Json, terminal)
}

/// Makes the runs and adds each to the aggregate of its point; for a chart, their tables are kept.
fn make(
    (plan, aggregates): (&Plan, &mut [Aggregate]),
    args: &CompareArgs,
    terminal: &Terminal,
    take: &mut (dyn FnMut(&RunResult) + Send),
) -> Result<(), Error> {
    let (jobs, never) =
        (crate::command::threads::jobs(args.threads.jobs, terminal), AtomicBool::new(false));
    terminal.detail(&format!("{} runs", plan.runs()));
    let run_all = |take: &mut dyn FnMut(RunResult) -> Result<(), Error>| {
        progress::run_in_memory((plan, progress::arguments()), (jobs, &never), terminal, take)
    };
    let mut take = |made: &RunResult| {
        aggregates[made.point].add(&made.outcome, plan.points[made.point].simulation.setup());
        take(made);
    };
    #[cfg(feature = "charts")]
    if args.keep.chart.is_some() {
        let folder = super::pictures::folder(args, &crate::runs::results::id(plan))?;
        let mut tables = crate::command::tables::Tables::begin(plan, &folder)?;
        run_all(&mut |made: RunResult| {
            take(&made);
            tables.add(plan, &made)
        })?;
        return crate::base::pool::pool(jobs)?.install(|| tables.finish(aggregates));
    }
    let mut take = |made: RunResult| {
        take(&made);
        Ok(())
    };
    run_all(&mut take).map(drop)
}

fn run_of(plan: &Plan, made: &RunResult) -> Run {
    let value = |measure| match measure {
        Measure::None => None,
        Measure::Value(value) => Some(Observation { value, censored: false }),
        Measure::Censored(value) => Some(Observation { value, censored: true }),
    };
    let own = plan.gauges.iter().map(|metric| made.outcome.gauge(metric));
    let values = made.outcome.metrics.values().chain(own).map(value).collect();
    Run { verdict: made.outcome.verdict.word(), values }
}
