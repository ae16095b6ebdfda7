//! Votes on recorded answers.

use std::fmt::Write as _;

use serde_json::Value as Json;

use crate::driver::Desk;

/// Eight reviews by three agents.
const REVIEWS: &str = include_str!("../../examples/answers.csv");

fn desk(name: &str) -> Desk {
    let desk = Desk::new(name);
    desk.put("answers.csv", REVIEWS);
    desk
}

fn json(desk: &Desk, words: &[&str]) -> Json {
    let said = desk.synod(&[words, &["--no-figures", "--format", "json"]].concat()).exits(0);
    serde_json::from_str(&said.out).expect("JSON")
}

/// The numbers in the row with this label, without the shares.
fn row(screen: &str, label: &str) -> Vec<f64> {
    let lines =
        screen.lines().filter_map(|line| line.trim_start().strip_prefix(label)?.strip_prefix("  "));
    lines.take(1).flat_map(str::split_whitespace).filter_map(|word| word.parse().ok()).collect()
}

#[test]
fn the_rows_are_those_that_counting_gives() {
    let desk = desk("answers-rows");
    for (more, label, expected) in [
        ("", "small", [4.0, 4.0, 0.0, 2.0, 2_600.0]),
        ("", "medium", [5.0, 2.0, 1.0, 6.0, 6_500.0]),
        ("", "large", [7.0, 1.0, 0.0, 30.0, 38_000.0]),
        ("", "all 3 rule=majority(all)", [6.0, 1.0, 1.0, 7.0, 47_100.0]),
        (" deadline=30s", "all 3 rule=majority(all)", [4.0, 1.0, 3.0, 6.0, 47_100.0]),
        (" always.small=MERGE", "all 3 rule=majority(all)", [5.0, 1.0, 2.0, 12.5, 47_100.0]),
    ] {
        let said = desk.says(
            &format!("answers.csv{more} latency=0ms sync=0ms --no-figures -v"),
            0,
            "8 questions",
        );
        assert_eq!(row(&said.out, label), expected, "{}", said.out);
    }
}

#[test]
#[ignore = "needs ../shared/data/answers"]
fn five_real_models_give_the_published_counts() {
    let file = crate::driver::third_party("data/answers/mmlu-pro.csv");
    let file = &*file.to_string_lossy();
    let said = Desk::new("answers-mmlu").synod(&[file, "--no-figures"]).exits(0);
    assert_eq!(
        row(&said.out, "all 5 rule=majority(all)"),
        [6_714.0, 1_679.0, 1_899.0],
        "{}",
        said.out
    );
    assert_eq!(row(&said.out, "all 5 rule=plurality")[0], 7_532.0);
    assert_eq!(row(&said.out, "gemini-1.5-pro-002")[0], 7_393.0);
    assert!(said.out.contains("is right more often than gemini-1.5-pro-002"), "{}", said.out);
}

#[test]
fn only_a_rule_that_always_decides_is_ranked() {
    let desk = desk("answers-ranked");
    desk.says(
        "answers.csv --no-figures",
        0,
        "rule=majority(all) decides 87.5 % of the questions, and is right in 85.7 % of those.",
    );
    desk.says("answers.csv --no-figures", 0, "rule=plurality does not differ significantly from large alone: -12.5 points (95 % interval");
    desk.says("answers.csv rule=majority(all) default=reject --no-figures", 0, "from large alone");
    desk.says(
        "answers.csv panel=small,medium;medium,large rule=plurality --no-figures",
        0,
        "small,medium does not differ significantly from its best agent",
    );
}

#[test]
fn faults_weights_and_vetoes_name_agents() {
    let desk = desk("answers-names");
    let counts = |more: &str| {
        let said = desk.says(
            &format!("answers.csv panel=large,medium,small {more} --no-figures"),
            0,
            "8 questions",
        );
        row(&said.out, "voting")[..3].to_vec()
    };
    assert_eq!(counts("rule=majority(all) crash=small at=0s"), [4.0, 0.0, 4.0]);
    assert_eq!(counts("rule=majority(all) voters.weights.large=2.5"), [7.0, 1.0, 0.0]);
    assert_eq!(counts("rule=majority(all) roster=small"), [4.0, 4.0, 0.0]);
    assert_eq!(counts("rule=veto(majority(all)) voters.veto=large"), [5.0, 0.0, 3.0]);
    let said = desk.says(
        "answers.csv rule=plurality lie=small --no-figures",
        10,
        "agents alone run without the faults",
    );
    assert!(
        crate::outputs::flat(&said.out).contains("(question q") && !said.err.contains("cannot"),
        "{said:?}"
    );
    desk.says("trace results/latest", 0, "agreement");
}

#[test]
fn free_text_without_a_truth_shows_what_was_decided() {
    let desk = Desk::new("answers-text");
    desk.put("votes.jsonl", "{\"question\": 1, \"a\": \"Straße\", \"b\": \" STRASSE \", \"c\": null}\n{\"question\": 2, \"a\": 1, \"b\": \"2\"}\n");
    desk.says("votes.jsonl rule=majority(all) --no-figures", 0, "all 3 ○ Straße 50 % 1 (50 %)");
}

/// Agents of whom three have their mistakes on different questions, and the others all share theirs.
fn complementary(agents: usize) -> String {
    let mut text = "question,agent,answer,truth\n".to_owned();
    for (question, agent) in
        (0..120).flat_map(|question| (0..agents).map(move |agent| (question, agent)))
    {
        let is_wrong = if agent < 3 { question % 4 == agent } else { question % 3 == 0 };
        let _ = writeln!(
            text,
            "{question},a{agent},{},yes",
            if is_wrong { format!("no {agent}") } else { "yes".to_owned() }
        );
    }
    text
}

#[test]
fn panels_are_chosen_on_one_half_and_scored_on_the_other() {
    let desk = Desk::new("answers-held-out");
    for (agents, is_greedy) in [(5, false), (12, true)] {
        desk.put("many.csv", complementary(agents));
        let held_out = &json(&desk, &["many.csv"])["held_out"];
        let [chosen, scored] =
            ["chosen_on", "scored_on"].map(|key| held_out[key].as_u64().expect(key));
        assert!(
            chosen + scored == 120 && chosen.min(scored) > 40 && held_out["is_greedy"] == is_greedy,
            "{held_out}"
        );
        let panels = held_out["panels"].as_array().expect("panels");
        assert_eq!(panels.len(), agents.min(10));
        assert!(
            panels[0]["right"].as_u64() < Some(scored) && panels[2]["right"] == scored,
            "{held_out}"
        );
    }
}

#[test]
fn mistakes_name_their_line() {
    let desk = desk("answers-errors");
    for (text, part) in [
        (
            "question,agent,answer\n1,a,x\n2,a,y\n1,a,x\n",
            "bad.csv:4: `a` has answered question `1` already on line 2",
        ),
        (
            "question,agent,answer,truth\n1,a,x,x\n1,b,x,y\n",
            "bad.csv:3: the truth of question `1` is `y` here, but `x` on line 2",
        ),
        ("question,agent,answer,seconds\n1,a,x,-1\n", "bad.csv:2: `seconds` is `-1`"),
        ("id,model,pred\n1,a,x\n", "bad.csv:1: there is no column `question`"),
    ] {
        desk.put("bad.csv", text);
        desk.says("bad.csv", 3, part);
    }
    desk.says("answers.csv panel=tiny", 3, "the agents are small, medium, large");
    desk.says("answers.csv agents=2", 3, "choose agents with `panel`");
    desk.says("answers.csv seeds=0..9", 2, "use --seeds 0..8");
}

#[test]
fn a_stored_sweep_keeps_its_answers() {
    let desk = desk("answers-stored");
    let first = json(&desk, &["answers.csv", "--seeds", "0..4"]);
    std::fs::remove_file(desk.path("answers.csv")).expect("the file");
    let resumed = json(&desk, &["sweep", "--resume", "results/latest", "--seeds", "0..8"]);
    assert!(
        first["conclusion"] != resumed["conclusion"]
            && resumed["conclusion"].to_string().contains("85.7 %")
    );
}
