//! Threads of a sweep, its interruption, and the lock of its folder.

use std::io::IsTerminal;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;

use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::runs::results::{Folder, HeldLock, Lock};

/// The signals that end a sweep in good order.
const SIGNALS: &[i32] = &[
    SIGINT,
    SIGTERM,
    #[cfg(unix)]
    signal_hook::consts::SIGHUP,
];

/// More threads than this only cost memory.
const MOST_JOBS: usize = 256;

/// The number of threads that a sweep uses, of those wanted.
pub(super) fn jobs(wanted: Option<usize>, terminal: &Terminal) -> usize {
    let here = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let wanted = wanted.unwrap_or(here);
    let jobs = wanted.clamp(1, MOST_JOBS);
    if jobs != wanted {
        terminal.note(&format!("--jobs {wanted} is out of range; using {jobs}"));
    }
    jobs
}

/// Whether Ctrl-C was pressed.
static INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Set by the first Ctrl-C or request to end; the second ends the process.
pub(super) fn interruption() -> Arc<AtomicBool> {
    let flag = Arc::new(AtomicBool::new(false));
    // Where no handler can be set, Ctrl-C just ends the process: the tables keep what they have.
    for signal in SIGNALS.iter().filter(|signal| !is_ignored(**signal)) {
        let _ = flag::register_conditional_shutdown(*signal, 130, Arc::clone(&flag));
        let _ = flag::register(*signal, Arc::clone(&flag));
    }
    if !is_ignored(SIGINT) {
        let _ = flag::register(SIGINT, Arc::clone(&INTERRUPTED));
    }
    flag
}

/// Calls `work`, during which the first Ctrl-C or request to end already ends the process. That suits what only adds to
/// stored results, since it may repeat a slow run.
pub(super) fn dispensable<T>(work: impl FnOnce() -> T) -> T {
    // A signal that finds this flag set counts as the second one.
    let ends_at_once = interruption();
    ends_at_once.store(true, Ordering::Relaxed);
    let result = work();
    ends_at_once.store(false, Ordering::Relaxed);
    result
}

/// Whether whoever started the process had it ignore a signal, as `nohup` does. Linux tells; elsewhere a
/// handler takes the place.
fn is_ignored(signal: i32) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    mask.is_some_and(|mask| mask >> (signal - 1) & 1 == 1)
}

/// Ends the process as Ctrl-C does if it was pressed on a terminal: only then does a shell end the loop that
/// runs the command.
pub(crate) fn end_as_interrupted() {
    if INTERRUPTED.load(Ordering::Relaxed) && std::io::stdin().is_terminal() {
        #[cfg(unix)]
        let _ = signal_hook::low_level::emulate_default_handler(SIGINT);
    }
}

/// Holds a lock of the folder, after whoever holds it now.
///
/// # Errors
/// When the folder does not take it, or the wait was stopped.
pub(crate) fn hold(
    folder: &Folder,
    lock: &Lock,
    stopped: &AtomicBool,
    terminal: &Terminal,
) -> Result<HeldLock, Error> {
    let mut told = false;
    let mut keep_waiting = |holder: &str| {
        if !told {
            let holder = crate::base::diagnostic::clean(holder);
            let holder = if holder.is_empty() { "another sweep" } else { &holder };
            let dir = folder.dir().display();
            terminal.warn(&format!("waiting for {holder}, which is writing to {dir}"));
            told = true;
        }
        !stopped.load(Ordering::Relaxed)
    };
    let held = folder.lock(lock, &mut keep_waiting)?.ok_or_else(|| Error::Incomplete {
        message: "interrupted while waiting; nothing was run".into(),
        next: "the same command, after the other sweep has ended".into(),
    })?;
    if !held.works {
        let dir = folder.dir().display();
        terminal.note(&format!(
            "the file system of {dir} has no locks: no other sweep may write there meanwhile"
        ));
    }
    Ok(held)
}
