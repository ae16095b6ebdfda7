//! What the systems' rules are written with: how one setting follows from another, and which values are refused.

use serde_json::{Value as Json, json};
use sim_core::time::{Duration, DurationRange};

use super::flag::count;

pub(super) type Meaning = Result<Json, String>;

/// The path of a setting, and what the screen says of it.
pub(crate) type Remark = (&'static str, String);

/// Where the settings of a protocol come from.
pub(crate) struct Sources<'a> {
    /// The paths that flags have set.
    pub(crate) flagged: Vec<&'a str>,
    /// The protocol before its preset was applied.
    pub(crate) written: &'a Json,
}

/// A value that follows from a setting of the scenario.
pub(crate) struct Follower {
    /// Its path below `protocol`.
    pub(crate) key: String,
    pub(crate) value: Json,
    pub(crate) reason: &'static str,
}

/// Collects the values that follow from the written settings of a protocol.
pub(super) struct Followers<'a> {
    pub(super) written: &'a Json,
    pub(super) preset: &'a Json,
    pub(super) all: Vec<Follower>,
}

impl Followers<'_> {
    /// Adds a value, unless its key is written.
    pub(super) fn follow(&mut self, key: &str, value: Json, reason: &'static str) {
        if crate::base::values::at(self.written, key).is_none() {
            self.all.push(Follower { key: key.to_owned(), value, reason });
        }
    }

    /// A time as it is written, or else as the preset has it.
    pub(super) fn effective(&self, key: &str) -> Option<Duration> {
        shortest(self.written.get(key).unwrap_or(&self.preset[key]))
    }
}

/// The keys whose values a system would refuse, each with its bound in words.
#[derive(Default)]
pub(super) struct Breaches(pub(super) Vec<(&'static str, String)>);

impl Breaches {
    pub(super) fn require(&mut self, holds: bool, key: &'static str, bound: String) {
        if !holds {
            self.0.push((key, bound));
        }
    }
}

/// A time, or the shortest of a range.
pub(super) fn shortest(value: &Json) -> Option<Duration> {
    Some(value.as_str()?.parse::<DurationRange>().ok()?.min)
}

pub(super) fn part(whole: Duration, parts: u64) -> Duration {
    Duration::from_nanos(whole.as_nanos() / parts)
}

/// The libraries of Raft draw from one to two times their timeout.
pub(super) fn election(timeout: Duration) -> Json {
    json!({ "election_timeout": DurationRange { min: timeout, max: timeout.saturating_add(timeout) } })
}

/// The replicas of a consistency level.
pub(super) fn level(value: &Json, copies: &Json) -> u64 {
    match value.as_str() {
        Some("one") => 1,
        Some("two") => 2,
        Some("three") => 3,
        Some("quorum") => count(copies) / 2 + 1,
        Some(_) => count(copies),
        None => count(value),
    }
}
