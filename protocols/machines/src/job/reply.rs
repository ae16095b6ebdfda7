//! Writes an answer in the form of its API: whole, or as server-sent events.
//!
//! The fields are those that the types of the providers' SDKs require.

mod chat;
mod messages;
mod responses;

use serde_json::{Value as Json, json};

use super::api::{Api, text};
use super::question::Question;
use super::said::Said;

/// A streamed text comes in at most so many pieces.
const PIECES: usize = 8;

/// What a model thinks, and the proof of that which a job has to send back.
const THOUGHT: &str = "This is a simulated thought.";
const SIGNATURE: &str = "c2ltdWxhdGVk";

pub(super) struct Reply<'a> {
    pub(super) question: &'a Question,
    /// Only chat completions can have several.
    pub(super) choices: &'a [Said],
    /// That of the request.
    pub(super) number: u32,
    /// Seconds since 1970.
    pub(super) created: u64,
}

/// How a stream ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    Usual,
    /// Nothing follows the last piece of its text.
    Early,
    /// An error follows that piece.
    Error,
}

#[derive(Default)]
struct Events {
    all: Vec<Json>,
    /// The number of those up to the last piece of a text or of arguments.
    with_pieces: usize,
}

impl Events {
    fn add(&mut self, event: Json) {
        self.all.push(event);
    }

    fn add_pieces(&mut self, text: &str, event: impl Fn(String) -> Json) {
        let letters = Vec::from_iter(text.chars());
        for piece in letters.chunks(letters.len().div_ceil(PIECES).max(1)) {
            self.all.push(event(String::from_iter(piece)));
        }
        self.with_pieces = self.all.len();
    }
}

impl Reply<'_> {
    pub(super) fn whole(&self) -> Json {
        match self.question.api {
            Api::Chat => chat::whole(self),
            Api::Responses => responses::whole(self),
            Api::Messages => messages::whole(self),
        }
    }

    /// The text of each event.
    pub(super) fn events(&self, ending: Ending) -> Vec<String> {
        let api = self.question.api;
        let Events { mut all, with_pieces } = match api {
            Api::Chat => chat::events(self),
            Api::Responses => responses::events(self),
            Api::Messages => messages::events(self),
        };
        if ending != Ending::Usual {
            all.truncate(with_pieces.max(1));
        }
        match (ending, api) {
            (Ending::Error, Api::Responses) => all.extend(responses::failure(self)),
            (Ending::Error, _) => all.push(api.error(api.overloaded(), "overloaded")),
            _ => {}
        }

        let mut texts = Vec::new();
        for (number, mut event) in all.into_iter().enumerate() {
            if api == Api::Responses {
                event["sequence_number"] = json!(number);
            }
            texts.push(match api {
                Api::Chat => format!("data: {event}\n\n"),
                _ => format!("event: {}\ndata: {event}\n\n", text(&event["type"])),
            });
        }
        texts.extend(
            (api == Api::Chat && ending == Ending::Usual).then(|| "data: [DONE]\n\n".to_owned()),
        );
        texts
    }

    fn id(&self, prefix: &str) -> String {
        format!("{prefix}{:08}", self.number)
    }

    /// That of the call at this place of an answer.
    fn id_of_call(&self, prefix: &str, place: usize) -> String {
        if place == 0 { self.id(prefix) } else { format!("{}x{place}", self.id(prefix)) }
    }

    fn output_tokens(&self) -> u64 {
        self.choices.iter().map(Said::tokens).sum()
    }
}
