//! A test: what it runs, under which faults, and for how long.

use std::io::Write as _;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;
use std::{env, fmt, thread};

use scenarios::failure::{self, Style};
use scenarios::task::{self, SearchResult, Task, summary};
use sim_core::protocol::Protocol;
use sim_core::simulation::Entry;
use sim_core::trial::SEED_VARIABLE;

use crate::panics;

const RUNS_VARIABLE: &str = "SYNOD_RUNS";
const EVENTS_VARIABLE: &str = "SYNOD_EVENTS";

const SHORTER_RUNS: &str =
    "Shorten them, as with .set(\"requests=10\"), or use `linearizable_by_key` and `call_with`";

pub(crate) const CAUSES: &str = "The usual causes: the order of a HashMap or HashSet; a random generator that is not seeded by \
`random()`; std::time; a thread; a static or a captured fixture that one run changes for the next.";

/// A fault-tolerance test. It does nothing until [`run`](Self::run).
#[must_use = "call `run`"]
pub struct Test {
    task: Task,
    folder: Option<PathBuf>,
    #[cfg(feature = "tokio")]
    pub(crate) blocked_after: Duration,
    /// `None` leaves it to the rest of the test.
    #[cfg(feature = "tokio")]
    pub(crate) recovers: Option<bool>,
    #[cfg(feature = "tokio")]
    pub(crate) system: Option<machines::System>,
}

/// What a test that passed has tried. It prints as the summary of [`Test::run`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Passed {
    /// The runs of the search.
    pub runs: u64,
    /// Those that reached the limit on events, or that a checker could not decide.
    pub undecided: u64,
    /// The kept cases that were replayed.
    pub replayed: usize,
    /// The virtual time of the search.
    pub simulated: Duration,
    /// The operations of client closures that returned `Ok`.
    pub succeeded: u64,
    /// Those that returned an error.
    pub failed: u64,
    /// Those that did not return.
    pub hung: u64,
    /// How often a node ended after an injected error, and was started again.
    pub restarts: u64,
    /// Why the pass shows less than it seems to, such as undecided runs or a named fault without an effect.
    /// [`Test::run`] prints them even under a plain `cargo test`.
    pub warnings: Vec<String>,
    /// The rest of the summary of a test of closures.
    pub(crate) evidence: String,
}

impl fmt::Display for Passed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { runs, undecided, replayed, simulated, evidence, .. } = self;
        write!(
            f,
            "no violation; runs: {runs} ({undecided} undecided), virtual time: {simulated:.0?}, kept cases: {replayed}{evidence}"
        )
    }
}

/// Why a test failed. It prints as the message of [`Test::run`].
#[derive(Clone)]
pub struct Failure(String);

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Failure {}

impl Test {
    /// A test of a state machine, with the properties of its problem and the invariants of its monitor.
    pub fn protocol<P: Protocol>() -> Self {
        Self {
            task: Task::new(const { &Entry::of::<P>() }),
            folder: None,
            #[cfg(feature = "tokio")]
            blocked_after: Duration::from_secs(20),
            #[cfg(feature = "tokio")]
            recovers: None,
            #[cfg(feature = "tokio")]
            system: None,
        }
    }

    /// Has only these faults, in the words of the command line. The search draws a kind that stands alone, as in
    /// `"crash partition"`. A fault with keys, as in `"crash=n0 at=1s for=2s"`, is in every run. `"none"` has no fault.
    pub fn faults(mut self, words: &str) -> Self {
        self.task
            .faults
            .get_or_insert_default()
            .extend(words.split_whitespace().map(str::to_owned));
        self
    }

    /// Changes settings, in the words of the command line: `"latency=20ms..80ms sync=10ms"`.
    pub fn set(mut self, words: &str) -> Self {
        self.task.settings.extend(words.split_whitespace().map(str::to_owned));
        self
    }

    /// Sets the number of runs. By default there are 256, or fewer if they take much work. The variable `SYNOD_RUNS` replaces it.
    pub const fn runs(mut self, runs: u64) -> Self {
        self.task.runs = Some(runs);
        self
    }

    /// Lets the search go on past each failure that has this text in its message, or in a line of its story. The test then
    /// passes with a warning that counts those runs. Choose a text that only this bug causes, since it hides all that have it.
    ///
    /// # Panics
    /// If the text is empty.
    #[track_caller]
    pub fn known(mut self, text: &str) -> Self {
        assert!(!text.trim().is_empty(), "an empty text would mark every failure as known");
        self.task.known.push(text.to_owned());
        self
    }

    /// Ends shrinking after this much real time, and the failure then says so. By default only a budget of work ends it, so
    /// that a busy machine finds the same case.
    pub const fn shrink_for(mut self, time: Duration) -> Self {
        self.task.shrink_for = time;
        self
    }

    /// Keeps cases in this folder. For the test `atomic` in `tests/db.rs` the default is `tests/db.synod/atomic`.
    pub fn keep_in(mut self, folder: impl Into<PathBuf>) -> Self {
        self.folder = Some(folder.into());
        self
    }

    /// Replays the kept cases, searches, saves what fails, and shrinks it.
    ///
    /// # Panics
    /// If the test fails, with its events and the command that repeats them.
    #[track_caller]
    pub fn run(mut self) {
        // The test harness holds back what `eprintln!` writes until the test has ended.
        self.task.announce = |line| _ = writeln!(std::io::stderr(), "{line}");
        match self.try_run() {
            Ok(passed) => {
                println!("{passed}");
                for warning in &passed.warnings {
                    _ = writeln!(
                        std::io::stderr(),
                        "warning: {}: {warning}",
                        thread::current().name().unwrap_or("main")
                    );
                }
            }
            Err(failure) => panic!("{failure}"),
        }
    }

    /// The same without a panic.
    ///
    /// # Errors
    /// A violation, nondeterminism, a blocked run, an invariant that was never checked, or a wrong word.
    #[track_caller]
    pub fn try_run(mut self) -> Result<Passed, Failure> {
        let name = thread::current().name().unwrap_or("main").to_owned();
        let beside = beside(Location::caller().file(), &name);
        self.task.folder = self.folder.take().unwrap_or(beside);
        self.task.name.clone_from(&name);
        self.task.runs = number(RUNS_VARIABLE)?.or(self.task.runs);
        self.task.first_seed = number(SEED_VARIABLE)?.unwrap_or(0);

        #[cfg(feature = "tokio")]
        if let Some(mut system) = self.system {
            crate::search::plan_calm_phase(&mut system, &mut self.task, self.recovers);
            return crate::search::watched(system, self.task, name, self.blocked_after)
                .map_err(Failure);
        }
        let results = in_own_thread(self.task, move |task| {
            let mut style = Style::default();
            style.causes = CAUSES.to_owned();
            conclude(&task::search(&task)?, style, &name)
        });
        results.and_then(|it| it.recv().expect("the thread sends its result")).map_err(Failure)
    }
}

/// Starts a search in a thread that knows only its protocol, and whose panics are results.
pub(crate) fn in_own_thread(
    task: Task,
    search: impl FnOnce(Task) -> Result<Passed, String> + Send + 'static,
) -> Result<mpsc::Receiver<Result<Passed, String>>, String> {
    let (sender, results) = mpsc::channel();
    task::spawn(task.entry, move || {
        panics::capture();
        let result = scenarios::guard::shielded(|| search(task));
        let _ = sender.send(result.unwrap_or_else(|text| Err(panics::take().unwrap_or(text))));
    })?;
    Ok(results)
}

/// The result of a search.
pub(crate) fn conclude(
    found: &SearchResult,
    style: Style<'_>,
    test: &str,
) -> Result<Passed, String> {
    let next = |_: &Path| {
        format!(
            "repeat  {RUNS_VARIABLE}=0 cargo test -- --exact {test}\n\
             go on   .known(\"TEXT\") searches past each failure with that text in its message or its story"
        )
    };
    let mut style = style;
    (style.next, style.take_panic) = (&next, panics::take);
    style.is_whole = env::var_os(EVENTS_VARIABLE).is_some();
    style.whole = format!("{EVENTS_VARIABLE}=all");

    let SearchResult { runs, undecided, replayed, .. } = *found;
    if let Some(text) = failure::message(found, &style) {
        found.notes.iter().for_each(|note| println!("{note}"));
        return Err(text);
    }

    let mut warnings = found.notes.clone();
    if !found.gaps.is_empty() {
        warnings.splice(0..0, found.gaps.iter().cloned());
        if undecided > 0 {
            warnings.push(SHORTER_RUNS.to_owned());
        }
        return Err(warnings.join("; "));
    }
    if undecided > 0 {
        warnings.push(format!("{}. {SHORTER_RUNS}", summary::undecided(undecided, runs)));
    }
    Ok(Passed {
        runs,
        undecided,
        replayed,
        warnings,
        simulated: Duration::from_nanos(found.simulated.as_nanos()),
        ..Passed::default()
    })
}

fn number(variable: &str) -> Result<Option<u64>, Failure> {
    let Some(value) = env::var_os(variable).filter(|it| !it.is_empty()) else { return Ok(None) };
    let wrong =
        |_| Failure(format!("{variable} is {value:?}, but must be a whole number, such as 5000"));
    value.to_string_lossy().parse().map(Some).map_err(wrong)
}

/// The default folder. The compiler names a file from the root of the workspace, and a test runs in its package.
fn beside(file: &str, test: &str) -> PathBuf {
    let package = env::current_dir().unwrap_or_default();
    let found = package.ancestors().map(|root| root.join(file)).find(|it| it.is_file());
    let file =
        found.as_deref().map_or(Path::new(file), |it| it.strip_prefix(&package).unwrap_or(it));
    file.with_extension("synod").join(test.replace("::", "."))
}
