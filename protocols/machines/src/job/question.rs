//! Reads a request for a model, in any of the three APIs, and refuses settings as those do.

use serde_json::{Value as Json, json};

use super::api::{Api, Rejection, invalid, items, not_simulated, text};
use super::quote;

/// Without a tokenizer, so many bytes count as a token.
pub(super) const BYTES_OF_TOKEN: usize = 4;

/// An image or a file counts as so many bytes, whatever its size. Providers scale images down.
const BYTES_OF_ATTACHMENT: usize = 1_600 * BYTES_OF_TOKEN;

#[derive(Debug)]
pub(super) struct Question {
    pub(super) api: Api,
    pub(super) model: String,
    pub(super) is_streamed: bool,
    /// Whether a stream of chat completions ends with the usage.
    pub(super) wants_usage: bool,
    /// Whether a later request may continue it.
    pub(super) is_stored: bool,
    /// Whether the provider drops old messages that do not fit.
    pub(super) may_be_shortened: bool,
    pub(super) input_tokens: u64,
    pub(super) most_tokens: Option<u64>,
    /// The number of answers.
    pub(super) choices: u64,
    /// An answer ends before the first of these.
    pub(super) stops: Vec<String>,
    /// Whether the answer begins with thinking. `None` leaves that to the model.
    pub(super) thinks: Option<bool>,
    /// The text of the last message.
    pub(super) last: String,
    /// Whether that is the result of a tool.
    pub(super) follows_tool: bool,
    /// The tools that the model may call.
    pub(super) tools: Vec<(String, Form)>,
    pub(super) must_call: bool,
    pub(super) allows_several_calls: bool,
    /// That of the answer, if it has to be JSON.
    pub(super) form: Option<Form>,
}

/// What the arguments of a call, or an answer, should look like.
#[derive(Debug)]
pub(super) struct Form {
    pub(super) schema: Json,
    /// Whether the provider guarantees that.
    pub(super) is_strict: bool,
}

impl Question {
    /// `size` is the number of the body's bytes.
    pub(super) fn read(api: Api, body: &Json, size: usize) -> Result<Self, Rejection> {
        let Some(model) = body["model"].as_str() else { return invalid("`model` is missing") };
        check_ranges(api, body)?;
        check_combinations(api, body)?;

        let conversation = &body[if api == Api::Responses { "input" } else { "messages" }];
        let last = items(conversation).last().unwrap_or(conversation);
        let follows_tool = last["role"] == "tool"
            || last["type"] == "function_call_output"
            || items(&last["content"]).iter().any(|block| block["type"] == "tool_result");

        let stop = &body[if api == Api::Messages { "stop_sequences" } else { "stop" }];
        let stops = items(stop).iter().chain([stop]).filter_map(Json::as_str);
        let limits = ["max_tokens", "max_completion_tokens", "max_output_tokens"];
        let choice = Choice::read(body);
        let thinks = match (body["thinking"]["type"].as_str(), body["reasoning"]["effort"].as_str())
        {
            _ if api == Api::Chat || api == Api::Messages && choice.must_call => Some(false),
            (Some("enabled"), _) => Some(true),
            (Some("disabled"), _) | (_, Some("none")) => Some(false),
            (_, Some(_)) => Some(true),
            _ => None,
        };
        if choice.must_call && body["thinking"]["type"] == "enabled" {
            return invalid("`tool_choice` cannot demand a call while `thinking` is enabled");
        }

        Ok(Self {
            api,
            model: model.to_owned(),
            is_streamed: body["stream"] == true,
            wants_usage: body["stream_options"]["include_usage"] == true,
            is_stored: api == Api::Responses && body["store"] != false,
            may_be_shortened: body["truncation"] == "auto",
            input_tokens: size.saturating_sub(excess(body)).div_ceil(BYTES_OF_TOKEN) as u64,
            most_tokens: limits.iter().find_map(|key| body[key].as_u64()),
            choices: body["n"].as_u64().unwrap_or(1),
            stops: stops.filter(|it| !it.is_empty()).map(str::to_owned).collect(),
            thinks,
            last: text_of(last),
            follows_tool,
            tools: tools(api, body, &choice)?,
            must_call: choice.must_call,
            allows_several_calls: choice.named.is_none()
                && body["parallel_tool_calls"] != false
                && body["tool_choice"]["disable_parallel_tool_use"] != true,
            form: form(api, body)?,
        })
    }
}

fn check_ranges(api: Api, body: &Json) -> Result<(), Rejection> {
    let is_anthropic = api == Api::Messages;
    let most_budget = body["max_tokens"].as_f64().map_or(f64::INFINITY, |most| most - 1.0);
    for (place, least, most) in [
        ("/temperature", 0.0, if is_anthropic { 1.0 } else { 2.0 }),
        ("/top_p", 0.0, 1.0),
        ("/frequency_penalty", -2.0, 2.0),
        ("/presence_penalty", -2.0, 2.0),
        ("/n", 1.0, 128.0),
        ("/max_tokens", if is_anthropic { 0.0 } else { 1.0 }, f64::INFINITY),
        ("/max_completion_tokens", 1.0, f64::INFINITY),
        ("/max_output_tokens", 16.0, f64::INFINITY),
        ("/thinking/budget_tokens", 1_024.0, most_budget),
    ] {
        let Some(value) = body.pointer(place).filter(|it| !it.is_null()) else { continue };
        if !value.as_f64().is_some_and(|number| least <= number && number <= most) {
            let upper = if most.is_finite() { format!(" to {most}") } else { String::new() };
            return invalid(format!(
                "`{}` must be a number from {least}{upper}",
                place[1..].replace('/', ".")
            ));
        }
    }
    Ok(())
}

fn check_combinations(api: Api, body: &Json) -> Result<(), Rejection> {
    let has = |key: &str| !body[key].is_null();
    if items(&body["modalities"]).iter().any(|it| it != "text") {
        return not_simulated("an answer that is no text", "Remove `modalities`");
    }
    if items(&body["include"]).iter().any(|it| text(it).ends_with("logprobs")) {
        return not_simulated("the probabilities of tokens", "Remove them from `include`");
    }
    if api != Api::Chat {
        return Ok(());
    }

    for key in ["tool_choice", "parallel_tool_calls"] {
        if has(key) && !has("tools") {
            return invalid(format!("`{key}` needs `tools`"));
        }
    }
    if has("stream_options") && body["stream"] != true {
        return invalid("`stream_options` needs `stream`");
    }
    if has("max_tokens") && has("max_completion_tokens") {
        return invalid("`max_tokens` and `max_completion_tokens` exclude each other");
    }
    if items(&body["stop"]).len() > 4 {
        return invalid("`stop` has more than 4 texts");
    }
    Ok(())
}

/// The bytes of attachments that do not count as tokens.
fn excess(value: &Json) -> usize {
    let of_attachment = |data: &str| data.len().saturating_sub(BYTES_OF_ATTACHMENT);
    match value {
        Json::String(url) if url.starts_with("data:") => of_attachment(url),
        Json::Object(_) if value["type"] == "base64" => of_attachment(text(&value["data"])),
        Json::Object(fields) => fields.values().map(excess).sum(),
        _ => items(value).iter().map(excess).sum(),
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

/// What `tool_choice` says.
struct Choice<'a> {
    may_call: bool,
    must_call: bool,
    /// The one tool that it demands.
    named: Option<&'a str>,
    /// The tools that it allows, if not all.
    allowed: &'a [Json],
}

impl<'a> Choice<'a> {
    fn read(body: &'a Json) -> Self {
        let written = &body["tool_choice"];
        let choice = written.get("allowed_tools").unwrap_or(written);
        let mode = [choice, &choice["mode"], &choice["type"]].into_iter().find_map(Json::as_str);
        Self {
            may_call: mode != Some("none"),
            must_call: !matches!(mode, None | Some("none" | "auto")),
            named: function(choice)["name"].as_str(),
            allowed: items(&choice["tools"]),
        }
    }

    fn allows(&self, name: &str) -> bool {
        self.may_call
            && self.named.is_none_or(|named| named == name)
            && (self.allowed.is_empty()
                || self.allowed.iter().any(|it| function(it)["name"] == name))
    }
}

/// Chat completions wrap what the other APIs write directly.
fn function(tool: &Json) -> &Json {
    tool.get("function").unwrap_or(tool)
}

/// The functions that the model may call. It never uses the other tools, such as those that run at the provider.
fn tools(api: Api, body: &Json, choice: &Choice<'_>) -> Result<Vec<(String, Form)>, Rejection> {
    let (mut all, mut names, mut has_others) = (Vec::new(), Vec::new(), false);
    for tool in items(&body["tools"]) {
        let is_function = match api {
            Api::Messages => tool["type"].is_null() || tool["type"] == "custom",
            Api::Chat | Api::Responses => tool["type"].is_null() || tool["type"] == "function",
        };
        if !is_function {
            has_others = true;
            continue;
        }
        if api != Api::Messages
            && (tool["type"].is_null() || tool["function"].is_object() != (api == Api::Chat))
        {
            return invalid("a tool is not written in the form of this API");
        }

        let (tool, name) = (function(tool), text(&function(tool)["name"]));
        let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "_-".contains(letter);
        if name.is_empty() || !name.chars().all(is_allowed) {
            return invalid(format!(
                "the name {} of a tool may have only letters, digits, _ and -",
                quote(name)
            ));
        }
        if api == Api::Messages && (names.contains(&name) || !tool["input_schema"].is_object()) {
            return invalid(format!(
                "the tool `{name}` needs a name of its own, and an `input_schema`"
            ));
        }
        names.push(name);

        let schema = &tool[if api == Api::Messages { "input_schema" } else { "parameters" }];
        let form = Form::new(api, schema, tool["strict"] == true)?;
        all.extend(choice.allows(name).then(|| (name.to_owned(), form)));
    }

    if choice.must_call && all.is_empty() && has_others {
        return not_simulated("a call of a tool that is no function", "Offer a function");
    }
    if choice.must_call && all.is_empty() {
        return invalid("`tool_choice` demands a tool that `tools` does not have");
    }
    Ok(all)
}

fn form(api: Api, body: &Json) -> Result<Option<Form>, Rejection> {
    let places = ["/response_format", "/text/format", "/output_config/format", "/output_format"];
    let Some(format) = places.iter().find_map(|place| body.pointer(place)) else { return Ok(None) };
    match text(&format["type"]) {
        "json_object" => {
            let prompt = text_of(&body["messages"]) + &text_of(&body["input"]);
            if !prompt.to_lowercase().contains("json") {
                return invalid("the format `json_object` needs the word JSON in a message");
            }
            Ok(Some(Form { schema: json!({}), is_strict: true }))
        }
        "json_schema" => {
            let format = format.get("json_schema").unwrap_or(format);
            let is_strict = api == Api::Messages || format["strict"] == true;
            Form::new(api, &format["schema"], is_strict).map(Some)
        }
        _ => Ok(None),
    }
}

impl Form {
    fn new(api: Api, schema: &Json, is_strict: bool) -> Result<Self, Rejection> {
        if is_strict {
            check_strict(api, schema)?;
        }
        Ok(Self { schema: schema.clone(), is_strict })
    }
}

/// Each object must be closed. OpenAI also demands that all its properties are required.
fn check_strict(api: Api, schema: &Json) -> Result<(), Rejection> {
    if let Some(properties) = schema["properties"].as_object() {
        if schema["additionalProperties"] != false {
            return invalid("each object of a strict schema needs `additionalProperties: false`");
        }
        let is_optional = |name: &&String| !items(&schema["required"]).iter().any(|it| it == *name);
        if let Some(name) = properties.keys().find(is_optional).filter(|_| api != Api::Messages) {
            return invalid(format!("a strict schema must list {} in `required`", quote(name)));
        }
    }

    let mut inner = Vec::from_iter(items(&schema["anyOf"]).iter().chain(schema.get("items")));
    for key in ["properties", "$defs", "definitions"] {
        inner.extend(schema[key].as_object().into_iter().flat_map(|all| all.values()));
    }
    inner.into_iter().try_for_each(|it| check_strict(api, it))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::{Value as Json, json};

    use super::{Api, Question, Rejection};

    fn read(api: Api, mut body: Json) -> Result<Question, Rejection> {
        body["model"] = json!("m");
        api.fields().check(&body, &["own".to_owned()])?;
        Question::read(api, &body, body.to_string().len())
    }

    #[test]
    fn a_setting_is_accepted_refused_or_named() {
        let open = json!({ "strict": true, "schema": { "properties": { "a": {} }, "additionalProperties": false } });
        for body in [
            json!({ "temperature": 3 }),
            json!({ "modle": "m" }),
            json!({ "tool_choice": "auto" }),
            json!({ "stream_options": {} }),
            json!({ "tools": [{ "type": "function", "function": { "name": "a b" } }] }),
            json!({ "tools": [], "tool_choice": "required" }),
            json!({ "response_format": { "type": "json_object" } }),
            json!({ "response_format": { "type": "json_schema", "json_schema": open } }),
        ] {
            assert!(matches!(read(Api::Chat, body.clone()), Err(Rejection::Invalid(_))), "{body}");
        }
        for body in [json!({ "logprobs": true }), json!({ "modalities": ["audio"] })] {
            assert!(
                matches!(read(Api::Chat, body.clone()), Err(Rejection::NotSimulated(_))),
                "{body}"
            );
        }
        assert!(read(Api::Chat, json!({ "temperature": 2, "logprobs": false, "own": 1 })).is_ok());
    }

    #[test]
    fn an_image_has_the_same_tokens_at_any_size() {
        let tokens = |size: usize| {
            let part = json!({ "image_url": format!("data:{}", "a".repeat(size)) });
            read(Api::Responses, json!({ "input": [{ "content": [part] }] })).unwrap().input_tokens
        };
        assert_eq!(tokens(10_000), tokens(1_000_000));
    }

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
                let question = read(api, json!({ key: [{ "content": "first" }, message] })).unwrap();
                prop_assert_eq!((&question.last, question.follows_tool), (&text, is_of_tool));
            }
        }
    }
}
