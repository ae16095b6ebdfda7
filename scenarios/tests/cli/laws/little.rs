//! Little's law for the means, in open and closed loops.
//!
//! Problems whose clients ask once have no steady state, and are left out.

use sim_core::outcome::Outcome;
use sim_core::rng::Random as _;

use super::{Case, check, load, rate, value};

/// Requests of a run: enough that its beginning and its end weigh little.
const REQUESTS: u64 = 200;

/// Runs a load from the beginning of a run. The last request may wait a period, and the mean needs its answer.
fn run(case: &Case, millis: u64, lines: &str) -> (Outcome, String) {
    let end = millis + 2 * case.period.unwrap_or(0);
    let text = case.text(&format!(
        "duration = \"{end}ms\"\nworkload.start = \"0s\"\nworkload.until = \"{millis}ms\"\n{lines}"
    ));
    (load(&text).simulation.run(case.seed), text)
}

fn is_near(measured: f64, expected: f64) -> bool {
    (measured - expected).abs() <= 0.15 * expected
}

/// Requests per millisecond that were answered, and their mean latency.
fn throughput_and_latency(outcome: &Outcome) -> (f64, f64) {
    (value(outcome.metrics.throughput_per_s) / 1_000.0, value(outcome.metrics.decide_mean_ms))
}

/// The metrics leave out refused requests, which `secure-messaging` has by design.
fn has_steady_means(case: &Case) -> bool {
    case.has_steady_load() && case.entry.name != "secure-messaging"
}

#[test]
fn open_requests_are_throughput_times_latency() {
    check(1, |case| {
        if !has_steady_means(case) {
            return case.skip();
        }
        let gap = case.gap();
        let (outcome, text) =
            run(case, REQUESTS * gap, &(rate(gap) + "workload.arrivals = \"even\""));
        let (throughput, latency) = throughput_and_latency(&outcome);
        let open = value(outcome.metrics.waiting_mean_count);
        if is_near(throughput, 1.0 / gap as f64) && is_near(open, throughput * latency) {
            return Ok(());
        }
        Err(format!("{open} open requests, {throughput} per ms, {latency} ms each\n{text}"))
    });
}

#[test]
fn think_without_a_rate_is_a_closed_loop() {
    check(1, |case| {
        if !has_steady_means(case) {
            return case.skip();
        }
        let clients = 1 + case.random.below(4);
        let think = case.gap() * (1 + case.random.below(4));
        let lines = format!("clients = {clients}\nworkload.think = \"{think}ms\"");
        let (outcome, text) = run(case, REQUESTS * think / clients, &lines);
        let (throughput, latency) = throughput_and_latency(&outcome);
        if is_near(throughput * (latency + think as f64), clients as f64) {
            return Ok(());
        }
        Err(format!("{throughput} requests per ms, {latency} ms each\n{text}"))
    });
}

#[test]
fn rate_none_is_a_closed_loop() {
    let text = "protocol = \"raft\"\nclients = 3\nrate = \"none\"\nduration = \"3s\"";
    let point = load(text);
    let outcome = point.simulation.run(0);
    let (throughput, latency) = throughput_and_latency(&outcome);
    assert!(is_near(throughput * latency, 3.0), "{throughput} per ms, {latency} ms each");
    // A stored run has no `rate`, and must not get the default back.
    let stored = load(&scenarios::scenario::written(&point.resolved()));
    assert_eq!(stored.simulation.run(0).fingerprint, outcome.fingerprint);
}

#[test]
fn a_written_rate_stays_an_open_loop() {
    let point = load("protocol = \"raft\"\nrate = \"5/s\"\nworkload.think = \"1s\"");
    assert_eq!(point.simulation.workload().rate, "5/s".parse().ok());
}
