//! The highest load that a service carries, from points that differ in `workload.rate` alone.
//!
//! Beyond it requests pile up for as long as they come, so that a latency tells the length of the run and
//! nothing else. Between the highest rate that was carried and the next one a few more runs look closer.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;
use records::aggregate::{Aggregate, Capacity, Requests};
use records::guard::guarded;
use reports::stats::{CensoredSample, Observation};
use serde_json::Value as Json;
use sim_core::meaning::steady;
use sim_core::outcome::{Metrics, Outcome};

use crate::base::error::Error;
use crate::base::key;
use crate::base::pool::pool;
use crate::base::seeds::Seeds;
use crate::load::curve::{RATE, rounded};
use crate::load::identity::identity;
use crate::load::point::Point;
use crate::runs::plan::Plan;
use crate::runs::results::{Folder, bytes};

/// The least share of the requests that is answered in the second half of the load while it is carried. What
/// is under way at both ends moves it by a few per cent.
const LEAST: f64 = 0.95;

/// The search ends when the lowest rate that is too high is so many times the highest that is carried.
const CLOSE: f64 = 1.1;

/// Seeds of the search, at each rate.
const SEEDS: u64 = 5;

/// Whether the load is what was varied, and nothing else can keep answers away.
pub(crate) fn is_loaded(point: &Point) -> bool {
    let setup = point.simulation.setup();
    point.param(RATE).is_some() && point.entry.about.is_service && setup.faults.is_empty()
}

/// Whether a service carries the load of a point; `None` where that cannot be told.
pub(crate) fn carries(point: &Point, aggregate: &Aggregate) -> Option<bool> {
    let sample = aggregate.samples.get(Metrics::CARRIED).map_or(&[][..], Vec::as_slice);
    if 2 * sample.len() as u64 <= aggregate.runs {
        // Most runs have not settled. Behind a saturated resource, even the first requests can wait that long.
        return (point.has_open_loop() && is_saturated(aggregate)).then_some(false);
    }
    let Requests { answered, unanswered, .. } = aggregate.requests;
    is_carried(sample.iter().copied(), (answered + unanswered) as f64 / aggregate.runs as f64)
}

/// Whether some resource has no time left in the median run.
fn is_saturated(aggregate: &Aggregate) -> bool {
    const BUSY: f64 = 0.99;
    let resources = [
        steady::LEADER_CPU,
        steady::LEADER_NETWORK,
        steady::REPLICA_CPU,
        steady::REPLICA_NETWORK,
        steady::CLIENT,
    ];
    resources.iter().chain([&steady::FULL_BATCHES]).any(|resource| {
        let sample = aggregate.samples.get(resource.metric.name).into_iter().flatten();
        CensoredSample::new(sample.copied()).median().is_some_and(|median| median.value >= BUSY)
    })
}

/// Whether the answers of the median run keep up with a load of so many requests; `None` if their count cannot tell.
///
/// The requests under way at the two ends of the second half differ by chance, at most by about the root of the
/// number of requests. Only a shortfall of twice that is a backlog.
pub(crate) fn is_carried(sample: impl Iterator<Item = Observation>, requests: f64) -> Option<bool> {
    let (carried, late) = (CensoredSample::new(sample).median()?.value, requests / 2.0);
    if carried >= LEAST {
        return Some(true);
    }
    ((1.0 - carried) * late > 2.0 * late.sqrt() + 2.0).then_some(false)
}

/// The points that differ in their rate alone, the lowest first.
fn groups(plan: &Plan) -> Vec<Vec<(usize, f64)>> {
    let others = |point: &Point| {
        let params = point.params.iter().filter(|(path, _)| path != RATE);
        let label: Vec<String> =
            params.map(|(path, _)| format!("{path}={:?}", point.param(path))).collect();
        (point.scenario.clone(), identity(point), label)
    };
    let mut groups: BTreeMap<_, Vec<(usize, f64)>> = BTreeMap::new();
    for (index, point) in plan
        .points
        .iter()
        .enumerate()
        .filter(|(_, point)| is_loaded(point) && point.derived.curve.is_none())
    {
        let rate = point.simulation.workload().rate.map(|rate| rate.to_string());
        let Some(rate) = rate.and_then(|rate| rate.strip_suffix("/s")?.parse().ok()) else {
            continue;
        };
        groups.entry(others(point)).or_default().push((index, rate));
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    // In the order of the points, as all tables are.
    groups.sort_by_key(|points| points[0].0);
    groups.iter_mut().for_each(|points| points.sort_by(|one, next| one.1.total_cmp(&next.1)));
    groups.retain(|points| points.len() > 1);
    groups
}

/// Finds the capacity of each group of points, enters it at all of them, and writes it to the folder.
///
/// # Errors
/// When the folder does not take it, or no threads can be started.
pub(crate) fn find(
    plan: &Plan,
    folds: &mut [Aggregate],
    folder: &Folder,
    jobs: usize,
    stopped: &AtomicBool,
) -> Result<(), Error> {
    let (known, groups) = (read(folder), groups(plan));
    let of = |group: &Vec<_>| of_group(plan, group, folds, &known, stopped);
    let found: Vec<_> = pool(jobs)?.install(|| groups.par_iter().with_max_len(1).map(of).collect());
    let mut rows = Vec::new();
    for (group, found) in groups.iter().zip(found) {
        match found? {
            Knowledge::Nothing => {}
            Knowledge::Stopped => return Ok(()),
            Knowledge::Capacity(capacity, row) => {
                group.iter().for_each(|(at, _)| folds[*at].capacity = Some(capacity));
                rows.extend(row);
            }
        }
    }
    if rows != known {
        folder.write(FILE, &bytes(&HEADER, rows))?;
    }
    Ok(())
}

/// What is known of a group of points.
enum Knowledge {
    /// A point has no run that tells.
    Nothing,
    Stopped,
    /// With its row of the file, if it was searched for.
    Capacity(Capacity, Option<Vec<String>>),
}

/// The capacity of a group, from its runs, from the `known` rows, or from a search.
fn of_group(
    plan: &Plan,
    group: &[(usize, f64)],
    folds: &[Aggregate],
    known: &[Vec<String>],
    stopped: &AtomicBool,
) -> Result<Knowledge, Error> {
    let carried = |at: usize| carries(&plan.points[at], &folds[at]);
    let tried: Vec<(f64, bool)> =
        group.iter().filter_map(|(at, rate)| Some((*rate, carried(*at)?))).collect();
    if tried.is_empty() {
        return Ok(Knowledge::Nothing);
    }
    let beyond = tried.iter().position(|(_, is_carried)| !is_carried);
    let last = beyond.unwrap_or(tried.len()).checked_sub(1);
    let [carried, beyond] = [last, beyond].map(|at| at.map(|at| tried[at].0));
    let (Some(from), Some(to)) = (carried, beyond) else {
        return Ok(Knowledge::Capacity(Capacity { carried, beyond }, None));
    };
    let seeds = plan.seeds.first(SEEDS).to_string();
    let mut row = vec![format!("p{}", group[0].0), from.to_string(), to.to_string(), seeds];
    let before = known.iter().find(|known| known.starts_with(&row)).and_then(|it| found_in(it));
    let again = || search(plan, &plan.points[group[0].0], from, to, stopped);
    let Some(is) = before.map_or_else(again, |it| Ok(Some(it)))? else {
        return Ok(Knowledge::Stopped);
    };
    row.extend([is.carried, is.beyond].map(|it| it.unwrap_or_default().to_string()));
    Ok(Knowledge::Capacity(is, Some(row)))
}

/// Looks between two rates of which the service carries the lower one; `None` if it was stopped.
fn search(
    plan: &Plan,
    point: &Point,
    mut from: f64,
    mut to: f64,
    stopped: &AtomicBool,
) -> Result<Option<Capacity>, Error> {
    let mut beyond = to;
    while to / from > CLOSE {
        let rate = rounded((from * to).sqrt(), 2);
        if rate <= from || rate >= to {
            break;
        }
        let between = at_rate(point, rate, &[])?;
        let run = |seed: u64| {
            let is_on = !stopped.load(Ordering::Relaxed);
            is_on.then(|| guarded(between.simulation.as_ref(), seed))
        };
        let made: Option<Vec<Outcome>> =
            seeds(&plan.seeds).into_par_iter().with_max_len(1).map(run).collect();
        let Some(made) = made else { return Ok(None) };

        let setup = between.simulation.setup();
        let wanted = steady::ALL.map(|it| it.metric.name).into_iter().chain([Metrics::CARRIED]);
        let mut aggregate = Aggregate::new(setup, between.entry.metrics, wanted);
        made.iter().for_each(|outcome| aggregate.add(outcome, setup));
        match carries(&between, &aggregate) {
            Some(true) => from = rate,
            Some(false) => (to, beyond) = (rate, rate),
            // The runs cannot tell, as happens close to the capacity. A lower rate may still be carried.
            None => to = rate,
        }
    }
    Ok(Some(Capacity { carried: Some(from), beyond: Some(beyond) }))
}

/// The seeds that a search runs at each rate.
pub(super) fn seeds(all: &Seeds) -> Vec<u64> {
    (0..all.len().min(SEEDS)).map(|at| all.get(at)).collect()
}

/// A point with another rate, and with further changes.
pub(super) fn at_rate(point: &Point, rate: f64, changes: &[(&str, Json)]) -> Result<Point, Error> {
    let mut changed = point.vary().set(key::RATE, format!("{rate}/s"));
    for (path, value) in changes {
        changed = changed.set_at(path, value);
    }
    changed.build().ok_or_else(|| Error::Internal(format!("no point with a rate of {rate}/s")))
}

/// The file in the folder of a sweep, so that a search is not made twice.
const FILE: &str = "capacity.csv";

/// The first point of a group, the rates between which was searched, with which seeds, and what was found.
const HEADER: [&str; 6] =
    ["point_id", "from_per_s", "to_per_s", "seeds", "carried_per_s", "beyond_per_s"];

/// What was found before; nothing if the file is not there or was damaged, since all of it can be found again.
fn read(folder: &Folder) -> Vec<Vec<String>> {
    let Ok(mut reader) = csv::Reader::from_path(folder.dir().join(FILE)) else { return Vec::new() };
    let rows = reader.records().filter_map(Result::ok);
    rows.map(|row| row.iter().map(str::to_owned).collect()).collect()
}

/// What stands in a row.
fn found_in(row: &[String]) -> Option<Capacity> {
    let rate = |at: usize| row.get(at)?.parse::<f64>().ok();
    Some(Capacity { carried: Some(rate(4)?), beyond: Some(rate(5)?) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_between_two_others_have_two_digits() {
        let found = [3.4, 44.7, 99.6, 612.4, 1_234.0, 98_765.0].map(|rate| rounded(rate, 2));
        assert_eq!(found, [3.0, 45.0, 100.0, 610.0, 1_200.0, 99_000.0]);
    }
}
