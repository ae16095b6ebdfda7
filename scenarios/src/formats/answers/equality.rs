//! The form in which answers are compared.

use protocols::problem::decision::folded;
use unicode_normalization::UnicodeNormalization as _;

/// Text in NFC, with the ordinary forms of full-width and half-width characters. NFKC would also make `2²` of `22`.
pub(crate) fn normalized(text: &str) -> String {
    if text.is_ascii() {
        return text.to_owned();
    }
    let mut narrow = String::new();
    for letter in text.chars() {
        match letter {
            '\u{3000}' | '\u{ff00}'..='\u{ffef}' => narrow.extend(letter.nfkd()),
            _ => narrow.push(letter),
        }
    }
    narrow.nfc().collect()
}

/// The key that equal answers share, and the spelling that is shown.
pub(super) fn key_and_spelling(text: &str) -> (String, String) {
    let normal = normalized(text);
    let number = normal.trim().replace('\u{2212}', "-");
    // Programs write a truth value as a word or as a number.
    let truth = ["false", "true"].iter().position(|word| number.eq_ignore_ascii_case(word));
    match decimal(truth.map_or(&number, |value| ["0", "1"][value])) {
        // No text has a NUL.
        Some(value) => (format!("\0{value}"), number.replace(',', "")),
        None => (normalized(&folded(&normal)).replace(", ", ","), text.to_owned()),
    }
}

pub(super) const CURRENCIES: [char; 5] = ['$', '€', '£', '¥', '₹'];

/// The marks of Markdown, LaTeX and quotations, which stand on both sides of an answer.
const MARKUP: [(&str, &str); 13] = [
    ("*", "*"),
    ("_", "_"),
    ("`", "`"),
    ("\"", "\""),
    ("'", "'"),
    ("“", "”"),
    ("$", "$"),
    ("\\(", "\\)"),
    ("\\[", "\\]"),
    ("\\boxed{", "}"),
    ("\\text{", "}"),
    ("\\textbf{", "}"),
    ("\\mathrm{", "}"),
];

/// The same for an answer without surrounding punctuation, markup and currency signs.
pub(super) fn loose_key_and_spelling(text: &str) -> (String, String) {
    let normal = normalized(text);
    let mut bare = normal.trim();
    while let Some(inner) = peeled(bare).map(str::trim).filter(|inner| !inner.is_empty()) {
        bare = inner;
    }
    match bare.strip_prefix(['-', '\u{2212}']).and_then(|rest| rest.strip_prefix(CURRENCIES)) {
        Some(amount) => key_and_spelling(&format!("-{amount}")),
        None => key_and_spelling(bare),
    }
}

/// A text without its outermost mark. Those that have a meaning stay, as in `5!`, `5%` and `(1, 2)`.
fn peeled(text: &str) -> Option<&str> {
    let between = |(start, end): &(&str, &str)| text.strip_prefix(start)?.strip_suffix(end);
    let choice = text.strip_prefix('(').unwrap_or(text).strip_suffix(')');
    MARKUP
        .iter()
        .find_map(between)
        .or_else(|| text.strip_suffix(['.', ',', ';', ':', '。']))
        .or_else(|| text.strip_suffix('!').filter(|it| it.ends_with(char::is_alphabetic)))
        .or_else(|| choice.filter(|it| it.chars().all(char::is_alphanumeric)))
        .or_else(|| text.strip_prefix("\\$"))
        .or_else(|| text.strip_prefix(CURRENCIES))
        .or_else(|| text.strip_suffix(CURRENCIES))
}

/// The exact value of a number, as its significant digits and an exponent. `None` for any other text, and for
/// digits with leading zeros, which are codes.
fn decimal(text: &str) -> Option<String> {
    let is_digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    if let Some((first, groups)) = whole.split_once(',')
        && !((1..=3).contains(&first.len()) && groups.split(',').all(|group| group.len() == 3))
    {
        return None;
    }
    let digits = whole.replace(',', "") + fraction;
    if digits.is_empty() || !is_digits(&digits) || whole.len() > 1 && whole.starts_with('0') {
        return None;
    }
    let exponent = i64::from(exponent.parse::<i32>().ok()?);
    let significant = digits.trim_end_matches('0');
    if significant.is_empty() {
        return Some("0".to_owned());
    }
    let exponent = exponent + (digits.len() - significant.len()) as i64 - fraction.len() as i64;
    let sign = if text.starts_with('-') { "-" } else { "" };
    Some(format!("{sign}{}e{exponent}", significant.trim_start_matches('0')))
}

/// Whether a cell is what tables write for a missing value.
pub(super) fn is_missing(cell: &str) -> bool {
    ["n/a", "#n/a", "nan", "null"].iter().any(|mark| cell.eq_ignore_ascii_case(mark))
}

/// The answer that a text states after its last mark, or else the whole text.
pub(super) fn after<'a>(text: &'a str, mark: Option<&str>) -> &'a str {
    match mark.and_then(|mark| text.rsplit_once(mark)) {
        Some((_, rest)) => rest.trim_start().lines().next().unwrap_or_default().trim(),
        None => text,
    }
}
#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn key(text: &str) -> String {
        key_and_spelling(text).0
    }

    #[test]
    fn spellings_of_one_answer_are_equal_and_no_others() {
        let groups: [&[&str]; 15] = [
            &["a,b", "A, b"],
            &["18", "18.0", "+18", "18.", "1.8E+01", "１８"],
            &["018"],
            &["-18", "−18.00"],
            &["0", "-0", "0.0", "0e5"],
            &[".5", "0.50", "5e-1"],
            &["65,960", "65960", "65,960.0"],
            &["6,5960"],
            &["9007199254740993"],
            &["9007199254740992"],
            &["café", "CAFE\u{301}", "ｃａｆé"],
            &["cafe"],
            &["ガ", "ｶﾞ"],
            &["2²"],
            &["22"],
        ];
        let all = || (0..).zip(groups).flat_map(|(at, group)| group.iter().map(move |it| (at, it)));
        for (group, text) in all() {
            for (other_group, other) in all() {
                assert_eq!(key(text) == key(other), group == other_group, "{text} and {other}");
            }
        }
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn numbers_are_equal_if_their_values_are(cents in -300_i32..300, step in 0..2) {
            let scientific = format!("{}e-2", cents + step);
            let plain = format!("{:.3}", f64::from(cents) / 100.0);
            prop_assert_eq!(key(&plain) == key(&scientific), step == 0);
        }

        #[test]
        fn markup_around_an_answer_is_ignored_if_loose(
            text in "[a-c]{1,3}|-?[1-9]%?|[1-9]!",
            layers in prop::collection::vec(prop::sample::select(MARKUP.to_vec()), 0..3),
        ) {
            let marked = layers.iter().fold(text.clone(), |it, (start, end)| format!("{start}{it}{end}"));
            prop_assert_eq!(loose_key_and_spelling(&format!("{marked}.")).0, key(&text));
        }

        #[test]
        fn the_shown_spelling_is_the_same_answer(text in "[0-9０.,eE+−é-]{0,7}") {
            let (own, spelling) = key_and_spelling(&text);
            prop_assert_eq!(key(&spelling), own);
        }
    }
}
