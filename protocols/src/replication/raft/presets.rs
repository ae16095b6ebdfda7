//! Settings of systems that run Raft: their own defaults, where this protocol has the mechanism.

use sim_core::protocol::Preset;

/// Each preset, with the settings that only a store has at the end.
macro_rules! presets {
    ($([$name:literal, $source:literal, $settings:literal, $reads:literal]),* $(,)?) => {
        /// For a log, from which nothing is read.
        pub(super) const OF_LOGS: &[Preset] =
            &[$(Preset { name: $name, source: $source, settings: $settings }),*];
        /// For a key–value store.
        pub(super) const OF_STORES: &[Preset] = &[$(
            Preset { name: $name, source: $source, settings: concat!($settings, "\n", $reads) }
        ),*];
    };
}

presets![
    [
        "paper",
        "Ongaro and Ousterhout 2014, section 5.6",
        "election_timeout = \"150ms..300ms\"\nheartbeat = \"50ms\"\npre_vote = false\ncheck_quorum = false",
        "reads = \"log\""
    ],
    [
        "etcd",
        "etcd 3.6, server/embed/config.go and rafthttp; its library go.etcd.io/raft applies changes of members late; \
         the start-up was measured",
        "election_timeout = \"1s..2s\"\nheartbeat = \"100ms\"\npre_vote = true\ncheck_quorum = true\n\
         snapshot_after = 10000\ntrailing_entries = 5000\nmember_changes_at = \"apply\"\n\
         timers = \"ticks\"\nleader_writes = \"blocking\"\ntransfer = true\ntransfer_on_removal = false\ncatch_up = false\n\
         start_up = \"78ms\"\npeer_timeout = \"5s\"\ndial_timeout = \"2s\"",
        "reads = \"read_index\""
    ],
    [
        "consul",
        "hashicorp/raft 1.7.3, config.go, with Consul's `raft_multiplier` of 5 and its reads in mode `consistent`",
        "election_timeout = \"5s..10s\"\nheartbeat = \"500ms\"\npre_vote = true\ncheck_quorum = true\n\
         snapshot_after = 16384\ntrailing_entries = 10240\n\
         timers = \"free-running\"\nleader_lease = \"2500ms\"\nleader_writes = \"first\"\ntransfer_on_stop = false",
        "reads = \"read_index\""
    ],
    [
        "cockroachdb",
        "CockroachDB 25, pkg/base/config.go; its largest clock offset is a quarter of the election timeout, and \
         its pkg/raft began as the library of etcd",
        "election_timeout = \"2s..4s\"\nheartbeat = \"1s\"\npre_vote = true\ncheck_quorum = true\n\
         member_changes_at = \"apply\"\ntransfer = true",
        "reads = \"lease\"\nclock_drift_bound = \"25%\""
    ],
];
