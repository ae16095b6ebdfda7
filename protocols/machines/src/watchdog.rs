//! Notices in real time that the code under test does not give its thread back.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

const OF_CLOSURE: &str = "Virtual time passes only when all its tasks and threads wait, those of spawn_blocking too. Look for a \
loop that never sleeps, or for a wait that is not simulated, such as for a spin lock or a lock of C code";

const OF_PROGRAM: &str = "Its threads change only at system calls. Look for a long computation, or for a loop that counts its \
rounds while it waits for another thread, and make that loop sleep or yield";

/// That of one search.
#[derive(Default)]
pub struct Watchdog {
    /// Rises when a node begins a step, and when it ends one. So it is odd while the node runs.
    steps: AtomicU64,
    node: Mutex<String>,
    is_program: AtomicBool,
    has_given_up: AtomicBool,
}

impl Watchdog {
    pub(crate) fn watch<T>(&self, node: &str, is_program: bool, step: impl FnOnce() -> T) -> T {
        node.clone_into(&mut self.node.lock().unwrap_or_else(PoisonError::into_inner));
        self.is_program.store(is_program, Relaxed);
        self.steps.fetch_add(1, Relaxed);
        let result = step();
        self.steps.fetch_add(1, Relaxed);
        result
    }

    /// Whether a step has taken too long.
    pub fn has_given_up(&self) -> bool {
        self.has_given_up.load(Relaxed)
    }

    /// Waits for the result of a search, unless one step takes longer than `limit`.
    ///
    /// # Errors
    /// That of the search, or which node is blocked.
    pub fn wait<T>(
        &self,
        results: &Receiver<Result<T, String>>,
        limit: Duration,
    ) -> Result<T, String> {
        while !self.has_given_up() {
            let before = self.steps.load(Relaxed);
            match results.recv_timeout(limit) {
                Ok(result) => return result,
                Err(RecvTimeoutError::Timeout)
                    if before.is_multiple_of(2) || before != self.steps.load(Relaxed) => {}
                Err(_) => self.has_given_up.store(true, Relaxed),
            }
        }

        let advice = if self.is_program.load(Relaxed) { OF_PROGRAM } else { OF_CLOSURE };
        Err(format!(
            "{} is blocked or spins: it has run for {limit:?} of real time. {advice}; `blocked_after` raises the limit.",
            self.node.lock().unwrap_or_else(PoisonError::into_inner)
        ))
    }
}
