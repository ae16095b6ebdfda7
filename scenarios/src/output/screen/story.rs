//! The first screen of a trace: its faults and leaders, and the steps that led to a failure.

use std::collections::BTreeSet;

use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::{Step, StepKind};

use super::{Screen, WIDTH, run, stall};
use crate::diagnostic::{clean, clipped};
use crate::export::stall::Stall;
use crate::export::witness;
use crate::point::Point;

/// The most steps that are told.
const STEPS: usize = 24;

/// The most answers of a run in which each is worth a line.
const FEW_ANSWERS: usize = 12;

/// The screen, and the options that show all steps around its most telling moment.
pub(crate) fn screen(
    point: &Point,
    outcome: &Outcome,
    steps: &[Step],
    count: usize,
) -> (Screen, String) {
    let (mut screen, window) = told(point, outcome, steps);
    let what = if outcome.verdict == Verdict::Unsafe {
        "steps that led to the failure"
    } else {
        "main events"
    };
    screen.block(vec![format!("Only the {what}; all {count} steps: --all")]);
    (screen, window)
}

/// The same without its last line.
pub(crate) fn told(point: &Point, outcome: &Outcome, steps: &[Step]) -> (Screen, String) {
    let mut screen = run::verdict(point, outcome);
    let breach = outcome.first_violation();
    if breach.is_none() {
        run::served(outcome).into_iter().for_each(|it| screen.say(" ", &it));
    }
    let is_unsafe = outcome.verdict == Verdict::Unsafe;
    let mut places = match breach {
        Some(breach) if is_unsafe => witness::story(steps, Some(breach.at)),
        _ => turning_points(steps),
    };
    let is_before = |step: &Step| breach.is_some_and(|breach| step.at <= breach.at);
    let lost =
        steps.iter().enumerate().rev().filter(|(_, step)| is_before(step) && is_lost_write(step));
    places.extend(lost.take(STEPS / 4).map(|(place, _)| place));
    places.retain(|place| breach.is_none() || is_before(&steps[*place]));
    // A message is told where it arrives, and the violation in the first line.
    let is_told = |step: &&Step| match step.kind {
        StepKind::Send | StepKind::Violation => false,
        StepKind::Landmark => leads(step).is_some(),
        _ => !step.what.starts_with("GST"),
    };
    let told: Vec<&Step> = places.iter().map(|place| &steps[*place]).filter(is_told).collect();
    let mut lines: Vec<String> = told.iter().map(|step| line(step)).collect();
    if lines.len() > STEPS {
        let left_out = STEPS / 3..lines.len() - STEPS * 2 / 3;
        lines.splice(left_out.clone(), [format!("{:>10}  {} more", "…", left_out.len())]);
    }
    lines.splice(0..0, (!told.is_empty()).then(|| format!("{:>10}", "seconds")));
    screen.block(lines);
    if let Some(breach) = breach.filter(|_| outcome.verdict == Verdict::Stalled) {
        stall::add(&Stall::of(point, outcome.seed, steps, breach.at), &mut screen);
    }

    let fault = told.iter().find(|step| step.kind == StepKind::Fault);
    let millis = |step: &&Step| step.at.as_nanos() / 1_000_000;
    let window = match (told.last().filter(|_| is_unsafe).map(millis), fault.map(millis)) {
        (Some(last), _) => format!("--from {}ms --to {}ms", last.saturating_sub(50), last + 1),
        (_, Some(first)) => format!("--from {first}ms --to {}ms", first + 400),
        _ => "--all".to_owned(),
    };
    (screen, window)
}

/// Whether a crash loses or tears records in this step.
fn is_lost_write(step: &Step) -> bool {
    step.kind == StepKind::Lose && step.what.starts_with(sim_core::trace::UNSYNCED)
}

/// The term, if a node becomes leader in this step.
fn leads(step: &Step) -> Option<&str> {
    step.what
        .strip_prefix("Leader { term: ")?
        .strip_suffix(" }")
        .filter(|_| step.kind == StepKind::Landmark)
}

/// Faults and new leaders, and answers where they are few. Of leaders that rotate, the first after each fault.
fn turning_points(steps: &[Step]) -> BTreeSet<usize> {
    let are_few = steps.iter().filter(|it| it.kind == StepKind::Indicate).count() <= FEW_ANSWERS;
    let rotate = steps.iter().filter_map(leads).count() > STEPS;
    let mut is_first = true;
    let places = steps.iter().enumerate().filter(|(_, step)| {
        is_first |= step.kind == StepKind::Fault;
        match step.kind {
            StepKind::Fault => true,
            StepKind::Indicate => are_few,
            _ => leads(step).is_some() && (std::mem::take(&mut is_first) || !rotate),
        }
    });
    places.map(|(place, _)| place).collect()
}

fn line(step: &Step) -> String {
    let node = step.node.map(|node| format!("{node} ")).unwrap_or_default();
    let words = match (step.kind, leads(step)) {
        (_, Some(term)) => format!("{node}leads (term {term})"),
        (StepKind::Deliver, _) => format!("{node}gets {}", step.words()),
        (StepKind::Request, _) => format!("{node}is asked {}", step.what),
        (StepKind::Indicate, _) => format!("{node}reports {}", step.what),
        _ if is_lost_write(step) => format!("{node}loses {}", step.what),
        (StepKind::Lose, _) => format!("lost: {node}{}", step.words().trim_end_matches(" lost")),
        (StepKind::Timer, _) => format!("{node}timer {}", step.what),
        (StepKind::Durable, _) => format!("{node}has synced {}", step.what),
        _ => format!("{node}{}", step.words()),
    };
    clipped(&format!("{:>10.4}  {}", step.at.as_millis_f64() / 1e3, clean(&words)), WIDTH - 1)
}
