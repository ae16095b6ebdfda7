//! Messages, requests and sets of nodes in words, without the punctuation of `Debug` or of JSON.

use serde_json::Value as Json;
use sim_core::detail::Detail;
use sim_core::machine::Segment;
use sim_core::trace::Step;

use crate::base::diagnostic::clipped;
use crate::base::numbers::and;
use crate::tell::change::{Compound, compact};

/// The most fields of a label, and the most characters of its name and of the value of a field.
const MOST_FIELDS: usize = 4;
const LONGEST_NAME: usize = 40;
const LONGEST_VALUE: usize = 16;

/// The keys of a program's message that only route it.
const ENVELOPE: [&str; 5] = ["type", "msg_id", "in_reply_to", "src", "dest"];

/// The kind of a value, and those of its fields that are one short word.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Label {
    pub(crate) name: String,
    fields: Vec<String>,
}

impl Label {
    /// That of the message or the timer of a step.
    pub(crate) fn of_step(step: &Step) -> Self {
        let Detail::Segment(Segment::Data(data)) = &step.detail else {
            return Self::of(&step.text());
        };
        let name = format!("“{}”", clipped(data.trim_end_matches("\\n"), LONGEST_VALUE));
        Self { name, fields: Vec::new() }
    }

    pub(crate) fn of(text: &str) -> Self {
        let mut label = match serde_json::from_str(text) {
            Ok(Json::Object(body)) => Self::of_json(&body),
            _ => Self::of_debug(&compact(text)),
        };
        label.name = clipped(&label.name, LONGEST_NAME);
        label.fields.truncate(MOST_FIELDS);
        label
    }

    fn of_json(body: &serde_json::Map<String, Json>) -> Self {
        let name = body.get("type").and_then(Json::as_str).unwrap_or("a message");
        let mut fields = Vec::new();
        for (key, value) in body.iter().filter(|(key, _)| !ENVELOPE.contains(&key.as_str())) {
            let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            fields.extend(field(Some(key), &value));
        }
        Self { name: without_brackets(name), fields }
    }

    fn of_debug(text: &str) -> Self {
        let Some(value) = Compound::of(text) else {
            return Self { name: without_brackets(text), fields: Vec::new() };
        };

        // A variant that wraps a message, as in `Consensus(Vote { … })`, only says to which part of a node it goes.
        if let Some(inner) = value.inner()
            && Compound::of(inner).is_some_and(|inner| !inner.name.is_empty())
        {
            return Self::of_debug(inner);
        }
        let fields_of = |parts: &[(Option<&str>, &str)]| {
            Vec::from_iter(parts.iter().filter_map(|(key, value)| field(*key, value)))
        };

        // Where all messages are of one type, a field has their kind.
        let is_variant = |text: &str| {
            text.starts_with(char::is_uppercase)
                && text.chars().nth(1).is_some_and(char::is_lowercase)
                && text != "None"
        };
        let kind = value.parts.iter().position(|(_, text)| is_variant(text));
        if let Some(kind) = kind.filter(|_| value.name == "Message") {
            let (mut label, mut others) =
                (Self::of_debug(value.parts[kind].1), value.parts.clone());
            others.remove(kind);
            label.fields.extend(fields_of(&others));
            return label;
        }

        let fields = fields_of(&value.parts);
        let name = if value.name.is_empty() { "a message" } else { value.name };
        Self { name: without_brackets(name), fields }
    }

    /// The name with the fields, as in `Reply (view 0, op c3.0)`.
    pub(crate) fn long(&self) -> String {
        match &self.fields[..] {
            [] => self.name.clone(),
            fields => format!("{} ({})", self.name, fields.join(", ")),
        }
    }
}

fn field(key: Option<&str>, value: &str) -> Option<String> {
    let value = match value {
        "None" | "[]" | "{}" | "null" => "none",
        _ => value.trim_matches(['[', ']', '"']),
    };
    let is_word = value.chars().count() <= LONGEST_VALUE && !value.contains(is_bracket);
    is_word.then(|| match key {
        Some(key) => format!("{} {value}", without_brackets(key).replace('_', " ")),
        None => value.to_owned(),
    })
}

fn is_bracket(letter: char) -> bool {
    "{}[]()\"".contains(letter)
}

/// The text before its first bracket.
fn without_brackets(text: &str) -> String {
    text.split(is_bracket).next().unwrap_or_default().trim().to_owned()
}

/// A text with each set, such as `{n0, n2}`, as `n0 and n2`.
pub(crate) fn with_plain_sets(text: &str) -> String {
    let (mut plain, mut rest) = (String::new(), text);
    while let Some((before, set)) = rest.split_once('{')
        && let Some((members, after)) = set.split_once('}')
    {
        // Braces around fields, or after a name, are those of a value that a user's checker has printed.
        let is_set = !members.contains([':', '{', '"']) && !before.ends_with(char::is_alphanumeric);
        plain += before;
        plain += &match members {
            _ if !is_set => format!("{{{members}}}"),
            "" => "none".to_owned(),
            _ => and(&Vec::from_iter(members.split(", "))),
        };
        rest = after;
    }
    plain + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_label_has_the_kind_and_the_short_fields() {
        for (text, expected) in [
            ("Heartbeat", "Heartbeat"),
            ("Request(c0.0)", "Request (c0.0)"),
            (
                "Raft(Vote(Vote { term: 2, is_granted: true, last: Id { a: 1 }, hint: None }))",
                "Vote (term 2, is granted true, hint none)",
            ),
            ("Append { entries: [c1.0], to: Some(n1) }", "Append (entries c1.0, to n1)"),
            (
                r#"{"key":9,"msg_id":8,"type":"read","all":[[1]],"map":{"a":1}}"#,
                "read (all 1, key 9)",
            ),
            ("Message { step: Echo, value: v0 }", "Echo (value v0)"),
            ("Cut { short", "Cut"),
        ] {
            let label = Label::of(text);
            let mut fields = label.fields.clone();
            if text.starts_with('{') {
                fields.sort();
            }
            assert_eq!(Label { fields, ..label }.long(), expected);
        }
    }

    #[test]
    fn sets_become_words_and_values_stay() {
        assert_eq!(with_plain_sets("{n0} | {n1, n2, n3}, {}"), "n0 | n1, n2 and n3, none");
        assert_eq!(with_plain_sets("got Put { key: 1 } {"), "got Put { key: 1 } {");
    }

    // Users' programs send any text.
    #[test]
    fn no_text_leaves_brackets_in_a_label() {
        const PARTS: [&str; 14] =
            ["A", "é", " ", "{", "}", "(", ")", "[", "]", ": ", ", ", "\"", "\"type\":", "7"];
        let mut state = 1_u64;
        let mut draw = |bound: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            ((state >> 33) % bound) as usize
        };
        for _ in 0..20_000 {
            let text: String = (0..draw(10)).map(|_| PARTS[draw(14)]).collect();
            let Label { name, fields } = Label::of(&text);
            assert!(!(name + &fields.concat()).contains(is_bracket), "{text}");
            assert!(text.contains('{') || with_plain_sets(&text) == text, "{text}");
        }
    }
}
