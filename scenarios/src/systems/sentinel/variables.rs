//! Reads containers of Bitnami's images, which are configured by variables (redis-env.sh and redis-sentinel-env.sh).

use super::reader::{DOWN_AFTER, FAILOVER_TIMEOUT, QUORUM};
use crate::formats::configuration::Node;
use crate::systems::reading::{COPIES, Reading, VOTERS, containers, machines, whole_number};
use crate::systems::server_file::Seats;

pub(super) fn read(documents: &[Node], reading: &mut Reading) {
    let (mut servers, mut sentinels) = (Vec::new(), Vec::new());
    for (container, variables, count) in containers(documents, "REDIS_") {
        let has_own = variables.children.iter().any(|it| it.key.starts_with("REDIS_SENTINEL_"));
        let has_primary = variables.get("REDIS_MASTER_HOST").is_some();
        if variables.get("REDIS_REPLICATION_MODE").is_some() {
            server(variables, reading);
            servers.push(count);
        } else if has_primary && (has_own || container.text_at("image").contains("sentinel")) {
            sentinel(variables, reading);
            sentinels.push(count);
        } else {
            // An application has such variables too, to find its server.
            continue;
        }
        reading.recognised.insert(container.file);
        // Bitnami's chart has both in each pod.
        let is_in_pod = container.get("env").is_some();
        reading.file.seats = if is_in_pod { Seats::WithData } else { Seats::OwnMachines };
    }

    reading.sum(COPIES, &servers);
    reading.sum(VOTERS, &sentinels);
}

fn server(variables: &Node, reading: &mut Reading) {
    let switch =
        |text: &str| ["yes", "no"].contains(&text).then(|| text.to_owned()).ok_or("yes or no");
    reading.take("appendonly", variables.get("REDIS_AOF_ENABLED"), switch);
    reading.default("appendonly", variables, "yes");
    if let Some(flags) = variables.get("REDIS_EXTRA_FLAGS").filter(|it| !it.text.is_empty()) {
        reading.hides(flags);
    }
}

fn sentinel(variables: &Node, reading: &mut Reading) {
    reading.take(QUORUM, variables.get("REDIS_SENTINEL_QUORUM"), machines);
    reading.take(DOWN_AFTER, variables.get("REDIS_SENTINEL_DOWN_AFTER_MILLISECONDS"), whole_number);
    reading.take(FAILOVER_TIMEOUT, variables.get("REDIS_SENTINEL_FAILOVER_TIMEOUT"), whole_number);
    reading.default(QUORUM, variables, "2");
    reading.default(DOWN_AFTER, variables, "60000");
}
