//! The axes of a sweep and the points that they span.
//!
//! An axis is a path into the scenario and the values that it takes there. The points are all
//! combinations, the last axis turning fastest, so that the plan is a function of the scenario.

use std::ops::Range;

use sim_core::settings::{Origin, Settings, Value};

use crate::base::diagnostic::Diagnostic;
use crate::base::document::leaves;
use crate::base::edit::Edit;
use crate::base::key;
use crate::base::sources::Sources;
use crate::load::migrate;

/// A path into the scenario and the values that it takes.
#[derive(Clone, PartialEq, Debug)]
pub struct Axis {
    /// The path, such as `network.loss`.
    pub path: String,
    /// Where the axis was written.
    pub origin: Origin,
    /// The values, in order.
    pub values: Vec<Settings>,
}

/// The axis of how many faults a protocol is to survive: each gets the fewest nodes that do.
pub(crate) const TOLERATES: &str = "tolerates";

/// The axes that turn to another protocol.
pub(crate) const PROTOCOL_AXES: [&str; 2] = ["protocol", "protocol.kind"];

/// The key that names the axis whose values `compare` takes as its sides.
pub(crate) const SIDES: &str = key::SIDES.path;

/// The most points of a sweep: each is an experiment held in memory.
pub(crate) const MOST_POINTS: usize = 100_000;

/// The axes under `[sweep] over`, in the order in which they were written. Tables lead on:
/// `over.network.loss` and `over."network.loss"` are the same.
pub(crate) fn axes(over: &Settings, wrong: &mut Vec<Diagnostic>) -> Vec<Axis> {
    if !matches!(over.value, Value::Table(_)) {
        wrong.push(
            Diagnostic::new("E0301", "`over` must be a table of axes", over.origin)
                .label("write over.\"network.loss\" = [\"0%\", \"1%\"]"),
        );
    }
    let mut axes = Vec::new();
    for (path, field) in leaves("", over) {
        let values = match &field.settings.value {
            Value::List(items) => Ok(items.clone()),
            Value::Text(text) => range(text, field.settings.origin),
            _ => Err("an axis is a list of values, or a range such as \"0..10:2\"".to_owned()),
        };
        match values {
            Ok(values) if values.is_empty() => {
                wrong.push(empty(&path, field.settings.origin));
            }
            Ok(values) => axes.push(Axis { path, origin: field.key, values }),
            Err(reason) => wrong.push(
                Diagnostic::new("E0301", format!("`{path}` is not an axis"), field.settings.origin)
                    .label(reason),
            ),
        }
    }
    axes.sort_by_key(|axis| axis.origin.0);
    axes
}

fn empty(path: &str, origin: Origin) -> Diagnostic {
    Diagnostic::new("E0301", format!("the axis `{path}` has no values"), origin)
        .label("at least one value is needed")
}

/// Reads an `--over key=v1,v2,lo..hi:step`.
///
/// # Errors
/// What is wrong with it, at its place.
#[cfg(test)]
pub(crate) fn axis_argument(
    argument: &str,
    sources: &mut Sources,
) -> Result<Axis, Vec<Diagnostic>> {
    axis(&argument.into(), sources)
}

pub(crate) fn axis(edit: &Edit, sources: &mut Sources) -> Result<Axis, Vec<Diagnostic>> {
    let (source, argument) = (sources.add_edit("--over", edit), &edit.to_string());
    let whole = sources.place(source, 0..argument.len());
    let Some((path, _)) = argument.split_once('=') else {
        return Err(vec![
            Diagnostic::new("E0301", "`--over` needs a key and values", whole)
                .label("write network.loss=0%,1%,5%"),
        ]);
    };
    let origin = sources.place(source, 0..path.len());
    let mut values = Vec::new();
    for span in parts(argument, path.len() + 1) {
        let text = argument[span.clone()].trim();
        let place = sources.place(source, span.clone());
        if text.contains("..") && text.contains(':') {
            let wrong =
                |reason| vec![Diagnostic::new("E0301", "invalid range", place).label(reason)];
            values.extend(range(text, place).map_err(wrong)?);
        } else if is_stepless(text) {
            let error = Diagnostic::new("E0301", "a range of values needs a step", place);
            return Err(vec![error.label(format!("write {text}:1"))]);
        } else if !text.is_empty() {
            values.push(sources.parse_value(source, span)?);
        }
    }
    if values.is_empty() {
        return Err(vec![empty(path.trim(), whole)]);
    }
    Ok(Axis { path: migrate::names::current(edit.path()).to_owned(), origin, values })
}

/// Whether this is `lo..hi` of plain numbers or per cents, which no setting takes for a value.
fn is_stepless(text: &str) -> bool {
    let is_number = |part: &str| {
        let digits = part.trim().strip_suffix('%').unwrap_or(part.trim());
        digits.parse::<i64>().is_ok()
    };
    text.split_once("..").is_some_and(|(low, high)| is_number(low) && is_number(high))
}

/// The stretches between commas, where those are not inside quotes or brackets.
fn parts(text: &str, from: usize) -> Vec<Range<usize>> {
    let (mut parts, mut start, mut depth, mut quote) = (Vec::new(), from, 0_i32, None);
    for (at, c) in text.char_indices().skip_while(|(at, _)| *at < from) {
        match (quote, c) {
            (Some(open), _) if c == open => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(c),
            (None, '[' | '{') => depth += 1,
            (None, ']' | '}') => depth -= 1,
            (None, ',') if depth == 0 => {
                parts.push(start..at);
                start = at + 1;
            }
            _ => {}
        }
    }
    parts.push(start..text.len());
    parts
}

/// The most digits of a number in a range after its point.
const DECIMALS: usize = 9;

/// A decimal number in units of its last possible digit, so that steps add up exactly.
fn scaled(number: &str) -> Option<i128> {
    let (whole, part) = number.split_once('.').unwrap_or((number, "0"));
    whole.parse::<i64>().ok().filter(|_| (1..=DECIMALS).contains(&part.len()))?;
    format!("{whole}{part:0<DECIMALS$}").parse().ok()
}

/// The values of `lo..hi:step`, both ends included: numbers, or per cents.
fn range(text: &str, origin: Origin) -> Result<Vec<Settings>, String> {
    const ONE: i128 = 10_i128.pow(DECIMALS as u32);
    let wrong =
        || format!("`{text}` is not a range of values: write \"0..10:2\" or \"0%..1%:0.5%\"");
    let (bounds, step) = text.split_once(':').ok_or_else(wrong)?;
    let (low, high) = bounds.split_once("..").ok_or_else(wrong)?;
    let percent = low.trim().ends_with('%');
    let number = |part: &str| {
        let part = part.trim();
        let (digits, has_sign) = part.strip_suffix('%').map_or((part, false), |rest| (rest, true));
        scaled(digits).filter(|_| has_sign == percent).ok_or_else(wrong)
    };
    let (low, high, step) = (number(low)?, number(high)?, number(step)?);
    if step <= 0 || low > high {
        return Err(format!(
            "`{text}` is empty: the step must be above 0, and the start at most the end"
        ));
    }
    if (high - low) / step >= MOST_POINTS as i128 {
        return Err(format!("`{text}` has more than {MOST_POINTS} values"));
    }
    let value = |number: i128| {
        let (sign, size) = (if number < 0 { "-" } else { "" }, number.abs());
        let digits = format!("{sign}{}.{:0DECIMALS$}", size / ONE, size % ONE);
        match digits.trim_end_matches('0').trim_end_matches('.') {
            digits if percent => Value::Text(format!("{digits}%")),
            digits => digits.parse().map_or_else(
                |_| Value::Float(digits.parse().expect("a decimal number")),
                Value::Integer,
            ),
        }
    };
    let numbers = (0..=(high - low) / step).map(|steps| low + steps * step);
    Ok(numbers.map(|number| Settings { value: value(number), origin }).collect())
}

/// How many points the axes span.
pub(crate) fn count(axes: &[Axis]) -> usize {
    axes.iter().fold(1, |count, axis| count.saturating_mul(axis.values.len()))
}

/// The value of each axis at point `index`, the last axis turning fastest.
pub(crate) fn combination(axes: &[Axis], mut index: usize) -> Vec<&Settings> {
    let mut values: Vec<&Settings> = axes
        .iter()
        .rev()
        .map(|axis| {
            let value = &axis.values[index % axis.values.len()];
            index /= axis.values.len();
            value
        })
        .collect();
    values.reverse();
    values
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Random as _, Stream, Streams};

    use super::*;

    fn argument(text: &str) -> Vec<Value> {
        let axis = axis_argument(text, &mut Sources::default()).expect(text);
        axis.values.into_iter().map(|settings| settings.value).collect()
    }

    #[test]
    fn ranges_of_values_include_both_ends() {
        assert_eq!(argument("a.b=0..10:5"), [0, 5, 10].map(Value::Integer));
        assert_eq!(argument("a=0%..2%:1%"), ["0%", "1%", "2%"].map(|v| Value::Text(v.into())));
        assert_eq!(argument("a=0..3:2"), [0, 2].map(Value::Integer));
        assert_eq!(argument("a=1,3..4:1"), [1, 3, 4].map(Value::Integer));
    }

    #[test]
    fn a_decimal_range_is_the_list_of_its_values() {
        assert_eq!(argument("a=0%..1%:0.5%"), argument("a=0%,0.5%,1%"));
        assert_eq!(argument("a=0.1..0.3:0.1"), argument("a=0.1,0.2,0.3"));
        let mut rng = Streams::new(1).chacha(Stream::Application, 0);
        for _ in 0..200 {
            let [low, step] = [rng.below(4_000) as i64 - 2_000, rng.below(300) as i64 + 1];
            let unit = ["", "%"][rng.below(2) as usize];
            let written = |steps: i64| format!("{}{unit}", (low + steps * step) as f64 / 100.0);
            let range = format!("a={}..{}:{}{unit}", written(0), written(6), step as f64 / 100.0);
            let list: Vec<String> = (0..=6).map(written).collect();
            assert_eq!(argument(&range), argument(&format!("a={}", list.join(","))), "{range}");
        }
    }

    #[test]
    fn commas_inside_quotes_and_brackets_separate_nothing() {
        assert_eq!(argument("a=[1, 2],\"x,y\"").len(), 2);
        assert_eq!(argument("a={ b = 1, c = 2 }").len(), 1);
        // A range of durations is one value.
        assert_eq!(argument("a=150ms..300ms"), [Value::Text("150ms..300ms".into())]);
    }

    #[test]
    fn what_is_no_axis_is_refused() {
        for text in [
            "a",
            "a=",
            "a=5..1:1",
            "a=0..5:0",
            "a=0%..5:1",
            "a=0..9999999999:1",
            "a=3..9",
            "a=0...5:1",
            "a=0..1:0.-5",
            "a=0..1:0.0000000001",
            "a=0%..5%",
        ] {
            assert!(axis_argument(text, &mut Sources::default()).is_err(), "{text}");
        }
    }

    #[test]
    fn the_last_axis_turns_fastest() {
        let mut sources = Sources::default();
        let axes = ["a=1,2", "b=1,2,3"].map(|text| axis_argument(text, &mut sources).expect(text));
        assert_eq!(count(&axes), 6);
        let at = |index| {
            combination(&axes, index).into_iter().map(|s| s.value.clone()).collect::<Vec<_>>()
        };
        assert_eq!(at(0), [1, 1].map(Value::Integer));
        assert_eq!(at(1), [1, 2].map(Value::Integer));
        assert_eq!(at(5), [2, 3].map(Value::Integer));
    }
}
