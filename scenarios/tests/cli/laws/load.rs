//! The load lasts as long as the run needs it, and a fault at its default time and target meets work in progress.

use serde_json::Value as Json;
use sim_core::outcome::Outcome;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};
use sim_core::trace::StepKind;

use super::{Case, check, load, rate, value};
use crate::driver::Desk;

/// The faults whose default target is the leader, with one whose default is not. Disk faults are left out, since
/// several protocols write nothing.
const WORDS: [&str; 6] = ["delay=200ms", "crash", "pause", "one-way", "clog", "partition"];

/// The time of the last request that was answered.
fn last_request(outcome: &Outcome) -> Time {
    outcome.latencies.iter().map(|it| it.start).max().unwrap_or(Time::ZERO)
}

/// Whether answers show how long the load lasts. `secure-messaging` refuses what is older than its `status_age` of
/// 2 s, which is a security policy and does not follow the network.
fn answers_a_steady_load(case: &Case) -> bool {
    case.has_steady_load() && (case.entry.name != "secure-messaging" || case.delay < 2_000)
}

#[test]
fn the_load_follows_the_duration() {
    check(1, |case| {
        if !answers_a_steady_load(case) {
            return case.skip();
        }
        let gap = case.gap().max(300);
        // Replicas need a quiet time at the end to converge, so the load may end a little early.
        let (fault, end) = (80 * gap, 100 * gap);
        let text = case.text(&format!(
            "{}duration = \"{end}ms\"\nworkload.arrivals = \"even\"\n\
             fault = [{{ kind = \"pause\", target = \"last\", at = \"{fault}ms\", for = \"1ms\" }}]",
            rate(gap)
        ));
        let last = last_request(&load(&text).simulation.run(case.seed));
        if last > Time::ZERO + Duration::from_millis(fault) {
            return Ok(());
        }
        Err(format!("the last request is at {last:?}\n{text}"))
    });
}

#[test]
fn the_load_lasts_for_a_number_of_requests() {
    check(1, |case| {
        if !case.has_steady_load() {
            return case.skip();
        }
        let text = case.text(&format!("{}workload.requests = 30", rate(case.gap().max(500))));
        let made = value(load(&text).simulation.run(case.seed).metrics.ops_count);
        if made >= 30.0 { Ok(()) } else { Err(format!("{made} requests\n{text}")) }
    });
}

#[test]
fn a_default_time_meets_a_steady_load() {
    check(2, |case| {
        if !answers_a_steady_load(case) {
            return case.skip();
        }
        let limit = if case.seed % 2 == 0 {
            "workload = { requests = 12, arrivals = \"even\" }\n"
        } else {
            ""
        };
        let fault = "fault = [{ kind = \"pause\", target = \"last\", for = \"1ms\" }]";
        let text = case.text(&format!("{}{limit}{fault}", case.light_load()));
        let outcome = load(&text).simulation.run(case.seed);
        let (at, last) = (outcome.strikes[0].at, last_request(&outcome));
        if at < last {
            return Ok(());
        }
        Err(format!("a fault at {at:?}, the last request at {last:?}\n{text}"))
    });
}

/// Where clients ask once, the work lasts from the first request to the end of a run without faults.
#[test]
fn a_default_time_meets_a_single_request() {
    check(2, |case| {
        if case.has_steady_load() {
            return case.skip();
        }
        let has_rounds = case.usual.simulation.facts().premises.asked_within.is_some();
        let thinks = case.seed % 2 == 1 && !has_rounds;
        let ready = if thinks { "workload.ready_after = \"20s..20001ms\"\n" } else { "" };
        let (plain, trace) = load(&case.text(ready)).simulation.trace(case.seed);
        let first = trace.steps.iter().find(|step| step.kind == StepKind::Request);
        let first = first.expect("a request").at;
        let fault = "fault = [{ kind = \"pause\", target = \"last\", for = \"1ms\" }]";
        let text = case.text(&format!("{ready}{fault}"));
        let at = load(&text).simulation.run(case.seed).strikes[0].at;
        // A bargain may reach its deadline while the first messages are still on their way.
        let end = plain.ended.max(first + Duration::from_millis(case.delay + 1));
        if first <= at + Duration::from_millis(1) && at <= end {
            return Ok(());
        }
        Err(format!("a fault at {at:?}, work from {first:?} to {:?}\n{text}", plain.ended))
    });
}

/// Rounds by the clock begin at boot, so these protocols cannot wait for the churn.
#[test]
fn a_single_request_is_made_during_churn() {
    check(1, |case| {
        if case.has_steady_load() || case.usual.simulation.facts().premises.asked_within.is_some() {
            return case.skip();
        }
        let text = case.text(
            "fault = [{ kind = \"churn\", target = \"all\", up = \"2s..3s\", down = \"1s\", for = \"9s\" }]",
        );
        let (outcome, trace) = load(&text).simulation.trace(case.seed);
        let first = trace.steps.iter().find(|step| step.kind == StepKind::Request);
        let after = first.expect("a request").at.since(outcome.strikes[0].at);
        if (Duration::from_secs(2)..Duration::from_secs(9)).contains(&after) {
            return Ok(());
        }
        Err(format!("the request comes {after} after the churn begins\n{text}"))
    });
}

#[test]
fn a_default_target_exists() {
    let desk = Desk::new("default-targets");
    check(1, |case| {
        let name = format!("protocol:{}", case.entry.name);
        let first = case.random.below(WORDS.len() as u64) as usize;
        for word in sampling::sample(1, [WORDS[first.max(1)], WORDS[0]]) {
            // `server` and `pipeline` are one node, without links. A minority of two parties is nobody. `one-way` cuts links between
            // nodes, and those of `abd` talk only to clients.
            let nodes = case.usual.simulation.setup().nodes;
            if ["server", "pipeline"].contains(&case.entry.name)
                && !["crash", "pause"].contains(&word)
                || nodes < 3 && word == "partition"
                || case.entry.name == "abd" && word == "one-way"
            {
                continue;
            }
            let has_effect = |seed: &str| {
                let mut words = vec!["run", &name, word, "--seed", seed, "--format", "json"];
                words.extend(case.entry.about.is_service.then_some("rate=10/s"));
                let said = desk.synod(&words);
                let run: Json = serde_json::from_str(&said.out).expect(&said.err);
                run["faults"][0]["changed"].as_u64().expect("a count") > 0
            };
            // A random node may be idle in one run.
            if !["0", "1", "2", "3"].into_iter().any(has_effect) {
                return Err(format!("`{word}` has no effect"));
            }
        }
        Ok(())
    });
}

/// The lease has from 20 to 60 s left, each as likely.
#[test]
fn a_lock_holder_crashes_anywhere_between_renewals() {
    let text = "protocol = { kind = \"lease\", lock = true, lease = \"60s\", renew = \"40s\" }\n\
                fault = [{ kind = \"crash\", target = \"leader\" }]";
    let simulation = load(text).simulation;
    let mut quarters = [0; 4];
    for seed in 0..60 {
        let seconds = value(simulation.run(seed).metrics.failover_ms) / 1_000.0;
        assert!((19.9..60.1).contains(&seconds), "seed {seed}: {seconds} s");
        quarters[((seconds - 20.0) / 10.0).clamp(0.0, 3.0) as usize] += 1;
    }
    assert!(quarters.iter().all(|count| *count >= 7), "{quarters:?}");
}

/// Clients of a closed loop begin together, so a narrower range would meet them in the same phase in every run.
#[test]
fn a_default_time_spans_a_period() {
    for lines in [
        "protocol = \"abd\"\nworkload.think = \"10s\"",
        "protocol = { kind = \"swim\", period = \"10s\", in_step = true }",
        "protocol = { kind = \"tendermint\", commit_pause = \"10s\" }",
    ] {
        let point = load(&format!("{lines}\nfault = [{{ kind = \"crash\", target = \"n1\" }}]"));
        let at = point.resolved()["fault"][0]["at"].clone();
        let at: sim_core::time::DurationRange = serde_json::from_value(at).expect("a range");
        assert_eq!(at.max.saturating_sub(at.min), Duration::from_secs(10), "{lines}");
    }
}

/// Only the settings at boot decide how long a member refuses votes.
#[test]
fn every_deployed_node_boots_with_the_new_settings() {
    let failover = |top: &str, keys: &str| {
        let text = format!(
            "nodes = 3\nprotocol = {{ kind = \"raft\", like = \"etcd\" }}\nduration = \"200s\"\nrate = \"1/s\"\n{top}\n\
             fault = [{{ kind = \"deploy\", target = \"n2\", at = \"1s\", {keys}, \
             set = {{ election_timeout = \"50s..100s\" }} }},\
             {{ kind = \"crash\", target = \"n0\", at = \"10s\", permanent = true }}]"
        );
        value(load(&text).simulation.run(0).metrics.failover_ms)
    };
    for (top, keys) in [
        ("", "down = \"10ms\", pause = \"1ms\""),
        ("", "down = \"10ms\""),
        ("gst = \"2s\"", "down = \"5s\""),
    ] {
        let millis = failover(top, keys);
        assert!(millis > 40_000.0, "{top} {keys}: {millis} ms");
    }
}
