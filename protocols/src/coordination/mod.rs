//! Coordination of workers: queues, locks, the leases of leaders, and pipelines.

pub mod lease;
pub mod pipeline;
