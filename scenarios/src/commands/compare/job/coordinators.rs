//! The coordinators of each job. Each is the mechanism of a use case with some settings.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::time::DurationRange;

use super::TeamJob;
use super::design::Design;
use super::lineup::Lineup;
use super::search::{Frontier, ScoredDesign};
use crate::base::key;
use crate::study::figure::RUNS_TO_RANK;
use crate::team::panel::RULE;

pub(super) const SINGLE: &str = "single agent";
pub(super) const VOTE: &str = "vote";
pub(super) const BYZANTINE_AGREEMENT: &str = "Byzantine agreement";
pub(super) const RAFT: &str = "configuration-management";

/// What the agents of a coordinator contribute.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Work {
    /// The best agent answers.
    OneAnswer,
    AllAnswers,
    /// Those of a design that the search has found.
    SomeAnswers,
    /// Each writes the whole value, with its item added to what it had read.
    WholeValues,
    /// Each sends only the item that it adds.
    Changes,
}

pub(super) struct Coordinator {
    pub(super) name: String,
    pub(super) mechanism: &'static str,
    pub(super) work: Work,
    /// The settings that make the mechanism this coordinator. A later one replaces an earlier one.
    pub(super) settings: Vec<(String, Json)>,
    pub(super) found: Option<ScoredDesign>,
    /// The runs that each of its cases gets at most, unless the user sets the seeds.
    pub(super) most_runs: u64,
}

impl Coordinator {
    fn new(name: &str, mechanism: &'static str, work: Work) -> Self {
        let (name, settings) = (name.to_owned(), Vec::new());
        Self { name, mechanism, work, settings, found: None, most_runs: u64::MAX }
    }

    /// Gives it fewer runs in a large team, if its messages grow with this power of the agents.
    fn growing(mut self, power: u32, lineup: &Lineup) -> Self {
        /// By power, from 1: a team of this size gets a thousand runs, and a larger one as many messages.
        const SMALL_TEAMS: [u64; 3] = [20, 7, 7];
        let (size, small) = (u64::from(lineup.size()), SMALL_TEAMS[power as usize - 1]);
        // The runs of recorded answers are their questions, all of which the designs that scale well should get.
        if size > small && (power > 1 || lineup.team.answers.is_none()) {
            self.most_runs =
                (1_000 * small.pow(power) / size.saturating_pow(power)).max(RUNS_TO_RANK);
        }
        self
    }

    fn with(mut self, path: &str, value: impl serde::Serialize) -> Self {
        self.settings.push((path.to_owned(), json!(value)));
        self
    }
}

/// From the simplest coordinator to the most elaborate one.
pub(super) fn all(lineup: &Lineup, frontier: Option<&Frontier>) -> Vec<Coordinator> {
    let mut all = match lineup.job {
        TeamJob::Decision => of_decision(lineup),
        TeamJob::SharedState => of_shared_state(lineup),
    };
    all.extend(frontier.map(|it| of_frontier(lineup, it)).unwrap_or_default());
    all
}

/// The designs that the search has picked, unless they have a row already.
fn of_frontier(lineup: &Lineup, frontier: &Frontier) -> Vec<Coordinator> {
    let [best, substitute] = lineup.best_two().map(|agent| vec![agent.index()]);
    let known =
        [vec![best.clone()], vec![best, substitute]].map(|groups| Design::new(groups, false));
    let new = Vec::from_iter(frontier.picks.iter().filter(|it| !known.contains(&it.design)));

    let mut all = Vec::new();
    for (place, found) in new.iter().enumerate() {
        let (design, kind) = (&found.design, found.design.kind());
        let of_kind =
            |some: &[&ScoredDesign]| some.iter().filter(|it| it.design.kind() == kind).count();
        let name = match of_kind(&new) {
            1 => kind.to_owned(),
            _ => format!("{kind} {}", of_kind(&new[..=place])),
        };

        let order = lineup
            .team
            .by_rank()
            .into_iter()
            .filter(|it| design.agents().any(|own| own == it.index()));
        let mut coordinator = Coordinator::new(&name, "consensus-voting", Work::SomeAnswers)
            .with(key::ASK.path, design.ask())
            .with(RULE, "plurality")
            .with(key::TIES_TO.path, Vec::<NodeId>::from_iter(order))
            .with(key::DEADLINE.path, lineup.deadline() * design.groups.len() as u64);
        if design.groups.len() > 1 {
            coordinator = coordinator.with(key::ASK_NEXT_AFTER.path, lineup.deadline());
        }
        let equal = lineup.team.is_weighted().then(|| vec![1; frontier.weights.len()]);
        if let Some(weights) = super::frontier::weights(frontier, found).or(equal) {
            coordinator = coordinator.with(key::VOTERS_WEIGHTS.path, weights);
        }
        all.push(Coordinator { found: Some((*found).clone()), ..coordinator.growing(1, lineup) });
    }
    all
}

fn of_decision(lineup: &Lineup) -> Vec<Coordinator> {
    let ([best, substitute], deadline) = (lineup.best_two(), lineup.deadline());
    let alone =
        |name| Coordinator::new(name, "consensus-voting", Work::OneAnswer).growing(1, lineup);
    let counting = |name, mechanism, rule| {
        let mut coordinator = Coordinator::new(name, mechanism, Work::AllAnswers)
            .with(RULE, rule)
            .with(key::TIE.path, "undecided");
        coordinator.settings.extend(lineup.counting.iter().cloned());
        coordinator
    };
    let mut orchestrator = counting("orchestrator", "consensus-voting", "plurality")
        .with(key::DEADLINE.path, deadline);
    if lineup.breaks_ties() {
        orchestrator = orchestrator.with(key::TIES_TO.path, lineup.team.by_rank());
    }
    vec![
        alone(SINGLE)
            .with(key::ASK.path, [best])
            .with(key::QUORUM.path, format!("majority({best})")),
        alone("agent + substitute")
            .with(key::ASK.path, [best, substitute])
            .with(key::ASK_NEXT_AFTER.path, deadline)
            .with(key::QUORUM.path, 1)
            .with(key::DEADLINE.path, deadline * 2),
        orchestrator.growing(1, lineup),
        counting(VOTE, "consensus-voting", "majority(all)").growing(2, lineup),
        counting(BYZANTINE_AGREEMENT, "byzantine-coordinator", "majority(all)").growing(3, lineup),
        Coordinator::new("consensus builder", "consensus-builder", Work::AllAnswers)
            .growing(2, lineup),
    ]
}

fn of_shared_state(lineup: &Lineup) -> Vec<Coordinator> {
    let raft = |name, step, work| Coordinator::new(name, RAFT, work).with(key::STEP.path, step);
    let all = [
        raft("Raft", "read-write", Work::WholeValues),
        raft("Raft + compare-and-set", "compare-and-set", Work::WholeValues),
        raft("Raft + lock", "lock", Work::WholeValues),
        Coordinator::new("quorums", "quorum-manager", Work::WholeValues)
            .with(key::VERSIONS.path, "coordinator-clock"),
        Coordinator::new("gossip", "crdt-synchronizer", Work::WholeValues)
            .with(key::TYPE.path, "lww-register")
            .with(key::EAGER.path, false),
        raft("Raft + append", "append", Work::Changes),
        Coordinator::new("CRDT", "crdt-synchronizer", Work::Changes)
            .with(key::TYPE.path, "or-set")
            .with(key::REMOVES.path, "0%"),
    ];
    all.map(|coordinator| paced(coordinator.with(key::UNTIL.path, lineup.work_time()), lineup))
        .into()
}

/// Slows all timers down alike, in the ratios of their defaults.
fn paced(coordinator: Coordinator, lineup: &Lineup) -> Coordinator {
    let Some(beat) = lineup.slow_heartbeat() else { return coordinator };
    match coordinator.mechanism {
        RAFT => coordinator
            .with(key::HEARTBEAT.path, beat)
            .with(key::ELECTION_TIMEOUT.path, DurationRange { min: beat * 3, max: beat * 6 }),
        "quorum-manager" => {
            coordinator.with(key::RETRANSMIT.path, beat * 2).with(key::ANTI_ENTROPY.path, beat * 10)
        }
        _ => coordinator.with(key::INTERVAL.path, beat * 2),
    }
}
