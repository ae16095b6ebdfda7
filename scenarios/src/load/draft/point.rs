//! The passes over one point of a scenario.

use protocols::problem::decision::Answers;
use serde_json::json;
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;
use sim_core::time::Duration;

use super::{Draft, LayerError, Step, passes_of, sites};
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{entry_mut, items_at};
use crate::base::key;
use crate::base::numbers::spoken;
use crate::base::values::{plain, section};
use crate::load::curve;
use crate::load::derived::{self, Assumed, Derived, Timing};
use crate::load::flags;
use crate::load::{form, identity, machines, presets, program, system_file, variant};
use crate::systems::server_file::ServerFile;
use crate::team::Team;

/// What the passes over a point find out.
pub(crate) struct Context {
    /// Its protocol, unless that is among the errors.
    pub(crate) entry: Option<&'static Entry>,
    pub(crate) derived: Derived,
    /// Whether it names a real system, and not only has the settings that one was resolved to.
    has_preset: bool,
    /// Its protocol before that preset was applied.
    pub(super) written: serde_json::Value,
    /// The recorded answers that its agents give.
    pub(crate) answers: Option<Answers>,
    /// The paths that flags of a system have set, each with the name of its flag.
    pub(crate) flags: Vec<[String; 2]>,
    /// Its agents as they were written. Once they are seated, the document has only their names.
    pub(super) team: Team,
}

impl Draft<Context> {
    /// Sets a value unless the scenario has one, and names it in these words.
    pub(super) fn assume(&mut self, path: &str, value: &serde_json::Value, words: &str) {
        if self.root.at(path).is_none() {
            self.set_default(path, value);
            self.remark(path, words.to_owned());
        }
    }

    /// Names what was assumed about a setting.
    pub(super) fn remark(&mut self, path: &str, words: String) {
        self.context.derived.assumed.push(Assumed::new(path, words, "assumed"));
    }
}

/// The default load of systems whose controllers take many seconds to act, so that their runs last minutes.
pub(super) const RATE_OF_LONG_RUNS: &str = "10/s";

/// Runs the passes.
pub(crate) fn prepare(root: Settings) -> Result<Draft<Context>, Vec<Diagnostic>> {
    let mut errors = Vec::new();
    let is_stored = section(&root, key::STORED.path, &mut errors).unwrap_or(false);
    if !errors.is_empty() {
        return Err(errors);
    }

    let context = Context {
        entry: None,
        derived: Derived { is_stored, ..Derived::default() },
        answers: None,
        has_preset: false,
        written: serde_json::Value::Null,
        flags: Vec::new(),
        team: Team::default(),
    };
    Draft::run(root, context, &passes_of(is_stored)).map_err(|error| match error {
        LayerError::Wrong(errors) => errors,
        LayerError::Error(error) => vec![Diagnostic::new("E0900", error.to_string(), Origin(0))],
    })
}

pub(super) fn expand_faults(draft: &mut Draft<Context>) -> Step {
    // Screens call the leader of a lease its holder. An agent or a region of that name keeps it.
    let is_name = ["team", "network.regions"]
        .iter()
        .filter_map(|path| draft.root.at(path))
        .any(|it| plain(it).to_string().contains("\"holder\""));
    if draft.context.entry.is_some_and(|entry| entry.problem == "work") && !is_name {
        entry_mut(&mut draft.root, "fault").into_iter().for_each(holder_as_leader);
    }
    form::faults(&mut draft.root);
    Ok(())
}

fn holder_as_leader(setting: &mut Settings) {
    match &mut setting.value {
        Value::Text(text) if text == "holder" => "leader".clone_into(text),
        Value::List(items) => items.iter_mut().for_each(holder_as_leader),
        Value::Table(fields) => {
            fields.values_mut().for_each(|it| holder_as_leader(&mut it.settings));
        }
        _ => {}
    }
}

/// Finds the protocol, and writes what its variant, its system's flags and its system's files say as its own keys.
pub(super) fn choose_protocol(draft: &mut Draft<Context>) -> Step {
    let Draft { root, errors, context } = draft;
    // An axis writes its value where a file would.
    machines::lift(root);
    context.derived.server_file = section(root, ServerFile::KEY, errors).unwrap_or_default();
    match program::protocol_of(root) {
        Ok(entry) => {
            variant::apply(root, entry, errors);
            system_file::settle(root, &mut context.derived.server_file);
            (context.entry, context.flags) = (Some(entry), flags::apply(root, entry, errors));
            if entry.name == machines::MACHINES {
                context.derived.names = machines::complete(root, entry, errors);
                context.derived.assumed.extend(machines::assumed(root));
            }
        }
        Err(error) => errors.push(error),
    }
    sites::count_machines(draft)
}

/// Fills the protocol's open keys from its preset.
pub(super) fn apply_preset(draft: &mut Draft<Context>) -> Step {
    let Some(entry) = draft.context.entry else { return Ok(()) };
    draft.context.written = draft.root.get("protocol").map(plain).unwrap_or_default();
    let assumed = &mut draft.context.derived.assumed;
    let mut name = |path, words, reason| assumed.push(Assumed { path, words, reason });
    match presets::apply(&mut draft.root, entry, &mut name) {
        Ok(system) => {
            (draft.context.derived.system, draft.context.has_preset) = (system, system.is_some());
        }
        Err(error) => draft.errors.push(error),
    }
    let is_paced = |key| draft.root.get("workload").is_some_and(|it| it.get(key).is_some());
    if draft.context.derived.system.is_some()
        && entry.traits.has_controller
        && !["think", "thinking", "operations"].into_iter().any(is_paced)
    {
        draft.assume("workload.rate", &json!(RATE_OF_LONG_RUNS), "");
    }
    if draft.context.derived.system.is_some_and(|system| system.forwards) {
        draft.assume("workload.followers", &json!("forward"), "");
    }
    if let Some(system) = draft.context.derived.system
        && let Some(timeout) = system.client_timeout
    {
        let words = format!("{}, timeout {}", system.client, spoken(timeout.as_millis_f64()));
        draft.assume("workload.timeout", &json!(timeout), &words);
    }
    // Last, since it only names a preset.
    match identity::resolved_from(&draft.root, entry) {
        Ok(system) => draft.context.derived.system = draft.context.derived.system.or(system),
        Err(error) => draft.errors.push(error),
    }
    Ok(())
}

/// Real stores with quorums acknowledge a write that is only in the page cache.
pub(super) fn assume_page_cache(draft: &mut Draft<Context>) -> Step {
    if draft.context.has_preset && is_of_registers(draft) {
        let kinds = json!({ "held": "0ms", "hint": "0ms", "dropped": "0ms" });
        draft.assume("disk.kinds", &kinds, "writes wait for no sync");
    }
    Ok(())
}

/// Derives nodes, distances and costs from what the scenario says.
pub(super) fn derive_cluster(draft: &mut Draft<Context>) -> Step {
    section::<Timing>(&draft.root, Timing::KEY, &mut draft.errors);
    if let Some(written) = draft.root.get(curve::CURVE)
        && !matches!(written.value, Value::Bool(_) | Value::Table(_))
    {
        let error = Diagnostic::new("E0302", "invalid `curve`", written.origin);
        draft.errors.push(error.label("write true or false"));
    }
    // Without a protocol nothing follows, and all of it would be reported as missing.
    let Some(entry) = draft.context.entry else {
        section::<Duration>(&draft.root, "horizon", &mut draft.errors);
        return draft.stop_at_errors();
    };
    let assumed = derived::fill_in_cluster(&mut draft.root, entry, &mut draft.errors);
    draft.context.derived.assumed.extend(assumed);
    Ok(())
}

/// Chooses how long a leader keeps its turn, and how many requests a proposal takes.
pub(super) fn assume_pace(draft: &mut Draft<Context>) -> Step {
    let Some(entry) = draft.context.entry else { return Ok(()) };
    let assumed = derived::fill_in_pace(&mut draft.root, entry);
    draft.context.derived.assumed.extend(assumed);
    Ok(())
}

/// Derives the load, the timeouts and the times of a run.
pub(super) fn derive_load(draft: &mut Draft<Context>) -> Step {
    let Some(entry) = draft.context.entry else { return Ok(()) };
    let (assumed, timing) = derived::fill_in_load(&mut draft.root, entry);
    draft.context.derived.assumed.extend(assumed);
    draft.context.derived.timing = timing;
    Ok(())
}

/// Gives every range of a ring as many keys, where a fault can take the quorum of some ranges. The few keys of the
/// default would miss most ranges of a large ring, and weigh those of a small one unevenly.
pub(super) fn spread_keys(draft: &mut Draft<Context>) -> Step {
    /// The default of the register problem.
    const KEYS: u64 = 5;
    /// Random tokens make many small ranges, of which the keys are only a sample.
    const KEYS_ON_TOKENS: u64 = 300;
    let root = &draft.root;
    let number = |path: &str| root.at(path).and_then(|it| plain(it).as_u64());
    let (Some(nodes), Some(copies)) = (number("protocol.nodes"), number("protocol.copies")) else {
        return Ok(());
    };
    let lists_requests = root.at("workload.operations").is_some();
    let is_uneven =
        if draft.context.has_preset { !KEYS.is_multiple_of(nodes) } else { nodes > KEYS };
    let asks_first_replica = root.at("protocol.driver").is_some_and(|it| plain(it) == "python");
    let is_sampled =
        number("protocol.num_tokens").is_some() && (copies < nodes || asks_first_replica);
    if (is_sampled || copies < nodes && is_uneven)
        && !lists_requests
        && has_faults(root)
        && is_of_registers(draft)
    {
        let keys = if is_sampled { KEYS_ON_TOKENS } else { KEYS.next_multiple_of(nodes) };
        draft
            .context
            .derived
            .assumed
            .retain(|it| it.path != "workload.keys" || it.reason != derived::DEFAULT);
        draft.assume("workload.keys", &json!(keys), &format!("{keys} keys"));
    }
    Ok(())
}

pub(super) fn has_faults(root: &Settings) -> bool {
    !items_at(root, "fault").is_empty()
}

fn is_of_registers(draft: &Draft<Context>) -> bool {
    draft.context.entry.is_some_and(|entry| entry.problem == "register")
}

/// Lets the clients of a real store fail a request, as its drivers do. Otherwise each would stay with a key that has no
/// quorum, and the load on the other keys would end.
pub(super) fn let_clients_give_up(draft: &mut Draft<Context>) -> Step {
    /// A client fails a request once it could have tried every node, within these bounds.
    const ATTEMPTS: [u64; 2] = [4, 10];
    let root = &draft.root;
    // An agent, or a request that a scenario lists, has nothing else to go on to.
    let is_other =
        ["team", "workload.thinking", "workload.operations"].iter().any(|it| root.at(it).is_some());
    if !is_of_registers(draft) || !draft.context.has_preset || is_other || !has_faults(root) {
        return Ok(());
    }

    let read = |path: &str| root.at(path).map(plain).unwrap_or_default();
    if crate::systems::driver(&read("protocol")).is_some()
        && root.at("protocol.request_timeout").is_some()
    {
        draft.assume("workload.fail_after", &read("protocol.request_timeout"), "");
        return Ok(());
    }
    let (Some(nodes), Ok(timeout)) = (
        read("protocol.nodes").as_u64(),
        serde_json::from_value::<Duration>(read("workload.timeout")),
    ) else {
        return Ok(());
    };
    let after = timeout * nodes.clamp(ATTEMPTS[0], ATTEMPTS[1]);
    draft.assume(
        "workload.fail_after",
        &json!(after),
        &format!("requests fail after {}", spoken(after.as_millis_f64())),
    );
    Ok(())
}

/// Gives a time to each fault that has none.
pub(super) fn schedule_faults(draft: &mut Draft<Context>) -> Step {
    if let Some(entry) = draft.context.entry {
        derived::fill_in_moments(&mut draft.root, entry);
    }
    Ok(())
}
