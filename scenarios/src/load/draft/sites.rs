//! The pass that reads a point's layout, regions, zones, witnesses and voters into one [`Deployment`], and applies it.

use serde_json::{Map, json};
use sim_core::id::NodeId;
use sim_core::settings::{Origin, Settings, Value};
use sim_core::setup::region_of;
use sim_core::setup::{MAX_NODES, NetworkSpec};
use sim_core::time::Duration;

use super::point::{Context, has_faults};
use super::{Draft, Step};
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{items, items_at, read_at, take_at, text_of};
use crate::base::key;
use crate::base::names;
use crate::base::numbers::spoken;
use crate::base::values::{plain, set, text};
use crate::load::own_keys::schemas;
use crate::load::phrase::OUTAGE;
use crate::load::placement::{self, PLACEMENT};
use crate::load::regions::{LAYOUT, ZONES, one_or_more};
use crate::load::{derived, form, open, regions};
use crate::systems::deployment::{Deployment, MOST_MACHINES, Machine, nodes};
use crate::systems::rules::Sources;
use crate::systems::server_file::{Seats, ServerFile};

const APART: &str = "apart";
const BESIDE_NODES: &str = "beside-nodes";

fn invalid(key: &str, origin: Origin, label: String) -> Vec<Diagnostic> {
    vec![Diagnostic::new("E0111", format!("invalid `{key}`"), origin).label(label)]
}

fn size(root: &Settings) -> Option<u32> {
    root.at(key::NODES.path)?.read().ok().filter(|nodes| *nodes <= MAX_NODES)
}

fn without_data(root: &Settings) -> Vec<NodeId> {
    read_at(root, key::WITHOUT_DATA.path).unwrap_or_default()
}

/// The machines of a deployment that keep no copy.
fn dataless_nodes(deployment: &Deployment) -> Vec<NodeId> {
    nodes(deployment.machines().filter(|it| !it.has_data))
}

fn has_key(draft: &Draft<Context>, key: &str) -> bool {
    draft
        .context
        .entry
        .is_some_and(|entry| entry.traits.has_controller && schemas(entry).contains_key(key))
}

/// Sets the number of nodes that a layout or a server's file implies. Teams and presets need it before [`deploy`].
pub(super) fn count_machines(draft: &mut Draft<Context>) -> Step {
    let file = draft.context.derived.server_file.clone();
    let lacks_voters =
        has_key(draft, "voters") && draft.root.at(key::PROTOCOL_VOTERS.path).is_none();
    let mut deployment = Deployment::default();

    if let Some(layout) = draft.root.at(LAYOUT) {
        let refuse = |label: String| invalid("layout", layout.origin, label);
        if [key::REGIONS.path, ZONES, key::WITNESS.path]
            .iter()
            .any(|path| draft.root.at(path).is_some())
        {
            return Err(refuse(
                "it replaces regions, zones and witness: leave these out".to_owned(),
            )
            .into());
        }
        let parts = Vec::from_iter(one_or_more(layout).iter().map(|it| text(&plain(it))));
        deployment =
            Deployment::of_layout(&parts, has_key(draft, "without_data")).map_err(refuse)?;

        // With more machines than copies, `without_data` says which have none.
        let spare = without_data(&draft.root);
        let is_spare = |machine: &Machine| spare.contains(&machine.node);
        let kept = deployment.machines().filter(|it| it.has_data && !is_spare(it)).count() as u32;

        let (copies, written) = (deployment.copies(), size(&draft.root));
        let differs = |stated: &u32| ![copies, kept].contains(stated);
        if let Some(stated) =
            written.or(file.copies).filter(|it| differs(it) && written != Some(deployment.size()))
        {
            return Err(refuse(format!(
                "it has {copies} copies, but the settings have {stated}: change either, or name the other machines in without_data"
            ))
            .into());
        }
        if lacks_voters {
            deployment.seat_voters(&file);
        }
        set(&mut draft.root, key::NODES.path, deployment.size(), Origin(0));
        draft.context.derived.deployment = deployment;
    } else if let (Some(copies), None) = (file.copies, draft.root.at(key::NODES.path)) {
        // Machines of their own matter only where a site can fail, and a table of regions has no place for them.
        let is_table =
            draft.root.at(key::REGIONS.path).is_some_and(|it| matches!(it.value, Value::Table(_)));
        let matter = file.seats == Seats::WithData || !form::regions(&draft.root).is_empty();
        deployment.add("", "", (0..copies.min(MOST_MACHINES)).map(NodeId).map(Machine::member));
        if lacks_voters && matter && !is_table {
            deployment.seat_voters(&file);
        }
        draft.set_default(key::NODES.path, &json!(deployment.size().max(copies)));
        if deployment.size() > copies {
            draft.set_default(key::WITHOUT_DATA.path, &json!(dataless_nodes(&deployment)));
        }
    }
    Ok(())
}

pub(super) fn deploy(draft: &mut Draft<Context>) -> Step {
    let has_zones = draft.root.at(ZONES).is_some();
    write_sites(draft)?;
    let Some(entry) = draft.context.entry else { return Ok(()) };

    let witness = take_at(&mut draft.root, key::WITNESS.path).map(|field| field.settings);
    if witness.is_some() {
        draft.context.derived.assumed.extend(derived::fill_in_nodes(&mut draft.root, entry));
    }
    let mut deployment = std::mem::take(&mut draft.context.derived.deployment);
    if deployment.regions.is_empty() && (witness.is_some() || has_key(draft, "voters")) {
        deployment = of_sites(&draft.root, has_zones);
    }

    let spare = without_data(&draft.root);
    seat_witnesses(draft, &mut deployment, witness.as_ref())?;
    if has_key(draft, "voters") {
        read_voters(draft, &deployment)?;
    }

    // The voters have their seats whichever machines have the copies.
    if deployment.machines().any(|it| it.has_data && spare.contains(&it.node)) {
        deployment.machines_mut().for_each(|it| it.has_data &= !spare.contains(&it.node));
        set(&mut draft.root, key::WITHOUT_DATA.path, dataless_nodes(&deployment), Origin(0));
    }
    draft.context.derived.deployment = deployment;
    Ok(())
}

/// Gives the voters their machines, and lets the system adjust its settings to them.
pub(super) fn finish_deployment(draft: &mut Draft<Context>) -> Step {
    if has_open_voters(draft) && has_faults(&draft.root) {
        draft.remark(
            key::PROTOCOL_VOTERS.path,
            "the controller stands apart, with most replicas".to_owned(),
        );
    }
    if has_key(draft, "voters") {
        let voters = draft.root.at(key::PROTOCOL_VOTERS.path);
        let listed: Vec<NodeId> = voters.and_then(|it| it.read().ok()).unwrap_or_default();
        for machine in draft.context.derived.deployment.machines_mut() {
            machine.votes =
                voters.and_then(text_of) == Some(BESIDE_NODES) || listed.contains(&machine.node);
        }
    }

    let flagged = Vec::from_iter(draft.context.flags.iter().map(|[path, _]| path.as_str()));
    let sources = Sources { flagged, written: &draft.context.written };
    if let Some(system) = draft.context.derived.system
        && let Some((path, words)) = (system.adjust)(&mut draft.root, &sources)
    {
        draft.remark(path, words);
    }
    Ok(())
}

/// Writes the sites as the network takes them: with their nodes, and with a round trip for each two.
fn write_sites(draft: &mut Draft<Context>) -> Step {
    if let Some(layout) = take_at(&mut draft.root, LAYOUT) {
        let deployment = &draft.context.derived.deployment;
        let sites = deployment
            .sites()
            .into_iter()
            .map(|site| (site.to_owned(), json!(nodes(deployment.at(site)))));
        set(&mut draft.root, key::REGIONS.path, Map::from_iter(sites), layout.settings.origin);
    }
    if let Some(zones) = take_at(&mut draft.root, ZONES).map(|field| field.settings) {
        let refuse = |label: &str| Err(invalid("zones", zones.origin, label.to_owned()).into());
        if draft.root.at(key::REGIONS.path).is_some() {
            return refuse(
                "with several regions, list each zone: regions=us-east-1a,us-east-1b,us-west-2a",
            );
        }
        let Some(names) = regions::zones(&zones) else {
            return refuse("write a number from 1 to 26, or the names of the zones");
        };
        set(&mut draft.root, key::REGIONS.path, &names, zones.origin);
        if names.len() > 1 {
            draft.assume(
                "network.round_trip",
                &json!(regions::BETWEEN_ZONES),
                "round trips of 2 ms between zones",
            );
        }
    }

    for name in form::regions(&draft.root) {
        let has_count = name
            .rsplit_once(':')
            .is_some_and(|(_, it)| it == "witness" || it.parse::<u32>().is_ok());
        let count = has_count
            .then(|| "a region takes no count, but a layout does: layout=east:2,west:1".to_owned());
        if let Some(label) = count.or_else(|| names::flaw(&name)) {
            return Err(invalid(
                "regions",
                draft.root.at(key::REGIONS.path).map_or(Origin(0), |it| it.origin),
                label,
            )
            .into());
        }
    }
    regions::all_alike(&mut draft.root);
    regions::choose_diagonal(&mut draft.root);
    regions::deal_out(&mut draft.root);
    Ok(())
}

/// The deployment of a point without a layout. `are_zones` says that all its sites are in one region.
fn of_sites(root: &Settings, are_zones: bool) -> Deployment {
    let listed =
        |it: Option<&Settings>| it.and_then(|it| it.read::<Vec<NodeId>>().ok()).unwrap_or_default();
    let (size, without_data) = (size(root).unwrap_or(0), without_data(root));
    let machine =
        |node| Machine { has_data: !without_data.contains(&node), ..Machine::member(node) };

    let mut sites = Vec::new();
    for site in form::regions(root) {
        sites.push((listed(root.at(key::REGIONS.path).and_then(|all| all.get(&site))), site));
    }
    if sites.is_empty() {
        sites.push(((0..size).map(NodeId).collect(), String::new()));
    }
    sites.sort();

    let mut deployment = Deployment::default();
    for (nodes, site) in sites {
        let region = if are_zones { "" } else { region_of(&site) };
        deployment.add(region, &site, nodes.into_iter().filter(|node| node.0 < size).map(machine));
    }
    deployment
}

/// The nodes that a list of places stands for: a node, a zone, a region, or the first nodes of one, as in `east:2`.
fn nodes_at(
    deployment: &Deployment,
    key: &str,
    places: &Settings,
) -> Result<Vec<NodeId>, Vec<Diagnostic>> {
    let mut all = Vec::new();
    for place in one_or_more(places) {
        let text = text(&plain(place));
        let counted = text.rsplit_once(':').filter(|_| deployment.at(&text).is_empty());
        let (name, count) = counted.map_or((&*text, None), |(name, count)| (name, Some(count)));
        let mut there = nodes(deployment.at(name));
        if name.is_empty() || there.is_empty() && !deployment.sites().contains(&name) {
            let known: String = deployment
                .sites()
                .iter()
                .filter(|it| !it.is_empty())
                .map(|name| format!(", or {name}"))
                .collect();
            let label = format!("`{text}` is no place: write a node such as n0{known}");
            return Err(invalid(key, places.origin, clean(&label)));
        }

        match count.map(str::parse::<usize>) {
            None => {}
            Some(Ok(count)) if count <= there.len() => there.truncate(count),
            Some(_) => {
                let label =
                    format!("`{text}` needs a number up to {}, the nodes of {name}", there.len());
                return Err(invalid(key, places.origin, clean(&label)));
            }
        }
        all.extend(there);
    }
    Ok(all)
}

/// Keeps the clients away from witnesses, and the data too if a controller has their votes.
fn seat_witnesses(
    draft: &mut Draft<Context>,
    deployment: &mut Deployment,
    written: Option<&Settings>,
) -> Step {
    let has_controller = has_key(draft, "without_data");
    if let Some(written) = written {
        let named = nodes_at(deployment, "witness", written)?;
        for machine in deployment.machines_mut().filter(|it| named.contains(&it.node)) {
            *machine = Machine::witness(machine.node, has_controller);
        }
    }
    if deployment.machines().all(|machine| machine.has_clients) {
        return Ok(());
    }

    let origin = written.map_or(Origin(0), |it| it.origin);
    let mut places = form::regions(&draft.root);
    if places.is_empty() {
        places.extend(
            nodes(deployment.machines().filter(|it| it.has_clients)).iter().map(NodeId::to_string),
        );
    } else {
        places.retain(|place| deployment.at(place).iter().any(|it| it.has_clients));
    }
    if places.is_empty() {
        return Err(
            invalid("witness", origin, "at least one node must be no witness".to_owned()).into()
        );
    }
    draft.assume(PLACEMENT, &json!(places), "no clients at a witness");

    if has_controller {
        set(&mut draft.root, key::WITHOUT_DATA.path, dataless_nodes(deployment), origin);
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
    let faults = items_at(root, "fault");
    let mut sides = faults.iter().filter_map(|fault| fault.get("groups")).flat_map(items);
    let is_in_region = |name: &String| {
        root.at(key::REGIONS.path).and_then(|all| all.get(name)).is_some_and(has_it)
    };
    form::regions(root).iter().any(is_in_region)
        || sides.any(|side| has_it(side) && items(side).len() > 1)
}

/// Places the voters of a controller as the user wrote, or else as a server's file says.
fn read_voters(draft: &mut Draft<Context>, deployment: &Deployment) -> Step {
    if let Some(written) = draft.root.at(key::PROTOCOL_VOTERS.path).cloned() {
        let value = match one_or_more(&written) {
            [rule] if matches!(text_of(rule), Some(APART | BESIDE_NODES)) => plain(rule),
            _ => json!(nodes_at(deployment, "voters", &written)?),
        };
        set(&mut draft.root, key::PROTOCOL_VOTERS.path, value, written.origin);
        return Ok(());
    }
    if is_controller_placed(&draft.root) {
        return Ok(());
    }

    // The user has fixed the machines, so voters that would have their own must share those of a site.
    let file = &draft.context.derived.server_file;
    let seats = if do_voters_share_machines(&draft.root) { Seats::WithData } else { file.seats };
    let mut stated = deployment.clone();
    stated.seat_voters(&ServerFile { seats, ..file.clone() });

    if file.voters.is_some() && stated.size() == deployment.size() {
        let voters = nodes(stated.machines().filter(|it| it.votes));
        let place =
            if file.seats == Seats::WithData || draft.root.at(key::WITHOUT_DATA.path).is_none() {
                ""
            } else {
                " on machines of their own,"
            };
        let words =
            format!("the file's voters ({}),{place} spread as widely as possible", voters.len());
        draft.assume(key::PROTOCOL_VOTERS.path, &json!(voters), &words);
    } else if is_lock_elsewhere(draft) {
        draft.remark(
            key::PROTOCOL_VOTERS.path,
            "the lock is kept elsewhere, and outlives a node or a zone".to_owned(),
        );
    }
    Ok(())
}

/// Monitors run beside their nodes, and where sites can fail, every voter must stand in one.
fn do_voters_share_machines(root: &Settings) -> bool {
    root.at("protocol.managed_by").and_then(text_of) == Some("monitors")
        || root.at(key::WITHOUT_DATA.path).is_some()
        || !form::regions(root).is_empty()
}

fn is_lock_elsewhere(draft: &Draft<Context>) -> bool {
    draft.context.derived.server_file.seats == Seats::Outside
        && draft.root.at(key::WITHOUT_DATA.path).is_none()
}

/// Whether a point has a controller, and neither the user nor a server's file has said where its voters stand.
fn has_open_voters(draft: &Draft<Context>) -> bool {
    has_key(draft, "voters")
        && draft.root.at(key::PROTOCOL_VOTERS.path).is_none()
        && !is_controller_placed(&draft.root)
        && !is_lock_elsewhere(draft)
}

/// Lets the voters fail with the nodes. A controller that stands apart would survive everything.
pub(super) fn assume_voters(draft: &mut Draft<Context>) -> Step {
    if has_open_voters(draft) && do_voters_share_machines(&draft.root) {
        draft.assume(
            key::PROTOCOL_VOTERS.path,
            &json!(BESIDE_NODES),
            "a voter of the controller beside each node",
        );
    }
    Ok(())
}

/// Puts the clients beside nodes, where any other place would hide what a partition does.
pub(super) fn place_clients(draft: &mut Draft<Context>) -> Step {
    let Some(entry) = draft.context.entry else { return Ok(()) };
    let root = &draft.root;
    let faults = items_at(root, "fault");
    let is_of = |fault: &Settings, kinds: &[&str]| {
        fault.get("kind").and_then(text_of).is_some_and(|kind| kinds.contains(&kind))
    };
    let are_cuts =
        !faults.is_empty() && faults.iter().all(|it| is_of(it, &["partition", "one-way"]));
    let splits_a_site = |fault: &Settings| {
        is_of(fault, &["partition"]) && !plain(fault).to_string().contains("zone ")
    };

    // A member passes requests on to its leader, so a client on its machine has no reason to ask another.
    let forwards = draft.context.derived.system.is_some_and(|system| system.forwards);
    let is_local = root.at(key::CLIENTS_AT.path).and_then(text_of) == Some("node");
    if forwards && is_local && are_cuts && root.at("workload.retry").is_none() {
        take_at(&mut draft.root, key::CLIENTS_AT.path);
        draft.set_default(PLACEMENT, &json!(BESIDE_NODES));
        draft.assume("workload.retry", &json!("same"), "each client stays with its member");
        return Ok(());
    }

    // A limit on `outage` counts the clients that are cut off, so there must be some.
    let counts_all = open::limits_on_harm(root).iter().any(|(name, _)| *name == OUTAGE);
    let is_open =
        entry.about.is_service && !is_local && root.at("protocol.clients_reach").is_none();
    if counts_all
        && is_open
        && faults.iter().any(splits_a_site)
        && placement::default(root, entry).is_none()
    {
        draft.assume(
            PLACEMENT,
            &json!(BESIDE_NODES),
            "clients beside the nodes, since `outage` counts all",
        );
    }
    if placement::can_cut(&draft.root)
        && let Some((rule, words)) = placement::default(&draft.root, entry)
    {
        draft.assume(PLACEMENT, &json!(rule), words);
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
    let is_asynchronous = read_at::<u32>(root, "protocol.acks").is_some_and(|copies| copies <= 1);
    if has_key(draft, "lag") && is_asynchronous && has_faults(root) {
        let lag = least_lag(&read_at(root, "network").unwrap_or_default());
        draft.assume(
            "protocol.lag",
            &json!(lag),
            &format!("replication lag {}", spoken(lag.as_millis_f64())),
        );
    }
    Ok(())
}
