//! The rules by which each API refuses a conversation.
//!
//! The types of the SDKs give the roles and the forms of content. The rules for calls are from the errors that users have
//! reported, as in openai/openai-agents-python#1061 and #4322, and anthropics/claude-code#7929 and #20691.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use super::api::{Api, Rejection, invalid, items, text};
use super::quote;

/// What OpenAI keeps of the responses of a run.
#[derive(Default)]
pub(super) struct Stored {
    pub(super) responses: BTreeMap<String, Earlier>,
    /// The items of their outputs, by their identifiers.
    pub(super) items: BTreeMap<String, Json>,
}

/// A conversation that a request can continue.
#[derive(Clone, Default)]
pub(super) struct Earlier {
    /// The calls that await their results.
    pub(super) calls: Vec<String>,
    pub(super) tokens: u64,
}

/// Checks the messages of a request. Returns the tokens of what it continues.
pub(super) fn check(api: Api, body: &Json, stored: &Stored) -> Result<u64, Rejection> {
    let messages = items(&body["messages"]);
    match api {
        Api::Responses => of_responses(body, stored),
        _ if messages.is_empty() => invalid("`messages` has no message"),
        Api::Chat => of_chat(messages).map(|()| 0),
        Api::Messages => of_messages(messages).map(|()| 0),
    }
}

/// The calls of tools that await their results.
#[derive(Default)]
struct Open<'a>(Vec<&'a str>);

impl Open<'_> {
    fn answer(&mut self, id: &str, place: usize) -> Result<(), Rejection> {
        let Some(found) = self.0.iter().position(|open| *open == id) else {
            return invalid(format!(
                "message {place} has a result for {}, but no call awaits it",
                quote(id)
            ));
        };
        self.0.remove(found);
        Ok(())
    }

    fn check_answered(&self) -> Result<(), Rejection> {
        match self.0.first() {
            Some(id) => invalid(format!("the call {} is not followed by its result", quote(id))),
            None => Ok(()),
        }
    }
}

fn role<'a>(message: &'a Json, place: usize, known: &[&str]) -> Result<&'a str, Rejection> {
    let role = text(&message["role"]);
    if !known.contains(&role) {
        return invalid(format!(
            "message {place} has the role {}, and none of {}",
            quote(role),
            known.join(", ")
        ));
    }
    Ok(role)
}

fn check_content(message: &Json, place: usize) -> Result<(), Rejection> {
    match &message["content"] {
        Json::String(_) => Ok(()),
        Json::Array(parts) if parts.iter().all(|part| part["type"].is_string()) => Ok(()),
        _ => invalid(format!(
            "the content of message {place} is neither a text nor a list of typed parts"
        )),
    }
}

/// The results of an assistant's calls follow it directly.
fn of_chat(messages: &[Json]) -> Result<(), Rejection> {
    let mut open = Open::default();
    for (place, message) in messages.iter().enumerate() {
        let role = role(
            message,
            place,
            &["system", "developer", "user", "assistant", "tool", "function"],
        )?;
        let calls = &message["tool_calls"];
        let has_other = ["tool_calls", "function_call", "refusal", "audio"]
            .iter()
            .any(|key| !message[key].is_null());
        if !(role == "assistant" && has_other && message["content"].is_null()) {
            check_content(message, place)?;
        }
        if role == "tool" {
            open.answer(text(&message["tool_call_id"]), place)?;
            continue;
        }

        open.check_answered()?;
        if !calls.is_null() && items(calls).is_empty() {
            return invalid(format!("message {place} has `tool_calls` without a call"));
        }
        for call in items(calls) {
            if !call["id"].is_string()
                || call["custom"].is_null() && !call["function"]["arguments"].is_string()
            {
                return invalid(format!(
                    "a call of message {place} lacks its `id`, or its `arguments` as a text"
                ));
            }
            open.0.push(text(&call["id"]));
        }
    }
    open.check_answered()
}

/// The results of an assistant's calls begin the user's next turn. Messages of one role in a row are one turn.
fn of_messages(messages: &[Json]) -> Result<(), Rejection> {
    let (mut open, mut used, mut before) = (Open::default(), BTreeSet::new(), "");
    for (place, message) in messages.iter().enumerate() {
        let role = role(message, place, &["user", "assistant", "system"])?;
        check_content(message, place)?;
        let (content, blocks) = (&message["content"], items(&message["content"]));

        // The model continues such a message.
        let is_beginning = role == "assistant" && place + 1 == messages.len();
        if blocks.is_empty() && text(content).trim().is_empty() && !is_beginning {
            return invalid(format!("message {place} is empty"));
        }
        let ending = text(blocks.last().map_or(content, |block| &block["text"]));
        if is_beginning && ending.ends_with(char::is_whitespace) {
            return invalid("the last message is the assistant's, and ends with a blank");
        }
        if content.is_string() && role != "assistant" || role == "assistant" && before != role {
            open.check_answered()?;
        }

        for block in blocks {
            match (role, text(&block["type"])) {
                ("user", "tool_result") => open.answer(text(&block["tool_use_id"]), place)?,
                ("assistant", "tool_use") if !block["input"].is_object() => {
                    return invalid(format!(
                        "the `input` of a call in message {place} is no object"
                    ));
                }
                ("assistant", "tool_use") if !used.insert(text(&block["id"])) => {
                    return invalid(format!(
                        "two calls have the `id` {}",
                        quote(text(&block["id"]))
                    ));
                }
                ("assistant", "tool_use") => open.0.push(text(&block["id"])),
                (_, kind @ ("tool_use" | "tool_result")) => {
                    return invalid(format!(
                        "message {place} has a `{kind}`, which the role {role} cannot have"
                    ));
                }
                (_, "text") if text(&block["text"]).trim().is_empty() && !is_beginning => {
                    return invalid(format!("message {place} has an empty text"));
                }
                (_, "thinking") if text(&block["signature"]).is_empty() => {
                    return invalid(format!(
                        "the thinking in message {place} lacks its `signature`"
                    ));
                }
                ("assistant", _) => {}
                _ => open.check_answered()?,
            }
        }
        before = role;
    }
    open.check_answered()
}

/// Each call has its result somewhere after it. Items and whole conversations can be named by their identifiers.
fn of_responses(body: &Json, stored: &Stored) -> Result<u64, Rejection> {
    let (input, none) = (&body["input"], Earlier::default());
    let earlier = match body["previous_response_id"].as_str() {
        Some(id) if let Some(earlier) = stored.responses.get(id) => earlier,
        Some(id) => return invalid(format!("no stored response has the `id` {}", quote(id))),
        None if input.is_string() || !items(input).is_empty() => &none,
        None => return invalid("`input` has no message"),
    };

    let mut open = Open(earlier.calls.iter().map(String::as_str).collect());
    let mut ids = BTreeSet::new();
    for (place, item) in items(input).iter().enumerate() {
        let id = text(&item["id"]);
        if !id.is_empty() && !ids.insert(id) {
            return invalid(format!("two items have the `id` {}", quote(id)));
        }
        let is_reference =
            item["type"] == "item_reference" || item["type"].is_null() && item["role"].is_null();
        let item = match stored.items.get(id) {
            _ if !is_reference => item,
            Some(known) => known,
            None => return invalid(format!("no stored item has the `id` {}", quote(id))),
        };

        match item["type"].as_str().unwrap_or("message") {
            "message" => {
                role(item, place, &["system", "developer", "user", "assistant"])?;
                check_content(item, place)?;
            }
            "function_call" | "custom_tool_call" => open.0.push(text(&item["call_id"])),
            "function_call_output" | "custom_tool_call_output" => {
                open.answer(text(&item["call_id"]), place)?;
            }
            _ => {}
        }
    }
    open.check_answered().map(|()| earlier.tokens)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::{Value as Json, json};

    use super::{Api, Earlier, Stored, check};

    const APIS: [Api; 3] = [Api::Chat, Api::Responses, Api::Messages];

    fn user() -> Json {
        json!({ "role": "user", "content": "a" })
    }

    /// A call and its result.
    fn pair(api: Api, id: &str) -> [Json; 2] {
        match api {
            Api::Chat => [
                json!({ "role": "assistant", "tool_calls": [{ "id": id, "function": { "arguments": "{}" } }] }),
                json!({ "role": "tool", "tool_call_id": id, "content": "ok" }),
            ],
            Api::Responses => [
                json!({ "type": "function_call", "call_id": id }),
                json!({ "type": "function_call_output", "call_id": id }),
            ],
            Api::Messages => [
                json!({ "role": "assistant", "content": [{ "type": "tool_use", "id": id, "input": {} }] }),
                json!({ "role": "user", "content": [{ "type": "tool_result", "tool_use_id": id }] }),
            ],
        }
    }

    fn is_valid(api: Api, messages: &[Json]) -> bool {
        check(api, &json!({ "messages": messages, "input": messages }), &Stored::default()).is_ok()
    }

    #[test]
    fn only_responses_let_a_message_part_a_call_from_its_result() {
        for api in APIS {
            let [call, result] = pair(api, "a");
            assert_eq!(is_valid(api, &[user(), call, user(), result]), api == Api::Responses);
            assert!(!is_valid(api, &[json!({ "role": "robot", "content": "a" })]));
            assert!(!is_valid(api, &[json!({ "role": "user", "content": null })]));
            assert!(!is_valid(api, &[]));
        }
    }

    #[test]
    fn only_the_beginning_of_an_answer_may_be_empty() {
        for content in [json!(""), json!([]), json!([{ "type": "text", "text": "" }])] {
            let empty = json!({ "role": "assistant", "content": content });
            assert!(is_valid(Api::Messages, &[user(), empty.clone()]));
            assert!(!is_valid(Api::Messages, &[user(), empty, user()]));
        }
    }

    #[test]
    fn a_stored_response_awaits_the_results_of_its_calls() {
        let ([call, result], mut stored) = (pair(Api::Responses, "a"), Stored::default());
        stored.responses.insert("r".to_owned(), Earlier { calls: vec!["a".to_owned()], tokens: 7 });
        stored.items.insert("i".to_owned(), call);
        let tokens = |body: Json| check(Api::Responses, &body, &stored).ok();

        assert_eq!(tokens(json!({ "previous_response_id": "r", "input": [result] })), Some(7));
        assert_eq!(tokens(json!({ "previous_response_id": "r", "input": "a" })), None);
        assert_eq!(tokens(json!({ "previous_response_id": "other", "input": "a" })), None);
        assert_eq!(
            tokens(json!({ "input": [{ "type": "item_reference", "id": "i" }, result] })),
            Some(0)
        );
        assert_eq!(tokens(json!({ "input": [{ "type": "item_reference", "id": "other" }] })), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn no_half_of_a_pair_can_be_left_out_or_repeated(turns in prop::collection::vec(any::<bool>(), 1..6)) {
            for api in APIS {
                let mut whole = vec![user()];
                for (place, has_call) in turns.iter().enumerate() {
                    whole.extend(if *has_call { pair(api, &place.to_string()).to_vec() } else { vec![user()] });
                }
                prop_assert!(is_valid(api, &whole));

                for (place, message) in whole.iter().enumerate() {
                    let (mut shorter, mut longer) = (whole.clone(), whole.clone());
                    shorter.remove(place);
                    longer.insert(place, message.clone());
                    prop_assert_eq!([is_valid(api, &shorter), is_valid(api, &longer)], [*message == user(); 2]);
                }
            }
        }
    }
}
