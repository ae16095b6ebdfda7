//! What is known of an experiment without a run, beside its settings and its contract.

use crate::checking::harm::{Figure, Harm};
use crate::checking::meaning::Column;
use crate::environment::experiment::Experiment;
use crate::interface::message::Message as _;
use crate::interface::pacing::Pacing;
use crate::interface::problem::Problem as _;
use crate::interface::protocol::{Premises, Protocol};
use crate::values::id::NodeId;
use crate::values::time::Duration;

/// The value of [`Simulation::facts`](super::simulation::Simulation::facts).
#[derive(Clone, Copy, Debug)]
pub struct Facts {
    /// Whether two runs of one seed are meant to be the same; those in real time are not.
    pub is_repeatable: bool,
    /// How many times as long an event takes as in a protocol in Rust, for budgets in events.
    pub slowness: u64,
    /// How many times the processor time of an event of Raft one of its events takes, roughly.
    pub event_cost: u64,
    /// The [largest cluster](crate::protocol::Traits::most_nodes) that is known to fit into memory.
    pub most_nodes: u32,
    /// The kinds of message that an outcome refers to; `None` for those of its entry in the registry.
    pub message_kinds: Option<&'static [&'static str]>,
    /// The [controller](crate::protocol::Traits::has_controller). The set-up of a scenario does not count it.
    pub controller: Option<NodeId>,
    /// Whether a node that is stopped [hands anything over](crate::protocol::Traits::hands_over).
    pub hands_over: bool,
    /// See [`Description::starts_processes`](crate::protocol::Description::starts_processes).
    pub starts_processes: bool,
    /// See [`Description::quorum_size`](crate::protocol::Description::quorum_size).
    pub quorum_size: Option<u32>,
    /// See [`Description::implied_timeout`](crate::protocol::Description::implied_timeout).
    pub implied_timeout: Option<Duration>,
    /// See [`Description::pacing`](crate::protocol::Description::pacing).
    pub pacing: Option<Pacing>,
    /// See [`Description::signing`](crate::protocol::Description::signing).
    pub signing: Option<&'static str>,
    /// What safety assumes of wall clocks and of the time of requests.
    pub premises: Premises,
    /// The columns that the problem declares.
    pub columns: &'static [Column],
    /// The harms that the problem declares.
    pub harms: &'static [Harm],
    /// The figures that the problem declares.
    pub figures: &'static [Figure],
}

impl Facts {
    pub(super) fn of<P: Protocol>(experiment: &Experiment<P>) -> Self {
        let cluster = experiment.setup.cluster();
        let description = P::describe(&experiment.config, cluster);

        // Where the leader changes with every block, the time to the next one is no failover time.
        let columns = match P::Problem::columns(&experiment.load) {
            [rest @ .., last] if P::TRAITS.rotates_leader && last.metric == "failover_ms" => rest,
            all if P::TRAITS.rotates_leader => all.strip_suffix(&Column::OF_LEADERS).unwrap_or(all),
            all => all,
        };
        Self {
            is_repeatable: true,
            slowness: 1,
            event_cost: P::TRAITS.event_cost.max(1).into(),
            most_nodes: P::TRAITS.most_nodes,
            message_kinds: Some(P::Message::KINDS),
            controller: P::TRAITS.has_controller.then(|| NodeId(cluster.n.saturating_sub(1))),
            hands_over: P::TRAITS.hands_over,
            starts_processes: description.starts_processes,
            quorum_size: description.quorum_size,
            implied_timeout: description.implied_timeout,
            pacing: description.pacing,
            signing: description.signing,
            premises: description.premises,
            columns,
            harms: P::Problem::HARMS,
            figures: P::Problem::FIGURES,
        }
    }

    /// The facts of real programs that run inside this experiment, so many times as slowly.
    #[must_use]
    pub const fn of_programs(self, slowness: u64) -> Self {
        Self { slowness, event_cost: slowness, most_nodes: u32::MAX, message_kinds: None, ..self }
    }
}
