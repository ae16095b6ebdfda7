//! Saves a counterexample, and then makes it small.

use std::path::{Path, PathBuf};

use rayon::prelude::*;
use records::guard::guarded;
use sim_core::outcome::Outcome;

use super::base::Style;
use super::cases::DrawnCase;
use super::draw::Run;
use super::origin::{self, Origin};
use super::{Budget, Corpus, Observer, Search, Tally};
use crate::base::error::Error;
use crate::base::key;
use crate::base::seeds::Seeds;
use crate::load::point::Point;
use crate::search::shrink::{
    self, CALL, Failure, MOST_TRIES, OTHERS, Rules, Shrunk, Source, Task, Unwritten, cost,
};

/// The work of shrinking, in events of Raft.
const SHRINKING: u64 = 40_000_000;

/// A test has one thread and less patience. It gets this much work, or that of so many runs like the one that failed.
const SHRINKING_IN_A_TEST: u64 = 2_500_000;
const RUNS_IN_A_TEST: u64 = 150;
const SHRINKING_OF_PROGRAMS: u64 = 50_000_000;
const RUNS_OF_PROGRAMS: u64 = 20;
const SEEDS_IN_A_TEST: Seeds = Seeds::Range(0, 4);

/// The search for a short case takes at most this fraction of the work of shrinking.
const SHORT_SEARCH_DIVISOR: u64 = 10;

/// A counterexample, and what became of it.
pub(crate) struct Finding {
    pub(crate) run: Run,
    /// The runs that it took to find.
    pub(crate) runs: u64,
    /// `None` if it did not fail again.
    pub(crate) kept: Option<Kept>,
}

pub(crate) struct Kept {
    pub(crate) shrunk: Shrunk,
    /// The paths of the settings that were drawn for the case that was shrunk.
    pub(super) drawn: Vec<String>,
    pub(crate) text: String,
    pub(crate) file: Result<PathBuf, Error>,
}

impl Finding {
    pub(super) const fn new(run: Run, runs: u64) -> Self {
        Self { run, runs, kept: None }
    }
}

/// The pattern or the assertion that a run of real programs violates. All of them share one property, whose witness begins
/// with it in quotes, and shrinking must not drift from one to another.
fn subject_of(point: &Point, outcome: &Outcome) -> Option<String> {
    let witness = &point.simulation.programs().and(outcome.first_violation())?.witness;
    Some(witness.strip_prefix('"')?.split_once("\" ")?.0.to_owned())
}

impl Search<'_> {
    /// Saves, announces and shrinks a finding.
    pub(super) fn keep(&self, finding: &mut Finding, tally: &Tally, observer: &mut dyn Observer) {
        let case = &self.swarm.without_limit(&finding.run.case);
        let subject = &subject_of(&case.point, &finding.run.outcome);

        // A run of programs is too slow to be made again before it is saved.
        let known = case.point.simulation.programs().map(|_| &finding.run.outcome);
        // Without any work, shrinking only writes the case down.
        let Some(whole) = self.shrink(case, known, 0, subject, &|_| {}, observer) else { return };
        let mut origin = Origin::new(self.request, self.swarm.origin(case), &whole.failure);
        origin.files = observer.files(&case.point, &tally.evidence);
        let file = Path::new(&self.request.scenario.shown).file_name().unwrap_or_default();
        let source = Source {
            file: format!("../{}", file.to_string_lossy()),
            edits: self.request.edits,
            point: self.swarm.origin(case),
            digests: origin.files.clone(),
        };
        let text_of = |unwritten: Unwritten| match source.point.simulation.programs() {
            Some(_) => unwritten.naming(&source),
            None => unwritten.copy() + &origin.table(),
        };
        let text = text_of(shrink::draft(&case.point, case.seed, &whole));
        // The reason of a program that fails is a whole sentence.
        let is_of_program = case.point.simulation.programs().is_some()
            && whole.failure.verdict == sim_core::outcome::Verdict::Panicked;
        let name = if is_of_program { "program-fails" } else { &whole.failure.reason };
        let file = self.request.corpus.add(name, &text);
        finding.kept = Some(Kept { shrunk: whole, drawn: case.drawn.clone(), text, file });
        self.watch.set_state(String::new());
        observer.found(finding);
        let is_saved = finding.kept.as_ref().is_some_and(|kept| kept.file.is_ok());
        let saved = if is_saved { "is saved" } else { "cannot be saved" };
        self.watch.set_state(format!("shrinking; the smallest case so far {saved}"));

        let kept = finding.kept.as_mut().expect("it was saved above");
        let programs = finding.run.case.point.simulation.programs();
        let (has_programs, of_run) =
            (programs.is_some(), cost(finding.run.events, self.event_cost()));
        let work = match (&self.request.test, programs) {
            (_, Some(programs)) => {
                let of_run = of_run + programs.last_evidence().calls * CALL;
                SHRINKING_OF_PROGRAMS.max(RUNS_OF_PROGRAMS * of_run)
            }
            (Some(_), None) => SHRINKING_IN_A_TEST.max(RUNS_IN_A_TEST * of_run),
            (None, None) => SHRINKING,
        };
        let tally =
            Tally::new(tally.next, Budget { work: work / SHORT_SEARCH_DIVISOR, ..Budget::ENDLESS });
        let short = self.short_case(&finding.run, &kept.shrunk.failure, tally, observer);
        let case = short.as_ref().unwrap_or(case);

        let file = kept.file.as_ref().ok();
        let save = |smaller: &Shrunk| {
            if let Some(file) = file {
                // If the disk is full, the last write reports it.
                _ = Corpus::replace(file, &text_of(shrink::draft(&case.point, case.seed, smaller)));
            }
        };
        let (mut shrunk, known) = (None, known.filter(|_| short.is_none()));
        self.watched(|| shrunk = self.shrink(case, known, work, subject, &save, observer));
        let Some(shrunk) = shrunk else { return };

        // The other seeds and the longer horizon of a test take further runs.
        let is_hurried = self.watch.is_stopped() && has_programs;
        kept.text = text_of(match is_hurried {
            true => shrink::draft(&case.point, case.seed, &shrunk),
            false => shrink::regression(&case.point, case.seed, &shrunk, None),
        });
        kept.shrunk = shrunk;
        kept.drawn.clone_from(&case.drawn);
        if let Some(file) = file
            && let Err(error) = Corpus::replace(file, &kept.text)
        {
            kept.file = Err(error);
        }
    }

    /// Looks for a short case that fails like a long one. Each try of the shrinker costs a run, so it gets much further
    /// from there.
    fn short_case(
        &self,
        long: &Run,
        failure: &Failure,
        mut tally: Tally,
        observer: &dyn Observer,
    ) -> Option<DrawnCase> {
        // Setting a run up costs as much as two thousand events, so little is gained below that.
        let is_long = cost(long.events, self.event_cost()) > 3 * cost(0, 1);
        // A storm of machines has its own way to become short.
        let is_storm = !long.case.point.simulation.workload().operations.is_empty();
        if !is_long || is_storm || long.case.is_short() || !self.swarm.has_short_cases(&long.case) {
            return None;
        }

        while !tally.is_spent() && !observer.is_stopped() && !self.watch.is_stopped() {
            let count = if self.request.test.is_some() { 1 } else { self.batch_size(&tally).0 };
            let run_at = |place: usize| {
                let case = self.swarm.case(
                    tally.next.wrapping_add(place as u64),
                    long.events / 2,
                    Style::Swarm,
                )?;
                let is_wanted = case.is_short() && case.base == long.case.base;
                (is_wanted && !observer.is_stopped()).then(|| self.run_case(case).ok())?
            };
            let runs: Vec<_> = (0..count).into_par_iter().with_max_len(1).map(run_at).collect();

            for run in runs {
                let programs = run.as_ref().and_then(|run| run.case.point.simulation.programs());
                let calls = programs.map_or(0, |programs| programs.last_evidence().calls);
                tally.spend(run.as_ref().map_or(0, |run| run.events), self.event_cost(), calls);
                if let Some(run) = run
                    && self.failure_of(&run).as_ref() == Some(failure)
                    && subject_of(&run.case.point, &run.outcome)
                        == subject_of(&long.case.point, &long.outcome)
                    && let Some(Run { case, .. }) = self.confirmed(run)
                {
                    return Some(self.swarm.without_limit(&case));
                }
            }
        }
        None
    }

    /// `None` if the case does not fail again. It is not run again if its outcome is given.
    fn shrink(
        &self,
        case: &DrawnCase,
        outcome: Option<&Outcome>,
        work: u64,
        subject: &Option<String>,
        progress: &(dyn Fn(&Shrunk) + Sync),
        observer: &dyn Observer,
    ) -> Option<Shrunk> {
        let task = Task {
            point: &case.point,
            seed: case.seed,
            others: if self.request.test.is_some() { SEEDS_IN_A_TEST } else { OTHERS },
            most_tries: MOST_TRIES,
            limits: Vec::new(),
        };
        let rules = Rules {
            work: Some(work),
            fixed: &self.fixed_paths(case),
            expected: self.swarm.unguaranteed(case),
            is_known: &|point, outcome| {
                self.known(point, outcome).is_some() || subject_of(point, outcome) != *subject
            },
            progress,
            is_stopped: &|| observer.is_stopped() || self.watch.is_stopped(),
        };
        let run = || guarded(case.point.simulation.as_ref(), case.seed);
        shrink::under(&task, rules, outcome.cloned().unwrap_or_else(run)).ok()
    }

    /// What the user has written stays, because a failure without it may have another cause.
    fn fixed_paths(&self, case: &DrawnCase) -> Vec<String> {
        let written = self.swarm.origin(case);
        let mut paths;
        if self.request.test.is_some() {
            paths = Vec::from_iter(origin::settings_of(written).into_iter().map(|(path, _)| path));
            paths.retain(|path| path != key::CLIENTS.path);
            for place in 0..written.simulation.setup().faults.len() {
                paths.push(format!("fault[{place}]"));
            }
        } else {
            paths = shrink::of_system(written, true);
            paths.retain(|path| !case.drawn.contains(path));
        }

        // No contract says how few nodes an expected property needs.
        if !self.swarm.unguaranteed(case).is_empty() {
            paths.push(key::NODES.path.to_owned());
        }
        paths
    }
}
