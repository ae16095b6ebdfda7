//! `synod fuzz`: looks for a broken promise in one way after the other, and keeps the smallest case as a test.

use std::fs;
use std::path::{Path, PathBuf};

use rayon::prelude::*;
use serde_json::json;
use sim_core::outcome::Outcome;

use super::screen::{self, Screen};
use crate::cli::flags::FuzzFlags;
use crate::cli::{Format, FuzzArgs, OverArgs};
use crate::diagnostic::clean;
use crate::error::Error;
use crate::guard::guarded;
use crate::scenario::{self, Overrides, Scenario};
use crate::shrink::{self, Failure, MOST_TRIES, OTHERS, Task, regression_test, sentence};
use crate::terminal::{Terminal, plural, wrapped};

/// The ways, with what each lays over the scenario; `{end}` is a third of its horizon.
const WAYS: [(&str, &[&str]); 6] = [
    ("as the scenario is", &[]),
    ("delays that differ", &["network.latency=500us..80ms", "network.fifo=false"]),
    ("faults of all kinds", &["append.fault=[{ profile = \"chaos\", until = \"{end}\" }]"]),
    ("faults at chosen moments", &["append.fault=[{ profile = \"reactive\", until = \"{end}\" }]"]),
    (
        "drawn settings",
        &["append.fault=[{ profile = \"swarm\", until = \"{end}\" }]", "sweep.draw=20"],
    ),
    ("liars", &["append.fault=[{ profile = \"liars\", until = \"{end}\" }]"]),
];

/// Tries for the smallest case of a program, whose runs take long.
const FEW_TRIES: u64 = 60;

/// Runs that are made before anybody looks at them, so that the result does not depend on the threads.
const AT_ONCE: u64 = 32;

/// A run that failed, and how it was found.
struct Found {
    way: &'static str,
    scenario: Scenario,
    point: usize,
    seed: u64,
    outcome: Outcome,
}

/// What was tried.
#[derive(Default)]
struct Effort {
    runs: u64,
    events: u64,
}

/// Looks for a failure, makes it small, and keeps it beside the scenario.
///
/// # Errors
/// When the scenario is wrong, or the file cannot be written.
pub fn fuzz(args: &FuzzArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    fuzz_with(args, &FuzzFlags::default(), format, terminal)
}

pub(crate) fn fuzz_with(
    args: &FuzzArgs,
    flags: &FuzzFlags,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    let jobs = super::threads::jobs(args.threads.jobs, terminal);
    let threads = crate::pool::pool(jobs)?;
    let mut effort = Effort::default();
    let found = threads.install(|| search(args, flags.seed, &mut effort, terminal))?;
    let Effort { runs, events } = effort;
    let Some(found) = found else {
        let said = format!(
            "No violation within the fault model in {runs} runs with {events} events. That proves nothing; \
             --events allows more."
        );
        if format == Format::Json {
            terminal.document(&json!({
                "schema": "synod.fuzz/1", "runs": runs, "events": events, "failure": null, "exit_code": 0,
            }))?;
            return Ok(0);
        }
        wrapped(&said, "", screen::WIDTH).iter().try_for_each(|line| terminal.line(line))?;
        return Ok(0);
    };
    let point = &found.scenario.points[found.point];
    let task = Task {
        point,
        seed: found.seed,
        others: OTHERS,
        most_tries: (MOST_TRIES / point.simulation.slowness()).max(FEW_TRIES),
        limits: Vec::new(),
    };
    let shrunk =
        shrink::on_threads_until(&task, jobs, &|_, _| {}, &super::threads::interruption())?;
    let shrunk = shrunk.map_err(|_| Error::Internal("a failing run did not fail again".into()))?;
    let text = regression_test(point, found.seed, &shrunk, None);
    let reason = clean(&shrunk.failure.reason);
    let file = keep(&found.scenario, &reason, &text)?;
    let code = crate::evaluate::verdict_code(shrunk.failure.verdict);
    let witness = found.outcome.first_violation().map(|breach| clean(&breach.witness));
    if format == Format::Json {
        terminal.document(&json!({
            "schema": "synod.fuzz/1", "runs": runs, "events": events, "way": found.way, "failure": reason,
            "witness": witness, "file": file, "exit_code": code,
        }))?;
        return Ok(code);
    }
    let ending = plural(runs);
    let mut screen = Screen::default();
    screen.say("✗", &format!("Found: {reason} is violated ({}; {runs} run{ending}).", found.way));
    witness.iter().for_each(|witness| screen.say(" ", witness));
    let (before, after) = (&shrunk.before, &shrunk.after);
    screen.say(
        " ",
        &format!(
            "Minimal reproduction: {}; {} requests, {} events (of {}).",
            sentence(after),
            after.operations,
            after.events,
            before.events
        ),
    );
    screen.print(terminal)?;
    let name = super::quoted(&file.to_string_lossy());
    terminal.exact(&format!("\nkept     {name}, a test that fails until this is fixed"))?;
    screen::next(&format!("trace {name}"), terminal)?;
    Ok(code)
}

/// Tries each way with an equal share of the events, and stops at the first failure.
fn search(
    args: &FuzzArgs,
    first_seed: u64,
    effort: &mut Effort,
    terminal: &Terminal,
) -> Result<Option<Found>, Error> {
    let OverArgs { set, profile } = args.scenario.over.clone();
    let load = |more: &[String]| {
        let set = [&set[..], more].concat();
        let overrides = Overrides { set, over: Vec::new(), profile: profile.clone() };
        let name = [args.scenario.scenario.clone()];
        scenario::load(&name, &overrides, Terminal::colours_errors())
            .map(|(mut read, _)| read.pop())
    };
    let plain = load(&[])?.filter(|scenario| !scenario.points.is_empty());
    let plain = plain.ok_or_else(|| Error::Internal("a scenario without points".into()))?;
    super::announce(&plain, terminal);
    super::repeatable(&plain.points[0])?;
    let end = plain.points[0].simulation.setup().horizon.as_nanos() / 3;
    let share = args.events / WAYS.len() as u64 / plain.points[0].simulation.slowness();
    for (way, laid) in WAYS {
        let laid: Vec<String> =
            laid.iter().map(|it| it.replace("{end}", &format!("{}us", end / 1_000))).collect();
        // A protocol may refuse what a way asks for.
        let Ok(Some(scenario)) = load(&laid) else {
            terminal.note(&format!("  {way}: not for this scenario"));
            continue;
        };
        let before = effort.events;
        let found = one_way(&scenario, first_seed, share, effort);
        terminal.note(&format!("  {way}: {} events", effort.events - before));
        if let Some((point, seed, outcome)) = found {
            return Ok(Some(Found { way, scenario, point, seed, outcome }));
        }
    }
    Ok(None)
}

/// The first run that breaks a promise within its assumptions: its point, its seed, and what it showed.
fn one_way(
    scenario: &Scenario,
    first_seed: u64,
    share: u64,
    effort: &mut Effort,
) -> Option<(usize, u64, Outcome)> {
    let (points, most) = (scenario.points.len() as u64, effort.events + share);
    let mut next = 0;
    while effort.events < most {
        let runs = (next..next + AT_ONCE).into_par_iter().map(|run| {
            let (point, seed) = ((run % points) as usize, first_seed.wrapping_add(run / points));
            (point, seed, guarded(scenario.points[point].simulation.as_ref(), seed))
        });
        let runs: Vec<_> = runs.collect();
        next += AT_ONCE;
        effort.runs += AT_ONCE;
        effort.events += runs.iter().map(|(.., outcome)| outcome.events.max(1)).sum::<u64>();
        let fails = |(.., outcome): &(usize, u64, Outcome)| {
            Failure::of(outcome).is_some_and(|failure| failure.assumptions_held)
        };
        if let Some(found) = runs.into_iter().find(fails) {
            return Some(found);
        }
    }
    None
}

/// Writes the case beside the scenario, under a name that is free.
fn keep(scenario: &Scenario, reason: &str, text: &str) -> Result<PathBuf, Error> {
    let file = Path::new(&scenario.shown);
    let folder =
        if file.is_file() { file.parent().unwrap_or(Path::new("")) } else { Path::new("") };
    let stem = format!("{}-{reason}", clean(&scenario.name));
    let stem = stem.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-' && c != '_', "-");
    let names = (1..).map(|copy| match copy {
        1 => folder.join(format!("{stem}.toml")),
        copy => folder.join(format!("{stem}-{copy}.toml")),
    });
    for name in names {
        match fs::File::create_new(&name) {
            Ok(_) => {
                return fs::write(&name, crate::program::kept_in(&name, text))
                    .map(|()| name.clone())
                    .inspect_err(|_| _ = fs::remove_file(&name))
                    .map_err(Error::io("write", &name));
            }
            Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {}
            Err(error) => return Err(Error::io("write", &name)(error)),
        }
    }
    Err(Error::Internal("no name is free".into()))
}
