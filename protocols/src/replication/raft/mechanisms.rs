//! The keys of `[protocol]` that choose the mechanisms of Raft's libraries in place of those of the paper.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::extras::ExtraKeys;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::config::Config;
use crate::support::config_errors::ConfigErrors;

/// How an election timer runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Timers {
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
pub(super) enum LeaderWrites {
    /// Nothing, unless the disk is stalled (dissertation, 10.2.1).
    Parallel,
    /// All later messages, heartbeats too: one loop sends and writes (etcd, `raftNode.start`).
    Blocking,
    /// The entries themselves and all answers, but no heartbeat (hashicorp/raft, `dispatchLogs` and `heartbeat`).
    First,
}

// Keys without a value are not written out, so that stored scenarios keep their text.
#[derive(Clone, Copy, Debug, Default, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Mechanisms {
    /// How election timers run: `reset` by each message of the leader (the default), in whole `ticks` of one heartbeat
    /// as in etcd, or `free-running` as in hashicorp/raft.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) timers: Option<Timers>,
    /// Time without a quorum after which a leader with `check_quorum` steps down, above one heartbeat; default: the
    /// shortest election timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    #[schemars(extend("x-needs" = "check_quorum"))]
    pub(super) leader_lease: Option<Duration>,
    /// What waits while the leader's disk syncs: nothing (`parallel`, the default), all later messages as in etcd
    /// (`blocking`), or entries and answers but no heartbeat as in hashicorp/raft (`first`).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) leader_writes: Option<LeaderWrites>,
    /// Whether a leader that is stopped hands over before it exits; default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) transfer_on_stop: Option<bool>,
    /// Whether a leader that is removed hands over; default: `transfer`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) transfer_on_removal: Option<bool>,
    /// Whether a server that is stopped leaves the members, which shrinks the quorum, and joins again when it
    /// restarts; default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub(super) leave_on_stop: Option<bool>,
}

impl Mechanisms {
    pub(super) const KEYS: ExtraKeys = ExtraKeys::of::<Self>(&[
        "timers",
        "leader_lease",
        "leader_writes",
        "transfer_on_stop",
        "transfer_on_removal",
        "leave_on_stop",
    ]);

    pub(super) fn config_errors(&self, config: &Config) -> Vec<ConfigError> {
        let (heartbeat, range) = (config.heartbeat, config.election_timeout);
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
