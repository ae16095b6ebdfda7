//! The setting `first_leader` of protocols that hold elections.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Who stands for election first.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", expecting = "the number of a node, or `elected`")]
pub enum FirstLeader {
    /// The node whose timer ends first.
    Elected,
    /// The node with this number, as soon as the cluster starts.
    #[serde(untagged)]
    Node(u32),
}
