//! The designs that `compare decision` searches, the baseline of a vote, and its two kinds of error.

use serde_json::Value as Json;

use crate::driver::Desk;

/// The name, the competence and the price of each agent, from the best.
type Team<'a> = &'a [(&'a str, f64, f64)];

const THREE: Team<'_> = &[("big", 0.9, 0.25), ("mid", 0.88, 0.03), ("small", 0.86, 0.01)];
const FIVE: Team<'_> = &[
    ("a", 0.93, 0.4),
    ("b", 0.84, 0.05),
    ("c", 0.78, 0.06),
    ("d", 0.74, 0.01),
    ("e", 0.66, 0.004),
];

fn words(team: Team<'_>) -> String {
    let list = |of: fn(&(&str, f64, f64)) -> String| Vec::from_iter(team.iter().map(of)).join(",");
    format!(
        "agents={} competence={} price={} thinking=2s..4s",
        list(|it| it.0.to_owned()),
        list(|it| format!("{}%", (it.1 * 100.0).round())),
        list(|it| it.2.to_string())
    )
}

fn compare(desk: &Desk, words: &str) -> Json {
    let line = format!("compare decision {words} --format json --no-fail");
    serde_json::from_str(&desk.synod(&Vec::from_iter(line.split(' '))).exits(0).out).unwrap()
}

fn cell<'a>(all: &'a Json, coordinator: &str, condition: &str) -> &'a Json {
    let mut cells = all["cells"].as_array().unwrap().iter();
    cells
        .find(|it| it["coordinator"] == coordinator && it["condition"] == condition)
        .expect(coordinator)
}

/// The mean of each of these columns over the runs that have a value.
pub(crate) fn means<const N: usize>(desk: &Desk, line: &str, columns: [&str; N]) -> [f64; N] {
    desk.says(line, 0, "");
    let table = desk.text("results/latest/runs.csv");
    let rows: Vec<std::collections::BTreeMap<String, String>> =
        csv::Reader::from_reader(table.as_bytes()).deserialize().map(Result::unwrap).collect();
    columns.map(|column| {
        let values = Vec::from_iter(rows.iter().filter_map(|row| row[column].parse::<f64>().ok()));
        values.iter().sum::<f64>() / values.len() as f64
    })
}

#[track_caller]
pub(crate) fn within(found: f64, exact: f64, tolerance: f64) {
    assert!((found - exact).abs() <= tolerance, "{found} is not {exact}");
}

/// The exact accuracy and cost of groups that are asked in turn, for two options.
fn closed_form(team: Team<'_>, groups: &[Vec<usize>], weights: &[f64]) -> (f64, f64) {
    let (mut right, mut cost) = (0.0, 0.0);
    for world in 0..1_u32 << team.len() {
        let sign = |agent: usize| if world >> agent & 1 == 1 { 1.0 } else { -1.0 };
        let chance: f64 = (0..team.len()).map(|it| 0.5 + sign(it) * (team[it].1 - 0.5)).product();

        let mut asked: Vec<usize> = Vec::new();
        for group in groups {
            asked.extend(group);
            if asked.iter().map(|it| sign(*it)).sum::<f64>().abs() >= groups[0].len() as f64 {
                break;
            }
        }
        let margin: f64 = asked.iter().map(|it| sign(*it) * weights[*it]).sum();
        let best = *asked.iter().min().unwrap();
        right += chance * f64::from(margin > 0.0 || margin == 0.0 && sign(best) > 0.0);
        cost += chance * asked.iter().map(|it| team[*it].2).sum::<f64>();
    }
    (right, cost)
}

/// Every way to put some of the agents into groups, with as many groups as agents.
fn all_groups(agents: usize) -> impl Iterator<Item = Vec<Vec<usize>>> {
    (1..(agents + 1).pow(agents as u32)).map(move |code| {
        let group = |agent: usize| code / (agents + 1).pow(agent as u32) % (agents + 1);
        let members = |number| Vec::from_iter((0..agents).filter(|it| group(*it) == number));
        (1..=agents).map(members).filter(|it| !it.is_empty()).collect()
    })
}

fn check_frontier(team: Team<'_>, runs: u32) {
    let all = compare(
        &Desk::new(&format!("frontier-{}", team.len())),
        &format!("{} seeds={runs}", words(team)),
    );
    let frontier = all["frontier"].as_array().unwrap();
    let number = |it: &Json| it.as_f64().unwrap();

    for found in frontier {
        let names: Vec<Vec<String>> = serde_json::from_value(found["ask"].clone()).unwrap();
        let place = |name: &String| team.iter().position(|it| it.0 == name).unwrap();
        let groups = Vec::from_iter(names.iter().map(|it| it.iter().map(place).collect()));
        let weights =
            serde_json::from_value(found["weights"].clone()).unwrap_or(vec![1.0; team.len()]);
        let (right, cost) = closed_form(team, &groups, &weights);
        within(number(&found["correct_ratio"]), right, 0.01);
        within(number(&found["cost"]), cost, 0.04 * cost);

        if let Some(name) = found["coordinator"].as_str() {
            let (cell, spread) = (cell(&all, name, "no fault"), 4.0 / f64::from(runs).sqrt());
            within(
                number(&cell["correct_ratio"]),
                right,
                spread * (right * (1.0 - right)).sqrt() + 0.01,
            );
            within(number(&cell["cost"]), cost, 2.0 * spread * cost);
        }
    }

    let odds = Vec::from_iter(team.iter().map(|it| libm::log(it.1 / (1.0 - it.1))));
    for groups in all_groups(team.len()) {
        for weights in [vec![1.0; team.len()], odds.clone()] {
            let (right, cost) = closed_form(team, &groups, &weights);
            let matches = |it: &Json| {
                number(&it["cost"]) <= 1.03 * cost
                    && number(&it["correct_interval"][1]) + 0.003 >= right
            };
            assert!(frontier.iter().any(matches), "{groups:?} {weights:?}: {right} for {cost}");
        }
    }
}

#[test]
fn no_design_of_three_agents_beats_the_frontier() {
    check_frontier(THREE, 40);
}

#[test]
#[ignore = "long: a thousand runs of each design"]
fn no_design_of_five_agents_beats_the_frontier() {
    check_frontier(FIVE, 1_000);
}

#[test]
fn a_recommendation_survives_an_outage_or_says_that_none_does() {
    let desk = Desk::new("design-outage");
    let team = "agents=big,mid,other competence=90%,85%,83% thinking=10s seeds=40";
    let all = compare(&desk, &format!("{team} provider=x,x,y"));
    let answer = all["answer"].as_str().unwrap();
    assert!(answer.contains("every failure that was tried: cascade"), "{answer}");
    assert!(answer.contains("if no agent can lie: fallback (big → other;"), "{answer}");

    // A refusal takes seconds, so nobody waits for the deadline of 11 s.
    let time = cell(&all, "fallback", "provider down")["time_ms"].as_f64().unwrap();
    within(time, 13_000.0, 1_600.0);
    // Without `big`, the other two are often tied.
    assert_eq!(cell(&all, "orchestrator", "crash")["undecided_ratio"], 0.0);

    let said = format!("compare decision {team} provider=x");
    desk.says(&said, 0, "No design survives every failure: none also works with a provider down");
}

/// `lucky` is right on just the questions on which agents are chosen, so a report on those would flatter it.
#[test]
fn recorded_designs_are_scored_on_other_questions() {
    let desk = Desk::new("design-recorded");
    let is_chosen = |name: &str| sim_core::digest::Digest::of(name).count_ones().is_multiple_of(2);
    let (mut table, mut scored) = ("question,truth,lucky,steady,weak\n".to_owned(), 0);
    for number in 0..70 {
        let name = format!("q{number}");
        let answers = [is_chosen(&name), number % 5 > 0, number % 3 > 0];
        table += &format!("{name},A,{}\n", answers.map(|it| if it { "A" } else { "B" }).join(","));
        scored += u64::from(!is_chosen(&name));
    }
    desk.put("it.csv", table);

    let all = compare(&desk, "it.csv");
    let single = cell(&all, "single agent", "no fault");
    assert_eq!(
        (single["runs"].as_u64(), single["correct_ratio"].as_f64()),
        (Some(scored), Some(0.0))
    );
    for found in all["frontier"].as_array().unwrap() {
        if let Some(name) = found["coordinator"].as_str() {
            let simulated = cell(&all, name, "no fault")["correct_ratio"].as_f64().unwrap();
            within(simulated, found["correct_ratio"].as_f64().unwrap(), 1e-9);
        }
    }
}

#[test]
fn a_cascade_needs_no_recorded_answers_and_notices_a_crash() {
    let desk = Desk::new("design-cascade");
    let line = "consensus-voting agents=a,b,c competence=100% price=1,2,10 thinking=5s cascade=a,b,c seeds=3";
    assert_eq!(means(&desk, line, ["right_ratio", "price_units"]), [1.0, 3.0]);
    assert_eq!(
        means(&desk, &format!("{line} crash=b at=0s"), ["right_ratio", "price_units"]),
        [1.0, 13.0]
    );
}

#[test]
fn the_best_agent_alone_has_none_of_the_handicaps_of_its_team() {
    let desk = Desk::new("design-baseline");
    let team =
        "consensus-voting agents=a,b,c,d,e,f competence=80% thinking=10s call_errors=40% seeds=100";
    let [alone] = means(&desk, &format!("{team} ask=a quorum=1 deadline=1h"), ["right_ratio"]);
    within(alone, 0.8 * (1.0 - 0.4_f64.powi(3)), 0.15);
    for handicap in
        ["rate_limit=3/min deadline=30s rule=plurality", "provider=x,y provider_down=x", "ask=b,c"]
    {
        assert_eq!(
            means(&desk, &format!("{team} {handicap}"), ["best_agent_right_ratio"]),
            [alone],
            "{handicap}"
        );
    }
}

#[test]
fn recorded_agents_are_compared_on_the_questions_that_they_share() {
    let desk = Desk::new("design-shared");
    let table = |asked_of_large: usize| {
        let small = (0..60).map(|it| format!("q{it},small,{},A\n", ["A", "B"][it % 2]));
        let large = (0..asked_of_large).map(|it| format!("q{it},large,A,A\n"));
        format!("question,agent,answer,truth\n{}", String::from_iter(small.chain(large)))
    };
    desk.put("few.csv", table(5));
    desk.says("few.csv", 3, "only 5 of 60 questions have a row for every agent");
    desk.says("few.csv answers.missing=failed", 0, "60 questions");
    desk.put("some.csv", table(24));
    desk.says("some.csv", 0, "large ✓ 24 (100 %)");
}

#[test]
fn both_errors_of_an_approval_are_shown() {
    let desk = Desk::new("design-errors");
    let line = "m-of-n-approval agents=5 quorum=2 competence=75%";
    let columns = [
        "false_approval_ratio",
        "false_rejection_ratio",
        "best_agent_false_approval_ratio",
        "wrong_ratio",
    ];
    let [passed, refused, alone, wrong] =
        means(&desk, &format!("{line} bad_changes=90% seeds=600"), columns);

    // Two of five err on a bad change, or four on a good one.
    let exact = 1.0 - 0.75_f64.powi(5) - 5.0 * 0.25 * 0.75_f64.powi(4);
    within(passed, exact, 0.07);
    within(refused, 0.0156, 0.05);
    within(alone, 0.25, 0.06);
    within(wrong, 0.9 * exact, 0.07);

    let said =
        desk.says(&format!("{line} seeds=20"), 0, "of the bad changes pass (best one alone:");
    assert!(said.out.contains("bad_changes=50%"), "{said:?}");
    desk.says(
        "compare decision agents=3 options=approve,reject seeds=20",
        0,
        "bad passed good refused",
    );
    desk.says("consensus-voting agents=3 competence=70% bad_changes=10%", 3, "passing=OPTION");
}

#[test]
fn assumptions_that_decide_a_result_are_named() {
    let desk = Desk::new("design-assumed");
    desk.says("voting agents=3 competence=72% correlation=30% seeds=2", 0, "one shared source");
    let line = "security-manager agents=planner,coder,tester,browser byzantine=browser seeds=1";
    desk.says(line, 0, "administrator: planner and browser");
}

/// Without any time to think, the ballot of the last group often arrives first.
#[test]
fn a_ballot_that_overtakes_an_earlier_group_does_not_decide() {
    let line = "consensus-voting agents=x,a,b,c opinions=A,A,B,C ask=[[a,b],[c]] seeds=30";
    assert_eq!(means(&Desk::new("design-race"), line, ["undecided_ratio"]), [1.0]);
}

#[test]
fn a_number_of_options_is_not_taken_for_one_option() {
    Desk::new("design-options").says(
        "consensus-voting competence=60% options=4",
        3,
        "name each option",
    );
}
