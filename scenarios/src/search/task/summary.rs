//! What a search without a violation has shown, and what it has not.

use sim_core::fault::FaultKind;
use sim_core::machine::Evidence;

use super::SearchResult;
use crate::base::diagnostic::{clean, clipped};
use crate::search::MAIN_KINDS;
pub use crate::search::undecided;

/// These only end other faults, or need a protocol with members.
const UNLISTED: [&str; 4] = ["heal", "restart", "add", "remove"];

/// A longer list of kinds keeps only the main ones.
const MOST_NAMES: usize = 6;

/// A step is rare if at most one in so many runs has it. A pass names so many of those, each in so many characters.
const RUNS_OF_A_RARE_STEP: u64 = 4;
const MOST_STEPS: usize = 8;
const LONGEST_STEP: usize = 110;

/// The kinds of fault, each with the runs in which it reached the code. Those that never did come second.
fn kinds(found: &SearchResult) -> [Vec<(&'static str, u64)>; 2] {
    let mut runs = found.faults.clone();
    runs.retain(|kind, _| !UNLISTED.contains(kind));
    // Most tests have no operator.
    runs.retain(|kind, count| {
        *kind != FaultKind::Operate.name() || *count > 0 || found.named.contains(kind)
    });
    let (reached, untried) = runs.into_iter().partition(|(_, count)| *count > 0);
    [reached, untried]
}

/// The kinds of fault that a test has named, and that no run has tested.
pub(crate) fn untested(found: &SearchResult) -> Vec<String> {
    let [_, untried] = kinds(found);
    let named = untried.iter().filter(|(kind, _)| found.runs > 0 && found.named.contains(kind));
    named
        .map(|(kind, _)| format!("`{kind}` never reached the code in {} runs", found.runs))
        .collect()
}

/// Why a pass shows less than it seems to.
pub fn warnings(found: &SearchResult) -> Vec<String> {
    let (runs, mut warnings) = (found.runs, Vec::new());
    for doubt in &found.evidence.doubts {
        warnings.push(format!(
            "in {} of {runs} runs, {}; in the first, {}. {}",
            doubt.runs, doubt.what, doubt.first, doubt.advice
        ));
    }
    warnings
}

/// What follows the number of runs in a summary.
pub fn details(found: &SearchResult, has_clients: bool) -> String {
    let Evidence { succeeded, failed, hung, restarts, calm_phases, stalls, .. } = found.evidence;
    let mut text = String::new();
    if found.runs == 0 {
        return text;
    }

    if has_clients {
        text += &format!("; operations: {succeeded} succeeded, {failed} failed, {hung} hung");
    }
    let [reached, others] = kinds(found).map(|kinds| list(kinds, found));
    text += &format!(
        "; restarts after errors: {restarts}\nruns in which a fault reached the code: {reached}; in no run: {others}"
    );
    if has_clients && calm_phases == 0 {
        text += "; no calm phase";
    }
    if let Some(runs) = found.first_boots {
        text += &format!("; runs with faults in the first boot: {runs}");
    }
    if stalls > 0 {
        text += &format!("; stalls of threads: {stalls}");
    }
    text + &rare_steps(found)
}

/// The rarest steps of the machines.
fn rare_steps(SearchResult { evidence, runs, .. }: &SearchResult) -> String {
    let mut rare = Vec::from_iter(evidence.steps.iter().map(|(step, count)| (*count, step)));
    rare.retain(|(count, _)| count * RUNS_OF_A_RARE_STEP <= *runs);
    rare.sort_unstable();
    let Some(&(most, _)) = rare.get(MOST_STEPS - 1).or(rare.last()) else { return String::new() };
    let all = evidence.steps.len();
    let mut text = format!("\nrare steps: {} of {all}; the rarest, with their runs:", rare.len());

    // Neighbours in this order are much alike, so a tie is sampled evenly.
    rare.retain(|(count, _)| *count <= most);
    let shown = MOST_STEPS.min(rare.len());
    for place in 0..shown {
        let (count, step) = rare[place * rare.len() / shown];
        text += &format!("\n{count:>5}  {}", clipped(&clean(step), LONGEST_STEP));
    }
    text
}

fn list(mut kinds: Vec<(&str, u64)>, found: &SearchResult) -> String {
    // A job has only its incidents, which are few.
    let (all, place) =
        (kinds.len(), |kind: &str| MAIN_KINDS.iter().position(|main| main.0 == kind));
    kinds.retain(|(kind, _)| {
        found.has_job || all <= MOST_NAMES || place(kind).is_some() || found.named.contains(kind)
    });
    kinds.sort_by_key(|(kind, _)| place(kind).unwrap_or(MAIN_KINDS.len()));

    let mut words = Vec::new();
    for (kind, count) in &kinds {
        words.push(if *count == 0 { (*kind).to_owned() } else { format!("{kind} {count}") });
    }
    if kinds.len() < all {
        words.push(format!("{} other kinds", all - kinds.len()));
    }
    if words.is_empty() { "none".to_owned() } else { words.join(", ") }
}
