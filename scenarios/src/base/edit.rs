//! The changes that a command makes to its scenarios. Each knows where it comes from, so that an error can quote that.

use std::fmt;
use std::ops::Range;

use serde_json::Value as Json;

use crate::base::setting_names::path_of;
use crate::base::values::inline;

/// One setting, or one axis. It is displayed as the argument of `--set` or `--over`, which is also its stored form.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Edit {
    path: String,
    /// In TOML, or as a bare word. `None` if a flag lacks the `=`, which the loader reports.
    value: Option<String>,
    pub(crate) origin: Origin,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// `--set` or `--over`, or a stored sweep.
    Flag,
    /// Plain words. The list is empty if the edit follows from the line as a whole.
    Words(Vec<Part>),
    /// A default of the command, or one of its cases.
    Command,
}

/// The words behind a part of an edit, such as one fault of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Part {
    /// Its place in the displayed edit.
    pub(crate) span: Range<usize>,
    /// The place of each word in [`Edits::line`].
    pub(crate) words: Vec<Range<usize>>,
}

impl Edit {
    pub(crate) fn new(path: &str, value: &Json) -> Self {
        Self::of_text(path, inline(value))
    }

    pub(crate) fn of_text(path: &str, value: impl fmt::Display) -> Self {
        Self { path: path.to_owned(), value: Some(value.to_string()), origin: Origin::Command }
    }

    /// The path of the setting, also if its short name was used.
    pub(crate) fn path(&self) -> &str {
        path_of(self.path.trim())
    }

    pub(crate) fn value(&self) -> &str {
        self.value.as_deref().unwrap_or_default()
    }

    /// The word of this line from which its value comes, or else the whole line.
    pub(crate) fn word<'a>(&self, line: &'a str) -> &'a str {
        let Origin::Words(parts) = &self.origin else { return line };
        let quote = self.quote(line, self.path.len() + 1..self.to_string().len());
        let mut words = parts.iter().flat_map(|part| &part.words);
        let word = quote.and_then(|quote| words.find(|word| word.contains(&quote.span.start)));
        word.map_or(line, |word| &line[word.clone()])
    }

    /// The typed text behind a part of the displayed edit; `None` unless it comes from words of this line.
    pub(crate) fn quote<'a>(&self, line: &'a str, span: Range<usize>) -> Option<Quote<'a>> {
        let Origin::Words(parts) = &self.origin else { return None };
        let part =
            parts.iter().rfind(|part| (part.span.start..=part.span.end).contains(&span.start));
        let Some(Part { words, .. }) = part else { return Some(Quote::whole(line)) };

        let argument = self.to_string();
        let (first, last) = (words.first()?, words.last()?);
        let piece = argument.get(span.clone())?.trim_matches('"');
        if piece.starts_with('{') && words.len() > 1 {
            return Some(Quote { line, span: first.start..last.end, key: None });
        }

        // The key of a fault stands before its value. The first word has the kind in place of its key.
        let before = argument[..span.start].rsplit_once('=').map_or("", |it| it.0).trim_end();
        let named = before.rsplit([' ', '.']).next().unwrap_or_default();
        let key_of = |word: &Range<usize>| Some(line[word.clone()].split_once('=')?.0);
        let with_key = |key: &str| words.iter().rfind(|word| key_of(word) == Some(key));
        let word = with_key(piece).or_else(|| with_key(named)).unwrap_or(first);

        let key = key_of(word).filter(|key| !key.contains(['<', '>']));
        let value = word.start + key.map_or(0, |key| key.len() + 1);
        let span = match line[value..word.end].find(piece).filter(|_| !piece.is_empty()) {
            Some(at) => value + at..value + at + piece.len(),
            None => word.clone(),
        };
        Some(Quote { line, span, key })
    }
}

impl From<&str> for Edit {
    fn from(argument: &str) -> Self {
        let (path, value) = argument.split_once('=').unzip();
        let path = path.unwrap_or(argument).to_owned();
        Self { path, value: value.map(str::to_owned), origin: Origin::Flag }
    }
}

impl fmt::Display for Edit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.path)?;
        self.value.iter().try_for_each(|value| write!(f, "={value}"))
    }
}

/// All that a command lays over its scenarios.
#[derive(Clone, Debug, Default)]
pub(crate) struct Edits {
    pub(crate) set: Vec<Edit>,
    /// The axes.
    pub(crate) over: Vec<Edit>,
    pub(crate) profile: Option<String>,
    /// The plain words that were typed, with spaces between them.
    pub(crate) line: Option<String>,
}

impl Edits {
    pub(crate) fn of(set: impl IntoIterator<Item = Edit>) -> Self {
        Self { set: set.into_iter().collect(), ..Self::default() }
    }

    pub(crate) fn add(&mut self, path: &str, value: &Json) {
        self.set.push(Edit::new(path, value));
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Edit> {
        self.set.iter().chain(&self.over)
    }
}

/// A part of the plain words.
pub(crate) struct Quote<'a> {
    pub(crate) line: &'a str,
    pub(crate) span: Range<usize>,
    /// The key of the word, if the span is within one `key=value`.
    pub(crate) key: Option<&'a str>,
}

impl<'a> Quote<'a> {
    pub(crate) const fn whole(line: &'a str) -> Self {
        Self { line, span: 0..line.len(), key: None }
    }
}
