//! Formats the findings of a comparison.

pub(crate) mod sides;
mod difference;
pub(crate) mod unequal;
mod table;
pub(crate) mod answer;
pub(crate) mod print;
pub(crate) mod gate;
pub(crate) mod brief;
#[cfg(feature = "charts")]
pub(crate) mod page;
