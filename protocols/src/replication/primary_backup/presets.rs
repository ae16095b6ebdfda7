//! The defaults of systems that replicate from a primary.

use sim_core::protocol::Preset;

pub(super) const ALL: &[Preset] = &[
    Preset {
        name: "kafka",
        source: "Apache Kafka 4, one partition and the Java producer: KRaftConfigs.java, QuorumConfig.java, \
                 ReplicationConfigs.java and ProducerConfig.java; Linux writes pages back after 30 s; the start-up was \
                 measured",
        settings: r#"acks = "in-sync"
min_in_sync = 1
max_lag = "30s"
heartbeat = "2s"
session = "9s"
detection = "last-heartbeat"
promote = "in-sync"
give_up_after = "never"
flush = "background"
flush_every = "30s"
on_restart = "rejoin"
transfer = true
read_from = "primary"
voter_election = "1500ms..2s"
fetch = true
heartbeat_past_disk = true
combined_voters = true
eligible_leaders = true
start_up = "5973ms"
peer_timeout = "30s"
dial_timeout = "10s"
client = "connected"
request_timeout = "30s"
connect_timeout = "10s..30s"
client_backoff = "100ms..1s"
lookup = "300s"
retransmit = "100ms""#,
    },
    Preset {
        name: "patroni",
        source: "Patroni 4, docs/dynamic_configuration.rst; a primary demotes itself after loop_wait + 7/6 retry_timeout \
                 (three hosts of etcd), and drops a silent standby after PostgreSQL's wal_sender_timeout; the promotion \
                 is from the logs of an idle PostgreSQL 15, whose start-up was measured; libpq with a list of hosts",
        settings: r#"acks = 1
min_in_sync = 1
max_lag = "60s"
heartbeat = "10s"
session = "30s"
detection = "last-heartbeat"
promote = "longest"
promotion = "55ms"
max_promotion_lag = 1048576
managed_by = "replicas"
voter_election = "1s..2s"
give_up_after = "21666ms"
give_up_refused = "20s"
start_up = "906ms"
peer_timeout = "60s"
flush = "before-ack"
on_restart = "resume"
transfer = true
read_from = "primary"
client = "scanning"
lookup = "never"
retransmit = "100ms""#,
    },
    Preset {
        name: "sentinel",
        source: "Redis 7, src/sentinel.c and src/config.c, and redis-py 8.2; the start-up was measured",
        settings: r#"acks = 1
min_in_sync = 1
max_lag = "10s"
heartbeat = "1s"
session = "30s"
detection = "missed-heartbeat"
promote = "longest"
give_up_after = "never"
flush = "never"
on_restart = "resume"
transfer = false
read_from = "primary"
managed_by = "monitors"
full_copy_delay = "5s"
start_up = "40ms"
peer_timeout = "60s"
dial_timeout = "60s"
client = "scanning"
request_timeout = "5s"
lookup = "never"
retransmit = "100ms""#,
    },
];
