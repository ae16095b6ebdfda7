//! What a comparison showed. It is computed once, and every output only formats it.

use records::aggregate::Aggregate;
use reports::stats::{CensoredSample, Proportion};
use sim_core::checker::Class;
use sim_core::outcome::{Metrics, Verdict};

use super::caveat::Caveat;
use super::experience::{Experience, Extent, Fact};
use super::guarantees::Guarantees;
use super::harm::{Amount, meant, sizes};
use super::loss::Loss;
use super::outage::Waits;
use super::ranking::{OVERLOADED, Ranking, Win, sample};
use super::saturation::{Limit, expiring_timeout, limit};
use super::sweep::Findings;
use crate::base::key;
use crate::base::lists::distinct;
use crate::base::registry::kind_of_answer;
use crate::findings::comparison::{About, Row, Side, Wanted};
use crate::findings::evaluate::watch::Watch;
use crate::findings::outcome::{with_options, with_short_times};
use crate::load::identity::RESOLVED_FROM;
use crate::load::point::{Point, entry};
use crate::load::question::is_latency;
use crate::load::variant::LABEL;
use crate::runs::capacity::is_carried;

/// The column of the metric that was fixed before the runs.
pub(crate) const FIXED: usize = 0;

/// The findings of a comparison.
pub(crate) struct Compared<'a> {
    pub(crate) sides: &'a [Side],
    /// What sentences, table and chart call each side.
    pub(crate) names: Vec<String>,
    pub(crate) rows: &'a [Row],
    /// The label of each point; empty where nothing is swept.
    pub(crate) labels: Vec<String>,
    /// A row of the metric that the answer is about.
    pub(crate) headline: Option<&'a Row>,
    /// The metrics that were named, on the command line or by a limit.
    pub(crate) named: Vec<String>,
    pub(crate) ranking: Ranking,
    /// Where one safe side is significantly better than another.
    pub(crate) wins: Vec<Win>,
    /// Those that were significant too, but came from a default.
    pub(crate) withdrawn: Vec<super::equal_defaults::Withdrawn>,
    /// What must be said of each side wherever it is ranked.
    pub(crate) standings: Vec<Standing>,
    pub(crate) caveats: Vec<Caveat>,
    /// The curves of the sides, if they are curves. The answer is then about their peaks.
    pub(crate) curves: Vec<super::saturation::Curve>,
}

/// What the findings of a side that was run add to its table of runs.
#[derive(Clone, Default)]
pub(crate) struct Observed {
    /// Whether each point is overloaded.
    pub(super) overloaded: Vec<bool>,
    /// What the clients of each point can notice; empty for the tables of other programs.
    pub(crate) watches: Vec<Watch>,
    /// What limits its first overloaded point, and the timeout that keeps expiring there.
    pub(crate) limit: Option<(Limit, Option<String>)>,
    waits: Vec<Waits>,
    /// What each point can lose; empty if that is not known.
    pub(crate) losses: Vec<Loss>,
    /// The harm that some run shows, whether or not its contract permits it.
    pub(crate) harms: Vec<Fact>,
    /// The safety properties that it guarantees and violated.
    pub(crate) violated: Vec<&'static str>,
    /// The property and the witness of its first stalled run, and the seed of that.
    pub(crate) stall: Option<(String, u64)>,
    /// Whether all failed runs are outside its fault model.
    pub(crate) is_outside: bool,
    #[cfg(feature = "charts")]
    limits: Vec<super::limited::Limited>,
}

impl Observed {
    pub(crate) fn of(findings: &Findings<'_>, side: &Side) -> Self {
        let broken = findings.aggregates.iter().flat_map(|it| &it.broken);
        let of_safety = broken.filter(|(_, it)| it.class == Class::Safety);
        let violated = distinct(of_safety.map(|(property, _)| *property));
        let (outside, failed) = findings.classes.outside;
        let overloaded = (0..findings.aggregates.len()).map(|at| findings.is_overloaded(at));
        let (points, aggregates) = (findings.plan.points, findings.aggregates);
        let first = (0..points.len())
            .find(|at| findings.is_overloaded(*at))
            .map(|at| (&points[at], &aggregates[at]));
        Self {
            limit: first
                .and_then(|(point, it)| Some((limit(point, it)?, expiring_timeout(point, it)))),
            overloaded: overloaded.collect(),
            watches: points.iter().map(Watch::of).collect(),
            waits: points.iter().zip(aggregates).map(|(point, it)| Waits::of(point, it)).collect(),
            losses: points.iter().zip(aggregates).filter_map(loss_of).collect(),
            harms: Experience::of(points, aggregates).harms,
            violated,
            stall: first_stall(points, side),
            is_outside: outside == failed,
            #[cfg(feature = "charts")]
            limits: super::limited::of(findings),
        }
    }

    /// As much of the same as a table of runs shows, with the points that its sweep found `overloaded`, if it says so.
    pub(crate) fn of_stored(
        side: &Side,
        overloaded: Option<Vec<bool>>,
        watches: Vec<Watch>,
    ) -> Self {
        let first = first_point(side);
        let first = first.as_ref();
        let metrics = Vec::from_iter(side.metrics.iter().map(String::as_str));
        let waits =
            |at| Waits::of_samples(first.filter(|_| at == 0), &metrics, |it| sample(side, at, it));
        Self {
            overloaded: overloaded.unwrap_or_else(|| {
                (0..side.points.len()).map(|at| is_overloaded(side, at)).collect()
            }),
            watches,
            waits: (0..side.points.len()).map(waits).collect(),
            harms: first.map(|first| stored_harms(side, first)).unwrap_or_default(),
            ..Self::default()
        }
    }
}

fn loss_of((point, aggregate): (&Point, &Aggregate)) -> Option<Loss> {
    point.entry.about.is_service.then(|| Loss::of(point, aggregate))
}

/// A table of runs has no witnesses, so the run is repeated.
fn first_stall(points: &[Point], side: &Side) -> Option<(String, u64)> {
    for (point, (_, runs)) in points.iter().zip(&side.points) {
        let stalled = runs.iter().find(|(_, run)| run.verdict == Verdict::Stalled.word());
        if let Some((&seed, _)) = stalled.filter(|_| point.simulation.facts().is_repeatable) {
            let outcome = records::guard::guarded(point.simulation.as_ref(), seed);
            let violation = outcome.first_violation()?;
            let witness = with_short_times(&with_options(&violation.witness, point, seed));
            return Some((format!("{}: {witness}", violation.property), seed));
        }
    }
    None
}

/// What qualifies the figures of a side.
pub(crate) struct Standing {
    /// It violated a safety property that it guarantees.
    pub(crate) is_unsafe: bool,
    /// It is not unsafe, and was tested if another side was.
    pub(crate) can_win: bool,
    pub(crate) observed: Observed,
    pub(crate) guarantees: Guarantees,
}

fn first_point(side: &Side) -> Option<Point> {
    side.about.as_ref()?.settings.point()
}

/// The harms of a side of which only the table of runs was read.
fn stored_harms(side: &Side, first: &Point) -> Vec<Fact> {
    let mut facts = Vec::new();
    for harm in first.simulation.facts().harms {
        let Some(metric) = harm.metric else { continue };
        let fact = |point| {
            let Amount { hits, checked, .. } =
                Amount::of_sample(harm, first, &sample(side, point, metric))?;
            let extent = Extent::One { hits, runs: checked, point };
            (hits > 0).then(|| Fact::Harm {
                harm: meant(harm, first),
                extent,
                sizes: sizes(harm, |metric| sample(side, point, metric)),
            })
        };
        if !harm.is_fallback || facts.is_empty() {
            facts.extend((0..side.points.len()).find_map(fact));
        }
    }
    facts
}

/// The labels of the sides. Values of one key of a protocol get that key, since `none` or `all` alone says nothing.
fn names(sides: &[Side]) -> Vec<String> {
    let mut shared = keys_of_label(&sides[0]);
    shared.retain(|key| sides.iter().all(|side| keys_of_label(side).contains(key)));
    let key = shared.first();
    let name = |side: &Side| match (key, side.label.as_str()) {
        (Some(key), label) => format!("{key}={label}"),
        // The target of a fault, for which people type `follower`.
        (None, "last") => "the last node".to_owned(),
        (None, label) => label.to_owned(),
    };
    sides.iter().map(name).collect()
}

/// The keys of its protocol that have the label of a side as their value. A file of machines has its own below `vars`.
fn keys_of_label(side: &Side) -> Vec<&str> {
    let Some(about) = &side.about else { return Vec::new() };
    let mut keys = about.settings.keys_with(key::PROTOCOL, &side.label);
    keys.extend(about.settings.keys_with(key::VARS, &side.label));
    keys.retain(|name| ![key::name(key::KIND.path), LABEL, RESOLVED_FROM].contains(name));
    keys
}

/// How many runs of a side have this verdict.
pub(crate) fn rate(side: &Side, verdict: Verdict) -> Proportion {
    let runs = || side.points.iter().flat_map(|(_, runs)| runs.values());
    let hits = runs().filter(|run| run.verdict == verdict.word()).count() as u64;
    Proportion { hits, total: runs().count() as u64 }
}

/// Whether requests pile up without any fault, at a side of which only the table of runs was read.
fn is_overloaded<'a>(side: &'a Side, point: usize) -> bool {
    let Some(About { settings, faults, .. }) = &side.about else { return false };
    // Lost messages also make a leader back off.
    let is_lossless = settings.get(key::LOSS).is_some_and(|loss| loss.is_never())
        && !side.points[point].0.contains("loss");
    let is_fault_free = faults.is_empty() && (is_lossless || side.points[point].0.contains("rate"));
    let requests = CensoredSample::new(sample(side, point, "ops_count")).median();
    let requests = requests.map_or(0.0, |median| median.value);
    // Retries can turn an overload into a stall, which another rate does not have.
    let rest = |label: &'a str| label.split(' ').filter(|it| !it.contains("rate="));
    let alike = side.points.iter().filter(|it| rest(&it.0).eq(rest(&side.points[point].0)));
    is_fault_free
        && alike.flat_map(|it| it.1.values()).any(|run| run.verdict != "stalled")
        && is_carried(sample(side, point, Metrics::CARRIED).into_iter(), requests) == Some(false)
}

impl<'a> Compared<'a> {
    /// `usual` are the metrics that were fixed before the runs, and `observed` has an entry for each side.
    pub(crate) fn of(
        sides: &'a [Side],
        rows: &'a [Row],
        labels: Vec<String>,
        named: &[&Wanted],
        usual: &[&str],
        observed: &[Observed],
    ) -> Self {
        let firsts: Vec<Option<Point>> = sides.iter().map(first_point).collect();
        // A side that no fault has reached would win against those that it has.
        let is_tested = |side: &Side| {
            let unchecked = rate(side, Verdict::Inconclusive);
            unchecked.hits < unchecked.total
        };
        let mut standings = Vec::new();
        for (at, side) in sides.iter().enumerate() {
            let guarantees = firsts[at].as_ref().map(|own| {
                // A property of one name can mean something else for another kind of answer.
                let kind = kind_of_answer(own.entry.problem);
                let is_alike = |other: &&Point| kind_of_answer(other.entry.problem) == kind;
                Guarantees::of(own, &firsts.iter().flatten().filter(is_alike).collect::<Vec<_>>())
            });
            let is_unsafe = rate(side, Verdict::Unsafe).hits > 0;
            standings.push(Standing {
                is_unsafe,
                can_win: !is_unsafe && (is_tested(side) || !sides.iter().any(is_tested)),
                observed: observed[at].clone(),
                guarantees: guarantees.unwrap_or_default(),
            });
        }
        let state = |side: usize, point: usize| {
            let Observed { overloaded, waits, .. } = &standings[side].observed;
            (overloaded[point], waits[point].clone())
        };
        let safe: Vec<usize> = (0..sides.len()).filter(|at| !standings[*at].is_unsafe).collect();
        let ranking = Ranking::of(sides, &firsts, named, usual, &safe, &state);
        let metric = ranking.columns.get(FIXED).map(|it| it.column.metric);
        let headline = rows.iter().find(|row| row.is_comparable && Some(&*row.metric) == metric);
        let mut wins = Vec::new();
        for better in (0..sides.len()).filter(|at| standings[*at].can_win) {
            for &worse in safe.iter().filter(|side| **side != better) {
                wins.extend(ranking.wins(sides, better, worse));
            }
        }
        wins.sort_by_key(|win| (win.better.min(win.worse), win.better.max(win.worse), win.column));
        let mut compared = Self {
            sides,
            names: names(sides),
            rows,
            labels,
            headline,
            named: named.iter().map(|it| it.metric.clone()).collect(),
            ranking,
            wins,
            withdrawn: Vec::new(),
            standings,
            caveats: Vec::new(),
            curves: Vec::new(),
        };
        compared.caveats = compared.find_caveats();
        compared
    }

    /// The widest reach of the interval of a share, in the first so many columns.
    pub(crate) fn reach(&self, columns: usize) -> Option<f64> {
        let mut all = Vec::new();
        for measured in self.ranking.columns.iter().take(columns) {
            let metric = measured.column.metric;
            for (point, cells) in measured.cells.iter().enumerate() {
                for (side, cell) in self.sides.iter().zip(cells) {
                    let runs = side.points[point].1.len() as u64;
                    all.extend(super::estimate::reach(
                        metric,
                        cell,
                        &sample(side, point, metric),
                        runs,
                    ));
                }
            }
        }
        all.into_iter().reduce(f64::max)
    }

    /// The limits that all sides have, with the points of one side after those of another.
    #[cfg(feature = "charts")]
    pub(crate) fn limits(&self) -> Vec<super::limited::Limited> {
        let mut common = self.standings[0].observed.limits.clone();
        for standing in &self.standings[1..] {
            common.retain_mut(|limit| {
                let own = standing.observed.limits.iter().find(|it| it.claim == limit.claim);
                limit.points.extend(own.into_iter().flat_map(|it| it.points.iter().cloned()));
                own.is_some()
            });
        }
        common
    }

    /// The sides that can lose acknowledged writes at some point.
    pub(crate) fn lossy_sides(&self) -> Vec<usize> {
        let loses =
            |side: &usize| self.standings[*side].observed.losses.iter().any(|it| *it != Loss::None);
        (0..self.sides.len()).filter(loses).collect()
    }

    /// The significant differences in a column.
    pub(crate) fn wins_in(&self, column: usize) -> impl Iterator<Item = &Win> {
        self.wins.iter().filter(move |win| win.column == column)
    }

    /// What the sides differ in, as a heading: `protocol`, a key such as `pre_vote`, or `side`.
    pub(crate) fn subject(&self) -> &str {
        fn key(name: &str) -> Option<&str> {
            name.split_once('=').map(|(key, _)| key)
        }
        match key(&self.names[0]) {
            Some(first) if self.names.iter().all(|name| key(name) == Some(first)) => first,
            _ if self.names.iter().all(|name| entry(name).is_some()) => "protocol",
            _ => "side",
        }
    }

    /// The metric of the answer in each region, and metrics that the file of a chart is named after.
    pub(crate) fn further_columns(&self, named: &[&'static str]) -> Vec<super::ranking::Measured> {
        use sim_core::places::{Place, of_place};

        use super::columns::{Cell, is_mean, of_metric};
        use crate::load::expect::Stat;

        let sides = self.sides;
        let fixed = self.ranking.columns.get(FIXED).map(|it| it.column.metric);
        let has_outage = fixed == Some(records::outage::UNAVAILABLE);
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
                    return super::columns::UNSAFE;
                }
                Cell::of(&column, &sample(side, point, metric), None, runs.len() as u64)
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
        for (index, name) in self.names.iter().enumerate() {
            let is_overloaded = |point: &usize| {
                self.ranking.columns.iter().any(|it| it.cells[*point][index] == OVERLOADED)
            };
            match (0..self.labels.len()).find(is_overloaded) {
                Some(point) if self.labels[point].is_empty() => sides.push(name.clone()),
                Some(point) => sides.push(format!("{name} at {}", self.labels[point])),
                None => {}
            }
        }
        if !sides.is_empty() {
            all.push(Caveat::Overloaded { sides });
        }
        all
    }
}
