//! Turns the scenarios that say `curve = true` into their loads, for `sweep`, `test` and `compare`.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Mutex, PoisonError};

use rayon::prelude::*;
use serde_json::json;
use sim_core::progress::Probe;

use crate::arguments::CompareArgs;
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::pool::pool;
use crate::base::seeds::Seeds;
use crate::base::sources::Sources;
use crate::base::stopwatch::Stopwatch;
use crate::base::terminal::{Terminal, Volume, plural};
use crate::load::curve::{CURVE, RATE, Search};
use crate::load::label::with_protocol;
use crate::load::point::Point;
use crate::load::scenario::{self, Scenario};
use crate::runs::peak;
use crate::runs::plan::Plan;
use crate::runs::stored_peaks::StoredPeaks;
use crate::runs::watch::watched;

/// Seconds between two lines of progress.
const INTERVAL_S: f64 = 5.0;

/// The points whose loads are still to be found.
pub(super) fn open(points: &[Point]) -> Vec<&Point> {
    points.iter().filter(|it| it.derived.curve.is_some() && it.param(RATE).is_none()).collect()
}

/// Whether these points ask for curves that a search can find. If they ask for others, a note says that the key is
/// ignored: releases ran such files with `test` and `compare`.
pub(super) fn is_wanted(points: &[Point], terminal: &Terminal) -> bool {
    let open = open(points);
    let obstacle = open.iter().find_map(|point| peak::obstacle(point));
    if let Some(error) = &obstacle {
        terminal.note(&format!("`curve` is ignored: {error}"));
    }
    !open.is_empty() && obstacle.is_none()
}

/// Searches for the peaks of a plan, and adds them to its `edits`. Returns the plan with the loads of each curve, and
/// where its settings were written. Below `results`, the same search is made only once.
pub(super) fn with_loads(
    plan: &Plan,
    edits: &mut Edits,
    results: Option<&Path>,
    terminal: &Terminal,
) -> Result<(Plan, Sources), Error> {
    let stored = results.and_then(|results| StoredPeaks::of(results, plan));
    let points = open(&plan.points);
    let name = |point: &&Point| point.derived.curve.clone().unwrap_or_default();

    let mut peaks = stored.as_ref().map(StoredPeaks::read).unwrap_or_default();
    if !points.iter().all(|point| peaks.contains_key(&name(point))) {
        announce(points.len(), terminal);
        for (point, search) in points.iter().zip(search(&points, &plan.seeds, terminal)) {
            peaks.insert(name(point), search?);
        }
        if let Some(Err(error)) = stored.map(|stored| stored.write(&peaks)) {
            terminal.warn(&format!("the peaks are not stored: {error}"));
        }
    }

    let mut found = edits.clone();
    found.add(CURVE, &json!(peaks));
    let recorded: Vec<_> = plan.scenarios.iter().map(Scenario::recorded).collect();
    let (scenarios, sources) = scenario::reopen(&recorded, &found, Terminal::colours_errors())?;
    let loads = Plan::new(scenarios, Some(plan.seeds.clone()))?;
    *edits = found;
    Ok((loads, sources))
}

/// Says that a search begins.
fn announce(curves: usize, terminal: &Terminal) {
    terminal.note(&format!("searching for {curves} peak load{}", plural(curves as u64)));
}

/// The sides of a comparison, with the loads of those that are curves.
pub(super) fn of_sides(
    scenarios: Vec<Scenario>,
    edits: Vec<&mut Edits>,
    seeds_of: &(dyn Fn(&Scenario) -> Seeds + Sync),
    args: &CompareArgs,
    terminal: &Terminal,
) -> Result<Vec<Scenario>, Error> {
    let curves = scenarios.iter().filter(|side| is_wanted(&side.points, terminal)).count();
    if curves == 0 {
        return Ok(scenarios);
    }
    if curves < scenarios.len() || args.dry_run {
        terminal.note(if args.dry_run {
            "the estimate is that of one load of each curve, without the search for its peak"
        } else {
            "`curve` is ignored, since not all sides are curves; curve=true makes them so"
        });
        return Ok(scenarios);
    }

    let side = |(scenario, edits): (Scenario, &mut Edits)| {
        let seeds = seeds_of(&scenario);
        let (mut plan, _) =
            with_loads(&Plan::new(vec![scenario], Some(seeds))?, edits, None, terminal)?;
        Ok(Scenario { points: plan.points, ..plan.scenarios.remove(0) })
    };
    let jobs = super::threads::jobs(args.threads.jobs, &Terminal::new(Volume::Quiet));
    let sides = scenarios.into_par_iter().zip(edits).with_max_len(1).map(side);
    // All errors are gathered, so that the first does not depend on the threads.
    pool(jobs)?.install(|| sides.collect::<Vec<_>>()).into_iter().collect()
}

/// Searches for the peak of each point. A long search says now and then which rates it is trying.
fn search(points: &[&Point], seeds: &Seeds, terminal: &Terminal) -> Vec<Result<Search, Error>> {
    let trying: Vec<Mutex<Option<f64>>> = points.iter().map(|_| Mutex::default()).collect();
    let set = |at: usize, rate| *trying[at].lock().unwrap_or_else(PoisonError::into_inner) = rate;

    let (watch, due) = (Stopwatch::start(), Mutex::new(INTERVAL_S));
    let status = |probes: &[Probe]| {
        let mut due = due.lock().unwrap_or_else(PoisonError::into_inner);
        if watch.seconds() < *due {
            return;
        }
        *due = watch.seconds() + INTERVAL_S;
        for ((point, rate), probe) in points.iter().zip(&trying).zip(probes) {
            if let Some(rate) = *rate.lock().unwrap_or_else(PoisonError::into_inner) {
                let (name, percent) = (with_protocol(point, None), probe.share() * 100.0);
                terminal.note(&format!("  {name}: trying {rate}/s ({percent:.0} %)"));
            }
        }
    };

    watched(points.len(), &AtomicBool::new(false), &status, |probes| {
        let one = |at: usize| {
            let on_trial = |rate: f64| {
                set(at, Some(rate));
                terminal.detail(&format!("  {}: trying {rate}/s", with_protocol(points[at], None)));
            };
            let found = peak::search(points[at], seeds, &probes[at], &on_trial);
            set(at, None);
            found
        };
        (0..points.len()).into_par_iter().with_max_len(1).map(one).collect()
    })
}
