//! The threads of a command.

use rayon::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};

use crate::error::Error;

/// The stack of a main thread on Linux and macOS: what runs there with one job has the same room with more.
const STACK_BYTES: usize = 8 << 20;

/// Starts so many threads.
pub(crate) fn pool(jobs: usize) -> Result<ThreadPool, Error> {
    let pool = ThreadPoolBuilder::new().num_threads(jobs).stack_size(STACK_BYTES).build();
    pool.map_err(|error| Error::Internal(format!("cannot start threads: {error}")))
}

/// So many results of [`in_order`] are in memory at a time.
const AT_A_TIME: usize = 64;

/// What `make` gives for the numbers below `count`, in order. The caller's pool makes a few at a time; outside
/// of a pool, no thread is started.
pub(crate) fn in_order<T: Send>(
    count: usize,
    make: impl Fn(usize) -> T + Sync,
) -> impl Iterator<Item = T> {
    (0..count).step_by(AT_A_TIME).flat_map(move |first| -> Vec<T> {
        let numbers = first..count.min(first + AT_A_TIME);
        match rayon::current_thread_index() {
            Some(_) => numbers.into_par_iter().map(&make).collect(),
            None => numbers.map(&make).collect(),
        }
    })
}

/// Does two things, side by side if the caller's pool has a free thread. Outside of a pool, it starts no thread.
pub(crate) fn both<A: Send, B: Send>(
    one: impl FnOnce() -> A + Send,
    other: impl FnOnce() -> B + Send,
) -> (A, B) {
    match rayon::current_thread_index() {
        Some(_) => rayon::join(one, other),
        None => (one(), other()),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::thread;

    use super::*;

    #[test]
    fn results_come_in_order_and_only_a_few_ahead() {
        let made = AtomicUsize::new(0);
        let square = |number: usize| {
            made.fetch_add(1, Ordering::Relaxed);
            number * number
        };
        let first: Vec<_> =
            pool(3).expect("threads").install(|| in_order(1_000, square).take(150).collect());
        assert!(first.into_iter().eq((0..150).map(|number| number * number)));
        assert_eq!(made.into_inner(), 3 * AT_A_TIME);
    }

    #[test]
    fn outside_of_a_pool_all_is_done_by_the_caller() {
        let id = || thread::current().id();
        assert!(in_order(200, |_| id()).all(|other| other == id()));
        assert_eq!(both(id, id), (id(), id()));
    }
}
