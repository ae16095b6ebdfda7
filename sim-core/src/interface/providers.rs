//! The providers of models. Agents that share one share its rate limit and its outages, so their calls fail together.

mod rate_limit;
mod traffic;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::rate_limit::RateLimit;
pub use self::traffic::{Attempt, Call, CallResult, Served, Traffic};
use crate::interface::call_failures::CallFailures;
use crate::values::time::{Duration, Time};

/// The pause between attempts doubles at most so many times.
const DOUBLINGS: u64 = 6;

/// Keys of `[workload]` for providers and retries. A problem accepts them by naming this group among its
/// `GROUPS`, beside those of [`CallFailures`]. They apply to closed loops.
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Providers {
    /// Name of the provider of each agent's model; a list that is too short starts over. By default all agents share
    /// one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub provider: Vec<String>,
    /// Calls that each provider accepts, such as "50/min": so many at once, and then at that rate. It refuses further
    /// calls immediately and free of charge.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub rate_limit: Option<RateLimit>,
    /// Other values of `rate_limit` for single providers, as in `rate_limits.NAME`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub rate_limits: BTreeMap<String, RateLimit>,
    /// Tokens that each provider accepts, such as "30000/min", in the same way. A call takes its `tokens` when it begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "tokens or answers"))]
    pub token_limit: Option<RateLimit>,
    /// Other values of `token_limit` for single providers, as in `token_limits.NAME`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    pub token_limits: BTreeMap<String, RateLimit>,
    /// Whether an agent that a limit refuses waits for as long as the header `Retry-After` says, and does not back off;
    /// default: true. Like the SDKs, it ignores a wait of more than 60 s. The header has the whole seconds until the limit admits that call.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "rate_limit or rate_limits or token_limit or token_limits"))]
    pub obeys_retry_after: Option<bool>,
    /// Provider that is down, or "all". It refuses calls, and those that are under way fail.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub provider_down: Option<String>,
    /// Time at which that provider goes down; default: from the start.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "provider_down"))]
    pub down_at: Option<Duration>,
    /// Time for which that provider is down; default: permanently.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "provider_down"))]
    pub down_for: Option<Duration>,
    /// Pause before the first retry of a failed call, at least 1 ms. It doubles with each retry, up to 64 times this.
    /// Default: 1 s where a provider can refuse calls, and otherwise no pause.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "call_errors or call_hangs or call_timeout or rate_limit or rate_limits or token_limit or token_limits or provider_down"))]
    pub call_backoff: Option<Duration>,
    /// Whether each of these pauses is drawn between half and one and a half times its length; default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "call_backoff or rate_limit or rate_limits or token_limit or token_limits or provider_down"))]
    pub call_jitter: Option<bool>,
}

impl Providers {
    /// The value of `provider_down` for all providers.
    pub const ALL: &str = "all";

    /// The default of `call_backoff`.
    pub const BACKOFF: Duration = Duration::from_secs(1);

    /// The shortest `call_backoff`. A refusal takes no time, so an agent without a pause would retry forever at one instant.
    pub const SHORTEST_BACKOFF: Duration = Duration::from_millis(1);

    /// Whether a provider can refuse a call.
    pub fn can_refuse(&self) -> bool {
        self.has_limits() || self.provider_down.is_some()
    }

    /// Whether a provider limits calls or tokens.
    pub fn has_limits(&self) -> bool {
        let of_single = !self.rate_limits.is_empty() || !self.token_limits.is_empty();
        of_single || self.rate_limit.is_some() || self.token_limit.is_some()
    }

    /// The limits of an agent's provider: on calls, and on tokens.
    pub fn limits_of(&self, agent: usize) -> [Option<RateLimit>; 2] {
        let provider = self.of(agent);
        [
            self.rate_limits.get(provider).copied().or(self.rate_limit),
            self.token_limits.get(provider).copied().or(self.token_limit),
        ]
    }

    /// Whether these settings change any call.
    pub fn apply(&self) -> bool {
        self.can_refuse() || self.call_backoff.is_some()
    }

    /// The settings that take effect beside these failures: where no call can fail, nobody backs off.
    #[must_use]
    pub fn in_effect(self, failures: &CallFailures) -> Self {
        if self.can_refuse() || failures.can_fail() { self } else { Self::default() }
    }

    /// The longest time that an agent pauses before so many retries together.
    pub fn longest_pauses(&self, retries: u64) -> Duration {
        let growing = retries.min(DOUBLINGS);
        let units = ((1_u64 << growing) - 1)
            .saturating_add((retries - growing).saturating_mul(1 << DOUBLINGS));
        let nanos = self.backoff(0).as_nanos().saturating_mul(units);
        let jitter = if self.has_jitter() { nanos / 2 } else { 0 };
        Duration::from_nanos(nanos.saturating_add(jitter)).min(Duration::LONGEST)
    }

    fn has_jitter(&self) -> bool {
        self.call_jitter != Some(false)
    }

    /// The mean pause after so many earlier pauses.
    fn backoff(&self, pauses: u64) -> Duration {
        let first = self.call_backoff.unwrap_or(Self::BACKOFF).max(Self::SHORTEST_BACKOFF);
        let nanos = first.as_nanos().saturating_mul(1 << pauses.min(DOUBLINGS));
        Duration::from_nanos(nanos).min(Duration::LONGEST)
    }

    /// The name of an agent's provider; empty if providers have no names.
    fn of(&self, agent: usize) -> &str {
        self.provider.get(agent % self.provider.len().max(1)).map_or("", String::as_str)
    }

    /// From when until when a provider is down.
    fn outage(&self, provider: &str) -> Option<std::ops::Range<Time>> {
        self.provider_down.as_deref().filter(|down| [provider, Self::ALL].contains(down))?;
        let start = Time::ZERO + self.down_at.unwrap_or_default();
        Some(start..self.down_for.map_or(Time::NEVER, |length| start + length))
    }
}
