//! The coordinators of each job. Each is the mechanism of a use case with some settings.

use serde_json::{Value as Json, json};
use sim_core::time::DurationRange;

use super::Job;
use super::lineup::Lineup;
use crate::team::panel::RULE;

pub(super) const VOTE: &str = "vote";
pub(super) const BYZANTINE_AGREEMENT: &str = "Byzantine agreement";
pub(super) const RAFT: &str = "configuration-management";

/// What the agents of a coordinator contribute.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Work {
    /// The best agent answers.
    OneAnswer,
    AllAnswers,
    /// Each writes the whole value, with its item added to what it had read.
    WholeValues,
    /// Each sends only the item that it adds.
    Changes,
}

pub(super) struct Coordinator {
    pub(super) name: &'static str,
    pub(super) mechanism: &'static str,
    pub(super) work: Work,
    /// The settings that make the mechanism this coordinator. A later one replaces an earlier one.
    pub(super) settings: Vec<(String, Json)>,
}

impl Coordinator {
    const fn new(name: &'static str, mechanism: &'static str, work: Work) -> Self {
        Self { name, mechanism, work, settings: Vec::new() }
    }

    fn with(mut self, path: &str, value: impl serde::Serialize) -> Self {
        self.settings.push((path.to_owned(), json!(value)));
        self
    }
}

/// From the simplest coordinator to the most elaborate one.
pub(super) fn all(lineup: &Lineup) -> Vec<Coordinator> {
    match lineup.job {
        Job::Decision => of_decision(lineup),
        Job::SharedState => of_shared_state(lineup),
    }
}

fn of_decision(lineup: &Lineup) -> Vec<Coordinator> {
    let ([best, substitute], deadline) = (lineup.best_two(), lineup.deadline());
    let alone = |name| Coordinator::new(name, "consensus-voting", Work::OneAnswer);
    let counting = |name, mechanism, rule| {
        let mut coordinator = Coordinator::new(name, mechanism, Work::AllAnswers)
            .with(RULE, rule)
            .with("protocol.tie", "undecided");
        coordinator.settings.extend(lineup.counting.iter().cloned());
        coordinator
    };
    vec![
        alone("single agent")
            .with("workload.ask", [best])
            .with("protocol.quorum", format!("majority({best})")),
        alone("agent + substitute")
            .with("workload.ask", [best, substitute])
            .with("workload.ask_next_after", deadline)
            .with("protocol.quorum", 1)
            .with("protocol.deadline", deadline * 2),
        counting("orchestrator", "consensus-voting", "plurality")
            .with("protocol.deadline", deadline),
        counting(VOTE, "consensus-voting", "majority(all)"),
        counting(BYZANTINE_AGREEMENT, "byzantine-coordinator", "majority(all)"),
        Coordinator::new("consensus builder", "consensus-builder", Work::AllAnswers),
    ]
}

fn of_shared_state(lineup: &Lineup) -> Vec<Coordinator> {
    let raft = |name, step, work| Coordinator::new(name, RAFT, work).with("workload.step", step);
    let all = [
        raft("Raft", "read-write", Work::WholeValues),
        raft("Raft + compare-and-set", "compare-and-set", Work::WholeValues),
        raft("Raft + lock", "lock", Work::WholeValues),
        Coordinator::new("quorums", "quorum-manager", Work::WholeValues)
            .with("protocol.versions", "coordinator-clock"),
        Coordinator::new("gossip", "crdt-synchronizer", Work::WholeValues)
            .with("protocol.type", "lww-register")
            .with("protocol.eager", false),
        raft("Raft + append", "append", Work::Changes),
        Coordinator::new("CRDT", "crdt-synchronizer", Work::Changes)
            .with("protocol.type", "or-set")
            .with("workload.removes", "0%"),
    ];
    all.map(|coordinator| paced(coordinator.with("workload.until", lineup.work_time()), lineup))
        .into()
}

/// Slows all timers down alike, in the ratios of their defaults.
fn paced(coordinator: Coordinator, lineup: &Lineup) -> Coordinator {
    let Some(beat) = lineup.slow_heartbeat() else { return coordinator };
    match coordinator.mechanism {
        RAFT => coordinator
            .with("protocol.heartbeat", beat)
            .with("protocol.election_timeout", DurationRange { min: beat * 3, max: beat * 6 }),
        "quorum-manager" => coordinator
            .with("protocol.retransmit", beat * 2)
            .with("protocol.anti_entropy", beat * 10),
        _ => coordinator.with("protocol.interval", beat * 2),
    }
}
