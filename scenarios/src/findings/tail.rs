//! Measured delay distributions whose tail is too rare for a run to meet.

use records::aggregate::Aggregate;
use sim_core::latency::Latency;
use sim_core::time::Duration;

use super::caveat::Caveat;
use super::samples::mean;
use crate::base::key;
use crate::load::point::Point;

/// A tail matters if it reaches so many times as far as the delays that a run meets.
const REACH: u64 = 2;

/// The distributions of a point that are tables of measurements: the key, the table, and the metric that counts
/// its draws.
fn tables(point: &Point) -> Vec<(&'static str, &Latency, &'static str)> {
    let setup = point.simulation.setup();
    let mut all = vec![
        (key::SYNC.path, &setup.disk.sync, "syncs_count"),
        (key::LATENCY.path, &setup.network.latency, "msgs_count"),
    ];
    all.retain(|(_, latency, _)| is_table(latency));
    all
}

/// Formulas such as the exponential distribution have no longest delay, so they do not count.
fn is_table(latency: &Latency) -> bool {
    match latency {
        Latency::Empirical(_) => true,
        Latency::Cut { of, .. } => is_table(of),
        Latency::Mixture(mixture) => mixture.parts().iter().all(|part| {
            matches!(part.latency, Latency::Constant(_) | Latency::Uniform(_))
                || is_table(&part.latency)
        }),
        _ => false,
    }
}

/// The metrics whose values [`caveat`] needs.
pub(super) fn needed(point: &Point) -> Vec<&'static str> {
    tables(point).into_iter().map(|(.., metric)| metric).collect()
}

/// The first table whose longest delays an average run does not draw.
pub(super) fn caveat(point: &Point, aggregate: &Aggregate) -> Option<Caveat> {
    among(1, point, aggregate)
}

/// The key of the first table whose longest delay all runs together do not draw, the one that they do, and that one.
pub(super) fn undrawn(
    point: &Point,
    aggregate: &Aggregate,
) -> Option<(&'static str, Duration, Duration)> {
    match among(aggregate.runs, point, aggregate)? {
        Caveat::RareTail { key, met, longest, .. } => Some((key, met, longest)),
        _ => None,
    }
}

fn among(runs: u64, point: &Point, aggregate: &Aggregate) -> Option<Caveat> {
    for (key, table, metric) in tables(point) {
        let draws = mean(aggregate, metric).unwrap_or(0.0) as u64 * runs;
        if draws == 0 {
            continue;
        }
        // One of so many draws is expected above this quantile.
        let met = table.sample(u64::MAX - u64::MAX / draws);
        let longest = table.sample(u64::MAX);
        if longest > met * REACH {
            return Some(Caveat::RareTail { key, draws, met, longest });
        }
    }
    None
}
