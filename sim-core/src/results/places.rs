//! Metrics of the clients in each region.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use crate::checking::gauge::Metric;
use crate::checking::meaning::{Better, Described, Meaning};
use crate::environment::setup::Setup;

/// What is measured of the clients in a region.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Place {
    /// The share of their requests that was answered in time.
    InTime,
    /// Their longest outage.
    Outage,
    /// Their median latency.
    Latency,
}

/// A metric of the clients in a region.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OfPlace {
    /// The metric and its meaning.
    pub described: Described,
    /// What it measures.
    pub what: Place,
    /// The region, as the names of its metrics have it.
    pub region: &'static str,
}

/// The metrics of the clients in each region: first the share of operations that were answered in time and the
/// longest outage of each region, in the order of the regions, then the median latency of each.
pub fn place_metrics(setup: &Setup) -> Vec<&'static Metric> {
    let regions = || setup.network.regions.keys().map(|region| metrics_of(region));
    let early = regions().flat_map(|[in_time, outage, _]| [in_time, outage]);
    early.chain(regions().map(|[.., latency]| latency)).map(|it| &it.described.metric).collect()
}

/// The metrics of the clients in one region.
pub fn of_region(region: &str) -> [&'static Metric; 3] {
    metrics_of(region).map(|it| &it.described.metric)
}

/// What a metric of a region measures, and of which; `None` for other metrics.
pub fn of_place(metric: &str) -> Option<&'static OfPlace> {
    let known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    known.values().flatten().copied().find(|it| it.described.metric.name == metric)
}

static KNOWN: Mutex<BTreeMap<String, [&'static OfPlace; 3]>> = Mutex::new(BTreeMap::new());

/// The metrics of one region. Tables, expectations and outcomes refer to a metric for as long as the
/// program runs, so those of a region are kept; a name has at most 64 letters.
fn metrics_of(region: &str) -> [&'static OfPlace; 3] {
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(metrics) = known.get(region) {
        return *metrics;
    }
    let leak = |text: String| -> &'static str { Box::leak(text.into_boxed_str()) };
    let word = leak(region.replace(['-', '.', ' ', ':', '/', '@'], "_").to_lowercase());
    let metric = |what, name: String, of: &str, may_be_censored, better, words: &str| {
        let summary = leak(format!("`{of}` of the clients in region `{region}`"));
        let metric = Metric { name: leak(name), summary, may_be_censored };
        let words = leak(format!("{words} in {region}"));
        let described = Described::new(metric, better, words).over_requests();
        &*Box::leak(Box::new(OfPlace { described, what, region: word }))
    };
    let metrics = [
        metric(
            Place::InTime,
            format!("in_time_{word}_ratio"),
            "in_time_ratio",
            false,
            Better::More,
            "requests within the deadline",
        ),
        metric(
            Place::Outage,
            format!("outage_{word}_ms"),
            "unavailable_ms",
            true,
            Better::Less,
            "longest outage",
        ),
        metric(
            Place::Latency,
            format!("decide_p50_{word}_ms"),
            "decide_p50_ms",
            true,
            Better::Less,
            "latency",
        ),
    ];
    known.insert(region.to_owned(), metrics);
    metrics
}

/// The meaning of a metric of a region; `None` for other metrics.
pub fn meaning(metric: &str) -> Option<Meaning> {
    of_place(metric).map(|it| it.described.meaning)
}
