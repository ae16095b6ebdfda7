//! With safe settings, a light load and derived timeouts, Synod raises no false alarm.

use sim_core::outcome::{Outcome, Verdict};
use sim_core::rng::Random as _;
use sim_core::trace::StepKind;

use super::{PERIODS, check, load, value};

/// Protocols that change their leader on purpose, for each block or job. A timeout shows as a view change.
const ROTATING: [&str; 7] =
    ["hotstuff", "jolteon", "lease", "minimmit", "mysticeti", "simplex", "tendermint"];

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
            if step.kind == StepKind::Landmark && step.text().starts_with("ViewChanged") {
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
    assert!(landmarks.any(|step| step.text().starts_with("ViewChanged")));
}

#[test]
fn a_tolerated_crash_violates_nothing() {
    check(2, |case| {
        let crash = "fault = [{ kind = \"crash\", target = \"last\" }]";
        let text = case.text(&(case.light_load() + crash));
        let outcome = load(&text).simulation.run(case.seed);
        if outcome.assumptions_held { passes(&outcome, &text) } else { case.skip() }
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

#[test]
fn deadline_allows_for_any_detector() {
    check(24, |case| {
        let settings = match case.entry.name {
            "heartbeat" => format!(
                "detector = 'accrual'\nphi_millis = {}\nmodel = '{}'\ndeviation = '{}ms'",
                4_000 + case.random.below(12_001),
                ["normal", "exponential"][case.random.below(2) as usize],
                case.time(100, 8_000),
            ),
            "swim" => format!("suspicion = {}", case.time(3, 60)),
            _ => return case.skip(),
        };
        case.delay = case.delay.min(50);
        let crash = "fault = [{ kind = 'crash', target = 'last' }]";
        let text = case.text(&(case.light_load() + crash)) + &settings;
        passes(&load(&text).simulation.run(case.seed), &text)
    });
}

/// Both nodes that are left have a longer timeout than the scenario's.
#[test]
fn deadline_allows_for_timeouts_of_single_nodes() {
    check(4, |case| {
        let keys = PERIODS.iter().find(|(name, ..)| *name == case.entry.name);
        let Some((name, _, Some(key))) = keys else { return case.skip() };
        let mut text = format!("protocol = '{name}'\nnodes = 3\nrate = '2/s'\n");
        for node in 1..3 {
            let (at, timeout) = (2 * node, case.time(15, 100));
            text += &format!(
                "[[fault]]\nkind = 'deploy'\ntarget = 'n{node}'\nat = '{at}s'\ndown = '1s'\n\
                 set.{key} = '{timeout}s'\n"
            );
        }
        text += "[[fault]]\nkind = 'crash'\ntarget = 'n0'\nat = '120s'";
        passes(&load(&text).simulation.run(case.seed), &text)
    });
}

#[test]
fn replicas_have_time_to_converge_without_a_guarantee() {
    let text =
        "nodes = 3\nprotocol = { kind = 'anti-entropy', collect = 'age', collect_after = '10s' }";
    let point = load(text);
    for seed in 0..20 {
        let convergence = point.simulation.run(seed).gauge(&point.entry.metrics[0]);
        assert!(value(convergence) >= 0.0, "seed {seed}: {convergence:?}");
    }
}

/// A crash at the start leaves exactly a quorum, and then one node less.
#[test]
fn stated_quorum_is_the_fewest_nodes_that_serve() {
    let mut checked = 0;
    for entry in scenarios::registry::entries().iter().filter(|entry| entry.about.is_service) {
        let text = format!(
            "protocol = '{}'\nnodes = 6\nrate = '5/s'\nduration = '8s'\nallow_unsafe = true\n",
            entry.name
        );
        let Some(quorum) = load(&text).simulation.facts().quorum_size else { continue };
        for left in [quorum, quorum - 1] {
            let down = Vec::from_iter((left..6).map(|node| format!("n{node}")));
            let text =
                format!("{text}fault = [{{ kind = 'crash', target = {down:?}, at = '0s' }}]");
            let answers = value(load(&text).simulation.run(0).metrics.ops_ok_count);
            assert_eq!(answers > 0.0, left == quorum, "{text}");
        }
        checked += 1;
    }
    assert!(checked >= 9, "{checked}");
}
