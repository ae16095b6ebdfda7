//! Where the clients of a point stand in a partition: the default, and the words that name it.

use serde_json::{Value as Json, json};
use sim_core::fault::Fault;
use sim_core::meaning::Described;
use sim_core::outcome::Metric;
use sim_core::placement::Placement;
use sim_core::places::{of_region, place_metrics};
use sim_core::settings::Settings;
use sim_core::simulation::{Entry, Simulation};
use sim_core::workload::{ClientsAt, Retry};

use crate::base::document::{items_at, text_of};
use crate::base::key;
use crate::base::values::plain;
use crate::load::derived::{Assumed, DEFAULT};

pub(crate) const PLACEMENT: &str = key::CLIENT_PLACEMENT.path;

/// The names of assumptions that are no settings.
const LOST_CLIENTS: &str = "clients of a lost region";
pub(crate) const NODES_WITHOUT_CLIENT: &str = "nodes without a client";

/// Protocols in which both sides of a partition can answer. With all clients on one side, the split would not show.
const ANSWER_ON_BOTH_SIDES: [&str; 1] = ["quorum-store"];

/// The value of the key and its words, if the clients of this document stand beside nodes once it has a partition.
/// A store that is compared gets the placement of those, unless its clients look for a primary.
pub(crate) fn default(root: &Settings, entry: &Entry) -> Option<(&'static str, &'static str)> {
    let are_on_network = match root.at("workload.clients_at").and_then(text_of) {
        Some(place) => place == "network",
        None => entry.about.is_service,
    };
    if !are_on_network || root.at(key::CLIENTS_REACH.path).is_some() {
        return None;
    }

    // The agents of a work queue are its workers, and not those who submit the jobs.
    let are_agents = root.get("team").is_some() || root.at("workload.thinking").is_some();
    if are_agents && entry.problem != "work" {
        return Some(("with-agents", "each agent sends from its own node"));
    }
    let is_compared = !items_at(root, key::COMPARED.path).is_empty()
        && ["kv", "register"].contains(&entry.problem)
        && !entry.traits.has_controller;
    (ANSWER_ON_BOTH_SIDES.contains(&entry.name) || is_compared)
        .then_some(("beside-nodes", "clients beside the nodes"))
}

/// Whether a document has a partition, a profile that may bring one, or the loss of a region.
pub(crate) fn can_cut(root: &Settings) -> bool {
    items_at(root, "fault").iter().any(|fault| {
        let kind = fault.get("kind").and_then(text_of);
        let targets = fault.get("target").map(|it| plain(it).to_string()).unwrap_or_default();
        let is_site = kind == Some("crash")
            && ["zone ", "region of leader"].iter().any(|it| targets.contains(it));
        matches!(kind, Some("partition" | "one-way")) || fault.get("profile").is_some() || is_site
    })
}

/// Where the clients stand, as far as the point has a partition and no key says so.
pub(crate) fn assumed(
    root: &Settings,
    simulation: &dyn Simulation,
    resolved: &Json,
) -> Option<Assumed> {
    let (setup, workload) = (simulation.setup(), simulation.workload());
    let nodes = resolved["protocol"]["nodes"].as_u64().unwrap_or_default();
    let without_client = nodes.saturating_sub(workload.clients.into());
    if root.at(PLACEMENT).and_then(text_of) == Some("beside-nodes")
        && Placement::matters_in(setup)
        && without_client > 0
    {
        let words = format!("no client beside {without_client} of {nodes} nodes");
        return Some(Assumed::new(NODES_WITHOUT_CLIENT, words, DEFAULT));
    }

    let loses_site = workload.clients_at == ClientsAt::Network
        && setup.faults.iter().any(|it| it.fault.is_loss_of_site());
    if loses_site && root.at(PLACEMENT).and_then(text_of) == Some("beside-nodes") {
        let words = "clients go down with their region".to_owned();
        return Some(Assumed::new(LOST_CLIENTS, words, DEFAULT));
    }

    let is_said = [PLACEMENT, key::CLIENTS_REACH.path].iter().any(|path| root.at(path).is_some());
    // Where each node gets one input, as in a vote, there are no clients to speak of.
    let are_inputs = workload.requests.is_some_and(|count| count <= workload.clients);
    if is_said || are_inputs {
        return None;
    }
    if !Placement::matters_in(setup) {
        let words = "clients outlive their region".to_owned();
        return loses_site.then(|| Assumed::new(PLACEMENT, words, DEFAULT));
    }

    let has_sides = setup.faults.iter().any(|it| matches!(it.fault, Fault::Partition { .. }));
    let side = match (has_sides, resolved["protocol"]["clients_reach"] == "both-sides") {
        (true, true) => "clients reach both sides",
        (true, false) => "clients on the larger side",
        (false, _) => "clients reach all nodes",
    };
    let words = match workload.clients_at {
        ClientsAt::Node if workload.retry == Retry::Next => "clients reach all nodes".to_owned(),
        ClientsAt::Node => "clients stay at their nodes".to_owned(),
        ClientsAt::Network if setup.network.regions.is_empty() => side.to_owned(),
        ClientsAt::Network => format!("{side} unless their region is cut off"),
    };
    Some(Assumed::new(PLACEMENT, words, DEFAULT))
}

/// The metrics of a point's clients beyond those of the whole cluster: of each region that has some, and of single
/// clients where a partition can separate them.
pub(crate) fn metrics(entry: &Entry, simulation: &dyn Simulation) -> Vec<&'static Metric> {
    let written = json!({ "client_placement": json!(simulation.load())["client_placement"] });
    let placement: Placement = serde_json::from_value(written).unwrap_or_default();
    let (setup, workload) = (simulation.setup(), simulation.workload());

    let mut metrics = place_metrics(setup);
    for region in setup.network.regions.keys() {
        if workload.clients_at == ClientsAt::Network && placement.leaves_empty(region, setup) {
            metrics.retain(|metric| !of_region(region).contains(metric));
        }
    }
    if placement.can_split_clients(setup, workload) {
        metrics.extend(entry.metrics.iter().filter(|it| **it == Described::CLIENT_OUTAGE.metric));
    }
    metrics
}
