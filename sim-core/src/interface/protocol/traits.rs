//! The facts about a protocol that no configuration changes.

/// The value of [`Protocol::TRAITS`](super::Protocol::TRAITS). Set the fields that apply, and end with `..Traits::USUAL`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Traits {
    /// Whether clients are nodes on the network. Then client `c` is node `n + c`: it runs this
    /// protocol too (see [`Context::client`](super::Context::client)), is asked what its application wants (again with the
    /// same `op` when the workload's timeout runs out: time to retransmit), and gives the answer.
    /// It does not count among the `n`, and no fault that draws its targets strikes it.
    /// Otherwise a client sits at its node, with no network between.
    pub clients_on_network: bool,
    /// Whether the last node of the cluster is a controller, which stands for a replicated service. A scenario's `nodes`
    /// does not count it, and targets such as `random` and `all` do not choose it. Unless it is named, or has a region or
    /// [voters](super::Description::voters), a partition leaves it with the largest group.
    pub has_controller: bool,
    /// Whether a scenario can give its nodes a start-up time and connections, with the keys of
    /// [`Process`](crate::process::Process).
    pub has_processes: bool,
    /// Whether each node simulates a [machine](crate::machine), and hears of faults through
    /// [`on_notice`](super::Protocol::on_notice).
    pub is_machine: bool,
    /// Whether an operator can change the members of the cluster; see
    /// [`on_notice`](super::Protocol::on_notice).
    pub changes_members: bool,
    /// Whether [`Premises::clock_offset`](super::Premises::clock_offset) also bounds how far clocks are from the true time. Clocks that are all set back
    /// still agree, but let nothing expire.
    pub needs_true_time: bool,
    /// Whether the leader changes with every block. The time to the next leader is then no failover time.
    pub rotates_leader: bool,
    /// Whether each round that a node announces is another call of its agent's model.
    pub thinks_each_round: bool,
    /// Whether a node survives the loss of data only by detecting it, from an empty disk or a damaged record. A
    /// rollback or a disk that lies is then outside the fault model. An operator formats the disks before such a cluster
    /// starts, so no crash loses what a node writes in its first boot.
    pub detects_disk_loss: bool,
    /// Whether [`on_stop`](super::Protocol::on_stop) hands anything over. Otherwise an answer says that a stop acts as a kill,
    /// and `synod fuzz` draws neither.
    pub hands_over: bool,
    /// How many times the processor time of an event of Raft one of its events takes, roughly. `synod fuzz` divides
    /// its default budgets by it.
    pub event_cost: u32,
    /// The most nodes with which a run under default settings ends within 4 GB. The program estimates the
    /// memory of a larger cluster before it runs.
    pub most_nodes: u32,
    /// Its own word for the term of a [leader](crate::protocol_event::ProtocolEvent::Leader), such as `view`.
    pub term: &'static str,
}

impl Traits {
    /// Those of most protocols.
    pub const USUAL: Self = Self {
        clients_on_network: false,
        has_controller: false,
        has_processes: false,
        is_machine: false,
        changes_members: false,
        needs_true_time: false,
        rotates_leader: false,
        thinks_each_round: false,
        detects_disk_loss: false,
        hands_over: false,
        event_cost: 1,
        most_nodes: u32::MAX,
        term: "term",
    };
}
