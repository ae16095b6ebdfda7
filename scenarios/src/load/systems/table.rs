//! The systems. A comment names the source of a difference where it is not that of the preset.

use sim_core::fault::{Exit, Fault, FaultKind as Kind};

use super::case::Case::{
    Always, Both, Clocks, Ends, Minor, Not, Of, PerSync, PowerFailure, Reads, Restarts, Set,
    SeveralLost, Silence,
};
use super::case::{CUTS, Case, SLOW_DISKS};
use super::{System, Trials};

/// A kill, or a silent crash, which these systems notice no sooner and no later.
fn is_loss(fault: &Fault) -> bool {
    matches!(fault, Fault::Crash { loss: sim_core::fault::Loss::Nothing, .. })
        && fault.exit() != Exit::Stop
}

const ETCD: Trials = Trials {
    words: "etcd 3.5.16 on one machine, without fsync: 3 and 5 nodes; kill, freeze, stop, rolling restart",
    nodes: &[3, 5],
    covers: |fault| {
        is_loss(fault)
            || fault.exit() == Exit::Stop
            || matches!(fault, Fault::Pause { .. } | Fault::Deploy { .. })
    },
};

const CONSUL: Trials = Trials {
    words: "Nomad 1.11.3 (the same Raft library) and Consul 1.7.3 on one machine: 3 and 5 nodes; kill. Their \
            clients waited 0.3 to 1.2 s longer than the election took",
    nodes: &[3, 5],
    covers: is_loss,
};

const SERF: Trials = Trials {
    words: "Serf 0.9.4 on one machine: 5 and 16 nodes; kill",
    nodes: &[5, 16],
    covers: is_loss,
};

const SENTINEL: Trials = Trials {
    words: "Redis 7.0.15 and Valkey 9.1.0 on one machine: 2 and 3 nodes; crash, kill, stop, pause, partition",
    nodes: &[2, 3],
    covers: |fault| {
        is_loss(fault)
            || fault.exit() == Exit::Stop
            || [Kind::Pause, Kind::Partition].contains(&fault.kind())
    },
};

const PATRONI: Trials = Trials {
    words: "Patroni 3.0.2 with PostgreSQL 15 on one machine, without fsync: 2 and 3 nodes; crash, kill, stop, partition",
    nodes: &[2, 3],
    covers: |fault| is_loss(fault) || fault.exit() == Exit::Stop || fault.kind() == Kind::Partition,
};

/// The keys of primary-backup that describe a deployment.
const OF_DEPLOYMENTS: &str = "clients_reach first_leader voters leading_voter voter_quorum without_data lag priority sync_priority nosync";

/// Few writes fall into a short lag, so a sample of runs can miss its loss.
const LOSES_THE_LAG: (Case, &str) = (
    Both(&Set("acks", "1"), &Of(&[Kind::Crash])),
    "can lose its replication lag with any primary; lag= sets that of your cluster",
);

/// The keys of Raft that a scenario chooses, or that a log does not have.
const OF_RAFT_USERS: &str = "first_leader reads clock_drift_bound max_staleness ttl expiry";

/// The longest recovery in milliseconds, in the cases where it includes steps that are not modelled. The differences of
/// each system have the source.
pub(super) const ESTIMATED_RECOVERIES: [(&str, super::Case, f64); 2] = [
    ("cockroachdb", Of(&[Kind::Crash, Kind::Partition, Kind::Pause]), 7_200.0),
    ("riak", super::Case::SilentQuorum, 75_000.0),
];

/// For how many milliseconds a write can be unsynced, in the systems whose protocol has no setting for that.
pub(super) const UNSYNCED: [(&str, f64); 2] = [
    // `commitlog_sync_period`.
    ("cassandra", 10_000.0),
    // Bitcask never syncs. Every 5 s, Linux writes the pages that have been dirty for 30 s (mm/page-writeback.c).
    ("riak", 35_000.0),
];

/// The systems whose unsynced writes are still in their own buffers, and not in the page cache.
pub(super) const WITH_OWN_BUFFERS: [&str; 1] = ["patroni"];

/// The systems whose strict quorums lie on a ring with many tokens for each node. The model's ring has one.
pub(super) const WITH_VIRTUAL_NODES: [&str; 1] = ["cassandra"];

pub(super) const SYSTEMS: &[System] = &[
    System {
        name: "etcd",
        title: "etcd",
        forwards: true,
        differences: &[
            // etcdserver/server.go: `mayRemoveMember` and `mayAddMember`.
            (Of(&[Kind::Remove]), "refuses a removal that would leave no connected quorum"),
            (
                Of(&[Kind::Add]),
                "refuses to add a voter while another is down; catch_up=true adds a learner first",
            ),
            (
                Of(&[Kind::Wipe]),
                "refuses to start a member without its data: it must be removed and added again",
            ),
            (SLOW_DISKS, "misses ticks at a follower while that syncs"),
            (
                Minor,
                "ends a request after 5 s plus two election timeouts; timeout=7s gives a client that waits for that",
            ),
            (Minor, "takes some time to begin its shutdown"),
            (Minor, "limits an append to 1 MiB, and not to a number of entries"),
        ],
        checked: "batch batch_delay leader_lease max_entries_per_append member_changes members transfer_on_stop",
        not_applicable: OF_RAFT_USERS,
        trials: Some(ETCD),
    },
    System {
        name: "consul",
        title: "Consul",
        forwards: true,
        differences: &[
            // hashicorp/raft-autopilot, reconcile.go.
            (
                SeveralLost,
                "removes a minority of dead servers (Autopilot), so it survives more failures one by one",
            ),
            // hashicorp/raft, raft.go: `GROUP_COMMIT_LOOP`.
            (PerSync(65), "writes at most 65 entries in one sync, which this load can exceed"),
            (
                Set("reads", "read_index"),
                "reads under a lease by default, a round trip sooner than this mode, `consistent`",
            ),
            (Of(&[Kind::Add]), "promotes a new server only after it has been stable for 10 s"),
            (SLOW_DISKS, "answers heartbeats at a follower while that syncs"),
            (Minor, "took a measured 0.3 to 1.2 s between an election and its first answer"),
            (Minor, "sends empty appends every 50 to 100 ms while it is idle"),
        ],
        checked: "batch batch_delay catch_up max_entries_per_append member_changes member_changes_at members transfer \
                  transfer_on_removal",
        not_applicable: OF_RAFT_USERS,
        trials: Some(CONSUL),
    },
    System {
        name: "cockroachdb",
        title: "CockroachDB",
        forwards: false,
        differences: &[
            (
                SeveralLost,
                "has many ranges, and each stops that loses two of its three replicas; this is one range",
            ),
            // pkg/base/testdata/raft_config_recovery.
            (
                Of(&[Kind::Crash, Kind::Partition, Kind::Pause]),
                "also waits for range leases after a failure, and estimates a recovery at 2 to 7.2 s",
            ),
            (Clocks, "bounds clock offsets by 500 ms, where the preset bounds drift"),
            (Minor, "counts timeouts in ticks of 500 ms, and limits appends and logs in bytes"),
            (
                Minor,
                "changes several members at once by joint consensus, and replaces a replica after 5 min",
            ),
        ],
        checked: "batch batch_delay catch_up leader_lease leader_writes max_entries_per_append member_changes members \
                  snapshot_after timers trailing_entries transfer_on_removal transfer_on_stop",
        not_applicable: OF_RAFT_USERS,
        trials: None,
    },
    System {
        name: "memberlist",
        title: "memberlist",
        forwards: false,
        differences: &[
            // state.go: `pushPull`.
            (
                CUTS,
                "stops contacting a member 30 s after declaring it dead: such sides stay apart until a Join",
            ),
            (Minor, "sends a second ping over TCP"),
            (Minor, "also gossips to members that were declared dead in the last 30 s"),
            (Minor, "learns of the other members by joining"),
        ],
        checked: "gossip_fanout in_step seeds targets",
        not_applicable: "synchrony",
        trials: Some(SERF),
    },
    System {
        name: "serf",
        title: "Serf",
        forwards: false,
        differences: &[
            (Minor, "reconnects to a random failed member every 30 s, for 24 h"),
            (Minor, "sends a second ping over TCP"),
            (Minor, "also gossips to members that were declared dead in the last 30 s"),
            (Minor, "learns of the other members by joining"),
        ],
        checked: "gossip_fanout in_step seeds targets",
        not_applicable: "synchrony",
        trials: Some(SERF),
    },
    System {
        name: "cassandra",
        title: "Cassandra",
        forwards: false,
        differences: &[
            // `num_tokens`.
            (
                Both(&SeveralLost, &Case::Sharded),
                "has 16 tokens per node, so nearly any two nodes share some keys; here only neighbours do",
            ),
            (
                PowerFailure,
                "syncs its commit log every 10 s, so a power failure can lose that much of acknowledged writes",
            ),
            // The manual of the Java driver, "Query timestamps".
            (
                Clocks,
                "takes timestamps from its drivers, so the clients' clocks matter and not the servers'",
            ),
            (
                Minor,
                "stores a hint after 2 s, throttles hints in bytes, and stores none for a node that is down for 3 h",
            ),
            (
                Minor,
                "asks one replica for a read at ONE; here all are asked and the fastest answers",
            ),
        ],
        checked: "hint_batch retransmit sloppy",
        not_applicable: "claim each_region",
        trials: None,
    },
    System {
        name: "riak",
        title: "Riak",
        forwards: false,
        differences: &[
            // bitcask.schema.
            (
                PowerFailure,
                "does not sync (Bitcask), so a power failure can lose acknowledged writes",
            ),
            // riak_core_node_watcher.erl, and Erlang's `net_ticktime`.
            (
                Silence,
                "notices a silent node after 45 to 75 s; until then, keys without a quorum fail",
            ),
            // riak_core_apl.erl: `find_fallbacks`.
            (
                SeveralLost,
                "lets one node stand in for several, so a single node can serve all keys",
            ),
            (
                Minor,
                "compares one pair of partitions in an exchange of anti-entropy; here it is all keys of two nodes",
            ),
            (Minor, "keeps siblings only in typed buckets, of which this is one"),
        ],
        checked: "hint_batch hint_ttl hints retransmit",
        not_applicable: "claim each_region",
        trials: None,
    },
    System {
        name: "sqs",
        title: "SQS",
        forwards: false,
        differences: &[
            (
                Of(&[Kind::Crash, Kind::Wipe, Kind::Pause, Kind::Churn]),
                "is replicated and does not fail like n0, the queue here; n1 and above are the consumers",
            ),
            (
                Minor,
                "may fail to delete with an old receipt handle, delivers rare duplicates, and has a retention period",
            ),
        ],
        checked: "acknowledge attempts claim lock",
        not_applicable: "poll takes workers",
        trials: None,
    },
    System {
        name: "kubernetes",
        title: "Kubernetes",
        forwards: false,
        differences: &[
            (
                Of(&[Kind::Pause]),
                "lets a holder that wakes retry for its whole renew deadline (10 s), so two lead that much longer",
            ),
            (Ends(Exit::Stop), "hands over at the next poll if the holder has ReleaseOnCancel"),
            (Clocks, "measures the lease on each candidate's own clock"),
            (Minor, "lets a holder renew an expired lease that nobody took"),
        ],
        checked: "claim",
        not_applicable: "acknowledge attempts takes workers",
        trials: None,
    },
    System {
        name: "cometbft",
        title: "CometBFT",
        forwards: false,
        differences: &[
            (
                Always,
                "also makes empty blocks, so even a lone request waits half of timeout_commit on average",
            ),
            (Minor, "weighs votes, and gossips a transaction from one node to the others"),
        ],
        checked: "submit timeout_propose",
        not_applicable: "",
        trials: None,
    },
    System {
        name: "sui",
        title: "Sui",
        forwards: false,
        differences: &[
            (Always, "takes at least 50 ms for a round"),
            (
                Of(&[Kind::Crash, Kind::Partition, Kind::Corrupt]),
                "replaces slow leaders every 300 commits, and does not double its leader timeout",
            ),
            (
                Minor,
                "weighs votes by stake, and has rules of its own for submitting and for fetching blocks",
            ),
        ],
        checked: "fetch_after submit",
        not_applicable: "",
        trials: None,
    },
    System {
        name: "kafka",
        title: "Kafka",
        forwards: false,
        differences: &[
            (
                Both(&Silence, &Case::RetryWithin(30)),
                "clients wait 30 s for a silent broker by default: kafka.request.timeout.ms=30000 models that",
            ),
            (
                Both(&SeveralLost, &PowerFailure),
                "from 4.1 on prefers replicas that shut down cleanly (KIP-966), and can lose less",
            ),
            (
                Of(&[Kind::DiskStall]),
                "keeps sending heartbeats from a broker whose disk stalls, so that it stays the leader",
            ),
            (
                Minor,
                "has many partitions, returns them to their preferred leaders, and lets followers fetch in batches",
            ),
            LOSES_THE_LAG,
            (
                Both(&Not(&Set("acks", "in-sync")), &Reads),
                "shows consumers only what all in-sync replicas have, and nothing new below min.insync.replicas",
            ),
            (
                Set("acks", "0"),
                "producers do not wait at all with acks=0; the latency here is that of acks=1",
            ),
        ],
        checked: "max_in_sync promotion managed_by max_promotion_lag",
        not_applicable: OF_DEPLOYMENTS,
        trials: None,
    },
    System {
        name: "patroni",
        title: "Patroni",
        forwards: false,
        differences: &[
            (
                Ends(Exit::Kill),
                "restarts PostgreSQL within loop_wait if only that dies; here `kill` ends Patroni too",
            ),
            (
                Of(&[Kind::DiskStall]),
                "can keep renewing its key while the disk of PostgreSQL stalls",
            ),
            (
                Minor,
                "also needs time to replay the log at a promotion, and to rewind a former primary",
            ),
            LOSES_THE_LAG,
            (Minor, "has a failsafe mode, and writes more bytes to its log than a request has"),
        ],
        checked: "max_in_sync flush_every",
        not_applicable: OF_DEPLOYMENTS,
        trials: Some(PATRONI),
    },
    System {
        name: "sentinel",
        title: "Redis",
        forwards: false,
        differences: &[
            (
                Both(&CUTS, &Not(&Set("lookup", "never"))),
                "clients may ask the Sentinel that is cut off, and then lose all writes until the partition ends",
            ),
            LOSES_THE_LAG,
            (
                Both(&Set("flush", "never"), &Restarts),
                "restarts from its last snapshot, by default 1 to 60 min old; here only a stop saves one",
            ),
            (
                SeveralLost,
                "waits 6 minutes after an election that got no majority of the Sentinels",
            ),
        ],
        checked: "flush_every max_in_sync max_promotion_lag voter_election",
        not_applicable: OF_DEPLOYMENTS,
        trials: Some(SENTINEL),
    },
];
