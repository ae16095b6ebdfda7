//! EPaxos (Egalitarian Paxos): a key–value store without a leader.
//!
//! After Moraru, Andersen and Kaminsky, "There Is More Consensus in Egalitarian Parliaments" (SOSP 2013).
//! Any replica orders the commands of its clients. Replicas agree for each command on those that it
//! interferes with and that come before it, and do not order the others.
//!
//! The recovery of the paper is not safe. Here
//!
//! - a replica keeps the ballot that it promised apart from the one in which it accepted (Sutra, "On the
//!   correctness of Egalitarian Paxos", 2020);
//! - a recovery validates what may have been committed on the fast path, instead of having it pre-accepted
//!   again, and may void an instance, whose command is proposed anew (Ryabinin, Gotsman and Sutra, "Making
//!   Democracy Work: Fixing and Simplifying Egalitarian Paxos", OPODIS 2025).
//!
//! Beyond these papers
//!
//! - replicas restart from their disks, so a coordinator writes what it commits before it tells anybody;
//! - a client is answered when its command was executed, so real time is kept without a rule for sequence
//!   numbers, which only order commands that depend on each other;
//! - dependencies are one number for each row, which stands for all interfering commands up to there;
//! - an operation that is asked for at several replicas may take several instances, and is done once.
//!
//! A replica may collect commands and propose them together (`batch`), and may ask only the nearest replicas
//! that it needs (`thrifty`).

use sim_core::audit::{RestartCheck, StepCheck};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::map::{DenseMap, SortedMap};
use sim_core::protocol::Description;
use sim_core::protocol::{
    self, Assumptions, ConfigError, Contract, Mutant, Protocol, Request, Stored, Traits,
};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rising::{Readings, RisingNumber, Scope};
use sim_core::time::Time;

use super::batching::{Batching, Due};
use super::machine::{Machine as _, Store};
use super::raft::sessions::{Sessions, Status};
use crate::problem::kv::{Kv, LINEARIZABILITY};

pub mod commands;
pub mod message;
pub mod marks;
mod config;
mod quorums;
mod conflicts;
mod convoys;
mod distances;
mod recovery;
pub mod instances;
mod packing;
mod execution;
pub mod monitor;
mod agreement;
mod prepare;
mod audits;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use config::Config;
pub use recovery::Recovery;

use commands::Operation;
use conflicts::Conflicts;
use distances::Distances;
use instances::{Instances, Task};
use message::{Instance, Message, Record};
use monitor::{EXECUTION_ORDER, INSTANCE_AGREEMENT, INTERFERENCE, Invariants, Milestone};

type Context<'a> = protocol::Context<'a, Epaxos>;

/// The timer of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Repeats what was not answered, and recovers what is not committed.
    Tick,
    /// Proposes the commands that were collected.
    Batch,
}

/// One replica.
#[derive(Clone, Debug, Hash)]
pub struct Epaxos {
    instances: Instances,
    conflicts: Conflicts,
    distances: Distances,
    /// Recoveries that wait for others, with the number of replicas that agreed to what the coordinator of
    /// the instance had proposed.
    waiting: SortedMap<Instance, u32>,
    sessions: Sessions,
    /// Commands of its clients that it has not proposed yet.
    batch: Batching<Operation>,
    store: Store,
    /// How many operations were done.
    applied: u64,
    intake: super::catch_up::Intake,
    /// When payloads last came from each coordinator, for its own instances.
    heard: SortedMap<NodeId, Time>,
    /// How many writes were executed, by key.
    writes: DenseMap<u32, u64>,
    milestones: Vec<Milestone>,
}

const APPLIED: RisingNumber = RisingNumber {
    name: "applied_rises",
    summary: "the number of executed operations",
    scope: Scope::Life,
};
const DECIDED: RisingNumber = RisingNumber {
    name: "decided_rises",
    summary: "the number of instances with an outcome",
    scope: Scope::Life,
};

/// What a wrong outcome of an instance breaks, depending on who sees it first.
const DIVERGED: &[&str] = &[INSTANCE_AGREEMENT, INTERFERENCE, EXECUTION_ORDER, LINEARIZABILITY];

/// How many ticks lie at most between two repetitions of a message.
const MOST_TICKS: u32 = 8;

/// How often the wait before a recovery doubles at most.
const MOST_DOUBLINGS: u32 = 5;

impl Epaxos {
    /// What the replica knows of each instance.
    pub const fn instances(&self) -> &Instances {
        &self.instances
    }

    /// How many operations it executed.
    pub const fn applied(&self) -> u64 {
        self.applied
    }

    /// Changes what it knows of an instance, and writes it down.
    fn write(&mut self, record: Record, ctx: &mut Context<'_>) {
        self.take_up(&record);
        ctx.persist(record);
    }

    fn take_up(&mut self, record: &Record) {
        self.instances.take_up(record);
        if let (instance, Some((commands, sequence))) = record.subject() {
            self.conflicts.note(instance, commands, sequence);
            commands.operations().iter().for_each(|it| self.sessions.enter(it.op));
        }
    }

    /// Takes a command of a client, and proposes it when the batch is full or its time is over.
    fn collect(&mut self, operation: Operation, ctx: &mut Context<'_>) {
        self.sessions.enter(operation.op);
        match self.batch.add(
            operation,
            ctx.operations(ctx.config().batch),
            ctx.config().batch_delay,
        ) {
            Due::Now => self.propose_collected(ctx),
            Due::After(delay) => ctx.set_timer(Timer::Batch, delay),
            Due::Set => {}
        }
    }

    fn propose_collected(&mut self, ctx: &mut Context<'_>) {
        // Another replica may have been asked too, and its command may be done.
        let is_open =
            |it: &Operation| !matches!(self.sessions.status(it.op), Status::Applied { .. });
        let batch: Vec<Operation> = self.batch.take().into_iter().filter(is_open).collect();
        if !batch.is_empty() {
            self.propose(&batch, ctx);
        }
    }

    /// Executes the commands among these whose dependencies are committed.
    fn execute(&mut self, mut woken: Vec<Instance>, ctx: &mut Context<'_>) {
        if !ctx.mutant("EP4") {
            woken = convoys::thin_out(&mut self.instances, woken);
        }

        let mut among = &woken[..];
        // Most commands follow no other that is still to be executed, and need no search.
        loop {
            let [first, rest @ ..] = among else { return };
            match execution::edges(&self.instances, *first, ctx.mutant("EP4"))
                .map(|mut it| it.next())
            {
                Ok(None) => self.execute_one(*first, ctx),
                Err(missing) => self.instances.block(*first, missing),
                Ok(Some(_)) => break,
            }
            among = rest;
        }
        let among = among.iter().copied();
        let order = execution::order(&self.instances, among, ctx.mutant("EP4"));
        for (instance, missing) in order.blocked {
            self.instances.block(instance, missing);
        }
        for component in order.components {
            if component.len() > 1 {
                ctx.announce(marks::CYCLE_EXECUTED.reached());
            }
            component.into_iter().for_each(|instance| self.execute_one(instance, ctx));
        }
    }

    fn execute_one(&mut self, instance: Instance, ctx: &mut Context<'_>) {
        self.instances.execute(instance);
        let outcome = self.instances.get(instance).and_then(|entry| entry.outcome());
        let Some(commands) = outcome.map(|proposal| proposal.commands.clone()) else { return };
        for operation in commands.operations() {
            self.apply(instance, *operation, ctx);
        }
    }

    fn apply(&mut self, instance: Instance, operation: Operation, ctx: &mut Context<'_>) {
        let (key, is_write) = (operation.key(), operation.is_write());
        let Operation { op, command } = operation;
        let writes = self.writes.get_or_insert_with(key, || 0);
        self.milestones.push(Milestone::Executed { instance, op, key, rank: *writes, is_write });
        *writes += u64::from(is_write);
        let status = self.sessions.status(op);
        if matches!(status, Status::Applied { .. }) && !ctx.mutant("EP6") {
            return;
        }
        self.applied += 1;
        let position = self.applied;
        self.sessions.apply(op, position);
        self.store.apply(op, command);
        ctx.announce(ProtocolEvent::Committed { index: position });
        if status == (Status::Logged { awaited: true }) {
            ctx.answer(op, Store::answered(position, self.store.response(position)));
        }
    }

    /// For how many ticks the replica waits before it recovers an instance: they take turns, beginning
    /// with the one after the coordinator, and each waits longer with every attempt.
    fn patience(&self, instance: Instance, attempts: u32, ctx: &Context<'_>) -> u32 {
        let n = ctx.cluster().n;
        let turn = (ctx.me().0 + n - instance.replica.0 - 1) % n + 1;

        // A coordinator whose payloads still arrive is only slow. A recovery would void its commands, and they would join
        // the end of the same queue again.
        let heard = self.heard.get(&instance.replica);
        let is_slow =
            heard.is_some_and(|at| ctx.elapsed().since(*at) < ctx.config().recovery_timeout);
        let doublings = if is_slow { MOST_DOUBLINGS } else { attempts.min(MOST_DOUBLINGS) };
        ctx.config().recovery_ticks().saturating_mul(turn << doublings)
    }

    /// Another tick passed without an outcome. A coordinator that is heard is left alone for some time,
    /// but it may reach too few others.
    fn tick(&mut self, instance: Instance, ctx: &mut Context<'_>) {
        let entry = self.instances.entry(instance);
        (entry.ticks, entry.age) = (entry.ticks + 1, entry.age + 1);
        let (ticks, age, attempts) = (entry.ticks, entry.age, entry.attempts);
        let coordinates = matches!(entry.task, Some(Task::PreAccept { .. } | Task::Accept { .. }));
        let patience = self.patience(instance, attempts, ctx);
        if !coordinates && (ticks >= patience || age / 4 >= patience) {
            return self.recover(instance, ctx);
        }
        // The first tick may come at once.
        if ticks >= 2 && (ticks.is_power_of_two() || ticks.is_multiple_of(MOST_TICKS)) {
            self.repeat(instance, ctx);
        }
    }

    /// Repeats what was not answered.
    fn repeat(&mut self, instance: Instance, ctx: &mut Context<'_>) {
        let entry = self.instances.entry(instance);
        let (ballot, others) = (entry.ballot, ctx.cluster().others(ctx.me()));
        match (&entry.task, &entry.proposal) {
            (Some(Task::PreAccept { replies, .. }), _) => {
                for to in others.filter(|replica| !replies.contains(*replica)) {
                    if let Some(proposal) = entry.initial.clone() {
                        send_again(to, Message::PreAccept { instance, proposal }, ctx);
                    }
                }
                self.distances.repeated(instance);
                self.count_pre_accepted(instance, true, ctx);
            }
            (Some(Task::Accept { acceptors }), Some(proposal)) => {
                for to in others.filter(|replica| !acceptors.contains(*replica)) {
                    let proposal = proposal.clone();
                    send_again(to, Message::Accept { instance, ballot, proposal }, ctx);
                }
            }
            (Some(Task::Recover(recovery)), _) => {
                Self::repeat_recovery(instance, ballot, recovery, ctx);
            }
            _ if instance.replica != ctx.me() => {
                ctx.send(instance.replica, Message::Fetch { instance });
            }
            _ => {}
        }
    }
}

/// Repeats a message with payloads, unless its first copy may still be waiting here.
fn send_again(to: NodeId, message: Message, ctx: &mut Context<'_>) {
    if !ctx.is_congested(to, ctx.config().retransmission) {
        ctx.send(to, message);
    }
}

impl Protocol for Epaxos {
    const NAME: &'static str = "epaxos";
    const SUMMARY: &'static str = "EPaxos*: a key–value store without a leader (Moraru and others 2013; Ryabinin and others 2025)";
    const TRAITS: Traits = Traits { event_cost: 2, most_nodes: 1_000, ..Traits::USUAL };
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "EP1",
            summary: "a promise raises the ballot in which a replica says that it accepted",
            breaks: DIVERGED,
        },
        Mutant {
            id: "EP2",
            summary: "a recovery takes for committed what may have been committed on the fast path",
            breaks: DIVERGED,
        },
        Mutant {
            id: "EP3",
            summary: "a coordinator takes the fast path although replicas knew other dependencies",
            breaks: DIVERGED,
        },
        Mutant {
            id: "EP4",
            summary: "a replica executes a command before all its dependencies are committed",
            breaks: &[EXECUTION_ORDER, LINEARIZABILITY],
        },
        Mutant {
            id: "EP5",
            summary: "a restarted replica has lost the ballots that it promised",
            breaks: DIVERGED,
        },
        Mutant {
            id: "EP6",
            summary: "an operation that was asked for at two replicas is done twice",
            breaks: &[LINEARIZABILITY],
        },
        // After <https://github.com/efficient/epaxos/issues/23>.
        Mutant {
            id: "EP7",
            summary: "a recovery rules out the fast path at a conflict whose outcome is still open (epaxos#23)",
            breaks: DIVERGED,
        },
        // After <https://github.com/efficient/epaxos/issues/29>.
        Mutant {
            id: "EP8",
            summary: "a recovery takes its replica's own answer for what the coordinator proposed (after epaxos#29)",
            breaks: DIVERGED,
        },
    ];
    const MARKS: &'static [CoverageMark] = marks::MARKS;
    const RISING: &'static [RisingNumber] = &[APPLIED, DECIDED];
    const PAYLOADS: Option<fn(&Message) -> usize> = Some(Message::payloads);
    type Problem = Kv;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Invariants;

    fn contract(_: &Config, cluster: Cluster) -> Contract {
        let safety = Assumptions::CRASH_RECOVERY;
        let liveness = Assumptions { faulty: cluster.minority(), ..safety };
        Contract { promise: Store::promise(false), safety, liveness }
    }

    fn config_errors(config: &Config, _: Cluster) -> Vec<ConfigError> {
        config.config_errors()
    }

    fn describe(_: &Config, cluster: Cluster) -> Description<Self> {
        let mut description = Description::<Self>::default();
        description.quorum_size = Some(cluster.majority());
        description
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let replicas = ctx.cluster().n;
        let mut replica = Self {
            instances: Instances::new(replicas),
            conflicts: Conflicts::new(replicas),
            distances: Distances::default(),
            waiting: SortedMap::new(),
            sessions: Sessions::default(),
            batch: Batching::default(),
            store: Store::default(),
            applied: 0,
            intake: Default::default(),
            heard: SortedMap::new(),
            writes: DenseMap::new(),
            milestones: Vec::new(),
        };
        let mut committed = Vec::new();
        for stored in disk {
            match stored {
                Stored::Intact(Record::Promised { .. }) if ctx.mutant("EP5") => {}
                Stored::Intact(record) => {
                    replica.take_up(record);
                    if let Record::Committed { instance, .. } = record {
                        replica.learn(*instance, ctx);
                        committed.push(*instance);
                    }
                }
                Stored::Damaged => {}
            }
        }
        // It goes on with its own instances, unless another replica recovers them.
        let own = replica.instances.open().iter().filter(|it| it.replica == ctx.me()).copied();
        for instance in own.collect::<Vec<_>>() {
            if replica.instances.entry(instance).ballot == 0 {
                replica.begin(instance, ctx);
            }
        }
        replica.execute(committed, ctx);
        ctx.repeat_timer(Timer::Tick, ctx.config().retransmission);
        replica
    }

    fn on_request(&mut self, op: OpId, request: Request<Self>, ctx: &mut Context<'_>) {
        self.milestones.clear();
        match self.sessions.status(op) {
            Status::Applied { position } => {
                ctx.announce(CoverageMark::RETRY_ANSWERED.reached());
                ctx.answer(op, Store::answered(position, self.store.response(position)));
            }
            Status::Logged { .. } => self.sessions.await_answer(op),
            Status::Unknown => {
                let open = self.instances.open().len();
                if self.intake.is_stuck(self.applied, open, ctx.config().recovery_timeout, ctx) {
                    return;
                }
                self.collect(Operation { op, command: request.command() }, ctx);
                self.sessions.await_answer(op);
            }
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        self.milestones.clear();
        if ctx.payload() > 0
            && let Message::PreAccept { instance, .. }
            | Message::Accept { instance, .. }
            | Message::Commit { instance, .. } = &message
            && instance.replica == from
            && from != ctx.me()
        {
            self.heard.insert(from, ctx.elapsed());
        }

        match message {
            Message::PreAccept { instance, proposal } => {
                self.on_pre_accept(from, instance, proposal, ctx);
            }
            Message::PreAccepted { instance, attributes } => {
                self.on_pre_accepted(from, instance, &attributes, ctx);
            }
            Message::Accept { instance, ballot, proposal } => {
                self.on_accept(from, instance, ballot, proposal, ctx);
            }
            Message::Accepted { instance, ballot } => self.on_accepted(from, instance, ballot, ctx),
            Message::Commit { instance, proposal } => self.on_commit(from, instance, proposal, ctx),
            Message::Fetch { instance } => self.on_fetch(from, instance, ctx),
            Message::Prepare { instance, ballot } => self.on_prepare(from, instance, ballot, ctx),
            Message::Promise { instance, ballot, evidence } => {
                self.on_promise(from, instance, ballot, evidence, ctx);
            }
            Message::Validate { instance, ballot, proposal } => {
                self.on_validate(from, instance, ballot, &proposal, ctx);
            }
            Message::Validated { instance, ballot, conflicts } => {
                self.on_validated(from, instance, ballot, &conflicts, ctx);
            }
            Message::Waiting { instance, support } => self.on_waiting(instance, support, ctx),
            Message::Reject { instance, ballot } => {
                let entry = self.instances.entry(instance);
                entry.rejected = entry.rejected.max(ballot);
                if entry.ballot < ballot && !entry.is_decided() {
                    (entry.task, entry.ticks) = (None, 0);
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        self.milestones.clear();
        if timer == Timer::Batch {
            return self.propose_collected(ctx);
        }
        // What it would repeat or recover may still be waiting here.
        if super::catch_up::is_backed_up(
            ctx.cluster().minority(),
            ctx.config().recovery_timeout,
            ctx,
        ) {
            return;
        }
        let open: Vec<Instance> = self.instances.open().iter().copied().collect();

        // A replica that is far behind fetches the commands that it has never seen in parts.
        let mut room = super::catch_up::part(ctx);
        for instance in open {
            let entry = self.instances.entry(instance);
            if entry.task.is_none() && entry.proposal.is_none() {
                let Some(left) = room.checked_sub(1) else { continue };
                room = left;
            }
            self.tick(instance, ctx);
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    #[inline]
    fn rising(&self, readings: &mut Readings<'_>) {
        readings.read(&APPLIED, 0, self.applied);
        readings.read(&DECIDED, 0, self.instances.decided());
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        self.compare_restart(&check.restarted(), check);
    }

    fn check_step(&self, step: &mut StepCheck<'_, Self>) {
        self.justify(step);
    }

    fn monitor(_: &Config, _: Cluster) -> Invariants {
        Invariants::default()
    }
}
