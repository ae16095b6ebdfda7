//! The bounds of the Byzantine generals: at the bound no seed fails, one past it some do;
//! and what three generals can do depends on whether they sign.

use protocols::agreement::oral_messages::{Config as Oral, Form, OralMessages};
use protocols::agreement::signed_messages::{Config as Signed, SignedMessages};
use protocols::problem::decision::{Decision, Load};
use sim_core::adversary::Strategy;
use sim_core::experiment::Experiment;
use sim_core::fault::{Fault, FaultSpec, When};
use sim_core::id::NodeId;
use sim_core::latency::Latency;
use sim_core::outcome::{Measure, Verdict};
use sim_core::protocol::Protocol;
use sim_core::rng::Ratio;
use sim_core::setup::Setup;
use sim_core::simulation::Simulation as _;
use sim_core::target::{Target, Targets};
use sim_core::time::{Duration, DurationRange};

const STRATEGIES: [Strategy; 3] = [Strategy::Mute, Strategy::Equivocate, Strategy::Forge];

const ALWAYS: Ratio = Ratio::new(1, 1);
const HALF: Ratio = Ratio::new(1, 2);

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

fn load(options: &[&str], opinions: &[&str]) -> Load {
    let owned = |words: &[&str]| words.iter().map(ToString::to_string).collect();
    Load { options: owned(options), opinions: owned(opinions), ..Load::default() }
}

/// Generals among whom a message takes 1 to 9 ms, and a round 10; the order is to attack, and the
/// default to retreat.
fn generals<P: Protocol<Problem = Decision>>(nodes: u32, config: P::Config) -> Experiment<P> {
    let mut setup = Setup::new(nodes, Duration::from_secs(20));
    setup.network.latency = Latency::Uniform(DurationRange::from_millis(1, 9));
    setup.budget = Some(nodes);
    let mut experiment = Experiment::new(config, setup);
    experiment.load = load(&["attack", "retreat", "parley"], &["attack"]);
    experiment
}

fn oral(nodes: u32, m: u32) -> Experiment<OralMessages> {
    generals(nodes, Oral { m: Some(m), round: ms(10), ..Oral::default() })
}

fn signed(nodes: u32, m: u32) -> Experiment<SignedMessages> {
    generals(nodes, Signed { m: Some(m), round: ms(10), ..Signed::default() })
}

#[test]
fn m_traitors_are_survived_in_one_round_more() {
    for m in 0..3 {
        let rounds = Measure::Value(f64::from(m) + 1.0);
        assert_eq!(oral(3 * m + 1, m).run(0).metrics.rounds_count, rounds, "{m} of oral messages");
        assert_eq!(signed(m + 2, m).run(0).metrics.rounds_count, rounds, "{m} of signed ones");
    }
}

/// These are traitors from the beginning; each lie is told with this probability.
fn with_traitors<P: Protocol>(
    mut experiment: Experiment<P>,
    traitors: &[u32],
    strategy: Strategy,
    probability: Ratio,
) -> Experiment<P> {
    let corrupt = |node: &u32| {
        let target = Targets(vec![Target::Node(NodeId(*node))]);
        FaultSpec::at(Duration::ZERO, Fault::Corrupt { target, conduct: None })
    };
    experiment.setup.faults = traitors.iter().map(corrupt).collect();
    experiment.setup.adversary.strategy = strategy;
    experiment.setup.adversary.probability = probability;
    experiment
}

/// At the bound: not one seed breaks anything, and all assumptions held. Says in how many runs a
/// fault changed something.
fn holds<P: Protocol>(experiment: &Experiment<P>, seeds: u64) -> u64 {
    let counts = |seed| {
        let run = experiment.run(seed);
        let strikes: Vec<_> =
            run.strikes.iter().map(|strike| strike.injected.to_string()).collect();
        assert!(run.breaches.is_empty(), "seed {seed}: {:?} {strikes:?}", run.breaches);
        assert!(run.assumptions_held, "seed {seed}: {strikes:?}");
        let is_vacuous = (run.verdict, run.reason.as_str()) == (Verdict::Inconclusive, "vacuous");
        assert!(is_vacuous || run.verdict == Verdict::Pass, "seed {seed}: {run:?}");
        !is_vacuous
    };
    (0..seeds).map(|seed| u64::from(counts(seed))).sum()
}

/// One past it: some of so many seeds breaks this, and the assumptions were exceeded.
fn breaks<P: Protocol>(experiment: &Experiment<P>, seeds: u64, property: &str) {
    let found = (0..seeds).find_map(|seed| {
        let breaches = experiment.run(seed).breaches;
        breaches.into_iter().find(|breach| breach.property == property)
    });
    let breach = found.unwrap_or_else(|| panic!("{seeds} seeds do not break {property}"));
    assert!(!breach.assumptions_held, "{breach:?}");
}

/// The last so many are traitors, or the commander and the last ones.
fn places(nodes: u32, count: u32) -> [Vec<u32>; 2] {
    let lieutenants: Vec<u32> = (nodes - count..nodes).collect();
    let mut with_commander = lieutenants.clone();
    if let Some(first) = with_commander.first_mut() {
        *first = 0;
    }
    [lieutenants, with_commander]
}

/// Whatever so many traitors do, wherever they stand, always or now and then.
fn survives<P: Protocol>(experiment: impl Fn() -> Experiment<P>, count: u32, seeds: u64) {
    let (nodes, mut told) = (experiment().setup.nodes, 0);
    for traitors in places(nodes, count) {
        for strategy in STRATEGIES {
            for probability in [ALWAYS, HALF] {
                told +=
                    holds(&with_traitors(experiment(), &traitors, strategy, probability), seeds);
            }
        }
    }
    assert!(told > 6 * seeds, "the traitors lied in {told} of {} runs only", 12 * seeds);
}

#[test]
fn oral_messages_survive_m_traitors_among_3m_plus_1() {
    for (nodes, m) in [(4, 1), (7, 2), (10, 3)] {
        let survived = oral(nodes, m).contract().safety.byzantine;
        assert_eq!(survived, m);
        survives(|| oral(nodes, m), m, if nodes == 10 { 2 } else { 25 });
    }
}

#[test]
fn oral_messages_among_too_few_survive_as_many_as_their_contract_says() {
    for (nodes, m, expected) in [(6, 2, 1), (5, 2, 1), (5, 1, 1), (8, 3, 2)] {
        let survived = oral(nodes, m).contract().safety.byzantine;
        assert_eq!(survived, expected);
        survives(|| oral(nodes, m), survived, if nodes == 8 { 5 } else { 25 });
    }
}

#[test]
fn signed_messages_survive_m_traitors_among_any_number() {
    for (nodes, m) in [(3, 1), (4, 1), (4, 2), (5, 3), (7, 2), (7, 5)] {
        assert_eq!(signed(nodes, m).contract().safety.byzantine, m);
        survives(|| signed(nodes, m), m, 25);
    }
}

#[test]
fn three_generals_cope_with_a_traitor_only_if_they_sign() {
    let liar = with_traitors(oral(3, 1), &[2], Strategy::Forge, ALWAYS);
    breaks(&liar, 1, "commander_validity");
    let liar = with_traitors(signed(3, 1), &[2], Strategy::Forge, ALWAYS);
    assert_eq!(holds(&liar, 20), 20);
    let error = &oral(3, 1).config_errors()[0];
    assert!(error.runnable && error.path == "protocol.m", "{error:?}");
}

#[test]
fn oral_messages_break_among_3m_generals() {
    for (nodes, m) in [(3, 1), (6, 2), (9, 3)] {
        let [lieutenants, _] = places(nodes, m);
        for strategy in STRATEGIES {
            let treason = || with_traitors(oral(nodes, m), &lieutenants, strategy, HALF);
            // Lies drawn for each receiver apart cancel out in four rounds of majorities: 0 of 2,000
            // runs among nine break. The bound is about the worst liar, not about every one.
            if (nodes, strategy) != (9, Strategy::Equivocate) {
                breaks(&treason(), 50, "commander_validity");
            }
        }
    }
}

#[test]
fn signed_messages_for_m_traitors_break_with_one_more() {
    // It takes a traitor in command, and for each round one who keeps an order back.
    breaks(&with_traitors(signed(3, 0), &[0], Strategy::Equivocate, ALWAYS), 1, "agreement");
    breaks(&with_traitors(signed(4, 1), &[0, 3], Strategy::Equivocate, HALF), 50, "agreement");
    breaks(&with_traitors(signed(5, 2), &[0, 3, 4], Strategy::Mute, HALF), 1_000, "agreement");
}

#[test]
fn a_loyal_commander_that_signs_is_obeyed_among_any_number_of_traitors() {
    for strategy in STRATEGIES {
        let treason = with_traitors(signed(5, 1), &[2, 3, 4], strategy, HALF);
        for seed in 0..200 {
            let run = treason.run(seed);
            assert!(run.breaches.is_empty() && !run.assumptions_held, "seed {seed}: {run:?}");
        }
    }
}

#[test]
fn interactive_generals_settle_on_what_all_loyal_ones_want() {
    let interactive = |nodes| {
        let form = Form::Interactive;
        let mut treason =
            generals::<OralMessages>(nodes, Oral { form, round: ms(10), ..Oral::default() });
        treason.load = load(&["attack", "retreat"], &["retreat", "attack"]);
        treason
    };
    survives(|| interactive(4), 1, 25);
    survives(|| interactive(7), 2, 3);
    let unanimous = |nodes| {
        let mut treason = interactive(nodes);
        treason.load = load(&["attack", "retreat"], &["attack"]);
        treason
    };
    survives(|| unanimous(4), 1, 25);
}

/// So many generals go down at a drawn time, in the middle of the rounds or at their ends, and come
/// back after a moment.
fn stumbling<P: Protocol>(mut experiment: Experiment<P>, count: u32) -> Experiment<P> {
    let when = When::At(DurationRange::from_millis(0, 30));
    let crash = FaultSpec::when(when, Fault::crash(Target::Random(count)));
    experiment.setup.faults = vec![crash.lasting(ms(7))];
    experiment
}

#[test]
fn m_generals_that_go_down_for_a_moment_count_as_traitors_and_change_nothing() {
    assert_eq!(holds(&stumbling(oral(4, 1), 1), 200), 200);
    assert_eq!(holds(&stumbling(oral(7, 2), 2), 50), 50);
    assert_eq!(holds(&stumbling(signed(4, 2), 2), 200), 200);
    let one_more = stumbling(signed(4, 2), 3).run(0);
    assert!(!one_more.assumptions_held);
}

/// Breaks if a tenth of the messages is lost, and if half of them come after their round.
fn divides<P: Protocol>(generals: impl Fn() -> Experiment<P>) {
    let mut lossy = generals();
    lossy.setup.network.loss = Ratio::new(1, 10);
    let mut slow = generals();
    slow.setup.network.latency = Latency::Uniform(DurationRange::from_millis(2, 18));
    for experiment in [lossy, slow] {
        breaks(&experiment, 50, "agreement");
    }
}

#[test]
fn what_is_lost_or_late_divides_loyal_generals_and_is_more_than_they_assume() {
    divides(|| oral(4, 1));
    divides(|| signed(4, 1));
}

#[test]
fn clocks_may_drift_by_what_a_round_is_longer_than_a_delay() {
    // Three rounds of 10 ms at 1 % either way: 0.6 ms apart at most, and 1 ms is to spare.
    for seed in 0..100 {
        let mut drifting = with_traitors(oral(7, 2), &[0, 6], Strategy::Equivocate, HALF);
        drifting.setup.clock.drift_ppm = 10_000;
        assert!(drifting.run(seed).breaches.is_empty(), "seed {seed}");
        let mut drifting = with_traitors(signed(5, 2), &[0, 4], Strategy::Equivocate, HALF);
        drifting.setup.clock.drift_ppm = 10_000;
        assert!(drifting.run(seed).breaches.is_empty(), "seed {seed}");
    }
}
