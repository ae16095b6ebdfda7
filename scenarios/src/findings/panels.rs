//! Panels of recorded agents against the best agent alone, and the choice of a panel on held-out questions.

use std::cmp::Reverse;

use protocols::algorithms::election::Kind;
use protocols::problem::decision::{AnswerTable, Answers};
use rayon::prelude::*;
use records::guard::guarded;
use reports::stats::{Compared, Interval, paired_difference};
use serde::Serialize;
use sim_core::digest::Digest;
use sim_core::settings::Origin;

use super::columns::{RIGHT, UNDECIDED};
use super::harm::has_default;
use super::samples;
use super::sweep::Findings;
use crate::base::key;
use crate::load::point::Point;
use crate::team::panel::{PANEL, RULE};

/// Up to so many agents, all panels are counted; it is also the largest panel that is chosen.
const EXHAUSTIVE: usize = 10;

/// How much more often one is right than another on the same questions, with its 95 % interval.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Gain {
    pub(crate) share: f64,
    pub(crate) interval: [Option<f64>; 2],
}

impl Gain {
    pub(crate) fn of(base: &[f64], other: &[f64]) -> Option<Self> {
        let pairs: Vec<(f64, f64)> = base.iter().copied().zip(other.iter().copied()).collect();
        let found = paired_difference(&pairs, Compared::Share)
            .ok()
            .filter(|_| base.len() == other.len())?;
        let (share, Interval { lo, hi }) = found.absolute;
        Some(Self { share, interval: [lo, hi] })
    }
}

/// What is said of a panel beside its row.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Standing {
    /// Its rule can stay open, so it is not ranked.
    Open { decided: f64, right_of_decided: Option<f64> },
    /// Against the agent that is most often right, at this point or else in its own column.
    Ranked { alone: Option<usize>, gain: Gain },
    /// Its agents are samples, of which the best is only the luckiest. `single` is their mean accuracy.
    Sampled { right: f64, single: f64 },
    /// The table has no other agent.
    Only { right: f64 },
}

/// The best panel of one size, scored on the questions that had no part in its choice.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Chosen {
    /// In the order in which they break ties.
    pub(crate) agents: Vec<String>,
    pub(crate) right: u64,
    pub(crate) tokens: Option<f64>,
    pub(crate) cost: Option<f64>,
    /// Against the panel of one.
    pub(crate) gain: Option<Gain>,
}

/// The choice of panels.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct HeldOut {
    pub(crate) chosen_on: usize,
    pub(crate) scored_on: usize,
    pub(crate) is_greedy: bool,
    pub(crate) panels: Vec<Chosen>,
    /// Further panels on the front of accuracy against cost, the cheapest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) front: Vec<Chosen>,
}

/// Whether the settings give every question an answer, as long as any agent has one.
fn always_decides(point: &Point) -> bool {
    has_default(point) || breaks_ties(point)
}

/// Whether the rule always has a winner, and the first of several is decided.
fn breaks_ties(point: &Point) -> bool {
    let can_stay_open = matches!(
        point.get(key::RULE).and_then(|rule| rule.parse().ok()),
        None | Some(
            Kind::Majority(_)
                | Kind::Supermajority(..)
                | Kind::Unanimity(_)
                | Kind::Condorcet
                | Kind::Quorum(..)
                | Kind::Veto(_)
        )
    );
    !can_stay_open && point.get(key::TIE).is_some_and(|tie| tie == "first")
}

/// The mean accuracy of the agents of a point, if they are samples.
fn mean_sample(findings: &Findings<'_>, point: &Point) -> Option<f64> {
    let table = point.answers.as_ref().map(Answers::table).filter(|it| !it.models.is_empty())?;
    let (seeds, agents) = (findings.plan.seeds, &point.derived.seats.agents);
    let (mut calls, mut right) = (0, 0);
    for question in (0..seeds.len()).map(|at| seeds.get(at) as usize % table.questions.len()) {
        if table.truths[question].is_some() {
            calls += agents.len();
            right += agents.iter().filter(|agent| table.is_right(question, **agent)).count();
        }
    }
    Some(right as f64 / calls as f64)
}

/// The cost of a point as a share of another's: by price, or else by tokens.
pub(crate) fn relative_cost(findings: &Findings<'_>, at: usize, base: usize) -> Option<f64> {
    let total = |at: usize, metric: &str| {
        let values = findings.aggregates[at].samples.get(metric)?;
        Some(values.iter().map(|seen| seen.value).sum::<f64>())
    };
    let share =
        |metric: &str| Some(total(at, metric)? / total(base, metric).filter(|it| *it > 0.0)?);
    share("price_units").or_else(|| share("tokens_count"))
}

/// The points at which the order of the agents decided questions, with how many.
pub(crate) fn ties(findings: &Findings<'_>) -> Vec<(usize, u64)> {
    let mut ties = Vec::new();
    for (at, point) in findings.plan.points.iter().enumerate() {
        let count = findings.aggregates[at].marks.get("tie").map_or(0, |mark| mark.runs);
        if count > 0 && point.answers.is_some() && !point.is_alone() && breaks_ties(point) {
            ties.push((at, count));
        }
    }
    ties
}

/// The standing of each point that is a panel of recorded agents.
pub(crate) fn standings(findings: &Findings<'_>) -> Vec<(usize, Standing)> {
    let points = findings.plan.points;
    let values =
        |at: usize, metric: &str| Vec::from_iter(samples::values(&findings.aggregates[at], metric));
    let mean = |at: usize, metric: &str| samples::mean(&findings.aggregates[at], metric);
    let singles = (0..points.len()).rev().filter(|at| points[*at].is_alone());
    let alone = singles
        .filter_map(|at| Some((at, mean(at, RIGHT)?)))
        .max_by(|one, other| one.1.total_cmp(&other.1));
    let alone = alone.map(|(at, _)| at);
    let standing = |at: usize| {
        let (right, wrong) = (mean(at, RIGHT)?, mean(at, "wrong_ratio")?);
        if points[at].is_alone() {
            return Some((at, Standing::Only { right }));
        }
        if !always_decides(&points[at]) {
            let right_of_decided = (right + wrong > 0.0).then(|| right / (right + wrong));
            return Some((
                at,
                Standing::Open { decided: 1.0 - mean(at, UNDECIDED)?, right_of_decided },
            ));
        }
        if let Some(single) = mean_sample(findings, &points[at]) {
            return Some((at, Standing::Sampled { right, single }));
        }
        let base = alone
            .map_or_else(|| values(at, "best_agent_right_ratio"), |alone| values(alone, RIGHT));
        Some((at, Standing::Ranked { alone, gain: Gain::of(&base, &values(at, RIGHT))? }))
    };
    let is_baseline = |point: &Point| {
        point.is_alone() && point.answers.iter().any(|it| it.table().agents.len() > 1)
    };
    (0..points.len())
        .filter(|at| points[*at].answers.is_some() && !is_baseline(&points[*at]))
        .filter_map(standing)
        .collect()
}

/// On how many questions the plurality of a panel is right. A tie goes to the earliest agent.
fn count(table: &AnswerTable, questions: &[usize], panel: &[usize]) -> usize {
    let is_right = |question: &&usize| {
        let answers = || panel.iter().filter_map(|agent| table.answer(**question, *agent));
        let winner = answers()
            .min_by_key(|answer| Reverse(answers().filter(|other| other == answer).count()));
        winner == table.truths[**question]
    };
    questions.iter().filter(is_right).count()
}

/// The agents, those first that are more often right on these questions.
fn ranked(table: &AnswerTable, questions: &[usize]) -> Vec<usize> {
    let mut order: Vec<usize> = (0..table.agents.len()).collect();
    order.sort_by_cached_key(|agent| Reverse(count(table, questions, &[*agent])));
    order
}

/// All panels of these agents, in their order.
fn subsets(order: &[usize]) -> impl Iterator<Item = Vec<usize>> {
    (1..1_u32 << order.len())
        .map(|set| (0..order.len()).filter(|at| set >> at & 1 == 1).map(|at| order[at]).collect())
}

/// What each agent costs on these questions: its prices, or else its tokens. `None` if neither is recorded.
pub(super) fn costs(table: &AnswerTable, questions: &[usize]) -> Option<Vec<f64>> {
    let is_priced = !(table.prices.is_empty() && table.tokens.is_empty());
    let of_call =
        |call: usize| table.prices.get(call).copied().unwrap_or_else(|| table.tokens[call] as f64);
    let of_agent =
        |agent: usize| questions.iter().map(|it| of_call(table.call(*it, agent))).sum::<f64>();
    is_priced.then(|| (0..table.agents.len()).map(of_agent).collect())
}

/// The panels that are right more often than all cheaper ones, by price or else by tokens. Those that are `known`
/// are left out, and of many those with the smallest gain.
fn front(table: &AnswerTable, questions: &[usize], known: &[Vec<usize>]) -> Vec<Vec<usize>> {
    const MOST: usize = 4;
    if table.agents.len() > EXHAUSTIVE {
        return Vec::new();
    }
    let Some(costs) = costs(table, questions) else { return Vec::new() };
    let panels: Vec<Vec<usize>> = subsets(&ranked(table, questions)).collect();
    let score = |panel: Vec<usize>| {
        (panel.iter().map(|it| costs[*it]).sum(), count(table, questions, &panel), panel)
    };
    let mut scored: Vec<(f64, usize, Vec<usize>)> = panels.into_par_iter().map(score).collect();
    scored.sort_by(|one, other| one.0.total_cmp(&other.0).then(other.1.cmp(&one.1)));
    let (mut steps, mut best) = (Vec::new(), 0);
    for (_, right, panel) in scored {
        if right > best && !known.contains(&panel) {
            steps.push((steps.len(), right - best, panel));
        }
        best = best.max(right);
    }
    steps.sort_by_key(|(_, gain, _)| Reverse(*gain));
    steps.truncate(MOST);
    steps.sort_by_key(|(place, ..)| *place);
    steps.into_iter().map(|(.., panel)| panel).collect()
}

/// The panel of each size that is most often right on these questions, with its better agents first.
fn choose(table: &AnswerTable, questions: &[usize]) -> Vec<Vec<usize>> {
    let order = ranked(table, questions);
    let mut chosen: Vec<Vec<usize>> = Vec::new();
    for size in 1..=order.len().min(EXHAUSTIVE) {
        let candidates: Vec<Vec<usize>> = if order.len() <= EXHAUSTIVE {
            subsets(&order).filter(|panel| panel.len() == size).collect()
        } else {
            let last = chosen.last().cloned().unwrap_or_default();
            let with = |new: &usize| {
                order.iter().copied().filter(|it| it == new || last.contains(it)).collect()
            };
            order.iter().filter(|agent| !last.contains(agent)).map(with).collect()
        };
        let counts: Vec<usize> =
            candidates.par_iter().map(|panel| count(table, questions, panel)).collect();
        chosen.extend(
            candidates
                .into_iter()
                .zip(counts)
                .min_by_key(|(_, right)| Reverse(*right))
                .map(|(panel, _)| panel),
        );
    }
    chosen
}

/// Whether a decision is right, and its tokens and price.
type Score = [Option<f64>; 3];

fn simulated(point: &Point, questions: &[usize]) -> Vec<Score> {
    let run = |question: &usize| {
        let outcome = guarded(point.simulation.as_ref(), *question as u64);
        [RIGHT, "tokens_count", "price_units"].map(|metric| samples::value(&outcome, metric))
    };
    questions.par_iter().map(run).collect()
}

fn counted(table: &AnswerTable, question: usize, panel: &[usize]) -> Score {
    let calls = || panel.iter().map(|agent| table.call(question, *agent));
    [
        Some(count(table, &[question], panel) as f64),
        calls().map(|call| table.tokens.get(call).map(|it| *it as f64)).sum(),
        calls().map(|call| table.prices.get(call).copied()).sum(),
    ]
}

/// Whether no setting, such as a deadline, can make the run of a panel differ from a count of its answers.
fn has_only_answers(point: &Point) -> bool {
    let setup = point.simulation.setup();
    let given = point.derived.given.iter().map(|setting| &setting.path);
    let mut paths = given.chain(point.params.iter().map(|(path, _)| path));
    paths.all(|path| [PANEL, RULE].contains(&path.as_str()))
        && setup.network.loss.is_never()
        && setup.mutant.is_none()
}

/// Whether a question belongs to the half on which agents are chosen. The other half scores them.
pub(crate) fn is_for_choosing(table: &AnswerTable, question: usize) -> bool {
    Digest::of(table.questions[question].as_str()).count_ones().is_multiple_of(2)
}

/// Chooses panels by counting one half of the questions, and scores them on the other. These runs are neither
/// stored nor part of the verdict. `None` unless the sweep leaves the choice of agents open.
pub(crate) fn held_out(findings: &Findings<'_>) -> Option<HeldOut> {
    let (plan, first) = (findings.plan, &findings.plan.points[0]);
    let table = first.answers.as_ref()?.table();
    let is_open =
        plan.scenarios[0].axes.iter().any(|axis| axis.path == PANEL && axis.origin == Origin(0));
    let is_of_labels = table.models.is_empty() && !first.derived.seats.has_grades;
    if !is_open || !is_of_labels || first.entry.name != "voting" || findings.runs() < plan.runs() {
        return None;
    }
    let asked = (0..plan.seeds.len())
        .map(|at| plan.seeds.get(at) as usize)
        .filter(|it| table.truths[*it].is_some());
    let (choosing, scoring): (Vec<usize>, Vec<usize>) =
        asked.partition(|question| is_for_choosing(table, *question));
    if choosing.is_empty() || scoring.is_empty() {
        return None;
    }
    let is_plain = has_only_answers(first);
    let (mut panels, mut alone) = (Vec::new(), Vec::new());
    let best = choose(table, &choosing);
    for panel in best.iter().chain(&front(table, &choosing, &best)) {
        let agents: Vec<String> = panel.iter().map(|agent| table.agents[*agent].clone()).collect();
        let runs = if is_plain {
            scoring.iter().map(|question| counted(table, *question, panel)).collect()
        } else {
            simulated(&first.with_panel(&agents)?, &scoring)
        };
        let right: Vec<f64> = runs.iter().map(|run| run[0].unwrap_or(0.0)).collect();
        let [tokens, cost] = [1, 2].map(|at| runs.iter().map(|run| run[at]).sum());
        panels.push(Chosen {
            agents,
            right: right.iter().sum::<f64>() as u64,
            tokens,
            cost,
            gain: Gain::of(&alone, &right),
        });
        if alone.is_empty() {
            alone = right;
        }
    }
    Some(HeldOut {
        chosen_on: choosing.len(),
        scored_on: scoring.len(),
        is_greedy: table.agents.len() > EXHAUSTIVE,
        front: panels.split_off(best.len()),
        panels,
    })
}
