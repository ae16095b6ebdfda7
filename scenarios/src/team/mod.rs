//! A team of agents, and what it means for the settings of a protocol.

pub(crate) mod names;
mod case;
pub(crate) mod panel;
mod agents;
mod nodes;
mod give;
pub(crate) mod calls;
pub(crate) mod providers;
mod turns;
mod changes;
pub(crate) mod pipeline;
pub(crate) mod liars;
pub(crate) mod roles;

use sim_core::settings::{Origin, Settings};

pub(crate) use self::agents::{Agent, Team};
pub(crate) use self::case::TeamDraft;
#[cfg(feature = "command-line")]
pub(crate) use self::give::UNWEIGHTED;
pub(crate) use self::give::options_for;
pub(crate) use self::nodes::name_machines;
use crate::base::diagnostic::Diagnostic;
use crate::base::key;

pub(crate) const TEAM: &str = "team";
/// Remarks on the screen, and keys of single agents. Both are named like settings.
pub(crate) const ABOUT_TAIL: &str = "workload.thinking.tail";
pub(crate) const ABOUT_TRUTH: &str = "workload.truth.source";
pub(crate) const COMPETENCE: &str = "workload.competence";
pub(crate) const OPINION: &str = "workload.opinion";

pub(crate) const NODES: &str = key::NODES.path;

/// What a lease calls the thinking time of its workers.
pub(crate) const TAKES: &str = key::TAKES.path;

/// The lists with an entry for each agent.
pub(crate) const BY_AGENT: [&str; 11] = [
    "workload.opinions",
    "workload.worth",
    "workload.truth.competence",
    "workload.thinking",
    "workload.tokens",
    "workload.price",
    "workload.call_errors",
    "workload.call_hangs",
    "workload.provider",
    TAKES,
    key::VOTERS_WEIGHTS.path,
];

/// The keys of a workload that say what agents think or answer.
pub(crate) const OPINIONS: [&str; 9] = [
    "opinions",
    "truth",
    "impartial",
    "worth",
    "deviants",
    "conduct",
    "answers",
    "always",
    "ballots",
];

/// Whether a setting is missing, or belongs to the example of a template.
pub(crate) fn is_open(root: &Settings, path: &str) -> bool {
    root.at(path).is_none_or(|it| it.origin == Origin(0))
}

/// Gives the team of a case to its protocol, and returns it.
///
/// `fit_example` adapts a built-in example. It needs the agents' lists, and what it leaves decides their calls and roles.
pub(crate) fn give(
    case: &mut TeamDraft<'_>,
    fit_example: impl FnOnce(&mut Settings),
) -> Result<Team, Vec<Diagnostic>> {
    give::as_lists(case.root, case.entry);
    turns::from_panel(case);
    panel::seat_panel(case)?;
    let team = Team::read(case.root, case.entry, case.errors);
    give::seat(&team, case)?;
    fit_example(case.root);

    providers::describe(&team, case);
    calls::describe_calls(case);
    if case.entry.problem == pipeline::JOB {
        pipeline::describe(case);
    }
    if case.entry.problem == "decision" {
        turns::describe(&team, case);
    }
    if case.is_use_case {
        calls::fit_faults(case);
    }
    Ok(team)
}

/// Chooses what a case leaves open about its agents: who takes a turn, what a step is, whom they heed, and which of
/// them lie.
pub(crate) fn assume_conduct(team: &Team, case: &mut TeamDraft<'_>) {
    give::give_all_a_turn(team, case);
    calls::choose_step(case);
    providers::obey_retry_after(case);
    roles::heed_vetoes(case);
    liars::choose_in_team(team, case);
}

/// Names the agents that the words for a role stand for.
pub(crate) fn cast_roles(team: &Team, case: &mut TeamDraft<'_>) {
    liars::choose_required(team, case);
    roles::assign_roles(case);
    if case.entry.problem == "decision" {
        changes::describe(case);
    }
}
