//! Formats findings for the terminal, JSON, the page, charts, JUnit and GitHub.

pub mod progress;
pub mod suite;
pub mod answer;
pub mod manifest;
pub mod summary;
pub(crate) mod screen;
#[cfg(feature = "charts")]
pub(crate) mod charts;
#[cfg(feature = "charts")]
pub(crate) mod figure;
#[cfg(feature = "charts")]
pub(crate) mod views;
#[cfg(feature = "charts")]
pub mod page;
pub(crate) mod compare;
