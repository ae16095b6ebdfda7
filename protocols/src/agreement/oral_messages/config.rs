//! The configuration of oral messages: the keys of `[protocol]`, the message count, the traitors
//! tolerated, and validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use crate::agreement::generals::round_errors;

/// The most messages of a run: every one is a branch of some general's tree.
pub(crate) const MESSAGES_MAX: u64 = 1_000_000;

/// Which generals give orders.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Form {
    /// The first node alone, the commander; the others are lieutenants (Lamport, Shostak and Pease
    /// 1982).
    #[default]
    General,
    /// All generals: each learns the order of every other, and the majority of all is decided
    /// (interactive consistency: Pease, Shostak and Lamport, J. ACM 27(2), 1980).
    Interactive,
}

/// Settings of oral messages.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Which generals give orders.
    pub form: Form,
    /// Recursion depth m of OM(m), below n: there are m + 1 rounds, and up to a million messages
    /// that grow like n to the m + 1. ⌊(n−1)/3⌋ by default; more need `allow_unsafe = true`.
    pub m: Option<u32>,
    /// Duration of a round, above zero; longer than the maximum message delay.
    #[schemars(extend("x-round-trip" = "fits"))]
    pub round: Duration,
    /// Default order of a general that received none: an option by its position, from 0; the last
    /// if there are fewer.
    pub default: u8,
}

impl Default for Config {
    fn default() -> Self {
        Self { form: Form::General, m: None, round: Duration::from_millis(100), default: 1 }
    }
}

/// The messages of OM(m) among n generals who all speak when they should, the commander's included:
/// M(n, m) = (n−1)(1 + M(n−1, m−1)) with M(n, 0) = n−1, or round by round (n−1) + (n−1)(n−2) + …
/// Beyond `u64` it is `u64::MAX`.
pub fn messages(n: u32, m: u32) -> u64 {
    let (mut sum, mut in_round) = (0_u64, 1_u64);
    for named in 1..=u64::from(m) + 1 {
        in_round = in_round.saturating_mul(u64::from(n).saturating_sub(named));
        sum = sum.saturating_add(in_round);
        if in_round == 0 || sum == u64::MAX {
            break;
        }
    }
    sum
}

impl Config {
    /// The depth of the recursion.
    pub fn depth(&self, cluster: Cluster) -> u32 {
        self.m.unwrap_or((cluster.n - 1) / 3)
    }

    /// The number of rounds, m + 1.
    pub fn rounds(&self, cluster: Cluster) -> u32 {
        self.depth(cluster).saturating_add(1)
    }

    /// How many messages are sent if nobody is faulty.
    pub fn messages(&self, cluster: Cluster) -> u64 {
        let commanders = match self.form {
            Form::General => 1,
            Form::Interactive => u64::from(cluster.n),
        };
        messages(cluster.n, self.depth(cluster)).saturating_mul(commanders)
    }

    /// How many traitors are survived: m if n > 3m, and fewer otherwise.
    ///
    /// Lemma 1 of the paper: a loyal commander is obeyed by OM(m) among t traitors if n > 2t + m.
    /// If the commander is a traitor and t ≤ m, there is one traitor fewer among the commanders of
    /// the next level, which are n − 1 and use OM(m−1); so they need no more than the same.
    pub(crate) fn traitors_survived(&self, cluster: Cluster) -> u32 {
        let depth = self.depth(cluster);
        depth.min((cluster.n - 1).saturating_sub(depth) / 2)
    }

    pub(super) fn config_errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let (n, m) = (cluster.n, self.depth(cluster));
        let mut errors = round_errors(self.round);
        let messages = self.messages(cluster);
        if m >= n {
            errors.refuse("m", format!("m is {m}, but must be less than nodes = {n}"));
        } else if messages > MESSAGES_MAX {
            let reason =
                format!("m = {m} takes more than {MESSAGES_MAX} messages: write a smaller m");
            errors.refuse("m", reason);
        } else if u64::from(n) <= 3 * u64::from(m) {
            let (safe, least) = ((n - 1) / 3, 3 * m + 1);
            let reason = format!(
                "m is {m}, but {n} generals tolerate at most {safe}: write nodes = {least} or more"
            );
            errors.add("m", reason, true);
        }
        errors.0
    }
}
