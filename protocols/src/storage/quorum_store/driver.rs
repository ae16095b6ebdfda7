//! Cassandra's drivers with their defaults: Java 4.19 and Python 3.30.
//!
//! A driver has a connection to each node of its data centre, and sends a request to a replica of its key. A timeout fails
//! the request but not the connection, so a silent node stays in use until a heartbeat finds it out.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::id::{ClientId, NodeId, NodeSet, OpId};
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use super::cassandra::Library;
use super::message::Message;
use super::signal::Signal;
use super::{Context, Timer, data_centre, homes};
use crate::support::client_policy::{Asks, ClientPolicy};

/// The silence after which both drivers test a connection.
pub(super) const HEARTBEAT: Duration = Duration::from_secs(30);

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub(super) struct Driver {
    policy: ClientPolicy,
    /// The silence after which it tests a connection, and the wait for the answer.
    heartbeat: [Duration; 2],
    /// The pause between the news that a node is up and the new connection.
    after_news: Duration,
    local: NodeSet,
    /// A node that it has not used yet has an open connection, and no entry.
    connections: BTreeMap<NodeId, Connection>,
    calls: BTreeMap<OpId, Call>,
}

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Connection {
    state: State,
    heard: Time,
    failures: u32,
    /// A request stays here after its timeout. That keeps the Java driver away from a silent node.
    in_flight: BTreeSet<OpId>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
enum State {
    Open,
    /// It is open, and a heartbeat has no answer yet.
    Testing,
    BackingOff,
    Connecting,
}

#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Call {
    key: u32,
    message: Message,
    began: Time,
    /// The last of these has it now.
    tried: Vec<NodeId>,
}

impl Driver {
    pub(super) fn new(library: Library, client: ClientId, ctx: &mut Context<'_>) -> Self {
        let is_java = library == Library::Java;
        let policy = ClientPolicy {
            asks: if is_java { Asks::LessBusy } else { Asks::InTurn },
            // Java repeats only statements that are marked as idempotent.
            repeats_after_reset: !is_java,
            request_timeout: ctx.config().request_timeout(),
            connect_timeout: DurationRange::exactly(Duration::from_secs(5)),
            backoff: DurationRange::from_millis(1_000, if is_java { 60_000 } else { 600_000 }),
            jitter_percent: 15,
        };

        let (heartbeat, after_news) = if is_java {
            ([HEARTBEAT, Duration::from_secs(5)], Duration::from_secs(1))
        } else {
            // Python looks once in each period whether that whole period was silent.
            let silence =
                ctx.random().between(DurationRange { min: HEARTBEAT, max: HEARTBEAT * 2 });
            ([silence, HEARTBEAT], ctx.random().between(DurationRange::from_millis(0, 2_000)))
        };
        Self {
            policy,
            heartbeat,
            after_news,
            local: data_centre(ctx.nearest(client), ctx),
            connections: BTreeMap::new(),
            calls: BTreeMap::new(),
        }
    }

    /// The workload repeats requests. Within the request timeout, that only makes up for lost messages.
    pub(super) fn submit(&mut self, op: OpId, key: u32, message: Message, ctx: &mut Context<'_>) {
        let call = self.calls.get(&op).filter(|call| self.is_in_time(call, ctx));
        match call.and_then(|call| call.tried.last()) {
            Some(node) => ctx.send(*node, message),
            None => self.attempt(
                op,
                Call { key, message, began: ctx.elapsed(), tried: Vec::new() },
                ctx,
            ),
        }
    }

    fn is_in_time(&self, call: &Call, ctx: &Context<'_>) -> bool {
        ctx.elapsed().since(call.began) <= self.policy.request_timeout
    }

    fn is_open(&self, node: NodeId) -> bool {
        self.connections
            .get(&node)
            .is_none_or(|it| matches!(it.state, State::Open | State::Testing))
    }

    fn attempt(&mut self, op: OpId, mut call: Call, ctx: &mut Context<'_>) {
        let Some(node) = self.choose(&call, ctx) else { return self.fail(op, ctx) };
        ctx.send(node, call.message.clone());
        self.connection(node, ctx).in_flight.insert(op);
        call.tried.push(node);
        self.calls.insert(op, call);
    }

    /// `DefaultLoadBalancingPolicy` of Java, and `TokenAwarePolicy` of Python.
    fn choose(&self, call: &Call, ctx: &mut Context<'_>) -> Option<NodeId> {
        let is_usable = |node: &NodeId| {
            self.local.contains(*node) && self.is_open(*node) && !call.tried.contains(node)
        };
        let mut nodes = Vec::from_iter(homes(call.key, ctx).filter(is_usable));
        if nodes.is_empty() {
            nodes.extend(self.local.iter().filter(is_usable));
            ctx.random().shuffle(&mut nodes);
        } else if self.policy.asks == Asks::LessBusy {
            ctx.random().shuffle(&mut nodes);
            let in_flight = |node| self.connections.get(node).map_or(0, |it| it.in_flight.len());
            // With only two replicas, it does not compare them.
            if nodes.len() > 2 && in_flight(&nodes[0]) > in_flight(&nodes[1]) {
                return Some(nodes[1]);
            }
        }
        nodes.first().copied()
    }

    /// An application with more patience than its driver asks again.
    fn fail(&self, op: OpId, ctx: &mut Context<'_>) {
        if !ctx.groups().giving_up.outlasts(self.policy.request_timeout) {
            ctx.fail(op);
        }
    }

    pub(super) fn on_answer(&mut self, from: NodeId, op: OpId, ctx: &mut Context<'_>) {
        self.hear(from, ctx);
        self.end_attempt(from, op, ctx);
    }

    /// Ends an attempt at a node. Returns its call, if that still waits for it.
    fn end_attempt(&mut self, node: NodeId, op: OpId, ctx: &mut Context<'_>) -> Option<Call> {
        self.connection(node, ctx).in_flight.remove(&op);
        if self.calls.get(&op)?.tried.last() != Some(&node) {
            return None;
        }
        self.calls.remove(&op).filter(|call| self.is_in_time(call, ctx))
    }

    pub(super) fn on_signal(&mut self, from: NodeId, signal: &Signal, ctx: &mut Context<'_>) {
        self.hear(from, ctx);
        match *signal {
            // Only `Unavailable` is retried, once: another coordinator may be on the other side of a partition.
            Signal::Unavailable(op) | Signal::TimedOut(op) => match self.end_attempt(from, op, ctx)
            {
                Some(call) if *signal == Signal::Unavailable(op) && call.tried.len() == 1 => {
                    self.attempt(op, call, ctx);
                }
                Some(_) => self.fail(op, ctx),
                None => {}
            },
            Signal::Connected if self.connection(from, ctx).state == State::Connecting => {
                self.connection(from, ctx).failures = 0;
                self.enter(from, State::Open, self.heartbeat[0], ctx);
            }
            Signal::NotReady => self.on_refused(from, ctx),
            Signal::Up(node) if !self.is_open(node) => {
                self.enter(node, State::BackingOff, self.after_news, ctx);
            }
            _ => {}
        }
    }

    fn hear(&mut self, node: NodeId, ctx: &mut Context<'_>) {
        let connection = self.connection(node, ctx);
        connection.heard = ctx.elapsed();
        if connection.state == State::Testing {
            connection.state = State::Open;
        }
    }

    pub(super) fn on_refused(&mut self, node: NodeId, ctx: &mut Context<'_>) {
        if !self.local.contains(node) || self.connection(node, ctx).state == State::BackingOff {
            return;
        }
        ctx.hang_up(node);
        let connection = self.connection(node, ctx);
        let (failures, in_flight) =
            (connection.failures, std::mem::take(&mut connection.in_flight));
        connection.failures += 1;
        self.enter(node, State::BackingOff, self.policy.backoff(failures, ctx.random()), ctx);

        for op in in_flight {
            match self.end_attempt(node, op, ctx) {
                Some(call) if self.policy.repeats_after_reset => self.attempt(op, call, ctx),
                Some(_) => self.fail(op, ctx),
                None => {}
            }
        }
    }

    fn connection(&mut self, node: NodeId, ctx: &mut Context<'_>) -> &mut Connection {
        self.connections.entry(node).or_insert_with(|| {
            ctx.set_timer(Timer::CheckConnection(node), self.heartbeat[0]);
            let (heard, in_flight) = (ctx.elapsed(), BTreeSet::new());
            Connection { state: State::Open, heard, failures: 0, in_flight }
        })
    }

    fn enter(&mut self, node: NodeId, state: State, lasts: Duration, ctx: &mut Context<'_>) {
        self.connection(node, ctx).state = state;
        ctx.set_timer(Timer::CheckConnection(node), lasts);
        if matches!(state, State::Testing | State::Connecting) {
            Signal::Connect.send(node, ctx);
        }
    }

    pub(super) fn check_connection(&mut self, node: NodeId, ctx: &mut Context<'_>) {
        let Connection { state, heard, failures, .. } = self.connections[&node];
        let until_test = self.heartbeat[0].saturating_sub(ctx.elapsed().since(heard));
        match state {
            State::Open if until_test.is_zero() => {
                self.enter(node, State::Testing, self.heartbeat[1], ctx);
            }
            State::Open => self.enter(node, State::Open, until_test, ctx),
            State::BackingOff => {
                let timeout = self.policy.connect_timeout(failures, ctx.random());
                self.enter(node, State::Connecting, timeout, ctx);
            }
            State::Testing | State::Connecting => self.on_refused(node, ctx),
        }
    }
}
