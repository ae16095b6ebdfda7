//! When the clients of a store fail a request and go on to the next.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::interface::workload::Workload;
use crate::values::time::Duration;

/// The key of `[workload]` by which clients give up.
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct GivingUp {
    /// Time after which a client fails a request and goes on, as a driver does: a duration, "deadline" or "never".
    /// Default: never; under a fault, the presets of quorum stores fail it once they could have tried every node.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    fail_after: Option<Written>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "a duration such as \"2s\", or \"deadline\" or \"never\"")]
#[schemars(inline)]
enum Written {
    Word(Word),
    Time(Duration),
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
enum Word {
    /// At the deadline of the request.
    Deadline,
    /// The client repeats a request until it is answered.
    Never,
}

impl GivingUp {
    /// Returns whether clients fail requests at all.
    pub const fn is_set(&self) -> bool {
        !matches!(self.fail_after, None | Some(Written::Word(Word::Never)))
    }

    /// Returns whether the application asks again after an attempt that may take this long.
    pub fn outlasts(&self, attempt: Duration) -> bool {
        match self.fail_after {
            Some(Written::Time(time)) => time > attempt,
            _ => !self.is_set(),
        }
    }

    /// How long a client waits for a request in all; `None` if until it is answered.
    pub(crate) fn after(&self, workload: &Workload) -> Option<Duration> {
        match self.fail_after? {
            Written::Word(Word::Deadline) => Some(workload.deadline.unwrap_or(workload.timeout)),
            Written::Word(Word::Never) => None,
            Written::Time(time) => Some(time),
        }
    }

    /// The key and the reason, if its value is invalid.
    pub(crate) fn error(&self, workload: &Workload) -> Option<(&'static str, String)> {
        let reason =
            "fail_after is 0, so every request would fail: write a longer time, or \"never\"";
        self.after(workload)
            .filter(|time| time.is_zero())
            .map(|_| ("fail_after", reason.to_owned()))
    }
}
