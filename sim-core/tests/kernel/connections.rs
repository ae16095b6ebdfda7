//! A protocol that assumes links in order hears when a connection is whole again.

use sim_core::checker::NoInvariants;
use sim_core::experiment::Experiment;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::protocol::{Context, Contract, Description, Protocol, Stored};
use sim_core::setup::Setup;
use sim_core::simulation::Simulation as _;

use crate::setting::{crash, isolate, ms, node};
use crate::toy::{Echo, Echoing, Habits, Note, Written};

#[derive(Debug)]
struct Listener<const IN_ORDER: bool>;

impl<const IN_ORDER: bool> Protocol for Listener<IN_ORDER> {
    const NAME: &'static str = "listener";
    const SUMMARY: &'static str = "logs its connections";
    type Problem = Echoing;
    type Config = Habits;
    type Message = Note;
    type Timer = ();
    type Record = Written;
    type Monitor = NoInvariants;

    fn contract(habits: &Habits, cluster: Cluster) -> Contract {
        Echo::contract(habits, cluster)
    }

    fn describe(_: &Habits, _: Cluster) -> Description<Self> {
        let mut description = Description::default();
        description.premises.in_order = IN_ORDER;
        description
    }

    fn boot(_: &[Stored<Written>], _: &mut Context<'_, Self>) -> Self {
        Self
    }

    fn on_request(&mut self, _: OpId, _: u32, _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, _: Note, _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Self>) {}

    fn on_reconnect(&mut self, peer: NodeId, ctx: &mut Context<'_, Self>) {
        ctx.log(format!("{} regains {peer}", ctx.me()));
    }

    fn monitor(_: &Habits, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}

#[test]
fn only_the_links_that_were_broken_are_reported() {
    for fault in [crash(100, node(0)), isolate(100, node(0))] {
        let mut setup = Setup::new(3, ms(2_000));
        setup.faults = vec![fault.lasting(ms(100))];
        let with = Experiment::<Listener<true>>::new(Habits::default(), setup.clone()).trace(0).1;
        let count = |line| format!("{:?}", with.steps).matches(line).count();
        assert_eq!(["n1 regains n0", "n2 regains n0", "n1 regains n2"].map(count), [1, 1, 0]);
        let without = Experiment::<Listener<false>>::new(Habits::default(), setup).trace(0).1;
        assert!(!format!("{:?}", without.steps).contains("regains"));
    }
}
