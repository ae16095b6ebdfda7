//! When a command line turns a built-in example into the user's own case.

use std::ffi::OsString;

use super::word::Word;
use crate::catalog::is_built_in;
use crate::diagnostic::clean;
use crate::draft::example::{EXAMPLE, TEMPLATE};
use crate::layers::key_of;
use crate::load::vocabulary::AGENTS;
use crate::scenario::Scenario;
use crate::setting_names::first_step;
use crate::values::{argument, plain, text};

/// The setting that drops the example, and the note that says so.
pub(super) const SETTING: &str = "example=false";
pub(super) const NOTE: &str = "the example's title, expectations and duration do not apply";

/// The settings that say how a system is run, checked or shown, and leave it as it is.
const BESIDE_THE_SYSTEM: [&str; 14] = [
    "allow_unsafe",
    "answer",
    "append.expect",
    "chart",
    "check",
    "corrections",
    "edition",
    "expect",
    "expect_failure",
    "limits",
    "name",
    "protocol.mutant",
    "sweep",
    "title",
];

/// What describes agents. Every use case accepts these words, so that one team can be tried in all of them.
const OF_AGENTS: [&str; 7] =
    ["thinking", "tokens", "price", "competence", "weights", "opinions", "options"];

/// Whether a scenario is a built-in one that the command line may adapt. A file that extends one keeps its meaning.
pub(super) fn is_template(scenario: &Scenario) -> bool {
    is_built_in(&scenario.shown)
        && scenario.points.first().is_some_and(|point| point.document().get(TEMPLATE).is_some())
}

/// Removes the words about agents that the protocol has no key for. Returns a note that names them.
pub(super) fn drop_unused(
    words: &mut [Word],
    scenario: &Scenario,
    has_key: impl Fn(&str) -> bool,
) -> Option<String> {
    let has_agents = words.iter().any(|it| matches!(it, Word::Key { key, .. } if key == AGENTS));
    let mut unused = Vec::new();
    for word in words.iter_mut().filter(|_| has_agents || is_template(scenario)) {
        if let Word::Key { key, .. } = word
            && OF_AGENTS.contains(&first_step(key.strip_prefix("voters.").unwrap_or(key)))
            && !has_key(first_step(key))
        {
            unused.push(format!("`{}`", clean(key)));
            *word = Word::Unused;
        }
    }
    let protocol = scenario.points.first()?.entry.name;
    (!unused.is_empty()).then(|| format!("{protocol} has no use for {}", unused.join(", ")))
}

/// Whether words or flags change the system of a template. Choosing one of its own rows does not: the commands
/// that repeat a run do that.
pub(super) fn is_changed(template: &Scenario, meant: &[Word], words: &[OsString]) -> bool {
    let mut settings: Vec<(String, String)> = Vec::new();
    for pair in words.windows(2) {
        let [flag, next] = [&pair[0], &pair[1]].map(|it| it.to_string_lossy());
        let joined = ["--set=", "--over="].iter().find_map(|flag| next.strip_prefix(flag));
        let Some(argument) = joined.or((flag == "--set" || flag == "--over").then_some(&next))
        else {
            continue;
        };
        let value = argument.split_once('=').map_or("", |(_, value)| value);
        settings.push((key_of(argument).to_owned(), value.to_owned()));
    }
    for word in meant {
        match word {
            Word::Setting { path, value } => settings.push((path.clone(), value.clone())),
            Word::Fault { .. } => settings.push(("fault".to_owned(), String::new())),
            _ => {}
        }
    }
    let is_row = |path: &str, value: &str| {
        let axes = template.axes.iter().filter(|axis| axis.path == path);
        axes.flat_map(|axis| &axis.values)
            .map(plain)
            .any(|it| text(&it) == value || argument(&it) == value)
    };
    let changes = |(path, value): &(String, String)| {
        let is_beside = |it: &&str| it == path || *it == first_step(path);
        !BESIDE_THE_SYSTEM.iter().any(is_beside) && path != "timing" && !is_row(path, value)
    };
    settings.iter().all(|(path, _)| path != EXAMPLE) && settings.iter().any(changes)
}
