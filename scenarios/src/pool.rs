//! The threads of a command.

use rayon::{ThreadPool, ThreadPoolBuilder};

use crate::error::Error;

/// Starts so many threads.
pub(crate) fn pool(jobs: usize) -> Result<ThreadPool, Error> {
    let pool = ThreadPoolBuilder::new().num_threads(jobs).build();
    pool.map_err(|error| Error::Internal(format!("cannot start threads: {error}")))
}
