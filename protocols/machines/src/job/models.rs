//! The models of a job, and their providers.

use serde_json::json;
use sim_core::call_failures::CallFailures;
use sim_core::providers::Providers;
use sim_core::rng::Ratio;

use super::api::Rejection;
use super::keys::Agent;
use super::{Job, Mistakes, Written, quote};

/// The prices by token are for so many.
const MILLION: f64 = 1e6;

/// The table `[providers]`, with the provider of each agent.
pub(super) fn settings(written: Written<'_>, mistakes: &mut Mistakes) -> Providers {
    let mut providers = written.providers.cloned().unwrap_or_default();
    for key in ["provider", "obeys_retry_after", "call_backoff", "call_jitter"] {
        if !json!(providers)[key].is_null() {
            let reason =
                "remove this: each [[agent]] names its provider, and retries are up to the job";
            mistakes.push((format!("providers.{key}"), reason.to_owned()));
        }
    }

    for (place, agent) in written.agents.iter().enumerate() {
        let mut refuse = |key: &str, reason: &str| {
            mistakes.push((format!("agent[{place}].{key}"), reason.to_owned()));
        };
        if written.agents[..place].iter().any(|other| other.name == agent.name) {
            refuse("name", "two agents have this name");
        }
        for (key, price) in ["price", "input_price", "output_price"].into_iter().zip(agent.prices())
        {
            if price.is_some_and(|price| price.is_nan() || price < 0.0) {
                refuse(key, "it must be at least 0");
            }
        }
        if failures(std::slice::from_ref(agent)).is_none() {
            refuse("name", "`call_errors` and `call_hangs` can be at most 99%");
        }
        providers.provider.push(agent.provider.clone().unwrap_or_default());
    }

    let down = providers.provider_down.iter().filter(|name| *name != Providers::ALL);
    let named = down.chain(providers.rate_limits.keys()).chain(providers.token_limits.keys());
    let needed = written.job.needs.iter().map(|name| ("job.needs", name));
    for (key, name) in named.map(|name| ("providers", name)).chain(needed) {
        if !providers.provider.contains(name) {
            mistakes.push((key.to_owned(), format!("no [[agent]] has the provider {name:?}")));
        }
    }
    providers
}

/// `None` if a probability is too high.
pub(super) fn failures(agents: &[Agent]) -> Option<CallFailures> {
    let shares = |share: fn(&Agent) -> Option<Ratio>| {
        Vec::from_iter(agents.iter().map(|agent| share(agent).unwrap_or(Ratio::NEVER)))
    };
    let keys = json!({ "call_errors": shares(|it| it.call_errors), "call_hangs": shares(|it| it.call_hangs) });
    serde_json::from_value(keys).ok()
}

impl Agent {
    const fn prices(&self) -> [Option<f64>; 3] {
        [self.price, self.input_price, self.output_price]
    }

    pub(super) fn has_price(&self) -> bool {
        self.prices().iter().any(Option::is_some)
    }

    /// What a call costs that reads and writes so many tokens.
    pub(super) fn cost(&self, [input, output]: [u64; 2]) -> Option<f64> {
        let [of_call, of_input, of_output] = self.prices().map(Option::unwrap_or_default);
        self.has_price()
            .then(|| of_call + (of_input * input as f64 + of_output * output as f64) / MILLION)
    }
}

impl Job {
    /// The model with this name, and its place. Without a team, one agent stands for all models.
    pub(super) fn agent(&self, model: &str) -> Result<(usize, Agent), Rejection> {
        if self.agents.is_empty() {
            return Ok((0, Agent { name: model.to_owned(), ..Agent::default() }));
        }
        let Some(place) = self.agents.iter().position(|agent| agent.name == model) else {
            let names =
                Vec::from_iter(self.agents.iter().map(|agent| agent.name.as_str())).join(", ");
            return Err(Rejection::NotSimulated(format!(
                "is asked for the model {}, but the team has only {names}. Add an [[agent]] of that name",
                quote(model)
            )));
        };
        Ok((place, self.agents[place].clone()))
    }

    /// Whether this is the name of a provider, and the team has another.
    pub(super) fn is_one_of_several_providers(&self, name: &str) -> bool {
        let count = self.agents.iter().filter(|it| it.provider.as_deref() == Some(name)).count();
        0 < count && count < self.agents.len()
    }
}
