//! The model calls of a run: which agent makes the next request of a client, and what all calls have cost.

use crate::interface::model_calls::ModelCalls;
use crate::values::id::ClientId;
use crate::values::time::DurationRange;

#[derive(Clone)]
pub(crate) struct Calls {
    settings: ModelCalls,
    /// By client: the agent that makes its next request.
    turns: Vec<usize>,
    /// `None` where the scenario sets none.
    pub(crate) tokens: Option<u64>,
    pub(crate) price: Option<f64>,
}

fn of_agent<T: Copy>(list: &[T], agent: usize) -> Option<T> {
    list.get(agent % list.len().max(1)).copied()
}

impl Calls {
    /// `None` if clients call no model.
    pub(super) fn new(settings: ModelCalls, clients: usize) -> Option<Self> {
        (settings.agents() > 0).then(|| Self {
            turns: (0..clients).collect(),
            tokens: settings.tokens.first().map(|_| 0),
            price: settings.price.first().map(|_| 0.0),
            settings,
        })
    }

    pub(super) fn agent(&self, client: ClientId) -> usize {
        self.turns[client.0 as usize]
    }

    /// How long the next call of a client takes.
    pub(super) fn thinking(&self, client: ClientId) -> Option<DurationRange> {
        of_agent(&self.settings.thinking, self.agent(client))
    }

    /// Charges the call that led to a request. Retries of the request are free.
    pub(super) fn charge(&mut self, client: ClientId) {
        let agent = self.agent(client);
        let tokens = self.tokens.zip(of_agent(&self.settings.tokens, agent));
        self.tokens = tokens.map(|(sum, more)| sum.saturating_add(more));
        let price = self.price.zip(of_agent(&self.settings.price, agent));
        self.price = price.map(|(sum, more)| sum + more);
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
