//! A client's connection to the primary, as in `NetworkClient` of Kafka's Java producer.
//!
//! The client learns of a failover only when this connection fails. It then asks one other replica. If that still names
//! the same primary, the client connects again, and learns nothing more until that attempt has failed too. A silent
//! primary therefore costs the whole request timeout, and perhaps several connection timeouts.
//!
//! A client that [scans](Scan) asks before each connection instead, and believes whatever it is told.

use std::collections::BTreeMap;

use sim_core::id::{NodeId, OpId};
use sim_core::rng::Random as _;
use sim_core::time::Time;

use super::super::Context;
use super::super::message::{Message, Timer};
use super::scan::Scan;
use super::{informants, send_lookup};
use crate::problem::kv::Request;
use crate::support::client_policy::{Asks, ClientPolicy};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
enum State {
    Open,
    /// It pauses after a failure.
    BackingOff,
    /// The pause is over, but there is nothing to send.
    Closed,
    /// It scans for the primary, and connects only once it has found one.
    Searching,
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
    scan: Option<Scan>,
}

impl Connection {
    /// A run stands for an application that has long been connected.
    pub(super) fn new(policy: ClientPolicy, ctx: &mut Context<'_>) -> Self {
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
            scan: (policy.asks == Asks::InTurn).then(|| Scan::new(ctx)),
        }
    }

    /// Sends a request as soon as it can. The workload repeats requests, which here only makes up for lost messages.
    pub(super) fn submit(&mut self, op: OpId, request: Request, ctx: &mut Context<'_>) {
        let is_repeated = self.requests.contains_key(&op);
        let repeats_oldest = self.requests.keys().next() == Some(&op);
        if let Some(asked) = self.asked.filter(|_| repeats_oldest) {
            send_lookup(asked, ctx);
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
            State::Closed => self.reconnect(ctx),
            State::Connecting if repeats_oldest => ctx.send(self.primary, Message::Connect),
            State::Connecting | State::Searching | State::BackingOff => {}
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
            // An error is an answer, so the connection stays. The workload will repeat the request.
            Message::Rejected(op) if is_of_primary => self.on_answer(op),
            Message::Primary(epoch, primary) => self.on_primary(from, epoch, primary, ctx),
            Message::NoPrimary if self.asked == Some(from) => self.look_further(ctx),
            _ => {}
        }
    }

    fn on_primary(&mut self, from: NodeId, epoch: u64, primary: NodeId, ctx: &mut Context<'_>) {
        let is_news = match &mut self.scan {
            None => epoch > self.epoch,
            Some(_) if self.asked != Some(from) => return,
            // A node only says whether it takes writes itself.
            Some(_) if primary != from && !ctx.config().has_sentinels() => {
                return self.look_further(ctx);
            }
            Some(scan) => {
                scan.succeed(ctx);
                primary != self.primary || self.state == State::Searching
            }
        };

        self.asked = None;
        ctx.cancel_timer(Timer::Retry);
        if is_news {
            ctx.hang_up(self.primary);
            (self.epoch, self.primary) = (epoch, primary);
            (self.failures, self.failed_connects) = (0, 0);
            self.connect(ctx);
        }
    }

    pub(super) fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        // A Sentinel outlives the server beside it.
        if self.asked == Some(peer) && !ctx.config().has_sentinels() {
            self.silent = Some(peer);
            self.look_further(ctx);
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
            (Timer::Reconnect, State::BackingOff) => self.reconnect(ctx),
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

    fn reconnect(&mut self, ctx: &mut Context<'_>) {
        if self.scan.is_some() {
            self.state = State::Searching;
            self.look_up(ctx);
        } else {
            self.connect(ctx);
        }
    }

    fn connect(&mut self, ctx: &mut Context<'_>) {
        self.state = State::Connecting;
        let timeout = self.policy.connect_timeout(self.failed_connects, ctx.random());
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
        let pause = self.policy.backoff(self.failures, ctx.random());
        ctx.set_timer(Timer::Reconnect, pause);

        self.failures += 1;
        self.failed_connects += u32::from(self.state == State::Connecting);
        self.state = State::BackingOff;
        if self.scan.is_none() {
            self.look_up(ctx);
        }
    }

    /// Asks one replica for the primary. It cannot tell which are up, so it may wait for one that is not.
    pub(super) fn look_up(&mut self, ctx: &mut Context<'_>) {
        if self.asked.is_some() {
            return;
        }
        self.asked = match &mut self.scan {
            Some(scan) => scan.advance(),
            None => Some(self.draw_informant(ctx)),
        };

        if let Some(asked) = self.asked {
            let timeout = self.policy.connect_timeout(0, ctx.random());
            ctx.set_timer(Timer::Retry, timeout);
            send_lookup(asked, ctx);
        } else if self.state == State::Searching {
            self.fail(ctx);
        }
    }

    fn draw_informant(&self, ctx: &mut Context<'_>) -> NodeId {
        let mut choices = informants(ctx);
        for avoided in self.silent.into_iter().chain([self.primary]) {
            if choices.len() > 1 {
                choices.remove(avoided);
            }
        }

        let place = ctx.random().below(choices.len().into());
        choices.iter().nth(place as usize).expect("some node has a copy")
    }

    /// The machine that was asked knows of no primary.
    fn look_further(&mut self, ctx: &mut Context<'_>) {
        self.asked = None;
        if self.scan.is_some() {
            ctx.cancel_timer(Timer::Retry);
            return self.look_up(ctx);
        }

        let pause = self.policy.backoff(self.failures, ctx.random());
        self.failures += 1;
        ctx.set_timer(Timer::Retry, pause);
    }
}
