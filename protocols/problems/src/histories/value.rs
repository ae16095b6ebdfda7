//! The values of recorded histories.

use std::collections::BTreeMap;
use std::fmt;

use serde_json::Value as Json;

/// A value.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub enum Value {
    /// Nothing.
    Nil,
    /// True or false.
    Bool(bool),
    /// A whole number.
    Number(i64),
    /// A string, and any number that is not whole.
    Text(String),
    /// A name such as `:ok`, without its colon.
    Word(String),
    /// A list, vector or set.
    List(Vec<Self>),
    /// A map.
    Map(Vec<(Self, Self)>),
}

/// Gives values numbers from 0 on.
#[derive(Default)]
pub struct Numbers<'a> {
    known: BTreeMap<&'a Value, u32>,
    /// The values, by their numbers.
    pub values: Vec<&'a Value>,
}

impl<'a> Numbers<'a> {
    /// Returns the number of a value.
    pub fn of(&mut self, value: &'a Value) -> u32 {
        *self.known.entry(value).or_insert_with(|| {
            self.values.push(value);
            self.values.len() as u32 - 1
        })
    }
}

impl Value {
    /// The text of a word or a string.
    pub fn name(&self) -> Option<&str> {
        match self {
            Self::Word(name) | Self::Text(name) => Some(name),
            _ => None,
        }
    }

    /// What a map has under a name.
    pub fn get(&self, name: &str) -> Option<&Self> {
        let Self::Map(pairs) = self else { return None };
        pairs.iter().find(|(key, _)| key.name() == Some(name)).map(|(_, value)| value)
    }

    /// The same, or nil.
    pub fn field(&self, name: &str) -> &Self {
        self.get(name).unwrap_or(&Self::Nil)
    }

    /// The items of a list, none of nil, or the value alone.
    pub fn items(&self) -> &[Self] {
        match self {
            Self::Nil => &[],
            Self::List(items) => items,
            one => std::slice::from_ref(one),
        }
    }

    /// The number that is written so; 1.0 is 1.
    pub fn number(text: &str) -> Self {
        let whole = match text.split_once('.') {
            Some((whole, rest)) if !rest.is_empty() && rest.bytes().all(|c| c == b'0') => whole,
            _ => text,
        };
        whole.parse().map_or_else(|_| Self::Text(text.to_owned()), Self::Number)
    }

    /// The value that JSON writes so.
    pub fn of_json(json: &Json) -> Self {
        match json {
            Json::Null => Self::Nil,
            Json::Bool(truth) => Self::Bool(*truth),
            Json::Number(number) => Self::number(&number.to_string()),
            Json::String(text) => Self::Text(text.clone()),
            Json::Array(items) => Self::List(items.iter().map(Self::of_json).collect()),
            Json::Object(fields) => {
                let pair = |(key, value): (&String, &Json)| {
                    (Self::Text(key.clone()), Self::of_json(value))
                };
                Self::Map(fields.iter().map(pair).collect())
            }
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Bool(truth) => write!(f, "{truth}"),
            Self::Number(number) => write!(f, "{number}"),
            Self::Text(text) => write!(f, "{text:?}"),
            Self::Word(name) => write!(f, ":{name}"),
            Self::List(items) => {
                let items = Vec::from_iter(items.iter().map(Self::to_string));
                write!(f, "[{}]", items.join(" "))
            }
            Self::Map(_) => f.write_str("{…}"),
        }
    }
}
