//! Writes `report.html`, from what the folder of a sweep holds.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use reports::page::{Expected, View};
use reports::row::Runs;
use serde::Deserialize;

use crate::base::error::Error;
use crate::base::seeds::Seeds;
use crate::findings::evidence::FailingSeeds;
use crate::load::expect::Claim;
use crate::load::label::{self, Labels};
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::results::MANIFEST;

use super::brief::{Brief, Pictures, Story, spelled};
use super::deployment;
use super::screen::{self, Block};
use super::views::{Viewer, ordinary, row};

/// The file in the folder of a sweep.
pub(crate) const REPORT: &str = "report.html";

/// Points at which an expectation does not hold that are stored of it.
const MOST_CELLS: usize = 5;

/// What the page needs of a manifest.
#[derive(Deserialize)]
struct Manifest {
    engine: String,
    /// The versions that made the runs; the oldest manifests have only `engine`.
    #[serde(default)]
    engines: Vec<String>,
    /// Results of earlier releases have none.
    #[serde(default)]
    answer: Option<String>,
    /// Nor have they these.
    caveats: Option<Vec<Caveat>>,
    scenarios: Vec<StoredScenario>,
    /// Those that were run: fewer than planned if the sweep stopped by itself.
    seeds: String,
}

impl Manifest {
    fn versions(&self) -> &[String] {
        if self.engines.is_empty() { std::slice::from_ref(&self.engine) } else { &self.engines }
    }

    fn read(dir: &Path) -> Result<Self, Error> {
        let path = dir.join(MANIFEST);
        let text = fs::read_to_string(&path).map_err(Error::io("read", &path))?;
        serde_json::from_str(&text)
            .map_err(|error| Error::Internal(format!("{} is invalid: {error}", path.display())))
    }
}

#[derive(Deserialize)]
struct Caveat {
    text: String,
}

#[derive(Deserialize)]
struct StoredScenario {
    name: String,
    title: Option<String>,
    #[serde(default)]
    unsafe_and_allowed: Vec<String>,
    #[serde(default)]
    mutants: Vec<String>,
    expectations: Vec<StoredExpectation>,
}

#[derive(Deserialize)]
struct StoredExpectation {
    expected: String,
    text: Option<String>,
    answer: String,
    points: Vec<Cell>,
}

#[derive(Deserialize)]
struct Cell {
    point: usize,
    answer: String,
    found: String,
    text: Option<String>,
}

/// Writes charts and page side by side: the runs that the page shows take as long as the pictures.
pub(crate) fn write_with(
    dir: &Path,
    recipe: &PlanFile,
    plan: &Plan,
    mut charts: reports::Charts<'_>,
) -> Result<(reports::Rendered, PathBuf), Error> {
    let edits = &recipe.edits();
    let (viewer, chosen) = (Viewer { dir, plan, edits }, ordinary(plan, charts.runs()));
    let others = || rayon::join(|| charts.write(), || Opening::read(dir, plan, recipe));
    let (views, (rendered, opening)) = viewer.views(&chosen, others)?;
    let (mut rendered, opening) = (rendered?, opening?);
    let worst = opening.brief.worst_run.filter(|run| *run < plan.runs()).map(|run| {
        let (point, seed) = plan.locate(run);
        (seed, viewer.command(point, seed))
    });
    let report = Report { dir, plan, runs: charts.runs() };
    let page = report.write(&opening, &rendered, &views, worst)?;
    let Pictures { run, answer, setup, sensitivity } = opening.pictures;
    rendered.figures.extend([run, answer, setup, sensitivity].into_iter().flatten());
    Ok((rendered, page))
}

/// What a folder says of its answer, with the pictures of that.
struct Opening {
    manifest: Manifest,
    brief: Brief,
    pictures: Pictures,
}

impl Opening {
    fn read(dir: &Path, plan: &Plan, recipe: &PlanFile) -> Result<Self, Error> {
        let manifest = Manifest::read(dir)?;
        let brief = Brief::read(dir).unwrap_or_else(|| earlier(&manifest, plan, recipe));
        Ok(Self { pictures: brief.draw(dir, &plan.points)?, manifest, brief })
    }
}

/// The brief of a folder of an earlier release, which has its answer in the words of then and no table.
fn earlier(manifest: &Manifest, plan: &Plan, recipe: &PlanFile) -> Brief {
    let mut brief = Brief::default();
    if let [StoredScenario { title: Some(title), .. }] = &manifest.scenarios[..] {
        brief.screen.add(Block::Title(title.clone()));
    }
    let seeds: Seeds = manifest.seeds.parse().unwrap_or_else(|_| plan.seeds.clone());
    brief.command = screen::command(recipe, &seeds, None);
    brief.screen.add(Block::Setup(screen::setup(&plan.points, ", ", seeds.len())));
    let unknown = "These runs were stored by an earlier release; their results are below.";
    brief.screen.say(" ", manifest.answer.as_deref().unwrap_or(unknown));
    brief.screen.assume(plan.points.iter());
    brief
}

/// The caveats: the stored ones, after those that an earlier version could not know of.
fn warnings(manifest: &Manifest) -> Vec<String> {
    use crate::findings::caveat::of_versions;
    let stored = stored_warnings(manifest);
    let added = of_versions(manifest.versions()).into_iter();
    let mut all: Vec<String> = added.map(|caveat| caveat.to_string()).collect();
    all.retain(|text| !stored.contains(text));
    all.extend(stored);
    all
}

/// Of the first releases, only the caveats about the settings are known.
fn stored_warnings(manifest: &Manifest) -> Vec<String> {
    if let Some(caveats) = &manifest.caveats {
        return caveats.iter().map(|caveat| caveat.text.clone()).collect();
    }
    let mut warnings = Vec::new();
    for StoredScenario { name, unsafe_and_allowed, mutants, .. } in &manifest.scenarios {
        let mutants = mutants.iter().map(|mutant| format!("{name}: a bug is planted, {mutant}"));
        let allowed =
            unsafe_and_allowed.iter().map(|it| format!("{name}: unsafe and allowed, {it}"));
        warnings.extend(mutants.chain(allowed));
    }
    warnings
}

/// A folder, and what was run there.
#[derive(Clone, Copy)]
struct Report<'a> {
    dir: &'a Path,
    plan: &'a Plan,
    runs: &'a Runs,
}

impl Report<'_> {
    fn write(
        &self,
        opening: &Opening,
        rendered: &reports::Rendered,
        views: &[View],
        worst: Option<(u64, String)>,
    ) -> Result<PathBuf, Error> {
        let (Self { dir, runs, plan }, Opening { manifest, brief, pictures }) = (*self, opening);
        let seeds = manifest.seeds.parse().map_err(|error| {
            Error::Internal(format!("{} has invalid seeds: {error}", dir.join(MANIFEST).display()))
        })?;
        // The chart that a scenario asks for is its answer. So is the first one of a folder that has no other.
        let mut others = rendered.figures.clone();
        others.retain(|figure| !["run", "summary", "setup", "sensitivity"].contains(&figure.chart));
        let is_asked = plan.scenarios.iter().any(|scenario| !scenario.charts.is_empty());
        let mut pictures = pictures.clone();
        let first =
            others.iter().position(|figure| figure.chart != "verdicts" || runs.points.len() > 1);
        if let Some(first) = first.filter(|_| is_asked || brief.chart.rows.is_empty()) {
            let summary = pictures.answer.replace(others.remove(first));
            others.splice(0..0, summary);
            others.splice(0..0, pictures.run.take());
        } else if pictures.run.is_some() {
            others.splice(0..0, pictures.answer.take());
        }
        let has_failure = views.first().is_some_and(|view| view.name.starts_with("failure"));
        let mut page = brief.page(&Story {
            question: &deployment::question(&plan.points),
            points: &plan.points,
            pictures: &pictures,
            caveats: &warnings(manifest),
            failures: if has_failure { views } else { &[] },
            worst,
        })?;
        let expectations = self.expectations(manifest)?;
        if !expectations.is_empty() {
            let held = expectations.iter().filter(|it| it.holds == Some(true)).count();
            let summary = format!("Which expectations hold? {held} of {}", expectations.len());
            page.fold(&summary, |page| page.expectations(&expectations));
        }
        page.fold("What else was measured?", |page| page.figures(&others, runs))?;
        page.fold("How did each run end?", |page| page.runs(runs));
        if !has_failure && !views.is_empty() {
            page.fold("What happens in a run, event by event?", |page| page.viewer(views));
        }
        let made: usize = runs.points.iter().map(|point| point.runs.len()).sum();
        page.fold("How were the figures computed?", |page| {
            page.sentence("", &self.method(manifest, made, &seeds));
        });
        let path = dir.join(REPORT);
        crate::base::text_file::store(&path, page.finish())?;
        Ok(path)
    }

    fn expectations(&self, manifest: &Manifest) -> Result<Vec<Expected>, Error> {
        let broken = self.broken()?;
        let labels = Labels::of(&self.plan.points);
        let mut all = Vec::new();
        for (index, stored) in manifest.scenarios.iter().enumerate() {
            let first = self.plan.ranges.get(index).map_or(0, |range| range.start);
            let known = self.plan.scenarios.get(index).map_or(&[][..], |it| &it.expectations);
            // An earlier release may have had other implicit expectations.
            let known = if known.len() == stored.expectations.len() { known } else { &[] };
            for (place, expectation) in stored.expectations.iter().enumerate() {
                let StoredExpectation { expected, text, answer, points } = expectation;
                let (claim, expected) =
                    (known.get(place).map(|it| &it.claim), text.as_ref().unwrap_or(expected));
                let failing: Vec<&Cell> = points.iter().filter(|it| it.answer != "holds").collect();
                let found = |cell: &&Cell| {
                    let point = first + cell.point;
                    let seeds = claim.map(|it| self.seeds(point, it, &broken)).unwrap_or_default();
                    let seeds = match &seeds[..] {
                        [] => String::new(),
                        [one] => format!(" · seed {one}"),
                        all => format!(" · seeds {}", join(all)),
                    };
                    let at = if point < self.plan.points.len() {
                        labels.at(point)
                    } else {
                        String::new()
                    };
                    format!("{}{at}{seeds}", cell.text.as_ref().unwrap_or(&cell.found))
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
                    format!("{}: ", stored.name)
                } else {
                    String::new()
                };
                let words = match claim {
                    // "All runs pass" would hold right below a limit that they all miss.
                    Some(Claim::Sound { waived }) if waived.is_empty() => {
                        "all runs keep the guarantees".to_owned()
                    }
                    _ => without_quotes(&spelled(expected)),
                };
                all.push(Expected {
                    claim: format!("{name}{words}"),
                    holds,
                    found: found.iter().map(|it| spelled(it)).collect(),
                });
            }
        }
        Ok(all)
    }

    /// The seeds of a point that speak against a claim.
    fn seeds(&self, point: usize, claim: &Claim, broken: &BTreeMap<u64, Vec<String>>) -> Vec<u64> {
        let Some(row) = row(self.runs, point) else { return Vec::new() };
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

    /// How the figures came about, for a paper's methods section.
    fn method(&self, manifest: &Manifest, made: usize, seeds: &Seeds) -> String {
        let plan = self.plan;
        let mut protocols: Vec<String> =
            plan.points.iter().map(crate::load::identity::identity).collect();
        protocols.dedup();
        protocols.sort_unstable();
        protocols.dedup();
        let setup = plan.points[0].simulation.setup();
        let axes: Vec<String> = plan
            .scenarios
            .iter()
            .flat_map(|scenario| &scenario.axes)
            .filter(|axis| axis.values.len() > 1)
            .map(|axis| {
                format!(
                    "{} ({} values)",
                    label::key(&plan.points[0], &axis.path),
                    axis.values.len()
                )
            })
            .collect();
        let varied = match &axes[..] {
            [] => String::new(),
            axes => format!(" Varied were {}.", axes.join(", ")),
        };
        format!(
            "{made} runs of {} were simulated with Synod {}, a deterministic discrete-event simulator: {} \
             seeds ({}) for each of {} configurations, with a horizon of {} of simulated time.{varied} Intervals \
             are 95 % confidence intervals over runs: exact (Clopper–Pearson) for shares of runs, \
             Student's t with Hall's correction for skewness for means, and order statistics for \
             percentiles. The scenario file has all settings.",
            protocols.join(", "),
            manifest.versions().join(" and "),
            seeds.len(),
            seeds,
            plan.points.len(),
            setup.horizon,
        )
    }
}

fn join(seeds: &[u64]) -> String {
    seeds.iter().map(u64::to_string).collect::<Vec<_>>().join(", ")
}

/// An expectation with its lists of values as a command line has them: `[a, b]`.
fn without_quotes(expected: &str) -> String {
    expected.replace("[\"", "[").replace("\", \"", ", ").replace("\"]", "]")
}
