//! The sides of a comparison: folders with tables are read, scenarios and protocols are run.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use sim_core::meaning::steady;
use sim_core::outcome::Metrics;
use sim_core::places::{Place, of_place};

use crate::arguments::CompareArgs;
use crate::base::diagnostic::{clean, did_you_mean};
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::lists::distinct;
use crate::base::registry;
use crate::base::seeds::Seeds;
use crate::base::status::Status;
use crate::base::terminal::Terminal;
use crate::commands::{curve, honoured, open_one};
use crate::findings::caveat::{self, Caveat};
use crate::findings::columns;
use crate::findings::comparison::{About, Run, Runs, Side};
use crate::findings::evaluate::watch::Watch;
use crate::load::catalog::{self, Prefer};
use crate::load::curve::SHARES;
use crate::load::expect::Stat;
use crate::load::grid::{PROTOCOL_AXES, SIDES, TOLERATES};
use crate::load::identity::{identity, is_called};
use crate::load::point::{Point, argument, plain};
use crate::load::question::{Asked, expected, usual};
use crate::load::scenario::{Scenario, selection};
use crate::runs::plan::Plan;
use crate::runs::plan::{point_of_id, setting_of_column};
use crate::runs::plan_file::PlanFile;
use crate::runs::results;
use crate::study::stored::StoredSweep;
use serde_json::json;

use super::usage;

/// A side before anything is run.
pub(super) enum Prepared {
    /// It was read from a folder.
    Read(Side, Stored),
    /// It is to be run, under this name.
    Planned(String, Plan),
}

/// What a folder says of a side, beside its runs.
pub(super) struct Stored {
    /// What its scenario asks.
    asked: Vec<Asked>,
    labels: Vec<String>,
    pub(super) status: Status,
    /// Whether each point is overloaded, if the folder says so.
    pub(super) overloaded: Option<Vec<bool>>,
    pub(super) watches: Vec<Watch>,
}

impl Prepared {
    fn label_mut(&mut self) -> &mut String {
        match self {
            Self::Read(side, ..) => &mut side.label,
            Self::Planned(label, _) => label,
        }
    }

    fn label(&self) -> &str {
        match self {
            Self::Read(side, ..) => &side.label,
            Self::Planned(label, _) => label,
        }
    }

    /// The names of its metrics.
    pub(super) fn metrics(&self) -> Vec<&str> {
        match self {
            Self::Read(side, ..) => side.metrics.iter().map(String::as_str).collect(),
            Self::Planned(_, plan) => metrics(plan).collect(),
        }
    }

    /// The label of each of its points; empty where nothing is swept.
    pub(super) fn labels(&self) -> Vec<String> {
        match self {
            Self::Read(_, stored) => stored.labels.clone(),
            Self::Planned(_, plan) => with_shares(plan, crate::load::label::label),
        }
    }

    /// What was swept at each of its points.
    fn keys(&self) -> Vec<String> {
        match self {
            Self::Read(side, ..) => side.points.iter().map(|(key, _)| key.clone()).collect(),
            Self::Planned(_, plan) => keys(plan),
        }
    }
}

/// What is swept at each point of a side, by which the sides are paired.
pub(super) fn keys(plan: &Plan) -> Vec<String> {
    with_shares(plan, Point::label)
}

/// The label of each point. Each side's curve has its own rates, so these are named by their share of its peak.
fn with_shares(plan: &Plan, label: fn(&Point) -> String) -> Vec<String> {
    let mut labels: Vec<String> = plan.points.iter().map(label).collect();
    for range in plan.curves() {
        for (at, share) in range.rev().zip(SHARES.iter().rev()) {
            // The rate is the last of its settings.
            let others = labels[at].rsplit_once(' ').map_or("", |(others, _)| others);
            labels[at] = format!("{others} load={:.0}%", share * 100.0).trim_start().to_owned();
        }
    }
    labels
}

/// What the answer is about: the metrics that the scenarios of any side name, or those that the
/// problems are about. They are fixed before anything is run.
pub(super) fn asked(sides: &[Prepared]) -> Vec<Asked> {
    let mut asked: Vec<Asked> = Vec::new();
    let mut add = |more: Vec<Asked>| {
        for it in more {
            if asked.iter().all(|known| known.metric != it.metric || known.stat != it.stat) {
                asked.push(it);
            }
        }
    };
    for side in sides {
        match side {
            Prepared::Read(_, stored) => add(stored.asked.clone()),
            Prepared::Planned(_, plan) => add(expected(&plan.scenarios[0].expectations)),
        }
    }
    if asked.is_empty() {
        let plans = sides.iter().filter_map(|side| match side {
            Prepared::Planned(_, plan) => Some(plan),
            Prepared::Read(..) => None,
        });
        let plans: Vec<&Plan> = plans.collect();
        asked = fixed(&plans).into_iter().chain(plans.iter().copied().flat_map(usual_of)).collect();
        let mut names: Vec<&str> = Vec::new();
        asked.retain(|it| {
            let is_new = !names.contains(&it.metric.name);
            names.push(it.metric.name);
            is_new
        });
    }
    asked
}

/// The metric of the answer, where neither the command line nor a limit names one.
fn fixed(plans: &[&Plan]) -> Option<Asked> {
    let sides: Vec<&[Point]> = plans.iter().map(|plan| &plan.points[..]).collect();
    let is_curve = !plans.first()?.curves().is_empty();
    let name = if is_curve { steady::THROUGHPUT.metric.name } else { columns::compared(&sides)? };
    let mut known = Metrics::COLUMNS.iter().chain(plans[0].gauges.iter().copied());
    let metric = known.find(|metric| metric.name == name)?;
    Some(Asked { metric, stat: Stat::Mean, limits: [None; 2], margin: None })
}

/// What the problems of a plan are about. Differences are taken of means: each pair counts.
fn usual_of(plan: &Plan) -> Vec<Asked> {
    let mut asked = usual(&plan.points);
    // The answer is about all clients, and not about those of the first region.
    if let Some(place) = asked.first().and_then(|it| of_place(it.metric.name)) {
        let name = if place.what == Place::Latency { Metrics::LATENCY } else { Metrics::OUTAGE };
        let first = asked[0];
        let all = Metrics::COLUMNS.iter().filter(|metric| metric.name == name);
        asked.splice(0..0, all.map(|metric| Asked { metric, ..first }));
    }
    asked.into_iter().map(|it| Asked { stat: Stat::Mean, ..it }).collect()
}

/// The metrics of every run, and those of the problems.
pub(super) fn metrics(plan: &Plan) -> impl Iterator<Item = &'static str> + '_ {
    Metrics::COLUMNS.iter().chain(plan.gauges.iter().copied()).map(|metric| metric.name)
}

/// The sides of a comparison before anything is run.
pub(super) struct Sides {
    pub(super) prepared: Vec<Prepared>,
    /// Those of each side that is to be run.
    pub(super) edits: Vec<Edits>,
}

/// The sides, in the order in which they were named; a scenario with several configurations is a side for each.
///
/// # Errors
/// When one is wrong, or they are not the same points.
pub(super) fn prepare(args: &CompareArgs, terminal: &Terminal) -> Result<Sides, Error> {
    let mut sides: Vec<Prepared> = Vec::new();
    let (mut scenarios, mut planned) = (Vec::new(), Vec::new());
    let mut selector = Selector::of(args);
    for reference in &meant(args) {
        if let Some(folder) = folder(args, reference) {
            // A folder alone has its sides within.
            let is_alone = args.sides.len() == 1;
            let stored = read(&folder, args.by.as_deref(), is_alone)?;
            sides.extend(stored.into_iter().filter(|side| selector.takes(side.label(), &[])));
            continue;
        }
        for (label, (scenario, laid)) in load(args, reference, terminal)? {
            if !selector.takes(&label, &scenario.points) {
                continue;
            }
            let seeds = &scenarios.first().unwrap_or(&scenario).seeds;
            agree(args.seeds.as_ref(), seeds, &scenario, reference)?;
            planned.push((sides.len() + planned.len(), label, laid));
            super::super::warn_of_memory(&scenario, terminal);
            super::super::machines::admit(&scenario.points)?;
            scenarios.push(scenario);
        }
    }
    selector.check()?;

    let seeds_of = |scenario: &Scenario| {
        let seeds = args.seeds.as_ref().unwrap_or(&scenario.seeds);
        if args.quick && args.seeds.is_none() { seeds.tenth() } else { seeds.clone() }
    };
    if sides.len() + scenarios.len() > 1 {
        let edits = planned.iter_mut().map(|(.., edits)| edits).collect();
        scenarios = curve::of_sides(scenarios, edits, &seeds_of, args, terminal)?;
    }
    let edits = planned.iter().map(|(.., edits)| edits.clone()).collect();
    for (scenario, (place, label, _)) in scenarios.into_iter().zip(planned) {
        let seeds = seeds_of(&scenario);
        sides.insert(place, Prepared::Planned(label, Plan::new(vec![scenario], Some(seeds))?));
    }
    for place in 1..sides.len() {
        let (before, rest) = sides.split_at_mut(place);
        let label = rest[0].label_mut();
        if before.iter().any(|known| known.label() == label.as_str()) {
            *label = format!("{label} ({})", place + 1);
        }
    }
    if let [only] = &sides[..] {
        let message =
            format!("a comparison needs at least two sides, but {} is the only one", only.label());
        let varied = match only {
            Prepared::Planned(_, plan) => plan.scenarios.first().and_then(|scenario| {
                let axis = scenario.axes.iter().find(|axis| axis.values.len() > 1)?;
                let reference = super::super::quoted(&scenario.reference);
                Some(format!("synod compare {reference} --by {}", axis.path))
            }),
            _ => None,
        };
        return Err(match varied {
            Some(next) => Error::usage(message, next),
            None => usage(message),
        });
    }
    matched(&sides)?;
    Ok(Sides { prepared: sides, edits })
}

/// `--only`, which selects among the sides of all scenarios.
struct Selector {
    /// Each name, and whether a side has it.
    wanted: Vec<(String, bool)>,
    labels: Vec<String>,
}

impl Selector {
    fn of(args: &CompareArgs) -> Self {
        let names = args.laid.set.iter().rev().find_map(selection::names_in);
        Self {
            wanted: names.into_iter().flatten().map(|it| (it, false)).collect(),
            labels: Vec::new(),
        }
    }

    fn takes(&mut self, label: &str, points: &[Point]) -> bool {
        self.labels.push(label.to_owned());
        let mut is_taken = self.wanted.is_empty();
        for (name, is_found) in &mut self.wanted {
            if name == label || points.iter().any(|point| is_called(point, name)) {
                (*is_found, is_taken) = (true, true);
            }
        }
        is_taken
    }

    fn check(&self) -> Result<(), Error> {
        match self.wanted.iter().find(|(_, is_found)| !is_found) {
            Some((name, _)) => Err(selection::unknown(name, &self.labels)),
            None => Ok(()),
        }
    }
}

/// The axis whose values are the sides, if the command line names one.
pub(super) fn axis_of_sides(args: &CompareArgs) -> Option<&str> {
    let last = args.over.last().filter(|_| args.sides.len() == 1);
    args.by.as_deref().or(last.map(Edit::path)).filter(|by| !PROTOCOL_AXES.contains(by))
}

/// The configurations of a scenario, each with the edit that chooses it; none if it has only one.
fn configurations(scenario: &Scenario) -> Vec<(String, Edit)> {
    let sweeps =
        |paths: &[&str]| scenario.axes.iter().any(|axis| paths.contains(&axis.path.as_str()));
    let protocols = distinct(scenario.points.iter().map(|it| it.entry.name));

    // An axis over a part of the identity stays an axis of each protocol.
    let all: Vec<(String, Edit)> = if sweeps(&[key::LIKE.path, key::MUTANT.path, key::LABEL.path]) {
        let protocols = protocols.iter().filter(|_| sweeps(&PROTOCOL_AXES));
        protocols.map(|name| ((*name).to_owned(), Edit::of_text(key::KIND.path, name))).collect()
    } else {
        let names = selection::identities(scenario.points.iter());
        names.into_iter().map(|name| (name.clone(), selection::setting(&[name]))).collect()
    };
    if all.len() > 1 { all } else { Vec::new() }
}

/// Which versions made the sides that are folders, unless all runs are of this version.
pub(super) fn of_versions(args: &CompareArgs) -> Vec<Caveat> {
    let (mut sides, mut engines) = (Vec::new(), Vec::new());
    for reference in &meant(args) {
        let own = if let Some(folder) = folder(args, reference) {
            // Tables of other programs have no recipe.
            let Ok(recipe) = PlanFile::read(&folder) else { continue };
            recipe.engines
        } else {
            vec![results::ENGINE.to_owned()]
        };
        sides.push([clean(reference), clean(&own.join(" and "))]);
        engines = own;
    }
    let versions = match sides.iter().all(|side| side[1] == sides[0][1]) {
        true => caveat::of_versions(&engines),
        false => Some(Caveat::UnlikeVersions { sides }),
    };
    versions.into_iter().collect()
}

/// The folder of results that a reference names, if it does.
pub(super) fn folder(args: &CompareArgs, reference: &str) -> Option<PathBuf> {
    let folder = results::meant(Path::new(reference));
    (folder.is_dir() && args.faults.is_none()).then_some(folder)
}

/// The references of the sides. With `--faults` they are plain names of protocols.
pub(super) fn meant(args: &CompareArgs) -> Vec<String> {
    let resolve = |side: &String| {
        let is_plain = args.faults.is_some() || Path::new(side).exists();
        if is_plain { side.clone() } else { catalog::resolve(side, Prefer::among(&args.sides)).0 }
    };
    args.sides.iter().map(resolve).collect()
}

/// Refuses sides of different seeds, unless all are told theirs.
fn agree(
    told: Option<&Seeds>,
    seeds: &Seeds,
    scenario: &Scenario,
    reference: &str,
) -> Result<(), Error> {
    if told.is_some() || scenario.seeds == *seeds {
        return Ok(());
    }
    let message = format!(
        "{reference} has seeds {}, but an earlier side has {seeds}; all sides need the same seeds",
        scenario.seeds
    );
    Err(Error::usage(message, "add --seeds 0..300"))
}

/// A scenario, and what was laid over it.
type Loaded = (Scenario, Edits);

/// The scenarios that a reference stands for, each with its name as a side: a file or a name, or
/// under `--faults` a protocol with its defaults in the place of that scenario's.
fn load(
    args: &CompareArgs,
    reference: &str,
    terminal: &Terminal,
) -> Result<Vec<(String, Loaded)>, Error> {
    let one = |reference: &str, first: Vec<Edit>| {
        // What is set for a side is swept no more.
        let is_free = |axis: &&Edit| first.iter().all(|set| set.path() != axis.path());
        let over = args.over.iter().filter(is_free).cloned().collect();
        // A key of a fault can be set only after the settings that add the fault.
        let (late, early): (Vec<&Edit>, Vec<&Edit>) =
            first.iter().partition(|set| set.path().starts_with("fault["));
        let common = args.laid.set.iter().filter(|set| selection::names_in(set).is_none());
        let set = early.into_iter().chain(common).chain(late).cloned().collect();
        let edits = Edits { set, over, ..args.laid.edits() };
        open_one(reference, &edits, Terminal::colours_errors()).map(|it| (it, edits))
    };
    let Some(faults) = &args.faults else {
        let (scenario, laid) = one(reference, Vec::new())?;
        scenario.notes.iter().for_each(|note| terminal.note(note));
        honoured::COMPARE.note_others(&scenario, terminal);
        let chosen = configurations(&scenario);

        let written = scenario.points[0].written::<String>(SIDES);
        if let Some(by) = axis_of_sides(args).or(written.as_deref().filter(|_| args.by.is_none())) {
            let is_axis = |path: &String| scenario.axes.iter().any(|axis| axis.path == *path);
            let by = &paths(by).into_iter().find(is_axis).unwrap_or_else(|| by.to_owned());
            let (values, mut sides) = (values(&scenario, by, reference)?, Vec::new());
            for choice in chosen.iter().map(Some).chain(chosen.is_empty().then_some(None)) {
                for value in &values {
                    let (mut name, mut set) =
                        (side_name(by, value), vec![Edit::of_text(by, value)]);
                    if let Some((identity, setting)) = choice {
                        name = format!("{identity} {name}");
                        set.push(setting.clone());
                    }
                    sides.push((name, one(reference, set)?));
                }
            }
            return Ok(sides);
        }
        if chosen.is_empty() {
            return Ok(vec![(scenario.name.clone(), (scenario, laid))]);
        }
        let side = |(name, setting)| Ok((name, one(reference, vec![setting])?));
        return chosen.into_iter().map(side).collect();
    };
    let system = crate::systems::protocol(reference).filter(|_| known_protocol(reference).is_err());
    let kind = system.map_or(reference, |entry| entry.name);
    known_protocol(kind)?;
    let (original, _) = one(faults, Vec::new())?;
    let sweeps_protocol = original.axes.iter().any(|axis| axis.path.starts_with("protocol."));
    // Where the scenario has a table for this protocol, its number of nodes is meant.
    let own = original.points.iter().find(|point| point.entry.name == kind);
    let nodes = own.or(original.points.first()).map_or(1, |point| point.simulation.setup().nodes);
    // What the scenario expects is about its own protocol.
    let mut set = vec![
        Edit::new("protocol", &json!({ "kind": kind, "nodes": nodes })),
        Edit::new("expect", &json!([])),
    ];
    set.extend(system.map(|_| Edit::of_text(key::LIKE.path, reference)));
    if sweeps_protocol {
        terminal.note(&format!(
            "{faults} sweeps over keys of its own protocol; these axes are ignored; defaults are used"
        ));
        set.push(Edit::new(key::OVER.path, &json!({})));
    }
    Ok(vec![(reference.to_owned(), one(faults, set)?)])
}

/// The paths that a name after `--by` can stand for, as tables print them.
fn paths(by: &str) -> [String; 4] {
    [
        by.to_owned(),
        crate::base::setting_names::path_of(by).to_owned(),
        format!("protocol.{by}"),
        format!("workload.{by}"),
    ]
}

/// The values of an axis, as they can stand after `--set`.
fn values(scenario: &Scenario, by: &str, reference: &str) -> Result<Vec<String>, Error> {
    let next =
        || format!("synod compare {} --over {by}=VALUE,VALUE", super::super::quoted(reference));
    let axes: Vec<&str> = scenario.axes.iter().map(|axis| axis.path.as_str()).collect();
    let Some(axis) = scenario.axes.iter().find(|axis| axis.path == by) else {
        let named = match &axes[..] {
            [] => "it has no axes".to_owned(),
            axes => format!("its axes are {}{}", axes.join(", "), did_you_mean(by, axes)),
        };
        let message = format!("{} does not sweep over `{}`: {named}", scenario.name, clean(by));
        return Err(Error::usage(message, next()));
    };
    if by == TOLERATES {
        let message = "`tolerates` gives each protocol its own size: compare the protocols";
        return Err(Error::usage(message, "synod compare --help"));
    }
    Ok(axis.values.iter().map(|value| argument(&plain(value))).collect())
}

/// The name of a side that has this value: the value, with its key where it is a number.
fn side_name(by: &str, value: &str) -> String {
    let plain = clean(value.trim_matches('"'));
    if plain.starts_with(char::is_alphabetic) && !["true", "false"].contains(&plain.as_str()) {
        return plain;
    }
    format!("{}={plain}", by.rsplit('.').next().unwrap_or(by))
}

fn known_protocol(name: &str) -> Result<(), Error> {
    let names: Vec<&str> = registry::entries().iter().map(|entry| entry.name).collect();
    if names.contains(&name) {
        return Ok(());
    }
    let (shown, near) = (clean(name), did_you_mean(name, &names));
    let message = format!("with --faults each side must be a protocol; `{shown}` is not one{near}");
    Err(Error::usage(message, "synod list protocols"))
}

/// By what the points of a folder are sides.
enum Split {
    /// They are one side.
    Whole,
    Protocol,
    /// The column of a swept setting.
    Column(usize),
}

impl Split {
    /// What `--by` names. A folder that is compared with nothing else may have several configurations.
    fn of(runs: &reports::row::Runs, by: Option<&str>, has_sides: bool) -> Result<Self, Error> {
        let Some(by) = by else {
            return Ok(if has_sides { Self::Protocol } else { Self::Whole });
        };
        if PROTOCOL_AXES.contains(&by) || by == "protocol" {
            return Ok(Self::Protocol);
        }
        // `network.loss` is the column `network_loss_pct`.
        let place = |path: String| {
            let name = path.replace('.', "_");
            let units = runs.params.iter().map(|column| column.strip_prefix(&name));
            units
                .into_iter()
                .position(|unit| unit.is_some_and(|unit| unit.is_empty() || unit.starts_with('_')))
        };
        paths(by).into_iter().find_map(place).map(Self::Column).ok_or_else(|| {
            let names: Vec<&str> = runs.params.iter().map(String::as_str).collect();
            let message = format!(
                "it does not sweep over `{}`: its axes are {}",
                clean(by),
                names.join(", ")
            );
            Error::usage(message, "synod compare DIR --by KEY, with one of them")
        })
    }
}

/// Reads the sides of a folder, and what its scenario asks where that is still known.
fn read(folder: &Path, by: Option<&str>, is_alone: bool) -> Result<Vec<Prepared>, Error> {
    let runs = reports::row::Runs::read(&folder.join("runs.csv"))?;
    let plan = PlanFile::read(folder).and_then(|kept| kept.plan_in(folder, None)).ok();
    // A swept preset stays an axis of each protocol.
    let name_of = |point: &reports::row::Point| {
        let planned = plan.as_ref().and_then(|plan| point_of_id(plan, &point.id));
        planned
            .filter(|it| it.param(key::LIKE.path).is_none())
            .map_or_else(|| clean(&point.protocol), identity)
    };
    let names = BTreeSet::from_iter(runs.points.iter().map(name_of));
    let split = Split::of(&runs, by, is_alone && names.len() > 1)?;
    let columns = runs.columns();
    let read = |run: &reports::row::Run| {
        let values = columns.iter().map(|(_, column)| run.observation(*column)).collect();
        (run.seed, Run { verdict: run.verdict.word(), values })
    };
    let is_shown = |place: usize| match split {
        Split::Column(at) if at == place => false,
        _ => !["n", "f"].contains(&runs.params[place].as_str()),
    };
    let point = |point: &reports::row::Point| {
        let swept = (0..runs.params.len()).filter(|place| is_shown(*place));
        let words = swept.map(|place| format!("{}={}", runs.params[place], point.params[place]));
        let words: Vec<String> = words.collect();
        (words.join(" "), point.runs.iter().map(read).collect::<Runs>())
    };
    let asked_of = |plan: &Plan| match expected(&plan.scenarios[0].expectations) {
        asked if asked.is_empty() => fixed(&[plan]).into_iter().chain(usual_of(plan)).collect(),
        asked => asked,
    };
    let asked = plan.as_ref().map(asked_of).unwrap_or_default();
    // Tables of other programs have no plan, and so only the names of their columns.
    let setting = |point: &reports::row::Point, place: usize| {
        let (column, cell) = (&runs.params[place], &point.params[place]);
        let label = plan.as_ref().and_then(|plan| setting_of_column(plan, &point.id, column));
        label.unwrap_or_else(|| format!("{column}={cell}"))
    };
    let side_of = |point: &reports::row::Point| match split {
        Split::Whole => clean(&folder.to_string_lossy()),
        Split::Protocol => name_of(point),
        Split::Column(place) => {
            let setting = setting(point, place);
            let (key, value) = setting.split_once('=').unwrap_or_default();
            side_name(key, value)
        }
    };
    let labels = distinct(runs.points.iter().map(side_of));
    let sweep = StoredSweep::read(folder);
    let side = |label: String| {
        let own = || runs.points.iter().filter(|it| side_of(it) == label);
        let about = plan.as_ref().and_then(|plan| {
            let is_own = |at: &usize| own().any(|it| it.id == format!("p{at}"));
            About::of_points((0..plan.points.len()).filter(is_own).map(|at| &plan.points[at]))
        });
        let side = Side {
            metrics: columns.iter().map(|(name, _)| (*name).to_owned()).collect(),
            points: own().map(point).collect(),
            about,
            label: label.clone(),
        };
        let shown = |point| {
            let places = (0..runs.params.len()).filter(|place| is_shown(*place));
            places.map(|place| setting(point, place)).collect::<Vec<_>>().join(" ")
        };
        let status = Status::of_all(own().map(|point| sweep.status(point)));
        let labels = own().map(shown).collect();
        let overloaded = own().map(|point| sweep.is_overloaded(point)).collect();
        let watch = |point: &reports::row::Point| {
            let at: usize = point.id.strip_prefix('p')?.parse().ok()?;
            Some(Watch::of(plan.as_ref()?.points.get(at)?))
        };
        let watches = own().map(watch).collect::<Option<_>>().unwrap_or_default();
        Prepared::Read(side, Stored { asked: asked.clone(), labels, status, overloaded, watches })
    };
    Ok(labels.into_iter().map(side).collect())
}

/// Whether the sides have the same points.
fn matched(sides: &[Prepared]) -> Result<(), Error> {
    for side in sides {
        let keys = side.keys();
        if (1..keys.len()).any(|at| keys[..at].contains(&keys[at])) {
            let message =
                format!("{} has several protocols; a side must have only one", side.label());
            let next = "synod sweep SCENARIO --set protocol.kind=raft -o DIR, for each of them";
            return Err(Error::usage(message, next));
        }
    }
    let (base, ours) = (sides[0].label(), sides[0].keys());
    for side in sides {
        let theirs = side.keys();
        let lone = ours.len() == 1 && theirs.len() == 1;
        if !lone && ours != theirs {
            let message = format!(
                "{base} has {} points and {} has {}, and these points differ: all sides need the \
                 same sweep",
                ours.len(),
                side.label(),
                theirs.len()
            );
            return Err(Error::usage(message, EXAMPLE));
        }
    }
    Ok(())
}

/// What can be compared.
pub(super) const EXAMPLE: &str = "synod compare a.toml b.toml --seeds 0..300";

/// Whether a scenario of the sides sets limits, whose metrics are then what is asked.
pub(super) fn has_limits(prepared: &[Prepared]) -> bool {
    prepared.iter().any(|side| match side {
        Prepared::Planned(_, plan) => {
            plan.scenarios.iter().any(|it| !expected(&it.expectations).is_empty())
        }
        Prepared::Read(_, stored) => {
            stored.asked.iter().any(|it| it.limits != [None; 2] || it.margin.is_some())
        }
    })
}
