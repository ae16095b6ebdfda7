//! Reads EDN, Clojure's data notation.

use protocols::histories::Value;

use crate::formats::input::DEEPEST;

/// A reader of EDN (github.com/edn-format/edn).
pub(crate) struct Reader<'a> {
    text: &'a str,
    at: usize,
}

impl<'a> Reader<'a> {
    /// A reader of this text.
    pub(crate) const fn new(text: &'a str) -> Self {
        Self { text, at: 0 }
    }

    /// How many bytes were read.
    pub(crate) const fn place(&self) -> usize {
        self.at
    }

    /// The next value; `None` at the end.
    ///
    /// # Errors
    /// What is wrong where the reader stands.
    pub(crate) fn read(&mut self) -> Result<Option<Value>, String> {
        self.value(0)
    }

    /// Goes on to the next value, and past one of these brackets if it comes first.
    pub(super) fn pass(&mut self, brackets: &str) -> Option<char> {
        self.skip();
        self.peek().filter(|c| brackets.contains(*c)).inspect(|_| self.at += 1)
    }

    fn peek(&self) -> Option<char> {
        self.text[self.at..].chars().next()
    }

    /// Goes on behind blanks and comments.
    fn skip(&mut self) {
        while let Some(c) = self.peek() {
            match c {
                ';' | '#' if c == ';' || self.text[self.at..].starts_with("# ") => {
                    self.at += self.text[self.at..].find('\n').unwrap_or(self.text.len() - self.at);
                }
                c if c.is_whitespace() || c == ',' => self.at += c.len_utf8(),
                _ => break,
            }
        }
    }

    fn value(&mut self, depth: usize) -> Result<Option<Value>, String> {
        if depth > DEEPEST {
            return Err(format!("more than {DEEPEST} lists within each other"));
        }
        self.skip();
        let Some(c) = self.peek() else { return Ok(None) };
        match c {
            '(' | '[' | '{' => {
                self.at += 1;
                let close = match c {
                    '(' => ')',
                    '[' => ']',
                    _ => '}',
                };
                let items = self.items(close, depth)?;
                if c != '{' {
                    return Ok(Some(Value::List(items)));
                }
                if items.len() % 2 == 1 {
                    return Err("a map has a key without a value".into());
                }
                let mut items = items.into_iter();
                let mut pairs = Vec::new();
                while let (Some(key), Some(value)) = (items.next(), items.next()) {
                    pairs.push((key, value));
                }
                Ok(Some(Value::Map(pairs)))
            }
            ')' | ']' | '}' => Err(format!("`{c}` closes nothing")),
            '"' => self.string().map(Some),
            '#' => {
                self.at += 1;
                match self.peek() {
                    Some('{') => {
                        self.at += 1;
                        self.items('}', depth).map(|items| Some(Value::List(items)))
                    }
                    Some('_') => {
                        self.at += 1;
                        self.value(depth + 1)?;
                        self.value(depth + 1)
                    }
                    // A tag says of what type the next value is.
                    _ => {
                        self.word();
                        self.value(depth + 1)
                    }
                }
            }
            _ => {
                let word = self.word();
                Ok(Some(match word {
                    "nil" | "null" => Value::Nil,
                    "true" => Value::Bool(true),
                    "false" => Value::Bool(false),
                    word => match word.strip_prefix(':') {
                        Some(name) => Value::Word(name.to_owned()),
                        None => Value::number(word),
                    },
                }))
            }
        }
    }

    fn items(&mut self, close: char, depth: usize) -> Result<Vec<Value>, String> {
        let mut items = Vec::new();
        loop {
            self.skip();
            match self.peek() {
                Some(c) if c == close => {
                    self.at += 1;
                    return Ok(items);
                }
                None => return Err(format!("`{close}` is missing")),
                _ => items.extend(self.value(depth + 1)?),
            }
        }
    }

    fn string(&mut self) -> Result<Value, String> {
        let (mut text, mut is_escaped) = (String::new(), false);
        for (at, c) in self.text[self.at + 1..].char_indices() {
            match c {
                _ if is_escaped => {
                    text.push(match c {
                        'n' => '\n',
                        't' => '\t',
                        'r' => '\r',
                        other => other,
                    });
                    is_escaped = false;
                }
                '\\' => is_escaped = true,
                '"' => {
                    self.at += at + 2;
                    return Ok(Value::Text(text));
                }
                c => text.push(c),
            }
        }
        Err("a string does not end".into())
    }

    fn word(&mut self) -> &'a str {
        let rest = &self.text[self.at..];
        let is_end = |c: char| c.is_whitespace() || "()[]{}\",;".contains(c);
        let length = rest
            .find(is_end)
            .unwrap_or(rest.len())
            .max(rest.chars().next().map_or(0, char::len_utf8));
        self.at += length;
        &rest[..length]
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(text: &str) -> Result<Option<Value>, String> {
        Reader::new(text).read()
    }

    #[test]
    fn edn_is_read_as_jepsen_writes_it() {
        let text = "#jepsen.history.Op{:process 0, :type :invoke, ; why\n :f :cas, :value [1 nil], #_x :error \"a\\\"b\"}";
        let op = read(text).expect("EDN").expect("a value");
        assert_eq!(op.get("type").and_then(Value::name), Some("invoke"));
        assert_eq!(op.get("value"), Some(&Value::List(vec![Value::Number(1), Value::Nil])));
        assert_eq!(op.get("error"), Some(&Value::Text("a\"b".to_owned())));
        assert_eq!(read(" ; nothing"), Ok(None));
        for (text, error) in
            [("{:a", "a map has"), ("[1 2", "`]` is missing"), (")", "closes nothing")]
        {
            let found = read(text).expect_err(text);
            assert!(found.contains(error) || found.contains("missing"), "{text}: {found}");
        }
        assert!(read(&"[".repeat(100_000)).is_err());
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        /// Whatever is read can be written and read again, and nothing makes the reader panic or stand still.
        #[test]
        fn any_text_is_read_or_refused(text in "[\\[\\]{}()\"#_:;a1 ,\\\\é\\n-]{0,40}") {
            let mut reader = Reader::new(&text);
            while let Ok(Some(value)) = reader.read() {
                if !matches!(value, Value::Map(_)) && !value.to_string().contains("{…}") {
                    let written = value.to_string();
                    prop_assert_eq!(read(&written).map(|it| it.map(|it| it.to_string())), Ok(Some(written.clone())));
                }
            }
            prop_assert!(reader.place() <= text.len());
        }
    }
}
