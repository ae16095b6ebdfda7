//! What fails together is read from the files and the names, and not presumed from a count.

use crate::driver::Desk;

/// Reviews one layout for these files.
#[track_caller]
fn review(files: &[(&str, &str)], words: &str, code: i32, part: &str) {
    let desk = Desk::new(&format!("domains-{:x}", sim_core::digest::Digest::of(&(files, words))));
    let mut line = "review".to_owned();
    for (name, text) in files {
        desk.put(name, text);
        line += &format!(" {name}");
    }
    desk.says(&format!("{line} {words} seeds=1 --no-figures"), code, part);
}

fn patroni(hosts: &str, more: &str) -> String {
    format!(
        "scope: shop\netcd3:\n  hosts: {hosts}\nbootstrap:\n  dcs:\n{more}    ttl: 30\n    synchronous_mode: true\n"
    )
}

#[test]
fn voters_on_one_host_fail_together() {
    let words = "layouts=east:3 failures=node rto<90s";
    let shared = patroni("db1:2379,db1:2380,DB1:2381", "");
    review(&[("a.yml", &shared)], words, 12, "0 of 1 voters remain");
    review(&[("a.yml", &patroni("a:2379,b:2379,c:2379", ""))], words, 0, "meets");
}

#[test]
fn racks_are_zones_only_if_their_key_says_so() {
    let kafka = |key: &str| {
        format!(
            "apiVersion: kafka.strimzi.io/v1beta2\nkind: Kafka\nspec:\n  kafka:\n    replicas: 6\n    rack:\n      \
             topologyKey: {key}\n    config:\n      default.replication.factor: 3\n      min.insync.replicas: 2\n  \
             zookeeper:\n    replicas: 3\n"
        )
    };
    let words = "layouts=east:6 failures=zone rto<2m";
    review(&[("k.yaml", &kafka("kubernetes.io/hostname"))], words, 12, "does not recover");
    review(&[("k.yaml", &kafka("topology.kubernetes.io/zone"))], words, 0, "meets");
}

#[test]
fn a_name_that_looks_like_a_zone_is_one() {
    review(&[], "etcd layouts=az1:2,az2:1 failures=zone rto<60s", 12, "1 of 3 voters remain");
    review(&[], "etcd layouts=az1:1,az2:1,az3:1 failures=zone rto<60s", 0, "meets");
}

#[test]
fn a_setting_on_which_the_roles_disagree_is_unknown() {
    let voters =
        "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093\ndefault.replication.factor=3\n";
    let broker = format!("process.roles=broker\n{voters}min.insync.replicas=3\n");
    let controller = format!("process.roles=controller\n{voters}min.insync.replicas=2\n");
    let files = [("broker.properties", &*broker), ("controller.properties", &*controller)];
    let words = "layouts=east:3 failures=node rto<2m";
    review(&files, words, 20, "disagree on min.insync.replicas");
    review(&files, &format!("{words} min.insync.replicas=3"), 12, "does not recover");
}

#[test]
fn a_conditional_part_of_a_template_is_unknown() {
    let part = "{% if follows %}\n    standby_cluster:\n      host: elsewhere\n{% endif %}\n";
    let file = patroni("a:2379,b:2379,c:2379", part);
    review(&[("a.yml", &file)], "layouts=east:3 failures=node rpo=0", 20, "only under a condition");
}
