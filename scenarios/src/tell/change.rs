//! Reads values as `Debug` writes them, to shorten them and to tell how two differ.
//!
//! Every state and message has that form, so a protocol needs no code to be explained. Text that a type writes in its own
//! way is one value.

use std::collections::BTreeMap;

/// Values are taken apart to this depth, which bounds the stack and the time.
const DEEPEST: usize = 12;

/// A value up to this length is shown whole when it changes.
const SHORT: usize = 14;

/// A number with so many digits is a digest, of which the last few tell it from others.
const DIGEST_DIGITS: usize = 15;
const SHOWN_DIGITS: usize = 4;

/// A field that has changed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Change {
    pub(crate) path: String,
    /// What follows the path: `1 → 2`, `+= c0.1` or `-= c0.1`.
    pub(crate) how: String,
}

/// A value within another, with its key if it has one.
type Part<'a> = (Option<&'a str>, &'a str);

/// A struct, a tuple, a list, a map or a set.
pub(super) struct Compound<'a> {
    pub(super) name: &'a str,
    brackets: [char; 2],
    pub(super) parts: Vec<Part<'a>>,
}

impl<'a> Compound<'a> {
    pub(super) fn of(text: &'a str) -> Option<Self> {
        let open = text.find(['{', '[', '('])?;
        let name = text[..open].trim_end();
        if name.contains('"') {
            return None;
        }

        let mut parts = Vec::new();
        let mut key = None;
        let mut start = open + 1;
        let mut depth = 0_usize;
        let mut letters = text.char_indices().skip_while(|(at, _)| *at <= open);
        while let Some((at, letter)) = letters.next() {
            match letter {
                // Brackets and commas within quotes are text.
                '"' => loop {
                    match letters.next()?.1 {
                        '"' => break,
                        '\\' => _ = letters.next(),
                        _ => {}
                    }
                },
                '{' | '[' | '(' => depth += 1,
                '}' | ']' | ')' if depth > 0 => depth -= 1,
                ':' if depth == 0 && key.is_none() && text[at..].starts_with(": ") => {
                    key = Some(text[start..at].trim());
                    start = at + 1;
                }
                ',' | '}' | ']' | ')' if depth == 0 => {
                    let value = text[start..at].trim();
                    if !value.is_empty() && value != ".." {
                        parts.push((key.take(), value));
                    }
                    start = at + 1;
                    if letter != ',' {
                        let brackets = [text[open..].chars().next()?, letter];
                        return (start == text.len()).then_some(Self { name, brackets, parts });
                    }
                }
                _ => {}
            }
        }
        None
    }

    /// The one value within `Some(…)` or a newtype.
    pub(super) fn inner(&self) -> Option<&'a str> {
        match self.parts[..] {
            [(None, value)] if self.brackets[0] == '(' => Some(value),
            _ => None,
        }
    }
}

/// A value without `Some`, doubled names, signatures and most digits of its digests.
pub(crate) fn compact(text: &str) -> String {
    compact_at(text, 0)
}

fn compact_at(text: &str, depth: usize) -> String {
    let Some(value) = Compound::of(text).filter(|_| depth < DEEPEST) else {
        let is_digest =
            text.len() >= DIGEST_DIGITS && text.bytes().all(|byte| byte.is_ascii_digit());
        return if is_digest {
            format!("#{}", &text[text.len() - SHOWN_DIGITS..])
        } else {
            text.to_owned()
        };
    };
    if value.name == "Signature"
        && let Some((_, signer)) = value.parts.iter().find(|(key, _)| *key == Some("signer"))
    {
        return format!("by {signer}");
    }
    if let Some(inner) = value.inner()
        && (value.name == "Some"
            || Compound::of(inner).is_some_and(|inner| inner.name == value.name))
    {
        return compact_at(inner, depth + 1);
    }

    let mut parts = Vec::new();
    for (key, part) in value.parts {
        match key {
            Some("signature") => {}
            Some(key) => parts.push(format!(
                "{}: {}",
                compact_at(key, depth + 1),
                compact_at(part, depth + 1)
            )),
            None => parts.push(compact_at(part, depth + 1)),
        }
    }
    let [open, close] = value.brackets;
    format!("{}{open}{}{close}", value.name, parts.join(", "))
}

/// The innermost fields in which two values differ, in the order of their declaration. A field whose new value
/// `is_ignored` is left out.
pub(crate) fn between(before: &str, after: &str, is_ignored: &dyn Fn(&str) -> bool) -> Vec<Change> {
    let mut changes = Vec::new();
    compare("", before, after, 0, is_ignored, &mut changes);
    changes
}

fn compare(
    path: &str,
    before: &str,
    after: &str,
    depth: usize,
    is_ignored: &dyn Fn(&str) -> bool,
    changes: &mut Vec<Change>,
) {
    if before == after || is_ignored(after) {
        return;
    }
    let is_entered = depth < DEEPEST && (depth == 0 || before.len().max(after.len()) > SHORT);
    let (old, new) = match (Compound::of(before), Compound::of(after)) {
        (Some(old), Some(new)) if is_entered && old.name == new.name => (old, new),
        (old, _) => {
            // Of a variant that is gone, the name says enough.
            let name = old
                .map(|old| old.name)
                .filter(|name| before.len() > 2 * SHORT && !["", "Some"].contains(name));
            let how = format!("{} → {}", compact(name.unwrap_or(before)), compact(after));
            return changes.push(Change { path: path.to_owned(), how });
        }
    };
    if let (Some(before), Some(after)) = (old.inner(), new.inner()) {
        return compare(path, before, after, depth + 1, is_ignored, changes);
    }

    let Aligned { pairs, removed, added } = align(&old.parts, &new.parts);
    for (index, before, (key, after)) in pairs {
        let path = match key {
            _ if before == after => continue,
            Some(key) if path.is_empty() => compact(key),
            Some(key) => format!("{path}.{}", compact(key)),
            None => format!("{path}[{index}]"),
        };
        compare(&path, before, after, depth + 1, is_ignored, changes);
    }

    for (sign, parts) in [("-=", removed), ("+=", added)] {
        let mut items = Vec::new();
        for (key, value) in parts {
            items.push(key.map(|key| compact(key) + ": ").unwrap_or_default() + &compact(value));
        }
        if !items.is_empty() {
            changes.push(Change {
                path: path.to_owned(),
                how: format!("{sign} {}", items.join(", ")),
            });
        }
    }
}

/// The parts of two values, with their counterparts.
#[derive(Default)]
struct Aligned<'a> {
    /// The index, the old value and the new part.
    pairs: Vec<(usize, &'a str, Part<'a>)>,
    removed: Vec<Part<'a>>,
    added: Vec<Part<'a>>,
}

fn align<'a>(old: &[Part<'a>], new: &[Part<'a>]) -> Aligned<'a> {
    let mut aligned = Aligned::default();
    if old.iter().chain(new).all(|(key, _)| key.is_some()) {
        let mut unmatched = BTreeMap::from_iter(old.iter().copied());
        for (index, part) in new.iter().enumerate() {
            match unmatched.remove(&part.0) {
                Some(before) => aligned.pairs.push((index, before, *part)),
                None => aligned.added.push(*part),
            }
        }
        aligned.removed.extend(unmatched);
        return aligned;
    }

    // A list has changed between its equal ends. If that part has not become shorter, its items have kept their places.
    let front = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let ends = old[front..].iter().rev().zip(new[front..].iter().rev());
    let back = ends.take_while(|(old, new)| old == new).count();
    let [old, new] = [old, new].map(|parts| &parts[front..parts.len() - back]);

    let kept = if old.len() <= new.len() { old.len() } else { 0 };
    aligned.pairs.extend((0..kept).map(|index| (front + index, old[index].1, new[index])));
    aligned.removed.extend(&old[kept..]);
    aligned.added.extend(&new[kept..]);
    aligned
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn a_change_names_the_innermost_field() {
        let before =
            "Up(Node { term: 1, vote: None, log: Log { entries: [first@1, second@1, third@1] } })";
        let after =
            "Up(Node { term: 2, vote: Some(n1), log: Log { entries: [first@1, other@2] } })";
        let lines = Vec::from_iter(
            between(before, after, &|_| false).iter().map(|it| format!("{} {}", it.path, it.how)),
        );
        assert_eq!(
            lines,
            [
                "term 1 → 2",
                "vote None → n1",
                "log.entries -= second@1, third@1",
                "log.entries += other@2"
            ]
        );
        assert_eq!(
            compact("View(View { primary: Some(n0), digest: 12345678901234567, signature: S(1) })"),
            "View{primary: n0, digest: #4567}"
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn any_text_is_read(one in "[aé1(){}\\[\\]:, \"\\\\]{0,40}", other in "[aé(){}:, ]{0,40}") {
            prop_assert!(compact(&one).len() <= 2 * one.len());
            prop_assert!(between(&one, &other, &|_| false).len() <= 40);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: sampling::size(48, 256),
            rng_seed: RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn only_the_changed_entry_is_named(mut map: BTreeMap<u8, String>, key: u8, text in "[(\",:} ]{0,6}") {
            map.insert(key, text.clone());
            let before = format!("{map:?}");
            map.insert(key, "new".to_owned());
            let expected = Change { path: key.to_string(), how: format!("{text:?} → \"new\"") };
            prop_assert_eq!(between(&before, &format!("{map:?}"), &|_| false), [expected]);
        }
    }
}
