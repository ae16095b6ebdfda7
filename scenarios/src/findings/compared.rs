//! What a comparison showed. It is computed once, and every output only formats it.

use reports::stats::{CensoredSample, Proportion};
use sim_core::outcome::{Metrics, Verdict};

use super::caveat::Caveat;
use super::ranking::{OVERLOADED, Ranking, Win, sample};
use crate::capacity::is_carried;
use crate::comparison::{About, Row, Side, Wanted};
use crate::point::{Point, build, settings};
use crate::question::is_latency;
use crate::registry::kind_of_answer;

/// The findings of a comparison.
pub(crate) struct Compared<'a> {
    pub(crate) sides: &'a [Side],
    pub(crate) rows: &'a [Row],
    /// The label of each point; empty where nothing is swept.
    pub(crate) labels: Vec<String>,
    /// The verdicts of failed runs, each with its rate on each side.
    pub(crate) failed: Vec<(Verdict, Vec<Proportion>)>,
    /// A row of the metric that the answer is about.
    pub(crate) headline: Option<&'a Row>,
    /// Whether that metric was named, on the command line or by a limit.
    pub(crate) is_named: bool,
    pub(crate) ranking: Ranking,
    /// Where a side differs significantly from the first.
    pub(crate) wins: Vec<Win>,
    /// What must be said of each side wherever it is ranked.
    pub(crate) standings: Vec<Standing>,
    pub(crate) caveats: Vec<Caveat>,
}

/// What qualifies the figures of a side.
pub(crate) struct Standing {
    /// It violated a safety property that it guarantees, and so is not ranked.
    pub(crate) is_unsafe: bool,
    pub(crate) stalled: Proportion,
    /// The guarantees that its settings give up.
    pub(crate) given_up: Vec<String>,
}

fn first_point(side: &Side) -> Option<Point> {
    build("", settings(&side.about.as_ref()?.settings), Vec::new()).ok()
}

impl Standing {
    fn of(side: &Side, first: Option<&Point>) -> Self {
        let given_up = first.map(|point| {
            let (mut checked, promise) =
                (point.simulation.setup().check.clone(), point.simulation.contract().promise);
            checked.retain(|property| {
                !promise.includes(property) && !sim_core::audit::AUDITS.contains(&property.as_str())
            });
            checked
        });
        let (is_unsafe, stalled) =
            (rate(side, Verdict::Unsafe).hits > 0, rate(side, Verdict::Stalled));
        Self { is_unsafe, stalled, given_up: given_up.unwrap_or_default() }
    }
}

/// How many runs of a side have this verdict.
pub(crate) fn rate(side: &Side, verdict: Verdict) -> Proportion {
    let runs = || side.points.iter().flat_map(|(_, runs)| runs.values());
    let hits = runs().filter(|run| run.verdict == verdict.word()).count() as u64;
    Proportion { hits, total: runs().count() as u64 }
}

/// A row of the first metric that is asked for and that the sides have in common.
fn headline(rows: &[Row]) -> Option<&Row> {
    let asked = || rows.iter().filter(|row| row.is_asked);
    let is_usable = |row: &&Row| row.is_comparable && row.found.is_ok();
    asked()
        .find(is_usable)
        .or_else(|| asked().find(|row| row.is_comparable))
        .or_else(|| rows.iter().find(is_usable))
}

/// Whether requests pile up without any fault, at a side of which only the table of runs was read.
fn is_overloaded<'a>(side: &'a Side, point: usize) -> bool {
    let Some(About { settings, .. }) = &side.about else { return false };
    // Lost messages also make a leader back off.
    let is_lossless = settings["network"]["loss"] == "0%" && !side.points[point].0.contains("loss");
    let is_fault_free = settings["fault"].as_array().is_none_or(Vec::is_empty)
        && (is_lossless || side.points[point].0.contains("rate"));
    let requests = CensoredSample::new(sample(side, point, "ops_count")).median();
    let requests = requests.map_or(0.0, |median| median.value);
    // Retries can turn an overload into a stall, which another rate does not have.
    let rest = |label: &'a str| label.split(' ').filter(|it| !it.contains("rate="));
    let alike = side.points.iter().filter(|it| rest(&it.0).eq(rest(&side.points[point].0)));
    is_fault_free
        && alike.flat_map(|it| it.1.values()).any(|run| run.verdict != "stalled")
        && first_point(side).is_some_and(|first| {
            is_carried(&first, sample(side, point, Metrics::CARRIED).into_iter(), requests)
                == Some(false)
        })
}

impl<'a> Compared<'a> {
    /// `overloaded` has, for each side with findings of its own, whether each of its points is.
    pub(crate) fn of(
        sides: &'a [Side],
        rows: &'a [Row],
        labels: Vec<String>,
        (named, overloaded): (&[&Wanted], &[Option<Vec<bool>>]),
    ) -> Self {
        let mut failed = Vec::new();
        for verdict in [Verdict::Unsafe, Verdict::Stalled, Verdict::Inconclusive] {
            let rates: Vec<Proportion> = sides.iter().map(|side| rate(side, verdict)).collect();
            if rates.iter().any(|rate| rate.hits > 0) {
                failed.push((verdict, rates));
            }
        }
        let firsts: Vec<Option<Point>> = sides.iter().map(first_point).collect();
        let standings: Vec<Standing> = sides
            .iter()
            .zip(&firsts)
            .map(|(side, first)| Standing::of(side, first.as_ref()))
            .collect();
        let is_overloaded = |side: &Side, point: usize| {
            let place = sides.iter().position(|known| std::ptr::eq(known, side));
            let known = place.and_then(|place| overloaded[place].as_ref());
            known.map_or_else(|| is_overloaded(side, point), |known| known[point])
        };
        let ranking = Ranking::of(sides, &firsts, named, &is_overloaded);
        let mut wins = Vec::new();
        for side in
            (1..sides.len()).filter(|side| !standings[0].is_unsafe && !standings[*side].is_unsafe)
        {
            wins.extend([ranking.wins(sides, side, 0), ranking.wins(sides, 0, side)].concat());
        }
        wins.sort_by_key(|win| (win.better.max(win.worse), win.column));
        let (headline, is_named, caveats) = (headline(rows), !named.is_empty(), Vec::new());
        let mut compared = Self {
            sides,
            rows,
            labels,
            failed,
            headline,
            is_named,
            ranking,
            wins,
            standings,
            caveats,
        };
        compared.caveats = compared.find_caveats();
        compared
    }

    /// The columns that only a chart has: those of the regions, and metrics that its file is named after.
    #[cfg(feature = "charts")]
    pub(crate) fn further_columns(&self, named: &[&'static str]) -> Vec<super::ranking::Measured> {
        use sim_core::places::{Place, of_place};

        use super::columns::{Cell, is_mean, of_metric};
        use crate::expect::Stat;

        let sides = self.sides;
        let has_outage = self.ranking.columns.iter().any(|it| {
            it.column.metric == records::outage::UNAVAILABLE
                && it.cells.iter().flatten().any(|cell| matches!(cell, Cell::Value { .. }))
        });
        let is_latency_named = named.contains(&Metrics::LATENCY);
        let what = if has_outage && !is_latency_named { Place::Outage } else { Place::Latency };
        let places = sides[0]
            .metrics
            .iter()
            .filter_map(|name| of_place(name))
            .filter(|place| place.what == what);
        let mut metrics: Vec<&'static str> =
            places.map(|place| place.described.metric.name).collect();
        metrics.extend(named);
        metrics.retain(|metric| self.ranking.columns.iter().all(|it| it.column.metric != *metric));
        let measured = |metric: &'static str| {
            let column = of_metric(metric);
            let cell = |side: &Side, point: usize| {
                let runs = &side.points[point].1;
                if runs.values().any(|run| run.verdict == Verdict::Unsafe.word()) {
                    return Cell::Absent("unsafe");
                }
                Cell::of(&column, &sample(side, point, metric), (None, runs.len() as u64))
            };
            let cells = (0..self.labels.len())
                .map(|point| sides.iter().map(|side| cell(side, point)).collect())
                .collect();
            super::ranking::Measured {
                column,
                stat: if is_mean(&column) { Stat::Mean } else { Stat::P50 },
                cells,
            }
        };
        metrics.into_iter().map(measured).collect()
    }

    /// The label of the point of a row.
    pub(crate) fn label(&self, row: &Row) -> &str {
        let point = self.sides[0].points.iter().position(|(key, _)| *key == row.point);
        point.map_or("", |point| &self.labels[point])
    }

    fn find_caveats(&self) -> Vec<Caveat> {
        let mut all = Vec::new();
        let known =
            || self.sides.iter().filter_map(|side| Some((&side.label, side.about.as_ref()?)));
        let kinds: Vec<_> =
            known().map(|(label, about)| (label, kind_of_answer(about.problem))).collect();
        if self.rows.iter().any(|row| row.is_asked && !row.is_comparable)
            && let Some(other) = kinds.iter().find(|(_, kind)| *kind != kinds[0].1)
        {
            let both = [kinds[0], *other];
            let (sides, answers) = (both.map(|it| it.0.clone()), both.map(|it| it.1.to_owned()));
            all.push(Caveat::UnlikeAnswers { sides, answers });
        }
        let with_clients =
            |on_network: bool| known().find(|(_, it)| it.clients_on_network == on_network);
        if self.ranking.columns.iter().any(|it| is_latency(it.column.metric))
            && let Some(((remote, _), (local, _))) = with_clients(true).zip(with_clients(false))
        {
            all.push(Caveat::UnlikeClients { remote: remote.clone(), local: local.clone() });
        }
        let mut sides = Vec::new();
        for (index, side) in self.sides.iter().enumerate() {
            let is_overloaded = |point: &usize| {
                self.ranking.columns.iter().any(|it| it.cells[*point][index] == OVERLOADED)
            };
            match (0..side.points.len()).find(is_overloaded) {
                Some(point) if self.labels[point].is_empty() => sides.push(side.label.clone()),
                Some(point) => sides.push(format!("{} at {}", side.label, self.labels[point])),
                None => {}
            }
        }
        if !sides.is_empty() {
            all.push(Caveat::Overloaded { sides });
        }
        all
    }
}
