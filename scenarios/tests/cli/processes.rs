//! What surrounds a real server: its start-up, its connections and its clients.

use std::fs;

use sampling::{is_whole_range, sample, size};

use crate::clusters::repository;
use crate::driver::Desk;
use crate::trials::{number, rows, spread};

const SEEDS: &str = "0..5";

/// The least and the most of a metric over some runs.
fn range(words: &str, metric: &str) -> [f64; 2] {
    range_over(SEEDS, words, metric)
}

fn range_over(seeds: &str, words: &str, metric: &str) -> [f64; 2] {
    let desk =
        Desk::new(&format!("processes-{:x}", sim_core::digest::Digest::of(&(words, metric))));
    // The guarantees permit some loss.
    desk.says(&format!("{words} seeds={seeds} --no-fail --no-figures --no-extra-runs"), 0, "");
    let runs = rows(&desk.text("results/latest/runs.csv"));
    assert!(runs.iter().all(|run| run["verdict"] == "pass"), "{words}");
    let [least, _, most] = spread(runs.iter().map(|run| number(run, metric)));
    [least, most]
}

/// Each command, with the bounds of its outage in seconds.
#[track_caller]
fn check_outages(cases: &[(&str, f64, f64)]) {
    check_outages_over(SEEDS, cases);
}

/// The same for a sample of so many commands, with one seed each.
#[track_caller]
fn check_some_outages(count: usize, cases: &[(&str, f64, f64)]) {
    check_outages_over(size("0..1", SEEDS), &sample(count, cases.iter().copied()));
}

#[track_caller]
fn check_outages_over(seeds: &str, cases: &[(&str, f64, f64)]) {
    for &(words, least, most) in cases {
        let [shortest, longest] =
            range_over(seeds, words, "unavailable_ms").map(|millis| millis / 1e3);
        assert!(least <= shortest && longest <= most, "{words}: {shortest} to {longest} s");
    }
}

#[test]
fn a_restart_takes_the_start_up_time() {
    check_some_outages(
        1,
        &[
            ("raft nodes=3 kill=all for=2s start_up=20s", 22.0, 23.0),
            ("raft nodes=3 kill=all for=2s", 2.0, 3.0),
            ("quorum-store nodes=3 kill=all for=2s start_up=20s", 21.9, 23.0),
            ("tendermint nodes=4 crash=[n0,n1] for=2s start_up=20s", 21.9, 24.0),
            // The second fault ends the first attempt to start.
            ("raft nodes=3 start_up=10s kill=all at=2s for=1s crash=all at=8s for=1s", 17.0, 18.0),
            // An operator waits for each node.
            ("raft nodes=3 start_up=10s deploy=all down=1s", 0.0, 1.5),
        ],
    );
}

#[test]
fn presets_start_as_fast_as_was_measured() {
    let trials = rows(&fs::read_to_string(repository("benches/clusters/start_up.csv")).unwrap());
    for system in sample(2, ["etcd", "sentinel", "patroni", "kafka", "cassandra", "cometbft"]) {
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
    check_some_outages(
        1,
        &[
            // Retransmissions come after 12.7 and 25.7 s.
            (&format!("{SPLIT} for=14s peer_timeout=10m"), 25.6, 27.0),
            (&format!("{SPLIT} for=14s"), 14.0, 15.0),
            // A dial that begins after 12 s repeats its SYN each second. The links stall at different times.
            (&format!("{SPLIT} for=14s peer_timeout=12s"), 14.0, 15.5),
            // Real networks took 57.2 to 60.2 s.
            ("cometbft nodes=4 clients=1 rate=5/s partition=[n2,n3] for=30s", 53.0, 60.2),
        ],
    );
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
    check_some_outages(
        1,
        &[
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
        ],
    );
    Desk::new("processes-producer").says(
        &format!("{CRASH} seeds=1"),
        0,
        "Java producer, request timeout 30 s",
    );
}

#[test]
fn one_lucky_producer_does_not_end_the_outage() {
    check_some_outages(
        1,
        &[
            ("kafka crash=leader clients=50 rate=100/s", 29.9, 30.5),
            ("kafka crash=leader clients=50 rate=100/s reads=0%", 29.9, 30.5),
        ],
    );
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
    const FAILSAFE: &str = "patroni client=polling failsafe_mode=true reads=0%";
    check_some_outages(
        2,
        &[
            (&format!("{FAILSAFE} crash=controller for=90s"), 0.0, 0.1),
            (&format!("{FAILSAFE} kill=controller for=90s"), 0.0, 0.1),
            (&format!("{FAILSAFE} cut=leader:controller for=90s"), 0.0, 0.1),
            (&format!("{FAILSAFE} crash=controller at=60s for=90s crash=n2 at=60s"), 60.0, 80.0),
        ],
    );
    if !is_whole_range() {
        return;
    }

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
    const REDIS: &str = "sentinel down-after-milliseconds=5000 min-replicas-to-write=1 reads=0%";
    check_outages(&[
        (&format!("{REDIS} appendonly=yes kill=leader for=2s"), 6.5, 8.6),
        (&format!("{REDIS} kill=[n1,n2] for=8s"), 7.5, 8.5),
    ]);
}

#[test]
fn sentinels_share_the_faults_of_their_machines_and_of_the_controller() {
    const REDIS: &str = "sentinel down-after-milliseconds=5000 timeout=1s reads=0% rate=30/s";
    check_some_outages(
        2,
        &[
            // The Sentinel beside the primary outlives it, and both are needed.
            (&format!("{REDIS} nodes=2 kill=leader"), 5.0, 7.5),
            (&format!("{REDIS} voters=apart crash=[n0,n1]"), 5.0, 20.0),
            (&format!("{REDIS} crash=controller for=20s"), 0.0, 0.1),
            // Tilt mode lasts for 30 s.
            (&format!("{REDIS} pause=controller at=10s for=3s kill=n0 at=15s"), 27.5, 31.0),
            (&format!("{REDIS} pause=controller at=10s for=1s kill=n0 at=15s"), 5.0, 7.5),
            (&format!("{REDIS} clock-step=all by=5s at=10s kill=n0 at=15s"), 24.5, 28.0),
            (&format!("{REDIS} transfer=true stop=leader"), 0.1, 12.0),
            (&format!("{REDIS} crash=controller at=10s for=20s kill=n0 at=12s"), 23.0, 26.0),
        ],
    );
    if !is_whole_range() {
        return;
    }

    assert!(
        range(&format!("{REDIS} cut=leader:controller for=20s"), "two_primaries_ms")[0] > 20_000.0
    );
}

/// The real cluster `p-witness-cut` was out for 34.6 to 35.3 s, with a client that asked all machines at once.
#[test]
fn a_scanning_client_passes_over_a_primary_that_has_stepped_down() {
    let cluster =
        "patroni voters=beside-nodes without_data=[n2] synchronous_mode=true leading_voter=0";
    check_outages(&[(&format!("{cluster} timeout=1s partition=n0 at=11s for=60s"), 30.0, 40.0)]);
}

#[test]
fn a_scanning_client_waits_for_each_silent_machine() {
    // It dials the old primary again after the first timeout, and may then ask its Sentinel.
    check_outages(&[
        ("sentinel down-after-milliseconds=8000 crash=leader reads=0%", 10.0, 20.5),
        ("patroni timeout=40s crash=leader reads=0%", 40.0, 81.0),
        ("patroni timeout=2s crash=leader reads=0%", 22.0, 37.0),
    ]);
}

#[test]
fn a_dead_forwarder_fails_the_writes_that_need_its_data_centre() {
    const SITES: &str = "cassandra nodes=6 regions=a,b round_trip=20ms kill=n1 rate=50/s reads=0%";
    assert!(range(&format!("{SITES} consistency=EACH_QUORUM"), "availability_ratio")[1] < 0.95);
    assert!(range(&format!("{SITES} consistency=LOCAL_QUORUM"), "availability_ratio")[0] > 0.99);
}

#[test]
fn a_driver_finds_a_cluster_that_was_down_as_a_whole() {
    // The nodes accept clients after 21.3 s, and the driver tries after about 15 and 31 s.
    check_some_outages(1, &[("cassandra nodes=3 kill=all for=1s rate=20/s", 21.0, 36.0)]);
    if !is_whole_range() {
        return;
    }

    let site = "cassandra layout=a:3,b:3 round_trip=60ms consistency=LOCAL_QUORUM crash=b for=60s rate=20/s rpo<1h seeds=3";
    let said = Desk::new("processes-site").says(site, 0, "PASS");
    assert!(!said.out.contains("until the"), "{said:?}");
}

#[test]
fn a_rolling_restart_closes_the_connections_of_clients() {
    check_some_outages(
        2,
        &[
            (
                "cassandra nodes=3 consistency=QUORUM deploy=all down=5s pause=15s think=100ms",
                0.0,
                1.0,
            ),
            ("cometbft nodes=4 deploy=all down=10s pause=15s rate=5/s", 0.0, 9.5),
        ],
    );
}

#[test]
fn replicas_drop_the_writes_of_a_coordinator_whose_clock_is_behind() {
    let desk = Desk::new("processes-expiry");
    let words = "cassandra nodes=3 consistency=ALL driver=python rate=10/s seeds=1 clock-jump=n0";
    desk.says(&format!("{words} by=500ms"), 0, "No outage");
    desk.says(&format!("{words} by=5s"), 11, "outside the fault model");
}

#[test]
fn voting_power_decides_which_validators_a_chain_needs() {
    let desk = Desk::new("processes-power");
    let words = "tendermint nodes=4 voting_power=70,10,10,10 rate=20/s seeds=2";
    desk.says(&format!("{words} crash=[n1,n2,n3]"), 0, "PASS");
    desk.says(&format!("{words} crash=n0"), 11, "70 of the 100 votes");
    assert!(
        !desk.says(&format!("{words} kill=[n2,n3] for=5s"), 0, "PASS").out.contains("no quorum")
    );
    desk.says("tendermint nodes=5 voting_power=1,2", 3, "has 2 values");
}

#[test]
fn the_mechanisms_of_real_systems_keep_the_guarantees() {
    let desk = Desk::new("processes-fuzz");
    let events = size(50_000, 1_500_000);
    for words in sample(
        2,
        [
            "primary-backup fetch=true eligible_leaders=true min_in_sync=2 client=connected start_up=100ms",
            "primary-backup give_up_after=250ms failsafe=true peer_timeout=1s dial_timeout=1s",
            "raft start_up=200ms peer_timeout=2s timers=ticks",
            "sentinel down-after-milliseconds=500 failover-timeout=2000 promises=kept",
            "quorum-store coordinator=node sloppy=false driver=java num_tokens=4",
            "tendermint nodes=5 voting_power=3,2,2,2,1 flush_throttle=5ms gossip_sleep=5ms submit=one empty_blocks=after-change",
        ],
    ) {
        desk.says(&format!("fuzz {words} --events {events} -j1"), 0, "");
    }
}
