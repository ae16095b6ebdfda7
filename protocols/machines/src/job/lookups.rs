//! What the provider serves beside answers: its list of models, and embeddings.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value as Json, json};
use sim_core::digest::Digest;
use sim_core::rng::Random as _;

use super::api::{Api, Fields, Rejection, invalid, items};
use super::keys::Agent;
use super::question::BYTES_OF_TOKEN;
use crate::machine::draw;

pub(super) const OF_EMBEDDINGS: Fields =
    Fields { accepted: "input model dimensions encoding_format user", not_simulated: "" };

/// OpenAI's limits for one request, and the length of the vectors of its small model.
const MOST_TEXTS: usize = 2_048;
const MOST_TOKENS_OF_A_TEXT: u64 = 8_192;
const MOST_DIMENSIONS: u64 = 3_072;
const USUAL_DIMENSIONS: u64 = 1_536;

/// The name in the list of a provider that serves all models.
const ANY_MODEL: &str = "simulated";

/// The list of the models, or the one with this name. `None` if the team has no such model.
pub(super) fn models(api: Api, agents: &[Agent], name: Option<&str>) -> Option<Json> {
    let described = |name: &str| match api {
        Api::Messages => json!({
            "id": name,
            "type": "model",
            "display_name": name,
            "created_at": "1970-01-01T00:00:00Z",
            "lifecycle": "active",
        }),
        _ => json!({ "id": name, "object": "model", "created": 0, "owned_by": "system" }),
    };

    let mut names = Vec::from_iter(agents.iter().map(|agent| agent.name.as_str()));
    if names.is_empty() {
        names.push(name.unwrap_or(ANY_MODEL));
    }
    if let Some(name) = name {
        return names.contains(&name).then(|| described(name));
    }
    let all = Vec::from_iter(names.iter().copied().map(described));
    Some(match api {
        Api::Messages => {
            json!({ "data": all, "has_more": false, "first_id": names.first(), "last_id": names.last() })
        }
        _ => json!({ "object": "list", "data": all }),
    })
}

/// The reply to a request for embeddings, and its tokens. Equal texts get equal vectors, and the others unrelated ones.
pub(super) fn embeddings(body: &Json, window: Option<u64>) -> Result<(Json, u64), Rejection> {
    let input = &body["input"];
    // A text can also be a list of the numbers of its tokens.
    let is_single = input.is_string() || input[0].is_number();
    let texts = if is_single { std::slice::from_ref(input) } else { items(input) };
    if texts.is_empty() || texts.len() > MOST_TEXTS {
        return invalid(format!("`input` must have from 1 to {MOST_TEXTS} texts"));
    }
    let dimensions = body["dimensions"].as_u64().unwrap_or(USUAL_DIMENSIONS);
    if !(1..=MOST_DIMENSIONS).contains(&dimensions) {
        return invalid(format!("`dimensions` must be from 1 to {MOST_DIMENSIONS}"));
    }

    let (mut all, mut sum, window) = (Vec::new(), 0, window.unwrap_or(MOST_TOKENS_OF_A_TEXT));
    for (index, text) in texts.iter().enumerate() {
        let tokens =
            text.as_str().map_or(items(text).len(), |it| it.len().div_ceil(BYTES_OF_TOKEN)) as u64;
        if tokens == 0 {
            return invalid(format!("text {index} of `input` is empty"));
        } else if tokens > window {
            return Err(Rejection::TooLong { tokens, window });
        }
        sum += tokens;

        // Such a vector has the length 1.
        let (mut random, size) =
            (draw(Digest::of(&text.to_string())), (dimensions as f32).sqrt().recip());
        let vector = Vec::from_iter(
            (0..dimensions).map(|_| if random.below(2) == 0 { size } else { -size }),
        );
        let embedding = if body["encoding_format"] == "base64" {
            json!(
                BASE64_STANDARD
                    .encode(Vec::from_iter(vector.iter().flat_map(|it| it.to_le_bytes())))
            )
        } else {
            json!(vector)
        };
        all.push(json!({ "object": "embedding", "index": index, "embedding": embedding }));
    }

    let usage = json!({ "prompt_tokens": sum, "total_tokens": sum });
    Ok((json!({ "object": "list", "model": body["model"], "data": all, "usage": usage }), sum))
}
