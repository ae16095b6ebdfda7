//! Helpers that several protocols share.

pub mod awaited;
pub(crate) mod client_policy;
pub(crate) mod config_errors;
#[cfg(test)]
pub(crate) mod mutants;
