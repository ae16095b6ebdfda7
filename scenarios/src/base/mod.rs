//! Errors, diagnostics, number formats and the terminal: what every other group uses.

pub(crate) mod lists;
pub mod error;
pub(crate) mod status;
pub mod registry;
pub mod stopwatch;
pub(crate) mod pool;
pub(crate) mod key;
pub mod setting_names;
pub(crate) mod edit;
pub mod sources;
pub mod diagnostic;
pub(crate) mod overwrite;
pub mod text_file;
pub(crate) mod names;
pub(crate) mod numbers;
pub(crate) mod values;
pub(crate) mod assumed;
pub mod seeds;
pub mod document;
pub(crate) mod wrapping;
pub(crate) mod glossary;
#[cfg(feature = "command-line")]
pub mod terminal;
