//! What runs of machines have put to the test. A search without a violation passes only as far as that goes.

use std::collections::{BTreeMap, BTreeSet};

/// Random names can make each line a step of its own, and a long search would then keep them all.
const MOST_STEPS: usize = 20_000;

/// That of one run, or the sum over several.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Evidence {
    /// The operations of clients that succeeded.
    pub succeeded: u64,
    /// Those that failed.
    pub failed: u64,
    /// Those that did not end.
    pub hung: u64,
    /// How often a node ended after an injected error, and was started again.
    pub restarts: u64,
    /// The calm phases of single clients that came to an end.
    pub calm_phases: u64,
    /// The system calls of programs. Unlike real time, their number is the same on a busy machine.
    pub calls: u64,
    /// Those of them that were made during the start-up.
    pub early_calls: u64,
    /// How often a node sent data to several others at once.
    pub broadcasts: u64,
    /// The writes and syncs during the start-up.
    pub early_writes: u64,
    /// How often a thread of a file's machine stalled.
    pub stalls: u64,
    /// The names of the places at which that happened in one run.
    pub stalled: BTreeSet<String>,
    /// The printed lines, changes of files and reached assertions, without their numbers, and the runs that have had each.
    pub steps: BTreeMap<String, u64>,
    /// The digest of all that the machines of one run have sent and reported.
    pub contents: u64,
    /// Whether one run has gone on from a copy of an earlier boot. That depends on the threads, so no report has it.
    pub is_from_copy: bool,
    /// For each kind of fault that has an effect only if a call returns its error, the runs in which one did.
    pub injected: BTreeMap<&'static str, u64>,
    /// What weakens a pass.
    pub doubts: Vec<Doubt>,
    /// What some run has to reach, by its name.
    pub goals: BTreeMap<String, Goal>,
    /// What else a summary says.
    pub notes: BTreeSet<String>,
    /// The names of the real files that were read.
    pub real_files: BTreeSet<String>,
}

/// Something that happened in some runs.
#[doc(hidden)]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Doubt {
    /// The same words in each of them.
    pub what: String,
    /// How it showed in the first.
    pub first: String,
    /// What the user can do.
    pub advice: String,
    /// Their number.
    pub runs: u64,
}

/// A state or a check that one run of a search is enough for.
#[doc(hidden)]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Goal {
    /// Whether one has reached it.
    pub is_reached: bool,
    /// What is said if none has.
    pub if_missed: String,
    /// Whether one has tried to. Only such a run knows why it has failed.
    is_tried: bool,
}

impl Evidence {
    /// Notes a doubt of one run.
    pub fn doubt(&mut self, what: &str, first: String, advice: &str) {
        self.doubts.push(Doubt {
            what: what.to_owned(),
            first,
            advice: advice.to_owned(),
            runs: 1,
        });
    }

    /// Notes whether one run has reached a goal.
    pub fn goal(&mut self, name: String, is_reached: bool, if_missed: String) {
        self.add_goal(name, Goal { is_reached, if_missed, is_tried: true });
    }

    /// Notes a goal that one run may not have tried to reach.
    pub fn owe(&mut self, name: String, if_missed: String) {
        self.add_goal(name, Goal { is_reached: false, if_missed, is_tried: false });
    }

    fn add_goal(&mut self, name: String, later: Goal) {
        match self.goals.get_mut(&name) {
            Some(known) if known.is_tried => known.is_reached |= later.is_reached,
            _ => _ = self.goals.insert(name, later),
        }
    }

    /// Adds that of later runs.
    pub fn add(&mut self, later: Self) {
        self.succeeded += later.succeeded;
        self.failed += later.failed;
        self.hung += later.hung;
        self.restarts += later.restarts;
        self.calm_phases += later.calm_phases;
        self.calls += later.calls;
        self.early_calls += later.early_calls;
        self.broadcasts += later.broadcasts;
        self.early_writes += later.early_writes;
        self.stalls += later.stalls;
        for (kind, runs) in later.injected {
            *self.injected.entry(kind).or_default() += runs;
        }
        for (step, runs) in later.steps {
            if self.steps.len() < MOST_STEPS || self.steps.contains_key(&step) {
                *self.steps.entry(step).or_default() += runs;
            }
        }

        for doubt in later.doubts {
            match self.doubts.iter_mut().find(|known| known.what == doubt.what) {
                Some(known) => known.runs += doubt.runs,
                None => self.doubts.push(doubt),
            }
        }
        for (name, goal) in later.goals {
            self.add_goal(name, goal);
        }
        self.notes.extend(later.notes);
        self.real_files.extend(later.real_files);
    }
}
