//! What surrounds a real server: its start-up, its connections and its clients.

use std::fs;

use crate::clusters::repository;
use crate::driver::Desk;
use crate::failover_trials::{number, rows, spread};

/// The least and the most of a metric over some runs.
fn range(words: &str, metric: &str) -> [f64; 2] {
    let desk =
        Desk::new(&format!("processes-{:x}", sim_core::digest::Digest::of(&(words, metric))));
    desk.says(&format!("{words} seeds=0..5 --no-figures --no-extra-runs"), 0, "PASS");
    let runs = rows(&desk.text("results/latest/runs.csv"));
    let [least, _, most] = spread(runs.iter().map(|run| number(run, metric)));
    [least, most]
}

/// Each command, with the bounds of its outage in seconds.
#[track_caller]
fn check_outages(cases: &[(&str, f64, f64)]) {
    for &(words, least, most) in cases {
        let [shortest, longest] = range(words, "unavailable_ms").map(|millis| millis / 1e3);
        assert!(least <= shortest && longest <= most, "{words}: {shortest} to {longest} s");
    }
}

#[test]
fn a_restart_takes_the_start_up_time() {
    check_outages(&[
        ("raft nodes=3 kill=all for=2s", 2.0, 3.0),
        ("raft nodes=3 kill=all for=2s start_up=20s", 22.0, 23.0),
        ("quorum-store nodes=3 kill=all for=2s start_up=20s", 21.9, 23.0),
        ("tendermint nodes=4 crash=[n0,n1] for=2s start_up=20s", 21.9, 24.0),
        // The second fault ends the first attempt to start.
        ("raft nodes=3 start_up=10s kill=all at=2s for=1s crash=all at=8s for=1s", 17.0, 18.0),
        // An operator waits for each node.
        ("raft nodes=3 start_up=10s deploy=all down=1s", 0.0, 1.5),
    ]);
}

#[test]
fn presets_start_as_fast_as_was_measured() {
    let trials = rows(&fs::read_to_string(repository("benches/clusters/start_up.csv")).unwrap());
    for system in ["etcd", "sentinel", "patroni", "kafka"] {
        let own = trials.iter().filter(|it| it["system"] == system);
        let [_, median, _] = spread(own.map(|it| number(it, "start_up_ms")));
        Desk::new("processes-explain").says(
            &format!("explain {system}"),
            0,
            &format!("start_up={median}ms"),
        );
    }
    Desk::new("processes-screen").says("kafka kill=leader for=5s seeds=1", 0, "start-up 5.97 s");
}

#[test]
fn a_connection_waits_for_its_next_attempt() {
    const SPLIT: &str = "raft nodes=4 latency=1ms partition=[n0,n1]";
    check_outages(&[
        (&format!("{SPLIT} for=14s"), 14.0, 15.0),
        // Retransmissions come after 12.7 and 25.7 s.
        (&format!("{SPLIT} for=14s peer_timeout=10m"), 25.6, 27.0),
        // A dial that begins after 12 s repeats its SYN after 13 and 15 s. The links stall at different times.
        (&format!("{SPLIT} for=14s peer_timeout=12s"), 14.5, 16.5),
        // Real networks took 57.2 to 60.2 s.
        ("cometbft nodes=4 clients=1 rate=5/s partition=[n2,n3] for=30s", 53.0, 60.2),
    ]);
}

#[test]
fn a_cut_in_one_direction_stalls_both() {
    // The followers go on hearing a leader that is deaf, unless its connections stall.
    const DEAF: &str = "raft nodes=3 check_quorum=false one-way=followers to=leader for=10s";
    check_outages(&[(DEAF, 9.9, 11.0), (&format!("{DEAF} peer_timeout=5s"), 0.3, 2.0)]);
}

#[test]
fn a_paused_member_of_etcd_counts_no_ticks() {
    // Real members took 6.0 to 6.5 s.
    check_outages(&[("etcd nodes=3 pause=followers for=5s", 5.9, 7.5)]);
}

#[test]
fn a_producer_waits_for_a_silent_leader() {
    const CRASH: &str = "kafka crash=leader metadata.max.age.ms=86400000";
    check_outages(&[
        (CRASH, 29.9, 30.5),
        // The first new connection goes to the same leader, and has 8 to 12 s.
        (&format!("{CRASH} request.timeout.ms=5000"), 13.0, 17.5),
        (&format!("{CRASH} timeout=5s"), 13.0, 17.5),
        (&format!("{CRASH} timeout=5s request_timeout=20s"), 19.9, 20.5),
        (&format!("{CRASH} client=polling"), 7.0, 9.6),
        ("kafka kill=leader", 7.0, 10.5),
        // A client that waits for an answer learns of a kill without sending anything.
        ("kafka pause=n1 at=20s for=5s kill=n0 at=22s think=100ms timeout=60s", 8.0, 13.0),
        // The machine resets the old connection only at the retransmission after 25 s.
        (
            "kafka crash=leader for=15s broker.session.timeout.ms=3000 latency=1ms metadata.max.age.ms=86400000",
            25.0,
            27.0,
        ),
    ]);
    Desk::new("processes-producer").says(
        &format!("{CRASH} seeds=1"),
        0,
        "Java producer, request timeout 30 s",
    );
}

#[test]
fn one_lucky_producer_does_not_end_the_outage() {
    check_outages(&[
        ("kafka crash=leader clients=50 rate=100/s", 29.9, 30.5),
        ("kafka crash=leader clients=50 rate=100/s reads=0%", 29.9, 30.5),
    ]);
}

#[test]
fn a_lost_message_costs_a_producer_no_timeout() {
    assert!(range("kafka loss=5%", "decide_p99_ms")[1] < 5_000.0);
}

#[test]
fn eligible_replicas_shorten_an_outage() {
    const LAST_LOST: &str = "kafka min.insync.replicas=2 partition=n1 at=20s for=15s partition=n2 at=20s for=15s kill=n0 at=32s for=43s";
    check_outages(&[
        (LAST_LOST, 17.0, 23.0),
        (&format!("{LAST_LOST} eligible.leader.replicas.version=0"), 59.0, 64.0),
    ]);
}

#[test]
fn failsafe_mode_needs_every_member() {
    const FAILSAFE: &str = "patroni failsafe_mode=true reads=0%";
    check_outages(&[
        (&format!("{FAILSAFE} crash=controller for=90s"), 0.0, 0.1),
        (&format!("{FAILSAFE} kill=controller for=90s"), 0.0, 0.1),
        (&format!("{FAILSAFE} cut=leader:controller for=90s"), 0.0, 0.1),
        (&format!("{FAILSAFE} crash=controller at=60s for=90s crash=n2 at=60s"), 60.0, 80.0),
    ]);
    assert_eq!(
        range(&format!("{FAILSAFE} partition=leader for=90s"), "two_primaries_ms"),
        [0.0; 2]
    );
}

#[test]
fn a_store_that_refuses_deposes_a_primary_sooner() {
    // A real primary stepped down in every trial.
    const SINGLE: &str = "patroni nodes=2 etcd3.hosts=1 loop_wait=2 start_up=0s reads=0%";
    check_outages(&[
        (&format!("{SINGLE} kill=controller for=13s"), 0.9, 5.0),
        (&format!("{SINGLE} crash=controller for=13s"), 0.0, 0.1),
    ]);
}

#[test]
fn a_restarted_redis_primary_costs_a_full_copy() {
    // Real clusters took 7.3 to 8.6 s, and 8.2 s.
    const REDIS: &str =
        "sentinel down-after-milliseconds=5000 min-replicas-to-write=1 appendonly=yes reads=0%";
    check_outages(&[
        (&format!("{REDIS} kill=leader for=2s"), 6.5, 7.5),
        (&format!("{REDIS} kill=[n1,n2] for=8s"), 7.5, 8.5),
    ]);
}

#[test]
fn the_mechanisms_of_real_systems_keep_the_guarantees() {
    let desk = Desk::new("processes-fuzz");
    for words in [
        "primary-backup fetch=true eligible_leaders=true min_in_sync=2 client=connected start_up=100ms",
        "primary-backup give_up_after=250ms failsafe=true peer_timeout=1s dial_timeout=1s",
        "raft start_up=200ms peer_timeout=2s timers=ticks",
    ] {
        desk.says(&format!("fuzz {words} --events 1500000 -j1"), 0, "");
    }
}
