//! The decision record of a vote: the ballots, the rule, and the smallest change of ballots that
//! would have changed the result.

use sim_core::id::{Cluster, NodeId};
use sim_core::report::Section;

use super::config::Needs;
use super::config::{Config, Tie};
use super::tally::{Lead, Tally};
use super::vote::Vote;
use super::{Basis, Voting};
use crate::algorithms::election::{Pivot, Rule as _, pivot};
use crate::problem::decision::Choice;

/// How many changes of ballots are tried before the question is left open.
pub(crate) const PIVOT_TRIES: u64 = 20_000;

/// The sections of a record.
pub(super) fn sections(
    config: &Config,
    cluster: Cluster,
    nodes: &[(NodeId, Voting)],
) -> Vec<Section> {
    // Who counted knows best; of those who only heard of it, all know as much.
    let counted = |agent: &Voting| agent.outcome.is_some_and(|it| it.basis == Basis::Count);
    let most = nodes
        .iter()
        .max_by_key(|(node, agent)| (counted(agent), agent.heard.len(), std::cmp::Reverse(*node)));
    let Some((teller, agent)) = most else { return Vec::new() };
    let rows = agent.heard.iter().map(|(voter, vote)| {
        let weight = match (&config.rule, vote) {
            (Some(_), Vote::Ballot { confidence, .. }) => config.rights(*voter, *confidence).weight,
            _ => 1,
        };
        vec![voter.to_string(), vote.told(letter(*vote)), weight.to_string()]
    });
    let ballots = Section::new("Ballots")
        .text(format!("{} of {} ballots, as received by {teller}.", agent.heard.len(), cluster.n))
        .table(["voter", "ballot", "weight"], rows.collect());
    vec![rule(config, cluster), ballots, alternatives(config, cluster, agent)]
}

fn letter(vote: Vote) -> impl Fn(usize) -> String {
    move |place| Choice::new(place as u8, vote.of()).to_string()
}

fn rule(config: &Config, cluster: Cluster) -> Section {
    let text = match &config.rule {
        Some(rule) => {
            format!("The decision is the winner under {rule}{}.", config.conventions().told())
        }
        None => format!(
            "The decision is the choice with a quorum of the {} agents: {}.",
            cluster.n, config.quorum
        ),
    };
    let tie = match config.tie {
        Tie::First => "A tie goes to the first in the list of options.",
        Tie::Undecided => "A tie is no decision.",
    };
    let weighed = match config.confidence {
        true => " The weight of a ballot is its voter's weight times its confidence in percent.",
        false => "",
    };
    Section::new("Rule").text(format!("{text} {tie}{weighed}"))
}

/// What these ballots come to if they are all.
fn outcome(config: &Config, cluster: Cluster, agent: &Voting, cast: &[Vote]) -> Option<Choice> {
    let mut tally = Tally::new(agent.tally.spares_last);
    for (voter, vote) in agent.heard.keys().zip(cast) {
        tally.take(*voter, *vote, config, cluster);
    }
    if config.rule.is_some() {
        return tally.standing(config, cluster)?.decided;
    }
    let needs = agent.needs.clone();
    if let Needs::Approvals { .. } = needs {
        return Choice::all(cast.first()?.of()).find(|choice| tally.suffices(*choice, &needs));
    }
    match tally.lead()? {
        Lead::Alone(choice) => Some(choice).filter(|choice| tally.suffices(*choice, &needs)),
        Lead::Shared(first) => {
            let quorum = tally.suffices(first, &needs);
            (quorum || config.tie == Tie::First).then_some(first)
        }
    }
}

fn alternatives(config: &Config, cluster: Cluster, agent: &Voting) -> Section {
    let heard = &agent.heard;
    let section = Section::new("What would have changed the result");
    let voters: Vec<NodeId> = heard.keys().copied().collect();
    let cast: Vec<Vote> = heard.values().copied().collect();
    let of = cast.first().map_or(0, |vote| vote.of());
    let all = match &config.rule {
        Some(rule) => Vote::all(rule.form(), of.into()),
        None => Some(Choice::all(of).map(Vote::from).collect()),
    };
    let Some(all) = all else {
        return section.text("Changes of ballots were not searched: there are too many options.");
    };
    let word = |outcome: Option<Choice>| {
        outcome.map_or_else(|| "no decision".to_owned(), |choice| choice.to_string())
    };
    let now = word(outcome(config, cluster, agent, &cast));
    let section = section.text(format!("Result of these ballots alone: {now}."));
    // Who votes otherwise is as sure as before.
    let then = |changed: &[Vote]| {
        let held = changed.iter().zip(&cast).map(|(vote, before)| vote.as_sure_as(*before));
        outcome(config, cluster, agent, &held.collect::<Vec<_>>())
    };
    let found = pivot(&cast, &all, then, PIVOT_TRIES);
    section.text(match found {
        Pivot::Ballots { changed, outcome } => {
            let named = changed.iter().map(|(place, vote)| {
                format!("{} voting {}", voters[*place], vote.told(letter(*vote)))
            });
            let named = named.collect::<Vec<_>>().join(" and ");
            let (fewest, of, then) = (changed.len(), cast.len(), word(outcome));
            format!(
                "At least {fewest} of {of} ballots: with {named}, the result would have been \
                 {then}."
            )
        }
        Pivot::MoreThan(most) => {
            let of = cast.len();
            format!("More than {most} of {of} ballots. Larger changes were not searched.")
        }
        Pivot::Nobody => "No change of these ballots.".into(),
    })
}
