//! The white-box checker: each agent's decision follows from the ballots that it counted.
//!
//! A decision can be right by luck. These invariants say how it must have come about, so they
//! break earlier and in more runs than agreement does.

use std::cmp::Reverse;

use sim_core::checker::{Monitor, Violation};
use sim_core::id::{Cluster, Incarnation, NodeId};
use sim_core::map::SortedMap;

use super::config::Needs;
use super::{Basis, Config, Electorate, Settled, Tie, Vote, Voting};
use crate::algorithms::election::{Ballot, Kind, Rule as _};
use crate::problem::decision::Choice;

/// Every counted ballot is of another voter, and there are no more of them than voters.
pub(crate) const ONE_VOTER_ONE_VOTE: &str = "one_voter_one_vote";
/// What was decided by counting had its quorum, out of all who may vote (where a majority of the
/// reachable is the rule: had that).
pub(crate) const QUORUM_OF_ELECTORATE: &str = "quorum_of_electorate";
/// Nothing is decided against a veto that was counted.
pub(crate) const VETO_RESPECTED: &str = "veto_respected";

fn heeds_vetoes(rule: &Kind) -> bool {
    match rule {
        Kind::Veto(_) => true,
        Kind::Quorum(_, of) => heeds_vetoes(of),
        _ => false,
    }
}

/// Whether a ballot is against an option. It compares pairs, and so shares no code with the rule.
fn is_against(ballot: Ballot, option: usize, options: usize) -> bool {
    let prefers = |one: usize, other: usize| match ballot {
        Ballot::Ranking(ranking) => ranking.prefers(one, other),
        Ballot::Approval(approved) => approved.contains(one) && !approved.contains(other),
        Ballot::Scores(scores) => scores.of(one) > scores.of(other),
    };
    (0..options).any(|other| prefers(other, option))
        && !(0..options).any(|other| prefers(option, other))
}

/// The white-box checker of voting.
#[derive(Clone, Debug)]
pub struct Invariants {
    config: Config,
    cluster: Cluster,
    needs: Needs,
    /// The last life in which each agent was seen with an outcome, and the outcome.
    outcomes: SortedMap<NodeId, (Incarnation, Option<Choice>)>,
}

impl Invariants {
    pub(super) fn new(config: Config, cluster: Cluster) -> Self {
        let needs = config.needs(cluster);
        Self { config, cluster, needs, outcomes: SortedMap::new() }
    }

    /// Why `choice` may not have been decided on this count, if it may not. With `of_reachable`, missing
    /// ballots do not matter.
    fn protest(&self, state: &Voting, choice: Choice, of_reachable: bool) -> Option<String> {
        match &self.config.rule {
            Some(rule) => self.protest_by_rule(rule, state, choice, of_reachable),
            None => self.protest_by_quorum(state, choice, of_reachable),
        }
    }

    /// The rule must find the choice on the ballots that were counted, and on all that are out too.
    fn protest_by_rule(
        &self,
        rule: &Kind,
        state: &Voting,
        choice: Choice,
        of_reachable: bool,
    ) -> Option<String> {
        let standing = state.tally.standing(&self.config, self.cluster);
        let is_right = standing.is_some_and(|standing| {
            standing.decided == Some(choice) && (standing.is_settled || of_reachable)
        });
        let (ballots, n) = (state.tally.ballots(), self.cluster.n);
        (!is_right).then(|| {
            format!(
                "decided {choice} on {ballots} of {n} ballots, but it is not the final winner \
                 under {rule}"
            )
        })
    }

    fn protest_by_quorum(
        &self,
        state: &Voting,
        choice: Choice,
        of_reachable: bool,
    ) -> Option<String> {
        let (tally, n) = (&state.tally, self.cluster.n);
        let votes = tally.votes(choice);
        let choices = || Choice::all(choice.of());
        let first_leader = choices().max_by_key(|one| (tally.votes(*one), Reverse(*one)));
        let is_tied = choices().any(|rival| rival != choice && tally.votes(rival) == votes);
        let may_win_a_tie = self.config.tie == Tie::First && tally.voters() == n;
        let won_a_tie = may_win_a_tie && is_tied && first_leader == Some(choice);
        let won_here = of_reachable && 2 * votes > tally.ballots();
        // A monitor is not shown the additional keys, so it learns from the agent which option is the approval.
        let needs = match state.needs {
            Needs::Approvals { option, .. } => &self.config.needs_with(Some(option), self.cluster),
            _ => &self.needs,
        };
        (!tally.suffices(choice, needs) && !won_a_tie && !won_here).then(|| {
            let rule = &self.config.quorum;
            format!("decided {choice} with {votes} of {n} ballots, but the quorum is {rule}")
        })
    }

    /// The voter whose counted veto is against what the agent decided by counting, and what that was.
    fn overruled(&self, state: &Voting) -> Option<(NodeId, Choice)> {
        let rule = self.config.rule.as_ref().filter(|rule| heeds_vetoes(rule))?;
        let choice = state
            .outcome
            .filter(|outcome| matches!(outcome.basis, Basis::Count | Basis::Deadline))?
            .decided?;
        let options = usize::from(choice.of());
        let is_overruled = |voter: &NodeId| match state.heard.get(voter) {
            Some(Vote::Ballot { ballot, of, .. })
                if *of == choice.of() && state.tally.has(*voter) =>
            {
                ballot.check(rule.form(), options).is_ok()
                    && is_against(*ballot, choice.index(), options)
            }
            _ => false,
        };
        Some((self.config.voters.veto.iter().copied().map(NodeId).find(is_overruled)?, choice))
    }

    /// What is wrong with how the agent came to its outcome.
    fn examine(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        state: &Voting,
        outcome: Settled,
    ) -> Option<String> {
        let Settled { decided, basis } = outcome;
        let before = self.outcomes.insert(node, (incarnation, decided));
        match basis {
            Basis::Count => decided.and_then(|choice| {
                self.protest(state, choice, self.config.electorate == Electorate::Reachable)
            }),
            Basis::Deadline => decided.and_then(|choice| self.protest(state, choice, true)),
            Basis::CastingVote(agent) => decided.and_then(|choice| {
                let standing = state.tally.standing(&self.config, self.cluster);
                let is_leading = standing.is_some_and(|it| it.winners.contains(choice.index()));
                let has_voted = state.heard.get(&agent).and_then(|it| it.top()) == Some(choice);
                (!is_leading || !has_voted).then(|| {
                    format!("broke a tie for {choice}, which does not lead or is not the choice of {agent}")
                })
            }),
            Basis::Announcement => self
                .config
                .counts(node)
                .then(|| "adopted an announced outcome, although it counts ballots itself".into()),
            // Only the life just before is sure to have written what this one read.
            Basis::Disk => before
                .filter(|(life, earlier)| life + 1 == incarnation && *earlier != decided)
                .map(|(_, earlier)| {
                    let [decided, earlier] = [decided, earlier]
                        .map(|it| it.map_or_else(|| "nothing".to_owned(), |it| it.to_string()));
                    format!("has decided {decided} after its restart, but had decided {earlier}")
                }),
        }
    }
}

impl Monitor<Voting> for Invariants {
    const INVARIANTS: &'static [&'static str] =
        &[ONE_VOTER_ONE_VOTE, QUORUM_OF_ELECTORATE, VETO_RESPECTED];

    fn observe(
        &mut self,
        node: NodeId,
        incarnation: Incarnation,
        state: &Voting,
    ) -> Option<Violation> {
        let (ballots, voters) = (state.tally.ballots(), state.tally.voters());
        if ballots != voters || ballots > self.cluster.n {
            let n = self.cluster.n;
            return Some(Violation {
                property: ONE_VOTER_ONE_VOTE,
                witness: format!("{node} counted {ballots} ballots of {voters} voters out of {n}"),
            });
        }
        if let Some((voter, choice)) = self.overruled(state) {
            let witness = format!("{node} decided {choice} against the veto of {voter}");
            return Some(Violation { property: VETO_RESPECTED, witness });
        }
        let protest = self.examine(node, incarnation, state, state.outcome?)?;
        Some(Violation { property: QUORUM_OF_ELECTORATE, witness: format!("{node} {protest}") })
    }
}

#[cfg(test)]
mod tests {
    use sim_core::test_cluster::TestCluster;

    use super::super::Form;
    use super::*;
    use crate::algorithms::quorum::Rule;

    const A: Choice = Choice::new(0, 3);
    const B: Choice = Choice::new(1, 3);
    const C: Choice = Choice::new(2, 3);

    const fn settled(decided: Option<Choice>, basis: Basis) -> Settled {
        Settled { decided, basis }
    }

    /// A fresh agent of three with these ballots of n0, n1, … and this outcome.
    fn agent(ballots: &[Choice], outcome: Settled) -> Voting {
        let mut agent = TestCluster::<Voting>::new(3, Config::default()).state(0).clone();
        for (voter, choice) in (0..).zip(ballots) {
            agent.tally.count(NodeId(voter), *choice);
        }
        agent.outcome = Some(outcome);
        agent
    }

    /// What the scrutineer of three agents says of states of n0, one in each life.
    fn check(config: Config, lives: &[Voting]) -> Option<Violation> {
        let mut scrutineer = Invariants::new(config, Cluster { n: 3 });
        let mut lives = (0..).zip(lives);
        lives.find_map(|(incarnation, state)| scrutineer.observe(NodeId(0), incarnation, state))
    }

    #[test]
    fn nobody_is_counted_twice() {
        let mut state = agent(&[A], settled(None, Basis::Count));
        state.tally.count(NodeId(0), A);
        let violation = check(Config::default(), &[state]).unwrap();
        assert_eq!(violation.property, ONE_VOTER_ONE_VOTE);
        assert_eq!(violation.witness, "n0 counted 2 ballots of 1 voters out of 3");
    }

    #[test]
    fn a_decision_has_its_quorum_or_its_tie() {
        for (tie, ballots, decided, is_right) in [
            (Tie::Undecided, &[A, A][..], Some(A), true),
            (Tie::Undecided, &[A, B], Some(A), false),
            (Tie::Undecided, &[A, A], Some(B), false),
            (Tie::Undecided, &[C, B, A], Some(A), false),
            (Tie::Undecided, &[A], None, true),
            (Tie::First, &[C, B, A], Some(A), true),
            (Tie::First, &[C, B, A], Some(B), false),
            (Tie::First, &[B, A], Some(A), false),
        ] {
            let config = Config { tie, ..Config::default() };
            let violation = check(config, &[agent(ballots, settled(decided, Basis::Count))]);
            let case = format!("{tie:?}, {ballots:?}, {decided:?}: {violation:?}");
            assert_eq!(violation.is_none(), is_right, "{case}");
            let property = violation.map_or(QUORUM_OF_ELECTORATE, |violation| violation.property);
            assert_eq!(property, QUORUM_OF_ELECTORATE);
        }
    }

    #[test]
    fn a_decision_against_a_counted_veto_is_a_violation() {
        use crate::algorithms::election::Electorate as Voters;
        use crate::problem::decision::Opinion;
        let voters = Voters { weights: Vec::new(), veto: vec![2] };
        let config = Config { rule: "veto(majority)".parse().ok(), voters, ..Config::default() };
        let decides_a = |holder: Choice| {
            let mut state = agent(&[], settled(Some(A), Basis::Count));
            for (voter, choice) in (0..).map(NodeId).zip([A, A, holder]) {
                let vote = config
                    .vote(choice, &Opinion::plain(choice).with_ends(choice, Some(A)))
                    .unwrap();
                state.heard.insert(voter, vote);
                state.tally.take(voter, vote, &config, Cluster { n: 3 });
            }
            check(config.clone(), &[state]).map(|it| (it.property, it.witness))
        };
        assert_eq!(decides_a(A), None);
        assert_eq!(
            decides_a(B),
            Some((VETO_RESPECTED, "n0 decided A against the veto of n2".to_owned()))
        );
    }

    #[test]
    fn a_lone_plurality_of_all_is_no_tie() {
        let config = Config { quorum: Rule::Count(3), tie: Tie::First, ..Config::default() };
        let state = agent(&[A, A, B], settled(Some(A), Basis::Count));
        assert!(check(config, &[state]).is_some());
    }

    #[test]
    fn who_counts_takes_nobodys_word() {
        let state = agent(&[], settled(Some(A), Basis::Announcement));
        let counted_by_n1 = Config { form: Form::Collector, collector: 1, ..Config::default() };
        assert_eq!(check(counted_by_n1, std::slice::from_ref(&state)), None);
        assert!(check(Config::default(), &[state]).is_some());
    }

    #[test]
    fn an_outcome_comes_back_from_the_disk_as_it_was() {
        let counted = agent(&[A, A], settled(Some(A), Basis::Count));
        let back = |decided| agent(&[], settled(decided, Basis::Disk));
        let config = Config::default;
        assert_eq!(check(config(), &[counted.clone(), back(Some(A))]), None);
        assert!(check(config(), &[counted.clone(), back(None)]).is_some());
        assert!(check(config(), &[counted, back(Some(B))]).is_some());
        assert_eq!(check(config(), &[back(Some(B))]), None);
    }
}
