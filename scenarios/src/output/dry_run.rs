//! `--dry-run`: begins some runs of a plan, stores nothing, and gives the estimate that the sweep would give.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, OnceLock, PoisonError};

use serde::Serialize;
use serde_json::json;
use sim_core::progress::Probe;

use super::estimate::{Estimator, arguments};
use crate::base::error::Error;
use crate::base::stopwatch::Stopwatch;
use crate::base::terminal::Terminal;
use crate::runs::plan::Plan;
use crate::runs::shard::Shard;
use crate::runs::watch::watched;

/// The most runs that are tried, spread evenly over the plan.
const PILOTS: u64 = 16;

/// What the runs of a plan would cost.
#[derive(Default, Serialize)]
pub(crate) struct Estimate {
    runs: u64,
    threads: usize,
    seconds: f64,
    /// `None` if no pilot run ended.
    csv_bytes: Option<u64>,
    /// The same for people, and a warning if the runs are expensive.
    lines: Vec<String>,
}

impl Estimate {
    pub(crate) fn nothing(line: &str) -> Self {
        Self { lines: vec![line.to_owned()], ..Self::default() }
    }

    pub(crate) fn of(plan: &Plan, shard: Shard, jobs: usize) -> Result<Self, Error> {
        estimate(plan, shard, jobs)
    }

    /// The same with one more line for people.
    pub(crate) fn with_line(mut self, line: Option<String>) -> Self {
        self.lines.extend(line);
        self
    }

    /// That of several plans, one after the other.
    pub(crate) fn of_all(mut each: Vec<(String, Self)>) -> Self {
        if each.len() == 1 {
            return each.remove(0).1;
        }
        let mut sum = Self { csv_bytes: Some(0), ..Self::default() };
        for (name, own) in &each {
            sum.runs += own.runs;
            sum.seconds += own.seconds;
            sum.threads = sum.threads.max(own.threads);
            sum.csv_bytes = sum.csv_bytes.zip(own.csv_bytes).map(|(sum, own)| sum + own);
            sum.lines.extend(own.lines.iter().map(|line| format!("{name}: {line}")));
        }
        sum.lines.push(format!("in all: {} runs · about {:.0} s", sum.runs, sum.seconds));
        sum
    }

    pub(crate) fn print(&self, as_json: bool, terminal: &mut Terminal) -> Result<(), Error> {
        if !as_json {
            return self.lines.iter().try_for_each(|line| terminal.line(line));
        }
        let mut document = json!(self);
        document["schema"] = json!("synod.estimate/1");
        terminal.document(&document)
    }
}

fn estimate(plan: &Plan, shard: Shard, jobs: usize) -> Result<Estimate, Error> {
    let runs = shard.runs(plan.runs());
    if runs == 0 {
        return Ok(Estimate::nothing("0 runs"));
    }
    let pilots = PILOTS.max(jobs as u64).min(runs);
    let threads = jobs.min(pilots as usize).max(1);
    let pool = crate::base::pool::pool(threads)?;
    let [begun, made, csv_bytes] = [0; 3].map(AtomicU64::new);
    let (watch, is_enough, seen) = (Stopwatch::start(), AtomicBool::new(false), OnceLock::new());
    let mut estimator = Estimator::of_plan(plan, jobs, arguments());
    estimator.is_pilot = true;
    let estimator = Mutex::new(estimator);
    let estimator = || estimator.lock().unwrap_or_else(PoisonError::into_inner);
    let moment = |probes: &[Probe]| estimator().moment(&watch, made.load(Relaxed), runs, probes);
    let status = |probes: &[Probe]| {
        let now = moment(probes);
        if seen.get().is_none() && estimator().is_ready(&now) {
            is_enough.store(seen.set(now).is_ok(), Relaxed);
        }
    };
    let try_runs = |probe: &Probe| {
        while let Some(pilot) = Some(begun.fetch_add(1, Relaxed)).filter(|pilot| *pilot < pilots) {
            let run = shard.run(pilot * runs / pilots);
            let (at, seed) = plan.locate(run);
            let simulation = plan.points[at].simulation.as_ref();
            let Some(outcome) = probe.watch(|| records::guard::guarded(simulation, seed)) else {
                return;
            };
            // A short run takes less time than its rows.
            let mut row = crate::runs::table::run_row(run, at, plan, &outcome);
            row.push(records::codec::encode(&outcome, simulation.setup()));
            csv_bytes.fetch_add(row.iter().map(|cell| cell.len() as u64 + 1).sum(), Relaxed);
            made.fetch_add(1, Relaxed);
        }
    };
    let last = watched(threads, &is_enough, &status, |probes| {
        pool.broadcast(|thread| try_runs(&probes[thread.index()]));
        moment(&[])
    });
    let (now, made) = (seen.get().unwrap_or(&last), last.made);
    let seconds = estimator().estimate(now).seconds;
    let counted =
        |count: u64, noun: &str| format!("{count} {noun}{}", crate::base::terminal::plural(count));
    let mut line = format!(
        "{} · pilot {} · about {seconds:.0} s on {}",
        counted(runs, "run"),
        counted(begun.load(Relaxed).min(pilots), "run"),
        counted(threads as u64, "thread")
    );
    let bytes = (made > 0).then(|| csv_bytes.load(Relaxed) as f64 / made as f64 * runs as f64);
    line.extend(bytes.map(|bytes| format!(" · {:.1} MB CSV", bytes / 1e6)));
    let lines = [line].into_iter().chain(estimator().warning(now)).collect();
    Ok(Estimate { runs, threads, seconds, csv_bytes: bytes.map(|it| it as u64), lines })
}
