//! The passes that put a deployment on its sites: zones, witnesses, the voters of a controller, and the lag between copies.

use serde_json::json;
use sim_core::id::NodeId;
use sim_core::settings::{Origin, Settings, Value};
use sim_core::setup::{MAX_NODES, NetworkSpec};
use sim_core::time::Duration;

use super::point::{Context, has_faults};
use super::{Draft, Step};
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{items, splice, take_at, text_of};
use crate::base::numbers::spoken;
use crate::base::registry::has_controller;
use crate::base::values::{plain, settings_at};
use crate::load::defaults::{Change, schemas};
use crate::load::placement::PLACEMENT;
use crate::load::{derived, form, regions};

const NODES: &str = "protocol.nodes";
const REGIONS: &str = "network.regions";
const VOTERS: &str = "protocol.voters";
const WITHOUT_DATA: &str = "protocol.without_data";

const APART: &str = "apart";
const BESIDE_NODES: &str = "beside-nodes";

fn invalid(key: &str, origin: Origin, label: String) -> Vec<Diagnostic> {
    vec![Diagnostic::new("E0111", format!("invalid `{key}`"), origin).label(label)]
}

/// The items of a list, or a single value.
fn one_or_more(setting: &Settings) -> &[Settings] {
    if let Value::List(items) = &setting.value { items } else { std::slice::from_ref(setting) }
}

fn size(root: &Settings) -> Option<u32> {
    root.at(NODES)?.read().ok().filter(|nodes| *nodes <= MAX_NODES)
}

fn has_key(draft: &Draft<Context>, key: &str) -> bool {
    draft
        .context
        .entry
        .is_some_and(|entry| has_controller(entry) && schemas(entry).contains_key(key))
}

/// A stored run has all its settings, so a missing one had no effect on it.
fn is_stored(root: &Settings) -> bool {
    root.get("corrections").is_some()
}

pub(super) fn zones_as_regions(draft: &mut Draft<Context>) -> Step {
    let Some(zones) = take_at(&mut draft.root, "network.zones").map(|it| it.settings) else {
        return Ok(());
    };
    let refuse = |label: &str| Err(invalid("zones", zones.origin, label.to_owned()).into());
    if draft.root.at(REGIONS).is_some() {
        return refuse(
            "with several regions, list each zone: regions=us-east-1a,us-east-1b,us-west-2a",
        );
    }
    let names: Vec<String> = match one_or_more(&zones) {
        [Settings { value: Value::Integer(count @ 1..=26), .. }] => {
            ('a'..='z').take(*count as usize).map(String::from).collect()
        }
        names if names.iter().all(|it| text_of(it).is_some()) => {
            names.iter().filter_map(text_of).map(str::to_owned).collect()
        }
        _ => return refuse("write a number from 1 to 26, or the names of the zones"),
    };

    let _ =
        splice(&mut draft.root, REGIONS, zones.origin, settings_at(&json!(names), zones.origin));
    if names.len() > 1 {
        draft.assume(
            "network.round_trip",
            &json!(regions::BETWEEN_ZONES),
            "round trips of 2 ms between zones",
        );
    }
    Ok(())
}

/// The nodes that a list of places stands for: a node, a region, or the first nodes of one, as in `east:2`.
fn nodes_at(root: &Settings, key: &str, places: &Settings) -> Result<Vec<NodeId>, Vec<Diagnostic>> {
    let mut nodes = Vec::new();
    for place in one_or_more(places) {
        let text = crate::base::values::text(&plain(place));
        let (name, count) =
            text.split_once(':').map_or((&*text, None), |(name, count)| (name, Some(count)));
        let region = root.at(REGIONS).and_then(|all| all.get(name)?.read::<Vec<NodeId>>().ok());
        let node = name.parse().ok().filter(|node: &NodeId| Some(node.0) < size(root));
        let Some(mut there) = region.or(node.map(|node| vec![node])) else {
            let known: String =
                form::regions(root).iter().map(|name| format!(", or {name}")).collect();
            let label = format!("`{text}` is no place: write a node such as n0{known}");
            return Err(invalid(key, places.origin, clean(&label)));
        };

        match count.map(str::parse::<usize>) {
            None => {}
            Some(Ok(count)) if count <= there.len() => there.truncate(count),
            Some(_) => {
                let label =
                    format!("`{text}` needs a number up to {}, the nodes of {name}", there.len());
                return Err(invalid(key, places.origin, clean(&label)));
            }
        }
        nodes.extend(there);
    }
    Ok(nodes)
}

/// Keeps the clients away from witnesses, and the data too if a controller has their votes.
pub(super) fn seat_witnesses(draft: &mut Draft<Context>) -> Step {
    let (Some(written), Some(entry)) =
        (take_at(&mut draft.root, "network.witness"), draft.context.entry)
    else {
        return Ok(());
    };
    let origin = written.settings.origin;
    draft.context.derived.assumed.extend(derived::fill_in_nodes(&mut draft.root, entry));
    let witnesses = nodes_at(&draft.root, "witness", &written.settings)?;

    let mut places = form::regions(&draft.root);
    if places.is_empty() {
        places.extend((0..size(&draft.root).unwrap_or(0)).map(|node| NodeId(node).to_string()));
    }
    places.retain(|place| {
        let there = nodes_at(&draft.root, "witness", &settings_at(&json!(place), origin))
            .unwrap_or_default();
        there.iter().any(|node| !witnesses.contains(node))
    });
    if places.is_empty() {
        return Err(
            invalid("witness", origin, "at least one node must be no witness".to_owned()).into()
        );
    }
    draft.assume(PLACEMENT, &json!(places), "no clients at a witness");

    if has_key(draft, "without_data") {
        let _ =
            splice(&mut draft.root, WITHOUT_DATA, origin, settings_at(&json!(witnesses), origin));
    } else {
        draft.remark("witness", "a witness is a full member".to_owned());
    }
    Ok(())
}

/// Whether a region, or a side of a partition, has the controller beside some nodes. It is one machine then.
fn is_controller_placed(root: &Settings) -> bool {
    let controller = NodeId(size(root).unwrap_or(0)).to_string();
    let has_it =
        |nodes: &Settings| items(nodes).iter().any(|node| text_of(node) == Some(&controller));
    let faults = root.get("fault").map(items).unwrap_or_default();
    let mut sides = faults.iter().filter_map(|fault| fault.get("groups")).flat_map(items);
    let is_in_region =
        |name: &String| root.at(REGIONS).and_then(|all| all.get(name)).is_some_and(has_it);
    form::regions(root).iter().any(is_in_region)
        || sides.any(|side| has_it(side) && items(side).len() > 1)
}

/// Decides where the voters of a controller stand, and replaces regions by their nodes.
pub(super) fn seat_voters(draft: &mut Draft<Context>) -> Step {
    if !has_key(draft, "voters") {
        return Ok(());
    }
    regions::deal_out(&mut draft.root);
    if let Some(written) = draft.root.at(VOTERS).cloned() {
        let value = match one_or_more(&written) {
            [rule] if matches!(text_of(rule), Some(APART | BESIDE_NODES)) => plain(rule),
            _ => json!(nodes_at(&draft.root, "voters", &written)?),
        };
        let _ =
            splice(&mut draft.root, VOTERS, written.origin, settings_at(&value, written.origin));
        return Ok(());
    }

    let root = &draft.root;
    if is_controller_placed(root) {
        return Ok(());
    }
    let has_monitors = root.at("protocol.managed_by").and_then(text_of) == Some("monitors");
    let has_sites = !form::regions(root).is_empty() || root.at(WITHOUT_DATA).is_some();
    if (has_monitors || has_sites) && !is_stored(root) {
        draft.assume(VOTERS, &json!(BESIDE_NODES), "a voter of the controller beside each node");
    } else if has_faults(root) {
        draft.remark(VOTERS, "the controller stands apart, with most replicas".to_owned());
    }
    Ok(())
}

pub(super) fn adjust_flags(draft: &mut Draft<Context>) -> Step {
    let flagged = Vec::from_iter(draft.context.flags.iter().map(|[path, _]| path.as_str()));
    if let Some(system) = draft.context.derived.system
        && let Some((path, words)) = (system.adjust)(&mut draft.root, &flagged)
    {
        draft.remark(path, words);
    }
    Ok(())
}

/// The least that an asynchronous copy is behind: what is on its way when a site is lost.
pub(crate) fn least_lag(network: &NetworkSpec) -> Duration {
    let longest =
        network.round_trips().into_iter().map(|(.., time)| time).max().unwrap_or_default();
    Duration::from_nanos(longest.max(regions::BETWEEN_ZONES).as_nanos() / 2)
}

pub(super) fn assume_lag(draft: &mut Draft<Context>) -> Step {
    let root = &draft.root;
    let is_asynchronous = root
        .at("protocol.acks")
        .and_then(|it| it.read::<u32>().ok())
        .is_some_and(|copies| copies <= 1);
    let is_open = draft.context.defaults.has(Change::Derives) && !is_stored(root);
    if has_key(draft, "lag") && is_asynchronous && is_open && has_faults(root) {
        let lag = least_lag(&root.get("network").and_then(|it| it.read().ok()).unwrap_or_default());
        draft.assume(
            "protocol.lag",
            &json!(lag),
            &format!("replication lag {}", spoken(lag.as_millis_f64())),
        );
    }
    Ok(())
}
