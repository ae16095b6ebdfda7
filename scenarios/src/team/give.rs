//! Gives a team to a protocol, which takes what applies to it.

use protocols::algorithms::election::OPTIONS_MAX;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use sim_core::rng::Ratio;
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use super::names::{self, Names};
use super::nodes::{refuse_strangers, replace_names, seat_controller, seat_services};
use super::{Case, NODES, OPINIONS, TEAM, WEIGHTS, is_open};
use crate::base::assumed::Assumed;
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{at_mut, items, items_mut, splice, text_of};
use crate::base::values::{read, settings_at};
use crate::formats::answers::equality::normalized;

/// The reason of the assumption that all ballots count alike, although the team's weights differ.
pub(crate) const UNWEIGHTED: &str = "only a voting rule weighs ballots";

/// One agent of a team.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Agent {
    /// Name in targets, screens and charts.
    name: String,
    /// Time of one model call; default: none.
    thinking: Option<DurationRange>,
    /// Tokens of one model call; default: 0.
    tokens: Option<u32>,
    /// Price of one model call in any currency; default: 0.
    price: Option<f64>,
    /// Probability that a model call returns an error; default: 0.
    call_errors: Option<Ratio>,
    /// Probability that a model call hangs until `call_timeout`; default: 0.
    call_hangs: Option<Ratio>,
    /// Probability that it recognises the correct option of a vote.
    competence: Option<Ratio>,
    /// Weight of its ballot under a voting rule; default: 1.
    weight: Option<f64>,
    /// Option that it prefers in a vote.
    opinion: Option<String>,
}

/// Makes a node of each agent, sets what the protocol takes of the team, and replaces names by nodes.
pub(super) fn seat_team(case: &mut Case<'_>) -> Result<(), Vec<Diagnostic>> {
    let entry = case.entry;
    as_lists(case.root, entry);
    let Some(written) = case.root.get(TEAM).cloned() else {
        seat_services(case.root, entry);
        seat_controller(case, entry);
        fold_case(case.root);
        return Ok(());
    };
    let agents = read_agents(&written, entry, case);
    case.stop_at_errors()?;
    let own: Vec<String> = agents.iter().map(|agent| agent.name.clone()).collect();
    let names = Names::of(&own, entry);
    set_size(case, &names, written.origin);
    admit_weights(case, entry, &agents);
    describe(case, entry, &agents, written.origin);
    give_all_a_turn(case.root, entry, agents.len());
    fold_case(case.root);
    admit_opinions(case, entry);
    replace_names(case.root, &names);
    seat_controller(case, entry);
    refuse_strangers(case, &names);
    // What the team said is in the other settings now, and the document may be read again.
    let _ = splice(case.root, TEAM, written.origin, settings_at(&json!(own), written.origin));
    *case.names = names;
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
    let mut distinct: Vec<String> = Vec::new();
    for opinion in opinions {
        if !distinct.contains(&opinion) {
            distinct.push(opinion);
        }
    }
    if distinct.iter().all(|it| known.contains(it)) {
        return None;
    }
    distinct.extend((distinct.len() == 1).then(|| format!("not {}", distinct[0])));
    Some(distinct)
}

/// One value stands for all agents.
fn as_lists(root: &mut Settings, entry: &Entry) {
    for path in [
        "workload.thinking",
        "workload.tokens",
        "workload.price",
        "workload.call_errors",
        "workload.call_hangs",
    ] {
        if let Some(one) = at_mut(root, path).filter(|_| entry.problem != "work")
            && !matches!(one.value, Value::List(_))
        {
            one.value = Value::List(vec![one.clone()]);
        }
    }
}

/// Where a service has fewer clients than agents, those that `thinking` lists take turns. One time for all must not
/// leave out the others. A stored run keeps the turns that it had.
pub(crate) fn give_all_a_turn(root: &mut Settings, entry: &Entry, agents: usize) {
    if !entry.about.is_service || root.get("corrections").is_some() {
        return;
    }
    if let Some(Value::List(times)) = at_mut(root, "workload.thinking").map(|it| &mut it.value)
        && times.len() < agents
    {
        *times = times.iter().cycle().take(agents).cloned().collect();
    }
}

fn read_agents(written: &Settings, entry: &Entry, case: &mut Case<'_>) -> Vec<Agent> {
    let Case { root, errors, .. } = case;
    let invalid =
        |origin, label: String| Diagnostic::new("E0302", "invalid team", origin).label(label);
    if items(written).is_empty() {
        errors.push(invalid(
            written.origin,
            "a list of names, or a file with [[agent]] tables".into(),
        ));
    }
    if root.at("workload.answers").is_some() {
        let label = "recorded answers name their own agents: choose among them with `panel`";
        errors.push(invalid(written.origin, label.into()));
    }
    let mut agents: Vec<Agent> = Vec::new();
    for (place, item) in items(written).iter().enumerate() {
        let agent = match text_of(item) {
            Some(name) => Some(Agent { name: name.to_owned(), ..Agent::default() }),
            None => read(item, &format!("{TEAM}[{place}]"), root, errors),
        };
        let Some(agent) = agent else { continue };
        let (name, origin) = (agent.name.as_str(), item.get("name").unwrap_or(item).origin);
        if let Some(flaw) = names::flaw(name) {
            errors.push(invalid(origin, flaw));
        } else if agents.iter().any(|known| known.name == name) {
            errors.push(invalid(origin, format!("two agents are called `{name}`")));
        } else if names::services(entry).concat().contains(&name) {
            errors.push(invalid(origin, format!("{} has a node `{name}` of its own", entry.name)));
        }
        agents.push(agent);
    }
    // These have no neutral value.
    for key in ["competence", "opinion"] {
        let (with, without): (Vec<_>, Vec<_>) =
            items(written).iter().partition(|it| it.get(key).is_some());
        if let ([_, ..], [first, ..]) = (&with[..], &without[..]) {
            errors.push(invalid(
                first.origin,
                format!("other agents have `{key}`, so this one needs it"),
            ));
        }
    }
    agents
}

fn set_size(case: &mut Case<'_>, names: &Names, origin: Origin) {
    let nodes = names.all().len();
    if is_open(case.root, NODES) {
        let _ = splice(case.root, NODES, origin, settings_at(&json!(nodes), origin));
    } else if let Some(own) = case.root.at(NODES).filter(|it| it.read().ok() != Some(nodes)) {
        let title = format!("the team needs {nodes} nodes");
        case.errors.push(Diagnostic::new("E0302", title, own.origin).label("remove this"));
    }
}

/// The value of each agent, with `neutral` where it has none; `None` if no agent has one.
fn column<T: serde::Serialize>(
    agents: &[Agent],
    neutral: &Json,
    of: impl Fn(&Agent) -> Option<T>,
) -> Option<Json> {
    let value = |agent| of(agent).map_or_else(|| neutral.clone(), |it| json!(it));
    agents.iter().any(|agent| of(agent).is_some()).then(|| agents.iter().map(value).collect())
}

fn are_weighted(agents: &[Agent]) -> bool {
    let weight = |agent: &Agent| agent.weight.unwrap_or(1.0);
    agents.windows(2).any(|pair| weight(&pair[0]) != weight(&pair[1]))
}

/// Weights need a rule. This one is the default quorum, counted by weight.
fn admit_weights(case: &mut Case<'_>, entry: &Entry, agents: &[Agent]) {
    if entry.name == "voting" && are_weighted(agents) && case.root.at("protocol.quorum").is_none() {
        case.assume("protocol.rule", &json!("majority(all)"), "a majority of all weights decides");
    }
}

/// The opinions are the options of a vote that names none.
fn admit_opinions(case: &mut Case<'_>, entry: &Entry) {
    let opinions = case.root.at("workload.opinions").and_then(|it| it.read().ok());
    let usual = protocols::problem::decision::Load::default().options;
    if entry.problem == "decision"
        && !is_open(case.root, "workload.opinions")
        && let Some(options) = options_for(opinions.unwrap_or_default(), &usual)
    {
        case.set_default("workload.options", &json!(options));
    }
}

/// Sets what the team says, unless the scenario or the command line says it too. The rest is named as unused.
fn describe(case: &mut Case<'_>, entry: &Entry, agents: &[Agent], origin: Origin) {
    let root = &*case.root;
    let [_, workload] = (entry.keys)(&mut schemars::SchemaGenerator::default());
    let is_vote = entry.problem == "decision";
    let has_views = OPINIONS.iter().any(|key| !is_open(root, &format!("workload.{key}")));
    let opinions = column(agents, &Json::Null, |it| it.opinion.clone());
    let competences = column(agents, &Json::Null, |it| it.competence);
    // A vote takes only one of them: competence where the question is who is right.
    let has_truth = root.at("workload.truth").is_some();
    let by_competence = competences.is_some() && (has_truth || opinions.is_none() && !has_views);
    let by_opinion = !by_competence && !has_views;
    let has_weights = entry.name == "voting" && root.at("protocol.rule").is_some();
    let mut thinking = ("workload.thinking", column(agents, &json!("0s"), |it| it.thinking));
    if entry.problem == "work" && thinking.1.is_some() {
        // A job takes equally long at every worker.
        let times = || {
            agents.iter().map(|it| it.thinking.unwrap_or(DurationRange::exactly(Duration::ZERO)))
        };
        let min = times().map(|it| it.min).min().unwrap_or_default();
        let max = times().map(|it| it.max).max().unwrap_or_default();
        thinking = ("protocol.takes", Some(json!(DurationRange { min, max })));
    }
    let takes = |key: &str| workload.get("properties").is_some_and(|keys| keys.get(key).is_some());
    let all = [
        ("thinking", thinking, takes("thinking") || entry.problem == "work"),
        ("tokens", ("workload.tokens", column(agents, &json!(0), |it| it.tokens)), takes("tokens")),
        ("price", ("workload.price", column(agents, &json!(0), |it| it.price)), takes("price")),
        (
            "call_errors",
            ("workload.call_errors", column(agents, &json!("0%"), |it| it.call_errors)),
            takes("call_errors"),
        ),
        (
            "call_hangs",
            ("workload.call_hangs", column(agents, &json!("0%"), |it| it.call_hangs)),
            takes("call_hangs"),
        ),
        ("competence", ("workload.truth.competence", competences), is_vote && by_competence),
        ("opinion", ("workload.opinions", opinions), is_vote && by_opinion),
        ("weight", (WEIGHTS, column(agents, &json!(1), |it| it.weight)), has_weights),
    ];
    let mut unused = Vec::new();
    for (key, (path, values), applies) in all {
        let Some(values) = values else { continue };
        if applies && is_open(case.root, path) {
            let _ = splice(case.root, path, origin, settings_at(&values, origin));
        } else {
            unused.push(key);
        }
    }
    if !unused.is_empty() {
        let words = format!("not used of the team: {}", unused.join(", "));
        let reason = if is_vote && !has_weights && are_weighted(agents) {
            UNWEIGHTED
        } else {
            "the protocol has no such setting, or another value replaces it"
        };
        case.assumed.push(Assumed { path: TEAM.to_owned(), words, reason });
    }
}
