//! Type-erased simulation: runs any protocol as `dyn Simulation`.
//!
//! Inside, everything is generic and static: an unhandled message does not compile. Outside, a
//! sweep sees `dyn Simulation` and pays one virtual call per run.

use crate::checking::checker::{Class, Monitor};
use crate::checking::gauge::{Curve, Metric};
use crate::checking::harm::{Figure, Harm};
use crate::checking::history;
use crate::checking::meaning::Column;
use crate::checking::meaning::{About, Meaning};
use crate::checking::report::Section;
use crate::environment::experiment::Experiment;
use crate::environment::fault::Exit;
use crate::environment::known::{Known, unknown_names};
use crate::environment::setup::{MAX_CLIENTS, Setup};
use crate::interface::benchmark::Benchmark;
use crate::interface::coverage::CoverageMark;
use crate::interface::giving_up::GivingUp;
use crate::interface::machine::Programs;
use crate::interface::message::{Message as _, Record as _};
use crate::interface::pacing::Pacing;
use crate::interface::placement::Placement;
use crate::interface::problem::{Problem, Promise};
use crate::interface::process::Process;
use crate::interface::protocol::{Contract, History, Mutant, Premises, Preset, Protocol};
use crate::interface::rising::RisingNumber;
use crate::interface::workload::{GivenOperation, Pace, Workload};
use crate::kernel::host::deployments;
use crate::kernel::world::runs;
use crate::results::exploration::{Bounds, Position};
use crate::results::milestone::Milestones;
use crate::results::outcome::Outcome;
use crate::results::trace::{NodeState, StepSink, Struck, Trace};
use crate::values::bounds;
use crate::values::digest::Digest;
use crate::values::extras::{ExtraKeys, Extras};
use crate::values::id::{NodeId, NodeSet};
use crate::values::schema::{JsonSchema as _, Schema, SchemaGenerator};
use crate::values::settings::{ConfigError, Settings, SettingsError, SettingsErrorKind};
use crate::values::time::{Duration, Time};
use serde::Deserialize as _;
use serde_json::{Map, Value as Json};
use std::collections::BTreeSet;
use std::ops::Range;

/// The most errors of given operations that are shown at once.
const MOST_OPERATION_ERRORS: usize = 3;

/// An experiment that can be run with any seed.
pub trait Simulation: Send + Sync {
    /// Runs the experiment. Never fails or panics: errors are part of the outcome.
    fn run(&self, seed: u64) -> Outcome;
    /// Runs the experiment, and also returns the number of all its events. [`Outcome::events`] leaves out those after
    /// the measured part.
    fn run_counted(&self, seed: u64) -> (Outcome, u64) {
        let outcome = self.run(seed);
        let events = outcome.events;
        (outcome, events)
    }

    /// The same, and also returns the [milestones](crate::milestone) of the run; none if it cannot keep them.
    fn run_with_milestones(&self, seed: u64) -> (Outcome, u64, Milestones) {
        let (outcome, events) = self.run_counted(seed);
        (outcome, events, Milestones::default())
    }

    /// Returns how many times the processor time of an event of Raft one of its events takes, roughly.
    fn event_cost(&self) -> u64 {
        self.slowness()
    }

    /// Runs the experiment, and also returns the trace.
    fn trace(&self, seed: u64) -> (Outcome, Trace);
    /// Runs the experiment, and hands the trace to a sink while it is made. Also returns [`Trace::schedule`].
    /// The outcome is meaningless if the sink [was done](StepSink::is_done) before the end.
    fn stream(&self, seed: u64, sink: &mut dyn StepSink) -> (Outcome, Vec<Struck>) {
        let (outcome, trace) = self.trace(seed);
        (outcome, trace.replay(sink))
    }
    /// Runs the experiment. Returns the states of the nodes that took part in these events, after each.
    fn states(&self, _seed: u64, _events: Range<u64>) -> Vec<NodeState> {
        Vec::new()
    }
    /// Runs the experiment, and also returns the trace and the report; the report is empty for
    /// problems without one.
    fn report(&self, seed: u64) -> (Outcome, Trace, Vec<Section>) {
        let (outcome, trace) = self.trace(seed);
        (outcome, trace, Vec::new())
    }
    /// The same without the trace, which takes much memory where values are long.
    fn sections(&self, seed: u64) -> (Outcome, Vec<Section>) {
        let (outcome, _, sections) = self.report(seed);
        (outcome, sections)
    }
    /// Runs the experiment, and also returns a digest of all that was said, asked and answered in it.
    fn run_with_contents(&self, seed: u64) -> (Outcome, u64) {
        let (outcome, trace) = self.trace(seed);
        let said: Vec<_> =
            trace.steps.iter().map(|step| (step.event, step.value, &step.what)).collect();
        (outcome, Digest::of(&said))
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
    /// Returns the guaranteed properties and their assumptions.
    fn contract(&self) -> Contract;

    /// Returns whether the contract's number of faulty nodes tells when liveness holds. Otherwise
    /// [quorum groups](Protocol::quorum_groups) do.
    fn has_fixed_tolerance(&self) -> bool {
        true
    }
    /// Returns [how the protocol paces its leaders](crate::protocol::Description::pacing).
    fn pacing(&self) -> Option<Pacing> {
        None
    }
    /// Returns the kinds of message that [`Outcome::messages_seen`] refers to; `None` for those of its [`Entry`].
    fn message_kinds(&self) -> Option<&'static [&'static str]> {
        None
    }
    /// Returns [what is charged as a signature](crate::protocol::Description::signing).
    fn signing(&self) -> Option<&'static str> {
        None
    }

    /// Returns the [controller](crate::protocol::Traits::has_controller). What [`Entry::build`] returns does not count it in
    /// [`setup`](Self::setup).
    fn controller(&self) -> Option<NodeId> {
        None
    }

    /// Returns the [size of a quorum](Protocol::quorum_size).
    fn quorum_size(&self) -> Option<u32> {
        None
    }
    /// Returns the [timeout that follows from the settings](crate::protocol::Description::implied_timeout).
    fn implied_timeout(&self) -> Option<Duration> {
        None
    }
    /// Returns whether a node that is stopped [hands anything over](crate::protocol::Traits::hands_over).
    fn hands_over(&self) -> bool {
        false
    }
    /// Returns the [largest cluster](crate::protocol::Traits::most_nodes) that is known to fit into memory.
    fn most_nodes(&self) -> u32 {
        u32::MAX
    }
    /// Returns what safety assumes of wall clocks and of the time of requests.
    fn premises(&self) -> Premises {
        Premises::default()
    }
    /// Whether two runs of one seed are meant to be the same; those in real time are not.
    fn is_repeatable(&self) -> bool {
        true
    }

    /// Returns how many times as long an event takes as in a protocol in Rust, for budgets in events.
    fn slowness(&self) -> u64 {
        1
    }

    /// Returns what else it can do if its nodes are machines that execute real programs.
    #[doc(hidden)]
    fn programs(&self) -> Option<&dyn Programs> {
        None
    }

    /// Returns the set-up: network, faults, disks, clocks and limits.
    fn setup(&self) -> &Setup;

    /// Returns the columns that the problem declares.
    fn columns(&self) -> &'static [Column] {
        &[]
    }

    /// Returns the harms that the problem declares.
    fn harms(&self) -> &'static [Harm] {
        &[]
    }

    /// Returns the figures that the problem declares.
    fn figures(&self) -> &'static [Figure] {
        &[]
    }

    /// Returns the properties of the problem that are about liveness.
    fn liveness(&self) -> Vec<&'static str> {
        Vec::new()
    }
    /// Returns the configuration errors, without running anything.
    fn config_errors(&self) -> Vec<ConfigError> {
        Vec::new()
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
    /// Whether clients are nodes on the network; otherwise each sits at its node.
    pub clients_on_network: bool,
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
            clients_on_network: P::TRAITS.clients_on_network,
            keys: |generator| {
                let mut config = P::Config::json_schema(generator);
                if P::TRAITS.has_controller {
                    config.insert("x-controller".to_owned(), true.into());
                }
                let mut load = <P::Problem as Problem>::Load::json_schema(generator);
                for keys in load_keys::<P::Problem>() {
                    load = ExtraKeys::describe(Some(keys), load, generator);
                }
                for keys in protocol_keys::<P>() {
                    config = ExtraKeys::describe(Some(keys), config, generator);
                }
                [config, load]
            },
            build: build::<P>,
        }
    }
}

/// An experiment that was built from settings: with its additional keys.
struct Configured<P: Protocol> {
    experiment: Experiment<P>,
    extras: Extras,
    /// All keys of the protocol and of the problem's load, where there are additional ones.
    config: Option<Json>,
    load: Option<Json>,
    /// The set-up as it was given, if the experiment has one more node.
    without_controller: Option<Box<Setup>>,
}

impl<P: Protocol> Configured<P> {
    const fn experiment(&self) -> &Experiment<P> {
        &self.experiment
    }

    fn extras(&self) -> Extras {
        self.extras.clone()
    }
}

impl<P: Protocol> Experiment<P> {
    const fn experiment(&self) -> &Self {
        self
    }

    fn extras(&self) -> Extras {
        Extras::NONE
    }

    // Crates that name a built-in protocol then share one copy.
    #[inline(never)]
    fn errors(&self, extras: &Extras) -> Vec<ConfigError> {
        let cluster = self.setup.cluster();
        let lasts =
            self.workload.until.unwrap_or(self.setup.horizon).saturating_sub(self.workload.start);
        let wrong_load = P::Problem::load_error_with(&self.load, cluster, extras)
            .or_else(|| P::load_error(&self.config, &self.load))
            .or_else(|| {
                extras.settings::<Benchmark>().error(lasts, P::PAYLOADS.is_some(), &self.config)
            })
            .or_else(|| extras.get::<GivingUp>()?.error(&self.workload))
            .or_else(|| extras.get::<Placement>()?.error(&self.setup, self.workload.clients));
        let known = Known {
            protocol: P::NAME,
            messages: P::Message::KINDS,
            records: P::Record::KINDS,
            mutants: P::MUTANTS,
            changes_members: P::TRAITS.changes_members,
        };
        let Self { config, workload, load, setup } = self;
        let mut own = P::config_errors_with(config, cluster, extras);
        own.extend(extras.get::<Process>().and_then(Process::error));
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
            Ok(P::config_errors(&P::Config::deserialize(settings)?, cluster))
        });
        check_operations::<P::Problem>((setup, workload, load), &mut errors, &|request| {
            P::request_error(config, request)
        });
        errors
    }
}

/// The methods of [`Simulation`] that follow from `self.experiment()` and `self.extras()`.
macro_rules! simulate {
    () => {
        fn run(&self, seed: u64) -> Outcome {
            runs::run((self.experiment(), &self.extras()), seed)
        }

        fn run_counted(&self, seed: u64) -> (Outcome, u64) {
            runs::run_counted((self.experiment(), &self.extras()), seed)
        }

        fn run_with_milestones(&self, seed: u64) -> (Outcome, u64, Milestones) {
            runs::milestones((self.experiment(), &self.extras()), seed)
        }

        fn event_cost(&self) -> u64 {
            P::TRAITS.event_cost.max(1).into()
        }

        fn trace(&self, seed: u64) -> (Outcome, Trace) {
            runs::trace((self.experiment(), &self.extras()), seed)
        }

        fn stream(&self, seed: u64, sink: &mut dyn StepSink) -> (Outcome, Vec<Struck>) {
            runs::stream((self.experiment(), &self.extras()), seed, sink)
        }

        fn states(&self, seed: u64, events: Range<u64>) -> Vec<NodeState> {
            runs::states((self.experiment(), &self.extras()), seed, events)
        }

        fn explore(&self, seed: u64, order: &[u16], bounds: Bounds) -> Option<Position> {
            Some(runs::explore((self.experiment(), &self.extras()), (seed, order, bounds)))
        }

        fn words_of_order(&self, seed: u64, order: &[u16], bounds: Bounds) -> Vec<String> {
            runs::words_of_order((self.experiment(), &self.extras()), (seed, order, bounds))
        }

        fn operations(&self, seed: u64) -> Vec<GivenOperation> {
            let (outcome, history) = runs::history(self.experiment(), &self.extras(), seed);
            operations::<P::Problem>(&history, outcome.ended)
        }

        fn horizon_needed(&self, seed: u64) -> Option<Duration> {
            runs::horizon_needed((self.experiment(), &self.extras()), seed)
        }

        fn run_with_contents(&self, seed: u64) -> (Outcome, u64) {
            runs::run_with_contents((self.experiment(), &self.extras()), seed)
        }

        fn report(&self, seed: u64) -> (Outcome, Trace, Vec<Section>) {
            runs::report((self.experiment(), &self.extras()), seed)
        }

        fn sections(&self, seed: u64) -> (Outcome, Vec<Section>) {
            runs::sections((self.experiment(), &self.extras()), seed)
        }

        fn workload(&self) -> &Workload {
            &self.experiment().workload
        }

        fn contract(&self) -> Contract {
            self.experiment().contract_with(&self.extras())
        }

        fn has_fixed_tolerance(&self) -> bool {
            self.experiment()
                .quorum_groups((&NodeSet::EMPTY, &[]), &self.extras())
                .iter()
                .all(|group| group.is_refinement)
        }

        fn quorum_size(&self) -> Option<u32> {
            P::quorum_size(&self.experiment().config, self.experiment().setup.cluster())
        }

        fn implied_timeout(&self) -> Option<Duration> {
            P::describe(&self.experiment().config, &self.extras()).implied_timeout
        }

        fn pacing(&self) -> Option<Pacing> {
            P::describe(&self.experiment().config, &self.extras()).pacing
        }

        fn message_kinds(&self) -> Option<&'static [&'static str]> {
            Some(P::Message::KINDS)
        }

        fn signing(&self) -> Option<&'static str> {
            P::describe(&self.experiment().config, &self.extras()).signing
        }

        fn hands_over(&self) -> bool {
            P::TRAITS.hands_over
        }

        fn most_nodes(&self) -> u32 {
            P::TRAITS.most_nodes
        }

        fn premises(&self) -> Premises {
            P::describe(&self.experiment().config, &self.extras()).premises
        }

        fn controller(&self) -> Option<NodeId> {
            P::TRAITS
                .has_controller
                .then(|| NodeId(self.experiment().setup.nodes.saturating_sub(1)))
        }

        fn columns(&self) -> &'static [Column] {
            match P::Problem::columns(&self.experiment().load, &self.extras()) {
                [rest @ .., last] if P::TRAITS.rotates_leader && last.metric == "failover_ms" => {
                    rest
                }
                all if P::TRAITS.rotates_leader => {
                    all.strip_suffix(&Column::OF_LEADERS).unwrap_or(all)
                }
                all => all,
            }
        }

        fn harms(&self) -> &'static [Harm] {
            P::Problem::HARMS
        }

        fn figures(&self) -> &'static [Figure] {
            P::Problem::FIGURES
        }

        fn liveness(&self) -> Vec<&'static str> {
            liveness::<P::Problem>(self.setup())
        }

        fn config_errors(&self) -> Vec<ConfigError> {
            self.experiment().errors(&self.extras())
        }
    };
}

impl<P: Protocol> Simulation for Experiment<P> {
    simulate!();

    fn setup(&self) -> &Setup {
        &self.setup
    }

    fn config(&self) -> &dyn erased_serde::Serialize {
        &self.config
    }

    fn load(&self) -> &dyn erased_serde::Serialize {
        &self.load
    }
}

impl<P: Protocol> Simulation for Configured<P> {
    simulate!();

    fn setup(&self) -> &Setup {
        self.without_controller.as_deref().unwrap_or(&self.experiment.setup)
    }

    fn config(&self) -> &dyn erased_serde::Serialize {
        self.config.as_ref().map_or(&self.experiment.config, |all| all)
    }

    fn load(&self) -> &dyn erased_serde::Serialize {
        self.load.as_ref().map_or(&self.experiment.load, |all| all)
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
    (setup, workload, load): (&Setup, &Workload, &Pr::Load),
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
    runs::history(experiment, &experiment.extras(), seed)
}

fn build<P: Protocol>(
    protocol: &Settings,
    workload: &Settings,
    mut setup: Setup,
) -> Result<Box<dyn Simulation>, SettingsError> {
    let without_controller = P::TRAITS.has_controller.then(|| Box::new(setup.clone()));
    setup.nodes = setup.nodes.saturating_add(P::TRAITS.has_controller.into());
    let mut extras = Extras::NONE;
    let suggest = |error, keys| ExtraKeys::suggest(Some(keys), error);
    let in_protocol = |error| protocol_keys::<P>().fold(error, suggest).under("protocol");
    let (mut protocol, mut more_config) = (protocol.clone(), Map::new());
    for keys in protocol_keys::<P>() {
        let (others, more) = extras.take(Some(keys), &protocol).map_err(in_protocol)?;
        protocol = others;
        more_config.extend(more);
    }
    let mut experiment = Experiment::<P>::new(protocol.read().map_err(in_protocol)?, setup);
    let Experiment { workload: general, load, setup, .. } = &mut experiment;
    if let Some(replicas) = &without_controller {
        *general = P::Problem::workload(replicas.cluster());
    }
    let mut more_load = Map::new();
    read_workload(workload, setup, P::TRAITS.clients_on_network, general, &mut |own| {
        let mut own = own.clone();
        for keys in load_keys::<P::Problem>() {
            let (others, more) = extras.take(Some(keys), &own)?;
            own = others;
            more_load.extend(more);
        }
        *load = own.read().map_err(|error| load_keys::<P::Problem>().fold(error, suggest))?;
        Ok(())
    })?;
    let (config, load) =
        (merged(&experiment.config, more_config), merged(&experiment.load, more_load));
    Ok(Box::new(Configured { experiment, extras, config, load, without_controller }))
}

fn protocol_keys<P: Protocol>() -> impl Iterator<Item = ExtraKeys> {
    P::EXTRA_KEYS
        .into_iter()
        .chain(P::MORE_KEYS.iter().copied())
        .chain(P::TRAITS.has_processes.then_some(Process::KEYS))
}

fn load_keys<Pr: Problem>() -> impl Iterator<Item = ExtraKeys> {
    Pr::EXTRA_KEYS.into_iter().chain(Pr::MORE_KEYS.iter().copied()).chain([Placement::KEYS])
}

/// Settings together with additional ones; `None` if there are none.
fn merged(settings: &dyn erased_serde::Serialize, more: Map<String, Json>) -> Option<Json> {
    if more.is_empty() {
        return None;
    }
    let mut all = serde_json::to_value(settings).ok()?;
    all.as_object_mut()?.extend(more);
    Some(all)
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
