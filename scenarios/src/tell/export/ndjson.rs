//! A trace as JSON, an object per step.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use sim_core::detail::Detail;
use sim_core::trace::{Step, StepKind};

use super::fields::fields;

/// A step as an object; `at_ms` is in milliseconds of virtual time. Where it is about a message,
/// `from` and `to` are its ends, and `sent` is the event in which it was sent. `fields` has what the text in
/// `what` consists of.
pub(crate) fn object(step: &Step) -> Json {
    let mut object = without_fields(step);
    if let Some(fields) = fields_of(step) {
        object["fields"] = fields;
    }
    object
}

fn fields_of(step: &Step) -> Option<Json> {
    let fields = match &step.detail {
        Detail::Request(_, value) | Detail::Indication(_, value) => fields(&value.text),
        _ => fields(&step.text()),
    };
    (!fields.is_string()).then_some(fields)
}

fn without_fields(step: &Step) -> Json {
    let mut object = json!({
        "at_ms": step.at.as_millis_f64(),
        "event": step.event,
        "cause": step.cause,
        "node": step.node,
        "kind": step.kind.word(),
        "what": step.text(),
    });
    if let Some(ends) = step.ends {
        object["from"] = json!(ends.from);
        object["to"] = json!(ends.to);
        object["sent"] = json!(ends.sent);
    }
    object
}

/// The bytes of fields that [`Lines`] remembers.
const REMEMBERED: usize = 16 << 20;

/// Writes the objects of steps as lines. A message is taken apart once, however often it is sent and delivered.
#[derive(Default)]
pub(crate) struct Lines {
    /// By the digest of a message.
    fields: BTreeMap<u64, String>,
    bytes: usize,
}

impl Lines {
    pub(crate) fn line(&mut self, step: &Step) -> String {
        let write = |value: &Json| serde_json::to_string(value).unwrap_or_default();
        if step.value == 0 || !matches!(step.kind, StepKind::Send | StepKind::Deliver) {
            return write(&object(step));
        }
        if self.bytes > REMEMBERED {
            *self = Self::default();
        }
        let fields = self.fields.entry(step.value).or_insert_with(|| {
            let text =
                fields_of(step).map(|it| format!(",\"fields\":{}", write(&it))).unwrap_or_default();
            self.bytes += size_of::<(u64, String)>() + text.len();
            text
        });
        // Keys are in alphabetical order, and those before `fields` have numbers.
        let mut line = write(&without_fields(step));
        let after_event = line.match_indices(',').nth(2).map_or(0, |(at, _)| at);
        line.insert_str(after_event, fields);
        line
    }
}

/// A line per step that is shown.
#[cfg(test)]
pub(crate) fn ndjson(view: &super::TraceSelection<'_>) -> String {
    let mut lines = Lines::default();
    view.shown().map(|step| lines.line(step) + "\n").collect()
}
