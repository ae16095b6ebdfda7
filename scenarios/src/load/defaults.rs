//! Versions of the defaults: what a key that is missing means in a file of an earlier release.
//!
//! Each value that a version changed stands here, and readers ask for it by its name. There will be no further
//! version: later fixes hold for every file, and stored runs name their edition.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value as Json};
use sim_core::corrections::Correction;
use sim_core::edition::Edition;
use sim_core::settings::Settings;
use sim_core::simulation::Entry;

/// The version that holds where a scenario in the long form names none.
pub(crate) const DEFAULTS: u32 = 7;

/// The latest version, which holds for the short form.
pub(crate) const NEWEST: u32 = 8;

/// A value that some version changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Change {
    /// Clients are processes of their own, a run is watched for a while after its end, and votes rank
    /// alike what an agent values alike.
    ClientsApart,
    /// Profiles have faults of links.
    LinkFaultsOfProfiles,
    /// Under profiles with crashes a sync takes time.
    SyncsTakeTime,
    /// Draws change settings of the workload and ranges, and leave what the scenario sets.
    DrawsLoads,
    /// Draws change more settings, and go further from the scenario's values.
    DrawsWidely,
    /// Draws spread the requests of clients that ask once.
    SpreadsRequests,
    /// Liars attack with some kinds of message only.
    SelectiveLiars,
    /// Draws switch on what the scenario has off.
    DrawsFromZero,
    /// Nodes, distances, costs, timeouts and times follow from what the scenario says.
    Derives,
}

/// The version since which each of them holds.
const CHANGES: [(Change, u32); 9] = [
    (Change::ClientsApart, 2),
    (Change::LinkFaultsOfProfiles, 3),
    (Change::SyncsTakeTime, 3),
    (Change::DrawsLoads, 4),
    (Change::DrawsWidely, 5),
    (Change::SpreadsRequests, 6),
    (Change::SelectiveLiars, 6),
    (Change::DrawsFromZero, 7),
    (Change::Derives, 8),
];

/// Settings that draws change only since a version.
const DRAWN: [(&str, u32); 6] = [
    ("local_health", 5),
    ("snapshot_after", 5),
    ("suspicion_factor", 5),
    ("trailing_entries", 5),
    ("transfer", 5),
    ("member_changes_at", 6),
];

/// Words that draws choose only since a version.
const DRAWN_WORDS: [(&str, u32); 1] = [("coordinator-clock", 8)];

/// Settings that presets have only since a version.
const PRESET: [(&str, u32); 1] = [("member_changes_at", 6)];

/// What the schema of a setting begins with that has another value since a version: `x-default-8`. The types in
/// Rust keep theirs.
const VALUE: &str = "x-default-";

/// The first version whose values stand in schemas.
const FIRST_IN_SCHEMAS: u32 = 8;

/// The schema of each setting of a protocol. It is made once, as that takes longer than all else about a point.
pub(crate) fn schemas(entry: &Entry) -> Arc<Map<String, Json>> {
    static KNOWN: Mutex<BTreeMap<&'static str, Arc<Map<String, Json>>>> =
        Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    let own = || {
        let [own, _] = (entry.keys)(&mut SchemaSettings::draft07().into_generator());
        Arc::new(own.get("properties").and_then(Json::as_object).cloned().unwrap_or_default())
    };
    Arc::clone(known.entry(entry.name).or_insert_with(own))
}

/// A version of the defaults.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Debug)]
pub(crate) struct Defaults(pub(crate) u32);

impl Defaults {
    /// Whether a change holds in this version.
    pub(crate) fn has(self, change: Change) -> bool {
        CHANGES.iter().any(|(known, since)| *known == change && self.0 >= *since)
    }

    /// The value that a setting has in this version, if it is not that of its type.
    pub(crate) fn value(self, schema: &Json) -> Option<&Json> {
        let versions = (FIRST_IN_SCHEMAS..=self.0).rev();
        versions.map(|version| &schema[format!("{VALUE}{version}")]).find(|value| !value.is_null())
    }

    /// Whether `sweep.draw` changes this setting.
    pub(crate) fn draws(self, key: &str) -> bool {
        !DRAWN.iter().any(|(known, since)| *known == key && self.0 < *since)
    }

    /// Whether `sweep.draw` may choose this word.
    pub(crate) fn draws_word(self, word: &Json) -> bool {
        !DRAWN_WORDS.iter().any(|(known, since)| *word == *known && self.0 < *since)
    }

    /// Whether presets set this setting.
    pub(crate) fn presets(self, key: &str) -> bool {
        !PRESET.iter().any(|(known, since)| *known == key && self.0 < *since)
    }
}

/// The edition that a scenario names. Only the releases up to the third wrote `corrections` without it.
pub(crate) fn edition(root: &Settings) -> Option<Edition> {
    let written = root.get("edition").and_then(|written| written.read().ok());
    written.or_else(|| root.get("corrections").map(|_| Edition::V3))
}

/// Whether an edition is that of an earlier release.
pub(crate) fn is_earlier(edition: Edition) -> bool {
    edition < Edition::LATEST
}

/// Whether these are the corrections of an earlier release, which had fewer.
pub(crate) fn are_earlier(corrections: &[Correction]) -> bool {
    Correction::ALL.iter().any(|it| !corrections.contains(it))
}

/// Whether a document runs under the rules of the fourth edition, as one that names no edition does.
pub(crate) fn has_current_rules(root: &Settings) -> bool {
    edition(root).is_none_or(|edition| edition >= Edition::V4)
}
