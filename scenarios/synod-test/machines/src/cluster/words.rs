//! Commands and values as a file writes them, and the placeholders in them.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

/// A text, or a number or a truth value that stands for its text.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Scalar {
    Text(String),
    Integer(i64),
    Float(f64),
    Bool(bool),
}

impl fmt::Display for Scalar {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => text.fmt(f),
            Self::Integer(number) => number.fmt(f),
            Self::Float(number) => number.fmt(f),
            Self::Bool(truth) => truth.fmt(f),
        }
    }
}

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Any;
        impl Visitor<'_> for Any {
            type Value = Scalar;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a text or a number")
            }

            fn visit_str<E: Error>(self, text: &str) -> Result<Scalar, E> {
                Ok(Scalar::Text(text.to_owned()))
            }

            fn visit_i64<E: Error>(self, number: i64) -> Result<Scalar, E> {
                Ok(Scalar::Integer(number))
            }

            fn visit_u64<E: Error>(self, number: u64) -> Result<Scalar, E> {
                Ok(number.try_into().map_or(Scalar::Text(number.to_string()), Scalar::Integer))
            }

            fn visit_f64<E: Error>(self, number: f64) -> Result<Scalar, E> {
                Ok(Scalar::Float(number))
            }

            fn visit_bool<E: Error>(self, truth: bool) -> Result<Scalar, E> {
                Ok(Scalar::Bool(truth))
            }
        }
        from.deserialize_any(Any)
    }
}

/// A program and its arguments: one line with the quotes of a shell, or a list of words.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Command {
    Line(String),
    Words(Vec<Scalar>),
}

impl<'de> Deserialize<'de> for Command {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Either;
        impl<'de> Visitor<'de> for Either {
            type Value = Command;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a command in quotes, or a list of its words")
            }

            fn visit_str<E: Error>(self, line: &str) -> Result<Command, E> {
                Ok(Command::Line(line.to_owned()))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Command, A::Error> {
                let mut words = Vec::new();
                while let Some(word) = list.next_element()? {
                    words.push(word);
                }
                Ok(Command::Words(words))
            }
        }
        from.deserialize_any(Either)
    }
}

impl Command {
    /// At least one. A placeholder in a line may stand for several words, or for none.
    pub(super) fn words(&self, values: &Values) -> Result<Vec<String>, String> {
        let words = match self {
            Self::Line(line) => split(&values.fill(line)?)?,
            Self::Words(words) => {
                words.iter().map(|word| values.fill(&word.to_string())).collect::<Result<_, _>>()?
            }
        };
        if words.iter().any(|word| word.contains('\0')) {
            return Err("a command cannot have a zero byte".to_owned());
        }
        match words.first() {
            Some(first) if !first.is_empty() => Ok(words),
            _ => Err("the command is empty; write one such as \"./server --port 7000\"".to_owned()),
        }
    }
}

fn split(line: &str) -> Result<Vec<String>, String> {
    let words = shlex::split(line).ok_or("a quote in this command is not closed")?;

    let is_operator = |word: &str| {
        ["&&", "||", "|", ";", "&"].contains(&word)
            || [">", "<", "2>", "`"].iter().any(|start| word.starts_with(start))
    };
    let has_variable = |word: &str| {
        word.split('$')
            .skip(1)
            .any(|rest| rest.starts_with(|it: char| it.is_ascii_uppercase() || "{(".contains(it)))
    };
    if let Some(word) = words.iter().find(|word| is_operator(word) || has_variable(word)) {
        return Err(format!(
            "no shell runs this command, so `{word}` would be a plain argument. If that is meant, write a list of words"
        ));
    }
    if let Some((name, _)) = words.first().and_then(|first| first.split_once('=')) {
        return Err(format!(
            "no shell runs this command; set the variable with env = {{ {name} = \"…\" }}"
        ));
    }
    Ok(words)
}

/// What each `{{name}}` stands for.
pub(super) struct Values(pub(super) BTreeMap<String, String>);

impl Values {
    /// Other text in double braces stays, such as a template of Go.
    pub(super) fn fill(&self, mut text: &str) -> Result<String, String> {
        let mut filled = String::new();
        while let Some(start) = text.find("{{") {
            let inside = &text[start + 2..];
            let Some((name, rest)) = inside.split_once("}}").filter(|(name, _)| is_name(name))
            else {
                filled += &text[..=start];
                text = &text[start + 1..];
                continue;
            };
            let Some(value) = self.0.get(name) else {
                let known = Vec::from_iter(self.0.keys().map(|name| format!("{{{{{name}}}}}")));
                return Err(format!(
                    "`{{{{{name}}}}}` has no value. Add it to [vars], or use one of {}",
                    known.join(", ")
                ));
            };
            filled += &text[..start];
            filled += value;
            text = rest;
        }
        Ok(filled + text)
    }
}

pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::{Command, Values};

    fn values() -> Values {
        Values(
            [("host", "db1"), ("flags", "-a -b")].map(|(a, b)| (a.to_owned(), b.to_owned())).into(),
        )
    }

    #[test]
    fn a_line_is_split_after_its_placeholders_are_filled() {
        let words = |line: &str| Command::Line(line.to_owned()).words(&values());
        assert_eq!(
            words("x {{flags}} '{{host}} 1'\n {{{host}}}").unwrap(),
            ["x", "-a", "-b", "db1 1", "{db1}"]
        );
        assert_eq!(words("x '{{ .IP }}' ^a$").unwrap(), ["x", "{{ .IP }}", "^a$"]);
        for wrong in ["", "x 'a", "x && y", "x >log", "x --dir=$HOME", "A=1 x", "x {{hots}}"] {
            assert!(words(wrong).is_err(), "{wrong}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 128, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn only_placeholders_change(before in "[{} é.]{0,8}", after in "[{} é.]{0,8}") {
            let filled = values().fill(&format!("{before}{{{{host}}}}{after}"));
            prop_assert_eq!(filled, Ok(format!("{before}db1{after}")));
        }

        #[test]
        fn quoted_words_come_back(words in prop::collection::vec("[a-z '\"\\\\é]{1,6}", 1..4)) {
            let line = shlex::try_join(words.iter().map(String::as_str)).unwrap();
            prop_assert_eq!(Command::Line(line).words(&values()), Ok(words));
        }
    }
}
