//! Paired comparison: differences in metrics between two sides that ran the same seeds.
//!
//! A time that was watched in vain is no time: a pair with such a side is left out of the
//! difference and counted, and where one side ended less often than the other, what is left speaks
//! of its easier runs, so nothing is called better for it.

use std::collections::BTreeMap;

use reports::stats::{
    Compared, Difference, Interval, Observation, PAIRED_RESAMPLES, TooFew, holm, is_share,
    paired_difference,
};
use sim_core::fault::FaultSpec;
use sim_core::meaning::Better;

use crate::base::key;
use crate::base::lists::distinct;
use crate::base::registry::{self, kind_of_answer};
use crate::base::status::Status;
use crate::load::expect::Stat;
use crate::load::point::{AllSettings, Point};
use crate::load::question::is_latency;
use crate::load::tolerance::Tolerance;
use crate::runs::plan::Plan;

/// One side of a comparison.
#[derive(Debug)]
pub(crate) struct Side {
    /// What people call it.
    pub label: String,
    /// The names of the metrics.
    pub metrics: Vec<String>,
    /// Its points, by what was swept; a side without a sweep has one.
    pub points: Vec<(String, Runs)>,
    /// What is known of its protocol; nothing of a folder that holds tables alone.
    pub about: Option<About>,
}

/// What has to be alike for a fair comparison, or to be told.
#[derive(Clone, Debug)]
pub(crate) struct About {
    /// The problem that the protocol solves.
    pub problem: &'static str,
    /// Whether its clients reach it over the network; otherwise each sits at a node.
    pub clients_on_network: bool,
    /// How many faults it survives, for each number of nodes that it runs with.
    pub survives: Vec<(u32, Tolerance)>,
    /// The settings of its first point, with all defaults.
    pub settings: AllSettings,
    /// The schedule of faults of that point.
    pub faults: Vec<FaultSpec>,
}

impl About {
    /// What a plan of one protocol says; nothing if it has several.
    pub(crate) fn of(plan: &Plan) -> Option<Self> {
        Self::of_points(plan.points.iter())
    }

    /// The same of some points.
    pub(crate) fn of_points<'a>(points: impl Iterator<Item = &'a Point> + Clone) -> Option<Self> {
        let first = points.clone().next()?;
        if points.clone().any(|point| point.entry.name != first.entry.name) {
            return None;
        }
        let fixed = points.filter(|point| point.simulation.has_fixed_tolerance());
        let survives = distinct(fixed.map(|point| {
            (point.simulation.setup().nodes, Tolerance::of(&point.simulation.contract()))
        }));
        Some(Self {
            problem: first.entry.problem,
            clients_on_network: first.entry.traits.clients_on_network
                || first.get(key::CLIENTS_AT).is_some_and(|at| at == "network"),
            survives,
            settings: first.all_settings(),
            faults: first.simulation.setup().faults.clone(),
        })
    }
}

/// Whether a metric means the same for two sides: the latency of a one-time decision is not that of a
/// replicated log. What nothing is known of is taken as it is.
pub(crate) fn is_comparable(metric: &str, base: &Side, other: &Side) -> bool {
    let kind =
        |side: &Side| side.about.as_ref().map(|about| kind_of_answer(about.problem).to_owned());
    match (kind(base), kind(other)) {
        (Some(ours), Some(theirs)) => ours == theirs || !is_latency(metric),
        _ => true,
    }
}

/// A statistic to compare.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Wanted {
    /// The metric.
    pub metric: String,
    /// Its statistic.
    pub stat: Stat,
    /// The largest difference that the scenario calls none.
    pub margin: Option<f64>,
    /// Whether it belongs to the answer, and is corrected for the number of those alone.
    pub is_asked: bool,
}

/// The runs of one point, by seed.
pub(crate) type Runs = BTreeMap<u64, Run>;

/// What one run showed.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    /// The word for its verdict.
    pub verdict: &'static str,
    /// The metrics, in the order of the side's; `None` where there was nothing to measure.
    pub values: Vec<Option<Observation>>,
}

/// The pairs of one metric.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pairs {
    /// Both sides, where both ended.
    pub values: Vec<(f64, f64)>,
    /// Seeds that only the first side watched in vain.
    pub censored_base: u64,
    /// Seeds that only the second side watched in vain.
    pub censored_other: u64,
    /// Seeds that both watched in vain.
    pub censored_both: u64,
}

impl Pairs {
    /// The pairs of a metric over all seeds that both sides ran.
    pub(crate) fn of(base: (&Side, &Runs), other: (&Side, &Runs), metric: &str) -> Self {
        let column = |side: &Side| side.metrics.iter().position(|name| name == metric);
        let (first, second) = (column(base.0), column(other.0));
        let mut pairs = Self::default();
        for (seed, run) in base.1 {
            let Some(twin) = other.1.get(seed) else { continue };
            let one = first.and_then(|column| run.values[column]);
            let two = second.and_then(|column| twin.values[column]);
            // A seed at which a side had nothing to measure is no pair.
            let (Some(one), Some(two)) = (one, two) else { continue };
            match (one.censored, two.censored) {
                (false, false) => pairs.values.push((one.value, two.value)),
                (true, false) => pairs.censored_base += 1,
                (false, true) => pairs.censored_other += 1,
                (true, true) => pairs.censored_both += 1,
            }
        }
        pairs
    }

    /// How many pairs are left out because a side did not end.
    pub(crate) const fn censored(&self) -> u64 {
        self.censored_base + self.censored_other + self.censored_both
    }
}

/// What a difference means.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Meaning {
    /// The second side is better.
    Better,
    /// The second side is worse.
    Worse,
    /// They differ, and neither way is better.
    Different,
    /// The interval covers 0, or Holm's correction leaves too little evidence.
    Same,
    /// The whole interval lies within the margin that the scenario states.
    Alike,
    /// The pairs do not tell.
    Open,
}

impl Meaning {
    /// The mark that tables use.
    pub(crate) const fn mark(self) -> &'static str {
        match self {
            Self::Better => "✓",
            Self::Worse => "✗",
            Self::Different => "≠",
            Self::Same | Self::Alike => "=",
            Self::Open => "?",
        }
    }

    /// The word that machines read.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Better => "better",
            Self::Worse => "worse",
            Self::Different => "different",
            Self::Same => "not distinguishable",
            Self::Alike => "alike",
            Self::Open => "inconclusive",
        }
    }
}

/// One metric of one side against the first side, at one point.
#[derive(Debug)]
pub(crate) struct Row {
    /// What was swept there; empty without a sweep.
    pub point: String,
    /// The first side.
    pub base: String,
    /// The side that is compared with it.
    pub other: String,
    /// The metric.
    pub metric: String,
    /// The statistic.
    pub stat: Stat,
    /// The pairs that it is about.
    pub pairs: Pairs,
    /// The difference, or why there is none.
    pub found: Result<Difference, TooFew>,
    /// Its p-value after Holm's correction over all rows.
    pub corrected: Option<f64>,
    /// What it means.
    pub meaning: Meaning,
    /// The largest difference that the scenario calls none.
    pub margin: Option<f64>,
    /// Whether it belongs to the answer.
    pub is_asked: bool,
    /// Whether the metric means the same for both sides.
    pub is_comparable: bool,
}

/// Compares every other side with the first, at each point, in each metric.
pub(crate) fn rows(sides: &[Side], metrics: &[Wanted]) -> Vec<Row> {
    let Some((base, others)) = sides.split_first() else { return Vec::new() };
    let mut rows = Vec::new();
    for (at, (point, runs)) in base.points.iter().enumerate() {
        for other in others {
            for Wanted { metric, stat, margin, is_asked } in metrics {
                let pairs = Pairs::of((base, runs), (other, &other.points[at].1), metric);
                if pairs.values.is_empty() && pairs.censored() == 0 {
                    continue;
                }
                let found = compared(*stat).map_or(Err(TooFew { have: 0, need: 0 }), |what| {
                    let is_mean_share = what == Compared::Mean && is_share(metric);
                    let what = if is_mean_share { Compared::Share } else { what };
                    paired_difference(&pairs.values, what)
                });
                rows.push(Row {
                    point: point.clone(),
                    base: base.label.clone(),
                    other: other.label.clone(),
                    metric: metric.clone(),
                    stat: *stat,
                    pairs,
                    found,
                    corrected: None,
                    meaning: Meaning::Open,
                    margin: *margin,
                    is_asked: *is_asked,
                    is_comparable: is_comparable(metric, base, other),
                });
            }
        }
    }
    correct(&mut rows);
    rows
}

/// The statistic as it is compared; the extremes of a sample cannot be resampled.
pub(crate) const fn compared(stat: Stat) -> Option<Compared> {
    match stat {
        Stat::Mean => Some(Compared::Mean),
        Stat::P50 => Some(Compared::Quantile(0.5)),
        Stat::P90 => Some(Compared::Quantile(0.9)),
        Stat::P99 => Some(Compared::Quantile(0.99)),
        Stat::Min | Stat::Max => None,
    }
}

/// The two-sided p-value of the sign test, where the side that won more often won so many of `all` pairs.
pub(super) fn sign_test(wins: u64, all: u64) -> f64 {
    let factorial = |count: u64| libm::lgamma(count as f64 + 1.0);
    let ways = |hits: u64| factorial(all) - factorial(hits) - factorial(all - hits);
    let chance = |hits: u64| libm::exp(ways(hits) - all as f64 * std::f64::consts::LN_2);
    2.0 * (wins..=all).map(chance).sum::<f64>()
}

/// The p-value of a row among so many tests. That of the bootstrap has a floor, which a correction for more than a
/// hundred tests lifts above the risk. The sign test has none, and takes its place there.
fn p_value(row: &Row, found: &Difference, tests: usize) -> f64 {
    let floor = 2.0 / (PAIRED_RESAMPLES + 1) as f64;
    let is_quantile = matches!(compared(row.stat), Some(Compared::Quantile(_)));
    if !is_quantile || found.p > floor || floor * (tests as f64) <= 1.0 - reports::stats::LEVEL {
        return found.p;
    }
    let signs = row.pairs.values.iter().map(|(base, other)| (other - base) * found.absolute.0);
    let wins = signs.clone().filter(|sign| *sign > 0.0).count() as u64;
    let losses = signs.filter(|sign| *sign < 0.0).count() as u64;
    found.p.min(sign_test(wins, wins + losses))
}

/// Corrects the p-values, and says what each row means. The rows of the answer are corrected for their
/// number, the others for theirs: how much else is shown does not weaken what was asked.
pub(super) fn correct(rows: &mut [Row]) {
    for is_asked in [true, false] {
        let mut family: Vec<&mut Row> =
            rows.iter_mut().filter(|row| row.is_asked == is_asked && row.found.is_ok()).collect();
        let of_row = |row: &&mut Row| Some(p_value(row, row.found.as_ref().ok()?, family.len()));
        let p_values: Vec<f64> = family.iter().filter_map(of_row).collect();
        for (row, p) in family.iter_mut().zip(holm(&p_values)) {
            row.corrected = Some(p);
            if let Ok(found) = row.found {
                row.meaning = meaning(row, &found);
            }
        }
    }
}

fn meaning(row: &Row, found: &Difference) -> Meaning {
    if let (Some(margin), Interval { lo: Some(lo), hi: Some(hi) }) = (row.margin, found.absolute.1)
        && row.pairs.censored() == 0
        && lo >= -margin
        && hi <= margin
    {
        return Meaning::Alike;
    }
    let risk = 1.0 - reports::stats::LEVEL;
    let rises = match found.absolute.1 {
        Interval { lo: Some(lo), .. } if lo > 0.0 => true,
        Interval { hi: Some(hi), .. } if hi < 0.0 => false,
        Interval { lo: None, hi: None } => return Meaning::Open,
        _ => return Meaning::Same,
    };
    if row.corrected.is_none_or(|p| p > risk) {
        return Meaning::Same;
    }
    // What did not end took longer than all that did: runs that are left out on one side speak against a
    // difference that points to the other.
    let (base, other) = (row.pairs.censored_base, row.pairs.censored_other);
    if if rises { base > other } else { other > base } {
        return Meaning::Open;
    }
    match registry::meaning(&row.metric).better {
        Better::Neither(_) => Meaning::Different,
        Better::More if rises => Meaning::Better,
        Better::Less if !rises => Meaning::Better,
        _ => Meaning::Worse,
    }
}

/// A limit on how much worse a metric may get: `metric:stat:limit`.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Threshold {
    /// The metric.
    pub metric: String,
    /// The statistic.
    pub stat: Stat,
    /// As it was written.
    pub written: String,
    limit: f64,
    relative: bool,
}

impl Threshold {
    /// Reads `unavailable_ms:p99:+5%`, `failover_ms:mean:+20ms` or `ops_ok_count:mean:-3`: the
    /// sign says which way is worse.
    ///
    /// # Errors
    /// What is wrong with it.
    pub(crate) fn read(text: &str) -> Result<Self, String> {
        let shape = "write a metric, a statistic and a limit, as in 'outage=p99 +5%'";
        let long = crate::load::phrase::with_colons(text);
        let mut parts = long.splitn(3, ':');
        let (Some(metric), Some(stat), Some(limit)) = (parts.next(), parts.next(), parts.next())
        else {
            return Err(format!("`{text}` is not a threshold: {shape}"));
        };
        let stat = stat_of(stat)?;
        let plain = limit.strip_prefix(['+', '-']).unwrap_or(limit);
        let (amount, relative) = match plain.strip_suffix('%') {
            Some(share) => (share.trim().parse::<f64>().ok().map(|share| share / 100.0), true),
            None if metric.ends_with("_ms") => (crate::load::limit::time(plain).ok(), false),
            None => (plain.parse::<f64>().ok(), false),
        };
        let amount = amount.filter(|amount| amount.is_finite() && *amount >= 0.0);
        let amount = amount
            .ok_or_else(|| format!("`{limit}` is not a limit: write +5%, -5%, +20ms or +3"))?;
        let limit = if limit.starts_with('-') { -amount } else { amount };
        let (metric, written) = (metric.to_owned(), text.to_owned());
        Ok(Self { metric, stat, written, limit, relative })
    }

    /// What a comparison says of it: 12 if the whole interval lies beyond the limit, 0 if all of it lies within, and
    /// else 20.
    #[cfg(test)]
    pub(crate) fn code(&self, row: &Row) -> u8 {
        self.status(row).code()
    }

    /// Whether it limits a fall. The sign alone tells: -0 has one, too.
    pub(crate) const fn is_of_fall(&self) -> bool {
        self.limit.is_sign_negative()
    }

    /// The change that it limits, with its interval, and whether these are shares of the first side's value.
    pub(crate) fn change(&self, found: &Difference) -> ((f64, Interval), bool) {
        match found.relative.filter(|_| self.relative) {
            Some(relative) => (relative, true),
            None => (found.absolute, false),
        }
    }

    pub(crate) fn status(&self, row: &Row) -> Status {
        let Ok(found) = row.found.as_ref() else { return Status::Undecided };
        let ((_, Interval { lo, hi }), is_relative) = self.change(found);
        let limit = match (self.relative, is_relative) {
            // Any share of 0 is 0.
            (true, false) if found.base == 0.0 => 0.0,
            (true, false) => return Status::Undecided,
            _ => self.limit,
        };

        let is_beyond = |end: f64| if self.is_of_fall() { end < limit } else { end > limit };
        let (best, worst) = if self.is_of_fall() { (hi, lo) } else { (lo, hi) };
        // Its times may look no worse, although more of them never ended.
        let hides_runs = row.pairs.censored_other > row.pairs.censored_base;
        if !row.is_comparable {
            Status::Undecided
        } else if best.is_some_and(is_beyond) {
            Status::Missed
        } else if worst.is_none_or(is_beyond) || hides_runs {
            Status::Undecided
        } else {
            Status::Pass
        }
    }
}

/// A statistic that can be compared, by its name.
///
/// # Errors
/// That it is none.
pub(crate) fn stat_of(word: &str) -> Result<Stat, String> {
    let all = [Stat::Mean, Stat::P50, Stat::P90, Stat::P99];
    all.into_iter().find(|stat| stat.word() == word).ok_or_else(|| {
        let shown = crate::base::diagnostic::clean(word);
        format!("`{shown}` is not a statistic that can be compared: write mean, p50, p90 or p99")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn side(label: &str, values: impl IntoIterator<Item = (f64, bool)>) -> Side {
        let run = |(value, censored)| Run {
            verdict: "pass",
            values: vec![Some(Observation { value, censored }), None],
        };
        let runs = (0..).zip(values.into_iter().map(run)).collect();
        let metrics = vec!["failover_ms".to_owned(), "ops_count".to_owned()];
        Side { label: label.to_owned(), metrics, points: vec![(String::new(), runs)], about: None }
    }

    fn wanted(metric: &str) -> Wanted {
        Wanted { metric: metric.to_owned(), stat: Stat::Mean, margin: None, is_asked: true }
    }

    fn one(base: Side, other: Side) -> Row {
        let mut rows = rows(&[base, other], &["failover_ms", "ops_count"].map(wanted));
        assert_eq!(rows.len(), 1, "what nobody measured is no row");
        rows.remove(0)
    }

    #[test]
    fn a_clear_difference_of_medians_survives_many_tests() {
        let sides = [side("a", times(0.0)), side("b", times(30.0))];
        let median = [Wanted { stat: Stat::P50, ..wanted("failover_ms") }];
        let one = rows(&sides, &median).remove(0);
        let copy = |_| Row {
            point: String::new(),
            base: String::new(),
            other: String::new(),
            metric: one.metric.clone(),
            pairs: Pairs::of(
                (&sides[0], &sides[0].points[0].1),
                (&sides[1], &sides[1].points[0].1),
                &one.metric,
            ),
            ..one
        };
        let mut many: Vec<Row> = (0..300).map(copy).collect();
        correct(&mut many);
        assert!(many.iter().all(|row| row.meaning == Meaning::Worse));
    }

    fn times(shift: f64) -> impl Iterator<Item = (f64, bool)> {
        (0..50)
            .map(move |at| (100.0 + f64::from(at * at % 23) + shift * f64::from(1 + at % 3), false))
    }

    /// Times that an attack takes are longer the better, and a later answer is worse.
    #[test]
    fn the_same_difference_means_what_the_metric_means() {
        let meaning = |metric: &str, shift: f64| {
            let mut sides = [side("a", times(0.0)), side("b", times(shift))];
            sides.iter_mut().for_each(|side| side.metrics = vec![metric.to_owned(), String::new()]);
            rows(&sides, &[wanted(metric)])[0].meaning
        };
        for (metric, later) in [
            ("decide_p50_ms", Meaning::Worse),
            ("first_success_ms", Meaning::Better),
            ("last_learned_ms", Meaning::Different),
            ("nobody_knows_it_ms", Meaning::Different),
        ] {
            assert_eq!(meaning(metric, 5.0), later, "{metric}");
            let earlier = match later {
                Meaning::Worse => Meaning::Better,
                Meaning::Better => Meaning::Worse,
                other => other,
            };
            assert_eq!(meaning(metric, -5.0), earlier, "{metric}");
        }
    }

    #[test]
    fn a_time_that_went_down_is_better_and_one_that_went_up_is_worse() {
        assert_eq!(one(side("a", times(0.0)), side("b", times(-5.0))).meaning, Meaning::Better);
        let row = one(side("a", times(0.0)), side("b", times(5.0)));
        assert_eq!((row.meaning, row.pairs.values.len()), (Meaning::Worse, 50));
        assert_eq!(one(side("a", times(0.0)), side("b", times(0.0))).meaning, Meaning::Same);
    }

    #[test]
    fn only_a_margin_makes_two_sides_alike() {
        let meaning = |shift: f64, margin: Option<f64>| {
            let sides = [side("a", times(0.0)), side("b", times(shift))];
            rows(&sides, &[Wanted { margin, ..wanted("failover_ms") }])[0].meaning
        };
        assert_eq!(meaning(0.0, None), Meaning::Same);
        assert_eq!(meaning(0.0, Some(1.0)), Meaning::Alike);
        // It differs for certain, by about 0.2, which the scenario calls no difference.
        assert_eq!(meaning(0.1, Some(1.0)), Meaning::Alike);
        assert_eq!(meaning(5.0, Some(1.0)), Meaning::Worse);
    }

    #[test]
    fn what_else_is_shown_does_not_weaken_the_answer() {
        let sides = [side("a", times(0.0)), side("b", times(5.0))];
        let other = |_| Wanted { is_asked: false, ..wanted("failover_ms") };
        let metrics: Vec<Wanted> =
            std::iter::once(wanted("failover_ms")).chain((0..9).map(other)).collect();
        let rows = rows(&sides, &metrics);
        let found = rows[0].found.as_ref().expect("a difference");
        assert_eq!(rows[0].corrected, Some(found.p));
        assert_eq!(rows[1].corrected, Some(found.p * 9.0));
    }

    #[test]
    fn a_latency_is_compared_where_an_answer_means_the_same() {
        let about = |problem| About {
            problem,
            clients_on_network: false,
            survives: Vec::new(),
            settings: AllSettings::default(),
            faults: Vec::new(),
        };
        let of = |problem| Side { about: Some(about(problem)), ..side("a", times(0.0)) };
        let (vote, log, store) = (of("decision"), of("log"), of("kv"));
        assert!(!is_comparable("decide_p50_ms", &vote, &log));
        assert!(is_comparable("msgs_count", &vote, &log));
        assert!(is_comparable("decide_p50_ms", &store, &log));
        assert!(is_comparable("decide_p50_ms", &side("folder", times(0.0)), &log));
    }

    #[test]
    fn who_ends_less_often_is_not_called_better() {
        let censored =
            |from: usize| times(-5.0).enumerate().map(move |(at, (value, _))| (value, at >= from));
        let row = one(side("a", times(0.0)), side("b", censored(45)));
        assert_eq!((row.pairs.values.len(), row.pairs.censored_other), (45, 5));
        assert_eq!(row.meaning, Meaning::Open);
        // Where neither ends nothing speaks for either.
        let base = times(0.0).enumerate().map(|(at, (value, _))| (value, at >= 45));
        let row = one(side("a", base), side("b", censored(45)));
        assert_eq!((row.pairs.censored_both, row.meaning), (5, Meaning::Better));
    }

    #[test]
    fn only_a_whole_interval_decides_a_threshold() {
        let worse = one(side("a", times(0.0)), side("b", times(5.0)));
        let code = |text: &str, row: &Row| Threshold::read(text).expect(text).code(row);
        // The mean goes from about 111 to about 121: by 9 % or 10 ms.
        assert_eq!(code("failover_ms:mean:+5%", &worse), 12);
        assert_eq!(code("failover_ms:mean:+5ms", &worse), 12);
        assert_eq!(code("failover_ms:mean:+9%", &worse), 20, "the interval straddles it");
        assert_eq!(code("failover_ms:mean:+20ms", &worse), 0);
        let better = one(side("a", times(0.0)), side("b", times(-5.0)));
        assert_eq!(code("failover_ms:mean:-5%", &better), 12, "a minus says that less is worse");
        assert_eq!(code("failover_ms:mean:+0%", &better), 0);
        for limit in ["-0%", "-0.0%", "-0ms"] {
            let text = format!("failover_ms:mean:{limit}");
            assert_eq!((code(&text, &better), code(&text, &worse)), (12, 0), "{limit}");
        }
        let ended = times(-5.0).enumerate().map(|(at, (value, _))| (value, at >= 45));
        let fewer = one(side("a", times(0.0)), side("b", ended));
        assert_eq!(code("failover_ms:mean:+5%", &fewer), 20);
        let two = one(side("a", times(0.0).take(1)), side("b", times(5.0).take(1)));
        assert_eq!(code("failover_ms:mean:+5%", &two), 20, "one pair tells nothing");
    }

    #[test]
    fn what_is_no_threshold_is_told_how_to_write_one() {
        for (text, says) in [
            ("failover_ms", "a statistic and a limit"),
            ("failover_ms:max:+5%", "mean, p50, p90 or p99"),
            ("failover_ms:p99:5", "not a limit"),
            ("failover_ms:p99:+x%", "not a limit"),
            ("failover_ms:p99:+-5%", "not a limit"),
            ("msgs_count:p99:+5ms", "not a limit"),
        ] {
            let error = Threshold::read(text).expect_err(text);
            assert!(error.contains(says), "{text}: {error}");
        }
    }
}
