//! The message of a test that failed.

use std::path::Path;

use sim_core::id::NodeId;
use sim_core::machine::words::{
    BEGINS, CALM, ENDED, LOSES, PRINTS, READS, RESETS, SEGMENT, WRITES,
};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind, UNSYNCED};

use super::{Counterexample, Found};
use crate::team::names::Names;

/// A longer story keeps only its last messages, then only the calls on files and the printed lines that lead to a fault or
/// to the end, and then only its two ends.
const MOST_LINES: usize = 70;
const LAST_MESSAGES: usize = 12;
const LAST_FILE_CALLS: usize = 12;
const LAST_PRINTED_LINES: usize = 6;
const FILE_CALLS: [&str; 7] =
    [WRITES, "renames", "has synced", "creates", "removes", "sets the length", "cannot open"];
const WIDEST: usize = 160;

/// The lines that tell what a fault has done. No story leaves them out.
const EFFECTS: [&str; 4] = [LOSES, "gets SIG", "died of SIGKILL", "ends: "];

/// Of the losses of one crash, so many get a line each. One more line, which may be wider, names the files of the others.
const MOST_LOSSES: usize = 3;
const WIDEST_LOSS: usize = 600;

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

/// On a machine, this and a name end the lines of each process but the first.
const ACTOR: &str = "\tin process ";

/// So many like reads or writes in a row become one line.
const SHORTEST_SERIES: usize = 3;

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
pub fn failure(found: &Found, style: &Style<'_>) -> Option<String> {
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
    let steps: Vec<&Step> = trace.steps.iter().filter(|step| step.at <= end).collect();
    let mut size = style.names.shown(&case.faults);
    for [general, own] in TRIGGERS.iter().filter(|_| style.is_of_machines) {
        size = size.replace(general, own);
    }
    if style.has_clients {
        let requests = steps.iter().filter(|step| step.kind == StepKind::Request);
        let count =
            requests.map(|step| step.value).collect::<std::collections::BTreeSet<_>>().len();
        // Those of the calm phase are no requests.
        let count = count.max(steps.iter().filter(|step| logged(step, BEGINS).is_some()).count());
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
    match case.explanation(&trace.steps).filter(|_| !style.is_whole) {
        Some(explanation) => lines.extend(explanation),
        None => lines.extend(events(&steps, case.point.simulation.setup().nodes, style)),
    }
    lines.extend((style.diagnose)(case, (again.verdict == Verdict::Stalled).then_some(end)));
    match &case.file {
        Ok(file) => lines.push(format!("\nkept    {}\n{}", file.display(), (style.next)(file))),
        Err(reason) => lines.push(format!("\nnot kept: {reason}")),
    }
    lines.join("\n")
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
    let told = Vec::from_iter(steps.iter().filter(|step| step.at <= end_of(outcome)));
    [headline, events(&told, nodes, style).join("\n")]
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

fn events(steps: &[&Step], nodes: u32, style: &Style<'_>) -> Vec<String> {
    let is_told = |step: &&Step| match step.kind {
        StepKind::Send | StepKind::Violation => false,
        StepKind::Deliver if style.has_job => false,
        StepKind::Boot => step.at > Time::ZERO,
        StepKind::Fault if step.what.starts_with("GST") => false,
        _ if style.has_job && !style.is_whole && step.what.starts_with(&format!("{PRINTS}  ")) => {
            false
        }
        _ => !style.is_of_machines || is_of_code(step),
    };
    let merged = with_misses(steps);
    let told = Vec::from_iter(merged.iter().filter(is_told));
    let joined = with_losses_joined(&with_series_joined(&told));
    let mut lines = vec!["  seconds".to_owned()];
    if style.is_whole {
        lines.extend(told.iter().map(|step| line(step, nodes, &style.names)));
        return lines;
    }

    let (mut left_out, mut is_in_gap) = (0, false);
    for (step, place) in joined.iter().zip(places(&joined)) {
        match place {
            Place::Shown => {
                let widest = if logged(step, LOSES).is_some() { WIDEST_LOSS } else { WIDEST };
                let actor = without_actor(&step.what).1.map_or(0, str::len);
                lines.push(clipped(line(step, nodes, &style.names), widest + actor));
                is_in_gap = false;
            }
            Place::Gap if !is_in_gap => {
                lines.push("        …".to_owned());
                is_in_gap = true;
            }
            Place::Gap | Place::Dropped => {}
        }
        left_out += usize::from(place != Place::Shown);
    }
    if left_out > 0 {
        lines.push(format!("  {left_out} events are left out; {} shows them", style.whole));
    }
    lines
}

/// Whether a step is about the code under test, and not about its machine.
fn is_of_code(step: &Step) -> bool {
    match step.kind {
        StepKind::Timer | StepKind::Durable | StepKind::Request => false,
        StepKind::Landmark => step.what.starts_with("log: "),
        StepKind::Indicate => !step.what.ends_with(ENDED) && !step.what.ends_with(CALM),
        // Reads tell what came of segments, and the next boot what came of syncs.
        _ => !step.what.starts_with(SEGMENT) && !step.what.starts_with(UNSYNCED),
    }
}

/// What becomes of a step in a story.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Shown,
    /// It is a detail, and leaves no mark.
    Dropped,
    Gap,
}

fn places(steps: &[Step]) -> Vec<Place> {
    let mut places = vec![Place::Shown; steps.len()];
    let shown = |places: &[Place]| {
        Vec::from_iter((0..places.len()).filter(|at| places[*at] == Place::Shown))
    };
    if steps.len() <= MOST_LINES {
        return places;
    }

    let is_message = |step: &Step| {
        step.ends.is_some()
            || step.kind == StepKind::Timer
            || [READS, RESETS].iter().any(|start| logged(step, start).is_some())
    };
    for at in (0..steps.len()).rev().filter(|at| is_message(&steps[*at])).skip(LAST_MESSAGES) {
        places[at] = Place::Dropped;
    }
    if shown(&places).len() <= MOST_LINES {
        return places;
    }

    let (mut later_calls, mut later_lines) = (0, 0);
    for (at, step) in steps.iter().enumerate().rev() {
        let is_too_early = if step.kind == StepKind::Fault {
            (later_calls, later_lines) = (0, 0);
            false
        } else if FILE_CALLS.iter().any(|start| logged(step, start).is_some()) {
            later_calls += 1;
            later_calls > LAST_FILE_CALLS
        } else if step.what.starts_with(PRINTS) {
            later_lines += 1;
            later_lines > LAST_PRINTED_LINES
        } else {
            false
        };
        if is_too_early {
            places[at] = Place::Dropped;
        }
    }

    for at in shown(&places).into_iter().skip(MOST_LINES / 2).rev().skip(MOST_LINES / 2) {
        let is_effect = EFFECTS.iter().any(|start| logged(&steps[at], start).is_some());
        if steps[at].kind != StepKind::Fault && !is_effect {
            places[at] = Place::Gap;
        }
    }
    places
}

/// The line that a step has logged, if it begins with these words.
fn logged<'a>(step: &'a Step, start: &str) -> Option<&'a str> {
    let line = step.what.strip_prefix("log: ")?;
    let without_count = line.trim_start_matches(char::is_numeric).strip_prefix(" times: ");
    without_count.unwrap_or(line).starts_with(start).then_some(line)
}

fn without_actor(line: &str) -> (&str, Option<&str>) {
    line.rsplit_once(ACTOR).map_or((line, None), |(words, actor)| (words, Some(actor)))
}

/// A read or a write, apart from its offset.
fn transfer(step: &Step) -> Option<(&str, Option<u64>)> {
    let (line, _) = without_actor(logged(step, WRITES).or_else(|| logged(step, READS))?);
    let parts =
        line.rsplit_once(" at ").and_then(|(what, at)| Some((what, Some(at.parse().ok()?))));
    Some(parts.unwrap_or((line, None)))
}

fn with_series_joined(steps: &[&Step]) -> Vec<Step> {
    let are_alike = |one: &&Step, other: &&Step| {
        one.node == other.node
            && without_actor(&one.what).1 == without_actor(&other.what).1
            && transfer(one).zip(transfer(other)).is_some_and(|(one, other)| one.0 == other.0)
    };

    let mut joined = Vec::new();
    for series in steps.chunk_by(are_alike) {
        if series.len() < SHORTEST_SERIES {
            joined.extend(series.iter().copied().cloned());
            continue;
        }
        // The count comes first, because a long line loses its end.
        let mut first = series[0].clone();
        first.what = first.what.replacen("log: ", &format!("log: {} times: ", series.len()), 1);
        if let Some((_, Some(last))) = transfer(series[series.len() - 1]) {
            let end = without_actor(&first.what).0.len();
            first.what.insert_str(end, &format!(" … {last}"));
        }
        joined.push(first);
    }
    joined
}

fn with_losses_joined(steps: &[Step]) -> Vec<Step> {
    let is_loss = |step: &Step| logged(step, LOSES).is_some();
    let are_of_one_boot =
        |one: &Step, other: &Step| one.node == other.node && is_loss(one) && is_loss(other);

    let mut joined = Vec::new();
    for losses in steps.chunk_by(are_of_one_boot) {
        if losses.len() <= MOST_LOSSES + 1 {
            joined.extend_from_slice(losses);
            continue;
        }

        // The loss of names comes first, so the others are all of files.
        let (first, others) = losses.split_at(MOST_LOSSES);
        let mut files = Vec::new();
        for loss in others {
            let rest = loss.what.split_once(" writes to ").map_or("", |(_, rest)| rest);
            files.extend(rest.split([':', ',']).next());
        }
        let what = format!(
            "log: {LOSES} unsynced writes to {} more files: {}",
            others.len(),
            files.join(", ")
        );
        joined.extend_from_slice(first);
        joined.push(Step { what, ..others[0].clone() });
    }
    joined
}

/// The steps, with one for a message that arrives at a node that is down. The kernel has two.
fn with_misses(steps: &[&Step]) -> Vec<Step> {
    let mut merged: Vec<Step> = Vec::new();
    for step in steps {
        match merged.last_mut() {
            Some(last)
                if last.kind == StepKind::Deliver
                    && step.kind == StepKind::Lose
                    && step.what == "is down" =>
            {
                (last.kind, last.node) = (StepKind::Lose, None);
                last.what += " is lost: the node is down";
            }
            _ => merged.push((*step).clone()),
        }
    }
    merged
}

fn line(step: &Step, nodes: u32, names: &Names) -> String {
    let name = |node: NodeId| {
        node.0.checked_sub(nodes).map_or_else(|| names.of_node(node), |it| format!("c{it}"))
    };
    let what = step.what.strip_prefix("log: ").unwrap_or(&step.what).replace("\\\"", "\"");
    let what = match without_actor(&what) {
        (words, Some(actor)) => format!("[{actor}] {words}"),
        (_, None) => what,
    };
    let words = match (step.kind, step.ends) {
        (StepKind::Deliver, Some(ends)) => format!("gets from {} {what}", name(ends.from)),
        (_, Some(ends)) => format!("{} → {}: {what}", name(ends.from), name(ends.to)),
        (StepKind::Timer | StepKind::Durable | StepKind::Request, _) => {
            format!("{} {what}", step.kind.word())
        }
        (StepKind::Lose, _) if what.starts_with(UNSYNCED) => {
            "loses its latest unsynced writes".to_owned()
        }
        (StepKind::Fault, _) => names.shown(&what),
        _ => what,
    };
    let width = names.all().iter().map(String::len).fold(3, usize::max);
    format!("{:9.4}  {:width$} {words}", seconds(step.at), step.node.map(name).unwrap_or_default())
}

fn clipped(line: String, widest: usize) -> String {
    match line.char_indices().nth(widest) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}
