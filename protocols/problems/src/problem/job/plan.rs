//! The stages of a job, and the agents that work in them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::call_time::CallTime;
use sim_core::time::{Duration, DurationRange};

/// The most stages of a job. Each has metrics of its own.
pub(crate) const MOST_STAGES: usize = 8;

/// The most agents at work in one stage, and the most tools of each.
const MOST_SEATS: usize = 1_000;
const MOST_TOOLS: usize = 100;

/// The time of a call if a plan has none.
const USUAL_CALL: DurationRange = DurationRange::from_millis(1_000, 2_000);

/// One stage of a job.
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct WrittenStage {
    /// Name on the screen; default: the names of its agents.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// Agents that work on it at the same time; default: the one that is called like the stage.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    agents: Vec<String>,
    /// Number of copies of each of these agents; default: 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    copies: Option<usize>,
    /// Answers without which the stage, and so the job, fails; default: all.
    #[serde(skip_serializing_if = "Option::is_none")]
    needs: Option<usize>,
    /// Time after which the stage ends with the answers that it has; default: `stage_budget`.
    #[serde(skip_serializing_if = "Option::is_none")]
    budget: Option<Duration>,
    /// Number of times that a failed call is repeated; default: `call_retries`.
    #[serde(skip_serializing_if = "Option::is_none")]
    retries: Option<u32>,
    /// Tools with an effect that each agent uses in this order; default: `tools` of the workload.
    #[serde(skip_serializing_if = "Option::is_none")]
    tools: Option<Vec<String>>,
}

/// The keys of `[workload]` that describe a job.
#[derive(Clone, Default, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Plan {
    /// Stages in their order, at most 8; by default each agent is one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    stage: Vec<WrittenStage>,
    /// Names of the agents, in the order of the lists by agent; by default those of the team, or else those that the
    /// stages name.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    members: Vec<String>,
    /// Time of one model call, by agent; a list that is too short starts over. Default: 1 to 2 s.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    thinking: Vec<CallTime>,
    /// Tokens of one model call, by agent; a list that is too short starts over.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    tokens: Vec<u64>,
    /// Price of one model call in any currency, by agent; a list that is too short starts over.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    price: Vec<f64>,
    /// Time after which a stage without a budget of its own ends with the answers that it has; none by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false))]
    stage_budget: Option<Duration>,
    /// Tools with an effect, such as a refund, for the stages that list none. An agent calls its model before each, and
    /// once more for its answer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-drawn" = false))]
    tools: Vec<String>,
}

/// A stage with all its defaults.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Stage {
    /// Its name.
    pub name: String,
    /// By seat: the place of the agent in the lists by agent.
    pub agents: Vec<usize>,
    /// The answers that it needs.
    pub needs: usize,
    /// The time after which it ends.
    pub budget: Option<Duration>,
    /// How often a failed call is repeated, unless `call_retries` says that.
    pub retries: Option<u32>,
    /// The tools that each agent uses.
    pub tools: Vec<String>,
}

impl WrittenStage {
    fn agents(&self) -> &[String] {
        if self.agents.is_empty() { self.name.as_slice() } else { &self.agents }
    }
}

fn of_agent<T>(list: &[T], agent: usize) -> Option<&T> {
    list.get(agent % list.len().max(1))
}

impl Plan {
    /// The names of the agents, in the order of the lists by agent.
    pub fn members(&self) -> Vec<String> {
        let mut members = self.members.clone();
        for name in self.stage.iter().flat_map(WrittenStage::agents) {
            if self.members.is_empty() && !members.contains(name) {
                members.push(name.clone());
            }
        }
        members.extend(members.is_empty().then(|| "agent".to_owned()));
        members
    }

    fn written_stages(&self) -> Vec<WrittenStage> {
        if !self.stage.is_empty() {
            return self.stage.clone();
        }
        let alone = |name| WrittenStage { name: Some(name), ..WrittenStage::default() };
        self.members().into_iter().map(alone).collect()
    }

    /// Its stages in their order.
    pub fn stages(&self) -> Vec<Stage> {
        let (members, mut stages) = (self.members(), Vec::new());
        for written in self.written_stages() {
            let place = |name: &String| members.iter().position(|known| known == name);
            let agents = Vec::from_iter(written.agents().iter().filter_map(place));
            let agents = agents.repeat(written.copies.unwrap_or(1).min(MOST_SEATS));
            stages.push(Stage {
                name: written.name.clone().unwrap_or_else(|| written.agents.join(", ")),
                needs: written.needs.unwrap_or(agents.len()),
                agents,
                budget: written.budget.or(self.stage_budget),
                retries: written.retries,
                tools: written.tools.unwrap_or_else(|| self.tools.clone()),
            });
        }
        stages
    }

    /// How long the calls of an agent take.
    pub fn thinking(&self, agent: usize) -> CallTime {
        of_agent(&self.thinking, agent).cloned().unwrap_or(USUAL_CALL.into())
    }

    /// By agent: the tokens of a call. A list that is too short starts over.
    pub fn tokens(&self) -> &[u64] {
        &self.tokens
    }

    /// The tokens and the price of a call of an agent, if they are given.
    pub(super) fn cost(&self, agent: usize) -> (Option<u64>, Option<f64>) {
        (of_agent(&self.tokens, agent).copied(), of_agent(&self.price, agent).copied())
    }

    /// What is wrong with it, as `(key, reason)`.
    pub fn error(&self) -> Option<(&'static str, String)> {
        let (members, stages) = (self.members(), self.written_stages());
        if stages.len() > MOST_STAGES {
            let reason = format!(
                "the job has {} stages, but at most {MOST_STAGES} are possible: list several agents in one `stage`",
                stages.len()
            );
            return Some((if self.stage.is_empty() { "members" } else { "stage" }, reason));
        }
        for (number, stage) in (1..).zip(&stages) {
            if let Some(flaw) = self.flaw_of(stage, &members) {
                return Some(("stage", format!("stage {number} {flaw}")));
            }
        }

        let lengths = [self.thinking.len(), self.tokens.len(), self.price.len()];
        let mut lists = ["thinking", "tokens", "price"].into_iter().zip(lengths);
        if let Some((key, length)) = lists.find(|(_, length)| *length > members.len()) {
            let agents = members.len();
            return Some((
                key,
                format!("{key} has {length} entries, but there are only {agents} agents"),
            ));
        }
        let price = self.price.iter().find(|price| !(price.is_finite() && **price >= 0.0))?;
        Some(("price", format!("price has {price}, but must be 0 or more")))
    }

    fn flaw_of(&self, stage: &WrittenStage, members: &[String]) -> Option<String> {
        let seats = stage.agents().len().saturating_mul(stage.copies.unwrap_or(1));
        if let Some(stranger) = stage.agents().iter().find(|name| !members.contains(name)) {
            Some(format!("has the agent `{stranger}`, but the agents are {}", members.join(", ")))
        } else if !(1..=MOST_SEATS).contains(&seats) {
            Some(format!(
                "has {seats} agents, but needs 1 to {MOST_SEATS}: write agents = [\"NAME\"]"
            ))
        } else if let Some(needs) = stage.needs.filter(|needs| !(1..=seats).contains(needs)) {
            Some(format!(
                "needs {needs} answers, but that must be between 1 and its {seats} agents"
            ))
        } else {
            let tools = stage.tools.as_ref().unwrap_or(&self.tools).len();
            (tools > MOST_TOOLS)
                .then(|| format!("has {tools} tools, but at most {MOST_TOOLS} are possible"))
        }
    }
}
