//! Spellings that people know from other tools are read, and a note says how where they could mean two things.

use sampling::{is_whole_range, sample};
use serde_json::{Value as Json, json};

use crate::driver::Desk;

/// The resolved settings of a command line, and its notes.
fn resolved(desk: &Desk, line: &str) -> (Json, String) {
    let said = desk.says(&format!("{line} --shard 999/1000 -o out"), 0, "");
    (toml::from_str(&desk.text("out/latest/scenario.resolved.toml")).expect("TOML"), said.err)
}

#[test]
fn words_set_what_they_mean() {
    let desk = Desk::new("ordinary-words");
    desk.put("top.toml", "protocol = 'raft'\npayload = '2kB'\n[matrix]\nwarm_up = ['1s']\n");
    for (line, path, value) in sample(
        3,
        [
            ("quorum-store skew=100ms", "clock.offset", json!("100ms")),
            ("quorum-store skew=0.99", "workload.skew", json!(0.99)),
            ("memberlist ProbeInterval=2s", "protocol.period", json!("2s")),
            ("sqs VisibilityTimeout=60", "protocol.lease", json!("60s")),
            ("consul MaxAppendEntries=32", "protocol.max_entries_per_append", json!(32)),
            ("riak r=one", "protocol.read_quorum", json!(1)),
            ("kafka acks=-1", "protocol.acks", json!("in-sync")),
            ("kafka flush.ms=9223372036854775807", "protocol.flush_every", json!("30s")),
            ("patroni wal_sender_timeout=0", "protocol.max_lag", json!("1000000000s")),
            ("raft uplink=100mbit", "cost.bytes_per_second", json!(12_500_000)),
            ("raft uplink=100Mb/s", "cost.bytes_per_second", json!(12_500_000)),
            ("raft payload=4K", "workload.payload", json!(4_000)),
            ("top.toml", "workload.payload", json!(2_000)),
            ("top.toml", "workload.warm_up", json!("1s")),
            (
                "raft for=2s nodes=3 crash=leader loss=1% at=4s",
                "fault[0].restart_after",
                json!("2s"),
            ),
            ("raft at=4s crash=leader", "fault[0].at", json!("4s")),
        ],
    ) {
        assert_eq!(scenarios::point::at(&resolved(&desk, line).0, path), Some(&value), "{line}");
    }
    desk.says("raft skew=0.99", 2, "but not of raft");
    desk.says("raft crash=n0 pause=n1 nodes=3 for=2s", 2, "must stand right behind a fault");
    desk.says("raft uplink=100mbps", 3, "such as 1Gbit");
    desk.says("kafka replica.lag.time.max.ms=0", 3, "wrong value for `replica.lag.time.max.ms`");
    if !is_whole_range() {
        return;
    }

    desk.says(
        "patroni wal_sender_timeout=0 synchronous_mode=on crash=n1 rate=1/s --seed 1",
        0,
        "PASS",
    );
}

#[test]
fn a_missing_unit_gets_a_note() {
    let desk = Desk::new("ordinary-notes");
    desk.put("slow.toml", "protocol = 'raft'\nuplink = 100\n");
    for (line, note) in sample(
        2,
        [
            ("raft uplink=100", "uplink=100 is read as 100 bytes a second"),
            ("raft uplink=1Gbit,100", "uplink=100 is read as 100 bytes a second"),
            ("raft:uplink=100", "uplink=100 is read as 100 bytes a second"),
            ("slow.toml", "uplink=100 is read as 100 bytes a second"),
            ("raft bandwidth=100", "bandwidth=100 is read as 100 bytes a second"),
            ("raft payload=4K", "for 1,024, write 4KiB"),
            ("kafka acks=all", "for the flag of kafka, write kafka.acks=all"),
        ],
    ) {
        let (_, notes) = resolved(&desk, line);
        assert!(notes.contains(note), "{line}: {notes}");
    }
    for line in sample(1, ["raft uplink=100Mbit payload=4kB", "raft cost.bytes_per_second=100"]) {
        assert_eq!(resolved(&desk, line).1, "", "{line}");
    }
}

#[test]
fn a_team_is_read_as_people_write_it() {
    let desk = Desk::new("ordinary-team");
    let agent =
        |name: &str, opinion: &str| format!("[[agent]]\nname = '{name}'\nopinion = '{opinion}'\n");
    let team = [
        agent("code reviewer", "Postgres"),
        agent("bob", "Ｐｏｓｔｇｒｅｓ"),
        agent("cy", "Redis"),
    ];
    desk.put("team.toml", team.concat());
    let (settings, _) = resolved(&desk, "voting team=team.toml");
    assert_eq!(settings["workload"]["options"], json!(["Postgres", "Redis"]));
    let said = desk.synod(&["trace", "voting", "team=team.toml", "crash=code reviewer"]).exits(0);
    assert!(said.out.contains("crash {code reviewer}"), "{said:?}");
}
