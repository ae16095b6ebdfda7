//! The keys of a file that has a job.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sim_core::call_time::CallTime;
use sim_core::rng::Ratio;
use sim_core::time::Duration;

use crate::cluster::words::{Command, Scalar};

/// A program that calls models and tools, ends, and prints a result.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Job")]
pub(crate) struct JobKeys {
    /// What runs at the start, and again after each kill.
    pub(crate) command: Command,
    /// What runs once and without faults, to prepare the disk.
    pub(crate) prepare: Option<Command>,
    /// Further variables of the environment. None is inherited.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) env: BTreeMap<String, Scalar>,
    /// Files on the new disk, each with its text.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) files: BTreeMap<String, Scalar>,
    /// Time within which it must end, whatever fails; by default one hour.
    #[serde(default = "one_hour")]
    pub(crate) deadline: Duration,
    /// Most requests that it may send to the provider, with those that fail.
    pub(crate) most_calls: Option<u64>,
    /// Most money that its calls may cost.
    pub(crate) most_cost: Option<f64>,
    /// Regular expression that a line of its output must match.
    pub(crate) result: Option<String>,
    /// Number of failed requests and kills after which it must still succeed; by default 3.
    #[serde(default = "three")]
    pub(crate) tolerates: u32,
    /// Providers without which it may give up, although another one is up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) needs: Vec<String>,
    /// Fields of its requests that the provider accepts without an effect, although it does not know or simulate them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) extra_fields: Vec<String>,
    /// Hosts that it may look for in vain, such as that of its telemetry. Any other leaves the test undecided.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) unreachable: Vec<String>,
    /// Whether runs share its start, such as the imports of an interpreter; by default true.
    #[serde(default = "yes")]
    pub(crate) snapshot: bool,
}

/// A model that the provider serves.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "JobAgent")]
pub(crate) struct Agent {
    /// Name of the model, as requests have it.
    pub(crate) name: String,
    /// Time of a call; by default from 2 to 10 s.
    pub(crate) thinking: Option<CallTime>,
    /// Tokens of a call; by default one for every four bytes of the request and the answer.
    pub(crate) tokens: Option<u64>,
    /// Cost of a call.
    pub(crate) price: Option<f64>,
    /// Further cost for a million tokens of requests.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) input_price: Option<f64>,
    /// Further cost for a million tokens of answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) output_price: Option<f64>,
    /// Most tokens of a request; by default 200,000, and 8,192 for each text to embed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) context_window: Option<u64>,
    /// Probability that it gives the right answer, where the script also has wrong ones.
    pub(crate) competence: Option<Ratio>,
    /// Probability that a call returns an error.
    pub(crate) call_errors: Option<Ratio>,
    /// Probability that a call hangs.
    pub(crate) call_hangs: Option<Ratio>,
    /// Name of its provider. The models of one share its limits and its outages.
    pub(crate) provider: Option<String>,
}

/// What models answer to some requests.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "JobAnswer")]
pub(crate) struct Answer {
    /// Regular expression that the last message of a request must match.
    pub(crate) when: Option<String>,
    /// Text that this message must contain. Of several that it does, the longest counts.
    pub(crate) question: Option<Scalar>,
    /// The only model that answers so.
    pub(crate) agent: Option<Scalar>,
    /// The text of the answer.
    pub(crate) answer: Option<Scalar>,
    /// Other texts, of which a model gives one when it errs or lies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) wrong: Vec<Scalar>,
    /// In place of a text, the name of the tool that the model calls.
    pub(crate) call: Option<String>,
    /// The arguments of that call; by default an example of the tool's schema.
    pub(crate) arguments: Option<BTreeMap<String, Json>>,
}

/// An HTTP endpoint at which requests have effects.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "JobTool")]
pub(crate) struct Tool {
    /// Its address, such as `http://payments/refunds`. It also serves the paths below that.
    pub(crate) url: String,
    /// Body of its replies; by default JSON with the number of the effect.
    pub(crate) reply: Option<String>,
    /// Most effects that a job may have here. Without it, only equal requests count as repeated.
    pub(crate) most_effects: Option<u64>,
    /// Fewest effects that a job which succeeds must have had here; by default `most_effects`, or else as many as
    /// without incidents.
    pub(crate) least_effects: Option<u64>,
    /// Whether a request with a known key gets the first reply and has no effect; by default true.
    #[serde(default = "yes")]
    pub(crate) idempotency_keys: bool,
    /// Name of the header or the field that has that key; by default any header with "idempotency" in its name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) key_name: Option<String>,
    /// Time that a request takes; by default 200 ms.
    pub(crate) time: Option<CallTime>,
}

const fn one_hour() -> Duration {
    Duration::from_secs(3_600)
}

const fn three() -> u32 {
    3
}

const fn yes() -> bool {
    true
}
