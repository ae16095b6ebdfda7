//! Points that are drawn: combinations of a protocol's settings, from the values that its schema allows.
//!
//! Bugs live where nobody looks, as with an even number of servers. A sweep over every combination would
//! be too large, so each point gets some settings at random; which ones follows from its number alone.

use serde_json::{Map, Value as Json, json};
use sim_core::bounds::Bounds;
use sim_core::rng::{Random as _, Ratio, Stream, Streams};
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use crate::base::lists::push_new;
use crate::load::schema;

/// The most points that are drawn for each combination of the axes.
pub(crate) const MOST_DRAWS: usize = 10_000;

/// The settings that can be drawn for a protocol.
pub(crate) struct Draw {
    settings: Vec<Drawable>,
}

/// A setting with the value that it has in the scenario, and those that it can get.
struct Drawable {
    path: String,
    own: Json,
    values: Vec<Json>,
}

/// What the schema says of a setting that claims more than the protocol guarantees, assumes what the faults of
/// a scenario break, or brings back a known bug: `false`.
const MARK: &str = "x-drawn";

impl Draw {
    /// What can be drawn around the resolved settings of a scenario. What the scenario itself sets stays,
    /// but for the number of nodes.
    pub(crate) fn around(entry: &Entry, resolved: &Json, is_set: impl Fn(&str) -> bool) -> Self {
        let ([own, load], definitions) = schema::own_keys(entry);
        let mut settings = Vec::new();
        let mut add = |section: &str, key: &str, schema: &Json| {
            let own = &resolved[section][key];
            let words = words(schema, &definitions);
            let values = match own {
                Json::Null if words.is_empty() => examples(schema, &definitions),
                _ if words.len() > 1 => words,
                _ if key == "nodes" => sizes(own),
                // A number that switches something off.
                _ if *own == json!(0) => [0, 1, 2, 8].map(|it| json!(it)).into(),
                _ if is_share(own) => shares(own),
                _ => around(own),
            };
            let bounds = Bounds::of(schema);
            let values: Vec<Json> = values
                .into_iter()
                .filter(|value| bounds.as_ref().is_none_or(|bounds| bounds.contain(value)))
                .collect();
            let path = format!("{section}.{key}");
            let is_fixed = key != "nodes" && is_set(&path);
            let is_drawn = schema[MARK] != json!(false);
            if values.len() > 1 && is_drawn && !is_fixed {
                settings.push(Drawable { path, own: own.clone(), values });
            }
        };
        add("protocol", "nodes", &Json::Null);
        own.iter().for_each(|(key, schema)| add("protocol", key, schema));
        load.iter().for_each(|(key, schema)| add("workload", key, schema));
        let load = &resolved["workload"];
        let rate = &load["rate"];
        // Where each client asks once, all ask at the start, before anything has failed.
        let requests = load["requests"].as_u64();
        let is_once = rate.is_null() && requests.is_some() && requests <= load["clients"].as_u64();
        let values = match is_once {
            true => ["1/s", "5/s", "50/s"].map(|rate| json!(rate)).into(),
            false => rates(rate),
        };
        if !values.is_empty() && !is_set("workload.rate") {
            settings.push(Drawable { path: "workload.rate".to_owned(), own: rate.clone(), values });
        }
        Self { settings }
    }

    /// The settings of the scenario itself, by path.
    pub(crate) fn own(&self) -> Vec<(String, Json)> {
        let own = self.settings.iter().map(|it| (it.path.clone(), it.own.clone()));
        own.filter(|(_, value)| !value.is_null()).collect()
    }

    /// Each word or switch that a setting of the protocol can have in place of the scenario's.
    pub(crate) fn choices(&self) -> Vec<(String, Json)> {
        let is_word = |value: &Json| {
            value.is_boolean()
                || value.as_str().is_some_and(|it| it.starts_with(char::is_alphabetic))
        };
        let mut choices = Vec::new();
        for setting in self.settings.iter().filter(|it| it.path.starts_with("protocol.")) {
            for value in setting.values.iter().filter(|it| is_word(it) && **it != setting.own) {
                choices.push((setting.path.clone(), value.clone()));
            }
        }
        choices
    }

    /// The settings of a draw. Half of them are those of the scenario, but for every other draw.
    pub(crate) fn settings(&self, number: u64) -> Vec<(String, Json)> {
        let mut random = Streams::new(number).chacha(Stream::Load, 0);
        // Some bugs need several rare settings at once, and others one rare setting among usual ones.
        let is_wild = number % 2 == 1;
        let mut drawn = |it: &Drawable| {
            let values = it.values.len() as u64;
            let place = random.below(if is_wild { values } else { 2 * values }) as usize;
            (it.path.clone(), it.values.get(place).unwrap_or(&it.own).clone())
        };
        self.settings.iter().map(&mut drawn).filter(|(_, value)| !value.is_null()).collect()
    }
}

/// The words among which a schema lets one choose, but for tables and lists.
pub fn words(schema: &Json, definitions: &Map<String, Json>) -> Vec<Json> {
    let schema = followed(schema, definitions);
    if schema["type"] == "boolean" {
        return vec![json!(false), json!(true)];
    }
    if schema["const"].is_string() {
        return vec![schema["const"].clone()];
    }
    let each = |list: &Json| -> Vec<Json> {
        let all = list.as_array().into_iter().flatten();
        all.flat_map(|one| words(one, definitions)).collect()
    };
    match &schema["enum"] {
        Json::Array(all) => all.iter().filter(|word| word.is_string()).cloned().collect(),
        _ => [each(&schema["oneOf"]), each(&schema["anyOf"])].concat(),
    }
}

/// Values for a setting that has none: the examples of its schema, or small numbers.
fn examples(schema: &Json, definitions: &Map<String, Json>) -> Vec<Json> {
    let schema = followed(schema, definitions);
    if let Some(examples) = schema["examples"].as_array() {
        return examples.clone();
    }
    let types = [&schema["type"], &schema["type"][0]];
    if types.into_iter().any(|it| it == "integer") {
        return vec![json!(1), json!(2), json!(3)];
    }
    let all = schema["anyOf"].as_array().into_iter().flatten();
    all.flat_map(|one| examples(one, definitions)).collect()
}

/// A schema, or the definition that it refers to.
fn followed<'a>(schema: &'a Json, definitions: &'a Map<String, Json>) -> &'a Json {
    let reference = schema["$ref"].as_str().or_else(|| schema["allOf"][0]["$ref"].as_str());
    let name = reference.and_then(|place| place.rsplit('/').next());
    name.and_then(|name| definitions.get(name)).unwrap_or(schema)
}

/// A number or a time, and those near it.
fn near(value: &Json) -> Vec<Json> {
    if let Some(number) = value.as_u64().filter(|number| *number > 0) {
        let mut all = vec![number.saturating_sub(1).max(1), number, number + 1];
        all.dedup();
        return all.into_iter().map(|number| json!(number)).collect();
    }
    match value.as_str().and_then(|text| text.parse::<Duration>().ok()) {
        Some(time) if !time.is_zero() => {
            let half = Duration::from_nanos(time.as_nanos() / 2);
            [half, time, time * 2].map(|time| json!(time.to_string())).into()
        }
        _ => Vec::new(),
    }
}

/// A number of nodes, its neighbours, and one with which one more may fail.
fn sizes(value: &Json) -> Vec<Json> {
    let nodes = value.as_u64().filter(|nodes| *nodes > 1);
    let all = nodes.map(|nodes| [nodes - 1, nodes, nodes + 1, nodes + 2]);
    all.into_iter().flatten().map(|nodes| json!(nodes)).collect()
}

/// A rate of requests, such as `100/s`, and slower ones: in a pause a node forgets more.
fn rates(value: &Json) -> Vec<Json> {
    let rate = value.as_str().and_then(|text| text.strip_suffix("/s"));
    let Some(rate) = rate.and_then(|rate| rate.parse::<u64>().ok()).filter(|rate| *rate >= 20)
    else {
        return Vec::new();
    };
    [rate / 20, rate / 4, rate].map(|rate| json!(format!("{rate}/s"))).into()
}

/// Whether a value is a share, such as `5%`.
fn is_share(value: &Json) -> bool {
    value.as_str().is_some_and(|text| text.ends_with('%') && text.parse::<Ratio>().is_ok())
}

/// A share, few, half and most.
fn shares(value: &Json) -> Vec<Json> {
    let mut all = vec![json!("5%"), json!("50%"), json!("95%")];
    push_new(&mut all, value.clone());
    all
}

/// The same, and values further away: few keys, short windows, and timeouts that nearly coincide.
fn around(value: &Json) -> Vec<Json> {
    if let Some(number) = value.as_u64().filter(|number| *number > 0) {
        let mut all = [1, number / 4, number - 1, number, number + 1, number * 2].to_vec();
        all.retain(|number| *number > 0);
        all.sort_unstable();
        all.dedup();
        return all.into_iter().map(|number| json!(number)).collect();
    }
    let range = value.as_str().and_then(|text| text.parse::<DurationRange>().ok());
    let Some(DurationRange { min, max }) = range.filter(|range| range.min < range.max) else {
        return near(value);
    };
    let narrow = min + Duration::from_nanos((max.as_nanos() - min.as_nanos()) / 10);
    [narrow, max, max * 2].map(|max| json!(format!("{min}..{max}"))).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::registry;

    #[test]
    fn a_draw_depends_on_its_number_alone_and_reaches_every_value() {
        let raft = registry::entries().iter().find(|entry| entry.name == "raft").expect("raft");
        let own = json!({
            "nodes": 5, "heartbeat": "50ms", "pre_vote": false, "election_timeout": "150ms..250ms"
        });
        let draw = Draw::around(raft, &json!({ "protocol": own }), |_| false);
        assert_eq!(draw.settings(7), draw.settings(7));
        let seen = |path: &str| {
            let all = (0..200).flat_map(|number| draw.settings(number));
            let mut values: Vec<String> =
                all.filter(|(key, _)| key == path).map(|(_, value)| value.to_string()).collect();
            values.sort();
            values.dedup();
            values
        };
        assert_eq!(seen("protocol.nodes"), ["4", "5", "6", "7"]);
        assert_eq!(seen("protocol.heartbeat"), ["\"100ms\"", "\"25ms\"", "\"50ms\""]);
        assert_eq!(seen("protocol.pre_vote"), ["false", "true"]);
        let timeouts = ["\"150ms..160ms\"", "\"150ms..250ms\"", "\"150ms..500ms\""];
        assert_eq!(seen("protocol.election_timeout"), timeouts);
        let fixed = Draw::around(raft, &json!({ "protocol": own }), |_| true);
        assert!(fixed.own().iter().all(|(path, _)| path == "protocol.nodes"));
        // Only requests that all come at the start are spread over time.
        let has_rate = |requests: u32| {
            let load = json!({ "clients": 5, "requests": requests });
            let all = json!({ "protocol": own, "workload": load });
            let draw = Draw::around(raft, &all, |_| false);
            (0..50)
                .flat_map(|number| draw.settings(number))
                .any(|(path, _)| path == "workload.rate")
        };
        assert_eq!([has_rate(5), has_rate(50)], [true, false]);

        // What is off is switched on.
        let swim = registry::entries().iter().find(|entry| entry.name == "swim").expect("swim");
        let own = json!({ "protocol": { "nodes": 5, "local_health": 0 } });
        let draw = Draw::around(swim, &own, |_| false);
        let all = (0..200).flat_map(|number| draw.settings(number));
        let on = all.filter(|(path, value)| path == "protocol.local_health" && *value != json!(0));
        assert!(on.count() > 50);
    }
}
