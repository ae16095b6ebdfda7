//! Reads a scenario: its file and those that it extends, a profile, and the command line.
//!
//! Everything that can be wrong with an experiment is found here, before anything runs.

mod points;
mod sections;
mod spelling;
mod text;
pub(crate) mod listed;
pub(crate) mod selection;

use std::path::Path;

use serde_json::{Value as Json, json};
use sim_core::fault::FaultKind;
use sim_core::settings::Settings;

use crate::base::diagnostic::{Diagnostic, draw};
use crate::base::document::{items, table, take, text_of};
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::lists::{grouped, push_new};
use crate::base::seeds::Seeds;
use crate::base::sources::Sources;
use crate::base::values::section;
use crate::load::catalog::{self, ScenarioFile};
#[cfg(feature = "charts")]
use crate::load::chart::{self, Chart};
use crate::load::curve;
use crate::load::derived::Timing;
use crate::load::draft::example::{ADAPT, TEMPLATE};
use crate::load::draft::file::FORMAT_KEY;
use crate::load::draft::scenario::{Context, apply_edit, prepare};
use crate::load::dropped::Dropped;
use crate::load::exclude;
use crate::load::expect::{self, Expectation};
use crate::load::grid::{self, Axis};
use crate::load::layers::{Chain, LayerError, extended};
use crate::load::migrate;
use crate::load::open::RUNS_FOR_RARE_PATHS;
use crate::load::panels;
use crate::load::point::{self, Point, plain};
use crate::load::variant::Variant;
use crate::load::{form, identity, mechanism, phrase, system_file};
use crate::team::TEAM;

use listed::Listing;
use points::{Grid, Points};
use sections::{draws, per_year, protocol_axis, sweep, unknown_axes, unknown_keys};
use spelling::Spelling;
pub(crate) use text::known;
pub use text::of_text;
#[cfg(feature = "command-line")]
pub(crate) use text::{as_if_in, unwritten};

/// What the command line lays over the files.
#[derive(Clone, Debug, Default)]
pub struct Overrides {
    /// `--set key=value`.
    pub set: Vec<String>,
    /// `--over key=v1,v2`.
    pub over: Vec<String>,
    /// `--profile`.
    pub profile: Option<String>,
}

impl From<&Overrides> for Edits {
    fn from(Overrides { set, over, profile }: &Overrides) -> Self {
        let [set, over] = [set, over].map(|all| all.iter().map(|it| it.as_str().into()).collect());
        Self { set, over, profile: profile.clone(), line: None }
    }
}

impl From<&Edits> for Overrides {
    fn from(Edits { set, over, profile, .. }: &Edits) -> Self {
        let [set, over] = [set, over].map(|all| all.iter().map(Edit::to_string).collect());
        Self { set, over, profile: profile.clone() }
    }
}

/// One scenario, ready to run.
pub struct Scenario {
    /// Its name.
    pub name: String,
    /// Its title, for people.
    pub title: Option<String>,
    /// What was typed to name it.
    pub reference: String,
    /// Where it was found.
    pub shown: String,
    /// Its file, and those that it extends, the nearest first.
    pub files: Vec<ScenarioFile>,
    /// The axes.
    pub axes: Vec<Axis>,
    /// The profile that was laid over it.
    pub profile: Option<String>,
    /// The seeds that it asks for.
    pub seeds: Seeds,
    /// What it expects.
    pub expectations: Vec<Expectation>,
    /// The charts that it asks for.
    #[cfg(feature = "charts")]
    pub charts: Vec<Chart>,
    /// How often each kind of fault happens in a year.
    pub(crate) per_year: Vec<(FaultKind, f64)>,
    /// The points that the axes span, without those that are excluded.
    pub points: Vec<Point>,
    /// The settings of each excluded point, by the paths of the axes.
    pub excluded: Vec<Json>,
    /// The failure that it is known to show.
    pub known: Option<String>,
    /// What people should know before it is run, a line each.
    pub notes: Vec<String>,
}

/// The seeds of a scenario that names none.
pub(crate) const DEFAULT_SEEDS: Seeds = Seeds::Range(0, 100);

/// The seeds of a command that asks how often few agents decide rightly. A run gives only one such sample, and these
/// give the share to ±2 points.
const SEEDS_OF_SHARES: Seeds = Seeds::Range(0, 2_000);

/// Whether the runs are cheap enough for [`SEEDS_OF_SHARES`], and measure such a share.
fn asks_for_shares(root: &Settings, points: &[Point]) -> bool {
    const MOST_PAIRS: u64 = 400;
    let has_truth = |point: &Point| {
        point.answers.is_none()
            && point.document().get("workload").is_some_and(|it| it.get("truth").is_some())
    };
    let pairs = points.iter().map(|point| u64::from(point.simulation.setup().nodes).pow(2));
    root.get("sweep").is_none_or(|sweep| sweep.get("seeds").is_none())
        && points.iter().all(has_truth)
        && pairs.sum::<u64>() <= MOST_PAIRS
}

/// Whether a limit on every run of a simulated service could be missed by a slow failover, and no seeds are given.
fn asks_for_rare_paths(root: &Settings, points: &[Point]) -> bool {
    let is_maximum = |table: &Settings| {
        table.get("stat").and_then(text_of) == Some("max")
            && table.get("max").or(table.get("below")).is_some()
    };
    let can_fail_over = |point: &Point| {
        let simulation = &point.simulation;
        point.entry.about.is_service
            && simulation.programs().is_none()
            && !simulation.setup().faults.is_empty()
    };
    root.at("sweep.seeds").is_none()
        && root.get("expect").is_some_and(|all| items(all).iter().any(is_maximum))
        && points.iter().any(can_fail_over)
}

/// The profile that stands for a tenth of the seeds, where a scenario of the catalogue or a stored sweep has none of its
/// name.
const QUICK: &str = "ci";

type Loaded = (Vec<Scenario>, Sources);

/// Reads scenarios, with all that they say of where things were written.
///
/// # Errors
/// When a file cannot be read, or with everything that is wrong in any of them.
pub fn load(
    references: &[String],
    overrides: &Overrides,
    coloured: bool,
) -> Result<(Vec<Scenario>, Sources), Error> {
    open(references, &overrides.into(), coloured)
}

pub(crate) fn open(references: &[String], edits: &Edits, coloured: bool) -> Result<Loaded, Error> {
    let references = references.iter().map(|reference| (&**reference, Files::Found));
    load_with(references, edits, Profiles::Everywhere, coloured)
}

/// Reads a scenario only to see what it is, before the arguments that may complete it are understood.
pub(crate) fn probe(reference: &str, edits: &Edits, coloured: bool) -> Result<Scenario, Error> {
    let (mut all, _) = load_with(
        std::iter::once((reference, Files::Probed)),
        edits,
        Profiles::Everywhere,
        coloured,
    )?;
    Ok(all.swap_remove(0))
}

pub(crate) fn open_suite(
    references: &[String],
    edits: &Edits,
    coloured: bool,
) -> Result<Loaded, Error> {
    let plain = references.iter().map(|reference| (&**reference, Files::Found));
    let found = load_with(plain, edits, Profiles::WhereTheyAre, coloured)?;
    let lacking = found.0.iter().all(|scenario| scenario.profile.is_none());
    // The error of a single scenario says which profiles it has instead.
    if lacking && edits.profile.is_some() { open(references, edits, coloured) } else { Ok(found) }
}

/// What is made of a scenario without the profile that is wanted.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Profiles {
    /// It is wrong.
    Everywhere,
    /// It is taken as it stands.
    WhereTheyAre,
}

/// A scenario as it is kept to be read again.
#[derive(Clone, Debug)]
pub struct Recorded {
    /// Its name.
    pub name: String,
    /// What was typed to name it.
    pub reference: String,
    /// Its file, and those that it extends, the nearest first.
    pub files: Vec<ScenarioFile>,
}

impl Scenario {
    /// What is needed to read it again.
    pub fn recorded(&self) -> Recorded {
        let (name, reference) = (self.name.clone(), self.reference.clone());
        Recorded { name, reference, files: self.files.clone() }
    }
}

/// Reads scenarios again, from what was kept of them and from no other file.
///
/// # Errors
/// With everything that is wrong in any of them.
pub(crate) fn restore(
    recorded: &[Recorded],
    overrides: &Overrides,
    coloured: bool,
) -> Result<Vec<Scenario>, Error> {
    reopen(recorded, &overrides.into(), coloured).map(|(scenarios, _)| scenarios)
}

/// The same, with where their settings were written.
pub(crate) fn reopen(
    recorded: &[Recorded],
    edits: &Edits,
    coloured: bool,
) -> Result<Loaded, Error> {
    let references =
        recorded.iter().map(|recorded| (&*recorded.reference, Files::Kept(&recorded.files)));
    load_with(references, edits, Profiles::Everywhere, coloured)
}

fn load_with<'a>(
    references: impl Iterator<Item = (&'a str, Files<'a>)>,
    edits: &Edits,
    profiles: Profiles,
    coloured: bool,
) -> Result<Loaded, Error> {
    let mut sources = Sources::default();
    let (mut scenarios, mut errors) = (Vec::new(), Vec::new());
    for (reference, kept) in references {
        match read(reference, kept, edits, profiles, &mut sources) {
            Ok(scenario) => scenarios.push(scenario),
            Err(LayerError::Error(error)) => return Err(error),
            Err(LayerError::Wrong(mistakes)) => {
                let shown = crate::base::diagnostic::clean(reference);
                errors.extend(
                    mistakes.into_iter().map(|error| {
                        error.or_help(&format!("after the fix: synod explain {shown}"))
                    }),
                );
            }
        }
    }
    if !errors.is_empty() {
        return Err(Error::Invalid(draw(errors, &sources, coloured)));
    }
    for scenario in &mut scenarios {
        let (reference, files) = (scenario.reference.clone(), scenario.files.clone());
        let again = |timing: Edit| {
            let mut edits = edits.clone();
            edits.set.push(timing);
            read(&reference, Files::Kept(&files), &edits, profiles, &mut sources)
        };
        share_timing(scenario, again).map_err(|error| error.drawn(&sources, coloured))?;
    }
    selection::keep_wanted(&mut scenarios)?;
    Ok((scenarios, sources))
}

/// Gives the points of each configuration the times that the slowest of them needs, since means and shares of a run with
/// faults depend on its length. Other protocols have no say. `again` reads the scenario with one more edit.
fn share_timing<E>(
    scenario: &mut Scenario,
    mut again: impl FnMut(Edit) -> Result<Scenario, E>,
) -> Result<(), E> {
    for (places, _) in grouped(scenario.points.iter().map(identity::identity).enumerate()) {
        // A longer timeout moves the faults, and these move the end of the load.
        for _ in 0..2 {
            let own = || places.iter().filter_map(|at| scenario.points[*at].derived.timing);
            let shared = own().reduce(Timing::and);
            let Some(shared) = shared.filter(|shared| own().any(|it| it != *shared)) else { break };

            let mut timed = again(Edit::new(Timing::KEY, &json!(shared)))?;
            for &at in &places {
                std::mem::swap(&mut scenario.points[at], &mut timed.points[at]);
            }
        }
    }
    Ok(())
}

/// Where the files of a scenario come from.
#[derive(Clone, Copy)]
enum Files<'a> {
    /// From the disk and the catalogue.
    Found,
    /// The same, but the values that a server's files leave open have their defaults.
    Probed,
    /// From these copies, in the order in which they were found.
    Kept(&'a [ScenarioFile]),
    /// The scenario is this one, and what it names is found.
    #[cfg(feature = "command-line")]
    Unwritten(&'a ScenarioFile),
}

fn read(
    reference: &str,
    kept: Files<'_>,
    edits: &Edits,
    profiles: Profiles,
    sources: &mut Sources,
) -> Result<Scenario, LayerError> {
    let mut files: Vec<ScenarioFile> = Vec::new();
    let mut find = |reference: &str, beside: Option<&Path>| {
        let found = match kept {
            #[cfg(feature = "command-line")]
            Files::Unwritten(own) if files.is_empty() => own.clone(),
            Files::Kept(kept) => kept.get(files.len()).cloned().ok_or_else(|| {
                let what = crate::base::diagnostic::clean(reference);
                Error::Foreign {
                    message: format!("the stored sweep has no copy of {what}"),
                    next: "synod sweep SCENARIO, with the original file".into(),
                }
            })?,
            _ => catalog::find(reference, beside)?,
        };
        let mut copy = found.clone();
        if system_file::is_packed(&found.text) && !reference.starts_with(catalog::DATA) {
            copy.text = system_file::stored(&found.text);
        }
        files.push(copy);
        Ok(found)
    };
    let variant = Variant::of(reference);
    let mut edits = edits.clone();
    if let Some(variant) = &variant {
        let own = variant.edits();
        edits.over.retain(|axis| own.iter().all(|it| it.path() != axis.path()));
        edits.set.extend(own);
    }
    let found = find(reference, None)?;
    let (shown, stem) = (found.shown.clone(), found.stem.clone());
    let mut chain = Chain::default();
    sources.line.clone_from(&edits.line);
    let folder = found.folder.clone();
    let root = extended(found, sources, &mut chain, &mut find)?;
    let has_profile = |name: &str| root.get("profile").is_some_and(|all| all.get(name).is_some());
    let is_command = shown.starts_with(catalog::PROTOCOL) || shown.starts_with(mechanism::PREFIX);
    let has_quick = catalog::is_built_in(&shown) && !is_command || matches!(kept, Files::Kept(_));
    let (profile, is_quick) = match edits.profile.as_deref() {
        Some(QUICK) if !has_profile(QUICK) && has_quick => (Some(QUICK), true),
        Some(name) if profiles == Profiles::WhereTheyAre && !has_profile(name) => (None, false),
        profile => (profile, false),
    };
    let mut dropped = Vec::new();
    let context = Context {
        profile: if is_quick { None } else { profile },
        set: &edits.set,
        folder: folder.as_deref(),
        is_of_protocol: chain.files.last().is_some_and(|file| file.starts_with(catalog::PROTOCOL)),
        sources,
        find: &mut find,
        dropped: &mut dropped,
        ended_axes: &mut chain.ended,
    };
    let (mut root, mut errors) = prepare(root, context)?;
    let spelling = Spelling::of(&root);
    spelling.apply("", &mut root);
    chain.notes.append(&mut sources.notes);
    let mut read_text = |key: &str| section::<String>(&root, key, &mut errors);
    let name = read_text("name").unwrap_or(stem);
    let (title, failure) = (read_text("title"), read_text("known"));
    errors.extend(unknown_keys(&root));
    errors.extend(selection::check(&root));
    let (mut axes, exclusions, seeds) = sweep(&root, &mut errors);
    let draws = draws(&root, &mut errors);
    add_to_fault_axis(&mut axes, &edits.set, sources);
    axes.splice(0..0, protocol_axis(&root, &mut errors));
    // Who sets a key means that value, even where the file sweeps over it.
    let decides = |path: &str, axis: &Axis| {
        let part = axis.path.strip_prefix(path).filter(|rest| rest.starts_with(['.', '[']));
        path == axis.path
            || path.starts_with("fault") && part.is_some()
            || (path == "protocol.nodes" && axis.path == grid::TOLERATES)
            || (path == TEAM && ["protocol.nodes", grid::TOLERATES].contains(&axis.path.as_str()))
    };
    let is_fixed = |axis: &Axis| {
        let mut set = edits.set.iter().filter(|it| !it.value().contains(form::EACH_REGION));
        set.any(|edit| decides(migrate::names::current(edit.path()), axis))
    };
    let mut fixed: Vec<String> =
        axes.iter().filter(|axis| is_fixed(axis)).map(|axis| axis.path.clone()).collect();
    axes.retain(|axis| !fixed.contains(&axis.path));
    for (path, note) in std::mem::take(&mut chain.ended) {
        if axes.iter().any(|axis| axis.path == path) {
            axes.retain(|axis| axis.path != path);
            chain.notes.push(note);
            fixed.push(path);
        }
    }
    for edit in &edits.over {
        match grid::axis(edit, sources) {
            Ok(mut axis) => {
                for value in &mut axis.values {
                    spelling.apply(&axis.path, value);
                }
                axes.retain(|known| {
                    !decides(&axis.path, known)
                        && (known.path == "fault" || !decides(&known.path, &axis))
                });
                axes.push(axis);
            }
            Err(more) => errors.extend(more),
        }
    }
    let is_given = |path: &str| {
        let is_quoted = path
            .split_once('.')
            .is_some_and(|(table, key)| root.get(table).is_some_and(|it| it.get(key).is_some()));
        matches!(kept, Files::Probed)
            || is_quoted
            || root.at(path).is_some()
            || axes.iter().any(|axis| axis.path == path)
    };
    errors.extend(system_file::unanswered(sources, &is_given));
    // A stored sweep opens with the axes that it was run with.
    if !matches!(kept, Files::Kept(_)) {
        errors.extend(unknown_axes(&root, &axes));
    }
    panels::add_axes(&root, &mut axes);
    let sweeps = |path: &str| axes.iter().find(|axis| axis.path == path);
    if let (Some(_), Some(axis)) = (sweeps("protocol.nodes"), sweeps(grid::TOLERATES)) {
        let title = "`tolerates` and `protocol.nodes` both set the number of nodes";
        errors.push(Diagnostic::new("E0301", title, axis.origin).label("remove one of them"));
    }
    let grid = Grid { name: &name, root: &root, axes: &axes, exclusions: &exclusions, draws };
    let known = errors.len();
    let Points { mut points, excluded, counts } = match root.at(listed::LIST) {
        Some(list) if exclusions.is_empty() && draws == 0 => {
            let listing = Listing { name: &name, root: &root, list, axes: &axes, sources };
            Points { points: listing.points(&mut errors), excluded: Vec::new(), counts: Vec::new() }
        }
        Some(list) => {
            let title = "listed points cannot be drawn around or excluded";
            let error = Diagnostic::new("E0306", title, list.origin);
            return Err(vec![error.label("remove `draw` and `exclude`, or this list")].into());
        }
        None => grid.points(sources, &mut errors),
    };
    let given = std::sync::Arc::new(crate::load::given::settings(&root, &axes, sources));
    let written = std::sync::Arc::new(crate::load::given::keys(&root, &axes, sources));
    let is_mechanism = root.get(mechanism::KEY).is_some();
    let inherited = if is_mechanism { mechanism::inherited(&root, sources) } else { Vec::new() };
    for point in &mut points {
        point.derived.inherited.extend(inherited.iter().cloned());
        point.derived.given = given.clone();
        point.derived.written = written.clone();
    }
    identity::tell_apart(&mut points);
    let is_command = shown.starts_with(catalog::PROTOCOL) || is_mechanism;
    let seeds = if is_command && asks_for_shares(&root, &points) { SEEDS_OF_SHARES } else { seeds };
    let is_users = written.iter().any(|key| key == "expect");
    let is_search = is_users && asks_for_rare_paths(&root, &points);
    let seeds = if is_search { Seeds::Range(0, RUNS_FOR_RARE_PATHS) } else { seeds };
    // A run of a curve has many thousands of requests.
    let is_single = curve::is_asked(&root) && root.at("sweep.seeds").is_none();
    let seeds = if is_single { Seeds::Range(0, 1) } else { seeds };
    let seeds = if is_quick { seeds.tenth() } else { seeds };
    // What speaks of points that could not be built is not wrong for that.
    let lacks_points = errors.len() > known;
    // The command line may choose among the values that are spoken of.
    let is_whole =
        profile.is_none() && edits.set.is_empty() && edits.over.is_empty() && fixed.is_empty();
    if is_whole && errors.is_empty() {
        let idle = exclusions.iter().zip(&counts).filter(|(_, count)| **count == 0);
        errors.extend(idle.map(|(exclusion, _)| exclusion.without_effect()));
    }
    let mut notes =
        Vec::from_iter(files.iter().filter_map(|it| system_file::note(&it.shown, &it.text)));
    notes.extend(chain.notes);
    notes.extend(crate::load::case::notes(&shown, &root));
    if !excluded.is_empty() {
        let (out, all) = (excluded.len(), grid::count(&axes));
        notes.push(exclude::summary(&exclusions, &counts, out, all, sources));
    }
    for note in points.iter().flat_map(|point| &point.derived.notes) {
        push_new(&mut notes, note.clone());
    }
    notes.extend(crate::load::haste::notes(&points));
    notes.extend(crate::load::haste::beyond_systems(&points));
    notes.extend(crate::load::unmet::notes(&root, &axes, &points));
    notes.extend(crate::load::units::notes(&root, &axes, sources));
    let (mut expectations, has_template) = (Vec::new(), root.get(TEMPLATE).is_some());
    // A profile may sweep over fewer values than are spoken of.
    let written: &[Axis] = if profile.is_some() { &[] } else { &axes };
    for (index, settings) in point::list(&root, "expect", &mut errors).iter().enumerate() {
        if lacks_points && settings.get("where").is_some() {
            continue;
        }
        // An example may speak of a row that the user has replaced.
        let source = sources.find(settings.origin).map(|(source, _)| &source.name);
        let is_of_example = has_template && source.is_some_and(|it| catalog::is_built_in(it));
        let is_changed = !is_whole || root.get(ADAPT).is_some();
        let written = if is_of_example && is_changed { &[] } else { written };
        match expect::read(settings, index, written, &points, &root) {
            Ok(expectation) if settings.get("metric").and_then(text_of) == Some(phrase::OUTAGE) => {
                expectations.extend(expectation.of_all_outages(&points));
            }
            Ok(expectation) => expectations.push(expectation),
            Err(error) => errors.push(error),
        }
    }
    #[cfg(feature = "charts")]
    let charts =
        if lacks_points { Vec::new() } else { chart::all(&root, &points, &fixed, &mut errors) };
    let per_year = per_year(&root, if lacks_points { &[] } else { &points }, &mut errors);
    // Where a swept setting was given another value, what is expected of the others is void.
    let mut void: Vec<Expectation> =
        expectations.extract_if(.., |it| it.points.is_empty()).collect();
    if edits.set.is_empty() && edits.over.is_empty() {
        // The scenario or its profile chose these rows itself.
        void.clear();
    }
    if section(&root, "expect_failure", &mut errors) == Some(false) {
        void.extend(expectations.extract_if(.., |it| it.claim.is_failure()));
    }
    for expectation in void {
        dropped.push(Dropped::new("expect", &point::settings(&json!(expectation.to_string()))));
    }
    if failure.is_some() {
        expect::turn_round(&mut expectations, points.len());
    }
    let is_liveness =
        |point: usize, name: &str| points[point].simulation.liveness().contains(&name);
    expectations.extend(expect::sound_but(&expectations, points.len(), &is_liveness));
    crate::load::owed::assign(&mut points, &expectations);
    if !errors.is_empty() {
        // The example's own values are right unless they meet the user's.
        let is_in_example = |error: &Diagnostic| {
            sources.find(error.origin()).is_some_and(|(it, _)| catalog::is_built_in(&it.name))
        };
        let advised = errors.into_iter().map(|error| match has_template && is_in_example(&error) {
            true => error.note("example=false fits the example to your settings"),
            false => error,
        });
        return Err(LayerError::Wrong(advised.collect()));
    }
    if let Some(first) = points.first_mut() {
        first.derived.dropped.splice(0..0, dropped);
    }
    notes.extend(crate::load::dropped::note(&points));
    let reference = reference.to_owned();
    let profile = profile.map(str::to_owned);
    Ok(Scenario {
        name,
        title,
        reference,
        shown,
        files,
        axes,
        profile,
        seeds,
        expectations,
        #[cfg(feature = "charts")]
        charts,
        per_year,
        known: failure,
        points,
        excluded,
        notes,
    })
}

/// Adds the faults that the command line appends to each list of an axis over `fault`, which would replace them.
fn add_to_fault_axis(axes: &mut [Axis], set: &[Edit], sources: &mut Sources) {
    let lists =
        axes.iter_mut().filter(|axis| axis.path == "fault").flat_map(|axis| &mut axis.values);
    for list in lists {
        let mut root = table(list.origin, [("fault", list.clone())]);
        for edit in set.iter().filter(|edit| edit.path() == "append.fault") {
            // Its errors were reported when it was applied to the scenario.
            apply_edit(&mut root, edit, sources, &mut Vec::new());
        }
        if let Some(field) = take(&mut root, "fault") {
            *list = field.settings;
        }
    }
}

/// One point of a scenario as a file with all defaults written out, which runs under one seed as it
/// did; `evaluated` is whether it expects what its scenario expects.
pub fn resolved_point(scenario: &Scenario, point: &Point, seed: u64, evaluated: bool) -> String {
    let mut root = alone(scenario, point, &seed.to_string());
    if let Some(expectations) = point.document().get("expect").filter(|_| evaluated) {
        root["expect"] = plain(expectations);
    }
    if let Some(known) = scenario.known.as_ref().filter(|_| evaluated) {
        root["known"] = json!(known);
    }
    written(&root)
}

/// A point as a scenario that expects nothing.
pub(crate) fn alone(scenario: &Scenario, point: &Point, seeds: &str) -> Json {
    let mut root = point.resolved();
    root["name"] = json!(scenario.name);
    if let Some(title) = &scenario.title {
        root["title"] = json!(title);
    }
    root["sweep"] = json!({ "seeds": seeds });
    root
}

/// A document as text, with its format; `root` is a table.
pub fn written(root: &Json) -> String {
    let mut root = root.clone();
    root[FORMAT_KEY] = json!(crate::base::text_file::FORMAT);
    toml::to_string_pretty(&root).unwrap_or_else(|error| format!("# cannot be written: {error}\n"))
}
