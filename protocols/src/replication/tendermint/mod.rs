//! Tendermint: a chain of blocks, each agreed on in rounds of a proposal and two votes by all.
//!
//! After Buchman, Kwon and Milosevic, "The latest gossip on BFT consensus" (arXiv 1807.04938). Where we
//! depart from the paper:
//!
//! - Messages go straight to all replicas. Who is stuck repeats its own, and asks for blocks that it
//!   missed. So a proposal of an earlier round carries the votes that made it acceptable.
//! - Unless `empty_blocks` is set, a height begins only when somebody has a request.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::checker::{Monitor, Violation};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, Incarnation, NodeId, OpId};
use sim_core::pacing::Pacing;
use sim_core::problem::{Problem as _, Promise};
use sim_core::protocol::{
    self, Assumptions, ClusterView, ConfigError, Contract, Description, Mutant, Preset, Protocol,
    QuorumGroup, Stored, Traits,
};
use sim_core::rising::{Readings, RisingNumber, Scope};

use super::chain::{COMMITTED_AGREEMENT, Client, Invariants, Reply};
use super::ordering::pacing::{self};
use super::ordering::{Submit, client::ServesClients, wire::payloads};
use super::pbft::{certificates, message::Request};
use crate::problem::log::{AGREEMENT, Command, DURABILITY, Log, PREFIX_AGREEMENT, TERMINATION};

pub mod message;
mod config;
mod validators;
mod gossip;
pub mod replica;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use config::Config;
use message::{Message, Record};
use replica::{Replica, Step};
use validators::Validators;

type Context<'a> = protocol::Context<'a, Tendermint>;

/// The timers of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// A step of the round should have ended by now.
    Step(Step),
    /// Perhaps messages were lost.
    Repeat,
    /// The pause after a block is over.
    Pause,
    /// The routine that gossips to this peer wakes.
    Write(NodeId),
    /// The connection to this peer sends what it has collected.
    Flush(NodeId),
    /// A replica that has restarted dials this peer.
    Dial(NodeId),
    /// It looks whether it can leave block sync.
    Switch,
}

const HEIGHT: RisingNumber =
    RisingNumber { name: "height_rises", summary: "the height", scope: Scope::Life };
const ROUND: RisingNumber =
    RisingNumber { name: "round_rises", summary: "the round of a height", scope: Scope::Life };

/// What a forgotten lock breaks, depending on who sees it first.
const FORK: &[&str] = &[COMMITTED_AGREEMENT, AGREEMENT, PREFIX_AGREEMENT, DURABILITY];

/// One node: a replica or a client.
#[derive(Clone, Debug, Hash)]
pub enum Tendermint {
    /// One that votes.
    Replica(Box<Replica>),
    /// One that requests.
    Client(Client),
}

impl ServesClients for Tendermint {
    const REQUEST: fn(Request) -> Message = Message::Request;
    const REPLY: fn(Reply) -> Message = Message::Reply;
}

impl Protocol for Tendermint {
    const NAME: &'static str = "tendermint";
    const TRAITS: Traits = Traits {
        clients_on_network: true,
        has_processes: true,
        rotates_leader: true,
        event_cost: 2,
        most_nodes: 500,
        term: "turn",
        ..Traits::USUAL
    };
    const SUMMARY: &'static str =
        "Tendermint: a Byzantine fault-tolerant log in rounds of votes (Buchman et al. 2018)";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "T01",
            summary: "a replica accepts any proposal, whatever it is locked on",
            breaks: FORK,
        },
        Mutant {
            id: "T02",
            summary: "a proposer's word that a quorum accepted a block earlier is not verified",
            breaks: FORK,
        },
        Mutant {
            id: "T03",
            summary: "a replica leaves a round at the precommit timeout without a precommit of its own",
            breaks: &[TERMINATION],
        },
        Mutant {
            id: "T04",
            summary: "a replica that catches up takes a quorum's prevotes for a commit",
            breaks: FORK,
        },
    ];
    const MARKS: &'static [CoverageMark] =
        &[CoverageMark::VIEW_CHANGED, CoverageMark::LEADER_CHANGED, CoverageMark::RETRY_ANSWERED];
    const RISING: &'static [RisingNumber] = &[HEIGHT, ROUND];
    const PRESETS: &'static [Preset] = &[Preset {
        name: "cometbft",
        source: "CometBFT 0.38, config/config.go and p2p/transport.go; under load, only Linux gives up on a peer; the start-up was measured",
        settings: "view_change_timeout = \"3s\"\ntimeout_prevote = \"1s\"\ntimeout_precommit = \"1s\"\n\
                   timeout_growth = \"500ms\"\ncommit_pause = \"1s\"\nbatch = 5000\nsubmit = \"one\"\n\
                   empty_blocks = \"always\"\nflush_throttle = \"100ms\"\ngossip_sleep = \"100ms\"\n\
                   start_up = \"70ms\"\npeer_timeout = \"924600ms\"\ndial_timeout = \"1s\"",
    }];
    const PAYLOADS: Option<fn(&Message) -> usize> = Some(payloads);
    type Problem = Log;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Invariants;

    fn contract(_: &Config, cluster: Cluster) -> Contract {
        let f = certificates::liars(cluster);
        let safety = Assumptions { byzantine: f, forgetful: f, ..Assumptions::CRASH_RECOVERY };
        Contract {
            promise: Promise(Log::PROPERTIES.to_vec()),
            safety,
            liveness: Assumptions { faulty: f, ..safety },
        }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = [config.config_errors(cluster), config.errors_of_votes(cluster)].concat();
        errors.extend(config.timeout_factor.and_then(pacing::Growth::error));
        errors
    }

    fn quorum_groups(view: &ClusterView<'_, Self>) -> Vec<QuorumGroup> {
        let validators = Validators::new(view.cluster, view.config);
        if validators.powers.is_empty() {
            return Vec::new();
        }
        let quorum = validators.quorum();
        vec![QuorumGroup::of_stakes("votes", validators.powers, quorum)]
    }

    fn describe(config: &Config, cluster: Cluster) -> Description<Self> {
        let mut description = Description::<Self>::default();
        description.quorum_size = Some(super::more_than_two_thirds(cluster));

        description.signing = Some("each replica verifies every vote");

        // Unless a scenario sets the common growth, each round adds `timeout_growth`, as in the paper. A proposer cannot keep
        // its turn: replicas need not agree on the round in which a height was decided, and so on who has failed.
        let usual = Pacing::USUAL.with_timeout(config.view_change_timeout);
        let (factor, after, steps) =
            (config.timeout_factor, config.growth_after, config.growth_steps);
        let is_set = factor.is_some() || after.is_some() || steps.is_some();
        description.pacing = is_set.then(|| pacing::with_growth(usual, factor, after, steps));

        description.clients_keep_connections =
            config.gossips() && config.submit == Some(Submit::One);

        description
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        match Client::boot(ctx.config().submit, ctx) {
            Some(client) => Self::Client(client),
            None => Self::Replica(Box::new(Replica::boot(disk, ctx))),
        }
    }

    fn on_request(&mut self, op: OpId, command: Command, ctx: &mut Context<'_>) {
        if let Self::Client(client) = self {
            client.on_request(op, command, ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        match self {
            Self::Replica(replica) => replica.on_message(from, message, ctx),
            Self::Client(client) => {
                let Message::Reply(reply) = message else { return };
                let faults = Validators::new(ctx.cluster(), ctx.config()).tolerated();
                client.on_reply(from, reply, faults, ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        if let Self::Replica(replica) = self {
            replica.on_timer(timer, ctx);
        }
    }

    fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        if let Self::Client(client) = self
            && Self::describe(ctx.config(), ctx.cluster()).clients_keep_connections
        {
            client.on_refused(peer, ctx);
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    #[inline]
    fn rising(&self, readings: &mut Readings<'_>) {
        if let Self::Replica(replica) = self {
            readings.read(&HEIGHT, 0, replica.height());
            readings.read(&ROUND, replica.height(), replica.round().into());
        }
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        if let Self::Replica(replica) = self
            && let Self::Replica(after) = check.restarted()
        {
            replica.compare_restart(&after, check);
        }
    }

    fn check_step(&self, step: &mut StepCheck<'_, Self>) {
        match self {
            Self::Replica(replica) => replica.justify(step),
            Self::Client(_) => {
                // With voting power, one replica can be a quorum. Their own audits count the votes.
                let equal =
                    step.nodes_where(|it| matches!(it, Self::Replica(it) if it.has_equal_votes()));
                let are_equal = step.cluster().nodes().all(|node| equal.contains(node));
                let quorum = if are_equal { super::intersecting_quorum(step.cluster()) } else { 1 };
                step.require_heard(|_| quorum);
            }
        }
    }

    fn monitor(_: &Config, _: Cluster) -> Invariants {
        Invariants::default()
    }
}

impl Monitor<Tendermint> for Invariants {
    const INVARIANTS: &'static [&'static str] = Self::NAMES;

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &Tendermint) -> Option<Violation> {
        match state {
            Tendermint::Replica(replica) => self.check(node, replica.milestones()),
            Tendermint::Client(_) => None,
        }
    }
}
