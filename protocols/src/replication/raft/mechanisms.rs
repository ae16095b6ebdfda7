//! The keys of `[protocol]` that choose the mechanisms of Raft's libraries in place of those of the paper.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::settings::ConfigError;

use super::config::Config;
use crate::support::config_errors::ConfigErrors;

/// How an election timer runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Timers {
    /// Each message of the leader sets it anew.
    Reset,
    /// It counts whole heartbeat intervals, in a phase of the server's own (etcd).
    Ticks,
    /// It runs on, and at its end the server looks whether it has heard a leader within the shortest timeout. Until
    /// then it refuses votes (hashicorp/raft).
    FreeRunning,
}

/// What waits while a leader's disk syncs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LeaderWrites {
    /// Nothing, unless the disk is stalled (dissertation, 10.2.1).
    Parallel,
    /// All later messages, heartbeats too: one loop sends and writes (etcd, `raftNode.start`).
    Blocking,
    /// The entries themselves and all answers, but no heartbeat (hashicorp/raft, `dispatchLogs` and `heartbeat`).
    First,
}

impl Config {
    #[inline]
    pub(super) fn timers(&self) -> Timers {
        self.timers.unwrap_or(Timers::Reset)
    }

    /// Whether a leader sends entries only once it has them on its own disk.
    pub(super) fn writes_first(&self) -> bool {
        self.leader_writes == Some(LeaderWrites::First)
    }

    pub(super) fn leaves_on_stop(&self) -> bool {
        self.leave_on_stop == Some(true)
    }

    pub(super) fn errors_of_timers(&self) -> Vec<ConfigError> {
        let (heartbeat, range) = (self.heartbeat, self.election_timeout);
        let mut errors = ConfigErrors::default();
        if let Some(lease) = self.leader_lease.filter(|lease| *lease <= heartbeat) {
            errors.refuse(
                "leader_lease",
                format!(
                    "leader_lease is {lease}, but must be longer than the heartbeat, {heartbeat}"
                ),
            );
        }
        // A constant is plain to see and gets a warning. This range would silently become one.
        let span = range.max.saturating_sub(range.min);
        if self.timers == Some(Timers::Ticks) && !span.is_zero() && span < heartbeat * 2 {
            let reason = format!(
                "election_timeout is {range}, but must span two ticks of {heartbeat}, or all servers draw the same"
            );
            errors.refuse("election_timeout", reason);
        }
        errors.0
    }
}
