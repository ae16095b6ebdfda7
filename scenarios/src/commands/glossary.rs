//! What a word means: a protocol, a fault, a setting, a metric, a verdict, or an earlier name.

use super::list;
use super::screen::WIDTH;
use crate::base::setting_names::{SHORT, path_of};
use crate::base::terminal::wrapped;
use crate::base::{glossary, registry};
use crate::load::flags;
use crate::load::form::LIE;
use crate::load::phrase;
use crate::load::places::PLACES;
use crate::load::vocabulary;
use crate::systems;

/// The protocol whose defaults are shown for settings that all protocols have.
const EXAMPLE: &str = "raft-kv";

/// The field's name for the fault `corrupt`.
const BYZANTINE: &str = "byzantine";

/// The words that a command line takes.
pub(super) fn overview() -> Vec<String> {
    let kinds = sim_core::fault::FaultKind::ALL.iter().map(|it| it.name);
    let groups: [(&str, Vec<&str>); 5] = [
        ("protocols", crate::base::registry::entries().iter().map(|it| it.name).collect()),
        ("systems", systems::names()),
        ("settings", SHORT.map(|it| it.0).into()),
        ("faults", kinds.chain(["cut", "kill", "stop", BYZANTINE, "chaos"]).collect()),
        ("limits", vec!["outage", "latency", "failover", "rto", "rpo"]),
    ];
    let lines = groups.iter().flat_map(|(title, words)| {
        wrapped(&format!("{title:<11}{}", words.join(", ")), &" ".repeat(11), WIDTH)
    });
    lines
        .chain([registry::typed("\nnext       synod explain WORD, or synod list glossary")])
        .collect()
}

/// What Byzantine nodes are, how to ask for them, and which protocols tolerate them.
fn byzantine() -> Vec<String> {
    let strategies: Vec<&str> = sim_core::adversary::Strategy::ALL.iter().map(|it| it.1).collect();
    vec![
        format!(
            "{BYZANTINE}: a node that an adversary controls until the end of the run. It may send false or \
                 conflicting messages, or none. In files the fault is `{LIE}`, or `corrupt`."
        ),
        "  byzantine=2          two random nodes, which equivocate by default".to_owned(),
        "  byzantine=leader     any other target, such as n0".to_owned(),
        "  byzantine=f, f+1     as many as the protocol tolerates, or one more".to_owned(),
        format!("  Values of strategy=, which follows it: {}", strategies.join(", ")),
        format!("  Safe with such a node by default: {}", list::byzantine_protocols().join(", ")),
        registry::typed("\nnext  synod pbft nodes=4 byzantine=1, or synod list adversaries"),
    ]
}

/// The settings of a system's preset, and what they leave out.
fn system(name: &str) -> Option<Vec<String>> {
    let entry = systems::protocol(name)?;
    let preset = entry.presets.iter().find(|preset| preset.name == name)?;
    let settings = preset.settings.replace(" = ", "=").replace('"', "").replace('\n', " ");
    let mut lines = vec![
        format!("{name}: short for {} like={name}", entry.name),
        format!("  Settings: {settings}"),
        format!("  Source: {}", preset.source),
    ];
    let system = systems::find(name)?;
    lines.push(format!("  Holds for: {}", system.versions));
    for (what, keys) in [
        ("Checked, and left as they are", system.checked),
        ("Not applicable", system.not_applicable),
    ] {
        lines.extend((!keys.is_empty()).then(|| format!("  {what}: {keys}")));
    }
    lines.push(format!("\nIts own settings, as in {name}.NAME=VALUE:"));
    lines.extend(
        flags::of(name)
            .iter()
            .filter_map(|flag| Some(format!("  {}: {}", flag.name(), flag.description()?))),
    );
    lines.push("\nLeft out:".to_owned());
    lines.extend(system.differences().iter().map(|it| format!("  {it}")));
    lines.push(registry::typed(&format!("\nnext  synod explain {}", entry.name)));
    Some(lines)
}

/// The names that `regions` takes without `round_trip`.
fn places() -> Vec<String> {
    let mut lines = vec![
        "places: names for `regions`. Round trips between two places with * are published measurements; all \
         others are estimated from the distance."
            .to_owned(),
    ];
    for place in PLACES {
        let mark = if sim_core::wan_latencies::TABLES[0].knows(place.name) { '*' } else { ' ' };
        let aliases: Vec<&str> = place.names().skip(1).collect();
        lines.push(format!("{mark} {:17}{}", place.name, aliases.join(" ")));
    }
    lines
}

/// The best match for a word, and what else it is; nothing if it is not known.
pub(super) fn meanings(word: &str, is_verbose: bool) -> Vec<String> {
    let mut lines = match word {
        BYZANTINE | LIE => byzantine(),
        "places" => places(),
        _ => listed(word, is_verbose),
    };
    if let Some(page) = system(word) {
        lines = page;
    }
    match vocabulary::synonyms(word).last().filter(|_| word != BYZANTINE) {
        Some(meaning) if lines.is_empty() => {
            lines.push(format!("{word} is another name for `{meaning}`"));
            lines.extend(meanings(meaning, is_verbose));
        }
        Some(meaning) => {
            lines.push(format!("as the key of a word, it otherwise stands for `{meaning}`"));
        }
        None => {}
    }
    lines
        .iter()
        .flat_map(|it| it.split('\n'))
        .flat_map(|line| wrapped(line, "    ", WIDTH))
        .collect()
}

/// What the glossary has for a word, or for the heading of a column.
fn defined(word: &str) -> Vec<String> {
    let word = word.trim_start_matches("mean ").trim_end_matches(" …").trim_end_matches(" (worst)");
    // A heading may go on with a region or a time, as in `outage in eu` and `zone cut 60 s`.
    let subject = word.split(" in ").next().unwrap_or(word);
    let subject = if subject.split(' ').any(|it| it == "cut") { "cut" } else { subject };
    let is_known = glossary::all().iter().any(|it| it.word.eq_ignore_ascii_case(word));

    let mut lines = Vec::new();
    for (kind, _) in glossary::KINDS {
        for meaning in glossary::all().iter().filter(|it| it.kind == kind) {
            if meaning.word.eq_ignore_ascii_case(if is_known { word } else { subject }) {
                let kind = if kind == "term" { String::new() } else { format!(" ({kind})") };
                lines.push(format!("{}{kind}: {}", meaning.word, meaning.sentence()));
            }
        }
    }
    lines
}

/// What the glossary and the lists have for a word.
fn listed(word: &str, is_verbose: bool) -> Vec<String> {
    fn last(path: &str) -> &str {
        path.rsplit('.').next().unwrap_or(path)
    }
    let mut lines = defined(word);
    let is_short = SHORT.iter().any(|(name, path)| *name == word && path.contains('.'));
    let name = if word == "horizon" {
        lines.push("horizon is another name of `duration`; both work".to_owned());
        "duration"
    } else if is_short {
        lines.push(format!("{word} is short for the setting `{}`", path_of(word)));
        last(path_of(word))
    } else if crate::load::form::is_exit(word) {
        lines.push(format!("{word} is a crash with how = \"{word}\""));
        "how"
    } else {
        last(word)
    };
    let mut all = list::meanings(name, is_verbose);
    if let Some(metric) = phrase::metric(word).filter(|it| *it != name) {
        all.extend(list::meanings(metric, is_verbose));
    }
    if let Some((section, _)) = path_of(word).split_once('.') {
        all.sort_by_key(|(kind, _)| !(kind.starts_with("a key of") && kind.contains(section)));
    }
    let mut all = all.into_iter();
    if let Some((kind, best)) = all.next() {
        lines.extend(best);
        let default =
            list::applying(EXAMPLE, path_of(word)).filter(|_| kind.starts_with("a key of"));
        lines.extend(default.map(|default| format!("  Default, for {EXAMPLE}: {default}")));
    }
    let others: Vec<String> = all.map(|(kind, _)| kind).collect();
    lines.extend((!others.is_empty()).then(|| format!("also {}", others.join("; "))));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::vocabulary::Vocabulary;

    #[test]
    fn every_word_of_a_command_every_property_and_every_column_is_defined() {
        let mut words = std::collections::BTreeSet::new();
        for entry in registry::entries() {
            for name in entry.properties.iter().copied().chain(entry.all_invariants()) {
                assert!(glossary::requirement(name, entry).is_some(), "{name} of {}", entry.name);
            }
            words.extend(Vocabulary::of(entry).names().into_iter().map(str::to_owned));
        }
        for entry in registry::entries() {
            let text = format!("protocol = \"{}\"", entry.name);
            let Ok(scenario) = crate::load::scenario::of_text(entry.name, &text) else { continue };
            let simulation = &scenario.points[0].simulation;
            words.extend(simulation.facts().columns.iter().map(|column| column.label.to_owned()));
            words.extend(simulation.facts().harms.iter().map(|harm| harm.name.to_owned()));
        }
        assert!(words.len() > 400, "{}", words.len());
        words.extend(sim_core::fault::KEYS.iter().map(|key| key.0.to_owned()));
        words.extend(sim_core::fault::Profile::ALL.iter().map(|it| it.1.to_owned()));
        words.extend(["rto", "rpo", "outage", "layouts", "failures"].map(str::to_owned));

        words.retain(|word| meanings(word, false).is_empty());
        assert!(words.is_empty(), "{words:?}");
        assert!(meanings("no such word", false).is_empty());
    }
}
