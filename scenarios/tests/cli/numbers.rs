//! Figures that people conclude from: by region, of few runs, of attacks, and of stored sweeps.

use std::collections::BTreeMap;

use sampling::is_whole_range;

use crate::driver::Desk;

type Row = BTreeMap<String, String>;

/// The runs of the latest sweep: the columns of each by name.
fn runs(desk: &Desk) -> Vec<Row> {
    let mut table = csv::Reader::from_path(desk.path("results/latest/runs.csv")).expect("a table");
    table.deserialize().collect::<Result<_, _>>().expect("rows")
}

fn number(run: &Row, column: &str) -> Option<f64> {
    run[column].parse().ok()
}

/// One server in each region. EPaxos agrees with the nearest other one, so each region has its own latency.
const REGIONS: &str = r#"
defaults = 7
horizon = "20s"
[[protocol]]
kind = "epaxos"
nodes = 3
[[protocol]]
kind = "raft-kv"
nodes = 3
election_timeout = "1s..2s"
[network]
latency = "100us"
regions = ["eu", "us", "asia"]
round_trip = [["eu", "us", "90ms"], ["eu", "asia", "160ms"], ["us", "asia", "140ms"]]
[workload]
rate = "20/s"
start = "5s"
until = "15s"
timeout = "2s"
keys = 16384
[sweep]
seeds = "0..6"
"#;

#[test]
fn the_clients_of_each_region_have_a_latency_of_their_own() {
    let desk = Desk::new("regions");
    desk.put("regions.toml", REGIONS);
    let said = desk.verbose(&["sweep", "regions.toml", "--no-figures"]).exits(0).out;
    for run in runs(&desk).iter().filter(|run| run["protocol"] == "epaxos") {
        for (region, nearest) in [("eu", 90.0), ("us", 90.0), ("asia", 140.0)] {
            let found = number(run, &format!("decide_p50_{region}_ms")).expect("a latency");
            assert!((nearest..nearest + 2.0).contains(&found), "{region}: {found}");
        }
        let rate = number(run, "throughput_per_s").expect("a load with a span");
        assert!((15.0..25.0).contains(&rate), "{rate}");
    }
    let table = "latency in asia";
    assert!(said.contains(table), "{said}");
    let row = said.lines().rfind(|line| line.starts_with("  epaxos ")).expect("a row");
    let cells: Vec<&str> = row.split("  ").map(str::trim).filter(|it| !it.is_empty()).collect();
    assert_eq!(
        cells[..5],
        ["epaxos", "✓", "140 ms (140 ms)", "90.2 ms (90.2 ms)", "90.2 ms (90.2 ms)"],
        "{said}"
    );
}

#[test]
fn a_fault_can_strike_the_region_of_the_leader() {
    let desk = Desk::new("region_of_leader");
    desk.synod(&["sweep", "raft/three-regions", "--seeds", "0..40", "--no-figures"]).exits(0);
    let lost = runs(&desk).iter().filter(|run| number(run, "failover_ms").is_some()).count();
    assert!(lost >= 38, "in {lost} of 40 runs the leader was cut off");
}

#[test]
fn a_later_success_of_an_attack_is_better() {
    let desk = Desk::new("later_success");
    let said = desk.synod(&[
        "compare",
        "security/undefended-agent",
        "--set",
        "protocol.attack=overreach",
        "--over",
        "network.latency=5ms,50ms",
        "--metric",
        "first_success_ms",
        "--seeds",
        "0..30",
    ]);
    let said = said.exits(0).out;
    let words = said.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains("latency=50ms is significantly better than latency=5ms"), "{said}");
}

/// Each run gives about as much, and the difference is certain.
#[test]
fn shares_that_hardly_vary_are_told_apart() {
    let desk = Desk::new("certain_difference");
    desk.put(
        "loss.toml",
        "horizon = \"8s\"\nprotocol = { kind = \"raft\", nodes = 5 }\nnetwork.latency = \"1ms..5ms\"\n\
         workload = { rate = \"50/s\", until = \"6s\", deadline = \"20ms\" }\nsweep.seeds = \"0..60\"\n",
    );
    let over = "network.loss=0.5%,3%";
    let said = desk.verbose(&["compare", "loss.toml", "--over", over, "--metric", "in_time_ratio"]);
    let said = said.exits(0).out;
    assert!(said.contains("✗"), "{said}");
}

#[test]
fn the_points_of_a_stored_sweep_are_compared_by_what_was_varied() {
    let desk = Desk::new("compare_by");
    desk.put(
        "both.toml",
        "horizon = \"4s\"\nnetwork.latency = \"1ms..5ms\"\nworkload = { rate = \"20/s\", until = \"2s\" }\n\
         sweep = { seeds = \"0..20\", over.\"network.loss\" = [\"0%\", \"10%\"] }\n\
         [[protocol]]\nkind = \"raft\"\nnodes = 3\n[[protocol]]\nkind = \"pbft\"\nnodes = 4\n",
    );
    desk.verbose(&["sweep", "both.toml", "--no-figures", "--no-fail"]).exits(0);
    let compare = |more: &[&str]| {
        let words = ["compare", "results/latest", "--metric", "decide_p50_ms:p50"];
        desk.verbose(&[&words[..], more].concat())
    };
    let said = compare(&[]).exits(0).out;
    let words: Vec<&str> = said.split_whitespace().collect();
    assert!(
        words.join(" ").contains("with pbft; raft is significantly better than pbft"),
        "{said}"
    );
    desk.verbose(&[
        "sweep",
        "both.toml",
        "--set",
        "protocol.kind=raft",
        "--no-figures",
        "--no-fail",
    ])
    .exits(0);
    let said = compare(&["--by", "network.loss"]).exits(0).out;
    let words: Vec<&str> = said.split_whitespace().collect();
    assert!(words.join(" ").contains("loss=0% is significantly better than loss=10%"), "{said}");
    let said = compare(&["--by", "network.delay"]).exits(2).err;
    assert!(said.contains("its axes are network_loss_pct"), "{said}");
}

#[test]
fn three_runs_are_told_as_what_they_are() {
    let desk = Desk::with_log("three_runs").verbatim();
    let words = ["sweep", "log.toml", "--seeds", "0..3", "--over", "network.loss=0%,5%"];
    let said = desk.verbose(&words).exits(0).out;
    assert!(
        said.contains("0 of 3 failed for each") && said.contains(" ms      too few      none  "),
        "{said}"
    );
    assert!(desk.path("results/latest/figures/fig-answer.svg").exists(), "{said}");
}

#[test]
fn a_stored_scenario_runs_with_what_it_extends() {
    let desk = Desk::with_log("stored_base");
    desk.put(
        "loss.toml",
        "extends = \"log.toml\"\nnetwork.loss = \"1%\"\nsweep.seeds = \"0..5\"\n",
    );
    desk.synod(&["sweep", "loss.toml", "--no-figures"]).exits(0);
    for name in ["log.toml", "loss.toml"] {
        std::fs::remove_file(desk.path(name)).expect("it was there");
    }
    desk.synod(&["sweep", "results/latest/scenario.toml", "-o", "again", "--no-figures"]).exits(0);
    let table = |folder: &str| desk.text(&format!("{folder}/latest/runs.csv"));
    let first = |text: String| text.lines().nth(1).map(|line| line.split(',').count());
    assert_eq!(first(table("results")), first(table("again")));
}

/// The beginning of one long run is enough for an estimate.
#[test]
#[ignore = "long: the pilot of a run of ten hours"]
fn an_estimate_of_a_long_sweep_makes_no_long_run() {
    let desk = Desk::with_log("dry_run");
    let long =
        ["--set", "horizon=10h", "--set", "workload.until=9h", "--set", "workload.rate=1000/s"];
    let said = desk
        .synod(&[&["sweep", "log.toml", "--dry-run", "--seeds", "0..1000"][..], &long].concat());
    let said = said.exits(0).out;
    assert!(said.contains("1000 runs · pilot ") && said.contains(" s on "), "{said}");
}

#[test]
fn an_error_at_each_point_makes_no_others() {
    let desk = Desk::new("one_error");
    desk.put(
        "keys.toml",
        "horizon = \"4s\"\nprotocol = { kind = \"raft-kv\", nodes = 3 }\n\
         workload = { rate = \"20/s\", keys = 100000 }\n\
         sweep.over.\"workload.rate\" = [\"10/s\", \"20/s\"]\n\
         [[chart]]\ny = \"decide_p50_ms\"\nx = \"workload.rate\"\n\
         [[expect]]\nverdict = \"pass\"\nwhere.\"workload.rate\" = \"10/s\"\n",
    );
    let said = desk.synod(&["sweep", "keys.toml"]).exits(3).err;
    assert_eq!(said.matches("error[").count(), 1, "{said}");
}

/// The leader takes 10 ms for each of two answers of its followers: fifty requests a second at most.
#[test]
fn the_highest_load_is_found_between_the_rates_that_were_tried() {
    let desk = Desk::new("capacity").verbatim();
    desk.put(
        "load.toml",
        r#"
defaults = 7
horizon = "10s"
protocol = { kind = "raft-kv", nodes = 3, heartbeat = "200ms", election_timeout = "500ms..1s" }
network = { latency = "1ms" }
cost = { receive = "10ms" }
workload = { start = "2s", until = "10s", timeout = "5s", rate = "10/s" }
[sweep]
seeds = "0..6"
over."workload.rate" = ["10/s", "20/s", "100/s"]
[[chart]]
x = "throughput_per_s"
y = "decide_p50_ms"
"#,
    );
    let said = desk.verbose(&["sweep", "load.toml"]).exits(0).out;
    let words: Vec<&str> = said.split_whitespace().collect();
    let words = words.join(" ");
    let found = words.split("Highest sustained load: raft-kv ").nth(1).expect(&words);
    let carried: f64 = found.split('/').next().expect("a rate").parse().expect("a number");
    assert!((40.0..=55.0).contains(&carried), "{found}");
    // Latencies beyond it only tell the length of the run.
    let row = said.lines().find(|line| line.starts_with("  rate=100/s ")).expect("a row");
    assert!(row.contains("overloaded"), "{said}");
    let chart = std::fs::read_to_string(desk.path("results/latest/figures/fig-chart.csv"));
    assert_eq!(chart.expect("data").lines().count(), 4, "{said}");
    if !is_whole_range() {
        return;
    }

    // What was found is kept: nothing is run again, and the same is said.
    let again = desk.verbose(&["sweep", "load.toml"]).exits(0).out;
    assert!(again.contains(&said[..said.find("load  3 points").expect("a title")]), "{again}");
    // What other seeds found says nothing of these.
    let found = || std::fs::read_to_string(desk.path("results/latest/capacity.csv")).expect("it");
    assert!(found().contains("0..5"), "{}", found());
    desk.verbose(&["sweep", "load.toml", "--seeds", "50..56", "--no-figures"]).exits(0);
    assert!(found().contains("50..55"), "{}", found());
}

#[test]
fn a_year_costs_what_each_fault_costs_times_how_often_it_happens() {
    let desk = Desk::new("year");
    let text = r#"
horizon = "40s"
protocol = { kind = "raft-kv", nodes = 3 }
workload = { rate = "20/s", start = "5s", until = "35s", timeout = "1s" }
per_year = { crash = 12, pause = 60 }
[sweep]
seeds = "0..6"
over.fault = [
  [{ at = "10s", kind = "crash", target = "all", restart_after = "10s" }],
  [{ at = "10s", for = "5s", kind = "pause", target = "all" }],
]
"#;
    desk.put("year.toml", text);
    let said = desk.synod(&["sweep", "year.toml", "--no-figures", "--no-fail"]).out;
    let row = said.lines().find(|line| line.starts_with("  raft-kv  ")).expect(&said);
    let cells = row.split("  ").map(str::trim).filter(|it| !it.is_empty()).skip(1);
    let minutes: Vec<f64> =
        cells.map(|it| it.split(' ').next().expect("a word").parse().expect("minutes")).collect();
    // Ten seconds twelve times, and five seconds sixty times; clients that wait a second more or less.
    assert!((1.6..2.4).contains(&minutes[0]) && (3.8..6.0).contains(&minutes[1]), "{said}");
    assert!((minutes[0] + minutes[1] - minutes[2]).abs() < 0.02, "{said}");
    assert!(said.contains("them by pause"), "{said}");
    // Two crashes that are alike cost as much as one of them.
    let crash =
        "  [{ at = \"10s\", kind = \"crash\", target = \"all\", restart_after = \"10s\" }],\n";
    desk.put("twice.toml", text.replace(crash, &crash.repeat(2)));
    let twice = desk.synod(&["sweep", "twice.toml", "--no-figures", "--no-fail"]).out;
    assert!(twice.contains(row), "{twice}");
    desk.put("loss.toml", text.replace("pause = 60", "loss = 60"));
    let said = desk.synod(&["sweep", "loss.toml"]).exits(3).err;
    assert!(said.contains("no point has only faults of the kind `loss`"), "{said}");
    desk.put("less.toml", text.replace("pause = 60", "pause = -1"));
    let said = desk.synod(&["sweep", "less.toml"]).exits(3).err;
    assert!(said.contains("`per_year.pause` is no number of faults"), "{said}");
}

#[test]
fn a_scenario_that_varies_something_is_compared_by_it() {
    let desk = Desk::new("by_axis");
    let said = desk.synod(&["compare", "questions/loss"]).exits(2).err;
    assert!(said.contains("synod compare questions/loss --by network.loss"), "{said}");
}

/// Of two followers that stay down, nobody is answered any more: that is longer than any time.
#[test]
fn a_run_without_an_end_is_longer_than_the_others() {
    let desk = Desk::new("endless");
    let text = "horizon = \"8s\"\ngst = \"never\"\nprotocol = { kind = \"raft\", nodes = 3 }\n\
                workload = { rate = \"10/s\", start = \"2s\", until = \"4s\", timeout = \"500ms\" }\n";
    desk.put("whole.toml", text);
    let down =
        "[[fault]]\nat = \"1500ms\"\nkind = \"crash\"\ntarget = \"2 random\"\npermanent = true\n";
    desk.put("down.toml", format!("{text}budget = 2\n{down}"));
    let metric = ["--metric", "decide_p50_ms:mean"];
    let said = desk
        .synod(&[&["compare", "whole.toml", "down.toml", "--seeds", "0..8"][..], &metric].concat());
    let words: Vec<&str> = said.out.split_whitespace().collect();
    let told = " ms with whole, no answer with down; whole is significantly better than down";
    assert!(words.join(" ").contains(told), "{}{}", said.out, said.err);
}
