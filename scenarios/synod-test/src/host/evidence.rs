//! What a search without a violation has shown, and what it has not.

use std::collections::BTreeMap;

use scenarios::testing::Found;
use sim_core::id::NodeId;
use sim_core::time::Time;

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
    /// The runs in which a client gave up its calm phase, a node may not have served, or a duty was open at the end.
    unrecovered: Occurrences,
    doubted: Occurrences,
    unsettled: Occurrences,
    /// The latest time at which each node has exited with success.
    pub(super) exits: BTreeMap<NodeId, Time>,
}

/// In how many runs something happened, and the first of them in words.
#[derive(Default)]
struct Occurrences {
    runs: u64,
    first: Option<String>,
}

impl Occurrences {
    fn add(&mut self, text: Option<String>) {
        self.runs += u64::from(text.is_some());
        self.first = self.first.take().or(text);
    }

    fn warning(&self, all_runs: u64, what: &str, advice: &str) -> Option<String> {
        let first = self.first.as_ref()?;
        Some(format!(
            "in {} of {all_runs} runs, {what}; in the first, {first}. {advice}",
            self.runs
        ))
    }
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

    for (node, time) in run.exits {
        let latest = evidence.exits.entry(node).or_insert(time);
        *latest = time.max(*latest);
    }

    let mut doubts = run.members.doubts(&system).into_iter();
    evidence.doubted.add(doubts.find(|(node, _)| run.sound.contains(*node)).map(|it| it.1));
    evidence.unrecovered.add(run.unrecovered);
    evidence.unsettled.add(run.open_duties.into_values().flatten().next());
}

impl Evidence {
    pub(super) const fn has_doubted_a_node(&self) -> bool {
        self.doubted.runs > 0
    }

    fn warnings(&self, runs: u64, system: &System) -> Vec<String> {
        let calm = system.timescale() * LONGEST_CALM;
        let Counts { succeeded, failed, hung, .. } = self.counts;
        let all = succeeded + failed + hung;

        let warnings = [
            self.unrecovered.warning(
                runs,
                &format!("a client had no success within {calm} after the last fault"),
                "Add .recovers() to make that a failure with a story",
            ),
            self.doubted.warning(
                runs,
                "a node did not serve after the last fault",
                "That is right for a follower or a standby. Otherwise set all_serve=true",
            ),
            self.unsettled.warning(
                runs,
                "the run ended before a check was decided",
                "Make the runs longer, as with .set(\"duration=5m\")",
            ),
            (succeeded * 2 < all)
                .then(|| format!("only {succeeded} of {all} operations succeeded")),
        ];
        warnings.into_iter().flatten().collect()
    }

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
        passed.warnings.extend(self.warnings(passed.runs, system));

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
        if has_clients && recovered + self.unrecovered.runs == 0 {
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
