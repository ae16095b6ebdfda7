//! The events of a history in each notation, and the calls that pairs of them make.

use std::collections::BTreeMap;

use protocols::histories::Value;
use sim_core::linearizability::CallOutcome;
use sim_core::time::Time;

use super::Wrong;
use super::edn::Reader;
use crate::formats::input::{Format, Input, MOST_LINES, is_comment};

/// Events with their lines.
type Events = Vec<(usize, Value)>;

const FIELDS: [&str; 5] = ["process", "type", "f", "value", "key"];

const FORMATS: [Format<Events, ()>; 4] = [
    Format {
        name: "JSON",
        recognises: |it| is_data(it) && it.text.contains("\"type\"") && !it.text.contains(":type "),
        read: json,
    },
    Format { name: "EDN", recognises: |it| is_data(it) || it.first().is_empty(), read: edn },
    Format {
        name: "CSV with the columns process, type, f and value",
        recognises: |it| it.opening().any(|line| has_fields(line.split([',', ';', '\t', '|']))),
        read: table,
    },
    Format {
        name: "the log of Jepsen",
        recognises: |it| it.lines().any(|(_, line)| logged(line).is_some()),
        read: log,
    },
];

fn is_data(input: &Input<'_>) -> bool {
    input.first().starts_with(['{', '[', '#', '('])
}

fn has_fields<'a>(names: impl Iterator<Item = &'a str>) -> bool {
    names
        .filter(|name| {
            FIELDS[..3].iter().any(|it| it.eq_ignore_ascii_case(name.trim_matches([' ', '"'])))
        })
        .count()
        == 3
}

fn edn(input: &Input<'_>, (): &()) -> Result<Events, Wrong> {
    let (mut reader, line, mut events) = (Reader::new(input.text), input.line_finder(), Vec::new());
    let mut open = None;
    loop {
        // The events of a list are read one by one, so that each has its line.
        while let Some(bracket) = reader.pass(if open.is_some() { "])" } else { "[(" }) {
            open = open.xor(Some((line(reader.place()), format!("`{bracket}` is not closed"))));
        }
        let line = line(reader.place());
        match reader.read().map_err(|error| (line, error))? {
            Some(Value::List(items)) => events.extend(items.into_iter().map(|it| (line, it))),
            Some(event) => events.push((line, event)),
            None => return open.map_or(Ok(events), Err),
        }
    }
}

fn json(input: &Input<'_>, (): &()) -> Result<Events, Wrong> {
    let (line, mut events, mut rest) = (input.line_finder(), Vec::new(), input.text);
    if input.first().starts_with('[') && !rest.trim_end().ends_with(']') {
        return Err((
            line(rest.trim_end().len()),
            "this is not JSON: the list does not end with `]`".into(),
        ));
    }
    loop {
        rest = rest.trim_start_matches(|c: char| c.is_whitespace() || "[],".contains(c));
        if is_comment(rest) {
            rest = rest.split_once('\n').unwrap_or_default().1;
            continue;
        }
        let (line, mut stream) = (
            line(input.text.len() - rest.len()),
            serde_json::Deserializer::from_str(rest).into_iter(),
        );
        let Some(event) = stream.next() else { return Ok(events) };
        let event =
            event.map_err(|error| (line, format!("this is not JSON: {error} of the event")))?;
        events.push((line, Value::of_json(&event)));
        rest = &rest[stream.byte_offset()..];
    }
}

fn table(input: &Input<'_>, (): &()) -> Result<Events, Wrong> {
    let Some(sheet) = input.sheet(|names, _| has_fields(names.iter()))? else {
        return Ok(Vec::new());
    };
    let names: Vec<String> = sheet.names.iter().map(str::to_lowercase).collect();
    input.unused("columns", names.iter().filter(|name| !FIELDS.contains(&name.as_str())));
    let value = |cell: &str| {
        let cell = sheet.plain(cell).unwrap_or_else(|| cell.to_owned());
        let mut reader = Reader::new(&cell);
        match (reader.read(), reader.place() == cell.len()) {
            (Ok(value), true) => value.unwrap_or(Value::Nil),
            _ => Value::Text(cell),
        }
    };
    let event = |row: &csv::StringRecord| {
        let cells = row.iter().chain(std::iter::repeat("")).map(value);
        Value::Map(names.iter().cloned().map(Value::Word).zip(cells).collect())
    };
    Ok(sheet.rows.iter().map(|(line, row)| (*line, event(row))).collect())
}

fn log(input: &Input<'_>, (): &()) -> Result<Events, Wrong> {
    let mut events = Vec::new();
    for (line, text) in input.lines().filter(|(_, line)| !is_comment(line)) {
        match logged(text) {
            Some(event) => events.push((line, event.map_err(|error| (line, error))?)),
            None => input.note(line, "a line without an operation is left out"),
        }
    }
    Ok(events)
}

/// An operation in a line such as `INFO  jepsen.util - 0 :invoke :write 1`, whatever stands before it. `None`
/// for other lines: a log has more than operations.
fn logged(line: &str) -> Option<Result<Value, String>> {
    const TYPES: [&str; 4] = [":invoke", ":ok", ":fail", ":info"];
    let place = |word: &str| {
        let at = line.find(word)?;
        line[at + word.len()..].starts_with(char::is_whitespace).then_some(at)
    };
    let at = TYPES.into_iter().filter_map(place).min()?;
    let process = line[..at].split_whitespace().next_back()?;
    if process.parse::<u64>().is_err() && !process.starts_with(':') {
        return None;
    }
    let rest = format!("{process} {}", &line[at..]);
    let mut reader = Reader::new(&rest);
    let mut next = || Ok::<_, String>(reader.read()?.unwrap_or(Value::Nil));
    let fields = ["process", "type", "f", "value"];
    let pairs: Result<Vec<_>, String> =
        fields.into_iter().map(|name| Ok((Value::Word(name.to_owned()), next()?))).collect();
    Some(pairs.map(Value::Map))
}

/// An invocation and the event that ends it.
pub(crate) struct Exchange {
    pub(crate) process: Value,
    pub(crate) lines: (usize, Option<usize>),
    /// Times are places in the file, whose order is that of the events.
    pub(crate) invoked: Time,
    pub(crate) ended: Time,
    pub(crate) outcome: CallOutcome<()>,
    pub(super) request: Value,
    pub(super) response: Value,
}

/// The calls of a history, in the order of their invocations.
pub(crate) fn exchanges(input: &Input<'_>) -> Result<Vec<Exchange>, Wrong> {
    input.at_most(MOST_LINES)?;
    let (mut all, mut open) = (Vec::<Exchange>::new(), BTreeMap::new());
    for (turn, (line, event)) in (0..).zip(input.read("history", &FORMATS, &())?) {
        let (process, at) = (event.field("process").clone(), Time::from_nanos(turn));
        // The faults of a test are events, too, and no operations.
        if process.name() == Some("nemesis") {
            continue;
        }
        let outcome = match event.field("type").name().unwrap_or_default().to_lowercase().as_str() {
            "invoke" => {
                if let Some(known) = open.insert(process.clone(), all.len()) {
                    return Err((
                        line,
                        format!(
                            "process {process} asks again before line {} has ended",
                            all[known].lines.0
                        ),
                    ));
                }
                let (lines, outcome) = ((line, None), CallOutcome::Unknown);
                all.push(Exchange {
                    process,
                    lines,
                    invoked: at,
                    ended: at,
                    outcome,
                    request: event,
                    response: Value::Nil,
                });
                continue;
            }
            "ok" => CallOutcome::Ok { at, result: () },
            "fail" => CallOutcome::Failed,
            "info" => CallOutcome::Unknown,
            "" => {
                return Err((
                    line,
                    "the event has no `type`; it needs process, type, f and value".into(),
                ));
            }
            other => {
                return Err((line, format!("type `{other}` is none of invoke, ok, fail and info")));
            }
        };
        let place = open.remove(&process).ok_or_else(|| {
            (line, format!("process {process} has asked for nothing that could end"))
        })?;
        let it = &mut all[place];
        (it.lines.1, it.ended, it.outcome, it.response) = (Some(line), at, outcome, event);
    }
    Ok(all)
}

#[cfg(feature = "command-line")]
#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn transactions_are_the_same_in_every_notation_and_a_cut_file_is_read_or_refused(
            drawn in prop::collection::vec(("ok|fail|info", "r|append", 0_u8..3), 1..6), cut in 0_usize..400,
        ) {
            let mut texts = ["; remark\n[", "[\n", "process;type;f;value\n", "INFO begins\n"].map(str::to_owned);
            for (at, (end, verb, key)) in drawn.iter().enumerate() {
                for kind in ["invoke", end] {
                    let steps = format!("[[:{verb} {key} {at}]]");
                    texts[0] += &format!("{{:process 0 :type :{kind} :value {steps}}}\n");
                    texts[1] += &format!("{},\n", serde_json::json!({ "process": 0, "type": kind, "value": [[verb, key, at]] }));
                    texts[2] += &format!("0;{kind};txn;{steps}\n");
                    texts[3] += &format!("INFO 0 :{kind} :txn {steps}\n");
                }
            }
            texts[..2].iter_mut().for_each(|text| text.push(']'));
            let read = |text: &str| {
                let all = exchanges(&Input::new(text))?;
                Ok::<_, Wrong>((crate::formats::history::transactions::read(&all)?.0, all.last().map(|it| it.lines.0)))
            };
            for text in &texts {
                prop_assert_eq!(read(text), Ok((read(&texts[0]).expect("EDN").0, Some(2 * drawn.len()))));
                let _ = read(&text[..cut.min(text.len())]);
            }
        }
    }
}
