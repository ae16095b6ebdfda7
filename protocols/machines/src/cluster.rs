//! A cluster that a scenario file describes: machines that execute programs, and clients that are programs too.
//!
//! `keys` is the file as it is written, and `layout` what follows from it. `simulation` makes each run, in which `driver`
//! hands operations to a client, and `history`, `collections`, `patterns` and `assertions` check what comes of them.

pub(crate) mod words;
mod keys;
mod layout;
mod with_job;
mod workload;
pub(crate) mod commands;
mod collections;
mod subscriber;
mod json;
pub(crate) mod history;
mod last_round;
pub(crate) mod driver;
mod anomaly;
pub(crate) mod assertions;
mod orders;
pub(crate) mod operator;
mod patterns;
pub(crate) mod signs;
pub(crate) mod steps;
mod prepare;
mod upgrade;
mod evidence;
mod export;
mod simulation;

pub(crate) use self::layout::Cluster;
pub(crate) use self::prepare::Prepared;
pub use self::simulation::entry;
pub(crate) use self::upgrade::Variables;
