//! The label of a configuration, as a user would type it: `raft crash=frankfurt loss=5%`.
//!
//! Every output names a point by this label. [`Point::label`] has the full paths, and is a key for programs.

use std::collections::{BTreeMap, BTreeSet};

use protocols::problem::decision::THEN;
use serde_json::Value as Json;
use sim_core::fault::FaultKind;
use sim_core::id::NodeId;
use sim_core::settings::{Settings, Value};

use crate::base::diagnostic::{clean, clipped};
use crate::base::document::{items, text_of};
use crate::base::setting_names::{LISTS, first_step, short_setting};
use crate::base::values::{plain, text};
use crate::load::form;
use crate::load::form::is_reserved;
use crate::load::identity::{identity, names_preset};
use crate::load::own_keys::schemas;
use crate::load::point::Point;
use crate::team::panel;

/// The most characters of one value.
const LONGEST_VALUE: usize = 32;

/// The label of a point's protocol, or else its name with its planted bug if it has one: the column `protocol`.
pub(crate) fn protocol_name(point: &Point) -> String {
    if let Some(label) = &point.derived.label {
        return label.clone();
    }
    match &point.simulation.setup().mutant {
        Some(mutant) => format!("{}+{mutant}", point.entry.name),
        None => point.entry.name.to_owned(),
    }
}

/// All swept settings of a point: `loss=1% nodes=5`.
pub(crate) fn label(point: &Point) -> String {
    settings(point, |_| true).join(" ")
}

/// The identity of a point, and its other swept settings whose paths do not begin with `except`.
pub(crate) fn with_protocol(point: &Point, except: Option<&str>) -> String {
    let is_named = |path: &str| {
        !is_in_identity(point, path) && except.is_none_or(|except| !path.starts_with(except))
    };
    let mut words = settings(point, is_named);
    words.insert(0, identity(point));
    words.join(" ")
}

/// Whether the identity of a point already says what this setting is.
fn is_in_identity(point: &Point, path: &str) -> bool {
    path == "protocol.kind" || path == "protocol.like" && names_preset(point)
}

fn settings(point: &Point, is_named: impl Fn(&str) -> bool) -> Vec<String> {
    let is_ignored = |path: &str| {
        point.is_alone() && super::panels::needs_several(path)
            || point.derived.seats.is_cascade && path == panel::RULE
    };
    let is_named = |path: &str| is_named(path) && !is_ignored(path);
    let named = point.params.iter().filter(|(path, _)| is_named(path));
    named.filter_map(|(path, _)| setting(point, path)).collect()
}

/// One swept setting of a point; `None` if the point does not sweep it.
pub(crate) fn setting(point: &Point, path: &str) -> Option<String> {
    let (_, written) = point.params.iter().find(|(known, _)| known == path)?;
    let value = value(point, path, written);
    // Names of agents are long, and say what they are.
    Some(match path {
        panel::PANEL if value == "all" => format!("all {}", point.simulation.setup().nodes),
        panel::PANEL if point.derived.seats.is_cascade => {
            let names: Vec<&str> = items(written).iter().filter_map(text_of).collect();
            clean(&names.join(",").replace(&format!(",{THEN}"), " then "))
        }
        panel::PANEL => value,
        _ => format!("{}={value}", key(point, path)),
    })
}

/// The shortest word that sets `path` on the command line.
pub(crate) fn key(point: &Point, path: &str) -> String {
    let name = match path.split_once('.') {
        _ if short_setting(path) != path => short_setting(path),
        Some((fault, key)) if fault.starts_with("fault[") => {
            let document = point.document();
            let kind = document.at(fault).and_then(|it| it.get("kind")).and_then(text_of);
            let is_main = |kind: &&str| form::kind(kind).and_then(form::main_key) == Some(key);
            let how = document.at(fault).and_then(|it| it.get("how")).and_then(text_of);
            let name = how.filter(|how| form::is_exit(how)).or(kind).filter(is_main).unwrap_or(key);
            return clean(if name == FaultKind::Corrupt.name() { form::LIE } else { name });
        }
        Some((_, key)) if is_reserved(first_step(key)) => path,
        Some(("adversary", "strategy")) => "strategy",
        Some(("protocol", "kind")) => "protocol",
        Some(("protocol", key)) => key,
        Some(("workload", key)) if !schemas(point.entry).contains_key(first_step(key)) => key,
        _ => path,
    };
    clean(name)
}

/// A value as it was written; a schedule of faults by what they do.
fn value(point: &Point, path: &str, written: &Settings) -> String {
    let setup = point.simulation.setup();
    if path == "fault" && matches!(written.value, Value::List(_)) {
        let mut faults: Vec<String> = setup.faults.iter().map(|it| it.fault.to_string()).collect();
        faults.dedup();
        let all = if faults.is_empty() { "none".to_owned() } else { faults.join(" + ") };
        return clipped(&point.names().shown(&all), LONGEST_VALUE);
    }
    let item = |value: &Json| {
        let text = text(value);
        match text.strip_prefix("zone ") {
            Some(region) if setup.network.regions.contains_key(region) => region.to_owned(),
            _ if path.starts_with("fault[") => point.names().shown(&text),
            _ => text,
        }
    };
    let is_scalar = |value: &Json| !value.is_array() && !value.is_object();
    let value = match plain(written) {
        Json::Array(items) if !items.is_empty() && items.iter().all(is_scalar) => {
            let items = items.iter().map(item).collect::<Vec<_>>().join(",");
            // Elsewhere, plain commas stand between the values of an axis.
            if LISTS.contains(&path) { items } else { format!("[{items}]") }
        }
        value => item(&value),
    };
    let value = clipped(&value, LONGEST_VALUE);
    if value.contains(' ') { format!("'{value}'") } else { value }
}

/// Labels the points of a sweep by what differs between them.
pub(crate) struct Labels<'a> {
    points: &'a [Point],
    has_several_protocols: bool,
    /// What differs within each scenario.
    varied: BTreeMap<&'a str, Varied<'a>>,
}

struct Varied<'a> {
    first: &'a Point,
    protocol: bool,
    paths: BTreeSet<&'a str>,
}

impl<'a> Labels<'a> {
    pub(crate) fn of(points: &'a [Point]) -> Self {
        let mut varied: BTreeMap<&str, Varied<'_>> = BTreeMap::new();
        let mut has_several_protocols = false;
        for point in points {
            let new = Varied { first: point, protocol: false, paths: BTreeSet::new() };
            let own = varied.entry(&point.scenario).or_insert(new);
            own.protocol |= identity(point) != identity(own.first);
            has_several_protocols |= identity(point) != identity(&points[0]);
            for (path, _) in point.params.iter().chain(&own.first.params) {
                if !own.paths.contains(path.as_str()) && point.param(path) != own.first.param(path)
                {
                    own.paths.insert(path);
                }
            }
        }
        Self { points, has_several_protocols, varied }
    }

    /// The same without one setting.
    pub(crate) fn without(mut self, path: &str) -> Self {
        for varied in self.varied.values_mut() {
            varied.paths.remove(path);
        }
        self
    }

    /// The label of a point; the name of its protocol if nothing differs.
    pub(crate) fn get(&self, index: usize) -> String {
        self.words(index).join(" ")
    }

    /// The parts of that label: names, and settings as `key=value`.
    pub(crate) fn words(&self, index: usize) -> Vec<String> {
        let point = &self.points[index];
        let varied = &self.varied[point.scenario.as_str()];
        let mut words = settings(point, |path| {
            !is_in_identity(point, path) && path != "protocol.mutant" && varied.paths.contains(path)
        });
        let names_scenario = self.varied.len() > 1
            && point.scenario != point.entry.name
            && point.scenario != identity(point);
        if varied.protocol || !names_scenario && (self.has_several_protocols || words.is_empty()) {
            words.insert(0, identity(point));
        }
        if names_scenario {
            words.insert(0, clean(&point.scenario));
        }
        words
    }

    /// The label in brackets after a space, or nothing if there is only one point.
    pub(crate) fn at(&self, index: usize) -> String {
        if self.points.len() < 2 {
            return String::new();
        }
        format!(" ({})", clipped(&self.get(index), 48))
    }
}

/// Words of the kernel with the names of their agents. The nodes that follow those of the cluster are clients.
pub(crate) fn with_names(point: &Point, text: &str) -> String {
    let (cluster, clients) = (point.cluster(), point.simulation.workload().clients);
    let mut named = String::new();
    for piece in text.split_inclusive(|letter: char| !letter.is_alphanumeric()) {
        let word = piece.trim_end_matches(|letter: char| !letter.is_alphanumeric());
        let node = word.starts_with('n').then(|| word.parse::<NodeId>().ok()).flatten();
        match node.and_then(|node| cluster.client_at(node)) {
            // Machines have the names by which their programs know them: `c0` and so on.
            Some(client) if point.simulation.programs().is_some() => {
                named += &format!("{client}{}", &piece[word.len()..]);
            }
            Some(client) if client.0 < clients => {
                named += &format!("client {}{}", client.0, &piece[word.len()..]);
            }
            _ => named += piece,
        }
    }
    point.names().shown(&named)
}
