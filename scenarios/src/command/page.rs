//! Writes `report.html`, from what the folder of a sweep holds.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use rayon::prelude::*;
use reports::page::{Expected, Page, View};
use reports::row::{Point as Row, Runs};
use serde::Deserialize;

use crate::error::Error;
use crate::evidence::FailingSeeds;
use crate::expect::Claim;
use crate::export::space_time::{MOST_STEPS, Run};
use crate::guard::guarded;
use crate::plan::Plan;
use crate::plan_file::PlanFile;
use crate::point::Point;
use crate::question::{asked, short, unit, words};
use crate::registry;
use crate::results::MANIFEST;
use crate::run_file::{RunFile, one_point};

use super::quoted;
use super::trace::traced;

/// The file in the folder of a sweep.
pub const REPORT: &str = "report.html";

/// Steps of all runs but the first failure: a page that holds many is to stay small, and to be there soon.
const FEW_STEPS: usize = 100_000;

/// Events of the longest run that the page shows.
const MOST_EVENTS: u64 = 1_000_000;

/// Points at which an expectation does not hold that are told of it.
const MOST_CELLS: usize = 5;

/// What the page needs of a manifest.
#[derive(Deserialize)]
struct Manifest {
    engine: String,
    /// Results of earlier releases have none.
    #[serde(default)]
    answer: Option<String>,
    scenarios: Vec<Told>,
}

#[derive(Deserialize)]
struct Told {
    name: String,
    title: Option<String>,
    #[serde(default)]
    unsafe_and_allowed: Vec<String>,
    #[serde(default)]
    mutants: Vec<String>,
    expectations: Vec<Judged>,
}

#[derive(Deserialize)]
struct Judged {
    expected: String,
    answer: String,
    points: Vec<Cell>,
}

#[derive(Deserialize)]
struct Cell {
    point: usize,
    answer: String,
    found: String,
}

/// Writes the page of a folder whose tables and charts are there; returns where it is.
///
/// # Errors
/// When the folder is none of a sweep, or cannot be read or written to.
pub fn write(
    dir: &Path,
    (recipe, plan): (&PlanFile, &Plan),
    rendered: &reports::Rendered,
) -> Result<PathBuf, Error> {
    let report = Report { dir, plan, recipe, runs: &Runs::read(&dir.join("runs.csv"))? };
    report.write(rendered, &report.views()?)
}

/// Writes charts and page side by side: the runs that the page shows take as long as the pictures.
pub(super) fn write_with(
    dir: &Path,
    (recipe, plan): (&PlanFile, &Plan),
    charts: &reports::Charts<'_>,
) -> Result<(reports::Rendered, PathBuf), Error> {
    let report = Report { dir, plan, recipe, runs: charts.runs() };
    let (views, rendered) = rayon::join(|| report.views(), || charts.write());
    let rendered = rendered?;
    report.write(&rendered, &views?).map(|page| (rendered, page))
}

/// What is wrong with the settings; no result leaves without it.
fn warnings(manifest: &Manifest) -> Vec<String> {
    let mut warnings = Vec::new();
    for Told { name, unsafe_and_allowed, mutants, .. } in &manifest.scenarios {
        let mutants = mutants.iter().map(|mutant| format!("{name}: a bug is planted, {mutant}"));
        let allowed =
            unsafe_and_allowed.iter().map(|it| format!("{name}: unsafe and allowed, {it}"));
        warnings.extend(mutants.chain(allowed));
    }
    warnings
}

/// A folder, and what was run there.
struct Report<'a> {
    dir: &'a Path,
    plan: &'a Plan,
    recipe: &'a PlanFile,
    runs: &'a Runs,
}

/// A run to look at.
struct Chosen {
    point: usize,
    seed: u64,
    name: String,
}

impl Report<'_> {
    fn write(&self, rendered: &reports::Rendered, views: &[View]) -> Result<PathBuf, Error> {
        let Self { dir, runs, .. } = *self;
        let path = dir.join(MANIFEST);
        let text = fs::read_to_string(&path).map_err(Error::io("read", &path))?;
        let manifest: Manifest = serde_json::from_str(&text)
            .map_err(|error| Error::Internal(format!("{} is invalid: {error}", path.display())))?;
        let titles: Vec<&str> =
            manifest.scenarios.iter().map(|it| it.title.as_deref().unwrap_or(&it.name)).collect();
        let made: usize = runs.points.iter().map(|point| point.runs.len()).sum();
        let answer = manifest.answer.clone().unwrap_or_else(|| {
            format!("{made} runs, stored by an earlier release; their results are below.")
        });
        let skipped: Vec<String> =
            rendered.skipped.iter().map(|it| format!("{}: {}", it.chart, it.reason)).collect();
        let page = Page {
            title: &titles.join(" · "),
            answer: &answer,
            warnings: &warnings(&manifest),
            expectations: &self.expectations(&manifest)?,
            figures: &rendered.figures,
            skipped: &skipped,
            runs,
            views,
            method: &self.method(&manifest, made),
            command: &self.command(),
        };
        let path = dir.join(REPORT);
        crate::text_file::write(&path, page.html()?)?;
        Ok(path)
    }

    fn expectations(&self, manifest: &Manifest) -> Result<Vec<Expected>, Error> {
        let broken = self.broken()?;
        let several = self.plan.points.len() > 1;
        let mut all = Vec::new();
        for (index, told) in manifest.scenarios.iter().enumerate() {
            let first = self.plan.ranges.get(index).map_or(0, |range| range.start);
            let known = self.plan.scenarios.get(index).map_or(&[][..], |it| &it.expectations);
            for Judged { expected, answer, points } in &told.expectations {
                let claim = known.iter().find(|it| it.to_string() == *expected).map(|it| &it.claim);
                let failing: Vec<&Cell> = points.iter().filter(|it| it.answer != "holds").collect();
                let found = |cell: &&Cell| {
                    let point = first + cell.point;
                    let seeds = claim.map(|it| self.seeds(point, it, &broken)).unwrap_or_default();
                    let seeds = match &seeds[..] {
                        [] => String::new(),
                        [one] => format!(" · seed {one}"),
                        all => format!(" · seeds {}", join(all)),
                    };
                    let at = self.plan.points.get(point).filter(|_| several);
                    let at = at.map(|it| format!("{} {}: ", it.entry.name, it.label()));
                    format!("{}{}{seeds}", at.unwrap_or_default(), cell.found)
                };
                let mut found: Vec<String> = failing.iter().take(MOST_CELLS).map(found).collect();
                if failing.len() > MOST_CELLS {
                    found.push(format!("and at {} more points", failing.len() - MOST_CELLS));
                }
                let holds = match answer.as_str() {
                    "holds" => Some(true),
                    "broken" => Some(false),
                    _ => None,
                };
                // A negative control needs one point only.
                let found = if holds == Some(true) { Vec::new() } else { found };
                let name = if manifest.scenarios.len() > 1 {
                    format!("{}: ", told.name)
                } else {
                    String::new()
                };
                all.push(Expected { claim: format!("{name}{expected}"), holds, found });
            }
        }
        Ok(all)
    }

    /// The seeds of a point that speak against a claim.
    fn seeds(&self, point: usize, claim: &Claim, broken: &BTreeMap<u64, Vec<String>>) -> Vec<u64> {
        let Some(row) = self.row(point) else { return Vec::new() };
        let metric = match claim {
            Claim::Metric { metric, .. } => Some(metric.name),
            _ => None,
        };
        let column = metric.and_then(|name| Some((name, self.runs.column(name)?)));
        let mut evidence = FailingSeeds::default();
        for run in &row.runs {
            let properties = self.place(point, run.seed).and_then(|run| broken.get(&run));
            let value = column.and_then(|(name, at)| Some((name, run.observation(at)?.value)));
            let properties = properties.into_iter().flatten().cloned();
            evidence.take(run.seed, run.verdict, properties, value.into_iter());
        }
        evidence.against(claim)
    }

    /// The number of a run; `None` if its seed is not in the plan.
    fn place(&self, point: usize, seed: u64) -> Option<u64> {
        let at = (0..self.plan.seeds.len()).find(|at| self.plan.seeds.get(*at) == seed)?;
        let run = at * self.plan.points.len() as u64 + point as u64;
        (self.plan.locate(run) == (point, seed)).then_some(run)
    }

    /// The properties that each failing run broke.
    fn broken(&self) -> Result<BTreeMap<u64, Vec<String>>, Error> {
        let path = self.dir.join("failures.csv");
        let mut broken: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        let Ok(mut reader) = csv::Reader::from_path(&path) else { return Ok(broken) };
        for row in reader.records() {
            let row =
                row.map_err(|error| Error::Internal(format!("{}: {error}", path.display())))?;
            if let (Some(Ok(run)), Some(property)) = (row.get(0).map(str::parse), row.get(1)) {
                broken.entry(run).or_default().push(property.to_owned());
            }
        }
        Ok(broken)
    }

    fn row(&self, point: usize) -> Option<&Row> {
        let id = format!("p{point}");
        self.runs.points.iter().find(|row| row.id == id)
    }

    /// The runs to look at: the failures that were kept, and what they were made of; then the slowest run
    /// and a typical one.
    fn views(&self) -> Result<Vec<View>, Error> {
        let ordinary = || self.ordinary().par_iter().map(|it| self.view(it, FEW_STEPS)).collect();
        let (failures, ordinary): (_, Vec<_>) = rayon::join(|| self.failures(), ordinary);
        let mut views = failures?;
        for view in ordinary {
            views.extend(view?);
        }
        Ok(views)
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

    /// The slowest run by the metric that the scenario is about, and the median one at its point.
    fn ordinary(&self) -> Vec<Chosen> {
        let plan = self.plan;
        for (scenario, range) in plan.scenarios.iter().zip(&plan.ranges) {
            for asked in asked(&scenario.expectations, &plan.points[range.clone()]) {
                let Some(column) = self.runs.column(asked.metric.name) else { continue };
                let of = |point: usize| {
                    let runs = self.row(point).map_or(&[][..], |row| &row.runs).iter();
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
                let mut row: Vec<_> = of(point).collect();
                row.sort_by(|one, other| one.0.value.total_cmp(&other.0.value));
                let (median, typical) = row[(row.len() - 1) / 2];
                let name = |what: &str, seed: u64, value: f64| {
                    let (name, unit) = (words(asked.metric.name), unit(asked.metric.name));
                    format!("{what}, seed {seed}: {} {}{unit}", name, short(value))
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

    fn view(&self, chosen: &Chosen, most: usize) -> Result<Option<View>, Error> {
        let point = &self.plan.points[chosen.point];
        let command = super::trace_command(
            self.plan.scenario_of(chosen.point),
            point,
            &crate::cli::OverArgs {
                set: self.recipe.overrides.set.clone(),
                profile: self.recipe.overrides.profile.clone(),
            },
            chosen.seed,
        );
        let label = format!("{} {}", point.entry.name, point.label());
        let name = format!("{} ({})", chosen.name, label.trim_end());
        view((point, chosen.seed), most, (name, format!("In a terminal: {command}")))
    }

    /// How the figures came about, for a paper's methods section.
    fn method(&self, manifest: &Manifest, made: usize) -> String {
        let plan = self.plan;
        let mut protocols: Vec<&str> = plan.points.iter().map(|point| point.entry.name).collect();
        protocols.dedup();
        protocols.sort_unstable();
        protocols.dedup();
        let setup = plan.points[0].simulation.setup();
        let axes: Vec<String> = plan
            .scenarios
            .iter()
            .flat_map(|scenario| &scenario.axes)
            .filter(|axis| axis.values.len() > 1)
            .map(|axis| format!("{} ({} values)", axis.path, axis.values.len()))
            .collect();
        let varied = match &axes[..] {
            [] => String::new(),
            axes => format!(" Varied were {}.", axes.join(", ")),
        };
        format!(
            "{made} runs of {} were simulated with Synod {}, a deterministic discrete-event simulator: {} \
             seeds ({}) at each of {} points, with a horizon of {} of simulated time.{varied} Intervals \
             are 95 % confidence intervals over runs: exact (Clopper–Pearson) for shares of runs, \
             Student's t with Hall's correction for skewness for means, and order statistics for \
             percentiles. The scenario file has all settings.",
            protocols.join(", "),
            manifest.engine,
            plan.seeds.len(),
            plan.seeds,
            plan.points.len(),
            setup.horizon,
        )
    }

    fn command(&self) -> String {
        let crate::scenario::Overrides { set, over, profile } = &self.recipe.overrides;
        let mut words = vec![format!("{} sweep", registry::program())];
        words.extend(self.recipe.scenarios.iter().map(|it| quoted(&it.reference)));
        words.push(format!("--seeds {}", self.plan.seeds));
        words.extend(profile.iter().map(|profile| format!("--profile {}", quoted(profile))));
        words.extend(set.iter().map(|set| format!("--set {}", quoted(set))));
        words.extend(over.iter().map(|over| format!("--over {}", quoted(over))));
        words.join(" ")
    }
}

/// The smaller scenario that was found for a failure, if one was.
fn smaller(folder: &Path, most: usize) -> Option<View> {
    let text = fs::read_to_string(folder.join("shrunk.toml")).ok()?;
    let seed = RunFile::load(&folder.join("shrunk.trace")).ok()?.head.seed;
    let (_, point) = one_point(&text).ok()?;
    let name = format!("failure made small, seed {seed} ({})", point.entry.name);
    let note = "This scenario is shrunk.toml in the folder of the failure.".to_owned();
    view((&point, seed), most, (name, note)).ok().flatten()
}

/// A run as the page shows it; `None` if it is too long, or cannot be made again.
fn view(
    (point, seed): (&Point, u64),
    most: usize,
    (name, note): (String, String),
) -> Result<Option<View>, Error> {
    // A plain run takes a fraction of the time and the memory of a trace.
    let simulation = point.simulation.as_ref();
    if !simulation.is_repeatable() || guarded(simulation, seed).events > MOST_EVENTS {
        return Ok(None);
    }
    let (outcome, trace) = traced(point, seed)?;
    let document = Run { point, outcome: &outcome, trace: &trace }.document(most);
    Ok(Some(View { name: format!("{name}, {}", outcome.verdict), note, document }))
}

/// How many steps of the next run the page takes.
const fn most(views: &[View]) -> usize {
    if views.is_empty() { MOST_STEPS } else { FEW_STEPS }
}

fn join(seeds: &[u64]) -> String {
    seeds.iter().map(u64::to_string).collect::<Vec<_>>().join(", ")
}
