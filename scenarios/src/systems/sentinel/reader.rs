//! Reads the directives of Redis and Sentinel as they do (config.c and sentinel.c), also within charts and manifests.

use super::variables;
use crate::formats::configuration::{Node, Syntax};
use crate::systems::reading::{COPIES, Parse, Reading, VOTERS, machines, pods, whole_number};
use crate::systems::server_file::Seats;

pub(super) const DOWN_AFTER: &str = "down-after-milliseconds";
pub(super) const FAILOVER_TIMEOUT: &str = "failover-timeout";
pub(super) const QUORUM: &str = "quorum";

/// The flags of a server with data, with all their names.
const OF_DATA: [(&str, &str, Parse); 5] = [
    ("repl-diskless-sync-delay", "repl-diskless-sync-delay", whole_number),
    ("min-replicas-to-write", "min-replicas-to-write min-slaves-to-write", whole_number),
    ("min-replicas-max-lag", "min-replicas-max-lag min-slaves-max-lag", whole_number),
    ("appendonly", "appendonly", |text| word(text, &["yes", "no"]).ok_or("yes or no")),
    ("appendfsync", "appendfsync", |text| {
        word(text, &["always", "everysec", "no"]).ok_or("always, everysec or no")
    }),
];

/// Further directives by which the file of such a server is known.
const TELLING: &str = "replicaof slaveof dbfilename maxmemory maxmemory-policy protected-mode replica-priority requirepass cluster-enabled";

fn word(text: &str, known: &[&str]) -> Option<String> {
    Some(text.to_lowercase()).filter(|it| known.contains(&it.as_str()))
}

pub(super) fn read(documents: &[Node], reading: &mut Reading) {
    variables::read(documents, reading);
    for document in documents {
        let is_chart = |values: &&Node| {
            values.at("sentinel.config").is_some()
                || values.at("sentinel.quorum").is_some()
                || values.at("sentinel.enabled").is_some()
                || ["standalone", "replication"].contains(&values.text_at("architecture"))
                    && values.any("master replica").is_some()
        };
        if document.text_at("kind") == "RedisFailover" {
            operator(document, reading);
        } else if let Some(values) = document.walk().into_iter().find(is_chart) {
            chart(values, reading);
        } else {
            document.walk().into_iter().for_each(|file| directives(file, reading));
            continue;
        }
        reading.recognised.insert(document.file);
    }

    if !reading.flags.contains_key(COPIES) {
        reading.take(VOTERS, pods(documents, &["sentinel"]), machines);
        reading.take(COPIES, pods(documents, &["redis-server", "redis.conf"]), machines);
    }
    // The chart redis-ha leaves the line `sentinel monitor` to a script.
    if !reading.flags.contains_key(QUORUM)
        && let Some(variable) = documents.iter().flat_map(Node::walk).find(|it| it.key == "QUORUM")
    {
        reading.take(
            QUORUM,
            Some(&variable.with("QUORUM", variable.text.trim_matches('"'))),
            machines,
        );
    }
    reading.ask_about_strays(
        documents,
        &[
            (DOWN_AFTER, "downaftermilliseconds"),
            (DOWN_AFTER, "downafter"),
            (QUORUM, "sentinelquorum"),
        ],
    );

    // The file of a server says nothing of any Sentinel.
    if ![QUORUM, DOWN_AFTER, VOTERS].iter().any(|flag| reading.flags.contains_key(flag)) {
        reading.unknown(DOWN_AFTER, "");
        reading.report("No file shows a Sentinel, and without one nothing fails over.".to_owned());
    }

    let has_no_log =
        reading.value("appendonly") == Some("no") || !reading.flags.contains_key("appendonly");
    if has_no_log && reading.value("appendfsync") == Some("always") {
        reading.misplaced(&reading.flags["appendfsync"].node.clone(), "without appendonly yes");
    }
}

/// The directives of a file, with those that a script writes by `echo`.
fn as_written(file: &Node) -> Node {
    let mut written = file.with("", "");
    for node in file.children.iter().filter(|node| node.syntax != Syntax::Yaml) {
        let echoed = node.text.split('>').next().unwrap_or_default().trim_matches([' ', '"', '\'']);
        match echoed.split_once(' ').filter(|_| node.key == "echo") {
            Some((key, text)) => written.children.push(node.with(key, text)),
            None if node.syntax == Syntax::Directives => written.children.push(node.clone()),
            None => {}
        }
    }
    written
}

fn directives(file: &Node, reading: &mut Reading) {
    let is_of_data = |node: &Node| OF_DATA.iter().any(|(_, names, _)| node.is(names));
    let file = &as_written(file);
    if file.get("sentinel").is_some() {
        sentinel(file, reading);
        for node in file.children.iter().filter(|node| is_of_data(node)) {
            reading.misplaced(node, "in a Sentinel's file; give redis.conf as a further file");
        }
    } else if file.children.iter().any(|node| is_of_data(node) || node.is(TELLING)) {
        server(file, reading);
    } else {
        return;
    }
    reading.recognised.insert(file.file);
}

fn server(file: &Node, reading: &mut Reading) {
    for (flag, names, parse) in OF_DATA {
        reading.take(flag, file.any(names), parse);
    }
    for node in &file.children {
        match node.key.as_str() {
            "cluster-enabled" if node.text.eq_ignore_ascii_case("yes") => {
                reading
                    .refuse(node, "Redis Cluster fails over without Sentinel, and has no preset");
            }
            "include" => reading.hides(node),
            // Without these, Sentinel cannot promote a replica.
            "rename-command"
                if !["config", "slaveof", "replicaof", "info"]
                    .iter()
                    .any(|it| node.text.to_lowercase().starts_with(it)) => {}
            _ => reading.other(node),
        }
    }
}

fn sentinel(file: &Node, reading: &mut Reading) {
    // Its directives without the word `sentinel` and the name of the primary.
    let mut own = file.with("", "");
    let mut primary = None;
    for node in &file.children {
        let words = Vec::from_iter(node.text.split(' '));
        match (node.key.as_str(), &words[..]) {
            ("sentinel", [key, name, values @ ..]) if key.eq_ignore_ascii_case("monitor") => {
                if primary.replace(*name).is_some_and(|other| other != *name) {
                    reading
                        .refuse(node, "a second primary is monitored: keep only the lines of one");
                }
                // One placeholder may stand for both the host and the port.
                let first = if node.is_open() { values.len().saturating_sub(1) } else { 2 };
                own.children
                    .push(node.with(QUORUM, &values.get(first..).unwrap_or_default().join(" ")));
            }
            ("sentinel", [key, _, values @ ..]) => {
                own.children.push(node.with(&key.to_lowercase(), &values.join(" ")));
            }
            _ if node.key == "include" || node.is_insertion() => reading.hides(node),
            _ => {}
        }
    }
    monitor(&own, reading);

    // A Sentinel writes the others into its file once it has met them.
    let listed = |keys: &str| {
        Vec::from_iter(own.children.iter().filter(|it| it.is(keys) && !it.is_conditional))
    };
    let (replicas, sentinels) = (listed("known-replica known-slave"), listed("known-sentinel"));
    if let Some(first) = replicas.first() {
        reading.count(COPIES, first, replicas.len() + 1);
    }
    if let Some(first) = sentinels.first().or(replicas.first()) {
        reading.count(VOTERS, first, sentinels.len() + 1);
    }
}

/// The settings of Sentinel for one primary.
fn monitor(section: &Node, reading: &mut Reading) {
    reading.take(QUORUM, section.get(QUORUM), machines);
    reading.take(DOWN_AFTER, section.get(DOWN_AFTER), whole_number);
    reading.take(FAILOVER_TIMEOUT, section.get(FAILOVER_TIMEOUT), whole_number);
    for node in section.children.iter().filter(|node| node.key != "rename-command") {
        reading.other(node);
    }
}

/// The values of the chart redis-ha, or of Bitnami's. Each has defaults of its own, and a Sentinel in each pod.
fn chart(values: &Node, reading: &mut Reading) {
    let own = |path: &str| values.at(path).filter(|it| !it.children.is_empty());
    let is_bitnami = values.at("sentinel.enabled").is_some()
        || values.any("architecture replica master").is_some();
    let size = ["replicas", "replica.replicaCount", "cluster.slaveCount"]
        .into_iter()
        .find_map(|path| values.at(path));
    reading.take(COPIES, size, machines);
    reading.take(QUORUM, values.at("sentinel.quorum"), machines);

    let mut defaults = vec![(COPIES, "3"), (QUORUM, "2")];
    if is_bitnami {
        if values.text_at("architecture") == "standalone" {
            reading.refuse(
                values.get("architecture").unwrap_or(values),
                "one pod without a replica never fails over: write replication, and set sentinel.enabled",
            );
        } else if values.text_at("sentinel.enabled") != "true" {
            reading.refuse(
                values.at("sentinel.enabled").or(values.get("architecture")).unwrap_or(values),
                "without sentinel.enabled, this chart never fails over: set it to true",
            );
        }
        reading.take(DOWN_AFTER, values.at("sentinel.downAfterMilliseconds"), whole_number);
        reading.take(FAILOVER_TIMEOUT, values.at("sentinel.failoverTimeout"), whole_number);
        defaults.push((DOWN_AFTER, "60000"));
        defaults.extend(
            values.any("commonConfiguration configmap").is_none().then_some(("appendonly", "yes")),
        );
        own("master.configuration")
            .into_iter()
            .for_each(|it| reading.misplaced(it, "under `master`, since all pods are replicas"));
    } else {
        if own("sentinel.customConfig").is_none() {
            defaults.push((DOWN_AFTER, "10000"));
            own("sentinel.config").into_iter().for_each(|it| monitor(it, reading));
        }
        if own("redis.customConfig").is_none() {
            defaults.extend([("min-replicas-to-write", "1"), ("min-replicas-max-lag", "5")]);
            own("redis.config").into_iter().for_each(|it| server(it, reading));
        }
    }

    // In rising precedence.
    let files = [
        "redis.customConfig",
        "sentinel.customConfig",
        "replica.configuration",
        "configmap",
        "commonConfiguration",
        "sentinel.configuration",
    ];
    for (rank, path) in (2..).zip(files) {
        reading.rank = rank;
        own(path).into_iter().for_each(|file| directives(file, reading));
    }
    let other = values.get("existingConfigmap").filter(|it| !it.text.is_empty());
    other.or(own("replica.extraFlags")).into_iter().for_each(|it| reading.hides(it));
    if ["persistentVolume.enabled", "replica.persistence.enabled"]
        .iter()
        .any(|path| values.text_at(path) == "false")
    {
        reading.lacks("ephemeral");
    }
    for (flag, value) in defaults {
        reading.default(flag, values, value);
    }
}

/// A manifest of Spotahome's operator, whose Sentinels have pods of their own (api/redisfailover/v1/defaults.go).
fn operator(manifest: &Node, reading: &mut Reading) {
    let lines = |path: &str| {
        let mut section = manifest.with("", "");
        for item in manifest.children_at(path) {
            section
                .children
                .extend(item.text.split_once(' ').map(|(key, value)| item.with(key, value)));
        }
        section
    };
    server(&lines("spec.redis.customConfig"), reading);
    monitor(&lines("spec.sentinel.customConfig"), reading);
    if manifest.children_at("spec.sentinel.customConfig").is_empty() {
        reading.default(DOWN_AFTER, manifest, "5000");
        reading.default(FAILOVER_TIMEOUT, manifest, "10000");
    }

    reading.file.seats = Seats::OwnMachines;
    for (flag, path) in [(COPIES, "spec.redis.replicas"), (VOTERS, "spec.sentinel.replicas")] {
        reading.take(flag, manifest.at(path), machines);
        reading.default(flag, manifest, "3");
    }
    if manifest.at("spec.redis.storage.persistentVolumeClaim").is_none() {
        reading.lacks("ephemeral");
    }
}
