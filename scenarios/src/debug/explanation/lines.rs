//! The lines of an explanation: each input, with what it changed and what the node did.

use sim_core::trace::{Step, StepKind};

use super::{Explanation, Moment, Rank};
use crate::base::diagnostic::{clean, clipped};
use crate::base::wrapping::wrapped;
use crate::debug::account::label::Label;
use crate::debug::change::compact;
use crate::debug::event::Event;
use crate::load::label::with_names;
use crate::load::point::Point;

/// The width of a line.
const WIDTH: usize = 80;

/// The width of the column of times.
const MARGIN: usize = 12;
const ROOM: usize = WIDTH - 1 - MARGIN;

/// The most lines for the input of a moment, for its changes, and for its outputs. A cited one gets twice as many.
const MOST_LINES: usize = 3;

/// The most kinds of input that are named as folded.
const MOST_FOLDED: usize = 4;

/// The most moments of the short form.
#[cfg(feature = "command-line")]
const MOST_SHORT: usize = 16;

/// The steps in words, without the fields that they changed.
#[cfg(feature = "command-line")]
pub(crate) fn short_lines(point: &Point, explanation: &Explanation<'_>) -> Vec<String> {
    let mut ranked = Vec::from_iter(&explanation.moments);
    ranked.sort_by_key(|moment| std::cmp::Reverse((moment.rank, moment.place)));
    let is_kept = |moment: &Moment<'_>| {
        moment.rank >= Rank::Turn
            || ranked.iter().take(MOST_SHORT).any(|it| it.place == moment.place)
    };

    let (mut lines, mut left_out) = (vec![format!("{:>10}", "seconds")], 0);
    for moment in &explanation.moments {
        left_out += moment.left_out;
        if !is_kept(moment) {
            left_out += 1;
            continue;
        }
        if left_out > 0 {
            lines.push(format!("{:>10}  {} more", "…", std::mem::take(&mut left_out)));
        }

        let steps = Vec::from_iter(moment.steps.iter().map(in_words));
        let plain = Moment { steps: &steps, ..*moment };
        let mut words = vec![describe(point, &steps[0])];
        words.extend(outputs(point, &plain).into_iter().filter(|it| !it.starts_with("Marked")));
        let text = with_names(point, &clean(&fitted(&words, ROOM * MOST_LINES)));
        let text = text.replace(" (", "(").replace('(', " (");
        let mut margin = margin(moment);
        for line in wrapped(&text, "  ", ROOM) {
            lines.push(format!("{:MARGIN$}{}", std::mem::take(&mut margin), clipped(&line, ROOM)));
        }
    }
    lines.push(String::new());
    lines.push(
        "✗: where the violation showed. -v adds the fields that each step changed.".to_owned(),
    );
    lines
}

/// A step with a label in place of the `Debug` text of its value.
#[cfg(feature = "command-line")]
fn in_words(step: &Step) -> Step {
    use crate::debug::account::label::with_plain_sets;
    let what = match (step.kind, Event::of(step)) {
        (_, Event::Leader { .. }) | (StepKind::Lose, _) => return step.clone(),
        (StepKind::Fault, _) => with_plain_sets(&step.what),
        (_, Event::Request { op, text } | Event::Indication { op: Some(op), text }) => {
            format!("{op} {}", Label::of(text).long())
        }
        _ if step.what.starts_with("log: ") => return step.clone(),
        _ => Label::of(&step.what).long(),
    };
    Step { what, ..step.clone() }
}

/// The time of a moment, with a mark if it is the violating one.
fn margin(moment: &Moment<'_>) -> String {
    let mark = if moment.rank == Rank::Violating { '✗' } else { ' ' };
    format!("{mark}{:>9.4}", moment.steps[0].at.as_millis_f64() / 1e3)
}

pub(crate) fn lines(point: &Point, explanation: &Explanation<'_>) -> Vec<String> {
    let mut lines = vec![format!("{:>10}", "seconds")];
    for moment in &explanation.moments {
        if moment.left_out > 0 {
            lines.push(format!("{:>10}  {} more", "…", moment.left_out));
        }
        let most = ROOM * MOST_LINES * if moment.rank >= Rank::Cited { 2 } else { 1 };
        let mut margin = margin(moment);

        let input = vec![describe(point, &compacted(&moment.steps[0]))];
        let changes =
            moment.changes.iter().map(|change| format!("{} {}", change.path, change.how)).collect();
        for (lead, items) in [("", input), ("  Δ ", changes), ("  ", outputs(point, moment))] {
            if items.is_empty() {
                continue;
            }
            let text = with_names(point, &clean(&fitted(&items, most)));
            for line in wrapped(&format!("{lead}{text}"), "    ", ROOM) {
                lines.push(format!(
                    "{:MARGIN$}{}",
                    std::mem::take(&mut margin),
                    clipped(&line, ROOM)
                ));
            }
        }
    }

    let mut footer =
        "Δ: the fields that a step changed, unless to a past time. ✗: where the violation showed."
            .to_owned();
    if !explanation.folded.is_empty() {
        let kinds = explanation.folded.iter().take(MOST_FOLDED).map(|kind| clean(kind));
        let more = if explanation.folded.len() > MOST_FOLDED { " and others" } else { "" };
        footer +=
            &format!(" Folded as periodic or idle: {}{more}.", Vec::from_iter(kinds).join(", "));
    }
    lines.push(String::new());
    lines.extend(wrapped(&footer, "", WIDTH - 1));
    lines
}

/// Joins items within about `most` characters. The longest are cut first, so that none pushes the others out.
fn fitted(items: &[String], most: usize) -> String {
    const SHORTEST: usize = 56;
    let length =
        |each: usize| items.iter().map(|item| item.chars().count().min(each)).sum::<usize>();
    let each =
        (SHORTEST..=most).rev().step_by(8).find(|each| length(*each) <= most).unwrap_or(SHORTEST);
    clipped(
        &Vec::from_iter(items.iter().map(|item| clipped(item, each))).join("; "),
        most + most / 2,
    )
}

fn compacted(step: &Step) -> Step {
    match step.kind {
        StepKind::Fault | StepKind::Lose | StepKind::Landmark => step.clone(),
        _ => Step { what: compact(&step.what), ..step.clone() },
    }
}

/// What a node did after its input. A message has its fields where it arrives, unless the story ends before that or
/// it may be a lie.
fn outputs(point: &Point, moment: &Moment<'_>) -> Vec<String> {
    let has_lie = moment.steps.iter().any(|step| step.kind == StepKind::Alter);
    let mut outputs = Vec::new();
    let mut sent: Vec<(String, Vec<String>)> = Vec::new();
    for step in &moment.steps[1..] {
        match (step.kind, step.ends) {
            (StepKind::Send, Some(ends)) => {
                let message = if has_lie || moment.rank == Rank::Violating {
                    compact(&step.what)
                } else {
                    Label::of(&step.what).name
                };
                match sent.iter_mut().find(|(known, _)| *known == message) {
                    Some((_, receivers)) => receivers.push(ends.to.to_string()),
                    None => sent.push((message, vec![ends.to.to_string()])),
                }
            }
            // The network loses a message right after it was sent.
            (StepKind::Lose, Some(ends)) if step.node.is_none() => {
                let receiver = ends.to.to_string();
                match sent
                    .iter_mut()
                    .rev()
                    .filter_map(|(_, receivers)| receivers.last_mut())
                    .find(|last| **last == receiver)
                {
                    Some(last) => *last += " (lost)",
                    None => outputs.push(describe(point, step)),
                }
            }
            _ if Event::of(step) == Event::FoundDown => {
                outputs.push("lost, since it is down".to_owned());
            }
            (StepKind::Landmark, _) if !matches!(Event::of(step), Event::Leader { .. }) => {
                outputs.push(compact(&step.what));
            }
            _ => {
                let words = describe(point, &compacted(step));
                let subject = step.node.map(|node| format!("{node} ")).unwrap_or_default();
                outputs.push(
                    words.strip_prefix(&subject).unwrap_or(&words).trim_end_matches(':').to_owned(),
                );
            }
        }
    }

    for (message, receivers) in sent {
        outputs.push(format!("sends {message} to {}", receivers.join(", ")));
    }
    outputs
}

pub(crate) fn describe(point: &Point, step: &Step) -> String {
    let node = step.node.map(|node| format!("{node} ")).unwrap_or_default();
    let is_client = step.node.is_some_and(|node| node.0 >= point.cluster().n);
    match (step.kind, Event::of(step)) {
        (_, Event::Leader { term }) => format!("{node}leads (term {term})"),
        (_, Event::Boot) if step.event == 0 => format!("{node}starts"),
        (_, Event::Boot) => format!("{node}restarts"),
        (_, Event::LostWrites) => format!("{node}loses {}", step.what),
        (StepKind::Send, _) => format!("{node}sends {}", step.words()),
        (StepKind::Deliver, _) => format!("{node}gets {}", step.words()),
        (StepKind::Request, _) if is_client => format!("{node}requests {}", step.what),
        (StepKind::Request, _) => format!("{node}is asked {}", step.what),
        (StepKind::Indicate, _) => format!("{node}reports {}", step.what),
        (StepKind::Landmark, _) => format!("{node}announces {}", step.what),
        (StepKind::Lose, _) => format!("lost: {node}{}", step.words().trim_end_matches(" lost")),
        (StepKind::Timer, _) => format!("{node}timer {}", step.what),
        (StepKind::Durable, _) => format!("{node}has synced {}", step.what),
        _ => format!("{node}{}", step.words()),
    }
}
