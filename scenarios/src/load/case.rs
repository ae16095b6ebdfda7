//! A saved case of real programs. It names its scenario, and holds only what a search has drawn or shrunk.
//!
//! So it follows the edits of that scenario, and has none of its variables and files. A test lays it over the scenario
//! as it is given then. To every other command it is that scenario, with the words of the command that found it.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use sim_core::id::NodeId;
use sim_core::settings::{Origin, Settings};
use sim_core::time::Duration;

use super::data::DRAWN;
use super::draft::file::{FORMAT_KEY, unknown_format};
use super::machines::INCIDENT;
use super::point::{self, Point};
use super::scenario::{self, Scenario};
use crate::base::diagnostic::{clean, draw, quoted};
use crate::base::document::read_at;
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::lists::push_new;
use crate::base::sources::Sources;
use crate::base::text_file::FORMAT;
use crate::base::values::{argument, at, plain};

/// The ending of the folder that has the kept cases of a scenario.
pub(crate) const KEPT: &str = "synod";

/// These follow from the scenario, or have a list of their own.
const NOT_HELD: [&str; 4] = [key::FAULT.path, key::NODES.path, key::FOLDER.path, key::FILES.path];

/// The keys whose times count from the start of a run.
const MOMENTS: [&str; 5] = ["at", "since", "until", "start", key::HORIZON.path];

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Case {
    format: u32,
    /// Its file, seen from the case.
    scenario: String,
    /// What the command laid over it, as for `--set`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    words: Vec<String>,
    profile: Option<String>,
    /// The violated property, or the message of a panic.
    pub(crate) failure: String,
    /// Why that is known, if a user says so.
    pub(crate) known: Option<String>,
    pub(crate) seeds: String,
    /// The names of the nodes, and the time before the first operation. Its faults follow a change of either.
    hosts: Vec<String>,
    start_up: Duration,
    /// The settings that it lacks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unset: Vec<String>,
    /// The settings in which it differs from what the scenario has written. For all others, what that writes counts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    overrides: Vec<String>,
    set: BTreeMap<String, Json>,
    /// These come after those of the scenario.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fault: Vec<Json>,
    pub(crate) expect: Vec<Json>,
    /// Those of the real files that the programs had read, by their paths.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) digests: BTreeMap<String, String>,
}

/// The paths of the settings of a resolved point, down to the keys of its sections.
fn paths(resolved: &Json) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for (section, value) in resolved.as_object().into_iter().flatten() {
        match value.as_object() {
            Some(table) => paths.extend(table.keys().map(|key| format!("{section}.{key}"))),
            None => _ = paths.insert(section.clone()),
        }
    }
    paths.retain(|path| !NOT_HELD.contains(&path.as_str()));
    paths
}

/// Whether a setting gives the length of a run or its operations, which a case always replaces.
fn is_of_load(path: &str) -> bool {
    let is_drawn = |key: &str| DRAWN.contains(&key) || ["clients", "operations"].contains(&key);
    [key::HORIZON.path, key::LINGER.path].contains(&path)
        || path.strip_prefix("workload.").is_some_and(is_drawn)
}

fn is_written(document: &Settings, path: &str) -> bool {
    !is_of_load(path) && document.at(path).is_some_and(|setting| setting.origin != Origin(0))
}

fn faults(resolved: &Json) -> &[Json] {
    resolved[key::FAULT.path].as_array().map_or(&[], Vec::as_slice)
}

/// The items of a list that another lacks. Each item of that stands for one.
fn beyond(list: &[Json], other: &[Json]) -> Vec<Json> {
    let mut more = list.to_vec();
    for item in other {
        if let Some(place) = more.iter().position(|own| own == item) {
            more.remove(place);
        }
    }
    more
}

fn start_up(resolved: &Json) -> Duration {
    Duration::deserialize(&resolved[key::PROTOCOL.path]["start_up"]).unwrap_or_default()
}

fn build(document: &Json) -> Result<Point, String> {
    point::build("", point::settings(document), Vec::new())
        .map_err(|errors| draw(errors, &Sources::default(), false))
}

/// The edits of a command that change its runs.
fn words_of(edits: &Edits) -> Vec<String> {
    edits.set.iter().filter(|edit| edit.path() != "sweep.seeds").map(Edit::to_string).collect()
}

impl Case {
    /// How a run that fails differs from the point around which it was drawn. `edits` have led to that point from the
    /// file `scenario`.
    pub(crate) fn new(scenario: String, edits: &Edits, origin: &Point, failing: &Point) -> Self {
        let mut words = words_of(edits);
        words.extend(origin.params.iter().map(|(path, value)| word_of(path, value)));
        // A later test may lack these words, so the faults that they name stay with the case, and so do their times.
        let names_faults = words.iter().any(|word| {
            let path = word.split('=').next().unwrap_or_default();
            path.split(['.', '[']).take(2).any(|step| step == key::FAULT.path || step == INCIDENT)
        });

        let (before, after) = (origin.resolved(), failing.resolved());
        let of_file = if names_faults { &Json::Null } else { &before };
        let mut case = Self {
            format: FORMAT,
            scenario,
            words,
            profile: edits.profile.clone(),
            hosts: failing.names().all().to_vec(),
            start_up: start_up(&after),
            fault: beyond(faults(&after), faults(of_file)),
            ..Self::default()
        };

        let written = origin.document();
        for path in &paths(&before) | &paths(&after) {
            let follows_faults = is_of_load(&path) || path == key::CLIENT_PLACEMENT.path;
            let is_same = at(&before, &path) == at(&after, &path);
            if is_same && !(names_faults && follows_faults) {
                continue;
            }
            case.overrides.extend((!is_same && is_written(&written, &path)).then(|| path.clone()));
            match at(&after, &path).filter(|value| !value.is_null()) {
                Some(value) => _ = case.set.insert(path, value.clone()),
                None => case.unset.push(path),
            }
        }
        case
    }

    /// The same for a case of release 0.1.9, which is a copy of its scenario. `written` are the settings of that.
    pub(crate) fn of_copy(copy: &Point, written: &[&str], current: &Point) -> Self {
        const DRAWN_OF_MACHINES: [&str; 2] = [key::LOSES_ALL.path, "protocol.routing"];
        let is_held = |path: &String| {
            let is_of_cluster =
                path.starts_with("protocol.") && !DRAWN_OF_MACHINES.contains(&&**path);
            is_of_load(path) || !is_of_cluster && !written.contains(&path.as_str())
        };
        let mut case = Self::new(String::new(), &Edits::default(), current, copy);
        case.set.retain(|path, _| is_held(path));
        case.unset.retain(is_held);
        case.overrides.clear();
        case
    }

    /// `None` if the text of this file is anything else.
    pub(crate) fn read(file: &Path, text: &str) -> Result<Option<Self>, Error> {
        let root = text.contains("scenario").then(|| text.parse::<toml::Table>().ok()).flatten();
        let Some(root) =
            root.filter(|it| it.contains_key("scenario") && it.contains_key(FORMAT_KEY))
        else {
            return Ok(None);
        };
        if let Some(reason) = root[FORMAT_KEY].as_integer().and_then(unknown_format) {
            return Err(invalid(file, &reason));
        }
        let case: Self =
            toml::from_str(text).map_err(|it| invalid(file, it.to_string().trim_end()))?;
        if case.seeds.starts_with('@') {
            return Err(invalid(file, "a case cannot read seeds from a file"));
        }
        Ok(Some(case))
    }

    /// The text of its file, below these comments.
    pub(crate) fn text(&self, comments: &[String]) -> String {
        let keys = toml::to_string(self).expect("it has only the values of scenarios");
        comments.iter().map(|line| format!("# {line}\n")).chain([keys]).collect()
    }

    /// Whether it was found with all words of a command.
    pub(crate) fn has_words_of(&self, edits: &Edits) -> bool {
        words_of(edits).iter().all(|word| self.words.contains(word))
            && self.profile == edits.profile
    }

    /// The place of the point that has most of its words.
    pub(crate) fn nearest(&self, scenario: &Scenario) -> usize {
        let is_own =
            |(path, value): &&(String, Settings)| self.words.contains(&word_of(path, value));
        let common = |place: &usize| scenario.points[*place].params.iter().filter(is_own).count();
        (0..scenario.points.len()).rev().max_by_key(common).expect("a scenario has a point")
    }

    /// Its run within this point, and how many of its faults had to be left out, since their machines are gone.
    pub(crate) fn laid_over(&self, current: &Point) -> Result<(Point, usize), String> {
        let (mut document, written) = (current.resolved(), current.document());
        let now = Today { hosts: current.names().all().to_vec(), start_up: start_up(&document) };
        let counts = |path: &String| self.overrides.contains(path) || !is_written(&written, path);
        for (path, value) in self.set.iter().filter(|(path, _)| counts(path)) {
            let name = path.rsplit('.').next().unwrap_or(path);
            if let Some(value) = self.moved(name, value, &now) {
                *slot(&mut document, path)? = value;
            }
        }
        for path in self.unset.iter().filter(|path| counts(path)) {
            let (table, name) = match path.split_once('.') {
                Some((section, name)) => (slot(&mut document, section)?, name),
                None => (&mut document, path.as_str()),
            };
            table.as_object_mut().and_then(|table| table.remove(name));
        }

        // So short a run may end before a fault that its scenario has gained.
        if build(&document).is_err() {
            let (mut others, mut alone) = (faults(&document).to_vec(), document.clone());
            others.retain(|fault| {
                alone[key::FAULT.path] = json!([fault]);
                build(&alone).is_ok()
            });
            document[key::FAULT.path] = json!(others);
        }

        let moved = Vec::from_iter(self.fault.iter().filter_map(|it| self.moved("", it, &now)));
        let with = |more: &[Json]| {
            let mut longer = document.clone();
            longer[key::FAULT.path] = json!([faults(&document), more].concat());
            build(&longer)
        };
        let (mut own, mut left_out) =
            (beyond(&moved, faults(&document)), self.fault.len() - moved.len());
        if now.hosts != self.hosts {
            left_out += own.extract_if(.., |it| with(std::slice::from_ref(it)).is_err()).count();
        }
        Ok((with(&own)?, left_out))
    }

    /// The value of a key for today's machines and start-up. `None` if it names a machine that is gone.
    fn moved(&self, key: &str, value: &Json, now: &Today) -> Option<Json> {
        match value {
            Json::Array(items) => {
                let mut all = Vec::new();
                for item in items {
                    match node_in(item) {
                        Some(node) => {
                            self.successors(node, &now.hosts).for_each(|it| push_new(&mut all, it));
                        }
                        None => all.extend(self.moved(key, item, now)),
                    }
                }
                Some(all.into())
            }
            Json::Object(table) => table
                .iter()
                .map(|(key, it)| Some((key.clone(), self.moved(key, it, now)?)))
                .collect(),
            Json::String(text) if MOMENTS.contains(&key) => Some(match text.parse::<Duration>() {
                Ok(time) if time >= self.start_up => {
                    json!(time.saturating_sub(self.start_up).saturating_add(now.start_up))
                }
                _ => value.clone(),
            }),
            _ => match node_in(value) {
                Some(node) => self.successors(node, &now.hosts).next(),
                None => Some(value.clone()),
            },
        }
    }

    /// The nodes that stand for an earlier one: the one with its name, the first of its group, or the one in its place.
    /// If it was renamed while others came or went, it may be any of the new hosts.
    fn successors(&self, node: usize, hosts: &[String]) -> impl Iterator<Item = Json> + use<> {
        let new =
            Vec::from_iter((0..hosts.len()).filter(|place| !self.hosts.contains(&hosts[*place])));
        let place_of = |name: &str| hosts.iter().position(|host| host == name);
        let known = match self.hosts.get(node) {
            Some(name) => place_of(name).or_else(|| place_of(&format!("{name}0"))),
            None => Some(node),
        };
        let in_place = (hosts.len() == self.hosts.len() && new.contains(&node)).then_some(node);
        let places = known.or(in_place).map_or(new, |place| vec![place]);
        places.into_iter().map(|place| json!(NodeId(place as u32).to_string()))
    }

    /// The scenario beside its folder, since both may have been renamed or copied. Otherwise the one that it names.
    fn scenario_file(&self, file: &Path) -> PathBuf {
        let folder = file.parent().unwrap_or(Path::new(""));
        let owner = folder.with_extension("toml");
        let is_kept = folder.extension().is_some_and(|ending| ending == KEPT);
        if is_kept && owner.is_file() { owner } else { folder.join(&self.scenario) }
    }

    /// The scenario that it stands for, if it is in this file.
    pub(crate) fn scenario_text(&self, file: &Path) -> Result<String, Error> {
        thread_local!(static IS_BUSY: Cell<bool> = const { Cell::new(false) });
        let named = self.scenario_file(file).to_string_lossy().into_owned();
        if !Path::new(&named).is_file() {
            let reason = format!("its scenario {named} does not exist; correct the key `scenario`");
            return Err(invalid(file, &clean(&reason)));
        }
        if IS_BUSY.replace(true) {
            return Err(invalid(file, "a case cannot be the scenario of a case"));
        }
        let words =
            Vec::from_iter(self.words.iter().map(|word| super::as_written::word(word, true)));
        let mut edits = Edits::of(words.iter().map(|word| Edit::from(word.as_str())));
        edits.profile.clone_from(&self.profile);
        let opened = scenario::open(std::slice::from_ref(&named), &edits, false);
        IS_BUSY.set(false);

        let scenario = opened?.0.remove(0);
        let (point, left_out) =
            self.laid_over(&scenario.points[0]).map_err(|reason| invalid(file, &reason))?;
        let mut root = scenario::alone(&scenario, &point, &self.seeds);
        root["name"] = json!(format!("{}-shrunk", scenario.name));
        root[key::EXPECT.path] = json!(self.expect);
        self.known.iter().for_each(|known| root[key::KNOWN.path] = json!(known));
        root[key::FOUND.path] = json!({ "in": named, "words": words, "left_out": left_out });
        self.profile.iter().for_each(|profile| root[key::FOUND.path]["profile"] = json!(profile));
        Ok(scenario::written(&root))
    }
}

/// What a scenario has now in place of [`Case::hosts`] and [`Case::start_up`].
struct Today {
    hosts: Vec<String>,
    start_up: Duration,
}

fn node_in(value: &Json) -> Option<usize> {
    value.as_str()?.strip_prefix('n')?.parse().ok()
}

/// A warning for each folder of cases in `parent` that no test replays, because its scenario is gone.
pub(crate) fn orphans_in(parent: &Path, tested: &[String]) -> Vec<String> {
    let paths_in = |folder: &Path| {
        let entries =
            std::fs::read_dir(Path::new(".").join(folder)).into_iter().flatten().flatten();
        BTreeSet::from_iter(entries.map(|entry| folder.join(entry.file_name())))
    };
    let is_case = |file: &PathBuf| file.extension().is_some_and(|ending| ending == "toml");

    let mut warnings = Vec::new();
    for folder in paths_in(parent) {
        let (is_kept, owner) =
            (folder.extension().is_some_and(|it| it == KEPT), folder.with_extension("toml"));
        // The cases of a test in Rust lie one folder deeper.
        if is_kept
            && !owner.exists()
            && tested.iter().all(|file| Path::new(file).with_extension(KEPT) != folder)
            && paths_in(&folder).iter().any(is_case)
        {
            let [folder, owner] = [folder, owner].map(|path| quoted(&path.to_string_lossy()));
            warnings.push(format!("no test replays the cases in {folder}, since {owner} is gone; rename the folder after its scenario"));
        }
    }
    warnings
}

fn word_of(path: &str, value: &Settings) -> String {
    format!("{path}={}", argument(&plain(value)))
}

fn slot<'a>(document: &'a mut Json, path: &str) -> Result<&'a mut Json, String> {
    let mut place = document;
    for step in path.split('.') {
        if !place.is_object() && !place.is_null() {
            return Err(format!("`{}` is no setting", clean(path)));
        }
        place = &mut place[step];
    }
    Ok(place)
}

fn invalid(file: &Path, reason: &str) -> Error {
    Error::Invalid(format!("error: {}: {reason}", clean(&file.to_string_lossy())))
}

/// If a point is that of a case: the file of its scenario, its words with these further edits, and the point that they give.
pub(crate) fn source_of(point: &Point, further: &Edits) -> Option<(String, Edits, Point)> {
    let document = point.document();
    let (named, words): (String, Vec<String>) =
        (read_at(&document, "found.in")?, read_at(&document, "found.words")?);
    let mut edits =
        Edits::of(words.iter().map(|word| Edit::from(word.as_str())).chain(further.set.clone()));
    edits.profile = read_at(&document, "found.profile");
    let mut scenario =
        scenario::open(std::slice::from_ref(&named), &edits, false).ok()?.0.remove(0);
    Some((named, edits, scenario.points.remove(0)))
}

/// That faults of a case were left out.
pub(crate) fn note_of_left_out(file: &str, count: usize) -> Option<String> {
    (count > 0).then(|| {
        format!("{} runs without {count} of its faults, whose machines are gone", clean(file))
    })
}

/// What a case runs, if the file that is `shown` so is one and has these settings.
pub(crate) fn notes(shown: &str, root: &Settings) -> Vec<String> {
    let Some(scenario) = read_at::<String>(root, "found.in") else { return Vec::new() };
    let mut note = format!("{} is a case of {}", clean(shown), clean(&scenario));
    let words: Vec<String> = read_at(root, "found.words").unwrap_or_default();
    if !words.is_empty() {
        let short = words.iter().map(|word| quoted(word.strip_prefix("protocol.").unwrap_or(word)));
        note += &format!(", with the words that found it: {}", Vec::from_iter(short).join(" "));
    }
    let left_out = note_of_left_out(shown, read_at(root, "found.left_out").unwrap_or(0));
    [note].into_iter().chain(left_out).collect()
}
