//! The files of evaluation harnesses, as mappings that the user need not write.
//!
//! Checked against lm-evaluation-harness at `4e7e0d47` (`evaluator.py`, `api/task.py`,
//! `loggers/evaluation_tracker.py`) and Inspect at `499e6152` (`log/_log.py`, `scorer/_metric.py`).

use std::collections::BTreeSet;
use std::path::Path;

use super::json::Node;
use super::options::Options;
use super::source::Source;
use crate::input::{Input, listed};
use crate::sheet::Wrong;

/// The metrics of lm-evaluation-harness that say whether an answer is right.
const VERDICTS: [&str; 2] = ["acc", "exact_match"];

/// What a harness says of a file beside its rows.
#[derive(Default)]
pub(super) struct Harness {
    /// Its name; empty for any other file.
    pub(super) name: &'static str,
    pub(super) model: Option<String>,
    pub(super) task: String,
    /// Whether the rows have a log-likelihood for each choice instead of an answer.
    pub(super) has_likelihoods: bool,
}

/// Recognises the file of a harness, and fills in the options that the user left open.
pub(super) fn recognise(
    source: &Source<'_>,
    (shown, input): (&str, &Input<'_>),
    options: &mut Options,
) -> Result<Harness, Wrong> {
    let Some((_, first)) = source.objects().first().filter(|_| !options.is_as_released) else {
        return Ok(Harness::default());
    };
    let document = source.header.as_ref().unwrap_or(first);
    if document.at("eval.model").is_some() && document.at("eval.task").is_some() {
        if first.at("epoch").is_none() {
            let reason =
                "this log of Inspect has no samples: evaluate again without --no-log-samples";
            return Err((0, reason.to_owned()));
        }
        return Ok(inspect(source, document, input, options));
    }
    if first.at("doc_id").is_some() && first.at("filtered_resps").is_some() {
        return lm_eval(source, first, (shown, input), options);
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

fn inspect(
    source: &Source<'_>,
    log: &Node<'_>,
    input: &Input<'_>,
    options: &mut Options,
) -> Harness {
    let model = log.text_at("eval.model").into_owned();
    let scores = source.objects().iter().filter_map(|(_, row)| row.at("scores"));
    let scorers = scores.map(|it| &it.children[..]).find(|it| !it.is_empty()).unwrap_or_default();
    let score = |field: &str| {
        scorers.first().map_or_else(String::new, |(name, _)| format!("scores.{name}.{field}"))
    };
    // The verdict of a scorer is about the answer that it extracted.
    if options.answer.is_none() {
        map(source, &mut options.correct, &[&score("value")]);
        input.unused("scorers", scorers.iter().skip(1).map(|(name, _)| name));
    }
    let answers = [&score("answer"), "output.completion", "output.choices.0.message.content"];
    map(source, &mut options.answer, &answers);
    map(source, &mut options.question, &["id"]);
    map(source, &mut options.truth, &["target"]);
    map(source, &mut options.sample, &["epoch"]);
    map(source, &mut options.seconds, &["working_time", "total_time"]);
    let usage = |field: &str| format!("model_usage.{model}.{field}");
    map(source, &mut options.tokens, &[&usage("total_tokens"), "output.usage.total_tokens"]);
    map(source, &mut options.cost, &[&usage("total_cost")]);
    let task = log.text_at("eval.task").into_owned();
    Harness { name: "a log of Inspect", model: Some(model), task, has_likelihoods: false }
}

fn lm_eval(
    source: &Source<'_>,
    first: &Node<'_>,
    (shown, input): (&str, &Input<'_>),
    options: &mut Options,
) -> Result<Harness, Wrong> {
    let has_likelihoods = options.answer.is_none() && likelihood(first, 0).is_some();
    if has_likelihoods && likelihood(first, 1).is_none() {
        let reason =
            "this task measures the likelihood of one text, so it has no answers to vote on";
        return Err((1, reason.to_owned()));
    }
    if options.answer.is_none() {
        map(source, &mut options.correct, &VERDICTS);
    }
    map(source, &mut options.answer, &["filtered_resps"]);
    map(source, &mut options.question, &["doc_id"]);
    map(source, &mut options.truth, &["target"]);
    // The target of GSM8K is a worked solution, which its metric cuts at this mark.
    if first.text_at("target").contains("\n#### ") {
        options.after.get_or_insert_with(|| "####".to_owned());
    }
    // Each filter of a task has a row for every question.
    let mut filters: Vec<_> = source.objects().iter().map(|it| it.1.text_at("filter")).collect();
    filters.dedup();
    if filters.len() > 1 && options.only.is_empty() {
        options.only.insert("filter".to_owned(), filters[0].to_string());
        let others =
            listed(filters.iter().filter(|it| **it != filters[0]).collect::<BTreeSet<_>>());
        input.note(
            0,
            &format!("filters not used: {others}; choose one with answers.only.filter=NAME"),
        );
    }
    // The harness writes MODEL/samples_TASK_DATE.jsonl.
    let path = Path::new(shown);
    let name = path.file_stem().unwrap_or_default().to_string_lossy();
    let task = name.strip_prefix("samples_").and_then(|rest| rest.rsplit_once('_'));
    let task = task.filter(|(_, date)| date.starts_with("20") && date.contains('T'));
    let folder = path.parent().and_then(Path::file_name).filter(|_| task.is_some());
    Ok(Harness {
        name: "samples of lm-evaluation-harness",
        model: folder.map(|it| it.to_string_lossy().into_owned()),
        task: task.map(|(task, _)| task.to_owned()).unwrap_or_default(),
        has_likelihoods,
    })
}

/// The log-likelihood of a choice, which stands in a pair with whether that choice is the greedy one.
fn likelihood(row: &Node<'_>, choice: usize) -> Option<f64> {
    let pair = row.at(&format!("filtered_resps.{choice}"))?;
    let is_pair = ["true", "false"].iter().any(|it| pair.text_at("1").eq_ignore_ascii_case(it));
    pair.text_at("0").parse().ok().filter(|_| is_pair)
}

/// The likeliest choice of a row and the right one, as letters. A target is the number of a choice, or its text.
pub(super) fn choices(row: &Node<'_>, target: &str) -> (String, String) {
    let mut likelihoods: Vec<f64> = (0..).map_while(|choice| likelihood(row, choice)).collect();
    // The second half is then of the choices without the question.
    if row.at("acc_mutual_info").is_some() {
        likelihoods.truncate(likelihoods.len() / 2);
    }
    let letter = |choice: usize| match u8::try_from(choice) {
        Ok(choice @ 0..26) => char::from(b'A' + choice).to_string(),
        _ => format!("choice {choice}"),
    };
    let all = 0..likelihoods.len();
    let likeliest =
        all.clone().min_by(|one, other| likelihoods[*other].total_cmp(&likelihoods[*one]));
    let has_text = |choice: &usize| {
        let paths = [format!("arguments.gen_args_{choice}.arg_1"), format!("arguments.{choice}.1")];
        paths.iter().any(|path| row.text_at(path) == target)
    };
    let named: Vec<usize> = all.clone().filter(has_text).collect();
    let truth = match (target.parse().ok().filter(|choice| all.contains(choice)), &named[..]) {
        (Some(choice), _) | (None, &[choice]) => letter(choice),
        _ => target.to_owned(),
    };
    (likeliest.map(letter).unwrap_or_default(), truth)
}
