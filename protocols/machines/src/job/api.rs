//! The APIs of the provider: their paths, their fields and their errors.
//!
//! The fields are those of the types of the providers' SDKs for Python, openai 3.80 and anthropic 2.25.

use serde_json::{Value as Json, json};

use super::http::Request;
use super::quote;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Api {
    /// OpenAI's chat completions.
    Chat,
    /// OpenAI's responses.
    Responses,
    /// Anthropic's messages.
    Messages,
}

/// What a request asks for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Route<'a> {
    Answer,
    CountTokens,
    Embeddings,
    /// All of them, or the one with this name.
    Models(Option<&'a str>),
}

const PATHS: [(&str, Api, Route<'static>); 6] = [
    ("/chat/completions", Api::Chat, Route::Answer),
    ("/responses", Api::Responses, Route::Answer),
    ("/messages", Api::Messages, Route::Answer),
    ("/embeddings", Api::Chat, Route::Embeddings),
    ("/responses/input_tokens", Api::Responses, Route::CountTokens),
    ("/messages/count_tokens", Api::Messages, Route::CountTokens),
];

/// Why a request gets no answer.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Rejection {
    /// A real provider would answer with 400, for this reason.
    Invalid(String),
    /// It would do that, since the conversation has more tokens than the model's window.
    TooLong { tokens: u64, window: u64 },
    /// Synod cannot tell what it would answer. The words follow the name of the host.
    NotSimulated(String),
}

pub(super) fn invalid<T>(reason: impl Into<String>) -> Result<T, Rejection> {
    Err(Rejection::Invalid(reason.into()))
}

pub(super) fn not_simulated<T>(what: &str, advice: &str) -> Result<T, Rejection> {
    Err(Rejection::NotSimulated(format!("is asked for {what}, which is not simulated. {advice}")))
}

/// Some SDKs expect the version at the end of the base URL, and the others add it. So a path may lack it.
pub(super) fn route(request: &Request) -> Result<(Api, Route<'_>), Rejection> {
    let path = request.path().strip_prefix("/v1").unwrap_or(request.path());
    if request.method == "GET" && (path == "/models" || path.starts_with("/models/")) {
        let is_anthropic = request.header("anthropic-version").is_some();
        let api = if is_anthropic { Api::Messages } else { Api::Chat };
        return Ok((api, Route::Models(path.strip_prefix("/models/"))));
    }
    if let Some((_, api, route)) = PATHS.iter().find(|it| request.method == "POST" && it.0 == path)
    {
        return Ok((*api, *route));
    }

    let paths = PATHS.map(|(path, ..)| path).join(", ");
    let asked = quote(&format!("{} {}", request.method, request.path()));
    not_simulated(&asked, &format!("Below /v1, it serves GET /models, and POST {paths}"))
}

/// The fields of a request, as names between blanks.
pub(super) struct Fields {
    /// Those that are honoured, or that change only what a model says and not its form.
    pub(super) accepted: &'static str,
    pub(super) not_simulated: &'static str,
}

impl Fields {
    /// The user knows that the `extra` ones do not matter.
    pub(super) fn check(&self, body: &Json, extra: &[String]) -> Result<(), Rejection> {
        let Some(fields) = body.as_object() else { return invalid("the body is no JSON object") };
        for (name, value) in fields.iter().filter(|(name, _)| !extra.contains(name)) {
            let is_among = |names: &str| names.split(' ').any(|known| known == name);
            let is_off = [Json::Null, json!(false), json!(0), json!([])].contains(value);
            if is_among(self.not_simulated) && !is_off {
                let advice = "If the job does not depend on it, name it in `job.extra_fields`";
                return not_simulated(&format!("the field `{name}`"), advice);
            }
            if !is_among(self.not_simulated) && !is_among(self.accepted) {
                let name = quote(name);
                return invalid(format!(
                    "the field {name} is unknown; if your provider has it, name it in `job.extra_fields`"
                ));
            }
        }
        Ok(())
    }
}

impl Api {
    pub(super) const fn fields(self) -> Fields {
        match self {
            Self::Chat => Fields {
                accepted: "messages model frequency_penalty logit_bias max_completion_tokens max_tokens metadata modalities n \
                    parallel_tool_calls prediction presence_penalty prompt_cache_key prompt_cache_options prompt_cache_retention \
                    reasoning_effort response_format safety_identifier seed service_tier stop store stream stream_options \
                    temperature tool_choice tools top_p user verbosity",
                not_simulated: "audio function_call functions logprobs moderation top_logprobs web_search_options",
            },
            Self::Responses => Fields {
                accepted: "access_programs background_options image include input instructions max_output_tokens max_tool_calls \
                    metadata model parallel_tool_calls previous_response_id prompt_cache_key prompt_cache_options \
                    prompt_cache_retention reasoning safety_identifier service_tier storage_routing store stream stream_options \
                    temperature text tool_choice tools top_p truncation user",
                not_simulated: "background context_management conversation moderation prompt top_logprobs",
            },
            Self::Messages => Fields {
                accepted: "max_tokens messages model billing_policy cache_control inference_geo metadata output_config \
                    output_format server_timeout_minutes service_tier speed stop_sequences stream system temperature thinking \
                    tool_choice tools top_k top_p",
                not_simulated: "compaction container context_management diagnostics fallback_credit_token fallbacks mcp_servers \
                    resumption thread",
            },
        }
    }

    /// The status with which it says that it is overloaded.
    pub(super) fn overloaded(self) -> u16 {
        if self == Self::Messages { 529 } else { 503 }
    }

    /// The message for a conversation that is too long. Frameworks know that error by these words.
    pub(super) fn too_long(self, tokens: u64, window: u64) -> String {
        match self {
            Self::Messages => format!("prompt is too long: {tokens} tokens > {window} maximum"),
            Self::Chat | Self::Responses => {
                format!("{TOO_LONG} {window} tokens, and the messages have {tokens}")
            }
        }
    }

    /// The body of an error with this status.
    pub(super) fn error(self, status: u16, message: &str) -> Json {
        let code = message.starts_with(TOO_LONG).then_some("context_length_exceeded");
        let (of_anthropic, of_openai, code) = match status {
            400 => ("invalid_request_error", "invalid_request_error", code),
            404 => ("not_found_error", "invalid_request_error", Some("model_not_found")),
            429 => ("rate_limit_error", "requests", Some("rate_limit_exceeded")),
            529 => ("overloaded_error", "server_error", None),
            _ => ("api_error", "server_error", None),
        };
        match self {
            Self::Messages => {
                json!({ "type": "error", "error": { "type": of_anthropic, "message": message } })
            }
            Self::Chat | Self::Responses => {
                json!({ "error": { "message": message, "type": of_openai, "param": null, "code": code } })
            }
        }
    }
}

const TOO_LONG: &str = "This model's maximum context length is";

/// The items of a list, or none.
pub(super) fn items(list: &Json) -> &[Json] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// The text of a string, or an empty one.
pub(super) fn text(value: &Json) -> &str {
    value.as_str().unwrap_or_default()
}
