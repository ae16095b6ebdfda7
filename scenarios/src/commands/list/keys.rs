//! Tables of the keys of protocols and problems, from their JSON Schema.

use serde_json::{Map, Value as Json, json};
use sim_core::bounds::Bounds;
use sim_core::simulation::Entry;

use crate::base::registry;
use crate::load::need::Need;
use crate::load::point::Point;
use crate::load::schema;

/// One key of `[protocol]` or `[workload]`.
#[derive(Debug)]
pub(super) struct Key {
    name: String,
    /// What can stand there.
    value: String,
    /// What holds if it is left out.
    default: Option<Json>,
    meaning: String,
}

impl Key {
    /// The cells of its row; with the section, where several are shown together.
    pub(super) fn row(&self, section: Option<&str>) -> Vec<String> {
        let default = self.default.as_ref().map_or("none".to_owned(), crate::load::point::inline);
        let mut cells = vec![self.name.clone()];
        cells.extend(section.map(str::to_owned));
        cells.extend([self.value.clone(), default, self.meaning.clone()]);
        cells
    }

    /// The cells of its row where the schema has not every default: what it lacks is in the meaning.
    pub(super) fn general_row(&self) -> Vec<String> {
        let default = self.default.as_ref().map_or_else(String::new, crate::load::point::inline);
        vec![self.name.clone(), self.value.clone(), default, self.meaning.clone()]
    }

    /// The same for programs.
    pub(super) fn json(&self, section: &str) -> Json {
        json!({
            "name": self.name, "section": section, "value": self.value, "default": self.default,
            "summary": self.meaning,
        })
    }

    /// As a word with its value in a section of this point, and the first clause of its meaning.
    pub(super) fn brief(&self, point: Option<&Point>, section: &str) -> [String; 2] {
        let own: Option<Json> = point.and_then(|it| it.at(&format!("{section}.{}", self.name)));
        let value = own.as_ref().or(self.default.as_ref());
        let word = match value.filter(|it| !it.is_null() && !it.is_array() && !it.is_object()) {
            Some(value) => format!("{}={}", self.name, crate::load::point::text(value)),
            None => self.name.clone(),
        };
        let ends = [". ", "; ", ": ", " (", ", such as", ", drawn"];
        let end = ends.iter().filter_map(|end| self.meaning.find(end)).min();
        [word, self.meaning[..end.unwrap_or(self.meaning.len())].trim_end_matches('.').to_owned()]
    }

    /// With its default, as a scenario would write it.
    pub(super) fn written(&self) -> Option<String> {
        let default = self.default.as_ref()?;
        Some(format!("{} = {}", self.name, crate::load::point::inline(default)))
    }
}

/// What a protocol adds to `[protocol]`.
pub(super) fn of_protocol(entry: &Entry) -> Vec<Key> {
    let ([own, _], definitions) = schema::own_keys(entry);
    keys(&own, &definitions)
}

/// What a protocol's problem adds to `[workload]`.
pub(super) fn of_workload(entry: &Entry) -> Vec<Key> {
    let ([_, own], definitions) = schema::own_keys(entry);
    keys(&own, &definitions)
}

/// One entry for each problem: that of the first protocol that solves it.
pub(super) fn problems() -> Vec<&'static Entry> {
    let mut first: Vec<&Entry> = Vec::new();
    for entry in registry::entries() {
        if first.iter().all(|known| known.problem != entry.problem) {
            first.push(entry);
        }
    }
    first
}

/// The keys that all scenarios share, by section; those at the top of a file come first.
pub(super) fn general() -> Vec<(String, Vec<Key>)> {
    let schema = schema::of_scenarios(&[]);
    let empty = Map::new();
    let [top, definitions] =
        ["properties", "definitions"].map(|part| schema[part].as_object().unwrap_or(&empty));
    let properties = |schema: &Json| {
        let table = target(schema, definitions).unwrap_or(schema);
        table["properties"]
            .as_object()
            .or_else(|| table["items"]["properties"].as_object())
            .cloned()
    };
    let is_current = |key: &Map<String, Json>| {
        let current = key.iter().filter(|(_, schema)| schema["deprecated"] != json!(true));
        current.map(|(name, schema)| (name.clone(), schema.clone())).collect::<Map<_, _>>()
    };
    let mut sections = vec![("top of the file".to_owned(), keys(&is_current(top), definitions))];
    for (name, schema) in top {
        // What one adds to lists has the keys of those lists.
        let own = if name == "append" { None } else { properties(schema) };
        let brackets = if schema["type"] == "array" { ["[[", "]]"] } else { ["[", "]"] };
        let section = format!("{}{name}{}", brackets[0], brackets[1]);
        sections.extend(own.map(|own| (section, keys(&is_current(&own), definitions))));
    }
    let (pace, definitions) = schema::pace();
    sections.push(("[workload]".to_owned(), keys(&is_current(&pace), &definitions)));
    sections
}

/// All keys, each with its section: those of all scenarios, then those of a protocol, or of the workload of a
/// problem.
pub(super) fn all() -> Vec<(String, Key)> {
    let mut sections = general();
    for entry in registry::entries() {
        sections.push((format!("protocol {}", entry.name), of_protocol(entry)));
    }
    for entry in problems() {
        sections.push((format!("workload {}", entry.problem), of_workload(entry)));
    }
    let with_section = |(section, keys): (String, Vec<Key>)| std::iter::repeat(section).zip(keys);
    sections.into_iter().flat_map(with_section).collect()
}

fn keys(own: &Map<String, Json>, definitions: &Map<String, Json>) -> Vec<Key> {
    let key = |(name, property): (&String, &Json)| Key {
        name: name.clone(),
        value: value(property, definitions) + &bounds(property),
        default: property.get("default").filter(|default| !default.is_null()).cloned(),
        meaning: meaning(property, definitions),
    };
    own.iter().map(key).collect()
}

/// The bounds of a value, behind its kind.
fn bounds(property: &Json) -> String {
    match Bounds::of(property) {
        None => String::new(),
        Some(Bounds::AboveZero(_)) => ", above 0".to_owned(),
        Some(Bounds::Between(least, most)) => format!(" from {least} to {most}"),
        Some(bounds) => format!(", {bounds}"),
    }
}

/// What a schema says of a key, in one line.
fn meaning(property: &Json, definitions: &Map<String, Json>) -> String {
    let own = property["description"].as_str();
    let said = own.or_else(|| target(property, definitions)?["description"].as_str());
    let mut said = said.unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some(need) = Need::of(property) {
        said += &format!(" Applies {need}.");
    }
    said
}

/// The definition that a schema refers to.
fn target<'a>(schema: &Json, definitions: &'a Map<String, Json>) -> Option<&'a Json> {
    let place = schema["$ref"].as_str().or_else(|| schema["allOf"][0]["$ref"].as_str())?;
    definitions.get(place.rsplit('/').next()?)
}

/// What can stand where this schema holds, in words.
fn value(schema: &Json, definitions: &Map<String, Json>) -> String {
    if let Some(target) = target(schema, definitions) {
        return value(target, definitions);
    }
    let several = schema["oneOf"].as_array().or_else(|| schema["anyOf"].as_array());
    if let Some(several) = several {
        let words = several.iter().map(|one| value(one, definitions));
        let mut words: Vec<String> = words.filter(|word| !word.is_empty()).collect();
        words.dedup();
        return words.join(" or ");
    }
    if let Some(word) = schema["const"].as_str() {
        return format!("`{word}`");
    }
    if let Some(words) = schema["enum"].as_array() {
        let words: Vec<String> =
            words.iter().filter_map(Json::as_str).map(|word| format!("`{word}`")).collect();
        return words.join(" or ");
    }
    if let Some(example) = schema["examples"][0].as_str() {
        return format!("such as `{example}`");
    }
    let kinds = match &schema["type"] {
        Json::Array(kinds) => kinds.iter().filter_map(Json::as_str).collect(),
        kind => Vec::from_iter(kind.as_str()),
    };
    match kinds.first().copied() {
        Some("integer") => "a whole number".to_owned(),
        Some("number") => "a number".to_owned(),
        Some("boolean") => "true or false".to_owned(),
        Some("string") => "text".to_owned(),
        Some("array") => match value(&schema["items"], definitions) {
            items if items.is_empty() => "a list".to_owned(),
            items => format!("a list of: {items}"),
        },
        Some("object") => "a table".to_owned(),
        // What is null is left out: TOML has no null.
        _ => String::new(),
    }
}
