//! Seats the agents of recorded answers that are on a panel.

use std::collections::BTreeMap;

use protocols::problem::decision::{AnswerTable, Answers, THEN};
use serde_json::json;
use sim_core::settings::{Field, Origin, Settings, Value};

use super::TeamDraft;
use crate::base::assumed::Assumed;
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{at_mut, entry_mut, items, items_mut, take, take_at, text_of, word};
use crate::base::key;
use crate::base::values::settings_at;

/// The setting that names the agents of a vote.
pub(crate) const PANEL: &str = key::PANEL.path;
pub(crate) const RULE: &str = key::RULE.path;
pub(crate) const CASCADE: &str = key::CASCADE.path;
/// The rule that takes the middle one of the grades.
pub(crate) const MEDIAN: &str = "median";
/// What follows the name of a model in a panel of all its samples.
pub(crate) const SAMPLES: &str = "#*";
/// The panel of all agents.
pub(crate) const ALL: &str = "all";
/// What needs several agents, and so is left out of the row of one alone.
pub(crate) const OF_SEVERAL: [(&str, &[&str]); 2] = [
    ("protocol", &["voters", "roster", "quorum", "collector", "ties_to"]),
    ("workload", &["conduct", "deviants", "confidence", "ask", "misleading"]),
];

pub(crate) fn answers(root: &Settings) -> Option<Answers> {
    root.at("workload.answers")?.read().ok()
}

/// Who votes on recorded answers; empty without them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Seats {
    /// By node: its agent in the table.
    pub(crate) agents: Vec<usize>,
    /// By node: the answer that replaces the recorded ones.
    pub(crate) always: Vec<Option<u32>>,
    pub(crate) is_cascade: bool,
    pub(crate) has_grades: bool,
}

/// Makes a node of each agent of the panel, and replaces names of agents by those of their nodes.
pub(super) fn seat_panel(case: &mut TeamDraft<'_>) -> Result<(), Vec<Diagnostic>> {
    let Some(workload) = entry_mut(case.root, "workload") else { return Ok(()) };
    if workload.get("panel").and_then(text_of) == Some(ALL) {
        take(workload, "panel");
    }
    if let Some(one) = entry_mut(workload, "panel").filter(|it| !matches!(it.value, Value::List(_)))
    {
        one.value = Value::List(vec![one.clone()]);
    }
    let Some(answers) = answers(case.root) else { return Ok(()) };
    let agents = &answers.table().agents;
    let panel = seat(case, answers.table())?;
    case.set_default("protocol.nodes", &json!(panel.len()));
    if panel.len() == 1 && agents.len() > 1 {
        leave_alone(case);
    }
    // An agent that is not on this panel has no node; a name that is no agent's stays, and is refused later.
    let seated =
        |name: &Settings| match text_of(name).filter(|name| agents.iter().any(|it| it == name)) {
            Some(agent) => {
                Some(word(&format!("n{}", panel.iter().position(|it| it == agent)?), name.origin))
            }
            None => Some(name.clone()),
        };
    let seat_all = |names: &mut Settings| {
        match &mut names.value {
            Value::List(all) => *all = all.iter().filter_map(seated).collect(),
            _ => {
                *names = seated(names)
                    .unwrap_or(Settings { value: Value::List(Vec::new()), origin: names.origin });
            }
        }
        names.value != Value::List(Vec::new())
    };
    if let Some(Value::List(faults)) = entry_mut(case.root, "fault").map(|it| &mut it.value) {
        faults.retain_mut(|fault| {
            for group in entry_mut(fault, "groups").map(items_mut).unwrap_or_default() {
                seat_all(group);
            }
            ["target", "from", "to"]
                .into_iter()
                .all(|key| entry_mut(fault, key).is_none_or(seat_all))
        });
    }
    if let Some(ask) = at_mut(case.root, "workload.ask") {
        let groups = items_mut(ask).iter_mut().filter(|it| matches!(it.value, Value::List(_)));
        groups.for_each(|group| _ = seat_all(group));
        seat_all(ask);
    }
    at_mut(case.root, "protocol.ties_to").map(seat_all);
    at_mut(case.root, "protocol.roster").map(seat_all);
    at_mut(case.root, key::VOTERS_VETO.path).map(seat_all);
    if let Some(weights) = at_mut(case.root, key::VOTERS_WEIGHTS.path)
        && let named = by_name(weights)
        && matches!(weights.value, Value::Table(_))
        && named.keys().all(|name| agents.contains(name))
    {
        let weight = |agent: &String| {
            named.get(agent).cloned().unwrap_or(settings_at(&json!(1), weights.origin))
        };
        weights.value = Value::List(panel.iter().map(weight).collect());
    }
    translate_rule(case);
    if case.has(RULE) && case.text("protocol.kind") == Some("voting") {
        let words = if case.seats.has_grades {
            "of two middle grades the lower one counts"
        } else {
            "a tie goes to the earliest agent"
        };
        case.assume("protocol.tie", &json!("first"), words);
    }
    *case.answers = Some(answers);
    Ok(())
}

/// Writes out the names of the panel, and returns those of its agents.
fn seat(case: &mut TeamDraft<'_>, table: &AnswerTable) -> Result<Vec<String>, Vec<Diagnostic>> {
    take_at(case.root, CASCADE);
    let origin = case.root.at(PANEL).map_or(Origin(0), |panel| panel.origin);
    let written = case.root.at(PANEL).map_or(Ok(Vec::new()), Settings::read::<Vec<String>>);
    // What is no list of names is refused with the other keys of the workload.
    let Ok(written) = written else { return Ok(table.agents.clone()) };
    let mut panel = if written.is_empty() { table.agents.clone() } else { Vec::new() };
    for name in written {
        let model = name.strip_suffix(SAMPLES).unwrap_or(&name);
        let samples = table.agents.iter().zip(&table.models).filter(|(_, it)| *it == model);
        let samples: Vec<String> = samples.map(|(agent, _)| agent.clone()).collect();
        panel.extend(if samples.is_empty() { vec![name] } else { samples });
    }
    if case.root.at(PANEL).is_none_or(|it| it.read::<Vec<String>>().ok().as_ref() != Some(&panel)) {
        case.set(PANEL, &json!(panel), origin);
    }
    let last = panel.last_mut().filter(|name| name.starts_with(THEN));
    let is_cascade = last.map(|name| name.replace_range(..THEN.len(), "")).is_some();
    if is_cascade && panel.len() < 3 {
        let title =
            "a cascade needs at least three agents: two that can disagree, and one to ask then";
        return Err(vec![Diagnostic::new("E0104", title, origin).label("write cascade=A,B,C")]);
    }
    if is_cascade && case.entry.name != "voting" {
        let error = Diagnostic::new("E0104", "only the protocol `voting` runs a cascade", origin);
        return Err(vec![error.label("remove this, or write protocol=voting")]);
    }
    let always = case.root.at("workload.always").map(by_name).unwrap_or_default();
    if let Some(Value::Table(fields)) = at_mut(case.root, "workload.always").map(|it| &mut it.value)
    {
        let field =
            |settings: &Settings| Field { key: settings.origin, settings: settings.clone() };
        *fields = always.iter().map(|(name, answer)| (name.clone(), field(answer))).collect();
    }
    let mut seats = Seats { is_cascade, ..Seats::default() };
    for name in &panel {
        seats.agents.extend(table.agents.iter().position(|known| known == name));
        seats.always.push(always.get(name).and_then(text_of).and_then(|it| table.find(it)));
    }
    *case.seats = seats;
    Ok(panel)
}

/// Writes a cascade and a median as the rules of `voting` that give their results.
fn translate_rule(case: &mut TeamDraft<'_>) {
    if case.seats.is_cascade {
        // The last agent outweighs all others. If its call fails, their plurality decides.
        let mut weights = vec![1; case.seats.always.len() - 1];
        weights.push(weights.len() + 1);
        case.set(RULE, &json!("plurality"), Origin(0));
        case.set(key::VOTERS_WEIGHTS.path, &json!(weights), Origin(0));
    } else if case.text(RULE) == Some(MEDIAN) {
        case.set(RULE, &json!("minimax"), Origin(0));
        case.set("workload.grades", &json!(true), Origin(0));
    }
    case.seats.has_grades =
        case.root.at("workload.grades").is_some_and(|it| it.value == Value::Bool(true));
    if case.seats.is_cascade
        && case.root.get("fault").is_some_and(|faults| !items(faults).is_empty())
    {
        let words = "a cascade escalates on the recorded answers, whatever the faults".to_owned();
        case.assumed.push(Assumed::new(CASCADE, words, "a limit of the model"));
    }
}

/// The values of a table by name. A path splits a name such as `gpt-4.1` at its dots, so this joins them again.
pub(super) fn by_name(table: &Settings) -> BTreeMap<String, Settings> {
    let Value::Table(fields) = &table.value else { return BTreeMap::new() };
    let mut named = BTreeMap::new();
    for (key, field) in fields {
        let key = key.trim_matches('"');
        let inner = by_name(&field.settings);
        if inner.is_empty() {
            named.insert(key.to_owned(), field.settings.clone());
        }
        named.extend(inner.into_iter().map(|(rest, value)| (format!("{key}.{rest}"), value)));
    }
    named
}

/// An agent alone is the baseline of the panels, so what happens to those does not happen to it.
fn leave_alone(case: &mut TeamDraft<'_>) {
    for (section, keys) in OF_SEVERAL {
        if let Some(section) = entry_mut(case.root, section) {
            keys.iter().for_each(|key| _ = take(section, key));
        }
    }
    if take(case.root, "fault").is_some_and(|faults| !items(&faults.settings).is_empty()) {
        let words = "agents alone run without the faults".to_owned();
        case.assumed.push(Assumed::new("fault", words, "as a baseline"));
    }
}
