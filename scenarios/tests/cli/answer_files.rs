//! Files of recorded answers as people have them.

use sampling::{is_whole_range, sample};
use serde_json::{Value as Json, json};

use crate::answers::{json, row};
use crate::driver::Desk;
use crate::outputs::flat;

/// Runs a command, and returns its screen and its notes, each note on one line.
fn screen(desk: &Desk, words: &str) -> (String, String) {
    let words: Vec<&str> = words.split(' ').chain(["--no-figures"]).collect();
    let said = desk.synod(&words).exits(0);
    let all = flat(&format!("{}{}", said.err, said.out));
    (said.out, all)
}

/// Checks the right answers in a row of the screen, and a part of what is said.
#[track_caller]
fn expect(desk: &Desk, words: &str, (label, right): (&str, u32), part: &str) {
    let (table, all) = screen(desk, words);
    assert_eq!(row(&table, label).first(), Some(&f64::from(right)), "{words}: {table}");
    assert!(all.contains(part), "{words}: {all}");
}

fn lines(rows: impl IntoIterator<Item = Json>) -> String {
    rows.into_iter().map(|row| format!("{row}\n")).collect()
}

const MAJORITY: &str = "all 3 rule=majority(all)";
const PLURALITY: &str = "all 3 rule=plurality";

#[test]
#[ignore = "needs ../shared/review"]
fn the_inputs_of_the_review_give_their_right_results() {
    let desk = Desk::new("answers-review");
    for (file, more, expected, part) in [
        ("agents/floats.csv", "", ("deep", 3), "`18` = `18.0`"),
        ("agents/floats.csv", "", (MAJORITY, 3), "failed calls: 1"),
        ("agents/extra-columns.csv", "", (MAJORITY, 4), "not used: `id`, `category`"),
        ("agents/truth-votes.csv", "", ("deep", 2), "`ground_truth` as truth"),
        ("agents/failed-calls.csv", "", (PLURALITY, 3), "`N/A`, `ERROR`"),
        ("agents/scores.csv", " rule=median", ("all 3", 3), "`a`, `b`, `c` as agents"),
        ("agents/scores.csv", " rule=majority-judgement", ("all 3", 0), "use rule=median"),
        ("agents/tie-order.csv", "", (PLURALITY, 1), "A tie decided 7 of 8 questions"),
        ("agents/samples.csv", "", ("rule=plurality", 2), "a single sample in 66.7 %"),
        ("limits/numbers.csv", "", (MAJORITY, 4), "merged"),
        ("limits/category.csv", "", (MAJORITY, 2), "not used: `category`"),
        ("limits/array.jsonl", "", (MAJORITY, 3), "3 recorded agents"),
        ("limits/dotted.csv", " rule=majority voters.weights.gpt-4.1=3", ("all 3", 3), "gpt-4.1"),
    ] {
        let text = std::fs::read(crate::driver::third_party(&format!("review/{file}")));
        let name = file.rsplit('/').next().expect("a name");
        desk.put(name, text.expect("the file"));
        expect(&desk, &format!("{name}{more}"), expected, part);
    }
}

#[test]
fn only_answers_vote() {
    let desk = Desk::new("answers-columns");
    let mut text =
        "Unnamed: 0,lfd,Question,area,Gold Label,gold_standard,a_ms,no_context,sample2,c\n"
            .to_owned();
    for at in 1..=6 {
        text += &format!("{at},{at},q{at},law,{0},{0},{0},{0}.0,{0},ERROR: 429\n", 7 - at);
    }
    desk.put("wide.csv", text.replacen("ERROR: 429", "6", 1));
    expect(&desk, "wide.csv", (MAJORITY, 6), "`no_context`, `sample2`, `c` as agents");
    expect(&desk, "wide.csv", ("c", 1), "`Unnamed: 0`, `lfd`, `area`, `gold_standard`, `a_ms`");

    if !is_whole_range() {
        return;
    }
    expect(&desk, "wide.csv answers.compare=text", ("no_context", 0), "failed calls: 5");
    expect(&desk, "wide.csv answers.agents=sample2,area", ("area", 0), "2 recorded agents");
    // A mark of failure that is a truth is an answer.
    desk.put("classes.csv", "question,truth,a,b\n1,error,error,ok\n2,ok,timeout,ok\n");
    expect(&desk, "classes.csv", ("a", 1), "failed calls: 1, which are empty or `timeout`");
    expect(&desk, "classes.csv answers.failed=ok", ("b", 0), "failed calls: 2");
    desk.put("german.csv", "question;truth;a;b\n1;4,5;4,50;4.5\n2;1;1,0;2\n");
    expect(&desk, "german.csv", ("a", 2), "2 questions");
}

#[test]
fn an_ambiguous_file_gets_the_words_that_settle_it() {
    let desk = Desk::new("answers-ambiguous");
    let nested = |a: u32| json!({ "question": a, "truth": "so\nA: 1", "x": { "text": format!("A: {a}") }, "y": { "text": "A: 1" } });
    for (file, text, error, words, expected) in sample(
        2,
        [
            (
                "a.csv",
                "question,gold,label,a,b\n1,x,y,x,y\n".to_owned(),
                "add answers.truth=gold or answers.truth=label",
                "answers.truth=label",
                ("b", 1),
            ),
            (
                "b.csv",
                "question,answer,a,b\n1,x,x,y\n".to_owned(),
                "add answers.truth=answer or",
                "answers.truth=answer",
                ("a", 1),
            ),
            (
                "c.csv",
                "frage,truth,agent,answer\n1,x,a,x\n1,x,b,y\n".to_owned(),
                "answers.question=NAME; the columns are `frage`",
                "answers.question=frage",
                ("a", 1),
            ),
            (
                "d.csv",
                "question,agent,answer,truth\n1,m,x,x\n1,m,x,x\n2,m,y,y\n2,m,y,y\n".to_owned(),
                "add answers.sample=order",
                "answers.sample=order",
                ("rule=plurality", 2),
            ),
            (
                "e.jsonl",
                lines([1, 2].map(nested)),
                "answers.agents=NAME,NAME",
                "answers.agents=*.text answers.after=A:",
                ("y", 2),
            ),
            (
                "f.json",
                json!([{ "id": 1, "gold": 2, "tries": [1, 2, 2] }]).to_string(),
                "`tries.0`",
                "answers.agents=tries.*",
                ("rule=plurality", 1),
            ),
        ],
    ) {
        desk.put(file, text);
        desk.says(file, 3, error);
        expect(&desk, &format!("{file} {words}"), expected, "PASS");
    }
    desk.put("cut.jsonl", "{\"question\": 1}\n{\"question\": 2, \"a\": \"x");
    desk.says("cut.jsonl", 3, "cut.jsonl:2: the JSON is invalid at column 22");
    desk.put("log.eval", "PK\u{3}\u{4}");
    desk.says("log.eval", 3, "inspect log convert");
}

#[test]
fn files_of_single_models_are_joined_by_question() {
    let desk = Desk::new("answers-joined");
    let reply = |(id, text): (&str, &str)| json!({ "id": format!("batch {text}"), "custom_id": id, "response": { "choices": [{ "content": text }], "ms": 1500 } });
    desk.put("one.jsonl", lines([("q1", "A"), ("q2", "B"), ("q3", "C")].map(reply)));
    desk.put("two.jsonl", lines([("q3", "C"), ("q1", "B")].map(reply)));
    desk.put("key.csv", "question,truth\nq2,B\nq1,A\nq3,C\n");
    let words = "one.jsonl two.jsonl key.csv answers.answer=response.choices.0.content";
    expect(&desk, words, ("one", 2), "only the 2 of 3 questions");
    expect(
        &desk,
        &format!("{words} answers.missing=failed"),
        ("one", 3),
        "1 of 6 calls have no row",
    );

    if !is_whole_range() {
        return;
    }
    let timed = format!(
        "{words} answers.seconds=response.ms latency=0ms sync=0ms agents=two,one rule=plurality \
         answers.missing=failed"
    );
    assert_eq!(row(&screen(&desk, &timed).0, "voting")[..4], [2.0, 1.0, 0.0, 1.5]);
    desk.says(&format!("{words} answers.truth=gold"), 3, "no file has a column `gold`");
    // A saved file and a stored sweep read them in the same way.
    let saving = format!("{words} answers.missing=failed --save saved.toml");
    expect(&desk, &saving, ("two", 1), "saved");
    expect(&desk, "saved.toml", ("two", 1), "3 questions");
    std::fs::remove_file(desk.path("two.jsonl")).expect("the file");
    expect(&desk, "sweep --resume results/latest", ("two", 1), "already stored");
    // Tables with several agents remain votes of their own.
    for name in ["x.csv", "y.csv"] {
        desk.put(name, "question,truth,a,b\n1,x,x,y\n");
    }
    expect(&desk, "x.csv y.csv", ("y a", 1), "2 recorded agents");
}

#[test]
fn samples_of_lm_evaluation_harness_need_no_mapping() {
    let desk = Desk::new("answers-lm-eval");
    let generated = |doc: u32, filter: &str, answer: &str| {
        json!({
            "doc_id": doc, "doc": { "question": "?" }, "target": "Thus 1,200.\n#### 1,200", "resps": [["…"]],
            "filtered_resps": [answer], "filter": filter, "metrics": ["exact_match"],
            "exact_match": f64::from(answer.contains("1200")),
        })
    };
    let chosen = |doc: u32, target: &str, best: usize| {
        let pairs: Vec<_> =
            (0..3).map(|at| [if at == best { "-0.5" } else { "-12.25" }, "False"]).collect();
        let argument = |text: &str| json!({ "arg_0": "?", "arg_1": text });
        json!({
            "doc_id": doc, "target": target, "filtered_resps": pairs, "filter": "none",
            "arguments": { "gen_args_0": argument(" no"), "gen_args_1": argument(" yes"), "gen_args_2": argument(" maybe") },
            "acc": f64::from(best == 1),
        })
    };
    let mut files = Vec::new();
    for (model, strict, best) in [("org__small", "[invalid]", 2), ("org__large", "1200", 1)] {
        let sums = [
            (0, "strict", strict),
            (1, "strict", "7"),
            (0, "loose", "$1200"),
            (1, "loose", "1200"),
        ];
        for (task, text) in [
            ("gsm8k", lines(sums.map(|(doc, filter, answer)| generated(doc, filter, answer)))),
            ("pubmed_qa", lines([chosen(0, "1", best), chosen(1, "yes", 1)])),
        ] {
            files.push(format!("{model}/samples_{task}_2026-01-21T03-44-18.458309.jsonl"));
            std::fs::create_dir_all(desk.path(model)).expect("a folder");
            desk.put(files.last().expect("its name"), text);
        }
    }
    expect(&desk, &files.join(" "), ("org__small", 1), "filters not used: `loose`");
    expect(&desk, &files.join(" "), ("org__large", 3), "4 questions");
    let loose = format!("{} {} answers.only.filter=loose", files[0], files[2]);
    expect(&desk, &loose, ("org__small", 2), "scored as correct: 2");
    let (_, all) = screen(&desk, &format!("{} {}", files[1], files[3]));
    assert!(!all.contains("scored as"), "the likeliest choices are those of the harness: {all}");
}

#[test]
fn logs_of_inspect_need_no_mapping() {
    let desk = Desk::new("answers-inspect");
    let log = |model: &str, epochs: &[[&str; 2]]| {
        let mut samples = Vec::new();
        for (epoch, answers) in (1..).zip(epochs) {
            for (id, answer) in (1..).zip(answers) {
                let score = json!({ "choice": { "value": if *answer == "B" { "C" } else { "I" }, "answer": answer } });
                samples.push(json!({
                    "id": id, "epoch": epoch, "input": "?", "target": ["B"], "working_time": 2.5,
                    "scores": if answer.is_empty() { Json::Null } else { score },
                    "model_usage": { model: { "total_tokens": 100 }, "grader": { "total_tokens": 7 } },
                }));
            }
        }
        let log = json!({ "eval": { "model": model, "task": "arc" }, "samples": samples, "reductions": [{ "stderr": "nan" }] });
        format!("{log:#}").replace("\"nan\"", "NaN")
    };
    desk.put("1.json", log("openai/gpt-4.1", &[["B", "A"]]));
    desk.put("2.json", log("ollama/qwen2.5:0.5b", &[["", "B"]]));
    desk.says("1.json 2.json", 3, "sample `1` has no `scores.choice.value`");
    assert!(screen(&desk, "2.json answers.unscored=skip").0.contains("1 (100 %)"));
    let (table, all) =
        screen(&desk, "1.json 2.json answers.unscored=failed latency=0ms sync=0ms -v");
    assert_eq!(row(&table, "openai/gpt-4.1"), [1.0, 1.0, 0.0, 2.5, 200.0], "{all}");
    assert_eq!(row(&table, "ollama/qwen2.5:0.5b")[..3], [1.0, 0.0, 1.0], "{all}");
    // All four runs of three samples are right on the first question, and two on the second.
    desk.put("3.json", log("m", &[["B", "A"], ["A", "B"], ["B", "C"], ["B", "B"]]));
    let by_samples = json(&desk, &["3.json"])["by_samples"].take();
    let found: Vec<_> = by_samples
        .as_array()
        .expect("rows")
        .iter()
        .map(|it| json!([it["samples"], it["right"]]))
        .collect();
    assert_eq!(found, [json!([1, 0.625]), json!([3, 0.75]), json!([4, 1.0])]);
    desk.put("4.json", json!({ "eval": { "model": "m", "task": "arc" } }).to_string());
    desk.says("4.json", 3, "has no samples");
}

#[test]
fn copies_that_a_release_stored_are_read() {
    let desk = Desk::new("answers-released");
    desk.put("old.csv", "question,category,truth,a,b\n1,x,18,18.0,N/A\n");
    expect(&desk, "old.csv", ("a", 1), "2 recorded agents");
    let path = desk.path("results/latest/manifest.json");
    let manifest = std::fs::read_to_string(&path).expect("a manifest");
    std::fs::write(&path, manifest.replace("answers:old.csv", "old.csv")).expect("a manifest");
    std::fs::remove_dir_all(desk.path("results/latest/parts")).expect("the runs");
    std::fs::remove_file(desk.path("results/latest/scenario.resolved.toml")).expect("the table");
    let (table, _) = screen(&desk, "sweep --resume results/latest");
    assert_eq!([row(&table, "a"), row(&table, "b")], [[1.0, 0.0, 0.0], [0.0, 0.0, 1.0]], "{table}");
}

#[test]
fn an_object_is_no_answer_and_the_error_names_its_text() {
    let desk = Desk::new("answers-objects");
    let reply = |text: &str| json!({ "custom_id": 1, "response": { "id": text, "choices": [{ "message": { "content": text } }] } });
    desk.put("a.jsonl", lines([json!({ "custom_id": 2, "response": null }), reply("A")]));
    desk.put("b.jsonl", lines([reply("B")]));
    desk.put("key.csv", "custom_id,truth\n1,A\n2,A\n");
    let word = "answers.answer=response.choices.0.message.content";
    desk.says(
        "a.jsonl b.jsonl key.csv",
        3,
        &format!("a.jsonl:2: `response` has fields, so it is no answer: add {word}"),
    );
    expect(&desk, &format!("a.jsonl b.jsonl key.csv {word}"), ("a", 1), "2 recorded agents");
    // No setting is quoted that the user did not write.
    for files in [&["a.jsonl"][..], &["a.jsonl", "b.jsonl"]] {
        let error = desk.synod(files).exits(3).err;
        assert!(!error.contains("-->"), "{error}");
    }
    desk.put("own.toml", "protocol = \"voting\"\nworkload.answers = \"a.jsonl\"\n");
    desk.says("own.toml", 3, "own.toml:2");
}

#[test]
fn a_list_of_answers_is_repeated_samples() {
    let desk = Desk::new("answers-lists");
    let rows = [
        json!({ "idx": 1, "question": "a", "gt": 7, "pred": [6, 7, 7] }),
        json!({ "question": "b", "gt": 1, "pred": [1, 1] }),
    ];
    desk.put("samples.jsonl", lines(rows));
    for words in ["samples.jsonl", "samples.jsonl answers.answer=pred answers.truth=gt"] {
        expect(&desk, words, ("rule=plurality", 2), "3 recorded samples");
    }
    desk.put("models.jsonl", lines([json!({ "id": 1, "gt": 7, "a": [6, 7, 7], "b": [6, 6] })]));
    expect(&desk, "models.jsonl answers.agents=a,b", ("a#*", 1), "5 recorded samples");
    desk.put("sets.jsonl", lines([json!({ "id": 1, "gt": ["A", "C"], "pred": ["A", "C"] })]));
    desk.says("sets.jsonl", 3, "both `pred` and the truth `gt` are lists");
    desk.put(
        "mixed.jsonl",
        lines([json!({ "id": 1, "pred": [1, 2] }), json!({ "id": 2, "pred": 1 })]),
    );
    desk.says("mixed.jsonl", 3, "mixed.jsonl:2: `pred` must be a list");
}

#[test]
fn markup_is_merged_only_on_request_and_else_warned_of() {
    let desk = Desk::new("answers-loose");
    let rows = "1,72000,\"$72,000\",**72000**\n2,yes,Yes.,\\boxed{yes}\n3,5,5!,5%\n4,A,(B),B\n5,-3,-$3,3\n";
    desk.put("marked.csv", format!("id,gold,a,b\n{rows}"));
    let warning = "answers wrong (5) or different from another (1), as with `$72,000` and `72000`,";
    expect(&desk, "marked.csv", ("a", 0), warning);
    expect(&desk, "marked.csv answers.compare=loose", ("a", 3), "merged");
    let (table, all) = screen(&desk, "marked.csv answers.compare=loose");
    assert!(row(&table, "b")[0] == 2.0 && !all.contains("warning"), "{all}");
}

#[test]
fn verdicts_stand_for_a_missing_truth() {
    let desk = Desk::new("answers-verdicts");
    for (model, passes) in [("a", [true, true, false]), ("b", [false, true, false])] {
        let task = |at: usize| json!({ "task_id": at, "completion": format!("{model}({at})"), "result": "?", "passed": passes[at] });
        desk.put(&format!("{model}.jsonl"), lines([0, 1, 2].map(task)));
    }
    for more in ["", " answers.answer=completion answers.correct=passed"] {
        expect(&desk, &format!("a.jsonl b.jsonl{more}"), ("a", 2), "This overrates panels");
    }
    // Here the column may as well be the truth.
    desk.put("unclear.csv", "question,correct,pred\n1,yes,no\n");
    assert!(screen(&desk, "unclear.csv").1.contains("add answers.truth=NAME"));
}

#[test]
fn judges_are_agents_and_a_question_may_have_several_columns() {
    let desk = Desk::new("answers-judges");
    let mut text = "item_id,turn,judge,score,why\n".to_owned();
    for at in 0..8 {
        text += &format!("{},{},j{},{},because {at}\n", at / 4, at / 2 % 2, at % 2, at / 2);
    }
    desk.put("turns.csv", &text);
    desk.says("turns.csv", 3, "add answers.question=item_id,turn (questions: 4, agents: 2)");
    let (_, all) = screen(&desk, "turns.csv answers.question=item_id,turn rule=median");
    assert!(
        all.contains("`judge` as agent; `score` as answer") && all.contains("4 questions"),
        "{all}"
    );
    desk.says(
        "turns.csv answers.question=item_id,round",
        3,
        "`round` of answers.question is no column",
    );
    // The score of a model is not its answer.
    desk.put("models.csv", text.replace("judge", "model"));
    desk.says("models.csv", 3, "name it with answers.answer=NAME");
}

#[test]
fn each_agent_may_have_its_own_columns_of_amounts() {
    let desk = Desk::new("answers-amounts");
    desk.put(
        "wide.csv",
        "id,label,a_answer,a_cost,usd a,b_answer,b_cost,usd b\n1,x,x,$2,5,y,$3,7\n",
    );
    let cost = |words: &str, agent: &str| row(&screen(&desk, words).0, agent).pop();
    assert_eq!(cost("wide.csv", "b_answer"), Some(3.0));
    let said = desk.synod(&["wide.csv", "answers.cost=usd *", "--no-figures"]).exits(0);
    assert_eq!(row(&said.out, "b_answer").pop(), Some(7.0), "{}", said.out);
    desk.says("wide.csv answers.cost=a_cost", 3, "needs a `*`");
    desk.says("wide.csv answers.cost=*_eur", 3, "must match a column for each agent");

    if !is_whole_range() {
        return;
    }
    let call =
        |tokens: u32| json!({ "answer": "x", "usage": { "total_tokens": tokens }, "wall_time": 1 });
    let question =
        |id: u32| json!({ "id": id, "gold": "x", "by": { "a": call(10), "b-4.1": call(20) } });
    desk.put("nested.jsonl", lines([1, 2].map(question)));
    desk.says("nested.jsonl", 3, "try 'answers.agents=by.*.answer'");
    desk.put("nested.jsonl", lines([question(1)]));
    let words = "nested.jsonl answers.agents=by.*.answer";
    assert_eq!(cost(words, "b-4.1"), Some(20.0));
    expect(&desk, words, ("a", 1), "not used: `by.a.wall_time`");
    desk.put("mixed.csv", "id,model,answer,cost\n1,a,x,$1\n1,b,x,1 €\n");
    desk.says("mixed.csv", 3, "earlier costs are in $");
}

#[test]
fn cost_stays_on_the_screen_and_cheap_panels_are_found() {
    let desk = Desk::new("answers-front");
    let mut text = "question,model,answer,truth,seconds,cost\n".to_owned();
    for question in 0..200 {
        // The cheap agents never err together, and the dear one never does.
        for (at, model) in ["dear", "x", "y", "z"].into_iter().enumerate() {
            let answer = if at > 0 && question % 4 == at { "no" } else { "yes" };
            text +=
                &format!("{question},{model},{answer},yes,0.4,${}\n", if at == 0 { 10 } else { 1 });
        }
    }
    desk.put("priced.csv", text);
    let (table, all) = screen(&desk, "priced.csv");
    assert_eq!(row(&table, "dear").last(), Some(&2000.0), "{table}");
    assert!(all.contains("those with * are the best for their cost"), "{all}");
    let held_out = json(&desk, &["priced.csv"])["held_out"].take();
    let best = held_out["front"].as_array().and_then(|it| it.last()).expect("a front");
    let scored = held_out["scored_on"].as_f64().expect("a count");
    assert_eq!([best["right"].as_f64(), best["cost"].as_f64()], [Some(scored), Some(3.0 * scored)]);
}

#[test]
fn a_chart_is_titled_by_accuracy_or_else_by_agreement() {
    let desk = Desk::new("answers-titles");
    for (head, title) in [("truth", "Right decisions: "), ("c", "Two agents agree in ")] {
        desk.put(
            "votes.csv",
            format!(
                "question,{head},a,b\n{}",
                (0..40).map(|at| format!("{at},x,x,{}\n", ["x", ""][at % 2])).collect::<String>()
            ),
        );
        desk.synod(&["votes.csv", "--chart", "votes.svg"]).exits(0);
        let chart = std::fs::read_to_string(desk.path("votes.svg")).expect("a chart");
        assert!(chart.contains(title), "{chart}");
    }
}
