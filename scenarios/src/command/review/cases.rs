//! The cases of one layout: each target of each failure, with the roles that decide its outcome.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::time::{Duration, DurationRange};

use super::layout::{Layout, Region};
use super::request::{Failure, Request};
use crate::load::copies::{self, Copies};
use crate::load::placement::PLACEMENT;
use crate::load::point::Point;
use crate::load::written::Written;

/// The label of the cases without a fault.
pub(super) const NO_FAILURE: &str = "none";

/// One point of a layout's scenario.
#[derive(Clone)]
pub(super) struct Case {
    /// The columns that it belongs to: a zone may be a single node. Without any, it measures the latency.
    pub(super) failures: Vec<Failure>,
    /// The target and the roles, in words.
    pub(super) label: String,
    /// The nodes that are lost or cut off.
    pub(super) hit: Vec<NodeId>,
    settings: Json,
}

fn joined(nodes: &[NodeId]) -> String {
    Vec::from_iter(nodes.iter().map(NodeId::to_string)).join("+")
}

impl Case {
    fn with(&self, words: &str, path: &str, value: Json) -> Self {
        let mut case = Self { label: format!("{}, {words}", self.label), ..self.clone() };
        case.settings[path] = value;
        case
    }

    /// As an entry of `[[sweep.point]]`.
    pub(super) fn point(&self) -> Json {
        let failures = Vec::from_iter(self.failures.iter().map(|failure| failure.word())).join("/");
        let failure = if failures.is_empty() { NO_FAILURE } else { &failures };
        json!({ "where": { "failure": failure, "target": self.label }, "set": self.settings })
    }
}

/// `healthy` is the layout without a fault.
pub(super) fn of(
    layout: &Layout,
    request: &Request,
    healthy: &Point,
    written: &Written,
) -> Vec<Case> {
    let leader = copies::leader(healthy);
    let home =
        layout.regions.iter().find(|it| it.nodes.contains(&leader)).unwrap_or(&layout.regions[0]);
    let copies = Copies::of(healthy);

    // The latency is measured beside the leader, with the standbys in each region in turn.
    let mut all = Vec::new();
    let mut choices = Vec::from_iter(
        layout.regions.iter().flat_map(|region| copies.extreme_standbys(&region.nodes)),
    );
    choices.sort();
    choices.dedup();
    let (label, settings) = match written.has(PLACEMENT) {
        true => ("clients as placed".to_owned(), json!({})),
        false => (format!("clients in {}", home.name), json!({ PLACEMENT: [home.name] })),
    };
    let baseline = Case { failures: Vec::new(), label, hit: Vec::new(), settings };
    all.extend(with_standbys(baseline, &choices, healthy));

    for case in targets(layout, request) {
        let choices = copies.extreme_standbys(&case.hit);
        for case in with_standbys(case, &choices, healthy) {
            all.extend(with_leading_voters(case, healthy));
        }
    }
    let has_times = ["horizon", "workload.until"].iter().any(|path| written.has(path));
    if has_times || healthy.simulation.controller().is_none() {
        return all;
    }
    with_times(all, request, healthy)
}

/// Ends the load once a failover is due. The derived times are for protocols that elect their first leader and may need
/// several attempts, and would be minutes under a controller. A write that still waits then goes on measuring the outage.
fn with_times(cases: Vec<Case>, request: &Request, healthy: &Point) -> Vec<Case> {
    /// Faults take turns among so many parts of a heartbeat, since all cases have the same seeds and so the same phases.
    const PHASES: u64 = 4;
    const START_UP: Duration = Duration::from_secs(2);
    /// For an election among the voters, and for a replaced primary to step down.
    const MARGIN: Duration = Duration::from_secs(15);

    let protocol = healthy.resolved()["protocol"].take();
    let time =
        |key: &str| serde_json::from_value::<Duration>(protocol[key].clone()).unwrap_or_default();

    // After one period, each heartbeat is in its random phase.
    let first = healthy.simulation.workload().start + START_UP + time("heartbeat") + time("lag");
    let phase = Duration::from_nanos(time("heartbeat").as_nanos() / PHASES);
    // A primary that counts its own backups stops only once they lag.
    let counts_backups = protocol["acks"].is_number()
        && protocol["min_in_sync"] != 1
        && time("max_lag") < Duration::LONGEST;
    let until_noticed =
        time("session").max(if counts_backups { time("max_lag") } else { Duration::ZERO });

    let (mut timed, leader) = (Vec::new(), copies::leader(healthy));
    let mut turn = 0;
    for case in cases {
        let (lasts, turns) = match case.failures[..] {
            [] => (Duration::ZERO, 1),
            // What a cut-off primary still accepts depends on its last heartbeat, and no other case shows that.
            [Failure::Cut] if case.hit.contains(&leader) && protocol["acks"] == 1 => {
                (request.cut, PHASES)
            }
            [Failure::Cut] => (request.cut, 1),
            _ => (until_noticed, 1),
        };
        for _ in 0..turns {
            let min = first + phase * (turn % PHASES);
            turn += 1;
            let (at, mut case) = (DurationRange { min, max: min + phase }, case.clone());
            if !case.failures.is_empty() {
                case.settings["fault"][0]["at"] = json!(at);
            }
            if turns > 1 {
                case.label += &format!(", at {at}");
            }
            case.settings["workload.until"] = json!(at.max + lasts + MARGIN);
            timed.push(case);
        }
    }
    timed
}

fn targets(layout: &Layout, request: &Request) -> Vec<Case> {
    let mut all: Vec<Case> = Vec::new();
    for &failure in &request.failures {
        for region @ Region { name, nodes, .. } in &layout.regions {
            let site = [format!("zone {name}")];
            let crash =
                |hit: Vec<NodeId>| (joined(&hit), json!({ "kind": "crash", "target": hit }), hit);
            let whole = |fault: Json| vec![(name.clone(), fault, nodes.clone())];
            let faults = match failure {
                Failure::Node => nodes.iter().map(|node| crash(vec![*node])).collect(),
                Failure::Zone => region.zones().map(crash).collect(),
                Failure::Region => whole(json!({ "kind": "crash", "target": site })),
                Failure::Cut if layout.regions.len() == 1 => Vec::new(),
                Failure::Cut => {
                    whole(json!({ "kind": "partition", "groups": [site], "for": request.cut }))
                }
            };

            for (label, fault, hit) in faults {
                let settings = json!({ "fault": [fault] });
                match all.iter_mut().find(|case| case.settings == settings) {
                    Some(same) => same.failures.push(failure),
                    None => all.push(Case { failures: vec![failure], label, hit, settings }),
                }
            }
        }
    }
    all
}

/// A case for each choice of standbys, which get a priority above all others.
fn with_standbys(case: Case, choices: &[Vec<NodeId>], healthy: &Point) -> Vec<Case> {
    if choices.is_empty() {
        return vec![case];
    }
    let written = healthy.resolved()["protocol"]["sync_priority"].take();
    let mut cases = Vec::new();
    for standbys in choices {
        let priority = |node: NodeId| {
            written[node.index()].as_u64().unwrap_or(1) + u64::from(standbys.contains(&node))
        };
        let priorities = healthy.simulation.setup().cluster().nodes().map(priority).collect();
        cases.push(case.with(
            &format!("standby {}", joined(standbys)),
            "protocol.sync_priority",
            priorities,
        ));
    }
    cases
}

/// A case in which the failure takes the leader of the controller, and one in which it does not.
fn with_leading_voters(case: Case, healthy: &Point) -> Vec<Case> {
    let protocol = healthy.resolved()["protocol"].take();
    let (hit, spared): (Vec<NodeId>, Vec<NodeId>) =
        healthy.voters().into_iter().partition(|node| case.hit.contains(node));
    let is_open = protocol["leading_voter"].is_null() && protocol["managed_by"] != "monitors";
    match (hit.first(), spared.first()) {
        (Some(one), Some(other)) if is_open => [one, other]
            .map(|node| {
                case.with(&format!("leading voter {node}"), "protocol.leading_voter", json!(node.0))
            })
            .into(),
        _ => vec![case],
    }
}
