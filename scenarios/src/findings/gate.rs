//! The limits of `compare --fail-on`. Each is judged for every side and point, whether or not anything was measured
//! there, so none can vanish.

use super::compared::Compared;
use super::comparison::{Row, Runs, Side, Threshold};
use super::status::Status;
use crate::load::question::is_latency;

/// One limit, for one side against the first, at one point.
pub(crate) struct Held<'a> {
    pub(crate) threshold: &'a Threshold,
    pub(crate) side: usize,
    pub(crate) point: usize,
    /// `None` if no seed has a value on both sides.
    pub(crate) row: Option<&'a Row>,
    /// The seeds that have a value on the first side, and none on this one.
    pub(crate) lacking: usize,
    /// Whether it limits a latency, and requests pile up on either side.
    pub(crate) is_overloaded: bool,
    pub(crate) status: Status,
}

/// The verdict of a comparison with limits.
pub(crate) struct Gate<'a> {
    pub(crate) limits: Vec<Held<'a>>,
    /// The status of each side's own runs. Figures of runs that failed are no evidence for a limit.
    pub(crate) sides: Vec<Status>,
}

impl<'a> Gate<'a> {
    pub(crate) fn of(
        thresholds: &'a [Threshold],
        (compared, statuses): (&Compared<'_>, Vec<Status>),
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
                    // Under overload, a latency grows with the length of the run, so it may still exceed any limit.
                    let is_piling = |at: usize| compared.standings[at].observed.overloaded[point];
                    let is_overloaded =
                        is_latency(&threshold.metric) && (is_piling(0) || is_piling(side));
                    if is_overloaded {
                        status = status.max(Status::Undecided);
                    }
                    limits.push(Held {
                        threshold,
                        side,
                        point,
                        row,
                        lacking,
                        is_overloaded,
                        status,
                    });
                }
            }
        }
        Self { limits, sides: statuses }
    }

    pub(crate) fn status(&self) -> Status {
        let of_limits = self.limits.iter().map(|held| held.status);
        Status::of_all(of_limits.chain(self.sides.iter().copied()))
    }

    /// Without limits, a comparison only reports.
    pub(crate) fn exit_code(&self) -> u8 {
        if self.limits.is_empty() { 0 } else { self.status().code() }
    }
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
