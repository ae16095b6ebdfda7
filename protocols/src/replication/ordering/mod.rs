//! The ordering layer: all of a Byzantine fault-tolerant log but its consensus.
//!
//! A comparison is fair only if all sides have the same clients and pay the same for a request. So this layer owns the
//! clients, their signatures, duplicates, batches, replies and the bytes of payloads. A protocol is offered a
//! [`Payload`] by [`Context::next_payload`], and reports its commit by [`Context::commit`].
//!
//! To add a protocol, implement [`OrderingProtocol`] and register `Entry::of::<Ordered<Yours>>()`.
//! [Jolteon](super::jolteon) is the worked example. Tendermint and Mysticeti use the same clients, batches and sizes, but
//! with their own message types, which have no room for the [shared mempool](Mempool::Shared).

use std::fmt::Debug;
use std::hash::Hash;

use serde::de::DeserializeOwned;
use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::id::{Cluster, NodeId};
use sim_core::message::{Forger, Lie};
use sim_core::pacing::Pacing;
use sim_core::protocol::Mutant;
use sim_core::rising::{Readings, RisingNumber};
use sim_core::section::Section;

use super::pbft::certificates;

pub(crate) mod config;
pub(crate) mod pacing;
mod pacemaker;
pub(crate) mod wire;
mod signed;
mod payload;
pub(crate) mod invariants;
mod routing;
pub(crate) mod client;
pub(crate) mod transactions;
mod mempool;
mod digests;
mod envelope;
mod context;
mod node;
mod tree;
#[cfg(test)]
mod tests;

pub use config::{Config, Mempool, Submit};
pub use context::Context;
pub use envelope::{Envelope, Record, Timer};
pub use node::Ordered;
pub use pacemaker::Pacemaker;
pub use payload::Payload;
pub(crate) use signed::reused;
pub use signed::{Certificate, Id, Signed, Votes, rearranged};
pub use tree::{BlockTree, Link};
pub use wire::{Kinds, Size, Statement, Wire};

/// The consensus of one replica.
pub trait OrderingProtocol: Clone + Debug + Hash + Send + 'static {
    /// The name of the protocol in commands and scenario files.
    const NAME: &'static str;
    /// One-line description for lists.
    const SUMMARY: &'static str;
    /// Bugs that can be planted in a build with the feature `mutants`.
    const MUTANTS: &'static [Mutant] = &[];
    /// Numbers that never fall, as [`rising`](Self::rising) reports them.
    const RISING: &'static [RisingNumber] = &[];
    /// The most replicas with which a run under default settings ends within 4 GB.
    const MOST_NODES: u32 = 500;
    /// Whether leaders take turns without any fault. A change of the leader is then no failover.
    const ROTATES_LEADER: bool = true;
    /// Its default pacing, if it takes its leaders and timeouts from the [`Pacemaker`]. It then has the settings of
    /// that, and a comparison gives it the same pacing as the other sides.
    const PACING: Option<Pacing> = None;

    /// Its own keys beside those of [`Config`], which a handler reads with [`Context::settings`]; `()` if it has none.
    type Settings: Section + DeserializeOwned;
    /// Messages between replicas: an enum that is described by [`wire!`](crate::wire).
    type Message: Wire + Kinds + Clone + Debug + Hash + Send;
    /// The names of its timers.
    type Timer: Copy + Ord + Debug + Hash + Send;
    /// What it writes to disk.
    type Record: Clone + Debug + Hash + Send;

    /// Returns the number of Byzantine replicas that it tolerates; by default fewer than a third.
    fn faults(cluster: Cluster) -> u32 {
        certificates::liars(cluster)
    }

    /// Returns the size of a quorum; by default the least with which any two share a correct replica.
    fn quorum(cluster: Cluster) -> u32 {
        (cluster.n + Self::faults(cluster)) / 2 + 1
    }

    /// Starts from the intact records on its disk, oldest first. The log is in memory, so after a restart the protocol
    /// commits all blocks again from the first.
    fn boot(disk: &[Self::Record], ctx: &mut Context<Self>) -> Self;

    /// Handles that something new waits to be proposed.
    fn on_requests(&mut self, ctx: &mut Context<Self>);

    /// Handles a message of a replica, which may be this one.
    fn on_message(&mut self, from: NodeId, message: Self::Message, ctx: &mut Context<Self>);

    /// Handles the expiry of a timer.
    fn on_timer(&mut self, timer: Self::Timer, ctx: &mut Context<Self>);

    /// Handles that the process of a replica has ended and its connection was closed.
    fn on_refused(&mut self, _peer: NodeId, _ctx: &mut Context<Self>) {}

    /// Returns what a Byzantine replica can send in place of a message. Where that is `None`, it can still withhold,
    /// delay and replay the message, or run as twins.
    fn forge(message: &Self::Message, lie: Lie, forger: &mut Forger<'_>) -> Option<Self::Message>;

    /// Returns the message with a [forged certificate](Certificate::forged), if it has a certificate.
    fn forge_proof(_message: &Self::Message, _forger: &mut Forger<'_>) -> Option<Self::Message> {
        None
    }

    /// Returns the message with [`rearranged`] parts in its certificates, and with the conclusion that these support. By
    /// default it has a [forged certificate](Self::forge_proof).
    fn rearrange_proof(message: &Self::Message, forger: &mut Forger<'_>) -> Option<Self::Message> {
        Self::forge_proof(message, forger)
    }

    /// Says what must survive a restart, by comparing the replica with one that has booted from its disk.
    fn check_restart(&self, _restarted: &Self, _check: &mut RestartCheck<'_, Ordered<Self>>) {}

    /// Says what must justify the step that led to this state. The layer checks the answers to clients itself.
    fn check_step(&self, _step: &mut StepCheck<'_, Ordered<Self>>) {}

    /// Reports the numbers of [`RISING`](Self::RISING) as they are now.
    fn rising(&self, _readings: &mut Readings<'_>) {}
}
