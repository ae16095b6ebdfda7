//! Clients on the network: what they wait for, and what a partition does to them.

use std::collections::BTreeMap;

use crate::driver::Desk;

/// The runs of a sweep: the columns of each by name.
fn runs(desk: &Desk, scenario: &str) -> Vec<BTreeMap<String, String>> {
    desk.put("clients.toml", scenario);
    desk.synod(&["sweep", "clients.toml", "--no-figures", "--no-fail", "-q"]).exits(0);
    let mut table = csv::Reader::from_path(desk.path("results/latest/runs.csv")).expect("a table");
    table.deserialize().collect::<Result<_, _>>().expect("rows")
}

/// The value of a column as a number.
fn number(run: &BTreeMap<String, String>, column: &str) -> f64 {
    run[column].parse().unwrap_or_else(|_| panic!("{column} is `{}`", run[column]))
}

/// With equal delays, no faults and no time for processing or disks, a latency is a number of hops.
#[test]
fn an_operation_takes_the_hops_that_its_protocol_needs() {
    let desk = Desk::new("hops");
    let hops = |protocols: &[(&str, u32, &str)]| {
        let tables = protocols.iter().map(|(kind, nodes, more)| {
            format!("[[protocol]]\nkind = \"{kind}\"\nnodes = {nodes}\n{more}\n")
        });
        let rest = "defaults = 7\nhorizon = \"10s\"\nnetwork.latency = \"3ms\"\nsweep.seeds = \"0..2\"\n\
                    workload = { rate = \"20/s\", start = \"1s\" }\n";
        let all = runs(&desk, &(rest.to_owned() + &tables.collect::<String>()));
        let of = |run: &BTreeMap<String, String>| {
            (run["protocol"].clone(), number(run, "decide_p50_ms") / 3.0)
        };
        all.iter().map(of).collect::<BTreeMap<_, _>>()
    };
    let found = hops(&[
        ("raft", 5, ""),
        ("raft-kv", 5, ""),
        ("abd", 5, ""),
        ("pbft", 7, ""),
        ("quorum-store", 5, ""),
    ]);
    let expected =
        [("abd", 4.0), ("pbft", 5.0), ("quorum-store", 2.0), ("raft", 4.0), ("raft-kv", 4.0)];
    assert_eq!(found, expected.map(|(protocol, hops)| (protocol.to_owned(), hops)).into());
    let coordinated = hops(&[("quorum-store", 5, "coordinator = \"node\"")]);
    assert_eq!(coordinated["quorum-store"], 4.0);
}

const REGIONS: &str = r#"
    horizon = "60s"
    [network]
    latency = "500us..1ms"
    regions = ["eu", "us", "asia"]
    round_trip = [["eu", "us", "90ms"], ["eu", "asia", "160ms"], ["us", "asia", "140ms"]]
    [protocol]
    kind = "raft-kv"
    nodes = 5
    election_timeout = "600ms..1200ms"
    heartbeat = "200ms"
    [[fault]]
    at = "10s"
    for = "30s"
    kind = "partition"
    groups = [["n0", "n3"]]
    [workload]
    rate = "20/s"
    timeout = "1s"
    [sweep]
    seeds = "0..3"
"#;

#[test]
fn a_region_that_is_cut_off_is_served_when_the_partition_ends() {
    let desk = Desk::new("region");
    for run in runs(&desk, REGIONS) {
        let (cut, others) = (number(&run, "outage_eu_ms"), number(&run, "outage_us_ms"));
        assert!((29_000.0..33_000.0).contains(&cut), "eu was without answers for {cut} ms");
        assert!(others < 5_000.0, "us was without answers for {others} ms");
        assert!(number(&run, "in_time_eu_ratio") < 0.6, "{run:?}");
        assert!(number(&run, "in_time_us_ratio") > 0.9, "{run:?}");
    }
}

#[test]
fn a_node_without_a_region_and_a_pair_without_a_round_trip_are_named() {
    let desk = Desk::new("gaps");
    for (from, to, says) in [
        (
            r#"["eu", "us", "asia"]"#,
            r#"{ eu = ["n0", "n1"], us = ["n2"], asia = ["n3"] }"#,
            "node n4 is in no region",
        ),
        (r#", ["us", "asia", "140ms"]"#, "", "no round trip between asia and us"),
    ] {
        assert!(REGIONS.contains(from), "{from} is not in the scenario");
        desk.put("clients.toml", REGIONS.replace(from, to));
        let said = desk.synod(&["run", "clients.toml"]).exits(3);
        assert!(said.err.contains(says), "{}", said.err);
    }
}
