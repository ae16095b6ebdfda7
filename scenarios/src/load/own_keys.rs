//! The schemas of a protocol's own keys, which many passes consult.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value as Json};
use sim_core::simulation::Entry;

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
