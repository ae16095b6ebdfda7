//! The search of `synod-test`: replays kept cases, draws new ones, repeats some, and shrinks what fails.

mod words;
mod replay;

use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use records::guard::{counted, guarded};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::simulation::Entry;
use sim_core::time::{Duration, Time};

use crate::base::seeds::Seeds;
use crate::base::{pool, registry};
use crate::debug::fuzz::kept::Shelf;
use crate::debug::fuzz::{Case, Swarm, changes};
use crate::debug::shrink::{self, Failure};
use crate::load::point::Point;
use crate::runs::divergence;

/// The most events of a run.
const LONGEST: u64 = 400_000;
/// So many runs at the start are repeated, and then one in so many.
const REPEATED: [u64; 2] = [4, 16];
/// The work of shrinking: at least so much, and as much as so many runs like the one that failed.
const SHRINKING: [u64; 2] = [2_500_000, 150];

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
    /// The number of runs.
    pub runs: u64,
    /// The seed of the first.
    pub first_seed: u64,
}

impl Task {
    /// The default test of a protocol.
    pub const fn new(entry: &'static Entry) -> Self {
        Self {
            entry,
            settings: Vec::new(),
            faults: None,
            folder: PathBuf::new(),
            runs: 256,
            first_seed: 0,
        }
    }
}

/// What a search has tried and found.
#[derive(Default)]
#[non_exhaustive]
pub struct Found {
    /// Its runs.
    pub runs: u64,
    /// Those that reached a limit.
    pub undecided: u64,
    /// Their virtual time.
    pub simulated: Duration,
    /// The kept cases that were run.
    pub replayed: usize,
    /// Why others were not.
    pub notes: Vec<String>,
    /// A run that fails.
    pub counterexample: Option<Counterexample>,
    /// Where two runs of one seed differ first.
    pub difference: Option<String>,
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
    fn new(point: Point, outcome: Outcome, origin: String, file: Result<PathBuf, String>) -> Self {
        let setup = point.simulation.setup();
        Self { faults: shrink::in_words(setup.nodes, &setup.faults), point, outcome, origin, file }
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
pub fn search(task: &Task) -> Result<Found, String> {
    // The program `synod` knows nothing of a test.
    let is_useful = |line: &&str| !line.contains("synod explain");
    replay_and_draw(task)
        .map_err(|error| Vec::from_iter(error.lines().filter(is_useful)).join("\n"))
}

fn replay_and_draw(task: &Task) -> Result<Found, String> {
    let (scenario, kinds) = words::read(task)?;
    let swarm = Swarm::of_test(&scenario, kinds.as_deref());
    if let Some(kind) = kinds.iter().flatten().find(|kind| !swarm.draws(**kind)) {
        return Err(format!(
            "the search cannot draw `{}`: it is outside the fault model of this test",
            kind.name()
        ));
    }
    let (shelf, mut found) = (Shelf::own(&scenario, &task.folder), Found::default());
    replay::all(task, &scenario.points[0], &shelf, &swarm, &mut found)?;
    for place in 0..task.runs {
        if found.counterexample.is_some() || found.difference.is_some() {
            break;
        }
        let Some(case) = swarm.case(task.first_seed.wrapping_add(place), LONGEST) else { continue };
        let (outcome, events) = counted(case.point.simulation.as_ref(), case.seed);
        found.runs += 1;
        found.undecided += u64::from(outcome.is_cut || outcome.reason == "checker");
        found.simulated = found.simulated.saturating_add(outcome.ended.since(Time::ZERO));
        // The faults that a test has written are part of its fault model.
        let counts =
            Failure::of(&outcome).is_some_and(|it| it.assumptions_held || case.is_as_written());
        let fails = counts && !(outcome.verdict == Verdict::Stalled && swarm.is_slow(&case));
        if fails || place < REPEATED[0] || place.is_multiple_of(REPEATED[1]) {
            found.difference = difference(&case.point, &outcome);
        }
        if fails {
            let origin = format!("Found in run {}", found.runs);
            let kept = found
                .difference
                .is_none()
                .then(|| keep(task, (&case, events), &swarm, &shelf, &origin));
            let whole = || {
                Counterexample::new(
                    case.point,
                    outcome,
                    origin,
                    Err("it does not repeat".to_owned()),
                )
            };
            found.counterexample = Some(kept.flatten().unwrap_or_else(whole));
        }
    }
    Ok(found)
}

/// Repeats a run twice, and says where the three differ.
fn difference(point: &Point, first: &Outcome) -> Option<String> {
    let seed = first.seed;
    let [(again, one), (_, other)] = [(); 2].map(|()| point.simulation.trace(seed));
    let Some(event) = divergence::first(&one, &other) else {
        return (again.fingerprint != first.fingerprint)
            .then(|| format!("the first run of seed {seed} differs from its repetitions."));
    };
    let place = divergence::first_step(&one, &other, event);
    let [one, other] = [one, other].map(|trace| divergence::sentence(&trace, event, place));
    Some(format!("two runs of seed {seed} differ first in event {event}:\n  {one}\n  {other}"))
}

/// Shrinks and saves a case; `None` if it does not fail again.
fn keep(
    task: &Task,
    (case, events): (&Case, u64),
    swarm: &Swarm<'_>,
    shelf: &Shelf<'_>,
    origin: &str,
) -> Option<Counterexample> {
    let (Case { point, seed, .. }, base) = (case, swarm.origin(case));
    let mut fixed: Vec<String> = changes::written(base).into_iter().map(|(path, _)| path).collect();
    fixed.retain(|path| path != "workload.clients");
    // An invariant may count on the faults that the test has written.
    fixed.extend((0..base.simulation.setup().faults.len()).map(|place| format!("fault[{place}]")));
    let run = shrink::cost(events, point.simulation.event_cost());
    let work = SHRINKING[0].max(SHRINKING[1] * run);
    let asked = shrink::Task {
        point,
        seed: *seed,
        others: Seeds::Range(0, 4),
        most_tries: shrink::MOST_TRIES,
        limits: Vec::new(),
    };
    let shrunk = shrink::for_a_test(&asked, work, &fixed, &|_| {}, &AtomicBool::new(false)).ok()?;

    let small = shrink::kept_point(&shrunk)?;
    let outcome = guarded(small.simulation.as_ref(), shrunk.after.seed);
    Failure::of(&outcome)?;
    let text = shrink::regression_test(point, *seed, &shrunk, None)
        + &changes::record(base)
        + &replay::record(task)
        + "\n";
    let file = shelf.add(&shrunk.failure.reason, &text).map_err(|error| error.to_string());
    Some(Counterexample::new(small, outcome, format!("{origin}, and shrunk to"), file))
}
