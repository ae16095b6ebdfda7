//! What a failover of a primary costs, against values that follow from the settings.

use sampling::{is_whole_range, sample, size};
use sim_core::outcome::Verdict;

use crate::driver::Desk;

/// The runs of a command, with one client that writes ten times a second.
struct Runs(String);

impl Runs {
    fn of(words: &str, code: i32) -> Self {
        let desk = Desk::new(&format!("failover-{:x}", sim_core::digest::Digest::of(&words)));
        let load = if words.contains("reads=") { "" } else { "reads=0% rate=10/s" };
        let line = format!(
            "{words} {load} clients=1 arrivals=even latency=1ms sync=3ms message_cost=0s --seeds 0..40"
        );
        let words: Vec<_> =
            line.split_whitespace().chain(["--no-figures", "--no-extra-runs"]).collect();
        desk.synod(&words).exits(code);
        Self(desk.text("results/latest/runs.csv"))
    }

    /// The values stay within these bounds but for the pause between two requests, and come near both.
    #[track_caller]
    fn span(&self, metric: &str, [least, most]: [f64; 2], slack: f64) -> &Self {
        let values = crate::clusters::sample(&self.0, metric);
        assert_eq!(values.len(), 40, "{metric}");
        let (first, last, near) = (values[0], values[39], (most - least) / 6.0 + slack);
        assert!((least - slack..=least + near).contains(&first), "{metric}: {values:?}");
        assert!((most - near..=most + slack).contains(&last), "{metric}: {values:?}");
        self
    }

    #[track_caller]
    fn seconds(&self, metric: &str, least: f64, most: f64) -> &Self {
        self.span(metric, [least * 1e3, most * 1e3], 250.0)
    }

    #[track_caller]
    fn is(&self, metric: &str, value: f64) -> &Self {
        self.span(metric, [value; 2], 0.0)
    }
}

const OUTAGE: &str = "unavailable_ms";
const LOST: &str = "lost_writes_count";
const LOST_SPAN: &str = "lost_span_ms";

#[test]
fn a_write_takes_its_message_delays_and_syncs() {
    for (words, millis) in sample(
        2,
        [
            ("acks=1 flush=never", 2),
            ("flush=never", 4),
            ("acks=1", 2 + 3),
            ("", 4 + 2 * 3),
            ("acks=2", 4 + 2 * 3),
        ],
    ) {
        Runs::of(&format!("primary-backup {words}"), 0).is("decide_p50_ms", millis.into());
    }
}

/// The last heartbeat is up to 2 s old; the lag is checked every 15 s.
#[test]
fn kafka_waits_for_the_session_or_the_lag() {
    // The servers alone: this client notices a failover at once.
    let of = |words: &str| Runs::of(&format!("kafka client=polling start_up=0s {words}"), 0);
    of("crash=leader").seconds("failover_ms", 7.0, 9.0).seconds(OUTAGE, 7.0, 9.0).is(LOST, 0.0);
    if !is_whole_range() {
        return;
    }

    of("kill=leader for=2s").seconds(OUTAGE, 7.0, 9.0).is(LOST, 0.0);
    of("cut=n0:n1 for=60s").seconds(OUTAGE, 30.0, 45.0).is(LOST, 0.0);
    of("stop=leader").seconds(OUTAGE, 0.0, 0.0).is(LOST, 0.0);
    of("min.insync.replicas=2 crash=followers for=40s").seconds(OUTAGE, 40.0, 40.0);
}

#[test]
fn local_reads_neither_hide_nor_make_an_outage() {
    Runs::of("kafka crash=n1 at=3s until=20s reads=50% rate=50/s", 0).seconds(OUTAGE, 7.0, 9.0);
    Runs::of("kafka workload.until=2s reads=100% rate=1000/s", 0).is(OUTAGE, 2.0);
}

/// KIP-966: the others truncate to the last replica of the set.
#[test]
fn what_the_last_in_sync_replica_loses_is_lost_everywhere() {
    let words = "kafka flush.messages=1 crash=followers at=6s for=40s rollback=n0 records=7 at=30s for=1s workload.until=5s duration=200s linger=20s";
    Runs::of(words, 10).is(LOST, 7.0);
    if !is_whole_range() {
        return;
    }

    Runs::of("kafka crash=all at=40s for=10s", 10).seconds(LOST_SPAN, 0.0, 30.0);
    Runs::of("kafka kill=all at=40s for=10s", 0).is(LOST, 0.0);
}

/// etcd notices an expiry within 0.5 s, and a candidate waits 2 s for the silent primary.
#[test]
fn patroni_steps_down_before_its_key_expires() {
    Runs::of("patroni client=polling partition=leader for=43s", 10)
        .seconds(LOST_SPAN, 11.7, 21.7)
        .seconds(OUTAGE, 22.0, 32.5)
        .is("two_primaries_ms", 0.0);
    if !is_whole_range() {
        return;
    }

    Runs::of("patroni crash=leader", 12).seconds("failover_ms", 22.0, 32.5);
    Runs::of("patroni ttl=60 loop_wait=40 crash=leader", 12).seconds("failover_ms", 22.0, 62.5);
    Runs::of("patroni client=polling synchronous_mode=on partition=leader for=43s", 0)
        .is(LOST, 0.0)
        .seconds(OUTAGE, 22.0, 32.5);
    // The controller takes another 0.9 s to start.
    Runs::of("patroni client=polling crash=controller for=60s", 0)
        .is(LOST, 0.0)
        .seconds(OUTAGE, 39.2, 49.2);
}

#[test]
fn redis_spreads_an_empty_primary_and_bounds_a_loss_by_the_lag() {
    // The load begins at 1 s.
    Runs::of(
        "sentinel client=polling down-after-milliseconds=20000 wipe=leader at=10950ms for=14s",
        10,
    )
    .is(LOST, 100.0)
    .seconds(OUTAGE, 14.0, 14.0);
    if !is_whole_range() {
        return;
    }

    Runs::of("sentinel min-replicas-to-write=1 partition=leader for=60s", 10)
        .seconds(LOST_SPAN, 10.0, 11.0);
    Runs::of(
        "sentinel client=polling clients_reach=larger-side partition=leader at=5050ms for=60s",
        12,
    )
    .is(LOST, 0.0)
    .seconds(OUTAGE, 31.2, 32.2);
}

#[test]
fn only_its_name_and_its_region_stand_for_the_controller() {
    let run = |more: &str| {
        let scenario =
            scenarios::scenario::of_text("s.toml", &format!("protocol = 'primary-backup'\n{more}"))
                .unwrap();
        assert_eq!(scenario.points[0].resolved()["protocol"]["nodes"], 3);
        let outcome = scenario.points[0].simulation.run(0);
        assert_eq!(outcome.verdict, Verdict::Pass, "{more}");
        outcome.strikes[0].injected.to_string()
    };
    let placed = "round_trip = '2ms'\nregions = { a = ['n0', 'controller'], b = ['n1', 'n2'] }";
    for (regions, kind, target, label) in [
        ("", "crash", "all", "crash {n0, n1, n2}"),
        ("", "crash", "3 random", "crash {n0, n1, n2}"),
        ("", "crash", "controller", "crash {n3}"),
        ("", "partition", "followers", "partition {n1, n2, n3} | {n0}"),
        (placed, "partition", "b", "partition {n1, n2} | {n0, n3}"),
    ] {
        assert_eq!(
            run(&format!(
                "{regions}\nfault = [{{ kind = '{kind}', target = '{target}', for = '1s' }}]"
            )),
            label
        );
    }
}

#[cfg(feature = "mutants")]
#[test]
fn fuzz_finds_the_planted_bugs() {
    use std::io::{BufRead as _, BufReader};

    let desk = Desk::new("failover-bugs");
    for (bug, property) in sample(
        1,
        (1..).zip([
            "survives_restart",
            "justified_steps",
            "justified_steps",
            "log_matching",
            "termination",
        ]),
    ) {
        let mut command = desk.command(&[
            "fuzz",
            "primary-backup",
            &format!("bug=PB{bug}"),
            "-o",
            &bug.to_string(),
        ]);
        let mut search = command
            .stdout(std::process::Stdio::piped())
            .stderr(std::process::Stdio::null())
            .spawn()
            .unwrap();
        let found = BufReader::new(search.stdout.take().unwrap())
            .lines()
            .map(Result::unwrap)
            .find(|line| line.contains("Found"));
        // Shrinking would take ten times as long.
        search.kill().and_then(|()| search.wait()).unwrap();
        assert!(found.as_ref().is_some_and(|line| line.contains(property)), "PB{bug}: {found:?}");
    }
}

#[test]
fn local_reads_do_not_split_the_outage_of_a_picture_or_a_region() {
    let desk = Desk::new("failover-picture").verbatim();
    desk.put("k.toml", "protocol = 'kafka'\nseeds = '0..3'");
    let said = desk.says("k.toml crash=n1 --no-figures", 0, " writes █");
    assert!(!said.out.contains("recur"), "{}", said.out);
    if !is_whole_range() {
        return;
    }

    desk.says(
        "k.toml client=polling regions=a,b,c round_trip=2ms partition=a for=30500ms --no-figures",
        0,
        "clients in a got no write through for 30",
    );
    desk.says(
        "etcd election-timeout=2500 seeds=0..1 --no-figures",
        0,
        "etcd.election-timeout=2500",
    );
}

#[test]
fn raft_hands_over_only_where_its_system_does() {
    let median = |words: &str| {
        crate::clusters::sample(
            &Runs::of(&format!("raft-kv nodes=3 {words}"), 0).0,
            "failover_max_ms",
        )[20]
    };
    assert!(median("like=consul stop=leader") > 4_500.0);
    assert!(median("consul.leave_on_terminate=true stop=leader") < 100.0);
    if !is_whole_range() {
        return;
    }

    assert!(median("like=etcd remove=leader") > 900.0);
    assert!(median("like=cockroachdb deploy=all") < 100.0);
}

#[test]
fn the_typical_run_has_the_median_loss() {
    let desk = Desk::new("failover-typical").verbatim();
    let rate = size("5/s", "20/s");
    let line = format!(
        "patroni client=polling partition=leader for=70s rate={rate} reads=0% --seeds 0..9 --no-figures"
    );
    let said = desk.says(&line, 10, "typical seed");
    let lost = crate::clusters::sample(&desk.text("results/latest/runs.csv"), LOST);
    assert!(lost[0] < lost[4] && lost[4] < lost[8], "{lost:?}");
    assert!(said.out.contains(&format!("{} writes", lost[4])), "{lost:?}\n{}", said.out);
}

fn says(test: &str, cases: &[(&str, i32, &str)]) {
    let desk = Desk::new(test);
    for (line, code, part) in cases {
        desk.says(&format!("{line} seeds=0..2 --no-figures --no-extra-runs"), *code, part);
    }
}

fn says_sample(test: &str, count: usize, cases: &[(&str, i32, &str)]) {
    says(test, &sample(count, cases.iter().copied()));
}

#[test]
fn voters_are_lost_with_their_machines() {
    let sites = "patroni think=1s nodes=4 regions=a,b round_trip=20ms crash=a";
    says_sample(
        "failover-voters",
        2,
        &[
            ("sentinel think=1s nodes=2 crash=leader", 11, "1 of 2 voters remain"),
            (sites, 11, "never recovers: 2 of 4 voters remain"),
            (&format!("{sites} voters=a:1,b:2 client=polling rto<40s rpo<1h"), 0, "Limit met"),
            (&format!("{sites} voters=a:3"), 3, "a number up to 2"),
            ("patroni think=1s crash=leader rpo<1h", 0, "the controller stands apart"),
            (
                "sentinel think=1s nodes=2 kill=leader split_vote=false rto<33s rpo<1h",
                0,
                "Limit met",
            ),
            ("sentinel think=1s nodes=5 quorum=2 crash=[n0,n1,n2]", 11, "2 of 5 voters remain"),
            ("sentinel think=1s quorum=3 crash=leader", 11, "2 of 3 voters remain"),
            (
                "sentinel think=1s cut=n0:n1 at=5s for=50s cut=n0:n2 at=5s for=50s",
                10,
                "two primaries",
            ),
            (
                "kafka think=1s zones=3 witness=c crash=a failover<12s rto<42s rpo=0",
                0,
                "no clients at a witness",
            ),
            (
                "etcd regions=us-east-1a,us-east-1b,us-east-1c crash=us-east-1a rto=6s",
                0,
                "Limit met",
            ),
        ],
    );
}

#[test]
fn a_replica_that_is_far_behind_is_not_promoted() {
    let detached = "sentinel think=1s voters=apart down-after-milliseconds=1000 cut=n0:n1 at=5s cut=n0:n2 at=5s crash=n0";
    let lagging = "patroni think=1s reads=0% crash=[n1,n2] at=5s for=100s crash=n0 at=100s";
    says_sample(
        "failover-barred",
        1,
        &[
            (&format!("{lagging} payload=100kB"), 11, "never recovers"),
            (&format!("{lagging} payload=100B"), 10, "were lost"),
            (&format!("{detached} at=120s"), 11, "never recovers"),
            (&format!("{detached} at=60s"), 10, "were lost"),
            ("patroni think=1s priority=1,0,0 crash=leader", 11, "never recovers"),
        ],
    );
}

/// The primary loses the tail that it has announced, so after its restart it is too far behind as well.
#[test]
fn a_stall_says_that_every_replica_is_barred() {
    let line = "run primary-backup acks=1 lag=400ms promote=longest max_promotion_lag=0 fsync=200ms \
                crash=leader for=1s --seed 1";
    let desk = Desk::new("failover-all-barred");
    desk.says(line, 11, "never recovers: no node may take over");
    desk.says(line, 11, "there are no replicas that may be promoted. Outside the fault model");
    desk.says(&line.replace("run ", "trace "), 0, "must keep termination within the fault model");
}

#[test]
fn a_crash_loses_the_replication_lag() {
    Runs::of("patroni lag=2s crash=leader at=9050ms", 10).is(LOST, 20.0);
    let line =
        "patroni regions=a,b,c round_trip=100ms clients=1 think=5ms reads=0% crash=a at=5s rpo=0";
    says("failover-lag", &[(line, 12, "replication lag 50 ms")]);
}

#[test]
fn the_rpo_does_not_depend_on_the_luck_of_the_runs() {
    let lag = "within the replication lag";
    says_sample(
        "failover-rpo",
        4,
        &[
            ("etcd crash=leader rpo=0", 0, "Limit met"),
            ("cassandra consistency=quorum crash=1 rpo=0", 0, "Limit met"),
            ("cassandra consistency=one crash=1 rpo=0", 12, "rpo"),
            ("patroni think=1s crash=leader rpo=0", 12, lag),
            ("patroni think=1s crash=leader for=60s rpo=0", 12, lag),
            ("patroni think=1s crash=leader rpo<1s", 20, "lag= gives yours"),
            ("patroni think=1s crash=leader lag=1ms rpo<1s", 0, lag),
            ("patroni think=1s crash=leader for=2s rpo=0", 0, "Limit met"),
            ("patroni think=1s crash=n2 first_leader=n0 rpo=0", 0, "Limit met"),
            ("patroni think=1s synchronous_mode=on crash=leader rpo=0", 0, "Limit met"),
            ("cassandra nodes=3 consistency=quorum crash=all for=5s rpo<9s", 12, "it is 10 s"),
            ("riak crash=all for=5s rpo<1s", 12, "not yet synced"),
            ("kafka think=1s crash=all for=5s rpo<25s", 12, "it is 30 s"),
            ("kafka think=1s kill=all for=5s rpo=0", 0, "Limit met"),
            ("patroni nodes=1 synchronous_commit=off kill=leader for=5s rpo<500ms", 12, "600 ms"),
            (
                "cassandra nodes=6 regions=a,b,c round_trip=9ms consistency=quorum crash=a rpo=0",
                0,
                "Limit met",
            ),
            ("sentinel appendonly=yes crash=leader for=5s rpo<900ms", 12, "it is 1 s"),
            ("swim rpo=0", 3, "logs and stores"),
        ],
    );
}

#[test]
fn patroni_replaces_a_standby_at_its_next_loop() {
    let words = "patroni synchronous_mode=on sync_priority=1,2";
    Runs::of(&format!("{words} kill=n1"), 0).seconds(OUTAGE, 0.0, 10.0);
    if !is_whole_range() {
        return;
    }

    Runs::of(&format!("{words} wal_sender_timeout=5000 cut=n0:n1 for=20s"), 0)
        .seconds(OUTAGE, 5.0, 15.0);
    // Without tags, the far standby is as likely as the near one.
    Runs::of("patroni synchronous_mode=on regions=frankfurt,tokyo,paris workload.until=3s", 0)
        .span("decide_p50_ms", [20.0, 240.0], 15.0);
}

#[test]
fn valid_settings_of_the_systems_run() {
    let quorum = "patroni think=1s reads=0% synchronous_mode=quorum";
    says_sample(
        "failover-settings",
        2,
        &[
            (&format!("{quorum} crash=n1 first_leader=n0 rto<2s"), 0, "Limit met"),
            (&format!("{quorum} crash=n0 rpo=0"), 0, "Limit met"),
            (&format!("{quorum} crash=[n0,n1]"), 11, "never recovers"),
            ("patroni ttl=20 failsafe_mode=false", 0, "loop_wait in effect: 1 s"),
            ("kafka acks=2", 0, "Kafka takes only"),
        ],
    );
    if !is_whole_range() {
        return;
    }

    Runs::of("patroni synchronous_mode=on synchronous_commit=remote_write workload.until=3s", 0)
        .is("decide_p50_ms", 4.0 + 3.0);
    Runs::of("kafka acks=0 timeout=100ms crash=leader", 10).seconds(LOST_SPAN, 6.8, 8.9);
    Runs::of("riak nodes=3 workload.until=3s", 0).span("decide_p50_ms", [4.0, 4.0], 0.0);
}

/// A candidate sees the last renewal up to one poll late, and the end of the lease too.
#[test]
fn candidates_of_kubernetes_poll() {
    let line = "kubernetes leaseDuration=137s renewDeadline=107s retryPeriod=26s crash=leader seeds=0..20 --no-figures";
    let desk = Desk::new("failover-polling");
    desk.says(&format!("{line} takeover<140s"), 12, "takeover");
    let times = crate::clusters::sample(&desk.text("results/latest/runs.csv"), "takeover_ms");
    assert!(times[0] >= 111e3 && times[19] <= 137e3 + 2.0 * 2.2 * 26e3, "{times:?}");
}
