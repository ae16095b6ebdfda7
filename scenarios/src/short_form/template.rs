//! Which parts of a built-in example the plain words of a command line make invalid.

use std::collections::BTreeSet;

use serde_json::json;
use sim_core::time::DurationRange;

use super::inherited::kind_of;
use crate::base::diagnostic::clean;
use crate::base::document::items;
use crate::base::setting_names::first_step;
use crate::base::values::{argument, inline, plain, text};
use crate::load::catalog::is_built_in;
use crate::load::derived::OPINIONS;
use crate::load::draft::example::{ADAPT, BY_AGENT, EXAMPLE, Part, TEMPLATE};
use crate::load::draft::team::TEAM;
use crate::load::grid::TOLERATES;
use crate::load::layers::key_of;
use crate::load::names::services;
use crate::load::scenario::Scenario;
use crate::load::vocabulary::AGENTS;
use crate::load::word::{Word, agent_names};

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

/// What becomes of an example.
#[derive(Default)]
pub(super) struct Adaptation {
    /// The `--set` that says so.
    pub(super) setting: Option<String>,
    /// Whether the command line has that setting already.
    pub(super) is_typed: bool,
    /// Whether the example's expectations judge other settings than its own.
    pub(super) judges_changes: bool,
}

/// Adapts what the words make invalid, unless the command line says what to adapt. `--set` and `--over` adapt nothing,
/// and a test keeps its expectations, rows and faults.
pub(super) fn adaptation(
    template: &Scenario,
    meant: &[Word],
    flags: &[String],
    is_test: bool,
) -> Adaptation {
    let typed = meant.iter().filter_map(|word| match word {
        Word::Setting { path, value } => Some(format!("{path}={value}")),
        _ => None,
    });
    let mut all = flags.iter().cloned().chain(typed);
    if let Some(setting) = all.rfind(|it| [EXAMPLE, ADAPT].contains(&key_of(it))) {
        return Adaptation { setting: Some(setting), is_typed: true, judges_changes: false };
    }
    let changing: Vec<&Word> = meant.iter().filter(|word| changes(template, word)).collect();
    let mut parts: BTreeSet<Part> = changing.iter().flat_map(|it| invalid(template, it)).collect();
    // An example of a failure shows it only with its own settings.
    if !changing.is_empty() && template.expectations.iter().any(|it| it.claim.is_failure()) {
        parts.insert(Part::Expectations);
    }
    if is_test {
        // Its liveness timeout is a limit too, and gives way only to the time of a model call.
        let waits = changing.iter().any(|word| sets_pace(word));
        parts.retain(|part| *part == Part::Agents || *part == Part::Times && waits);
    }
    let has_expectations = template.points[0].document().get("expect").is_some();
    Adaptation {
        setting: (!parts.is_empty()).then(|| format!("{ADAPT}={}", inline(&json!(parts)))),
        is_typed: false,
        judges_changes: has_expectations
            && !is_test
            && !changing.is_empty()
            && !parts.contains(&Part::Expectations),
    }
}

/// Whether a word changes the system of a template. Choosing one of its own rows does not: the commands that repeat a
/// run do that.
fn changes(template: &Scenario, word: &Word) -> bool {
    let Word::Setting { path, value } = word else { return matches!(word, Word::Fault { .. }) };
    let axes = template.axes.iter().filter(|axis| axis.path == *path);
    let mut rows = axes.flat_map(|axis| &axis.values).map(plain);
    let is_row = rows.any(|it| text(&it) == *value || argument(&it) == *value);
    let is_beside = BESIDE_THE_SYSTEM.iter().any(|it| it == path || *it == first_step(path));
    let is_own_size = path == "protocol.nodes" && has_size(template, value.parse().ok());
    !is_row && !is_beside && !is_own_size && path != "timing"
}

fn has_size(template: &Scenario, nodes: Option<usize>) -> bool {
    template.points.iter().all(|it| Some(it.simulation.setup().nodes as usize) == nodes)
}

/// Whether a word gives the time of a model call. The file of a team may do so.
fn sets_pace(word: &Word) -> bool {
    let Word::Setting { path, value } = word else { return false };
    path == "workload.thinking" || path == TEAM && agent_names(value).is_empty()
}

/// The parts of an example that a word makes invalid.
fn invalid(template: &Scenario, word: &Word) -> Vec<Part> {
    use Part::{Agents, Expectations, Faults, Size, Times};
    let (path, value) = match word {
        Word::Setting { path, value } => (path.as_str(), value.as_str()),
        // The adversary and the expectations speak of the faults that this one replaces.
        Word::Fault { keys, .. } if has_fault(template, &json!(keys)) => {
            return vec![Faults, Expectations];
        }
        // Members that come and go are the faults of their example.
        Word::Fault { .. } if template.points[0].document().at("workload.turnover").is_some() => {
            return vec![Times, Expectations];
        }
        _ => return vec![Times],
    };
    let key = path.strip_prefix("workload.").map(first_step).unwrap_or_default();
    let is_by_agent = BY_AGENT.contains(&path) && value.contains(',');
    let mut parts = Vec::new();
    if path == TEAM {
        let services = services(template.points[0].entry).concat().len();
        parts.extend([Agents, Expectations]);
        parts.extend(
            (!has_size(template, Some(agent_names(value).len() + services))).then_some(Size),
        );
    } else if ["protocol.nodes", TOLERATES].contains(&path) || OPINIONS.contains(&key) {
        parts.extend([Agents, Size, Expectations]);
    } else if is_by_agent && !has_size(template, Some(value.split(',').count())) {
        // A list that is longer than the team makes a vote larger.
        let is_vote = template.points[0].entry.problem == "decision";
        parts.extend([Agents, Size].into_iter().filter(|_| is_vote));
    } else if key == "options" {
        parts.extend([Agents, Expectations]);
    }
    if sets_pace(word) || path == "protocol.kind" || path.starts_with("fault") {
        parts.extend([Times, Expectations]);
    }
    let is_time = |text: &str| text.trim_matches(['"', ' ']).parse::<DurationRange>().is_ok();
    if key == "requests" || value.split(',').any(is_time) {
        parts.push(Times);
    }
    parts
}

/// Whether an example has a fault of the same kind.
fn has_fault(template: &Scenario, fault: &serde_json::Value) -> bool {
    let document = template.points[0].document();
    let own = document.get("fault").map(items).unwrap_or_default();
    kind_of(fault).is_some() && own.iter().any(|it| kind_of(&plain(it)) == kind_of(fault))
}
