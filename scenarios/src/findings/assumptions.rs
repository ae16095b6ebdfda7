//! What the promises of a protocol assume, in words.

use sim_core::protocol::Assumptions;
use sim_core::simulation::Simulation;

/// Assumptions in words. Without a fixed tolerance they name no number of faulty nodes.
fn assumed(assumptions: &Assumptions, has_fixed_tolerance: bool) -> String {
    let most = |count: u32, what: &str| match count {
        u32::MAX => format!("any number of {what}"),
        0 => format!("no {what}"),
        count => format!("at most {count} {what}"),
    };
    let Assumptions { byzantine, forgetful, .. } = *assumptions;
    let untrusted = match byzantine == forgetful && (1..u32::MAX).contains(&byzantine) {
        // Together they are no more.
        true => most(byzantine, "Byzantine or wiped"),
        false => format!("{}, {}", most(byzantine, "Byzantine"), most(forgetful, "wiped")),
    };
    let mut words = if has_fixed_tolerance {
        format!("with {untrusted}, {} nodes", most(assumptions.faulty, "permanently faulty"))
    } else {
        format!(
            "with {untrusted} nodes, and a quorum of the current voters or of each region's replicas"
        )
    };
    if let Some(drift) = assumptions.clock_drift {
        words += &format!(", clock rates at most {drift} apart");
    }
    if let Some(delay) = assumptions.synchrony {
        words += &format!(", every message delivered within {delay}");
    }
    words
}

/// What safety assumes, in words.
pub(crate) fn safe(simulation: &dyn Simulation) -> String {
    let limits = simulation.facts().premises;
    let mut words = assumed(&simulation.contract().safety, true);
    if let Some(most) = limits.clock_offset {
        words += &format!(", wall clocks at most {most} apart");
    }
    words += if limits.in_order { ", links in order" } else { "" };
    words += if limits.no_restarts { "; loses all at a restart" } else { "" };
    if let Some(most) = limits.asked_within {
        words += &format!(", each node asked within {most}");
    }
    words
}

/// What liveness assumes, in words.
pub(crate) fn live(simulation: &dyn Simulation) -> String {
    let limits = simulation.facts().premises;
    let mut words = assumed(&simulation.contract().liveness, simulation.has_fixed_tolerance());
    for (is_assumed, what) in [
        (limits.all_asked, ", a request at each node"),
        (limits.reliable, ", neither lost messages nor crashes"),
    ] {
        words += if is_assumed { what } else { "" };
    }
    words
}
