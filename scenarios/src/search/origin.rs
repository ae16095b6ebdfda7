//! The table `[found]` of a saved case: where it comes from, and what its scenario was like then.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};
use sim_core::digest::Digest;
use sim_core::settings::{self, Value};

use super::Request;
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::load::data::DRAWN;
use crate::load::point::{self, Edit, Point, at};
use crate::search::policy::Policy;
use crate::search::shrink::{Failure, in_toml, of_system};

const TABLE: &str = "found";

/// A longer value is recorded by its digest.
const LONGEST_VALUE: usize = 40;

/// These say where a program is and which version it has. A case is for the program as it will be.
const OF_CODE: [&str; 2] = [key::FILES.path, key::FOLDER.path];

/// An older file may lack any of these.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Origin {
    /// The name of the scenario that was searched.
    pub(super) scenario: Option<String>,
    /// The violated property, or the message of a panic.
    pub(super) failure: Option<String>,
    /// The settings that the scenario had written.
    pub(super) settings: Option<Map<String, Json>>,
    /// The digests of the real files that the nodes of a test had read, by their paths.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) files: BTreeMap<String, String>,
}

impl Origin {
    pub(super) fn new(request: &Request<'_>, written: &Point, failure: &Failure) -> Self {
        Self {
            scenario: Some(clean(&request.scenario.name)),
            failure: Some(failure.reason.clone()),
            settings: Some(settings_of(written)),
            files: BTreeMap::new(),
        }
    }

    /// The end of a saved file.
    pub(super) fn table(&self) -> String {
        format!("\n{}", in_toml(TABLE, &json!(self)))
    }

    /// `None` if the text is no saved case.
    pub(super) fn read(text: &str) -> Option<Self> {
        let mut root: toml::Table = text.parse().unwrap_or_default();
        if let Some(origin) = root.remove(TABLE).and_then(|table| table.try_into().ok()) {
            return Some(origin);
        }

        let (scenario, settings) = crate::load::migrate::cases::origin(text, &root)?;
        Some(Self { scenario: Some(scenario), settings, ..Self::default() })
    }

    /// The edits that give a saved case the settings which its scenario has changed, added or removed since. A user who
    /// fixes a scenario by a setting expects its case to pass.
    pub(super) fn edits(&self, saved: &Point, current: &Point) -> Vec<Edit> {
        let mut paths = match &self.settings {
            Some(then) => {
                let now = settings_of(current);
                then.keys()
                    .chain(now.keys())
                    .filter(|path| then.get(*path) != now.get(*path))
                    .cloned()
                    .collect()
            }
            None => of_system(current, false),
        };
        paths.sort();
        paths.dedup();

        let later = Policy::of(saved.entry).later_settings;
        let saved = saved.resolved();
        let current = current.resolved();
        let mut edits = Vec::new();
        for path in paths {
            let value = at(&current, &path);
            let is_later = later.contains(&path.as_str()) && at(&saved, &path).is_none();
            if at(&saved, &path) != value && !is_later && !OF_CODE.contains(&path.as_str()) {
                edits.push((path, value.map(point::settings)));
            }
        }
        edits
    }
}

/// The settings that a scenario has written, but for the pace of its load, which a case replaces.
pub(super) fn settings_of(point: &Point) -> Map<String, Json> {
    const DERIVED: settings::Origin = settings::Origin(0);
    let document = point.document();

    let mut paths = of_system(point, true);
    paths.retain(|path| !OF_CODE.contains(&path.as_str()));
    if document.get(key::LIVENESS_TIMEOUT.path).is_some_and(|patience| patience.origin != DERIVED) {
        paths.push("liveness_timeout".to_owned());
    }
    for section in ["workload", "network", "disk", "clock", "cost"] {
        let Some(Value::Table(fields)) = document.get(section).map(|table| &table.value) else {
            continue;
        };
        for (key, field) in fields {
            if field.settings.origin != DERIVED && !DRAWN.contains(&key.as_str()) {
                paths.push(format!("{section}.{key}"));
            }
        }
    }

    let resolved = point.resolved();
    let mut all = Map::new();
    for path in paths {
        let Some(value) = at(&resolved, &path) else { continue };
        let text = value.to_string();
        let is_plain = text.len() <= LONGEST_VALUE
            && !text.contains(char::is_control)
            && toml::Value::try_from(value).is_ok();
        let digest = || json!(format!("{:016x}", Digest::of(&text)));
        all.insert(path, if is_plain { value.clone() } else { digest() });
    }
    all
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn an_older_case_has_its_facts_in_comments() {
        let text = "# Shrunk from a, b, seed 1 (synod 0.1.6).\r\nnodes = 3\r\n\
                    # Settings of the scenario: {\"protocol.nodes\":3}\r\n# Faults of the test: crash\r\n";
        let expected =
            json!({ "scenario": "a, b", "failure": null, "settings": { "protocol.nodes": 3 } });
        assert_eq!(json!(Origin::read(text)), expected);
        assert_eq!(Origin::read("# Shrunk from five servers to three.\nname = \"a\""), None);
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn the_table_is_read_as_it_was_written(text in "(?s).{0,20}", number: i64) {
            let settings = json!({ "protocol.a": text, "protocol.b": { "c": [number] }, "workload.d": 1.0 });
            let files = BTreeMap::from([(text.clone(), "0".to_owned())]);
            let origin = Origin { scenario: Some(text.clone()), failure: Some(text), settings: settings.as_object().cloned(), files };
            prop_assert_eq!(Origin::read(&format!("[expect]\n{}", origin.table())), Some(origin));
        }
    }
}
