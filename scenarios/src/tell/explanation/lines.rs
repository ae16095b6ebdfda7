//! The lines of an explanation: each input, with what it changed and what the node did.

use sim_core::detail::{Detail, Lost};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::trace::{Step, StepKind};

use super::{Explanation, Moment, Rank};
use crate::base::diagnostic::{clean, clipped};
use crate::base::wrapping::wrapped;
use crate::load::label::with_names;
use crate::load::point::Point;
#[cfg(feature = "command-line")]
use crate::tell::account::is_mark;
use crate::tell::account::label::Label;
use crate::tell::change::compact;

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

        let mut words = vec![worded(point, &moment.steps[0], &in_words(&moment.steps[0]))];
        let rest = moment.steps[1..].iter().filter(|step| !is_mark(step));
        words.extend(outputs(point, moment, rest.map(|step| (step, in_words(step)))));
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

/// The text of a step, with a label in place of the `Debug` text of its value.
#[cfg(feature = "command-line")]
fn in_words(step: &Step) -> String {
    use crate::tell::account::label::with_plain_sets;
    match &step.detail {
        Detail::Request(op, value) | Detail::Indication(Some(op), value) => {
            format!("{op} {}", Label::of(&value.text).long())
        }
        Detail::Lost(_) | Detail::Logged(_) => step.text().into_owned(),
        _ if step.kind == StepKind::Fault => with_plain_sets(&step.text()),
        _ => Label::of_step(step).long(),
    }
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

        let (first, rest) = moment.steps.split_first().expect("a moment has a step");
        let input = vec![worded(point, first, &compacted(first, &first.text()))];
        let outputs =
            outputs(point, moment, rest.iter().map(|step| (step, step.text().into_owned())));
        let changes =
            moment.changes.iter().map(|change| format!("{} {}", change.path, change.how)).collect();
        for (lead, items) in [("", input), ("  Δ ", changes), ("  ", outputs)] {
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

fn compacted(step: &Step, text: &str) -> String {
    match step.kind {
        StepKind::Fault | StepKind::Lose | StepKind::Landmark => text.to_owned(),
        _ => compact(text),
    }
}

/// What a node did after its input. A message has its fields where it arrives, unless the story ends before that or
/// it may be a lie. Each of the steps comes with its text.
fn outputs<'a>(
    point: &Point,
    moment: &Moment<'_>,
    steps: impl Iterator<Item = (&'a Step, String)>,
) -> Vec<String> {
    let has_lie = moment.steps.iter().any(|step| step.kind == StepKind::Alter);
    let mut outputs = Vec::new();
    let mut sent: Vec<(String, Vec<String>)> = Vec::new();
    for (step, text) in steps {
        match (step.kind, step.ends) {
            (StepKind::Send, Some(ends)) => {
                let message = if has_lie || moment.rank == Rank::Violating {
                    compact(&text)
                } else {
                    Label::of(&text).name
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
            _ if step.finds_down() => {
                outputs.push("lost, since it is down".to_owned());
            }
            (StepKind::Landmark, _) if step.term_led().is_none() => {
                outputs.push(compact(&text));
            }
            _ => {
                let words = worded(point, step, &compacted(step, &text));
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
    worded(point, step, &step.text())
}

/// A step as a clause, with this text for its detail.
fn worded(point: &Point, step: &Step, text: &str) -> String {
    let node = step.node.map(|node| format!("{node} ")).unwrap_or_default();
    let is_client = step.node.is_some_and(|node| node.0 >= point.cluster().n);
    let with_ends = step.with_ends(text);
    match (step.kind, &step.detail) {
        (_, Detail::Announced(ProtocolEvent::Leader { term })) => {
            format!("{node}leads ({} {term})", point.entry.traits.term)
        }
        (StepKind::Boot, _) if step.event == 0 => format!("{node}starts"),
        (StepKind::Boot, _) => format!("{node}restarts"),
        (_, Detail::Lost(Lost::Records { .. })) => format!("{node}loses {text}"),
        (StepKind::Send, _) => format!("{node}sends {with_ends}"),
        (StepKind::Deliver, _) => format!("{node}gets {with_ends}"),
        (StepKind::Request, _) if is_client => format!("{node}requests {text}"),
        (StepKind::Request, _) => format!("{node}is asked {text}"),
        (StepKind::Indicate, _) => format!("{node}reports {text}"),
        (StepKind::Landmark, _) => format!("{node}announces {text}"),
        (StepKind::Lose, _) => format!("lost: {node}{}", with_ends.trim_end_matches(" lost")),
        (StepKind::Timer, _) => format!("{node}timer {text}"),
        (StepKind::Durable, _) => format!("{node}has synced {text}"),
        _ => format!("{node}{with_ends}"),
    }
}
