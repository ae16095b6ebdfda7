//! A client's connection to the primary, as in `NetworkClient` of Kafka's Java producer.
//!
//! The client learns of a failover only when this connection fails. It then asks one other replica. If that still names
//! the same primary, the client connects again, and learns nothing more until that attempt has failed too. A silent
//! primary therefore costs the whole request timeout, and perhaps several connection timeouts.

use std::collections::BTreeMap;

use sim_core::id::{NodeId, OpId};
use sim_core::rng::Random as _;
use sim_core::time::Time;

use super::super::message::{Message, Timer};
use super::super::{Context, replicas};
use crate::problem::kv::Request;
use crate::support::client_policy::{ClientPolicy, grown};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
enum State {
    Open,
    /// It pauses after a failure.
    BackingOff,
    /// The pause is over, but there is nothing to send.
    Closed,
    Connecting,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Connection {
    policy: ClientPolicy,
    epoch: u64,
    primary: NodeId,
    state: State,
    /// Each request without an answer, and when it was first sent on this connection.
    requests: BTreeMap<OpId, (Request, Time)>,
    /// The failures since the last answer.
    failures: u32,
    /// The last of them, as far as no connection came about in between.
    failed_connects: u32,
    /// The replica whose answer to a lookup it waits for.
    asked: Option<NodeId>,
    /// The last replica that gave none.
    silent: Option<NodeId>,
}

impl Connection {
    /// A run stands for an application that has long been connected.
    pub(super) fn new(policy: ClientPolicy, ctx: &Context<'_>) -> Self {
        Self {
            policy,
            epoch: 1,
            primary: ctx.config().first_primary(),
            state: State::Open,
            requests: BTreeMap::new(),
            failures: 0,
            failed_connects: 0,
            asked: None,
            silent: None,
        }
    }

    /// Sends a request as soon as it can. The workload repeats requests, which here only makes up for lost messages.
    pub(super) fn submit(&mut self, op: OpId, request: Request, ctx: &mut Context<'_>) {
        let is_repeated = self.requests.contains_key(&op);
        let repeats_oldest = self.requests.keys().next() == Some(&op);
        if let Some(asked) = self.asked.filter(|_| repeats_oldest) {
            ctx.send(asked, Message::Lookup);
        }
        if !is_repeated {
            self.requests.insert(op, (request, ctx.elapsed()));
        }

        match self.state {
            State::Open => {
                if !is_repeated && self.requests.len() == 1 {
                    ctx.set_timer(Timer::Timeout, self.policy.request_timeout);
                }
                ctx.send(self.primary, Message::Request(op, request, self.epoch));
            }
            State::Closed => self.connect(ctx),
            State::Connecting if repeats_oldest => ctx.send(self.primary, Message::Connect),
            State::Connecting | State::BackingOff => {}
        }
    }

    pub(super) fn on_answer(&mut self, op: OpId) {
        if self.requests.remove(&op).is_some() {
            self.failures = 0;
        }
    }

    pub(super) fn receive(&mut self, from: NodeId, message: &Message, ctx: &mut Context<'_>) {
        let is_of_primary = from == self.primary;
        match *message {
            Message::Connected if is_of_primary && self.state == State::Connecting => {
                self.open(ctx);
            }
            Message::NotPrimary if is_of_primary && self.state == State::Open => self.fail(ctx),
            Message::Primary(epoch, primary) => {
                self.asked = None;
                ctx.cancel_timer(Timer::Retry);
                if epoch > self.epoch {
                    ctx.hang_up(self.primary);
                    (self.epoch, self.primary) = (epoch, primary);
                    (self.failures, self.failed_connects) = (0, 0);
                    self.connect(ctx);
                }
            }
            Message::NoPrimary if self.asked == Some(from) => self.look_up_later(ctx),
            _ => {}
        }
    }

    pub(super) fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        if self.asked == Some(peer) {
            self.silent = Some(peer);
            self.look_up_later(ctx);
        }
        if peer == self.primary && matches!(self.state, State::Open | State::Connecting) {
            self.fail(ctx);
        }
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (timer, self.state) {
            (Timer::Timeout, State::Open) => self.check_requests(ctx),
            (Timer::Timeout, State::Connecting) => self.fail(ctx),
            (Timer::Reconnect, State::BackingOff) if self.requests.is_empty() => {
                self.state = State::Closed;
            }
            (Timer::Reconnect, State::BackingOff) => self.connect(ctx),
            (Timer::Retry, _) => {
                if let Some(asked) = self.asked.take() {
                    ctx.hang_up(asked);
                    self.silent = Some(asked);
                }
                self.look_up(ctx);
            }
            (Timer::Lookup, _) => self.look_up(ctx),
            _ => {}
        }
    }

    fn connect(&mut self, ctx: &mut Context<'_>) {
        self.state = State::Connecting;
        let timeout = grown(self.policy.connect_timeout, self.failed_connects, ctx.random());
        ctx.set_timer(Timer::Timeout, timeout);
        ctx.send(self.primary, Message::Connect);
    }

    fn open(&mut self, ctx: &mut Context<'_>) {
        (self.state, self.failed_connects) = (State::Open, 0);
        ctx.set_timer(Timer::Timeout, self.policy.request_timeout);
        for (op, (request, sent)) in &mut self.requests {
            *sent = ctx.elapsed();
            ctx.send(self.primary, Message::Request(*op, *request, self.epoch));
        }
    }

    /// One request that is overdue fails the whole connection.
    fn check_requests(&mut self, ctx: &mut Context<'_>) {
        let Some(oldest) = self.requests.values().map(|(_, sent)| *sent).min() else { return };
        let left = self.policy.request_timeout.saturating_sub(ctx.elapsed().since(oldest));
        if left.is_zero() {
            self.fail(ctx);
        } else {
            ctx.set_timer(Timer::Timeout, left);
        }
    }

    fn fail(&mut self, ctx: &mut Context<'_>) {
        ctx.hang_up(self.primary);
        ctx.cancel_timer(Timer::Timeout);
        let pause = grown(self.policy.backoff, self.failures, ctx.random());
        ctx.set_timer(Timer::Reconnect, pause);

        self.failures += 1;
        self.failed_connects += u32::from(self.state == State::Connecting);
        self.state = State::BackingOff;
        self.look_up(ctx);
    }

    /// Asks one replica for the primary. It cannot tell which are up, so it may wait for one that is not.
    pub(super) fn look_up(&mut self, ctx: &mut Context<'_>) {
        if self.asked.is_some() {
            return;
        }
        let mut choices = ctx.config().copies(replicas(ctx.cluster()));
        for avoided in self.silent.into_iter().chain([self.primary]) {
            if choices.len() > 1 {
                choices.remove(avoided);
            }
        }

        let place = ctx.random().below(choices.len().into());
        let asked = choices.iter().nth(place as usize).expect("some node has a copy");
        self.asked = Some(asked);
        let timeout = grown(self.policy.connect_timeout, 0, ctx.random());
        ctx.set_timer(Timer::Retry, timeout);
        ctx.send(asked, Message::Lookup);
    }

    fn look_up_later(&mut self, ctx: &mut Context<'_>) {
        self.asked = None;
        let pause = grown(self.policy.backoff, self.failures, ctx.random());
        self.failures += 1;
        ctx.set_timer(Timer::Retry, pause);
    }
}
