//! Pipelines, and the calls that they share with all teams: tails, timeouts, limits on retries and on tokens.

use crate::designs::{means, within};
use crate::driver::Desk;

#[test]
fn a_timeout_cuts_off_the_tail_of_the_calls() {
    let desk = Desk::new("calls-tail");
    desk.put("times.csv", format!("seconds\n{}{}", "2\n".repeat(9), "50\n"));
    desk.put(
        "team.toml",
        "agent = [{ name = 'a', thinking = { file = 'times.csv', column = 'seconds' } }]",
    );

    // Each has one call in ten above the timeout.
    for team in
        ["agents=1 thinking={p50=8s,p90=20s}", "agents=1 thinking=2s..22s", "team=team.toml"]
    {
        let line = format!("{team} call_timeout=20s call_retries=0 seeds=400");
        let [open] = means(&desk, &format!("consensus-voting {line}"), ["undecided_ratio"]);
        within(open, 0.1, 0.05);
    }
    let line = "raft-manager agents=3 thinking=10s..20s call_timeout=5s";
    desk.says(line, 3, "cuts off every call");
    desk.says("consensus-voting agents=3 thinking={p50=8s,p99=2s}", 3, "must be at least p50");
}

#[test]
fn any_agent_can_give_up() {
    let desk = Desk::new("calls-retries");
    let line = "sequential-work agents=3 thinking=1s price=1 call_errors=50% call_retries=1 faults=none seeds=20";
    let [done, abandoned, failed, paid] = means(
        &desk,
        line,
        ["ops_ok_count", "abandoned_calls_count", "failed_calls_count", "price_units"],
    );
    within(done + abandoned, 20.0, 1e-9);
    within(abandoned, 5.0, 1.5);
    within(paid, done + failed, 1e-9);

    for case in
        ["gossip-coordinator agents=4", "negotiation agents=2", "crdt-synchronizer agents=3"]
    {
        let line = format!("{case} thinking=2s call_errors=50% call_retries=0 seeds=8 --no-fail");
        desk.says(&line, 0, "Work was left out because its calls failed");
    }
}

#[test]
fn waiting_for_a_rate_limit_is_no_stall_but_an_endless_outage_is() {
    let desk = Desk::new("calls-liveness");
    let line = "consensus-builder agents=6 competence=80% thinking=10s rate_limit=3/min";
    desk.says(&format!("{line} crash=n0 at=0s seeds=6"), 0, "PASS");

    // Agents that give up end without a decision. Those that are still retrying at the timeout are a stall.
    let down = format!("{line} faults=none competence=50% provider_down=all down_at=90s seeds=6");
    desk.says(&format!("{down} call_retries=9"), 0, "mean open");
    desk.says(&format!("{down} call_retries=1000 liveness_timeout=20m"), 11, "FAIL");
}

/// As in crewAI's issue 494, four calls of 9,000 tokens meet a limit of 10,000 a minute. As in TradingAgents' issue 1091,
/// the job aborts, since its retries end long before the limit admits the call.
#[test]
fn a_job_aborts_at_a_limit_unless_it_waits_as_told() {
    let desk = Desk::new("pipeline-tokens");
    let line = "pipeline agents=4 thinking=5s tokens=9000 token_limit=10000/min seeds=3";
    let deaf = format!("{line} obeys_retry_after=false");
    assert_eq!(means(&desk, &deaf, ["stage_2_failed_ratio", "tokens_count"]), [1.0, 9_000.0]);

    // The last call is admitted when the bucket has gained 26,000 tokens.
    let [failed, time, pauses] =
        means(&desk, line, ["jobs_failed_ratio", "job_ms", "stage_3_pauses_ms"]);
    assert_eq!(failed, 0.0);
    within(time, 156_000.0 + 5_000.0, 1_100.0);
    within(pauses, 49_000.0, 1_100.0);
    desk.says("pipeline agents=1 thinking=5s seeds=1", 0, "1 stage ·");
    desk.says("pipeline thinking=5s tokens=20000 token_limit=10000/min", 3, "never fits");
}

/// As in issue 3938 of Microsoft's agent framework.
#[test]
fn a_resumed_job_repeats_the_effects_since_its_checkpoint() {
    let desk = Desk::new("pipeline-effects");
    // A stage takes three calls. The crash comes in the second stage, after its first tool.
    let line = "pipeline agents=a,b thinking=10s price=1 tools=refund,mail crash=runner at=45s for=5s seeds=2";
    let columns = ["stage_1_repeats_count", "stage_2_repeats_count", "price_units", "job_ms"];
    for (checkpoint, exact) in [
        ("none", [2.0, 1.0, 11.0, 110e3]),
        ("stage", [0.0, 1.0, 8.0, 80e3]),
        ("call", [0.0, 0.0, 7.0, 70e3]),
    ] {
        let found = means(&desk, &format!("{line} checkpoint={checkpoint}"), columns);
        assert_eq!(found[..3], exact[..3], "{checkpoint}");
        within(found[3], exact[3], 1_100.0);
    }
    desk.says(line, 0, "1 (of refund, mail)");
    desk.says(&format!("{line} repeated_effects=max<1"), 12, "");
}

#[test]
fn a_slow_stage_leaves_the_last_one_no_time() {
    let desk = Desk::new("pipeline-budget");
    desk.put(
        "it.toml",
        "protocol = { kind = 'pipeline', deadline = '60s' }\nseeds = '0..2'\n[workload]\nthinking = ['10s', '100s', '20s']\n\
         stage = [{ agents = ['fast', 'slow'], needs = 1 }, { name = 'chairman' }]\n",
    );
    let columns = ["stage_1_ms", "stage_2_failed_ratio"];
    for (line, millis, failed) in [("it.toml", 60e3, 1.0), ("it.toml stage_budget=30s", 30e3, 0.0)]
    {
        let found = means(&desk, line, columns);
        within(found[0], millis, 10.0);
        assert_eq!(found[1], failed);
    }
    desk.says("it.toml members=fast,slow,chair", 3, "stage 2 has the agent `chairman`");
}

#[test]
fn a_stored_pipeline_runs_again() {
    let desk = Desk::new("pipeline-stored");
    let line = "pipeline agents=a,b thinking=5s provider=x,y provider_down=y tools=pay crash=runner for=1s seeds=5";
    let columns = ["stage_2_failed_ratio", "stage_1_ms"];
    let first = means(&desk, line, columns);
    desk.put("again.toml", desk.text("results/latest/scenario.resolved.toml"));
    assert_eq!((means(&desk, "again.toml", columns), first[0]), (first, 1.0));
}
