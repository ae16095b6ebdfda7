//! Works on one run: reproduces, shrinks, explores and exports it.

pub(crate) mod policy;
pub mod shrink;
pub(crate) mod explore;
#[cfg(test)]
pub(crate) mod sample;
pub mod export;
#[cfg(feature = "command-line")]
mod indication;
#[cfg(feature = "command-line")]
pub(crate) mod incident;
#[cfg(feature = "command-line")]
pub(crate) mod course;
#[cfg(feature = "command-line")]
mod excerpt;
#[cfg(feature = "command-line")]
pub(crate) mod reproduce;
pub(crate) mod change;
pub(crate) mod explanation;
pub(crate) mod account;
pub(crate) mod story;
pub(crate) mod search;
