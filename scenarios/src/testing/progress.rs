//! Shows that a long search is still at work.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use super::Task;
use crate::base::stopwatch::Stopwatch;

/// The real seconds between two lines. A quick test prints none.
const INTERVAL: u64 = 10;

pub(super) struct Progress<'a> {
    task: &'a Task,
    watch: Stopwatch,
    /// The second of the last line.
    last: AtomicU64,
}

impl<'a> Progress<'a> {
    pub(super) fn new(task: &'a Task) -> Self {
        Self { task, watch: Stopwatch::start(), last: AtomicU64::new(0) }
    }

    /// Announces the state of the search, if that is due.
    pub(super) fn report(&self, state: impl FnOnce() -> String) {
        self.report_at(self.watch.seconds() as u64, state);
    }

    fn report_at(&self, second: u64, state: impl FnOnce() -> String) {
        if second >= self.last.load(Relaxed) + INTERVAL {
            self.last.store(second, Relaxed);
            (self.task.announce)(&format!("{}, after {second} s: {}", self.task.name, state()));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::{Progress, Task};

    #[test]
    fn a_line_comes_every_ten_seconds() {
        static LINES: Mutex<Vec<String>> = Mutex::new(Vec::new());
        let mut task = Task::new(&protocols::REGISTRY[0]);
        task.name = "store".to_owned();
        task.announce = |line| LINES.lock().unwrap().push(line.to_owned());

        let progress = Progress::new(&task);
        for second in [0, 9, 12, 21, 22] {
            progress.report_at(second, || "3 of 9 runs".to_owned());
        }
        let expected = ["store, after 12 s: 3 of 9 runs", "store, after 22 s: 3 of 9 runs"];
        assert_eq!(*LINES.lock().unwrap(), expected);
    }
}
