//! Reads Patroni's files as it does (patroni/config.py and global_config.py), also within the manifests of operators.
//!
//! The *dynamic* configuration is that of the whole cluster. It stands under `bootstrap.dcs` in a member's file, and at
//! the top of what `patronictl show-config` prints.

use super::values::{self, is_on};
use crate::formats::configuration::{Node, Syntax};
use crate::systems::reading::{
    COPIES, GIVEN_VOTERS, Parse, Reading, VOTERS, containers, machines, pods,
};
use crate::systems::server_file::Seats;

const TIMES: [&str; 3] = ["ttl", "loop_wait", "retry_timeout"];

/// Patroni takes the default in place of a value of these that it cannot read.
const LENIENT: [(&str, Parse); 5] = [
    ("failsafe_mode", values::switch),
    (MODE, values::mode),
    (STRICT, values::switch),
    (STANDBYS, values::number),
    (LAG, values::number),
];
const START_TIMEOUT: &str = "primary_start_timeout";
const MODE: &str = "synchronous_mode";
const STRICT: &str = "synchronous_mode_strict";
const STANDBYS: &str = "synchronous_node_count";
const LAG: &str = "maximum_lag_on_failover";

/// The dynamic keys that no other program has, and the other ones.
const TELLING: &str = "loop_wait synchronous_mode synchronous_mode_strict synchronous_node_count maximum_lag_on_failover \
                       failsafe_mode standby_cluster primary_start_timeout master_start_timeout";
const COMMON: &str = "ttl retry_timeout pause";

const PARAMETERS: [(&str, Parse); 2] =
    [("synchronous_commit", values::commit), ("wal_sender_timeout", values::millis)];
const OF_POSTGRESQL: &str = "synchronous_commit wal_sender_timeout synchronous_standby_names fsync";

/// Precedences. Patroni reads `bootstrap.dcs` only once, and a member's parameters replace those of its cluster.
const BOOTSTRAP: u8 = 1;
const RUNNING: u8 = 2;
const LOCAL: u8 = 3;

pub(super) fn read(documents: &[Node], reading: &mut Reading) {
    let mut sections = Vec::new();
    for document in documents {
        let known = sections.len();
        search(document, true, reading, &mut sections);
        if sections.len() > known {
            reading.recognised.insert(document.file);
            reading.take(COPIES, document.get("replicaCount"), machines);
        }
    }
    let has_members = members(documents, sections.is_empty(), reading);
    if sections.is_empty() && !has_members {
        return;
    }
    reading.take(COPIES, pods(documents, &["patroni", "spilo"]), machines);

    let is_of_kubernetes = |node: &Node| {
        node.key.starts_with("PATRONI_KUBERNETES_") || node.key == "DCS_ENABLE_KUBERNETES_API"
    };
    if documents.iter().flat_map(Node::walk).any(is_of_kubernetes) {
        reading.file.seats = Seats::Outside;
    }
    if reading.file.seats == Seats::Outside {
        reading.flags.remove(VOTERS);
    }

    for node in sections
        .iter()
        .flat_map(|section| section.walk())
        .filter(|node| !reading.is_classed(node))
        .collect::<Vec<_>>()
    {
        if node.is(TELLING) || node.is(COMMON) {
            reading.misplaced(
                node,
                "here; it belongs directly under bootstrap.dcs, or in patronictl edit-config",
            );
        } else if node.is(OF_POSTGRESQL) {
            reading.misplaced(node, "here; it belongs under postgresql.parameters");
        }
    }
    let strays = [
        ("ttl", "patronittl"),
        ("ttl", "dcsttl"),
        ("loop_wait", "loopwait"),
        (MODE, "synchronousmode"),
        (STRICT, "synchronousmodestrict"),
        ("synchronous_commit", "synchronouscommit"),
    ];
    reading.ask_about_strays(documents, &strays);
    let mut all = sections.iter().flat_map(|section| section.walk());
    let may_be_primary = all.any(|it| it.is("standby_cluster standby") && it.is_conditional);
    settle_mode(may_be_primary, reading);
}

/// Counts the containers that variables make members of a cluster, and returns whether there are any. No variable sets
/// the dynamic configuration, so unless a file has that, it is in the image.
fn members(documents: &[Node], is_in_image: bool, reading: &mut Reading) -> bool {
    let mut counts = Vec::new();
    for (container, variables, count) in containers(documents, "PATRONI_") {
        if variables.get("PATRONI_NAME").is_some() {
            reading.recognised.insert(container.file);
            counts.push(count);
        }
    }
    if counts.is_empty() {
        return false;
    }

    reading.rank = RUNNING;
    reading.sum(COPIES, &counts);
    if is_in_image {
        reading.unknown("ttl", "");
    }
    true
}

/// Reads the outermost sections that are Patroni's, at any depth.
fn search<'a>(node: &'a Node, is_top: bool, reading: &mut Reading, sections: &mut Vec<&'a Node>) {
    let is_member = node.at("bootstrap.dcs").is_some()
        || node.get("scope").is_some()
            && (is_top || node.any("restapi postgresql bootstrap").is_some())
        || node.get("restapi").is_some() && node.get("postgresql").is_some();
    let is_dynamic = node.any(TELLING).is_some()
        || (is_top || node.is("patroni dcs"))
            && (node.any("ttl retry_timeout").is_some()
                || node.at("postgresql.parameters").is_some());

    reading.rank = RUNNING;
    if node.syntax != Syntax::Yaml {
        return;
    } else if node.get("numberOfInstances").is_some() {
        zalando(node, reading);
    } else if let (true, Some(spec)) =
        (["PostgresCluster", "PerconaPGCluster"].contains(&node.text_at("kind")), node.get("spec"))
    {
        crunchy(spec, reading);
    } else if node.at("patroni.dynamicConfiguration").is_some() {
        crunchy(node, reading);
    } else if is_member {
        member(node, reading);
    } else if is_dynamic {
        dynamic(node, reading);
    } else {
        return node.children.iter().for_each(|child| search(child, false, reading, sections));
    }
    sections.push(node);
}

fn dynamic(section: &Node, reading: &mut Reading) {
    for name in TIMES {
        reading.take(name, section.get(name), values::number);
    }
    let timeout = section.get(START_TIMEOUT).or_else(|| section.get("master_start_timeout"));
    reading.take(START_TIMEOUT, timeout, values::number);
    for (name, parse) in LENIENT {
        take_leniently(name, section.get(name), parse, reading);
    }

    for node in &section.children {
        match (node.key.as_str(), is_on(&node.text)) {
            ("pause", Some(true)) => {
                reading.refuse(node, "a paused cluster never fails over: remove `pause`");
            }
            ("standby_cluster", _)
                if node.is_open()
                    || node
                        .children
                        .iter()
                        .any(|it| it.is("host port restore_command") && !it.text.is_empty()) =>
            {
                reading.lacks("standby_cluster");
                if node.is_conditional {
                    let place = reading.place(node);
                    reading.report(format!(
                        "{place}: the template has `standby_cluster` only under a condition; give the rendered file."
                    ));
                }
            }
            ("tags", _) => {
                reading.misplaced(node, "here; it belongs at the top of a member's file");
            }
            _ if node.is(OF_POSTGRESQL) => continue,
            _ => reading.other(node),
        }
        reading.harmless(node);
    }
    if section.children.is_empty() && section.is_open() {
        reading.hides(section);
    }
    postgresql(section, reading);
}

fn take_leniently(name: &'static str, node: Option<&Node>, parse: Parse, reading: &mut Reading) {
    match node.filter(|node| !node.is_open()).map(|node| (node, parse(&node.text))) {
        Some((node, Err(expected))) => {
            reading.misplaced(node, &format!("with this value; Patroni takes {expected}"));
        }
        _ => reading.take(name, node, parse),
    }
}

fn postgresql(section: &Node, reading: &mut Reading) {
    parameters(section.at("postgresql.parameters"), reading);
    parameters(section.at("postgresql.recovery_conf"), reading);
    if let Some(script) = section.at("postgresql.pre_promote") {
        reading.other(script);
    }
    if let Some(file) = section
        .get("postgresql")
        .and_then(|it| it.any("custom_conf parameters_primary parameters_replica"))
    {
        reading.hides(file);
    }
}

/// The names of PostgreSQL's parameters have any letter case.
fn parameters(section: Option<&Node>, reading: &mut Reading) {
    let Some(section) = section else { return };
    if section.children.is_empty() && !section.text.is_empty() {
        reading.hides(section);
    }
    let all =
        Vec::from_iter(section.children.iter().map(|it| it.with(&it.key.to_lowercase(), &it.text)));
    for (name, parse) in PARAMETERS {
        take_leniently(name, all.iter().rfind(|it| it.key == name), parse, reading);
    }

    for node in all.iter().filter(|node| !node.is(TELLING) && !node.is(COMMON)) {
        let plain = if node.key.ends_with("_delay") {
            values::millis(&node.text)
        } else {
            values::switch(&node.text)
        };
        // The settings of a recovery apply to a backup that is restored, but for its delay.
        if !node.text.is_empty() && (section.key != "recovery_conf" || !node.is_insertion()) {
            reading.other(&node.with(&node.key, plain.as_ref().unwrap_or(&node.text)));
        }
        reading.harmless(node);
    }
}

fn member(file: &Node, reading: &mut Reading) {
    reading.rank = BOOTSTRAP;
    if let Some(section) = file.at("bootstrap.dcs") {
        dynamic(section, reading);
    }
    if let Some(citus) = file.at("citus.group") {
        reading.default(MODE, citus, "quorum");
    }
    if file.key == "SPILO_CONFIGURATION" {
        reading.default(LAG, file, SPILO_LAG);
    }

    reading.rank = LOCAL;
    postgresql(file, reading);
    lock(file, reading);
    for tag in file.children_at("tags") {
        // Python takes any text for true, also "false".
        let is_text = tag.is_quoted && !tag.text.is_empty() && tag.is("nofailover nosync");
        if is_text && is_on(&tag.text) == Some(false) {
            reading.report(format!("In quotes, the tag `{}` is true whatever it says.", tag.key));
        }
        let is_off = !is_text && !tag.key.ends_with("_priority") && is_on(&tag.text) == Some(false);
        if !is_off {
            reading.other(&tag.with(&format!("tags.{}", tag.key), &tag.text));
        }
    }
}

/// Where the lock of the primary is kept. Patroni asks a single host for the others, so only a list tells their number.
fn lock(file: &Node, reading: &mut Reading) {
    for store in &file.children {
        let hosts = store.any("hosts partner_addrs").filter(|it| !it.is_conditional);
        let mut members = hosts.map(Node::items).unwrap_or_default();
        match store.key.as_str() {
            "kubernetes" => reading.file.seats = Seats::Outside,
            "raft" => members
                .extend(Some(store.text_at("self_addr")).filter(|own| !members.contains(own))),
            "etcd" | "etcd3" | "consul" | "zookeeper" | "exhibitor" => {}
            _ => continue,
        }
        if store.is("raft consul zookeeper exhibitor") {
            reading.lacks(&store.key);
        }

        // One address may be a load balancer, the first member of several, or the only one.
        let has_address = store.any("host hosts url").is_some();
        if store.is("etcd etcd3") && has_address && members.len() <= 1 {
            reading.unknown(GIVEN_VOTERS, "");
        }

        if let Some(hosts) = hosts
            .filter(|it| members.len() > 1 && it.children.iter().all(|host| !host.is_conditional))
        {
            reading.count_voters(hosts, &members);
            if store.is("etcd etcd3") {
                reading.count("etcd3.hosts", hosts, members.len());
            }
        }
    }
}

/// What the image of Zalando's operator allows (`configure_spilo.py`).
const SPILO_LAG: &str = "33554432";

/// A number of 0 stands for the default (pkg/cluster/k8sres.go).
fn zalando(spec: &Node, reading: &mut Reading) {
    reading.file.seats = Seats::Outside;
    reading.take(COPIES, spec.get("numberOfInstances"), machines);
    reading.default(LAG, spec, SPILO_LAG);

    let mut section = spec.get("patroni").cloned().unwrap_or_default();
    for node in section.children.extract_if(.., |it| it.text == "0") {
        reading.harmless(&node);
    }
    dynamic(&section, reading);
    postgresql(spec, reading);
    if spec.get("standby").is_some() {
        reading.lacks("standby_cluster");
    }
}

/// This operator always writes the two times itself (internal/patroni/config.go).
fn crunchy(spec: &Node, reading: &mut Reading) {
    reading.file.seats = Seats::Outside;
    if let Some(sets) = spec.get("instances") {
        let sizes =
            Vec::from_iter(sets.children.iter().map(|set| {
                set.get("replicas").cloned().unwrap_or_else(|| set.with("replicas", "1"))
            }));
        reading.sum(COPIES, &sizes);
    }

    let mut section = spec.at("patroni.dynamicConfiguration").cloned().unwrap_or_default();
    for (name, own) in
        [("ttl", "patroni.leaderLeaseDurationSeconds"), ("loop_wait", "patroni.syncPeriodSeconds")]
    {
        for node in section.children.extract_if(.., |it| it.key == name) {
            reading.misplaced(&node, &format!("here; the operator replaces it by {own}"));
        }
        reading.take(name, spec.at(own), values::number);
    }
    dynamic(&section, reading);

    reading.rank = LOCAL;
    parameters(spec.at("config.parameters"), reading);
    if is_on(spec.text_at("standby.enabled")) != Some(false) {
        reading.lacks("standby_cluster");
    }
}

/// Whether the cluster is synchronous depends on several keys. One that a template makes a standby only under a condition
/// `may_be_primary`, and keeps its mode.
fn settle_mode(may_be_primary: bool, reading: &mut Reading) {
    let is_standby =
        !may_be_primary && reading.file.not_modelled.iter().any(|key| key == "standby_cluster");
    let has_none = reading.value(STANDBYS) == Some("0") && reading.value(STRICT) != Some("true");
    if (is_standby || has_none)
        && reading.value(MODE).is_some_and(|mode| mode != "false")
        && let Some(mode) = reading.flags.remove(MODE)
    {
        reading.misplaced(
            &mode.node,
            if is_standby { "in a standby cluster" } else { "with a synchronous_node_count of 0" },
        );
    }

    let is_off = !reading.flags.contains_key(MODE) || reading.value(MODE) == Some("false");
    if is_off && reading.value(STRICT) == Some("true") {
        reading.misplaced(&reading.flags[STRICT].node.clone(), "without synchronous_mode");
    }
}
