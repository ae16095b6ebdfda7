//! `synod run`: runs one seed and shows its verdict, faults and metrics.

use serde_json::{Value as Json, json};
use sim_core::outcome::{Measure, Outcome};
use sim_core::report::Block;

use crate::aggregate::Aggregate;
use crate::cli::{Format, RunArgs};
use crate::error::Error;
use crate::evaluate::{self, Answer, Evaluation};
use crate::expect::{Claim, Expectation, Share};
use crate::guard::{guarded, shielded};
use crate::point::Point;
use crate::scenario::Scenario;
use crate::table::{assumptions, class_word};
use crate::terminal::{Terminal, aligned, painted, wrapped};

pub use super::outcome::verdict_mark;
use super::outcome::{broken, concluded};
use super::screen;

/// Makes one run and shows it; the exit code is by what the scenario expects of verdicts.
///
/// # Errors
/// When the scenario is wrong or stdout takes nothing.
pub fn run(args: &RunArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let laid = &args.scenario.over;
    let (scenario, point) = super::one(&args.scenario.scenario, laid, terminal)?;
    let seed = super::seed(args.seed, &scenario, terminal);
    let outcome = guarded(point.simulation.as_ref(), seed);
    let (judgements, code) = alone(&scenario, &point, &outcome);
    if format == Format::Json {
        let mut document = document(&scenario.name, &point, &outcome, &judgements, code);
        if let Some((title, text)) = decided(&point, seed) {
            document[title] = json!(text);
        }
        terminal.document(&document)?;
        return Ok(code);
    }
    let decided = decided(&point, seed);
    screen::run::screen(&point, &outcome, decided.clone()).print(terminal)?;
    if terminal.is_verbose() {
        terminal.line("")?;
        human(&scenario.name, &point, &outcome, decided)
            .iter()
            .try_for_each(|line| terminal.line(line))?;
    }
    for Evaluation { answer, expectation, cells } in &judgements {
        let (mark, claim) = (painted(answer.mark()), &expectation.claim);
        if terminal.is_verbose() {
            terminal.line(&format!("expected  {mark} {claim}"))?;
        } else if *answer == Answer::Open || !matches!(claim, Claim::Sound { .. }) {
            let found = cells
                .first()
                .filter(|_| *answer == Answer::Open)
                .map(|it| format!("; {}", it.found));
            let line = format!("expected {mark} {claim}{}", found.unwrap_or_default());
            wrapped(&line, "           ", screen::WIDTH)
                .iter()
                .try_for_each(|line| terminal.line(line))?;
        }
    }
    terminal.exact(&format!(
        "next     {}",
        crate::reproduce::trace_command(&scenario, &point, &laid.overrides(), seed)
    ))?;
    Ok(code)
}

/// What one run, of the first point, says of the expectations that are about runs one by one, and
/// the exit code that follows.
pub(super) fn alone(
    scenario: &Scenario,
    point: &Point,
    outcome: &Outcome,
) -> (Vec<Evaluation>, u8) {
    let setup = point.simulation.setup();
    let mut aggregate = Aggregate::new(setup, &[], []);
    aggregate.add(outcome, setup);
    aggregate.learn_horizon(point.simulation.as_ref(), outcome.seed);
    let judgements = of_one_run(&scenario.expectations, &aggregate);
    let code = evaluate::exit_code(&judgements, [&aggregate]);
    (judgements, code)
}

/// That it breaks nothing which some run is to break, is no answer.
fn of_one_run(expectations: &[Expectation], aggregate: &Aggregate) -> Vec<Evaluation> {
    let told = expectations.iter().filter(|expectation| {
        let of_many = matches!(
            expectation.claim,
            Claim::Metric { .. }
                | Claim::Bites { .. }
                | Claim::Reaches { .. }
                | Claim::Verdict { share: Share::Between(..), .. }
        );
        !of_many && expectation.points.contains(&0)
    });
    let evaluated = told.map(|expectation| {
        let of_the_run = Expectation { points: vec![0], ..expectation.clone() };
        let mut evaluation = evaluate::evaluate(&of_the_run, &[aggregate]);
        if expectation.claim.is_control() && evaluation.answer != Answer::Holds {
            evaluation.answer = Answer::Open;
        }
        evaluation
    });
    evaluated.collect()
}

/// Nodes up to which a run is made a second time, for the states of its replicas.
const FEW_NODES: u32 = 1_000;

/// What the nodes decided, by its name, where they choose between named options; what replicas show at
/// the end.
fn decided(point: &Point, seed: u64) -> Option<(&'static str, String)> {
    let is_small = point.simulation.setup().cluster().n <= FEW_NODES;
    let title = match point.entry.problem {
        "decision" => "decided",
        "replicated_data" if is_small => "state",
        _ => return None,
    };
    let (_, sections) = shielded(|| point.simulation.sections(seed)).ok()?;
    match sections.first()?.blocks.first()? {
        Block::Text(text) => Some((title, text.replace("**", ""))),
        Block::Table { .. } => None,
    }
}

fn human(
    name: &str,
    point: &Point,
    outcome: &Outcome,
    decided: Option<(&str, String)>,
) -> Vec<String> {
    let (name, protocol, seed) = (crate::diagnostic::clean(name), point.entry.name, outcome.seed);
    let title = format!("{name}  {protocol}  seed {seed}  {}", crate::label::label(point));
    let mut lines = vec![title.trim_end().to_owned()];
    lines.extend(concluded(point, outcome));
    lines.extend(decided.map(|(title, text)| format!("{title:<10}{text}")));
    let sections = [
        ("broken", broken(outcome, point)),
        ("faults", struck(point, outcome)),
        ("metrics", measured(outcome)),
    ];
    for (title, section) in sections {
        if !section.is_empty() {
            lines.extend([String::new(), title.to_owned()]);
            lines.extend(section);
        }
    }
    lines.push(String::new());
    lines
}

fn struck(point: &Point, outcome: &Outcome) -> Vec<String> {
    let faults = &point.simulation.setup().faults;
    let rows: Vec<Vec<String>> = outcome
        .strikes
        .iter()
        .map(|strike| {
            let kind = faults.get(strike.fault).map(|spec| spec.fault.kind());
            let ended = strike.ended.map_or_else(|| "the end".to_owned(), |at| format!("{at} s"));
            let changed = match strike.changed {
                0 => "no effect".to_owned(),
                count => format!("{count} {}", kind.map_or("", |kind| kind.info().counts)),
            };
            let mark = if strike.changed > 0 { "✓" } else { "!" };
            let span = format!("{} s to {ended}", strike.at);
            vec![format!("  {mark}"), span, strike.label.clone(), changed]
        })
        .collect();
    aligned(&rows)
}

fn measured(outcome: &Outcome) -> Vec<String> {
    let rows: Vec<Vec<String>> = outcome
        .measures()
        .filter_map(|(metric, measure)| {
            let value = match measure {
                Measure::None => return None,
                Measure::Value(value) => evaluate::number(Some(value)),
                Measure::Censored(value) => format!("> {}", evaluate::number(Some(value))),
            };
            Some(vec![format!("  {}", metric.name), value, metric.summary.to_owned()])
        })
        .collect();
    aligned(&rows)
}

fn document(
    name: &str,
    point: &Point,
    outcome: &Outcome,
    judgements: &[Evaluation],
    code: u8,
) -> Json {
    let metrics: serde_json::Map<String, Json> = outcome
        .measures()
        .filter_map(|(metric, measure)| {
            let value = match measure {
                Measure::None => return None,
                Measure::Value(value) => json!({ "value": value }),
                Measure::Censored(value) => json!({ "value": value, "censored": true }),
            };
            Some((metric.name.to_owned(), value))
        })
        .collect();
    let breaches: Vec<Json> = outcome
        .breaches
        .iter()
        .map(|breach| {
            json!({
                "property": breach.property,
                "class": class_word(breach.class),
                "at_ms": breach.at.as_millis_f64(),
                "assumptions": assumptions(breach.assumptions_held),
                "witness": breach.witness,
            })
        })
        .collect();
    let strikes: Vec<Json> = outcome
        .strikes
        .iter()
        .map(|strike| {
            json!({
                "fault": strike.fault,
                "at_ms": strike.at.as_millis_f64(),
                "ended_ms": strike.ended.map(|ended| ended.as_millis_f64()),
                "label": strike.label,
                "changed": strike.changed,
            })
        })
        .collect();
    json!({
        "schema": "synod.run/1",
        "engine": crate::results::ENGINE,
        "scenario": name,
        "protocol": point.entry.name,
        "seed": outcome.seed,
        "seed_text": outcome.seed.to_string(),
        "allowed": point.allowed,
        "mutant": point.simulation.setup().mutant,
        "verdict": outcome.verdict.word(),
        "reason": outcome.reason,
        "assumptions": assumptions(outcome.assumptions_held),
        "properties": super::judged::json(outcome),
        "violations": breaches,
        "faults": strikes,
        "metrics": metrics,
        "ended_ms": outcome.ended.as_millis_f64(),
        "events_count": outcome.events,
        "trace_hash": format!("{:016x}", outcome.fingerprint),
        "expectations": judgements.iter().map(super::manifest::evaluation).collect::<Vec<_>>(),
        "exit_code": code,
    })
}
