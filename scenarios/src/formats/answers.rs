//! Recorded answers: a row for each call of an agent, or a row for each question with a column for each agent, in
//! one file or in one for each model.

mod json;
mod options;
pub(crate) mod equality;
mod source;
mod harness;
mod voices;
mod kinds;
mod layout;
mod join;
mod file;
mod accuracy;
mod model_names;

use std::collections::BTreeSet;

use protocols::problem::decision::AnswerTable;

#[cfg(feature = "command-line")]
pub(crate) use self::join::ACCEPTED;
pub(crate) use self::options::LISTS;
pub(crate) use self::options::Options;

use self::file::File;
use self::join::Join;
use self::options::{IN_ORDER, word};
use super::input::{Input, at, listed};

/// The table that needs no mapping, as a refusal shows it.
pub(crate) const PLAIN_TABLE: &str = "\
a plain table needs no mapping; its answers and truths have the same form:
  question,agent,answer,truth
  q1,small,B,A
  q1,large,A,A
docs/reference/agents.md shows how to convert a file with jq or pandas";

type Inputs<'a> = [(&'a str, Input<'a>)];

/// Reads files of answers, each with its name, into one table. Returns it with notes on how they were read.
pub(crate) fn read(
    inputs: &Inputs<'_>,
    options: &Options,
) -> Result<(AnswerTable, Vec<String>), String> {
    let (files, mut join) = (open(inputs, options)?, Join::new(options));
    if let Err(reason) = add_all(&files, inputs, &mut join) {
        if !join.has_repeated_key {
            return Err(reason);
        }
        let last = &files[join.files.len() - 1];
        return Err(format!("{reason}: {}", remedies(last, inputs, options)));
    }
    let all = match inputs {
        [(only, _)] => (*only).to_owned(),
        _ => format!("{} files", inputs.len()),
    };
    let table = join.table().map_err(|reason| at(&all, (0, reason)))?;
    let refuse = |reason: String| at(&all, (0, reason));
    accuracy::check_right_values(&files, &options.right).map_err(refuse)?;
    if options.correct.is_none() {
        accuracy::check(&files, &table, join.has_unrelated_answers).map_err(refuse)?;
    }
    let mut notes = inputs[0].1.notes(&all);
    if inputs.iter().any(|(_, input)| input.notes(&all) != notes) {
        notes = inputs.iter().flat_map(|(shown, input)| input.notes(shown)).collect();
    }
    notes.extend(join.notes.into_iter().map(|note| at(&all, (0, note))));
    Ok((table, notes))
}

/// Whether one file is a data set that calls its truth `answer`, and the others have the predictions of models.
fn has_answer_key(files: &[File<'_>]) -> bool {
    let has_only = |file: &&File<'_>, start: &str| match &file.layout.voices[..] {
        [first, ..] => {
            first.answer.name.to_lowercase().starts_with(start) && file.layout.agent.is_none()
        }
        [] => false,
    };
    let [keys, predictions] =
        ["answer", "pred"].map(|start| files.iter().filter(|it| has_only(it, start)).count());
    keys == 1
        && predictions == files.len() - 1
        && predictions > 0
        && files.iter().all(|it| it.layout.truth.is_none())
}

fn open<'a>(inputs: &Inputs<'a>, options: &Options) -> Result<Vec<File<'a>>, String> {
    let mut files = Vec::new();
    for (shown, input) in inputs {
        let file = File::open(shown, input, options, inputs.len() > 1);
        files.push(file.map_err(|wrong| at(shown, wrong))?);
    }
    if options.truth.is_none() && options.answer.is_none() && has_answer_key(&files) {
        return open(inputs, &Options { truth: Some("answer".to_owned()), ..options.clone() });
    }
    // One of several files may have only the truth. If all do, the first one says what it lacks.
    if let [(shown, input), _, ..] = inputs
        && files.iter().all(|file| file.layout.voices.is_empty())
    {
        File::open(shown, input, options, false).map_err(|wrong| at(shown, wrong))?;
    }
    let refuse = |reason: String| Err(at(inputs[0].0, (0, reason)));
    let is_absent = |name: &&String| files.iter().all(|file| file.source.column(name).is_none());
    if let Some(name) = options.columns().find(is_absent) {
        let known = listed(files[0].source.columns.iter().map(|column| &column.name));
        return refuse(format!("no file has a column `{name}`; this one has {known}"));
    }
    let rows = |file: &File<'_>| file.layout.question.is_empty().then(|| file.source.len());
    if let Some(other) = files.iter().position(|file| rows(file) != rows(&files[0])) {
        let other = inputs[other].0;
        return refuse(format!(
            "its rows cannot be matched with those of {other}: name their key with answers.question=NAME"
        ));
    }
    if options.question.is_none()
        && rows(&files[0]).is_some()
        && let Some(key) = reordered_key(&files)
    {
        let (by_key, by_row) = (word("question", key), word("question", IN_ORDER));
        return refuse(format!(
            "the files have `{key}` in different orders: add {by_key} or {by_row}"
        ));
    }
    Ok(files)
}

/// A column that tells the rows of each file apart, and says that their order does not match them.
fn reordered_key<'a>(files: &'a [File<'_>]) -> Option<&'a str> {
    let cells = |File { source, .. }: &File<'_>, name: &str| {
        let column = source.column(name)?;
        Some(Vec::from_iter((0..source.len()).map(|row| source.cell(row, &column).into_owned())))
    };
    let (first, others) = files.split_first().filter(|(_, others)| !others.is_empty())?;
    for column in &first.source.columns {
        let own = cells(first, &column.name)?;
        let keys = BTreeSet::from_iter(&own);
        let is_answer = first.layout.voices.iter().any(|voice| voice.answer == *column);
        let mut theirs = others.iter().filter_map(|file| cells(file, &column.name));
        if !is_answer
            && keys.len() == own.len()
            && theirs.any(|it| it != own && BTreeSet::from_iter(&it) == keys)
        {
            return Some(&column.name);
        }
    }
    None
}

fn add_all<'a>(files: &[File<'_>], inputs: &Inputs<'a>, join: &mut Join<'a>) -> Result<(), String> {
    let mut paths = Vec::new();
    for (File { harness, .. }, (shown, _)) in files.iter().zip(inputs) {
        paths.push((*shown, harness.is_named_by_task.then_some(harness.task.as_str())));
    }
    let mut tasks = files.iter().map(|file| &file.harness.task).filter(|task| !task.is_empty());
    let has_tasks = tasks.next().is_some_and(|first| tasks.any(|task| task != first));
    for (place, (file, (shown, _))) in files.iter().zip(inputs).enumerate() {
        join.files.push(shown);
        let model =
            file.harness.model.clone().unwrap_or_else(|| model_names::of(paths[place], &paths));
        // Each task numbers its questions anew.
        let prefix = if has_tasks { format!("{}/", file.harness.task) } else { String::new() };
        for row in 0..file.source.len() {
            let added = file.add_row(row, &model, &prefix, join);
            added.map_err(|reason| at(shown, (file.source.line(row), reason)))?;
        }
    }
    Ok(())
}

/// The options under which the rows of a file are told apart. Each was tried, and comes with the counts that it gives.
fn remedies(file: &File<'_>, inputs: &Inputs<'_>, options: &Options) -> String {
    const MOST: usize = 4;
    let File { layout, source, .. } = file;
    let mut candidates = Vec::new();
    let by_row = (layout.agent.is_none() && layout.sample.is_none()).then(|| IN_ORDER.to_owned());
    for key in layout.finer_key(source).into_iter().chain(by_row) {
        candidates
            .push((word("question", &key), Options { question: Some(key), ..options.clone() }));
    }
    let sample = Some(IN_ORDER.to_owned());
    candidates.push((word("sample", IN_ORDER), Options { sample, ..options.clone() }));
    let mut selections = Vec::from_iter(layout.selections(source).into_iter().take(MOST));
    // A row that repeats a failed call is a retry, and no further sample.
    if let [voice] = &layout.voices[..] {
        let successes = voice.error.as_ref().map(|column| (column.name.clone(), String::new()));
        selections.extend(successes.filter(|it| !selections.contains(it)));
    }
    for (column, value) in selections {
        let (word, mut options) = (word(&format!("only.{column}"), &value), options.clone());
        options.only.insert(column, value);
        candidates.push((word, options));
    }
    let mut tried = Vec::new();
    for (word, options) in &candidates {
        let mut join = Join::new(options);
        let added = open(inputs, options).and_then(|files| add_all(&files, inputs, &mut join));
        // A reading as one question gives figures that mean nothing.
        if let Ok(table) = added.and_then(|()| join.table())
            && table.questions.len() > 1
        {
            let (questions, agents) = (table.questions.len(), table.agents.len());
            let noun = if table.models.is_empty() { "agents" } else { "samples" };
            tried
                .push((join.missing, format!("{word} (questions: {questions}, {noun}: {agents})")));
        }
    }
    // Calls without a row would take their questions out of the comparison.
    let Some(fewest) = tried.iter().map(|(missing, _)| *missing).min() else {
        return "name the columns that tell the questions apart with answers.question=NAME,NAME"
            .to_owned();
    };
    tried.retain(|(missing, _)| *missing == fewest);
    let words = Vec::from_iter(tried.into_iter().take(MOST).map(|(_, words)| words)).join(" or ");
    match fewest {
        0 => format!("add {words}"),
        _ => format!(
            "add {words}; {fewest} calls then have no row. If the repeated rows are retries, keep only the last attempt of each call"
        ),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use protocols::problem::decision::{Answers, folded};
    use serde_json::json;

    use super::*;
    use crate::formats::input::seeded;

    fn table(text: &str) -> Result<AnswerTable, String> {
        read(&[("file", Input::new(text))], &Options::default()).map(|(table, _)| table)
    }

    fn answers(text: &str) -> Vec<Option<String>> {
        let table = table(text).unwrap_or_else(|error| panic!("{error:?} in {text}"));
        table.answers.iter().map(|it| it.map(|text| folded(&table.texts[text as usize]))).collect()
    }

    fn csv(rows: Vec<Vec<String>>, separator: u8) -> String {
        let mut writer = csv::WriterBuilder::new().delimiter(separator).from_writer(Vec::new());
        for row in rows {
            writer.write_record(row).unwrap();
        }
        String::from_utf8(writer.into_inner().unwrap()).unwrap()
    }

    proptest! {
        #![proptest_config(seeded())]

        #[test]
        fn all_forms_give_the_same_table(
            rest in prop::collection::vec(prop::array::uniform2("[aAbß ,;\"\n|]{0,4}"), 0..6),
            separator in prop::sample::select(b",;\t".to_vec()),
        ) {
            let rows: Vec<[String; 2]> = [["x".to_owned(), "X ".to_owned()]].into_iter().chain(rest).collect();
            let head = |names: [&str; 3]| vec![names.map(str::to_owned).to_vec()];
            let (mut long, mut wide) = (head(["Question", "agent", "answer"]), head(["question", "z", "a"]));
            let mut lines = String::new();
            for (at, [z, a]) in rows.iter().enumerate() {
                let question = format!("q{at}");
                long.extend([("z", z), ("a", a)].map(|(agent, it)| vec![question.clone(), agent.to_owned(), it.clone()]));
                wide.push(vec![question, z.clone(), a.clone()]);
                lines += &format!("{{\"question\": {at}, \"z\": {}, \"a\": {}}}\n", json!(z), json!(a));
            }
            let expected: Vec<_> = rows.iter().flatten().map(|it| Some(folded(it)).filter(|it| !it.is_empty())).collect();
            let list = format!("[{}]", lines.trim_end().replace('\n', ",\n"));
            let document = format!("{{\"version\": 1, \"results\": {list}}}");
            for text in [csv(long, separator), csv(wide, separator), lines, list, document] {
                prop_assert_eq!(&answers(&text), &expected, "{}", text);
            }
        }

        // Each value of `extra` meets each truth equally often, so it has only the type of an answer.
        #[test]
        fn an_independent_column_never_votes(choices in 2..5_usize, rounds in 2..6_usize, first in 0..2_usize) {
            let mut text = "id,extra,gold,large\n".to_owned();
            for row in 0..choices * choices * rounds {
                let (truth, extra) = (row % choices, first + row / choices % choices);
                text += &format!("q{row},{extra},{truth},{truth}\n");
            }
            let refusal = table(&text).err().unwrap_or_default();
            prop_assert!(refusal.contains("add answers.agents=large or"), "{}", refusal);
        }

        #[test]
        fn answers_by_question_are_never_agents(by_question in prop::collection::btree_map("q[0-9]{1,3}", "[A-D]", 2..12)) {
            for document in [json!(by_question), json!({ "a": by_question, "b": by_question })] {
                let refusal = table(&document.to_string()).err().unwrap_or_default();
                prop_assert!(refusal.contains("may be questions or agents"), "{}", refusal);
            }
        }

        #[test]
        fn any_text_is_an_error_or_a_whole_table(
            head in prop::sample::select(vec!["question,agent,answer,truth,seconds\n", "question,a,b\n", "{\"question\":1,", "[{\"doc_id\":1,\"filtered_resps\":"]),
            rest in "[ab1,,,\n\"{}:.e-]{0,40}",
        ) {
            if let Ok(table) = table(&format!("{head}{rest}")) {
                prop_assert!(Answers::try_from(table).is_ok());
            }
        }
    }
}
