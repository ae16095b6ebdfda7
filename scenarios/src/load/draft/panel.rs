//! The passes for recorded answers: which panels are asked, and who their agents are.

use std::collections::BTreeMap;

use protocols::problem::decision::Answers;
use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};

use super::{Draft, Step, point, scenario};
use crate::derived::Assumed;
use crate::document::{entry_mut, items, items_mut, take, text_of, word};
use crate::grid::Axis;
use crate::values::settings_at;

/// The setting that names the agents of a vote.
pub(crate) const PANEL: &str = "workload.panel";
const RULE: &str = "protocol.rule";
/// The panel of all agents.
const ALL: &str = "all";
/// What needs several agents, and so is left out of the row of one alone.
pub(crate) const OF_SEVERAL: [(&str, &[&str]); 2] = [
    ("protocol", &["voters", "roster", "quorum", "collector"]),
    ("workload", &["conduct", "deviants", "confidence"]),
];

fn answers(root: &Settings) -> Option<Answers> {
    root.at("workload.answers")?.read().ok()
}

/// Whether a document asks one agent of several.
pub(crate) fn is_alone(root: &Settings) -> bool {
    root.at(PANEL)
        .is_some_and(|panel| items(panel).len() == 1 || text_of(panel).is_some_and(|it| it != ALL))
}

/// Whether an axis changes nothing for an agent alone, which therefore has one row for all its values.
pub(crate) fn needs_several(path: &str) -> bool {
    let is_of_several = |(section, keys): &(&str, &[&str])| {
        keys.iter().any(|key| path.starts_with(&format!("{section}.{key}")))
    };
    [RULE, "protocol.tie"].contains(&path)
        || path.starts_with("fault")
        || OF_SEVERAL.iter().any(is_of_several)
}

/// Adds the axes that a scenario with recorded answers leaves open: all agents together and each alone, by
/// majority and by plurality.
pub(crate) fn add_axes(root: &Settings, axes: &mut Vec<Axis>) {
    let Some(answers) = answers(root) else { return };
    let agents = &answers.table().agents;
    let is_open = |path: &str| root.at(path).is_none() && axes.iter().all(|axis| axis.path != path);
    let axis = |path: &str, values: Vec<Json>| Axis {
        path: path.to_owned(),
        origin: Origin(0),
        values: values.iter().map(|value| settings_at(value, Origin(0))).collect(),
    };
    let is_vote = root.at("protocol.kind").and_then(text_of) == Some("voting")
        && axes.iter().all(|axis| axis.path != "protocol.kind");
    let rules = (is_vote && is_open(RULE) && is_open("protocol.quorum"))
        .then(|| axis(RULE, vec![json!("majority(all)"), json!("plurality")]));
    if is_open(PANEL) && agents.len() > 1 {
        let alone = agents.iter().map(|agent| json!([agent]));
        axes.insert(0, axis(PANEL, std::iter::once(json!(ALL)).chain(alone).collect()));
    }
    axes.extend(rules);
}

/// Each recorded question is one seed.
pub(super) fn ask_each_question(draft: &mut Draft<scenario::Context<'_>>) -> Step {
    if let Some(answers) = answers(&draft.root) {
        draft.set_default("sweep.seeds", &json!(format!("0..{}", answers.table().questions.len())));
    }
    Ok(())
}

/// Makes a node of each agent of the panel, and replaces names of agents by those of their nodes.
pub(super) fn seat_panel(draft: &mut Draft<point::Context>) -> Step {
    let Some(workload) = entry_mut(&mut draft.root, "workload") else { return Ok(()) };
    if workload.get("panel").and_then(text_of) == Some(ALL) {
        take(workload, "panel");
    }
    for key in ["panel", "thinking", "tokens", "price"] {
        let is_of_votes = draft.context.entry.is_some_and(|entry| entry.problem == "decision");
        if let Some(one) =
            entry_mut(workload, key).filter(|it| is_of_votes && !matches!(it.value, Value::List(_)))
        {
            one.value = Value::List(vec![one.clone()]);
        }
    }
    let Some(answers) = answers(&draft.root) else { return Ok(()) };
    let agents = &answers.table().agents;
    let panel: Vec<String> = draft.root.at(PANEL).and_then(|it| it.read().ok()).unwrap_or_default();
    let panel = if panel.is_empty() { agents.clone() } else { panel };
    draft.set_default(PANEL, &json!(panel));
    draft.set_default("protocol.nodes", &json!(panel.len()));
    if panel.len() == 1 && agents.len() > 1 {
        leave_alone(draft);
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
    if let Some(Value::List(faults)) = entry_mut(&mut draft.root, "fault").map(|it| &mut it.value) {
        faults.retain_mut(|fault| {
            for group in entry_mut(fault, "groups").map(items_mut).unwrap_or_default() {
                seat_all(group);
            }
            ["target", "from", "to"]
                .into_iter()
                .all(|key| entry_mut(fault, key).is_none_or(seat_all))
        });
    }
    if let Some(protocol) = entry_mut(&mut draft.root, "protocol") {
        entry_mut(protocol, "roster").map(seat_all);
        if let Some(voters) = entry_mut(protocol, "voters") {
            entry_mut(voters, "veto").map(seat_all);
            if let Some(weights) = entry_mut(voters, "weights")
                && let named = by_name(weights)
                && matches!(weights.value, Value::Table(_))
                && named.keys().all(|name| agents.contains(name))
            {
                let weight = |agent: &String| {
                    named.get(agent).cloned().unwrap_or(settings_at(&json!(1), weights.origin))
                };
                weights.value = Value::List(panel.iter().map(weight).collect());
            }
        }
    }
    if draft.root.at(RULE).is_some()
        && draft.root.at("protocol.kind").and_then(text_of) == Some("voting")
    {
        draft.assume("protocol.tie", &json!("first"), "a tie goes to the earliest agent");
    }
    draft.context.answers = Some(answers);
    Ok(())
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
fn leave_alone(draft: &mut Draft<point::Context>) {
    for (section, keys) in OF_SEVERAL {
        if let Some(section) = entry_mut(&mut draft.root, section) {
            keys.iter().for_each(|key| _ = take(section, key));
        }
    }
    if take(&mut draft.root, "fault").is_some_and(|faults| !items(&faults.settings).is_empty()) {
        let words = "agents alone run without the faults".to_owned();
        draft.context.derived.assumed.push(Assumed {
            path: "fault".to_owned(),
            words,
            reason: "as a baseline",
        });
    }
}
