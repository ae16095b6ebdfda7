//! What a protocol tells the simulator about itself, beside its handlers and its contract.

use super::{Load, Protocol, Request, Voters};
use crate::interface::pacing::Pacing;
use crate::interface::premises::Premises;
use crate::values::id::{Cluster, NodeId, OpId};
use crate::values::time::Duration;

/// See [`Description::fetched`]. The arguments are the state of a receiver, its identity, and the message.
pub type Fetched<P> = fn(&P, NodeId, &<P as Protocol>::Message) -> Vec<<P as Protocol>::Message>;

/// See [`Description::replica_group`].
pub type ReplicaGroup<P> =
    fn(&<P as Protocol>::Config, Cluster, &Load<P>, &Request<P>) -> Option<u32>;

/// The result of [`Protocol::describe`]. Begin with the default, and set the fields that apply.
///
/// A new fact about configurations becomes a field here, so the trait does not grow and no implementation breaks.
#[non_exhaustive]
pub struct Description<P: Protocol> {
    /// The fewest nodes of the cluster that can serve a request, if one number says that.
    pub quorum_size: Option<u32>,
    /// The voters of the controller, unless they stand apart from the nodes.
    pub voters: Option<Voters>,
    /// Says whether a message is for the [voter's process](Voters::as_processes) beside its receiver.
    pub is_for_voter: fn(&P::Message) -> bool,
    /// Says whether a leader has a write in its log or its state. With it, the kernel checks
    /// [`NO_LOST_WRITE`](crate::durability::NO_LOST_WRITE) and counts the lost writes.
    pub has_write: Option<fn(&P, OpId) -> bool>,
    /// For a protocol whose messages name some data by its digest on the wire, although they hold it in memory: returns
    /// the messages with the data that this receiver lacks. They are not delivered, but their size is added to the message's.
    pub fetched: Option<Fetched<P>>,
    /// Returns a number that a request shares with those that need the same nodes; `None` if all requests do. A fault
    /// can stop one such group while the others are answered, so each has an outage of its own.
    pub replica_group: ReplicaGroup<P>,
    /// What the guarantees assume of clocks and requests, beside the contract.
    pub premises: Premises,
    /// How long a node waits for a silent peer, where no setting is that time. The derived liveness timeout allows for it.
    pub implied_timeout: Option<Duration>,
    /// How it paces leaders that follow each other in a fixed order. The derived liveness timeout allows for it.
    pub pacing: Option<Pacing>,
    /// How far the wall clocks may stay apart if requests are to be answered, where messages expire by them.
    pub clock_offset_for_liveness: Option<Duration>,
    /// What is charged as a signature, for the answer of a benchmark: "a certificate is one signature".
    pub signing: Option<&'static str>,
    /// Whether a client sends to each node over a TCP connection. What it sends to a node that is cut off or has crashed
    /// then waits for a retransmission, until it [hangs up](super::Context::hang_up).
    pub clients_keep_connections: bool,
    /// Whether clients reach both sides of a partition that does not cut their region off. Otherwise they stay with the
    /// larger side. A scenario's [`client_placement`](crate::placement::Placement) overrides it.
    pub clients_reach_both_sides: bool,
    /// Whether the fault `deploy` stops nodes gracefully. Otherwise they crash.
    pub deploys_gracefully: bool,
    /// Whether its nodes start real processes, so that a search can try only a few seeds.
    pub starts_processes: bool,
    /// Whether a node that is stopped leaves the cluster, and joins it again when it restarts. All nodes learn of both as
    /// of an operator's wish.
    pub leaves_on_stop: bool,
}

impl<P: Protocol> Default for Description<P> {
    fn default() -> Self {
        Self {
            quorum_size: None,
            voters: None,
            is_for_voter: |_| false,
            has_write: None,
            fetched: None,
            replica_group: |_, _, _, _| None,
            premises: Premises::default(),
            implied_timeout: None,
            pacing: None,
            clock_offset_for_liveness: None,
            signing: None,
            clients_keep_connections: false,
            clients_reach_both_sides: false,
            deploys_gracefully: false,
            starts_processes: false,
            leaves_on_stop: false,
        }
    }
}
