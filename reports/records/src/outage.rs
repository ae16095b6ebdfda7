//! The outage of a run: the largest of the values that the limit `outage` judges.
//!
//! These are `unavailable_ms` and the outage of each region. The terminal takes it from outcomes and the charts
//! from `runs.csv`, both through this module, so it needs no column.

use sim_core::places::{Place, of_place};

use crate::stats::Observation;

/// The name of the outage among metrics. It is a time in milliseconds.
pub const OUTAGE: &str = "outage";

/// The longest time in which no client is answered.
pub const UNAVAILABLE: &str = "unavailable_ms";

/// Whether a metric is the outage of one region.
pub fn is_of_region(metric: &str) -> bool {
    metric.starts_with("outage_") && of_place(metric).is_some_and(|it| it.what == Place::Outage)
}

/// Whether a metric is one of those of which the outage is the largest.
pub fn is_part(metric: &str) -> bool {
    metric == UNAVAILABLE || is_of_region(metric)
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
