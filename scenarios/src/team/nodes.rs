//! Replaces the names of agents and services by their nodes, in every setting that can have one.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;
use sim_core::target::Target;

use super::names::{self, Names};
use super::panel::by_name;
use super::{NODES, TeamDraft};
use crate::base::diagnostic::{Diagnostic, clean, did_you_mean};
use crate::base::document::{at_mut, entry_mut, items, items_mut, text_of};
use crate::base::key;
use crate::base::values::settings_at;

/// The services of a protocol have their names also where its agents have none.
pub(super) fn seat_services(root: &mut Settings, entry: &Entry) {
    let services = names::services(entry).concat().len();
    let nodes: Option<u32> = root.at(NODES).and_then(|it| it.read().ok());
    if let Some(nodes) = nodes.filter(|it| services > 0 && *it <= sim_core::setup::MAX_NODES) {
        // No name is a number, so these replace nothing.
        let nameless = vec!["#".to_owned(); (nodes as usize).saturating_sub(services)];
        replace_names(root, &Names::of(&nameless, entry));
    }
}

/// Replaces the name of a controller. It follows the replicas, so their number is settled here.
pub(super) fn seat_controller(case: &mut TeamDraft<'_>, entry: &Entry) {
    const USUAL_COPIES: usize = 3;
    if !entry.traits.has_controller {
        return;
    }
    let copies = match case.root.at("network.regions").map(|it| &it.value) {
        Some(Value::Table(regions)) => {
            let placed = regions.values().flat_map(|region| items(&region.settings));
            placed.filter(|node| text_of(node) != Some(names::CONTROLLER)).count()
        }
        _ => case.regions.len().max(USUAL_COPIES),
    };
    case.assume(NODES, &json!(copies), &format!("{copies} nodes"));
    let nodes = case.read(NODES).filter(|it| *it <= sim_core::setup::MAX_NODES);
    replace_names(case.root, &Names::default().and(nodes.map(sim_core::id::NodeId)));
}

/// The keys of a fault or a link that name nodes.
const TARGETS: [&str; 5] = ["target", "from", "to", "groups", "against"];

/// The other settings that name nodes in their text.
const WITH_NODES: [&str; 14] = [
    "network.witness",
    "protocol.voters",
    "protocol.nosync",
    "adversary.against",
    "protocol.quorum",
    "protocol.read",
    "protocol.write",
    "protocol.roster",
    "protocol.ties_to",
    "protocol.voters.veto",
    "workload.client_placement",
    "workload.conduct",
    "workload.ask",
    "workload.misleading",
];

fn replace_in(setting: &mut Settings, names: &Names) {
    match &mut setting.value {
        Value::Text(text) if !text.starts_with("zone ") => *text = names.to_nodes(text),
        Value::List(items) => items.iter_mut().for_each(|item| replace_in(item, names)),
        _ => {}
    }
}

pub(super) fn replace_names(root: &mut Settings, names: &Names) {
    for list in ["fault", "network.link"] {
        for table in at_mut(root, list).map(items_mut).unwrap_or_default() {
            for key in TARGETS {
                entry_mut(table, key).into_iter().for_each(|it| replace_in(it, names));
            }
        }
    }
    for path in WITH_NODES {
        at_mut(root, path).into_iter().for_each(|it| replace_in(it, names));
    }
    if let Some(Value::Table(regions)) = at_mut(root, "network.regions").map(|it| &mut it.value) {
        regions.values_mut().for_each(|region| replace_in(&mut region.settings, names));
    }
    for path in ["protocol.first_leader", "protocol.collector"] {
        if let Some(setting) = at_mut(root, path)
            && let Some(node) = text_of(setting).and_then(|name| names.node(name))
        {
            setting.value = Value::Integer(node.0.into());
        }
    }
    if let Some(table) = at_mut(root, "workload.always")
        && let Some(by_node) = keyed_by_node(table, names)
    {
        *table = settings_at(&json!(by_node), table.origin);
    }
    if let Some(table) = at_mut(root, key::VOTERS_WEIGHTS.path)
        && let Some(by_node) = keyed_by_node(table, names)
    {
        let weight = |node| by_node.get(&format!("n{node}")).cloned().unwrap_or(json!(1));
        *table = settings_at(&(0..names.all().len()).map(weight).collect(), table.origin);
    }
    if let Some(Value::Table(workers)) = at_mut(root, "protocol.workers").map(|it| &mut it.value) {
        *workers = std::mem::take(workers)
            .into_iter()
            .map(|(key, it)| (names.to_nodes(&key), it))
            .collect();
    }
}

/// A table whose keys are all names, with nodes as its keys.
fn keyed_by_node(table: &Settings, names: &Names) -> Option<BTreeMap<String, Json>> {
    let mut by_node = BTreeMap::new();
    for (name, value) in by_name(table) {
        by_node.insert(names.node(&name)?.to_string(), crate::base::values::plain(&value));
    }
    (!by_node.is_empty()).then_some(by_node)
}

/// Each name in the targets of the faults, with its place.
fn targets(root: &Settings) -> impl Iterator<Item = (&str, Origin)> {
    let faults = root.get("fault").map(items).unwrap_or_default();
    let written = faults.iter().filter_map(|fault| fault.get("target"));
    let single = written.flat_map(|target| items(target).iter().chain([target]));
    single.filter_map(|one| Some((text_of(one)?, one.origin)))
}

/// The error for a target that is no agent lists the agents.
pub(super) fn refuse_strangers(case: &mut TeamDraft<'_>) {
    let names = &*case.names;
    let known: Vec<&str> = names.all().iter().map(String::as_str).collect();
    let regions = &case.regions;
    for (name, origin) in targets(case.root) {
        // Unless an agent has that name, `f` stands for as many agents as the protocol tolerates.
        let is_known =
            name == "f" || name.parse::<Target>().is_ok() || regions.iter().any(|it| it == name);
        let typed = names.shown(name);
        let parts: Vec<&str> =
            typed.split(['+', '&', ';', ' ']).filter(|it| !it.is_empty()).collect();
        if !is_known && parts.len() > 1 && parts.iter().all(|it| known.contains(it)) {
            let title = format!("`{}` is not a target", clean(&typed));
            let label = format!("for several agents, write a list: [{}]", clean(&parts.join(",")));
            case.errors.push(Diagnostic::new("E0302", title, origin).label(label));
        } else if !is_known && names::flaw(name).is_none() {
            let title =
                format!("`{}` is not in the team{}", clean(name), did_you_mean(name, &known));
            let label = format!("one of {}, or a target such as leader", known.join(", "));
            case.errors.push(Diagnostic::new("E0302", title, origin).label(label));
        }
    }
}

/// Replaces the names of machines by their nodes. The error for a target that is none of them lists them.
pub(crate) fn name_machines(root: &mut Settings, names: &Names, errors: &mut Vec<Diagnostic>) {
    replace_names(root, names);

    let known: Vec<&str> = names.all().iter().map(String::as_str).collect();
    let regions =
        root.at("network.regions").map(crate::base::values::plain).unwrap_or_default().to_string();
    for (name, origin) in targets(root) {
        if names::flaw(name).is_none() && !regions.contains(name) {
            let title =
                format!("no machine is called `{}`{}", clean(name), did_you_mean(name, &known));
            let label = format!("one of {}, a list of them, `random` or `all`", known.join(", "));
            errors.push(Diagnostic::new("E0302", title, origin).label(label));
        }
    }
}
