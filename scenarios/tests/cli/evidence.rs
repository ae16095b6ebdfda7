//! A limit is met only if the runs could have missed it, and a sample is not shown as an exact value.

use sampling::{is_whole_range, sample, size};
use serde_json::Value as Json;

use crate::driver::Desk;

fn json(desk: &Desk, line: &str) -> Json {
    let said = desk.says(&format!("{line} --format json"), 0, "schema");
    serde_json::from_str(&said.out).expect("JSON")
}

#[test]
fn a_load_that_cannot_notice_an_outage_leaves_its_limit_undecided() {
    let desk = Desk::new("evidence-seldom");
    let question = "raft crash=leader workload.until=100s rto<5s seeds=2";
    for (seldom, enough) in sample(1, [("think=60s", "think=100ms"), ("rate=0.05/s", "rate=10/s")])
    {
        desk.says(&format!("{question} {seldom}"), 20, &format!("{enough} would decide it"));
        desk.says(&format!("{question} {enough}"), 0, "Limit met");
    }

    if !is_whole_range() {
        return;
    }
    let review = "review patroni client=polling rto<5s rpo<1h layouts=east:3 failures=node seeds=2";
    desk.says(&format!("{review} think=60s"), 20, "think=100ms would decide it");
    desk.says(&format!("{review} think=100ms"), 12, "does not meet RTO < 5 s");
}

#[test]
fn a_fault_after_the_load_decides_no_limit() {
    let desk = Desk::new("evidence-late");
    for limit in ["rto<5s", "availability>99%", "latency_p99<1s"] {
        let line = format!("raft crash=leader at=20s workload.until=5s {limit} seeds=2");
        desk.says(&line, 20, "the load ends before the fault at 20 s");
    }
}

#[test]
fn a_load_that_covers_a_part_of_the_fault_decides_no_limit() {
    let desk = Desk::new("evidence-part");
    let cut = "sentinel partition=leader for=45s at=10s lag=1ms rpo<3s";
    let crash = "etcd election-timeout=4000 crash=leader at=59.9s availability>99% rate=20/s";
    let cases = [
        (
            "patroni ttl=70 client=polling crash=leader at=5s start=90s rto<25s rpo<1h".to_owned(),
            "begins after the fault at 5 s",
        ),
        (format!("{cut} workload.until=9s"), "ends before the fault at 10 s"),
        (format!("{cut} duration=20s"), "ends before the fault does, at 55 s"),
        (format!("{crash} duration=60s"), "ends during the outage"),
        (format!("{crash} workload.until=60s"), "ends during the outage"),
        (
            "review sentinel lag=1ms rpo<3s layouts=a:1,b:1,c:1 failures=cut requests=20"
                .to_owned(),
            "ends before the fault",
        ),
    ];
    for (line, reason) in sample(2, cases) {
        desk.says(&format!("{line} seeds=2"), 20, reason);
    }
}

#[test]
fn a_harmless_fault_does_not_stand_for_one_without_effect() {
    let line =
        "etcd election-timeout=4000 crash=n4 crash=leader at=0s first_leader=n0 rto<3s seeds=2";
    Desk::new("evidence-idle").says(line, 20, "fault 2 (crash leader) had no effect");
}

#[test]
fn a_crash_before_the_first_election_tests_no_failover() {
    let desk = Desk::new("evidence-start");
    let crash = "crash=n0 at=0s rto<3s seeds=2";
    desk.says(&format!("etcd election-timeout=4000 {crash}"), 20, "before the first election");
    desk.says(&format!("abd {crash}"), 0, "Limit met");
}

#[test]
fn a_gate_passes_only_if_its_clients_could_have_noticed_the_change() {
    let desk = Desk::new("evidence-gate");
    let gate = |line: &str, limit: &str, code: i32, reason: &str| {
        let words = Vec::from_iter(line.split(' ').chain(["--fail-on", limit]));
        let said = desk.synod(&words).exits(code).out;
        assert!(Vec::from_iter(said.split_whitespace()).join(" ").contains(reason), "{said}");
    };
    let sides = "compare etcd election-timeout=1000,3000 timeout=500ms crash=leader seeds=10";
    gate(&format!("{sides} think=30s"), "rto=p50 +10%", 20, "ask only every 30 s");
    let rate = size("5/s", "20/s");
    gate(&format!("{sides} rate={rate}"), "rto=p50 +10%", 12, "limit exceeded");

    if !is_whole_range() {
        return;
    }
    gate(&format!("{sides} at=20s requests=50"), "rto=p50 +10%", 20, "ends before the fault");

    // The load that Synod chooses grows with the timeout, and hides the longer outage.
    for (until, code, reason) in
        [("", 20, "set workload.until"), (" workload.until=30s", 12, "limit exceeded")]
    {
        for (folder, timeout) in [("before", 1000), ("after", 3000)] {
            let sweep = format!(
                "etcd election-timeout={timeout} timeout=500ms crash=leader rate=20/s seeds=10{until} -o {folder}"
            );
            desk.says(&sweep, 0, "PASS");
        }
        gate("compare before/latest after/latest", "availability=mean -2%", code, reason);
    }
    gate(
        "compare before/latest after/latest",
        "availability=mean 2%",
        20,
        "write -2% to limit a fall",
    );
}

#[test]
fn a_pass_says_what_it_does_not_cover() {
    let desk = Desk::new("evidence-covered");
    let faults = "stop=leader at=10s for=5s crash=leader at=30s";
    let line = format!("etcd nodes=3 election-timeout=4000 {faults} failover<3s rate=20/s seeds=2");
    desk.says(&line, 0, "for the first failover; a later one took");

    desk.put("limit.toml", "protocol = \"raft\"\nexpect.rto = \"max < 1ms\"\n");
    let line = "frontier limit.toml --over nodes=3 --over crashes=1 --seeds 0..1 -q";
    desk.says(line, 0, "own expectations were not checked");
}

#[test]
fn a_load_without_writes_decides_no_limit_on_lost_writes() {
    let desk = Desk::new("evidence-no-writes");
    let question =
        "patroni regions=a,b,c round_trip=20ms partition=a for=60s lag=10ms rpo<3s seeds=2";
    desk.says(&format!("{question} reads=100%"), 20, "nothing is written");

    if !is_whole_range() {
        return;
    }
    desk.says(&format!("{question} think=200s workload.until=400s"), 20, "only every 200 s");
    desk.says(question, 12, "FAIL");

    let rare = "patroni partition=leader for=60s lag=1ms rpo<5s reads=99% seeds=3";
    desk.says(rare, 20, "clients write only every 10 s");
}

#[test]
fn a_primary_that_is_replaced_during_a_pause_can_lose_its_lag() {
    let desk = Desk::new("evidence-pause");
    desk.says("patroni pause=leader for=60s rpo=0 seeds=2", 12, "lag");
    desk.says("patroni pause=leader for=60s rpo=0 synchronous_mode=on seeds=2", 0, "Limit met");
    desk.says("patroni pause=leader for=2s rpo=0 seeds=2", 0, "Limit met");
}

#[test]
fn no_limit_is_replaced_without_a_word() {
    let desk = Desk::new("evidence-replaced");
    let base = "protocol = \"raft\"\nseeds = \"0..2\"\nexpect.latency = \"p50 < 1ms\"\n";
    desk.put("base.toml", format!("{base}profile.lax.expect.latency = \"p99 < 1s\"\n"));
    desk.put("other.toml", "extends = \"base.toml\"\n[expect]\nlatency = \"p99 < 1s\"\n");
    desk.put("both.toml", "extends = \"base.toml\"\n[append.expect]\nlatency = \"p99 < 1s\"\n");

    desk.says("test other.toml", 0, "replaces the expectations of base.toml:3");
    desk.says("test base.toml --profile lax", 0, "replaces the expectations of base.toml:3");
    desk.says("test both.toml", 12, "FAIL");
}

#[test]
fn a_frontier_without_a_checked_cell_is_undecided() {
    let line = "frontier raft --over nodes=3,4 --over crashes=2,3 --seeds 0..2 duration=3s";
    Desk::new("evidence-blank").says(line, 20, "UNDECIDED");
}

#[test]
fn a_limit_on_runs_that_were_cut_short_names_that_cause() {
    let line = "raft crash=leader limits.events=3000 rto<5s seeds=2";
    Desk::new("evidence-cut").says(line, 20, "2 of 2 runs were cut short: raise limits.events");
}

/// A holder that crashes right after a renewal keeps the lock for a whole lease.
#[test]
fn a_fault_at_a_fixed_time_meets_a_lease_in_any_phase() {
    let question = "lease lock=true lease=60s renew=30s crash=leader at=120s seeds=20";
    let desk = Desk::new("evidence-lease");
    desk.says(&format!("{question} takeover<50s"), 12, "FAIL");
    desk.says(&format!("{question} takeover<62s"), 0, "Limit met");

    let question = "lease lock=true lease=60s renew=never crash=leader at=59s seeds=20";
    desk.says(question, 10, "two workers hold the lock at once");
    let question = format!("{question} two_holders<1h");
    desk.says(&format!("{question} takeover<20s"), 12, "FAIL");
    desk.says(&format!("{question} takeover<62s"), 0, "Limit met");
}

#[test]
fn an_availability_has_its_period() {
    let desk = Desk::new("evidence-period");
    let question = "raft crash=leader availability>50% seeds=2";
    desk.says(&format!("{question} workload.until=9s"), 0, "over 8 s of load");
    desk.says(&format!("{question} workload.until=31s"), 0, "over 30 s of load");
}

/// The upper end of the exact two-sided interval for none of n is 1 − 0.025^(1/n): 5.96 % for 60, and 16.8 % for 20.
#[test]
fn a_limit_that_is_met_states_the_bound_of_its_independent_runs() {
    let desk = Desk::new("evidence-bound");
    if is_whole_range() {
        desk.says(
            "raft crash=leader rto<5s seeds=60",
            0,
            "Exceeded in fewer than 6 % of such failures",
        );
    }

    // Three configurations with the same seeds are not three times as many trials.
    desk.says("raft crash=n1,n2,n3 rto<5s seeds=20", 0, "fewer than 17 %");
}

#[test]
fn a_review_gives_further_seeds_to_the_cells_that_have_not_failed() {
    let desk = Desk::new("evidence-further");
    let trials = |words: &str, code: i32| {
        let line =
            format!("review raft {words} layouts=east:3 failures=node --no-figures --format json");
        let said = desk.says(&line, code, "");
        serde_json::from_str::<serde_json::Value>(&said.out).unwrap()["layouts"][0]["failures"]["node"]["trials"].take()
    };

    assert_eq!(trials("rto<5s seeds=3", 0), 3);
    assert_eq!(trials("think=200ms", 0), 40);
    assert_eq!(trials("rto<5s", 0), 150);
    assert_eq!(trials("like=etcd rto<100ms", 12), 2);
}

#[test]
fn sampled_shares_show_their_uncertainty() {
    let desk = Desk::new("evidence-shares");
    desk.says("voting agents=5 competence=80% seeds=200", 0, "Shares are sampled: ±");

    if !is_whole_range() {
        return;
    }
    // With one of five agents gone, three of the other four are right in 81.92 % of all decisions.
    let team = "compare decision agents=5 competence=80%";
    let document = json(&desk, &format!("{team} seeds=200"));
    let is_it = |it: &&Json| it["coordinator"] == "vote" && it["condition"] == "crash";
    let cell = document["cells"].as_array().expect("cells").iter().find(is_it).expect("a cell");
    let [least, most] = [0, 1].map(|end| cell["correct_interval"][end].as_f64().expect("an end"));
    assert!(least < 0.8192 && 0.8192 < most, "{cell}");

    // After a crash, the 80 % of a substitute and those 81.92 % are too close for these runs.
    let advice = document["answer"].as_str().expect("sentences");
    assert!(!advice.to_lowercase().contains("vote is right more often"), "{advice}");
    let said = desk.says(&format!("{team} seeds=2"), 20, "Too few runs to rank");
    assert!(!said.out.contains("Cheapest"), "{}", said.out);
}

#[test]
fn a_long_gap_is_an_outage_also_if_it_begins_with_the_run() {
    let line = "jolteon nodes=10 latency=50ms batch=5000 view_change_timeout=1s crash=[n1,n4,n7] at=0s \
                rate=10/s workload.until=60s workload.timeout=60s seeds=1";
    Desk::new("evidence-gap").says(line, 0, "No answers for 21.9 s");
}

#[test]
fn only_a_backlog_that_grows_is_an_overload() {
    let desk = Desk::new("evidence-overload");
    let said = desk.says("pbft nodes=4 latency=50ms rate=200/s seeds=3", 0, "PASS");
    assert!(!said.out.to_lowercase().contains("overloaded"), "{}", said.out);
    desk.says("raft nodes=3 rate=100/s payload=1kB uplink=1Mbit seeds=3", 20, "Overloaded");
}

#[test]
fn a_limit_takes_the_heading_of_a_table() {
    let desk = Desk::new("evidence-headings");
    desk.says("raft latency_p99<1s messages/op<100 seeds=2", 0, "Limit met: p99 latency < 1 s");
    desk.says("raft latency_p99<1ms seeds=2", 12, "expected p99 latency < 1 ms");
    desk.says("review etcd rto<2min layouts=east:3 failures=node seeds=1", 0, "RTO < 120 s");
}

#[test]
fn the_defaults_of_a_review_overwrite_no_setting() {
    let desk = Desk::new("evidence-defaults");
    let review = "review etcd write<20ms layouts=east:3 failures=node seeds=1";
    desk.says(review, 0, "meets write < 20 ms");
    for setting in
        ["latency=40ms", "--set network.latency=40ms", "--set network={latency=\"40ms\"}"]
    {
        desk.says(&format!("{review} {setting}"), 12, "does not meet write < 20 ms");
    }
}

#[test]
fn a_dry_run_of_any_command_estimates_and_writes_nothing() {
    let desk = Desk::with_log("evidence-dry-run");
    let lines =
        ["test log.toml", "review etcd", "frontier raft", "compare decision", "compare raft pbft"];
    for line in sample(2, lines) {
        desk.says(&format!("{line} --dry-run"), 0, "runs · pilot");
    }
    assert_eq!(std::fs::read_dir(desk.path(".")).expect("the folder").count(), 1);
}

#[test]
#[ignore = "long: a ranking of 46 configurations needs many seeds"]
fn a_comparison_of_coordinators_can_be_saved_and_has_a_page() {
    let desk = Desk::new("evidence-job").verbatim();
    let line = "compare decision agents=5 competence=80% seeds=30 --save team.toml";
    let document = json(&desk, line);

    let page = desk.text(document["page"].as_str().expect("a page"));
    assert!(page.contains("Cheapest design") && page.contains("<svg"), "{page}");
    // Six designs under six conditions, and three cascades under four.
    assert_eq!(json(&desk, "sweep team.toml --no-figures")["runs"]["made"], (6 * 6 + 3 * 4) * 30);
}

#[test]
fn a_chart_draws_the_figure_of_a_limit_and_no_costs() {
    let desk = Desk::new("evidence-chart");
    let lines = [
        ("raft crash=leader rto<1s", 0, "RTO &lt; 1 s: met"),
        ("raft crash=leader election_timeout=200ms..400ms,2s..4s rto<1s", 12, "met with"),
        ("raft crash=leader nodes=3,5,7 rto<1s", 0, "met in every configuration"),
        ("compare raft etcd crash=leader rto<1s", 12, "met with raft"),
    ];
    for (line, code, title) in sample(1, lines) {
        desk.says(&format!("{line} seeds=3 --chart it.svg"), code, "it.svg");
        let svg = desk.text("it.svg");
        assert!(svg.contains(title) && svg.contains("limit 1 s"), "{line}: {svg}");
        assert!(!svg.to_lowercase().contains("messages"), "{line}: {svg}");
    }
}
