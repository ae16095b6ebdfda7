//! The configuration files of Patroni, Kafka and Sentinel, as scenarios.

use sampling::{is_whole_range, sample};

use crate::driver::Desk;

/// The resolved settings of the protocol.
fn read(name: &str, text: &str, note: &str) -> toml::Value {
    let desk = Desk::new(&format!("system-file-{name}"));
    desk.put(name, text);
    desk.says(&format!("{name} seeds=1 rate=1/s --no-figures --no-extra-runs"), 0, note);
    assert!(!desk.text("results/latest/scenario.toml").contains("secret"));
    desk.text("results/latest/scenario.resolved.toml").parse::<toml::Table>().unwrap()["protocol"]
        .clone()
}

#[test]
fn patroni_takes_only_what_has_an_effect_in_its_place() {
    let text = "\u{feff}scope: db\r\nloop_wait: 2\r\nbootstrap:\r\n  dcs: {ttl: 40, synchronous_mode: on, failsafe_mode: true}\r\n\
                postgresql:\r\n  authentication: {superuser: {password: secret}}\r\n  parameters:\r\n    synchronous_commit: \"local\"\r\n";
    let note = "patroni.yml:2: `loop_wait` has no effect here";
    let protocol = read("patroni.yml", text, note);
    let settings = ["session", "heartbeat", "promote", "acks"].map(|key| protocol[key].to_string());
    assert_eq!(settings, ["\"40s\"", "\"10s\"", "\"in-sync\"", "1"]);

    assert_eq!(read("shown.yaml", "ttl: 20\n", "Used: ttl=20.")["heartbeat"].as_str(), Some("1s"));
}

#[test]
fn kafka_takes_the_last_value_and_caps_it() {
    let text = "min.insync.replicas=1\nssl.key.password=secret\nmin.insync.replicas : 3\ndefault.replication.factor=2\n";
    let protocol = read("server.properties", text, "Used: copies=2, min.insync.replicas=3.");
    assert_eq!(["nodes", "min_in_sync"].map(|key| protocol[key].as_integer()), [Some(2); 2]);
}

#[test]
fn sentinel_takes_its_quorum() {
    let text = "sentinel monitor m 10.0.0.1 6379 3\nsentinel down-after-milliseconds m 5000\nsentinel auth-pass m secret\n";
    let protocol = read("sentinel.conf", text, "Used: down-after-milliseconds=5000, quorum=3.");
    assert_eq!(
        (protocol["voter_quorum"].as_integer(), protocol["session"].as_str()),
        (Some(3), Some("5s"))
    );
}

#[test]
fn an_error_names_the_line_of_the_file() {
    let desk = Desk::new("system-file-errors");
    for (name, text, part) in [
        ("a.yml", "scope: x\nbootstrap:\n  dcs:\n    ttl: soon\n", "4 | ttl: soon"),
        ("b.yml", "x: &x {ttl: 99s}\nbootstrap:\n  dcs: *x\n", "b.yml:1"),
        ("c.yml", "services: {web: nginx}\n", "none of the settings"),
        ("d.conf", "sentinel monitor a h 1 2\nsentinel monitor b h 2 2\n", "d.conf:2"),
    ] {
        desk.put(name, text);
        desk.says(name, 3, part);
    }
}

const REVIEW: &str = "review FILE rto<90s rpo=0 layouts=east:3 failures=node";
const BROKER: &str = "node.id=1\nlog.dirs=/data\n";
const MEMBER: &str = "scope: orders\nbootstrap:\n  dcs:\n    ttl: 30\n";

/// Each case has the name and the text of a file, a command, its exit code and a part of its output.
fn check(cases: &[(&str, &str, &str, i32, &str)]) {
    for (name, text, words, code, part) in cases {
        let desk = Desk::new(&format!(
            "system-file-{:x}",
            sim_core::digest::Digest::of(&(name, text, words))
        ));
        desk.put(name, text);
        desk.says(&format!("{} seeds=2 --no-figures", words.replace("FILE", name)), *code, part);
    }
}

fn check_sample(count: usize, cases: &[(&str, &str, &str, i32, &str)]) {
    check(&sample(count, cases.iter().copied()));
}

#[test]
fn the_cluster_is_that_of_the_file() {
    let one_voter =
        format!("{BROKER}process.roles=broker,controller\ncontroller.quorum.voters=1@k1:9093\n");
    let zookeeper = "broker.id=1\nzookeeper.connect=a:1,b:1,c:1\nzookeeper.session.timeout.ms=36000\ndefault.replication.factor=3\n";
    let sentinels = "sentinel monitor m a 6379 2\nsentinel known-replica m b 6379\nsentinel known-sentinel m b 26379 01\n";
    let pods = format!("{MEMBER}kubernetes:\n  use_endpoints: true\n");
    check_sample(
        2,
        &[
            ("a.properties", zookeeper, "FILE crash=leader rto<24s", 12, "max rto"),
            (
                "a.properties",
                BROKER,
                "FILE crash=leader rpo=0",
                11,
                "every copy of some data is lost",
            ),
            (
                "a.properties",
                &one_voter,
                "FILE crash=leader rto<60s rpo=0",
                11,
                "every copy of some data is lost",
            ),
            (
                "a.properties",
                &one_voter,
                &format!("{REVIEW} replication.factor=3"),
                12,
                "0 of 1 voters remain",
            ),
            (
                "a.properties",
                &format!("{one_voter}default.replication.factor=3"),
                REVIEW,
                12,
                "0 of 1 voters remain",
            ),
            ("a.conf", sentinels, "FILE crash=leader rto<60s", 11, "never recovers"),
            (
                "a.conf",
                &format!("{sentinels}sentinel known-sentinel m c 26379 02"),
                "FILE crash=leader split_vote=false rto<60s rpo<1h",
                0,
                "Limit met",
            ),
            (
                "a.yml",
                &pods,
                "review FILE layouts=east:2 failures=node,cut client=polling rto<35s rpo<1h",
                0,
                "the lock is kept elsewhere",
            ),
            (
                "a.yml",
                &pods,
                "review FILE layouts=a:1,b:1 failures=region rto<90s rpo<1h",
                20,
                "the sites of the lock",
            ),
        ],
    );
}

#[test]
fn a_key_counts_only_where_its_server_reads_it() {
    let synchronous = format!("{MEMBER}    synchronous_mode: true\n");
    let parameters = "    postgresql:\n      parameters:\n        ";
    check_sample(
        2,
        &[
            ("a.yml", &synchronous, REVIEW, 0, "meets"),
            (
                "a.yml",
                &format!("{MEMBER}    Synchronous_Mode: true"),
                REVIEW,
                12,
                "in this spelling",
            ),
            (
                "a.yml",
                &format!("{synchronous}    standby_cluster: {{host: a}}"),
                REVIEW,
                12,
                "in a standby cluster",
            ),
            (
                "a.yml",
                &format!("{synchronous}{parameters}fsync: 'off'"),
                "FILE crash=all for=5s rpo=0",
                20,
                "lacks `fsync`",
            ),
            (
                "a.yml",
                "failsafe_mode: true",
                "FILE nodes=3 crash=controller for=60s outage<5s",
                0,
                "No outage",
            ),
            (
                "a.properties",
                "bootstrap.servers=k1:9092\nproducer.acks=1",
                REVIEW,
                12,
                "last writes lost",
            ),
            (
                "a.properties",
                &format!("{BROKER}replication.factor=3"),
                "FILE",
                0,
                "Used: copies=1.",
            ),
            (
                "a.conf",
                "sentinel monitor m a 1 2\nappendonly yes",
                "FILE",
                0,
                "has no effect in a Sentinel's file",
            ),
            (
                "a.conf",
                "sentinel monitor m a 1 2\ninclude b.conf",
                "FILE crash=leader split_vote=false rto<60s rpo<1h",
                20,
                "lacks the settings that the file inserts",
            ),
            (
                "a.yml",
                &format!("{MEMBER}{parameters}synchronous_mode: true"),
                REVIEW,
                12,
                "a.yml:7: `synchronous_mode` has no effect",
            ),
        ],
    );
}

#[test]
fn what_a_server_accepts_is_read() {
    let shown = "synchronous_mode: 1\nmaximum_lag_on_failover: 10737418240\npostgresql:\n  parameters: {synchronous_commit: true, wal_sender_timeout: 1min}";
    check(&[
        (
            "a.yml",
            shown,
            "FILE",
            0,
            "10737418240, synchronous_commit=on, synchronous_mode=true, wal_sender_timeout=60000",
        ),
        ("a.yml", "synchronous_mode_strict: on", "FILE", 0, "no effect without synchronous_mode"),
        (
            "a.properties",
            "default.replication.factor=2\nreplication.factor=-1",
            "FILE",
            0,
            "copies=2",
        ),
        (
            "a.properties",
            &format!("{BROKER}log.flush.interval.messages=10000\nlog.flush.interval.ms=1000"),
            "FILE",
            0,
            "without log.flush.scheduler",
        ),
    ]);
}

#[test]
fn settings_are_found_within_other_files() {
    let template = "scope: {{ name }}\nbootstrap:\n  dcs:\n    ttl: ${TTL}\n";
    let conditional = format!("{MEMBER}{{% if safe %}}\n    synchronous_mode: true\n{{% endif %}}");
    check_sample(
        3,
        &[
            (
                "values.yaml",
                "replicaCount: 2\npatroni:\n  bootstrap: {dcs: {ttl: 40}}",
                "FILE",
                0,
                "copies=2, ttl=40",
            ),
            (
                "a.yaml",
                "kind: postgresql\nspec:\n  numberOfInstances: 2\n  patroni: {ttl: 40}",
                "FILE",
                0,
                "33554432, ttl=40",
            ),
            (
                "a.yaml",
                "kind: PostgresCluster\nspec:\n  patroni:\n    dynamicConfiguration: {ttl: 20}",
                "FILE",
                0,
                "the operator replaces it",
            ),
            (
                "a.yaml",
                "kind: Service\n---\ndata:\n  server.properties: |\n    node.id=1\n    min.insync.replicas=x",
                "FILE",
                3,
                "a.yaml:6",
            ),
            (
                "a.yaml",
                "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nspec: {replicas: 2}",
                "FILE",
                0,
                "copies=2",
            ),
            (
                "a.yaml",
                "k:\n  environment: [KAFKA_NODE_ID=1, KAFKA_DEFAULT_REPLICATION_FACTOR=2]",
                "FILE",
                0,
                "copies=2",
            ),
            ("a.yaml", "spring:\n  kafka:\n    producer: {acks: 1}", "FILE", 0, "acks=1"),
            (
                "a.conf",
                "sentinel monitor m a 1 2\nsentinel failover-timeout m 45000",
                "FILE",
                0,
                "failover-timeout=45000",
            ),
            (
                "a.yaml",
                "sentinel: {enabled: true, failoverTimeout: 18000}",
                "FILE",
                0,
                "failover-timeout=18000",
            ),
            ("a.yaml", "sentinel: {enabled: true}", "FILE", 0, "down-after-milliseconds=60000"),
            ("a.yaml", "sentinel: {quorum: 2}", "FILE", 0, "min-replicas-to-write=1"),
            (
                "a.yaml",
                "kind: RedisFailover\nspec: {redis: {replicas: 2}}",
                "review FILE layouts=a:2 failures=zone split_vote=false rto<20s rpo<1h",
                0,
                "meets",
            ),
            (
                "a.yaml",
                "kraft: {enabled: false}\nzookeeper: {enabled: true}",
                "FILE",
                0,
                "voters=1",
            ),
            (
                "a.yaml",
                "config: {min.insync.replicas: 2}\npool: {replicas: 1, roles: [controller]}",
                "FILE",
                0,
                "voters=1",
            ),
            (
                "a.yaml",
                "args: |\n  echo \"sentinel monitor m $HOST 1 3\" >> a",
                "FILE",
                0,
                "quorum=3",
            ),
            ("settings", MEMBER, "FILE", 0, "is read as patroni"),
            ("a.yml.tpl", template, "FILE", 3, "4 | ttl: ${TTL}"),
            (
                "a.yml.tpl",
                template,
                "review FILE ttl=90 layouts=a:3 failures=node rto<60s",
                12,
                "does not meet",
            ),
            ("a.j2", &conditional, "FILE", 3, "add patroni.synchronous_mode=VALUE"),
        ],
    );
}

#[test]
fn several_files_are_one_cluster_in_every_output() {
    let desk = Desk::new("system-files-together");
    desk.put(
        "a.properties",
        format!("{BROKER}default.replication.factor=3\ncontroller.quorum.voters=1@a,2@b,3@c\nssl.key.password=hunter2"),
    );
    desk.put("b.properties", "bootstrap.servers=a:1\nacks=all");
    let review = "review a.properties b.properties rto<60s rpo=0 layouts=a:3 failures=node seeds=1";
    desk.says(&format!("{review} --no-figures --save it.toml"), 0, "acks=all, copies=3");
    desk.put("b.properties", "bootstrap.servers=a:1\nacks=1");
    desk.says("test it.toml", 12, "lost");

    if !is_whole_range() {
        return;
    }
    desk.put("b.properties", "bootstrap.servers=a:1\nreconnect.backoff.ms=90000");
    desk.says(
        &format!("{review} --chart it.svg --format json"),
        20,
        "Not modelled: reconnect.backoff.ms",
    );
    desk.says("test it.toml --junit it.xml", 20, "");
    desk.says("a.properties+b.properties crash=leader rto<60s seeds=2", 20, "");
    for file in [
        "it.svg",
        "it.xml",
        "results/review/report.html",
        "results/latest/scenario.toml",
        "results/latest/scenario.resolved.toml",
    ] {
        let text = desk.text(file);
        assert!(text.contains("reconnect.backoff.ms") && !text.contains("hunter2"), "{file}");
    }
    desk.says("results/latest/scenario.resolved.toml", 20, "reconnect.backoff.ms");

    desk.put("b.properties", format!("{BROKER}default.replication.factor=2"));
    desk.says(review, 3, "a.properties:3 has another value");
}

#[test]
fn a_resaved_file_has_the_same_settings() {
    let desk = Desk::new("system-files-resaved");
    for (name, text, used) in sample(
        1,
        [
            ("a.yml", "ttl: 40\nloop_wait: 5\n", "loop_wait=5, ttl=40."),
            ("a.properties", "acks=1\nreplication.factor=2\n", "acks=1, copies=2."),
            ("a.conf", "appendonly yes\nappendfsync no\n", "appendfsync=no, appendonly=yes."),
        ],
    ) {
        let marked = format!("\u{feff}{text}");
        std::fs::write(desk.path(name), [b"# \xe9\n", text.as_bytes()].concat()).unwrap();
        desk.says(&format!("{name} seeds=1 rate=1/s"), 3, "is not UTF-8");

        let mut variants = vec![marked.encode_utf16().flat_map(u16::to_le_bytes).collect()];
        variants.extend(
            [marked, text.replace('\n', " \r\n"), text.replace('\n', "\r"), text.trim().to_owned()]
                .map(String::into_bytes),
        );
        for bytes in sample(3, variants) {
            std::fs::write(desk.path(name), bytes).unwrap();
            desk.says(&format!("{name} seeds=1 rate=1/s"), 0, used);
        }
    }
}
