//! An answer as a response of OpenAI.

use serde_json::{Value as Json, json};

use super::{Events, Reply, SIGNATURE};
use crate::job::api::{items, text};
use crate::job::said::End;

fn status(reply: &Reply<'_>) -> &'static str {
    if reply.choices[0].end == End::Truncated { "incomplete" } else { "completed" }
}

fn output(reply: &Reply<'_>) -> Vec<Json> {
    let (said, mut all) = (&reply.choices[0], Vec::new());
    if said.thinks {
        all.push(json!({ "type": "reasoning", "id": reply.id("rs_"), "summary": [], "encrypted_content": SIGNATURE }));
    }
    if let Some(text) = &said.text {
        let part = match said.end {
            End::Refusal => json!({ "type": "refusal", "refusal": text }),
            _ => json!({ "type": "output_text", "text": text, "annotations": [] }),
        };
        all.push(json!({
            "type": "message",
            "id": reply.id("msg_"),
            "role": "assistant",
            "content": [part],
            "status": status(reply),
        }));
    }
    for (place, call) in said.calls.iter().enumerate() {
        all.push(json!({
            "type": "function_call",
            "id": reply.id_of_call("fc_", place),
            "call_id": reply.id_of_call("call_", place),
            "name": call.tool,
            "arguments": call.arguments,
            "status": status(reply),
        }));
    }
    all
}

/// A response that has no output yet.
fn begun(reply: &Reply<'_>) -> Json {
    json!({
        "id": reply.id("resp_"),
        "object": "response",
        "created_at": reply.created,
        "model": reply.question.model,
        "status": "in_progress",
        "error": null,
        "incomplete_details": null,
        "output": [],
        "parallel_tool_calls": true,
        "tool_choice": "auto",
        "tools": [],
        "usage": null,
    })
}

pub(super) fn whole(reply: &Reply<'_>) -> Json {
    let (mut response, input) = (begun(reply), reply.question.input_tokens);
    (response["status"], response["output"]) = (json!(status(reply)), output(reply).into());
    if reply.choices[0].end == End::Truncated {
        response["incomplete_details"] = json!({ "reason": "max_output_tokens" });
    }
    response["usage"] = json!({
        "input_tokens": input,
        "input_tokens_details": { "cached_tokens": 0, "cache_write_tokens": 0 },
        "output_tokens": reply.output_tokens(),
        "output_tokens_details": { "reasoning_tokens": 0 },
        "total_tokens": input + reply.output_tokens(),
    });
    response
}

fn event(kind: &str, mut fields: Json) -> Json {
    fields["type"] = json!(format!("response.{kind}"));
    fields
}

pub(super) fn events(reply: &Reply<'_>) -> Events {
    let (whole, mut events) = (whole(reply), Events::default());
    for kind in ["created", "in_progress"] {
        events.add(event(kind, json!({ "response": begun(reply) })));
    }
    for (index, item) in items(&whole["output"]).iter().enumerate() {
        let mut empty = item.clone();
        for (field, value) in
            [("status", json!("in_progress")), ("arguments", json!("")), ("content", json!([]))]
        {
            if let Some(own) = empty.get_mut(field) {
                *own = value;
            }
        }
        events.add(event("output_item.added", json!({ "output_index": index, "item": empty })));
        add_contents(&mut events, index, item);
        events.add(event("output_item.done", json!({ "output_index": index, "item": item })));
    }
    events.add(event(status(reply), json!({ "response": whole })));
    events
}

/// The events between the beginning and the end of an item.
fn add_contents(events: &mut Events, index: usize, item: &Json) {
    let of_item = |kind: &str, mut fields: Json| {
        (fields["item_id"], fields["output_index"]) = (item["id"].clone(), json!(index));
        event(kind, fields)
    };
    if let Some(arguments) = item["arguments"].as_str() {
        events.add_pieces(arguments, |piece| {
            of_item("function_call_arguments.delta", json!({ "delta": piece }))
        });
        events.add(of_item(
            "function_call_arguments.done",
            json!({ "name": item["name"], "arguments": arguments }),
        ));
    }

    let of_part = |kind: &str, mut fields: Json| {
        fields["content_index"] = json!(0);
        of_item(kind, fields)
    };
    for part in items(&item["content"]) {
        let (kind, mut empty) = (text(&part["type"]), part.clone());
        let key = if kind == "refusal" { "refusal" } else { "text" };
        empty[key] = json!("");

        events.add(of_part("content_part.added", json!({ "part": empty })));
        let delta = |piece: String| {
            of_part(&format!("{kind}.delta"), json!({ "delta": piece, "logprobs": [] }))
        };
        events.add_pieces(text(&part[key]), delta);
        events.add(of_part(&format!("{kind}.done"), json!({ key: part[key], "logprobs": [] })));
        events.add(of_part("content_part.done", json!({ "part": part })));
    }
}

/// The events of an error within a stream. The SDKs' types have its fields at the top, but their code looks for them in `error`.
pub(super) fn failure(reply: &Reply<'_>) -> [Json; 2] {
    let error = json!({ "type": "server_error", "code": "server_error", "message": "overloaded", "param": null });
    let (mut first, mut failed) = (error.clone(), begun(reply));
    (first["type"], first["error"]) = (json!("error"), error.clone());
    (failed["status"], failed["error"]) = (json!("failed"), error);
    [first, event("failed", json!({ "response": failed }))]
}
