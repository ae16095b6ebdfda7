//! One point of a sweep: a complete scenario, read into an experiment of one protocol.
//!
//! Sections are read one by one, so that a mistake in `[network]` does not hide one in `[[fault]]`.

mod all_settings;
mod questions;
mod resolved;
mod variation;

use std::borrow::Cow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use protocols::problem::decision::Answers;
use records::guard::shielded;
use serde_json::Value as Json;
use sim_core::fault::{Fault, FaultKind, FaultSpec, ProfileSpec};
use sim_core::latency::Latency;
use sim_core::settings::{ConfigError, Origin, Settings, Value};
use sim_core::setup::{MAX_NODES, Setup};
use sim_core::simulation::{Entry, Simulation};
use sim_core::time::{Duration, DurationRange};

pub(crate) use self::all_settings::AllSettings;
use self::resolved::resolve;
pub(crate) use self::variation::Variation;
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{splice, take_at};
use crate::base::key;
use crate::base::registry;
use crate::base::values::section;
pub(crate) use crate::base::values::{argument, read, text};
pub use crate::base::values::{at, inline, plain, settings};
use crate::load::derived::{Assumed, DEFAULT, Derived};
use crate::load::draft::Draft;
use crate::load::draft::point::{Context, prepare};
use crate::load::grid::{Axis, combination};
use crate::load::need;
use crate::load::own_keys::schemas;
use crate::load::program::PROGRAM;
pub(crate) use crate::load::program::protocol_of;
use crate::load::template::{self, Template};
use crate::load::tolerance::Tolerance;
use crate::load::variant;
use crate::load::{form, presets, regions};
use crate::team::{liars, panel};

/// How long a run is watched after its measurements at most, if the scenario does not say.
const LINGER: Duration = Duration::from_secs(1);

/// An experiment of a sweep: everything but the seed.
pub struct Point {
    /// The name of the scenario that it belongs to.
    pub scenario: String,
    /// The protocol.
    pub entry: &'static Entry,
    /// The experiment.
    pub simulation: Box<dyn Simulation>,
    /// The swept paths with the values as they were written.
    pub params: Vec<(String, Settings)>,
    /// The same values as they are understood, where the resolved settings have them.
    pub(crate) understood: Vec<Option<Json>>,
    pub(crate) document: Document,
    pub(crate) allow_unsafe: bool,
    /// What is unsafe about it and was allowed.
    pub allowed: Vec<String>,
    /// Which `[[fault]]` of the document each entry of the schedule comes from: a profile stands for
    /// many.
    pub places: Vec<usize>,
    /// What the scenario left open.
    pub(crate) derived: Derived,
    /// The recorded answers that its agents give.
    pub(crate) answers: Option<Answers>,
    /// The sentences in which its scenario wants to be answered.
    pub(crate) sentences: Vec<Template>,
}

/// The document of a point. The points of a sweep share theirs, since there may be many.
#[derive(Clone)]
pub(crate) enum Document {
    /// Its own.
    Whole(Arc<Settings>),
    /// That of a sweep, with the values of its axes at this place.
    Swept(Arc<Swept>, usize),
    /// That of a file with `[[sweep.point]]`, with the changes of one of them.
    Listed(Arc<Settings>, Arc<[Edit]>),
}

/// A path with its new value, or with none if the setting is removed.
pub(crate) type Edit = (String, Option<Settings>);

/// Makes changes to a document. The error says which path leads nowhere.
pub(crate) fn apply(changes: &[Edit], document: &mut Settings) -> Result<(), String> {
    for (path, value) in changes {
        match value {
            Some(value) => splice(document, path, value.origin, value.clone())?,
            None => _ = take_at(document, path),
        }
    }
    Ok(())
}

/// The document of a sweep.
pub(crate) struct Swept {
    /// What all points have in common.
    pub(crate) root: Settings,
    /// What they differ in.
    pub(crate) axes: Vec<Axis>,
}

impl Document {
    fn read(&self) -> Cow<'_, Settings> {
        match self {
            Self::Whole(document) => Cow::Borrowed(document),
            Self::Swept(sweep, index) => {
                let mut document = sweep.root.clone();
                for (axis, value) in sweep.axes.iter().zip(combination(&sweep.axes, *index)) {
                    // It took them when the point was built.
                    let _ = splice(&mut document, &axis.path, axis.origin, value.clone());
                }
                Cow::Owned(document)
            }
            Self::Listed(base, changes) => {
                let mut document = Settings::clone(base);
                let _ = apply(changes, &mut document);
                Cow::Owned(document)
            }
        }
    }
}

impl Point {
    /// Whether requests come at a rate for as long as its load lasts.
    pub(crate) fn has_open_loop(&self) -> bool {
        let workload = self.simulation.workload();
        workload.rate.is_some() && workload.requests.is_none() && workload.operations.is_empty()
    }

    /// Whether some of its writes are conditional, so that a sound service refuses them.
    pub(crate) fn has_conditional_writes(&self) -> bool {
        self.get(key::COMPARE_AND_SETS).is_some_and(|share| !share.is_never())
    }

    /// Among how many nodes a client may find only one that serves: standbys reject their requests.
    pub(crate) fn nodes_per_server(&self) -> u64 {
        let has_standbys =
            schemas(self.entry).contains_key("all_serve") && self.get(key::ALL_SERVE) != Some(true);
        if has_standbys { self.simulation.setup().nodes.into() } else { 1 }
    }

    /// The requests that one operation of a client stands for.
    pub(crate) fn client_batch(&self) -> u32 {
        self.get(key::CLIENT_BATCH).map_or(1, |count| count as u32)
    }

    /// Whether its runs measure the outage of single clients, since a partition can separate them.
    pub(crate) fn has_client_outage(&self) -> bool {
        let metrics = super::placement::metrics(self.entry, self.simulation.as_ref());
        metrics.iter().any(|metric| metric.name == records::outage::CLIENT_OUTAGE)
    }

    /// For how long its clients ask.
    pub(crate) fn period_of_load(&self) -> sim_core::time::Duration {
        let (load, horizon) = (self.simulation.workload(), self.simulation.setup().horizon);
        load.until.unwrap_or(horizon).min(horizon).saturating_sub(load.start)
    }

    /// Whether its workers hold a lock, and execute no jobs.
    pub(crate) fn is_lock(&self) -> bool {
        self.entry.problem == "work" && self.get(key::LOCK) == Some(true)
    }

    /// Whether its outage is one of its results: that of a service, or of a lock.
    pub(crate) fn has_outages(&self) -> bool {
        self.entry.about.is_service || self.is_lock()
    }

    /// Whether its problem has a metric.
    pub(crate) fn measures(&self, metric: &str) -> bool {
        self.entry.metrics.iter().any(|known| known.name == metric)
    }

    /// Whether its first program is a job.
    pub(crate) fn has_job(&self) -> bool {
        self.simulation.programs().is_some_and(|programs| programs.has_job())
    }

    /// Whether its agents choose among options.
    pub(crate) fn is_vote(&self) -> bool {
        self.measures(protocols::problem::decision::DECIDED_OPTION)
    }

    /// Whether its agents read before they think and write.
    pub(crate) fn has_steps(&self) -> bool {
        self.get(key::STEP).is_some_and(|step| step != "request")
    }

    /// The names of its nodes: those of its team, or of the recorded agents on its panel.
    pub(crate) fn names(&self) -> crate::team::names::Names {
        let Some(answers) = &self.answers else {
            return self.derived.names.clone().and(self.simulation.facts().controller);
        };
        let name = |agent: &usize| crate::base::diagnostic::clean(&answers.table().agents[*agent]);
        let agents: Vec<String> = self.derived.seats.agents.iter().map(name).collect();
        crate::team::names::Names::of(&agents, self.entry)
    }

    /// The nodes that have a voter of its controller beside them.
    pub(crate) fn voters(&self) -> Vec<sim_core::id::NodeId> {
        match self.get(key::PROTOCOL_VOTERS).unwrap_or_default() {
            rule if rule == "beside-nodes" => self.simulation.setup().cluster().nodes().collect(),
            listed => serde_json::from_value(listed).unwrap_or_default(),
        }
    }

    /// Its `nodes` and its controller. The nodes after these are clients.
    pub(crate) fn cluster(&self) -> sim_core::id::Cluster {
        sim_core::id::Cluster {
            n: self
                .simulation
                .facts()
                .controller
                .map_or(self.simulation.setup().nodes, |last| last.0 + 1),
        }
    }

    /// The resolved value of a swept setting; `None` if this point does not sweep it.
    pub fn param(&self, path: &str) -> Option<Json> {
        let place = self.params.iter().position(|(known, _)| known == path)?;
        Some(self.understood[place].clone().unwrap_or_else(|| plain(&self.params[place].1)))
    }

    /// Whether it asks one agent of recorded answers alone.
    pub(crate) fn is_alone(&self) -> bool {
        self.answers.is_some() && self.simulation.setup().nodes == 1
    }

    /// Whether it is one of `[[sweep.point]]`.
    pub(crate) const fn is_listed(&self) -> bool {
        matches!(self.document, Document::Listed(..))
    }

    /// The label of its failure, if it is a case of a review.
    pub(crate) fn failure_in_review(&self) -> Option<String> {
        self.param("target")?;
        self.param("failure")?.as_str().map(str::to_owned)
    }

    /// The kind of its faults, if they are all of one.
    pub(crate) fn only_fault(&self) -> Option<FaultKind> {
        let mut kinds = self.simulation.setup().faults.iter().map(|spec| spec.fault.kind());
        let first = kinds.next()?;
        kinds.all(|kind| kind == first).then_some(first)
    }

    /// The same experiment, whose document is shared with others.
    pub(crate) fn with_document(mut self, document: Document) -> Self {
        self.document = document;
        self
    }

    /// The whole document, with the places of its values.
    pub fn document(&self) -> Cow<'_, Settings> {
        self.document.read()
    }

    /// The swept settings as people write them: `network.loss=1% protocol.nodes=5`.
    pub fn label(&self) -> String {
        let words =
            self.params.iter().map(|(path, written)| format!("{path}={}", text(&plain(written))));
        words.collect::<Vec<_>>().join(" ")
    }
}

/// The entry of `kind` in the registry.
pub fn entry(kind: &str) -> Option<&'static Entry> {
    registry::entries().iter().chain(super::machines::entry()).find(|entry| entry.name == kind)
}

/// Reads the document of one point.
///
/// # Errors
/// Everything that is wrong with it.
pub fn build(
    scenario: &str,
    document: Settings,
    params: Vec<(String, Settings)>,
) -> Result<Point, Vec<Diagnostic>> {
    let Draft { root: document, mut errors, context } = prepare(document)?;
    let Context { entry, mut derived, answers, flags, .. } = context;
    let root = &document;
    let (setup, places) = setup(root, &mut errors).unzip();
    let places = places.unwrap_or_default();
    let sentences = template::read(root, &mut errors);
    let allow_unsafe = section(root, "allow_unsafe", &mut errors).unwrap_or(false);
    let Some(entry) = entry else {
        return Err(errors);
    };
    let empty = Settings::empty();
    let protocol = variant::config(root.get("protocol").unwrap_or(&empty), entry);
    let workload = root.get("workload").unwrap_or(&empty);
    derived.label = variant::label(root, entry, &mut errors);
    // With the others left at their defaults, a mistake in each is found apart.
    let stand_in = || setup.clone().unwrap_or_else(|| Setup::new(3, Duration::from_secs(1)));
    let mut simulation = match construct(entry, &protocol, workload, stand_in(), root) {
        Ok(simulation) => simulation,
        Err(error) => {
            let other = construct(entry, &empty, workload, stand_in(), root).err();
            errors.push(error);
            errors.extend(other);
            return Err(errors);
        }
    };
    if setup.is_none() || !errors.is_empty() {
        return Err(errors);
    }
    let given_up = given_up(entry, simulation.as_ref(), workload);
    if !given_up.is_empty() {
        let mut setup = simulation.setup().clone();
        setup.check.extend(given_up);
        setup.check.sort();
        simulation =
            construct(entry, &protocol, workload, setup, root).map_err(|error| vec![error])?;
    }
    let mut allowed = Vec::new();
    for mut error in simulation.config_errors() {
        error.path = at_home(&error.path, &places);
        if error.runnable && allow_unsafe {
            allowed.push(format!("{}: {}", error.path, error.reason));
            continue;
        }
        errors.push(match flags.iter().find(|[path, _]| *path == error.path) {
            Some([path, flag]) if !error.runnable => {
                let origin = root.at(path).map_or(Origin(0), |value| value.origin);
                let key = path.trim_start_matches("protocol.");
                Diagnostic::new("E0110", format!("wrong value for `{flag}`"), origin)
                    .label(clean(&format!("it sets {key}, and {}", error.reason)))
            }
            _ => Diagnostic::of_config_error(&error, root),
        });
    }
    // A stored run has used `network.latency` for what its regions do not say.
    if errors.is_empty() && !derived.is_stored {
        errors.extend(regions::missing(simulation.setup(), root));
    }
    if !errors.is_empty() {
        return Err(errors);
    }
    let resolved = resolve(entry, simulation.as_ref(), allow_unsafe);
    if !derived.is_stored {
        derived.assumed.extend(need::assumed(entry, root, simulation.setup(), &resolved));
    }
    derived.assumed.extend(super::placement::assumed(root, simulation.as_ref(), &resolved));
    let has_profile = list(root, "fault", &mut errors).iter().any(|it| it.get("profile").is_some());
    if has_profile && entry.name == PROGRAM && resolved["protocol"]["disk"] != true {
        let words = "profiles inject no crashes, since the program has no disk (disk=true)";
        derived.assumed.push(Assumed::new("protocol.disk", words, DEFAULT));
    }
    // The resolved faults have other places if one of no node was left out.
    let has_gap = list(root, "fault", &mut errors).iter().any(form::has_no_target);
    let document = Document::Whole(Arc::new(document));
    let understand = |(path, written): &(String, Settings)| {
        // These are resolved to other settings, under names that would mislead.
        let is_translated = match crate::base::document::text_of(written) {
            Some(panel::MEDIAN) => path == panel::RULE,
            Some(liars::WRONG) => path.ends_with(".strategy"),
            _ => false,
        };
        if has_gap && path.starts_with("fault[") || is_translated {
            None
        } else {
            at(&resolved, path).cloned()
        }
    };
    let understood = params.iter().map(understand).collect();
    Ok(Point {
        scenario: scenario.to_owned(),
        entry,
        simulation,
        params,
        understood,
        document,
        allow_unsafe,
        allowed,
        places,
        derived,
        answers,
        sentences,
    })
}

/// The safety properties that the protocol guarantees with its default settings and workload, but not with these,
/// and that are not checked yet.
fn given_up(entry: &Entry, simulation: &dyn Simulation, workload: &Settings) -> Vec<String> {
    let (setup, empty) = (simulation.setup(), Settings::empty());
    let promise = |workload: &Settings| {
        let usual = || {
            (entry.build)(&empty, workload, Setup::new(setup.nodes, setup.horizon))
                .map(|it| it.contract())
        };
        shielded(usual).ok()?.ok().map(|contract| contract.promise.0)
    };
    let Ok(own) = shielded(|| simulation.contract().promise) else { return Vec::new() };
    let mut names: Vec<&str> =
        promise(workload).into_iter().chain(promise(&empty)).flatten().collect();
    names.retain(|name| !own.includes(name) && !setup.check.iter().any(|known| known == name));
    if !names.is_empty() {
        let liveness = simulation.liveness();
        names.retain(|name| !liveness.contains(name));
    }
    names.sort_unstable();
    names.dedup();
    names.into_iter().map(str::to_owned).collect()
}

fn construct(
    entry: &Entry,
    protocol: &Settings,
    workload: &Settings,
    setup: Setup,
    root: &Settings,
) -> Result<Box<dyn Simulation>, Diagnostic> {
    // A contract may be computed from settings that only the complaints would refuse.
    let built = catch_unwind(AssertUnwindSafe(|| (entry.build)(protocol, workload, setup)));
    match built {
        Ok(built) => built.map_err(|error| {
            let error = Diagnostic::of_settings(&error, root);
            error.help(format!("synod explain {} lists its keys", entry.name))
        }),
        Err(_) => Err(Diagnostic::new(
            "E0900",
            format!("{} cannot be set up with these settings", entry.name),
            root.get("protocol").map_or(Origin(0), |table| table.origin),
        )
        .label("the set-up of the protocol panicked")),
    }
}

/// The most faults for which [`fewest_nodes`] looks for a number of nodes.
const MOST_FAULTS: i64 = 100;

/// The fewest nodes with which the protocol of a document survives so many faults of its kind, by its
/// contract; `None` if the document names no protocol, which [`build`] tells.
///
/// # Errors
/// That there is no such number, and why.
pub(crate) fn fewest_nodes(root: &Settings, faults: &Settings) -> Result<Option<u32>, String> {
    let Value::Integer(wanted @ 1..=MOST_FAULTS) = faults.value else {
        return Err(format!("a number of faults is a whole number from 1 to {MOST_FAULTS}"));
    };
    let Ok(entry) = protocol_of(root) else { return Ok(None) };
    let root = &mut root.clone();
    // What is wrong with it, [`build`] tells.
    let _ = presets::apply(root, entry, &mut |_, _, _| {});
    let wanted = wanted as u32;
    let empty = Settings::empty();
    let protocol = variant::config(root.get("protocol").unwrap_or(&empty), entry);
    let workload = root.get("workload").unwrap_or(&empty);
    let most = 10 * (wanted + 1);
    for nodes in 1..=most {
        let setup = Setup::new(nodes, Duration::from_secs(1));
        let Ok(simulation) = construct(entry, &protocol, workload, setup, root) else {
            return Ok(None);
        };
        let tolerance = Tolerance::of(&simulation.contract());
        if tolerance.crashed == u32::MAX && tolerance.byzantine == 0 {
            return Err(format!("{} survives any number of crashes: set its nodes", entry.name));
        }
        let is_wrong = |error: &ConfigError| error.path.starts_with("protocol");
        if tolerance.covers(wanted) && !simulation.config_errors().iter().any(is_wrong) {
            return Ok(Some(nodes));
        }
    }
    Err(format!("{} does not survive {wanted} faults with {most} nodes or fewer", entry.name))
}

/// The set-up, and for each of its faults which `[[fault]]` it comes from.
fn setup(root: &Settings, errors: &mut Vec<Diagnostic>) -> Option<(Setup, Vec<usize>)> {
    let before = errors.len();
    let nodes = nodes(root, errors);
    let horizon = match root.get("horizon") {
        Some(settings) => read(settings, "horizon", root, errors),
        None => {
            let title = "the key `horizon` is missing at the top";
            let error = Diagnostic::new("E0109", title, root.origin);
            errors.push(error.label("write duration = \"30s\""));
            None
        }
    };
    let mut setup = Setup::new(nodes.unwrap_or(1), horizon.unwrap_or(Duration::ZERO));
    if let Some(gst) = section(root, "gst", errors) {
        setup.gst = gst;
    }
    setup.recovery = section(root, "recovery", errors).unwrap_or_default();
    setup.delta = section(root, "delta", errors);
    setup.liveness_timeout = section(root, "liveness_timeout", errors);
    setup.linger = section(root, "linger", errors).unwrap_or(LINGER);
    setup.order = section(root, "order", errors);
    setup.check = checked(root, errors);
    (setup.budget, setup.excess) = budget(root, errors);
    setup.network = section(root, "network", errors).unwrap_or_default();
    setup.disk = section(root, "disk", errors).unwrap_or_default();
    setup.clock = section(root, "clock", errors).unwrap_or_default();
    setup.cost = section(root, "cost", errors).unwrap_or_default();
    setup.adversary = section(root, "adversary", errors).unwrap_or_default();
    setup.limits = section(root, "limits", errors).unwrap_or_default();
    let mut places = Vec::new();
    for (index, fault) in list(root, "fault", errors).iter().enumerate() {
        let path = format!("fault[{index}]");
        let faults = match fault.get("profile") {
            // A fault of no node is the baseline of an axis such as `crash=0,1`, and no fault without an effect.
            None if form::has_no_target(fault) => {
                read::<FaultSpec>(fault, &path, root, errors);
                Vec::new()
            }
            None => read::<FaultSpec>(fault, &path, root, errors).into_iter().collect(),
            Some(_) => match read::<ProfileSpec>(fault, &path, root, errors) {
                Some(profile) => of_profile(profile, root, &mut setup),
                None => Vec::new(),
            },
        };
        places.extend(faults.iter().map(|_| index));
        setup.faults.extend(faults);
    }
    let mutant = root.get("protocol").and_then(|protocol| protocol.get("mutant"));
    setup.mutant = mutant.and_then(|mutant| read(mutant, "protocol.mutant", root, errors));
    (errors.len() == before).then_some((setup, places))
}

/// The properties that are checked whether the protocol promises them or not: those in `check`, and those of
/// which something is expected.
fn checked(root: &Settings, errors: &mut Vec<Diagnostic>) -> Vec<String> {
    let mut names: Vec<String> = section(root, "check", errors).unwrap_or_default();
    let Some(Value::List(expectations)) = root.get("expect").map(|it| &it.value) else {
        return names;
    };
    // These are always checked.
    let invariants = protocol_of(root).map(Entry::all_invariants).unwrap_or_default();
    for expectation in expectations {
        if let Some(Value::Text(name)) = expectation.get("property").map(|it| &it.value)
            && !names.contains(name)
            && !invariants.contains(&name.as_str())
        {
            names.push(name.clone());
        }
    }
    names.sort();
    names
}

/// The number of nodes that may be down or corrupt, or how many more than the protocol tolerates.
fn budget(root: &Settings, errors: &mut Vec<Diagnostic>) -> (Option<u32>, u32) {
    let Some(settings) = root.get("budget") else { return (None, 0) };
    let Value::Text(text) = &settings.value else { return (section(root, "budget", errors), 0) };
    if text == "none" {
        return (None, 0);
    }
    let excess = text.strip_prefix('+').and_then(|digits| digits.parse().ok());
    if excess.is_none() {
        let title = format!("wrong value for `budget`: `{}`", crate::base::diagnostic::clean(text));
        let label = "a number of nodes, or \"+1\" for one more than the protocol tolerates";
        errors.push(Diagnostic::new("E0110", title, settings.origin).label(label));
    }
    (None, excess.unwrap_or(0))
}

/// The faults of a profile. Where nodes crash, syncs take time unless the scenario says how long: what is
/// said before it is written can be lost only so.
fn of_profile(profile: ProfileSpec, root: &Settings, setup: &mut Setup) -> Vec<FaultSpec> {
    let mut faults = profile.faults(setup.horizon);
    setup.excess = setup.excess.max(profile.excess());
    let is_set = |path: &str, value: Value| root.at(path).is_some_and(|it| it.value == value);
    // A program without a disk promises nothing about restarts.
    if is_set("protocol.kind", Value::Text(PROGRAM.to_owned()))
        && !is_set("protocol.disk", Value::Bool(true))
    {
        faults.retain(|spec| {
            !matches!(spec.fault, Fault::Crash { .. } | Fault::Churn { .. } | Fault::Disk { .. })
        });
    }
    if root.at("disk.sync").is_none()
        && faults.iter().any(|spec| matches!(spec.fault, Fault::Crash { .. }))
    {
        setup.disk.sync = Latency::Uniform(DurationRange::from_millis(1, 5));
    }
    faults
}

/// The path of a setting in the scenario: a fault that a profile stands for is where the profile
/// is.
fn at_home(path: &str, places: &[usize]) -> String {
    let split = path.strip_prefix("fault[").and_then(|rest| rest.split_once(']'));
    let place = split.and_then(|(index, rest)| {
        let index: usize = index.parse().ok()?;
        Some(format!("fault[{}]{rest}", places.get(index)?))
    });
    place.unwrap_or_else(|| path.to_owned())
}

fn nodes(root: &Settings, errors: &mut Vec<Diagnostic>) -> Option<u32> {
    let protocol = root.get("protocol").filter(|it| matches!(it.value, Value::Table(_)))?;
    let too_many = format!("there can be at most {MAX_NODES} nodes");
    let (origin, label) = match protocol.get("nodes") {
        None => (protocol.origin, "add a line such as nodes = 5"),
        Some(settings) => match settings.value {
            // Protocols make room for all nodes before anybody could refuse them.
            Value::Integer(count) if count > i64::from(MAX_NODES) => (settings.origin, &*too_many),
            Value::Integer(count) if count >= 1 => return u32::try_from(count).ok(),
            _ => (settings.origin, "a whole number of nodes, at least 1"),
        },
    };
    errors.push(
        Diagnostic::new("E0110", "`protocol.nodes` must be a number of nodes", origin).label(label),
    );
    None
}

/// The tables of `[[key]]`.
pub(crate) fn list<'a>(
    root: &'a Settings,
    key: &str,
    errors: &mut Vec<Diagnostic>,
) -> &'a [Settings] {
    match root.get(key).map(|settings| (&settings.value, settings.origin)) {
        None => &[],
        Some((Value::List(items), _)) => items,
        Some((_, origin)) => {
            let title = format!("`{key}` must be a list of tables");
            errors.push(Diagnostic::new("E0110", title, origin).label(format!("write [[{key}]]")));
            &[]
        }
    }
}
