//! Lists the protocols: as text, Markdown and JSON.

use serde_json::{Value as Json, json};
use sim_core::protocol::{Mutant, Preset};
use sim_core::simulation::{Entry, Simulation};

use crate::base::registry;
use crate::base::sources::Sources;
use crate::base::terminal::wrapped;
use crate::commands::assumptions::{live, safe};
use crate::commands::screen::WIDTH;

use super::keys::{self, Key};
use super::table;

/// How many nodes a contract is shown for: the first of these among which the defaults can run.
const SIZES: [u32; 5] = [7, 4, 3, 2, 1];

/// A protocol in lines.
pub(super) fn human(entry: &Entry, verbose: bool) -> Vec<String> {
    let mut lines = vec![format!("{}  {}", entry.name, entry.summary)];
    if entry.name == crate::load::program::PROGRAM {
        lines.push(
            "    solves what its key `problem` names: see docs/your-own-program.md".to_owned(),
        );
    } else {
        lines.push(format!("    solves {}: {}", entry.problem, entry.problem_summary));
        lines.push(format!("    properties: {}", entry.properties.join(", ")));
    }
    if !entry.all_invariants().is_empty() {
        lines.push(format!("    invariants: {}", entry.all_invariants().join(", ")));
    }
    if verbose {
        lines.push(format!("    messages: {}", entry.messages.join(", ")));
        lines.push(format!("    records: {}", entry.records.join(", ")));
        let keys: Vec<_> = keys::of_protocol(entry).iter().filter_map(Key::written).collect();
        lines.push(format!("    keys: {}", keys.join(", ")));
        lines.extend(entry.presets.iter().map(|preset| {
            let settings: Vec<&str> = preset.settings.lines().collect();
            format!("    like {}: {} ({})", preset.name, settings.join(", "), preset.source)
        }));
        lines.extend(entry.mutants.iter().map(|mutant| {
            let (id, what, judges) = (mutant.id, mutant.summary, mutant.breaks.join(", "));
            format!("    mutant {id}: {what} (breaks {judges})")
        }));
    }
    lines
}

/// The column at which `explain` begins the meaning of a key.
const MEANING_COLUMN: usize = 33;

/// The most keys of the short form, which is to fit on a screen.
const MOST_KEYS: usize = 20;

/// A protocol for `explain`: what it guarantees, and its keys with the values that they have on the command line.
pub(super) fn explained(entry: &Entry, is_verbose: bool) -> Vec<String> {
    let text = format!("protocol = \"{}\"", entry.name);
    let scenario = crate::load::scenario::of_text(entry.name, &text).ok();
    let point = scenario.as_ref().and_then(|scenario| scenario.points.first());
    let mut lines = vec![format!("{}  {}", entry.name, entry.summary)];
    let mut add = |head: &str, text: &str, column: usize| {
        let indent = " ".repeat(column);
        let line = format!("  {head:width$}  {text}", width = column - 4);
        lines.extend(wrapped(line.trim_end(), &indent, WIDTH));
    };
    if let Some(simulation) = point.map(|point| point.simulation.as_ref()) {
        add("solves", entry.problem_summary, 12);
        add("promises", &simulation.contract().promise.0.join(", "), 12);
        add(
            "nodes",
            &format!(
                "{} by default; the next two lines are for that size",
                simulation.setup().nodes
            ),
            12,
        );
        add("safe", &safe(simulation), 12);
        add("live", &live(simulation), 12);
    }
    if !entry.presets.is_empty() {
        add("like", &entry.presets.iter().map(|it| it.name).collect::<Vec<_>>().join(", "), 12);
    }
    if !is_verbose {
        // A key without a value is off, and one of the workload is shared with other protocols.
        let words = keys::of_protocol(entry).into_iter().map(|key| key.brief(point, "protocol"));
        let mut words =
            Vec::from_iter(words.map(|[word, _]| word).filter(|word| word.contains('=')));
        let more = if words.len() > MOST_KEYS { " …" } else { "" };
        words.truncate(MOST_KEYS);
        if !words.is_empty() {
            add("keys", &(words.join(" ") + more), 12);
        }
        let next =
            format!("\nnext  synod explain KEY, or synod explain {} -v for all keys", entry.name);
        lines.push(registry::typed(&next));
        return lines;
    }

    add("", "", 12);
    for (section, keys) in
        [("protocol", keys::of_protocol(entry)), ("workload", keys::of_workload(entry))]
    {
        for [word, meaning] in keys.iter().map(|key| key.brief(point, section)) {
            add(&word, &meaning, MEANING_COLUMN);
        }
    }
    lines.push(registry::typed(
        "\nnext  synod explain KEY, or synod list protocols -v for invariants and mutants",
    ));
    lines
}

/// A protocol for programs.
pub(super) fn json(entry: &Entry) -> Json {
    json!({
        "name": entry.name, "summary": entry.summary, "problem": entry.problem,
        "properties": entry.properties, "invariants": entry.all_invariants(),
        "messages": entry.messages, "records": entry.records, "mutants": bugs_json(entry),
    })
}

/// The bugs that can be planted in a protocol, for programs.
pub(super) fn bugs_json(entry: &Entry) -> Vec<Json> {
    let bug = |mutant: &Mutant| {
        json!({
            "id": mutant.id, "protocol": entry.name, "summary": mutant.summary,
            "breaks": mutant.breaks,
        })
    };
    entry.mutants.iter().map(bug).collect()
}

/// The rows of its bugs; with the protocol, where those of several are shown together.
pub(super) fn bugs(entry: &Entry, protocol: Option<&str>) -> Vec<Vec<String>> {
    let row = |mutant: &Mutant| {
        let mut cells = vec![mutant.id.to_owned()];
        cells.extend(protocol.map(str::to_owned));
        cells.extend([mutant.summary.to_owned(), mutant.breaks.join(", ")]);
        cells
    };
    entry.mutants.iter().map(row).collect()
}

/// The rows of its presets.
fn presets(entry: &Entry) -> Vec<Vec<String>> {
    let row = |preset: &Preset| {
        let settings: Vec<&str> = preset.settings.lines().collect();
        vec![preset.name.into(), format!("`{}`", settings.join(", ")), preset.source.into()]
    };
    entry.presets.iter().map(row).collect()
}

/// A section of Markdown for each protocol, then for each problem.
pub(super) fn pages() -> Vec<String> {
    let mut lines: Vec<String> = registry::entries().iter().flat_map(page).collect();
    lines.extend(["## problems".to_owned(), String::new()]);
    lines.extend(keys::problems().into_iter().flat_map(problem));
    lines
}

fn page(entry: &Entry) -> Vec<String> {
    let mut lines = vec![format!("### {}", entry.name), String::new()];
    lines.push(format!("{}.", capital(entry.summary)));
    lines.push(String::new());
    lines.push(format!("- solves [{0}](#{0}): {1}", entry.problem, entry.problem_summary));
    if let Some((nodes, simulation)) = usual(entry) {
        let contract = simulation.contract();
        let promise = contract.promise.0.join(", ");
        lines.push(format!("- guarantees, with the defaults and {nodes} nodes: {promise}"));
        lines.push(format!("- safe {}", safe(simulation.as_ref())));
        lines.push(format!("- live after the faults {}", live(simulation.as_ref())));
    }
    let words = [
        ("invariants", &entry.all_invariants()[..]),
        ("messages", entry.messages),
        ("records", entry.records),
    ];
    for (what, names) in words.iter().filter(|(_, names)| !names.is_empty()) {
        lines.push(format!("- {what}: {}", names.join(", ")));
    }
    lines.push(String::new());
    let keys = keys::of_protocol(entry).iter().map(|key| key.row(None)).collect();
    lines.extend(section(&["key", "value", "default", "meaning"], keys));
    lines.extend(section(&["like", "settings", "source"], presets(entry)));
    lines.extend(section(
        &["mark", "meaning"],
        entry.marks.iter().map(|mark| vec![mark.name.into(), mark.summary.into()]).collect(),
    ));
    lines.extend(section(&["mutant", "bug", "detected by"], bugs(entry, None)));
    lines
}

fn problem(entry: &Entry) -> Vec<String> {
    let mut lines = vec![format!("### {}", entry.problem), String::new()];
    lines.push(format!("{}.", capital(entry.problem_summary)));
    lines.extend([String::new(), format!("- properties: {}", entry.properties.join(", "))]);
    let solved = registry::entries().iter().filter(|other| other.problem == entry.problem);
    let solved: Vec<_> = solved.map(|other| other.name).collect();
    lines.extend([format!("- solved by: {}", solved.join(", ")), String::new()]);
    let keys = keys::of_workload(entry).iter().map(|key| key.row(None)).collect();
    lines.extend(section(&["key of the workload", "value", "default", "meaning"], keys));
    lines
}

/// A table whose first column is code, unless it were empty.
fn section(headings: &[&str], rows: Vec<Vec<String>>) -> Vec<String> {
    if rows.is_empty() { Vec::new() } else { table(headings, rows, &[0]) }
}

/// A protocol with all its defaults, and among how many nodes; nothing if it cannot run without being told
/// more.
pub(super) fn usual(entry: &Entry) -> Option<(u32, Box<dyn Simulation>)> {
    SIZES.iter().find_map(|&nodes| {
        let text =
            format!("horizon = \"1s\"\n[protocol]\nkind = \"{}\"\nnodes = {nodes}\n", entry.name);
        let mut sources = Sources::default();
        let source = sources.add("defaults", text);
        let document = sources.parse(source).ok()?;
        let point = crate::load::point::build(entry.name, document, Vec::new()).ok()?;
        Some((nodes, point.simulation))
    })
}

fn capital(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or_else(String::new, |first| first.to_uppercase().chain(letters).collect())
}
