//! A preset follows the settings that a scenario gives, as its system does.

use scenarios::scenario::{Scenario, of_text};
use serde_json::Value as Json;

fn scenario(kind: &str, like: &str, settings: &str) -> Scenario {
    let text = format!("nodes = 5\n[protocol]\nkind = '{kind}'\nlike = '{like}'\n{settings}\n");
    of_text("s.toml", &text).unwrap_or_else(|error| panic!("{text}{error:?}"))
}

fn resolved(kind: &str, like: &str, settings: &str) -> Json {
    scenario(kind, like, settings).points[0].resolved()["protocol"].clone()
}

/// The rules and bounds of each system agree with the constants of its preset.
#[test]
fn restating_a_default_changes_nothing() {
    for entry in protocols::REGISTRY {
        for preset in entry.presets {
            let plain = resolved(entry.name, preset.name, "");
            for line in sampling::sample(4, preset.settings.lines()) {
                let restated = scenario(entry.name, preset.name, line);
                let mut expected = plain.clone();
                // Whoever writes the key asks for all of it, though etcd itself hands over only when it is stopped.
                if (preset.name, line) == ("etcd", "transfer = true") {
                    expected["transfer_on_removal"] = true.into();
                }
                assert_eq!(restated.points[0].resolved()["protocol"], expected, "{line}");
                assert_eq!(restated.notes, [""; 0], "{}: {line}", preset.name);
            }
        }
    }
}

#[test]
fn derived_values_follow_what_is_written() {
    for (kind, like, written, implied) in [
        ("lease", "kubernetes", "renew = '4s'", "give_up_after = '14s'\nretransmit = '4s'"),
        ("lease", "kubernetes", "renew = '5s'", "give_up_after = '14999ms'"),
        ("lease", "kubernetes", "renew = '5s'\nlease = '60s'", "give_up_after = '15s'"),
        ("lease", "kubernetes", "workers.n1.renew = '3s'", "workers.n1.give_up_after = '13s'"),
        (
            "raft",
            "consul",
            "election_timeout = '1s..2s'",
            "heartbeat = '100ms'\nleader_lease = '500ms'",
        ),
        (
            "raft-kv",
            "consul",
            "election_timeout = '1s..2s'\nheartbeat = '600ms'",
            "leader_lease = '2500ms'",
        ),
        ("quorum-store", "riak", "copies = 5", "read_quorum = 3\nwrite_quorum = 3"),
        ("quorum-store", "riak", "copies = 5\nread_quorum = 1", "write_quorum = 3"),
    ] {
        let spelt_out = resolved(kind, like, &format!("{written}\n{implied}"));
        assert_eq!(resolved(kind, like, written), spelt_out, "{like}: {written}");
    }
}

#[test]
fn values_that_a_system_refuses_get_a_note() {
    for (kind, like, within, beyond, note) in [
        ("lease", "sqs", "lease = '12h'", "lease = '13h'", "at most 12 hours"),
        ("lease", "kubernetes", "renew = '5s'", "renew = '6s'", "a real holder goes on for 16s"),
        (
            "lease",
            "kubernetes",
            "lease = '60s'\nrenew = '8s'",
            "lease = '60s'\nrenew = '9s'",
            "1.2 times",
        ),
        (
            "raft",
            "etcd",
            "heartbeat = '200ms'",
            "heartbeat = '250ms'",
            "a fifth of the election timeout",
        ),
        (
            "raft",
            "etcd",
            "election_timeout = '50s..100s'",
            "election_timeout = '51s..102s'",
            "50 s",
        ),
        (
            "raft",
            "consul",
            "election_timeout = '1s..2s'",
            "election_timeout = '300ms..600ms'",
            "1 to 10 s",
        ),
        (
            "raft",
            "consul",
            "leader_lease = '5s'",
            "leader_lease = '6s'",
            "at most the election timeout",
        ),
    ] {
        assert_eq!(scenario(kind, like, within).notes, [""; 0], "{like}: {within}");
        let notes = scenario(kind, like, beyond).notes;
        assert!(matches!(&notes[..], [only] if only.contains(note)), "{beyond}: {notes:?}");
    }
}

#[test]
fn native_names_set_what_their_systems_mean() {
    for (kind, like, native, own) in [
        ("primary-backup", "kafka", "[kafka]\nmin.insync.replicas = 2", "min_in_sync = 2"),
        ("primary-backup", "kafka", "'min.insync.replicas' = '2'\nacks = 1", "acks = 1"),
        (
            "primary-backup",
            "sentinel",
            "min-slaves-to-write = 1\nappendonly = 'yes'",
            "min_in_sync = 2\nflush = 'background'",
        ),
        (
            "primary-backup",
            "patroni",
            "ttl = 60\nloop_wait = 40",
            "session = '60s'\nheartbeat = '40s'",
        ),
        (
            "quorum-store",
            "cassandra",
            "copies = 5\nconsistency = 'QUORUM'",
            "copies = 5\nread_quorum = 3\nwrite_quorum = 3",
        ),
        ("swim", "serf", "suspicion_mult = 6", "suspicion = 6\nconfirmations = 4"),
        ("lease", "kubernetes", "RenewDeadline = '8s'", "give_up_after = '10s'"),
        ("tendermint", "cometbft", "timeout_commit = '3s'", "commit_pause = '3s'\nbatch = 5000"),
        ("raft", "cockroachdb", "", "members = 3"),
    ] {
        assert_eq!(resolved(kind, like, native), resolved(kind, like, own), "{native}");
    }
}

#[test]
fn the_screen_names_a_difference_only_under_its_fault() {
    let desk = crate::driver::Desk::new("differences").verbatim();
    let cases = [
        ("cassandra nodes=3", "crash=all for=2s", "syncs its commit log"),
        ("cassandra nodes=3", "clock-step=n0 by=-3s", "takes timestamps"),
        ("memberlist nodes=4", "partition=half for=40s", "stops contacting"),
        ("kubernetes", "pause=leader for=20s", "lets a holder that wakes"),
        ("consul nodes=3 workload.until=2s", "sync=20ms rate=5000/s", "at most 65 entries"),
        ("etcd nodes=3", "remove=n1", "refuses a removal"),
    ];
    let seeds = sampling::size("0..1", "0..2");
    for (system, fault, words) in sampling::sample(2, cases) {
        desk.says(&format!("{system} {fault} --seeds {seeds} --no-figures --no-fail"), 0, words);
        let calm = desk.says(&format!("{system} --seeds {seeds} --no-figures"), 0, "PASS");
        assert!(!calm.out.contains(words), "{system}");
    }
    if !sampling::is_whole_range() {
        return;
    }

    desk.says(
        "etcd nodes=2 members=1 crash=n1 at=0s add=n1 at=5s --seeds 0..2 --no-figures",
        11,
        "FAIL",
    );
}
