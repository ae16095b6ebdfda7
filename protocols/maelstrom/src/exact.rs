//! JSON that passes through unchanged: numbers keep all their digits, and a body the order of its keys.
//!
//! The features of `serde_json` for digits and order would change every [`Value`] in a build, so this uses its [`RawValue`].

use std::collections::BTreeMap;

use serde::{Serialize, Serializer};
use serde_json::Value;
use serde_json::value::RawValue;

/// How a string begins that stands for a number which [`Value`] cannot hold exactly.
const MARK: &str = "\0number ";

/// As in `serde_json`, which does not limit a raw value.
const DEEPEST: usize = 127;

fn has_floats(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_floats),
        Value::Object(fields) => fields.values().any(has_floats),
        other => other.is_f64(),
    }
}

/// Reads JSON; `None` if it is none. Numbers other than integers of 64 bits become marked strings.
pub(crate) fn parse(text: &str) -> Option<Value> {
    match serde_json::from_str(text) {
        Ok(value) if !has_floats(&value) => Some(value),
        // A number can also be too large for a float.
        _ => with_marks(serde_json::from_str(text).ok()?, DEEPEST),
    }
}

fn with_marks(raw: &RawValue, levels_left: usize) -> Option<Value> {
    let (text, inner) = (raw.get(), |raw| with_marks(raw, levels_left.checked_sub(1)?));
    match text.as_bytes().first()? {
        b'[' => serde_json::from_str::<Vec<&RawValue>>(text).ok()?.into_iter().map(inner).collect(),
        b'{' => {
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(text).ok()?;
            fields.into_iter().map(|(key, raw)| Some((key, inner(raw)?))).collect()
        }
        b'-' | b'0'..=b'9' => {
            let integer = serde_json::from_str(text).ok().filter(|it| !has_floats(it));
            integer.or_else(|| Some(format!("{MARK}{text}").into()))
        }
        _ => serde_json::from_str(text).ok(),
    }
}

/// A value whose marked strings are written as the numbers that they stand for.
struct Unmarked<'a>(&'a Value);

impl Serialize for Unmarked<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::Array(items) => serializer.collect_seq(items.iter().map(Unmarked)),
            Value::Object(fields) => {
                serializer.collect_map(fields.iter().map(|(key, it)| (key, Unmarked(it))))
            }
            other => {
                match digits(other).and_then(|it| serde_json::from_str::<&RawValue>(it).ok()) {
                    Some(number) => number.serialize(serializer),
                    None => other.serialize(serializer),
                }
            }
        }
    }
}

fn digits(value: &Value) -> Option<&str> {
    value.as_str()?.strip_prefix(MARK)
}

/// Writes what [`parse`] has read.
pub(crate) fn text(value: &Value) -> String {
    serde_json::to_string(&Unmarked(value)).expect("all keys are strings")
}

/// The nearest float to a number that [`parse`] has read.
pub(crate) fn float(value: &Value) -> Option<f64> {
    value.as_f64().or_else(|| serde_json::from_str(digits(value)?).ok())
}

/// The text of the `body` of a valid line. It has no blanks, which would count towards the size of a message.
pub(crate) fn body(line: &str) -> String {
    let fields: BTreeMap<String, &RawValue> = serde_json::from_str(line).unwrap_or_default();
    let mut body = fields.get("body").map(|raw| raw.get().to_owned()).unwrap_or_default();
    let (mut is_in_string, mut is_escaped) = (false, false);
    body.retain(|letter| {
        is_in_string ^= letter == '"' && !is_escaped;
        is_escaped = letter == '\\' && !is_escaped;
        is_in_string || !letter.is_ascii_whitespace()
    });
    body
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    use super::*;

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), ..Config::default() })]

        #[test]
        fn numbers_and_strings_survive(number in r"-?(0|[1-9][0-9]{0,40})(\.[0-9]{1,25})?(e-?[0-9]{1,3})?", word in ".*") {
            let word = Value::from(word);
            let spaced = format!("{{\"z\": [{number} , {word}], \"body\": {{}}}}");
            let line = format!("{{\"src\": \"body\", \"body\" : {spaced}, \"id\": 1}}\n");
            prop_assert_eq!(body(&line), format!("{{\"z\":[{number},{word}],\"body\":{{}}}}"));
            prop_assert_eq!(text(&parse(&line).expect("JSON")["body"]["z"]), format!("[{number},{word}]"));
        }

        #[test]
        fn what_is_no_json_is_refused(junk in r#"[\[\]{}",:\\ é0-9.e-]{0,12}"#) {
            let is_json = serde_json::from_str::<serde::de::IgnoredAny>(&junk).is_ok();
            prop_assert_eq!(parse(&junk).is_some(), is_json);
        }
    }
}
