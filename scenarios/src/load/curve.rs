//! The key `curve`: each configuration runs at loads up to its own peak.
//!
//! With `curve = true` a sweep searches for the peaks. It then reads its scenarios again with a table of the peaks in
//! place of `true`, and stores that, so that its folder opens without a search.

use crate::base::key;
use serde::{Deserialize, Serialize};
use sim_core::settings::{Settings, Value};
use sim_core::setup::CostSpec;
use sim_core::time::Duration;

pub(crate) const CURVE: &str = "curve";

/// The setting that a curve varies.
pub(crate) const RATE: &str = key::RATE.path;

/// Why a setting of a curve was derived.
pub(crate) const REASON: &str = "for a curve";

/// The operations that the measured time should have at the peak. Random arrivals then vary by under 2 %. The batches
/// of clients are evenly spaced, so fewer are enough.
pub(crate) const fn operations(client_batch: u32) -> u64 {
    if client_batch > 1 { 500 } else { 5_000 }
}

/// The least time that an operation with so many bytes of payload takes of a stable leader's CPU or uplink.
pub(crate) fn time_of_operation(cost: &CostSpec, payload: u64, nodes: u32) -> Duration {
    /// The least size of a request in a batch of the built-in protocols.
    const REQUEST_BYTES: u64 = 16;
    let bytes = (payload + REQUEST_BYTES) * u64::from(nodes - 1);
    let sending =
        cost.bytes_per_second.map_or(0, |rate| bytes.saturating_mul(1_000_000_000) / rate.max(1));
    Duration::from_nanos(sending).max(cost.receive).max(Duration::from_micros(1))
}

/// The lowest rate that a scenario can have.
#[cfg(feature = "command-line")]
pub(crate) const LOWEST_RATE: f64 = 0.001;

/// From this rate on, whole numbers are within 5 % of each other, and a search tries no others.
#[cfg(feature = "command-line")]
pub(crate) const WHOLE_RATES: f64 = 20.0;

/// The loads of a curve, as shares of its peak. They are denser where latency rises.
pub(crate) const SHARES: [f64; 6] = [0.02, 0.25, 0.5, 0.75, 0.9, 1.0];

/// Whether a document asks for curves.
pub(crate) fn is_asked(root: &Settings) -> bool {
    root.get(CURVE).is_some_and(|it| it.value != Value::Bool(false))
}

/// What the search knows of one curve.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Search {
    /// The highest rate, once it is found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) peak: Option<u32>,
    /// The same in thousandths, in place of a `peak` below [`WHOLE_RATES`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) milli_peak: Option<u32>,
    /// The length of the load in which that rate has reached a steady state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) lasts: Option<Duration>,
    /// What version 0.1.8 has in its place: the length in units of 20 round trips.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) stretch: Option<u16>,
    /// Whether the next higher rate was not seen to fail: its trial could not be made long enough to tell.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_unsettled: bool,
    /// The percentage of the proposals that were full at the lowest rate that is too high.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) full_batches: Option<u8>,
    /// The change of a timeout with which a clearly higher rate was carried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) raised_by: Option<TimeoutChange>,
}

/// A change of timeouts that can raise a peak.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum TimeoutChange {
    /// Queues make the protocol's timeouts expire.
    Longer,
    /// Replicas spend their time waiting for a faulty leader.
    Shorter,
    /// Queues make clients retry.
    PatientClients,
}

impl Search {
    /// That of an entry of the table. In the document of a point, the entry has replaced the table.
    pub(crate) fn of(entry: Option<&Settings>) -> Self {
        entry.and_then(|it| it.read().ok()).unwrap_or_default()
    }

    /// The same with this peak.
    #[cfg(feature = "command-line")]
    pub(crate) fn with_peak(self, rate: f64) -> Self {
        if rate < WHOLE_RATES {
            return Self { milli_peak: Some((rate / LOWEST_RATE).round() as u32), ..self };
        }
        Self { peak: Some(rate as u32), ..self }
    }

    /// The rates of the curve in ascending order; none before its peak is found.
    pub(crate) fn rates(self) -> Vec<f64> {
        let (peak, per_unit) = match (self.peak, self.milli_peak) {
            (Some(peak), _) => (peak, 1.0),
            (None, Some(peak)) => (peak, 1e3),
            (None, None) => return Vec::new(),
        };
        let rate = |share: f64| rounded(share * f64::from(peak), 3).max(1.0) / per_unit;
        let mut rates = SHARES.map(rate).to_vec();
        rates.dedup();
        rates
    }
}

/// A rate to so many digits, as people would try it.
pub(crate) fn rounded(rate: f64, digits: u32) -> f64 {
    let mut unit = 1.0;
    while rate / unit >= f64::from(10_u32.pow(digits)) {
        unit *= 10.0;
    }
    (rate / unit).round() * unit
}
