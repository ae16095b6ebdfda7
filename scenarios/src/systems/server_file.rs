//! What a server's files say beside their settings. It is a table of the scenario, so that stored results keep it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// What was read from a server's own files. Synod writes this table.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct ServerFile {
    /// Number of machines with a copy of the data, unless `nodes` is given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) copies: Option<u32>,
    /// Number of machines among which the system places these copies, if that can be larger.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) machines: Option<u32>,
    /// Whether it spreads the copies over racks, which are taken to be the zones.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) racks: bool,
    /// Arguments that the files do not establish, each with the value that is assumed, or none for the default. A limit
    /// that depends on one is undecided until it is given.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) unknown: BTreeMap<String, String>,
    /// Number of the controller's voters, unless `voters` places them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) voters: Option<u32>,
    /// Where these voters run.
    pub(crate) seats: Seats,
    /// Keys that can decide a result, and that the model lacks. A limit that one of them could overturn is undecided.
    pub(crate) not_modelled: Vec<String>,
    /// Sentences about keys that have no effect where they stand, and about what the files leave open.
    pub(crate) findings: Vec<String>,
}

impl ServerFile {
    pub(crate) const KEY: &str = "server_file";
}

/// Where the voters of a controller run.
#[derive(
    Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Seats {
    /// On the machines that have the data, as far as there are enough.
    #[default]
    WithData,
    /// On machines of their own.
    OwnMachines,
    /// In a service whose machines are not known.
    Outside,
}
