//! Adaptive stopping: a sweep ends when the interval of a statistic is narrow at every point.
//!
//! It is looked at after rounds of seeds that double in number and follow from the plan alone, so where a
//! sweep stops depends on no thread and on no shard. Of at most K looks each takes an interval of 1 − 0.05/K,
//! so that the last one holds the truth with 95 % wherever the sweep stops (Bonferroni).

use std::fmt;
use std::str::FromStr;

use records::aggregate::Aggregate;
use reports::stats::{ALIKE_NEEDED, CensoredSample, Confidence, Interval, alike, metric_mean_at};
use sim_core::outcome::Metric;

use crate::base::diagnostic::{clean, did_you_mean};
use crate::base::registry;
use crate::load::expect::Stat;

/// How precisely which statistic of which metric is to be known.
#[derive(Clone, PartialEq, Debug)]
pub struct Precision {
    /// The metric.
    pub metric: &'static Metric,
    stat: Stat,
    /// Half the interval over the estimate, in per cent.
    percent: f64,
}

/// Seeds of the first round.
const FIRST: u64 = 100;

/// The statistics that have intervals.
const STATS: [Stat; 4] = [Stat::P50, Stat::P90, Stat::P99, Stat::Mean];

impl Precision {
    /// The statistic at a point, with the interval of one of `looks`; `None` if it is not known yet.
    pub fn found(&self, aggregate: &Aggregate, looks: u32) -> Option<Attained> {
        let observations = aggregate.samples.get(self.metric.name).map_or(&[][..], Vec::as_slice);
        let sample = CensoredSample::new(observations.iter().copied());
        let confidence = Confidence::of_looks(looks);
        let quantile = |q| {
            let value = sample.quantile(q).ok()??;
            Some((value, sample.quantile_interval_at(q, confidence)))
        };
        let found = match self.stat {
            Stat::P50 => quantile(0.5),
            Stat::P90 => quantile(0.9),
            Stat::P99 => quantile(0.99),
            _ if !sample.watched().is_empty() => None,
            _ => {
                let values: Vec<f64> =
                    observations.iter().map(|observation| observation.value).collect();
                let same = alike(&values).filter(|_| values.len() >= ALIKE_NEEDED);
                let same = same.map(|value| (value, Interval { lo: Some(value), hi: Some(value) }));
                let mean = metric_mean_at(self.metric.name, &values, confidence);
                same.or_else(|| mean.map(|mean| (mean.value, mean.interval)))
            }
        };
        match found? {
            (value, Interval { lo: Some(lo), hi: Some(hi) }) => Some(Attained { value, lo, hi }),
            _ => None,
        }
    }

    /// Whether that is known well enough.
    pub fn is_reached(&self, found: &Attained) -> bool {
        (found.hi - found.lo) / 2.0 <= found.value.abs() * self.percent / 100.0
    }

    /// After how many seeds to look, if there are at most so many.
    pub fn looks(most: u64) -> Vec<u64> {
        let mut looks: Vec<u64> = std::iter::successors(Some(FIRST), |seeds| Some(seeds * 2))
            .take_while(|seeds| *seeds < most)
            .collect();
        looks.push(most);
        looks
    }
}

/// A statistic with its interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Attained {
    /// The statistic.
    pub value: f64,
    /// The lower end of its interval.
    pub lo: f64,
    /// The upper end.
    pub hi: f64,
}

impl FromStr for Precision {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = crate::load::phrase::with_colons(text);
        let [metric, stat, percent] = text.split(':').collect::<Vec<_>>()[..] else {
            return Err(
                "write a metric, a statistic and a precision, as in 'outage=p99 ±5%'".into()
            );
        };
        let known = registry::metrics().into_iter().map(|(metric, _)| metric).collect::<Vec<_>>();
        let found = known.iter().find(|known| known.name == metric).ok_or_else(|| {
            let names: Vec<&str> = known.iter().map(|known| known.name).collect();
            format!("there is no metric `{}`{}", clean(metric), did_you_mean(metric, &names))
        })?;
        let known = STATS.into_iter().find(|known| known.word() == stat);
        let stat = known.ok_or("the statistic must be p50, p90, p99 or mean")?;
        let number = percent.trim_start_matches("+-").trim_start_matches('±').strip_suffix('%');
        let percent = number.and_then(|number| number.parse().ok());
        let percent = percent.filter(|percent| (0.01..=100.0).contains(percent));
        let percent = percent.ok_or("the precision must be from ±0.01% to ±100%, e.g. ±5%")?;
        Ok(Self { metric: found, stat, percent })
    }
}

impl fmt::Display for Precision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let metric = self.metric.name;
        write!(f, "{metric}:{}:±{}%", self.stat.word(), self.percent)
    }
}

/// How a sweep stopped by itself.
pub(crate) struct Adaptive {
    /// When it was to stop.
    pub until: Precision,
    /// Whether that is why it stopped.
    pub reached: bool,
    /// The most seeds that it would have taken.
    pub most: u64,
    /// The statistic at each point; `None` where it is not known.
    pub found: Vec<Option<Attained>>,
}

impl Adaptive {
    /// What readers of its intervals must know.
    pub(crate) const NOTE: &str = "stopping was adaptive, which these intervals allow for; others are slightly too \
                            narrow";
}

#[cfg(test)]
mod tests {
    use reports::stats::Observation;
    use sim_core::setup::Setup;
    use sim_core::time::Duration;

    use super::*;

    #[test]
    fn a_precision_is_read_as_it_is_written() {
        for text in ["unavailable_ms:p99:±5%", "msgs_count:mean:±0.5%"] {
            let precision: Precision = text.parse().expect(text);
            assert_eq!(precision.to_string(), text);
            assert_eq!(text.replace('±', "").parse(), Ok(precision.clone()));
            assert_eq!(text.replace('±', "+-").parse(), Ok(precision));
        }
        for (text, says) in [
            ("unavailable_ms", "write"),
            ("unavailable:p99:5%", "did you mean `unavailable_ms`"),
            ("unavailable_ms:max:5%", "p50, p90"),
            ("unavailable_ms:p99:0%", "±0.01%"),
            ("unavailable_ms:p99:nan%", "±0.01%"),
            ("unavailable_ms:p99:5", "±0.01%"),
        ] {
            let error = text.parse::<Precision>().expect_err(text);
            assert!(error.contains(says), "{text}: {error}");
        }
    }

    #[test]
    fn rounds_double_and_end_with_all_seeds() {
        assert_eq!(Precision::looks(1_234), [100, 200, 400, 800, 1_234]);
        assert_eq!((Precision::looks(100), Precision::looks(7)), (vec![100], vec![7]));
    }

    #[test]
    fn a_sample_is_precise_when_its_interval_is_narrow_and_located() {
        let precision: Precision = "unavailable_ms:p50:±5%".parse().expect("a precision");
        let reached = |values: &mut dyn Iterator<Item = Observation>| {
            let setup = Setup::new(3, Duration::from_secs(1));
            let mut aggregate = Aggregate::new(&setup, &[], [precision.metric.name]);
            aggregate.samples.insert(precision.metric.name, values.collect());
            precision.found(&aggregate, 5).is_some_and(|found| precision.is_reached(&found))
        };
        let spread = |count: u32| {
            (0..count).map(move |index| Observation {
                value: 100.0 + f64::from(index) * 100.0 / f64::from(count),
                censored: false,
            })
        };
        assert!(!reached(&mut spread(4)), "too few");
        assert!(!reached(&mut spread(40)), "the interval is about a third of its values");
        assert!(reached(&mut spread(1_000)));
        let mut half = spread(1_000)
            .map(|seen| Observation { censored: seen.value > 140.0, value: seen.value });
        assert!(!reached(&mut half), "the median is beyond what was watched");
    }
}
