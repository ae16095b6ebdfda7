//! JSON Lines as a table: one object for each row, whose keys name the columns.

use std::collections::BTreeMap;
use std::fmt;

use csv::StringRecord;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::Value as Json;

use super::{Sheet, Wrong};

/// The most different keys. Each row has a cell for each.
const MOST_COLUMNS: usize = 1_024;

/// The entries of an object in the order of the file, which is that of the columns.
struct Entries(Vec<(String, Json)>);

impl<'de> Deserialize<'de> for Entries {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Entries {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some(entry) = map.next_entry()? {
            self.0.push(entry);
        }
        Ok(self)
    }
}

impl Sheet {
    /// The table of these lines, each with its number. A row may have fewer cells than there are columns.
    pub(crate) fn of_json_lines<'a>(
        lines: impl Iterator<Item = (usize, &'a str)>,
    ) -> Result<Self, Wrong> {
        let (mut names, mut places, mut rows) = (StringRecord::new(), BTreeMap::new(), Vec::new());
        for (line, text) in lines {
            let Entries(entries) = serde_json::from_str(text).map_err(|error| {
                (
                    line,
                    format!(
                        "each line must be one JSON object; this one is invalid at column {}",
                        error.column()
                    ),
                )
            })?;
            let mut cells: Vec<String> = Vec::new();
            for (key, value) in entries {
                let place = *places.entry(key).or_insert_with_key(|key: &String| {
                    names.push_field(key.trim());
                    names.len() - 1
                });
                if place == MOST_COLUMNS {
                    return Err((
                        line,
                        format!("there are more than {MOST_COLUMNS} different keys"),
                    ));
                }
                cells.resize(cells.len().max(place + 1), String::new());
                cells[place] = match value {
                    Json::Null => String::new(),
                    Json::String(text) => text.trim().to_owned(),
                    other => other.to_string(),
                };
            }
            rows.push((line, StringRecord::from(cells)));
        }
        Ok(Self { names, rows, decimal_comma: None, left_out: Vec::new() })
    }
}
