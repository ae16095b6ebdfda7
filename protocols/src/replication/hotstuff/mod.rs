//! HotStuff: a chain of blocks with a leader for each view and messages in number linear in n.
//!
//! After Yin, Malkhi, Reiter, Gueta and Abraham, "HotStuff: BFT Consensus with Linearity and
//! Responsiveness" (PODC 2019; section numbers are those of arXiv 1803.05069), in its chained form:
//! each block carries the certificate of its parent, and so each view is a phase for the blocks before
//! it. Where we depart from the paper:
//!
//! - No dummy blocks stand for views that failed; instead, the views of the three blocks that commit
//!   the first must follow each other.
//! - A leader has several views in a row ([`Config::leader_views`]), and loses the rest of them when a
//!   quorum gives it up (see `view_change`).
//! - A leader waits while nobody requests anything.

use std::hash::{Hash, Hasher};

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::checker::{Monitor, Violation};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::extras::{ExtraKeys, Extras};
use sim_core::id::{Cluster, Incarnation, NodeId, OpId};
use sim_core::problem::{Problem as _, Promise};
use sim_core::protocol::{
    self, Assumptions, ConfigError, Contract, Description, Mutant, Protocol, Stored, Traits,
};
use sim_core::rising::{Readings, RisingNumber, Scope};
use sim_core::simulation::Entry;

use super::chain::{COMMITTED_AGREEMENT, Client, Invariants, Reply};
use super::ordering::config::Submission;
use super::ordering::pacing::{self, Reputation, Rules};
use super::ordering::{Mempool, Ordered, client::ServesClients, wire::payloads};
use super::pbft::{certificates, message::Request};
use crate::problem::log::{AGREEMENT, Command, DURABILITY, Log, PREFIX_AGREEMENT};

pub mod message;
mod config;
mod timeouts;
mod host;
pub mod replica;
mod view_change;
mod direct;
mod layered;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use config::Config;
use message::{Message, Record};
use replica::Replica;

type Context<'a> = protocol::Context<'a, HotStuff>;

/// The registry entry of HotStuff with all mempools. The type [`HotStuff`] alone has the local one.
pub const ENTRY: Entry = Entry {
    build: |protocol, workload, setup| {
        let entry = match protocol.get("mempool").and_then(|it| it.read().ok()) {
            None | Some(Mempool::Local) => Entry::of::<HotStuff>(),
            Some(_) => Entry::of::<Ordered<layered::Layered>>(),
        };
        (entry.build)(protocol, workload, setup)
    },
    ..Entry::of::<HotStuff>()
};

/// The timers of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Timer {
    /// The view should have ended by now.
    View,
    /// There was nothing to commit for a while.
    Idle,
}

impl Hash for Timer {
    /// Traces of earlier releases know one timer, which was not told from others.
    fn hash<H: Hasher>(&self, state: &mut H) {
        if *self == Self::Idle {
            state.write_u8(1);
        }
    }
}

const VIEW: RisingNumber =
    RisingNumber { name: "view_rises", summary: "the view", scope: Scope::Life };
const HEIGHT: RisingNumber =
    RisingNumber { name: "height_rises", summary: "the committed height", scope: Scope::Life };

/// What an unsafe commit breaks, depending on who sees it first.
const FORK: &[&str] = &[COMMITTED_AGREEMENT, AGREEMENT, PREFIX_AGREEMENT, DURABILITY];

/// One node: a replica or a client.
#[derive(Clone, Debug, Hash)]
pub enum HotStuff {
    /// One that votes.
    Replica(Box<Replica>),
    /// One that requests.
    Client(Client),
}

impl ServesClients for HotStuff {
    const REQUEST: fn(Request) -> Message = Message::Request;
    const REPLY: fn(Reply) -> Message = Message::Reply;
}

impl Protocol for HotStuff {
    const NAME: &'static str = "hotstuff";
    const TRAITS: Traits = Traits {
        clients_on_network: true,
        rotates_leader: true,
        most_nodes: 2_000,
        ..Traits::USUAL
    };
    const SUMMARY: &'static str =
        "chained HotStuff: a Byzantine fault-tolerant log with linear messages (Yin et al. 2019)";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "H01",
            summary: "three certified blocks commit the first, even if views lie between them",
            breaks: FORK,
        },
        Mutant {
            id: "H02",
            summary: "two certified blocks commit the first, although locks need three",
            breaks: FORK,
        },
        Mutant { id: "H03", summary: "a replica votes without looking at its lock", breaks: FORK },
    ];
    const MARKS: &'static [CoverageMark] = Ordered::<layered::Layered>::MARKS;
    const RISING: &'static [RisingNumber] = &[VIEW, HEIGHT];
    const PAYLOADS: Option<fn(&Message) -> usize> = Some(payloads);
    const EXTRA_KEYS: Option<ExtraKeys> = Some(Submission::KEYS);
    const MORE_KEYS: &'static [ExtraKeys] = &[Rules::KEYS, Reputation::KEYS, config::Pool::KEYS];
    type Problem = Log;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Invariants;

    fn quorum_size(_: &Config, cluster: Cluster) -> Option<u32> {
        Some(certificates::quorum(cluster))
    }

    fn contract(config: &Config, cluster: Cluster) -> Contract {
        let f = certificates::liars(cluster);
        let safety = Assumptions { byzantine: f, forgetful: f, ..Assumptions::CRASH_RECOVERY };
        let faulty = if config.leader_views >= config::COMMITTING_VIEWS { f } else { 0 };
        Contract {
            promise: Promise(Log::PROPERTIES.to_vec()),
            safety,
            liveness: Assumptions { faulty, ..safety },
        }
    }

    fn extra_errors(_: &Config, extras: &Extras) -> Vec<ConfigError> {
        let mut errors = pacing::errors(extras);
        errors.extend(extras.settings::<config::Pool>().error());
        errors
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.config_errors(cluster)
    }

    fn describe(config: &Config, extras: &Extras) -> Description<Self> {
        let mut description = Description::default();

        description.signing = Some("a certificate is one signature");

        description.pacing = Some(config.pacing(extras));

        description
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        match Client::boot(ctx.extras().settings::<Submission>().submit, ctx) {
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

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    #[inline]
    fn rising(&self, readings: &mut Readings<'_>) {
        if let Self::Replica(replica) = self {
            readings.read(&VIEW, 0, replica.view());
            readings.read(&HEIGHT, 0, replica.height());
        }
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        if let Self::Replica(replica) = self
            && let Self::Replica(after) = check.restarted()
        {
            replica.consensus.compare_restart(&after.consensus, check);
        }
    }

    fn check_step(&self, step: &mut StepCheck<'_, Self>) {
        let quorum = super::intersecting_quorum(step.cluster());
        match self {
            Self::Replica(replica) => replica.consensus.justify(step),
            Self::Client(_) => step.require_heard(|_| quorum),
        }
    }

    fn monitor(_: &Config, _: Cluster) -> Invariants {
        Invariants::default()
    }
}

impl Monitor<HotStuff> for Invariants {
    const INVARIANTS: &'static [&'static str] = Self::NAMES;

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &HotStuff) -> Option<Violation> {
        match state {
            HotStuff::Replica(replica) => self.check(node, replica.milestones()),
            HotStuff::Client(_) => None,
        }
    }
}
