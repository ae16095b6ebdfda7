//! Basic types: times, identifiers, random numbers, digests and settings.

pub mod digest;
pub mod schema;
pub mod notation;
pub mod bytes;
pub mod time;
pub mod id;
pub mod settings;
pub mod bounds;
pub mod rng;
pub mod latency;
pub(crate) mod clock;
pub mod signature;
pub mod section;
pub mod map;
pub mod packed;
pub mod order;
