//! The ordering protocols: what they cost when nothing goes wrong, and their bound of liars.

use protocols::replication::chain::CERTIFICATE_UNIQUENESS;
use protocols::replication::hotstuff;
use protocols::replication::jolteon::Jolteon;
use protocols::replication::minimmit::Minimmit;
use protocols::replication::mysticeti::Mysticeti;
use protocols::replication::ordering::{self, Mempool, Ordered};
use protocols::replication::simplex::Simplex;
use protocols::replication::tendermint::Tendermint;
use sim_core::adversary::Strategy;
use sim_core::experiment::Experiment;
use sim_core::fault::{Fault, FaultSpec};
use sim_core::id::NodeId;
use sim_core::latency::Latency;
use sim_core::outcome::{Measure, Verdict};
use sim_core::protocol::Protocol;
use sim_core::section::Both;
use sim_core::setup::Setup;
use sim_core::simulation::Simulation as _;
use sim_core::target::{Target, Targets};
use sim_core::time::{Duration, DurationRange};
use sim_core::workload::{Arrivals, Rate};

use super::at_the_bound::{breaks, holds, value};

type HotStuff = Ordered<hotstuff::HotStuff>;

const REQUESTS: u32 = 50;

/// Requests so far apart that each has its own blocks, on links of 1 ms; the run ends with the last one, before
/// an idle replica asks what it missed.
fn quiet<P: Protocol>(nodes: u32, config: P::Config) -> Experiment<P> {
    let mut experiment = Experiment::new(config, Setup::new(nodes, Duration::from_millis(2_600)));
    experiment.workload.rate = Some(Rate::per_second(20));
    experiment.workload.arrivals = Arrivals::Even;
    experiment.workload.start = Duration::ZERO;
    experiment.workload.requests = Some(REQUESTS);
    experiment
}

/// Messages for each request, beside the n requests and the n replies.
fn messages<P: Protocol>(nodes: u32, config: P::Config) -> f64 {
    let run = quiet::<P>(nodes, config).run(1);
    assert_eq!(run.verdict, Verdict::Pass, "{}", run.reason);
    value(run.metrics.msgs_count) / f64::from(REQUESTS) - f64::from(2 * nodes)
}

/// Per height: n−1 proposals and two votes of each for all others, (n−1)(2n+1).
#[test]
fn a_height_of_tendermint_costs_as_many_messages_as_published() {
    for n in [4, 7, 10] {
        assert_eq!(messages::<Tendermint>(n, Default::default()), f64::from((n - 1) * (2 * n + 1)));
    }
}

/// Per view: n−1 proposals and n−1 votes. A request takes four views: three certificates in a row, and
/// a proposal that carries the last.
#[test]
fn a_view_of_hotstuff_costs_as_many_messages_as_published() {
    for n in [4, 7, 10] {
        let mut config = <HotStuff as Protocol>::Config::default();
        config.leader_views.replace(1);
        assert_eq!(messages::<HotStuff>(n, config), f64::from(4 * 2 * (n - 1)));
    }
}

/// Per round: a block of each replica for all others, n(n−1). A request takes three rounds: proposal,
/// votes and certificates.
#[test]
fn a_round_of_mysticeti_costs_as_many_messages_as_published() {
    for n in [4, 7, 10] {
        assert_eq!(messages::<Mysticeti>(n, Default::default()), f64::from(3 * n * (n - 1)));
    }
}

/// One delay for the request, and one for the reply; between them 3 delays for Tendermint and Mysticeti,
/// and 7 for the three certificates of HotStuff.
#[test]
fn delays_until_the_commit_are_as_published() {
    let run = quiet::<Tendermint>(4, Default::default()).run(1);
    assert_eq!(run.metrics.decide_max_ms, Measure::Value(5.0));
    let run = quiet::<Mysticeti>(4, Default::default()).run(1);
    assert_eq!(run.metrics.decide_max_ms, Measure::Value(5.0));
    let run = quiet::<HotStuff>(4, Default::default()).run(1);
    assert_eq!(run.metrics.decide_max_ms, Measure::Value(9.0));
}

fn with_liars<P: Protocol>(nodes: u32, liars: &[u32], strategy: Strategy) -> Experiment<P> {
    let mut setup = Setup::new(nodes, Duration::from_secs(40));
    setup.network.latency = Latency::Uniform(DurationRange::from_millis(1, 9));
    setup.budget = Some(nodes);
    let target = Targets(liars.iter().map(|liar| Target::Node(NodeId(*liar))).collect());
    setup.faults.push(FaultSpec::at(Duration::ZERO, Fault::Corrupt { target, conduct: None }));
    setup.adversary.strategy = strategy;
    let mut experiment = Experiment::new(P::Config::default(), setup);
    experiment.workload.rate = Some(Rate::per_second(60));
    experiment.workload.start = Duration::from_millis(100);
    experiment.workload.until = Some(Duration::from_secs(2));
    experiment
}

fn survives_liars<P: Protocol>() {
    for (nodes, liars) in [(4, vec![0]), (4, vec![2]), (7, vec![0, 1]), (7, vec![1, 4])] {
        for strategy in [Strategy::Mute, Strategy::Equivocate, Strategy::Forge] {
            holds(&with_liars::<P>(nodes, &liars, strategy), 4);
        }
    }
}

#[test]
fn hotstuff_survives_as_many_liars_as_it_promises() {
    survives_liars::<HotStuff>();
}

#[test]
fn tendermint_survives_as_many_liars_as_it_promises() {
    survives_liars::<Tendermint>();
}

#[test]
fn mysticeti_survives_as_many_liars_as_it_promises() {
    survives_liars::<Mysticeti>();
}

/// One past it: a seed of these ends unsafe under liars who equivocate, and stalls under mute ones.
fn fails_with_one_more<P: Protocol>() {
    let ends = |strategy, verdict| {
        let experiment = with_liars::<P>(4, &[0, 1], strategy);
        let runs = (0..20).map(|seed| experiment.run(seed));
        let found = runs.filter(|run| run.verdict == verdict && !run.assumptions_held).count();
        assert!(found > 0, "{}: no run is {verdict:?}", P::NAME);
    };
    ends(Strategy::Equivocate, Verdict::Unsafe);
    ends(Strategy::Mute, Verdict::Stalled);
}

#[test]
fn one_liar_more_divides_tendermint_or_stops_it() {
    fails_with_one_more::<Tendermint>();
}

#[test]
fn one_liar_more_divides_hotstuff_or_stops_it() {
    fails_with_one_more::<HotStuff>();
}

/// A block votes once, however liars forge it. But liars who run as two replicas each have two blocks of
/// one leader certified.
#[test]
fn one_liar_more_divides_mysticeti_or_stops_it() {
    fails_with_one_more::<Mysticeti>();
    let twins = with_liars::<Mysticeti>(4, &[0, 1], Strategy::Twins);
    for seed in [3, 14] {
        breaks(&twins, seed, CERTIFICATE_UNIQUENESS);
    }
}

fn shared_mempool() -> Both<ordering::Config, ()> {
    let mut config = ordering::Config::default();
    (config.mempool, config.batch_delay) = (Mempool::Shared, Duration::ZERO);
    Both { common: config, own: () }
}

/// Two certificates and the proposal that carries the second take 5 delays, where HotStuff takes 7. A shared mempool
/// adds one each for the batch, its acknowledgements and its certificate.
#[test]
fn jolteon_commits_two_message_delays_before_hotstuff() {
    for n in [4, 7, 10] {
        let delays =
            |config| value(quiet::<Ordered<Jolteon>>(n, config).run(1).metrics.decide_max_ms);
        assert_eq!(delays(Default::default()), 2.0 + 5.0);
        assert_eq!(delays(shared_mempool()), 2.0 + 5.0 + 3.0);
        assert_eq!(
            value(quiet::<HotStuff>(n, Default::default()).run(1).metrics.decide_max_ms),
            2.0 + 7.0
        );
    }
}

#[test]
fn jolteon_survives_as_many_liars_as_it_promises() {
    survives_liars::<Ordered<Jolteon>>();
}

/// The proposal, the votes and the votes to finalize.
#[test]
fn simplex_is_final_after_three_message_delays() {
    for n in [4, 7, 10] {
        let run = quiet::<Ordered<Simplex>>(n, Default::default()).run(1);
        assert_eq!(value(run.metrics.decide_max_ms), 2.0 + 3.0);
    }
}

#[test]
fn simplex_survives_as_many_liars_as_it_promises() {
    survives_liars::<Ordered<Simplex>>();
}

/// The proposal and the votes.
#[test]
fn minimmit_is_final_after_two_message_delays() {
    for n in [6, 11] {
        let run = quiet::<Ordered<Minimmit>>(n, Default::default()).run(1);
        assert_eq!(value(run.metrics.decide_max_ms), 2.0 + 2.0);
    }
}

#[test]
fn minimmit_survives_one_liar_among_five_and_one() {
    for (nodes, liars) in sampling::sample(1, [(6, vec![0]), (6, vec![3]), (11, vec![0, 1])]) {
        for strategy in [Strategy::Mute, Strategy::Equivocate, Strategy::Forge, Strategy::Twins] {
            holds(&with_liars::<Ordered<Minimmit>>(nodes, &liars, strategy), 2);
        }
    }
}

/// Two of six stop all commits, or fork the chain.
#[test]
fn one_liar_more_divides_minimmit_or_stops_it() {
    for (strategy, verdict) in
        [(Strategy::Equivocate, Verdict::Unsafe), (Strategy::Mute, Verdict::Stalled)]
    {
        let experiment = with_liars::<Ordered<Minimmit>>(6, &[0, 1], strategy);
        let is_broken = |seed| {
            let run = experiment.run(seed);
            run.verdict == verdict && !run.assumptions_held
        };
        assert!((0..20).any(is_broken), "no run is {verdict:?}");
    }
}

/// n0 keeps its batches from n1, and answers no fetch. Totality holds only if n1 gets them from the other signers.
#[test]
fn a_batch_that_its_author_withholds_is_fetched_from_those_who_certified_it() {
    let mut experiment = with_liars::<Ordered<Jolteon>>(4, &[0], Strategy::Selective);
    experiment.config = shared_mempool();
    experiment.setup.adversary.against = Some(Targets(vec![Target::Node(NodeId(1))]));
    experiment.setup.adversary.messages = vec!["batch".to_owned(), "batches".to_owned()];
    fetches_and_passes(&experiment);
}

/// n1 is down while the batches of n0 are committed, and n0 is gone for good when n1 returns.
#[test]
fn a_batch_of_a_crashed_author_is_fetched_too() {
    let mut experiment = with_liars::<Ordered<Jolteon>>(4, &[0], Strategy::Mute);
    experiment.config = shared_mempool();
    let crash = |node, millis| {
        FaultSpec::at(Duration::from_millis(millis), Fault::crash(Target::Node(NodeId(node))))
    };
    experiment.setup.faults = vec![crash(1, 200).lasting(Duration::from_secs(3)), crash(0, 3_100)];
    fetches_and_passes(&experiment);
}

fn fetches_and_passes(experiment: &Experiment<Ordered<Jolteon>>) {
    for seed in 0..4 {
        let run = experiment.run(seed);
        assert_eq!(run.verdict, Verdict::Pass, "{}", run.reason);
        assert!(run.marks.iter().any(|it| it.name == "batch_fetched" && it.count > 0));
    }
}
