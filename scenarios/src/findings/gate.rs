//! The limits of `compare --fail-on`. Each is judged for every side and point, whether or not anything was measured
//! there, so none can vanish.

use sim_core::meaning::Better;

use super::compared::{Compared, Observed};
use super::comparison::{Row, Runs, Side, Threshold};
use super::evaluate::watch::{LAST_ANSWER, Watch, Watched};
use super::ranking::sample;
use crate::base::numbers::spoken;
use crate::base::registry::meaning;
use crate::base::status::Status;

/// One limit, for one side against the first, at one point.
pub(crate) struct Held<'a> {
    pub(crate) threshold: &'a Threshold,
    pub(crate) side: usize,
    pub(crate) point: usize,
    /// `None` if no seed has a value on both sides.
    pub(crate) row: Option<&'a Row>,
    /// The seeds that have a value on the first side, and none on this one.
    pub(crate) lacking: usize,
    /// Why a change that is within the limit is no evidence.
    pub(crate) doubt: Option<String>,
    pub(crate) status: Status,
}

/// The verdict of a comparison.
pub(crate) struct Gate<'a> {
    pub(crate) limits: Vec<Held<'a>>,
    /// The status of each side's own runs. Figures of runs that failed are no evidence for a limit.
    pub(crate) sides: Vec<Status>,
}

impl<'a> Gate<'a> {
    pub(crate) fn of(
        thresholds: &'a [Threshold],
        compared: &Compared<'_>,
        statuses: Vec<Status>,
        rows: &'a [Row],
    ) -> Self {
        let (sides, mut limits) = (compared.sides, Vec::new());
        for (point, (key, base)) in sides[0].points.iter().enumerate() {
            for (side, other) in sides.iter().enumerate().skip(1) {
                for threshold in thresholds {
                    let row = rows.iter().find(|row| {
                        (&row.point, &row.other) == (key, &other.label)
                            && (&row.metric, row.stat) == (&threshold.metric, threshold.stat)
                    });
                    let pair = [(&sides[0], base), (other, &other.points[point].1)];
                    let lacking = lacking(pair, &threshold.metric);

                    let mut status = row.map_or(Status::Undecided, |row| threshold.status(row));
                    // The seeds that are left may be the easy ones.
                    if lacking > 0 && lacking > self::lacking([pair[1], pair[0]], &threshold.metric)
                    {
                        status = status.max(Status::Undecided);
                    }
                    let doubt = row.filter(|_| status.passes()).and_then(|it| {
                        harmless(threshold, thresholds).or_else(|| doubt(compared, it, side, point))
                    });
                    if doubt.is_some() {
                        status = Status::Undecided;
                    }
                    limits.push(Held { threshold, side, point, row, lacking, doubt, status });
                }
            }
        }
        Self { limits, sides: statuses }
    }

    pub(crate) fn status(&self) -> Status {
        let of_limits = self.limits.iter().map(|held| held.status);
        Status::of_all(of_limits.chain(self.sides.iter().copied()))
    }
}

/// That a limit allows any change for the worse, and no other limit on its metric forbids that.
fn harmless(threshold: &Threshold, all: &[Threshold]) -> Option<String> {
    let (sign, harm) = match (meaning(&threshold.metric).better, threshold.is_of_fall()) {
        (Better::More, false) => ('-', "fall"),
        (Better::Less, true) => ('+', "rise"),
        _ => return None,
    };
    let amount = threshold.written.rsplit([' ', ':']).next()?;
    let size = amount.trim_start_matches(['+', '-']);
    if size == amount {
        return Some(format!("{amount} has no sign: write {sign}{size} to limit a {harm}"));
    }

    let is_opposite =
        |it: &Threshold| it.metric == threshold.metric && it.is_of_fall() != threshold.is_of_fall();
    (!all.iter().any(is_opposite)).then(|| {
        format!("{amount} limits only an improvement: write {sign}{size} to limit a {harm}")
    })
}

/// Why the runs of the first side and of this one could not have shown a change of the row's figure.
fn doubt(compared: &Compared<'_>, row: &Row, side: usize, point: usize) -> Option<String> {
    let (metric, observed) =
        (row.metric.as_str(), [0, side].map(|at| &compared.standings[at].observed));
    let watched = Watched::of(metric);
    if watched == Watched::Latency && observed.iter().any(|it| it.overloaded[point]) {
        return Some("requests pile up, so it grows with the length of the run".to_owned());
    }

    let watch = |(at, observed): (usize, &Observed)| {
        let answers = sample(&compared.sides[at], point, LAST_ANSWER);
        Some(observed.watches.get(point)?.clone().until(answers.iter().map(|seen| seen.value)))
    };
    let watches = [watch((0, observed[0]))?, watch((side, observed[1]))?];
    if watched == Watched::Outage {
        // What the clients overlook must not be larger than the figures that are compared.
        let found = row.found.as_ref().ok()?;
        let figure = found.base + found.absolute.0.max(0.0);
        return watches.iter().find_map(|watch| watch.misses_an_outage(figure, figure));
    }

    // A share of the load, or a latency of its slowest part, improves with each second without the fault.
    let is_diluted =
        watched == Watched::Availability || ["decide_p99_ms", "decide_mean_ms"].contains(&metric);
    if !is_diluted && watched != Watched::Latency {
        return None;
    }
    if let Some(reason) = watches.iter().find_map(Watch::ends_before_a_fault) {
        return Some(reason);
    }
    let [before, after] = [watches[0].period_around_faults()?, watches[1].period_around_faults()?];
    (is_diluted && after > before).then(|| {
        let [before, after] = [before, after].map(spoken);
        format!(
            "the load lasts {after} instead of {before}, which dilutes a fault: set workload.until"
        )
    })
}

/// How many of the seeds that both sides ran have a value on the first one only.
fn lacking([one, other]: [(&Side, &Runs); 2], metric: &str) -> usize {
    let has_value = |(side, runs): (&Side, &Runs), seed: &u64| {
        let column = side.metrics.iter().position(|name| name == metric);
        column.is_some_and(|column| runs[seed].values[column].is_some())
    };
    let shared = one.1.keys().filter(|seed| other.1.contains_key(seed));
    shared.filter(|seed| has_value(one, seed) && !has_value(other, seed)).count()
}
