//! The layers of a scenario: extended files, the file itself, a profile, then `--set`.
//!
//! These are the public paths of what the passes of `draft` are made of.

pub use crate::load::catalog::Find;
pub use crate::load::draft::LayerError;
pub use crate::load::draft::file::{Chain, extended, unify_names};
pub use crate::load::draft::scenario::{apply_profile, apply_set, key_of};
