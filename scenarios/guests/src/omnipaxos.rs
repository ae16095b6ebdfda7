//! The crate `omnipaxos` as a replicated log. Its storage is synchronous, so what it sends waits for its writes.

mod storage;

use std::fmt;

use omnipaxos::messages::Message;
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use protocols::problem::log::{Command, Log};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::NoInvariants;
use sim_core::foreign::Foreign;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::protocol::{Context, Contract, Description, Protocol, Stored};
use sim_core::rising::{Readings, RisingNumber, Scope};
use sim_core::time::{Duration, DurationRange};

use self::storage::{Batch, Disk, Operation};
use crate::log::{self, Service, TICK, node, number, ticks};

/// The keys of `[protocol]`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-caveat" = "its adapter syncs each write before it goes on, so a request waits for three syncs in a row; time passes in ticks of 5 ms"))]
pub struct Config {
    /// Time until a silent leader is replaced. A round of heartbeats lasts the lower end, and it takes one or two.
    election_timeout: DurationRange,
    /// Time after which a message counts as lost.
    resend: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            election_timeout: DurationRange::from_millis(150, 300),
            resend: Duration::from_millis(200),
        }
    }
}

const PROMISED: RisingNumber =
    RisingNumber { name: "promise_rises", summary: "the promised ballot", scope: Scope::Life };
const DECIDED: RisingNumber =
    RisingNumber { name: "decided_rises", summary: "the decided index", scope: Scope::Life };

pub struct Server {
    omni: OmniPaxos<Operation, Disk>,
    disk: Disk,
    /// Decided entries that were applied.
    applied: usize,
    service: Service,
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}, {} decided", self.omni.get_promise(), self.omni.get_decided_idx())
    }
}

impl Server {
    fn pump(&mut self, ctx: &mut Context<'_, Self>) {
        for batch in self.disk.contents().new.drain(..) {
            ctx.persist(batch);
        }
        let mut messages = Vec::new();
        self.omni.take_outgoing_messages(&mut messages);
        for message in messages {
            ctx.send(node(message.get_receiver()), Foreign(message));
        }
        let leads = self.omni.get_current_leader() == Some((number(ctx.me()), true));
        self.service.role(leads, self.omni.get_promise().n.into(), ctx);
        for entry in self.omni.read_decided_suffix(self.applied).unwrap_or_default() {
            self.applied += 1;
            if let LogEntry::Decided(Operation(op, command)) = entry {
                self.service.apply((op, command), ctx);
            }
        }
    }
}

impl Protocol for Server {
    const NAME: &'static str = "omnipaxos";
    const SUMMARY: &'static str = "a replicated log by the crate omnipaxos";
    const RISING: &'static [RisingNumber] = &[PROMISED, DECIDED];
    type Problem = Log;
    type Config = Config;
    type Message = Foreign<Message<Operation>>;
    type Timer = ();
    type Record = Batch;
    type Monitor = NoInvariants;

    fn contract(_: &Config, cluster: Cluster) -> Contract {
        log::contract(cluster)
    }

    fn describe(_: &Config, _: Cluster) -> Description<Self> {
        let mut description = Description::default();
        description.premises.in_order = true;
        description
    }

    fn boot(stored: &[Stored<Batch>], ctx: &mut Context<'_, Self>) -> Self {
        let disk = Disk::default();
        for batch in stored {
            if let Stored::Intact(Foreign(writes)) = batch {
                writes.iter().for_each(|write| disk.contents().apply(write));
            }
        }
        let nodes = ctx.cluster().nodes().map(number).collect();
        let config = OmniPaxosConfig {
            cluster_config: ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None },
            server_config: ServerConfig {
                pid: number(ctx.me()),
                election_tick_timeout: ticks(ctx.config().election_timeout.min),
                resend_message_tick_timeout: ticks(ctx.config().resend),
                ..ServerConfig::default()
            },
        };
        let omni = config.build(disk.clone()).expect("the crate refuses the settings");
        let mut server = Self { omni, disk, applied: 0, service: Service::default() };
        ctx.repeat_timer((), TICK);
        server.pump(ctx);
        server
    }

    fn on_request(&mut self, op: OpId, command: Command, ctx: &mut Context<'_, Self>) {
        if self.service.accepts(op, self.omni.get_current_leader().map(|it| node(it.0)), ctx) {
            self.omni.append(Operation(op, command)).expect("only a reconfiguration ends the log");
            self.pump(ctx);
        }
    }

    fn on_message(
        &mut self,
        _: NodeId,
        Foreign(message): Self::Message,
        ctx: &mut Context<'_, Self>,
    ) {
        self.omni.handle_incoming(message);
        self.pump(ctx);
    }

    fn on_reconnect(&mut self, peer: NodeId, ctx: &mut Context<'_, Self>) {
        self.omni.reconnected(number(peer));
        self.pump(ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        self.omni.tick();
        self.pump(ctx);
    }

    fn rising(&self, readings: &mut Readings<'_>) {
        readings.read(&PROMISED, 0, u64::from(self.omni.get_promise().n));
        readings.read(&DECIDED, 0, self.omni.get_decided_idx() as u64);
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
