//! Metrics of decisions: whether the decision was correct, and its worth to the agents.

use std::collections::BTreeSet;

use sim_core::checker::End;
use sim_core::gauge::{Curve, CurvePoint, Gauge, Measure, Metric, Reading, Totals};
use sim_core::history::{Entry, Event};
use sim_core::id::{NodeId, NodeSet};
use sim_core::map::SortedMap;
use sim_core::meaning::Better::{Less, More, Neither};
use sim_core::meaning::{Described, Meaning, meanings, metrics};
use sim_core::time::{Duration, Time};

use super::super::measures::{LOAD, amount, measure, point};
use super::agents::Agent;
use super::behavior::AgentBehavior;
use super::opinion::WORTH_MAX;
use super::panel::Panel;
use super::{Case, Choice, Conclusion, Load, Propose};

/// The measurements, in the order of [`Worth::measures`].
const ALL: &[Described] = &[
    amount(
        "right_ratio",
        More,
        "right decisions",
        "1 if the correct option was decided and no other, else 0",
    ),
    amount(
        "wrong_ratio",
        Less,
        "wrong decisions",
        "1 if a wrong option was decided and no other, else 0",
    ),
    amount(
        "sybils_count",
        LOAD,
        "agents that copy another one",
        "agents that only copy another agent",
    ),
    amount(
        "right_opinions_ratio",
        LOAD,
        "agents with a correct opinion",
        "share of the agents whose own opinion was correct",
    ),
    amount(
        "flipped_ratio",
        Less,
        "decisions against a sincere majority",
        "1 if another option than the decided one was the first choice of more than half of the sincere agents, else 0",
    ),
    amount(
        "supporters_ratio",
        More,
        "agents whose first choice was decided",
        "share of the sincere agents whose first choice was decided",
    ),
    amount(
        "welfare_mean_ratio",
        More,
        "mean worth of the outcome",
        "mean worth of the decision to the sincere agents",
    ),
    amount(
        "welfare_min_ratio",
        More,
        "lowest worth of the outcome to anybody",
        "lowest worth of the decision to any sincere agent",
    ),
    amount(
        "regret_ratio",
        Less,
        "worth lost by the decision",
        "mean worth of the best option minus that of the decided one, for the sincere agents",
    ),
    amount(
        "condorcet_ratio",
        More,
        "Condorcet winners elected",
        "1 if the option was decided that the sincere agents prefer to each other one by a majority, else 0; empty if there is no such option",
    ),
    amount(
        super::DECIDED_OPTION,
        Neither("it names an option"),
        "decided option",
        "place in `workload.options`, from 0, or among the recorded answers, of the first option that a correct agent decided, or else of `default`",
    ),
    amount(
        "undecided_ratio",
        Less,
        "runs without a decision",
        "1 if no correct agent decided, else 0",
    ),
    amount(
        "decision_ms",
        Less,
        "time to a decision",
        "time from the question until the first correct agent decided; empty if none did",
    ),
    amount(
        "best_agent_right_ratio",
        More,
        "right answers of the best agent",
        "1 if the honest agent with the highest competence, or the most right answers in `answers`, is right when it is asked alone and without faults, else 0",
    ),
    Described::PRICE,
    Described::FAILED_CALLS,
    amount(
        super::FALSE_APPROVAL,
        Less,
        "bad changes that pass",
        "1 if a bad change passed at any correct agent or by default, else 0; empty if the change was good",
    ),
    amount(
        super::FALSE_REJECTION,
        Less,
        "good changes that are refused",
        "1 if a good change was rejected at any correct agent or stayed undecided, else 0; empty if the change was bad",
    ),
    amount(
        "best_agent_false_approval_ratio",
        Less,
        "bad changes that the best agent passes",
        "the same as `false_approval_ratio` for the best agent alone",
    ),
    amount(
        "best_agent_false_rejection_ratio",
        Less,
        "good changes that the best agent refuses",
        "the same as `false_rejection_ratio` for the best agent alone",
    ),
];

/// The metrics.
pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);

/// What they mean.
pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// The x axis of curves over the options: the position of an option in the list.
pub const OPTION_INDEX: &str = "option_index";

const fn by_option(name: &'static str, summary: &'static str, y: &'static str) -> Curve {
    Curve { name, summary, x: OPTION_INDEX, y }
}

/// What the options are worth, and which is decided.
pub(super) const CURVES: &[Curve] = &[
    by_option(
        "decided_by_option",
        "share of the decisions of correct agents that are for the option, if any is",
        "decided_ratio",
    ),
    by_option(
        "first_choice_by_option",
        "share of the sincere agents to whom no other option is worth more",
        "supporters_ratio",
    ),
    by_option(
        "worth_mean_by_option",
        "mean worth of the option to the sincere agents",
        "welfare_mean_ratio",
    ),
    by_option(
        "worth_min_by_option",
        "lowest worth of the option to any sincere agent",
        "welfare_min_ratio",
    ),
];

/// Takes the measurements.
pub(super) struct Worth {
    case: Case,
    /// How many options have a stated worth: all or none.
    valued: u8,
    panel: Panel,
    /// By node: the rounds after the first for which it called its model.
    rounds: SortedMap<NodeId, BTreeSet<u64>>,
    /// When the question was put.
    start: Time,
    corrupt: NodeSet,
    /// What the nodes that decided did, in order.
    decided: Vec<(NodeId, Choice, Time)>,
}

impl Worth {
    /// The gauge of a load that was drawn. Without a case it measures only what was decided.
    pub(super) fn of(load: &Load, panel: Panel) -> Self {
        let valued = if load.worth.is_empty() || load.case.is_none() { 0 } else { load.count() };
        let case = load.case.clone().unwrap_or(Case { truth: None, agents: Vec::new() });
        let (rounds, start) = (SortedMap::new(), Time::ZERO);
        Self { case, valued, panel, rounds, start, corrupt: NodeSet::EMPTY, decided: Vec::new() }
    }

    /// The number of the option that was decided, or that holds by default.
    fn outcome(&self) -> Option<u32> {
        self.decisions().next().map(|choice| self.number(choice)).or(self.panel.default)
    }

    fn number(&self, choice: Choice) -> u32 {
        self.panel.options.get(choice.index()).copied().unwrap_or(choice.index() as u32)
    }

    /// What the best agent answers if nobody else is asked; `None` if there is no best one.
    fn baseline(&self) -> Option<[Option<u32>; 1]> {
        let (node, thinks) = self.panel.best?;
        let calls = &self.panel.calls;
        Some([thinks.filter(|_| !calls.can_fail() || calls.answers_alone(node))])
    }

    /// Whether a bad change passes and whether a good one is refused, if agents end with these options. Only one of them
    /// applies to a run.
    fn errors(&self, outcomes: &[Option<u32>]) -> [Option<f64>; 2] {
        let Some((truth, passing)) = self.panel.truth.zip(self.panel.passing) else {
            return [None; 2];
        };
        let is_good = truth == passing;
        let is_error = outcomes.iter().any(|it| (*it == Some(passing)) != is_good);
        [!is_good, is_good].map(|applies| applies.then_some(f64::from(is_error)))
    }

    /// The choice that holds by default.
    fn default(&self) -> Option<Choice> {
        let (number, options) = (self.panel.default?, &self.panel.options);
        let place = if options.is_empty() {
            number as usize
        } else {
            options.iter().position(|it| *it == number)?
        };
        Some(Choice::new(place as u8, self.case.agents.first()?.thinks.favourite().of()))
    }

    /// When the first correct agent decided, counted from the question.
    fn decision_time(&self) -> Option<Duration> {
        let (.., at) = self.decided.iter().find(|(node, ..)| !self.corrupt.contains(*node))?;
        Some(at.since(self.start))
    }

    /// The attempts that each node pays for, and the number of all that failed. A call is paid for once its agent is
    /// asked, even if the answer comes too late.
    fn attempts(&self) -> (Vec<u64>, u64) {
        let Panel { calls, tokens, prices, .. } = &self.panel;
        let (mut paid, mut failed) = (vec![0; tokens.len().max(prices.len())], 0);
        if paid.is_empty() && !calls.can_fail() {
            return (paid, failed);
        }

        let decided = self.decision_time();
        let later = self.rounds.values().flatten().copied();
        for round in BTreeSet::from_iter(later.chain([1])) {
            for (node, call) in (0..).map(NodeId).zip(calls.of_round(round - 1, None)) {
                let is_made = if round == 1 {
                    decided.is_none_or(|time| call.delay <= time)
                } else {
                    self.rounds.get(&node).is_some_and(|rounds| rounds.contains(&round))
                };
                if !is_made {
                    continue;
                }
                failed += call.failed;
                if let Some(sum) = paid.get_mut(node.index()) {
                    *sum += call.paid;
                }
            }
        }
        (paid, failed)
    }

    /// The metrics from the decided option on.
    fn of_outcome(&self) -> [Option<f64>; 10] {
        let share = |hit: bool| if hit { 1.0 } else { 0.0 };
        let (first, (paid, failed)) = (self.decision_time(), self.attempts());
        let baseline = self.baseline();
        let others = self.decisions().skip(1).map(|choice| Some(self.number(choice)));
        let of_team = self.errors(&Vec::from_iter([self.outcome()].into_iter().chain(others)));
        let of_best = baseline.map_or([None; 2], |outcome| self.errors(&outcome));
        let prices = self.panel.prices.iter().zip(paid).map(|(price, calls)| price * calls as f64);
        [
            self.outcome().map(f64::from),
            Some(share(first.is_none())),
            first.map(Duration::as_millis_f64),
            baseline.zip(self.panel.truth).map(|([says], truth)| share(says == Some(truth))),
            prices.reduce(|sum, price| sum + price),
            self.panel.calls.can_fail().then_some(failed as f64),
            of_team[0],
            of_team[1],
            of_best[0],
            of_best[1],
        ]
    }

    /// Whether more sincere agents prefer `one` to `other` than the reverse.
    fn beats(&self, one: Choice, other: Choice) -> bool {
        let prefer = |first, second| {
            self.sincere()
                .filter(|agent| agent.thinks.worth(first) > agent.thinks.worth(second))
                .count()
        };
        prefer(one, other) > prefer(other, one)
    }

    /// The agents whose good counts.
    fn sincere(&self) -> impl Iterator<Item = &Agent> {
        let agents = self.case.agents.iter().enumerate();
        let honest = agents.filter(|(node, _)| !self.corrupt.contains(NodeId(*node as u32)));
        honest
            .map(|(_, agent)| agent)
            .filter(|agent| agent.conduct.is_sincere() && agent.opinion().is_some())
    }

    /// How many sincere agents want an option most.
    fn supporters(&self, option: Choice) -> usize {
        self.sincere().filter(|agent| agent.thinks.favourite() == option).count()
    }

    /// What an option is worth to the sincere agents on average, 0 to 1.
    fn welfare(&self, option: Choice) -> Option<f64> {
        let worth = self.sincere().map(|agent| u64::from(agent.thinks.worth(option)));
        let count = self.sincere().count();
        (count > 0).then(|| worth.sum::<u64>() as f64 / (count as f64 * f64::from(WORTH_MAX)))
    }

    /// What an option is worth to the sincere agent that gains least by it, 0 to 1.
    fn least(&self, option: Choice) -> Option<f64> {
        let worth = self.sincere().map(|agent| agent.thinks.worth(option)).min()?;
        Some(f64::from(worth) / f64::from(WORTH_MAX))
    }

    /// What correct agents decided, in order.
    fn decisions(&self) -> impl Iterator<Item = Choice> {
        let correct = self.decided.iter().filter(|(node, ..)| !self.corrupt.contains(*node));
        correct.map(|(_, choice, _)| *choice)
    }

    /// The points of all curves.
    fn points(&self) -> Vec<CurvePoint> {
        let shares = |curve: usize, counted: usize, of: &dyn Fn(Choice) -> Option<f64>| {
            let at = |option: Choice| {
                let point = point(&CURVES[curve], option.index() as f64, of(option)?);
                Some(CurvePoint { weight: counted as u64, ..point })
            };
            Choice::all(self.valued).filter_map(at).collect::<Vec<_>>()
        };
        let (decisions, agents) = (self.decisions().count(), self.sincere().count());
        let decided = |option| {
            let count = self.decisions().filter(|choice| *choice == option).count();
            (count > 0).then(|| count as f64 / decisions as f64)
        };
        let first = |option| {
            let count = self.sincere().filter(|agent| agent.thinks.is_favourite(option)).count();
            (agents > 0).then(|| count as f64 / agents as f64)
        };
        [
            shares(0, decisions, &decided),
            shares(1, agents, &first),
            shares(2, agents, &|option| self.welfare(option)),
            shares(3, agents, &|option| self.least(option)),
        ]
        .concat()
    }

    fn measures(&self) -> Vec<Measure> {
        let decided = self.decisions().next().or(self.default());
        let of_decided = |of: &dyn Fn(Choice) -> Option<f64>| measure(decided.and_then(of));
        let truth = self.case.truth;
        let share = |hit: bool| if hit { 1.0 } else { 0.0 };
        let count = self.sincere().count() as f64;
        let all = || {
            let of = self.case.agents.first().map_or(0, |agent| agent.thinks.favourite().of());
            Choice::all(of)
        };
        let is_sybil = |agent: &&Agent| matches!(agent.conduct, AgentBehavior::Copies(_));
        let sybils = self.case.agents.iter().filter(is_sybil).count();
        let thought = self.case.agents.iter().map(Agent::opinion);
        let right_opinions = thought.filter(|favourite| *favourite == truth).count() as f64;
        let beats_all = |one: &Choice| all().all(|other| other == *one || self.beats(*one, other));
        let condorcet_winner = all().find(beats_all);
        // A split is neither right nor wrong, whichever agent was the first to decide.
        let common = self.outcome().filter(|_| self.decisions().all(|it| Some(it) == decided));
        vec![
            measure(self.panel.truth.map(|truth| share(common == Some(truth)))),
            measure(self.panel.truth.map(|truth| share(common.is_some_and(|it| it != truth)))),
            measure(Some(sybils as f64)),
            measure(truth.map(|_| right_opinions / self.case.agents.len() as f64)),
            of_decided(&|decided| {
                let most = all().map(|option| self.supporters(option)).max()?;
                let is_majority = 2 * most > self.sincere().count();
                Some(share(is_majority && self.supporters(decided) < most))
            }),
            of_decided(&|decided| (count > 0.0).then(|| self.supporters(decided) as f64 / count)),
            of_decided(&|decided| self.welfare(decided)),
            of_decided(&|decided| self.least(decided)),
            of_decided(&|decided| {
                let best = all().filter_map(|option| self.welfare(option)).fold(0.0, f64::max);
                Some(best - self.welfare(decided)?)
            }),
            measure(condorcet_winner.map(|winner| share(decided == Some(winner)))),
        ]
    }
}

impl Gauge<Propose, Conclusion> for Worth {
    fn observe(&mut self, entry: &Entry<Propose, Conclusion>) {
        match &entry.event {
            Event::Corrupted => _ = self.corrupt.insert(entry.node),
            Event::Indicated { indication: Conclusion::Decided(choice), .. } => {
                self.decided.push((entry.node, *choice, entry.at));
            }
            _ => {}
        }
    }

    fn record_totals(&mut self, totals: &Totals) {
        self.start = totals.start;
    }

    fn record_round(&mut self, node: NodeId, round: u64) {
        let mut rounds = self.rounds.get(&node).cloned().unwrap_or_default();
        rounds.extend((round > 1).then_some(round));
        self.rounds.insert(node, rounds);
    }

    fn tokens(&self) -> Option<u64> {
        let (paid, _) = self.attempts();
        let each = self.panel.tokens.iter().zip(paid);
        each.map(|(tokens, calls)| tokens.saturating_mul(calls)).reduce(u64::saturating_add)
    }

    fn conclude(&mut self, _end: &End) -> Reading {
        let mut measures = if self.case.agents.is_empty() { Vec::new() } else { self.measures() };
        let outcome = self.of_outcome();
        measures.resize(ALL.len() - outcome.len(), Measure::None);
        measures.extend(outcome.map(measure));
        Reading { measures, points: self.points() }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::time::Time;

    use super::super::Opinion;
    use super::*;

    const A: Choice = Choice::new(0, 3);
    const B: Choice = Choice::new(1, 3);

    /// Two want A and one C; a fourth says what the first does; A is right.
    fn case() -> Case {
        let agent = |conduct, worth: [u8; 3]| {
            let thinks = Opinion::valuing(&worth);
            Agent { conduct, thinks, says: thinks }
        };
        let agents = vec![
            agent(AgentBehavior::Honest, [90, 30, 0]),
            agent(AgentBehavior::Honest, [90, 60, 0]),
            agent(AgentBehavior::Honest, [0, 60, 100]),
            agent(AgentBehavior::Copies(NodeId(0)), [90, 30, 0]),
        ];
        Case { truth: Some(A), agents }
    }

    fn observed(valued: u8, events: &[(u32, Event<Propose, Conclusion>)]) -> Worth {
        let (corrupt, decided) = Default::default();
        let mut gauge = Worth {
            case: case(),
            valued,
            panel: Panel { truth: case().truth.map(|it| it.index() as u32), ..Panel::default() },
            rounds: SortedMap::new(),
            start: Time::ZERO,
            corrupt,
            decided,
        };
        for (node, event) in events.iter().cloned() {
            gauge.observe(&Entry { at: Time::ZERO, node: NodeId(node), incarnation: 0, event });
        }
        gauge
    }

    fn measured(events: &[(u32, Event<Propose, Conclusion>)]) -> Vec<Option<f64>> {
        let gauge = observed(0, events);
        assert!(gauge.points().is_empty(), "no option has a stated worth");
        let measures = gauge.measures();
        assert_eq!(
            measures.len() + 10,
            METRICS.len(),
            "all but the outcome, its time, its price, its failed calls and its errors"
        );
        let value = |measure| if let Measure::Value(value) = measure { Some(value) } else { None };
        measures.into_iter().map(value).collect()
    }

    const fn decided(choice: Choice) -> Event<Propose, Conclusion> {
        Event::Indicated { answers: None, indication: Conclusion::Decided(choice) }
    }

    #[test]
    fn a_decision_is_measured_by_hand_and_liars_do_not_decide() {
        let wrong = measured(&[(3, decided(A)), (0, decided(B)), (3, Event::Corrupted)]);
        let expected = [0.0, 1.0, 1.0, 0.75, 1.0, 0.0, 0.5, 0.3].map(Some);
        assert_eq!(wrong[..8], expected);
        let regret = wrong[8].expect("a decision");
        assert!((regret - 0.1).abs() < 1e-12, "A would have been worth 0.6: {regret}");
        let right = measured(&[(0, decided(A))]);
        assert_eq!(right[..6], [1.0, 0.0, 1.0, 0.75, 0.0, 2.0 / 3.0].map(Some));
        assert_eq!((right[7], right[8]), (Some(0.0), Some(0.0)));
    }

    #[test]
    fn without_a_decision_nothing_is_right_or_wrong_or_worth_anything() {
        let nothing = measured(&[]);
        assert_eq!(nothing[..2], [Some(0.0); 2]);
        assert_eq!(nothing[4..], [None, None, None, None, None, Some(0.0)]);
    }

    #[test]
    fn each_option_has_its_worth_and_only_what_was_decided_a_share_of_the_decisions() {
        let events = [(3, decided(B)), (0, decided(B)), (1, decided(B)), (3, Event::Corrupted)];
        let points = observed(3, &events).points();
        let of = |curve: usize| -> Vec<(f64, f64, u64)> {
            let own = points.iter().filter(|point| point.curve == CURVES[curve].name);
            own.map(|point| (point.x, point.y, point.weight)).collect()
        };
        assert_eq!(of(0), [(1.0, 1.0, 2)]);
        assert_eq!(of(1), [(0.0, 2.0 / 3.0, 3), (1.0, 0.0, 3), (2.0, 1.0 / 3.0, 3)]);
        assert_eq!(of(2), [(0.0, 0.6, 3), (1.0, 0.5, 3), (2.0, 1.0 / 3.0, 3)]);
        assert_eq!(of(3), [(0.0, 0.0, 3), (1.0, 0.3, 3), (2.0, 0.0, 3)]);
    }
}
