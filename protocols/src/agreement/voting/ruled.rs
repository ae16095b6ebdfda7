//! Voting under the rules of elections: ballots, early ends, weights, and what is not counted.

use sampling::{sample, size};
use sim_core::id::{ClientId, OpId};
use sim_core::message::{Forger, Lie, Message as _};
use sim_core::rng::{Draw, Random as _, Stream, Streams};
use sim_core::test_cluster::TestCluster;

use super::tests::orders;
use super::*;
use crate::algorithms::election::Conventions;
use crate::algorithms::election::{Ballot, Form as BallotForm, Kind, Profile, Rule as _};
use crate::algorithms::election::{Electorate as Voters, Equal, Strength, Unranked, Voter};
use crate::problem::decision::Opinion;

const RULES: [&str; 22] = [
    "majority",
    "majority(all)",
    "supermajority(2/3)",
    "unanimity",
    "plurality",
    "approval",
    "score",
    "star",
    "majority-judgement",
    "borda",
    "condorcet",
    "copeland",
    "minimax",
    "kemeny",
    "schulze",
    "ranked-pairs",
    "split-cycle",
    "nanson",
    "baldwin",
    "coombs",
    "instant-runoff",
    "quorum(1/2, veto(plurality))",
];

type Test = TestCluster<Voting>;

fn under(rule: &str) -> Config {
    Config { rule: Some(rule.parse().expect("a rule")), ..Config::default() }
}

fn draws(member: u64) -> Draw {
    Streams::new(7).key(Stream::Application).member(member)
}

fn ask(test: &mut Test, node: u32, opinion: Opinion) {
    let op = OpId { client: ClientId(node), sequence: 0 };
    test.request(node, op, Propose { choice: opinion.favourite(), opinion });
}

fn conclusion(test: &Test, node: u32) -> Option<Conclusion> {
    test.state(node).outcome.map(Settled::conclusion)
}

/// An agent that ranks three options in this order.
fn ranks(order: [u8; 3]) -> Opinion {
    Opinion::ranking_evenly(&order.map(|index| Choice::new(index, 3)))
}

/// An agent that wants this one of three.
fn wants(index: u8) -> Opinion {
    Opinion::plain(Choice::new(index, 3))
}

const fn decided(index: u8) -> Option<Conclusion> {
    Some(Conclusion::Decided(Choice::new(index, 3)))
}

const UNDECIDED: Option<Conclusion> = Some(Conclusion::Undecided);

/// Delivers everything, in an order that is drawn.
fn settle_in_any_order(test: &mut Test, draw: &mut Draw) {
    while !test.in_flight().is_empty() {
        let place = draw.below(test.in_flight().len() as u64) as usize;
        let (from, to) = (test.in_flight()[place].from, test.in_flight()[place].to);
        test.deliver(from.0, to.0);
    }
}

/// Lets agents that gossip push as often as they will.
fn push_to_the_end(test: &mut Test, n: u32) {
    let pushes = |test: &Test, node: u32| test.timers(node).contains(&Timer::Push);
    while let Some(node) = (0..n).find(|node| pushes(test, *node)) {
        test.fire(node, Timer::Push);
        settle_in_any_order(test, &mut draws(0));
    }
}

fn vote(config: &Config, opinions: &[Opinion]) -> Test {
    let mut test = Test::new(opinions.len() as u32, config.clone());
    for (node, opinion) in (0..).zip(opinions) {
        ask(&mut test, node, *opinion);
    }
    settle_in_any_order(&mut test, &mut draws(0));
    test
}

/// What the rule finds on the ballots of all, counted in one place.
fn at_once(config: &Config, opinions: &[Opinion]) -> Option<Conclusion> {
    let rule = config.rule.as_ref()?;
    let mut profile = Profile::new(3, rule.form(), opinions.len() as u64);
    for opinion in opinions {
        let vote = Vote::filled_as(config.filling, Conventions::default(), rule.form(), opinion)?;
        let Vote::Ballot { ballot, .. } = vote else { return None };
        profile.cast(ballot, Voter::PLAIN).expect("of the form");
    }
    let winner = config.tie().decide(rule.outcome(&profile).winners, 0);
    winner.map_or(UNDECIDED, |index| decided(index as u8))
}

#[test]
fn in_every_form_and_order_all_decide_what_the_rule_finds_on_all_ballots() {
    let mut outcomes = sim_core::map::SortedSet::new();
    let pairs = RULES.iter().flat_map(|rule| FORMS.map(|form| (*rule, form)));
    for ((rule, form), first) in pairs.zip((0..40_u64).step_by(2).cycle()) {
        for case in size(first..first + 2, 0..40) {
            let draw = &mut draws(case);
            let tie = if case % 2 == 0 { Tie::First } else { Tie::Undecided };
            let config = Config { form, tie, ..under(rule) };
            let opinions: Vec<Opinion> = (0..4)
                .map(|_| {
                    let worth = [0; 3].map(|_: u8| draw.below(101) as u8);
                    Opinion::valuing(&worth)
                })
                .collect();
            let mut test = Test::new(4, config.clone());
            for (node, opinion) in (0..).zip(&opinions) {
                ask(&mut test, node, *opinion);
            }
            settle_in_any_order(&mut test, draw);
            push_to_the_end(&mut test, 4);
            let expected = at_once(&config, &opinions);
            for node in 0..4 {
                assert_eq!(conclusion(&test, node), expected, "{rule}, {form:?}, {opinions:?}");
            }
            assert_eq!(test.violations(), [], "{rule}, {form:?}, {opinions:?}");
            outcomes.insert(format!("{expected:?}"));
        }
    }
    assert_eq!(outcomes.len(), 4, "every option wins somewhere, and nobody: {outcomes:?}");
}

const FORMS: [Form; 4] = [Form::AllToAll, Form::Collector, Form::Gossip, Form::Reliable];

#[test]
fn a_vote_ends_when_the_ballots_that_are_out_cannot_change_it_and_not_before() {
    for (rule, opinions, in_time) in [
        ("plurality", [0, 0, 0, 1, 1], 3),
        ("plurality", [0, 1, 0, 0, 1], 4),
        ("plurality", [0, 1, 0, 1, 2], 5),
        // Three ballots put A nine half points ahead, and two more can take eight of them.
        ("borda", [0, 0, 0, 0, 1], 3),
        ("unanimity", [0, 1, 0, 0, 0], 2),
    ] {
        let mut test = Test::new(5, Config { tie: Tie::First, ..under(rule) });
        for (node, index) in (0..5).zip(opinions) {
            let is_over = conclusion(&test, 0).is_some();
            assert_eq!(is_over, node >= in_time, "{rule} of {opinions:?} with {node} ballots");
            let vote = test.state(0).heard.len();
            assert_eq!(vote, node as usize);
            match node {
                0 => ask(&mut test, 0, wants(index)),
                _ => {
                    let form = under(rule).rule.expect("it has one").form();
                    let vote = Vote::filled(form, &wants(index)).expect("few options");
                    test.inject(node, 0, Message::Ballot { vote });
                }
            }
        }
        assert!(conclusion(&test, 0).is_some());
        let is_early = test.transcript().contains("early_finalisation");
        assert_eq!(is_early, in_time < 5);
        assert_eq!(test.violations(), []);
    }
}

#[test]
fn what_was_received_at_the_timeout_decides_nothing_but_for_the_control() {
    for (electorate, expected) in
        [(Electorate::All, UNDECIDED), (Electorate::Reachable, decided(0))]
    {
        let mut test = Test::new(5, Config { electorate, ..under("plurality") });
        (0..2).for_each(|node| ask(&mut test, node, wants(0)));
        test.deliver_all(&[0, 1]);
        assert_eq!(conclusion(&test, 0), None);
        test.fire(0, Timer::GiveUp);
        assert_eq!(conclusion(&test, 0), expected);
        assert_eq!(test.violations(), []);
    }
}

#[test]
fn who_abstains_sends_a_blank_ballot_to_a_rule_and_learns_the_outcome() {
    for config in [Config::default(), under("majority"), under("plurality")] {
        let opinions = [wants(1), wants(1), wants(1), wants(0).withheld()];
        let test = vote(&config, &opinions);
        for node in 0..4 {
            assert_eq!(conclusion(&test, node), decided(1), "{:?}", config.rule);
        }
        assert_eq!(test.state(0).tally.voters().min(3), test.state(0).tally.ballots());
        assert_eq!(test.transcript().contains("n3 Send"), config.rule.is_some());
    }
}

#[test]
fn a_ballot_weighs_what_its_voter_does_and_if_asked_for_as_much_as_it_is_sure() {
    let doubtful = |index| wants(index).sure(40);
    let opinions = [wants(0), wants(0), doubtful(1), doubtful(1), doubtful(1)];
    let test = |config: Config| vote(&config, &opinions);
    assert_eq!(conclusion(&test(under("plurality")), 0), decided(1));
    let confidence = Config { confidence: true, ..under("plurality") };
    assert_eq!(conclusion(&test(confidence), 0), decided(0));
    let voters = Voters { weights: vec![2, 2], veto: Vec::new() };
    assert_eq!(conclusion(&test(Config { voters, ..under("plurality") }), 4), decided(0));
    let voters = Voters { weights: Vec::new(), veto: vec![0] };
    assert_eq!(conclusion(&test(Config { voters, ..under("veto(plurality)") }), 4), {
        // The holder of the veto ranks the winner last.
        Some(Conclusion::Undecided)
    });
}

#[test]
fn ballots_say_what_the_opinion_does_in_the_form_that_the_rule_reads() {
    let opinion = Opinion::valuing(&[40, 80, 39]);
    let said = |form| match Vote::filled(form, &opinion) {
        Some(Vote::Ballot { ballot, .. }) => format!("{ballot:?}"),
        other => panic!("{other:?}"),
    };
    assert_eq!(said(BallotForm::Ranking), "Ranking(BAC)");
    // 39 is less than half of 80.
    assert_eq!(said(BallotForm::Approval), "Approval({'A', 'B'})");
    let points = said(BallotForm::Scores { most: 5 });
    assert!(points.starts_with("Scores(Scores([2, 4, 2, 0,"), "{points}");
    let of_many = Opinion::plain(Choice::new(3, 17));
    assert_eq!(Vote::filled(BallotForm::Approval, &of_many), None);
}

#[test]
fn a_ballot_is_told_as_what_it_is_and_in_a_record_weighs_what_it_was_counted_for() {
    use sim_core::report::Block;

    let opinion = Opinion::valuing(&[40, 80, 39]);
    let said = |form| {
        let vote = Vote::filled(form, &opinion).expect("few options");
        vote.told(|place| Choice::new(place as u8, 3).to_string())
    };
    assert_eq!(said(BallotForm::Ranking), "B > A > C");
    assert_eq!(said(BallotForm::Approval), "A, B", "no order is said");
    assert_eq!(said(BallotForm::Scores { most: 5 }), "B 4, A 2, C 2");
    // Two doubtful agents against one: 40 and 40 are less than 100.
    let config = Config { confidence: true, ..under("plurality") };
    let opinions = [wants(1).sure(40), wants(0), wants(1).sure(40)];
    let test = vote(&config, &opinions);
    assert_eq!(conclusion(&test, 0), decided(0));
    let nodes: Vec<_> = (0..3).map(|node| (NodeId(node), test.state(node).clone())).collect();
    let sections = Voting::report(&config, Cluster { n: 3 }, &nodes);
    let of = |title: &str| sections.iter().find(|section| section.title == title).expect("there");
    let weights = of("Ballots").blocks.iter().find_map(|block| match block {
        Block::Table { rows, .. } => {
            Some(rows.iter().map(|row| row[2].clone()).collect::<Vec<_>>())
        }
        Block::Text(_) => None,
    });
    assert_eq!(weights.expect("a table"), ["40", "100", "40"]);
    // Nobody becomes surer by voting otherwise: only the one who is sure can change it.
    let Block::Text(changed) = &of("What would have changed the result").blocks[1] else {
        panic!("no text")
    };
    assert!(changed.starts_with("At least 1 of 3 ballots: with n1 voting "), "{changed}");
    let Block::Text(rule) = &of("Rule").blocks[0] else { panic!("no text") };
    assert!(rule.contains("A tie is no decision. The weight of a ballot"), "{rule}");
    assert!(rule.starts_with("The decision is the winner under plurality. "), "{rule}");
    let read = Config { equal: Equal::Full, strength: Strength::Winning, ..config };
    let told = " (equal = \"full\", strength = \"winning\")";
    assert_eq!(read.conventions().told(), told);
}

#[test]
fn late_repeated_and_contradicting_ballots_are_told_apart_and_none_of_them_is_counted() {
    let mut test = Test::new(4, under("majority"));
    let of = |opinion: &Opinion| Message::Ballot {
        vote: Vote::filled(BallotForm::Ranking, opinion).expect("few options"),
    };
    let marks = ["duplicate_ballot", "equivocation", "late_ballot"];
    let seen = |test: &Test| marks.map(|mark| test.transcript().matches(mark).count());
    test.inject(1, 0, of(&wants(0)));
    assert_eq!(seen(&test), [0, 0, 0]);
    test.inject(1, 0, of(&wants(0)));
    assert_eq!(seen(&test), [1, 0, 0]);
    // The same favourite, another second choice.
    test.inject(1, 0, of(&ranks([0, 2, 1])));
    assert_eq!((seen(&test), test.state(0).tally.ballots()), ([1, 1, 0], 1));
    test.inject(2, 0, of(&wants(0)));
    ask(&mut test, 0, wants(0));
    assert_eq!(conclusion(&test, 0), decided(0));
    test.inject(3, 0, of(&wants(1)));
    assert_eq!((seen(&test), test.state(0).tally.ballots()), ([1, 1, 1], 3));
    assert_eq!(test.violations(), []);
}

#[test]
fn who_counts_tells_of_each_ballot_that_had_not_come_when_the_wait_was_over() {
    let missing = |test: &Test| test.transcript().matches("missing_ballot").count();
    let mut test = Test::new(5, under("majority"));
    ask(&mut test, 0, wants(0));
    ask(&mut test, 3, wants(0));
    test.deliver(3, 0);
    assert_eq!(missing(&test), 0);
    test.fire(0, Timer::GiveUp);
    assert_eq!(missing(&test), 3);
    // Where one collects, the others wait for its word and miss nobody's ballot.
    let mut test = Test::new(5, Config { form: Form::Collector, ..under("majority") });
    for node in [0, 3] {
        ask(&mut test, node, wants(0));
        test.fire(node, Timer::GiveUp);
    }
    assert_eq!(missing(&test), 4);
}

#[test]
fn a_ballot_of_the_wrong_form_or_length_is_void_and_its_voter_has_voted() {
    let mut test = Test::new(2, under("majority"));
    ask(&mut test, 0, wants(0));
    test.inject(1, 0, Message::Ballot { vote: Vote::Choice(Choice::new(1, 3)) });
    assert_eq!(test.state(0).tally.ballots(), 2);
    assert_eq!(conclusion(&test, 0), decided(0));
    for ballot in [Ballot::bullet(1, BallotForm::Approval), Ballot::bullet(4, BallotForm::Ranking)]
    {
        let mut test = Test::new(2, under("majority"));
        ask(&mut test, 0, wants(0));
        let vote = Vote::Ballot { ballot, of: 3, confidence: 100 };
        test.inject(1, 0, Message::Ballot { vote });
        assert_eq!(conclusion(&test, 0), decided(0), "{ballot:?}");
    }
}

#[test]
fn a_lie_is_a_ballot_of_the_same_form_for_another_option() {
    let key = Streams::new(1).key(Stream::Adversary);
    for rule in RULES {
        let rule: Kind = rule.parse().expect("a rule");
        for member in 0..20 {
            let truth = Vote::filled(rule.form(), &ranks([2, 0, 1])).expect("few options");
            let forger = &mut Forger::without_keys(key.member(member));
            let lie = Message::Ballot { vote: truth }.forge(Lie::Content, forger);
            let Some(Message::Ballot { vote: lie }) = lie else { panic!("no lie") };
            assert_ne!(lie.top(), truth.top(), "{rule}");
            let Vote::Ballot { ballot, of, confidence } = lie else { panic!("{lie:?}") };
            assert_eq!((of, confidence, ballot.check(rule.form(), 3)), (3, 100, Ok(())));
        }
    }
}

#[test]
fn rules_that_weigh_compromises_promise_no_more_than_agreement() {
    use crate::problem::decision::{UNANIMITY, VALIDITY};

    let cluster = Cluster { n: 4 };
    for (rule, validity, unanimity) in [
        ("plurality", true, true),
        ("veto(instant-runoff)", true, true),
        ("schulze", false, true),
        ("coombs", false, true),
        ("star", false, false),
        ("majority-judgement", false, false),
        ("quorum(1/2, borda)", false, false),
        ("approval", false, false),
    ] {
        let promise = Voting::contract(&under(rule), cluster).promise;
        assert!(promise.includes(AGREEMENT));
        let kept = (promise.includes(VALIDITY), promise.includes(UNANIMITY));
        assert_eq!(kept, (validity, unanimity), "{rule}");
    }
}

#[test]
fn the_heaviest_may_be_the_liars() {
    let bound = |weights: &[u32]| {
        let voters = Voters { weights: weights.to_vec(), veto: Vec::new() };
        let config = Config { voters, ..under("supermajority(3/4, all)") };
        Voting::contract(&config, Cluster { n: 8 }).safety.byzantine
    };
    assert_eq!(bound(&[]), 3);
    assert_eq!(bound(&[3, 3]), 1);
    assert_eq!(bound(&[20]), 0);
}

#[test]
fn more_options_than_agents_rank_are_for_quorums_only() {
    use crate::problem::decision::RANKED_MAX;

    let of = |count: usize| Load {
        options: (0..count).map(|option| option.to_string()).collect(),
        ..Load::default()
    };
    let key = |config: &Config, load: &Load| Voting::load_error(config, load).map(|it| it.0);
    assert_eq!(key(&under("borda"), &of(RANKED_MAX)), None);
    assert_eq!(key(&under("borda"), &of(RANKED_MAX + 1)), Some("options"));
    assert_eq!(key(&Config::default(), &of(RANKED_MAX + 1)), None);
}

#[test]
fn a_rule_and_a_quorum_exclude_each_other_and_weights_need_a_rule() {
    let config_errors = |config: Config| -> Vec<String> {
        let found = Voting::config_errors(&config, Cluster { n: 4 });
        found.into_iter().filter(|found| !found.runnable).map(|found| found.path).collect()
    };
    let weighing =
        |weights: &[u32], veto: &[u32]| Voters { weights: weights.to_vec(), veto: veto.to_vec() };
    assert_eq!(config_errors(under("borda")), [""; 0]);
    let quorum = crate::algorithms::quorum::Rule::Count(3);
    assert_eq!(config_errors(Config { quorum, ..under("borda") }), ["quorum"]);
    assert_eq!(config_errors(Config { confidence: true, ..Config::default() }), ["confidence"]);
    let of = |voters| Config { voters, ..under("borda") };
    let without = Config { voters: weighing(&[2], &[]), ..Config::default() };
    assert_eq!(config_errors(without), ["voters"]);
    assert_eq!(config_errors(of(weighing(&[2, 0], &[3]))), [""; 0]);
    assert_eq!(config_errors(of(weighing(&[0; 4], &[]))), ["voters.weights"]);
    assert_eq!(config_errors(of(weighing(&[1; 5], &[]))), ["voters.weights"]);
    assert_eq!(config_errors(of(weighing(&[1_000_001], &[]))), ["voters.weights"]);
    assert_eq!(config_errors(of(weighing(&[], &[4]))), ["voters.veto"]);
}

/// The ballots of a vote with scores, as users convert them: what each candidate is worth to each
/// group of voters, and how many they are.
const SCORED: [(u32, [u8; 4]); 4] = [
    (27, [100, 40, 20, 0]),
    (26, [60, 100, 60, 20]),
    (24, [40, 20, 100, 40]),
    (23, [20, 0, 60, 100]),
];

/// Who wins among candidates that are listed in this order, by their numbers in [`SCORED`].
fn scored_winner(rule: &str, equal: Equal, order: [usize; 4]) -> Option<usize> {
    let voters = Voters { weights: SCORED.map(|(weight, _)| weight).to_vec(), veto: Vec::new() };
    let config = Config { voters, equal, ..under(rule) };
    let opinions = SCORED.map(|(_, worth)| Opinion::valuing(&order.map(|place| worth[place])));
    let decided = vote(&config, &opinions).state(0).outcome.expect("all have voted").decided;
    decided.map(|choice| order[choice.index()])
}

#[test]
fn converted_scores_have_one_winner_in_every_order_of_the_columns() {
    let orders = sample(8, orders(&[0, 1, 2, 3]));
    let orders: Vec<[usize; 4]> =
        orders.iter().map(|order| std::array::from_fn(|place| order[place] as usize)).collect();
    let mut listed = 0;
    for rule in RULES {
        let winners = |equal| -> sim_core::map::SortedSet<_> {
            orders.iter().map(|order| scored_winner(rule, equal, *order)).collect()
        };
        for equal in [Equal::Split, Equal::Full] {
            assert_eq!(winners(equal).len(), 1, "{rule}, {equal:?}");
        }
        listed += usize::from(winners(Equal::Listed).len() > 1);
    }
    assert!(listed > 3, "ranking equal scores as they are listed changes {listed} rules");
}

#[test]
fn equal_worth_shares_a_rank_and_what_is_worth_nothing_can_stay_off_the_ballot() {
    let opinion = Opinion::valuing(&[0, 80, 30, 30]);
    for (config, expected) in [
        (under("borda"), "B > C = D > A"),
        (Config { equal: Equal::Listed, ..under("borda") }, "B > C > D > A"),
        (Config { unranked: Unranked::Absent, ..under("borda") }, "B > C = D"),
    ] {
        let vote = config.vote(opinion.favourite(), &opinion).expect("it votes");
        assert_eq!(vote.told(|place| Choice::new(place as u8, 4).to_string()), expected);
    }
    let top =
        Vote::filled(BallotForm::Ranking, &Opinion::valuing(&[5, 9, 9])).expect("few options");
    assert_eq!((top.tops().len(), top.top()), (2, Some(Choice::new(1, 3))));
}

#[test]
fn how_ballots_are_read_needs_a_rule_and_what_was_stored_does_not() {
    let keys = |config: Config| -> Vec<String> {
        let found = Voting::config_errors(&config, Cluster { n: 4 });
        found.into_iter().map(|found| found.path).collect()
    };
    let plain = Config::default;
    assert_eq!(keys(Config { equal: Equal::Listed, ..plain() }), [""; 0]);
    assert_eq!(keys(Config { equal: Equal::Full, ..plain() }), ["equal"]);
    assert_eq!(keys(Config { unranked: Unranked::Absent, ..plain() }), ["unranked"]);
    assert_eq!(keys(Config { strength: Strength::Winning, ..plain() }), ["strength"]);
    assert_eq!(keys(Config { strength: Strength::Winning, ..under("minimax") }), [""; 0]);
}

#[test]
fn where_shared_first_places_count_in_full_no_liar_is_survived() {
    let bound = |equal| {
        let config = Config { equal, ..under("majority(all)") };
        Voting::contract(&config, Cluster { n: 4 }).safety.byzantine
    };
    assert_eq!((bound(Equal::Split), bound(Equal::Full)), (1, 0));
}

#[test]
fn more_voters_than_any_machine_holds_are_refused_at_once() {
    let keys = |config: &Config, n: u32| -> Vec<(String, bool)> {
        // Whoever visits every voter, or lists them, does not end in the time of a test.
        assert!(Voting::contract(config, Cluster { n }).safety.byzantine < n);
        let found = Voting::config_errors(config, Cluster { n });
        found.into_iter().map(|found| (found.path, found.runnable)).collect()
    };
    for form in FORMS {
        for config in
            [Config { form, ..under("majority(all)") }, Config { form, ..Config::default() }]
        {
            assert_eq!(keys(&config, 1_000_000_000), [("nodes".to_owned(), false)], "{form:?}");
            assert_eq!(keys(&config, 1_000), [], "{form:?}");
        }
    }
    let collected = Config { form: Form::Collector, ..under("borda") };
    assert_eq!(keys(&collected, 1_000_000), []);
}
