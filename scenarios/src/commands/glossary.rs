//! What a word means: a protocol, a fault, a setting, a metric, a verdict, or an earlier name.

use super::list;
use super::screen::WIDTH;
use crate::base::registry;
use crate::base::setting_names::{NAMES, SHORT, stored};
use crate::base::terminal::wrapped;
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

/// Words of answers that no list has.
const TERMS: [(&str, &str); 10] = [
    (
        "assumed",
        "settings that the scenario left open; synod explain FILE shows all, each with its reason",
    ),
    (
        "inconclusive",
        "a run that could not be checked, such as one that was too short; exit code 20",
    ),
    (
        "latency",
        "in [expect], the time from a request to its answer; \"p99 < 50ms\" must hold in each run",
    ),
    (
        "outage",
        "the longest time in which clients wait and no new request succeeds; a limit holds for all clients, and for those of each region",
    ),
    (
        "overloaded",
        "less than 95 % of the requests are answered while the load goes on, so they pile up",
    ),
    ("pass", "a run in which the protocol kept all guarantees that were checked"),
    ("promise", "a property that a protocol guarantees within its assumptions, such as agreement"),
    (
        "seed",
        "the number that decides all that is drawn in a run; the same seed gives the same run",
    ),
    (
        "stalled",
        "a run in which an answer, or something else that was due, did not come; exit code 11",
    ),
    (
        "unsafe",
        "a run in which something happened that must never happen, such as a lost write; exit code 10",
    ),
];

/// The words that a command line takes.
pub(super) fn overview() -> Vec<String> {
    let kinds = sim_core::fault::FaultKind::ALL.iter().map(|it| it.name);
    let groups: [(&str, Vec<&str>); 5] = [
        ("protocols", crate::base::registry::entries().iter().map(|it| it.name).collect()),
        ("systems", systems::names()),
        ("settings", SHORT.map(|it| it.0).into()),
        ("faults", kinds.chain(["kill", "stop", BYZANTINE, "chaos"]).collect()),
        ("answers", TERMS.map(|it| it.0).into()),
    ];
    let lines = groups.iter().flat_map(|(title, words)| {
        wrapped(&format!("{title:<11}{}", words.join(", ")), &" ".repeat(11), WIDTH)
    });
    lines
        .chain([format!("\nnext       {} explain WORD", crate::base::registry::program())])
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
pub(super) fn meanings(word: &str) -> Vec<String> {
    let mut lines = match word {
        BYZANTINE | LIE => byzantine(),
        "places" => places(),
        _ => listed(word),
    };
    if let Some(page) = system(word) {
        lines = page;
    }
    match vocabulary::synonyms(word).last().filter(|_| word != BYZANTINE) {
        Some(meaning) if lines.is_empty() => {
            lines.push(format!("{word} is another name for `{meaning}`"));
            lines.extend(meanings(meaning));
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

/// What the lists and the terms have for a word.
fn listed(word: &str) -> Vec<String> {
    fn last(path: &str) -> &str {
        path.rsplit('.').next().unwrap_or(path)
    }
    let mut lines: Vec<String> =
        TERMS.iter().filter(|it| it.0 == word).map(|it| format!("{word}: {}", it.1)).collect();
    let mut renamed = NAMES.into_iter().chain([("duration", "horizon")]);
    let is_short = SHORT.iter().any(|(name, path)| *name == word && path.contains('.'));
    let name = if let Some((now, _)) = renamed.find(|(_, old)| [*old, last(old)].contains(&word)) {
        lines.push(format!("{word} is the earlier name of `{now}`; both work"));
        last(now)
    } else if is_short {
        lines.push(format!("{word} is short for the setting `{}`", stored(word)));
        last(stored(word))
    } else if crate::load::form::is_exit(word) {
        lines.push(format!("{word} is a crash with how = \"{word}\""));
        "how"
    } else {
        last(word)
    };
    let mut all = list::meanings(name);
    all.extend(phrase::metric(word).filter(|it| *it != name).into_iter().flat_map(list::meanings));
    if let Some((section, _)) = stored(word).split_once('.') {
        all.sort_by_key(|(kind, _)| !(kind.starts_with("a key of") && kind.contains(section)));
    }
    let mut all = all.into_iter();
    if let Some((kind, best)) = all.next() {
        lines.extend(best);
        let default =
            list::applying(EXAMPLE, stored(word)).filter(|_| kind.starts_with("a key of"));
        lines.extend(default.map(|default| format!("  Default, for {EXAMPLE}: {default}")));
    }
    let others: Vec<String> = all.map(|(kind, _)| kind).collect();
    lines.extend((!others.is_empty()).then(|| format!("also {}", others.join("; "))));
    lines
}
