//! Recorded answers: a row for each call of an agent, or a row for each question with a column for each agent, in
//! one file or in one for each model.

mod json;
mod options;
mod equality;
mod source;
mod harness;
mod voices;
mod layout;
mod join;

use std::borrow::Cow;
use std::path::Path;

use protocols::problem::decision::AnswerTable;

#[cfg(feature = "command-line")]
pub(crate) use self::join::ACCEPTED;
#[cfg(feature = "command-line")]
pub(crate) use self::options::LISTS;
pub(crate) use self::options::Options;

use self::equality::CURRENCIES;
use self::harness::Harness;
use self::join::{AMOUNTS, Call, Join};
use self::layout::Layout;
use self::source::{Column, Source};
use self::voices::{Voice, verdict};
use super::input::{Input, at, listed};
use super::sheet::Wrong;

/// The largest seconds, tokens and cost of a call. The longest call takes a day.
const LARGEST: [f64; 3] = [86_400.0, 1e12, 1e12];

/// A file whose columns are known.
struct File<'a> {
    source: Source<'a>,
    harness: Harness,
    layout: Layout,
    /// The mark after which its texts state their answers.
    after: Option<String>,
}

/// Reads files of answers, each with its name, into one table. Returns it with notes on how they were read.
pub(crate) fn read(
    inputs: &[(&str, Input<'_>)],
    options: &Options,
) -> Result<(AnswerTable, Vec<String>), String> {
    let mut files = Vec::new();
    for (shown, input) in inputs {
        let file = File::open((shown, input), options, inputs.len() > 1);
        files.push(file.map_err(|wrong| at(shown, wrong))?);
    }
    let is_absent = |name: &&String| files.iter().all(|file| file.source.column(name).is_none());
    if let Some(name) = options.columns().find(is_absent) {
        let known = listed(files[0].source.columns.iter().map(|column| &column.name));
        return Err(at(
            inputs[0].0,
            (0, format!("no file has a column `{name}`; this one has {known}")),
        ));
    }
    let paths: Vec<&Path> = inputs.iter().map(|(shown, _)| Path::new(shown)).collect();
    let mut tasks = files.iter().map(|file| &file.harness.task).filter(|task| !task.is_empty());
    let has_tasks = tasks.next().is_some_and(|first| tasks.any(|task| task != first));
    let mut join = Join::new(options);
    for (place, (file, (shown, _))) in files.iter().zip(inputs).enumerate() {
        join.files.push(shown);
        let model = file.harness.model.clone().unwrap_or_else(|| model_name(paths[place], &paths));
        // Each task numbers its questions anew.
        let prefix = if has_tasks { format!("{}/", file.harness.task) } else { String::new() };
        for row in 0..file.source.len() {
            let added = file.add_row(row, (&model, &prefix), &mut join);
            added.map_err(|reason| at(shown, (file.source.line(row), reason)))?;
        }
    }
    let all = match inputs {
        [(only, _)] => (*only).to_owned(),
        _ => format!("{} files", inputs.len()),
    };
    let table = join.table().map_err(|reason| at(&all, (0, reason)))?;
    let mut notes = inputs[0].1.notes(&all);
    if inputs.iter().any(|(_, input)| input.notes(&all) != notes) {
        notes = inputs.iter().flat_map(|(shown, input)| input.notes(shown)).collect();
    }
    notes.extend(join.notes.into_iter().map(|note| at(&all, (0, note))));
    Ok((table, notes))
}

/// The name of the model of a file that names none: that of the file, or of its folder if another file has the same.
fn model_name(path: &Path, all: &[&Path]) -> String {
    let is_shared = all.iter().filter(|other| other.file_stem() == path.file_stem()).count() > 1;
    let folder = path.parent().and_then(Path::file_name).filter(|_| is_shared);
    folder.or(path.file_stem()).unwrap_or_default().to_string_lossy().into_owned()
}

impl<'a> File<'a> {
    fn open(
        (shown, input): (&str, &Input<'a>),
        options: &Options,
        is_joined: bool,
    ) -> Result<Self, Wrong> {
        if Path::new(shown).extension().is_some_and(|ending| ending == "eval") {
            let command = "inspect log convert FILE --to json --output-dir DIR";
            return Err((
                0,
                format!("this is a binary log of Inspect; convert it first: {command}"),
            ));
        }
        let is_question = |name: &str| layout::is_question(name, options);
        let source = Source::read(input, &is_question, options.is_as_released)?;
        let mut options = options.clone();
        let harness = harness::recognise(&source, (shown, input), &mut options)?;
        let mut layout = Layout::of(&source, &options, is_joined)?;
        if !options.is_as_released && !harness.has_likelihoods {
            layout.flatten(&source)?;
        }
        layout.describe(&source, harness.name, input);
        Ok(Self { source, harness, layout, after: options.after })
    }

    fn cell(&self, row: usize, column: Option<&Column>) -> Cow<'_, str> {
        column.map(|column| self.source.cell(row, column)).unwrap_or_default()
    }

    /// The answer that a cell states.
    fn stated(&self, row: usize, column: Option<&Column>, compares_values: bool) -> Cow<'_, str> {
        let mut cell = self.cell(row, column);
        if let Some(mark) = &self.after
            && let Some((_, rest)) = cell.rsplit_once(mark.as_str())
        {
            cell = rest.trim_start().lines().next().unwrap_or_default().trim().to_owned().into();
        }
        self.source.with_decimal_point(&cell).filter(|_| compares_values).map_or(cell, Cow::Owned)
    }

    /// `currency` is the sign of the costs so far.
    fn amounts(
        &self,
        row: usize,
        voice: &Voice,
        currency: &mut Option<char>,
    ) -> Result<[Option<f64>; 3], String> {
        let mut amounts = [None; 3];
        for (kind, column) in voice.amounts.iter().enumerate() {
            let Some(column) = column else { continue };
            let (cell, name) = (self.source.cell(row, column), &column.name);
            let is_millis = AMOUNTS[kind] == "seconds" && name.to_lowercase().ends_with("ms");
            let scale = if is_millis { 1e3 } else { 1.0 };
            let most = LARGEST[kind] * scale;
            let sign = cell.chars().find(|it| AMOUNTS[kind] == "cost" && CURRENCIES.contains(it));
            if let Some(sign) = sign
                && let known = *currency.get_or_insert(sign)
                && known != sign
            {
                return Err(format!("`{name}` is `{cell}`, but earlier costs are in {known}"));
            }
            amounts[kind] = match self.source.number(cell.trim_matches(sign.as_slice()).trim()) {
                _ if cell.is_empty() => None,
                Some(number) if (0.0..=most).contains(&number) => Some(number / scale),
                _ => {
                    return Err(format!(
                        "`{name}` is `{cell}`, but must be a number from 0 to {most}"
                    ));
                }
            };
        }
        Ok(amounts)
    }

    /// Adds the calls of a row. `model` made those that name no agent, and `prefix` stands before the question.
    fn add_row(
        &self,
        row: usize,
        (model, prefix): (&str, &str),
        join: &mut Join<'_>,
    ) -> Result<(), String> {
        let Self { source, layout, .. } = self;
        if layout.only.iter().any(|(column, value)| source.cell(row, column) != **value) {
            return Ok(());
        }
        let filled = |column: &Column, role: &str| match source.cell(row, column) {
            cell if cell.is_empty() => {
                Err(format!("`{}` is empty: each row must name its {role}", column.name))
            }
            cell => Ok(cell),
        };
        let (line, compares_values) = (source.line(row), join.compares_values());
        let mut truth = self.stated(row, layout.truth.as_ref(), compares_values);
        let mut likeliest = None;
        if self.harness.has_likelihoods {
            let (answer, right) = harness::choices(&source.objects()[row].1, &truth);
            (likeliest, truth) = (Some(answer), right.into());
        }
        let mut name = prefix.to_owned() + &filled(&layout.question[0], "question")?;
        for part in &layout.question[1..] {
            name = format!("{name}/{}", source.cell(row, part));
        }
        let finer_key = || layout.finer_key(source);
        let question = join.question(line, &name, &truth, &finer_key)?;
        let agent = layout.agent.as_ref().map(|column| filled(column, "agent")).transpose()?;
        let (agent, sample) =
            (agent.as_deref().unwrap_or(model), self.cell(row, layout.sample.as_ref()));
        for voice in &layout.voices {
            let answer = self.stated(row, Some(&voice.answer), compares_values);
            let call = Call {
                line,
                agent: voice.agent.as_deref().unwrap_or(agent),
                sample: voice.sample.as_deref().unwrap_or(&sample),
                answer: likeliest.as_deref().unwrap_or(&answer),
                is_correct: verdict(&self.cell(row, voice.correct.as_ref())),
                amounts: self.amounts(row, voice, &mut join.currency)?,
            };
            join.call(question, &call, &finer_key)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use protocols::problem::decision::{Answers, folded};
    use serde_json::json;

    use super::*;
    use crate::input::seeded;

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
