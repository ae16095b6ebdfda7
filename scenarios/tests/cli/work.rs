//! Leases on jobs and locks: closed forms, the first screen, and refused settings.

use scenarios::scenario::of_text;
use sim_core::outcome::{Measure, Outcome, Verdict};

use crate::driver::Desk;

/// Messages and writes take no time, as in the closed forms.
const IDEAL: &str = "defaults = 7\nnetwork.latency = \"0s\"\n";

fn runs(text: &str, seeds: u64) -> Vec<Outcome> {
    let scenario = of_text("work", text).unwrap_or_else(|errors| panic!("{errors:?}\n{text}"));
    (0..seeds).map(|seed| scenario.points[0].simulation.run(seed)).collect()
}

fn value(run: &Outcome, name: &str) -> f64 {
    match run.measures().find(|(metric, _)| metric.name == name) {
        Some((_, Measure::Value(value))) => value,
        other => panic!("seed {}: {name} is {other:?}", run.seed),
    }
}

/// The exact value lies in the 99.9 % interval of the mean over runs, which reaches at most 5 % to each side.
#[track_caller]
fn agrees(runs: &[Outcome], of_run: impl Fn(&Outcome) -> f64, exact: f64) {
    assert!(runs.iter().all(|run| run.verdict == Verdict::Pass));
    let (values, count): (Vec<f64>, _) = (runs.iter().map(of_run).collect(), runs.len() as f64);
    let mean = values.iter().sum::<f64>() / count;
    let squares: f64 = values.iter().map(|value| (value - mean) * (value - mean)).sum();
    let reach = 3.3 * (squares / (count - 1.0) / count).sqrt();
    println!("{mean} ± {reach}, exactly {exact}");
    assert!((mean - exact).abs() <= reach && reach <= 0.05 * exact, "{mean} ± {reach} for {exact}");
}

fn is_broken(run: &Outcome, property: &str) -> bool {
    run.breaches.iter().any(|breach| breach.property == property)
}

#[test]
fn unrenewed_job_runs_once_for_each_lease() {
    let executions = |takes: &str, nodes: u32, exact| {
        let text = format!(
            "{IDEAL}duration = \"10d\"\nworkload = {{ think = \"2h\", requests = 50 }}\n[protocol]\n\
             kind = \"lease\"\nnodes = {nodes}\nlike = \"sqs\"\nlease = \"180s\"\ntakes = {takes}\n"
        );
        agrees(&runs(&text, 100), |run| value(run, "executions_per_job_ratio"), exact);
    };
    executions("\"500s\"", 5, 3.0);
    executions("\"180s..600s\"", 5, 19.0 / 7.0);
    // 1 / (1 − e^(−V/m)) for V = m.
    let e = std::f64::consts::E;
    executions("{ dist = \"exponential\", mean = \"180s\" }", 16, e / (e - 1.0));
}

/// Three renewals fall into a lease, and it expires if all are lost: p^(⌈L/r⌉ − 1).
#[test]
fn lease_expires_when_all_its_renewals_are_lost() {
    let text = format!(
        "{IDEAL}duration = \"2h\"\nworkload.requests = 1\n\
         network.link = [{{ messages = [\"renew\"], loss = \"50%\" }}]\n[protocol]\nkind = \"lease\"\nnodes = 3\n\
         lock = true\nlease = \"10s\"\nrenew = \"3s\"\ngive_up_after = \"9.5s\"\n"
    );
    let share = |run: &Outcome| {
        let count =
            |name| run.marks.iter().find(|it| it.name == name).expect("a mark").count as f64;
        // Each expiry is followed by a grant, which starts a lease as a renewal does.
        count("lease_expired") / (count("lease_expired") + count("lease_renewed"))
    };
    agrees(&runs(&text, 50), share, 0.125);
}

/// (e^(λT) − 1)(1/λ + D) for λ = 0.1/s, T = 10 s and D = 5 s. The lease has expired when the worker is back.
#[test]
#[ignore = "long: a mean within 5 % takes thousands of runs"]
fn crashes_prolong_work_that_starts_anew() {
    let text = format!(
        "{IDEAL}duration = \"700s\"\nworkload.requests = 1\n\
         fault = [{{ kind = \"crash\", target = \"n1\", at = \"0s\", rate = \"0.1/s\", until = \"500s\", for = \"5s\" }}]\n\
         [protocol]\nkind = \"lease\"\nnodes = 2\ntakes = \"10s\"\nlease = \"4900ms\"\nretransmit = \"50ms\"\n"
    );
    let exact = (std::f64::consts::E - 1.0) * 15_000.0;
    // The first crash comes at once, so the time counts from the first execution.
    let time = |run: &Outcome| value(run, "job_time_ms") - value(run, "job_wait_ms");
    agrees(&runs(&text, 6_000), time, exact);
}

/// Erlang C for two workers at load 0.8: 32/45 of the jobs wait.
#[test]
fn two_workers_queue_as_erlang_says() {
    let text = format!(
        "{IDEAL}duration = \"2000s\"\nworkload = {{ rate = \"1.6/s\", until = \"1900s\" }}\n[protocol]\n\
         kind = \"lease\"\nnodes = 3\nlease = \"60s\"\ntakes = {{ dist = \"exponential\", mean = \"1s\" }}\n"
    );
    agrees(
        &runs(&text, sampling::size(20, 40)),
        |run| value(run, "queued_jobs_ratio"),
        32.0 / 45.0,
    );
}

#[test]
fn long_pause_gives_two_holders_if_a_worker_is_free() {
    for (nodes, pause, has_two) in [(3, "20s", true), (3, "9s", false), (2, "20s", false)] {
        let text = format!(
            "nodes = {nodes}\nprotocol = {{ kind = \"lease\", like = \"kubernetes\" }}\n\
             fault = [{{ kind = \"pause\", target = \"leader\", for = \"{pause}\" }}]\n"
        );
        for run in runs(&text, 10) {
            assert_eq!(is_broken(&run, "one_holder"), has_two, "{text}");
            assert_eq!(
                (value(&run, "two_holders_ms") > 0.0, run.verdict),
                (has_two, Verdict::Pass)
            );
        }
    }
}

#[test]
fn first_screen_has_the_executions_and_their_assumptions() {
    let desk = Desk::new("work_screen").verbatim();
    let line = "lease like=sqs takes=3m..10m lease=180s --no-figures";
    let words = |line: &str| {
        desk.says(line, 0, "PASS").out.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let screen = words(&format!("{line} tokens=1000"));
    for part in [
        "A job runs 2.7",
        "assumes no renewal and a free worker at each expiry",
        "100 %",
        "tokens/job",
    ] {
        assert!(screen.contains(part), "{part}: {screen}");
    }
    let renewed = words(&format!("{line} renew=60s seeds=0..5"));
    assert!(renewed.contains("sqs 1 0 ms") && !renewed.contains("no renewal"), "{renewed}");
    assert!(words(&format!("{line} agents=2 seeds=0..5")).contains("3 nodes"));
}

#[test]
fn measured_durations_come_from_a_table() {
    let desk = Desk::new("work_table");
    desk.put("calls.csv", "call_s\n40\n50\n");
    let takes = "takes = { file = \"calls.csv\", column = \"call_s\" }";
    desk.put("s.toml", format!("[protocol]\nkind = \"lease\"\nlike = \"sqs\"\n{takes}\n"));
    desk.says("s.toml seeds=0..3 --no-figures", 0, "A job runs 2 times");
}

#[test]
fn work_that_outlasts_every_lease_is_a_stall_with_that_cause() {
    let text =
        "protocol = { kind = \"lease\", takes = \"5m\", lease = \"180s\", renew = \"never\" }\n";
    for run in runs(text, 3) {
        assert_eq!((run.verdict, run.assumptions_held), (Verdict::Stalled, true));
        let witness = &run.first_violation().expect("a violation").witness;
        assert!(
            witness.contains("300 s of work outlast a lease of 180 s that is not renewed"),
            "{witness}"
        );
    }
}

#[test]
fn impossible_settings_are_refused_with_the_repair() {
    let desk = Desk::new("work_refused");
    for (words, repair) in [
        ("lease=8s renew=8s", "write \"2s\""),
        ("lease=8s give_up_after=9s", "write \"6s\""),
        ("lease=8s renew=5s give_up_after=4s", "write \"1s\""),
        ("like=kubernetes workers.n2.lease=10s", "for n2, give_up_after is 12s"),
        ("workers.n0.lease=10s", "from n1 to n4"),
        ("lock=true attempts=3", "remove attempts"),
        ("lock=true acknowledge=before", "\"after\""),
        ("renew=often", "never"),
        ("nodes=1", "at least 2"),
        ("nodes=5 tokens=1,2", "one for each"),
    ] {
        desk.says(&format!("run lease {words}"), 3, repair);
    }
}

#[test]
#[cfg(feature = "mutants")]
fn fuzz_finds_each_planted_bug() {
    let desk = Desk::new("work_fuzz");
    for (bug, broken) in sampling::sample(
        1,
        [
            ("LS3", "one_result"),
            ("LS1", "held_within_lease"),
            ("LS2", "held_within_lease"),
            ("LS4", "one_result"),
        ],
    ) {
        desk.says(&format!("fuzz lease mutant={bug} --events 2000000 -o {bug}"), 10, broken);
    }
}
