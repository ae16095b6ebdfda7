//! The only module that knows what earlier releases wrote. It turns their files into today's keys as they are read.
//!
//! Runs are always made by today's rules. A migration keeps what the settings meant, and not each event of a run.
//! The lists of passes in [`crate::load::draft`] say when each part acts.

pub(crate) mod cases;
pub(crate) mod defaults;
pub(crate) mod names;
pub(crate) mod recipes;
pub(crate) mod repairs;
pub(crate) mod rules;

/// The key with which a file asks for the defaults of an earlier release.
pub(crate) const DEFAULTS: &str = crate::base::key::DEFAULTS.path;

/// The version of the defaults that this manual describes. There will be no further one.
const TODAY: u32 = 8;

/// The last version that derived no settings. Up to 0.1.9, stored runs and files in the long form had it.
const FIXED: u32 = 7;

/// The list of the third release's fixes, which each stored run had from then on, up to 0.1.9.
const CORRECTIONS: &str = "corrections";

/// The version of the defaults that a document names, if it is an earlier one.
fn earlier_defaults(root: &sim_core::settings::Settings) -> Option<u32> {
    crate::base::document::read_at(root, DEFAULTS).filter(|version| (1..TODAY).contains(version))
}
