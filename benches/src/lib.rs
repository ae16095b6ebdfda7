//! Workloads for the benchmarks: small protocols that cost nothing themselves, so that what is
//! measured is the kernel; and the clock that measures.

pub mod ball;
pub mod clock;
pub mod epidemic;
pub mod process;
