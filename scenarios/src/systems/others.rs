//! Well-known systems that have no preset of their name.

/// Well-known systems without a preset that replicate in one way.
pub(crate) struct Family {
    names: &'static [&'static str],
    /// How they replicate, to follow "it uses".
    pub(crate) method: &'static str,
    /// The protocol that replicates in the same way.
    pub(crate) protocol: Option<&'static str>,
}

const WITHOUT_PRESET: &[Family] = &[
    Family {
        names: &["mysql", "mariadb"],
        method: "primary-backup replication",
        protocol: Some("primary-backup"),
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

/// Systems whose preset has the name of what manages their failover: their names, that preset, and what it models.
#[cfg(feature = "command-line")]
const MANAGED: [([&str; 2], &str, &str); 2] = [
    (
        ["redis", "valkey"],
        "sentinel",
        "a primary with replicas under Sentinel, and not Redis Cluster",
    ),
    (
        ["postgres", "postgresql"],
        "patroni",
        "PostgreSQL under Patroni, and no other failover manager",
    ),
];

/// The preset that stands for such a system, in any letter case, and what it models.
#[cfg(feature = "command-line")]
pub(crate) fn managed_by(name: &str) -> Option<(&'static str, &'static str)> {
    let is_named = |names: &[&str]| names.iter().any(|known| known.eq_ignore_ascii_case(name));
    MANAGED.iter().find(|(names, ..)| is_named(names)).map(|(_, preset, model)| (*preset, *model))
}

/// The family of a system that has no preset, in any letter case.
pub(crate) fn without_preset(name: &str) -> Option<&'static Family> {
    WITHOUT_PRESET.iter().find(|it| it.names.iter().any(|known| known.eq_ignore_ascii_case(name)))
}
