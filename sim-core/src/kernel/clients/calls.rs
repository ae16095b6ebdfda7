//! The model calls of a run: which agent makes the next request of a client, and what all calls have cost.

use super::attempts::Attempts;
use crate::interface::call_failures::{CallFailures, CallId, Failures};
use crate::interface::call_time::CallTime;
use crate::interface::model_calls::ModelCalls;
use crate::interface::providers::{Providers, Traffic};
use crate::values::id::ClientId;
use crate::values::map::SortedMap;
use crate::values::time::{Duration, DurationRange, Time};

#[derive(Clone)]
pub(crate) struct Calls {
    settings: ModelCalls,
    failures: CallFailures,
    /// `None` if no call depends on another, so that its whole time is known when it begins.
    attempts: Option<Box<Attempts>>,
    seed: u64,
    /// By agent: its calls that have ended.
    made: SortedMap<usize, u64>,
    /// `None` if none can fail.
    pub(crate) failed: Option<u64>,
    /// The calls that failed in all their attempts; `None` if agents never give up.
    pub(crate) abandoned: Option<u64>,
    /// By client: the agent that makes its next request.
    turns: Vec<usize>,
    /// `None` where the scenario sets none.
    pub(crate) tokens: Option<u64>,
    pub(crate) price: Option<f64>,
    /// When the latest turn began, and the first of those that were missed in a row.
    pub(super) turn_began: Time,
    stopped_since: Option<Time>,
    /// The longest time for which all work waited for agents that were down, or for their providers.
    pub(crate) longest_stop: Option<Duration>,
}

fn of_agent<T: Copy>(list: &[T], agent: usize) -> Option<T> {
    list.get(agent % list.len().max(1)).copied()
}

impl Calls {
    /// `None` if clients call no model.
    pub(super) fn new(
        settings: ModelCalls,
        failures: CallFailures,
        providers: Providers,
        seed: u64,
        clients: usize,
        start: Time,
    ) -> Option<Self> {
        let providers = providers.in_effect(&failures);
        (settings.agents() > 0).then(|| Self {
            failed: (failures.can_fail() || providers.apply()).then_some(0),
            abandoned: (failures.attempts() < u64::MAX).then_some(0),
            attempts: providers.apply().then(|| {
                let traffic = Traffic::new(providers, failures.clone(), seed);
                let traffic = traffic.with_tokens(settings.tokens.clone());
                Box::new(Attempts::new(traffic, clients, failures.attempts()))
            }),
            failures,
            seed,
            made: SortedMap::new(),
            turns: (0..clients).collect(),
            tokens: settings.tokens.first().map(|_| 0),
            price: settings.price.first().map(|_| 0.0),
            settings,
            turn_began: start,
            stopped_since: None,
            longest_stop: None,
        })
    }

    pub(crate) fn agent(&self, client: ClientId) -> usize {
        self.turns[client.0 as usize]
    }

    /// How long the last attempt of the next call of a client takes.
    pub(super) fn thinking(&self, client: ClientId) -> Option<DurationRange> {
        let agent = self.agent(client);
        self.settings.thinking_of(agent)?;
        Some(self.make(agent, self.next_number(agent)).1)
    }

    /// The time that the next call of a client loses to attempts that fail.
    pub(super) fn time_of_failures(&self, client: ClientId) -> Duration {
        let agent = self.agent(client);
        self.make(agent, self.next_number(agent)).0.time
    }

    /// Begins a call whose attempts are made one by one; `false` if calls are not made so.
    pub(super) fn begin(&mut self, client: ClientId, earliest_request: Time) -> bool {
        let agent = self.agent(client);
        let number = self.next_number(agent);
        let Some(attempts) = &mut self.attempts else { return false };
        let thinking = self.settings.thinking_of(agent).cloned().unwrap_or(CallTime::INSTANT);
        let call = attempts.traffic.call(agent, number, &thinking);
        attempts.begin(client, call, earliest_request);
        true
    }

    /// Makes the next attempt of such a call, and returns when the client is due again.
    pub(crate) fn attempt(&mut self, client: ClientId, now: Time, is_absent: bool) -> Option<Time> {
        let progress = self.attempts.as_mut()?.next(client, now, is_absent)?;
        self.failed = self.failed.map(|count| count + u64::from(progress.is_refused));
        self.longest_stop = self.longest_stop.max(progress.stop);
        Some(progress.due)
    }

    fn next_number(&self, agent: usize) -> u64 {
        self.made.get(&agent).copied().unwrap_or(0)
    }

    fn make(&self, agent: usize, number: u64) -> (Failures, DurationRange) {
        let thinking = self.settings.thinking_of(agent).cloned().unwrap_or(CallTime::INSTANT);
        let call = CallId { seed: self.seed, agent, number };
        self.failures.make(call, &thinking, self.failures.attempts())
    }

    /// Charges the call of a client and returns `true`, if it has failed in all its attempts.
    pub(super) fn abandon(&mut self, client: ClientId) -> bool {
        let agent = self.agent(client);
        let completed = match &mut self.attempts {
            _ if self.abandoned.is_none() => None,
            Some(attempts) => attempts.given_up[client.0 as usize].take(),
            None => {
                let (failures, _) = self.make(agent, self.next_number(agent));
                failures.is_given_up.then_some(failures.count)
            }
        };
        completed.map(|failed| self.pay(agent, failed, true)).is_some()
    }

    /// Charges the call that led to a request. To send the request again costs no call.
    pub(super) fn charge(&mut self, client: ClientId) {
        let agent = self.agent(client);
        self.charge_call(agent, self.next_number(agent));
        self.stopped_since = None;
        self.pass_turn(client);
    }

    /// Charges the call of an agent that has this number, with its failed attempts.
    pub(crate) fn charge_call(&mut self, agent: usize, number: u64) {
        let (failures, _) = self.make(agent, number);
        self.pay(agent, failures.count, failures.is_given_up);
    }

    fn pay(&mut self, agent: usize, failed: u64, is_given_up: bool) {
        *self.made.entry(agent).or_default() += 1;
        self.failed = self.failed.map(|count| count + failed);
        self.abandoned = self.abandoned.map(|count| count + u64::from(is_given_up));

        let attempts = failed + u64::from(!is_given_up);
        let tokens = self.tokens.zip(of_agent(&self.settings.tokens, agent));
        self.tokens = tokens.map(|(sum, each)| sum.saturating_add(each.saturating_mul(attempts)));
        let price = self.price.zip(of_agent(&self.settings.price, agent));
        self.price = price.map(|(sum, each)| sum + each * attempts as f64);
    }

    /// Ends the turn of an agent that is down. Where there is no other client, all work has waited for it.
    pub(super) fn miss_turn(&mut self, client: ClientId, now: Time) {
        if self.turns.len() == 1 {
            let since = *self.stopped_since.get_or_insert(self.turn_began);
            self.longest_stop = self.longest_stop.max(Some(now.since(since)));
        }
        self.pass_turn(client);
    }

    pub(super) fn pass_turn(&mut self, client: ClientId) {
        let (clients, agents) = (self.turns.len(), self.settings.agents());
        if clients < agents {
            let next = self.agent(client) + clients;
            self.turns[client.0 as usize] = if next < agents { next } else { client.0 as usize };
        }
    }
}
