//! Whether the commands of a scenario may be executed, and how much of them is shown to others.

use records::secrets;
use serde_json::{Value as Json, json};

use super::machines::JOB;
use super::point::Point;
use super::program::has_folder;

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
