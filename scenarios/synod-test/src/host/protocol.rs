//! The state machine that the kernel sees: each input lets the tasks of a node run until all of them wait.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::checker::NoInvariants;
use sim_core::coverage::{CoverageMark, MarkCondition};
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::problem::Promise;
use sim_core::protocol::{Assumptions, ConfigError, Context, Contract, DiskMark, Protocol, Stored};
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};
use sim_core::trace::{Step, StepKind};
use tokio::task::spawn_local;

use super::disk::{Change, Disk};
use super::invariant::NO_PANIC;
use super::machine::{Machine, Output, Packet};
use super::problem::{ENDED, Note, Op, Tested};
use super::runtime::{self, Input, Runtime};
use super::system::System;
use super::{logs, span, tcp};

/// Where the search aims its crashes.
const DISK: CoverageMark = CoverageMark {
    name: "disk",
    summary: "a node has written or synced",
    sign: MarkCondition::Named,
};

// These are not `Send`. A thread has one run at a time, and a run one life of each node.
thread_local!(static RUNTIMES: RefCell<BTreeMap<NodeId, Box<dyn Runtime>>> = const { RefCell::new(BTreeMap::new()) });

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-hosted" = true))]
pub(crate) struct Config {
    /// Resolution of timers with neither interception nor `tokio_unstable`.
    tick: Duration,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Timer {
    Wake,
    /// The run stops waiting for a client that hangs. Its operations go on.
    GiveUp,
}

#[derive(Debug)]
pub(crate) struct Hosted {
    machine: Machine,
    /// The monotonic clock at the last step, and when the next is due.
    now: Time,
    due: Option<Time>,
    /// The operations that keep the run from ending.
    open: BTreeSet<OpId>,
}

impl Hosted {
    fn step(&mut self, ctx: &mut Context<'_, Self>, input: Input<'_>) {
        let passed = real(ctx.elapsed().since(self.now));
        self.now = ctx.elapsed();
        self.machine.lock().wall_clock = self.machine.system().dated(ctx.wall_clock());

        let sleep = RUNTIMES.with_borrow_mut(|all| {
            let runtime = all.get_mut(&ctx.me()).expect("it has booted");
            let step = || self.machine.enter(|| runtime.step(passed, input));
            let sleep = self.machine.system().watchdog.watch(self.machine.label(), step);

            // A node runs only in its own steps, and only a message can give it one.
            for (other, _) in all.iter().filter(|(_, runtime)| runtime.is_woken()) {
                self.machine.system().seen().sharing.get_or_insert([ctx.me(), *other]);
                self.machine.lock().outputs.push(Output::Send(*other, Packet::Wake));
            }
            sleep
        });

        let resend = self.flush(ctx);
        if let Some(text) = self.machine.take_failure() {
            ctx.indicate(Note::Failure(format!("{} {text}", self.machine.label())));
        }
        let next = sleep
            .and_then(|sleep| self.now.checked_add(span(sleep)))
            .into_iter()
            .chain(resend)
            .min();
        if let Some(next) = next.filter(|next| self.due.is_none_or(|due| *next < due)) {
            self.due = Some(next);
            // A clock that drifts may round a shorter span to nothing.
            ctx.set_timer(Timer::Wake, next.since(self.now).max(Duration::from_micros(1)));
        }
    }

    /// Hands the effects of the tasks to the kernel. Returns when TCP sends something again.
    fn flush(&mut self, ctx: &mut Context<'_, Self>) -> Option<Time> {
        // The kernel's barrier would make up for a missing sync.
        ctx.wait_for(DiskMark::PAST_DISK);
        let mut state = self.machine.lock();
        let changes = state.disk.take_changes();
        if changes.iter().any(|it| !matches!(it, Change::Boot)) {
            ctx.announce(DISK.reached());
        }
        for change in changes {
            ctx.persist(change);
        }
        for output in state.outputs.drain(..) {
            match output {
                Output::Send(to, packet) => ctx.send(to, packet),
                Output::Note(note) => ctx.indicate(note),
                Output::Log(line) => ctx.log(line),
                Output::Ended(op) if self.open.remove(&op) => {
                    ctx.answer(op, Note::Ended);
                    wait_for_client(ctx);
                }
                Output::Ended(_) => {}
            }
        }
        state.tcp.flush(self.now, |to, segment| ctx.send(to, Packet::Segment(segment)))
    }
}

const fn real(span: Duration) -> std::time::Duration {
    std::time::Duration::from_nanos(span.as_nanos())
}

/// An error with its causes. That of an HTTP client says little without them.
fn with_causes(error: &dyn Error) -> String {
    let mut text = error.to_string();
    for cause in
        std::iter::successors(error.source(), |cause| (*cause).source()).map(ToString::to_string)
    {
        if !text.contains(&cause) {
            text += &format!(": {cause}");
        }
    }
    text
}

fn wait_for_client(ctx: &mut Context<'_, Hosted>) {
    ctx.set_timer(Timer::GiveUp, System::current().timescale() * 3);
}

impl Drop for Hosted {
    fn drop(&mut self) {
        let id = self.machine.lock().id;
        let runtime = RUNTIMES.with_borrow_mut(|all| all.remove(&id));
        // After a real crash no destructor runs, so nobody looks at their failures.
        let label = format!(
            "After a crash or a run, a node's tasks are dropped. A thread must end when their channels close, but {}",
            self.machine.label()
        );
        self.machine.system().watchdog.watch(&label, || self.machine.enter(|| drop(runtime)));
    }
}

impl Protocol for Hosted {
    const NAME: &'static str = "closures";
    const SUMMARY: &'static str = "the async code of a test";
    const MARKS: &'static [CoverageMark] = &[DISK];
    const CLIENTS_ON_NETWORK: bool = true;
    const HAS_COMMIT_MARKERS: bool = true;
    const EVENT_COST: u32 = 20;
    type Problem = Tested;
    type Config = Config;
    type Message = Packet;
    type Timer = Timer;
    type Record = Change;
    type Monitor = NoInvariants;

    /// The faults of the test are its fault model, so none of them excuses a violation.
    fn contract(_: &Config, _: Cluster) -> Contract {
        let names =
            System::current().invariants.iter().map(|it| it.name).chain([NO_PANIC]).collect();
        let any = Assumptions { byzantine: 0, ..Assumptions::NONE };
        Contract { promise: Promise(names), safety: any, liveness: any }
    }

    fn config_errors(_: &Config, cluster: Cluster) -> Vec<ConfigError> {
        let nodes = System::current().nodes.len();
        let reason = format!("the test has {nodes} nodes; `Test::nodes` sets their number");
        Vec::from_iter((cluster.n as usize != nodes).then(|| ConfigError {
            path: "nodes".to_owned(),
            reason,
            runnable: false,
        }))
    }

    fn boot(log: &[Stored<Change>], ctx: &mut Context<'_, Self>) -> Self {
        let (system, id, life) = (System::current(), ctx.me(), ctx.random().next_u64());
        let (disk, losses) =
            Disk::recover(log, ctx.written(), Digest::of(&(ctx.extras().seed(), id)));
        losses.into_iter().for_each(|loss| ctx.log(loss));

        let machine = Machine::new(id, life, disk);
        let runtime =
            runtime::boot(&machine, life, real(ctx.config().tick.max(Duration::from_millis(1))));
        RUNTIMES.with_borrow_mut(|all| all.insert(id, runtime));
        let mut node =
            Self { machine: machine.clone(), now: ctx.elapsed(), due: None, open: BTreeSet::new() };

        if id.index() < system.nodes.len() {
            let start = move |_: &mut _| {
                spawn_local(async move {
                    if let Err(error) = system.nodes[id.index()](id.index()).await {
                        machine.fail(format!("returned an error: {}", with_causes(&*error)));
                    }
                });
            };
            node.step(ctx, Input::Job(Box::new(start)));
        }
        node
    }

    fn on_request(&mut self, op: OpId, seed: u32, ctx: &mut Context<'_, Self>) {
        let (system, machine) = (System::current(), self.machine.clone());
        if op.client.0 as usize >= system.clients.len() {
            return ctx.answer(op, Note::Ended);
        }
        if self.open.is_empty() {
            wait_for_client(ctx);
        }
        self.open.insert(op);
        let start = move |client: &mut Option<_>| {
            let client = client.get_or_insert_with(&system.clients[op.client.0 as usize]);
            let task = client(Op::new(op, system.clients.len(), seed));
            spawn_local(async move {
                match task.await.map_err(|error| with_causes(&*error)) {
                    Ok(()) => system.seen().has_success = true,
                    Err(error) => {
                        logs::tell(|| format!("ends its operation with an error: {error}"));
                        system.seen().first_error.get_or_insert(error);
                    }
                }
                machine.lock().outputs.push(Output::Ended(op));
            });
        };
        self.step(ctx, Input::Job(Box::new(start)));
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Context<'_, Self>) {
        let machine = self.machine.clone();
        self.step(ctx, Input::Event(&mut || machine.receive(from, packet.clone())));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        match timer {
            Timer::Wake => {
                self.due = None;
                self.step(ctx, Input::Event(&mut || {}));
            }
            Timer::GiveUp => std::mem::take(&mut self.open)
                .into_iter()
                .for_each(|op| ctx.answer(op, Note::Ended)),
        }
    }

    fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_, Self>) {
        let mut waiting = self.machine.lock().disk.set_durable(mark);
        if !waiting.is_empty() {
            ctx.announce(DISK.reached());
            self.step(ctx, Input::Event(&mut || super::machine::wake(&mut waiting)));
        }
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}

/// Whether a step is about the code under test, and not about its host.
pub(crate) fn is_shown(step: &Step) -> bool {
    match step.kind {
        StepKind::Timer | StepKind::Durable | StepKind::Request => false,
        StepKind::Landmark => step.what.starts_with("log: "),
        StepKind::Indicate => !step.what.ends_with(ENDED),
        _ => !step.what.starts_with(tcp::CONTROL),
    }
}
