//! Data files that stand in the place of a setting: the column of a table, as in
//! `{ file = "rtt.csv", column = "rtt_ms" }`, a matrix of round trips, `{ file = "rtt.csv" }`, or a list
//! of tables, `"faults.csv"`.
//!
//! Their content becomes part of the scenario, and is stored with it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::settings::{Field, Origin, Settings, Value};
use sim_core::time::Duration;

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{at_mut, entry_mut, items, items_mut, merge, take, text_of};
use crate::base::sources::Sources;
use crate::base::values::set;
pub(crate) use crate::base::values::settings_at;
use crate::formats::rows::{self, List};
use crate::load::catalog::Find;

mod files;
pub(crate) mod measured;
pub(crate) mod delays;
pub(crate) mod answers;
mod election;
mod network;
mod team;
mod script;

use delays::Use;
use files::Files;
use measured::{is_same, letters};

/// Reads all files that a scenario names, from this folder.
///
/// # Errors
/// What is wrong with a file, at the setting that names it.
pub fn read_in(
    root: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
    sources: &mut Sources,
) -> Result<(), Vec<Diagnostic>> {
    let workload = root.get("workload");
    let drawn = DRAWN.iter().find(|key| workload.is_some_and(|it| it.get(key).is_some()));
    let operations = workload
        .and_then(|it| it.field("operations"))
        .filter(|it| it.settings.value != Value::List(Vec::new()));
    if let (Some(drawn), Some(operations)) = (drawn, operations) {
        let title = format!("`operations` and `{drawn}` cannot both be given");
        return Err(vec![
            files::wrong(title, operations.key).label("each operation has its own time"),
        ]);
    }
    read_later(root, folder, find, sources)?;
    let protocol = entry_mut(root, "protocol");
    protocol.map_or(Ok(()), |it| place_programs(it, folder, find)).map_err(|error| vec![error])
}

/// Reads the data files that have not been read yet, such as those of a profile or of `--set`.
pub(crate) fn read_later(
    root: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
    sources: &mut Sources,
) -> Result<(), Vec<Diagnostic>> {
    // A stored sweep keeps its copies in this order.
    let readers = [
        answers::fetch,
        election::read,
        read_operations,
        network::read,
        read_faults,
        read_values,
        team::read,
    ];
    let mut files = Files { folder, find, sources };
    readers.iter().try_for_each(|read| read(root, &mut files)).map_err(|error| vec![error])
}

/// The tables of the one protocol, or of several.
fn protocols(root: &mut Settings) -> &mut [Settings] {
    match entry_mut(root, "protocol") {
        Some(one) if matches!(one.value, Value::Table(_)) => std::slice::from_mut(one),
        several => several.map(items_mut).unwrap_or_default(),
    }
}

/// Gives the number of nodes of a file to each protocol without one.
fn set_nodes(root: &mut Settings, nodes: usize, origin: Origin) {
    for protocol in protocols(root).iter_mut().filter(|it| it.get("nodes").is_none()) {
        // A protocol that is no table is refused where it is read.
        set(protocol, "nodes", nodes, origin);
    }
}

/// Takes that number back, when the file is replaced.
fn forget_nodes(root: &mut Settings, origin: Origin) {
    let given = protocols(root)
        .iter_mut()
        .filter(|it| it.get("nodes").is_some_and(|it| it.origin == origin));
    given.for_each(|protocol| _ = take(protocol, "nodes"));
}

/// Gives each program the folder of its scenario, and the digests of its files.
fn place_programs(
    protocol: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
) -> Result<(), Diagnostic> {
    if let Some(reference) = crate::load::program::reference(protocol) {
        let found = find(&reference, folder)
            .map_err(|error| Diagnostic::new("E0104", error.to_string(), protocol.origin))?;
        let keys: Json = toml::from_str(&found.text).unwrap_or_else(|_| json!({}));
        *protocol = merge(protocol.clone(), settings_at(&keys, protocol.origin));
    }
    items_mut(protocol).iter_mut().try_for_each(|it| place_programs(it, folder, find))
}

/// Options of a list in a file.
#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Pace {
    every: Option<Duration>,
}

fn read_faults(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    entry_mut(root, "fault").map_or(Ok(()), |it| read_list(it, rows::FAULTS, files))
}

/// Replaces the name of a file by the list of tables in it. What is wrong with a row is then shown there.
fn read_list(settings: &mut Settings, list: List, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    if !matches!(settings.value, Value::Text(_)) && settings.get("file").is_none() {
        return Ok(());
    }
    let what = format!("the list `{}`", list.name);
    let (rows, found) =
        files.read(&what, settings, |input, Pace { every }| rows::read(input, list, every))?;
    let sources = &mut *files.sources;
    let lines: Vec<Range<usize>> = found
        .text
        .split_inclusive('\n')
        .scan(0, |end, line| {
            let start = *end;
            *end += line.len();
            Some(start..start + line.trim_end().len())
        })
        .collect();
    let source = sources.add(&found.shown, found.text);
    let row = |(line, row): (usize, Json)| {
        let span = line.checked_sub(1).and_then(|line| lines.get(line).cloned());
        settings_at(&row, span.map_or(settings.origin, |span| sources.place(source, span)))
    };
    settings.value = Value::List(rows.into_iter().map(row).collect());
    Ok(())
}

/// General keys of a workload that say when operations are drawn.
pub(crate) const DRAWN: [&str; 6] = ["rate", "arrivals", "think", "start", "until", "requests"];

/// Reads the operations that a scenario gives, in place or in a file. Names of keys become numbers that are
/// no keys yet, in the order in which they come.
fn read_operations(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    let Some(operations) = at_mut(root, "workload.operations") else { return Ok(()) };
    read_list(operations, rows::OPERATIONS, files)?;
    let rows = items_mut(operations);
    let mut keys: Vec<&mut Value> = Vec::new();
    for row in rows {
        let Value::Table(fields) = &mut row.value else { continue };
        keys.extend(fields.get_mut("key").map(|key| &mut key.settings.value));
    }
    let number =
        |key: &&mut Value| if let Value::Integer(number) = key { Some(*number) } else { None };
    let numbers: BTreeSet<i64> = keys.iter().filter_map(number).collect();
    let mut free = (0..).filter(|number| !numbers.contains(number));
    let mut names = BTreeMap::new();
    for key in keys {
        if let Value::Text(name) = key {
            let number =
                *names.entry(name.clone()).or_insert_with(|| free.next().unwrap_or(i64::MAX));
            *key = Value::Integer(number);
        }
    }
    Ok(())
}

/// Reads measured delays and round trips, wherever they stand.
fn read_values(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    read_value("", root, files)
}

/// The same below the key `key`.
fn read_value(key: &str, settings: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    let key = key.rsplit('.').next().unwrap_or(key);
    let used = match key {
        "sync" => Use::Sync,
        "latency" | "add" | "detour" => Use::Link { takes_loss: false },
        _ => Use::Other,
    };
    if names_file(key, settings) {
        if key == "matrix" && settings.get("column").is_none() || key == "round_trip" {
            *settings = settings_at(
                &files.read("the data", settings, measured::round_trips)?.0,
                settings.origin,
            );
        } else {
            read_delays(settings, used, files)?;
        }
        return Ok(());
    }
    let Value::Table(fields) = &mut settings.value else {
        return items_mut(settings).iter_mut().try_for_each(|item| read_value(key, item, files));
    };
    let has_file = |key: &str| fields.get(key).is_some_and(|it| names_file(key, &it.settings));
    let (is_matrix, is_link) =
        (has_file("round_trip"), has_file("latency") && ["network", "link"].contains(&key));
    let takes_loss = !fields.contains_key("loss");
    let lists_machines =
        fields.get("machine").is_some_and(|it| matches!(it.settings.value, Value::List(_)))
            || fields.get("job").is_some_and(|it| it.settings.get("command").is_some());
    let mut loss = None;
    for (key, Field { key: origin, settings }) in fields.iter_mut() {
        match key.as_str() {
            "latency" if is_link => {
                let share = read_delays(settings, Use::Link { takes_loss }, files)?;
                loss = share.map(|share| Field {
                    key: *origin,
                    settings: settings_at(&share, settings.origin),
                });
            }
            // The names in these are the user's, and their paths are for the programs.
            "machine" | "client" | "vars" | "job" if lists_machines => {}
            "script" if lists_machines => script::read(settings, files)?,
            // Those of a profile are read once it is applied.
            "answers" | "ballots" | "operations" | "topology" => {}
            _ => read_value(key, settings, files)?,
        }
    }
    fields.extend(loss.map(|loss| ("loss".to_owned(), loss)));
    if is_matrix { keep_regions(fields) } else { Ok(()) }
}

/// Whether a setting names a file: as a table, or by a plain name such as `ping.txt` where a time can stand.
fn names_file(key: &str, settings: &Settings) -> bool {
    let is_name = |name: &str| {
        let ending = name.rsplit_once('.').map_or("", |(_, ending)| ending);
        !ending.is_empty() && ending.chars().all(char::is_alphabetic) && !name.contains("..")
            || name.contains('/')
    };
    settings.get("file").is_some()
        || ["latency", "sync", "add", "round_trip"].contains(&key)
            && text_of(settings).is_some_and(is_name)
}

/// Replaces the name of a file by the distribution of its delays, and returns its loss.
fn read_delays(
    settings: &mut Settings,
    used: Use,
    files: &mut Files<'_>,
) -> Result<Option<Json>, Diagnostic> {
    let ((value, loss), _) = files
        .read("the data", settings, |input, options| delays::latency(input, &options, used))?;
    *settings = settings_at(&value, settings.origin);
    Ok(loss)
}

/// Drops the round trips of a matrix to places that are no regions here, since a table of measurements
/// covers more places than a scenario does.
///
/// # Errors
/// When no region is in the matrix.
fn keep_regions(network: &mut BTreeMap<String, Field>) -> Result<(), Diagnostic> {
    let regions: BTreeSet<String> = match network.get("regions").map(|it| &it.settings.value) {
        Some(Value::Table(regions)) => regions.keys().cloned().collect(),
        Some(Value::List(regions)) => {
            regions.iter().filter_map(text_of).map(str::to_owned).collect()
        }
        _ => return Ok(()),
    };
    let Some(Field { settings: Settings { value: Value::List(trips), origin }, .. }) =
        network.get_mut("round_trip")
    else {
        return Ok(());
    };
    let mut places = BTreeSet::new();
    trips.retain_mut(|trip| {
        let Value::List(trip) = &mut trip.value else { return true };
        let mut are_regions = true;
        for place in trip.iter_mut().take(2) {
            let Value::Text(name) = &mut place.value else { continue };
            places.insert(name.clone());
            let alike = || regions.iter().find(|region| letters(region) == letters(name));
            match regions.iter().find(|region| is_same(region, name)).or_else(alike) {
                Some(region) => name.clone_from(region),
                None => are_regions = false,
            }
        }
        are_regions
    });
    let is_within = |trip: &Settings| match items(trip) {
        [one, other, ..] => one.value == other.value,
        _ => false,
    };
    if trips.iter().all(is_within) && regions.len() > 1 {
        let places = places.into_iter().collect::<Vec<_>>().join(", ");
        let title =
            format!("the matrix has no two of the regions; its places are {}", clean(&places));
        return Err(
            Diagnostic::new("E0104", title, *origin).label("name the regions as the matrix does")
        );
    }
    Ok(())
}
