//! What a search without a violation has shown, and what it has not.

use std::collections::BTreeMap;

use scenarios::testing::Found;

use super::operations::LONGEST_CALM;
use super::supervisor::Injected;
use super::system::System;
use crate::Passed;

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

#[derive(Clone, Copy, Default)]
pub(super) struct Counts {
    pub(super) succeeded: u64,
    pub(super) failed: u64,
    pub(super) hung: u64,
    pub(super) restarts: u64,
    /// The calm phases of single clients that ended with a success.
    pub(super) recovered: u64,
}

/// Sums over the runs of a search, without their repetitions.
#[derive(Default)]
pub(crate) struct Evidence {
    pub(super) counts: Counts,
    injected: BTreeMap<Injected, u64>,
    unrecovered_runs: u64,
    first_unrecovered: Option<String>,
}

/// Adds the run that has just ended.
pub(crate) fn add_run() {
    let system = System::current();
    let run = std::mem::take(&mut *system.run());
    let evidence = &mut system.seen().evidence;

    evidence.counts.succeeded += run.counts.succeeded;
    evidence.counts.failed += run.counts.failed;
    evidence.counts.hung += run.counts.hung;
    evidence.counts.restarts += run.counts.restarts;
    evidence.counts.recovered += run.counts.recovered;
    for error in run.injected {
        *evidence.injected.entry(error).or_default() += 1;
    }
    if let Some(trouble) = run.unrecovered {
        evidence.unrecovered_runs += 1;
        evidence.first_unrecovered.get_or_insert(trouble);
    }
}

impl Evidence {
    pub(crate) fn complete(&self, passed: &mut Passed, found: &Found, system: &System) {
        let Counts { succeeded, failed, hung, restarts, recovered } = self.counts;
        (passed.succeeded, passed.failed, passed.hung, passed.restarts) =
            (succeeded, failed, hung, restarts);
        if passed.runs == 0 {
            return;
        }

        let mut runs = found.faults.clone();
        runs.retain(|kind, _| !UNLISTED.contains(kind));
        for (error, kind) in Injected::KINDS {
            runs.insert(kind, self.injected.get(&error).copied().unwrap_or(0));
        }
        let (reached, untried): (Vec<_>, Vec<_>) =
            runs.into_iter().partition(|(_, count)| *count > 0);

        for (kind, _) in untried.iter().filter(|(kind, _)| found.named.contains(kind)) {
            passed.warnings.push(format!(
                "`{kind}` never reached the code in {} runs, so it was not tested",
                passed.runs
            ));
        }
        if let Some(trouble) = &self.first_unrecovered {
            passed.warnings.push(format!(
                "in {} of {} runs, a client had no success within {} after the last fault; in the first, {trouble}. \
                 Add .recovers() to make that a failure with a story",
                self.unrecovered_runs, passed.runs, system.timescale() * LONGEST_CALM
            ));
        }

        let has_clients = !system.clients.is_empty();
        if has_clients {
            passed.evidence +=
                &format!("; operations: {succeeded} succeeded, {failed} failed, {hung} hung");
        }
        passed.evidence += &format!(
            "; restarts after errors: {restarts}\nruns in which a fault reached the code: {}; not tried: {}",
            list(reached, found),
            list(untried, found)
        );
        if has_clients && recovered + self.unrecovered_runs == 0 {
            passed.evidence += "; no calm phase";
        }
        if let Some(time) = system.start_up {
            passed.evidence += &format!("; none drawn in the first {time}");
        }
    }
}

fn list(mut kinds: Vec<(&str, u64)>, found: &Found) -> String {
    let all = kinds.len();
    kinds
        .retain(|(kind, _)| all <= MOST_NAMES || MAIN.contains(kind) || found.named.contains(kind));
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
