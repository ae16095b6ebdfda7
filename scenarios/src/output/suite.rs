//! A scenario as a test suite: one case for each expectation at each point, with its file and line
//! and the seeds that contradict it.

pub mod github;
pub mod junit;

use serde_json::{Value as Json, json};
use sim_core::outcome::Verdict;

use crate::aggregate::Aggregate;
use crate::diagnostic::clipped;
use crate::evaluate::{Answer, Evaluation};
use crate::evidence::FailingSeeds;
use crate::plan::Plan;
use crate::sources::Sources;

/// A scenario that was tried.
#[derive(Debug)]
pub struct Suite {
    /// Its name.
    pub name: String,
    /// Where it was found: a path, or `catalog:NAME`.
    pub shown: String,
    /// Its text.
    pub text: String,
    /// How many points it has.
    pub points: usize,
    /// The seeds.
    pub seeds: String,
    /// How many runs were made.
    pub runs: u64,
    /// How many were made at the point that has the fewest.
    pub least_runs: u64,
    /// How many were unsafe or stalled, expected or not.
    pub failures: u64,
    /// How long they took the machine, in seconds.
    pub seconds: f64,
    /// The exit code that it alone would give.
    pub code: u8,
    /// Its cases.
    pub cases: Vec<Case>,
}

/// One expectation at one point; a negative control, which one run anywhere satisfies, has one
/// case for all points.
#[derive(Debug)]
pub struct Case {
    /// What is expected.
    pub claim: String,
    /// The index of the point in its plan, and what people call it.
    pub point: (usize, String),
    /// Whether it came true.
    pub answer: Answer,
    /// What was found.
    pub found: String,
    /// The line on which it was written; none for what every scenario is expected.
    pub place: Option<Place>,
    /// Seeds that speak against it, if it did not come true.
    pub seeds: Vec<u64>,
    /// What the first of them showed, in one line.
    pub witness: Option<String>,
    /// The command that shows the first of them.
    pub repro: Option<String>,
}

/// Where an expectation was written.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Place {
    /// The file, or `catalog:NAME`.
    pub file: String,
    /// The line, counted from 1.
    pub line: usize,
}

/// What the runs of one scenario showed.
pub struct Tried<'a> {
    /// The plan, of this scenario alone.
    pub plan: &'a Plan,
    /// Where its settings were written.
    pub sources: &'a Sources,
    /// What is remembered of each point.
    pub folds: &'a [Aggregate],
    /// Which seeds show what, at each point.
    pub evidence: &'a [FailingSeeds],
    /// What was judged.
    pub judgements: &'a [Evaluation],
    /// The exit code.
    pub code: u8,
    /// How long it took.
    pub seconds: f64,
}

impl Suite {
    /// Its name among these suites: with its file if another has the same name, since a program that reads
    /// results may drop the second test of one name.
    pub fn name_among(&self, suites: &[Self]) -> String {
        let is_shared = suites.iter().filter(|other| other.name == self.name).count() > 1;
        if is_shared { format!("{} ({})", self.name, self.shown) } else { self.name.clone() }
    }

    /// The cases of a scenario; `repro` gives the command that shows a seed at a point.
    pub fn of(tried: &Tried<'_>, repro: &dyn Fn(usize, u64) -> String) -> Self {
        let scenario = &tried.plan.scenarios[0];
        let mut cases = Vec::new();
        for evaluation in tried.judgements {
            let claim = &evaluation.expectation.claim;
            let case = |at: usize, answer: Answer, found: &str| {
                let seeds = match answer {
                    Answer::Holds => Vec::new(),
                    _ => tried.evidence[at].against(claim),
                };
                let witness = seeds.first().and_then(|seed| witness(&tried.evidence[at], *seed));
                Case {
                    witness,
                    claim: evaluation.expectation.to_string(),
                    point: (at, point_name(tried.plan, at)),
                    answer,
                    found: found.to_owned(),
                    place: place(tried.sources, evaluation),
                    repro: seeds.first().map(|seed| repro(at, *seed)),
                    seeds,
                }
            };
            if claim.is_control() {
                let held = evaluation.cells.iter().find(|cell| cell.answer == Answer::Holds);
                if let Some(cell) = held.or(evaluation.cells.first()) {
                    cases.push(case(cell.point, evaluation.answer, &cell.found));
                }
            } else {
                let cells = evaluation.cells.iter();
                cases.extend(cells.map(|cell| case(cell.point, cell.answer, &cell.found)));
            }
        }
        cases.extend(unforeseen(tried, &cases, repro));
        Self {
            name: scenario.name.clone(),
            shown: scenario.shown.clone(),
            text: scenario.files[0].text.clone(),
            points: tried.plan.points.len(),
            seeds: tried.plan.seeds.to_string(),
            runs: tried.folds.iter().map(|aggregate| aggregate.runs).sum(),
            least_runs: tried.folds.iter().map(|aggregate| aggregate.runs).min().unwrap_or(0),
            failures: tried.folds.iter().map(failures).sum(),
            seconds: tried.seconds,
            code: tried.code,
            cases,
        }
    }

    /// Whether the scenario passed, failed, or does not tell.
    pub const fn answer(&self) -> Answer {
        match self.code {
            0 => Answer::Holds,
            5 | 20 => Answer::Open,
            code => Answer::Broken(code),
        }
    }

    /// The cases that did not come true.
    pub fn failing(&self) -> impl Iterator<Item = &Case> {
        self.cases.iter().filter(|case| case.answer != Answer::Holds)
    }

    /// For programs.
    pub fn json(&self) -> Json {
        let case = |case: &Case| {
            json!({
                "point_id": format!("p{}", case.point.0),
                "point": case.point.1,
                "expected": case.claim,
                "answer": case.answer.word(),
                "found": case.found,
                "file": case.place.as_ref().map(|place| &place.file),
                "line": case.place.as_ref().map(|place| place.line),
                "seeds": case.seeds,
                "witness": case.witness,
                "repro": case.repro,
            })
        };
        json!({
            "name": self.name,
            "from": self.shown,
            "points": self.points,
            "seeds": self.seeds,
            "runs": self.runs,
            "failures": self.failures,
            "answer": self.answer().word(),
            "exit_code": self.code,
            "cases": self.cases.iter().map(case).collect::<Vec<_>>(),
        })
    }
}

/// A panic, or a seed that gave two runs, fails a scenario even where no expectation speaks of it.
fn unforeseen(
    tried: &Tried<'_>,
    cases: &[Case],
    repro: &dyn Fn(usize, u64) -> String,
) -> Option<Case> {
    let told = cases.iter().any(|case| case.answer == Answer::Broken(tried.code));
    let verdict = match tried.code {
        70 if !told => Verdict::Panicked,
        30 if !told => Verdict::Nondeterministic,
        _ => return None,
    };
    let at = tried.folds.iter().position(|aggregate| aggregate.count(verdict) > 0)?;
    let aggregate = &tried.folds[at];
    let never = crate::expect::Claim::Verdict {
        verdict,
        share: crate::expect::Share::Between(None, Some(0.0)),
    };
    let seeds = tried.evidence[at].against(&never);
    Some(Case {
        witness: seeds.first().and_then(|seed| witness(&tried.evidence[at], *seed)),
        claim: format!("no run {verdict}"),
        point: (at, point_name(tried.plan, at)),
        answer: Answer::Broken(tried.code),
        found: format!("{} of {} runs", aggregate.count(verdict), aggregate.runs),
        place: None,
        repro: seeds.first().map(|seed| repro(at, *seed)),
        seeds,
    })
}

/// What a run showed, in one line of a length that people read.
fn witness(evidence: &FailingSeeds, seed: u64) -> Option<String> {
    const LONGEST: usize = 240;
    let words = evidence.witness(seed).filter(|words| !words.is_empty())?;
    Some(clipped(&crate::diagnostic::clean(words), LONGEST))
}

/// The runs that were unsafe or stalled.
const fn failures(aggregate: &Aggregate) -> u64 {
    aggregate.count(Verdict::Unsafe) + aggregate.count(Verdict::Stalled)
}

fn point_name(plan: &Plan, at: usize) -> String {
    let point = &plan.points[at];
    format!("p{at} {} {}", point.entry.name, point.label()).trim_end().to_owned()
}

fn place(sources: &Sources, evaluation: &Evaluation) -> Option<Place> {
    let origin = evaluation.expectation.origin;
    let (source, _) = sources.find(origin)?;
    Some(Place { file: source.name.clone(), line: sources.line(origin) })
}
