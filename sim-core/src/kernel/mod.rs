//! Simulation kernel: event queue, network, disks, nodes and main loop.

pub mod queue;
pub(crate) mod client_places;
pub(crate) mod network;
pub(crate) mod disk;
pub(crate) mod verified;
pub(crate) mod node;
pub(crate) mod cost;
mod tcp;
pub(crate) mod usage;
pub(crate) mod clients;
pub(crate) mod sides;
pub(crate) mod record;
pub(crate) mod service;
pub(crate) mod nemesis;
pub(crate) mod ledger;
pub(crate) mod host;
pub(crate) mod world;
