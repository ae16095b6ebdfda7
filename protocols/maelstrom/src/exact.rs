//! JSON that passes through unchanged: numbers keep all their digits, and a body the order of its keys.
//!
//! `serde_json` does the parsing. Its features for digits and order would change every [`Value`] in a build, and a
//! `RawValue` keeps the blanks, which would count towards the size of a message.

use std::borrow::Cow;

use serde_json::Value;

/// How a string begins that stands for a number which [`Value`] cannot hold exactly, as JSON.
const MARK: &str = "\"\\u0000number ";

/// The strings, numbers, words and signs of valid JSON, without the blanks between them.
fn tokens(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        text = text.trim_ascii_start();
        let bytes = text.as_bytes();
        let mut end = 1;
        match bytes.first()? {
            b'"' => {
                while end < bytes.len() && bytes[end] != b'"' {
                    end += if bytes[end] == b'\\' { 2 } else { 1 };
                }
                end += 1;
            }
            b'{' | b'}' | b'[' | b']' | b',' | b':' => {}
            _ => {
                let ends = |it: &u8| matches!(it, b',' | b']' | b'}' | b':' | b'"' | ..=b' ');
                end += bytes[1..].iter().position(ends).unwrap_or(bytes.len() - 1);
            }
        }
        let token;
        (token, text) = text.split_at_checked(end).unwrap_or((text, ""));
        Some(token)
    })
}

fn is_inexact(token: &str) -> bool {
    token.starts_with(|c: char| c == '-' || c.is_ascii_digit())
        && (token == "-0" || token.parse::<i64>().is_err() && token.parse::<u64>().is_err())
}

/// Reads JSON; `None` if it is none. Numbers other than integers of 64 bits become marked strings.
pub(crate) fn parse(text: &str) -> Option<Value> {
    if !tokens(text).any(is_inexact) {
        return serde_json::from_str(text).ok();
    }
    serde_json::from_str::<serde::de::IgnoredAny>(text).ok()?;
    let marked = tokens(text).map(|token| match is_inexact(token) {
        true => Cow::Owned(format!("{MARK}{token}\"")),
        false => Cow::Borrowed(token),
    });
    serde_json::from_str(&marked.collect::<String>()).ok()
}

/// Writes what [`parse`] has read.
pub(crate) fn text(value: &Value) -> String {
    let text = value.to_string();
    if !text.contains(MARK) {
        return text;
    }
    tokens(&text)
        .map(|it| it.strip_prefix(MARK).map_or(it, |it| it.trim_end_matches('"')))
        .collect()
}

/// The nearest float to a number that [`parse`] has read.
pub(crate) fn float(value: &Value) -> Option<f64> {
    value.as_f64().or_else(|| serde_json::from_str(value.as_str()?.strip_prefix("\0number ")?).ok())
}

/// The text of the `body` of a valid line, without blanks.
pub(crate) fn body(line: &str) -> String {
    let (mut body, mut depth, mut last, mut is_inside) = (String::new(), 0, "", false);
    for token in tokens(line) {
        is_inside &= depth > 1 || !matches!(token, "," | "}");
        if is_inside {
            body += token;
        }
        match token {
            "{" | "[" => depth += 1,
            "}" | "]" => depth -= 1,
            ":" if depth == 1 && last == "\"body\"" => (body, is_inside) = (String::new(), true),
            _ => {}
        }
        last = token;
    }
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
