//! With safe settings, a light load and derived timeouts, Synod raises no false alarm.

use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::StepKind;

use super::{check, load, value};

/// Protocols that change their leader on purpose, for each block or job. A timeout shows as a view change.
const ROTATING: [&str; 4] = ["hotstuff", "lease", "mysticeti", "tendermint"];

fn passes(outcome: &Outcome, text: &str) -> Result<(), String> {
    if outcome.verdict == Verdict::Pass {
        return Ok(());
    }
    Err(format!("{} ({}) at {:?}\n{text}", outcome.verdict, outcome.reason, outcome.ended))
}

#[test]
fn a_run_without_faults_passes_and_keeps_its_leader() {
    check(4, |case| {
        let text = case.text(&case.light_load());
        let simulation = load(&text).simulation;
        if !ROTATING.contains(&case.entry.name) {
            let outcome = simulation.run(case.seed);
            let leaders = value(outcome.metrics.leaders_count);
            if leaders > 1.0 {
                return Err(format!("{leaders} leaders\n{text}"));
            }
            return passes(&outcome, &text);
        }
        let (outcome, trace) = simulation.trace(case.seed);
        for step in &trace.steps {
            if step.kind == StepKind::Landmark && step.what.starts_with("ViewChanged") {
                return Err(format!("a view change at {:?}\n{text}", step.at));
            }
        }
        passes(&outcome, &text)
    });
}

/// The check above would pass in silence if traces named a view change otherwise.
#[test]
fn a_replaced_leader_shows_in_the_trace() {
    let text = "protocol = \"tendermint\"\nrate = \"5/s\"\nfault = [{ kind = \"crash\", target = \"n1\" }]";
    let (_, trace) = load(text).simulation.trace(0);
    let mut landmarks = trace.steps.iter().filter(|step| step.kind == StepKind::Landmark);
    assert!(landmarks.any(|step| step.what.starts_with("ViewChanged")));
}

#[test]
fn a_tolerated_crash_violates_nothing() {
    check(2, |case| {
        let crash = "fault = [{ kind = \"crash\", target = \"last\" }]";
        let text = case.text(&(case.light_load() + crash));
        let outcome = load(&text).simulation.run(case.seed);
        if outcome.assumptions_held { passes(&outcome, &text) } else { Ok(()) }
    });
}

#[test]
fn the_liveness_timeout_allows_for_every_round() {
    let swim = "protocol = \"swim\"\nnodes = 20\nregions = [\"us\", \"eu\", \"asia\"]\n\
                fault = [{ kind = \"crash\", target = 1 }]";
    let ring = "nodes = 300\nprotocol = { kind = \"gossip\", topology = \"ring\", degree = 2 }";
    for (text, seeds) in [(swim, 0..20), (ring, 0..1)] {
        let simulation = load(text).simulation;
        for seed in seeds {
            assert_eq!(passes(&simulation.run(seed), text), Ok(()), "seed {seed}");
        }
    }
}
