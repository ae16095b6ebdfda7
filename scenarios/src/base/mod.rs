//! Errors, diagnostics, number formats and the terminal: what every other group uses.

pub(crate) mod lists;
pub mod error;
pub(crate) mod status;
pub mod registry;
pub mod stopwatch;
pub(crate) mod pool;
pub(crate) mod key;
pub(crate) mod setting_names;
pub(crate) mod edit;
pub mod sources;
pub(crate) mod diagnostic;
pub(crate) mod overwrite;
pub(crate) mod text_file;
pub(crate) mod names;
pub(crate) mod numbers;
pub(crate) mod values;
pub(crate) mod assumed;
pub mod seeds;
pub(crate) mod document;
pub(crate) mod wrapping;
pub(crate) mod glossary;
#[cfg(feature = "command-line")]
pub(crate) mod terminal;
