//! A scenario as a test suite: one case for each expectation at each point, with its file and line
//! and the seeds that contradict it.

pub(crate) mod github;
pub(crate) mod junit;

use records::aggregate::Aggregate;
use serde_json::{Value as Json, json};
use sim_core::outcome::Verdict;

use super::answer::{Summary, listed};
use super::check;
use super::outcome::Mark;
use super::verdict::bound;
use crate::base::diagnostic::{clean, clipped};
use crate::base::error::Error;
use crate::base::sources::Sources;
use crate::base::status::Status;
use crate::base::terminal::plural;
use crate::findings::evaluate::{Answer, Evaluation, worst};
use crate::findings::evidence::FailingSeeds;
use crate::findings::saturation::{self, Curve};
use crate::findings::sweep::Findings;
use crate::load::identity::identity;
use crate::load::point::Point;
use crate::runs::plan::Plan;

/// A scenario that was tried.
#[derive(Clone, Debug)]
pub(crate) struct Suite {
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
    pub cases: Vec<SuiteCase>,
}

/// One expectation at one point; a negative control, which one run anywhere satisfies, has one
/// case for all points.
#[derive(Clone, Debug)]
pub(crate) struct SuiteCase {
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
pub(crate) struct Place {
    /// The file, or `catalog:NAME`.
    pub file: String,
    /// The line, counted from 1.
    pub line: usize,
}

/// The findings of a suite in the words of the terminal.
pub(crate) struct Wording {
    pub(crate) summary: Summary,
    /// The number of seeds that would decide what is open.
    pub(crate) seeds: Option<u64>,
    /// What was expected and found in each case, in the order of [`Suite::cases`].
    messages: Vec<String>,
    /// The identity of each point, and its name in a report.
    points: Vec<[String; 2]>,
    curves: Vec<Curve>,
}

impl Wording {
    /// The wording of the findings of one scenario.
    pub(crate) fn of(findings: &Findings<'_>) -> Self {
        let mut messages = Vec::new();
        for (evaluation, details) in findings.evaluations[0].iter().zip(&findings.details[0]) {
            for at in case_cells(evaluation) {
                let (claim, point) = (&evaluation.expectation.claim, evaluation.cells[at].point);
                let sentence = check::sentence(claim, &findings.plan.points[point], &details[at]);
                messages.push(sentence + &findings.labels.at(point));
            }
        }
        let seeds = match findings.unmet().and_then(|check| check.found.remedy) {
            Some(crate::findings::evaluate::Remedy::Seeds(seeds)) => Some(seeds),
            _ => None,
        };
        let name = |(at, point): (usize, &Point)| {
            [identity(point), point_name(at, &identity(point), point)]
        };
        let points = findings.plan.points.iter().enumerate().map(name).collect();
        let curves = saturation::curves(findings.plan, findings.aggregates);
        Self { summary: Summary::of(findings), seeds, messages, points, curves }
    }

    /// Adds the summary and the identity of each case to the JSON of its suite.
    pub(crate) fn add_to(&self, suite: &Suite, document: &mut Json) {
        self.summary.add_to(document);
        if !self.curves.is_empty() {
            document["curves"] = json!(self.curves);
        }
        for (at, case) in suite.cases.iter().enumerate() {
            let [identity, _] = &self.points[case.point.0];
            document["cases"][at]["identity"] = json!(identity);
        }
    }
}

/// A suite, and its wording unless a program has built it by hand.
#[derive(Clone, Copy)]
pub(crate) struct Worded<'a> {
    pub(crate) suite: &'a Suite,
    wording: Option<&'a Wording>,
}

impl<'a> Worded<'a> {
    pub(crate) fn all(suites: &'a [Suite], wordings: &'a [Wording]) -> Vec<Self> {
        let all = suites.iter().enumerate();
        all.map(|(at, suite)| Self { suite, wording: wordings.get(at) }).collect()
    }

    pub(crate) fn summary(self) -> Option<&'a Summary> {
        self.wording.map(|wording| &wording.summary)
    }

    /// What a report calls the point of a case. The case itself has the released name, with the protocol.
    pub(crate) fn point(self, case: &'a SuiteCase) -> &'a str {
        let point = self.wording.and_then(|wording| wording.points.get(case.point.0));
        point.map_or(&case.point.1, |[_, name]| name)
    }

    /// The mark of its conclusion.
    pub(crate) fn mark(self) -> Mark {
        self.summary()
            .map_or_else(|| Mark::of_status(self.suite.answer().status()), |summary| summary.mark)
    }

    /// Its cases, each with what was expected and found.
    pub(crate) fn cases(self) -> impl Iterator<Item = (&'a SuiteCase, String)> {
        self.suite.cases.iter().enumerate().map(move |(at, case)| {
            let message = self.wording.and_then(|wording| wording.messages.get(at)).cloned();
            (case, message.unwrap_or_else(|| format!("{}: {}", case.claim, case.found)))
        })
    }

    /// Those of them that did not come true.
    pub(crate) fn failing(self) -> impl Iterator<Item = (&'a SuiteCase, String)> {
        self.cases().filter(|(case, _)| case.answer != Answer::Holds)
    }
}

/// The cells of an evaluation that are cases: all of them, but only one of a negative control.
fn case_cells(evaluation: &Evaluation) -> Vec<usize> {
    let all = 0..evaluation.cells.len();
    if !evaluation.expectation.claim.is_control() {
        return all.collect();
    }
    let held = all.clone().find(|at| evaluation.cells[*at].answer == Answer::Holds);
    held.or(all.min()).into_iter().collect()
}

/// The answer of all suites, of which `planned` were to run.
pub(crate) fn answer(suites: &[Suite], wordings: &[Wording], planned: usize) -> String {
    let all = Worded::all(suites, wordings);
    let named = |is_wanted: &dyn Fn(&Worded<'_>) -> bool| -> Vec<String> {
        all.iter().filter(|it| is_wanted(it)).map(|it| clean(&it.suite.name)).collect()
    };
    let failed = named(&|it| matches!(it.suite.answer(), Answer::Broken(_)));
    let open = named(&|it| it.suite.answer() == Answer::Open);
    let is_plain = |it: &Worded<'_>| {
        it.suite.answer() == Answer::Holds
            && it.summary().is_none_or(|it| ["pass", "expected_failure"].contains(&it.kind))
    };
    let qualified = named(&|it| it.suite.answer() == Answer::Holds && !is_plain(it));
    let count = match suites.len() {
        ran if ran == planned => ran.to_string(),
        ran => format!("{ran} (of {planned}; the others were not run)"),
    };
    let mut sentences = Vec::new();
    if failed.is_empty() && open.is_empty() {
        let runs: u64 = suites.iter().map(|suite| suite.runs).sum();
        let least = suites.iter().map(|suite| suite.least_runs).min().unwrap_or(0);
        let each = if least < runs { " for each configuration" } else { "" };
        let subject = if suites.len() == 1 {
            "PASS: the scenario behaves"
        } else {
            "PASS: all scenarios behave"
        };
        let has_failures = suites.iter().any(|suite| suite.failures > 0);
        let bound = if has_failures { String::new() } else { format!(" ({})", bound(least, each)) };
        sentences.push(format!("{subject} as expected: {count} passed, in {runs} runs{bound}."));
    }
    if !failed.is_empty() {
        let (names, ending) = (listed(&failed), plural(planned as u64));
        sentences
            .push(format!("FAIL: {} of {count} scenario{ending} failed: {names}.", failed.len()));
    }
    if !open.is_empty() {
        sentences.push(format!(
            "UNDECIDED: these runs cannot decide {}: {}.",
            open.len(),
            listed(&open)
        ));
    }
    if !qualified.is_empty() {
        sentences.push(format!("Passed with a reservation: {}.", listed(&qualified)));
    }
    let expected = all.iter().filter(|it| is_plain(it) && it.suite.failures > 0).map(|it| {
        format!("{} ({} of {} runs)", clean(&it.suite.name), it.suite.failures, it.suite.runs)
    });
    let expected: Vec<String> = expected.collect();
    if !expected.is_empty() {
        sentences.push(format!("Some are meant to fail, and do: {}.", listed(&expected)));
    }
    sentences.join(" ")
}

/// What the runs of one scenario showed.
pub(crate) struct Tried<'a> {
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
    pub(crate) fn name_among(&self, suites: &[Self]) -> String {
        let is_shared = suites.iter().filter(|other| other.name == self.name).count() > 1;
        if is_shared { format!("{} ({})", self.name, self.shown) } else { self.name.clone() }
    }

    /// The cases of a scenario; `repro` gives the command that shows a seed at a point.
    pub(crate) fn of(tried: &Tried<'_>, repro: &dyn Fn(usize, u64) -> String) -> Self {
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
                SuiteCase {
                    witness,
                    claim: evaluation.expectation.to_string(),
                    point: (at, name_of_case(tried.plan, at)),
                    answer,
                    found: found.to_owned(),
                    place: place(tried.sources, evaluation),
                    repro: seeds.first().map(|seed| repro(at, *seed)),
                    seeds,
                }
            };
            for cell in case_cells(evaluation).into_iter().map(|at| &evaluation.cells[at]) {
                let answer = if claim.is_control() { evaluation.answer } else { cell.answer };
                cases.push(case(cell.point, answer, &cell.found));
            }
        }
        cases.extend(unforeseen(tried, &cases, repro));
        Self {
            name: scenario.name.clone(),
            shown: scenario.shown.clone(),
            // A report for CI does not copy the variables and the files of programs.
            text: match tried.plan.points.iter().any(crate::load::permit::has_commands) {
                true => String::new(),
                false => scenario.files[0].text.clone(),
            },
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

    /// A scenario that could not be loaded.
    pub(crate) fn of_error(name: &str, error: &Error) -> Self {
        let mut suite = Self {
            name: name.to_owned(),
            shown: name.to_owned(),
            text: String::new(),
            points: 0,
            seeds: String::new(),
            runs: 0,
            least_runs: 0,
            failures: 0,
            seconds: 0.0,
            code: 0,
            cases: Vec::new(),
        };
        suite.add_undecided("the scenario loads", error.to_string());
        suite
    }

    /// Adds a case of the whole scenario that keeps it from passing.
    pub(crate) fn add_undecided(&mut self, claim: &str, found: String) {
        self.code = worst([self.code, Status::Undecided.code()]);
        self.cases.push(SuiteCase {
            claim: claim.to_owned(),
            point: (0, self.name.clone()),
            answer: Answer::Open,
            found,
            place: None,
            seeds: Vec::new(),
            witness: None,
            repro: None,
        });
    }

    /// Whether the scenario passed, failed, or does not tell.
    pub(crate) const fn answer(&self) -> Answer {
        match self.code {
            0 => Answer::Holds,
            5 | 20 => Answer::Open,
            code => Answer::Broken(code),
        }
    }

    /// The cases that did not come true.
    pub(crate) fn failing(&self) -> impl Iterator<Item = &SuiteCase> {
        self.cases.iter().filter(|case| case.answer != Answer::Holds)
    }

    /// For programs.
    pub(crate) fn json(&self) -> Json {
        let case = |case: &SuiteCase| {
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
    cases: &[SuiteCase],
    repro: &dyn Fn(usize, u64) -> String,
) -> Option<SuiteCase> {
    let told = cases.iter().any(|case| case.answer == Answer::Broken(tried.code));
    let verdict = match tried.code {
        70 if !told => Verdict::Panicked,
        30 if !told => Verdict::Nondeterministic,
        _ => return None,
    };
    let at = tried.folds.iter().position(|aggregate| aggregate.count(verdict) > 0)?;
    let aggregate = &tried.folds[at];
    let never = crate::load::expect::Claim::Verdict {
        verdict,
        share: crate::load::expect::Share::Between(None, Some(0.0)),
    };
    let seeds = tried.evidence[at].against(&never);
    Some(SuiteCase {
        witness: seeds.first().and_then(|seed| witness(&tried.evidence[at], *seed)),
        claim: format!("no run {verdict}"),
        point: (at, name_of_case(tried.plan, at)),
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
    Some(clipped(
        &crate::base::diagnostic::clean(&crate::findings::outcome::in_one_line(words)),
        LONGEST,
    ))
}

/// The runs that were unsafe or stalled.
const fn failures(aggregate: &Aggregate) -> u64 {
    aggregate.count(Verdict::Unsafe) + aggregate.count(Verdict::Stalled)
}

fn name_of_case(plan: &Plan, at: usize) -> String {
    point_name(at, plan.points[at].entry.name, &plan.points[at])
}

fn point_name(at: usize, name: &str, point: &Point) -> String {
    format!("p{at} {name} {}", point.label()).trim_end().to_owned()
}

fn place(sources: &Sources, evaluation: &Evaluation) -> Option<Place> {
    let origin = evaluation.expectation.origin;
    let (source, _) = sources.find(origin)?;
    Some(Place { file: source.name.clone(), line: sources.line(origin) })
}
