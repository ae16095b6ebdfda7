//! What a search without a violation has shown, and what it has not.

use sim_core::machine::Evidence;
use sim_core::time::Duration;

use super::Found;

/// These only end other faults, or need a protocol with members.
const UNLISTED: [&str; 4] = ["heal", "restart", "add", "remove"];

/// The kinds that a summary always lists, beside those that the test names.
const MAIN: [&str; 9] = [
    "crash",
    "kill",
    "reset",
    "partition",
    "loss",
    "pause",
    "clock-step",
    "disk-full",
    "disk-fail",
];

/// A longer list of kinds keeps only the main ones.
const MOST_NAMES: usize = 6;

/// The kinds of fault, each with the runs in which it reached the code. Those that never did come second.
fn kinds(evidence: &Evidence, found: &Found) -> [Vec<(&'static str, u64)>; 2] {
    let mut runs = found.faults.clone();
    runs.retain(|kind, _| !UNLISTED.contains(kind));
    runs.extend(&evidence.injected);
    let (reached, untried) = runs.into_iter().partition(|(_, count)| *count > 0);
    [reached, untried]
}

/// Whether a fault of any kind has reached the code.
pub(super) fn has_met_a_fault(evidence: &Evidence, found: &Found) -> bool {
    let [reached, _] = kinds(evidence, found);
    !reached.is_empty()
}

/// Why a pass shows less than it seems to.
pub fn warnings(evidence: &Evidence, found: &Found) -> Vec<String> {
    let (runs, mut warnings) = (found.runs, Vec::new());
    let [_, untried] = kinds(evidence, found);
    for (kind, _) in untried.iter().filter(|(kind, _)| runs > 0 && found.named.contains(kind)) {
        warnings
            .push(format!("`{kind}` never reached the code in {runs} runs, so it was not tested"));
    }

    for doubt in &evidence.doubts {
        warnings.push(format!(
            "in {} of {runs} runs, {}; in the first, {}. {}",
            doubt.runs, doubt.what, doubt.first, doubt.advice
        ));
    }

    let Evidence { succeeded, failed, hung, .. } = evidence;
    let all = succeeded + failed + hung;
    if succeeded * 2 < all {
        warnings.push(format!("only {succeeded} of {all} operations succeeded"));
    }
    warnings
}

/// What follows the number of runs in a summary.
pub fn details(
    evidence: &Evidence,
    found: &Found,
    has_clients: bool,
    start_up: Option<Duration>,
) -> String {
    let Evidence { succeeded, failed, hung, restarts, .. } = evidence;
    let mut text = String::new();
    if found.runs == 0 {
        return text;
    }

    if has_clients {
        text += &format!("; operations: {succeeded} succeeded, {failed} failed, {hung} hung");
    }
    let [reached, untried] = kinds(evidence, found).map(|kinds| list(kinds, found));
    text += &format!(
        "; restarts after errors: {restarts}\nruns in which a fault reached the code: {reached}; not tried: {untried}"
    );
    if has_clients && evidence.calm_phases == 0 {
        text += "; no calm phase";
    }
    if let Some(time) = start_up {
        text += &format!("; none drawn in the first {time}");
    }
    text
}

fn list(mut kinds: Vec<(&str, u64)>, found: &Found) -> String {
    // A job has only its incidents, which are few.
    let (all, is_of_job) = (kinds.len(), found.faults.is_empty());
    kinds.retain(|(kind, _)| {
        is_of_job || all <= MOST_NAMES || MAIN.contains(kind) || found.named.contains(kind)
    });
    kinds.sort_by_key(|(kind, _)| MAIN.iter().position(|main| main == kind).unwrap_or(MAIN.len()));

    let mut words = Vec::new();
    for (kind, count) in &kinds {
        words.push(if *count == 0 { (*kind).to_owned() } else { format!("{kind} {count}") });
    }
    if kinds.len() < all {
        words.push(format!("{} other kinds", all - kinds.len()));
    }
    if words.is_empty() { "none".to_owned() } else { words.join(", ") }
}
