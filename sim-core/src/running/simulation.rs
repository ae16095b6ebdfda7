//! Type-erased simulation: runs any protocol as `dyn Simulation`.
//!
//! Inside, everything is generic and static: an unhandled message does not compile. Outside, a
//! sweep sees `dyn Simulation` and pays one virtual call per run.

use crate::checking::checker::{Class, Monitor};
use crate::checking::gauge::{Curve, Metric};
use crate::checking::history;
use crate::checking::meaning::{About, Meaning};
use crate::checking::report::Section;
use crate::environment::experiment::Experiment;
use crate::environment::fault::Exit;
use crate::environment::known::{Known, unknown_names};
use crate::environment::setup::{MAX_CLIENTS, Setup};
use crate::interface::coverage::CoverageMark;
use crate::interface::groups::Groups;
use crate::interface::machine::Programs;
use crate::interface::message::{Message as _, Record as _};
use crate::interface::problem::{Problem, Promise};
use crate::interface::process::Process;
use crate::interface::protocol::Traits;
use crate::interface::protocol::{Contract, History, Mutant, Preset, Protocol};
use crate::interface::rising::RisingNumber;
use crate::interface::workload::{GivenOperation, Pace, Workload};
use crate::kernel::host::deployments;
use crate::kernel::world::runs;
use crate::results::exploration::{Bounds, Position};
use crate::results::outcome::Outcome;
use crate::results::trace::{NodeState, StepSink, Struck, Trace};
use crate::values::bounds;
use crate::values::id::NodeSet;
use crate::values::schema::{JsonSchema as _, Schema, SchemaGenerator};
use crate::values::section::{Part, Section as _, add_properties, read_parts};
use crate::values::settings::{ConfigError, Settings, SettingsError, SettingsErrorKind};
use crate::values::time::{Duration, Time};
use serde_json::Value as Json;
use std::collections::BTreeSet;
use std::ops::Range;

pub use super::facts::Facts;
pub use crate::results::observed::{Observed, Watch};

/// The most errors of given operations that are shown at once.
const MOST_OPERATION_ERRORS: usize = 3;

/// An experiment that can be run with any seed.
pub trait Simulation: Send + Sync {
    /// Runs the experiment, and keeps what is asked for. Never fails or panics: errors are part of the outcome.
    fn observe(&self, seed: u64, watch: Watch<'_>) -> Observed;
    /// Runs the experiment, and keeps only its outcome.
    fn run(&self, seed: u64) -> Outcome {
        self.observe(seed, Watch::Outcome).outcome
    }
    /// Runs the experiment, and also returns the trace.
    fn trace(&self, seed: u64) -> (Outcome, Trace) {
        let Observed { outcome, trace, .. } = self.observe(seed, Watch::Trace);
        (outcome, trace)
    }

    // Only an experiment whose nodes are state machines in Rust answers all of these.

    /// Runs the experiment. Returns the states of the nodes that took part in these events, after each.
    fn states(&self, _seed: u64, _events: Range<u64>) -> Vec<NodeState> {
        Vec::new()
    }
    /// Runs the experiment. Returns the shortest horizon with which liveness could be judged, if the
    /// faults end.
    fn horizon_needed(&self, _seed: u64) -> Option<Duration> {
        None
    }
    /// Runs the experiment. Returns the requests of its load as a scenario would give them; none if it cannot.
    fn operations(&self, _seed: u64) -> Vec<GivenOperation> {
        Vec::new()
    }
    /// Follows an order of choices, and says what may come after it; `None` if this cannot be done.
    fn explore(&self, _seed: u64, _order: &[u16], _bounds: Bounds) -> Option<Position> {
        None
    }
    /// Returns the words of an order of choices, as the `order` of a scenario has them.
    fn words_of_order(&self, _seed: u64, _order: &[u16], _bounds: Bounds) -> Vec<String> {
        Vec::new()
    }

    /// Returns the protocol's configuration, with all defaults.
    fn config(&self) -> &dyn erased_serde::Serialize;
    /// Returns the general settings of the workload, with all defaults.
    fn workload(&self) -> &Workload;
    /// Returns the problem's own settings of the workload, with all defaults.
    fn load(&self) -> &dyn erased_serde::Serialize;
    /// Returns the set-up: network, faults, disks, clocks and limits.
    fn setup(&self) -> &Setup;
    /// Returns the guaranteed properties and their assumptions.
    fn contract(&self) -> Contract;
    /// Returns what else is known of it without a run.
    fn facts(&self) -> Facts;

    /// Returns whether the contract's number of faulty nodes tells when liveness holds. Otherwise
    /// [quorum groups](Protocol::quorum_groups) do.
    fn has_fixed_tolerance(&self) -> bool {
        true
    }
    /// Returns the properties of the problem that are about liveness.
    fn liveness(&self) -> Vec<&'static str> {
        Vec::new()
    }
    /// Returns the configuration errors, without running anything.
    fn config_errors(&self) -> Vec<ConfigError> {
        Vec::new()
    }
    /// Returns what else it can do if its nodes are machines that execute real programs.
    #[doc(hidden)]
    fn programs(&self) -> Option<&dyn Programs> {
        None
    }
}

/// Short forms of [`observe`](Simulation::observe).
impl dyn Simulation + '_ {
    /// Returns the outcome, and what the schedule did. See [`Watch::Stream`].
    pub fn stream(&self, seed: u64, sink: &mut dyn StepSink) -> (Outcome, Vec<Struck>) {
        let Observed { outcome, trace, .. } = self.observe(seed, Watch::Stream(sink));
        (outcome, trace.schedule)
    }

    /// Returns the outcome and the report.
    pub fn sections(&self, seed: u64) -> (Outcome, Vec<Section>) {
        let Observed { outcome, sections, .. } = self.observe(seed, Watch::Sections);
        (outcome, sections)
    }

    /// Returns the outcome, and the digest of [`Watch::Contents`].
    pub fn run_with_contents(&self, seed: u64) -> (Outcome, u64) {
        let Observed { outcome, contents, .. } = self.observe(seed, Watch::Contents);
        (outcome, contents)
    }
}

/// Builds an experiment from the settings of the protocol and the workload, and the set-up.
///
/// # Errors
/// The first invalid setting, with its position and path.
pub type Build = fn(&Settings, &Settings, Setup) -> Result<Box<dyn Simulation>, SettingsError>;

/// Schemas of a protocol's own keys of `[protocol]`, and of its problem's own keys of `[workload]`.
pub type Keys = fn(&mut SchemaGenerator) -> [Schema; 2];

/// Registry entry of a protocol: its description, and how to build experiments.
#[derive(Clone, Copy)]
pub struct Entry {
    /// The name in scenario files.
    pub name: &'static str,
    /// One-line description.
    pub summary: &'static str,
    /// The problem that the protocol solves.
    pub problem: &'static str,
    /// One-line description of the problem.
    pub problem_summary: &'static str,
    /// The properties of the problem.
    pub properties: &'static [&'static str],
    /// The invariants that the monitor checks.
    pub invariants: &'static [&'static str],
    /// The numbers that never fall.
    pub rising: &'static [RisingNumber],
    /// The metrics of the problem.
    pub metrics: &'static [Metric],
    /// What they mean.
    pub meanings: &'static [Meaning],
    /// What people ask about the problem.
    pub about: About,
    /// The curves of the problem.
    pub curves: &'static [Curve],
    /// The kinds of message.
    pub messages: &'static [&'static str],
    /// The kinds of disk record.
    pub records: &'static [&'static str],
    /// The mutants: bugs that can be planted.
    pub mutants: &'static [Mutant],
    /// The presets: the settings of systems that run the protocol.
    pub presets: &'static [Preset],
    /// The coverage marks: states that some run should reach.
    pub marks: &'static [CoverageMark],
    /// The facts that no configuration changes.
    pub traits: Traits,
    /// Schemas of its own keys, beside `kind`, `nodes`, `mutant`, `like` and the general keys of the
    /// workload.
    pub keys: Keys,
    /// Builds an experiment from `[protocol]` (without `kind`, `nodes` and `mutant`) and
    /// `[workload]`.
    pub build: Build,
}

impl Entry {
    /// Returns the names of all invariants: those that the monitor checks, and the rising numbers.
    pub fn all_invariants(&self) -> Vec<&'static str> {
        self.invariants.iter().copied().chain(self.rising.iter().map(|it| it.name)).collect()
    }

    /// Returns the entry of protocol `P`.
    pub const fn of<P: Protocol>() -> Self {
        Self {
            name: P::NAME,
            summary: P::SUMMARY,
            problem: P::Problem::NAME,
            problem_summary: P::Problem::SUMMARY,
            properties: P::Problem::PROPERTIES,
            invariants: <P::Monitor as Monitor<P>>::INVARIANTS,
            rising: P::RISING,
            metrics: P::Problem::METRICS,
            meanings: P::Problem::MEANINGS,
            about: P::Problem::ABOUT,
            curves: P::Problem::CURVES,
            messages: P::Message::KINDS,
            records: P::Record::KINDS,
            mutants: P::MUTANTS,
            presets: P::PRESETS,
            marks: P::MARKS,
            traits: P::TRAITS,
            keys: |generator| {
                let mut config = P::Config::json_schema(generator);
                let mut load = <P::Problem as Problem>::Load::json_schema(generator);
                for part in Groups::default().parts(P::Problem::GROUPS) {
                    add_properties(&mut load, part.schema(generator));
                }
                if P::TRAITS.has_processes {
                    add_properties(&mut config, Process::json_schema(generator));
                }
                [config, load]
            },
            build: build::<P>,
        }
    }
}

/// An experiment that was built from settings.
struct Built<P: Protocol> {
    experiment: Experiment<P>,
    /// All keys of `[protocol]`, and those of `[workload]` but the general ones, whichever struct has them.
    config: Json,
    load: Json,
    /// The set-up as it was given, if the experiment has one more node.
    without_controller: Option<Box<Setup>>,
}

impl<P: Protocol> Experiment<P> {
    // Crates that name a built-in protocol then share one copy.
    #[inline(never)]
    fn errors(&self) -> Vec<ConfigError> {
        let cluster = self.setup.cluster();
        let lasts =
            self.workload.until.unwrap_or(self.setup.horizon).saturating_sub(self.workload.start);
        let Groups { benchmark, giving_up, placement, .. } = &self.workload.groups;
        let wrong_load = P::Problem::load_error(&self.load, cluster)
            .or_else(|| P::load_error(&self.config, &self.load))
            .or_else(|| benchmark.error(lasts, P::PAYLOADS.is_some(), &self.config))
            .or_else(|| giving_up.error(&self.workload))
            .or_else(|| placement.error(&self.setup, self.workload.clients));
        let known = Known {
            protocol: P::NAME,
            messages: P::Message::KINDS,
            records: P::Record::KINDS,
            mutants: P::MUTANTS,
            changes_members: P::TRAITS.changes_members,
            is_machine: P::TRAITS.is_machine,
        };
        let Self { config, workload, load, setup } = self;
        let mut own = P::config_errors(config, cluster);
        own.extend(setup.process.error());
        let protocol = [own, bounds::violated(config)];
        let mut errors = config_errors(setup, workload, protocol, wrong_load, &known);
        errors.extend(setup.overlapping_groups());
        for (place, spec) in setup.faults.iter().enumerate() {
            if spec.fault.exit() == Exit::Reset && !P::TRAITS.is_machine {
                errors.push(ConfigError {
                    path: format!("fault[{place}].how"),
                    reason: format!(
                        "{} has no sockets to reset, as nodes of synod-test have; write `kill`",
                        P::NAME
                    ),
                    runnable: false,
                });
            }
        }
        check_deployments(config, setup, &mut errors, &|settings| {
            Ok(P::config_errors(&P::Config::of_json(settings)?, cluster))
        });
        check_operations::<P::Problem>(setup, workload, load, &mut errors, &|request| {
            P::request_error(config, request)
        });
        errors
    }
}

impl<P: Protocol> Simulation for Experiment<P> {
    fn observe(&self, seed: u64, watch: Watch<'_>) -> Observed {
        runs::observe(self, seed, watch)
    }

    fn states(&self, seed: u64, events: Range<u64>) -> Vec<NodeState> {
        runs::states(self, seed, events)
    }

    fn horizon_needed(&self, seed: u64) -> Option<Duration> {
        runs::horizon_needed(self, seed)
    }

    fn operations(&self, seed: u64) -> Vec<GivenOperation> {
        let (outcome, history) = runs::history(self, seed);
        operations::<P::Problem>(&history, outcome.ended)
    }

    fn explore(&self, seed: u64, order: &[u16], bounds: Bounds) -> Option<Position> {
        Some(runs::explore(self, seed, order, bounds))
    }

    fn words_of_order(&self, seed: u64, order: &[u16], bounds: Bounds) -> Vec<String> {
        runs::words_of_order(self, seed, order, bounds)
    }

    fn config(&self) -> &dyn erased_serde::Serialize {
        &self.config
    }

    fn workload(&self) -> &Workload {
        &self.workload
    }

    fn load(&self) -> &dyn erased_serde::Serialize {
        &self.load
    }

    fn setup(&self) -> &Setup {
        &self.setup
    }

    fn contract(&self) -> Contract {
        self.contract()
    }

    fn facts(&self) -> Facts {
        Facts::of(self)
    }

    fn has_fixed_tolerance(&self) -> bool {
        let groups = self.quorum_groups(&NodeSet::EMPTY, &[], &self.load);
        groups.iter().all(|group| group.is_refinement)
    }

    fn liveness(&self) -> Vec<&'static str> {
        liveness::<P::Problem>(&self.setup)
    }

    fn config_errors(&self) -> Vec<ConfigError> {
        self.errors()
    }
}

impl<P: Protocol> Simulation for Built<P> {
    fn observe(&self, seed: u64, watch: Watch<'_>) -> Observed {
        self.experiment.observe(seed, watch)
    }

    fn states(&self, seed: u64, events: Range<u64>) -> Vec<NodeState> {
        self.experiment.states(seed, events)
    }

    fn horizon_needed(&self, seed: u64) -> Option<Duration> {
        self.experiment.horizon_needed(seed)
    }

    fn operations(&self, seed: u64) -> Vec<GivenOperation> {
        self.experiment.operations(seed)
    }

    fn explore(&self, seed: u64, order: &[u16], bounds: Bounds) -> Option<Position> {
        self.experiment.explore(seed, order, bounds)
    }

    fn words_of_order(&self, seed: u64, order: &[u16], bounds: Bounds) -> Vec<String> {
        self.experiment.words_of_order(seed, order, bounds)
    }

    fn config(&self) -> &dyn erased_serde::Serialize {
        &self.config
    }

    fn workload(&self) -> &Workload {
        &self.experiment.workload
    }

    fn load(&self) -> &dyn erased_serde::Serialize {
        &self.load
    }

    fn setup(&self) -> &Setup {
        self.without_controller.as_deref().unwrap_or(&self.experiment.setup)
    }

    fn contract(&self) -> Contract {
        self.experiment.contract()
    }

    fn facts(&self) -> Facts {
        self.experiment.facts()
    }

    fn has_fixed_tolerance(&self) -> bool {
        self.experiment.has_fixed_tolerance()
    }

    fn liveness(&self) -> Vec<&'static str> {
        self.experiment.liveness()
    }

    fn config_errors(&self) -> Vec<ConfigError> {
        self.experiment.errors()
    }
}

// What follows is compiled once, or once for each problem, and not for each protocol.

#[inline(never)]
fn liveness<Pr: Problem>(setup: &Setup) -> Vec<&'static str> {
    let properties = Pr::properties(setup.cluster(), &Promise(Pr::PROPERTIES.to_vec()));
    let of_liveness = properties.iter().filter(|property| property.class == Class::Liveness);
    of_liveness.map(|property| property.name).collect()
}

/// The first attempt of each request before the end of a run.
#[inline(never)]
fn operations<Pr: Problem>(
    history: &[history::Entry<Pr::Request, Pr::Indication>],
    end: Time,
) -> Vec<GivenOperation> {
    let (mut seen, mut all) = (BTreeSet::new(), Vec::new());
    for entry in history.iter().filter(|entry| entry.at < end) {
        if let history::Event::Requested { op, request, .. } = &entry.event
            && seen.insert(*op)
        {
            let (at, client) = (entry.at.since(Time::ZERO), Some(op.client.0));
            all.push(GivenOperation { at, client, ..Pr::as_given(*op, request) });
        }
    }
    all
}

fn check_deployments(
    config: &dyn erased_serde::Serialize,
    setup: &Setup,
    errors: &mut Vec<ConfigError>,
    check: &dyn Fn(&serde_json::Value) -> serde_json::Result<Vec<ConfigError>>,
) {
    let path = |fault: usize| format!("fault[{fault}].set");
    let unread = deployments(config, &setup.faults, &mut |fault, settings| {
        let found = check(settings)?.into_iter();
        errors.extend(found.map(|error| ConfigError { path: path(fault), ..error }));
        Ok(())
    });
    for (fault, reason) in unread {
        errors.push(ConfigError { path: path(fault), reason, runnable: false });
    }
}

#[inline(never)]
fn check_operations<Pr: Problem>(
    setup: &Setup,
    workload: &Workload,
    load: &Pr::Load,
    errors: &mut Vec<ConfigError>,
    check: &dyn Fn(&Pr::Request) -> Option<String>,
) {
    let (places, operations) = workload.in_order();
    let mut reasons = vec![None; places.len()];
    for (place, given) in places.into_iter().zip(&Pr::all_given(load, &operations)) {
        let operation = &workload.operations[place];
        reasons[place] = match given {
            _ if operation.level.is_some() && !Pr::HAS_LEVELS => {
                Some(format!("requests of {} have no consistency level", Pr::NAME))
            }
            Ok(None) if operation.key.is_some() || operation.value.is_some() => {
                Some("the client draws this request, so it takes no key and no value".to_owned())
            }
            Ok(request) => request.as_ref().and_then(check),
            Err(reason) => Some(reason.clone()),
        };
    }
    errors.extend(wrong_operations(setup, workload, &reasons));
}

/// The errors of a set-up and a workload, with those that the protocol and the problem found.
fn config_errors(
    setup: &Setup,
    workload: &Workload,
    [mut protocol, mut out_of_bounds]: [Vec<ConfigError>; 2],
    wrong_load: Option<(&'static str, String)>,
    known: &Known,
) -> Vec<ConfigError> {
    let mut errors = setup.config_errors();
    out_of_bounds.retain(|error| protocol.iter().all(|known| known.path != error.path));
    protocol.append(&mut out_of_bounds);
    errors.extend(protocol.into_iter().map(|error| {
        let path = format!("protocol.{}", error.path);
        ConfigError { path, ..error }
    }));
    let mut reject = |key: &str, reason: String| {
        errors.push(ConfigError { path: format!("workload.{key}"), reason, runnable: false });
    };
    if let Some((key, reason)) = wrong_load {
        reject(key, reason);
    }
    if !(1..=MAX_CLIENTS).contains(&workload.clients) {
        reject("clients", format!("clients must be from 1 to {MAX_CLIENTS}"));
    }
    if workload.timeout.is_zero() {
        reject("timeout", "timeout must be greater than 0, e.g. \"1s\"".into());
    }
    errors.extend(unknown_names(setup, known));
    errors
}

/// The errors of the operations that a scenario gives.
fn wrong_operations(
    setup: &Setup,
    workload: &Workload,
    reasons: &[Option<String>],
) -> Vec<ConfigError> {
    let n = setup.nodes;
    let reason = |operation: &GivenOperation| {
        let (client, node, at) = (operation.client().0, operation.node, operation.at);
        if client >= workload.clients {
            let clients = workload.clients;
            return Some(format!("client {client} does not exist: `clients` is {clients}"));
        }
        if let Some(node) = node.filter(|node| node.0 >= n) {
            return Some(format!("node {node} does not exist: the cluster has {n} nodes"));
        }
        if at >= setup.horizon {
            return Some(format!("at is {at}, but must be before the horizon, {}", setup.horizon));
        }
        (operation.expect.is_some() && operation.action != "cas")
            .then(|| "`expect` needs do = \"cas\"".to_owned())
    };
    let errors = workload.operations.iter().enumerate().filter_map(|(place, operation)| {
        Some(ConfigError {
            path: format!("workload.operations[{place}]"),
            reason: reason(operation).or_else(|| reasons[place].clone())?,
            runnable: false,
        })
    });
    errors.take(MOST_OPERATION_ERRORS).collect()
}

/// Runs the experiment. Returns the history too, so that other checkers can evaluate it.
pub fn history<P: Protocol>(experiment: &Experiment<P>, seed: u64) -> (Outcome, History<P>) {
    runs::history(experiment, seed)
}

fn build<P: Protocol>(
    protocol: &Settings,
    workload: &Settings,
    mut setup: Setup,
) -> Result<Box<dyn Simulation>, SettingsError> {
    let mut process = setup.process;
    let mut of_process: Vec<&mut dyn Part> = Vec::new();
    if P::TRAITS.has_processes {
        of_process.push(&mut process);
    }
    let config = read_parts(protocol, &mut of_process, P::Config::read)
        .map_err(|error| error.under("protocol"))?;
    let all_config = merged(&config, &of_process);
    setup.process = process;

    let without_controller = P::TRAITS.has_controller.then(|| Box::new(setup.clone()));
    setup.nodes = setup.nodes.saturating_add(P::TRAITS.has_controller.into());
    let mut experiment = Experiment::<P>::new(config, setup);
    let Experiment { workload: general, load, setup, .. } = &mut experiment;
    if let Some(replicas) = &without_controller {
        *general = P::Problem::workload(replicas.cluster());
    }

    let mut groups = general.groups.clone();
    let mut parts = groups.parts(P::Problem::GROUPS);
    read_workload(workload, setup, P::TRAITS.clients_on_network, general, &mut |own| {
        read_parts(own, &mut parts, Settings::read).map(|read| *load = read)
    })?;
    let load = merged(load, &parts);
    general.groups = groups;
    Ok(Box::new(Built { experiment, config: all_config, load, without_controller }))
}

/// The keys of a section: those of its own struct, and those of its other parts.
fn merged(own: &dyn erased_serde::Serialize, parts: &[&mut dyn Part]) -> Json {
    let mut all = serde_json::to_value(own).unwrap_or_default();
    for part in parts {
        let Json::Object(more) = part.resolved() else { continue };
        // A section without keys of its own is null until it gets one.
        for (key, value) in more {
            all[key] = value;
        }
    }
    all
}

/// Reads the general keys of `[workload]` over their defaults, and has the others read.
fn read_workload(
    settings: &Settings,
    setup: &Setup,
    on_network: bool,
    workload: &mut Workload,
    read_load: &mut dyn FnMut(&Settings) -> Result<(), SettingsError>,
) -> Result<(), SettingsError> {
    let (pace, load) = settings.split(Pace::KEYS);
    let pace = Pace::read(&pace).map_err(|error| error.under("workload"))?;
    let regions = setup.regions_in_turn().len() as u32;
    *workload = pace.of_scenario(workload.clone(), on_network, regions);
    read_load(&load).map_err(|mut error| {
        if let SettingsErrorKind::UnknownKey { expected, .. } = &mut error.fault {
            expected.extend(Pace::KEYS);
        }
        error.under("workload")
    })
}
