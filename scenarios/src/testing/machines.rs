//! The search of `synod test` for a file of machines, and what it tells.

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use serde_json::json;
use sim_core::machine::{Evidence, Programs};
use sim_core::outcome::Verdict;

use super::folder::{self, FailureFolder};
use super::story::{self, Style};
use super::{Counterexample, Found, Task, run_on, summary, words};
use crate::base::diagnostic::{clean, quoted};
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::registry::program;
use crate::base::seeds::Seeds;
use crate::base::status::Status;
use crate::base::stopwatch::Stopwatch;
use crate::base::text_file;
use crate::debug::policy::Policy;
use crate::findings::evaluate::{Answer, verdict_code, worst};
use crate::load::case::{self, KEPT};
use crate::load::draft::provenance::Provenance;
use crate::load::machines::incidents;
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::output::screen::typed;
use crate::output::suite::{Case, Suite};
use crate::runs::plan::Plan;

const RUNS: u64 = 100;

const STORY: &str = "story.txt";

const CAUSES: &str = "A program differs between runs if a real file or folder that it reads has changed, if it uses the \
processor's entropy (`rdrand`), or if it counts the rounds of a loop that waits for another thread.";

/// What the command line asks of a search.
pub(crate) struct Options<'a> {
    /// The numbers of the cases, in place of those of the file.
    pub(crate) seeds: Option<&'a Seeds>,
    /// What it has laid over the file.
    pub(crate) edits: &'a Edits,
    pub(crate) is_quick: bool,
    pub(crate) is_quiet: bool,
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
    /// The run that fails, and the folder that waits for its evidence.
    failure: Option<(Counterexample, FailureFolder)>,
}

impl Searched {
    /// Writes the folder of its failure. That is left until the verdict has been told, which must not depend on a disk.
    pub(crate) fn write_folder(&mut self) -> Result<(), Error> {
        let Some((Counterexample { point, outcome, .. }, folder)) = self.failure.take() else {
            return Ok(());
        };
        folder.fill(|dir| {
            let style = Style { is_whole: true, ..style(&point, "") };
            let (again, trace) = point.simulation.trace(outcome.seed);
            let parts = story::of_run(&again, &trace.steps, point.simulation.setup().nodes, &style);
            text_file::store(&dir.join(STORY), parts.join("\n\n") + "\n")?;
            programs(&point).export(outcome.seed, dir).map_err(Error::io("write", dir))
        })
    }
}

/// Whether `test` searches this scenario. A case that a search or a sweep has saved is only run.
pub(crate) fn is_searched(plan: &Plan) -> bool {
    let point = &plan.points[0];
    let is_fresh =
        point.derived.provenance == Provenance::Fresh && point.document().get("found").is_none();
    point.simulation.programs().is_some() && is_fresh
}

fn programs(point: &Point) -> &dyn Programs {
    point.simulation.programs().expect("it is a file of machines")
}

/// How the stories of this point are told.
pub(crate) fn style(point: &Point, whole: &str) -> Style<'static> {
    Style {
        is_of_machines: true,
        has_job: programs(point).incident_kinds().is_some(),
        has_clients: json!(point.simulation.config())["client"].is_object(),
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
    let search = json!(point.simulation.config())["search"].take();
    let invalid =
        |text: String| Error::Invalid(format!("error: {}: {text}", clean(&scenario.shown)));
    let texts = |key: &str| serde_json::from_value::<Vec<String>>(search[key].clone()).ok();

    let mut task = Task::new(point.entry);
    task.name = clean(&scenario.name);
    task.folder = Path::new(&scenario.shown).with_extension(KEPT);
    task.known = texts("known").unwrap_or_default();
    if task.known.iter().any(|text| text.trim().is_empty()) {
        return Err(invalid(
            "an empty text in `search.known` would mark every failure as known".to_owned(),
        ));
    }
    if !options.is_quiet {
        task.announce = |line| _ = writeln!(std::io::stderr(), "{line}");
    }
    (task.first_seed, task.runs) = match options.seeds {
        Some(seeds) if (0..seeds.len()).any(|at| seeds.get(at) != seeds.get(0) + at) => {
            let message = "a search takes its cases in a row";
            return Err(Error::usage(message, "--seeds 100..200"));
        }
        Some(seeds) => (seeds.get(0), seeds.len()),
        None if options.is_quick => (0, search["runs"].as_u64().unwrap_or(RUNS).div_ceil(10)),
        None => (0, search["runs"].as_u64().unwrap_or(RUNS)),
    };

    // As in a test in Rust, a file that writes its faults gets no others unless it names them.
    let written = &point.simulation.setup().faults;
    let has_written = !written.is_empty() || !incidents(&point.resolved()).is_empty();
    let named = texts("faults").or_else(|| has_written.then(Vec::new));
    let all = match programs(point).incident_kinds() {
        Some(kinds) => kinds.to_vec(),
        None => Vec::from_iter(Policy::of(point.entry).names()),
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
    task.faults = named.map(|names| {
        names.into_iter().chain(written.iter().map(|spec| json!(spec).to_string())).collect()
    });
    let kinds = task.faults.is_some().then_some(kinds);
    Ok((task, kinds))
}

/// Replays the kept cases of a file, searches, and keeps what fails. It runs on the threads of the caller's pool.
pub(crate) fn search(scenario: &Scenario, options: &Options<'_>) -> Result<Searched, Error> {
    let (task, kinds) = task(scenario, options)?;
    let watch = Stopwatch::start();
    let invalid =
        |text: String| Error::Invalid(format!("error: {}: {text}", clean(&scenario.shown)));
    let (found, evidence) =
        run_on((scenario, options.edits), kinds, &task, options.interrupted).map_err(invalid)?;

    // A limit of the real machine is no finding, since it would not repeat.
    for point in &scenario.points {
        if let Err(reason) = programs(point).admit() {
            let own = found.counterexample.as_ref().filter(|case| case.origin.starts_with("Found"));
            own.and_then(|case| case.file.as_ref().ok()).map(fs::remove_file);
            return Err(invalid(reason));
        }
    }

    let mut searched = Searched {
        suite: suite(scenario, &task, &found),
        text: String::new(),
        warnings: found.notes.clone(),
        failure: None,
    };
    if found.counterexample.is_some() || found.difference.is_some() {
        tell_failure(&mut searched, scenario, found, options);
    } else {
        let draws_faults = task.faults.as_ref().is_none_or(|faults| !faults.is_empty());
        let is_interrupted = options.interrupted.load(Relaxed);
        tell_pass(&mut searched, scenario, (&found, &evidence), [draws_faults, is_interrupted]);
        if searched.suite.code == 0 {
            searched
                .warnings
                .extend(folder::remove(options.out, scenario).err().map(|it| it.to_string()));
        }
    }
    searched.suite.seconds = watch.seconds();
    Ok(searched)
}

fn suite(scenario: &Scenario, task: &Task, found: &Found) -> Suite {
    Suite {
        name: scenario.name.clone(),
        shown: scenario.shown.clone(),
        text: String::new(),
        points: scenario.points.len(),
        seeds: Seeds::Range(task.first_seed, task.first_seed.saturating_add(task.runs)).to_string(),
        runs: found.runs,
        least_runs: found.runs,
        failures: found.counterexample.is_some().into(),
        seconds: 0.0,
        code: 0,
        cases: Vec::new(),
    }
}

fn case(claim: &str, answer: Answer, found: String) -> Case {
    let (claim, point) = (claim.to_owned(), (0, "search".to_owned()));
    Case { claim, point, answer, found, place: None, seeds: Vec::new(), witness: None, repro: None }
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

fn tell_failure(searched: &mut Searched, scenario: &Scenario, found: Found, options: &Options<'_>) {
    let seed = found.counterexample.as_ref().map_or(0, |case| case.outcome.seed);
    let kept = found.counterexample.as_ref().map(|case| case.file.as_deref().ok());
    let claimed = kept.map(|case| FailureFolder::claim(options.out, scenario, case, seed));
    let (of_folder, whole) = match &claimed {
        Some(Ok(folder)) => (
            format!("folder  {}", folder.dir.display()),
            folder.dir.join(STORY).display().to_string(),
        ),
        Some(Err(error)) => (format!("no folder: {error}"), "-o DIR".to_owned()),
        None => Default::default(),
    };

    let trace = |file: &Path| trace_command(file, seed, options.edits);
    let next = |file: &Path| format!("{of_folder}\nnext    {}", trace(file));
    let diagnose = |case: &Counterexample, _| programs(&case.point).diagnose(case.outcome.seed);
    let mut style = style(&scenario.points[0], &whole);
    (style.next, style.diagnose) = (&next, &diagnose);

    let mut text = story::failure(&found, &style).expect("something has failed");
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
    let mut codes =
        Vec::from_iter(found.difference.as_ref().map(|_| verdict_code(Verdict::Nondeterministic)));
    if let Some(Counterexample { outcome, file, .. }) = &found.counterexample {
        codes.push(verdict_code(outcome.verdict));
        failed.claim = outcome
            .breaches
            .iter()
            .find(|it| it.property == outcome.reason)
            .map_or("no panic", |it| it.property)
            .to_owned();
        failed.found = text.lines().next().unwrap_or_default().to_owned();
        (failed.seeds, failed.repro) = (vec![outcome.seed], file.as_deref().ok().map(trace));
    }

    searched.suite.code = worst(codes);
    (failed.answer, failed.witness) = (Answer::Broken(searched.suite.code), Some(text.clone()));
    searched.suite.cases.push(failed);
    searched.text = format!("FAIL {}: {text}", clean(&scenario.name));
    searched.failure = found.counterexample.zip(claimed.and_then(Result::ok));
}

fn tell_pass(
    searched: &mut Searched,
    scenario: &Scenario,
    (found, evidence): (&Found, &Evidence),
    [draws_faults, is_interrupted]: [bool; 2],
) {
    let Found { runs, undecided, replayed, simulated, .. } = *found;
    let suite = &mut searched.suite;
    for (name, goal) in &evidence.goals {
        suite.cases.push(match goal.is_reached {
            true => case(name, Answer::Holds, format!("no violation in {runs} runs")),
            false => case(name, Answer::Open, format!("in {runs} runs, {}", goal.if_missed)),
        });
    }

    let of_undecided = format!(
        "{undecided} of {runs} runs were undecided: they had too many events, or too many open operations"
    );
    let open = [
        (is_interrupted, format!("it was interrupted after {runs} runs")),
        (runs == 0 && replayed == 0 && !is_interrupted, "it made no run".to_owned()),
        (runs > 0 && found.known == runs, "no run was without a known failure".to_owned()),
        (
            runs > 0 && draws_faults && !summary::has_met_a_fault(evidence, found),
            format!("no fault reached the programs in {runs} runs; make more"),
        ),
        (undecided * 2 > runs, of_undecided.clone()),
    ];
    for (_, reason) in open.into_iter().filter(|(is_open, _)| *is_open) {
        suite.cases.push(case("the search decides", Answer::Open, reason));
    }
    if replayed > 0 {
        suite.cases.push(case("kept cases", Answer::Holds, format!("{replayed} pass")));
    }

    let missing = Vec::from_iter(suite.failing().map(|case| format!("  {}", case.found)));
    let checked = Vec::from_iter(
        evidence.goals.iter().filter(|it| it.1.is_reached).map(|(name, _)| name.as_str()),
    )
    .join(", ");
    suite.code = match (is_interrupted, missing.is_empty()) {
        (true, _) => Status::Interrupted.code(),
        (false, false) => Status::Undecided.code(),
        (false, true) => 0,
    };

    let (name, point) = (clean(&scenario.name), &scenario.points[0]);
    let start_up = Some(Policy::of(point.entry).start_up(point))
        .filter(|time| !time.is_zero() && programs(point).incident_kinds().is_none());
    let details = summary::details(evidence, found, style(point, "").has_clients, start_up);
    let time = std::time::Duration::from_nanos(simulated.as_nanos());
    let mut lines = match missing.is_empty() {
        true => vec![format!("PASS {name}: no violation")],
        false => [vec![format!("UNDECIDED {name}: no violation, but")], missing].concat(),
    };
    lines.extend((!checked.is_empty()).then(|| format!("checked: {checked}")));
    lines.push(format!("runs: {runs} ({undecided} undecided), virtual time: {time:.0?}, kept cases: {replayed}{details}"));
    searched.text = lines.join("\n");

    searched.warnings.extend((undecided > 0 && undecided * 2 <= runs).then_some(of_undecided));
    searched.warnings.extend(summary::warnings(evidence, found));
    searched.warnings.extend(evidence.notes.iter().cloned());
}
