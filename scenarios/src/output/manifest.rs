//! JSON summary of a sweep: `manifest.json`, and `--format json`.

use serde::ser::{Serialize, SerializeMap as _, Serializer};
use serde_json::{Value as Json, json};
use sim_core::outcome::Verdict;

use crate::aggregate::Aggregate;
use crate::error::Error;
use crate::evaluate::{Cell, Evaluation};
use crate::plan::Plan;
use crate::plan_file::PlanFile;
use crate::point::{Point, plain};
use crate::pool::in_order;
use crate::results::{ENGINE, Folder, MANIFEST, SCHEMA, pretty};
use crate::shard::Shard;
use crate::table::class_word;

use crate::precision::{Adaptive, Found, Precision};
pub use crate::renamed::manifest::*;

/// One judged expectation.
pub fn evaluation(evaluation: &Evaluation) -> Json {
    json!({
        "expected": evaluation.expectation.to_string(),
        "answer": evaluation.answer.word(),
        "points": evaluation.cells.iter().map(cell).collect::<Vec<_>>(),
    })
}

fn cell(cell: &Cell) -> Json {
    json!({ "point": cell.point, "answer": cell.answer.word(), "found": cell.found })
}

/// What became of a sweep.
#[derive(Clone, Copy)]
pub struct Ending<'a> {
    /// What it was made from.
    pub recipe: &'a PlanFile,
    /// The share of it that was to be made, if not all.
    pub shard: Option<Shard>,
    /// How it stopped by itself, if it was to.
    pub adaptive: Option<&'a Adaptive>,
    /// How many runs are there.
    pub made: u64,
    /// What is remembered of each point.
    pub folds: &'a [Aggregate],
    /// The judged expectations of each scenario.
    pub judgements: &'a [Vec<Evaluation>],
    /// The exit code; none before the end.
    pub code: Option<u8>,
}

/// The manifest. All but `host` is a function of the plan and the runs.
pub fn manifest(plan: &Plan, ending: &Ending<'_>, jobs: usize) -> Json {
    let mut document = head(plan, ending, jobs);
    document["answer"] = json!(answer(plan, ending));
    let points = plan.points.iter().zip(ending.folds).enumerate();
    document["points"] = points.map(|(index, (point, of))| about(index, point, of)).collect();
    document
}

/// The answer, once all is judged.
fn answer(plan: &Plan, ending: &Ending<'_>) -> Option<String> {
    let is_judged = ending.code.is_some() && !ending.judgements.is_empty();
    is_judged.then(|| super::answer::of_sweep(plan, ending.folds, ending.judgements))
}

/// The same document, whose points are made one by one as it is written: there may be many.
pub struct Manifest<'a> {
    head: Json,
    plan: &'a Plan,
    folds: &'a [Aggregate],
    judgements: &'a [Vec<Evaluation>],
}

impl<'a> Manifest<'a> {
    /// The manifest of a sweep.
    pub fn of(plan: &'a Plan, ending: &Ending<'a>, jobs: usize) -> Self {
        let Ending { folds, judgements, .. } = *ending;
        let mut head = head(plan, &Ending { judgements: &[], ..*ending }, jobs);
        head["answer"] = json!(answer(plan, ending));
        Self { head, plan, folds, judgements }
    }

    /// Writes it into a folder, as [`pretty`] would. The threads of the caller's pool make the text of the points.
    pub(crate) fn write(&self, folder: &Folder) -> Result<(), Error> {
        // No string has a line break in it, so this is the key at the top.
        const POINTS: &str = "\n  \"points\": [";
        const INDENTED: &str = "\n    ";
        let without = Self { head: self.head.clone(), folds: &[], ..*self };
        let text = serde_json::to_string_pretty(&without).expect("a tree of JSON");
        let (before, after) = text.split_once(POINTS).expect("a list of points");
        let mut file = folder.begin(MANIFEST)?;
        file.add([before, POINTS].concat().as_bytes())?;
        let point = |index| {
            let text = pretty(&about(index, &self.plan.points[index], &self.folds[index]));
            let (comma, text) = (if index == 0 { "" } else { "," }, text.replace('\n', INDENTED));
            [comma, INDENTED, &text].concat()
        };
        in_order(self.folds.len(), point, |text| file.add(text.as_bytes()))?;
        file.add(["\n  ", after].concat().as_bytes())?;
        file.finish()
    }
}

impl Serialize for Manifest<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (key, value) in self.head.as_object().into_iter().flatten() {
            match key.as_str() {
                "points" => map.serialize_entry(key, &Points(self))?,
                "scenarios" => {
                    let heads = value.as_array().into_iter().flatten();
                    let judgements = self.judgements.iter().map(Vec::as_slice);
                    let all = heads.zip(judgements.chain(std::iter::repeat(&[][..])));
                    let all: Vec<Judged<'_>> = all.map(|(head, of)| Judged(head, of)).collect();
                    map.serialize_entry(key, &all)?;
                }
                _ => map.serialize_entry(key, value)?,
            }
        }
        map.end()
    }
}

/// A scenario with its judged expectations, which speak of each point.
struct Judged<'a>(&'a Json, &'a [Evaluation]);

impl Serialize for Judged<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (key, value) in self.0.as_object().into_iter().flatten() {
            match key.as_str() {
                "expectations" => {
                    let all: Vec<Expected<'_>> = self.1.iter().map(Expected).collect();
                    map.serialize_entry(key, &all)?;
                }
                _ => map.serialize_entry(key, value)?,
            }
        }
        map.end()
    }
}

struct Expected<'a>(&'a Evaluation);

impl Serialize for Expected<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("answer", self.0.answer.word())?;
        map.serialize_entry("expected", &self.0.expectation.to_string())?;
        map.serialize_entry("points", &Cells(&self.0.cells))?;
        map.end()
    }
}

struct Cells<'a>(&'a [Cell]);

impl Serialize for Cells<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(cell))
    }
}

struct Points<'a>(&'a Manifest<'a>);

impl Serialize for Points<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let points = self.0.plan.points.iter().zip(self.0.folds).enumerate();
        serializer.collect_seq(points.map(|(index, (point, of))| about(index, point, of)))
    }
}

/// The manifest without its points.
fn head(plan: &Plan, ending: &Ending<'_>, jobs: usize) -> Json {
    let scenarios: Vec<Json> = plan
        .scenarios
        .iter()
        .zip(&plan.ranges)
        .enumerate()
        .map(|(index, (scenario, range))| {
            let points = &plan.points[range.clone()];
            let mut allowed: Vec<&String> =
                points.iter().flat_map(|point| &point.allowed).collect();
            allowed.sort();
            allowed.dedup();
            let mut mutants: Vec<_> = points
                .iter()
                .filter_map(|point| point.simulation.setup().mutant.as_deref())
                .collect();
            mutants.sort_unstable();
            mutants.dedup();
            let evaluated = ending.judgements.get(index).map_or(&[][..], Vec::as_slice);
            json!({
                "name": scenario.name,
                "title": scenario.title,
                "from": scenario.shown,
                "points": range.len(),
                "unsafe_and_allowed": allowed,
                "mutants": mutants,
                "expectations": evaluated.iter().map(evaluation).collect::<Vec<_>>(),
            })
        })
        .collect();
    let adaptive = ending.adaptive.map(|adaptive| {
        json!({
            "until": adaptive.until.to_string(),
            "reached": adaptive.reached,
            "seeds_at_most": adaptive.most,
            "found": adaptive.found.iter().map(|found| {
                found.map(|Found { value, lo, hi }| json!({ "value": value, "ci_lo": lo, "ci_hi": hi }))
            }).collect::<Vec<_>>(),
            "note": Adaptive::NOTE,
        })
    });
    let mut engines: Vec<&str> = ending.recipe.engines.iter().map(String::as_str).collect();
    if !engines.contains(&ENGINE) {
        engines.push(ENGINE);
    }
    json!({
        "schema": SCHEMA,
        "engine": ENGINE,
        "engines": engines,
        "id": ending.recipe.id,
        "complete": ending.made == plan.runs() && ending.code.is_some(),
        "seeds": plan.seeds.to_string(),
        "shard": ending.shard.map(|shard| shard.to_string()),
        "adaptive": adaptive,
        "looks": ending.recipe.until.as_ref().map(|_| Precision::looks(ending.recipe.seeds.len())),
        "recipe": ending.recipe.json(),
        "runs": { "planned": plan.runs(), "made": ending.made },
        "scenarios": scenarios,
        "points": [],
        "exit_code": ending.code,
        "host": {
            "os": std::env::consts::OS,
            "arch": std::env::consts::ARCH,
            "jobs": jobs,
            // The program's own path says something of the machine and nothing of the sweep.
            "argv": std::env::args().skip(1).collect::<Vec<_>>(),
        },
    })
}

/// What became of one point.
fn about(index: usize, point: &Point, aggregate: &Aggregate) -> Json {
    let verdicts: serde_json::Map<String, Json> = Verdict::ALL
        .into_iter()
        .map(|verdict| (verdict.word().to_owned(), json!(aggregate.count(verdict))))
        .collect();
    let broken: serde_json::Map<String, Json> = aggregate
        .broken
        .iter()
        .map(|(property, broken)| {
            let class = class_word(broken.class);
            let numbers = json!({
                "runs": broken.runs, "class": class, "assumptions_exceeded": broken.exceeded,
            });
            ((*property).to_owned(), numbers)
        })
        .collect();
    let params: serde_json::Map<String, Json> =
        point.params.iter().map(|(path, written)| (path.clone(), plain(written))).collect();
    json!({
        "point_id": format!("p{index}"),
        "scenario": point.scenario,
        "protocol": point.entry.name,
        "params": params,
        "runs": aggregate.runs,
        "verdicts": verdicts,
        "assumptions_exceeded": aggregate.exceeded,
        "broken": broken,
        "faults_bitten": aggregate.bitten,
        "marks": crate::findings::marks::json(aggregate),
        "properties": crate::findings::judged::counts(aggregate),
    })
}
