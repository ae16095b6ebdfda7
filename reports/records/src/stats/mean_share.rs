//! Mean of values from 0 to 1, with two intervals: one that describes the values, and a cautious one that assumes
//! nothing but their bounds.
//!
//! The first is that of any mean ([`Moments`]). The cautious one is Gaffke's ("Three test statistics for a nonparametric one-sided hypothesis on the
//! mean of a nonnegative variable", Mathematical Methods of Statistics 14(4), 2005): its upper end is
//! the 97.5 % quantile of the mean of the sample and one more value, 1, under random weights (flat
//! Dirichlet); the lower end likewise with one more 0. For hits and misses it is the exact interval
//! of Clopper and Pearson; values that vary less have a narrower one. That it holds for every
//! distribution is proved for hits and misses; for others no counterexample is known, and
//! `stats::coverage` tries some. It always allows for runs of a kind that was not seen, so it stays wide where
//! values hardly vary. Hits and misses have this one alone.

use std::collections::BTreeMap;

use super::moments::Moments;
use super::proportion::percent;
use super::weighted::Weighted;
use super::{Confidence, Interval};

/// Values this close to each other (1 of so many) are remembered as their mean.
const BINS: f64 = 4096.0;

/// Values from 0 to 1, added up; a million take as much memory as some thousands.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MeanShare {
    sum: f64,
    count: u64,
    moments: Moments,
    /// Those between 0 and 1.
    parts: u64,
    /// Those that were no shares.
    others: u64,
    /// How many values there are in each bin, and their sum.
    bins: BTreeMap<u16, (u64, f64)>,
}

impl MeanShare {
    /// Counts a value.
    pub fn record(&mut self, value: f64) {
        if (0.0..=1.0).contains(&value) {
            self.sum += value;
            self.count += 1;
            self.moments.record(value);
            self.parts += u64::from(value > 0.0 && value < 1.0);
            let (count, sum) = self.bins.entry((value * BINS) as u16).or_default();
            *count += 1;
            *sum += value;
        } else {
            self.others += 1;
        }
    }

    /// The mean, 0 to 1; `None` if there are no values, or some that are no shares.
    pub fn mean(&self) -> Option<f64> {
        (self.others == 0 && self.count > 0).then(|| self.sum / self.count as f64)
    }

    /// Whether every value is 0 or 1.
    pub(crate) const fn are_hits_and_misses(&self) -> bool {
        self.parts == 0
    }

    /// The 95 % interval of the mean, each end 0 to 1, if no kind of run is missing; `None` for few values or for
    /// equal ones.
    pub fn interval(&self) -> Option<Interval> {
        self.interval_at(Confidence::USUAL)
    }

    /// The 95 % interval of the mean, each end 0 to 1, whatever other runs may bring.
    pub fn cautious(&self) -> Option<Interval> {
        self.cautious_at(Confidence::USUAL)
    }

    /// The interval of which one can be so sure.
    pub(super) fn interval_at(&self, confidence: Confidence) -> Option<Interval> {
        if self.are_hits_and_misses() {
            return self.cautious_at(confidence);
        }
        self.mean()?;
        let Interval { lo, hi } = self.moments.interval_at(confidence)?;
        let within = |end: f64| end.clamp(0.0, 1.0);
        Some(Interval { lo: lo.map(within), hi: hi.map(within) })
    }

    pub(super) fn cautious_at(&self, confidence: Confidence) -> Option<Interval> {
        self.mean()?;
        let (lo, hi) = self.ends(confidence);
        Some(Interval { lo: Some(lo), hi: Some(hi) })
    }

    fn ends(&self, confidence: Confidence) -> (f64, f64) {
        (self.weighted(false).end(confidence), 1.0 - self.weighted(true).end(confidence))
    }

    /// The two-sided p-value of the hypothesis that the mean is `share`, strictly between 0 and 1.
    pub(super) fn p_value(&self, share: f64) -> f64 {
        let from = |top, share| self.weighted(top).score(share);
        let score = from(false, share).max(from(true, 1.0 - share));
        libm::erfc(score / std::f64::consts::SQRT_2).min(1.0)
    }

    /// The sample as distances from an end of the range.
    fn weighted(&self, from_top: bool) -> Weighted {
        let distance = |(count, sum): &(u64, f64)| {
            let mean = sum / *count as f64;
            (if from_top { 1.0 - mean } else { mean }, *count as f64)
        };
        Weighted::new(self.bins.values().map(distance))
    }

    /// What a person should read, with two digits of what is uncertain: `76.6 % (72.6–80.2 %)`,
    /// `0 % (≤ 0.74 %)`; `83 %` if all values are alike.
    pub fn text(&self) -> Option<String> {
        let mean = self.mean()?;
        let Some(Interval { lo: Some(lo), hi: Some(hi) }) = self.interval() else {
            if self.moments.alike().is_none() {
                return Some(format!("{} % (too few runs)", percent(mean)));
            }
            // What all runs have is known to all its digits.
            let digits = format!("{:.2}", mean * 100.0);
            return Some(format!("{} %", digits.trim_end_matches('0').trim_end_matches('.')));
        };
        if mean <= 0.0 {
            return Some(format!("0 % (≤ {} %)", percent(hi)));
        }
        if mean >= 1.0 {
            return Some(format!("100 % (≥ {} %)", percent(lo)));
        }
        let half = (hi - lo) * 50.0;
        let decimals = usize::try_from(1 - libm::floor(libm::log10(half)) as i32).unwrap_or(0);
        let [mean, lo, hi] = [mean, lo, hi].map(|share| format!("{:.decimals$}", share * 100.0));
        Some(format!("{mean} % ({lo}–{hi} %)"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(values: impl IntoIterator<Item = f64>) -> MeanShare {
        let mut mean = MeanShare::default();
        values.into_iter().for_each(|value| mean.record(value));
        mean
    }

    fn check(mean: &MeanShare, lo: f64, hi: f64, slack: f64) {
        let found = mean.ends(Confidence::USUAL);
        assert!((found.0 - lo).abs() < slack && (found.1 - hi).abs() < slack, "{found:?}");
    }

    #[test]
    fn hits_and_misses_have_the_exact_interval_of_clopper_and_pearson() {
        let hits = |hits, total| of((0..total).map(|run| f64::from(u8::from(run < hits))));
        // Newcombe (1998), table I, method 5; one end of the last is 1 − 0.025^(1/3).
        check(&hits(81, 263), 0.2527, 0.3676, 1e-4);
        check(&hits(15, 148), 0.0578, 0.1617, 1e-4);
        check(&hits(0, 20), 0.0, 0.1684, 1e-3);
        check(&hits(1, 29), 0.0009, 0.1776, 1e-3);
        check(&hits(3, 3), 0.2924, 1.0, 3e-3);
        assert_eq!(hits(383, 500).text().as_deref(), Some("76.6 % (72.6–80.2 %)"));
    }

    #[test]
    fn the_approximation_agrees_with_the_exact_quantile() {
        /// The probability that the mean under random weights is below `limit`, by the race of the
        /// exponential variables of which the weights are made: of two that are left, the one that
        /// is used up first is forgotten, and the other knows nothing of it.
        fn below(sample: &[f64], limit: f64) -> f64 {
            let with_end = || std::iter::once(&0.0).chain(sample);
            let under = with_end().filter(|x| **x < limit).map(|x| limit - x);
            let over: Vec<f64> = with_end().filter(|x| **x >= limit).map(|x| x - limit).collect();
            let mut wins = vec![0.0; over.len() + 1];
            for under in under {
                wins[0] = 1.0;
                for (at, over) in over.iter().enumerate() {
                    wins[at + 1] = (under * wins[at] + over * wins[at + 1]) / (under + over);
                }
            }
            wins[over.len()]
        }
        for sample in [
            vec![0.1, 0.4, 0.9],
            vec![0.5; 3],
            vec![0.83; 10],
            vec![0.0, 1.0, 1.0, 0.3, 0.2, 0.9, 1.0],
            (0..50).map(|at| f64::from(at % 10) / 9.0).collect(),
        ] {
            let (lo, _) = of(sample.iter().copied()).ends(Confidence::USUAL);
            let risk = below(&sample, lo);
            assert!((0.0235..=0.0251).contains(&risk), "{sample:?}: {lo} {risk}");
        }
    }

    #[test]
    fn what_is_more_certain_has_more_digits() {
        let text = |count| of((0..count).map(|run| f64::from(run % 4) / 4.0)).text();
        // 0, 25, 50 and 75 % alike often: a standard deviation of 28.0 %.
        assert_eq!(text(40).as_deref(), Some("37.5 % (28.4–46.6 %)"));
        assert_eq!(text(40_000).as_deref(), Some("37.50 % (37.23–37.77 %)"));
    }

    #[test]
    fn values_that_hardly_vary_leave_room_for_one_that_was_not_seen() {
        let same = of([0.83; 10]);
        check(&same, 0.57, 0.88, 0.01);
        assert_eq!((same.text().as_deref(), same.interval()), (Some("83 %"), None));
        assert_eq!(of([0.82, 0.84]).text().as_deref(), Some("83 % (too few runs)"));
        let many = of((0..1000).map(|at| 0.82 + f64::from(at % 3) / 100.0));
        check(&many, 0.8269, 0.8308, 1e-4);
        assert_eq!(many.text().as_deref(), Some("82.999 % (82.948–83.050 %)"));
    }

    #[test]
    fn what_never_or_always_was_has_a_bound() {
        assert_eq!(of([0.0; 500]).text().as_deref(), Some("0 % (≤ 0.74 %)"));
        assert_eq!(of([1.0; 500]).text().as_deref(), Some("100 % (≥ 99.26 %)"));
    }

    #[test]
    fn a_p_value_is_5_percent_at_the_ends_of_the_interval() {
        let sample = of([0.1, 0.4, 0.9, 1.0, 0.3, 0.2]);
        let (lo, hi) = sample.ends(Confidence::USUAL);
        for end in [lo, hi] {
            assert!((sample.p_value(end) - 0.05).abs() < 1e-6, "{end}");
        }
        assert!(sample.p_value(lo / 2.0) < 0.01 && sample.p_value(0.48) > 0.5);
    }

    #[test]
    fn what_is_no_share_has_no_mean_share() {
        assert_eq!(of([]).text(), None);
        assert_eq!(of([0.5, 1.5]).text(), None);
        assert_eq!(of([0.5, f64::NAN]).mean(), None);
    }
}
