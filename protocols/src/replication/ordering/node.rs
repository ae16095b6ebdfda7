//! An ordering protocol as a whole log: the clients, and the layer around each replica.

use std::fmt;

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::checker::{Monitor, Violation};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, Incarnation, NodeId, OpId};
use sim_core::pacing::Pacing;
use sim_core::problem::{Problem as _, Promise};
use sim_core::protocol::{
    self, Assumptions, ConfigError, Contract, Description, Mutant, Protocol, Stored, Traits,
};
use sim_core::rising::{Readings, RisingNumber};
use sim_core::section::Both;

use super::OrderingProtocol;
use super::client::{Client, Reply, ServesClients};
use super::config::{Config, Mempool, Submit};
use super::context::{Context, Layer};
use super::digests::Digests;
use super::envelope::{Content, Envelope, Owner, Record, Timer};
use super::invariants::Invariants;
use super::mempool::{self, BATCH_FETCHED, SharedMempool};
use super::pacemaker::Pacemaker;
use super::pacing::Growth;
use super::transactions::Transactions;
use super::wire::payloads;
use crate::problem::log::{Command, Log};
use crate::replication::pbft::message::{Batch, Request};
use crate::support::config_errors::ConfigErrors;

/// The [`Protocol`] that runs an [`OrderingProtocol`]. One node of it is a replica or a client.
#[derive(Clone, Hash)]
pub struct Ordered<P>(Role<P>);

#[derive(Clone, Debug, Hash)]
enum Role<P> {
    Replica { consensus: P, layer: Box<Layer> },
    Client(Client),
}

impl<P: fmt::Debug> fmt::Debug for Ordered<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<P: OrderingProtocol> Ordered<P> {
    /// Returns the state of the protocol; `None` at a client.
    pub const fn consensus(&self) -> Option<&P> {
        match &self.0 {
            Role::Replica { consensus, .. } => Some(consensus),
            Role::Client(_) => None,
        }
    }

    /// Begins a step of a replica; `None` at a client.
    fn begin_step(&mut self) -> Option<(&mut P, &mut Layer)> {
        let Role::Replica { consensus, layer } = &mut self.0 else { return None };
        layer.milestones.clear();
        Some((consensus, layer))
    }
}

impl<P: OrderingProtocol> ServesClients for Ordered<P> {
    const REQUEST: fn(Request) -> Envelope<P> = |it| Envelope(Content::Request(it));
    const REPLY: fn(Reply) -> Envelope<P> = |it| Envelope(Content::Reply(it));
}

impl<P: OrderingProtocol> mempool::Host for Ordered<P> {
    const MESSAGE: fn(mempool::Message) -> Envelope<P> = |it| Envelope(Content::Mempool(it));
    const TIMER: fn(mempool::Timer) -> Timer<P::Timer> = |it| Timer(Owner::Mempool(it));
    const RECORD: fn(Batch) -> Record<P> = |it| Record(Owner::Mempool(it));
}

impl<P: OrderingProtocol> Protocol for Ordered<P> {
    const NAME: &'static str = P::NAME;
    const SUMMARY: &'static str = P::SUMMARY;
    const MUTANTS: &'static [Mutant] = P::MUTANTS;
    const MARKS: &'static [CoverageMark] = &[
        CoverageMark::VIEW_CHANGED,
        CoverageMark::LEADER_CHANGED,
        CoverageMark::RETRY_ANSWERED,
        BATCH_FETCHED,
    ];
    const RISING: &'static [RisingNumber] = P::RISING;
    const TRAITS: Traits = Traits {
        clients_on_network: true,
        rotates_leader: P::ROTATES_LEADER,
        event_cost: 2,
        most_nodes: P::MOST_NODES,
        term: "view",
        ..Traits::USUAL
    };
    const PAYLOADS: Option<fn(&Envelope<P>) -> usize> = Some(payloads);
    type Problem = Log;
    type Config = Both<Config, P::Settings>;
    type Message = Envelope<P>;
    type Timer = Timer<P::Timer>;
    type Record = Record<P>;
    type Monitor = Invariants;

    fn contract(config: &Self::Config, cluster: Cluster) -> Contract {
        let f = P::faults(cluster);
        let safety = Assumptions { byzantine: f, forgetful: f, ..Assumptions::CRASH_RECOVERY };
        // A leader needs some views in a row to commit, and a crashed replica can take each of a shorter turn.
        let is_hasty =
            P::PACING.is_some_and(|own| config.pacing(own).leader_views < own.leader_views);
        Contract {
            promise: Promise(Log::PROPERTIES.to_vec()),
            safety,
            liveness: Assumptions { faulty: if is_hasty { 0 } else { f }, ..safety },
        }
    }

    fn config_errors(config: &Self::Config, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(config);
        if config.mempool == Mempool::Shared && config.submit == Some(Submit::All) {
            errors.refuse("submit", "the clients of a shared mempool submit to one replica; remove submit, or set mempool = \"local\"");
        }
        if config.mempool == Mempool::Digests && config.submit == Some(Submit::One) {
            errors.refuse("submit", "digests need clients that submit to all replicas; remove submit, or set mempool = \"shared\"");
        }

        errors.0.extend(config.timeout_factor.and_then(Growth::error));
        if let Some(key) = config.key_of_pacemaker().filter(|_| P::PACING.is_none()) {
            errors.refuse(key, format!("{} does not use the pacemaker; remove {key}", P::NAME));
        }

        let least = (1..=Self::TRAITS.most_nodes).find(|n| P::faults(Cluster { n: *n }) > 0);
        if let Some(least) = least.filter(|least| cluster.n < *least) {
            let reason = format!(
                "nodes is {}, but at least {least} replicas are needed to tolerate a Byzantine one",
                cluster.n
            );
            errors.add("nodes", reason, true);
        }
        errors.0
    }

    fn describe(config: &Self::Config, cluster: Cluster) -> Description<Self> {
        let mut description = Description::default();

        description.signing = Some("a certificate is one signature");

        description.pacing = P::PACING.map(|own| config.pacing(own));
        description.quorum_size = Some(P::quorum(cluster));

        description
    }

    fn boot(disk: &[Stored<Record<P>>], inner: &mut protocol::Context<'_, Self>) -> Self {
        let submit = inner.config().receivers();
        if let Some(client) = Client::boot(submit, inner) {
            return Self(Role::Client(client));
        }

        let usual = Pacing::USUAL.with_timeout(inner.config().view_change_timeout);
        let pacing = P::PACING.map_or(usual, |own| inner.config().pacing(own));
        let mut layer = Box::new(Layer {
            transactions: Transactions::new(submit),
            mempool: SharedMempool::new(P::quorum(inner.cluster())),
            is_shared: inner.config().mempool == Mempool::Shared,
            pacemaker: Pacemaker::new(pacing, inner.cluster()),
            height: 0,
            is_booting: true,
            milestones: Vec::new(),
        });
        let mut records = Vec::new();
        for stored in disk {
            match stored {
                Stored::Intact(Record(Owner::Protocol(record))) => records.push(record.clone()),
                Stored::Intact(Record(Owner::Mempool(batch))) => layer.mempool.restore(batch),
                // It was never synced, or else the replica counts among the faulty ones.
                Stored::Damaged => {}
            }
        }

        let consensus = P::boot(&records, &mut Context { layer: &mut layer, inner });
        layer.is_booting = false;
        Self(Role::Replica { consensus, layer })
    }

    fn on_request(&mut self, op: OpId, command: Command, ctx: &mut protocol::Context<'_, Self>) {
        if let Role::Client(client) = &mut self.0 {
            client.on_request(op, command, ctx);
        }
    }

    fn on_message(
        &mut self,
        from: NodeId,
        message: Envelope<P>,
        inner: &mut protocol::Context<'_, Self>,
    ) {
        if let (Role::Client(client), Content::Reply(reply)) = (&mut self.0, &message.0) {
            return client.on_reply(from, *reply, P::faults(inner.cluster()), inner);
        }
        let Some((consensus, layer)) = self.begin_step() else { return };

        let has_more = match message.0 {
            Content::Request(request) => {
                let waits = layer.transactions.on_request(request, inner);
                if waits && layer.is_shared {
                    layer.mempool.on_request(&mut layer.transactions, inner);
                }
                waits && !layer.is_shared
            }
            _ if !inner.cluster().contains(from) => return,
            Content::Reply(_) => return,
            Content::FetchRequests(Digests(requests), message) => {
                return inner.send(from, Envelope(Content::Requests(requests, message)));
            }
            Content::Requests(requests, message) => {
                for request in requests.as_slice() {
                    layer.transactions.enter(*request);
                }
                return consensus.on_message(from, *message, &mut Context { layer, inner });
            }
            Content::Protocol(message) => {
                if inner.config().mempool == Mempool::Digests
                    && let Some(missing) = Digests::missing(&message, &layer.transactions)
                {
                    return inner
                        .send(from, Envelope(Content::FetchRequests(missing, Box::new(message))));
                }
                return consensus.on_message(from, message, &mut Context { layer, inner });
            }
            Content::Mempool(message) => layer.mempool.on_message(from, message, inner),
        };

        layer.mempool.execute(&mut layer.transactions, false, inner);
        if has_more {
            consensus.on_requests(&mut Context { layer, inner });
        }
    }

    fn on_timer(&mut self, timer: Self::Timer, inner: &mut protocol::Context<'_, Self>) {
        let Some((consensus, layer)) = self.begin_step() else { return };
        match timer.0 {
            Owner::Protocol(timer) => consensus.on_timer(timer, &mut Context { layer, inner }),
            Owner::Mempool(timer) => {
                layer.mempool.on_timer(timer, &mut layer.transactions, inner);
                layer.mempool.execute(&mut layer.transactions, false, inner);
            }
        }
    }

    fn on_refused(&mut self, peer: NodeId, inner: &mut protocol::Context<'_, Self>) {
        if let Some((consensus, layer)) = self.begin_step() {
            consensus.on_refused(peer, &mut Context { layer, inner });
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        if let Some(consensus) = self.consensus()
            && let Some(restarted) = check.restarted().consensus()
        {
            consensus.check_restart(restarted, check);
        }
    }

    fn check_step(&self, step: &mut StepCheck<'_, Self>) {
        let quorum = P::quorum(step.cluster());
        step.require_heard(|_| quorum);
        if let Some(consensus) = self.consensus() {
            consensus.check_step(step);
        }
    }

    fn rising(&self, readings: &mut Readings<'_>) {
        if let Some(consensus) = self.consensus() {
            consensus.rising(readings);
        }
    }

    fn monitor(_: &Self::Config, _: Cluster) -> Invariants {
        Invariants::default()
    }
}

impl<P: OrderingProtocol> Monitor<Ordered<P>> for Invariants {
    const INVARIANTS: &'static [&'static str] = Self::NAMES;

    fn observe(&mut self, node: NodeId, _: Incarnation, state: &Ordered<P>) -> Option<Violation> {
        match &state.0 {
            Role::Replica { layer, .. } => self.check(node, &layer.milestones),
            Role::Client(_) => None,
        }
    }
}
