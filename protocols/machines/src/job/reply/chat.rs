//! An answer as a chat completion of OpenAI.

use serde_json::{Value as Json, json};

use super::{Events, Reply};
use crate::job::said::{End, Said};

/// The field that has its text.
fn field(said: &Said) -> &'static str {
    if said.end == End::Refusal { "refusal" } else { "content" }
}

fn reason(said: &Said) -> &'static str {
    match said.end {
        End::Truncated => "length",
        _ if said.calls.is_empty() => "stop",
        _ => "tool_calls",
    }
}

fn call(reply: &Reply<'_>, place: usize, tool: &str, arguments: &str) -> Json {
    let function = json!({ "name": tool, "arguments": arguments });
    json!({ "id": reply.id_of_call("call_", place), "type": "function", "function": function })
}

fn envelope(reply: &Reply<'_>, object: &str, choices: &[Json]) -> Json {
    json!({
        "id": reply.id("chatcmpl-"),
        "object": object,
        "created": reply.created,
        "model": reply.question.model,
        "choices": choices,
    })
}

fn usage(reply: &Reply<'_>) -> Json {
    let (input, output) = (reply.question.input_tokens, reply.output_tokens());
    json!({ "prompt_tokens": input, "completion_tokens": output, "total_tokens": input + output })
}

pub(super) fn whole(reply: &Reply<'_>) -> Json {
    let mut choices = Vec::new();
    for (index, said) in reply.choices.iter().enumerate() {
        let mut message = json!({ "role": "assistant", "content": null, "refusal": null });
        message[field(said)] = json!(said.text);
        if !said.calls.is_empty() {
            let calls = said.calls.iter().enumerate();
            message["tool_calls"] =
                calls.map(|(place, it)| call(reply, place, &it.tool, &it.arguments)).collect();
        }
        choices.push(json!({ "index": index, "message": message, "logprobs": null, "finish_reason": reason(said) }));
    }

    let mut completion = envelope(reply, "chat.completion", &choices);
    completion["usage"] = usage(reply);
    completion
}

pub(super) fn events(reply: &Reply<'_>) -> Events {
    const CHUNK: &str = "chat.completion.chunk";
    let chunk = |index: usize, delta: Json, reason: Option<&str>| {
        envelope(
            reply,
            CHUNK,
            &[json!({ "index": index, "delta": delta, "finish_reason": reason })],
        )
    };

    let mut events = Events::default();
    for (index, said) in reply.choices.iter().enumerate() {
        let (key, empty) = (field(said), said.text.as_ref().map(|_| ""));
        events.add(chunk(index, json!({ "role": "assistant", key: empty }), None));
        if let Some(text) = &said.text {
            events.add_pieces(text, |piece| chunk(index, json!({ key: piece }), None));
        }

        for (place, own) in said.calls.iter().enumerate() {
            let of_call = |mut part: Json| {
                part["index"] = json!(place);
                chunk(index, json!({ "tool_calls": [part] }), None)
            };
            events.add(of_call(call(reply, place, &own.tool, "")));
            events.add_pieces(&own.arguments, |piece| {
                of_call(json!({ "function": { "arguments": piece } }))
            });
        }
    }
    for (index, said) in reply.choices.iter().enumerate() {
        events.add(chunk(index, json!({}), Some(reason(said))));
    }

    if reply.question.wants_usage {
        let mut last = envelope(reply, CHUNK, &[]);
        last["usage"] = usage(reply);
        events.add(last);
    }
    events
}
