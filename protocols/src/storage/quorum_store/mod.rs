//! A Dynamo-like quorum store: N replicas, R responses to a read, W acknowledgements of a write.
//!
//! DeCandia, Hastorun, Jampani, Kakulapati, Lakshman, Pilchin, Sivasubramanian, Vosshall and Vogels,
//! "Dynamo: Amazon's Highly Available Key-value Store" (SOSP 2007), sections 4.4 to 4.7. Each key has
//! N homes, consecutive nodes. With R + W > N (Gifford 1979) a read finds what was not overwritten
//! before it began; with less it may find anything older, soon. A sloppy quorum counts other nodes
//! that stand in for homes that do not answer, and hand what they took on over to them later.
//!
//! A request may have a consistency level of its own, as in Cassandra: then it waits for one copy, for a
//! majority, for all, or for those in the region of its client. Any request is sent to all homes, whatever
//! its level.
//!
//! By default clients coordinate their own operations (section 6.4): each is messages to the homes and
//! back, which is the model of Bailis et al. (2012). With `coordinator = "node"` a client asks a node
//! to do so. A client has no disk, does not fail, and knows what it read and wrote: that is the
//! context of its writes. A comparison of notes sends digests of all keys that two nodes share, where Dynamo walks
//! a tree of them.
//!
//! With `num_tokens` and a `driver`, keys are placed and requests are routed as in Cassandra.

mod config;
mod cassandra;
mod presets;
mod version;
mod message;
mod signal;
mod coordinator;
mod client;
mod driver;
mod replica;
mod server;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use config::{Claim, Config, CoordinatedBy, Hints, ReadRepair, Versions};
pub use message::{Cause, Message, Record};
pub use version::{Siblings, Vector};

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::checker::NoInvariants;
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, NodeSet, OpId};
use sim_core::protocol::{
    self, ConfigError, Contract, Description, Mutant, Preset, Protocol, Stored, Traits,
};
use sim_core::time::Duration;

use crate::problem::register::{
    LEVEL_REGULARITY, Level, Load, NO_LOST_UPDATE, REGULARITY, Register, Request, Ring,
    TERMINATION, homes_on,
};
use cassandra::Library;
use client::Client;
use coordinator::{Coordinator, Ended};
use replica::Replica;
use server::Server;
use sim_core::protocol::ClusterView;
use sim_core::protocol::QuorumGroup;

type Context<'a> = protocol::Context<'a, QuorumStore>;

/// A write was acknowledged by a node that stood in for another.
const STOOD_IN: CoverageMark = CoverageMark::named(
    "stood_in",
    "a node stored a value as a hint for a replica that did not answer",
);

/// What a node had taken on reached its home.
const HANDED_OVER: CoverageMark = CoverageMark::named(
    "handed_over",
    "a node handed a hint over to the replica that it was meant for",
);

/// A read found siblings.
const SIBLINGS_FOUND: CoverageMark =
    CoverageMark::named("siblings_found", "a read found concurrent versions (siblings)");

/// One node of the network.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct QuorumStore(Part);

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
enum Part {
    /// A node stores values, and coordinates operations of clients that ask it to.
    Replica(Replica, Coordinator, Option<Box<Server>>),
    Client(Client),
}

/// The timers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// A client asks again.
    Retransmit,
    /// A node tries to hand over what it keeps for others.
    Handoff,
    /// A node compares notes with another.
    AntiEntropy,
    /// A server with drivers does one of its jobs.
    Periodic(server::Job),
    /// An operation that it coordinates has had all of its time.
    Deadline(OpId),
    /// A read that is still open also asks this replica.
    Speculate(OpId, NodeId),
    /// The state of a driver's connection ends, unless this node has answered.
    CheckConnection(NodeId),
}

/// See [`Description::replica_group`].
fn replica_group(config: &Config, cluster: Cluster, load: &Load, request: &Request) -> Option<u32> {
    let homes = homes_on(load.ring.as_deref(), cluster, config.copies, request.key());
    if config.driver() == Some(Library::Python) {
        // It always asks the first, so their order matters too.
        Some(Digest::of(&Vec::from_iter(homes)) as u32)
    } else if config.copies >= cluster.n {
        None
    } else if load.ring.is_some() {
        Some(Digest::of(&NodeSet::from_iter(homes)) as u32)
    } else {
        // Keys that are `n` apart have the same replicas.
        Some(request.key() % cluster.n)
    }
}

fn driver_of(ctx: &Context<'_>) -> Option<Library> {
    ctx.config().driver()
}

/// The nodes that keep a key, in order of preference.
fn homes(key: u32, ctx: &Context<'_>) -> impl Iterator<Item = NodeId> + Clone + use<> {
    homes_on(ctx.load().ring.as_deref(), ctx.cluster(), ctx.config().copies, key)
}

/// The nodes that are local to this one. On a ring, those are all zones of its region.
fn data_centre(node: NodeId, ctx: &Context<'_>) -> NodeSet {
    match ctx.load().ring.as_deref() {
        Some(ring) => ring.data_centre(node).clone(),
        None => ctx.region(node),
    }
}

/// The consistency levels that requests can have.
fn levels(load: &Load, given: &[Request]) -> Vec<Level> {
    load.levels().map(|(_, level)| level).chain(given.iter().filter_map(|it| it.level())).collect()
}

impl Protocol for QuorumStore {
    const NAME: &'static str = "quorum-store";
    const SUMMARY: &'static str = "a Dynamo-like store: N replicas, read quorum R, write quorum W";
    const MARKS: &'static [CoverageMark] = &[STOOD_IN, HANDED_OVER, SIBLINGS_FOUND];
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "Q02",
            summary: "reads and writes wait for one response, whatever R and W are",
            breaks: &[REGULARITY],
        },
        Mutant {
            id: "Q04",
            summary: "the version of a write is the wall clock of a node, even if the stored \
                      version is newer",
            breaks: &[REGULARITY, NO_LOST_UPDATE],
        },
        Mutant {
            id: "Q05",
            summary: "answers from other regions count for the levels local-one and local-quorum",
            breaks: &[LEVEL_REGULARITY],
        },
        Mutant {
            id: "Q06",
            summary: "a read repair replaces what a replica keeps, even a write that came after \
                      the replica answered the read",
            breaks: &[REGULARITY, NO_LOST_UPDATE],
        },
        Mutant {
            id: "Q07",
            summary: "a blocking read repair waits for the very replicas that answered the read, \
                      and not for any R",
            breaks: &[TERMINATION],
        },
    ];
    const TRAITS: Traits = Traits {
        clients_on_network: true,
        has_processes: true,
        most_nodes: 2_000,
        ..Traits::USUAL
    };
    const PRESETS: &'static [Preset] = presets::PRESETS;
    const PAYLOADS: Option<fn(&Message) -> usize> = Some(Message::payloads);
    type Problem = Register;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = NoInvariants;

    fn contract(config: &Config, cluster: Cluster) -> Contract {
        config.contract(cluster)
    }

    fn contract_for(config: &Config, cluster: Cluster, load: &Load, given: &[Request]) -> Contract {
        config.contract_with(cluster, &levels(load, given))
    }

    fn quorum_groups(view: &ClusterView<'_, Self>) -> Vec<QuorumGroup> {
        view.config.quorum_groups(view, &levels(view.load, view.given))
    }

    fn prepare(
        config: &Config,
        cluster: Cluster,
        regions: &BTreeMap<String, Vec<NodeId>>,
        seed: u64,
        load: &mut Load,
    ) {
        let ring = |tokens| Ring::new(cluster, regions, tokens, seed);
        load.ring = config.num_tokens.map(ring).map(Arc::new);
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.config_errors(cluster)
    }

    fn load_error(config: &Config, load: &Load) -> Option<(&'static str, String)> {
        load.levels().find_map(|(key, _)| Some((key, config.level_error(key == "write_levels")?)))
    }

    fn request_error(config: &Config, request: &Request) -> Option<String> {
        request.level().and_then(|_| config.level_error(request.is_write()))
    }

    fn describe(config: &Config, _: Cluster) -> Description<Self> {
        let mut description = Description::default();
        description.clients_keep_connections = config.driver().is_some();
        description.replica_group = replica_group;
        // Python needs up to three heartbeats to give up a silent node.
        description.implied_timeout =
            config.driver().map(|it| driver::HEARTBEAT * if it == Library::Python { 3 } else { 1 });
        let has_timestamps =
            config.driver().is_some() && config.versions == Versions::CoordinatorClock;
        // The other half is for the way of the write.
        description.clock_offset_for_liveness =
            has_timestamps.then(|| Duration::from_nanos(config.write_timeout().as_nanos() / 2));
        description
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        Self(match ctx.client() {
            Some(client) => Part::Client(Client::boot(client, ctx)),
            None => {
                let server = driver_of(ctx).map(|_| Box::new(Server::boot(ctx)));
                Part::Replica(Replica::boot(disk, ctx), Coordinator::default(), server)
            }
        })
    }

    fn on_request(&mut self, op: OpId, request: Request, ctx: &mut Context<'_>) {
        if let Part::Client(client) = &mut self.0 {
            client.on_request(op, request, ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        let (replica, coordinator, server) = match &mut self.0 {
            Part::Client(client) => return client.on_message(from, message, ctx),
            Part::Replica(replica, coordinator, server) => (replica, coordinator, server),
        };
        let left = match server {
            Some(server) => server.receive(from, message, coordinator, ctx),
            None => Some((from, message)),
        };
        let Some((from, message)) = left else { return };

        match message {
            Message::Coordinate { op, request, context } => {
                coordinator.begin(op, request, context, None, ctx);
            }
            Message::Told { .. }
            | Message::Found { .. }
            | Message::Stored { cause: Cause::Write(_) | Cause::Repair(_), .. } => {
                coordinator.on_message(from, message, ctx);
                for Ended { op, key, seen, answer } in std::mem::take(&mut coordinator.ended) {
                    if let Some(server) = server {
                        server.on_end(op, ctx);
                    }
                    let client = ctx.cluster().node_of(op.client);
                    ctx.send(client, Message::Answer { op, key, seen, answer });
                }
            }
            message => replica.on_message(from, message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (&mut self.0, timer) {
            (Part::Client(client), _) => client.on_timer(timer, ctx),
            (Part::Replica(_, coordinator, _), Timer::Retransmit) => coordinator.on_timer(ctx),
            (Part::Replica(replica, _, None), Timer::Handoff) => {
                replica.hand_over(|_| true, ctx);
            }
            (Part::Replica(replica, ..), Timer::AntiEntropy) => replica.compare_notes(ctx),
            (Part::Replica(replica, coordinator, Some(server)), _) => {
                server.on_timer(timer, replica, coordinator, ctx);
            }
            (Part::Replica(_, _, None), _) => {}
        }
    }

    fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        if let Part::Client(Client { driver: Some(driver), .. }) = &mut self.0 {
            driver.on_refused(peer, ctx);
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        if let Part::Replica(replica, ..) = &self.0 {
            replica.compare_restart(check);
        }
    }

    fn check_step(&self, step: &mut StepCheck<'_, Self>) {
        let &Config { read_quorum, write_quorum, .. } = step.config();
        match &self.0 {
            Part::Replica(replica, ..) => replica.justify(step),
            Part::Client(_) => step.require_heard(|request| match request.level() {
                Some(_) => 1,
                None if request.is_write() => write_quorum,
                None => read_quorum,
            }),
        }
    }

    fn copy_before_step(&self) -> Option<Self> {
        matches!(&self.0, Part::Replica(replica, ..) if replica.has_hints()).then(|| self.clone())
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
