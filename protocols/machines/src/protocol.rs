//! The state machine that the kernel sees: each input lets the tasks of a node run until all of them wait.

mod life;
mod faults;
mod client;
mod lines;
mod signs;
mod job;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::error::Error;

use sim_core::checker::NoInvariants;
use sim_core::coverage::{CoverageMark, MarkCondition};
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::machine::MachineEvent;
use sim_core::machine::{Act, DiskLoss};
use sim_core::problem::Promise;
use sim_core::protocol::{
    Assumptions, ConfigError, Context, Contract, Description, DiskMark, Protocol, Stored, Traits,
};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

pub(crate) use self::faults::GRACE;
use crate::cluster::driver::Driver;
use crate::config::Config;
use crate::disk::{Guarantee, Receipt, Rules, WRITE_BACK_INTERVAL};
use crate::duties::RECOVERY;
use crate::invariant::NO_PANIC;
use crate::job::JOB;
use crate::job::ledger::EFFECTS;
use crate::machine::{Machine, Output, Packet};
use crate::moments::Sends;
use crate::operations::Operations;
use crate::problem::{Asked, Note, Tested};
use crate::runtime::{self, Input, Runtime};
use crate::supervisor::Cause;
use crate::system::System;
use crate::{Line, span};

/// Where the search aims its crashes.
pub(crate) const DISK: CoverageMark = CoverageMark {
    name: "disk",
    summary: "a node has written or synced",
    sign: MarkCondition::Named,
};

/// Those of them at which a power failure has most to choose from. A fault can wait only for a whole kind of event.
const BEFORE_SYNC: ProtocolEvent = ProtocolEvent::Prepared { term: 0, index: 0 };

/// A client has been told that its write has succeeded.
pub(crate) const ACKNOWLEDGED: ProtocolEvent = ProtocolEvent::Learned;

// These are not `Send`. A thread has one run at a time, and a run one process of each node.
thread_local!(static RUNTIMES: RefCell<BTreeMap<NodeId, Box<dyn Runtime>>> = const { RefCell::new(BTreeMap::new()) });

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    Wake,
    GiveUp,
    Calm,
    /// The supervisor starts a process that has ended itself.
    Restart,
    /// A process that had ended itself has run for a timescale.
    Steady,
    /// The first client reads the acknowledged writes back.
    ReadBack,
    /// Linux writes old changes back to the disk.
    WriteBack,
    /// A client that is a program gets its next line, or is late with its answer.
    Feed,
    Answer,
    /// The first such client tries `setup`, or the next operation of the last round.
    Setup,
    LastRound,
    /// A process that was asked to shut down has had its time.
    Grace,
    /// A job has had its time.
    Deadline,
    /// A program that has printed a panic has had the time to die of it.
    Panic,
}

/// One boot of a machine.
#[derive(Debug)]
pub struct Hosted {
    machine: Machine,
    booted: Time,
    /// The monotonic clock at the last step, and when the next is due.
    now: Time,
    due: Option<Time>,
    operations: Operations,
    sends: Sends,
    /// That of a client which is a program.
    driver: Option<Driver>,
    /// The faults that keep the process from starting.
    kills: u32,
    /// Whether its process has been asked to shut down.
    is_stopping: bool,
    is_wiped: bool,
    /// How its process has ended with success, while it stays down after that.
    exit: Option<String>,
    /// The first panic that one of its programs has printed without an excuse.
    panic: Option<String>,
    /// The term that it has said to lead.
    leads: Option<u64>,
}

impl Hosted {
    fn step(&mut self, ctx: &mut Context<'_, Self>, input: Input<'_>) {
        let passed = real(ctx.elapsed().since(self.now));
        self.now = ctx.elapsed();
        self.machine.system().run().show_time(self.now);
        self.machine.lock().set_clocks(self.now, self.machine.system().dated(ctx.wall_clock()));

        let is_early = is_in_start_up(ctx);
        if !is_early {
            runtime::end_boot();
        }
        let sleep = self.run_tasks(ctx.me(), passed, input);
        if is_early {
            let system = self.machine.system();
            system.run().counts.early_calls = system.work.calls_of_run();
        }
        let resend = self.flush(ctx);
        self.review_role(ctx);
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

        let end = self.machine.fate().end.take();
        if let Some((cause, text)) = end {
            self.supervise(cause, &text, ctx);
        }
    }

    /// Returns the time until their next deadline.
    fn run_tasks(
        &self,
        me: NodeId,
        passed: std::time::Duration,
        input: Input<'_>,
    ) -> Option<std::time::Duration> {
        RUNTIMES.with_borrow_mut(|all| {
            let Some(runtime) = all.get_mut(&me) else {
                // Without a process, the operating system still answers.
                if let Input::Event(event) = input {
                    event();
                }
                return None;
            };
            let step = || self.machine.enter(|| runtime.step(passed, input));
            let system = self.machine.system();
            let is_program = system.program_of(me).is_some();
            let sleep = system.watchdog.watch(self.machine.label(), is_program, step);

            // A node runs only in its own steps, and only a message can give it one.
            for (other, _) in all.iter().filter(|(_, runtime)| runtime.is_woken()) {
                self.machine.system().seen().sharing.get_or_insert([me, *other]);
                self.machine.lock().outputs.push(Output::Send(*other, Packet::Wake));
            }
            sleep
        })
    }

    /// Hands the effects of the tasks to the kernel. Returns when TCP has something to do again.
    fn flush(&mut self, ctx: &mut Context<'_, Self>) -> Option<Time> {
        pass_the_disk(ctx);
        self.flush_disk(ctx);

        let machine = self.machine.clone();
        let mut state = machine.lock();
        for output in state.outputs.drain(..) {
            match output {
                Output::Send(to, packet) => self.send(to, packet, ctx),
                Output::Stray(datagram) => self.note_lookup(&datagram, ctx),
                Output::Note(note) => {
                    self.indicate(note.clone(), ctx);
                    self.read_signs(&note, ctx);
                }
                Output::Log(line) => ctx.tell(line),
                Output::Ended(result) => self.end_operation(result, ctx),
                Output::Answer(line) => self.take_answer(&line, ctx),
                Output::Panic(line) => self.note_panic(&line, ctx),
                Output::Report(line) => self.take_report(&line, ctx),
                Output::ReadBack(node, result) => {
                    machine.system().run().read_back.end_reading(node, result, ctx);
                }
            }
        }

        let next = state.tcp.flush(|to, segment| self.send(to, Packet::Segment(segment), ctx));
        let is_told = machine.system().job().is_none();
        for (peer, reason) in state.tcp.reset_peers.drain(..).filter(|_| is_told) {
            ctx.tell(Act::Resets(self.machine.system().label(peer), reason.to_string()));
        }
        next
    }

    fn flush_disk(&self, ctx: &mut Context<'_, Self>) {
        let disk = &mut self.machine.lock().disk;
        if std::mem::take(&mut disk.has_event) {
            self.announce(DISK.reached(), ctx);
        }
        if std::mem::take(&mut disk.is_before_sync) {
            self.announce(BEFORE_SYNC, ctx);
        }
        let mut is_rare = false;
        for step in disk.steps.fresh.drain(..) {
            is_rare |= self.machine.system().run().file_steps.add(step);
        }
        let system = self.machine.system();
        for text in disk.steps.fresh_names.drain(..) {
            if system.cluster.is_some() && system.is_node(ctx.me()) {
                system.run().steps.add(&text);
            }
        }
        if is_rare {
            self.announce(ProtocolEvent::RareWrite, ctx);
        }
        for receipt in disk.receipts.drain(..) {
            ctx.persist(receipt);
        }
    }

    /// Tells the kernel of a moment at which a fault can be aimed. The start-up has only its own kind, so that its length
    /// does not shift the numbers of the others.
    fn announce(&self, event: ProtocolEvent, ctx: &mut Context<'_, Self>) {
        let mut run = self.machine.system().run();
        // A job has no start-up of its own.
        run.has_started_up |= !is_in_start_up(ctx) || System::has_job() && ctx.me() == JOB;
        if run.has_started_up {
            run.job.targets.disk_events += u32::from(event == DISK.reached());
            run.job.targets.effects += u32::from(event == ACKNOWLEDGED);
            run.counts.broadcasts += u64::from(event == ProtocolEvent::Broadcast);
            ctx.announce(event);
        } else if event == DISK.reached() && self.machine.system().is_node(ctx.me()) {
            run.counts.early_writes += 1;
            ctx.announce(ProtocolEvent::EarlyWrite);
        }
    }

    fn send(&mut self, to: NodeId, packet: Packet, ctx: &mut Context<'_, Self>) {
        let system = self.machine.system();
        if packet.is_dial() && to != ctx.me() {
            system.run().diallers.insert(ctx.me());
        }
        if !system.is_node(ctx.me()) && system.is_node(to) {
            self.operations.note_sent(to, &packet);
        }
        if let Packet::Datagram(datagram) = &packet {
            self.note_lookup(datagram, ctx);
        }
        if system.cluster.is_some() {
            system.run().contents.word(Digest::of(&packet));
        }
        let is_between_nodes = system.is_node(ctx.me()) && system.is_node(to) && to != ctx.me();
        let is_broadcast = is_between_nodes
            && packet.has_data()
            && self.sends.add(to, ctx.elapsed(), system.timescale());
        ctx.send(to, packet);
        if is_broadcast {
            self.announce(ProtocolEvent::Broadcast, ctx);
        }
    }

    fn indicate(&self, note: Note, ctx: &mut Context<'_, Self>) {
        // A refused call returns an error to a closure. What that makes of it must not hide the refusal.
        if matches!(self.machine.fate().end, Some((Cause::Unsupported, _))) {
            return;
        }

        let system = self.machine.system();
        if let Note::Record(value) = &note
            && ctx.config().calm_phase
            && !system.clients.is_empty()
        {
            system.run().read_back.add(value, system, ctx);
        }

        if let Note::Record(value) = &note
            && let Some(line) = value.get::<Line>().filter(|_| system.cluster.is_some())
        {
            system.run().contents.word(Digest::of(&line.text));
            system.run().printed.push((ctx.elapsed(), line.clone()));
        }

        // A tool has this checked at each of its effects.
        let is_effect = matches!(note, Note::Judged(EFFECTS, _));
        let is_acknowledgement = is_effect || system.judges_of_writes().any(|judge| judge(&note));
        ctx.indicate(note);
        if is_acknowledgement {
            self.announce(ACKNOWLEDGED, ctx);
        }
    }
}

fn is_in_start_up(ctx: &Context<'_, Hosted>) -> bool {
    ctx.config().start_up.is_some_and(|time| ctx.elapsed() < Time::ZERO + time)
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

/// A test without clients still has one in the kernel, which sets the length of a run.
fn makes_operations(client: NodeId) -> bool {
    let system = System::current();
    client.index() < system.nodes.len() + system.client_count()
}

/// Lets what a handler sends and notes wait for no write. The kernel's barrier would make up for a missing sync, and a
/// crash would drop the notes that it holds, on which the checks depend.
fn pass_the_disk(ctx: &mut Context<'_, Hosted>) {
    ctx.wait_for(DiskMark::PAST_DISK);
}

impl Protocol for Hosted {
    const NAME: &'static str = "closures";
    const SUMMARY: &'static str = "the async code of a test";
    const MARKS: &'static [CoverageMark] = &[DISK, CoverageMark::LOCAL_READ];
    const TRAITS: Traits =
        Traits { clients_on_network: true, is_machine: true, event_cost: 20, ..Traits::USUAL };
    const HAS_COMMIT_MARKERS: bool = true;
    type Problem = Tested;
    type Config = Config;
    type Message = Packet;
    type Timer = Timer;
    type Record = Receipt;
    type Monitor = NoInvariants;

    /// The faults of the test are its fault model, so none of them excuses a violation.
    fn contract(_: &Config, _: Cluster) -> Contract {
        let names = System::current()
            .invariants
            .iter()
            .map(|it| it.name)
            .chain([NO_PANIC, RECOVERY])
            .collect();
        let any = Assumptions { byzantine: 0, ..Assumptions::NONE };
        Contract { promise: Promise(names), safety: any, liveness: any }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        if !config.vars.is_empty() && System::current().cluster.is_none() {
            let reason = "only a file of machines has variables".to_owned();
            return vec![ConfigError { path: "vars".to_owned(), reason, runnable: false }];
        }

        let nodes = System::current().nodes.len();
        let reason = format!("the test has {nodes} nodes; `Test::nodes` sets their number");
        Vec::from_iter((cluster.n as usize != nodes).then(|| ConfigError {
            path: "nodes".to_owned(),
            reason,
            runnable: false,
        }))
    }

    fn describe(config: &Config, _: Cluster) -> Description<Self> {
        let mut description = Description::<Self>::default();
        description.replica_group =
            |_, _, _, asked| System::current().cluster.as_ref()?.first_key(*asked);

        description.deploys_gracefully = config.deploy_stops();
        description.starts_processes = config.programs == Some(true);

        description
    }

    fn boot(stored: &[Stored<Receipt>], ctx: &mut Context<'_, Self>) -> Self {
        let (id, seed) = (ctx.me(), ctx.seed());
        let machine = Machine::new(ctx.config().clone(), id, ctx.random().next_u64());
        machine.system().run().seed = seed;

        let rules = machine.system().seen().trial_rules.unwrap_or_else(|| Rules::of(ctx.config()));
        machine.lock().disk.rules = rules;
        if rules.has(Guarantee::WriteBack) && machine.system().is_node(id) {
            ctx.set_timer(Timer::WriteBack, WRITE_BACK_INTERVAL);
        }

        let earlier = machine.system().run().disks.remove(&id);
        if let Some(earlier) = earlier {
            let seed = Digest::of(&(seed, id));
            let losses = machine.lock().disk.recover(earlier, stored, ctx.written(), seed);
            if losses.is_empty() {
                ctx.tell(Act::Loses(DiskLoss::Nothing));
            } else {
                machine.system().run().lossy_rules = Some(rules);
            }
            for loss in losses {
                ctx.tell(Act::Loses(loss));
            }
        } else if let Some(prepared) = machine.system().prepared.get(&id) {
            machine.lock().disk.restore(&prepared.disk);
        }

        let system = machine.system();
        if let Some(job) = system.job().filter(|_| id.index() == system.nodes.len()) {
            Self::watch_job(job, ctx);
        }
        let cluster =
            system.cluster.as_ref().filter(|_| !system.is_node(id) && makes_operations(id));
        let driver =
            cluster.map(|cluster| Driver::new(cluster, id.index() - system.nodes.len(), ctx));
        Self {
            machine,
            booted: ctx.elapsed(),
            now: ctx.elapsed(),
            due: None,
            operations: Operations::default(),
            sends: Sends::default(),
            driver,
            kills: 0,
            is_stopping: false,
            is_wiped: false,
            exit: None,
            panic: None,
            leads: None,
        }
    }

    fn on_notice(&mut self, notice: sim_core::protocol::Notice, ctx: &mut Context<'_, Self>) {
        let sim_core::protocol::Notice::Machine(event) = notice else { return };
        pass_the_disk(ctx);
        match event {
            MachineEvent::Ready if self.kills == 0 => self.start_process(ctx),
            MachineEvent::Begins(fault) => self.set_fault(fault, true, ctx),
            MachineEvent::Ends(fault) => self.set_fault(fault, false, ctx),
            MachineEvent::Operate(fault) => self.operate_machine(fault, ctx),
            MachineEvent::Wiped => self.is_wiped = true,
            MachineEvent::FirstFault => {
                self.machine.system().run().has_faults = true;
                // A fault may come before any step.
                if !is_in_start_up(ctx) {
                    runtime::end_boot();
                }
            }
            MachineEvent::Calm if ctx.config().calm_phase && makes_operations(ctx.me()) => {
                self.begin_calm(ctx);
            }
            _ => {}
        }
    }

    fn on_request(&mut self, request: OpId, asked: Asked, ctx: &mut Context<'_, Self>) {
        pass_the_disk(ctx);
        if !makes_operations(ctx.me()) || self.machine.system().run().has_failed {
            return ctx.answer(request, Note::Ended);
        }
        let op = self.operations.add(Some(request), asked, ctx);
        self.operate(op, false, ctx);
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Context<'_, Self>) {
        pass_the_disk(ctx);
        if matches!(packet, Packet::Kill) {
            return self.kill_job(ctx);
        }
        let machine = self.machine.clone();
        let system = machine.system();
        if !system.is_node(ctx.me()) && system.is_node(from) {
            self.operations.note_received(from, &packet);
        }
        if packet.is_dial() && from != ctx.me() && system.run().dialled.insert(ctx.me()) {
            self.review_exit(ctx);
        }
        self.step(ctx, Input::Event(&mut || machine.receive(from, packet.clone())));
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        pass_the_disk(ctx);
        match timer {
            Timer::Wake => {
                self.due = None;
                let machine = self.machine.clone();
                self.step(ctx, Input::Event(&mut || machine.lock().tcp.expire()));
            }
            Timer::GiveUp => self.operations.give_up(ctx),
            Timer::Calm => {
                if let Some(op) = self.operations.continue_calm(ctx) {
                    self.operate(op, true, ctx);
                }
            }
            Timer::Restart => self.restart(ctx),
            Timer::Deadline => Self::check_deadline(ctx),
            Timer::Panic => self.fail_by_panic(ctx),
            Timer::Grace => self.end_grace(ctx),
            Timer::Steady => self.become_steady(ctx),
            Timer::ReadBack => self.read_back(ctx),
            Timer::Feed | Timer::Answer | Timer::Setup | Timer::LastRound => self.drive(timer, ctx),
            Timer::WriteBack => {
                self.machine.lock().disk.write_back();
                self.flush_disk(ctx);
                ctx.set_timer(Timer::WriteBack, WRITE_BACK_INTERVAL);
            }
        }
    }

    fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_, Self>) {
        pass_the_disk(ctx);
        let mut waiting = self.machine.lock().disk.set_durable(mark);
        if std::mem::take(&mut self.machine.lock().disk.has_event) {
            self.announce(DISK.reached(), ctx);
        }
        if !waiting.is_empty() {
            self.step(ctx, Input::Event(&mut || crate::machine::wake(&mut waiting)));
        }
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
