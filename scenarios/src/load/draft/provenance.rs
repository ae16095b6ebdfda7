//! Whether a point is fresh or stored. It is decided here, once, and the list of passes says what follows from it.
//!
//! A stored run has all the settings that acted on it, so a missing key had no effect. An assumption that a later
//! release makes for that key would change the run. A fresh point leaves its missing keys to those assumptions.

use sim_core::corrections::Correction;
use sim_core::settings::{Origin, Settings};

use crate::load::defaults::{NEWEST, are_earlier, edition, is_earlier};

/// Every stored run names its corrections, so a document without this key is fresh.
pub(super) const CORRECTIONS: &str = "corrections";

/// Keys that every trace and every resolved scenario has. A file that a person writes leaves some of them out.
const OF_ALL_SETTINGS: [&str; 6] =
    ["horizon", "protocol.nodes", "recovery", "adversary", "clock", "limits"];

/// Where the settings of a point come from.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Provenance {
    /// A person wrote them.
    #[default]
    Fresh,
    /// Synod wrote them for a run that it has made.
    Stored,
}

impl Provenance {
    /// The key `corrections` alone does not make a document stored, since a person may write out its default.
    pub(super) fn of(root: &Settings) -> Self {
        let Some(corrections) = root.get(CORRECTIONS) else { return Self::Fresh };

        // No file has the key: the caller took the document from a resolved point, or found a saved case by its header.
        let is_from_synod = corrections.origin == Origin(0);

        // A stored run lists the settings of its preset, and never asks for them.
        let has_all_settings = OF_ALL_SETTINGS.iter().all(|path| root.at(path).is_some())
            && root.at("protocol.like").is_none();

        // Fewer corrections are no default, and ask for the rules under which the first two releases stored their runs.
        let listed: Vec<Correction> = corrections.read().unwrap_or_default();
        let is_of_first_releases = are_earlier(&listed);

        // The third release stored all corrections and no edition, but never derived settings.
        let derives = root.get("defaults").is_some_and(|it| it.read().ok() == Some(NEWEST));
        let is_of_third_release = edition(root).is_some_and(is_earlier) && !derives;

        if is_from_synod || has_all_settings || is_of_first_releases || is_of_third_release {
            Self::Stored
        } else {
            Self::Fresh
        }
    }
}
