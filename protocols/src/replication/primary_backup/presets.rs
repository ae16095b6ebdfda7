//! The defaults of systems that replicate from a primary.

use sim_core::protocol::Preset;

pub(super) const ALL: &[Preset] = &[
    Preset {
        name: "kafka",
        source: "Apache Kafka 3.9 with KRaft, one partition: KRaftConfigs.java, ReplicationConfigs.java and \
                 ProducerConfig.java; Linux writes pages back after 30 s",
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
lookup = "300s"
retransmit = "100ms""#,
    },
    Preset {
        name: "patroni",
        source: "Patroni 4, docs/dynamic_configuration.rst; a primary demotes itself after loop_wait + retry_timeout, \
                 and drops a silent standby after PostgreSQL's wal_sender_timeout",
        settings: r#"acks = 1
min_in_sync = 1
max_lag = "60s"
heartbeat = "10s"
session = "30s"
detection = "last-heartbeat"
promote = "longest"
give_up_after = "20s"
flush = "before-ack"
on_restart = "resume"
transfer = true
read_from = "primary"
lookup = "never"
retransmit = "100ms""#,
    },
    Preset {
        name: "sentinel",
        source: "Redis 7.4, src/sentinel.c and src/config.c; the promotion is fitted to 40 measured kills, whose client \
                 looked the primary up every second",
        settings: r#"acks = 1
min_in_sync = 1
max_lag = "10s"
heartbeat = "1s"
session = "30s"
detection = "missed-heartbeat"
promote = "longest"
promotion = "1400ms"
give_up_after = "never"
flush = "never"
on_restart = "resume"
transfer = false
read_from = "primary"
lookup = "1s"
retransmit = "100ms""#,
    },
];
