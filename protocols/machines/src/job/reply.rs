//! Writes an answer or an error in the form of each API: whole, or as server-sent events.
//!
//! The fields are those that the types of the providers' SDKs require.

use serde_json::{Value as Json, json};

use super::question::{Api, BYTES_OF_TOKEN, Question};

/// A streamed text comes in at most so many pieces.
const PIECES: usize = 8;

/// What a model says.
#[derive(Clone, Debug)]
pub(super) struct Said {
    /// The tool that it calls. `text` is then the arguments.
    pub(super) call: Option<String>,
    pub(super) text: String,
    pub(super) is_truncated: bool,
}

impl Said {
    pub(super) const fn tokens(&self) -> u64 {
        self.text.len().div_ceil(BYTES_OF_TOKEN) as u64
    }

    fn pieces(&self) -> Vec<String> {
        let letters = Vec::from_iter(self.text.chars());
        letters.chunks(letters.len().div_ceil(PIECES).max(1)).map(String::from_iter).collect()
    }
}

pub(super) struct Reply<'a> {
    pub(super) question: &'a Question,
    pub(super) said: &'a Said,
    /// That of the request.
    pub(super) number: u32,
    /// Seconds since 1970.
    pub(super) created: u64,
}

impl Reply<'_> {
    pub(super) fn whole(&self) -> Json {
        match self.question.api {
            Api::Chat => self.completion(),
            Api::Responses => self.response(),
            Api::Messages => self.message(),
        }
    }

    /// The text of each event.
    pub(super) fn events(&self) -> Vec<String> {
        let named = |event: &Json| {
            format!("event: {}\ndata: {event}\n\n", event["type"].as_str().unwrap_or_default())
        };
        match self.question.api {
            Api::Chat => {
                let data = self.chunks().into_iter().map(|chunk| chunk.to_string());
                data.chain(["[DONE]".to_owned()]).map(|it| format!("data: {it}\n\n")).collect()
            }
            Api::Responses => self.events_of_response().iter().map(named).collect(),
            Api::Messages => self.events_of_message().iter().map(named).collect(),
        }
    }

    fn id(&self, prefix: &str) -> String {
        format!("{prefix}{:08}", self.number)
    }

    /// One of the words for a whole text, for a call, and for a truncated answer.
    const fn reason(&self, [of_text, of_call, of_truncated]: [&'static str; 3]) -> &'static str {
        match self.said {
            Said { is_truncated: true, .. } => of_truncated,
            Said { call: Some(_), .. } => of_call,
            _ => of_text,
        }
    }

    fn completion(&self) -> Json {
        let (Said { call, text, .. }, input) = (self.said, self.question.input_tokens);
        let message = match call {
            Some(name) => json!({
                "role": "assistant",
                "content": null,
                "tool_calls": [{
                    "id": self.id("call_"),
                    "type": "function",
                    "function": { "name": name, "arguments": text },
                }],
            }),
            None => json!({ "role": "assistant", "content": text }),
        };
        json!({
            "id": self.id("chatcmpl-"),
            "object": "chat.completion",
            "created": self.created,
            "model": self.question.model,
            "choices": [{
                "index": 0,
                "message": message,
                "finish_reason": self.reason(["stop", "tool_calls", "length"]),
            }],
            "usage": {
                "prompt_tokens": input,
                "completion_tokens": self.said.tokens(),
                "total_tokens": input + self.said.tokens(),
            },
        })
    }

    fn chunks(&self) -> Vec<Json> {
        let mut whole = self.completion();
        let (mut choice, usage) = (whole["choices"][0].take(), whole["usage"].take());
        whole["object"] = json!("chat.completion.chunk");
        let with = |choices: Json| {
            let mut chunk = whole.clone();
            chunk["choices"] = choices;
            chunk
        };
        let of_delta = |delta: Json, reason: Json| {
            with(json!([{ "index": 0, "delta": delta, "finish_reason": reason }]))
        };

        let mut first = choice["message"].take();
        match first["tool_calls"].get_mut(0) {
            Some(call) => (call["index"], call["function"]["arguments"]) = (json!(0), json!("")),
            None => first = json!({ "role": "assistant", "content": "" }),
        }
        let mut chunks = vec![of_delta(first, Json::Null)];
        for piece in self.said.pieces() {
            let delta = match self.said.call {
                Some(_) => {
                    json!({ "tool_calls": [{ "index": 0, "function": { "arguments": piece } }] })
                }
                None => json!({ "content": piece }),
            };
            chunks.push(of_delta(delta, Json::Null));
        }
        chunks.push(of_delta(json!({}), choice["finish_reason"].take()));

        if self.question.wants_usage {
            let mut last = with(json!([]));
            last["usage"] = usage;
            chunks.push(last);
        }
        chunks
    }

    fn response(&self) -> Json {
        let (Said { call, text, is_truncated }, input) = (self.said, self.question.input_tokens);
        let status = self.reason(["completed", "completed", "incomplete"]);
        let item = match call {
            Some(name) => json!({
                "type": "function_call",
                "id": self.id("fc_"),
                "call_id": self.id("call_"),
                "name": name,
                "arguments": text,
                "status": status,
            }),
            None => json!({
                "type": "message",
                "id": self.id("msg_"),
                "role": "assistant",
                "content": [{ "type": "output_text", "text": text, "annotations": [] }],
                "status": status,
            }),
        };
        json!({
            "id": self.id("resp_"),
            "object": "response",
            "created_at": self.created,
            "model": self.question.model,
            "status": status,
            "incomplete_details": is_truncated.then(|| json!({ "reason": "max_output_tokens" })),
            "output": [item],
            "parallel_tool_calls": true,
            "tool_choice": "auto",
            "tools": [],
            "usage": {
                "input_tokens": input,
                "input_tokens_details": { "cached_tokens": 0, "cache_write_tokens": 0 },
                "output_tokens": self.said.tokens(),
                "output_tokens_details": { "reasoning_tokens": 0 },
                "total_tokens": input + self.said.tokens(),
            },
        })
    }

    fn events_of_response(&self) -> Vec<Json> {
        let (whole, mut begun) = (self.response(), self.response());
        (begun["status"], begun["output"]) = (json!("in_progress"), json!([]));
        (begun["usage"], begun["incomplete_details"]) = (Json::Null, Json::Null);
        let (item, mut empty) = (&whole["output"][0], whole["output"][0].clone());
        empty["status"] = json!("in_progress");

        let mut inner = Vec::new();
        if let Some(name) = &self.said.call {
            empty["arguments"] = json!("");
            for piece in self.said.pieces() {
                inner.push(("function_call_arguments.delta", json!({ "delta": piece })));
            }
            let done = json!({ "name": name, "arguments": self.said.text });
            inner.push(("function_call_arguments.done", done));
        } else {
            empty["content"] = json!([]);
            let part = json!({ "type": "output_text", "text": "", "annotations": [] });
            inner.push(("content_part.added", json!({ "part": part })));
            for piece in self.said.pieces() {
                inner.push(("output_text.delta", json!({ "delta": piece, "logprobs": [] })));
            }
            inner.push(("output_text.done", json!({ "text": self.said.text, "logprobs": [] })));
            inner.push(("content_part.done", json!({ "part": item["content"][0] })));
            inner.iter_mut().for_each(|(_, fields)| fields["content_index"] = json!(0));
        }
        for (_, fields) in &mut inner {
            (fields["item_id"], fields["output_index"]) = (item["id"].clone(), json!(0));
        }

        let mut all = vec![
            ("created", json!({ "response": begun })),
            ("output_item.added", json!({ "output_index": 0, "item": empty })),
        ];
        all.extend(inner);
        all.push(("output_item.done", json!({ "output_index": 0, "item": item })));
        all.push((
            self.reason(["completed", "completed", "incomplete"]),
            json!({ "response": whole }),
        ));

        let mut events = Vec::new();
        for (kind, mut event) in all {
            event["type"] = json!(format!("response.{kind}"));
            event["sequence_number"] = json!(events.len());
            events.push(event);
        }
        events
    }

    fn message(&self) -> Json {
        let block = match &self.said.call {
            // This API parses the arguments itself, so broken ones are missing.
            Some(name) => {
                let input = serde_json::from_str(&self.said.text).unwrap_or(json!({}));
                json!({ "type": "tool_use", "id": self.id("toolu_"), "name": name, "input": input })
            }
            None => json!({ "type": "text", "text": self.said.text }),
        };
        json!({
            "id": self.id("msg_"),
            "type": "message",
            "role": "assistant",
            "model": self.question.model,
            "content": [block],
            "stop_reason": self.reason(["end_turn", "tool_use", "max_tokens"]),
            "stop_sequence": null,
            "usage": { "input_tokens": self.question.input_tokens, "output_tokens": self.said.tokens() },
        })
    }

    fn events_of_message(&self) -> Vec<Json> {
        let mut begun = self.message();
        let (mut block, reason) = (begun["content"][0].take(), begun["stop_reason"].take());
        (begun["content"], begun["usage"]["output_tokens"]) = (json!([]), json!(0));
        let (kind, key) = if self.said.call.is_some() {
            block["input"] = json!({});
            ("input_json_delta", "partial_json")
        } else {
            block["text"] = json!("");
            ("text_delta", "text")
        };

        let mut events = vec![
            json!({ "type": "message_start", "message": begun }),
            json!({ "type": "content_block_start", "index": 0, "content_block": block }),
        ];
        for piece in self.said.pieces() {
            let delta = json!({ "type": kind, key: piece });
            events.push(json!({ "type": "content_block_delta", "index": 0, "delta": delta }));
        }
        events.extend([
            json!({ "type": "content_block_stop", "index": 0 }),
            json!({
                "type": "message_delta",
                "delta": { "stop_reason": reason, "stop_sequence": null },
                "usage": { "output_tokens": self.said.tokens() },
            }),
            json!({ "type": "message_stop" }),
        ]);
        events
    }
}

/// The body of an error with this status.
pub(super) fn error(api: Api, status: u16, message: &str) -> Json {
    let (of_anthropic, of_openai, code) = match status {
        400 => ("invalid_request_error", "invalid_request_error", None),
        429 => ("rate_limit_error", "requests", Some("rate_limit_exceeded")),
        529 => ("overloaded_error", "server_error", None),
        _ => ("api_error", "server_error", None),
    };
    match api {
        Api::Messages => {
            json!({ "type": "error", "error": { "type": of_anthropic, "message": message } })
        }
        Api::Chat | Api::Responses => {
            json!({ "error": { "message": message, "type": of_openai, "param": null, "code": code } })
        }
    }
}
