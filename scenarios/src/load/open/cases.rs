//! The other configurations that a point stands for, since its user has left a choice open or a quantity unknown.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use sim_core::fault::Fault;
use sim_core::id::NodeId;
use sim_core::settings::Origin;
use sim_core::target::Target;

use super::{FIRST_LEADER, Open, limits_on_harm};
use crate::base::diagnostic::quoted;
use crate::base::document::splice;
use crate::base::key;
use crate::base::values::{settings_at, text};
use crate::load::phrase::RPO;
use crate::load::placement::{NODES_WITHOUT_CLIENT, PLACEMENT};
use crate::load::point::{Point, build};
use crate::systems::runs::resolve;
use crate::systems::server_file::Seats;

/// The mean correlation between being right of two of five real models; `docs/validation.md` has the method.
const USUAL_CORRELATION: &str = "44%";

/// A point with more settings.
#[derive(Clone, Default)]
pub(crate) struct OpenCase {
    /// The value of each path.
    settings: Vec<(String, Json)>,
    /// The key of a quantity whose value is a guess here. Such a case can only cast doubt.
    pub(crate) guessed: Option<&'static str>,
}

impl OpenCase {
    fn with(&self, path: &str, value: Json) -> Self {
        let mut case = self.clone();
        case.settings.push((path.to_owned(), value));
        case
    }

    /// The words that write it out on a command line.
    pub(crate) fn words(&self) -> String {
        let mut words = Vec::new();
        for (path, value) in &self.settings {
            let key = path.rsplit('.').next().expect("a path has a key");
            words.push(quoted(&format!("{key}={}", text(value).replace([' ', '"'], ""))));
        }
        words.join(" ")
    }

    /// `None` if its protocol refuses the settings. They are then no case that its user can have.
    pub(crate) fn of(&self, point: &Point) -> Option<Point> {
        let mut document = point.document().into_owned();
        for (path, value) in &self.settings {
            splice(&mut document, path, Origin(0), settings_at(value, Origin(0))).ok()?;
        }
        let mut other = build(&point.scenario, document, point.params.clone()).ok()?;
        other.derived.owed = point.derived.owed.clone();
        Some(other)
    }
}

/// The cases beside the point itself, those with the fewest changes first.
pub(crate) fn of(point: &Point) -> Vec<OpenCase> {
    // A stored run has made every choice, and a review has a point for each.
    if point.derived.is_stored || point.failure_in_review().is_some() {
        return Vec::new();
    }

    let mut all = vec![OpenCase::default()];
    if point.entry.about.is_service {
        for choose in [leaders, voters, roles, clients] {
            let mut more = Vec::new();
            for case in &all {
                // Each choice is made among the nodes that the earlier ones have placed.
                let chosen = case.of(point).map(|so_far| choose(case, point, &so_far));
                more.extend(chosen.into_iter().flatten());
            }
            all.append(&mut more);
        }
    }
    all.remove(0);
    all.sort_by_key(|case| case.settings.len());
    all.extend(correlated(point));
    all
}

fn is_written(point: &Point, path: &str) -> bool {
    point.derived.given.iter().any(|it| it.path == path)
        || point.derived.written.iter().any(|it| it == path)
}

fn is_assumed(point: &Point, path: &str) -> bool {
    point.derived.assumed.iter().any(|it| it.path == path)
}

/// The nodes that the faults of a point name, or take with their leader or their region.
fn hit(point: &Point) -> Vec<NodeId> {
    let mut targets = Vec::new();
    for spec in &point.simulation.setup().faults {
        match &spec.fault {
            Fault::Partition { groups } => {
                targets.extend(groups.iter().take(1).flat_map(|it| it.0.clone()));
            }
            fault => targets.extend(fault.targets()),
        }
    }
    resolve(point.simulation.as_ref(), &targets).0
}

/// The leaders that would fare differently: one of each other region, each node that a fault names, and one that none does.
fn leaders(case: &OpenCase, point: &Point, _: &Point) -> Vec<OpenCase> {
    let roles = Open { point, is_leader_fixed: true, shard: None, limits_outage: false }.none();
    if !roles.protocol[FIRST_LEADER].is_number() || is_written(point, key::FIRST_LEADER.path) {
        return Vec::new();
    }
    let (setup, leader) = (point.simulation.setup(), roles.leader());

    let mut named = Vec::new();
    for target in setup.faults.iter().flat_map(|spec| spec.fault.targets()) {
        if let Target::Node(node) = target {
            named.push(node);
        }
    }
    let mut others = BTreeSet::from_iter(named.iter().copied().filter(|it| roles.can_lead(*it)));
    let all = Vec::from_iter(setup.cluster().nodes());
    let regions = &setup.network.regions;
    for nodes in regions.values().chain(regions.is_empty().then_some(&all)) {
        let mut spared = nodes.iter().filter(|it| roles.can_lead(**it) && !named.contains(it));
        if !spared.clone().any(|node| *node == leader) {
            others.extend(spared.next());
        }
    }

    others.remove(&leader);
    Vec::from_iter(others.iter().map(|node| case.with(key::FIRST_LEADER.path, json!(node.0))))
}

/// Voters that stand apart survive every fault of the nodes.
fn voters(case: &OpenCase, point: &Point, _: &Point) -> Vec<OpenCase> {
    let file = &point.derived.server_file;
    let is_open = is_assumed(point, key::PROTOCOL_VOTERS.path)
        && point.voters().is_empty()
        && file.voters.is_none()
        && file.seats != Seats::Outside;
    Vec::from_iter(is_open.then(|| case.with(key::PROTOCOL_VOTERS.path, json!("beside-nodes"))))
}

/// The standbys, the leading voter and a split vote, as a review chooses them.
fn roles(case: &OpenCase, point: &Point, so_far: &Point) -> Vec<OpenCase> {
    if point.simulation.facts().controller.is_none() || point.simulation.setup().faults.is_empty() {
        return Vec::new();
    }
    let limits_outage = limits_on_harm(&point.document()).iter().any(|(name, _)| *name != RPO);
    let open = Open { point: so_far, is_leader_fixed: true, shard: None, limits_outage };

    let mut all = Vec::new();
    for roles in open.under_failure(&hit(so_far)).iter().filter(|it| !it.settings.is_empty()) {
        let mut own = case.clone();
        for (key, value) in &roles.settings {
            own = own.with(&format!("protocol.{key}"), value.clone());
        }
        all.push(own);
    }
    all
}

/// Clients on both sides of a partition. Otherwise nobody may write to a primary that is cut off.
fn clients(case: &OpenCase, point: &Point, so_far: &Point) -> Vec<OpenCase> {
    let setup = point.simulation.setup();
    let splits_a_site = setup.faults.iter().any(|spec| {
        let is_site = |it: &Target| matches!(it, Target::Zone(_) | Target::LeaderRegion);
        matches!(spec.fault, Fault::Partition { .. }) && !spec.fault.targets().iter().any(is_site)
    });
    let is_placed = !key::CLIENT_PLACEMENT.at(&point.resolved()).is_null();
    let is_open =
        is_assumed(point, NODES_WITHOUT_CLIENT) || is_assumed(point, PLACEMENT) && !is_placed;
    if !splits_a_site || !is_open || is_written(point, PLACEMENT) {
        return Vec::new();
    }

    // With a client beside each node, both sides have one whichever nodes a run draws.
    let (clients, beside) = (point.simulation.workload().clients, json!("beside-nodes"));
    let hit = hit(so_far);
    let spared = setup.cluster().nodes().find(|node| !hit.contains(node));
    vec![match hit.first().zip(spared) {
        _ if clients >= setup.nodes => case.with(PLACEMENT, beside),
        Some((hit, spared)) if is_written(point, key::CLIENTS.path) => {
            case.with(PLACEMENT, json!([*hit, spared]))
        }
        _ => case.with(PLACEMENT, beside).with(key::CLIENTS.path, json!(setup.nodes)),
    }]
}

/// Real models make the same mistakes.
fn correlated(point: &Point) -> Option<OpenCase> {
    let is_open = point.has(key::TRUTH)
        && point.is_vote()
        && point.answers.is_none()
        && !point.has(key::TRUTH_CORRELATION);
    let case = OpenCase { guessed: Some("correlation"), ..OpenCase::default() };
    is_open.then(|| case.with(key::TRUTH_CORRELATION.path, json!(USUAL_CORRELATION)))
}
