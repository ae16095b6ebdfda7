//! Clients on the network: whom they ask, and what they get.

use crate::setting::{busy, for_a_while, node, says, value};
use crate::toy::toy;
use sim_core::fault::Fault;
use sim_core::simulation::Simulation as _;
use sim_core::trace::StepKind;
use sim_core::workload::{Asks, ClientsAt};

#[test]
fn a_client_that_asks_any_node_asks_each_in_turn() {
    let mut toy = toy();
    (toy.workload.clients_at, toy.workload.asks) = (ClientsAt::Network, Asks::Any);
    (toy.workload.clients, toy.workload.requests) = (1, Some(6));
    let (_, trace) = toy.trace(1);
    assert_eq!([0, 1, 2].map(|node| says(&trace, StepKind::Request, node, "").len()), [2; 3]);
}

#[test]
fn the_share_in_time_leaves_out_what_waited_past_its_timeout() {
    let mut toy = busy();
    toy.workload.clients_at = ClientsAt::Network;
    assert_eq!(value(toy.run(1).metrics.in_time_ratio), 1.0);
    // All five nodes stand still for a tenth of the run.
    let pause = |number| for_a_while(5_000, Fault::Pause { target: node(number).into() }, 2_000);
    toy.setup.faults = (0..5).map(pause).collect();
    let share = value(toy.run(1).metrics.in_time_ratio);
    assert!((0.85..0.95).contains(&share), "{share}");
}
