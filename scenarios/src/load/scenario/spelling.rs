//! Gives the listed values of a protocol and its workload their usual spelling, so that passes, labels and stored
//! runs see only one.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use sim_core::settings::{Settings, Value};
use sim_core::simulation::Entry;

use crate::base::document::{items, text_of};
use crate::load::point;
use crate::load::vocabulary::Vocabulary;

/// The tables whose keys are whole paths of settings.
const TABLES_OF_PATHS: [&str; 3] = ["sweep.over", "sweep.exclude", "expect.where"];

/// The vocabularies of the protocols of one scenario.
pub(super) struct Spelling(Vec<Arc<Vocabulary>>);

impl Spelling {
    pub(super) fn of(root: &Settings) -> Self {
        let mut vocabularies = Vec::new();
        if let Some(protocol) = root.get("protocol") {
            for table in items(protocol).iter().chain([protocol]) {
                let entry = table.get("kind").and_then(text_of).and_then(point::entry);
                vocabularies.extend(entry.map(vocabulary));
            }
        }
        Self(vocabularies)
    }

    /// Respells the values at and below `path`, which is empty for a whole scenario.
    pub(super) fn apply(&self, path: &str, settings: &mut Settings) {
        match &mut settings.value {
            Value::Text(word) => {
                let meanings: Vec<&str> =
                    self.0.iter().filter_map(|it| it.listed(path, word)).collect();
                if !meanings.is_empty() && !meanings.contains(&word.as_str()) {
                    *word = meanings[0].to_owned();
                }
            }
            Value::List(values) => {
                for value in values {
                    self.apply(path, value);
                }
            }
            Value::Table(fields) => {
                let has_paths = path.is_empty() || TABLES_OF_PATHS.contains(&path);
                for (key, field) in fields {
                    let inner = if has_paths { key.clone() } else { format!("{path}.{key}") };
                    self.apply(&inner, &mut field.settings);
                }
            }
            _ => {}
        }
    }
}

/// It is made once, since generating schemas is slow and a search loads many scenarios.
fn vocabulary(entry: &Entry) -> Arc<Vocabulary> {
    static KNOWN: Mutex<BTreeMap<&'static str, Arc<Vocabulary>>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    Arc::clone(known.entry(entry.name).or_insert_with(|| Arc::new(Vocabulary::of(entry))))
}
