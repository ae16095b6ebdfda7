//! The key of `[protocol]` that says how a last-writer-wins register stamps its writes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::extras::ExtraKeys;

/// Source of timestamps.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Source {
    /// The writer's clock, but later than every write that the writer has seen.
    Hybrid,
    /// The writer's clock alone.
    WallClock,
}

// Keys without a value are not written out, so that stored scenarios keep their text.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Timestamps {
    /// Timestamps of writes: `hybrid` (the default) ones are later than every write that the writer has seen. With
    /// `wall-clock`, a writer whose clock is behind loses to earlier writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "type=lww-register"))]
    #[schemars(extend("x-assumed" = "hybrid timestamps"))]
    timestamps: Option<Source>,
}

impl Timestamps {
    pub(super) const KEYS: ExtraKeys = ExtraKeys::of::<Self>(&["timestamps"]);

    /// The timestamp of a write, from the writer's clock and the latest timestamp that it has seen.
    pub(super) fn of_write(self, clock: u64, latest: u64) -> u64 {
        match self.timestamps {
            None | Some(Source::Hybrid) => clock.max(latest + 1),
            Some(Source::WallClock) => clock,
        }
    }
}
