//! The place of each client on the network in one run: its region, its nearest node, and what it stands beside.

use crate::environment::setup::Setup;
use crate::interface::placement::{Placement, Rule};
use crate::interface::workload::nearest;
use crate::values::id::{ClientId, Cluster, NodeId, NodeSet};

/// A region or a single node, which takes its turn when clients are dealt out.
#[derive(Clone, Debug)]
struct Turn {
    nodes: Vec<NodeId>,
    /// Its region, by the order of [`Setup::regions_in_turn`].
    region: Option<usize>,
    is_node: bool,
}

/// What decides a client's side of a partition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Place {
    /// It is in no region.
    Outside,
    /// It can talk to whom this node can.
    Node(NodeId),
    /// It shares the side of [this region's nodes](ClientPlaces::nodes), if they all have the same.
    Region(u32),
}

impl Place {
    /// A small number that stands for it.
    pub(crate) fn number(self) -> u64 {
        match self {
            Self::Outside => 0,
            Self::Node(node) => 2 * u64::from(node.0) + 1,
            Self::Region(turn) => 2 * u64::from(turn) + 2,
        }
    }

    pub(crate) const fn of_number(number: u64) -> Self {
        match number {
            0 => Self::Outside,
            _ if number % 2 == 1 => Self::Node(NodeId((number / 2) as u32)),
            _ => Self::Region((number / 2 - 1) as u32),
        }
    }
}

/// The places of all clients.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientPlaces {
    /// Client `c` is at entry `c mod len`. Empty if there are neither regions nor listed nodes.
    in_turn: Vec<Turn>,
    /// By client: the node beside which a rule puts it. Empty under the other rules.
    beside: Vec<NodeId>,
    /// The nodes beside which a client can stand: all but a controller.
    replicas: u32,
    /// Whether a client moves to the agent whose turn it is.
    follows_agents: bool,
    /// Whether the loss of a region takes its clients down. Those that were not placed there only have its latency.
    are_on_site: bool,
    /// Whether a client whose region is not on one side reaches both, and not only the larger one.
    pub(crate) reach_both_sides: bool,
}

impl ClientPlaces {
    /// `reach_both_sides` is the protocol's default, and `replicas` the number of nodes without a controller.
    ///
    /// # Panics
    /// If the listed places were not checked before.
    pub(crate) fn new(
        placement: &Placement,
        setup: &Setup,
        clients: u32,
        replicas: u32,
        reach_both_sides: bool,
    ) -> Self {
        let regions = setup.regions_in_turn();
        let mut names: Vec<&str> = placement.listed().iter().map(String::as_str).collect();
        if names.is_empty() {
            names = regions.iter().map(|(name, _)| *name).collect();
        }

        let mut in_turn = Vec::new();
        for name in names {
            let nodes = setup.network.place(name).expect("places were checked with the set-up");
            let named = regions.iter().position(|(region, _)| *region == name);
            let around = || regions.iter().position(|(_, region)| region.contains(&nodes[0]));
            let region = named.or_else(around);
            in_turn.push(Turn { nodes, region, is_node: named.is_none() });
        }

        let rule = placement.rule();
        let mut places = Self {
            in_turn,
            beside: Vec::new(),
            replicas,
            follows_agents: rule == Some(Rule::WithAgents),
            are_on_site: rule == Some(Rule::BesideNodes) || !placement.listed().is_empty(),
            reach_both_sides: rule.map_or(reach_both_sides, |rule| rule == Rule::BothSides),
        };
        let all = (0..clients).map(ClientId);
        places.beside = match rule {
            Some(Rule::BesideNodes) => all.map(|client| places.nearest_replica(client)).collect(),
            Some(Rule::WithAgents) => all.map(|client| NodeId(client.0 % replicas)).collect(),
            Some(Rule::LargerSide | Rule::BothSides) | None => Vec::new(),
        };
        places
    }

    fn turn(&self, client: ClientId) -> Option<&Turn> {
        self.in_turn.get(client.0 as usize % self.in_turn.len().max(1))
    }

    /// The region of a client, by the order of [`Setup::regions_in_turn`].
    pub(crate) fn region(&self, client: ClientId) -> Option<usize> {
        self.turn(client)?.region
    }

    /// The regions of the places in turn.
    pub(crate) fn regions(&self) -> impl Iterator<Item = Option<usize>> {
        self.in_turn.iter().map(|place| place.region)
    }

    /// The node that is nearest to a client.
    pub(crate) fn nearest(&self, client: ClientId, cluster: Cluster) -> NodeId {
        nearest(self.turn(client).map(|place| &place.nodes), self.in_turn.len(), cluster, client)
    }

    /// The same without a controller, which stands for a service of its own.
    fn nearest_replica(&self, client: ClientId) -> NodeId {
        let replicas = Cluster { n: self.replicas };
        let nodes: Option<Vec<NodeId>> = self.turn(client).map(|place| {
            place.nodes.iter().copied().filter(|node| replicas.contains(*node)).collect()
        });
        nearest(nodes.as_ref(), self.in_turn.len(), replicas, client)
    }

    pub(crate) fn place(&self, client: ClientId) -> Place {
        if let Some(node) = self.beside.get(client.0 as usize) {
            return Place::Node(*node);
        }
        match self.turn(client) {
            Some(turn) if turn.is_node => Place::Node(turn.nodes[0]),
            Some(turn) if !turn.nodes.is_empty() => {
                Place::Region(client.0 % self.in_turn.len() as u32)
            }
            _ => Place::Outside,
        }
    }

    /// The nodes of a [`Place::Region`].
    pub(crate) fn nodes(&self, region: u32) -> &[NodeId] {
        &self.in_turn[region as usize].nodes
    }

    /// The places at which these clients can stand in the course of a run.
    pub(crate) fn all(&self, clients: impl Iterator<Item = ClientId>) -> Vec<Place> {
        match self.follows_agents {
            true => (0..self.replicas).map(|node| Place::Node(NodeId(node))).collect(),
            false => clients.map(|client| self.place(client)).collect(),
        }
    }

    /// Whether a client is on a site that consists of some of these nodes.
    pub(crate) fn is_within(&self, client: ClientId, sites: &NodeSet) -> bool {
        match self.place(client) {
            _ if !self.are_on_site => false,
            Place::Outside => false,
            Place::Node(node) => sites.contains(node),
            Place::Region(region) => self.nodes(region).iter().all(|node| sites.contains(*node)),
        }
    }

    /// Notes that the next request of a client is that of this agent.
    pub(crate) fn hand_to(&mut self, client: ClientId, agent: usize) {
        if self.follows_agents {
            self.beside[client.0 as usize] = NodeId((agent % self.replicas as usize) as u32);
        }
    }
}
