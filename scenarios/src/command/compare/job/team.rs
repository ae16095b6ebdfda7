//! The user's team, completed so that every coordinator of a job gets the same one.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::rng::Ratio;
use sim_core::time::Duration;

use super::coordinators::Job;
use super::{HELP, load};
use crate::base::error::Error;
use crate::base::values::inline;
use crate::load::point::Point;
use crate::load::scenario::Overrides;
use crate::load::use_case::JOBS;
use crate::load::written::{CommandDefault, Written};
use crate::output::outcome::template::thinking;

/// Of fewer agents, none is left to outvote a faulty one.
const FEWEST: u32 = 3;

/// The model calls that an agent has the time for while it shares state.
const CALLS: u64 = 12;

/// The settings that say what the agents think, for all of them or for each in a team.
const VIEWS: [&str; 7] = [
    "workload.truth",
    "workload.competence",
    "workload.opinions",
    "workload.opinion",
    "workload.impartial",
    "workload.worth",
    "workload.ballots",
];

pub(super) struct Team {
    /// The user's settings, and those that were assumed.
    pub(super) overrides: Overrides,
    /// The words for what was assumed.
    pub(super) assumed: Vec<String>,
    /// The team under the job's plainest coordinator.
    pub(super) point: Point,
    /// The agent that the faults hit: the most competent one, or else the first.
    pub(super) victim: NodeId,
    /// Whether some agents are more competent than others.
    pub(super) has_best: bool,
    /// The key and the metric of what a call costs, and its name.
    pub(super) cost: [&'static str; 3],
}

impl Team {
    pub(super) fn read(job: Job, overrides: &Overrides, written: &Written) -> Result<Self, Error> {
        let (_, mechanism) = JOBS[job as usize];
        let alone = load(mechanism, overrides)?.points.remove(0);
        let agents = alone.simulation.setup().nodes;
        if agents < FEWEST || alone.answers.is_some() {
            let message = format!(
                "coordinators are compared for a described team of at least {FEWEST} agents"
            );
            return Err(Error::Usage { message, next: HELP.into() });
        }

        let default = CommandDefault::new;
        let mut defaults = vec![
            // Mechanisms differ in their default teams.
            default("protocol.nodes", json!(agents), "").unless(&["team"]),
            default("workload.thinking", json!(["10s..30s"]), "a model call takes 10–30 s"),
            default("workload.tokens", json!([1]), "").unless(&["workload.price"]),
        ];
        if job == Job::Decision {
            let words = "each agent is right in 80 %";
            defaults
                .push(default("workload.truth.competence", json!(["80%"]), words).unless(&VIEWS));
        }
        let mut overrides = overrides.clone();
        let assumed = written.complete(&mut overrides, defaults);
        let cost = match (written.has("workload.price"), written.has("workload.tokens")) {
            (true, _) => ["price", "price_units", "cost"],
            (false, true) => ["tokens", "tokens_count", "tokens"],
            (false, false) => ["tokens", "tokens_count", "calls"],
        };

        let point = load(mechanism, &overrides)?.points.remove(0);
        let competences: Vec<Ratio> =
            serde_json::from_value(point.resolved()["workload"]["truth"]["competence"].take())
                .unwrap_or_default();
        let best =
            (0..competences.len()).rev().max_by_key(|agent| competences[*agent].of(u64::MAX));
        let has_best = competences.iter().any(|it| *it != competences[0]);
        Ok(Self {
            overrides,
            assumed,
            point,
            victim: NodeId(best.unwrap_or(0) as u32),
            has_best,
            cost,
        })
    }

    pub(super) fn size(&self) -> u32 {
        self.point.simulation.setup().nodes
    }

    /// Whether its decisions are right or wrong.
    pub(super) fn has_truth(&self) -> bool {
        !self.point.resolved()["workload"]["truth"].is_null()
    }

    /// For how long its agents share state.
    pub(super) fn work_time(&self) -> Duration {
        thinking(&self.point).map_or(Duration::ZERO, |times| times.max) * CALLS
    }

    /// The setting under which only the calls of the victim cost anything.
    pub(super) fn cost_of_one(&self) -> String {
        let [key, ..] = self.cost;
        let listed = self.point.resolved()["workload"][key].take();
        let listed = listed.as_array().map_or(&[][..], Vec::as_slice);
        let own = |agent: u32| match listed.get(agent as usize % listed.len().max(1)) {
            Some(cost) if agent == self.victim.0 => cost.clone(),
            _ => json!(0),
        };
        format!("workload.{key}={}", inline(&(0..self.size()).map(own).collect::<Json>()))
    }
}
