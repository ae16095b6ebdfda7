//! The crate `quepaxa` as a replicated log, in which every replica proposes.

use std::collections::VecDeque;
use std::fmt;

use protocols::problem::log::{Command, Log};
use quepaxa::{Action, Input, Outbound, PersistId, Replica, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::NoInvariants;
use sim_core::foreign::Foreign;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::protocol::{Context, Contract, DiskMark, Protocol, Stored};
use sim_core::rng::Random as _;
use sim_core::time::Duration;

use crate::log::{self, Service};

/// The keys of `[protocol]`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-caveat" = "each replica takes requests, and batches them by itself"))]
pub struct Config {
    /// Time after which a message counts as lost.
    resend: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self { resend: Duration::from_millis(50) }
    }
}

pub struct Server {
    replica: Replica,
    /// Writes that are under way, with the messages that wait for them.
    waiting: VecDeque<(DiskMark, PersistId, Vec<Outbound>)>,
    service: Service,
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} committed", self.replica.commit_index())
    }
}

fn now(ctx: &Context<'_, Server>) -> Timestamp {
    Timestamp(ctx.elapsed().as_nanos())
}

fn send(Outbound { to, bytes }: Outbound, ctx: &mut Context<'_, Server>) {
    // The crate says what has to wait for the disk.
    ctx.wait_for(DiskMark::NONE);
    ctx.send(NodeId(to.0), Foreign(bytes.to_vec()));
}

impl Server {
    fn pump(&mut self, ctx: &mut Context<'_, Self>) {
        let mut actions = Vec::new();
        self.replica.poll_actions(&mut actions);
        for action in actions {
            match action {
                Action::Persist { id, records, then, replace } => {
                    ctx.persist(Foreign((records.into_iter().map(Vec::from).collect(), replace)));
                    self.waiting.push_back((ctx.written(), id, then));
                }
                Action::Send(message) => send(message, ctx),
                Action::Commit { entries, .. } => {
                    ctx.wait_for(DiskMark::NONE);
                    entries
                        .iter()
                        .filter_map(|it| log::decode(&it.payload))
                        .for_each(|it| self.service.apply(it, ctx));
                }
                Action::Committed { .. } => {}
                other => ctx.log(format!("{other:?}")),
            }
        }
        match self.replica.next_deadline() {
            Some(at) => {
                ctx.set_timer((), Duration::from_nanos(at.0.saturating_sub(now(ctx).0).max(1)))
            }
            None => ctx.cancel_timer(()),
        }
    }

    fn input(&mut self, input: Input, ctx: &mut Context<'_, Self>) {
        self.replica.handle(now(ctx), input).expect("the crate refuses an input");
        self.pump(ctx);
    }
}

impl Protocol for Server {
    const NAME: &'static str = "quepaxa";
    const SUMMARY: &'static str = "a replicated log by the crate quepaxa";
    type Problem = Log;
    type Config = Config;
    type Message = Foreign<Vec<u8>>;
    type Timer = ();
    /// Records, and whether they replace all before them.
    type Record = Foreign<(Vec<Vec<u8>>, bool)>;
    type Monitor = NoInvariants;

    fn contract(_: &Config, cluster: Cluster) -> Contract {
        log::contract(cluster)
    }

    fn boot(stored: &[Stored<Self::Record>], ctx: &mut Context<'_, Self>) -> Self {
        let mut records = Vec::new();
        for write in stored {
            if let Stored::Intact(Foreign((new, replace))) = write {
                records.retain(|_| !replace);
                records.extend(new.iter().cloned().map(Into::into));
            }
        }
        let id = |node: NodeId| quepaxa::NodeId(node.0);
        let seed = std::array::from_fn(|_| ctx.random().next_u64() as u8);
        let mut config = quepaxa::Config::new(
            [0; 16],
            id(ctx.me()),
            ctx.cluster().nodes().map(id).collect(),
            seed,
        );
        config.retransmit_interval = ctx.config().resend.as_nanos();
        let replica = Replica::new(config, records, now(ctx)).expect("the crate refuses to start");
        let mut server = Self { replica, waiting: VecDeque::new(), service: Service::default() };
        server.pump(ctx);
        server
    }

    fn on_request(&mut self, op: OpId, command: Command, ctx: &mut Context<'_, Self>) {
        if self.service.accepts(op, Some(ctx.me()), ctx) {
            if let Err(error) = self.replica.propose(now(ctx), log::encode(op, command).into()) {
                ctx.log(error.to_string());
            }
            self.pump(ctx);
        }
    }

    fn on_message(
        &mut self,
        _: NodeId,
        Foreign(bytes): Self::Message,
        ctx: &mut Context<'_, Self>,
    ) {
        self.input(Input::Message(bytes.into()), ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        self.replica.handle_timeout(now(ctx)).expect("the crate refuses a timeout");
        self.pump(ctx);
    }

    fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_, Self>) {
        while let Some((_, id, messages)) = self.waiting.pop_front_if(|it| it.0 <= mark) {
            messages.into_iter().for_each(|it| send(it, ctx));
            self.input(Input::Persisted(id), ctx);
        }
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
