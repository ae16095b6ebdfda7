//! The protocols of this program, and its name.
//!
//! A program of one's own has the whole command line with its own protocols: it installs them once,
//! before anything is read. All else finds the built-in ones.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::sync::{Mutex, PoisonError};

use records::outage::OUTAGE;
use sim_core::meaning::{Better, Meaning, Over};
use sim_core::outcome::{Metric, Metrics};
use sim_core::places;
use sim_core::simulation::Entry;

/// What was installed; whoever asks first without installing anything settles it.
static INSTALLED: OnceLock<Installed> = OnceLock::new();

struct Installed {
    program: String,
    entries: Vec<Entry>,
}

fn installed() -> &'static Installed {
    INSTALLED.get_or_init(|| Installed {
        program: "synod".to_owned(),
        entries: protocols::REGISTRY.to_vec(),
    })
}

/// Every protocol, in the order in which they were installed.
pub fn entries() -> &'static [Entry] {
    CONFINED.get().map_or_else(|| &installed().entries[..], std::slice::from_ref)
}

thread_local!(static CONFINED: Cell<Option<&'static Entry>> = const { Cell::new(None) });

/// Makes this the only protocol of this thread. Tests run side by side, each with its own.
pub(crate) fn confine(entry: &'static Entry) {
    CONFINED.set(Some(entry));
}

/// What people type to start this program; commands to type next begin with it.
pub(crate) fn program() -> &'static str {
    &installed().program
}

/// Text with commands of `synod` in it, each with the name of this program instead.
pub(crate) fn typed(text: &str) -> String {
    renamed(text, program())
}

fn renamed(text: &str, program: &str) -> String {
    let (mut renamed, mut rest) = (String::new(), text);
    while let Some(at) = rest.find("synod ") {
        renamed += &rest[..at];
        let is_word = !renamed.ends_with(|c: char| c.is_alphanumeric() || "-_./".contains(c));
        renamed += if is_word { program } else { "synod" };
        rest = &rest[at + "synod".len()..];
    }
    renamed + rest
}

/// Makes these the protocols of the program, once and for all. A protocol or problem of one's own replaces a built-in
/// one of the same name, so that no later release takes a name away.
///
/// # Errors
/// When two others have one name, or protocols were installed or asked for before.
pub fn install(program: &str, parts: &[&[Entry]]) -> Result<(), String> {
    let entries = without_replaced(&parts.concat());
    if let Some(name) = twice(&entries) {
        return Err(format!(
            "two protocols are called `{name}`: give each its own `Protocol::NAME`"
        ));
    }
    let program = program.to_owned();
    INSTALLED
        .set(Installed { program, entries })
        .map_err(|_| "protocols must be installed once, before any other call".to_owned())
}

/// The entries without the built-in ones whose name, or the name of whose problem, means something else in another.
fn without_replaced(entries: &[Entry]) -> Vec<Entry> {
    let is_built_in = |entry: &Entry| {
        protocols::REGISTRY.iter().any(|it| (it.name, it.summary) == (entry.name, entry.summary))
    };
    let replaces = |own: &Entry, built_in: &Entry| {
        let is_other_problem = own.problem_summary != built_in.problem_summary
            || own.properties != built_in.properties;
        own.name == built_in.name || own.problem == built_in.problem && is_other_problem
    };
    let own: Vec<&Entry> = entries.iter().filter(|entry| !is_built_in(entry)).collect();
    let stays = |entry: &&Entry| !is_built_in(entry) || !own.iter().any(|own| replaces(own, entry));
    entries.iter().filter(stays).copied().collect()
}

/// A name that two entries have.
fn twice(entries: &[Entry]) -> Option<&'static str> {
    let mut later = entries.iter().enumerate();
    let found = later.find(|(at, entry)| entries[..*at].iter().any(|one| one.name == entry.name));
    found.map(|(_, entry)| entry.name)
}

/// Every measurement, each once: those of every run, then those of the problems, with the name of
/// the problem.
pub(crate) fn metrics() -> Vec<(&'static Metric, &'static str)> {
    let mut all: Vec<_> = Metrics::COLUMNS.iter().map(|metric| (metric, "any")).collect();
    for entry in entries() {
        for metric in entry.metrics {
            if all.iter().all(|(known, _)| known.name != metric.name) {
                all.push((metric, entry.problem));
            }
        }
    }
    all
}

/// What a metric means. One of which nobody says anything goes by its name, and neither way is better.
pub(crate) fn meaning(metric: &str) -> Meaning {
    if metric == OUTAGE {
        let words = "longest outage";
        return Meaning { metric: OUTAGE, words, better: Better::Less, over: Over::Requests };
    }
    // Protocols of one's own come last, and keep their meaning of a name that a built-in problem has too.
    let own = entries().iter().rev().flat_map(|entry| entry.meanings);
    let known = Metrics::MEANINGS.iter().chain(own).find(|known| known.metric == metric);
    known.copied().or_else(|| places::meaning(metric)).unwrap_or(Meaning::unknown(""))
}

/// What it means that an operation of a problem is answered. Latencies are compared only where it is the
/// same.
pub(crate) fn kind_of_answer(problem: &str) -> &str {
    let entry = entries().iter().find(|entry| entry.problem == problem);
    entry.map(|entry| entry.about.answers).filter(|kind| !kind.is_empty()).unwrap_or(problem)
}

/// In what a metric, the column of a table, is counted; its name ends in that.
pub(crate) fn unit(name: &str) -> Option<&'static str> {
    const UNITS: [(&str, &str); 12] = [
        ("_ms", "ms"),
        ("_ratio", "ratio"),
        ("_share", "ratio"),
        ("_count", "count"),
        ("_index", "place in a list"),
        ("_bytes", "bytes"),
        ("bytes_sent", "bytes"),
        ("bytes_per_update", "bytes per update"),
        ("_periods", "protocol periods"),
        ("_units", "units of the estimate"),
        ("_per_s", "per second"),
        ("_per_node_hour", "per node and hour"),
    ];
    UNITS.iter().find(|(end, _)| name.ends_with(end)).map(|(_, unit)| *unit)
}

/// What the schema of a protocol's settings, or else that of its workload, declares under a key such as `x-caveat`.
pub(crate) fn declared(entry: &Entry, key: &'static str) -> serde_json::Value {
    static KNOWN: Mutex<BTreeMap<(&str, &str), serde_json::Value>> = Mutex::new(BTreeMap::new());
    let read = || {
        let schemas = (entry.keys)(&mut schemars::SchemaGenerator::default());
        schemas.iter().find_map(|schema| schema.get(key)).cloned().unwrap_or_default()
    };
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    known.entry((entry.name, key)).or_insert_with(read).clone()
}

/// What makes comparisons with this protocol unequal, if it says so.
pub(crate) fn caveat(entry: &Entry) -> Option<String> {
    declared(entry, "x-caveat").as_str().map(str::to_owned)
}

/// How many nodes of a protocol are no agents, but serve them.
pub(crate) fn services(entry: &Entry) -> u32 {
    declared(entry, "x-services").as_u64().map_or(0, |count| count as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_metric_ends_in_its_unit() {
        for (metric, _) in metrics() {
            assert!(unit(metric.name).is_some(), "in what is {} counted?", metric.name);
        }
    }

    #[test]
    fn no_problem_measures_under_a_name_that_every_run_has() {
        let every_run_has = |name: &str| {
            sim_core::outcome::Metrics::COLUMNS.iter().any(|metric| metric.name == name)
        };
        for entry in protocols::REGISTRY {
            for (place, metric) in entry.metrics.iter().enumerate() {
                let name = metric.name;
                assert!(!every_run_has(name), "{}: {name}", entry.name);
                let others = &entry.metrics[..place];
                assert!(others.iter().all(|other| other.name != name), "{}: {name}", entry.name);
            }
        }
    }

    #[test]
    fn commands_bear_the_name_of_the_program_and_files_keep_theirs() {
        let text = "synod run a, or `synod list`: my-synod is no synod";
        let mine = "mine run a, or `mine list`: my-synod is no synod";
        assert_eq!(renamed(text, "mine"), mine);
        assert_eq!(renamed("cat ./synod x", "mine"), "cat ./synod x");
        assert_eq!(renamed(&renamed(text, "my-synod"), "my-synod"), renamed(text, "my-synod"));
    }

    #[test]
    fn own_protocol_or_problem_replaces_the_built_in_one() {
        let server = *protocols::REGISTRY.iter().find(|it| it.name == "server").expect("a server");
        let summaries_of = |name: &str, own: Entry| {
            let all = without_replaced(&[protocols::REGISTRY, &[own]].concat());
            all.iter().filter(|it| it.name == name).map(|it| it.summary).collect::<Vec<_>>()
        };
        let mine = Entry { name: "mine", summary: "my own", ..server };
        assert_eq!(summaries_of("lease", Entry { name: "lease", ..mine }), ["my own"]);
        assert_eq!(summaries_of("lease", Entry { problem: "work", ..mine }), [""; 0]);
        // Another protocol for a built-in problem replaces nothing.
        assert_eq!(summaries_of("server", mine), [server.summary]);
        assert_eq!(twice(&without_replaced(&[mine, mine])), Some("mine"));
    }

    #[test]
    fn a_name_is_given_once_and_protocols_are_installed_once() {
        assert_eq!(twice(protocols::REGISTRY), None);
        let doubled = [protocols::REGISTRY, &protocols::REGISTRY[2..3]];
        let error = install("mine", &doubled).expect_err("one name twice");
        assert!(error.contains(protocols::REGISTRY[2].name), "{error}");
        assert_eq!((program(), entries().len()), ("synod", protocols::REGISTRY.len()));
        let error = install("mine", &[protocols::REGISTRY]).expect_err("too late");
        assert!(error.contains("once"), "{error}");
        assert_eq!(program(), "synod");
    }
}
