//! What a comparison showed. It is computed once, and every output only formats it.

use reports::stats::{CensoredSample, Observation, Proportion};
use sim_core::meaning::Better;
use sim_core::outcome::{Metrics, Verdict};

use super::caveat::Caveat;
use crate::capacity::is_carried;
use crate::comparison::{About, Meaning, Row, Side};
use crate::point::{Point, build, settings};
use crate::question::is_latency;
use crate::registry::{kind_of_answer, meaning};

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
    /// That metric by point and side.
    pub(crate) figures: Vec<Vec<Figure>>,
    /// Where a side differs significantly from the first.
    pub(crate) wins: Vec<Win>,
    /// What must be said of each side wherever it is ranked.
    pub(crate) standings: Vec<Standing>,
    pub(crate) caveats: Vec<Caveat>,
}

/// What one side measured at one point.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Figure {
    Missing,
    Overloaded,
    /// Runs violated safety, so that their figures say nothing.
    Unsafe,
    /// So many runs did not finish.
    Unfinished(usize),
    Value {
        value: f64,
        worst: f64,
    },
    /// The lowest and the highest value, where the pairs give no statistic.
    Range(f64, f64),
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
    fn of(side: &Side) -> Self {
        let given_up = first_point(side).map(|point| {
            let (mut checked, promise) =
                (point.simulation.setup().check.clone(), point.simulation.contract().promise);
            checked.retain(|property| !promise.includes(property));
            checked
        });
        let (is_unsafe, stalled) =
            (rate(side, Verdict::Unsafe).hits > 0, rate(side, Verdict::Stalled));
        Self { is_unsafe, stalled, given_up: given_up.unwrap_or_default() }
    }
}

/// That one side is better than another.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Win {
    pub(crate) better: usize,
    pub(crate) worse: usize,
    /// At how many points.
    pub(crate) points: usize,
    /// The point with the largest difference.
    pub(crate) at: usize,
    /// The values of the better and the worse side there; `None` if the worse one is overloaded.
    pub(crate) values: Option<(f64, f64)>,
}

/// In how many pairs one side took less time, where some runs did not finish.
pub(crate) struct SignTest {
    /// Whether the faster side is the base.
    pub(crate) is_base_faster: bool,
    pub(crate) faster: Proportion,
    pub(crate) is_significant: bool,
}

impl SignTest {
    /// A run that did not finish counts as the longest. `None` if all finished, or no pair differs.
    pub(crate) fn of(Row { pairs, metric, .. }: &Row) -> Option<Self> {
        let count = |is: fn(&&(f64, f64)) -> bool| pairs.values.iter().filter(is).count() as u64;
        let other = count(|(base, other)| other < base) + pairs.censored_base;
        let base = count(|(base, other)| base < other) + pairs.censored_other;
        if pairs.censored() == 0 || !metric.ends_with("_ms") || base + other == 0 {
            return None;
        }
        let faster = Proportion { hits: base.max(other), total: base + other };
        Some(Self { is_base_faster: base > other, faster, is_significant: faster.ends().0 > 0.5 })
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

fn sample(side: &Side, point: usize, metric: &str) -> Vec<Observation> {
    let column = side.metrics.iter().position(|name| name == metric);
    side.points[point].1.values().filter_map(|run| run.values[column?]).collect()
}

/// Whether requests pile up without any fault.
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
    pub(crate) fn of(sides: &'a [Side], rows: &'a [Row], labels: Vec<String>) -> Self {
        let mut failed = Vec::new();
        for verdict in [Verdict::Unsafe, Verdict::Stalled, Verdict::Inconclusive] {
            let rates: Vec<Proportion> = sides.iter().map(|side| rate(side, verdict)).collect();
            if rates.iter().any(|rate| rate.hits > 0) {
                failed.push((verdict, rates));
            }
        }
        let (figures, wins, caveats) = Default::default();
        let standings = sides.iter().map(Standing::of).collect();
        let mut compared = Self {
            sides,
            rows,
            labels,
            failed,
            headline: headline(rows),
            figures,
            wins,
            standings,
            caveats,
        };
        if let Some(headline) = compared.headline {
            for point in 0..sides[0].points.len() {
                let figures = (0..sides.len()).map(|side| compared.figure(headline, point, side));
                compared.figures.push(figures.collect());
            }
            for side in 1..sides.len() {
                compared
                    .wins
                    .extend([compared.win(side, 0), compared.win(0, side)].into_iter().flatten());
            }
        }
        compared.caveats = compared.find_caveats();
        compared
    }

    /// The label of the point of a row.
    pub(crate) fn label(&self, row: &Row) -> &str {
        let point = self.sides[0].points.iter().position(|(key, _)| *key == row.point);
        point.map_or("", |point| &self.labels[point])
    }

    /// The row of the headline metric that pairs a side with the first.
    fn row(&self, point: usize, side: usize) -> Option<&Row> {
        let headline = self.headline?;
        self.rows.iter().find(|row| {
            (&row.metric, row.stat) == (&headline.metric, headline.stat)
                && row.point == self.sides[0].points[point].0
                && row.other == self.sides[side.max(1)].label
        })
    }

    fn figure(&self, Row { metric, .. }: &Row, point: usize, side: usize) -> Figure {
        if self.sides[side].points[point]
            .1
            .values()
            .any(|run| run.verdict == Verdict::Unsafe.word())
        {
            return Figure::Unsafe;
        }
        if is_latency(metric) && is_overloaded(&self.sides[side], point) {
            return Figure::Overloaded;
        }
        let sample = CensoredSample::new(sample(&self.sides[side], point, metric));
        if !sample.watched().is_empty() {
            return Figure::Unfinished(sample.watched().len());
        }
        let Some((&least, &most)) = sample.ended().first().zip(sample.ended().last()) else {
            return Figure::Missing;
        };
        match self.row(point, side) {
            Some(Row { found: Ok(found), pairs, .. }) if pairs.censored() == 0 => Figure::Value {
                value: if side == 0 { found.base } else { found.other },
                worst: if meaning(metric).better == Better::More { least } else { most },
            },
            _ => Figure::Range(least, most),
        }
    }

    /// Whether `better` beats `worse` anywhere; one of them is the first side.
    fn win(&self, better: usize, worse: usize) -> Option<Win> {
        if self.standings[better].is_unsafe || self.standings[worse].is_unsafe {
            return None;
        }
        let wanted = if worse == 0 { Meaning::Better } else { Meaning::Worse };
        let mut wins: Vec<(usize, Option<(f64, f64)>)> = Vec::new();
        for (point, figures) in self.figures.iter().enumerate() {
            let is_significant =
                self.row(point, better.max(worse)).is_some_and(|row| row.meaning == wanted);
            match (figures[better], figures[worse]) {
                (Figure::Overloaded, _) => {}
                (_, Figure::Overloaded) => wins.push((point, None)),
                (Figure::Value { value, .. }, Figure::Value { value: other, .. })
                    if is_significant =>
                {
                    wins.push((point, Some((value, other))));
                }
                _ => {}
            }
        }
        let gap =
            |values: Option<(f64, f64)>| values.map_or(-1.0, |(one, other)| (one - other).abs());
        let &(at, values) = wins.iter().max_by(|one, other| gap(one.1).total_cmp(&gap(other.1)))?;
        Some(Win { better, worse, points: wins.len(), at, values })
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
        if self.headline.is_some_and(|row| is_latency(&row.metric))
            && let Some(((remote, _), (local, _))) = with_clients(true).zip(with_clients(false))
        {
            all.push(Caveat::UnlikeClients { remote: remote.clone(), local: local.clone() });
        }
        let mut sides = Vec::new();
        for (index, side) in self.sides.iter().enumerate() {
            match self.figures.iter().position(|figures| figures[index] == Figure::Overloaded) {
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

    /// Whether some side is overloaded at some point.
    pub(crate) fn has_overload(&self) -> bool {
        self.figures.iter().flatten().any(|figure| *figure == Figure::Overloaded)
    }
}
