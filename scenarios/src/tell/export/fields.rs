//! The fields of a message: what Rust's derived debug form says, as JSON.
//!
//! Every message has that form, those of protocols of one's own too. What a type writes in its own way, such
//! as a place of a log (`2@1`) or a node (`n3`), stays text.

use serde_json::{Map, Value as Json, json};

/// The deepest nesting that is taken apart.
const DEEPEST: usize = 32;
/// Numbers above this lose digits in JSON's readers.
const EXACT: u64 = 1 << 53;

/// The fields of a message. A struct or a variant has its name under `is`; a variant around a struct of the
/// same name is that struct.
pub(crate) fn fields(text: &str) -> Json {
    let mut parser = Parser { text, at: 0 };
    let value = parser.value(0);
    if parser.rest().trim().is_empty() { value } else { json!(text) }
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Parser<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    /// Goes on after this word, if it is next.
    fn takes(&mut self, word: &str) -> bool {
        let rest = self.rest();
        let blank = rest.len() - rest.trim_start().len();
        let is_next = rest[blank..].starts_with(word);
        if is_next {
            self.at += blank + word.len();
        }
        is_next
    }

    fn value(&mut self, depth: usize) -> Json {
        if depth < DEEPEST {
            if self.takes("[") {
                return Json::Array(self.items(']', depth));
            }
            if self.takes("{") {
                return self.entries(depth);
            }
            if self.takes("(") {
                return Json::Array(self.items(')', depth));
            }
            let (before, name) = (self.at, self.name());
            if !name.is_empty() && self.rest().starts_with('(') {
                self.at += 1;
                let items = self.items(')', depth);
                return variant(name, items);
            }
            if !name.is_empty() && self.rest().starts_with(" { ") {
                self.at += 3;
                let Json::Object(mut own) = self.entries(depth) else { return json!(name) };
                own.insert("is".to_owned(), json!(name));
                return Json::Object(own);
            }
            self.at = before;
        }
        self.plain()
    }

    /// The name of a type or of a field, if one is next.
    fn name(&mut self) -> &'a str {
        let rest = self.rest().trim_start();
        let start = self.text.len() - rest.len();
        let end = rest.find(|letter: char| !letter.is_alphanumeric() && letter != '_');
        let name = &rest[..end.unwrap_or(rest.len())];
        if name.starts_with(|letter: char| letter.is_ascii_digit()) {
            return "";
        }
        self.at = start + name.len();
        name
    }

    /// Values up to this bracket.
    fn items(&mut self, end: char, depth: usize) -> Vec<Json> {
        let mut items = Vec::new();
        let mut word = [0; 4];
        while !self.takes(end.encode_utf8(&mut word)) && !self.rest().trim().is_empty() {
            items.push(self.value(depth + 1));
            self.takes(",");
        }
        items
    }

    /// Fields or entries of a map up to the bracket, or the values of a set.
    fn entries(&mut self, depth: usize) -> Json {
        let (mut fields, mut values) = (Map::new(), Vec::new());
        while !self.takes("}") && !self.rest().trim().is_empty() {
            let key = self.value(depth + 1);
            if self.takes(":") {
                let key = key.as_str().map_or_else(|| key.to_string(), str::to_owned);
                let value = self.value(depth + 1);
                fields.insert(key, value);
            } else {
                values.push(key);
            }
            self.takes(",");
        }
        if fields.is_empty() { Json::Array(values) } else { Json::Object(fields) }
    }

    /// A number, a text in quotes, or whatever stands up to the next comma, colon or bracket.
    fn plain(&mut self) -> Json {
        let start = self.text.len() - self.rest().trim_start().len();
        let rest = &self.text[start..];
        if rest.starts_with('"') {
            let mut is_escaped = false;
            let end = rest.char_indices().skip(1).find(|(_, letter)| {
                let ends = *letter == '"' && !is_escaped;
                is_escaped = *letter == '\\' && !is_escaped;
                ends
            });
            let end = end.map_or(rest.len(), |(at, _)| at + 1);
            self.at = start + end;
            let quoted = &rest[..end];
            return serde_json::from_str(quoted).unwrap_or_else(|_| json!(quoted));
        }
        let mut depth = 0_i32;
        let end = rest.char_indices().find(|(at, letter)| {
            let is_end = depth == 0
                && (matches!(letter, ',' | ')' | ']' | '}') || rest[*at..].starts_with(": "));
            match letter {
                '(' | '[' | '{' => depth += 1,
                ')' | ']' | '}' => depth -= 1,
                _ => {}
            }
            is_end
        });
        // Something is always taken, so that every text comes to its end.
        let end = end.map_or(rest.len(), |(at, _)| at);
        let end = if end == 0 { rest.chars().next().map_or(0, char::len_utf8) } else { end };
        self.at = start + end;
        match rest[..end].trim() {
            "None" => Json::Null,
            "true" => json!(true),
            "false" => json!(false),
            word => match (word.parse::<u64>(), word.parse::<i64>()) {
                (Ok(number), _) if number <= EXACT => json!(number),
                (Err(_), Ok(number)) => json!(number),
                _ => json!(word),
            },
        }
    }
}

/// A variant with values: `Some(3)` is 3, and `Append(Append { … })` is the struct.
fn variant(name: &str, mut items: Vec<Json>) -> Json {
    if items.len() == 1 && (name == "Some" || items[0]["is"] == name) {
        return items.remove(0);
    }
    let mut own = Map::from_iter([("is".to_owned(), json!(name))]);
    own.extend(items.into_iter().enumerate().map(|(at, item)| (at.to_string(), item)));
    Json::Object(own)
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_message_has_its_fields_and_what_types_write_themselves_stays_text() {
        let text =
            "Append(Append { term: 1, previous: 2@1, commit: 3, entries: [c0.1@1, nothing@1] })";
        let expected = json!({
            "is": "Append", "term": 1, "previous": "2@1", "commit": 3,
            "entries": ["c0.1@1", "nothing@1"],
        });
        assert_eq!(fields(text), expected);
        for (text, expected) in [
            ("Bye", json!("Bye")),
            ("Yes(2)", json!({ "is": "Yes", "0": 2 })),
            ("put k3", json!("put k3")),
            ("Answered(read c0.2)", json!({ "is": "Answered", "0": "read c0.2" })),
            ("Redirect { leader: Some(n2) }", json!({ "is": "Redirect", "leader": "n2" })),
            (
                "Ask { seen: {n0, n3}, wait: 1.5ms }",
                json!({ "is": "Ask", "seen": ["n0", "n3"], "wait": "1.5ms" }),
            ),
        ] {
            assert_eq!(fields(text), expected, "{text}");
        }
    }

    /// Programs read these forms since a release, so they stay, although a field loses its signer.
    #[test]
    fn a_signed_value_keeps_its_fields() {
        let block = json!({ "is": "Block", "round": 1 });
        assert_eq!(
            fields("Propose(Block { round: 1 } by n1)"),
            json!({ "is": "Propose", "0": block, "1": "by n1" })
        );
        assert_eq!(
            fields("Propose { block: Block { round: 1 } by n1, last: None }"),
            json!({ "is": "Propose", "block": block, "last": null })
        );
    }

    #[derive(Clone, Debug)]
    #[expect(dead_code, reason = "they are read from their debug form")]
    struct Message {
        number: i32,
        text: String,
        list: Vec<Option<u8>>,
        map: BTreeMap<u8, bool>,
        set: BTreeSet<u8>,
        pair: (u8, u8),
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 256, ..ProptestConfig::default() })]

        #[test]
        fn any_text_comes_to_its_end(text in "[a-cA-C0-9(){}\\[\\]:, \"\\\\é]{0,60}") {
            let _ = fields(&text);
        }

        #[test]
        fn derived_forms_come_back(
            number: i32,
            text in "[ -~]{0,12}",
            list in proptest::collection::vec(any::<Option<u8>>(), 0..4),
            map in proptest::collection::btree_map(any::<u8>(), any::<bool>(), 1..4),
            set in proptest::collection::btree_set(any::<u8>(), 0..4),
            pair: (u8, u8),
        ) {
            let expected = json!({
                "is": "Message", "number": number, "text": text, "list": list, "map": map, "set": set,
                "pair": pair,
            });
            let message = Message { number, text, list, map, set, pair };
            prop_assert_eq!(fields(&format!("{message:?}")), expected);
        }
    }
}
