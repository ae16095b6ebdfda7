//! Tells one run: as sentences, as a story of its steps, as a picture, and in the formats of other tools.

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
pub mod failure;
