//! Clients that are agents: each of their requests is the result of one call of a language model.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::call_time::CallTime;
use crate::values::time::DurationRange;

/// Keys of `[workload]` for the time and the cost of model calls. A problem accepts them by naming
/// this group among its `GROUPS`, and lists [`Described::PRICE`](crate::meaning::Described::PRICE) after its own
/// among its metrics. If there are fewer clients than entries in a list, the agents take turns at the clients.
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ModelCalls {
    /// Time of the model call before each request, by agent; a list that is too short starts over. With a `rate`,
    /// calls overlap.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) thinking: Vec<CallTime>,
    /// Tokens of the model call before each request, by agent; a list that is too short starts over.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) tokens: Vec<u64>,
    /// Price of the model call before each request in any currency, by agent; a list that is too short starts over.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "prices")]
    pub(crate) price: Vec<f64>,
}

impl ModelCalls {
    /// From the fastest to the slowest call of an agent; `None` if calls take no time.
    pub fn time_of(&self, agent: usize) -> Option<DurationRange> {
        self.thinking_of(agent).map(CallTime::span)
    }

    /// How long the calls of an agent take; `None` if they take no time.
    pub fn thinking_of(&self, agent: usize) -> Option<&CallTime> {
        self.thinking.get(agent % self.thinking.len().max(1))
    }

    /// The length of the longest list; 0 if clients call no model.
    pub(crate) fn agents(&self) -> usize {
        self.thinking.len().max(self.tokens.len()).max(self.price.len())
    }
}

fn prices<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Vec<f64>, D::Error> {
    let prices = Vec::<f64>::deserialize(from)?;
    match prices.iter().find(|price| !(price.is_finite() && **price >= 0.0)) {
        Some(price) => {
            Err(serde::de::Error::custom(format!("price has {price}, but must be 0 or more")))
        }
        None => Ok(prices),
    }
}
