//! A thread that looks at the runs under way: it reports their progress, and cancels them on Ctrl-C.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use sim_core::progress::Probe;

/// Short runs mostly end within this time, and are then kept.
const INTERVAL: Duration = Duration::from_millis(100);

/// Is shown the probe of each thread.
pub(crate) type Status<'a> = &'a (dyn Fn(&[Probe]) + Sync);

/// Calls `work` with a probe for each of `jobs` threads.
pub(crate) fn watched<T>(
    jobs: usize,
    stopped: &AtomicBool,
    status: Status<'_>,
    work: impl FnOnce(&[Probe]) -> T,
) -> T {
    let first = Probe::default();
    let probes: &[Probe] = &(0..jobs.max(1)).map(|_| first.sibling()).collect::<Vec<_>>();
    std::thread::scope(|scope| {
        let (_working, ended) = mpsc::channel::<()>();
        let watch = move || {
            while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if stopped.load(Ordering::Relaxed) {
                    first.cancel();
                }
                status(probes);
            }
        };
        // Without the thread the runs go on unwatched.
        _ = std::thread::Builder::new().spawn_scoped(scope, watch);
        work(probes)
    })
}
