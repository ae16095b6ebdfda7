//! What is known of the real systems behind the presets: what their clients meet, what the model leaves out, and which
//! cases were compared with measurements.

use sim_core::fault::{Exit, Fault};
use sim_core::setup::Setup;
use sim_core::simulation::Entry;

/// A system that `like` names.
#[derive(Debug)]
pub(crate) struct System {
    pub(crate) name: &'static str,
    /// Whether a follower passes a request on to the leader.
    pub(crate) forwards: bool,
    /// Known differences between the preset and the system.
    pub(crate) left_out: &'static [&'static str],
    pub(crate) trials: Option<Trials>,
}

/// The measurements of a system in `benches/clusters`.
#[derive(Debug)]
pub(crate) struct Trials {
    /// The programs, the machine and the cases, in words.
    pub(crate) words: &'static str,
    nodes: &'static [u32],
    /// Whether a fault is one of those that were measured.
    covers: fn(&Fault) -> bool,
}

impl Trials {
    /// Whether this is a measured size with one measured fault, in one place and without loss.
    pub(crate) fn cover(&self, setup: &Setup) -> bool {
        self.nodes.contains(&setup.nodes)
            && setup.network.regions.len() < 2
            && setup.network.loss.is_never()
            && matches!(&setup.faults[..], [spec] if (self.covers)(&spec.fault))
    }
}

/// A kill, or a silent crash, which these systems notice no sooner and no later.
fn is_loss(fault: &Fault) -> bool {
    matches!(fault, Fault::Crash { loss: sim_core::fault::Loss::Nothing, .. })
        && fault.exit() != Exit::Stop
}

const MEMBERLIST: &[&str] = &[
    "the second ping over TCP",
    "gossip to members that were declared dead in the last 30 s",
    "Serf's attempts to reach failed members again, every 30 s",
];

const SERF: Trials = Trials {
    words: "Serf 0.9.4 on one machine: 5 and 16 nodes; kill",
    nodes: &[5, 16],
    covers: is_loss,
};

const SYSTEMS: &[System] = &[
    System {
        name: "etcd",
        forwards: true,
        left_out: &[
            "the server's request deadline of 5 s plus two election timeouts (timeout=7s gives a client that waits for it)",
            "the time that a process takes to begin its shutdown",
            "ticks that a follower misses while it syncs",
        ],
        trials: Some(Trials {
            words: "etcd 3.5.16 on one machine, without fsync: 3 and 5 nodes; kill, freeze, stop, rolling restart",
            nodes: &[3, 5],
            covers: |fault| {
                is_loss(fault)
                    || fault.exit() == Exit::Stop
                    || matches!(fault, Fault::Pause { .. } | Fault::Deploy { .. })
            },
        }),
    },
    System {
        name: "consul",
        forwards: true,
        left_out: &[
            "what servers do between an election and their first answer, measured as 0.3 to 1.2 s",
            "the empty appends of an idle leader every 50 to 100 ms",
            "that a follower answers heartbeats while it syncs",
        ],
        trials: Some(Trials {
            words: "Nomad 1.11.3 (the same Raft library) and Consul 1.7.3 on one machine: 3 and 5 nodes; kill. Their \
                    clients waited 0.3 to 1.2 s longer than the election took",
            nodes: &[3, 5],
            covers: is_loss,
        }),
    },
    System {
        name: "cockroachdb",
        forwards: false,
        left_out: &[
            "range leases, which must expire too: its own estimate of a recovery is 2 to 7.2 s",
            "the bound of 500 ms on clock offsets, for which a bound on drift stands here",
        ],
        trials: None,
    },
    System { name: "memberlist", forwards: false, left_out: MEMBERLIST, trials: Some(SERF) },
    System { name: "serf", forwards: false, left_out: MEMBERLIST, trials: Some(SERF) },
    System {
        name: "cassandra",
        forwards: false,
        left_out: &[
            "that no new hints are stored for a node that has been down for 3 h",
            "that a read at ONE asks one replica; here all are asked and the fastest answers",
        ],
        trials: None,
    },
    System {
        name: "riak",
        forwards: false,
        left_out: &[
            "that one exchange of anti-entropy covers one pair of partitions; here it covers all keys of two nodes",
            "the default bucket type, which keeps no siblings; this is a typed bucket",
        ],
        trials: None,
    },
    System {
        name: "sqs",
        forwards: false,
        left_out: &[
            "that an old receipt handle may fail to delete",
            "rare duplicates",
            "the retention period",
        ],
        trials: None,
    },
    System {
        name: "kubernetes",
        forwards: false,
        left_out: &[
            "that candidates poll, so that a real takeover is some seconds later",
            "that candidates measure the lease on their own clocks",
            "that a holder may renew an expired lease that nobody took",
        ],
        trials: None,
    },
    System {
        name: "cometbft",
        forwards: false,
        left_out: &["empty blocks, which it makes while no request waits"],
        trials: None,
    },
    System {
        name: "sui",
        forwards: false,
        left_out: &[
            "the least time of 50 ms between rounds",
            "the fixed leader timeout of 200 ms; here it doubles",
            "the replacement of slow leaders every 300 commits",
        ],
        trials: None,
    },
];

/// The protocol that the name of a system stands for: the first that has its preset.
pub(crate) fn protocol(system: &str) -> Option<&'static Entry> {
    find(system)?;
    let has_preset = |entry: &&Entry| entry.presets.iter().any(|preset| preset.name == system);
    crate::registry::entries().iter().find(has_preset)
}

/// The systems that can be named in place of a protocol.
pub(crate) fn names() -> Vec<&'static str> {
    SYSTEMS.iter().map(|system| system.name).filter(|name| protocol(name).is_some()).collect()
}

/// Well-known systems without a preset that replicate in one way.
pub(crate) struct Family {
    names: &'static [&'static str],
    /// How they replicate, to follow "it uses".
    pub(crate) method: &'static str,
    /// The protocol of Synod that replicates in the same way.
    pub(crate) protocol: Option<&'static str>,
}

const WITHOUT_PRESET: &[Family] = &[
    Family {
        names: &[
            "kafka",
            "postgres",
            "postgresql",
            "patroni",
            "redis",
            "valkey",
            "mysql",
            "mariadb",
        ],
        method: "primary-backup replication",
        protocol: None,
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

/// The system of a preset; `None` for one that follows a paper.
pub(crate) fn find(preset: &str) -> Option<&'static System> {
    SYSTEMS.iter().find(|system| system.name == preset)
}
