//! Minutes a year in which clients get no answer in time: what each kind of fault costs, times how often it
//! happens by the scenario's `[per_year]`.
//!
//! A fault of 30 s that keeps a third of the requests from an answer costs 10 s.

use std::collections::BTreeMap;

use records::aggregate::Aggregate;
use reports::stats::metric_mean;
use sim_core::fault::FaultKind;
use sim_core::outcome::Metrics;

use crate::base::numbers::short;
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::plan::Section;

use crate::base::terminal::SHOWN;
use crate::load::label::with_protocol;

/// What the faults of a year cost those who use one protocol with one set of settings.
struct Year {
    whose: String,
    /// Of each kind of fault the minutes: their mean, and the ends of its interval.
    costs: Vec<(FaultKind, [f64; 3])>,
    /// How many points each kind has, in the same order: they are taken to be equally frequent.
    points: Vec<f64>,
}

/// Seconds without an answer in time, in a run of the point: the mean and the ends of its interval.
fn seconds(point: &Point, fold: &Aggregate) -> Option<[f64; 3]> {
    let workload = point.simulation.workload();
    let end = point.simulation.setup().horizon;
    let span = (workload.until.unwrap_or(end).min(end) - workload.start).as_millis_f64() / 1e3;
    let values: Vec<f64> = fold.samples.get(Metrics::IN_TIME)?.iter().map(|it| it.value).collect();
    let mean = metric_mean(Metrics::IN_TIME, &values)?;
    let ends = [mean.interval.hi, mean.interval.lo].map(|end| end.unwrap_or(mean.value));
    Some([mean.value, ends[0], ends[1]].map(|share| (1.0 - share) * span))
}

fn years(plan: Section<'_>, folds: &[Aggregate]) -> Vec<(usize, Vec<Year>)> {
    let mut all = Vec::new();
    for (index, scenario) in plan.scenarios.iter().enumerate() {
        let (mut years, mut places): (Vec<Year>, BTreeMap<String, usize>) = <_>::default();
        for at in plan.range(index) {
            let point = &plan.points[at];
            let found = point.only_fault().and_then(|kind| {
                let (_, times) = scenario.per_year.iter().find(|(known, _)| *known == kind)?;
                Some((kind, seconds(point, &folds[at])?.map(|it| it * times / 60.0)))
            });
            let Some(cost) = found else { continue };
            let whose = with_protocol(point, Some("fault"));
            let place = *places.entry(whose.clone()).or_insert_with(|| {
                years.push(Year { whose, costs: Vec::new(), points: Vec::new() });
                years.len() - 1
            });
            years[place].add(cost);
        }
        all.push((index, years));
    }
    all.retain(|(_, years)| !years.is_empty());
    all
}

impl Year {
    fn add(&mut self, (kind, cost): (FaultKind, [f64; 3])) {
        let Some(at) = self.costs.iter().position(|(known, _)| *known == kind) else {
            self.costs.push((kind, cost));
            self.points.push(1.0);
            return;
        };
        self.points[at] += 1.0;
        for (mean, new) in self.costs[at].1.iter_mut().zip(cost) {
            *mean += (new - *mean) / self.points[at];
        }
    }

    /// All kinds together. The seeds are the same, so that their errors may all point one way.
    fn all(&self) -> [f64; 3] {
        self.costs
            .iter()
            .fold([0.0; 3], |sum, (_, cost)| std::array::from_fn(|at| sum[at] + cost[at]))
    }

    fn costliest(&self) -> Option<&(FaultKind, [f64; 3])> {
        self.costs.iter().max_by(|one, other| one.1[0].total_cmp(&other.1[0]))
    }
}

/// Minutes with their interval.
fn minutes([mean, lo, hi]: [f64; 3]) -> String {
    format!("{} ({}–{})", short(mean), short(lo), short(hi))
}

/// What a year costs each, and most by which fault.
pub(crate) fn told(plan: Section<'_>, folds: &[Aggregate]) -> Vec<String> {
    let all = years(plan, folds);
    let each = all.iter().flat_map(|(_, years)| years).map(|year| {
        let most = year.costliest().filter(|_| year.costs.len() > 1);
        let most =
            most.map(|(kind, cost)| format!(", {} of them by {}", short(cost[0]), kind.name()));
        format!("{} {}{}", year.whose, short(year.all()[0]), most.unwrap_or_default())
    });
    each.collect()
}

/// The minutes of each kind of fault, as a table for each scenario.
pub(crate) fn tables(plan: Section<'_>, folds: &[Aggregate]) -> Vec<Vec<Vec<String>>> {
    let mut tables = Vec::new();
    for (index, years) in years(plan, folds) {
        let times: &Scenario = &plan.scenarios[index];
        let mut rows = vec![vec!["minutes a year".to_owned()]];
        let kinds: Vec<FaultKind> = years[0].costs.iter().map(|(kind, _)| *kind).collect();
        rows[0].extend(kinds.iter().map(|kind| {
            let times = times.per_year.iter().find(|(known, _)| known == kind);
            format!("{} ({}×)", kind.name(), short(times.map_or(0.0, |(_, times)| *times)))
        }));
        rows[0].push("all".to_owned());
        for year in years.into_iter().take(SHOWN) {
            let mut row = vec![year.whose.clone()];
            row.extend(kinds.iter().map(|kind| {
                let cost = year.costs.iter().find(|(known, _)| known == kind);
                cost.map_or_else(|| "·".to_owned(), |(_, cost)| minutes(*cost))
            }));
            row.push(minutes(year.all()));
            rows.push(row);
        }
        tables.push(rows);
    }
    tables
}
