//! The figures of one configuration. None can be read as a number without saying what happens where it is not one.

use records::aggregate::Aggregate;
use records::outage::UNAVAILABLE;
use reports::stats::{ALIKE_NEEDED, CensoredSample, Observation};

use crate::findings::estimate::{interval, meaningless};
use crate::findings::evaluate::unjudged::cut_short;
use crate::findings::outage::{LostQuorum, Waits};
use crate::load::expect::Stat;
use crate::load::point::Point;

/// A statistic over the runs of a configuration.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Figure {
    /// With its 95 % confidence interval, where the runs give one.
    Value { value: f64, interval: Option<[f64; 2]> },
    /// Runs ended before this time did.
    AtLeast(f64),
    /// Why there is none.
    Missing(&'static str),
}

impl Figure {
    pub(super) fn of(metric: &str, stat: Stat, point: &Point, aggregate: &Aggregate) -> Self {
        if let Some(reason) = meaningless(metric, point, aggregate) {
            return Self::Missing(reason);
        }
        let sample = aggregate.samples.get(metric).map_or(&[][..], Vec::as_slice);
        if sample.is_empty() {
            return Self::Missing(if cut_short(aggregate) > 0 {
                "cut short"
            } else {
                "not measured"
            });
        }

        let values = sample.iter().map(|seen| seen.value);
        let censored = sample.iter().any(|seen| seen.censored);
        let seen = match stat {
            Stat::Mean => {
                Observation { value: values.sum::<f64>() / sample.len() as f64, censored }
            }
            Stat::Max => Observation { value: values.fold(f64::MIN, f64::max), censored },
            Stat::Min => Observation { value: values.fold(f64::MAX, f64::min), censored },
            Stat::P50 => CensoredSample::new(sample.iter().copied()).median().expect("a sample"),
            Stat::P90 | Stat::P99 => {
                unreachable!("no command shows the {}", stat.word())
            }
        };
        match seen {
            Observation { value, censored: true } => Self::AtLeast(value),
            Observation { value, .. } => {
                Self::Value { value, interval: interval(metric, stat, sample) }
            }
        }
    }

    pub(crate) const fn value(self) -> Option<f64> {
        if let Self::Value { value, .. } = self { Some(value) } else { None }
    }

    pub(crate) const fn interval(self) -> Option<[f64; 2]> {
        if let Self::Value { interval, .. } = self { interval } else { None }
    }
}

/// The fewest runs on which a ranking may rest.
pub(crate) const RUNS_TO_RANK: u64 = ALIKE_NEEDED as u64;

/// The longest time without a surviving write in any run. Times are in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Outage {
    /// No wait was longer than this ordinary latency.
    None(f64),
    Of(f64),
    /// It had lasted so long when its run ended, although there was a quorum; or some run has no value.
    Unfinished(f64),
    Never(LostQuorum),
}

impl Outage {
    pub(super) fn of(point: &Point, aggregate: &Aggregate) -> Self {
        let waits = Waits::of(point, aggregate);
        let sample = aggregate.samples.get(UNAVAILABLE).map_or(&[][..], Vec::as_slice);
        let longest = sample.iter().map(|seen| seen.value).fold(0.0, f64::max);
        let is_open = (sample.len() as u64) < aggregate.runs
            || cut_short(aggregate) > 0
            || sample.iter().any(|seen| seen.censored && seen.value > waits.ordinary);

        match waits.lost_quorum {
            Some(lost) => Self::Never(lost),
            None if is_open => Self::Unfinished(longest),
            None if longest <= waits.ordinary => Self::None(longest),
            None => Self::Of(longest),
        }
    }

    pub(crate) fn is_worse_than(self, other: Self) -> bool {
        let rank = |outage: Self| match outage {
            Self::None(millis) => (0, millis),
            Self::Of(millis) => (1, millis),
            Self::Unfinished(millis) => (2, millis),
            Self::Never(_) => (3, 0.0),
        };
        rank(self) > rank(other)
    }
}
