//! The search of a test whose nodes are closures or programs, and what it tells about its result.

use std::io::Write as _;
use std::sync::{Arc, Mutex, MutexGuard, Once};
use std::time::Duration;

use machines::{System, logs};
use scenarios::failure::Style;
use scenarios::task::{self, Counterexample, Task, summary};
use sim_core::time::Time;

use crate::test::{Passed, conclude, in_own_thread};

const UNSEEDED: &str = "tokio draws random numbers for `select!` and `watch`, and Synod can seed them only under a flag. \
Add these lines to .cargo/config.toml (RUSTFLAGS, if set, replaces them):\n\n[build]\nrustflags = [\"--cfg\", \"tokio_unstable\"]";

/// Why runs can differ although libc is intercepted.
const CAUSES: &str = "The usual cause is a static or a captured variable that one run changes for the next: create such state \
within the node, or initialise a constant one before the test. Addresses and the IDs of threads and tasks differ too, and so does what \
is seeded by them: a HashMap of hashbrown or ahash, fastrand, and a tokio runtime that a node builds itself.";

const OF_PROGRAMS: &str = "A program differs between runs if a real file or folder that it reads has changed, if it uses the \
processor's entropy (`rdrand`), or if it counts the rounds of a loop that waits for another thread.";

const SECOND_BOOT: &str = "An earlier boot or run may have left something in a static or a captured variable. All \
nodes and runs share one process, so set a global logger or a `OnceLock` before the test, and create other state within the node.";

const NOT_INTERCEPTED: &str = "synod-test intercepts libc only on 64-bit Linux with glibc. Here std::time, std::fs, std::net, threads \
and entropy are real: bugs in their use are not found, and tokio::net does not start. synod_test::{fs, net} are simulated.";

/// Waits for the other simulations of this process. A node that is suspended while it holds a static lock would block the
/// nodes of another test at a moment that no seed decides.
fn take_turn(system: &System) -> Option<MutexGuard<'static, ()>> {
    static TURN: Mutex<()> = Mutex::new(());
    system.intercepts().then(|| machines::lock(&TURN))
}

/// Says once in a process what this build cannot check. The test harness would hold back an `eprintln!`.
fn warn_of_limits(system: &System) {
    static OF_PLATFORM: Once = Once::new();
    static OF_FLAG: Once = Once::new();
    let warn = |text: &str| _ = writeln!(std::io::stderr(), "note: {text}");

    if !system.intercepts() && !system.is_portable {
        OF_PLATFORM.call_once(|| warn(NOT_INTERCEPTED));
    }
    if !cfg!(tokio_unstable) && system.programs().count() < system.nodes.len() {
        OF_FLAG.call_once(|| warn("without `--cfg tokio_unstable`, the choices of tokio's `select!` and `watch` do not repeat, and `workers` misses orders of tasks"));
    }
}

/// A program that cannot start is no finding of a search.
fn check_programs(system: &System) -> Result<(), String> {
    for (node, program) in system.programs() {
        if system.is_portable {
            return Err("programs run only on the simulated Linux: remove `without_interception`"
                .to_owned());
        }
        machines::runtime::check(program).map_err(|reason| format!("n{node} {reason}"))?;
    }
    Ok(())
}

/// Why the runs of one seed may differ. A program has statics of its own, so the advice for closures comes second.
fn causes(system: &System, of_closures: &str) -> String {
    if system.programs().next().is_none() {
        return of_closures.to_owned();
    }
    format!("{OF_PROGRAMS}\nOr it is a closure. {of_closures}")
}

/// The lines after a story. It must follow a run of the case.
fn diagnose(case: &Counterexample, stalled_at: Option<Time>) -> Vec<String> {
    let mut lines = stalled_at.map(System::idle_connections).unwrap_or_default();
    let rule = machines::strictness::explain(&case.outcome.reason, &|| case.run_again());
    lines.extend(rule.map(|text| format!("\n{text}")));
    lines
}

/// Decides whether runs have a calm phase, and whether the service must recover in it.
pub(crate) fn plan_calm_phase(system: &mut System, task: &mut Task, recovers: Option<bool>) {
    // A test that sets the number of its operations may count on it.
    let is_count = |word: &String| word.trim_start_matches("workload.").starts_with("requests=");
    if task.settings.iter().any(is_count) && recovers != Some(true) && system.reader.is_none() {
        task.settings.insert(0, "calm_phase=false".to_owned());
    }

    let choice = task.settings.iter().rfind(|word| word.contains("calm_phase="));
    let has_calm_phase = choice.is_none_or(|word| !word.ends_with("=false"));
    system.must_recover = recovers.unwrap_or(has_calm_phase && !system.clients.is_empty());
}

/// Searches, and gives up on a node that keeps its thread for longer than `limit`.
pub(crate) fn watched(
    system: System,
    task: Task,
    name: String,
    limit: Duration,
) -> Result<Passed, String> {
    let (turn, watchdog) = (take_turn(&system), Arc::clone(&system.watchdog));
    let results = in_own_thread(task, move |task| search(system, task, &name))?;
    let result = watchdog.wait(&results, limit);
    if turn.is_some() && watchdog.has_given_up() {
        machines::runtime::kill_programs();
    }
    result
}

fn search(mut system: System, mut task: Task, name: &str) -> Result<Passed, String> {
    if system.nodes.is_empty() {
        return Err("the test has no node: add .nodes(3, async |id| …)".to_owned());
    }
    if system.workers.is_some() && !system.intercepts() {
        return Err("`workers` needs the interception of libc, and so Linux with glibc".to_owned());
    }
    check_programs(&system)?;
    warn_of_limits(&system);
    system.has_stalls =
        task.faults.as_ref().is_none_or(|words| words.iter().any(|word| word == "pause"));
    system.known.clone_from(&task.known);
    system.announce = Some(task.announce);
    system.directory =
        std::env::current_dir().map_err(|error| format!("no working directory: {error}"))?;
    task.after_run = || System::current().add_run();
    (task.work, task.shrinking_work) = (machines::work::done, machines::work::OF_SHRINKING);
    task.files = machines::real_files::digests;
    // A known failure is recognised by the lines of its story.
    system.has_logs = (!task.known.is_empty()).into();
    task.settings.splice(0..0, system.settings());
    task.settings.extend(system.start_up.map(|time| format!("protocol.start_up={time}")));
    task.settings.extend(system.programs().next().map(|_| "protocol.programs=true".to_owned()));
    let (system, _subscribed) = (Arc::new(system), logs::subscribe());
    system.install();
    let mut found = task::search(&task)?;
    if found.counterexample.is_none() && found.difference.is_none() {
        let stricter = crate::roles::stricter_settings(&task)?;
        if !stricter.is_empty() {
            task.settings.extend(stricter);
            system.seen().evidence = Default::default();
            found = task::search(&task)?;
        }
    }
    let fatal = system.seen().fatal.clone();
    if let Some(reason) = fatal {
        return Err(reason);
    }
    let first_failure = system.seen().first_failure.clone();
    if let Some(failure) = first_failure.filter(|_| found.is_first_run_special) {
        let (causes, notes) = (causes(&system, SECOND_BOOT), system.notes_of_failure());
        return Err(format!(
            "{failure}\n\nThis did not happen in each run of the same seed. {causes}{notes}"
        ));
    }

    let mut style = Style::default();
    (style.is_of_machines, style.diagnose) = (true, &diagnose);
    (style.aliases, style.has_clients) = (system.names.clone(), !system.clients.is_empty());
    style.causes =
        if system.intercepts() { causes(&system, CAUSES) } else { crate::test::CAUSES.to_owned() };
    if !cfg!(tokio_unstable) {
        style.causes += &format!("\nAlso, {UNSEEDED}");
    }
    logs::enable();
    let mut changes = String::new();
    for (case, digests) in &found.files {
        changes.extend(
            machines::real_files::changes_since(case, digests).map(|it| format!("\nnote: {it}")),
        );
    }
    let mut passed = conclude(&found, style, name)
        .map_err(|text| text + &system.notes_of_failure() + &changes)?;
    changes.lines().skip(1).for_each(|note| println!("{note}"));
    passed.warnings.extend(system.warnings());
    let evidence = &found.evidence;
    (passed.succeeded, passed.failed) = (evidence.succeeded, evidence.failed);
    (passed.hung, passed.restarts) = (evidence.hung, evidence.restarts);
    passed.warnings.extend(summary::warnings(&found));
    passed.evidence = summary::details(&found, !system.clients.is_empty());
    match system.unchecked() {
        Some(reason) if passed.runs > 0 => {
            Err(format!("in {} runs, {reason}{}", passed.runs, system.notes_of_failure()))
        }
        _ => {
            for note in system.notes() {
                println!("note: {note}");
            }
            if let Some(first) = &system.seen().first_restart {
                println!("note: the first restart after an injected error: {first}");
            }
            Ok(passed)
        }
    }
}
