//! What a run has put to the test, and what would weaken a pass.

use sim_core::machine::Evidence;

use crate::operations::LONGEST_CALM;
use crate::supervisor::Injected;
use crate::system::{Run, System};

#[derive(Clone, Copy, Default)]
pub(crate) struct Counts {
    pub(crate) succeeded: u64,
    pub(crate) failed: u64,
    pub(crate) hung: u64,
    pub(crate) restarts: u64,
    pub(crate) broadcasts: u64,
    pub(crate) early_writes: u64,
    pub(crate) early_calls: u64,
    pub(crate) stalls: u64,
    /// The calm phases of single clients that ended with a success.
    pub(crate) recovered: u64,
}

impl System {
    /// Adds the run that has just ended to those of the search, and returns what it has shown.
    pub fn add_run(&self) -> Evidence {
        let run = std::mem::take(&mut *self.run());
        let evidence = self.evidence_of(&run);

        let seen = &mut *self.seen();
        seen.recovered += run.counts.recovered;
        seen.has_doubted_a_node |= self.doubted_node(&run).is_some();
        seen.always_left.extend(run.members.always_left().filter(|it| run.sound.contains(*it)));
        seen.servers.extend(&run.members.servers);
        for (node, time) in run.exits {
            let latest = seen.exits.entry(node).or_insert(time);
            *latest = time.max(*latest);
        }
        seen.evidence.add(evidence.clone());
        evidence
    }

    /// The first node that owed its service and may not have given it, in words.
    fn doubted_node(&self, run: &Run) -> Option<String> {
        let mut doubts = run.members.doubts(self).into_iter();
        doubts.find(|(node, _)| run.sound.contains(*node)).map(|(_, words)| words)
    }

    pub(crate) fn evidence_of(&self, run: &Run) -> Evidence {
        let (mut evidence, counts) = (Evidence::default(), run.counts);
        (evidence.succeeded, evidence.failed) = (counts.succeeded, counts.failed);
        (evidence.hung, evidence.restarts) = (counts.hung, counts.restarts);
        (evidence.broadcasts, evidence.early_writes) = (counts.broadcasts, counts.early_writes);
        (evidence.calls, evidence.contents) = (self.work.calls_of_run(), run.contents.value());
        evidence.early_calls = counts.early_calls;
        evidence.calm_phases = counts.recovered + u64::from(run.unrecovered.is_some());
        for (error, kind) in Injected::KINDS {
            evidence.injected.insert(kind, run.injected.contains(&error).into());
        }

        if let Some(first) = &run.known_panic {
            evidence.doubt("a program printed a known panic", first.clone(), "It went on");
        }
        if let Some(trouble) = &run.unrecovered {
            let calm = self.timescale() * LONGEST_CALM;
            evidence.doubt(
                &format!("a client had no success within {calm} after the last fault"),
                trouble.clone(),
                "Remove .without_recovery() to make that a failure with a story",
            );
        }
        if let Some(node) = self.doubted_node(run) {
            evidence.doubt(
                "a node did not serve after the last fault",
                node,
                "That is right for a follower or a standby, so it does not fail the test. \
                 To make it count, set all_serve=true",
            );
        }
        if let Some(duty) = run.open_duties.values().flatten().next() {
            evidence.doubt(
                "the run ended before a check was decided",
                duty.clone(),
                "Make the runs longer, as with duration=5m",
            );
        }
        evidence
    }
}
