//! `synod list`: protocols, scenarios, faults, metrics and more.

use std::collections::BTreeMap;

use ::protocols::algorithms::election::{Form, Kind, Rule as _};
use clap::ValueEnum;
use serde_json::{Value as Json, json};
use sim_core::adversary::Strategy;
use sim_core::coverage::CoverageMark;
use sim_core::fault::{FaultKind, KEYS, Profile, Shape};
use sim_core::simulation::Entry;

use crate::arguments::{Format, ListArgs, Listing, Topic};
use crate::base::error::Error;
use crate::base::glossary::requirement;
use crate::base::key;
use crate::base::lists::grouped;
use crate::base::registry;
use crate::base::sources::Sources;
use crate::base::terminal::{Terminal, aligned};
use crate::base::values;
use crate::load::catalog;
use crate::load::vocabulary::Vocabulary;

mod agents;
mod glossary;
mod keys;
mod protocols;

/// Lists one topic. Without one, people get an overview, and programs and `-v` get all topics.
///
/// # Errors
/// When stdout takes nothing.
pub(crate) fn list(args: &ListArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let topics = match args.topic {
        Some(Listing::Agents) => return agents::list(format, terminal),
        Some(Listing::Glossary) => return glossary::list(format, terminal),
        Some(Listing::Topic(topic)) => vec![topic],
        None => Topic::value_variants().to_vec(),
    };
    if format == Format::Json {
        let mut document = json!({ "schema": "synod.list/1" });
        for topic in topics {
            document[name(topic)] = json(topic);
        }
        terminal.document(&document)?;
        return Ok(0);
    }
    if format == Format::Markdown {
        for line in topics.iter().flat_map(|topic| markdown(*topic)) {
            terminal.exact(&line)?;
        }
        return Ok(0);
    }
    if args.topic.is_none() && !terminal.is_verbose() {
        for line in overview() {
            terminal.line(&registry::typed(&line))?;
        }
        return Ok(0);
    }
    for (index, topic) in topics.iter().enumerate() {
        if topics.len() > 1 {
            terminal.line(&format!("{}{}", if index > 0 { "\n" } else { "" }, name(*topic)))?;
        }
        for line in human(*topic, terminal.is_verbose()) {
            terminal.line(&line)?;
        }
    }
    Ok(0)
}

/// The command of each long list, and what it has.
fn overview() -> Vec<String> {
    let mut rows = vec![vec![
        "  synod list agents".to_owned(),
        "Coordinators for a team of agents, by need".to_owned(),
    ]];
    for topic in Topic::value_variants().iter().filter_map(ValueEnum::to_possible_value) {
        let summary = topic.get_help().map(ToString::to_string).unwrap_or_default();
        rows.push(vec![format!("  synod list {}", topic.get_name()), summary]);
    }

    rows.push(["  synod list glossary", "Words and their meanings"].map(str::to_owned).into());

    let (protocols, scenarios) = (kinds().count(), catalog::built_in().len());
    let mut lines = vec![
        format!("There are {protocols} protocols and {scenarios} built-in scenarios."),
        String::new(),
    ];
    lines.extend(aligned(&rows));
    lines.extend(
        ["", "One entry: synod explain raft", "All lists: synod list -v"].map(str::to_owned),
    );
    lines
}

/// What a word can mean, the best match first: each meaning with its kind and its lines.
pub(super) fn meanings(word: &str, is_verbose: bool) -> Vec<(String, Vec<String>)> {
    let mut all = Vec::new();
    all.extend(
        kinds()
            .filter(|it| it.name == word)
            .map(|it| ("a protocol".to_owned(), protocols::explained(it, is_verbose))),
    );
    let skipped = [Topic::Scenarios, Topic::Protocols, Topic::Keys];
    for &topic in Topic::value_variants().iter().filter(|it| !skipped.contains(it)) {
        let Some(row) = rows(topic)
            .into_iter()
            .find(|row| row[0] == word || row[0].starts_with(&format!("{word}(")))
        else {
            continue;
        };
        let cells = headings(topic).iter().zip(row).skip(1).filter(|(_, cell)| !cell.is_empty());
        let cells: Vec<Vec<String>> =
            cells.map(|(heading, cell)| vec![format!("  {heading}"), cell]).collect();
        all.push((
            format!("one of the {}", name(topic)),
            [vec![format!("{word} ({})", name(topic))], aligned(&cells)].concat(),
        ));
    }
    for (section, keys) in keys::general() {
        let rows = keys.into_iter().map(|key| key.general_row());
        for row in rows
            .filter(|row| row[0] == word && !row[3].is_empty() && !row[3].starts_with("Short for"))
        {
            all.push((
                format!("a key of {section}"),
                vec![format!("{word} (key of {section})"), format!("  {}", row[3])],
            ));
        }
    }
    // Protocols that give a key the same meaning share its lines.
    let mut own: Vec<(&str, Vec<String>)> = Vec::new();
    for entry in crate::base::registry::entries() {
        let mut meanings = Vec::new();
        for (section, keys) in
            [("protocol", keys::of_protocol(entry)), ("workload", keys::of_workload(entry))]
        {
            for row in keys.into_iter().map(|key| key.general_row()) {
                if row[0] == word {
                    let default = applying(entry.name, &format!("{section}.{word}"))
                        .unwrap_or_else(|| row[2].clone());
                    let default = (!default.is_empty()).then(|| format!("  Default: {default}"));
                    let values = row[1].contains('`').then(|| format!("  Values: {}", row[1]));
                    let lines = [format!("  {}", row[3])].into_iter().chain(values).chain(default);
                    meanings.push(lines.collect());
                } else if row[1].contains(&format!("`{word}`")) {
                    meanings.push(vec![format!("  A value of {section}.{}: {}", row[0], row[3])]);
                }
            }
        }
        for (path, description) in Vocabulary::of(entry).inner_keys {
            if path.rsplit('.').next() == Some(word) && meanings.is_empty() {
                meanings.push(vec![format!("  {path}: {description}")]);
            }
        }
        // The glossary has those of the built-in protocols.
        let is_checked = entry.properties.contains(&word) || entry.all_invariants().contains(&word);
        if is_checked && requirement(word, entry).is_none() {
            meanings.push(vec!["  A property that is checked in each run.".to_owned()]);
        }
        if entry.problem == word {
            meanings.push(vec![format!("  The problem: {}.", entry.problem_summary)]);
        }
        own.extend(meanings.into_iter().map(|meaning| (entry.name, meaning)));
    }
    let mut own = grouped(own);
    own.sort_by_key(|(names, _)| std::cmp::Reverse(names.len()));
    for (names, lines) in own {
        let names = match names.len() {
            count @ 7.. => format!("{count} protocols"),
            _ => names.join(", "),
        };
        all.push((format!("in {names}"), [vec![format!("{word} (of {names})")], lines].concat()));
    }
    all
}

/// The protocols that are safe with a Byzantine node, under their defaults.
pub(super) fn byzantine_protocols() -> Vec<&'static str> {
    let tolerates = |entry: &&Entry| {
        protocols::usual(entry).is_some_and(|(_, it)| it.contract().safety.byzantine > 0)
    };
    registry::entries().iter().filter(tolerates).map(|entry| entry.name).collect()
}

/// The value that a setting has where a command names only a protocol.
pub(super) fn applying(protocol: &str, path: &str) -> Option<String> {
    let scenario =
        crate::load::scenario::of_text(protocol, &format!("protocol = \"{protocol}\"")).ok()?;
    scenario.points.first()?.at(path).as_ref().map(values::inline)
}

/// The word that asks for a topic, with blanks for its hyphens.
fn name(topic: Topic) -> String {
    topic.to_possible_value().expect("no topic is hidden").get_name().replace('-', " ")
}

fn human(topic: Topic, verbose: bool) -> Vec<String> {
    match topic {
        Topic::Protocols => kinds().flat_map(|entry| protocols::human(entry, verbose)).collect(),
        // Examples are long; who wants one asks for more.
        Topic::Faults if !verbose => {
            let mut rows = rows(topic);
            rows.iter_mut().for_each(|row| row.truncate(4));
            aligned(&rows)
        }
        _ => aligned(&rows(topic)),
    }
}

/// What the columns of a topic are.
const fn headings(topic: Topic) -> &'static [&'static str] {
    match topic {
        Topic::Protocols => &["protocol", "problem", "description"],
        Topic::Scenarios => &["scenario", "description"],
        Topic::Faults => &["kind", "keys", "effect", "effect counted as", "example"],
        Topic::FaultKeys => &["key", "meaning", "default"],
        Topic::Profiles => &["profile", "description"],
        Topic::Shapes => &["shape", "remaining links"],
        Topic::Rules => &["rule", "ballots", "winner"],
        Topic::Metrics => &["metric", "problem", "unit", "better", "meaning"],
        Topic::Adversaries => &["strategy", "description"],
        Topic::Marks => &["mark", "protocols", "meaning"],
        Topic::Keys => &["key", "section", "value", "default", "meaning"],
        Topic::Bugs => &["mutant", "protocol", "bug", "detected by"],
        Topic::Charts => &["chart", "question", "table", "data"],
    }
}

/// The rows of a topic, one for each thing.
fn rows(topic: Topic) -> Vec<Vec<String>> {
    let words = |cells: &[&str]| cells.iter().map(|cell| (*cell).to_owned()).collect::<Vec<_>>();
    match topic {
        Topic::Protocols => {
            let row = |entry: &Entry| words(&[entry.name, entry.problem, entry.summary]);
            registry::entries().iter().map(row).collect()
        }
        Topic::Scenarios => {
            let row = |(name, text): &(String, &'static str)| words(&[name, &title(text)]);
            catalog::built_in().iter().map(row).collect()
        }
        Topic::Faults => FaultKind::ALL
            .iter()
            .map(|info| {
                let knobs = info.knobs.join(", ");
                words(&[info.name, &knobs, info.summary, info.counts, info.example])
            })
            .collect(),
        Topic::FaultKeys => {
            KEYS.iter().map(|(key, what, without)| words(&[key, what, without])).collect()
        }
        Topic::Profiles => {
            Profile::ALL.iter().map(|(_, name, what)| words(&[name, what])).collect()
        }
        Topic::Shapes => Shape::ALL.iter().map(|(_, name, what)| words(&[name, what])).collect(),
        Topic::Rules => rules().map(|(rule, form, wins)| words(&[rule, form, wins])).collect(),
        Topic::Metrics => registry::metrics()
            .into_iter()
            .map(|(metric, problem)| {
                let unit = registry::unit(metric.name).unwrap_or_default();
                let better = registry::meaning(metric.name).better.word();
                words(&[metric.name, problem, unit, better, metric.summary])
            })
            .collect(),
        Topic::Adversaries => {
            Strategy::ALL.iter().map(|(_, name, what)| words(&[name, what])).collect()
        }
        Topic::Marks => marks()
            .iter()
            .map(|(mark, protocols)| words(&[mark.name, &protocols.join(", "), mark.summary]))
            .collect(),
        Topic::Keys => keys::all().iter().map(|(section, key)| key.row(Some(section))).collect(),
        Topic::Bugs => {
            let bugs = |entry: &Entry| protocols::bugs(entry, Some(entry.name));
            registry::entries().iter().flat_map(bugs).collect()
        }
        #[cfg(not(feature = "charts"))]
        Topic::Charts => Vec::new(),
        #[cfg(feature = "charts")]
        Topic::Charts => reports::plot::CHARTS
            .iter()
            .map(|chart| words(&[chart.name, chart.question, chart.table, &chart.feeds.join(", ")]))
            .collect(),
    }
}

/// The voting rules: an example, the ballots that it reads, who wins.
fn rules() -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    Kind::ALL.iter().map(|(rule, wins)| {
        let form = match rule.parse::<Kind>().expect("a listed rule can be read").form() {
            Form::Ranking => "rankings",
            Form::Approval => "approvals",
            Form::Scores { .. } => "points",
        };
        (*rule, form, *wins)
    })
}

/// All marks by name, each with the protocols that have it.
fn marks() -> Vec<(CoverageMark, Vec<&'static str>)> {
    let entries = registry::entries().iter();
    let all = entries.flat_map(|entry| entry.marks.iter().map(move |mark| (entry.name, *mark)));
    let mut marks = Vec::from_iter(grouped(all).into_iter().map(|(names, mark)| (mark, names)));
    marks.sort_by_key(|(mark, _)| mark.name);
    marks
}

/// A topic as Markdown under a heading: a table, or several where a page of one could not be read.
fn markdown(topic: Topic) -> Vec<String> {
    let mut lines = vec![format!("## {}", name(topic)), String::new()];
    if topic == Topic::Scenarios {
        lines.extend(scenarios_by_folder());
        return lines;
    }
    // Those of protocols stand with them.
    if topic == Topic::Keys {
        let headings = ["key", "value", "default", "meaning"];
        for (section, keys) in keys::general() {
            lines.extend([format!("### {section}"), String::new()]);
            lines.extend(table(&headings, keys.iter().map(keys::Key::general_row).collect(), &[0]));
        }
        return lines;
    }
    // Names and examples are code.
    let code: &[usize] = match topic {
        Topic::Faults => &[0, 4],
        Topic::Charts => &[0, 2, 3],
        _ => &[0],
    };
    lines.extend(table(headings(topic), rows(topic), code));
    if topic == Topic::Protocols {
        lines.extend(protocols::pages());
    }
    lines
}

/// A table in Markdown, and the blank line after it; the cells of these columns are code.
fn table(headings: &[&str], rows: Vec<Vec<String>>, code: &[usize]) -> Vec<String> {
    let row = |cells: &[String]| {
        let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', "\\|")).collect();
        format!("| {} |", cells.join(" | "))
    };
    let headings: Vec<String> = headings.iter().map(|name| (*name).to_owned()).collect();
    let rule = vec!["---".to_owned(); headings.len()];
    let mut lines = vec![row(&headings), row(&rule)];
    for mut cells in rows {
        for &place in code {
            if !cells[place].is_empty() {
                cells[place] = format!("`{}`", cells[place]);
            }
        }
        lines.push(row(&cells));
    }
    lines.push(String::new());
    lines
}

/// The catalogue: a table for each folder.
fn scenarios_by_folder() -> Vec<String> {
    let mut folders: BTreeMap<String, Vec<Vec<String>>> = BTreeMap::new();
    for row in rows(Topic::Scenarios) {
        let folder = row[0].split_once('/').map_or("", |(folder, _)| folder);
        folders.entry(folder.to_owned()).or_default().push(row);
    }
    let section = |(folder, rows): (String, Vec<Vec<String>>)| {
        let mut lines = vec![format!("### {folder}"), String::new()];
        lines.extend(table(headings(Topic::Scenarios), rows, &[0]));
        lines
    };
    folders.into_iter().flat_map(section).collect()
}

fn title(text: &str) -> String {
    let mut sources = Sources::default();
    let source = sources.add("catalog", text);
    let settings = sources.parse(source).ok();
    let title = settings.as_ref().and_then(|settings| settings.get(key::TITLE.path));
    title.map_or_else(String::new, |title| values::text(&values::plain(title)))
}

fn json(topic: Topic) -> Json {
    // The rows of the topic, with these keys for their cells.
    let objects = |keys: &[&str]| -> Json {
        let object = |row: Vec<String>| Json::from_iter(keys.iter().copied().zip(row));
        rows(topic).into_iter().map(object).collect()
    };
    match topic {
        Topic::Protocols => registry::entries().iter().map(protocols::json).collect(),
        Topic::Scenarios => objects(&["name", "title"]),
        Topic::Faults => FaultKind::ALL
            .iter()
            .map(|info| {
                json!({
                    "name": info.name, "knobs": info.knobs, "summary": info.summary,
                    "counts": info.counts, "example": info.example,
                })
            })
            .collect(),
        Topic::FaultKeys => objects(&["name", "summary", "default"]),
        Topic::Profiles | Topic::Shapes | Topic::Adversaries => objects(&["name", "summary"]),
        Topic::Rules => objects(&["name", "ballots", "summary"]),
        Topic::Metrics => registry::metrics()
            .into_iter()
            .map(|(metric, problem)| {
                json!({
                    "name": metric.name, "problem": problem, "summary": metric.summary,
                    "unit": registry::unit(metric.name),
                    "words": registry::meaning(metric.name).words,
                    "better": registry::meaning(metric.name).better.word(),
                    "may_be_censored": metric.may_be_censored,
                })
            })
            .collect(),
        Topic::Marks => marks()
            .iter()
            .map(|(mark, protocols)| {
                json!({ "name": mark.name, "summary": mark.summary, "protocols": protocols })
            })
            .collect(),
        Topic::Keys => keys::all().iter().map(|(section, key)| key.json(section)).collect(),
        Topic::Bugs => registry::entries().iter().flat_map(protocols::bugs_json).collect(),
        #[cfg(not(feature = "charts"))]
        Topic::Charts => json!([]),
        #[cfg(feature = "charts")]
        Topic::Charts => reports::plot::CHARTS
            .iter()
            .map(|chart| {
                json!({
                    "name": chart.name, "question": chart.question, "table": chart.table,
                    "feeds": chart.feeds,
                })
            })
            .collect(),
    }
}

/// All that `protocol.kind` can name: the protocols, and a program.
fn kinds() -> impl Iterator<Item = &'static Entry> {
    registry::entries()
        .iter()
        .chain(crate::load::program::entry(&sim_core::settings::Settings::empty()))
}
