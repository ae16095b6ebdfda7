//! Counts the work of programs, which is the budget of shrinking.
//!
//! The events of a run say little of its real time: a boot of Python is one event, and thousands of system calls. Unlike
//! that time, the number of calls is the same on a busy machine.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use crate::System;

/// The calls that shrinking may make.
pub const OF_SHRINKING: u64 = 500_000;

/// However slow its runs are, shrinking gets so many.
const FEWEST_RUNS: u64 = 100;

/// These take about as long as so many ordinary calls.
const CALLS_OF_A_START: u64 = 150;
const CALLS_OF_A_FILE: u64 = 40;

#[derive(Default)]
pub(crate) struct Work {
    of_earlier_runs: AtomicU64,
    of_run: AtomicU64,
}

impl Work {
    pub(crate) fn count_call(&self) {
        self.of_run.fetch_add(1, Relaxed);
    }

    /// Counts a new process or program.
    pub(crate) fn count_start(&self) {
        self.of_run.fetch_add(CALLS_OF_A_START, Relaxed);
    }

    /// Counts a real file that is opened, which is mostly code that is then loaded.
    pub(crate) fn count_file(&self) {
        self.of_run.fetch_add(CALLS_OF_A_FILE, Relaxed);
    }

    pub(crate) fn begin_run(&self) {
        self.of_earlier_runs.store(self.done(), Relaxed);
        self.of_run.store(0, Relaxed);
    }

    pub(crate) fn calls_of_run(&self) -> u64 {
        self.of_run.load(Relaxed)
    }

    fn done(&self) -> u64 {
        let of_run = self.of_run.load(Relaxed).min(OF_SHRINKING / FEWEST_RUNS);
        self.of_earlier_runs.load(Relaxed) + of_run
    }
}

/// The work of the current search.
pub fn done() -> u64 {
    System::current().work.done()
}

#[cfg(test)]
mod tests {
    use super::{FEWEST_RUNS, OF_SHRINKING, Work};

    #[test]
    fn slow_runs_get_enough_attempts() {
        let runs_with = |calls: u64| {
            let (work, mut runs) = (Work::default(), 0);
            while work.done() < OF_SHRINKING {
                work.begin_run();
                (0..calls).for_each(|_| work.count_call());
                runs += 1;
            }
            runs
        };
        assert_eq!([runs_with(1_000), runs_with(20_000)], [500, FEWEST_RUNS]);
    }
}
