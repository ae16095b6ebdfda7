//! JSON summary of a sweep: `manifest.json`, and `--format json`.

use std::collections::BTreeSet;

use records::aggregate::Aggregate;
use serde::ser::{Serialize, SerializeMap as _, Serializer};
use serde_json::{Value as Json, json};
use sim_core::outcome::Verdict;

use super::answer::Summary;
use super::check;
use crate::base::error::Error;
use crate::base::pool::in_order;
use crate::findings::evaluate::{Answer, Cell, ClaimResult, Evaluation};
use crate::findings::sweep::Findings;
use crate::load::label::Labels;
use crate::load::point::{Point, plain};
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::results::{ENGINE, Folder, MANIFEST, SCHEMA, pretty};
use crate::runs::shard::Shard;
use crate::runs::table::class_word;

use crate::runs::precision::{Adaptive, Precision};

/// One judged expectation.
pub(crate) fn evaluation(evaluation: &Evaluation) -> Json {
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
pub(crate) struct Ending<'a> {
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

impl<'a> Ending<'a> {
    /// That of a sweep in which nothing has been made or judged yet.
    pub(crate) fn begun(
        recipe: &'a PlanFile,
        shard: Option<Shard>,
        folds: &'a [Aggregate],
    ) -> Self {
        Self { recipe, shard, adaptive: None, made: 0, folds, judgements: &[], code: None }
    }
}

/// The manifest. All but `host` is a function of the plan and the runs.
pub(crate) fn manifest(plan: &Plan, ending: &Ending<'_>, jobs: usize) -> Json {
    json!(Manifest::of(plan, ending, jobs))
}

/// The same document, whose points are made one by one as it is written: there may be many.
pub(crate) struct Manifest<'a> {
    head: Json,
    plan: &'a Plan,
    aggregates: &'a [Aggregate],
    labels: Labels<'a>,
    scenarios: Vec<Scenario<'a>>,
}

/// The fields of this and the next types are in alphabetical order, as the keys of all objects are.
#[derive(serde::Serialize)]
struct Scenario<'a> {
    expectations: Vec<Expected>,
    from: &'a str,
    mutants: BTreeSet<&'a String>,
    name: &'a str,
    points: usize,
    title: Option<&'a str>,
    unsafe_and_allowed: BTreeSet<&'a String>,
}

#[derive(serde::Serialize)]
struct Expected {
    answer: &'static str,
    expected: String,
    points: Vec<ExpectedAt>,
    /// `expected` in the words of the terminal.
    text: String,
}

#[derive(serde::Serialize)]
struct ExpectedAt {
    answer: &'static str,
    found: String,
    point: usize,
    /// `found` in the words of the terminal, unless the expectation holds here.
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
}

fn expectations(findings: &Findings<'_>, scenario: usize) -> Vec<Expected> {
    let points = &findings.plan.points[findings.plan.range(scenario)];
    let expected = |(evaluation, details): (&Evaluation, &Vec<ClaimResult>)| {
        let expectation = &evaluation.expectation;
        let at = |(cell, found): (&Cell, &ClaimResult)| ExpectedAt {
            answer: cell.answer.word(),
            found: cell.found.clone(),
            point: cell.point,
            text: (cell.answer != Answer::Holds).then(|| check::found(&expectation.claim, found)),
        };
        Expected {
            answer: evaluation.answer.word(),
            expected: expectation.to_string(),
            points: evaluation.cells.iter().zip(details).map(at).collect(),
            text: check::expectation(expectation, points),
        }
    };
    findings.evaluations[scenario].iter().zip(&findings.details[scenario]).map(expected).collect()
}

impl<'a> Manifest<'a> {
    /// The manifest of a sweep.
    pub(crate) fn of(plan: &'a Plan, ending: &Ending<'a>, jobs: usize) -> Self {
        let is_evaluated = ending.code.is_some() && !ending.judgements.is_empty();
        let findings = is_evaluated.then(|| Findings::of(plan.whole(), ending.folds));
        Self::with(plan, ending, findings.as_ref(), jobs)
    }

    /// The same, given its findings if it has come so far.
    pub(crate) fn with(
        plan: &'a Plan,
        ending: &Ending<'a>,
        findings: Option<&Findings<'_>>,
        jobs: usize,
    ) -> Self {
        let mut head = head(plan, ending, jobs);
        if let Some(summary) = findings.map(Summary::of) {
            head["answer"] = json!(summary.answer());
            summary.add_to(&mut head);
        }
        let is_missed = |it: &&Findings<'_>| {
            it.unmet().is_some_and(|check| matches!(check.answer, Answer::Broken(_)))
        };
        if let Some(run) = findings.filter(is_missed).and_then(Findings::worst_run) {
            head["worst_run"] = json!(run);
        }
        let scenario = |index: usize| {
            let (scenario, points) =
                (&plan.scenarios[index], &plan.points[plan.ranges[index].clone()]);
            Scenario {
                expectations: findings.map(|it| expectations(it, index)).unwrap_or_default(),
                from: &scenario.shown,
                mutants: points.iter().flat_map(|it| &it.simulation.setup().mutant).collect(),
                name: &scenario.name,
                points: points.len(),
                title: scenario.title.as_deref(),
                unsafe_and_allowed: points.iter().flat_map(|it| &it.allowed).collect(),
            }
        };
        let (scenarios, labels) =
            ((0..plan.scenarios.len()).map(scenario).collect(), Labels::of(&plan.points));
        Self { head, plan, aggregates: ending.folds, labels, scenarios }
    }

    fn point(&self, index: usize) -> Json {
        let mut point = about(index, &self.plan.points[index], &self.aggregates[index]);
        point["label"] = json!(self.labels.get(index));
        point
    }

    /// Writes it into a folder, as [`pretty`] would. The threads of the caller's pool make the text of the points.
    pub(crate) fn write(&self, folder: &Folder) -> Result<(), Error> {
        // No string has a line break in it, so this is the key at the top.
        const POINTS: &str = "\n  \"points\": [";
        const INDENTED: &str = "\n    ";
        let text = serde_json::to_string_pretty(&Document(self, 0)).expect("a tree of JSON");
        let (before, after) = text.split_once(POINTS).expect("a list of points");
        let mut file = folder.begin(MANIFEST)?;
        file.add([before, POINTS].concat().as_bytes())?;
        let point = |index| {
            let text = pretty(&self.point(index));
            let (comma, text) = (if index == 0 { "" } else { "," }, text.replace('\n', INDENTED));
            [comma, INDENTED, &text].concat()
        };
        in_order(self.aggregates.len(), point, |text| file.add(text.as_bytes()))?;
        file.add(["\n  ", after].concat().as_bytes())?;
        file.finish()
    }
}

impl Serialize for Manifest<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Document(self, self.aggregates.len()).serialize(serializer)
    }
}

/// A manifest with so many of its points.
struct Document<'a>(&'a Manifest<'a>, usize);

impl Serialize for Document<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (key, value) in self.0.head.as_object().into_iter().flatten() {
            match key.as_str() {
                "points" => map.serialize_entry(key, &Points(self.0, self.1))?,
                "scenarios" => map.serialize_entry(key, &self.0.scenarios)?,
                _ => map.serialize_entry(key, value)?,
            }
        }
        map.end()
    }
}

struct Points<'a>(&'a Manifest<'a>, usize);

impl Serialize for Points<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq((0..self.1).map(|index| self.0.point(index)))
    }
}

/// The manifest without its points.
fn head(plan: &Plan, ending: &Ending<'_>, jobs: usize) -> Json {
    let adaptive = ending.adaptive.map(|adaptive| {
        json!({
            "until": adaptive.until.to_string(),
            "reached": adaptive.reached,
            "seeds_at_most": adaptive.most,
            "found": adaptive.found.iter().map(|found| {
                found.map(|it| json!({ "value": it.value, "ci_lo": it.lo, "ci_hi": it.hi }))
            }).collect::<Vec<_>>(),
            "note": Adaptive::NOTE,
        })
    });
    let mut engines: Vec<&str> = ending.recipe.engines.iter().map(String::as_str).collect();
    if engines.is_empty() {
        engines.push(ENGINE);
    }
    json!({
        "schema": SCHEMA,
        "format": crate::base::text_file::FORMAT,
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
        "scenarios": [],
        "points": [],
        "answer": null,
        "status": null,
        "conclusion": null,
        "caveats": [],
        "dropped": [],
        "exit_code": ending.code,
        "host": {
            "os": std::env::consts::OS,
            "arch": std::env::consts::ARCH,
            "jobs": jobs,
            // The program's own path says something of the machine and nothing of the sweep.
            "argv": super::estimate::typed_words(),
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
        "identity": crate::load::identity::identity(point),
        "params": params,
        "runs": aggregate.runs,
        "overloaded": crate::findings::overload::is_overloaded(point, aggregate),
        "verdicts": verdicts,
        "assumptions_exceeded": aggregate.exceeded,
        "broken": broken,
        "faults_bitten": aggregate.bitten,
        "marks": crate::findings::marks::json(aggregate),
        "properties": crate::findings::judged::counts(aggregate),
    })
}
