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

use crate::ballots::Cells;
use crate::catalog::{DATA, Find};
use crate::diagnostic::{Diagnostic, clean};
use crate::rows::{self, List};
use crate::sources::Sources;

mod measured;

pub use measured::numbers;

use measured::{Named, is_same};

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
    read_ballots(root, folder, find).map_err(|error| vec![error])?;
    read_operations(root, folder, find, sources).map_err(|error| vec![error])?;
    read_topology(root, folder, find).map_err(|error| vec![error])?;
    if let Value::Table(fields) = &mut root.value
        && let Some(faults) = fields.get_mut("fault")
    {
        read_list(&mut faults.settings, rows::FAULTS, folder, find, sources)
            .map_err(|error| vec![error])?;
    }
    read_values(root, folder, find)?;
    let protocol = crate::document::entry_mut(root, "protocol");
    protocol.map_or(Ok(()), |it| place_programs(it, folder, find)).map_err(|error| vec![error])
}

/// Gives each program the folder of its scenario, and the digests of its files.
fn place_programs(
    protocol: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
) -> Result<(), Diagnostic> {
    if let Some(reference) = crate::program::reference(protocol) {
        let found = find(&reference, folder)
            .map_err(|error| Diagnostic::new("E0104", error.to_string(), protocol.origin))?;
        let keys: Json = toml::from_str(&found.text).unwrap_or_else(|_| serde_json::json!({}));
        *protocol = crate::document::merge(protocol.clone(), settings_at(&keys, protocol.origin));
    }
    crate::document::items_mut(protocol)
        .iter_mut()
        .try_for_each(|it| place_programs(it, folder, find))
}

/// Replaces the name of a file by the list of tables in it. What is wrong with a row is then shown there.
fn read_list(
    settings: &mut Settings,
    list: List,
    folder: Option<&Path>,
    find: Find<'_>,
    sources: &mut Sources,
) -> Result<(), Diagnostic> {
    let wrong = |title: String| Diagnostic::new("E0104", title, settings.origin);
    let (file, every) = match &settings.value {
        Value::Text(file) => (file, None),
        Value::Table(fields) if list == rows::OPERATIONS => {
            let text = |key: &str| match fields.get(key).map(|field| &field.settings.value) {
                Some(Value::Text(text)) => Some(text),
                _ => None,
            };
            let every = text("every").and_then(|every| every.parse::<Duration>().ok());
            let (Some(file), Some(every), 2) = (text("file"), every, fields.len()) else {
                let title = "`operations` must be a list, a file, or { file = \"session.json\", every = \"100ms\" }";
                return Err(wrong(title.to_owned()));
            };
            (file, Some(every))
        }
        _ => return Ok(()),
    };
    let found = find(&format!("{DATA}{file}"), folder)
        .map_err(|error| wrong(format!("cannot read the list `{}`: {error}", list.name)))?;
    let rows = rows::parse(&found.text, list, every)
        .map_err(|(line, error)| wrong(format!("{}:{line}: {error}", clean(&found.shown))))?;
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

/// The most nodes of a cluster on a topology: there is a link for every two of them.
const MOST_NODES: i64 = 200;

/// Makes the delay and the bandwidth between any two nodes of the topology that `network.topology`
/// names. The links of the scenario come after them, and so override them.
fn read_topology(
    root: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
) -> Result<(), Diagnostic> {
    let Value::Table(tables) = &mut root.value else { return Ok(()) };
    let network = tables.get_mut("network").map(|field| &mut field.settings.value);
    let Some(Value::Table(network)) = network else { return Ok(()) };
    let Some(Field { key, settings }) = network.remove("topology") else { return Ok(()) };
    let origin = settings.origin;
    let wrong = |title: String| Diagnostic::new("E0104", title, origin);
    let Value::Text(file) = &settings.value else {
        return Err(wrong("`topology` must name a file, such as \"edges.csv\"".into()));
    };
    let found = find(&format!("{DATA}{file}"), folder)
        .map_err(|error| wrong(format!("cannot read the topology: {error}")))?;
    let topology = crate::topology::parse(&found.text)
        .map_err(|(line, error)| wrong(format!("{}:{line}: {error}", clean(&found.shown))))?;
    let places = topology.len() as i64;
    let protocols = match tables.get_mut("protocol").map(|field| &mut field.settings) {
        Some(Settings { value: Value::List(all), .. }) => all.iter_mut().collect(),
        Some(one) => vec![one],
        None => Vec::new(),
    };
    let mut nodes = 0;
    for protocol in protocols {
        let Value::Table(protocol) = &mut protocol.value else { continue };
        let all = Field { key, settings: Settings { value: Value::Integer(places), origin } };
        let own = protocol.entry("nodes".to_owned()).or_insert(all);
        if let Value::Integer(own) = own.settings.value {
            nodes = own.max(nodes);
        }
    }
    // The links are made here, so the nodes must be known here.
    let sweep = tables.get("sweep").and_then(|sweep| sweep.settings.at("over"));
    if nodes == 0 || sweep.is_some_and(|over| over.get("protocol.nodes").is_some()) {
        let title = "`topology` needs one number of `protocol.nodes` in the same file";
        return Err(wrong(title.to_owned()));
    }
    if nodes > places.min(MOST_NODES) {
        let most = places.min(MOST_NODES);
        return Err(wrong(format!(
            "the cluster has {nodes} nodes, but the topology room for {most}"
        )));
    }
    let mut links = Vec::new();
    for from in 0..nodes as usize {
        let routes = topology.routes(from);
        for (to, route) in routes.iter().enumerate().take(nodes as usize).skip(from + 1) {
            let route = route.ok_or_else(|| {
                let [one, other] = [from, to].map(|place| clean(topology.name(place)));
                wrong(format!("there is no path between {one} and {other}"))
            })?;
            let mut link = json!({
                "from": [format!("n{from}")], "to": [format!("n{to}")], "both": true,
                "latency": format!("{}ns", route.delay),
            });
            if let Some(width) = route.bytes_per_second {
                // What is sent in a tenth of a second, and at least a packet.
                link["bandwidth"] =
                    json!({ "bytes_per_second": width, "queue": (width / 10).max(1_500) });
            }
            links.push(settings_at(&link, origin));
        }
    }
    let own = Field { key, settings: Settings { value: Value::List(Vec::new()), origin } };
    let own = network_links(root, own);
    if let Some(Value::List(own)) = own {
        own.splice(0..0, links);
    }
    Ok(())
}

/// The links of the network, which are there afterwards.
fn network_links(root: &mut Settings, none: Field) -> Option<&mut Value> {
    let Value::Table(tables) = &mut root.value else { return None };
    let Value::Table(network) = &mut tables.get_mut("network")?.settings.value else { return None };
    Some(&mut network.entry("link".to_owned()).or_insert(none).settings.value)
}

/// General keys of a workload that say when operations are drawn.
pub(crate) const DRAWN: [&str; 6] = ["rate", "arrivals", "think", "start", "until", "requests"];

/// Reads the operations that a scenario gives, in place or in a file. Names of keys become numbers that are
/// no keys yet, in the order in which they come.
fn read_operations(
    root: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
    sources: &mut Sources,
) -> Result<(), Diagnostic> {
    let Value::Table(tables) = &mut root.value else { return Ok(()) };
    let workload = tables.get_mut("workload").map(|field| &mut field.settings.value);
    let Some(Value::Table(workload)) = workload else { return Ok(()) };
    let drawn = DRAWN.iter().find(|key| workload.contains_key(**key)).copied();
    let is_empty = |operations: &Field| matches!(&operations.settings.value, Value::List(list) if list.is_empty());
    let operations = workload.get_mut("operations").filter(|operations| !is_empty(operations));
    let Some(operations) = operations else { return Ok(()) };
    if let Some(drawn) = drawn {
        let title = format!("`operations` and `{drawn}` cannot both be given");
        return Err(Diagnostic::new("E0104", title, operations.key)
            .label("each operation has its own time"));
    }
    read_list(&mut operations.settings, rows::OPERATIONS, folder, find, sources)?;
    let Value::List(rows) = &mut operations.settings.value else { return Ok(()) };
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

/// The settings that this value stands for, all written at one place.
pub(crate) fn settings_at(value: &Json, origin: Origin) -> Settings {
    let value = match value {
        Json::Bool(value) => Value::Bool(*value),
        Json::Number(number) => match number.as_i64() {
            Some(number) => Value::Integer(number),
            None => Value::Float(number.as_f64().unwrap_or(f64::MAX)),
        },
        Json::String(text) => Value::Text(text.clone()),
        Json::Array(items) => {
            Value::List(items.iter().map(|item| settings_at(item, origin)).collect())
        }
        Json::Object(fields) => {
            let field = |(key, value): (&String, &Json)| {
                (key.clone(), Field { key: origin, settings: settings_at(value, origin) })
            };
            Value::Table(fields.iter().map(field).collect())
        }
        Json::Null => Value::Table(BTreeMap::new()),
    };
    Settings { value, origin }
}

/// Makes the options, the opinions and the number of agents of the election that `workload.ballots`
/// names.
fn read_ballots(
    root: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
) -> Result<(), Diagnostic> {
    let Value::Table(tables) = &mut root.value else { return Ok(()) };
    let workload = tables.get_mut("workload").map(|field| &mut field.settings.value);
    let Some(Value::Table(workload)) = workload else { return Ok(()) };
    let Some(Field { key, settings }) = workload.remove("ballots") else { return Ok(()) };
    let origin = settings.origin;
    let wrong = |title: String| Diagnostic::new("E0104", title, origin);
    let Some((file, cells)) = ballots_file(&settings.value) else {
        let example = "{ file = \"vote.csv\", cells = \"ranks\" }";
        return Err(wrong(format!("`ballots` must name a file: \"vote.soi\", or {example}")));
    };
    if let Some(other) =
        ["options", "opinions", "worth"].iter().find(|it| workload.contains_key(**it))
    {
        return Err(wrong(format!("`ballots` and `{other}` cannot both be given")));
    }
    let found = find(&format!("{DATA}{file}"), folder)
        .map_err(|error| wrong(format!("cannot read the ballots: {error}")))?;
    let election = crate::ballots::parse(&found.text, cells)
        .map_err(|(line, error)| wrong(format!("{}:{line}: {error}", clean(&found.shown))))?;
    let voters = election.worth.len() as i64;
    let value = |value| Settings { value, origin };
    let texts = election.options.into_iter().map(|name| value(Value::Text(name))).collect();
    let row = |row: Vec<u8>| {
        value(Value::List(row.into_iter().map(|it| value(Value::Integer(it.into()))).collect()))
    };
    let rows = election.worth.into_iter().map(row).collect();
    for (name, list) in [("options", texts), ("worth", rows)] {
        workload.insert(name.to_owned(), Field { key, settings: value(Value::List(list)) });
    }
    let protocol = tables.get_mut("protocol").map(|field| &mut field.settings.value);
    if let Some(Value::Table(protocol)) = protocol {
        let nodes = Field { key, settings: value(Value::Integer(voters)) };
        let nodes = protocol.entry("nodes".to_owned()).or_insert(nodes);
        if nodes.settings.value != Value::Integer(voters) {
            let title =
                format!("`{}` has {voters} ballots, and `nodes` is another number", clean(file));
            return Err(
                Diagnostic::new("E0104", title, nodes.settings.origin).label("remove `nodes`")
            );
        }
    }
    Ok(())
}

/// The file of an election, and what the numbers of a table in it mean.
fn ballots_file(value: &Value) -> Option<(&str, Option<Cells>)> {
    let fields = match value {
        Value::Text(file) => return Some((file, None)),
        Value::Table(fields) if fields.len() == 2 => fields,
        _ => return None,
    };
    let text = |key: &str| match &fields.get(key)?.settings.value {
        Value::Text(text) => Some(text.as_str()),
        _ => None,
    };
    let cells = match text("cells")? {
        "ranks" => Cells::Ranks,
        "scores" => Cells::Scores,
        _ => return None,
    };
    Some((text("file")?, Some(cells)))
}

fn read_values(
    settings: &mut Settings,
    folder: Option<&Path>,
    find: Find<'_>,
) -> Result<(), Vec<Diagnostic>> {
    let origin = settings.origin;
    match &mut settings.value {
        Value::List(items) => items.iter_mut().try_for_each(|item| read_values(item, folder, find)),
        Value::Table(fields) if fields.contains_key("file") => {
            let named = Named { fields, origin };
            let value = match fields.contains_key("column") {
                true => named.latency(folder, find),
                false => named.round_trips(folder, find),
            };
            settings.value = value.map_err(|error| vec![error])?;
            Ok(())
        }
        Value::Table(fields) => {
            let is_table = |field: &Field| matches!(field.settings.value, Value::Table(_));
            let is_matrix = fields.get("round_trip").is_some_and(is_table);
            fields
                .values_mut()
                .try_for_each(|field| read_values(&mut field.settings, folder, find))?;
            if is_matrix {
                keep_regions(fields).map_err(|error| vec![error])?;
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Drops the round trips of a matrix to places that are no regions here, since a table of measurements
/// covers more places than a scenario does.
///
/// # Errors
/// When no region is in the matrix.
fn keep_regions(network: &mut BTreeMap<String, Field>) -> Result<(), Diagnostic> {
    let regions: BTreeSet<String> = match network.get("regions").map(|it| &it.settings.value) {
        Some(Value::Table(regions)) => regions.keys().cloned().collect(),
        Some(Value::List(regions)) => regions.iter().filter_map(text_of).collect(),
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
            match regions.iter().find(|region| is_same(region, name)) {
                Some(region) => name.clone_from(region),
                None => are_regions = false,
            }
        }
        are_regions
    });
    if trips.is_empty() && regions.len() > 1 {
        let places = places.into_iter().collect::<Vec<_>>().join(", ");
        let title =
            format!("the matrix has no two of the regions; its places are {}", clean(&places));
        return Err(
            Diagnostic::new("E0104", title, *origin).label("name the regions as the matrix does")
        );
    }
    Ok(())
}

fn text_of(settings: &Settings) -> Option<String> {
    match &settings.value {
        Value::Text(text) => Some(text.clone()),
        _ => None,
    }
}
