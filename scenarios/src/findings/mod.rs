//! What the runs showed, as data. All statistics of a result are computed here.

pub mod evaluate;
pub mod evidence;
pub mod comparison;
#[cfg(feature = "command-line")]
pub(crate) mod failure;
#[cfg(feature = "command-line")]
pub mod marks;
#[cfg(feature = "command-line")]
pub(crate) mod yearly;
#[cfg(feature = "command-line")]
pub(crate) mod judged;
#[cfg(feature = "command-line")]
pub(crate) mod outcome;
#[cfg(feature = "command-line")]
pub(crate) mod assumptions;
#[cfg(feature = "command-line")]
pub(crate) mod classes;
#[cfg(feature = "command-line")]
pub(crate) mod columns;
#[cfg(feature = "command-line")]
pub(crate) mod estimate;
#[cfg(feature = "command-line")]
pub(crate) mod caveat;
mod tail;
#[cfg(feature = "command-line")]
pub(crate) mod sweep;
#[cfg(feature = "command-line")]
pub(crate) mod table;
#[cfg(feature = "command-line")]
pub(crate) mod panels;
#[cfg(feature = "command-line")]
pub(crate) mod sentences;
#[cfg(feature = "command-line")]
pub(crate) mod ranking;
#[cfg(feature = "command-line")]
pub(crate) mod compared;
