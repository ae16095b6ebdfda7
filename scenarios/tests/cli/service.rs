//! The record of service against exported histories, and the sentences, limits and pictures that are made of it.

use std::collections::BTreeMap;

use rayon::prelude::*;
use sampling::{is_whole_range, sample};
use serde_json::Value as Json;
use sim_core::rng::{Random as _, Stream, Streams};

use crate::driver::Desk;

const DEADLINE_MS: f64 = 500.0;

/// What the clients of a run experienced, computed without the record.
#[derive(Debug)]
struct Expected {
    outage_ms: f64,
    /// The share of the requests that failed in it.
    failed: f64,
    availability: Option<f64>,
    takeover_ms: Option<f64>,
}

#[derive(Clone, Copy)]
struct Operation {
    asked: f64,
    answered: Option<f64>,
    is_write: bool,
}

fn export(desk: &Desk, line: &str, seed: u64, format: &str) -> Vec<Json> {
    let said = desk.says(&format!("trace {line} --seed {seed} --export {format}"), 0, "");
    said.out.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The steps that the oracles read. Most of a trace is messages and timers.
fn steps(desk: &Desk, line: &str, seed: u64) -> Vec<Json> {
    export(desk, &format!("{line} --kind fault --kind indicate --kind lose"), seed, "ndjson")
}

fn operations(history: &[Json]) -> Vec<Operation> {
    let (mut all, mut open) = (Vec::<Operation>::new(), BTreeMap::new());
    for event in history {
        let (at, process) =
            (event["time"].as_f64().unwrap() / 1e6, event["process"].as_u64().unwrap());
        if event["type"] == "invoke" {
            open.insert(process, all.len());
            all.push(Operation { asked: at, answered: None, is_write: event["f"] != "read" });
        } else if event["type"] != "info" {
            all[open[&process]].answered = Some(at);
        }
    }
    all
}

/// The times of the steps whose description has these words.
fn times(steps: &[Json], words: &str) -> Vec<f64> {
    let found =
        steps.iter().filter(|step| step["what"].as_str().is_some_and(|it| it.contains(words)));
    found.map(|step| step["at_ms"].as_f64().unwrap()).collect()
}

fn share(all: &[&Operation], is_it: impl Fn(&Operation) -> bool) -> f64 {
    all.iter().filter(|it| is_it(it)).count() as f64 / all.len() as f64
}

fn is_in_time(operation: &Operation) -> bool {
    operation.answered.is_some_and(|at| at - operation.asked <= DEADLINE_MS)
}

/// The requests for keys without a quorum fail, from the first of them until the nodes are back.
fn of_store(desk: &Desk, line: &str, seed: u64, until: f64) -> Expected {
    let all = operations(&export(desk, line, seed, "history"));
    let all: Vec<&Operation> = all.iter().filter(|it| it.asked < until).collect();
    let has_failed = |it: &Operation| it.answered.is_none_or(|at| at - it.asked > 1_400.0);
    let from = all.iter().find(|it| has_failed(it)).unwrap().asked;
    let to = times(&steps(desk, line, seed), "end of crash")[0];
    let during: Vec<&Operation> =
        all.iter().copied().filter(|it| (from..to - 1_400.0).contains(&it.asked)).collect();
    let availability = Some(share(&all, is_in_time));
    Expected {
        outage_ms: to - from,
        failed: share(&during, has_failed),
        availability,
        takeover_ms: None,
    }
}

/// No write counts from the first that is lost until one survives.
fn of_primary(desk: &Desk, line: &str, seed: u64, until: f64) -> Expected {
    let steps = steps(desk, line, seed);
    let loss = steps
        .iter()
        .find_map(|step| step["what"].as_str()?.strip_prefix("acknowledged writes are lost: "));
    let numbers: Vec<f64> = loss.unwrap().split(' ').filter_map(|word| word.parse().ok()).collect();
    let [lost, first, last] = [numbers[0], numbers[1] * 1e3, numbers[2] * 1e3];

    let all = operations(&export(desk, line, seed, "history"));
    let all: Vec<&Operation> = all.iter().filter(|it| it.asked < until).collect();
    let later = all
        .iter()
        .filter(|it| it.is_write)
        .filter_map(|it| it.answered)
        .filter(|at| *at > last + 20.0);
    let outage_ms = later.fold(f64::INFINITY, f64::min) - first;
    let availability = Some(share(&all, is_in_time) - lost / all.len() as f64);
    Expected { outage_ms, failed: 1.0, availability, takeover_ms: None }
}

/// The longest pause between the first acknowledgements of two commands.
fn of_log(desk: &Desk, line: &str, seed: u64, until: f64) -> Expected {
    let mut first = BTreeMap::new();
    for step in steps(desk, line, seed) {
        if let Some((op, _)) = step["what"].as_str().and_then(|it| it.split_once(" Acknowledged")) {
            first.entry(op.to_owned()).or_insert(step["at_ms"].as_f64().unwrap());
        }
    }
    let mut all: Vec<f64> = first.into_values().filter(|at| *at < until).collect();
    all.sort_by(f64::total_cmp);
    let outage_ms = all.windows(2).map(|pair| pair[1] - pair[0]).fold(0.0, f64::max);
    Expected { outage_ms, failed: 1.0, availability: None, takeover_ms: None }
}

/// The lock is away from the fault until its second grant.
fn of_lock(desk: &Desk, line: &str, seed: u64, _: f64) -> Expected {
    let steps = steps(desk, line, seed);
    let fault =
        steps.iter().find(|step| step["kind"] == "fault").unwrap()["at_ms"].as_f64().unwrap();
    let away = times(&steps, "Began(lock, 2)")[0] - fault;
    Expected { outage_ms: away, failed: 1.0, availability: None, takeover_ms: Some(away) }
}

/// The number and unit that follow some words of a screen, in milliseconds or per cent.
fn figure_after(screen: &str, words: &str) -> f64 {
    let screen = screen.split_whitespace().collect::<Vec<_>>().join(" ");
    let rest = screen.split_once(words).unwrap_or_else(|| panic!("no `{words}` in {screen}")).1;
    let mut words = rest.split(' ');
    let number: f64 = words.next().unwrap().parse().unwrap();
    if words.next().unwrap().starts_with('s') { number * 1e3 } else { number }
}

/// The longest span of the picture's lane of service in which not all is well: its milliseconds and its label.
fn pictured(desk: &Desk) -> (f64, String) {
    let table = desk.text("results/latest/figures/fig-run.csv");
    let rows = table.lines().map(|row| row.split(',').collect::<Vec<_>>());
    let rows = rows.filter(|row| ["answers", "writes", "held"].contains(&row[0]));
    let out = rows.filter(|row| row[3] == "none" || row[3].ends_with("% fail"));
    let spans = out.map(|row| {
        (1e3 * (row[2].parse::<f64>().unwrap() - row[1].parse::<f64>().unwrap()), row[3].to_owned())
    });
    spans
        .max_by(|one, other| one.0.total_cmp(&other.0))
        .unwrap_or_else(|| panic!("no outage in {table}"))
}

type Oracle = fn(&Desk, &str, u64, f64) -> Expected;

/// A command with a fault, its oracle, the words of its sentence, and by how many milliseconds sampling may differ.
fn draw(turn: u64) -> (String, Oracle, &'static str, f64) {
    let mut random = Streams::new(turn).chacha(Stream::Load, 0);
    let mut pick = |all: &[&'static str]| all[random.below(all.len() as u64) as usize];
    let load = "rate=50/s arrivals=even";
    match turn % 4 {
        0 => {
            let layout = pick(&[
                "nodes=4 R=2 W=2 crash=[n2,n3]",
                "nodes=3 copies=1 R=1 W=1 crash=n1",
                "nodes=6 R=2 W=2 crash=[n0,n1]",
            ]);
            let line = format!(
                "quorum-store fail_after=2s {layout} at=4s for={} keys=120 {load} until=30s",
                pick(&["12s", "17s", "21s"])
            );
            (line, of_store, "of the requests failed for ", 900.0)
        }
        1 => {
            let system = pick(&[
                "kafka acks=1",
                "patroni client=polling voters=apart",
                "sentinel down-after-milliseconds=5000 split_vote=false clients=1 reads=20%",
            ]);
            let line = format!(
                "{system} partition=leader at=25s for={} rate=20/s arrivals=even until=90s",
                pick(&["40s", "45s"])
            );
            (line, of_primary, "No writes for ", 300.0)
        }
        2 => {
            let protocol = pick(&["etcd", "multi-paxos", "viewstamped-replication", "consul"]);
            let line = format!(
                "{protocol} timeout=500ms {}=leader for=25s {load} until=30s",
                pick(&["crash", "pause", "partition"])
            );
            (line, of_log, "No answers for ", 60.0)
        }
        _ => {
            let system =
                pick(&["kubernetes", "lease lock=true lease=8s renew=2s give_up_after=6s"]);
            let line =
                format!("{system} {}=leader for=40s", pick(&["crash", "pause", "partition"]));
            (line, of_lock, "A takeover took ", 0.001)
        }
    }
}

fn check(turn: u64) {
    let (desk, (line, oracle, words, tolerance)) =
        (Desk::new(&format!("service-{turn}")).verbatim(), draw(turn));
    let until = if line.contains("until=30s") { 30_000.0 } else { 90_000.0 };
    let expected = oracle(&desk, &line, turn, until);
    let near = |what: &str, found: f64, wanted: f64, tolerance: f64| {
        assert!(
            (found - wanted).abs() <= tolerance,
            "{line}: {what} is {found}, expected {expected:?}"
        );
    };

    let accepted = ["", " rpo<1h", "", " two_holders<1h"][turn as usize % 4];
    let sweep = format!("{line}{accepted} seeds={turn}..{}", turn + 1);
    let screen = desk.says(&sweep, 0, "").out;
    let table = desk.text("results/latest/runs.csv");
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    let row: BTreeMap<String, String> = reader.deserialize().next().unwrap().unwrap();
    let metric = |name: &str| row[name].parse::<f64>().unwrap();
    let outage = metric("unavailable_ms");
    near("the outage", outage, expected.outage_ms, tolerance);
    if let Some(takeover) = expected.takeover_ms {
        near("the takeover", metric("takeover_ms"), takeover, tolerance);
    } else {
        near("the share", metric("outage_failed_ratio"), expected.failed, 0.03);
    }
    if let Some(availability) = expected.availability {
        near("the availability", metric("availability_ratio"), availability, 0.01);
    }

    // The sentence has three digits, and the picture 800 cells.
    near("the sentence", figure_after(&screen, words), outage, outage / 150.0);
    let (drawn, label) = pictured(&desk);
    near("the picture", drawn, outage, 20.0 + outage / 40.0);
    if expected.failed < 1.0 {
        let percent = (metric("outage_failed_ratio") * 100.0).round();
        assert_eq!(label, format!("{percent} % fail"), "{line}");
        desk.says(
            &format!("{sweep} --no-figures"),
            0,
            &format!("{percent} % of the requests failed"),
        );
    }

    let [below, above] =
        [-1.0, 1.0].map(|side| (expected.outage_ms + side * (tolerance + 2.0)).round());
    // A limit would also try clients on the other side of a cut, which the history above does not cover.
    let side = match turn % 4 {
        1 => " client_placement=both-sides",
        2 if line.contains("partition") => " client_placement=larger-side",
        _ => "",
    };
    let sweep = format!("{sweep}{side}");
    for limit in ["outage", "rto"] {
        desk.says(
            &format!("{sweep} {limit}<{below}ms --no-figures --no-extra-runs"),
            12,
            &format!("expected max {limit} <"),
        );

        // The model meets it. Only a known difference of the real system may leave it open.
        let line = format!("{sweep} {limit}<{above}ms --no-figures --no-extra-runs");
        let said = desk.synod(&Vec::from_iter(line.split_whitespace()));
        let text = Vec::from_iter(said.out.split_whitespace()).join(" ");
        let may_be_longer = text.contains("the real outage may be up to");
        assert!(may_be_longer || text.contains("Limit met"), "{text}");
        said.exits(if may_be_longer { 20 } else { 0 });
    }
}

#[test]
fn sentence_limit_and_picture_agree_with_the_history() {
    // The lock comes first, since it has no load to simulate.
    sample(1, [3, 0, 1, 2]).into_iter().for_each(check);
}

#[test]
#[ignore = "long: further draws of the same"]
fn many_draws_agree_with_their_histories() {
    (4..32).into_par_iter().for_each(check);
}

fn says(test: &str, cases: &[(&str, i32, &str)]) {
    let desk = Desk::new(test);
    for (line, code, part) in cases {
        desk.says(&format!("{line} seeds=0..3 --no-figures --no-extra-runs"), *code, part);
    }
}

fn says_sample(count: usize, test: &str, cases: &[(&str, i32, &str)]) {
    says(test, &sample(count, cases.iter().copied()));
}

#[test]
fn keys_without_a_quorum_are_an_outage_however_their_clients_wait() {
    let half = "nodes=4 R=2 W=2 crash=[n2,n3] for=10s keys=200 outage<2s";
    says_sample(
        2,
        "service-keys",
        &[
            (&format!("cassandra {half} rate=20/s"), 12, "% of the requests failed for"),
            (&format!("cassandra {half}"), 12, "% of the requests failed for"),
            (
                &format!("cassandra {half} rate=20/s timeout=30s"),
                12,
                "% of the requests failed for",
            ),
            (
                &format!("cassandra {half} rate=20/s fail_after=never"),
                12,
                "% of the requests failed for",
            ),
            (
                &format!("cassandra {half} rate=20/s retry=never"),
                12,
                "% of the requests failed for",
            ),
            (&format!("cassandra {half} fail_after=never"), 12, "it is 23"),
            (
                "cassandra crash=1 rate=50/s outage<3s availability>95% rpo<1h",
                0,
                "Limit met: max outage",
            ),
        ],
    );
}

#[test]
fn neither_few_keys_nor_a_thin_load_hide_a_range_without_a_quorum() {
    let ring = "nodes=12 copies=3 R=2 W=2 crash=[n8,n9] for=30s";
    says_sample(
        2,
        "service-ring",
        &[
            (&format!("cassandra {ring} rate=20/s outage<29s"), 12, "300 keys"),
            (&format!("quorum-store {ring} rate=20/s outage<25s"), 12, "% of the requests failed"),
            (
                &format!("cassandra {ring} rate=1/s keys=1000 rto<25s"),
                12,
                "of the requests failed for 30",
            ),
            (&format!("cassandra {ring} rate=1/s keys=1000 rto<40s rpo<1h"), 20, "up to 42.3 s"),
        ],
    );
}

#[test]
fn each_side_of_a_partition_has_its_own_outage() {
    let quorum = "cassandra R=2 W=2 peer_timeout=0s for=20s";
    let regions = format!("{quorum} nodes=6 regions=a,b,c round_trip=30ms partition=a");
    says_sample(
        1,
        "service-sides",
        &[
            (&format!("{quorum} nodes=6 partition=[n0,n3] outage<19s"), 12, "max outage"),
            // Each side has a quorum for some keys only.
            (&format!("{quorum} nodes=5 partition=[n0,n1] outage<19s"), 12, "max outage"),
            // Every key keeps two copies in the other regions.
            (&format!("{regions} rto<6s"), 0, "clients in a were not served for 20"),
        ],
    );
}

#[test]
fn clients_that_fail_count_in_full_although_they_ask_less_often() {
    // Half of the clients get nothing, except for the requests that are under way when the nodes return.
    let local = "cassandra nodes=6 copies=6 consistency=local_quorum regions=a,b round_trip=60ms";
    says(
        "service-share",
        &[(&format!("{local} crash=[n0,n2] for=20s rpo<1h"), 0, "50 % of the requests failed")],
    );
}

#[test]
fn a_limit_on_the_takeover_covers_each_of_a_run() {
    let twice = "kubernetes crash=leader at=20s crash=leader at=60s crash=n0 at=61s for=30s";
    says("service-twice", &[(&format!("{twice} takeover<35s"), 12, "A takeover took 48.6 s")]);
}

#[test]
fn late_answers_lower_only_the_availability() {
    says(
        "service-late",
        &[
            ("raft loss=5% outage<2s", 0, "Limit met"),
            ("raft loss=5% availability>99%", 12, "min availability > 99 %"),
        ],
    );
}

#[test]
fn a_compare_and_set_that_finds_another_value_is_served() {
    says(
        "service-cas",
        &[(
            "raft-kv keys=1 compare_and_sets=90% reads=0% crash=n4 for=1s first_leader=n0 availability>99% outage<500ms",
            0,
            "Limit met",
        )],
    );
}

#[test]
fn a_client_that_waits_cannot_improve_the_availability() {
    // Of the 4 s, 2 s have no quorum. By a count of requests, nearly all would be in time.
    let line = "raft think=10ms start=1s until=5s crash=majority at=2s for=2s";
    says(
        "service-closed",
        &[
            (&format!("{line} availability=max<50%"), 0, "Limit met"),
            (&format!("{line} availability>30%"), 0, "Limit met"),
        ],
    );
}

#[test]
fn rto_leaves_out_only_the_clients_that_are_cut_off() {
    let regions = "etcd regions=a,b,c round_trip=20ms rate=20/s partition=a for=20s";
    says_sample(
        2,
        "service-rto",
        &[
            (&format!("{regions} rto<6s"), 0, "clients in a were not served for"),
            (&format!("{regions} outage<5s"), 12, "max outage in a < 5 s"),
            (&format!("{regions} timeout=30s outage<5s"), 12, "max outage"),
            (&format!("{regions} client_placement=a rto<5s"), 12, "No answers for 20"),
            (
                "etcd nodes=4 regions=a,b round_trip=20ms rate=20/s partition=a for=20s rto<5s",
                12,
                "max rto < 5 s",
            ),
        ],
    );
}

#[test]
fn a_quorum_that_is_lost_for_good_misses_every_limit() {
    let sites = "etcd nodes=4 regions=a,b round_trip=20ms rate=10/s crash=a";
    says_sample(
        1,
        "service-never",
        &[
            (&format!("{sites} rto<1h"), 11, "never recovers: 2 of 4 voters remain"),
            (
                &format!("{sites} rto<60min"),
                11,
                "✗ max rto < 3600 s, but the service never recovers",
            ),
            (
                "cassandra nodes=3 copies=1 crash=n1 rate=20/s keys=90",
                11,
                "% of the requests: the one node that it depends on is lost",
            ),
            ("kubernetes crash=n0 outage<1h", 11, "the one node that it depends on is lost"),
        ],
    );
    let screen = Desk::new("service-length")
        .verbatim()
        .says(&format!("{sites} seeds=0..3 --no-figures"), 11, "never recovers")
        .out;
    assert!(!screen.contains("> "), "{screen}");
}

#[test]
fn placed_clients_go_down_with_their_site() {
    let desk = Desk::new("service-site");
    let requests = |words: &str| {
        let line = format!(
            "run raft nodes=3 regions=a,b,c round_trip=20ms rate=30/s arrivals=even start=1s until=21s at=6s for=10s {words} --format json"
        );
        let run: Json = serde_json::from_str(&desk.says(&line, 0, "").out).unwrap();
        run["metrics"]["ops_count"]["value"].as_f64().unwrap()
    };
    assert_eq!(requests("crash=c"), 600.0);
    assert_eq!(requests("crash=c client_placement=[a,b,c]"), 500.0);
    assert_eq!(
        requests("kill=c client_placement=[a,b,c]"),
        600.0,
        "only the servers' processes end"
    );
    assert_eq!(requests("crash=c client_placement=c"), 600.0, "somebody has to ask");
}

#[test]
fn a_lock_is_away_while_its_holder_is_paused() {
    let paused = "lease lock=true lease=30s pause=leader for=10s";
    says(
        "service-lock",
        &[
            (paused, 0, "The lock had no running holder for 10 s"),
            (&format!("{paused} availability>99%"), 12, "min availability"),
            ("kubernetes partition=leader for=60s takeover<5s", 12, "A takeover took 1"),
            ("kubernetes cut=leader:n0 for=60s takeover<5s", 12, "A takeover took 1"),
            ("kubernetes partition=leader for=3s outage<1s", 0, "Limit met"),
        ],
    );
}

#[test]
fn a_comparison_has_the_worst_run_and_what_the_retry_hides() {
    let desk = Desk::new("service-compare");
    let line = "compare raft viewstamped-replication crash=leader seeds=0..12 --no-figures";
    desk.says(line, 0, "with viewstamped-replication; a tie, within 5 %. → Failover: ");

    if !is_whole_range() {
        return;
    }
    desk.says(
        "compare abd raft-kv crash=1 seeds=0..12 --no-figures",
        0,
        "none with abd, none (worst 5",
    );
}

#[test]
fn pooled_runs_have_their_fault_at_one_time() {
    let desk = Desk::new("service-pooled");
    desk.says(
        "raft crash=majority at=4s..7s for=3s until=14s duration=30s seeds=0..12 --no-figures",
        0,
        "",
    );
    let table = desk.text("results/latest/service.csv");
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    for row in reader.deserialize::<BTreeMap<String, String>>().map(Result::unwrap) {
        let [from, length, due, ok] = ["t_ms", "bucket_ms", "due_count", "ok_count"]
            .map(|it| row[it].parse::<f64>().unwrap());
        assert!(ok == 0.0 || from + length <= 4_200.0 || from >= 6_400.0, "{table}");
        assert!(ok == due || from + length > 3_900.0 && from < 8_000.0, "{table}");
    }
}

#[test]
fn pooled_runs_show_the_clients_that_wait() {
    // One of three clients is cut off with its node, and has no quorum.
    let desk = Desk::new("service-withheld");
    desk.says(
        "cassandra driver=plain nodes=3 consistency=quorum partition=n0 at=3s for=20s seeds=0..3 --no-figures",
        0,
        "",
    );
    let table = desk.text("results/latest/service.csv");
    let mut sums = [0.0; 2];
    for row in csv::Reader::from_reader(table.as_bytes()).deserialize::<BTreeMap<String, String>>()
    {
        let row = row.unwrap();
        let [from, length, due, ok] = ["t_ms", "bucket_ms", "due_count", "ok_count"]
            .map(|it| row[it].parse::<f64>().unwrap());
        if from + length > 5_000.0 && from < 20_000.0 {
            sums = [sums[0] + ok, sums[1] + due];
        }
    }
    assert!((sums[0] / sums[1] - 2.0 / 3.0).abs() < 0.05, "{table}");
}

#[test]
fn nodes_that_are_apart_on_the_ring_share_keys_in_cassandra() {
    let ring = "cassandra nodes=6 think=200ms start_up=0s rpo<1h";
    says_sample(
        2,
        "service-tokens",
        &[
            (&format!("{ring} consistency=quorum pause=[n0,n3] for=8s outage<4s"), 12, "it is 8"),
            (
                &format!("{ring} consistency=quorum crash=[n0,n3] for=8s outage<4s keys=1"),
                20,
                "up to 8 s",
            ),
            (
                &format!("{ring} consistency=quorum crash=[n0,n3] outage<4s"),
                11,
                "never recovers for",
            ),
            (&format!("{ring} consistency=quorum kill=[n0,n3] for=8s outage<12s"), 0, "met"),
            (&format!("{ring} consistency=one kill=[n0,n3] for=8s outage<4s"), 0, "met"),
            (
                &format!(
                    "{ring} consistency=quorum kill=n0 at=1s for=5s kill=n3 at=9s for=5s outage<4s"
                ),
                0,
                "met",
            ),
        ],
    );
}

#[test]
fn a_limit_that_the_settings_miss_is_not_called_met_by_shrink() {
    let desk = Desk::new("service-shrink-rpo");
    desk.says(
        "shrink patroni think=1s crash=leader rpo=0 --seed 0",
        2,
        "replication lag can be lost",
    );
}

#[test]
fn a_met_limit_says_what_it_covers() {
    says(
        "service-covers",
        &[
            (
                "raft nodes=3 crash=n0 at=5s for=9s crash=n1 at=9s for=9s first_leader=n0 failover<2s",
                0,
                "max first failover",
            ),
            ("lease lock=true lease=8s crash=holder at=11s takeover<9s", 0, "of such failures"),
        ],
    );
}

#[test]
fn the_harm_of_a_store_is_named_and_drawn() {
    let desk = Desk::new("service-of-stores").verbatim();
    let store = "quorum-store nodes=3 crash=n2 for=10s rate=100/s";
    let riak = "riak nodes=5 partition=[n0,n1] for=35s clients=5 rate=30/s";
    for (line, code, part) in sample(
        2,
        [
            (
                format!("{store} read_quorum=1 write_quorum=3 reads=95%"),
                0,
                "98 % of the writes and 0 % of the reads failed",
            ),
            (
                format!("{store} read_quorum=3 write_quorum=1 reads=5%"),
                0,
                "0 % of the writes and 93 % of the reads failed",
            ),
            (
                "quorum-store coordinator=node R=1 W=1 fail_after=2500ms partition for=30s"
                    .to_owned(),
                0,
                "In the worst run, clients that were cut off",
            ),
            (riak.to_owned(), 0, "No answers for 2"),
            (format!("{riak} outage<5s"), 20, "may be up to 75 s"),
            (format!("{riak} availability>95%"), 20, "may be up to 75 s"),
            ("riak crash=1 outage<5s".to_owned(), 0, "Limit met"),
            (riak.to_owned(), 0, "stale reads ▃"),
        ],
    ) {
        desk.says(&format!("{line} seeds=3 --no-figures"), code, part);
    }
}

#[test]
fn a_count_after_a_region_is_not_blamed_on_the_fault() {
    let listed = "etcd network.regions.a=[n0,n1] network.regions.b=[n2] round_trip=9ms crash=b";
    says(
        "service-counted",
        &[("etcd regions=a:2,b:1 crash=a", 3, "a layout does"), (listed, 0, "3 nodes")],
    );
}
