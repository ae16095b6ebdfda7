//! Whether the commands of a scenario may be executed, and how much of them is shown to others.

use records::secrets;
use serde_json::{Value as Json, json};

use super::as_written::FROM_ENV;
use super::machines::JOB;
use super::point::Point;
use super::program::has_folder;
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::lists::push_new;
use crate::base::values::{inline, text};

/// The flag with which a command executes the commands of stored runs.
pub(crate) const ALLOW: &str = "--allow-commands";

/// Notes that stored results were opened. No program is started after that, unless a command [admits](admit) it.
pub(crate) fn distrust() {
    #[cfg(all(unix, feature = "programs"))]
    maelstrom::permit::distrust();
}

pub(crate) fn admit() {
    #[cfg(all(unix, feature = "programs"))]
    maelstrom::permit::admit();
}

/// Whether a run of this point executes commands.
pub(crate) fn has_commands(point: &Point) -> bool {
    has_folder(Some(point.entry.name))
}

/// Whether it has commands that this process does not execute, since it only reads stored results.
pub(crate) fn is_withheld(point: &Point) -> bool {
    #[cfg(all(unix, feature = "programs"))]
    if point.entry.name == super::program::PROGRAM {
        return !maelstrom::permit::may_execute();
    }
    has_commands(point) && !point.simulation.facts().is_repeatable
}

/// What follows a printed command that repeats stored runs of these points.
pub(crate) fn flag_for<'a>(points: impl IntoIterator<Item = &'a Point>) -> String {
    if points.into_iter().any(has_commands) { format!(" {ALLOW}") } else { String::new() }
}

/// A scenario without the variables and the files of its programs, for a page that is sent to others.
pub(crate) fn without_surroundings(text: &str) -> String {
    fn remove(value: &mut Json) {
        if let Some(table) = value.as_object_mut() {
            table.retain(|key, _| !["env", "environment", "files"].contains(&key.as_str()));
        }
        value.as_array_mut().into_iter().flatten().for_each(remove);
    }
    let mut root: Json = toml::from_str(text).unwrap_or_else(|_| json!({}));
    if let Some(protocol) = root.get_mut("protocol") {
        remove(protocol);
        for key in ["machine", "client", JOB] {
            protocol.get_mut(key).into_iter().for_each(remove);
        }
        // An earlier release has stored secrets as they were.
        for (name, value) in
            protocol.get_mut("vars").and_then(Json::as_object_mut).into_iter().flatten()
        {
            if value.as_str().is_some_and(|text| secrets::is_secret(name, text)) {
                *value = json!(secrets::MASK);
            }
        }
    }
    super::scenario::written(&root)
}

/// Adds a line for each setting that decides what is executed.
pub(crate) fn describe(point: &Point, lines: &mut Vec<String>) {
    let resolved = point.resolved();
    describe_part(key::PROTOCOL.at(&resolved), lines);
    describe_part(key::FAULT.at(&resolved), lines);
}

fn describe_part(settings: &Json, lines: &mut Vec<String>) {
    settings.as_array().into_iter().flatten().for_each(|item| describe_part(item, lines));
    for (key, value) in settings.as_object().into_iter().flatten() {
        let name_of = |item: &Json| text(item).split('=').next().unwrap_or_default().to_owned();
        let shown = match (key.as_str(), value) {
            ("machine" | "client" | "operator" | "job" | "set", _) => {
                describe_part(value, lines);
                continue;
            }
            ("command" | "commands" | "prepare" | "folder", _) if !value.is_null() => inline(value),
            ("vars", Json::Object(all)) => {
                let shown = |(name, value): (&String, &Json)| match value.as_str() {
                    Some(text) if secrets::is_secret(name, text) => name.clone(),
                    _ => format!("{name}={}", inline(value)),
                };
                Vec::from_iter(all.iter().map(shown)).join(" ")
            }
            // Their values may be private. The `files` beside `kind` are only digests.
            ("env" | "files", Json::Object(all)) if settings.get("kind").is_none() => {
                Vec::from_iter(all.keys().cloned()).join(" ")
            }
            ("environment", Json::Array(all)) => {
                Vec::from_iter(all.iter().map(|it| name_of(it.get("name").unwrap_or(it)))).join(" ")
            }
            _ => continue,
        };
        if !shown.is_empty() {
            push_new(lines, clean(&format!("  {key:<8} {shown}")));
        }
    }
}

/// Whether its programs get a secret, which is not stored with its runs.
pub(crate) fn has_secret(point: &Point) -> bool {
    names_secret(&point.resolved())
}

fn names_secret(value: &Json) -> bool {
    match value {
        Json::Object(table) => table.contains_key(FROM_ENV) || table.values().any(names_secret),
        Json::Array(items) => items.iter().any(names_secret),
        Json::String(text) => {
            text.replace(' ', "").contains(&format!("{{{{{}", secrets::OF_CALLER))
        }
        _ => false,
    }
}
