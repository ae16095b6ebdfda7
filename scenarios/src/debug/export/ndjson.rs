//! A trace as JSON, an object per step.

use serde_json::json;
use sim_core::trace::{Step, StepKind};

use super::TraceSelection;
use super::fields::fields;

/// A step as an object; `at_ms` is in milliseconds of virtual time. Where it is about a message,
/// `from` and `to` are its ends, and `sent` is the event in which it was sent. `fields` has what the text in
/// `what` consists of.
pub fn object(step: &Step) -> serde_json::Value {
    let mut object = json!({
        "at_ms": step.at.as_millis_f64(),
        "event": step.event,
        "cause": step.cause,
        "node": step.node,
        "kind": step.kind.word(),
        "what": step.what,
    });
    // What a client asks begins with the name of its operation.
    let fields = match step.kind {
        StepKind::Request | StepKind::Indicate => {
            fields(step.what.split_once(' ').map_or("", |(_, words)| words))
        }
        _ => fields(&step.what),
    };
    if !fields.is_string() {
        object["fields"] = fields;
    }
    if let Some(ends) = step.ends {
        object["from"] = json!(ends.from);
        object["to"] = json!(ends.to);
        object["sent"] = json!(ends.sent);
    }
    object
}

/// A line per step that is shown.
pub fn ndjson(view: &TraceSelection<'_>) -> String {
    view.shown().map(|step| format!("{}\n", object(step))).collect()
}
