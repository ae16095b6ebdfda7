//! Measurements in tables: the numbers of a column, and the round trips between places.

use std::collections::BTreeMap;

use csv::StringRecord;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::base::diagnostic::clean;
use crate::base::numbers::spoken;
use crate::formats::input::{Input, listed, nanos_of, words};
use crate::formats::sheet::{Sheet, Wrong};
use crate::formats::topology::Field;

#[derive(Clone, Copy, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Way {
    OneWay,
    RoundTrip,
}

/// Round trips in a table: with regions above and on the left, or with a pair in each row.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Trips {
    /// Column of the round trips of pairs; default: the one named `avg` or `rtt`.
    column: Option<String>,
    /// Unit: ns, us, ms or s; default: the end of the name of the column or of the matrix's corner, or ms.
    unit: Option<String>,
    /// What was measured; default: round trips.
    is: Option<Way>,
}

pub(super) fn time(nanos: f64) -> String {
    format!("{}ns", nanos.round())
}

/// The nanoseconds of the unit with which a name ends, as in `rtt_ms` or `wait_seconds`.
pub(super) fn unit_in(name: &str) -> Option<f64> {
    let last = words(name).pop()?;
    nanos_of(match last.as_str() {
        "seconds" | "secs" | "sec" => "s",
        "milliseconds" | "millis" | "msec" => "ms",
        "microseconds" | "micros" | "usec" => "us",
        "nanoseconds" | "nanos" | "nsec" => "ns",
        other => other,
    })
}

/// The median of sorted numbers, of which there is at least one.
pub(super) fn median(sorted: &[f64]) -> f64 {
    f64::midpoint(sorted[(sorted.len() - 1) / 2], sorted[sorted.len() / 2])
}

pub(super) fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// The mean round trip of each pair of places, and within each place. An empty cell gives none, and the scenario is
/// refused if it needs it.
pub(super) fn round_trips(
    input: &Input<'_>,
    Trips { column, unit, is }: Trips,
) -> Result<Json, Wrong> {
    let tables = tables(input, column.as_deref())?;
    let wrong_unit = || (0, "`unit` must be ns, us, ms or s".to_owned());
    let given = unit.map(|it| nanos_of(&it).ok_or_else(wrong_unit)).transpose()?;
    let is_one_way = is == Some(Way::OneWay);
    // A table that names no unit has that of the last one that does.
    let usual = tables.iter().rev().find_map(|(_, heading)| unit_in(heading)).unwrap_or(1e6);
    let mut pairs = Pairs::new();
    for (table, heading) in tables {
        let nanos = given.or_else(|| unit_in(&heading)).unwrap_or(usual);
        for (places, values) in table {
            pairs.entry(places).or_default().extend(values.iter().map(|value| value * nanos));
        }
    }
    let (mut trips, mut between, mut within) = (Vec::new(), Vec::new(), Vec::new());
    for ((one, other), values) in pairs {
        let mean = values.iter().sum::<f64>() / values.len() as f64;
        trips.push(json!([one, other, time(if is_one_way { 2.0 * mean } else { mean })]));
        if one == other { &mut within } else { &mut between }.extend(values);
    }
    let noun = if is_one_way { "one-way delay" } else { "round trip" };
    let mut parts = Vec::new();
    for (mut values, place, condition) in [
        (between, "between places", ""),
        (within, "within a place", ", used unless `latency` is set"),
    ] {
        if !values.is_empty() {
            values.sort_by(f64::total_cmp);
            let (count, median) = (counted(values.len(), noun), spoken(median(&values) / 1e6));
            parts.push(format!("{count} {place}, median {median}{condition}"));
        }
    }
    if !parts.is_empty() {
        input.note(0, &parts.join("; "));
    }
    Ok(Json::Array(trips))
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

/// Reads each list of pairs or matrix, with the heading of its round trips.
fn tables(input: &Input<'_>, column: Option<&str>) -> Result<Vec<(Pairs, String)>, Wrong> {
    let is_head = |names: &StringRecord, next: Option<&StringRecord>| {
        let first = next.and_then(|row| row.get(0)).filter(|name| !name.is_empty());
        let is_matrix = first.is_some_and(|it| names.iter().skip(1).any(|name| is_same(name, it)));
        // The first rows may be of places that have no column.
        let is_word = |cell: &str| cell.starts_with(char::is_alphabetic);
        let is_number = |cell: &str| cell.starts_with(|it: char| it.is_ascii_digit());
        let has_places = first.is_some_and(is_word)
            && names.iter().skip(1).filter(|name| is_word(name)).count() > 1
            && next.is_some_and(|row| {
                row.iter().skip(1).any(is_number)
                    && row.iter().skip(1).all(|it| is_number(it) || is_gap(it))
            });
        names.len() > 2 && (is_matrix || has_places || ends(names).is_some())
    };
    let none = "there are no columns `from` and `to`, and no matrix with the names of places above and on the left";
    let sheets = input.sheets(is_head)?;
    if sheets.is_empty() {
        return Err((1, none.to_owned()));
    }
    sheets.iter().map(|sheet| table(input, sheet, column)).collect()
}

/// Whether a cell says that nothing was measured.
fn is_gap(cell: &str) -> bool {
    ["", "-", "–", "—", "n/a"].contains(&cell.to_lowercase().as_str())
}

/// The columns of a matrix that are no place: no row has their name, and they have text but no number.
fn remarks(sheet: &Sheet) -> Vec<&str> {
    let column = |at: usize| sheet.rows.iter().filter_map(move |(_, row)| row.get(at));
    let is_remark = |(at, name): &(usize, &str)| {
        column(0).all(|place| !is_same(place, name))
            && column(*at).all(|cell| sheet.number(cell).is_none())
            && column(*at).any(|cell| !is_gap(cell))
    };
    let remarks: Vec<&str> =
        sheet.names.iter().enumerate().skip(1).filter(is_remark).map(|(_, name)| name).collect();
    // Without two other columns it is rather a place with a wrong cell.
    if sheet.names.len() > remarks.len() + 2 { remarks } else { Vec::new() }
}

/// The round trips of one table, and their heading: that of a matrix is its corner.
fn table(input: &Input<'_>, sheet: &Sheet, column: Option<&str>) -> Result<(Pairs, String), Wrong> {
    let mut pairs = Pairs::new();
    let listed = ends(&sheet.names)
        .map(|[from, to]| column_of_trips(sheet, column).map(|at| [from, to, at]))
        .transpose()?;
    let mut spellings: BTreeMap<String, &str> =
        sheet.names.iter().map(|it| (it.to_lowercase(), it)).collect();
    let remarks = if listed.is_none() { remarks(sheet) } else { Vec::new() };
    input.unused("columns", &remarks);
    for (line, row) in &sheet.rows {
        let cells: Vec<[&str; 3]> = match listed {
            Some(columns) => vec![columns.map(|at| row.get(at).unwrap_or_default())],
            None => {
                let places =
                    sheet.names.iter().zip(row).skip(1).filter(|(to, _)| !remarks.contains(to));
                places.map(|(to, cell)| [&row[0], to, cell]).collect()
            }
        };
        for [from, to, cell] in cells {
            let [from, to] =
                [from, to].map(|name| *spellings.entry(name.to_lowercase()).or_insert(name));
            if listed.is_some() && [from, to, cell].contains(&"") {
                input.note(*line, "a row with an empty cell is left out");
            } else if from == to {
                // Many tables fill their diagonal with 0 or a sign, which is no measurement.
                if let Some(trip) = sheet.number(cell).filter(|trip| *trip > 0.0) {
                    pairs.entry((from.to_owned(), to.to_owned())).or_default().push(trip);
                }
            } else if !is_gap(cell) {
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
    let Some(used) = listed else {
        input.unused("options", column.map(|_| "column"));
        return Ok((pairs, sheet.names.get(0).unwrap_or_default().to_owned()));
    };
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

/// The name of a place without its case and punctuation: `North Port` is `north-port` and `northport`.
pub(super) fn letters(place: &str) -> String {
    place.to_lowercase().replace(|letter: char| !letter.is_alphanumeric(), "")
}

/// The numbers of a column of a table, each with its line.
///
/// # Errors
/// The line on which one is missing or is no number, or on which the column should be.
#[cfg(test)]
pub(crate) fn numbers(text: &str, column: &str) -> Result<Vec<(usize, f64)>, Wrong> {
    numbers_of(&Input::new(text), column, false).map(|(numbers, _)| numbers)
}

/// The same, and how many cells are empty, if they `may_be_empty`.
pub(super) fn numbers_of(
    input: &Input<'_>,
    column: &str,
    may_be_empty: bool,
) -> Result<(Vec<(usize, f64)>, usize), Wrong> {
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
    let filled = sheet
        .rows
        .iter()
        .filter(|(_, row)| !may_be_empty || !row.get(at).unwrap_or_default().is_empty());
    let numbers: Vec<_> = filled.map(number).collect::<Result<_, _>>()?;
    if numbers.is_empty() {
        return Err((sheet.line(), format!("column `{}` has no values", clean(column))));
    }
    let empty = sheet.rows.len() - numbers.len();
    Ok((numbers, empty))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn matrix(text: &str) -> Result<Pairs, Wrong> {
        tables(&Input::new(text), None).map(|mut tables| tables.remove(0).0)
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
        assert_eq!((of("asia", "eu"), of("us", "us"), pairs.len()), (None, Some(vec![5.0]), 5));
        assert_eq!(matrix("from,eu,us\neu,2,far\n"), Err((2, "`far` is no round trip".into())));
        assert_eq!(
            matrix("from,eu,us,note\neu,2,70,checked\nus,71,5,\n"),
            matrix("from,eu,us\neu,2,70\nus,71,5\n")
        );
        assert!(matrix("a,b\n1,2\n").is_err());
    }

    #[test]
    fn a_matrix_names_places_in_any_case() {
        let pairs = matrix("from,EU,US\neu,,70\nus,71,\n").expect("a matrix");
        assert_eq!(pairs.into_values().collect::<Vec<_>>(), [[70.0, 71.0]]);
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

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
