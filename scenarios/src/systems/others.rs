//! Well-known systems that have no preset.

/// Well-known systems without a preset that replicate in one way.
pub(crate) struct Family {
    names: &'static [&'static str],
    /// How they replicate, to follow "it uses".
    pub(crate) method: &'static str,
    /// The protocol or preset that replicates in the same way.
    pub(crate) protocol: Option<&'static str>,
}

const WITHOUT_PRESET: &[Family] = &[
    Family {
        names: &["mysql", "mariadb"],
        method: "primary-backup replication",
        protocol: Some("primary-backup"),
    },
    Family {
        names: &["postgres", "postgresql"],
        method: "streaming replication",
        protocol: Some("patroni"),
    },
    Family {
        names: &["redis", "valkey"],
        method: "asynchronous replication",
        protocol: Some("sentinel"),
    },
    Family { names: &["zookeeper"], method: "Zab", protocol: None },
    Family { names: &["mongodb", "mongo"], method: "pull-based replication", protocol: None },
    Family {
        names: &["tikv", "tidb", "nomad", "yugabytedb", "redpanda", "rqlite", "dqlite"],
        method: "Raft",
        protocol: Some("raft"),
    },
    Family {
        names: &["spanner", "chubby", "dynamodb"],
        method: "Multi-Paxos",
        protocol: Some("multi-paxos"),
    },
    Family {
        names: &["scylla", "scylladb", "voldemort"],
        method: "read and write quorums",
        protocol: Some("quorum-store"),
    },
    Family {
        names: &["tigerbeetle"],
        method: "Viewstamped Replication",
        protocol: Some("viewstamped-replication"),
    },
];

/// The family of a system that has no preset, in any letter case.
pub(crate) fn without_preset(name: &str) -> Option<&'static Family> {
    WITHOUT_PRESET.iter().find(|it| it.names.iter().any(|known| known.eq_ignore_ascii_case(name)))
}
