//! A file of answers gives its right result at once, or with the mapping that Synod prints. The files in
//! `tests/answers` are made up, in the formats of their tools.

use sampling::{is_whole_range, sample};
use serde_json::{Value as Json, json};

use crate::driver::{Desk, require};
use crate::outputs::flat;
use crate::page::Page;
use crate::pages::root;

fn paths(files: &str) -> Vec<String> {
    files
        .split(' ')
        .map(|it| format!("{}/tests/answers/{it}", env!("CARGO_MANIFEST_DIR")))
        .collect()
}

/// The table that the last sweep stored.
fn stored(desk: &Desk) -> Json {
    let root: Json =
        toml::from_str(&desk.text("results/latest/scenario.resolved.toml")).expect("TOML");
    serde_json::from_str(root["workload"]["answers"]["table"].as_str().expect("a table"))
        .expect("JSON")
}

/// The right answers of each agent, and the questions that have a truth: `a 2, b 1 of 3`.
fn scores(table: &Json) -> String {
    let [agents, truths, answers] =
        ["agents", "truths", "answers"].map(|it| table[it].as_array().expect(it));
    let mut each = Vec::new();
    for (at, agent) in agents.iter().enumerate() {
        let own = answers.iter().skip(at).step_by(agents.len()).zip(truths);
        let right = own.filter(|(answer, truth)| answer == truth && !truth.is_null()).count();
        each.push(format!("{} {right}", agent.as_str().expect("a name")));
    }
    format!("{} of {}", each.join(", "), truths.iter().filter(|it| !it.is_null()).count())
}

#[test]
fn each_file_gives_the_accuracy_of_its_tool() {
    let desk = Desk::new("mappings");
    let runs = "runs/large/quiz/samples_quiz_2026-01-02T10-00-00.000000.jsonl \
                runs/small/quiz/samples_quiz_2026-01-03T10-00-00.000000.jsonl";
    let mut errors = Vec::new();
    for (files, code, mapping, expected) in sample(
        2,
        [
            ("acc-norm.jsonl", 0, "", "acc-norm 1 of 4"),
            ("acc-norm.jsonl", 0, "answers.correct=acc_norm", "acc-norm 3 of 4"),
            ("ifeval.jsonl", 0, "", "ifeval 3 of 4"),
            ("digits.jsonl", 0, "", "digits 1 of 4"),
            ("old-filters.jsonl", 0, "", "old-filters 1 of 3"),
            ("old-filters.jsonl", 0, "answers.only.filter=2", "old-filters 3 of 3"),
            ("shuffled-a.json shuffled-b.json", 0, "", "a 1, b 2 of 2"),
            (runs, 0, "", "large 3, small 2 of 3"),
            ("judged.jsonl", 3, "answers.answer=results.0.winner", "judged 7 of 8"),
            ("retried.csv", 3, "answers.only.status=ok", "a 3, b 3, c 1 of 3"),
            ("tickets.csv", 3, "answers.truth=Human label", "gpt 2, claude 2, llama 2 of 3"),
            ("bool.csv", 0, "", "a 3, b 3, c 2 of 3"),
            ("weak.csv", 0, "", "small 0, medium 11, large 11 of 12"),
            ("no-truth.csv", 0, "", "small 2, medium 2, large 2 of 2"),
            ("failed-call.csv", 0, "", "small 1, large 2 of 2"),
            ("rubric.json", 3, "answers.correct=scores.rubric.value.correct", "m 3 of 4"),
        ],
    ) {
        let paths = paths(files);
        let mut words = Vec::from_iter(paths.iter().map(String::as_str).chain(["--no-figures"]));
        let said = desk.synod(&words).exits(code);
        if !mapping.is_empty() {
            assert!(flat(&said.err).contains(mapping), "{files}: {}", said.err);
            words.push(mapping);
            desk.synod(&words).exits(0);
        }
        let found = scores(&stored(&desk));
        errors.extend((found != expected).then(|| format!("{files} {mapping}: {found}")));
    }
    assert_eq!(errors, [""; 0]);
    let error = desk.synod(&[&paths("mc2.jsonl")[0]]).exits(3).err;
    assert!(flat(&error).contains("the score `acc` is `0.993`"), "{error}");
}

#[test]
fn time_and_tokens_exclude_the_grader() {
    let desk = Desk::new("mappings-grader");
    let call = |tokens: u32| json!({ "event": "model", "output": { "time": 1, "usage": { "total_tokens": tokens } } });
    let sample = json!({
        "id": 1, "epoch": 1, "target": "x", "scores": { "own": { "value": "C", "answer": "x" } }, "working_time": 9,
        "events": [call(10), call(20), { "event": "span_begin", "type": "scorers" }, call(400)],
    });
    desk.put(
        "turns.json",
        json!({ "eval": { "model": "m", "task": "t" }, "samples": [sample] }).to_string(),
    );
    for (file, millis, tokens) in
        [(paths("graded.json")[0].as_str(), 700, 80), ("turns.json", 2_000, 30)]
    {
        desk.synod(&[file, "--no-figures"]).exits(0);
        let table = stored(&desk);
        assert_eq!(
            [&table["nanos"][0], &table["tokens"][0]],
            [millis * 1_000_000, tokens],
            "{file}"
        );
    }
}

#[test]
fn rejected_answer_is_wrong_and_no_right_answer_is_suspect() {
    let desk = Desk::new("mappings-verdicts");
    desk.put("strict.csv", "question,truth,answer,ok\n1,5,5.0,0\n2,6,6,1\n");
    desk.says("strict.csv answers.correct=ok --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "strict 1 of 2");
    desk.put("long.csv", "question,truth,a,b\n1,72,Final answer: 72,Final answer: 70\n");
    desk.says("long.csv --no-figures", 0, "probably wrong");
}

#[test]
fn judged_texts_do_not_vote_beside_annotators() {
    let desk = Desk::new("mappings-annotators");
    let row = |at: u32| json!({ "x": format!("text {at}"), "y": format!("text {}", at / 2), "a": at % 2, "b": at % 3 });
    let rows = Vec::from_iter((0..12).map(row));
    desk.put("all.json", json!({ "notes": [{ "scale": 3 }], "cases": rows }).to_string());
    desk.says("all.json", 3, "add answers.rows=cases (12 rows)");
    desk.says("all.json answers.rows=cases", 3, "add answers.agents=a,b or answers.agents=x,y");
    desk.says("all.json answers.rows=cases answers.agents=a,b --no-figures", 0, "12 questions");
}

/// 0.1.5 left out the agent that is always wrong, so its runs are of another table than the file gives today.
#[test]
fn stored_sweep_keeps_its_table() {
    let said = Desk::new("mappings-stored")
        .synod(&["replay", &paths("weak-0.1.5")[0], "--run", "3"])
        .exits(0);
    assert!(flat(&said.out).contains("seed 0 large ✓ identical"), "{said:?}");
}

#[test]
fn files_without_a_known_key_match_or_stop() {
    let desk = Desk::new("mappings-joined");
    let (one, two) = (
        r#"{"nr":"x","truth":["a","b"],"out":{"pick":"a,b"}}"#,
        r#"{"nr":"y","truth":["c"],"out":{"pick":"c"}}"#,
    );
    desk.put("p.jsonl", format!("{one}\n{two}\n"));
    desk.put("q.jsonl", format!("{two}\n{one}\n"));
    desk.says("p.jsonl q.jsonl", 3, "answers.answer=out.pick");
    let line = "p.jsonl q.jsonl answers.answer=out.pick --no-figures";
    desk.says(line, 3, "add answers.question=nr");
    desk.says(&format!("{line} answers.question=nr"), 0, "all of them in that order");
    assert_eq!(scores(&stored(&desk)), "p 2, q 2 of 2");
}

#[test]
fn a_failed_call_casts_no_ballot() {
    let desk = Desk::new("mappings-errors");
    let rows = "1,small,no,yes,HTTP 503\n1,medium,no,yes,HTTP 503\n1,large,yes,yes,\n2,small,no,no,\n2,medium,no,no,\n2,large,no,no,\n";
    desk.put("errors.csv", format!("id,model,answer,truth,error\n{rows}"));
    desk.says("errors.csv rule=majority(all) --no-figures", 0, "decides 50 % of the questions");
    assert!(desk.text("results/latest/decisions.csv").contains("open"));
    desk.says("errors.csv rule=majority(all) answers.error=none --no-figures", 0, "");
    assert!(!desk.text("results/latest/decisions.csv").contains("open"));
}

#[test]
fn files_that_share_no_question_are_refused() {
    let desk = Desk::new("mappings-apart");
    for (model, prefix) in [("careful", "Think. "), ("direct", "")] {
        let row = |n: u32| {
            format!(
                "{{\"input\":\"{prefix}{n}+{n}?\",\"prediction\":\"{0}\",\"target\":\"{0}\"}}\n",
                2 * n
            )
        };
        desk.put(&format!("{model}.jsonl"), [2, 3].map(row).concat());
    }
    desk.says("careful.jsonl direct.jsonl", 3, "no question in common");
    desk.says("careful.jsonl direct.jsonl answers.question=order --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "careful 2, direct 2 of 2");
}

#[test]
fn questions_may_be_the_keys_of_an_object() {
    let desk = Desk::new("mappings-keyed");
    let text = r#"{"1": {"answer": "4", "prediction": "4"}, "2": {"answer": "6", "prediction": "7"}, "3": {"answer": "9", "prediction": "8"}}"#;
    desk.put("keyed.json", text);
    desk.says("keyed.json --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "keyed 1 of 3");

    desk.put("inner.json", format!(r#"{{"acc": 33.3, "count": 3, "results": {text}}}"#));
    desk.says("inner.json --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "inner 1 of 3");
    desk.says("inner.json answers.rows=nonsense", 3, "answers.rows=results");
}

#[test]
fn answers_that_are_hardly_ever_right_get_a_warning() {
    let desk = Desk::new("mappings-contained");
    let row =
        |n: u32| format!("{n},{n},So the result is {n},{}\n", if n == 7 { "7" } else { "unsure" });
    desk.put(
        "long.csv",
        format!("question,truth,a,b\n{}", Vec::from_iter((0..60).map(row)).concat()),
    );
    desk.says("long.csv answers.agents=a,b --no-figures", 0, "fewer than 1 % of the answers");
}

#[test]
fn columns_that_have_nothing_to_do_with_the_truth_do_not_vote() {
    let desk = Desk::new("mappings-log");
    let rows = "q1,Paris,WebSurfer,planner\nq2,Rome,planner,planner\nq3,Oslo,Coder,Coder\n";
    desk.put("log.csv", format!("question,ground_truth,blamed,fixer\n{rows}"));
    desk.says("log.csv", 3, "answers.agents=NAME,NAME");
}

/// Checks that a command is refused with this reason and the plain table.
#[track_caller]
fn refused(desk: &Desk, line: &str, reason: &str) {
    let error = desk.says(line, 3, reason).err;
    assert!(error.contains("question,agent,answer,truth"), "{error}");
}

#[test]
fn the_type_of_a_column_does_not_make_it_an_agent() {
    let desk = Desk::new("mappings-types");
    let rows = |answers: [&str; 3]| {
        let row = |at: usize| format!("q{at},{},{},{}\n", at / 3, at % 3, answers[at % 3]);
        Vec::from_iter((0..9).map(row)).concat()
    };
    let (numbers, texts) = (rows(["0", "1", "2"]), rows(["red", "green", "blue"]));

    desk.put("numbers.csv", format!("id,template,label,large\n{numbers}"));
    refused(&desk, "numbers.csv", "add answers.agents=large or answers.agents=template,large");
    desk.says("numbers.csv answers.agents=large --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "large 9 of 9");

    // The truth is the index of a choice, and the answer is its text.
    for head in ["id,template,label,large", "question,template,truth,large"] {
        desk.put("indexed.csv", format!("{head}\n{texts}"));
        refused(&desk, "indexed.csv", "`large` may hold answers in another form");
        refused(&desk, "indexed.csv answers.agents=large", "index of a choice, convert the file");
    }

    desk.put("plain.csv", format!("question,weak,truth,large\n{numbers}"));
    desk.says("plain.csv --no-figures", 0, "not clearly better than chance: `weak`");
    assert_eq!(scores(&stored(&desk)), "weak 3, large 9 of 9");
}

#[test]
fn an_ambiguous_axis_is_refused() {
    let desk = Desk::new("mappings-axes");
    desk.put("m1.json", r#"{"q1": "A", "q2": "B"}"#);
    desk.put("m2.json", r#"{"q1": "A", "q2": "C"}"#);
    desk.put("by-model.json", r#"{"m1": {"q1": "A", "q2": "B"}, "m2": {"q1": "A", "q2": "C"}}"#);
    desk.put("by-model.csv", "model,q1,q2\nm1,A,B\nm2,A,C\n");
    for files in ["m1.json", "m1.json m2.json", "by-model.json", "by-model.csv"] {
        refused(&desk, files, "may be questions or agents");
    }

    desk.put("bare.csv", "a,b,c\nA,A,B\nB,B,B\n");
    desk.put("keyed.json", r#"{"x": {"pred": "A", "gold": "A"}, "y": {"pred": "B", "gold": "A"}}"#);
    for (file, mapping) in
        [("bare.csv", "answers.question=order"), ("keyed.json", "answers.question=question")]
    {
        refused(&desk, file, mapping);
        desk.says(&format!("{file} {mapping} --no-figures"), 0, "2 questions");
    }
}

#[test]
fn grades_in_words_need_a_mapping() {
    let desk = Desk::new("mappings-grades");
    let rows = "1,7,It is 7,Correct Answer\n2,8,8,Correct Answer\n3,9,It is 5,Incorrect Answer\n4,6,Unknown,Refusal\n";
    desk.put("m.csv", format!("question,gold_answer,model_answer,label\n{rows}"));
    let (column, value) = ("answers.correct=label", "answers.right=Correct Answer");
    for truth in sample(1, ["answers.truth=gold_answer", "answers.truth=label"]) {
        refused(&desk, &format!("m.csv {truth}"), &format!("add {column} '{value}'"));
        desk.synod(&["m.csv", truth, column, value, "--no-figures"]).exits(0);
        assert_eq!(scores(&stored(&desk)), "m 2 of 4");
    }
    refused(&desk, "m.csv answers.correct=label", "answers.right=VALUE");
    refused(&desk, "m.csv answers.correct=label answers.right=Corect", "must be a value of");

    if !is_whole_range() {
        return;
    }
    desk.says("m.csv answers.truth=gold_answer answers.correct=none --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "m 1 of 4");

    desk.put(
        "german.csv",
        "id,model,gold,pred,urteil\n1,m,7,Es ist 7,richtig\n2,m,8,Es ist 5,falsch\n",
    );
    refused(&desk, "german.csv", "columns not used: `urteil`");
    desk.says("german.csv answers.correct=urteil answers.right=richtig --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "m 1 of 2");

    // Grades that give the same accuracy leave nothing to settle.
    desk.put("same.csv", "id,gold,pred,result\n1,7,7,correct\n2,8,5,incorrect\n");
    refused(&desk, "same.csv", "add answers.answer=pred");
    desk.says("same.csv answers.answer=pred --no-figures", 0, "2 questions");
}

#[test]
#[ignore = "needs jq"]
fn the_manual_converts_a_nested_file() {
    require("jq");
    let desk = Desk::new("mappings-converted");
    for block in Page::read(&root(), "docs/reference/agents.md").blocks() {
        if let Some(title @ ("nested.json" | "plain.jq")) = block.title.as_deref() {
            desk.put(title, &block.text);
        }
    }
    refused(&desk, "nested.json", "convert");

    let mut jq = std::process::Command::new("jq");
    jq.args(["-c", "-f", "plain.jq", "nested.json"]).current_dir(desk.path(""));
    desk.put("plain.jsonl", jq.output().expect("jq").stdout);
    desk.says("plain.jsonl --no-figures", 0, "");
    assert_eq!(scores(&stored(&desk)), "small 1, large 2 of 2");
}

#[test]
fn a_retry_is_not_offered_as_a_sample() {
    let desk = Desk::new("mappings-retries");
    desk.put("log.csv", "question,agent,answer,truth,error\nq1,a,,A,429\nq1,a,A,A,\nq1,b,A,A,\nq2,a,B,B,\nq2,b,B,B,\n");
    let said = desk.says("log.csv", 3, "answers.only.error=");
    assert!(!said.err.contains("answers.sample"), "{said:?}");
    desk.says("log.csv answers.only.error=", 0, "2 (100 %)");
}
