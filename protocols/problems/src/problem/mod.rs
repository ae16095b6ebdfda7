//! The problems: one file each, with its types, workload and properties.

mod ending;
mod measures;
mod operation;
mod properties;
mod skew;
mod reported;
#[cfg(test)]
mod bench;
pub mod bargain;
pub mod broadcast;
pub mod decision;
pub mod directory;
pub mod estimate;
pub mod job;
pub mod log;
pub mod kv;
pub mod membership;
pub mod register;
pub mod replicated_data;
pub mod rumour;
pub mod secure_messaging;
pub mod service;
pub mod step;
pub mod work;

pub use operation::{place, rarely};
