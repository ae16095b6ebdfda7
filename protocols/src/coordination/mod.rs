//! Coordination of workers: queues, locks and the leases of leaders.

pub mod lease;
