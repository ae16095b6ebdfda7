//! Conversions between settings, JSON and TOML text.

use crate::base::diagnostic::Diagnostic;
use crate::base::document::splice;
use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json, json};
use sim_core::settings::{Field, Origin, Settings, Value};

/// What stands at a path such as `fault[2].target`.
pub fn at<'a>(root: &'a Json, path: &str) -> Option<&'a Json> {
    path.split('.').try_fold(root, |value, step| {
        let (key, indices) = step.split_once('[').unwrap_or((step, ""));
        let indices = indices.split(['[', ']']).filter(|part| !part.is_empty());
        indices
            .map(str::parse)
            .try_fold(value.get(key)?, |value, index: Result<usize, _>| value.get(index.ok()?))
    })
}

/// Settings as they were written, without their places.
pub fn plain(settings: &Settings) -> Json {
    match &settings.value {
        Value::Bool(value) => json!(value),
        Value::Integer(number) => json!(number),
        Value::Float(number) => json!(number),
        Value::Text(text) => json!(text),
        Value::List(items) => items.iter().map(plain).collect(),
        Value::Table(fields) => {
            let fields = fields.iter().map(|(key, field)| (key.clone(), plain(&field.settings)));
            Json::Object(fields.collect::<Map<_, _>>())
        }
    }
}

/// Values as settings that were written nowhere: what [`plain`] leads back from.
pub fn settings(value: &Json) -> Settings {
    settings_at(value, Origin(0))
}

/// A value as people write it: text without quotes, anything else as TOML on one line.
pub(crate) fn text(value: &Json) -> String {
    match value {
        Json::String(text) => crate::base::diagnostic::clean(text),
        value => inline(value),
    }
}

/// A value as TOML on one line.
pub fn inline(value: &Json) -> String {
    toml::Value::try_from(value).map_or_else(|_| value.to_string(), |value| value.to_string())
}

/// A value as it can stand after `--set key=`: quoted only where it would be read as another.
pub(crate) fn argument(value: &Json) -> String {
    match value {
        Json::String(text) if toml::de::DeValue::parse(text).is_err() => text.clone(),
        value => inline(value),
    }
}

/// The settings that this value stands for, all written at one place.
pub(crate) fn settings_at(value: &Json, origin: Origin) -> Settings {
    let value = match value {
        Json::Bool(value) => Value::Bool(*value),
        Json::Number(number) => match number.as_i64() {
            Some(number) => Value::Integer(number),
            None => Value::Float(number.as_f64().unwrap_or(f64::MAX)),
        },
        Json::String(text) => Value::Text(text.clone()),
        Json::Array(items) => {
            Value::List(items.iter().map(|item| settings_at(item, origin)).collect())
        }
        Json::Object(fields) => {
            let field = |(key, value): (&String, &Json)| {
                (key.clone(), Field { key: origin, settings: settings_at(value, origin) })
            };
            Value::Table(fields.iter().map(field).collect())
        }
        Json::Null => Value::Table(BTreeMap::new()),
    };
    Settings { value, origin }
}

/// JSON for people and programs.
pub(crate) fn pretty(document: &Json) -> String {
    // A tree that was just built has nothing in it that could fail.
    serde_json::to_string_pretty(document).unwrap_or_default()
}

/// Reads a value, or notes why it cannot be read.
pub(crate) fn read<T: DeserializeOwned>(
    settings: &Settings,
    path: &str,
    root: &Settings,
    errors: &mut Vec<Diagnostic>,
) -> Option<T> {
    let mut error = match settings.read() {
        Ok(value) => return Some(value),
        Err(error) => error.under(path),
    };
    // What a table says of itself as a whole has no place of its own.
    if error.origin == Origin(0) {
        error.origin = settings.origin;
    }
    errors.push(Diagnostic::of_settings(&error, root));
    None
}

/// Reads the entry `key` of the document, if it is there.
pub(crate) fn section<T: DeserializeOwned>(
    root: &Settings,
    key: &str,
    errors: &mut Vec<Diagnostic>,
) -> Option<T> {
    read(root.get(key)?, key, root, errors)
}

/// Sets the value at a path, as if it had been written at `origin`.
pub(crate) fn set(root: &mut Settings, path: &str, value: impl serde::Serialize, origin: Origin) {
    // A section that is no table is reported where it is read.
    let _ = splice(root, path, origin, settings_at(&json!(value), origin));
}

/// Sets a value unless the scenario has one.
pub(crate) fn set_default(root: &mut Settings, path: &str, value: &Json) {
    if root.at(path).is_none() {
        set(root, path, value, Origin(0));
    }
}
