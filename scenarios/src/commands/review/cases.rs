//! The cases of one layout: each target of each failure, with the roles that decide its outcome.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::time::{Duration, DurationRange};

use super::request::{Failure, Level, Request};
use crate::base::key::{self, Key};
use crate::load::open::{NO_FAILURE, Open, Roles, Shard, joined};
use crate::load::placement::PLACEMENT;
use crate::load::point::Point;
use crate::load::written::Written;
use crate::systems::deployment::{Deployment, Machine, Region, nodes};

/// What stands in a label before the time of its fault.
const AT: &str = ", at ";

/// One point of a layout's scenario.
#[derive(Clone)]
pub(super) struct LayoutCase {
    /// The columns that it belongs to: a zone may be a single node. Without any, it measures the latency.
    pub(super) failures: Vec<Failure>,
    /// The target and the roles, in words.
    pub(super) label: String,
    /// The nodes that are lost or cut off.
    pub(super) hit: Vec<NodeId>,
    /// The node that leads when they are.
    pub(super) leader: NodeId,
    /// False for a failure that leaves no machine, unless the user has named it. No layout could pass it.
    pub(super) counts: bool,
    settings: Json,
}

impl LayoutCase {
    fn with(&self, roles: &Roles) -> Self {
        let label = [std::slice::from_ref(&self.label), &roles.words].concat().join(", ");
        let mut case = Self { label, leader: roles.leader(), ..self.clone() };
        for (key, value) in &roles.settings {
            case.settings[format!("protocol.{key}")] = value.clone();
        }
        case
    }

    /// Its label without the time of its fault.
    pub(super) fn choices(&self) -> String {
        self.label.rsplit_once(AT).map_or(&*self.label, |(choices, _)| choices).to_owned()
    }

    /// The value of its label `failure`.
    pub(super) fn failure(&self) -> String {
        let failures = Vec::from_iter(self.failures.iter().map(|failure| failure.word())).join("/");
        if failures.is_empty() { NO_FAILURE.to_owned() } else { failures }
    }

    /// As an entry of `[[sweep.point]]`.
    pub(super) fn point(&self) -> Json {
        json!({ "where": { "failure": self.failure(), "target": self.label }, "set": self.settings })
    }
}

/// The first machine of a region that has clients, and its site.
pub(super) fn home(region: &Region) -> Option<(NodeId, &str)> {
    region
        .zones()
        .find_map(|zone| Some((zone.machines.iter().find(|it| it.has_clients)?.node, &*zone.site)))
}

/// The cases that measure the latency beside each leader that has clients.
fn without_failure(open: &Open<'_>, written: &Written) -> Vec<LayoutCase> {
    let (deployment, mut cases) = (&open.point.derived.deployment, Vec::new());
    for roles in open.without_failure() {
        let leader = roles.leader();
        let is_it = |machine: &Machine| machine.node == leader && machine.has_clients;
        let zone = deployment.zones().find(|zone| zone.machines.iter().any(is_it));
        let (label, settings) = match zone {
            None if !cases.is_empty() => continue,
            Some(zone) if !written.has(PLACEMENT) => {
                (format!("clients in {}", zone.site), json!({ PLACEMENT: [zone.site] }))
            }
            _ => ("clients as placed".to_owned(), json!({})),
        };
        let case = LayoutCase {
            failures: Vec::new(),
            label,
            hit: Vec::new(),
            leader,
            counts: true,
            settings,
        };
        cases.push(case.with(&roles));
    }
    cases
}

/// `healthy` is the layout without a fault.
pub(super) fn of(
    request: &Request,
    healthy: &Point,
    written: &Written,
    shard: Option<&Shard>,
) -> Vec<LayoutCase> {
    let is_leader_fixed = written.has(key::FIRST_LEADER.path);
    let open =
        Open { point: healthy, is_leader_fixed, shard, limits_outage: request.rto.is_some() };

    let mut all = without_failure(&open, written);
    for case in targets(request, healthy, written) {
        all.extend(open.under_failure(&case.hit).iter().map(|roles| case.with(roles)));
    }
    let has_times = ["horizon", key::UNTIL.path].iter().any(|path| written.has(path));
    if has_times || healthy.simulation.facts().controller.is_none() {
        return all;
    }
    with_times(all, request, healthy)
}

/// Ends the load once a failover is due. The derived times are for protocols that elect their first leader and may need
/// several attempts, and would be minutes under a controller. A write that still waits then goes on measuring the outage.
fn with_times(cases: Vec<LayoutCase>, request: &Request, healthy: &Point) -> Vec<LayoutCase> {
    /// Faults take turns among so many parts of a heartbeat, since all cases have the same seeds and so the same phases.
    const PHASES: u64 = 4;
    const START_UP: Duration = Duration::from_secs(2);
    /// For an election among the voters, and for a replaced primary to step down.
    const MARGIN: Duration = Duration::from_secs(15);

    let time = |key: Key<Duration>| healthy.get(key).unwrap_or_default();

    // After one period, each heartbeat is in its random phase.
    let first =
        healthy.simulation.workload().start + START_UP + time(key::HEARTBEAT) + time(key::LAG);
    let phase = Duration::from_nanos(time(key::HEARTBEAT).as_nanos() / PHASES);
    // A primary that counts its own backups stops only once they lag.
    let counts_backups = healthy.number(key::ACKS).is_some()
        && healthy.get(key::MIN_IN_SYNC) != Some(1)
        && time(key::MAX_LAG) < Duration::LONGEST;
    let until_noticed =
        time(key::SESSION).max(if counts_backups { time(key::MAX_LAG) } else { Duration::ZERO });

    let (mut timed, mut turn) = (Vec::new(), 0);
    for case in cases {
        let (lasts, turns) = match case.failures[..] {
            [] => (Duration::ZERO, 1),
            // What a cut-off primary still accepts depends on its last heartbeat, and no other case shows that.
            [Failure::Cut(_), ..]
                if case.hit.contains(&case.leader) && healthy.number(key::ACKS) == Some(1) =>
            {
                (request.cut, PHASES)
            }
            [Failure::Cut(_), ..] => (request.cut, 1),
            _ => (until_noticed, 1),
        };
        for _ in 0..turns {
            let min = first + phase * (turn % PHASES);
            turn += 1;
            let (at, mut case) = (DurationRange { min, max: min + phase }, case.clone());
            if !case.failures.is_empty() {
                case.settings[key::FAULT.path][0]["at"] = json!(at);
            }
            if turns > 1 {
                case.label += &format!("{AT}{at}");
            }
            case.settings[key::UNTIL.path] = json!(at.max + lasts + MARGIN);
            timed.push(case);
        }
    }
    timed
}

/// The label, the target of a fault and the nodes of each part at one level. Only a region takes its clients with it.
fn parts(level: Level, deployment: &Deployment) -> Vec<(String, Json, Vec<NodeId>)> {
    let mut parts = Vec::new();
    for region in &deployment.regions {
        let all = nodes(region.machines());
        match level {
            Level::Node => {
                parts.extend(all.iter().map(|node| (node.to_string(), json!([node]), vec![*node])));
            }
            Level::Zone => {
                for zone in region.zones() {
                    let hit = nodes(&zone.machines);
                    let label =
                        if zone.site == region.name { joined(&hit) } else { zone.site.clone() };
                    parts.push((label, json!(hit), hit));
                }
            }
            Level::Region => {
                let sites = region.sites().into_iter().map(|site| format!("zone {site}"));
                parts.push((region.name.clone(), sites.collect(), all));
            }
        }
    }
    parts
}

fn targets(request: &Request, healthy: &Point, written: &Written) -> Vec<LayoutCase> {
    let deployment = &healthy.derived.deployment;
    let mut all: Vec<LayoutCase> = Vec::new();
    for &failure in &request.failures {
        let Some(level) = failure.level(deployment) else { continue };
        for (label, target, hit) in parts(level, deployment) {
            let fault = match failure {
                Failure::Lost(_) => json!({ "kind": "crash", "target": target }),
                Failure::Cut(_) => {
                    json!({ "kind": "partition", "groups": [target], "for": request.cut })
                }
            };
            let mut settings = json!({ "fault": [fault] });

            // A cut within a region has clients on both sides, or nobody would write to a primary that is cut off.
            if failure.is_cut() && level != Level::Region && !written.has(PLACEMENT) {
                let places = on_both_sides(deployment, &hit);
                settings[key::CLIENTS.path] =
                    json!(healthy.simulation.workload().clients.max(places.len() as u32));
                settings[PLACEMENT] = json!(places);
            }
            match all.iter_mut().find(|case| case.settings == settings) {
                Some(same) => same.failures.push(failure),
                None => {
                    let failures = vec![failure];
                    let counts = request.names_failures || hit.len() < deployment.size() as usize;
                    all.push(LayoutCase {
                        failures,
                        label,
                        hit,
                        leader: NodeId(0),
                        counts,
                        settings,
                    });
                }
            }
        }
    }
    // A single machine would pass without any failure.
    if all.iter().all(|case| !case.counts) {
        all.iter_mut().for_each(|case| case.counts = true);
    }
    all
}

/// In each region that has clients, a node that is hit and one that is not.
fn on_both_sides(deployment: &Deployment, hit: &[NodeId]) -> Vec<NodeId> {
    let mut places = Vec::new();
    for region in deployment.regions.iter().filter(|region| home(region).is_some()) {
        for is_hit in [true, false] {
            let is_there = |it: &&Machine| hit.contains(&it.node) == is_hit;
            places.extend(region.machines().find(is_there).map(|it| it.node));
        }
    }
    places
}
