//! The agents of a pipeline. They are calls within one program, so they get places in its stages, and no nodes.

use protocols::problem::job::{Plan, Stage};
use serde_json::json;
use sim_core::section::keys_of;
use sim_core::settings::{Origin, Settings};
use sim_core::time::{Duration, DurationRange};

use super::calls::longest_call;
use super::names::Names;
use super::{NODES, TEAM, Team, TeamDraft, providers};
use crate::base::document::items;
use crate::base::key;
use crate::base::numbers::{spoken_range, times};
use crate::base::values::plain;

/// The problem of pipelines.
pub(crate) const JOB: &str = "job";
const MEMBERS: &str = key::WORKLOAD_MEMBERS.path;

/// The agents that a pipeline has if nothing names any.
const USUAL_AGENTS: [&str; 3] = ["planner", "coder", "reviewer"];

/// The plan of a document; `None` if it is wrong, which the protocol reports.
pub(crate) fn plan(root: &Settings) -> Option<Plan> {
    let workload = root.get("workload");
    let own = keys_of::<Plan>().iter().filter_map(|key| Some((*key, plain(workload?.get(key)?))));
    serde_json::from_value(own.collect()).ok().filter(|plan: &Plan| plan.error().is_none())
}

/// Makes the agents members of the job, and its runner the only node.
pub(super) fn seat(team: &Team, case: &mut TeamDraft<'_>) {
    // What is no number of agents stays, and is refused as a number of nodes.
    let size = case.root.at(NODES).map(|it| it.read::<u16>().map(|count| (count, it.origin)));
    let Ok(size) = size.transpose() else { return };
    // Beside stages, one node is the runner.
    let size = size.filter(|(count, _)| *count > 1 || !case.has("workload.stage"));
    if !case.has(MEMBERS) {
        if let Some(origin) = case.root.get(TEAM).map(|it| it.origin) {
            let names = Vec::from_iter(team.agents.iter().map(|agent| &agent.name));
            case.set(MEMBERS, &json!(names), origin);
        } else if let Some((count @ 1.., origin)) = size {
            case.set(MEMBERS, &(1..=count).map(|it| format!("agent {it}")).collect(), origin);
        } else if !case.has("workload.stage") {
            let words = format!("agents={}", USUAL_AGENTS.join(","));
            case.assume(MEMBERS, &json!(USUAL_AGENTS), &words);
        }
    }
    case.set(NODES, &json!(1), Origin(0));
    *case.names = Names::of(&[], case.entry);
    super::nodes::replace_names(case.root, case.names);
}

/// Names what a pipeline leaves open, and fits the times of its faults and its liveness to its stages.
pub(super) fn describe(case: &mut TeamDraft<'_>) {
    if !case.has("workload.stage") {
        case.remark("workload.stage", "each agent is one stage");
    }
    let faults = case.root.get("fault").map_or(0, |it| items(it).len());
    if faults > 0 {
        case.assume("protocol.checkpoint", &json!("stage"), "checkpoint=stage");
    }
    let Some(plan) = plan(case.root) else { return };
    let call = plan.thinking(0);
    let words = format!("a model call takes {}", spoken_range(call.span()));
    case.assume("workload.thinking", &json!([call]), &words);

    let (mut usual, mut longest) = (Duration::ZERO, Duration::ZERO);
    for stage in plan.stages() {
        let median = stage.agents.iter().map(|agent| plan.thinking(*agent).median()).max();
        let own = times(median.unwrap_or_default(), stage.tools.len() as u64 + 1);
        usual = usual + stage.budget.map_or(own, |budget| budget.min(own));
        longest = longest + stage.budget.unwrap_or_else(|| longest_stage(&stage, &plan, case.root));
    }
    let wait = longest.min(Duration::from_nanos(Duration::LONGEST.as_nanos() / 4));
    let patience = Duration::from_secs(wait.as_nanos() / 1_000_000_000 + 10);
    case.set_default("liveness_timeout", &json!(patience));

    for place in 0..faults {
        let fault = |key: &str| format!("fault[{place}].{key}");
        let is_churn = case.text(&fault("kind")) == Some("churn");
        if !is_churn && ["on", "profile"].iter().all(|key| !case.has(&fault(key))) {
            let start: Duration = case.read("workload.start").unwrap_or_default();
            let ready: Option<DurationRange> = case.read("workload.ready_after");
            let start = start + ready.map_or(Duration::ZERO, |it| it.max);
            let moment = DurationRange { min: start, max: start + usual.min(wait) };
            let words = format!("faults begin at {}", spoken_range(moment));
            case.assume(&fault("at"), &json!(moment), &words);
        }
    }
}

/// How long a stage takes if each call needs all its attempts.
fn longest_stage(stage: &Stage, plan: &Plan, root: &Settings) -> Duration {
    let attempt = stage.agents.iter().map(|agent| plan.thinking(*agent).span().max).max();
    let call = longest_call(attempt.unwrap_or_default(), stage.retries, root);
    times(call, stage.tools.len() as u64 + 1).min(Duration::LONGEST) + providers::resumption(root)
}
