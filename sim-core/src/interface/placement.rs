//! Where clients on the network stand, and so on which side of a partition they are.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::interface::workload;
use crate::values::id::{ClientId, Cluster, NodeId};

/// The key of `[workload]` that places the clients. Every problem has it.
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Placement {
    /// Where clients stand in a partition. Nodes or regions take the clients in turn. Default: with their agents, if
    /// they are agents; beside the nodes of a quorum store; otherwise on the larger side.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-needs" = "clients_at=network", "x-drawn" = false))]
    client_placement: Option<Written>,
}

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(
    untagged,
    expecting = "a rule such as \"beside-nodes\", a node or region, or a list of them"
)]
#[schemars(inline)]
enum Written {
    Rule(Rule),
    Place(String),
    Places(Vec<String>),
}

/// A placement that leaves the clients spread over the regions.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub(crate) enum Rule {
    /// Each client is on the side of its nearest node.
    BesideNodes,
    /// Each client is on the side of the agent whose request it made last.
    WithAgents,
    /// Clients are on the larger side, unless their whole region is on another.
    LargerSide,
    /// Clients are outside the cluster and reach both sides, unless their whole region is on one.
    BothSides,
}

impl Placement {
    pub(crate) const fn rule(&self) -> Option<Rule> {
        match self.client_placement {
            Some(Written::Rule(rule)) => Some(rule),
            _ => None,
        }
    }

    pub(crate) const fn is_set(&self) -> bool {
        self.client_placement.is_some()
    }

    /// The nodes and regions that take the clients in turn; none if a rule places them.
    pub(crate) fn listed(&self) -> &[String] {
        match &self.client_placement {
            Some(Written::Place(name)) => std::slice::from_ref(name),
            Some(Written::Places(names)) => names,
            Some(Written::Rule(_)) | None => &[],
        }
    }

    /// The node that is nearest to a client, if places are listed.
    pub(crate) fn nearest(
        &self,
        client: ClientId,
        regions: &BTreeMap<String, Vec<NodeId>>,
        cluster: Cluster,
    ) -> Option<NodeId> {
        let listed = self.listed();
        let name = listed.get(client.0 as usize % listed.len().max(1))?;
        match regions.get(name) {
            Some(nodes) => Some(workload::nearest(Some(nodes), listed.len(), cluster, client)),
            None => name.parse().ok(),
        }
    }
}
