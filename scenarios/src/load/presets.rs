//! Presets: `protocol.like` stands for the settings of a system that runs the protocol.

use sim_core::settings::{Field, Settings, Value};
use sim_core::simulation::Entry;
use sim_core::time::Duration;

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::read_at;
use crate::base::values::{plain, set, text};
use crate::load::data::settings_at;
use crate::systems::rules::Follower;
use crate::systems::{self, System};

const REQUEST_TIMEOUT: &str = "request_timeout";

pub(super) fn table(text: &str) -> serde_json::Map<String, serde_json::Value> {
    toml::from_str(text).expect("a test reads all presets")
}

/// Writes the settings out for which `protocol.like` stands; what the scenario
/// itself sets stays, and what the system derives from that follows it. `on_derived` gets the path, the words and the reason
/// of each such value. Returns the system that the settings stand for.
///
/// # Errors
/// That there is no such preset.
pub(crate) fn apply(
    document: &mut Settings,
    entry: &Entry,
    on_derived: &mut dyn FnMut(String, String, &'static str),
) -> Result<Option<&'static System>, Diagnostic> {
    let timeout = read_at::<Duration>(document, "workload.timeout");
    let timeout = timeout.filter(|time| !time.is_zero()).map(|time| serde_json::json!(time));
    // Without presets the key is unknown, like any other.
    let Value::Table(sections) = &mut document.value else { return Ok(None) };
    if entry.presets.is_empty() {
        return Ok(None);
    }
    let protocol = sections.get_mut("protocol").map(|field| &mut field.settings.value);
    let Some(Value::Table(protocol)) = protocol else { return Ok(None) };
    let Some(like) = protocol.remove("like") else { return Ok(None) };
    let origin = like.settings.origin;
    let names: Vec<&str> = entry.presets.iter().map(|preset| preset.name).collect();
    let Value::Text(name) = &like.settings.value else {
        return Err(Diagnostic::new("E0110", "wrong value for `protocol.like`", origin)
            .label(format!("one of: {}", names.join(", "))));
    };
    let Some(preset) = entry.presets.iter().find(|preset| preset.name == name) else {
        let title = format!("unknown preset `{}` of {}", clean(name), entry.name);
        return Err(Diagnostic::unknown("E0110", title, origin, name, &names));
    };
    let written =
        protocol.iter().map(|(key, field)| (key.clone(), plain(&field.settings))).collect();
    let mut written = serde_json::Value::Object(written);
    let mut settings = table(preset.settings);
    // The values of a user's own presets are the user's.
    let system = systems::find(preset.name);
    // The user's timeout for a request also holds for a client that has one of its own.
    let client = written.get("client").or_else(|| settings.get("client"));
    let has_own =
        settings.contains_key(REQUEST_TIMEOUT) || client.is_some_and(|it| it != "polling");
    if let Some(timeout) = timeout.filter(|_| has_own) {
        written[REQUEST_TIMEOUT] = timeout.clone();
        settings.insert(REQUEST_TIMEOUT.to_owned(), timeout);
    }
    let followers =
        system.map(|it| it.followers(&written, &settings.clone().into())).unwrap_or_default();
    for (key, value) in settings {
        let settings = settings_at(&value, origin);
        protocol.entry(key).or_insert(Field { key: origin, settings });
    }
    for Follower { key, value, reason } in followers {
        let path = format!("protocol.{key}");
        // A section that is no table is reported where it is read.
        set(document, &path, &value, origin);
        on_derived(path, format!("{} {}", key.replace('_', " "), text(&value)), reason);
    }
    Ok(system)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use crate::load::own_keys::schemas;
    use crate::load::point::{build, settings};

    #[test]
    fn a_preset_inherits_nothing_unchecked() {
        for entry in protocols::REGISTRY {
            for preset in entry.presets.iter().filter(|preset| preset.name != "paper") {
                let system = crate::systems::find(preset.name).expect(preset.name);
                let set: toml::Table = preset.settings.parse().unwrap();
                let listed = [system.checked, system.not_applicable]
                    .into_iter()
                    .flat_map(str::split_whitespace);
                let covered: BTreeSet<&str> =
                    set.keys().map(String::as_str).chain(listed).collect();
                let keys = schemas(entry);
                assert_eq!(
                    covered,
                    keys.keys().map(String::as_str).collect(),
                    "{} of {}",
                    preset.name,
                    entry.name
                );
            }
        }
    }

    #[test]
    fn an_old_name_of_a_preset_still_works() {
        let timeout = |like: &str| {
            let protocol = serde_json::json!({ "kind": "raft", "nodes": 3, "like": like });
            let document = serde_json::json!({ "horizon": "1s", "protocol": protocol });
            let point = build("", settings(&document), Vec::new()).expect("a preset");
            point.resolved()["protocol"]["election_timeout"].clone()
        };
        assert_eq!(timeout("cockroach"), timeout("cockroachdb"));
    }

    #[test]
    fn every_preset_can_be_run_and_gives_way_to_what_is_written() {
        for entry in protocols::REGISTRY {
            for preset in entry.presets {
                let resolved = |own: &str| {
                    let text = format!(
                        "horizon = \"1s\"\n[protocol]\nkind = \"{}\"\nnodes = 4\nlike = \"{}\"\n{own}",
                        entry.name, preset.name
                    );
                    let document = toml::from_str(&text).expect("TOML");
                    let point = build("", settings(&document), Vec::new());
                    point.expect("settings that can be run").resolved()["protocol"].clone()
                };
                let known: serde_json::Map<String, serde_json::Value> =
                    toml::from_str(preset.settings).expect("TOML");
                let all = resolved("");
                for (key, value) in &known {
                    let is_same_number = value.is_number() && all[key].as_f64() == value.as_f64();
                    assert!(is_same_number || all[key] == *value, "{} {key}", preset.name);
                }
                let timeout = ["heartbeat", "sync", "retransmit", "view_change_timeout"]
                    .into_iter()
                    .find(|key| all.get(*key).is_some())
                    .expect("each protocol with presets has one of these times");
                let written = resolved(&format!("{timeout} = \"20ms\"\n"));
                assert_eq!(written[timeout], "20ms", "{}", preset.name);
            }
        }
    }
}
