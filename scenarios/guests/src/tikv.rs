//! The crate `raft` of TiKV as a replicated log, with asynchronous writes as TiKV has them.

use std::collections::VecDeque;
use std::fmt;

use protocols::problem::log::{Command, Log};
use raft::eraftpb::{Entry, HardState, Message};
use raft::storage::MemStorage;
use raft::{RawNode, StateRole};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::NoInvariants;
use sim_core::digest::Digest;
use sim_core::foreign::Foreign;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::protocol::{Context, Contract, DiskMark, Protocol, Stored};
use sim_core::rising::{Readings, RisingNumber, Scope};
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange};

use crate::log::{self, Service, TICK, node, number, ticks};

/// The keys of `[protocol]`.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-caveat" = "time passes in ticks of 5 ms"))]
pub struct Config {
    /// Time without a leader before an election.
    election_timeout: DurationRange,
    /// Time between two heartbeats.
    heartbeat: Duration,
    /// Whether a server asks before it raises its term.
    pre_vote: bool,
    /// Whether a leader steps down that hears no majority.
    check_quorum: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            election_timeout: DurationRange::from_millis(150, 300),
            heartbeat: Duration::from_millis(50),
            pre_vote: false,
            check_quorum: false,
        }
    }
}

/// About 64 entries, as many as an append of Synod's Raft has at the most.
const APPEND_BYTES: u64 = 2_048;

const TERM: RisingNumber =
    RisingNumber { name: "term_rises", summary: "the term", scope: Scope::Life };
const COMMIT: RisingNumber =
    RisingNumber { name: "commit_rises", summary: "the commit index", scope: Scope::Life };

type Batch = Foreign<(Vec<Entry>, HardState)>;

fn write(store: &MemStorage, Foreign((entries, state)): &Batch) {
    store.wl().append(entries).expect("entries follow each other");
    store.wl().set_hardstate(state.clone());
}

pub struct Server {
    raw: RawNode<MemStorage>,
    seed: u64,
    /// Each `Ready` that waits for the disk: its number, and the messages that wait with it.
    waiting: VecDeque<(DiskMark, u64, Vec<Message>)>,
    durable: DiskMark,
    service: Service,
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?} in term {}", self.raw.raft.state, self.raw.raft.term)
    }
}

impl Server {
    fn pump(&mut self, ctx: &mut Context<'_, Self>) {
        loop {
            let (messages, committed) = if self.raw.has_ready() {
                let mut ready = self.raw.ready();
                let batch = Foreign((ready.take_entries(), self.raw.raft.hard_state()));
                write(self.raw.store(), &batch);
                if ready.must_sync() {
                    ctx.persist(batch);
                }
                self.waiting.push_back((
                    ctx.written(),
                    ready.number(),
                    ready.take_persisted_messages(),
                ));
                let due = (ready.take_messages(), ready.take_committed_entries());
                self.raw.advance_append_async(ready);
                self.raw.advance_apply();
                due
            } else if let Some((_, number, messages)) =
                self.waiting.pop_front_if(|it| it.0 <= self.durable)
            {
                self.raw.on_persist_ready(number);
                (messages, Vec::new())
            } else {
                break;
            };
            // The crate says what has to wait for the disk.
            ctx.wait_for(DiskMark::NONE);
            messages.into_iter().for_each(|it| ctx.send(node(it.to), Foreign(it)));
            committed
                .iter()
                .filter_map(|it| log::decode(&it.data))
                .for_each(|it| self.service.apply(it, ctx));
        }
        self.service.role(self.raw.raft.state == StateRole::Leader, self.raw.raft.term, ctx);
    }
}

impl Protocol for Server {
    const NAME: &'static str = "tikv-raft";
    const SUMMARY: &'static str = "a replicated log by the crate raft of TiKV";
    const RISING: &'static [RisingNumber] = &[TERM, COMMIT];
    type Problem = Log;
    type Config = Config;
    type Message = Foreign<Message>;
    type Timer = ();
    type Record = Batch;
    type Monitor = NoInvariants;

    fn contract(_: &Config, cluster: Cluster) -> Contract {
        log::contract(cluster)
    }

    fn boot(stored: &[Stored<Batch>], ctx: &mut Context<'_, Self>) -> Self {
        let store = MemStorage::new_with_conf_state((ctx.cluster().nodes().map(number), []));
        for batch in stored {
            if let Stored::Intact(batch) = batch {
                write(&store, batch);
            }
        }
        let Config { election_timeout, heartbeat, pre_vote, check_quorum } = *ctx.config();
        let config = raft::Config {
            id: number(ctx.me()),
            election_tick: ticks(election_timeout.min) as usize,
            max_election_tick: ticks(election_timeout.max) as usize + 1,
            heartbeat_tick: ticks(heartbeat) as usize,
            max_size_per_msg: APPEND_BYTES,
            pre_vote,
            check_quorum,
            ..raft::Config::default()
        };
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raw = RawNode::new(&config, store, &logger).expect("the crate refuses the settings");
        let (seed, durable) = (ctx.random().next_u64(), ctx.written());
        ctx.repeat_timer((), TICK);
        Self { raw, seed, waiting: VecDeque::new(), durable, service: Service::default() }
    }

    fn on_request(&mut self, op: OpId, command: Command, ctx: &mut Context<'_, Self>) {
        let leader = Some(self.raw.raft.leader_id).filter(|it| *it > 0).map(node);
        if self.service.accepts(op, leader, ctx)
            && self.raw.propose(Vec::new(), log::encode(op, command)).is_ok()
        {
            self.pump(ctx);
        }
    }

    fn on_message(
        &mut self,
        _: NodeId,
        Foreign(message): Self::Message,
        ctx: &mut Context<'_, Self>,
    ) {
        if let Err(error) = self.raw.step(message) {
            ctx.log(error.to_string());
        }
        self.pump(ctx);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        // The crate draws its timeout from the thread's generator, so a function of the seed replaces it.
        let (raft, DurationRange { min, max }) =
            (&mut self.raw.raft, ctx.config().election_timeout);
        let draw =
            Digest::of(&(self.seed, raft.term, raft.state as u8)) % (ticks(max) - ticks(min) + 1);
        raft.set_randomized_election_timeout((ticks(min) + draw) as usize);
        self.raw.tick();
        self.pump(ctx);
    }

    fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_, Self>) {
        self.durable = mark;
        self.pump(ctx);
    }

    fn rising(&self, readings: &mut Readings<'_>) {
        readings.read(&TERM, 0, self.raw.raft.term);
        readings.read(&COMMIT, 0, self.raw.raft.raft_log.committed);
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
