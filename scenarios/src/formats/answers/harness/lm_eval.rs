//! The samples of lm-evaluation-harness.

use std::collections::BTreeMap;
use std::path::Path;

use super::super::json::Node;
use super::super::options::{FILTER, Options, word};
use super::super::source::Source;
use super::super::voices::verdict;
use super::{Harness, Row, choose_score, letter, map};
use crate::formats::input::{Input, listed};
use crate::formats::sheet::Wrong;

/// The metrics that are taken before any other.
const USUAL: [&str; 2] = ["acc", "exact_match"];

pub(super) fn read(
    source: &Source<'_>,
    shown: &str,
    input: &Input<'_>,
    options: &mut Options,
) -> Result<Harness, Wrong> {
    let (_, first) = &source.objects()[0];
    let has_likelihoods = options.answer.is_none() && likelihood(first, 0).is_some();
    if has_likelihoods && likelihood(first, 1).is_none() {
        let reason =
            "this task measures the likelihood of one text, so it has no answers to vote on";
        return Err((1, reason.to_owned()));
    }
    choose_score(source, &metrics(first), input, options)?;
    // Tasks for code have a list of programs for each request.
    let has_programs = !has_likelihoods && first.at("filtered_resps.0").is_some_and(Node::is_list);
    map(
        source,
        &mut options.answer,
        &[if has_programs { "filtered_resps.0.0" } else { "filtered_resps" }],
    );
    map(source, &mut options.question, &["doc_id"]);
    map(source, &mut options.truth, &["target"]);
    // The target of GSM8K is a worked solution, which its metric cuts at this mark.
    if first.text_at("target").contains("\n#### ") {
        options.after.get_or_insert_with(|| "####".to_owned());
    }
    let mut rows = of_filter(source, input, options)?;
    if has_likelihoods {
        set_choices(source, options, &mut rows);
    }
    // The harness writes MODEL/samples_TASK_DATE.jsonl.
    let name = Path::new(shown).file_stem().unwrap_or_default().to_string_lossy();
    let task = name.strip_prefix("samples_").and_then(|rest| rest.rsplit_once('_'));
    let task = task.filter(|(_, date)| date.starts_with("20") && date.contains('T'));
    Ok(Harness {
        name: "samples of lm-evaluation-harness",
        model: None,
        is_named_by_task: task.is_some(),
        task: task.map(|(task, _)| task.to_owned()).unwrap_or_default(),
        has_likelihoods,
        rows,
    })
}

/// The names of the metrics of a row. Older files do not list them, and have them after the responses.
fn metrics(row: &Node<'_>) -> Vec<String> {
    let mut names = Vec::new();
    if let Some(listed) = row.at("metrics").filter(|it| it.is_list()) {
        names.extend(listed.children.iter().map(|(_, name)| name.text().into_owned()));
    } else {
        for (key, value) in &row.children {
            let is_number = !value.is_nested() && !value.raw.starts_with('"');
            if is_number && !["doc_id", "target"].contains(&&**key) {
                names.push(key.to_string());
            }
        }
    }
    // With --predict_only, nothing is scored.
    names.retain(|name| name != "bypass" && !row.text_at(name).is_empty());
    names.sort_by_key(|name| !USUAL.contains(&name.as_str()));
    names
}

/// Skips the rows of all filters but one. Each filter has a row for every question; older files do not name them.
fn of_filter(
    source: &Source<'_>,
    input: &Input<'_>,
    options: &mut Options,
) -> Result<Vec<Row>, Wrong> {
    let (mut counts, mut by_row) = (BTreeMap::new(), Vec::new());
    for (_, row) in source.objects() {
        let count = counts.entry((row.text_at("doc_id"), row.text_at("doc"))).or_insert(0_u32);
        *count += 1;
        by_row.push(row.at(FILTER).map_or_else(|| count.to_string(), |it| it.text().into_owned()));
    }
    let mut filters: Vec<&String> = by_row.iter().collect();
    filters.sort();
    filters.dedup();
    let named = options.only.remove(FILTER);
    let chosen = named.as_ref().unwrap_or(&by_row[0]);
    if !filters.contains(&chosen) {
        return Err((0, format!("there is no filter `{chosen}`, but {}", listed(filters))));
    }
    filters.retain(|filter| *filter != chosen);
    if let (None, [next, ..]) = (&named, &filters[..]) {
        let (others, next) = (listed(&filters), word("only.filter", next));
        input.note(
            0,
            &format!("read filter `{chosen}`; filters not used: {others}; choose one as in {next}"),
        );
    }
    Ok(by_row.iter().map(|filter| Row { is_skipped: filter != chosen, ..Row::default() }).collect())
}

/// The log-likelihood of a choice, which stands in a pair with whether that choice is the greedy one.
fn likelihood(row: &Node<'_>, choice: usize) -> Option<f64> {
    let pair = row.at(&format!("filtered_resps.{choice}"))?;
    let is_pair = ["true", "false"].iter().any(|it| pair.text_at("1").eq_ignore_ascii_case(it));
    pair.text_at("0").parse().ok().filter(|_| is_pair)
}

/// The text of each choice, and the score by which a metric ranks it.
fn ranked_choices(row: &Node<'_>, metric: &str) -> Vec<(String, f64)> {
    let all: Vec<f64> = (0..).map_while(|choice| likelihood(row, choice)).collect();
    // The second half is then of the choices without the question.
    let count = if row.at("acc_mutual_info").is_some() { all.len() / 2 } else { all.len() };
    let mut choices = Vec::new();
    for (choice, likelihood) in all[..count].iter().enumerate() {
        let paths = [format!("arguments.gen_args_{choice}.arg_1"), format!("arguments.{choice}.1")];
        let text = paths.iter().find_map(|path| row.at(path)).map(Node::text).unwrap_or_default();
        let score = match metric {
            "acc_norm" => likelihood / text.chars().count().max(1) as f64,
            "acc_bytes" => likelihood / text.len().max(1) as f64,
            "acc_mutual_info" => likelihood - all.get(count + choice).unwrap_or(&0.0),
            _ => *likelihood,
        };
        choices.push((text.into_owned(), score));
    }
    choices
}

/// Gives each row its best choice and the right one, as letters. A target is the number of a choice or its text; where
/// it can be both, the verdicts tell.
fn set_choices(source: &Source<'_>, options: &Options, rows: &mut [Row]) {
    let [metric, truth] =
        [&options.correct, &options.truth].map(|it| it.as_deref().unwrap_or_default());
    let (mut targets, mut conflicts) = (Vec::new(), [0; 2]);
    for ((_, sample), row) in source.objects().iter().zip(&mut *rows) {
        let (choices, target) = (ranked_choices(sample, metric), sample.text_at(truth));
        let all = 0..choices.len();
        let best = all.clone().min_by(|one, other| choices[*other].1.total_cmp(&choices[*one].1));
        let by_number = target.parse().ok().filter(|choice| all.contains(choice));
        let mut named = all.filter(|choice| choices[*choice].0 == target);
        let by_text = named.next().filter(|_| named.next().is_none());
        let readings = [by_number.or(by_text), by_text.or(by_number)];
        for (count, reading) in conflicts.iter_mut().zip(readings) {
            *count += usize::from(verdict(&sample.text_at(metric)) == Some(reading != best));
        }
        row.answer = Some(best.map(letter).unwrap_or_default());
        targets.push(readings);
    }
    let reading = usize::from(conflicts[1] < conflicts[0]);
    for (row, readings) in rows.iter_mut().zip(targets) {
        row.truth = readings[reading].map(letter);
    }
}
