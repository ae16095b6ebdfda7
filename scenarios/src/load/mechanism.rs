//! The mechanism of a use case: its protocol, workload, question and one fault, for any team.
//!
//! Each is a file under `mechanisms/`, and the example of the same name extends it.

use include_dir::{Dir, include_dir};
use schemars::JsonSchema;
use serde::Deserialize;
use sim_core::rng::Ratio;
use sim_core::settings::{Settings, Value};

use crate::base::sources::Sources;
use crate::base::values::{plain, text as value_text};
use crate::load::derived::Assumed;

static MECHANISMS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/mechanisms");

/// What the reference to a mechanism begins with.
pub(crate) const PREFIX: &str = "mechanism:";

/// The key of [`Mechanism`] in a scenario.
pub(crate) const KEY: &str = "mechanism";

/// What a use case assumes of a team that the user does not describe, and what must happen for it to have an answer.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Mechanism {
    /// Number of agents where neither a team nor a list by agent gives one; default: 5.
    pub(crate) agents: Option<u32>,
    /// Options of a vote whose agents name no others.
    pub(crate) options: Vec<String>,
    /// Opinion of all agents, if nothing says what they think.
    pub(crate) opinion: Option<String>,
    /// Competence of all agents, if nothing says what they think.
    pub(crate) competence: Option<Ratio>,
    /// Value of `workload.default`, if it is among the options.
    pub(crate) default: Option<String>,
    /// Value of `protocol.approval`, if it is among the options.
    pub(crate) approval: Option<String>,
    /// Events without which the answer is "not tested".
    pub(crate) requires: Vec<Requirement>,
}

/// An event that must occur in some run of each configuration.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Requirement {
    /// Event in words, such as "a key expired".
    pub(crate) event: String,
    /// Metric that is above zero if it occurred.
    pub(crate) metric: Option<String>,
    /// Metric of a time that ends when it occurs.
    pub(crate) finishes: Option<String>,
    /// Path of a duration; the event occurs if the load lasts longer.
    pub(crate) load_outlasts: Option<String>,
    /// Settings that make it occur; those for `load_outlasts` are worked out.
    pub(crate) setting: Option<String>,
}

/// The text of the mechanism with this name.
pub(crate) fn text(name: &str) -> Option<&'static str> {
    MECHANISMS.get_file(format!("{name}.toml"))?.contents_utf8()
}

/// The settings of the protocol and the workload that come from a mechanism. The user wrote none of them, and each
/// may decide the answer.
pub(crate) fn inherited(root: &Settings, sources: &Sources) -> Vec<Assumed> {
    let mut inherited = Vec::new();
    for section in ["protocol", "workload"] {
        let Some(Value::Table(fields)) = root.get(section).map(|it| &it.value) else { continue };
        for (key, field) in fields {
            let source = sources.find(field.settings.origin);
            let is_inherited = source.is_some_and(|(source, _)| source.name.starts_with(PREFIX));
            // The heading has the protocol, and a role is named with the agents that have it.
            if is_inherited && !["kind", "voters", "quorum"].contains(&key.as_str()) {
                let words = format!("{key}={}", value_text(&plain(&field.settings)));
                let path = format!("{section}.{key}");
                inherited.push(Assumed::new(&path, words, "from the use case"));
            }
        }
    }
    inherited
}
