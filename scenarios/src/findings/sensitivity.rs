//! The defaults that decide an answer: each is halved and doubled alone, on the seeds of the sweep.
//!
//! All changes get a few seeds. With so many of them some move a figure by chance, so the largest are confirmed on
//! further seeds before they are named.

use records::aggregate::Aggregate;
use records::outage::OUTAGE;
use reports::stats::{CensoredSample, Observation};
use sim_core::meaning::Better;
use sim_core::outcome::{Outcome, Verdict};

use super::budget::{Budget, cost};
use super::compared::{Compared, FIXED};
use super::outage::Waits;
use super::sweep::Findings;
use super::{columns, defaults};
use crate::base::registry::meaning;
use crate::base::seeds::Seeds;
use crate::load::expect::Stat;
use crate::load::point::Point;
use crate::runs::plan::Plan;

/// The seeds that each change gets at least, and those on which it is confirmed.
const FEW: u64 = 3;
const CONFIRMED: u64 = 10;

/// The factor by which a deciding default moves the figure at least.
const FACTOR: f64 = 1.25;

/// A default that leaves less than this share of a lead is named.
const NARROWED: f64 = 0.6;

/// The most defaults that are named.
const NAMED: usize = 2;

/// The settings of a batch.
const BATCH: usize = 4;

/// A changed run is ended after so many times the events of the longest unchanged one.
const LONGEST: u64 = 4;

/// The figure of each configuration, or why there is none.
pub(crate) type Figures = Result<Vec<f64>, &'static str>;

/// What was measured of one figure, or of the ranking of two sides in it.
pub(crate) struct Sensitivity {
    pub(crate) metric: &'static str,
    /// Its heading in the table.
    pub(crate) label: &'static str,
    pub(crate) is_mean: bool,
    /// Which point of several it is about, in brackets after a space.
    pub(crate) place: String,
    /// The sides of a ranking, the better one first.
    pub(crate) sides: Vec<String>,
    /// The seeds of `reference` and `varied`.
    pub(crate) seeds: u64,
    /// With all defaults.
    pub(crate) reference: Vec<f64>,
    /// The largest effect first.
    pub(crate) varied: Vec<Varied>,
    /// The paths of the settings that did not change the first run.
    pub(crate) idle: Vec<String>,
    /// The paths of those that the bound left no room for.
    pub(crate) untried: Vec<String>,
    /// The seeds of `deciding`, and the figures with all defaults on them.
    pub(crate) confirmed: (u64, Vec<f64>),
    /// The settings that move the figure most, or reverse or narrow a lead, with only the changes that do so.
    pub(crate) deciding: Vec<Varied>,
    /// The figure of the sweep on all its seeds.
    whole: Option<f64>,
}

/// A default and its changes.
pub(crate) struct Varied {
    pub(crate) path: String,
    pub(crate) name: String,
    pub(crate) default: String,
    pub(crate) changes: Vec<Change>,
}

/// Another value of a setting, and its effect.
pub(crate) struct Change {
    pub(crate) value: String,
    pub(crate) figures: Figures,
}

/// What one run measured.
#[derive(Clone, Copy)]
struct Run {
    value: Result<f64, &'static str>,
    fingerprint: u64,
    events: u64,
}

/// The configurations with one setting changed.
struct Trial {
    path: String,
    /// The default and the new value, for people.
    values: [String; 2],
    /// Each configuration that has the setting open; empty if one refuses the value.
    points: Vec<(usize, Point)>,
    /// The runs of each of `points`, seed by seed.
    runs: Vec<Vec<Run>>,
}

/// The figure of one configuration, or of the better and the worse of two.
struct Experiment<'a> {
    points: Vec<&'a Point>,
    seeds: &'a Seeds,
    metric: &'static str,
    is_mean: bool,
    /// The unchanged runs of each configuration.
    reference: Vec<Vec<Run>>,
}

impl Sensitivity {
    /// That of the headline of a sweep.
    pub(crate) fn of_sweep(findings: &Findings<'_>, budget: &mut Budget) -> Option<Self> {
        let (headline, plan) = (findings.headline?, findings.plan);
        // Where the median run has no outage, its longest wait is a latency, and follows other defaults.
        let waits = Waits::of(&plan.points[headline.point], &findings.aggregates[headline.point]);
        if headline.metric == OUTAGE && headline.middle.value <= waits.ordinary {
            return None;
        }
        let points = vec![&plan.points[headline.point]];
        let found = measure(points, plan.seeds, headline.metric, headline.is_mean, budget)?;
        let whole = Some(headline.middle.value);
        Some(Self { place: findings.labels.at(headline.point), whole, ..found })
    }

    /// Whether the seeds of `deciding` have the figure of the sweep, within 5 %.
    pub(crate) fn is_typical(&self) -> bool {
        self.whole.is_some_and(|whole| (self.confirmed.1[0] - whole).abs() <= 0.05 * whole)
    }

    /// Whether the changes of `deciding` reverse a ranking, and do not only narrow the lead.
    pub(crate) fn reverses(&self) -> bool {
        let mut changes = self.deciding.iter().flat_map(|it| &it.changes);
        changes.any(|it| it.figures.as_ref().is_ok_and(|it| score(self.metric, it) < 0.0))
    }

    /// That of the first significant difference in the metric of a comparison, all of whose sides are the scenarios of `plan`.
    pub(crate) fn of_ranking(
        compared: &Compared<'_>,
        plan: &Plan,
        budget: &mut Budget,
    ) -> Option<Self> {
        let win = compared.wins_in(FIXED).next()?;
        let (measured, sides) = (&compared.ranking.columns[win.column], [win.better, win.worse]);
        let has_values = sides.iter().all(|side| measured.cells[win.at][*side].value().is_some());
        if !has_values || !matches!(measured.stat, Stat::Mean | Stat::P50) {
            return None;
        }
        let points = sides.map(|side| &plan.points[plan.ranges[side].start + win.at]).into();
        let is_mean = measured.stat == Stat::Mean;
        let found = measure(points, &plan.seeds, measured.column.metric, is_mean, budget)?;
        let label = &compared.labels[win.at];
        Some(Self {
            place: if compared.labels.len() > 1 { format!(" ({label})") } else { String::new() },
            sides: sides.map(|side| compared.sides[side].label.clone()).into(),
            ..found
        })
    }

    /// One number for some figures: the only one, or the lead of the first side.
    #[cfg(feature = "charts")]
    pub(crate) fn score(&self, figures: &[f64]) -> f64 {
        score(self.metric, figures)
    }
}

pub(super) fn score(metric: &str, figures: &[f64]) -> f64 {
    match figures {
        [first, second] if meaning(metric).better == Better::More => first - second,
        [first, second] => second - first,
        figures => figures[0],
    }
}

fn measure(
    points: Vec<&Point>,
    seeds: &Seeds,
    metric: &'static str,
    is_mean: bool,
    budget: &mut Budget,
) -> Option<Sensitivity> {
    let confirmed = if budget.is_lifted() { seeds.len() } else { CONFIRMED };
    // The unchanged runs, and those that confirm one change.
    let reserved = 2 * CONFIRMED;
    let sides = points.len() as u64;
    if seeds.len() < confirmed.max(FEW)
        || budget.room(budget.usual.saturating_mul(sides)) < reserved + 4 * FEW
        || points.iter().any(|point| point.answers.is_some())
    {
        return None;
    }
    let mut experiment = Experiment { points, seeds, metric, is_mean, reference: Vec::new() };
    let (seed_cost, limit) = experiment.run_reference(confirmed, budget)?;
    let mut trials = experiment.trials(limit);
    let affordable = budget.room(seed_cost).saturating_sub(CONFIRMED) / trials.len().max(1) as u64;
    let count = affordable.clamp(FEW, confirmed);
    let (mut tried, mut idle) = (Vec::new(), Vec::new());
    while !trials.is_empty() {
        let room = budget.room(seed_cost).saturating_sub(2 * (confirmed - count)) / (2 * count);
        let settings = room.min(BATCH as u64) as usize;
        if settings == 0 {
            break;
        }
        let mut batch: Vec<Trial> = trials.drain(..trials.len().min(2 * settings)).collect();
        experiment.extend(&mut batch, 1, budget);
        for pair in batch.chunks(2) {
            if pair.iter().all(|trial| experiment.is_idle(trial)) && !budget.is_lifted() {
                idle.push(pair[0].path.clone());
            }
        }
        batch.retain(|trial| !idle.contains(&trial.path));
        experiment.extend(&mut batch, count, budget);
        tried.append(&mut batch);
    }
    let mut order: Vec<usize> = (0..tried.len()).step_by(2).collect();
    let size = |at: &usize| {
        let sizes = [*at, at + 1].map(|at| experiment.size(&tried[at], count));
        sizes[0].max(sizes[1])
    };
    order.sort_by(|one, other| size(other).total_cmp(&size(one)));
    let varied = order.iter().map(|at| experiment.varied(&tried[*at..at + 2], count)).collect();
    let mut deciding = Vec::new();
    // A narrower lead is named only if nothing reverses the ranking.
    let remainders: &[f64] = if sides > 1 { &[0.0, NARROWED] } else { &[0.0] };
    for &remainder in remainders {
        for &at in &order {
            let mut changes = Vec::new();
            for at in [at, at + 1] {
                let has_room = budget.room(seed_cost) >= confirmed - count;
                if deciding.len() < NAMED
                    && has_room
                    && experiment.decides(&tried[at], count, remainder)
                {
                    experiment.extend(&mut tried[at..=at], confirmed, budget);
                    changes
                        .extend(experiment.decides(&tried[at], confirmed, remainder).then_some(at));
                }
            }
            if let (Some(first), Some(last)) = (changes.first(), changes.last()) {
                deciding.push(experiment.varied(&tried[*first..=*last], confirmed));
            }
        }
        if !deciding.is_empty() {
            break;
        }
    }
    let declared = columns::declared(experiment.points[0]);
    Some(Sensitivity {
        metric,
        label: columns::merged(std::iter::once(metric), &declared)[0].label,
        is_mean,
        place: String::new(),
        sides: Vec::new(),
        seeds: count,
        reference: experiment.figures(&experiment.reference, count).ok()?,
        varied,
        idle,
        untried: trials.iter().step_by(2).map(|trial| trial.path.clone()).collect(),
        confirmed: (confirmed, experiment.figures(&experiment.reference, confirmed).ok()?),
        deciding,
        whole: None,
    })
}

impl Experiment<'_> {
    fn run(&self, runs: &[(&Point, u64)], budget: &mut Budget) -> Vec<Run> {
        budget.run(runs, |point, outcome, events| Run {
            value: value(point, &outcome, self.metric),
            fingerprint: outcome.fingerprint,
            events,
        })
    }

    /// Makes the unchanged runs. Returns the mean cost of a seed, and the limit on the events of changed runs.
    fn run_reference(&mut self, count: u64, budget: &mut Budget) -> Option<(u64, u64)> {
        let (mut spent, mut most) = (0, 0);
        for point in &self.points {
            // One point of a sweep may be far more costly than its mean.
            let limit = budget.room(count.saturating_mul(point.simulation.facts().event_cost));
            let bounded = point.vary().with_most_events(limit).build()?;
            let runs: Vec<_> = (0..count).map(|at| (&bounded, self.seeds.get(at))).collect();
            let runs = self.run(&runs, budget);
            for run in &runs {
                spent += cost(point, run.events);
                most = run.events.max(most);
            }
            self.reference.push(runs);
        }
        self.figures(&self.reference, FEW).ok()?;
        let limit = if budget.is_lifted() { u64::MAX } else { (most + 1_000) * LONGEST };
        Some((spent / count, limit))
    }

    /// Each open setting halved, then doubled.
    fn trials(&self, limit: u64) -> Vec<Trial> {
        let open: Vec<Vec<String>> = self.points.iter().map(|it| defaults::open(it)).collect();
        let mut trials: Vec<Trial> = Vec::new();
        for path in open.iter().flatten() {
            if trials.iter().any(|trial| trial.path == *path) {
                continue;
            }
            for doubles in [false, true] {
                let (mut points, mut words) = (Vec::new(), [Vec::new(), Vec::new()]);
                for side in (0..open.len()).filter(|side| open[*side].contains(path)) {
                    let point = self.points[side];
                    let Some(old) = point.at(path) else { continue };
                    let Some(new) = defaults::scaled(&old, doubles) else { continue };
                    let changed = defaults::changed(point, &[(path.clone(), new.clone())]);
                    points.push(changed.with_most_events(limit).build().map(|it| (side, it)));
                    words[0].push(defaults::spoken(&old));
                    words[1].push(defaults::spoken(&new));
                }
                let points: Vec<_> = points.into_iter().collect::<Option<_>>().unwrap_or_default();
                let values = words.map(|mut words| {
                    words.dedup();
                    words.join(" and ")
                });
                let runs = vec![Vec::new(); points.len()];
                trials.push(Trial { path: path.clone(), values, points, runs });
            }
        }
        trials
    }

    /// Runs trials up to so many seeds.
    fn extend(&self, trials: &mut [Trial], count: u64, budget: &mut Budget) {
        let mut wanted = Vec::new();
        for trial in &*trials {
            for ((_, point), runs) in trial.points.iter().zip(&trial.runs) {
                wanted.extend((runs.len() as u64..count).map(|at| (point, self.seeds.get(at))));
            }
        }
        let mut made = self.run(&wanted, budget).into_iter();
        for runs in trials.iter_mut().flat_map(|trial| &mut trial.runs) {
            let missing = (count as usize).saturating_sub(runs.len());
            runs.extend(made.by_ref().take(missing));
        }
    }

    /// Whether the first run has the same events and the same figure as with the default.
    fn is_idle(&self, trial: &Trial) -> bool {
        let is_same = |((side, _), runs): (&(usize, Point), &Vec<Run>)| {
            let (own, unchanged) = (runs[0], self.reference[*side][0]);
            own.fingerprint == unchanged.fingerprint && own.value == unchanged.value
        };
        !trial.points.is_empty() && trial.points.iter().zip(&trial.runs).all(is_same)
    }

    /// The runs of all configurations under a change.
    fn runs(&self, trial: &Trial) -> Result<Vec<Vec<Run>>, &'static str> {
        if trial.points.is_empty() {
            return Err("not allowed");
        }
        let mut all = self.reference.clone();
        for ((side, _), runs) in trial.points.iter().zip(&trial.runs) {
            all[*side].clone_from(runs);
        }
        Ok(all)
    }

    /// The values of each of the first seeds whose unchanged runs have one.
    fn values(&self, runs: &[Vec<Run>], count: u64) -> Result<Vec<Vec<f64>>, &'static str> {
        let mut all = Vec::new();
        for seed in 0..count as usize {
            if self.reference.iter().all(|runs| runs[seed].value.is_ok()) {
                all.push(runs.iter().map(|runs| runs[seed].value).collect::<Result<_, _>>()?);
            }
        }
        if all.len() as u64 * 10 < count * 9 { Err("no value") } else { Ok(all) }
    }

    fn figures(&self, runs: &[Vec<Run>], count: u64) -> Figures {
        let values = self.values(runs, count)?;
        let middle = |side: usize| {
            let own = values.iter().map(|values| values[side]);
            if self.is_mean {
                return Ok(own.sum::<f64>() / values.len() as f64);
            }
            let sample =
                CensoredSample::new(own.map(|value| Observation { value, censored: false }));
            sample.median().map(|median| median.value).ok_or("no value")
        };
        (0..runs.len()).map(middle).collect()
    }

    /// The score with all defaults, and with a change.
    fn scores(&self, trial: &Trial, count: u64) -> Option<[f64; 2]> {
        let unchanged = self.figures(&self.reference, count).ok()?;
        let changed = self.figures(&self.runs(trial).ok()?, count).ok()?;
        Some([score(self.metric, &unchanged), score(self.metric, &changed)])
    }

    /// How far a change moves the score.
    fn size(&self, trial: &Trial, count: u64) -> f64 {
        self.scores(trial, count).map_or(0.0, |[unchanged, changed]| (changed - unchanged).abs())
    }

    /// Whether a change moves the figure by [`FACTOR`] or leaves less than `remainder` of the lead in a ranking, with
    /// nine seeds of ten agreeing.
    fn decides(&self, trial: &Trial, count: u64, remainder: f64) -> bool {
        let Some([unchanged, changed]) = self.scores(trial, count) else { return false };
        let before = self.values(&self.reference, count).unwrap_or_default();
        let after = self.runs(trial).and_then(|runs| self.values(&runs, count)).unwrap_or_default();
        let is_ranking = self.points.len() > 1;
        let agrees = |(before, after): &(&Vec<f64>, &Vec<f64>)| {
            let [before, after] = [before, after].map(|values| score(self.metric, values));
            if is_ranking && remainder == 0.0 {
                after < 0.0
            } else {
                (after - before) * (changed - unchanged) > 0.0
            }
        };
        let agreeing = before.iter().zip(&after).filter(agrees).count() as u64;
        let is_large = if is_ranking {
            unchanged > 0.0 && changed < remainder * unchanged
        } else {
            changed.max(unchanged) > FACTOR * changed.min(unchanged)
        };
        is_large && agreeing * 10 >= count * 9
    }

    /// The changes of one setting.
    fn varied(&self, trials: &[Trial], count: u64) -> Varied {
        let change = |trial: &Trial| Change {
            value: trial.values[1].clone(),
            figures: self.runs(trial).and_then(|runs| self.figures(&runs, count)),
        };
        let Trial { path, values: [default, _], .. } = &trials[0];
        Varied {
            path: path.clone(),
            name: defaults::name(path).to_owned(),
            default: default.clone(),
            changes: trials.iter().map(change).collect(),
        }
    }
}

/// The value of a metric in one run, as a sweep would take it.
pub(super) fn value(
    point: &Point,
    outcome: &Outcome,
    metric: &'static str,
) -> Result<f64, &'static str> {
    if !matches!(outcome.verdict, Verdict::Pass | Verdict::Inconclusive) {
        return Err("a run failed");
    }
    let setup = point.simulation.setup();
    let mut aggregate = Aggregate::new(setup, &[], [metric]);
    aggregate.add(outcome, setup);
    match aggregate.samples.get(metric).and_then(|sample| sample.first()) {
        Some(seen) if !seen.censored && !outcome.is_cut => Ok(seen.value),
        None if !outcome.is_cut => Err("no value"),
        _ => Err("did not finish"),
    }
}
