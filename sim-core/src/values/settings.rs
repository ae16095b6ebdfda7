//! Settings tree with the source position of each value, for errors.
//!
//! Scenario files are read elsewhere; what arrives here is a tree of values with an [`Origin`]
//! each, and `serde` reads typed settings out of it. An error then points at the very value that
//! it is about, wherever that was written: file, profile or command line.

mod reader;

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{self, DeserializeOwned};

/// Source position of a value: a number assigned by the reader of the file. 0 is "unknown".
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Origin(pub u32);

/// A value with its source position.
#[derive(Clone, PartialEq, Debug)]
pub struct Settings {
    /// The value.
    pub value: Value,
    /// The source position.
    pub origin: Origin,
}

/// The value of a setting.
#[derive(Clone, PartialEq, Debug)]
pub enum Value {
    /// `true` or `false`.
    Bool(bool),
    /// A whole number.
    Integer(i64),
    /// A number with a point.
    Float(f64),
    /// A string.
    Text(String),
    /// An array.
    List(Vec<Settings>),
    /// A table.
    Table(BTreeMap<String, Field>),
}

/// An entry of a table.
#[derive(Clone, PartialEq, Debug)]
pub struct Field {
    /// The source position of the key.
    pub key: Origin,
    /// The value.
    pub settings: Settings,
}

impl Settings {
    /// Returns an empty table, without a source position: all defaults.
    pub const fn empty() -> Self {
        Self { value: Value::Table(BTreeMap::new()), origin: Origin(0) }
    }

    /// Returns the entry `key` of a table.
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.field(key).map(|field| &field.settings)
    }

    /// Returns the entry `key` of a table, with the position of its key.
    pub fn field(&self, key: &str) -> Option<&Field> {
        match &self.value {
            Value::Table(table) => table.get(key),
            _ => None,
        }
    }

    /// Returns the setting at a path such as `fault[2].target`.
    pub fn at(&self, path: &str) -> Option<&Self> {
        path.split('.').try_fold(self, |settings, step| {
            let (key, indices) = step.split_once('[').map_or((step, ""), |(key, rest)| (key, rest));
            let mut settings = settings.get(key)?;
            for index in indices.split(['[', ']']).filter(|part| !part.is_empty()) {
                let Value::List(items) = &settings.value else {
                    return None;
                };
                settings = items.get(index.parse::<usize>().ok()?)?;
            }
            Some(settings)
        })
    }

    /// Splits a table in two: the entries whose keys are in `keys`, and the others.
    pub fn split(&self, keys: &[&str]) -> (Self, Self) {
        let Value::Table(table) = &self.value else {
            return (self.clone(), self.clone());
        };
        let (inside, outside) =
            table.clone().into_iter().partition(|(key, _)| keys.contains(&key.as_str()));
        let wrap = |table| Self { value: Value::Table(table), origin: self.origin };
        (wrap(inside), wrap(outside))
    }

    /// Reads a typed value.
    ///
    /// # Errors
    /// The first invalid setting, with its position and path.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, SettingsError> {
        T::deserialize(self)
    }
}

/// A configuration error: a value that does not fit the others.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfigError {
    /// The path of the setting, such as `fault[2].at`; in an error of a protocol its own key.
    pub path: String,
    /// The error, and what to write instead.
    pub reason: String,
    /// Whether the scenario can still be run, with `allow_unsafe`.
    pub runnable: bool,
}

/// An invalid setting, with its path and source position.
#[derive(Clone, PartialEq, Debug)]
pub struct SettingsError {
    /// The kind of error.
    pub fault: SettingsErrorKind,
    /// The source position of the invalid key or value.
    pub origin: Origin,
    /// The path of the setting from where reading began, such as `latency.p99`.
    pub path: String,
}

/// Kinds of errors in settings.
#[derive(Clone, PartialEq, Debug)]
pub enum SettingsErrorKind {
    /// An unknown key.
    UnknownKey {
        /// The key.
        key: String,
        /// The known keys.
        expected: Vec<&'static str>,
    },
    /// An unknown word.
    UnknownWord {
        /// The word.
        word: String,
        /// The known words.
        expected: Vec<&'static str>,
    },
    /// A required key that is missing.
    MissingKey(&'static str),
    /// Any other error, as a sentence.
    Wrong(String),
}

impl SettingsError {
    /// Returns an error about the value written at `origin`.
    pub fn wrong(origin: Origin, reason: impl Into<String>) -> Self {
        Self { fault: SettingsErrorKind::Wrong(reason.into()), origin, path: String::new() }
    }

    fn new(fault: SettingsErrorKind) -> Self {
        Self { fault, origin: Origin(0), path: String::new() }
    }

    /// The same error, placed: the innermost place that is known wins.
    fn placed(mut self, origin: Origin) -> Self {
        if self.origin == Origin(0) {
            self.origin = origin;
        }
        self
    }

    /// Returns the same error, with `step` in front of its path.
    #[must_use]
    pub fn under(mut self, step: &str) -> Self {
        let dot = if self.path.is_empty() || self.path.starts_with('[') { "" } else { "." };
        self.path = format!("{step}{dot}{}", self.path);
        self
    }
}

impl fmt::Display for SettingsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.fault {
            SettingsErrorKind::UnknownKey { key, .. } => write!(f, "unknown key `{key}`"),
            SettingsErrorKind::UnknownWord { word, .. } => write!(f, "unknown word `{word}`"),
            SettingsErrorKind::MissingKey(key) => write!(f, "the key `{key}` is missing"),
            SettingsErrorKind::Wrong(reason) => f.write_str(reason),
        }
    }
}

impl std::error::Error for SettingsError {}

impl de::Error for SettingsError {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self::new(SettingsErrorKind::Wrong(message.to_string()))
    }

    fn invalid_type(found: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        let expected = in_words(expected);
        let hint = match found {
            de::Unexpected::Signed(number) if !expected.contains("number") => {
                format!(" (a bare {number} has no unit)")
            }
            _ => String::new(),
        };
        Self::new(SettingsErrorKind::Wrong(format!("expected {expected}, found {found}{hint}")))
    }

    fn invalid_value(found: de::Unexpected<'_>, expected: &dyn de::Expected) -> Self {
        Self::new(SettingsErrorKind::Wrong(format!(
            "expected {}, found {found}",
            in_words(expected)
        )))
    }

    fn unknown_field(field: &str, expected: &'static [&'static str]) -> Self {
        Self::new(SettingsErrorKind::UnknownKey {
            key: field.to_owned(),
            expected: expected.to_vec(),
        })
    }

    fn unknown_variant(variant: &str, expected: &'static [&'static str]) -> Self {
        Self::new(SettingsErrorKind::UnknownWord {
            word: variant.to_owned(),
            expected: expected.to_vec(),
        })
    }

    fn missing_field(field: &'static str) -> Self {
        Self::new(SettingsErrorKind::MissingKey(field))
    }
}

/// What was expected in the words of those who write files, where `serde` names a type of Rust.
fn in_words(expected: &dyn de::Expected) -> String {
    match expected.to_string().as_str() {
        "u8" | "u16" | "u32" | "u64" | "usize" => "a whole number of at least 0".to_owned(),
        "i8" | "i16" | "i32" | "i64" => "a whole number".to_owned(),
        "f32" | "f64" => "a number".to_owned(),
        "a boolean" => "true or false".to_owned(),
        "a string" => "text, in quotes".to_owned(),
        "a sequence" => "a list".to_owned(),
        "a map" => "a table".to_owned(),
        words => words.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;
    use crate::values::time::Duration;

    #[derive(Deserialize, Debug, Default, PartialEq)]
    #[serde(deny_unknown_fields, default)]
    struct Timing {
        timeout: Duration,
        names: Vec<String>,
    }

    #[derive(Deserialize, Debug)]
    #[serde(deny_unknown_fields)]
    struct Outer {
        timing: Timing,
    }

    fn text(text: &str, origin: u32) -> Settings {
        Settings { value: Value::Text(text.to_owned()), origin: Origin(origin) }
    }

    fn table(entries: Vec<(&str, u32, Settings)>) -> Settings {
        let entries = entries.into_iter().map(|(key, origin, settings)| {
            (key.to_owned(), Field { key: Origin(origin), settings })
        });
        Settings { value: Value::Table(entries.collect()), origin: Origin(99) }
    }

    #[test]
    fn a_wrong_value_is_found_at_its_own_place() {
        let inner = table(vec![("timeout", 1, text("5", 2))]);
        let outer = table(vec![("timing", 3, inner)]);
        let error = outer.read::<Outer>().map(|outer| outer.timing).unwrap_err();
        assert_eq!((error.origin, error.path.as_str()), (Origin(2), "timing.timeout"));
        assert!(error.to_string().contains("no unit"), "{error}");
    }

    #[test]
    fn an_unknown_key_is_found_at_the_key_with_what_could_stand_there() {
        let error = table(vec![("tmeout", 7, text("5ms", 8))]).read::<Timing>().unwrap_err();
        assert_eq!((error.origin, error.path.as_str()), (Origin(7), "tmeout"));
        let SettingsErrorKind::UnknownKey { expected, .. } = error.fault else {
            panic!("{error:?}")
        };
        assert_eq!(expected, ["timeout", "names"]);
    }

    #[test]
    fn an_element_of_a_list_is_found_by_its_index() {
        let bad = Settings { value: Value::Integer(3), origin: Origin(5) };
        let list = Settings { value: Value::List(vec![text("a", 4), bad]), origin: Origin(1) };
        let settings = table(vec![("names", 1, list)]);
        let error = settings.read::<Timing>().unwrap_err();
        assert_eq!((error.origin, error.path.as_str()), (Origin(5), "names[1]"));
        assert_eq!(settings.at("names[1]").unwrap().origin, Origin(5));
    }

    #[test]
    fn what_was_expected_is_said_in_the_words_of_a_file() {
        #[derive(Deserialize, Debug)]
        #[serde(deny_unknown_fields)]
        struct Words {
            _count: Option<u32>,
            _on: Option<bool>,
            _names: Option<Vec<String>>,
            _timing: Option<Timing>,
        }
        for (key, value, says) in [
            ("_count", Value::Integer(-1), "expected a whole number of at least 0"),
            ("_count", Value::Text("x".into()), "expected a whole number of at least 0"),
            ("_on", Value::Integer(1), "expected true or false"),
            ("_names", Value::Integer(1), "expected a list"),
            (
                "_names",
                Value::List(vec![text("a", 1), Settings::empty()]),
                "expected text, in quotes",
            ),
            ("_timing", Value::Text("5ms".into()), "expected a table: { timeout = …, names = … }"),
        ] {
            let settings = table(vec![(key, 1, Settings { value, origin: Origin(2) })]);
            let error = settings.read::<Words>().unwrap_err();
            assert!(error.to_string().starts_with(says), "{key}: {error}");
        }
    }

    #[test]
    fn what_is_left_out_takes_its_default_and_what_must_be_there_is_missed() {
        assert_eq!(Settings::empty().read::<Timing>().unwrap(), Timing::default());
        let error = Settings::empty().read::<Outer>().unwrap_err();
        assert_eq!(error.fault, SettingsErrorKind::MissingKey("timing"));
    }
}
