//! What a key needs to have an effect.
//!
//! A protocol or problem states a need in the schema of the key: `#[schemars(extend("x-needs" = "reads=lease"))]`.
//! Conditions are joined by ` and `, and groups of them by ` or `:
//!
//! | condition | met if |
//! |---|---|
//! | `rule`, `no rate` | the key has a value other than false, 0 or an empty list; or has none |
//! | `form=gossip,reliable`, `form!=gossip` | it has one of these values; or none of them |
//! | `fault=add,remove`, `protocol=raft` | the same for the kinds of the faults, and for the protocol |
//!
//! A need must be necessary, since the warning says that the key has no effect. It need not be sufficient.

use std::fmt;

use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings};
use sim_core::setup::Setup;
use sim_core::simulation::Entry;
use sim_core::time::Duration;

use crate::base::numbers::spoken;
use crate::base::values::text;
use crate::load::derived::{Assumed, DEFAULT};
use crate::load::own_keys::schemas;

/// The entry of a key's schema that states its need.
pub(crate) const NEEDS: &str = "x-needs";

/// The entry with the words in which an answer names the default of a key of a protocol; `{}` stands for a time.
const ASSUMED: &str = "x-assumed";

/// The needs of the keys that every `[workload]` has. They name protocols, which the kernel does not know.
pub(crate) const PACE_NEEDS: [(&str, &str); 4] = [
    ("arrivals", "rate"),
    ("think", "no rate"),
    (
        "asks",
        "clients_at=network and protocol!=abd,hotstuff,jolteon,minimmit,mysticeti,pbft,pbft-kv,primary-backup,quorum-store,simplex,tendermint",
    ),
    (
        "followers",
        "protocol=lease,multi-paxos,multi-paxos-kv,raft,raft-kv,viewstamped-replication,viewstamped-replication-kv",
    ),
];

/// The sections whose keys can have needs.
pub(crate) const SECTIONS: [&str; 2] = ["protocol", "workload"];

/// The need of a key: any of these groups of conditions.
pub(crate) struct Need<'a>(Vec<Vec<Condition<'a>>>);

struct Condition<'a> {
    key: &'a str,
    /// Empty if any value will do.
    values: Vec<&'a str>,
    is_negated: bool,
}

impl<'a> Need<'a> {
    /// The need that the schema of a key states.
    pub(crate) fn of(schema: &'a Json) -> Option<Self> {
        let group = |text: &'a str| text.split(" and ").map(Condition::read).collect();
        Some(Self(schema[NEEDS].as_str()?.split(" or ").map(group).collect()))
    }

    /// Whether the resolved settings of a point meet it, for a key of this section.
    pub(crate) fn is_met(&self, setup: &Setup, resolved: &Json, section: &str) -> bool {
        self.0.iter().any(|group| group.iter().all(|it| it.is_met(setup, resolved, section)))
    }
}

impl fmt::Display for Need<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let group = |all: &Vec<Condition<'_>>| {
            all.iter().map(Condition::to_string).collect::<Vec<_>>().join(" and ")
        };
        write!(f, "only {}", self.0.iter().map(group).collect::<Vec<_>>().join(", or "))
    }
}

impl<'a> Condition<'a> {
    fn read(text: &'a str) -> Self {
        let (key, values) = match text.split_once('=') {
            Some((key, values)) => (key, values.split(',').collect()),
            None => (text, Vec::new()),
        };
        let negated = key.strip_prefix("no ").or_else(|| key.strip_suffix('!'));
        Self { key: negated.unwrap_or(key), values, is_negated: negated.is_some() }
    }

    fn is_met(&self, setup: &Setup, resolved: &Json, section: &str) -> bool {
        let is_listed = |value: &str| self.values.contains(&value);
        let protocol = resolved["protocol"]["kind"].as_str().unwrap_or_default();
        let holds = match self.key {
            "fault" => setup.faults.iter().any(|it| is_listed(it.fault.kind().name())),
            // A list of built-in protocols says nothing about those of a user.
            "protocol" if protocols::REGISTRY.iter().all(|it| it.name != protocol) => {
                return true;
            }
            "protocol" => is_listed(protocol),
            key => {
                // A closed loop has no rate, and a key of the protocol by that name is something else.
                let others = if key == "rate" { &[][..] } else { &SECTIONS };
                let mut sections = [section].into_iter().chain(others.iter().copied());
                match sections.find_map(|section| resolved[section].get(key)) {
                    Some(value) if self.values.is_empty() => is_on(value),
                    Some(value) => is_listed(&text(value)),
                    None => false,
                }
            }
        };
        holds != self.is_negated
    }
}

impl fmt::Display for Condition<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = if self.is_negated { "without" } else { "with" };
        let Some((first, others)) = self.values.split_first() else {
            return write!(f, "{word} `{}`", self.key);
        };
        write!(f, "{word} `{}={first}`", self.key)?;
        for (place, value) in others.iter().enumerate() {
            write!(f, "{} `{value}`", if place + 1 == others.len() { " or" } else { "," })?;
        }
        Ok(())
    }
}

fn is_on(value: &Json) -> bool {
    let off = [json!(false), json!(0), json!("0%"), json!("0ms"), json!([])];
    !off.contains(value)
}

/// The defaults that select a protocol's mechanism, as far as the document leaves them open and they apply.
pub(crate) fn assumed(
    entry: &Entry,
    root: &Settings,
    setup: &Setup,
    resolved: &Json,
) -> Vec<Assumed> {
    let mut named = Vec::new();
    for (key, schema) in schemas(entry).iter() {
        let Some(words) = schema[ASSUMED].as_str() else { continue };
        let path = format!("protocol.{key}");
        let applies = Need::of(schema).is_none_or(|need| need.is_met(setup, resolved, "protocol"));
        // The words of a key without a default value describe its absence, and not what a preset sets.
        let is_open =
            root.at(&path).is_none_or(|it| it.origin == Origin(0) && !schema["default"].is_null());
        if applies && is_open && resolved["protocol"][key] != false {
            let time = text(&resolved["protocol"][key]).parse::<Duration>().unwrap_or_default();
            let words = words.replace("{}", &spoken(time.as_millis_f64()));
            named.push(Assumed { path, words, reason: DEFAULT });
        }
    }
    // The name of a topology does not say how many neighbours a node has.
    let (path, protocol) = ("protocol.degree".to_owned(), &resolved["protocol"]);
    if let (Some(degree), None) = (protocol["degree"].as_u64(), root.at(&path))
        && root.at("protocol.topology").is_some()
        && protocol["topology"] != "complete"
    {
        named.push(Assumed { path, words: format!("degree {degree}"), reason: DEFAULT });
    }
    named
}
