//! Two sides of a comparison in every column: where each is better, and by how much.

use records::outage::{CLIENT_OUTAGE, UNAVAILABLE};
use reports::stats::{CensoredSample, Observation};
use sim_core::meaning::{Better, Column};
use sim_core::outcome::Verdict;

use super::columns::{self, Cell, NO_OUTAGE};
use super::comparison::{Meaning, Row, Side, Wanted, correct, is_comparable, rows, sign_test};
use super::outage::Waits;
use crate::base::key;
use crate::base::registry::{self, meaning};
use crate::load::expect::Stat;
use crate::load::phrase::RTO;
use crate::load::point::Point;
use crate::load::question::is_latency;

pub(crate) const OVERLOADED: Cell = Cell::Absent("overloaded");

/// One column of a comparison.
pub(crate) struct Measured {
    pub(crate) column: Column,
    pub(crate) stat: Stat,
    /// By point and side.
    pub(crate) cells: Vec<Vec<Cell>>,
}

/// That one side is significantly better than another in a column.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Win {
    pub(crate) column: usize,
    pub(crate) better: usize,
    pub(crate) worse: usize,
    /// At how many points.
    pub(crate) points: usize,
    /// The first of these points.
    pub(crate) at: usize,
}

/// In how many pairs one side took less time, where some runs did not finish. Such a run counts as the longest.
fn is_sooner(Row { pairs, metric, .. }: &Row, is_base: bool, tests: usize) -> bool {
    let count = |is: fn(&&(f64, f64)) -> bool| pairs.values.iter().filter(is).count() as u64;
    let other = count(|(base, other)| other < base) + pairs.censored_base;
    let base = count(|(base, other)| base < other) + pairs.censored_other;
    let (wins, all) = (if is_base { base } else { other }, base + other);
    if pairs.censored() == 0 || !metric.ends_with("_ms") || 2 * wins <= all {
        return false;
    }
    // Bonferroni's correction.
    sign_test(wins, all) * (tests as f64) < 1.0 - reports::stats::LEVEL
}

pub(crate) fn sample(side: &Side, point: usize, metric: &str) -> Vec<Observation> {
    let column = side.metrics.iter().position(|name| name == metric);
    side.points[point].1.values().filter_map(|run| run.values[column?]).collect()
}

/// The same on the seeds that all sides have, if there are any: further seeds of one side would look like an effect.
fn on_shared_seeds(sides: &[Side], side: usize, point: usize, metric: &str) -> Vec<Observation> {
    let is_shared = |seed: &u64| sides.iter().all(|it| it.points[point].1.contains_key(seed));
    let (side, runs) = (&sides[side], &sides[side].points[point].1);
    let has_shared = runs.keys().any(is_shared);
    let column = side.metrics.iter().position(|name| name == metric);
    let shared = runs.iter().filter(|(seed, _)| !has_shared || is_shared(seed));
    shared.filter_map(|(_, run)| run.values[column?]).collect()
}

/// The columns of a comparison, with their paired differences.
pub(crate) struct Ranking {
    pub(crate) columns: Vec<Measured>,
    /// Of each side against each earlier one; corrected together, for all columns, points and pairs of sides.
    rows: Vec<Row>,
    /// The columns that are not ranked because they depend on the length of the runs, which differs.
    pub(crate) unequal_totals: Vec<usize>,
}

/// A large difference that few seeds have measured on both sides.
pub(crate) struct Unproven {
    pub(crate) column: usize,
    pub(crate) at: usize,
    pub(crate) sides: [usize; 2],
    pub(crate) pairs: usize,
    pub(crate) seeds: usize,
}

/// The pairs that are enough to test a large difference.
pub(crate) const ENOUGH_PAIRS: usize = 20;

/// The metrics that grow with the length of a run.
const TOTALS: [&str; 3] = ["msgs_count", "msgs_per_node_ratio", "bytes_sent"];

/// Those that improve with each second of load after a fault.
const DILUTED: [&str; 4] =
    ["decide_p99_ms", "decide_mean_ms", "availability_ratio", "in_time_ratio"];

/// Whether a metric of these sides depends on how long they run.
fn follows_length(metric: &str, firsts: &[Option<Point>]) -> bool {
    let has_faults = firsts.iter().flatten().any(|it| !it.simulation.setup().faults.is_empty());
    TOTALS.contains(&metric) || has_faults && DILUTED.contains(&metric)
}

/// The key of the workload that gives the sides runs of unequal length, if there is one.
pub(crate) fn unequal_length(sides: &[Side]) -> Option<&'static str> {
    let differs = |path: &&str| {
        let known = sides.iter().filter_map(|side| side.about.as_ref());
        let values = Vec::from_iter(known.map(|about| about.settings.in_words().remove(*path)));
        values.iter().any(|value| *value != values[0])
    };
    [key::START.path, key::UNTIL.path].into_iter().find(differs).map(key::name)
}

impl Ranking {
    /// `named` are the statistics that were asked for, and `firsts` the first point of each side, where known. The
    /// first column is the metric of the answer: the first that is named, or else the first of `usual` that the sides
    /// share. `state` says whether a side is overloaded at a point, and what its waits mean.
    pub(super) fn of(
        sides: &[Side],
        firsts: &[Option<Point>],
        named: &[&Wanted],
        usual: &[&str],
        safe: &[usize],
        state: &dyn Fn(usize, usize) -> (bool, Waits),
    ) -> Self {
        let known = |name: &str| {
            registry::metrics()
                .iter()
                .map(|(metric, _)| metric.name)
                .chain(
                    firsts
                        .iter()
                        .flatten()
                        .flat_map(|point| sim_core::places::place_metrics(point.simulation.setup()))
                        .map(|metric| metric.name),
                )
                .find(|known| *known == name)
        };
        let mut declared: Vec<Column> =
            firsts.iter().flatten().flat_map(columns::declared).collect();
        declared.retain(|column| !column.is_property);
        if declared.is_empty() {
            declared.extend(Column::OF_SERVICES);
        }
        let can_split_clients = firsts.iter().flatten().any(Point::has_client_outage);
        let has_apart =
            |side: usize| (0..sides[side].points.len()).any(|at| state(side, at).1.apart.is_some());
        if (0..sides.len()).any(has_apart) {
            for column in declared.iter_mut().filter(|column| column.metric == UNAVAILABLE) {
                column.label = RTO;
            }
        }
        // Sides that solve different problems are compared in what they share.
        for own in firsts.iter().flatten().map(columns::declared) {
            declared.retain(|column| {
                column.metric == "tokens_count" || own.iter().any(|it| it.metric == column.metric)
            });
        }
        let of_cluster = declared.iter().position(|column| column.metric == UNAVAILABLE);
        if let Some(place) = of_cluster.filter(|_| can_split_clients) {
            declared.insert(place + 1, columns::of_metric(CLIENT_OUTAGE));
        }
        declared.retain(|column| {
            sides.iter().all(|side| is_comparable(column.metric, &sides[0], side))
        });
        let mut all = Vec::new();
        let shared = |metric: &&str| declared.iter().find(|column| column.metric == *metric);
        let fixed = usual.iter().find_map(shared).filter(|_| named.is_empty());
        let leading = named.iter().filter_map(|it| known(&it.metric));
        for column in columns::merged(leading.chain(fixed.map(|it| it.metric)), &declared) {
            let asked = named.iter().find(|it| it.metric == column.metric).map(|it| it.stat);
            let usual = if columns::is_mean(&column) { Stat::Mean } else { Stat::P50 };
            let stat = asked.filter(|stat| matches!(stat, Stat::P90 | Stat::P99)).unwrap_or(usual);
            let cell = |point: usize, side: usize| {
                let (runs, values) = (
                    &sides[side].points[point].1,
                    on_shared_seeds(sides, side, point, column.metric),
                );
                if runs.values().any(|run| run.verdict == Verdict::Unsafe.word()) {
                    return columns::UNSAFE;
                }
                let (is_overloaded, waits) = state(side, point);
                if is_latency(column.metric) && is_overloaded {
                    return OVERLOADED;
                }
                let is_outage =
                    [UNAVAILABLE, CLIENT_OUTAGE].contains(&column.metric) && asked.is_none();
                if values.is_empty()
                    && runs.values().all(|run| run.verdict == Verdict::Inconclusive.word())
                {
                    return Cell::Absent(Verdict::Inconclusive.word());
                }
                let share = match stat {
                    Stat::P90 => 0.9,
                    Stat::P99 => 0.99,
                    _ => {
                        let cell =
                            Cell::of(&column, &values, firsts[side].as_ref(), runs.len() as u64);
                        let cell = if is_outage { waits.outage(cell, &values) } else { cell };
                        return waits.without_length_of_run(column.metric, cell);
                    }
                };
                match CensoredSample::new(values).quantile(share) {
                    Ok(Some(value)) => {
                        Cell::Value { middle: Observation { value, censored: false }, worst: None }
                    }
                    Ok(None) => Cell::Absent("did not finish"),
                    Err(_) => Cell::Absent("too few"),
                }
            };
            let cells: Vec<Vec<Cell>> = (0..sides[0].points.len())
                .map(|point| (0..sides.len()).map(|side| cell(point, side)).collect())
                .collect();
            let is_common =
                sides.iter().all(|side| side.metrics.iter().any(|name| name == column.metric));
            if is_common && columns::is_shown(&column, cells.iter().flatten()) {
                all.push(Measured { column, stat, cells });
            }
        }
        let is_unequal = |it: &Measured| {
            follows_length(it.column.metric, firsts) && unequal_length(sides).is_some()
        };
        let unequal_totals = (0..all.len()).filter(|at| is_unequal(&all[*at])).collect();
        let ranked = all.iter().filter(|it| {
            !is_unequal(it) && !matches!(meaning(it.column.metric).better, Better::Neither(_))
        });
        let wanted = ranked.map(|it| Wanted {
            metric: it.column.metric.to_owned(),
            stat: it.stat,
            margin: named
                .iter()
                .find(|named| named.metric == it.column.metric)
                .and_then(|named| named.margin),
            is_asked: true,
        });
        let wanted: Vec<Wanted> = wanted.collect();
        let mut paired: Vec<Row> =
            safe.iter().flat_map(|base| rows(&sides[*base..], &wanted)).collect();
        paired.retain(|row| safe.iter().any(|side| sides[*side].label == row.other));
        correct(&mut paired);
        Self { rows: paired, columns: all, unequal_totals }
    }

    /// The first large difference in a column that only some seeds have, and too few to test it.
    pub(crate) fn unproven(&self, sides: &[Side], column: usize) -> Option<Unproven> {
        const LARGE: f64 = 1.5;
        for (at, cells) in self.columns[column].cells.iter().enumerate() {
            for pair in (0..sides.len()).flat_map(|other| (0..other).map(move |one| [one, other])) {
                let Some(row) = self.row(sides, column, at, pair) else { continue };
                let [Some(one), Some(other)] = pair.map(|side| cells[side].value()) else {
                    continue;
                };
                let [first, second] = pair.map(|side| &sides[side].points[at].1);
                let seeds = first.keys().filter(|seed| second.contains_key(seed)).count();
                let pairs = row.pairs.values.len() + row.pairs.censored() as usize;
                if pairs < seeds.min(ENOUGH_PAIRS) && one.max(other) > LARGE * one.min(other) {
                    return Some(Unproven { column, at, sides: pair, pairs, seeds });
                }
            }
        }
        None
    }

    /// The fewest runs that a column needs, if none has enough pairs or one lacks nothing but seeds.
    pub(crate) fn needed(&self, seeds: usize) -> Option<u64> {
        let has_result = self.rows.iter().any(|row| row.found.is_ok());
        let open = self.rows.iter().filter(|row| !has_result || row.pairs.values.len() == seeds);
        open.filter_map(|row| Some(row.found.as_ref().err()?.need as u64)).min()
    }

    /// The paired differences of two sides.
    fn row(
        &self,
        sides: &[Side],
        column: usize,
        point: usize,
        [one, other]: [usize; 2],
    ) -> Option<&Row> {
        let (base, side) = (&sides[one.min(other)], one.max(other));
        self.rows.iter().find(|row| {
            row.metric == self.columns[column].column.metric
                && row.point == base.points[point].0
                && row.base == base.label
                && row.other == sides[side].label
                && row.is_comparable
        })
    }

    /// Whether two sides have times within 5 % of each other at every point. Paired runs can prove a far smaller
    /// difference than anybody would choose by.
    pub(crate) fn is_tie(&self, column: usize, pair: [usize; 2]) -> bool {
        const TIE: f64 = 1.05;
        let Measured { column, cells, .. } = &self.columns[column];
        let has_margin =
            self.rows.iter().any(|row| row.metric == column.metric && row.margin.is_some());
        let are_close = |cells: &Vec<Cell>| match pair.map(|side| cells[side].value()) {
            [Some(one), Some(other)] => one > 0.0 && one.max(other) <= TIE * one.min(other),
            _ => false,
        };
        column.metric.ends_with("_ms") && !has_margin && cells.iter().all(are_close)
    }

    /// Whether the sides were tested for a difference in a column.
    pub(crate) fn is_tested(&self, column: usize) -> bool {
        self.rows.iter().any(|row| row.metric == self.columns[column].column.metric)
    }

    /// The columns in which `better` beats `worse` anywhere.
    pub(crate) fn wins(&self, sides: &[Side], better: usize, worse: usize) -> Vec<Win> {
        let wanted = if worse < better { Meaning::Better } else { Meaning::Worse };
        let mut wins = Vec::new();
        for (column, measured) in self.columns.iter().enumerate() {
            let mut own = Vec::new();
            for (at, cells) in measured.cells.iter().enumerate() {
                let Some(row) = self.row(sides, column, at, [better, worse]) else { continue };
                // A side that mostly stalls does little work, which is no gain.
                let runs = &sides[better].points[at].1;
                let stalled = runs.values().filter(|run| run.verdict == Verdict::Stalled.word());
                if 2 * stalled.count() > runs.len() {
                    continue;
                }
                let (one, other) = (&cells[better], &cells[worse]);
                let is_significant = *other == OVERLOADED
                    || row.meaning == wanted
                    || is_sooner(row, better < worse, self.rows.len());
                let has_no_outage = *other == NO_OUTAGE
                    || measured.column.metric == UNAVAILABLE && other.value() == Some(0.0);
                if !is_significant || one == other || *one == OVERLOADED || has_no_outage {
                    continue;
                }
                own.push(at);
            }
            let win = |at: &usize| Win { column, better, worse, points: own.len(), at: *at };
            wins.extend(own.first().map(win));
        }
        wins
    }
}
