//! A limit that the real system could overturn is undecided. The real figures are those of `docs/validation.md`.

use sampling::{is_whole_range, sample};

use crate::driver::Desk;

const SENTINEL: &str = "sentinel down-after-milliseconds=5000";

fn check(cases: &[(&str, i32, &str)]) {
    for (words, code, part) in cases {
        let desk = Desk::new(&format!("known-{:x}", sim_core::digest::Digest::of(words)));
        desk.says(&format!("{} seeds=2", words.replace("sentinel", SENTINEL)), *code, part);
    }
}

#[test]
fn a_limit_that_the_real_system_missed_is_undecided() {
    check(&sample(
        2,
        [
            ("kafka crash=leader client=polling rto<15s", 20, "lacks the producer's timeouts"),
            ("kafka nodes=5 crash=[n0,n1] rto<55s", 20, "lacks connections to further brokers"),
            ("consul nodes=4 partition=[n0,n1] for=60s rate=10/s rto<90s", 20, "TCP's backoff"),
            (
                "patroni disk-full=leader for=10m rate=1/s rto<90s",
                20,
                "lacks restarts on a full disk",
            ),
            ("sentinel acks=in-sync crash=leader rto<60s", 20, "a controller acts in place"),
            (
                "cassandra driver=plain consistency=quorum crash=n1 rate=20/s rto<60s",
                20,
                "lacks drivers and deadlines",
            ),
            (
                "cometbft nodes=4 rate=2/s crash=[n2,n3] for=30s rto<55s",
                20,
                "connections to a rebooted machine",
            ),
        ],
    ));
}

#[test]
fn a_limit_that_real_clusters_missed_is_missed() {
    check(&sample(
        2,
        [
            ("kafka crash=leader rto<15s", 12, "max rto"),
            ("kafka crash=leader request.timeout.ms=5000 rto<10s", 12, "max rto"),
            ("kafka disk-stall=leader for=2m rto<60s", 12, "max rto"),
            ("kafka voters=beside-nodes kill=[n0,n1] for=40s rto<55s", 12, "max rto"),
            (
                "kafka replication.factor=2 unclean.leader.election.enable=true pause=n1 at=20s for=20s kill=n0 at=35s for=30s rpo=0",
                12,
                "rpo",
            ),
            (
                "sentinel min-replicas-to-write=1 appendonly=yes kill=leader for=2s rto<5s",
                12,
                "max rto",
            ),
            (
                "sentinel nodes=5 quorum=2 crash=n0 at=11s partition=[n1,n2] at=11s for=20s rto<360s",
                12,
                "max rto",
            ),
            (
                "sentinel nodes=5 quorum=2 cut=n0:n3 at=11s for=25s cut=n0:n4 at=11s for=25s rpo<9s",
                12,
                "max rpo",
            ),
            ("sentinel pause=n1 at=11s for=3s crash=n0 at=16s rto<28s", 12, "max rto"),
            ("cassandra nodes=3 consistency=ALL kill=n2 for=5s rto<10s", 12, "max rto"),
            (
                "cassandra nodes=3 consistency=QUORUM crash=n2 for=40s driver=python availability>99%",
                12,
                "availability",
            ),
            (
                "cassandra nodes=3 consistency=ALL cut=n0:n2 for=30s availability>95%",
                12,
                "availability",
            ),
            (
                "cassandra nodes=3 consistency=QUORUM kill=all for=1s rate=200/s reads=0% rpo=0",
                12,
                "it is 100 ms",
            ),
            (
                "cassandra nodes=6 consistency=QUORUM kill=[n1,n4] for=20s rto<15s",
                12,
                "% of the requests failed",
            ),
            (
                "cometbft nodes=4 clients=1 rate=20/s timeout_commit=100ms latency_p50<500ms",
                12,
                "latency",
            ),
            (
                "cometbft nodes=4 clients=1 rate=5/s voting_power=20,20,20,40 kill=n3 for=20s rto<20s",
                12,
                "max rto",
            ),
            (
                "cometbft nodes=4 clients=1 rate=5/s partition=[n2,n3] for=30s rto<40s",
                12,
                "max rto",
            ),
            ("etcd nodes=3 pause=followers for=5s rto<5.8s", 12, "max rto"),
        ],
    ));
    if !is_whole_range() {
        return;
    }

    let refused = "patroni nodes=2 etcd3.hosts=1 kill=controller for=18s rto<3s seeds=0..10";
    Desk::new("known-refused").says(refused, 12, "max rto");
}

#[test]
fn a_limit_that_only_the_model_misses_is_undecided_too() {
    check(&[(
        "cometbft nodes=4 rate=1/s partition=[n2,n3] for=120s rto<150s",
        20,
        "the timeout of pings",
    )]);
}

#[test]
fn a_limit_that_real_clusters_met_is_met() {
    check(&sample(
        2,
        [
            (
                "cassandra nodes=3 consistency=QUORUM crash=n2 for=40s rate=20/s availability>99%",
                0,
                "Java driver",
            ),
            (
                "cassandra nodes=6 regions=a,b round_trip=2ms replication_factor=3 consistency=LOCAL_QUORUM kill=n1 for=20s rto<5s",
                0,
                "3 in each data centre",
            ),
            (
                "cassandra nodes=3 consistency=QUORUM kill=n2 rate=50/s timeout=10s fail_after=10s availability>99%",
                0,
                "request timeout 10 s",
            ),
            ("cometbft nodes=4 clients=1 rate=0.3/s", 0, "Blocks came every 1.3"),
            ("patroni kill=leader voters=apart rto<40s rpo<1h", 0, "restarts PostgreSQL"),
        ],
    ));
}

#[test]
fn a_limit_beyond_every_difference_is_decided() {
    check(&sample(
        2,
        [
            (
                "kafka crash=leader rto<60s",
                0,
                "kafka preset compared with a real cluster in this set-up",
            ),
            ("kafka crash=leader request.timeout.ms=30000 rto<35s", 0, "Limit met"),
            ("kafka crash=leader failover<15s", 0, "Limit met"),
            ("kafka crash=n1 first_leader=n0 rto<15s", 0, "Limit met"),
            ("kafka kill=leader for=60s rto<15s", 0, "Limit met"),
            ("kafka wipe=all rpo=0", 12, "every copy of some data is lost"),
            (
                "etcd crash=leader rto<10s",
                0,
                "etcd preset compared with a real cluster in this set-up",
            ),
            (
                "cockroachdb crash=leader rto<10s",
                0,
                "cockroachdb preset never compared with a real cluster",
            ),
            ("kafka crash=leader rto<5s", 12, "max rto"),
        ],
    ));
}

#[test]
fn a_warning_follows_from_what_happened() {
    let desk = Desk::new("known-warnings");
    for (words, absent) in [
        (&*format!("{SENTINEL} nodes=5 quorum=2 crash=[n0,n1]"), &["stands for all"][..]),
        ("patroni kill=controller for=18s", &["restarts PostgreSQL", "with any primary"]),
    ] {
        let said = desk.says(&format!("{words} seeds=2 -v --no-fail"), 0, "preset compared with");
        assert!(absent.iter().all(|part| !said.out.contains(part)), "{said:?}");
    }
}

#[test]
fn a_chart_of_a_fault_shows_what_its_title_says() {
    let desk = Desk::new("known-charts");
    desk.says(
        "cassandra consistency=ONE,ALL nodes=3 crash=1 for=30s rate=20/s seeds=2 --chart a.svg --no-fail",
        0,
        "",
    );
    let chart = desk.text("a.svg");
    assert!(chart.contains("preset compared") && !chart.contains("messages/op"), "{chart}");

    if !is_whole_range() {
        return;
    }

    // The old primary still answers reads.
    let cut = "patroni client=polling synchronous_mode=on regions=frankfurt,paris,london partition=frankfurt for=90s rate=5/s seeds=2";
    desk.says(cut, 0, "clients in frankfurt got no write through");
}

#[test]
fn a_failover_of_sentinels_can_outlast_its_cause() {
    check(&[("sentinel partition=leader for=5400ms rpo<2s", 12, "rpo")]);
}
