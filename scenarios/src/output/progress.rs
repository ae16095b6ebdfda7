//! Progress of a sweep: a bar on a terminal, a few lines in a log.

use std::fmt::Write;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use indicatif::{HumanCount, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use records::guard::guarded;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::progress::Probe;
use sim_core::time::Time;

use super::estimate::Estimator;
pub(crate) use super::estimate::arguments;
use crate::base::error::Error;
use crate::base::stopwatch::Stopwatch;
use crate::base::terminal::Terminal;
use crate::load::point::Point;
use crate::runs::plan::Plan;
use crate::runs::shard::Shard;
use crate::runs::sweep::{self, RunResult, Work, watched};

/// Failures that are told at once; the others are counted.
const TOLD: u64 = 5;

/// Seconds after which a failure is worth telling before the end.
const LONG_S: f64 = 10.0;

/// Seconds after which a log says how far the first run has come.
const FIRST_TIME_S: u64 = 5;

/// Runs between two counts beside the bar: nobody reads faster.
const RUNS_PER_MESSAGE: u64 = 32;

/// Steps of the bar for each run, so that it moves within a long one.
const STEPS: u64 = 1_000;

/// The runs that were made, and those that an earlier sweep had made.
#[derive(Default)]
struct Counts {
    made: AtomicU64,
    kept: AtomicU64,
}

/// How far a sweep has come.
pub(crate) struct Progress<'a> {
    terminal: &'a Terminal,
    bar: ProgressBar,
    counts: Arc<Counts>,
    on_terminal: bool,
    watch: Stopwatch,
    total: u64,
    taken: u64,
    kept: u64,
    passed: u64,
    failed: u64,
    told: u64,
    told_at: (f64, u64),
}

impl Counts {
    fn all(&self) -> u64 {
        self.made.load(Ordering::Relaxed) + self.kept.load(Ordering::Relaxed)
    }
}

/// Runs in a second, or the seconds of a long run.
fn pace(rate: f64) -> String {
    if rate > 0.0 && rate < 1.0 {
        format!("{:.0} s/run", 1.0 / rate)
    } else {
        format!("{rate:.0} run/s")
    }
}

impl<'a> Progress<'a> {
    /// The progress of a sweep of `total` runs.
    pub(crate) fn new(total: u64, terminal: &'a Terminal) -> Self {
        let bar = if terminal.is_quiet() {
            ProgressBar::hidden()
        } else {
            ProgressBar::with_draw_target(
                Some(total.saturating_mul(STEPS)),
                ProgressDrawTarget::stderr(),
            )
        };
        let template = "  {runs} ▕{bar:20}▏ {percent} %  {msg}  {rate}  ETA {eta}";
        let counts = Arc::new(Counts::default());
        let shown = Arc::clone(&counts);
        let style = ProgressStyle::with_template(&terminal.fit(template))
            .expect("a good template")
            .with_key("runs", move |_: &ProgressState, text: &mut dyn Write| {
                let _ = write!(text, "{}/{}", HumanCount(shown.all()), HumanCount(total));
            })
            .with_key("rate", |state: &ProgressState, text: &mut dyn Write| {
                // A bar that cannot be drawn is no reason to stop.
                let _ = write!(text, "{}", pace(state.per_sec() / STEPS as f64));
            });
        let blocks = if terminal.is_plain() { "#> " } else { "█▉▊▋▌▍▎▏ " };
        bar.set_style(style.progress_chars(blocks));
        let on_terminal = !bar.is_hidden();
        let watch = Stopwatch::start();
        let (taken, kept, passed, failed, told_at) = (0, 0, 0, 0, (0.0, 0));
        Self {
            terminal,
            bar,
            counts,
            on_terminal,
            watch,
            total,
            taken,
            kept,
            passed,
            failed,
            told: 0,
            told_at,
        }
    }

    /// What any thread calls that has made a run.
    pub(crate) fn ticker(&self) -> impl Fn() + Sync + use<> {
        let counts = Arc::clone(&self.counts);
        move || _ = counts.made.fetch_add(1, Ordering::Relaxed)
    }

    /// What is told of the runs under way. It moves the bar, and gives the estimate of an expensive sweep.
    pub(crate) fn status<'p>(
        &self,
        plan: &'p Plan,
        jobs: usize,
    ) -> impl Fn(&[Probe]) + Sync + use<'a, 'p> {
        self.status_with(Estimator::of_plan(plan, jobs, arguments()))
    }

    fn status_with<'p>(&self, estimator: Estimator<'p>) -> impl Fn(&[Probe]) + Sync + use<'a, 'p> {
        let (bar, counts) = (self.bar.clone(), Arc::clone(&self.counts));
        let Self { terminal, watch, total, on_terminal, .. } = *self;
        let (estimator, due) = (Mutex::new(estimator), AtomicU64::new(FIRST_TIME_S));
        move |probes| {
            // One run of real programs can take minutes, and a slow boot would look like a loop.
            let time = probes.iter().map(Probe::time).max().unwrap_or_default();
            if counts.made.load(Ordering::Relaxed) == 0 && time > Time::ZERO {
                let line = format!("the first run is at {:.3} s", time.as_millis_f64() / 1e3);
                if on_terminal {
                    bar.set_message(line);
                } else if watch.seconds() as u64 >= due.load(Ordering::Relaxed) {
                    due.fetch_add(LONG_S as u64, Ordering::Relaxed);
                    terminal.note(&format!("  {line}"));
                }
            }

            let mut estimator = estimator.lock().unwrap_or_else(PoisonError::into_inner);
            let made = counts.made.load(Ordering::Relaxed);
            let planned = total - counts.kept.load(Ordering::Relaxed);
            let moment = estimator.moment(&watch, made, planned, probes);

            let running = (moment.running * STEPS as f64) as u64;
            bar.set_position(counts.all().saturating_mul(STEPS) + running);
            match estimator.line(&moment) {
                Some(line) if on_terminal => bar.println(terminal.fit(&line)),
                Some(line) => terminal.note(&line),
                None => {}
            }
        }
    }

    /// The run that is taken next was made by an earlier sweep.
    pub(crate) fn kept(&mut self) {
        self.kept += 1;
        self.counts.kept.fetch_add(1, Ordering::Relaxed);
    }

    /// A run was taken, in order. `failure` says what a failed run showed.
    pub(crate) fn taken(&mut self, verdict: Verdict, failure: impl FnOnce() -> String) {
        self.taken += 1;
        match verdict {
            Verdict::Pass => self.passed += 1,
            Verdict::Inconclusive => {}
            _ => {
                self.failed += 1;
                // A short sweep begins with its answer.
                let is_long = self.terminal.is_verbose() || self.watch.seconds() > LONG_S;
                if self.told < TOLD && is_long {
                    self.told += 1;
                    self.tell(&failure());
                }
            }
        }
        if self.on_terminal {
            if self.taken.is_multiple_of(RUNS_PER_MESSAGE) {
                let counts = format!("✓ {}  ✗ {}", self.passed, self.failed);
                self.bar.set_message(self.terminal.fit(&counts));
            }
        } else {
            self.log();
        }
    }

    /// Ends the display.
    pub(crate) fn finish(&self) {
        self.bar.finish_and_clear();
        if self.told > 0 && self.failed > self.told {
            self.terminal.note(&format!("  … and {} more", self.failed - self.told));
        }
    }

    fn tell(&self, failure: &str) {
        let line = self.terminal.fit(failure);
        if self.on_terminal {
            self.bar.println(line);
        } else {
            self.terminal.note(&line);
        }
    }

    /// A line every ten seconds or ten per cent, whichever is later.
    fn log(&mut self) {
        let (last_time, last_count) = self.told_at;
        if self.taken - last_count < self.total.div_ceil(10) {
            return;
        }
        let now = self.watch.seconds();
        if now - last_time < 10.0 {
            return;
        }
        self.told_at = (now, self.taken);
        let pace = match self.taken - self.kept {
            0 => "stored runs".to_owned(),
            made => {
                let rate = made as f64 / now;
                let left = (self.total - self.taken) as f64 / rate;
                format!("{}  ETA {left:.0} s", pace(rate))
            }
        };
        self.terminal.note(&format!(
            "  {}/{} ({} %)  ✓ {}  ✗ {}  {pace}",
            self.taken,
            self.total,
            self.taken * 100 / self.total,
            self.passed,
            self.failed
        ));
    }
}

/// Makes all runs of a plan like [`sweep::run_in_memory`], with a bar and an estimate. `arguments` are those of a
/// command that makes these runs alone.
pub(crate) fn run_in_memory(
    plan: &Plan,
    arguments: Vec<String>,
    jobs: usize,
    stopped: &AtomicBool,
    terminal: &Terminal,
    take: &mut dyn FnMut(RunResult) -> Result<(), Error>,
) -> Result<u64, Error> {
    let progress = Progress::new(plan.runs(), terminal);
    let work = Work { plan, shard: Shard::WHOLE, jobs, stopped, made: &progress.ticker() };
    let status = progress.status_with(Estimator::of_plan(plan, jobs, arguments));
    let result = sweep::run_in_memory_showing(&work, &status, take);
    progress.finish();
    result
}

/// Makes one run, with a bar and an estimate.
pub(crate) fn run_one(point: &Point, seed: u64, terminal: &Terminal) -> Outcome {
    let progress = Progress::new(1, terminal);
    let mut estimator = Estimator::new(std::slice::from_ref(point), 1, arguments());
    estimator.is_one_run = true;
    let run = |probes: &[Probe]| probes[0].watch(|| guarded(point.simulation.as_ref(), seed));
    let outcome = watched(1, &AtomicBool::new(false), &progress.status_with(estimator), run);
    progress.finish();
    outcome.expect("nothing cancels the run")
}
