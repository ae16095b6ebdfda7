//! A timer that has fired during a pause can still be cancelled or restarted.

use sim_core::checker::NoInvariants;
use sim_core::experiment::Experiment;
use sim_core::fault::Fault;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::protocol::{Context, Contract, Protocol, Stored};
use sim_core::setup::Setup;
use sim_core::simulation::Simulation as _;
use sim_core::trace::StepKind;

use crate::setting::{at, for_a_while, ms, node, says};
use crate::toy::{Echo, Echoing, Habits, Note, Written};

/// At its first timer, node 0 leaves the second alone, node 1 cancels it, and node 2 restarts it.
#[derive(Debug)]
struct Sleeper;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Timer {
    First,
    Second,
    /// Shows when the second was handled: a trace has only the time at which it fired.
    Witness,
}

impl Protocol for Sleeper {
    const NAME: &'static str = "sleeper";
    const SUMMARY: &'static str = "has two timers";
    type Problem = Echoing;
    type Config = Habits;
    type Message = Note;
    type Timer = Timer;
    type Record = Written;
    type Monitor = NoInvariants;

    fn contract(habits: &Habits, cluster: Cluster) -> Contract {
        Echo::contract(habits, cluster)
    }

    fn boot(_: &[Stored<Written>], ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer(Timer::First, ms(120));
        ctx.set_timer(Timer::Second, ms(150));
        Self
    }

    fn on_request(&mut self, _: OpId, _: u32, _: &mut Context<'_, Self>) {}

    fn on_message(&mut self, _: NodeId, _: Note, _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        match (timer, ctx.me().0) {
            (Timer::First, 1) => ctx.cancel_timer(Timer::Second),
            (Timer::First, 2) => ctx.set_timer(Timer::Second, ms(300)),
            (Timer::Second, _) => ctx.set_timer(Timer::Witness, ms(1)),
            _ => {}
        }
    }

    fn monitor(_: &Habits, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}

#[test]
fn a_timer_that_waits_behind_a_pause_can_be_cancelled_and_restarted() {
    let mut setup = Setup::new(3, ms(2_000));
    for number in 0..3 {
        setup.faults.push(for_a_while(100, Fault::Pause { target: node(number).into() }, 100));
    }
    let (_, trace) = Experiment::<Sleeper>::new(Habits::default(), setup).trace(0);

    let handled = [0, 1, 2].map(|node| says(&trace, StepKind::Timer, node, "Witness"));
    assert_eq!(handled, [vec![at(201)], vec![], vec![at(501)]]);
}
