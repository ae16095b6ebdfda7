//! What clients experience without the faults of a point: the scale by which its waits are told from ordinary latency.
//!
//! No figure of a run with faults can be that scale. A stall raises every latency and every median, and a fault may begin
//! before the first answer. So the point is run once more without them.

use records::guard::guarded;
use records::outage::USUAL_LATENCY;
use sim_core::outcome::Measure;

use crate::load::point::Point;

/// The events of that run: enough for some hundred requests, also where all nodes tell all others.
const EVENTS: u64 = 20_000;
const EVENTS_OF_PAIR: u64 = 400;

/// Whether anything but its load can keep the answers of a point away.
pub(crate) fn has_faults(point: &Point) -> bool {
    let setup = point.simulation.setup();
    !setup.faults.is_empty() || !setup.network.loss.is_never() || point.providers().can_refuse()
}

/// The median latency and the longest wait without an answer, in milliseconds. `None` for real programs, whose runs are
/// too costly, and if the run tells nothing.
pub(super) fn waits(point: &Point) -> Option<[f64; 2]> {
    *point.derived.fault_free.get_or_init(|| {
        let simulation = &point.simulation;
        let is_costly = simulation.programs().is_some() || simulation.facts().slowness > 1;
        if is_costly || !point.measures(USUAL_LATENCY) {
            return None;
        }

        let nodes = u64::from(simulation.setup().nodes.min(100));
        let most = EVENTS + EVENTS_OF_PAIR * nodes * nodes;
        let without = point.vary().without_faults().with_perfect_providers().with_most_events(most).build()?;
        let outcome = guarded(without.simulation.as_ref(), 0);
        let Measure::Value(median) = outcome.gauges.iter().find(|it| it.metric.name == USUAL_LATENCY)?.measure else {
            return None;
        };

        // A service can also have outages of its own, such as needless elections.
        let metrics = &outcome.metrics;
        let is_late = matches!(metrics.outage_ms, Measure::Value(millis) | Measure::Censored(millis) if millis > 0.0);
        Some(match metrics.unavailable_ms {
            _ if is_late || metrics.failover_ms != Measure::None => [median, 0.0],
            Measure::Value(longest) | Measure::Censored(longest) => [median, longest],
            Measure::None => [median, 0.0],
        })
    })
}
