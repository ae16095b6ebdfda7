//! The keys of `[protocol]` for Raft, and their validation.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::Cluster;
use sim_core::rng::Ratio;
use sim_core::settings::ConfigError;
use sim_core::time::{Duration, DurationRange};

use super::expiry::Expiry;
use super::mechanisms::LeaderWrites;
use super::mechanisms::Timers;
use super::membership::MOST_NODES;
use super::reads::Reads;
use super::reconfiguration::{ChangesAt, MemberChanges};
use crate::replication::machine::Kind;
use crate::support::config_errors::ConfigErrors;

use crate::replication::FirstLeader;

/// Settings of Raft.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend("x-features" = [
    { "reads": "read_index" },
    { "reads": "lease", "check_quorum": true, "clock_drift_bound": "30%" },
    { "max_staleness": "200ms", "clock_drift_bound": "10%" },
    { "ttl": "300ms", "clock_drift_bound": "10%" },
    { "members": 3, "member_changes_at": "apply" },
    { "snapshot_after": 2 },
    { "pre_vote": true, "check_quorum": true },
    { "pre_vote": true, "check_quorum": true, "timers": "ticks", "leader_writes": "blocking" },
    { "check_quorum": true, "timers": "free-running", "leader_lease": "120ms", "leader_writes": "first" },
    { "leave_on_stop": true, "workload.payload": 100_000 },
]))]
#[schemars(extend("x-marks-need" = {
    "follower_read": { "problem": "kv", "setting": "max_staleness" },
    "state_too_old": { "problem": "kv", "setting": "max_staleness" },
    "keys_expired": { "problem": "kv", "setting": "ttl" },
    "snapshot_installed": { "setting": "snapshot_after" },
}))]
pub struct Config {
    /// Time without a message from a leader after which a server stands for election, drawn anew
    /// from this range, such as `150ms..300ms`, each time the timer is set (§5.2); greater than 0.
    #[schemars(extend("x-above-zero" = "150ms..300ms"))]
    #[schemars(extend("x-round-trip" = true))]
    pub election_timeout: DurationRange,
    /// Time between a leader's heartbeats (§5.2): greater than 0, and usually a third of the
    /// shortest election timeout; if it is as long as that, followers depose a healthy leader.
    #[schemars(extend("x-above-zero" = "50ms"))]
    #[schemars(extend("x-paced" = true))]
    pub heartbeat: Duration,
    /// Maximum number of entries in one append, at least 1.
    #[schemars(range(min = 1))]
    pub max_entries_per_append: u32,
    /// Node that stands for election as soon as the cluster starts, such as `0`. With `elected` it is the one whose
    /// timer ends first.
    #[schemars(extend("x-drawn" = false))]
    pub first_leader: FirstLeader,
    /// Maximum number of requests that the leader proposes together, at least 1.
    #[schemars(range(min = 1))]
    pub batch: u32,
    /// Time for which the leader collects requests for a batch. With `0ms` a batch takes what came while the
    /// leader was busy.
    #[schemars(extend("x-needs" = "batch!=1"))]
    pub batch_delay: Duration,
    /// Whether a server collects pre-votes before it stands for election (dissertation, 9.6).
    pub pre_vote: bool,
    /// Whether a leader steps down if it has not heard from a majority for the shortest election
    /// timeout (dissertation, 6.2), and servers that heard from a leader within it refuse to vote
    /// (4.2.3).
    pub check_quorum: bool,
    /// Method by which a leader answers reads (dissertation, 6.4). The protocol `raft` takes only
    /// `log`; `lease` needs `check_quorum` and `clock_drift_bound`.
    pub reads: Reads,
    /// Maximum age of the state from which a server that does not lead answers reads, such as `5s`, at
    /// least one heartbeat; by default it answers none, and passes them on to the leader. Only `raft-kv` has
    /// reads. Needs `clock_drift_bound`.
    #[schemars(extend("x-drawn" = false))]
    pub max_staleness: Option<Duration>,
    /// Maximum drift between the fastest and the slowest clock, as a share of what the slowest
    /// shows, `0%` to `100%`. Leases need it: they last the shortest election timeout, shortened by
    /// this drift.
    #[schemars(extend("x-drawn" = false))]
    #[schemars(extend("x-needs" = "reads=lease or max_staleness or ttl"))]
    pub clock_drift_bound: Option<Ratio>,
    /// Time to live of a key after the last request of the client that wrote it, such as `5s`, at least
    /// one heartbeat; default: for ever. Only `raft-kv` has keys. Needs `clock_drift_bound`, by which the
    /// leader waits longer.
    #[schemars(extend("x-drawn" = false))]
    pub ttl: Option<Duration>,
    /// Server that has expired keys deleted.
    #[schemars(extend("x-drawn" = false))]
    #[schemars(extend("x-needs" = "ttl"))]
    pub expiry: Expiry,
    /// Number of members at the start, the first nodes; default: all. The others are learners, which
    /// get the log and have no vote; they join by a fault `add`.
    pub members: Option<u32>,
    /// How members are changed by the faults `add` and `remove`.
    #[schemars(extend("x-needs" = "fault=add,remove"))]
    pub member_changes: MemberChanges,
    /// When new members count at a server: when their entry is in its log (`append`), or when it applies the
    /// entry (`apply`). With `apply` a server that has failed cannot be removed from a cluster of two.
    #[schemars(extend("x-needs" = "fault=add,remove"))]
    pub member_changes_at: ChangesAt,
    /// Whether a learner joins only when it has the log, so that it holds up no commit.
    #[schemars(extend("x-needs" = "fault=add"))]
    pub catch_up: bool,
    /// Whether a leader that leaves the cluster has a server with its whole log stand for election at once
    /// (dissertation, 3.10). Otherwise the others wait for their election timeout. With it, `deploy` stops
    /// servers gracefully.
    pub transfer: bool,
    /// Number of committed entries after which a server takes a snapshot and drops its log, at least 1;
    /// default: never. A follower that lacks dropped entries gets the snapshot.
    #[schemars(range(min = 1))]
    pub snapshot_after: Option<u32>,
    /// Number of entries before a snapshot that are kept for followers which are a little behind.
    #[schemars(extend("x-needs" = "snapshot_after"))]
    pub trailing_entries: u32,
    /// How election timers run: `reset` by each message of the leader (the default), in whole `ticks` of one heartbeat
    /// as in etcd, or `free-running` as in hashicorp/raft.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub timers: Option<Timers>,
    /// Time without a quorum after which a leader with `check_quorum` steps down, above one heartbeat; default: the
    /// shortest election timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    #[schemars(extend("x-needs" = "check_quorum"))]
    pub leader_lease: Option<Duration>,
    /// What waits while the leader's disk syncs: nothing (`parallel`, the default), all later messages as in etcd
    /// (`blocking`), or entries and answers but no heartbeat as in hashicorp/raft (`first`).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub leader_writes: Option<LeaderWrites>,
    /// Whether a leader that is stopped hands over before it exits; default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub transfer_on_stop: Option<bool>,
    /// Whether a leader that is removed hands over; default: `transfer`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub transfer_on_removal: Option<bool>,
    /// Whether a server that is stopped leaves the members, which shrinks the quorum, and joins again when it
    /// restarts; default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    pub leave_on_stop: Option<bool>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            election_timeout: DurationRange::from_millis(150, 300),
            heartbeat: Duration::from_millis(50),
            max_entries_per_append: 64,
            first_leader: FirstLeader::Node(0),
            batch: 100,
            batch_delay: Duration::ZERO,
            pre_vote: false,
            check_quorum: false,
            reads: Reads::Log,
            max_staleness: None,
            clock_drift_bound: None,
            ttl: None,
            expiry: Expiry::Leader,
            members: None,
            member_changes: MemberChanges::Single,
            member_changes_at: ChangesAt::Append,
            catch_up: true,
            transfer: false,
            snapshot_after: None,
            trailing_entries: 0,
            timers: None,
            leader_lease: None,
            leader_writes: None,
            transfer_on_stop: None,
            transfer_on_removal: None,
            leave_on_stop: None,
        }
    }
}

#[cfg(test)]
impl Config {
    /// For scripted tests, which choose each step: a request is proposed at once, and nobody leads at first.
    pub(super) fn scripted() -> Self {
        Self { batch: 1, first_leader: FirstLeader::Elected, ..Self::default() }
    }
}

impl Config {
    pub(super) fn config_errors(&self, kind: Kind, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::of(self);
        if let Some(members) = self.members {
            errors.need_within("members", 1..=cluster.n.min(MOST_NODES), members);
        }
        if let FirstLeader::Node(first) = self.first_leader {
            errors.need_within("first_leader", 0..=cluster.n - 1, first);
        }
        let (timeout, heartbeat) = (self.election_timeout, self.heartbeat);
        if heartbeat >= timeout.min {
            let reason = format!(
                "heartbeat is {heartbeat}, but must be shorter than the shortest election \
                 timeout, {}; a third of that is usual",
                timeout.min
            );
            errors.add("heartbeat", reason, true);
        }
        if self.reads == Reads::Lease && !self.check_quorum {
            let reason = "check_quorum is false, but reads = \"lease\" needs it; write \
                          check_quorum = true";
            errors.refuse("check_quorum", reason);
        }
        if self.reads == Reads::Lease && self.clock_drift_bound.is_none() {
            let reason = "clock_drift_bound is missing, but reads = \"lease\" needs it, e.g. \
                          \"10%\"";
            errors.refuse("clock_drift_bound", reason);
        }
        if let Some(ttl) = self.ttl {
            self.check_ttl(ttl, kind, &mut errors);
        }
        if let Some(most) = self.max_staleness {
            self.check_staleness(most, kind, &mut errors);
        }
        if self.reads != Reads::Log && kind == Kind::Log {
            let reason = "reads must be \"log\" with kind = \"raft\"; other reads need \
                          kind = \"raft-kv\"";
            errors.refuse("reads", reason);
        }
        errors.0
    }

    fn check_staleness(&self, most: Duration, kind: Kind, errors: &mut ConfigErrors) {
        if kind == Kind::Log {
            errors.refuse("max_staleness", "only kind = \"raft-kv\" has reads");
        } else if most < self.heartbeat {
            let reason = format!(
                "max_staleness is {most}, but must be at least one heartbeat, {}",
                self.heartbeat
            );
            errors.refuse("max_staleness", reason);
        } else if self.ttl.is_some() {
            let reason = "with ttl only the leader can answer reads, as it renews the keys of the client; \
                          leave out ttl or max_staleness";
            errors.refuse("max_staleness", reason);
        } else if self.clock_drift_bound.is_none() {
            let reason = "clock_drift_bound is missing, but max_staleness needs it, e.g. \"10%\"";
            errors.refuse("clock_drift_bound", reason);
        }
    }

    fn check_ttl(&self, ttl: Duration, kind: Kind, errors: &mut ConfigErrors) {
        if kind == Kind::Log {
            errors.refuse("ttl", "ttl is for keys, and only kind = \"raft-kv\" has them");
        } else if ttl < self.heartbeat {
            let reason =
                format!("ttl is {ttl}, but must be at least one heartbeat, {}", self.heartbeat);
            errors.refuse("ttl", reason);
        } else if self.clock_drift_bound.is_none() {
            let reason = "clock_drift_bound is missing, but ttl needs it, e.g. \"10%\"";
            errors.refuse("clock_drift_bound", reason);
        }
    }
}
