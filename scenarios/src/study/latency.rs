//! The latency that a failure leaves, once the service has recovered from it.

use sim_core::outcome::Outcome;

use super::run::Observer;

/// Measures it beside the leader, which is where it is lowest.
pub(crate) struct LatencyAfter;

impl LatencyAfter {
    pub(crate) const METRIC: &str = "latency_after_ms";
}

/// The answers of a region whose median is taken.
const LAST: usize = 5;

impl Observer for LatencyAfter {
    fn measure(&self, outcome: &Outcome) -> Vec<(&'static str, f64)> {
        let Some(fault) = outcome.strikes.first() else { return Vec::new() };
        let mut medians = Vec::new();
        for region in &outcome.requests {
            let mut answers = [&region.in_time[..], &region.late].concat();
            answers.retain(|it| {
                it.start > fault.at && fault.ended.is_none_or(|end| it.start + it.lasted < end)
            });
            answers.sort_unstable();

            if let Some(last) = answers.last_chunk_mut::<LAST>() {
                last.sort_unstable_by_key(|it| it.lasted);
                medians.push(last[LAST / 2].lasted);
            }
        }
        Vec::from_iter(
            medians.into_iter().min().map(|latency| (Self::METRIC, latency.as_millis_f64())),
        )
    }
}
