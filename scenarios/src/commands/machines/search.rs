//! The search of `synod test` for a file of machines, and what it tells.

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::AtomicBool;

use sim_core::machine::Programs;
use sim_core::progress::Probe;
use sim_core::time::Duration;

use super::folder::{self, FAILURE, FailureFolder};
use crate::base::diagnostic::{clean, quoted};
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::registry::program;
use crate::base::seeds::Seeds;
use crate::base::status::Status;
use crate::base::stopwatch::Stopwatch;
use crate::base::text_file;
use crate::findings::evaluate::Answer;
use crate::load::case::{self, KEPT};
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::output::screen::typed;
use crate::output::suite::{Suite, SuiteCase};
use crate::runs::plan::Plan;
use crate::search::policy::Policy;
use crate::search::task::{Client, Counterexample, SearchResult, Task, summary, words};
use crate::search::{Budget, Display, Finding, Watch};
use crate::tell::failure::{self, Style};

/// The runs of a job. Each has other incidents, and a slow one needs them all.
const RUNS_OF_A_JOB: u64 = 100;

const STORY: &str = "story.txt";

const CAUSES: &str = "A program differs between runs if a real file or folder that it reads has changed, if it uses the \
processor's entropy (`rdrand`), or if it counts the rounds of a loop that waits for another thread.";

/// What the command line asks of a search.
pub(crate) struct Options<'a> {
    /// The numbers of the cases, in place of those of the file.
    pub(crate) seeds: Option<&'a Seeds>,
    /// The number of the first case, and the budget in place of that of a test.
    pub(crate) extent: Option<(u64, Budget)>,
    pub(crate) max_time: Option<Duration>,
    /// What it has laid over the file.
    pub(crate) edits: &'a Edits,
    pub(crate) is_quick: bool,
    pub(crate) is_quiet: bool,
    pub(crate) display: Display,
    /// Where the folder of a failure goes.
    pub(crate) out: &'a Path,
    pub(crate) interrupted: &'a AtomicBool,
}

/// What a search has found.
pub(crate) struct Searched {
    pub(crate) suite: Suite,
    /// The same for people.
    pub(crate) text: String,
    pub(crate) warnings: Vec<String>,
    /// The number of the first case that was not tried.
    pub(crate) next: u64,
    /// The run that fails, and the folder that waits for its evidence.
    failure: Option<(Counterexample, FailureFolder)>,
}

impl Searched {
    pub(crate) fn status(&self) -> Status {
        Status::of_code(self.suite.code).expect("a search ends with a verdict")
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.status() > Status::Undecided
    }

    /// Writes the folder of its failure. That is left until the verdict has been told, which must not depend on a disk.
    pub(crate) fn write_folder(&mut self) -> Result<(), Error> {
        let Some((Counterexample { point, outcome, .. }, folder)) = self.failure.take() else {
            return Ok(());
        };
        folder.fill(|dir| write_evidence(&point, outcome.seed, dir))
    }
}

/// Writes the logs of a run, and then its story, which takes another run.
fn write_evidence(point: &Point, seed: u64, dir: &Path) -> Result<(), Error> {
    programs(point).export(seed, dir).map_err(Error::io("write", dir))?;

    let probe = Probe::attached().unwrap_or_default();
    let Some((again, trace)) = probe.watch(|| point.simulation.trace(seed)) else { return Ok(()) };
    let style = Style { is_whole: true, ..style(point, "") };
    let parts = failure::of_run(&again, &trace.steps, point.simulation.setup().nodes, &style);
    text_file::store(&dir.join(STORY), parts.join("\n\n") + "\n")
}

/// Whether `test` searches this scenario. A case that a search or a sweep has saved is only run.
pub(crate) fn is_searched(plan: &Plan) -> bool {
    let point = &plan.points[0];
    let is_fresh = !point.derived.is_stored && !point.has(key::FOUND);
    point.simulation.programs().is_some() && is_fresh
}

/// Whether a file that is searched is also swept. A search draws its own faults, and so cannot judge limits.
pub(crate) fn is_swept(point: &Point) -> bool {
    point.has(key::EXPECT)
}

fn programs(point: &Point) -> &dyn Programs {
    point.simulation.programs().expect("it is a file of machines")
}

/// How the stories of this point are told.
pub(crate) fn style(point: &Point, whole: &str) -> Style<'static> {
    Style {
        is_of_machines: true,
        has_job: point.has_job(),
        has_clients: programs(point).has_clients(),
        names: point.names(),
        whole: whole.to_owned(),
        causes: CAUSES.to_owned(),
        ..Style::default()
    }
}

fn task(
    scenario: &Scenario,
    options: &Options<'_>,
) -> Result<(Task, Option<Vec<&'static str>>), Error> {
    let point = &scenario.points[0];
    let search = programs(point).search();
    let invalid =
        |text: String| Error::Invalid(format!("error: {}: {text}", clean(&scenario.shown)));

    let mut task = Task::new(point.entry);
    task.name = clean(&scenario.name);
    task.folder = Path::new(&scenario.shown).with_extension(KEPT);
    task.known = search.known.unwrap_or_default();
    if task.known.iter().any(|text| text.trim().is_empty()) {
        return Err(invalid(
            "an empty text in `search.known` would mark every failure as known".to_owned(),
        ));
    }
    if !options.is_quiet {
        task.announce = |line| _ = writeln!(std::io::stderr(), "{line}");
    }
    let has_job = point.has_job();
    (task.first_seed, task.runs) = match options.seeds {
        Some(seeds) if (0..seeds.len()).any(|at| seeds.get(at) != seeds.get(0) + at) => {
            let message = "a search takes its cases in a row";
            return Err(Error::usage(message, "--seeds 100..200"));
        }
        Some(seeds) => (seeds.get(0), Some(seeds.len())),
        None => (0, written_runs(point).or(has_job.then_some(RUNS_OF_A_JOB))),
    };

    let named = search.faults;
    let all = match has_job {
        true => Vec::from_iter(Policy::names_of_job()),
        false => Vec::from_iter(Policy::of(point.entry).names()),
    };
    let mut kinds = Vec::new();
    for name in named.iter().flatten() {
        let Some(kind) = all.iter().find(|kind| *kind == name) else {
            let (name, help) = (clean(name), words::advice(name, &all));
            return Err(invalid(format!(
                "`{name}` in `search.faults` is no kind of fault; {help}"
            )));
        };
        kinds.push(*kind);
    }
    Ok((task, named.map(|_| kinds)))
}

/// The number of runs that a file of machines gives its search.
pub(crate) fn written_runs(point: &Point) -> Option<u64> {
    point.simulation.programs()?.search().runs
}

/// Replays the kept cases of a file, searches, and keeps what fails. It runs on the threads of the caller's pool.
pub(crate) fn search(scenario: &Scenario, options: &Options<'_>) -> Result<Searched, Error> {
    let (mut task, kinds) = task(scenario, options)?;
    let mut budget = Budget::of_file(task.runs);
    if options.is_quick && options.seeds.is_none() {
        (budget.work, budget.cases) = (budget.work / 10, budget.cases.div_ceil(10));
    }
    options.extent.into_iter().for_each(|extent| (task.first_seed, budget) = extent);

    let watch = Watch::start(&task.name, options.display, options.max_time, options.interrupted);
    // The runs that tell a failure may outlast the time of the search, but no interruption.
    let mut searched = None;
    let stopwatch = Stopwatch::start();
    crate::runs::watch::watched(1, options.interrupted, &|_| {}, |probes| {
        probes[0].watch(|| {
            searched =
                Some(search_and_tell(scenario, &task, kinds.as_deref(), budget, &watch, options));
        });
    });

    let mut searched = searched.expect("the search was made")?;
    searched.suite.seconds = stopwatch.seconds();
    Ok(searched)
}

fn search_and_tell(
    scenario: &Scenario,
    task: &Task,
    kinds: Option<&[&'static str]>,
    budget: Budget,
    watch: &Watch<'_>,
    options: &Options<'_>,
) -> Result<Searched, Error> {
    // Shrinking can take many minutes. An error of this folder is told when it is written again.
    let mut early = None;
    let mut keep_evidence = |Finding { run, kept, .. }: &Finding| {
        let (case, seed) =
            (kept.as_ref().and_then(|kept| kept.file.as_deref().ok()), run.case.seed);
        if let Ok(folder) = FailureFolder::claim(options.out, scenario, FAILURE, case, seed) {
            let dir = folder.dir.clone();
            early =
                folder.fill(|dir| write_evidence(&run.case.point, seed, dir)).ok().map(|()| dir);
        }
        early.iter().for_each(|dir| (task.announce)(&format!("its logs are in {}", dir.display())));
    };
    let mut client = Client::new(task, watch);
    client.keeps_evidence = Some(&mut keep_evidence);

    let invalid =
        |text: String| Error::Invalid(format!("error: {}: {text}", clean(&scenario.shown)));
    let report = client.search(scenario, options.edits, kinds, budget).map_err(invalid)?;
    let status = report.status();
    let cancelled = report
        .cancelled
        .as_ref()
        .filter(|_| matches!(status, Status::Interrupted | Status::Undecided));
    let of_cancelled =
        folder::keep_cancelled(options.out, scenario, cancelled.map(|case| &case.point));
    let found = client.found_in(report, scenario, kinds);
    let status = if status.passes() && !found.gaps.is_empty() { Status::Undecided } else { status };

    // A limit of the real machine is no finding, since it would not repeat.
    for point in &scenario.points {
        if let Err(reason) = programs(point).admit() {
            let own = found.counterexample.as_ref().filter(|case| case.origin.starts_with("Found"));
            own.and_then(|case| case.file.as_ref().ok()).map(fs::remove_file);
            return Err(invalid(reason));
        }
    }

    let mut searched = Searched {
        suite: Suite { code: status.code(), ..suite(scenario, task, &found) },
        text: String::new(),
        warnings: found.notes.clone(),
        next: found.next,
        failure: None,
    };
    if found.counterexample.is_some() || found.difference.is_some() {
        tell_failure(&mut searched, scenario, found, options, watch, early.as_deref());
    } else {
        tell_pass(&mut searched, scenario, &found);
        searched.text.extend(of_cancelled.map(|line| format!("\n{line}")));
        if status.passes() {
            let removed = folder::remove(options.out, scenario);
            searched.warnings.extend(removed.err().map(|it| it.to_string()));
        }
    }
    Ok(searched)
}

fn suite(scenario: &Scenario, task: &Task, found: &SearchResult) -> Suite {
    Suite {
        name: scenario.name.clone(),
        shown: scenario.shown.clone(),
        text: String::new(),
        points: scenario.points.len(),
        seeds: Seeds::Range(task.first_seed, found.next.max(task.first_seed)).to_string(),
        runs: found.runs,
        least_runs: found.runs,
        failures: found.counterexample.is_some().into(),
        seconds: 0.0,
        code: 0,
        cases: Vec::new(),
    }
}

fn case(claim: &str, answer: Answer, found: String) -> SuiteCase {
    let (claim, point) = (claim.to_owned(), (0, "search".to_owned()));
    SuiteCase {
        claim,
        point,
        answer,
        found,
        place: None,
        seeds: Vec::new(),
        witness: None,
        repro: None,
    }
}

/// The command that shows the run of a kept case as this test has made it.
fn trace_command(file: &Path, seed: u64, edits: &Edits) -> String {
    let mut words = vec![format!("{} trace {}", program(), quoted(&file.to_string_lossy()))];
    if let Ok(Some(case)) = text_file::read(file).and_then(|text| case::Case::read(file, &text)) {
        let first =
            case.seeds.parse::<Seeds>().ok().filter(|it| !it.is_empty()).map(|it| it.get(0));
        words.extend((first != Some(seed)).then(|| format!("--seed {seed}")));
        if !case.has_words_of(edits) {
            // The case has its own faults.
            let is_setting = |edit: &&Edit| edit.path().starts_with("protocol.");
            words.push(typed(
                std::iter::empty(),
                &Edits::of(edits.set.iter().filter(is_setting).cloned()),
            ));
        }
    }
    words.join(" ").trim_end().to_owned()
}

/// `early` is the folder that has the evidence of the failure as it was found.
fn tell_failure(
    searched: &mut Searched,
    scenario: &Scenario,
    found: SearchResult,
    options: &Options<'_>,
    watch: &Watch<'_>,
    early: Option<&Path>,
) {
    let seed = found.counterexample.as_ref().map_or(0, |case| case.outcome.seed);
    let trace = |file: &Path| trace_command(file, seed, options.edits);
    let kept = found.counterexample.as_ref().map(|case| case.file.as_deref().ok());
    let claim =
        || kept.map(|case| FailureFolder::claim(options.out, scenario, FAILURE, case, seed));
    let describe = |dir: Result<&Path, &Error>| match dir {
        Ok(dir) => (format!("folder  {}", dir.display()), dir.join(STORY).display().to_string()),
        Err(error) => (format!("no folder: {error}"), "-o DIR".to_owned()),
    };

    // That folder stays as it is until the story of the smaller case has been told.
    let mut claimed = if early.is_none() && !watch.is_interrupted() { claim() } else { None };
    let dir = early.map(Ok).or(claimed.as_ref().map(|it| it.as_ref().map(|folder| &*folder.dir)));
    let (of_folder, whole) = dir.map(describe).unwrap_or_default();

    let next = |file: &Path| format!("{of_folder}\nnext    {}", trace(file));
    let diagnose = |case: &Counterexample, _| programs(&case.point).diagnose(case.outcome.seed);
    let mut style = style(&scenario.points[0], &whole);
    (style.next, style.diagnose) = (&next, &diagnose);

    let told = (!watch.is_interrupted()).then(|| failure::message(&found, &style));
    let mut text = match (told.filter(|_| !watch.is_interrupted()), &found.counterexample) {
        (None, Some(case)) => failure::without_events(case, &style),
        (told, _) => told
            .flatten()
            .or_else(|| failure::message(&found, &style))
            .expect("something has failed"),
    };
    if early.is_some() && !watch.is_interrupted() {
        claimed = claim();
    }
    if kept == Some(None) {
        text += &format!("\n{of_folder}");
    }
    for (file, digests) in &found.files {
        let is_changed = |(name, then): &(&String, &String)| {
            programs(&scenario.points[0]).digest(name).as_ref() != Some(then)
        };
        let changed = Vec::from_iter(
            digests.iter().filter(is_changed).map(|(name, _)| name.as_str()).take(20),
        );
        if !changed.is_empty() {
            text += &format!(
                "\nnote: these real files have changed since {} was saved: {}",
                file.display(),
                changed.join(", ")
            );
        }
    }

    let mut failed = case("runs repeat", Answer::Holds, "two runs of one seed differ".to_owned());
    if let Some(Counterexample { outcome, file, .. }) = &found.counterexample {
        failed.claim = outcome
            .breaches
            .iter()
            .find(|it| it.property == outcome.reason)
            .map_or("no panic", |it| it.property)
            .to_owned();
        failed.found = text.lines().next().unwrap_or_default().to_owned();
        (failed.seeds, failed.repro) = (vec![outcome.seed], file.as_deref().ok().map(trace));
    }

    (failed.answer, failed.witness) = (Answer::Broken(searched.suite.code), Some(text.clone()));
    searched.suite.cases.push(failed);
    searched.text = format!("FAIL {}: {text}", clean(&scenario.name));
    searched.failure = found.counterexample.zip(claimed.and_then(Result::ok));
}

fn tell_pass(searched: &mut Searched, scenario: &Scenario, found: &SearchResult) {
    let SearchResult { runs, undecided, replayed, simulated, ref evidence, .. } = *found;
    let (suite, mut checked) = (&mut searched.suite, Vec::new());
    for (name, _) in evidence.goals.iter().filter(|(_, goal)| goal.is_reached) {
        suite.cases.push(case(name, Answer::Holds, format!("no violation in {runs} runs")));
        checked.push(name.as_str());
    }
    for gap in &found.gaps {
        let goal = evidence.goals.iter().find(|(_, goal)| gap.ends_with(&goal.if_missed));
        suite.cases.push(case(
            goal.map_or("the search decides", |it| it.0),
            Answer::Open,
            gap.clone(),
        ));
    }
    if replayed > 0 {
        suite.cases.push(case("kept cases", Answer::Holds, format!("{replayed} pass")));
    }

    let (missing, checked) =
        (Vec::from_iter(found.gaps.iter().map(|gap| format!("  {gap}"))), checked.join(", "));
    let name = clean(&scenario.name);
    let details = summary::details(found, style(&scenario.points[0], "").has_clients);
    let time = std::time::Duration::from_nanos(simulated.as_nanos());
    let mut lines = match missing.is_empty() {
        true => vec![format!("PASS {name}: no violation")],
        false => [vec![format!("UNDECIDED {name}: no violation, but")], missing].concat(),
    };
    lines.extend((!checked.is_empty()).then(|| format!("checked: {checked}")));
    lines.push(format!("runs: {runs} ({undecided} undecided), virtual time: {time:.0?}, kept cases: {replayed}{details}"));
    searched.text = lines.join("\n");

    searched.warnings.extend(
        (undecided > 0 && undecided * 2 <= runs).then(|| summary::undecided(undecided, runs)),
    );
    searched.warnings.extend(summary::warnings(found));
    searched.warnings.extend(evidence.notes.iter().cloned());
}
