//! Finds Kafka's settings in what people deploy: properties, containers, the manifests of Strimzi, charts and Spring.

use crate::formats::configuration::{Node, Syntax};
use crate::systems::reading::{Reading, VOTERS, letters};
use crate::systems::server_file::Seats;

/// Who reads some settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Server,
    Topic,
    Producer,
    /// A few settings that somebody has put together, of which each counts.
    Any,
}

/// Keys that only a server has, and those that only a client has.
const OF_SERVERS: &str = "node.id broker.id log.dirs process.roles zookeeper.connect advertised.listeners num.partitions \
                          offsets.topic.replication.factor controller.quorum.voters";
const OF_CLIENTS: &str = "bootstrap.servers key.serializer value.serializer";

/// The keys of a server that charts have in camel case.
const OF_CHARTS: [&str; 4] = [
    "default.replication.factor",
    "min.insync.replicas",
    "unclean.leader.election.enable",
    "log.flush.interval.messages",
];

/// What may stand before the key of a producer, in rising precedence.
const PREFIXES: [&str; 4] =
    ["kafka.properties.", "producer.", "producer.properties.", "producer.override."];

fn section(place: &Node, children: Vec<Node>) -> Node {
    Node { children, ..place.with("", "") }
}

/// Each group of settings, with its keys as Kafka spells them.
pub(super) fn sections(documents: &[Node], reading: &mut Reading) -> Vec<(Role, Node)> {
    let mut all = Vec::new();
    let (manifests, others): (Vec<&Node>, Vec<&Node>) =
        documents.iter().partition(|it| it.text_at("apiVersion").starts_with("kafka.strimzi.io"));
    pools(documents, reading);
    strimzi(&manifests, reading, &mut all);

    for document in others {
        chart(document, reading, &mut all);
        search(document, "", reading, &mut all);

        let mut prefixed = Vec::new();
        gather_prefixed(document, "", &mut prefixed);
        prefixed.sort_by_key(|(rank, _)| *rank);
        let producer = section(document, prefixed.into_iter().map(|(_, node)| node).collect());
        let is_of_spring = document.at("spring.kafka").is_some()
            || document.children.iter().any(|it| it.key.starts_with("spring.kafka."));
        if is_of_spring || producer.any("acks request.timeout.ms linger.ms").is_some() {
            all.push((Role::Producer, producer));
        }
    }
    all
}

fn search(node: &Node, image: &str, reading: &mut Reading, all: &mut Vec<(Role, Node)>) {
    // Scripts have variables of their own, and `gather_prefixed` finds the section of a producer.
    if node.is("producer consumer spring provisioning")
        || node.key.split('.').any(|ending| ["sh", "consumer"].contains(&ending))
    {
        return;
    }
    let mut own = variables(node, image, reading);
    if own.children.is_empty() && node.syntax != Syntax::Directives {
        own.children.extend(node.children.iter().map(|it| it.with(&it.key, &it.text)));
    }

    let is_known =
        |it: &Node| reading.system.flags.iter().any(|flag| flag.names().any(|name| name == it.key));
    if own.any(OF_SERVERS).is_some() && own.any(OF_CLIENTS).is_none() {
        all.push((Role::Server, own));
    } else if own.any(OF_CLIENTS).is_some() {
        // The producers of a worker of Connect get only the keys with their prefix.
        if own.get("key.converter").is_some() {
            own.get("acks")
                .into_iter()
                .for_each(|it| reading.misplaced(it, "in a worker; it reads producer.acks"));
            own.children.clear();
        }
        all.push((Role::Producer, own));
    } else if own.children.iter().any(is_known) {
        all.push((Role::Any, own));
    }
    for child in &node.children {
        search(child, node.text_at("image"), reading, all);
    }
}

/// The settings that an image makes of a container's variables. Bitnami's has another prefix than the others.
fn variables(node: &Node, image: &str, reading: &mut Reading) -> Node {
    const LONG: &str = "KAFKA_CFG_";
    let is_official = ["apache/kafka", "confluentinc/"].iter().any(|name| image.contains(name));
    let is_long = !is_official && node.children.iter().any(|it| it.key.starts_with(LONG));
    let prefix = if is_long { LONG } else { "KAFKA_" };

    let mut settings = Vec::new();
    for variable in &node.children {
        let Some(name) =
            variable.key.strip_prefix(LONG).or_else(|| variable.key.strip_prefix("KAFKA_"))
        else {
            continue;
        };
        let key = name.to_lowercase().replace('_', ".");
        let is_read =
            variable.key.starts_with(LONG) == is_long && (is_long || !image.contains("bitnami"));
        if !is_read && reading.system.flag(&key).is_some_and(|flag| flag.advice().is_none()) {
            let prefix = if image.contains("bitnami") { LONG } else { prefix };
            reading.misplaced(variable, &format!("in this image; it reads {prefix}{name}"));
        } else {
            settings.push(variable.with(&key, variable.text.trim_matches(['"', '\''])));
        }
    }
    section(node, settings)
}

fn gather_prefixed(node: &Node, path: &str, all: &mut Vec<(usize, Node)>) {
    for child in &node.children {
        let key = child.key.to_lowercase().replace(['_', '['], ".").replace(']', "");
        let path = format!("{path}.{}", key.trim_start_matches('.'));
        let found = PREFIXES
            .iter()
            .enumerate()
            .rev()
            .find_map(|(rank, prefix)| Some((rank, path.rsplit_once(prefix)?.1)));
        match found {
            Some((rank, key)) if child.children.is_empty() && !child.is_insertion() => {
                all.push((rank, child.with(key, &child.text)));
            }
            // The length bounds the memory of the paths.
            _ if path.len() < 200 => gather_prefixed(child, &path, all),
            _ => {}
        }
    }
}

/// The pools of controllers and of brokers, in a manifest or in the values that make one.
fn pools(documents: &[Node], reading: &mut Reading) {
    let (mut sizes, mut brokers) = (Vec::new(), Vec::new());
    reading.file.seats = Seats::OwnMachines;
    for pool in documents.iter().flat_map(Node::walk).filter(|it| it.text_at("enabled") != "false")
    {
        let roles = pool.get("roles").map(Node::items).unwrap_or_default();
        brokers.extend(pool.get("replicas").filter(|_| roles.contains(&"broker")));
        if roles.contains(&"controller") {
            sizes.extend(pool.get("replicas").cloned());
            if roles.len() > 1 {
                reading.file.seats = Seats::WithData;
            }
        }
    }
    reading.sum(VOTERS, &sizes);
    count_brokers(&brokers, reading);
}

/// Notes the size of these groups together. One that a template leaves open is left to the layout.
fn count_brokers(groups: &[&Node], reading: &mut Reading) {
    let sum: Option<u32> = groups.iter().map(|it| it.text.parse::<u16>().ok().map(u32::from)).sum();
    reading.file.machines = reading.file.machines.or(sum.filter(|it| *it > 0));
}

fn strimzi(manifests: &[&Node], reading: &mut Reading, all: &mut Vec<(Role, Node)>) {
    for manifest in manifests {
        let mut config = manifest.children_at("spec.kafka.config").to_vec();
        match manifest.text_at("kind") {
            "Kafka" => {
                count_brokers(manifest.at("spec.kafka.replicas").as_slice(), reading);
                if let Some(rack) = manifest.at("spec.kafka.rack") {
                    reading.take_racks(rack, rack.text_at("topologyKey").ends_with("zone"));
                }
                if let Some(ensemble) = manifest.at("spec.zookeeper.replicas") {
                    config.push(ensemble.with("zookeeper.connect", ""));
                    reading.sum(VOTERS, std::slice::from_ref(ensemble));
                }
                all.push((Role::Server, section(manifest, config)));
            }
            "KafkaTopic" => {
                config = manifest.children_at("spec.config").to_vec();
                config.extend(
                    manifest.at("spec.replicas").map(|it| it.with("replication.factor", &it.text)),
                );
                all.push((Role::Topic, section(manifest, config)));
            }
            "KafkaNodePool" => _ = reading.recognised.insert(manifest.file),
            _ => continue,
        }
        if manifest.walk().iter().any(|it| it.key == "type" && it.text == "ephemeral") {
            reading.lacks("ephemeral");
        }
    }
}

/// The values of a chart, such as Bitnami's. Its sections of Kafka's own keys are found like any others.
fn chart(document: &Node, reading: &mut Reading, all: &mut Vec<(Role, Node)>) {
    let values = document.any("kafka cp-kafka").unwrap_or(document);
    let has_image =
        ["image.repository", "image"].iter().any(|path| values.text_at(path).ends_with("kafka"));
    let has_pools = values.at("controller.replicaCount").is_some()
        && values.any("broker kraft listeners").is_some();
    let has_ensemble = values.at("zookeeper.enabled").is_some()
        && values
            .walk()
            .iter()
            .any(|it| it.key.starts_with("KAFKA_") || it.is("kraft defaultReplicationFactor"));
    if !has_image && !has_pools && !has_ensemble {
        return;
    }

    let mut config = Vec::new();
    for name in OF_CHARTS {
        let own = values.children.iter().rfind(|it| letters(&it.key) == letters(name));
        // Some charts write `_10000`, to keep Helm from making a float of it.
        config.extend(own.map(|it| it.with(name, it.text.trim_start_matches('_'))));
    }
    let is_combined = values.text_at("controller.controllerOnly") != "true";
    if let Some(zookeeper) = values.get("zookeeper").filter(|it| it.text_at("enabled") == "true") {
        config.push(zookeeper.with("zookeeper.connect", ""));
        reading.sum(VOTERS, zookeeper.get("replicaCount").cloned().as_slice());
        reading.default(VOTERS, zookeeper, "1");
    } else {
        reading.sum(VOTERS, values.at("controller.replicaCount").cloned().as_slice());
        if is_combined {
            reading.file.seats = Seats::WithData;
        }
    }
    let groups = [
        values.at("broker.replicaCount").or_else(|| values.any("replicaCount brokers")),
        values.at("controller.replicaCount").filter(|_| is_combined),
    ];
    count_brokers(&Vec::from_iter(groups.into_iter().flatten()), reading);
    reading.file.racks |= ["brokerRackAssignment", "brokerRackAwareness.enabled"]
        .iter()
        .any(|path| !["", "false"].contains(&values.text_at(path)));

    if let Some(other) = values.get("existingConfigmap").filter(|it| !it.text.is_empty()) {
        reading.hides(other);
    }
    all.push((Role::Server, section(values, config)));

    for topic in values.children_at("provisioning.topics") {
        let mut config = topic.children_at("config").to_vec();
        let copies =
            topic.get("replicationFactor").or_else(|| values.at("provisioning.replicationFactor"));
        config.push(
            copies.unwrap_or(topic).with("replication.factor", copies.map_or("1", |it| &it.text)),
        );
        all.push((Role::Topic, section(topic, config)));
    }
}
