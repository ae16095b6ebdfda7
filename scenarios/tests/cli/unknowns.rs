//! What a server's files do not establish is unknown, and a limit that depends on it is undecided.

use crate::driver::Desk;

const VOTERS: &str = "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093\n";

fn kafka(test: &str) -> Desk {
    let desk = Desk::new(test);
    let keys = "default.replication.factor=3\nmin.insync.replicas=2\n";
    desk.put("broker.properties", format!("process.roles=broker\nnode.id=4\n{VOTERS}{keys}"));
    desk.put("controller.properties", format!("process.roles=controller\nnode.id=1\n{VOTERS}"));
    desk.put("both.properties", format!("process.roles=controller\nnode.id=1\n{VOTERS}{keys}"));
    desk
}

/// Both followers stop. Then the leader loses its disk, and they return.
const LOSS: &str = "stop=[n1,n2] at=10s for=60s wipe=n0 at=50s for=10s rate=5/s reads=0% workload.until=100s rpo=0 seeds=1 --no-figures";

#[test]
fn a_key_counts_only_in_the_file_of_the_role_that_reads_it() {
    let desk = kafka("unknown-roles");
    desk.says(
        &format!("broker.properties+controller.properties {LOSS}"),
        12,
        "Brokers and controllers disagree on min.insync.replicas",
    );
    desk.says(&format!("broker.properties+both.properties {LOSS}"), 0, "Limit met");
}

#[test]
fn without_the_file_of_a_role_its_keys_are_unknown() {
    let desk = kafka("unknown-role");
    desk.says(&format!("broker.properties {LOSS}"), 20, "min.insync.replicas=");
    let given = "replication.factor=3 min.insync.replicas=2 unclean.leader.election.enable=false";
    desk.says(&format!("broker.properties {given} {LOSS}"), 0, "Limit met");
    desk.says(
        "both.properties crash=n2 rto<60s seeds=1 --no-figures",
        20,
        "replica.lag.time.max.ms=",
    );
}

#[test]
fn a_count_that_no_file_has_is_unknown() {
    let desk = Desk::new("unknown-count");
    desk.put("patroni.yml", "scope: a\nbootstrap:\n  dcs:\n    ttl: 30\n");
    let line = "patroni.yml crash=leader rto<90s rpo<1h seeds=1 --no-figures";
    desk.says(line, 20, "no file establishes nodes=");
    desk.says(&format!("{line} nodes=3"), 0, "Limit met");

    desk.put("patroni.yml", "scope: a\netcd3:\n  host: db1:2379\n");
    desk.says(&format!("{line} nodes=3"), 20, "no file establishes server_file.voters=");
    desk.says(&format!("{line} nodes=3 server_file.voters=1"), 11, "never recovers");
}

#[test]
fn the_file_of_a_server_shows_no_sentinel() {
    let desk = Desk::new("unknown-sentinel");
    desk.put("redis.conf", "appendonly yes\n");
    let line = "review redis.conf layouts=a:3 failures=node failover-timeout=3000 rto<60s rpo<1h seeds=1 --no-figures";
    desk.says(line, 20, "down-after-milliseconds=");
    desk.says(&format!("{line} down-after-milliseconds=2000"), 0, "meets RTO");

    desk.put(
        "values.yaml",
        "architecture: standalone\nmaster:\n  configuration: |\n    appendonly yes\n",
    );
    desk.says("review values.yaml failures=node rto<60s", 3, "never fails over");
}

#[test]
fn containers_are_read_from_their_variables() {
    let desk = Desk::new("unknown-variables");
    desk.put("redis.yml", "services:
  first:
    environment: [REDIS_REPLICATION_MODE=master]
  second:
    environment: [REDIS_REPLICATION_MODE=slave, REDIS_MASTER_HOST=first]
    deploy: { replicas: 2 }
  watcher:
    environment: [REDIS_MASTER_HOST=first, REDIS_SENTINEL_QUORUM=1, REDIS_SENTINEL_DOWN_AFTER_MILLISECONDS=4000]
  shop:
    environment: [REDIS_SENTINEL_HOST=watcher]
");
    let used = "appendonly=yes, copies=3, down-after-milliseconds=4000, quorum=1, voters=1";
    desk.says("review redis.yml --dry-run", 0, used);

    let member = |name: &str| format!("  {name}:\n    environment:\n      PATRONI_NAME: {name}\n");
    desk.put("patroni.yml", format!("services:\n{}{}", member("one"), member("two")));
    let line = "patroni.yml crash=leader rto<90s rpo<1h seeds=1 --no-figures";
    let line = &format!("{line} voters=apart");
    assert!(desk.says(line, 20, "no file establishes ttl=").err.contains("copies=2"));
    desk.says(&format!("{line} ttl=30"), 0, "Limit met");
}

#[test]
fn brokers_without_racks_may_have_two_copies_in_a_zone() {
    let desk = Desk::new("unknown-racks");
    let object = |kind: &str, spec: &str| {
        format!("---\napiVersion: kafka.strimzi.io/v1beta2\nkind: {kind}\nspec: {spec}\n")
    };
    let pools = object("KafkaNodePool", "{ replicas: 3, roles: [controller] }")
        + &object("KafkaNodePool", "{ replicas: 6, roles: [broker] }");
    let config = "config: { default.replication.factor: 3, min.insync.replicas: 2 }";
    for (rack, code) in sampling::sample(1, [("", 12), ("rack: { topologyKey: zone }, ", 0)]) {
        desk.put(
            "k.yaml",
            pools.clone() + &object("Kafka", &format!("{{ kafka: {{ {rack}{config} }} }}")),
        );
        let said = desk.says(
            "review k.yaml layouts=east:3 failures=zone rto<60s seeds=1 --no-figures",
            code,
            "",
        );
        assert!(!said.err.contains("other voters"), "{said:?}");
        if code != 0 {
            desk.says("review k.yaml layouts=a:1,b:1,c:1", 2, "the file has 6 and no racks");
        }
    }
}

#[test]
#[ignore = "long: three reviews"]
fn a_saved_review_notices_further_brokers() {
    let desk = Desk::new("unknown-growth");
    let chart = |brokers: u32| {
        format!(
            "image: bitnami/kafka\ndefaultReplicationFactor: 3\ncontroller: {{ replicaCount: 3 }}\nbroker: {{ replicaCount: {brokers} }}\n"
        )
    };
    let review = "review k.yaml rto<60s seeds=1 --no-figures";
    desk.put("k.yaml", chart(0));
    desk.says(&format!("{review} layouts=east:3 failures=zone --save k.toml"), 0, "meets");

    desk.put("k.yaml", chart(3));
    // The question is asked again, so it now tries the placements that have two copies in one zone.
    let answer = desk.says("test k.toml seeds=1", 20, "kafka · 6 nodes").out;
    assert!(answer.contains("n0+n3, copies n0+n1+n3"), "{answer}");
    desk.says(&format!("{review} layouts=a:1,b:1,c:1 failures=region racks=true"), 0, "meets");
}

#[test]
fn each_preset_names_its_versions() {
    let desk = Desk::new("unknown-versions");
    desk.says("explain sentinel", 0, "Holds for: Redis 7 and Valkey 9 with redis-py 8.2");
    desk.says(
        "sentinel pause=leader for=40s rate=2/s seeds=1 --no-figures -v --no-fail",
        0,
        "before redis-py 8.2",
    );
}
