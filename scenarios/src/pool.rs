//! The threads of a command.

use rayon::{ThreadPool, ThreadPoolBuilder};

use crate::error::Error;

/// Starts so many threads.
pub(crate) fn pool(jobs: usize) -> Result<ThreadPool, Error> {
    let pool = ThreadPoolBuilder::new().num_threads(jobs).build();
    pool.map_err(|error| Error::Internal(format!("cannot start threads: {error}")))
}

/// Does two things, side by side if the caller's pool has a free thread. Outside of a pool, it starts no thread.
pub(crate) fn both<T: Send>(
    one: impl FnOnce() -> T + Send,
    other: impl FnOnce() -> T + Send,
) -> (T, T) {
    match rayon::current_thread_index() {
        Some(_) => rayon::join(one, other),
        None => (one(), other()),
    }
}
