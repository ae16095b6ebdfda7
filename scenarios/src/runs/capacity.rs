//! The highest load that a service carries, from points that differ in `workload.rate` alone.
//!
//! Beyond it requests pile up for as long as they come, so that a latency tells the length of the run and
//! nothing else. Between the highest rate that was carried and the next one a few more runs look closer.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;
use records::aggregate::{Aggregate, Capacity};
use records::guard::guarded;
use reports::stats::{CensoredSample, Observation};
use serde_json::json;
use sim_core::meaning::steady;
use sim_core::outcome::{Measure, Metrics};

use crate::base::error::Error;
use crate::base::pool::pool;
use crate::load::curve::{CURVE, RATE, REQUESTS, Search, rounded};
use crate::load::label::{protocol_name, with_protocol};
use crate::load::pace::usual_round_trip;
use crate::load::point::{Point, build, settings};
use crate::runs::plan::Plan;
use crate::runs::results::{Folder, bytes};

/// The least share of the requests that is answered in the second half of the load while it is carried. What
/// is under way at both ends moves it by a few per cent.
const LEAST: f64 = 0.95;

/// From so many requests in the second half of the load on, that share tells.
const MANY: f64 = 100.0;

/// A shorter load is not steady in its second half: the first answers alone take a few round trips.
const ROUND_TRIPS: u64 = 10;

/// The search ends when the lowest rate that is too high is so many times the highest that is carried.
const CLOSE: f64 = 1.1;

/// The same for a curve. It is within the slack of [`LEAST`], so that the last load saturates the service.
const CLOSE_TO_PEAK: f64 = 1.05;

/// Seeds of the search, at each rate.
const SEEDS: u64 = 5;

/// Whether the load is what was varied, and nothing else can keep answers away.
pub(crate) fn is_loaded(point: &Point) -> bool {
    let setup = point.simulation.setup();
    point.param(RATE).is_some() && point.entry.about.is_service && setup.faults.is_empty()
}

/// Whether a service carries the load of a point; `None` where this was not asked, or cannot be told.
fn carries(point: &Point, aggregate: &Aggregate) -> Option<bool> {
    if !is_loaded(point) {
        return None;
    }
    is_carried(point, aggregate.samples.get(Metrics::CARRIED)?.iter().copied(), requests(aggregate))
}

/// The mean number of requests of a run.
pub(crate) fn requests(aggregate: &Aggregate) -> f64 {
    (aggregate.requests.answered + aggregate.requests.unanswered) as f64
        / aggregate.runs.max(1) as f64
}

/// Whether the median run keeps up with a load of so many requests; `None` if it is too short to tell.
///
/// The requests under way at the two ends of the second half differ by chance, at most by about the root of the
/// number of requests. Among few, only a shortfall of twice that is a backlog.
pub(crate) fn is_carried(
    point: &Point,
    sample: impl Iterator<Item = Observation>,
    requests: f64,
) -> Option<bool> {
    let (carried, late) = (CensoredSample::new(sample).median()?.value, requests / 2.0);
    if carried >= LEAST {
        return Some(true);
    }
    let (setup, workload) = (point.simulation.setup(), point.simulation.workload());
    let lasts = workload.until.unwrap_or(setup.horizon).saturating_sub(workload.start);
    let is_long = lasts >= usual_round_trip(&setup.network) * ROUND_TRIPS;
    (is_long && (late >= MANY || (1.0 - carried) * late > 2.0 * late.sqrt() + 2.0)).then_some(false)
}

/// The points that differ in their rate alone, the lowest first.
fn groups(plan: &Plan) -> Vec<Vec<(usize, f64)>> {
    let others = |point: &Point| {
        let params = point.params.iter().filter(|(path, _)| path != RATE);
        let label: Vec<String> =
            params.map(|(path, _)| format!("{path}={:?}", point.param(path))).collect();
        (point.scenario.clone(), protocol_name(point), label)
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
    (jobs, stopped): (usize, &AtomicBool),
) -> Result<(), Error> {
    let (known, groups) = (read(folder), groups(plan));
    let of = |group: &Vec<_>| of_group(plan, (group, folds), &known, stopped);
    let found: Vec<_> = pool(jobs)?.install(|| groups.par_iter().with_max_len(1).map(of).collect());
    let mut rows = Vec::new();
    for (group, found) in groups.iter().zip(found) {
        match found? {
            Found::Nothing => {}
            Found::Stopped => return Ok(()),
            Found::Capacity(capacity, row) => {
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
enum Found {
    /// A point has no run that tells.
    Nothing,
    Stopped,
    /// With its row of the file, if it was searched for.
    Capacity(Capacity, Option<Vec<String>>),
}

/// The capacity of a group, from its runs, from the `known` rows, or from a search.
fn of_group(
    plan: &Plan,
    (group, folds): (&[(usize, f64)], &[Aggregate]),
    known: &[Vec<String>],
    stopped: &AtomicBool,
) -> Result<Found, Error> {
    let carried = |at: usize| carries(&plan.points[at], &folds[at]);
    let tried: Vec<(f64, bool)> =
        group.iter().filter_map(|(at, rate)| Some((*rate, carried(*at)?))).collect();
    if tried.is_empty() {
        return Ok(Found::Nothing);
    }
    let beyond = tried.iter().position(|(_, is_carried)| !is_carried);
    let last = beyond.unwrap_or(tried.len()).checked_sub(1);
    let [carried, beyond] = [last, beyond].map(|at| at.map(|at| tried[at].0));
    let (Some(from), Some(to)) = (carried, beyond) else {
        return Ok(Found::Capacity(Capacity { carried, beyond }, None));
    };
    let seeds = plan.seeds.first(SEEDS).to_string();
    let mut row = vec![format!("p{}", group[0].0), from.to_string(), to.to_string(), seeds];
    let before = known.iter().find(|known| known.starts_with(&row)).and_then(|it| found_in(it));
    let again = || search(plan, &plan.points[group[0].0], (from, to), 0.0, stopped);
    let Some(is) = before.map_or_else(again, |it| Ok(Some(it)))? else { return Ok(Found::Stopped) };
    row.extend([is.carried, is.beyond].map(|it| it.unwrap_or_default().to_string()));
    Ok(Found::Capacity(is, Some(row)))
}

/// Looks between two rates of which the service carries the lower one; `None` if it was stopped. Rates well
/// below what an overloaded run has `answered` need no run.
fn search(
    plan: &Plan,
    point: &Point,
    (mut from, mut to): (f64, f64),
    answered: f64,
    stopped: &AtomicBool,
) -> Result<Option<Capacity>, Error> {
    let (close, digits) =
        if point.derived.curve.is_some() { (CLOSE_TO_PEAK, 3) } else { (CLOSE, 2) };
    while to / from > close {
        let rate = rounded((from * to).sqrt(), digits);
        if rate <= from || rate >= to {
            break;
        }
        if rate < answered * LEAST {
            from = rate;
            continue;
        }
        let (carried, _) = try_rate(plan, point, rate, stopped)?;
        if stopped.load(Ordering::Relaxed) {
            return Ok(None);
        }
        match carried {
            Some(true) => from = rate,
            Some(false) => to = rate,
            None => break,
        }
    }
    Ok(Some(Capacity { carried: Some(from), beyond: Some(to) }))
}

/// Whether a point carries another rate, `None` if its runs cannot tell; and the rate that its worst run answered.
fn try_rate(
    plan: &Plan,
    point: &Point,
    rate: f64,
    stopped: &AtomicBool,
) -> Result<(Option<bool>, f64), Error> {
    let mut document = point.resolved();
    document["workload"]["rate"] = json!(format!("{rate}/s"));
    if let (Some(_), Some(until)) = (&point.derived.curve, point.simulation.workload().until) {
        // What becomes of a backlog does not matter here.
        for (key, value) in
            [("horizon", json!(until)), ("gst", json!("never")), ("linger", json!("0s"))]
        {
            document[key] = value;
        }
    }
    let between = build(&point.scenario, settings(&document), Vec::new())
        .map_err(|_| Error::Internal(format!("no point with a rate of {rate}/s")))?;
    let run = |at: u64| {
        let is_on = !stopped.load(Ordering::Relaxed);
        is_on.then(|| guarded(between.simulation.as_ref(), plan.seeds.get(at)))
    };
    let seeds: Vec<u64> = (0..plan.seeds.len().min(SEEDS)).collect();
    let made: Vec<_> = seeds.into_par_iter().with_max_len(1).map(run).collect();

    let requests = made.iter().flatten().filter_map(|it| match it.metrics.ops_count {
        Measure::Value(count) => Some(count),
        _ => None,
    });
    let requests = requests.sum::<f64>() / made.len() as f64;
    let measured = made.into_iter().flatten().filter_map(|it| match it.metrics.carried_ratio {
        Measure::Value(value) => Some(Observation { value, censored: false }),
        _ => None,
    });
    let measured: Vec<Observation> = measured.collect();
    let share = measured.iter().map(|it| it.value).reduce(f64::min).unwrap_or(0.0);
    Ok((is_carried(&between, measured.into_iter(), requests), rate * share))
}

/// The rate at which the search for a peak gives up, since a run would take too much memory.
pub(crate) fn highest_rate(point: &Point) -> f64 {
    const MOST_REQUESTS: f64 = 4e6;
    let workload = point.simulation.workload();
    let lasts =
        workload.until.unwrap_or(point.simulation.setup().horizon).saturating_sub(workload.start);
    rounded((MOST_REQUESTS * 1e3 / lasts.as_millis_f64()).clamp(1.0, 1e9), 2)
}

/// The highest rate that a point carries, where no rates are given; or else how much longer its load must be to tell.
pub(crate) fn peak(plan: &Plan, point: &Point) -> Result<Search, Error> {
    const LONGEST_STRETCH: u16 = 256;
    /// The first run has some thousand requests, so that chance does not look like a backlog.
    const FIRST_SHARE: f64 = 1e-3;
    let refuse = |reason: &str, next: &str| Error::Usage {
        message: format!("{} has no curve: {reason}", with_protocol(point, None)),
        next: next.to_owned(),
    };
    let workload = point.simulation.workload();
    if !point.entry.metrics.contains(&steady::THROUGHPUT.metric) {
        return Err(refuse("it is neither a log nor a store", "synod curve raft pbft"));
    }
    if workload.requests.is_some() || !workload.operations.is_empty() {
        return Err(refuse("its requests are fixed", "remove `requests` and `operations`"));
    }
    let Search { stretch, .. } = Search::of(point.document().get(CURVE));
    let can_stretch = stretch < LONGEST_STRETCH
        && point.derived.assumed.iter().any(|it| it.path == "workload.until");
    let longer = |factor: f64| Search {
        peak: None,
        stretch: ((f64::from(stretch.max(1)) * factor).ceil() as u16).min(LONGEST_STRETCH),
    };
    let found = |peak: f64| Search { peak: Some(peak as u32), stretch };
    let seconds =
        workload.until.unwrap_or_default().saturating_sub(workload.start).as_millis_f64() / 1e3;
    let (highest, never) = (highest_rate(point), AtomicBool::new(false));
    let (mut carried, mut beyond) = (None, None);
    let mut rate = rounded(highest * FIRST_SHARE, 2).max(1.0);
    loop {
        let (is_carried, answered) = try_rate(plan, point, rate, &never)?;
        match is_carried {
            Some(true) if rate >= highest => return Ok(found(highest)),
            Some(true) => (carried, rate) = (Some(rate), rounded(rate * 2.0, 2).min(highest)),
            Some(false) if rate > 1.0 => (beyond, rate) = (Some(rate), rounded(rate / 2.0, 2)),
            _ if can_stretch => return Ok(longer(8.0)),
            _ => {
                return Err(refuse(
                    "it reaches no steady state",
                    "the same words without `curve`, to see whether it answers; or a longer warm_up and workload.until",
                ));
            }
        }
        if let Some((from, to)) = carried.zip(beyond) {
            // About half of the load is warm-up.
            let wanted = REQUESTS as f64 / (to * seconds / 2.0);
            if can_stretch && wanted > 1.5 {
                return Ok(longer(wanted.min(16.0)));
            }
            let capacity = search(plan, point, (from, to), answered, &never)?;
            return Ok(found(capacity.and_then(|it| it.carried).unwrap_or(from)));
        }
    }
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
