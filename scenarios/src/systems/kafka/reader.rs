//! Reads the settings of Kafka's servers, of a topic and of a producer as Kafka does (`ConfigDef`, `KafkaConfig`).

use std::collections::BTreeSet;

use super::wrappers::{self, Role};
use super::{BACKOFF, SETUP};
use crate::formats::configuration::Node;
use crate::systems::deployment::is_name_of_zone;
use crate::systems::flag::JAVA_NEVER;
use crate::systems::reading::{
    COPIES, GIVEN_VOTERS, Parse, Reading, VOTERS, machines, whole_number,
};
use crate::systems::server_file::Seats;

const SESSION: &str = "broker.session.timeout.ms";
const HEARTBEAT: &str = "broker.heartbeat.interval.ms";
const IN_SYNC: &str = "min.insync.replicas";
const UNCLEAN: &str = "unclean.leader.election.enable";
const MAX_LAG: &str = "replica.lag.time.max.ms";
const FACTOR: &str = "default.replication.factor";
const ZOOKEEPER: &str = "zookeeper.connect";

/// The keys that only the controllers read, and those that only the brokers do.
const OF_CONTROLLERS: [&str; 4] = [IN_SYNC, UNCLEAN, SESSION, "controller.quorum.fetch.timeout.ms"];
const OF_BROKERS: [&str; 5] = [
    MAX_LAG,
    HEARTBEAT,
    "controlled.shutdown.enable",
    "log.flush.interval.messages",
    "log.flush.interval.ms",
];

/// Each key, its flag if that has another name, who reads it, and how.
const KEYS: [(&str, &str, &[Role], Parse); 21] = [
    (FACTOR, COPIES, &[Role::Server], machines),
    ("replication.factor", COPIES, &[Role::Topic], machines),
    ("replication-factor", COPIES, &[Role::Topic], machines),
    (IN_SYNC, "", &[Role::Server, Role::Topic], machines),
    (UNCLEAN, "", &[Role::Server, Role::Topic], switch),
    ("log.flush.interval.messages", "flush.messages", &[Role::Server], whole_number),
    ("flush.messages", "", &[Role::Topic], whole_number),
    ("log.flush.interval.ms", "flush.ms", &[Role::Server], whole_number),
    ("flush.ms", "", &[Role::Topic], whole_number),
    (SESSION, "", &[Role::Server], whole_number),
    (HEARTBEAT, "", &[Role::Server], whole_number),
    (MAX_LAG, "", &[Role::Server], whole_number),
    ("controller.quorum.fetch.timeout.ms", "", &[Role::Server], whole_number),
    ("controlled.shutdown.enable", "", &[Role::Server], switch),
    ("acks", "", &[Role::Producer], acks),
    ("request.timeout.ms", "", &[Role::Producer], whole_number),
    ("metadata.max.age.ms", "", &[Role::Producer], whole_number),
    (SETUP[0], "", &[Role::Producer], whole_number),
    (SETUP[1], "", &[Role::Producer], whole_number),
    (BACKOFF[0], "", &[Role::Producer], whole_number),
    (BACKOFF[1], "", &[Role::Producer], whole_number),
];

fn switch(text: &str) -> Result<String, &'static str> {
    Some(text.to_lowercase()).filter(|it| it == "true" || it == "false").ok_or("true or false")
}

fn acks(text: &str) -> Result<String, &'static str> {
    match text {
        "all" | "-1" => Ok("all".to_owned()),
        "0" | "1" => Ok(text.to_owned()),
        _ => Err("all, -1, 0 or 1"),
    }
}

pub(super) fn read(documents: &[Node], reading: &mut Reading) {
    let sections = wrappers::sections(documents, reading);
    let of_role = |wanted: Role| {
        sections.iter().filter(move |(role, _)| *role == wanted).map(|(_, section)| section)
    };
    let has_controller = of_role(Role::Server).any(|it| !has_only(it, "broker"));
    for (role, section) in &sections {
        reading.recognised.insert(section.file);
        settings(*role, section, has_controller, reading);
    }
    missing_roles(&Vec::from_iter(of_role(Role::Server)), reading);
    brokers(&Vec::from_iter(of_role(Role::Server)), reading);
    if has_controller && of_role(Role::Topic).all(|topic| topic.get(IN_SYNC).is_none()) {
        disputed_minimum(&Vec::from_iter(of_role(Role::Server)), reading);
    }
    if let Some(second) = of_role(Role::Topic).nth(1) {
        reading.refuse(second, "this is a second topic, but the model has one: keep only that one");
    }

    let strays = [
        (COPIES, "defaultreplicationfactor"),
        (IN_SYNC, "mininsyncreplicas"),
        (UNCLEAN, "uncleanleaderelectionenable"),
        ("acks", "requiredacks"),
        ("acks", "produceracks"),
    ];
    reading.ask_about_strays(documents, &strays);

    let servers = Vec::from_iter(of_role(Role::Server).chain(of_role(Role::Any)));
    let find = |key: &str| servers.iter().rev().find_map(|server| server.get(key));
    voters(&servers, reading);
    if let Some(ensemble) =
        find(ZOOKEEPER).filter(|_| find("process.roles").is_none_or(|it| it.is_conditional))
    {
        zookeeper(ensemble, find("zookeeper.session.timeout.ms"), reading);
    }
    flush(find("log.flush.scheduler.interval.ms"), reading);

    if let Some(server) =
        of_role(Role::Server).next().filter(|_| !reading.flags.contains_key(COPIES))
    {
        reading.default(COPIES, server, "1");
        reading.report("default.replication.factor is absent, so a topic has one copy unless you give replication.factor.".to_owned());
    }
    if !reading.flags.contains_key(VOTERS) {
        reading.file.seats = Seats::WithData;
        if of_role(Role::Server).next().is_some() {
            reading.unknown(GIVEN_VOTERS, "");
        } else {
            reading.report("No file states the number of controllers, so it is assumed unless you give server_file.voters.".to_owned());
        }
    }
    if !reading.flags.contains_key("acks") {
        reading.report(
            "No file states the producers' acks, so it is `all` unless you give kafka.acks."
                .to_owned(),
        );
    }
}

fn has_only(server: &Node, role: &str) -> bool {
    server.get("process.roles").is_some_and(|it| it.text.trim() == role)
}

/// Notes the keys that only a missing file could establish. The file of the other role often has the same values.
fn missing_roles(servers: &[&Node], reading: &mut Reading) {
    let all_have_only = |role| !servers.is_empty() && servers.iter().all(|it| has_only(it, role));
    let lacking: &[&str] = match (all_have_only("broker"), all_have_only("controller")) {
        (true, _) => &[IN_SYNC, UNCLEAN, SESSION],
        (_, true) => &[MAX_LAG],
        _ => &[],
    };
    for (key, _, _, parse) in KEYS.into_iter().filter(|(key, ..)| lacking.contains(key)) {
        let written = servers.iter().rev().find_map(|it| parse(it.get(key)?.text.trim()).ok());
        if !reading.flags.contains_key(key) {
            reading.unknown(key, &written.unwrap_or_default());
        }
    }

    // A broker's value is that of the topics that it creates on first use. Any other topic gets the controller's.
    let is_of_controller = |it: &&Node| !has_only(it, "broker") && it.get(FACTOR).is_some();
    let is_of_server = reading.flags.get(COPIES).is_none_or(|it| it.node.key == FACTOR);
    let has_factor = servers.iter().any(|it| it.get(FACTOR).is_some());
    if is_of_server
        && (has_factor || all_have_only("broker"))
        && !servers.iter().any(is_of_controller)
    {
        reading.unknown("replication.factor", "");
    }
}

/// The controllers' `min.insync.replicas` counts only in clusters with eligible leader replicas, which are the default
/// for new ones from 4.1. Elsewhere each leader enforces its own (`Partition.effectiveMinIsr`).
fn disputed_minimum(servers: &[&Node], reading: &mut Reading) {
    let of_controllers = reading.value(IN_SYNC).unwrap_or("1").to_owned();
    let of_brokers =
        servers.iter().filter(|it| has_only(it, "broker")).filter_map(|it| it.get(IN_SYNC));
    if of_brokers.into_iter().any(|it| it.text.trim() != of_controllers) {
        reading.flags.remove(IN_SYNC);
        reading.unknown(IN_SYNC, &of_controllers);
        reading.report(format!(
            "Brokers and controllers disagree on {IN_SYNC}, and the version of the cluster decides which value counts."
        ));
    }
}

/// The brokers that have a file or a container each, and whether they know their racks.
fn brokers(servers: &[&Node], reading: &mut Reading) {
    let brokers = Vec::from_iter(servers.iter().filter(|it| !has_only(it, "controller")));
    let numbers = BTreeSet::from_iter(
        brokers.iter().filter_map(|it| Some(&it.any("node.id broker.id")?.text)),
    );
    if numbers.len() > 1 {
        reading.file.machines.get_or_insert(numbers.len() as u32);
    }

    // Kafka ignores racks unless each broker has one, and a rack that all share spreads nothing.
    let racks = Vec::from_iter(brokers.iter().filter_map(|it| it.get("broker.rack")));
    let differ = racks.iter().any(|it| it.text != racks[0].text || it.is_open());
    if !racks.is_empty() && racks.len() == brokers.len() && (differ || racks.len() == 1) {
        reading.take_racks(racks[0], racks.iter().all(|it| is_name_of_zone(it.text.trim())));
    }
}

fn settings(role: Role, section: &Node, has_controller: bool, reading: &mut Reading) {
    for (key, flag, readers, parse) in KEYS {
        let Some(node) = section.get(key) else { continue };
        let flag = if flag.is_empty() { key } else { flag };
        // A topic's own value replaces that of its server.
        reading.rank = if role == Role::Topic || readers == [Role::Topic] { 2 } else { 1 };

        if flag == COPIES && node.text == "-1" {
            reading.harmless(node);
        } else if OF_CONTROLLERS.contains(&key) && has_only(section, "broker") {
            if has_controller && key != IN_SYNC {
                reading.misplaced(node, "on a broker; the value of the controllers counts");
            }
            reading.harmless(node);
        } else if OF_BROKERS.contains(&key) && has_only(section, "controller") {
            reading.misplaced(node, "on a controller; the value of the brokers counts");
        } else if role == Role::Any || readers.contains(&role) {
            reading.take(flag, Some(node), parse);
        } else if key == "acks" {
            // A file may have been joined from two. No value is safer than the default, so this hides no loss.
            reading
                .misplaced(node, "on a broker or a topic; it is taken as that of your producers");
            reading.default(flag, node, &acks(&node.text).unwrap_or_else(|_| "1".to_owned()));
        } else {
            let owner = match readers[0] {
                Role::Producer => "on clients here; it belongs in a producer's file",
                Role::Topic => "here; it is a setting of a topic",
                _ => "here; it belongs in a server's file",
            };
            reading.misplaced(node, owner);
        }
    }

    reading.rank = 1;
    for node in section.children.iter().filter(|node| node.key != ZOOKEEPER) {
        reading.other(node);
    }
}

fn voters(servers: &[&Node], reading: &mut Reading) {
    for server in servers {
        let roles = server.get("process.roles");
        if roles.is_some_and(|roles| roles.items().len() > 1 || roles.is_open()) {
            reading.file.seats = Seats::WithData;
        }

        let addresses = || {
            if roles.is_some() {
                server.get("controller.quorum.bootstrap.servers")
            } else {
                server.get(ZOOKEEPER)
            }
        };
        let Some(list) = server
            .get("controller.quorum.voters")
            .or_else(addresses)
            .filter(|it| !it.text.is_empty())
        else {
            continue;
        };
        reading.count_voters(list, &list.items());
        if list.items().len() == 1 && list.key != "controller.quorum.voters" && !list.is_open() {
            reading.report(format!(
                "`{}` has one address, which is one voter unless you give server_file.voters.",
                list.key
            ));
        }
    }
}

/// A broker pings after a third of its session (`ClientCnxn`), and the times of `KRaft` do not apply.
fn zookeeper(ensemble: &Node, session: Option<&Node>, reading: &mut Reading) {
    reading.lacks(ZOOKEEPER);
    reading.default("eligible.leader.replicas.version", ensemble, "0");
    for flag in [SESSION, HEARTBEAT] {
        if let Some(stated) = reading.flags.remove(flag) {
            reading.misplaced(&stated.node, "with ZooKeeper; zookeeper.session.timeout.ms counts");
        }
    }

    reading.take(SESSION, session, whole_number);
    reading.default(SESSION, ensemble, "18000");
    if let Some(millis) = reading.value(SESSION).and_then(|it| it.parse::<u64>().ok()) {
        reading.default(HEARTBEAT, session.unwrap_or(ensemble), &(millis / 3).to_string());
    }
}

/// Only a scheduler looks at the time since the last sync, and by default it never runs (`LogManager.flushDirtyLogs`).
fn flush(scheduler: Option<&Node>, reading: &mut Reading) {
    /// Linux writes the pages back after so many milliseconds anyway.
    const WRITEBACK: u64 = 30_000;
    let Some(stated) = reading.flags.remove("flush.ms") else { return };
    let period = scheduler.and_then(|it| it.text.parse::<u64>().ok());

    match stated.value.as_ref().ok().and_then(|it| it.parse::<u64>().ok()).zip(period) {
        Some((age, period)) => reading.default(
            "flush.ms",
            &stated.node,
            &age.saturating_add(period).min(WRITEBACK).to_string(),
        ),
        None if scheduler.is_some() || stated.node.text == JAVA_NEVER => {}
        None => reading.misplaced(&stated.node, "without log.flush.scheduler.interval.ms"),
    }
}
