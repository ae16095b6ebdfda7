//! Runs and judges groups of configurations.

pub(crate) mod aggregates;
