//! The environment of an experiment: network, faults, adversary, clocks and disks.

pub mod link_fault;
pub mod wan_latencies;
pub mod target;
pub mod adversary;
pub mod fault;
pub mod setup;
mod placed_clients;
pub mod experiment;
pub(crate) mod known;
