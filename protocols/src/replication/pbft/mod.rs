//! PBFT: a replicated log that tolerates Byzantine replicas, with a primary for each view.
//!
//! After Castro and Liskov, "Practical Byzantine Fault Tolerance" (OSDI 1999), and Castro's thesis
//! (MIT 2001). Section numbers in the comments are the paper's, unless they say thesis. `f` is
//! ⌊(n−1)/3⌋. Where we depart from both:
//!
//! - A quorum is ⌈(n+f+1)/2⌉, which is 2f+1 at n = 3f+1 and safe at any other n too.
//! - The state is what was delivered, and what a machine makes of it; its digest is a chain over the
//!   former ([`history`]), and a replica that is behind fetches the rest of that ([`transfer`]).
//! - Clients may have several requests under way, so all answers are remembered ([`requests`]).
//! - Replicas crash and come back. What they accepted, prepared and entered, and each checkpoint,
//!   is on disk before they speak of it, and a replica counts its own vote only when that is
//!   durable: so a reboot makes no honest replica contradict itself.
//! - The primary, too, waits for requests to be executed, and gives up on itself ([`replica`]). In
//!   the paper only backups do (section 4.4); then an honest primary, which f replicas left for a
//!   later view and which lacks the liars' votes, could wait for ever.
//! - View changes and new views name batches by their digests (section 4.4). The batches that a receiver lacks come
//!   with the message and add to its size, so it spends no round trip on asking for them.
//! - View changes are signed in both modes, so their acknowledgements (thesis, section 3.2.4) are not needed.
//! - Neither read-only nor tentative execution.
//!
//! `authentication = "macs"` leaves the signatures off pre-prepares, prepares, commits and replies.
//! A receiver still knows who spoke, because the channel tells it, but can show it to nobody:
//! a prepared certificate becomes a claim, and the new primary may have to wait for more view
//! changes than a quorum ([`decision`]). Messages get smaller; processing time is not modelled.

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::problem::Promise;
use sim_core::protocol::{
    self, Assumptions, ConfigError, Contract, Description, DiskMark, Mutant, Protocol, Request,
    Stored, Traits,
};
use sim_core::rising::{Readings, RisingNumber};

use crate::problem::log::TOTALITY;
use crate::replication::machine::{Journal, Kind, Machine};

pub mod message;
pub mod record;
mod forge;
mod wire;
pub mod requests;
pub mod log;
pub mod history;
pub mod certificates;
mod config;
pub mod decision;
pub mod replica;
mod normal;
mod counting;
mod checkpoint;
mod recovery;
pub mod client;
pub mod invariants;
pub mod marks;
mod view_change;
pub mod transfer;
mod audits;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use config::{Authentication, Config};

use client::Client;
use invariants::{EXECUTED, Invariants, VIEW};
use message::Message;
use record::Record;
use replica::Replica;

type Context<'a, M> = protocol::Context<'a, Pbft<M>>;

/// The timers of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// A request or a new view should have come by now.
    Patience,
    /// Something is unfinished: perhaps messages were lost.
    Repeat,
}

/// One node: a replica or a client.
#[derive(Clone, Debug, Hash)]
pub enum Pbft<M = Journal> {
    /// One of the electorate.
    Replica(Box<Replica<M>>),
    /// One who asks.
    Client(Client),
}

impl<M: Machine> Protocol for Pbft<M> {
    const NAME: &'static str = match M::KIND {
        Kind::Log => "pbft",
        Kind::KeyValue => "pbft-kv",
    };
    const SUMMARY: &'static str = match M::KIND {
        Kind::Log => {
            "PBFT: a replicated log of 3f+1 nodes, f of them Byzantine (Castro, Liskov 1999)"
        }
        Kind::KeyValue => "a key–value store over PBFT; clients accept f+1 equal answers",
    };
    const TRAITS: Traits =
        Traits { clients_on_network: true, event_cost: 2, term: "view", ..Traits::USUAL };
    const MUTANTS: &'static [Mutant] = invariants::MUTANTS;
    const MARKS: &'static [CoverageMark] = marks::MARKS;
    const RISING: &'static [RisingNumber] = &[VIEW, EXECUTED];
    const PAYLOADS: Option<fn(&Message) -> usize> = Some(Message::payloads::<M>);
    type Problem = M::Problem;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Invariants;

    fn contract(_: &Config, cluster: Cluster) -> Contract {
        let f = certificates::liars(cluster);
        let safety = Assumptions { byzantine: f, forgetful: f, ..Assumptions::CRASH_RECOVERY };
        // A replica that gave up on a view alone gets the entries that follow the last checkpoint only with
        // the next one.
        let Promise(all) = M::promise(false);
        let promise = Promise(all.into_iter().filter(|name| *name != TOTALITY).collect());
        Contract { promise, safety, liveness: Assumptions { faulty: f, ..safety } }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.config_errors(cluster)
    }

    fn describe(config: &Config, cluster: Cluster) -> Description<Self> {
        let mut description = Description::<Self>::default();
        description.quorum_size = Some(certificates::quorum(cluster));
        description.fetched = Some(|node, me, message| match node {
            Self::Replica(replica) => replica.lacking(me, message),
            Self::Client(_) => Vec::new(),
        });

        description.signing = Some(if config.authentication == Authentication::Signatures {
            "each replica verifies every vote"
        } else {
            "votes have MACs, which cost no time"
        });

        description.pacing = Some(config.pacing());

        description
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_, M>) -> Self {
        match ctx.client() {
            Some(_) => Self::Client(Client::default()),
            None => Self::Replica(Box::new(Replica::boot(disk, ctx))),
        }
    }

    fn on_request(&mut self, op: OpId, request: Request<Self>, ctx: &mut Context<'_, M>) {
        if let Self::Client(client) = self {
            client.ask(op, M::command(&request), ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, M>) {
        match self {
            Self::Replica(replica) => replica.on_message(from, message, ctx),
            Self::Client(client) => client.on_message(from, &message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, M>) {
        if let Self::Replica(replica) = self {
            replica.on_timer(timer, ctx);
        }
    }

    fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_, M>) {
        if let Self::Replica(replica) = self {
            replica.on_durable(mark, ctx);
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    #[inline(always)]
    fn rising(&self, readings: &mut Readings<'_>) {
        if let Self::Replica(replica) = self {
            readings.read(&VIEW, 0, replica.view());
            readings.read(&EXECUTED, 0, replica.executed());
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
