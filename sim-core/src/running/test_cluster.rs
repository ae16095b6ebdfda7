//! Test cluster with manual control over every message, timer and crash.
//!
//! The world draws schedules; here a test writes one down: who is asked what, which timer fires,
//! which message arrives, who crashes. Figures of papers and minimal counter-examples are told
//! this way. The checkers of a run watch here too. Disks are durable at once, and a crash loses
//! nothing but memory.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::LazyLock;

use crate::checking::checker::{End, Violation};
use crate::checking::history::Event;
use crate::interface::application::ProblemApplication;
use crate::interface::erased::{
    Action, Call, Common, ErasedApplication as _, ErasedProtocol as _, Moment, RecordId,
};
use crate::interface::groups::Groups;
use crate::interface::message::Forger;
use crate::interface::problem::Problem;
use crate::interface::protocol::Notice;
use crate::interface::protocol::{
    Context, DiskMark, Effect, Indication, Protocol, Request, Stored,
};
use crate::kernel::host::ProtocolHost;
use crate::values::clock::Clock;
use crate::values::id::{Cluster, Incarnation, InstanceId, NodeId, NodeSet, OpId};
use crate::values::rng::{Draw, Stream, Streams};
use crate::values::time::{Duration, Time};

static NO_REGIONS: BTreeMap<String, Vec<NodeId>> = BTreeMap::new();

/// A message in flight.
#[derive(Clone, Debug)]
pub struct MessageInFlight<M> {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message.
    pub message: M,
}

struct TestNode<P: Protocol> {
    up: bool,
    incarnation: Incarnation,
    disk: Vec<Stored<RecordId>>,
    written: DiskMark,
    durable: DiskMark,
    random: Draw,
    clock: Clock,
    timers: Vec<P::Timer>,
    /// Those among them that run on after they fired.
    repeating: Vec<P::Timer>,
    corrupt: bool,
}

impl<P: Protocol> TestNode<P> {
    fn stop(&mut self, timer: P::Timer) {
        self.timers.retain(|running| *running != timer);
        self.repeating.retain(|running| *running != timer);
    }
}

/// A test cluster in which the test triggers every step.
///
/// # Panics
/// Whatever names a node panics if there is no such node: this is for tests.
pub struct TestCluster<P: Protocol> {
    host: ProtocolHost<'static, P>,
    common: Common<'static>,
    now: Time,
    nodes: Vec<TestNode<P>>,
    in_flight: Vec<MessageInFlight<P::Message>>,
    violations: Vec<Violation>,
    transcript: String,
}

impl<P: Protocol> TestCluster<P> {
    /// Creates a cluster of `n` nodes and boots them.
    pub fn new(n: u32, config: P::Config) -> Self {
        Self::with_mutant(n, config, None)
    }

    /// Creates a cluster with a mutant.
    pub fn with_mutant(n: u32, config: P::Config, mutant: Option<&'static str>) -> Self {
        Self::with_clients(n, 0, config, mutant)
    }

    /// Creates a cluster with clients on the network, numbered after the `n` nodes.
    pub fn with_clients(
        n: u32,
        clients: u32,
        config: P::Config,
        mutant: Option<&'static str>,
    ) -> Self {
        let cluster = Cluster { n };
        let key = Streams::new(0).key(Stream::Nodes);
        let nodes = (0..n + clients).map(|node| TestNode {
            up: false,
            incarnation: 0,
            disk: Vec::new(),
            written: DiskMark::default(),
            durable: DiskMark::default(),
            random: key.member(u64::from(node)),
            clock: Clock::TRUE,
            timers: Vec::new(),
            repeating: Vec::new(),
            corrupt: false,
        });
        let promise = P::contract(&config, cluster).promise;
        let properties = P::Problem::properties(cluster, &promise);
        let monitor = P::monitor(&config, cluster);
        let application = ProblemApplication::of_checkers(properties);
        let config = Cow::Owned(config);
        let mut test = Self {
            host: ProtocolHost::with(
                config,
                cluster,
                Default::default(),
                application,
                Some(monitor),
            ),
            common: Common {
                cluster,
                mutant,
                regions: &NO_REGIONS,
                groups: &NO_GROUPS,
                seed: 0,
                has_lost_power: false,
                voters: [0; 2],
            },
            now: Time::ZERO,
            nodes: nodes.collect(),
            in_flight: Vec::new(),
            violations: Vec::new(),
            transcript: String::new(),
        };
        (0..n + clients).for_each(|node| test.boot(NodeId(node)));
        test
    }

    /// Returns the context for forging messages as the first of these corrupted nodes.
    pub fn forger<'a>(&self, corrupted: &'a NodeSet) -> Forger<'a> {
        Forger::of(corrupted)
    }

    /// Returns the state of a node that is up.
    ///
    /// # Panics
    /// If the node is down.
    pub fn state(&self, node: u32) -> &P {
        self.host.state(InstanceId(node)).unwrap_or_else(|| panic!("n{node} is down"))
    }

    /// Returns the messages in flight, the oldest first.
    pub fn in_flight(&self) -> &[MessageInFlight<P::Message>] {
        &self.in_flight
    }

    /// Returns the running timers of a node.
    pub fn timers(&self, node: u32) -> &[P::Timer] {
        &self.nodes[node as usize].timers
    }

    /// Returns the violations so far.
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// Returns a transcript of all steps so far, one per line.
    pub fn transcript(&self) -> &str {
        &self.transcript
    }

    /// Advances all clocks.
    pub fn advance(&mut self, span: Duration) {
        self.now = self.now + span;
    }

    /// Changes the clock drift of a node by this many parts per million, from now on.
    pub fn drift(&mut self, node: u32, ppm: i32) {
        self.nodes[node as usize].clock.speed_up(self.now, ppm);
    }

    /// Ends the test: runs the final checks of the safety properties.
    pub fn conclude(&mut self) {
        let (cluster, at) = (self.common.cluster, self.now);
        let end = End { cluster, at, gst: None, patience: Duration::ZERO, core: NodeSet::EMPTY };
        let mut findings = Vec::new();
        self.host.application.conclude(&end, &mut findings);
        findings.into_iter().for_each(|(_, violation)| self.violate(violation));
    }

    /// Makes a client request at a node.
    pub fn request(&mut self, node: u32, op: OpId, request: Request<P>) {
        let node = NodeId(node);
        self.note(format_args!("{node} is asked {op} {request:?}"));
        let reached = self.nodes[node.index()].up;
        self.enter(node, Event::Requested { op, request: request.clone(), reached });
        self.handle(node, |state, ctx| state.on_request(op, request, ctx));
    }

    /// Tells a node that an operator wants `member` to join the cluster or to leave it.
    pub fn change_member(&mut self, node: u32, member: u32, joins: bool) {
        let (node, member) = (NodeId(node), NodeId(member));
        let verb = if joins { "add" } else { "remove" };
        self.note(format_args!("{node} is told to {verb} {member}"));
        self.handle(node, |state, ctx| {
            state.on_notice(Notice::Member { node: member, joins }, ctx);
        });
    }

    /// Fires a timer of a node.
    ///
    /// # Panics
    /// If the timer does not run.
    pub fn fire(&mut self, node: u32, timer: P::Timer) {
        let node_state = &mut self.nodes[node as usize];
        let at = node_state.timers.iter().position(|running| *running == timer);
        let at = at.unwrap_or_else(|| panic!("n{node} has no {timer:?} among its timers"));
        if !node_state.repeating.contains(&timer) {
            node_state.timers.remove(at);
        }
        let node = NodeId(node);
        self.note(format_args!("{node} timer {timer:?}"));
        self.handle(node, |state, ctx| state.on_timer(timer, ctx));
    }

    /// Delivers the oldest message between two nodes.
    ///
    /// # Panics
    /// If there is none.
    pub fn deliver(&mut self, from: u32, to: u32) {
        let letter = self.take(from, to);
        self.arrive(letter);
    }

    /// Delivers a copy of the oldest message between two nodes; the message stays in flight.
    ///
    /// # Panics
    /// If there is none.
    pub fn duplicate(&mut self, from: u32, to: u32) {
        let letter = self.take(from, to);
        self.in_flight.insert(0, letter.clone());
        self.arrive(letter);
    }

    /// Delivers a forged message, as if `from` had sent it.
    pub fn inject(&mut self, from: u32, to: u32, message: P::Message) {
        self.arrive(MessageInFlight { from: NodeId(from), to: NodeId(to), message });
    }

    /// Removes the oldest message between two nodes from the network, to deliver it later.
    ///
    /// # Panics
    /// If there is none.
    pub fn take(&mut self, from: u32, to: u32) -> MessageInFlight<P::Message> {
        let at =
            self.in_flight.iter().position(|letter| letter.from.0 == from && letter.to.0 == to);
        let at = at.unwrap_or_else(|| {
            panic!("no message in flight from n{from} to n{to}: {:?}", self.in_flight)
        });
        self.in_flight.remove(at)
    }

    /// Delivers a message that was removed with [`take`](Self::take).
    pub fn arrive(&mut self, letter: MessageInFlight<P::Message>) {
        let MessageInFlight { from, to, message } = letter;
        self.note(format_args!("{from} → {to} {message:?}"));
        self.handle(to, |state, ctx| state.on_message(from, message, ctx));
    }

    /// Delivers all messages among these nodes, the oldest first, until none is in flight.
    ///
    /// # Panics
    /// After 10,000 messages.
    pub fn deliver_all(&mut self, among: &[u32]) {
        for _ in 0..10_000 {
            let inside = |letter: &MessageInFlight<P::Message>| {
                among.contains(&letter.from.0) && among.contains(&letter.to.0)
            };
            let Some(at) = self.in_flight.iter().position(inside) else {
                return;
            };
            let letter = self.in_flight.remove(at);
            self.arrive(letter);
        }
        panic!("messages among {among:?} do not end");
    }

    /// Drops all messages in flight.
    pub fn lose_all(&mut self) {
        self.in_flight.clear();
    }

    /// Crashes a node; only the records on its disk survive.
    pub fn crash(&mut self, node: u32) {
        let node = NodeId(node);
        self.host.stop(InstanceId(node.0));
        self.nodes[node.index()].up = false;
        self.nodes[node.index()].timers.clear();
        self.nodes[node.index()].repeating.clear();
        self.note(format_args!("{node} crashes"));
        self.enter(node, Event::Crashed);
        self.nodes[node.index()].incarnation += 1;
    }

    /// Boots a node from the records on its disk.
    pub fn boot(&mut self, node: NodeId) {
        self.note(format_args!("{node} boots"));
        self.enter(node, Event::Booted);
        let disk = std::mem::take(&mut self.nodes[node.index()].disk);
        let actions = self.call(node, |host, call| host.boot(&disk, call));
        self.nodes[node.index()].disk = disk;
        self.nodes[node.index()].up = true;
        self.perform(node, actions);
        if self.nodes[node.index()].corrupt {
            self.handle(node, |state, ctx| state.on_corrupted(ctx));
        }
    }

    /// Corrupts a node, which then runs the protocol's own attack.
    pub fn corrupt(&mut self, node: u32) {
        let node = NodeId(node);
        self.note(format_args!("{node} is taken over"));
        self.nodes[node.index()].corrupt = true;
        self.enter(node, Event::Corrupted);
        self.handle(node, |state, ctx| state.on_corrupted(ctx));
    }

    /// Takes all records from the disk of a node that is down.
    pub fn lose_disk(&mut self, node: u32) {
        self.note(format_args!("{} loses its disk", NodeId(node)));
        self.nodes[node as usize].disk.clear();
    }

    /// Reboots a node.
    pub fn restart(&mut self, node: u32) {
        self.crash(node);
        self.boot(NodeId(node));
    }

    /// Has a node act, and gives what it asked for.
    fn call(
        &mut self,
        node: NodeId,
        act: impl for<'a> FnOnce(&'a mut ProtocolHost<'static, P>, &'a mut Call<'a>),
    ) -> Vec<Action> {
        let mut actions = Vec::new();
        let node_state = &mut self.nodes[node.index()];
        let mut call = Call {
            common: &self.common,
            instance: InstanceId(node.0),
            me: node,
            now: self.now,
            clock: &node_state.clock,
            sway: None,
            random: &mut node_state.random,
            written: node_state.written,
            needed: DiskMark::ALL,
            actions: &mut actions,
        };
        act(&mut self.host, &mut call);
        actions
    }

    fn handle(&mut self, node: NodeId, act: impl FnOnce(&mut P, &mut Context<'_, P>)) {
        if !self.nodes[node.index()].up {
            self.note(format_args!("  ({node} is down)"));
            return;
        }
        let actions = self.call(node, |host, call| host.act(call, |state, _, ctx| act(state, ctx)));
        self.perform(node, actions);
    }

    /// An action with its values.
    fn effect(&mut self, node: NodeId, action: Action) -> Effect<P> {
        let (instance, stores) = (InstanceId(node.0), &mut self.host.stores);
        match action {
            Action::Send { to, message, .. } => {
                Effect::Send { to, message: stores.messages.take(message) }
            }
            Action::SetTimer { timer, after } => {
                Effect::SetTimer { timer: stores.timers.name(timer), after }
            }
            Action::RepeatTimer { timer, first, every } => {
                let timer = stores.timers.name(timer);
                match first == every {
                    true => Effect::RepeatTimer { timer, every },
                    false => Effect::RepeatTimerFrom { timer, first, every },
                }
            }
            Action::CancelTimer { timer } => {
                Effect::CancelTimer { timer: stores.timers.name(timer) }
            }
            Action::Persist { record } => {
                Effect::Persist { record: stores.records.get(instance, record).clone() }
            }
            Action::Compact { record } => {
                Effect::Compact { record: stores.records.get(instance, record).clone() }
            }
            Action::Indicate { answers, slot, .. } => {
                let indication = self.host.application.indications.take(slot);
                Effect::Indicate { answers, indication }
            }
            Action::Announce(announced) => Effect::Announce(announced),
            Action::Log(_) | Action::Exit | Action::HangUp(_) | Action::Fail(_) => {
                unreachable!("it is no effect")
            }
        }
    }

    fn perform(&mut self, node: NodeId, actions: Vec<Action>) {
        for action in actions {
            if matches!(action, Action::Exit | Action::HangUp(_) | Action::Fail(_)) {
                continue;
            }
            if let Action::Log(slot) = action {
                let line = self.host.take_log(slot);
                self.note(format_args!("  {node} log: {line}"));
                continue;
            }
            let effect = self.effect(node, action);
            self.note(format_args!("  {node} {effect:?}"));
            let node_state = &mut self.nodes[node.index()];
            if let Action::Persist { record } | Action::Compact { record } = action {
                if matches!(action, Action::Compact { .. }) {
                    node_state.disk.clear();
                }
                node_state.disk.push(Stored::Intact(record));
                node_state.written.0 += 1;
            }
            match effect {
                Effect::Send { to, message } => {
                    self.in_flight.push(MessageInFlight { from: node, to, message });
                }
                Effect::SetTimer { timer, .. } => {
                    node_state.stop(timer);
                    node_state.timers.push(timer);
                }
                Effect::RepeatTimer { timer, .. } | Effect::RepeatTimerFrom { timer, .. } => {
                    node_state.stop(timer);
                    node_state.timers.push(timer);
                    node_state.repeating.push(timer);
                }
                Effect::CancelTimer { timer } => node_state.stop(timer),
                Effect::Indicate { answers, indication } => {
                    if !node_state.corrupt || P::Problem::is_adversary_ground_truth(&indication) {
                        self.enter(node, Event::Indicated { answers, indication });
                    }
                }
                Effect::Persist { .. } | Effect::Compact { .. } | Effect::Announce(_) => {}
            }
        }
        let node_state = &self.nodes[node.index()];
        if self.common.cluster.contains(node)
            && !node_state.corrupt
            && let Some(violation) =
                self.host.monitor(InstanceId(node.0), node, node_state.incarnation)
        {
            self.violate(*violation);
        }
        let node_state = &mut self.nodes[node.index()];
        if node_state.durable != node_state.written {
            node_state.durable = node_state.written;
            let mark = node_state.written;
            self.handle(node, |state, ctx| state.on_durable(mark, ctx));
        }
    }

    fn enter(&mut self, node: NodeId, event: Event<Request<P>, Indication<P>>) {
        let incarnation = self.nodes[node.index()].incarnation;
        let moment = Moment { at: self.now, node, incarnation };
        let mut findings = Vec::new();
        self.host.application.enter(moment, event, &mut findings);
        findings.into_iter().for_each(|(_, violation)| self.violate(violation));
    }

    fn violate(&mut self, violation: Violation) {
        self.note(format_args!("✗ {}: {}", violation.property, violation.witness));
        self.violations.push(violation);
    }

    fn note(&mut self, line: std::fmt::Arguments<'_>) {
        writeln!(self.transcript, "{line}").expect("a string takes every line");
    }
}

/// A test runs under the latest rules.
static NO_GROUPS: LazyLock<Groups> = LazyLock::new(Groups::default);
