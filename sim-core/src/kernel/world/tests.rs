//! Worlds of the toy protocol, for tests that look inside one.

use super::toy::{Echo, Note, toy};
use super::{Caused, Keep, Occurrence, World};
use crate::environment::adversary::{AttackSpec, Strategy};
use crate::environment::experiment::Experiment;
use crate::environment::fault::{Fault, FaultSpec, Profile};
use crate::environment::link_fault::LinkFault;
use crate::environment::target::Target;
use crate::interface::erased::Input;
use crate::interface::protocol::{Assumptions, Contract};
use crate::interface::workload::Followers;
use crate::kernel::host::ProtocolHost;
use crate::kernel::node::Output;
use crate::values::id::{ClientId, NodeId};
use crate::values::latency::Latency;
use crate::values::rng::Ratio;
use crate::values::time::Duration;

/// A world whose nodes were not booted, with these messages in the first slots. Its nodes are never
/// freed, so that it can own them.
pub(super) fn world<'a>(
    toy: &'a Experiment<Echo>,
    contract: &'a Contract,
    messages: impl IntoIterator<Item = Note>,
    traced: bool,
) -> World<'a> {
    let mut host = ProtocolHost::new(toy, &contract.promise, 1, traced);
    for message in messages {
        host.stores.messages.put(message);
    }
    let keep = if traced { Keep::Trace } else { Keep::Nothing };
    World::new(Box::leak(Box::new(host)), &toy.setup, &toy.workload, contract, 1, keep)
}

/// Everything that befalls messages: storms, disks that take time, costs, every strategy of liars.
fn storms() -> impl Iterator<Item = Experiment<Echo>> {
    let always = |trouble| Fault::Link { trouble, from: None, to: None, messages: Vec::new() };
    let half = Ratio::new(1, 2);
    let storms = [
        Vec::new(),
        vec![always(LinkFault::Loss { probability: half }), always(LinkFault::Clog)],
        vec![
            always(LinkFault::Duplicate { probability: half, copies: 2 }),
            always(LinkFault::Clog),
        ],
        vec![always(LinkFault::Corrupt { probability: half })],
    ];
    Strategy::ALL.iter().zip(storms.into_iter().cycle()).map(|(strategy, storm)| {
        let mut toy = toy();
        toy.config.writes = true;
        toy.setup.disk.sync = Latency::Constant(Duration::from_millis(3));
        toy.setup.network.checksums = false;
        toy.setup.cost.verify = Duration::from_micros(50);
        let conduct = Some(AttackSpec::of(strategy.0));
        let liar = Fault::Corrupt { target: Target::Node(NodeId(1)).into(), conduct };
        let at = |millis| Duration::from_millis(millis);
        toy.setup.faults = Profile::Chaos.faults();
        toy.setup.faults.push(FaultSpec::at(at(50), liar));
        let storm = storm.into_iter().map(|fault| FaultSpec::at(at(100), fault).lasting(at(900)));
        toy.setup.faults.extend(storm);
        toy
    })
}

#[test]
fn every_message_and_indication_is_given_back_once() {
    let mut owed_by_some = 0;
    for toy in storms() {
        let contract = toy.contract();
        for seed in 0..10 {
            let mut host = ProtocolHost::new(&toy, &contract.promise, seed, false);
            let mut world =
                World::new(&mut host, &toy.setup, &toy.workload, &contract, seed, Keep::Nothing);
            world.play();
            let owed = world.owed();
            let stored = host.stored();
            assert_eq!(stored[..2], owed, "seed {seed} of {:?}", toy.setup.faults.last());
            owed_by_some += owed[0];
        }
    }
    assert!(owed_by_some > 0, "nothing was on its way at the end of any run");
}

impl World<'_> {
    /// How many messages and indications the world still has to give back.
    fn owed(&self) -> [usize; 2] {
        let arriving = self
            .queue
            .deliveries()
            .filter(|Caused { occurrence, .. }| matches!(occurrence, Occurrence::Arrive { .. }));
        let mut owed = [arriving.count() + self.held.len() + self.attacks.stored(), 0];
        for node in &self.nodes {
            for (_, output) in &node.output {
                owed[usize::from(matches!(output, Output::Indicate { .. }))] += 1;
            }
            let backlog = node.faults.iter().flat_map(|faults| &faults.backlog);
            owed[0] += backlog.filter(|input| matches!(input, Input::Message(..))).count();
        }
        owed
    }
}

#[test]
fn a_node_that_lies_and_lost_its_data_counts_once() {
    let toy = toy();
    let contract = toy.contract();
    let assumed = Assumptions { byzantine: 1, forgetful: 1, ..contract.safety };
    for (forgetful, is_enough) in [(0, true), (1, false)] {
        let mut world = world(&toy, &contract, [], false);
        world.corrupt.insert(NodeId(0));
        world.forgetful.insert(NodeId(forgetful));
        assert_eq!(world.is_trusted_enough(&assumed), is_enough);
    }
}

#[test]
fn an_attempt_is_forwarded_as_often_as_there_are_nodes() {
    for (followers, expected) in [(Followers::Forward, 3), (Followers::Redirect, 0)] {
        let mut toy = toy();
        toy.workload.followers = followers;
        let contract = toy.contract();
        let mut world = world(&toy, &contract, [], false);
        let (op, _) = world.clients.ask(ClientId(0), world.now).expect("a first request");
        assert_eq!((0..10).take_while(|_| world.clients.forwards(op)).count(), expected);
    }
}
