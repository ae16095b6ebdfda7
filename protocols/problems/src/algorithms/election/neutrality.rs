//! Tests that no rule depends on the order of options or ballots, and published profiles whose winner
//! depends on a convention.

use proptest::prelude::*;

use super::borda::Borda;
use super::profile::WEIGHT_MAX;
use super::tests::{options, ranking};
use super::*;

/// How a drawn voter likes an option: 0 leaves it out.
const LEVELS: u8 = 5;

/// What a voter that likes the options so much casts, in this form.
fn ballot(levels: &[u8], form: Form) -> Ballot {
    let at = move |level: u8| (0..levels.len()).filter(move |option| levels[*option] == level);
    match form {
        Form::Ranking => {
            let ranks: Vec<Options> = (1..LEVELS).rev().map(|level| at(level).collect()).collect();
            Ballot::Ranking(Ranking::from_ranks(&ranks).expect("each option once"))
        }
        Form::Approval => Ballot::Approval((3..LEVELS).flat_map(at).collect()),
        Form::Scores { most } => {
            let points: Vec<u8> = levels.iter().map(|level| (*level).min(most)).collect();
            Ballot::Scores(Scores::new(&points).expect("few options"))
        }
    }
}

/// What a rule makes of voters who like each option so much.
fn outcome<'a>(
    rule: &Kind,
    conventions: Conventions,
    options: usize,
    voters: impl Iterator<Item = (&'a [u8], Voter)>,
) -> ElectionResult {
    let mut profile = Profile::new(options, rule.form(), 30).read_by(conventions);
    for (levels, voter) in voters {
        profile.cast(ballot(levels, rule.form()), voter).expect("a ballot that counts");
    }
    rule.outcome(&profile)
}

/// All conventions under which ballots can share ranks.
pub(super) fn conventions() -> impl Iterator<Item = Conventions> {
    [Unranked::Last, Unranked::Absent].into_iter().flat_map(|unranked| {
        [Equal::Full, Equal::Split].into_iter().flat_map(move |equal| {
            [Strength::Winning, Strength::Margins].map(|strength| Conventions {
                unranked,
                equal,
                strength,
            })
        })
    })
}

/// The first rule and convention whose outcome is another one once the options are listed in this
/// order and the ballots backwards.
fn dependence(
    rules: &[Kind],
    all: &[Conventions],
    voters: &[(Vec<u8>, Voter)],
    order: &[usize],
) -> Option<String> {
    let renamed: Vec<(Vec<u8>, Voter)> = voters
        .iter()
        .rev()
        .map(|(levels, voter)| (order.iter().map(|option| levels[*option]).collect(), *voter))
        .collect();
    let of = order.len();
    for (rule, conventions) in rules.iter().flat_map(|rule| all.iter().map(move |it| (rule, *it))) {
        let cast = voters.iter().map(|(levels, voter)| (levels.as_slice(), *voter));
        let before = outcome(rule, conventions, of, cast);
        let cast = renamed.iter().map(|(levels, voter)| (levels.as_slice(), *voter));
        let after = outcome(rule, conventions, of, cast);
        let back = |found: &Options| found.iter().map(|place| order[place]).collect::<Options>();
        let is_same = back(&after.winners) == before.winners
            && after.order.iter().map(back).eq(before.order.iter().copied())
            && order
                .iter()
                .enumerate()
                .all(|(place, option)| after.scores.get(place) == before.scores.get(*option));
        if !is_same {
            return Some(format!("{rule}, {conventions:?}: {before:?}, then {after:?}"));
        }
    }
    None
}

/// Every rule of the list, and those that are written in a second way.
fn rules() -> Vec<Kind> {
    let others = ["majority(all)", "supermajority(2/3, all)", "unanimity(all)", "veto(schulze)"];
    let names = Kind::ALL.iter().map(|(name, _)| *name).chain(others);
    names.map(|name| name.parse().expect("a rule")).collect()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: sampling::size(20, 400),
        failure_persistence: None,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1882),
        ..ProptestConfig::default()
    })]

    #[test]
    fn no_rule_depends_on_the_order_of_options_or_ballots(
        voters in prop::collection::vec(
            (prop::collection::vec(0..LEVELS, 5), 1_u32..4, prop::bool::weighted(0.1)),
            1..9,
        ),
        order in Just((0..5).collect::<Vec<usize>>()).prop_shuffle(),
        left_out in 0_usize..4,
    ) {
        let order: Vec<usize> = order.into_iter().filter(|option| *option < 5 - left_out).collect();
        let voters: Vec<(Vec<u8>, Voter)> = voters
            .into_iter()
            .map(|(levels, weight, has_veto)| {
                (levels[..order.len()].to_vec(), Voter { weight, has_veto })
            })
            .collect();
        let all: Vec<Conventions> = conventions().collect();
        prop_assert_eq!(dependence(&rules(), &all, &voters, &order), None);
    }
}

#[test]
fn ranking_equal_options_in_the_order_of_the_list_is_caught() {
    let listed = [Conventions { equal: Equal::Listed, ..Conventions::default() }];
    let voters = [(vec![2, 2, 1], Voter::PLAIN)];
    for rule in ["plurality", "borda", "schulze", "instant-runoff", "coombs"] {
        let rule = [rule.parse().expect("a rule")];
        assert!(dependence(&rule, &listed, &voters, &[1, 0, 2]).is_some(), "{rule:?}");
        assert_eq!(dependence(&rule, &listed, &voters, &[0, 1, 2]), None, "the order is the same");
    }
}

#[track_caller]
fn elects(rule: &str, conventions: Conventions, ballots: &[(u32, &str)], winners: &str) {
    let rule: Kind = rule.parse().expect("a rule");
    let electorate = ballots.iter().map(|(weight, _)| u64::from(*weight)).sum();
    let of = ballots.iter().flat_map(|(_, ballot)| ballot.bytes()).max().expect("an option");
    let of = usize::from(of - b'A') + 1;
    let mut profile = Profile::new(of, rule.form(), electorate).read_by(conventions);
    for (weight, ballot) in ballots {
        let ranks: Vec<Options> = ballot.split('>').map(options).collect();
        let ballot = Ballot::Ranking(Ranking::from_ranks(&ranks).expect("each option once"));
        profile.cast(ballot, Voter::weighing(*weight)).expect("a ballot that counts");
    }
    assert_eq!(rule.outcome(&profile).winners, options(winners), "{rule}, {conventions:?}");
}

#[test]
fn schulzes_example_has_another_winner_by_margins_than_by_winning_votes() {
    // Schulze (2011): the example on which measures of the strength of a defeat differ.
    let ballots = [
        (6, "A>B>C>D"),
        (8, "AB>CD"),
        (8, "AC>BD"),
        (18, "AC>D>B"),
        (8, "ACD>B"),
        (40, "B>ACD"),
        (4, "C>B>D>A"),
        (9, "C>D>A>B"),
        (8, "CD>AB"),
        (14, "D>A>B>C"),
        (11, "D>B>C>A"),
        (4, "D>C>A>B"),
    ];
    let by = |strength| Conventions { strength, ..Conventions::default() };
    elects("schulze", by(Strength::Margins), &ballots, "A");
    elects("schulze", by(Strength::Winning), &ballots, "D");
}

#[test]
fn a_majoritys_shared_favourite_wins_a_run_off_only_if_shared_places_count_in_full() {
    // Delemazure and Peters (2024): where first places are split, a run-off can strike what a
    // majority puts first. Here 60 of 100 voters put A first, each beside another option.
    let ballots = [(30, "AB"), (30, "AC"), (22, "B"), (18, "C")];
    let by = |equal| Conventions { equal, ..Conventions::default() };
    elects("instant-runoff", by(Equal::Full), &ballots, "A");
    elects("instant-runoff", by(Equal::Split), &ballots, "B");
}

#[test]
fn a_majority_that_ranks_its_favourite_alone_wins_only_if_the_others_are_below_it() {
    // The published profile on which Borda's count and a majority differ (see `published`), with
    // the 60 voters for B naming nobody else.
    let ballots = [(60, "B"), (25, "A>C>D>B"), (15, "A>D>C>B")];
    let by = |unranked| Conventions { unranked, ..Conventions::default() };
    for rule in ["condorcet", "schulze", "minimax", "kemeny", "ranked-pairs"] {
        elects(rule, by(Unranked::Last), &ballots, "B");
        elects(rule, by(Unranked::Absent), &ballots, "A");
    }
}

#[test]
fn bordas_points_follow_the_conventions() {
    let points = |unranked, equal, ranks: &[&str]| {
        let conventions = Conventions { unranked, equal, ..Conventions::default() };
        let mut profile = Profile::new(4, Form::Ranking, 1).read_by(conventions);
        let ranks: Vec<Options> = ranks.iter().copied().map(options).collect();
        let ballot = Ballot::Ranking(Ranking::from_ranks(&ranks).expect("each option once"));
        profile.cast(ballot, Voter::PLAIN).expect("counts");
        Borda.outcome(&profile).scores
    };
    // In half points: 6, 4, 2 and 0 for four places.
    assert_eq!(points(Unranked::Last, Equal::Split, &["A", "BC", "D"]), [6, 3, 3, 0]);
    assert_eq!(points(Unranked::Last, Equal::Full, &["A", "BC", "D"]), [6, 4, 4, 0]);
    assert_eq!(points(Unranked::Last, Equal::Split, &["A"]), [6, 2, 2, 2]);
    assert_eq!(points(Unranked::Last, Equal::Full, &["A"]), [6, 4, 4, 4]);
    // Half a point for each option with which there is no comparison.
    assert_eq!(points(Unranked::Absent, Equal::Split, &["A"]), [3, 3, 3, 3]);
    assert_eq!(points(Unranked::Absent, Equal::Split, &["A", "B"]), [4, 2, 3, 3]);
}

#[test]
fn shared_ranks_are_kept_told_and_told_apart() {
    let both = Ranking::from_ranks(&["B", "AC"].map(options)).expect("each option once");
    assert_eq!(format!("{both:?}"), "BA=C");
    assert_eq!(both.ranks().collect::<Vec<_>>(), ["B", "AC"].map(options));
    assert!(both.prefers(1, 0) && !both.prefers(0, 2) && !both.prefers(2, 0) && both.prefers(2, 3));
    assert_eq!(
        (both.top_of(options("ACD")), both.best_of(options("ACD"))),
        (options("AC"), Some(0))
    );
    assert_eq!(both.in_listed_order(), ranking("BAC"));
    assert_ne!(both, ranking("BAC"));
    let twice = Ranking::from_ranks(&["AB", "B"].map(options));
    assert_eq!(twice, Err(Spoilt::ListedTwice { option: 1 }));
    let all = Ranking::from_ranks(&[Options::all(16)]).expect("sixteen");
    assert_eq!(all.ranks().collect::<Vec<_>>(), [Options::all(16)]);
    assert!(size_of::<Ranking>() <= 16);
}

#[test]
fn ballots_that_weigh_more_than_can_be_counted_exactly_are_refused() {
    let mut profile = Profile::new(2, Form::Ranking, WEIGHT_MAX);
    let heaviest = Voter::weighing(u32::MAX);
    let fit = WEIGHT_MAX / u64::from(u32::MAX);
    for _ in 0..fit {
        profile.cast(Ballot::Ranking(ranking("A")), heaviest).expect("it fits");
    }
    let before = profile.clone();
    let error = profile.cast(Ballot::Ranking(ranking("A")), heaviest).expect_err("too heavy");
    assert!(error.to_string().ends_with("at most 2^40"), "{error}");
    assert_eq!(profile, before);
    assert_eq!(Electorate::default().weight(u32::MAX), u64::from(u32::MAX), "no voter is visited");
}
