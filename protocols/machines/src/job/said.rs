//! What a model says, in no API's form.

use sim_core::digest::Digest;

use super::question::{BYTES_OF_TOKEN, Question};
use super::quote;

#[derive(Clone, Default, Debug)]
pub(super) struct Said {
    /// Whether it begins with thinking.
    pub(super) thinks: bool,
    /// This comes before any call.
    pub(super) text: Option<String>,
    pub(super) calls: Vec<Call>,
    pub(super) end: End,
}

#[derive(Clone, Hash, Debug)]
pub(super) struct Call {
    pub(super) tool: String,
    pub(super) arguments: String,
}

/// Why it ends.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(super) enum End {
    #[default]
    Done,
    /// It has come to this text of the request.
    Stop(String),
    /// The tokens have run out.
    Truncated,
    /// Its text says that it will not answer.
    Refusal,
}

impl Said {
    pub(super) fn of_text(text: String) -> Self {
        Self { text: Some(text), ..Self::default() }
    }

    pub(super) fn of_call(tool: &str, arguments: String) -> Self {
        Self { calls: vec![Call { tool: tool.to_owned(), arguments }], ..Self::default() }
    }

    pub(super) fn tokens(&self) -> u64 {
        let arguments: usize = self.calls.iter().map(|call| call.arguments.len()).sum();
        (self.text.as_ref().map_or(0, String::len) + arguments).div_ceil(BYTES_OF_TOKEN) as u64
    }

    /// The same for answers that ask the same of a job. The words before a call do not count.
    pub(super) fn digest(&self) -> u64 {
        Digest::of(&(&self.calls, self.text.as_ref().filter(|_| self.calls.is_empty())))
    }

    /// The arguments of its last call, or else its text.
    fn last_part(&mut self) -> &mut String {
        match self.calls.last_mut() {
            Some(call) => &mut call.arguments,
            None => self.text.get_or_insert_default(),
        }
    }

    pub(super) fn halve(&mut self) {
        let part = self.last_part();
        part.truncate(part.floor_char_boundary(part.len() / 2));
    }

    /// Ends it where the request says.
    pub(super) fn limit(&mut self, question: &Question) {
        if let Some(text) = self.text.as_mut().filter(|_| self.calls.is_empty()) {
            for stop in &question.stops {
                if let Some(place) = text.find(stop.as_str()) {
                    text.truncate(place);
                    self.end = End::Stop(stop.clone());
                }
            }
        }

        let excess = self.tokens().saturating_sub(question.most_tokens.unwrap_or(u64::MAX));
        if excess > 0 && self.end != End::Refusal {
            let part = self.last_part();
            let kept = part.len().div_ceil(BYTES_OF_TOKEN).saturating_sub(excess as usize);
            part.truncate(part.floor_char_boundary(kept * BYTES_OF_TOKEN));
            self.end = End::Truncated;
        }
    }

    /// The words that follow "answers request 1" in a story.
    pub(super) fn in_words(&self) -> String {
        let mut before = Vec::from_iter(self.thinks.then_some("thinking"));
        before.extend((self.text.is_some() && !self.calls.is_empty()).then_some("a text"));
        let after = if before.is_empty() {
            String::new()
        } else {
            format!(" after {}", before.join(" and "))
        };

        let text = quote(self.text.as_deref().unwrap_or_default());
        let Some(Call { tool, arguments }) = self.calls.last() else {
            let refuses = if self.end == End::Refusal { " with a refusal" } else { "" };
            return format!("{after}{refuses}: {text}");
        };
        let calls = if self.calls.len() == 1 {
            "a call".to_owned()
        } else {
            format!("{} calls", self.calls.len())
        };
        format!("{after} with {calls} of {}: {}", quote(tool), quote(arguments))
    }
}
