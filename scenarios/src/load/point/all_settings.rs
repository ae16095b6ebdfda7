//! The settings of a point that outlive it, as those of the sides of a comparison do.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::{Point, build, settings, text};
use crate::base::key::{self, Key};

/// All settings of a point, with their defaults. By default there are none.
#[derive(Clone, Debug, Default)]
pub(crate) struct AllSettings(Json);

impl Point {
    pub(crate) fn all_settings(&self) -> AllSettings {
        AllSettings(self.resolved())
    }
}

impl AllSettings {
    pub(crate) fn get<T: DeserializeOwned>(&self, key: Key<T>) -> Option<T> {
        key.of(&self.0)
    }

    /// The point again; `None` if it cannot be built here.
    pub(crate) fn point(&self) -> Option<Point> {
        build("", settings(&self.0), Vec::new()).ok()
    }

    /// The keys of a table whose value is this word.
    pub(crate) fn keys_with(&self, table: Key<Json>, word: &str) -> Vec<&str> {
        let all = table.at(&self.0).as_object().into_iter().flatten();
        all.filter(|(_, value)| *value == word).map(|(name, _)| name.as_str()).collect()
    }

    /// Each value as people write it, by its path. A fault has a path such as `fault[0].at`.
    pub(crate) fn in_words(&self) -> BTreeMap<String, String> {
        let mut found = BTreeMap::new();
        gather(&self.0, "", &mut found);
        found
    }
}

fn gather(value: &Json, path: &str, found: &mut BTreeMap<String, String>) {
    match value {
        Json::Array(faults) if path == key::FAULT.path => {
            for (place, fault) in faults.iter().enumerate() {
                gather(fault, &format!("{path}[{place}]"), found);
            }
        }
        Json::Object(fields) => {
            let dot = if path.is_empty() { "" } else { "." };
            for (name, value) in fields {
                gather(value, &format!("{path}{dot}{name}"), found);
            }
        }
        value => _ = found.insert(path.to_owned(), text(value)),
    }
}
