//! What was measured: the delays in a column of a table, and the round trips between places.

use std::collections::BTreeMap;

use csv::StringRecord;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::diagnostic::clean;
use crate::input::{Input, listed, nanos_of, words};
use crate::sheet::{Sheet, Wrong};
use crate::topology::Field;

/// Delays within this factor of each other are drawn as their mean, so that a long table makes a short scenario.
const ALIKE: f64 = 1.01;

/// Points of the quantile function that earlier builds made of a column.
const STORED_POINTS: usize = 200;

/// Measured delays in a column of a table.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Delays {
    /// Column of the delays.
    column: String,
    /// Unit: ns, us, ms or s; default: the end of the column's name.
    unit: Option<String>,
    /// What was measured; default: one way.
    is: Option<Way>,
}

#[derive(PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Way {
    OneWay,
    RoundTrip,
}

/// Round trips in a table: with regions above and on the left, or with a pair in each row.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Trips {
    /// Column of the round trips of pairs; default: the one named `avg` or `rtt`.
    column: Option<String>,
    /// Unit: ns, us, ms or s; default: the end of the column's name, or ms.
    unit: Option<String>,
    /// What was measured; default: round trips.
    is: Option<Way>,
}

fn time(nanos: f64) -> String {
    format!("{}ns", nanos.round())
}

/// The distribution of the delays in a column.
pub(super) fn latency(
    input: &Input<'_>,
    Delays { column, unit, is }: Delays,
) -> Result<Json, Wrong> {
    let nanos = unit.or(words(&column).pop()).and_then(|it| nanos_of(&it));
    let nanos = nanos.ok_or_else(|| {
        (
            0,
            format!(
                "the unit of column `{column}` is not known; add unit = \"ms\", or us, ns or s"
            ),
        )
    })?;
    let delays = numbers_of(input, &column)?;
    if let Some((line, _)) = delays.iter().find(|(_, delay)| *delay < 0.0) {
        return Err((*line, "a delay is negative".into()));
    }
    let mut delays: Vec<f64> = delays.iter().map(|(_, delay)| delay * nanos).collect();
    delays.sort_by(f64::total_cmp);
    let is_round_trip = is == Some(Way::RoundTrip);
    Ok(if input.is_whole {
        mixture(&delays, is_round_trip)
    } else {
        as_stored(&delays, is_round_trip)
    })
}

/// Each of the sorted delays as often as it was measured. Of a round trip, one direction takes half of the shortest
/// and the other the rest, as two halves that are drawn apart would hardly ever make a slow one.
fn mixture(mut delays: &[f64], is_round_trip: bool) -> Json {
    let part = |weight: usize, nanos: f64| json!({ "weight": weight, "latency": time(nanos) });
    let back = if is_round_trip { delays[0] / 2.0 } else { 0.0 };
    let mut parts = Vec::from_iter(is_round_trip.then(|| part(delays.len(), back)));
    while let Some(least) = delays.first() {
        let alike;
        (alike, delays) = delays.split_at(delays.partition_point(|it| *it <= least * ALIKE));
        parts.push(part(alike.len(), alike.iter().sum::<f64>() / alike.len() as f64 - back));
    }
    json!({ "dist": "mixture", "parts": parts, "paired": is_round_trip })
}

fn as_stored(delays: &[f64], is_round_trip: bool) -> Json {
    let (last, halves) = (delays.len() - 1, if is_round_trip { 2.0 } else { 1.0 });
    let points = last.clamp(1, STORED_POINTS);
    let point = |at: usize| {
        json!([
            format!("{:.6}%", at as f64 * 100.0 / points as f64),
            time(delays[at * last / points] / halves)
        ])
    };
    json!({ "dist": "empirical", "points": (0..=points).map(point).collect::<Json>() })
}

/// The mean round trip of each pair of places. An empty cell gives none, and the scenario is refused if it needs it.
pub(super) fn round_trips(
    input: &Input<'_>,
    Trips { column, unit, is }: Trips,
) -> Result<Json, Wrong> {
    let (pairs, heading) = pairs(input, column.as_deref())?;
    let named = words(&heading).pop().and_then(|it| nanos_of(&it));
    let nanos = unit
        .map_or(named.or(Some(1e6)), |it| nanos_of(&it))
        .ok_or((0, "`unit` must be ns, us, ms or s".to_owned()))?;
    let nanos = if is == Some(Way::OneWay) && input.is_whole { 2.0 * nanos } else { nanos };
    let pair = |((one, other), trips): (_, Vec<f64>)| {
        json!([one, other, time(trips.iter().sum::<f64>() / trips.len() as f64 * nanos)])
    };
    Ok(pairs.into_iter().map(pair).collect())
}

/// What was measured between two places, in both directions.
type Pairs = BTreeMap<(String, String), Vec<f64>>;

/// The columns of the two places, in a list of pairs.
fn ends(names: &StringRecord) -> Option<[usize; 2]> {
    let find = |end| names.iter().position(|name| Field::of(name) == Some(end));
    Some([find(Field::From)?, find(Field::To)?])
}

/// The column of the round trips, in a list of pairs.
fn column_of_trips(sheet: &Sheet, wanted: Option<&str>) -> Result<usize, Wrong> {
    let named =
        |word: &str| sheet.names.iter().position(|name| words(name).iter().any(|it| it == word));
    let found = match wanted {
        Some(wanted) => sheet.names.iter().position(|name| is_same(name, wanted)),
        None => ["avg", "average", "mean", "median", "rtt", "trip", "ping", "latency"]
            .into_iter()
            .find_map(named),
    };
    found.ok_or_else(|| {
        (
            sheet.line(),
            format!("name the round trips with column = \"…\": one of {}", listed(&sheet.names)),
        )
    })
}

/// Reads a list of pairs, with the heading of their round trips, or a matrix. Within a place nothing is taken.
fn pairs(input: &Input<'_>, column: Option<&str>) -> Result<(Pairs, String), Wrong> {
    let is_head = |names: &StringRecord, next: Option<&StringRecord>| {
        let first = next.and_then(|row| row.get(0)).filter(|name| !name.is_empty());
        let is_matrix = first.is_some_and(|it| names.iter().skip(1).any(|name| is_same(name, it)));
        names.len() > 2 && (is_matrix || ends(names).is_some())
    };
    let none = "there are no columns `from` and `to`, and no matrix with the names of places above and on the left";
    let sheet = input.sheet(is_head)?.ok_or((1, none.to_owned()))?;
    let listed = ends(&sheet.names)
        .map(|[from, to]| column_of_trips(&sheet, column).map(|at| [from, to, at]))
        .transpose()?;
    let mut spellings: BTreeMap<String, &str> =
        sheet.names.iter().map(|it| (it.to_lowercase(), it)).collect();
    let mut pairs = Pairs::new();
    for (line, row) in &sheet.rows {
        let cells: Vec<[&str; 3]> = match listed {
            Some(columns) => vec![columns.map(|at| row.get(at).unwrap_or_default())],
            None => {
                sheet.names.iter().zip(row).skip(1).map(|(to, cell)| [&row[0], to, cell]).collect()
            }
        };
        for [from, to, cell] in cells {
            let [from, to] =
                [from, to].map(|name| *spellings.entry(name.to_lowercase()).or_insert(name));
            if listed.is_some() && [from, to, cell].contains(&"") {
                input.note(*line, "a row with an empty cell is left out");
            } else if from != to && !cell.is_empty() {
                let trip = sheet.number(cell).filter(|trip| *trip >= 0.0);
                let trip =
                    trip.ok_or_else(|| (*line, format!("`{}` is no round trip", clean(cell))))?;
                pairs
                    .entry((from.min(to).to_owned(), from.max(to).to_owned()))
                    .or_default()
                    .push(trip);
            }
        }
    }
    let Some(used) = listed else { return Ok((pairs, String::new())) };
    input.unused(
        "columns",
        sheet.names.iter().enumerate().filter(|it| !used.contains(&it.0)).map(|it| it.1),
    );
    Ok((pairs, sheet.names[used[2]].to_owned()))
}

/// Whether two names differ at most in their case.
pub(super) fn is_same(one: &str, other: &str) -> bool {
    one.to_lowercase() == other.to_lowercase()
}

/// The numbers of a column of a table, each with its line.
///
/// # Errors
/// The line on which one is missing or is no number, or on which the column should be.
pub fn numbers(text: &str, column: &str) -> Result<Vec<(usize, f64)>, Wrong> {
    numbers_of(&Input::new(text), column)
}

fn numbers_of(input: &Input<'_>, column: &str) -> Result<Vec<(usize, f64)>, Wrong> {
    let place = |names: &StringRecord| names.iter().position(|name| is_same(name, column.trim()));
    let sheet = input.sheet(|names, _| place(names).is_some())?;
    let Some((sheet, at)) = sheet.and_then(|sheet| place(&sheet.names).map(|at| (sheet, at)))
    else {
        let first = input.first();
        let (column, first) = (clean(column), clean(first));
        return Err((1, format!("there is no column `{column}`; the first row is: {first}")));
    };
    let number = |(line, row): &(usize, StringRecord)| {
        let cell = row.get(at).unwrap_or_default();
        let wrong = || match cell {
            "" => (*line, format!("column `{}` is empty", clean(column))),
            cell => (*line, format!("`{}` is not a number", clean(cell))),
        };
        sheet.number(cell).map(|number| (*line, number)).ok_or_else(wrong)
    };
    let numbers: Vec<_> = sheet.rows.iter().map(number).collect::<Result<_, _>>()?;
    match numbers.is_empty() {
        true => Err((sheet.line(), format!("column `{}` has no values", clean(column)))),
        false => Ok(numbers),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn matrix(text: &str) -> Result<Pairs, Wrong> {
        pairs(&Input::new(text), None).map(|(pairs, _)| pairs)
    }

    fn values(text: &str, column: &str) -> Result<Vec<f64>, (usize, String)> {
        numbers(text, column).map(|all| all.into_iter().map(|(_, value)| value).collect())
    }

    #[test]
    fn a_column_is_the_same_however_the_table_is_saved() {
        for text in [
            "op,rtt_ms\n1,4.5\n2,12\n",
            "Measured on Monday\n\nop;RTT_ms\n1;4,5\n\n2;12\n;\n",
            "op\trtt_ms\n1\t\"4,5\"\n2\t12",
        ] {
            assert_eq!(values(text, "rtt_ms"), Ok(vec![4.5, 12.0]), "{text}");
        }
        for (text, line, error) in [
            ("op,rtt_ms\n1,4.5\n2,\n", 3, "is empty"),
            ("op,rtt_ms\n1,fast\n", 2, "`fast` is not a number"),
            ("op,rtt_ms\n", 1, "has no values"),
            ("op,time\n1,2\n", 1, "the first row is: op,time"),
        ] {
            let (at, found) = values(text, "rtt_ms").expect_err(text);
            assert!(at == line && found.contains(error), "{at}: {found}");
        }
    }

    #[test]
    fn a_matrix_gives_the_mean_of_both_directions_and_nothing_for_an_empty_cell() {
        let pairs = matrix("Round trips\nfrom\\to;eu;us;asia\neu;2;70,0;\nus;71;5;200\nasia;;;3\n");
        let pairs = pairs.expect("a matrix");
        let of = |one: &str, other: &str| pairs.get(&(one.to_owned(), other.to_owned())).cloned();
        assert_eq!((of("eu", "us"), of("asia", "us")), (Some(vec![70.0, 71.0]), Some(vec![200.0])));
        assert_eq!((of("asia", "eu"), pairs.len()), (None, 2));
        assert_eq!(matrix("from,eu,us\neu,2,far\n"), Err((2, "`far` is no round trip".into())));
        assert!(matrix("a,b\n1,2\n").is_err());
    }

    #[test]
    fn a_matrix_names_places_in_any_case() {
        let pairs = matrix("from,EU,US\neu,,70\nus,71,\n").expect("a matrix");
        assert_eq!(pairs.into_values().collect::<Vec<_>>(), [[70.0, 71.0]]);
    }

    proptest! {
        #![proptest_config(crate::input::seeded())]

        #[test]
        fn numbers_come_back_from_every_way_to_write_a_table(
            numbers in prop::collection::vec(0_u32..1_000_000, 1..20), separator in 0_usize..3,
        ) {
            let cell = [",", ";", "\t"][separator];
            let number = |number: &u32| format!("{}", f64::from(*number) / 100.0);
            let written = |value: &u32| match cell {
                "," => number(value),
                _ => number(value).replace('.', ","),
            };
            let rows: String = numbers.iter().map(|value| format!("x{cell}{}\n", written(value))).collect();
            let expected: Vec<f64> = numbers.iter().map(|value| f64::from(*value) / 100.0).collect();
            prop_assert_eq!(values(&format!("name{cell}delay\n{rows}"), "delay"), Ok(expected));
        }

        #[test]
        fn any_text_is_read_or_refused(text in "[a-c,;\t\"\n0-9.é]{0,60}") {
            let _ = (numbers(&text, "a"), matrix(&text), matrix(&format!("from,to,rtt\n{text}")));
        }
    }
}
