//! Names the settings of an example that still act in the user's case.

use serde_json::Value as Json;
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;

use super::has_own;
use crate::base::diagnostic::{clean, clipped};
use crate::base::numbers::spoken_range;
use crate::base::values::{plain, text};
use crate::load::derived::Assumed;
use crate::load::own_keys::schemas;

/// The tables whose keys are settings of the system.
const SECTIONS: [&str; 6] =
    ["protocol", "protocol.voters", "workload", "adversary", "network", "disk"];

/// What the heading and the assumed load name in any case.
const NAMED: [&str; 8] = [
    "protocol.kind",
    "protocol.nodes",
    "network.loss",
    "workload.clients",
    "workload.impartial",
    "workload.options",
    "workload.rate",
    "workload.until",
];

/// The settings without a place in the user's input, except those that equal the protocol's default.
pub(super) fn of(root: &Settings, entry: &Entry) -> Vec<Assumed> {
    let schemas = schemas(entry);
    let mut inherited = Vec::new();
    for section in SECTIONS {
        let Some(Value::Table(fields)) = root.at(section).map(|it| &it.value) else { continue };
        for (key, field) in fields {
            let (path, value) = (format!("{section}.{key}"), plain(&field.settings));
            let is_default =
                section == "protocol" && schemas.get(key).is_some_and(|it| it["default"] == value);
            let is_named = NAMED.iter().chain(&SECTIONS).any(|it| *it == path);
            if !is_default && !is_named && !has_own(&field.settings, &|it| it.origin != Origin(0)) {
                let words = clipped(&clean(&words(&path, key, &value)), 70);
                inherited.push(Assumed { path, words, reason: "from the example" });
            }
        }
    }
    inherited
}

fn words(path: &str, key: &str, value: &Json) -> String {
    match path {
        "workload.worth" => "the example's preferences".to_owned(),
        "workload.truth" => format!("competence {}", listed(&value["competence"])),
        "workload.drawn" => format!("{value} random outcomes"),
        "protocol.voters.veto" => format!("veto n{}", listed(value).replace(", ", ", n")),
        "disk.sync" => format!("fsync {}", listed(value)),
        "adversary.against" => format!("lies go to {}", listed(value)),
        _ if *value == true => key.to_owned(),
        _ => format!("{key} {}", listed(value)),
    }
}

fn listed(value: &Json) -> String {
    match value {
        Json::Array(items) => items.iter().map(listed).collect::<Vec<_>>().join(", "),
        Json::Object(fields) => {
            let field = |(key, value): (&String, &Json)| match key.as_str() {
                "dist" | "name" => listed(value),
                _ => format!("{key} {}", listed(value)),
            };
            fields.iter().map(field).collect::<Vec<_>>().join(" ")
        }
        _ => text(value).parse().map_or_else(|_| text(value), spoken_range),
    }
}
