//! JSON as evaluation tools write it. Unlike `serde_json`, this keeps the order of keys, the digits of numbers and
//! the place of each value, and accepts Python's `NaN`.

use std::borrow::Cow;

use crate::formats::input::{DEEPEST, is_comment};

/// A value, which borrows its text from the file.
pub(super) struct Node<'a> {
    /// The offset of its first byte.
    pub(super) start: usize,
    pub(super) raw: &'a str,
    /// The entries of an object, or the items of a list with empty keys.
    pub(super) children: Vec<(Cow<'a, str>, Self)>,
}

impl<'a> Node<'a> {
    pub(super) fn is_object(&self) -> bool {
        self.raw.starts_with('{')
    }

    pub(super) fn is_list(&self) -> bool {
        self.raw.starts_with('[')
    }

    pub(super) fn is_nested(&self) -> bool {
        self.is_object() || self.is_list()
    }

    /// The value at a path such as `choices.0.text`. Keys may contain dots.
    pub(super) fn at(&self, path: &str) -> Option<&Self> {
        if self.is_list() {
            let (index, rest) = path.split_once('.').unwrap_or((path, ""));
            let (_, item) = self.children.get(index.parse::<usize>().ok()?)?;
            return if rest.is_empty() { Some(item) } else { item.at(rest) };
        }
        for (key, child) in &self.children {
            let found = match path.strip_prefix(&**key) {
                Some("") => Some(child),
                Some(rest) => rest.strip_prefix('.').and_then(|rest| child.at(rest)),
                None => None,
            };
            if found.is_some() {
                return found;
            }
        }
        None
    }

    /// The text at a path; empty if there is none.
    pub(super) fn text_at(&self, path: &str) -> Cow<'a, str> {
        self.at(path).map(Self::text).unwrap_or_default()
    }

    /// The value as the cell of a table. A list of plain values has commas between them.
    pub(super) fn text(&self) -> Cow<'a, str> {
        if self.is_list() && self.children.iter().all(|(_, item)| !item.is_nested()) {
            let items: Vec<_> = self.children.iter().map(|(_, item)| item.text()).collect();
            return items.join(", ").into();
        }
        match self.raw {
            "null" | "NaN" => "".into(),
            raw if raw.starts_with('"') => unquoted(raw),
            _ if self.is_nested() => self.rewritten(),
            raw => raw.into(),
        }
    }

    /// The value as `serde_json` writes it, with sorted keys and numbers as floats. Text has no quotes.
    pub(super) fn rewritten(&self) -> Cow<'a, str> {
        match serde_json::from_str(self.raw) {
            Ok(serde_json::Value::Null) => "".into(),
            Ok(serde_json::Value::String(text)) => text.trim().to_owned().into(),
            Ok(value) => value.to_string().into(),
            Err(_) => self.raw.into(),
        }
    }
}

/// The trimmed content of a string.
fn unquoted(raw: &str) -> Cow<'_, str> {
    let inner = &raw[1..raw.len() - 1];
    // Python writes lone surrogates, which stay as they are written.
    if inner.contains('\\')
        && let Ok(text) = serde_json::from_str::<String>(raw)
    {
        return text.trim().to_owned().into();
    }
    inner.trim().into()
}

/// Reads all values of a text: one document, or one on each line. The error is the offset of the first wrong byte.
pub(super) fn values(text: &str) -> Result<Vec<Node<'_>>, usize> {
    let (mut scanner, mut all) = (Scanner { text, at: 0 }, Vec::new());
    while let Some(byte) = scanner.peek() {
        let line = || text[scanner.at..].lines().next().unwrap_or_default();
        if !matches!(byte, b'{' | b'[') && is_comment(line()) {
            scanner.at += line().len();
        } else {
            all.push(scanner.value(0)?);
        }
    }
    Ok(all)
}

struct Scanner<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Scanner<'a> {
    /// The next byte that is no white space.
    fn peek(&mut self) -> Option<u8> {
        let bytes = self.text.as_bytes();
        while self.at < bytes.len() && bytes[self.at].is_ascii_whitespace() {
            self.at += 1;
        }
        bytes.get(self.at).copied()
    }

    fn takes(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte);
        self.at += usize::from(is_next);
        is_next
    }

    fn value(&mut self, depth: usize) -> Result<Node<'a>, usize> {
        let (first, start) = (self.peek(), self.at);
        let mut children = Vec::new();
        match first {
            Some(b'"') => _ = self.string()?,
            Some(b'{') if depth < DEEPEST => children = self.children(b'}', depth)?,
            Some(b'[') if depth < DEEPEST => children = self.children(b']', depth)?,
            _ => self.word()?,
        }
        Ok(Node { start, raw: &self.text[start..self.at], children })
    }

    fn children(&mut self, end: u8, depth: usize) -> Result<Vec<(Cow<'a, str>, Node<'a>)>, usize> {
        self.at += 1;
        let mut children = Vec::new();
        while !self.takes(end) {
            if !children.is_empty() && !self.takes(b',') {
                return Err(self.at);
            }
            let mut key = Cow::default();
            if end == b'}' {
                key = unquoted(self.string()?);
                if !self.takes(b':') {
                    return Err(self.at);
                }
            }
            children.push((key, self.value(depth + 1)?));
        }
        Ok(children)
    }

    /// A string with its quotes.
    fn string(&mut self) -> Result<&'a str, usize> {
        if !self.takes(b'"') {
            return Err(self.at);
        }
        let (bytes, start) = (self.text.as_bytes(), self.at - 1);
        loop {
            let rest = bytes.get(self.at..).ok_or(start)?;
            self.at += memchr::memchr3(b'"', b'\\', b'\n', rest).ok_or(start)? + 1;
            match bytes[self.at - 1] {
                b'"' => return Ok(&self.text[start..self.at]),
                b'\\' => self.at += 1,
                _ => return Err(start),
            }
        }
    }

    /// A number or a constant.
    fn word(&mut self) -> Result<(), usize> {
        let rest = &self.text[self.at..];
        let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || b"+-.".contains(byte);
        let word = &rest[..rest.bytes().take_while(is_part).count()];
        if !["null", "true", "false"].contains(&word) && word.parse::<f64>().is_err() {
            return Err(self.at);
        }
        self.at += word.len();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn paths_reach_keys_with_dots_and_items() {
        let text = r#"{"gpt-4": 1, "gpt-4.1": {"a": [3.10, NaN, 123456789012345678901234567890]}}"#;
        let root = &values(text).expect("JSON")[0];
        let found = ["0", "1", "2", "3"].map(|at| root.text_at(&format!("gpt-4.1.a.{at}")));
        assert_eq!(found, ["3.10", "", "123456789012345678901234567890", ""]);
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn strings_survive(key in "[a-c\"\\\\é]{1,4}", text in "\\PC{0,6}|[\\\\\"\n]{0,4}") {
            let written = format!("{:#}", json!({ &key: [{ "x": text }] }));
            let root = &values(&written).expect("JSON")[0];
            prop_assert_eq!(root.text_at(&format!("{key}.0.x")), text.trim());
        }

        #[test]
        fn valid_json_is_accepted_and_no_text_panics(text in "[{}\\[\\]\"\\\\:,1é \n]{0,9}") {
            let is_read = values(&text).is_ok();
            prop_assert!(is_read || serde_json::from_str::<serde_json::Value>(&text).is_err());
        }
    }
}
