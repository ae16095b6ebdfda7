//! A trace as Chrome's trace-event JSON, which Perfetto opens.
//!
//! A node is a track. Sends and deliveries are slices, since Perfetto draws no arrow from or to an instant;
//! all else is an instant.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sim_core::trace::{Step, StepKind};

use crate::team::names::Names;
use crate::tell::export::TraceSelection;

/// The length of a slice, in nanoseconds.
const SLICE: u64 = 1_000;

/// Nanoseconds between two slices, for readers that round times down.
const ROUNDING: u64 = 2;

/// The document; times are in microseconds.
#[cfg(test)]
pub(crate) fn perfetto(view: &TraceSelection<'_>) -> Value {
    json!({ "displayTimeUnit": "ms", "traceEvents": events(view, &Names::default()).collect::<Vec<_>>() })
}

/// The same as text, with a line for each event, and with what is known of the run. It is never in memory
/// as a document.
#[cfg(test)]
pub(crate) fn text(view: &TraceSelection<'_>, run: &Value) -> String {
    with_names(view, run, &Names::default())
}

/// The same with the names of agents on their tracks.
pub(crate) fn with_names(view: &TraceSelection<'_>, run: &Value, names: &Names) -> String {
    let mut text = format!("{{\"displayTimeUnit\":\"ms\",\"otherData\":{run},\"traceEvents\":[");
    for (turn, event) in events(view, names).enumerate() {
        text += if turn == 0 { "\n" } else { ",\n" };
        text += &event.to_string();
    }
    text + "\n]}\n"
}

/// The names of the tracks, then the steps that are shown.
fn events<'a>(view: &'a TraceSelection<'_>, names: &'a Names) -> impl Iterator<Item = Value> + 'a {
    let flows = flows(view);
    // When the track of a node is free. Of steps within a microsecond, each begins where the one before
    // it ends: slices that overlap are dropped.
    let mut free: BTreeMap<u64, u64> = BTreeMap::new();
    let steps = view.shown.iter().map(move |place| {
        let step = &view.steps[*place];
        let free = free.entry(track(step)).or_default();
        let start = step.at.as_nanos().max(*free);
        if is_slice(step.kind) {
            *free = start + SLICE + ROUNDING;
        }
        event(step, start, flows.get(place).copied())
    });
    tracks(view, names).into_iter().chain(steps)
}

/// The names of the tracks.
fn tracks(view: &TraceSelection<'_>, names: &Names) -> Vec<Value> {
    let names: BTreeMap<u64, String> = view
        .shown()
        .map(|step| (track(step), step.node.map_or("world".to_owned(), |node| names.of_node(node))))
        .collect();
    let name = |(tid, name)| json!({ "ph": "M", "name": "thread_name", "pid": 1, "tid": tid, "args": { "name": name } });
    names.into_iter().map(name).collect()
}

/// The sends and deliveries that an arrow connects, by place, each with the place of the send. All copies
/// of a message come from one send.
fn flows(view: &TraceSelection<'_>) -> BTreeMap<usize, usize> {
    let ends = view.messages.iter().filter_map(|message| Some([message.send?, message.end?]));
    let is_drawn = |place: &usize| view.shows(Some(*place)) && is_slice(view.steps[*place].kind);
    let drawn = ends.filter(|ends| ends.iter().all(is_drawn));
    drawn.flat_map(|[send, end]| [(send, send), (end, send)]).collect()
}

fn event(step: &Step, start: u64, flow: Option<usize>) -> Value {
    let kind = step.kind.word();
    let mut event = json!({
        "name": step.words(),
        "cat": kind,
        "pid": 1,
        "tid": track(step),
        "ts": micros(start),
        "args": { "event": step.event, "cause": step.cause },
    });
    if is_slice(step.kind) {
        event["ph"] = json!("X");
        event["dur"] = json!(micros(SLICE));
    } else {
        event["ph"] = json!("i");
        event["s"] = json!("t");
    }
    if let Some(send) = flow {
        event["bind_id"] = json!(format!("{send:#x}"));
        event[if step.kind == StepKind::Send { "flow_out" } else { "flow_in" }] = json!(true);
    }
    event
}

const fn is_slice(kind: StepKind) -> bool {
    matches!(kind, StepKind::Send | StepKind::Deliver)
}

/// The track of a step; 0 is that of what happens at no node.
fn track(step: &Step) -> u64 {
    step.node.map_or(0, |node| u64::from(node.0) + 1)
}

fn micros(nanos: u64) -> f64 {
    nanos as f64 / 1_000.0
}
