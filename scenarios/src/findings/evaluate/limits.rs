//! Compares confidence intervals with limits, and estimates how many seeds a clear answer needs.

use records::aggregate::Aggregate;
use records::outage;
use reports::stats::{
    ALIKE_NEEDED, CensoredSample, Interval, MetricMean, Observation, Proportion, alike, metric_mean,
};

use super::enough::of_quantile;
use super::{Answer, ClaimResult, NEVER, answer_of, number, worst};
use crate::base::numbers::in_runs;
use crate::load::expect::Stat;

/// Adds how many seeds would decide a rate whose interval straddles a limit.
pub(super) fn rate_would_tell(
    found: ClaimResult,
    rate: Proportion,
    limits: [Option<f64>; 2],
) -> ClaimResult {
    match (found.answer, rate.share(), rate.interval()) {
        (Answer::Open, Some(share), Some(interval)) => {
            would_tell(found, share, interval, limits, rate.total)
        }
        _ => found,
    }
}

/// Adds about how many seeds would decide an interval of `runs` runs that straddles a limit: its width falls
/// with the square root of their number.
fn would_tell(
    found: ClaimResult,
    value: f64,
    interval: Interval,
    limits: [Option<f64>; 2],
    runs: u64,
) -> ClaimResult {
    let (Some(lo), Some(hi)) = (interval.lo, interval.hi) else {
        return found.with_note(": needs more seeds");
    };
    let straddled = limits.into_iter().flatten().filter(|limit| (lo..=hi).contains(limit));
    let factor = straddled.map(|limit| {
        // How far the interval reaches on the side of the limit, in units of how far that is.
        let reach = if limit >= value { hi - value } else { value - lo };
        let factor = reach / (limit - value).abs();
        // What never or always was has an interval that falls with the number itself.
        let is_end = lo == value || hi == value;
        if is_end { factor } else { factor * factor }
    });
    let needed = factor.fold(0.0, f64::max) * runs as f64;
    match needed {
        0.0 => found,
        ..LARGEST_HINT => {
            // Two digits: it is a guess.
            let unit = 10_u64.pow((needed as u64).checked_ilog10().unwrap_or(0).saturating_sub(1));
            let seeds = (needed as u64 / unit + 1) * unit;
            found.with_seeds("needs about", seeds)
        }
        _ => found.with_note(": too close to the limit to decide"),
    }
}

/// More seeds than this are not suggested to anybody.
const LARGEST_HINT: f64 = 1e6;

/// Where an interval lies with respect to limits; `Broken` carries the code of thresholds.
pub(super) fn within(interval: Interval, min: Option<f64>, max: Option<f64>) -> Answer {
    let above = |limit: f64| match interval {
        Interval { lo: Some(lo), .. } if lo >= limit => Answer::Holds,
        Interval { hi: Some(hi), .. } if hi < limit => Answer::Broken(12),
        _ => Answer::Open,
    };
    let below = |limit: f64| match interval {
        Interval { hi: Some(hi), .. } if hi <= limit => Answer::Holds,
        Interval { lo: Some(lo), .. } if lo > limit => Answer::Broken(12),
        _ => Answer::Open,
    };
    let answers = [min.map(above), max.map(below)];
    answer_of(worst(answers.into_iter().flatten().map(Answer::code)))
}

/// The miss of an upper limit on a time that ends only with a recovery, if the statistic is of a run that has none.
pub(super) fn without_recovery(
    name: &str,
    aggregate: &Aggregate,
    stat: Stat,
) -> Option<ClaimResult> {
    if !outage::is_part(name) && !ENDED_BY_RECOVERY.contains(&name) {
        return None;
    }
    let count = |metric: &str, is_it: fn(&&Observation) -> bool| {
        aggregate.samples.get(metric).map_or(0, |sample| sample.iter().filter(is_it).count())
    };
    // A region may be served while the others never recover.
    let endless = count(outage::VOTERS[0], |_| true).min(count(name, |seen| seen.censored)) as u64;
    let tolerated = match stat {
        Stat::Max | Stat::Mean => 0,
        Stat::P99 => aggregate.runs / 100,
        Stat::P90 => aggregate.runs / 10,
        Stat::P50 => aggregate.runs / 2,
        Stat::Min => aggregate.runs - 1,
    };
    (endless > tolerated).then(|| {
        ClaimResult::new(Answer::Broken(12), format!("{NEVER}{}", in_runs(endless, aggregate.runs)))
    })
}

/// Beside the outages, these times last for good where a quorum is lost for good.
const ENDED_BY_RECOVERY: [&str; 5] =
    ["outage_ms", "failover_ms", "failover_max_ms", "takeover_ms", "takeover_max_ms"];

/// What the runs of a point say of a statistic of a metric and its limits.
pub(super) fn metric(
    name: &str,
    aggregate: &Aggregate,
    stat: Stat,
    [min, max]: [Option<f64>; 2],
) -> ClaimResult {
    let observations = aggregate.samples.get(name).map_or(&[][..], Vec::as_slice);
    let runs = aggregate.runs;
    if observations.is_empty() {
        return ClaimResult::new(Answer::Open, format!("none of {runs} runs has a value"));
    }
    let sample = CensoredSample::new(observations.iter().copied());
    let (ended, watched) = (sample.ended(), sample.watched());
    // Of how many runs so many values come, if not every run has one.
    let seeds = |values: usize| (values as u64 * runs).div_ceil(sample.len() as u64);
    let longer = || format!(": needs a horizon above {}", aggregate.horizon);
    let estimated = |value: Option<f64>, interval| {
        let answer = within(interval, min, max);
        let found = match value {
            Some(value) => ClaimResult::of_value(answer, value),
            None => ClaimResult::new(answer, number(None)),
        };
        match value {
            _ if answer != Answer::Open => found,
            Some(value) if watched.is_empty() => {
                would_tell(found, value, interval, [min, max], runs)
            }
            _ => found.with_note(&longer()),
        }
    };
    let quantile = |q: f64| {
        let needed = of_quantile(q, [min, max]);
        match sample.quantile(q) {
            Err(too_few) => {
                ClaimResult::new(Answer::Open, too_few.to_string()).with_seeds("try", seeds(needed))
            }
            Ok(Some(value)) if sample.len() < needed => {
                let found =
                    ClaimResult::of_value(within(sample.quantile_interval(q), min, max), value);
                if found.answer != Answer::Open {
                    return found;
                }
                found.with_seeds("its interval needs at least", seeds(needed))
            }
            Ok(value) => estimated(value, sample.quantile_interval(q)),
        }
    };
    match stat {
        Stat::P50 => quantile(0.5),
        Stat::P90 => quantile(0.9),
        Stat::P99 => quantile(0.99),
        Stat::Mean if !watched.is_empty() => {
            let (many, all) = (watched.len(), sample.len());
            ClaimResult::new(Answer::Open, format!("{many} of {all} censored{}", longer()))
        }
        Stat::Mean => {
            let values: Vec<f64> =
                observations.iter().map(|observation| observation.value).collect();
            let Some(mean) = metric_mean(name, &values) else {
                return ClaimResult::new(Answer::Open, String::new());
            };
            of_mean(&mean, &values, [min, max], runs, seeds(ALIKE_NEEDED))
        }
        // The extremes of the runs that were made: no interval, but a censored run only bounds.
        Stat::Max => {
            let lo =
                ended.last().copied().into_iter().chain(watched.last().copied()).reduce(f64::max);
            let hi = ended.last().copied().filter(|_| watched.is_empty());
            let found = estimated(lo, Interval { lo, hi });
            let is_bound = watched.last().copied() == lo && found.answer != Answer::Open;
            if is_bound { found.with_note(" or more") } else { found }
        }
        Stat::Min => {
            let hi = ended.first().copied();
            let lo =
                ended.first().copied().into_iter().chain(watched.first().copied()).reduce(f64::min);
            estimated(lo, Interval { lo, hi })
        }
    }
}

/// What a mean says of its limits. Where its cautious interval does not decide, or there is none, few values decide
/// nothing, and more of them say what the answer assumes.
fn of_mean(
    mean: &MetricMean,
    values: &[f64],
    [min, max]: [Option<f64>; 2],
    runs: u64,
    needed: u64,
) -> ClaimResult {
    let found = |answer| ClaimResult::of_value(answer, mean.value);
    let is_exact = mean.cautious == Some(mean.interval);
    let cautious = mean.cautious.map_or(Answer::Open, |it| within(it, min, max));
    if cautious != Answer::Open {
        return found(cautious);
    }
    if !is_exact && values.len() < ALIKE_NEEDED {
        return found(Answer::Open).with_seeds("needs at least", needed);
    }
    let interval = match alike(values) {
        Some(value) if !is_exact => Interval { lo: Some(value), hi: Some(value) },
        _ => mean.interval,
    };
    match within(interval, min, max) {
        Answer::Open => would_tell(found(Answer::Open), mean.value, interval, [min, max], runs),
        answer => {
            found(answer).with_note(&format!(", if no run is unlike the {} seen", values.len()))
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::setup::Setup;
    use sim_core::time::Duration;

    use super::*;

    /// The answer of runs that all have a value, of which some are censored.
    fn metric(
        sample: &[Observation],
        runs: u64,
        stat: Stat,
        limits: [Option<f64>; 2],
    ) -> (Answer, String) {
        named("msgs_count", sample, runs, stat, limits)
    }

    fn named(
        name: &'static str,
        sample: &[Observation],
        runs: u64,
        stat: Stat,
        limits: [Option<f64>; 2],
    ) -> (Answer, String) {
        let mut aggregate = Aggregate::new(&Setup::new(3, Duration::from_secs(7)), &[], []);
        aggregate.runs = runs;
        aggregate.samples.insert(name, sample.to_vec());
        let found = super::metric(name, &aggregate, stat, limits);
        (found.answer, found.text())
    }

    fn same(value: f64, count: usize) -> Vec<Observation> {
        vec![Observation { value, censored: false }; count]
    }

    #[test]
    fn what_a_mean_assumes_is_told_and_below_twenty_values_it_decides_nothing() {
        let mean = |name, sample: &[Observation], limits| {
            named(name, sample, sample.len() as u64, Stat::Mean, limits)
        };
        let told = |answer, text: &str| (answer, text.to_owned());
        let open = told(Answer::Open, "7: needs at least --seeds 0..20");
        assert_eq!(mean("msgs_count", &same(7.0, 19), [None, Some(9.0)]), open);
        let seen = "7, if no run is unlike the 20 seen";
        assert_eq!(
            mean("msgs_count", &same(7.0, 20), [None, Some(9.0)]),
            told(Answer::Holds, seen)
        );
        assert_eq!(
            mean("msgs_count", &same(7.0, 20), [None, Some(6.0)]),
            told(Answer::Broken(12), seen)
        );
        // A share has bounds, which decide without that.
        let share = |limit| mean("welfare_mean_ratio", &same(0.8, 400), [Some(limit), None]);
        assert_eq!(share(0.7), told(Answer::Holds, "0.8"));
        assert_eq!(share(0.799), told(Answer::Holds, "0.8, if no run is unlike the 400 seen"));
        for few in [4, 10] {
            let few = mean("welfare_mean_ratio", &same(0.8, few), [Some(0.2), None]);
            assert_eq!(few, told(Answer::Holds, "0.8"));
        }
        // Only one run in three has a value.
        let (_, found) = named("msgs_count", &same(1.0, 3), 9, Stat::Mean, [Some(0.5), None]);
        assert_eq!(found, "1: needs at least --seeds 0..60");
    }

    /// Seven voters who are right with a probability of 0.9 decide right with 0.99727.
    #[test]
    fn runs_that_were_all_right_neither_prove_nor_refute_that_almost_all_are() {
        let right = |count, limits| {
            named("right_ratio", &same(1.0, count), count as u64, Stat::Mean, limits)
        };
        assert_eq!(right(50, [None, Some(0.9999)]).0, Answer::Open);
        let (answer, found) = right(20, [Some(0.9999), None]);
        assert_eq!(answer, Answer::Open);
        // 0.025^(1/n) is above 0.9999 from 36,887 on.
        let seeds = found.strip_prefix("1: needs about --seeds 0..").expect("a hint");
        let seeds: u64 = seeds.parse().expect("a number");
        assert!((30_000..=40_000).contains(&seeds), "{found}");
        assert_eq!(right(10, [Some(0.6), None]), (Answer::Holds, "1".to_owned()));
    }

    #[test]
    fn a_percentile_is_judged_on_its_interval_and_small_samples_say_nothing() {
        let sample = |count: u32| -> Vec<Observation> {
            let value = |index| Observation { value: f64::from(index), censored: false };
            (1..=count).map(value).collect()
        };
        let below = |count, stat, limit| {
            metric(&sample(count), u64::from(count), stat, [None, Some(limit)]).0
        };
        assert_eq!(below(1_000, Stat::P50, 600.0), Answer::Holds);
        assert_eq!(below(1_000, Stat::P50, 505.0), Answer::Open);
        assert_eq!(below(1_000, Stat::P50, 400.0), Answer::Broken(12));
        assert_eq!(below(100, Stat::P99, 1e9), Answer::Open);
        assert_eq!(below(10, Stat::Max, 10.0), Answer::Holds);
        assert_eq!(below(10, Stat::Max, 9.0), Answer::Broken(12));
        assert_eq!(metric(&[], 9, Stat::Max, [None, Some(1.0)]).0, Answer::Open);
    }

    #[test]
    fn a_censored_run_bounds_and_never_counts_as_its_bound() {
        let mut sample = vec![Observation { value: 1.0, censored: false }; 9];
        sample.push(Observation { value: 5.0, censored: true });
        let below = |limit| metric(&sample, 10, Stat::Max, [None, Some(limit)]).0;
        assert_eq!(below(4.0), Answer::Broken(12), "it took longer than 5");
        assert_eq!(below(6.0), Answer::Open, "nobody knows how much longer");
        let (answer, found) = metric(&sample, 10, Stat::Mean, [None, Some(9.0)]);
        assert_eq!(answer, Answer::Open);
        assert_eq!(found, "1 of 10 censored: needs a horizon above 7s");
    }

    #[test]
    fn who_is_not_told_is_told_how_many_seeds_would_tell() {
        let values = (0..100).map(|at| Observation { value: f64::from(at), censored: false });
        let values: Vec<Observation> = values.collect();
        let mean = |limit| metric(&values, 100, Stat::Mean, [None, Some(limit)]);
        // The mean is 49.5 and its interval reaches some 5.6 to either side.
        let assumed = "49.5, if no run is unlike the 100 seen";
        assert_eq!(mean(60.0), (Answer::Holds, assumed.to_owned()));
        let (answer, found) = mean(52.3);
        assert_eq!(answer, Answer::Open);
        let seeds = found.strip_prefix("49.5: needs about --seeds 0..").expect("a hint");
        let seeds: u64 = seeds.split(' ').next().expect("a number").parse().expect("a number");
        assert!(
            (350..=450).contains(&seeds),
            "twice the distance takes four times as many: {found}"
        );
        assert_eq!(mean(49.5).1, "49.5: too close to the limit to decide");
        let (answer, found) = metric(&values[..30], 30, Stat::P90, [None, Some(28.0)]);
        assert_eq!(answer, Answer::Open);
        assert_eq!(found, "26: its interval needs at least --seeds 0..36");
        let (_, found) = metric(&values, 100, Stat::P50, [Some(48.0), None]);
        assert!(found.contains(": needs about --seeds 0.."), "{found}");
    }
}
