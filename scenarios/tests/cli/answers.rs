//! Votes on recorded answers.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use sampling::sample;
use serde_json::Value as Json;

use crate::driver::Desk;

/// Eight reviews by three agents.
const REVIEWS: &str = include_str!("../../examples/answers.csv");

fn desk(name: &str) -> Desk {
    let desk = Desk::new(name);
    desk.put("answers.csv", REVIEWS);
    desk
}

pub(crate) fn json(desk: &Desk, words: &[&str]) -> Json {
    let said = desk.synod(&[words, &["--no-figures", "--format", "json"]].concat()).exits(0);
    serde_json::from_str(&said.out).expect("JSON")
}

/// The numbers in the row with this label, without the shares.
pub(crate) fn row(screen: &str, label: &str) -> Vec<f64> {
    let lines =
        screen.lines().filter_map(|line| line.trim_start().strip_prefix(label)?.strip_prefix("  "));
    let numbers =
        lines.take(1).flat_map(str::split_whitespace).filter_map(|word| word.parse().ok());
    // The two kinds of error come last.
    let mut numbers: Vec<f64> = numbers.collect();
    numbers
        .truncate(numbers.len().saturating_sub(2 * usize::from(screen.contains("good refused"))));
    numbers
}

#[test]
fn the_rows_are_those_that_counting_gives() {
    let desk = desk("answers-rows");
    for (more, label, expected) in sample(
        2,
        [
            ("", "small", [4.0, 4.0, 0.0, 2.0, 2_600.0]),
            ("", "medium", [5.0, 2.0, 1.0, 6.0, 6_500.0]),
            ("", "large", [7.0, 1.0, 0.0, 30.0, 38_000.0]),
            ("", "all 3 rule=majority(all)", [6.0, 1.0, 1.0, 7.0, 47_100.0]),
            (" deadline=30s", "all 3 rule=majority(all)", [4.0, 1.0, 3.0, 6.0, 47_100.0]),
            (" always.small=MERGE", "all 3 rule=majority(all)", [5.0, 1.0, 2.0, 12.5, 47_100.0]),
        ],
    ) {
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
#[ignore = "needs ../shared/data/answers"]
fn the_usual_correlation_is_that_of_five_real_models() {
    let table = std::fs::read_to_string(crate::driver::third_party("data/answers/mmlu-pro.csv"));
    let mut is_right = std::collections::BTreeMap::<String, Vec<(String, f64)>>::new();
    for row in crate::trials::rows(&table.unwrap()) {
        let score = f64::from(row["answer"] == row["truth"]);
        is_right.entry(row["agent"].clone()).or_default().push((row["question"].clone(), score));
    }
    let mut models = Vec::from_iter(is_right.into_values());
    models.iter_mut().for_each(|answers| answers.sort_by(|one, other| one.0.cmp(&other.0)));

    let mut correlations = Vec::new();
    for (place, one) in models.iter().enumerate() {
        for other in &models[..place] {
            let mean = |of: fn(f64, f64) -> f64| {
                one.iter().zip(other).map(|(a, b)| of(a.1, b.1)).sum::<f64>() / one.len() as f64
            };
            let (a, b, both) = (mean(|a, _| a), mean(|_, b| b), mean(|a, b| a * b));
            correlations.push((both - a * b) / (a * (1.0 - a) * b * (1.0 - b)).sqrt());
        }
    }
    let percent = 100.0 * correlations.iter().sum::<f64>() / correlations.len() as f64;
    let line = "voting agents=5 competence=80% right=mean>90% --no-figures";
    Desk::new("answers-usual").says(line, 20, &format!("with correlation={percent:.0}%"));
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
    let desk = desk("answers-names").verbatim();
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
    for (agents, is_greedy) in sample(1, [(5, false), (12, true)]) {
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
        ("nr,model,pred\n1,a,x\n1,b,y\n2,a,x\n2,b,x\n", "bad.csv:1: there is no column `question`"),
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

fn decisions(desk: &Desk) -> Vec<BTreeMap<String, String>> {
    let mut reader =
        csv::Reader::from_path(desk.path("results/latest/decisions.csv")).expect("the table");
    reader.deserialize().map(|row| row.expect("a row")).collect()
}

/// One recorded call: a grade unless it failed, its seconds and its tokens.
type Call = (Option<i64>, u64, u64);

/// Seeded calls by question and agent, with grades from -2 upwards, as the file `drawn.csv`. The truth is always 0.
fn drawn(desk: &Desk, (questions, agents, grades): (u64, u64, u64)) -> Vec<Vec<Call>> {
    let (mut text, mut all) =
        ("question,agent,answer,truth,seconds,tokens\n".to_owned(), Vec::new());
    for question in 0..questions {
        let mut calls = Vec::new();
        for agent in 0..agents {
            let draw = |purpose: u8, bound: u64| {
                (sim_core::digest::Digest::of(&(question, agent, purpose)) >> 20) % bound
            };
            let grade = (draw(0, 8) > 0).then(|| draw(1, grades) as i64 - 2);
            let (seconds, tokens) = (1 + draw(2, 90), draw(3, 1_000));
            let answer = grade.map(|it| it.to_string()).unwrap_or_default();
            let _ = writeln!(text, "{question},a{agent},{answer},0,{seconds},{tokens}");
            calls.push((grade, seconds, tokens));
        }
        all.push(calls);
    }
    desk.put("drawn.csv", text);
    all
}

/// The earliest of the most frequent answers, and whether there are several.
fn plurality(calls: &[Call]) -> (Option<i64>, bool) {
    let answers: Vec<i64> = calls.iter().filter_map(|call| call.0).collect();
    let count = |answer: &i64| answers.iter().filter(|it| *it == answer).count();
    let most = answers.iter().map(count).max();
    let leaders: Vec<i64> = answers.iter().copied().filter(|it| Some(count(it)) == most).collect();
    (leaders.first().copied(), leaders.iter().any(|it| *it != leaders[0]))
}

fn grade(cell: &str) -> Option<i64> {
    cell.trim_start_matches('\'').parse().ok()
}

#[test]
fn panels_and_cascades_equal_an_independent_count() {
    let desk = Desk::new("answers-cascades");
    let all = drawn(&desk, (80, 4, 3));
    let words =
        "drawn.csv rule=plurality cascade=a0,a1,a3;a2,a1,a0,a3 latency=0ms sync=0ms --no-figures";
    let said = desk.says(words, 0, "of its cost");
    let (rows, mut ties) = (decisions(&desk), 0);
    assert_eq!(rows.len(), 3 * all.len());
    for row in rows {
        let calls = &all[row["question"].parse::<usize>().expect("a number")];
        let first: &[usize] = match &*row["configuration"] {
            "a0,a1 then a3" => &[0, 1],
            "a2,a1,a0 then a3" => &[2, 1, 0],
            _ => &[0, 1, 2, 3],
        };
        let mut asked: Vec<usize> = first.to_vec();
        let own: Vec<Call> = first.iter().map(|agent| calls[*agent]).collect();
        let (mut decision, is_tied) = plurality(&own);
        if row["rule"] == "cascade" {
            let mut seconds = own.iter().map(|call| call.1).max().expect("agents");
            if own.iter().any(|call| call.0.is_none() || call.0 != decision) {
                asked.push(3);
                (decision, seconds) = (calls[3].0.or(decision), seconds + calls[3].1);
            }
            let time = row["decision_ms"].parse::<f64>().ok().map(|it| (it / 1e3).round() as u64);
            assert_eq!(time, decision.map(|_| seconds), "{row:?}");
        } else {
            assert_eq!(row["tied"], is_tied.to_string(), "{row:?}");
            ties += u32::from(is_tied);
        }
        assert_eq!(grade(&row["decision"]), decision, "{row:?}");
        let tokens: u64 = asked.iter().map(|agent| calls[*agent].2).sum();
        assert_eq!(row["tokens_count"], tokens.to_string(), "{row:?}");
        asked.retain(|agent| calls[*agent].0.is_some() && calls[*agent].0 != decision);
        let dissenters: Vec<String> = asked.iter().map(|agent| format!("a{agent}")).collect();
        assert_eq!(row["dissenters"], dissenters.join("; "), "{row:?}");
    }
    assert!(
        crate::outputs::flat(&said.out).contains(&format!("A tie decided {ties} of 80")),
        "{said:?}"
    );
}

#[test]
fn the_median_is_the_lower_middle_grade() {
    let desk = Desk::new("answers-median");
    // The last table has more different grades than a vote has options.
    for size in sample(2, [(40, 2, 5), (40, 5, 14), (40, 6, 5), (8, 25, 100)]) {
        let all = drawn(&desk, size);
        desk.says("drawn.csv rule=median panel=all --no-figures", 0, "PASS");
        let rows = decisions(&desk);
        assert_eq!(rows.len(), all.len());
        for (row, calls) in rows.iter().zip(all) {
            let mut grades: Vec<i64> = calls.iter().filter_map(|call| call.0).collect();
            grades.sort_unstable();
            let median = grades.get(grades.len().saturating_sub(1) / 2).copied();
            assert_eq!((grade(&row["decision"]), &*row["rule"]), (median, "median"), "{row:?}");
        }
    }
    desk.put("answers.csv", REVIEWS);
    desk.says("answers.csv rule=median", 3, "a median needs numbers, but one answer is `merge`");
}

/// The example of Krippendorff, "Computing Krippendorff's Alpha-Reliability" (2011), as test suites quote it.
#[test]
fn agreement_has_the_published_values() {
    let desk = Desk::new("answers-agreement");
    let units =
        "1,1,,1 2,2,3,2 3,3,3,3 3,3,3,3 2,2,2,2 1,2,3,4 4,4,4,4 1,1,2,1 2,2,2,2 ,5,5,5 ,,1,1 ,3,,";
    let rows: String =
        (0..).zip(units.split(' ')).map(|(at, it)| format!("q{at},{it}\n")).collect();
    desk.put("judges.csv", format!("question,a,b,c,d\n{rows}"));
    let agreement = &json(&desk, &["judges.csv"])["agreement"];
    for (key, expected) in [("pairs", 0.8), ("alpha_nominal", 0.743), ("alpha_interval", 0.849)] {
        assert!((agreement[key].as_f64().expect(key) - expected).abs() < 5e-4, "{agreement}");
    }
    desk.says("judges.csv --no-figures", 0, "α is 0.85 as grades and 0.74 as labels");
}

#[test]
fn no_cell_of_the_decisions_is_a_formula() {
    let desk = Desk::new("answers-formulas");
    desk.put("odd.csv", "question,truth,=a,@b.1,+c\n-q,=1+1,=1+1,@x,\n");
    let words = ["odd.csv", "rule=plurality", "panel==a,@b.1,+c;@b.1,=a", "--no-figures"];
    desk.synod(&words).exits(0);
    let rows = decisions(&desk);
    assert!(rows.iter().flat_map(BTreeMap::values).all(|it| !it.starts_with(['=', '+', '-', '@'])));
    let cells = ["question", "decision", "votes", "dissenters", "failed"].map(|it| &*rows[0][it]);
    assert_eq!(cells, ["'-q", "'=1+1", "1 × =1+1; 1 × @x", "'@b.1", "'+c"]);
}

#[test]
fn a_fixed_answer_names_an_agent_with_dots() {
    let desk = Desk::new("answers-dots");
    desk.put("dots.csv", "question,gpt-4.1,b\n1,x,y\n");
    desk.says("dots.csv rule=unanimity always.gpt-4.1=y --no-figures", 0, "no truth");
    assert_eq!(decisions(&desk)[0]["votes"], "2 × y");
}

#[test]
fn counted_panels_equal_simulated_ones() {
    let desk = Desk::new("answers-counted");
    drawn(&desk, (60, 4, 3));
    let held_out = |words: &[&str]| json(&desk, words)["held_out"].take();
    let counted = held_out(&["drawn.csv"]);
    assert!(counted["panels"][3]["tokens"].is_number(), "{counted}");
    // Any setting has the panels simulated.
    assert_eq!(counted, held_out(&["drawn.csv", "sync=2ms"]));
    assert_ne!(counted, held_out(&["drawn.csv", "deadline=20s"]));
}
