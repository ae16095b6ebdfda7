//! The scenario that the configuration file of Patroni, Kafka or Sentinel stands for.
//!
//! It has only the settings that the model knows, so no password reaches a folder of results.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::base::diagnostic::clean;
use crate::base::overwrite::system_of;
use crate::formats::configuration::{self, Setting};
use crate::formats::sheet::Wrong;
use crate::load::flags;

/// What the last line of such a scenario begins with. The rest of it says which keys were used.
const NOTE: &str = "# read as ";

/// What people should know of a scenario that was made from such a file.
pub(crate) fn note(shown: &str, scenario: &str) -> Option<String> {
    system_of(Path::new(shown))?;
    Some(format!("note: {shown} is read as {}", scenario.lines().last()?.strip_prefix(NOTE)?))
}

/// Gives Patroni's settings the names of their flags. The last one of a name counts.
fn of_patroni(mut settings: Vec<Setting>) -> Result<Vec<Setting>, Wrong> {
    const DYNAMIC: &str = "bootstrap.dcs.";
    const HOSTS: [&str; 6] =
        ["etcd3.hosts", "etcd3.host", "etcd3.url", "etcd.hosts", "etcd.host", "etcd.url"];
    const SECTIONS: [&str; 5] = ["<<", "bootstrap", "dcs", "postgresql", "parameters"];

    // The output of `patronictl show-config` has the dynamic settings at the top. In a member's file they have no effect there.
    let is_of_member =
        settings.iter().any(|it| it.key == "scope" || it.key.starts_with("bootstrap."));
    // Patroni asks a single host for the others, so only a list tells their number.
    let hosts: usize = settings
        .iter()
        .filter(|it| HOSTS.contains(&&*it.key))
        .map(|it| it.value.split(',').count())
        .sum();
    // A member's own parameters override the dynamic ones.
    settings.sort_by_key(|it| !it.key.starts_with(DYNAMIC));

    for Setting { line, key, value } in &mut settings {
        if value == "*" && key.split('.').all(|step| SECTIONS.contains(&step)) {
            return Err((*line, "an alias may hide settings: write them out, or use the output of patronictl show-config".to_owned()));
        }
        let dynamic = key.strip_prefix(DYNAMIC).or((!is_of_member).then_some(key));
        *key = match dynamic.unwrap_or(key).strip_prefix("postgresql.parameters.").or(dynamic) {
            _ if HOSTS.contains(&key.as_str()) && hosts > 1 => {
                *value = hosts.to_string();
                HOSTS[0].to_owned()
            }
            Some(name) if !HOSTS.contains(&name) => name.to_owned(),
            _ if key.starts_with("tags.") && value != "false" => continue,
            _ => format!("local.{key}"),
        };
        if key == "pause" && is_on(value) {
            return Err((*line, "a paused cluster never fails over: remove `pause`".to_owned()));
        }
    }
    Ok(settings)
}

fn is_on(value: &str) -> bool {
    ["true", "on", "yes"].contains(&value.to_lowercase().as_str())
}

/// The text of the scenario. Each setting keeps its line, so that an error names the right one.
pub(crate) fn scenario(system: &str, text: &str) -> Result<String, Wrong> {
    let settings = match system {
        "patroni" => of_patroni(configuration::yaml(text)?)?,
        "kafka" => configuration::properties(text),
        _ => configuration::directives(text)?,
    };

    let (mut used, mut missing, mut ignored) = (BTreeMap::new(), BTreeSet::new(), BTreeSet::new());
    for setting in &settings {
        let is_failsafe = setting.key == "failsafe_mode" && is_on(&setting.value);
        match flags::find(system, &setting.key) {
            Some(flag) if flag.advice().is_some() || is_failsafe => {
                _ = missing.insert(setting.key.as_str());
            }
            Some(flag) => _ = used.insert(flag.name(), setting),
            None => _ = ignored.insert(setting.key.as_str()),
        }
    }
    let usual = ["local.scope", "broker.id", "node.id", "log.dirs", "bootstrap.servers"];
    if used.is_empty() && missing.is_empty() && !usual.iter().any(|key| ignored.contains(key)) {
        return Err((
            1,
            format!(
                "a file with this ending is read as the configuration of {system}, but it has none of its settings"
            ),
        ));
    }

    let mut used = Vec::from_iter(used);
    used.sort_by_key(|(_, setting)| setting.line);
    let mut lines = Vec::new();
    for (name, Setting { line, value, .. }) in &used {
        lines.resize(lines.len().max(line - 1), String::new());
        lines.push(match value.parse::<u32>() {
            // Under this name, a command line or a layout can replace it.
            Ok(copies) if *name == "replication.factor" => format!("nodes = {copies}"),
            _ => format!("{system}.{name} = {}", toml::Value::from(clean(value))),
        });
    }

    let names = Vec::from_iter(used.iter().map(|(_, setting)| setting.key.as_str()));
    let mut note = format!(
        "{NOTE}{system}. Used: {}.",
        if names.is_empty() { "no key".to_owned() } else { names.join(", ") }
    );
    if !missing.is_empty() {
        note += &format!(" Not modelled: {}.", Vec::from_iter(missing).join(", "));
    }
    lines
        .push(format!("protocol = \"{system}\"\n{note} Other keys, ignored: {}.\n", ignored.len()));
    Ok(lines.join("\n"))
}
