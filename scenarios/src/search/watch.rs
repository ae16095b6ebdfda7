//! The real time of a search: its progress, its limit, and its interruption. None of them changes a run.

use std::io::{Write as _, stderr};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

use sim_core::progress::Probe;
use sim_core::time::{Duration, Time};

use crate::base::stopwatch::Stopwatch;

/// The real seconds before the first line of a log, and between two of them. A quick search prints none.
const FIRST_LINE: f64 = 3.0;
const INTERVAL: f64 = 10.0;

/// Where progress is shown.
#[derive(Clone, Copy)]
pub(crate) enum Display {
    /// On a terminal, whose last line is written again and again.
    #[cfg_attr(not(feature = "command-line"), expect(dead_code, reason = "a test has a log"))]
    Live,
    Log(fn(&str)),
}

pub(crate) struct Watch<'a> {
    name: &'a str,
    display: Display,
    max_time: Option<Duration>,
    interrupted: &'a AtomicBool,
    stopwatch: Stopwatch,
    shown: Mutex<Shown>,
}

struct Shown {
    /// What the search is doing. While it is empty, the terminal belongs to others.
    state: String,
    /// The share of its budget that it has used and its runs so far, while it draws cases.
    progress: Option<(u64, u64)>,
    /// The second of the next line of a log.
    due: f64,
}

impl<'a> Watch<'a> {
    pub(crate) fn start(
        name: &'a str,
        display: Display,
        max_time: Option<Duration>,
        interrupted: &'a AtomicBool,
    ) -> Self {
        let shown = Mutex::new(Shown { state: String::new(), progress: None, due: FIRST_LINE });
        Self { name, display, max_time, interrupted, stopwatch: Stopwatch::start(), shown }
    }

    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupted.load(Relaxed)
    }

    /// The share of `--max-time` that has passed, in per cent.
    fn percent(&self) -> u64 {
        let share = |most: Duration| self.stopwatch.millis() / most.as_millis_f64().max(1e-9);
        self.max_time.map_or(0, |most| (100.0 * share(most)) as u64)
    }

    /// What remains of `--max-time`.
    #[cfg(feature = "command-line")]
    pub(crate) fn time_left(&self) -> Option<Duration> {
        let passed = Duration::from_millis(self.stopwatch.millis() as u64);
        self.max_time.map(|most| most.saturating_sub(passed))
    }

    pub(crate) fn is_time_up(&self) -> bool {
        self.percent() >= 100
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.is_interrupted() || self.is_time_up()
    }

    fn shown(&self) -> MutexGuard<'_, Shown> {
        self.shown.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_state(&self, state: String) {
        let mut shown = self.shown();
        if state.is_empty() && !shown.state.is_empty() && matches!(self.display, Display::Live) {
            _ = write!(stderr(), "\r\u{1b}[K");
        }
        (shown.state, shown.progress) = (state, None);
    }

    /// Says that a batch begins.
    pub(super) fn set_progress(&self, percent: u64, runs: u64) {
        let mut shown = self.shown();
        (shown.state, shown.progress) = ("searching".to_owned(), Some((percent, runs)));
    }

    pub(super) fn count_run(&self) {
        self.shown().progress.iter_mut().for_each(|(_, runs)| *runs += 1);
    }

    /// Calls `work` with a probe for each thread of the pool. They are cancelled once `ends` holds.
    pub(crate) fn around<T>(&self, ends: fn(&Self) -> bool, work: impl FnOnce(&[Probe]) -> T) -> T {
        let look = |probes: &[Probe]| {
            if ends(self) {
                probes[0].cancel();
            }
            self.show(self.stopwatch.seconds(), probes.iter().map(Probe::time).max());
        };
        let threads = rayon::current_num_threads();
        let result = crate::runs::watch::watched(threads, self.interrupted, &look, work);
        self.set_state(String::new());
        result
    }

    fn show(&self, second: f64, simulated: Option<Time>) {
        let mut shown = self.shown();
        if shown.state.is_empty() {
            return;
        }
        let mut line = format!("{}, after {second:.0} s: {}", self.name, shown.state);
        if let Some((percent, runs)) = shown.progress {
            line += &format!(", {} %, {runs} runs", percent.max(self.percent()).min(99));
        }
        if let Some(time) = simulated.filter(|time| *time > Time::ZERO) {
            line += &format!("; a run is at {:.3} s", time.as_millis_f64() / 1e3);
        }

        match self.display {
            // Without wrapping, a line that is too wide can still be replaced.
            Display::Live => _ = write!(stderr(), "\r\u{1b}[?7l{line}\u{1b}[?7h\u{1b}[K"),
            Display::Log(announce) if second >= shown.due => {
                shown.due = second + INTERVAL;
                announce(&line);
            }
            Display::Log(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_comes_every_ten_seconds_and_has_the_simulated_time() {
        static LINES: Mutex<Vec<String>> = Mutex::new(Vec::new());
        let (log, never) = (|line: &str| LINES.lock().unwrap().push(line.to_owned()), false.into());
        let watch = Watch::start("store", Display::Log(log), None, &never);
        watch.set_progress(5, 2);
        for second in [1, 4, 9, 13, 14] {
            watch.show(second as f64, Some(Time::ZERO + Duration::from_millis(second * 10)));
        }
        let expected = [
            "store, after 4 s: searching, 5 %, 2 runs; a run is at 0.040 s",
            "store, after 14 s: searching, 5 %, 2 runs; a run is at 0.140 s",
        ];
        assert_eq!(*LINES.lock().unwrap(), expected);
    }

    #[test]
    fn max_time_stops_it() {
        let (year, never) = (Duration::from_secs(365 * 86_400), false.into());
        for (max_time, is_stopped) in
            [(None, false), (Some(year), false), (Some(Duration::ZERO), true)]
        {
            let watch = Watch::start("", Display::Log(|_| {}), max_time, &never);
            assert_eq!(watch.is_stopped(), is_stopped, "{max_time:?}");
        }
    }
}
