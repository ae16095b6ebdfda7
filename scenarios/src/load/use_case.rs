//! Whether the words of a command line mean the example of a use case, or its mechanism with the user's team.

use sim_core::providers::Providers;
use sim_core::section::keys_of;

use crate::base::diagnostic::clean;
use crate::base::setting_names::first_step;
use crate::base::values::{argument, plain, text};
use crate::load::catalog::is_built_in;
use crate::load::mechanism;
use crate::load::scenario::Scenario;
use crate::load::vocabulary::AGENTS;
use crate::load::word::Word;
use crate::team::OPINIONS;

/// The jobs for which `compare` puts coordinators side by side, each with a mechanism that has all keys of its teams.
pub(crate) const JOBS: [(&str, &str); 2] =
    [("decision", "consensus-voting"), ("shared-state", "configuration-management")];

/// The settings that say how a system is run, checked or shown, and leave it as it is.
const BESIDE_THE_SYSTEM: [&str; 13] = [
    "allow_unsafe",
    "answer",
    "append.expect",
    "chart",
    "check",
    "expect",
    "expect_failure",
    "limits",
    "name",
    "protocol.mutant",
    "sweep",
    "timing",
    "title",
];

/// What describes agents. Every use case accepts these words, so that one team can be tried in all of them.
const OF_AGENTS: [&str; 12] = [
    "thinking",
    "tokens",
    "price",
    "competence",
    "weights",
    "opinions",
    "options",
    "call_errors",
    "call_hangs",
    "call_timeout",
    "call_retries",
    "provider",
];

/// The other words that give a team or its faults.
const OF_TEAMS: [&str; 16] = [
    "panel",
    "cascade",
    "bad_changes",
    "passing",
    "ties_to",
    AGENTS,
    "team",
    "nodes",
    "tolerates",
    "veto",
    "roster",
    "ask",
    "step",
    "outcomes",
    "pie",
    "fault",
];

/// The reference to the mechanism of a scenario, if that is the built-in example of a use case.
pub(crate) fn mechanism_of(scenario: &Scenario) -> Option<String> {
    let (_, name) = scenario.shown.strip_prefix("catalog:")?.rsplit_once('/')?;
    // Regression scenarios have the names of the roles too.
    let is_example = scenario.points.first()?.derived.is_example;
    (is_example && mechanism::text(name).is_some()).then(|| format!("{}{name}", mechanism::PREFIX))
}

/// Whether these words leave nothing of an example that would answer the user's question.
pub(crate) fn wants_mechanism(example: &Scenario, words: &[Word]) -> bool {
    // An example of a failure shows it only with its own settings.
    let shows_failure = example.expectations.iter().any(|it| it.claim.is_failure());
    let is_own_case = |word: &Word| match word {
        Word::Fault { .. } => true,
        Word::Key { key, .. } => shows_failure || is_of_team(key),
        Word::Setting { path, .. } => changes(example, word) && (shows_failure || is_of_team(path)),
        Word::Unused | Word::Expectation { .. } => false,
    };
    words.iter().any(is_own_case)
}

fn is_of_team(path: &str) -> bool {
    let key = ["protocol.voters.", "protocol.", "workload.", "voters."]
        .iter()
        .find_map(|it| path.strip_prefix(it));
    let key = first_step(key.unwrap_or(path));
    OF_AGENTS
        .iter()
        .chain(keys_of::<Providers>())
        .chain(&OF_TEAMS)
        .chain(&OPINIONS)
        .any(|known| *known == key)
}

/// Whether a word changes the system of an example. Choosing one of its own rows does not: the commands that repeat a
/// run do that.
pub(crate) fn changes(example: &Scenario, word: &Word) -> bool {
    let Word::Setting { path, value } = word else { return matches!(word, Word::Fault { .. }) };
    let axes = example.axes.iter().filter(|axis| axis.path == *path);
    let mut rows = axes.flat_map(|axis| &axis.values).map(plain);
    let is_row = rows.any(|it| text(&it) == *value || argument(&it) == *value);
    let is_beside = BESIDE_THE_SYSTEM.iter().any(|it| it == path || *it == first_step(path));
    let is_own_size = path == "protocol.nodes" && has_size(example, value.parse().ok());
    !is_row && !is_beside && !is_own_size
}

pub(crate) fn has_size(example: &Scenario, nodes: Option<usize>) -> bool {
    example.points.iter().all(|it| Some(it.simulation.setup().nodes as usize) == nodes)
}

/// Removes the words about agents that the protocol has no key for. Returns a note that names them.
pub(crate) fn drop_unused(
    words: &mut [Word],
    scenario: &Scenario,
    has_key: impl Fn(&str) -> bool,
) -> Option<String> {
    let has_agents = words.iter().any(|it| matches!(it, Word::Key { key, .. } if key == AGENTS));
    let first = scenario.points.first()?;
    let is_use_case = is_built_in(&scenario.shown)
        && (first.derived.is_example || scenario.shown.starts_with(mechanism::PREFIX));

    let mut unused = Vec::new();
    for word in words.iter_mut().filter(|_| has_agents || is_use_case) {
        if let Word::Key { key, .. } = word
            && OF_AGENTS.contains(&first_step(key.strip_prefix("voters.").unwrap_or(key)))
            && !has_key(first_step(key))
        {
            unused.push(format!("`{}`", clean(key)));
            *word = Word::Unused;
        }
    }
    (!unused.is_empty())
        .then(|| format!("{} has no use for {}", first.entry.name, unused.join(", ")))
}
