//! The user's team and rules, completed so that every coordinator of a job gets the same ones.

use protocols::problem::decision::FALSE_APPROVAL;
use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::rng::Ratio;
use sim_core::time::Duration;

use super::{HELP, TeamJob, load};
use crate::base::diagnostic::{clean, clipped};
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::base::values::text;
use crate::findings::panels::is_for_choosing;
use crate::load::opinions;
use crate::load::point::Point;
use crate::load::use_case::JOBS;
use crate::load::written::{CommandDefault, Written};
use crate::study::figure::RUNS_TO_RANK;
use crate::team::liars::{KINDS, STRATEGY};
use crate::team::panel::{PANEL, RULE};
use crate::team::{Agent, NODES, Team};

/// Of fewer agents, none is left to outvote a faulty one.
const FEWEST: u32 = 3;

/// The most kinds of agent that each fault hits in turn.
pub(super) const MOST_KINDS: usize = 7;

/// The model calls that an agent has the time for while it shares state.
const CALLS: u64 = 12;

/// The keys of the protocol that say how ballots are counted.
pub(super) const OF_COUNTING: [&str; 3] =
    [key::RULE.path, key::TIE.path, key::PROTOCOL_VOTERS.path];

/// The settings that say what the agents think, for all of them or for each in a team.
const VIEWS: [&str; 8] = [
    key::TRUTH_COMPETENCE.path,
    crate::team::COMPETENCE,
    key::OPINIONS.path,
    crate::team::OPINION,
    key::IMPARTIAL.path,
    key::WORTH.path,
    key::BALLOTS.path,
    key::ANSWERS.path,
];

pub(super) struct Lineup {
    pub(super) job: TeamJob,
    pub(super) team: Team,
    /// What all coordinators share of the user's settings, and of those that were assumed.
    pub(super) edits: Edits,
    /// The user's settings for the coordinators that count ballots.
    pub(super) counting: Vec<(String, Json)>,
    /// The strategies that a liar tries.
    pub(super) strategies: Vec<String>,
    /// The words for what was assumed.
    pub(super) assumed: Vec<String>,
    /// The team under the job's plainest coordinator.
    pub(super) point: Point,
    /// The metric of what a call costs, and its name.
    pub(super) cost: [&'static str; 2],
    /// The number of different answers.
    pub(super) options: usize,
    /// The recorded questions on which agents and designs are chosen, and those on which they are scored; `None` if there
    /// are too few.
    pub(super) halves: Option<[Vec<usize>; 2]>,
}

impl Lineup {
    pub(super) fn read(job: TeamJob, edits: &Edits, written: &Written) -> Result<Self, Error> {
        let (_, mechanism) = JOBS[job as usize];
        let (default, mut edits) = (CommandDefault::new, edits.clone());
        if written.has(key::ANSWERS.path) {
            // Otherwise a table is swept over panels and rules.
            let whole =
                vec![default(PANEL, json!("all"), ""), default(RULE, json!("majority(all)"), "")];
            written.complete(&mut edits, whole);
        }

        // Calls can fail only if they take time, so even a first look at the team needs that default.
        let thinking =
            || default(key::THINKING.path, json!(["10s..30s"]), "a model call takes 10–30 s");
        let mut trial = edits.clone();
        written.complete(&mut trial, vec![thinking()]);
        let alone = load(mechanism, &trial)?.points.remove(0);
        let (agents, table) =
            (alone.simulation.setup().nodes, alone.answers.as_ref().map(|it| it.table()));
        if agents < FEWEST {
            let message = format!(
                "coordinators are compared for a team of at least {FEWEST} agents, but this one has {agents}"
            );
            return Err(Error::usage(message, HELP));
        }

        let has_price =
            written.has(key::PRICE.path) || table.is_some_and(|it| !it.prices.is_empty());
        let has_tokens =
            written.has(key::TOKENS.path) || table.is_some_and(|it| !it.tokens.is_empty());
        let cost = match (has_price, has_tokens) {
            (true, _) => ["price_units", "cost"],
            (false, true) => ["tokens_count", "tokens"],
            (false, false) => ["tokens_count", "calls"],
        };

        // Mechanisms differ in their default teams.
        let mut defaults = vec![default(NODES, json!(agents), "").unless(&["team"])];
        defaults.extend(table.is_none_or(|it| it.nanos.is_empty()).then(thinking));
        defaults
            .extend((!has_price && !has_tokens).then(|| default(key::TOKENS.path, json!([1]), "")));
        if job == TeamJob::Decision {
            let words = "each agent is right in 80 %";
            defaults
                .push(default(key::TRUTH_COMPETENCE.path, json!(["80%"]), words).unless(&VIEWS));
        }
        let assumed = written.complete(&mut edits, defaults);
        let point = load(mechanism, &edits)?.points.remove(0);
        let team = point.team();

        let paths = OF_COUNTING.map(str::to_owned);
        let counting = paths
            .into_iter()
            .filter_map(|path| written.value(&path).map(|value| (path, value)))
            .collect();
        edits.set.retain(|it| it.path() == NODES || !it.path().starts_with("protocol."));

        let strategies = match (written.value(STRATEGY), job) {
            (Some(own), _) => vec![text(&own)],
            (None, TeamJob::Decision) => KINDS.map(|(strategy, _)| strategy.to_owned()).into(),
            (None, TeamJob::SharedState) => vec!["equivocate".to_owned()],
        };
        let options = match &team.answers {
            Some(answers) => answers.table().texts.len(),
            None => point.get(key::OPTIONS).map_or(2, |options| options.len()),
        };
        let mut lineup = Self {
            job,
            team,
            edits,
            counting,
            strategies,
            assumed,
            point,
            cost,
            options,
            halves: None,
        };
        lineup.split_questions();

        // The retries of requests, and the time that copies get to converge, slow down with the other timers.
        if let Some(beat) = lineup.slow_heartbeat() {
            let times = vec![
                default(key::TIMEOUT.path, json!(beat * 10), ""),
                default("liveness_timeout", json!(beat * 200), ""),
            ];
            written.complete(&mut lineup.edits, times);
        }
        Ok(lineup)
    }

    /// Halves the recorded questions, and ranks the agents by the first half alone.
    fn split_questions(&mut self) {
        let Some(table) = self.point.answers.as_ref().map(|it| it.table()) else { return };
        let graded = (0..table.questions.len()).filter(|it| table.truths[*it].is_some());
        let (choosing, scoring): (Vec<usize>, Vec<usize>) =
            graded.partition(|question| is_for_choosing(table, *question));
        if self.job != TeamJob::Decision
            || choosing.len().min(scoring.len()) < RUNS_TO_RANK as usize
        {
            return;
        }

        for (agent, place) in self.team.agents.iter_mut().zip(&self.point.derived.seats.agents) {
            let right =
                choosing.iter().filter(|question| table.is_right(**question, *place)).count();
            agent.competence = Some(Ratio::new(right as u64, choosing.len() as u64));
        }
        self.halves = Some([choosing, scoring]);
    }

    /// Those of some seeds whose questions had no part in any choice.
    pub(super) fn held_out(&self, seeds: Seeds) -> Seeds {
        let Some(([_, scoring], answers)) = self.halves.as_ref().zip(self.team.answers.as_ref())
        else {
            return seeds;
        };
        let questions = answers.table().questions.len() as u64;
        let is_scored = |seed: &u64| scoring.binary_search(&((seed % questions) as usize)).is_ok();
        let kept = Vec::from_iter(
            (0..seeds.len().min(questions)).map(|at| seeds.get(at)).filter(is_scored),
        );
        if kept.is_empty() { Seeds::List(vec![scoring[0] as u64]) } else { Seeds::List(kept) }
    }

    /// Why a team whose answers are right or wrong gets only the fixed designs.
    pub(super) fn why_no_search(&self) -> Option<String> {
        let uncovered = [
            key::ALWAYS.path,
            key::CONDUCT.path,
            key::DEVIANTS.path,
            key::DEFAULT.path,
            key::GRADES.path,
        ];
        if self.job != TeamJob::Decision || !self.has_truth() {
            None
        } else if let Some(path) = uncovered.into_iter().find(|path| self.point.has_at(path)) {
            let key = key::name(path);
            Some(format!("the calculation does not cover `{key}`"))
        } else {
            let is_short = self.team.answers.is_some() && self.halves.is_none();
            is_short.then(|| format!("that takes {RUNS_TO_RANK} questions to choose on, and {RUNS_TO_RANK} others to score on"))
        }
    }

    pub(super) fn can_be_searched(&self) -> bool {
        self.job == TeamJob::Decision && self.has_truth() && self.why_no_search().is_none()
    }

    /// By agent: the first one that differs from it only in its name.
    pub(super) fn equals(&self) -> Vec<usize> {
        let unnamed = Vec::from_iter(
            self.team.agents.iter().map(|it| Agent { name: String::new(), ..it.clone() }),
        );
        let first =
            |place: usize| unnamed.iter().position(|it| *it == unnamed[place]).unwrap_or(place);
        // Recorded agents of equal accuracy still err on different questions.
        (0..unnamed.len())
            .map(|it| if self.team.answers.is_some() { it } else { first(it) })
            .collect()
    }

    /// The agents that faults hit in a coordinator of the whole team: one of each kind, or of many kinds the best one.
    pub(super) fn victims(&self) -> Vec<NodeId> {
        let kinds = self.team.kinds();
        if kinds.len() > MOST_KINDS && self.job == TeamJob::Decision {
            return self.team.by_rank()[..1].to_vec();
        }
        kinds.into_iter().map(|place| NodeId(place as u32)).collect()
    }

    /// Whether the orchestrator gives a tie to the best agent, since the user has no rule of their own.
    pub(super) fn breaks_ties(&self) -> bool {
        let is_own = |(path, value): &(String, Json)| {
            path == key::TIE.path || path == RULE && value != "plurality"
        };
        self.has_truth() && !self.counting.iter().any(is_own)
    }

    /// Whether its decisions let changes pass.
    pub(super) fn approves(&self) -> bool {
        self.point.simulation.facts().columns.iter().any(|column| column.metric == FALSE_APPROVAL)
    }

    pub(super) fn size(&self) -> u32 {
        self.point.simulation.setup().nodes
    }

    pub(super) fn name(&self, agent: NodeId) -> String {
        clean(&self.team.agents[agent.index()].name)
    }

    /// Whether its decisions are right or wrong.
    pub(super) fn has_truth(&self) -> bool {
        self.team.agents[0].competence.is_some()
    }

    /// The place and the name of the option that more agents say than any other, if opinions are written.
    pub(super) fn favourite(&self) -> Option<(usize, String)> {
        let tally = opinions::tally(&self.point)?;
        let (name, _) =
            tally.first().filter(|(_, most)| tally.get(1).is_none_or(|(_, next)| next < most))?;
        let place = self.point.get(key::OPTIONS)?.iter().position(|it| it == name)?;
        Some((place, clipped(&clean(name), 12)))
    }

    /// The best agent, and its substitute: the next best, and among equals one with another provider.
    pub(super) fn best_two(&self) -> [NodeId; 2] {
        let agents = &self.team.agents;
        let places = Vec::from_iter(self.team.by_rank().into_iter().map(NodeId::index));

        let (best, second) = (places[0], places[1]);
        let mut equals =
            places[1..].iter().filter(|it| agents[**it].competence == agents[second].competence);
        let apart = equals.find(|it| agents[**it].provider != agents[best].provider);
        [best, apart.copied().unwrap_or(second)].map(|place| NodeId(place as u32))
    }

    /// For how long an orchestrator waits: by default until the first whole second that leaves room for the slowest call.
    pub(super) fn deadline(&self) -> Duration {
        if let Some(own) = self.point.get(key::DEADLINE) {
            return own;
        }
        let slowest =
            self.point.simulation.workload().ready_after.map_or(Duration::ZERO, |it| it.max);
        let delivery =
            crate::load::pace::slowest_round_trip(&self.point.simulation.setup().network);
        Duration::from_secs((slowest + delivery * 3).as_nanos().div_ceil(1_000_000_000))
    }

    /// Whether an agent can miss the deadline without a fault.
    pub(super) fn may_be_late(&self, agent: NodeId) -> bool {
        let own = &self.team.agents[agent.index()];
        let is_slow = own.thinking.as_ref().is_some_and(|it| it.span().max >= self.deadline());
        is_slow
            || [
                key::CALL_ERRORS.path,
                key::CALL_HANGS.path,
                key::CALL_RETRIES.path,
                key::ANSWERS.path,
            ]
            .iter()
            .any(|it| self.point.at::<serde::de::IgnoredAny>(it).is_some())
    }

    /// The longest time of one attempt of a call.
    pub(super) fn slowest_call(&self) -> Duration {
        self.team
            .agents
            .iter()
            .filter_map(|agent| Some(agent.thinking.as_ref()?.span().max))
            .max()
            .unwrap_or_default()
    }

    /// For how long its agents share state.
    pub(super) fn work_time(&self) -> Duration {
        self.point.throttled_time().max(self.slowest_call() * CALLS)
    }

    /// The period of heartbeats, if it is longer than usual. Those of a database would be nearly all events of a team
    /// that thinks for minutes.
    pub(super) fn slow_heartbeat(&self) -> Option<Duration> {
        const BEATS_PER_CALL: u64 = 100;
        let usual = self.point.get(key::HEARTBEAT)?;
        Some(Duration::from_nanos(self.slowest_call().as_nanos() / BEATS_PER_CALL))
            .filter(|beat| *beat > usual)
    }

    /// The runs of each cell. One decision is a single sample, and a run of shared state has many updates.
    pub(super) fn runs(&self) -> u64 {
        match (self.job, &self.team.answers) {
            (TeamJob::SharedState, _) => 40,
            (_, Some(answers)) => answers.table().questions.len() as u64,
            _ if self.has_truth() => 1_000,
            _ => 100,
        }
    }
}
