//! When each node leads, is down, or is affected by another fault.

use reports::lanes::State;
use sim_core::detail::{Detail, Lost};
use sim_core::fault::{Exit, FaultKind};
use sim_core::id::{NodeId, NodeSet};
use sim_core::injected::{Effect, Injected};
use sim_core::outcome::Outcome;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::trace::{Step, StepKind};

use super::period::Period;
use crate::load::point::Point;

/// With more leaders than this beyond one for each fault, the protocol rotates them, and they would be noise.
const MOST_LEADERS: usize = 60;

/// What is known of the nodes while the run is read.
#[derive(Default)]
pub(super) struct NodeLog {
    nodes: Vec<Node>,
    /// The nodes that lead, and have not seen a later leader.
    leaders: Vec<NodeId>,
    byzantine: NodeSet,
    /// Whether leaders are primaries, which need no majority and act until they learn of a successor.
    has_primaries: bool,
    /// When the voters of their controller had no quorum.
    without_quorum: Vec<[u64; 2]>,
}

#[derive(Clone, Default)]
struct Node {
    /// The last time at which it was certainly up; `None` before its first boot.
    alive: Option<u64>,
    /// When a message arrived in its last step. It was up then, unless the next step finds it down.
    arrival: Option<u64>,
    down_since: Option<u64>,
    downs: Vec<[u64; 2]>,
    lead: Option<Lead>,
    leads: Vec<[u64; 2]>,
}

#[derive(Clone, Copy)]
struct Lead {
    since: u64,
    term: u64,
    /// When another node began to lead a later term.
    replaced: Option<u64>,
}

/// The states of all nodes over a run.
pub(super) struct NodeStates {
    /// For each node.
    pub(super) periods: Vec<Vec<Period>>,
    /// When faults start and end.
    pub(super) faults: Vec<u64>,
    /// When the first leader after the first fault began.
    pub(super) successor: Option<u64>,
    pub(super) byzantine: NodeSet,
    /// The nodes that are down at the end.
    pub(super) gone: NodeSet,
}

impl Node {
    /// Ends its lead. Protocols that rotate the leader announce no end, so the next leader marks it.
    fn stop_leading(&mut self, at: u64) {
        if let Some(lead) = self.lead.take() {
            self.leads.push([lead.since, lead.replaced.unwrap_or(at)]);
        }
    }
}

impl NodeLog {
    pub(super) fn new(count: u32, has_primaries: bool) -> Self {
        let nodes = vec![Node::default(); count as usize];
        Self { nodes, has_primaries, ..Self::default() }
    }

    pub(super) fn is_byzantine(&self, node: NodeId) -> bool {
        self.byzantine.contains(node)
    }

    /// Notes an event of churn or of a deployment, in which the node may go down without a step.
    pub(super) fn touch(&mut self, node: NodeId, at: u64) {
        if let Some(node) = self.nodes.get_mut(node.index()) {
            node.alive = Some(at);
        }
    }

    pub(super) fn take(&mut self, step: &Step) {
        let at = step.at.as_nanos();
        match (&step.detail, self.without_quorum.last_mut()) {
            (Detail::Quorum(false), _) => self.without_quorum.push([at, u64::MAX]),
            (Detail::Quorum(true) | Detail::Elected(_), Some([_, until])) => {
                *until = at.min(*until);
            }
            _ => {}
        }
        for victim in step.hits(Effect::Down).into_iter().flat_map(NodeSet::iter) {
            if let Some(node) = self.nodes.get_mut(victim.index()) {
                node.down_since.get_or_insert(at);
            }
        }
        self.byzantine.extend(step.hits(Effect::Byzantine).into_iter().flat_map(NodeSet::iter));

        let Some(id) = step.node.filter(|id| id.index() < self.nodes.len()) else { return };
        let node = &mut self.nodes[id.index()];
        if let Some(arrival) = node.arrival.take().filter(|_| !step.finds_down()) {
            node.alive = node.alive.max(Some(arrival));
        }
        match step.detail {
            // Churn, deployments and failed disks take a node down without a step, just after it was last seen.
            Detail::Lost(Lost::NodeDown) => node.down_since = node.down_since.or(node.alive),
            Detail::Boot => {
                // A Byzantine node boots again when the adversary replaces its state.
                let unannounced = node.alive.filter(|_| !self.byzantine.contains(id));
                if let Some(since) = node.down_since.take().or(unannounced) {
                    node.stop_leading(since);
                    node.downs.push([since, at]);
                }
                node.alive = Some(at);
            }
            Detail::Announced(ProtocolEvent::Leader { term }) => self.lead(id, term, at),
            Detail::Announced(ProtocolEvent::Follower { .. }) => {
                // A deposed leader acts as one until it steps down.
                node.leads.extend(node.lead.take().map(|lead| [lead.since, at]));
            }
            Detail::Announced(
                ProtocolEvent::Candidate { term } | ProtocolEvent::ViewChanged { term },
            ) if node.lead.is_some_and(|lead| lead.term < term) => {
                node.stop_leading(at);
            }
            _ if step.kind == StepKind::Deliver => node.arrival = Some(at),
            // A crash that waits for some sends is announced while its node still works.
            _ if matches!(step.kind, StepKind::Timer | StepKind::Send) => {
                (node.alive, node.down_since) = (Some(at), None);
            }
            _ => {}
        }
    }

    fn lead(&mut self, id: NodeId, term: u64, at: u64) {
        let nodes = &mut self.nodes;
        nodes[id.index()].stop_leading(at);
        self.leaders.retain(|other| match &mut nodes[other.index()].lead {
            Some(lead) if lead.term < term => {
                lead.replaced = (!self.has_primaries).then_some(at);
                false
            }
            lead => lead.is_some(),
        });
        nodes[id.index()].lead = Some(Lead { since: at, term, replaced: None });
        self.leaders.push(id);
    }

    pub(super) fn finish(mut self, point: &Point, outcome: &Outcome, end: u64) -> NodeStates {
        let mut gone = NodeSet::EMPTY;
        for (id, node) in (0..).zip(&mut self.nodes) {
            // The last state goes on beyond the end, where the window may have a margin.
            node.stop_leading(node.down_since.unwrap_or(u64::MAX));
            if let Some(since) = node.down_since {
                node.downs.push([since, u64::MAX]);
                gone.insert(NodeId(id));
            }
        }
        let leads: usize = self.nodes.iter().map(|node| node.leads.len()).sum();
        if leads > MOST_LEADERS + outcome.strikes.len() {
            self.nodes.iter_mut().for_each(|node| node.leads.clear());
        }
        let verb = if point.entry.problem == "work" { "holds" } else { "leads" };
        let mut periods = Vec::new();
        for node in &self.nodes {
            let leads = node.leads.iter().map(|times| Period::new(*times, State::Leading, verb));
            let downs = node.downs.iter().map(|times| Period::new(*times, State::Down, "down"));
            periods.push(leads.chain(downs).collect::<Vec<_>>());
        }
        if let Some(controller) = point.simulation.facts().controller {
            let down = |times: &[u64; 2]| Period::new(*times, State::Down, "down: no quorum");
            periods[controller.index()].extend(self.without_quorum.iter().map(down));
        }
        let setup = point.simulation.setup();
        let mut faults = Vec::new();
        for strike in outcome.strikes.iter().filter(|strike| strike.ended != Some(strike.at)) {
            let (from, injected) = (strike.at.as_nanos(), &strike.injected);
            let is_byzantine = injected.nodes_with(Effect::Byzantine).is_some();
            let ended = strike.ended.filter(|_| !is_byzantine).map(|at| at.as_nanos());
            faults.extend([from].into_iter().chain(ended.filter(|at| *at < end)));
            let fault = setup.faults.get(strike.fault).map(|spec| &spec.fault);
            if fault.is_some_and(|it| it.exit() == Exit::Stop || has_no_state(it.kind(), injected))
            {
                continue;
            }
            for (nodes, state, label) in affected(injected, setup.nodes) {
                for node in nodes.iter().filter(|node| point.cluster().contains(*node)) {
                    let mut times = [from, ended.unwrap_or(u64::MAX)];
                    let lead = self.nodes[node.index()]
                        .leads
                        .iter()
                        .find(|[since, until]| (*since..*until).contains(&from));
                    if let Some([_, until]) =
                        lead.filter(|_| self.has_primaries && state == State::CutOff)
                    {
                        times[0] = times[1].min(*until);
                        periods[node.index()].push(Period::new(
                            [from, times[0]],
                            State::CutOff,
                            "cut off, leads",
                        ));
                        if times[0] == times[1] {
                            continue;
                        }
                    }
                    periods[node.index()].push(Period::new(times, state, &label));
                }
            }
        }
        let starts = self.nodes.iter().flat_map(|node| &node.leads).map(|times| times[0]);
        let successor = faults.first().and_then(|first| starts.filter(|at| at > first).min());
        NodeStates { periods, faults, successor, byzantine: self.byzantine, gone }
    }
}

/// Whether a fault affects no node, only ends or starts others, or takes nodes down, which the steps show.
fn has_no_state(kind: FaultKind, injected: &Injected) -> bool {
    match kind {
        FaultKind::Heal
        | FaultKind::Restart
        | FaultKind::Churn
        | FaultKind::Deploy
        | FaultKind::ClientCrash
        | FaultKind::Operate
        | FaultKind::Incident => true,
        FaultKind::SwizzleClog => !matches!(injected, Injected::Clog(_)),
        _ => false,
    }
}

/// The nodes that a fault puts into a state while it lasts, in a cluster of `count`.
fn affected(injected: &Injected, count: u32) -> Vec<(NodeSet, State, String)> {
    let size = |set: &NodeSet| set.iter().filter(|node| node.0 < count).count() as u32;
    let is_minority = |set: &NodeSet| size(set) <= count / 2;
    match injected {
        Injected::OnNodes { effect: Effect::Down, .. }
        | Injected::StayDown(_)
        | Injected::ClientsCutOff(_) => Vec::new(),
        Injected::OnNodes { effect: Effect::Paused, nodes, .. } => {
            vec![(nodes.clone(), State::Paused, "paused".to_owned())]
        }
        Injected::OnNodes { effect: Effect::Byzantine, nodes, .. } => {
            vec![(nodes.clone(), State::Byzantine, "Byzantine".to_owned())]
        }
        Injected::Partition(sides) => {
            const SIDES: [&str; 4] =
                ["cut off, side A", "cut off, side B", "cut off, side C", "cut off, side D"];
            let minorities: Vec<&NodeSet> = sides.iter().filter(|side| is_minority(side)).collect();
            // With one label for several sides, each node would seem to be alone.
            let is_split = minorities.len() > 1 && minorities.iter().any(|side| size(side) > 1);
            let labels = SIDES.into_iter().filter(|_| is_split).chain(std::iter::repeat("cut off"));
            let labelled = minorities.into_iter().zip(labels);
            labelled.map(|(side, label)| (side.clone(), State::CutOff, label.to_owned())).collect()
        }
        Injected::Reach { reach, .. } => {
            let mut all = Vec::new();
            for (node, peers) in (0..).zip(reach) {
                let node = NodeSet::from_iter([NodeId(node)]);
                if is_minority(peers) {
                    all.push((node, State::CutOff, "cut off".to_owned()));
                } else if size(peers) < count {
                    all.push((node, State::Impaired, "links cut".to_owned()));
                }
            }
            all
        }
        // Each end still has most of its links.
        Injected::OneWay { from, to } if size(from).max(size(to)) < count / 2 => {
            vec![(from.iter().chain(to.iter()).collect(), State::Impaired, "link cut".to_owned())]
        }
        Injected::OneWay { from, to } if from.len() <= to.len() => {
            vec![(from.clone(), State::CutOff, "output cut".to_owned())]
        }
        Injected::OneWay { to, .. } => vec![(to.clone(), State::CutOff, "input cut".to_owned())],
        other => {
            let name = match other {
                Injected::OnNodes { name, .. } => (*name).to_owned(),
                // A bar has room for the kind and its first size.
                Injected::Link { trouble, .. } => {
                    trouble.to_string().split(", ").next().unwrap_or_default().to_owned()
                }
                Injected::Clog(_) => "clog".to_owned(),
                _ => other.to_string(),
            };
            let all = || (0..count).map(NodeId).collect();
            vec![(other.nodes().unwrap_or_else(all), State::Impaired, name)]
        }
    }
}
