//! The sides of a comparison that were not read, as one study with a scenario for each.

use reports::stats::Observation;
use sim_core::outcome::Measure;

use super::sides::{EXAMPLE, Prepared, folder, keys, meant, metrics};
use crate::arguments::CompareArgs;
use crate::base::error::Error;
use crate::base::status::Status;
use crate::base::terminal::Terminal;
use crate::findings::compared::Observed;
use crate::findings::comparison::{About, Run, Runs, Side};
use crate::findings::saturation::{self, Curve};
use crate::output::answer::Summary;
use crate::output::compare::sides::Concluded;
use crate::output::dry_run::Estimate;
use crate::runs::plan::Plan;
use crate::runs::sweep::RunResult;
use crate::runs::tables::Tables;
use crate::study::Study;
use crate::study::run::{Observer, Runner};

/// The sides of a comparison with their runs.
#[derive(Default)]
pub(super) struct Ran {
    pub(super) sides: Vec<Side>,
    /// That of each side's own runs.
    pub(super) statuses: Vec<Status>,
    /// The plan of the sides that were run, and the events of their runs.
    pub(super) plan: Option<Plan>,
    pub(super) events: u64,
    /// The conclusion of each side, as a sweep of it would have it, then those of the folders that were read.
    pub(super) conclusions: Vec<Concluded>,
    /// What the findings of each side add.
    pub(super) observed: Vec<Observed>,
    /// The curves of the sides, if they are curves.
    pub(super) curves: Vec<Curve>,
}

/// The sides before any run is made.
pub(super) struct Planned {
    /// Those that are still to be run have no runs, and are undecided.
    ran: Ran,
    study: Option<Study>,
    /// The side of each scenario of the study.
    places: Vec<usize>,
}

impl Planned {
    pub(super) fn of(prepared: Vec<Prepared>) -> Result<Self, Error> {
        let (mut sides, mut statuses, mut observed) = (Vec::new(), Vec::new(), Vec::new());
        let (mut scenarios, mut places, mut seeds) = (Vec::new(), Vec::new(), None);
        for (place, side) in prepared.into_iter().enumerate() {
            let (label, plan) = match side {
                Prepared::Read(side, stored) => {
                    observed.push(Observed::of_stored(&side, stored.overloaded, stored.watches));
                    sides.push(side);
                    statuses.push(stored.status);
                    continue;
                }
                Prepared::Planned(label, plan) => (label, plan),
            };
            let points = keys(&plan).into_iter().map(|key| (key, Runs::new())).collect();
            let about = About::of(&plan);
            seeds = Some(plan.seeds.clone());

            // A chart names a side once.
            let mut scenario = plan.into_scenarios().remove(0);
            for point in &mut scenario.points {
                point.scenario =
                    if label == point.entry.name { String::new() } else { label.clone() };
                point.derived.curve.iter_mut().for_each(|name| name.insert_str(0, &label));
            }
            scenario.name.clone_from(&label);
            scenarios.push(scenario);

            sides.push(Side { label, metrics: Vec::new(), points, about });
            statuses.push(Status::Undecided);
            observed.push(Observed::default());
            places.push(place);
        }

        let plan = seeds.map(|seeds| Plan::new(scenarios, Some(seeds))).transpose()?;
        let ran = Ran { observed, sides, statuses, ..Ran::default() };
        Ok(Self { ran, study: plan.map(Study::new), places })
    }

    /// What the runs would cost.
    pub(super) fn estimate(&self, jobs: usize) -> Result<Estimate, Error> {
        match &self.study {
            Some(study) => study.estimate(jobs),
            None => Ok(Estimate::nothing("0 runs: all sides are stored")),
        }
    }

    /// # Errors
    /// When the system gives no threads, or sides have no seed in common.
    pub(super) fn run(self, args: &CompareArgs, terminal: &Terminal) -> Result<Ran, Error> {
        let Self { mut ran, study, places } = self;
        if let Some(study) = study {
            ran.add(&study, &places, args, terminal)?;
            ran.plan = Some(study.plan);
        }
        for reference in meant(args) {
            ran.conclusions.extend(folder(args, &reference).as_deref().map(Concluded::read));
        }

        let base = &ran.sides[0];
        for other in &ran.sides {
            for ((_, ours), (_, theirs)) in base.points.iter().zip(&other.points) {
                if !ours.keys().any(|seed| theirs.contains_key(seed)) {
                    let message =
                        format!("{} and {} have no seed in common", base.label, other.label);
                    return Err(Error::nothing(message, EXAMPLE));
                }
            }
        }
        Ok(ran)
    }
}

impl Ran {
    /// Gives the sides at these `places` their runs and their results.
    fn add(
        &mut self,
        study: &Study,
        places: &[usize],
        args: &CompareArgs,
        terminal: &Terminal,
    ) -> Result<(), Error> {
        let (plan, jobs) =
            (&study.plan, crate::commands::threads::jobs(args.threads.jobs, terminal));
        terminal.detail(&format!("{} runs", plan.runs()));
        for place in places {
            self.sides[*place].metrics = metrics(plan).map(str::to_owned).collect();
        }

        // A chart is drawn from the tables of the runs.
        #[cfg(feature = "charts")]
        let folder = match args.keep.chart {
            Some(_) => Some(super::pictures::folder(args, &crate::runs::results::id(plan))?),
            None => None,
        };
        #[cfg(not(feature = "charts"))]
        let folder = None;
        let tables = folder.as_ref().map(|folder| Tables::begin(plan, folder)).transpose()?;

        let mut pairing = Pairing { plan, places, sides: &mut self.sides, tables };
        let runs = study.run(&Runner::new(jobs, terminal), &mut pairing)?;
        if let Some(tables) = pairing.tables {
            crate::base::pool::pool(jobs)?.install(|| tables.finish(&runs.aggregates))?;
        }

        for (findings, &place) in study.judge(&runs).findings.iter().zip(places) {
            let summary = Summary::of(findings);
            self.statuses[place] = summary.status;
            self.conclusions.push(Concluded::of(&self.sides[place].label, &summary));
            self.observed[place] = Observed::of(findings, &self.sides[place]);
        }
        self.curves = saturation::curves(plan.whole(), &runs.aggregates);
        self.events = runs.events.iter().sum();
        Ok(())
    }
}

/// Keeps each run with its side, by its seed.
struct Pairing<'a> {
    plan: &'a Plan,
    places: &'a [usize],
    sides: &'a mut [Side],
    tables: Option<Tables<'a>>,
}

impl Observer for Pairing<'_> {
    fn see(&mut self, run: &RunResult) -> Result<(), Error> {
        let scenario = self.plan.ranges.partition_point(|range| range.end <= run.point);
        let point = run.point - self.plan.ranges[scenario].start;
        let (_, runs) = &mut self.sides[self.places[scenario]].points[point];
        runs.insert(run.outcome.seed, run_of(self.plan, run));
        self.tables.as_mut().map_or(Ok(()), |tables| tables.add(self.plan, run))
    }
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
