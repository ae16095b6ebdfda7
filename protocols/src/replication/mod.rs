//! State machine replication: a replicated log, and the state machines above it.

pub mod machine;
pub mod answers;
pub mod batching;
mod catch_up;
mod first_leader;
pub mod raft;
pub mod pbft;
pub mod ordering;
pub mod chain;
pub mod paxos;
pub mod viewstamped;
pub mod epaxos;
pub mod hotstuff;
pub mod jolteon;
pub mod simplex;
pub mod minimmit;
pub mod tendermint;
pub mod mysticeti;
pub mod primary_backup;

pub use first_leader::FirstLeader;

/// The quorum of Tendermint and Mysticeti: more than two thirds of the nodes. Where 3 divides their number, that is one
/// more than two quorums need to share a correct node.
const fn more_than_two_thirds(cluster: sim_core::id::Cluster) -> u32 {
    2 * cluster.n / 3 + 1
}

/// The fewest nodes of which any two groups share a correct one, if fewer than a third are Byzantine. Audits have it
/// apart from the protocols, whose own sizes they check.
const fn intersecting_quorum(cluster: sim_core::id::Cluster) -> u32 {
    (cluster.n + (cluster.n - 1) / 3) / 2 + 1
}
