//! An answer as a message of Anthropic.

use serde_json::{Value as Json, json};

use super::{Events, Reply, SIGNATURE, THOUGHT};
use crate::job::api::text;
use crate::job::said::End;

/// Each block, with the text that a stream brings in pieces.
fn blocks<'a>(reply: &Reply<'a>) -> Vec<(Json, &'a str)> {
    let (said, mut all) = (&reply.choices[0], Vec::new());
    if said.thinks {
        all.push((
            json!({ "type": "thinking", "thinking": THOUGHT, "signature": SIGNATURE }),
            THOUGHT,
        ));
    }
    // Here only the reason of its end shows a refusal.
    if let Some(text) = said.text.as_deref().filter(|it| !it.is_empty() && said.end != End::Refusal)
    {
        all.push((json!({ "type": "text", "text": text }), text));
    }
    for (place, call) in said.calls.iter().enumerate() {
        // This API parses the arguments itself, so broken ones are missing.
        let input: Json = serde_json::from_str(&call.arguments).unwrap_or(json!({}));
        let id = reply.id_of_call("toolu_", place);
        all.push((
            json!({ "type": "tool_use", "id": id, "name": call.tool, "input": input }),
            call.arguments.as_str(),
        ));
    }
    all
}

pub(super) fn whole(reply: &Reply<'_>) -> Json {
    let said = &reply.choices[0];
    let (reason, stop) = match &said.end {
        End::Stop(stop) => ("stop_sequence", Some(stop)),
        End::Truncated => ("max_tokens", None),
        End::Refusal => ("refusal", None),
        End::Done if said.calls.is_empty() => ("end_turn", None),
        End::Done => ("tool_use", None),
    };
    json!({
        "id": reply.id("msg_"),
        "type": "message",
        "role": "assistant",
        "model": reply.question.model,
        "content": Vec::from_iter(blocks(reply).into_iter().map(|(block, _)| block)),
        "stop_reason": reason,
        "stop_sequence": stop,
        "usage": { "input_tokens": reply.question.input_tokens, "output_tokens": reply.output_tokens() },
    })
}

pub(super) fn events(reply: &Reply<'_>) -> Events {
    let (mut begun, mut events) = (whole(reply), Events::default());
    let end = json!({ "stop_reason": begun["stop_reason"].take(), "stop_sequence": begun["stop_sequence"].take() });
    (begun["content"], begun["usage"]["output_tokens"]) = (json!([]), json!(0));
    events.add(json!({ "type": "message_start", "message": begun }));

    for (index, (mut block, streamed)) in blocks(reply).into_iter().enumerate() {
        let (kind, key) = match text(&block["type"]) {
            "tool_use" => ("input_json_delta", "partial_json"),
            "thinking" => ("thinking_delta", "thinking"),
            _ => ("text_delta", "text"),
        };
        for (field, empty) in [("input", json!({})), (key, json!("")), ("signature", json!(""))] {
            if let Some(value) = block.get_mut(field) {
                *value = empty;
            }
        }

        let of_delta =
            |delta: Json| json!({ "type": "content_block_delta", "index": index, "delta": delta });
        events
            .add(json!({ "type": "content_block_start", "index": index, "content_block": block }));
        events.add_pieces(streamed, |piece| of_delta(json!({ "type": kind, key: piece })));
        if key == "thinking" {
            events.add(of_delta(json!({ "type": "signature_delta", "signature": SIGNATURE })));
        }
        events.add(json!({ "type": "content_block_stop", "index": index }));
    }

    let usage = json!({ "output_tokens": reply.output_tokens() });
    events.add(json!({ "type": "message_delta", "delta": end, "usage": usage }));
    events.add(json!({ "type": "message_stop" }));
    events
}
