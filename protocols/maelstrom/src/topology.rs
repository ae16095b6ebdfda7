//! The neighbours that `topology` suggests, as Maelstrom arranges them (`workload/broadcast.clj` there).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sim_core::id::{Cluster, NodeId};

/// The neighbours that `topology` names.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Topology {
    Grid,
    Line,
    Total,
    #[serde(alias = "tree")]
    Tree2,
    Tree3,
    Tree4,
}

impl Topology {
    pub(crate) fn neighbours(self, cluster: Cluster) -> Value {
        let side = (cluster.n - 1).isqrt() + 1;
        let is_near = |NodeId(one), NodeId(other)| {
            let is_child = |width| (u32::max(one, other) - 1) / width == u32::min(one, other);
            match self {
                Self::Total => true,
                Self::Line => one.abs_diff(other) == 1,
                Self::Grid => {
                    (one / side).abs_diff(other / side) + (one % side).abs_diff(other % side) == 1
                }
                Self::Tree2 => is_child(2),
                Self::Tree3 => is_child(3),
                Self::Tree4 => is_child(4),
            }
        };
        let of = |node| {
            let near = cluster.others(node).filter(|it| is_near(node, *it));
            near.map(|it| it.to_string()).collect::<Value>()
        };
        cluster.nodes().map(|node| (node.to_string(), of(node))).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn trees_are_filled_tier_by_tier() {
        let of = |topology: Topology| topology.neighbours(Cluster { n: 7 })["n1"].clone();
        assert_eq!(of(Topology::Tree2), json!(["n0", "n3", "n4"]));
        assert_eq!(of(Topology::Tree3), json!(["n0", "n4", "n5", "n6"]));
        assert_eq!(of(Topology::Tree4), json!(["n0", "n5", "n6"]));
    }
}
