//! Scenarios that list machines: how their keys become a protocol, and what follows from them.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::settings::{Origin, Settings, Value};
use sim_core::setup::Setup;
use sim_core::simulation::Entry;
use sim_core::time::Duration;

use super::derived::{Assumed, DEFAULT};
use super::variant;
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{items, items_at, merge, splice, table, take, text_of, word};
use crate::base::values::{set, set_default, settings_at};
use crate::team::TEAM;
use crate::team::names::{self, Names};

/// The `kind` of their protocol.
pub(crate) const MACHINES: &str = "machines";

/// The key of the one program that calls models, and that of its faults.
pub(crate) const JOB: &str = "job";
pub(crate) const INCIDENT: &str = "incident";

/// The keys that such a file has at its top, and that belong to its protocol.
pub(crate) const KEYS: [&str; 32] = [
    "machine",
    "client",
    "operator",
    JOB,
    "agent",
    "providers",
    "script",
    "tool",
    INCIDENT,
    "folder",
    "vars",
    "search",
    "timescale",
    "start_up",
    "routing",
    "all_serve",
    "leader",
    "follower",
    "never",
    "sometimes",
    "grace",
    "kill_process",
    "decline",
    "unix_time",
    "work_limit",
    "file_system",
    "tearing",
    "loses_all",
    "stale_pages",
    "split_writes",
    "stalls",
    "snapshot",
];

/// The seeds of a sweep. Each run starts processes.
const SEEDS: &str = "0..20";

const CLIENTS: u32 = 3;

/// The timescales that anything due may take after the last fault, and those that a run keeps for its last round.
const PATIENCE: u64 = 20;
const LAST_ROUND: u64 = 4;

/// Their protocol, if this program has it.
pub(crate) fn entry() -> Option<&'static Entry> {
    cfg_select! {
        feature = "machines" => Some(machines::entry()),
        _ => None,
    }
}

pub(crate) fn is_listed_in(root: &Settings) -> bool {
    match root.get("protocol") {
        Some(protocol) => protocol.get("kind").and_then(text_of) == Some(MACHINES),
        None => root.get("machine").or_else(|| root.get(JOB)).is_some(),
    }
}

/// Moves those keys into `[protocol]`, over the ones that it has inherited.
pub(super) fn lift(root: &mut Settings) {
    if !is_listed_in(root) {
        return;
    }
    // The team of a job is its models, and has no nodes. The name of its file stays until that is read.
    let has_job = root.get(JOB).or_else(|| root.at("protocol.job")).is_some();
    if has_job && root.get(TEAM).is_some_and(|team| !items(team).is_empty()) {
        let team = take(root, TEAM).expect("it is there");
        _ = splice(root, "agent", team.key, team.settings);
    }

    let (own, _) = root.split(&KEYS);
    for key in KEYS {
        take(root, key);
    }

    let origin =
        own.field("machine").or_else(|| own.field(JOB)).map_or(root.origin, |field| field.key);
    let inherited = take(root, "protocol").map(|field| field.settings);
    let protocol =
        merge(inherited.unwrap_or_else(|| table(origin, [("kind", word(MACHINES, origin))])), own);
    _ = splice(root, "protocol", origin, protocol);
}

/// The seeds of a scenario that names none.
pub(super) fn choose_seeds(root: &mut Settings) {
    if is_listed_in(root) {
        set_default(root, "sweep.seeds", &json!(SEEDS));
    }
}

/// The words of all commands, of which some may name files.
pub(super) fn words_of(protocol: &Settings) -> Vec<String> {
    let machines = protocol.get("machine").map(items).unwrap_or_default();
    let mut words = Vec::new();
    let others = ["client", "operator", JOB].into_iter().filter_map(|key| protocol.get(key));
    for table in machines.iter().chain(others) {
        let mut commands =
            Vec::from_iter(["command", "prepare"].into_iter().filter_map(|key| table.get(key)));
        if let Some(Value::Table(named)) = table.get("commands").map(|it| &it.value) {
            commands.extend(named.values().map(|field| &field.settings));
        }
        for command in commands {
            words
                .extend(text_of(command).unwrap_or_default().split_whitespace().map(str::to_owned));
            words.extend(items(command).iter().filter_map(text_of).map(str::to_owned));
        }
    }
    words
}

/// Sets what follows from the machines of a point, and returns their names. What is wrong with them is told when the point
/// is built.
pub(super) fn complete(root: &mut Settings, entry: &Entry, errors: &mut Vec<Diagnostic>) -> Names {
    let Some(protocol) = root.get("protocol") else { return Names::default() };
    let origin = protocol.get("machine").unwrap_or(protocol).origin;
    let setup = Setup::new(1, Duration::LONGEST);
    let trial = (entry.build)(&variant::config(protocol, entry), &Settings::empty(), setup).ok();
    let hosts = trial.as_ref().and_then(|it| Some(it.programs()?.hosts())).unwrap_or_default();

    let nodes = hosts.len().max(1);
    match root.at("protocol.nodes") {
        Some(own) if !hosts.is_empty() && own.read().ok() != Some(nodes) => {
            let error =
                Diagnostic::new("E0302", format!("the file lists {nodes} machines"), own.origin);
            errors.push(error.label("remove this, and change the `count` of a [[machine]]"));
        }
        _ => set(root, "protocol.nodes", nodes, origin),
    }
    let Some(trial) = trial else { return Names::default() };

    let config = json!(trial.config());
    let timescale: Duration =
        serde_json::from_value(config["timescale"].clone()).expect("it has a default");
    let clients = match root.at("protocol.client") {
        Some(client) => {
            client.get("count").cloned().unwrap_or(settings_at(&json!(CLIENTS), client.origin))
        }
        None => Settings { value: Value::Integer(1), origin },
    };
    if root.at("workload.clients").is_none() {
        _ = splice(root, "workload.clients", clients.origin, clients);
    }
    set_default(root, "workload.timeout", &json!(timescale));
    set_default(root, "linger", &json!(timescale));
    set_default(root, "liveness_timeout", &json!(timescale * PATIENCE));
    match serde_json::from_value::<Duration>(config[JOB]["deadline"].clone()) {
        Ok(deadline) => await_job(root, &config, deadline + timescale * 2 * PATIENCE),
        Err(_) => end_load_in_time(root, timescale),
    }

    for (node, host) in hosts.iter().enumerate() {
        if let Some(flaw) = names::flaw(host).filter(|_| *host != NodeId(node as u32).to_string()) {
            let title = format!("a machine cannot be called `{}`", clean(host));
            errors.push(Diagnostic::new("E0302", title, origin).label(flaw));
        }
    }
    let names = Names::of(&hosts, entry);
    crate::team::name_machines(root, &names, errors);
    names
}

/// Leaves time for the last round in a run whose length is given.
fn end_load_in_time(root: &mut Settings, timescale: Duration) {
    let horizon = root.get("horizon").filter(|it| it.origin != Origin(0));
    let is_open = ["until", "requests", "operations"]
        .iter()
        .all(|key| root.at(&format!("workload.{key}")).is_none());
    if let Some(horizon) = horizon.and_then(|it| it.read::<Duration>().ok()).filter(|_| is_open) {
        let rest = (timescale * LAST_ROUND).min(Duration::from_nanos(horizon.as_nanos() / 2));
        set_default(root, "workload.until", &json!(horizon.saturating_sub(rest)));
    }
}

/// Lets a run last until its job has ended. The load of the kernel's client means nothing there.
fn await_job(root: &mut Settings, config: &Json, longest: Duration) {
    let start_up: Duration =
        serde_json::from_value(config["start_up"].clone()).expect("it has a default");
    set_default(root, "horizon", &json!(start_up + longest));
    set_default(root, "workload.requests", &json!(1));
}

/// What a document lets go wrong at the provider of its job beside its incidents, in words.
#[cfg(feature = "command-line")]
pub(crate) fn faults_of_job(point: &super::point::Point) -> Vec<String> {
    let document = point.resolved();
    let (protocol, mut all) = (&document["protocol"], Vec::new());
    for (key, value) in protocol["providers"].as_object().into_iter().flatten() {
        all.push(clean(&format!("{key}={}", crate::base::values::text(value))));
    }

    let agents = protocol["agent"].as_array().map_or(&[][..], Vec::as_slice);
    let fails = |agent: &Json| !agent["call_errors"].is_null() || !agent["call_hangs"].is_null();
    all.extend(agents.iter().any(fails).then(|| "calls that fail".to_owned()));
    all
}

/// That the models of a job have the usual time, if some have, and that its runs share their starts.
pub(super) fn assumed(root: &Settings) -> Vec<Assumed> {
    let Some(job) = root.at("protocol.job") else { return Vec::new() };
    let agents = items_at(root, "protocol.agent");
    let has_usual_time =
        agents.is_empty() || agents.iter().any(|agent| agent.get("thinking").is_none());
    let shared =
        "100 runs have only 5 draws of the job's first random numbers (job.snapshot=false)";

    let mut all = Vec::new();
    for (path, words, applies) in [
        ("thinking", "a model call takes 2–10 s", has_usual_time),
        ("job.snapshot", shared, job.get("snapshot").is_none()),
    ] {
        all.extend(applies.then(|| Assumed {
            path: path.to_owned(),
            words: words.to_owned(),
            reason: DEFAULT,
        }));
    }
    all
}
