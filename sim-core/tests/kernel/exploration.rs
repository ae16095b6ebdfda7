//! Orders of events that are chosen by hand.

use crate::toy::toy;
use sim_core::exploration::Bounds;
use sim_core::simulation::Simulation as _;

#[test]
fn each_bound_and_their_total_limit_the_choices() {
    let first = |bounds| toy().explore(1, &[], bounds).map(|position| position.choices);
    let crashes = Bounds { crashes: 1, total: 1, ..Bounds::default() };
    assert_eq!(first(Bounds::default()), Some(0));
    assert_eq!(first(crashes), Some(3), "each of three nodes may crash");
    assert_eq!(first(Bounds { total: 0, ..crashes }), Some(0));
}

#[test]
fn an_order_has_words_for_each_choice() {
    let crashes = Bounds { crashes: 1, total: 1, ..Bounds::default() };
    let words = toy().words_of_order(1, &[1], crashes);
    assert!(
        matches!(&words[..], [one] if one.contains("n1") && one.contains("crash")),
        "{words:?}"
    );
}
