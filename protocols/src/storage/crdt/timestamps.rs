//! The key of `[protocol]` that says how a last-writer-wins register stamps its writes.

use super::Config;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Source of timestamps.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Source {
    /// The writer's clock, but later than every write that the writer has seen.
    Hybrid,
    /// The writer's clock alone.
    WallClock,
}

impl Config {
    /// The timestamp of a write, from the writer's clock and the latest timestamp that it has seen.
    pub(super) fn timestamp(&self, clock: u64, latest: u64) -> u64 {
        match self.timestamps {
            None | Some(Source::Hybrid) => clock.max(latest + 1),
            Some(Source::WallClock) => clock,
        }
    }
}
