//! Ways to run a protocol: in a sweep, in a test over many seeds, or step by step.

mod facts;
pub mod simulation;
pub mod test_cluster;
pub mod trial;
