//! The first screen of a trace: its faults, its leaders and its outcome, or the steps that led to a failure.

use std::collections::BTreeSet;
use std::mem::discriminant;

use sim_core::detail::Detail;
use sim_core::durability::NO_LOST_WRITE;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::service::Outage;
use sim_core::trace::{Step, StepKind};

use super::{Screen, WIDTH, run, stall};
use crate::base::diagnostic::{clean, clipped};
use crate::base::lists::grouped;
use crate::base::numbers::spoken;
use crate::base::terminal::wrapped;
use crate::findings::caveat::missing_sync;
use crate::findings::experience::aggregate_of;
use crate::findings::pictured::ordinary_wait;
use crate::load::label::with_names;
use crate::load::point::Point;
use crate::tell::account::Account;
use crate::tell::course::longest_outage;
use crate::tell::explanation::{self, Explanation, Record, describe};
use crate::tell::export::message::{Fate, messages};
use crate::tell::export::stall::Stall;
use crate::tell::incident::{Incident, incidents};
use crate::tell::reproduce::Explained;

/// A run with at most so many events is shown whole.
const FEW_EVENTS: u64 = 30;

/// The most steps that are shown of a longer run, beside its outcome.
const STEPS: usize = 24;

/// The most answers, or leaders, of a run in which each is worth a line.
const FEW: usize = 12;

/// The most incidents of one kind that get a line.
const INCIDENTS: usize = 3;

/// A line of the story.
struct Line {
    /// The time in nanoseconds, and the place of its step, or the highest number if it has none.
    at: (u64, usize),
    text: String,
    /// Whether it is part of the outcome, which is never left out.
    is_outcome: bool,
}

/// The screen, and the options that show all steps around its most important moment.
pub(crate) fn screen(
    point: &Point,
    outcome: &Outcome,
    explained: &Explained,
    with_changes: bool,
) -> (Screen, String) {
    let (mut screen, window) = told(point, outcome, explained, with_changes);
    let (steps, count) = (&explained.trace.steps, explained.count);
    if !is_short(outcome, steps) {
        let is_unsafe = outcome.verdict == Verdict::Unsafe;
        let what = if is_unsafe { "steps that led to the failure" } else { "main events" };
        screen.block(vec![format!("Only the {what}; all {count} steps: --all")]);
    }
    (screen, window)
}

fn is_short(outcome: &Outcome, steps: &[Step]) -> bool {
    outcome.events <= FEW_EVENTS && steps.last().is_none_or(|step| step.event <= FEW_EVENTS)
}

/// The verdict of a run, and its account.
pub(crate) fn opening(point: &Point, outcome: &Outcome, account: &Account) -> Screen {
    let mut screen = run::verdict(point, outcome);
    if outcome.first_violation().is_none() {
        run::served(point, outcome).into_iter().for_each(|it| screen.say(" ", &it));
    }
    account.sentences.iter().for_each(|sentence| screen.say(" ", sentence));
    if outcome.first_violation().is_some_and(|breach| breach.property == NO_LOST_WRITE)
        && let Some(cause) = missing_sync(point)
    {
        screen.say(" ", &cause.to_string());
    }
    screen
}

/// The screen without its last line. `with_changes` adds the fields that each step of a safety violation changed.
pub(crate) fn told(
    point: &Point,
    outcome: &Outcome,
    explained: &Explained,
    with_changes: bool,
) -> (Screen, String) {
    let (steps, breach) = (&explained.trace.steps[..], outcome.first_violation());
    if let Some(breach) = breach.filter(|_| outcome.verdict == Verdict::Unsafe) {
        let record = Record::of(point, outcome.seed, steps, breach);
        let explanation = Explanation::of(&record, breach);
        let account = Account::of_violation(point, outcome, breach, steps, &record);
        let mut screen = opening(point, outcome, &account);
        screen.block(match with_changes {
            true => explanation::lines(point, &explanation),
            false => explanation::short_lines(point, &explanation),
        });
        let last = explanation.moments.last().map_or(breach.at, |moment| moment.steps[0].at);
        let last = last.as_nanos() / 1_000_000;
        return (screen, format!("--from {}ms --to {}ms", last.saturating_sub(50), last + 1));
    }

    // The lines below tell the course of a run that passed.
    let account = breach.map(|_| Account::of(point, outcome, steps)).unwrap_or_default();
    let mut screen = opening(point, outcome, &account);
    let is_whole = is_short(outcome, steps);
    let places = if is_whole { whole(steps) } else { main_steps(outcome, steps) };
    let mut lines = outcome_lines(point, outcome, explained);
    lines.retain(|line| breach.is_none_or(|breach| line.at.0 <= breach.at.as_nanos()));
    for &place in &places {
        if lines.iter().all(|line| line.at.1 != place) {
            let at = (steps[place].at.as_nanos(), place);
            lines.push(Line { at, text: describe(point, &steps[place]), is_outcome: is_whole });
        }
    }
    lines.sort_by_key(|line| line.at);
    screen.block(laid_out(point, &lines));
    if let Some(breach) = breach.filter(|_| outcome.verdict == Verdict::Stalled) {
        stall::add(&Stall::of(point, outcome.seed, steps, breach.at), &point.names(), &mut screen);
    }

    let millis = |place: &usize| steps[*place].at.as_nanos() / 1_000_000;
    let fault = places.iter().find(|place| steps[**place].kind == StepKind::Fault);
    let window = match fault.map(millis) {
        Some(first) if !is_whole => format!("--from {first}ms --to {}ms", first + 400),
        _ => "--all".to_owned(),
    };
    (screen, window)
}

/// All steps, with each message once: where it arrives, if it does.
fn whole(steps: &[Step]) -> BTreeSet<usize> {
    let mut places: BTreeSet<usize> = (0..steps.len()).collect();
    for message in messages(steps) {
        if let (Fate::Delivered, Some(send)) = (message.fate, message.send) {
            places.remove(&send);
        }
    }
    places.retain(|place| match steps[*place].detail {
        Detail::Boot => steps[*place].event > 0,
        Detail::Gst | Detail::Violation { .. } => false,
        _ => true,
    });
    places
}

/// The turning points of a run without a safety violation.
fn main_steps(outcome: &Outcome, steps: &[Step]) -> BTreeSet<usize> {
    let breach = outcome.first_violation();
    let mut places = turning_points(steps);
    if let Some(breach) = breach {
        let end = steps.partition_point(|step| step.at <= breach.at);
        let lost = (0..end).rev().filter(|place| steps[*place].loses_records());
        places.extend(lost.take(STEPS / 4));
        places.retain(|place| *place < end);
    }
    places.retain(|place| steps[*place].detail != Detail::Gst);
    places
}

/// Faults, restarts, leaders, and indications if they are few. Of many leaders, the first after each fault.
fn turning_points(steps: &[Step]) -> BTreeSet<usize> {
    let (mut places, mut leaders, mut indications) = (BTreeSet::new(), Vec::new(), Vec::new());
    let mut is_first = true;
    for (place, step) in steps.iter().enumerate() {
        match step.kind {
            StepKind::Fault => {
                is_first = true;
                places.insert(place);
            }
            // A restart that no step of a fault announces, as in churn.
            StepKind::Boot
                if step.event > 0
                    && places.last().is_none_or(|last| steps[*last].event != step.event) =>
            {
                places.insert(place);
            }
            _ if step.term_led().is_some() => {
                leaders.push(place);
                if std::mem::take(&mut is_first) {
                    places.insert(place);
                }
            }
            StepKind::Indicate => indications.push(place),
            _ => {}
        }
    }
    for few in [leaders, indications].into_iter().filter(|all| all.len() <= FEW) {
        places.extend(few);
    }
    places
}

/// The incidents, the longest outage, and violations of properties that are not guaranteed.
fn outcome_lines(point: &Point, outcome: &Outcome, explained: &Explained) -> Vec<Line> {
    let steps = &explained.trace.steps[..];
    let mut lines = Vec::new();
    let mut add = |at: (u64, usize), text: String| lines.push(Line { at, text, is_outcome: true });
    let all = incidents(outcome, steps);
    for (places, _) in grouped(all.iter().map(|(place, it)| (*place, discriminant(it)))) {
        let shown = &places[..places.len().min(INCIDENTS)];
        for &place in shown {
            add((steps[place].at.as_nanos(), place), incident_text(&all[&place], place, steps));
        }
        if let [next, ..] = places[shown.len()..] {
            let more =
                format!("and {} more {}", places.len() - shown.len(), plural_name(&all[&next]));
            add((steps[next].at.as_nanos(), next), more);
        }
    }
    let ordinary = ordinary_wait(point, &aggregate_of(point, outcome));
    if let Some(outage) =
        ordinary.and_then(|ordinary| longest_outage(&explained.service.connected, ordinary))
    {
        let (at, text) = outage_line(&outage);
        add((at, usize::MAX), text);
    }
    for breach in outcome.breaches.iter().filter(|it| !outcome.is_promised(it.property)) {
        let text = format!("{}, not guaranteed, is violated: {}", breach.property, breach.witness);
        add((breach.at.as_nanos(), usize::MAX), text);
    }
    lines
}

/// The line of an outage, behind its time in nanoseconds.
pub(crate) fn outage_line(outage: &Outage) -> (u64, String) {
    let some = if outage.failed < 1.0 { " for some requests" } else { "" };
    if outage.is_open {
        return (outage.from.as_nanos(), format!("no answers{some} from here on"));
    }
    let length = spoken(outage.length().as_millis_f64());
    (outage.to.as_nanos(), format!("answers{some} resume after {length}"))
}

fn incident_text(incident: &Incident, place: usize, steps: &[Step]) -> String {
    let step = &steps[place];
    let name = |step: &Step| step.node.map(|node| node.to_string()).unwrap_or_default();
    let write = |step: &Step| match step.operation() {
        Some(op) => format!("{op} at {}", name(step)),
        None => format!("? at {}", name(step)),
    };
    let node = name(step);
    match incident {
        Incident::Eviction { member, has_crashed: true } => format!("{node} evicts {member}"),
        Incident::Eviction { member, .. } => {
            format!("{node} evicts {member}, which has not crashed")
        }
        Incident::Readmission { member } => format!("all nodes have readmitted {member}"),
        Incident::DiscardedWrite { winner } => {
            let (loser, winner) = (write(step), write(&steps[*winner]));
            format!("write {loser} is overwritten by the concurrent {winner}")
        }
        Incident::Last { count: 1, verb, value } => format!("only {node} {verb}s {value}"),
        Incident::Last { count, verb, value } => {
            format!("{node} is the last of {count} nodes to {verb} {value}")
        }
        Incident::Attack => format!("attack succeeds: {node} reports {}", step.detail),
        Incident::LeaseExpired { job } => format!("the lease for job {job:?} expires"),
        Incident::Fenced { job } => format!("a result of job {job:?} is refused: its token is old"),
    }
}

const fn plural_name(incident: &Incident) -> &'static str {
    match incident {
        Incident::Eviction { .. } => "evictions",
        Incident::Readmission { .. } => "readmissions",
        Incident::DiscardedWrite { .. } => "overwritten writes",
        Incident::Last { .. } => "results",
        Incident::Attack => "successful attacks",
        Incident::LeaseExpired { .. } => "expired leases",
        Incident::Fenced { .. } => "refused results",
    }
}

/// The lines under their heading, without the middle of a long story.
fn laid_out(point: &Point, lines: &[Line]) -> Vec<String> {
    let mut left_out: Vec<usize> = (0..lines.len()).filter(|at| !lines[*at].is_outcome).collect();
    left_out.truncate(if left_out.len() > STEPS { left_out.len() - STEPS * 2 / 3 } else { 0 });
    let left_out = left_out.get(STEPS / 3..).unwrap_or_default();
    let (mut shown, mut skipped) = (Vec::new(), 0);
    for (at, line) in lines.iter().enumerate() {
        if left_out.binary_search(&at).is_ok() {
            skipped += 1;
            continue;
        }
        if skipped > 0 {
            shown.push(format!("{:>10}  {} more", "…", std::mem::take(&mut skipped)));
        }
        let text = with_names(point, &clean(&line.text));
        let time = format!("{:>10.4}  ", line.at.0 as f64 / 1e9);
        // A witness has no step to look up, so it gets more room.
        let room = WIDTH - 1 - time.len();
        let parts = if line.at.1 == usize::MAX {
            wrapped(&clipped(&text, 3 * room), "", room)
        } else {
            vec![clipped(&text, room)]
        };
        for (index, part) in parts.iter().enumerate() {
            shown.push(format!("{:1$}{part}", if index == 0 { &time } else { "" }, time.len()));
        }
    }
    if !shown.is_empty() {
        shown.insert(0, format!("{:>10}", "seconds"));
    }
    shown
}
