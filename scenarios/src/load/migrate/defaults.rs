//! `defaults = 7` and below: writes out the values that such a file left open, where today's are others.

use serde_json::{Value as Json, json};
use sim_core::fault::{Fault, ProfileSpec};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::target::Target;
use sim_core::time::Duration;

use super::{DEFAULTS, TODAY, earlier_defaults};
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{at_mut, items_at, take, text_of};
use crate::base::key;
use crate::base::values::section;
use crate::load::derived::{self, Assumed};
use crate::load::draft::point::Context;
use crate::load::draft::{Draft, Step, scenario};
use crate::load::own_keys::schemas;
use crate::load::{pace, program};
use crate::team::{TEAM, calls, liars, providers};

/// The keys of protocols whose defaults have changed: the protocols, the key, and its earlier value in JSON.
const OF_PROTOCOLS: [(&[&str], &str, &str); 5] = [
    (&["raft", "multi-paxos", "viewstamped", "pbft", "epaxos"], "batch", "1"),
    (&["raft", "multi-paxos"], "first_leader", r#""elected""#),
    (&["epaxos"], "batch_delay", r#""5ms""#),
    (&["crdt"], "eager", "false"),
    (&["voting", "consensus-builder"], "filling", r#""absolute""#),
];

/// Writes the size and the times that the name of a protocol stood for.
pub(crate) fn of_default_scenario(draft: &mut Draft<scenario::Context<'_>>) -> Step {
    if draft.context.is_of_protocol
        && earlier_defaults(&draft.root).is_some()
        && let Ok(entry) = program::protocol_of(&draft.root)
    {
        draft.set_default(key::HORIZON.path, &json!("30s"));
        draft.set_default("liveness_timeout", &json!("10s"));
        draft.set_default(key::NODES.path, &json!(derived::usual_nodes(entry)));
    }
    Ok(())
}

/// Writes what the passes up to the preset would otherwise choose.
pub(crate) fn before_preset(draft: &mut Draft<Context>) -> Step {
    if let Some(like) = at_mut(&mut draft.root, key::LIKE.path)
        && text_of(like) == Some("cockroach")
    {
        like.value = Value::Text("cockroachdb".to_owned());
    }
    let (Some(version), Some(entry)) = (earlier_defaults(&draft.root), draft.context.entry) else {
        return Ok(());
    };

    if version == 1 {
        keep(draft, key::LINGER.path, json!("0s"));
        keep(draft, key::CLIENTS_AT.path, json!("node"));
        if schemas(entry).contains_key("equal") {
            keep(draft, "protocol.equal", json!("listed"));
        }
    }
    let thinks = [TEAM, key::THINKING.path].iter().any(|path| draft.root.at(path).is_some());
    if thinks && calls::WITH_STEPS.contains(&entry.problem) {
        keep(draft, key::STEP.path, json!(calls::REQUEST));
    }
    if derived::has_steps(&draft.root) {
        keep(draft, "workload.think", json!("1ms"));
    }
    Ok(())
}

/// Writes the rest, which a preset overrides, and removes the version.
pub(crate) fn after_preset(draft: &mut Draft<Context>) -> Step {
    let version: Option<u32> = section(&draft.root, DEFAULTS, &mut draft.errors);
    let origin = take(&mut draft.root, DEFAULTS).map_or(Origin(0), |it| it.settings.origin);
    let (Some(version), Some(entry)) = (version.filter(|it| *it != TODAY), draft.context.entry)
    else {
        return Ok(());
    };
    if !(1..TODAY).contains(&version) {
        let error = Diagnostic::new("E0302", "invalid value for `defaults`", origin);
        draft.errors.push(error.label(format!("a version of the defaults, from 1 to {TODAY}")));
        return Ok(());
    }

    for (protocols, key, value) in OF_PROTOCOLS {
        if protocols.iter().any(|name| entry.name.starts_with(name)) {
            let value = serde_json::from_str(value).expect("the table has JSON");
            keep(draft, &format!("protocol.{key}"), value);
        }
    }
    // Nothing is derived for a stored run.
    if draft.context.derived.is_stored {
        return Ok(());
    }

    keep(draft, "network.latency", json!("1ms"));
    keep(draft, "network.fifo", json!(false));
    keep(draft, "cost.receive", json!("0s"));
    keep(draft, "cost.request", json!("0s"));
    keep(draft, "disk.kinds", json!({}));
    if !has_profile_with_crashes(&draft.root) {
        keep(draft, "disk.sync", json!("0s"));
    }
    if schemas(entry).contains_key("lag") {
        keep(draft, "protocol.lag", json!("0s"));
    }

    for path in liars::paths_of_victims(&draft.root) {
        keep(draft, &path, json!(Target::Odd));
    }

    // Timeouts did not grow with the distances, and the load did not follow the other settings.
    for time in pace::fitted(entry, Duration::ZERO, Duration::ZERO, |_| false) {
        keep(draft, &format!("protocol.{}", time.key), json!(time.range));
    }
    let Some(workload) = derived::usual_workload(&mut draft.root, entry) else { return Ok(()) };
    keep(draft, "workload.timeout", json!(workload.timeout));
    // A provider cannot delay calls at a fixed rate, so such a file was refused.
    if workload.operations.is_empty() && !providers::in_effect(&draft.root).apply() {
        keep(draft, "workload.rate", json!(workload.rate));
        keep(draft, "workload.start", json!(workload.start));
        keep(draft, "workload.until", json!(workload.until));
    }
    Ok(())
}

/// Under such a profile, syncs have taken time since the second release.
fn has_profile_with_crashes(root: &Settings) -> bool {
    let profiles = items_at(root, key::FAULT.path).iter().filter_map(|it| it.read().ok());
    let mut faults = profiles.flat_map(|it: ProfileSpec| it.faults(Duration::from_secs(60)));
    faults.any(|spec| matches!(spec.fault, Fault::Crash { .. }))
}

/// Sets an earlier default unless the scenario has a value. It counts as assumed, so a search may draw another.
fn keep(draft: &mut Draft<Context>, path: &str, value: Json) {
    if draft.root.at(path).is_none() && !value.is_null() {
        draft.set_default(path, &value);
        draft.context.derived.assumed.push(Assumed::new(path, "", "from `defaults`"));
    }
}
