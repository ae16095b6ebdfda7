//! Reads a request for a model, in any of the three APIs.

use serde_json::{Value as Json, json};

/// Without a tokenizer, so many bytes count as a token.
pub(super) const BYTES_OF_TOKEN: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Api {
    /// OpenAI's chat completions.
    Chat,
    /// OpenAI's responses.
    Responses,
    /// Anthropic's messages.
    Messages,
}

impl Api {
    pub(super) const PATHS: [(&str, Self); 3] = [
        ("/v1/chat/completions", Self::Chat),
        ("/v1/responses", Self::Responses),
        ("/v1/messages", Self::Messages),
    ];
}

#[derive(Debug)]
pub(super) struct Question {
    pub(super) api: Api,
    pub(super) model: String,
    pub(super) is_streamed: bool,
    /// Whether a stream of chat completions ends with the usage.
    pub(super) wants_usage: bool,
    pub(super) input_tokens: u64,
    pub(super) most_tokens: Option<u64>,
    /// The text of the last message.
    pub(super) last: String,
    /// Whether that is the result of a tool.
    pub(super) follows_tool: bool,
    /// The tools that the model may call, each with the schema of its arguments.
    pub(super) tools: Vec<(String, Json)>,
    pub(super) must_call: bool,
    /// The schema of the answer, if that has to be JSON.
    pub(super) schema: Option<Json>,
}

impl Question {
    /// The error says what a provider would find wrong.
    pub(super) fn read(api: Api, bytes: &[u8]) -> Result<Self, String> {
        let body: Json = serde_json::from_slice(bytes)
            .map_err(|error| format!("the body is no JSON: {error}"))?;
        let model = body["model"].as_str().ok_or("`model` is missing")?;
        let limits = ["max_tokens", "max_completion_tokens", "max_output_tokens"];
        let most_tokens = limits.iter().find_map(|key| body[key].as_u64());
        if api == Api::Messages && most_tokens.is_none() {
            return Err("`max_tokens` is missing".to_owned());
        }
        if body["n"].as_u64().is_some_and(|choices| choices != 1) {
            return Err("the simulated provider gives one choice, so `n` must be 1".to_owned());
        }

        let key = if api == Api::Responses { "input" } else { "messages" };
        let last = match &body[key] {
            Json::Array(all) => all.last(),
            text @ Json::String(_) if api == Api::Responses => Some(text),
            _ => None,
        };
        let last = last.ok_or_else(|| format!("`{key}` has no message"))?;
        let blocks = last["content"].as_array().map_or(&[][..], Vec::as_slice);
        let follows_tool = last["role"] == "tool"
            || last["type"] == "function_call_output"
            || blocks.iter().any(|block| block["type"] == "tool_result");

        let (tools, must_call) = tools(&body);
        Ok(Self {
            api,
            model: model.to_owned(),
            is_streamed: body["stream"] == true,
            wants_usage: body["stream_options"]["include_usage"] == true,
            input_tokens: bytes.len().div_ceil(BYTES_OF_TOKEN) as u64,
            most_tokens,
            last: text_of(last),
            follows_tool,
            tools,
            must_call,
            schema: schema(&body),
        })
    }
}

/// The text of a message, or of its blocks.
fn text_of(message: &Json) -> String {
    match message {
        Json::String(text) => text.clone(),
        Json::Array(blocks) => Vec::from_iter(blocks.iter().map(text_of)).join("\n"),
        _ => {
            let inner = ["text", "content", "output"].iter().find_map(|key| message.get(key));
            inner.map(text_of).unwrap_or_default()
        }
    }
}

/// Those that `tool_choice` allows, and whether it demands one.
fn tools(body: &Json) -> (Vec<(String, Json)>, bool) {
    let choice = &body["tool_choice"];
    let mode = choice.as_str().or_else(|| choice["type"].as_str()).unwrap_or("auto");
    let chosen = choice.get("function").unwrap_or(choice)["name"].as_str();

    let mut all = Vec::new();
    for tool in body["tools"].as_array().into_iter().flatten().filter(|_| mode != "none") {
        let tool = tool.get("function").unwrap_or(tool);
        // A tool without a schema runs at the provider.
        let schema = tool.get("parameters").or_else(|| tool.get("input_schema"));
        if let (Some(name), Some(schema)) = (tool["name"].as_str(), schema)
            && chosen.is_none_or(|chosen| chosen == name)
        {
            all.push((name.to_owned(), schema.clone()));
        }
    }
    (all, chosen.is_some() || ["required", "any"].contains(&mode))
}

fn schema(body: &Json) -> Option<Json> {
    let places = ["/response_format", "/text/format", "/output_config/format", "/output_format"];
    let format = places.iter().find_map(|place| body.pointer(place))?;
    match format["type"].as_str()? {
        "json_object" => Some(json!({})),
        _ => format.get("json_schema").unwrap_or(format).get("schema").cloned(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::{Api, Question};

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn each_api_gives_the_same_last_message(text: String, is_of_tool: bool) {
            let last = |of_tool, of_user| if is_of_tool { of_tool } else { json!({ "role": "user", "content": of_user }) };
            for (api, key, message) in [
                (Api::Chat, "messages", last(json!({ "role": "tool", "content": text }), json!(text))),
                (Api::Responses, "input", last(json!({ "type": "function_call_output", "output": text }), json!([{ "text": text }]))),
                (Api::Messages, "messages", last(json!({ "content": [{ "type": "tool_result", "content": text }] }), json!([{ "text": text }]))),
            ] {
                let body = json!({ "model": "m", "max_tokens": 9, key: [{ "content": "first" }, message] }).to_string();
                let question = Question::read(api, body.as_bytes()).unwrap();
                prop_assert_eq!((&question.last, question.follows_tool), (&text, is_of_tool));
                prop_assert!(Question::read(api, &body.as_bytes()[1..]).is_err());
            }
        }
    }
}
