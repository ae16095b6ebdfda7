//! The warning for a key that is written, although its need is not met.

use std::collections::BTreeMap;

use records::guard::shielded;
use serde_json::{Value as Json, json};
use sim_core::fault::Fault;
use sim_core::settings::Settings;
use sim_core::setup::Setup;
use sim_core::simulation::Entry;
use sim_core::time::Duration;

use crate::base::document::items_at;
use crate::base::lists::distinct;
use crate::load::expect::entries;
use crate::load::grid::Axis;
use crate::load::need::{NEEDS, Need, PACE_NEEDS, SECTIONS};
use crate::load::point::Point;
use crate::load::schema;
use crate::team::is_open;

/// The schemas of those keys of a protocol and its workload that have a need, each with its section.
fn keys_with_needs(entry: &Entry) -> Vec<(&'static str, String, Json)> {
    let ([protocol, mut workload], _) = schema::own_keys(entry);
    for (key, need) in PACE_NEEDS {
        workload.insert(key.to_owned(), json!({ NEEDS: need }));
    }
    let mut found = Vec::new();
    for (section, keys) in SECTIONS.into_iter().zip([protocol, workload]) {
        for (key, schema) in keys {
            if schema[NEEDS].is_string() {
                found.push((section, key, schema));
            }
        }
    }
    found
}

/// A warning for each key that is written with another value than its default, and whose need no point meets.
pub(crate) fn notes(root: &Settings, axes: &[Axis], points: &[Point]) -> Vec<String> {
    let (mut unmet, mut met) = (Vec::new(), Vec::new());
    for entry in entries(points.iter()) {
        for (section, key, schema) in keys_with_needs(entry) {
            let Some(need) = Need::of(&schema) else { continue };
            let path = format!("{section}.{key}");
            let is_shared = !is_open(root, &path) || axes.iter().any(|axis| axis.path == path);
            let own = points.iter().filter(|point| point.entry.name == entry.name);
            let mut written =
                own.filter(|it| is_shared || is_in_table(it, section, &key)).peekable();
            let Some(first) = written.peek() else { continue };
            let mut defaults = vec![default(first, section, &key)];
            defaults.extend(value_of_preset(first, section, &key));
            let mut is_changed = false;
            let is_met = written.any(|point| {
                let resolved = point.resolved();
                is_changed |= !defaults.contains(&resolved[section][&key]);
                deploys_settings(point) || need.is_met(point.simulation.setup(), &resolved, section)
            });
            if is_met {
                met.push(path);
            } else if is_changed {
                unmet.push((path, need.to_string()));
            }
        }
    }
    // Protocols share a workload, and a key of it may be meant for one of them.
    unmet.retain(|(path, _)| !met.contains(path));
    let note = |(path, need)| format!("`{path}` has no effect here: it applies {need}");
    let mut notes = distinct(unmet.into_iter().map(note));
    notes.extend(ends_without_repetition(root));
    notes
}

/// A warning for each fault with an `until` that has nothing to end.
fn ends_without_repetition(root: &Settings) -> Vec<String> {
    let mut notes = Vec::new();
    for (place, fault) in items_at(root, "fault").iter().enumerate() {
        let repeats = ["profile", "every", "rate", "on"].iter().any(|key| fault.get(key).is_some());
        if fault.get("until").is_some() && !repeats {
            notes.push(format!(
                "`until` ends repetitions, and fault {} has none: `for` ends the fault, and \
                 `workload.until` ends the load",
                place + 1
            ));
        }
    }
    notes
}

/// The value that the preset of a point gives to a key.
fn value_of_preset(point: &Point, section: &str, key: &str) -> Option<Json> {
    let system = point.derived.system.filter(|_| section == "protocol")?;
    let preset = point.entry.presets.iter().find(|preset| preset.name == system.name)?;
    super::presets::table(preset.settings).remove(key)
}

/// Whether a key is in the table that an axis gives to a whole section, as several `[[protocol]]` do.
fn is_in_table(point: &Point, section: &str, key: &str) -> bool {
    point.params.iter().any(|(path, table)| path == section && table.get(key).is_some())
}

/// A deployment may meet a need in the middle of a run.
fn deploys_settings(point: &Point) -> bool {
    point.simulation.setup().faults.iter().any(|spec| match &spec.fault {
        Fault::Deploy { set, .. } => set.as_object().is_some_and(|keys| !keys.is_empty()),
        _ => false,
    })
}

/// The value of a key if nothing is written. Kept files write all defaults out, and get no warning for them.
fn default(point: &Point, section: &str, key: &str) -> Json {
    let empty = Settings::empty();
    let setup = Setup::new(point.simulation.setup().nodes, Duration::LONGEST);
    let Ok(Ok(plain)) = shielded(|| (point.entry.build)(&empty, &empty, setup)) else {
        return Json::Null;
    };
    let tables = match section {
        "protocol" => vec![json!(plain.config())],
        _ => vec![json!(plain.workload()), json!(plain.load())],
    };
    tables.iter().find_map(|table| table.get(key)).cloned().unwrap_or_default()
}

/// What those settings of a point need that have no effect in it, in words and by path.
pub(crate) fn needs(point: &Point) -> BTreeMap<String, String> {
    let (mut all, resolved) = (BTreeMap::new(), point.resolved());
    for (section, key, schema) in keys_with_needs(point.entry) {
        if let Some(need) = Need::of(&schema)
            && !need.is_met(point.simulation.setup(), &resolved, section)
        {
            all.insert(format!("{section}.{key}"), need.to_string());
        }
    }
    all
}
