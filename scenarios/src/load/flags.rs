//! The settings of real systems under their own names, written out as settings of a scenario.

use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{entry_mut, items_at, splice, take, text_of};
use crate::base::values::{plain, settings_at};
use crate::load::draft::compared::COMPARED;
use crate::load::own_keys::schemas;
use crate::systems::flag::{Flag, Given};
use crate::systems::{self, SYSTEMS, System};

/// A flag as it was written: its name, where that stands, and its value.
type Written = (String, Origin, Settings);

/// The flags of a system.
pub(crate) fn of(system: &str) -> &'static [Flag] {
    systems::find(system).map_or(&[], |system| system.flags)
}

/// The flag with this name, in any letter case.
pub(crate) fn find(system: &str, name: &str) -> Option<&'static Flag> {
    systems::find(system)?.flag(name)
}

/// The name and the schema of each system's table.
pub(crate) fn sections() -> impl Iterator<Item = (&'static str, Json)> {
    SYSTEMS.iter().map(|System { name: system, flags, .. }| {
        let mut keys = json!({});
        for (flag, description) in flags.iter().filter_map(|flag| Some((flag, flag.description()?)))
        {
            keys[flag.name()] =
                json!({ "type": ["string", "integer", "boolean"], "description": description });
        }
        // Further keys are other spellings, or tables that TOML makes of names with dots.
        let description =
            format!("Settings of {system} under their own names; they imply like = \"{system}\".");
        (*system, json!({ "type": "object", "description": description, "properties": keys }))
    })
}

/// The values of a table, whether the dots in their names were quoted or made tables.
fn flatten(prefix: &str, table: &Settings, all: &mut Vec<Written>) {
    let Value::Table(fields) = &table.value else { return };
    for (key, field) in fields {
        match field.settings.value {
            Value::Table(_) => flatten(&format!("{prefix}{key}."), &field.settings, all),
            _ => all.push((format!("{prefix}{key}"), field.key, field.settings.clone())),
        }
    }
}

/// The path and the value of each flag in the tables of systems.
pub(crate) fn written(root: &Settings) -> Vec<(String, &Settings)> {
    let mut open = Vec::from_iter(
        SYSTEMS.iter().filter_map(|it| Some((it.name.to_owned(), root.get(it.name)?))),
    );
    let mut all = Vec::new();
    while let Some((path, value)) = open.pop() {
        match &value.value {
            Value::Table(fields) => {
                open.extend(fields.iter().map(|(key, it)| (format!("{path}.{key}"), &it.settings)));
            }
            _ => all.push((path, value)),
        }
    }
    all
}

/// Takes the flags out of a protocol that names their system. Its own keys keep their meaning.
fn take_from_protocol(root: &mut Settings, entry: &Entry, system: &str) -> Vec<Written> {
    let is_like = |protocol: &&mut Settings| protocol.get("like").and_then(text_of) == Some(system);
    let Some(protocol) = entry_mut(root, "protocol").filter(is_like) else { return Vec::new() };
    let (mut all, keys) = (Vec::new(), schemas(entry));
    flatten("", protocol, &mut all);
    let head = |name: &str| name.split('.').next().unwrap_or_default().to_owned();
    let is_flag = |name: &str| !keys.contains_key(name) && find(system, name).is_some();
    // A table is taken whole, so that a misspelt name in it is reported.
    let heads: Vec<String> =
        all.iter().filter(|(name, ..)| is_flag(name)).map(|(name, ..)| head(name)).collect();
    all.retain(|(name, ..)| heads.contains(&head(name)) && !keys.contains_key(name));
    for (name, ..) in &all {
        take(protocol, name).or_else(|| take(protocol, &head(name)));
    }
    all
}

/// Replaces the flags of systems by the settings that they stand for, and by their preset. Returns each path that was
/// set, with the name of its flag.
pub(crate) fn apply(
    root: &mut Settings,
    entry: &Entry,
    errors: &mut Vec<Diagnostic>,
) -> Vec<[String; 2]> {
    let mut paths = Vec::new();
    for system in SYSTEMS.iter().map(|system| system.name) {
        let mut written = take_from_protocol(root, entry, system);
        if let Some(field) = take(root, system).filter(|_| !is_of_other_side(root, system)) {
            flatten("", &field.settings, &mut written);
            let origin = written.first().map_or(field.settings.origin, |(.., value)| value.origin);
            if let Err(error) = imply_preset(root, entry, system, &field.settings, origin) {
                errors.push(error);
                continue;
            }
        }
        if !written.is_empty() {
            errors.extend(write_out(root, system, &written, &mut paths).err());
        }
    }
    paths
}

/// Whether a system runs beside this configuration, so that its flags are meant for that side alone.
fn is_of_other_side(root: &Settings, system: &str) -> bool {
    let sides = items_at(root, COMPARED);
    sides.iter().any(|side| text_of(side) == Some(system))
        && root.at("protocol.like").and_then(text_of) != Some(system)
}

fn imply_preset(
    root: &mut Settings,
    entry: &Entry,
    system: &str,
    table: &Settings,
    origin: Origin,
) -> Result<(), Diagnostic> {
    if !matches!(table.value, Value::Table(_)) {
        let error = Diagnostic::new("E0301", format!("`{system}` must be a table"), origin);
        return Err(error.help(format!("synod explain {system} lists its settings")));
    }
    let has_preset = |entry: &Entry| entry.presets.iter().any(|preset| preset.name == system);
    if !has_preset(entry)
        || root.at("protocol.like").is_some_and(|like| text_of(like) != Some(system))
    {
        let owners = crate::base::registry::entries().iter().filter(|it| has_preset(it));
        let owners = Vec::from_iter(owners.map(|it| it.name)).join(" and ");
        let title = format!("flags of {system} apply only to {owners} with like={system}");
        return Err(Diagnostic::new("E0110", title, origin)
            .label("leave them out, or change the protocol and `like`"));
    }
    // The protocol is a table, or there would be no entry.
    let _ = splice(root, "protocol.like", origin, settings_at(&json!(system), origin));
    Ok(())
}

fn write_out(
    root: &mut Settings,
    system: &str,
    written: &[Written],
    paths: &mut Vec<[String; 2]>,
) -> Result<(), Diagnostic> {
    let wrong = |(name, _, value): &Written, reason: String| {
        Diagnostic::new("E0110", format!("wrong value for `{system}.{name}`"), value.origin)
            .label(reason)
    };
    let mut given = Given {
        flags: of(system),
        values: Vec::new(),
        has_file: root.get(systems::server_file::ServerFile::KEY).is_some(),
        protocol: root.get("protocol").map(plain).unwrap_or_default(),
    };
    for one @ (name, origin, value) in written {
        let Some(flag) = find(system, name) else {
            let names = Vec::from_iter(of(system).iter().flat_map(Flag::names));
            let title = format!("unknown key `{system}.{}`", clean(name));
            return Err(Diagnostic::unknown("E0107", title, *origin, name, &names));
        };
        if let Some(advice) = flag.advice() {
            return Err(Diagnostic::new(
                "E0110",
                format!("`{system}.{name}` is not modelled"),
                *origin,
            )
            .label(advice));
        }
        given.values.push((flag, flag.read(&plain(value)).map_err(|reason| wrong(one, reason))?));
    }
    let mut set: Vec<(String, Json)> = Vec::new();
    for ((flag, value), one @ (name, _, Settings { origin, .. })) in
        given.values.iter().zip(written)
    {
        for (key, value) in flag.settings(value, &given).map_err(|reason| wrong(one, reason))? {
            let path = if key.contains('.') { key.clone() } else { format!("protocol.{key}") };
            // Flags that decide a key together agree on it.
            if root.at(&path).is_some_and(|it| it.origin != Origin(0))
                && !set.contains(&(key.clone(), value.clone()))
            {
                let error = Diagnostic::new(
                    "E0110",
                    format!("`{system}.{name}` and `{key}` set the same"),
                    *origin,
                );
                return Err(error
                    .label("keep one of them")
                    .help(format!("{system}.{name}=VALUE replaces the value of a file")));
            }
            let _ = splice(root, &path, *origin, settings_at(&value, *origin));
            set.push((key, value));
            paths.push([path, format!("{system}.{name}")]);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::load::point::{build, settings};

    fn resolved(system: &str, flags: &Json) -> Result<Json, Vec<Diagnostic>> {
        let kind = crate::systems::protocol(system).unwrap().name;
        let document = json!({ "protocol": { "kind": kind }, system: flags });
        Ok(build("", settings(&document), Vec::new())?.resolved()["protocol"].take())
    }

    #[test]
    fn the_default_of_each_flag_agrees_with_its_preset() {
        for &System { name: system, flags, .. } in SYSTEMS {
            let preset = resolved(system, &json!({})).unwrap();
            for flag in flags.iter().filter(|flag| !flag.default.is_empty()) {
                let restated = resolved(system, &json!({ flag.name(): flag.default })).unwrap();
                for (key, value) in preset.as_object().unwrap() {
                    assert_eq!(&restated[key], value, "{system}.{}: {key}", flag.name());
                }
            }
        }
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn any_value_is_read_or_refused(text in "-?[0-9]{1,20}(ms|s|d)?|[a-zA-Z]{0,6}") {
            for &System { flags, .. } in SYSTEMS {
                for flag in flags {
                    let meaning = flag.read(&json!(text)).and_then(|value| {
                        flag.settings(&value, &Given { flags, values: vec![(flag, value.clone())], protocol: Json::Null, has_file: false })
                    });
                    match meaning {
                        Ok(settings) => prop_assert!(settings.keys().all(|key| flag.sets.contains(key)), "{}", flag.name()),
                        Err(reason) => prop_assert!(!reason.is_empty()),
                    }
                }
            }
        }
    }
}
