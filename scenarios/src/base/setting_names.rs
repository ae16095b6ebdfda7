//! The short names of settings, and their paths.

/// Settings with a short name, at the top of a file, in its matrix and on the command line.
pub(crate) const SHORT: [(&str, &str); 18] = [
    ("batch", "protocol.batch"),
    ("bug", "protocol.mutant"),
    ("clients", "workload.clients"),
    ("duration", "horizon"),
    ("keys", "workload.keys"),
    ("latency", "network.latency"),
    ("like", "protocol.like"),
    ("loss", "network.loss"),
    ("message_cost", "cost.receive"),
    ("nodes", "protocol.nodes"),
    ("rate", "workload.rate"),
    ("reads", "workload.reads"),
    ("regions", "network.regions"),
    ("round_trip", "network.round_trip"),
    ("seeds", "sweep.seeds"),
    ("sync", "disk.sync"),
    ("timeout", "workload.timeout"),
    ("uplink", "cost.bytes_per_second"),
];

/// Further short names, at the top of a file and in its matrix. On the command line they give way to the
/// keys of a protocol.
pub(crate) const SHORT_IN_FILES: [(&str, &str); 15] = [
    ("client_batch", "workload.client_batch"),
    ("client_downlink", "workload.client_downlink"),
    ("client_uplink", "workload.client_uplink"),
    ("cores", "workload.cores"),
    ("downlink", "workload.downlink"),
    ("kilobyte_cost", "workload.kilobyte_cost"),
    ("payload", "workload.payload"),
    ("send_cost", "workload.send_cost"),
    ("tcp", "workload.tcp"),
    ("tcp_slow_start_after_idle", "workload.tcp_slow_start_after_idle"),
    ("tcp_window", "workload.tcp_window"),
    ("warm_up", "workload.warm_up"),
    ("layout", "network.layout"),
    ("witness", "network.witness"),
    ("zones", "network.zones"),
];

/// The path of a key in a file, by either kind of short name.
pub(crate) fn path_in_file(name: &str) -> &str {
    SHORT_IN_FILES
        .iter()
        .find(|(short, _)| *short == name)
        .map_or_else(|| path_of(name), |(_, path)| path)
}

/// The name of a setting for people: its short one, or else its path.
pub(crate) fn short_setting(path: &str) -> &str {
    SHORT.iter().find(|(_, long)| *long == path).map_or(path, |(name, _)| name)
}

/// The path of a setting, which may be given by its short name.
pub(crate) fn path_of(name: &str) -> &str {
    SHORT.iter().find(|(short, _)| *short == name).map_or(name, |(_, path)| path)
}

/// Settings that take a list: `a,b` is one value of them, and `a,b;a,c` are two.
pub(crate) const LISTS: [&str; 34] = [
    "team",
    "workload.truth.competence",
    "workload.values",
    "workload.panel",
    "workload.cascade",
    "workload.thinking",
    "workload.tokens",
    "workload.price",
    "workload.call_errors",
    "workload.call_hangs",
    "workload.provider",
    "workload.ask",
    "workload.misleading",
    "workload.members",
    "workload.tools",
    "protocol.ties_to",
    "protocol.roster",
    "protocol.voters.weights",
    "protocol.voters.veto",
    "protocol.environment",
    "protocol.voters",
    "protocol.priority",
    "protocol.sync_priority",
    "protocol.voting_power",
    "protocol.nosync",
    "protocol.without_data",
    "network.layout",
    "network.witness",
    "network.zones",
    "network.regions",
    "workload.options",
    "workload.opinions",
    "adversary.messages",
    "check",
];

/// The first key of a path.
pub(crate) fn first_step(path: &str) -> &str {
    path.split(['.', '[']).next().unwrap_or(path)
}
