//! Reads the JSON that programs print. Python writes lone surrogates, `NaN` and `Infinity`, which JSON does not have.

use std::sync::LazyLock;

use regex_lite::{Captures, Regex};
use serde::de::DeserializeOwned;

static STRING_OR_NUMBER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#""(?:[^"\\]|\\.)*"|(NaN|-?Infinity)"#).expect("the pattern is valid")
});

static ESCAPE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i)\\ud[89ab]..\\ud[c-f]..|(\\ud[89a-f]..)|\\.").expect("the pattern is valid")
});

/// A lone surrogate becomes U+FFFD, and such a number becomes its name.
pub(super) fn read<T: DeserializeOwned>(line: &str) -> serde_json::Result<T> {
    let of_escape = |escape: &Captures<'_>| match escape.get(1) {
        Some(_) => r"\ufffd".to_owned(),
        None => escape[0].to_owned(),
    };
    let of_token = |token: &Captures<'_>| match token.get(1) {
        Some(number) => format!("\"{}\"", number.as_str()),
        None => ESCAPE.replace_all(&token[0], of_escape).into_owned(),
    };
    // Most lines are valid, and the patterns take longer than the parser.
    serde_json::from_str(line)
        .or_else(|_| serde_json::from_str(&STRING_OR_NUMBER.replace_all(line, of_token)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::read;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 128, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn any_text_of_python_is_read(units in prop::collection::vec(prop_oneof![any::<u16>(), 0xd800..0xe000_u16], 0..6)) {
            let text = String::from_iter(units.iter().map(|unit| format!("\\u{unit:04x}")));
            let expected = [String::from_utf16_lossy(&units), "NaN".to_owned(), r"NaN \udc80".to_owned()];
            prop_assert_eq!(read::<[String; 3]>(&format!(r#"["{text}", NaN, "NaN \\udc80"]"#)).unwrap(), expected);
        }
    }
}
