//! Works on one run: reproduces, shrinks, explores and exports it.

#[cfg(feature = "command-line")]
pub(crate) mod reproduce;
pub mod shrink;
pub mod explore;
pub mod export;
#[cfg(feature = "command-line")]
pub(crate) mod fuzz;
