//! The events that a large cluster needs to reach its outcome, extrapolated from runs of smaller ones.
//!
//! A rumour or a decision ends its run long before the horizon, so the simulated time does not show how much work
//! remains. The figure goes into estimates, never into results.

use records::guard::guarded;

use super::memory::{FIRST_NODES, smaller};
use crate::load::point::Point;
use crate::load::program::PROGRAM;

/// No smaller cluster gets more events, so all of them together take a fraction of a second.
const MOST_EVENTS: u64 = 300_000;

/// Growth is measured over so many doublings, because a single one is noisy: rounds come in whole numbers.
const DOUBLINGS: usize = 3;

/// `None` if the run lasts as long as its load or its duration, or if smaller clusters cannot tell.
pub(crate) fn events_to_outcome(point: &Point) -> Option<f64> {
    let is_timed = point.entry.about.is_service && point.simulation.workload().requests.is_none();
    if is_timed || point.entry.name == PROGRAM {
        return None;
    }
    let setup = point.simulation.setup();

    let (mut size, mut events) = (FIRST_NODES, Vec::new());
    while size <= setup.nodes / 2 {
        let outcome = guarded(smaller(point, size, MOST_EVENTS)?.simulation.as_ref(), 0);
        if outcome.events >= MOST_EVENTS {
            break;
        }
        if outcome.ended.as_nanos() >= setup.horizon.as_nanos() {
            return None;
        }
        events.push(outcome.events.max(1) as f64);
        size *= 2;
    }
    let events = extrapolated(&events, f64::from(setup.nodes) / f64::from(size / 2))?;
    Some(events.min(setup.limits.events as f64))
}

/// Continues the growth of `events`, which are those of clusters that double in size, to `factor` times the last size.
fn extrapolated(events: &[f64], factor: f64) -> Option<f64> {
    let recent = &events[events.len().saturating_sub(DOUBLINGS + 1)..];
    let [first, .., last] = *recent else { return None };

    let exponent = libm::log2(last / first) / (recent.len() - 1) as f64;
    Some(last * libm::pow(factor, exponent))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::scenario::of_text;

    fn point(text: &str) -> Point {
        of_text("large", text).unwrap().points.remove(0)
    }

    #[test]
    fn smaller_clusters_predict_the_events() {
        for (protocol, nodes) in
            sampling::sample(1, [("voting", 400), ("gossip", 30_000), ("bracha", 80)])
        {
            let point = point(&format!("protocol = '{protocol}'\nnodes = {nodes}"));
            let events = guarded(point.simulation.as_ref(), 1).events as f64;
            let ratio = events_to_outcome(&point).expect(protocol) / events;
            assert!((0.5..2.0).contains(&ratio), "{protocol}: {ratio}");
        }
    }

    #[test]
    fn a_service_and_a_small_cluster_have_no_prediction() {
        assert_eq!(events_to_outcome(&point("protocol = 'raft'\nnodes = 101")), None);
        assert_eq!(events_to_outcome(&point("protocol = 'gossip'\nnodes = 40")), None);
    }
}
