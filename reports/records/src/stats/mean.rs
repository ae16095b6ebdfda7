//! Mean of a metric over runs, with the interval that its kind of values and their number allow.

use super::bootstrap::mean;
use super::moments::Moments;
use super::{Confidence, Interval, MeanShare};

/// The fewest values whose mean decides anything, unless they are hits and misses: in fewer runs another kind
/// of run may be more than 14 % of all, and none was seen.
pub const ALIKE_NEEDED: usize = 20;

/// What ratios are called that may exceed 1.
const UNBOUNDED: [&str; 3] = ["_per_", "_distance_", "contraction_"];

/// The mean of a metric over runs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct MetricMean {
    /// The arithmetic mean, summed in the order given.
    pub value: f64,
    /// The 95 % interval if the sample lacks no kind of run; both ends are `None` where the sample locates none.
    pub interval: Interval,
    /// One that holds whatever other runs may bring. Only shares have it, since they have bounds.
    pub cautious: Option<Interval>,
    /// How the interval was found, as in the column `ci_method`.
    pub method: &'static str,
}

/// Whether a metric of this name is a share: its values lie between 0 and 1.
///
/// ```
/// use records::stats::is_share;
///
/// assert!(is_share("stale_reads_ratio"));
/// assert!(!is_share("msgs_per_op_ratio"));
/// ```
pub fn is_share(metric: &str) -> bool {
    metric.ends_with("_ratio") && !UNBOUNDED.iter().any(|part| metric.contains(part))
}

/// The mean of a metric over runs, with its interval; `None` for an empty sample.
///
/// - Hits and misses have the exact interval of Clopper and Pearson, which is cautious as well.
/// - Others have one that allows for their skewness, from six values on. Equal values have none: all that is
///   known is that other values are rare.
/// - Shares ([`is_share`]) have a cautious one beside it ([`MeanShare`]).
pub fn metric_mean(metric: &str, sample: &[f64]) -> Option<MetricMean> {
    metric_mean_at(metric, sample, Confidence::USUAL)
}

/// The same with an interval of which one can be so sure.
pub fn metric_mean_at(metric: &str, sample: &[f64], confidence: Confidence) -> Option<MetricMean> {
    let unknown = Interval { lo: None, hi: None };
    if is_share(metric) {
        let mut shares = MeanShare::default();
        sample.iter().for_each(|value| shares.record(*value));
        if let Some(value) = shares.mean() {
            let interval = shares.interval_at(confidence).unwrap_or(unknown);
            let method = if shares.are_hits_and_misses() { "gaffke" } else { "hall" };
            return Some(MetricMean {
                value,
                interval,
                cautious: shares.cautious_at(confidence),
                method,
            });
        }
    }
    let moments = Moments::of(sample.iter().copied());
    let interval = moments.interval_at(confidence).unwrap_or(unknown);
    let method = if moments.alike().is_some() { "equal-values" } else { "hall" };
    Some(MetricMean { value: mean_of(sample)?, interval, cautious: None, method })
}

/// The mean, summed in the order given.
fn mean_of(sample: &[f64]) -> Option<f64> {
    (!sample.is_empty()).then(|| mean(sample.iter().copied(), sample.len()))
}

/// The value that all of a sample have but for rounding, if they do.
pub fn alike(sample: &[f64]) -> Option<f64> {
    Moments::of(sample.iter().copied()).alike()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_have_no_interval_but_what_their_bounds_allow() {
        let found = |metric, sample: &[f64]| metric_mean(metric, sample).expect("a sample");
        let unknown = Interval { lo: None, hi: None };
        let counts = found("msgs_count", &[7.0; 400]);
        assert_eq!((counts.interval, counts.cautious), (unknown, None));
        let shares = found("welfare_mean_ratio", &[0.83; 400]);
        assert_eq!(shares.interval, unknown);
        let cautious = shares.cautious.expect("bounds");
        assert!(cautious.lo > Some(0.81) && cautious.hi < Some(0.84), "{cautious:?}");
        // Hits alone have the exact interval: 0.025^(1/50) is 0.929.
        let hits = found("right_ratio", &[1.0; 50]);
        assert_eq!(hits.cautious, Some(hits.interval));
        let lo = hits.interval.lo.expect("an end");
        assert!((lo - 0.929).abs() < 1e-3 && hits.interval.hi == Some(1.0), "{lo}");
    }

    /// 400 runs that all give about 0.06 %, and none above 0.18 %.
    #[test]
    fn shares_that_hardly_vary_have_a_narrow_interval_beside_the_cautious_one() {
        let values: Vec<f64> =
            (0..400_u32).map(|at| 0.0006 + f64::from(at * 37 % 41).powi(3) / 1e8).collect();
        let found = metric_mean("stale_reads_ratio", &values).expect("a sample");
        let width = |interval: Interval| interval.hi.expect("hi") - interval.lo.expect("lo");
        let (narrow, cautious) = (width(found.interval), width(found.cautious.expect("bounds")));
        assert!(narrow < 1e-4 && cautious > 5e-3, "{narrow} {cautious}");
        assert_eq!(metric_mean("msgs_count", &[]), None);
    }

    #[test]
    fn a_ratio_that_exceeds_1_is_no_share() {
        for metric in ["msgs_per_op_ratio", "copies_per_node_ratio", "nash_distance_ratio"] {
            assert!(!is_share(metric), "{metric}");
        }
        assert_eq!(metric_mean("odd_ratio", &[0.5, 1.5]).expect("two").method, "hall");
    }
}
