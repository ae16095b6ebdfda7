//! Agents that share a provider share its rate limit and its outages.

use sampling::sample;

use crate::driver::Desk;
use crate::teams::sweep;

fn mean(desk: &Desk, line: &str, metric: &str) -> f64 {
    let (_, runs) = sweep(desk, line);
    runs.iter().map(|run| run.get(metric)).sum::<f64>() / runs.len() as f64
}

#[test]
fn agents_without_jitter_retry_together() {
    let desk = Desk::new("providers-jitter");
    let vote = "consensus-voting thinking=10s tokens=1 rate_limit=2/s call_retries=10 obeys_retry_after=false seeds=5";

    // Two calls get through after 0, 1, 3, 7, 15 and 31 s, and a majority must wait for its last one.
    for (agents, seconds) in sample(2, [(3, 10.0), (7, 11.0), (11, 13.0), (23, 41.0)]) {
        let line = format!("{vote} agents={agents} call_jitter=false");
        let millis = mean(&desk, &line, "decision_ms");
        assert!((millis - 1e3 * seconds).abs() < 50.0, "{agents}: {millis}");
    }
    assert!(mean(&desk, &format!("{vote} agents=23"), "decision_ms") < 20_000.0);

    // Five, three and one are refused, and nobody pays for that.
    let line = format!("{vote} agents=7 call_jitter=false");
    assert_eq!(["failed_calls_count", "tokens_count"].map(|it| mean(&desk, &line, it)), [9.0, 7.0]);
}

#[test]
fn an_outage_fails_all_agents_of_its_provider() {
    let desk = Desk::new("providers-outage");
    let vote = "consensus-voting agents=3 thinking=10s provider_down=a call_jitter=false seeds=2";
    for (words, undecided) in sample(
        2,
        [("a", 1.0), ("a,a,b", 1.0), ("a,b,b", 0.0), ("a down_at=9s", 1.0), ("a down_at=11s", 0.0)],
    ) {
        assert_eq!(
            mean(&desk, &format!("{vote} provider={words}"), "undecided_ratio"),
            undecided,
            "{words}"
        );
    }

    // The attempts at 0 s and 1 s fail, and that at 3 s succeeds.
    let millis = mean(&desk, &format!("{vote} provider=a down_for=2s"), "decision_ms");
    assert!((millis - 13_000.0).abs() < 50.0, "{millis}");
}

#[test]
fn a_rate_limit_caps_the_work_of_a_team() {
    let desk = Desk::new("providers-work");
    let team =
        "shared-state thinking=10s rate_limit=10/min workload.until=600s faults=none seeds=2";

    // A provider takes a burst of 10 calls, and 100 more in ten minutes.
    for (words, most) in
        sample(1, [("agents=4", 110.0), ("agents=8", 110.0), ("agents=8 provider=a,b", 220.0)])
    {
        let updates = mean(&desk, &format!("{team} {words}"), "agent_updates_count");
        assert!((0.9 * most..=most).contains(&updates), "{words}: {updates}");
    }
    desk.says(
        "sequential-work agents=3 thinking=2s rate_limit=6/min faults=none seeds=1",
        0,
        "20 of 20 steps",
    );
}

#[test]
fn an_outage_of_the_only_provider_misses_a_limit() {
    let desk = Desk::new("providers-limit");
    let team = "raft-manager agents=4 thinking=2s faults=none provider_down=a down_for=30s rto<20s seeds=2";
    desk.says(&format!("{team} provider=a"), 12, "FAIL");
    desk.says(&format!("{team} provider=a,b"), 0, "Limit met");
}

#[test]
fn a_later_round_waits_for_the_same_rate_limit() {
    let desk = Desk::new("providers-rounds");
    let team =
        "consensus-builder opinions=a,a,a,b,b thinking=5s faults=none call_retries=8 seeds=2";
    let free = mean(&desk, &format!("{team} rate_limit=100/min"), "decision_ms");
    // The first round empties the bucket, which takes a minute to give five more calls.
    let limited = mean(&desk, &format!("{team} rate_limit=5/min"), "decision_ms");
    assert!(free < 21_000.0 && limited > 65_000.0, "{free} and {limited}");
}

#[test]
fn settings_that_would_do_nothing_are_refused() {
    let desk = Desk::new("providers-refused");
    for (words, reason) in [
        ("thinking=1s provider=a,b provider_down=c", "the team's providers are a, b"),
        ("thinking=1s rate_limits.a=5/min", "name the provider of each agent"),
        ("thinking=1s rate_limit=5/min rate=1/s", "cannot delay calls"),
        ("thinking=1s rate_limit=5/min call_backoff=0s", "too short"),
        ("thinking=1s rate_limit=0/min", "not a rate limit"),
        ("rate_limit=5/min", "thinking=10s"),
    ] {
        desk.says(&format!("raft-manager agents=3 {words}"), 3, reason);
    }
}

#[test]
fn an_outage_without_a_time_begins_after_the_load() {
    let desk = Desk::new("providers-start");
    for words in ["", "workload.start=20s", "election_timeout=5s..10s"] {
        let line = format!("raft thinking=20ms provider_down=all seeds=2 {words}");
        assert!(mean(&desk, line.trim(), "failed_calls_count") > 0.0, "{words}");
    }
}

#[test]
fn a_limit_acts_under_earlier_defaults_too() {
    let desk = Desk::new("providers-rate");
    let file = "defaults = 1\nhorizon = '12s'\nprotocol = { kind = 'raft', nodes = 3 }\n\
                [workload]\nthinking = ['20ms']\nrate_limit = '1/s'\n";
    desk.put("open.toml", file);
    assert!(mean(&desk, "open.toml seeds=2", "failed_calls_count") > 0.0);
}

#[test]
fn retries_are_limited_in_later_rounds_too() {
    let desk = Desk::new("providers-later-rounds");
    let team = "consensus-builder opinions=a,a,a,b,b thinking=5s faults=none seeds=2";

    // The provider goes down for good in the second round. Each agent makes two attempts in each round that is left.
    let line = format!("{team} rounds=3 provider_down=all down_at=7s call_retries=1");
    assert_eq!(mean(&desk, &line, "failed_calls_count"), 5.0 * 2.0 * 2.0);
    assert_eq!(mean(&desk, &line, "undecided_ratio"), 1.0);
}

#[test]
fn the_outage_of_a_provider_is_no_ordinary_wait() {
    let desk = Desk::new("providers-stop");
    for faults in ["faults=none", "pause=n4 for=5s"] {
        let line = format!(
            "raft-manager thinking=2s provider_down=all down_for=100s {faults} seeds=2 --no-figures"
        );
        desk.says(&line, 0, "work stops for 1");
    }
}
