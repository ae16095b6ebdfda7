//! From a name, a file or a command line to the points of a scenario.

pub(crate) mod program;
pub mod catalog;
pub mod data;
pub(crate) mod defaults;
pub(crate) mod form;
pub(crate) mod phrase;
pub(crate) mod rewrite;
pub mod layers;
pub mod grid;
pub(crate) mod regions;
pub(crate) mod presets;
pub(crate) mod pace;
pub(crate) mod derived;
pub mod tolerance;
pub mod point;
pub mod exclude;
pub mod expect;
pub mod question;
pub mod column;
#[cfg(feature = "charts")]
pub mod chart;
pub mod schema;
pub mod draw;
pub(crate) mod haste;
pub mod scenario;
pub mod quorums;
