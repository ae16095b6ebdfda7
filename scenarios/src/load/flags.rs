//! The flags of etcd and Consul under their own names, written out as settings of Raft.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings};
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use crate::diagnostic::Diagnostic;
use crate::document::{splice, take, text_of};
use crate::values::{read, settings_at};

/// The longest election timeout that etcd accepts, in milliseconds (`maxElectionMs`, server/embed/config.go).
const LONGEST_ELECTION: u64 = 50_000;

/// The largest multiplier that Consul accepts.
const LARGEST_MULTIPLIER: u64 = 10;

/// Flags of etcd.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Etcd {
    /// `--election-timeout` in milliseconds, default 1000. A member waits from one to two times as long.
    election_timeout: Option<u64>,
    /// `--heartbeat-interval` in milliseconds, default 100.
    heartbeat_interval: Option<u64>,
    /// `--pre-vote`, default true.
    pre_vote: Option<bool>,
    /// `--snapshot-count`, default 10000.
    snapshot_count: Option<u32>,
}

/// Settings of Consul.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Consul {
    /// `performance.raft_multiplier`, from 1 to 10, default 5. It scales all timeouts of Raft.
    raft_multiplier: Option<u64>,
}

/// The settings that flags stand for, each as flag, key of the protocol and value; or a flag and what is wrong with it.
type Meaning = Result<Vec<(&'static str, &'static str, Json)>, (&'static str, String)>;

/// Both libraries draw from one to two times their timeout.
fn election_timeout(millis: u64) -> Json {
    json!(DurationRange::from_millis(millis, 2 * millis))
}

impl Etcd {
    fn meaning(self) -> Meaning {
        let (election, heartbeat) =
            (self.election_timeout.unwrap_or(1_000), self.heartbeat_interval.unwrap_or(100));
        if election > LONGEST_ELECTION {
            return Err(("election-timeout", format!("etcd takes at most {LONGEST_ELECTION} ms")));
        }
        if heartbeat == 0 || heartbeat > election / 5 {
            let flag = if self.heartbeat_interval.is_some() {
                "heartbeat-interval"
            } else {
                "election-timeout"
            };
            let reason = format!(
                "etcd takes a heartbeat interval from 1 ms to a fifth of the election timeout, and these are \
                 {heartbeat} and {election} ms"
            );
            return Err((flag, reason));
        }
        let all = [
            ("election-timeout", "election_timeout", self.election_timeout.map(election_timeout)),
            (
                "heartbeat-interval",
                "heartbeat",
                self.heartbeat_interval.map(|it| json!(Duration::from_millis(it))),
            ),
            ("pre-vote", "pre_vote", self.pre_vote.map(Json::from)),
            ("snapshot-count", "snapshot_after", self.snapshot_count.map(Json::from)),
        ];
        Ok(all.into_iter().filter_map(|(flag, key, value)| Some((flag, key, value?))).collect())
    }
}

impl Consul {
    fn meaning(self) -> Meaning {
        const FLAG: &str = "raft_multiplier";
        let Some(factor) = self.raft_multiplier else { return Ok(Vec::new()) };
        if !(1..=LARGEST_MULTIPLIER).contains(&factor) {
            return Err((FLAG, format!("Consul takes 1 to {LARGEST_MULTIPLIER}")));
        }
        // `DefaultConfig` of hashicorp/raft; a heartbeat takes a tenth of the timeout.
        Ok(vec![
            (FLAG, "election_timeout", election_timeout(1_000 * factor)),
            (FLAG, "heartbeat", json!(Duration::from_millis(100 * factor))),
            (FLAG, "leader_lease", json!(Duration::from_millis(500 * factor))),
        ])
    }
}

/// Replaces the tables `etcd` and `consul` by the settings that they stand for, and by their preset.
pub(crate) fn apply(root: &mut Settings, entry: &Entry, errors: &mut Vec<Diagnostic>) {
    for system in ["etcd", "consul"] {
        let Some(table) = root.get(system).cloned() else { continue };
        let meaning = match system {
            "etcd" => read(&table, system, root, errors).map(Etcd::meaning),
            _ => read(&table, system, root, errors).map(Consul::meaning),
        };
        take(root, system);
        if let Some(meaning) = meaning {
            errors.extend(write_out(root, entry, (system, &table), meaning).err());
        }
    }
}

fn write_out(
    root: &mut Settings,
    entry: &Entry,
    (system, table): (&str, &Settings),
    meaning: Meaning,
) -> Result<(), Diagnostic> {
    let origin = |flag: &str| table.get(flag).map_or(table.origin, |value| value.origin);
    let wrong = |title: String, at: Origin| Diagnostic::new("E0110", title, at);
    let settings = meaning.map_err(|(flag, reason)| {
        wrong(format!("wrong value for `{system}.{flag}`"), origin(flag)).label(reason)
    })?;
    let first = settings.first().map_or(table.origin, |(flag, ..)| origin(flag));
    let is_other = root.at("protocol.like").is_some_and(|like| text_of(like) != Some(system));
    if is_other || entry.presets.iter().all(|preset| preset.name != system) {
        let error = wrong(
            format!("flags of {system} apply only to raft and raft-kv with like={system}"),
            first,
        );
        return Err(error.label("leave them out, or change the protocol and `like`"));
    }
    // The protocol is a table, or there would be no entry.
    let _ = splice(root, "protocol.like", first, settings_at(&json!(system), first));
    for (flag, key, value) in settings {
        let path = format!("protocol.{key}");
        if root.at(&path).is_some() {
            let error = wrong(format!("`{system}.{flag}` and `{key}` set the same"), origin(flag));
            return Err(error.label("keep one of them"));
        }
        let _ = splice(root, &path, origin(flag), settings_at(&value, origin(flag)));
    }
    Ok(())
}
