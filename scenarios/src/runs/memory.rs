//! The memory of this process, and an estimate of what a large cluster needs, from runs of smaller ones.
//!
//! These figures are of the machine. They go into warnings, never into results.

use records::guard::guarded;
use serde_json::json;

use crate::base::key;
use crate::base::stopwatch::Stopwatch;
use crate::load::point::Point;

/// The smallest cluster that is tried; each further one is twice as large.
pub(super) const FIRST_NODES: u32 = 16;

/// No further cluster is tried after this time, and none gets more events.
const ENOUGH_MS: f64 = 1_000.0;
const MOST_EVENTS: u64 = 3_000_000;

/// Less memory than this is too close to the noise of the allocator to show a trend.
const MEASURABLE_BYTES: f64 = 2e6;

/// What one run of a cluster is expected to need.
pub(crate) struct Memory {
    pub(crate) bytes: f64,
    /// The largest cluster that was measured.
    pub(crate) measured_nodes: u32,
}

/// The memory that the process has now, where the system reports it.
pub(crate) fn resident_bytes() -> Option<f64> {
    status_bytes("VmRSS:")
}

fn status_bytes(field: &str) -> Option<f64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let value = status.lines().find_map(|line| line.strip_prefix(field))?;
    value.trim().strip_suffix("kB")?.trim().parse().ok().map(|kibibytes: f64| kibibytes * 1024.0)
}

/// Extrapolates from the last two of the smaller clusters. `None` if the system reports no memory, or the
/// scenario cannot be run with fewer nodes.
pub(crate) fn estimate(point: &Point) -> Option<Memory> {
    let (nodes, before) = (point.simulation.setup().nodes, resident_bytes()?);
    let (watch, mut size) = (Stopwatch::start(), FIRST_NODES);
    let mut peaks = Vec::new();
    while size <= nodes / 2 && (peaks.len() < 2 || watch.millis() < ENOUGH_MS) {
        let events = guarded(smaller(point, size, MOST_EVENTS)?.simulation.as_ref(), 0).events;
        // The peak only rises, and each cluster needs more than the one before.
        peaks.push(status_bytes("VmHWM:")? - before);
        size *= 2;
        if events >= MOST_EVENTS {
            break;
        }
    }
    let [.., half, last] = peaks[..] else { return None };
    let measured_nodes = size / 2;
    Some(Memory { bytes: extrapolated([half, last], measured_nodes, nodes), measured_nodes })
}

/// The bytes of `nodes`, given those of `measured` nodes and of half as many. Growth is taken to be between
/// linear and cubic, and quadratic where it cannot be measured.
fn extrapolated([half, last]: [f64; 2], measured: u32, nodes: u32) -> f64 {
    let growth = if half < MEASURABLE_BYTES { 4.0 } else { (last / half).clamp(2.0, 8.0) };
    let (mut bytes, mut size) = (last, measured);
    while size <= nodes / 2 {
        (bytes, size) = (bytes * growth, size * 2);
    }
    bytes * (1.0 + (growth - 1.0) * f64::from(nodes - size) / f64::from(size))
}

/// The same scenario with fewer nodes, and without faults, which may name the others.
pub(super) fn smaller(point: &Point, nodes: u32, most_events: u64) -> Option<Point> {
    let mut smaller = point.vary();
    for key in [key::CLIENTS, key::REQUESTS] {
        if point.at(key.path) == point.get(key::NODES) {
            smaller = smaller.set(key, nodes);
        }
    }
    smaller.set(key::NODES, nodes).set(key::FAULT, json!([])).with_most_events(most_events).build()
}

#[cfg(test)]
mod tests {
    use super::extrapolated;

    #[test]
    fn measured_growth_is_continued() {
        assert_eq!(extrapolated([1e7, 2e7], 32, 96), 6e7);
        assert_eq!(extrapolated([1e7, 4e7], 32, 128), 64e7);
        // Memory that did not grow still grows with the nodes.
        assert_eq!(extrapolated([1e7, 1e7], 32, 64), 2e7);
        assert_eq!(extrapolated([0.0, 1e6], 32, 64), 4e6);
    }
}
