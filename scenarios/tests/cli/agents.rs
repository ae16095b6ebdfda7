//! The roles, and the questions that teams of agents ask of a vote.

use rayon::prelude::*;
use sampling::sample;
use scenarios::scenario::of_text;
use serde_json::Value as Json;

use crate::driver::Desk;

/// Each role with a part of its answer; `N` is the number of agents.
const ROLES: [(&str, &str); 7] = [
    ("byzantine-coordinator", "of N agents Byzantine, the honest ones all decide yes."),
    ("raft-manager", "With N agents, work stops for"),
    ("gossip-coordinator", "All N agents know it; in the median run by round"),
    ("consensus-builder", "The N agents all decide yes"),
    ("crdt-synchronizer", "The copies of all N agents are equal within"),
    ("quorum-manager", "of N: 0 % stale reads. The value is unavailable for"),
    ("security-manager", "impersonation on N agents with defences = all, 0 % succeed."),
];

/// The sentences under the table.
fn outcome(desk: &Desk, line: &str) -> String {
    let said =
        desk.synod(&Vec::from_iter(line.split(' ').chain(["--no-figures", "--format", "json"])));
    let document: Json = serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"));
    let sentences = document["conclusion"]["outcome"].as_array().expect("sentences");
    Vec::from_iter(sentences.iter().filter_map(Json::as_str)).join(" ")
}

/// The share in per cent that follows these words.
#[track_caller]
fn is_near(sentence: &str, before: &str, exact: f64) {
    let rest =
        sentence.split(before).nth(1).unwrap_or_else(|| panic!("no `{before}` in {sentence}"));
    let share: f64 = rest.split_whitespace().next().and_then(|it| it.parse().ok()).expect(sentence);
    // Three standard errors of 1,000 runs.
    let error = 300.0 * (exact / 100.0 * (1.0 - exact / 100.0) / 1_000.0).sqrt();
    assert!((share - exact).abs() <= error, "{exact} % is exact: {sentence}");
}

#[test]
#[ignore = "long: a sweep of many scenarios"]
fn every_role_answers_for_any_number_of_agents_without_a_warning() {
    ROLES.par_iter().for_each(|(role, answer)| {
        let desk = Desk::new(&format!("role-{role}")).verbatim();
        for agents in ["3", "4", "10", "25"] {
            let said = desk.says(
                &format!("{role} agents={agents} seeds=0..1 --no-figures"),
                0,
                &answer.replace('N', agents),
            );
            let is_result =
                |line: &str| line.contains("is not guaranteed") || line.contains("by chance");
            let warns = |line: &str| line.starts_with('!') && !is_result(line);
            // A slow machine adds lines of progress, which are indented.
            let notes = said.err.lines().filter(|line| !line.starts_with("  ")).count();
            assert!(notes <= 1 && !said.out.lines().any(warns), "{said:?}");
            assert!(said.out.lines().count() <= 20, "{said:?}");
        }
        for fault in ["crash=n1 for=1s", "partition=minority for=1s", "lie=1"] {
            let said = desk.synod(&Vec::from_iter(
                format!("{role} agents=7 {fault} seeds=0..1 --no-figures").split(' '),
            ));
            assert!(said.out.contains("\nresults "), "{said:?}");
        }
    });
}

#[test]
fn one_byzantine_agent_more_than_tolerated_splits_the_honest_ones() {
    assert_eq!(
        outcome(&Desk::new("role-split"), "byzantine-coordinator seeds=0..20"),
        "With 1 of 4 agents Byzantine, the honest ones all decide React. \
         With 2 of 4 agents Byzantine, the honest ones disagree in 20 of 20 runs."
    );
}

#[test]
fn a_file_that_extends_a_role_keeps_its_settings_and_expectations() {
    let desk = Desk::new("role-extended");
    for (role, _) in sample(3, ROLES) {
        let folder = if role == "consensus-builder" { "agents" } else { "coordinators" };
        let [short, long] = [role.to_owned(), format!("{folder}/{role}")].map(|name| {
            desk.put("own.toml", format!("extends = \"{name}\"\n"));
            desk.synod(&["explain", "own.toml"]).exits(0).out
        });
        assert!(short == long && short.contains(&format!("{folder}/{role}")), "{short}");
    }
}

#[test]
fn use_cases_say_their_outcome() {
    let desk = Desk::new("use-cases").verbatim();
    for (name, part) in sample(
        2,
        [
            ("code-review", "The reviewers are right most often with"),
            (
                "approval-with-veto",
                "say approve, approve, reject, they decide reject, since n2 vetoes approve.",
            ),
            ("feature-flag", "on, on, off, on, on, off, they decide on, but "),
            (
                "m-of-n-approval",
                "The agents decide approve, but 1 of them never decides in all 2 runs",
            ),
            ("critical-decisions", "honest agents act differently in 0 of 2 runs."),
            ("sequential-work", "200 of 200 steps are done after "),
            ("sequential-work", "; agents see them in different orders in 0 of 2 runs."),
            ("configuration-management", "An agent reads an outdated setting in 0 of 2 runs."),
            ("negotiation", "to the one that gains less. They fail to agree in 0 % of the runs."),
            ("access-control", "one is carried out in 0 of 2 runs"),
            ("credential-management", "An expired key is accepted in 0 of 2 runs"),
            ("audit-logging", "Under edit, an audit is deceived in 0 of 2 runs"),
        ],
    ) {
        let said = outcome(&desk, &format!("{name} seeds=0..2"));
        assert!(said.contains(part), "{name}: {said}");
    }
    // A sentence is no assertion: it says what the runs show.
    let split = outcome(&desk, "critical-decisions lie=2 seeds=0..10");
    assert!(split.contains("act differently in") && !split.contains("in 0 of"), "{split}");
}

#[test]
fn a_sentence_names_only_what_is_known() {
    let error = of_text("own", "protocol = \"raft\"\nanswer = \"It takes {failovr}.\"\n")
        .err()
        .expect("an error");
    assert!(format!("{error:?}").contains("did you mean `failover`?"), "{error:?}");
}

/// ruvnet/ruflo: five workers, of whom two thirds plus one decide.
#[test]
fn a_supermajority_stays_open_or_falls_back_on_its_default() {
    let desk = Desk::new("case-supermajority");
    let hive =
        "voting agents=5 quorum=4 options=approve,reject truth.competence=[80%] seeds=0..1000";
    let all = outcome(&desk, hive);
    is_near(&all, "are right in", 73.7);
    is_near(&all, "wrong in", 0.7);
    is_near(&all, "alone is right in", 80.0);
    is_near(&outcome(&desk, &format!("{hive} crash=n4 at=0s")), "are right in", 41.0);
    is_near(
        &outcome(&desk, &format!("{hive} truth.option=reject default=reject")),
        "are right in",
        99.3,
    );
}

/// ruflo#3290 and ruflo#3086.
#[test]
fn a_roster_refuses_invented_names_and_weights_may_be_fractions() {
    let desk = Desk::new("case-roster");
    let forged = "voting agents=7 options=approve,reject opinions=reject,reject,reject,approve,approve,approve,approve seeds=0..2";
    let trusted = "voting agents=5 rule=majority options=approve,reject opinions=approve,approve,reject,reject,reject seeds=0..2";
    for (line, more, decided) in sample(
        3,
        [
            (forged, "rule=majority", "approve"),
            (forged, "rule=majority roster=n0,n1,n2,n3", "reject"),
            (forged, "roster=n0,n1,n2,n3", "reject"),
            (forged, "quorum=3 roster=n0,n1,n2,n3", "reject"),
            (trusted, "tie=first", "reject"),
            // The others weigh 1.
            (trusted, "voters.weights=1.4,1.4", "reject"),
            (trusted, "voters.weights=0.9,0.9,0.2,0.2,0.2", "approve"),
        ],
    ) {
        assert_eq!(
            outcome(&desk, &format!("{line} {more}")),
            format!("The agents all decide {decided}."),
            "{more}"
        );
    }
    desk.says(&format!("{forged} roster=n9"), 3, "agents n0 to n6");
}

/// amiable-dev/llm-council#660: the strongest models are those that time out.
#[test]
fn a_deadline_counts_what_has_arrived() {
    let desk = Desk::new("case-deadline");
    let council = "voting agents=4 rule=plurality tie=first truth.competence=[60%,60%,90%,90%] thinking=1s,1s,100s,100s seeds=0..1000";
    is_near(&outcome(&desk, &format!("{council} deadline=60s")), "are right in", 60.0);
    is_near(&outcome(&desk, &format!("{council} deadline=120s")), "are right in", 85.5);
    desk.says(
        "voting deadline=10m rule=plurality opinions=yes,no crash=n0 at=0s seeds=0..2 --no-figures",
        0,
        "n1 counts the ballots",
    );
    desk.says("voting deadline=1s form=gossip", 3, "a deadline needs one agent that counts");
}

/// quoroom-ai/room#1.
#[test]
fn an_agent_that_approves_everything_lets_bad_changes_pass() {
    let desk = Desk::new("case-always");
    let review = "voting agents=3 options=approve,reject truth.option=reject truth.competence=[80%] seeds=0..1000";
    is_near(&outcome(&desk, review), "wrong in", 10.4);
    is_near(&outcome(&desk, &format!("{review} always.n2=approve")), "wrong in", 36.0);
    desk.says(&format!("{review} always.n3=approve"), 3, "the agents are n0 to n2");
}

/// microsoft/autogen#6861.
#[test]
fn each_model_call_is_charged() {
    let desk = Desk::new("case-cost");
    for (agents, right, cost) in sample(
        1,
        [
            (3, 78.4, "1500 0.03"),
            (1, 70.0, "500 0.01"),
            (5, 83.7, "2500 0.05"),
            (7, 87.4, "3500 0.07"),
        ],
    ) {
        let line = format!(
            "voting agents={agents} truth.competence=[70%] tokens=500 price=0.01 seeds=0..1000"
        );
        is_near(&outcome(&desk, &line), "are right in", right);
        desk.says(&format!("{line} --no-figures -v"), 0, cost);
    }
    let rounds = outcome(&desk, "consensus-builder loss=0% --set fault=[] seeds=0..2");
    assert!(rounds.contains("in round 3, for 7500 tokens"), "{rounds}");
}

/// crewAIInc/crewAI#5708.
#[test]
fn each_rule_shows_its_winner() {
    let desk = Desk::new("case-winner");
    desk.put(
        "task.toml",
        "nodes = 3\nprotocol = { kind = \"voting\", tie = \"first\" }\nworkload.options = [\"writer\", \"coder\", \"tester\"]\n\
         workload.worth = [[90, 50, 10], [10, 90, 50], [10, 50, 90]]\n",
    );
    for row in ["rule=plurality ✓ writer", "rule=borda ✓ coder"] {
        desk.says("task.toml rule=plurality,borda seeds=0..2 --no-figures", 0, row);
    }
    desk.says("voting rule=plurality options=a,b,c,d,e,f,g,h,i,j opinions=j --seed 0", 0, "(j)");
}

#[test]
fn a_question_about_rules_or_byzantine_agents_gets_agents_that_disagree() {
    let desk = Desk::new("disagreement");
    desk.says(
        "voting lie=1 seeds=0..20 --no-figures --save split.toml",
        10,
        "agents disagree: each ranks yes, no at random",
    );
    assert!(desk.text("split.toml").contains("impartial = true"));
    desk.says(
        "voting rule=plurality,borda seeds=0..2 --no-figures",
        0,
        "each ranks a, b, c at random",
    );
    // In a direct vote, a liar that casts its written opinion has nothing left to lie about.
    let line = "voting lie=1 opinions=no seeds=0..2";
    desk.says(&format!("{line} --no-figures"), 20, &format!("{line} strategy=equivocate"));
    desk.says(&format!("{line} strategy=equivocate --no-figures"), 0, "decide no");
    desk.says("voting seeds=0..2 --no-figures", 0, "all agents agree");
}
