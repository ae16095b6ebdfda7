//! The message of a test that failed.

use std::path::Path;

use sim_core::machine::Act;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind};

use super::explanation::{self, Explanation, Record};
use crate::search::policy::Policy;
use crate::search::task::{Counterexample, SearchResult};
use crate::team::names::Names;
use crate::tell::story::Teller;

/// The kernel's words for the events that faults wait for, each with what it means on a machine.
const TRIGGERS: [[&str; 2]; 7] = [
    ["on marked number", "at disk event"],
    ["on prepared number", "at the start of sync"],
    ["on learned number", "at acknowledgement"],
    ["on broadcast number", "at broadcast"],
    ["on rare-write number", "at rare disk event"],
    ["on early-write number", "at start-up disk event"],
    ["after at ", "after "],
];

/// What differs between the stories of protocols, of closures and of a file of machines.
#[non_exhaustive]
pub struct Style<'a> {
    /// Whether the nodes are machines, whose timers and segments are left out.
    pub is_of_machines: bool,
    /// Whether the first of them is a job, of whose output the indented lines are left out, such as those of a traceback.
    pub(crate) has_job: bool,
    /// Whether it has clients.
    pub has_clients: bool,
    /// The nodes that have a second name, which a line above the story gives.
    pub aliases: Vec<(String, usize)>,
    /// The names that replace `n0`, `n1` and so on.
    pub(crate) names: Names,
    /// Whether no event is left out.
    pub is_whole: bool,
    /// How the user asks for that.
    pub whole: String,
    /// Takes the message of the last panic outside the nodes.
    pub take_panic: fn() -> Option<String>,
    /// The lines that follow the events of a case. It also gets the time of a liveness violation.
    pub diagnose: &'a dyn Fn(&Counterexample, Option<Time>) -> Vec<String>,
    /// The lines that follow the name of a kept file.
    pub next: &'a dyn Fn(&Path) -> String,
    /// Why runs may differ.
    pub causes: String,
}

impl Default for Style<'_> {
    fn default() -> Self {
        Self {
            is_of_machines: false,
            has_job: false,
            has_clients: true,
            aliases: Vec::new(),
            names: Names::default(),
            is_whole: false,
            whole: String::new(),
            take_panic: || None,
            diagnose: &|_, _| Vec::new(),
            next: &|_| String::new(),
            causes: String::new(),
        }
    }
}

/// What went wrong, if anything did.
pub fn message(found: &SearchResult, style: &Style<'_>) -> Option<String> {
    let mut parts = Vec::new();
    parts.extend(found.counterexample.as_ref().map(|case| counterexample(case, style)));
    parts.extend(
        found.difference.as_ref().map(|it| format!("nondeterminism: {it}\n{}", style.causes)),
    );
    (!parts.is_empty()).then(|| parts.join("\n\n"))
}

fn counterexample(case: &Counterexample, style: &Style<'_>) -> String {
    (style.take_panic)();
    let (again, trace) = case.trace();
    if again.verdict != case.outcome.verdict {
        return format!(
            "{}\nIt did not repeat, so there are no events to show.",
            headline(&case.outcome, style)
        );
    }
    let end = end_of(&again);
    let steps = until(&trace.steps, end);
    let mut size = style.names.shown(&case.faults);
    for [general, own] in TRIGGERS.iter().filter(|_| style.is_of_machines) {
        size = size.replace(general, own);
    }
    if style.has_clients {
        let requests = steps.iter().filter(|step| step.kind == StepKind::Request);
        let count =
            requests.map(|step| step.value).collect::<std::collections::BTreeSet<_>>().len();
        // Those of the calm phase are no requests.
        let lines = steps.iter().filter_map(Step::line);
        let count = count.max(lines.filter(|line| matches!(line.act, Act::Begins(_))).count());
        size += &format!("; {count} operation{}", if count == 1 { "" } else { "s" });
    }
    let mut lines =
        vec![headline(&again, style), String::new(), format!("{}: {size}.", case.origin)];
    if !style.aliases.is_empty() {
        let names: Vec<String> =
            style.aliases.iter().map(|(name, id)| format!("n{id} is {name}")).collect();
        lines.push(names.join(", ") + ".");
    }
    lines.push(String::new());
    match explained(case, &trace.steps).filter(|_| !style.is_whole) {
        Some(explanation) => lines.extend(explanation),
        None => lines.extend(events(&trace.steps, end, case.point.simulation.setup().nodes, style)),
    }
    lines.extend((style.diagnose)(case, (again.verdict == Verdict::Stalled).then_some(end)));
    match &case.file {
        Ok(file) => lines.push(format!("\nkept    {}\n{}", file.display(), (style.next)(file))),
        Err(reason) => lines.push(format!("\nnot kept: {reason}")),
    }
    lines.join("\n")
}

/// The steps of its trace that led to a safety violation, with the fields that each changed. `None` for another
/// failure, and for code whose state Synod cannot see.
fn explained(case: &Counterexample, steps: &[Step]) -> Option<Vec<String>> {
    if case.outcome.verdict != Verdict::Unsafe || !Policy::of(case.point.entry).sees_inside {
        return None;
    }
    let violation = case.outcome.first_violation()?;
    let record = Record::of(&case.point, case.outcome.seed, steps, violation);
    Some(explanation::lines(&case.point, &Explanation::of(&record, violation)))
}

/// What is known of a counterexample without a further run.
#[cfg(feature = "command-line")]
pub(crate) fn without_events(case: &Counterexample, style: &Style<'_>) -> String {
    let kept = match &case.file {
        Ok(file) => format!("kept    {}\n{}", file.display(), (style.next)(file)),
        Err(reason) => format!("not kept: {reason}"),
    };
    let origin = format!(
        "{}. An interruption has ended the work on it; the smallest case so far is kept.",
        case.origin
    );
    [headline(&case.outcome, style), origin, kept].join("\n\n")
}

/// The story of one run, without what a search adds: its headline, and its events.
#[cfg(feature = "command-line")]
pub(crate) fn of_run(
    outcome: &Outcome,
    steps: &[Step],
    nodes: u32,
    style: &Style<'_>,
) -> [String; 2] {
    let headline = match outcome.verdict {
        Verdict::Pass => "This run has no violation.".to_owned(),
        Verdict::Inconclusive => {
            format!("This run has no violation, but is undecided ({}).", outcome.reason)
        }
        _ => headline(outcome, style),
    };
    [headline, events(steps, end_of(outcome), nodes, style).join("\n")]
}

/// When the story of a run ends.
fn end_of(outcome: &Outcome) -> Time {
    outcome.first_violation().or(outcome.breaches.first()).map_or(outcome.ended, |it| it.at)
}

fn headline(outcome: &Outcome, style: &Style<'_>) -> String {
    match outcome.first_violation().or(outcome.breaches.first()) {
        // An error, a refused call or a deadlock fails the same check as a panic, whose name would mislead.
        Some(it)
            if it.property == "no panic" && it.witness.split(' ').nth(1) != Some("panicked") =>
        {
            format!("At {:.4} s, {}", seconds(it.at), it.witness)
        }
        Some(it) => {
            format!("`{}` is violated at {:.4} s: {}", it.property, seconds(it.at), it.witness)
        }
        None => (style.take_panic)().unwrap_or_else(|| format!("panicked: {}", outcome.reason)),
    }
}

fn seconds(time: Time) -> f64 {
    time.as_millis_f64() / 1e3
}

fn events(steps: &[Step], end: Time, nodes: u32, style: &Style<'_>) -> Vec<String> {
    let Style { is_of_machines, has_job, ref names, .. } = *style;
    let how_to_see_all = (!style.is_whole).then_some(style.whole.as_str());
    Teller { nodes, names, is_of_machines, has_job, how_to_see_all }.lines(steps, end)
}

/// The steps up to this time.
fn until(steps: &[Step], end: Time) -> &[Step] {
    &steps[..steps.partition_point(|step| step.at <= end)]
}
