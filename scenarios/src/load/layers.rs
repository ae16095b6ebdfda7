//! The layers of a scenario: extended files, the file itself, a profile, then `--set`.
//!
//! These are the public paths of what the passes of `draft` are made of.

pub(crate) use crate::load::draft::LayerError;
pub(crate) use crate::load::draft::file::{Chain, extended};
