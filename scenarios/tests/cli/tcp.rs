//! Links as TCP connections: against trials of Linux, against exact values, and under faults.

use std::collections::BTreeMap;
use std::path::Path;

use protocols::problem::log::{Command, Log};
use scenarios::point::settings;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use sim_core::checker::NoInvariants;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::latency::Latency;
use sim_core::message::Message;
use sim_core::problem::Promise;
use sim_core::protocol::{Assumptions, Context, Contract, Protocol, Stored};
use sim_core::rng::Ratio;
use sim_core::setup::Setup;
use sim_core::simulation::Entry;
use sim_core::time::Duration;
use sim_core::trace::StepKind;

use crate::benchmark::metrics;
use crate::driver::Desk;

/// n0 sends `before` bytes to n1. After their acknowledgement and a `pause`, it sends the `bytes` that are measured.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
struct Transfer {
    before: u32,
    pause: Duration,
    bytes: u32,
}

#[derive(Clone, Debug, Hash)]
enum Data {
    Before(u32),
    Acknowledgement,
    Measured(u32),
}

impl Message for Data {
    fn bytes(&self) -> u32 {
        match *self {
            Self::Before(bytes) | Self::Measured(bytes) => bytes,
            Self::Acknowledgement => 0,
        }
    }
}

impl Protocol for Transfer {
    const NAME: &'static str = "transfer";
    const SUMMARY: &'static str = "one message";
    type Problem = Log;
    type Config = Self;
    type Message = Data;
    type Timer = ();
    type Record = ();
    type Monitor = NoInvariants;

    fn contract(_: &Self, _: Cluster) -> Contract {
        Contract {
            promise: Promise(Vec::new()),
            safety: Assumptions::NONE,
            liveness: Assumptions::NONE,
        }
    }

    fn boot(_: &[Stored<()>], ctx: &mut Context<'_, Self>) -> Self {
        if ctx.me() == NodeId(0) {
            ctx.send(NodeId(1), Data::Before(ctx.config().before));
        }
        ctx.config().clone()
    }

    fn on_request(&mut self, _: OpId, _: Command, _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, from: NodeId, message: Data, ctx: &mut Context<'_, Self>) {
        match message {
            Data::Before(_) => ctx.send(from, Data::Acknowledgement),
            Data::Acknowledgement => ctx.set_timer((), self.pause),
            Data::Measured(_) => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        ctx.send(NodeId(1), Data::Measured(self.bytes));
    }

    fn monitor(_: &Self, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}

fn link(round_trip_ms: u64) -> Setup {
    let mut setup = Setup::new(2, Duration::from_secs(120));
    setup.network.latency = Latency::Constant(Duration::from_micros(500 * round_trip_ms));
    setup
}

/// The milliseconds that a message takes on a connection in one of the states of the trials.
fn time(state: &str, bytes: u64, mut setup: Setup, mut keys: Json, seed: u64) -> f64 {
    let (before, pause) = match state {
        "fresh" => (0, "0s"),
        "busy" => (30_000_000, "0s"),
        "idle" => (30_000_000, "5s"),
        _ => {
            setup.network.loss = Ratio::new(1, 100);
            (1_000_000, "0s")
        }
    };
    keys["tcp"] = json!(keys["tcp"] != false);
    // The run lasts until its only requests.
    (keys["start"], keys["until"]) = (json!("119s"), json!("119100ms"));

    let protocol = settings(&json!({ "before": before, "pause": pause, "bytes": bytes }));
    let simulation = (Entry::of::<Transfer>().build)(&protocol, &settings(&keys), setup).unwrap();
    let (outcome, trace) = simulation.trace(seed);
    let at = |kind| {
        trace
            .steps
            .iter()
            .find(|it| it.kind == kind && it.text().contains("Measured"))
            .expect(&outcome.reason)
            .at
    };
    at(StepKind::Deliver).since(at(StepKind::Send)).as_millis_f64()
}

fn median(mut times: Vec<f64>) -> f64 {
    times.sort_by(f64::total_cmp);
    times[times.len() / 2]
}

#[test]
fn transfers_agree_with_the_trials_of_linux() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../benches/clusters/tcp");
    let read = |name: &str, column: usize| {
        let mut times: BTreeMap<(String, u64, u64), Vec<f64>> = BTreeMap::new();
        for row in std::fs::read_to_string(folder.join(name)).unwrap().lines().skip(1) {
            let cells = Vec::from_iter(row.split(','));
            let case = (cells[0].to_owned(), cells[1].parse().unwrap(), cells[2].parse().unwrap());
            times.entry(case).or_default().push(cells[column].parse().unwrap());
        }
        times
    };

    let predictions = read("predictions.csv", 3);
    let mut table =
        "state,round_trip_ms,bytes,measured_ms,predicted_ms,today_ms,within_20_percent\n"
            .to_owned();
    for (case @ (state, round_trip, bytes), trials) in &read("trials.csv", 4) {
        // About what the relay of the trials carries.
        let mut setup = link(*round_trip);
        setup.cost.bytes_per_second = Some(125_000_000);

        let seeds = 0..if state == "lossy" { 101 } else { 1 };
        let today =
            median(seeds.map(|seed| time(state, *bytes, setup.clone(), json!({}), seed)).collect());
        let (measured, predicted) = (median(trials.clone()), predictions[case][0]);
        let agrees = (today / measured - 1.0).abs() <= 0.2;
        table += &format!(
            "{state},{round_trip},{bytes},{measured:.0},{predicted:.0},{today:.0},{agrees}\n"
        );
    }
    expect_test::expect_file![folder.join("comparison.csv")].assert_eq(&table);
}

#[test]
fn the_window_doubles_up_to_its_limit_and_restarts() {
    for (state, bytes, keys, round_trips) in [
        ("fresh", 14_480, json!({}), 0.5),
        ("fresh", 14_481, json!({}), 1.5),
        ("fresh", 7 * 14_480, json!({}), 2.5),
        ("busy", 3_000_000, json!({}), 0.5),
        ("busy", 2_900_000, json!({ "tcp_window": "1MB" }), 2.5),
        ("idle", 7 * 14_480, json!({}), 2.5),
        ("idle", 3_000_000, json!({ "tcp_slow_start_after_idle": false }), 0.5),
    ] {
        assert_eq!(time(state, bytes, link(100), keys, 0), round_trips * 100.0, "{state} {bytes}");
    }
}

fn with_fault(fault: Json) -> Setup {
    let mut setup = link(100);
    setup.faults = vec![settings(&fault).read().unwrap()];
    setup
}

/// The message is sent at 0.1 s, and again 0.3, 0.9 and 2.1 s later.
#[test]
fn a_message_outlives_a_cut_and_waits_for_the_next_retransmission() {
    for fault in [
        json!({ "kind": "partition", "target": "n0", "at": "60ms", "for": "1s" }),
        json!({ "kind": "loss", "probability": "100%", "at": "60ms", "for": "1s" }),
    ] {
        assert_eq!(time("fresh", 100, with_fault(fault), json!({}), 0), 2_150.0);
    }
}

/// At the rate of the fault, the message would take ten seconds.
#[test]
fn a_limit_on_the_bandwidth_ends_when_it_ends() {
    let fault = json!({ "kind": "bandwidth", "bytes_per_second": 1_000, "queue": 1_000_000, "at": "60ms", "for": "1040ms" });
    for tcp in [false, true] {
        let found = time("fresh", 10_000, with_fault(fault.clone()), json!({ "tcp": tcp }), 0);
        assert!((1_050.0..=1_060.0).contains(&found), "{tcp}: {found}");
    }

    // On FIFO links, the later messages go on too.
    let desk = Desk::new("bandwidth-ends");
    desk.put("narrow.toml", "protocol = 'kafka'\nnodes = 3\npayload = '100kB'\nworkload = { rate = '10/s', until = '20s' }\n\
        fault = [{ kind = 'bandwidth', bytes_per_second = 1000, queue = 1000000, at = '5s', for = '1s' }]");
    let [outage] = metrics(&desk, "narrow.toml", ["unavailable_ms"]);
    assert!((500.0..1_500.0).contains(&outage), "{outage}");
}

#[test]
fn connections_share_the_whole_uplink_and_hide_loss() {
    let desk = Desk::new("tcp-uplink");
    let line = "raft nodes=5 tcp=true payload=100kB uplink=400Mbit clients=20 think=0ms latency=1ms workload.until=9s";
    let [found] = metrics(&desk, line, ["steady_throughput_per_s"]);
    let bound = 50e6 / 4.0 / 100e3 * 1_448.0 / 1_514.0;
    assert!((0.98..1.01).contains(&(found / bound)), "{found} of {bound}");

    assert_eq!(metrics(&desk, "pbft tcp=true loss=2%", ["msgs_lost_count"]), [0.0]);
    desk.says("raft tcp=true tcp_window=1kB", 3, "from 4kB to 1GiB");
    desk.says("raft regions=london,tokyo payload=1kB seeds=0..1 --no-figures", 0, "no TCP windows");
}
