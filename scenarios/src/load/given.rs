//! The settings that the user gave, which an answer repeats once.

use sim_core::settings::{Settings, Value};

use crate::base::diagnostic::{clean, clipped};
use crate::base::lists::push_new;
use crate::base::sources::Sources;
use crate::base::values::{plain, text};
use crate::load::catalog;
use crate::load::grid::Axis;
use crate::load::identity::RESOLVED_FROM_PATH;
use crate::load::{curve, flags, machines};

/// The sections that describe the simulated system.
const SECTIONS: [&str; 6] = ["protocol", "workload", "network", "disk", "cost", "clock"];

/// Settings that an answer has in other words, or that only say where something is.
const SAID: [&str; 13] = [
    RESOLVED_FROM_PATH,
    "protocol.kind",
    "protocol.label",
    "protocol.nodes",
    "protocol.mutant",
    "protocol.command",
    "protocol.machine",
    "protocol.search",
    "protocol.files",
    "protocol.folder",
    "network.loss",
    "network.regions",
    "workload.answers",
];

/// These tables and patterns of a file of machines are too long for a heading.
const TABLES_OF_MACHINES: [&str; 12] = [
    "leader",
    "follower",
    "operator",
    "client",
    "vars",
    "search",
    "job",
    "agent",
    "providers",
    "script",
    "tool",
    "incident",
];

/// The longest value that is repeated.
const LONGEST: usize = 28;

/// A setting of the command line or of the user's file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Given {
    pub(crate) path: String,
    pub(crate) value: String,
    /// Whether it is from the command line.
    pub(crate) is_typed: bool,
}

/// The given settings that no axis varies, those of the command line first.
pub(crate) fn settings(root: &Settings, axes: &[Axis], sources: &Sources) -> Vec<Given> {
    let mut written: Vec<(String, &Settings)> = Vec::new();
    for section in SECTIONS {
        if let Some(Value::Table(fields)) = root.get(section).map(|it| &it.value) {
            let named = fields.iter().map(|(key, it)| (format!("{section}.{key}"), &it.settings));
            written.extend(named);
        }
    }
    written.extend(flags::written(root));
    written.extend(root.get("horizon").map(|horizon| ("horizon".to_owned(), horizon)));
    // `--set workload.truth.competence=…` makes a table, whose place is that of the path.
    let mut at = 0;
    while let Some((path, value)) = written.get(at).cloned() {
        let typed = sources.find(value.origin).and_then(|(source, span)| source.text.get(span));
        match &value.value {
            Value::Table(fields) if typed.is_none_or(|it| it.starts_with(&path)) => {
                written.remove(at);
                written
                    .extend(fields.iter().map(|(key, it)| (format!("{path}.{key}"), &it.settings)));
            }
            _ => at += 1,
        }
    }
    written.sort_by_key(|(_, value)| value.origin.0);
    let mut given = Vec::new();
    for (path, value) in written {
        let Some((source, span)) = sources.find(value.origin) else { continue };
        let is_varied = axes.iter().any(|axis| axis.path.starts_with(&path))
            || path == curve::RATE && curve::is_asked(root);
        if catalog::is_built_in(&source.name)
            || is_varied
            || TABLES_OF_MACHINES.iter().any(|key| path.strip_prefix("protocol.") == Some(key))
                && machines::is_listed_in(root)
            || SAID.iter().any(|it| path.starts_with(it))
        {
            continue;
        }
        let value = match (&value.value, source.text.get(span)) {
            // The name of a data file says more than the numbers that were read from it.
            (Value::List(_) | Value::Table(_), Some(typed)) if !typed.contains('\n') => {
                typed.replace(['"', '\'', ' '], "")
            }
            _ => text(&plain(value)),
        };
        let (value, is_typed) = (clipped(&clean(&value), LONGEST), source.name.starts_with("--"));
        given.push(Given { path, value, is_typed });
    }
    given.sort_by_key(|it| !it.is_typed);
    given
}

/// The sections that the user wrote something in, and the keys of `[workload]` and `[sweep]`.
pub(crate) fn keys(root: &Settings, axes: &[Axis], sources: &Sources) -> Vec<String> {
    let mut keys = Vec::new();
    let Value::Table(sections) = &root.value else { return keys };
    for (name, section) in sections {
        match &section.settings.value {
            Value::Table(fields) if ["workload", "sweep"].contains(&name.as_str()) => {
                let own = fields.iter().filter(|(_, it)| is_by_user(&it.settings, sources));
                keys.extend(own.map(|(key, _)| format!("{name}.{key}")));
            }
            // A table of peaks comes from a search or from a repeat command.
            Value::Table(_) | Value::Bool(false) if name == curve::CURVE => {}
            _ => keys.extend(is_by_user(&section.settings, sources).then(|| name.clone())),
        }
    }

    let varied = axes.iter().filter(|axis| axis.values.iter().any(|it| is_by_user(it, sources)));
    for axis in varied {
        push_new(&mut keys, axis.path.clone());
    }
    keys
}

/// Whether the user wrote any value within a setting.
fn is_by_user(setting: &Settings, sources: &Sources) -> bool {
    match &setting.value {
        Value::Table(fields) => fields.values().any(|it| is_by_user(&it.settings, sources)),
        Value::List(items) => items.iter().any(|item| is_by_user(item, sources)),
        _ => sources.find(setting.origin).is_some_and(|(it, _)| !catalog::is_built_in(&it.name)),
    }
}
