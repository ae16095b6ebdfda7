//! What a team answers to many questions, from which the accuracy and the cost of a design are counted without any run.
//!
//! Recorded answers are such a table already. For assumed competences it is drawn by the model that the runs use.

use crate::base::key;
use protocols::problem::decision::{AnswerPatterns, AnswerTable, Decision, Load};
use sim_core::call_failures::{CallFailures, CallId};
use sim_core::call_time::CallTime;
use sim_core::groups::Groups;
use sim_core::id::Cluster;
use sim_core::problem::Problem as _;
use sim_core::problem::Run;
use sim_core::time::{Duration, DurationRange};

use super::design::Design;
use super::lineup::Lineup;

/// The seed of the first drawn question. No run that is reported has one of these.
const FIRST_SEED: u64 = 1 << 40;

/// What goes wrong in every question.
#[derive(Clone, Debug)]
pub(super) enum Fault {
    None,
    /// These agents give no answer.
    Lost(Vec<usize>),
    /// This agent gives the wrong answer that most others give.
    Liar(usize),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Score {
    pub(super) right: f64,
    pub(super) cost: f64,
}

pub(super) struct Questions {
    /// By column: its agent. Better agents come first.
    agents: Vec<usize>,
    patterns: AnswerPatterns,
}

impl Questions {
    /// The answers of these agents to the questions with these numbers. Those of recorded answers must have a truth.
    pub(super) fn of(lineup: &Lineup, agents: &[usize], numbers: &[usize]) -> Self {
        let point = &lineup.point;
        let failures: CallFailures = point.some_of_load(&[
            key::CALL_ERRORS.path,
            key::CALL_HANGS.path,
            key::CALL_TIMEOUT.path,
            key::CALL_RETRIES.path,
        ]);
        let mut load: Load = point.some_of_load(&[key::OPTIONS.path, key::TRUTH.path]);
        if let Some(truth) = &mut load.truth {
            truth.competence =
                agents.iter().filter_map(|it| lineup.team.agents[*it].competence).collect();
        }
        let table = lineup.team.answers.as_ref().map(|it| it.table());
        let (wait, has_own_times) = (lineup.deadline(), lineup.point.get(key::THINKING).is_some());

        let mut patterns = AnswerPatterns::default();
        for &number in numbers {
            let seed = if table.is_some() { number as u64 } else { FIRST_SEED + number as u64 };
            let (truth, mut said) = match table {
                Some(table) => recorded(lineup, table, agents, number),
                None => drawn(&load, agents.len(), seed),
            };

            let mut costs = vec![0.0; agents.len()];
            for (column, &agent) in agents.iter().enumerate() {
                let call =
                    table.map(|it| (it, it.call(number, lineup.point.derived.seats.agents[agent])));
                let nanos =
                    call.and_then(|(table, call)| table.nanos.get(call)).filter(|_| !has_own_times);
                let thinking = match nanos {
                    Some(nanos) => DurationRange::exactly(Duration::from_nanos(*nanos)).into(),
                    None => lineup.team.agents[agent].thinking.clone().unwrap_or(CallTime::INSTANT),
                };

                let id = CallId { seed, agent, number: 0 };
                let (failed, last) =
                    failures.make_exactly(id, &thinking, failures.attempts_of_voter());
                if failed.is_given_up || failed.time + last > wait {
                    said[column] = None;
                }
                let attempts = failed.count + u64::from(!failed.is_given_up);
                costs[column] = attempts as f64 * cost_of_call(lineup, agent, call);
            }

            patterns.add(truth, &said, &costs);
        }
        Self { agents: agents.to_vec(), patterns }
    }

    fn column(&self, agent: usize) -> usize {
        self.agents
            .iter()
            .position(|known| *known == agent)
            .expect("a design has agents of the table")
    }

    /// How often a design is right under a fault, and what it costs on average. `weights` is by agent.
    pub(super) fn score(&self, design: &Design, weights: &[u32], fault: &Fault) -> Score {
        let columns = |group: &Vec<usize>| Vec::from_iter(group.iter().map(|it| self.column(*it)));
        let groups = Vec::from_iter(design.groups.iter().map(columns));
        let weight = |agent: &usize| if design.is_weighted { weights[*agent] } else { 1 };
        let weights = Vec::from_iter(self.agents.iter().map(weight));
        let (lost, liar) = match fault {
            Fault::None => (Vec::new(), None),
            Fault::Lost(agents) => (columns(agents), None),
            Fault::Liar(agent) => (Vec::new(), Some(self.column(*agent))),
        };
        let [right, cost] = self.patterns.score(&groups, &weights, &lost, liar);
        Score { right, cost }
    }
}

/// The truth of a recorded question, and the answers of these agents.
fn recorded(
    lineup: &Lineup,
    table: &AnswerTable,
    agents: &[usize],
    question: usize,
) -> (u32, Vec<Option<u32>>) {
    let said =
        agents.iter().map(|it| table.answer(question, lineup.point.derived.seats.agents[*it]));
    (table.truths[question].expect("the question has a truth"), said.collect())
}

/// The same for a question that is drawn.
fn drawn(load: &Load, agents: usize, seed: u64) -> (u32, Vec<Option<u32>>) {
    let load =
        Decision::drawn(load, &Run::new(Cluster { n: agents as u32 }, seed, &Groups::default()))
            .into_owned();
    let case = load.case.as_ref().expect("agents with a competence have a case");
    let said = case.agents.iter().map(|agent| Some(agent.says.favourite().index() as u32));
    (case.truth.expect("they have a truth").index() as u32, said.collect())
}

/// What one attempt costs, in the unit of the comparison. A setting replaces what was recorded.
pub(super) fn cost_of_call(
    lineup: &Lineup,
    agent: usize,
    call: Option<(&AnswerTable, usize)>,
) -> f64 {
    let own = &lineup.team.agents[agent];
    let cost = if lineup.cost[0] == "price_units" {
        own.price.or_else(|| call.and_then(|(table, call)| table.prices.get(call).copied()))
    } else {
        let tokens =
            own.tokens.or_else(|| call.and_then(|(table, call)| table.tokens.get(call).copied()));
        tokens.map(|it| it as f64)
    };
    cost.unwrap_or(0.0)
}
