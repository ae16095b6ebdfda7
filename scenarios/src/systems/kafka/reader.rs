//! Reads the settings of Kafka's servers, of a topic and of a producer as Kafka does (`ConfigDef`, `KafkaConfig`).

use super::wrappers::{self, Role};
use super::{BACKOFF, SETUP};
use crate::formats::configuration::Node;
use crate::systems::flag::JAVA_NEVER;
use crate::systems::reading::{COPIES, Parse, Reading, VOTERS, machines, whole_number};
use crate::systems::server_file::Seats;

const SESSION: &str = "broker.session.timeout.ms";
const HEARTBEAT: &str = "broker.heartbeat.interval.ms";
const IN_SYNC: &str = "min.insync.replicas";
const UNCLEAN: &str = "unclean.leader.election.enable";
const ZOOKEEPER: &str = "zookeeper.connect";

/// Each key, its flag if that has another name, who reads it, and how.
const KEYS: [(&str, &str, &[Role], Parse); 21] = [
    ("default.replication.factor", COPIES, &[Role::Server], machines),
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
    ("replica.lag.time.max.ms", "", &[Role::Server], whole_number),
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
    for (role, section) in &sections {
        reading.recognised.insert(section.file);
        settings(*role, section, reading);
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
        reading.report("No file states the number of controllers, so it is assumed unless you give server_file.voters.".to_owned());
    }
    if !reading.flags.contains_key("acks") {
        reading.report(
            "No file states the producers' acks, so it is `all` unless you give kafka.acks."
                .to_owned(),
        );
    }
}

fn settings(role: Role, section: &Node, reading: &mut Reading) {
    let is_only_broker = section.get("process.roles").is_some_and(|it| it.text == "broker");
    for (key, flag, readers, parse) in KEYS {
        let Some(node) = section.get(key) else { continue };
        let flag = if flag.is_empty() { key } else { flag };
        // A topic's own value replaces that of its server.
        reading.rank = if role == Role::Topic || readers == [Role::Topic] { 2 } else { 1 };

        if flag == COPIES && node.text == "-1" {
            reading.harmless(node);
        } else if key == SESSION
            && is_only_broker
            && node.text.parse().is_ok_and(|millis: u32| millis < 9_000)
        {
            reading.misplaced(node, "on a broker; the value of the controllers counts");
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
        reading.count(VOTERS, list, list.items().len());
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
