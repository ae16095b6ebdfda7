//! Traits for protocol authors: messages, problems and protocols.

pub mod protocol_event;
pub mod coverage;
pub mod rising;
pub mod message;
pub mod workload;
pub mod placement;
pub mod call_failures;
pub mod providers;
pub mod giving_up;
pub mod process;
pub mod machine;
pub mod model_calls;
pub mod benchmark;
pub(crate) mod batches;
pub mod pacing;
pub mod problem;
pub(crate) mod premises;
pub(crate) mod quorum_group;
pub(crate) mod voters;
pub(crate) mod unsent;
pub(crate) mod erased;
pub(crate) mod stores;
pub(crate) mod application;
pub mod protocol;
pub mod simple;
pub mod foreign;
