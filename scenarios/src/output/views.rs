//! The runs that the page of a sweep shows event by event: which they are, and their diagrams.

use std::fs;
use std::path::Path;

use reports::page::View;
use reports::row::{Point as Row, Runs};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::service::ServiceRecord;
use sim_core::time::Time;

use super::screen::story::outage_line;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::numbers::amount;
use crate::findings::experience::aggregate_of;
use crate::findings::pictured::ordinary_wait;
use crate::findings::typical;
use crate::load::label::Labels;
use crate::load::point::Point;
use crate::load::question::{asked, label};
use crate::runs::plan::Plan;
use crate::runs::rerun::StoredRow;
use crate::runs::results::ENGINE;
use crate::runs::run_file::{RunFile, one_point};
use crate::tell::course::{longest_outage, notable_outages};
use crate::tell::export::space_time::{Answers, Gap, MOST_STEPS, Run};
use crate::tell::reproduce::{TracedRun, trace_command};

/// Steps of all runs but the first failure: a page that holds many is to stay small, and to be there soon.
const FEW_STEPS: usize = 100_000;

/// Events of the longest run that the page shows.
const MOST_EVENTS: u64 = 1_000_000;

/// A run to look at.
pub(crate) struct Chosen {
    point: usize,
    seed: u64,
    name: String,
}

/// The runs of a point in `runs.csv`.
pub(crate) fn row(runs: &Runs, point: usize) -> Option<&Row> {
    let id = format!("p{point}");
    // Points stand in their order unless runs are missing.
    runs.points.get(point).into_iter().chain(&runs.points).find(|row| row.id == id)
}

/// The slowest run by the metric that the scenario is about, and the typical one at its point.
pub(crate) fn ordinary(plan: &Plan, runs: &Runs) -> Vec<Chosen> {
    for (scenario, range) in plan.scenarios.iter().zip(&plan.ranges) {
        for asked in asked(&scenario.expectations, &plan.points[range.clone()]) {
            let Some(column) = runs.column(asked.metric.name) else { continue };
            let of = |point: usize| {
                let runs = row(runs, point).map_or(&[][..], |row| &row.runs).iter();
                runs.filter_map(move |run| Some((run.observation(column)?, run.seed)))
            };
            let rank = |it: &reports::stats::Observation| (it.censored, it.value);
            let all =
                range.clone().flat_map(|at| of(at).map(move |(value, seed)| (value, seed, at)));
            let slowest = all.max_by(|one, other| {
                let (one, other) = (rank(&one.0), rank(&other.0));
                one.0.cmp(&other.0).then(one.1.total_cmp(&other.1))
            });
            let Some((most, seed, point)) = slowest else { continue };
            let rows = row(runs, point).map_or(&[][..], |row| &row.runs);
            let sample = |metric: &'static str| {
                let column = runs.column(metric);
                rows.iter().filter_map(|run| Some((run.observation(column?)?, run.seed))).collect()
            };
            let chosen =
                typical::seed(&plan.points[point], &scenario.expectations, rows.len(), sample);
            let (median, typical) =
                of(point).find(|(_, seed)| Some(*seed) == chosen).unwrap_or((most, seed));
            let name = |what: &str, seed: u64, value: f64| {
                let metric = asked.metric.name;
                format!("{what}, seed {seed}: {} {}", label(metric), amount(metric, value))
            };
            let slowest = Chosen { point, seed, name: name("highest", seed, most.value) };
            if typical == seed {
                return vec![slowest];
            }
            let name = name("typical", typical, median.value);
            return vec![slowest, Chosen { point, seed: typical, name }];
        }
    }
    Vec::new()
}

/// Repeats runs of the sweep in a folder.
pub(crate) struct Viewer<'a> {
    pub(crate) dir: &'a Path,
    pub(crate) plan: &'a Plan,
    /// What was laid over its scenarios.
    pub(crate) edits: &'a Edits,
}

impl Viewer<'_> {
    /// The command that replays a run. It names no folder, since whoever was sent the page has none.
    pub(crate) fn command(&self, point: usize, seed: u64) -> String {
        trace_command(self.plan.scenario_of(point), &self.plan.points[point], self.edits, seed)
    }

    /// The runs to look at: the failures that were kept, and what they were made of; then these.
    /// Other work is done `beside` them. It begins last, since its small pieces fill the gaps that they leave.
    pub(crate) fn views<T: Send>(
        &self,
        ordinary: &[Chosen],
        beside: impl FnOnce() -> T + Send,
    ) -> Result<(Vec<View>, T), Error> {
        let of = |chosen: &[Chosen]| chosen.iter().map(|it| self.view(it, FEW_STEPS)).collect();
        let (first, others) = ordinary.split_at(ordinary.len() / 2);
        let ((failures, first), (others, done)): ((_, Vec<_>), (Vec<_>, _)) = rayon::join(
            || rayon::join(|| self.failures(), || of(first)),
            || rayon::join(|| of(others), beside),
        );
        let mut views = failures?;
        for view in first.into_iter().chain(others) {
            views.extend(view?);
        }
        Ok((views, done))
    }

    /// One after the other, since each holds a whole trace in memory.
    fn failures(&self) -> Result<Vec<View>, Error> {
        let mut views = Vec::new();
        let mut kept: Vec<u64> = fs::read_dir(self.dir.join("failures"))
            .map(|entries| {
                let names = entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
                names.filter_map(|name| name.parse().ok()).collect()
            })
            .unwrap_or_default();
        kept.sort_unstable();
        for run in kept {
            let folder = self.dir.join("failures").join(run.to_string());
            if let Some(view) = smaller(&folder, most(&views)) {
                views.push(view);
            }
            let (point, seed) = self.plan.locate(run);
            let name = format!("failure, seed {seed}");
            views.extend(self.view(&Chosen { point, seed, name }, most(&views))?);
        }
        Ok(views)
    }

    fn view(&self, chosen: &Chosen, most: usize) -> Result<Option<View>, Error> {
        let point = &self.plan.points[chosen.point];
        let at = (0..self.plan.seeds.len())
            .find(|at| self.plan.seeds.get(*at) == chosen.seed)
            .unwrap_or(0);
        let run = at * self.plan.points.len() as u64 + chosen.point as u64;
        let allow = crate::load::permit::flag_for([point]);
        let stored = format!("{} trace . --run {run}{allow}", crate::base::registry::program());
        let command = self.command(chosen.point, chosen.seed);
        let name = format!("{} ({})", chosen.name, Labels::of(&self.plan.points).get(chosen.point));
        let mut note = format!("Replay it: {command} (or, in the folder of this page: {stored})");
        if self.has_changed(run, point, chosen.seed)? {
            note = format!(
                "This is the run of Synod {ENGINE}, which differs from the stored one. {note}"
            );
            let name = format!("seed {} as Synod {ENGINE} runs it", chosen.seed);
            return view(point, chosen.seed, most, name, note);
        }
        view(point, chosen.seed, most, name, note)
    }

    /// Whether another version stored this run, with other events than it has today.
    fn has_changed(&self, run: u64, point: &Point, seed: u64) -> Result<bool, Error> {
        if crate::runs::plan_file::check(self.dir)?.iter().all(|engine| engine == ENGINE) {
            return Ok(false);
        }
        let today = records::guard::guarded(point.simulation.as_ref(), seed);
        let row = StoredRow::read(self.dir, self.plan, run, &today)?;
        Ok(row.changed.iter().any(|cell| cell.column == "trace_hash"))
    }
}

/// A failed run that no folder has; `None` if it is too long.
pub(crate) fn failure(point: &Point, seed: u64, label: &str) -> Result<Option<View>, Error> {
    view(point, seed, FEW_STEPS, format!("failure, seed {seed} ({label})"), String::new())
}

/// The smaller scenario that was found for a failure, if one was.
fn smaller(folder: &Path, most: usize) -> Option<View> {
    let text = fs::read_to_string(folder.join("shrunk.toml")).ok()?;
    let head = RunFile::load(&folder.join("shrunk.trace")).ok()?.head;
    let seed = head.seed;
    let (_, point) = one_point(&text).ok()?;
    // A later version may have fixed the failure.
    let today = || records::guard::guarded(point.simulation.as_ref(), seed).verdict;
    if head.engine != ENGINE && today().word() != head.verdict {
        return None;
    }
    let name =
        format!("failure, shrunk, seed {seed} ({})", crate::load::identity::identity(&point));
    let note = "This scenario is shrunk.toml in the folder of the failure.".to_owned();
    view(&point, seed, most, name, note).ok().flatten()
}

/// A run as the page shows it; `None` if it is too long, or cannot be made again.
fn view(
    point: &Point,
    seed: u64,
    most: usize,
    name: String,
    note: String,
) -> Result<Option<View>, Error> {
    // A plain run takes a fraction of the time and the memory of a trace.
    let simulation = point.simulation.as_ref();
    let run = simulation.facts().is_repeatable.then(|| TracedRun::of(point, seed)).transpose()?;
    let Some(run) = run.filter(|run| run.outcome.events <= MOST_EVENTS) else { return Ok(None) };
    let (explained, outcome) = (run.excerpt(point)?, &run.outcome);
    let answers = answers(point, outcome, &explained.service);
    let document = Run { point, outcome, trace: &explained.trace, answers }.document(most);
    // A run with the verdict "pass" may still miss a limit.
    let ending = match outcome.verdict {
        Verdict::Pass => "guarantees kept",
        verdict => verdict.word(),
    };
    Ok(Some(View { name: format!("{name}, {ending}"), note, document }))
}

/// The lane of answers of a run, with the outages of the terminal's picture. `None` if no client asks a service.
pub(super) fn answers(point: &Point, outcome: &Outcome, record: &ServiceRecord) -> Option<Answers> {
    if point.simulation.programs().is_some_and(|programs| !programs.has_clients()) {
        return None;
    }
    let span = record.span?.map(Time::as_nanos);
    let ordinary = ordinary_wait(point, &aggregate_of(point, outcome))?;
    let longest = longest_outage(&record.connected, ordinary);

    let mut outages = Vec::new();
    for outage in notable_outages(&record.connected, ordinary) {
        outages.push(Gap {
            times: [outage.from.as_nanos(), outage.to.as_nanos()],
            failed: outage.failed,
            line: outage_line(&outage),
            is_longest: longest == Some(outage),
        });
    }
    let name = match (record.is_state, record.is_of_writes) {
        (true, _) => "held",
        (false, true) => "writes",
        (false, false) => "answers",
    };
    Some(Answers { name, span, outages })
}

/// How many steps of the next run the page takes.
const fn most(views: &[View]) -> usize {
    if views.is_empty() { MOST_STEPS } else { FEW_STEPS }
}
