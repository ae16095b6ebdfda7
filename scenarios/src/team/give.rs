//! Gives a team to a protocol, which takes what applies to it.

use protocols::algorithms::election::OPTIONS_MAX;
use serde_json::{Value as Json, json};
use sim_core::call_time::CallTime;
use sim_core::id::NodeId;
use sim_core::rng::Ratio;
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;
use sim_core::time::DurationRange;

use super::agents::{Agent, Team};
use super::names::Names;
use super::nodes::{refuse_strangers, replace_names, seat_controller, seat_services};
use super::{NODES, OPINIONS, TAKES, TEAM, TeamDraft, is_open};
use crate::base::assumed::Assumed;
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{at_mut, items, items_mut};
use crate::base::key;
use crate::base::lists::distinct;
use crate::formats::answers::equality::normalized;

/// The reason of the assumption that all ballots count alike, although the team's weights differ.
pub(crate) const UNWEIGHTED: &str = "only a voting rule weighs ballots";

/// Makes a node of each agent, replaces names by nodes, and sets what the protocol takes of the team.
pub(super) fn seat(team: &Team, case: &mut TeamDraft<'_>) -> Result<(), Vec<Diagnostic>> {
    let entry = case.entry;
    let own: Vec<String> = team.agents.iter().map(|agent| agent.name.clone()).collect();
    let named_at = case.root.get(TEAM).map(|written| written.origin);
    let is_pipeline = entry.problem == super::pipeline::JOB;
    match named_at {
        _ if is_pipeline => {
            case.stop_at_errors()?;
            super::pipeline::seat(team, case);
        }
        Some(origin) => {
            case.stop_at_errors()?;
            *case.names = Names::of(&own, entry);
            set_size(case, origin);
            replace_names(case.root, case.names);
        }
        None => seat_services(case.root, entry),
    }
    seat_controller(case, entry);

    admit_weights(team, case);
    describe(team, case, named_at.unwrap_or(Origin(0)));
    fold_case(case.root);

    let Some(origin) = named_at else { return Ok(()) };
    admit_opinions(case, entry);
    refuse_strangers(case);
    // What the team said is in the other settings now, and the document may be read again.
    case.set(TEAM, &json!(own), origin);
    case.stop_at_errors()
}

/// Opinions that differ only in case or width are one, as recorded answers are, unless `options` tells them apart.
fn fold_case(root: &mut Settings) {
    let mut known: Vec<String> =
        root.at("workload.options").and_then(|it| it.read().ok()).unwrap_or_default();
    for opinion in at_mut(root, "workload.opinions").map(items_mut).unwrap_or_default() {
        let Value::Text(text) = &mut opinion.value else { continue };
        if known.contains(text) || known.len() > OPTIONS_MAX {
            continue;
        }
        match known
            .iter()
            .find(|it| normalized(it).to_lowercase() == normalized(text).to_lowercase())
        {
            Some(spelling) => text.clone_from(spelling),
            None => known.push(text.clone()),
        }
    }
}

/// The options that these opinions need, unless all are among the `known` ones.
pub(crate) fn options_for(opinions: Vec<String>, known: &[String]) -> Option<Vec<String>> {
    let mut options = distinct(opinions);
    if options.iter().all(|it| known.contains(it)) {
        return None;
    }
    options.extend((options.len() == 1).then(|| format!("not {}", options[0])));
    Some(options)
}

/// One value stands for all agents.
pub(super) fn as_lists(root: &mut Settings, entry: &Entry) {
    for path in [
        "workload.thinking",
        "workload.tokens",
        "workload.price",
        "workload.call_errors",
        "workload.call_hangs",
        "workload.provider",
    ] {
        if let Some(one) = at_mut(root, path).filter(|_| entry.problem != "work")
            && !matches!(one.value, Value::List(_))
        {
            one.value = Value::List(vec![one.clone()]);
        }
    }
}

/// Where a service has fewer clients than agents, those that `thinking` lists take turns. One time for all must not
/// leave out the others.
pub(super) fn give_all_a_turn(team: &Team, case: &mut TeamDraft<'_>) {
    if !case.entry.about.is_service {
        return;
    }
    let root = &mut *case.root;
    let nodes = root.at(NODES).and_then(|it| it.read::<u16>().ok());
    let agents = match nodes {
        Some(nodes) if case.is_use_case => usize::from(nodes),
        _ if root.get(TEAM).is_some() => team.agents.len(),
        _ => return,
    };
    if let Some(Value::List(times)) = at_mut(root, "workload.thinking").map(|it| &mut it.value)
        && times.len() < agents
    {
        *times = times.iter().cycle().take(agents).cloned().collect();
    }
}

fn set_size(case: &mut TeamDraft<'_>, origin: Origin) {
    let nodes = case.names.all().len();
    if is_open(case.root, NODES) {
        case.set(NODES, &json!(nodes), origin);
    } else if case.read(NODES) != Some(nodes) {
        case.refuse(NODES, format!("the team needs {nodes} nodes"), "remove this");
    }
}

/// The value of each agent as a list.
fn column<T: serde::Serialize>(team: &Team, of: impl Fn(&Agent) -> T) -> Json {
    team.agents.iter().map(|agent| json!(of(agent))).collect()
}

/// Weights need a rule. This one is the default quorum, counted by weight.
fn admit_weights(team: &Team, case: &mut TeamDraft<'_>) {
    let has_weights = team.is_weighted()
        || case.root.at(key::VOTERS_WEIGHTS.path).is_some_and(|it| !items(it).is_empty());
    if case.entry.name == "voting" && has_weights && !case.has("protocol.quorum") {
        case.assume("protocol.rule", &json!("majority(all)"), "a majority of all weights decides");
    }
}

/// The opinions are the options of a vote that names none.
fn admit_opinions(case: &mut TeamDraft<'_>, entry: &Entry) {
    let opinions = case.read("workload.opinions");
    let usual = protocols::problem::decision::Load::default().options;
    if entry.problem == "decision"
        && !is_open(case.root, "workload.opinions")
        && let Some(options) = options_for(opinions.unwrap_or_default(), &usual)
    {
        case.set_default("workload.options", &json!(options));
    }
}

/// Sets what a team file says, unless the scenario or the command line says it too. The rest is named as unused.
fn describe(team: &Team, case: &mut TeamDraft<'_>, origin: Origin) {
    let entry = case.entry;
    let has_workers = entry.problem == "work" && time_workers(team, case, origin);
    if !team.file_has("name") {
        return;
    }

    let root = &*case.root;
    let [_, workload] = (entry.keys)(&mut schemars::SchemaGenerator::default());
    let takes = |key: &str| workload.get("properties").is_some_and(|keys| keys.get(key).is_some());
    let is_vote = entry.problem == "decision";
    let has_views = OPINIONS.iter().any(|key| !is_open(root, &format!("workload.{key}")));
    // A vote takes only one of them: competence where the question is who is right.
    let has_truth = root.at("workload.truth").is_some();
    let by_competence =
        team.file_has("competence") && (has_truth || !team.file_has("opinion") && !has_views);
    let has_weights = entry.name == "voting" && root.at("protocol.rule").is_some();

    let of_calls = |key, values| (key, format!("workload.{key}"), values, takes(key));
    let all = [
        of_calls("thinking", column(team, thinking)),
        of_calls("tokens", column(team, |it| it.tokens.unwrap_or(0))),
        of_calls("price", column(team, |it| it.price.unwrap_or(0.0))),
        of_calls("call_errors", column(team, |it| it.call_errors.unwrap_or(Ratio::NEVER))),
        of_calls("call_hangs", column(team, |it| it.call_hangs.unwrap_or(Ratio::NEVER))),
        of_calls("provider", column(team, |it| it.provider.clone())),
        (
            "competence",
            "workload.truth.competence".to_owned(),
            column(team, |it| it.competence),
            is_vote && by_competence,
        ),
        (
            "opinion",
            "workload.opinions".to_owned(),
            column(team, |it| it.opinion.clone()),
            is_vote && !by_competence && !has_views,
        ),
        (
            "weight",
            key::VOTERS_WEIGHTS.path.to_owned(),
            column(team, |it| it.weight.unwrap_or(1.0)),
            has_weights,
        ),
    ];
    let mut unused = Vec::new();
    for (key, path, values, applies) in all {
        if !team.file_has(key) || key == "thinking" && has_workers {
            continue;
        }
        if applies && is_open(case.root, &path) {
            case.set(&path, &values, origin);
        } else {
            unused.push(key);
        }
    }

    if !unused.is_empty() {
        let words = format!("not used of the team: {}", unused.join(", "));
        let reason = if is_vote && !has_weights && team.is_weighted() {
            UNWEIGHTED
        } else {
            "the protocol has no such setting, or another value replaces it"
        };
        case.assumed.push(Assumed::new(TEAM, words, reason));
    }
}

fn thinking(agent: &Agent) -> CallTime {
    agent.thinking.clone().unwrap_or(CallTime::INSTANT)
}

/// Gives each worker of a lease its own time for a job. Returns `false` if the team has none, or one time replaces them.
fn time_workers(team: &Team, case: &mut TeamDraft<'_>, origin: Origin) -> bool {
    let listed = case.root.at(TAKES).map_or(0, |it| items(it).len());
    let has_times = team.agents.iter().any(|agent| agent.thinking.is_some());
    if !has_times || listed > team.agents.len() || listed == 0 && !is_open(case.root, TAKES) {
        return false;
    }

    // No worker takes the general time, but the length of a run and the moments of its faults follow from it.
    let times = Vec::from_iter(team.agents.iter().map(thinking));
    let min = times.iter().map(|it| it.span().min).min().unwrap_or_default();
    let max = times.iter().map(|it| it.span().max).max().unwrap_or_default();
    case.set(TAKES, &json!(DurationRange { min, max }), origin);
    case.assume(NODES, &json!(times.len() + 1), &format!("{} workers", times.len()));

    if times.iter().any(|time| *time != times[0] || time.range().is_none()) {
        for (worker, time) in (1..).map(NodeId).zip(times) {
            case.set_default(
                &format!("protocol.workers.{worker}.takes"),
                &json!(time.as_latency()),
            );
        }
    }
    true
}
