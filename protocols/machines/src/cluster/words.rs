//! Commands and values as a file writes them, and the placeholders in them.

use std::collections::BTreeMap;
use std::fmt;

use records::secrets;
use schemars::JsonSchema;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

/// A text, a number or a truth value that stands for its text, or a variable of the caller that has it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Scalar {
    Text(String),
    Integer(i64),
    Float(f64),
    Bool(bool),
    Outside(Outside),
}

/// A value that is never stored, and is masked in all output.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Outside {
    /// The variable in the environment of the caller.
    from_env: String,
}

impl Scalar {
    /// The variables of the caller that it needs, and that are not set.
    pub(super) fn unset(&self) -> Vec<&str> {
        let mut variables = Vec::new();
        match self {
            Self::Outside(Outside { from_env }) => variables.push(from_env.as_str()),
            Self::Text(text) => {
                for piece in pieces(text) {
                    if let Piece::OfCaller(variable) = piece {
                        variables.push(variable);
                    }
                }
            }
            _ => {}
        }
        variables.retain(|variable| secrets::value(variable).is_none());
        variables
    }
}

/// Stored results open without their secrets. Only a run needs them.
fn of_caller(variable: &str) -> String {
    secrets::value(variable).unwrap_or(secrets::MASK.to_owned())
}

impl fmt::Display for Scalar {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => text.fmt(f),
            Self::Integer(number) => number.fmt(f),
            Self::Float(number) => number.fmt(f),
            Self::Bool(truth) => truth.fmt(f),
            Self::Outside(Outside { from_env }) => of_caller(from_env).fmt(f),
        }
    }
}

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Any;
        impl<'de> Visitor<'de> for Any {
            type Value = Scalar;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a text, a number, or { from_env = \"NAME\" }")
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

            fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<Scalar, A::Error> {
                Outside::deserialize(MapAccessDeserializer::new(table)).map(Scalar::Outside)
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
    pub(super) fn texts(&self) -> Vec<Scalar> {
        match self {
            Self::Line(line) => vec![Scalar::Text(line.clone())],
            Self::Words(words) => words.clone(),
        }
    }

    /// At least one. A placeholder in a line may stand for several words, or for none.
    pub(super) fn words(&self, values: &Values) -> Result<Vec<String>, String> {
        let words = match self {
            Self::Line(line) => split(&values.fill(line)?)?,
            Self::Words(words) => {
                words.iter().map(|word| values.text_of(word)).collect::<Result<_, _>>()?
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
    /// A value from outside is taken as it is.
    pub(super) fn text_of(&self, written: &Scalar) -> Result<String, String> {
        match written {
            Scalar::Text(text) => self.fill(text),
            other => Ok(other.to_string()),
        }
    }

    pub(super) fn fill(&self, text: &str) -> Result<String, String> {
        let mut filled = String::new();
        for piece in pieces(text) {
            match piece {
                Piece::Text(text) => filled += text,
                Piece::OfCaller(variable) => filled += &of_caller(variable),
                Piece::Placeholder { name, written } => match self.0.get(name) {
                    Some(value) => filled += value,
                    // Stored results may have this as plain text, and must open. It is refused before a run.
                    None if written.contains(' ') => filled += written,
                    None => return Err(without_value(name, self.0.keys().map(String::as_str))),
                },
            }
        }
        Ok(filled)
    }
}

pub(super) fn without_value<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> String {
    let known = Vec::from_iter(known.map(|name| format!("{{{{{name}}}}}"))).join(", ");
    format!(
        "`{{{{{name}}}}}` has no value. Add it to [vars], or use one of {known}. \
         For the text itself, write \\{{{{{name}}}}} within single quotes"
    )
}

enum Piece<'a> {
    Text(&'a str),
    Placeholder { name: &'a str, written: &'a str },
    OfCaller(&'a str),
}

/// A backslash makes the two braces after it plain text. So is whatever is no name, such as `{{ .IP }}` of Go.
fn pieces(mut text: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    while let Some(start) = text.find("{{") {
        let (before, inside) = (&text[..start], &text[start + 2..]);
        let name = inside.trim_start_matches(' ');
        let variable = name.strip_prefix(secrets::OF_CALLER);
        let name = variable.unwrap_or(name);
        let (name, after) = name.split_at(name.find(|it| !is_of_name(it)).unwrap_or(name.len()));
        let rest = after.trim_start_matches(' ').strip_prefix("}}").filter(|_| !name.is_empty());

        text = match (before.strip_suffix('\\'), rest) {
            (Some(before), _) => {
                pieces.extend([Piece::Text(before), Piece::Text("{{")]);
                inside
            }
            (None, Some(rest)) if variable.is_some() => {
                pieces.extend([Piece::Text(before), Piece::OfCaller(name)]);
                rest
            }
            (None, Some(rest)) => {
                let written = &text[start..text.len() - rest.len()];
                pieces.extend([Piece::Text(before), Piece::Placeholder { name, written }]);
                rest
            }
            (None, None) => {
                pieces.push(Piece::Text(&text[..=start]));
                &text[start + 1..]
            }
        };
    }
    pieces.push(Piece::Text(text));
    pieces
}

/// The names of the placeholders in a text.
pub(super) fn placeholders(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for piece in pieces(text) {
        if let Piece::Placeholder { name, .. } = piece {
            names.push(name);
        }
    }
    names
}

/// Whether one of these texts has the placeholder with this name.
pub(super) fn is_used(name: &str, texts: &[Scalar]) -> bool {
    texts.iter().any(|it| matches!(it, Scalar::Text(text) if placeholders(text).contains(&name)))
}

const fn is_of_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(is_of_name)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::{Command, Values, placeholders};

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
        assert_eq!(
            words(r"x {{ host }} \{{host}} '\{{ end }}'").unwrap(),
            ["x", "db1", "{{host}}", "{{ end }}"]
        );
        assert_eq!(placeholders(r"{{a}} {{ b }} \{{c}} {{ .D }}"), ["a", "b"]);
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
        fn an_escaped_text_comes_back(text in r"(\{\{|\}\}|host|[ \\é}]){0,12}") {
            prop_assert_eq!(values().fill(&text.replace("{{", r"\{{")), Ok(text));
        }

        #[test]
        fn quoted_words_come_back(words in prop::collection::vec("[a-z '\"\\\\é]{1,6}", 1..4)) {
            let line = shlex::try_join(words.iter().map(String::as_str)).unwrap();
            prop_assert_eq!(Command::Line(line).words(&values()), Ok(words));
        }
    }
}
