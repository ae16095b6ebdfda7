//! Problems of agreement, and the protocols that solve them.
//!
//! A [`problem`] says what may be asked of a node, what a node may tell, how clients ask, and
//! which properties must hold between the two; it knows no messages. A protocol is a state machine
//! that names the problem it solves, and promises some of its properties under assumptions. So all
//! that solve one problem are asked alike, checked alike, and stand on one chart. [`REGISTRY`] lists
//! the protocols, one line each, and forgets their types.
//!
//! Bracha's broadcast shows how it hangs together, from the promise to a sweep:
//!
//! ```
//! use protocols::REGISTRY;
//! use protocols::dissemination::bracha::{Bracha, Config, Timer};
//! use protocols::problem::broadcast::{Broadcast, CONSISTENCY, TOTALITY, Value};
//! use sim_core::experiment::Experiment;
//! use sim_core::id::{Cluster, OpId};
//! use sim_core::protocol::Protocol;
//! use sim_core::setup::Setup;
//! use sim_core::test_cluster::TestCluster;
//! use sim_core::time::Duration;
//! use sim_core::trial::Trial;
//!
//! // The contract: which properties of the problem it promises, and with how many liars of four.
//! let contract = Bracha::contract(&Config::default(), Cluster { n: 4 });
//! assert!(contract.promise.includes(TOTALITY));
//! assert_eq!(contract.safety.byzantine, 1);
//!
//! // In a test cluster every step is taken by hand, and the checkers of a run watch. n0 is asked, n3 hears
//! // nothing, and the others deliver without it.
//! let mut test = TestCluster::<Bracha>::new(4, Config::default());
//! test.request(0, OpId::default(), Broadcast(Value(7)));
//! test.deliver_all(&[0, 1, 2]);
//! assert_eq!(test.transcript().matches("Announce(Decided)").count(), 3);
//! // What was for n3 is lost, and said again.
//! test.lose_all();
//! (0..3).for_each(|node| test.fire(node, Timer::Repeat));
//! test.deliver_all(&[0, 1, 2, 3]);
//! assert_eq!(test.transcript().matches("Announce(Decided)").count(), 4);
//! assert_eq!(test.violations(), []);
//!
//! // In the world the seed decides what was decided by hand above.
//! let experiment = Experiment::<Bracha>::new(Config::default(), Setup::new(4, Duration::from_secs(5)));
//! Trial::of(&experiment).seeds(0..10).passes();
//!
//! // The command line knows it by its line in the registry.
//! let entry = REGISTRY.iter().find(|entry| entry.name == "bracha").expect("a line");
//! assert_eq!(entry.problem, "broadcast");
//! assert!(entry.properties.contains(&CONSISTENCY));
//! ```
//!
//! The modules stand in families, one for each field. Their order below is the order of dependency:
//! a family imports only those above it, beginning with what several of them share. Within a family the same order
//! is a convention that no test checks.
//!
//! To read: [`problem::broadcast`], a problem in one sitting, then [`dissemination::bracha`] from its
//! `mod.rs` on. In a protocol's folder `config.rs` has the keys of `[protocol]`, `message.rs` what is
//! said and written down, `monitor.rs` (or `invariants.rs`) the checker of states, `marks.rs` the rare
//! states worth reaching, `tests.rs` the figures of its paper step by step, and `mutants.rs` its
//! planted bugs. After that [`replication::raft`] and [`replication::pbft`], which split as their
//! papers do, and [`agreement::voting`] and [`agreement::consensus_builder`], which stand on the
//! voting rules of [`algorithms::election`].

#![cfg_attr(
    not(feature = "built-in"),
    expect(dead_code, reason = "only protocols use some of the helpers")
)]

// Jolteon, Simplex and Minimmit name this crate as a user would.
#[cfg(feature = "built-in")]
extern crate self as protocols;

pub mod support;
#[cfg(feature = "built-in")]
pub mod dissemination;
#[cfg(feature = "built-in")]
pub mod replication;
#[cfg(feature = "built-in")]
pub mod agreement;
#[cfg(feature = "built-in")]
pub mod storage;
#[cfg(feature = "built-in")]
pub mod membership;
#[cfg(feature = "built-in")]
pub mod estimation;
#[cfg(feature = "built-in")]
pub mod bargaining;
#[cfg(feature = "built-in")]
pub mod security;
#[cfg(feature = "built-in")]
pub mod coordination;
#[cfg(feature = "built-in")]
pub mod validation;

// They are a crate of their own, so that a change in a protocol does not compile them again.
#[doc(inline)]
pub use problems::{algorithms, histories, problem};

use sim_core::simulation::Entry;

/// Every protocol, by its name in scenario files.
///
/// Without the feature `built-in` there is none. Unit tests have none either, since they would take three
/// times as long to compile: whole runs are tested in `tests/runs`.
#[cfg(any(test, not(feature = "built-in")))]
pub static REGISTRY: &[Entry] = &[];

/// Every protocol, by its name in scenario files.
///
/// It is a static and not a constant, so that the worlds of all protocols are compiled once, here,
/// and not again in every crate that names them.
#[cfg(all(feature = "built-in", not(test)))]
pub static REGISTRY: &[Entry] = &[
    Entry::of::<storage::abd::Abd>(),
    Entry::of::<bargaining::alternating_offers::AlternatingOffers>(),
    Entry::of::<dissemination::anti_entropy::AntiEntropy>(),
    Entry::of::<estimation::approximate_agreement::ApproximateAgreement>(),
    Entry::of::<agreement::ben_or::BenOr>(),
    Entry::of::<dissemination::bracha::Bracha>(),
    Entry::of::<bargaining::concession::Concession>(),
    Entry::of::<agreement::consensus_builder::ConsensusBuilder>(),
    Entry::of::<storage::crdt::Crdt>(),
    Entry::of::<estimation::degroot::DeGroot>(),
    Entry::of::<estimation::delphi::Delphi>(),
    Entry::of::<replication::epaxos::Epaxos>(),
    Entry::of::<dissemination::gossip::Gossip>(),
    Entry::of::<membership::heartbeat::Heartbeat>(),
    Entry::of::<replication::ordering::Ordered<replication::hotstuff::HotStuff>>(),
    Entry::of::<replication::ordering::Ordered<replication::jolteon::Jolteon>>(),
    Entry::of::<coordination::lease::Lease>(),
    Entry::of::<replication::ordering::Ordered<replication::minimmit::Minimmit>>(),
    Entry::of::<replication::paxos::Paxos>(),
    Entry::of::<replication::paxos::Paxos<replication::machine::Store>>(),
    Entry::of::<replication::mysticeti::Mysticeti>(),
    Entry::of::<agreement::oral_messages::OralMessages>(),
    Entry::of::<replication::pbft::Pbft>(),
    Entry::of::<replication::pbft::Pbft<replication::machine::Store>>(),
    Entry::of::<coordination::pipeline::Pipeline>(),
    Entry::of::<dissemination::plumtree::Plumtree>(),
    Entry::of::<replication::primary_backup::PrimaryBackup>(),
    Entry::of::<storage::quorum_store::QuorumStore>(),
    Entry::of::<replication::raft::Raft>(),
    Entry::of::<replication::raft::Raft<replication::machine::Store>>(),
    Entry::of::<security::secure_messaging::SecureMessaging>(),
    Entry::of::<validation::server::Server>(),
    Entry::of::<agreement::signed_messages::SignedMessages>(),
    Entry::of::<replication::ordering::Ordered<replication::simplex::Simplex>>(),
    Entry::of::<membership::swim::Swim>(),
    Entry::of::<replication::tendermint::Tendermint>(),
    Entry::of::<replication::viewstamped::Viewstamped>(),
    Entry::of::<replication::viewstamped::Viewstamped<replication::machine::Store>>(),
    Entry::of::<agreement::voting::Voting>(),
];
