//! Metrics of the steady state of a load, from the end of its warm-up to its last request. The kernel measures them.

use super::{Better, Described};
use crate::checking::gauge::Metric;

const fn utilisation(name: &'static str, words: &'static str, summary: &'static str) -> Described {
    let better = Better::Neither(
        "a resource may be idle because it is spared, or because the protocol cannot use it",
    );
    Described::new(Metric { name, summary, may_be_censored: false }, better, words)
}

/// Answers per second.
pub const THROUGHPUT: Described = Described::new(
    Metric {
        name: "steady_throughput_per_s",
        summary: "slope of the cumulative answers, from the end of `warm_up` or else the first answer to the end of the load; after a `warm_up`, at most the offered rate",
        may_be_censored: false,
    },
    Better::More,
    "steady throughput",
);
/// The utilisation of the CPU of whichever node leads.
pub const LEADER_CPU: Described = utilisation(
    "leader_cpu_ratio",
    "leader's CPU",
    "utilisation of the CPU of whichever node leads",
);
/// The utilisation of the uplink of whichever node leads.
pub const LEADER_NETWORK: Described = utilisation(
    "leader_network_ratio",
    "leader's network",
    "utilisation of the uplink or downlink of whichever node leads",
);
/// The highest CPU utilisation of a node other than the last leader.
pub const REPLICA_CPU: Described = utilisation(
    "replica_cpu_ratio",
    "replica's CPU",
    "highest CPU utilisation of a node other than the last leader",
);
/// The highest uplink utilisation of a node other than the last leader.
pub const REPLICA_NETWORK: Described = utilisation(
    "replica_network_ratio",
    "replica's network",
    "highest uplink or downlink utilisation of a node other than the last leader",
);
/// The highest share of the time in which a node syncs.
pub const DISK: Described = utilisation(
    "disk_busy_ratio",
    "disk utilisation",
    "highest share of the time in which a node syncs",
);
/// The highest CPU or uplink utilisation of a client.
pub const CLIENT: Described = utilisation(
    "client_busy_ratio",
    "client utilisation",
    "highest CPU, uplink or downlink utilisation of a client",
);
/// The share of the proposals that `batch` limited.
pub const FULL_BATCHES: Described = utilisation(
    "full_batches_ratio",
    "full batches",
    "share of the proposals that `batch` limited",
);

/// All of them.
pub const ALL: [Described; 8] = [
    THROUGHPUT,
    LEADER_CPU,
    LEADER_NETWORK,
    REPLICA_CPU,
    REPLICA_NETWORK,
    DISK,
    CLIENT,
    FULL_BATCHES,
];
