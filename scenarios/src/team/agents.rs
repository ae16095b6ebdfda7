//! A team as one typed value. A team file, the lists of a command line and recorded answers all fill it.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use protocols::problem::decision::{Answers, THEN};
use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use sim_core::call_time::CallTime;
use sim_core::id::NodeId;
use sim_core::rng::Ratio;
use sim_core::settings::{Settings, Value};
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use super::panel::{self, PANEL};
use super::{BY_AGENT, NODES, TAKES, TEAM, is_open, names};
use crate::base::diagnostic::Diagnostic;
use crate::base::document::{items, text_of};
use crate::base::key;
use crate::base::registry::services;
use crate::base::values::read;

/// An electorate may have millions of nameless agents. Those beyond this number repeat the lists, and are not kept.
const MOST_KEPT: usize = 1_000;

/// One agent of a team.
#[derive(Clone, PartialEq, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Agent {
    /// Name in targets, screens and charts.
    pub(crate) name: String,
    /// Time of one model call; default: none.
    pub(crate) thinking: Option<CallTime>,
    /// Tokens of one model call; default: 0.
    pub(crate) tokens: Option<u64>,
    /// Price of one model call in any currency; default: 0.
    pub(crate) price: Option<f64>,
    /// Probability that a model call returns an error; default: 0.
    pub(crate) call_errors: Option<Ratio>,
    /// Probability that a model call hangs until `call_timeout`; default: 0.
    pub(crate) call_hangs: Option<Ratio>,
    /// Probability that it recognises the correct option of a vote.
    pub(crate) competence: Option<Ratio>,
    /// Weight of its ballot under a voting rule; default: 1.
    pub(crate) weight: Option<f64>,
    /// Option that it prefers in a vote.
    pub(crate) opinion: Option<String>,
    /// Name of the provider of its model.
    pub(crate) provider: Option<String>,
}

impl Agent {
    /// Orders agents from the best: by competence, weight, reliability, cost and then speed.
    pub(crate) fn rank(&self, other: &Self) -> Ordering {
        let merits = |agent: &Self| {
            [
                agent.competence.map_or(0.0, Ratio::as_f64),
                agent.weight.unwrap_or(1.0),
                -agent.call_errors.map_or(0.0, Ratio::as_f64)
                    - agent.call_hangs.map_or(0.0, Ratio::as_f64),
                -agent.price.unwrap_or(0.0),
                -(agent.tokens.unwrap_or(0) as f64),
                -agent.thinking.as_ref().map_or(0.0, |time| time.span().max.as_millis_f64()),
            ]
        };
        merits(other).partial_cmp(&merits(self)).unwrap_or(Ordering::Equal)
    }
}

/// The agents of one configuration, in the order of their nodes.
#[derive(Default)]
pub(crate) struct Team {
    /// Empty if nothing describes any agent.
    pub(crate) agents: Vec<Agent>,
    /// The table whose answers they give.
    pub(crate) answers: Option<Answers>,
    /// The keys that the tables of a team file have.
    keys_of_file: Vec<String>,
}

impl Team {
    /// Reads the team of a document. A list with a value of the wrong type is left to the protocol, which reports it.
    pub(crate) fn read(root: &Settings, entry: &Entry, errors: &mut Vec<Diagnostic>) -> Self {
        let mut team = Self::default();
        // The place of each agent in the lists of times and costs, if it is not that of its node.
        let mut places = Vec::new();
        if let Some(written) = root.get(TEAM) {
            team.agents = read_agents(written, entry, root, errors);
            for member in items(written) {
                if let Value::Table(fields) = &member.value {
                    team.keys_of_file.extend(fields.keys().cloned());
                }
            }
        } else if let Some(answers) = panel::answers(root) {
            places = on_panel(root, &answers);
            team.agents = places.iter().map(|place| recorded(&answers, *place)).collect();
            team.answers = Some(answers);
        } else {
            team.agents = nameless(root, entry);
        }

        let thinking = if entry.problem == "work" { TAKES } else { "workload.thinking" };
        team.fill(root, thinking, &places, |agent| &mut agent.thinking);
        team.fill(root, "workload.tokens", &places, |agent| &mut agent.tokens);
        team.fill(root, "workload.price", &places, |agent| &mut agent.price);
        team.fill(root, "workload.call_errors", &[], |agent| &mut agent.call_errors);
        team.fill(root, "workload.call_hangs", &[], |agent| &mut agent.call_hangs);
        team.fill(root, "workload.provider", &[], |agent| &mut agent.provider);
        team.fill(root, "workload.truth.competence", &[], |agent| &mut agent.competence);
        team.fill(root, "workload.opinions", &[], |agent| &mut agent.opinion);
        team.fill_weights(root);
        team
    }

    /// Takes the values of a list that starts over if it is too short. The list of an example yields to a team file.
    fn fill<T: Clone + DeserializeOwned>(
        &mut self,
        root: &Settings,
        path: &str,
        places: &[usize],
        field: fn(&mut Agent) -> &mut Option<T>,
    ) {
        let values: Vec<T> = root.at(path).and_then(|it| it.read().ok()).unwrap_or_default();
        let yields = self.answers.is_none()
            && is_open(root, path)
            && self.agents.iter_mut().any(|agent| field(agent).is_some());
        if values.is_empty() || yields {
            return;
        }
        for (node, agent) in self.agents.iter_mut().enumerate() {
            let place = places.get(node).copied().unwrap_or(node);
            *field(agent) = Some(values[place % values.len()].clone());
        }
    }

    /// Weights do not start over, and may be a table by name.
    fn fill_weights(&mut self, root: &Settings) {
        let yields = is_open(root, key::VOTERS_WEIGHTS.path) && self.file_has("weight");
        let Some(written) = root.at(key::VOTERS_WEIGHTS.path).filter(|_| !yields) else { return };
        let named = panel::by_name(written);
        for (node, agent) in self.agents.iter_mut().enumerate() {
            let own = items(written).get(node).or(named.get(&agent.name));
            agent.weight = own.and_then(|weight| weight.read().ok());
        }
    }

    pub(super) fn file_has(&self, key: &str) -> bool {
        self.keys_of_file.iter().any(|known| known == key)
    }

    /// Its agents, from the best.
    pub(crate) fn by_rank(&self) -> Vec<NodeId> {
        let mut places = Vec::from_iter(0..self.agents.len());
        places.sort_by(|one, other| self.agents[*one].rank(&self.agents[*other]));
        places.into_iter().map(|place| NodeId(place as u32)).collect()
    }

    /// Whether some ballots weigh more than others.
    pub(crate) fn is_weighted(&self) -> bool {
        let weight = |agent: &Agent| agent.weight.unwrap_or(1.0);
        self.agents.windows(2).any(|pair| weight(&pair[0]) != weight(&pair[1]))
    }

    /// The names of its providers, sorted.
    pub(crate) fn providers(&self) -> Vec<&str> {
        let names = self.agents.iter().filter_map(|agent| agent.provider.as_deref());
        BTreeSet::from_iter(names).into_iter().collect()
    }

    /// The places of the agents that differ from all earlier ones in more than their names and costs.
    #[cfg(feature = "command-line")]
    pub(crate) fn kinds(&self) -> Vec<usize> {
        let (mut places, mut known) = (Vec::new(), Vec::new());
        for (place, agent) in self.agents.iter().enumerate() {
            let kind = Agent { name: String::new(), tokens: None, price: None, ..agent.clone() };
            // Recorded agents of equal accuracy still err on different questions.
            if self.answers.is_some() || !known.contains(&kind) {
                places.push(place);
                known.push(kind);
            }
        }
        places
    }
}

/// The agents that only lists describe.
fn nameless(root: &Settings, entry: &Entry) -> Vec<Agent> {
    let lengths = BY_AGENT.iter().filter_map(|path| Some(items(root.at(path)?).len()));
    let Some(longest @ 1..) = lengths.max() else { return Vec::new() };

    let nodes: u32 = root.at(NODES).and_then(|it| it.read().ok()).unwrap_or(0);
    let count = (nodes.saturating_sub(services(entry)) as usize).min(MOST_KEPT).max(longest);
    let [before, _] = names::services(entry);
    let agent = |place: usize| Agent {
        name: NodeId((before.len() + place) as u32).to_string(),
        ..Agent::default()
    };
    (0..count).map(agent).collect()
}

/// The places in the table of the agents that are seated.
fn on_panel(root: &Settings, answers: &Answers) -> Vec<usize> {
    let names = root.at(PANEL).map(items).unwrap_or_default().iter().filter_map(text_of);
    let place = |name: &str| {
        let name = name.strip_prefix(THEN).unwrap_or(name);
        answers.table().agents.iter().position(|known| known == name)
    };
    names.filter_map(place).collect()
}

/// What a table shows of one agent. The runs replay its single calls, and not these summaries.
fn recorded(answers: &Answers, place: usize) -> Agent {
    let table = answers.table();
    let graded = table.truths.iter().flatten().count() as u64;
    let times = || {
        table
            .nanos
            .iter()
            .skip(place)
            .step_by(table.agents.len())
            .map(|it| Duration::from_nanos(*it))
    };
    Agent {
        name: table.agents[place].clone(),
        competence: (graded > 0).then(|| Ratio::new(answers.right(place) as u64, graded)),
        thinking: times()
            .min()
            .zip(times().max())
            .map(|(min, max)| DurationRange { min, max }.into()),
        ..Agent::default()
    }
}

fn read_agents(
    written: &Settings,
    entry: &Entry,
    root: &Settings,
    errors: &mut Vec<Diagnostic>,
) -> Vec<Agent> {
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
    for key in ["competence", "opinion", "provider"] {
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
