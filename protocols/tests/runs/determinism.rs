//! The same seed gives the same run, and one that never changes unawares: golden fingerprints.

use protocols::agreement::oral_messages::{Config as Oral, OralMessages};
use protocols::agreement::signed_messages::{Config as Signed, SignedMessages};
use protocols::agreement::voting::{Config as Ballots, Voting};
use protocols::replication::machine::Store;
use protocols::replication::pbft::Pbft;
use protocols::replication::raft::reads::Reads;
use protocols::replication::raft::{Config as Log, Raft};
use protocols::validation::server::Server;
use sim_core::experiment::Experiment;
use sim_core::fault::{Fault, FaultSpec};
use sim_core::id::NodeId;
use sim_core::latency::Latency;
use sim_core::rng::Ratio;
use sim_core::setup::Setup;
use sim_core::simulation::Simulation;
use sim_core::target::Target;
use sim_core::time::{Duration, DurationRange};
use sim_core::trace::StepKind;

fn stormy(nodes: u32) -> Setup {
    let ms = Duration::from_millis;
    let mut setup = Setup::new(nodes, Duration::from_secs(20));
    setup.network.latency = Latency::log_normal(ms(3), ms(30));
    setup.network.loss = Ratio::new(2, 100);
    setup.network.duplicate = Ratio::new(2, 100);
    setup.disk.sync = Latency::Uniform(DurationRange::from_millis(0, 4));
    setup.clock.drift_ppm = 1_000;
    let crash = Fault::crash(Target::Random(1));
    let part = Fault::apart(Target::Minority);
    setup.faults = vec![
        FaultSpec::at(ms(10), crash).lasting(ms(700)),
        FaultSpec::at(ms(2_500), part).lasting(ms(1_500)),
    ];
    setup
}

fn prints(experiment: &dyn Simulation) -> String {
    let print = |seed| {
        let run = experiment.run(seed);
        assert_eq!(run, experiment.run(seed), "seed {seed} gave two runs");
        format!("{:016x}", run.fingerprint)
    };
    (0..3).map(print).collect::<Vec<_>>().join(" ")
}

#[test]
fn one_node_more_leaves_the_draws_of_the_others_alone() {
    // Nobody hears anybody, so that every server draws its election timeouts for itself alone.
    let timeouts = |nodes: u32| {
        let mut setup = Setup::new(nodes, Duration::from_secs(3));
        setup.network.loss = Ratio::new(1, 1);
        let raft = Experiment::<Raft>::new(Default::default(), setup);
        let of_first_three = |node: Option<NodeId>| node.is_some_and(|node| node.0 < 3);
        let (_, trace) = raft.trace(5);
        let timers = trace.steps.into_iter().filter(|step| step.kind == StepKind::Timer);
        timers
            .filter(|step| of_first_three(step.node))
            .map(|step| (step.node, step.at))
            .collect::<Vec<_>>()
    };
    assert!(timeouts(3).len() > 20);
    assert_eq!(timeouts(4), timeouts(3));
    assert_eq!(timeouts(9), timeouts(3));
}

#[test]
fn the_fingerprint_of_raft_is_golden() {
    let raft = Experiment::<Raft>::new(Default::default(), stormy(5));
    expect_test::expect!["8ffba2724e7f1b55 87c2a8e64f544f3f 3d7589972a32b935"]
        .assert_eq(&prints(&raft));
}

#[test]
fn the_fingerprint_of_a_store_over_raft_is_golden() {
    let config = Log { pre_vote: true, reads: Reads::ReadIndex, ..Log::default() };
    let store = Experiment::<Raft<Store>>::new(config, stormy(5));
    expect_test::expect!["08acde13f7b50f51 f12986c1f43056ba edb2a9d3a6a292fb"]
        .assert_eq(&prints(&store));
}

#[test]
fn the_fingerprint_of_a_store_over_pbft_is_golden() {
    let store = Experiment::<Pbft<Store>>::new(Default::default(), stormy(4));
    expect_test::expect!["e2b80f3c0d02cd10 90a4f7f9ce2e2d7c d3c8c3b6b32a4046"]
        .assert_eq(&prints(&store));
}

#[test]
fn the_fingerprint_of_voting_is_golden() {
    let ballots = Ballots { resend: Some(Duration::from_millis(60)), ..Ballots::default() };
    let voting = Experiment::<Voting>::new(ballots, stormy(5));
    expect_test::expect!["27e9baed95c86ccf 96b3b0a3d520b1e7 69ddcce937356de2"]
        .assert_eq(&prints(&voting));
}

#[test]
fn the_fingerprint_of_the_server_is_golden() {
    let mut server = Experiment::<Server>::new(Default::default(), stormy(1));
    server.setup.faults.clear();
    server.workload.requests = Some(1_000);
    expect_test::expect!["5849cf0937d38076 c163597df766cbc9 6f9bdddfda0f32b7"]
        .assert_eq(&prints(&server));
}

#[test]
fn the_fingerprint_of_oral_messages_is_golden() {
    let config = Oral { m: Some(1), ..Oral::default() };
    let oral = Experiment::<OralMessages>::new(config, stormy(5));
    expect_test::expect!["76646d26dd976d2a 5023e55b5df312a3 d7e2f5e21d1c4f90"]
        .assert_eq(&prints(&oral));
}

#[test]
fn the_fingerprint_of_signed_messages_is_golden() {
    let config = Signed { m: Some(2), ..Signed::default() };
    let signed = Experiment::<SignedMessages>::new(config, stormy(5));
    expect_test::expect!["e2b97452c5f4cbbd 7367578f1030df64 775bd0255dbf92c7"]
        .assert_eq(&prints(&signed));
}

#[test]
fn sparing_the_judges_changes_nothing_but_what_they_say() {
    use sim_core::setup::Checkers;

    let run = |checkers: Checkers, seed: u64| {
        let mut setup = stormy(5);
        setup.judges = checkers;
        Experiment::<Raft>::new(Default::default(), setup).run(seed)
    };
    for seed in 0..sampling::size(5, 20) {
        let checked = run(Checkers::All, seed);
        assert_eq!(run(Checkers::Properties, seed), checked, "seed {seed}");
        assert_eq!(run(Checkers::None, seed).fingerprint, checked.fingerprint, "seed {seed}");
    }
}
