//! Whole runs against what the papers publish: message redundancy, delivery hops, and reliability after
//! mass failures.

use protocols::dissemination::plumtree::{Config, Plumtree, Push};
use sampling::size;
use sim_core::experiment::Experiment;
use sim_core::fault::{Fault, FaultSpec};
use sim_core::latency::Latency;
use sim_core::outcome::{Measure, Outcome, Verdict};
use sim_core::setup::{Limits, Setup};
use sim_core::simulation::Simulation as _;
use sim_core::target::Target;
use sim_core::time::Duration;
use sim_core::workload::{Arrivals, Rate, Retry};

/// Rumours of so many senders, ten a second, after the overlay had ten seconds to form.
fn rumours(nodes: u32, senders: u32, config: Config) -> Experiment<Plumtree> {
    let mut setup = Setup::new(nodes, Duration::from_secs(60));
    setup.network.latency = Latency::Constant(Duration::from_millis(1));
    setup.limits = Limits { events: u64::MAX, queue: u32::MAX, ..Limits::default() };
    let mut experiment = Experiment::new(config, setup);
    let workload = &mut experiment.workload;
    (workload.clients, workload.requests) = (senders, Some(60));
    (workload.rate, workload.arrivals) = (Some(Rate::per_second(10)), Arrivals::Even);
    workload.start = Duration::from_secs(10);
    experiment
}

#[track_caller]
fn measure(run: &Outcome, name: &str) -> f64 {
    assert_eq!(run.verdict, Verdict::Pass, "seed {}: {}", run.seed, run.reason);
    match run.measures().find(|(metric, _)| metric.name == name) {
        Some((_, Measure::Value(value))) => value,
        other => panic!("seed {}: {name} is {other:?}", run.seed),
    }
}

#[track_caller]
fn assert_within(what: &str, value: f64, range: std::ops::RangeInclusive<f64>) {
    println!("{what}: {value:.4}");
    assert!(range.contains(&value), "{what}: {value} is not in {range:?}");
}

/// Eager push over full views of five sends four copies for each node, of which three are redundant:
/// the fan-out less one. The tree needs none of them ("Epidemic Broadcast Trees").
#[test]
fn the_tree_saves_the_redundancy_of_eager_push() {
    for seed in 0..size(1, 3) {
        let eager = Config { push: Push::Eager, ..Config::default() };
        let eager = rumours(300, 1, eager).run(seed);
        assert_within("eager push", measure(&eager, "redundancy_ratio"), 2.8..=3.02);
        let tree = rumours(300, 1, Config::default()).run(seed);
        assert_within("one sender", measure(&tree, "redundancy_ratio"), 0.0..=0.0);
        let several = rumours(300, 10, Config::default()).run(seed);
        assert_within("ten senders", measure(&several, "redundancy_ratio"), 0.0..=0.01);
        // The tree was made by the first flood of its sender, and is as deep as that.
        let [flood, tree, several] =
            [&eager, &tree, &several].map(|run| measure(run, "last_delivery_hop_count"));
        assert_within("hops of one sender less those of eager push", tree - flood, -1.0..=1.0);
        assert!(several >= tree, "{several} hops of ten senders, {tree} of one");
    }
}

/// Four of five nodes crash at once, and rumours go on: all that are left learn all of them
/// (HyParView).
#[test]
fn all_that_survive_a_mass_failure_learn_all_rumours() {
    for seed in 0..3 {
        let mut experiment = rumours(300, 10, Config::default());
        let crash = FaultSpec::at(Duration::from_secs(10), Fault::crash(Target::Random(240)));
        experiment.setup.faults = vec![FaultSpec { permanent: true, ..crash }];
        experiment.workload.retry = Retry::Next;
        let run = experiment.run(seed);
        assert_within("reliability", measure(&run, "reliability_ratio"), 1.0..=1.0);
        println!("slowest: {}", measure(&run, "slowest_rumour_ms"));
    }
}
