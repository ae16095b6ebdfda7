//! The files of evaluation harnesses, as mappings that the user need not write.
//!
//! Checked against lm-evaluation-harness at `4e7e0d47` (`evaluator.py`, `api/task.py`,
//! `loggers/evaluation_tracker.py`) and Inspect at `499e6152` (`log/_log.py`, `scorer/_metric.py`).

mod inspect;
mod lm_eval;

use super::options::{Options, word};
use super::source::Source;
use super::voices::verdict;
use crate::base::diagnostic::clipped;
use crate::formats::input::{Input, listed};
use crate::formats::sheet::Wrong;

/// What a harness says of a file beside its columns.
#[derive(Default)]
pub(super) struct Harness {
    /// Its name; empty for any other file.
    pub(super) name: &'static str,
    pub(super) model: Option<String>,
    pub(super) task: String,
    /// Whether the name of the file is the task and a date, so that only its folders can name the model.
    pub(super) is_named_by_task: bool,
    /// Whether the rows have a log-likelihood for each choice instead of an answer.
    pub(super) has_likelihoods: bool,
    /// One for each row; none for any other file.
    pub(super) rows: Vec<Row>,
}

/// What follows from several fields of a row, and replaces its cells.
#[derive(Clone, Default)]
pub(super) struct Row {
    pub(super) is_skipped: bool,
    pub(super) answer: Option<String>,
    pub(super) truth: Option<String>,
    /// The texts of the choices that the letters of this row stand for.
    pub(super) choices: Vec<String>,
    /// Seconds, tokens and cost.
    pub(super) amounts: [Option<f64>; 3],
}

/// Recognises the file of a harness, and fills in the options that the user left open.
pub(super) fn recognise(
    source: &Source<'_>,
    shown: &str,
    input: &Input<'_>,
    options: &mut Options,
) -> Result<Harness, Wrong> {
    let Some((_, first)) = source.objects().first() else {
        return Ok(Harness::default());
    };
    let document = source.header.as_ref().unwrap_or(first);
    if document.at("eval.model").is_some() && document.at("eval.task").is_some() {
        if first.at("epoch").is_none() {
            let reason =
                "this log of Inspect has no samples: evaluate again without --no-log-samples";
            return Err((0, reason.to_owned()));
        }
        return inspect::read(source, document, input, options);
    }
    if first.at("doc_id").is_some() && first.at("filtered_resps").is_some() {
        return lm_eval::read(source, shown, input, options);
    }
    Ok(Harness::default())
}

/// Names the first of these fields that the file has, unless the user named one.
fn map(source: &Source<'_>, option: &mut Option<String>, fields: &[&str]) {
    if option.is_none() {
        let has_value =
            |field: &&&str| source.objects().iter().any(|(_, row)| !row.text_at(field).is_empty());
        *option = fields.iter().find(has_value).map(|field| (*field).to_owned());
    }
}

/// The letter of a choice.
pub(super) fn letter(choice: usize) -> String {
    match u8::try_from(choice) {
        Ok(choice @ 0..26) => char::from(b'A' + choice).to_string(),
        _ => format!("choice {choice}"),
    }
}

/// Takes the first of the `scores` as the verdict, unless the user named one or another answer. The accuracy must be
/// that of the harness, so a score that is not right or wrong in every row is an error.
fn choose_score(
    source: &Source<'_>,
    scores: &[String],
    input: &Input<'_>,
    options: &mut Options,
) -> Result<(), Wrong> {
    let unreadable = |path: &str| {
        let mut values = source.values(path).map(|(line, value)| (line, value.text()));
        values.find(|(_, text)| !text.is_empty() && verdict(text).is_none())
    };
    let (None, None, [first, others @ ..]) = (&options.correct, &options.answer, scores) else {
        return Ok(());
    };
    let others: Vec<&String> = others.iter().filter(|path| unreadable(path).is_none()).collect();
    if let Some((line, value)) = unreadable(first) {
        let words: Vec<String> = others.iter().map(|path| word("correct", path)).collect();
        let remedy = match words[..] {
            [] => "no other score says that, so a vote cannot have this accuracy".to_owned(),
            _ => format!("add {}", words.join(" or ")),
        };
        let value = clipped(&value, 40);
        return Err((
            line,
            format!("the score `{first}` is `{value}`, but must say right or wrong: {remedy}"),
        ));
    }
    if let [next, ..] = others[..] {
        let (all, next) = (listed(&others), word("correct", next));
        input.note(0, &format!("scores not used: {all}; choose one as in {next}"));
    }
    options.correct = Some(first.clone());
    Ok(())
}
