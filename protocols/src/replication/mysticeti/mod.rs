//! Mysticeti-C: a graph of blocks, in which references are the votes.
//!
//! After Babel and others, "Mysticeti: Reaching the Latency Limits with Uncertified DAGs" (arXiv
//! 2310.14821). In each round every replica makes one block, which refers to blocks of a quorum from the
//! round before. So there are no messages but blocks, and the block of a round's leader is committed
//! after three of them: proposal, votes, certificates. What differs from the paper:
//!
//! - A replica that is behind still makes the blocks of rounds that are undecided. Without this, replicas
//!   that jump over rounds can prevent every commit (Qiu, Xiao and Shao, IEEE S&P 2026). When a block is
//!   due, follows the pacemaker of Starfish (Polyanskii, Mueller and Vorobyev, IACR ePrint 2025/567).
//! - Rounds begin only while a request waits.
//! - By default clients submit to all replicas. So that blocks do not repeat each other, the leader takes
//!   those that wait longest, and each replica after it the next ones. Requests with a payload are divided evenly instead.
//! - Leaders take turns of `leader_views` rounds, whether they failed before or not; old blocks are kept. The fast path for assets
//!   (Mysticeti-FPC) and changes of the replicas are left out.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::checker::{Monitor, Violation};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, Incarnation, NodeId, OpId};
use sim_core::problem::{Problem as _, Promise};
use sim_core::protocol::{
    self, Assumptions, ConfigError, Contract, Description, Mutant, Preset, Protocol, Stored, Traits,
};
use sim_core::rising::{Readings, RisingNumber, Scope};

use super::chain::{COMMITTED_AGREEMENT, Client, Invariants, Reply};
use super::ordering::pacing::Growth;
use super::ordering::{client::ServesClients, wire::payloads};
use super::pbft::{certificates, message::Request};
use crate::problem::log::{AGREEMENT, Command, DURABILITY, Log, PREFIX_AGREEMENT, TERMINATION};

pub mod marks;
pub mod message;
mod config;
pub mod dag;
pub mod leaders;
pub mod suspended;
pub mod replica;
mod exchange;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use config::Config;
use message::{Message, Record};
use replica::Replica;

type Context<'a> = protocol::Context<'a, Mysticeti>;

/// The timers of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// The block of a leader should have come by now.
    Leader,
    /// Blocks to which others refer should have come by now.
    Fetch,
    /// All others should have come as far as its last block by now.
    Repeat,
}

const ROUND: RisingNumber =
    RisingNumber { name: "round_rises", summary: "the round", scope: Scope::Life };
const HEIGHT: RisingNumber = RisingNumber {
    name: "height_rises",
    summary: "the number of committed leaders' blocks",
    scope: Scope::Life,
};

/// What a wrong decision breaks, depending on who sees it first.
const FORK: &[&str] = &[COMMITTED_AGREEMENT, AGREEMENT, PREFIX_AGREEMENT, DURABILITY];

/// One node: a replica or a client.
#[derive(Clone, Debug, Hash)]
pub enum Mysticeti {
    /// One that makes blocks.
    Replica(Box<Replica>),
    /// One that requests.
    Client(Client),
}

impl ServesClients for Mysticeti {
    const REQUEST: fn(Request) -> Message = Message::Request;
    const REPLY: fn(Reply) -> Message = Message::Reply;
}

impl Protocol for Mysticeti {
    const NAME: &'static str = "mysticeti";
    const TRAITS: Traits = Traits {
        clients_on_network: true,
        rotates_leader: true,
        event_cost: 2,
        most_nodes: 100,
        term: "round",
        ..Traits::USUAL
    };
    const SUMMARY: &'static str =
        "Mysticeti-C: a Byzantine fault-tolerant log from a graph of blocks (Babel et al. 2023)";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "D01",
            summary: "one certificate commits the block of a leader, not a quorum of them",
            breaks: FORK,
        },
        Mutant {
            id: "D02",
            summary: "an undecided leader is skipped as soon as a later one is committed",
            breaks: FORK,
        },
        Mutant {
            id: "D03",
            summary: "a later leader's block commits all leaders' blocks before it, certified or not",
            breaks: FORK,
        },
        Mutant {
            id: "D04",
            summary: "two blocks of one author in a round count as those of two authors",
            breaks: FORK,
        },
        Mutant {
            id: "D05",
            summary: "an undecided leader is decided by the next one, whose block is too early for that",
            breaks: FORK,
        },
        Mutant {
            id: "D06",
            summary: "the other blocks of a leader's round are committed with its own",
            breaks: &[AGREEMENT, PREFIX_AGREEMENT, DURABILITY],
        },
        Mutant {
            id: "D07",
            summary: "a replica that restarts without a block of its own asks nobody for blocks",
            breaks: &[TERMINATION],
        },
    ];
    const MARKS: &'static [CoverageMark] = marks::MARKS;
    const RISING: &'static [RisingNumber] = &[ROUND, HEIGHT];
    const PRESETS: &'static [Preset] = &[Preset {
        name: "sui",
        source: "MystenLabs/sui, consensus/config/src/parameters.rs of 2026; without the least time between rounds, \
                 50 ms",
        settings: "view_change_timeout = \"200ms\"\nleaders = 1\nleader_views = 1\nbatch = 512",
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
        [
            config.config_errors(cluster),
            Vec::from_iter(config.timeout_factor.and_then(Growth::error)),
        ]
        .concat()
    }

    fn describe(config: &Config, cluster: Cluster) -> Description<Self> {
        let mut description = Description::<Self>::default();
        description.quorum_size = Some(super::more_than_two_thirds(cluster));

        description.signing = Some("a block is one signature");

        description.pacing = Some(config.pacing());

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
                client.on_reply(from, reply, certificates::liars(ctx.cluster()), ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        if let Self::Replica(replica) = self {
            replica.on_timer(timer, ctx);
        }
    }

    fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        if let Self::Replica(replica) = self {
            replica.on_refused(peer, ctx);
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    #[inline]
    fn rising(&self, readings: &mut Readings<'_>) {
        if let Self::Replica(replica) = self {
            readings.read(&ROUND, 0, replica.round());
            readings.read(&HEIGHT, 0, replica.height());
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
        let quorum = super::intersecting_quorum(step.cluster());
        match self {
            Self::Replica(replica) => replica.justify(step),
            Self::Client(_) => step.require_heard(|_| quorum),
        }
    }

    fn monitor(_: &Config, _: Cluster) -> Invariants {
        Invariants::default()
    }
}

impl Monitor<Mysticeti> for Invariants {
    const INVARIANTS: &'static [&'static str] = Self::NAMES;

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &Mysticeti) -> Option<Violation> {
        match state {
            Mysticeti::Replica(replica) => self.check(node, replica.milestones()),
            Mysticeti::Client(_) => None,
        }
    }
}
