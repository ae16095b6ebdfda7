//! Readers of the data files that people have: tables, ballots, topologies and histories.

pub(crate) mod sheet;
pub(crate) mod markdown;
pub(crate) mod input;
pub(crate) mod ping;
pub(crate) mod histogram;
pub(crate) mod fio;
pub(crate) mod configuration;
pub(crate) mod answers;
pub(crate) mod ballots;
pub(crate) mod rows;
pub(crate) mod topology;
pub(crate) mod history;
