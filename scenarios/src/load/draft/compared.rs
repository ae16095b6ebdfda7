//! The key `compared`: protocols that run side by side share their keys, and logs and stores their load.

use serde_json::json;
use sim_core::durability::NO_LOST_WRITE;
use sim_core::settings::Value;
use sim_core::simulation::Entry;

use super::point::{Context, RATE_OF_LONG_RUNS};
use super::{Draft, Step};
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{items_at, take_at};
use crate::base::registry;
use crate::base::values::section;
use crate::load::schema::own_keys;
use crate::systems;

pub(crate) const COMPARED: &str = "compared";

/// The settings of the common load.
pub(crate) const LOAD: [&str; 3] = ["workload.rate", "workload.keys", "protocol.preloaded"];

/// The default rate of logs.
const RATE: &str = "100/s";

/// Enough keys that requests seldom conflict. The few of the default are meant to provoke conflicts.
const KEYS: u32 = 1_000;

/// The paths of the keys that a protocol and its problem add.
fn own_paths(entry: &Entry) -> Vec<String> {
    let mut paths = Vec::new();
    for (section, keys) in ["protocol", "workload"].into_iter().zip(own_keys(entry).0) {
        paths.extend(keys.keys().map(|key| format!("{section}.{key}")));
    }
    paths
}

/// The protocols that the key names, itself or by a system.
fn sides(draft: &mut Draft<Context>) -> Vec<&'static Entry> {
    let names: Vec<String> = section(&draft.root, COMPARED, &mut draft.errors).unwrap_or_default();
    let written = items_at(&draft.root, COMPARED);
    let known: Vec<&str> = registry::entries().iter().map(|entry| entry.name).collect();
    let mut sides = Vec::new();
    for (name, item) in names.iter().zip(written) {
        if let Some(place) = known.iter().position(|known| known == name) {
            sides.push(&registry::entries()[place]);
        } else if let Some(entry) = systems::protocol(name) {
            sides.push(entry);
        } else {
            let title = "unknown protocol in `compared`".to_owned();
            draft.errors.push(Diagnostic::unknown("E0302", title, item.origin, name, &known));
        }
    }
    sides
}

/// Removes the keys that only other sides have, and gives a log or a store the load of a comparison. That does not
/// depend on the others, or a third side would change the order of two.
pub(super) fn match_sides(draft: &mut Draft<Context>) -> Step {
    let sides = sides(draft);
    let (Some(entry), [_, ..]) = (draft.context.entry, &sides[..]) else { return Ok(()) };
    let own = own_paths(entry);
    for path in sides.iter().flat_map(|side| own_paths(side)) {
        if !own.contains(&path) {
            take_at(&mut draft.root, &path);
        }
    }
    if entry.about.is_service {
        // Some stores count their lost writes only on request.
        if entry.properties.contains(&NO_LOST_WRITE) {
            draft.set_default("check", &json!([NO_LOST_WRITE]));
        }
        let is_long = entry.traits.has_controller && draft.root.at("protocol.like").is_some();
        set_load(draft, &own, if is_long { RATE_OF_LONG_RUNS } else { RATE });
    }
    Ok(())
}

fn set_load(draft: &mut Draft<Context>, own: &[String], usual: &str) {
    let [rate, keys, preloaded] = LOAD;
    let given = |key: &str| draft.root.get("workload").and_then(|workload| workload.get(key));
    if given("operations").is_some() {
        return;
    }
    // A closed loop pauses between requests in registers, and does not in logs.
    let is_closed = given("rate").is_some_and(|it| it.value == Value::Text("none".to_owned()));
    if is_closed {
        draft.assume("workload.think", &json!("0s"), "");
    } else if given("think").or(given("thinking")).is_none() {
        draft.assume(rate, &json!(usual), "");
    }
    if own.iter().any(|path| path == keys) {
        draft.assume(keys, &json!(KEYS), &format!("{KEYS} keys, written before"));
    }
    // The other stores do the same work for a key whether or not it was written.
    if own.iter().any(|path| path == preloaded) {
        draft.assume(preloaded, &json!(true), "");
    }
}
