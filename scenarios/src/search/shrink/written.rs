//! Writes the smallest case as a scenario file, and as a short summary.

use std::collections::BTreeMap;

use records::guard::{counted, guarded};
use serde_json::{Map, Value as Json, json};
use sim_core::fault::{CrashKeeps, Fault, FaultSpec, When};
use sim_core::outcome::{Judgement, Measure, Verdict};
use sim_core::time::Duration;

use super::limit::measured;
use super::schedule::{entries, spec};
use super::{FailingCase, Failure, Shrunk};
use crate::base::diagnostic::clean;
use crate::base::edit::Edits;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::base::text_file::FORMAT;
use crate::load::case;
use crate::load::draft::file::FORMAT_KEY;
use crate::load::point::{self, Point};
use crate::runs::results::ENGINE;
use crate::runs::table::assumptions;
use crate::search::policy::Policy;

/// What became smaller: `faults 38→2 ▏ nodes 5→3 ▏ … 212 tries`.
pub fn headline(shrunk: &Shrunk) -> String {
    let (before, after) = (&shrunk.before, &shrunk.after);
    let changes = [
        ("faults", before.strikes.to_string(), after.strikes.to_string()),
        ("nodes", before.nodes.to_string(), after.nodes.to_string()),
        ("horizon", before.horizon.to_string(), after.horizon.to_string()),
        ("requests", before.operations.to_string(), after.operations.to_string()),
        ("events", before.events.to_string(), after.events.to_string()),
    ];
    let changed = changes.into_iter().filter(|(_, old, new)| old != new);
    let parts: Vec<String> =
        changed.map(|(what, old, new)| format!("{what} {old}→{new}")).collect();
    format!("{}   {} tries", parts.join(" ▏ "), shrunk.tries)
}

/// What is left, in a sentence: `3 nodes; crash n0 at 60ms for 5ms`.
pub fn sentence(case: &FailingCase) -> String {
    let faults = Vec::from_iter(entries(&case.document).iter().filter_map(spec));
    in_words(key::JOB.of(&case.document).is_some(), case.nodes, &faults)
}

pub(crate) fn in_words(is_job: bool, nodes: u32, faults: &[FaultSpec]) -> String {
    let nodes = if nodes == 1 { "1 node".to_owned() } else { format!("{nodes} nodes") };
    let mut parts = Vec::from_iter((!is_job).then_some(nodes));
    parts.extend(faults.iter().map(strike));
    if parts.is_empty() { "no incident".to_owned() } else { parts.join("; ") }
}

fn strike(spec: &FaultSpec) -> String {
    let when = match spec.when {
        When::Requested => return spec.fault.to_string(),
        When::At(at) => format!("at {at}"),
        When::On { landmark, nth, after, since } => {
            // A protocol event is written as in the scenario.
            let name = serde_json::to_value(landmark).unwrap_or_default();
            let late = if after.is_zero() { String::new() } else { format!("{after} after ") };
            let from = if since.is_zero() { String::new() } else { format!(" since {since}") };
            let line = spec.matches.as_ref().map(|text| format!(" that matches {text:?}"));
            let line = line.unwrap_or_default();
            format!("{late}on {} number {nth}{line}{from}", name.as_str().unwrap_or_default())
        }
    };
    let lasts = spec.lasts.map(|lasts| format!(" for {lasts}")).unwrap_or_default();
    let detail = match &spec.fault {
        Fault::Crash { keeps: Some(CrashKeeps::Torn), .. } => " (torn write)".to_owned(),
        Fault::Crash { keeps: Some(CrashKeeps::Nothing), .. } => {
            " (unsynced writes lost)".to_owned()
        }
        Fault::Crash { keeps: Some(CrashKeeps::Everything), .. } => {
            " (unsynced writes kept)".to_owned()
        }
        Fault::Link { messages, .. } if !messages.is_empty() => {
            format!(" ({} only)", messages.join(", "))
        }
        _ => String::new(),
    };
    format!("{}{detail} {when}{lasts}", spec.fault)
}

/// The scenario file of a failure that is known: it expects what it shows.
pub fn written(point: &Point, seed: u64, shrunk: &Shrunk) -> String {
    regression_test(point, seed, shrunk, Some(&clean(&shrunk.failure.reason)))
}

/// Seeds of a regression test: after a change to the code, one seed takes another course.
const SEEDS: u64 = 20;

/// The same for a file of machines, where each run takes about a second.
const SEEDS_OF_MACHINES: u64 = 4;

/// The time that a regression test has after the failure, unless the liveness timeout is longer.
const REST: Duration = Duration::from_secs(10);

/// A case with the time to be judged once its bug is fixed.
pub(super) struct Lengthened {
    document: Json,
    point: Point,
    /// All events of its run.
    pub(super) events: u64,
}

/// Lengthens a case, if it still fails so.
pub(super) fn lengthened(case: &FailingCase, failure: &Failure) -> Option<Lengthened> {
    let mut root = case.document.clone();
    let read = |root: &Json| point::build("", point::settings(root), Vec::new()).ok();
    let short = read(&root)
        .filter(|_| failure.verdict == Verdict::Unsafe && root[key::ORDER.path].is_null())?;
    let (setup, workload) = (short.simulation.setup(), short.simulation.workload());
    root[key::HORIZON.path] =
        json!(case.horizon + setup.liveness_timeout.map_or(REST, |it| REST.max(it * 2)));
    if workload.until.is_none() && workload.requests.is_none() && workload.operations.is_empty() {
        *key::UNTIL.slot(&mut root) = json!(case.horizon);
    }
    let point = read(&root)?;
    let (outcome, events) = counted(point.simulation.as_ref(), case.seed);
    (Failure::of(&failure.judge(outcome)).as_ref() == Some(failure)).then_some(Lengthened {
        document: root,
        point,
        events,
    })
}

/// What the file of [`regression_test`] runs.
pub(crate) fn kept_point(shrunk: &Shrunk) -> Option<Point> {
    let short = || point::build("", point::settings(&shrunk.after.document), Vec::new()).ok();
    lengthened(&shrunk.after, &shrunk.failure).map(|it| it.point).or_else(short)
}

/// The seed that fails, and those of the next ones that leave something to check. In so small a case some do not.
fn seeds_of_test(point: &Point, first: u64) -> Seeds {
    let count = if point.simulation.programs().is_some() { SEEDS_OF_MACHINES } else { SEEDS };
    let Some(end) = first.checked_add(count) else { return Seeds::List(vec![first]) };
    let is_judged = |seed: &u64| {
        let outcome = guarded(point.simulation.as_ref(), *seed);
        outcome.verdict != Verdict::Inconclusive && outcome.metrics.ops_count != Measure::Value(0.0)
    };
    // Runs of a program are too slow to be tried.
    let is_slow = Policy::of(point.entry).is_slow(point);
    let others = (first + 1..end).filter(|seed| is_slow || is_judged(seed));
    let seeds: Vec<u64> = [first].into_iter().chain(others).collect();
    if seeds.len() as u64 == count { Seeds::Range(first, end) } else { Seeds::List(seeds) }
}

/// The smallest case as a test. It fails as long as the failure is there, or, if that is `known`, when it is gone.
pub(crate) fn regression_test(
    point: &Point,
    seed: u64,
    shrunk: &Shrunk,
    known: Option<&str>,
) -> String {
    regression(point, seed, shrunk, known).copy()
}

/// A case that is about to be written.
pub(crate) struct Unwritten {
    comments: Vec<String>,
    /// Its whole scenario.
    root: Json,
    failure: String,
}

/// What a case of real programs is drawn from.
pub(crate) struct Source<'a> {
    /// The file of the scenario, seen from the case.
    pub(crate) file: String,
    pub(crate) edits: &'a Edits,
    pub(crate) point: &'a Point,
    /// Those of the real files that the programs have read.
    pub(crate) digests: BTreeMap<String, String>,
}

impl Unwritten {
    /// As a scenario that needs no other file.
    pub(crate) fn copy(self) -> String {
        file_of(&self.comments, self.root)
    }

    /// As a case that names its scenario.
    pub(crate) fn naming(mut self, source: &Source<'_>) -> String {
        let seeds = key::SEEDS.at(&self.root).as_str().unwrap_or_default().to_owned();
        let keys = self.root.as_object_mut().expect("a scenario is a table");
        let [_, known, _, expect] =
            ["name", "known", "sweep", "expect"].map(|key| keys.remove(key).unwrap_or_default());
        let failing = point::build("", point::settings(&self.root), Vec::new());
        let failing = failing.unwrap_or_else(|_| unreachable!("this scenario has been run"));

        let mut case = case::Case::new(source.file.clone(), source.edits, source.point, &failing);
        case.failure = self.failure;
        case.known = known.as_str().map(str::to_owned);
        case.seeds = seeds;
        case.expect = expect.as_array().cloned().unwrap_or_default();
        case.digests.clone_from(&source.digests);
        case.text(&self.comments)
    }
}

/// The same as [`regression_test`], before it has a form.
pub(crate) fn regression(
    point: &Point,
    seed: u64,
    shrunk: &Shrunk,
    known: Option<&str>,
) -> Unwritten {
    let (failure, after) = (&shrunk.failure, &shrunk.after);
    let longer = lengthened(after, failure);
    let seeds = match (&longer, after.seed.checked_add(1)) {
        (Some(longer), _) => seeds_of_test(&longer.point, after.seed),
        (None, Some(next)) => Seeds::Range(after.seed, next),
        (None, None) => Seeds::List(vec![after.seed]),
    };
    let mut root = longer.map_or_else(|| after.document.clone(), |it| it.document);
    // An audit that the protocol lacks would leave the test undecided for ever.
    if let Some(checks) = root.get_mut("check").and_then(Json::as_array_mut)
        && let Some(kept) = kept_point(shrunk)
    {
        let outcome = guarded(kept.simulation.as_ref(), after.seed);
        let is_checked = |audit: &str| {
            outcome
                .properties
                .iter()
                .any(|it| it.property == audit && it.judgement != Judgement::NotJudged)
        };
        checks.retain(|name| {
            sim_core::audit::AUDITS.iter().all(|audit| name != audit || is_checked(audit))
        });
    }
    text_of(point, seed, shrunk, known, root, &seeds)
}

/// A case as a test of its one seed. This takes no run, so it can be saved at once.
pub(crate) fn draft(point: &Point, seed: u64, shrunk: &Shrunk) -> Unwritten {
    let seeds = Seeds::List(vec![shrunk.after.seed]);
    text_of(point, seed, shrunk, None, shrunk.after.document.clone(), &seeds)
}

/// The file of a case, given the scenario and the seeds that it runs.
fn text_of(
    point: &Point,
    seed: u64,
    shrunk: &Shrunk,
    known: Option<&str>,
    mut root: Json,
    seeds: &Seeds,
) -> Unwritten {
    let (failure, after) = (&shrunk.failure, &shrunk.after);
    // A test is for the program as it will be.
    if let Some(keys) = root[key::PROTOCOL.path]
        .as_object_mut()
        .filter(|it| crate::load::program::has_folder(it["kind"].as_str()))
    {
        keys.retain(|key, value| key != "files" && *value != json!([]));
    }
    known.into_iter().for_each(|known| root[key::KNOWN.path] = json!(known));
    let name = clean(&point.scenario);
    root[key::NAME.path] = json!(format!("{name}-shrunk"));
    root[key::SWEEP.path] = json!({ "seeds": seeds.to_string() });
    let missed = shrunk.limit.as_ref().zip(after.value);
    let names =
        [point.entry.properties, &point.entry.all_invariants(), &sim_core::audit::AUDITS].concat();
    let mut expectations = vec![match missed {
        Some((limit, _)) => limit.expectation(),
        None if names.contains(&failure.reason.as_str()) => json!({ "property": failure.reason }),
        // What every service owes has no name that a scenario could expect.
        None => json!({ "verdict": failure.verdict.word(), "share": "0%" }),
    }];
    if failure.verdict == Verdict::Inconclusive {
        expectations.push(json!({ "verdict": failure.verdict.word(), "min": "0%" }));
    }
    // Other seeds of so small a case may stall, which is not what it is about.
    if seeds.len() > 1 {
        expectations.push(json!({ "verdict": "pass", "above": "0%" }));
    }
    root[key::EXPECT.path] = expectations.into();
    let found = match missed {
        Some((limit, value)) => {
            format!("{} is {}; expected was {}.", limit.metric.name, measured(value), limit.text)
        }
        None => format!(
            "{}: {} at {} s, assumptions {}.",
            failure.verdict,
            clean(&failure.reason),
            after.failed_at,
            assumptions(failure.assumptions_held)
        ),
    };
    let words = [
        format!("Shrunk from {name}, seed {seed} (synod {ENGINE})."),
        format!(
            "{}: {}.",
            if shrunk.is_finished { "Minimal reproduction" } else { "Smallest so far" },
            sentence(after)
        ),
        found,
        format!("{}.", headline(shrunk)),
    ];
    Unwritten { comments: words.into(), root, failure: failure.reason.clone() }
}

/// A scenario file with these comments at its top.
pub fn file_of(comments: &[String], mut root: Json) -> String {
    root[FORMAT_KEY] = json!(FORMAT);
    let mut text: String = comments.iter().map(|words| format!("# {words}\n")).collect();
    // A plain value after a table would belong to that table.
    let mut order = ORDER.to_vec();
    let keys = root.as_object().into_iter().flat_map(Map::keys).map(String::as_str);
    order.extend(keys.filter(|key| !ORDER.contains(key)));
    order.sort_by_key(|key| root[key].is_object() || root[key][0].is_object());
    for key in order {
        // A table that says nothing is left out.
        let says = |value: &&Json| !value.as_object().is_some_and(Map::is_empty);
        if let Some(value) = root.get(key).filter(says) {
            if value.is_object() || value[0].is_object() {
                text.push('\n');
            }
            text.push_str(&in_toml(key, value));
        }
    }
    crate::load::rewrite::shortened(&text).unwrap_or(text)
}

/// The keys of a scenario in the order in which people write them.
const ORDER: [&str; 26] = [
    "name",
    "known",
    FORMAT_KEY,
    "stored",
    "horizon",
    "linger",
    "gst",
    "delta",
    "liveness_timeout",
    "recovery",
    "budget",
    "allow_unsafe",
    "check",
    "order",
    "team",
    "protocol",
    "network",
    "disk",
    "clock",
    "cost",
    "limits",
    "adversary",
    "fault",
    "workload",
    "sweep",
    "expect",
];

/// A key of a scenario with its value, as its file has them.
pub(crate) fn in_toml(key: &str, value: &Json) -> String {
    let text = toml::to_string(&json!({ key: value }));
    text.unwrap_or_else(|error| format!("# {key} cannot be written: {error}\n"))
}

#[cfg(test)]
mod tests {
    use sim_core::fault::FaultKind;

    use super::*;
    use crate::load::catalog;
    use crate::load::scenario::{Overrides, load};

    fn read(text: &str) -> FaultSpec {
        let mut table: BTreeMap<String, FaultSpec> =
            toml::from_str(text).unwrap_or_else(|error| panic!("{text}: {error}"));
        table.remove("fault").expect("a fault")
    }

    fn text(spec: &FaultSpec) -> String {
        in_toml("fault", &serde_json::to_value(spec).expect("plain data"))
    }

    #[track_caller]
    fn comes_back(spec: &FaultSpec) {
        assert_eq!(read(&text(spec)), *spec, "{}", text(spec));
    }

    #[test]
    fn every_kind_of_fault_is_written_as_it_is_read() {
        for info in FaultKind::ALL {
            let spec = read(&format!("fault = {{ {} }}", info.example));
            assert_eq!(spec.fault.kind(), info.kind);
            comes_back(&spec);
        }
    }

    #[test]
    #[ignore = "long: a sweep of many scenarios"]
    fn every_schedule_of_the_catalogue_is_written_as_it_is_read() {
        let mut seen = 0;
        for (name, _) in catalog::built_in() {
            let name = format!("catalog:{name}");
            let few = Overrides { profile: Some("ci".into()), ..Overrides::default() };
            let (scenarios, _) = load(&[name], &few, false).unwrap_or_else(|e| panic!("{e}"));
            for point in scenarios.iter().flat_map(|scenario| &scenario.points) {
                for spec in &point.simulation.setup().faults {
                    // Who wrote a fifth in a program reads 20 %: the same, from then on.
                    let once = read(&text(spec));
                    assert_eq!(text(&once), text(spec));
                    comes_back(&once);
                    seen += 1;
                }
            }
        }
        assert!(seen > 100, "only {seen} faults in the catalogue");
    }
}
