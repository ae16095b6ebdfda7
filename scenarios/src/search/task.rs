//! The search as tests use it: those of `synod-test`, and `synod test` for a file of machines.

pub mod summary;
pub(crate) mod words;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use records::guard::guarded;
use sim_core::machine::Evidence;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::simulation::Entry;
use sim_core::time::{Duration, Time};

use crate::base::edit::Edits;
use crate::base::stopwatch::Stopwatch;
use crate::base::{pool, registry};
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::search::policy::Policy;
use crate::search::shrink;
use crate::search::{
    Budget, Corpus, Display, FIRST_RUN, Finding, Observer, Report, Request, Search, TestModel,
    Watch,
};

/// What a test asks for.
#[non_exhaustive]
pub struct Task {
    /// The protocol.
    pub entry: &'static Entry,
    /// Words of the command line.
    pub settings: Vec<String>,
    /// The same for faults; `None` for all that the fault model allows.
    pub faults: Option<Vec<String>>,
    /// Where its cases are kept.
    pub folder: PathBuf,
    /// The number of runs, in place of the budget of work.
    pub runs: Option<u64>,
    /// The seed of the first.
    pub first_seed: u64,
    /// The real time after which shrinking ends, whatever is left of its budget.
    pub shrink_for: std::time::Duration,
    /// Hears of a failure as soon as it is saved, and of the progress of a long search.
    pub announce: fn(&str),
    /// Called once after each run that [`SearchResult::runs`] counts, before any other case is run. Returns what it has shown.
    pub after_run: fn() -> Evidence,
    /// How the lines of its progress begin.
    pub name: String,
    /// A failure with one of these texts in its message or its story does not end the search.
    pub known: Vec<String>,
    /// The work so far that events do not show, such as the system calls of programs. It must repeat.
    pub work: fn() -> u64,
    /// So much of that ends shrinking.
    pub shrinking_work: u64,
    /// The digests of the real files that have been read so far, by their paths. A saved case records them.
    pub files: fn() -> BTreeMap<String, String>,
}

impl Task {
    /// The default test of a protocol.
    pub const fn new(entry: &'static Entry) -> Self {
        Self {
            entry,
            settings: Vec::new(),
            faults: None,
            folder: PathBuf::new(),
            runs: None,
            first_seed: 0,
            shrink_for: std::time::Duration::MAX,
            announce: |_| {},
            after_run: Evidence::default,
            name: String::new(),
            known: Vec::new(),
            work: || 0,
            shrinking_work: u64::MAX,
            files: BTreeMap::new,
        }
    }
}

/// What a search has tried and found.
#[derive(Default)]
#[non_exhaustive]
pub struct SearchResult {
    /// Its runs.
    pub runs: u64,
    /// Those that reached a limit.
    pub undecided: u64,
    /// Their virtual time.
    pub simulated: Duration,
    /// For each kind of fault that a test can name, the runs in which it reached the code.
    pub faults: BTreeMap<&'static str, u64>,
    /// Whether those are the incidents of a job.
    pub has_job: bool,
    /// The kinds that this test has named.
    pub named: BTreeSet<&'static str>,
    /// The kept cases that were run.
    pub replayed: usize,
    /// What there is to say of those, and the failures that are known.
    pub notes: Vec<String>,
    /// Why a search without a failure is no pass.
    pub gaps: Vec<String>,
    /// What its runs of machines have shown.
    pub evidence: Evidence,
    /// The runs with faults during the start-up, if it has one.
    pub(crate) first_boots: Option<u64>,
    /// The number of the first case that it has not tried.
    pub next: u64,
    /// Each kept case that was run, with the digests that it has recorded; see [`Task::files`].
    pub files: Vec<(PathBuf, BTreeMap<String, String>)>,
    /// A run that fails.
    pub counterexample: Option<Counterexample>,
    /// Where two runs of one seed differ first.
    pub difference: Option<String>,
    /// Whether only the first of those differs, as when it has set a static.
    pub is_first_run_special: bool,
}

/// A run that fails.
#[non_exhaustive]
pub struct Counterexample {
    /// Its scenario.
    pub point: Point,
    /// How it ended.
    pub outcome: Outcome,
    /// How it was found.
    pub origin: String,
    /// Its nodes and faults in words.
    pub faults: String,
    /// Where it is kept, or why it is not.
    pub file: Result<PathBuf, String>,
}

impl Counterexample {
    /// Runs it again, with a trace.
    pub fn trace(&self) -> (Outcome, sim_core::trace::Trace) {
        let (again, trace) = self.point.simulation.trace(self.outcome.seed);
        (shrink::judged(again, std::slice::from_ref(&self.outcome.reason)), trace)
    }

    /// Runs it again, and returns the reason of whatever failure that has. That is of use after a change to its host.
    pub fn run_again(&self) -> Option<String> {
        let expected = std::slice::from_ref(&self.outcome.reason);
        let again = guarded(self.point.simulation.as_ref(), self.outcome.seed);
        Some(shrink::Failure::of(&shrink::judged(again, expected))?.reason)
    }

    fn new(point: Point, outcome: Outcome, origin: String, file: Result<PathBuf, String>) -> Self {
        let setup = point.simulation.setup();
        Self {
            faults: shrink::in_words(point.has_job(), setup.nodes, &setup.faults),
            point,
            outcome,
            origin,
            file,
        }
    }
}

/// Starts the one thread of a search, which knows only this protocol. Other tests have the other processors.
///
/// # Errors
/// When the system gives no thread.
pub fn spawn(entry: &'static Entry, work: impl FnOnce() + Send + 'static) -> Result<(), String> {
    let pool = pool::pool(1).map_err(|error| error.to_string())?;
    pool.spawn(move || {
        registry::confine(entry);
        work();
    });
    Ok(())
}

/// Runs a test, in a thread of [`spawn`].
///
/// # Errors
/// When a word or a kept case is invalid.
pub fn search(task: &Task) -> Result<SearchResult, String> {
    // The program `synod` knows nothing of a test.
    let is_useful = |line: &&str| !line.contains("synod explain");
    let plain = |error: String| Vec::from_iter(error.lines().filter(is_useful)).join("\n");
    let (scenario, kinds) = words::read(task).map_err(plain)?;
    let never = AtomicBool::new(false);
    let watch = Watch::start(&task.name, Display::Log(task.announce), None, &never);
    let mut client = Client::new(task, &watch);
    let report = client
        .search(&scenario, &Edits::default(), kinds.as_deref(), Budget::of_test(task.runs))
        .map_err(plain)?;
    Ok(client.found_in(report, &scenario, kinds.as_deref()))
}

/// Makes one run of a test with no faults but these. `changes` replace the settings with the same keys.
///
/// # Errors
/// When a word is invalid.
pub fn run_with_faults(
    task: &Task,
    changes: &[String],
    faults: &[String],
) -> Result<Outcome, String> {
    let key = |word: &str| {
        let path = word.split('=').next().unwrap_or_default();
        path.rsplit('.').next().unwrap_or_default().to_owned()
    };
    let mut calm = Task::new(task.entry);
    calm.settings.clone_from(&task.settings);
    calm.settings.retain(|word| changes.iter().all(|change| key(change) != key(word)));
    calm.settings.extend_from_slice(changes);
    calm.faults = Some(faults.to_vec());

    let (scenario, _) = words::read(&calm)?;
    Ok(guarded(scenario.points[0].simulation.as_ref(), 0))
}

/// The client of the search of a test.
pub(crate) struct Client<'a> {
    task: &'a Task,
    watch: &'a Watch<'a>,
    /// Hears of a finding before it is shrunk.
    pub(crate) keeps_evidence: Option<&'a mut (dyn FnMut(&Finding) + Send + Sync)>,
    /// The real time since a finding, and the work that had been done before it.
    shrinking: Option<(Stopwatch, u64)>,
    /// Whether the finding came before any fault and operation, as when a program cannot start.
    is_bare: bool,
}

impl Observer for Client<'_> {
    fn files(&self, point: &Point, evidence: &Evidence) -> BTreeMap<String, String> {
        let Some(programs) = point.simulation.programs() else { return (self.task.files)() };
        let digest = |name: &String| Some((name.clone(), programs.digest(name)?));
        let has_no_secret = |name: &&String| records::secrets::masked(name) == **name;
        evidence.real_files.iter().filter(has_no_secret).filter_map(digest).collect()
    }

    fn ran(&mut self) -> Evidence {
        (self.task.after_run)()
    }

    fn found(&mut self, finding: &Finding) {
        self.shrinking = Some((Stopwatch::start(), (self.task.work)()));
        self.is_bare = is_bare(&finding.run.case.point, &finding.run.outcome);
        if let Some(kept) = &finding.kept
            && let Ok(file) = &kept.file
            && !self.is_bare
        {
            let limit = match self.task.shrink_for {
                std::time::Duration::MAX => String::new(),
                time => format!(" for up to {time:?}"),
            };
            // The reason of a panic is compared without its numbers, so it is no text to show.
            let (failure, outcome) = (&kept.shrunk.failure, &finding.run.outcome);
            let is_panic = failure.verdict == Verdict::Panicked;
            let reason = if is_panic { &outcome.reason } else { &failure.reason };
            (self.task.announce)(&format!(
                "run {} fails ({}); saved as {}, and shrinking{limit}",
                finding.runs,
                reason.lines().next().unwrap_or_default(),
                file.display(),
            ));
        }
        self.keeps_evidence.iter_mut().for_each(|keep| keep(finding));
    }

    fn is_stopped(&self) -> bool {
        self.is_bare || self.is_out_of_time() || self.is_out_of_work()
    }
}

impl<'a> Client<'a> {
    pub(crate) const fn new(task: &'a Task, watch: &'a Watch<'a>) -> Self {
        Self { task, watch, keeps_evidence: None, shrinking: None, is_bare: false }
    }

    /// `kinds` are the only ones that are drawn.
    pub(crate) fn search(
        &mut self,
        scenario: &Scenario,
        edits: &Edits,
        kinds: Option<&[&str]>,
        budget: Budget,
    ) -> Result<Report, String> {
        let request = Request {
            scenario,
            edits,
            corpus: Corpus::exclusive(&self.task.folder),
            first: self.task.first_seed,
            budget,
            test: Some(TestModel { kinds, known: &self.task.known }),
        };
        let search = Search::new(&request, self.watch);
        if let Some(kind) = kinds.into_iter().flatten().find(|kind| !search.draws(kind)) {
            return Err(format!(
                "the search cannot draw `{kind}`: it is outside the fault model of this test"
            ));
        }

        let report = search.run(self);
        match report.replayed.invalid.first() {
            Some((file, reason)) => Err(format!(
                "{} cannot be replayed; correct or delete it: {reason}",
                file.display()
            )),
            None => Ok(report),
        }
    }

    /// The report in the terms of a test.
    pub(crate) fn found_in(
        &self,
        report: Report,
        scenario: &Scenario,
        kinds: Option<&[&'static str]>,
    ) -> SearchResult {
        let Report { replayed, tally, finding, difference, gaps, .. } = report;
        let mut notes = replayed.notes;
        let mut counterexample = finding.map(|finding| self.counterexample(finding));
        for saved in replayed.failing {
            if saved.is_known {
                notes.push(format!(
                    "{} still fails, which is known; so were {} runs that violate `{}`",
                    saved.file.display(),
                    tally.skipped.get(&saved.reason).unwrap_or(&0),
                    saved.reason
                ));
            } else if counterexample.is_none() {
                let origin = "A kept case".to_owned();
                counterexample =
                    Some(Counterexample::new(saved.point, saved.outcome, origin, Ok(saved.file)));
            }
        }
        for (text, count) in &tally.known {
            notes.push(format!(
                "{count} of {} runs failed with {text:?}, which is known",
                tally.runs
            ));
        }

        let (point, policy) = (&scenario.points[0], Policy::of(self.task.entry));
        let mut named = BTreeSet::from_iter(kinds.into_iter().flatten().copied());
        named.extend(point.simulation.setup().faults.iter().map(|spec| policy.name(&spec.fault)));
        let has_job = point.has_job();
        let mut faults = match has_job {
            true => BTreeMap::from_iter(Policy::names_of_job().map(|name| (name, 0))),
            false => BTreeMap::from_iter(policy.names().map(|name| (name, 0))),
        };
        faults.extend(tally.reached());
        let mut found = SearchResult {
            files: replayed.files,
            runs: tally.runs,
            next: tally.next,
            undecided: tally.undecided,
            simulated: tally.simulated,
            first_boots: (!has_job && !policy.start_up(point).is_zero())
                .then_some(tally.first_boots),
            evidence: tally.evidence,
            has_job,
            faults,
            named,
            gaps,
            replayed: replayed.count,
            notes,
            counterexample,
            is_first_run_special: difference
                .as_ref()
                .is_some_and(|text| text.starts_with(FIRST_RUN)),
            difference,
        };
        if found.gaps.is_empty() {
            found.gaps = summary::untested(&found);
        }
        found
    }

    fn is_out_of_time(&self) -> bool {
        let limit = self.task.shrink_for.as_secs_f64();
        self.shrinking.is_some_and(|(watch, _)| watch.seconds() >= limit)
    }

    fn is_out_of_work(&self) -> bool {
        let Task { work, shrinking_work, .. } = self.task;
        self.shrinking.is_some_and(|(_, before)| work() - before >= *shrinking_work)
    }

    fn counterexample(&self, Finding { run, runs, kept }: Finding) -> Counterexample {
        let mut origin = format!("Found in run {runs}");
        // No further run is made after an interruption.
        if self.watch.is_interrupted()
            && let Some(kept) = kept
        {
            let file = kept.file.map_err(|error| error.to_string());
            return Counterexample::new(run.case.point, run.outcome, origin, file);
        }
        let small = kept.as_ref().and_then(|kept| shrink::kept_point(&kept.shrunk));
        let Some((kept, small)) = kept.zip(small) else {
            return Counterexample::new(
                run.case.point,
                run.outcome,
                origin,
                Err("it does not repeat".to_owned()),
            );
        };

        if self.is_bare {
            origin += ", before any fault or operation";
        } else if self.watch.is_time_up() && !kept.shrunk.is_finished {
            origin += ", and partly shrunk until --max-time, to";
        } else if self.is_out_of_time() && !kept.shrunk.is_finished {
            origin += &format!(
                ", and partly shrunk; the clock stopped shrinking after {:?} (`shrink_for`), at",
                self.task.shrink_for
            );
        } else {
            origin += ", and shrunk to";
        }
        let outcome =
            kept.shrunk.failure.judge(guarded(small.simulation.as_ref(), kept.shrunk.after.seed));
        Counterexample::new(small, outcome, origin, kept.file.map_err(|error| error.to_string()))
    }
}

/// Whether slow runs would be spent on a case that has nothing to shrink.
fn is_bare(point: &Point, outcome: &Outcome) -> bool {
    let first_operation = Time::ZERO + point.simulation.workload().start;
    Policy::of(point.entry).is_slow(point)
        && point.simulation.setup().faults.is_empty()
        && outcome.breaches.first().is_some_and(|it| it.at < first_operation)
}
