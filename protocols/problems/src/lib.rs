//! Problems of agreement, and algorithms that need no network.
//!
//! Use them as modules of the crate `protocols`, which re-exports them. They are a crate of their own so that a
//! change in a protocol does not compile them again.

pub mod algorithms;
pub mod problem;
pub mod histories;
