//! The protocol on trial: what a crate of one's own has in its tests.

use std::convert::Infallible;

use own_protocol::exclusion::{Acquire, Exclusion, MUTUAL_EXCLUSION, Notice};
use own_protocol::lease::{Config, CountFrom, LeaseLock};
use sim_core::experiment::Experiment;
use sim_core::fault::{Fault, FaultSpec, When};
use sim_core::id::{NodeId, OpId};
use sim_core::latency::Latency;
use sim_core::protocol::Context;
use sim_core::rng::Ratio;
use sim_core::setup::Setup;
use sim_core::simple::{NoSettings, Saved, SimpleProtocol};
use sim_core::simulation::Entry;
use sim_core::target::Target;
use sim_core::test_cluster::TestCluster;
use sim_core::time::{Duration, DurationRange};
use sim_core::trial::Trial;

/// Three nodes on a network whose delays differ by more than the lease leaves room for.
fn contention(config: Config) -> Experiment<LeaseLock> {
    let mut setup = Setup::new(3, Duration::from_secs(60));
    setup.network.latency = Latency::Uniform(DurationRange::from_millis(1, 80));
    Experiment::new(config, setup)
}

#[test]
fn one_node_at_a_time_holds_the_lock() {
    Trial::of(&contention(Config::default())).seeds(0..200).passes();
}

#[test]
fn crashes_and_lost_messages_give_the_lock_to_nobody_twice() {
    let mut experiment = contention(Config::default());
    experiment.setup.network.loss = Ratio::new(1, 20);
    experiment.setup.clock.drift_ppm = 20_000;
    // More than may stay away for good: those that crash come back.
    experiment.setup.budget = Some(1);
    let mut crash = FaultSpec::at(Duration::ZERO, Fault::crash(Target::Random(1)));
    crash.when = When::At(DurationRange::from_millis(500, 1_500));
    crash.every = Some(DurationRange::from_millis(500, 1_500));
    crash.until = Some(Duration::from_secs(10));
    experiment.setup.faults = vec![crash.lasting(Duration::from_millis(200))];
    Trial::of(&experiment).seeds(0..100).passes();
}

#[test]
fn to_count_from_the_grant_lets_two_nodes_hold_the_lock() {
    let naive = Config { count_from: CountFrom::Grant, ..Config::default() };
    Trial::of(&contention(naive)).seeds(0..200).breaks(MUTUAL_EXCLUSION);
}

/// Counts requests on its disk, and timers in memory.
#[derive(Clone, Debug, Default, Hash)]
struct Counter(u32);

impl SimpleProtocol for Counter {
    const NAME: &'static str = "counter";
    type Problem = Exclusion;
    type Message = Infallible;

    fn on_request(&mut self, op: OpId, _: Acquire, ctx: &mut Context<'_, Self>) {
        self.0 += 1;
        ctx.compact(Saved(self.clone()));
        ctx.set_timer("pause", Duration::from_millis(1));
        ctx.answer(op, Notice::Granted);
    }

    fn on_message(&mut self, _: NodeId, message: Infallible, _: &mut Context<'_, Self>) {
        match message {}
    }

    fn on_timer(&mut self, timer: &'static str, _: &mut Context<'_, Self>) {
        assert_eq!(timer, "pause");
        self.0 += 10;
    }
}

#[test]
fn a_simple_protocol_has_what_it_saved_after_a_crash() {
    let mut cluster = TestCluster::<Counter>::new(1, NoSettings {});
    cluster.request(0, OpId::default(), Acquire);
    cluster.fire(0, "pause");
    assert_eq!(cluster.state(0).0, 11);
    cluster.crash(0);
    cluster.restart(0);
    assert_eq!(cluster.state(0).0, 1);
}

/// A program that was written before Synod had a protocol `lease` and a problem `work`.
#[test]
fn own_names_replace_built_in_ones() {
    let own = Entry { name: "lease", problem: "work", ..Entry::of::<LeaseLock>() };
    scenarios::registry::install("mine", &[protocols::REGISTRY, &[own]]).expect("no clash");
    let text = "protocol = { kind = \"lease\", trust = \"400ms\" }";
    let scenario =
        scenarios::scenario::of_text("mine", text).expect("the keys of the own protocol");
    let run = scenario.points[0].simulation.run(0);
    assert!(run.properties.iter().any(|it| it.property == MUTUAL_EXCLUSION));
    let of_work = scenarios::registry::entries().iter().filter(|entry| entry.problem == "work");
    assert_eq!(of_work.count(), 1);
}
