//! The settings in which the sides of a comparison or a sweep differ, side by side.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::diagnostic::{clean, clipped};
use crate::base::key;
use crate::base::setting_names::short_setting;
use crate::base::values::text;
use crate::findings::compared::Compared;
use crate::load::curve;
use crate::load::identity::{RESOLVED_FROM_PATH, identity};
use crate::load::point::{AllSettings, Point};

/// The most sides that get a column.
const MOST_SIDES: usize = 8;

/// The most rows for the keys of faults: two schedules may differ in all of them.
const FAULT_ROWS: usize = 4;

/// The longest value.
const VALUE: usize = 28;

/// The settings of the first point of a side.
pub(crate) struct SideSettings {
    name: String,
    protocol: String,
    nodes: String,
    values: BTreeMap<String, String>,
    /// The keys of its protocol that were given, or whose default is known to matter.
    notable: BTreeSet<String>,
}

impl SideSettings {
    /// `point` is known for a side that was run.
    fn new(name: &str, settings: &AllSettings, point: Option<&Point>) -> Self {
        let (mut values, mut notable) = (leaves(settings), BTreeSet::new());
        if let Some(Point { derived, .. }) = point {
            for assumed in &derived.assumed {
                if assumed.reason == curve::REASON && assumed.path != key::BATCH.path {
                    values.remove(&assumed.path);
                } else if !assumed.words.is_empty()
                    && assumed.path.starts_with("protocol.")
                    && !ELSEWHERE.contains(&assumed.path.as_str())
                {
                    // A default that is not written out has only its words.
                    values.entry(assumed.path.clone()).or_insert_with(|| assumed.words.clone());
                    notable.insert(assumed.path.clone());
                }
            }
            if derived.curve.is_some() {
                values.remove(curve::RATE);
            }
            notable.extend(derived.given.iter().map(|given| given.path.clone()));
        }
        let protocol = settings.get(key::KIND).as_ref().map(text).unwrap_or_default();
        let nodes = settings.get(key::NODES).map(|it| it.to_string()).unwrap_or_default();
        // Clients that are part of the protocol choose their nodes themselves.
        if crate::load::point::entry(&protocol).is_some_and(|entry| entry.traits.clients_on_network)
            && !notable.contains(key::RETRY.path)
        {
            values.remove(key::RETRY.path);
        }
        Self { name: clean(name), protocol, nodes, values, notable }
    }

    /// Those of each scenario and protocol of a sweep.
    pub(super) fn of_sweep(points: &[Point]) -> Vec<Self> {
        let has_scenarios = points.iter().any(|point| point.scenario != points[0].scenario);
        let (mut seen, mut sides) = (BTreeSet::new(), Vec::new());
        for point in points.iter().filter(|it| seen.insert((&it.scenario, identity(it)))) {
            let name = &if has_scenarios { point.scenario.clone() } else { identity(point) };
            sides.push(Self::new(name, &point.all_settings(), Some(point)));
        }
        sides
    }

    /// Those of the sides of a comparison, of which `plan` has the ones that were run.
    pub(crate) fn of_comparison(
        compared: &Compared<'_>,
        plan: Option<&crate::runs::plan::Plan>,
    ) -> Vec<Self> {
        let mut sides = Vec::new();
        for (side, name) in compared.sides.iter().zip(&compared.names) {
            let point = plan.and_then(|plan| {
                let place = plan.scenarios.iter().position(|it| it.name == side.label)?;
                plan.points.get(plan.ranges[place].start)
            });
            sides.extend(side.about.as_ref().map(|about| Self::new(name, &about.settings, point)));
        }
        sides
    }

    /// Whether its name or its size says that a setting has this value.
    fn implies(&self, path: &str, value: &str) -> bool {
        self.name.rsplit('=').next() == Some(value)
            || path == key::CLIENTS.path && value == self.nodes
    }
}

/// A header and a row for each setting that differs, and the paths of these settings.
pub(super) fn table(sides: &[SideSettings]) -> (Vec<Vec<String>>, Vec<&str>) {
    let names = sides.iter().map(|side| clipped(&side.name, VALUE));
    let mut rows = vec![["settings that differ".to_owned()].into_iter().chain(names).collect()];
    let mut paths = Vec::new();
    if sides.len() > MOST_SIDES {
        return (rows, paths);
    }
    let is_one_protocol = sides.iter().all(|side| side.protocol == sides[0].protocol);
    for path in sides.iter().flat_map(|side| side.values.keys()).collect::<BTreeSet<_>>() {
        let values: Vec<Option<&String>> = sides.iter().map(|side| side.values.get(path)).collect();
        let distinct: BTreeSet<&String> = values.iter().flatten().copied().collect();
        // Each protocol has many keys of its own. Without a rate, the loop is closed.
        let is_notable = is_one_protocol
            || [key::RATE.path, key::READS.path].contains(&path.as_str())
            || sides.iter().any(|side| side.notable.contains(path));
        let differs = distinct.len() > 1 || is_notable && values.contains(&None);
        let mut pairs = sides.iter().zip(&values);
        let is_one_more = path.starts_with("fault[")
            && paths.iter().filter(|it: &&&str| it.starts_with("fault[")).count() >= FAULT_ROWS;
        if differs
            && !is_one_more
            && !pairs.all(|(side, value)| value.is_some_and(|it| side.implies(path, it)))
        {
            let key = clean(short_setting(path).trim_start_matches("protocol."));
            let cells = values.iter().map(|it| clipped(it.map_or("–", String::as_str), VALUE));
            rows.push([key].into_iter().chain(cells).collect());
            paths.push(path.as_str());
        }
    }
    (rows, paths)
}

/// The settings that name a side, or that an answer has in other words.
const ELSEWHERE: [&str; 6] = [
    key::LABEL.path,
    RESOLVED_FROM_PATH,
    key::KIND.path,
    key::NODES.path,
    "check",
    key::EVENTS.path,
];

/// All settings by their paths, but for those that name the side or are told elsewhere.
pub(crate) fn leaves(settings: &AllSettings) -> BTreeMap<String, String> {
    let mut found = settings.in_words();
    for value in found.values_mut() {
        *value = clipped(value, 40);
    }
    found.retain(|path, _| !ELSEWHERE.contains(&path.as_str()));
    // A request that costs what a message costs is the rule, whether it is one or not.
    if found.get(key::REQUEST.path) == found.get(key::RECEIVE.path) {
        found.insert(key::REQUEST.path.to_owned(), "0ms".to_owned());
    }
    // An open loop has no pause.
    if found.contains_key(key::RATE.path) {
        found.remove(key::THINK.path);
    }
    found
}
