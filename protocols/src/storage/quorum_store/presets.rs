//! Settings of systems that keep copies on quorums: their own defaults, where this protocol has the mechanism.

use sim_core::protocol::Preset;

pub(super) const PRESETS: &[Preset] = &[
    Preset {
        name: "cassandra",
        source: "Apache Cassandra 5, conf/cassandra.yaml, and the Java driver 4, with three copies in each data centre and \
                 consistency LOCAL_ONE; without lightweight transactions; the start-up was measured",
        settings: "copies = 3\nread_quorum = 1\nwrite_quorum = 1\ncoordinator = \"node\"\n\
                   versions = \"coordinator-clock\"\nhints = \"each-miss\"\nhint_ttl = \"864000s\"\n\
                   read_repair = \"sync\"\nanti_entropy = \"0ms\"\nhint_replay = \"10s\"\nhint_capacity = 1000000\n\
                   num_tokens = 16\ndriver = \"java\"\nrequest_timeout = \"2s\"\nwrite_timeout = \"2s\"\nread_timeout = \"5s\"\n\
                   phi_threshold = 8\nstart_up = \"12316ms\"\npeer_timeout = \"30s\"\ndial_timeout = \"3s\"",
    },
    Preset {
        name: "riak",
        source: "Riak 2, riak_core_bucket_type.erl; without the quorums of primary replicas (pr, pw) and its data \
                 types",
        settings: "copies = 3\nread_quorum = 2\nwrite_quorum = 2\ncoordinator = \"node\"\nsloppy = true\n\
                   versions = \"vector\"\nread_repair = \"async\"\nanti_entropy = \"15s\"\nhint_replay = \"60s\"\nhint_capacity = 1000000",
    },
];
