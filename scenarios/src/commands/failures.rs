//! Stores the failures of a sweep in `failures/`: for each kind of failure the first run, as a
//! trace and as a diagram of the events before it, and on request the smallest scenario that
//! reproduces it.

use std::fs;
use std::path::{Path, PathBuf};

use records::guard::guarded;
use serde_json::{Value as Json, json};

use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::registry;
use crate::base::terminal::{Terminal, plural};
use crate::load::permit::{flag_for, is_withheld};
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::results::{ENGINE, Folder};
use crate::runs::run_file::{one_point, text_of};
use crate::search::shrink::{self, MOST_TRIES, OTHERS, Task, headline, regression_test, sentence};
use crate::tell::export::mermaid;
use crate::tell::reproduce::TracedRun;

pub(crate) use super::failure::Failure;
use super::outcome::with_options;
use super::quoted;
use super::shown::Shown;

/// How many failures are kept and told.
const KEPT: usize = 5;

/// Events of the longest run that a sweep keeps as a trace: to make one takes memory for all steps.
const MOST_EVENTS: u64 = 1_000_000;

/// The failures of a sweep: the first run of each sort, and how many there are in all.
#[derive(Default)]
pub(crate) struct Failures {
    pub(super) first: Vec<Failure>,
    count: u64,
    /// The events of all runs, failed or not.
    pub events: u64,
}

/// How far failures are shrunk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Shrinks {
    /// Not at all.
    Never,
    /// As far as it takes no more events than the sweep itself or `FEW_EVENTS`: a bound in events and
    /// not in seconds gives the same scenario on a slow machine as on a fast one.
    Briefly,
    /// Until nothing gets smaller.
    Fully,
}

/// Events that take some five seconds.
const FEW_EVENTS: u64 = 15_000_000;

impl Failures {
    /// Takes in a failure. They come in the order of their runs.
    pub(crate) fn add(&mut self, failure: Failure) {
        self.count += 1;
        if self.first.len() < KEPT && !self.first.iter().any(|known| known.is_like(&failure)) {
            self.first.push(failure);
        }
    }

    /// Keeps them in the folder of their sweep, in place of those that an earlier sweep kept there.
    /// What cannot be kept is said, and is no reason to lose anything else.
    pub(crate) fn keep<'a>(
        &'a self,
        store: &FailureStore<'a>,
        terminal: &Terminal,
    ) -> Vec<FailureReport<'a>> {
        let root = store.folder.dir().join("failures");
        // A command that executes no program could not make them again.
        if store.plan.points.iter().any(is_withheld) {
            return self
                .first
                .iter()
                .map(|failure| FailureReport { failure, kept: None })
                .collect();
        }
        let cleared = match fs::remove_dir_all(&root) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                let error = Error::io("remove", &root)(error);
                terminal.warn(&format!("cannot store the failures: {error}"));
                false
            }
            _ => true,
        };
        let told = |failure: &'a Failure| {
            let kept = cleared.then(|| store.keep(failure, &root, terminal)).flatten();
            FailureReport { failure, kept }
        };
        self.first.iter().map(told).collect()
    }

    /// The events of all runs, shared out among the failures that are kept.
    pub(crate) fn events_each(&self) -> u64 {
        self.events / self.first.len().max(1) as u64
    }

    /// How many there are beside those that are told.
    fn others(&self) -> u64 {
        self.count - self.first.len() as u64
    }
}

/// What keeps failures.
pub(crate) struct FailureStore<'a> {
    /// The plan of the sweep.
    pub plan: &'a Plan,
    /// Where it lies.
    pub folder: &'a Folder,
    /// How far failures are shrunk.
    pub shrinks: Shrinks,
    /// The events that shrinking each of them may take, if it is to be brief.
    pub events: u64,
    /// On how many threads.
    pub jobs: usize,
}

/// A failure, and what was kept of it.
pub(crate) struct FailureReport<'a> {
    failure: &'a Failure,
    kept: Option<Kept>,
}

/// What was kept of a failure.
struct Kept {
    trace: PathBuf,
    smaller: Option<Smaller>,
}

/// A smaller scenario that fails alike.
struct Smaller {
    file: PathBuf,
    sentence: String,
    headline: String,
}

impl FailureStore<'_> {
    fn has_other_version(&self) -> bool {
        let engines = crate::runs::plan_file::check(self.folder.dir()).unwrap_or_default();
        engines.iter().any(|engine| engine != ENGINE)
    }

    fn keep(&self, failure: &Failure, root: &Path, terminal: &Terminal) -> Option<Kept> {
        let (run, events) = (failure.run, failure.events);
        if events > MOST_EVENTS {
            let most = format!("the maximum is {MOST_EVENTS}");
            terminal.warn(&format!("cannot store run {run}: it has {events} events; {most}"));
            return None;
        }
        let dir = root.join(run.to_string());
        let trace = dir.join("trace.trace");
        let plan = self.plan;
        let (scenario, point) = (plan.scenario_of(failure.point), &plan.points[failure.point]);
        if !point.simulation.facts().is_repeatable {
            keep_logs(point, failure.seed, &dir, terminal);
            return None;
        }
        // A stored row of another version may stand for a run that this one does not make.
        let is_same = || guarded(point.simulation.as_ref(), failure.seed).events == events;
        if self.has_other_version() && !is_same() {
            terminal
                .note(&format!("run {run} has no trace: this version runs its seed differently"));
            return None;
        }
        if point.simulation.programs().is_some() {
            terminal.note(&format!("  repeating run {run} for its trace and its logs"));
        }
        let made = fs::create_dir_all(&dir).map_err(Error::io("create", &dir));
        let written = made
            .and_then(|()| write(scenario, point, failure.seed, &trace, &dir.join("diagram.mmd")));
        if let Err(error) = written {
            terminal.warn(&format!("cannot store run {run}: {error}"));
            // Half of it is of no use.
            let _ = fs::remove_dir_all(&dir);
            return None;
        }
        keep_logs(point, failure.seed, &dir, terminal);
        let tries = match self.shrinks {
            Shrinks::Never => 0,
            Shrinks::Briefly => {
                let each = events.max(1) * shrink::SEEDS_OF_A_TRY;
                // What went beyond the assumptions has its explanation, and is worth a tenth of the time.
                let is_bug = failure.shown.as_ref().is_some_and(|it| it.assumptions_held);
                (self.events.max(FEW_EVENTS) / if is_bug { each } else { each * 10 })
                    .min(MOST_TRIES)
            }
            Shrinks::Fully => MOST_TRIES,
        };
        // To start programs takes long, however few the events are.
        let is_quick = self.shrinks == Shrinks::Fully || point.simulation.facts().slowness == 1;
        let shrinks = tries > 0 && failure.shown.is_some() && is_quick;
        let smaller = shrinks.then(|| self.shrink(failure, point, &dir, tries, terminal));
        let smaller = smaller.transpose().unwrap_or_else(|error| {
            terminal.warn(&format!("cannot shrink run {run}: {error}"));
            None
        });
        Some(Kept { trace, smaller })
    }

    fn shrink(
        &self,
        failure: &Failure,
        point: &Point,
        dir: &Path,
        most_tries: u64,
        terminal: &Terminal,
    ) -> Result<Smaller, Error> {
        let (run, seed) = (failure.run, failure.seed);
        terminal.detail(&format!("  shrinking run {run}"));
        let limits = Vec::new();
        let task = Task { point, seed, others: OTHERS, most_tries, limits };
        let changed = |_| Error::Internal("the run passes when it is repeated".into());
        let shrunk = shrink::on_threads(&task, self.jobs, &|_, _| {})?.map_err(changed)?;
        if !shrunk.is_finished && (self.shrinks == Shrinks::Fully || terminal.is_verbose()) {
            let sweep = quoted(&self.folder.dir().to_string_lossy());
            let more = MOST_TRIES * if self.shrinks == Shrinks::Fully { 4 } else { 1 };
            terminal.warn(&format!("stopped shrinking after {} tries", shrunk.tries));
            terminal.next(&format!(
                "synod shrink {sweep} --run {run} --tries {more}{}",
                flag_for([point])
            ));
        }
        let (file, text) = (dir.join("shrunk.toml"), regression_test(point, seed, &shrunk, None));
        let case = match point.simulation.programs() {
            Some(_) => {
                let edits = PlanFile::read(self.folder.dir())?.edits();
                let (unwritten, scenario) = (
                    shrink::regression(point, seed, &shrunk, None),
                    self.plan.scenario_of(failure.point),
                );
                super::shrink::case_text(unwritten, &file, scenario, point, &edits)
            }
            None => text.clone(),
        };
        crate::base::text_file::store(&file, crate::load::moved::stored_in(&file, &case))?;
        let (scenario, point) = one_point(&text).map_err(Error::Internal)?;
        let (trace, diagram) = (dir.join("shrunk.trace"), dir.join("shrunk.mmd"));
        write(&scenario, &point, shrunk.after.seed, &trace, &diagram)?;
        Ok(Smaller { file, sentence: sentence(&shrunk.after), headline: headline(&shrunk) })
    }
}

/// Writes a file for each node with its standard error, if the nodes are programs.
fn keep_logs(point: &Point, seed: u64, dir: &Path, terminal: &Terminal) {
    if let Some(programs) =
        point.simulation.programs().filter(|_| point.simulation.facts().is_repeatable)
    {
        return match programs.export(seed, dir) {
            Ok(has_strict_loss) => {
                let folder = quoted(&dir.to_string_lossy());
                terminal.note(&format!("logs     {folder}, with each disk and the history"));
                if has_strict_loss {
                    terminal.warn(
                        "a power failure of this run has lost data on a disk that keeps only what POSIX promises. To see \
                         whether the failure depends on that, add file_system=common",
                    );
                }
            }
            Err(error) => {
                terminal.warn(&format!("cannot store the logs and disks of the machines: {error}"));
            }
        };
    }
    let logs = crate::load::program::logs(point.simulation.as_ref(), seed);
    let written = logs.iter().try_for_each(|(node, log)| {
        fs::create_dir_all(dir).map_err(Error::io("create", dir))?;
        crate::base::text_file::store(&dir.join(format!("{node}.log")), log)
    });
    match written {
        Err(error) => terminal.warn(&format!("cannot store the logs of the nodes: {error}")),
        Ok(()) if logs.is_empty() => {}
        Ok(()) => terminal.note(&format!("logs     {}/n*.log", quoted(&dir.to_string_lossy()))),
    }
}

/// Makes a run, and writes its trace and the diagram of what led to its first violation.
fn write(
    scenario: &Scenario,
    point: &Point,
    seed: u64,
    to: &Path,
    diagram: &Path,
) -> Result<(), Error> {
    let run = TracedRun::of(point, seed)?;
    let shown = Shown { scenario, point, run: &run };
    shown.file(text_of(scenario, point, seed)?)?.save(to)?;
    let trace = run.excerpt(point)?.trace;
    // Without a diagram the trace is worth as much.
    let Ok(drawn) = mermaid::failure(&run.outcome, &trace) else { return Ok(()) };
    let drawn = format!("%% {}\n{drawn}", shown.stamp());
    crate::base::text_file::store(diagram, drawn)
}

/// What people are told of the failures of a sweep.
pub(crate) fn lines(
    failures: &Failures,
    told: &[FailureReport<'_>],
    plan: &Plan,
    folder: &Folder,
    edits: &Edits,
) -> Vec<String> {
    let (program, sweep) = (registry::program(), quoted(&folder.dir().to_string_lossy()));
    let (mut lines, allow) = (Vec::new(), flag_for(&plan.points));
    for FailureReport { failure, kept } in told {
        lines.push(failure.line(plan));
        if !failure.witness.is_empty() {
            let witness = with_options(&failure.witness, &plan.points[failure.point], failure.seed);
            lines.push(format!("      {}", crate::base::diagnostic::clean(&witness)));
        }
        let Some(Kept { trace, smaller }) = kept else {
            let (scenario, point) = (plan.scenario_of(failure.point), &plan.points[failure.point]);
            let command =
                crate::tell::reproduce::trace_command(scenario, point, edits, failure.seed);
            lines.push(format!("      trace   {command}"));
            continue;
        };
        let trace = quoted(&trace.to_string_lossy());
        lines.push(format!("      repro   {program} replay {trace}{allow}"));
        match smaller {
            Some(Smaller { file, sentence, headline }) => lines.extend([
                format!("      shrunk  {sentence}"),
                format!("              {headline}"),
                // A case of real programs names its scenario by a relative path, so a copy would lose it.
                match plan.points[failure.point].simulation.programs() {
                    Some(_) => format!(
                        "      test    {program} shrink {} -o case.toml",
                        quoted(&file.to_string_lossy())
                    ),
                    None => format!("      test    cp {} tests/", quoted(&file.to_string_lossy())),
                },
            ]),
            None if failure.shown.is_some() => {
                let run = failure.run;
                lines.push(format!("      small   {program} shrink {sweep} --run {run}{allow}"));
            }
            None => {}
        }
    }
    if failures.others() > 0 {
        let more = failures.others();
        lines.push(format!("  … and {more} more run{} in failures.csv", plural(more)));
    }
    lines
}

/// The first failure that was made small, as a file that can be kept as a test.
pub(super) fn smallest<'a>(told: &'a [FailureReport<'_>]) -> Option<&'a Path> {
    told.iter().find_map(|it| Some(it.kept.as_ref()?.smaller.as_ref()?.file.as_path()))
}

/// The same for programs.
pub(crate) fn json(told: &[FailureReport<'_>]) -> Json {
    let one = |FailureReport { failure, kept }: &FailureReport<'_>| {
        let smaller = kept.as_ref().and_then(|kept| kept.smaller.as_ref());
        json!({
            "run": failure.run,
            "point": failure.point,
            "seed": failure.seed,
            "seed_text": failure.seed.to_string(),
            "verdict": failure.verdict.word(),
            "what": failure.what,
            "witness": failure.witness,
            "trace": kept.as_ref().map(|kept| &kept.trace),
            "shrunk": smaller.map(|smaller| &smaller.file),
            "left": smaller.map(|smaller| &smaller.sentence),
        })
    };
    told.iter().map(one).collect()
}
