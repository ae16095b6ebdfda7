//! `decisions.csv`: what each panel decided on each recorded question, and who dissented.

use protocols::problem::decision::{AnswerTable, DECIDED_OPTION};
use reports::cell::{number_cell, text_cell};
use sim_core::outcome::{Measure, Outcome};

use crate::base::diagnostic::{clean, clipped};
use crate::base::key;
use crate::load::point::Point;
use crate::runs::plan::Plan;
use crate::runs::results::lines;
use crate::team::panel::MEDIAN;
use crate::team::panel::Seats;

pub(crate) const FILE: &str = "decisions.csv";

pub(crate) const HEADER: [&str; 15] = [
    "run_id",
    "point_id",
    "configuration",
    "rule",
    "question",
    "decision",
    "truth",
    "outcome",
    "tied",
    "votes",
    "dissenters",
    "failed",
    "decision_ms",
    "tokens_count",
    "price_units",
];

/// Whether a point has rows. An agent alone decides what it answered, so it has none beside a vote.
pub(crate) fn has_rows(plan: &Plan, point: &Point) -> bool {
    point.answers.is_some() && (!point.is_alone() || plan.points.iter().all(Point::is_alone))
}

/// By point: the cells from `point_id` to `rule`, each with its comma.
pub(crate) fn starts(plan: &Plan) -> Vec<Vec<u8>> {
    let labels = crate::load::label::Labels::of(&plan.points);
    let mut starts = Vec::new();
    for (at, point) in plan.points.iter().enumerate() {
        let written = point.get(key::RULE);
        let rule = match written.as_deref() {
            _ if point.derived.seats.is_cascade => "cascade",
            Some("minimax") if point.derived.seats.has_grades => MEDIAN,
            rule => rule.unwrap_or(point.entry.name),
        };
        let label = text_cell(&labels.get(at)).into_owned();
        let mut start = lines(vec![vec![format!("p{at}"), label, rule.to_owned(), String::new()]]);
        start.pop();
        starts.push(start);
    }
    starts
}

/// The name and the answer of each agent that is asked a question.
pub(crate) fn asked<'a>(
    table: &'a AnswerTable,
    seats: &Seats,
    question: usize,
) -> Vec<(&'a str, Option<u32>)> {
    let mut answers: Vec<Option<u32>> = Vec::new();
    for (agent, always) in seats.agents.iter().zip(&seats.always) {
        answers.push(always.or(table.answer(question, *agent)));
    }
    if seats.is_cascade && !AnswerTable::escalates(&answers[..answers.len() - 1]) {
        answers.pop();
    }
    seats.agents.iter().map(|agent| table.agents[*agent].as_str()).zip(answers).collect()
}

/// The row of a run, from `question` on. The votes are those that the agents cast, whether or not they arrived.
pub(crate) fn row(point: &Point, outcome: &Outcome) -> Option<Vec<String>> {
    let table = point.answers.as_ref()?.table();
    let question = (outcome.seed % table.questions.len() as u64) as usize;
    let value = |measure| if let Measure::Value(value) = measure { Some(value) } else { None };
    let gauge =
        |name: &str| value(outcome.gauges.iter().find(|it| it.metric.name == name)?.measure);
    let (decision, truth) = (gauge(DECIDED_OPTION).map(|it| it as u32), table.truths[question]);
    let (mut votes, mut dissenters, mut failed) =
        (Vec::<(u32, usize)>::new(), Vec::new(), Vec::new());
    for (agent, answer) in asked(table, &point.derived.seats, question) {
        let Some(answer) = answer else {
            failed.push(agent);
            continue;
        };
        match votes.iter_mut().find(|(known, _)| *known == answer) {
            Some((_, count)) => *count += 1,
            None => votes.push((answer, 1)),
        }
        if decision.is_some_and(|decision| decision != answer) {
            dissenters.push(agent);
        }
    }
    votes.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let text = |text: Option<u32>| {
        text.and_then(|it| table.texts.get(it as usize)).map_or("", String::as_str)
    };
    // A spreadsheet would take `18: 3` for a time of day.
    let votes: Vec<String> =
        votes.iter().map(|(answer, count)| format!("{count} × {}", text(Some(*answer)))).collect();
    let verdict = match (decision, truth) {
        (None, _) => "open",
        (_, None) => "decided",
        _ if decision == truth => "right",
        _ => "wrong",
    };
    let is_tied = outcome.marks.iter().any(|it| it.name == "tie" && it.count > 0);
    let texts = [
        table.questions[question].as_str(),
        text(decision),
        text(truth),
        verdict,
        if is_tied { "true" } else { "false" },
        &votes.join("; "),
        &dissenters.join("; "),
        &failed.join("; "),
    ];
    let numbers = [gauge("decision_ms"), value(outcome.metrics.tokens_count), gauge("price_units")];
    Some(texts.into_iter().map(answer_cell).chain(numbers.map(number_cell)).collect())
}

/// A negative number is no formula, so it needs no mark against spreadsheets.
fn answer_cell(text: &str) -> String {
    let is_number = text.starts_with('-') && text.parse().is_ok_and(f64::is_finite);
    if is_number { text.to_owned() } else { text_cell(text).into_owned() }
}

/// The options of a run in the order of their letters. Those of recorded answers differ from question to question.
fn options(point: &Point, seed: u64) -> Option<Vec<String>> {
    if let Some(answers) = &point.answers {
        let (table, seats) = (answers.table(), &point.derived.seats);
        let question = (seed % table.questions.len() as u64) as usize;
        let mut given = Vec::from_iter(asked(table, seats, question).into_iter().map(|(_, it)| it));
        let options = table.ballot_options(question, &mut given, seats.has_grades);
        Some(options.iter().map_while(|it| table.texts.get(*it as usize).cloned()).collect())
    } else {
        point.get(key::OPTIONS)
    }
}

/// The name of the option that has this letter in a run.
pub(crate) fn option_name(point: &Point, seed: u64, letter: &str) -> Option<String> {
    let [letter @ b'A'..=b'Z'] = letter.as_bytes() else { return None };
    options(point, seed)?.into_iter().nth(usize::from(letter - b'A'))
}

/// The option that each letter in the steps of a vote stands for.
pub(crate) fn legend(point: &Point, seed: u64) -> Option<String> {
    let options = options(point, seed)?;
    let entry =
        |(letter, option): (char, &String)| format!("{letter} = {}", clipped(&clean(option), 40));
    Some(format!("options: {}", Vec::from_iter(('A'..).zip(&options).map(entry)).join(", ")))
}
