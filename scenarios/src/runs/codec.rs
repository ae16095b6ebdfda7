//! Outcomes of runs as words.

pub use records::codec::*;
