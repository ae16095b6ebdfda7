//! Lists of tables in data files, such as operations and faults: as a table with a column for each key,
//! as JSON, as TOML, or as the recorded session of an editor.

use csv::StringRecord;
use serde_json::{Map, Value as Json, json};
use sim_core::fault::{FaultKind, KEYS};
use sim_core::target::Target;
use sim_core::time::Duration;

use crate::base::diagnostic::clean;
use crate::formats::input::Input;
use crate::formats::sheet::{Sheet, Wrong};

/// A setting that is a list of tables.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct List {
    /// Its name, as JSON and TOML have it.
    pub name: &'static str,
    /// The key that every table has.
    pub key: &'static str,
}

/// The operations of a workload.
pub(crate) const OPERATIONS: List = List { name: "operations", key: "do" };

/// The faults of a run.
pub(crate) const FAULTS: List = List { name: "fault", key: "kind" };

/// Units that can end the name of a column.
const UNITS: [&str; 7] = ["ns", "us", "µs", "ms", "s", "min", "h"];

/// Other names that tables of incidents have for their columns.
const INCIDENTS: [(&str, &[&str]); 5] = [
    ("at", &["start", "start_time", "started", "started_at", "begin", "time"]),
    ("end", &["end_time", "ended", "ended_at", "resolved", "resolved_at"]),
    ("for", &["duration"]),
    ("kind", &["type", "fault"]),
    ("target", &["node", "nodes"]),
];

/// The keys of a given operation.
const OPERATION_KEYS: [&str; 9] =
    ["at", "client", "node", "do", "key", "value", "expect", "level", "patches"];

/// The longest pause of a recorded session that is kept, in milliseconds.
const LONGEST_PAUSE: i64 = 1_000;

/// Reads the tables of a list, each with its line; 0 where the format has none. The format follows from the text. In the session of an editor, an edit comes
/// at this time after those that it follows, if the session does not tell when it was made.
///
/// # Errors
/// The first place that is none of the format.
#[cfg(test)]
pub(crate) fn parse(
    text: &str,
    list: List,
    every: Option<Duration>,
) -> Result<Vec<(usize, Json)>, Wrong> {
    read(&Input::new(text), list, every)
}

pub(crate) fn read(
    input: &Input<'_>,
    list: List,
    every: Option<Duration>,
) -> Result<Vec<(usize, Json)>, Wrong> {
    let (text, start) = (input.text, input.text.trim_start());
    let without_lines = |rows: Vec<Json>| rows.into_iter().map(|row| (0, row)).collect();
    let rows = if text.lines().any(|line| line.trim() == format!("[[{}]]", list.name)) {
        let document: toml::Value =
            toml::from_str(text).map_err(|error| (1, error.message().to_owned()))?;
        named(&json!(document), list).map(without_lines)
    } else if start.starts_with(['[', '{']) {
        let document: Json =
            serde_json::from_str(text).map_err(|error| (error.line(), error.to_string()))?;
        match document.get("txns") {
            Some(Json::Array(edits)) if list.name == OPERATIONS.name => {
                Some(without_lines(session(edits, every)?))
            }
            _ => named(&document, list).map(without_lines),
        }
    } else {
        Some(table(input, list)?)
    };
    match rows {
        Some(rows) if !rows.is_empty() => Ok(rows),
        _ => Err((1, format!("there is no list `{}`, as a table, JSON or TOML", list.name))),
    }
}

/// The list of a document, which it has under its name or is itself.
fn named(document: &Json, list: List) -> Option<Vec<Json>> {
    document.get(list.name).unwrap_or(document).as_array().cloned()
}

/// The transactions of github.com/josephg/editing-traces as edits, each at the node of its agent. Long
/// pauses are cut, as nothing happens in them.
fn session(edits: &[Json], every: Option<Duration>) -> Result<Vec<Json>, Wrong> {
    let (mut rows, mut at, mut last) = (Vec::new(), 0, None::<i64>);
    let mut times: Vec<(i64, u64)> = Vec::new();
    let mut names: Vec<&Json> = Vec::new();
    let pause = every.map(|every| (every.as_nanos() / 1_000_000).max(1) as i64);
    for (place, edit) in edits.iter().enumerate() {
        let wrong = |what: &str| (1, format!("transaction {place} {what}"));
        let agent = match edit.get("agent") {
            Some(Json::Number(number)) => {
                number.as_u64().ok_or_else(|| wrong("has an odd agent"))?
            }
            None => 0,
            // People have names; each is a node, in the order in which they come.
            Some(name) => names.iter().position(|known| *known == name).unwrap_or_else(|| {
                names.push(name);
                names.len() - 1
            }) as u64,
        };
        let parents = edit.get("parents").and_then(Json::as_array).into_iter().flatten();
        let parent = |parent: u64| times.get(parent as usize).copied();
        let parents: Option<Vec<_>> = parents.filter_map(Json::as_u64).map(parent).collect();
        let parents = parents.ok_or_else(|| wrong("precedes its parent"))?;
        if let Some(pause) = pause {
            at = parents.iter().map(|(at, _)| at + pause).max().unwrap_or(0);
        } else {
            let time = ["time", "timestamp"].iter().find_map(|key| edit.get(*key)?.as_str());
            let time = time.and_then(instant).ok_or_else(|| wrong("has no time"))?;
            at += last.map_or(0, |last| (time - last).clamp(0, LONGEST_PAUSE));
            last = Some(time);
            if parents.iter().any(|parent| parent.1 != agent && parent.0 == at) {
                return Err(wrong(
                    "follows one of another agent at the same time, so the session does not tell when its \
                     edits were made: write operations = { file = \"…\", every = \"100ms\" }",
                ));
            }
        }
        times.push((at, agent));
        match edit.get("patches") {
            Some(Json::Array(patches)) if patches.is_empty() => {}
            Some(patches) => rows.push(json!({
                "at": format!("{at}ms"), "node": format!("n{agent}"), "do": "edit", "patches": patches,
            })),
            None => return Err(wrong("has no patches")),
        }
    }
    Ok(rows)
}

/// Milliseconds since 1970 of a time such as `2021-04-19T06:06:58.219Z`.
fn instant(text: &str) -> Option<i64> {
    let (date, time) = text.trim().split_once(['T', ' '])?;
    let date: Vec<i64> =
        date.split(['-', '/']).map(|part| part.parse().ok()).collect::<Option<_>>()?;
    let &[year, month, day] = date.as_slice() else { return None };
    if !(1..=12).contains(&month) || !(1..=31).contains(&day) || !(1000..=9999).contains(&year) {
        return None;
    }
    let zone = time.find(['Z', '+', '-']).unwrap_or(time.len());
    let (time, zone) = time.split_at(zone);
    let offset = match zone.trim_start_matches('Z') {
        "" => 0,
        zone => {
            let (hours, minutes) = zone[1..].split_once(':').unwrap_or((&zone[1..], "0"));
            let minutes = hours.parse::<i64>().ok()? * 60 + minutes.parse::<i64>().ok()?;
            if zone.starts_with('-') { -minutes } else { minutes }
        }
    };
    let mut clock = time.trim().split(':');
    let [hours, minutes] = [clock.next()?, clock.next()?].map(|part| part.parse::<i64>().ok());
    let (hours, minutes) = (hours.filter(|it| *it < 24)?, minutes.filter(|it| *it < 60)?);
    let seconds = clock.next().unwrap_or("0").parse::<f64>().ok();
    let seconds = seconds.filter(|it| (0.0..61.0).contains(it))?;
    // Days from the first of March of the year 0, so that the leap day is the last of its year.
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let days = 365 * year + year.div_euclid(4) - year.div_euclid(100)
        + year.div_euclid(400)
        + (153 * month + 2) / 5
        + day
        - 719_469;
    Some(
        ((days * 24 + hours) * 60 + minutes - offset) * 60_000 + (seconds * 1_000.0).round() as i64,
    )
}

/// A column: its key, and the unit of its numbers.
struct Column {
    key: String,
    unit: Option<&'static str>,
}

impl Column {
    /// The column with this name, such as `at`, `for_s` or `At (ms)`.
    fn named(name: &str) -> Self {
        let name = name.trim().to_lowercase();
        let split = name.trim_end_matches(')').rsplit_once(['_', ' ', '(']);
        let found = split.and_then(|(key, unit)| {
            let unit = UNITS.into_iter().find(|it| *it == unit)?;
            Some(Self { key: key.trim_end_matches([' ', '_', '(']).to_owned(), unit: Some(unit) })
        });
        found.unwrap_or(Self { key: name.replace(' ', "_"), unit: None })
    }

    /// The same in a table of this list, where `names` are those of all columns. Its key is empty if the list has none
    /// of that name.
    fn of(name: &str, names: &StringRecord, list: List) -> Self {
        let mut column = Self::named(name);
        let is_known = if list == FAULTS {
            let is_free = |key: &str| names.iter().all(|name| Self::named(name).key != key);
            let meant = INCIDENTS
                .iter()
                .find(|(key, others)| others.contains(&&*column.key) && is_free(key));
            column.key = meant.map_or(column.key, |(key, _)| (*key).to_owned());
            ["kind", "end"].contains(&&*column.key)
                || KEYS.iter().any(|(key, ..)| *key == column.key)
        } else {
            list != OPERATIONS || OPERATION_KEYS.contains(&&*column.key)
        };
        if !is_known {
            column.key.clear();
        }
        column
    }

    /// The value of a cell that is not empty.
    fn value(&self, cell: &str, sheet: &Sheet) -> Json {
        // Spreadsheets write 1.5 as 1.5E+00, and 2 as 2.0.
        let plain = |number: String| match number.parse::<f64>() {
            Ok(value) if number.contains(['e', 'E', '.']) => value.to_string(),
            _ => number,
        };
        let number = sheet.plain(cell).map(plain);
        let lower = cell.to_lowercase();
        // The name of a region keeps its case.
        let target = |text: &str| {
            let lower = text.to_lowercase();
            if lower.parse::<Target>().is_ok_and(|it| !matches!(it, Target::Zone(_))) {
                lower
            } else {
                text.to_owned()
            }
        };
        let nodes = |cell: &str| {
            let names = cell.split([' ', '\t', ',', ';']).filter(|name| !name.is_empty());
            names.map(target).collect::<Vec<_>>()
        };
        match (self.key.as_str(), self.unit) {
            (_, Some(unit)) if number.is_some() => {
                json!(format!("{}{unit}", number.unwrap_or_default()).replace("min", "m"))
            }
            ("groups", _) => json!(cell.split('|').map(nodes).collect::<Vec<_>>()),
            ("target", _) if nodes(cell).len() > 1 && nodes(cell).iter().all(|it| is_node(it)) => {
                json!(nodes(cell))
            }
            ("kind", _) => json!(lower.replace([' ', '_'], "-")),
            ("do" | "how" | "keeps" | "strategy" | "shape" | "level", _) => json!(lower),
            ("target" | "node" | "from" | "to", _) if number.is_none() => json!(target(cell)),
            _ => match (number.and_then(|it| it.parse::<i64>().ok()), lower.as_str()) {
                (Some(number), _) => json!(number),
                (_, "true") => json!(true),
                (_, "false") => json!(false),
                _ => json!(cell),
            },
        }
    }
}

fn is_node(name: &str) -> bool {
    name.strip_prefix('n').is_some_and(|it| it.parse::<u32>().is_ok())
}

/// Reads a table with a column for each key.
fn table(input: &Input<'_>, list: List) -> Result<Vec<(usize, Json)>, Wrong> {
    let is_head = |names: &StringRecord, _: Option<&StringRecord>| {
        names.len() > 1 && names.iter().any(|name| Column::of(name, names, list).key == list.key)
    };
    let Some(sheet) = input.sheet(is_head)? else {
        return Err((1, format!("there is no column `{}`", list.key)));
    };
    let columns: Vec<Column> =
        sheet.names.iter().map(|name| Column::of(name, &sheet.names, list)).collect();
    let unused = sheet.names.iter().zip(&columns).filter(|(_, column)| column.key.is_empty());
    input.unused("columns", unused.map(|(name, _)| name));
    let mut rows = Vec::new();
    for (line, record) in &sheet.rows {
        let is_filled =
            |(cell, column): &(&str, &Column)| !cell.is_empty() && !column.key.is_empty();
        let value =
            |(cell, column): (&str, &Column)| (column.key.clone(), column.value(cell, &sheet));
        let row: Map<String, Json> =
            record.iter().zip(&columns).filter(is_filled).map(value).collect();
        if !row.is_empty() {
            let is_missing = |keys: &&&[&str]| !keys.iter().any(|key| row.contains_key(*key));
            if let Some(keys) = [&[list.key][..], &["at", "on"]].iter().find(is_missing) {
                return Err((*line, format!("column `{}` is empty", keys[0])));
            }
            rows.push((*line, row));
        }
    }
    settle_times(&mut rows)?;
    Ok(rows.into_iter().map(|(line, row)| (line, Json::Object(row))).collect())
}

/// Milliseconds of a date with a time, or of a time of one day such as `11:55`.
fn moment(text: &str) -> Option<i64> {
    instant(text).or_else(|| instant(&format!("1970-01-01 {text}")))
}

/// Whether this is a time, a range of times, or a date.
fn is_time(value: &Json) -> bool {
    let is_duration = |text: &str| text.trim().parse::<Duration>().is_ok();
    value.as_str().is_some_and(|text| moment(text).is_some() || text.split("..").all(is_duration))
}

/// Counts dates from the first one, and makes of an `end` the time `for` which something lasts.
fn settle_times(rows: &mut [(usize, Map<String, Json>)]) -> Result<(), Wrong> {
    let date = |row: &Map<String, Json>, key: &str| moment(row.get(key)?.as_str()?);
    let first = rows.iter().filter_map(|(_, row)| date(row, "at")).min();
    for (line, row) in rows {
        for key in ["at", "end"] {
            let value = row.get(key).filter(|value| !is_time(value));
            if let Some(value) = value {
                let value = clean(value.as_str().unwrap_or(&value.to_string()));
                return Err((
                    *line,
                    format!(
                        "`{key}`, {value}, is no time: write 5s, 2024-03-01 10:00:03, or a number in a column \
                         `{key}_s`"
                    ),
                ));
            }
            if let (Some(first), Some(date)) = (first, date(row, key)) {
                let since = u64::try_from(date - first)
                    .map_err(|_| (*line, format!("`{key}` is before the first `at`")))?;
                row.insert(key.to_owned(), json!(format!("{since}ms")));
            }
        }
        let Some(end) = row.remove("end") else { continue };
        let time = |value: Option<&Json>| value?.as_str()?.parse::<Duration>().ok();
        let lasted = time(Some(&end)).zip(time(row.get("at"))).filter(|(end, at)| end > at);
        let Some((end, at)) = lasted else {
            return Err((
                *line,
                format!("`end`, {}, is no time after `at`", clean(&end.to_string())),
            ));
        };
        let kind = row.get("kind").and_then(Json::as_str).unwrap_or_default();
        let kind = FaultKind::ALL.iter().find(|info| info.name == kind);
        let restarts = kind.is_some_and(|info| info.knobs.contains(&"restart_after"));
        let key = if restarts { "restart_after" } else { "for" };
        row.insert(key.to_owned(), json!(Duration::from_nanos(end.as_nanos() - at.as_nanos())));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{parse as parse_lines, *};

    fn parse(text: &str, list: List, every: Option<Duration>) -> Result<Vec<Json>, Wrong> {
        parse_lines(text, list, every).map(|rows| rows.into_iter().map(|(_, row)| row).collect())
    }

    #[test]
    fn incidents_are_read_as_people_keep_them() {
        let expected = json!([
            { "at": "0ms", "restart_after": "90s", "kind": "crash", "target": ["n0", "n2"] },
            { "at": "300000ms", "for": "60s", "kind": "disk-stall", "target": "leader" },
        ]);
        for text in [
            "Start,End,Type,Node,Remarks\n11:55,11:56:30,CRASH,\"N0, N2\",power\n12:00,12:01,Disk stall,Leader,\n",
            "Started at;Resolved;Kind;Target\n2024-05-06 11:55;2024-05-06 11:56:30;crash;n0 n2\n\
             2024-05-06 12:00;2024-05-06 12:01;disk_stall;leader\n",
        ] {
            assert_eq!(parse(text, FAULTS, None).map(Json::from), Ok(expected.clone()), "{text}");
        }
        let input = Input::new("at_s,do,client,Remarks\n1.5E+00,GET,1.0,checked\n");
        let rows = read(&input, OPERATIONS, None).expect("a table");
        assert_eq!(rows[0].1, json!({ "at": "1.5s", "do": "get", "client": 1 }));
        assert_eq!(input.notes("f"), ["f: columns not used: `Remarks`"]);
    }

    #[test]
    fn operations_are_the_same_in_every_format() {
        let expected = json!([
            { "at": "1s", "node": "n1", "do": "put", "key": "k", "value": 1 },
            { "at": "1500ms", "node": "n0", "do": "remove", "key": "k" },
        ]);
        for text in [
            expected.to_string(),
            json!({ "operations": expected }).to_string(),
            "[[operations]]\nat=\"1s\"\nnode=\"n1\"\ndo=\"put\"\nkey=\"k\"\nvalue=1\n\
             [[operations]]\nat=\"1500ms\"\nnode=\"n0\"\ndo=\"remove\"\nkey=\"k\"\n"
                .to_owned(),
            "at,node,do,key,value\n1s,n1,put,k,1\n1500ms,n0,remove,k,\n".to_owned(),
            "Session of Monday\n\nAt;Node;Do;Key;Value\n1s;n1;put;k;1\n;;;;\n1500ms;n0;remove;k\n"
                .to_owned(),
        ] {
            assert_eq!(
                parse(&text, OPERATIONS, None),
                Ok(expected.as_array().expect("a list").clone())
            );
        }
        let empty = Err((2, "column `do` is empty".to_owned()));
        assert_eq!(parse("at,do\n1s,\n", OPERATIONS, None), empty);
        let missing = Err((1, "there is no column `kind`".to_owned()));
        assert_eq!(parse("a,b\n1,2\n", FAULTS, None), missing);
    }

    #[test]
    fn faults_with_dates_begin_with_the_first_and_last_until_their_end() {
        let text = "at;end;kind;target;groups\n\
                    2025-10-20 06:48:00;2025-10-20 06:50:30;crash;n0 n2;\n\
                    2025-10-20T06:50:00Z;2025-10-20T09:00:00+02:00;partition;;n0 n1 | n2\n";
        let expected = json!([
            { "at": "0ms", "restart_after": "150s", "kind": "crash", "target": ["n0", "n2"] },
            { "at": "120000ms", "for": "600s", "kind": "partition", "groups": [["n0", "n1"], ["n2"]] },
        ]);
        assert_eq!(parse(text, FAULTS, None).map(Json::Array), Ok(expected));
        assert_eq!(instant("1970-01-01T00:00:00Z"), Some(0));
        assert_eq!(instant("2024-02-29T23:59:59.500+01:00"), Some(1_709_247_599_500));
        assert_eq!(instant("2024-13-01T00:00:00Z"), None);
        let (line, error) =
            parse("at_s,end_s,kind\n5,4,crash\n", FAULTS, None).expect_err("a mistake");
        assert!(line == 2 && error.contains("no time after"), "{error}");
    }

    #[test]
    fn a_session_keeps_its_order_and_loses_its_long_pauses() {
        let edit = |agent: u32, time: &str, parents: &[u32]| json!({ "agent": agent, "time": time, "parents": parents, "patches": [[0, 0, "x"]] });
        let [one, two] = ["2023-11-22T04:49:00Z", "2023-11-22T04:50:00Z"];
        let text = json!({ "txns": [edit(0, one, &[]), edit(1, two, &[0])] }).to_string();
        let rows = parse(&text, OPERATIONS, None).expect("a session");
        assert_eq!((&rows[1]["at"], &rows[1]["node"]), (&json!("1000ms"), &json!("n1")));
        let text = json!({ "txns": [edit(0, one, &[]), edit(1, one, &[0])] }).to_string();
        assert!(parse(&text, OPERATIONS, None).expect_err("no times").1.contains("same time"));
        // Without times, what was done side by side stays side by side.
        let edits =
            [edit(0, one, &[]), edit(1, one, &[0]), edit(0, one, &[0]), edit(1, one, &[1, 2])];
        let text = json!({ "txns": edits }).to_string();
        let rows = parse(&text, OPERATIONS, Some(Duration::from_millis(50))).expect("a session");
        let at: Vec<_> = rows.iter().map(|row| row["at"].as_str().expect("a time")).collect();
        assert_eq!(at, ["0ms", "50ms", "50ms", "100ms"]);
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn any_text_is_read_or_refused(text in "[a-d,;\t\"\n0-9:TZ{}\\[\\]é-]{0,60}") {
            let _ = parse(&format!("at,end,do\n{text}"), OPERATIONS, None);
            let _ = parse(&text, FAULTS, None);
            let _ = instant(&text);
        }
    }
}
