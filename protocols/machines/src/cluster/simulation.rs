//! A cluster as the commands of `synod` see it: an entry of the registry, and a simulation.
//!
//! Each run has a [`System`] of its own, so runs share nothing, and any thread can make one.

mod rehearsal;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Once, OnceLock};

use records::secrets::{self, Masking};
use schemars::JsonSchema as _;
use serde_json::{Value as Json, json};
use sim_core::detail::Detail;
use sim_core::digest::Digest;
use sim_core::durability::NO_LOST_WRITE;
use sim_core::fault::{FaultSpec, When};
use sim_core::harm::{Count, Figure, Harm};
use sim_core::id::NodeId;
use sim_core::machine::{Evidence, JobFault, Programs, SearchKeys};
use sim_core::meaning::{Column, Described, meanings, metrics};
use sim_core::outcome::{Judgement, Measure, Measurement, Metric, Metrics, Outcome, Verdict};
use sim_core::protocol::Contract;
use sim_core::settings::{ConfigError, Field, Origin, Settings, SettingsError, Value};
use sim_core::setup::Setup;
use sim_core::simulation::{Entry, Simulation};
use sim_core::simulation::{Facts, Observed, Watch};
use sim_core::time::{Duration, Time};
use sim_core::trace::Step;
use sim_core::workload::{GivenOperation, Workload};

use super::assertions::ASSERTIONS;
use super::collections::{DELIVERY, READS};
use super::commands::TEST_COMMAND;
use super::history::{ISOLATION, LINEARIZABILITY};
use super::keys::Keys;
use super::patterns::NEVER;
use super::{Cluster, export};
use crate::duties::RECOVERY;
use crate::invariant::NO_PANIC;
use crate::job::ledger::{self, BUDGET, DEADLINE, EFFECTS, RESULT};
use crate::job::search::Targets;
use crate::protocol::{DISK, GRACE};
use crate::real_files::RealFiles;
use crate::runtime::Sharing;
use crate::{Hosted, System, lock, problem, real_files, runtime, strictness};

/// An event with its system calls takes about so many times as long as an event of Raft.
const SLOWNESS: u64 = 300;

const PLAIN: Entry = Entry::of::<Hosted>();

/// The metrics of any machines, and then those of a job.
const MEASURED: [Described; problem::MEASURED.len() + ledger::MEASURED.len()] = {
    let (mut all, mut place) = ([problem::MEASURED[0]; _], 0);
    while place < all.len() {
        all[place] = match place.checked_sub(problem::MEASURED.len()) {
            Some(of_job) => ledger::MEASURED[of_job],
            None => problem::MEASURED[place],
        };
        place += 1;
    }
    all
};

static METRICS: [Metric; MEASURED.len()] = metrics(&MEASURED);

static ENTRY: Entry = Entry {
    name: "machines",
    summary: "real programs on simulated machines",
    problem: "operations",
    problem_summary: "the operations of clients that are programs",
    properties: &[
        LINEARIZABILITY,
        ISOLATION,
        READS,
        DELIVERY,
        TEST_COMMAND,
        NO_LOST_WRITE,
        NEVER,
        ASSERTIONS,
        NO_PANIC,
        RECOVERY,
        DEADLINE,
        RESULT,
        BUDGET,
        EFFECTS,
    ],
    metrics: &METRICS,
    meanings: &meanings::<{ MEASURED.len() }>(&MEASURED),
    marks: &[DISK],
    keys: |generator| {
        let [_, load] = (PLAIN.keys)(generator);
        [Keys::json_schema(generator), load]
    },
    build,
    ..PLAIN
};

const COLUMNS: [Column; 3] =
    [Column::OF_SERVICES[0], Column::OF_SERVICES[1], Column::OF_SERVICES[2]];

const LOST_WRITES: &[Harm] = &[Harm::new(
    "lost writes",
    Count::Sizes(&[Described::LOST_WRITES.metric.name, Described::LOST_SPAN.metric.name]),
    "{} acknowledged writes ({}) were lost",
)
.or_single("1 acknowledged write was lost")
.excluded_by(&[NO_LOST_WRITE])];

/// Whether the command of this process is one that executes programs.
static IS_ADMITTED: AtomicBool = AtomicBool::new(false);

/// For each cluster that has met a limit of the real machine, which one. Its further runs would be as slow, and not repeat.
static GIVEN_UP: Mutex<BTreeMap<u64, String>> = Mutex::new(BTreeMap::new());

/// The protocol of a file of machines.
pub const fn entry() -> &'static Entry {
    &ENTRY
}

/// Only a process that executes such a file needs this. A test in Rust has a hook of its own.
fn catch_panics_of_tracers() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        // The threads of a program's tracer have no caller that a panic could reach.
        let usual = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |info| {
            if crate::end_by_panic(format!("has met an internal error of Synod: {info}")).is_some()
            {
                usual(info);
            }
        }));
    });
}

fn settings(json: &Json) -> Settings {
    let value = match json {
        Json::Bool(truth) => Value::Bool(*truth),
        Json::Number(number) => Value::Integer(number.as_i64().expect("it is a node")),
        Json::String(text) => Value::Text(text.clone()),
        Json::Array(items) => Value::List(items.iter().map(settings).collect()),
        Json::Object(fields) => {
            let field = |value| Field { key: Origin(0), settings: settings(value) };
            Value::Table(fields.iter().map(|(key, value)| (key.clone(), field(value))).collect())
        }
        Json::Null => unreachable!("each key has a value"),
    };
    Settings { value, origin: Origin(0) }
}

fn build(
    protocol: &Settings,
    workload: &Settings,
    mut setup: Setup,
) -> Result<Box<dyn Simulation>, SettingsError> {
    let keys: Keys = protocol.read().map_err(|error| error.under("protocol"))?;
    setup.faults.extend(keys.incident.iter().cloned().map(FaultSpec::from));
    let calm = rehearsal::without_faults(&keys, &setup)
        .map(|(keys, setup)| assemble(&keys, workload, setup));
    let machines = assemble(&keys, workload, setup)?;
    Ok(Box::new(Machines { calm: calm.transpose()?.map(Box::new), ..machines }))
}

fn assemble(keys: &Keys, workload: &Settings, mut setup: Setup) -> Result<Machines, SettingsError> {
    let clients = workload.get("clients").and_then(|count| count.read().ok()).unwrap_or(1);
    let mut cluster = Cluster::new(keys, clients, &setup.faults);
    let upgrades = cluster.upgrades(&mut setup);
    let cluster = Arc::new(cluster);

    let may_exit = cluster.hosts.iter().enumerate().filter(|(_, host)| host.may_exit);
    let config = json!({
        "tearing": keys.tearing,
        "file_system": keys.file_system,
        "loses_all": keys.loses_all,
        "stale_pages": keys.stale_pages,
        "split_writes": keys.split_writes,
        "start_up": keys.start_up,
        "all_serve": keys.all_serve,
        "grace": keys.grace.unwrap_or(cluster.keys.timescale * GRACE),
        "deploy_stops": true,
        "may_exit": Vec::from_iter(may_exit.map(|(node, _)| node)),
    });
    let inner =
        Arc::new(cluster.system()).enter(|| (PLAIN.build)(&settings(&config), workload, setup))?;
    Ok(Machines {
        inner,
        cluster,
        upgrades,
        last_evidence: Mutex::default(),
        remains: Mutex::default(),
        files_read: Mutex::default(),
        targets: OnceLock::new(),
        calm: None,
    })
}

/// Why a run is made, which decides whether it boots.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// It may go on from a kept boot, and keeps its own for later cases.
    Search,
    /// It may go on from a kept boot. The next run probably has another seed.
    Outcome,
    /// It boots, so that a comparison covers the boot and the copy too.
    Repetition,
    /// It boots, and makes the lines of a story.
    Story,
}

struct Machines {
    inner: Box<dyn Simulation>,
    cluster: Arc<Cluster>,
    upgrades: Vec<Cluster>,
    last_evidence: Mutex<Evidence>,
    /// The system of a run that was cancelled, or that has failed in a search. It may have taken minutes.
    remains: Mutex<Option<Arc<System>>>,
    files_read: Mutex<BTreeSet<String>>,
    /// Those of a job in its first run, at which faults are aimed.
    targets: OnceLock<Targets>,
    /// The same job without anything that goes wrong, if its effects are compared with that.
    calm: Option<Box<Self>>,
}

impl Machines {
    /// Asks the kernel something that needs no run.
    fn ask<T>(&self, question: impl FnOnce(&dyn Simulation) -> T) -> T {
        Arc::new(self.cluster.system()).enter(|| question(&*self.inner))
    }

    /// The same for all cases of a search.
    fn identity(&self) -> u64 {
        let Keys { machine, client, job, vars, folder, work_limit, .. } = &self.cluster.keys;
        Digest::of(&json!([machine, client, job, vars, folder, work_limit]).to_string())
    }

    fn end_of_load(&self) -> Duration {
        let load = self.inner.workload();
        let counted = load
            .rate
            .zip(load.requests)
            .map(|(rate, count)| load.start + rate.interval(1) * count.into());
        let given = load.operations.iter().map(|operation| operation.at).max();
        given.or(load.until.into_iter().chain(counted).min()).unwrap_or_default()
    }

    fn check_programs(&self) -> Result<(), String> {
        IS_ADMITTED.store(true, Relaxed);
        catch_panics_of_tracers();
        std::iter::once(&*self.cluster).chain(&self.upgrades).try_for_each(Cluster::check_texts)?;
        for host in &self.cluster.hosts {
            for program in host.prepare.iter().chain([&host.program]) {
                runtime::check(program).map_err(|reason| format!("{} {reason}", host.name))?;
            }
        }
        for (name, program) in self.cluster.hosts.iter().take(1).flat_map(|host| &host.commands) {
            runtime::check(program)
                .map_err(|reason| format!("the operator's `{name}` {reason}"))?;
        }
        for host in self.upgrades.iter().flat_map(|upgrade| &upgrade.hosts) {
            runtime::check(&host.program)
                .map_err(|reason| format!("after the `deploy`, {} {reason}", host.name))?;
        }
        let commands = self.cluster.commands.first().into_iter().flat_map(BTreeMap::values);
        for program in self.cluster.clients.first().into_iter().chain(commands) {
            runtime::check(program).map_err(|reason| format!("the client {reason}"))?;
        }
        self.system(false).map(drop)
    }

    /// That of a run.
    fn system(&self, has_logs: bool) -> Result<Arc<System>, String> {
        if !IS_ADMITTED.load(Relaxed) {
            return Err("this command does not execute programs".to_owned());
        }
        if let Some(reason) = lock(&GIVEN_UP).get(&self.identity()) {
            return Err(reason.clone());
        }

        let (mut system, faults) = (self.cluster.system(), &self.inner.setup().faults);
        for node in (0..self.cluster.hosts.len() as u32).map(NodeId) {
            if let Some(prepared) = self.cluster.prepared(node).transpose()? {
                system.prepared.insert(node, prepared);
            }
        }
        system.has_logs = has_logs.into();
        system.end_of_load = self.end_of_load();
        // They end with the last operations, so that a busy machine can recover. The load of a job means nothing.
        let keys = &self.cluster.keys;
        let has_end = system.end_of_load > keys.start_up && !self.has_job();
        let end =
            if has_end { system.end_of_load + keys.timescale } else { self.inner.setup().horizon };
        system.time_of_stalls =
            (!keys.stalls.are_off()).then(|| Time::ZERO + keys.start_up..Time::ZERO + end);
        // A fault that waits for a disk event would take a read for one.
        let awaits_event =
            |spec: &FaultSpec| matches!(spec.when, When::On { .. }) && spec.matches.is_none();
        system.tells_of_reads = !faults.iter().any(awaits_event);
        Ok(Arc::new(system))
    }

    /// How a run shares its boot, if it can.
    fn sharing(&self, seed: u64, purpose: Purpose) -> Option<Sharing> {
        let keys = &self.cluster.keys;
        let is_early =
            |spec: &FaultSpec| matches!(spec.when, When::At(at) if at.min < keys.start_up);
        let shares = matches!(purpose, Purpose::Search | Purpose::Outcome)
            && self.shares_boots()
            && !self.inner.setup().faults.iter().any(is_early);
        let clients = self.cluster.client_programs().len();
        shares.then(|| Sharing {
            key: Digest::of(&(self.identity(), seed, clients)),
            records: purpose == Purpose::Search,
        })
    }

    /// Makes a run. Also returns its system, which has what the run has left.
    fn around<T: Default>(
        &self,
        seed: u64,
        purpose: Purpose,
        run: impl FnMut(&dyn Simulation) -> (Outcome, T),
    ) -> (Outcome, T, Option<Arc<System>>) {
        let (mut outcome, more, system) = self.unmasked(seed, purpose, run);
        secrets::mask_outcome(&mut outcome);
        (outcome, more, system)
    }

    /// The same with the secrets that the checks have seen.
    fn unmasked<T: Default>(
        &self,
        seed: u64,
        purpose: Purpose,
        mut run: impl FnMut(&dyn Simulation) -> (Outcome, T),
    ) -> (Outcome, T, Option<Arc<System>>) {
        let rehearsal = self.rehearsal(seed);
        // The first system prepares the disks, whose programs are no part of a boot.
        let new_system = || self.system(purpose == Purpose::Story);
        let (mut first, mut last) = (Some(new_system()), None);
        let mut attempt = || {
            last = Some(first.take().unwrap_or_else(new_system).map(|system| {
                if let Some(rehearsal) = &rehearsal {
                    _ = system.rehearsal.set(rehearsal.clone());
                }
                (system.enter(|| runtime::without_closures(|| run(&*self.inner))), system)
            }));
        };
        let is_from_copy = runtime::share_boot(self.sharing(seed, purpose), &mut attempt);
        let ((mut outcome, more), system) = match last.expect("a run is made at least once") {
            Ok(made) => made,
            Err(reason) => return (Outcome::panicked(seed, reason), T::default(), None),
        };
        system.run().is_from_copy = is_from_copy;
        self.amend(&mut outcome, &system);

        lock(&self.files_read).extend(files_of(&system, RealFiles::inputs));
        if system.run().is_cancelled() {
            lock(&self.remains).get_or_insert_with(|| Arc::clone(&system));
        }
        let fatal = system.seen().fatal.clone();
        if let Some(reason) = fatal {
            // Later runs are not made. This one ends as they do, or repeating it would look like nondeterminism.
            let reason = lock(&GIVEN_UP).entry(self.identity()).or_insert(reason).clone();
            return (Outcome::panicked(seed, reason), T::default(), Some(system));
        }
        (outcome, more, Some(system))
    }

    fn made<T: Default>(
        &self,
        seed: u64,
        purpose: Purpose,
        run: impl FnMut(&dyn Simulation) -> (Outcome, T),
    ) -> (Outcome, T) {
        let (outcome, more, _) = self.around(seed, purpose, run);
        (outcome, more)
    }

    /// Makes a run. Also returns the number of its events, and the evidence that a search asks for.
    fn with_evidence(&self, seed: u64, purpose: Purpose) -> (Outcome, u64, Evidence) {
        let (outcome, events, system) = self.around(seed, purpose, |inner| {
            let observed = inner.observe(seed, Watch::Work);
            (observed.outcome, observed.events)
        });
        let Some(system) = system else { return (outcome, events, Evidence::default()) };

        let mut evidence = self.cluster.evidence(&system, &outcome);
        evidence.is_from_copy = system.run().is_from_copy;
        evidence.real_files = files_of(&system, RealFiles::names);
        evidence.notes = evidence.notes.iter().map(|note| secrets::masked(note)).collect();
        for doubt in &mut evidence.doubts {
            doubt.first = secrets::masked(&doubt.first);
        }
        if outcome.verdict > Verdict::Inconclusive {
            lock(&self.remains).get_or_insert(system);
        }
        (outcome, events, evidence)
    }

    /// Adds what the kernel cannot know.
    fn amend(&self, outcome: &mut Outcome, system: &System) {
        outcome.marks.retain(|it| it.name == DISK.name);
        outcome.marks.extend(self.cluster.marks(&system.run()));

        // Most programs have no assertions.
        outcome
            .properties
            .retain(|it| it.property != ASSERTIONS || it.judgement != Judgement::NotJudged);

        let run = system.run();
        if let Some(lost) = &run.history.lost {
            let times = lost.values();
            let span = times.clone().max().zip(times.min()).map(|(last, first)| last.since(*first));
            // Even one lost write misses a limit of 0.
            let millis = span.map_or(0.0, |span| span.as_millis_f64().max(0.001));
            for (own, value) in
                [(Described::LOST_WRITES, lost.len() as f64), (Described::LOST_SPAN, millis)]
            {
                let gauge = outcome.gauges.iter_mut().find(|it| *it.metric == own.metric);
                gauge.into_iter().for_each(|it| it.measure = Measure::Value(value));
            }
        }
        // A program shows only whether it leads, and only to a file that has the pattern.
        outcome.metrics.elections_count = Measure::None;
        if self.cluster.keys.leader.is_none() {
            outcome.metrics.leaders_count = Measure::None;
            outcome.metrics.highest_term_count = Measure::None;
        }
        // The client of the kernel then only sets the length of the run.
        if self.cluster.clients.is_empty() {
            (outcome.metrics, outcome.latencies, outcome.requests) =
                (Metrics::default(), Vec::new(), Vec::new());
            outcome.gauges.iter_mut().for_each(|it| it.measure = Measure::None);
        }
        let job = self.cluster.job.as_ref();
        if let Some(job) = job {
            outcome.strikes.extend(run.job.begun.events(job));
            outcome.metrics.tokens_count = Measure::Value(run.job.tokens as f64);
        }
        let of_job = job.map_or([Measure::None; _], |job| run.job.measures(job));
        for (metric, measure) in METRICS[problem::MEASURED.len()..].iter().zip(of_job) {
            outcome.gauges.push(Measurement { metric, measure });
        }

        let is_unjudged = |name: &str| {
            outcome
                .properties
                .iter()
                .any(|it| it.property == name && it.judgement == Judgement::NotJudged)
        };
        let lacks_last_round = !self.cluster.clients.is_empty() && !run.history.is_last_round_over
            || job.is_some() && run.job.end.is_none();
        let lacks_single_command =
            system.hosts().any(|host| system.runs_once(host) && !run.done_once.contains(host));
        let (verdict, reason) = match (outcome.verdict, outcome.first_violation()) {
            (Verdict::Unsafe, Some(end)) if end.property == NO_PANIC => {
                (Verdict::Panicked, end.witness.lines().next().unwrap_or_default().to_owned())
            }
            // A command that forms a cluster need not be able to finish what a fault has interrupted.
            (Verdict::Stalled, _) if run.has_faults && lacks_single_command => {
                (Verdict::Inconclusive, "nothing_due".to_owned())
            }
            (Verdict::Pass, _) if lacks_last_round => {
                (Verdict::Inconclusive, "short_horizon".to_owned())
            }
            (Verdict::Pass, _)
                if [LINEARIZABILITY, ISOLATION, READS, DELIVERY, NO_LOST_WRITE]
                    .into_iter()
                    .any(is_unjudged)
                    || job.is_some() && !run.job.has_called() =>
            {
                (Verdict::Inconclusive, "nothing_due".to_owned())
            }
            _ => return,
        };
        (outcome.verdict, outcome.reason) = (verdict, reason);
        outcome.fingerprint = outcome.fingerprints[verdict as usize];
    }
}

/// Gives a violation of the current run the operations that its check has cited.
fn cite_operations(step: &mut Step) {
    if let Detail::Violation { property, cited, .. } = &mut step.detail {
        *cited = System::current().run().history.cited.remove(property).unwrap_or_default();
    }
}

/// These names of the real files, for a run and for the preparation of its disks.
fn files_of(system: &System, names_of: fn(&RealFiles) -> BTreeSet<String>) -> BTreeSet<String> {
    let mut names = names_of(&system.seen().real_files);
    for prepared in system.prepared.values() {
        names.extend(names_of(&prepared.real_files));
    }
    names
}

impl Programs for Machines {
    fn hosts(&self) -> Vec<String> {
        let services = self.cluster.job.iter().flat_map(|job| &job.services);
        self.cluster.hosts.iter().map(|host| &host.name).chain(services).cloned().collect()
    }

    fn asked(&self) -> Vec<NodeId> {
        self.cluster.asked.clone()
    }

    fn has_clients(&self) -> bool {
        self.cluster.keys.client.is_some()
    }

    fn knows_leader(&self) -> bool {
        self.cluster.keys.leader.is_some()
    }

    fn operator(&self) -> Vec<String> {
        self.cluster.names_of_commands()
    }

    fn search(&self) -> SearchKeys {
        self.cluster.keys.search.clone().unwrap_or_default()
    }

    fn has_keys(&self) -> bool {
        self.cluster.has_keys()
    }

    fn admit(&self) -> Result<(), String> {
        self.check_programs().map_err(|reason| secrets::masked(&reason))
    }

    fn last_evidence(&self) -> Evidence {
        lock(&self.last_evidence).clone()
    }

    fn repeat(&self, seed: u64) -> (u64, Evidence) {
        let (outcome, _, evidence) = self.with_evidence(seed, Purpose::Repetition);
        (outcome.fingerprint, evidence)
    }

    fn shares_boots(&self) -> bool {
        let keys = &self.cluster.keys;
        keys.snapshot != Some(false) && !keys.start_up.is_zero() && !self.has_job()
    }

    fn diagnose(&self, seed: u64) -> Vec<String> {
        let (outcome, (), Some(system)) =
            self.around(seed, Purpose::Story, |inner| (inner.run(seed), ()))
        else {
            return Vec::new();
        };
        let run_again = || {
            let mut again = self.inner.run(seed);
            self.amend(&mut again, &system);
            secrets::mask_outcome(&mut again);
            (again.verdict > Verdict::Inconclusive).then_some(again.reason)
        };

        let stall = outcome.first_violation().filter(|_| outcome.verdict == Verdict::Stalled);
        system.enter(|| {
            let mut lines = stall.map(|it| System::idle_connections(it.at)).unwrap_or_default();
            let notes = system.notes_of_failure();
            lines.extend(
                strictness::explain(&outcome.reason, &run_again).map(|text| format!("\n{text}")),
            );
            lines.extend((!notes.is_empty()).then_some(notes));
            lines.iter().map(|line| secrets::masked(line)).collect()
        })
    }

    fn export(&self, seed: u64, folder: &Path) -> std::io::Result<bool> {
        let kept = lock(&self.remains).take_if(|system| system.run().seed == seed);
        let system =
            kept.or_else(|| self.around(seed, Purpose::Outcome, |inner| (inner.run(seed), ())).2);
        let Some(system) = system else { return Ok(false) };
        export::write(&system, folder)?;
        Ok(system.run().lossy_rules.is_some_and(|rules| rules.guarantees.is_empty()))
    }

    fn cancelled(&self) -> Option<(u64, Time)> {
        let system = lock(&self.remains).clone()?;
        let run = system.run();
        run.is_cancelled().then_some((run.seed, run.now))
    }

    fn files_read(&self) -> BTreeSet<String> {
        lock(&self.files_read).clone()
    }

    fn digest(&self, name: &str) -> Option<String> {
        real_files::digest_of_input(&self.cluster.keys.folder, name)
    }

    fn has_job(&self) -> bool {
        self.cluster.job.is_some()
    }

    fn draw_faults(&self, number: u64, only: Option<&[&str]>) -> Option<Vec<JobFault>> {
        let targets = self.targets.get_or_init(|| {
            let (_, (), system) = self.around(0, Purpose::Outcome, |inner| (inner.run(0), ()));
            system.map(|system| system.run().job.targets.clone()).unwrap_or_default()
        });
        let drawn = self.cluster.job.as_ref()?.draw(number, targets, only);
        targets.has_requests().then_some(drawn)
    }
}

impl Simulation for Machines {
    fn observe(&self, seed: u64, watch: Watch<'_>) -> Observed {
        match watch {
            Watch::Outcome => {
                self.made(seed, Purpose::Outcome, |inner| (inner.run(seed), ())).0.into()
            }
            Watch::Work | Watch::Milestones => {
                let (outcome, events, evidence) = self.with_evidence(seed, Purpose::Search);
                *lock(&self.last_evidence) = evidence;
                Observed { events, ..outcome.into() }
            }
            Watch::Contents => {
                let (outcome, contents) = self.made(seed, Purpose::Repetition, |inner| {
                    let observed = inner.observe(seed, Watch::Contents);
                    (observed.outcome, observed.contents)
                });
                Observed { contents, ..outcome.into() }
            }
            Watch::Stream(sink) => {
                let (outcome, trace) = self.made(seed, Purpose::Story, |inner| {
                    let observed = inner
                        .observe(seed, Watch::Stream(&mut Masking(&mut *sink, cite_operations)));
                    (observed.outcome, observed.trace)
                });
                Observed { trace, ..outcome.into() }
            }
            // Machines have no report.
            Watch::Trace | Watch::Report | Watch::Sections => {
                let (outcome, mut trace) = self.made(seed, Purpose::Story, |inner| {
                    let (outcome, mut trace) = inner.trace(seed);
                    trace.steps.iter_mut().for_each(cite_operations);
                    (outcome, trace)
                });
                trace.steps.iter_mut().for_each(secrets::mask_step);
                Observed { trace, ..outcome.into() }
            }
        }
    }

    fn operations(&self, seed: u64) -> Vec<GivenOperation> {
        self.system(false)
            .map(|system| system.enter(|| self.inner.operations(seed)))
            .unwrap_or_default()
    }

    fn programs(&self) -> Option<&dyn Programs> {
        Some(self)
    }

    fn facts(&self) -> Facts {
        let client = self.cluster.keys.client.as_ref();
        let (columns, harms, figures): (&[Column], &[Harm], &[Figure]) = match client {
            _ if self.cluster.job.is_some() => (&ledger::COLUMNS, ledger::HARMS, ledger::FIGURES),
            Some(client) if client.workload.is_read_back() => (&COLUMNS, LOST_WRITES, &[]),
            _ => (&COLUMNS, &[], &[]),
        };
        let inner = self.inner.facts().of_programs(SLOWNESS);
        let is_repeatable = IS_ADMITTED.load(Relaxed);
        Facts { is_repeatable, hands_over: true, columns, harms, figures, ..inner }
    }

    fn config(&self) -> &dyn erased_serde::Serialize {
        &self.cluster.keys
    }

    fn workload(&self) -> &Workload {
        self.inner.workload()
    }

    fn load(&self) -> &dyn erased_serde::Serialize {
        self.inner.load()
    }

    fn contract(&self) -> Contract {
        self.ask(|inner| inner.contract())
    }

    fn setup(&self) -> &Setup {
        self.inner.setup()
    }

    fn liveness(&self) -> Vec<&'static str> {
        vec![RECOVERY]
    }

    fn config_errors(&self) -> Vec<ConfigError> {
        if self.cluster.errors.is_empty() {
            self.ask(|inner| inner.config_errors())
        } else {
            self.cluster.errors.clone()
        }
    }
}
