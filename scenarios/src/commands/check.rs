//! `synod check`: judges a history that another program recorded.

use protocols::histories::stream::{self, Step};
use protocols::histories::{self, Asked, Judged, Model, Value, Verb};
use serde_json::json;
use sim_core::linearizability::CallOutcome;
use sim_core::transactions;

use crate::arguments::{CheckArgs, Format};
use crate::base::diagnostic::{clean, clipped};
use crate::base::error::Error;
use crate::base::terminal::{Terminal, plural, wrapped};
use crate::base::text_file;
use crate::formats::history::choice::{Object, is_observed};
use crate::formats::history::events::{Exchange, exchanges};
use crate::formats::history::{self, Recorded, Wrong};
use crate::formats::input::{self, Input};

/// The width of the diagram.
const WIDTH: usize = 40;

/// Reads the history, and says whether a sequential object could have answered so.
///
/// # Errors
/// When the file cannot be read or understood.
pub(crate) fn check(
    args: &CheckArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let named = args.model;
    let shown = args.history.display().to_string();
    if !args.history.exists() {
        let message = format!("there is no file {shown}");
        return Err(Error::usage(message, "synod check --help"));
    }
    let text = text_file::read(&args.history)?;
    let input = Input::new(&text);
    let wrong = |wrong| {
        let next = "the events need process, type (invoke, ok, fail, info), f and value";
        Error::usage(input::at(&shown, wrong), next)
    };
    let all = exchanges(&input).map_err(wrong)?;
    if all.is_empty() {
        let message = format!("{shown} has no operation");
        return Err(Error::nothing(message, "synod check HISTORY, with another file"));
    }
    let are_transactions = args.isolation.is_some() || all.iter().any(Exchange::is_transaction);
    let (mut found, model) = if are_transactions {
        (isolation(&all, args.isolation.as_deref(), args.states).map_err(wrong)?, None)
    } else if named
        .map_or_else(|| all.iter().any(Exchange::is_of_subscriber), |it| it == Object::Stream)
    {
        (delivery(&all).map_err(wrong)?, None)
    } else {
        let layout = named.and_then(Object::model).unwrap_or(Model::Register);
        let history = history::operations(&all, layout, args.dialect, &input).map_err(wrong)?;
        let object = object(&history, named, &shown)?;
        let tell = |line: &str| terminal.note(line);
        let found =
            object.map(|object| linearizability(&all, &history, object, args.states, &tell));
        (found.unwrap_or_else(Finding::nothing), object.map(Object::name))
    };
    if found.code == 0 && !all.iter().any(|it| matches!(it.outcome, CallOutcome::Ok { .. })) {
        found = Finding::nothing();
    }
    if let (Some(model), None) = (&model, named) {
        terminal.note(&format!("model    {model}, from the operations; --model names another"));
    }
    input.notes(&shown).iter().for_each(|note| terminal.note(note));
    if format == Format::Json {
        let operation = |Row { of, words, because }: Row<'_>| json!({ "process": of.process.to_string(), "operation": words, "lines": [of.lines.0, of.lines.1], "because": because });
        terminal.document(&json!({
            "schema": "synod.check/1", "answer": found.answer, "exit_code": terminal.exit_code(found.code), "operations": all.len(), "model": model,
            "part": found.part.drain(..).map(operation).collect::<Vec<_>>(), "notes": input.notes(&shown),
        }))?;
        return Ok(found.code);
    }
    wrapped(&found.answer, "", terminal.width()).iter().try_for_each(|line| terminal.line(line))?;
    if !found.part.is_empty() {
        terminal.line("")?;
        let width = if are_transactions { WIDTH / 3 } else { WIDTH };
        diagram(&found.part, width).iter().try_for_each(|line| terminal.line(line))?;
    }
    Ok(found.code)
}

/// What was found, with the operations that show it.
struct Finding<'a> {
    code: u8,
    answer: String,
    part: Vec<Row<'a>>,
}

struct Row<'a> {
    of: &'a Exchange,
    words: String,
    /// Why it precedes the next row.
    because: Option<String>,
}

impl Finding<'_> {
    const fn holds(answer: String) -> Self {
        Self { code: 0, answer, part: Vec::new() }
    }

    fn nothing() -> Self {
        let answer = "Nothing to check: no operation that succeeded observes the state.".to_owned();
        Self { code: 20, answer, part: Vec::new() }
    }

    fn open(why: &str) -> Self {
        Self {
            code: 20,
            answer: format!("Not known: {why}. Allow more with --states."),
            part: Vec::new(),
        }
    }
}

/// The object that a history is checked against; `None` if nothing in it observes one.
fn object(
    history: &[Recorded],
    named: Option<Object>,
    shown: &str,
) -> Result<Option<Object>, Error> {
    let refuse = |message: String| {
        let next = format!(
            "synod check {} --model register|kv|queue|set|log|counter|lock|stream",
            super::quoted(shown)
        );
        Error::usage(message, next)
    };
    if named.is_none() && !is_observed(history) {
        return Ok(None);
    }
    let object = named.or_else(|| Object::of_history(history));
    let object = object.ok_or_else(|| {
        refuse(format!("{shown}: the operations do not tell the model; name it with --model"))
    })?;
    match object.misfit(history) {
        Some(misfit) => Err(refuse(input::at(shown, misfit))),
        None => Ok(is_observed(history).then_some(object)),
    }
}

/// A round with so many states for each key may take seconds, and is announced.
const SLOW_STATES: usize = 1_000_000;

/// The most characters of an operation on the screen. A read may have found very many elements.
const LONGEST_WORDS: usize = 200;

/// What went wrong with an element, as a further sentence; nothing if it is not that simple.
fn reason(history: &[&Asked], object: Object) -> String {
    let anomaly = object.model().and_then(|model| histories::anomaly(history, model));
    anomaly
        .map(|it| format!(" Element {}.", clipped(&clean(&it.reason), LONGEST_WORDS)))
        .unwrap_or_default()
}

fn linearizability<'a>(
    all: &'a [Exchange],
    history: &[Recorded],
    object: Object,
    states: usize,
    tell: &dyn Fn(&str),
) -> Finding<'a> {
    let model = object.name().replace("kv", "key-value store");
    let count = format!("{} operation{}", all.len(), plural(all.len() as u64));
    let on_round = |keys: usize, budget: usize| {
        if budget >= SLOW_STATES {
            tell(&format!(
                "  {keys} undecided key{}: searching up to {budget} states",
                plural(keys as u64)
            ));
        }
    };
    let operations = Vec::from_iter(history.iter().map(|it| &it.operation));
    match object.judge(&operations, states, &on_round) {
        Judged::Linearizable => Finding::holds(format!(
            "Linearizable: a {model} could have given all answers to {count}."
        )),
        Judged::Inconclusive => Finding::open(&format!("the search ended after {states} states")),
        Judged::Violation(part) => Finding {
            code: 10,
            answer: format!(
                "Not linearizable: no {model} gives these answers to {} of {count}, in any order that respects real \
                 time.{}",
                part.len(),
                reason(&operations, object)
            ),
            part: part
                .iter()
                .map(|at| Row { of: &all[*at], words: words(&history[*at]), because: None })
                .collect(),
        },
    }
}

fn isolation<'a>(
    all: &'a [Exchange],
    level: Option<&str>,
    states: usize,
) -> Result<Finding<'a>, Wrong> {
    let (history, keys) = history::transactions::read(all)?;
    let name = level.unwrap_or("strict-serializable");
    let level = serde_json::from_value(json!(name)).map_err(|error| (0, error.to_string()))?;
    let count = format!("{} transaction{}", all.len(), plural(all.len() as u64));
    let anomaly = match transactions::check(&history, level, states) {
        Ok(true) => {
            return Ok(Finding::holds(format!(
                "Valid: a database at the level {name} could have given all answers to {count}."
            )));
        }
        Ok(false) => {
            return Ok(Finding::open(
                "the search found no anomaly, and no order of the writes that gives all answers",
            ));
        }
        Err(anomaly) => anomaly,
    };
    let row = |(at, place): (usize, &usize)| {
        let of = &all[*place];
        let because = anomaly.reasons.get(at).map(|(reason, key)| match key {
            Some(key) => format!("{reason}, at key {}", keys[*key as usize]),
            None => (*reason).to_owned(),
        });
        Row { of, words: format!("{}{}", of.steps(), ending(&of.outcome)), because }
    };
    let part: Vec<Row<'_>> = anomaly.transactions.iter().enumerate().map(row).collect();
    Ok(Finding {
        code: 10,
        answer: format!("Not {name}, by {} of {count}: {}.", part.len(), anomaly.what),
        part,
    })
}

fn delivery(all: &[Exchange]) -> Result<Finding<'_>, Wrong> {
    let history = history::stream::read(all)?;
    let count = format!("{} operation{}", all.len(), plural(all.len() as u64));
    let has_event =
        |it: &stream::Operation| matches!(it.step, Step::Poll(_)) && !it.events().is_empty();
    let anomaly = match stream::check(&history) {
        Ok(()) if !history.iter().any(has_event) => return Ok(Finding::nothing()),
        Ok(()) => {
            return Ok(Finding::holds(format!(
                "Valid: a stream could have given all answers to {count}."
            )));
        }
        Err(anomaly) => anomaly,
    };

    let mut part = Vec::new();
    for place in anomaly.places {
        let of = &all[place];
        let words = history::stream::words(of, &history[place].step) + ending(&of.outcome);
        part.push(Row { of, words, because: None });
    }
    let reason = clipped(&clean(&anomaly.reason), LONGEST_WORDS);
    Ok(Finding {
        code: 10,
        answer: format!("Not a valid stream, by {} of {count}: {reason}.", part.len()),
        part,
    })
}

const fn ending<R>(outcome: &CallOutcome<R>) -> &'static str {
    match outcome {
        CallOutcome::Ok { .. } => "",
        CallOutcome::Failed => " → failed",
        CallOutcome::Unknown => " → no answer",
    }
}

/// What was asked and answered.
fn words(it: &Recorded) -> String {
    let call = &it.operation.call;
    let verb = match call.verb {
        Verb::Read => "read",
        Verb::Write => "write",
        Verb::Swap => "compare and set",
        Verb::Append => "append",
        Verb::Add => "add",
        Verb::Remove => "remove",
        Verb::Take => "take",
    };
    let key = if call.key == Value::Nil { String::new() } else { format!(" {}", call.key) };
    if let Some(verb) = call.of_lock() {
        return format!("{verb}{key}{}", ending(&it.operation.outcome));
    }
    let finds = matches!(call.verb, Verb::Read | Verb::Take);
    let value = if finds { String::new() } else { format!(" {}", call.value) };
    let result = match &it.operation.outcome {
        CallOutcome::Ok { result, .. } if finds => format!(" → {result}"),
        CallOutcome::Ok { result: Value::Bool(false), .. } => " → did not match".to_owned(),
        other => ending(other).to_owned(),
    };
    format!("{verb}{key}{value}{result}")
}

/// The operations as bars from their beginning to their end. One without an answer may take effect at any later time.
fn diagram(part: &[Row<'_>], width: usize) -> Vec<String> {
    let is_open = |it: &Exchange| it.outcome == CallOutcome::Unknown;
    let ends = |it: &Exchange| {
        [it.invoked.as_nanos(), if is_open(it) { u64::MAX } else { it.ended.as_nanos() }]
    };
    let mut moments: Vec<u64> = part.iter().flat_map(|row| ends(row.of)).collect();
    moments.sort_unstable();
    moments.dedup();
    let width = width.max(moments.len()).min(WIDTH);
    let column = |moment| {
        moments.partition_point(|it| *it < moment) * (width - 1) / (moments.len() - 1).max(1)
    };
    let name = |it: &Exchange| clean(&format!("process {}", it.process));
    let widest = part.iter().map(|row| name(row.of).chars().count()).max().unwrap_or(0);
    let mut rows = Vec::new();
    for Row { of, words, because } in part {
        let [from, to] = ends(of).map(column);
        let end = if is_open(of) { '→' } else { '┤' };
        let bar = format!("{:from$}├{}{end}", "", "─".repeat(to.saturating_sub(from + 1)));
        let lines = match of.lines {
            (from, Some(to)) if to > from => format!("lines {from}–{to}"),
            (from, _) => format!("line {from}"),
        };
        rows.push(format!(
            "  {:widest$}  {bar:width$}  {}  ({lines})",
            name(of),
            clean(&clipped(words, LONGEST_WORDS))
        ));
        rows.extend(
            because.iter().map(|it| format!("  {0:widest$}  {0:width$}    {1}", "", clean(it))),
        );
    }
    rows
}
