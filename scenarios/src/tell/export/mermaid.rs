//! A trace as a sequence diagram of Mermaid (mermaid.js.org/syntax/sequenceDiagram.html).

use std::collections::BTreeSet;

use sim_core::id::NodeId;
use sim_core::outcome::Outcome;
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind, Trace};

use crate::base::error::Error;
use crate::team::names::Names;
use crate::tell::export::TraceSelection;
use crate::tell::export::message::{Fate, Message};
use crate::tell::export::witness::story;

/// Mermaid refuses longer texts (`maxTextSize` in its configuration).
pub(crate) const MOST_CHARACTERS: usize = 50_000;

/// The characters of a message that are shown.
const LABEL: usize = 80;

/// The diagram: an arrow where a message arrives (`->>`), a cross where one is lost (`-x`), a
/// dotted arrow at its send (`-->>`) where its end is not shown; notes for protocol events, faults and
/// violations.
///
/// # Errors
/// When the text would be longer than [`MOST_CHARACTERS`].
#[cfg(test)]
pub(crate) fn mermaid(view: &TraceSelection<'_>) -> Result<String, Error> {
    with_names(view, &Names::default())
}

/// The same with the names of agents on their lanes.
pub(crate) fn with_names(view: &TraceSelection<'_>, names: &Names) -> Result<String, Error> {
    diagram(view, &[StepKind::Landmark, StepKind::Fault, StepKind::Violation], names)
}

/// The diagram, with notes for steps of these kinds.
fn diagram(view: &TraceSelection<'_>, noted: &[StepKind], names: &Names) -> Result<String, Error> {
    let arrows = arrows(view);
    let lanes = lanes(view, &arrows);
    let mut text = String::from("sequenceDiagram\n");
    for lane in &lanes {
        let alias = names.all().get(lane.index()).map(|name| format!(" as {}", label(name)));
        text += &format!("    participant {lane}{}\n", alias.unwrap_or_default());
    }
    let mut arrows = arrows.into_iter().peekable();
    for place in &view.shown {
        while let Some((_, message)) = arrows.next_if(|(at, _)| at == place) {
            text += &arrow(&view.steps[*place], message, view.shows(message.end));
        }
        let step = Some(&view.steps[*place]).filter(|step| noted.contains(&step.kind));
        text += &step.and_then(|step| note(step, &lanes, names)).unwrap_or_default();
    }
    let length = text.chars().count();
    if length > MOST_CHARACTERS {
        let message =
            format!("the diagram has {length} characters; Mermaid reads at most {MOST_CHARACTERS}");
        let next = "narrow it with --from TIME --to TIME, --node NODE or --cause EVENT";
        return Err(Error::usage(message, next));
    }
    Ok(text)
}

/// The same of a run whose outcome says when the violation was seen.
///
/// # Errors
/// As [`violation`].
pub(crate) fn failure(outcome: &Outcome, trace: &Trace) -> Result<String, Error> {
    told(trace, outcome.first_violation().map(|breach| breach.at))
}

fn told(trace: &Trace, seen: Option<Time>) -> Result<String, Error> {
    let story = story(&trace.steps, seen);
    let noted = [
        StepKind::Request,
        StepKind::Indicate,
        StepKind::Landmark,
        StepKind::Fault,
        StepKind::Violation,
    ];
    diagram(
        &TraceSelection::new(&trace.steps, |place, _| story.contains(&place)),
        &noted,
        &Names::default(),
    )
}

/// Every message of which an end is shown, with the place where it is drawn, in order.
fn arrows<'a>(view: &'a TraceSelection<'a>) -> Vec<(usize, &'a Message<'a>)> {
    let place = |message: &Message<'_>| {
        let end = message.end.filter(|_| view.shows(message.end));
        end.or(message.send.filter(|_| view.shows(message.send)))
    };
    let drawn = view.messages.iter().filter_map(|message| Some((place(message)?, message)));
    let mut arrows: Vec<_> = drawn.collect();
    arrows.sort_by_key(|(place, _)| *place);
    arrows
}

fn lanes(view: &TraceSelection<'_>, arrows: &[(usize, &Message<'_>)]) -> BTreeSet<NodeId> {
    let ends = arrows.iter().flat_map(|(_, message)| [message.from, message.to]);
    let mut lanes: BTreeSet<NodeId> =
        view.shown().filter_map(|step| step.node).chain(ends).collect();
    if lanes.is_empty() {
        // A note needs somebody to stand over.
        lanes.insert(NodeId(0));
    }
    lanes
}

fn arrow(step: &Step, message: &Message<'_>, ended: bool) -> String {
    let head = match message.fate {
        Fate::Lost if ended => "-x",
        Fate::Delivered if ended => "->>",
        _ => "-->>",
    };
    let Message { from, to, content, .. } = message;
    format!("    {from}{head}{to}: {:.9} {}\n", step.at, label(&content.text()))
}

fn note(step: &Step, lanes: &BTreeSet<NodeId>, names: &Names) -> Option<String> {
    let mark = match step.kind {
        StepKind::Request => "asked:",
        StepKind::Indicate => "answered:",
        StepKind::Landmark => "*",
        StepKind::Fault => "fault:",
        StepKind::Violation => "✗",
        _ => return None,
    };
    let over = match (step.node, lanes.first()?, lanes.last()?) {
        (Some(node), ..) => node.to_string(),
        (None, first, last) if first == last => first.to_string(),
        (None, first, last) => format!("{first},{last}"),
    };
    Some(format!(
        "    Note over {over}: {:.9} {mark} {}\n",
        step.at,
        label(&names.shown(&step.words()))
    ))
}

/// Text as Mermaid takes it: what ends a line, a statement or a tag there is written as an entity.
fn label(text: &str) -> String {
    let mut label = String::new();
    for c in text.chars().take(LABEL) {
        match c {
            '#' => label += "#35;",
            ';' => label += "#59;",
            '<' => label += "#lt;",
            '>' => label += "#gt;",
            '%' => label += "#37;",
            c if c.is_control() => label.push(' '),
            c => label.push(c),
        }
    }
    if text.chars().nth(LABEL).is_some() {
        label.push('…');
    }
    label
}
