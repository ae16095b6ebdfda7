//! The model calls of a run: which agent makes the next request of a client, and what all calls have cost.

use crate::interface::model_calls::ModelCalls;
use crate::values::id::ClientId;
use crate::values::time::{Duration, DurationRange, Time};

#[derive(Clone)]
pub(crate) struct Calls {
    settings: ModelCalls,
    /// By client: the agent that makes its next request.
    turns: Vec<usize>,
    /// `None` where the scenario sets none.
    pub(crate) tokens: Option<u64>,
    pub(crate) price: Option<f64>,
    /// When the latest turn began, and the first of those that were missed in a row.
    pub(super) turn_began: Time,
    stopped_since: Option<Time>,
    /// The longest time for which all work waited for agents that were down.
    pub(crate) longest_stop: Option<Duration>,
}

fn of_agent<T: Copy>(list: &[T], agent: usize) -> Option<T> {
    list.get(agent % list.len().max(1)).copied()
}

impl Calls {
    /// `None` if clients call no model.
    pub(super) fn new(settings: ModelCalls, clients: usize, start: Time) -> Option<Self> {
        (settings.agents() > 0).then(|| Self {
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

    /// How long the next call of a client takes.
    pub(super) fn thinking(&self, client: ClientId) -> Option<DurationRange> {
        self.settings.time_of(self.agent(client))
    }

    /// Charges the call that led to a request. Retries of the request are free.
    pub(super) fn charge(&mut self, client: ClientId) {
        self.charge_agent(self.agent(client));
        self.stopped_since = None;
        self.pass_turn(client);
    }

    pub(crate) fn charge_agent(&mut self, agent: usize) {
        let tokens = self.tokens.zip(of_agent(&self.settings.tokens, agent));
        self.tokens = tokens.map(|(sum, more)| sum.saturating_add(more));
        let price = self.price.zip(of_agent(&self.settings.price, agent));
        self.price = price.map(|(sum, more)| sum + more);
    }

    /// Ends the turn of an agent that is down. Where there is no other client, all work has waited for it.
    pub(super) fn miss_turn(&mut self, client: ClientId, now: Time) {
        if self.turns.len() == 1 {
            let since = *self.stopped_since.get_or_insert(self.turn_began);
            self.longest_stop = self.longest_stop.max(Some(now.since(since)));
        }
        self.pass_turn(client);
    }

    fn pass_turn(&mut self, client: ClientId) {
        let (clients, agents) = (self.turns.len(), self.settings.agents());
        if clients < agents {
            let next = self.agent(client) + clients;
            self.turns[client.0 as usize] = if next < agents { next } else { client.0 as usize };
        }
    }
}
