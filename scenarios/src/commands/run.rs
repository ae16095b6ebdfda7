//! `synod run`: runs one seed and shows its verdict, faults and metrics.

use records::aggregate::Aggregate;
use records::guard::shielded;
use serde_json::{Value as Json, json};
use sim_core::outcome::{Measure, Outcome};
use sim_core::report::Block;

use crate::arguments::{Format, RunArgs};
use crate::base::diagnostic::clean;
use crate::base::error::Error;
use crate::base::pool::pool;
use crate::base::seeds::Seeds;
use crate::base::terminal::{Terminal, aligned, painted, wrapped};
use crate::findings::budget::Budget;
use crate::findings::evaluate::{self, Answer, ClaimResult, Evaluation};
use crate::findings::ignored;
use crate::findings::sweep::{Findings, evaluate_run};
use crate::findings::table::needed;
use crate::load::expect::{Claim, Expectation, Share, Stat};
use crate::load::identity::identity;
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::output::answer::Summary;
use crate::output::check;
use crate::output::extra_runs::Checked;
use crate::runs::plan::Plan;
use crate::runs::table::{assumptions, class_word};
use crate::study::open_cases;

use super::outcome::{broken, concluded};
use super::screen;

/// Makes one run and shows it; the exit code is by what the scenario expects of verdicts.
///
/// # Errors
/// When the scenario is wrong or stdout takes nothing.
pub(crate) fn run(args: &RunArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    args.extra.apply(terminal);
    let laid = &args.scenario.over;
    let (mut scenario, point) =
        super::one(&args.scenario.scenario, &laid.edits(), Some(super::honoured::RUN), terminal)?;
    let seed = super::seed(args.seed, &scenario, terminal);
    let outcome = crate::output::progress::run_one(&point, seed, terminal);
    let (checks, _) = alone(&scenario, &point, &outcome);
    let limits =
        scenario.expectations.iter().filter(|it| it.points.contains(&0)).map(|it| &it.claim);
    let open = limits.filter(|it| matches!(it, Claim::Metric { .. }) && !is_of_each_run(it));
    let open: Vec<String> = open.map(|claim| check::claim(claim, &point)).collect();

    // The run is a sweep of one point and one seed, with the expectations that it can decide.
    scenario.expectations = checks.iter().map(|(it, _)| it.expectation.clone()).collect();
    scenario.points = vec![point];
    let plan = Plan::new(vec![scenario], Some(Seeds::Range(0, 1)))?;
    let plan = Plan { seeds: Seeds::List(vec![seed]), ..plan };
    let (scenario, point) = (&plan.scenarios[0], &plan.points[0]);
    let mut aggregates = crate::study::aggregates::empty(&plan, &[]);
    aggregates[0].add(&outcome, point.simulation.setup());
    crate::study::aggregates::learn_horizons(&plan, &mut aggregates);
    let stopped = std::sync::atomic::AtomicBool::new(false);
    let cases = pool(1)?.install(|| open_cases::run(&plan, &aggregates, &stopped));
    let findings = Findings::of_run(plan.whole(), &aggregates, &cases[0]);
    let found = findings.details[0].iter().map(|all| all[0].clone());
    let checks: Vec<Check> = findings.evaluations[0].iter().cloned().zip(found).collect();
    let code = findings.status.code();
    let summary = Summary::of(&findings);
    let (mut budget, mut extra) =
        (Budget::of(terminal.extra_runs(), &plan, outcome.events), Checked::default());
    if let Some(budget) = &mut budget {
        extra.ignored = pool(1)?.install(|| ignored::find(&plan, &[laid.edits()], budget));
    }
    let decided = decided(point, seed);
    if format == Format::Json {
        let judgements: Vec<Evaluation> =
            checks.into_iter().map(|(evaluation, _)| evaluation).collect();
        let mut document =
            document(&scenario.name, point, &outcome, &judgements, terminal.exit_code(code));
        if let Some((title, text)) = decided {
            document[title] = json!(text);
        }
        summary.add_to(&mut document);
        if budget.is_some() {
            extra.add_to(&mut document);
        }
        terminal.document(&document)?;
        return Ok(code);
    }
    screen::run::screen(&findings, &summary, &extra, &outcome, decided.clone()).print(terminal)?;
    if terminal.is_verbose() {
        terminal.line("")?;
        human(&scenario.name, point, &outcome, decided)
            .iter()
            .try_for_each(|line| terminal.line(line))?;
    }
    let mut lines = Vec::new();
    for (Evaluation { answer, expectation: Expectation { claim, .. }, .. }, found) in &checks {
        // The verdict above has said it.
        if found.debt.is_some() && !terminal.is_verbose() {
            continue;
        }
        let has_detail = *answer == Answer::Open || found.value.is_some();
        let text =
            if has_detail { check::sentence(claim, point, found) } else { claim.to_string() };
        if terminal.is_verbose() {
            lines.push(format!("expected  {} {text}", painted(answer.mark())));
        } else if has_detail || !matches!(claim, Claim::Sound { .. }) {
            lines.push(format!("expected {} {text}", painted(answer.mark())));
        }
    }
    if !open.is_empty() {
        lines.push(format!(
            "expected ? not checked, as one run cannot decide it: {}",
            open.join("; ")
        ));
    }
    for line in lines.iter().flat_map(|line| wrapped(line, "           ", screen::WIDTH)) {
        terminal.line(&line)?;
    }
    terminal.exact(&format!(
        "next     {}",
        crate::tell::reproduce::trace_command(scenario, point, &laid.edits(), seed)
    ))?;
    Ok(code)
}

/// What one run of the first point says of the expectations that one run can decide, and the exit code.
pub(super) fn alone(scenario: &Scenario, point: &Point, outcome: &Outcome) -> (Vec<Check>, u8) {
    at_place(scenario, 0, point, outcome)
}

/// A sentence for each limit that a run exceeds, at the point with this place in its scenario.
pub(super) fn unmet_limits(
    scenario: &Scenario,
    place: usize,
    point: &Point,
    outcome: &Outcome,
) -> Vec<String> {
    let mut sentences = Vec::new();
    for (Evaluation { answer, expectation, .. }, found) in
        at_place(scenario, place, point, outcome).0
    {
        if matches!((&expectation.claim, answer), (Claim::Metric { .. }, Answer::Broken(_))) {
            sentences
                .push(format!("expected {}", check::sentence(&expectation.claim, point, &found)));
        }
    }
    sentences
}

fn at_place(
    scenario: &Scenario,
    place: usize,
    point: &Point,
    outcome: &Outcome,
) -> (Vec<Check>, u8) {
    let own = || scenario.expectations.iter().filter(|it| it.points.contains(&place));
    let metrics = own().filter_map(|expectation| match expectation.claim {
        Claim::Metric { metric, .. } => Some(metric.name),
        _ => None,
    });
    let setup = point.simulation.setup();
    let mut aggregate = Aggregate::new(setup, point.entry.metrics, metrics.chain(needed(point)));
    aggregate.add(outcome, setup);
    aggregate.learn_horizon(point.simulation.as_ref(), outcome.seed);
    let mut checks = Vec::new();
    for expectation in own().filter(|it| is_of_each_run(&it.claim)) {
        let of_the_run = Expectation { points: vec![0], ..expectation.clone() };
        let (evaluation, mut found) =
            evaluate_run(&of_the_run, std::slice::from_ref(point), &[&aggregate], &[]);
        // A metric that this run lacks is within any limit.
        let is_limit = matches!(expectation.claim, Claim::Metric { .. });
        checks.extend(
            found
                .pop()
                .filter(|it| !is_limit || it.value.is_some() || it.answer != Answer::Open)
                .map(|it| (evaluation, it)),
        );
    }
    let code = evaluate::exit_code(checks.iter().map(|(evaluation, _)| evaluation), [&aggregate]);
    (checks, code)
}

type Check = (Evaluation, ClaimResult);

/// Whether one run can contradict a claim.
fn is_of_each_run(claim: &Claim) -> bool {
    match claim {
        Claim::Metric { stat: Stat::Max, min: None, .. }
        | Claim::Metric { stat: Stat::Min, max: None, .. } => true,
        Claim::Metric { .. } | Claim::Bites { .. } | Claim::Reaches { .. } => false,
        Claim::Verdict { share, .. } => !matches!(share, Share::Between(..)),
        _ => true,
    }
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

/// The first line about a run, at the point with this label.
pub(super) fn heading(name: &str, point: &Point, seed: u64, label: &str) -> String {
    format!("{}  {}  seed {seed}  {label}", clean(name), identity(point)).trim_end().to_owned()
}

fn human(
    name: &str,
    point: &Point,
    outcome: &Outcome,
    decided: Option<(&str, String)>,
) -> Vec<String> {
    let mut lines = vec![heading(name, point, outcome.seed, &crate::load::label::label(point))];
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
            vec![format!("  {mark}"), span, strike.injected.to_string(), changed]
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
                "label": strike.injected.to_string(),
                "changed": strike.changed,
            })
        })
        .collect();
    json!({
        "schema": "synod.run/1",
        "engine": crate::runs::results::ENGINE,
        "scenario": name,
        "protocol": point.entry.name,
        "identity": crate::load::identity::identity(point),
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
