//! The outage of a run: the largest of the values that the limit `outage` judges.
//!
//! These are `unavailable_ms`, which is that of the clients who can reach a quorum, the outage of each region, and that
//! of single clients that are cut off. The terminal takes it from outcomes and the charts from `runs.csv`, both through
//! this module, so it needs no column.

use sim_core::meaning::Described;
use sim_core::outcome::Metric;
use sim_core::places::{Place, of_place};

use crate::stats::Observation;

/// The name of the outage among metrics. It is a time in milliseconds.
pub const OUTAGE: &str = "outage";

/// The longest outage of the clients that can reach a quorum.
pub const UNAVAILABLE: &str = "unavailable_ms";

/// The same as the subject of the limit `rto`. A limit on `outage` has that column as one of several parts.
pub static RTO: Metric =
    Metric { name: UNAVAILABLE, summary: "the recovery time", may_be_censored: true };

/// The share of the load that failed in that time.
pub const FAILED_SHARE: &str = Described::OUTAGE_SHARE.metric.name;

/// The same among the reads and among the writes, where only some requests failed.
pub const FAILED_KINDS: [&str; 2] =
    [Described::OUTAGE_READS.metric.name, Described::OUTAGE_WRITES.metric.name];

/// What remains of a quorum that is lost for good, and the size of its group. Only runs that never recover have them.
pub const VOTERS: [&str; 2] = [Described::VOTERS_LEFT.metric.name, Described::VOTERS.metric.name];

/// The longest outage of any client, where a fault can cut off single ones.
pub const CLIENT_OUTAGE: &str = Described::CLIENT_OUTAGE.metric.name;

/// The latency that no fault has raised.
pub const USUAL_LATENCY: &str = Described::USUAL_LATENCY.metric.name;

/// A wait of up to so many usual latencies is ordinary.
pub const ORDINARY: f64 = 3.0;

/// Whether a metric is the outage of one region.
pub fn is_of_region(metric: &str) -> bool {
    metric.starts_with("outage_") && of_place(metric).is_some_and(|it| it.what == Place::Outage)
}

/// Whether a metric is one of those of which the outage is the largest.
pub fn is_part(metric: &str) -> bool {
    metric == UNAVAILABLE || metric == CLIENT_OUTAGE || is_of_region(metric)
}

/// The larger of two parts. It is only a lower bound if either is.
pub fn larger(one: Observation, other: Observation) -> Observation {
    Observation { value: one.value.max(other.value), censored: one.censored || other.censored }
}

/// The outage of a region, given the run's number of pending requests and its highest latency. An outage that
/// lacks its end only because the last request was answered late is complete.
pub fn of_region(outage: Observation, pending: Option<f64>, slowest: Option<f64>) -> Observation {
    let is_complete =
        pending == Some(0.0) && slowest.is_some_and(|slowest| outage.value <= 2.0 * slowest);
    Observation { censored: outage.censored && !is_complete, ..outage }
}
