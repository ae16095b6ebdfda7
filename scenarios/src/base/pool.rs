//! The threads of a command.

use rayon::{ThreadPool, ThreadPoolBuilder};

use crate::base::error::Error;

pub(crate) use reports::threads::{all, both, in_order};

/// The stack of a main thread on Linux and macOS: what runs there with one job has the same room with more.
const STACK_BYTES: usize = 8 << 20;

/// Starts so many threads.
pub(crate) fn pool(jobs: usize) -> Result<ThreadPool, Error> {
    let pool = ThreadPoolBuilder::new().num_threads(jobs).stack_size(STACK_BYTES).build();
    pool.map_err(|error| Error::Internal(format!("cannot start threads: {error}")))
}
