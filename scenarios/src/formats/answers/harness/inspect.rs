//! The JSON logs of Inspect.

use super::super::json::Node;
use super::super::options::{Options, Unscored};
use super::super::source::Source;
use super::{Harness, Row, choose_score, map};
use crate::formats::input::Input;
use crate::formats::sheet::Wrong;

/// The seconds, tokens and cost of one model call.
const OF_CALL: [&str; 3] = ["output.time", "output.usage.total_tokens", "output.usage.total_cost"];

pub(super) fn read(
    source: &Source<'_>,
    log: &Node<'_>,
    input: &Input<'_>,
    options: &mut Options,
) -> Result<Harness, Wrong> {
    let model = log.text_at("eval.model").into_owned();
    let scores = scores(source);
    choose_score(source, &scores, input, options)?;
    // The verdict of a scorer is about the answer that it extracted.
    let scorer = options.correct.as_ref().and_then(|path| path.rsplit_once(".value"));
    let extracted = scorer.map(|(scorer, _)| format!("{scorer}.answer")).unwrap_or_default();
    map(
        source,
        &mut options.answer,
        &[&extracted, "output.completion", "output.choices.0.message.content"],
    );
    map(source, &mut options.question, &["id"]);
    map(source, &mut options.truth, &["target"]);
    map(source, &mut options.sample, &["epoch"]);
    let is_graded = source.objects().iter().any(|(_, sample)| is_graded(sample));
    if !is_graded {
        let usage = |field: &str| format!("model_usage.{model}.{field}");
        map(source, &mut options.seconds, &["working_time", "total_time"]);
        map(source, &mut options.tokens, &[&usage("total_tokens"), OF_CALL[1]]);
        map(source, &mut options.cost, &[&usage("total_cost")]);
    }
    let mut rows = Vec::new();
    for (line, sample) in source.objects() {
        let choices = children(sample, "choices").map(|it| it.text().into_owned()).collect();
        let mut row = Row { choices, ..Row::default() };
        if is_graded {
            row.amounts = OF_CALL.map(|field| sum_before_scoring(sample, field));
        }
        if let Some(score) = options.correct.as_ref().filter(|it| sample.text_at(it).is_empty()) {
            match options.unscored {
                Some(Unscored::Skip) => row.is_skipped = true,
                Some(Unscored::Failed) => row.answer = Some(String::new()),
                None => {
                    let reason = format!(
                        "sample `{}` has no `{score}`: add answers.unscored=skip to leave such samples out, as \
                         Inspect does, or answers.unscored=failed to count them as failed calls",
                        sample.text_at("id")
                    );
                    return Err((*line, reason));
                }
            }
        }
        rows.push(row);
    }
    let task = log.text_at("eval.task").into_owned();
    Ok(Harness { name: "a log of Inspect", model: Some(model), task, rows, ..Harness::default() })
}

fn children<'a>(node: &'a Node<'a>, path: &str) -> impl Iterator<Item = &'a Node<'a>> + use<'a> {
    node.at(path).into_iter().flat_map(|it| &it.children).map(|(_, child)| child)
}

/// The path of each score, and of each of its keys if it has several.
fn scores(source: &Source<'_>) -> Vec<String> {
    let mut paths = Vec::new();
    let scored = source.values("scores").find(|(_, scores)| !scores.children.is_empty());
    for (scorer, score) in scored.iter().flat_map(|(_, scores)| &scores.children) {
        let path = format!("scores.{scorer}.value");
        let keys = score.at("value").filter(|it| it.is_object()).map_or(&[][..], |it| &it.children);
        if keys.len() != 1 {
            paths.push(path.clone());
        }
        paths.extend(keys.iter().map(|(key, _)| format!("{path}.{key}")));
    }
    paths
}

fn begins_scoring(event: &&Node<'_>) -> bool {
    ["scorer", "scorers"].contains(&&*event.text_at("type"))
}

fn is_call(event: &&Node<'_>) -> bool {
    event.text_at("event") == "model"
}

/// Whether a scorer may have called a model, which the totals of the sample then include.
fn is_graded(sample: &Node<'_>) -> bool {
    let mut scoring = children(sample, "events").skip_while(|it| !begins_scoring(it)).peekable();
    if scoring.peek().is_some() {
        return scoring.any(|event| is_call(&event));
    }
    let mut scorers = sample.at("scores").into_iter().flat_map(|it| &it.children);
    scorers.any(|(name, score)| {
        name.starts_with("model_graded") || score.at("metadata.grading").is_some()
    })
}

/// The sum of a field over the calls of the solver. A log without events has only its last call.
fn sum_before_scoring(sample: &Node<'_>, field: &str) -> Option<f64> {
    let value = |call: &Node<'_>| call.text_at(field).parse::<f64>().ok();
    let calls = children(sample, "events").take_while(|it| !begins_scoring(it)).filter(is_call);
    calls.filter_map(value).reduce(|sum, next| sum + next).or_else(|| value(sample))
}
