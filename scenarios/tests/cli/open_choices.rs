//! A limit holds in every case that the user has left open: for each primary, length of a fault, side and placement.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use sampling::size;
use serde_json::Value as Json;

use crate::driver::Desk;

fn desk(words: &str) -> Desk {
    Desk::new(&format!("open-{:x}", sim_core::digest::Digest::of(&words)))
}

/// The cells of the first layout of a review that exits with this code.
fn cells(words: &str, code: i32) -> Json {
    let said = desk(words).says(&format!("review {words} --no-figures --format json"), code, "");
    serde_json::from_str::<Json>(&said.out).unwrap()["layouts"][0]["failures"].take()
}

fn sweep(words: &str, code: i32, part: &str) {
    desk(words).says(&format!("{words} --no-figures"), code, part);
}

#[test]
fn a_cut_outlasts_the_limits() {
    let seconds = size(70, 300);
    let words = format!("etcd layouts=east:1,west:1 failures=cut rto<{seconds}s seeds=1");
    assert!(cells(&words, 12)["cut"]["rto_ms"].as_f64().unwrap() > f64::from(seconds) * 1e3);
    assert_eq!(cells(&format!("{words} for=10s"), 0)["cut"]["status"], "permitted");
}

#[test]
#[ignore = "long: cuts of many minutes"]
fn limits_of_minutes_and_hours_are_missed_by_what_lasts_as_long_as_a_cut() {
    cells("patroni layouts=east:2,west:2 failures=cut rto<5m seeds=1", 12);
    let words =
        "sentinel failover-timeout=10000 layouts=a:1,b:1,c:1 failures=cut first_leader=n0 seeds=1";
    assert!(cells(&format!("{words} rpo<5m"), 12)["cut"]["rpo_ms"].as_f64().unwrap() > 300e3);
    cells(&format!("{words} rpo<24h"), 12);
    cells("etcd layouts=east:1,west:1 failures=cut rto<4h seeds=1", 12);
    cells("etcd layouts=a:1,b:1,c:1 failures=cut rto<4h first_leader=n0 seeds=1", 0);
}

#[test]
fn the_primary_is_tried_in_each_region() {
    let words =
        "sentinel layouts=dc1:2,dc2:3 failures=region split_vote=false rto<60s rpo<1h seeds=1";
    assert_eq!(cells(words, 12)["region"]["worst_case"], "dc2, leader n2");
    cells(&format!("{words} first_leader=n0"), 0);
}

#[test]
#[ignore = "long: two reviews of cuts"]
fn a_primary_on_the_smaller_side_loses_its_writes() {
    let cut =
        cells("kafka kafka.acks=1 layouts=east:2,west:1 failures=cut rpo<1s seeds=1", 12)["cut"]
            .take();
    assert!(
        cut["rpo_ms"].as_f64().unwrap() > 59e3 && cut["causes"][0]["setting"] == "acks",
        "{cut}"
    );

    // The others are served after 15 s, but one side writes in vain for the whole cut.
    let words = "sentinel down-after-milliseconds=5000 layouts=east:2,west:3 failures=cut split_vote=false rto<30s rpo<1h seeds=1";
    let cut = cells(words, 12)["cut"].take();
    assert!(
        cut["rto_ms"].as_f64().unwrap() < 30e3 && cut["cut_off_ms"].as_f64().unwrap() > 60e3,
        "{cut}"
    );
}

#[test]
fn clients_that_are_misled_count_towards_rto() {
    let words = "sentinel down-after-milliseconds=1000 regions=a,b,c round_trip=10ms partition=a for=30s reads=0% split_vote=false rpo<1h seeds=1";
    sweep(&format!("{words} rto<20s"), 12, "had writes acknowledged and lost");
    sweep(
        &format!("{words} rto<20s min-replicas-to-write=1 min-replicas-max-lag=2"),
        0,
        "Limit met",
    );
}

#[test]
#[ignore = "long: hundreds of failovers"]
fn a_rare_split_vote_is_tried_and_named() {
    let words = "sentinel down-after-milliseconds=5000 layouts=a:1,b:1,c:1 round_trip=10ms failures=region rto<30s rpo<1h";
    let cell = cells(words, 12)["region"].take();
    let cause = &cell["causes"][0];
    assert!(
        cell["rto_ms"].as_f64().unwrap() > 360e3 && cause["setting"] == "failover-timeout",
        "{cell}"
    );
    assert!(cause["text"].as_str().unwrap().contains("the vote splits"), "{cell}");

    assert_eq!(cells(&format!("{words} failover-timeout=3000"), 0)["region"]["trials"], 150);
    let words = "sentinel down-after-milliseconds=5000 regions=a,b,c round_trip=60ms failover-timeout=20000 liveness_timeout=10m crash=a rto<30s rpo<1h";
    sweep(&format!("{words} split_vote=false seeds=300"), 12, "of 300 runs exceed the limit");
    sweep(&format!("{words} seeds=2"), 12, "with split_vote=true");
}

#[test]
fn a_fault_of_a_sweep_outlasts_its_limit() {
    sweep("etcd nodes=3 pause=leader rto<1s seeds=2", 12, "pause lasts 1250ms");
    sweep("kubernetes pause=leader takeover<30s seeds=2", 10, "two workers hold the lock");
    sweep("etcd nodes=3 pause=leader for=800ms rto<1s seeds=2", 0, "Limit met");
}

#[test]
fn the_leader_may_be_in_the_region_that_fails() {
    let words = "etcd regions=a,b,c round_trip=10ms crash=b rto<1s seeds=1";
    sweep(words, 12, "with first_leader=1");
    sweep(&format!("{words} first_leader=n0"), 0, "Limit met");

    let words = "patroni zones=3 crash=b rpo=0 rto<5s seeds=1";
    sweep(words, 12, "with first_leader=1");
    let words = "kafka kafka.acks=1 layout=a:2,b:1 round_trip=20ms partition=b for=60s rpo=0";
    sweep(&format!("{words} seeds=1"), 12, "with first_leader=2");
}

#[test]
fn a_node_that_a_fault_names_may_be_the_leader() {
    let words = "kafka replication.factor=3 min.insync.replicas=2 rto<22s seeds=1 crash=n2";
    sweep(words, 12, "with first_leader=2");
    sweep(&format!("{words} first_leader=0"), 0, "Limit met");
}

#[test]
fn a_node_without_a_client_may_be_cut_off() {
    let words = "etcd nodes=5 partition=n4 for=10s rate=20/s first_leader=n0 outage<5s seeds=1";
    sweep(&format!("{words} clients=2"), 12, "client_placement=[n4,n0]");
    sweep(&format!("{words} clients=5"), 12, "");
}

#[test]
fn a_primary_that_is_cut_off_may_have_clients() {
    let words = "sentinel down-after-milliseconds=2000 partition=leader for=20s seeds=1";
    sweep(&format!("{words} rpo<5s lag=1ms"), 12, "rpo");
}

#[test]
fn voters_may_stand_on_the_nodes() {
    let words = "patroni crash=[n0,n1] think=500ms rto<100s rpo<1h seeds=1";
    sweep(words, 11, "with voters=beside-nodes");
    sweep(&format!("{words} voters=apart"), 0, "Limit met");
}

#[test]
fn a_vote_of_sentinels_may_split() {
    let words = "sentinel crash=leader rto<90s rpo<1h seeds=1";
    sweep(words, 12, "with split_vote=true");
    sweep(&format!("{words} failover-timeout=5000"), 0, "Limit met");

    // Two candidates must not keep each other's election open.
    let words = "sentinel down-after-milliseconds=3000 failover-timeout=10000 layout=a:2,b:2,c:1 round_trip=60ms";
    sweep(&format!("{words} crash=n0 split_vote=true rto<90s rpo<1h seeds=10"), 0, "Limit met");
}

#[test]
fn a_preset_has_the_usual_client_of_its_system() {
    for (words, own) in [
        ("etcd crash=leader rto<3s", "timeout=500ms"),
        ("patroni crash=leader rto<40s rpo<1h", "timeout=2s"),
    ] {
        sweep(&format!("{words} seeds=1"), 12, "max rto");
        sweep(&format!("{words} {own} seeds=1"), 0, "Limit met");
    }
}

#[test]
fn an_unknown_quantity_that_can_overturn_a_limit_leaves_it_undecided() {
    sweep("patroni crash=leader rpo<5ms seeds=1", 20, "lag= gives yours");
    sweep("patroni crash=leader rpo<5ms lag=1ms seeds=1", 0, "Limit met");

    let vote = "voting agents=5 competence=80% right=mean>90% seeds=1000";
    sweep(vote, 20, "correlation= gives yours");
    sweep(&format!("{vote} correlation=0%"), 0, "Limit met");
    sweep(&format!("{vote} correlation=30%"), 12, "FAIL");
}

#[test]
fn a_saved_review_is_judged_like_the_review() {
    let desk = Desk::new("open-saved");
    let review = "review etcd timeout=500ms layouts=a:1,b:1,c:1 failures=region --no-figures";
    desk.says(&format!("{review} rto<1m --save kept.toml"), 0, "meets");
    let said = desk.says(&format!("{review} rto<1m --format json"), 0, "");
    let grid: Json = serde_json::from_str(&said.out).unwrap();
    let worst = grid["layouts"][0]["failures"]["region"]["rto_ms"].as_f64().unwrap();

    for (limit, code) in [(worst - 1.0, 12), (worst + 200.0, 0)] {
        for command in [review, "test kept.toml", "kept.toml --no-figures"] {
            desk.says(&format!("{command} rto<{limit:.0}ms"), code, "");
        }
    }
}

#[test]
fn a_loss_that_still_grows_meets_no_limit() {
    let words = "sentinel down-after-milliseconds=4000 partition=leader rpo<60s seeds=1";
    sweep(words, 20, "still growing");
    sweep(&format!("{words} for=90s"), 12, "");

    // This primary stops accepting writes, so its clients stall, but lose no more.
    sweep(&format!("{words} min-replicas-to-write=1 min-replicas-max-lag=5"), 11, "Limit met");
}

#[test]
fn clients_that_are_cut_off_decide_only_a_limit_that_counts_them() {
    let words = "etcd nodes=5 partition=minority for=10s rate=20/s seeds=1";
    sweep(&format!("{words} outage<5s"), 12, "outage of any client");
    sweep(&format!("{words} outage<5s client_placement=larger-side"), 0, "Limit met");
    sweep(&format!("{words} rto<6s"), 0, "Limit met");

    let cut = cells(
        "etcd layouts=a:1,b:1,c:1 failures=cut for=10s rto<8s first_leader=n0 seeds=1",
        0,
    )["cut"]
        .take();
    assert!(cut["cut_off_ms"].as_f64().unwrap() > 9.5e3, "{cut}");
}

#[test]
fn a_closed_loop_hides_no_outage_in_its_percentiles() {
    let words = "etcd nodes=3 latency_p99<100ms seeds=1";
    sweep(&format!("{words} think=10ms crash=leader"), 20, "sent nothing during an outage");
    sweep(&format!("{words} rate=100/s crash=leader"), 12, "FAIL");
    sweep(&format!("{words} think=10ms"), 0, "Limit met");
}

#[test]
fn a_limit_on_the_harmless_side_is_no_pass() {
    let words = "etcd nodes=3 crash=leader seeds=1";
    sweep(&format!("{words} availability<99.9%"), 2, "availability>99.9%");
    sweep(&format!("{words} rto>500ms"), 2, "rto<500ms");
    sweep(&format!("{words} rto>500ms rto<6s"), 0, "Limit met");
    sweep(&format!("{words} rto=min>500ms"), 0, "on its harmless side");

    let compare = "compare etcd consul nodes=3 crash=leader rate=10/s seeds=8 --fail-on unavailable_ms:p50:-10%";
    sweep(compare, 20, "write +10% to limit a rise");
}

#[test]
fn copies_share_a_zone_unless_there_are_racks() {
    let words = "kafka replication.factor=3 min.insync.replicas=2 layouts=east:6 failures=zone rto<60s seeds=1";
    let zone = cells(words, 12)["zone"].take();
    assert!(
        zone["recovers"] == false && zone["causes"][0]["setting"] == "min.insync.replicas",
        "{zone}"
    );
    if sampling::is_whole_range() {
        cells(&format!("{words} racks=true"), 0);
    }
}

#[test]
#[ignore = "long: rings of six nodes"]
fn a_ring_loses_quorums_with_a_zone_unless_there_are_racks() {
    let words = "cassandra replication_factor=3 consistency=quorum layouts=east:6 failures=zone rto<60s seeds=1";
    assert_eq!(cells(words, 12)["zone"]["recovers"], false);
    cells(&format!("{words} racks=true"), 0);
}

/// Whether each cell passes, for a layout of these regions.
fn verdicts(system: &str, regions: &[(String, u32)], more: &str) -> Vec<bool> {
    let layout =
        Vec::from_iter(regions.iter().map(|(name, size)| format!("{name}:{size}"))).join(",");
    let line = format!(
        "review {system} layouts={layout} failures=region,cut for=45s seeds=1 {more} --no-figures --format json"
    );
    let said = desk(&line).synod(&Vec::from_iter(line.split_whitespace()));
    let cells = serde_json::from_str::<Json>(&said.out).unwrap()["layouts"][0]["failures"].take();
    Vec::from_iter(["region", "cut"].map(|failure| cells[failure]["passes"] == true))
}

/// No figure of these is near its limit, since other node numbers draw other times.
const SYSTEMS: [&str; 4] = [
    "etcd rto<20s rpo=0",
    "kafka kafka.acks=1 request.timeout.ms=2000 rto<35s rpo<1s",
    "sentinel down-after-milliseconds=2000 failover-timeout=2000 rto<35s rpo<1s",
    "patroni synchronous_mode=on ttl=20 loop_wait=2 retry_timeout=3 rto<35s rpo=0",
];

fn seeded() -> Config {
    Config {
        cases: 16,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 0,
        ..Config::default()
    }
}

/// A question, and the ways to write out what it leaves open.
const QUESTIONS: [(&str, &[&str]); 4] = [
    (
        "etcd nodes=3 rate=10/s",
        &["first_leader=n1", "first_leader=n2", "client_placement=beside-nodes"],
    ),
    (
        "kafka request.timeout.ms=2000 rpo<1h",
        &["first_leader=n1", "first_leader=n2", "voters=beside-nodes"],
    ),
    (
        "sentinel down-after-milliseconds=2000 failover-timeout=4000 rpo<1h",
        &["first_leader=n1", "split_vote=true", "split_vote=false"],
    ),
    (
        "patroni synchronous_mode=on ttl=20 loop_wait=2 retry_timeout=3 timeout=2s",
        &["first_leader=n2", "voters=beside-nodes", "voters=apart", "standbys=[n2]"],
    ),
];

const FAULTS: [&str; 4] =
    ["crash=leader", "crash=n1", "crash=[n1,n2] for=30s", "partition=n2 for=30s"];

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn a_limit_that_is_met_stays_met_when_a_choice_is_written_out(
        (question, choices) in prop::sample::select(&QUESTIONS[..]),
        fault in prop::sample::select(&FAULTS[..]),
        seconds in prop::sample::select(&[1, 15, 70][..]),
    ) {
        let line = format!("{question} {fault} rto<{seconds}s seeds=2 --no-figures --no-extra-runs");
        let code = |more: &str| desk(&line).synod(&Vec::from_iter(line.split(' ').chain(more.split_whitespace()))).code;
        let open = code("");
        prop_assert!([0, 10, 11, 12, 20].contains(&open), "{line}: {open}");
        for choice in choices.iter().filter(|_| open == 0) {
            prop_assert_eq!(code(choice), 0, "{} {}", &line, choice);
        }
    }

    #[test]
    #[ignore = "long: reviews of drawn layouts"]
    fn the_order_and_the_names_of_regions_change_no_verdict(system in 0..SYSTEMS.len(), sizes in prop::collection::vec(1..4_u32, 2..4), turn in 1..3_usize, prefix in "[x-z]{2}") {
        let named = |prefix: &str| Vec::from_iter(sizes.iter().enumerate().map(|(at, size)| (format!("{prefix}{at}"), *size)));
        let mut other = named(&prefix);
        other.rotate_left(turn.min(sizes.len() - 1));
        prop_assert_eq!(verdicts(SYSTEMS[system], &named("r"), ""), verdicts(SYSTEMS[system], &other, ""));
    }

    #[test]
    #[ignore = "long: reviews of drawn layouts"]
    fn a_limit_that_is_met_holds_for_each_primary(system in 0..SYSTEMS.len(), sizes in prop::collection::vec(1..3_u32, 2..4), leader in 0..6_u32) {
        let regions = Vec::from_iter(sizes.iter().enumerate().map(|(at, size)| (format!("r{at}"), *size)));
        let fixed = format!("first_leader=n{}", leader % sizes.iter().sum::<u32>());
        let [open, fixed] = ["", &fixed].map(|more| verdicts(SYSTEMS[system], &regions, more));
        prop_assert!(open.iter().zip(&fixed).all(|(open, fixed)| !open || *fixed), "{open:?} {fixed:?}");
    }
}

#[test]
fn the_slide_and_the_page_give_the_cause_and_the_settings() {
    let desk = Desk::new("open-page");
    desk.put("k.properties", "default.replication.factor=2\nmin.insync.replicas=2\n");
    desk.says("review k.properties layouts=a:2 failures=node server_file.voters=3 rto<60s seeds=1 --chart k.svg", 12, "to change that, set min.insync.replicas");

    let (slide, page) = (desk.text("k.svg"), desk.text("results/review/report.html"));
    assert!(
        slide.contains("set by min.insync.replicas") && slide.matches("Simulated").count() == 1,
        "{slide}"
    );
    let at = |part: &str| page.find(part).unwrap_or_else(|| panic!("the page lacks {part}"));
    assert!(
        at("<figure") < at("<table class=\"result\"")
            && at("yours?") < at("min.insync.replicas = 2")
    );
    assert!(!page.contains("acks=0"), "that difference cannot apply");
}

#[test]
#[ignore = "long: hundreds of failovers"]
fn votes_that_split_twice_within_the_limit_are_no_stall() {
    let words = "sentinel down-after-milliseconds=3000 quorum=2 layouts=a:2,b:2,c:1 failures=node rto<90s rpo<1h";
    let cell = cells(&format!("{words} failover-timeout=10000"), 0)["node"].take();
    assert!(cell["rto_ms"].as_f64().unwrap() > 40e3, "{cell}");
    assert_eq!(cells(words, 12)["node"]["causes"][0]["setting"], "failover-timeout");
}
