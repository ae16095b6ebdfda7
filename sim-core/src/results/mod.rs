//! Results of a run: its outcome and its trace.

pub mod injected;
pub mod detail;
pub mod exploration;
pub mod milestone;
pub(crate) mod observed;
pub mod outcome;
pub mod places;
pub mod trace;
pub mod progress;
