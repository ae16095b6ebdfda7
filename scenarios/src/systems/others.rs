//! Well-known systems that have no preset of their name.

/// Well-known systems without a preset that replicate in one way.
pub(crate) struct Family {
    names: &'static [&'static str],
    /// How they replicate, to follow "it uses".
    pub(crate) method: &'static str,
    /// The protocol that replicates in the same way.
    pub(crate) protocol: Option<&'static str>,
}

const fn family(
    names: &'static [&'static str],
    method: &'static str,
    protocol: Option<&'static str>,
) -> Family {
    Family { names, method, protocol }
}

const WITHOUT_PRESET: &[Family] = &[
    family(&["mysql", "mariadb"], "primary-backup replication", Some("primary-backup")),
    family(&["zookeeper"], "Zab", None),
    family(&["mongodb", "mongo"], "pull-based replication", None),
    family(
        &["tikv", "tidb", "nomad", "yugabytedb", "redpanda", "rqlite", "dqlite"],
        "Raft",
        Some("raft"),
    ),
    family(&["spanner", "chubby", "dynamodb"], "Multi-Paxos", Some("multi-paxos")),
    family(&["scylla", "scylladb", "voldemort"], "read and write quorums", Some("quorum-store")),
    family(&["tigerbeetle"], "Viewstamped Replication", Some("viewstamped-replication")),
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
