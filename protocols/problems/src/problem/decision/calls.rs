//! The model calls of voters: the first one, from which an agent has its opinion, and those of later rounds.
//!
//! They follow from the settings and the seed alone, so the agent that waits for a call and the gauge that charges for it
//! agree without sharing any state.

use sim_core::call_failures::{CallFailures, CallId};
use sim_core::call_time::CallTime;
use sim_core::id::NodeId;
use sim_core::problem::Run;
use sim_core::providers::{Providers, Traffic};
use sim_core::time::{Duration, DurationRange, Time};

use super::turns::{Turn, are_groups, has_lead};
use super::{Choice, Load};

const INSTANT: DurationRange = DurationRange::exactly(Duration::ZERO);

/// Without `call_retries`, the call of a later round is repeated until it succeeds. After so many attempts, its provider
/// counts as gone.
const ATTEMPTS_OF_LATER_ROUNDS: u64 = 100;

/// One call of one agent.
#[derive(Clone, Copy)]
pub(super) struct Call {
    /// From the start of its round until the agent is asked.
    pub(super) delay: Duration,
    /// From the start of its round until the agent has an answer, or gives up.
    pub(super) time: DurationRange,
    pub(super) is_answered: bool,
    /// The attempts that are charged.
    pub(super) paid: u64,
    pub(super) failed: u64,
}

impl Call {
    /// That of an agent which is not asked.
    const NONE: Self =
        Self { delay: Duration::ZERO, time: INSTANT, is_answered: false, paid: 0, failed: 0 };
}

/// The calls of one run.
#[derive(Clone, Default, Debug)]
pub struct Calls {
    failures: CallFailures,
    providers: Providers,
    seed: u64,
    agents: u32,
    /// By node: the time of one attempt that succeeds; empty if calls take no time.
    thinking: Vec<CallTime>,
    /// By node: the tokens of a call; empty unless a provider limits them.
    tokens: Vec<u64>,
    /// The agents that are asked, and the longest time between their turns; empty if all are asked at once.
    turns: (Vec<Turn>, Option<Duration>),
    /// By node: what it answers; empty unless that decides who is asked.
    answers: Vec<Option<Choice>>,
}

impl Calls {
    /// The calls of a run, before it is known what the agents answer.
    fn of(load: &Load, &Run { cluster, seed, groups, .. }: &Run<'_>) -> Self {
        let providers = groups.providers.clone().in_effect(&groups.failures);
        Self {
            thinking: load.thinking(cluster, seed),
            turns: (load.ask.clone(), load.ask_next_after),
            tokens: if providers.has_limits() { load.tokens(cluster, seed) } else { Vec::new() },
            providers,
            failures: groups.failures.clone(),
            seed,
            agents: cluster.n,
            ..Self::default()
        }
    }

    /// The same in a run with this load.
    pub(super) fn in_run(load: &Load, run: &Run<'_>) -> Self {
        let mut calls = Self::of(load, run);
        if are_groups(&calls.turns.0) {
            let says = |node: NodeId| match &load.case {
                Some(case) => Some(case.agents[node.index()].says)
                    .filter(|it| !it.abstains())
                    .map(|it| it.favourite()),
                None => Some(load.opinion(node)),
            };
            calls.answers = run.cluster.nodes().map(says).collect();
        }
        calls
    }

    pub(super) fn can_fail(&self) -> bool {
        self.failures.can_fail() || self.providers.apply()
    }

    /// Whether each agent has its opinion after one attempt.
    pub(super) fn are_plain(&self) -> bool {
        !self.can_fail() && self.turns.0.is_empty()
    }

    /// Whether an agent is asked, at least if the others do not settle the question.
    pub(super) fn may_ask(&self, node: NodeId) -> bool {
        let (turns, _) = &self.turns;
        turns.is_empty() || turns.iter().any(|turn| turn.agents().contains(&node))
    }

    /// By node: the time until it has an opinion, or gives up; empty if calls take no time.
    pub(super) fn times(&self) -> Vec<DurationRange> {
        if self.thinking.is_empty() && self.turns.0.is_empty() && !self.providers.apply() {
            return Vec::new();
        }
        self.of_round(0, None).iter().map(|call| call.time).collect()
    }

    /// Whether an agent gets an answer if it is the only one that is asked, and its provider is up.
    pub(super) fn answers_alone(&self, node: NodeId) -> bool {
        // A full bucket admits the first attempt, but may refuse the retries.
        let mut providers = self.providers.clone();
        providers.provider_down = None;
        let mut traffic = providers.apply().then(|| self.traffic(providers));

        let mut calls = vec![Call::NONE; self.agents as usize];
        self.ask(&[node], 0, Time::ZERO, Duration::ZERO, traffic.as_mut(), &mut calls);
        calls[node.index()].is_answered
    }

    fn traffic(&self, providers: Providers) -> Traffic {
        Traffic::new(providers, self.failures.clone(), self.seed).with_tokens(self.tokens.clone())
    }

    fn thinking(&self, node: NodeId) -> CallTime {
        self.thinking.get(node.index()).cloned().unwrap_or(CallTime::INSTANT)
    }

    /// By node: its call after so many rounds. Unless its `start` is given, a round begins when the one before has all
    /// its answers.
    pub(super) fn of_round(&self, rounds: u64, start: Option<Time>) -> Vec<Call> {
        if !self.providers.apply() {
            return self.round(rounds, Time::ZERO, None);
        }

        // The earlier rounds have used up a part of the rate limits.
        let mut traffic = self.traffic(self.providers.clone());
        let (mut begins, mut calls) = (Time::ZERO, Vec::<Call>::new());
        for number in 0..=rounds {
            let answers = calls.iter().filter(|it| it.is_answered).map(|it| it.time.max);
            let answered = begins + answers.max().unwrap_or_default();
            begins = start.filter(|_| number == rounds).unwrap_or(answered);
            calls = self.round(number, begins, Some(&mut traffic));
        }
        calls
    }

    /// By node: its call in one round. Only the first round has turns.
    fn round(&self, number: u64, begins: Time, mut traffic: Option<&mut Traffic>) -> Vec<Call> {
        let (turns, pause) = &self.turns;
        let mut calls = vec![Call::NONE; self.agents as usize];
        if turns.is_empty() || number > 0 || pause.is_none() && !are_groups(turns) {
            let asked = Vec::from_iter((0..self.agents).map(NodeId).filter(|it| self.may_ask(*it)));
            self.ask(&asked, number, begins, Duration::ZERO, traffic, &mut calls);
            return calls;
        }

        let mut delay = Duration::ZERO;
        for turn in turns {
            self.ask(turn.agents(), 0, begins, delay, traffic.as_deref_mut(), &mut calls);
            let times = turn.agents().iter().map(|agent| calls[agent.index()].time.max);
            let ended = times.max().unwrap_or(delay);

            // Whoever asks learns at once of a refusal or a disagreement, but of a crash only from its timeout.
            let timeout = delay.saturating_add(pause.unwrap_or(Duration::LONGEST));
            delay = if self.escalates(turn, &calls, ended) { ended.min(timeout) } else { timeout };
            delay = delay.min(Duration::LONGEST);
        }
        calls
    }

    /// Whether the calls that have `ended` with a turn leave the question open.
    fn escalates(&self, turn: &Turn, calls: &[Call], ended: Duration) -> bool {
        let (turns, _) = &self.turns;
        if !are_groups(turns) {
            return !calls[turn.agents()[0].index()].is_answered;
        }
        let arrived = calls.iter().zip(&self.answers);
        let arrived = arrived.filter(|(call, _)| call.is_answered && call.time.max <= ended);
        !has_lead(turns, arrived.filter_map(|(_, answer)| *answer))
    }

    /// Makes the calls of some agents in the round with this number, a `delay` after it `begins`.
    fn ask(
        &self,
        agents: &[NodeId],
        number: u64,
        begins: Time,
        delay: Duration,
        traffic: Option<&mut Traffic>,
        calls: &mut [Call],
    ) {
        let Some(traffic) = traffic else {
            for agent in agents {
                calls[agent.index()] = self.independent(*agent, number, delay);
            }
            return;
        };

        let mut plans = vec![None; calls.len()];
        for agent in agents {
            plans[agent.index()] = Some((begins + delay, self.thinking(*agent)));
        }
        let attempts = self.attempts(number).unwrap_or(ATTEMPTS_OF_LATER_ROUNDS);
        let results = traffic.round_of(number, &plans, attempts);
        for agent in agents {
            let result = results[agent.index()];
            calls[agent.index()] = Call {
                delay,
                time: DurationRange::exactly(result.ends.max(begins).since(begins)),
                is_answered: result.is_answered,
                paid: result.failed - result.refused + u64::from(result.is_answered),
                failed: result.failed,
            };
        }
    }

    /// After how many attempts an agent gives up in the round with this number; `None` if it never does.
    fn attempts(&self, number: u64) -> Option<u64> {
        let is_limited = number == 0 || self.failures.attempts() < u64::MAX;
        is_limited.then(|| self.failures.attempts_of_voter())
    }

    /// A call that depends on no other.
    fn independent(&self, node: NodeId, number: u64, delay: Duration) -> Call {
        let (call, thinking) =
            (CallId { seed: self.seed, agent: node.index(), number }, self.thinking(node));
        let attempts = self.attempts(number).unwrap_or(u64::MAX);
        let (failures, last) = if are_groups(&self.turns.0) {
            // The next group begins when this call ends, so its time must be known.
            let (failures, last) = self.failures.make_exactly(call, &thinking, attempts);
            (failures, DurationRange::exactly(last))
        } else {
            self.failures.make(call, &thinking, attempts)
        };

        let (is_answered, before) = (!failures.is_given_up, delay.saturating_add(failures.time));
        let [min, max] = [last.min, last.max].map(|it| it.saturating_add(before));
        Call {
            delay,
            time: DurationRange { min, max },
            is_answered,
            paid: failures.count + u64::from(is_answered),
            failed: failures.count,
        }
    }

    /// The time of an agent's call in a round, and whether it has an answer then.
    fn end_of(
        &self,
        node: NodeId,
        round: u64,
        start: Option<Time>,
    ) -> Option<(DurationRange, bool)> {
        self.thinking.get(node.index())?;
        let rounds = round.saturating_sub(1);
        let call = if self.providers.apply() || !self.turns.0.is_empty() {
            self.of_round(rounds, start)[node.index()]
        } else {
            self.independent(node, rounds, Duration::ZERO)
        };

        let gives_up = rounds > 0 && self.attempts(rounds).is_some();
        let never_ends = self.providers.apply() && !call.is_answered && !gives_up;
        let time = if never_ends { DurationRange::exactly(Duration::LONGEST) } else { call.time };
        Some((time, call.is_answered))
    }
}

/// The same, and whether the agent then has an answer. It has none if it has used up `call_retries`.
pub fn call_of_round_at(
    now: Time,
    node: NodeId,
    round: u64,
    load: &Load,
    run: &Run<'_>,
) -> Option<(DurationRange, bool)> {
    Calls::of(load, run).end_of(node, round, Some(now))
}
